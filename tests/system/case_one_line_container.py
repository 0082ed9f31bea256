# SPDX-License-Identifier: MIT
"""`docker run` as the command. A thread stands in for the engine, so the containers are no descendants of actord."""

import contextlib
import dataclasses
import json
import signal
import socket
import subprocess
import sys
import threading

from cases import case
from clock import check, now, wait_until
from ctl import ACTORCTL, ctl, start_agent
from one_line import START, Job, Line
from world import DEFAULTS, World

# Sends its words to the engine, passes SIGTERM on, and ends with the status and the output of the response.
CLIENT = f"""#!{sys.executable} -S
import json, signal, socket, sys
engine = socket.socket(socket.AF_UNIX)
engine.connect(sys.argv[0] + ".sock")
if "run" in sys.argv:
    signal.signal(signal.SIGTERM, lambda *_: engine.send(b"term\\n"))
engine.send(json.dumps(sys.argv[1:]).encode() + b"\\n")
status, output = json.loads(engine.makefile().readline())
print(output, end="")
sys.exit(status)
"""

CALL = 0.1  # the seconds that `ps` and `kill` take, in which a runner past its deadline kills many times


@dataclasses.dataclass
class Container:
    words: list
    client: socket.socket
    started: float
    ended: float = 0.0

    @property
    def label(self):
        return self.words[self.words.index("run") + 2]

    def detach(self, status):
        with contextlib.suppress(OSError):
            self.client.sendall(json.dumps([status, ""]).encode() + b"\n")

    def end(self, status):
        self.ended = now()
        self.detach(status)


class Engine:
    """One host's engine. Only the image `gentle` ends at SIGTERM, and the image `starting` is slow to start."""

    def __init__(self, world, program="docker"):
        self.world, self.containers, self.calls, self.hung = world, [], [], ()
        folder = world.dir / f"engine{len(list(world.dir.glob('engine*')))}"
        folder.mkdir()
        self.client = folder / program
        subprocess.run(["install", "/dev/stdin", self.client], input=CLIENT.encode(), check=True)
        self.listener = world.stack.enter_context(socket.socket(socket.AF_UNIX))
        self.listener.bind(f"{self.client}.sock")
        self.listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.listener.accept()[0],), daemon=True).start()

    def serve(self, client):
        with contextlib.suppress(OSError), client, client.makefile() as lines:
            words = json.loads(lines.readline())
            if "run" in words:
                self.run(Container(words, client, now()), lines)
                return
            self.calls.append(words[0])
            wait_until(now() + CALL)
            if words[0] not in self.hung:
                client.sendall(json.dumps(self.respond(words)).encode() + b"\n")
            lines.read()

    def run(self, container, signals):
        self.containers.append(container)
        if "-d" in container.words:
            container.detach(0)
        for _ in signals:
            if "gentle" in container.words:
                container.end(0)

    def respond(self, words):
        if words[0] == "kill":
            container = self.containers[int(words[1])]
            if container.ended:
                return 1, ""
            container.end(137)
            return 0, ""
        listed = [each for each in self.running() if "starting" not in each.words]
        if "--all" in words:
            listed = [each for each in self.containers if not (each.ended and "--rm" in each.words)]
        return 0, "".join(f"{self.containers.index(each)}\n" for each in listed if words[-1] == f"label={each.label}")

    def running(self):
        return [each for each in self.containers if not each.ended]

    def await_container(self, count=1, seconds=START):
        self.world.wait("a container", seconds, lambda: len(self.containers) >= count)
        return self.containers[count - 1]


def start_pair(world, verb=("run",), program="docker", image="stubborn"):
    """Returns the leader's line and engine, and the standby's engine."""
    job, old, new = Job(world), Engine(world, program), Engine(world, program)
    leader = job.line([old.client, *verb, "--rm", image, "--flag"])
    old.await_container()
    job.line([new.client, *verb, "--rm", image, "--flag"])
    job.await_standby(leader)
    wait_until(now() + 5)  # a newcomer does not lead for 3 gaps (L1)
    leader.may_end = True
    return leader, old, new


def check_taken_over(old, new):
    successor = new.await_container()
    check(0 < old.containers[0].ended <= successor.started, "the container has run on two hosts")
    check(old.calls == ["ps", "kill"], old.calls)


@case(seconds=120, timing=DEFAULTS)
def container_is_killed_before_a_move(world: World) -> None:
    """Each form of the command gets a label and no other change, and the container gets its grace."""
    for program, verb in ("docker", ["run"]), ("podman", ["run"]), ("docker", ["container", "run"]):
        leader, old, new = start_pair(world, verb, program)
        (container,) = old.containers
        check(container.words == [*verb, "--label", container.label, "--rm", "stubborn", "--flag"], container.words)
        moved = now()
        ctl(leader, "move")
        check_taken_over(old, new)
        check(container.ended - moved > 8, "the container has not had its grace")
        check(not leader.said("two hosts|CANNOT"), leader.log)


