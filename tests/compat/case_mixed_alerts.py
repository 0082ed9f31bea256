# SPDX-License-Identifier: MIT
"""Agents of this build and of the previous release share a receiver of alerts. Needs MIXED=yes."""

import itertools
import json
import os

from cases import case
from clock import check, now, require_virtual_clock
from previous import previous_actord
from processes import ACTORD
from sites import ALERT_WAIT, AT_ONCE, STATION_LEAVE_AFTER, Sites, labels
from subscriber import Subscriber, stored_agent
from webhook_server import Webhook
from world import DEFAULTS, STEADY

OPTIONS = ("--stations", "--leave-after=0", "--alert-wait=1", "--alert-interval=1")


def only_ends_unheard(last, body):
    """Whether `body` is the one further message of AL13, which says nothing but that no name is unheard any longer."""
    is_same = body["node"] == last["node"] and sorted(body["names"]) == sorted(last["names"])
    has_news = body["gone"] or body["back"] or "blind" in body
    return "unheard" in last and "unheard" not in body and is_same and not has_news


class Alerts:
    """Agents with one receiver. Each expect() accounts for all messages since the last one."""

    def __init__(self, world):
        self.world, self.chat = world, Webhook(world)
        self.agents, self.missing, self.expected = {}, set(), []

    def start(self, name, program):
        self.agents[name] = stored_agent(self.world, name, *OPTIONS, f"--on=alert={self.chat.url}", program=program)

    def stop(self, name):
        agent = self.agents.pop(name)
        agent.terminate()
        agent.wait(10)

    def has_stored_delivery(self, name):
        path = self.world.dir / name / f"g+{name}.alerts"
        receivers = json.loads(path.read_text())["record"].values() if path.exists() else ()
        return any(entry["hash"] is not None and set(entry.get("names", ())) == self.missing for entry in receivers)

    def found(self):
        """After a restart, the quiet stations are unheard until they report, which they do at a random time."""
        taken = list(self.chat.taken)
        bodies = taken[:1] + [body for last, body in itertools.pairwise(taken) if not only_ends_unheard(last, body)]
        return [(body["node"], body["gone"], body["back"], sorted(body["names"])) for body in bodies]

    def expect(self, sender, gone=(), back=()):
        """After a stored delivery, no repeat can follow, but only the further message of AL13."""
        self.missing = self.missing.union(gone).difference(back)
        self.expected.append((sender, list(gone), list(back), sorted(self.missing)))
        self.world.wait(f"the alert {self.expected[-1]}", 20, lambda: len(self.found()) >= len(self.expected))
        self.world.wait("stored delivery on each agent", 20, lambda: all(map(self.has_stored_delivery, self.agents)))
        found = self.found()
        check(found == self.expected, f"the alerts are {found}, not {self.expected}")


def mixed_alerts(world):
    """Each death is one message, whichever release sends, while the agents are upgraded one at a time."""
    world.start_broker()
    old, alerts, topic = previous_actord(), Alerts(world), Subscriber(world, stations=True)
    alerts.start("a", old)
    alerts.expect("a")
    alerts.start("b", old)
    world.wait("the receipt at b", 20, lambda: alerts.has_stored_delivery("b"))
    stations = [world.node(f"pump{number}", "--profile", "quiet", program=program)
                for number, program in enumerate((ACTORD, old, old))]
    topic.expect("join", [station.name for station in stations], 20)

    # The agent that keeps running takes the post. So the previous release sends beside this build, then this build
    # beside the previous release, and at last beside itself.
    steps = ("a", ACTORD, "b"), ("b", old, "a"), ("b", ACTORD, "a")
    for (name, program, sender), station in zip(steps, stations, strict=True):
        alerts.stop(name)
        alerts.expect(sender, gone=[name])
        alerts.start(name, program)
        alerts.expect(sender, back=[name])
        station.kill()
        alerts.expect(sender, gone=[station.name])
        topic.expect("leave", [station.name])


def mixed_site_delays_no_alarm(world):
    """An agent of the previous release does not answer as a neighbour, so no alarm may wait for it."""
    require_virtual_clock()
    world.start_broker()
    sites, old = Sites(world, section="stations = true\n"), previous_actord()
    sites.add("gw", labels(site="east"), program=old)
    sites.add("till", labels(site="east", via="gw"))
    sites.add("desk", labels(site="east", via="gw"), program=old)
    sites.connect("pump", site="east", via="gw")
    sites.expect_silence(now() + 2 * ALERT_WAIT)

    sites.expect_alarm("New: till.", by=sites.send_wills("till") + ALERT_WAIT + AT_ONCE)
    sites.expect_alarm("New: pump.", by=sites.send_wills("pump") + STATION_LEAVE_AFTER + ALERT_WAIT + AT_ONCE)
    sites.expect_alarm("New: desk.", by=sites.send_wills("desk") + ALERT_WAIT + AT_ONCE)


if os.environ.get("MIXED") == "yes":
    case(seconds=35, timing=STEADY, long_lease=True)(mixed_alerts)
    case(seconds=15, timing=DEFAULTS, slack=0.05)(mixed_site_delays_no_alarm)
