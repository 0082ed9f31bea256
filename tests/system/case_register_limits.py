# SPDX-License-Identifier: MIT
"""The register beside a broker that refuses, and after its files were lost. sim/test_months.c has the rules."""

import json
import shutil

import api
from cases import case
from clock import check, now, wait_until
from mqtt import packet, text
from policy_relay import DROP, PASS, PUBLISH, REFUSE, SUBSCRIBE, PolicyRelay
from station_reports import await_cause, report, start_keeper, stations
from subscriber import Subscriber, read_state, stored_agent
from world import TOLERANT


def verdict(agent):
    return json.dumps(api.ask(agent.socket, "/v1/groups/g")[1]["verdict"])


def knows_member(agent):
    return '"x"' in json.dumps(api.ask(agent.socket, "/v1/groups/g/names")[1])


@case(seconds=25, timing=TOLERANT, long_lease=True)
def refused_events_stay_owed(world):
    """Events of stations and members that the broker refuses reach the verdict, and follow once it takes them."""
    world.start_broker()
    relay, members, topic = PolicyRelay(world), Subscriber(world), Subscriber(world, stations=True)
    agent = start_keeper(world, "--topics", "members", url=relay.url)
    members.expect("join", "a")
    relay.policy = lambda _, kind, name: REFUSE if (kind, name) == (PUBLISH, "actor/g/event") else PASS
    report(topic.tap, "s")
    world.node("m", "--topics", "none")
    await_cause(world, agent, "members' events wait")
    await_cause(world, agent, "Quota exceeded")
    check(stations(agent)["counts"]["online"] == 1, "the list waits for the broker")
    read_state(world, "s", "online")
    relay.policy = lambda *_: PASS
    topic.expect("join", "s", 15)
    members.expect("join", "m", 15)
    world.wait("the end of the cause", 20, lambda: "changes-stuck" not in verdict(agent))


@case(seconds=15, timing=TOLERANT, long_lease=True)
def dropped_and_large_messages_stop_nothing(world):
    """A dropped event and state, a refused filter and a small packet limit each only delay, and the link stays up."""
    world.start_broker("allow_anonymous true", "max_packet_size 2048")
    relay, members, topic = PolicyRelay(world), Subscriber(world), Subscriber(world, stations=True)
    faults = {(PUBLISH, "actor/g/event"): DROP, (PUBLISH, "actor/g/state/plug"): DROP, (SUBSCRIBE, "+/status"): REFUSE}
    relay.policy = lambda _, kind, name: faults.pop((kind, name), PASS)
    topic.tap.publish("plug/status", b"online", retain=True)
    agent = stored_agent(world, "a", "--watch", "+/status", "--topics", "members", url=relay.url)
    members.expect("join", "a", 20)
    topic.expect("join", ["plug"], 20)
    read_state(world, "plug", "online")
    names = [f"pump{number}" for number in range(40)]
    for name in names:
        report(topic.tap, name, tags={"note": "x" * 600})
    report(topic.tap, "pump/example/org")  # as RabbitMQ delivers a name with dots
    topic.expect("join", [*names, "pump.example.org"], 20)
    check(not faults and not world.events("link-down"), f"the link has failed, or {faults} have not happened")
    other = stored_agent(world, "b", "--stations", "--topics", "members")
    world.wait("all rows", 20, lambda: stations(other)["counts"]["online"] == len(names) + 2)
    world.await_word(agent, "the agent b has another `watch`")
    await_cause(world, other, "agents-differ")


@case(seconds=25, timing=TOLERANT, long_lease=True)
def wills_outlast_a_frozen_agent(world):
    """The agent stops for longer than it waits for an answer that is on its way. It keeps its connection and the
    wills, except that of a station which has returned meanwhile."""
    world.start_broker()
    relay, topic = PolicyRelay(world), Subscriber(world, stations=True)
    agent = start_keeper(world, "--leave-after", "5", "--keepalive", "60", url=relay.url)
    for name in "xy":
        report(topic.tap, name, **{"for": 3600})
    topic.expect("join", "xy")
    for name in "xy":
        report(topic.tap, name, gone="lost")
    wait_until(now() + 1)

    def freeze_at_heartbeat(_, kind, name):
        if (kind, name) == (PUBLISH, "actor/g/register") and not agent.freezes:
            agent.freeze()
        return PASS

    relay.policy = freeze_at_heartbeat
    report(topic.tap, "b", **{"actord-probe": 1})  # the publisher answers another agent's probe
    frozen = world.wait("a heartbeat", 5, lambda: agent.freezes)[0]
    report(topic.tap, "y", **{"for": 3600})
    wait_until(frozen + 10)
    agent.thaw()
    check(topic.expect("leave", "x")[0]["reason"] == "lost", "the will was cancelled")
    wait_until(now() + 5)
    topic.expect_nothing()


