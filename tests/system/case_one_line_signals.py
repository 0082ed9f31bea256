# SPDX-License-Identifier: MIT
"""The signals of a service manager, for `actord ... -- COMMAND` and `actorctl run`, and how long a stop takes."""

import os
import pathlib
import signal
import subprocess
import sys

from case_one_line import NO_BROKER
from cases import case
from clock import Skip, check, now, wait_until
from ctl import ACTORCTL, start_agent
from one_line import START, Job, Line, Terminal
from processes import family_of
from world import DEFAULTS, World

# Reports each signal, and needs 2 s to save after the first SIGTERM. Its argument says what it does about SIGHUP.
SAVER = """import os, signal, sys, time
def say(word):
    os.write(2, f"worker: {word} {os.getpid()}\\n".encode())
def save(*_):
    signal.signal(signal.SIGTERM, lambda *_: say("aborted"))
    say("stopping"), time.sleep(2), say("done"), os._exit(0)
signal.signal(signal.SIGTERM, save)
if sys.argv[1] == "catches":
    signal.signal(signal.SIGHUP, lambda *_: say("reloaded"))
if sys.argv[1] == "blocks":
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGHUP])
say("started")
while True:
    time.sleep(0.5)
    if signal.SIGHUP in signal.sigpending():
        signal.sigwait([signal.SIGHUP]), say("reloaded")"""

WRAPPER = ["sh", "-c", '"$@"; true', "sh"]
KINDS = "line", "run", "shards"


def saver(hangup="nothing"):
    return [sys.executable, "-S", "-c", SAVER, hangup]


def start_unit(world, kind, command, prefix=()):
    """Starts the command in a unit whose systemd is this process, and waits until it runs."""
    job = Job(world)
    prefix = ["env", f"MANAGERPID={os.getpid()}", "INVOCATION_ID=1", *prefix]
    if kind == "line":
        unit = job.line(command, prefix=prefix)
    else:
        agent = start_agent(world, job.group, groups=[job.group])
        options = ["--shards", "1", "--grace", "5"] if kind == "shards" else []
        unit = Line(world, ["-s", agent.socket, "run", *options, "--", *command], program=ACTORCTL, prefix=prefix)
    world.wait("the command", 2 * START, lambda: unit.times("started"))
    unit.may_end = True
    return unit


def saver_of(unit):
    return next(int(text.split()[-1]) for text in unit.log if text.startswith("worker: started"))


def check_saved(unit):
    unit.wait(10)
    steps = [text.split()[1] for text in unit.log if text.startswith("worker:")]
    check(steps == ["started", "stopping", "done"], unit.log)


def stop_slowly(pids):
    """Signals one process after the other, and lets each act before the next has its signal."""
    for pid in pids:
        os.kill(pid, signal.SIGTERM)
        wait_until(now() + 0.005)


@case(seconds=120, timing=DEFAULTS, slack=0.001)
def unit_without_kill_mode_signals_once(world: World) -> None:
    """If systemd signals all processes, the command gets no second SIGTERM, not even as a wrapper's leftover."""
    for kind in KINDS:
        for wrapper in [], WRAPPER:
            unit = start_unit(world, kind, [*wrapper, *saver()])
            stop_slowly(family_of(unit.process.pid))
            check_saved(unit)


@case(seconds=60, timing=DEFAULTS, slack=0.001)
def unit_stop_reaches_the_command_without_systemd(world: World) -> None:
    """Neither KillMode=mixed, nor another sender's signal to the supervisor, keeps SIGTERM from the command."""
    unit = start_unit(world, "line", saver())
    stopped = unit.terminate()
    check_saved(unit)
    check(unit.times("stopping")[0] - stopped < 0.2, "SIGTERM is late")

    unit = start_unit(world, "run", saver())
    runner, supervisor, _ = family_of(unit.process.pid)
    subprocess.run(["sh", "-c", f"kill {supervisor} {runner}"], check=True)
    check_saved(unit)


def make_cgroups(world, *names):
    mounts = map(str.split, pathlib.Path("/proc/self/mounts").read_text().splitlines())
    roots = [pathlib.Path(mount[1]) for mount in mounts if mount[2] == "cgroup2" and os.access(mount[1], os.W_OK)]
    if not roots:
        raise Skip("it needs root")
    own = pathlib.Path("/proc/self/cgroup").read_text().partition("0::/")[2].strip()
    folders = [roots[0] / own / f"{world.dir.name}-{os.urandom(4).hex()}{name}" for name in names]
    for folder in folders:
        folder.mkdir()
        world.stack.callback(folder.rmdir)
    return folders


