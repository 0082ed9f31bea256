# SPDX-License-Identifier: MIT
"""`actorctl stations` and `forget`, and watches that name their topics instead of a family.
tests/install/systemd types doc/fleet.md.

The recipes get the topics and payloads that the firmware uses by default; no real device takes part."""

import json
from datetime import datetime, timedelta

import api
import manual
from case_ctl import on_terminal
from cases import case
from clock import check
from ctl import ACTORCTL, ask, ctl, start_agent
from mqtt import Tap
from processes import Node
from subscriber import stored_agent
from world import World

LAST_OF_PAGE = "s0998 &after=%41?ü"  # the thousandth name, which the request for the second page carries
TAG = "\x1b[2J\tx\ny"
TASMOTA = 'group plugs { watch { topic = "tele/+/#"  every = 300 } }'
ESPHOME = 'group sensors { watch { topic = "+/status" } }'
ZIGBEE2MQTT = """group zigbee {
    watch { topic = "zigbee2mqtt/+/availability" }
    watch { topic = "zigbee2mqtt/+/state" }
}"""


def await_states(world: World, agent: Node, states: dict[str, str]) -> None:
    def listed() -> dict[str, str]:
        return {row["name"]: row["state"] for row in ask(agent, "stations", "--all")["stations"]}

    world.wait(f"the states {str(states)[:200]}", 10, lambda: listed() == states)


def start_keeper(world: World, group: str, settings: str) -> Node:
    """Returns an agent that has taken a turn, and so has subscribed."""
    file = world.dir / "actord.conf"
    file.write_text(f"leave-after = 0\n{settings}")
    agent = stored_agent(world, "a", "--config", str(file), groups=(group,))
    world.await_event("tag", 10)
    return agent


def report(tap: Tap, name: str, **payload: object) -> None:
    tap.publish(f"actor/g/station/{name}", json.dumps(payload).encode())


@case(seconds=10)
def ctl_stations(world: World) -> None:
    """The list spans pages, puts the longest absence first, and keeps tags as text. No station is a member."""
    world.start_broker()
    agent, tap = start_keeper(world, "g", "group g { stations = true }"), world.tap("none")
    states = dict.fromkeys([*(f"s{number:04}" for number in range(1200)), LAST_OF_PAGE], "online")
    for name in states:
        report(tap, name, tags={"site": TAG})
    report(tap, "s0005", asleep=True)
    states["s0005"] = "asleep"
    for name, reason in (("s1100", "lost"), ("s0001", "left"), ("s0500", "lost")):
        report(tap, name, gone=reason)
        states[name] = "offline"
        await_states(world, agent, states)

    counts, *rows = ctl(agent, "stations").stdout.splitlines()
    check(counts == "1197 online, 1 asleep, 3 offline", counts)
    missing = [["s1100", "offline", "lost"], ["s0001", "offline", "left"], ["s0500", "offline", "lost"]]
    check([row.split("\t")[:3] for row in rows] == missing, rows)
    listed = ask(agent, "stations")
    check(listed["counts"]["offline"] == 3 and rows[0].split("\t")[4] == listed["stations"][0]["seen"], listed)

    _, headings, *rows = on_terminal(ACTORCTL, "--socket", agent.socket, "stations", "--all")
    check(headings.startswith("NAME") and len(rows) == len(states), f"{headings}, and {len(rows)} rows")
    check(rows[0].endswith(r"site=\u001b[2J\u0009x\u000ay") and " until 2" in rows[5], rows[:6])
    check(f"  stations: {counts}" in on_terminal(ACTORCTL, "--socket", agent.socket, "status"), "no counts in status")
    check(len(ctl(agent, "members").stdout.splitlines()) == 1, "stations are listed as members")

    for name, status in (("s0002", 1), ("unknown", 1), ("\udcff", 2), ("s1100", 0)):
        done = ctl(agent, "forget", name)
        check(done.returncode == status and bool(done.stderr) == bool(status), done)
    del states["s1100"]
    await_states(world, agent, states)


