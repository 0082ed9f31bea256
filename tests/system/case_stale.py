# SPDX-License-Identifier: MIT
"""Members of a strict group that return with an old store or another election timeout (rules Q11 and Q12)."""
import pathlib
import shutil

from case_strict import LONG_ELECTION, add, leader, members
from cases import case
from clock import check, check_unless_stalled
from ctl import ask
from processes import Node
from world import World


def copy_store(source: pathlib.Path, target: pathlib.Path) -> None:
    for suffix in "", "-wal":
        pathlib.Path(f"{target}{suffix}").unlink(missing_ok=True)
        if pathlib.Path(f"{source}{suffix}").exists():
            shutil.copyfile(f"{source}{suffix}", f"{target}{suffix}")


def await_count(world: World, node: Node, count: int) -> None:
    world.wait(f"{count} at {node.name}", 10,
               lambda: ask(node, "read", "counter/c", "get", "--read", "here").get("answer") == count)


def await_stored(world: World, first: Node, name: str) -> None:
    """Waits until the member has acknowledged the leader's whole log."""
    def is_stored() -> bool:
        status = ask(first, "strict", "status")
        return any(member["name"] == name and member.get("match") == status["log"]["last"]
                   for member in status["members"])
    world.wait(f"acknowledgement from {name}", 10, is_stored)


@case(seconds=8)
def stale_member_catches_up(world: World) -> None:
    """A follower starts from an old copy of its store. It reports the loss, catches up, and then forms a majority with
    the other follower."""
    nodes = members(world, "abc", store=True, election=LONG_ELECTION)
    tag = leader(world)
    stale, other = (node for node in nodes if node is not tag.node)
    store, old = world.dir / f"{stale.name}.db", world.dir / "old"
    add(tag.node)
    await_stored(world, tag.node, stale.name)
    stale.freeze()
    copy_store(store, old)
    stale.thaw()
    add(tag.node)
    await_stored(world, tag.node, stale.name)
    stale.kill()
    copy_store(old, store)
    stale, = members(world, stale.name, store=True, election=LONG_ELECTION)
    await_count(world, stale, 2)
    check_unless_stalled(ask(stale, "strict", "status")["term"] == tag["term"], "the leader has changed",
                         LONG_ELECTION / 2, tag.mono)
    world.wait("end of the catch-up", 10, lambda: any("member has caught up" in line for line in stale.log))
    check(any("does not vote" in line for line in stale.log), stale.log)
    tag.node.terminate()
    leader(world, but=tag.node)
    check(add(other) == 3, "no call is lost")


@case(seconds=8)
def shorter_election_keeps_the_lease(world: World) -> None:
    """The followers restart with a shorter --election while the leader is frozen. Its lease still holds."""
    nodes = members(world, "abc", store=True, election=3)
    tag = leader(world)
    others = [node for node in nodes if node is not tag.node]
    for node in others:
        await_stored(world, tag.node, node.name)
    frozen = tag.node.freeze()
    for node in others:
        node.kill()
    members(world, "".join(node.name for node in others), store=True, election=0.3)
    successor = leader(world, after=frozen, but=tag.node)
    until = max(event["until"] for event in tag.node.events if event.kind in ("tag", "renew"))
    check(successor["mono"] >= until, f"a leader {until - successor['mono']:.2f} s before the lease has ended")
