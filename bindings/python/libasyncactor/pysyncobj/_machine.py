# SPDX-License-Identifier: MIT
"""The replicated state machine: applies batches of calls to the objects, and saves and loads snapshots.

The library knows the objects as "object-0", "object-1", ... All commands and all state go through object-0, so a
snapshot is consistent even if one method changes several objects. The others serve the stores of release 0.2.0.
"""
from __future__ import annotations

import contextlib
import functools
import pickle
import struct
import tempfile
import threading
import time
import types
from typing import Any, Callable, Sequence

from .. import _cbor
from .._binding import lib
from ._values import RestrictedLoader, dump, names_class
from .config import SERIALIZER_STATE, SyncObjConf, SyncObjExceptionWrongVer
from .consumer import SyncObjConsumer, methods_of

OBJECT = "object-0"
OPERATION = "*batch"  # no method can have this name
# A command holds a piece of a pickled batch: the sender, the batch's number, the piece's offset, the batch's length.
PIECE = struct.Struct(">QQII")
PIECE_BYTES = 60000
CONTROL = -1  # in place of an object's index, addresses the machine itself
STATE_BYTES_MAX = 1 << 30

_OBJECTS_MAX = 16  # the library's limit
_UPLOADS_MAX = 16  # bounds the unfinished batches that dead senders leave behind

Outcomes = tuple[list[Any], dict[int, str]]  # the results of a batch, and the exceptions by position


def _refuse(name: str, version: int, /, *_arguments: Any, **_named: Any) -> None:
    raise SyncObjExceptionWrongVer(version, f"{name}() needs setCodeVersion({version})")


