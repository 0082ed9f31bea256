# SPDX-License-Identifier: MIT
"""The verdict as a prediction: plant latent defects on standbys, perhaps reboot one, read every verdict, and apply
one fault.

If all verdicts were ok, the service must be back within its bound. If nothing was planted, all must be ok."""

import contextlib
import dataclasses
import json
import math
import os
import pathlib
import random
import signal
import subprocess
import time
from collections.abc import Callable, Iterator

import causes
import voting
from case_latent import redate
from case_tls import Authority
from clock import Failure, now
from faults import Outcome, failover, kill_agent, measure, silence_host
from fleet import FORMING, Fleet, Member, program

FIRST_SEED = int(os.environ.get("FIRST_SEED", "0"))
ADDRESS = "10.77.0.99"
START = 0.5  # seconds for the resources to stop on one host and to start on another
FROZEN = 4.0  # seconds until a runner is found frozen
DETOUR = 10.0  # seconds for the role to pass through a host that has reported its own defect
REBOOT = 20.0  # seconds until a host is a full standby again, or is missed
WARNED = "warned"

# Each host has a folder $HOME with `app`, `conf` and `tool`. `app` needs the right `conf`, and the OCF agent `tool`.
APP = """#!/bin/sh
[ ! -e "$HOME/flaky" ] || (sleep 15; kill -KILL $$) &
[ ! -e "$HOME/crashes" ] && [ ! -e "$HOME/broken" ] && grep -q right "$HOME/conf" && exec "$@"
"""
AGENT = """#!/bin/sh
case $1 in
start) [ -e "$HOME/tool" ] || exit 5; touch "$HOME/started";;
stop) rm -f "$HOME/started";;
monitor) [ -e "$HOME/started" ] || exit 7;;
validate-all) [ -e "$HOME/tool" ] || exit 5;;
esac
"""


def install(path: pathlib.Path, text: str) -> None:
    """Another process writes the program: a fork in a concurrent trial would make it "busy" for execution."""
    subprocess.run(["install", "-D", "/dev/stdin", path], input=text.encode(), check=True)


def family(pid: int) -> Iterator[int]:
    yield pid
    with contextlib.suppress(OSError):
        for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            yield from family(int(child))


def send(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Episode:
    """A fleet whose service has an address, perhaps an OCF resource, a command, `ready` and `compare`."""

    def __init__(self, fleet: Fleet, has_ocf: bool) -> None:
        self.fleet, self.has_ocf = fleet, has_ocf
        self.frozen: list[int] = []
        self.cleanup = contextlib.ExitStack()
        self.authority: Authority
        install(fleet.directory / "resource.d/test/Agent", AGENT)
        for member in fleet.members:
            home = self.home(member)
            install(home / "app", APP)
            (home / "conf").write_text("right")
            (home / "tool").touch()
            member.variables = (f"HOME={home}", f"PATH={home}:{os.environ['PATH']}", f"OCF_ROOT={fleet.directory}")
            (home / "state").mkdir()
            member.variables += (f"STATE_DIRECTORY={home}/state",)
            self.declare(member)

    def home(self, member: Member) -> pathlib.Path:
        return self.fleet.directory / member.name

    def declare(self, member: Member, address: str = ADDRESS) -> None:
        home, words = self.home(member), ", ".join(map(json.dumps, self.fleet.job_command(member)))
        lines = [
            f'vip = "{address}/24"' if address else "",
            'ocf tool { agent = "test:Agent" }' if self.has_ocf else "",
            f"exec = {{ app, {words} }}",
            f'ready {{ exec = {{ test, "!", "-e", "{home}/broken" }} interval = 5 }}',
            f'compare = "{home}/conf"',
        ]
        member.config.write_text("\n".join(("group g { service {", *lines, "} }\n")))
        member.config.chmod(0o644)

    def redeclare(self, member: Member, address: str) -> None:
        self.declare(member, address)
        self.fleet.ctl(member, "reload")

    def freeze(self, member: Member) -> None:
        pids = list(family(member.runner.pid))
        self.frozen += pids
        send(pids, signal.SIGSTOP)

    def reboot(self, member: Member) -> None:
        pids = [member.agent.pid, *family(member.runner.pid)]
        send(pids, signal.SIGSTOP)
        send(pids, signal.SIGKILL)
        self.frozen = [pid for pid in self.frozen if pid not in pids]  # their numbers will be reused
        member.agent.wait()
        member.runner.wait()
        self.fleet.start_agent(member, self.fleet.setup.build)
        self.fleet.start_runner(member, self.fleet.setup.build)

    def secure_witness(self) -> None:
        fleet, address = self.fleet, self.fleet.broker_hosts["mqtt"].address
        self.authority = Authority(fleet.directory, "ca")
        certificate, key = self.authority.certify("broker")
        certificate.with_suffix(".ext").write_text(f"subjectAltName = IP:{address}\n")
        redate(self.authority, "broker", -60, 86400)
        fleet.broker_settings = f"certfile {certificate}\nkeyfile {key}\n"
        fleet.witness_url = f"mqtts://{address}:1883?ca={self.authority.certificate}"

    def verdict(self, member: Member) -> str:
        command = [self.fleet.setup.build / "actorctl", "-s", member.socket, "check"]
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=FORMING).stdout.strip()

    def verdicts(self) -> dict[Member, str]:
        return {member: self.verdict(member) for member in self.fleet.members}


