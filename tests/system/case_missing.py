# SPDX-License-Identifier: MIT
"""Missing names in the lists, the stream, the log, the metrics and the verdict."""

import json
import re
import shutil
import subprocess
import urllib.parse

import api
from cases import case
from clock import Skip, check
from ctl import ask, ctl
from member_program import start_member
from station_reports import report, start_keeper
from subscriber import stored_agent
from world import STEADY, TOLERANT, World


def page(agent, group="g", **query):
    return api.ask(agent.socket, f"/v1/groups/{group}/names?{urllib.parse.urlencode(query)}")[1]


def names(agent, **query):
    return [row["name"] for row in page(agent, **query)["names"]]


def await_missing(world, agent, wanted, group="g"):
    def missing():
        return {row["name"]: row["reason"] for row in page(agent, group, state="missing")["names"]}

    world.wait(f"the missing names {wanted}", 30, lambda: missing() == wanted)


def stop(agent):
    agent.terminate()
    agent.wait(10)


def causes(agent):
    """None until there is a verdict."""
    verdict = api.ask(agent.socket, "/v1/groups/g")[1]["verdict"]
    if verdict["state"] in ("ok", "degraded", "failed"):
        return {cause["code"]: cause["sentence"] for cause in verdict["causes"]}
    return None


@case(seconds=25, timing=TOLERANT, long_lease=True)
def missing_member_outlasts_restart(world: World) -> None:
    """Without a broker, a dead member stays missing with its tags, and silent until a reload."""
    config = world.dir / "a.conf"
    config.write_text("")
    agent = stored_agent(world, "a", "-c", str(config))
    dead, unnoticed, _ = (world.node(name, "--tag", "site=south") for name in "bcd")
    world.wait("the tags", 10, lambda: names(agent, search="site=south") == ["b", "c", "d"])
    dead.kill()
    await_missing(world, agent, {"b": "lost"})
    stop(agent)
    stop(unnoticed)
    agent = stored_agent(world, "a", "-c", str(config))
    check(world.await_event("join", 10, node=agent).data.get("initial"), "the join of d is not initial")
    check(world.await_event("leave", 30, node=agent)["member"] == "c", "standard output lacks the leave")
    silent = world.wait("the cause", 15, lambda: (causes(agent) or {}).get("member-silent"))
    check(silent == "the member b is silent", silent)
    listed = ctl(agent, "members", "--all").stdout
    check(re.match(r"b\toffline\tlost\t.*\tsite=south\nc\toffline\tleft\t.*\na\tonline", listed), listed)
    check(ctl(agent, "reload").returncode == 0, "the reload has failed")
    stop(agent)
    agent = stored_agent(world, "a", "-c", str(config))
    world.wait("the verdict ok", 15, lambda: causes(agent) == {})
    check(ctl(agent, "forget", "c").returncode == 0, "c was not forgotten")
    await_missing(world, agent, {"b": "lost"})


@case(seconds=40, timing=TOLERANT, long_lease=True)
def missing_member_has_died_during_a_stop(world: World) -> None:
    """A returning agent's verdict names a member that has died meanwhile, until a reload, but no stopped one."""
    world.start_broker()
    config = world.dir / "a.conf"
    config.write_text("")
    agent, witness = stored_agent(world, "a", "-c", str(config)), stored_agent(world, "w")
    dead, stopped = stored_agent(world, "b"), stored_agent(world, "c")
    world.wait("all members", 15, lambda: names(agent) == names(witness) == ["a", "b", "c", "w"])
    world.wait("the verdict ok", 15, lambda: causes(agent) == {})
    stop(agent)
    stop(stopped)
    dead.kill()
    await_missing(world, witness, {"a": "left", "b": "lost", "c": "left"})
    agent = stored_agent(world, "a", "-c", str(config))
    await_missing(world, agent, {"b": "lost", "c": "left"})
    silent = world.wait("the cause", 15, lambda: (causes(agent) or {}).get("member-silent"))
    check(silent == "the member b is silent", silent)
    check(ctl(agent, "reload").returncode == 0, "the reload has failed")
    world.wait("the verdict ok", 15, lambda: causes(agent) == {})
    stop(agent)
    agent = stored_agent(world, "a", "-c", str(config))
    world.wait("the return", 15, lambda: "a" in names(witness, state="online"))
    world.wait("the verdict ok", 15, lambda: causes(agent) == {})


