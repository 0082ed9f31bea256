# SPDX-License-Identifier: MIT
"""Silent members are asked before they leave, and newcomers learn of all members (rule H6). tests/sim/test_silence.c
has the rule's details; these cases test each transport and the settings."""

import json

from bridge import start_site
from case_presence import await_said, check_said
from case_udp import start_lan
from cases import case
from clock import check, now, require_virtual_clock, wait_until
from ctl import ctl, start_agent
from processes import Broker, Node
from proxy import Proxy
from subscriber import Subscriber
from world import DEFAULTS, STEADY, TOLERANT, World

MINIMAL = ("--profile", "minimal")
NAMES = "abcdefgh"  # more than the ring holds


def write_key(world: World) -> str:
    key = world.dir / "key"
    key.touch(mode=0o600)
    key.write_text("5a" * 32 + "\n")
    return str(key)


def lose_disabled_member(world: World, nodes: list[Node], seconds: float, *site: Broker) -> None:
    """A disabled member misses no turn. The last node stays while it runs, and leaves within `seconds` of a freeze.
    Its site's broker dies with it, and so sends no will."""
    *others, victim = nodes
    await_said(world, others, "join", None, victim.name, 0, 5)
    check(ctl(victim, "disable").returncode == 0, "the member was not disabled")
    begin = now()
    wait_until(begin + 3 * seconds)
    check(not world.events("leave", begin), "a living member has left")
    for broker in site:
        broker.kill()
    frozen = victim.freeze()
    await_said(world, others, "leave", "expired", victim.name, frozen, seconds)
    victim.kill()


def join_quickly(world: World, nodes: list[Node], *options: str) -> Node:
    """Starts the node z, which must learn of all others within 10 gap, the 15 s of the defaults."""
    world.await_turns(8, after=now())
    newcomer = start_agent(world, "z", *options)
    begin = world.await_event("link-up", 5, node=newcomer).mono
    known = max(await_said(world, [newcomer], "join", "new", node.name, 0) for node in nodes)
    check(known - begin < 10 * world.timing.gap, f"the newcomer has needed {known - begin:.1f} s")
    return newcomer


@case(seconds=100, timing=TOLERANT, long_lease=True)
def silence_under_minimal_on_udp(world: World) -> None:
    """Under the profile minimal on a LAN, a newcomer knows all at once, and a silent member leaves after 13 cycles."""
    start_lan(world, NAMES + "z")
    nodes = world.group(NAMES, *MINIMAL)
    lose_disabled_member(world, [*nodes, join_quickly(world, nodes, *MINIMAL)], 14 * world.timing.cycle)


@case(seconds=100, timing=TOLERANT, long_lease=True)
def silence_under_minimal_on_local_bus(world: World) -> None:
    """On the local bus, a process that hangs leaves too."""
    nodes = world.group("ab", *MINIMAL)
    lose_disabled_member(world, [*nodes, join_quickly(world, nodes, *MINIMAL)], 14 * world.timing.cycle)


@case(seconds=70, timing=TOLERANT, long_lease=True)
def silence_with_a_key_behind_a_bridge(world: World) -> None:
    """With a key no record counts, so lease messages ask."""
    key = write_key(world)
    world.start_broker()
    site = start_site(world)
    world.urls["z"] = site.url
    nodes = world.group(NAMES, "--key-file", key, "--keepalive", "2")
    newcomer = join_quickly(world, nodes, "--key-file", key, "--keepalive", "2")
    lose_disabled_member(world, [*nodes, newcomer], 0.4 * 9 * world.timing.cycle + 1.5 * 2 + 3 * world.timing.gap, site)


@case(seconds=60, timing=TOLERANT, long_lease=True)
def one_agent_with_ask_after_is_enough(world: World) -> None:
    """Under the profile minimal on a broker, only the setting makes a group ask."""
    world.start_broker()
    site = start_site(world)
    world.urls["z"] = site.url
    options = (*MINIMAL, "--keepalive", "2")
    nodes = [world.node("a", *options, "--ask-after", "4"), *world.group("bc", *options)]
    newcomer = join_quickly(world, nodes, *options)
    lose_disabled_member(world, [*nodes, newcomer], 4 + 1.5 * 2 + 10 * world.timing.gap, site)


