# SPDX-License-Identifier: MIT
"""One station, as the broker, its hooks and its operator see it."""

import json
import socket

from cases import case
from clock import check, deadline, now, wait_until
from ctl import ask, ctl, start_agent
from processes import ACTORD
from proxy import Proxy
from world import TOLERANT, Timing, World

STATION = ("--profile", "station")
TOPIC = "actor/g/station/s"


def reports(tap, after=0.0, topic=TOPIC):
    return [json.loads(heard.payload) for heard in tap.on(topic, after)]


def await_report(world, tap, after, key, topic=TOPIC):
    return world.wait(f"report with {key}", 10, lambda: next(
        (report for report in reports(tap, after, topic) if key in report), None))


def await_verdict(world, node, text):
    world.wait(f"verdict {text!r}", 10, lambda: text in ctl(node, "check").stdout)


@case(seconds=110, timing=TOLERANT)
def station_repeats_its_details(world: World) -> None:
    """An agent that starts late gets the tags from a connection's reports 1, 2, 4, 8 and 16, and every 32nd."""
    broker, tap = world.start_broker(), world.tap()
    world.node("s", "--profile", "quiet", "--report-every", "1", "--tag", "site=north")

    def with_tags(count):
        world.wait(f"{count} reports", count, lambda: len(reports(tap)) >= count)
        return [number for number, report in enumerate(reports(tap)[:count], 1) if "tags" in report]

    check(with_tags(100) == [1, 2, 4, 8, 16, 32, 64, 96], with_tags(100))
    check(sum("uptime" in report for report in reports(tap)) == 1, "the ages are repeated")
    broker.kill()
    broker.start()
    tap = world.tap()
    world.wait("the details after the new connection's first report", 30,
               lambda: any("tags" in report and "uptime" not in report for report in reports(tap)[:4]))


@case(seconds=12, timing=TOLERANT)
def station_only_reports(world: World) -> None:
    """A disabled station publishes nothing but its reports, its will, `left`, and with `away` its sleep."""
    world.start_broker()
    tap = world.tap()
    options = (*STATION, "--disabled", "--keepalive", "3", "--tag", "site=north")
    station = start_agent(world, "s", *options)
    await_verdict(world, station, "no beacons arrive")
    world.wait("six reports", 15, lambda: len(reports(tap)) >= 6)
    first, _, third = reports(tap)[:3]
    check(first["tags"] == {"site": "north"} and "version" in first, first)
    check(third == {"session": first["session"], "for": 2}, third)
    check(await_report(world, tap, station.kill(), "gone") == {"session": first["session"], "gone": "lost"}, "no will")
    for more, last in (((), {"gone": "left"}), (("--away", "600"), {"for": 600, "asleep": True})):
        station = world.node("s", *options, *more)
        session = await_report(world, tap, station.started_at, "for")["session"]
        station.terminate()
        check(station.wait(3) == 0 and session != first["session"], station.log)
        tap.subscribe("flush")
        final = {key: value for key, value in reports(tap)[-1].items() if key not in ("ip", "version", "tags")}
        check(final == {"session": session, **last}, reports(tap))
    check({heard.topic for heard in tap.heard} == {TOPIC}, {heard.topic for heard in tap.heard})
    check(len(world.broker.connections("s")) == 3, world.broker.connections())


