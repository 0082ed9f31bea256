# SPDX-License-Identifier: MIT
"""Cases that fail on purpose, for tests/harness/run. Each attempt adds its name to the file $ATTEMPTS."""
import json
import os
import pathlib
import sys

sys.dont_write_bytecode = True
HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "system"))

import runner
from cases import case
from clock import check, check_time, now
from processes import Node
from world import World, side_by_side


def attempt(world: World) -> int:
    """Records this attempt and returns its number, from 1."""
    with open(os.environ["ATTEMPTS"], "a+", encoding="ascii") as file:
        file.write(f"{world.name}\n")
        file.seek(0)
        return file.read().split().count(world.name)


def run_node(world: World, name: str, script: str) -> Node:
    node = world.spawn(name, ["sh", "-c", script])
    node.may_end = True
    node.wait(20)
    return node


@case(seconds=9)
def late_once(world: World) -> None:
    """Misses a bound in its first attempt."""
    check_time(attempt(world) > 1, "too slow")


@case(seconds=1)
def passes(world: World) -> None:
    """Passes."""
    attempt(world)


@case(seconds=1)
def always_late(world: World) -> None:
    """Waits in vain."""
    attempt(world)
    world.wait("event", 0.01, lambda: False)


@case(seconds=1)
def lost_data(world: World) -> None:
    """Would pass in a second attempt, like all the cases below."""
    check(attempt(world) > 1, "a value is lost")


@case(seconds=1)
def late_with_two_leaders(world: World) -> None:
    """Two nodes hold the turn, and the case misses a bound."""
    if attempt(world) > 1:
        return
    world.timing = type(world.timing)(3600, 600)  # no delay of this machine excuses the overlap
    start = now()
    for name in "ab":
        tag = {"event": "tag", "group": "g", "node": name, "time": "2026-01-01T00:00:00.000Z", "mono": start,
               "value": 0, "slot": 1, "until": start + 5}
        run_node(world, name, f"echo '{json.dumps(tag)}'")
    check_time(False, "too slow")


@case(seconds=1)
def late_with_crash(world: World) -> None:
    """A node crashes during its shutdown, and the case misses a bound."""
    if attempt(world) == 1:
        run_node(world, "a", "ulimit -c 0; kill -SEGV $$")
        check_time(False, "too slow")


@case(seconds=1)
def late_with_sanitizer_report(world: World) -> None:
    """A sanitizer reports an error, and the case misses a bound."""
    if attempt(world) == 1:
        run_node(world, "a", "echo '==7==ERROR: AddressSanitizer: heap-use-after-free' >&2")
        check_time(False, "too slow")


@case(seconds=1)
def late_beside_lost_data(world: World) -> None:
    """Of two parallel parts, the first misses a bound and the second loses data."""
    def part(inner: World) -> None:
        check_time(inner is not world.inners[0], "too slow")
        check(False, "a value is lost")

    if attempt(world) == 1:
        side_by_side(world, 2, part)


if __name__ == "__main__":
    sys.exit(runner.main(HERE, __doc__))
