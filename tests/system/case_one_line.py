# SPDX-License-Identifier: MIT
"""`actord [OPTION]... -- COMMAND...` at its default times: the start, what the command gets, and the ends."""

import os
import pathlib
import signal
import socket
import subprocess

import manual
from case_hung import PTRACE_DETACH, PTRACE_INTERRUPT, PTRACE_SEIZE, WALL, trace
from cases import case
from clock import Skip, check, check_duration, now, wait_until
from ctl import ACTORCTL, NOBODY, ask, ctl, start_agent
from one_line import START, STUBBORN, Job, Line, Terminal
from processes import ACTORD, copy_program
from typed_host import TypedHost, broker_places
from world import DEFAULTS, World

NO_BROKER = "mqtt://127.0.0.1:1"


def require_root():
    if os.geteuid() != 0:
        raise Skip("it needs root")


def install(world):
    """Returns a copy of actord that every user can run."""
    copy_program(ACTORCTL, world.dir / "actorctl")
    return copy_program(ACTORD, world.dir / "actord")


# --- The start ---------------------------------------------------------------------------------


@case(seconds=15, timing=DEFAULTS)
def line_of_the_manual(world: World) -> None:
    """The line of doc/election.md runs the command on one of two hosts, and on the other after Ctrl-C."""
    world.start_broker()
    nodes = []
    for name in "ab":
        host = TypedHost(world, name, broker_places(world.broker.port))
        script = b"#!/bin/sh\necho polling $ACTOR_EPOCH\nexec sleep 1000\n"
        subprocess.run(["install", "/dev/stdin", host.dir / "poller"], input=script, check=True)
        nodes.append(host.start("exec " + manual.block("election-line")))
    (leader,) = world.wait("the command", 12, lambda: [node for node in nodes if node.said(r"polling \d")])
    nodes.remove(leader)
    wait_until(now() + 5)
    check(not nodes[0].said("polling"), "the command runs twice")
    leader.terminate(signal.SIGINT)
    world.await_word(nodes[0], "polling")
    check(leader.wait(2) == -signal.SIGINT, leader.log)


@case(seconds=30, timing=DEFAULTS)
def line_with_voters_of_the_manual(world: World) -> None:
    """The line with voters runs the command only when a majority is there."""
    world.start_broker()

    def start(name):
        host = TypedHost(world, name, broker_places(world.broker.port))
        script = b"#!/bin/sh\necho polling\nexec sleep 1000\n"
        subprocess.run(["install", "/dev/stdin", host.dir / "poller"], input=script, check=True)
        return host.start("exec " + manual.block("election-voters").replace("-n one", f"-n {name}"))

    nodes = [start("one")]
    wait_until(now() + 15)
    check(not nodes[0].said("^polling"), "a minority runs the command")
    nodes.append(start("two"))
    world.wait("the command", 10, lambda: any(node.said("^polling") for node in nodes))


@case(seconds=2)
def line_refuses_what_cannot_run(world: World) -> None:
    """Mistakes end actord at once, without a broker, and --check runs nothing."""
    job = Job(world)
    plain, script = world.dir / "plain", world.dir / "script"
    plain.touch()
    subprocess.run(["install", "/dev/stdin", script], input=b"#!/no/such/shell\n", check=True)
    path = ["env", f"PATH=/nowhere:{world.dir}"]
    for program, status in ("no-such", 127), ("", 127), (script, 127), (plain, 126), ("plain", 126), (world.dir, 126):
        for options in (), ("--check",):
            line = job.line([program], *options, url=NO_BROKER, prefix=path)
            line.expect(status)
            check(line.said("cannot run"), line.log)

    Line(world, ["-g", "g", "--", "true"]).expect(2)
    checked = job.line(["touch", "ran"], "--check")
    checked.expect(0)
    check("lease 10 s" in checked.output.read_text(), checked.output.read_text())

    alone = job.line(["true"], program=copy_program(ACTORD, world.dir / "actord"))
    alone.expect(1)
    check(alone.said("actorctl: No such file.*beside actord"), alone.log)
    (world.dir / "link").symlink_to(ACTORD)
    job.line(["true"], program=world.dir / "link").expect(0, START)


