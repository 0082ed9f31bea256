# SPDX-License-Identifier: MIT
"""One alarm for each cause: the rules AL15 and AL16 with real agents, at the default times except on Serf."""

import manual
from case_serf import start_agents
from case_udp import start_lan
from cases import SERF, case
from clock import check, now, require_virtual_clock, wait_until
from ctl import ctl
from follow_program import start_observer
from sites import ALERT_INTERVAL, ALERT_WAIT, AT_ONCE, GATHER, STATION_LEAVE_AFTER, Sites, labels
from subscriber import Subscriber
from world import DEFAULTS, STEADY, World

IDLE = 60  # for this long, a healthy group must cause no message
SOON = ALERT_WAIT + AT_ONCE
SPREAD = ALERT_WAIT + 15  # between the wills of a site, so that each would be an alarm of its own
SWEEP = 7  # mosquitto looks for expired keepalives only this often


def on_broker(world: World) -> Sites:
    require_virtual_clock()
    world.start_broker()
    return Sites(world, section="stations = true\n")


def add_gateway(sites: Sites, settings: str = "") -> None:
    """Behind `gw` are the host `till` and the station `pump`, and behind `till` is the station `scale`."""
    sites.add("gw", labels(site="east") + settings)
    sites.add("till", labels(site="east", via="gw"))
    sites.connect("pump", site="east", via="gw")
    sites.connect("scale", site="east", via="till")
    sites.expect_silence(now() + IDLE)


@case(seconds=5, timing=DEFAULTS, slack=0.05)
def dead_site_is_one_alarm(world: World) -> None:
    """The wills of a site come further apart than `alert-wait`. A host that dies beside living ones does not wait."""
    sites = on_broker(world)
    for name in "abcd":
        sites.add(name, labels(site="north"))
    sites.connect("pump", site="north")
    sites.expect_silence(now() + IDLE)

    sites.expect_alarm("New: d.", by=sites.send_wills("d") + SOON)

    sites.cut("a", "b", "c")
    first = sites.send_wills("a", "b", "pump", "c", pause=SPREAD)
    due = first + GATHER + AT_ONCE
    alarm = sites.expect_alarm("New: all 5 with site=north.", by=due, alone_until=due + GATHER)
    check(sorted(alarm["gone"]) == ["a", "b", "c", "pump"], alarm)


@case(seconds=5, timing=DEFAULTS, slack=0.05)
def critical_names_do_not_wait_for_their_site(world: World) -> None:
    """A host and a station with a short `keepalive` are told after `alert-wait`, although their sites are silent."""
    sites = on_broker(world)
    sites.add("db", labels(site="north") + "keepalive = 30")
    sites.add("desk", labels(site="north"))
    sites.add("till", labels(site="south"))
    options = "--profile=quiet", "--keepalive=30", "--tag=site=south"
    sites.hosts["pump"] = world.node("pump", *options)
    sites.expect_silence(now() + IDLE)

    sites.cut("till", "pump")
    sites.expect_alarm("New: pump.", by=sites.send_wills("pump") + STATION_LEAVE_AFTER + SOON)
    sites.expect_alarm("New: till.", by=sites.send_wills("till") + SOON)

    sites.cut("db", "desk")
    sites.expect_alarm("New: db.", by=sites.send_wills("db") + SOON)


@case(seconds=5, timing=DEFAULTS, slack=0.05)
def gateway_stands_for_those_behind_it(world: World) -> None:
    """A chain of gateways is one alarm. A station that does not return with them is told within the gather time."""
    sites = on_broker(world)
    add_gateway(sites)

    sites.cut("gw", "till")
    first = sites.send_wills("pump", "till", "gw", "scale", pause=SPREAD)
    due = first + STATION_LEAVE_AFTER + GATHER + AT_ONCE
    sites.expect_alarm("New: gw (3 behind it).", by=due, alone_until=due + 2 * GATHER)

    returned = now()
    sites.boot("gw")
    wait_until(returned + GATHER / 2)
    sites.boot("till")
    sites.connect("scale")
    alarm = sites.expect_alarm("New: pump.", by=returned + GATHER + AT_ONCE, alone_until=returned + 2 * GATHER)
    check(alarm["names"] == ["pump"], alarm)


@case(seconds=5, timing=DEFAULTS, slack=0.05)
def sleeping_gateway_hides_only_its_site(world: World) -> None:
    """A gateway reboots within its `away`. A message about another host does not list its site, then or afterwards."""
    sites = on_broker(world)
    sites.add("other", labels(site="west"))
    add_gateway(sites, "away = 15m")

    sites.stop("gw")
    sites.cut("till")
    sites.send_wills("till", "pump", "scale", pause=SPREAD)
    sites.expect_silence(now() + GATHER)
    alarm = sites.expect_alarm("New: other.", by=sites.send_wills("other") + SOON)
    check(alarm["gone"] == ["other"], alarm)

    sites.boot("gw")
    sites.boot("till")
    sites.connect("pump")
    sites.connect("scale")
    sites.expect_silence(now() + ALERT_INTERVAL + GATHER)


