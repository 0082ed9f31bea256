# SPDX-License-Identifier: MIT
"""Declared shards at the default timing: routine work, stalls, loss, and the verdict as a prediction."""

import itertools
import math
import os
import random
import signal
import time

import prediction
import timeline
from clock import Failure, now
from faults import Outcome
from fleet import FORMING, Fleet, Member
from prediction import Episode
from shard_faults import DEATH_BOUND, ORDERLY_BOUND, PERIOD
from trials import KEY, Cell, Figure, Row

NAMES = ("door", "yard", "gate", "roof", "hall", "shed")
ROWS = UDP, MQTT = tuple(Row(f"{link}-sharded", link, (2, 3), KEY, is_declared=True) for link in ("udp", "mqtt"))
STALL, LOSS = 2, 300  # the seconds for which these faults last
DEFECTS = ("no-program", "disabled", "frozen-runner", "dead-runner", "deaf", "mute")


class ShardEpisode(Episode):
    """The command of the shard `failing` exits at once on every host."""

    def __init__(self, fleet: Fleet, failing: str = "") -> None:
        self.failing = failing
        self.sound = [name for name in NAMES if name != failing]
        super().__init__(fleet, has_ocf=False)
        for name in NAMES:
            (fleet.directory / name).mkdir()
        fleet.prepare(fleet.setup.build)
        for member in fleet.members:
            self.start(member)
        fleet.expect("all shards", FORMING, self.do_all_run)
        fleet.expect("the verdict", FORMING, self.is_verdict_right, poll=1.0)
        fleet.expect("a balance", FORMING, lambda: len({runs[-1].host for runs in self.runs()}) == len(fleet.members))

    def declare(self, member: Member, _address: str = "") -> None:
        job = f"{self.fleet.setup.job} {self.fleet.directory}/$ACTOR_SHARD/job.{member.name} 0 {PERIOD}"
        prediction.install(self.home(member) / "app", f'#!/bin/sh\n[ $ACTOR_SHARD != "{self.failing}" ] && exec {job}')
        member.config.write_text(f"group g {{ service {{ shards = {{ {', '.join(NAMES)} }} exec = app }} }}\n")
        member.config.chmod(0o644)

    def start(self, member: Member) -> None:
        self.fleet.start_runner(member, self.fleet.setup.build)
        self.fleet.start_agent(member, self.fleet.setup.build)

    def runs(self) -> list[list[timeline.Run]]:
        return [timeline.read_runs(self.fleet.directory / name) for name in self.sound]

    def do_all_run(self) -> bool:
        recent = now() - 5 * PERIOD
        return all(runs and runs[-1].last > recent for runs in self.runs())

    def warnings(self) -> list[str]:
        return [text for text in self.verdicts().values() if not text.startswith("OK")]

    def is_verdict_right(self) -> bool:
        if self.failing:
            return all(f"shard {self.failing} keeps failing" in text for text in self.verdicts().values())
        return not self.warnings()

    def await_renewals(self, since: float) -> None:
        """Returns at a random phase of the renewals, because it polls at a random interval."""
        for member in self.fleet.members:
            self.fleet.expect("a renewal", FORMING, lambda m=member: m.events("shards", since=since), random.random())

    def pauses(self, start: float) -> list[float]:
        self.fleet.expect("all shards", 30, self.do_all_run)
        return [b.first - a.last for runs in self.runs() for a, b in itertools.pairwise(runs) if b.first > start]

    def outcome(self, start: float, bound: float) -> Outcome:
        pauses = self.pauses(start)
        overlap = sum(timeline.overlap(runs, start, now()) for runs in self.runs())
        return Outcome(overlap, max(pauses, default=0.0), bound, start, f"{len(pauses)} starts")


def restart_all(fleet: Fleet, number: int, _count: int) -> Outcome:
    """Each host stops as soon as the one before has started."""
    episode, start = ShardEpisode(fleet, NAMES[number % len(NAMES)]), now()
    for member in fleet.members:
        for process in (member.agent, member.runner):
            process.terminate()
            process.wait(FORMING)
        episode.start(member)
        fleet.expect("a connection", FORMING, lambda m=member: m.last("link-up"))
    fleet.expect("shards on all hosts", FORMING, lambda: all(m.last("shard") for m in fleet.members))
    fleet.expect("the verdict", FORMING, episode.is_verdict_right, poll=1.0)
    return episode.outcome(start, ORDERLY_BOUND)


def stall_broker(fleet: Fleet, _number: int, _count: int) -> Outcome:
    episode, start = ShardEpisode(fleet), now()
    for _ in range(20):
        fleet.broker.send_signal(signal.SIGSTOP)
        time.sleep(STALL)
        fleet.broker.send_signal(signal.SIGCONT)
        episode.await_renewals(now() + 1)
    return episode.outcome(start, 0)


def lose_packets(fleet: Fleet, _number: int, _count: int) -> Figure:
    episode, start = ShardEpisode(fleet), now()
    fleet.lan.loss(10)
    time.sleep(LOSS)
    if fleet.lan.lost() == 0:
        raise Failure("the bridge has dropped no packet")
    fleet.lan.loss(0)
    if episode.outcome(start, math.inf).overlap > 0:
        raise Failure("a shard has run twice")
    return Figure(len(episode.pauses(start)), "restarts in 5 minutes with 10 % loss")


def lose_without_nagle(fleet: Fleet, number: int, count: int) -> Figure:
    fleet.broker_settings = "set_tcp_nodelay true\n"
    return lose_packets(fleet, number, count)


def predict(fleet: Fleet, number: int, _count: int) -> Outcome:
    """Every other episode plants a defect on one host. If all verdicts are ok, another host fails."""
    episode = ShardEpisode(fleet)
    victim, other = random.Random(number).sample(fleet.members, 2)
    defects = [d for d in prediction.DEFECTS if number % 2 and d.name == DEFECTS[number // 2 % len(DEFECTS)]]
    try:
        for defect in defects:
            defect.plant(episode, other)
        notice = max((defect.seconds for defect in defects), default=8)
        if warnings := fleet.wait(notice, episode.warnings, poll=1.0):
            if not defects:
                raise Failure(f"a false alarm: {warnings}")
            return Outcome(0.0, 0.0, math.inf, now(), prediction.WARNED)
        start, fault = now(), (signal.SIGKILL, signal.SIGSTOP, signal.SIGTERM)[number // 2 % 3]
        os.kill(victim.agent.pid, fault)
        fleet.expect("a takeover", 30, lambda: all(runs[-1].host != victim.name for runs in episode.runs()))
        return episode.outcome(start, ORDERLY_BOUND if fault == signal.SIGTERM else DEATH_BOUND)
    finally:
        prediction.send(episode.frozen, signal.SIGKILL)


def cells() -> list[Cell]:
    restarts = [Cell(row, size, "restarts", restart_all, repeats=True) for row in ROWS for size in row.sizes]
    losses = [Cell(row, 3, "loss", lose_packets, repeats=True) for row in ROWS]
    losses.append(Cell(MQTT, 3, "loss-nodelay", lose_without_nagle, repeats=True))
    return [*losses, Cell(MQTT, 3, "stalls", stall_broker, repeats=True), *restarts]


def episodes() -> list[Cell]:
    return [Cell(MQTT, 2, "random", predict, repeats=True), Cell(UDP, 3, "random", predict, repeats=True)]
