# SPDX-License-Identifier: MIT
"""An operator gives random commands between power cuts, reinstallations, read-only disks and partitions.

command_referee.py judges each command. Besides, no resource may be active twice, wait-for-all must choose the
latest data, and plain commands must bring the service back in the end."""

import concurrent.futures
import contextlib
import json
import math
import pathlib
import random
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Iterator

import command_referee
import timeline
from clock import Failure, check, now
from command_referee import MODES, Command, Disk
from fleet import FORMING, Fleet, Member
from prediction import FIRST_SEED, family, install, send

ROUNDS = 3
PERIOD = 0.05  # seconds between the job's timestamps
PARTITION = 12.0  # seconds, longer than any failover
VERBS = ("stop", "stop", "start", "pause", "resume", "move", "move", "restart", "drill", "disable", "enable")

# The file `mounted` holds the seconds that the unmount takes. The standby's own probes are too rare to find it.
AGENT = """#!/bin/sh
case $1 in
start) : >>"$HOME/mounted"; set -- "$HOME"/../*/mounted; [ $# = 1 ] || echo "$@" >>"$HOME/../twice";;
stop) [ ! -s "$HOME/mounted" ] || sleep "$(cat "$HOME/mounted")"; rm -f "$HOME/mounted";;
monitor) [ -e "$HOME/mounted" ] || exit 7;;
esac
"""
SERVICE = """group g {{ service {{
wait-for-all = {waits}
ocf disk {{ agent = "test:Disk" interval = 600 }}
exec = {{ {job} }}
}} }}
"""


