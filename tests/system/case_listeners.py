# SPDX-License-Identifier: MIT
"""Members without work for the steady role, with listener.c as the program."""

import signal

from case_presence import check_said
from cases import case
from clock import check, now, wait_until
from ctl import ctl, start_agent
from member_program import await_leader, await_verdict, start_listener
from processes import ACTORD, redirected
from world import DEFAULTS, World


@case(seconds=30, timing=DEFAULTS)
def listeners_give_way(world: World) -> None:
    """Listeners elect among themselves and give way to agents. They are no standbys until they ask for the role."""
    world.start_broker()
    a = start_listener(world, "a")
    await_leader(world, a, "a")
    b = start_listener(world, "b")
    await_leader(world, b, "a")
    x = start_agent(world, "x")
    await_leader(world, a, "x")
    await_verdict(world, x, "the steady leader is x")
    y = start_agent(world, "y", "--never=false")
    await_verdict(world, y, "1 standby can take over")
    x.kill()
    await_leader(world, b, "y")
    check(b.log == ["leader: a", "leader: x", "leader: y"], f"a listener has led beside an agent: {b.log}")
    b.send(signal.SIGUSR1)
    world.wait("hand-over to b", 10, lambda: ctl(y, "handover", "--steady", "b").returncode == 0)
    await_leader(world, a, "b")


@case(seconds=25, timing=DEFAULTS)
def listener_that_left_is_no_lost_standby(world: World) -> None:
    """A second program with the same name logs the cause, and the departure of the first leaves the verdict ok."""
    world.start_broker()
    agent, first = start_agent(world, "x"), start_listener(world, "a")
    await_leader(world, first, "x")
    await_verdict(world, agent, "the steady leader is x")
    second = start_listener(world, "a")
    world.await_word(second, "another process already uses the node name a")
    for listener in (first, second):
        listener.terminate()
    wait_until(world.await_event("leave", 5).mono + 1.5 * DEFAULTS.cycle)
    done = ctl(agent, "check")
    check(done.returncode == 0, done.stdout)


@case(seconds=10, timing=DEFAULTS)
def listener_without_name_is_no_member(world: World) -> None:
    """A program of the full API keeps its link when its name is taken, but not that name in the group."""
    world.start_broker()
    agent, first = start_agent(world, "x", groups=("nightly",)), start_listener(world, "a", group="nightly")
    world.await_event("steady", 15)
    joined = world.await_event("join", 5).mono
    tap = world.tap("actor/@/a")
    world.spawn("second", [*redirected(">/dev/null"), str(ACTORD.parent / "examples/singleton"), "a", world.url])
    world.wait("the second program's record", 5, lambda: tap.heard and b'"groups":[]' in tap.heard[-1].payload)
    first.terminate()
    first.wait(5)
    world.wait("restored record", 5, lambda: any(not heard.payload for heard in tap.heard) and tap.heard[-1].payload)
    check(b'"groups":[]' in tap.heard[-1].payload, "the record still names the group")
    check_said(world, [agent], "a", joined, "left")


@case(seconds=10)
def minimal_group_lacks_no_leader(world: World) -> None:
    """Under the minimal profile, the verdict misses no steady leader even while nobody holds the turn."""
    world.start_broker()
    agent = start_agent(world, "a", "--profile", "minimal", "--value", "null")
    await_verdict(world, agent, "without a steady leader")
    wait_until(now() + 8 * world.timing.cycle)
    check(not agent.said("no steady leader") and ctl(agent, "check").returncode == 0, agent.log)
