# SPDX-License-Identifier: MIT
"""Three agents on each broker as it comes, with a cycle of 2 s and with the default one: turns, deaths, a
freeze, a lease, a broker that restarts, and the retained topics before and after."""
import functools
import json
import os
import pathlib
import re
import statistics
import subprocess
import threading
import time
from typing import Callable, Sequence

from case_voting import PAIR, WAIT, await_causes, await_renewal_beyond_lease, await_roles, causes
from cases import CASES, Case
from clock import ALLOWANCE, Failure, Skip, check, check_duration, deadline, now, wait_until
from ctl import ctl, start_agent
from processes import ROOT, Node, Process, free_port
from world import NAMED, STEADY, Timing, World

HERE = pathlib.Path(__file__).resolve().parent
FOLDER = ROOT / "build" / "brokers"
INSTALLING = threading.Lock()  # two cases share a folder
DEFAULT = Timing(10.0, 1.5)
KILLS = 3
NO_WITNESS = ("amqtt",)  # brokers that keep the older of two connections with one client identifier
UNRELIABLE_WITNESS = ("mochi",)  # brokers that keep the older connection only now and then, so a test would be random


class Foreign(Process):
    """A broker that is installed into a folder, and runs in the directory of a case."""

    def __init__(self, world: World, name: str, command: Callable[["Foreign"], Sequence[str]]) -> None:
        super().__init__(name)
        self.folder, self.dir, self.port = FOLDER / name, world.dir, free_port()
        self.environment = dict(os.environ, HOME=str(world.dir))
        self.login = ""  # as in a URL
        self.version = "311"  # of MQTT, which its port surely speaks
        with INSTALLING:
            done = subprocess.run([HERE / "install", name, self.folder], text=True, check=False,
                                  stdout=subprocess.PIPE)
        if done.returncode == 77:
            raise Skip(done.stdout.strip())
        check(done.returncode == 0, f"{name} is not installed: see {self.folder}/log")
        self.command = command(self)
        self.url = f"mqtt://{self.login}127.0.0.1:{self.port}"
        world.stack.callback(self.remove)

    def write(self, name: str, text: str) -> pathlib.Path:
        path = self.dir / name
        path.write_text(text)
        return path

    def start(self) -> None:
        with open(self.dir / "broker.log", "ab") as log:
            self.process = subprocess.Popen(self.command, env=self.environment, cwd=self.dir,
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            start_new_session=True)
        self.may_end = False
        end = now() + deadline(60)
        while not self.listens():
            if self.process.poll() is not None or now() > end:
                log = (self.dir / "broker.log").read_text(errors="replace")
                raise Failure(f"{self.name} does not run: {log[-500:]}")
            time.sleep(0.05)

    def send(self, number: int) -> float:
        """To all that it consists of."""
        at = now()
        os.killpg(self.process.pid, number)
        return at

    def remove(self) -> None:
        super().remove()
        end = now() + deadline(2)
        while "ERL_EPMD_PORT" in self.environment and not self.stop_names() and now() < end:
            time.sleep(0.1)

    def stop_names(self) -> bool:
        """A server of names outlives who starts it, and ends only when it knows that that has gone."""
        return subprocess.run(["epmd", "-kill"], env=self.environment, check=False,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL).returncode == 0

    def listens(self) -> bool:
        with open("/proc/net/tcp", encoding="ascii") as table:  # a connection would be in its log
            return any(line.split()[1].endswith(f":{self.port:04X}") and line.split()[3] == "0A"
                       for line in table if ":" in line.split()[0])

    def kept(self, topic: str) -> dict:
        """What a newcomer is told of a topic."""
        done = subprocess.run(
            ["mosquitto_sub", "-L", f"{self.url}/{topic}", "-V", self.version, "-F", "%r %t %p", "-W", "1",
             "-i", f"newcomer{time.monotonic_ns()}"], capture_output=True, check=False)
        found = re.search(f"^1 {topic} (.+)$".encode(), done.stdout, re.MULTILINE)
        return json.loads(found[1]) if found else {}

    def use_erlang(self) -> None:
        root = self.folder / "root" / "usr" / "lib"
        self.environment |= {
            "PATH": f"{root}/erlang/bin:{os.environ['PATH']}",
            "ERL_LIBS": f"{root}/x86_64-linux-gnu:/usr/lib/erlang/lib",
            "LD_LIBRARY_PATH": f"{root}/x86_64-linux-gnu"}


# --- How each is run ---------------------------------------------------------------------------


