# SPDX-License-Identifier: MIT
"""Many real stations. With STATIONS=N, there are so many, and they have the default cycle."""

from cases import case
from clock import check, check_duration, now
from station_crowd import COUNT, TIMING, Crowd
from world import TURN, World


@case(seconds=15, timing=TIMING, long_lease=True)
def stations_start_at_once(world: World) -> None:
    """All are on the topic within 20 s, and none reconnects."""
    crowd = Crowd(world)
    check_duration(crowd.seconds, 20, f"the last station has joined after {crowd.seconds:.1f} s")
    world.await_turns(3, now())
    crowd.check_one_connection_each()
    check(not world.events(("link-down", "beacons-lost")), "a station has lost its link or the beacons")
    check(len(crowd.changes()) == COUNT, crowd.changes()[COUNT:])
    world.note(f"{COUNT} stations on the topic after {crowd.seconds:.1f} s")


def await_only_holder(world, after):
    turn = world.await_event("tag", 6 * TIMING.cycle, after)
    check_duration(turn.mono - after, 6 * TIMING.cycle, f"the turn was vacant for {turn.mono - after:.1f} s")
    holders = {event.node.name for event in world.await_turns(3, after)}
    world.check_unless_stalled(holders == {turn.node.name}, f"{holders} have held the turn", after)
    world.note(f"{turn.node.name} after {(turn.mono - after) / TIMING.cycle:.1f} cycles")
    return turn.node


@case(seconds=70, timing=TIMING, long_lease=True)
def stations_elect_one_without_agents(world: World) -> None:
    """One takes the turn within six cycles, is replaced when it dies, and steps back for an agent. The only event
    is the leave of the dead one."""
    crowd = Crowd(world, "--keepalive", str(2 * TIMING.cycle))
    stopped = crowd.stop_agents()
    first = await_only_holder(world, stopped)
    second = await_only_holder(world, first.kill())
    agent = crowd.start_agent("b")  # the last to stop, whose register is complete
    relieved = world.await_event("tag", 3 * TIMING.cycle, node=agent).mono
    world.wait("leave of the dead station", 8 * TIMING.cycle, lambda: crowd.changes(stopped))
    world.await_turns(2, now())
    check({event.node for event in world.events(TURN, relieved)} == {agent}, "a station still takes turns")
    check(second.said("steps back"), second.log)
    check(crowd.changes(stopped) == [("leave", first.name)], [heard.payload for heard in crowd.tap.heard[-20:]])
    world.note(f"{len(world.broker.connections('s')) - COUNT} of {COUNT} stepped in")
