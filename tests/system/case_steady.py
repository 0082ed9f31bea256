# SPDX-License-Identifier: MIT
"""The steady leader (rules L1 to L6): how soon there is one, how soon the next one, and never two."""
import statistics
from typing import Callable, Optional

import referee
from case_handover import FIVE, GROUPS, Group, MISSED_MAX, SLOW, trials_of_one
from case_turns import as_json
from cases import case
from clock import ALLOWANCE, check, check_duration, now, wait_until
from processes import Event, Node
from world import NAMED, Timing, World, side_by_side


def leader(world: World) -> Optional[Node]:
    """The one that all others have heard of."""
    leads = world.events("steady")
    if not leads:
        return None
    node = leads[-1].node
    known = [world.events(("steady", "steady-ping"), node=other)[-1:]
             for other in world.nodes if other is not node and not other.may_end]
    agreed = all(told and told[0]["leader"] == node.name for told in known)
    return node if agreed and not world.events("unsteady", leads[-1].mono, node) else None


def await_leader(world: World) -> Node:
    return world.wait("steady leader", 4 * world.timing.turn_max, lambda: leader(world))


def follow(world: World, end: Callable[[Node], float]) -> float:
    """How long after its end the next one leads; the old one is back in the group by then."""
    old = await_leader(world)
    at = end(old)
    heir = world.await_event("steady", world.timing.rescue_max, after=at, but=old)
    old.wait(2)
    world.node(old.name)
    return heir.mono - at


def check_followed(world: World, end: Callable[[Node], float], gaps: float) -> None:
    took: list[float] = []

    def one_group(inner: World) -> None:
        inner.start_broker()
        inner.group(FIVE)
        for _ in trials_of_one():
            took.append(follow(inner, end))
        referee.check_epochs(inner.nodes)

    side_by_side(world, GROUPS, one_group)
    gap, median = world.timing.gap, statistics.median(took)
    world.note(f"the next one after {median / gap:.2f} gap, at most {max(took) / gap:.2f}, "
               f"of {len(took)}")
    check_duration(median, gaps * gap + ALLOWANCE, f"{median:.3f} s is more than {gaps} gap")


@case(seconds=20)
def steady_killed(world: World) -> None:
    """Killed with -9, at any time: the next one leads within 3 gap, which is the lease and a gap."""
    world.timing = NAMED
    check_followed(world, Node.kill, 3)


@case(seconds=20)
def steady_ended(world: World) -> None:
    """Ended with SIGTERM: the next one leads within 1.3 gap."""
    world.timing = NAMED
    check_followed(world, Node.terminate, 1.3)


@case(seconds=30)
def steady_default(world: World) -> None:
    """With the default cycle and gap: within the lease of 3 s after a kill."""
    world.timing = Timing(10.0, 1.5)
    world.start_broker()
    world.group(FIVE)
    # The leader's last claim names no deputy, so all wait a gap longer for its lease (L1).
    wait_until(world.await_event("steady", world.timing.turn_max).mono + 2 * world.timing.gap)
    took = follow(world, Node.kill)
    world.note(f"the next one after {took:.2f} s")
    check_duration(took, 2 * world.timing.gap + ALLOWANCE, f"{took:.3f} s until the next one")


@case(seconds=15)
def steady_first(world: World) -> None:
    """All start at once: there is a steady leader within 6 gap. The broker keeps its name."""
    world.timing = NAMED
    took: list[float] = []

    def one_group(inner: World) -> None:
        inner.start_broker()
        tap = inner.tap("actor/g/steady")
        since = now()
        inner.group(FIVE)
        first = inner.await_event("steady", inner.timing.rescue_max)
        took.append(first.mono - since)
        check_topic(inner, tap, first)

    side_by_side(world, GROUPS, one_group)
    median = statistics.median(took)
    world.note(f"after {median / world.timing.gap:.1f} gap")
    check_duration(median, 6 * world.timing.gap + ALLOWANCE, f"only after {median:.3f} s")


def check_topic(world: World, tap: object, first: Event) -> None:
    """The retained topic tells who leads, and until when; it is empty when the leader has left."""
    told = world.wait("actor/g/steady", 5, lambda: [as_json(one) for one in tap.on("actor/g/steady")
                                                    if one.payload])
    check(told[0]["node"] == first.node.name, f"{told[0]} names another than {first.node.name}")
    check(set(told[0]) == {"node", "epoch", "since", "until", "for"}, f"other keys: {told[0]}")
    check(told[0]["epoch"] == first["epoch"], f"{told[0]}; {first.data}")
    check(abs(told[0]["for"] - (first["until"] - first.mono)) < 0.01, f"{told[0]}; {first.data}")


def outlast(world: World, silence: Callable[[Group, Node], float],
            wake: Callable[[Group, Node], None]) -> list[float]:
    """How long the old one has not led any longer, by its own clock, when the next one leads."""
    world.timing = SLOW
    margins: list[float] = []

    def one_group(inner: World) -> None:
        group = Group(inner)
        for _ in trials_of_one():
            old = await_leader(inner)
            at = silence(group, old)
            heir = inner.await_event("steady", MISSED_MAX + SLOW.cycle, after=at, but=old)
            check_duration(heir.mono - at, MISSED_MAX + 3, f"the next one leads after {heir.mono - at:.1f} s")
            wake(group, old)
            inner.await_event("unsteady", 3, after=at, node=old)
            term = [term for term in referee.terms([old], referee.steady_terms_of)
                    if term.start < at][-1]
            margins.append(heir.mono - term.end)

    side_by_side(world, GROUPS, one_group)
    world.note(f"ended {min(margins):.2f} to {max(margins):.2f} s before the next one, "
               f"of {len(margins)}")
    return margins


@case(seconds=60)
def steady_frozen(world: World) -> None:
    """Frozen with SIGSTOP: its lease has ended before the next one leads."""
    margins = outlast(world, Group.freeze, Group.thaw)
    check(min(margins) > 0, f"two led for {-min(margins):.3f} s")


@case(seconds=60)
def steady_cut(world: World) -> None:
    """Cut off from the broker, and no side told: the same, by its own clock."""
    margins = outlast(world, Group.cut, Group.heal)
    check(min(margins) > 0, f"two led for {-min(margins):.3f} s")
