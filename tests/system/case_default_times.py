# SPDX-License-Identifier: MIT
"""The manual's members and fleet at the default times, held to the times that the manual gives.

Only the virtual clock makes these cases short. In the environment, FLEET_HOURS is the length of `fleet_over_hours`,
and ALERT_HOURS that of `alerts_at_default_times`."""

import os
import random
import re

import api
import manual
from case_presence_pages import make_hosts
from cases import case
from clock import check, now, require_virtual_clock, wait_until
from ctl import ask, await_socket, ctl
from processes import ACTORD, ROOT
from station_reports import report
from subscriber import Subscriber, stored_agent
from webhook_server import Webhook
from world import DEFAULTS, World

MINUTE, HOUR = 60, 3600
HOURS, ALERT_HOURS = int(os.environ.get("FLEET_HOURS", "2")), int(os.environ.get("ALERT_HOURS", "1"))
AT_ONCE = 2
SWEEP = 7  # mosquitto looks for expired keepalives only this often
LEAVE_AFTER, ALERT_WAIT, ALERT_INTERVAL = 30, 30, 6 * MINUTE
ASKING = 43  # doc/alerts.md: an agent that did not send the last message first asks the others


def start(host):
    """The agent as its unit starts it, and with its events for the referee."""
    state, conf = host.dir / "var/lib/actord", host.dir / "etc/actord/actord.conf"
    options = ["-c", conf, "--name", host.name, "--listen", host.socket, "--events"]
    host.agent = host.world.spawn(host.name, ["env", f"STATE_DIRECTORY={state}", ACTORD, *options])
    host.agent.socket = host.socket
    await_socket(host.world, host.socket)


def stop(host):
    host.agent.terminate()
    check(host.agent.wait(10) == 0, f"{host.name} has not stopped in order")


def expect_within(subscriber, kind, hosts, since, earliest, latest):
    """These events and no others, in that span of seconds."""
    wait_until(since + earliest)
    if earliest:
        subscriber.expect_nothing()
    events = subscriber.expect(kind, [host.name for host in hosts], latest)
    check(now() - since <= latest, f"the {kind} took {now() - since:.1f} s, and the manual allows {latest} s")
    return events


def time_after_broker_restart(profile):
    page = (ROOT / "doc/how-it-works.md").read_text()
    found = re.search(r"down \| defaults \| (?P<defaults>\d+) s after.*\n\| \| `minimal` \| (?P<minimal>\d+) s", page)
    return int(found[profile])


def play_members(world, profile, keepalive, *blocks, when_running=""):
    require_virtual_clock()
    world.start_broker()
    topic = Subscriber(world, group="office")
    hosts = make_hosts(world, Webhook(world), "h1", "h2", "h3", "h4", "h5")
    for host in hosts:
        host.run("".join(map(manual.block, blocks)))
        start(host)
    topic.expect("join", [host.name for host in hosts], 30)
    if when_running:
        for host in hosts:
            host.run(when_running)
    wait_until(now() + MINUTE)
    _, stopped, crashed, unplugged, unnoticed = hosts

    for host, fault, latest, reasons in (
        (stopped, stopped.agent.terminate, AT_ONCE, {"left"}),
        (crashed, crashed.agent.kill, AT_ONCE, {"lost"}),
        (unplugged, unplugged.agent.freeze, 1.5 * keepalive + SWEEP, {"lost", "expired"}),
    ):
        (leave,) = expect_within(topic, "leave", [host], fault(), 0, latest)
        check(leave["reason"] in reasons, leave)
        wait_until(now() + MINUTE)
        host.agent.remove()
        start(host)
        topic.expect("join", [host.name], 30)
        wait_until(now() + MINUTE)

    with topic.broker_restart([host.agent for host in hosts[:-1]], keepalive):
        unnoticed.agent.kill()
    (leave,) = expect_within(topic, "leave", [unnoticed], now(), 0, time_after_broker_restart(profile))
    check(leave["reason"] == "expired", leave)
    wait_until(now() + 3 * MINUTE)
    # doc/events.md: the dead agent may have published leaves, so the joins of the living may be repeated.
    later = {(event["event"], event["member"]) for event in topic.collect()}
    check(later <= {("join", host.name) for host in hosts[:-1]}, f"the topic also has {later}")
    world.note(f"{len(topic.collect())} joins repeated")
    return hosts[:-1]


