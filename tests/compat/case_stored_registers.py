# SPDX-License-Identifier: MIT
"""The registers and the failed start that `freeze` had a release store open in this build."""

import json
import shutil

import api
from cases import case
from ctl import start_agent
from operated_group import Group
from release import for_releases_with
from stored_cluster import check_same
from subscriber import Subscriber, read_state, stored_agent
from world import STEADY, TOLERANT

# With more than 256 names, release 0.6.0 keeps the latest changes in a second file.
NAMES = [f"pump{number}" for number in range(260)]
OPTIONS = ("--stations", "--leave-after", "0")
KEPT_FIELDS = ("state", "since", "reason", "ip", "version", "tags")


def list_stations(agent):
    rows = api.ask(agent.socket, "/v1/groups/g/stations?limit=1000")[1]["stations"]
    return {row["name"]: [row.get(field) for field in KEPT_FIELDS] for row in rows}


def store_registers(world, folder):
    """Stores a lost member, and stations that are online, asleep, lost and forgotten."""
    world.timing = TOLERANT
    world.start_broker()
    topic = Subscriber(world, stations=True)
    agent, member = stored_agent(world, "a", *OPTIONS), start_agent(world, "m")
    read_state(world, "m", "online")
    member.kill()
    read_state(world, "m", "offline")

    def report(name, **fields):
        topic.tap.publish(f"actor/g/station/{name}", json.dumps({"session": "s", "for": 604800} | fields).encode())

    for name in NAMES:
        report(name)
    topic.expect("join", NAMES)
    world.wait("the stored names", 10, lambda: any(
        NAMES[-1] in segment.read_text() for segment in world.dir.glob("a/g+a.journal/*.jsonl")))
    report("pump1", asleep=True, ip="192.0.2.7", version="1.2", tags={"site": 'Süd "2"'})
    report("pump2", gone="lost")
    report("pump3", gone="left")
    topic.expect("leave", ["pump2", "pump3"])
    api.ask(agent.socket, "/v1/groups/g/forget", "POST", {"name": "pump3"})
    world.wait("the removal", 10, lambda: "pump3" not in list_stations(agent))
    listed = list_stations(agent)
    agent.terminate()
    agent.wait(10)
    shutil.copytree(world.dir / "a", folder)
    folder.with_suffix(".json").write_text(json.dumps(listed) + "\n")


@case(seconds=15, timing=TOLERANT)
@for_releases_with("stored/registers")
def frozen_registers(world, release):
    """Each station and the missing member return as the release listed them, also after a crash and a restart.
    The member's stored leave is not published again."""
    shutil.copytree(release.dir / "stored/registers", world.dir / "a")
    listed = json.loads((release.dir / "stored/registers.json").read_text())
    world.start_broker()
    topic = Subscriber(world)
    for ending in ("kill", "terminate", "terminate"):
        agent = stored_agent(world, "a", *OPTIONS, "--forget", "never")
        check_same("the stations", list_stations(agent), listed)
        check_same("the member", read_state(world, "m", "offline")["reason"], "lost")
        getattr(agent, ending)()
        agent.wait(10)
    # An agent publishes in order, so a repeat would precede this join.
    stored_agent(world, "a", *OPTIONS, "--forget", "never")
    start_agent(world, "new")
    world.wait("the join of a new member", 20, lambda: any(event["member"] == "new" for event in topic.collect()))
    check_same("the events of the member", [event for event in topic.collect() if event["member"] == "m"], [])


def store_failed_start(world, folder):
    world.timing = STEADY
    group = Group(world)
    (world.dir / f"{group.second}.start").touch()
    group.order(group.first, "move", status=1)
    stored = world.wait("the stored failure", 10, lambda: next(world.dir.glob(f"{group.second}.state/*.failure"), None))
    folder.mkdir()
    shutil.copyfile(stored, folder / "g+NODE.failure")


@case(seconds=15, timing=STEADY)
@for_releases_with("stored/failed-start")
def frozen_failed_start(world, release):
    """A host with the release's record of a failed start is no standby."""
    group = Group(world)
    name = group.second
    group.cut_power(name)
    shutil.copyfile(release.dir / "stored/failed-start/g+NODE.failure", world.dir / f"{name}.state/g+{name}.failure")
    group.boot(name)
    group.await_cause(group.first, "no-standby", "a start has failed")
