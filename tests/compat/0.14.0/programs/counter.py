# SPDX-License-Identifier: MIT
"""A class for PySyncObj with its batteries, on one node."""
import queue
import sys

from libasyncactor.pysyncobj import FAIL_REASON, SyncObj, replicated
from libasyncactor.pysyncobj.batteries import ReplDict, ReplLockManager


class Counter(SyncObj):
    def __init__(self, *consumers: object) -> None:
        super().__init__("a:4321", [], consumers=list(consumers), url=sys.argv[1])
        self.count = 0

    @replicated
    def add(self, amount: int) -> int:
        self.count += amount
        return self.count


prices, locks = ReplDict(), ReplLockManager(75)
counter = Counter(prices, locks)
print(counter.add(2, sync=True), counter.isReady())
results: queue.Queue[object] = queue.Queue()
counter.add(3, callback=lambda result, error: results.put((result, error == FAIL_REASON.SUCCESS)))
print(results.get(), counter.count)
prices.set("tea", (1, 2), sync=True)
print(prices["tea"], prices.get("absent"), len(prices), "tea" in prices)
print(locks.tryAcquire("till", sync=True), locks.isAcquired("till"))
locks.release("till", sync=True)
print(locks.isAcquired("till"))
counter.destroy()
