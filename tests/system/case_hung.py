# SPDX-License-Identifier: MIT
"""An agent whose loop hangs, while the threads beside it go on."""
import ctypes
import os

from case_roster import await_places
from cases import case
from clock import Skip, check, now
from processes import Node
from world import NAMED, World

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
WALL = 0x40000000  # waitpid: for threads as well
KEEPALIVE = 2.0


def trace(request: int, thread: int) -> None:
    libc = ctypes.CDLL(None, use_errno=True)
    libc.ptrace.argtypes = [ctypes.c_long, ctypes.c_long, ctypes.c_void_p, ctypes.c_void_p]
    libc.ptrace.restype = ctypes.c_long
    if libc.ptrace(request, thread, None, None) != 0:
        raise Skip(f"a single thread cannot be stopped here: {os.strerror(ctypes.get_errno())}")


class StoppedLoop:
    """Stops the first thread of a node, and no other: a signal would stop them all. It begins and ends in
    one thread of the test."""

    def __init__(self, node: Node) -> None:
        self.thread = node.process.pid
        trace(PTRACE_SEIZE, self.thread)
        trace(PTRACE_INTERRUPT, self.thread)
        os.waitpid(self.thread, WALL)
        self.at = now()
        node.freezes.append(self.at)  # for what it reports later

    def resume(self) -> float:
        at = now()
        trace(PTRACE_DETACH, self.thread)
        return at


@case(seconds=15)
def hung_loop(world: World) -> None:
    """Whose loop hangs is missed after a keepalive, though its connection would go on, and its place is given
    away; when it goes on it comes back."""
    world.timing = NAMED
    world.start_broker()
    # A hung steady leader would be missed sooner, by its lease.
    nodes = [world.node(name, "--keepalive", str(KEEPALIVE), *["--never"] * (name == "a")) for name in "abc"]
    await_places(world, nodes)
    hung, others = nodes[0], nodes[1:]
    loop = StoppedLoop(hung)
    try:
        lost = [world.await_event("leave", KEEPALIVE + 2 * world.timing.cycle, loop.at, node) for node in others]
        check(all((event["member"], event["reason"]) == ("a", "lost") for event in lost), f"they say {lost}")
        await_places(world, others)
        world.note(f"missed after {max(event.mono for event in lost) - loop.at:.1f} s")
    finally:
        resumed = loop.resume()
    down = world.await_event("link-down", 2, resumed, hung)
    check("hung" in down["reason"], f"it does not say why: {down.data}")
    await_places(world, nodes)
