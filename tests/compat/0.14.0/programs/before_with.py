# SPDX-License-Identifier: MIT
"""Uses actors and links before `with`, or without it."""
import asyncio
import sys

from libasyncactor import Actor, Error, Link, Role, SetupEvent, TagEvent

TIMES = {"cycle": 3, "gap": 0.75}


def node(group: str) -> Actor:
    return Actor(sys.argv[1], group, name="a", **TIMES)


async def first_setup(actor: Actor) -> str:
    async for event in actor:
        if isinstance(event, SetupEvent):
            return event.group
    return ""


actor = node("configured")
print(actor.may_act(Role.TURN), actor.role == Role.NONE, actor.link.is_up, actor.link.name)
print(actor.leader, actor.steady_leader, actor.index, actor.members, actor.params.gap, actor.value)
actor.value = 7
actor.disable()
actor.enable()
actor.away(0)
actor.drained()
try:
    actor.hand_over("b")
except Error as error:
    print("hand-over:", error.code)
with actor:
    print("value of the turn:", next(event.value for event in actor if isinstance(event, TagEvent)))

actor = node("iterated")
print(next(event.group for event in actor if isinstance(event, SetupEvent)))
actor.close()

actor = node("awaited")
print(asyncio.run(first_setup(actor)))
actor.close()

link = Link(sys.argv[1], name="b")
first = Actor(link, "first", **TIMES)
print(link.name, first.members)
Actor(link, "second", **TIMES).value = "ready"
setups = (event.group for event in link if isinstance(event, SetupEvent))
print(sorted([next(setups), next(setups)]))
link.close()
