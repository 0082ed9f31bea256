# SPDX-License-Identifier: MIT
"""Replicated objects and their methods."""
from __future__ import annotations

import functools
import pickle
import sys
from threading import get_ident
from typing import TYPE_CHECKING, Any, Callable

from ._values import dump

if TYPE_CHECKING:
    from ._member import Member
    from ._outbox import Callback

Method = Callable[..., Any]
Versions = dict[int, Method]


class SyncObjConsumer:
    """An object that a SyncObj replicates as one of its `consumers`. Attributes set before __init__() stay local."""

    _sync_member: Member | None = None
    _sync_index = 0
    _sync_local = frozenset({"_sync_member", "_sync_index", "_sync_local", "_syncObj"})
    _syncObj: Any = None

    def __init__(self) -> None:
        self._sync_local = self._sync_local.union(vars(self))

    def _serialize(self) -> Any:
        return {key: value for key, value in vars(self).copy().items() if key not in self._sync_local}

    def _deserialize(self, data: Any) -> None:
        # Snapshots of release 0.2.0 also hold the local attributes.
        vars(self).update({key: value for key, value in data.items() if key not in self._sync_local})

    def _destroy(self) -> None:
        """Called when the SyncObj is destroyed."""

    def save(self) -> bytes:
        """Returns the replicated state of this object."""
        return dump(self._serialize())

    def load(self, saved: bytes) -> None:
        """Restores the output of save() on this node only. `saved` is a pickle, and must be trusted."""
        self._deserialize(pickle.loads(saved))


def methods_of(consumer: SyncObjConsumer) -> dict[str, Versions]:
    """Returns the replicated methods by name and code version."""
    methods: dict[str, Versions] = {}
    for kind in reversed(type(consumer).__mro__):
        for attribute in vars(kind).values():
            versions = getattr(attribute, "__dict__", {}).get("_sync_versions", {})
            for version, method in versions.items():
                methods.setdefault(method.__name__, {})[version] = method
    return methods


def _replicate(method: Method, version: int, waits: bool, patience: float | None, namespace: Any) -> Method:
    """`namespace` is the class body, which holds the method's earlier versions under the same name."""
    name = method.__name__
    versions = {**getattr(namespace.get(name), "_sync_versions", {}), version: method}

    @functools.wraps(method)
    def call(self: SyncObjConsumer, /, *arguments: Any, callback: Callback | None = None, sync: bool = waits,
             timeout: float | None = patience, _doApply: bool = False, **named: Any) -> Any:
        member = self._sync_member
        if member is None:
            if _doApply:
                return method(self, *arguments, **named)
            raise RuntimeError("this object is not a consumer of a SyncObj yet")
        if _doApply or (member.machine.applying_thread and member.machine.applying_thread == get_ident()):
            enabled = max((one for one in versions if one <= member.machine.version), default=version)
            return versions[enabled](self, *arguments, **named)
        return member.call(self._sync_index, name, arguments, named, callback, sync, timeout)
    vars(call)["_sync_versions"] = versions
    return call


def _decorator(method: Method | None, version: int, waits: bool, patience: float | None) -> Any:
    if method is not None:
        return _replicate(method, version, waits, patience, sys._getframe(2).f_locals)
    return lambda method: _replicate(method, version, waits, patience, sys._getframe(1).f_locals)


def replicated(method: Method | None = None, *, ver: int = 0) -> Any:
    """Makes a method run on all members. `ver` is the code version from which this definition applies.

    A call returns at once, and `callback(result, FAIL_REASON)` runs later in another thread. With `sync=True` and no
    callback, the call returns the result, or raises SyncObjException, at the latest after `timeout`.
    """
    return _decorator(method, ver, False, None)


def replicated_sync(method: Method | None = None, *, ver: int = 0, timeout: float | None = None) -> Any:
    """Like `replicated`, with `sync=True` as the default."""
    return _decorator(method, ver, True, timeout)
