# SPDX-License-Identifier: MIT
"""Programs in C, C++ and shell that were written for a release print what they printed with that release."""
import os
import pathlib

from cases import case
from ctl import start_agent
from processes import ACTORD
from release import LINK_FLAGS, Release, compile_c, for_each_program
from world import Timing, World

AGENT_A = """
group g { prefer = 100 on { event = steady exec = { /bin/sh, -c, 'env >DIR/hook.new && mv DIR/hook.new DIR/hook' } } }
group s { strict = "DIR/s.db" strict-expect = 1 }
"""


@case(seconds=10)
def programs_in_c(world: World) -> None:
    """Each C program compiles against these headers, and has the same output and exit status."""
    def run(inner: World, release: Release, source: pathlib.Path) -> None:
        compile_c(source, *LINK_FLAGS, "-o", inner.dir / "program")
        release.check_program(inner, source, inner.dir / "program", inner.url)
    for_each_program(world, "*.c", run)


@case(seconds=10)
def programs_in_cpp(world: World) -> None:
    """Each C++ program compiles against these headers, and has the same output and exit status."""
    def run(inner: World, release: Release, source: pathlib.Path) -> None:
        compile_c("-std=c++17", source, *LINK_FLAGS, "-o", inner.dir / "program", compiler=os.environ.get("CXX", "g++"))
        release.check_program(inner, source, inner.dir / "program", inner.url)
    for_each_program(world, "*.cpp", run)


@case(seconds=10)
def programs_in_shell(world: World) -> None:
    """Each script has the same output and exit status. It gets two agents at a.sock and b.sock, which share the
    group g. The agent a leads g, and is also the only member of the strict group s."""
    def run(inner: World, release: Release, source: pathlib.Path) -> None:
        config = inner.dir / "a.conf"
        config.write_text(AGENT_A.replace("DIR", str(inner.dir)))
        a = start_agent(inner, "a", "-c", str(config), groups=())
        inner.wait("leader of both groups", 20, lambda: all(inner.events("steady", 0, a, name) for name in "gs"))
        b = start_agent(inner, "b")
        inner.await_event("steady-ping", 20, node=b)
        inner.wait("join of b, and the hook", 20, lambda: inner.events("join", 0, a) and (inner.dir / "hook").exists())
        release.check_program(inner, source, "env", f"PATH={ACTORD.parent}:{os.environ['PATH']}", "sh", source)
    world.timing = Timing(3.0, 0.75)
    for_each_program(world, "*.sh", run)
