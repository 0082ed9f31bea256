# SPDX-License-Identifier: MIT
"""Membership on brokers whose presence records are wrong (rule H4)."""
import contextlib
import json
import re
import socket

from bridge import start_site
from case_presence import TOPIC, await_said, check_said, kept
from cases import case
from clock import check, now, wait_until
from ctl import ctl
from processes import Node
from proxy import Pair, Proxy
from subscriber import stored_agent
from world import STEADY, TOLERANT, World

MINIMAL = ("--profile", "minimal", "--keepalive", "5")
ASKING = 1.5 * 5 + 7 * TOLERANT.gap  # s from a doubt to the `leave`
ASKED = 5 + 4 * TOLERANT.gap + 3  # s after connecting: a node has asked for the records of non-members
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


def lose_site(world: World, *options: str, periods: int = 6) -> None:
    world.start_broker()
    site = start_site(world)
    living = world.group("ab", *options)
    dead = [world.node(name, *options, url=site.url) for name in ("c", 'd"\\e')]  # a query escapes this name
    world.await_all_tagged(living + dead)
    await_members(world, living + dead)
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


@case(seconds=40, timing=TOLERANT, long_lease=True)
def rejoin_revives_no_expired_member(world: World) -> None:
    """A reload makes the agent join again, while the broker still has the record of a dead member."""
    world.start_broker()
    site, conf = start_site(world), world.dir / "conf"
    conf.write_text("stations-max = 100\n")
    agent, living, dead = stored_agent(world, "a", "-c", str(conf)), world.node("b"), world.node("c", url=site.url)
    await_members(world, [agent, living, dead])
    cut = site.kill()
    dead.kill()
    await_said(world, [agent, living], "leave", "expired", "c", cut, 6 * world.timing.turn_max + ASKING)
    world.wait("the register's leave", ASKING, lambda: agent.said("member c left"))
    conf.write_text("stations-max = 101\n")
    reloaded = now()
    agent.left_at.append(reloaded)
    check(ctl(agent, "reload").returncode == 0, "the reload is refused")
    await_said(world, [living], "join", None, "a", reloaded)
    world.await_turns(4, after=now())
    check_said(world, [agent, living], "c", cut, "expired")


@case(seconds=90, timing=TOLERANT, long_lease=True)
def bridged_site_dies_encrypted(world: World) -> None:
    """The same with a key, where records never count and missed turns decide."""
    key = world.dir / "key"
    key.touch(mode=0o600)
    key.write_text("5a" * 32 + "\n")
    lose_site(world, "--key-file", str(key), periods=2 * 5 * (4 + 2))  # until a member is forgotten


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


@case(seconds=20, timing=TOLERANT, long_lease=True)
def stale_records_are_deleted(world: World) -> None:
    """A newcomer deletes its group's unanswered records, 16 at a time and only after a keepalive."""
    world.start_broker()
    tap = world.tap(f"{TOPIC}+")
    ghosts = [f"ghost{number}" for number in range(20)]
    for name in ghosts:
        tap.publish(TOPIC + name, b'{"groups":["g"]}', retain=True)
    tap.publish(TOPIC + "foreign", b'{"groups":[1,"h"]}', retain=True)
    world.node("living", groups=("h2",))
    world.wait("record", 5, lambda: tap.on(TOPIC + "living"))
    tap.publish(TOPIC + "living", b'{"groups":["g","h2"]}', retain=True)
    world.wait("all records", 5, lambda: len(kept(world)) == 22)
    node = world.node("a")
    world.wait("deletions", 25, lambda: all(not tap.on(TOPIC + name)[-1].payload for name in ghosts))
    check(sorted(kept(world)) == ["a", "foreign", "living"], "other records have changed")
    check(all(heard.payload for heard in tap.on(TOPIC + "living")), "a record was deleted despite an answer")
    questions = [heard for heard in tap.on(TOPIC) if heard.payload != b"[]"]
    check([len(json.loads(heard.payload)) for heard in questions] == [16, 5], f"the questions are {questions}")
    deleted = min(tap.on(TOPIC + name)[-1].at for name in ghosts)
    check(deleted - questions[0].at > 5, "a record was deleted while its node may still lead")
    check(not world.events("join", node=node), "a stale record has made a member")
    # The register reports the names of these records as dead; a deletion must not look like their will.
    check(all(event["reason"] == "expired" for event in world.events("leave", node=node)), "a deletion is a leave")