def mosquitto_command(broker: Foreign) -> Sequence[str]:
    return ["/usr/sbin/mosquitto", "-p", str(broker.port)]


def rabbitmq_command(broker: Foreign) -> Sequence[str]:
    broker.login = "guest:guest@"
    broker.use_erlang()
    config = broker.write("rabbitmq.conf",
                          f"listeners.tcp.1 = 127.0.0.1:{free_port()}\n"
                          f"mqtt.listeners.tcp.1 = 127.0.0.1:{broker.port}\n")
    broker.environment |= {
        "RABBITMQ_NODENAME": f"test{broker.port}@localhost",
        "RABBITMQ_DIST_PORT": str(free_port()),
        "ERL_EPMD_PORT": str(free_port()),
        "ERL_EPMD_ADDRESS": "127.0.0.1",
        "RABBITMQ_MNESIA_BASE": str(broker.dir / "db"),
        "RABBITMQ_LOG_BASE": str(broker.dir / "log"),
        "RABBITMQ_ENABLED_PLUGINS_FILE": str(broker.write("plugins", "[rabbitmq_mqtt].\n")),
        "RABBITMQ_CONFIG_FILE": str(config),
        "RABBITMQ_CONF_ENV_FILE": "/dev/null"}
    return ["sh", f"{broker.folder}/root/usr/lib/rabbitmq/bin/rabbitmq-server"]


def rabbitmq4_command(broker: Foreign) -> Sequence[str]:
    rabbitmq_command(broker)
    root = broker.folder / "root"
    broker.environment |= {"PATH": f"{root}/bin:{os.environ['PATH']}", "ERL_LIBS": "",
                           "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-kernel inet_dist_use_interface {127,0,0,1}"}
    return [f"{root}/lib/rabbitmq/sbin/rabbitmq-server"]


def ejabberd_command(broker: Foreign) -> Sequence[str]:
    broker.login = "guest:x@"
    broker.use_erlang()
    config = broker.write("ejabberd.yml", f"""
hosts: [localhost]
auth_method: [anonymous]
allow_multiple_connections: true
anonymous_protocol: both
listen:
  - port: {broker.port}
    ip: "127.0.0.1"
    module: mod_mqtt
modules:
  mod_mqtt: {{}}
""")
    broker.environment |= {"EJABBERD_CONFIG_PATH": str(config),
                           "EJABBERD_LOG_PATH": str(broker.dir / "ejabberd.log")}
    return ["erl", "-noinput", "-mnesia", "dir", f'"{broker.dir}/db"', "-s", "ejabberd"]


def amqtt_command(broker: Foreign) -> Sequence[str]:
    config = broker.write("amqtt.yaml", f"""
listeners:
  default:
    type: tcp
    bind: 127.0.0.1:{broker.port}
plugins:
  amqtt.plugins.authentication.AnonymousAuthPlugin:
    allow_anonymous: true
""")
    return [f"{broker.folder}/venv/bin/amqtt", "-c", str(config)]


def aedes_command(broker: Foreign) -> Sequence[str]:
    return ["node", str(HERE / "aedes.mjs"), str(broker.folder), str(broker.port)]


def mochi_command(broker: Foreign) -> Sequence[str]:
    return [f"{broker.folder}/cmd", "-tcp", f"127.0.0.1:{broker.port}",
            "-ws", f"127.0.0.1:{free_port()}", "-info", f"127.0.0.1:{free_port()}"]


def nats_command(broker: Foreign) -> Sequence[str]:
    config = broker.write("nats.conf", f"""
server_name: test
listen: 127.0.0.1:{free_port()}
jetstream {{ store_dir: "{broker.dir}/jetstream" }}
mqtt {{ listen: 127.0.0.1:{broker.port} }}
""")
    return [f"{broker.folder}/nats-server", "-c", str(config)]


def moquette_command(broker: Foreign) -> Sequence[str]:
    (broker.dir / "config").mkdir()
    (broker.dir / "data").mkdir()
    broker.write("config/moquette.conf", f"""
host 127.0.0.1
port {broker.port}
allow_anonymous true
data_path {broker.dir}/data
telemetry_enabled false
""")
    return ["java", "-Djava.net.preferIPv4Stack=true", f"-Dmoquette.path={broker.dir}",
            "-cp", f"{broker.folder}/jars/*", "io.moquette.broker.Server"]


