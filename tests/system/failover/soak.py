# SPDX-License-Identifier: MIT
"""A long run with reloads, broker restarts and member churn. No runner may exit."""

import itertools
import math
import os
import random
import time

import timeline
from clock import Failure, now
from faults import Outcome
from fleet import FORMING, Fleet, Member

SECONDS = float(os.environ.get("SOAK_SECONDS", "1800"))


def restart_broker(fleet: Fleet, chance: random.Random) -> None:
    fleet.broker.kill()
    fleet.broker.wait()
    time.sleep(chance.uniform(0, 5))
    fleet.start_broker()


def restart_member(fleet: Fleet, member: Member, chance: random.Random, kills: bool) -> None:
    if kills:
        member.agent.kill()
    else:
        member.agent.terminate()
    fleet.expect("the end of an agent", FORMING, lambda: member.agent.poll() is not None)
    time.sleep(chance.uniform(0, 8))
    fleet.start_agent(member, fleet.setup.build)


def disturb(fleet: Fleet, chance: random.Random, step: int) -> None:
    member = fleet.leader() if chance.random() < 0.6 else chance.choice(fleet.members)
    kind = chance.choice(("same", "group", "link", "stop", "kill", "broker"))
    if kind == "same":
        fleet.reload(member, member.config.read_text())
    elif kind in ("group", "link"):
        fleet.reload(member, f"prefer = {1 + step % 5}" if kind == "group" else f"keepalive = {6 + step % 5}")
    elif kind == "broker" and fleet.row.transport == "mqtt":
        restart_broker(fleet, chance)
    else:
        restart_member(fleet, member, chance, kind == "kill")


def play(fleet: Fleet, number: int, _count: int) -> Outcome:
    """The job must run again after each disturbance. The outages are reported, not bounded."""
    chance = random.Random(number)
    fleet.stop_seconds, fleet.grace = 2.0, 10.0
    fleet.start()
    start = now()
    for step in itertools.count(1):
        disturb(fleet, chance, step)
        time.sleep(chance.uniform(2, 12))
        fleet.leader()
        for member in fleet.members:
            if member.runner.poll() is not None or member.agent.poll() is not None:
                raise Failure(f"the runner or the agent of {member.name} has exited at step {step}")
        if now() - start >= SECONDS:
            break
    runs, end = fleet.runs(), now()
    note = f"{step} disturbances and {len(runs)} starts of the job in {end - start:.0f} s"
    return Outcome(timeline.overlap(runs, 0, end), timeline.outage(runs, start, end), math.inf, start, note)
