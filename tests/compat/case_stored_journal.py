# SPDX-License-Identifier: MIT
"""The journal and the alerts' state that `freeze` had a release store open in this build."""

import json
import shutil
import tarfile

import api
from case_alerts import await_names, read_log
from cases import case
from clock import check
from release import fields, for_releases_with
from station_reports import report
from stored_cluster import check_same
from subscriber import Subscriber, read_state, stored_agent
from world import TOLERANT

RECORD = "stored/journal.json"
# The stored files identify a receiver by a hash of its command, so these commands must never change.
HOOKS = (
    "--on=alert=cat >>$STATE_DIRECTORY/../current",
    "--on=alert=[ ! -e $STATE_DIRECTORY/../down ] && cat >>$STATE_DIRECTORY/../behind",
    "--on=join,leave=while [ -e $STATE_DIRECTORY/../down ]; do sleep 0.1; done; cat >>$STATE_DIRECTORY/../changes",
)
# No option lets the age of the files matter.
OPTIONS = ("--stations", "--leave-after=0", "--forget=never", "--alert-wait=0", "--alert-interval=1",
           "--alert-repeat=0", *HOOKS)
NAME_FIELDS = ("station", "missing", "state", "since", "reason", "ip", "version", "tags")
OUTAGE_FIELDS = ("from", "until", "reason", "absent", "cause")
WEEK = {"for": 604800}
# What happens while the receivers `behind` and `changes` are down.
BACKLOG = [["join", "returned"], ["leave", "late"], ["join", "new"]]


def get(agent, resource):
    status, body = api.ask(agent.socket, f"/v1/groups/g/{resource}")
    check(status == 200, f"{resource}: status {status}: {body}")
    return body


def describe(agent):
    """Each name but the agent's own, with the part of its history that does not depend on the present time."""
    names = {}
    for row in get(agent, "names")["names"]:
        if row["name"] == agent.name:
            continue
        history = get(agent, f"outages?since=1000000000&limit=1000&name={row['name']}")
        unknown_ends = [outage for outage in history["outages"] if outage.get("dropped")]
        check(not unknown_ends, f"outages of {row['name']} have lost their length: {unknown_ends[:3]}")
        names[row["name"]] = {field: row.get(field) for field in NAME_FIELDS} | {
            "known_since": history["known_since"],
            "outages": [[outage.get(field) for field in OUTAGE_FIELDS] for outage in history["outages"]],
            "closed_s": [outage["missing_s"] for outage in history["outages"] if outage["until"]],
        }
    return names


def station_changes(world):
    return [[body["event"], body["member"]] for body in read_log(world.dir / "changes") if body.get("station")]


def await_alert(world, receiver, names):
    return await_names(world, lambda: read_log(world.dir / receiver), names)


def change(topic, kind, name, **content):
    report(topic.tap, name, **WEEK, **content)
    topic.expect(kind, [name])


def pack(world, path):
    with tarfile.open(path, "w:gz") as archive:
        archive.add(world.dir / "a", "a")


def await_stored_alerts(world, *expected):
    """`expected` has, for each receiver, whether its last delivery is certain, and the names in it."""

    def stored():
        receivers = json.loads((world.dir / "a/g+a.alerts").read_text())["record"].values()
        return sorted((entry["hash"] is not None, sorted(entry.get("names", ()))) for entry in receivers)

    world.wait(f"the stored alerts {expected}", 10, lambda: stored() == sorted(expected))


def write_first_run(world, topic):
    """Fills more than one segment, and ends with a snapshot and with all receivers up to date."""
    agent, member = stored_agent(world, "a", *OPTIONS), world.node("member")
    read_state(world, "member", "online")
    member.kill()
    read_state(world, "member", "offline")
    for name in "early", "returned", "late", "sleeper":
        change(topic, "join", name, ip="192.0.2.7", version="1.2", tags={"site": 'Süd "2"'})
    report(topic.tap, "sleeper", asleep=True, **WEEK)
    change(topic, "leave", "early", gone="unhealthy")
    change(topic, "leave", "returned", gone="lost")
    while len(list(world.dir.glob("a/g+a.journal/*.jsonl"))) < 2:
        change(topic, "join", "flapping", tags={"note": "x" * 900})
        change(topic, "leave", "flapping", gone="left")
    change(topic, "join", "flapping", tags={"note": "short"})
    change(topic, "join", "last")
    world.wait("the hook of the last join", 20, lambda: ["join", "last"] in station_changes(world))
    await_stored_alerts(world, *[(True, ["early", "member", "returned"])] * 2)
    agent.terminate()
    agent.wait(10)


