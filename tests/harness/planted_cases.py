# SPDX-License-Identifier: MIT
"""Cases that fail on purpose, for tests/harness/run. Each attempt adds its name to the file $ATTEMPTS."""
import json
import os
import pathlib
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
HERE = pathlib.Path(__file__).resolve().parent

import runner
from cases import case
from clock import IS_VIRTUAL, PROBES, Skip, check, check_duration, check_unless_stalled, now
from processes import Node
from world import Timing, World, side_by_side


def attempt(world: World) -> int:
    """Records this attempt and returns its number, from 1."""
    with open(os.environ["ATTEMPTS"], "a+", encoding="ascii") as file:
        file.write(f"{world.name}\n")
        file.seek(0)
        return file.read().split().count(world.name)


def run_node(world: World, name: str, script: str) -> Node:
    node = world.spawn(name, ["sh", "-c", script])
    node.may_end = True
    node.wait(20)
    return node


def stall(seconds: float) -> None:
    """Makes the probe report a stall that has just ended."""
    at = now()
    PROBES[0].stalls.append((at - seconds, at))


def report_role(world: World, kind: str, seconds: float) -> None:
    """Two nodes report this role for the last so many seconds."""
    end = now()
    for name in "ab":
        event = {"event": kind, "group": "g", "node": name, "time": "2026-01-01T00:00:00.000Z", "mono": end - seconds,
                 "value": 0, "slot": 1, "until": end}  # fmt: skip
        run_node(world, name, f"echo '{json.dumps(event)}'")


# No real stall explains a failure of these cases: the probe has not run for as long as one would have to be.
LONG = Timing(3000, 600)


def fail_by_stall(world: World) -> None:
    stall(LONG.gap)
    world.check_unless_stalled(False, "a turn was dropped", after=now() - LONG.gap)


@case(seconds=1)
def passes(world: World) -> None:
    """Passes."""
    attempt(world)


@case(seconds=9, timing=LONG)
def stalled_once(world: World) -> None:
    """A stall explains the failure of the first attempt."""
    if attempt(world) == 1:
        fail_by_stall(world)


@case(seconds=1, timing=LONG)
def always_stalled(world: World) -> None:
    """A stall explains the failure of each attempt."""
    attempt(world)
    fail_by_stall(world)


@case(seconds=1, timing=LONG, partitioned=True)
def partition(world: World) -> None:
    """Two steady leaders in a case that declares a partition."""
    attempt(world)
    report_role(world, "steady", 59)


@case(seconds=1)
def skipped(world: World) -> None:
    """Cannot run here."""
    attempt(world)
    raise Skip("no network namespaces")


@case(seconds=9)
def interrupted(world: World) -> None:
    """The runner is stopped while a process runs that its world does not know yet. That inherits all descriptors."""
    attempt(world)
    with subprocess.Popen(["sleep", "60"], close_fds=False) as process:
        signal.raise_signal(signal.SIGTERM)
        if process.wait() == 0:
            os._exit(1)  # the runner has missed the signal


# --- Each of these would pass in a second attempt ---


@case(seconds=1)
def expired_wait(world: World) -> None:
    """The failover does not happen."""
    has_failed_over = attempt(world) > 1
    world.wait("failover", 1, lambda: has_failed_over)


@case(seconds=1)
def long_duration(world: World) -> None:
    """A failover takes far longer than its deadline, and than a stall."""
    stall(10)
    check_duration(3000 if attempt(world) == 1 else 1, 1, "a slow failover")


@case(seconds=1, timing=LONG)
def two_steady_leaders(world: World) -> None:
    """The case itself checks nothing."""
    if attempt(world) == 1:
        report_role(world, "steady", 59)


@case(seconds=1, timing=LONG)
def two_holders_after_short_stall(world: World) -> None:
    """The stall is a third of a gap."""
    if attempt(world) == 1:
        stall(LONG.gap / 3)
        report_role(world, "tag", 0.75)


@case(seconds=1, timing=LONG)
def two_holders_longer_than_stall(world: World) -> None:
    """The stall lasts a gap, and the overlap five."""
    if attempt(world) == 1:
        stall(LONG.gap)
        report_role(world, "tag", 5 * LONG.gap)


@case(seconds=1, timing=LONG)
def stalled_with_crash(world: World) -> None:
    """A node crashes in an otherwise inconclusive case."""
    if attempt(world) == 1:
        run_node(world, "a", "ulimit -c 0; kill -SEGV $$")
        fail_by_stall(world)


@case(seconds=1, timing=LONG)
def stalled_with_sanitizer_report(world: World) -> None:
    """A sanitizer reports an error in an otherwise inconclusive case."""
    if attempt(world) == 1:
        run_node(world, "a", "echo '==7==ERROR: AddressSanitizer: heap-use-after-free' >&2")
        fail_by_stall(world)


@case(seconds=1, timing=LONG)
def stalled_beside_lost_data(world: World) -> None:
    """Of two parallel parts, the first is inconclusive and the second loses data."""

    def part(inner: World) -> None:
        check(inner is world.inners[0], "a value is lost")
        fail_by_stall(inner)

    if attempt(world) == 1:
        side_by_side(world, 2, part)


# --- For the virtual clock ---


@case(seconds=1)
def tells_clock(world: World) -> None:
    """Notes its clock."""
    attempt(world)
    world.note(f"{'virtual' if IS_VIRTUAL else 'real'}, {len(PROBES)} probes")


@case(seconds=1)
def fails_once(world: World) -> None:
    """Any stall at all would explain the failure of the first attempt."""
    check_unless_stalled(attempt(world) > 1, "a turn was dropped", needed=0, after=0)


@case(seconds=1, cpu_limit=2)
def spins(world: World) -> None:
    """Never waits."""
    attempt(world)
    subprocess.run(["sh", "-c", "while :; do :; done"], check=False)


@case(seconds=1)
def hangs(world: World) -> None:
    """Waits without a deadline."""
    attempt(world)
    signal.pause()


@case(seconds=1)
def vanishes(world: World) -> None:
    """Its process ends with the status 0, before the checks."""
    attempt(world)
    os._exit(0)


if __name__ == "__main__":
    sys.exit(runner.main(HERE, __doc__))
