# SPDX-License-Identifier: MIT
"""An agent, a C program and a Python node come and go, and the event topic and the C callbacks report each change.
tests/install/systemd runs the long form, with the agent under systemd."""

import itertools
import json
from collections.abc import Callable
from typing import Protocol

from cases import case
from clock import check, now
from member_program import start_member
from mixed import MIXED, Mixed
from processes import Node
from world import World

GROUP = "default"  # that of the C program


class Subject(Protocol):
    """A member that is started, stopped and killed."""

    name: str

    def start(self) -> None: ...

    def stop(self) -> None: ...

    def kill(self) -> None: ...


class Plain:
    """A process of the world."""

    def __init__(self, name: str, spawn: Callable[[str], Node]) -> None:
        self.name, self.spawn = name, spawn

    def start(self) -> None:
        self.node = self.spawn(self.name)

    def stop(self) -> None:
        self.node.terminate()
        check(self.node.wait(5) == 0, f"{self.name} has ended with status {self.node.process.returncode}")

    def kill(self) -> None:
        self.node.kill()


class Observers:
    """A subscriber of the event topic, and a C program that stays."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.tap = world.tap(f"actor/{GROUP}/event/#")
        self.program = start_member(world, "observer")
        self.slowest: dict[str, float] = {}

    def on_topic(self, member: str) -> list[str]:
        """Without the repeats of doc/events.md: a known identifier, or the state that the member already has."""
        events = [json.loads(heard.payload) for heard in list(self.tap.heard)]
        kinds = {event["id"]: event["event"] for event in events
                 if event["event"] in ("join", "leave") and event["member"] == member}
        return [kind for kind, _ in itertools.groupby(kinds.values())]

    def in_callbacks(self, member: str) -> list[str]:
        lines = (f"join: {member}", f"leave: {member}")
        return [line.split(":")[0] for line in list(self.program.log) if line in lines]

    def expect(self, subject: Subject, action: str, *kinds: str) -> None:
        """Both observers report exactly these changes after the action."""
        views = {"the topic": self.on_topic, "the callbacks": self.in_callbacks}
        before = {where: len(view(subject.name)) for where, view in views.items()}
        start = now()
        getattr(subject, action)()
        for where, view in views.items():
            def news(view: Callable[[str], list[str]] = view, count: int = before[where]) -> list[str]:
                return view(subject.name)[count:]

            what = f"{' and '.join(kinds)} in {where} after the {action} of {subject.name}"
            self.world.wait(what, 20 * self.world.timing.cycle, lambda: len(news()) >= len(kinds))
            check(news() == list(kinds), f"{news()} instead of {what}")
        label = f"{action} {subject.name}"
        self.slowest[label] = max(self.slowest.get(label, 0), now() - start)

    def summary(self) -> str:
        return "slowest reports: " + ", ".join(f"{label} {seconds:.1f} s" for label, seconds in self.slowest.items())

    def cycle(self, subject: Subject, rounds: int) -> None:
        """The subject runs before and after."""
        for _ in range(rounds):
            for end in ("stop", "kill"):
                self.expect(subject, end, "leave")
                self.expect(subject, "start", "join")


def play(mixed: Mixed, agent: Subject, rounds: int, *options: str) -> Observers:
    """`agent` is at first the only agent. A second one, with these options, reports that agent's own changes."""
    world = mixed.world
    world.overlap_allowed = float("inf")  # other cases judge the turns of Python nodes
    program = Plain("program", lambda name: start_member(world, name))
    python = Plain("python", lambda name: mixed.python(name, 0, "--config-version", "1"))
    agent.start()
    observers = Observers(world)
    world.wait("join of the observer", 20,
               lambda: observers.on_topic("observer") and observers.in_callbacks(agent.name))
    for subject in (program, python):
        observers.expect(subject, "start", "join")
    observers.cycle(program, rounds)
    observers.cycle(python, rounds)
    second = Plain("second", lambda name: mixed.actord(name, 0, "--params-version", "1", *options))
    observers.expect(second, "start", "join")
    world.wait("join of the agent at the second", 20,
               lambda: any(event["member"] == agent.name for event in world.events("join", node=second.node)))
    # In its first gap the second agent trusts no receipt, and may repeat changes under new identifiers.
    world.await_turns(2, after=now())
    observers.cycle(agent, rounds)
    for member in (program.name, agent.name):
        joins = observers.in_callbacks(member).count("join")
        check(joins == 2 * rounds + 1, f"{joins} joins of {member} in {rounds} rounds")
    return observers


@case(seconds=40, timing=MIXED, long_lease=True)
def event_topic_reports_each_change(world: World) -> None:
    """Each of the three is stopped and killed once, on a broker."""
    mixed = Mixed(world, group=GROUP)
    play(mixed, Plain("agent", lambda name: mixed.actord(name, 0, "--params-version", "1")), 1)
