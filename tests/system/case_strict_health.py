# SPDX-License-Identifier: MIT
"""What a strict group reports about its health: --check, /ready, status and metrics."""
import pathlib
import subprocess

from cases import case
from clock import Skip, check, deadline
from processes import ACTORD
from world import World


def run_check(*options: str) -> subprocess.CompletedProcess:
    done = subprocess.run([ACTORD, "--check", "--group", "g", "--listen", "none", *options], text=True,
                          capture_output=True, timeout=deadline(5), check=False)
    check(done.returncode == 0, done)
    return done


@case(seconds=1)
def check_strict_voters(world: World) -> None:
    """--check says how many voters may fail, and warns of two."""
    del world
    five = run_check("--strict", "none", "--strict-expect", "3", "--strict-voters", "5")
    for words in ("never two leaders", "all data is lost", "3 voters, a majority is 2, so 1 may fail",
                  "5 voters, a majority is 3, so 2 may fail"):
        check(words in five.stdout and "two voters" not in five.stderr, five)
    two = run_check("--strict", "none", "--strict-expect", "2")
    check("stops when any voter fails" in two.stdout and "with two voters" in two.stderr, two)


@case(seconds=1)
def check_strict_tmpfs(world: World) -> None:
    """A store in memory gets a warning, and no promise of durability."""
    if " /dev/shm tmpfs rw" not in pathlib.Path("/proc/mounts").read_text(encoding="utf-8"):
        raise Skip("/dev/shm is not a writable tmpfs")
    done = run_check("--strict", f"/dev/shm/{world.dir.name}.db")
    check("is on tmpfs" in done.stderr and "survives a power loss" not in done.stdout, done)
