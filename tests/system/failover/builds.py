# SPDX-License-Identifier: MIT
"""The programs under test: the current build, releases, and copies with a planted fault."""

import dataclasses
import fcntl
import os
import pathlib
import subprocess
import tempfile

from clock import Failure, Skip
from processes import ACTORD, ROOT, copy_program
from relink import relink

# The newest release in tests/compat.
NEWEST = max(ROOT.glob("tests/compat/*/commit.txt"), key=lambda path: [int(n) for n in path.parent.name.split(".")])
PREVIOUS_RELEASE = NEWEST.read_text().split()[-1]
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
    program: str
    path: str
    script: str
    cells: str
    is_slow: bool = False  # only the long tier runs it


MUTANTS = (
    Mutant(
        "short-wait",
        "actord",
        "src/core/lease/lease_waits.c",
        r"s/end_ns = e->now_ns + length_ns;/end_ns = e->now_ns + length_ns \/ 2;/",
        r"^(udp|mqtt)/[23]/frozen$",
    ),
    Mutant(
        "late-kill",
        "actorctl",
        "src/ctl/role/deadline.c",
        r"s/until_ns - kill_margin_ns/until_ns + 100 * kill_margin_ns/",
        r"^(udp|mqtt)/3/frozen$",
    ),
    Mutant(
        "prediction-false-promise",
        "actord",
        "src/service/rules/service_state.c",
        r'/read_text(report, "unready"/d',
        r"/unready$",
        is_slow=True,
    ),
    Mutant(
        "prediction-false-alarm",
        "actord",
        "src/service/rules/service_state.c",
        r"s/state->is_up &= is_running;/state->is_up = false;/",
        r"/sound$",
        is_slow=True,
    ),
    Mutant(
        "commands-no-probes",
        "actord",
        "src/service/rules/probes.c",
        r"s/probes->holds_start =/& false \&\&/",
        r"/stray-disk$",
        is_slow=True,
    ),
    Mutant(
        "commands-skipped-host",
        "actord",
        "src/service/rules/progress_text.c",
        r"/^ *add_skipped(/d",
        r"/forced-stop$",
        is_slow=True,
    ),
    Mutant(
        "commands-unstored",
        "actord",
        "src/daemon/agent/maintenance.c",
        r"/^int maintenance_store/,/^}/s/return error/return 0/",
        r"^commands/2/read-only$",
        is_slow=True,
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
    step(source, "./configure", *CONFIGURE, "CFLAGS=-O0")
    step(source, "nice", "make", "-s", f"-j{os.cpu_count()}", *PROGRAMS)
    for program in PROGRAMS:
        step(source, "cp", program, str(target / f"{program}.new"))
        (target / f"{program}.new").replace(target / program)


def release(commit: str) -> pathlib.Path:
    """The directory with the programs of a release, which are built once from the history."""
    target = ROOT / "build" / f"release-{commit}"
    target.mkdir(parents=True, exist_ok=True)
    with open(target / "lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not all((target / program).exists() for program in PROGRAMS):
            try:
                archive = step(ROOT, *GIT, "archive", commit)
            except (Failure, FileNotFoundError) as error:
                raise Skip(f"no history to build the release {commit} from: {error}") from None
            with tempfile.TemporaryDirectory() as source:
                step(pathlib.Path(source), "tar", "-x", given=archive)
                compile_programs(pathlib.Path(source), target)
    return target


def mutated(mutant: Mutant, target: pathlib.Path) -> pathlib.Path:
    """Puts the programs of the build into target, one of them with the planted fault."""
    target.mkdir()
    for program in PROGRAMS:
        if program == mutant.program:
            relink(program, mutant.path, step(ROOT, "sed", mutant.script, mutant.path).decode(), target / program)
        else:
            copy_program(ACTORD.with_name(program), target / program)
    return target


def job(directory: pathlib.Path) -> pathlib.Path:
    source = pathlib.Path(__file__).resolve().with_name("job.c")
    step(directory, "cc", "-O1", "-D_GNU_SOURCE", "-o", "job", str(source))
    return directory / "job"
