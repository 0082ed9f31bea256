# SPDX-License-Identifier: MIT
"""Strict groups: objects and locks that all members share, in one order for everybody (doc/strict.md).

    with Actor("mqtt://broker", group="shop", name="a") as actor, Strict(actor, expect=3) as shared:
        shared.call("counter/sold", "add", 1)
        with shared.lock("till"):
            ...

doc/objects.md names the objects and their operations. Times are seconds.
"""
from __future__ import annotations

import atexit
import json
import threading
from typing import Any, Protocol

from . import Actor, Error, _check, _ns, _text
from ._binding import ffi, lib

_ROOM = 65536 + 16  # what an answer may have
_TIMES = {"election", "replace"}


class CallError(RuntimeError):
    """What a call came to that was not carried out as asked: `result` is "none", "held", "full", "bad",
    "no-leader", "busy", "denied", or "unknown" (perhaps carried out). `answer` is what was said to it."""

    def __init__(self, result: str, answer: Any = None) -> None:
        super().__init__(result if answer is None else f"{result}: {answer}")
        self.result = result
        self.answer = answer


class OwnObject(Protocol):
    """An object of the program's own; libasyncactor.pysyncobj makes them of classes. A command is a CBOR
    array, an answer one CBOR item or nothing. No method may call the group."""

    def apply(self, command: bytes) -> tuple[int, bytes]: ...
    def save(self) -> bytes: ...
    def load(self, saved: bytes) -> None: ...


# --- What the loop's thread calls ----------------------------------------------------------------

_thread = threading.local()


def refuse_in_callback() -> None:
    """Answers come from the loop's thread: whoever waits for one there waits for ever."""
    if getattr(_thread, "is_the_loop", False):
        raise Error(lib.ACTOR_ESTATE)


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
    _thread.is_the_loop = True
    ffi.from_handle(handle)(result, bytes(ffi.buffer(answer, length)) if length > 0 else b"")


@ffi.def_extern()
def strict_locked(handle: Any, _name: Any, until_ns: int, token: int, reason: Any) -> None:
    _thread.is_the_loop = True
    ffi.from_handle(handle)._on_news(until_ns, token, "" if reason == ffi.NULL else _text(reason))


@ffi.def_extern()
def strict_closed(handle: Any) -> None:
    ffi.from_handle(handle).set()


_OWN_OPS = ffi.new("struct actor_object_ops *", {"apply": lib.own_apply, "save": lib.own_save,
                                                 "load": lib.own_load})


# --- Values as CBOR, by way of JSON --------------------------------------------------------------


def _write(arguments: tuple[Any, ...]) -> bytes:
    text = json.dumps(arguments).encode()
    room = ffi.new("char[]", _ROOM)
    return ffi.buffer(room, _check(lib.actor_json_to_cbor(text, room, _ROOM)))[:]


def _read(answer: bytes) -> Any:
    if not answer:
        return None
    room = ffi.new("char[]", 8 * _ROOM)
    _check(lib.actor_cbor_to_json(answer, len(answer), room, 8 * _ROOM))
    return json.loads(ffi.string(room))


# --- A member ------------------------------------------------------------------------------------


