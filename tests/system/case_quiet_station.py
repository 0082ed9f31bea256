# SPDX-License-Identifier: MIT
"""Quiet stations, battery devices and hung programs. With STATIONS=N, the fleet has that size and default settings."""

import os
import re
import signal
import subprocess
import time

from bridge import start_site
from case_station import TOPIC, await_report, await_verdict, reports
from cases import case
from clock import Skip, check, deadline, now, wait_until
from ctl import ctl, start_agent
from processes import ACTORD
from proxy import Proxy
from station_crowd import COUNT, TIMING
from subscriber import Subscriber, stored_agent
from world import TOLERANT, World

QUIET = ("--profile", "quiet")
DEVICE, BATTERY = str(ACTORD.parent / "tests/system/device"), str(ACTORD.parent / "examples/member/battery")
KEEPALIVE, LEAVE_AFTER = (120, 30) if "STATIONS" in os.environ else (4, 4)


def start_proxy(world):
    proxy = Proxy(world.broker.port)
    world.stack.callback(proxy.close)
    return proxy


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=deadline(10), check=False)


@case(seconds=12, timing=TOLERANT)
def quiet_station_packets(world: World) -> None:
    """One line of an ACL suffices. Reports with QoS 1 replace the pings, or have pings between them."""
    (world.dir / "acl").write_text("topic write actor/g/station/+\n")
    broker = world.start_broker("allow_anonymous true", f"acl_file {world.dir}/acl", "log_type all")
    station = start_agent(world, "s", *QUIET, "--client-id", "s")
    world.node("t", *QUIET, "--client-id", "t", "--keepalive", "4", "--report-every", "604800")
    world.node("u", *QUIET, "--client-id", "u", "--keepalive", "4")

    def packets(name):
        return re.findall(rf"Received (\w+) from {name}\b(?: \(d0, (q\d))?", broker.log.read_text())

    await_verdict(world, station, "this quiet station reports")
    world.wait("pings", 15, lambda: packets("t").count(("PINGREQ", "")) >= 2)
    world.wait("reports", 15, lambda: len(packets("u")) >= 4)
    check(set(packets("s")) == {("PUBLISH", "q1")}, packets("s"))
    world.check_unless_stalled(set(packets("u")) == {("PUBLISH", "q1")}, packets("u"))
    check(not world.events(("link-down", "beacons-lost", "tag")), station.log)


QUIET_CHECK = """\
group field: a quiet station; it receives no beacons, and never takes the turn
  it reports every 110 s, in place of MQTT's ping
  idle traffic: about 5.4 MB a month, with TCP and IP headers and without TLS
  a crash is noticed at once
  a loss of power or signal is noticed within 180 s
  a hang of actord is noticed within 242 s, and one of your program only by a health check
  a death during the broker's outage is noticed within 362 s of the broker's return
  the leave follows after the agents' leave-after, by default 30 s
"""


@case(seconds=1)
def quiet_station_check(world: World) -> None:
    """--check prints the times of doc/how-it-works.md, and warns of a NAT. A member has no report-every."""
    options = ("--check", "-t", "mqtt://127.0.0.1:1", "-g", "field", "-n", "pump1")
    done = world.run(*options, *QUIET)
    check(done.stdout.startswith(QUIET_CHECK), done)
    done = world.run(*options, *QUIET, "--report-every", "1200")
    check(all(text in done.stdout for text in ("3.6 MB", "within 180 s", "within 2640 s")), done)
    check("NAT" in world.run(*options, *QUIET, "--keepalive", "600").stdout, "no warning of a NAT")
    for more, reason in ((("--report-every", "60"), "only a station"), ((*QUIET, "--report-every", "0.5"), "1 to"),
                         ((*QUIET, "--shards", "4"), "knows no members")):
        done = world.run(*options, *more)
        check(done.returncode == 2 and reason in done.stderr, done)