class Episode:
    def __init__(self, fleet: Fleet, chance: random.Random, waits_for_all: bool) -> None:
        self.fleet, self.chance, self.waits_for_all = fleet, chance, waits_for_all
        self.members = fleet.members
        self.off: set[Member] = set()
        self.cut: set[Member] = set()
        self.commands: list[Command] = []
        install(fleet.directory / "resource.d/test/Disk", AGENT)
        for member in self.members:
            self.state(member).mkdir(parents=True)
            job = ", ".join(map(json.dumps, [*fleet.job_command(member), str(PERIOD)]))
            member.config.write_text(SERVICE.format(waits=json.dumps(waits_for_all), job=job))
            member.config.chmod(0o644)
            state = self.state(member)
            member.variables = (f"HOME={state.parent}", f"STATE_DIRECTORY={state}", f"OCF_ROOT={fleet.directory}")

    def note(self, text: str) -> None:
        with open(self.fleet.directory / "story", "a", encoding="utf-8") as file:
            print(f"{now():.3f} {text}", file=file)

    def state(self, member: Member) -> pathlib.Path:
        return self.fleet.directory / member.name / "state"

    def disk(self, member: Member) -> Disk:
        path = self.state(member) / f"g+{member.name}.orders"
        disk = Disk(is_disabled=path.with_suffix(".disabled").exists())
        with contextlib.suppress(FileNotFoundError):
            record = json.loads(path.read_text())["record"]
            disk.mode, disk.rank = record["mode"][0], max(2 * record["report"][1], 2 * record.get("seen", 0) - 1)
        return disk

    def ctl(self, member: Member, *words: str) -> subprocess.CompletedProcess[str]:
        command = [self.fleet.setup.build / "actorctl", "-s", member.socket, "-g", "g", *words]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def mode(self, member: Member) -> str:
        """Empty until the agent knows of its service."""
        done = self.ctl(member, "--json", "status")
        status = json.loads(done.stdout) if done.returncode == 0 else {}
        return status["verdict"]["mode"]["name"] if status.get("service") else ""

    # --- Faults ---

    def boot(self, *members: Member) -> None:
        """Each agent has a mount namespace, in which its state directory can be made read-only."""
        fleet = self.fleet
        for member in members:
            self.note(f"{member.name} boots")
            command = ["unshare", "--mount", "env", *member.variables, *fleet.agent_command(member, fleet.setup.build)]
            member.agent = fleet.spawn(member.host, command, member.log, member.event_file)
            fleet.start_server(member, fleet.setup.build)
        fleet.expect("the agents", FORMING, lambda: all(map(self.mode, members)), poll=1.0)
        self.off -= set(members)

    def cut_power(self, *members: Member) -> None:
        for number in (signal.SIGSTOP, signal.SIGKILL):
            send([pid for m in members for process in (m.runner, m.agent) for pid in family(process.pid)], number)
        for member in members:
            self.note(f"{member.name} loses power")
            self.state(member).with_name("mounted").unlink(missing_ok=True)
            self.fleet.kill_job(member)
            member.agent.wait()
            member.runner.wait()
        self.off |= set(members)

    def erase(self, member: Member) -> None:
        self.note(f"{member.name} is reinstalled")
        shutil.rmtree(self.state(member))
        self.state(member).mkdir()

    @contextlib.contextmanager
    def powerless(self, member: Member) -> Iterator[None]:
        self.cut_power(member)
        yield
        if self.chance.random() < 0.5:
            self.erase(member)
        self.boot(member)

    @contextlib.contextmanager
    def read_only(self, member: Member) -> Iterator[None]:
        enter, state = ("nsenter", "--mount", "--target", str(member.agent.pid)), str(self.state(member))
        self.note(f"{member.name} has a read-only disk")
        member.host.run(*enter, "mount", "--no-mtab", "-o", "bind,ro", state, state)
        yield
        member.host.run(*enter, "umount", "--no-mtab", "--lazy", state)

    @contextlib.contextmanager
    def cut_off(self, *members: Member) -> Iterator[None]:
        self.note(f"cut off: {' '.join(member.name for member in members)}")
        self.fleet.lan.cut(*(member.host.number for member in members))
        self.cut = set(members)
        yield
        self.cut = set()
        self.fleet.lan.heal()
        self.note("the partition ends")

    def mount_by_hand(self, member: Member) -> None:
        self.note(f"the operator mounts the disk on {member.name}")
        self.state(member).with_name("mounted").write_text("3")

    # --- Commands ---

    def give(self, member: Member, *words: str, is_alone: bool = True) -> Command:
        lost = set(self.members) - {member} if member in self.cut else self.cut | self.off
        command = Command(member.name, words, now(), {other.name for other in lost}, is_alone)
        self.note(f"{member.name}: actorctl {' '.join(words)}")
        done = self.ctl(member, *words, *(() if "--node" in words else ("--timeout", str(FORMING))))
        command.ended, command.status = now(), done.returncode
        command.line = (done.stderr if done.returncode else done.stdout).strip().rpartition("\n")[2]
        command.disks = {other.name: self.disk(other) for other in self.members}
        self.note(f"{member.name}: status {command.status}: {command.line}")
        self.commands.append(command)
        return command

    def demand(self, member: Member, *words: str) -> Command:
        command = self.give(member, *words)
        command.require(command.status == 0, "fails in a sound group")
        return command

    def draw_words(self, member: Member) -> tuple[str, ...]:
        verb, mode = self.chance.choice(VERBS), self.disk(member).mode
        node, lot = self.chance.choice(self.members).name, self.chance.random()
        if self.chance.random() < 0.5 and mode != 0:
            verb = "resume" if mode == MODES["pause"] else "start"
        if verb in ("disable", "enable"):
            return verb, "--node", node
        if verb == "restart" or lot < 0.5:
            return (verb,)
        return verb, node if verb == "move" else "--force"

    def give_any(self) -> None:
        """One command, or two at once from different hosts."""
        alive = [member for member in self.members if member not in self.off]
        hosts = self.chance.sample(alive, min(len(alive), self.chance.choice((1, 1, 2))))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            futures = []
            for member in hosts:
                futures.append(pool.submit(self.give, member, *self.draw_words(member), is_alone=len(hosts) == 1))
                time.sleep(self.chance.choice((0, 0.3)))
            commands = [future.result() for future in futures]
        if len(hosts) == 1:
            self.undo(hosts[0], commands[0])

    def undo(self, member: Member, failed: Command) -> None:
        """A failed stop or pause has changed nothing, or a plain command ends it while the cause lasts."""
        verb = {"stop": "start", "pause": "resume"}.get(failed.words[0])
        if verb is not None and "stays in force" in failed.line:
            command = self.give(member, verb)
            command.require(self.mode(member) == "running", "does not undo the failed order")

    def recover(self) -> Member:
        """Returns the host that runs the job."""
        member = self.chance.choice(self.members)
        disabled = {command.words[-1] for command in self.commands if command.words[0] == "disable"}
        for name in sorted(disabled):
            self.demand(member, "enable", "--node", name)
        command = self.give(member, "start")
        if "is paused; run `actorctl resume`" in command.line:
            command = self.give(member, "resume")
        command.require(command.status == 0, "fails in a sound group")
        return next(other for other in self.members if other.name in command.names("runs on"))


