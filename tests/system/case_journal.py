# SPDX-License-Identifier: MIT
"""The journal in a real agent: outages, CSV, and a full disk."""

import contextlib
import csv
import json
import os
import pathlib
import shutil
import subprocess

import api
from cases import case
from clock import Skip, check
from ctl import ask, ctl, start_agent
from station_reports import report, start_keeper
from subscriber import Subscriber, read_state, stored_agent
from world import TOLERANT, World

OPTIONS = "--stations", "--leave-after", "0"


def await_stored(world, directory, text):
    segment = directory / "g+a.journal" / "0000000000000001.jsonl"
    world.wait(f"{text} in the journal", 15, lambda: segment.exists() and text in segment.read_text())


def table(agent, *command):
    return list(csv.DictReader(ctl(agent, *command, "--csv").stdout.splitlines()))


@case(seconds=8, timing=TOLERANT, long_lease=True)
def outages_outlast_a_crash(world: World) -> None:
    """`actorctl outages` ranks and lists what happened before a crash, and CSV keeps formulas text."""
    world.start_broker()
    topic, agent, formula = Subscriber(world, stations=True), start_keeper(world, *OPTIONS), '=A1&",x"'
    for name, gone in ("pump", "lost"), ("pump", "left"), ("pump", None), (formula, "unhealthy"):
        report(topic.tap, name, tags={"@a": "b;-1"})
        topic.expect("join", [name])
        if gone:
            report(topic.tap, name, gone=gone)
            topic.expect("leave", [name])
    await_stored(world, world.dir / "a", '"offline","unhealthy"')
    agent.kill()
    agent.wait(5)
    agent = stored_agent(world, "a", *OPTIONS)
    ranking = [(row["NAME"], row["OUTAGES"], row["NOW"]) for row in table(agent, "outages", "--since", "1h")]
    check(ranking == [("pump", "2", "there"), ("'" + formula, "1", "missing")], f"the ranking is {ranking}")
    pump = ask(agent, "outages", "pump")
    check([outage["reason"] for outage in pump["outages"]] == ["left", "lost"], f"pump has {pump}")
    check(pump["unknown"][0]["from"] > pump["outages"][0]["until"], f"the crash is no unknown time: {pump}")
    printed = ctl(agent, "outages", formula).stdout
    check(f"{formula}: 1 outage," in printed and pump["known_since"] in printed and "unhealthy" in printed, printed)
    (station,) = table(agent, "stations")
    check((station["NAME"], station["TAGS"], station["IP"]) == ("'" + formula, "'@a=b;'-1", ""), f"CSV has {station}")
    path = "/v1/groups/g/outages?limit=1"
    second = api.ask(agent.socket, f"{path}&after={api.ask(agent.socket, path)[1]['next']}")[1]
    check([row["name"] for row in second["names"]] == [formula] and not second["next"], f"page 2 is {second}")
    statuses = [api.ask(agent.socket, f"{path}&{bad}")[0] for bad in ("since=-1", "after=1-2", "name=nobody")]
    check(statuses == [400, 400, 404], f"bad queries get {statuses}")


@case(seconds=10, timing=TOLERANT, long_lease=True)
def recent_outages_name_the_site(world: World) -> None:
    """`outages --recent` tells a site's outage as one, and the history keeps a name that the register has dropped."""
    world.start_broker()
    topic, agent = Subscriber(world, stations=True), start_keeper(world, *OPTIONS)
    south = ["s1", "s2", "s3"]
    for name in (*south, "n1", "n2"):
        report(topic.tap, name, tags={"site": name[0]})
    topic.expect("join", [*south, "n1", "n2"])
    for name in (*south, "n1"):
        report(topic.tap, name, gone="lost")
        topic.expect("leave", [name])
    for name in south:
        report(topic.tap, name)
    topic.expect("join", south)
    check(ctl(agent, "forget", "n1").returncode == 0, "n1 is not forgotten")

    def recent():
        return [(row["UNTIL"][:7], row["WHO"], row["WHY"]) for row in table(agent, "outages", "--recent")]

    month = ask(agent, "outages", "s3")["outages"][0]["until"][:7]
    expected = [("forgott", "n1", "lost"), (month, "all 3 with site=s", "lost")]
    world.wait("the groups", 5, lambda: recent() == expected)
    ranking = {row["NAME"]: row["NOW"] for row in table(agent, "outages")}
    check(ranking == dict.fromkeys(south, "there") | {"n1": "forgotten"}, ranking)
    check("n1: 1 outage," in ctl(agent, "outages", "n1").stdout, "the dropped name has no history")
    check(ctl(agent, "outages", "--recent", "n1").returncode == 2, "--recent takes a name")
    path = "/v1/groups/g/outages/recent?limit=1"
    second = api.ask(agent.socket, f"{path}&after={api.ask(agent.socket, path)[1]['next']}")[1]
    check([row["names"] for row in second["outages"]] == [south] and not second["next"], f"page 2 is {second}")
    agent.terminate()
    agent.wait(5)
    agent = stored_agent(world, "a", *OPTIONS)
    world.await_event("tag", 20, node=agent)
    check(recent() == expected, f"after a restart: {recent()}")


