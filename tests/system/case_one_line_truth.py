# SPDX-License-Identifier: MIT
"""What the one line reports in its log, its verdict and its history is true."""

import os
import signal
import socket
import subprocess

from cases import case
from clock import check, now, wait_until
from ctl import ACTORCTL, ask, ctl, start_agent
from one_line import START, WORKER, Job
from world import DEFAULTS, STEADY, World


@case(seconds=10, timing=STEADY)
def run_keeps_a_variable_of_the_user(world: World) -> None:
    """An ACTORD_JOB that does not name the descriptor of a line is ordinary text, and reaches the command."""
    agent = start_agent(world, "a")
    world.await_event("steady", 10)
    with socket.socket() as plain_socket:
        folder = os.open(world.dir, os.O_PATH)
        world.stack.callback(os.close, folder)
        for value in "backup", "", "0", "77,restart", str(plain_socket.fileno()), str(folder):
            done = subprocess.run(
                [ACTORCTL, "-s", agent.socket, "run", "--", "printenv", "ACTORD_JOB"],
                env={**os.environ, "ACTORD_JOB": value}, pass_fds=(plain_socket.fileno(), folder),
                capture_output=True, text=True, timeout=10, check=False)
            check((done.returncode, done.stdout) == (0, value + "\n"), done)


@case(seconds=10, timing=DEFAULTS)
def line_keeps_a_variable_of_the_user(world: World) -> None:
    """The line's command gets the user's ACTORD_JOB too, and no other variable of that name."""
    line = Job(world).line(["sh", "-c", "env | grep ^ACTORD_JOB"], prefix=["env", "ACTORD_JOB=backup"])
    line.expect(0, START)
    check(line.output.read_text() == "ACTORD_JOB=backup\n", line.output.read_text())


def await_check(world, line, status, words, seconds):
    def has_verdict():
        wait_until(now() + 1)
        done = ctl(line, "check")
        return done.returncode == status and words in done.stdout

    world.wait(f"the status {status} with '{words}'", seconds, has_verdict)


@case(seconds=90, timing=DEFAULTS, slack=0.02)
def line_without_its_program_is_not_ok(world: World) -> None:
    """Under --restart, a standby reports a program that is missing or damaged, and is ok after the installation."""
    job, program = Job(world), world.dir / "program"
    job.start("--restart")
    job.await_start()
    standby = job.line([program], "--restart")
    world.wait("the socket", 5, lambda: standby.said("actorctl -s"))
    await_check(world, standby, 1, f"this host cannot start {program}: No such file", 20)
    subprocess.run(["install", "/dev/stdin", program], input=b"#!/bin/sh\nexec sleep 100000\n", check=True)
    await_check(world, standby, 0, "OK", 20)
    program.chmod(0o644)
    await_check(world, standby, 1, "Permission denied", 25)
    check(standby.said(r"degraded \(host-unable\)"), standby.log)


def install_worker(job, program):
    script = f'#!/bin/sh\nset -- "{job.lock}" 0\n{WORKER}\n'
    subprocess.run(["install", "/dev/stdin", program], input=script.encode(), check=True)


def start_deployed_pair(world):
    """Returns the job, its leader, its standby, and the standby's program."""
    job, program = Job(world), world.dir / "program"
    leader = job.start("--restart")
    job.await_start()
    install_worker(job, program)
    standby = job.line([program], "--restart")
    job.await_standby(leader)
    return job, leader, standby, program


@case(seconds=60, timing=DEFAULTS, slack=0.02)
def line_without_its_program_is_no_standby(world: World) -> None:
    """The leader neither counts such a host nor moves the job there, until just after the installation."""
    job, leader, standby, program = start_deployed_pair(world)
    program.unlink()
    await_check(world, leader, 1, "its program cannot be started: No such file", 40)
    check(ctl(leader, "move").returncode != 0 and not leader.times("stopping"), leader.log)

    third = job.start("--restart")
    job.await_standby(leader)
    wait_until(now() + 5)
    check("cannot take over" not in ctl(standby, "check").stdout, "the verdict names the program twice")
    third.terminate()
    third.expect(0)

    install_worker(job, program)
    wait_until(now() + 1.5)
    moved = now()
    check(ctl(leader, "move").returncode == 0, leader.log)
    check(job.await_start(after=moved)[1] is standby, "the job has not moved")


