# SPDX-License-Identifier: MIT
"""Hands the steady role over when the thread or task that worked in it has failed."""
from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import threading
import time
import weakref
from typing import TYPE_CHECKING, Any

from ._binding import lib
from ._native import Error
from ._waiting import current_task

if TYPE_CHECKING:
    from .actor import Actor

RETRY_S = 20  # the time in which a program that has handled an exception must return to the role
HAND_OVER_S = 5  # between hand-overs, which bounds their rate if no node has a worker
POLL_S = 0.1

_crashed: weakref.WeakSet[threading.Thread] = weakref.WeakSet()
_next_hook = threading.excepthook


def _note_crash(arguments: threading.ExceptHookArgs) -> None:
    if arguments.thread is not None:
        _crashed.add(arguments.thread)
    _next_hook(arguments)


threading.excepthook = _note_crash  # the only way to learn how another's thread has ended


def current_worker() -> Any:
    """Returns the calling task, or else the calling thread."""
    task = current_task()
    return threading.current_thread() if task is None or isinstance(task, int) else task


def _has_ended(worker: Any) -> bool:
    if isinstance(worker, threading.Thread):
        return not worker.is_alive()
    return worker.done() if asyncio.isfuture(worker) else worker.coro.cr_frame is None


class IdleRole:
    """Watches the last worker that has left the role's work, until another begins.

    The node stays a candidate, and keeps the role if nobody can succeed it. Its other roles are not affected.
    """

    def __init__(self, actor: Actor) -> None:
        self.has_blocks = False  # the program uses leadership(), so its event loops are not the role's work
        self._actor = actor
        self._lock = threading.RLock()
        self._busy = 0  # workers that are in a block, or wait to enter one
        self._worker: Any = None
        self._was_interrupted = False
        self._retry_by = math.inf
        self._is_watching = False
        self._attempts = 0
        self._hand_over_at = 0.0

    def begin(self) -> None:
        with self._lock:
            self.has_blocks = True
            self._busy += 1
            self._worker = None

    def end(self, was_interrupted: bool, has_raised: bool) -> None:
        """Follows each begin(). An interrupted worker has not finished its work, and is expected to return."""
        with self._lock:
            self._busy = max(self._busy - 1, 0)  # a forked child may leave its parent's block
            self.watch(current_worker(), was_interrupted, has_raised)

    def watch(self, worker: Any, was_interrupted: bool = False, has_raised: bool = False) -> None:
        with self._lock:
            if self._busy > 0 or (worker is threading.main_thread() and not has_raised):
                return
            self._worker, self._was_interrupted = worker, was_interrupted
            self._retry_by = time.monotonic() + RETRY_S if has_raised else math.inf
            if not self._is_watching and self._actor._handle:
                with contextlib.suppress(RuntimeError):  # the interpreter is shutting down
                    threading.Thread(target=self._run, name="libasyncactor idle role", daemon=True).start()
                    self._is_watching = True

    def note_use(self) -> None:
        """A worker that checks the role after an exception continues without a block."""
        if self._retry_by < math.inf and self._worker is current_worker():
            self._retry_by = math.inf

    def _is_idle(self) -> bool:
        worker = self._worker
        if worker is None or not _has_ended(worker):
            return worker is not None and time.monotonic() > self._retry_by
        if asyncio.isfuture(worker) and not self._was_interrupted:
            self._was_interrupted = worker.cancelled() or worker.exception() is not None
        if not self._was_interrupted and worker not in _crashed:
            self._worker = None  # it has finished, and the role stays
        return self._worker is not None

    def _hand_over(self) -> None:
        """Does nothing without a successor. The members take turns, because one may have no worker either."""
        if time.monotonic() < self._hand_over_at or not self._actor.role & lib.ACTOR_ROLE_STEADY:
            return
        members = sorted(self._actor.members)
        self._attempts += 1
        self._actor.hand_over_steady(members[self._attempts % len(members)] if self._attempts > 1 else None)
        self._hand_over_at = time.monotonic() + HAND_OVER_S

    def _run(self) -> None:
        actor, was_idle = self._actor, False
        while True:
            with self._lock:
                is_idle, worker = self._is_idle(), self._worker
                if not actor._handle or (worker is None and not was_idle):
                    self._is_watching = False
                    return
            with contextlib.suppress(Error), actor._handle as handle:
                if is_idle != was_idle:
                    lib.actor_suspend_preempt(handle, is_idle)
                if is_idle and not was_idle:
                    logging.getLogger("libasyncactor").warning(
                        "%s: %r no longer works as the leader; this node hands the steady role over until "
                        "leadership() is called again", actor.group, worker)
                if is_idle:
                    self._hand_over()
            was_idle = is_idle
            time.sleep(POLL_S)