def artemis_command(broker: Foreign) -> Sequence[str]:
    (broker.dir / "etc").mkdir()
    broker.write("etc/broker.xml", f"""
<configuration xmlns="urn:activemq"><core xmlns="urn:activemq:core">
  <security-enabled>false</security-enabled>
  <journal-type>NIO</journal-type>
  <acceptors><acceptor name="mqtt">tcp://127.0.0.1:{broker.port}?protocols=MQTT</acceptor></acceptors>
</core></configuration>
""")
    return ["java", "-Djava.net.preferIPv4Stack=true", "-cp", f"{broker.folder}/jars/*",
            "org.apache.activemq.artemis.core.server.embedded.Main", str(broker.dir)]


def hivemq_command(broker: Foreign) -> Sequence[str]:
    for name in ("conf", "data", "extensions"):
        (broker.dir / name).mkdir()
    broker.write("conf/config.xml", f"""<?xml version="1.0"?>
<hivemq>
  <listeners><tcp-listener>
    <port>{broker.port}</port><bind-address>127.0.0.1</bind-address>
  </tcp-listener></listeners>
  <anonymous-usage-statistics><enabled>false</enabled></anonymous-usage-statistics>
</hivemq>
""")
    return ["java", "-Djava.net.preferIPv4Stack=true", "-cp", f"{broker.folder}/jars/*",
            str(HERE / "HiveMQ.java"), str(broker.dir)]


def rumqttd_command(level: int, broker: Foreign) -> Sequence[str]:
    """A port speaks one version: level 4 is 3.1.1."""
    broker.version = "5" if level == 5 else "311"
    config = broker.write("rumqttd.toml", f"""
id = 0
[router]
max_connections = 100
max_outgoing_packet_count = 200
max_segment_size = 104857600
max_segment_count = 10
[v{level}.1]
name = "mqtt"
listen = "127.0.0.1:{broker.port}"
next_connection_delay_ms = 1
[v{level}.1.connections]
connection_timeout_ms = 60000
max_payload_size = 20480
max_inflight_count = 100
dynamic_filters = {"true" if level == 4 else "false"}
""")
    return [f"{broker.folder}/bin/rumqttd", "-c", str(config)]


# The name of a case, what is installed for it, and how that is run.
BROKERS = (
    ("mosquitto", "mosquitto", mosquitto_command),
    ("rabbitmq", "rabbitmq", rabbitmq_command),
    ("rabbitmq4", "rabbitmq4", rabbitmq4_command),
    ("ejabberd", "ejabberd", ejabberd_command),
    ("amqtt", "amqtt", amqtt_command),
    ("aedes", "aedes", aedes_command),
    ("aedes2", "aedes2", aedes_command),
    ("mochi", "mochi", mochi_command),
    ("nats", "nats", nats_command),
    ("moquette", "moquette", moquette_command),
    ("artemis", "artemis", artemis_command),
    ("hivemq", "hivemq", hivemq_command),
    ("rumqttd3", "rumqttd", functools.partial(rumqttd_command, 4)),
    ("rumqttd5", "rumqttd", functools.partial(rumqttd_command, 5)),
)


# --- What must hold on all of them ---------------------------------------------------------------


def living(world: World) -> list[Node]:
    return [node for node in world.nodes if not node.may_end]


def await_settled(world: World, after: float) -> None:
    def is_settled(node: Node) -> bool:
        told = world.events(("settled", "settling"), after, node)
        return bool(told) and told[-1].kind == "settled" and told[-1]["total"] == len(living(world))
    world.wait("index of all", 30, lambda: all(map(is_settled, living(world))))


def await_kept(world: World, broker: Foreign) -> None:
    """A newcomer is told the present leader and all members."""
    names = sorted(node.name for node in living(world))
    world.wait("retained leader", world.timing.rescue_max, lambda:
               world.events("tag")[-1].node.name == broker.kept("actor/g/leader").get("node"))
    world.wait("retained roster", world.timing.rescue_max, lambda:
               sorted(one["node"] for one in broker.kept("actor/g/roster").get("members", ())) == names)


def replace_holder(world: World, end: Callable[[Node], float]) -> float:
    """Ends the holder a while into its turn, and starts another node. Returns the time to the next tag."""
    tag = world.next_tag()
    wait_until(tag.mono + 2 * world.timing.gap)
    at = end(tag.node)
    followed = world.await_event("tag", world.timing.rescue_max, after=at, but=tag.node).mono
    took = followed - at
    world.node(f"n{len(world.nodes)}")
    await_settled(world, at)
    return took


