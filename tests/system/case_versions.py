# SPDX-License-Identifier: MIT
"""Nodes that follow the rules of before beside present ones: what still holds in such a group."""
import re
from typing import Sequence

import older
import referee
from case_roster import await_places, check_exclusive
from cases import case
from clock import check, check_time, now
from processes import Node
from world import NAMED, World

TURNS = 20
WARNING = r"(^<4>|warning: )g: I1: a peer runs an older protocol revision, so .* \({}\)$"


class Versions:
    """A group of two builds: o1 and o2 follow the older rules, n1 and n2 the present ones."""

    def __init__(self, world: World) -> None:
        self.world = world
        world.timing = NAMED
        program = older.actord()
        # The present nodes log no more than warnings, so what is logged is at least one.
        self.old = [world.node(name, "--value", "5", program=program) for name in ("o1", "o2")]
        self.new = [world.node(name, "--value", "5", "--log", "warning") for name in ("n1", "n2")]

    @property
    def nodes(self) -> list[Node]:
        return [*self.old, *self.new]

    def watch(self) -> None:
        """A steady group: all lead, in turn, and never two at once."""
        self.world.await_all_tagged(self.nodes)
        start = self.world.next_tag().mono - 0.001
        turns = self.world.await_turns(TURNS, after=start)
        missing = {node.name for node in self.nodes} - {turn.node.name for turn in turns}
        check(not missing, f"within {TURNS} turns there is none of {' '.join(sorted(missing))}")
        for before, term in referee.overlaps(self.nodes, after=start):
            check(False, f"two are tagged: {before} and {term}")
        self.world.check_turns(start, turns[-1].mono)

    def kill_one(self, nodes: list[Node]) -> None:
        """The next of these that leads is killed, and another follows soon."""
        timing = self.world.timing
        holder = self.world.next_tag().node
        while holder not in nodes:
            holder = self.world.next_tag().node
        at = holder.kill()
        heir = self.world.await_event("tag", timing.rescue_max, after=at, but=holder)
        took, allowed = heir.mono - at, timing.cycle + 2.6 * timing.gap
        check_time(took <= allowed + self.world.excuse(at, heir.mono),
                   f"{took:.2f} s after {holder.name} died; allowed are {allowed:.2f}")
        self.world.note(f"{heir.node.name} follows {holder.name} after {took:.2f} s")
        nodes.remove(holder)

    def check_warnings(self) -> None:
        """Of each old node there is one in the log of each present one, and none of another."""
        for node in self.new:
            for other in ("o1", "o2", "n1", "n2"):
                pattern = WARNING.format(other)
                count = sum(bool(re.search(pattern, line)) for line in list(node.log))
                check(count == other.startswith("o"), f"{node.name} warns {count} times of {other}")


def live_together(world: World) -> None:
    """From the start to the death of one of each."""
    group = Versions(world)
    group.watch()
    await_places(world, group.nodes)
    group.check_warnings()
    group.kill_one(group.old)
    await_places(world, group.nodes)
    group.kill_one(group.new)
    await_places(world, group.nodes)
    world.await_all_tagged(group.nodes, after=world.next_tag().mono)
    group.check_warnings()
    check_exclusive(world)


@case(seconds=110, long_lease=True)
def versions_local(world: World) -> None:
    """Two nodes that follow the rules of before and two present ones, on the local bus: all lead
    and have places, never two are tagged, one of each is killed, and the old ones are warned of
    once."""
    live_together(world)


@case(seconds=110, long_lease=True)
def versions(world: World) -> None:
    """The same on a broker."""
    world.start_broker()
    live_together(world)


@case(seconds=25, long_lease=True)
def versions_of_parameters(world: World) -> None:
    """An old and a present node run; a present one comes with a greater cycle of the same version, by
    which old nodes go: all end with that, and stay with it."""
    world.timing = NAMED
    program = older.actord()
    nodes = [world.node("o1", program=program), world.node("n1")]
    world.await_all_tagged(nodes)
    nodes.append(world.node("n2", "--cycle", "3"))

    def in_force() -> set[float]:
        return {world.events("setup", node=node)[-1]["cycle"] for node in nodes
                if world.events("setup", node=node)}
    world.wait("setup of the greater cycle at each", 4 * world.timing.turn_max,
               lambda: in_force() == {3})
    world.await_turns(4, after=now())
    check(in_force() == {3}, f"cycles in force: {in_force()}")
    for node in nodes:
        cycles = [setup["cycle"] for setup in world.events("setup", node=node)]
        world.note(f"cycles of {node.name}: {cycles}")
        check(len(cycles) <= 3, f"{node.name} goes to and fro: {cycles}")