def store_journal(world, folder):
    """Stores an agent's state directory twice: as a crash leaves it, with changes that only the journal has, and
    after an orderly stop. One receiver of alerts is up to date. The other, and a hook on changes, are behind."""
    world.timing = TOLERANT
    world.start_broker()
    topic = Subscriber(world, stations=True)
    write_first_run(world, topic)
    (world.dir / "down").touch()
    agent = stored_agent(world, "a", *OPTIONS)
    world.wait("an agent that hears", 15, lambda: not get(agent, "stations").get("outdated"))
    change(topic, "join", "returned", uptime=90000, running=80000)
    change(topic, "leave", "late", gone="lost")
    change(topic, "join", "new", tags={"site": "north"})
    alert = await_alert(world, "current", ["early", "late", "member"])
    await_stored_alerts(world, (True, ["early", "late", "member"]), (False, ["early", "member", "returned"]))
    last_segment = max(world.dir.glob("a/g+a.journal/*.jsonl"))
    world.wait("the last row in the journal", 10, lambda: '["station",["new"' in last_segment.read_text())
    record = {"names": describe(agent), "alert": sorted(fields(alert))}
    agent.freeze()
    pack(world, folder / "journal-crashed.tgz")
    agent.thaw()
    agent.terminate()
    agent.wait(10)
    pack(world, folder / "journal-stopped.tgz")
    (folder / "journal.json").write_text(json.dumps(record) + "\n")


def open_journal(world, release, ending):
    record = json.loads((release.dir / RECORD).read_text())
    shutil.unpack_archive(release.dir / f"stored/journal-{ending}.tgz", world.dir)
    world.start_broker()
    topic = Subscriber(world, stations=True)
    agent = stored_agent(world, "a", *OPTIONS)
    names = describe(agent)
    check_same("the names", sorted(names), sorted(record["names"]))
    for name, recorded in record["names"].items():
        for field, value in recorded.items():
            check_same(f"{field} of {name}", names[name][field], value)

    owed = await_alert(world, "behind", ["early", "late", "member"])
    check_same("the owed alert", [owed["gone"], owed["back"]], [["late"], ["returned"]])
    release.check_present("an alert", record["alert"], fields(owed))

    # A repeat of an old alert or change would precede those of this death.
    change(topic, "leave", "last", gone="lost")
    for receiver, expected in ("current", [["last"]]), ("behind", [["late"], ["last"]]):
        await_alert(world, receiver, ["early", "last", "late", "member"])
        check_same(f"the alerts of {receiver}", [body["gone"] for body in read_log(world.dir / receiver)], expected)
    world.wait("the hook of the last leave", 10, lambda: ["leave", "last"] in station_changes(world))
    check_same("the hook's changes", station_changes(world), [*BACKLOG, ["leave", "last"]])

    # The history outlasts a second start, which reads both formats.
    agent.terminate()
    agent.wait(10)
    segments = [path.read_text() for path in sorted(world.dir.glob("a/g+a.journal/*.jsonl"))]
    check_same("the last segment's format", segments[-1].partition("\n")[0], '["format",3]')
    check_same("the snapshot's format", (world.dir / "a/g+a.stations").read_text()[:11], '{"format":2')
    again = describe(stored_agent(world, "a", *OPTIONS))
    for name in record["names"].keys() - {"a", "last"}:
        for field in record["names"][name]:
            check_same(f"{field} of {name} after a restart", again[name][field], names[name][field])


@case(seconds=6, timing=TOLERANT, long_lease=True)
@for_releases_with(RECORD)
def frozen_journal_after_a_stop(world, release):
    """Names and outages return as the release listed them. Each receiver gets what it is owed, and no repeat."""
    open_journal(world, release, "stopped")


@case(seconds=6, timing=TOLERANT, long_lease=True)
@for_releases_with(RECORD)
def frozen_journal_after_a_crash(world, release):
    """The same holds when the last changes are in no snapshot."""
    open_journal(world, release, "crashed")
