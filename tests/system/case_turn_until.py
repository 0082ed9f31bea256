# SPDX-License-Identifier: MIT
"""The turn's `until` where the keepalive is shorter than the cycle."""

from case_runner import Witness
from cases import case
from clock import check, now, wait_until
from ctl import Runner, ask, start_agent
from world import TURN, Timing, World, moves_until

KEEPALIVE = 2.0
BROKER_NOTICES = 1.5 * KEEPALIVE + 7  # mosquitto looks for silent clients every 5 s


@case(seconds=25)
def turn_until_frozen(world: World) -> None:
    """A command outlives several keepalives of a long turn. When its agent freezes, the command is
    dead before the next holder's starts."""
    world.timing = Timing(60.0, 0.8)
    world.start_broker()
    hook_log = world.dir / "hook.log"
    options = ("--keepalive", str(KEEPALIVE))
    first, old = start_agent(world, "a", *options, "--on", f"renew=touch {hook_log}"), Witness(world, "old")
    Runner(world, first, "--turn", *old.command)
    old.await_start()
    second, new = start_agent(world, "b", *options), Witness(world, "new")
    Runner(world, second, "--turn", *new.command)
    wait_until(now() + 2.5 * KEEPALIVE)
    world.check_unless_stalled(not old.times("term"), "the command was stopped during its turn")

    asked = ask(first, "status")["groups"][0]["until"]
    world.wait(f"event with the API's `until` {asked}", 1, lambda: any(
        abs(e["until"] - asked) < 0.002 for e in list(first.events) if e.kind in TURN))
    first.freeze()
    world.wait("the next command", BROKER_NOTICES + 5, lambda: new.times("start"))
    overlap = old.times("alive")[-1] - new.times("start")[0]
    check(overlap < 0, f"both commands ran for {overlap:.1f} s")

    reports = [event for event in first.events if event.kind in TURN]
    check(any(map(moves_until, reports)), "the turn was never extended")
    check(all(e["until"] - e.mono <= KEEPALIVE for e in reports), "an `until` is beyond the keepalive")
    check(not hook_log.exists(), "an extension ran the hook of a new turn")