@case(seconds=60, timing=DEFAULTS, slack=0.05)
def members_at_default_times(world: World) -> None:
    """Five members of doc/beacons.md: a stop, a crash, a loss of power, and a death during the broker's restart."""
    play_members(world, "defaults", 5, "beacons-start")


@case(seconds=60, timing=DEFAULTS, slack=0.05)
def minimal_members_at_default_times(world: World) -> None:
    """The same under the profile `minimal`."""
    play_members(world, "minimal", 120, "beacons-start", "beacons-minimal")


@case(seconds=60, timing=DEFAULTS, slack=0.05)
def members_with_a_long_cycle_at_default_times(world: World) -> None:
    """The same times hold after a running `minimal` group has got the longer cycle of doc/beacons.md."""
    blocks = ("beacons-start", "beacons-minimal")
    for host in play_members(world, "minimal", 120, *blocks, when_running=manual.block("beacons-cycle")):
        parameters = api.ask(host.socket, "/v1/groups/office")[1]["parameters"]
        check(parameters["cycle"] == 30, f"{host.name} has {parameters}")


class Fleet:
    """doc/fleet.md, with three stations at the site south and one at another. Each step accounts for all events."""

    def __init__(self, world):
        world.start_broker()
        self.world, self.phone, self.read = world, Webhook(world), 0
        self.topic = Subscriber(world, stations=True, group="field")
        self.agents = make_hosts(world, self.phone, "agent1", "agent2")
        self.stations = make_hosts(world, self.phone, "pump1", "pump2", "pump3", "pump4")
        for host in self.agents:
            host.run(manual.block("fleet-agent"))
            start(host)
            host.run(manual.block("fleet-phone"))
        for host, site in zip(self.stations, ("south", "south", "south", "north"), strict=True):
            host.run(manual.block("fleet-station").replace("pump1", host.name).replace("south", site))
            start(host)
        self.topic.expect("join", [host.name for host in self.stations], 30)
        self.await_message("field: ", 2 * MINUTE)

    def messages(self):
        return [body for body in self.phone.taken[self.read :] if "test" not in body]

    def await_message(self, text, latest):
        """Returns the messages since the last call, of which the last has the text."""
        since = now()
        self.world.wait(f'message with "{text}"', latest, lambda: any(text in m["text"] for m in self.messages()[-1:]))
        check(now() - since <= latest, f'"{text}" took {now() - since:.0f} s, and the manual allows {latest} s')
        messages, self.read = self.messages(), len(self.phone.taken)
        return messages

    def rest_until(self, moment):
        """A healthy fleet is silent, and both agents say that it is healthy."""
        check(now() < moment, f"the step has taken {now() - moment:.0f} s more than its share of the hour")
        wait_until(moment)
        self.topic.expect_nothing()
        check(not self.messages(), f"the phone got {self.messages()}")
        for host in self.agents:
            counts = ask(host.agent, "stations")["counts"]
            check(counts["online"] == len(self.stations) and not counts["offline"], f"{host.name} counts {counts}")
            verdict = ctl(host.agent, "check")
            check(verdict.returncode == 0, f"{host.name}: {verdict.stdout}")

    def restart_agents(self):
        for host in self.agents:
            stop(host)
            start(host)
            wait_until(now() + MINUTE)

    def lose_broker(self):
        """The agents say that they cannot tell, and then that all are there. Nobody is called missing."""
        with self.topic.broker_restart([host.agent for host in self.agents]):
            wait_until(now() + 3 * MINUTE)
        messages = self.await_message("all 6 are there", ALERT_INTERVAL + ASKING)
        check(messages[0].get("blind") and not any(message["missing"] for message in messages), messages)

    def bring_back(self, hosts, since, noticing):
        for host in hosts:
            host.agent.remove()
            start(host)
        for join in expect_within(self.topic, "join", hosts, now(), 0, 10):
            check(abs(join["absent"] - (now() - since)) <= noticing, f"away for {now() - since:.0f} s: {join}")
            check(join["cause"] == "restarted", join)
        self.await_message("all 6 are there", ALERT_INTERVAL + ASKING)

    def crash_station(self):
        host = self.stations[-1]
        since = host.agent.kill()
        (leave,) = expect_within(self.topic, "leave", [host], since, LEAVE_AFTER - 1, LEAVE_AFTER + AT_ONCE)
        check(leave["reason"] == "lost", leave)
        messages = self.await_message("1 of 6 is missing. New: pump4.", ALERT_WAIT + ASKING)
        check(len(messages) == 1, messages)
        self.bring_back([host], since, AT_ONCE)

    def cut_power(self):
        site, since = self.stations[:3], now()
        for host in site:
            host.agent.freeze()
        expect_within(self.topic, "leave", site, since, LEAVE_AFTER, 1.5 * 120 + SWEEP + LEAVE_AFTER)
        self.await_message("3 of 6 are missing", ALERT_WAIT + ASKING)
        self.bring_back(site, since, 1.5 * 120 + SWEEP)


