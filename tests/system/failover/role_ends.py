# SPDX-License-Identifier: MIT
"""Ends the role many times on a crowded host. An ordinary user's job must be dead by each `until`."""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import time

import timeline
from clock import Failure, now
from fleet import AS_NOBODY, FORMING, Setup
from processes import copy_program

ENDS, AGENTS, BUSY_LOOPS, IDLE_PROCESSES = 500, 10, 4, 3000
LIFE = "900"  # seconds after which the load ends by itself

# The job ignores SIGTERM. Every other one is a child in a session of its own.
WRAPPERS = ((), ("setsid", "--fork", "--wait"))


def start(stack: contextlib.ExitStack, *command: object, **how: object) -> subprocess.Popen[bytes]:
    process = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, start_new_session=True, **how)
    stack.callback(process.wait)
    stack.callback(os.killpg, process.pid, signal.SIGKILL)
    return process


def await_job(directory: pathlib.Path, is_running: bool, since: float) -> None:
    end = now() + FORMING
    while now() < end:
        time.sleep(0.1)
        last = max((run.last for run in timeline.read_runs(directory)), default=0.0)
        if last > since if is_running else last < now() - 1.0:
            return
    raise Failure(f"the job in {directory} has not {'started' if is_running else 'ended'}")


def margins(setup: Setup, number: int) -> list[float]:
    """Freezes one agent repeatedly. Returns how long before `until` each job last lived."""
    directory = setup.directory / f"ends{number}"
    directory.mkdir()
    directory.chmod(0o1777)
    socket, events, config = directory / "a.sock", directory / "events", directory / "empty.conf"
    config.touch()
    user = AS_NOBODY if os.geteuid() == 0 else ()
    programs = [copy_program(setup.build / name, directory / name) for name in ("actord", "actorctl")]
    with contextlib.ExitStack() as stack:
        options = ("-c", config, "-n", "a", "-g", "g", "-t", f"local:{directory}/bus", "--listen", socket)
        options += ("--cycle", 2, "--gap", 0.3, "--events", "--log", "error")
        agent = start(stack, *user, programs[0], *options, stdout=stack.enter_context(open(events, "wb")))
        job = (*WRAPPERS[number % len(WRAPPERS)], setup.job, directory / "job.a", LIFE)
        log = stack.enter_context(open(directory / "log", "wb"))
        start(stack, *user, programs[1], "-s", socket, "run", "--grace", 60, "--", *job, stderr=log)
        for _ in range(ENDS // AGENTS):
            await_job(directory, True, now())
            agent.send_signal(signal.SIGSTOP)
            await_job(directory, False, now())
            agent.send_signal(signal.SIGCONT)
        ended = timeline.read_runs(directory)
        await_job(directory, True, now())  # by then the agent has printed all earlier events
    steady = [e for e in map(json.loads, events.read_text().split("\n")[:-1]) if e["event"] == "steady"]
    return [max(e["until"] for e in steady if e["mono"] <= run.last) - run.last for run in ended]


def judge(setup: Setup) -> tuple[str, bool, str]:
    with contextlib.ExitStack() as stack:
        idle = f"for i in $(seq {IDLE_PROCESSES}); do sleep {LIFE} & done; echo; wait"
        start(stack, "sh", "-c", idle, stdout=subprocess.PIPE).stdout.readline()
        for _ in range(BUSY_LOOPS):
            start(stack, "timeout", LIFE, "sh", "-c", "while :; do :; done")
        with concurrent.futures.ThreadPoolExecutor(AGENTS) as pool:
            found = sorted(m for some in pool.map(lambda n: margins(setup, n), range(AGENTS)) for m in some)
    late = sum(margin < 0 for margin in found)
    figures = f"{len(found)} ends, {late} late; last sign of life before until: "
    figures += f"median {found[len(found) // 2] * 1000:.0f} ms, worst {found[0] * 1000:.0f} ms"
    return "ends", len(found) >= ENDS and late == 0, figures