@case(seconds=150, timing=DEFAULTS)
def container_is_killed_after_a_fault(world: World) -> None:
    """The runner stands in for a dead supervisor, and past its deadline spares the supervisor's calls."""
    faults = (
        (signal.SIGKILL, "actord"),
        (signal.SIGKILL, "actorctl"),
        (signal.SIGKILL, "actorctl-watch"),
        (signal.SIGKILL, "command"),
        (signal.SIGSTOP, "actord"),
    )
    for number, name in faults:
        leader, old, new = start_pair(world)
        leader.signal(number, name)
        check_taken_over(old, new)
        leader.remove()


@case(seconds=90, timing=DEFAULTS)
def container_that_ends_or_detaches_is_not_killed(world: World) -> None:
    """A container that ends at SIGTERM needs no kill, and one whose client has ended by itself with 0 stays."""
    leader, old, new = start_pair(world, image="gentle")
    leader.terminate()
    leader.expect(0)
    new.await_container()
    check(old.calls == ["ps"], old.calls)

    engine = Engine(world)
    line = Job(world).line([engine.client, "run", "gentle"])  # it stays in the list, so its kill fails
    engine.await_container()
    line.terminate()
    line.expect(0)
    check(not line.said("CANNOT"), line.log)

    engine = Engine(world)
    Job(world).line([engine.client, "run", "-d", "stubborn"]).expect(0, START)
    check(engine.running() and not engine.calls, engine.calls)


@case(seconds=60, timing=DEFAULTS)
def container_of_each_start_has_its_own_label(world: World) -> None:
    """A client that fails takes its container along, even a starting one, and not that of an earlier start."""
    engine = Engine(world)
    Job(world).line([engine.client, "run", "starting"], "--restart")
    first = engine.await_container()
    first.detach(0)
    second = engine.await_container(2)
    second.detach(1)
    engine.await_container(3)
    check(second.ended and not first.ended, engine.calls)


@case(seconds=90, timing=DEFAULTS)
def container_of_a_hung_engine_is_reported(world: World) -> None:
    """The stop does not wait for good, and the log names the label."""
    for call in "ps", "kill":
        engine = Engine(world)
        line = Job(world).line([engine.client, "run", "stubborn"])
        container = engine.await_container()
        engine.hung = (call,)
        stopped = line.terminate()
        line.expect(-signal.SIGTERM, 14)
        check(now() - stopped < 14, "the stop is late")
        check(line.said(f"CANNOT KILL the container.*label={container.label}"), line.log)


# As with Podman, the container is a descendant. Its monitor calls the client's program to record its end.
PODMAN = f"""#!{sys.executable} -S
import os, signal, sys, time
def say(word):
    os.write(2, f"worker: {{word}}\\n".encode())
if sys.argv[1] == "cleanup":
    time.sleep(1), say("removed")
elif sys.argv[1] == "run":
    reader, writer = os.pipe()
    if os.fork() == 0:
        os.setsid()
        with open("/proc/self/comm", "w") as name:
            name.write("conmon")
        if os.fork() == 0:
            with open("/proc/self/comm", "w") as name:
                name.write("program")
            signal.signal(signal.SIGTERM, lambda *_: (say("stopping"), time.sleep(1000)))
            os.write(writer, str(os.getpid()).encode()), time.sleep(1000)
        os.wait(), say("killed")
        os.execv(sys.argv[0], [sys.argv[0], "cleanup"])
    program = int(os.read(reader, 20))
    signal.signal(signal.SIGTERM, lambda *_: (time.sleep(0.1), os.kill(program, signal.SIGTERM)))
    say("started"), time.sleep(1000)
"""


@case(seconds=30, timing=DEFAULTS)
def container_of_podman_keeps_its_monitor(world: World) -> None:
    """The program gets one SIGTERM and then SIGKILL, whereas the monitor and its clean-up get no signal."""
    subprocess.run(["install", "/dev/stdin", world.dir / "podman"], input=PODMAN.encode(), check=True)
    job = Job(world)
    line = job.line([world.dir / "podman", "run", "image"], "--grace", "2")
    job.await_start()
    line.terminate()
    line.expect(-signal.SIGTERM)
    steps = [text.split()[1] for text in line.log if text.startswith("worker:")]
    check(steps == ["started", "stopping", "killed", "removed"], line.log)
    check(line.said("raise --grace") and not line.said("CANNOT|has not exited"), line.log)


@case(seconds=60, timing=DEFAULTS)
def containers_of_shards_end_separately(world: World) -> None:
    """One shard's failure spares the other containers, and the death of the supervisors ends them all."""
    agent, engine = start_agent(world, "a"), Engine(world)
    words = ["-s", agent.socket, "run", "--shards", "3", "--", engine.client, "run", "stubborn"]
    runner = Line(world, words, program=ACTORCTL)
    engine.await_container(3, 2 * START)
    engine.containers[0].detach(1)
    engine.await_container(4)
    check(engine.running() == engine.containers[1:], engine.calls)

    runner.may_end = True
    runner.signal(signal.SIGKILL, "actorctl-watch")
    runner.expect(125)
    check(not engine.running() and engine.calls.count("kill") == 4, engine.calls)
