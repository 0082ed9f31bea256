# SPDX-License-Identifier: MIT
"""Groups of both kinds that are left in peace, and newcomers of either kind."""
import itertools

import referee
from cases import case
from clock import allowed, check, check_unless_stalled, now
from mixed import MIXED, Mixed, python_ring, ring
from world import TURN, Timing, World

BEACONS_A_SLOT = 1 + allowed(0.1)  # of the long run; the more Python nodes and load, the more of them collide
LONG, SHORT = 100, 25  # cycles
LATE = 0.05            # s that a stamp may be late by


def take_turns(world: World, pythons: int, ours: int, distinct: bool, cycles: int) -> None:
    """Until all have had a turn and the ring is full, and then so many cycles. The runner's referee
    looks for two that are tagged; nobody may end meanwhile."""
    mixed = Mixed(world)
    mixed.both(pythons, ours, distinct)
    mixed.await_all_tagged()
    after = world.events(TURN)[-1].mono
    full = world.wait("full ring", 120 * world.timing.turn_max, lambda: next(
        (slot for slot in world.events("slot", after) if slot["full"]), None))
    # Python nodes collide by their own lots, in 2 to 6 of 100 slots. A sample above the bound is made larger.
    for slots in (cycles, 3 * cycles):
        turns = world.await_turns(slots + 1, after=full.mono)
        beacons = mixed.beacons(turns[0].mono, turns[-1].mono)
        if cycles < LONG or beacons <= BEACONS_A_SLOT * slots:
            break
    world.note(f"{beacons} beacons in {slots} slots")
    # Nodes that wake too late for their stagger delay collide more often.
    world.check_unless_stalled(cycles < LONG or beacons <= BEACONS_A_SLOT * slots,
                               f"{beacons} beacons in {slots} slots", turns[0].mono, turns[-1].mono)
    mixed.check_wire()


@case(seconds=150, timing=MIXED)
def three_and_three(world: World) -> None:
    """3 Python nodes and 3 of ours: 100 cycles without two tagged; all had turns, nobody ended."""
    take_turns(world, 3, 3, False, LONG)


@case(seconds=50, timing=MIXED)
def three_and_three_by_value(world: World) -> None:
    """The same with distinct values."""
    take_turns(world, 3, 3, True, SHORT)


@case(seconds=50, timing=MIXED)
def one_python(world: World) -> None:
    """One Python node among five of ours."""
    take_turns(world, 1, 5, False, SHORT)


@case(seconds=50, timing=MIXED)
def one_python_by_value(world: World) -> None:
    """The same with distinct values."""
    take_turns(world, 1, 5, True, SHORT)


@case(seconds=50, timing=MIXED)
def one_of_ours(world: World) -> None:
    """One of ours among five Python nodes."""
    take_turns(world, 5, 1, False, SHORT)


@case(seconds=50, timing=MIXED)
def one_of_ours_by_value(world: World) -> None:
    """The same with distinct values."""
    take_turns(world, 5, 1, True, SHORT)


@case(seconds=40, timing=Timing(5, 0.1))
def lone_nodes_get_as_many_turns(world: World) -> None:
    """A C program and a Python node, each alone in its group, get a `tag` and an `untag` in each cycle."""
    python = Mixed(world, group="theirs").python("py")
    ours = Mixed(world, broker=False, group="ours").member("c", 5)
    cycles = 6
    world.wait(f"{cycles} turns of each", (cycles + 3) * world.timing.turn_max,
               lambda: all(len(world.events("tag", node=node)) > cycles for node in (python, ours)))

    # Each node is measured from its own first turn, because counts in a common window depend on the two phases.
    for node in (python, ours):
        events = [event for event in list(node.events) if event.kind in ("tag", "untag")][:2 * cycles + 1]
        kinds = [event.kind for event in events]
        world.check_unless_stalled(kinds == ["tag", "untag"] * cycles + ["tag"], f"{node.name} has had {kinds}")

        # A lone Python node's period is the cycle plus two gaps, and ours is the cycle less about one.
        periods = [later.mono - earlier.mono for earlier, later in itertools.pairwise(events[::2])]
        world.check_unless_stalled(all(abs(period - world.timing.cycle) < 3 * world.timing.gap for period in periods),
                                   f"the turns of {node.name} have begun at intervals of {periods}")


@case(seconds=40, timing=MIXED)
def what_only_ours_know(world: World) -> None:
    """A Python node does not mind wishes, drain, or who will be away: it goes on taking its turns."""
    mixed = Mixed(world)
    common = ("--drain", "1", *ring(4))
    mixed.actord("c0", 0, "--never", *common)
    mixed.actord("c1", 0, "--prefer", "100", "--preempt", *common)
    ends = mixed.actord("c2", 0, "--prefer", "7", "--away", "60", *common)
    mixed.python("p0", 0, *python_ring(4))
    mixed.await_all_tagged()
    ends.terminate()
    ends.wait(5)
    mixed.await_all_tagged([*mixed.pythons, *mixed.ours[:2]], after=now())
    said = [heard.decoded() for heard in mixed.tap.on(mixed.topic)]
    keys = {key for message in said for key in message}
    check({"prefer", "never", "preempt", "away"} <= keys, f"the keys were {sorted(keys)}")
    mixed.check_wire()


# --- Newcomers ---------------------------------------------------------------------------------


@case(seconds=30, timing=MIXED)
def python_newcomer(world: World) -> None:
    """A Python node comes into a group of ours, and has its turn."""
    mixed = Mixed(world)
    for name in ("c0", "c1", "c2"):
        mixed.actord(name, 0, *ring(4))
    mixed.await_all_tagged()
    newcomer = mixed.python("p0", 0, *python_ring(4))
    mixed.await_all_tagged([newcomer])
    mixed.await_all_tagged(after=world.events(TURN, node=newcomer)[0].mono)
    mixed.check_wire()


def first_said(mixed: Mixed, kind: str) -> float:
    """When c0 first said a message of this kind."""
    return mixed.world.wait(f"{kind} of c0", 5, lambda: next(
        (heard.at for heard in mixed.tap.on(mixed.topic)
         if heard.decoded()["t"] == kind and heard.decoded()["node"] == "c0"), None))


@case(seconds=30, timing=MIXED)
def newcomer_of_ours(world: World) -> None:
    """One of ours comes into a group of Python nodes: no turn is cut."""
    mixed = Mixed(world)
    for name in ("p0", "p1", "p2"):
        mixed.python(name, 0, *python_ring(4))
    mixed.await_all_tagged()
    newcomer = mixed.actord("c0", 1000, *ring(4))
    mixed.await_all_tagged([newcomer])
    came, spoke = (first_said(mixed, kind) for kind in ("init", "ping"))
    # Stamps that are later than LATE make a whole turn look cut.
    cut = [term for term in referee.terms(mixed.pythons)
           if came < term.end < spoke - LATE and term.end < term.until - LATE]
    check_unless_stalled(not cut, f"a turn was cut before it spoke: {cut[:1]}", LATE, came - world.timing.cycle, spoke)
    spoken_into = [term for term in referee.terms(mixed.pythons)
                   if term.start < spoke < term.until - 2 * world.timing.gap]
    check_unless_stalled(not spoken_into, f"it spoke in the middle of {spoken_into[:1]}", LATE,
                         came - world.timing.cycle, spoke)
    mixed.await_all_tagged(after=world.events(TURN, node=newcomer)[0].mono)
    mixed.check_wire()