@case(seconds=20, timing=TOLERANT)
def old_reports_expire_in_a_bridge(world: World) -> None:
    """A bridge that returns with its queue brings the will and the `gone` of dead stations, and no report."""
    world.start_broker()
    tap, proxy = world.tap("actor/g/station/+"), start_proxy(world)
    bridge = "topic actor/+/station/+ out 1", "cleansession false", "restart_timeout 2"
    site = start_site(world, proxy.server.getsockname()[1], *bridge)
    crashed, stopped = (world.node(name, *QUIET, "--report-every", "2", url=site.url) for name in "st")
    world.wait("reports of both", 10, lambda: len({heard.topic for heard in tap.heard}) == 2)
    proxy.cut()
    proxy.pairs[0].close()
    wait_until(now() + 5)
    crashed.kill()
    stopped.terminate()
    wait_until(now() + 5)
    tap.heard.clear()
    proxy.heal()
    world.wait("both ends", 20, lambda: sum(b'"gone"' in heard.payload for heard in tap.heard) == 2)
    check(len(tap.heard) == 2, f"the bridge has brought {tap.heard}")


@case(seconds=6)
def battery_device_reports(world: World) -> None:
    """The example outlasts a failed attempt, and sends one report, also to a broker without QoS 1."""
    for setting in ("max_qos 1", "max_qos 0"):
        broker = world.start_broker("allow_anonymous true", setting)
        broker.kill()
        device = world.spawn("s", [BATTERY, "s", broker.url])
        world.await_word(device, "link is down")
        device.freeze()
        broker.start()
        tap = world.tap()
        device.may_end = True
        device.thaw()
        check(device.wait(15) == 0, device.log)
        tap.subscribe("flush")
        (report,) = reports(tap, topic="actor/default/station/s")
        check(report["asleep"] and report["for"] == 3660 and "version" in report, report)
        broker.kill()


@case(seconds=6, timing=TOLERANT)
def sleep_is_delivered_or_fails(world: World) -> None:
    """actor_leave() right after actor_join() and actor_away() delivers the report, or returns an error."""
    (world.dir / "acl").write_text(f"topic readwrite {TOPIC}\n")
    world.start_broker("allow_anonymous true", f"acl_file {world.dir}/acl")
    tap, proxy = world.tap(), start_proxy(world)
    done = run(DEVICE, "s", world.url, "sleep")
    world.check_unless_stalled(done.returncode == 0, done)
    await_report(world, tap, 0, "asleep")
    proxy.cut()
    for name, url in (("denied", world.url), ("s", proxy.url)):
        done = run(DEVICE, name, url, "sleep")
        check(done.returncode == 1 and "absence is not confirmed" in done.stderr, done)


@case(seconds=2, timing=TOLERANT)
def sleep_in_a_callback(world: World) -> None:
    """actor_away() and actor_leave() in one callback report the sleep, and no leave."""
    world.start_broker()
    tap = world.tap()
    done = run(DEVICE, "s", world.url, "callback")
    world.check_unless_stalled(done.returncode == 0, done)
    tap.subscribe("flush")
    check(reports(tap)[-1].get("asleep"), reports(tap))


@case(seconds=8, timing=TOLERANT, long_lease=True)
def hung_program_leaves(world: World) -> None:
    """A program that stops calling actor_alive() leaves as unhealthy, and joins with its next call."""
    world.start_broker()
    subscriber = Subscriber(world, stations=True)
    stored_agent(world, "a", "--stations", "--leave-after", "0")
    world.await_turns(1)
    device = world.spawn("s", [DEVICE, "s", world.url])
    subscriber.expect("join", ["s"])
    device.send(signal.SIGUSR1)
    check(subscriber.expect("leave", ["s"])[0]["reason"] == "unhealthy", device.log)
    device.send(signal.SIGUSR1)
    check("cause" not in subscriber.expect("join", ["s"])[0], "a hang has the cause of another failure")
    device.terminate()
    check(device.wait(3) == 0 and device.said("has not called actor_alive"), device.log)