@case(seconds=1)
def line_ignores_the_system_file(world: World) -> None:
    """With a command, only -c reads a file."""
    require_root()
    script = 'mount -t tmpfs none /etc && mkdir /etc/actord && echo node=system >/etc/actord/actord.conf && exec "$@"'
    prefix = ["unshare", "--mount", "sh", "-c", script, "sh"]
    for options, is_read in ((), False), (("-c", "/etc/actord/actord.conf"), True):
        line = Line(world, ["-t", NO_BROKER, "-g", "g", "--check", *options, "--", "true"], prefix=prefix)
        line.expect(0)
        check(("node = system" in line.output.read_text()) == is_read, line.output.read_text())


@case(seconds=40, timing=DEFAULTS)
def line_takes_a_free_name(world: World) -> None:
    """Lines on one host number their names, reuse that of a crashed one, and leave other groups alone."""
    job, other = Job(world), Job(world)
    first, second = job.pair()
    bystander, _ = other.pair()
    name = f"{socket.gethostname().split('.')[0]}@{job.group}"
    names = [ask(line, "status")["node"] for line in (first, second)]
    check(names == [name, f"{name}-2"], names)

    killed = first.kill()
    third = job.start()
    check(job.await_start(10, killed)[1] is second, "the standby has not taken over")
    job.await_standby(second)
    check(ask(third, "status")["node"] == name, third.log)
    check(len(other.starts()) == 1 and bystander.is_running(), "the other group's command was disturbed")


@case(seconds=20, timing=DEFAULTS)
def line_socket_is_private(world: World) -> None:
    """Only its user reaches the socket, which has no file. --listen adds one, and any writable directory will do."""
    require_root()
    job, program = Job(world), install(world)
    added = world.dir / "added.sock"
    line = job.start("--listen", added)
    job.await_start()
    check(ctl(line, "is-leader").returncode == 0, "the first line of the log does not name the socket")
    check(subprocess.run([ACTORCTL, "-s", added, "is-leader"], check=False).returncode == 0, "--listen has no effect")
    command = [world.dir / "actorctl", "-s", line.socket, "status"]
    denied = subprocess.run(command, user=NOBODY, capture_output=True, text=True, check=False)
    check(denied.returncode != 0 and "denied" in denied.stderr, denied)
    line.may_end = True
    line.signal(signal.SIGKILL)
    line.expect(-signal.SIGKILL)

    long = world.dir / ("x" * 200)
    long.mkdir()
    long.chmod(0o777)
    for variables in ["-u", "XDG_RUNTIME_DIR", "-u", "TMPDIR"], ["XDG_RUNTIME_DIR=/proc", f"TMPDIR={long}"]:
        asking = [world.dir / "actorctl", "is-leader"]
        Job(world).line(asking, program=program, prefix=["env", *variables], user=NOBODY).expect(0, START)
    check(not list(long.iterdir()), "a file is left")


@case(seconds=6, timing=DEFAULTS, real_clock="the virtual clock writes to /dev/shm")
def line_needs_one_writable_directory(world: World) -> None:
    """/dev/shm suffices, and without it the error names all four."""
    require_root()
    script = 'for path in $0; do mount --rbind -o ro $path $path || exit; done; exec "$@"'
    job = Job(world)
    for paths, status in ("/tmp", 0), ("/tmp /dev/shm", 1):
        prefix = ["env", "-u", "XDG_RUNTIME_DIR", "TMPDIR=", "unshare", "--mount", "sh", "-c", script, paths]
        line = job.line(["true"], prefix=prefix)
        line.expect(status, START)
    check(line.said(r"\$XDG_RUNTIME_DIR, \$TMPDIR, /tmp or /dev/shm: Read-only"), line.log)


@case(seconds=10, timing=DEFAULTS)
def line_command_feels_at_home(world: World) -> None:
    """The command sees the same process as without actord, but for the role's variables."""
    report = """printf '%s\\n' "$@"; cat; cat <&7; ls /proc/$$/fd; ulimit -n; umask; echo complaint >&2
    exec env -u ACTOR_TEST -u XDG_RUNTIME_DIR -u TMPDIR -u PWD -u OLDPWD"""
    commands = (
        ["sh", "-c", report, "sh", "two words", "--help", "", "mqtt://user:secret@host"],
        ["grep", "^Sig[BI]", "/proc/self/status"],
        ["test", ".", "-ef", "/proc/self/cwd", "-a", "-e", "../input"],
    )
    (world.dir / "input").write_text("a line\n")
    prefix = ["sh", "-c", 'ulimit -Sn 200; umask 27; exec "$@" <../input 7<../input', "sh"]
    prefix += ["env", "--ignore-signal=USR2", "--block-signal=WINCH", "http_proxy=http://127.0.0.1:1", "COLOUR=green"]
    added = set()
    for command in commands:
        plain = Line(world, command[1:], program=command[0], prefix=prefix)
        plain.expect(0)
        line = Job(world).line(command, prefix=prefix)
        line.expect(0, START)
        seen = line.output.read_text().splitlines()
        added |= {text.split("=")[0] for text in seen if text.startswith("ACTOR")}
        check([text for text in seen if not text.startswith("ACTOR")] == plain.output.read_text().splitlines(), seen)
        check(set(plain.log) <= set(line.log), line.log)
    check(added == {"ACTORCTL_SOCKET", "ACTOR_EPOCH", "ACTOR_SLOT", "ACTOR_UNTIL", "ACTOR_VIEW"}, added)