@case(seconds=10, timing=TOLERANT, long_lease=True)
def large_outage_has_all_its_names(world: World) -> None:
    """A request says how many names it wants, and JSON and CSV have all. An entry counts its muted names."""
    world.start_broker()
    topic, agent = Subscriber(world, stations=True), start_keeper(world, *OPTIONS)
    plugs = [f"plug-in-the-southern-hall-{number}" for number in range(1, 36)]
    for kind, how in ("join", {}), ("leave", {"gone": "lost"}):
        for name in plugs:
            report(topic.tap, name, **how)
        topic.expect(kind, plugs)
    report(topic.tap, plugs[0])
    topic.expect("join", plugs[:1])
    check(ctl(agent, "mute", *plugs[:3]).returncode == 0, "the mute has failed")

    def entries():
        return ask(agent, "outages", "--recent")["outages"]

    world.wait("all names", 5, lambda: sorted(entry["names"] for entry in entries()) == [plugs[:1], plugs[1:]])
    check(sorted((entry["missing"], entry["muted"]) for entry in entries()) == [(0, 0), (34, 2)], entries())
    cells = sorted(row["NAMES"] for row in table(agent, "outages", "--recent"))
    check(cells == [plugs[0], ", ".join(plugs[1:])], f"CSV has {cells}")
    path = "/v1/groups/g/outages/recent"
    counts = [len(api.ask(agent.socket, path + query)[1]["largest"]["names"]) for query in ("", "?names=2")]
    check(counts == [20, 2], f"the requests get {counts} names")
    check(api.ask(agent.socket, f"{path}?names=0")[0] == 400, "a bad number of names is accepted")


@case(seconds=30, timing=TOLERANT, long_lease=True)
def returning_agent_has_the_same_outages(world: World) -> None:
    """A member and a station return and fail again while one agent is stopped. Both agents then list the same times."""
    world.start_broker()
    topic, first = Subscriber(world, stations=True), start_keeper(world, *OPTIONS)
    second = stored_agent(world, "b", *OPTIONS)

    def outages(agent):
        pages = (api.ask(agent.socket, f"/v1/groups/g/outages?name={name}")[1] for name in ("member", "pump"))
        return [[(row["from"], row["until"], row.get("absent")) for row in page.get("outages", ())] for page in pages]

    def come_and_fail():
        member = world.node("member")
        report(topic.tap, "pump")
        world.wait("both names", 20, lambda: all(read(name) == "online" for name in ("member", "pump")))
        member.kill()
        report(topic.tap, "pump", gone="lost")
        world.wait("both leaves", 20, lambda: all(read(name) == "offline" for name in ("member", "pump")))

    def read(name):
        return {row["name"]: row["state"] for row in api.ask(first.socket, "/v1/groups/g/names")[1]["names"]}.get(name)

    def await_same(count):
        world.wait(f"{count} equal outages of each", 20, lambda: (
            [len(rows) for rows in outages(first)] == [count, count] and outages(second) == outages(first)))

    world.await_event("tag", 20, node=second)
    come_and_fail()
    await_same(1)
    second.terminate()
    second.wait(10)
    come_and_fail()
    second = stored_agent(world, "b", *OPTIONS)
    await_same(2)


@case(seconds=30, timing=TOLERANT, long_lease=True)
def return_that_no_agent_heard_has_no_time(world: World) -> None:
    """Three names return while the only agent is stopped. A fourth returns later, and only its outage has an end."""
    world.start_broker()
    options, names = (*OPTIONS, "--watch", "tasmota"), {"member", "plug", "pump", "late"}
    topic, agent = Subscriber(world, stations=True), start_keeper(world, *options)

    def await_all(state):
        def states():
            return {row["name"]: row["state"] for row in api.ask(agent.socket, "/v1/groups/g/names")[1]["names"]}

        world.wait(f"all {state}", 30, lambda: {states().get(name) for name in names} == {state})

    member = world.node("member")
    topic.tap.publish("tele/plug/LWT", b"Online", retain=True)
    report(topic.tap, "pump")
    report(topic.tap, "late")
    await_all("online")
    member.kill()
    topic.tap.publish("tele/plug/LWT", b"Offline", retain=True)
    report(topic.tap, "pump", gone="lost")
    report(topic.tap, "late", gone="lost")
    await_all("offline")
    agent.terminate()
    agent.wait(10)
    topic.tap.publish("tele/plug/LWT", b"Online", retain=True)
    world.await_event("tag", 20, node=world.node("member"))
    agent = start_keeper(world, *options)
    report(topic.tap, "pump")
    report(topic.tap, "late", running=1)
    await_all("online")

    def ends():
        pages = {name: api.ask(agent.socket, f"/v1/groups/g/outages?name={name}")[1] for name in names}
        return {name: [("dropped" in row, "absent" in row) for row in page["outages"]] for name, page in pages.items()}

    expected = {name: [(name != "late", name == "late")] for name in names}
    world.wait(f"the ends {expected}", 10, lambda: ends() == expected)