# --- Rounds ---


def orders_during_fault(episode: Episode) -> None:
    fault = episode.chance.choice((episode.powerless, episode.read_only, episode.cut_off))
    with fault(episode.chance.choice(episode.members)):
        time.sleep(episode.chance.uniform(0, 4))
        episode.give_any()


def fault_during_order(episode: Episode) -> None:
    member, victim = episode.chance.sample(episode.members, 2)
    fault = episode.chance.choice((episode.powerless, episode.cut_off))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        future = pool.submit(episode.give, member, *episode.draw_words(member), is_alone=False)
        time.sleep(episode.chance.uniform(0.02, 0.5))
        with fault(victim):
            episode.undo(member, future.result())


def blackout(episode: Episode) -> None:
    """All hosts lose power, and one may lose its disk."""
    episode.cut_power(*episode.members)
    if episode.chance.random() < 0.5:
        episode.erase(episode.chance.choice(episode.members))
    ranks, begun = {member.name: episode.disk(member).rank for member in episode.members}, now()
    episode.boot(*episode.chance.sample(episode.members, len(episode.members)))
    episode.recover()
    first = next(run.host for run in episode.fleet.runs() if run.first > begun)
    is_latest = ranks[first] == max(ranks.values())
    check(is_latest or not episode.waits_for_all, f"violation: wait-for-all has chosen {first} among {ranks}")


def stray_disk(episode: Episode, is_partition: bool) -> None:
    """The operator mounts the disk on a standby while the service is down, and forgets it."""
    leader = episode.recover()
    standby = episode.chance.choice([member for member in episode.members if member is not leader])
    episode.ctl(standby, "disable")  # as the next leader, it would adopt the disk
    if is_partition:
        with episode.cut_off(*episode.members):
            time.sleep(PARTITION)
            episode.mount_by_hand(standby)
    else:
        episode.demand(leader, "stop", "--force")
        episode.mount_by_hand(standby)
    episode.recover()
    episode.ctl(standby, "enable")


def forced_stop(episode: Episode) -> None:
    with episode.cut_off(episode.members[0]):
        episode.give(episode.members[0], "stop", "--force")


def unstored_orders(episode: Episode) -> None:
    first, second = episode.members[:2]
    with episode.read_only(second):
        episode.undo(first, episode.give(first, "stop"))
        episode.give(first, "disable", "--node", second.name)


Round = Callable[[Episode], None]
SCRIPTS: dict[str, Round] = {
    "stray-disk": lambda episode: stray_disk(episode, is_partition=True),
    "forced-stop": forced_stop,
    "read-only": unstored_orders,
}
WEIGHTS: dict[Round, int] = {
    Episode.give_any: 5,
    orders_during_fault: 7,
    fault_during_order: 3,
    blackout: 2,
    lambda episode: stray_disk(episode, episode.chance.random() < 0.5): 2,
}


def play(fleet: Fleet, seed: int, script: Round | None = None) -> int:
    """Returns the number of commands."""
    chance = random.Random(f"{len(fleet.members)} {FIRST_SEED + seed}")
    episode = Episode(fleet, chance, waits_for_all=script is not None or chance.random() < 0.5)
    rounds = [script] if script else chance.choices(list(WEIGHTS), list(WEIGHTS.values()), k=ROUNDS)
    try:
        fleet.prepare(fleet.setup.build)
        episode.boot(*fleet.members)
        fleet.expect("the job", FORMING, fleet.runs, poll=0.5)
        for play_round in rounds:
            play_round(episode)
        episode.recover()
        episode.cut_power(*fleet.members)
        runs = fleet.runs()
        for command in episode.commands:
            command_referee.judge(command, runs)
        check(not (fleet.directory / "twice").exists(), "violation: the disk was mounted twice")
        check(timeline.overlap(runs, 0, math.inf) == 0, "violation: the job ran twice")
    except Failure as failure:
        raise type(failure)(f"seed {FIRST_SEED + seed}: {failure}") from None
    return len(episode.commands)