def are_ok(verdicts: dict[Member, str]) -> bool:
    return all(text.startswith("OK") for text in verdicts.values())


# --- Defects ---


def crash_once(episode: Episode, member: Member) -> None:
    """Nothing tests for this defect, so the host gets one attempt."""
    fleet, start = episode.fleet, now()
    (episode.home(member) / "crashes").touch()
    fleet.ctl(fleet.leader(), "handover", "--steady", member.name)
    fleet.wait(10, lambda: member.events("steady", since=start))


def block(direction: str) -> Callable[[Episode, Member], object]:
    chain = f"type filter hook {direction} priority 0; meta l4proto {{ udp, tcp }} drop;"
    rules = f"table inet way {{ chain {direction}s {{ {chain} }}; }}\n"
    return lambda _, member: member.host.run("nft", "-f", "-", given=rules)


def undone(episode: Episode, member: Member) -> None:
    """A mistake that is repaired must leave no trace."""
    episode.redeclare(member, "10.77.0.98")
    (episode.home(member) / "broken").touch()
    time.sleep(8)
    (episode.home(member) / "broken").unlink()
    episode.redeclare(member, ADDRESS)


def make_flaky(episode: Episode, _: Member) -> None:
    for member in episode.fleet.members:
        (episode.home(member) / "flaky").touch()
    crash_job(episode.fleet, episode.fleet.leader())


def protect_state(episode: Episode, member: Member) -> None:
    state = episode.home(member) / "state"
    subprocess.run(["mount", "--bind", "-o", "ro", state, state], check=True)
    episode.cleanup.callback(subprocess.run, ["umount", "--lazy", state], check=True)


def expire_witness(episode: Episode, _: Member) -> None:
    redate(episode.authority, "broker", -60, -1)
    episode.fleet.broker.send_signal(signal.SIGHUP)


def filter_witness(member: Member, kind: str, action: str) -> None:
    chain = f"type {kind} hook output priority 0; tcp dport 1883 {action};"
    member.host.run("nft", "-f", "-", given=f"table ip witness {{ chain {kind}s {{ {chain} }}; }}\n")


def second_broker(episode: Episode, member: Member) -> None:
    """From the witness's next restart on, its address leads this host to another broker."""
    fleet, config = episode.fleet, episode.fleet.directory / "second.conf"
    host = fleet.broker_hosts["mqtt"]
    config.write_text("user root\nlistener 1884\nallow_anonymous true\n")
    fleet.spawn(host, [program("mosquitto"), "-c", str(config)], fleet.directory / "second.log")
    filter_witness(member, "nat", f"dnat to {host.address}:1884")
    voting.kill_broker(fleet)
    fleet.start_broker()


