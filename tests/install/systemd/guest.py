# SPDX-License-Identifier: MIT
"""A guest: systemd under systemd-nspawn, on an overlay of the shared system, in a host of the test's LAN."""

import contextlib
import os
import pathlib
import signal
import subprocess
import time
from collections.abc import Callable
from typing import TypeVar

from clock import Failure, Skip, now
from lan import Host

T = TypeVar("T")

# Runs as process 1 of new mount, cgroup and pid namespaces, so that nspawn works on a host without systemd.
# /proc/sys/net is writable, because ./check configures the network namespaces that it creates in a guest.
BOOT = """set -e
umount --recursive /sys/fs/cgroup
mount -t cgroup2 none /sys/fs/cgroup
mount -t tmpfs none /run
mount -t overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" none "$2/root"
export SYSTEMD_NSPAWN_API_VFS_WRITABLE=network
exec systemd-nspawn --boot --register=no --keep-unit --console=passive --link-journal=no --resolv-conf=off \
    --timezone=off --network-namespace-path=/proc/1/ns/net --capability=CAP_NET_ADMIN \
    --directory="$2/root" --machine="$3" --bind="$4:/shared"
"""


def wait(what: str, seconds: float, test: Callable[[], T]) -> T:
    end = now() + seconds
    while not (result := test()):
        if now() > end:
            raise Failure(f"not within {seconds:g} s: {what}")
        time.sleep(0.2)
    return result


def own_cgroup() -> pathlib.Path:
    mounts = [line.split() for line in pathlib.Path("/proc/self/mounts").read_text().splitlines()]
    top = next((fields[1] for fields in mounts if fields[2] == "cgroup2"), None)
    if top is None:
        raise Skip("the host has no cgroup2 file system")
    return pathlib.Path(top + pathlib.Path("/proc/self/cgroup").read_text().split("0::")[1].strip())


class Guest:
    """`directory`/shared is /shared in every guest."""

    def __init__(self, host: Host, system: pathlib.Path, directory: pathlib.Path) -> None:
        self.host, self.system, self.shared = host, system, directory / "shared"
        self.name = f"h{host.number}"
        self.directory = directory / self.name
        for part in ("upper", "work", "root"):
            (self.directory / part).mkdir(parents=True)
        self.cgroup = own_cgroup() / f"actord-test-{os.getpid()}-{self.name}"
        self.process: subprocess.Popen[bytes] | None = None
        self.init = 0

    def boot(self) -> None:
        self.cgroup.mkdir()
        command = ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', self.cgroup, *self.host.prefix]
        command += ["unshare", "--mount", "--cgroup", "--pid", "--fork", "--kill-child", "--mount-proc"]
        command += ["sh", "-c", BOOT, "-", self.system, self.directory, self.name, self.shared]
        with open(self.directory / "nspawn.log", "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.init = wait(f"systemd on {self.name}", 60, self.find_init)
        wait(f"the boot of {self.name}", 60, self.has_booted)

    def find_init(self) -> int:
        if self.process.poll() is not None:
            raise Failure((self.directory / "nspawn.log").read_text())
        pids = [pid for procs in self.cgroup.glob("**/init.scope/cgroup.procs") for pid in procs.read_text().split()]
        return next((int(pid) for pid in pids if self.is_init(pid)), 0)

    @staticmethod
    def is_init(pid: str) -> bool:
        with contextlib.suppress(OSError):
            lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
            return any(line.startswith("NSpid:") and line.split()[-1] == "1" for line in lines)
        return False

    def has_booted(self) -> bool:
        return self.attempt("systemctl is-system-running").stdout.strip() in ("running", "degraded")

    def shut_down(self) -> None:
        os.kill(self.init, signal.SIGRTMIN + 4)
        wait(f"the shutdown of {self.name}", 60, lambda: self.process.poll() is not None)
        self.cut_power()

    def cut_power(self) -> None:
        if not self.cgroup.exists():
            return
        (self.cgroup / "cgroup.kill").write_text("1")
        self.process.wait()
        wait("the end of all processes", 30, lambda: "populated 0" in (self.cgroup / "cgroup.events").read_text())
        for directory, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(directory)
        self.init = 0

    def attempt(self, script: str, seconds: float = 120) -> subprocess.CompletedProcess[str]:
        """Runs the lines as root's login shell would, and stops at the first that fails."""
        command = ["nsenter", "--target", str(self.init), "--mount", "--uts", "--ipc", "--net", "--pid", "env", "-i"]
        command += ["PATH=/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", "XDG_RUNTIME_DIR=/run/user/0"]
        command += ["bash", "-e", "-c", f"cd /root\n{script}"]
        try:
            return subprocess.run(
                command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=seconds, check=False
            )
        except subprocess.TimeoutExpired:
            raise Failure(f"on {self.name}, this does not end: {script}") from None

    def run(self, script: str, seconds: float = 120) -> str:
        done = self.attempt(script, seconds)
        if done.returncode != 0:
            raise Failure(f"on {self.name}, status {done.returncode}:\n{script}\n{done.stdout}{done.stderr}")
        return done.stdout.strip()

    def succeeds(self, script: str) -> bool:
        return self.init != 0 and self.attempt(script).returncode == 0

    def write(self, path: str, text: str) -> None:
        self.run(f"install -D -m 644 /dev/stdin '{path}' <<'END'\n{text}\nEND")
