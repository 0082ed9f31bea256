# SPDX-License-Identifier: MIT
"""What `actord ... -- COMMAND` says of a command that fails, is killed or cannot be ended, and unusual hosts."""

import os
import signal
import subprocess

from case_one_line import NO_BROKER, install, require_root
from cases import case
from clock import check, now, wait_until
from ctl import ACTORCTL, NOBODY, ask, start_agent
from one_line import START, STUBBORN, Job, Line
from processes import ROOT
from world import DEFAULTS, World


@case(seconds=40, timing=DEFAULTS)
def line_failure_is_one_error_and_one_incident(world: World) -> None:
    """A status other than 0 is an error in the log, and the exit that follows is no second incident."""
    job = Job(world)
    leader, standby = job.pair()
    leader.may_end, failed = True, now()
    leader.signal(signal.SIGKILL, "command")
    leader.expect(137)
    check(leader.said("error: the command has ended with status 137"), leader.log)
    job.await_start(START, failed)
    wait_until(now() + 10)
    causes = [entry["cause"] for entry in ask(standby, "history") if "redundancy" not in entry["cause"]]
    check(causes == ["service-failed"], causes)

    finished = Job(world).line(["true"])
    finished.expect(0, START)
    check(finished.said("ended with status 0") and not finished.said("error"), finished.log)


@case(seconds=60, timing=DEFAULTS)
def line_says_why_it_kills(world: World) -> None:
    """Only the end of the grace names --grace. A lost connection and a killed actord have their own lines."""

    def started(*options, **how):
        job = Job(world)
        line = job.start(*options, **how)
        job.await_start()
        wait_until(now() + 1)  # its descendants have started
        line.may_end = True
        return line

    def complaints(line):
        return [text for text in line.log if text.startswith("actorctl:")]

    for how, status in ({"stop": 50}, -signal.SIGTERM), ({"script": STUBBORN}, 0):
        line = started("--grace", "3", **how)
        line.terminate()
        line.expect(status)
        check(len(complaints(line)) == 1 and line.said("3 s after SIGTERM, and was killed; raise --grace"), line.log)

    line = started("--grace", "60", stop=50)
    line.send(signal.SIGKILL)
    line.expect(-signal.SIGKILL)
    world.await_word(line, "actord has gone")
    check(complaints(line) == ["actorctl: actord has gone, so the command is stopped"], line.log)

    line = started("--grace", "60", stop=50)
    world.broker.kill()
    world.await_word(line, "killed before the end of its grace")
    check(not line.said("--grace"), line.log)


@case(seconds=2)
def line_warns_of_a_container(world: World) -> None:
    """The warning follows the first line of the log, and names the remedies."""
    subprocess.run(["install", "/dev/stdin", world.dir / "docker"], input=b"#!/bin/sh\n", check=True)
    line = Job(world).line([world.dir / "docker", "compose", "up"], url=NO_BROKER)
    remedy = "`docker run`.* run actord inside the container, or declare a service"
    world.await_word(line, f"warning: .*two hosts; .*{remedy}")
    check("actorctl -s" in line.log[0], line.log)


@case(seconds=20, timing=DEFAULTS)
def line_names_a_dot_in_its_group(world: World) -> None:
    """A broker that delivers nothing may be a RabbitMQ, but only if the topic has a dot."""
    rules = world.dir / "rules"
    rules.write_text("topic write actor/#\n")
    world.start_broker("allow_anonymous true", f"acl_file {rules}")
    for suffix in ".daily", "-daily":
        line = Job(world, suffix).start()
        world.wait("a warning", START, lambda line=line: line.said("does not deliver"))
        check(bool(line.said("on RabbitMQ.*without a dot")) == ("." in suffix), line.log)


@case(seconds=10, timing=DEFAULTS)
def run_escapes_a_missing_program(world: World) -> None:
    """The name of a program that cannot run does not reach the terminal raw."""
    world.start_broker()
    agent = start_agent(world, "a")
    runner = Line(world, ["-s", agent.socket, "run", "--", "no\x1b[2Jsuch"], program=ACTORCTL)
    runner.expect(127, 2 * START)
    check(runner.said(r"cannot run no\\u001b\[2Jsuch: No such file"), runner.log)


@case(seconds=40, timing=DEFAULTS)
def line_keeps_a_password_from_a_pipe(world: World) -> None:
    """The command returns after an outage of the broker, although the pipe is empty by then."""
    passwords = world.dir / "passwords"
    subprocess.run(["mosquitto_passwd", "-c", "-b", passwords, "me", "secret"], check=True, capture_output=True)
    world.start_broker("allow_anonymous false", f"password_file {passwords}")
    job = Job(world)
    prefix = ["bash", "-c", 'exec "$@" 7< <(echo secret)', "bash"]
    line = job.start("--user", "me", "--password-file", "/dev/fd/7", prefix=prefix)
    job.await_start(2 * START)
    lost = world.broker.kill()
    world.wait("SIGTERM for the command", 10, lambda: line.times("stopping"))
    world.broker.start()
    job.await_start(2 * START, lost)


@case(seconds=10, timing=DEFAULTS)
def line_with_closed_descriptors(world: World) -> None:
    """The command starts although /proc/PID/fd of actord is closed, as with a file capability."""
    require_root()
    job, program = Job(world), install(world)
    os.chmod(program, 0o711)  # an unreadable program has the same effect
    line = job.start(program=program, user=NOBODY)
    job.await_start()
    check(os.stat(f"/proc/{line.process.pid}/fd").st_uid == 0, "the user still has access")


@case(seconds=10, timing=DEFAULTS, real_clock="a nested PID namespace")
def line_as_process_1_stops_at_sigquit(world: World) -> None:
    """The stop signal of nginx's image gives the command its grace."""
    require_root()
    job = Job(world)
    line = job.start(prefix=["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"])
    job.await_start(2 * START)
    line.may_end = True
    line.signal(signal.SIGQUIT, "actord")
    line.expect(0)
    check(line.times("done") and line.said("Quit -> leaving"), line.log)


@case(seconds=1)
def image_is_healthy_while_degraded(world: World) -> None:
    """The image's health check passes for the statuses of `ok` and `degraded`, and otherwise gives 1."""
    text = (ROOT / "examples/containers/Dockerfile").read_text()
    (command,) = (line.split(" CMD ")[1] for line in text.splitlines() if line.startswith("HEALTHCHECK"))
    scripts = (f"actorctl() {{ return {status}; }}; {command}" for status in range(4))
    statuses = [subprocess.run(["sh", "-c", script], cwd=world.dir, check=False).returncode for script in scripts]
    check(statuses == [0, 0, 1, 1], statuses)
