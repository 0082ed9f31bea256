# SPDX-License-Identifier: MIT
"""Lines that start beside other members: which one gets the job, and how soon."""

import contextlib
import dataclasses
import queue
import threading

from cases import case
from clock import check, now, wait_until
from ctl import ctl
from one_line import Job
from proxy import Proxy
from world import DEFAULTS

PREFER = ("--prefer", "9")

# The seconds from a line's connection to its command: a lease and a gap, and a little for the claims.
FIRST_WAIT, AFTER_A_LEASE = 11.5, 15


class DistantProxy(Proxy):
    """Delays all bytes by `seconds` in each direction."""

    def __init__(self, port, seconds):
        self.seconds = seconds
        super().__init__(port)

    def forward(self, pair, source, sink):
        line = queue.SimpleQueue()
        threading.Thread(target=self.deliver, args=(pair, line, sink), daemon=True).start()
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                line.put((now() + self.seconds, data))
        line.put((now() + self.seconds, b""))

    @staticmethod
    def deliver(pair, line, sink):
        with contextlib.suppress(OSError):
            while True:
                due, data = line.get()
                wait_until(due)
                if not data:
                    break
                sink.sendall(data)
        pair.close()


@dataclasses.dataclass(frozen=True)
class Row:
    beside: str  # the members that are there already
    starts: dict  # the second at which each line starts
    winners: str  # the lines that may get the job; "-" is the member `leader`
    preferred: str = ""
    # The distance of the other starting lines from the broker. A distant node connects up to some seconds late, at
    # random (J1), and a preferred one is awaited only if it connects before the first claim (L2). So that one is near.
    latency: float = 0


ROWS = {
    "together_beside_disabled": Row("disabled", {"a": 0, "b": 0}, "ab", latency=0.2),
    "together_beside_unhealthy": Row("unhealthy", {"a": 0, "b": 0}, "ab", latency=0.2),
    "together_beside_all_kinds": Row("disabled unhealthy watching", {"a": 0, "b": 0, "c": 0}, "c", "c", latency=0.1),
    "preferred_first_beside_disabled": Row("disabled", {"a": 0, "b": 1}, "a", "a"),
    "preferred_first_beside_unhealthy": Row("unhealthy watching", {"a": 0, "b": 1}, "a", "a"),
    "preferred_last_beside_disabled": Row("disabled", {"a": 0, "b": 1}, "b", "b"),
    "preferred_second_of_four": Row("unhealthy", {"a": 0, "b": 0.5, "c": 1, "d": 2}, "b", "b", latency=0.1),
    "preferred_first_of_three": Row("", {"a": 0, "b": 1, "c": 2}, "a", "a"),
    "preferred_last_of_three": Row("", {"a": 0, "b": 0.5, "c": 1.5}, "c", "c"),
    "preferred_last_of_four": Row("watching", {"a": 0, "b": 0.3, "c": 0.6, "d": 1.5}, "d", "d", latency=0.1),
    "preferred_too_late": Row("disabled", {"a": 0, "b": 13}, "a", "b"),
    "beside_a_leader": Row("leader disabled", {"a": 0, "b": 1}, "-", "a"),
}


def start_member(job, kind):
    if kind == "watching":
        # The world's own times are those of the lines.
        return job.world.node("watcher", "--never", groups=[job.group])
    line = job.start("--name", kind, *(["--health", "false"] if kind == "unhealthy" else []))
    if kind == "disabled":
        job.world.wait("the disabled host", 5, lambda: ctl(line, "disable").returncode == 0)
    return line


def connected(line):
    return next(at for at, text in line.stamped if "link is up" in text)


def play(world, row):
    job = Job(world)
    proxy = DistantProxy(world.broker.port, row.latency)
    world.stack.callback(proxy.close)

    # The members have known each other for some turns, under a leader.
    leader = job.start("--name", "leader")
    job.await_start()
    kinds = row.beside.split()
    for kind in kinds:
        if kind != "leader":
            start_member(job, kind)
    wait_until(now() + 14)
    if "leader" not in kinds:
        leader.terminate()
        leader.expect(0, 15)
        wait_until(now() + 1)

    began, lines = now(), {"-": leader}
    for name, second in row.starts.items():
        wait_until(began + second)
        if name == row.preferred:
            lines[name] = job.start("--name", name, *PREFER)
        else:
            lines[name] = job.start("--name", name, url=proxy.url)
    wait_until(began + 30)

    job.check_alone()
    running = [name for name, line in lines.items() if line.is_running()]
    check(len(running) == 1 and running[0] in row.winners, f"the command runs on {running}")
    waits = [round(at - connected(line), 1) for at, line in job.starts(began)]
    check(len(waits) == (0 if row.winners == "-" else 1), f"the command has started after {waits} s")
    check(all(FIRST_WAIT - 0.1 <= wait < AFTER_A_LEASE for wait in waits), f"the start took {waits} s")


def add_case(name, row):
    def function(world):
        play(world, row)

    function.__name__ = f"lines_start_{name}"
    function.__doc__ = f"The job starts once and in time, on one of [{row.winners}], beside [{row.beside}]."
    case(seconds=65, timing=DEFAULTS, slack=0.02)(function)


for each in ROWS.items():
    add_case(*each)