@case(seconds=10, timing=TOLERANT, long_lease=True)
def missing_member_is_retired_by_remedy(world: World) -> None:
    """Each cause about a dead member advises the command after which it is not missing, and the verdict is ok."""
    agent, dead = stored_agent(world, "a"), world.node("b")
    world.wait("both members", 10, lambda: names(agent) == ["a", "b"])
    world.wait("the verdict ok", 15, lambda: causes(agent) == {})
    dead.kill()
    await_missing(world, agent, {"b": "lost"})
    world.wait("both causes", 30, lambda: set(causes(agent) or ()) == {"member-silent", "no-standby"})
    remedies = [cause["remedy"] for cause in api.ask(agent.socket, "/v1/groups/g")[1]["verdict"]["causes"]]
    advised = {re.findall(r"`actorctl ([^`]*)`", remedy)[0] for remedy in remedies}
    check(len(advised) == 1, f"the remedies differ: {remedies}")
    done = ctl(agent, *advised.pop().replace("NAME", "b").split())
    check(done.returncode == 0, done.stderr)
    await_missing(world, agent, {})
    world.wait("the verdict ok", 15, lambda: causes(agent) == {})


@case(seconds=5, timing=STEADY)
def missing_agents_and_programs(world: World) -> None:
    """A stopped agent is missing. A program is only if it has failed or is expected."""
    agent = stored_agent(world, "a", "--expected", "wanted", groups=("default",))
    nodes = {name: start_member(world, name) for name in ("done", "failed", "wanted")}
    nodes["b"] = world.node("b", groups=("default",))
    world.wait("all", 15, lambda: sum("version" in row for row in page(agent, "default")["names"]) == 5)
    nodes.pop("failed").kill()
    for node in nodes.values():
        stop(node)
    await_missing(world, agent, {"b": "left", "failed": "lost", "wanted": "left"}, "default")
    listed = page(agent, "default")
    check(listed["counts"] == {"online": 1, "asleep": 0, "missing": 3, "total": 4}, listed)
    check(listed["names"][-1]["name"] == "done", listed)


@case(seconds=10, timing=STEADY)
def outages_of_program_are_its_crashes(world: World) -> None:
    """A program's crash stays in the lists, and its graceful end stays out, whether or not it runs now."""
    agent = stored_agent(world, "a", groups=("default",))

    def await_program(state):
        world.wait(f"the program to be {state}", 15, lambda: any(
            (row["name"], row["state"]) == ("job", state) for row in page(agent, "default")["names"]))

    def check_lists(outages):
        path = "/v1/groups/default/outages"
        world.wait("the history", 15, lambda: api.ask(agent.socket, f"{path}?name=job")[1]["count"] == outages)
        ranking = [(row["name"], row["count"], row["missing"]) for row in api.ask(agent.socket, path)[1]["names"]]
        check(ranking == [("job", 1, False)], f"the ranking is {ranking}")
        recent = [(row["names"], row["count"]) for row in api.ask(agent.socket, f"{path}/recent")[1]["outages"]]
        check(recent == [(["job"], 1)], f"the recent outages are {recent}")

    program = start_member(world, "job")
    await_program("online")
    program.kill()
    await_program("offline")
    program = start_member(world, "job")
    await_program("online")
    stop(program)
    await_program("offline")
    check_lists(2)
    start_member(world, "job")
    await_program("online")
    check_lists(2)


@case(seconds=8, timing=TOLERANT, long_lease=True)
def missing_expected_names(world: World) -> None:
    """An agent that has heard for long enough misses unseen names, and drops no expected one."""
    world.start_broker()
    config = world.dir / "a.conf"
    config.write_text('expected = { "pump2", "pump1", "pump2" }')
    (world.dir / "a").mkdir()
    record, stored = world.dir / "a/g+a.expected", '{"format": 1, "record": {"unseen_ms": 1700000000000}}'
    record.write_text(stored)
    agent = start_keeper(world, "-c", str(config))
    check(names(agent, state="missing") == [], "an agent whose register was deleted misses names at once")
    stop(agent)
    record.write_text(stored)
    tap = world.tap("actor/g/event", "actor/g/state/+")
    agent = start_keeper(world, "-c", str(config), "--leave-after", "0", "--stations-max", "2")
    await_missing(world, agent, {"pump1": "unseen", "pump2": "unseen"})
    listed = ctl(agent, "stations").stdout
    check(listed.startswith("0 online, 0 asleep, 2 offline\npump1\toffline\tunseen\t2023-11-14"), listed)
    refused = ctl(agent, "forget", "pump2")
    check(refused.returncode != 0 and "remove it from `expected`" in refused.stderr, refused)
    for name in ("pump1", "other", "last"):
        world.wait(name, 10, lambda name=name: report(tap, name) or name in names(agent, state="online"))
        report(tap, name, gone="lost")
        await_missing(world, agent, {"pump1": "lost", "pump2": "unseen", name: "lost"})
    config.write_text('expected = { "pump3" }')
    check(ctl(agent, "reload").returncode == 0, "the reload has failed")
    await_missing(world, agent, {"pump1": "lost", "last": "lost", "pump3": "unseen"})
    world.wait("the series", 10, lambda: 'name="pump3"} 0' in api.ask(agent.socket, "/metrics/presence")[1])
    check(not any("pump2" in heard.topic + heard.payload.decode() for heard in tap.heard), "pump2 is on a topic")


