# SPDX-License-Identifier: MIT
"""doc/devices.md, with a real broker and emulated devices. tests/unit/test_watch.c has the single rules."""

import contextlib
import re
import shlex

import api
import family_table
import manual
from bridge import start_site
from case_records import NO_RETAINED
from cases import case
from clock import check, now, wait_until
from ctl import ask, ctl
from policy_relay import CLOSE, PASS, REFUSE, REFUSE_AND_CLOSE, SUBSCRIBE, PolicyRelay
from processes import ACTORD, free_port
from proxy import Proxy
from subscriber import Subscriber, stored_agent
from world import DEFAULTS, TOLERANT

MIB = 1024 * 1024
PAGE = manual.ROOT / "doc/devices.md"
# The family, the name and the topic, in which % varies, and the payloads of life and death.
DEVICES = (
    ("tasmota", "kettle%", "tele/kettle%/LWT", "Online", "Offline"),
    ("tasmota", "fan%", "fan%/tele/LWT", "Online", "Offline"),
    ("esphome", "well%", "well%/status", "online", "offline"),
    ("zigbee2mqtt", "Tür %", "zigbee2mqtt/Tür %/availability", "online", "offline"),
    ("zigbee2mqtt", "a-b-c%", "zigbee2mqtt/a/b/c%/availability", '{"state":"online"}', '{"state":"offline"}'),
    ("shelly", "blind%", "shellies/blind%/online", "true", "false"),
    ("shelly", "meter%", "meter%/online", "true", "false"),
    ("wled", "stairs%", "wled/stairs%/status", "online", "offline"),
    ("homie", "mower%", "homie/mower%/$state", "alert", "lost"),
    ("homie", "scale%", "homie/5/scale%/$state", "ready", "disconnected"),
    ("zwave-js-ui", "hub%", "zwave/_CLIENTS/hub%/status", '{"value":true}', '{"value":false}'),
    ("zwave-js-ui", "loft-lock%", "zwave/loft/lock%/status", '{"status":"Awake"}', '{"status":"Dead"}'),
)
UNRELATED = {"printer/status": "ready", "backup/status": '{"state":"offline"}', "players/online": "0",
             "meter0/status": '{"sys":{}}', "tele/other/STATE": "{}", "zigbee2mqtt/group": '{"state":"ON"}'}


def retain(tap, messages):
    for topic, payload in messages.items():
        tap.publish(topic, payload.encode(), retain=True)


def await_states(world, place, states, group="g"):
    """Returns the rows by name."""
    rows = {}

    def is_listed():
        rows.clear()
        with contextlib.suppress(ConnectionError):
            rows.update((row["name"], row) for row in api.ask(place, f"/v1/groups/{group}/stations")[1]["stations"])
        return {name: row["state"] for name, row in rows.items()} == states

    world.wait(f"the states {states}", 20, is_listed)
    return rows


def start_watcher(world, *options, **how):
    agent = stored_agent(world, "a", "--leave-after", "0", *options, **how)
    world.wait("the subscriptions", 10,
               lambda: all(watch["subscribed"] for watch in ask(agent, "stations", "--watches")["watches"]))
    return agent


def start_recipe(world, group, text):
    file = world.dir / "actord.conf"
    file.write_text(text)
    return start_watcher(world, "--config", str(file), groups=(group,))


def stop(agent):
    agent.terminate()
    agent.wait(10)


@case(seconds=1)
def watch_table_is_current(_world):
    """The manual has the families of the program."""
    check(family_table.table(str(ACTORD)) + "\n" in PAGE.read_text(), "paste the output of family_table.py")


