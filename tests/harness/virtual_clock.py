# SPDX-License-Identifier: MIT
"""Runs one case in its own process, on the virtual clock of tests/clock. That process executes this file."""

import contextlib
import importlib
import os
import shutil
import subprocess
import sys
import tempfile

from cases import CASES, Case
from clock import IS_MEASURING, IS_VIRTUAL
from processes import ROOT

RUN = ROOT / "tests/clock/run"
PASSED, FAILED, SKIPPED = 10, 11, 12  # exit statuses; any other, 0 too, means that the case has not reported
DIRECTORIES: set[str] = set()  # the temporary directories of the running cases


def is_available() -> bool:
    """False if the user wants the real clock, or if namespaces are not allowed, which it reports."""
    if os.environ.get("CLOCK") == "real" or IS_MEASURING or IS_VIRTUAL:
        return False
    return subprocess.run([RUN, "--probe"], stdin=subprocess.DEVNULL, check=False).returncode == 0


def remove_directories() -> None:
    for directory in list(DIRECTORIES):
        shutil.rmtree(directory, ignore_errors=True)


def run_case(case: Case, module: str, on_broker: bool) -> tuple[int, list[str]]:
    """Returns its status and its report. `module` lists the case."""
    directory = tempfile.mkdtemp(prefix="")  # short, because it will hold sockets
    DIRECTORIES.add(directory)
    os.chmod(directory, 0o1777)
    limits = {"CPU_LIMIT": str(case.cpu_limit), "CLOCK_SLACK": str(case.slack)}
    # Without cached bytecode, which the environment may forbid, each start would take a second.
    python = [sys.executable, "-E", "-S", "-X", f"pycache_prefix={ROOT}/build/pycache"]
    process = subprocess.Popen(
        [RUN, *python, __file__, module, case.name, "broker" if on_broker else "", *sys.path],
        env={**limits, **os.environ, "TMPDIR": directory},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )
    with process.stdout:
        lines = process.stdout.read().decode(errors="replace").splitlines()
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    shutil.rmtree(directory, ignore_errors=True)
    DIRECTORIES.discard(directory)
    if process.returncode == PASSED:
        lines[-1] += f" [{usage.ru_utime + usage.ru_stime:.1f} s of CPU time]"
    elif process.returncode not in (PASSED, FAILED, SKIPPED):
        lines = [f"not ok {case.name}", *(f"    {line}" for line in (*lines, f"the status is {process.returncode}"))]
    return process.returncode, lines


def play(module: str, name: str, on_broker: str, *path: str) -> int:
    import runner  # which imports this module

    sys.path[:] = path
    importlib.import_module(module)
    one = runner.Runner(bool(on_broker))
    one.run(next(case for case in reversed(CASES) if case.name == name), may_rerun=False)
    return PASSED if one.passed else SKIPPED if one.skipped else FAILED


if __name__ == "__main__":
    status = play(*sys.argv[1:])
    with contextlib.suppress(OSError):
        sys.stdout.flush()
    os._exit(status)  # the namespaces end with this process, and with them all threads and children
