# SPDX-License-Identifier: MIT
"""Events, a class each; their members are the keys that doc/events.md lists."""
from __future__ import annotations

import dataclasses
import json
from typing import Any, Dict, List, Optional, Union

Value = Union[None, bool, int, float, str, List[Any]]


@dataclasses.dataclass(frozen=True)
class Event:
    """Something has happened in `group`. `mono` is the time of CLOCK_BOOTTIME."""

    group: str
    node: str
    time: str
    mono: float
    skipped: int  # so many were left out before this one, since the program came too late


@dataclasses.dataclass(frozen=True)
class LinkUpEvent(Event):
    url: str


@dataclasses.dataclass(frozen=True)
class LinkDownEvent(Event):
    url: str
    reason: str


@dataclasses.dataclass(frozen=True)
class TransportUpEvent(Event):
    """One of several transports has come up."""

    url: str


@dataclasses.dataclass(frozen=True)
class TransportDownEvent(Event):
    url: str
    reason: str


@dataclasses.dataclass(frozen=True)
class SetupEvent(Event):
    version: int
    cycle: float
    gap: float
    nodes: int
    splits: int
    n_hosts: int
    force_in: bool
    by: Optional[str]


@dataclasses.dataclass(frozen=True)
class TagEvent(Event):
    """It is me, until then."""

    value: Value
    slot: int
    until: float
    term: int = 0
    ends: float = 0.0  # the planned end of the turn


@dataclasses.dataclass(frozen=True)
class RenewEvent(Event):
    """The same turn lasts until another time."""

    slot: int
    until: float
    term: int = 0
    ends: float = 0.0
    reason: str = ""  # "until": the turn is the same, and only `until` has moved


@dataclasses.dataclass(frozen=True)
class UntagEvent(Event):
    slot: int
    reason: str
    term: int = 0


@dataclasses.dataclass(frozen=True)
class DetagEvent(UntagEvent):
    """The UntagEvent of a turn that was lost to the competing beacon of the node `by`."""

    reason: str = dataclasses.field(default="detag", init=False)
    term: int = dataclasses.field(default=0, init=False)
    by: str


@dataclasses.dataclass(frozen=True)
class PingEvent(Event):
    """It is another."""

    leader: str
    value: Value
    term: int = 0


@dataclasses.dataclass(frozen=True)
class SlotEvent(Event):
    slot: int
    leader: Optional[str]
    ring: List[str]
    full: bool
    members: int


@dataclasses.dataclass(frozen=True)
class GoodNodeEvent(Event):
    nodes: List[str]


@dataclasses.dataclass(frozen=True)
class RecoverEvent(Event):
    prio: int
    replace: bool
    local: List[str]
    remote: List[str]


@dataclasses.dataclass(frozen=True)
class JoinEvent(Event):
    member: str
    reason: str


@dataclasses.dataclass(frozen=True)
class LeaveEvent(Event):
    member: str
    reason: str


@dataclasses.dataclass(frozen=True)
class DeafEvent(Event):
    member: str


@dataclasses.dataclass(frozen=True)
class PeerEvent(Event):
    """What is known of another node, when it has come, has changed, or has gone."""

    member: str
    here: bool
    uuid: str
    addresses: List[str]
    tags: Dict[str, str]
    since: str
    ip: Optional[str] = None


@dataclasses.dataclass(frozen=True)
class SettlingEvent(Event):
    """This node has no index, or no longer."""


@dataclasses.dataclass(frozen=True)
class SettledEvent(Event):
    """This node is `index` of `total`."""

    index: int
    total: int
    view: int
    members: List[str]


@dataclasses.dataclass(frozen=True)
class RosterEvent(Event):
    view: int
    settled: bool
    members: List[str]


@dataclasses.dataclass(frozen=True)
class SteadyEvent(Event):
    until: float
    term: int = 0
    epoch: int = 0  # a fencing token that grows with each steady leader
    notice: float = 0.0  # how long before `until` the next renewal is overdue


@dataclasses.dataclass(frozen=True)
class UnsteadyEvent(Event):
    reason: str
    term: int = 0
    epoch: int = 0
    by: Optional[str] = None


@dataclasses.dataclass(frozen=True)
class SteadyPingEvent(Event):
    leader: str
    term: int = 0
    epoch: int = 0


@dataclasses.dataclass(frozen=True)
class StoppingEvent(Event):
    """The steady role has ended, but no other node leads before `until`. 0: the lease is released."""

    until: float
    epoch: int = 0


@dataclasses.dataclass(frozen=True)
class ShardEvent(Event):
    """This node may work on the shard."""

    shard: str
    shard_number: int
    epoch: int
    until: float


@dataclasses.dataclass(frozen=True)
class UnshardEvent(Event):
    shard: str
    shard_number: int
    epoch: int
    reason: str


@dataclasses.dataclass(frozen=True)
class ShardsEvent(Event):
    """This node's shards have changed or were renewed."""

    owned: int
    until: float


@dataclasses.dataclass(frozen=True)
class BeaconsLostEvent(Event):
    """A station has received no beacon for two cycles and five gaps."""


@dataclasses.dataclass(frozen=True)
class BeaconsBackEvent(Event):
    """A station receives beacons again."""


@dataclasses.dataclass(frozen=True)
class NameTakenEvent(Event):
    """Another process has my name and stays; this actor is silent for good."""


@dataclasses.dataclass(frozen=True)
class OtherEvent(Event):
    """One that this package has no class for yet: its name, and all that it says."""

    event: str
    details: dict


def _name_of(kind: type[Event]) -> str:
    """"link-up" of LinkUpEvent."""
    name = kind.__name__.removesuffix("Event")
    return "".join("-" + char.lower() if char.isupper() else char for char in name)[1:]


_kinds = {_name_of(kind): kind for kind in Event.__subclasses__() if kind is not OtherEvent}
_common = {field.name for field in dataclasses.fields(Event)}


def read(text: str | bytes, skipped: int) -> Event:
    """Makes an event of the JSON that the library writes."""
    members = json.loads(text)
    word = members.pop("event")
    common = {key: value for key, value in members.items() if key in _common}
    kind = DetagEvent if (word, members.get("reason")) == ("untag", "detag") else _kinds.get(word)
    if kind is None:
        details = {key: value for key, value in members.items() if key not in _common}
        return OtherEvent(**common, skipped=skipped, event=word, details=details)
    known = {field.name for field in dataclasses.fields(kind) if field.init}
    return kind(skipped=skipped, **{key: value for key, value in members.items() if key in known})
