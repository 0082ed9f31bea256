# SPDX-License-Identifier: MIT
"""Work that the nodes of a group divide evenly, with one thread or task for each shard."""
from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import threading
import time
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, Callable, Coroutine, Sequence, Union

from ._binding import ffi, lib
from ._native import Error, Text, check, encode, nanoseconds, text
from .link import NOT_STARTED

if TYPE_CHECKING:
    from .actor import Actor

Layout = Union[int, Sequence[str]]

POLL_S = 0.005  # a move waits for this on both nodes
RETRY_MIN_S, RETRY_MAX_S, STABLE_S = 0.5, 32.0, 10.0  # as in `actorctl run --shards`
FAILING_DELAY_S = 4 * RETRY_MIN_S  # the backoff after the third failure in a row
REPORT_S, REPORTED_MAX = 1.0, 24  # see `failing-shards:` in doc/protocol/failover.md


def _parse(layout: Layout) -> tuple[bytes, list[str]]:
    """Returns the library's form of a layout, and the names of its shards."""
    if not isinstance(layout, int) and (isinstance(layout, str) or any("," in name for name in layout)):
        raise ValueError("the shards must be a count, or a list of names without commas")
    encoded = encode(str(layout) if isinstance(layout, int) else ",".join(layout))
    count = ffi.new("uint32_t *")
    if problem := lib.actor_shards_check(encoded, count):
        raise ValueError(f"the shards: {text(problem)}")
    if isinstance(layout, int):
        return encoded, [str(number) for number in range(layout)]
    if encoded.lstrip(b"+").isdigit():
        raise ValueError("the name of a single shard must not be a number")
    return encoded, list(layout)


def shard_of(key: Text, count: int) -> int:
    """Returns the number of the key's shard. Unlike hash(), it is the same in every process and language."""
    if not 1 <= count <= lib.SHARDS_MAX:
        raise ValueError(f"the count must be 1 to {lib.SHARDS_MAX}")
    data = key.encode("utf-8", "surrogateescape") if isinstance(key, str) else key
    return int(lib.actor_shard_of(data, len(data), count))


class Shard:
    """One term as the owner of a shard. The next owner starts when the function that got this object has returned."""

    def __init__(self, actor: Actor, name: str, number: int, count: int, epoch: int) -> None:
        self.name = name
        self.number = number
        self.count = count
        self.epoch = epoch
        """The fencing token of this term. Send it with every write."""
        self._actor = actor
        self._has_ended = threading.Event()
        self._refused_s: float | None = None  # the argument of the last may_act(), if that was false
        self._start_at = self._delay_s = 0.0  # the last or next start of its worker, and the backoff

    def has(self, key: Text) -> bool:
        """Returns whether the key belongs to this shard."""
        return shard_of(key, self.count) == self.number

    def may_act(self, seconds: float = 0) -> bool:
        """Returns whether this term lasts at least that long. Call it before each protected action."""
        may_act = self._lasts(seconds)
        self._refused_s = None if may_act else seconds
        return may_act

    def _lasts(self, seconds: float) -> bool:
        return (bool(self._actor._ask_roles(lib.actor_shard_may_act, self.number, nanoseconds(seconds)))
                and lib.read_epoch(self._actor._shard_epochs + self.number) == self.epoch)

    def sleep(self, seconds: float | None = None) -> bool:
        """Sleeps that long and returns True, or returns False as soon as this term ends. For threads only."""
        return not self._has_ended.wait(seconds) and self.may_act()