@case(seconds=60, timing=DEFAULTS, slack=0.02)
def line_finds_its_program_while_it_is_drained(world: World) -> None:
    """A host whose program was installed while it was out of the group does not announce the old defect."""
    job, leader, standby, program = start_deployed_pair(world)
    program.unlink()
    await_check(world, leader, 1, "its program cannot be started: No such file", 40)
    check(ctl(standby, "disable", "--drain").returncode == 0, standby.log)
    install_worker(job, program)
    wait_until(now() + 1.5)
    check(ctl(standby, "enable").returncode == 0, standby.log)
    wait_until(now() + 5)
    check(ctl(leader, "move").returncode == 0, leader.log)


@case(seconds=70, timing=DEFAULTS, slack=0.02)
def line_ignores_a_short_absence_of_its_program(world: World) -> None:
    """Deployments that remove the program for 4 s change no verdict, at whatever time the line looks."""
    job, leader, standby, program = start_deployed_pair(world)
    marks = {line: len(line.log) for line in (leader, standby)}
    for _ in range(4):
        program.unlink()
        wait_until(now() + 4)
        check("1 standby can" in ctl(leader, "check").stdout, "the absence was announced")
        install_worker(job, program)
        wait_until(now() + 9)
    for line, mark in marks.items():
        check(not any("degraded" in text for text in line.log[mark:]), line.log)


@case(seconds=90, timing=DEFAULTS, slack=0.02)
def line_is_not_ok_while_its_broker_keeps_crashing(world: World) -> None:
    """The leader has crashed. No outage lasts long enough to count, and the job never starts between them."""
    job = Job(world)
    leader, standby = job.pair()
    began = leader.kill()
    for _ in range(5):
        world.broker.kill()
        wait_until(now() + 1)
        world.broker.start()
        wait_until(now() + 9)
    check(not job.starts(began), "the job has run between the crashes")
    check(ctl(standby, "check").returncode == 2 and standby.said(r"failed \(no-leader\)"), standby.log)


def check_no_blame(lines):
    for line in lines:
        check(not line.said("frozen"), line.log)
        history = ask(line, "history")
        check(all(entry["cause"] != "runner-lost" for entry in history), history)


@case(seconds=200, timing=DEFAULTS, slack=0.02)
def line_blames_no_runner_for_an_outage(world: World) -> None:
    """The broker returns before, during and after the command's stop. No runner is called frozen."""
    job = Job(world)
    line = job.start("--grace", "3")
    job.await_start()
    for away in 0, 0.5, 1, 2, 20:
        wait_until(now() + 10)
        stopped = world.broker.kill()
        world.wait("SIGTERM for the command", 10, lambda at=stopped: max(line.times("stopping"), default=0) > at)
        wait_until(now() + away)
        job.await_start(2 * START, world.broker.start())
    check_no_blame([line])


@case(seconds=250, timing=DEFAULTS, slack=0.02)
def line_records_a_stop_for_an_outage(world: World) -> None:
    """The history has one entry with the outage for each stop, whether or not the role ends."""
    job = Job(world)
    line = job.start("--lease", "23", "--grace", "11")
    job.await_start(3 * START)
    for count, (away, ends_role) in enumerate(((0, False), (6, False), (20, True)), 1):
        wait_until(now() + 15)
        stopped = world.broker.kill()
        world.wait("SIGTERM for the command", 20, lambda at=stopped: max(line.times("stopping"), default=0) > at)
        ended = now()
        wait_until(ended + away)
        started = job.await_start(5 * START, world.broker.start())[0]
        wait_until(now() + 6)
        entries = [entry for entry in ask(line, "history") if entry["cause"] == "lease-lost"]
        check(sum(entry["count"] for entry in entries) == count, entries)
        check((entries[0]["epoch"] is not None) == ends_role == ("lost its lease" in entries[0]["summary"]), entries)
        check(abs(entries[0]["outage"] - (started - ended)) < 1.5, f"down for {started - ended:.1f} s: {entries}")


