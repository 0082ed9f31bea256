# SPDX-License-Identifier: MIT
"""Orderly ends of the role under a slow job, and failures of the job and its runner."""

import os
import signal
from collections.abc import Callable

from clock import now
from faults import Fault, Outcome, await_successor, measure
from fleet import Fleet, Member, Row

SLOW = 4.0  # seconds that the job needs to stop: longer than the default lease


def orderly(end: Callable[[Fleet, Member], object]) -> Callable[[Fleet, Member], Outcome]:
    def apply(fleet: Fleet, leader: Member) -> Outcome:
        start, bound = now(), fleet.promise.bounds["orderly stop"]
        end(fleet, leader)
        await_successor(fleet, leader, bound)
        outcome = measure(fleet, start, bound)
        if outcome.delay < fleet.stop_seconds:
            outcome.note += " the job was not given its time to stop"
            outcome.bound = 0
        return outcome

    return apply


def reload_group(fleet: Fleet, leader: Member) -> None:
    """A changed setting of the group makes the agent leave it and join it again."""
    fleet.reload(leader, "preempt = true")


def reload_agent(fleet: Fleet, leader: Member) -> None:
    """A changed setting of the link restarts the agent."""
    fleet.reload(leader, "keepalive = 9")


def crash_job(fleet: Fleet, _leader: Member) -> None:
    os.kill(fleet.runs()[-1].pid, signal.SIGKILL)


def has_runner(row: Row) -> bool:
    return not row.hooks


SERVICE_FAULTS = (
    Fault("term", orderly(lambda _, leader: leader.agent.terminate()), SLOW),
    Fault("disable", orderly(lambda fleet, leader: fleet.ctl(leader, "disable")), SLOW),
    Fault("handover", orderly(lambda fleet, leader: fleet.ctl(leader, "handover", "--steady")), SLOW),
    Fault("check", orderly(lambda _, leader: leader.health_file.unlink()), SLOW, has_check=True),
    Fault("reload", orderly(reload_group), SLOW),
    Fault("restart", orderly(reload_agent), SLOW),
    Fault("crash", orderly(crash_job), 0.0, has_runner),
    Fault("runner", orderly(lambda _, leader: leader.runner.terminate()), SLOW, has_runner),
)