def misname(episode: Episode, member: Member) -> None:
    """The host returns under a name that `voters` lacks."""
    fleet = episode.fleet
    voting.stop_agent(fleet, member)
    command = fleet.agent_command(member, fleet.setup.build)
    command[command.index("-n") + 1] += ".example"
    member.agent = fleet.spawn(member.host, ["env", *member.variables, *command], member.log, member.event_file)


@dataclasses.dataclass(frozen=True)
class Defect:
    name: str
    plant: Callable[[Episode, Member], object]
    seconds: float  # until the verdict must show it, and any backoff has expired
    needs_ocf: bool | None = None  # None: either will do
    reaches_leader: bool = False  # the leader must warn, even if it has another standby


WITNESS_DEFECTS = (
    Defect("leader-lacks-witness", lambda episode, _: filter_witness(episode.fleet.leader(), "filter", "drop"), 10),
    Defect("standby-lacks-witness", lambda _, member: filter_witness(member, "filter", "drop"), 10),
    Defect("second-broker", second_broker, 30),
    Defect("expired-witness", expire_witness, 28),
    Defect("hung-witness", lambda episode, _: episode.fleet.broker.send_signal(signal.SIGSTOP), 10),
    Defect("dead-witness", lambda episode, _: voting.kill_broker(episode.fleet), 10),
    Defect("no-voter", misname, 20),
)

# In the order of planting: an attempt needs a host that is otherwise sound.
DEFECTS = (
    Defect("crashing", crash_once, 25),
    Defect("undone", undone, 15),
    Defect("flaky", make_flaky, 55, reaches_leader=True),
    Defect("other-address", lambda episode, member: episode.redeclare(member, "10.77.0.98"), 36),
    Defect("no-address", lambda episode, member: episode.redeclare(member, ""), 36),
    Defect("other-file", lambda episode, member: (episode.home(member) / "conf").write_text("wrong"), 66),
    Defect("unready", lambda episode, member: (episode.home(member) / "broken").touch(), 16),
    Defect("bad-config", lambda _, member: member.config.write_text("group g {"), 20, reaches_leader=True),
    Defect("bad-key", lambda episode, _: (episode.fleet.directory / "key").write_text("0"), 20, reaches_leader=True),
    Defect("read-only", protect_state, 20, reaches_leader=True),
    Defect("empty-program", lambda episode, member: install(episode.home(member) / "app", ""), 22, needs_ocf=False),
    Defect("no-program", lambda episode, member: (episode.home(member) / "app").unlink(), 14, needs_ocf=False),
    Defect("no-ocf-program", lambda episode, member: (episode.home(member) / "tool").unlink(), 16, needs_ocf=True),
    Defect("disabled", lambda episode, member: episode.fleet.ctl(member, "disable"), 12),
    Defect("frozen-runner", Episode.freeze, 30),
    Defect("dead-runner", lambda _, member: send(list(family(member.runner.pid)), signal.SIGKILL), 12),
    Defect("deaf", block("input"), 40),
    Defect("mute", block("output"), 40),
)


# --- Faults ---


def orderly(end: Callable[[Fleet, Member], object]) -> Callable[[Episode, Member], Outcome]:
    def apply(episode: Episode, leader: Member) -> Outcome:
        start = now()
        end(episode.fleet, leader)
        return failover(episode.fleet, leader, start, "orderly stop")

    return apply


def freeze_runner(episode: Episode, leader: Member) -> Outcome:
    start = now()
    episode.freeze(leader)
    outcome = failover(episode.fleet, leader, start, "host silent")
    return dataclasses.replace(outcome, bound=outcome.bound + FROZEN)


def crash_job(fleet: Fleet, leader: Member) -> None:
    os.kill([run for run in fleet.runs() if run.host == leader.name][-1].pid, signal.SIGKILL)


FAULTS: dict[str, Callable[[Episode, Member], Outcome]] = {
    "silent": lambda episode, leader: silence_host(episode.fleet, leader),
    "killed": lambda episode, leader: kill_agent(episode.fleet, leader),
    "term": orderly(lambda _, leader: leader.agent.terminate()),
    "disable": orderly(lambda fleet, leader: fleet.ctl(leader, "disable")),
    "crash": orderly(crash_job),
    "frozen-runner": freeze_runner,  # with an OCF resource the role must stay
}


