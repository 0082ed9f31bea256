# SPDX-License-Identifier: MIT
"""Set-ups in which the job would run nowhere. Each gets one message with its remedy."""

import re
import signal

from case_listeners import await_leader
from case_sensor import MINIMAL, await_poller, check_keeps_polling, start_sensor
from cases import case
from clock import check, check_duration, now, wait_until
from ctl import start_agent
from member_program import start_listener
from processes import Node
from world import DEFAULTS, World


def warnings_of(program: Node) -> list[str]:
    return [line for line in list(program.log) if line.startswith("libasyncactor: ")]


def check_told_once(program: Node, pattern: str) -> None:
    warnings = warnings_of(program)
    check(len(warnings) == 1 and re.search(pattern, warnings[0]), f"{program.name} has logged {warnings}")


@case(seconds=60, timing=DEFAULTS)
def second_copy_of_the_example_exits(world: World) -> None:
    """The second copy names the cause and fails, and the first goes on."""
    world.start_broker()
    first = start_sensor(world, "a")
    await_poller(world, [first])
    standby = start_sensor(world, "b")
    second = start_sensor(world, "a")
    second.may_end = True
    check(second.wait(5) == 1, f"the second copy has ended with {second.process.returncode}")
    check(second.log[-1].startswith("ended: another process already uses the node name a"), second.log)
    check_keeps_polling(world, first, standby, 20)


@case(seconds=60, timing=DEFAULTS)
def second_copy_that_stays_hides_no_crash(world: World) -> None:
    """A program without the callback `ended` runs on, but the first copy's crash still shows at once."""
    world.start_broker()
    agent, first = start_agent(world, "x", *MINIMAL), start_listener(world, "a")
    world.await_event("join", 10)
    wait_until(now() + 15)
    second = start_listener(world, "a")
    world.await_word(second, "another process already uses the node name a")
    wait_until(now() + 20)
    check(not world.events("leave"), "the second copy has caused a leave")
    killed = first.kill()
    left = world.await_event("leave", 10, killed, agent)
    check_duration(left.mono - killed, 6, f"the crash has shown after {left.mono - killed:.1f} s")
    second.terminate()
    check(second.wait(3) == 0, f"actor_leave() has failed: {second.log}")


@case(seconds=70, timing=DEFAULTS)
def program_with_a_lease_is_told_to_ask(world: World) -> None:
    """Only a program that has set a lease, may lead and has not asked is told, and only beside an agent that leads."""
    world.start_broker()
    start_agent(world, "x", "--never=false")
    world.await_event("steady", 15)
    forgetful, asking = start_listener(world, "a", "leased"), start_listener(world, "b", "leased")
    others = [asking, start_listener(world, "c", "watching"), start_listener(world, "d", "competing"),
              start_listener(world, "e", "leased", "alone")]
    await_leader(world, asking, "x")
    asking.send(signal.SIGUSR1)
    wait_until(now() + DEFAULTS.cycle)
    check(not warnings_of(forgetful), f"the warning has come early: {forgetful.log}")
    wait_until(now() + 4 * DEFAULTS.cycle)
    check_told_once(forgetful, r"the agent x leads.* call actor_may_act\(\)")
    check(not any(map(warnings_of, others)), [program.log for program in others])


@case(seconds=60, timing=DEFAULTS)
def action_that_never_fits_names_its_limit(world: World) -> None:
    """An action of 6 s exceeds the keepalive, and a lease of 3 s. Under `minimal` it fits."""
    world.start_broker()
    leased, plain, minimal = (start_listener(world, kind, kind, kind) for kind in ("leased", "member", "minimal"))
    wait_until(now() + 1)
    for _ in range(4):
        for program in (leased, plain, minimal):
            program.send(signal.SIGUSR2)
        wait_until(now() + DEFAULTS.cycle)
    check_told_once(leased, "action of 6 s, which must fit into the lease of 3 s and the keepalive of 5 s")
    check_told_once(plain, "action of 6 s, which must fit into the keepalive of 5 s .*shorter steps")
    check("may act: 1" in minimal.log and not warnings_of(minimal), minimal.log)


@case(seconds=70, timing=DEFAULTS)
def blocking_callback_is_named(world: World) -> None:
    """The warning names the callback, once. A process that is frozen outside of one gets the general warning."""
    world.start_broker()
    blocking, frozen = start_listener(world, "a", "blocking"), start_listener(world, "b", "leased", "other")
    wait_until(now() + 5 * DEFAULTS.cycle)
    about_timers = [line for line in warnings_of(blocking) if "callback" in line or "overloaded" in line]
    check(len(about_timers) == 1 and "a callback has blocked for 5.0 s" in about_timers[0], blocking.log)
    wait_until(frozen.freeze() + 5)
    frozen.thaw()
    world.await_word(frozen, "suspended or overloaded")


@case(seconds=500, timing=DEFAULTS)
def minimal_program_that_has_asked_reconnects_at_once(world: World) -> None:
    """That holds for a broker that is down at the start, and after a later outage."""
    broker = world.start_broker()
    broker.kill()
    worker = start_listener(world, "a", "minimal")
    wait_until(now() + 1)
    worker.send(signal.SIGUSR1)
    for outage in (170, 200):
        wait_until(now() + outage)
        count, back = len(broker.connections("a")), broker.start()
        world.wait("a connection", 2, lambda count=count: len(broker.connections("a")) > count)
        check_duration(now() - back, 2, f"the program has connected after {now() - back:.1f} s")
        wait_until(now() + 15)
        broker.kill()