@case(seconds=10)
def watch_auto_lists_all_families(world):
    """The manual's command lists each living and dead device once, and nothing else."""
    world.start_broker()
    tap, port = world.tap("none"), free_port()
    states, families = {"mill-saw": "offline", "mill-belt": "online", "gauge": "asleep"}, {}
    retain(tap, {**UNRELATED, "homie/gauge/$state": "sleeping",
                 "spBv1.0/mill/NDEATH/saw": "\b\0", "spBv1.0/mill/NBIRTH/belt": "\b\0"})
    for family, name, topic, life, death in DEVICES:
        for digit, payload, state in (("1", life, "online"), ("0", death, "offline")):
            retain(tap, {topic.replace("%", digit): payload})
            states[name.replace("%", digit)], families[name.replace("%", digit)] = state, family
    command = manual.block("devices-auto").replace("mqtt://broker.example", world.url).replace("8080", str(port))
    agent = world.spawn("a", [str(ACTORD), *shlex.split(command)[1:]])
    rows = await_states(world, port, states, "default")
    check(all(rows[name]["tags"] == {"family": family} for name, family in families.items()), rows)
    retain(tap, {**UNRELATED, "zigbee2mqtt/bridge/state": "online"})
    await_states(world, port, {**states, "bridge": "online"}, "default")
    check(not agent.said("warning.*(watch|famil|ignored)"), agent.log)
    retain(tap, {"kettle1/status": "online"})
    world.wait("the warning", 10, lambda: agent.said("kettle1 is in the families tasmota and esphome"))


@case(seconds=6, timing=TOLERANT, long_lease=True)
def watch_auto_follows_a_bridge(world):
    """A real bridge leaves and returns, beside a family that has its own section."""
    world.start_broker()
    agent, tap = start_recipe(world, "home", manual.block("devices-families")), world.tap("$SYS/broker/connection/#")
    site = start_site(world)
    tap.publish("tele/plug/SENSOR", b"0")
    world.wait("the bridge's word", 10, lambda: tap.heard)
    name = tap.heard[0].topic.split("/")[3]
    await_states(world, agent.socket, {"plug": "online", name: "online"}, "home")
    site.kill()
    site.wait(10)
    await_states(world, agent.socket, {"plug": "online", name: "offline"}, "home")
    site.start()
    await_states(world, agent.socket, {"plug": "online", name: "online"}, "home")


@case(seconds=5, timing=TOLERANT, long_lease=True)
def watch_knows_the_usual_words(world):
    """Each word of the manual counts. Another payload is logged and shown, and an empty one removes the name."""
    world.start_broker()
    agent, tap = start_recipe(world, "gateways", manual.block("devices-topic")), world.tap("none")
    lines = re.findall(r"^\| (online|asleep|offline)[^|]* \|(.*)", PAGE.read_text(), re.MULTILINE)
    states = {word: state for state, line in lines for word in re.findall("`(.+?)`", line)}
    retain(tap, {f"home/{word}/LWT": word.title() for word in states} | {"home/odd/LWT": "Offline"})
    retain(tap, {"home/odd/LWT": "\x1b[2Jgone"})
    await_states(world, agent.socket, {**states, "odd": "online"}, "gateways")
    world.wait("the warning", 10, lambda: agent.said(r"\\x1b\[2Jgone' on home/odd/LWT.*`offline`"))
    check(ask(agent, "stations", "--watches")["watches"][0]["unknown"] == 1, "a word of the manual is unknown")
    row, count = ctl(agent, *manual.block("devices-watches").split()[1:]).stdout.split("\t"), str(len(states) + 1)
    check(row[:5] == ["home/+/LWT", "-", "yes", row[3], count] and row[6].startswith("home/odd/LWT: "), row)
    check(int(row[3]) > int(count), row)  # the broker also answers the requests that follow the wills
    retain(tap, {"home/odd/LWT": "", "home/dead/LWT": ""})
    del states["dead"]
    await_states(world, agent.socket, states, "gateways")


@case(seconds=5, timing=TOLERANT, long_lease=True)
def watch_takes_own_words(world):
    """The manual's sections for words, names and tags."""
    world.start_broker()
    agent, tap = start_recipe(world, "plant", manual.block("devices-own")), world.tap("none")
    retain(tap, {"tele/lamp/LWT": "Aktivní", "clients/car/connected": "0", "probes/soil/moisture": "0",
                 "sites/north/pump1/status": "up", "sites/south/pump1/status": "up", "frigate/available": "online"})
    states = dict.fromkeys(("lamp", "car", "soil", "north-pump1", "south-pump1", "frigate"), "online")
    await_states(world, agent.socket, states, "plant")
    retain(tap, {"probes/soil/LWT": "Offline", "tele/lamp/LWT": "Neaktivní", "clients/car/disconnected": "1",
                 "sites/south/pump1/status": "down"})
    states.update(dict.fromkeys(("lamp", "car", "south-pump1"), "offline"))
    rows = await_states(world, agent.socket, states, "plant")
    check(rows["south-pump1"]["tags"] == {"site": "south"} and not agent.said("warning.*watch "), (rows, agent.log))
    done = world.run("--check", "-t", world.url, "--watch", "sites/+/+/status")
    check(done.returncode != 0 and "hide a dead one" in done.stderr, done)


