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


CASES: list[Case] = []


def case(seconds: float, timing: Timing = QUICK, long_lease: bool = False,
         partitioned: bool = False) -> Callable[[Function], Function]:
    """`long_lease` is for a case that is not about the steady role. At a short gap the default lease ends when the
    machine stalls for a fraction of a second, and the leader then leaves the group as expired. Cases of the steady
    role, `run`, `unit` and `vip` keep the default lease, and take `timing=STEADY` instead.

    `partitioned` is for a case whose nodes cannot all hear each other, so that each side has a steady leader."""
    def add(function: Function) -> Function:
        CASES.append(Case(function.__name__, function, seconds, timing, long_lease, partitioned))
        return function
    return add