class Machine:
    """The link's thread calls this class. Other threads may read `version`, `added`, `removed` and `failure`."""

    def __init__(self, objects: Sequence[SyncObjConsumer], conf: SyncObjConf, origin: int, has_secret: bool) -> None:
        self.version = 0
        self.added: frozenset[str] = frozenset()
        self.removed: frozenset[str] = frozenset()
        self.failure = ""  # why this node cannot follow the log
        self.applying_thread = 0
        self.reading_thread = 0  # the thread that reads the own store, whose contents are trusted
        self.outcomes: dict[int, Outcomes] = {}  # of this node's batches, by number
        self._objects = objects
        self._conf = conf
        self._origin = origin
        self.unpickle: Callable[[bytes], Any] = pickle.loads if has_secret else RestrictedLoader(objects)
        self._methods = [methods_of(one) for one in objects]
        # A call is (key, arguments, keyword arguments or None). The key is "INDEX NAME FIRST_VERSION".
        self.keys = {index: {name: f"{index} {name} {min(versions)}" for name, versions in methods.items()}
                     for index, methods in enumerate(self._methods)}
        self.keys[CONTROL] = {name: f"{CONTROL} {name} 0" for name in ("version", "add", "remove")}
        self._enabled: dict[str, Callable[..., Any]] = {}  # caches _find()
        self._initial_keys: list[set[str]] = []
        self._uploads: dict[int, bytearray] = {}
        self.own_version = max((max(one) for methods in self._methods for one in methods.values()), default=0)

    def prepare(self) -> dict[str, Any]:
        """Checks the initial state, and returns the objects to register."""
        self._initial_keys = [set(vars(one)) for one in self._objects]
        try:
            if self._conf.serializer is None:
                self.save()
        except Exception as error:
            raise TypeError(f"the attributes cannot be replicated ({error}); set local attributes before "
                            "calling the base class's __init__()") from error
        count = min(len(self._objects), _OBJECTS_MAX)
        return {f"object-{index}": _Registered(self, index) for index in range(count)}

    # --- Calls ---

    def _control(self, name: str, value: Any) -> None:
        if name == "version":
            if value > self.own_version:
                self.failure = f"the group uses code version {value}, and this program has {self.own_version}"
            self.version = max(self.version, value)
            self._enabled.clear()
        elif name == "add":
            self.added, self.removed = self.added | {value}, self.removed - {value}
        else:
            self.added, self.removed = self.added - {value}, self.removed | {value}

    def _find(self, key: str) -> Callable[..., Any]:
        """Returns the enabled version of a method. Older programs need not know a method that is not enabled."""
        words = key.split()
        index, name, first_version = int(words[0]), words[1], int(words[2])
        if index == CONTROL:
            return functools.partial(self._control, name)
        if first_version > self.version:
            return functools.partial(_refuse, name, first_version)
        versions = self._methods[index][name]
        method = versions.get(self.version) or versions[max((one for one in versions if one < self.version), default=0)]
        return types.MethodType(method, self._objects[index])

    def _run(self, batch: bytes) -> Outcomes:
        results: list[Any] = []
        errors = {}
        try:
            for key, arguments, named in self.unpickle(batch):
                method = self._enabled.get(key)
                if method is None:
                    method = self._enabled[key] = self._find(key)
                try:
                    results.append(method(*arguments, **named) if named else method(*arguments))
                except Exception as error:  # all members get the same exception
                    errors[len(results)] = f"{type(error).__name__}: {error}"
                    results.append(None)
        except Exception as error:
            self.failure = f"this program lacks a method or class that another member has used: {error!r}"
        return results, errors

    def _assemble(self, origin: int, offset: int, length: int, piece: bytes) -> bytes | None:
        """Returns the batch once its last piece has arrived."""
        upload = self._uploads.pop(origin, None)
        if offset == 0:
            upload = bytearray()
        if upload is None or len(upload) != offset:
            raise ValueError("an earlier piece of the batch is missing")
        upload += piece
        if len(upload) >= length:
            return bytes(upload)
        if len(self._uploads) == _UPLOADS_MAX:
            del self._uploads[next(iter(self._uploads))]
        self._uploads[origin] = upload
        return None

    def _apply_piece(self, command: bytes) -> bytes:
        origin, number, offset, length = PIECE.unpack_from(command)
        batch = self._assemble(origin, offset, length, command[PIECE.size:])
        if batch is None:
            return b""
        outcomes = self._run(batch)
        if origin == self._origin and not self.failure:
            self.outcomes[number] = outcomes
        # The sender needs this response only if a snapshot has made it skip the command.
        with contextlib.suppress(Exception):
            response = dump(outcomes)
            return _cbor.dumps(response) if len(response) <= PIECE_BYTES else b""
        return b""

    def outcomes_of(self, number: int, response: bytes) -> Outcomes | None:
        outcomes = self.outcomes.pop(number, None)
        if outcomes is None and response and not self.failure:
            with contextlib.suppress(Exception):
                outcomes = self.unpickle(_cbor.loads(response))
        return outcomes

    def apply(self, index: int, command: bytes) -> tuple[int, bytes]:
        if self.failure:
            return lib.ACTOR_BAD, b""
        self.applying_thread = threading.get_ident()
        try:
            operation, payload = _cbor.loads(command)
            if operation == OPERATION:
                return lib.ACTOR_DONE, self._apply_piece(payload)
            arguments, named = self.unpickle(payload)  # a single call, as release 0.2.0 logged it
            self._methods[index][operation][0](self._objects[index], *arguments, **named)
            return lib.ACTOR_DONE, b""
        except Exception:  # the command is malformed for all members alike
            return lib.ACTOR_BAD, b""
        finally:
            self.applying_thread = 0

    # --- Snapshots ---

    def save(self) -> bytes:
        """An exception makes the library abandon the snapshot and keep the log."""
        if self.failure:
            raise RuntimeError(self.failure)
        control = (self.version, self.added, self.removed, self._uploads)
        saved = dump((control, self._serialize_custom() if self._conf.serializer else
                      [one._serialize() for one in self._objects]))
        if len(saved) > STATE_BYTES_MAX:
            raise ValueError(f"the state has {len(saved)} bytes, and the limit is {STATE_BYTES_MAX}")
        if names_class(saved):
            pickle.loads(saved)  # some objects can be pickled, but not unpickled
        return saved

    def _serialize_custom(self) -> bytes:
        assert self._conf.serializer is not None
        with tempfile.TemporaryDirectory() as directory:
            self._conf.serializer(directory + "/dump", [])
            check = self._conf.serializeChecker or (lambda: SERIALIZER_STATE.SUCCESS)
            while (state := check()) == SERIALIZER_STATE.SERIALIZING:
                time.sleep(0.01)
            if state == SERIALIZER_STATE.FAILED:
                raise RuntimeError("the serializer has failed")
            with open(directory + "/dump", "rb") as file:
                return file.read()

    def _deserialize_custom(self, saved: bytes) -> None:
        assert self._conf.deserializer is not None
        with tempfile.NamedTemporaryFile() as file:
            file.write(saved)
            file.flush()
            self._conf.deserializer(file.name)

    def _restore(self, index: int, state: Any) -> None:
        """Attributes that __init__() sets survive, because the snapshot may come from older code."""
        one = self._objects[index]
        if isinstance(state, dict):
            for key in set(vars(one)) - self._initial_keys[index] - set(state):
                delattr(one, key)
        one._deserialize(state)

    def load(self, index: int, saved: bytes) -> None:
        try:
            snapshot = pickle.loads(saved) if self.reading_thread == threading.get_ident() else self.unpickle(saved)
            if isinstance(snapshot, dict):  # release 0.2.0 saved each object by itself
                self._restore(index, snapshot)
                return
            (version, self.added, self.removed, self._uploads), states = snapshot
            self._control("version", version)
            if isinstance(states, bytes):
                self._deserialize_custom(states)
            else:
                if len(states) > len(self._objects):
                    raise ValueError("the group has more consumers than this program")
                for position, state in enumerate(states):
                    self._restore(position, state)
        except Exception as error:
            self.failure = f"cannot load the snapshot: {type(error).__name__}: {error}"
            raise


class _Registered:
    """One object as the library sees it; see strict.OwnObject."""

    def __init__(self, machine: Machine, index: int) -> None:
        self._machine = machine
        self._index = index

    def apply(self, command: bytes) -> tuple[int, bytes]:
        return self._machine.apply(self._index, command)

    def save(self) -> bytes:
        return self._machine.save() if self._index == 0 else b""

    def load(self, saved: bytes) -> None:
        if saved:
            self._machine.load(self._index, saved)