@case(seconds=5, timing=TOLERANT, long_lease=True)
def watch_takes_prefix_and_names(world):
    """The manual's sections follow a plug below a prefix, and ignore only the battery device's will."""
    world.start_broker()
    agent, tap = start_recipe(world, "home", manual.block("devices-families")), world.tap("none")
    topics = {"shellies/shellyht-1/online": "true", "shellyplusht-2/online": "true", "relay/online": "true",
              "shellies/shellyflood-3/online": "true", "House/Bath/tele/fan/LWT": "Online"}
    batteries = dict.fromkeys(("shellyht-1", "shellyplusht-2", "shellyflood-3"), "online")
    retain(tap, topics)
    await_states(world, agent.socket, {**batteries, "relay": "online", "fan": "online"}, "home")
    retain(tap, {topic: "false" if word == "true" else "Offline" for topic, word in topics.items()})
    await_states(world, agent.socket, {**batteries, "relay": "offline", "fan": "offline"}, "home")
    retain(tap, {"tele/fan/LWT": "Online", "tele/plug/LWT": "dead"})
    world.await_word(agent, "fan is below two prefixes")
    world.await_word(agent, "'dead' on tele/plug/LWT -> it does not count as a will")
    check("tele/plug/LWT: dead" in ctl(agent, "stations", "--watches").stdout, "the payload is not listed")
    retain(tap, {"tele/home/cellar/pump/LWT": "Online"})
    world.await_word(agent, "tele/home/cellar/pump/LWT is deeper than the family tasmota expects")


# A group's lines, and a part of their one warning, if they deserve one.
SLIPS = {
    'watch { family = shelly  names = "a*, b*" }': "is one item of the watch's `names`",
    'watch { family = shelly  names = { "a* b*" } }': "is one item of the watch's `names`",
    'watch { family = auto  names = "pump?" }': "match only themselves",
    'watch { topic = "a/+"  offline = "down,gone" }': "is one item of the watch's `offline`",
    'watch { topic = "a/+"  tag = "site=a, rack=b" }': "is one item of the watch's `tag`",
    'watch { family = zigbee2mqtt  names = "door*"  every = 600  wills = false }': "lets living devices expire",
    "stations = true  states = false": "states: false has no effect in group g",
    "summary = true  states = no": "states: false has no effect in group g",
    "watch { family = wled }  stations = false": "stations: false has no effect in group g",
    'watch { family = zigbee2mqtt  names = { "* door *", "Hall lamp*" }  tag = "site=Bath, left" }': None,
    """watch { topic = "a/+"  offline = { "Not connected", '{"a":0,"b":0}' } }""": None,
    "states = false  stations = false": None,
}


@case(seconds=2)
def watch_warns_of_lines_without_their_effect(world):
    """A line that cannot do what its author means gets one warning, and is still accepted."""
    file = world.dir / "actord.conf"
    for lines, words in SLIPS.items():
        file.write_text(f'transport = "mqtt://127.0.0.1:1"\ngroup g {{ {lines} }}\n')
        done = world.run("--check", "--config", str(file))
        warnings = [line for line in done.stderr.splitlines() if " warning: " in line]
        check(done.returncode == 0 and [words in line for line in warnings] == [True] * bool(words), (lines, done))


@case(seconds=15, timing=TOLERANT, long_lease=True)
def watch_narrowed_ends_its_timeouts(world):
    """A device that `names` no longer has does not expire, although its filter still has `every` for others."""
    world.start_broker()
    topic, section = Subscriber(world, stations=True), '{"family": "shelly", "every": 1, "names": "%s"}'
    agent = start_watcher(world, "--watch", "shelly", "--watch", section % "*", "--leave-after", "600")
    retain(topic.tap, {"x/online": "true"})
    topic.expect("join", "x", 20)
    stop(agent)
    start_watcher(world, "--watch", "shelly", "--watch", section % "y")
    retain(topic.tap, {"x/online": "true", "y/online": "true"})
    topic.expect("join", "y", 20)
    topic.expect("leave", "y", 30)


