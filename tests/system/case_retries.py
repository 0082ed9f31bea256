# SPDX-License-Identifier: MIT
"""The pace of connection attempts under the profiles that save traffic."""

import itertools
import socket
import subprocess

from case_tls import Authority
from cases import case
from clock import check, deadline, now, wait_until
from ctl import Runner, ctl, start_agent
from lan import Namespace
from proxy import Proxy
from world import STEADY, World

SLOW_AFTER = 20  # seconds of failure after which the delay is at least 15 s
CONNECT_FLAGS, WILL_FLAG = 9, 4  # the offset in a short CONNECT packet, and a bit there


class Line(Proxy):
    """Records the time of each connection. While `passes` is set, closes them until it accepts the first bytes
    of one."""

    passes = None

    def __init__(self, world: World) -> None:
        super().__init__(world.broker.port)
        self.times: list[float] = []
        world.stack.callback(self.close)

    def connect(self, node: socket.socket) -> None:
        self.times.append(now())
        if self.passes and not self.passes(node.recv(64, socket.MSG_PEEK)):
            node.close()
            return
        self.passes = None
        super().connect(node)

    def is_quiet(self) -> bool:
        """Whether a late attempt has just failed, and no prompt one has followed."""
        return bool(self.times) and self.times[0] + SLOW_AFTER < self.times[-1] < now() - 7


@case(seconds=45, timing=STEADY)
def retries_slow_down_after_refusals(world: World) -> None:
    """Refused logins and certificates slow down even a host with work, and new credentials end the wait."""
    ca, other = Authority(world.dir, "ca"), Authority(world.dir, "other")
    certificate, key = ca.certify("broker")
    users = world.dir / "users"
    subprocess.run(
        ["mosquitto_passwd", "-c", "-b", users, "user", "right"], check=True, capture_output=True, timeout=deadline(10)
    )
    world.start_broker("allow_anonymous false", f"password_file {users}", f"certfile {certificate}", f"keyfile {key}")
    waiting = {}
    for name, password, trusted in ("a", "wrong", ca), ("b", "right", other):
        line, file = Line(world), world.dir / f"{name}.password"
        file.write_text(password)
        file.chmod(0o600)
        node = world.node(
            name,
            "--profile",
            "metered",
            "--on",
            "unsteady=true",
            "--user",
            "user",
            "--password-file",
            str(file),
            "--ca",
            str(trusted.certificate),
            url=line.url.replace("mqtt", "mqtts"),
        )
        waiting[node] = line
    repairs = {
        "a": lambda: (world.dir / "a.password").write_text("right"),
        "b": lambda: other.certificate.write_text(ca.certificate.read_text()),
    }
    while waiting:
        node = world.wait("long delay", 60, lambda: next((one for one in waiting if waiting[one].is_quiet()), None))
        del waiting[node]
        repairs[node.name]()
        world.await_event("link-up", 3, node=node)


@case(seconds=45, timing=STEADY)
def retries_slow_down_unless_a_service_waits(world: World) -> None:
    """During an outage only the host with work keeps trying, and a reload ends the other's wait."""
    broker = world.start_broker()
    broker.kill()
    slow, prompt = Line(world), Line(world)
    idle = start_agent(world, "a", "--profile", "minimal", url=slow.url)
    serving = world.node("b", "--profile", "metered", "--on", "unsteady=true", url=prompt.url)
    world.wait("long delay", 60, slow.is_quiet)
    check(not prompt.is_quiet(), "the host with work has slowed down")
    check(idle.said(r"\(disconnected\).* -> .*`actorctl reload`"), f"the remedy lacks the reload: {idle.log}")
    broker.start()
    ctl(idle, "reload")
    for node in idle, serving:
        world.await_event("link-up", 3, node=node)


@case(seconds=50, timing=STEADY)
def retries_follow_the_watches(world: World) -> None:
    """A minimal agent keeps trying while it has a watch, whatever it had before a reload. A runner's work stays."""
    broker = world.start_broker()
    watch = "watch { family = esphome }"
    changes = {"kept": (watch, watch), "added": ("", watch), "removed": (watch, ""), "runner": (watch, "")}
    lines = {name: Line(world) for name in changes}
    for name, (before, after) in changes.items():
        file = world.dir / f"{name}.conf"
        file.write_text(f"group {name} {{ {before} }}")
        options = "--profile", "minimal", "--config", str(file)
        agent = start_agent(world, name, *options, groups=(name,), url=lines[name].url)
        world.await_event("link-up", 5, node=agent)
        if name == "runner":
            Runner(world, agent, "sleep", "1000")
            world.await_event("steady", 30, node=agent)
        file.write_text(f"group {name} {{ {after} }}")
        check(ctl(agent, "reload").returncode == 0, "the reload has failed")
    killed = broker.kill()
    wait_until(killed + 2 * SLOW_AFTER)
    for name, line in lines.items():
        attempts = sum(time > killed + SLOW_AFTER for time in line.times)
        check(attempts < 8 if name == "removed" else attempts > 12, f"{name} has made {attempts} late attempts")


