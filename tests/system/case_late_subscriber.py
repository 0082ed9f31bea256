# SPDX-License-Identifier: MIT
"""What a subscriber finds that connects later."""

from case_retained_topics import kept
from cases import case
from clock import check, now, wait_until
from world import NAMED, STEADY, World, side_by_side

PROFILES = ((), ("--profile", "lan"), ("--profile", "metered"), ("--profile", "minimal"))


def listed(world: World) -> list[str]:
    lists = kept(world, "actor/g/roster", "actor/g/members").values()
    return sorted(member["node"] if isinstance(member, dict) else member for one in lists for member in one["members"])


@case(seconds=40, timing=NAMED, long_lease=True)
def late_subscriber_finds_the_members(world: World) -> None:
    """Under each profile, one agent keeps the list although four of five turn holders publish nothing, as
    library programs do."""

    def part(inner: World) -> None:
        profile, names = PROFILES[world.inners.index(inner)], list("abcde")
        broker = inner.start_broker()
        for name in names:
            inner.node(name, *profile, *(() if name == "a" else ("--topics", "none")))
        for restarts in False, True:
            if restarts:
                broker.kill()
                broker.start()
            inner.wait(f"list under {profile}", 30, lambda: listed(inner) == names)
            for _ in range(12):
                wait_until(now() + NAMED.cycle / 2)
                found = listed(inner)
                inner.check_unless_stalled(found == names, f"{profile}: the list has {found}")

    side_by_side(world, len(PROFILES), part)


@case(seconds=15, timing=STEADY, long_lease=True)
def late_subscriber_finds_nothing_of_64_stopped_groups(world: World) -> None:
    """The last agent clears the retained topics of all its groups."""
    world.start_broker()
    node = world.node("a", groups=[f"g{number}" for number in range(64)])
    world.wait("all leaders", 30, lambda: len(kept(world, "actor/+/steady", "actor/+/leader")) == 128)
    stopped = node.terminate()
    check(node.wait(5) == 0, "the agent has failed")
    left = kept(world, "actor/#")
    world.check_unless_stalled(not left, f"{len(left)} topics are left: {sorted(left)[:3]}", after=stopped)
