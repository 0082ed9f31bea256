# SPDX-License-Identifier: MIT
"""What a real Home Assistant shows of a group."""

import json
import pathlib
import subprocess

import api
from cases import case
from clock import Skip, check, now
from processes import ROOT
from subscriber import stored_agent
from world import Timing, World

HERE = pathlib.Path(__file__).resolve().parent
INSTALLED = ROOT / "build/homeassistant"
PUMP, MISSING = "binary_sensor.pump7_online", "sensor.g_missing"


def start_home(world):
    done = subprocess.run([HERE / "install", INSTALLED], capture_output=True, text=True, check=False)
    if done.returncode == 77:
        raise Skip(done.stdout.strip())
    check(done.returncode == 0, f"cannot install Home Assistant: {done.stderr}")
    directory = world.dir / "home"
    directory.mkdir()
    (directory / "configuration.yaml").touch()
    command = [INSTALLED / "bin/python", HERE / "bare_core.py", directory, world.broker.port]
    return world.spawn("home", list(map(str, command)))


@case(seconds=90, timing=Timing(10.0, 1.5))
def home_assistant_shows_a_station(world: World) -> None:
    """A station leaves and returns. Its sensor is unavailable without an agent, and goes when it is forgotten."""
    world.start_broker()
    home = start_home(world)

    def entities():
        last = dict(json.loads(line) for line in list(home.log) if line.startswith('["'))
        return {name: state for name, state in last.items() if state is not None}

    def expect(pump, missing, seconds=15):
        world.wait(
            f"{PUMP} {pump} and {MISSING} {missing}",
            seconds,
            lambda: [entities().get(name, {}).get("state") for name in (PUMP, MISSING)] == [pump, missing],
        )
        world.note(f"{pump} at {now() - world.start:.0f} s")

    def start_agent(name):
        return stored_agent(world, name, "--profile=minimal", "--stations", "--leave-after=1", "--homeassistant-names")

    def start_station():
        return world.node("pump7", "--profile=station", "--keepalive=5", "--disabled")

    first, station = start_agent("a"), start_station()
    expect("on", "0", 120)
    world.wait("states of all", 20, lambda: {one["state"] for one in entities().values()} == {"on", "0"})
    station.kill()
    expect("off", "1")
    check(entities()[MISSING]["attributes"]["names"] == ["pump7"], entities()[MISSING])
    check(entities()[PUMP]["attributes"]["reason"] == "lost", entities()[PUMP])
    station = start_station()
    expect("on", "0")
    second = start_agent("b")
    world.wait("the second agent", 30, lambda: "binary_sensor.b_online" in entities())
    first.kill()
    expect("on", "1")
    second.kill()
    expect("unavailable", "unavailable")
    second = start_agent("b")
    expect("on", "1")
    station.kill()
    expect("off", "2")
    api.ask(second.socket, "/v1/groups/g/forget", "POST", {"name": "pump7"})
    expect(None, "1")
    second.terminate()
    expect(None, "unavailable")
    complaints = [line for line in home.log if not line.startswith('["') and ("actor" in line or "emplate" in line)]
    check(not complaints, f"Home Assistant has logged {complaints}")
