# SPDX-License-Identifier: MIT
"""Decides how a list of partners becomes one cluster, and becomes one again after nodes have lost their state.

PySyncObj identifies a node by its address, so any majority of the list can work, whatever its nodes remember. A
strict group identifies a member by its store. These rules bridge the two:

1. A cluster serves calls only once a majority of the partners are its voters. Two clusters cannot both get there.
2. If a majority of the partners is present and none has a cluster, the first by name bootstraps one.
3. If so many voters have restarted without their state that the rest is no majority, the survivor with the longest
   log continues alone, and the others join it.
4. Of two clusters that do not serve yet, the one with the lower rank dissolves.
5. A node without a leader gives up its cluster if a majority of the partners serves another.

The functions are pure.
"""
from __future__ import annotations

import dataclasses
import enum
from typing import Any, Collection, Sequence


class Origin(enum.IntEnum):
    """How a node came by its cluster."""

    NEW = 0        # bootstrapped or joined, and not serving yet
    OLD = 1        # read from the store, or has served
    CONTINUED = 2  # by rule 3, and not serving yet


@dataclasses.dataclass(frozen=True)
class Report:
    """What a node broadcasts about itself."""

    name: str     # on the link
    node: str     # its address; "" for a read-only node
    id: str       # as a member
    cluster: str  # "" for none
    origin: int
    serves: bool  # rule 1 holds, and there is a leader
    committed: int
    last: int
    version: int  # the highest code version that the program has
    votes: bool   # may become a voter


class Step(enum.Enum):
    NONE = enum.auto()
    BOOTSTRAP = enum.auto()
    CONTINUE_ALONE = enum.auto()
    DISSOLVE = enum.auto()


def majority(count: int) -> int:
    return count // 2 + 1


def _rank(report: Report) -> tuple[bool, bool, bool, str]:
    return report.serves, report.origin == Origin.CONTINUED, report.origin == Origin.OLD, report.cluster


def _must_continue_alone(me: Report, peers: Sequence[Report], partner_count: int,
                         voters: Sequence[dict[str, Any]]) -> bool:
    restarted = {peer.name: peer.id for peer in peers if not peer.cluster}
    lost = [voter for voter in voters if restarted.get(voter["name"], voter["id"]) != voter["id"]]
    survivors = [me, *(peer for peer in peers if peer.cluster and peer.votes)]
    remaining = min(len(voters) - len(lost), partner_count - len(restarted))  # the voters' names may be unknown
    is_best = me is max(survivors, key=lambda one: (one.committed, one.last, one.name))
    return is_best and remaining < majority(len(voters))


def next_step(me: Report, peers: Sequence[Report], partner_count: int, voters: Sequence[dict[str, Any]],
              is_leaderless: bool) -> Step:
    """`peers` are the partners that are present. `is_leaderless`: for longer than an election takes."""
    if not me.cluster:
        is_first = all(not peer.cluster and (peer.name > me.name or not peer.votes) for peer in peers)
        return Step.BOOTSTRAP if me.votes and is_first and len(peers) + 1 >= majority(partner_count) else Step.NONE
    rivals = [peer for peer in peers if peer.cluster not in ("", me.cluster)]
    if me.origin != Origin.OLD:
        return Step.DISSOLVE if any(_rank(rival) > _rank(me) for rival in rivals) else Step.NONE
    if not is_leaderless:
        return Step.NONE
    if rivals:
        return Step.DISSOLVE if sum(rival.serves for rival in rivals) >= majority(partner_count) else Step.NONE
    continues = me.votes and _must_continue_alone(me, peers, partner_count, voters)
    return Step.CONTINUE_ALONE if continues else Step.NONE


def next_voter(peers: Collection[Report], status: dict[str, Any], voters_max: int) -> str | None:
    """Returns the name of a partner for the leader to promote.

    The library promotes only to odd numbers of voters. It replaces a restarted voter by itself.
    """
    voters = [member["name"] for member in status["members"] if member["role"] == "voter"]
    observers = {member["id"] for member in status["members"] if member["role"] == "observer" and member["here"]}
    for peer in peers:
        has_log = peer.id in observers and peer.committed > 0
        if has_log and peer.votes and peer.name not in voters and len(voters) < voters_max:
            return peer.name
    return None