@case(seconds=25, timing=TOLERANT, long_lease=True)
def station_hooks(world: World) -> None:
    """Hooks and the verdict follow the beacons and the station's own turns. A stand-in uses only a member's topics."""
    world.start_broker()
    tap, seen = world.tap(), world.dir / "seen"
    agent = world.node("a", "--topics", "none")
    hook = f'ping,tag,untag,beacons-lost,beacons-back=echo "$ACTOR_EVENT $ACTOR_LEADER$ACTOR_REASON" >>{seen}'
    station = start_agent(world, "s", *STATION, "--client-id", "fixed", "--on", hook)
    await_verdict(world, station, "this station receives the beacons")
    world.wait("the turn holder in the status", 5, lambda: ask(station, "-g", "g", "status")["leader"] == "a")
    agent.kill()
    world.await_event("tag", 6 * world.timing.cycle, node=station)
    await_verdict(world, station, "this station holds the turn")
    world.await_turns(1, now())
    ctl(station, "disable")
    world.wait("the last hook", 5, lambda: "untag disabled" in seen.read_text())
    routine = ("reassert", "untag end", "untag suspend")  # a late timer splits a renewal into two turns
    lines = [line.strip() for line in dict.fromkeys(seen.read_text().splitlines()) if not line.endswith(routine)]
    world.check_unless_stalled(lines[:5] == ["ping a", "beacons-lost", "beacons-back", "tag", "untag disabled"], lines)
    ctl(station, "enable")
    world.await_event("tag", 6 * world.timing.cycle, now(), station)
    stopped = station.terminate()
    check(station.wait(3) == 0 and await_report(world, tap, stopped, "gone")["gone"] == "left", station.log)
    check(not world.events(("join", "leave", "link-down"), node=station), "the station has events of a member")
    topics = {heard.topic for heard in tap.heard if "/@" not in heard.topic}
    check(topics == {TOPIC, "actor/g"}, topics)


@case(seconds=8, timing=TOLERANT)
def station_health_and_reload(world: World) -> None:
    """A station is ready once connected, is gone while its check fails, and follows a reload."""
    world.start_broker()
    tap, healthy, conf = world.tap(), world.dir / "healthy", world.dir / "s.conf"
    manager = world.stack.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
    manager.bind(str(world.dir / "notify"))
    manager.settimeout(deadline(3))
    health = f'check {{ exec = {{ "test", "-e", "{healthy}" }}\n interval = 0.2\n timeout = 5 }}'
    conf.write_text(f"profile = station\ngroup g {{ {health} }}\n")
    station = start_agent(world, "s", "-c", str(conf), groups=(), prefix=("env", f"NOTIFY_SOCKET={world.dir}/notify"))
    while manager.recv(1000) != b"READY=1":
        pass
    check(not reports(tap), "an unhealthy station has reported")
    for change, key in ((healthy.touch, "for"), (healthy.unlink, "gone"), (healthy.touch, "for")):
        begin = now()
        change()
        check(await_report(world, tap, begin, key).get("gone", "unhealthy") == "unhealthy", reports(tap))
    conf.write_text(conf.read_text() + 'tag = {"site=south"}\n')
    check(ctl(station, "reload").returncode == 0, station.log)
    await_report(world, tap, 0, "tags")
    check(len({report["session"] for report in reports(tap)}) == 1, f"a new tag has reconnected: {reports(tap)}")
    conf.write_text("profile = station\ngroup h { }\n")
    check(ctl(station, "reload").returncode == 0, station.log)
    await_report(world, tap, 0, "for", "actor/h/station/s")
    world.wait("left in the old group", 5, lambda: reports(tap)[-1].get("gone") == "left")
    conf.write_text("profile = station\ngroup h { }\ngroup i { }\n")
    check("only one group" in ctl(station, "reload").stderr, "a second group is accepted")
    conf.write_text("profile = minimal\ngroup h { }\n")
    check(ctl(station, "reload").returncode == 0, station.log)
    world.wait("left after the change of profile", 5,
               lambda: reports(tap, topic="actor/h/station/s")[-1].get("gone") == "left")


@case(seconds=2)
def station_refusals(world: World) -> None:
    """--check describes a station without connecting. What a station cannot have is refused with the reason."""
    broker = world.start_broker()
    (world.dir / "key").write_text("1" * 64 + "\n")
    (world.dir / "key").chmod(0o600)
    (world.dir / "conf").write_text('group g { service { exec = { "true" } } }\n')
    done = world.run("--check", *STATION, "-t", broker.url)
    check(done.returncode == 0 and "station" in done.stdout and "failover" not in done.stdout, done)
    for options, reason in (("-g a -g b", "only one group"), (f"--key-file {world.dir}/key", "cannot have a key"),
                            (f"-c {world.dir}/conf", "no steady role"), ("--shards 4", "knows no members"),
                            (f"-t local:{world.dir}/bus", "needs an MQTT broker"),
                            ("--topics all", "only its reports")):
        for mode in (["--check"], []):
            done = world.run(*mode, *STATION, "-t", broker.url, *options.split())
            check(done.returncode == 2 and reason in done.stderr, done)
    check(not broker.connections(), broker.connections())


