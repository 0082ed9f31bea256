# SPDX-License-Identifier: MIT
"""The recipes for APScheduler under gunicorn (bindings/python/README.md) and for Node-RED (doc/library.md)."""
import os
import shutil
import signal
import subprocess
import time
from typing import NamedTuple

from cases import case
from clock import Skip, check, deadline
from processes import ACTORD, ROOT, free_port
from programs import PYTHON, Program, end_group
from world import World

PERIOD = 2
NODE_RED = "node-red@4.1.18"


class Report(NamedTuple):
    second: int
    pid: int
    epoch: int


def scheduled_job(world: World, *options: str) -> None:
    example = ROOT / "examples/gunicorn"
    server = Program(
        world, "gunicorn",
        "env", f"ACTOR_URL={world.url}", f"HOME={world.dir}", f"XDG_RUNTIME_DIR={world.dir}", "setsid", PYTHON, "-B",
        "-m", "gunicorn", "--chdir", str(example), "--config", str(example / "gunicorn.conf.py"), "--workers", "4",
        "--bind", f"127.0.0.1:{free_port()}", *options, "app:application")
    world.stack.callback(end_group, server)

    def reports(count: int) -> list[Report]:
        found = [Report(*map(int, line.split()[1:])) for line in list(server.lines)]
        return found if len(found) >= count else []
    world.wait("three reports", 40, lambda: reports(3))
    # A successor could repeat a run while its own trigger is pending; APScheduler drops a trigger after a second.
    world.wait("second half of a period", 20, lambda: 1.2 < time.time() % PERIOD < 1.6)
    before = reports(3)
    os.kill(before[-1].pid, signal.SIGKILL)
    found = world.wait("three reports after the kill", 30, lambda: reports(len(before) + 3))
    periods = [report.second // PERIOD for report in found]
    check(len(set(periods)) == len(periods), f"the job ran twice in one period: {found}")
    check(found[-1].pid != before[-1].pid and found[-1].epoch > before[-1].epoch, f"no new leader: {found}")
    missed = periods[-1] - periods[0] + 1 - len(periods)
    world.check_unless_stalled(missed <= 1, f"{missed} periods had no run: {found}")
    world.note(f"{len(periods)} runs, {missed} missed")


@case(seconds=16)
def gunicorn(world: World) -> None:
    """Four workers run the job once a period, and go on when the leading worker is killed."""
    scheduled_job(world)


@case(seconds=16)
def gunicorn_preload(world: World) -> None:
    """The same with --preload, where the master creates the actor."""
    scheduled_job(world, "--preload")


@case(seconds=60)
def long_node_red(world: World) -> None:
    """The flow runs only beside the steady leader, and moves when that agent is killed."""
    if shutil.which("npm") is None:
        raise Skip("npm is not installed")
    installed = ACTORD.parent / "node-red"
    program = installed / "node_modules/node-red/red.js"
    if not program.exists():
        subprocess.run(["npm", "install", "--silent", "--ignore-scripts", "--prefix", installed, NODE_RED], check=True,
                       timeout=deadline(300))
    flows = {}
    for name in "ab":
        api, directory = f"127.0.0.1:{free_port()}", world.dir / name
        directory.mkdir()
        flow = (ROOT / "examples/node-red/flows.json").read_text()
        (directory / "flows.json").write_text(flow.replace("127.0.0.1:8080", api))
        agent = world.node(name, "--listen", api, groups=["flows"])
        flows[agent] = Program(world, f"flow-{name}", "env", "no_proxy=127.0.0.1", "node", program, "--userDir",
                               directory, "-D", "httpAdminRoot=false", "-D", "httpNodeRoot=false", "flows.json")

    def count(flow: Program, text: str = "[debug:your job] 200") -> int:
        return sum(text in line for line in list(flow.lines))
    world.wait("started flows", 90, lambda: all(count(flow, "Started flows") for flow in flows.values()))
    leader = world.await_event("steady", 20).node
    [standby] = [flow for agent, flow in flows.items() if agent is not leader]
    world.wait("four jobs", 20, lambda: count(flows[leader]) >= 4)
    check(count(standby) == 0, "the flow runs beside a follower")
    leader.kill()
    world.wait("job of the successor", 20, lambda: count(standby))
    done = count(flows[leader])
    world.wait("three more jobs", 20, lambda: count(standby) >= 4)
    check(count(flows[leader]) == done, "the flow runs without its agent")
