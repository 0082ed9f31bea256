# SPDX-License-Identifier: MIT
"""Strict groups: objects and locks that all members share, in one order for everybody (doc/optional/strict.md).

    with Actor("mqtt://broker", group="shop", name="a") as actor:
        with Strict(actor, expect=3, store="a.db") as shared:
            shared.call("counter/sold", "add", 1)
            with shared.lock("till"):
                ...

doc/optional/objects.md names the objects and their operations. Times are seconds.
"""
from __future__ import annotations

import json
import threading
from typing import Any, Callable, Mapping, Protocol

from . import _cbor
from ._binding import ffi, lib
from ._native import Error, FilePath, Handle, Text, check, configure, encode, nanoseconds, text
from ._waiting import in_thread, link_thread, refuse_in_callback
from .actor import Actor
from .locks import CallError, Lock

__all__ = ["CallError", "Lock", "OwnObject", "Strict"]

_ROOM = 65536 + 16  # what an answer may have
_REQUIRED: Any = ...

OnAnswer = Callable[[int, bytes], None]


class OwnObject(Protocol):
    """An object of the program's own; libasyncactor.pysyncobj makes them of classes. A command is a CBOR
    array, an answer one CBOR item or nothing. No method may call the group."""

    def apply(self, command: bytes) -> tuple[int, bytes]: ...
    def save(self) -> bytes: ...
    def load(self, saved: bytes) -> None: ...


# --- What the loop's thread calls ----------------------------------------------------------------


@ffi.def_extern(error=lib.ACTOR_BAD)
def own_apply(handle: Any, _version: int, command: Any, length: int, answer: Any, answer_len: Any) -> int:
    result, said = ffi.from_handle(handle).apply(bytes(ffi.buffer(command, length)))
    if len(said) > answer_len[0]:
        result, said = lib.ACTOR_FULL, b""
    ffi.memmove(answer, said, len(said))
    answer_len[0] = len(said)
    return result


@ffi.def_extern(error=-1)
def own_save(handle: Any, write: Any, to: Any) -> int:
    saved = ffi.from_handle(handle).save()
    return write(to, ffi.from_buffer(saved), len(saved))


@ffi.def_extern(error=-1)
def own_load(handle: Any, read: Any, source: Any) -> int:
    room, saved = ffi.new("char[]", _ROOM), bytearray()
    while (got := read(source, room, _ROOM)) > 0:
        saved += ffi.buffer(room, got)
    if got == 0:
        ffi.from_handle(handle).load(bytes(saved))
    return got


@ffi.def_extern()
def strict_answered(handle: Any, result: int, answer: Any, length: int, _index: int) -> None:
    # Pending calls also complete in the thread that closes the member.
    was_current, link_thread.is_current = getattr(link_thread, "is_current", False), True
    try:
        ffi.from_handle(handle)(result, bytes(ffi.buffer(answer, length)) if length > 0 else b"")
    finally:
        link_thread.is_current = was_current


@ffi.def_extern()
def strict_closed(handle: Any) -> None:
    ffi.from_handle(handle)._closed.set()


_OWN_OPS = ffi.new("struct actor_object_ops *", {"apply": lib.own_apply, "save": lib.own_save,
                                                 "load": lib.own_load})


# --- A member ------------------------------------------------------------------------------------


