# SPDX-License-Identifier: MIT
"""Nodes that speak and do not hear (rule F6): the others find them out, lead and settle without
them, and take them back when they hear."""
import math

import referee
from cases import case
from case_udp import IPV4, start_lan
from clock import ALLOWANCE, check, check_duration, now
from lan import Lan
from processes import Event, Node
from world import TOLERANT, World


def await_settled(world: World, node: Node, total: int, after: float) -> Event:
    """The first index of so many."""
    return world.wait(f"index of {total} for {node.name}", 12 * world.timing.turn_max, lambda: next(
        (event for event in world.events("settled", after, node) if event["total"] == total), None))


def check_indexes(nodes: list[Node]) -> None:
    """Never two with one index, by what each reports."""
    held = []
    for node in nodes:
        last = None
        for event in list(node.events):
            if event.kind in ("settled", "settling"):
                if last is not None and last.kind == "settled":
                    held.append((last["index"], last.mono, event.mono, node))
                last = event
        if last is not None and last.kind == "settled":
            held.append((last["index"], last.mono, math.inf, node))
    held.sort(key=lambda share: share[:2])
    for one, two in zip(held, held[1:]):
        check(one[0] != two[0] or one[2] <= two[1],
              f"{one[3].name} and {two[3].name} both have index {one[0]} at {two[1]:.3f}")


def check_found_out(world: World, good: list[Node], deaf: Node, since: float) -> None:
    """They say so once, lead, and settle without it."""
    timing = world.timing
    found = [world.await_event("deaf", 8 * timing.turn_max, since, node) for node in good]
    check(all(event["member"] == deaf.name for event in found), f"not about {deaf.name}: {found}")
    tag = world.await_event("tag", timing.turn_max, min(event.mono for event in found), but=deaf)
    check_duration(tag.mono - since, 3 * timing.cycle + 6 * timing.gap + ALLOWANCE,
                   f"they lead only {tag.mono - since:.2f} s after the deaf one")
    shares = [await_settled(world, node, len(good), min(event.mono for event in found))
              for node in good]
    world.note(f"lead after {tag.mono - since:.2f} s, settled {len(good)} of {len(good)} after "
               f"{max(share.mono for share in shares) - since:.2f} s")
    since = now()
    world.wait("turns of the good", 8 * timing.turn_max, lambda: all(
        len(world.events(("tag", "renew"), since, node)) >= 2 for node in good))
    for node, first in zip(good, found):
        words = [line for line in list(node.log) if "deaf" in line]
        # One late beacon makes the deaf node a member again, which is then found out anew (F6).
        world.check_unless_stalled(len(words) == 1, f"{node.name} says it {len(words)} times: {words}", first.mono)
        world.check_unless_stalled(not world.events("settling", since, node),
                                   f"{node.name} has lost its index")
    referee.check_one_holder(good, 0.0, timing.gap)
    check_indexes(good)


def deaf_beside_two(world: World, names: str) -> None:
    """d speaks and does not hear; they start in this order, "+" waits until those before it lead."""
    world.overlap_allowed = math.inf  # it leads beside the others
    lan = start_lan(world, "abd")
    lan.host(3).deafen()
    nodes: dict[str, Node] = {}
    for part in names.split("+"):
        for name in part:
            nodes[name] = world.node(name, "--value", "1")
        since = now()
        if part != names.split("+")[-1]:
            world.await_all_tagged(list(nodes.values()))
    good, deaf = [nodes["a"], nodes["b"]], nodes["d"]
    check_found_out(world, good, deaf, since)
    lan.host(3).hear()
    heals = now()
    for node in good:
        joined = world.await_event("join", 6 * world.timing.turn_max, heals, node)
        check(joined["member"] == "d" and joined["reason"] == "returned", f"{joined.data}")
    for node in nodes.values():
        await_settled(world, node, 3, heals)
    world.await_all_tagged(list(nodes.values()), after=heals)
    check_indexes(good)


@case(seconds=22, timing=TOLERANT, long_lease=True, partitioned=True)
def deaf_before_udp(world: World) -> None:
    """A firewall lets all out and nothing in; the deaf node leads when two others come."""
    deaf_beside_two(world, "d+ab")


@case(seconds=22, timing=TOLERANT, long_lease=True, partitioned=True)
def deaf_with_udp(world: World) -> None:
    """The same, and all start at once."""
    deaf_beside_two(world, "abd")


@case(seconds=22, timing=TOLERANT, long_lease=True, partitioned=True)
def deaf_after_udp(world: World) -> None:
    """The same, and the deaf node comes to two that lead."""
    deaf_beside_two(world, "ab+d")


SIX = [letter * 60 for letter in "abcdef"]  # of which a view has 450 bytes, and a beacon 350
VIEW_MISSED = "no member list received"


@case(seconds=40, long_lease=True, partitioned=True)
def long_packets_lost_udp(world: World) -> None:
    """A path between two hosts loses what is longer than 460 bytes: all hear the beacons, and each host
    alone its views. No two have one index, and both sides say what they miss; then all is well again."""
    lan = Lan(2)
    world.stack.callback(lan.close)
    lan.shorten(460)
    world.url = IPV4
    world.places = {name: lan.host(1 + number % 2).prefix for number, name in enumerate(SIX)}
    nodes = [world.node(name) for name in SIX]
    world.await_all_tagged(nodes)
    warned = world.wait("warning of each", 20 * world.timing.turn_max, lambda: all(
        any(VIEW_MISSED in line for line in list(node.log)) for node in nodes))
    check(warned, "not all say that they miss views")
    world.await_turns(12, after=now())
    check_indexes(nodes)
    lan.shorten(0)
    heals = now()
    for node in nodes:
        await_settled(world, node, len(nodes), heals)
    world.note(f"{len(nodes)} of {len(nodes)} settled {now() - heals:.1f} s after the path was mended")
    check_indexes(nodes)
