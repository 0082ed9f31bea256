# SPDX-License-Identifier: MIT
"""Two voters with a witness, and their roles and verdicts."""

from typing import Sequence

from ctl import ask
from processes import Node
from world import World

WAIT = 5.0  # seconds after its start in which an agent does not vote
PAIR = ("--voters", "a", "--voters", "b")


def causes(node: Node) -> set[str]:
    """On loopback the witness is always on a voter's host."""
    voting = ask(node, "-g", "g", "status").get("voting", {})
    return {cause["code"] for cause in voting.get("causes", ())} - {"witness-on-voter"}


def await_causes(world: World, nodes: Sequence[Node], *codes: str, seconds: float = 3 * WAIT) -> None:
    world.wait(f"the causes {codes}", seconds, lambda: all(causes(node) == set(codes) for node in nodes))


def await_roles(world: World, nodes: Sequence[Node]) -> tuple[Node, Node]:
    """The leader and its peer, once the pair is fully redundant."""
    world.await_event("steady", 2 * WAIT)
    await_causes(world, nodes)
    leader = world.events("steady")[-1].node
    return leader, next(node for node in nodes if node is not leader)


def await_renewal_beyond_lease(world: World, leader: Node, since: float) -> None:
    world.await_event("steady", 3 * world.timing.gap, after=since + 2 * world.timing.gap, node=leader)
    world.check_unless_stalled(not world.events("unsteady", since, leader), "the role was interrupted", since)
