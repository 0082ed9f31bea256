# SPDX-License-Identifier: MIT
"""Stations beside a real Python node. With STATIONS=N, there are so many, and they have the default cycle."""

from cases import case
from clock import check, wait_until
from mixed import Mixed
from station_crowd import TIMING, Crowd
from world import World


@case(seconds=35, timing=TIMING, long_lease=True)
def python_node_keeps_stations_out(world: World) -> None:
    """When the agents stop, the Python node keeps the turn, and no station steps in."""
    crowd = Crowd(world)
    world.overlap_allowed = float("inf")  # other cases judge the turns of Python nodes
    python = Mixed(world).python("python")
    world.await_event(("ping", "tag"), 3 * TIMING.cycle, node=python)
    stopped = crowd.stop_agents()
    wait_until(stopped + 7 * TIMING.cycle)
    for station in crowd.stations:
        ping = world.await_event("ping", 2 * TIMING.cycle, stopped + 6 * TIMING.cycle, station)
        check(ping["leader"] == "python", ping.data)
    crowd.check_one_connection_each()