@case(seconds=200, timing=DEFAULTS)
def line_log_is_short_and_fits(world: World) -> None:
    """A standby logs a few lines, and the advice for a lost standby names no unit."""
    job = Job(world)
    leader, standby = job.pair()
    wait_until(now() + 120)
    check(len(standby.log) <= 6 and not standby.output.read_text(), standby.log)
    standby.kill()
    world.wait("advice", 60, lambda: leader.said("no-standby.*the command under actord on another host"))
    check(not leader.said("systemctl|journalctl"), leader.log)


# --- The ends ----------------------------------------------------------------------------------


@case(seconds=30, timing=DEFAULTS)
def line_passes_on_the_status(world: World) -> None:
    """A command that ends runs once on each line in turn."""
    job = Job(world)
    ends = {0: "exit 0", 3: "exit 3", 137: "kill -9 $$"}
    lines = {status: job.line(["sh", "-c", f"echo ran; {end}"]) for status, end in ends.items()}
    for line in lines.values():
        line.may_end = True
    for status, line in lines.items():
        line.expect(status, 2 * START)
        check(line.output.read_text() == "ran\n", line.output.read_text())
        check(line.said(f"the command has ended with status {status}"), line.log)


def terminate(line):
    line.send(signal.SIGTERM)


def press_ctrl_c(line):
    os.killpg(line.process.pid, signal.SIGINT)


def close_terminal(line):
    os.killpg(line.process.pid, signal.SIGHUP)
    line.world.await_word(line, "Hangup")
    os.killpg(line.process.pid, signal.SIGHUP)


def stop_unit(line):
    line.signal(signal.SIGTERM)


@case(seconds=120, timing=DEFAULTS)
def line_stops_gracefully(world: World) -> None:
    """Each way to stop gives the command a grace that is longer than the lease, and the successor waits."""
    for stop in terminate, press_ctrl_c, close_terminal, stop_unit:
        job = Job(world)
        leader = job.start("--grace", "20s", stop=14, prefix=Terminal(world).prefix)
        standby = job.add_standby(leader, "--grace", "20s", stop=14)
        leader.may_end, stopped = True, now()
        stop(leader)
        leader.expect(0, 15)
        check(leader.times("done"), f"{stop.__name__}: the command was killed within its grace")
        started, _ = job.await_start(1, stopped)
        check_duration(started - leader.times("done")[0], 0.2, f"{stop.__name__}: the successor is late")
        check(not leader.said("error|actorctl:"), leader.log)
        standby.remove()


@case(seconds=40, timing=DEFAULTS)
def line_exits_at_a_third_signal(world: World) -> None:
    """After the second signal, a line keeps the role until its runner reports that the command is dead."""
    job = Job(world)
    leader, standby = job.pair("--grace", "60", stop=50)
    leader.may_end = True
    leader.terminate()
    world.wait("SIGTERM for the command", 2, lambda: leader.times("stopping"))
    # The line would continue a runner that a signal has stopped.
    (runner,) = (pid for pid, name in leader.processes().items() if name == "actorctl")
    trace(PTRACE_SEIZE, runner)
    try:
        trace(PTRACE_INTERRUPT, runner)
        os.waitpid(runner, WALL)
        wait_until(leader.terminate() + 1)
        check(leader.process.poll() is None and not standby.times("started"), "the line has not waited for its runner")
        third = leader.terminate()
        world.wait("the end of the line", 0.2, lambda: leader.process.poll() is not None)
        check(leader.process.returncode == 1, f"the line has ended with {leader.process.returncode}")
    finally:
        trace(PTRACE_DETACH, runner)
    check(job.await_start(START, third)[1] is standby, "the standby has not taken over")
    standby.remove()


