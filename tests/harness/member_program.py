# SPDX-License-Identifier: MIT
"""examples/member/member.c and listener.c as processes of a world."""

from ctl import ctl
from processes import ACTORD, Node
from world import World

MEMBER = ACTORD.parent / "examples/member/member"


def start_member(world: World, name: str) -> Node:
    """Its lines are in `log`. Its group is "default"."""
    return world.spawn(name, [*world.places.get(name, ()), str(MEMBER), name, world.urls.get(name, world.url)])


def start_listener(world: World, name: str, kind: str = "member", group: str = "g") -> Node:
    url = world.urls.get(name, world.url)
    program = ACTORD.parent / "tests/system/listener"
    return world.spawn(name, [*world.places.get(name, ()), str(program), name, url, kind, group])


def await_leader(world: World, listener: Node, name: str) -> None:
    world.wait(f"leader {name} on {listener.name}", 12, lambda: listener.log[-1:] == [f"leader: {name}"])


def await_verdict(world: World, agent: Node, text: str) -> None:
    world.wait(f"verdict {text!r}", 10, lambda: ctl(agent, "check").stdout.split("|")[0].strip().endswith(text))