@case(seconds=70, timing=DEFAULTS, slack=0.05)
def watch_auto_warns_of_an_empty_list(world):
    """An unrelated message is no device. An agent that has found one does not warn."""
    world.start_broker()
    retain(world.tap("none"), {"printer/status": "ready", "House/tele/fan/LWT": "Online"})
    finder = stored_agent(world, "b", "--watch", "auto", "--watch", '{"family": "tasmota", "prefix": "House"}')
    await_states(world, finder.socket, {"fan": "online"})
    agent = start_watcher(world, "--watch", "auto")
    world.wait("the warning", 90, lambda: agent.said("has found no device.*`prefix`"))
    check(not finder.said("has found no device"), finder.log)


@case(seconds=5, timing=TOLERANT, long_lease=True)
def watch_pairs_sparkplug_deaths(world):
    """The will of a node's former connection is ignored, and that of the present one counts."""
    world.start_broker()
    agent, tap = start_watcher(world, "--watch", "sparkplug-b"), world.tap("none")
    for node, death in (("late", 0), ("dead", 1)):
        for kind, bd_seq in (("NBIRTH", 0), ("NBIRTH", 1), ("NDEATH", death)):
            tap.publish(f"spBv1.0/g/{kind}/{node}", b"\x12\x09\x0a\x05bdSeq\x58" + bytes([bd_seq]))
    await_states(world, agent.socket, {"g-late": "online", "g-dead": "offline"})


@case(seconds=5, timing=TOLERANT, long_lease=True)
def watch_takes_births_of_up_to_1_mib(world):
    """A large birth counts, and a larger one does not arrive. Many of them do not stay in memory."""
    world.start_broker()
    agent, tap = start_watcher(world, "--watch", "sparkplug-b"), world.tap("none")
    tap.publish("spBv1.0/g/NBIRTH/huge", bytes(MIB))
    tap.publish("spBv1.0/g/NBIRTH/large", bytes(MIB - 100))
    await_states(world, agent.socket, {"g-large": "online"})

    # The agent cannot read these before the last one is sent.
    agent.freeze()
    tap.publish("spBv1.0/g/NBIRTH/large", *[bytes(MIB - 100)] * 40)
    tap.publish("spBv1.0/g/NDEATH/large", b"\b\0")
    agent.thaw()
    await_states(world, agent.socket, {"g-large": "offline"})
    check(not agent.said("faster than"), "the births have filled the queue")


