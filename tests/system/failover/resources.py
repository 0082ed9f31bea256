# SPDX-License-Identifier: MIT
"""The prediction for resources that outlive `actorctl serve`: a unit, a container, and a slow OCF resource.

When all verdicts are ok, a process of `serve` is killed. Each resource appends its host's name to a log."""

import contextlib
import itertools
import os
import pathlib
import signal
import subprocess

from clock import Failure, Skip, now
from faults import Outcome, measure
from fleet import FORMING, Fleet, Member, program
from prediction import Episode, are_ok, family, install, send

BOUND = 30.0  # seconds for the stops, a restart of `serve`, and the starts
LOGS = ("ocf", "unit", "container")
VICTIMS = ("main", "standby", "runner", "supervisor", "keeper", "guardian", "command", "all")

AGENT = """#!/bin/sh
note() { basename "$HOME" >>"$HOME/../ocf.log"; }
case $1 in
start) touch "$HOME/started"; note;;
stop) [ ! -e "$HOME/started" ] || { sleep 4; note; rm "$HOME/started"; };;
monitor) [ -e "$HOME/started" ] || exit 7; note;;
esac
"""
WRITER = """#!/bin/busybox sh
trap 'busybox sleep 2; echo $1 >>$2; exit' TERM
while :; do echo $1 >>$2; busybox sleep 0.2; done
"""
ENGINES = {
    "podman": """#!/bin/sh
exec podman --root "$HOME/root" --runroot "$SHORT/run" --tmpdir "$SHORT/tmp" --runtime runc --storage-driver vfs \\
    --cgroup-manager cgroupfs --events-backend none "$@"
""",
    "docker": '#!/bin/sh\nexec docker --host "unix://$SHORT/sock" "$@"\n',
}
DOCKERD = """mount -t tmpfs none /run; mount -t tmpfs none /opt; mkdir /run/up /run/work; echo '{}' >/run/daemon.json
mount -t overlay none -o lowerdir=/etc,upperdir=/run/up,workdir=/run/work /etc
exec dockerd --config-file /run/daemon.json --host "unix://$SHORT/sock" --data-root "$HOME/data" --storage-driver vfs \\
    --bridge none --iptables=false --exec-opt native.cgroupdriver=cgroupfs
"""
# Each host has a user instance of systemd, in a cgroup of its own.
SYSTEMD = """top=$(findmnt -nt cgroup2 -o TARGET | head -1)$(sed -n 's/^0:://p' /proc/self/cgroup)
export group=$top/actord-test-$$
mkdir "$group"
sh -ec 'echo $$ >"$group/cgroup.procs"; exec unshare --cgroup --mount sh -ec "$0"' '
    umount --recursive /sys/fs/cgroup; mount -t cgroup2 none /sys/fs/cgroup
    mount -t tmpfs none /run; mkdir -p /run/systemd/system
    XDG_RUNTIME_DIR=$SHORT exec /lib/systemd/systemd --user --unit=idle.target' &
trap 'echo 1 >"$group/cgroup.kill"; until find "$group" -depth -type d -delete; do sleep 0.1; done' TERM
wait
"""
SYSTEMCTL = '#!/bin/sh\nXDG_RUNTIME_DIR=$SHORT exec /bin/systemctl --user "$@"\n'
CREATE = """until engine ps && systemctl is-active idle.target; do sleep 0.5; done
install -D /bin/busybox "$HOME/image/bin/busybox"
tar -C "$HOME/image" -c . | engine import - box
engine create --name box --network none --ulimit nofile=1024:1024 --ulimit nproc=1024:1024 \\
    -v "${HOME%/*}:/data" box /data/writer "${HOME##*/}" /data/container.log
"""


def shell(member: Member, script: str) -> None:
    command = ["env", *member.variables, "timeout", str(FORMING), "sh", "-ec", script]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"{script}: {done.stderr[-500:]}")