def check_followed(world: World, what: str, trials: Sequence[float]) -> None:
    median = statistics.median(trials)
    world.note(f"followed {median:.2f} s after {what}")
    check_duration(median, 1.3 * world.timing.gap + ALLOWANCE, f"followed too late after {what}: {trials}")


def check_freeze(world: World) -> None:
    holder = world.next_tag().node
    world.await_event("tag", world.timing.rescue_max, after=holder.freeze(), but=holder)
    world.await_all_tagged([holder], after=holder.thaw())


def check_restart(world: World, broker: Foreign) -> None:
    killed = broker.kill()
    broker.start()
    for node in living(world):
        world.await_event("link-up", 15, after=killed, node=node)
    world.await_turns(3, after=now())
    await_kept(world, broker)


def check_lease(world: World) -> None:
    """A turn of six keepalives lasts to its end."""
    long = world.node("long", "--cycle", "12", "--gap", "0.5", "--keepalive", "2", groups=["long"])
    world.await_event("untag", 15, node=long)
    ends = [untag["reason"] for untag in world.events("untag", node=long)]
    check("lease" not in ends, "a lease ended though the link is fine")


def behave(world: World, broker: Foreign) -> None:
    broker.start()
    world.url = broker.url
    start = now()
    nodes = world.group("abc")
    await_settled(world, start)
    settled = now()
    world.note("MQTT 3.1.1" if nodes[0].said(r"MQTT 3\.1\.1") else "MQTT 5")
    world.note(f"settled after {settled - start:.1f} s")
    world.await_turns(15, after=settled)
    world.check_undisturbed(nodes, settled, now())
    await_kept(world, broker)
    check_followed(world, "a kill", [replace_holder(world, Node.kill) for _ in range(KILLS)])
    check_followed(world, "an end", [replace_holder(world, Node.terminate)])
    check_freeze(world)
    check_restart(world, broker)
    check_lease(world)


def add_case(name: str, program: str, command: Callable[[Foreign], Sequence[str]], timing: Timing) -> None:
    def run(world: World) -> None:
        """Three agents on this broker."""
        world.timing = timing
        behave(world, Foreign(world, program, command))
    CASES.append(Case(f"{name}_cycle{timing.cycle:.0f}", run, 45 * timing.cycle, timing, timing is NAMED, False))


def serve_as_witness(world: World, broker: Foreign) -> None:
    """A broker that does not evict must fail the take-over test. Any other supports a pair through both deaths."""
    broker.start()
    nodes = [start_agent(world, name, *PAIR, "--witness", broker.url) for name in "ab"]
    if broker.name == "rumqttd" and broker.version == "5":  # that port refuses the witness's MQTT 3.1.1
        leader = world.await_event("steady", 3 * WAIT).node
        await_causes(world, [node for node in nodes if node is not leader], "witness-down")
        world.note("is reported as down")
        return
    if broker.name in NO_WITNESS:
        await_causes(world, nodes, "witness-shared", seconds=6 * WAIT)
        world.note("fails the take-over test")
        return
    if broker.name == "nats":  # it refuses a client identifier for a second after a take-over
        leader = world.await_event("steady", 3 * WAIT).node
        world.await_event("steady", 7 * WAIT, after=now() + 6 * WAIT)
        world.wait("the failed test", WAIT, lambda: "witness-unproved" in causes(leader))
        check(ctl(leader, "check").returncode == 1, "the verdict is not degraded")
        world.note("does not pass the take-over test")
        return
    leader, peer = await_roles(world, nodes)
    world.await_event("steady", 5 * WAIT, after=now() + 4.5 * WAIT)
    check(not causes(leader), f"the redundancy is not full: {causes(leader)}")
    await_renewal_beyond_lease(world, leader, peer.kill())
    peer = start_agent(world, peer.name, *PAIR, "--witness", broker.url)
    await_causes(world, [leader, peer])
    world.await_event("steady", 4, after=leader.kill(), node=peer)


def add_witness_case(name: str, program: str, command: Callable[[Foreign], Sequence[str]]) -> None:
    def run(world: World) -> None:
        """Two voters with this broker as witness."""
        serve_as_witness(world, Foreign(world, program, command))
    CASES.append(Case(f"{name}_witness", run, 60, STEADY, False, False))


for row in BROKERS:
    add_case(*row, NAMED)
    add_case(*row, DEFAULT)
    if row[0] not in UNRELIABLE_WITNESS:
        add_witness_case(*row)
