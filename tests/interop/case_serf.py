# SPDX-License-Identifier: MIT
"""One Python node and two of ours over Serf, each at an agent of its own."""
from cases import SERF, case
from mixed import python_ring, ring
from mixed_serf import MixedOverSerf
from world import TURN, World

CYCLES = 15


@case(seconds=105, real_clock=SERF)
def one_python_over_serf(world: World) -> None:
    """One Python node and two of ours that come to it: 15 cycles without two tagged, all had turns,
    nobody ended."""
    mixed = MixedOverSerf(world, "pab")
    mixed.python("p", 0, *python_ring(3))
    mixed.await_all_tagged()  # else it may cut the first turn of ours: gossip is slow
    for name in "ab":
        mixed.actord(name, 0, *ring(3))
    mixed.await_all_tagged()
    turns = world.await_turns(CYCLES + 1, after=world.events(TURN)[-1].mono)
    beacons = mixed.beacons(turns[0].mono, turns[-1].mono)
    world.note(f"{beacons} beacons in {CYCLES} slots")
    mixed.await_all_tagged(after=turns[-1].mono)
    mixed.check_wire()