class Unretained(Proxy):
    """Makes mosquitto send no retained messages to the wildcards of Zigbee2MQTT."""

    def forward(self, pair, source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(re.sub(rb"(?s)(?<=\+/availability).", lambda at: bytes([at[0][0] | NO_RETAINED]), data))
        pair.close()


@case(seconds=10, timing=TOLERANT, long_lease=True)
def watch_asks_for_withheld_words(world):
    """Deaths during the agent's restart are found, although a wildcard gets no retained message."""
    world.start_broker()
    proxy, topic = Unretained(world.broker.port), Subscriber(world, stations=True)
    world.stack.callback(proxy.close)
    topics = {f"a-b-{number}": f"zigbee2mqtt/a-b/{number}/availability" for number in range(20)}
    agent = start_watcher(world, "--watch", "zigbee2mqtt", url=proxy.url)
    retain(topic.tap, dict.fromkeys(topics.values(), "online"))
    topic.expect("join", topics, 20)
    stop(agent)
    del topics["a-b-7"]
    retain(topic.tap, dict.fromkeys(topics.values(), "offline"))
    agent = start_watcher(world, "--watch", "zigbee2mqtt", url=proxy.url)
    topic.expect("leave", topics, 20)
    world.wait("the warning", 10, lambda: agent.said("has not received the retained message"))


@case(seconds=12, timing=TOLERANT, long_lease=True)
def watch_removed_ends_its_timeouts(world):
    """A device whose readings are no longer watched does not expire, unlike one with another watch's timeout."""
    world.start_broker()
    topic = Subscriber(world, stations=True)
    kept = ("--watch", "esphome", "--watch", '{"topic": "+/new", "every": 2}')
    agent = start_watcher(world, *kept, "--watch", '{"topic": "+/old", "every": 1}', "--leave-after", "600")
    retain(topic.tap, {"x/old": "5", "x/status": "online"})
    topic.expect("join", "x", 20)
    stop(agent)
    start_watcher(world, *kept)
    retain(topic.tap, {"x/status": "online", "y/status": "online"})
    topic.expect("join", "y", 20)
    retain(topic.tap, {"y/new": "5", "y/status": "hello"})
    topic.expect("leave", "y", 30)


@case(seconds=12, timing=TOLERANT, long_lease=True)
def watch_outlasts_disconnections(world):
    """A broker disconnects for a device's full topic, and once for a filter that it has granted. Deaths still count."""
    world.start_broker()
    relay, topic, filters = PolicyRelay(world), Subscriber(world, stations=True), []
    agent = start_watcher(world, "--watch", "auto")
    for name in "xy":
        topic.tap.publish(f"{name}/status", b"online")
    topic.expect("join", "xy", 20)
    stop(agent)

    def policy(_connection, kind, name):
        if kind != SUBSCRIBE:
            return PASS
        filters.append(name)
        return CLOSE if name == "x/status" or (name == "+/status" and filters.count(name) == 2) else PASS

    relay.policy = policy
    agent = stored_agent(world, "a", "--leave-after", "0", "--watch", "auto", url=relay.url)
    world.wait("the filter's return", 40, lambda: filters.count("+/status") == 3)
    world.await_word(agent, "allow the full topics")
    retain(topic.tap, {"y/status": "offline"})
    topic.expect("leave", "y", 20)
    check(filters.count("x/status") == 1, f"the agent provokes the broker again: {filters}")


@case(seconds=15, timing=TOLERANT, long_lease=True)
def watch_auto_gets_past_denied_filters(world):
    """A broker disconnects for each family but one, with or without a refusal. Each filter is tried only once."""
    world.start_broker()
    relay, denied = PolicyRelay(world), []

    def policy(_connection, kind, name):
        if kind != SUBSCRIBE or name.startswith(("actor/", "wled/")):
            return PASS
        denied.append(name)
        return CLOSE if len(denied) % 2 else REFUSE_AND_CLOSE

    relay.policy = policy
    retain(world.tap("none"), {"wled/stairs/status": "online"})
    agent = stored_agent(world, "a", "--watch", "auto", url=relay.url)
    await_states(world, agent.socket, {"stairs": "online"})
    filters = {watch["topic"] for watch in ask(agent, "stations", "--watches")["watches"]} - {"wled/+/status"}
    world.wait("a request for each filter", 10, lambda: filters == set(denied))
    check(len(denied) == len(filters) and not agent.said("backing off"), f"{denied}, {agent.log}")


def await_stored(world, name, text):
    world.wait(f"{text} in the journal of {name}", 10,
               lambda: any(text in file.read_bytes() for file in world.dir.glob(f"{name}/*.journal/*")))


@case(seconds=25, timing=TOLERANT, long_lease=True)
def watch_ignores_a_stale_online(world):
    """Wills that are not retained stay valid after a crash, and for an agent that has not heard them."""
    world.start_broker()
    watches = "--watch", "esphome", "--watch", '{"topic": "hub", "name": "y"}'
    topic, agent = Subscriber(world, stations=True), start_watcher(world, *watches)
    retain(topic.tap, {"x/status": "online", "hub": "online"})
    topic.expect("join", "xy", 20)
    for name, state_topic in ("x", "x/status"), ("y", "hub"):
        topic.tap.publish(state_topic, b"offline")
        topic.expect("leave", name, 20)
        await_stored(world, "a", f'"topic":"{state_topic}","stale":true'.encode())
    agent.kill()
    agent.wait(10)
    agent = start_watcher(world, *watches)
    retain(topic.tap, {"p/status": "online"})
    topic.expect("join", "p", 20)
    other = stored_agent(world, "b", "--leave-after", "0", *watches)
    await_states(world, other.socket, {"x": "offline", "y": "offline", "p": "online"})
    stop(agent)
    retain(topic.tap, {"q/status": "online"})
    topic.expect("join", "q", 20)
    retain(topic.tap, {"x/status": "online"})
    topic.expect("join", "x", 20)


@case(seconds=15, timing=TOLERANT, long_lease=True)
def watch_stops_will_checks_that_disconnect(world):
    """A broker refuses one check of a will, and disconnects for the next. Only that watch's checks then end."""
    world.start_broker()
    relay, topic, filters = PolicyRelay(world), Subscriber(world, stations=True), []

    def policy(_connection, kind, name):
        if kind != SUBSCRIBE:
            return PASS
        filters.append(name)
        return {"w/status": REFUSE, "x/status": CLOSE, "y/status": CLOSE}.get(name, PASS)

    relay.policy = policy
    agent = start_watcher(world, "--watch", "esphome", "--watch", "wled", url=relay.url)
    retain(topic.tap, dict.fromkeys(("w/status", "x/status", "y/status", "wled/z/status"), "online"))
    topic.expect("join", "wxyz", 20)
    topic.tap.publish("w/status", b"offline")
    world.await_word(agent, "may report that dead device as back")
    topic.tap.publish("x/status", b"offline")
    world.await_word(agent, "no longer checked")
    topic.tap.publish("p/status", b"online", retain=True)
    await_states(world, agent.socket, dict.fromkeys("pwxyz", "online"))
    for state_topic in "y/status", "wled/z/status":
        topic.tap.publish(state_topic, b"offline")
    await_stored(world, "a", b'"topic":"wled/z/status","stale":true')
    await_states(world, agent.socket, dict.fromkeys("pwx", "online") | dict.fromkeys("yz", "offline"))
    check("y/status" not in filters, f"the agent provokes the broker again: {filters}")


@case(seconds=140, timing=DEFAULTS, slack=0.2)
def watch_lists_a_cleared_device_at_its_death(world):
    """A will lists a name again whose topic was cleared long before, also after a restart. An early will does not."""
    world.start_broker()
    topic, agent = Subscriber(world, stations=True), start_watcher(world, "--watch", "esphome")
    for kind, payload in ("join", "online"), ("leave", ""):
        retain(topic.tap, {"x/status": payload, "y/status": payload})
        topic.expect(kind, "xy", 30)
    retain(topic.tap, {"y/status": "offline"})
    wait_until(now() + 121)
    stop(agent)
    agent = start_watcher(world, "--watch", "esphome")
    retain(topic.tap, {"x/status": "offline"})
    check(topic.expect("leave", "x", 30)[0]["reason"] == "lost", "the leave has another reason")
    await_states(world, agent.socket, {"x": "offline"})


@case(seconds=30, timing=TOLERANT, long_lease=True)
def watch_with_a_longer_period_extends_the_timeout(world):
    """A reload gives one device a longer `every`, and that device outlasts the other without a message."""
    world.start_broker()
    topic, section = Subscriber(world, stations=True), 'watch { topic = "s/+/#"  every = 3 }'
    agent = start_recipe(world, "g", f"group g {{ {section} }}")
    for name in "xy":
        topic.tap.publish(f"s/{name}/t", b"5")
    topic.expect("join", "xy", 20)
    longer = 'watch { topic = "s/+/t"  names = "x"  every = 9 }'
    (world.dir / "actord.conf").write_text(f"group g {{ {section}  {longer} }}")
    check(ctl(agent, "reload").returncode == 0, "the reload has failed")
    topic.expect("leave", "y", 30)
    left = now()
    topic.expect("leave", "x", 60)
    check(now() - left > 9, "the device has left by the old period")


@case(seconds=15, timing=TOLERANT, long_lease=True)
def watch_with_another_filter_keeps_the_timeout(world):
    """A reload changes a filter, and its device does not get the long `every` of an unrelated watch."""
    world.start_broker()
    config = 'group g { watch { topic = "%s"  every = 3 }  watch { topic = "daily/+/t"  every = 86400 } }'
    topic, agent = Subscriber(world, stations=True), start_recipe(world, "g", config % "s/+/#")
    topic.tap.publish("s/x/t", b"5")
    topic.expect("join", "x", 20)
    (world.dir / "actord.conf").write_text(config % "s/+/t")
    check(ctl(agent, "reload").returncode == 0, "the reload has failed")
    topic.expect("leave", "x", 30)
