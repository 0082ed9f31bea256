# SPDX-License-Identifier: MIT
"""The programs under test: the current build, release 0.2.0, and copies with a planted fault."""

import dataclasses
import fcntl
import os
import pathlib
import shutil
import subprocess
import tempfile

from clock import Failure, Skip
from processes import ROOT

RELEASE = "9246cc1"  # 0.2.0
PROGRAMS = ("actord", "actorctl")
CONFIGURE = (
    "--quiet",
    "--disable-shared",
    "--disable-dependency-tracking",
    "--without-sim",
)
GIT = ("git", "-c", f"safe.directory={ROOT}", "-C", str(ROOT))


@dataclasses.dataclass(frozen=True)
class Mutant:
    """A planted fault: a sed script for one file, and the cells of which one must fail."""

    name: str
    path: str
    script: str
    cells: str


MUTANTS = (
    Mutant(
        "short-wait",
        "src/core/lease/lease_waits.c",
        r"s/e->now_ns + length_ns + (is_deputy/e->now_ns + length_ns \/ 2 + (is_deputy/",
        r"^(udp|mqtt)/[23]/frozen$",
    ),
    Mutant(
        "late-kill",
        "src/ctl/run/deadline.c",
        r"s/until_ns - kill_margin_ns/until_ns + 100 * kill_margin_ns/",
        r"^(udp|mqtt)/3/frozen$",
    ),
)


def step(directory: pathlib.Path, *command: str, given: bytes = b"") -> bytes:
    done = subprocess.run(command, cwd=directory, input=given, capture_output=True, check=False)
    if done.returncode != 0:
        why = done.stderr.decode(errors="replace")[-1000:]
        raise Failure(f"{' '.join(command)}: {why}")
    return done.stdout


def compile_programs(source: pathlib.Path, target: pathlib.Path) -> None:
    step(source, "autoreconf", "--install")
    step(source, "./configure", *CONFIGURE, "CFLAGS=-O1")
    step(source, "nice", "make", "-s", f"-j{os.cpu_count()}", *PROGRAMS)
    for program in PROGRAMS:
        step(source, "cp", program, str(target / f"{program}.new"))
        (target / f"{program}.new").replace(target / program)


def release() -> pathlib.Path:
    """The directory with release 0.2.0: $OLD_BUILD, or one that is built once from the history."""
    if "OLD_BUILD" in os.environ:
        return ROOT / os.environ["OLD_BUILD"]
    target = ROOT / "build" / f"older-{RELEASE}"
    target.mkdir(parents=True, exist_ok=True)
    with open(target / "lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not all((target / program).exists() for program in PROGRAMS):
            try:
                archive = step(ROOT, *GIT, "archive", RELEASE)
            except (Failure, FileNotFoundError) as error:
                raise Skip(f"no history to build 0.2.0 from: {error}") from None
            with tempfile.TemporaryDirectory() as source:
                step(pathlib.Path(source), "tar", "-x", given=archive)
                compile_programs(pathlib.Path(source), target)
    return target


def mutated(mutant: Mutant, target: pathlib.Path) -> pathlib.Path:
    """Builds the work tree with the planted fault into target."""
    source = target / "source"
    for name in step(ROOT, *GIT, "ls-files").decode().splitlines():
        (source / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(ROOT / name, source / name, follow_symlinks=False)
    step(source, "sed", "-i", "-e", mutant.script, mutant.path)
    if (source / mutant.path).read_bytes() == (ROOT / mutant.path).read_bytes():
        raise Failure(f"the sed script no longer changes {mutant.path}")
    compile_programs(source, target)
    return target


def job(directory: pathlib.Path) -> pathlib.Path:
    source = pathlib.Path(__file__).resolve().with_name("job.c")
    step(directory, "cc", "-O1", "-D_GNU_SOURCE", "-o", "job", str(source))
    return directory / "job"
