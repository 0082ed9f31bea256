# SPDX-License-Identifier: MIT
"""The agent's connection to its broker: proxy variables, inherited sockets, duplicates and silence."""

import collections
import os
import pathlib
import signal
import sys

from case_faults import start_second
from cases import RETRANSMISSION, case
from clock import check, now
from lan import Host, Lan
from mqtt import packet, text
from processes import Broker, Node, free_port
from proxy import Proxy
from world import NAMED, Timing, World

# Runs a command under a seccomp filter that answers close_range (436) with ENOSYS.
WITHOUT_CLOSE_RANGE = """
import ctypes, os, struct, sys
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
rules = [(LOAD, 0, 0, 0), (JUMP_IF_EQUAL, 0, 1, 436), (RETURN, 0, 0, 0x50026), (RETURN, 0, 0, 0x7FFF0000)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
prctl, long = ctypes.CDLL(None).prctl, ctypes.c_ulong
assert prctl(38, long(1), long(0), long(0), long(0)) == 0  # PR_SET_NO_NEW_PRIVS
assert prctl(22, long(2), struct.pack("HP", len(rules), ctypes.addressof(code))) == 0  # PR_SET_SECCOMP
os.dup2(os.open("/dev/zero", os.O_RDONLY), 200)  # inherited, and not close-on-exec
os.execv(sys.argv[1], sys.argv[1:])
"""


def lines(path: pathlib.Path) -> list[str]:
    return path.read_text().splitlines() if path.exists() else []


@case(seconds=4)
def hook_inherits_no_descriptor(world: World) -> None:
    """On a kernel without close_range a hook gets only the three standard descriptors."""
    world.start_broker()
    path = world.dir / "pid"
    world.node("a", "--on", f"tag=echo $$ >>{path}; exec sleep 30",
               prefix=[sys.executable, "-c", WITHOUT_CLOSE_RANGE])
    hook = pathlib.Path("/proc") / world.wait("hook", 10, lambda: lines(path))[0]
    world.wait("sleeping hook", 5, lambda: "(sleep) S" in (hook / "stat").read_text())
    descriptors = {name: os.readlink(hook / "fd" / name) for name in os.listdir(hook / "fd")}
    check(sorted(descriptors) == ["0", "1", "2"], f"the hook has {descriptors}")


@case(seconds=2)
def paho_trace_on_request(world: World) -> None:
    """Paho's own variable turns its trace on."""
    world.start_broker()
    trace = world.dir / "trace"
    world.node("a", prefix=["env", f"MQTT_C_CLIENT_TRACE={trace}", "MQTT_C_CLIENT_TRACE_LEVEL=PROTOCOL"])
    world.await_event("link-up", 10)
    check(b"CONNACK" in trace.read_bytes(), "the trace is off")


@case(seconds=8)
def proxy_variables(world: World) -> None:
    """The agent connects directly despite http_proxy. Its hooks and its file of settings still see the
    variables, also after a reload and after a reload that restarts the process."""
    world.start_broker()
    proxy = f"http://127.0.0.1:{free_port()}"
    path, file = world.dir / "seen", world.dir / "a.conf"
    script = world.dir / "hook"
    script.write_text(f'echo "$1 $2 $http_proxy $https_proxy" >>{path}\n')

    def write(stage: str, keepalive: int) -> None:
        file.write_text(
            f"keepalive = {keepalive}\n"
            f'group g {{ on {{ event = "tag,untag" exec = {{"/bin/sh", "{script}", "{stage}", '
            '"${http_proxy}"} } }\n')

    write("start", 5)
    node = world.node("a", "-c", str(file), groups=[],
                      prefix=["env", f"http_proxy={proxy}", f"https_proxy={proxy}/s"])
    world.await_event("link-up", 10)
    for stage, keepalive in (("start", 5), ("reload", 5), ("restart", 6)):
        if stage != "start":
            write(stage, keepalive)
            node.send(signal.SIGHUP)
        expected = f"{stage} {proxy} {proxy} {proxy}/s"
        world.wait(f"line '{expected}'", 10, lambda line=expected: line in lines(path))
    world.wait("second connection", 10, lambda: sum("link is up" in line for line in node.log) == 2)


