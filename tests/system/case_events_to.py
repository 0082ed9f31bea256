# SPDX-License-Identifier: MIT
"""Events of a group that meets where there are no topics."""
import json
import re

import manual
from cases import case
from clock import check, now, require_virtual_clock, wait_until
from ctl import ctl
from mqtt import Tap
from reloading import Agent, quoted
from subscriber import Subscriber, stored_agent
from typed_host import TypedHost, broker_places
from world import DEFAULTS, World


@case(seconds=5, long_lease=True)
def events_to_broker(world: World) -> None:
    """A group on the local bus has its topics on a broker, to the last event of an orderly end."""
    bus = world.url
    broker = world.start_broker()
    tap = world.tap()
    node = world.node("a", "--events-to", broker.url, url=bus)
    world.await_event("tag", 10)
    world.wait("retained leader", 5, lambda: tap.on("actor/g/leader"))
    node.terminate()
    check(node.wait(5) == 0, "a bad end")
    world.wait("last events", 5, lambda: any(
        json.loads(message.payload)["event"] == "untag" for message in tap.on("actor/g/event/a")))
    world.wait("cleared leader", 5, lambda: tap.on("actor/g/leader")[-1].payload == b"")


@case(seconds=5)
def events_to_follows_the_keepalive(world: World) -> None:
    """Both connections to the broker have the keepalive of the key, or else of the profile."""
    bus = world.url
    broker = world.start_broker()
    for name, keepalive, *options in (("a", 5), ("b", 40, "--keepalive", "40"), ("c", 120, "--profile", "minimal")):
        world.node(name, "--events-to", broker.url, "--states", *options, url=bus, groups=[name])
        lines = world.wait("two connections", 10, lambda n=name: len(found := broker.connections(n)) >= 2 and found)
        check(all(f"k{keepalive})" in line for line in lines), lines)


@case(seconds=30, timing=DEFAULTS)
def leave_during_broker_outage_is_published_once(world: World) -> None:
    """When the broker returns, each agent still takes the others for disconnected. Only one may publish."""
    require_virtual_clock()
    bus = world.url
    broker = world.start_broker()
    subscriber = Subscriber(world)
    agents = [stored_agent(world, name, "--events-to", broker.url, url=bus) for name in "abc"]
    member = world.node("x", url=bus)
    subscriber.expect("join", "abcx", 30)
    broker.kill()
    member.terminate()
    wait_until(now() + 20)  # longer than the wait of any rank
    broker.start()
    wait_until(now() + 3)  # a subscriber needs time to reconnect too
    subscriber.reconnect()
    subscriber.expect("leave", "x", 30)
    wait_until(now() + 20)
    agents[2].terminate()
    subscriber.expect("leave", "c")


@case(seconds=30, timing=DEFAULTS)
def event_that_waits_for_events_to_degrades_the_verdict(world: World) -> None:
    """The verdict has `changes-stuck` once an event has waited a minute, and until the broker is back."""
    require_virtual_clock()
    bus = world.url
    broker = world.start_broker()
    subscriber = Subscriber(world)
    agent = stored_agent(world, "a", "--events-to", broker.url, url=bus)
    world.node("b", url=bus)
    subscriber.expect("join", "ab", 30)
    wait_until(now() + 10)
    broker.kill()
    wait_until(now() + 30)  # no event waits yet
    world.node("c", url=bus)
    wait_until(now() + 50)
    check((done := ctl(agent, "check")).returncode == 0, done)
    wait_until(now() + 25)
    done = ctl(agent, "check")
    check(done.returncode == 1 and "changes-stuck" in done.stdout and "events-to" in done.stdout, done)
    broker.start()
    world.await_event("verdict", 30, after=now(), node=agent)
    check((done := ctl(agent, "check")).returncode == 0, done)


@case(seconds=30, timing=DEFAULTS, slack=0.05)
def site_behind_one_sim_card(world: World) -> None:
    """The recipe of doc/beacons.md: an idle gateway only pings, and the centre reports a device and the gateway."""
    require_virtual_clock()
    bus = world.url  # stands for the site's LAN
    broker = world.start_broker("allow_anonymous true", "log_type debug")
    topic = Subscriber(world, stations=True, group="centre")
    places = {**broker_places(broker.port), "udp://239.255.77.77": bus}
    agents = {}
    files = {"hq": manual.block("site-centre"), "gw": manual.block("site-gateway")}
    files |= dict.fromkeys(("pump1", "pump2"), manual.block("site-device"))
    for name, text in files.items():
        host = TypedHost(world, name, places)
        host.write("etc/actord/actord.conf", text)
        agents[name] = host.start_actord()
    topic.expect("join", ["gw", "north-gw", "north-pump1", "north-pump2"], 60)
    wait_until(now() + 60)
    before = len(broker.log.read_text())
    wait_until(now() + 360)
    sent = re.findall(r"Received (\w+) from actord-gw", broker.log.read_text()[before:])
    check(set(sent) == {"PINGREQ"} and len(sent) <= 6, f"in six idle minutes the gateway has sent {sent}")
    agents["pump1"].kill()
    (leave,) = topic.expect("leave", ["north-pump1"], 45)
    check(leave.get("tags") == {"site": "north"}, f"the event topic has {leave}")
    agents["gw"].freeze()
    topic.expect("leave", ["gw"], 220)


