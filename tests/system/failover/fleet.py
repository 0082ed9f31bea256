# SPDX-License-Identifier: MIT
"""A fleet: hosts in network namespaces, each with an agent and a runner of the job."""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from typing import Any, TypeVar

import serf
import timeline
from clock import FACTOR, Failure, Skip, now, overdue
from lan import PATH, Host, Lan
from processes import copy_program

T = TypeVar("T")

POLL = 0.1
FORMING = 90.0  # seconds for a fleet to settle and start its job
NOBODY = 65534
AS_NOBODY = (
    "setpriv",
    f"--reuid={NOBODY}",
    f"--regid={NOBODY}",
    "--clear-groups",
    "--pdeathsig=KILL",
)

# Arguments: a prefix for its files, and the job. The job holds the lock for as long as it lives.
HOOK = """#!/bin/sh
base=$1; shift
exec 9>"$base.lock"
if [ "$ACTOR_EVENT" = steady ]; then
    flock -n 9 || exit 0
    setsid "$@" &
    echo $! >"$base.pid"
else
    flock -n 9 || { kill "$(cat "$base.pid")"; flock 9; }
fi
"""


@dataclasses.dataclass(frozen=True)
class Row:
    """A kind of deployment."""

    name: str
    transport: str  # udp, unicast, cable (multicast on a direct link), mqtt, serf or vrrp
    sizes: tuple[int, ...] = (2, 3, 5)
    options: tuple[str, ...] = ()  # of actord; {dir} and {name} are filled in
    advert: float = 0.0  # keepalived's interval
    hooks: bool = False  # the agent's hooks start and stop the job, and there is no runner
    is_declared: bool = False  # the job is the `exec` of a service under actorctl serve
    second: str = ""  # the transport of --link: udp, unicast, or mqtt2 for a second broker
    broker_on_leader: bool = False  # the first host runs the broker, and leads
    votes: bool = False  # all hosts are voters
    witness: bool = False  # a broker that is no link serves as witness

    @property
    def links(self) -> tuple[str, ...]:
        return (self.transport, self.second) if self.second else (self.transport,)

    @property
    def brokers(self) -> list[str]:
        return ["mqtt"] if self.witness else [link for link in self.links if link.startswith("mqtt")]


@dataclasses.dataclass(frozen=True)
class Setup:
    """What all fleets of a run share."""

    build: pathlib.Path
    job: pathlib.Path
    directory: pathlib.Path
    unprivileged: bool = False


@dataclasses.dataclass(frozen=True)
class Promise:
    """The group's timing and failover bounds, in seconds."""

    cycle: float
    gap: float
    lease: float
    bounds: dict[str, float]  # by label: process killed, host silent, orderly stop

    @property
    def heartbeat(self) -> float:
        """The longest interval between the steady leader's heartbeats."""
        return 0.45 * self.lease


def read_promise(text: str) -> Promise:
    """From the output of actord --check."""

    def number(pattern: str) -> float | None:
        found = re.search(pattern.replace("#", r"([\d.]+)"), text)
        return float(found.group(1)) if found else None

    cycle, gap = number("cycle # s") or 10.0, number("gap # s") or 1.5
    lines = re.findall(r"failover, ([a-z ]+): at most ([\d.]+) s", text)
    bounds = {label: float(seconds) for label, seconds in lines}
    if not bounds:
        raise Failure(f"actord --check prints no failover bounds: {text}")
    return Promise(cycle, gap, number("lease # s") or 2 * gap, bounds)


def program(name: str) -> str:
    path = shutil.which(name, path=PATH)
    if path is None:
        raise Skip(f"{name} is not installed")
    return path


class Member:
    """One host, and the processes that decide whether the job runs there."""

    def __init__(self, host: Host, directory: pathlib.Path) -> None:
        self.host = host
        self.name = f"h{host.number}"
        self.socket = directory / f"{self.name}.sock"
        self.log = directory / f"{self.name}.log"
        self.event_file = directory / f"{self.name}.events"
        self.event_file.touch()
        self.config = directory / f"{self.name}.conf"
        self.config.touch()
        self.health_file = directory / f"{self.name}.healthy"
        self.health_file.touch()
        self.agent: subprocess.Popen[bytes]
        self.runner: subprocess.Popen[bytes]
        self.serf: serf.Agent | None = None
        self.variables: tuple[str, ...] = ()  # NAME=VALUE, for its agent and `actorctl serve`
        self.started = 0.0
        self.offset = 0
        self.parsed: list[dict[str, Any]] = []

    def events(self, *kinds: str, since: float = 0.0) -> list[dict[str, Any]]:
        with open(self.event_file, "rb") as file:
            file.seek(self.offset)
            for line in file:
                if line.endswith(b"\n"):
                    self.offset += len(line)
                    self.parsed.append(json.loads(line))
        return [e for e in self.parsed if e["event"] in kinds and e["mono"] >= since]

    def last(self, *kinds: str) -> dict[str, Any]:
        """The latest such event of the current agent, or an empty one."""
        events = self.events(*kinds, since=self.started)
        return events[-1] if events else {}


