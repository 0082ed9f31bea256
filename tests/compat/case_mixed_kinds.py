# SPDX-License-Identifier: MIT
"""Agents of two releases, the firmware core and an asyncactor node share a group. Needs MIXED=yes."""

import os
import subprocess
import sys

from cases import case
from clock import check, now, wait_until
from previous import previous_actord
from processes import ACTORD, ROOT, Node
from proxy import Proxy
from world import DEFAULTS, World

sys.path.append(str(ROOT / "tests/interop"))
from mixed import Mixed

MINUTES = 10
# A deputy that stalls for more than 0.55 lease (1.1 gap) may report a tentative leave of the steady leader (L1, L3).
STALL_SECONDS = DEFAULTS.gap


def start_firmware_core(world: World, name: str) -> Node:
    program = world.dir / "core"
    built = subprocess.run(["gcc", f"-I{ROOT}/include", ROOT / "examples/core.c",
                            ACTORD.with_name("libasyncactor-core.a"), "-lmosquitto", "-lm", "-o", program],
                           capture_output=True, text=True, check=False)
    check(built.returncode == 0, built.stderr)
    output = world.stack.enter_context((world.dir / "core.out").open("wb"))
    return world.spawn(name, [str(program), name, "127.0.0.1", str(world.broker.port)], stdout=output)


def await_known(group: Mixed, node: Node) -> None:
    """Until each other agent has reported the join of the node."""
    world = group.world
    world.wait(f"join of {node.name} on each agent", 60, lambda: all(
        any(event["member"] == node.name for event in world.events("join", node=agent))
        for agent in group.ours if agent is not node))


def mixed_kinds_have_no_false_leave(world: World) -> None:
    """All send beacons for ten minutes, and none leaves, although one agent's connection stalls in each minute."""
    group = Mixed(world, group="default")  # the group of examples/core.c
    proxy = Proxy(world.broker.port)
    world.stack.callback(proxy.close)

    world.await_event("steady", 60, node=group.actord("new"))
    await_known(group, group.actord("old", program=previous_actord()))
    await_known(group, group.actord("distant", 0, "--keepalive", "120", url=proxy.url))
    # Members that cannot be asked start last, as "When a dead member leaves" in doc/beacons.md advises.
    await_known(group, start_firmware_core(world, "firmware"))
    await_known(group, group.python("python"))

    start = now()
    for minute in range(MINUTES):
        wait_until(start + 60 * minute + 30)
        proxy.cut()
        wait_until(now() + STALL_SECONDS)
        proxy.heal()
    wait_until(start + 60 * MINUTES)

    leaves = [event.data for event in world.events("leave")]
    check(not leaves, f"living members have left: {leaves}")
    senders = {ping.decoded()["node"] for ping in group.tap.pings(group.topic, start + 60)}
    check(senders == {node.name for node in world.nodes}, f"only {sorted(senders)} have sent beacons")


if os.environ.get("MIXED") == "yes":
    case(seconds=660, timing=DEFAULTS, slack=0.02)(mixed_kinds_have_no_false_leave)