@case(seconds=45, timing=STEADY)
def retries_follow_the_network(world: World) -> None:
    """A node whose delay has grown to about half a minute connects as soon as its host gets an address."""
    host = Namespace("host")
    world.stack.callback(host.close)
    host.ip("link set lo up", "link add one type veth peer name two", "link set one up", "link set two up")
    (world.dir / "broker.conf").write_text("user root\nlistener 1883\nallow_anonymous true\n")
    world.spawn("broker", [*host.prefix, "/usr/sbin/mosquitto", "-c", str(world.dir / "broker.conf")])
    world.node("a", "--profile", "minimal", url="mqtt://192.0.2.1", prefix=host.prefix)
    wait_until(now() + 2 * SLOW_AFTER)
    host.ip("address add 192.0.2.1/24 dev one")
    world.await_event("link-up", 3)


@case(seconds=10, timing=STEADY)
def retries_keep_the_will(world: World) -> None:
    """A load balancer without a broker closes connections like a broker that refuses wills. The node still
    returns with its will."""
    world.start_broker()
    line = Line(world)
    node = world.node("a", url=line.url)
    world.await_event("link-up", 5)
    line.passes = lambda start: len(start) > CONNECT_FLAGS and not start[CONNECT_FLAGS] & WILL_FLAG
    lost = now()
    line.pairs[0].close()
    world.await_event("link-up", 30, after=lost)
    tap = world.tap("actor/@/a")
    world.wait("presence record", 5, lambda: tap.heard)
    killed = node.kill()
    world.wait("will", 5, lambda: any(not heard.payload for heard in tap.on("actor/@/a", killed)))


@case(seconds=12, timing=STEADY)
def retries_wait_for_a_busy_broker(world: World) -> None:
    """A broker that answers after 8 s finds one connection, and has no will to send."""
    broker = world.start_broker()
    tap, line = world.tap("actor/@/a"), Line(world)
    broker.freeze()
    world.node("a", "--profile", "minimal", url=line.url)
    wait_until(world.wait("attempt", 5, lambda: line.times)[0] + 8)
    broker.thaw()
    world.wait("presence record", 10, lambda: tap.heard)
    check(len(line.times) == 1 and tap.heard[0].payload, f"{len(line.times)} connections, and {tap.heard}")


@case(seconds=110, timing=STEADY)
def retries_of_a_station_keep_its_promise(world: World) -> None:
    """A station that reports every 9 s tries about as often, whether its own setting or the broker's keepalive is
    the reason."""
    broker = world.start_broker("allow_anonymous true", "max_keepalive 10")
    lines = [Line(world), Line(world)]
    nodes = [
        world.node("a", "--profile", "quiet", "--report-every", "9", url=lines[0].url),
        world.node("b", "--profile", "quiet", url=lines[1].url),
    ]
    for node in nodes:
        world.await_event("link-up", 10, node=node)
    killed = broker.kill()
    wait_until(killed + 5 * SLOW_AFTER)
    for line in lines:
        times = [killed, *(time for time in line.times if time > killed), now()]
        longest = max(later - earlier for earlier, later in itertools.pairwise(times))
        check(7 < longest < 11, f"{longest:.1f} s between two attempts")


@case(seconds=1)
def retries_in_check(world: World) -> None:
    """--check prints the longest delays."""
    for options, delays in (
        ((), "1.5 s, or 6.3 s"),
        (("--profile", "minimal"), "120 s, or 1200 s"),
        (("--profile", "quiet", "--report-every", "11"), "12 s, or 1200 s"),
        (("--profile", "quiet", "--report-every", "1200"), "120 s, or 1200 s"),
        (("--profile", "metered"), "30 s, or 1200 s"),
        (("--profile", "metered", "--on", "unsteady=true"), "1.5 s, or 1200 s"),
        (("--profile", "minimal", "--watch", "auto"), "1.5 s, or 1200 s"),
    ):
        output = world.run("--check", "-t", "mqtt://127.0.0.1", "-g", "g", *options).stdout
        check(f"connection attempts: {delays}" in output, f"{options}: {output}")
