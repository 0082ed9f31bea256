# SPDX-License-Identifier: MIT
"""Which members announce a use for the turn, and which agents leave it to them (rule S10)."""
import json
from typing import Sequence

import api
from cases import case
from clock import check, now
from ctl import Runner, ctl, start_agent
from processes import ACTORD, Node
from reloading import Agent
from world import DEFAULTS, World

LISTENER = ACTORD.parent / "tests" / "system" / "listener"
MINIMAL = ("--profile", "minimal")
TAG_HOOK = ("--on", "tag=true")


def check_takers(world: World, takers: Sequence[Node], others: Sequence[Node]) -> None:
    """Once the group has settled, each of the takers gets turns, and none of the others."""
    # The others withhold their values from the start of a taker's turn, and the next turn may be planned by then.
    world.await_all_tagged(takers, now())
    world.await_turns(2, now())

    began = now()
    world.await_all_tagged(takers, began)
    world.await_turns(6, began)
    wasted = [node.name for node in others if world.events("tag", began, node)]
    check(not wasted, f"{wasted} took turns")


@case(seconds=40)
def turn_use_of_settings(world: World) -> None:
    """Beside an agent with a hook on `tag`, only minimal agents that need no turns for anything take none."""
    world.start_broker()
    spare = [world.node("plain", *MINIMAL), world.node("mute", *MINIMAL, "--topics", "none"),
             world.node("logs", *MINIMAL, "--on", "*=true")]
    kept = [world.node("topics", *MINIMAL, "--topics", "group"), world.node("job", *MINIMAL, "--on", "steady=true"),
            world.node("default", "--never", "--topics", "members")]
    world.await_all_tagged(spare)
    check_takers(world, [*kept, world.node("hook", *MINIMAL, *TAG_HOOK)], spare)
    check(not world.events("leave"), "a member has left")


@case(seconds=50)
def turn_use_of_clients(world: World) -> None:
    """An agent returns to the turns after `GET /leader`, `is-leader --turn` and `run --turn`, but not after other
    requests. Agents without turns are listed as ready."""
    world.start_broker()
    route, query, runner, idle = agents = [start_agent(world, name, *MINIMAL) for name in "abcd"]
    check_takers(world, [world.node("hook", *MINIMAL, *TAG_HOOK)], agents)
    members = api.ask(idle.socket, "/v1/groups/g")[1]["members"]
    check([member["ready"] for member in members] == [True] * 4, members)

    api.ask(route.socket, "/leader")
    ctl(query, "is-leader", "--turn")
    ctl(idle, "is-leader")
    Runner(world, runner, "--turn", "--", "sleep", "1000")
    check_takers(world, [route, query, runner], [idle])


@case(seconds=30)
def turn_use_across_reloads(world: World) -> None:
    """A client's request outlasts a reload that rejoins the group, and a hook counts until a reload removes it."""
    world.start_broker()
    user = Agent(world, {"profile": "minimal"}, "user")
    api.ask(user.socket, "/leader")
    user.reload({"takeover": "slot"}, left=["g"])
    agent = Agent(world, {"profile": "minimal"})
    agent.reload({"on": '{ event = untag  exec = { "true" } }'})
    check_takers(world, [user.node, agent.node], [])
    agent.reload({})
    check_takers(world, [user.node], [agent.node])


@case(seconds=5, timing=DEFAULTS)
def turn_use_of_programs(world: World) -> None:
    """A program of actor_join() announces a use for the turn only if it has the callback."""
    world.start_broker()
    tap = world.tap("actor/@/+")
    for kind in ("turns", "minimal"):
        world.spawn(kind, [str(LISTENER), kind, world.url, kind])
    for kind, expected in (("turns", True), ("minimal", None)):
        records = world.wait(f"record of {kind}", 5, lambda topic=f"actor/@/{kind}": tap.on(topic))
        check(json.loads(records[0].payload).get("turns") is expected, records[0].payload)
