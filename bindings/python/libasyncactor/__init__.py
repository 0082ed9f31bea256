# SPDX-License-Identifier: MIT
"""Small groups of programs that agree on who does what: `async for event in actor`.

The C library runs in a thread of its own; no Python code runs there. Its events are fetched, on asyncio,
on trio, or without any loop. Times are seconds.
"""
from __future__ import annotations

import asyncio
import dataclasses
import enum
import json
import sys
from typing import Any, AsyncIterator, Iterator

from . import events
from ._binding import ffi, lib
from .events import (
    DeafEvent, DetagEvent, Event, GoodNodeEvent, JoinEvent, LeaveEvent, LinkDownEvent, LinkUpEvent,
    NameTakenEvent, OtherEvent, PeerEvent, PingEvent, RecoverEvent, RenewEvent, RosterEvent,
    SettledEvent, SettlingEvent, SetupEvent, SlotEvent, SteadyEvent, SteadyPingEvent, StoppingEvent,
    TagEvent, UnsteadyEvent, UntagEvent, Value,
)

__all__ = [
    "Actor", "DeafEvent", "DetagEvent", "Error", "Event", "GoodNodeEvent", "JoinEvent", "LeaveEvent",
    "Link", "LinkDownEvent", "LinkUpEvent", "NameTakenEvent", "OtherEvent", "Params", "PeerEvent",
    "PingEvent", "RecoverEvent", "RenewEvent", "Role", "RosterEvent", "SettledEvent", "SettlingEvent",
    "SetupEvent", "SlotEvent", "SteadyEvent", "SteadyPingEvent", "StoppingEvent", "TagEvent", "UnsteadyEvent",
    "UntagEvent", "version",
]


def _text(chars: Any) -> str:
    return ffi.string(chars).decode()


version: str = _text(lib.actor_version())


class Error(RuntimeError):
    """What the library refuses; `code` is of enum actor_error."""

    def __init__(self, code: int, why: str = "") -> None:
        super().__init__(why or _text(lib.actor_strerror(code)))
        self.code = code


def _check(code: int, why: str = "") -> int:
    if code < 0:
        raise Error(code, why)
    return code


def _ns(seconds: float) -> int:
    return round(seconds * 1_000_000_000)


class Role(enum.IntFlag):
    """What this node may have for a time."""

    NONE = 0
    TURN = lib.ACTOR_ROLE_TURN
    STEADY = lib.ACTOR_ROLE_STEADY
    INDEX = lib.ACTOR_ROLE_INDEX


@dataclasses.dataclass(frozen=True)
class Params:
    """The parameters that a group uses."""

    version: int
    cycle: float
    gap: float
    nodes: int
    splits: int
    n_hosts: int
    force_in: bool


def _read_event(event: Any) -> Event:
    buffer = ffi.new("char[]", lib.ACTOR_EVENT_JSON_MAX)
    _check(lib.actor_event_json(event, buffer, lib.ACTOR_EVENT_JSON_MAX))
    return events.read(ffi.string(buffer), event.skipped)


# --- Waiting, on either loop -------------------------------------------------------------------


def _is_trio() -> bool:
    trio = sys.modules.get("trio")
    try:
        return trio is not None and trio.lowlevel.current_trio_token() is not None
    except RuntimeError:
        return False


async def _wait_readable(fd: int) -> None:
    if _is_trio():
        await sys.modules["trio"].lowlevel.wait_readable(fd)
        return
    loop = asyncio.get_running_loop()
    ready = loop.create_future()
    loop.add_reader(fd, lambda: ready.done() or ready.set_result(None))
    try:
        await ready
    finally:
        loop.remove_reader(fd)


async def _in_thread(function: Any) -> None:
    if _is_trio():
        await sys.modules["trio"].to_thread.run_sync(function)
    else:
        await asyncio.get_running_loop().run_in_executor(None, function)


# --- The link ----------------------------------------------------------------------------------


