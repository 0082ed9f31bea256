# SPDX-License-Identifier: MIT
"""Encrypted groups against a broker client that records, replays and forges (K2 to K6), and members
that are heard without a presence (S7)."""

import json
import random
import secrets
from collections.abc import Sequence

from case_clocks import build_shim
from case_serf import start_agents
from cases import SERF, case
from clock import check, now
from mqtt import Heard, Tap
from processes import Node, preloading
from reloading import Agent, quoted
from world import NAMED, World

YEAR = 31557600
CHANNELS = ("actor/g", "actor/g/@")
ADDRESSES = {"a": "192.0.2.1", "b": "192.0.2.2", "c": "192.0.2.3"}
FORGED = "192.0.2.66"
CHANGES = ("join", "leave", "peer", "settling", "detag", "unsteady", "name-taken", "setup")


def prepare(world: World) -> Tap:
    """Starts a broker, and returns a client without the key that records everything."""
    world.timing = NAMED
    world.start_broker()
    (world.dir / "key").write_text(f"{secrets.token_hex(32)}\n")
    return world.tap("actor/#")


def start(world: World, name: str, prefix: Sequence[str] = ()) -> Node:
    options = ("--key-file", str(world.dir / "key"), "--address", ADDRESSES[name])
    return world.node(name, *options, prefix=prefix)


def addresses(node: Node) -> dict[str, str]:
    """The addresses of the other members, as the node has last reported them."""
    last = {event["member"]: event for event in list(node.events) if event.kind == "peer"}
    return {name: event["ip"] for name, event in last.items() if event["here"]}


def await_formed(world: World, nodes: Sequence[Node]) -> None:
    """Until each node has an index among all nodes, and knows their addresses."""

    def is_formed(node: Node) -> bool:
        last = world.events(("settled", "settling"), node=node)[-1:]
        others = {other.name: ADDRESSES[other.name] for other in nodes if other is not node}
        has_index = any(e.kind == "settled" and e["total"] == len(nodes) for e in last)
        return has_index and addresses(node) == others

    world.wait("formed group", 20, lambda: all(is_formed(node) for node in nodes))


def attack(tap: Tap, recording: Sequence[Heard]) -> None:
    """Replays packets and presences in random order, and forges a presence and a will of each node."""
    for heard in random.sample(recording, len(recording)):
        tap.publish(heard.topic, heard.payload)
    for name in ADDRESSES:
        about = {"incarnation": 1, "groups": ["g"], "ip": FORGED, "uuid": "x"}
        tap.publish(f"actor/@/{name}", b"", json.dumps(about).encode(), retain=True)


def check_unchanged(world: World, tap: Tap, recording: Sequence[Heard]) -> None:
    begin = now()
    for _ in range(2):
        attack(tap, recording)
        world.await_turns(1, after=now())
    changes = world.events(CHANGES, after=begin)
    world.check_unless_stalled(not changes, f"the attack has caused {[one.data for one in changes[:1]]}", begin)
    forged = [event for event in world.events("peer") if event["ip"] == FORGED]
    check(not forged, "a forged address was believed")


def recorded(tap: Tap) -> list[Heard]:
    return [h for h in list(tap.heard) if h.topic in CHANNELS or h.topic.startswith("actor/@/")]


@case(seconds=25, long_lease=True)
def sealed_replay(world: World) -> None:
    """Clocks are decades apart. A recording of two lives of each node changes nothing, not even
    for a node that has just started; a true will still counts."""
    tap, shim = prepare(world), build_shim(world)
    shifts = {"a": 0, "b": -50 * YEAR, "c": 8 * YEAR}

    def start_shifted(name: str) -> Node:
        clock = ("CLOCK_RATE=1", "CLOCK_BASE=0", f"CLOCK_WALL_SHIFT={shifts[name]}")
        return start(world, name, prefix=("env", preloading(shim), *clock))

    nodes = [start_shifted(name) for name in "abc"]
    await_formed(world, nodes)
    years = {node.events[0]["time"][:4] for node in nodes}
    check(len(years) == len(nodes), f"the clocks do not differ: {years}")
    nodes[1].terminate()
    nodes[1].wait(5)
    recording = recorded(tap)
    nodes[1] = start_shifted("b")
    world.await_event("link-up", 5, node=nodes[1])
    attack(tap, recording)
    await_formed(world, nodes)
    check_unchanged(world, tap, recorded(tap))
    killed = nodes[2].kill()
    for node in nodes[:2]:
        left = world.await_event("leave", 3, after=killed, node=node)
        check(left["member"] == "c" and left["reason"] == "lost", f"not the will: {left.data}")


@case(seconds=6, long_lease=True)
def presence_is_asked_for(world: World) -> None:
    """A member whose presence the newcomer has not received is asked for it, by name."""
    world.start_broker()
    tap = world.tap("actor/@/+")
    world.node("a", "--address", ADDRESSES["a"])
    world.await_event("tag", 5)
    tap.publish("actor/@/a", b"no JSON", retain=True)
    late = world.node("b")
    world.wait("address of a", 4, lambda: addresses(late) == {"a": ADDRESSES["a"]})
    check(any(heard.payload == b'["a"]' for heard in tap.on("actor/@/")), "nobody has asked")


def check_forms_and_misses(world: World) -> None:
    (world.dir / "key").write_text(f"{secrets.token_hex(32)}\n")
    nodes = [start(world, name) for name in "ab"]
    await_formed(world, nodes)
    killed = nodes[1].kill()
    world.await_event("leave", 15, after=killed, node=nodes[0])


@case(seconds=8, long_lease=True)
def sealed_local(world: World) -> None:
    """Handshakes, metadata and a departure on the local bus."""
    world.timing = NAMED
    check_forms_and_misses(world)


@case(seconds=15, long_lease=True, real_clock=SERF)
def sealed_serf(world: World) -> None:
    """The same in MessagePack, with small packets and with echoes."""
    start_agents(world, "ab")
    check_forms_and_misses(world)


@case(seconds=8)
def sealed_rejoin(world: World) -> None:
    """The echoes of an agent's last packets are no replays to its next membership."""
    prepare(world)
    agents = [Agent(world, {"key-file": quoted(world.dir / "key")}, name) for name in "ab"]
    for prefer in "123":
        agents[0].await_group("two members", lambda group: group["total"] == len(agents))
        agents[0].node.left_at.append(now())
        agents[0].reload({"prefer": prefer}, left=["g"])
    agents[0].await_group("two members", lambda group: group["total"] == len(agents))
    check(not any(agent.node.said("dropped a message") for agent in agents), "a packet was dropped")
