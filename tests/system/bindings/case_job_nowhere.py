# SPDX-License-Identifier: MIT
"""Mistakes after which a Python program's job would run nowhere."""

import manual
from cases import case
from clock import check, now
from programs import program, start
from world import DEFAULTS, World

TAKEN = "Error: another process in the group default already uses the node name a; give each process a unique name"


@case(seconds=30)
def taken_name_raises(world: World) -> None:
    """Each way of waiting ends with the cause, and the actor has closed its link."""
    world.start_broker()
    first = program(world, "first", "actor = Actor(URL, name='a', **QUICK).start()")
    first.expect("actor.leadership(10).__enter__().epoch > 0", True)
    second = program(world, "second", "copy = lambda: Actor(URL, name='a', **QUICK).start()")
    second.send("actor = copy()")
    second.expect_error("actor.leadership().__enter__()", TAKEN)
    second.until("not actor.link.is_up")

    second.send("events = []")
    second.expect_error("[events.append(type(event).__name__) for event in copy()]", TAKEN)
    second.expect("events.count('NameTakenEvent')", 1)
    second.send("async def read(): return [event async for event in copy()]")
    second.expect_error("asyncio.run(read())", TAKEN)
    second.expect_error("copy().run_shards(2, lambda shard: shard.sleep())", TAKEN)
    first.expect("actor.may_act(Role.STEADY)", True)


@case(seconds=20)
def taken_name_leaves_a_shared_link_open(world: World) -> None:
    """The link's other group goes on."""
    world.start_broker()
    first = program(world, "first", "actor = Actor(URL, name='a', **QUICK).start()")
    first.expect("actor.leadership(10).__enter__().epoch > 0", True)
    second = program(world, "second", """
        link = Link(URL, name="a")
        taken, other = Actor(link, **QUICK), Actor(link, "other", **QUICK)
        link.start()""")
    second.expect_error("taken.leadership().__enter__()", TAKEN)
    second.expect("other.leadership(10).__enter__().epoch > 0", True)


@case(seconds=10)
def may_act_needs_a_role(world: World) -> None:
    """A call without a role raises, also while the node holds the turn."""
    one = program(world, "one", "actor = Actor(URL, never=True, **QUICK).start()")
    one.until("actor.may_act(Role.TURN)")
    for call in ("actor.may_act()", "actor.may_act(seconds=1)"):
        one.expect_error(call, "TypeError.*Role.STEADY.*Role.TURN")


@case(seconds=60, timing=DEFAULTS)
def stopped_example_has_left(world: World) -> None:
    """At SIGTERM, the examples of members leave in order, and exit with 0."""
    world.start_broker()
    agent = world.node("x", groups=("field", "reports"))
    for mark in ("python-leaves", "python-leader"):
        began = now()
        example = start(world, mark, manual.block(mark))
        world.await_event("join", 10, began, agent)
        world.wait("the example's first line", 30, lambda example=example: example.lines)
        stopped = example.terminate()
        check(example.wait(3) == 0, f"{mark} has ended with {example.process.returncode}")
        leave = world.await_event("leave", 5, stopped, agent)
        check(leave["reason"] == "left", f"{mark}: {leave.data}")
