# SPDX-License-Identifier: MIT
"""Starts strict groups on the stores of a release, and checks their contents."""

import json
import shlex
import socket
from typing import Any

from clock import check
from ctl import ask, ctl, start_agent
from processes import Node
from release import Release
from world import World

RELEASE = Release("0.2.0")

MEMBERS = {"a": "a49e5531f95f7084", "b": "5ce2fe5be6711155", "c": "f6b48d44f9a7bc9f"}
LOCK_TOKEN = 34


def reserve_cluster(world: World, release: Release) -> None:
    """The stores name loopback ports, at which concurrent copies of one cluster would meet. This admits one copy on
    the machine at a time."""
    claim = world.stack.enter_context(socket.socket(socket.AF_UNIX))

    def is_claimed() -> bool:
        try:
            claim.bind(f"\0actord-test-cluster-{release.version}")
        except OSError:
            return False
        return True
    world.wait(f"end of other cases with the stores of {release.version}", 60, is_claimed)


def start_member(world: World, name: str, *options: str) -> Node:
    return start_agent(world, name, "--strict", str(world.dir / f"{name}.db"), *options, groups=["released"])


def await_ready(world: World, *nodes: Node) -> None:
    for node in nodes:
        world.await_event("strict-ready", 10, node=node)


def administer(node: Node, *words: str) -> None:
    done = ctl(node, "strict", *words)
    check(done.returncode == 0, f"strict {' '.join(words)}: {done.stderr}")


def check_same(what: str, found: Any, expected: Any) -> None:
    """The order of a map's keys does not matter; 1, 1.0 and true differ."""
    check(json.dumps(found, sort_keys=True) == json.dumps(expected, sort_keys=True),
          f"{what}: {found!r:.300}; the release stored {expected!r:.300}")


def check_values(node: Node) -> None:
    rows = (row.split(" -> ") for row in RELEASE.rows("values.txt"))
    expected = {query: json.loads(value) for query, value in rows}
    expected["dict/long get text"] = "0123456789" * 500
    for query, value in expected.items():
        check_same(query, ask(node, "read", *shlex.split(query)).get("answer"), value)
    holder = ask(node, "read", "lock/nightly", "held")["answer"]
    check_same("lock/nightly held", [holder["node"], holder["token"]], ["c", LOCK_TOKEN])


def check_calls(node: Node) -> None:
    """Limits, holders and priorities were stored too."""
    check_same("a fourth job", ask(node, "call", "queue/jobs", "put", '"a fourth"')["result"], "full")
    held = ask(node, "call", "lock/nightly", "take")
    check_same("lock/nightly take", [held["result"], held["answer"]], ["held", "c"])
    ask(node, "call", "pqueue/alarms", "put", "4", "between")
    check_same("pqueue/alarms", ask(node, "read", "pqueue/alarms", "all")["answer"],
               ["first", "between", "second", "third", "last"])
    check_same("counter/orders", ask(node, "call", "counter/orders", "add", "1")["answer"], 1043)
    taken = ask(node, "call", "lock/new", "take")
    check(taken["result"] == "done" and taken["index"] > LOCK_TOKEN, f"lock/new take: {taken}")
