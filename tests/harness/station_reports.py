# SPDX-License-Identifier: MIT
"""An agent that keeps a register, and the reports that stations send to it."""

import json

import api
from subscriber import stored_agent


def start_keeper(world, *options, name="a", **how):
    """Returns an agent once it publishes."""
    tap = world.tap("actor/g/register")
    agent = stored_agent(world, name, "--stations", *options, **how)
    world.wait("a publisher", 15, lambda: any(b'"publishes":true' in heard.payload for heard in list(tap.heard)))
    return agent


def report(tap, name, **fields):
    tap.publish(f"actor/g/station/{name}", json.dumps(fields).encode())


def stations(agent, query=""):
    return api.ask(agent.socket, "/v1/groups/g/stations" + query)[1]


def await_cause(world, agent, code, seconds=20):
    world.wait(f"the cause {code}", seconds,
               lambda: code in json.dumps(api.ask(agent.socket, "/v1/groups/g")[1]["verdict"]))
