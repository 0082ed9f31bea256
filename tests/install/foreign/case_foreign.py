# SPDX-License-Identifier: MIT
"""A foreign agent, f, in groups with the native agents a and b."""
import json
import os
import pathlib
import subprocess
from typing import Any

from cases import case
from clock import check, deadline
from ctl import ask, ctl, start_agent
from processes import Node
from world import Timing, World

FOREIGN = pathlib.Path(os.environ["FOREIGN"])
VALUE = [2**53 + 1, -2**40, 0.1 + 0.2, "text", [None, True]]  # wider than a 32-bit word


def foreign_ask(node: Node, *arguments: str) -> Any:
    done = subprocess.run([FOREIGN / "actorctl", "--socket", node.socket, "--json", *arguments],
                          text=True, capture_output=True, timeout=deadline(10), check=False)
    check(done.returncode == 0, done)
    return json.loads(done.stdout)


@case(seconds=20)
def foreign_mqtt(world: World) -> None:
    """All three take turns over a broker, and the natives carry on after the foreign agent's death."""
    world.timing = Timing(2.0, 0.5)
    world.start_broker()
    natives = [start_agent(world, name) for name in "ab"]
    foreign = start_agent(world, "f", "--value", json.dumps(VALUE), program=FOREIGN / "actord")
    world.await_all_tagged([*natives, foreign])
    pings = world.wait("ping of f", 10, lambda: [
        ping for ping in world.events("ping", node=natives[0]) if ping["leader"] == "f"])
    check(pings[0]["value"] == VALUE, pings[0].data)
    world.await_event("tag", world.timing.rescue_max, after=foreign.kill(), but=foreign)


@case(seconds=20)
def foreign_strict(world: World) -> None:
    """Values cross in both directions, the foreign member leads a majority, and its store survives a restart."""
    world.start_broker()

    def member(name: str, **how: Any) -> Node:
        return start_agent(world, name, "--strict", str(world.dir / f"{name}.db"), "--strict-expect", "3",
                           "--election", "2", **how)

    a, b, foreign = member("a"), member("b"), member("f", program=FOREIGN / "actord")
    for node in (a, b, foreign):
        world.await_event("strict-ready", 20, node=node)
    foreign_ask(foreign, "call", "dict/d", "set", "f", json.dumps({"k": VALUE}))
    check(ask(a, "read", "dict/d", "get", "f")["answer"] == {"k": VALUE}, "a reads another value")
    check(ask(b, "call", "counter/c", "add", str(2**40))["result"] == "done", "b cannot call")
    check(foreign_ask(foreign, "read", "counter/c", "get")["answer"] == 2**40, "f reads another number")

    world.wait("three voters", 20, lambda: [
        one["role"] for one in ask(a, "strict", "status")["members"]] == ["voter"] * 3)
    leader = world.await_event("tag", 10).node
    if leader is not foreign:
        check(ctl(leader, "handover", "f").returncode == 0, "the handover is refused")
        world.await_event("tag", 10, node=foreign)
    b.kill()
    check(ask(a, "call", "counter/c", "add", "1")["answer"] == 2**40 + 1, "a and f are no majority")

    foreign.terminate()
    foreign.wait(10)
    foreign = member("f", program=FOREIGN / "actord")
    world.await_event("strict-ready", 20, node=foreign)
    check(foreign_ask(foreign, "read", "counter/c", "get")["answer"] == 2**40 + 1, "f has lost the number")
