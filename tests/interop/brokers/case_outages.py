# SPDX-License-Identifier: MIT
"""The event topic stays true while real brokers restart, and while a cluster loses a server."""

import collections
import contextlib
import functools
import json

from case_brokers import DEFAULT, Foreign, mosquitto_command, nats_command, rabbitmq4_command
from cases import case
from clock import Failure, Inconclusive, check, now, wait_until
from fleet_emulator import Fleet
from member_program import start_member
from processes import free_port
from subscriber import stored_agent
from world import World

GROUP = "default"  # that of the C program
RESTARTS = 10
CALM = 45  # seconds after the last fault in which a false leave would appear


class Subscriber:
    """Collects the event topic over several connections."""

    def __init__(self, world):
        self.world, self.taps = world, []
        self.connect()

    def connect(self):
        def attempt():
            with contextlib.suppress(OSError, Failure, Inconclusive):
                return self.world.tap(f"actor/{GROUP}/event")

        self.taps.append(self.world.wait("subscription", 60, attempt))

    def events(self, kind):
        events = (json.loads(heard.payload) for tap in self.taps for heard in list(tap.heard))
        return [event for event in events if event["event"] == kind]

    def count(self, kind):
        return collections.Counter(event["member"] for event in self.events(kind))


def survive_restarts(world, broker, *options, site=None):
    """Stops and kills the broker in turns, after short and long pauses. All but two agents connect to `site`,
    if there is one."""
    world.broker, world.url = broker, (site or broker).url
    for server in filter(None, (broker, site)):
        server.start()
    subscriber = Subscriber(world)
    agents = [stored_agent(world, name, *options, groups=[GROUP], url=broker.url) for name in "ab"]
    world.node("quiet", *options, "--topics", "none", groups=[GROUP])
    start_member(world, "program")
    victim = start_member(world, "victim")
    world.wait("five joins", 60, lambda: len(subscriber.count("join")) == 5)
    for number in range(RESTARTS):
        wait_until(now() + (4 if number % 3 == 2 else 20))
        stopped = broker.kill() if number % 2 else broker.terminate()
        broker.wait(60)
        if number == RESTARTS // 2:
            victim.kill()
        wait_until(stopped + 2)
        broker.start()
        subscriber.connect()
        for agent in agents:
            world.await_event("link-up", 60, after=stopped, node=agent)
        check(
            set(subscriber.count("leave")) <= {"victim" if victim.may_end else None},
            f"at restart {number + 1}, the leaves are {subscriber.count('leave')}",
        )
    wait_until(now() + CALM)
    world.wait("leave of the dead member", 240, lambda: subscriber.count("leave"))
    check(subscriber.count("leave") == {"victim": 1}, f"the leaves are {subscriber.events('leave')}")
    check(set(subscriber.count("join").values()) == {1}, f"the joins are {subscriber.count('join')}")


@case(seconds=240, timing=DEFAULT)
def restarts_mosquitto(world: World) -> None:
    """Ten restarts give one leave, for the member that has died in one of them."""
    survive_restarts(world, Foreign(world, "mosquitto", mosquitto_command))


@case(seconds=400, timing=DEFAULT)
def restarts_mosquitto_minimal(world: World) -> None:
    """The same for agents with the profile `minimal`."""
    survive_restarts(world, Foreign(world, "mosquitto", mosquitto_command), "--profile", "minimal")


@case(seconds=400, timing=DEFAULT)
def restarts_rabbitmq4(world: World) -> None:
    """The same on a broker that sends no retained messages to wildcards."""
    survive_restarts(world, Foreign(world, "rabbitmq4", rabbitmq4_command))


@case(seconds=240, timing=DEFAULT)
def restarts_nats(world: World) -> None:
    """The same on a broker that keeps its retained messages."""
    survive_restarts(world, Foreign(world, "nats", nats_command))


def site_command(centre, site):
    return [
        "/usr/sbin/mosquitto",
        "-c",
        site.write(
            "site.conf",
            f"""
listener {site.port} 127.0.0.1
allow_anonymous true
connection centre
address 127.0.0.1:{centre.port}
topic actor/# both 1
restart_timeout 5
""",
        ),
    ]


@case(seconds=240, timing=DEFAULT, partitioned=True)
def restarts_bridge(world: World) -> None:
    """The same for members behind a bridge, which returns up to 5 s after the agents."""
    world.overlap_allowed = float("inf")  # each side has a turn holder until then
    centre = Foreign(world, "mosquitto", mosquitto_command)
    survive_restarts(world, centre, site=Foreign(world, "mosquitto", functools.partial(site_command, centre)))


def cluster_command(routes, own, server):
    """By default the streams of MQTT get one replica for each listed route, and two survive no loss."""
    urls = ", ".join(f'"nats://127.0.0.1:{port}"' for port in routes if port != own)
    return [
        f"{server.folder}/nats-server",
        "-c",
        server.write(
            f"nats{own}.conf",
            f"""
server_name: s{own}
listen: 127.0.0.1:{free_port()}
jetstream {{ store_dir: "{server.dir}/jetstream{own}" }}
cluster {{ name: test, listen: 127.0.0.1:{own}, routes: [{urls}] }}
mqtt {{ listen: 127.0.0.1:{server.port}, stream_replicas: 3 }}
""",
        ),
    ]


def lose_a_server(world, takes_publisher):
    routes = [free_port() for _ in range(3)]
    servers = [Foreign(world, "nats", functools.partial(cluster_command, routes, own)) for own in routes]
    for server in servers:
        server.start()
    world.broker = servers[0]
    subscriber = Subscriber(world)
    lost = servers[2]
    # doc/clusters.md gives members a `leave-after`; this is the stations' default. If the lost server has led the
    # stream of messages, clients of the other servers lose their connections too.
    for name, server in ("a", lost if takes_publisher else servers[0]), ("b", servers[1]):
        stored_agent(world, name, "--stations", "--leave-after", "30", groups=[GROUP], url=server.url)
        world.wait(f"join of {name}", 60, lambda name=name: name in subscriber.count("join"))
    fleet = Fleet([server.port for server in servers], 1000, 15, GROUP)
    world.stack.callback(fleet.close)
    names = set(fleet.apply("start"))
    world.wait("joins of all stations", 120, lambda: wait_until(now() + 1) or names <= set(subscriber.count("join")))
    wait_until(now() + DEFAULT.cycle)
    affected = [station for station in fleet.stations if station.port == lost.port]
    check(len(affected) > 100, f"only {len(affected)} stations use that server")
    killed = lost.kill()
    dead = fleet.apply("crash", affected[::3]) + ["a"] * takes_publisher
    world.wait("leaves of the dead", 180, lambda: wait_until(now() + 1) or set(dead) <= set(subscriber.count("leave")))
    world.note(
        f"of {len(affected)} stations there, the {len(affected[::3])} dead had left after {now() - killed:.0f} s"
    )
    wait_until(now() + CALM)
    extra = subscriber.count("leave") - collections.Counter(dead)
    check(not extra, f"{len(extra)} false or repeated leaves, such as {extra.most_common(3)}")


@case(seconds=200, timing=DEFAULT)
def cluster_loses_a_server(world: World) -> None:
    """Of 1,000 stations on three NATS servers, those that die with one get one leave, and those that move get none."""
    lose_a_server(world, False)


@case(seconds=200, timing=DEFAULT)
def cluster_loses_the_publisher(world: World) -> None:
    """The same if the first of the two agents has used that server."""
    lose_a_server(world, True)
