# SPDX-License-Identifier: MIT
"""Values come back exactly through the API, actorctl, events and hooks."""
import json
import sys
from typing import Any

import api
from case_strict import members
from cases import case
from clock import check
from ctl import ask, ctl, start_agent
from processes import Node
from world import World

SCALARS = [0.1, 1.0, -0.0, 0.1 + 0.2, 2 / 3, 1798234567.1234567, sys.float_info.max, 5e-324, 2**63 - 1, -2**63,
           "a\0b"]


def same(got: Any, wanted: Any) -> bool:
    """Unlike ==, this tells 1 from 1.0 and 0.0 from -0.0."""
    return json.dumps(got) == json.dumps(wanted)


def post(node: Node, name: str, operation: str, *arguments: Any, **more: Any) -> Any:
    body = {"object": name, "operation": operation, "arguments": arguments, **more}
    return api.ask(node.socket, "/v1/groups/g/call", "POST", body)[1]


@case(seconds=4, long_lease=True)
def values_shared(world: World) -> None:
    """What one member stores, another reads unchanged, and set-if accepts what was read."""
    a, b = members(world, "ab", expect=2)
    for value in [*SCALARS, {"k": SCALARS}]:
        check(post(a, "dict/d", "set", "k", value)["result"] == "done", value)
        got = post(b, "dict/d", "get", "k", read="sure")["answer"]
        check(same(got, value), f"{value!r} is read as {got!r}")
        check(post(b, "dict/d", "set-if", "k", got, 0)["result"] == "done", f"set-if with {got!r}")
    for text in ("0.1", "1.0", "1.7976931348623157e308", '"a\\u0000b"', "[0.30000000000000004, 5e-324]"):
        ctl(a, "call", "dict/d", "set", "k", text)
        printed = ctl(b, "read", "dict/d", "get", "k").stdout
        check(printed == text + "\n", f"{text} is printed as {printed}")


@case(seconds=3)
def values_refused(world: World) -> None:
    """A value or name that cannot be kept exactly is refused, and a large answer is complete or refused."""
    node, = members(world, "a", expect=1)
    for text in ("1e999", "[18446744073709551616]", '{"a\\u0000": 1}'):
        done = ctl(node, "call", "dict/d", "set", "k", text)
        check(done.returncode == 2 and "cannot store" in done.stderr, f"{text}: {done}")
    check("error" in post(node, "dict/d\0x", "set", "k", 1), "a name with U+0000 is accepted")
    check(post(node, "dict/d", "get", "k", read="sure")["result"] == "none", "a refused call stored something")
    ctl(node, "call", "dict/d", "set", "k", "1e999x")
    check(ask(node, "read", "dict/d", "get", "k")["answer"] == "1e999x", "text that is not JSON is a string")

    tiny = 2047 * 2.0**-24  # 3 bytes of CBOR, and 22 characters of JSON
    for _ in range(10):
        check(post(node, "list/l", "push", *[tiny] * 2000)["result"] == "done", "the list is not stored")
    check(ask(node, "read", "list/l", "all")["answer"] == [tiny] * 20000, "the large answer is incomplete")
    post(node, "list/l", "push", *[tiny] * 2000)
    check(post(node, "list/l", "all", read="sure")["result"] == "full", "an answer over 64 KiB is not refused")


@case(seconds=5, long_lease=True)
def values_in_events(world: World) -> None:
    """A node's value and a message of `tell` reach the API, events, `actorctl` and hooks unchanged."""
    seen = world.dir / "seen"
    a = start_agent(world, "a", "--value", json.dumps(SCALARS),
                    "--on", f'tag=printf "%s\\n" "$ACTOR_VALUE" >>{seen}')
    check(same(world.await_event("tag", 10, node=a)["value"], SCALARS), "the event has another value")
    world.wait("hook", 5, lambda: seen.exists() and "\n" in seen.read_text())
    check(same(json.loads(seen.read_text().splitlines()[0]), SCALARS), seen.read_text())
    answer = api.ask(a.socket, "/v1/groups/g/value", "PUT", SCALARS[::-1])[1]
    check(same(answer.get("value"), SCALARS[::-1]), answer)
    check(same(ask(a, "status")["groups"][0]["value"], SCALARS[::-1]), "actorctl shows another value")

    b = start_agent(world, "b")
    world.await_event("link-up", 5, node=b)
    reader = api.Reader(b.socket, world.changed)
    world.stack.callback(reader.close)
    check(ctl(a, "tell", json.dumps(SCALARS)).returncode == 0, "tell is refused")
    told = world.wait("message", 5, lambda: [event for _, event in reader.events if event["event"] == "told"])
    check(same(told[0]["data"], SCALARS), told)