@case(seconds=300, timing=DEFAULTS, slack=0.1, cpu_limit=150 * HOURS)
def fleet_over_hours(world: World) -> None:
    """Every two hours: the agents restart, the broker is away, a station crashes, and a site loses power."""
    require_virtual_clock()
    begin, fleet = now(), Fleet(world)
    steps = (fleet.restart_agents, fleet.crash_station, fleet.lose_broker, fleet.cut_power)
    for number in range(2 * HOURS):
        fleet.rest_until(begin + number * HOUR / 2 + 8 * MINUTE)
        steps[number % len(steps)]()
    fleet.rest_until(begin + HOURS * HOUR)
    world.note(f"{len(fleet.phone.taken)} messages")


def plan_day(dice, sites):
    """Returns (seconds, name, whether it works from then on). pump0 flaps, pump1 dies, and the site s7 loses power."""
    changes, at = [], MINUTE
    while at < ALERT_HOURS * HOUR - 40 * MINUTE:
        lasts = dice.uniform(60, 210) + LEAVE_AFTER
        changes += [(at, "pump0", False), (at + lasts, "pump0", True)]
        at += lasts + dice.uniform(90, 240)
    cut = ALERT_HOURS * HOUR / 3
    # The wills spread over a keepalive. A pause longer than alert-wait would split the alarm, by rule AL8.
    for number, name in enumerate(name for name, site in sites.items() if site == "s7"):
        will = cut + (number + dice.random()) * 120 / 25
        changes += [(will, name, False), (cut + 20 * MINUTE + dice.uniform(0, 60), name, True)]
    return [*changes, (cut + 3 * MINUTE, "pump1", False)]


@case(seconds=120, timing=DEFAULTS, slack=0.3, cpu_limit=100 * ALERT_HOURS)
def alerts_at_default_times(world: World) -> None:
    """Of 200 emulated stations, one flaps. A site's failure is one message, and a death just after it another."""
    require_virtual_clock()
    world.start_broker()
    phone, topic = Webhook(world), Subscriber(world, stations=True)
    for name in "ab":
        stored_agent(world, name, "--stations", "--events=false", f"--on=alert={phone.url}")
    world.wait("the first message", 2 * MINUTE, lambda: phone.taken)
    sites = {f"pump{number}": f"s{number // 25}" for number in range(200)}
    begin = now()
    for at, name, works in sorted([(0, name, True) for name in sites] + plan_day(random.Random(1), sites)):
        wait_until(begin + at)
        alive = {"for": 2 * ALERT_HOURS * HOUR, "tags": {"site": sites[name]}}
        report(topic.tap, name, **(alive if works else {"gone": "lost"}))
    wait_until(begin + ALERT_HOURS * HOUR)

    def told_after(names):
        left = min(event["mono"] for event in topic.collect() if event["event"] == "leave" and event["member"] in names)
        (message,) = (body for body in phone.taken if names & set(body["gone"]))
        return message, message["mono"] - left

    texts = [body["text"] for body in phone.taken]
    alarm, site_seconds = told_after({name for name, site in sites.items() if site == "s7"})
    check("New: all 25 with site=s7" in alarm["text"] and site_seconds <= 3 * MINUTE, f"{site_seconds:.0f} s: {texts}")
    death, seconds = told_after({"pump1"})
    check(0 < death["mono"] - alarm["mono"] < 2 * MINUTE and seconds <= 45, f"{seconds:.0f} s: {texts}")
    check(sum("Back: all 25 with site=s7 after " in text for text in texts) == 1, texts)
    check(sum("Keeps leaving: pump0" in text for text in texts) == 1 and len(texts) <= 10, texts)
    check(phone.taken[-1]["names"] == ["pump1"], texts)
    world.note(f"{len(texts)} messages; the site after {site_seconds:.0f} s, and the death after {seconds:.0f} s")


