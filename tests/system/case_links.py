# SPDX-License-Identifier: MIT
"""Several links (--link): the loss of one changes nothing, and each has its own settings and state.

In the environment: LOSSES, how many times link_losses takes a link away in each of its worlds."""
import contextlib
import os
import pathlib
import secrets
import signal
import subprocess
import sys
from typing import Callable, Sequence

from api import ask
from cases import case
from clock import check, deadline, now
from ctl import Runner, ctl, require_ctl, start_agent
from lan import Lan
from mqtt import Tap
from processes import ROOT, Broker, Event, Node
from proxy import Proxy
from world import STEADY, Timing, World

LOSSES = int(os.environ.get("LOSSES", "4"))
CALM = Timing(2.4, 0.75)  # the shortest lease, 1.5 s, outlasts the stalls of a busy machine
CHANGES = ("unsteady", "settling", "settled", "leave", "join", "link-down", "link-up", "deaf", "detag")

Fault = Callable[[Sequence[int], bool], None]  # takes a link from these nodes (True), or returns it


def key_options(world: World) -> list[str]:
    path = world.dir / "keys"
    if not path.exists():
        path.write_text(f"{secrets.token_hex(32)}\n")
    return ["--key-file", str(path)]


def another_broker(world: World, name: str, *lines: str) -> Broker:
    (world.dir / name).mkdir(mode=0o755)
    broker = Broker(world.dir / name, *lines)
    world.stack.callback(broker.remove)
    broker.start()
    return broker


def links_of(node: Node) -> list[dict]:
    return list(ask(node.socket, "/v1/groups")[1]["links"])


def has_tcp_backlog(node: Node) -> bool:
    """Whether a connection on the node's host has data that the peer has not acknowledged."""
    rows = pathlib.Path(f"/proc/{node.process.pid}/net/tcp").read_text().splitlines()[1:]
    return any(row.split()[3] == "01" and int(row.split()[4].split(":")[0], 16) > 0 for row in rows)


def await_links(world: World, nodes: Sequence[Node]) -> None:
    """Until each link of each node has delivered a packet from now on."""
    begin = now()
    world.wait("packets on all links", 40, lambda: all(
        link["up"] and (link["heard"] or 0) > begin for node in nodes for link in links_of(node)))


def await_settled(world: World, nodes: Sequence[Node]) -> Event:
    """Returns the steady leader's latest event."""
    def is_settled(node: Node) -> bool:
        events = world.events(("settled", "settling"), node=node)
        return bool(events) and events[-1]["total"] == len(nodes)
    world.wait("indexes for all", 30, lambda: all(map(is_settled, nodes)))
    return world.await_event("steady", 10, after=now())


