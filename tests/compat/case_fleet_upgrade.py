# SPDX-License-Identifier: MIT
"""A running fleet is upgraded from the previous release. Needs MIXED=yes."""

import json
import os

import api
from cases import case
from clock import check
from fleet_emulator import Fleet
from previous import previous_actord
from subscriber import Subscriber, read_state, stored_agent
from world import TOLERANT

# What the previous release's doc/acl/stations.acl requires for agents. Its optional lines, such as the one that lets
# them read the state topics, are left out.
READ_WRITE = ("g", "g/@", "g/leader", "g/steady", "g/roster", "@/+", "g/station/+", "g/register")
WRITE = ("g/event/#", "g/members", "g/incident", "g/verdict/+", "g/state/+")
ACL = "\n".join(["topic readwrite #", "user agent", "topic read +/status",
                 *(f"topic readwrite actor/{topic}" for topic in READ_WRITE),
                 *(f"topic write actor/{topic}" for topic in WRITE), ""])
OPTIONS = ("--watch", "+/status", "--leave-after", "2", "--user", "agent")


def mixed_fleet_is_upgraded(world):
    """One agent after the other is replaced under the old ACL. Each real change appears once, and nothing else."""
    (world.dir / "acl").write_text(ACL)
    world.start_broker("allow_anonymous true", f"acl_file {world.dir}/acl")
    topic, members = Subscriber(world, stations=True), Subscriber(world)
    agents = {name: stored_agent(world, name, *OPTIONS, program=previous_actord()) for name in "ab"}
    world.node("m", "--topics", "none", program=previous_actord())
    members.expect("join", "abm", 20)
    fleet = Fleet([world.broker.port], 20, 3)
    world.stack.callback(fleet.close)
    topic.tap.publish("plug/status", b"online", retain=True)
    topic.expect("join", [*fleet.apply("start"), "plug"], 30)
    sleeper, *victims = fleet.stations
    fleet.apply("sleep", [sleeper], 3600)
    read_state(world, sleeper.name, "asleep")
    dead = []

    def lose_station(how):
        dead.append(victims.pop())
        topic.expect("leave", fleet.apply(how, dead[-1:]), 30)
        read_state(world, dead[-1].name, "offline")
        counts = {"online": len(victims) + 1, "asleep": 1, "offline": len(dead)}
        world.wait(f"{counts} on both agents", 15, lambda: all(
            counts.items() <= api.ask(agent.socket, "/v1/groups/g/stations")[1]["counts"].items()
            for agent in agents.values()))

    lose_station("crash")
    for name, fault in zip("ab", ("crash", "freeze"), strict=True):
        agents[name].terminate()
        agents[name].wait(15)
        agents[name] = stored_agent(world, name, *OPTIONS)
        lose_station(fault)
    topic.expect("join", fleet.apply("start", dead))
    check(all(event["member"] in agents for event in members.collect()), f"the member has {members.waiting}")
    for agent in agents.values():
        verdict = json.dumps(api.ask(agent.socket, "/v1/groups/g")[1]["verdict"])
        check(not any(code in verdict for code in ("changes-stuck", "stations-unheard", "agents-differ")), verdict)


if os.environ.get("MIXED") == "yes":
    case(seconds=35, timing=TOLERANT, long_lease=True)(mixed_fleet_is_upgraded)
