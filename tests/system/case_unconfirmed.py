# SPDX-License-Identifier: MIT
"""The field `unconfirmed`, on which the status page bases its all-clear."""

import api
from cases import case
from clock import check, now
from proxy import Proxy
from subscriber import stored_agent
from world import DEFAULTS, World

SOON_S = 30  # a turn of each member would take minutes


def await_confirmation(world: World, agent, total: int) -> None:
    def is_confirmed() -> bool:
        group = api.ask(agent.socket, "/v1/groups/g")[1]
        return group["names"]["online"] == total and not {"outdated", "unconfirmed"} & set(group)

    begin = now()
    world.wait("the confirmation", 300, is_confirmed)
    check(now() - begin < SOON_S, f"the members are confirmed only after {now() - begin:.0f} s")
    world.note(f"{now() - begin:.1f} s")


@case(seconds=10, timing=DEFAULTS, partitioned=True)
def quiet_members_are_confirmed_soon(world: World) -> None:
    """After its reconnection or restart, an agent does not wait for the turn of each member."""
    proxy = Proxy(world.start_broker().port)
    world.stack.callback(proxy.close)
    world.urls["a"] = proxy.url
    others = [world.node(f"m{number}", "--profile", "minimal") for number in range(12)]
    agent = stored_agent(world, "a", "--profile", "minimal")
    world.wait("all members", 120, lambda: len(world.events("join", node=agent)) >= len(others))
    await_confirmation(world, agent, len(others) + 1)

    begin = now()
    for pair in list(proxy.pairs):
        pair.close()
    world.await_event("link-up", 60, after=begin, node=agent)
    check("unconfirmed" in api.ask(agent.socket, "/v1/groups/g")[1], "the agent has no doubt after its return")
    await_confirmation(world, agent, len(others) + 1)

    agent.terminate()
    agent.wait(20)
    await_confirmation(world, stored_agent(world, "a", "--profile", "minimal"), len(others) + 1)


@case(seconds=10, timing=DEFAULTS, partitioned=True)
def frozen_broker_ends_the_confirmation(world: World) -> None:
    """A minimal agent keeps its link to a frozen broker for minutes, but soon doubts its members."""
    broker = world.start_broker()
    agent = stored_agent(world, "a", "--profile", "minimal")
    world.node("b", "--profile", "minimal")
    world.await_event("join", 20, node=agent)
    await_confirmation(world, agent, 2)

    def doubt() -> str:
        return api.ask(agent.socket, "/v1/groups/g")[1].get("unconfirmed", "")

    begin = now()
    world.wait("four healthy cycles", 60, lambda: doubt() or now() - begin > 4 * DEFAULTS.cycle)
    check(not doubt(), doubt())

    broker.freeze()
    check("received nothing" in world.wait("the doubt", 16, doubt), doubt())
    check(not world.events("link-down", node=agent), "the link has gone down first")
    broker.thaw()
    await_confirmation(world, agent, 2)
