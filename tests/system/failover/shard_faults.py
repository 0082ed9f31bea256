# SPDX-License-Identifier: MIT
"""Five hosts with 64 shards go through one fault after another, judged at the commands."""

import collections
import contextlib
import itertools
import pathlib
import signal
import statistics
import time
from collections.abc import Callable, Iterator

import timeline
from clock import Failure, now
from faults import Outcome
from fleet import FORMING, Fleet, Member
from trials import KEY, MQTT, UDP, Cell, Figure, Row

COUNT = 64
PERIOD = 0.04  # of the job's signs of life
ORDERLY_BOUND = 0.5  # includes the start of up to 16 commands at once
DEATH_BOUND = 5.0
ROWS = tuple(
    Row(f"shards-{row.name}{suffix}", row.transport, (5,), options)
    for row in (UDP, MQTT)
    for suffix, options in (("", ()), ("-key", KEY))
)


class Shards:
    """The runners of a fleet, and what their commands have done."""

    def __init__(self, fleet: Fleet) -> None:
        self.fleet = fleet
        self.pauses: dict[str, list[float]] = collections.defaultdict(list)  # by kind of fault
        for shard in range(COUNT):
            (fleet.directory / str(shard)).mkdir()

    def start(self, member: Member) -> None:
        fleet = self.fleet
        fleet.start_agent(member, fleet.setup.build)
        script = f"exec {fleet.setup.job} {fleet.directory}/$ACTOR_SHARD/job.{member.name} 0 {PERIOD}"
        command = [str(fleet.setup.build / "actorctl"), "-s", str(member.socket), "run", "--shards", str(COUNT)]
        member.runner = fleet.spawn(member.host, [*command, "--", "sh", "-c", script], member.log)

    def stop(self, member: Member) -> None:
        for process in (member.agent, member.runner):
            process.terminate()
            self.fleet.expect("an orderly stop", FORMING, lambda p=process: p.poll() is not None)

    def runs(self) -> list[list[timeline.Run]]:
        return [timeline.read_runs(self.fleet.directory / str(shard)) for shard in range(COUNT)]

    def await_balance(self, members: list[Member]) -> None:
        def is_balanced() -> bool:
            recent = now() - 5 * PERIOD
            owners = [[run.host for run in runs if run.last > recent] for runs in self.runs()]
            loads = [owners.count([member.name]) for member in members]
            return sum(loads) == COUNT and max(loads) - min(loads) <= 1

        self.fleet.expect(f"a balance among {len(members)} hosts", FORMING, is_balanced, poll=0.5)

    @contextlib.contextmanager
    def step(self, kind: str, victim: Member, members: list[Member], moves: int | None = None) -> Iterator[None]:
        """Only the victim's shards may pause without moving. `moves` is the minimum, if the fault has one."""
        start = now()
        yield
        self.await_balance(members)
        changes = [pair for runs in self.runs() for pair in itertools.pairwise(runs) if pair[1].first > start]
        if paused := [new for old, new in changes if old.host == new.host != victim.name]:
            raise Failure(f"{kind}: {len(paused)} shards have paused without moving, such as {paused[0]}")
        if not changes or moves not in (None, len(changes)):
            raise Failure(f"{kind}: {len(changes)} shards have moved, and the minimum is {moves}")
        self.pauses[kind] += [new.first - old.last for old, new in changes]

    def load(self, member: Member) -> int:
        return sum(runs[-1].host == member.name for runs in self.runs())

    def others(self, member: Member) -> list[Member]:
        return [other for other in self.fleet.members if other is not member]

    def join(self, member: Member) -> None:
        with self.step("join", member, self.fleet.members, COUNT // len(self.fleet.members)):
            self.start(member)

    def lose(self, kind: str, member: Member, fail: Callable[[], object], repair: Callable[[], object]) -> None:
        with self.step(kind, member, self.others(member), self.load(member)):
            fail()
        with self.step("return", member, self.fleet.members):
            repair()


def play_faults(fleet: Fleet, _number: int, _count: int) -> Outcome:
    fleet.has_check = True
    fleet.prepare(fleet.setup.build)
    shards, (a, b, c, d, e) = Shards(fleet), fleet.members
    for member in (a, b, c, d):
        shards.start(member)
    shards.await_balance([a, b, c, d])
    start = now()
    shards.join(e)
    for member in fleet.members:  # a rolling restart
        with shards.step("leave", member, shards.others(member), shards.load(member)):
            shards.stop(member)
        shards.join(member)
    shards.lose("kill", a, a.agent.kill, lambda: fleet.start_agent(a, fleet.setup.build))
    shards.lose("freeze", b, lambda: b.agent.send_signal(signal.SIGSTOP), lambda: b.agent.send_signal(signal.SIGCONT))
    shards.lose("runner", e, e.runner.kill, lambda: (shards.stop(e), shards.start(e)))
    shards.lose("health", c, c.health_file.unlink, c.health_file.touch)
    if fleet.row.brokers:
        shards.lose("stall", d, lambda: fleet.lan.cut(d.host.number), fleet.lan.heal)
    overlap = sum(timeline.overlap(runs, 0, now()) for runs in shards.runs())
    if max(shards.pauses["kill"] + shards.pauses["freeze"]) > DEATH_BOUND:
        raise Failure(f"a shard has paused for more than {DEATH_BOUND} s after a death")
    note = ", ".join(f"{kind} {statistics.median(p):.3f}/{max(p):.3f} s" for kind, p in shards.pauses.items())
    worst = max(shards.pauses["join"] + shards.pauses["leave"])
    return Outcome(overlap, worst, ORDERLY_BOUND, start, f"pauses, median/worst: {note}")


def play_cost(fleet: Fleet, _number: int, _count: int) -> Figure:
    """Idle agents send no more packets with 1,024 shards than with 64, and need at most twice the CPU time."""

    def cpu() -> int:
        files = (f for m in fleet.members for f in pathlib.Path(f"/proc/{m.agent.pid}/task").glob("*/schedstat"))
        return sum(int(file.read_text().split()[0]) for file in files)

    fleet.prepare(fleet.setup.build)
    costs = []
    for count in (64, 1024):
        for member in fleet.members:
            member.config.write_text(f"shards = {count}\n")
            fleet.start_agent(member, fleet.setup.build)
        fleet.expect("settled indexes", FORMING, lambda: all(map(fleet.is_formed, fleet.members)))
        start, before = now(), cpu()
        time.sleep(27)  # sixty renewals
        messages = [event["message"]["t"] for event in fleet.members[0].events("raw", since=start)]
        costs.append((messages.count("shards"), cpu() - before))
        for member in fleet.members:
            member.agent.kill()
            member.agent.wait()
    (few_packets, few_cpu), (many_packets, many_cpu) = costs
    if not 0 < many_packets <= few_packets + len(fleet.members) or many_cpu > 2 * few_cpu:
        raise Failure(f"packets and CPU nanoseconds with 64 and with 1,024 shards: {costs}")
    return Figure(many_cpu / few_cpu, f"times the CPU time, {many_packets} packets after {few_packets}")


def cells() -> list[Cell]:
    return [*(Cell(row, 5, "faults", play_faults) for row in ROWS), Cell(ROWS[0], 5, "cost", play_cost)]
