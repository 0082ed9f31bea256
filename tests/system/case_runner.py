# SPDX-License-Identifier: MIT
"""The runner's deadlines, its patience with the agent, locks, and the guards for cron."""

import contextlib
import dataclasses
import os
import pathlib
import select
import shutil
import signal
import socket
import subprocess
import sys

import api
from case_strict import LONG_ELECTION, leader, members
from cases import case
from clock import Skip, check, check_unless_stalled, deadline, now, wait_until
from ctl import ACTORCTL, NOBODY, Runner, ask, await_socket, ctl, require_ctl, start_agent
from processes import ACTORD, Node, copy_program, free_port
from world import STEADY, Timing, World

NOT_LEADER = 75

# Logs its start, each SIGTERM and its signs of life. "hidden" does so from the second thread
# of a child in a session of its own, whose first thread has exited.
WITNESS = """
import ctypes, os, signal, sys, threading, time
fd = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND)
def note(what):
    os.write(fd, f"{what} {time.clock_gettime(time.CLOCK_BOOTTIME)}\\n".encode())
def live():
    note("start")
    for _ in range(12000):
        note("term" if signal.sigtimedwait([signal.SIGTERM], 0.005) else "alive")
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
if sys.argv[2:] != ["hidden"]:
    live()
elif os.fork():
    os.wait()
else:
    os.setsid()
    threading.Thread(target=live).start()
    ctypes.CDLL(None).pthread_exit(None)
"""


@dataclasses.dataclass
class Witness:
    """A command that ignores SIGTERM."""

    world: World
    name: str = "witness"

    def __post_init__(self) -> None:
        self.log = self.world.dir / f"{self.name}.log"
        self.log.touch()
        self.log.chmod(0o666)
        python = shutil.which("python3", path="/usr/bin") or sys.executable
        self.command = ["--", python, "-S", "-c", WITNESS, str(self.log)]

    def times(self, what: str) -> list[float]:
        lines = [line.split() for line in self.log.read_text().split("\n")[:-1]]
        return [float(at) for kind, at in lines if kind == what]

    def await_start(self, count: int = 1) -> None:
        self.world.wait("command", 10, lambda: len(self.times("start")) >= count)

    def check_dead_by(self, moment: float) -> None:
        wait_until(moment + 0.5)
        after = max(self.times("start") + self.times("alive")) - moment
        check_unless_stalled(after <= 0, f"alive {after:.3f} s after its deadline", after, moment - 0.5)


def background(world: World, *words: object, **how: object) -> subprocess.Popen:
    process = subprocess.Popen([ACTORCTL, *words], stdin=subprocess.DEVNULL, **how)
    world.stack.callback(process.wait)
    world.stack.callback(process.kill)
    return process


def check_answered(done: subprocess.CompletedProcess) -> None:
    """A short --timeout also limits the time in which the agent must answer."""
    check("the agent has not answered" not in done.stderr, done)


def freeze(world: World, node: Node) -> float:
    """Returns the end of the role. A renewal may have reached the runner but not stdout."""
    told = len(world.events("steady", node=node))
    world.wait("renewal", 10, lambda: len(world.events("steady", node=node)) > told)
    wait_until(now() + world.timing.gap / 4)
    wait_until(node.freeze() + 0.05)
    return world.events("steady", node=node)[-1]["until"]


@case(seconds=10)
def runner_lease_lapses(world: World) -> None:
    """With the longest grace the command starts, gets one SIGTERM shortly before `until`, and is
    dead by then."""
    world.timing = Timing(3.0, 0.8)
    node, witness = start_agent(world, "a"), Witness(world)
    Runner(world, node, "--grace", "86400", *witness.command)
    witness.await_start()
    until = freeze(world, node)
    witness.check_dead_by(until)
    notices = [until - at for at in witness.times("term")]
    check(len(notices) <= 1, f"SIGTERM came {notices} s before the end")
    world.check_unless_stalled(notices and notices[0] > 0,
                               f"the command has logged no SIGTERM before the end: {notices}")
    check(notices[0] <= world.timing.gap / 4 + 0.001, notices)


@case(seconds=5, real_clock="it measures how soon the kernel ends processes")
def runner_without_cgroup(world: World) -> None:
    """An ordinary user's runner, whose supervisor is frozen, finds a hidden child at gap 0.12."""
    world.timing = Timing(1.0, 0.12)
    node, witness = start_agent(world, "a"), Witness(world)
    runner = Runner(world, node, *witness.command, "hidden", is_nobody=True)
    witness.await_start()
    os.kill(runner.supervisor(), signal.SIGSTOP)
    witness.check_dead_by(freeze(world, node))


