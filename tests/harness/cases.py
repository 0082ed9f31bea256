# SPDX-License-Identifier: MIT
"""The list of cases: `@case` puts a function on it."""
import dataclasses
from typing import Callable

from world import QUICK, Timing, World

Function = Callable[[World], None]


@dataclasses.dataclass(frozen=True)
class Case:
    """A case, and about how long it takes: the long ones are started first."""
    name: str
    function: Function
    seconds: float
    timing: Timing
    long_lease: bool
    partitioned: bool
    real_clock: str = ""
    cpu_limit: float = 120
    slack: float = 0


CASES: list[Case] = []

# The usual reasons for the real clock.
SERF = "Serf, like all Go programs, reads the kernel's clock"
ADDRESS_LIFETIME = "the kernel ends the lifetime of a floating address by its own clock"
RETRANSMISSION = "a connection counts as stalled after a retransmission, which the kernel times"
LOOP_NOT_BLOCKED = "computing takes no virtual time, so a blocked loop would not show"
FLOOD = "a flood always has a runnable thread, so the virtual clock would stand"


def case(seconds: float, timing: Timing = QUICK, long_lease: bool = False, partitioned: bool = False,
         real_clock: str = "", cpu_limit: float = 120, slack: float = 0) -> Callable[[Function], Function]:
    """`long_lease` is for a case that is not about the steady role. At a short gap the default lease ends when the
    machine stalls for a fraction of a second, and the leader then leaves the group as expired. Cases of the steady
    role, `run`, `unit` and `vip` keep the default lease, and take `timing=STEADY` instead.

    `partitioned` is for a case whose nodes cannot all hear each other, so that each side has a steady leader.

    A case runs on the virtual clock, unless `real_clock` says why it cannot. There it fails when it has used `cpu_limit`
    seconds of CPU time. Timers fire up to `slack` seconds late, by default 0.5 % of the gap, so that several can fire
    together; a larger one makes a long case cheaper."""
    def add(function: Function) -> Function:
        CASES.append(Case(function.__name__, function, seconds, timing, long_lease, partitioned, real_clock, cpu_limit,
                          slack or timing.gap / 200))
        return function
    return add
