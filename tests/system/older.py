# SPDX-License-Identifier: MIT
"""A build of ours that follows the rules of before: made from the history, once."""
import fcntl
import io
import os
import pathlib
import shutil
import subprocess
import tarfile

from clock import Failure, Late, Skip, deadline
from processes import ROOT

# The last commit of the rules without W1 and Y1: "Fuzzing: a view that says who is away is read as
# one".
COMMIT = "79b759305df4b6ed214a61fcd21ea567ed8d9940"
HERE = ROOT / "build" / f"older-{COMMIT[:7]}"  # one for all builds of the present commit
TOOLS = "git autoreconf make".split()
OPTIONS = ["--quiet", "--disable-shared", "--disable-dependency-tracking", "--without-sim",
           "--without-serf", "--without-microhttpd"]
BUILD_SECONDS = 200.0


def git(*arguments: str) -> subprocess.CompletedProcess:
    return subprocess.run(["git", "-c", f"safe.directory={ROOT}", "-C", str(ROOT), *arguments],
                          capture_output=True, check=False)


def run(directory: pathlib.Path, *command: str) -> None:
    """A step of the build; all of them together should not take longer than BUILD_SECONDS."""
    environment = {**os.environ, "CFLAGS": "-O1"}
    try:
        done = subprocess.run(["nice", "-n", "10", *command], cwd=directory, env=environment,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                              timeout=deadline(BUILD_SECONDS))
    except subprocess.TimeoutExpired:
        raise Late(f"the older build: {' '.join(command)} does not end") from None
    if done.returncode != 0:
        raise Failure(f"the older build: {' '.join(command)}: {done.stderr[-1000:]}")


def unpack(source: pathlib.Path) -> None:
    """The sources of that commit; without the history there are none."""
    missing = [tool for tool in TOOLS if not shutil.which(tool)]
    if missing:
        raise Skip(f"not installed: {' '.join(missing)}")
    archive = git("archive", "--format=tar", COMMIT)
    if archive.returncode != 0:
        why = archive.stderr.decode(errors="replace").strip()
        raise Skip(f"the history here does not reach back to {COMMIT[:7]}: {why}")
    shutil.rmtree(source, ignore_errors=True)
    with tarfile.open(fileobj=io.BytesIO(archive.stdout)) as sources:
        sources.extractall(source)


def make(program: pathlib.Path) -> None:
    source = HERE / "source"
    unpack(source)
    run(source, "autoreconf", "--install")
    run(source, "./configure", *OPTIONS)
    run(source, "make", "-s", "-j2", "actord")
    shutil.copy2(source / "actord", HERE / "made")
    (HERE / "made").replace(program)  # it is there as a whole, or not at all
    shutil.rmtree(source)


def actord() -> pathlib.Path:
    """The program. Whoever comes first makes it, and the others wait."""
    program = HERE / "actord"
    HERE.mkdir(parents=True, exist_ok=True)
    with open(HERE / "lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not program.exists():
            make(program)
    return program