@case(seconds=6)
def runner_agent_dies(world: World) -> None:
    """The command is dead within half a gap of its agent, whatever its grace."""
    world.timing = Timing(3.0, 0.8)
    node, witness = start_agent(world, "a"), Witness(world)
    Runner(world, node, "--grace", "60", *witness.command)
    witness.await_start()
    node.kill()
    witness.check_dead_by(now() + world.timing.gap / 2)
    world.check_unless_stalled(witness.times("term"), "the command has logged no SIGTERM before its SIGKILL")


@case(seconds=12, timing=Timing(10.0, 2.0))
def restarted_runner_waits_for_old_command(world: World) -> None:
    """The command ignores SIGTERM, and so outlives its killed runner by half a gap."""
    node, witness = start_agent(world, "a"), Witness(world)
    first = Runner(world, node, *witness.command)
    witness.await_start()
    first.process.kill()
    world.wait("SIGTERM", 5, lambda: witness.times("term"))
    second = Runner(world, node, *witness.command)
    world.wait("the second command", 10, second.command)
    check(not first.command(), "the command runs twice")


@case(seconds=10, timing=STEADY)
def runner_cannot_kill(world: World) -> None:
    """A command that has become another user is reported."""
    if os.geteuid() != 0 or os.statvfs(world.dir).f_flag & os.ST_NOSUID:
        raise Skip("only root can make a set-user-ID program")
    other = copy_program(pathlib.Path(shutil.which("setpriv")), world.dir / "setpriv")
    os.chown(other, NOBODY - 1, NOBODY - 1)
    os.chmod(other, 0o4755)
    node, witness = start_agent(world, "a"), Witness(world)
    become = ["--", other, f"--reuid={NOBODY - 1}"]
    runner = Runner(world, node, *become, *witness.command, is_nobody=True)
    witness.await_start()
    os.set_blocking(runner.process.stderr.fileno(), False)
    ctl(node, "disable")
    said = world.wait("warning", 5, runner.process.stderr.buffer.read)
    os.set_blocking(runner.process.stderr.fileno(), True)
    check(b"CANNOT KILL process" in said, said)


@case(seconds=3, real_clock="a time namespace shifts the kernel's clock")
def runner_other_clock(world: World) -> None:
    """An agent in another time namespace is refused."""
    shift = ["unshare", "--time", "--boottime", "1000"]
    if subprocess.run([*shift, "true"], capture_output=True, check=False).returncode:
        raise Skip("time namespaces are not allowed here")
    node = start_agent(world, "a", prefix=shift, true_time=lambda stamp: stamp - 1000)
    done = ctl(node, "run", "--", "true")
    check(done.returncode == 125 and "CLOCK_BOOTTIME" in done.stderr, done)


@case(seconds=8)
def runner_strict(world: World) -> None:
    """In a strict group with the default gap the command starts once, and ends by `until`."""
    world.timing = Timing(10.0, 1.5)
    members(world, "abc", election=1.0)
    node, witness = leader(world).node, Witness(world)
    Runner(world, node, *witness.command)
    witness.await_start()
    wait_until(now() + 3)
    world.check_unless_stalled(len(witness.times("start")) == 1 and not witness.times("term"), "it was stopped")
    witness.check_dead_by(freeze(world, node))


@case(seconds=17, timing=STEADY)
def runner_waits_for_agent(world: World) -> None:
    """A runner that starts before any socket exists outlives its agent's re-executions."""
    require_ctl()
    witness, config = Witness(world), world.dir / "a.conf"
    environment = {**os.environ, "XDG_RUNTIME_DIR": str(world.dir), "ACTORCTL_SOCKET": ""}
    (world.dir / "actord").mkdir()
    words = ["-g", "g", "run", "--grace", "0", *witness.command]
    runner = background(world, *words, env=environment, stderr=subprocess.PIPE)
    check(b"no agent's socket" in runner.stderr.readline(), "it does not say why it waits")
    config.write_text("uuid = n0\n")
    socket = str(world.dir / "actord" / "a.sock")
    node = world.node("a", "--listen", socket, "-c", str(config), url=world.start_broker().url)
    witness.await_start()
    for number in range(1, 5):
        starts = len(witness.times("start"))
        config.write_text(f"uuid = n{number}\n")
        node.send(signal.SIGHUP)
        witness.await_start(starts + 1)
    check(runner.poll() is None, f"the runner has exited with {runner.returncode}")


