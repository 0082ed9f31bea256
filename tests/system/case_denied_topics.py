# SPDX-License-Identifier: MIT
"""Optional topics on a broker that disconnects the clients whose messages it denies."""

import contextlib
import socket

from cases import case
from clock import check, now
from ctl import Runner, ctl, start_agent
from mqtt import PUBLISH, Tap, packet
from proxy import Pair, Proxy
from world import STEADY, World, side_by_side

CONNECT = 1
WORK = ("--on", "unsteady=true")
MINIMAL_LEADER = ("--profile", "minimal", "--never=false", "--keepalive", "5", "--lease", "2")
OPTIONAL = ("event", "event/a", "leader", "steady", "roster", "verdict/a", "incident")


class StrictBroker(Proxy):
    """Allows only the topics of the protocol while `denies` is set. With MQTT 5 it refuses first, and then
    disconnects."""

    def __init__(self, world: World, version: int) -> None:
        super().__init__(world.start_broker().port)
        self.version, self.denies, self.denied = version, True, []
        world.stack.callback(self.close)
        world.url = self.url

    def admits(self, client: socket.socket, kind: int, body: bytes) -> bool:
        if kind == CONNECT and body[6] > self.version:
            client.sendall(packet(0x20, b"\0\1"))
            return False
        if kind != PUBLISH or not self.denies:
            return True
        end = 2 + int.from_bytes(body[:2], "big")
        topic = body[2:end].decode()
        if topic in ("actor/g", "actor/g/@") or topic.startswith("actor/@/"):
            return True
        self.denied.append(topic)
        if self.version == 5:
            client.sendall(packet(0x40, body[end : end + 2] + b"\x87\0") + packet(0xE0, b"\x87\0"))
        return False

    def forward(self, pair: Pair, source: socket.socket, sink: socket.socket) -> None:
        if source is pair.broker:
            super().forward(pair, source, sink)
            return
        with contextlib.suppress(OSError, EOFError), source.makefile("rb") as stream:
            while True:
                head = Tap.exactly(stream, 2)
                while head[-1] & 128:
                    head += Tap.exactly(stream, 1)
                body = Tap.exactly(stream, sum((digit & 127) << 7 * i for i, digit in enumerate(head[1:])))
                if not self.admits(source, head[0] >> 4, body):
                    break
                sink.sendall(head + body)
        pair.close()


@case(seconds=25, timing=STEADY)
def denied_topics_cost_no_role(world: World) -> None:
    """With MQTT 3.1.1 and 5, a leader with work names each denied topic and stays connected. A reload tries
    them again."""

    def part(inner: World) -> None:
        broker = StrictBroker(inner, 4 + world.inners.index(inner))
        tap = inner.tap("actor/g/steady")
        node = start_agent(inner, "a", *WORK, "--homeassistant")
        inner.await_event("steady", 15)
        ctl(node, "notify", "--test")
        for topic in (*OPTIONAL, "homeassistant/.*"):
            inner.wait(f"warning about {topic}", 30, lambda topic=topic: node.said(f"allow the topic `{topic}`"))
        check(broker.denied.count("actor/g/steady") == 2, f"a denied topic is repeated: {broker.denied}")
        broker.denies = False
        ctl(node, "reload")
        inner.wait("message on the allowed topic", 15, lambda: tap.heard)
        check(not inner.events("link-down"), "a denied topic has ended the connection")
        inner.check_unless_stalled(not inner.events("unsteady"), "the role has ended")

    side_by_side(world, 2, part)


@case(seconds=15, timing=STEADY)
def denied_topics_disconnect_an_idle_agent_once(world: World) -> None:
    """An agent without work opens no second connection until its first one has suffered."""
    StrictBroker(world, 4)
    node = world.node("a")
    world.wait("warning", 30, lambda: node.said("allow the topic `steady`"))
    check(len(world.events("link-down")) == 1, f"{len(world.events('link-down'))} connections have ended")


class StoppingBroker(StrictBroker):
    """Stops at the first two lists of members. A broker that is stopping accepts no trial."""

    def admits(self, client: socket.socket, kind: int, body: bytes) -> bool:
        if len(self.denied) == 2:
            return True
        if kind == PUBLISH and b"actor/g/members" in body:
            self.denied.append(body)
            return False
        return kind != CONNECT or b"-trial" not in body


@case(seconds=15, timing=STEADY)
def two_stops_of_the_broker_deny_no_topic(world: World) -> None:
    """A topic that has taken the blame for two lost links is tried again on a second connection."""
    StoppingBroker(world, 5)
    tap = world.tap("actor/g/members")
    world.node("a", "--topics", "members")
    world.wait("the list of members", 20, lambda: tap.heard)


@case(seconds=10, timing=STEADY)
def denied_topics_are_not_tried_with_an_exclusive_login(world: World) -> None:
    """Where a second connection evicts the first, the agent finds that out before it joins."""
    broker = world.start_broker("allow_anonymous true", "use_username_as_clientid true")
    world.node("a", *WORK, url=broker.url.replace("://", "://a:secret@"))
    up = world.await_event("link-up", 10).mono
    world.await_event("steady", 15)
    world.await_turns(1, after=now())
    check(not world.events("link-down", after=up), "the agent has evicted itself")


@case(seconds=15, timing=STEADY)
def exclusive_login_survives_late_work(world: World) -> None:
    """A leader that gets its work from `actorctl run` keeps its connection. A minimal one never opens a second."""

    def part(inner: World) -> None:
        is_minimal = inner is world.inners[0]
        broker = inner.start_broker("allow_anonymous true", "use_username_as_clientid true")
        proxy = Proxy(broker.port)
        inner.stack.callback(proxy.close)
        inner.url = proxy.url.replace("://", "://a:secret@")
        node = start_agent(inner, "a", *(MINIMAL_LEADER if is_minimal else ()))
        inner.await_event("steady", 20)
        connections = 1 if is_minimal else len(proxy.pairs)
        started = inner.dir / "started"
        Runner(inner, node, "--", "sh", "-c", f"touch {started}; exec sleep 600")
        inner.wait("start of the job", 15, started.exists)
        inner.await_turns(1, after=now())
        check(len(proxy.pairs) == connections, f"{len(proxy.pairs)} connections instead of {connections}")
        check(not inner.events("link-down"), "the agent has evicted itself")

    side_by_side(world, 2, part)


@case(seconds=20, timing=STEADY)
def exclusive_login_with_stations(world: World) -> None:
    """The register connects only while the broker allows that, also after restarts with other rules."""
    broker = world.start_broker("allow_anonymous true", "use_username_as_clientid true")
    world.url = broker.url.replace("://", "://a:secret@")
    exclusive = broker.config.read_text()
    node = start_agent(world, "a", "--stations")
    world.await_event("steady", 15)
    world.wait("the cause", 20, lambda: "stations-unheard" in ctl(node, "--json", "status").stdout)
    check(not world.events("link-down"), "the agent has evicted itself")

    def restart(config: str) -> None:
        world.await_event("unsteady", 10, after=broker.kill())
        broker.config.write_text(config)
        broker.start()

    restart(exclusive.replace("clientid true", "clientid false"))
    tap = world.tap("actor/g/state/a")
    world.wait("state topic", 20, lambda: tap.heard)
    world.await_event("steady", 20, after=now())
    restart(exclusive)
    world.wait("second finding", 20, lambda: sum("no second one is opened" in line for line in node.log) == 2)
    found = now()
    world.await_event("steady", 20, after=found)
    check(not world.events("link-down", after=found), "the agent keeps evicting itself")
