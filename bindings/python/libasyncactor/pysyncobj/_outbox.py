# SPDX-License-Identifier: MIT
"""The queue of this node's calls. It batches small calls and splits large ones to fit the library's commands."""
from __future__ import annotations

import collections
import functools
import itertools
import logging
import threading
from typing import Any, Callable

from .. import _cbor
from .._binding import lib
from .._native import Error
from ..strict import Strict
from ._machine import OBJECT, OPERATION, PIECE, PIECE_BYTES, Machine
from ._values import dump_list
from .config import FAIL_REASON

logger = logging.getLogger("libasyncactor")

CALL_BYTES_MAX = 32 << 20
"""The size limit for the pickled arguments of one call."""

_WINDOW = 16       # commands in flight; about 1 MB, which the library always accepts
_WINDOW_SMALL = 2  # while this many are in flight, calls wait for their batch to fill
_BATCH_BYTES = PIECE_BYTES - len(dump_list([]))

_REASONS = {lib.ACTOR_NO_LEADER: FAIL_REASON.MISSING_LEADER, lib.ACTOR_BUSY: FAIL_REASON.QUEUE_FULL,
            lib.ACTOR_DENIED: FAIL_REASON.REQUEST_DENIED}

Callback = Callable[[Any, int], object]


def run_callback(callback: Callable[..., object] | None, *arguments: Any) -> None:
    try:
        if callback is not None:
            callback(*arguments)
    except Exception:
        logger.exception("a callback has raised an exception")


def _expired(_result: object, _reason: int) -> None:
    """Replaces the callback of a call that has timed out."""


class Batch:
    """Calls that travel together. Both lists are indexed by a call's position."""

    def __init__(self) -> None:
        self.calls: list[bytes] = []  # empty for a call that has expired before it was sent
        self.callbacks: list[Callback | None] = []
        self.size = 0
        self.is_sent = self.is_over = False
        self.errors: dict[int, str] = {}  # the exceptions that the methods have raised

    def fail(self, reason: int) -> None:
        if unheard := self.callbacks.count(None):
            logger.error("%d replicated calls %s", unheard, "may not have been applied"
                         if reason == FAIL_REASON.UNKNOWN_OUTCOME else "were not applied")
        for callback in self.callbacks:
            run_callback(callback, None, reason)

    def succeed(self, results: list[Any], errors: dict[int, str]) -> None:
        """The arguments are indexed like the calls that were sent."""
        for sent, position in enumerate(itertools.compress(itertools.count(), self.calls)):
            callback = self.callbacks[position]
            if sent in errors:
                self.errors[position] = errors[sent]
                if callback is None:
                    logger.error("a replicated call has raised %s", errors[sent])
                run_callback(callback, None, FAIL_REASON.REQUEST_DENIED)
            elif callback is not None:
                try:  # run_callback(), inlined for speed
                    callback(results[sent], FAIL_REASON.SUCCESS)
                except Exception:
                    logger.exception("a callback has raised an exception")


Ticket = tuple[Batch, int]  # a call's batch and position


