# SPDX-License-Identifier: MIT
"""The cells of the harness, and one trial of a cell on a fleet of its own."""

import dataclasses
import math
import pathlib
import shutil
import tempfile
import time
import zlib
from collections.abc import Callable

import builds
import commands
import prediction
import resources
import soak
import timeline
import voting
from clock import Failure, Inconclusive, Skip, longest_stall, now, verdict
from faults import FAULTS, Fault, Outcome, measure
from fleet import FORMING, Fleet, KeepalivedFleet, Row, Setup
from service_faults import SERVICE_FAULTS

STRICT = ("--strict", "{dir}/{name}.db", "--strict-expect", "{size}")
STRICT += ("--strict-voters", "{size}", "--strict-key", "{dir}/key")

KEY = ("--key-file", "{dir}/key")

UDP = Row("udp", "udp")
MQTT = Row("mqtt", "mqtt")
ROWS = (
    UDP,
    MQTT,
    Row("serf", "serf"),
    Row("mqtt-key", "mqtt", options=KEY),
    Row("strict", "mqtt", (3, 5), STRICT),
)
LINK_ROWS = (
    Row("unicast", "unicast", (2, 3)),
    Row("two-brokers", "mqtt", (3,), KEY, second="mqtt2"),
    Row("broker-lan", "mqtt", (3,), KEY, second="udp"),
    Row("broker-on-leader", "mqtt", (2,), KEY, second="unicast", broker_on_leader=True),
)
VOTING_ROWS = (
    Row("vote-witness", "unicast", (2,), votes=True, witness=True),
    Row("vote-broker", "mqtt", (2,), KEY, second="unicast", votes=True),
    Row("vote-three", "unicast", (3,), votes=True),
)
VOTING_CABLE = Row("vote-cable", "cable", (2,), votes=True, witness=True)  # a host's death removes the carrier
HOOK_ROWS = tuple(dataclasses.replace(row, name=f"{row.name}-hooks", hooks=True) for row in ROWS)
SERVE_ROWS = (Row("udp-serve", "udp", (2,), is_declared=True), Row("mqtt-serve", "mqtt", (2,), is_declared=True))
PREDICTION_ROWS = (
    Row("udp-predict", "udp", (2, 3), KEY, is_declared=True),
    Row("mqtt-predict", "mqtt", (2, 3), KEY, is_declared=True),
    Row("vote-predict", "unicast", (2,), KEY, is_declared=True, votes=True, witness=True),
)
COMMAND_ROWS = (
    Row("commands", "unicast", (2,), KEY, is_declared=True, votes=True, witness=True),
    Row("commands", "unicast", (3,), KEY, is_declared=True, votes=True),
)
LAN = Row("udp-lan", "udp", options=("--profile", "lan"))
KEEPALIVED = Row("keepalived", "vrrp", advert=1.0)
KEEPALIVED_FAST = Row("keepalived-fast", "vrrp", advert=0.1)
METERED = (
    Row("udp-metered", "udp", options=("--profile", "metered")),
    Row("mqtt-metered", "mqtt", options=("--profile", "metered")),
)

GRACE = 10.0
SETTLING_SECONDS = 15.0  # the hosts announce their job and its first start in that time
IDLE_SECONDS = 60.0
LOSS_SECONDS = 600.0
LOSS_PERCENT = 5.0


@dataclasses.dataclass(frozen=True)
class Cell:
    row: Row
    size: int
    kind: str
    play: Callable[[Fleet, int, int], "Outcome | Figure"]  # fleet, trial, of how many
    repeats: bool = False

    @property
    def name(self) -> str:
        return f"{self.row.name}/{self.size}/{self.kind}"


@dataclasses.dataclass
class Figure:
    """A measurement that is judged only against a target."""

    value: float
    unit: str


@dataclasses.dataclass
class Result:
    cell: Cell
    number: int
    outcome: Outcome | Figure | None = None
    overlap: float = 0.0
    problem: str = ""
    skipped: str = ""
    is_inconclusive: bool = False  # a measured stall of the machine explains the problem