class Strict:
    """Makes the actor's group a strict one, and starts the actor. All nodes of the group must do so.

    store: the member's file; required, unless votes=False. With None, a restart of most members loses the data.
    objects: the program's own objects by name, in the same order on all members.
    reset: deletes the stored state, so that the node starts as a new member.
    The other settings are those of actor_strict_config_set_...() in strict.h.

    Any thread may use a member. call() blocks, so on asyncio use asyncio.to_thread().
    """

    def __init__(self, actor: Actor, *, objects: Mapping[str, OwnObject] | None = None,
                 store: FilePath | None = _REQUIRED, key_file: FilePath | None = None, expect: int | None = None,
                 voters: int | None = None, votes: bool | None = None, listen: Text | None = None,
                 address: Text | None = None, election: float | None = None, replace: float | None = None,
                 memory: int | None = None, renamed_from: Text | None = None, reset: bool = False) -> None:
        if store is _REQUIRED:
            if votes is None or votes:
                raise TypeError("Strict() needs store=FILE, so that acknowledged calls outlast a restart; "
                                "store=None keeps them only in memory")
            store = None
        config = ffi.gc(lib.actor_strict_config_new(), lib.actor_strict_config_free)
        self._objects = {name: ffi.new_handle(own) for name, own in (objects or {}).items()}
        for name, handle in self._objects.items():
            check(lib.actor_strict_config_add_object(config, encode(name), _OWN_OPS, handle),
                  lib.actor_strict_config_why(config))
        configure("actor_strict_config", config, {
            "store": ffi.NULL if store is None else store, "key_file": key_file, "expect": expect, "voters": voters,
            "votes": votes, "listen": listen, "address": address, "election": election, "replace": replace,
            "memory": memory, "renamed_from": renamed_from})
        if reset:
            check(lib.actor_strict_config_reset(config, ffi.NULL), lib.actor_strict_config_why(config))
        self._actor = actor
        self._handle = Handle("this member has left the group")
        self._context = ffi.new_handle(self)
        self._closed = threading.Event()
        self._pending: set[Any] = set()
        self._grants: dict[str, Any] = {}  # the request that was last granted each lock, until its release
        self._open(config)

    def _open(self, config: Any) -> None:
        made = ffi.new("struct actor_strict **")
        with self._actor.link._opening:
            self._actor.link._open()
        with self._actor._handle as actor:
            check(lib.actor_strict_new(made, actor, config), lib.actor_strict_config_why(config))
        self._handle.set(made[0])
        self._actor._strict = self
        self._actor.start()

    def close(self) -> None:
        """Leaves the group; a leader hands over first. Closing the actor also does this."""
        if self._handle:
            refuse_in_callback()
        strict = self._handle.take("this member has left the group")
        if strict is not None:
            lib.actor_strict_on_closed(strict, lib.strict_closed, self._context)
            lib.actor_strict_free(strict)
            self._closed.wait(5)

    def __enter__(self) -> Strict:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> Strict:
        return self

    async def __aexit__(self, *_: object) -> None:
        await in_thread(self.close)

    def _request(self, on_answer: OnAnswer, function: Any, *arguments: Any) -> None:
        """Calls a C function whose last parameters are an actor_answer_fn and its context."""
        def answered(result: int, answer: bytes) -> None:
            self._pending.discard(handles.pop())
            on_answer(result, answer)
        handles = [ffi.new_handle(answered)]
        with self._handle as strict:
            self._pending.add(handles[0])
            code = function(strict, *arguments, lib.strict_answered, handles[0])
        if code < 0:
            self._pending.discard(handles.pop())
        check(code)

    @staticmethod
    def _wait(request: Callable[[OnAnswer], None]) -> Any:
        refuse_in_callback()
        answers: list[tuple[int, bytes]] = []
        is_answered = threading.Event()

        def answered(result: int, answer: bytes) -> None:
            answers.append((result, answer))
            is_answered.set()
        request(answered)
        is_answered.wait()
        result, answer = answers[0]
        if result != lib.ACTOR_DONE:
            raise CallError(text(lib.actor_result_name(result)), _cbor.loads(answer))
        return _cbor.loads(answer)

    def call(self, name: Text, operation: Text, *arguments: Any, timeout: float = 10) -> Any:
        """Applies an operation once on all members, and returns its response. Values are JSON values or bytes."""
        return self._wait(lambda answered: self.send(name, operation, _cbor.dumps(arguments), timeout, answered))

    def send(self, name: Text, operation: Text, arguments: bytes, timeout: float, on_answer: OnAnswer) -> None:
        """Like call(), but in CBOR and without waiting. The link's thread calls on_answer(result, answer)."""
        try:
            self._request(on_answer, lib.actor_call, encode(name), encode(operation), arguments, len(arguments),
                          nanoseconds(timeout))
        except Error as error:
            if error.code != lib.ACTOR_EINVAL:
                raise
            raise Error(error.code, f"the call is malformed, or exceeds the limit of 64 KiB (its arguments have "
                        f"{len(arguments)} bytes)") from None

    def lock(self, name: Text, *, ttl: float = 10, timeout: float | None = None) -> Lock:
        """`with shared.lock(name) as lock` waits for the lock and holds it; see Lock."""
        return Lock(self, name, ttl, timeout)

    def create(self) -> None:
        """Bootstraps a cluster with this node as its first member, where `expect` does not."""
        self._wait(lambda answered: self._request(answered, lib.actor_strict_create))

    @property
    def status(self) -> dict[str, Any]:
        """The member's status: "leader", "term", "members", ..."""
        buffer = ffi.new("char[]", _ROOM)
        with self._handle as strict:
            check(lib.actor_strict_status(strict, buffer, _ROOM))
        return json.loads(ffi.string(buffer))
