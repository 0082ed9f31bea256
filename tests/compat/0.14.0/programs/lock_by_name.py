# SPDX-License-Identifier: MIT
"""Refers to a lock by its name, with a new Lock object each time."""
import concurrent.futures
import sys

from libasyncactor import Actor
from libasyncactor.strict import Strict

with Actor(sys.argv[1], "shop", name="a") as actor, Strict(actor, expect=1, store=None) as shared:
    print(shared.call("counter/sold", "add", 1, timeout=60))
    first = shared.lock("till")
    print(first.acquire(), shared.lock("till").is_held, shared.lock("door").is_held)
    shared.lock("door").release()
    print("after the release of another lock:", first.is_held)
    shared.lock("till").release()
    print("after the release:", first.is_held, shared.lock("till").is_held)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        print("acquired in a worker:", pool.submit(lambda: shared.lock("till").acquire()).result())
        print("held:", shared.lock("till").is_held)
        shared.lock("till").release()
    with shared.lock("till") as lock:
        print("acquired again:", lock.token > first.token)
