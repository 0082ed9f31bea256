# SPDX-License-Identifier: MIT
"""Nodes with their own `leave-after`, beside an agent of a release that ignores it. Needs MIXED=yes."""

import os

from cases import case
from clock import check, now
from previous import previous_actord
from processes import ACTORD
from station_reports import start_keeper
from subscriber import Subscriber, stored_agent
from world import TOLERANT, World

OWN = "--leave-after=30"


def check_with_publisher(world: World, first, second) -> None:
    world.start_broker()
    members, stations = Subscriber(world), Subscriber(world, stations=True)
    start_keeper(world, "--leave-after=0", program=first)
    stored_agent(world, "b", "--stations", "--leave-after=0", program=second)
    members.expect("join", "ab")
    rows = world.tap("actor/g/#")

    def expect_rest() -> None:
        """Once the digests are rare, no agent sends a row or repeats an event."""
        world.await_turns(20, now())
        began = now()
        world.await_turns(25, began)
        sent = [each for each in list(rows.heard) if each.at > began and b"mobile" in each.payload]
        check(not [each for each in sent if b"rows:" in each.payload or each.topic.endswith("/register")], sent)
        members.expect_nothing()
        stations.expect_nothing()

    for is_first in True, False:
        member = world.node("mobile", "--topics", "none", OWN)
        station = world.node("mobile-station", "--profile=quiet", OWN)
        members.expect("join", ["mobile"])
        stations.expect("join", ["mobile-station"], 20)
        if is_first:
            expect_rest()
        member.kill()
        station.kill()
        members.expect("leave", ["mobile"], 30)
        stations.expect("leave", ["mobile-station"], 30)
    expect_rest()


def mixed_leave_after_under_the_previous_release(world: World) -> None:
    """Each change is one event, and the rows come to rest, although the publisher drops the values."""
    check_with_publisher(world, previous_actord(), ACTORD)


def mixed_leave_after_under_this_build(world: World) -> None:
    """Each change is one event, and the rows come to rest, although the other agent drops the values."""
    check_with_publisher(world, ACTORD, previous_actord())


if os.environ.get("MIXED") == "yes":
    case(seconds=250, timing=TOLERANT, long_lease=True)(mixed_leave_after_under_the_previous_release)
    case(seconds=250, timing=TOLERANT, long_lease=True)(mixed_leave_after_under_this_build)