@case(seconds=40, timing=DEFAULTS, slack=0.001)
def unit_stop_reaches_a_scope(world: World) -> None:
    """A program that has left the unit's cgroup gets no signal from systemd, and so gets the supervisor's."""
    service, scope = make_cgroups(world, ".service", ".scope")
    enter = ["sh", "-c", 'echo 0 >"$0/cgroup.procs" && exec "$@"']
    for wrapper in [], WRAPPER:
        unit = start_unit(world, "line", [*wrapper, *enter, scope, *saver()], prefix=[*enter, service])
        stop_slowly([pid for pid in family_of(unit.process.pid) if pid != saver_of(unit)])
        check_saved(unit)


@case(seconds=120, timing=DEFAULTS)
def hangup_reloads_the_command(world: World) -> None:
    """Without a terminal, SIGHUP goes to a command that catches or blocks it, unless that is being stopped."""
    for kind in KINDS:
        for hangup in "catches", "blocks":
            unit = start_unit(world, kind, saver(hangup))
            for count in 1, 2, 3:
                unit.send(signal.SIGHUP)
                world.wait("a reload", 1, lambda unit=unit, count=count: len(unit.times("reloaded")) == count)
            unit.terminate()
            world.wait("SIGTERM for the command", 10, lambda unit=unit: unit.times("stopping"))
            unit.send(signal.SIGHUP)
            unit.wait(5)
            check(len(unit.times("reloaded")) == 3 and unit.times("done"), unit.log)


@case(seconds=80, timing=DEFAULTS)
def hangup_spares_a_command_without_a_handler(world: World) -> None:
    """The command, or its wrapper, would die of the signal. The log says why there is no reload."""
    for kind, command in ("line", saver()), ("run", saver()), ("line", [*WRAPPER, *saver("catches")]):
        unit = start_unit(world, kind, command)
        wait_until(now() + 1)  # a shell blocks all signals while it forks
        unit.send(signal.SIGHUP)
        world.await_word(unit, "the command does not handle SIGHUP")
        wait_until(now() + 3)
        check(not unit.times("stopping"), unit.log)
        unit.terminate()
        check_saved(unit)


@case(seconds=40, timing=DEFAULTS)
def hangup_changes_nothing_without_a_command(world: World) -> None:
    """A line that starts or waits stays, and the pause before a restart keeps its length."""
    line = Job(world).start(url=NO_BROKER)
    world.await_word(line, "actorctl -s")
    for _ in range(5):
        wait_until(line.send(signal.SIGHUP) + 1)
    line.terminate()
    line.expect(-signal.SIGTERM)

    job = Job(world)
    line = job.line(["sh", "-c", "echo 'worker: started' >&2"], "--restart")
    first, _ = job.await_start()
    wait_until(first + 0.5)
    line.send(signal.SIGHUP)
    second, _ = job.await_start(START, first)
    check(second - first > 1.9, "SIGHUP has ended the pause")


@case(seconds=60, timing=DEFAULTS)
def closing_terminal_ends_the_job(world: World) -> None:
    """The command is stopped gracefully, although it catches SIGHUP."""
    for kind in KINDS:
        terminal = Terminal(world)
        unit = start_unit(world, kind, saver("catches"), prefix=terminal.prefix)
        terminal.close()
        check_saved(unit)


@case(seconds=90, timing=DEFAULTS)
def line_stops_within_a_containers_timeout(world: World) -> None:
    """While the standby does not respond, the default grace stays whole, and the stop takes at most 9.5 s."""
    job = Job(world)
    leader, standby = job.pair(stop=50)
    standby.freeze()
    stopped = leader.terminate()
    leader.expect(-signal.SIGTERM, 10)
    check(now() - stopped <= 9.5, f"the stop has taken {now() - stopped:.2f} s")
    check(now() - leader.times("stopping")[0] > 7.9, "the grace was cut")
    standby.thaw()
    job.await_start(START, stopped)


@case(seconds=90, timing=DEFAULTS)
def line_hands_over_in_a_rolling_restart(world: World) -> None:
    """A standby that has just started takes over. Under a grace of the user's own, the command runs until then."""
    for options, longest_pause in ((), 4), (("--grace", "8"), 0.2):
        job = Job(world)
        leader = job.start(*options)
        job.await_start()
        standby = job.start(*options)
        world.await_word(standby, "actorctl -s")
        wait_until(now() + 0.5)
        stopped = leader.terminate()
        leader.expect(0, 10)
        pause = job.await_start(START, stopped)[0] - leader.times("done")[0]
        world.note(f"{options}: the job pauses for {pause:.2f} s")
        check(pause < longest_pause, f"the job pauses for {pause:.2f} s")
        standby.remove()