class _Crew:
    """Starts and ends the workers, and releases each shard when its worker has returned."""

    def __init__(self, actor: Actor, layout: Layout, start: Callable[[Shard], Any], restarts: bool) -> None:
        """`start` returns the worker's future or task."""
        encoded, self._names = _parse(layout)
        self._actor = actor
        self._start = start
        self._restarts = restarts
        self._workers: dict[int, tuple[Shard, Any]] = {}
        self._handled = [0] * len(self._names)  # the last state of each shard that has been acted on
        self._paused: dict[int, Shard] = {}  # their workers start when enough of the lease remains
        self._changes = -1
        self._report_at = 0.0
        self._is_leaving = False
        self.error: BaseException | None = None
        with actor._handle as handle:
            if not actor.link._is_started:
                raise Error(lib.ACTOR_ESTATE, NOT_STARTED)
            if not actor._runs_shards.acquire(blocking=False):
                raise Error(lib.ACTOR_ESTATE, "run_shards() is already running for this actor")
            lib.actor_retain_shards(handle, True)
            code = lib.actor_set_shards(handle, encoded)
            if code < 0:
                actor._runs_shards.release()
            if code == lib.ACTOR_EUNSUPPORTED:
                raise Error(code, "Serf and strict groups have no shards")
            check(code)

    def _request(self, function: Any, argument: Any) -> None:
        with contextlib.suppress(Error), self._actor._handle as handle:
            function(handle, argument)

    def leave(self) -> None:
        """The workers continue until other nodes are ready for their shards."""
        self._is_leaving = True
        self._request(lib.actor_set_shards, ffi.NULL)

    def close(self) -> None:
        for shard, worker in self._workers.values():
            self._end(shard, worker)
        if not self._workers:
            self._request(lib.actor_retain_shards, False)
        self._actor._runs_shards.release()

    @staticmethod
    def _end(shard: Shard, worker: Any) -> None:
        if not shard._has_ended.is_set():
            shard._has_ended.set()
            worker.cancel()  # has no effect on a thread

    def _update(self, number: int) -> None:
        state = lib.read_epoch(self._actor._shard_epochs + number)
        if number in self._workers:
            shard, worker = self._workers[number]
            if state != shard.epoch or not self._actor._handle:
                self._end(shard, worker)
        elif state != self._handled[number]:
            self._handled[number] = state
            self._paused.pop(number, None)
            if state & lib.SHARD_ENDED:
                self._request(lib.actor_release_shard, number)
            elif not self._is_leaving:
                self._paused[number] = Shard(self._actor, self._names[number], number, len(self._names), state)

    def _resume(self) -> None:
        for number, shard in list(self._paused.items()):
            if time.monotonic() >= shard._start_at and shard._lasts(shard._refused_s or 0):
                shard._start_at = time.monotonic()
                del self._paused[number]
                shard._refused_s = None
                self._workers[number] = shard, self._start(shard)
                self._workers[number][1].add_done_callback(self._wake)

    def _reap(self, shard: Shard, error: BaseException | None) -> None:
        log = logging.getLogger("libasyncactor")
        if time.monotonic() - shard._start_at >= STABLE_S:
            shard._delay_s = 0
        if error is not None and not (self._restarts and isinstance(error, Exception)):
            self.error = error if self.error is None else self.error
            self.leave()
        elif shard._has_ended.is_set():
            if error is not None:
                log.error("shard %s: the worker has failed while stopping", shard.name, exc_info=error)
        elif shard._refused_s is not None and error is None:
            self._paused[shard.number] = shard
        elif self._restarts:
            shard._delay_s = min(2 * shard._delay_s or RETRY_MIN_S, RETRY_MAX_S)
            shard._start_at = time.monotonic() + shard._delay_s
            self._paused[shard.number] = shard
            log.error("shard %s: the worker has ended; restarting it in %g s", shard.name, shard._delay_s,
                      exc_info=error)

    def _report_failing(self, now: float) -> None:
        """The group's agents name these shards in their verdict."""
        self._report_at = now + REPORT_S
        shards = [*self._paused.values(), *(shard for shard, _ in self._workers.values())]
        if failing := sorted((shard.number, shard.name) for shard in shards
                             if shard._delay_s >= FAILING_DELAY_S and now < shard._start_at + STABLE_S):
            with contextlib.suppress(Error):
                self._actor._tell(f"failing-shards:{json.dumps(failing[:REPORTED_MAX], ensure_ascii=False)}".encode())

    def _wake(self, _worker: Any) -> None:
        self._changes = -1

    def step(self) -> bool:
        """Returns whether to go on."""
        changes = lib.read_epoch(self._actor._shard_epochs + lib.SHARDS_MAX)
        self._is_leaving |= not self._actor._handle
        if not self._is_leaving:
            self._actor._check_name()
        if changes != self._changes or self._is_leaving:
            self._changes = changes
            for number, (shard, worker) in list(self._workers.items()):
                if worker.done():
                    del self._workers[number]
                    self._reap(shard, None if worker.cancelled() else worker.exception())
            for number in range(len(self._names)):
                self._update(number)
        if not self._is_leaving:
            self._resume()
        if (now := time.monotonic()) >= self._report_at:
            self._report_failing(now)
        return bool(self._workers) or not self._is_leaving


def run_in_threads(actor: Actor, layout: Layout, work: Callable[[Shard], object], restarts: bool) -> None:
    def run(shard: Shard, future: Future[object]) -> None:
        try:
            result = work(shard)
            if asyncio.iscoroutine(result):
                result.close()
                raise TypeError("run_shards() needs the async function itself, or a functools.partial() of it")
            future.set_result(result)
        except BaseException as error:
            future.set_exception(error)

    def start(shard: Shard) -> Future[object]:
        future: Future[object] = Future()
        future.set_running_or_notify_cancel()
        threading.Thread(target=run, args=(shard, future), name=f"shard {shard.name}", daemon=True).start()
        return future

    with contextlib.closing(_Crew(actor, layout, start, restarts)) as crew:
        try:
            while crew.step():
                time.sleep(POLL_S)
        finally:
            crew.leave()
            while crew.step():
                time.sleep(POLL_S)
    if crew.error is not None:
        raise crew.error


async def run_in_tasks(actor: Actor, layout: Layout, work: Callable[[Shard], Coroutine[Any, Any, object]],
                       restarts: bool) -> None:
    loop = asyncio.get_running_loop()
    with contextlib.closing(_Crew(actor, layout, lambda shard: loop.create_task(work(shard)), restarts)) as crew:
        try:
            while crew.step():
                await asyncio.sleep(POLL_S)
        finally:
            crew.leave()
            while crew.step():
                await asyncio.sleep(POLL_S)
    if crew.error is not None:
        raise crew.error