class Strict:
    """Makes the actor's group a strict one; everybody in the group has to do so.

    Settings are those of actor_strict_config_set_...(): store (a file; without it only memory), expect,
    voters, votes, key_file, listen, address, election, replace, memory. objects: those of the program's
    own, by name; on all members the same ones, in the same order. Calls block, and may come from any
    thread; on asyncio use loop.run_in_executor().
    """

    def __init__(self, actor: Actor, *, objects: dict[str, OwnObject] | None = None, **settings: Any) -> None:
        config = ffi.gc(lib.actor_strict_config_new(), lib.actor_strict_config_free)
        self._handles = [ffi.new_handle(own) for own in (objects or {}).values()]
        for name, handle in zip(objects or {}, self._handles):
            _check(lib.actor_strict_config_add_object(config, name.encode(), _OWN_OPS, handle),
                   _text(lib.actor_strict_config_why(config)))
        for key, setting in settings.items():
            setter = getattr(lib, "actor_strict_config_set_" + key, None)
            if setter is None:
                raise TypeError(f"there is no setting {key!r}")
            code = setter(config, setting.encode() if isinstance(setting, str) else
                          _ns(setting) if key in _TIMES else setting)
            _check(code, _text(lib.actor_strict_config_why(config)) if code < 0 else "")
        made = ffi.new("struct actor_strict **")
        code = lib.actor_strict_new(made, actor._actor, config)
        _check(code, _text(lib.actor_strict_config_why(config)) if code < 0 else "")
        self._strict = made[0]
        self._pending: set[Any] = set()
        self._locks: dict[str, Any] = {}  # handles of those that the library may still tell of
        actor.link._start()
        atexit.register(self.close)  # its thread is not to call Python once that has ended

    def close(self) -> None:
        """Leaves; a leader hands over first. Before the actor is closed."""
        strict, self._strict = self._strict, ffi.NULL
        if strict != ffi.NULL:
            atexit.unregister(self.close)
            closed = threading.Event()
            handle = ffi.new_handle(closed)
            lib.actor_strict_on_closed(strict, lib.strict_closed, handle)
            lib.actor_strict_free(strict)
            closed.wait(5)

    @property
    def _member(self) -> Any:
        if self._strict == ffi.NULL:
            raise Error(lib.ACTOR_ESTATE, "this member has left the group")
        return self._strict

    def __enter__(self) -> Strict:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def call(self, name: str, operation: str, *arguments: Any, timeout: float = 10) -> Any:
        """Carries out an operation once, on all members; returns its answer."""
        room, length = ffi.new("char[]", _ROOM), ffi.new("size_t *", _ROOM)
        given = _write(arguments)
        return self._result(_check_error(lib.actor_call_wait(
            self._member, name.encode(), operation.encode(), given, len(given), _ns(timeout), room, length,
            ffi.NULL)), ffi.buffer(room, length[0])[:])

    @staticmethod
    def _result(result: int, answer: bytes) -> Any:
        if result != lib.ACTOR_DONE:
            raise CallError(_text(lib.actor_result_name(result)), _read(answer))
        return _read(answer)

    def send(self, name: str, operation: str, arguments: bytes, timeout: float, on_answer: Any) -> None:
        """The same without waiting: `arguments` and the answer are CBOR. on_answer(result, answer) comes from
        the link's thread."""
        def answered(result: int, answer: bytes) -> None:
            self._pending.discard(handle)
            on_answer(result, answer)
        member, handle = self._member, ffi.new_handle(answered)
        self._pending.add(handle)
        code = lib.actor_call(member, name.encode(), operation.encode(), arguments, len(arguments),
                              _ns(timeout), lib.strict_answered, handle)
        if code < 0:
            self._pending.discard(handle)
        _check(code)

    def lock(self, name: str, *, ttl: float = 10) -> Lock:
        """`with shared.lock(name) as lock` stands in line for it."""
        return Lock(self, name, ttl)

    def create(self) -> None:
        """Founds a cluster with this node as its first member, where `expect` does not."""
        refuse_in_callback()
        answers: list[int] = []
        over = threading.Event()
        handle = ffi.new_handle(lambda result, _: (answers.append(result), over.set()))
        _check(lib.actor_strict_create(self._member, lib.strict_answered, handle))
        over.wait()
        self._result(answers[0], b"")

    @property
    def status(self) -> dict[str, Any]:
        """How things stand: "leader", "term", "members", ..."""
        room = ffi.new("char[]", _ROOM)
        _check(lib.actor_strict_status(self._member, room, _ROOM))
        return json.loads(ffi.string(room))


def _check_error(code: int) -> int:
    """Results of a call are small; what is below them is an error of the library."""
    return code if code >= lib.ACTOR_UNKNOWN else _check(code)


class Lock:
    """A lock that one node has at a time. It is lost where its holder is silent for `ttl`."""

    def __init__(self, strict: Strict, name: str, ttl: float) -> None:
        self._strict = strict
        self._ttl = ttl
        self._news = threading.Event()
        self.name = name
        self.token = 0   # grows from holder to holder: whatever is written under the lock may tell it
        self.reason = ""  # why it was not to be had, or is lost

    def _on_news(self, _until_ns: int, token: int, reason: str) -> None:
        self.token, self.reason = token, reason
        self._news.set()

    def acquire(self, wait: bool = True) -> bool:
        """Takes it, if need be in line. False: another has it (`reason`). Blocks while the group has no leader."""
        refuse_in_callback()
        self._news.clear()
        handle = ffi.new_handle(self)
        _check(lib.actor_lock(self._strict._member, self.name.encode(), _ns(self._ttl), wait, lib.strict_locked,
                              handle))
        self._strict._locks[self.name] = handle
        self._news.wait()
        return self.is_held

    @property
    def is_held(self) -> bool:
        """By the clock now. Ask before each deed."""
        return lib.actor_locked_until(self._strict._member, self.name.encode()) != 0

    def release(self) -> None:
        """Gives it up. Nothing happens where it is lost already."""
        lib.actor_unlock(self._strict._member, self.name.encode())
        self._strict._locks.pop(self.name, None)

    def __enter__(self) -> Lock:
        if not self.acquire():
            raise CallError(self.reason)
        return self

    def __exit__(self, *_: object) -> None:
        self.release()
