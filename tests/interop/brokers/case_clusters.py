# SPDX-License-Identifier: MIT
"""doc/clusters.md: 300 stations and five voting agents on a real cluster, and a site behind a bridge."""

import json
import math
from collections.abc import Callable, Iterable

import api
import manual
from bridge import start_site
from case_brokers import DEFAULT
from cases import case
from clock import check, now, wait_until
from cluster import PORT, URL, Cluster, Server
from fleet_emulator import Fleet
from mqtt import Tap
from processes import Node
from proxy import Proxy
from subscriber import Subscriber, stored_agent
from world import World

STATIONS, EVERY, VICTIMS = 300, 15, 10
SPLIT = 60  # seconds
LEAVE = 150  # seconds: a grace, and the page's leave-after


def changes(tap: Tap) -> list[tuple[str, str]]:
    """The joins and leaves with their names, without repeated identifiers."""
    events = (json.loads(heard.payload) for heard in list(tap.heard))
    unique = {event["id"]: event for event in events if event["event"] in ("join", "leave")}
    return [(event["member"], event["event"]) for event in unique.values()]


def last_with(tap: Tap, kind: str) -> set[str]:
    return {name for name, last in dict(changes(tap)).items() if last == kind}


class Site:
    """The page's agents and their fleet, with a subscriber on each node."""

    def __init__(self, world: World, cluster: Cluster) -> None:
        self.world, self.cluster = world, cluster
        self.alerts, config = world.dir / "alerts", world.dir / "actord.conf"
        self.alerts.touch()
        page = manual.block("cluster-agent").replace("broker.example", "127.0.0.1")
        hook = f'on {{ event = alert  exec = {{ tee, "-a", "{self.alerts}" }} }}'
        config.write_text(f"{page}alert-interval = 10\n{hook}\n")
        self.taps = {server: self.subscribe(server) for server in cluster.servers}
        self.agents = [stored_agent(world, f"agent{n}", "-c", str(config), groups=(), url=URL) for n in range(1, 6)]
        self.fleet = Fleet([PORT], STATIONS, EVERY, "field")
        world.stack.callback(self.fleet.close)
        self.await_joins([*self.fleet.apply("start"), *(agent.name for agent in self.agents)])

    def subscribe(self, server: Server) -> Tap:
        return self.cluster.tap(server, "actor/field/event")

    def wait(self, what: str, seconds: float, condition: Callable[[], object]) -> None:
        def slowly() -> object:
            wait_until(now() + 2)
            return condition()

        self.world.wait(what, seconds, slowly)

    def leader(self) -> Node:
        def find() -> Node | None:
            events = self.world.events("steady")
            return events[-1].node if events and events[-1]["until"] > now() else None

        leader: Node = self.world.wait("steady leader", 60, find)
        return leader

    def await_lists(self, dead: set[str]) -> None:
        def offline(agent: Node) -> set[str]:
            names = api.ask(agent.socket, "/v1/groups/field/names?limit=1000")[1]["names"]
            check(len(names) == STATIONS + len(self.agents), f"{agent.name} lists {len(names)} names")
            return {entry["name"] for entry in names if entry["state"] == "offline"}

        self.wait("true lists", LEAVE, lambda: all(offline(agent) == dead for agent in self.agents))

    def await_states(self, dead: set[str]) -> None:
        """RabbitMQ keeps retained messages for each node, as the page warns."""
        if self.cluster.kind != "nats":
            return
        for server in self.cluster.servers:
            tap = self.cluster.tap(server, "actor/field/state/+")

            def is_true(tap: Tap = tap) -> bool:
                states = {heard.topic.split("/")[-1]: json.loads(heard.payload)["state"] for heard in list(tap.heard)}
                offline = {name for name, state in states.items() if state == "offline"}
                return len(states) == STATIONS + len(self.agents) and offline == dead

            self.wait(f"true state topics on node {server.host.number}", 30, is_true)
            tap.close()

    def await_joins(self, names: Iterable[str]) -> None:
        wanted = set(names)
        self.wait("joins on each node", 60, lambda: all(wanted <= last_with(tap, "join") for tap in self.taps.values()))
        self.await_lists(set())
        self.await_states(set())

    def await_alert(self, part: str) -> None:
        self.wait(f"alert with {part!r}", 60, lambda: part in "".join(self.alerts.read_text().splitlines()[-1:]))

    def crash_some(self) -> set[str]:
        return set(self.fleet.apply("crash", self.fleet.stations[:VICTIMS]))

    def judge(self, fault: str, dead: set[str], disturbed: Iterable[Server]) -> None:
        """After a fault in which these stations have died. A subscriber of a disturbed node has missed events."""
        self.cluster.await_all()
        witnesses = [tap for server, tap in self.taps.items() if server not in disturbed]
        for server in disturbed:
            self.taps[server].close()
            self.taps[server] = self.subscribe(server)
        self.await_lists(dead)
        self.wait("the leaves", 30, lambda: all(last_with(tap, "leave") == dead for tap in witnesses))
        self.await_states(dead)
        self.await_alert(f"{VICTIMS} of {STATIONS + len(self.agents)} are missing")
        self.await_joins(self.fleet.apply("start", self.fleet.stations[:VICTIMS]))
        self.await_alert(f"all {STATIONS + len(self.agents)} are there")
        false = {name for tap in self.taps.values() for name, kind in changes(tap) if kind == "leave"} - dead
        check(not false, f"{fault} has made {len(false)} living names leave, such as {sorted(false)[:5]}")
        self.leader()

    def kill_a_node(self) -> None:
        server = self.cluster.server_of(self.leader())
        server.kill()
        dead = self.crash_some()
        self.await_lists(dead)
        self.leader()
        server.start()
        self.judge("a killed node", dead, [server])

    def restart_all(self) -> None:
        dead = self.crash_some()
        for server in self.cluster.servers:
            server.stop()
            server.start()
            self.cluster.await_all()
        self.judge("a rolling restart", dead, self.cluster.servers)

    def split(self) -> None:
        server, began = self.cluster.server_of(self.leader()), now()
        self.cluster.isolate(server)
        dead = self.crash_some()
        self.wait("end of the clients of the cut node", 30, lambda: not self.cluster.is_used(server))
        self.world.note(f"the cut node has lost its clients after {now() - began:.0f} s")
        wait_until(began + SPLIT)
        self.leader()
        self.cluster.heal(server)
        self.judge("a split", dead, [server])


