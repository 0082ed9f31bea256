# SPDX-License-Identifier: MIT
"""The mutes that `freeze` had a release store open in this build."""

import json
import shutil

from case_mutes import await_muted, run
from cases import case
from ctl import ask
from release import for_releases_with
from station_reports import report
from stored_cluster import check_same
from subscriber import Subscriber, stored_agent
from world import TOLERANT

RECORD = "stored/mutes.json"
OPTIONS = ("--stations", "--leave-after=0", "--forget=never")
NAMES = ("endless", "timed", "unmuted")


def list_ends(agent):
    """The end of each mute, to the minute."""
    return {row["name"]: row.get("until") and row["until"][:16] for row in ask(agent, "mute")["mutes"]}


def store_mutes(world, folder):
    """Stores a mute without an end, one with a distant end, and one that was ended."""
    world.timing = TOLERANT
    world.start_broker()
    topic, agent = Subscriber(world, stations=True), stored_agent(world, "a", *OPTIONS)
    world.wait("an agent that hears", 15, lambda: not ask(agent, "stations").get("outdated"))
    for name in NAMES:
        report(topic.tap, name, **{"for": 604800})
    topic.expect("join", NAMES)
    run(agent, "mute", "endless", "unmuted")
    run(agent, "mute", "timed", "--for", "3650d")
    run(agent, "unmute", "unmuted")
    await_muted(world, agent, ["endless", "timed"])
    (folder / "mutes.json").write_text(json.dumps(list_ends(agent)) + "\n")
    agent.terminate()
    agent.wait(10)
    shutil.make_archive(folder / "mutes", "gztar", world.dir, "a")


@case(seconds=6, timing=TOLERANT, long_lease=True)
@for_releases_with(RECORD)
def frozen_mutes(world, release):
    """Each mute returns with its end, also at the second start, and an ended one stays ended."""
    shutil.unpack_archive(release.dir / "stored/mutes.tar.gz", world.dir)
    world.start_broker()
    for start in "first", "second":
        agent = stored_agent(world, "a", *OPTIONS)
        check_same(f"the mutes at the {start} start", list_ends(agent), json.loads((release.dir / RECORD).read_text()))
        agent.terminate()
        agent.wait(10)
