# SPDX-License-Identifier: MIT
"""The loopback relay between the MQTT library and the broker, and how it recognizes its own process."""

from cases import case
from clock import check
from lan import Lan
from member_program import start_listener
from processes import Broker
from world import DEFAULTS, World

# A program always reaches a broker that is exempt from a proxy through the relay.
THROUGH_RELAY = ["env", "http_proxy=http://127.0.0.1:9", "no_proxy=*", "PAHO_C_CLIENT_USE_HTTP_PROXY=TRUE"]

# Rewrites the source of loopback connections, as `masquerade` does, but needs no NAT in the kernel.
REWRITE_LOOPBACK = """
table ip rewrite {
    chain out {
        type filter hook output priority 0
        ip daddr 127.0.0.2 ip daddr set 127.0.0.1 accept
        ip daddr 127.0.0.1 ip saddr set 127.0.0.2
    }
}
"""


@case(seconds=15, timing=DEFAULTS)
def relay_serves_a_program_without_main_thread(world: World) -> None:
    """A program whose main() has ended with pthread_exit() still connects."""
    broker = world.start_broker()
    broker.kill()
    world.places = {"a": THROUGH_RELAY}
    program = start_listener(world, "a", "threads")
    world.await_word(program, "link is down")
    broker.start()
    world.wait("the role", 20, lambda: program.said("^callback: a$"))


@case(seconds=20, timing=DEFAULTS)
def relay_names_nat(world: World) -> None:
    """If a rule rewrites loopback connections, the link's error names NAT. Without the rule, the link comes up."""
    lan = Lan(2)
    world.stack.callback(lan.close)
    server, client = lan.hosts
    broker = Broker(world.dir, "allow_anonymous true", "listener 1883")
    mosquitto = world.spawn("mosquitto", [*server.prefix, broker.program, "-c", str(broker.config)])
    client.run("nft", "-f", "-", given=REWRITE_LOOPBACK)

    world.url, world.places = f"mqtt://{server.address}", {"a": [*client.prefix, *THROUGH_RELAY]}
    program = start_listener(world, "a", "competing")
    world.wait("the cause", 20, lambda: program.said("link is down: .*loopback connection.*refused.*NAT"))
    check(not mosquitto.said("New client connected"), "the relay has accepted a connection that it cannot identify")

    client.run("nft", "delete", "table", "ip", "rewrite")
    world.wait("the role", 30, lambda: program.said("^leader: a$"))
    mosquitto.kill()


@case(seconds=10, timing=DEFAULTS)
def websocket_avoids_a_broken_relay(world: World) -> None:
    """If NAT breaks the relay, a WebSocket link still reaches its name's second address."""
    lan = Lan(2)
    world.stack.callback(lan.close)
    server, client = lan.hosts
    broker = Broker(world.dir, "allow_anonymous true", "listener 8080", "protocol websockets", "socket_domain ipv4")
    mosquitto = world.spawn("mosquitto", [*server.prefix, broker.program, "-c", str(broker.config)])
    client.run("nft", "-f", "-", given=REWRITE_LOOPBACK)
    hosts = world.dir / "hosts"
    hosts.write_text(f"{client.address} broker.test\n{server.address} broker.test\n")
    resolver = world.dir / "host.conf"
    resolver.write_text("multi on\n")
    with_hosts = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', str(hosts)]

    world.url = "ws://broker.test:8080/mqtt"
    world.places = {"a": [*client.prefix, "env", f"RESOLV_HOST_CONF={resolver}", *with_hosts]}
    node = world.node("a")
    world.await_event("link-up", 10, node=node)
    check(node.said("loopback connection.*refused"), "the relay has not been tried")
    node.terminate()
    node.wait(5)
    mosquitto.kill()
