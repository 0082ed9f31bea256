# SPDX-License-Identifier: MIT
"""Nodes of the rules of before, nodes of the present ones, and Python nodes in one group."""
import older
from cases import case
from clock import check
from mixed import Mixed, python_ring, ring
from world import World

SIZE = 4


@case(seconds=30)
def older_and_python(world: World) -> None:
    """What the present nodes say more (`rules`) ends nobody, and all have turns. Beside older rules
    two may be tagged for a moment."""
    world.overlap_allowed = world.timing.cycle
    program = older.actord()
    mixed = Mixed(world)
    mixed.python("p0", 0, *python_ring(SIZE))
    mixed.python("p1", 0, *python_ring(SIZE))
    mixed.await_started(mixed.pythons)
    mixed.actord("o0", 0, *ring(SIZE), program=program)
    mixed.actord("n0", 0, *ring(SIZE))
    mixed.await_all_tagged()
    mixed.await_all_tagged(after=world.next_tag().mono)
    said = [heard.decoded() for heard in mixed.tap.on(mixed.topic)]
    with_rules = {message["node"] for message in said if "rules" in message}
    check(with_rules == {"n0"}, f"of {sorted(with_rules)} it is said which rules they follow")
    warned = [line for line in mixed.ours[1].log if "older protocol revision" in line]
    check(len(warned) == 1 and "(o0)" in warned[0], f"n0 warns of {warned}")
    mixed.check_wire()
