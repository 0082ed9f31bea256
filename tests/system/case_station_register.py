# SPDX-License-Identifier: MIT
"""Agents that keep emulated stations. FLEET_STATIONS sets the size of the fleet (300)."""

import os
import pathlib
import re
import shutil

import api
from cases import LOOP_NOT_BLOCKED, case
from clock import check, now
from fleet_emulator import Fleet
from mqtt import packet, text
from station_reports import await_cause, report, start_keeper, stations
from subscriber import Subscriber, read_state, stored_agent
from world import STEADY, TOLERANT, World

COUNT = int(os.environ.get("FLEET_STATIONS", "300"))


@case(seconds=60, timing=TOLERANT, long_lease=True, partitioned=True)
def emulated_fleet_under_faults(world: World) -> None:
    """Each change of a fleet appears once, through crashes, sleep, and restarts of the broker and the agents."""
    every, options = max(3, COUNT // 700), ("--stations", "--leave-after", "2")
    world.start_broker()
    topic = Subscriber(world, stations=True)
    agents = [start_keeper(world, *options), stored_agent(world, "b", *options)]
    fleet = Fleet([world.broker.port], COUNT, every)
    world.stack.callback(fleet.close)
    crashed, frozen, asleep, *lost = (fleet.stations[start::20] for start in range(6))
    topic.expect("join", fleet.apply("start"), 30)
    fleet.apply("sleep", asleep, 3600)
    check({event["reason"] for event in topic.expect("leave", fleet.apply("crash", crashed))} == {"lost"}, "no will")
    topic.expect("leave", fleet.apply("freeze", frozen), 4 * every)
    with topic.broker_restart(agents):
        names = fleet.apply("crash", lost[0])
    topic.expect("leave", names, 6 * every)
    read_state(world, asleep[0].name, "asleep")
    agents[0].kill()
    topic.expect("leave", fleet.apply("crash", lost[1]))
    agents[1].kill()
    names = fleet.apply("crash", lost[2])
    agents = [stored_agent(world, name, *options) for name in "ab"]
    topic.expect("leave", names, 6 * every)
    fleet.apply("start", asleep)
    topic.expect("join", fleet.apply("start", crashed + frozen + lost[0] + lost[1] + lost[2]))
    world.wait("all online", 10, lambda: all(stations(agent)["counts"]["online"] == COUNT for agent in agents))
    listed, after = [], ""
    while after is not None:
        page = stations(agents[1], f"?limit=70&after={after}")
        listed, after = listed + [station["name"] for station in page["stations"]], page["next"]
    check(listed == [station.name for station in fleet.stations], "the pages do not list each station once")
    check(len(api.ask(agents[0].socket, "/v1/groups/g")[1]["members"]) == 1, "stations count as members")
    topic.expect_nothing()


@case(seconds=30, timing=TOLERANT, long_lease=True)
def backup_meets_a_broker_without_states(world: World) -> None:
    """The backup lacks two leaves. The returned station gets its join, and the other is never called online."""
    world.start_broker()
    topic = Subscriber(world, stations=True)
    agent = start_keeper(world, "--leave-after", "5")
    fleet = Fleet([world.broker.port], 2, 2)
    world.stack.callback(fleet.close)
    mended, dead = fleet.stations
    topic.expect("join", fleet.apply("start"))
    for station in fleet.stations:
        read_state(world, station.name, "online")
    agent.terminate()
    agent.wait(10)
    shutil.copytree(world.dir / "a", world.dir / "backup")
    agent = start_keeper(world, "--leave-after", "5")
    topic.expect("leave", fleet.apply("crash"), 20)
    agent.terminate()
    agent.wait(10)
    with topic.broker_restart([]):
        shutil.rmtree(world.dir / "a")
        shutil.copytree(world.dir / "backup", world.dir / "a")
    states = world.tap(f"actor/g/state/{dead.name}")
    agent = start_keeper(world, "--leave-after", "5")
    world.wait("a list that warns of the backup", 5, lambda: "copy" in stations(agent).get("outdated", ""))
    topic.expect("join", fleet.apply("start", [mended]))
    topic.expect("leave", [dead.name], 20)
    read_state(world, mended.name, "online")
    read_state(world, dead.name, "offline")
    check(not any(b"online" in heard.payload for heard in states.heard), "the dead station was called online")
    check("outdated" not in stations(agent), "the warning lasts")


BAD_REPORTS = [
    b"",
    b"online",
    b"[]",
    b"\xff",
    b'{"for": }',
    b'{"gone": "x"}',
    b'{"for": 9, "gone": {}}',
    b"[" * 1000,
    b" " * 2000 + b"{}",
    b"x" * 17000,
]


@case(seconds=10, timing=TOLERANT, long_lease=True)
def bad_reports_change_nothing(world: World) -> None:
    """Invalid reports are counted and logged once, and a name stays text in a hook."""
    world.start_broker()
    topic, hooked, name = Subscriber(world, stations=True), world.dir / "hooked", '$(echo x) "ü"'
    agent = start_keeper(world, "--leave-after", "0", "--on", f'join=echo "$ACTOR_STATION $ACTOR_MEMBER" >>{hooked}')
    topic.tap.publish("actor/g/station/bad", *BAD_REPORTS)
    topic.tap.publish("actor/g/register", b"{}\n")
    report(topic.tap, "n" * 65)
    report(topic.tap, "a")
    report(topic.tap, name, tags={"site": "Harbour"})
    topic.expect("join", [name])
    metrics = api.ask(agent.socket, "/metrics")[1]
    check(f'actord_invalid_reports_total{{group="g"}} {len(BAD_REPORTS) + 3}\n' in metrics, metrics)
    check('actord_stations{group="g",state="online"} 1\n' in metrics, metrics)
    check([stations(agent, f"?search={word}")["matches"] for word in ("harb", "dock")] == [1, 0], "the search is wrong")
    world.wait("the hook", 5, lambda: hooked.exists() and hooked.read_text() == f"true {name}\n")
    check(sum("ignored a message" in line for line in agent.log) == 1, "the log is not limited")


@case(seconds=6, timing=TOLERANT, long_lease=True)
def bad_fields_are_skipped_and_named(world: World) -> None:
    """A report counts despite a bad field, which the station's row names until it is corrected."""
    world.start_broker()
    topic, agent = Subscriber(world, stations=True), start_keeper(world, "--leave-after", "0")

    def await_skipped(names):
        world.wait(f"skipped = {names}", 5, lambda: stations(agent)["stations"][0].get("skipped") == names)

    topic.tap.publish("actor/g/station/x", b'\xef\xbb\xbf{"for": "soon", "tags": {"rssi": -71}}\0')
    topic.expect("join", "x")
    await_skipped(["for"])
    report(topic.tap, "x", gone="fishing")
    await_skipped(["gone"])
    report(topic.tap, "x", **{"for": "1"})
    topic.expect("leave", "x")
    await_skipped(None)
    check(stations(agent)["stations"][0]["tags"] == {"rssi": "-71"}, "the station has lost its tags")


@case(seconds=15, timing=TOLERANT, long_lease=True)
def register_limits_and_duplicates(world: World) -> None:
    """A full register drops its oldest offline name, and then refuses. That and a cloned name reach the verdict."""
    world.start_broker()
    topic = Subscriber(world, stations=True)
    agent = start_keeper(world, "--leave-after", "0", "--stations-max", "3")
    for name in "xyz":
        report(topic.tap, name, session="1")
    topic.expect("join", "xyz")
    report(topic.tap, "z", session="0", gone="lost")
    for name in "yx":
        report(topic.tap, name, session="1", gone="left")
        topic.expect("leave", name)
    states = world.tap("actor/g/state/+")
    report(topic.tap, "u")
    topic.expect("join", "u")
    check([station["name"] for station in stations(agent)["stations"]] == list("uxz"), "another name was dropped")
    check(api.ask(agent.socket, "/v1/groups/g/forget", "POST", {"name": "x"})[0] == 200, "forget has failed")
    world.wait(
        "cleared topics", 5, lambda: [heard.topic[-1] for heard in states.heard if not heard.payload] == list("yx")
    )
    for name in "yw":
        report(topic.tap, name, session="1")
    topic.expect("join", "y")
    await_cause(world, agent, "register-full")
    for session in "21":
        report(topic.tap, "z", session=session)
    await_cause(world, agent, "several devices report as z")
    topic.expect_nothing()


@case(seconds=30, timing=STEADY, real_clock=LOOP_NOT_BLOCKED)
def flood_of_reports_costs_no_lease(world: World) -> None:
    """A flood of new names costs no lease, and a slow hook still gets every join."""
    world.start_broker()
    gate, hooked = world.dir / "gate", world.dir / "hooked"
    hook = f"join=while [ ! -e {gate} ]; do sleep 0.2; done; echo $ACTOR_MEMBER >>{hooked}"
    agent = start_keeper(world, "--stations-max", "1500", "--on", hook)
    world.await_event("steady", 15)
    sender, begin = world.tap("nothing"), now()
    for burst in range(30):
        sender.socket.sendall(b"".join(packet(0x30, text(f"actor/g/station/{burst}-{i}") + b"{}") for i in range(1000)))
        sender.publish("nothing", b"")
    world.wait("a full register", 20, lambda: stations(agent)["counts"]["online"] == 1500)
    world.check_unless_stalled(
        not world.events(("unsteady", "link-down"), begin), "the flood has cost the lease", begin
    )
    gate.touch()
    world.wait("all joins in the hook", 60, lambda: hooked.exists() and len(set(hooked.read_text().split())) == 1500)


@case(seconds=20, timing=TOLERANT, long_lease=True)
def denied_reports_reach_the_verdict(world: World) -> None:
    """Under the manual's ACL an agent publishes. One that may not read the reports does not, and says so."""
    rules = (pathlib.Path(__file__).parents[2] / "doc/acl/stations.acl").read_text().replace("actor/field", "actor/g")
    agent_rules = re.search(r"^user agent\n(topic .*\n|#.*\n)+", rules, re.MULTILINE).group()
    denied = agent_rules.replace("user agent", "user blind").replace(
        "readwrite actor/g/station/", "write actor/g/station/"
    )
    (world.dir / "acl").write_text("topic readwrite #\n" + rules + denied)
    world.start_broker("allow_anonymous true", f"acl_file {world.dir}/acl")
    topic = Subscriber(world, stations=True)
    await_cause(world, stored_agent(world, "a", "--stations", "--user", "blind"), "stations-unheard")
    agent = start_keeper(world, "--user", "agent", name="b")
    report(topic.tap, "x")
    check(topic.expect("join", "x")[0]["node"] == "b", "the agent without the reports has published")
    read_state(world, "x", "online")
    check(not agent.said("denie|not authorized"), "the ACL lacks a topic")


@case(seconds=12, timing=TOLERANT, long_lease=True)
def retained_will_counts_at_the_start(world: World) -> None:
    """A watched device that has died before the agent's start leaves. It is missing as what it was last."""
    world.start_broker()
    topic = Subscriber(world, stations=True)
    topic.tap.publish("x/status", b"offline", retain=True)
    agent = start_keeper(world, "--leave-after", "0", "--watch", "+/status", "--watch", "tele/+/LWT")
    topic.expect("leave", "x")
    member = world.node("x")
    read_state(world, "x", "online")
    check(stations(agent)["counts"]["offline"] == 0, "the member counts as a missing station")
    member.kill()
    read_state(world, "x", "offline")
    report(topic.tap, "x", **{"for": 4})
    topic.expect("join", "x")
    topic.expect("leave", "x")
    members = api.ask(agent.socket, "/v1/groups/g/names?members=1")[1]["names"]
    check([row["name"] for row in members] == ["a"], f"the station counts as a member: {members}")


@case(seconds=3)
def station_settings_are_checked(world: World) -> None:
    """Settings that cannot work are refused with the reason."""
    mqtt = ("-t", "mqtt://127.0.0.1:1")
    for options, reason in (
        (("-t", "local:", "--stations"), "need MQTT"),
        (("-t", "local:", "--states"), "needs a broker"),
        ((*mqtt, "--stations", "--topics", "none"), "topics = none"),
        ((*mqtt, "--stations", "--stations-max", "0"), "1 to 1000000"),
        ((*mqtt, "--watch", "+/#"), "own topics"),
        ((*mqtt, "--watch", "actor/+/event"), "own topics"),
        ((*mqtt, "--watch", "tele/#"), "needs a +"),
        ((*mqtt, "--watch", "tele/a+"), "whole level"),
        ((*mqtt, "--watch", '{"topic": "t/+", "every": 0}'), "`every` must"),
    ):
        done = world.run("--check", *options)
        check(done.returncode == 2 and reason in done.stderr, f"{options}: {done.stderr}")