@case(seconds=2)
def ctl_stations_without_register(world: World) -> None:
    """In a group that keeps no stations, the command names the setting."""
    done = ctl(start_agent(world, "a"), "stations")
    check(done.returncode == 1 and not done.stdout and "stations" in done.stderr, done)


@case(seconds=4)
def recipe_tasmota(world: World) -> None:
    """Telemetry and the will decide. A retained `Online` from before the agent's start is no report."""
    world.start_broker()
    tap = world.tap("none")
    for name in ("dead", "lamp"):
        tap.publish(f"tele/{name}/LWT", b"Online", retain=True)
    agent = start_keeper(world, "plugs", TASMOTA)
    tap.publish("cmnd/other/POWER", b"ON")
    tap.publish("tele/lamp/STATE", b'{"Uptime":"0T01:00:00","POWER":"OFF","Wifi":{"RSSI":70}}')
    await_states(world, agent, {"lamp": "online"})
    for word in ("Offline", "Online"):
        tap.publish("tele/lamp/LWT", word.encode(), retain=True)
        await_states(world, agent, {"lamp": word.lower()})


@case(seconds=4)
def recipe_esphome(world: World) -> None:
    """The retained status counts, and other topics of the device do not."""
    world.start_broker()
    tap = world.tap("actor/sensors/event")
    tap.publish("porch/status", b"online", retain=True)
    agent = start_keeper(world, "sensors", ESPHOME)
    world.wait("the join", 10, lambda: any(b"porch" in heard.payload for heard in tap.heard))
    tap.publish("porch/status", b"offline", retain=True)
    tap.publish("porch/sensor/temperature/state", b"21.5")
    tap.publish("attic/status", b"online", retain=True)
    await_states(world, agent, {"porch": "offline", "attic": "online"})


@case(seconds=4)
def recipe_zigbee2mqtt(world: World) -> None:
    """Each device and the bridge have their own state."""
    world.start_broker()
    tap = world.tap("none")
    topics = {"hall light": "zigbee2mqtt/hall light/availability", "bridge": "zigbee2mqtt/bridge/state"}
    for topic in topics.values():
        tap.publish(topic, b'{"state":"online"}', retain=True)
    agent = start_keeper(world, "zigbee", ZIGBEE2MQTT)
    states = dict.fromkeys(topics, "online")
    await_states(world, agent, states)
    for name, topic in topics.items():
        tap.publish(topic, b'{"state":"offline"}', retain=True)
        tap.publish("zigbee2mqtt/hall light", b'{"state":"ON"}')
        states[name] = "offline"
        await_states(world, agent, states)


@case(seconds=10)
def manual_mutes_from_cron_and_acknowledges(world: World) -> None:
    """The cron line of doc/alerts.md covers the night. A device that is forgotten is missing again after its return."""
    world.start_broker()
    agent, tap = start_keeper(world, "field", "group field { stations = true }"), world.tap("none")

    def change(name: str, state: str, **payload: object) -> None:
        tap.publish(f"actor/field/station/{name}", json.dumps(payload).encode())
        world.wait(f"{name} {state}", 10, lambda: any(
            (row["name"], row["state"]) == (name, state) for row in ask(agent, "stations", "--all")["stations"]))

    def missing() -> int:
        return api.ask(agent.socket, "/v1/groups/field/names")[1]["counts"]["missing"]

    change("lights", "online")
    _, (minute, hour, *_), command = manual.cron_job("alert-cron")
    done = ctl(agent, *command.partition(">")[0].split()[1:])
    check(done.returncode == 0 and not done.stderr, done)
    (mute,) = ask(agent, "mute")["mutes"]
    length = datetime.fromisoformat(mute["until"]) - datetime.fromisoformat(mute["since"])
    begins = timedelta(hours=int(hour), minutes=int(minute))
    check(begins < timedelta(hours=22) and begins + length > timedelta(days=1, hours=6), mute)
    change("lights", "offline", gone="lost")
    check(missing() == 0, "the muted device is missing")

    for _ in range(2):
        change("pump1", "online")
        change("pump1", "offline", gone="lost")
        check(missing() == 1, "the dead device is not missing")
        check(ctl(agent, "forget", "pump1").returncode == 0 and missing() == 0, "the forgotten device is missing")