def fault_cell(row: Row, size: int, fault: Fault) -> Cell:
    def play(fleet: Fleet, number: int, count: int) -> Outcome:
        fleet.stop_seconds, fleet.has_check = fault.stop_seconds, fault.has_check
        fleet.grace = GRACE if fault in SERVICE_FAULTS else None
        fleet.start()
        leader = fleet.leader()
        if size == 2 and number % 2 == 0:  # the hard case: the leader has the turn too
            fleet.wait(
                2 * fleet.promise.cycle,
                lambda: leader.last("tag", "untag", "detag").get("event") == "tag",
            )
        # The trials of a cell are evenly spread over a turn, and the cells are offset.
        offset = zlib.crc32(cell.name.encode()) / 2**32
        turn = fleet.promise.cycle - (fleet.promise.gap if row.advert == 0 else 0)
        time.sleep((number + offset) / count * turn)
        return fault.apply(fleet, fleet.leader())

    cell = Cell(row, size, fault.name, play, repeats=True)
    return cell


def play_upgrade(fleet: Fleet, _number: int, _count: int) -> Outcome:
    """Replaces the previous release host by host, the job's host first, and then goes back."""
    old = builds.release(builds.PREVIOUS_RELEASE)
    fleet.start(old)
    start, steps = now(), 2 * len(fleet.members)
    for build in (fleet.setup.build, old):
        waiting = list(fleet.members)
        while waiting:
            leader = fleet.leader()
            member = leader if leader in waiting else waiting[0]
            waiting.remove(member)
            for process in (member.runner, member.agent):
                process.terminate()
                fleet.expect("an orderly stop", FORMING, lambda p=process: p.poll() is not None)
            fleet.start_agent(member, build)
            fleet.start_runner(member, build)
            fleet.await_formed()
    return measure(fleet, start, steps * fleet.promise.bounds["orderly stop"])


def play_idle(fleet: Fleet, _number: int, _count: int) -> Figure:
    for host in fleet.lan.hosts:  # router solicitations are not the group's packets
        host.run("sh", "-c", "echo 1 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6")
    fleet.start()
    time.sleep(SETTLING_SECONDS)
    start, before = now(), fleet.packets()
    time.sleep(IDLE_SECONDS)
    return Figure((fleet.packets() - before) / (now() - start), "packets/s")


def play_loss(fleet: Fleet, _number: int, _count: int) -> Figure:
    """Every new start of the job is a false failover."""
    fleet.start()
    before = len(fleet.runs())
    fleet.lan.loss(LOSS_PERCENT)
    time.sleep(LOSS_SECONDS)
    if fleet.lan.lost() == 0:
        raise Failure("the bridge has dropped no packet")
    fleet.leader()
    return Figure(len(fleet.runs()) - before, "false failovers")


def matrix() -> list[Cell]:
    return [
        fault_cell(row, size, fault)
        for row in (*ROWS, *LINK_ROWS, *SERVE_ROWS)
        for size in row.sizes
        for fault in FAULTS
        if fault.applies_to(row)
    ]


def services() -> list[Cell]:
    """The smallest fleet of each row, and for `run` one of three, where the leader has a choice."""
    return [
        fault_cell(row, size, fault)
        for row in (*ROWS, *HOOK_ROWS, *SERVE_ROWS)
        for size in sorted({row.sizes[0], row.sizes[0] if row.hooks else 3})
        for fault in SERVICE_FAULTS
        if fault.applies_to(row)
    ]


def votes() -> list[Cell]:
    """With the silent leaders of unicast, for comparison. Hooks and declared services get the basic faults."""
    common = (*FAULTS, *(fault for fault in SERVICE_FAULTS if fault.name in ("term", "disable", "handover", "crash")))
    faults = {row: (*common, *voting.FAULTS) for row in VOTING_ROWS}
    faults[VOTING_CABLE] = voting.FAULTS
    faults[LINK_ROWS[0]] = tuple(fault for fault in FAULTS if fault.name == "silent")
    basic = tuple(fault for fault in (*common, *voting.FAULTS) if fault.name in ("cut", "term", "peer-cut"))
    faults[dataclasses.replace(VOTING_ROWS[0], name="vote-serve", is_declared=True)] = basic
    faults[dataclasses.replace(VOTING_ROWS[1], name="vote-hold", options=(*KEY, "--hold"))] = basic
    faults[dataclasses.replace(VOTING_ROWS[0], name="vote-hooks", hooks=True)] = basic[1:]
    return [
        fault_cell(row, size, fault)
        for row, own in faults.items()
        for size in row.sizes
        for fault in own
        if fault.applies_to(row)
    ]


def episodes() -> list[Cell]:
    return [
        Cell(row, size, "random", lambda fleet, number, _: prediction.play(fleet, number), repeats=True)
        for row in PREDICTION_ROWS
        for size in row.sizes
    ]