@case(seconds=8)
def lock_runs_once(world: World) -> None:
    """A grace longer than the ttl does not restart the command, and a wait can time out."""
    one, other, _ = members(world, "abc", election=LONG_ELECTION)
    lock = ["lock", "l", "--ttl", "2"]
    words = [*lock, "--grace", "8", "--", "sh", "-c", "echo begin; sleep 3; echo end"]
    holder = background(world, "-s", one.socket, *words, stdout=subprocess.PIPE)
    check(holder.stdout.readline() == b"begin\n", "the command has not begun")
    waited = ctl(other, *lock, "--wait", "--timeout", "0.3", "--", "true")
    check_answered(waited)
    check(waited.returncode == 1 and "timeout" in waited.stderr, waited)
    rest = holder.communicate(timeout=deadline(5))[0]
    check((holder.returncode, rest) == (0, b"end\n"), f"{holder.returncode}: {rest}")


@case(seconds=8)
def lock_outlives_actorctl(world: World) -> None:
    """The lock of a killed actorctl passes on only when its command is dead."""
    one, other, _ = members(world, "abc")
    first, second = Witness(world, "first"), Witness(world, "second")
    lock = ["lock", "l", "--wait", "--grace"]
    holder = background(world, "-s", one.socket, *lock, "2", *first.command)
    first.await_start()
    background(world, "-s", other.socket, *lock, "0", *second.command)
    killed = now()
    holder.kill()
    second.await_start()
    wait_until(now() + 0.2)
    ended, began = first.times("alive")[-1], second.times("start")[0]
    check(ended < began, f"both ran for {ended - began:.3f} s")
    check(began > killed + 2, f"the grace was only {began - killed:.3f} s")


@case(seconds=11, timing=STEADY)
def cron_guards(world: World) -> None:
    """is-leader, run --no-wait and run --timeout on the leader, on a follower and without agent."""
    first = start_agent(world, "a")
    world.await_event("steady", 10, node=first)
    second = start_agent(world, "b", "--never")
    world.await_event("steady-ping", 10, node=second)
    echo = ("--", "sh", "-c", "echo ran; exit 4")

    def expect(node: Node, words: tuple[str, ...], status: int, output: str = "") -> str:
        done = ctl(node, *words)
        if not node.freezes:
            check_answered(done)
        check((done.returncode, done.stdout) == (status, output), done)
        return done.stderr

    expect(first, ("is-leader",), 0)
    expect(second, ("is-leader",), 1)
    expect(first, ("-g", "other", "is-leader"), 2)
    expect(first, ("run", "--no-wait", *echo), 4, "ran\n")
    check(not expect(second, ("run", "--no-wait", *echo), NOT_LEADER), "cron would mail")
    expect(first, ("run", "--timeout", "5", *echo), 4, "ran\n")
    start = now()
    expect(second, ("run", "--timeout", "0.5", *echo), NOT_LEADER)
    check(now() - start >= 0.5, "the runner has not waited")
    second.freeze()
    expect(second, ("run", "--no-wait", "--timeout", "0.2", *echo), 3)
    second.kill()
    expect(second, ("is-leader",), 3)
    expect(second, ("run", "--no-wait", *echo), 3)


@case(seconds=6, timing=STEADY)
def runner_is_not_displaced_by_readers(world: World) -> None:
    """With all places for event readers taken, 128 runners register. One more exits with 125, and says why."""
    node = start_agent(world, "a")
    world.await_event("steady", 10)

    def open_stream(query: str) -> int:
        connection = api.connect(node.socket)
        world.stack.callback(connection.close)
        connection.request("GET", f"/v1/events{query}")
        response = connection.getresponse()
        world.stack.callback(response.close)
        return response.status

    check([open_stream("") for _ in range(17)] == [200] * 16 + [503], "the limit of readers has changed")
    runner = Runner(world, node, "--", "sleep", "60")
    world.wait("the command", 5, runner.command)
    check(all(open_stream(f"?runner=r{number}&once=1") == 200 for number in range(127)), "a runner has no place")
    done = ctl(node, "run", "--", "touch", str(world.dir / "ran"))
    check(done.returncode == 125 and "too many runners" in done.stderr, done)
    check(not (world.dir / "ran").exists(), "the refused runner has run its command")


