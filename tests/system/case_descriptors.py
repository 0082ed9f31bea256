# SPDX-License-Identifier: MIT
"""Agents that are started without the descriptors that a process has, or with too few."""
import os

from cases import case
from clock import check
from processes import redirected
from world import World


@case(seconds=5)
def closed_descriptors(world: World) -> None:
    """Started without standard input, output, error, or all of them: nothing else takes their place, and
    the agent leads."""
    world.start_broker()
    tap = world.tap("actor/+/leader")
    for closed in ((0,), (1,), (2,), (0, 1, 2)):
        group = "g" + "".join(map(str, closed))  # the last messages of the previous agent may still arrive
        node = world.node("a", groups=[group], prefix=redirected(" ".join(f"{number}>&-" for number in closed)))
        world.wait("leader", 5, lambda: any(heard.payload for heard in tap.on(f"actor/{group}/leader")))
        for number in closed:
            place = os.readlink(f"/proc/{node.process.pid}/fd/{number}")
            check(place == "/dev/null", f"without {closed} {number} is {place}")
        node.terminate()
        node.wait(3)


@case(seconds=5)
def few_descriptors(world: World) -> None:
    """With too few descriptors the agent ends with status 1, and says so."""
    for limit in (6, 10, 20):
        node = world.node("a", prefix=["prlimit", f"--nofile={limit}:{limit}"])
        node.may_end = True
        check(node.wait(3) == 1, f"with {limit} it ends with status {node.process.returncode}")
        world.await_word(node, "file descriptors")
