# SPDX-License-Identifier: MIT
"""Waiting in threads, on asyncio and on trio."""
from __future__ import annotations

import asyncio
import contextlib
import math
import sys
import threading
import time
from typing import Any, AsyncIterator, Callable, Iterator

from ._binding import lib
from ._native import Error

# Roles expire by the clock and the link's thread runs no Python code for them, so waiters poll.
POLL_S = 0.02

link_thread = threading.local()


def refuse_in_callback() -> None:
    """Raises Error in a link's thread, where waiting for a response would deadlock."""
    if getattr(link_thread, "is_current", False):
        raise Error(lib.ACTOR_ESTATE, "a callback must not wait for the group; pass a callback, or use a thread")


def _trio() -> Any:
    """Returns the module trio if the caller runs under it, else None."""
    trio = sys.modules.get("trio")
    try:
        return trio if trio is not None and trio.lowlevel.current_trio_token() is not None else None
    except RuntimeError:
        return None


def current_task() -> object:
    """Identifies the calling task, or else the calling thread."""
    with contextlib.suppress(RuntimeError):
        trio = _trio()
        return trio.lowlevel.current_task() if trio else asyncio.current_task()
    return threading.get_ident()


def _pauses(timeout: float | None) -> Iterator[float]:
    deadline = math.inf if timeout is None else time.monotonic() + timeout
    pause = 0.001
    while (left := deadline - time.monotonic()) > 0:
        yield min(pause, left)
        pause = min(2 * pause, POLL_S)


def wait_until(condition: Callable[[], object], timeout: float | None = None) -> bool:
    """Returns whether the condition came true within the timeout."""
    for pause in _pauses(timeout):
        if condition():
            return True
        time.sleep(pause)
    return bool(condition())


async def wait_until_async(condition: Callable[[], object], timeout: float | None = None) -> bool:
    for pause in _pauses(timeout):
        if condition():
            return True
        await (_trio() or asyncio).sleep(pause)
    return bool(condition())


async def wait_readable(fd: int) -> None:
    if trio := _trio():
        await trio.lowlevel.wait_readable(fd)
        return
    loop = asyncio.get_running_loop()
    ready = asyncio.Event()
    loop.add_reader(fd, ready.set)
    try:
        await ready.wait()
    finally:
        loop.remove_reader(fd)


async def in_thread(function: Callable[[], None]) -> None:
    """Runs a blocking function to its end, even in a cancelled task."""
    if trio := _trio():
        with trio.CancelScope(shield=True):
            await trio.to_thread.run_sync(function)
    else:
        await asyncio.shield(asyncio.get_running_loop().run_in_executor(None, function))


@contextlib.asynccontextmanager
async def cancel_when(condition: Callable[[], object]) -> AsyncIterator[None]:
    """Cancels the block once the condition is true. Execution then continues after the block."""
    is_cancelled = False

    async def watch(cancel: Callable[[], object]) -> None:
        nonlocal is_cancelled
        await wait_until_async(condition)
        is_cancelled = True
        cancel()

    if trio := _trio():
        # A nursery would wrap the block's exceptions in a group, so the watcher is a system task.
        watcher_scope = trio.CancelScope()

        async def watch_scope(scope: Any) -> None:
            with watcher_scope:
                await watch(scope.cancel)
        try:
            with trio.CancelScope() as scope:
                trio.lowlevel.spawn_system_task(watch_scope, scope)
                yield
        finally:
            watcher_scope.cancel()
        return
    task: Any = asyncio.current_task()
    watcher = asyncio.ensure_future(watch(task.cancel))
    try:
        yield
    except asyncio.CancelledError:
        # Python 3.11 and later count cancellations, which shows whether another one is pending.
        if not is_cancelled or getattr(task, "cancelling", int)() > 1:
            raise
    finally:
        watcher.cancel()
        if is_cancelled and hasattr(task, "uncancel"):
            task.uncancel()