@case(seconds=22, timing=NAMED)
def duplicated_packets(world: World) -> None:
    """Every packet of the group arrives twice, also at its sender. Both nodes take turns undisturbed, and
    a second process with one of their names still ends."""
    world.start_broker()
    topic = "actor/g"
    tap = world.tap(topic)
    copies: collections.Counter[bytes] = collections.Counter()  # sent by the tap, not yet returned

    older: set[int] = set()  # the nonce of the first process of a, once the group has settled
    held: list[bytes] = []

    def send_copy(payload: bytes) -> None:
        copies[payload] += 1
        tap.socket.sendall(packet(0x30, text(topic) + payload))

    def duplicate() -> None:
        heard = tap.heard[-1]
        if copies[heard.payload] > 0:
            copies[heard.payload] -= 1
        elif older and heard.decoded()["t"] == "init":
            held.append(heard.payload)  # J5: a copy that precedes the older one's response leaves it to the nonces
        else:
            send_copy(heard.payload)
            while held and heard.decoded().get("nonce") in older:
                send_copy(held.pop())

    tap.changed = duplicate
    started = now()
    nodes = world.group("ab")
    world.await_all_tagged(nodes)
    settled = now()
    world.await_turns(5, after=settled)
    world.check_undisturbed(nodes, settled, now())
    pings = [heard.payload for heard in tap.pings(topic, started)]
    check(len(pings) >= 10 and pings[0] in pings[1:], "the beacons were not duplicated")
    messages = [heard.decoded() for heard in tap.on(topic)]
    older.update(message["nonce"] for message in messages if message["t"] == "vers" and message["node"] == "a")
    start_second(world, nodes)
    check(not held, "the second process's `init` was not duplicated")


@case(seconds=8)
def newcomer_beside_cut_off_holder(world: World) -> None:
    """A node that starts just after the holder's connection has gone silent takes no turn before the
    holder's lease has ended."""
    world.timing = Timing(8.0, 0.3)
    proxy = Proxy(world.start_broker().port)
    world.stack.callback(proxy.close)
    holder = world.node("a", "--keepalive", "4", url=proxy.url)
    world.await_event("tag", 10, node=holder)
    proxy.cut()
    newcomer = world.node("b", "--keepalive", "4")
    ended = world.await_event("untag", 10, node=holder)
    began = world.await_event("tag", 10, node=newcomer)
    check(began.mono > ended.mono, f"both held the turn for {ended.mono - began.mono:.2f} s")


def undelivered_bytes(host: Host) -> int:
    return sum(int(line.split()[2]) for line in host.run("ss", "--tcp", "--numeric", "--no-header").splitlines())


def end_during_outage(world: World, lan: Lan, node: Node, end) -> None:
    """Cuts off the last host, ends its agent, and checks that no packets remain."""
    client = lan.hosts[-1]
    lan.cut(client.number)
    world.await_event("unsteady", 10, after=now(), node=node)
    check(undelivered_bytes(client) > 0, "the agent has sent nothing during the outage")
    end(node)
    node.wait(5)
    check(undelivered_bytes(client) == 0, f"packets remain after {end.__name__}: {client.run('ss', '-tn')}")
    lan.heal()


@case(seconds=10, timing=NAMED, real_clock=RETRANSMISSION)
def restart_during_outage(world: World) -> None:
    """An agent that ends while it is cut off leaves no packets in the kernel, which its successor would take for
    another process of its name. Without an outage, the broker receives its DISCONNECT."""
    lan = Lan(2)
    world.stack.callback(lan.close)
    server, client = lan.hosts
    broker = Broker(world.dir, "allow_anonymous true", "listener 1883")
    mosquitto = world.spawn("mosquitto", [*server.prefix, broker.program, "-c", str(broker.config)])
    world.url, world.places = f"mqtt://{server.address}", {"a": client.prefix}

    def start() -> Node:
        node = world.node("a")
        world.await_event("steady", 10, node=node)
        return node

    for end in (Node.kill, Node.terminate):
        end_during_outage(world, lan, start(), end)
    node = start()
    node.terminate()
    node.wait(5)
    world.await_word(mosquitto, r"Client actord-a-\w+ disconnected\.")
    mosquitto.kill()


@case(seconds=10, timing=NAMED, real_clock=RETRANSMISSION)
def restart_during_outage_with_tunnel(world: World) -> None:
    """No packets remain if the agent uses its loopback tunnel, as for two connections to a named WebSocket server."""
    lan = Lan(2)
    world.stack.callback(lan.close)
    server, client = lan.hosts
    broker = Broker(world.dir, "allow_anonymous true", "listener 8080", "protocol websockets", "socket_domain ipv4")
    mosquitto = world.spawn("mosquitto", [*server.prefix, broker.program, "-c", str(broker.config)])
    hosts = world.dir / "hosts"
    hosts.write_text(f"{server.address} broker.test\n")
    with_hosts = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts)]
    world.url, world.places = "ws://broker.test:8080/mqtt", {"a": [*client.prefix, *with_hosts]}
    for end in (Node.kill, Node.terminate):
        node = world.node("a", "--events-to", world.url)
        world.await_event("steady", 10, node=node)
        world.wait("tunnel", 10, lambda: client.run("ss", "--tcp", "--no-header", "dst", "127.0.0.1"))
        end_during_outage(world, lan, node, end)
    mosquitto.kill()
