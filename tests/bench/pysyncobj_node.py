#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A node of PySyncObj for tests/bench/pysyncobj. It does what each line of JSON on its standard input asks for,
and answers with one; in between it tells when it becomes the leader.

usage: pysyncobj_node.py '{"self": ADDRESS, "others": [ADDRESS...], "conf": {...}, "unlock": SECONDS, "ours": BOOL}'
With "ours" the same program runs on libasyncactor.pysyncobj."""
import json
import re
import statistics
import sys
import threading
import time

LEADER = 2
OPTIONS = json.loads(sys.argv[1])

if OPTIONS.get("ours"):
    from libasyncactor.pysyncobj import SyncObj, SyncObjConf, SyncObjException
    from libasyncactor.pysyncobj.batteries import ReplCounter, ReplDict, ReplList, ReplLockManager
else:
    from pysyncobj import SyncObj, SyncObjConf, SyncObjException
    from pysyncobj.batteries import ReplCounter, ReplDict, ReplList, ReplLockManager


def clock():
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def tell(**what):
    sys.stdout.write(json.dumps(what) + "\n")
    sys.stdout.flush()


def on_state(old, new):
    del old
    tell(event="state", leads=new == LEADER, mono=clock())


class Node:
    def __init__(self):
        self.dict, self.list, self.counter = ReplDict(), ReplList(), ReplCounter()
        self.locks = ReplLockManager(autoUnlockTime=OPTIONS.get("unlock", 4))
        conf = SyncObjConf(onStateChanged=on_state, **OPTIONS.get("conf", {}))
        self.sync = SyncObj(OPTIONS["self"], OPTIONS["others"], conf,
                            consumers=[self.dict, self.list, self.counter, self.locks])

    def status(self):
        return {"leads": self.sync._isLeader(), "ready": self.sync.isReady(),  # pylint: disable=protected-access
                "counter": self.counter.get(), "mono": clock()}

    def memory(self):
        with open("/proc/self/status", encoding="ascii") as status:
            return int(re.search(r"RssAnon:\s+(\d+)", status.read())[1]) / 1024

    def add(self, seconds):
        """Whether it was done within that time."""
        try:
            self.counter.add(1, sync=True, timeout=seconds)
        except SyncObjException:
            return False
        return True

    def pop(self):
        """From an empty list."""
        self.list.pop()

    def take(self):
        try:
            return bool(self.locks.tryAcquire("l", sync=True, timeout=5))
        except SyncObjException:
            return False

    def pipeline(self, size, calls, at_once):
        """Calls a second, with so many under way; the next one is made by the answer of one before."""
        value, over = "7".rjust(size, "0"), threading.Event()
        left, answered, failed = calls, 0, 0

        def on_answer(result, error):
            nonlocal left, answered, failed
            del result
            answered += 1
            failed += error != 0
            if left > 0:
                left -= 1
                self.dict.set("k", value, callback=on_answer)
            if answered == calls:
                over.set()
        begin = time.monotonic()
        for _ in range(min(at_once, calls)):
            left -= 1
            self.dict.set("k", value, callback=on_answer)
        is_over = over.wait(60)
        return {"rate": answered / (time.monotonic() - begin), "failed": failed, "over": is_over}

    def single(self, size, calls):
        """Milliseconds of a call while no other is under way: the median."""
        took = []
        for _ in range(calls):
            begin = time.monotonic()
            self.dict.set("k", "7".rjust(size, "0"), sync=True)
            took.append(time.monotonic() - begin)
        return statistics.median(took) * 1000


def main():
    node = Node()
    for line in sys.stdin:
        name, *arguments = json.loads(line)
        tell(answer=getattr(node, name)(*arguments))


if __name__ == "__main__":
    main()