@case(seconds=12, timing=STEADY)
def missing_stations_in_every_output(world: World) -> None:
    """A dead site is in the list, the tag counts, the metrics and a few lines of the log."""
    promtool = shutil.which("promtool")
    if promtool is None:
        raise Skip("promtool is not installed")
    world.start_broker()
    agent, tap = start_keeper(world, "--leave-after", "0", "--log", "notice"), world.tap("none")
    north, south = ([f"pump{number}" for number in range(first, 61, 2)] for first in (1, 2))
    for name in north + south:
        report(tap, name, tags={"site": "south" if name in south else "southwest"})
    report(tap, 'x"\\', tags={"a-b": "1", "a.b": 'line\n"\\', "name": "2", "\u00e4": ""})
    world.wait("all", 10, lambda: page(agent)["counts"]["online"] == 62)
    for name in south:
        report(tap, name, gone="lost")
    await_missing(world, agent, dict.fromkeys(south, "lost"))

    listed, after = [], ""
    while after is not None:
        part = page(agent, limit=7, after=after)
        listed, after = listed + [row["name"] for row in part["names"]], part["next"]
    check(listed == [*south, "a", *north, 'x"\\'], listed)
    check(names(agent, tag="site=south") == names(agent, search="SITE=south missing, lost") == south, "wrong search")
    check(names(agent, search="tags") == [] and names(agent, members=1) == ["a"], "too much is found")
    check(names(agent, search='"site":"south"') == [], "the search matches the JSON of the details")
    report(tap, "pump1", asleep="perhaps")
    world.wait("the bad report", 10, lambda: names(agent, search="unreadable: asleep") == ["pump1"])
    sites = {t["value"]: (t["missing"], t["total"]) for t in page(agent, tags=1)["tags"] if t["key"] == "site"}
    check(sites == {"south": (30, 30), "southwest": (0, 30)}, sites)

    world.wait("a current register", 10, lambda: 'hearing{group="g"} 1' in api.ask(agent.socket, "/metrics")[1])
    text = api.ask(agent.socket, "/metrics/presence")[1]
    check(set(re.findall(r'actord_present\{group="g",name="(\w+)"\} 0', text)) == set(south), text)
    check('name="pump2",station="true",tag_site="south"} 1' in text, text)
    done = subprocess.run([promtool, "check", "metrics"], input=text, capture_output=True, text=True, check=False)
    check(done.returncode == 0, done)
    check('actord_leaves_total{group="g",reason="lost"} 30' in api.ask(agent.socket, "/metrics")[1], "no leaves")

    def logged():
        return [int(more or 1) for more in re.findall(r"(?:station \w+|(\d+) more) left", "\n".join(agent.log))]

    world.wait("all leaves in the log", 10, lambda: sum(logged()) == len(south))
    check(len(logged()) < len(south), agent.log)


@case(seconds=8, timing=STEADY)
def missing_name_shows_its_gateway(world: World) -> None:
    """The lists give the gateway of a missing name with its state, whatever text the label has."""
    world.start_broker()
    agent, tap = start_keeper(world, "--leave-after", "0"), world.tap("none")
    odd = 'gw "\u00e4", 2'
    gateways = {"p1": "a", "p2": odd, "p3": "no\tbody\x1b", "p4": "", "p5": "\u00e4" * 120, "there": odd}
    report(tap, odd)
    for name, gateway in gateways.items():
        report(tap, name, tags={"via": gateway})
    world.wait("all", 10, lambda: page(agent)["counts"]["online"] == 8)
    dead = [odd, "p1", "p2", "p3", "p4", "p5"]
    for name in dead:
        report(tap, name, gone="lost")
    await_missing(world, agent, dict.fromkeys(dead, "lost"))

    shown = {row["name"]: row["gateway"] for row in page(agent)["names"] if "gateway" in row}
    states = {"p1": "online", "p2": "offline", "p3": "unknown", "p5": "unknown"}
    check(shown == {name: {"name": gateways[name], "state": state} for name, state in states.items()}, shown)

    def reasons():
        rows = [line.split("\t") for line in ctl(agent, "stations").stdout.splitlines()[1:]]
        check(all(len(row) == 8 and "".join(row).isprintable() for row in rows), rows)
        return {row[0]: row[2] for row in rows}

    listed = reasons()
    check(listed["p1"] == "lost, via a (online)" and listed["p2"] == f"lost, via {odd} (offline)", listed)
    check(listed["p4"] == "lost" and all(listed[name].endswith(" (unknown)") for name in ("p3", "p5")), listed)
    check(ctl(agent, "mute", "p2").returncode == 0, "p2 was not muted")
    report(tap, odd)
    world.wait("the gateway's return", 10, lambda: page(agent, search="p2")["names"][0]["gateway"]["state"] == "online")