@case(seconds=60, timing=DEFAULTS)
def line_ends_at_a_second_signal(world: World) -> None:
    """A second SIGTERM or Ctrl-C kills the command and releases the role, and so does the end of the grace."""
    for stop in terminate, press_ctrl_c:
        job = Job(world)
        leader, standby = job.pair("--grace", "60", stop=50, script=STUBBORN)
        leader.may_end = True
        stop(leader)
        world.wait("SIGTERM for the command", 2, lambda line=leader: line.times("stopping"))
        repeated = now()
        stop(leader)
        world.wait("end of the command", 0.1, lambda line=leader: not line.is_running())
        leader.expect(1, seconds=2)  # the time that actord(8) allows for the exit
        check_duration(job.await_start(2, repeated)[0] - repeated, 0.2, "the role was not released")
        standby.remove()

    line = Job(world).start("--grace", "3", stop=50)
    world.wait("the command", START, lambda: line.times("started"))
    stopped = line.terminate()
    line.expect(-signal.SIGTERM)
    check(now() - stopped > 2.9 and not line.times("done"), "the grace is not 3 s")


@case(seconds=5, timing=DEFAULTS)
def line_stops_while_it_waits(world: World) -> None:
    """From the first line of the log on, and without a broker, it ends by the signal, or with 0 under --restart."""
    for number in signal.SIGTERM, signal.SIGINT, signal.SIGHUP:
        for options, status in ((), -number), (("--restart",), 0):
            line = Job(world).start(*options, url=NO_BROKER, prefix=Terminal(world).prefix)
            world.await_word(line, "actorctl -s")
            line.terminate(number)
            line.expect(status)


@case(seconds=60, timing=DEFAULTS)
def line_succeeds_only_if_its_command_does(world: World) -> None:
    """Without --grace, a command has 8 s to save its data. Its status 0 counts only for the stop that has caused it."""
    job = Job(world)
    first, second = job.pair(stop=7)
    check(ctl(first, "move").returncode == 0 and first.times("done"), first.log)
    job.await_start(2, first.times("done")[0])
    first.terminate()
    first.expect(-signal.SIGTERM)
    second.terminate()
    second.expect(0, 8)

    line = job.line(["sh", "-c", "trap 'exit 3' TERM; echo begins >&2; sleep 1000 & wait"])
    world.wait("the command", START, lambda: line.said("^begins"))
    line.terminate(signal.SIGINT)
    line.expect(-signal.SIGINT)


@case(seconds=15, timing=DEFAULTS)
def line_takes_the_children_of_a_wrapper_along(world: World) -> None:
    """When all of actord's processes are killed at once, the kernel kills the command's process group."""
    line = Job(world).line(["sh", "-c", "sleep 1000 & echo begins >&2; wait"])
    world.wait("the command", START, lambda: line.said("^begins"))
    line.may_end = True
    for number in signal.SIGSTOP, signal.SIGKILL:
        line.signal(number, "actord", "actorctl", "actorctl-watch")
    line.expect(-signal.SIGKILL)


@case(seconds=20, timing=DEFAULTS)
def line_stops_a_suspended_runner(world: World) -> None:
    """SIGTERM ends a standby whose actorctl is suspended."""
    _, standby = Job(world).pair()
    standby.signal(signal.SIGSTOP, "actorctl")
    (runner,) = (pid for pid, name in standby.processes().items() if name == "actorctl")
    world.wait("its suspension", 2, lambda: ") T " in pathlib.Path(f"/proc/{runner}/stat").read_text())
    standby.terminate()
    standby.expect(-signal.SIGTERM)


@case(seconds=30, timing=DEFAULTS)
def line_survives_under_nohup(world: World) -> None:
    """SIGHUP then does nothing to the line, nor to a plain `actorctl run`."""
    job = Job(world)
    lines = [job.start(prefix=["nohup"])]
    for name, options in ("a", ()), ("b", ("--shards", "1")):
        agent = start_agent(world, name, groups=[name])
        words = ["-s", agent.socket, "run", *options, "--", *Job(world).worker()]
        lines.append(Line(world, words, program=ACTORCTL, prefix=["nohup"]))
    world.wait("the commands", 60, lambda: all(line.times("started") for line in lines))
    for line in lines:
        line.signal(signal.SIGHUP)
    wait_until(now() + 5)
    for line in lines:
        check(line.is_running() and not line.times("stopping"), line.log)