@case(seconds=30, timing=TOLERANT, long_lease=True)
def device_that_was_dead_at_the_first_start_has_left_earlier(world: World) -> None:
    """Each output marks its time, and not that of a later death, also after a restart and without the files."""
    world.start_broker()
    options = (*OPTIONS, "--watch", "tasmota")
    topic, events = Subscriber(world, stations=True), world.tap("actor/g/event")
    topic.tap.publish("tele/cellar/LWT", b"Offline", retain=True)
    topic.tap.publish("tele/garage/LWT", b"Online", retain=True)
    agent = start_keeper(world, *options)
    read_state(world, "garage", "online")
    topic.tap.publish("tele/garage/LWT", b"Offline", retain=True)
    check("earlier" not in read_state(world, "garage", "offline"), "an exact time is marked")
    check(read_state(world, "cellar", "offline")["earlier"], "the state topic has no mark")
    published = [json.loads(each.payload) for each in list(events.heard)]
    for heard in published, [each.data for each in world.events("leave")]:
        check([event["member"] for event in heard if event.get("earlier")] == ["cellar"], f"the events are {heard}")

    def marks_of(name):
        page = api.ask(agent.socket, f"/v1/groups/g/outages?name={name}")[1]
        return [row.get("earlier") for row in page.get("outages", ())]

    def marked():
        lines = (ctl(agent, "stations").stdout + ctl(agent, "outages", "--recent").stdout).splitlines()
        names = "cellar", "garage"
        in_tables = [name for line in lines for name in names if name in line and "before:" in line]
        return in_tables, {name: marks_of(name) for name in names}

    expected = ["cellar", "cellar"], {"cellar": [True], "garage": [None]}
    world.wait("the marks", 5, lambda: marked() == expected)
    for loses_files in False, True:
        agent.terminate()
        agent.wait(10)
        if loses_files:
            shutil.rmtree(world.dir / "a")
        agent = start_keeper(world, *options)
        world.wait("the restored marks", 20, lambda: marked() == expected)

    check(ctl(agent, "forget", "cellar").returncode == 0, "cellar is not forgotten")
    (outage,) = ask(agent, "outages", "cellar")["outages"]
    check(outage["forgotten"] and outage["dropped"] and outage["earlier"], outage)


@case(seconds=12, timing=TOLERANT, long_lease=True)
def journal_survives_a_full_disk(world: World) -> None:
    """A full disk gets a warning, events and hooks go on, and the journal catches up once there is room."""
    unshare = ("unshare", "--mount", *(("--map-root-user",) if os.geteuid() else ()))
    if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
        raise Skip("no mount namespace is available")
    world.start_broker()
    topic, publisher = Subscriber(world, stations=True), world.tap("actor/g/register")
    disk, hooked = world.dir / "disk", world.dir / "hooked"
    disk.mkdir()
    mount = 'mount -t tmpfs -o size=1m tmpfs "$0" && STATE_DIRECTORY="$0" exec "$@"'
    agent = start_agent(world, "a", *OPTIONS, "--on", f"leave=echo $ACTOR_MEMBER >>{hooked}",
                        prefix=(*unshare, "sh", "-c", mount, str(disk)))
    world.wait("a publisher", 15, lambda: any(b'"publishes":true' in heard.payload for heard in list(publisher.heard)))
    disk = pathlib.Path(f"/proc/{agent.process.pid}/root{disk}")
    with contextlib.suppress(OSError):
        (disk / "filler").write_bytes(bytes(2 << 20))
    names = [f"pump{number}" for number in range(50)]
    for name in names:
        report(topic.tap, name, tags={"note": "x" * 900})
    topic.expect("join", names)
    world.await_word(agent, r"g\+a.journal cannot be written: No space left")
    report(topic.tap, "pump7", gone="lost")
    topic.expect("leave", ["pump7"])
    world.wait("the hook", 10, lambda: hooked.exists() and hooked.read_text() == "pump7\n")
    check(ask(agent, "outages", "pump7")["count"] == 1, "the history lacks the outage")
    (disk / "filler").unlink()
    await_stored(world, disk, '"offline","lost"')
    world.await_word(agent, r"g\+a.journal is writable again")