@case(seconds=25, timing=TIMING, long_lease=True, real_clock="a time namespace shifts the kernel's clock")
def return_explains_the_absence(world: World) -> None:
    """The topic, the alert and both agents' outages tell a reboot, a restart and a cut link apart."""
    unshare = ("unshare", "--time", "--kill-child", *(("--map-root-user",) if os.geteuid() else ()))
    if run(*unshare, "true").returncode != 0:
        raise Skip("no time namespace can be created")
    world.start_broker()
    subscriber, proxy, alerts = Subscriber(world, stations=True), start_proxy(world), world.dir / "alerts"
    alerts.touch()
    settings = "--stations", "--leave-after=3", "--alert-wait=1", "--alert-interval=1", f"--on=alert=cat >>{alerts}"
    agents = [stored_agent(world, name, *settings) for name in "ab"]
    world.await_turns(1)
    options = (*QUIET, "--listen", "none", "--keepalive", "4")
    causes = {"p": "rebooted", "q": "restarted", "r": "network"}
    stations = [world.node(name, *options) for name in "pq"]
    tap = world.tap("actor/g/station/r")
    world.node("r", *options, url=proxy.url)
    check(not any("absent" in event for event in subscriber.expect("join", causes)), "a new station was absent")
    world.wait("a report well after the start", 10, lambda: len(tap.heard) >= 3)

    began = now()
    proxy.cut()
    proxy.forget()
    for station in stations:
        station.kill()
    subscriber.expect("leave", causes, 15)
    world.wait("the alert", 15, lambda: "3 of 5 are missing" in alerts.read_text())
    ended = now()
    world.node("p", *options, prefix=(*unshare, f"--boottime=-{int(time.clock_gettime(time.CLOCK_BOOTTIME)) - 1}"))
    world.node("q", *options)
    proxy.heal()
    joins = {event["member"]: event for event in subscriber.expect("join", causes, 15)}
    check({name: event.get("cause") for name, event in joins.items()} == causes, joins)
    world.check_unless_stalled(ended - began - 2 <= joins["q"]["absent"] <= now() - began + 1, joins)
    world.wait("the causes in an alert", 15, lambda: all(
        re.search(rf"{name} after [^,(]+\({cause}\)", alerts.read_text()) for name, cause in causes.items()))
    world.wait("the causes in the outages", 10, lambda: all(
        cause in ctl(agent, "outages", name).stdout for agent in agents for name, cause in causes.items()))


@case(seconds=55, timing=TIMING, long_lease=True)
def quiet_fleet_has_only_true_events(world: World) -> None:
    """A NAT forgets, the broker restarts, and a link is cut. Each time, only the lost stations leave."""
    world.start_broker()
    subscriber, tap, proxy = Subscriber(world, stations=True), world.tap("actor/g/station/+"), start_proxy(world)
    agents = [stored_agent(world, name, "--stations", "--leave-after", str(LEAVE_AFTER)) for name in "ab"]
    world.await_turns(1)
    options = (*QUIET, "--listen", "none", "--keepalive", str(KEEPALIVE))
    stations = {f"s{number}": world.node(f"s{number}", *options, url=proxy.url) for number in range(COUNT)}
    subscriber.expect("join", stations, 20)
    limit = 4 * KEEPALIVE + LEAVE_AFTER

    forgotten = now()
    proxy.forget()
    world.wait("the wills of the old connections", limit,
               lambda: sum(b'"lost"' in heard.payload for heard in tap.heard) >= COUNT)
    world.wait("new connections", limit, lambda: len(world.events("link-up", forgotten)) >= COUNT)
    stations.pop("s0").kill()  # its leave would follow any false one
    subscriber.expect("leave", ["s0"], limit)

    with subscriber.broker_restart(agents):
        stations.pop("s1").kill()
    subscriber.expect("leave", ["s1"], limit)

    proxy.cut()
    proxy.forget()
    subscriber.expect("leave", stations, limit)
    proxy.heal()
    subscriber.expect("join", stations, limit)
    stations.pop("s2").kill()
    subscriber.expect("leave", ["s2"], limit)
