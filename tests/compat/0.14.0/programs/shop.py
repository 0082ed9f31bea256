# SPDX-License-Identifier: MIT
"""Objects and locks of a strict group, from threads and tasks, and across a restart."""
import asyncio
import concurrent.futures
import sys

from libasyncactor import Actor
from libasyncactor.strict import CallError, Strict


def try_and_clean_up(shared: Strict) -> tuple[bool, str, bool]:
    lock = shared.lock("till")
    try:
        return lock.acquire(wait=False), lock.reason, lock.is_held
    finally:
        lock.release()


async def sell(shared: Strict, log: list[str]) -> None:
    async with shared.lock("till"):
        log.append("in")
        await asyncio.sleep(0.05)
        log.append("out")


async def sell_twice(shared: Strict) -> list[str]:
    log: list[str] = []
    await asyncio.gather(sell(shared, log), sell(shared, log))
    return log


with Actor(sys.argv[1], "shop", name="a") as actor, Strict(actor, expect=1, store="shop.db") as shared:
    print(shared.call("counter/sold", "add", 3, timeout=60))
    shared.call("dict/prices", "set", "tea", {"price": 0.1, "code": b"\0\1"})
    for call in (("dict/prices", "get", "absent"), ("counter/sold", "multiply", 2)):
        try:
            shared.call(*call)
        except CallError as error:
            print(call[1], error.result)
    with shared.lock("till") as held, concurrent.futures.ThreadPoolExecutor() as pool:
        print("another thread:", pool.submit(try_and_clean_up, shared).result())
        print("this thread:", try_and_clean_up(shared))
        try:
            with shared.lock("till", timeout=0.2):
                print("two holders")
        except CallError as error:
            print("with a timeout:", error.result)
        print("still held:", held.is_held, held.token > 0)
    print("after the block:", held.is_held)
    print(*asyncio.run(sell_twice(shared)))

with Actor(sys.argv[1], "shop", name="a") as actor, Strict(actor, expect=1, store="shop.db") as shared:
    print(shared.call("counter/sold", "get", timeout=60), sorted(shared.call("dict/prices", "get", "tea").items()))