class Fleet:
    """Hosts with actord and actorctl run. Each broker has a host of its own, unless the row says otherwise."""

    def __init__(self, setup: Setup, row: Row, size: int, directory: pathlib.Path):
        self.setup, self.row, self.directory = setup, row, directory
        self.stop_seconds = 0.0  # that the job needs after SIGTERM
        self.grace: float | None = None  # of the runners
        self.broker_settings = ""
        self.witness_url = ""  # replaces that of the plain broker
        self.has_check = False
        self.processes: list[subprocess.Popen[bytes]] = []
        self.lan = Lan(size + (0 if row.broker_on_leader else len(row.brokers)))
        self.broker_hosts = dict(zip(row.brokers, self.lan.hosts[0 if row.broker_on_leader else size :], strict=False))
        self.members = [Member(host, directory) for host in self.lan.hosts[:size]]
        self.broker: subprocess.Popen[bytes]
        self.promise: Promise

    def close(self) -> None:
        for member in self.members:
            if member.serf is not None:
                member.serf.remove()
        for process in reversed(self.processes):
            self.signal(process, signal.SIGKILL)
            process.wait()
        for member in self.members:
            self.kill_job(member)
        self.lan.close()

    # --- Processes ---

    def spawn(
        self,
        host: Host,
        command: list[str],
        log: pathlib.Path,
        out: pathlib.Path | None = None,
    ) -> subprocess.Popen[bytes]:
        with open(log, "ab") as errors, open(out or log, "ab") as output:
            process = subprocess.Popen(
                [*host.prefix, *command],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=errors,
                start_new_session=True,
            )
        self.processes.append(process)
        return process

    @staticmethod
    def signal(process: subprocess.Popen[bytes], number: int) -> None:
        """Signals the process and its group."""
        if process.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, number)

    def job_command(self, member: Member) -> list[str]:
        prefix = self.directory / f"job.{member.name}"
        return [str(self.setup.job), str(prefix), str(self.stop_seconds)]

    def kill_job(self, member: Member) -> None:
        prefix = self.job_command(member)[1].encode()
        for run in self.runs():
            with contextlib.suppress(OSError):  # the pid may be another's by now
                if prefix in pathlib.Path(f"/proc/{run.pid}/cmdline").read_bytes():
                    os.kill(run.pid, signal.SIGKILL)

    def url(self, member: Member, link: str) -> str:
        if member.serf is not None:
            return member.serf.url
        if link in self.broker_hosts:
            return f"mqtt://{self.broker_hosts[link].address}"
        if link == "unicast":
            return "udp://0.0.0.0?" + "&".join(f"peer={other.host.address}" for other in self.members)
        return "udp://239.255.77.77?iface=" + ("eth1" if link == "cable" else "eth0")

    def agent_command(self, member: Member, build: pathlib.Path) -> list[str]:
        url = self.url(member, self.row.transport)
        fields = {"dir": self.directory, "name": member.name, "size": len(self.members)}
        hook = " ".join([f"{self.directory}/hook", f"{self.directory}/{member.name}", *self.job_command(member)])
        return [
            str(build / "actord"),
            *("-c", str(member.config), "-n", member.name),
            *(("--on", f"steady,unsteady={hook}") if self.row.hooks else ()),
            *(("--health", f"test -e {member.health_file}") if self.has_check else ()),
            *("-g", "g", "-t", url, "--listen", str(member.socket)),
            *(("--link", self.url(member, self.row.second)) if self.row.second else ()),
            *(word for voter in self.members if self.row.votes for word in ("--voters", voter.name)),
            *(("--witness", self.witness_url or self.url(member, "mqtt")) if self.row.witness else ()),
            *("--events", "--raw", "--log", "info"),
            *(option.format(**fields) for option in self.row.options),
        ]

    def start_agent(self, member: Member, build: pathlib.Path) -> None:
        member.started = now()
        command = self.agent_command(member, build)
        if self.row.hooks and self.setup.unprivileged:
            os.chown(self.directory / "key", NOBODY, NOBODY)
            copy = self.directory / f"actord-{len(self.processes)}"
            command[:1] = [*AS_NOBODY, copy_program(build / "actord", copy)]
        member.agent = self.spawn(member.host, ["env", *member.variables, *command], member.log, member.event_file)

    def start_server(self, member: Member, build: pathlib.Path) -> None:
        file = self.directory / f"{member.name}.service"
        grace = "" if self.grace is None else f"grace = {self.grace}"
        words = ", ".join(map(json.dumps, self.job_command(member)))
        file.write_text(f"group g {{ service {{ exec = {{ {words} }} {grace} }} }}\n")
        file.chmod(0o644)
        if "service" in member.config.read_text():  # the trial has declared its own
            file = member.config
        command = ["env", *member.variables, f"RUNTIME_DIRECTORY={self.directory}"]
        command += [str(build / "actorctl"), "-s", str(member.socket)]
        member.runner = self.spawn(member.host, [*command, "serve", "-c", str(file)], member.log)

    def start_runner(self, member: Member, build: pathlib.Path) -> None:
        if self.row.is_declared:
            self.start_server(member, build)
            return
        command = [str(build / "actorctl")]
        if self.setup.unprivileged:
            self.expect(f"the socket of {member.name}", FORMING, member.socket.exists)
            member.socket.chmod(0o666)
            copy = self.directory / f"actorctl-{len(self.processes)}"
            command = [*AS_NOBODY, copy_program(build / "actorctl", copy)]
        command += ["-s", str(member.socket), "run"]
        command += [] if self.grace is None else ["--grace", str(self.grace)]
        member.runner = self.spawn(member.host, [*command, "--", *self.job_command(member)], member.log)

    def ctl(self, member: Member, *words: str) -> None:
        command = [str(self.setup.build / "actorctl"), "-s", str(member.socket), *words]
        self.spawn(member.host, command, member.log)

    @staticmethod
    def reload(member: Member, settings: str) -> None:
        member.config.write_text(settings.strip() + "\n")
        member.agent.send_signal(signal.SIGHUP)

    def spawn_broker(self, link: str) -> subprocess.Popen[bytes]:
        config = self.directory / f"{link}.conf"
        config.write_text("user root\nlistener 1883\nallow_anonymous true\n" + self.broker_settings)
        command = [program("mosquitto"), "-c", str(config)]
        return self.spawn(self.broker_hosts[link], command, self.directory / f"{link}.log")

    def start_broker(self) -> None:
        self.broker = self.spawn_broker("mqtt")

    def start_transport(self) -> None:
        if "mqtt" in self.broker_hosts:
            self.start_broker()
        if self.row.transport == "cable":
            first, second = (member.host for member in self.members)
            first.ip(f"link add eth1 type veth peer name eth1 netns {second.process.pid}")
            for host in (first, second):
                host.ip(f"address add 10.78.0.{host.number}/24 dev eth1", "link set eth1 up")
        if self.row.second == "mqtt2":
            self.spawn_broker("mqtt2")
        if self.row.transport == "serf":
            agents: list[serf.Agent] = []
            for member in self.members:
                member.serf = serf.Agent(member.name, self.directory, member.host)
                member.serf.start(agents)
                agents.append(member.serf)
            self.expect(
                "a Serf cluster",
                FORMING,
                lambda: all(agent.known() == len(agents) for agent in agents),
                poll=1.0,
            )

    def prepare(self, build: pathlib.Path) -> None:
        """Starts everything but the agents and runners."""
        (self.directory / "hook").write_text(HOOK)
        (self.directory / "hook").chmod(0o755)
        (self.directory / "key").touch(0o600)
        (self.directory / "key").write_text(os.urandom(32).hex() + "\n")
        self.start_transport()
        check = [*self.agent_command(self.members[0], build), "--check"]
        self.promise = read_promise(self.members[0].host.run("env", *self.members[0].variables, *check))

    def start(self, build: pathlib.Path | None = None) -> None:
        """Returns when the group has settled and the job runs."""
        build = build or self.setup.build
        self.prepare(build)
        for member in self.members:
            self.start_agent(member, build)
            if not self.row.hooks:
                self.start_runner(member, build)
        self.await_formed()
        if self.row.votes:
            self.await_redundancy()
        if self.row.broker_on_leader and self.leader() is not self.members[0]:
            self.ctl(self.leader(), "handover", "--steady", self.members[0].name)
            self.expect("the job on the broker's host", FORMING, lambda: self.running() == self.members[:1])

    # --- Observations ---

    def runs(self) -> list[timeline.Run]:
        return timeline.read_runs(self.directory)

    def running(self) -> list[Member]:
        """The hosts on which the job has just given a sign of life."""
        recent = now() - POLL
        names = {run.host for run in self.runs() if run.last > recent}
        return [member for member in self.members if member.name in names]

    def wait(self, seconds: float, test: Callable[[], T], poll: float = POLL) -> T:
        """Returns the first true result of the test, or its last result."""
        end = now() + seconds
        while not (result := test()) and now() < end:
            time.sleep(poll)
        return result

    def expect(self, what: str, seconds: float, test: Callable[[], T], poll: float = POLL) -> T:
        result = self.wait(seconds, test, poll)
        if not result:
            raise overdue(f"not within {seconds:.1f} s: {what}", seconds, seconds / FACTOR)
        return result

    def leader(self) -> Member:
        return self.expect("a running job", FORMING, self.running)[0]

    def is_formed(self, member: Member) -> bool:
        if "--strict" in self.row.options:
            return bool(member.last("strict-ready"))
        return member.last("settled", "settling").get("total") == len(self.members)

    def await_formed(self) -> None:
        self.expect(
            "a settled group with the job on one host",
            FORMING,
            lambda: all(map(self.is_formed, self.members)) and len(self.running()) == 1,
            poll=0.5,
        )

    def redundancy(self, member: Member) -> str:
        command = [self.setup.build / "actorctl", "-s", member.socket, "--json", "-g", "g", "status"]
        done = subprocess.run(command, capture_output=True, check=False, timeout=FORMING)
        return json.loads(done.stdout)["voting"]["redundancy"] if done.returncode == 0 else ""

    def await_redundancy(self) -> None:
        self.expect("full redundancy", FORMING, lambda: all(self.redundancy(m) == "full" for m in self.members), 2.0)

    def packets(self) -> int:
        """The frames that all hosts have sent, the broker's host included."""
        total = 0
        for host in self.lan.hosts:
            devices = pathlib.Path(f"/proc/{host.process.pid}/net/dev").read_text()
            total += int(devices.split("eth0:")[1].split()[9])
        return total


