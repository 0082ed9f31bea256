# SPDX-License-Identifier: MIT
"""The clock that events are stamped with, how long to wait for something, and what failing is."""
import collections
import math
import os
import threading
import time

# Deadlines are this many times the expected duration, so that a slow or busy machine meets them.
FACTOR = float(os.environ.get("FACTOR", "3"))

# With BOUNDS=exact, the cases measure: allowed() gives the expected figure and no more.
IS_MEASURING = os.environ.get("BOUNDS") == "exact"

# Whether this process runs on the virtual clock of tests/clock, which stands while the machine stalls.
IS_VIRTUAL = "/virtual-clock/" in os.environ.get("LD_PRELOAD", "")

# Seconds that are added to a computed duration, because each process must be scheduled before it acts.
ALLOWANCE = 0.1

INCONCLUSIVE_MAX = 3  # in one run; tests/harness/stages.sh applies the same limit to all stages together


class Failure(Exception):
    """A case has failed; its text says why."""


class Inconclusive(Failure):
    """A check has failed, and a measured stall of the machine is long enough to explain that."""


class Skip(Exception):
    """A case cannot or should not run here; its text says why."""


def now() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def require_virtual_clock() -> None:
    if not IS_VIRTUAL:
        raise Skip("it would take too long on the real clock")


def deadline(seconds: float) -> float:
    """How long to wait for what should take so long at most."""
    return seconds * FACTOR


def wait_until(moment: float) -> None:
    """For scenarios that take place at a moment of a slot."""
    while (left := moment - now()) > 0:
        time.sleep(left)


def check(holds: object, why: str) -> None:
    if not holds:
        raise Failure(why)


class StallProbe:
    """A periodic timer on one CPU that records how late it fires. A hypervisor stalls each CPU separately."""
    PERIOD = 0.01
    NOTABLE = 0.01  # shorter delays are ordinary scheduling

    def __init__(self, cpu: int) -> None:
        self.stalls: collections.deque[tuple[float, float]] = collections.deque(maxlen=100000)  # start, end
        self.due = now()
        threading.Thread(target=self.run, args=(cpu,), daemon=True).start()

    def run(self, cpu: int) -> None:
        os.sched_setaffinity(0, {cpu})  # of this thread alone
        while True:
            time.sleep(self.PERIOD)
            if (at := now()) - self.due > self.NOTABLE:
                self.stalls.append((self.due, at))
            self.due = at + self.PERIOD

    def lengths(self, after: float, before: float) -> list[float]:
        """The parts of all stalls that lie in that time. The timer may be overdue at this moment."""
        current, stalls = (self.due, now()), dict(list(self.stalls))
        stalls.setdefault(*current)
        return [length for start, end in stalls.items() if (length := min(end, before) - max(start, after)) > 0]


PROBES = [] if IS_VIRTUAL else [StallProbe(cpu) for cpu in sorted(os.sched_getaffinity(0))[:8]]  # more are a load


def longest_stall(after: float, before: float = math.inf) -> float:
    return max((length for probe in PROBES for length in probe.lengths(after, before)), default=0.0)


def verdict(why: str, stall: float, needed: float) -> Failure:
    """The exception for a failed check that a stall of `needed` seconds would explain."""
    if IS_VIRTUAL:
        return Failure(why)
    if stall >= needed:
        return Inconclusive(f"{why}; the machine stalled for {stall:.3f} s")
    return Failure(f"{why}; the machine stalled for {stall:.3f} s, which does not explain it")


def check_unless_stalled(holds: object, why: object, needed: float, after: float, before: float = math.inf) -> None:
    """For a property that is lost when the machine stalls for `needed` seconds at once in that time."""
    if not holds:
        raise verdict(str(why), longest_stall(after, before), needed)


def overdue(why: object, took: float, expected: float) -> Failure:
    """The exception for something that has just taken too long. Stalls explain it only if they add up to the excess."""
    stall = max((sum(probe.lengths(now() - took, math.inf)) for probe in PROBES), default=0.0)
    return verdict(str(why), stall, took - expected)


def expired(why: str, seconds: float) -> Failure:
    """The exception for a wait of deadline(seconds) that has just expired."""
    return overdue(f"{why} within {deadline(seconds):.1f} s", deadline(seconds), seconds)


def allowed(expected: float) -> float:
    """The limit for a figure that grows with the machine's load."""
    return expected if IS_MEASURING else expected * FACTOR


def check_duration(took: float, expected: float, why: object) -> None:
    """Applies the deadline of a wait to a duration that is known only afterwards."""
    if took > allowed(expected):
        raise overdue(why, took, expected)