@case(seconds=20, timing=DEFAULTS, slack=0.05)
def gateway_dies_while_the_centre_is_down(world: World) -> None:
    """A presence topic that has gone is a will. Another topic, or one that is still retained, causes no leave."""
    require_virtual_clock()
    world.start_broker()
    topic, tap = Subscriber(world, stations=True), world.tap("none")
    config = world.dir / "centre.conf"
    config.write_text('''group g {
        watch { topic = "sites/@/+"  online = { "*" }  offline = { "", "closed" } }
        watch { topic = "plugs/+"  offline = { "" } }
    }''')
    agent = stored_agent(world, "a", "--config", str(config))
    wait_until(now() + 20)
    for name in "dead", "living":
        tap.publish(f"sites/@/{name}", b"{}", retain=True)
    tap.publish("plugs/unretained", b"online")
    topic.expect("join", ["dead", "living", "unretained"], 20)
    agent.terminate()
    agent.wait(10)
    tap.publish("sites/@/dead", b"", retain=True)
    stored_agent(world, "a", "--config", str(config))
    wait_until(now() + 200)
    topic.expect("leave", ["dead"])
    topic.expect_nothing()


def check_discovery(world: World, tap: Tap, nodes: int) -> None:
    """Each node, its verdict and each of the two leaders is an entity of its own, whose state topic gets messages."""
    def entities() -> dict[str, dict]:
        return {message.topic: json.loads(message.payload) for message in list(tap.heard)
                if message.topic.startswith("homeassistant/")}

    world.wait("descriptions", 5, lambda: len(entities()) == 2 * nodes + 2)
    found = entities()
    check(len({entity["unique_id"] for entity in found.values()}) == 2 * nodes + 2, f"identifiers collide: {found}")
    check(len({entity["device"]["identifiers"][0] for entity in found.values()}) == nodes + 1, f"devices: {found}")
    check(found["homeassistant/sensor/actor_g/config"]["unique_id"] == "actor_g", "an identifier of 0.2.0 has changed")
    steady = found["homeassistant/sensor/actor_g/steady/config"]
    check(steady["state_topic"] == "actor/g/steady" and steady["expire_after"] > world.timing.cycle, f"{steady}")
    for entity in found.values():
        world.wait(f"message on {entity['state_topic']}", 10, lambda e=entity: tap.on(e["state_topic"]))


@case(seconds=3, long_lease=True)
def home_assistant(world: World) -> None:
    """The discovery topics name real topics, and names that differ in one odd character stay apart."""
    world.start_broker()
    tap = world.tap()
    for name in ("gw 1", "gw_1", "gw.1"):
        world.node(name, "--homeassistant")
    check_discovery(world, tap, 3)


@case(seconds=3, long_lease=True)
def home_assistant_elsewhere(world: World) -> None:
    """Discovery follows --events-to."""
    world.start_broker()
    tap = world.tap()
    world.node("a", "--homeassistant", "--events-to", world.url, url=f"local:{world.dir}/bus")
    check_discovery(world, tap, 1)


@case(seconds=12, long_lease=True)
def home_assistant_needs_no_will(world: World) -> None:
    """The connection sensor has a timeout, and a live node repeats its presence within it, also over --events-to."""
    bus = world.url
    world.start_broker()
    tap = world.tap()
    nodes = [world.node("a", "--homeassistant"),
             world.node("b", "--homeassistant", "--events-to", world.url, "--prefix", "other", url=bus, groups=["h"])]
    settled = world.await_event("steady", 10, node=nodes[0]).mono
    for node, prefix in zip(nodes, ("actor", "other")):
        config = f"homeassistant/binary_sensor/{prefix}_{node.name}/config"
        sensor = json.loads(world.wait("the sensor", 5, lambda topic=config: tap.on(topic))[-1].payload)
        repeats = world.wait("a repeated presence", sensor["off_delay"] / 3, lambda topic=sensor["state_topic"]: [
            heard for heard in tap.on(topic) if heard.at > settled + 5])
        check(repeats[0].payload == tap.on(sensor["state_topic"])[-2].payload, f"the presence has changed: {repeats[0]}")
        check("incarnation" in json.loads(repeats[0].payload), f"{repeats[0]} is no presence")
    for node in nodes:
        node.terminate()
        node.wait(5)
    world.wait("cleared presence", 5, lambda: tap.on("actor/@/a")[-1].payload == tap.on("other/@/b")[-1].payload == b"")


@case(seconds=120, timing=DEFAULTS)
def reloaded_agent_publishes_its_own_leave_as_left(world: World) -> None:
    """The other agent claims the leave, and the reloaded one, which is back by then, completes that claim."""
    require_virtual_clock()
    bus = world.url
    broker = world.start_broker()
    subscriber = Subscriber(world)
    settings = {"transport": quoted(bus), "events-to": quoted(broker.url), "cycle": "10", "gap": "1.5"}
    agents = [Agent(world, settings, name) for name in "ab"]
    subscriber.expect("join", "ab", 30)
    for prefer in "101":
        wait_until(now() + 30)
        agents[0].write({"prefer": prefer})
        agents[0].node.left_at.append(now())
        check(agents[0].ctl("reload").returncode == 0, "the reload has failed")
    wait_until(now() + 30)
    changes = [(event["member"], event["reason"]) for event in subscriber.collect()]
    check(changes == [("a", "left"), ("a", "returned")] * 3, changes)