@case(seconds=80, timing=DEFAULTS, slack=0.02)
def line_records_a_stop_before_a_failed_start(world: World) -> None:
    """The command fails at once when it starts again after an outage. The history has both entries."""
    script = 'mkdir "$0" || exit 3; trap \'mkdir "$0/stopped"; exit\' TERM; sleep 100000 & wait'
    marks = world.dir / "marks"
    line = Job(world).line(["sh", "-c", script, marks], "--lease", "23", "--grace", "11", "--restart")
    world.wait("the command", 3 * START, marks.exists)
    wait_until(now() + 15)
    world.broker.kill()
    world.wait("SIGTERM for the command", 20, (marks / "stopped").exists)
    wait_until(now() + 6)
    world.broker.start()
    world.wait("the failure", 10, lambda: line.said("-> restarting"))
    entries = [entry for entry in ask(line, "history") if entry["cause"] == "lease-lost"]
    check(len(entries) == 1 and entries[0]["epoch"] is None and entries[0]["outage"] > 5, entries)


@case(seconds=40, timing=DEFAULTS, slack=0.02)
def line_with_a_frozen_runner_still_loses_the_role(world: World) -> None:
    """The supervisor ends the command without its runner, and the standby takes over."""
    job = Job(world)
    leader, standby = job.pair("--grace", "3")
    wait_until(now() + 10)
    frozen = now()
    leader.signal(signal.SIGSTOP, "actorctl")
    check(job.await_start(2 * START, frozen)[1] is standby, "the command has not moved")
    check(any(entry["cause"] == "runner-lost" for entry in ask(standby, "history")), ask(standby, "history"))


@case(seconds=50, timing=DEFAULTS, slack=0.02)
def line_blames_no_runner_for_its_pause(world: World) -> None:
    """A host that pauses after a failure inherits the role from a line that stops, and hands it to the next."""
    job = Job(world)
    failing = job.line(["false"], "--restart", "--name", "a")
    world.wait("the long pause", 60, lambda: len([text for text in failing.log if "-> restarting" in text]) == 4)
    first = job.start("--restart", "--name", "b")
    job.await_start()
    stopped = first.terminate()
    first.expect(0, START)
    second = job.start("--restart", "--name", "c")
    job.await_start(START, stopped)
    check(sum("(this node) is the steady" in text for text in failing.log) == 2, failing.log)
    check(sum("-> restarting" in text for text in failing.log) == 4, "the pause has ended too early")
    wait_until(now() + 5)
    check_no_blame([failing, second])


@case(seconds=5, timing=DEFAULTS)
def line_explains_a_failing_health_check(world: World) -> None:
    """A user who probes the command itself learns why it does not start."""
    line = Job(world).start("--health", "false")
    world.await_word(line, "warning: .*the command starts only after the check passes")


@case(seconds=10, timing=DEFAULTS)
def line_says_that_the_watchdog_omits_the_command(world: World) -> None:
    """Only a line with a watchdog logs that, and once. Its command keeps systemd's variables."""
    manager = f"NOTIFY_SOCKET={world.dir}/notify"
    watchdog = ["env", manager, "WATCHDOG_USEC=10000000"]
    command = ["printenv", "NOTIFY_SOCKET", "WATCHDOG_USEC"]
    watched = Job(world).line(command, prefix=watchdog)
    plain = Job(world).line(["true"], prefix=["env", manager])
    agent = world.node("a", prefix=watchdog)
    for line in watched, plain:
        line.expect(0, START)
    notice = "notice: systemd's watchdog covers actord, and not the command"
    counts = [sum(notice in text for text in node.log) for node in (watched, plain, agent)]
    check(counts == [1, 0, 0], counts)
    check(watched.output.read_text().split() == [f"{world.dir}/notify", "10000000"], watched.output.read_text())
