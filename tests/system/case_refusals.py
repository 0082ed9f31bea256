# SPDX-License-Identifier: MIT
"""A server that refuses connections for a while, as those of a cluster do."""

import contextlib
import os
import socket
import threading

from cases import case
from clock import Skip, check, now, wait_until
from proxy import Proxy
from world import STEADY, World

UNAVAILABLE, BUSY, ANOTHER_SERVER, MOVED = 0x88, 0x89, 0x9C, 0x9D
BAD_LOGIN, BANNED, QUOTA, RATE = 0x86, 0x8A, 0x97, 0x9F


class Server(Proxy):
    """Leads to the broker. While `reason` is set, it refuses each CONNECT instead, and records the time."""

    def __init__(self, world: World, address: tuple[str, int] = ("127.0.0.1", 0)) -> None:
        self.reason, self.refusals = None, []
        super().__init__(world.broker.port, address)
        world.stack.callback(self.close)

    def refuse(self, reason: int) -> float:
        """Also closes the present connections. Returns the time."""
        self.reason, self.refusals, began = reason, [], now()
        for pair in self.pairs:
            pair.close()
        return began

    def connect(self, node: socket.socket) -> None:
        if (reason := self.reason) is None:
            super().connect(node)
        else:
            threading.Thread(target=self.answer, args=(node, reason), daemon=True).start()

    def answer(self, node: socket.socket, reason: int) -> None:
        with node, contextlib.suppress(OSError):
            if node.recv(65536):  # a probe of the address sends nothing
                self.refusals.append(now())
                node.sendall(bytes([0x20, 3, 0, reason, 0]))
                node.recv(1)


def start_cluster(world: World):
    """Starts a node whose broker has a name with two addresses. Returns the node, its server, and the other one."""
    if os.geteuid() != 0:
        raise Skip("replacing /etc/hosts needs root")
    world.start_broker()
    here = Server(world)
    port = here.server.getsockname()[1]
    there = Server(world, ("127.0.0.2", port))
    (world.dir / "hosts").write_text("127.0.0.1 broker.test\n127.0.0.2 broker.test\n")
    script = 'mount --bind "$0" /etc/hosts && RESOLV_MULTI=on exec "$@"'
    prefix = ("unshare", "--mount", "sh", "-c", script, str(world.dir / "hosts"))
    node = world.node("a", url=f"mqtt://broker.test:{port}", prefix=prefix)
    world.await_event("link-up", 5)
    return node, here, there


@case(seconds=170, timing=STEADY)
def refusals_lead_to_the_next_address(world: World) -> None:
    """The sixth refusal in a row by a server moves a node to the name's other address. A ban does not."""
    _, here, there = start_cluster(world)
    for reason in UNAVAILABLE, BUSY, ANOTHER_SERVER, MOVED:
        wait_until(now() + 11)  # short connections have a backoff of their own
        world.await_event("link-up", 35, after=here.refuse(reason))
        check(len(here.refusals) == 6, f"{len(here.refusals)} refusals with the reason {reason:#x}")
        here.reason = None
        here, there = there, here

    here.refuse(BANNED)
    world.wait("a seventh attempt at the same address", 45, lambda: len(here.refusals) > 6)


@case(seconds=170, timing=STEADY)
def refusals_lead_back_to_the_first_address(world: World) -> None:
    """A node that has left a refusing server returns to it, with its will, whatever the other one's refusal is."""
    node, here, there = start_cluster(world)
    for reason in QUOTA, BAD_LOGIN:
        wait_until(now() + 11)  # short connections have a backoff of their own
        there.refuse(reason)
        here.refuse(UNAVAILABLE)
        world.wait("an attempt at the other address", 15, lambda: there.refusals)
        here.reason = None
        world.await_event("link-up", 40, after=now())
    check(not node.said("accepts no will"), "the node has returned without its will")


@case(seconds=150, timing=STEADY)
def refusals_do_not_pause_a_holder(world: World) -> None:
    """For 23 s after a lost connection, a holder soon retries a refusal that may end by itself. Otherwise the pause
    is about 5 s."""
    world.start_broker()
    server, other = Server(world), Server(world)
    holder = world.node("a", "--hold", url=server.url)
    world.node("b", url=other.url)
    wait_until(now() + 11)

    began = server.refuse(BUSY)
    other.refuse(BUSY)
    wait_until(began + 40)
    early = [time for time in server.refusals if time < began + 23]
    check(len(early) > 12 and early[-1] > began + 20, f"the holder has tried at {early}, from {began}")
    check(len(server.refusals) - len(early) <= 5, "the holder has not slowed down")
    check(len(other.refusals) <= 11, "a node without `hold` has not paused")

    for reason in ANOTHER_SERVER, MOVED, QUOTA, RATE, BANNED, BAD_LOGIN:
        server.reason = None
        world.await_event("link-up", 7, after=now(), node=holder)
        wait_until(now() + 11)
        wait_until(server.refuse(reason) + 3.5)
        is_prompt = len(server.refusals) > 2  # a refused login is tried once more, without a will
        check(is_prompt != (reason in (BANNED, BAD_LOGIN)), f"{len(server.refusals)} attempts after {reason:#x}")