class Outbox:
    """Any thread may use this class. The mutex is never held around a library call or a callback."""

    def __init__(self, machine: Machine, origin: int, capacity: int) -> None:
        self._machine = machine
        self._origin = origin
        self._capacity = max(capacity, 1)
        self._mutex = threading.RLock()
        self._strict: Strict | None = None  # None: the calls wait
        self._batches: collections.deque[Batch] = collections.deque()
        self._queued = 0  # the calls in `_batches`
        self._commands: collections.deque[tuple[bytes, int, Batch | None]] = collections.deque()
        self._number = self._in_flight = 0
        self._senders = 0  # only one thread sends at a time, which keeps the calls in order
        self._is_closed = False

    @property
    def is_empty(self) -> bool:
        return not (self._batches or self._commands or self._in_flight)

    def connect(self, strict: Strict | None) -> None:
        self._strict = strict
        self._flush()

    def add(self, call: bytes, callback: Callback | None) -> Ticket | None:
        """Returns None if the queue is full."""
        size = len(call)
        if size > CALL_BYTES_MAX:
            raise ValueError(f"the arguments have {size} bytes when pickled; the limit for one call is "
                             f"{CALL_BYTES_MAX} ({CALL_BYTES_MAX >> 20} MiB)")
        with self._mutex:
            if self._is_closed:
                raise Error(lib.ACTOR_ESTATE, "this SyncObj is destroyed")
            if self._queued >= self._capacity:
                return None
            begins_batch = not self._batches or self._batches[-1].size + size > _BATCH_BYTES
            if begins_batch:
                self._batches.append(Batch())
            batch = self._batches[-1]
            position = len(batch.calls)
            batch.calls.append(call)
            batch.callbacks.append(callback)
            batch.size += size
            self._queued += 1
        if begins_batch:
            self._flush()
        return batch, position

    def expire(self, ticket: Ticket) -> None:
        """Ends the wait for a call. A call that is still queued is never sent."""
        batch, position = ticket
        with self._mutex:
            if batch.is_over:
                return
            callback, batch.callbacks[position] = batch.callbacks[position], _expired
            reason = FAIL_REASON.UNKNOWN_OUTCOME if batch.is_sent else FAIL_REASON.MISSING_LEADER
            if not batch.is_sent and batch.calls[position]:
                batch.calls[position] = b""
                self._queued -= 1
        if callback is None and reason == FAIL_REASON.MISSING_LEADER:
            logger.error("a replicated call has timed out, and was not applied")
        run_callback(callback, None, reason)

    def close(self) -> None:
        """Fails the calls that were not sent."""
        with self._mutex:
            self._is_closed = True
            self._strict = None
            batches = [batch for _, _, batch in self._commands if batch is not None] + list(self._batches)
            self._commands.clear()
            self._batches.clear()
            for batch in batches:
                batch.is_over = True
        for batch in batches:
            batch.fail(FAIL_REASON.MISSING_LEADER)

    def _cut(self, batch: Batch) -> None:
        """Appends the batch's commands. The response to the last one completes the batch."""
        batch.is_sent = True
        self._queued -= len(batch.calls) - batch.calls.count(b"")
        self._number += 1
        pickled = dump_list(batch.calls)
        for offset in range(0, len(pickled), PIECE_BYTES):
            piece = PIECE.pack(self._origin, self._number, offset, len(pickled)) + pickled[offset:offset + PIECE_BYTES]
            self._commands.append((piece, self._number, batch if offset + PIECE_BYTES >= len(pickled) else None))

    def _flush(self) -> None:
        while True:
            with self._mutex:
                strict = self._strict
                if strict is None or self._senders or self._in_flight >= _WINDOW:
                    return
                if not self._commands:
                    if len(self._batches) < (1 if self._in_flight < _WINDOW_SMALL else 2):
                        return
                    self._cut(self._batches.popleft())
                piece, number, batch = self._commands.popleft()
                self._in_flight += 1
                self._senders += 1
            try:
                strict.send(OBJECT, OPERATION, _cbor.dumps([piece]), 0,
                            functools.partial(self._on_answer, number, batch))
            except Error:  # the member has been closed meanwhile
                self._on_answer(number, batch, lib.ACTOR_NO_LEADER, b"")
            finally:
                with self._mutex:
                    self._senders -= 1

    def _on_answer(self, number: int, batch: Batch | None, result: int, response: bytes) -> None:
        with self._mutex:
            self._in_flight -= 1
            self._senders += 1  # the calls that the callbacks make form one batch
            if batch is not None:
                batch.is_over = True
        try:
            if batch is not None and (outcomes := self._machine.outcomes_of(number, response)):
                batch.succeed(*outcomes)
            elif batch is not None:
                batch.fail(_REASONS.get(result, FAIL_REASON.UNKNOWN_OUTCOME))
        finally:
            with self._mutex:
                self._senders -= 1
        self._flush()
