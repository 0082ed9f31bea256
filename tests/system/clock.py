# SPDX-License-Identifier: MIT
"""The clock that events are stamped with, how long to wait for something, and what failing is."""
import collections
import functools
import os
import threading
import time

# How much slower than an idle machine this one may be: it stretches what is waited for, and never
# what is asserted.
FACTOR = float(os.environ.get("FACTOR", "3"))

# What is asserted to the formula has this added where a stamp is taken by a process that had to be
# scheduled first, on two cores that are busy; see allowance().
ALLOWANCE = 0.1


class Failure(Exception):
    """A case has failed; its text says why."""


class Late(Failure):
    """A case has missed a time bound, which a busy machine can cause. The runner repeats such a case once,
    alone. It repeats no other failure."""


class Skip(Exception):
    """A case cannot or should not run here; its text says why."""


def now() -> float:
    return time.clock_gettime(time.CLOCK_BOOTTIME)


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


def check_time(holds: object, why: str) -> None:
    """For an upper bound on a delay. A safety property (one leader, no lost data, a lease that lasts) uses
    check(), even if it compares times."""
    if not holds:
        raise Late(why)


class Lateness:
    """A timer beside the tests: how much later than they should the processes of this machine wake."""
    PERIOD = 0.01
    NOTABLE = 0.002

    def __init__(self) -> None:
        self.late: collections.deque[tuple[float, float]] = collections.deque(maxlen=100000)
        threading.Thread(target=self.run, daemon=True).start()

    def run(self) -> None:
        while True:
            due = now() + self.PERIOD
            time.sleep(self.PERIOD)
            at = now()
            if at - due > self.NOTABLE:
                self.late.append((at, at - due))

    def most(self, after: float = 0.0, before: float = float("inf")) -> float:
        """In that time."""
        return max((late for at, late in list(self.late) if after < at and at - late < before), default=0.0)


@functools.cache
def lateness() -> Lateness:
    """The one of this process, from the first call on."""
    return Lateness()


WAKINGS = 3  # of processes, one after the other, between most things and what follows from them


def late(after: float, before: float = float("inf")) -> float:
    """How much later than on an idle machine something may have come that took place in that time."""
    return WAKINGS * lateness().most(after, before)


def note_delay(since: float) -> None:
    """The system has taken from then until now for something that an idle one does at once. late() counts
    that time once."""
    at = now()
    lateness().late.append((at, (at - since) / WAKINGS))


def allowance() -> float:
    """What is added to a bound on something that has just taken place."""
    return ALLOWANCE + late(now() - 30)
