# SPDX-License-Identifier: MIT
"""PySyncObj's ReplLockManager on the locks of a strict group."""
from __future__ import annotations

import hashlib
import threading
import time
from typing import Any, Callable

from .._native import Error
from .._waiting import refuse_in_callback, wait_until
from ..locks import CallError, Lock
from ..strict import Strict
from ._outbox import Callback, run_callback
from .config import FAIL_REASON, SyncObjException
from .consumer import SyncObjConsumer


def _lock_name(lockID: object) -> str:
    name = lockID if isinstance(lockID, str) else repr(lockID)
    is_valid = name.isprintable() and "/" not in name and 0 < len(name.encode()) <= 200
    return name if is_valid else hashlib.sha256(name.encode(errors="replace")).hexdigest()


class ReplLockManager(SyncObjConsumer):
    """Locks that a node loses after `autoUnlockTime` seconds of silence, 1 to 3600.

    `timeout` is the name that PySyncObj's README uses for that time. `selfID` has no effect.
    """

    def __init__(self, autoUnlockTime: float = 10, selfID: str | None = None, *, timeout: float | None = None) -> None:
        self._ttl = min(max(autoUnlockTime if timeout is None else timeout, 1), 3600)
        self._locks: dict[str, Lock] = {}
        self._acquiring = threading.Lock()
        super().__init__()

    def _strict(self, timeout: float | None) -> Strict:
        member = self._sync_member
        if member is None:
            raise RuntimeError("this object is not a consumer of a SyncObj yet")
        member.start()
        if not wait_until(lambda: member.supervisor.is_ready or not member.supervisor.thread.is_alive(), timeout):
            raise SyncObjException("Timeout", f"no leader within {timeout} s", "no-leader")
        if member.strict is None:
            raise SyncObjException(FAIL_REASON.MISSING_LEADER, "this SyncObj is destroyed")
        return member.strict

    @staticmethod
    def _run(action: Callable[[], Any], callback: Callback | None, waits: bool) -> Any:
        def run_and_report() -> None:
            try:
                result = action()
            except (CallError, Error):
                run_callback(callback, None, FAIL_REASON.MISSING_LEADER)
            else:
                run_callback(callback, result, FAIL_REASON.SUCCESS)
        if waits and not callable(callback):
            refuse_in_callback()
            return action()
        threading.Thread(target=run_and_report, daemon=True).start()
        return None

    def _acquire(self, name: str, timeout: float | None) -> bool:
        start = time.monotonic()

        def left() -> float | None:
            return None if timeout is None else timeout - (time.monotonic() - start)
        lock = self._strict(timeout).lock(name, ttl=self._ttl)
        if not wait_until(lambda: self._acquiring.acquire(blocking=False), left()):
            raise SyncObjException("Timeout", f"no result within {timeout} s")
        try:
            if self.isAcquired(name):
                return True
            if lock.acquire(wait=False, timeout=left()):
                self._locks[name] = lock
                return True
        finally:
            self._acquiring.release()
        if lock.reason in ("timeout", "no-leader"):
            raise SyncObjException("Timeout", f"no result within {timeout} s")
        return False

    def tryAcquire(self, lockID: object, callback: Callback | None = None, sync: bool = True,
                   timeout: float | None = None) -> Any:
        """Returns whether this node now holds the lock. With a callback or sync=False, returns None at once."""
        return self._run(lambda: self._acquire(_lock_name(lockID), timeout), callback, sync)

    def isAcquired(self, lockID: object) -> bool:
        lock = self._locks.get(_lock_name(lockID))
        return lock is not None and lock.is_held

    def release(self, lockID: object, callback: Callback | None = None, sync: bool = False,
                timeout: float | None = None) -> None:
        """Releases the lock at once. The callback, or sync=True, waits until the group has recorded that."""
        def confirm() -> None:
            try:  # a node's calls are applied in order
                self._strict(timeout).call("counter/ready", "get", timeout=timeout or 0)
            except CallError as error:
                raise SyncObjException("Timeout", None, error.result) from None
        lock = self._locks.pop(_lock_name(lockID), None)
        if lock is not None:
            lock.release()
        if sync or callback is not None:
            self._run(confirm, callback, sync)

    def destroy(self) -> None:
        """Releases all locks."""
        for name in list(self._locks):
            self.release(name)
