# SPDX-License-Identifier: MIT
"""Clocks that differ, as those of ordinary boards do: what is judged is judged in true time."""
import os
import pathlib
import shutil
import subprocess
from typing import Sequence

import referee
from case_udp import start_lan
from cases import case
from clock import Skip, check_duration, now
from processes import Event, Node, preloading
from world import NAMED, Timing, World

PPM = 1e-6
DEFAULTS = Timing(10.0, 1.5)
CYCLES = int(os.environ.get("CYCLES", "20"))
LEADERLESS_MAX = 0.014  # the share of the time in which nobody may lead
SHIM = pathlib.Path(__file__).with_name("skew.c")


def build_shim(world: World) -> pathlib.Path:
    """What makes the clock of a process wrong."""
    compiler = shutil.which(os.environ.get("CC", "cc"))
    if compiler is None:
        raise Skip("there is no C compiler")
    shim = world.dir / "skew.so"
    options = "-O1 -D_GNU_SOURCE -shared -fPIC".split()
    subprocess.run([compiler, *options, "-o", shim, SHIM], check=True)
    return shim


def start_skewed(world: World, skews: Sequence[float]) -> list[Node]:
    """A node a, b, c ... for each skew, on a host of its own: 0.08 is 8 % too fast."""
    shim, base = build_shim(world), now()
    start_lan(world, "abcdefgh"[:len(skews)])
    nodes = []
    for name, skew in zip("abcdefgh", skews):
        rate = 1 + skew
        shift = ["env", preloading(shim), f"CLOCK_RATE={rate!r}", f"CLOCK_BASE={base!r}"]
        nodes.append(world.node(
            name, prefix=shift, true_time=lambda stamp, rate=rate: base + (stamp - base) / rate))
    return nodes


def leaderless(nodes: Sequence[Node], start: float, end: float) -> float:
    """The share of that time in which nobody held the tag."""
    led, at = 0.0, start
    for term in referee.terms(nodes):
        first, last = max(term.start, at), min(term.end, end)
        if last > first:
            led, at = led + last - first, last
    return 1 - led / (end - start)


def check_steady(world: World, nodes: Sequence[Node], turns: Sequence[Event]) -> None:
    """No turn is cut, hardly a moment is without a leader, and there are never two."""
    start, end = turns[0].mono, turns[-1].mono
    ends = [event for event in world.events(("untag", "detag"), start) if event.mono < end]
    share = leaderless(nodes, start, end)
    cut = [event for event in ends if event.kind == "detag" or event["reason"] == "handover"]
    world.note(f"{len(ends)} turns, {len(cut)} of them cut; nobody led for {share:.2%}")
    world.check_uncut(ends)
    check_duration(share * (end - start), LEADERLESS_MAX * (end - start), f"no turn holder for {share:.2%} of the time")


def take_turns(world: World, skews: Sequence[float], cycles: int) -> None:
    nodes = start_skewed(world, skews)
    world.await_all_tagged(nodes)
    world.wait("ring of all", 20 * world.timing.turn_max, lambda: any(
        len(slot["ring"]) == len(nodes) for slot in world.events("slot")))
    turns = world.await_turns(cycles + 1, after=world.next_tag().mono - 0.001)
    check_steady(world, nodes, turns)


@case(seconds=60, long_lease=True)
def clocks(world: World) -> None:
    """Clocks that gain 500 ppm, none, and lose as much, so that within a cycle of 2 s they part by
    more than ordinary ones within 10: no turn is cut, hardly a moment is without a leader."""
    world.timing = NAMED
    take_turns(world, (0, 500 * PPM, -500 * PPM), CYCLES)


@case(seconds=90)
def clocks_default(world: World) -> None:
    """The same for 50 ppm, as crystals have it, and the default settings; a fifth as many turns."""
    world.timing = DEFAULTS
    take_turns(world, (0, 50 * PPM, -50 * PPM), max(CYCLES // 5, 3))


@case(seconds=60, long_lease=True)
def clocks_far_off(world: World) -> None:
    """Clocks that gain 8 % and lose as much: turns are cut, but never two nodes are tagged."""
    world.timing = NAMED
    nodes = start_skewed(world, (0, 0.08, -0.08))
    world.await_all_tagged(nodes)
    world.await_turns(CYCLES, after=world.next_tag().mono)
    world.await_all_tagged(nodes, after=world.next_tag().mono)
    cut = [event for event in world.events(("untag", "detag")) if event["reason"] != "end"]
    world.note(f"{len(referee.terms(nodes))} turns, {len(cut)} of them cut")