def lose_links(world: World, nodes: Sequence[Node], faults: Sequence[Fault]) -> None:
    """Takes each link in turn from the leader, from all nodes, and from a follower."""
    runners = [Runner(world, node, "--", "sleep", "100000") for node in nodes]
    await_links(world, nodes)
    await_settled(world, nodes)
    world.wait("the job", 15, lambda: any(runner.command() for runner in runners))
    steady = await_settled(world, nodes)
    leader, begin = nodes.index(steady.node), now()
    jobs = [runner.command() for runner in runners]
    victims = ([leader], range(len(nodes)), [(leader + 1) % len(nodes)])
    for loss in range(LOSSES):
        fault, chosen = faults[loss % len(faults)], victims[loss // 2 % len(victims)]
        fault(chosen, True)
        # A failover would be complete after a lease and two gaps.
        world.await_event("steady", 10, after=now() + 4 * world.timing.gap)
        fault(chosen, False)
        await_links(world, nodes)
        changes = [event.data for event in world.events(CHANGES, begin)] + [
            event.data for event in world.events("steady", begin) if event["epoch"] != steady["epoch"]]
        world.check_unless_stalled(not changes, f"loss {loss + 1} has changed the group: {changes[:1]}", begin)
        world.check_unless_stalled([runner.command() for runner in runners] == jobs,
                                   f"loss {loss + 1} has interrupted the job", begin)
    world.note(f"{LOSSES} losses")


def lose_one_of_two_brokers(world: World) -> None:
    """The first broker falls silent. The second also drops its clients, or is killed."""
    brokers = [another_broker(world, name) for name in ("one", "two")]
    proxies = [[Proxy(broker.port) for _ in "abc"] for broker in brokers]
    for proxy in proxies[0] + proxies[1]:
        world.stack.callback(proxy.close)

    def silence(chosen: Sequence[int], is_lost: bool) -> None:
        for number in chosen:
            (proxies[0][number].cut if is_lost else proxies[0][number].heal)()

    def disconnect(chosen: Sequence[int], is_lost: bool) -> None:
        proxy = proxies[1][chosen[0]]
        if len(chosen) > 1:
            (brokers[1].kill if is_lost else brokers[1].start)()
        elif is_lost:
            proxy.cut()
            for pair in list(proxy.pairs):
                with contextlib.suppress(OSError):  # earlier connections are closed
                    pair.reset()  # the broker publishes the node's will
        else:
            while proxy.pairs:
                proxy.pairs.pop().close()
            proxy.heal()

    lose_links(world, [start_agent(world, name, "--link", proxies[1][number].url, *key_options(world),
                                   url=proxies[0][number].url) for number, name in enumerate("abc")],
               (silence, disconnect))


def lose_broker_or_lan(world: World) -> None:
    """The hosts' firewalls drop one link's packets in both directions."""
    lan = Lan(4)
    world.stack.callback(lan.close)
    broker = Broker(world.dir, "listener 1883 10.77.0.4", "allow_anonymous true")
    world.stack.callback(broker.remove)
    with open(broker.log, "wb") as log:
        broker.process = subprocess.Popen([*lan.host(4).prefix, broker.program, "-c", broker.config],
                                          stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def firewall(protocol: str) -> Fault:
        rules = "".join(f"chain {hook} {{ type filter hook {hook} priority 0; meta l4proto {protocol} drop; }}; "
                        for hook in ("input", "output"))

        def fault(chosen: Sequence[int], is_lost: bool) -> None:
            for number in chosen:
                lan.host(number + 1).run("nft", "-f", "-", given=(
                    f"table inet lost {{ {rules} }}\n" if is_lost else "delete table inet lost\n"))
            # A link that receives again may still be unable to send, until TCP's next retransmission.
            for node in () if is_lost else world.nodes:
                world.wait("end of TCP's backlog", 10, lambda node=node: not has_tcp_backlog(node))
        return fault

    peers = "udp://0.0.0.0:7777?" + "&".join(f"peer=10.77.0.{number}" for number in (1, 2, 3))
    lose_links(world, [start_agent(world, name, "--link", peers, *key_options(world), url="mqtt://10.77.0.4",
                                   prefix=lan.host(number + 1).prefix) for number, name in enumerate("abc")],
               (firewall("tcp"), firewall("udp")))


@case(seconds=30)
def link_losses_two_brokers(world: World) -> None:
    """B1, B4: losing either broker, at one node or at all, changes no role or index, and the job runs on."""
    world.timing = CALM
    lose_one_of_two_brokers(world)


@case(seconds=30)
def link_losses_broker_and_lan(world: World) -> None:
    """B1, B2: likewise with a broker and unicast."""
    world.timing = CALM
    lose_broker_or_lan(world)


@case(seconds=17, timing=STEADY)
def link_state(world: World) -> None:
    """Each broker has its own login and retained topics. Events, status and metrics show each link."""
    first = world.start_broker()
    logins, password = world.dir / "logins", world.dir / "pass word"
    password.write_text("second\n")
    subprocess.run(["mosquitto_passwd", "-b", "-c", logins, "me", "second"], check=True, capture_output=True)
    second = another_broker(world, "two", f"password_file {logins}", "allow_anonymous true")
    shown = f"mqtt://me@127.0.0.1:{second.port}"
    url = f"{shown}?password-file={world.dir}/pass%20word&client-id=spare"
    node = start_agent(world, "a", "--link", url, *key_options(world), "--client-id", "main",
                       "--on", f"transport-down=touch {world.dir}/hook")

    def await_state(kind: str, after: float) -> None:
        world.wait(kind, 10, lambda: [event for event in world.events(kind, after) if event["url"] == shown])

    def await_retained(broker: Broker) -> None:
        tap = Tap(broker.port, ["actor/g/+"], world.changed)
        world.stack.callback(tap.close)
        world.wait("the group's topics", 10, lambda: {message.topic for message in list(tap.heard)} >= {
            "actor/g/leader", "actor/g/steady", "actor/g/roster"})

    await_state("transport-up", 0)
    await_retained(first)
    await_retained(second)
    world.wait("both logins", 5, lambda: " as main (" in first.log.read_text() and
               " as spare (" in second.log.read_text() and "u'me'" in second.log.read_text())
    check("u'me'" not in first.log.read_text(), "the first broker got the second broker's login")
    killed = second.kill()
    await_state("transport-down", killed)
    links = links_of(node)
    check([(link["url"], link["up"], bool(link["reason"])) for link in links] ==
          [(first.url, True, False), (shown, False, True)], f"the status: {links}")
    metrics = ask(node.socket, "/metrics")[1]
    for line in (f'actord_transport_up{{url="{shown}"}} 0', f'actord_transport_up{{url="{first.url}"}} 1',
                 f'actord_transport_outages_total{{url="{shown}"}} 1', "actord_link_up 1"):
        check(line in metrics, f"the metrics lack {line}")
    world.wait("the hook", 5, (world.dir / "hook").exists)
    second.start()
    await_state("transport-up", killed)
    await_retained(second)
    check(not world.events("link-down"), "the loss of one link was reported as the loss of all")
    first.kill()
    second.kill()
    check("all links are down" in world.await_event("link-down", 10)["reason"], "the reason names one link")


@case(seconds=13, timing=STEADY)
def link_added_by_reload(world: World) -> None:
    """A reload adds a link. Nodes with different sets of links form a group over the link that they share,
    and learn each other's tags, without counting copies as dropped."""
    world.start_broker()
    config = world.dir / "a.conf"
    config.write_text("")
    bus = f"local:{world.dir}/bus"
    both = start_agent(world, "b", "--tag", "rack=2", "--link", bus, *key_options(world))
    world.wait("both links of b", 10, lambda: len(world.events("transport-up")) == 2)
    nodes = [start_agent(world, "a", "--config", str(config), *key_options(world)), both]
    await_settled(world, nodes)
    config.write_text(f'link = {{"{bus}", "mqtt://127.0.0.1:1?ca=/nowhere"}}\n')
    check("/nowhere" in ctl(nodes[0], "reload").stderr, "a link's missing file was accepted")
    config.write_text(f'link = {{"{bus}"}}\n')
    reloaded = nodes[0].send(signal.SIGHUP)
    nodes[0].left_at.append(reloaded)
    world.wait("both links", 10, lambda: len(world.events("transport-up", reloaded, nodes[0])) == 2)
    await_links(world, nodes)
    world.wait("the tags of b", 10, lambda: any(
        event["tags"] == {"rack": "2"} for event in world.events("peer", reloaded, nodes[0])))
    # A challenge that times out on a busy machine drops packets for the same reason.
    world.check_unless_stalled(not both.said("dropped a message: .*(again|replay)"), "copies were logged")


@case(seconds=8)
def link_late_at_start(world: World) -> None:
    """B1, L1: a newcomer learns of a frozen leader's lease over the link that connects second."""
    world.timing = Timing(8, 1)
    proxy = Proxy(world.start_broker().port)
    world.stack.callback(proxy.close)
    options = ["--lease", "longest", *key_options(world)]
    for name in "bc":
        start_agent(world, name, *options)
    leader = world.await_event("steady", 20).node
    world.await_event("steady-ping", 10, but=leader)
    proxy.cut()
    leader.freeze()
    node = start_agent(world, "a", "--raw", "--link", f"local:{world.dir}/bus", *options, url=proxy.url)
    world.await_event("link-up", 10, node=node)
    proxy.heal()
    world.wait("the member's `wait`", 3, lambda: any(
        "wait" in event["message"].values() for event in world.events("raw", node=node)))


@case(seconds=8, long_lease=True)
def link_strict_discovery(world: World) -> None:
    """A strict group forms over the second link while the first has never worked."""
    dead = another_broker(world, "dead")
    dead.kill()
    for name in "abc":
        start_agent(world, name, "--link", world.url, *key_options(world), "--strict", "none",
                    "--strict-expect", "3", "--strict-key", key_options(world)[1], url=dead.url)
    world.wait("three voters", 20, lambda: any(
        len(event["voters"]) == 3 for event in world.events("strict-members")))


@case(seconds=2)
def link_settings(world: World) -> None:
    """--check finds an error in any link, shows no password, and prints the times of an encrypted group."""
    keys, first = key_options(world), ["-t", "mqtt://127.0.0.1:1"]
    four = [word for port in "2345" for word in ("--link", f"mqtt://127.0.0.1:{port}")]
    for options, expected in (
            (["--link", "mqtt://127.0.0.1:2"], "--key-file"),
            ([*keys, *four], "at most 3"),
            ([*keys, "--link", first[1]], "given twice"),
            ([*keys, "--link", "mqtt://127.0.0.1:2?alpn=x"], "alpn"),
            ([*keys, "--link", "udp://239.1.2.3?ttl=0"], "ttl"),
            ([*keys, "--link", "mqtt://127.0.0.1:2?cafile=x"], "unknown option cafile"),
            ([*keys, "--link", "mqtt://127.0.0.1:2?ca="], "one path"),
            ([*keys, "--link", "serf://127.0.0.1:2"], "URL serf")):
        for mode in (["--check"], ["--listen", "none"]):
            done = world.run(*first, *options, *mode)
            check(done.returncode == 2 and expected in done.stderr, f"{options} {mode}: {done.stderr}")
    alone = world.run(*first, *keys, "--check").stdout
    both = world.run(*first, *keys, "--link", "mqtt://me:secret@127.0.0.1:2", "--check").stdout
    check("2 links" in both and "secret" not in both, both)
    check(all(line in both for line in alone.splitlines() if "failover," in line), both)
    lan = world.run("-t", "udp://239.1.2.3", "--link", first[1], *keys, "--profile", "lan", "--check").stdout
    check("gap 0.3 s" in lan, f"the profile ignores the link over TCP: {lan}")


@case(seconds=15)
def demo_links(world: World) -> None:
    """What ./demo links shows."""
    require_ctl()
    another_broker(world, "installed").kill()  # skips the case without mosquitto
    done = subprocess.run([sys.executable, "-B", ROOT / "examples/demo_links.py"], text=True, capture_output=True,
                          timeout=deadline(40), check=False)
    world.check_unless_stalled(done.returncode == 0 and "without a broker" in done.stdout, done.stdout + done.stderr)
