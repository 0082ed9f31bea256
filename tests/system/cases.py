# SPDX-License-Identifier: MIT
"""The list of cases: `@case` puts a function on it."""
import dataclasses
from typing import Callable

from world import World

Function = Callable[[World], None]


@dataclasses.dataclass(frozen=True)
class Case:
    """A case, and about how long it takes: the long ones are started first."""
    name: str
    function: Function
    seconds: float
    long_lease: bool


CASES: list[Case] = []


def case(seconds: float, long_lease: bool = False) -> Callable[[Function], Function]:
    """`long_lease` is for a case that needs the steady leader to stay. At a short gap the default lease ends
    when the machine stalls for a fraction of a second, and the leader then leaves the group as expired."""
    def add(function: Function) -> Function:
        CASES.append(Case(function.__name__, function, seconds, long_lease))
        return function
    return add
