# SPDX-License-Identifier: MIT
"""Python nodes, programs and the README's agents, which restart in random order.

RESTARTS_SECONDS sets the run's length, RESTARTS_PYTHONS the number of Python nodes, and RESTARTS_SEED the order."""
import itertools
import os
import random
import subprocess
import time
from typing import Callable

from cases import case
from clock import check, now
from mixed import MEMBER, Mixed, need
from processes import Node
from world import DEFAULTS, World

SECONDS = float(os.environ.get("RESTARTS_SECONDS", "900"))
PYTHONS = [f"python{i}" for i in range(int(os.environ.get("RESTARTS_PYTHONS", "3")))]
SEED = int(os.environ.get("RESTARTS_SEED", "1"))
PROGRAMS = ["program0", "program1"]
AGENTS = ["agent0", "agent1", "agent2"]

LATE_LEAVE_CYCLES = 1.5  # until then, a leave may still be that of the name's previous process
WAIT_CYCLES_MAX = 180  # for a turn


class Group:
    """The running process of each name, and when each process has started and was stopped."""

    def __init__(self, mixed: Mixed, seed: int) -> None:
        self.mixed, self.world, self.cycle = mixed, mixed.world, mixed.world.timing.cycle
        self.random = random.Random(seed)
        self.running: dict[str, Node] = {}
        self.started: dict[Node, float] = {}
        self.stopped: dict[Node, float] = {}

    def start_agent(self, name: str) -> Node:
        state = self.world.dir / f"state-{name}"
        state.mkdir(exist_ok=True)
        return self.mixed.actord(name, 0, "--profile", "minimal", prefix=["env", f"STATE_DIRECTORY={state}"])

    def start_program(self, name: str) -> Node:
        world = self.world
        command = [str(MEMBER), name, world.urls.get(name, world.url), "actor", "g", "0", str(self.cycle),
                   str(world.timing.gap), "5", "minimal"]
        self.mixed.ours.append(world.spawn(name, command, stdin=subprocess.PIPE))
        return self.mixed.ours[-1]

    def start(self, name: str) -> None:
        starter: Callable[[str], Node] = self.mixed.python
        if name not in PYTHONS:
            starter = self.start_agent if name in AGENTS else self.start_program
        self.running[name] = starter(name)
        self.started[self.running[name]] = now()

    def stop(self, name: str) -> None:
        node = self.running.pop(name)
        self.stopped[node] = now()
        if self.random.random() < 0.5:
            node.kill()
        else:
            node.terminate()
            node.wait(10)
            node.ended_at = now()

    def restart(self, names: list[str]) -> None:
        """Stops those that run, and starts all. The steps of different names are interleaved at random."""
        steps = [*names, *(name for name in names if name in self.running)]
        self.random.shuffle(steps)
        for name in steps:
            if name in self.running:
                self.stop(name)
            else:
                self.start(name)
            time.sleep(self.random.choice((0.01, 0.3, 3)) * self.random.random() * self.cycle)

    def run(self, seconds: float) -> None:
        names, end = [*PYTHONS, *PROGRAMS, *AGENTS], now() + seconds
        self.restart(names)
        while now() < end:
            time.sleep(min(self.random.choice((6, 30, 180)) * self.random.random() * self.cycle, seconds / 4))
            self.world.check_alive()
            self.restart(self.random.sample(names, self.random.choice((1, 1, 2, 4, len(names)))))

    def false_leaves(self) -> list[str]:
        """The leaves of members that were running."""
        found = []
        for leave in self.world.events("leave"):
            for node, started in self.started.items():
                is_running = started + LATE_LEAVE_CYCLES * self.cycle < leave.mono < self.stopped.get(node, now())
                if is_running and node.name == leave["member"]:
                    found.append(f"{node.name} ({leave['reason']}, says {leave.node.name} "
                                 f"at {leave.mono - self.world.start:.0f} s)")
        return found

    def longest_wait(self, node: Node) -> float:
        """The longest time in which the process has had no turn."""
        tags = self.world.events("tag", node=node)
        stamps = [self.started[node], *(tag.mono for tag in tags), self.stopped.get(node, now())]
        return max(later - earlier for earlier, later in itertools.pairwise(stamps))


def run_and_check(mixed: Mixed, seconds: float) -> None:
    need(MEMBER, "make check TESTS=")
    world, group = mixed.world, Group(mixed, SEED)
    group.run(seconds)
    mixed.await_all_tagged([group.running[name] for name in (*PYTHONS, *PROGRAMS)], after=now())

    waits = {node: group.longest_wait(node) for node in group.started if node.name not in AGENTS}
    slowest = max(waits, key=waits.__getitem__)
    turns = world.events("tag")
    world.note(f"seed {SEED}, {len(group.started)} starts; the agents took "
               f"{sum(turn.node.name in AGENTS for turn in turns)} of {len(turns)} turns; "
               f"{slowest.name} waited longest, {waits[slowest]:.0f} s")
    check(not group.false_leaves(), f"living members were reported as gone: {group.false_leaves()[:12]}")
    check(waits[slowest] <= WAIT_CYCLES_MAX * group.cycle, f"{slowest.name} had no turn for {waits[slowest]:.0f} s")


@case(seconds=SECONDS, timing=DEFAULTS, cpu_limit=120 + SECONDS / 20, slack=0.05)
def restarts_in_random_order(world: World) -> None:
    """Every Python node and every program gets turns, and no living member is reported as gone."""
    run_and_check(Mixed(world), SECONDS)


@case(seconds=300, timing=DEFAULTS)
def agents_leave_turns_to_python(world: World) -> None:
    """The README's agents take no turn beside a Python node, and return when it has ended."""
    mixed = Mixed(world)
    agents = [mixed.actord(name, 0, "--profile", "minimal") for name in AGENTS]
    python = mixed.python("python")
    mixed.await_all_tagged([python])
    turns = world.await_turns(10, after=now())
    check(all(turn.node is python for turn in turns[1:]), [turn.node.name for turn in turns])
    ended = python.kill()
    check(world.await_event("tag", 30, after=ended).mono - ended < 30, "the turns have paused for too long")
    mixed.await_all_tagged(agents, after=ended)
    mixed.check_wire()