def lasting_episodes() -> list[Cell]:
    """Each defect that only a start or a new connection would show, without and with a reboot."""

    def cell(name: str, reboots: bool) -> Cell:
        kind = f"lasting-{name}" + "-reboot" * reboots
        return Cell(PREDICTION_ROWS[2], 2, kind, lambda f, number, _: prediction.play(f, number, (name,), reboots))

    names = ("undone", "crashing", "flaky", "bad-config", "bad-key", "read-only", "expired-witness")
    return [cell(name, reboots) for name in names for reboots in (False, True)]


def resource_episodes() -> list[Cell]:
    def cell(engine: str, victim: str) -> Cell:
        return Cell(PREDICTION_ROWS[0], 2, f"{engine}-{victim}", lambda f, *_: resources.play(f, engine, victim))

    return [cell(engine, victim) for engine in resources.ENGINES for victim in resources.VICTIMS]


def short_episodes() -> list[Cell]:
    def cell(kind: str, *names: str) -> Cell:
        return Cell(PREDICTION_ROWS[0], 2, kind, lambda fleet, number, _: prediction.play(fleet, number, names), True)

    return [cell("sound"), cell("unready", "unready"), cell("dead-runner", "dead-runner")]


def command_cell(row: Row, kind: str) -> Cell:
    def play(fleet: Fleet, number: int, _count: int) -> Figure:
        return Figure(commands.play(fleet, number, commands.SCRIPTS.get(kind)), "commands")

    return Cell(row, row.sizes[0], kind, play, repeats=kind not in commands.SCRIPTS)


def command_episodes() -> list[Cell]:
    scripted = [command_cell(COMMAND_ROWS[0], kind) for kind in commands.SCRIPTS]
    return scripted + [command_cell(row, "random") for row in COMMAND_ROWS]


def soaks() -> list[Cell]:
    cells = [Cell(row, 5, "soak", soak.play) for row in ROWS if row.name in ("udp", "mqtt", "strict")]
    return cells + [Cell(row, row.sizes[0], "soak", voting.play_soak) for row in VOTING_ROWS]


def upgrades() -> list[Cell]:
    return [Cell(row, 3, "upgrade", play_upgrade) for row in (UDP, MQTT)]


def comparisons() -> list[Cell]:
    silent = next(fault for fault in FAULTS if fault.name == "silent")
    fast = (LAN, KEEPALIVED, KEEPALIVED_FAST)
    return [
        *(Cell(row, 3, "loss", play_loss) for row in (UDP, MQTT, KEEPALIVED)),
        *(Cell(row, 5, "idle", play_idle) for row in (UDP, MQTT, *fast, *METERED)),
        *(fault_cell(row, 3, silent) for row in fast),
    ]


def run_trial(setup: Setup, cell: Cell, number: int, count: int) -> Result:
    """The files of a trial that fails are kept."""
    result = Result(cell, number)
    prefix = cell.name.replace("/", "-") + "."
    directory = pathlib.Path(tempfile.mkdtemp(prefix=prefix, dir=setup.directory))
    directory.chmod(0o1777 if setup.unprivileged else 0o700)
    kind = KeepalivedFleet if cell.row.transport == "vrrp" else Fleet
    try:
        fleet = kind(setup, cell.row, cell.size, directory)
        try:
            result.outcome = cell.play(fleet, number, count)
        finally:
            fleet.close()
    except Skip as skip:
        result.skipped = str(skip)
    except Failure as failure:
        result.problem, result.is_inconclusive = str(failure), isinstance(failure, Inconclusive)
        result.overlap = timeline.overlap(timeline.read_runs(directory), 0, math.inf)
    if isinstance(outcome := result.outcome, Outcome):
        result.overlap = outcome.overlap if kind is Fleet else 0.0
        if outcome.outage > outcome.bound:
            why = f"outage {outcome.outage:.2f} s, bound {outcome.bound:g} s"
            failure = verdict(why, longest_stall(outcome.start), outcome.outage - outcome.bound)
            result.problem, result.is_inconclusive = str(failure), isinstance(failure, Inconclusive)
    if result.overlap > 0:
        result.problem = f"overlap {result.overlap:.3f} s {result.problem}".strip()
        result.is_inconclusive = False
    if result.problem:
        result.problem += f" (files: {directory})"
    else:
        shutil.rmtree(directory)
    return result
