# SPDX-License-Identifier: MIT
"""Programs in C, C++ and shell print what they printed with the last release."""
import os
import pathlib
import subprocess

from cases import case
from ctl import start_agent
from processes import ACTORD
from release import LAST, LINK_FLAGS, compile_c, execute, for_each_file
from world import Timing, World

AGENT_A = """
group g { prefer = 100 on { event = steady exec = { /bin/sh, -c, 'env >DIR/hook.new && mv DIR/hook.new DIR/hook' } } }
group s { strict = "DIR/s.db" strict-expect = 1 }
"""


def run_c(world: World, source: pathlib.Path) -> subprocess.CompletedProcess:
    compile_c(source, *LINK_FLAGS, "-o", world.dir / "program")
    return execute(world.dir / "program", world.url, cwd=world.dir)


def run_cpp(world: World, source: pathlib.Path) -> subprocess.CompletedProcess:
    compile_c("-std=c++17", source, *LINK_FLAGS, "-o", world.dir / "program", compiler=os.environ.get("CXX", "g++"))
    return execute(world.dir / "program", world.url, cwd=world.dir)


def run_shell(world: World, source: pathlib.Path) -> subprocess.CompletedProcess:
    world.timing = Timing(3.0, 0.75)
    config = world.dir / "a.conf"
    config.write_text(AGENT_A.replace("DIR", str(world.dir)))
    a = start_agent(world, "a", "-c", str(config), groups=())
    world.wait("leader of both groups", 20, lambda: all(world.events("steady", 0, a, name) for name in "gs"))
    b = start_agent(world, "b", "--on", "steady=true")  # only a host with a job can take over from one
    world.await_event("steady-ping", 20, node=b)
    world.wait("join of b, and the hook", 20, lambda: world.events("join", 0, a) and (world.dir / "hook").exists())
    return execute("env", f"PATH={ACTORD.parent}:{os.environ['PATH']}", "sh", source, cwd=world.dir)


@case(seconds=10)
def programs_in_c(world: World) -> None:
    """Each C program compiles against these headers, and has the same output and exit status."""
    for_each_file(world, "programs/*.c", lambda inner, source: LAST.check_program(source, run_c(inner, source)))


@case(seconds=10)
def programs_in_cpp(world: World) -> None:
    """Each C++ program compiles against these headers, and has the same output and exit status."""
    for_each_file(world, "programs/*.cpp", lambda inner, source: LAST.check_program(source, run_cpp(inner, source)))


@case(seconds=10)
def programs_in_shell(world: World) -> None:
    """Each script has the same output and exit status. It gets two agents at a.sock and b.sock, which share the
    group g. The agent a leads g, and is also the only member of the strict group s."""
    for_each_file(world, "programs/*.sh", lambda inner, source: LAST.check_program(source, run_shell(inner, source)))
