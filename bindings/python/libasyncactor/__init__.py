# SPDX-License-Identifier: MIT
"""Leader election, membership and shared data for small groups of programs.

The C library runs in a thread of its own. Programs use it from threads, on asyncio or on trio. Times are seconds.
"""
from . import _native
from ._binding import lib
from ._native import Error
from ._sleeper import report_asleep
from .actor import Actor, Params, Role
from .events import (
    BeaconsBackEvent, BeaconsLostEvent,
    DeafEvent, DetagEvent, Event, GoodNodeEvent, JoinEvent, LeaveEvent, LinkDownEvent, LinkUpEvent, NameTakenEvent,
    OtherEvent, PeerEvent, PingEvent, RecoverEvent, RenewEvent, RosterEvent, SettledEvent, SettlingEvent,
    SetupEvent, ShardEvent, ShardsEvent, SlotEvent, SteadyEvent, SteadyPingEvent, StoppingEvent, TagEvent,
    TransportDownEvent, TransportUpEvent, UnshardEvent, UnsteadyEvent, UntagEvent, Value,
)
from .following import Change, Follower, ListStatus, follow
from .leadership import Leadership
from .link import Link
from .shards import Shard, shard_of

__all__ = [
    "Actor", "DeafEvent", "DetagEvent", "Error", "Event", "GoodNodeEvent", "JoinEvent", "Leadership", "LeaveEvent",
    "Link", "LinkDownEvent", "LinkUpEvent", "NameTakenEvent", "OtherEvent", "Params", "PeerEvent", "PingEvent",
    "RecoverEvent", "RenewEvent", "Role", "RosterEvent", "SettledEvent", "SettlingEvent", "SetupEvent", "SlotEvent",
    "SteadyEvent", "SteadyPingEvent", "StoppingEvent", "TagEvent", "TransportDownEvent", "TransportUpEvent",
    "UnsteadyEvent", "UntagEvent", "Value", "version",
    "Change", "Follower", "ListStatus", "follow",
    "Shard", "ShardEvent", "ShardsEvent", "UnshardEvent", "shard_of",
    "BeaconsBackEvent", "BeaconsLostEvent", "report_asleep",
]

version: str = _native.text(lib.actor_version())
__version__: str = version
