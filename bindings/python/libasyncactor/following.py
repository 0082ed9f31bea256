# SPDX-License-Identifier: MIT
"""Following the members and stations of a group without joining it."""

from __future__ import annotations

import atexit
import collections
import contextlib
import dataclasses
import datetime
import enum
import logging
import os
import socket
import threading
from collections.abc import AsyncIterator, Iterator
from typing import Any, Generic, Literal, TypeVar, overload

from . import link
from ._binding import ffi, lib
from ._native import Error, Text, encode, text
from ._waiting import in_thread, wait_readable

_WAITING_MAX = 100_000  # then the library waits, and reads the states again afterwards
_EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.timezone.utc)

Item = TypeVar("Item")


@dataclasses.dataclass(frozen=True)
class Change:
    """A name's new state: "online", "asleep", "offline" or "forgotten". Only "offline" has a reason."""

    name: str
    state: str
    reason: str | None
    since: datetime.datetime
    is_station: bool
    is_earlier: bool = False  # the name was offline before `since`, since an unknown time


class ListStatus(enum.Enum):
    """How far the changes so far can be trusted; see follow.h."""

    PARTIAL = "partial"
    COMPLETE = "complete"
    UNVOUCHED = "unvouched"
    DISCONNECTED = "disconnected"


class _Subscription:
    """Passes the callbacks of one actor_follow() to one reader."""

    def __init__(self, url: bytes, group: bytes, prefix: bytes, log: logging.Logger) -> None:
        if link._inherits_mqtt:
            raise Error(lib.ACTOR_ESTATE, "MQTT cannot be used after fork() if the parent uses it; follow afterwards")
        self.log, self.error, self.is_closed = log, "", False
        self.items: collections.deque[Change | ListStatus] = collections.deque()
        self._has_room = threading.Condition()
        self.bell, self._ringer = socket.socketpair()  # readable after the first item, and after close()
        self.bell.settimeout(None)
        self._ringer.setblocking(False)
        self._handle, chars = ffi.new_handle(self), ffi.new("char[]", prefix)
        fields = {"change": lib.follow_changed, "status": lib.follow_judged, "log": lib.follow_logged}
        callbacks = ffi.new("struct actor_follow_callbacks *", {**fields, "context": self._handle, "prefix": chars})
        pointer = lib.actor_follow_sized(url, group, callbacks, ffi.sizeof(callbacks[0]))
        if not pointer:
            self.bell.close()
            self._ringer.close()
            raise Error(lib.ACTOR_EINVAL, self.error)
        _running[self] = pointer

    def put(self, item: Change | ListStatus) -> None:
        with self._has_room:
            self._has_room.wait_for(lambda: len(self.items) < _WAITING_MAX or self.is_closed)
            self.items.append(item)
            is_first = len(self.items) == 1
        if is_first:
            with contextlib.suppress(OSError):
                self._ringer.send(b"!")

    def take(self) -> Iterator[Change | ListStatus]:
        """Waits for the bell, and yields the waiting items."""
        self.bell.recv(4096)
        with self._has_room:
            items, self.items = self.items, collections.deque()
            self._has_room.notify()
        while items and not self.is_closed:
            yield items.popleft()

    def close(self) -> None:
        pointer = _running.pop(self, None)
        if pointer is not None:
            with self._has_room:
                self.is_closed = True
                self._has_room.notify()
            lib.actor_unfollow(pointer)
            self._ringer.close()


_running: dict[_Subscription, Any] = {}  # the C library points into these objects


@ffi.def_extern()
def follow_changed(handle: Any, change: Any) -> None:
    state = text(lib.actor_name_state_text(change.state))
    since = _EPOCH + datetime.timedelta(milliseconds=change.since_ms)
    reason = text(change.reason) or None
    ffi.from_handle(handle).put(Change(text(change.name), state, reason, since, change.is_station, change.is_earlier))


@ffi.def_extern()
def follow_judged(handle: Any, status: int) -> None:
    ffi.from_handle(handle).put(ListStatus(text(lib.actor_list_status_text(status))))


@ffi.def_extern()
def follow_logged(handle: Any, level: int, line: Any) -> None:
    if level == lib.ACTOR_LOG_WARNING:
        ffi.from_handle(handle).log.warning("%s", text(line))
    else:
        ffi.from_handle(handle).error = text(line)


class Follower(Generic[Item]):
    """The result of follow(). Each loop over it connects, begins with all names, and disconnects when it ends."""

    def __init__(self, url: Text, group: Text, prefix: Text, with_status: bool, log: logging.Logger) -> None:
        self._arguments = encode(url), encode(group), encode(prefix), log
        self._with_status = with_status
        self._loops: set[_Subscription] = set()
        self._is_closed = False

    def close(self) -> None:
        """Ends all loops, also from another thread."""
        self._is_closed = True
        for subscription in list(self._loops):
            subscription.close()

    @contextlib.contextmanager
    def _subscribe(self) -> Iterator[_Subscription]:
        subscription = _Subscription(*self._arguments)
        self._loops.add(subscription)
        try:
            if self._is_closed:
                subscription.close()
            yield subscription
        finally:
            self._loops.discard(subscription)
            subscription.close()
            subscription.bell.close()

    def _select(self, subscription: _Subscription) -> Iterator[Any]:
        return (item for item in subscription.take() if self._with_status or isinstance(item, Change))

    def __iter__(self) -> Iterator[Item]:
        with self._subscribe() as subscription:
            while not subscription.is_closed:
                yield from self._select(subscription)

    async def __aiter__(self) -> AsyncIterator[Item]:
        with self._subscribe() as subscription:
            try:
                while not subscription.is_closed:
                    await wait_readable(subscription.bell.fileno())
                    for item in self._select(subscription):
                        yield item
            finally:
                await in_thread(subscription.close)


@overload
def follow(
    url: Text, group: Text = ..., *, prefix: Text = ..., status: Literal[False] = ..., log: logging.Logger | None = ...
) -> Follower[Change]: ...


@overload
def follow(
    url: Text, group: Text = ..., *, prefix: Text = ..., status: bool, log: logging.Logger | None = ...
) -> Follower[Change | ListStatus]: ...


def follow(
    url: Text,
    group: Text = "default",
    *,
    prefix: Text = "actor",
    status: bool = False,
    log: logging.Logger | None = None,
) -> Follower[Any]:
    """`for change in follow(url, group)`, or `async for`, yields a Change for each name, and then for each change.

    url: the broker of the agents, which need `summary = true`. A read-only login suffices.
    status: also yields a ListStatus whenever the list becomes complete, or can no longer be trusted.
    log: a logger for the warnings, in place of "libasyncactor". An unreachable broker is logged and retried.
    """
    return Follower(url, group, prefix, status, log or logging.getLogger("libasyncactor"))


@atexit.register
def _close_all() -> None:
    """Ends the library's threads, which must not call into a finalized interpreter."""
    for subscription in list(_running):
        subscription.close()


def _abandon_all() -> None:
    """Runs in a forked child, which lacks those threads."""
    while _running:
        subscription, _ = _running.popitem()
        subscription.is_closed = link._inherits_mqtt = True
        subscription._ringer.close()


os.register_at_fork(after_in_child=_abandon_all)
