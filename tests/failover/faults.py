# SPDX-License-Identifier: MIT
"""The faults. Each is applied to a settled fleet, and returns what the job went through."""

import dataclasses
import math
import signal
import time
from collections.abc import Callable

import timeline
from clock import now
from fleet import FORMING, Fleet, Member, Row

PATIENCE = 5.0  # seconds beyond a bound, so that a near miss is reported with its size
NEVER_STOPS = 3600.0  # the worst job ignores SIGTERM


@dataclasses.dataclass
class Outcome:
    overlap: float  # seconds on two hosts, apart from what a partition allows
    outage: float  # seconds on no host
    bound: float  # for the outage
    note: str = ""
    delay: float = math.inf  # from the fault to the next start of the job


def await_successor(fleet: Fleet, leader: Member, bound: float) -> None:
    """Waits until the job runs on another host. A job that is late shows as an outage."""
    # The old job may outlive the fault, and the bound counts from its end.
    fleet.wait(FORMING, lambda: fleet.running() != [leader])
    fleet.wait(bound + PATIENCE, lambda: set(fleet.running()) - {leader})


def measure(fleet: Fleet, start: float, bound: float) -> Outcome:
    """Watches for a late second job or a second outage, and then reads the timeline."""
    fleet.wait(FORMING, lambda: len(fleet.running()) < 2)
    time.sleep(fleet.promise.lease + fleet.promise.gap)
    end = now()
    fleet.wait(1.0, lambda: any(run.last > end for run in fleet.runs()), poll=0.01)
    runs = fleet.runs()
    note = "" if any(run.last > end for run in runs) else "the job runs nowhere"
    outage = math.inf if note else timeline.outage(runs, start, end)
    delay = min((run.first - start for run in runs if run.first > start), default=math.inf)
    return Outcome(timeline.overlap(runs, 0, end), outage, bound, note, delay)


def failover(fleet: Fleet, leader: Member, start: float, label: str) -> Outcome:
    bound = fleet.promise.bounds[label]
    await_successor(fleet, leader, bound)
    return measure(fleet, start, bound)


def kill_agent(fleet: Fleet, leader: Member) -> Outcome:
    start = now()
    leader.agent.kill()
    return failover(fleet, leader, start, "process killed")


def silence_host(fleet: Fleet, leader: Member) -> Outcome:
    """A power cut: all processes stop at once, and no connection is closed."""
    start = now()
    fleet.signal(leader.agent, signal.SIGSTOP)
    fleet.signal(leader.runner, signal.SIGKILL)
    fleet.kill_job(leader)
    if leader.serf is not None:
        leader.serf.send(signal.SIGSTOP)
    fleet.lan.cut(leader.host.number)
    return failover(fleet, leader, start, "host silent")


def freeze_agent(fleet: Fleet, leader: Member) -> Outcome:
    """The agent wakes when its own job has ended and its successor runs."""
    start, bound = now(), fleet.promise.bounds["host silent"]
    leader.agent.send_signal(signal.SIGSTOP)
    await_successor(fleet, leader, bound)
    fleet.wait(FORMING, lambda: leader not in fleet.running())
    leader.agent.send_signal(signal.SIGCONT)
    return measure(fleet, start, bound)


def first_crossing(fleet: Fleet, leader: Member, healed: float) -> float:
    """When a message first passed between the former leader and the others."""
    return min(
        (
            event["mono"]
            for member in fleet.members
            for event in member.events("raw", since=healed)
            if (sender := event["message"].get("node")) is not None and (sender == leader.name) != (member is leader)
        ),
        default=math.inf,
    )


def cut_off(fleet: Fleet, leader: Member) -> Outcome:
    """The leader loses the network, and gets it back when its successor runs."""
    start, bound = now(), fleet.promise.bounds["host silent"]
    fleet.lan.cut(leader.host.number)
    await_successor(fleet, leader, bound)
    has_islands = fleet.row.transport != "mqtt"
    if not has_islands:
        fleet.wait(FORMING, lambda: leader not in fleet.running())
    healed = now()
    fleet.lan.heal()
    outcome = measure(fleet, start, bound)
    if has_islands:  # each side has a leader, until a lease after the sides have met
        runs = fleet.runs()
        crossed = first_crossing(fleet, leader, healed)
        limit = min(crossed + fleet.promise.lease, healed + FORMING)
        outcome.overlap = timeline.overlap(runs, 0, start)
        outcome.overlap += timeline.overlap(runs, limit, math.inf)
        after = timeline.overlap(runs, healed, math.inf)
        outcome.note += f" two jobs for {after:.2f} s after the heal"
    return outcome


def restart_broker(fleet: Fleet, _leader: Member) -> Outcome:
    """The outage counts from the last link-up."""
    fleet.broker.kill()
    fleet.broker.wait()
    down = now()
    time.sleep(fleet.promise.lease)
    fleet.start_broker()
    fleet.expect(
        "a link-up on every host",
        FORMING,
        lambda: all(member.events("link-up", since=down) for member in fleet.members),
    )
    start = max(m.events("link-up", since=down)[0]["mono"] for m in fleet.members)
    bound = fleet.promise.lease + 3 * fleet.promise.gap
    fleet.wait(bound + PATIENCE, fleet.running)
    return measure(fleet, start, bound)


@dataclasses.dataclass(frozen=True)
class Fault:
    name: str
    apply: Callable[[Fleet, Member], Outcome]
    stop_seconds: float = NEVER_STOPS  # that the job needs after SIGTERM
    applies_to: Callable[[Row], bool] = lambda _row: True
    has_check: bool = False  # the agents have a health check


FAULTS = (
    Fault("killed", kill_agent),
    Fault("silent", silence_host),
    Fault("frozen", freeze_agent),
    Fault("cut", cut_off),
    Fault("broker", restart_broker, applies_to=lambda row: row.transport == "mqtt"),
)