def equip(stack: contextlib.ExitStack, episode: Episode, member: Member, engine: str) -> None:
    fleet, home = episode.fleet, episode.home(member)
    short = fleet.setup.directory / str(member.host.process.pid)  # for the paths of sockets
    short.mkdir()
    member.variables += (f"SHORT={short}", f"SYSTEMD_UNIT_PATH={home}", "DBUS_SYSTEM_BUS_ADDRESS=unix:path=/dev/null")
    install(home / "engine", ENGINES[engine])
    install(home / "systemctl", SYSTEMCTL)
    head = "[Unit]\nDefaultDependencies=no\n"
    command = f"{fleet.directory}/writer {member.name} {fleet.directory}/unit.log"
    (home / "idle.target").write_text(head)
    (home / "writer.service").write_text(f"{head}[Service]\nKillMode=mixed\nExecStart={command}\n")
    for script in (SYSTEMD, DOCKERD) if engine == "docker" else (SYSTEMD,):
        words = ["env", *member.variables, "unshare", "--mount", "sh", "-ec", script]
        daemon = fleet.spawn(member.host, words, home / "daemons.log")
        stack.callback(daemon.wait)
        stack.callback(daemon.terminate)
    shell(member, CREATE)
    stack.callback(shell, member, "engine rm --force box")
    more = "service { unit = writer container = box engine = engine"
    member.config.write_text(member.config.read_text().replace("service {", more))


def find_victims(member: Member, victim: str) -> list[int]:
    named: dict[str, list[int]] = {}
    for pid in family(member.runner.pid):
        with contextlib.suppress(OSError):
            named.setdefault(pathlib.Path(f"/proc/{pid}/comm").read_text().strip(), []).append(pid)
    if victim == "all":  # as systemd does when the main process has died
        return [pid for name, pids in named.items() if name.startswith("actorctl") for pid in pids]
    names = ("", "-probe", "", "-watch", "-keep", "-guard", "-watch")
    index = VICTIMS.index(victim)
    return [named["actorctl" + names[index]][names[:index].count(names[index])]]


def writers(fleet: Fleet) -> list[list[str]]:
    logs = [(fleet.directory / f"{log}.log").read_text().split() for log in LOGS]
    return [[name for name, _ in itertools.groupby(log)] for log in logs]


def kill_and_move(episode: Episode, victim: str) -> Outcome:
    """The leader is also disabled, so that the service moves exactly once."""
    fleet = episode.fleet
    fleet.expect("ok on all hosts", FORMING, lambda: are_ok(episode.verdicts()), poll=1.0)
    old, start = fleet.leader(), now()
    new = next(member for member in fleet.members if member is not old)
    for log in LOGS:
        (fleet.directory / f"{log}.log").write_text(old.name + "\n")
    send(find_victims(old, victim), signal.SIGKILL)
    fleet.ctl(old, "disable")
    if victim == "all":
        fleet.start_server(old, fleet.setup.build)
    fleet.expect(f"a move after the kill of {victim}", FORMING, lambda: fleet.running() == [new])
    outcome = measure(fleet, start, BOUND)
    if writers(fleet) != [[old.name, new.name]] * len(LOGS) or (episode.home(old) / "started").exists():
        raise Failure(f"after the kill of {victim}, the hosts of {LOGS} were {[log[:4] for log in writers(fleet)]}")
    return outcome


def play(fleet: Fleet, engine: str, victim: str) -> Outcome:
    if os.geteuid() != 0:
        raise Skip("containers need root")
    for name in ("busybox", "systemctl", "dockerd" if engine == "docker" else "podman"):
        program(name)
    episode = Episode(fleet, has_ocf=True)
    install(fleet.directory / "resource.d/test/Agent", AGENT)
    install(fleet.directory / "writer", WRITER)
    with contextlib.ExitStack() as stack:
        for member in fleet.members:
            equip(stack, episode, member, engine)
        fleet.start()
        stack.callback(lambda: send([pid for m in fleet.members for pid in find_victims(m, "all")], signal.SIGKILL))
        return kill_and_move(episode, victim)