def partition(episode: Episode, leader: Member) -> Outcome:
    start = now()
    voting.cut_peer(episode.fleet, voting.peer_of(episode.fleet, leader))
    time.sleep(3 * voting.WAIT)
    return measure(episode.fleet, start, 0.0)


WITNESS_FAULTS = {"partition": partition}


# --- Episodes ---


def judge(episode: Episode, planted: set[str], fault: str) -> Outcome:
    """If only a standby warns, the leader still promises a takeover, which may then take a detour."""
    fleet, verdicts = episode.fleet, episode.verdicts()
    if planted <= {"undone"} and not are_ok(verdicts):
        raise Failure(f"a false alarm: {list(verdicts.values())}")
    if planted & {defect.name for defect in WITNESS_DEFECTS} and are_ok(verdicts):
        raise Failure("no verdict warns")
    running = fleet.running()
    is_promised = len(running) == 1 and verdicts[running[0]].startswith("OK")
    if is_promised and any(planted == {defect.name} for defect in DEFECTS if defect.reaches_leader):
        raise Failure(f"the leader does not warn: {list(verdicts.values())}")
    if not are_ok(verdicts) and (not is_promised or planted & {"deaf", "mute"}):
        return Outcome(0.0, 0.0, math.inf, now(), WARNED)
    leader = fleet.leader()
    epoch = leader.last("steady")["epoch"]
    outcome = (FAULTS | WITNESS_FAULTS)[fault](episode, leader)
    outcome.bound += START + (0 if are_ok(verdicts) else DETOUR)
    if not any(f" {ADDRESS}/" in member.host.run("ip", "-o", "address") for member in fleet.wait(1, fleet.running)):
        outcome.outage = math.inf
    elif fault not in WITNESS_FAULTS:  # these move nothing
        causes.compare(fleet, leader, epoch, fault, outcome.outage)
    return outcome


def play(fleet: Fleet, seed: int, names: tuple[str, ...] | None = None, reboots: bool = False) -> Outcome:
    """`names` chooses the defects; by default there are up to two random ones, and a reboot at random."""
    chance = random.Random(f"{fleet.row.name} {len(fleet.members)} {FIRST_SEED + seed}")
    episode = Episode(fleet, has_ocf=chance.random() < 0.5)
    defects = [defect for defect in DEFECTS if defect.needs_ocf in (None, episode.has_ocf)]
    defects += WITNESS_DEFECTS if fleet.row.witness else ()
    if names is None:
        names = tuple(defect.name for defect in chance.sample(defects, chance.choice((0, 1, 1, 2))))
        reboots = chance.random() < 1 / 3 and "no-voter" not in names  # a reboot would restore the name
    defects = [defect for defect in defects if defect.name in names]
    faults = FAULTS | WITNESS_FAULTS if fleet.row.witness else FAULTS
    fault = chance.choice([name for name in faults if name != "frozen-runner" or not episode.has_ocf])
    story = f"seed {FIRST_SEED + seed}, defects {' '.join(names) or 'none'}, reboot {reboots}, fault {fault}"
    try:
        if "expired-witness" in names:
            episode.secure_witness()
        fleet.start()
        if not fleet.wait(FORMING, lambda: are_ok(episode.verdicts()), poll=1.0):
            raise Failure(f"a false alarm from the start: {list(episode.verdicts().values())}")
        leader = fleet.leader()
        victim = next(member for member in fleet.members if member is not leader)
        for defect in defects:
            victim = chance.choice([member for member in fleet.members if member is not leader])
            defect.plant(episode, victim)
            if defect.name == "crashing":
                leader = fleet.leader()
        if reboots:
            time.sleep(3)  # for the commands that have planted the defects
            episode.reboot(victim)
            time.sleep(REBOOT)
        time.sleep(max((defect.seconds for defect in defects), default=8) + chance.uniform(0, 3))
        outcome = judge(episode, set(names), fault)
    except Failure as failure:
        raise type(failure)(f"{story}: {failure}") from None
    finally:
        send(episode.frozen, signal.SIGKILL)
        episode.cleanup.close()
    (fleet.directory / "story").write_text(story + "\n")
    return outcome
