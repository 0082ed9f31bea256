# SPDX-License-Identifier: MIT
"""Agents whose runners keep one service running."""

import os
import signal

from case_strict import LONG_ELECTION, members
from clock import check
from ctl import Runner, ask, ctl, start_agent
from processes import Node
from world import World

# Arguments: the log, the node, and the seconds that it needs after SIGTERM. SIGUSR1 crashes it.
SERVICE = """
note() { read -r at _ </proc/uptime; echo "$1 $node $at $$" >>"$log"; }
log=$1 node=$2
trap 'sleep $3; note stop; exit 0' TERM
trap 'note stop; exit 1' USR1
note start
while :; do sleep 600 & wait; done
"""


class Service:
    """One service of a group, which logs its starts and stops in their order."""

    def __init__(self, world: World, name: str = "service") -> None:
        self.world, self.log = world, world.dir / f"{name}.log"
        self.log.touch()
        self.runners: dict[str, Runner] = {}

    def run(self, node: Node, *options: str, stop: float = 0.0) -> None:
        """Returns when the agent knows of the runner."""
        before = ask(node, "status")["groups"][0]["runners"]
        command = ["sh", "-c", SERVICE, "sh", str(self.log), node.name, str(stop)]
        self.runners[node.name] = Runner(self.world, node, "--grace", "20", *options, "--", *command)
        self.world.wait("registration", 5, lambda: ask(node, "status")["groups"][0]["runners"] > before)

    def lines(self) -> list[list[str]]:
        return [line.split() for line in self.log.read_text().split("\n")[:-1]]

    def history(self) -> list[str]:
        return [f"{what} {node}" for what, node, *_ in self.lines()]

    def await_history(self, *wanted: str) -> None:
        self.world.wait(f"{wanted}", 10, lambda: len(self.history()) >= len(wanted))
        check(self.history() == list(wanted), self.history())

    def await_move(self, old: Node) -> None:
        self.world.wait("a second start", 10, lambda: len(self.history()) >= 3)
        first, second, third = self.history()[:3]
        check((first, second) == (f"start {old.name}", f"stop {old.name}"), self.history())
        check(third.startswith("start") and third != first, self.history())

    def crash(self) -> None:
        os.kill(int(self.lines()[-1][3]), signal.SIGUSR1)


def await_leader(world: World, nodes: list[Node]) -> list[Node]:
    """The nodes with the leader first, once all know each other."""
    leader = world.await_event("steady", 10).node
    world.await_event("settled", 20, node=leader)
    return sorted(nodes, key=lambda node: node is not leader)


def group(world: World, names: str = "ab", *options: str) -> list[Node]:
    return await_leader(world, [start_agent(world, name, *options) for name in names])


def strict_group(world: World, *options: str) -> list[Node]:
    nodes = members(world, "abc", *options, election=LONG_ELECTION)
    leader = world.await_event("steady", 10).node
    return sorted(nodes, key=lambda node: node is not leader)


def serve(world: World, nodes: list[Node], stop: float = 0.0, name: str = "service") -> Service:
    service = Service(world, name)
    for node in nodes:
        service.run(node, stop=stop)
    service.await_history(f"start {nodes[0].name}")
    return service


def hand_over(world: World, old: Node, new: Node) -> None:
    """Asks again while the announcement of the new node's runner is on its way."""
    world.wait("a hand-over", 10, lambda: "no waiting runner" not in ctl(old, "handover", "--steady", new.name).stderr)
