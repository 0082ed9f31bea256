# SPDX-License-Identifier: MIT
"""What becomes of an agent whose output nobody reads."""
import fcntl
import json
import os
import pty
import re
import sys
import termios
import threading
from typing import Any, Iterator

from cases import case
from clock import check, now
from processes import Node, redirected
from world import Timing, World

MANY = [f"g{number}" for number in range(48)]  # so much to say that a pipe is full soon
LONG_NAME = "a" * 60
HURRIED = Timing(0.5, 0.1)
TURNS = int(os.environ.get("TURNS", "6"))  # for so many nobody reads; `./check long_unread` has more


class Unread:
    """A pipe that has little room, and is not read before it is asked for."""

    def __init__(self, world: World) -> None:
        self.path = world.dir / f"unread{now()}"
        os.mkfifo(self.path)
        self.reader = open(os.open(self.path, os.O_RDONLY | os.O_NONBLOCK), "rb")
        world.stack.callback(self.reader.close)
        with open(self.path, "wb") as first:
            fcntl.fcntl(first, fcntl.F_SETPIPE_SZ, 4096)

    def is_full(self) -> bool:
        """So that the next line does not fit."""
        waiting = fcntl.ioctl(self.reader, termios.FIONREAD, bytes(4))
        return int.from_bytes(waiting, sys.byteorder) > 4096 - 100

    def lines(self) -> Iterator[str]:
        """Until whoever writes has ended."""
        fcntl.fcntl(self.reader, fcntl.F_SETPIPE_SZ, 1 << 20)  # this reader may be slower than the writer
        os.set_blocking(self.reader.fileno(), True)
        for line in self.reader:
            check(line.endswith(b"\n"), f"a line has no end: {line!r}")
            yield line.decode().rstrip("\n")


def start_pair(world: World, *options: str, **how: Any) -> tuple[Node, Node]:
    """One that has much to say, and another, which is in one of its groups."""
    world.timing = HURRIED
    one = world.node(LONG_NAME, *options, groups=MANY, **how)
    other = world.node("b", groups=MANY[:1])
    world.await_event("tag", 10, node=other)
    return one, other


def check_goes_on(world: World, other: Node, one: Node, turns: int = TURNS) -> None:
    """It takes its turns, as the other one hears."""
    after = now()

    def heard() -> bool:
        return len([ping for ping in world.events("ping", after, other) if ping["leader"] == one.name]) >= turns
    world.wait("turns of the one whose output is not read", 3 * turns * world.timing.turn_max, heard)
    gone = [event.data for event in world.events("leave", node=other)]
    check(not gone, f"it was taken for gone: {gone}")


def end(one: Node) -> None:
    one.terminate()
    check(one.wait(3) == 0, f"it ends with status {one.process.returncode}")


# --- Readers that stop -------------------------------------------------------------------------


def check_gaps(world: World, events: list[dict[str, Any]]) -> None:
    """For each group one event, lost, that counts what is missing there."""
    lost = {event["group"]: event["count"] for event in events if event["event"] == "lost"}
    check(sorted(lost) == sorted(MANY), f"only these groups have lost events: {lost}")
    # The buffer overflows again if the agent's writer is slow to report the losses.
    world.check_unless_stalled(sum(event["event"] == "lost" for event in events) == len(lost),
                               "some were told of that twice")
    for group, count in lost.items():
        slots = [event["slot"] for event in events if (event["event"], event["group"]) == ("slot", group)]
        missing = slots[-1] - len(slots)  # they begin with 1
        check(0 < missing <= count, f"{group} misses {missing} turns and {count} events")
        stamps = [event["mono"] for event in events if event["group"] == group]
        check(stamps == sorted(stamps), f"the events of {group} are not in the order of time")


@case(seconds=15, long_lease=True)
def events_unread(world: World) -> None:
    """Standard output is not read for a while: no turn is missed. Then come whole lines, and one event that
    says how many are missing. (Whoever shares the pipe has made it non-blocking.)"""
    unread = Unread(world)
    with open(os.open(unread.path, os.O_WRONLY | os.O_NONBLOCK), "wb") as writer:
        one, other = start_pair(world, stdout=writer)
    world.wait("word that events are dropped", 30, lambda: one.said("not read"))
    check_goes_on(world, other, one)
    threading.Timer(0.5, one.terminate).start()
    events = [json.loads(line) for line in unread.lines()]
    one.wait(3)
    check_gaps(world, events)


@case(seconds=15, long_lease=True)
def log_unread(world: World) -> None:
    """The same of standard error, as far as that is full."""
    unread = Unread(world)
    one, other = start_pair(world, "--log", "debug", prefix=redirected(f"2>{unread.path}"))
    world.wait("full pipe", 30, unread.is_full)
    check_goes_on(world, other, one)
    one.terminate()
    lines = list(unread.lines())
    one.wait(3)
    broken = [line for line in lines if not re.match(r"[\d-]+T[\d:.]+Z \w+: ", line)]
    check(not broken, f"lines that are not whole: {broken[:3]}")
    check(any("Terminated" in line for line in lines), f"the line of its end is missing: {lines[-1]}")


@case(seconds=10, long_lease=True)
def terminal_unread(world: World) -> None:
    """A terminal that shows nothing any longer, as after Ctrl-S: the same, and others that use it find it
    as it was."""
    master, slave = pty.openpty()
    world.stack.callback(os.close, master)
    with open(slave, "wb") as terminal:
        before = fcntl.fcntl(terminal, fcntl.F_GETFL)
        one, other = start_pair(world, stdout=terminal)
        check_goes_on(world, other, one)
        check(fcntl.fcntl(terminal, fcntl.F_GETFL) == before, "the terminal was changed for all who use it")
    end(one)


@case(seconds=5, long_lease=True)
def ends_unread(world: World) -> None:
    """SIGTERM ends an agent whose output is not read, a second later at most."""
    unread = Unread(world)
    one, other = start_pair(world, prefix=redirected(f">{unread.path} 2>&1"))
    world.wait("full pipe", 30, unread.is_full)
    check_goes_on(world, other, one)
    began = now()
    end(one)
    world.note(f"ended within {now() - began:.2f} s")