@case(seconds=15, timing=TOLERANT, long_lease=True)
def backlog_is_called_an_overload(world):
    """While bursts keep the agent behind, its verdict says so and blames no ACL, and a will still counts."""
    world.start_broker("allow_anonymous true", "max_queued_messages 0")
    topic, sender = Subscriber(world, stations=True), world.tap("nothing")
    agent = start_keeper(world, "--leave-after", "2")
    for name in "xy":
        report(sender, name, **{"for": 3600})
    topic.expect("join", "xy")
    report(sender, "x", gone="lost")

    def verdict_after_burst():
        sender.socket.sendall(packet(0x30, text("actor/g/station/y") + b"{}") * 4000)
        wait_until(now() + 0.4)
        return "overloaded" in verdict(agent) and verdict(agent)

    told = world.wait("the cause", 10, verdict_after_burst)
    check("ACL" not in told and "stations-unheard" not in told, told)
    topic.expect("leave", "x")
    world.wait("the end of the cause", 10, lambda: "overloaded" not in verdict(agent))


@case(seconds=12, timing=TOLERANT, long_lease=True)
def register_returns_from_the_state_topics(world):
    """A restart keeps `seen` and a removal. A reinstalled agent learns the stations from their state topics."""
    world.start_broker()
    topic, options = Subscriber(world, stations=True), ("--leave-after", "0", "--forget", "never")
    topic.tap.publish("plug/status", b"online", retain=True)
    agent = start_keeper(world, *options, "--watch", "+/status")
    report(topic.tap, "s")
    topic.expect("join", ["plug", "s"])
    joined = read_state(world, "s", "online")["seen"]
    report(topic.tap, "s")
    statuses = [api.ask(agent.socket, "/v1/groups/g/forget", "POST", {"name": name})[0] for name in ("s", "plug")]
    check(statuses == [409, 200], f"only a name without a timeout can be forgotten while it is online: {statuses}")
    states = world.tap("actor/g/state/plug")
    check(topic.expect("leave", ["plug"])[0]["reason"] == "left", "the removal has another reason")
    world.wait("the cleared topic", 10, lambda: not states.heard or not states.heard[-1].payload)
    world.wait("the second report", 10, lambda: stations(agent)["stations"][0]["seen"] > joined)
    before = stations(agent)["stations"]
    agent.terminate()
    agent.wait(15)
    agent = start_keeper(world, *options, "--watch", "+/status")
    check(stations(agent)["stations"] == before, f"a restart has changed {before} to {stations(agent)}")
    agent.terminate()
    agent.wait(15)
    shutil.rmtree(world.dir / "a")
    start_keeper(world, *options)
    report(topic.tap, "s", gone="lost")
    topic.expect("leave", "s")


@case(seconds=15, timing=TOLERANT, long_lease=True)
def state_topic_has_the_tags_that_fit(world):
    """Tags that come after the join reach the state topic, from which a reinstalled agent learns them."""
    world.start_broker()
    topic, agent = Subscriber(world, stations=True), start_keeper(world, "--leave-after", "0")
    report(topic.tap, "s")
    topic.expect("join", ["s"])
    states = world.tap("actor/g/state/s")
    report(topic.tap, "s", tags={"note": "x" * 900, "site": "south"})
    world.wait("the tags", 10, lambda: states.heard and b"south" in states.heard[-1].payload)
    state = states.heard[-1].payload
    check(json.loads(state)["tags"] == {"site": "south"} and len(state) <= 1024, f"the state is {state}")
    tags = {"note": "x" * (1024 - len(state) - len('"note": "", ')), "site": "south"}
    report(topic.tap, "s", tags=tags)
    world.wait("a state of the largest size", 10, lambda: len(states.heard[-1].payload) == 1024)
    agent.terminate()
    agent.wait(15)
    shutil.rmtree(world.dir / "a")
    (station,) = stations(start_keeper(world, "--leave-after", "0"))["stations"]
    check(station["tags"] == tags, f"the new agent has {station}")
    topic.expect_nothing()


