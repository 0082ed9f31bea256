# SPDX-License-Identifier: MIT
"""Real stations and agents of this build and of the previous release share a group. Needs MIXED=yes."""

import os

import api
from cases import case
from previous import previous_actord
from processes import ACTORD
from subscriber import Subscriber, stored_agent
from world import TOLERANT


def mixed_stations(world):
    """Under a publisher of either release, stations of both join and leave once, and both agents list them alike."""
    world.start_broker()
    topic, programs = Subscriber(world, stations=True), {"old": previous_actord(), "new": ACTORD}

    def start_keeper(name):
        return stored_agent(world, name, "--stations", "--leave-after", "0", program=programs[name])

    def await_both(state):
        world.wait(f"four stations {state} on each agent", 20, lambda: all(
            api.ask(agent.socket, "/v1/groups/g/stations")[1]["counts"][state] == 4 for agent in agents.values()))

    agents = {name: start_keeper(name) for name in programs}
    for _ in programs:
        stations = [world.node(f"{name}-{profile}", "--profile", profile, "--keepalive", "5", program=program)
                    for name, program in programs.items() for profile in ("station", "quiet")]
        topic.expect("join", [station.name for station in stations], 20)
        await_both("online")
        for station in stations:
            station.kill()
        publisher = topic.expect("leave", [station.name for station in stations], 20)[0]["node"]
        await_both("offline")
        agents[publisher].kill()
        tap = world.tap("actor/g/register")
        world.wait("another publisher", 20, lambda tap=tap: any(b'"publishes":true' in m.payload for m in tap.heard))
        agents[publisher] = start_keeper(publisher)
    await_both("offline")
    topic.expect_nothing()


if os.environ.get("MIXED") == "yes":
    case(seconds=30, timing=TOLERANT, long_lease=True)(mixed_stations)