@case(seconds=5, timing=DEFAULTS, slack=0.05)
def via_changes_no_event(world: World) -> None:
    """Two sites fail and return together, and only one has the label `via`. The topic has the same events of both."""
    sites = on_broker(world)
    for site, via in ("east", {"via": "east-gw"}), ("west", {}):
        sites.add(f"{site}-gw", labels(site=site))
        sites.add(f"{site}-till", labels(site=site, **via))
        sites.connect(f"{site}-pump", site=site, **via)
    sites.expect_silence(now() + IDLE)
    topics = Subscriber(world), Subscriber(world, stations=True)

    sites.cut("east-gw", "east-till", "west-gw", "west-till")
    for name in "gw", "till", "pump":
        wait_until(sites.send_wills(f"east-{name}", f"west-{name}") + SPREAD)
    for name in "east-gw", "west-gw", "east-till", "west-till":
        sites.boot(name)
    for name in "east-pump", "west-pump":
        sites.connect(name)
    wait_until(now() + GATHER + SOON)

    # The hosts boot together, so only each one's own events have a fixed order.
    events = sorted((event for topic in topics for event in topic.collect()), key=lambda event: event["member"])
    east, west = ([event for event in events if event["member"].startswith(site)] for site in ("east", "west"))
    check(len(east) == len(west) == 6, events)
    for ours, theirs in zip(east, west, strict=True):
        check(ours["member"].replace("east", "west") == theirs["member"], (ours, theirs))
        check(ours.keys() == theirs.keys(), (ours, theirs))
        check((ours["event"], ours.get("reason")) == (theirs["event"], theirs.get("reason")), (ours, theirs))
        check(ours["event"] == "join" or abs(ours["mono"] - theirs["mono"]) < AT_ONCE, (ours, theirs))


@case(seconds=5, timing=DEFAULTS, slack=0.05)
def programs_get_no_question_for_neighbours(world: World) -> None:
    """A program's callback `told` gets the application's message, but neither the question nor the answer."""
    sites = on_broker(world)
    for name in "ab":
        sites.add(name, labels(site="north"))
    sites.expect_silence(now() + IDLE)
    program = start_observer(world, "program", "minimal", "told")
    sites.expect_silence(now() + IDLE)

    # The alarm is on time only if `b` has answered.
    sites.expect_alarm("New: a.", by=sites.send_wills("a") + SOON)
    check(ctl(sites.hosts["b"], "tell", '"hello"').returncode == 0, "the message is refused")
    world.await_word(program, "told b .*hello")
    # The agents' receipts and rows are ordinary messages.
    payloads = [line.split(" ", 2)[2] for line in program.log if line.startswith("told ")]
    check([text for text in payloads if not text.startswith(("alert!", "rows:"))] == ['json:"hello"'], payloads)


@case(seconds=10, timing=DEFAULTS, slack=0.05)
def site_of_the_manual(world: World) -> None:
    """In the site of doc/alerts.md, a power cut is an alarm, unlike the gateway's reboot or the flaky host's break."""
    sites = on_broker(world)
    sites.add("gw1", manual.block("alert-gateway"))
    sites.add("till1", manual.block("alert-behind"))
    sites.add("kiosk1", manual.block("alert-flaky"))
    sites.add("db1", manual.block("alert-critical"))
    sites.expect_silence(now() + IDLE)

    sites.expect_silence(sites.send_wills("kiosk1") + 9 * 60)
    sites.boot("kiosk1")
    sites.expect_silence(now() + IDLE)

    sites.stop("gw1")
    sites.expect_silence(sites.cut("till1", "kiosk1") + 5 * 60)
    sites.boot("gw1")
    for name in "till1", "kiosk1":
        sites.hosts[name].thaw()
    sites.expect_silence(now() + ALERT_INTERVAL + GATHER)

    lost = sites.cut("gw1", "till1", "kiosk1", "db1")
    sites.expect_alarm("New: db1.", by=lost + 75 + SWEEP)
    sites.expect_alarm(manual.block("alert-site-message").strip(), by=lost + 210 + SWEEP, alone_until=lost + 15 * 60)


def ask_a_neighbour_and_lose_a_gateway(sites: Sites, wait: float = ALERT_WAIT) -> None:
    """The hosts stop gracefully, because only that is a leave at once on every transport."""
    for name in "ab":
        sites.add(name, labels(site="north"))
    sites.add("gw", labels(site="east"))
    sites.add("till", labels(site="east", via="gw"))
    sites.expect_silence(now() + 2 * wait)

    sites.cut("b")
    sites.expect_silence(sites.stop("a") + 2 * wait)
    sites.expect_alarm("New: a.", by=sites.hosts["b"].thaw() + wait)

    sites.stop("gw")
    sites.expect_alarm("New: gw (1 behind it).", by=sites.stop("till") + 2 * wait)
    returned = now()
    sites.boot("gw")
    sites.expect_alarm("New: till.", by=returned + 7 * wait)


@case(seconds=5, timing=DEFAULTS, slack=0.05)
def sites_with_a_key(world: World) -> None:
    """An alarm waits for a neighbour's answer, and a gateway stands for the host behind it."""
    key = world.dir / "key"
    key.touch(0o600)
    key.write_text("7" * 64 + "\n")
    require_virtual_clock()
    world.start_broker()
    ask_a_neighbour_and_lose_a_gateway(Sites(world, f'profile = minimal\nkey-file = "{key}"\n'))


@case(seconds=5, timing=DEFAULTS, partitioned=True, slack=0.05)
def sites_on_udp(world: World) -> None:
    """An alarm waits for a neighbour's answer, and a gateway stands for the host behind it."""
    require_virtual_clock()
    start_lan(world, ["hq", "a", "b", "gw", "till"])
    ask_a_neighbour_and_lose_a_gateway(Sites(world))


@case(seconds=90, timing=STEADY, partitioned=True, real_clock=SERF)
def sites_on_serf(world: World) -> None:
    """An alarm waits for a neighbour's answer, and a gateway stands for the host behind it."""
    start_agents(world, ["hq", "a", "b", "gw", "till"])
    wait = 5
    ask_a_neighbour_and_lose_a_gateway(Sites(world, section=f"alert-wait = {wait}\n"), wait)
