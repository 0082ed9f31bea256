# SPDX-License-Identifier: MIT
"""The pace of connection attempts under the profiles that save traffic."""
import socket
import subprocess

from case_tls import Authority
from cases import case
from clock import check, deadline, now, wait_until
from ctl import ctl, start_agent
from proxy import Proxy
from world import STEADY, World

SLOW_AFTER = 20  # seconds of failure after which the delay is at least 15 s


class Line(Proxy):
    """Records the time of each connection."""

    def __init__(self, world: World) -> None:
        super().__init__(world.broker.port)
        self.times: list[float] = []
        world.stack.callback(self.close)

    def connect(self, node: socket.socket) -> None:
        self.times.append(now())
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
    subprocess.run(["mosquitto_passwd", "-c", "-b", users, "user", "right"], check=True, capture_output=True, timeout=deadline(10))
    world.start_broker("allow_anonymous false", f"password_file {users}", f"certfile {certificate}", f"keyfile {key}")
    waiting = {}
    for name, password, trusted in ("a", "wrong", ca), ("b", "right", other):
        line, file = Line(world), world.dir / f"{name}.password"
        file.write_text(password)
        file.chmod(0o600)
        node = world.node(name, "--profile", "metered", "--on", "unsteady=true", "--user", "user", "--password-file", str(file),
                          "--ca", str(trusted.certificate), url=line.url.replace("mqtt", "mqtts"))
        waiting[node] = line
    repairs = {"a": lambda: (world.dir / "a.password").write_text("right"),
               "b": lambda: other.certificate.write_text(ca.certificate.read_text())}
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
    broker.start()
    ctl(idle, "reload")
    for node in idle, serving:
        world.await_event("link-up", 3, node=node)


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


@case(seconds=1)
def retries_in_check(world: World) -> None:
    """--check prints the longest delays."""
    for options, delays in (((), "1.5 s, or 6.3 s"), (("--profile", "minimal"), "120 s, or 1200 s"),
                            (("--profile", "metered"), "30 s, or 1200 s"),
                            (("--profile", "metered", "--on", "unsteady=true"), "1.5 s, or 1200 s")):
        output = world.run("--check", "-t", "mqtt://127.0.0.1", "-g", "g", *options).stdout
        check(f"connection attempts: {delays}" in output, f"{options}: {output}")
