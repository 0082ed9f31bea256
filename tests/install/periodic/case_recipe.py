# SPDX-License-Identifier: MIT
"""The cron line of doc/election.md in its first period, on two hosts with the agents of README.md."""

import contextlib
import http.server
import os
import pathlib
import re
import shutil
import subprocess
import threading
import time

import manual
from cases import case
from clock import Skip, check
from ctl import ACTORCTL, await_socket
from processes import ACTORD, free_port
from world import DEFAULTS, World

MONITOR = "https://monitor.example"
START_SECONDS = 10  # for the schedulers to read their files
ELECTION_SECONDS = 30

# A host is a mount and a pid namespace, in which the scheduler sees none of this machine's jobs.
ENTER = """set -e
mount -t tmpfs none /run
mkdir /run/actord
mount --bind "$1/sockets" /run/actord
mount --bind "$1/bin" /usr/local/bin
export HOME=$1 PATH=/usr/local/bin:/usr/sbin:/usr/bin
"""
CRON = """mount -t tmpfs none /etc/cron.d
mount -t tmpfs none /var/spool/cron/crontabs
mount --bind /dev/null /etc/crontab
crontab "$1/crontab"
cron -f
"""
SYSTEMD = """umount --recursive /sys/fs/cgroup
mount -t cgroup2 none /sys/fs/cgroup
mkdir -p /run/systemd/system /run/user/0
XDG_RUNTIME_DIR=/run/user/0 SYSTEMD_UNIT_PATH=$1/units /lib/systemd/systemd --user --unit=backup.timer
"""
SERVICE = """[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
ExecStart=/bin/sh -c '{line}'
SuccessExitStatus=75
StandardOutput=file:{home}/output
ExecStopPost=/bin/sh -c 'echo $$EXIT_STATUS $$SERVICE_RESULT >{home}/status'
"""
TIMER = """[Unit]
DefaultDependencies=no
[Timer]
OnCalendar={due} UTC
AccuracySec=1s
"""


def require(program: str) -> None:
    if os.geteuid() != 0 or shutil.which(program, path="/usr/sbin:/usr/bin:/lib/systemd") is None:
        raise Skip(f"it needs root and {program}")


class Monitor(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def recipe(world: World) -> tuple[str, str]:
    """The PATH and the command of the manual's line, with a monitor on this machine."""
    server = http.server.HTTPServer(("127.0.0.1", 0), Monitor)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    world.stack.callback(server.server_close)
    world.stack.callback(server.shutdown)
    path, _, command = manual.cron_job("service-cron")
    return path, command.replace(MONITOR, f"http://127.0.0.1:{server.server_port}")


def start_host(world: World, name: str) -> pathlib.Path:
    home = world.dir / name
    for folder in ("bin", "sockets", "units"):
        (home / folder).mkdir(parents=True)
    (home / "bin/actorctl").symlink_to(ACTORCTL)
    (home / "bin/backup").write_text(f"#!/bin/sh\necho {name} >>{world.dir}/runs\n")
    (home / "bin/backup").chmod(0o755)

    settings = re.split("<<EOF\n|^EOF$", manual.block("readme-start"), flags=re.MULTILINE)[1]
    settings = settings.replace("mqtt://broker.example", world.url).replace(":8080", f":{free_port()}")
    (home / "actord.conf").write_text(settings + manual.block("election-groups"))
    socket = home / "sockets" / f"{name}.sock"
    world.spawn(name, [str(ACTORD), "-n", name, "-c", str(home / "actord.conf"), "--listen", str(socket), "--events"])
    await_socket(world, socket)
    return home


def start_scheduler(world: World, home: pathlib.Path, script: str, *prefix: str) -> None:
    namespaces = ["unshare", "--mount", "--cgroup", "--pid", "--fork", "--kill-child", "--mount-proc"]
    # The shell stays process 1, so that systemd does not take itself for the system's manager.
    command = [*prefix, *namespaces, "sh", "-c", f"{ENTER}{script}exit", "-", str(home)]
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, env={"PATH": "/usr/sbin:/usr/bin", "TZ": "UTC"})
    world.stack.callback(process.wait)
    world.stack.callback(process.kill)


def enter_new_cgroup(world: World, name: str) -> list[str]:
    """A prefix for a command. systemd rearranges all processes of its cgroup, so it needs one of its own."""
    mounts = [line.split() for line in pathlib.Path("/proc/self/mounts").read_text().splitlines()]
    top = next((fields[1] for fields in mounts if fields[2] == "cgroup2"), None)
    if top is None:
        raise Skip("the host has no cgroup2 file system")
    own = pathlib.Path("/proc/self/cgroup").read_text().split("0::")[1].strip()
    cgroup = pathlib.Path(top + own) / f"actord-test-{os.getpid()}-{name}"
    cgroup.mkdir()

    def is_removed() -> bool:
        with contextlib.suppress(OSError):
            for directory, _, _ in os.walk(cgroup, topdown=False):
                os.rmdir(directory)
        return not cgroup.exists()

    world.stack.callback(world.wait, "the end of the scheduler", 10, is_removed)
    return ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', str(cgroup)]


def check_first_period(world: World, homes: list[pathlib.Path], due: float, suffix: str = "") -> None:
    files = [home / "status" for home in homes]
    seconds = due - time.time() + ELECTION_SECONDS
    world.wait("both runs", seconds, lambda: all(file.exists() and file.read_text() for file in files))

    statuses = {file.parent.name: file.read_text().strip() for file in files}
    outputs = [(home / "output").read_text() for home in homes]
    check(sorted(statuses.values()) == [f"0{suffix}", f"75{suffix}"] and not any(outputs), (statuses, outputs))
    runs = (world.dir / "runs").read_text().split()
    check(len(runs) == 1 and statuses[runs[0]] == f"0{suffix}", f"the job has run on {runs}")


@case(seconds=70, timing=DEFAULTS)
def first_period_under_cron(world: World) -> None:
    """One host runs the job, and cron has nothing to mail."""
    require("cron")
    world.start_broker()
    homes = [start_host(world, name) for name in "ab"]
    path, line = recipe(world)
    due = (time.time() + START_SECONDS) // 60 * 60 + 60
    for home in homes:
        job = f"{{ {line}; }} >{home}/output 2>&1; echo $? >{home}/status"
        (home / "crontab").write_text(f"PATH={path}\n{time.gmtime(due).tm_min} * * * * {job}\n")
        start_scheduler(world, home, CRON)
    check_first_period(world, homes, due)


@case(seconds=40, timing=DEFAULTS)
def first_period_under_a_timer(world: World) -> None:
    """The timer fires while the agents are still new. One host runs the job, and neither unit fails."""
    require("systemd")
    world.start_broker()
    homes = [start_host(world, name) for name in "ab"]
    _, line = recipe(world)
    due = time.time() + START_SECONDS
    for home in homes:
        (home / "units/backup.service").write_text(SERVICE.format(line=line, home=home))
        (home / "units/backup.timer").write_text(TIMER.format(due=time.strftime("%F %T", time.gmtime(due))))
        start_scheduler(world, home, SYSTEMD, *enter_new_cgroup(world, home.name))
    check_first_period(world, homes, due, " success")
