# SPDX-License-Identifier: MIT
"""Membership on brokers whose presence records are wrong (rule H4)."""
import contextlib
import re
import socket

from bridge import start_site
from case_presence import TOPIC, await_said, check_said
from cases import case
from clock import check, now, wait_until
from processes import Node
from proxy import Pair, Proxy
from world import STEADY, TOLERANT, World

MINIMAL = ("--profile", "minimal", "--keepalive", "5")
ASKING = 1.5 * 5 + 7 * TOLERANT.gap  # s from a doubt to the `leave`
ASKED = 15 + 2 + 1  # s after connecting: a minimal node has queried the records that it does not trust
NO_RETAINED = 0x20  # an option of an MQTT 5 subscription


class Unretained(Proxy):
    """Makes mosquitto send no retained presence records, as RabbitMQ does for every wildcard."""

    def forward(self, pair: Pair, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(re.sub(rb"(?s)(?<=actor/@/\+).", lambda found: bytes([found[0][0] | NO_RETAINED]), data))
        pair.close()


def unretained(world: World) -> Unretained:
    proxy = Unretained(world.broker.port)
    world.stack.callback(proxy.close)
    return proxy


def await_members(world: World, nodes: list[Node]) -> None:
    for node in nodes:
        await_said(world, [other for other in nodes if other is not node], "join", None, node.name, 0, 15)


def lose_site(world: World, *options: str, periods: int = 6, uptime: float = 0) -> None:
    world.start_broker()
    site = start_site(world)
    living = world.group("ab", *options)
    dead = [world.node(name, *options, url=site.url) for name in ("c", 'd"\\e')]  # a query escapes this name
    world.await_all_tagged(living + dead)
    await_members(world, living + dead)
    wait_until(world.events("link-up")[-1].mono + uptime)
    cut = site.kill()
    for node in dead:
        node.kill()
    for node in dead:
        await_said(world, living, "leave", "expired", node.name, cut, periods * world.timing.turn_max + ASKING)
    world.await_turns(4, after=now())
    for node in dead:
        check_said(world, living, node.name, cut, "expired")
    check_said(world, living[:1], "b", cut)
    check_said(world, living[1:], "a", cut)


@case(seconds=30, timing=TOLERANT, long_lease=True)
def bridged_site_dies(world: World) -> None:
    """Members that die together with their bridged broker expire, although their records stay."""
    lose_site(world)


@case(seconds=30, timing=TOLERANT, long_lease=True)
def bridged_site_dies_minimal(world: World) -> None:
    """The same under the minimal profile."""
    lose_site(world, *MINIMAL)


@case(seconds=90, timing=TOLERANT, long_lease=True)
def bridged_site_dies_encrypted(world: World) -> None:
    """The same with a key, where records never count and missed turns decide."""
    key = world.dir / "key"
    key.touch(mode=0o600)
    key.write_text("5a" * 32 + "\n")
    # A newcomer queries the retained records once, and would report a member that is dead by then as `lost`.
    lose_site(world, "--key-file", str(key), uptime=ASKED, periods=2 * 5 * (4 + 2))  # until a member is forgotten


@case(seconds=40, timing=STEADY, long_lease=True)
def unretained_standby_reconnects(world: World) -> None:
    """A standby that finds no records after a reconnection keeps its members, and still reads their wills."""
    world.start_broker()
    nodes = world.group("ab")
    world.await_event("steady", 20)
    proxy = unretained(world)
    standby = world.node("c", url=proxy.url)
    world.await_all_tagged([standby])
    await_members(world, [*nodes, standby])
    cut = now()
    proxy.pairs[-1].close()
    up = world.await_event("link-up", 10, after=cut, node=standby).mono
    wait_until(up + 1.5 * 5 + 10 * STEADY.gap)
    check(not world.events("leave", cut, standby), "the standby has reported a leave")
    check(not world.events("unsteady", cut), "the role has moved")
    await_said(world, [standby], "leave", "lost", "a", nodes[0].kill())


@case(seconds=15, timing=TOLERANT, long_lease=True)
def unretained_newcomer_finds_silent_member(world: World) -> None:
    """A newcomer that receives no records asks for a listed member that takes no turns."""
    world.start_broker()
    nodes = world.group("ab", *MINIMAL)
    world.await_all_tagged(nodes)
    await_members(world, [*nodes, world.node("c", "--value", "null", *MINIMAL)])
    world.await_turns(3, after=now())
    newcomer = world.node("d", *MINIMAL, url=unretained(world).url)
    await_said(world, [newcomer], "join", "new", "c", 0, 10)


@case(seconds=25, timing=TOLERANT, long_lease=True)
def newcomer_trusts_listed_records(world: World) -> None:
    """A start does not make the members publish their records again, and malformed queries change nothing."""
    world.start_broker()
    nodes = world.group("abc", *MINIMAL)
    world.await_all_tagged(nodes)
    await_members(world, nodes)
    tap, start = world.tap(f"{TOPIC}+"), now()
    newcomer = world.node("d", *MINIMAL)
    for query in b'["', b'["a\\', b'["' + b"a" * 5000 + b'"]', b'["","\xff"]', b'["a\0"]', b'["\\a"]':
        tap.publish(TOPIC, query)
    wait_until(world.await_event("link-up", 5, node=newcomer).mono + ASKED)
    repeated = {heard.topic for heard in list(tap.heard) if not heard.retained} - {TOPIC, f"{TOPIC}d"}
    world.check_unless_stalled(len(repeated) < len(nodes), f"records were repeated: {repeated}", start)
    check(not world.events("leave", start), "a member has left")
