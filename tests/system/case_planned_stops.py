# SPDX-License-Identifier: MIT
"""A planned stop is recorded with its own cause, and never as a failure."""

from cases import case
from clock import check, now, wait_until
from ctl import ask, ctl
from incident_history import await_entry
from operated_group import Group
from world import STEADY, World, side_by_side

SLOW_S = 12  # longer than the verdict's delay
STOPS = ("move", "restart", "stop", "disabled", "agent-stopped", "runner-stopped")


def stop_slowly(world: World, cause: str, **how) -> None:
    group = Group(world, **how)
    leader, standby = group.agents[group.first], group.agents[group.second]
    earlier = {entry["id"] for entry in ask(standby, "history")}
    hangs = world.dir / f"{group.first}.stop.hangs"
    hangs.touch()
    if cause == "agent-stopped":
        leader.terminate()
    elif cause == "runner-stopped":
        group.runners[group.first].terminate()
    else:
        ctl(leader, "disable" if cause == "disabled" else cause, "--timeout", "3")
    world.wait("the stop", 10, (world.dir / f"{group.first}.stop.waits").exists)
    wait_until(now() + SLOW_S)
    hangs.unlink()
    if cause == "stop":
        group.order(group.second, "start")
    world.wait("the start", 20, lambda: any(line.endswith("start") for line in group.log()))
    await_entry(world, standby, cause=cause, sent=True)
    world.wait("the verdict", 20, lambda: ctl(standby, "check").returncode < 2)
    causes = {entry["cause"] for entry in ask(standby, "history") if entry["id"] not in earlier}
    check(causes <= {cause, "start", "redundancy-lost", "redundancy-restored"}, ctl(standby, "history").stdout)


@case(seconds=30, timing=STEADY)
def planned_stop_of_a_service_is_no_failure(world: World) -> None:
    """Each kind of stop takes longer than the verdict waits."""
    side_by_side(world, len(STOPS), lambda inner: stop_slowly(inner, STOPS[world.inners.index(inner)]))


@case(seconds=30, timing=STEADY)
def planned_stop_of_a_command_is_no_failure(world: World) -> None:
    """The same with `actorctl run`."""
    side_by_side(world, len(STOPS), lambda inner: stop_slowly(inner, STOPS[world.inners.index(inner)], runs=True))


@case(seconds=20, timing=STEADY)
def planned_stop_hides_no_failed_start(world: World) -> None:
    """A service that does not come back after a move has failed, although the role never comes to rest."""
    group = Group(world)
    for name in "ab":
        (world.dir / f"{name}.start").touch()
    ctl(group.agents[group.first], "move", "--timeout", "3")
    await_entry(world, group.agents[group.first], cause="failed", sent=True)