# Starts and kills the job as keepalived reports its state.
FOLLOW_VRRP = """fifo=$1; shift
while read -r _ _ state _; do
    case $state in
    MASTER) setpriv --pdeathsig KILL "$@" & job=$! ;;
    BACKUP | FAULT | STOP) [ -z "$job" ] || kill -9 "$job"; job= ;;
    esac
done <>"$fifo"
"""


class KeepalivedFleet(Fleet):
    """The same hosts and job under keepalived, for comparison."""

    def start(self, build: pathlib.Path | None = None) -> None:
        keepalived, advert = program("keepalived"), self.row.advert
        self.promise = Promise(advert, advert, 3 * advert, {"host silent": 4 * advert + 1})
        for member in self.members:
            base = self.directory / member.name
            os.mkfifo(f"{base}.fifo")
            pathlib.Path(f"{base}.conf").write_text(
                f"global_defs {{\nvrrp_version 3\nvrrp_notify_fifo {base}.fifo\n}}\n"
                f"vrrp_instance job {{\nstate BACKUP\ninterface eth0\n"
                f"virtual_router_id 7\npriority {101 - member.host.number}\n"
                f"advert_int {advert}\nvirtual_ipaddress {{\n10.77.0.99/24\n}}\n}}\n"
            )
            follow = ["sh", "-c", FOLLOW_VRRP, "sh", f"{base}.fifo"]
            follow += self.job_command(member)
            member.runner = self.spawn(member.host, follow, member.log)
            command = [keepalived, "--dont-fork", "--log-console", "--no-syslog"]
            command += ["--vrrp", "-f", f"{base}.conf"]
            command += ["-p", f"{base}.pid", "-r", f"{base}.vrrp.pid"]
            member.agent = self.spawn(member.host, command, member.log)
        self.expect(
            "the job on the first host",
            FORMING,
            lambda: self.running() == self.members[:1],
        )
        time.sleep(7)  # keepalived repeats its gratuitous ARP after 5 s