class Office:
    """A `minimal` group of doc/beacons.md with a webhook, to which `monitor` has sent the first message."""

    def __init__(self, world, **settings):
        """Each keyword is a further host, with the lines that go to the top of its file."""
        require_virtual_clock()
        world.start_broker()
        self.webhook = Webhook(world)
        self.monitor, *self.hosts = make_hosts(world, self.webhook, "monitor", *settings)
        self.add(self.monitor)
        self.read = world.wait("the first message", 3 * MINUTE, lambda: len(self.webhook.taken))
        for host in self.hosts:
            self.add(host)
        wait_until(now() + MINUTE)

        for host in self.hosts:
            file = host.dir / "etc/actord/actord.conf"
            file.write_text(settings[host.name] + file.read_text())
            asked = now()
            if ask(host.agent, "reload")["result"] == "restarting":
                host.agent.left_at.append(asked)
        self.expect_alarms_until(now() + 2 * MINUTE)

    @staticmethod
    def add(host):
        host.run(manual.block("beacons-start") + manual.block("beacons-minimal"))
        host.write("etc/actord/actord.conf", manual.block("alert-phone"))
        start(host)

    def expect_alarms_until(self, time, *hosts):
        """The webhook gets one alarm for each of these hosts, and nothing else."""
        wait_until(time)
        messages = self.webhook.taken[self.read :]
        self.read += len(messages)
        check([message["gone"] for message in messages] == [[host.name] for host in hosts], messages)


@case(seconds=20, timing=DEFAULTS, slack=0.05)
def short_keepalive_gives_a_quicker_alarm(world: World) -> None:
    """Two hosts lose power together. The alarm about the one with the setting of doc/alerts.md comes within 75 s."""
    office = Office(world, critical=manual.block("alert-critical"), ordinary="")
    critical, ordinary = office.hosts

    ordinary.agent.freeze()
    lost = critical.agent.freeze()
    office.expect_alarms_until(lost + 75 + SWEEP, critical)
    office.expect_alarms_until(lost + 150)
    office.expect_alarms_until(lost + 210 + SWEEP, ordinary)


@case(seconds=20, timing=DEFAULTS, slack=0.05)
def host_that_is_away_at_night_raises_no_alarm(world: World) -> None:
    """With `away` of doc/alerts.md, a shutdown is no alarm. A crash is one, and so is a host that stays off."""
    setting = manual.block("alert-away")
    office = Office(world, till=setting, late=setting.replace("9h", "20m"))  # a whole night takes a minute of CPU time
    till, late = office.hosts

    stop(till)
    stop(late)
    evening = now()
    office.expect_alarms_until(evening + 20 * MINUTE - AT_ONCE)
    _, group = api.ask(office.monitor.socket, "/v1/groups/office")
    (member,) = (member for member in group["members"] if member["name"] == "till")
    check(abs(member["back_by"] - (evening + 9 * HOUR)) <= AT_ONCE, member)
    members = ctl(office.monitor.agent, "members", "--all").stdout
    check("till\tasleep" in members, members)

    office.expect_alarms_until(evening + 21 * MINUTE, late)
    start(till)
    office.expect_alarms_until(now() + 2 * ALERT_INTERVAL)
    office.expect_alarms_until(till.agent.kill() + ALERT_WAIT + AT_ONCE, till)


@case(seconds=20, timing=DEFAULTS, slack=0.05)
def sleep_outlasts_a_restart_of_the_only_agent(world: World) -> None:
    """The first host to return raises no alarm about one that stopped after it. That alarm comes when it is due."""
    setting = manual.block("alert-away").replace("9h", "20m")
    office = Office(world, early=setting, late=setting)
    early, late = office.hosts

    stop(early)
    office.expect_alarms_until(now() + MINUTE)
    stop(late)
    evening = now()
    office.expect_alarms_until(evening + 10 * MINUTE)
    stop(office.monitor)
    start(office.monitor)
    office.expect_alarms_until(now() + MINUTE)
    start(early)
    office.expect_alarms_until(evening + 20 * MINUTE - AT_ONCE)
    members = ctl(early.agent, "members", "--all").stdout
    check("late\tasleep" in members, members)

    office.expect_alarms_until(evening + 27 * MINUTE, late)
