# SPDX-License-Identifier: MIT
"""The locks of a strict group, for threads and tasks."""
from __future__ import annotations

import contextlib
import os
import threading
import weakref
from typing import TYPE_CHECKING, Any

from ._binding import ffi, lib
from ._native import Error, Text, encode, nanoseconds, text
from ._waiting import current_task, refuse_in_callback, wait_until_async

if TYPE_CHECKING:
    from .strict import Strict


class CallError(RuntimeError):
    """A call or lock request that did not succeed.

    `result` is "none", "exists", "held", "full", "bad", "no-leader", "busy", "denied", "timeout", or "unknown" (the
    call may have been applied). `answer` is the operation's response.
    """

    def __init__(self, result: str, answer: object = None) -> None:
        super().__init__(result if answer is None else f"{result}: {answer}")
        self.result = result
        self.answer = answer


class _Request:
    """One acquisition. The link's thread reports its outcome."""

    def __init__(self, lock: Lock) -> None:
        self.lock = weakref.ref(lock)
        self.owner = current_task()
        self.context = ffi.new_handle(self)
        self.is_decided = threading.Event()
        self.token = 0
        self.reason = ""  # why the request has failed, or the lock is lost


@ffi.def_extern()
def strict_locked(context: Any, _name: Any, until_ns: int, token: int, reason: Any) -> None:
    request = ffi.from_handle(context)
    request.token, request.reason = token, "" if until_ns != 0 else text(reason)
    request.is_decided.set()


class Lock:
    """A lock that one thread or task of one node holds at a time: `with shared.lock(name) as lock`, or `async with`.

    The lock is not reentrant. A holder that is silent for `ttl` loses it. `with` raises CallError if the lock is not
    acquired within `timeout`.

    A Lock that never requested the lock stands for another Lock of its name in release() and is_held, if the calling
    thread or task acquired that one, or if the program has discarded it.
    """

    def __init__(self, strict: Strict, name: Text, ttl: float, timeout: float | None = None) -> None:
        self.name = os.fsdecode(name)
        self.token = 0
        """The fencing token, which grows from holder to holder. Send it with every write."""
        self._reason = ""
        self._strict = strict
        self._ttl = ttl
        self._timeout = timeout
        self._granted: dict[object, _Request] = {}
        self._has_requested = False

    def _own(self) -> _Request | None:
        """Returns the caller's acquisition, or else the latest one, because another thread may release a lock."""
        if not self._has_requested:
            other: _Request | None = self._strict._grants.get(self.name)
            return other if other is not None and (other.owner == current_task() or other.lock() is None) else None
        return self._granted.get(current_task()) or next(reversed(self._granted.copy().values()), None)

    @property
    def reason(self) -> str:
        """Why the lock was not acquired, or was lost: "held", "timeout", "no-leader", "lease", ..."""
        request = self._own()
        return (request.reason if request is not None else "") or self._reason

    @property
    def is_held(self) -> bool:
        """Whether the lock is held now, by the clock. Check it before each protected action."""
        request = self._own()
        with contextlib.suppress(Error), self._strict._handle as strict:
            return request is not None and lib.actor_lock_held_until(strict, encode(self.name), request.context) != 0
        return False

    def _request(self, wait: bool, timeout: float | None) -> _Request:
        refuse_in_callback()
        timeout = self._timeout if timeout is None else timeout
        self._has_requested = True
        request = _Request(self)
        with self._strict._handle as strict:
            self._strict._pending.add(request)  # the library has a pointer to it
            code = lib.actor_lock_request(strict, encode(self.name), nanoseconds(self._ttl), wait,
                                          0 if timeout is None else max(nanoseconds(timeout), 1), lib.strict_locked,
                                          request.context)
        if code < 0:
            self._strict._pending.discard(request)
            raise Error(code, "a lock needs a ttl of 1 to 3600 s, and a name of 1 to 251 bytes without a slash"
                        if code == lib.ACTOR_EINVAL else "this node has too many lock requests")
        return request

    def _withdraw(self, request: _Request) -> None:
        with contextlib.suppress(Error), self._strict._handle as strict:
            if self._strict._grants.get(self.name) is request:
                self._strict._grants.pop(self.name, None)
            lib.actor_lock_release(strict, encode(self.name), request.context)
            self._strict._pending.discard(request)

    def _conclude(self, request: _Request) -> bool:
        self._reason = request.reason
        if request.reason:
            self._withdraw(request)
            return False
        self._granted.pop(request.owner, None)
        self._granted[request.owner] = self._strict._grants[self.name] = request
        self.token = request.token
        return True

    def acquire(self, wait: bool = True, timeout: float | None = None) -> bool:
        """Returns whether the lock was acquired; otherwise `reason` has the cause.

        With wait=False the request does not queue behind another holder, but still needs a leader.
        """
        request = self._request(wait, timeout)
        try:
            request.is_decided.wait()
        except BaseException:
            self._withdraw(request)
            raise
        return self._conclude(request)

    async def acquire_async(self, wait: bool = True, timeout: float | None = None) -> bool:
        """Like acquire(). Cancelling the task withdraws the request."""
        request = self._request(wait, timeout)
        try:
            await wait_until_async(request.is_decided.is_set)
        except BaseException:
            self._withdraw(request)
            raise
        return self._conclude(request)

    def release(self) -> None:
        """Releases the lock without blocking. Has no effect if the lock was lost."""
        request = self._own()
        if request is not None and (not self._has_requested or self._granted.pop(request.owner, None) is request):
            self._reason = request.reason
            self._withdraw(request)

    def __enter__(self) -> Lock:
        if not self.acquire():
            raise CallError(self._reason)
        return self

    def __exit__(self, *_: object) -> None:
        self.release()

    async def __aenter__(self) -> Lock:
        if not await self.acquire_async():
            raise CallError(self._reason)
        return self

    async def __aexit__(self, *_: object) -> None:
        self.release()
