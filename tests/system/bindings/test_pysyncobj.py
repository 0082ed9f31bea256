#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Programs as users of PySyncObj write them, with another import: three members, each a process of its own.
Without arguments it starts them; with a name it is one."""
import subprocess
import sys
import time
from typing import Any, Callable

from libasyncactor import Error
from libasyncactor.batteries import ReplCounter, ReplDict, ReplList, ReplLockManager, ReplPriorityQueue
from libasyncactor.pysyncobj import FAIL_REASON, SyncObj, replicated, replicated_sync
from libasyncactor.strict import CallError

SERVERS = ["serverA:4321", "serverB:4321", "serverC:4321"]


class MyCounter(SyncObj):
    def __init__(self, name: str, consumers: Any) -> None:
        super().__init__(name, [other for other in SERVERS if other != name], consumers=consumers, election=0.5)
        self.__counter = 0

    @replicated
    def incCounter(self) -> int:
        self.__counter += 1
        return self.__counter

    @replicated_sync
    def fail(self, by: str) -> None:
        self.incCounter()  # is a part of this, and carried out with it
        raise ValueError(by)

    def getCounter(self) -> int:
        return self.__counter


def wait_for(what: str, condition: Callable[[], Any]) -> None:
    end = time.monotonic() + 20
    while not condition():
        assert time.monotonic() < end, f"{what} has not come"
        time.sleep(0.02)


def refuses(kind: type, call: Callable[[], Any]) -> str:
    try:
        call()
    except kind as error:
        return str(error)
    raise AssertionError("it was taken")


def live(name: str) -> None:
    counter, words, order = ReplCounter(), ReplDict(), ReplPriorityQueue()
    names, locks = ReplList(), ReplLockManager(autoUnlockTime=3)
    mine = MyCounter(name, [counter, words, order, names, locks])
    assert mine.waitReady(20)
    mine.incCounter(sync=True)
    counter.add(10, sync=True)
    words[name] = (name, {1, 2})
    order.put((len(name), name), sync=True)
    names.append(name)
    wait_for("what all have done", lambda: len(words) == len(names) == 3 and counter.get() == 30)
    assert words[name] == (name, {1, 2}) and sorted(names) == SERVERS and len(order) == 3
    assert "ValueError: " + name in refuses(CallError, lambda: mine.fail(name))
    wait_for("what was done before it failed", lambda: mine.getCounter() == 6)
    assert "complex is no plain value" in refuses(TypeError, lambda: counter.set(1j))
    saved = mine.save()
    mine.load(saved)
    assert mine.getCounter() == 6 and mine.save() == saved
    heard: list[Any] = []
    counter.inc(callback=lambda answer, error: heard.append((answer, error)))
    wait_for("an answer", lambda: heard)
    assert heard[0][0] > 30 and heard[0][1] == FAIL_REASON.SUCCESS
    counter.inc(callback=lambda *_: heard.append(refuses(Error, lambda: counter.inc(sync=True))))
    wait_for("a refusal to wait where answers come from", lambda: len(heard) == 2)
    has_lock = locks.tryAcquire("for one of them", sync=True)
    renewed = time.monotonic() + 1.5  # signs of life go out once a second
    wait_for("a sign of life", lambda: time.monotonic() > renewed)
    assert has_lock == locks.isAcquired("for one of them")
    print("has the lock" if has_lock else "has no lock", flush=True)
    sys.stdin.readline()  # until all have said so
    mine.destroy()
    refuses(Error, lambda: counter.inc(sync=True))


def main() -> None:
    members = [subprocess.Popen([sys.executable, __file__, name], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                text=True) for name in SERVERS]
    try:
        said = [member.stdout.readline() for member in members if member.stdout is not None]
        assert sorted(said) == ["has no lock\n", "has no lock\n", "has the lock\n"], said
        for member in members:
            member.communicate("\n", timeout=20)
        assert [member.returncode for member in members] == [0, 0, 0]
    finally:
        for member in members:
            member.kill()
    print("ok python: programs of PySyncObj")


if __name__ == "__main__":
    live(sys.argv[1]) if len(sys.argv) > 1 else main()
