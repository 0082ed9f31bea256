# SPDX-License-Identifier: MIT
"""The summary, and those that read it: actor_follow() and Home Assistant. tests/unit/test_follower.c has the rules."""

import json

import api
from case_tls import Authority
from cases import case
from clock import check
from follow_program import Follower, calls_of, start_observer
from processes import ROOT
from station_reports import report, start_keeper
from subscriber import stored_agent
from world import TOLERANT, World

FOR_AN_HOUR = {"for": 3600}


def retained(tap):
    last = {heard.topic: heard.payload for heard in list(tap.heard)}
    return {topic: json.loads(payload) for topic, payload in last.items() if payload}


def await_summary(world, **fields):
    tap = world.tap("actor/g/summary")
    world.wait(f"summary with {fields}", 15, lambda: fields.items() <= retained(tap).get("actor/g/summary", {}).items())
    return tap


def forget(world, agent, name):
    world.wait("forget", 10, lambda: api.ask(agent.socket, "/v1/groups/g/forget", "POST", {"name": name})[0] == 200)


@case(seconds=20, timing=TOLERANT, long_lease=True)
def follower_with_a_read_only_login(world: World) -> None:
    """Under the manual's ACL, a follower reports each change once, catches up, and notices the last agent's stop."""
    rules = (ROOT / "doc/acl/stations.acl").read_text().replace("actor/field", "actor/g")
    (world.dir / "acl").write_text("topic readwrite #\n" + rules)
    broker = world.start_broker("allow_anonymous true", f"acl_file {world.dir}/acl")
    denied = Follower(world, broker.url.replace("://", "://nobody@"))
    agent, tap = start_keeper(world, "--user", "agent", "--summary", "--leave-after", "0"), world.tap("nothing")
    for name in "xyz":
        report(tap, name, **FOR_AN_HOUR)
    await_summary(world, online=4, offline=0, names=[])
    follower = Follower(world, broker.url.replace("://", "://dashboard@"))
    follower.expect("complete")
    check(follower.node.log.index("list: complete") == 4, f"complete after {follower.node.log}")
    tap.publish("actor/g/state/junk", b"\xff")
    world.await_word(follower.node, "invalid message on actor/g/state/junk")
    report(tap, "x", gone="left")
    report(tap, "y", asleep=True, **FOR_AN_HOUR)
    follower.expect("complete", x="offline", y="asleep")
    await_summary(world, online=2, asleep=1, offline=1, missing=1, names=["x"], node="a")
    world.wait("the cause", 20, lambda: denied.node.said("summary has no message.*ACL"))

    follower.node.freeze()
    broker.kill()
    broker.start()
    report(await_summary(world, offline=1), "z", gone="left")
    await_summary(world, names=["z", "x"])
    forget(world, agent, "x")
    await_summary(world, names=["z"])
    follower.node.thaw()
    follower.expect("complete", x="forgotten", z="offline")
    agent.terminate()
    follower.expect("unvouched", a="offline")
    changes = follower.changes()
    check(len(changes) == 9, f"the follower has reported {changes}")
    check({("member", "a", "offline", "left"), ("station", "z", "offline", "left")} < set(changes), changes)
    check(not agent.said("denie|not authorized"), "the ACL lacks a topic")
    follower.node.terminate()
    check(follower.node.wait(3) == 0, "actor_unfollow() has failed")


@case(seconds=12, timing=TOLERANT, long_lease=True)
def summary_comes_from_the_agent_with_stations(world: World) -> None:
    """The members' publisher writes the summary until an agent with `stations` does, and a successor continues."""
    world.start_broker()
    stored_agent(world, "a", "--summary")
    await_summary(world, node="a", online=1, stations=False)
    keeper = start_keeper(world, "--summary", name="b")
    await_summary(world, node="b", online=2, stations=True)
    stored_agent(world, "c", "--summary", "--stations")
    tap = await_summary(world, node="b", online=3)
    keeper.kill()
    await_summary(world, node="c", names=["b"])
    check(all(json.loads(heard.payload)["stations"] for heard in list(tap.heard)), "two agents write the summary")


@case(seconds=15, timing=TOLERANT, long_lease=True)
def home_assistant_names(world: World) -> None:
    """Each name has a sensor until it is forgotten, also on an emptied broker. No sensor lacks its topics."""
    broker = world.start_broker()
    options = ("--homeassistant-names", "--topics", "members", "--leave-after", "0")
    agent, tap = start_keeper(world, *options), world.tap("homeassistant/#")

    def expect(*names):
        topics = sorted(["actor/@/a", "actor/g/summary", *(f"actor/g/state/{name}" for name in names)])
        world.wait(
            f"sensors of {names}", 15, lambda: sorted(c["state_topic"] for c in retained(tap).values()) == topics
        )
        states = world.tap(*topics)
        world.wait("their states", 10, lambda: sorted(retained(states)) == topics)

    for name in "x", "p 1", "p_1":
        report(tap, name, **FOR_AN_HOUR)
    expect("a", "x", "p 1", "p_1")
    sensor = retained(tap)["homeassistant/binary_sensor/actor_g/name_x/config"]
    check(sensor["availability_topic"] == "actor/@/a" and sensor["device_class"] == "connectivity", sensor)
    report(tap, "x", gone="left")
    forget(world, agent, "x")
    expect("a", "p 1", "p_1")
    agent.freeze()
    broker.kill()
    broker.start()
    tap = world.tap("homeassistant/#")  # the broker returns with nothing but the outdated sensor
    tap.publish("homeassistant/binary_sensor/actor_g/name_x/config", json.dumps(sensor).encode(), retain=True)
    agent.thaw()
    expect("a", "p 1", "p_1")


@case(seconds=8, timing=TOLERANT, long_lease=True, partitioned=True)
def every_url_reaches_a_private_broker(world: World) -> None:
    """`transport`, `events-to`, actor_join() and actor_follow() take their TLS files from the URL."""
    bus, ca = world.url, Authority(world.dir, "ca")
    cert, key = ca.certify("all")
    broker = world.start_broker(
        "allow_anonymous true",
        f"cafile {ca.certificate}",
        f"certfile {cert}",
        f"keyfile {key}",
        "require_certificate true",
    )
    world.url = f"mqtts://127.0.0.1:{broker.port}?ca={ca.certificate}&cert={cert}&key={key}"
    world.node("a", url=world.url + "&client-id=chosen")
    world.node("b", "--events-to", world.url, "--summary", url=bus, groups=["h"])
    program = start_observer(world, "p")
    Follower(world, world.url, "h").expect("complete", b="online")
    world.wait("the program's join", 10, lambda: calls_of(program))
    check(" as chosen " in broker.log.read_text(), "the client identifier is not used")