def stall_slow_device(world: World, *options: str) -> None:
    """The link of a device with a long keepalive stalls. Meanwhile, another agent finds the device's record."""
    require_virtual_clock()
    world.start_broker()
    subscriber, link = Subscriber(world), Proxy(world.broker.port)
    world.stack.callback(link.close)
    world.node("centre", *options)
    device = world.node("device", "--keepalive", "120", "--never", "--topics", "none", *options, url=link.url)
    subscriber.expect("join", ["centre", "device"], 30)
    wait_until(now() + 30)
    link.cut()
    world.node("late", *options)
    subscriber.expect("join", ["late"], 30)
    wait_until(now() + 80)
    link.heal()
    wait_until(now() + 30)
    subscriber.expect_nothing()
    device.kill()
    subscriber.expect("leave", ["device"], 30)


@case(seconds=160, timing=DEFAULTS)
def question_waits_for_the_members_keepalive(world: World) -> None:
    """A stall within a device's own keepalive is no leave, although the agents have a shorter one."""
    stall_slow_device(world)


@case(seconds=160, timing=DEFAULTS)
def question_with_a_key_waits_for_the_members_keepalive(world: World) -> None:
    """The same in an encrypted group, where the keepalive comes in a packet."""
    stall_slow_device(world, "--key-file", write_key(world))


@case(seconds=40, timing=STEADY)
def stalled_leader_has_no_leave_on_the_topic(world: World) -> None:
    """A leader that outlasts its lease in a stall loses its role at once. The topic has its leave only if it stays."""
    world.start_broker()
    tap = world.tap("actor/g/event")

    def changes(after: float) -> list[tuple[str, str]]:
        events = [json.loads(heard.payload) for heard in tap.on("actor/g/event", after)]
        return [(event["event"], event["member"]) for event in events if event["event"] in ("join", "leave")]

    nodes = world.group("abc", "--keepalive", "10")
    leader = world.await_event("steady", 20).node
    world.await_all_tagged(nodes)
    others = [node for node in nodes if node is not leader]
    frozen = leader.freeze()
    successor = world.await_event("steady", 10, after=frozen, but=leader).node
    leader.thaw()
    wait_until(now() + 20)
    check_said(world, others, leader.name, frozen)
    check(not changes(frozen), f"the topic has {changes(frozen)}")
    frozen = successor.freeze()
    world.wait("the leave on the topic", 25, lambda: changes(frozen) == [("leave", successor.name)])
    successor.kill()


@case(seconds=2)
def check_prints_when_a_member_leaves(world: World) -> None:
    """--check prints the times of the manual, and the default of ask-after for each transport and profile."""
    mqtt, udp = ("-t", "mqtt://127.0.0.1"), ("-t", "udp://127.0.0.1:7777?peer=127.0.0.1:7778")
    quiet = "ask-after adds no messages with these settings"
    for options, *lines in (
        (mqtt, "crash: at once", "power: at most 8 s", "bridge: at most 53 / 103 / 224 s", "is 30 / 80 / 200 s, which"),
        ((*mqtt, "--profile", "none"), "ask-after is 30 / 80 / 200 s"),
        ((*mqtt, *MINIMAL), "power: at most 180 s", "bridge: at most 287 / 2006 / 4481 s", quiet),
        ((*mqtt, *MINIMAL, "--ask-after", "60"), "ask-after is 60 s", "about 43 / 169 / 421 MB a month"),
        ((*mqtt, "--profile", "metered"), quiet),
        ((*mqtt, "--never", "--topics", "none"), quiet),
        ((*mqtt, "--ask-after", "never"), quiet),
        (udp, "crash: at most 10 / 14 / 21 s", quiet),
        ((*udp, *MINIMAL, "--topics", "none"), "power: at most 139 / 139 / 211 s", "is 130 / 130 / 200 s"),
        ((*udp, "--profile", "metered"), "ask-after is 130 / 130 / 200 s"),
        (("-t", world.url), "hung: never; set ask-after"),
    ):
        done = world.run("--check", "-g", "g", *options)
        for line in lines:
            check(line in done.stdout, f"{options} print no {line!r}: {done.stdout}{done.stderr}")