@case(seconds=150, timing=DEFAULTS)
def line_never_overlaps_after_a_fault(world: World) -> None:
    """The command and its descendants are dead before the successor starts, and actord fails without actorctl."""
    faults = (
        (signal.SIGKILL, "actord", -signal.SIGKILL, 2),
        (signal.SIGSTOP, "actord", None, 11),
        (signal.SIGKILL, "actorctl", 1, 2),
        (signal.SIGKILL, "actorctl-watch", 125, 2),
    )
    for number, name, status, seconds in faults:
        job = Job(world)
        leader, standby = job.pair("--grace", "60", stop=50, script=STUBBORN)
        leader.may_end, failed = True, now()
        leader.signal(number, name)
        started, _ = job.await_start(seconds, failed)
        check_duration(started - failed, seconds, f"{number.name} for {name}: the successor is late")
        if status is None:
            leader.thaw()
            job.await_standby(standby)
            check(not leader.is_running(), "the command runs again after the thaw")
        else:
            leader.expect(status)
        standby.remove()
        leader.remove()


@case(seconds=30, timing=DEFAULTS)
def line_fails_without_its_runner(world: World) -> None:
    """An actorctl that another process has stopped does not look like a command that has succeeded."""
    for line in reversed(Job(world).pair()):
        line.may_end = True
        line.signal(signal.SIGTERM, "actorctl")
        line.expect(1)
        check(line.said("another process has stopped actorctl"), line.log)


@case(seconds=90, timing=DEFAULTS)
def line_waits_for_the_broker(world: World) -> None:
    """The command starts when the broker comes, dies within the lease after its loss, and returns with it."""
    job = Job(world)
    world.broker.kill()
    lines = [job.start("--grace", "60", stop=50) for _ in range(2)]
    wait_until(now() + 20)
    check(not job.starts(), "the command runs without a broker")
    world.broker.start()
    _, leader = job.await_start(20)
    job.await_standby(leader)

    lost = world.broker.kill()
    wait_until(lost + 10)
    check(not any(line.is_running() for line in lines), "the command has outlived the lease")
    back = world.broker.start()
    started, _ = job.await_start(START, back)
    world.note(f"the command starts {started - back:.1f} s after the broker's return")


@case(seconds=60, timing=DEFAULTS)
def line_reloads(world: World) -> None:
    """A reload keeps the command, restarts it for a change of the group, and refuses to restart the agent."""
    job, file = Job(world), world.dir / "job.conf"
    fixed = f'node = a\ntransport = "{world.url}"\n'
    file.write_text(fixed + "group g {}")
    line = Line(world, ["-c", file, "--", *job.worker()])
    job.lines.append(line)
    job.await_start()
    changes = (
        ("log = info\ngroup g {}", True),
        ("prefix = other\ngroup g {}", False),
        ("group other {}", False),
        ("group g { never = true }", False),
        (f'listen = "{world.dir}/added.sock"\ngroup g {{}}', True),
    )
    for text, is_accepted in changes:
        file.write_text(fixed + text)
        done = ctl(line, "reload")
        check((done.returncode == 0) == is_accepted and (is_accepted or "command" in done.stderr), done)
    wait_until(now() + 15)
    check(len(job.starts()) == 1 and not line.times("stopping"), line.log)

    file.write_text(fixed + "group g { prefer = 5 }")
    changed = now()
    check(ctl(line, "reload").returncode == 0, line.log)
    job.await_start(START, changed)
    line.terminate()
    line.expect(0)


@case(seconds=25, timing=DEFAULTS, real_clock="a nested PID namespace")
def line_as_process_1(world: World) -> None:
    """As process 1 and without root, actord reaps orphans, stops gracefully, and passes on the command's status."""
    require_root()
    prefix = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", f"--setuid={NOBODY}", f"--setgid={NOBODY}"]
    how = {"program": install(world), "prefix": prefix}
    job = Job(world)
    leader = job.start("--grace", "10", "--on", "steady=true & true &", stop=2, **how)
    job.await_start()
    successor = job.line(["sh", "-c", 'flock --nonblock "$0" true && exit 42', job.lock], **how)
    (init,) = (pid for pid, name in leader.processes().items() if name == "actord")
    children = pathlib.Path(f"/proc/{init}/task/{init}/children")
    world.wait("actorctl as the only child", 5, lambda: len(children.read_text().split()) == 1)
    world.await_word(successor, "steady leader")

    leader.may_end = successor.may_end = True
    os.kill(init, signal.SIGTERM)
    leader.expect(0)
    check(leader.times("done"), "the command was killed within its grace")
    successor.expect(42, START)