@case(seconds=20, timing=TOLERANT, long_lease=True)
def station_yields_its_parameters(world: World) -> None:
    """An agent that starts beside a station with the turn keeps its own cycle. The station warns, and follows it."""
    world.start_broker()
    world.overlap_allowed = world.timing.cycle  # I1 needs equal parameters
    station = world.node("s", *STATION, "--params-version", "5")
    world.wait("the station's second turn", 8 * world.timing.cycle, lambda: world.events("tag", node=station)[1:])
    agent = world.node("a", "--cycle", "3")
    world.await_word(station, "has cycle 1.8 s .* but a uses 3 s")
    world.wait("the agent's second turn", 15, lambda: world.events("tag", node=agent)[1:])
    check({event["cycle"] for event in world.events("setup", node=agent)} == {3}, "the agent has adopted a cycle")
    check(world.events("setup", node=station)[-1]["cycle"] == 3, "the station has kept its cycle")


@case(seconds=40, timing=TOLERANT, long_lease=True)
def station_learns_a_longer_cycle(world: World) -> None:
    """A station with too short a cycle for a running group takes no turn, and returns after a restart of the broker."""
    broker = world.start_broker()
    agent = world.node("a", "--cycle", "15")
    world.await_event("tag", 5, node=agent)
    station = world.node("s", *STATION)
    world.await_word(station, "link is up")
    world.wait("the warning", 20, lambda: station.said("but a uses 15 s"))
    killed = broker.kill()
    broker.start()
    world.await_event("ping", 20, killed, station)
    check(not world.events("tag", node=station), "the station has taken the turn")


@case(seconds=20, timing=TOLERANT)
def station_under_an_acl(world: World) -> None:
    """A station that may not step in keeps its connection. One that may not report says so."""
    (world.dir / "acl").write_text(f"topic read actor/g\ntopic readwrite {TOPIC}\n")
    world.start_broker("allow_anonymous true", f"acl_file {world.dir}/acl")
    confined, denied = world.node("s", *STATION), start_agent(world, "t", *STATION)
    await_verdict(world, denied, "does not allow publishing to actor/g/station/t")
    world.wait("a refused attempt", 15, lambda: confined.said(r"steps back \(link\)"))
    wait_until(now() + 3 * world.timing.cycle)
    check(len(world.broker.connections("s")) == 2, world.broker.connections("s"))
    check(not world.events(("link-down", "tag"), node=confined), confined.log)


@case(seconds=35, timing=TOLERANT, long_lease=True)
def station_replaces_a_dead_connection(world: World) -> None:
    """A station whose connection is silently dead reconnects long before its keepalive, and does not step in."""
    proxy = Proxy(world.start_broker().port)
    world.stack.callback(proxy.close)
    world.node("a")
    station = world.node("s", *STATION, url=proxy.url)
    world.await_event("ping", 10, node=station)
    proxy.reset_broker_side()
    world.await_event("beacons-back", 30, node=station)
    check(station.said("broker does not respond") and not station.said("steps in"), station.log)


@case(seconds=60, timing=Timing(10.0, 1.5))
def station_example(world: World) -> None:
    """With default settings, the C example follows the turn, takes it within six cycles, and stops cleanly."""
    world.start_broker()
    tap = world.tap()
    program = world.spawn("s", [str(ACTORD.parent / "examples/member/station"), "s", world.url])
    agent = world.node("a", groups=["default"])
    world.wait("the agent's turn", 10, lambda: "turn: a" in program.log)
    agent.kill()
    world.wait("the station's turn", 60, lambda: "turn: me" in program.log)
    stopped = program.terminate()
    check(program.wait(3) == 0, program.log)
    lines = [line for line in program.log if not line.startswith("libasyncactor: ")]
    check(lines == ["turn: a", "beacons: lost", "turn: ", "beacons: back", "turn: me", "turn: "], lines)
    check(await_report(world, tap, stopped, "gone", "actor/default/station/s")["gone"] == "left", "no orderly stop")