class Link:
    """One connection, which may have several groups: then `async for event in link` has those of all.

    url: "local:", "mqtt://[USER[:PASSWORD]@]HOST", "serf://HOST", "udp://ADDRESS". name: this node's,
    unlike all others in the group (default: that of the host).
    """

    def __init__(self, url: str = "local:", *, name: str | None = None, prefix: str | None = None,
                 user: str | None = None, password: str | None = None, ca: str | None = None,
                 keys: str | None = None, keepalive: float | None = None,
                 tags: dict[str, str] | None = None) -> None:
        config = ffi.gc(lib.actor_link_config_new(), lib.actor_link_config_free)
        lib.actor_link_config_set_url(config, url.encode())
        if name is not None:
            lib.actor_link_config_set_name(config, name.encode())
        if prefix is not None:
            lib.actor_link_config_set_prefix(config, prefix.encode())
        if user is not None or password is not None:
            lib.actor_link_config_set_login(config, (user or "").encode(), (password or "").encode())
        if ca is not None:
            lib.actor_link_config_set_ca(config, ca.encode())
        if keys is not None:
            lib.actor_link_config_set_keys(config, keys.encode())
        if keepalive is not None:
            lib.actor_link_config_set_keepalive(config, _ns(keepalive))
        for key, text in (tags or {}).items():
            lib.actor_link_config_set_tag(config, key.encode(), text.encode())
        made = ffi.new("struct actor_link **")
        code = lib.actor_link_new(made, config)
        _check(code, _text(lib.actor_link_config_why(config)) if code < 0 else "")
        self._link = made[0]
        self._actors: list[Actor] = []
        self._is_started = False

    @property
    def name(self) -> str:
        return _text(lib.actor_link_name(self._link))

    @property
    def is_up(self) -> bool:
        return bool(lib.actor_link_is_up(self._link))

    def _start(self) -> None:
        if not self._is_started:
            _check(lib.actor_link_start(self._link))
            self._is_started = True

    def _take(self, seconds: float = 0) -> Event | None:
        """The next event; None: none has come. Raises StopIteration's kin when none will."""
        event = ffi.new("struct actor_event **")
        code = lib.actor_link_next(self._link, event, _ns(seconds))
        return _read_event(event[0]) if _check(code) == 1 else None

    def close(self) -> None:
        """Leaves all groups in order: every turn is given up, and the others are told. Up to 2 s."""
        link, self._link = self._link, ffi.NULL
        if link == ffi.NULL:
            return
        if self._is_started:
            lib.actor_link_shutdown(link)
            lib.actor_link_run(link)
        for actor in self._actors:
            lib.actor_free(actor._actor)
            actor._actor = ffi.NULL
        lib.actor_link_free(link)

    def __enter__(self) -> Link:
        self._start()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> Link:
        self._start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await _in_thread(self.close)

    def __iter__(self) -> Iterator[Event]:
        while self._link != ffi.NULL:
            event = self._take(0.2)  # so that Ctrl-C is heard
            if event is not None:
                yield event

    async def __aiter__(self) -> AsyncIterator[Event]:
        fd = _check(lib.actor_link_events_fd(self._link))
        while self._link != ffi.NULL:
            event = self._take()
            if event is not None:
                yield event
            else:
                await _wait_readable(fd)


# --- An actor ----------------------------------------------------------------------------------


@ffi.def_extern()
def take_member(names: Any, name: Any, index: int) -> None:
    ffi.from_handle(names).append((_text(name), index))


_TIMES = {"cycle", "gap", "settle", "drain"}