@case(seconds=5, timing=STEADY)
def runner_skips_a_cron_job_that_still_runs(world: World) -> None:
    """`run --no-wait` is skipped beside an equal run, but not beside one with another directory or variable."""
    node, witness = start_agent(world, "a"), Witness(world)
    world.await_event("steady", 10)
    words = ["-s", node.socket, "run", "--no-wait", "--grace", "0", *witness.command]
    first = background(world, *words, env={**os.environ, "XDG_SESSION_ID": "1"})
    witness.await_start()
    variables = {**os.environ, "XDG_SESSION_ID": "2"}
    second = background(world, *words, env=variables, stderr=subprocess.PIPE, text=True)
    errors = second.communicate(timeout=deadline(2))[1]
    check(second.returncode == NOT_LEADER and "still runs" in errors, errors)

    background(world, *words, env={**variables, "QUEUE": "2"})
    background(world, *words, env=variables, cwd=world.dir)
    witness.await_start(3)
    first.terminate()
    first.wait(deadline(2))
    background(world, *words, env=variables)
    witness.await_start(4)


@case(seconds=5, timing=STEADY)
def runner_tends_its_claim_or_warns(world: World) -> None:
    """`run --no-wait` empties its socket's backlog. If that socket is held and full, it runs with a warning."""
    node, witness = start_agent(world, "a"), Witness(world)
    world.await_event("steady", 10)
    words = ["-s", node.socket, "run", "--no-wait", "--grace", "0", *witness.command]
    first = background(world, *words)
    witness.await_start()
    own = {os.readlink(path) for path in pathlib.Path(f"/proc/{first.pid}/fd").iterdir()}
    rows = [line.split() for line in pathlib.Path("/proc/net/unix").read_text().splitlines()]
    (name,) = (row[7] for row in rows if f"socket:[{row[6]}]" in own and row[-1].startswith("@actorctl-run"))
    address = name.replace("@", "\0")
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in range(100)]
        for client in clients:
            client.connect(address)
        world.wait("an empty backlog", 3, lambda: select.select(clients[-1:], [], [], 0)[0])
    first.terminate()
    first.wait(deadline(2))

    with socket.socket(socket.AF_UNIX) as holder, socket.socket(socket.AF_UNIX) as client:
        holder.bind(address)
        holder.listen(0)
        client.connect(address)
        second = background(world, *words, stderr=subprocess.PIPE, text=True)
        witness.await_start(2)
    second.terminate()
    errors = second.communicate(timeout=deadline(2))[1]
    check("accepts no more connections" in errors, errors)


@case(seconds=3, timing=STEADY)
def runner_that_waits_ends_by_the_signal(world: World) -> None:
    """A script must not take a command that has never run for a success. SIGQUIT dumps no core."""
    node = start_agent(world, "a", "--never")
    for number, status in (signal.SIGINT, -signal.SIGINT), (signal.SIGQUIT, -signal.SIGTERM):
        runner = Runner(world, node, "--", "true")
        world.wait("registration", 5, lambda: ask(node, "status")["groups"][0]["runners"] == 1)
        runner.process.send_signal(number)
        check(runner.process.wait(deadline(2)) == status, runner.process.returncode)
        world.wait("the end of the registration", 5, lambda: ask(node, "status")["groups"][0]["runners"] == 0)


@case(seconds=3, timing=STEADY)
def runner_needs_the_token_over_tcp(world: World) -> None:
    """No hand-over would wait for the command of an unregistered runner."""
    port = f"127.0.0.1:{free_port()}"
    node = start_agent(world, "a", "--listen", port)
    world.await_event("steady", 10)
    done = ctl(node, "-s", port, "run", "--", "true")
    check(done.returncode == 125 and "--token-file" in done.stderr, done)


@case(seconds=10, timing=STEADY)
def runner_needs_a_group_if_there_are_several(world: World) -> None:
    """A new runner without -g is refused. One that has met the agent earlier keeps its group."""
    node = start_agent(world, "a")
    runners = [Runner(world, node, *options, "--", "sleep", "1000") for options in ((), ("--shards", "1"))]
    world.wait("the commands", 10, lambda: all(runner.command() for runner in runners))
    node.terminate()
    node.wait(10)

    config = world.dir / "a.conf"
    config.write_text(f'transport = "{world.url}"\ngroup first {{ never = true }}\ngroup g {{ }}\n')
    world.nodes.append(Node("b", [str(ACTORD), "-c", str(config), "--listen", str(node.socket)], world.told))
    await_socket(world, node.socket)
    world.wait("the commands", 15, lambda: all(runner.command() for runner in runners))
    for options in (), ("--turn",), ("--shards", "1"):
        done = ctl(node, "run", *options, "--", "true")
        check(done.returncode == 125 and "-g" in done.stderr, done)
