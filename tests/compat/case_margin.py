# SPDX-License-Identifier: MIT
"""The library's default lease has room for the steps that NEWS names."""

import pathlib
import re

from cases import case
from clock import check, check_duration
from release import LINK_FLAGS, compile_c
from world import Timing, World

DEFAULTS = Timing(10.0, 1.5)
LEASE = 10.0
SAMPLE_SECONDS = 12  # two renewals


@case(seconds=35)
def library_keeps_margin(world: World) -> None:
    """On the local bus a program leads a lease and a gap after a cold start. It may then act for 5 s at any
    time, also when agents with their short lease join."""
    world.timing = DEFAULTS
    world.url = f"local:{world.dir}/bus"
    program, output = world.dir / "steady_margin", world.dir / "output"
    source = pathlib.Path(__file__).with_name("steady_margin.c")
    compile_c(source, *LINK_FLAGS, "-o", program)
    with open(output, "wb") as file:
        world.spawn("program", [str(program), world.url, str(SAMPLE_SECONDS)], stdout=file).may_end = True

    def await_line(pattern: str, seconds: float) -> re.Match[str]:
        return world.wait(pattern, seconds, lambda: re.search(pattern, output.read_text()))

    seconds = float(await_line(r"leads (\S+)\n", 20)[1])
    check(seconds >= LEASE + DEFAULTS.gap, f"the program has led after only {seconds} s")
    check_duration(seconds, LEASE + 2 * DEFAULTS.gap, f"the first steady leader took {seconds} s")
    for agent in world.group("ab"):
        check(world.await_event("steady-ping", 20, node=agent)["leader"] == "program", "another node leads")
    result = await_line(r"refused (\d+) of (\d+)\n", SAMPLE_SECONDS + 10)
    check(int(result[1]) == 0 < int(result[2]), result[0])
    world.note(f"first steady leader after {seconds} s")