class Actor:
    """A node's seat in a group: `async with Actor(url, group=...) as actor`, then `async for event in
    actor`. Or without `async`.

    link: a URL, for a connection of its own, or a Link that has several groups. Settings are those of
    actor_config_set_...(): version, cycle, gap, nodes, splits, n_hosts, settle, drain, prefer, never,
    preempt, locked, enabled. value: None (not ready), a number, a text, or a list.
    """

    def __init__(self, link: str | Link = "local:", group: str = "default", *, name: str | None = None,
                 value: Value = 0, **settings: Any) -> None:
        self._actor = ffi.NULL
        config = ffi.gc(lib.actor_config_new(), lib.actor_config_free)
        lib.actor_config_set_group(config, group.encode())
        lib.actor_config_set_value(config, json.dumps(value).encode())
        for key, setting in settings.items():
            setter = getattr(lib, "actor_config_set_" + key, None)
            if setter is None:
                raise TypeError(f"there is no setting {key!r}")
            setter(config, _ns(setting) if key in _TIMES else setting)
        self._owns_link = isinstance(link, str)
        self.link = Link(link, name=name) if isinstance(link, str) else link
        made = ffi.new("struct actor **")
        keep = ffi.addressof(lib, "actor_keep_event")
        code = lib.actor_new(made, self.link._link, config, keep, ffi.NULL)
        if code < 0:
            if self._owns_link:
                self.link.close()
            raise Error(code, _text(lib.actor_config_why(config)))
        self._actor = made[0]
        self.group = group
        self.link._actors.append(self)

    def close(self) -> None:
        """Leaves the group, and ends the link where it is this actor's own."""
        if self._owns_link:
            self.link.close()
        elif self._actor != ffi.NULL:
            self.link._actors.remove(self)
            lib.actor_free(self._actor)
        self._actor = ffi.NULL

    def __enter__(self) -> Actor:
        self.link._start()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> Actor:
        self.link._start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await _in_thread(self.close)

    def _own_link(self) -> Link:
        if not self._owns_link:
            raise TypeError("several groups share this link: take the events from the link")
        return self.link

    def __iter__(self) -> Iterator[Event]:
        return iter(self._own_link())

    def __aiter__(self) -> AsyncIterator[Event]:
        return self._own_link().__aiter__()

    # What is so now

    def may_act(self, roles: Role = Role.TURN, seconds: float = 0) -> bool:
        """Whether this node has the roles for as long as that. Ask before each deed."""
        return bool(lib.actor_may_act(self._actor, roles, _ns(seconds)))

    @property
    def role(self) -> Role:
        return Role(lib.actor_role(self._actor))

    def _name(self, getter: Any) -> str | None:
        name = ffi.new("char[65]")
        return _text(name) if _check(getter(self._actor, name, 65)) > 0 else None

    @property
    def leader(self) -> str | None:
        return self._name(lib.actor_leader)

    @property
    def steady_leader(self) -> str | None:
        return self._name(lib.actor_steady_leader)

    @property
    def index(self) -> tuple[int, int] | None:
        """The index of this node, and how many there are."""
        total = ffi.new("uint32_t *")
        index = lib.actor_index(self._actor, total)
        return (index, total[0]) if index > 0 else None

    @property
    def members(self) -> list[str]:
        """Names of all that are there, this node among them: in their places, where there are any."""
        names: list[tuple[str, int]] = []
        lib.actor_members(self._actor, lib.take_member, ffi.new_handle(names))
        return [name for name, _ in sorted(names, key=lambda member: (member[1], member[0]))]

    @property
    def params(self) -> Params:
        params = ffi.new("struct actor_params *")
        _check(lib.actor_params(self._actor, params))
        return Params(params.version, params.cycle_ns / 1e9, params.gap_ns / 1e9, params.nodes,
                      params.splits, params.n_hosts, bool(params.force_in))

    @property
    def value(self) -> Value:
        text = ffi.new("char[4096]")
        _check(lib.actor_value(self._actor, text, 4096))
        return json.loads(ffi.string(text))

    # What this node wants

    @value.setter
    def value(self, value: Value) -> None:
        _check(lib.actor_set_value(self._actor, json.dumps(value).encode()))

    def enable(self) -> None:
        _check(lib.actor_enable(self._actor))

    def disable(self) -> None:
        _check(lib.actor_disable(self._actor))

    def hand_over(self, node: str) -> None:
        _check(lib.actor_hand_over(self._actor, node.encode()))

    def drained(self) -> None:
        _check(lib.actor_drained(self._actor))

    def away(self, seconds: float) -> None:
        _check(lib.actor_away(self._actor, _ns(seconds)))