@case(seconds=6, timing=TOLERANT, long_lease=True)
def forgotten_station_loses_its_tags(world):
    """A station keeps its tags over the shortest absence, which its join reports. A forgotten name loses them."""
    world.start_broker()
    topic, agent = Subscriber(world, stations=True), start_keeper(world, "--leave-after", "0")
    for fields in {"tags": {"site": "south"}}, {}:
        report(topic.tap, "s", **fields)
        (join,) = topic.expect("join", "s")
        report(topic.tap, "s", gone="lost")
        topic.expect("leave", "s")
    check(join["absent"] >= 1 and stations(agent)["stations"][0]["tags"] == {"site": "south"}, join)
    rows = world.tap("actor/g/register")
    check(api.ask(agent.socket, "/v1/groups/g/forget", "POST", {"name": "s"})[0] == 200, "s is not forgotten")
    world.wait("the name's mark", 10, lambda: any(b"forgotten" in heard.payload for heard in list(rows.heard)))
    report(topic.tap, "s")
    world.wait("the new station", 10, lambda: stations(agent)["counts"]["online"] == 1)
    check(not stations(agent)["stations"][0].get("tags"), stations(agent))


@case(seconds=5, timing=TOLERANT, long_lease=True)
def later_announcements_reach_the_register(world):
    """A member that turns out to be a station is no longer listed."""
    world.start_broker()
    tap, agent = world.tap("actor/@/+", "actor/g/members"), world.node("a", "--topics", "members")
    world.await_event("link-up", 5, node=agent)
    world.group("bc", "--topics", "none")

    def await_list(names):
        world.wait(f"the list {names}", 10, lambda: [
            sorted(json.loads(heard.payload)["members"]) for heard in tap.on("actor/g/members")[-1:]] == [names])

    await_list(["a", "b", "c"])
    for name, key in ("b", "one"), ("b", "two"), ("c", "one"), ("c", "actord-station"):
        about = json.loads(tap.on(f"actor/@/{name}")[0].payload) | {"tags": {key: "1"}}
        tap.publish(f"actor/@/{name}", json.dumps(about).encode())
    await_list(["a", "b"])


@case(seconds=20, timing=TOLERANT, long_lease=True)
def dropped_member_stays_gone_for_a_returning_agent(world):
    """An agent that has missed the leave and the removal of a member does not bring it back."""
    world.start_broker()
    topic = Subscriber(world)
    a, b = stored_agent(world, "a", "--forget", "4"), stored_agent(world, "b")
    member = world.node("x", "--topics", "none")
    topic.expect("join", "abx")
    world.wait("the member on both agents", 10, lambda: knows_member(b))
    b.terminate()
    topic.expect("leave", "b")
    b.wait(15)
    member.kill()
    topic.expect("leave", "x")
    world.wait("the removal", 40, lambda: not knows_member(a) and a.said("dropped the missing name"))
    b = stored_agent(world, "b")
    topic.expect("join", "b")
    world.wait("the removal on the returning agent", 15, lambda: not knows_member(b))
    topic.expect_nothing()


@case(seconds=25, timing=TOLERANT, long_lease=True)
def refused_request_for_a_word_reaches_the_verdict(world):
    """An agent that may not ask for a known device's retained word says so, and asks again."""
    world.start_broker()
    relay, topic = PolicyRelay(world), Subscriber(world, stations=True)
    relay.policy = lambda _, kind, name: REFUSE if (kind, name) == (SUBSCRIBE, "plug/status") else PASS
    agent = start_keeper(world, "--watch", "+/status", url=relay.url)
    topic.tap.publish("plug/status", b"online")
    topic.expect("join", ["plug"])
    agent.terminate()
    agent.wait(15)
    agent = start_keeper(world, "--watch", "+/status", url=relay.url)
    await_cause(world, agent, "denies the full topics")
    relay.policy = lambda *_: PASS
    world.wait("the end of the cause", 30, lambda: "stations-unheard" not in verdict(agent))