def survive_faults(world: World, kind: str) -> None:
    """The referee of every case allows no two steady leaders."""
    world.overlap_allowed = math.inf  # voting does not protect the turn
    cluster = Cluster(world, kind)

    def play() -> None:
        site = Site(world, cluster)
        for fault in site.split, site.kill_a_node, site.restart_all:
            began = now()
            fault()
            world.note(f"{fault.__name__} took {now() - began:.0f} s")

    cluster.run(play)


@case(seconds=500, timing=DEFAULT)
def manual_cluster_nats(world: World) -> None:
    """After a split, a killed node and a rolling restart, each output is true on every node."""
    survive_faults(world, "nats")


@case(seconds=600, timing=DEFAULT)
def manual_cluster_rabbitmq4(world: World) -> None:
    """The same, except for the retained state topics."""
    survive_faults(world, "rabbitmq4")


@case(seconds=40, timing=DEFAULT)
def manual_cluster_bridge(world: World) -> None:
    """The page's bridge revives no station that has died during a cut, although its reports have no expiry."""
    centre = world.start_broker()
    topic, line = Subscriber(world, stations=True), Proxy(centre.port)
    world.stack.callback(line.close)
    _, _, rule = manual.block("cluster-bridge").splitlines()
    site = start_site(world, line.server.getsockname()[1], rule, "restart_timeout 2")
    stored_agent(world, "a", "--stations", "--leave-after", "1")
    fleet = Fleet([site.port], 4, 2)
    world.stack.callback(fleet.close)
    names = fleet.apply("start")
    topic.expect("join", names, 20)
    line.cut()
    line.pairs[0].close()
    topic.expect("leave", names)
    fleet.apply("freeze", fleet.stations[:2])
    wait_until(now() + 5)
    line.heal()
    topic.expect("join", names[2:], 20)
    wait_until(now() + 10)
    topic.expect_nothing()
