# SPDX-License-Identifier: MIT
"""Members without work for the steady role, with listener.c as the program."""

import signal

from case_presence import check_said
from cases import case
from clock import check, now, wait_until
from ctl import ctl, start_agent
from member_program import await_leader, await_verdict, start_listener
from processes import ACTORD, Node, redirected
from proxy import Proxy
from world import DEFAULTS, World

LEASE = 3.0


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
    world.wait("the second program's record", 5, lambda: any(b'"groups":[]' in heard.payload for heard in tap.heard))
    world.wait("the first program's record again", 5, lambda: b"nightly" in tap.heard[-1].payload)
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


def calls_of(display: Node) -> list[str]:
    return [line[len("callback:") :].strip() for line in list(display.log) if line.startswith("callback:")]


def await_calls(world: World, display: Node, seconds: float, *names: str) -> None:
    since = now()
    world.wait(f"the calls {names}", seconds, lambda: len(calls_of(display)) >= len(names))
    check(calls_of(display) == list(names), display.log)
    world.check_unless_stalled(now() - since <= seconds, f"the last of {names} came after {now() - since:.1f} s", since)


def start_leader_and_display(world: World) -> tuple[Node, Node]:
    leader = start_agent(world, "x", "--profile", "minimal", "--never=false", "--lease", str(LEASE))
    display = start_listener(world, "a", "display")
    await_calls(world, display, 30, "x")
    return leader, display


@case(seconds=60, timing=DEFAULTS)
def callback_reports_the_end_of_a_lease(world: World) -> None:
    """A program that gets no event learns that a frozen leader's lease has ended. A healthy leader causes no call."""
    world.start_broker()
    leader, display = start_leader_and_display(world)
    # After this turn has begun, the display gets no event for most of a cycle.
    turn = world.await_event("tag", 4 * DEFAULTS.cycle, after=now() + DEFAULTS.cycle, node=leader)
    wait_until(turn.mono + 0.5)
    leader.send(signal.SIGSTOP)
    await_calls(world, display, LEASE + 0.5, "x", "")
    leader.send(signal.SIGCONT)
    await_calls(world, display, 20, "x", "", "x")


@case(seconds=40, timing=DEFAULTS)
def callback_reports_a_late_heartbeat(world: World) -> None:
    """A program that is cut off forgets the leader with its lease, and names it again at its next heartbeat."""
    proxy = Proxy(world.start_broker().port)
    world.stack.callback(proxy.close)
    world.urls["a"] = proxy.url
    _, display = start_leader_and_display(world)
    names = ["x"]
    for _ in range(3):
        wait_until(now() + LEASE)
        proxy.cut()
        names.append("")
        await_calls(world, display, LEASE + 0.5, *names)
        proxy.heal()
        names.append("x")
        await_calls(world, display, 1, *names)