@case(seconds=8, timing=STEADY)
def presence_metrics_keep_any_label(world: World) -> None:
    """Each version and label reaches /metrics/presence unchanged, under a valid name that occurs once."""
    world.start_broker()
    agent, tap = start_keeper(world, "--tag", "version=7"), world.tap("none")
    controls = "".join(map(chr, range(1, 33))) + "\x7f"
    stations = {
        "bare": {},
        "empty": {"version": "", "tags": {}},
        "tagged": {"tags": {"version": "tag", "tags": "{}", "station": "x", "": ""}},
        "both": {"ip": "::1", "version": '"tags":{', "tags": {'"version":"': "}", "version": "tag"}},
        "escapes": {"version": controls, "tags": {controls: controls, "\\": "\\u0041\\n\\", "/": "\u00e4/\U0001f600"}},
        "clashes": {"tags": {"a-b": "1", "c": "2", "a.b": "3", "a\nb": "4", "k" * 75 + "1": "5", "k" * 75 + "2": "6"}},
        "many": {"tags": {f"{number}": "" for number in range(100)}},
        'n"\\': {"version": "1", "for": "never"},
    }

    def quote(text):
        return '"' + text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n") + '"'

    def info(name, fields, station="true"):
        labels = {"group": "g", "name": name, "station": station}
        if "version" in fields:
            labels["version"] = fields["version"]
        for key, value in fields.get("tags", {}).items():
            labels[re.sub(rb"[^A-Za-z0-9]", b"_", b"tag_" + key.encode())[:79].decode()] = value
        return "actord_presence_info{" + ",".join(f"{key}={quote(value)}" for key, value in labels.items()) + "} 1"

    def lines():
        text = api.ask(agent.socket, "/metrics/presence")[1]
        return {line for line in text.split("\n") if line.startswith("actord_presence_info")}

    for name, fields in stations.items():
        report(tap, name, **fields)
    world.wait("all series", 15, lambda: len(lines()) == len(stations) + 1)
    own = page(agent, members=1)["names"][0]
    wanted = {info("a", own, "false"), *(info(name, fields) for name, fields in stations.items())}
    check(lines() == wanted, lines() ^ wanted)


@case(seconds=8, timing=TOLERANT, long_lease=True, partitioned=True)
def missing_broker_is_no_leave(world: World) -> None:
    """Without its broker, an agent marks its lists and omits its series. Log and confirmed stream get no leave."""
    world.start_broker()
    other, agent = world.node("b"), start_keeper(world, "--log", "notice")
    world.wait("the series", 10, lambda: 'name="b"} 1' in api.ask(agent.socket, "/metrics/presence")[1])
    reader, healthy = api.Reader(agent.socket, world.changed, "/v1/events?confirmed=1"), ctl(agent, "stations")
    stopped = world.broker.terminate()
    world.broker.wait(10)
    world.await_event("link-down", 10, stopped, node=agent)
    check(ctl(agent, "stations").stdout == healthy.stdout, "the table has changed")
    for command in (["stations"], ["members"], ["members", "--all"]):
        done = ctl(agent, *command)
        check(done.returncode == 0 and "may be outdated" in done.stderr, done)
        check('"outdated"' in json.dumps(ask(agent, *command)), f"{command} lacks the field")
    check("name=" not in api.ask(agent.socket, "/metrics/presence")[1], "old series are served")
    started = world.broker.start()
    world.wait("b's turn", 20, lambda: world.events("ping", started, node=agent))
    world.wait("a current list", 15, lambda: not ctl(agent, "stations").stderr)
    stop(other)
    world.wait("the true leave", 10, lambda: "leave" in reader.kinds())
    world.await_word(agent, "member b left: orderly")
    check(reader.kinds() == ["state", "leave"], reader.events)
    check(sum("member b left" in line for line in agent.log) == 1, agent.log)
