# SPDX-License-Identifier: MIT
"""Multicast on a LAN of several hosts: taking turns, and what befalls hosts, cables and switches."""
import socket
import threading
from collections.abc import Sequence

import case_faults
import case_turns
import referee
from cases import case
from clock import ALLOWANCE, check, check_duration, deadline, now, wait_until
from lan import Host, Lan
from processes import Event, Node
from world import NAMED, TOLERANT, TURN, World

IPV4 = "udp://239.255.77.77:7777?iface=eth0"
IPV6 = "udp://[ff02::4d4d]:7777?iface=eth0"
BY_ROUTE = "udp://239.255.77.77"
GROUP = "239.255.77.77", 7777
AT_ONCE = 0.5  # for ip(8) to run, the kernel to tell, and a look at the interfaces
CARRIER = 2.0  # the same of a cable: the kernel tells once a second of all in the system


def start_lan(world: World, names: Sequence[str], url: str = IPV4) -> Lan:
    """A host for each name, in which nodes of that name run from now on."""
    lan = Lan(len(names))
    world.stack.callback(lan.close)
    world.url = url
    world.places = {name: lan.host(number).prefix for number, name in enumerate(names, 1)}
    return lan


def expect_late_ports(world: World) -> None:
    """The switch may open a port later than its host has a link: it is an island until then."""
    world.overlap_allowed = world.timing.cycle


def host_of(lan: Lan, node: Node, names: str) -> int:
    return names.index(node.name) + 1


# --- Left in peace -----------------------------------------------------------------------------


@case(seconds=60, long_lease=True)
def five_turns_udp(world: World) -> None:
    """Five hosts, 60 cycles: never two tagged at once, every node had a turn within 12 slots."""
    start_lan(world, "abcde")
    nodes = world.group("abcde")
    turns = world.await_turns(case_turns.SLOTS)
    case_turns.check_first_turns(world, turns, nodes)
    world.check_turns(turns[0].mono, turns[-1].mono)


@case(seconds=15, timing=TOLERANT, long_lease=True)
def ipv6_udp(world: World) -> None:
    """IPv6, and two agents on one host beside others: all lead."""
    lan = start_lan(world, "abc", IPV6)
    world.places["d"] = lan.host(1).prefix
    nodes = world.group("abcd")
    turns = world.await_turns(14)
    case_turns.check_first_turns(world, turns, nodes)
    world.check_turns(turns[0].mono, turns[-1].mono)


@case(seconds=15, long_lease=True, partitioned=True, real_clock="the kernel times IGMP's queries and reports")
def snooping_switch_udp(world: World) -> None:
    """A switch that sends multicast only where somebody has joined, and no interface named: all
    lead, also after one was away."""
    expect_late_ports(world)
    lan = start_lan(world, "abc", BY_ROUTE)
    lan.snoop()
    nodes = world.group("abc")
    world.await_all_tagged(nodes)
    at = now()
    lan.host(1).down()
    down = world.await_event("link-down", AT_ONCE, after=at, node=nodes[0])
    lan.host(1).up()
    up = world.await_event("link-up", CARRIER, after=down.mono, node=nodes[0])
    world.wait("ring of all three", 10 * world.timing.turn_max, lambda: any(
        len(slot["ring"]) == 3 for slot in world.events("slot", up.mono, nodes[0])))
    world.await_all_tagged(nodes, after=up.mono)


@case(seconds=22, timing=NAMED, long_lease=True)
def same_name_udp(world: World) -> None:
    """Two nodes of one name on two hosts: the later one stops with status 1 and says why."""
    lan = start_lan(world, "abc")
    nodes = world.group("ab")
    world.await_all_tagged(nodes)
    world.places["a"] = lan.host(3).prefix
    case_faults.start_second(world, nodes)


# --- Nodes, interfaces, cables -----------------------------------------------------------------


@case(seconds=25)
def kill_holder_udp(world: World) -> None:
    """Holder killed with -9: the next tag within cycle + 2.6 gap, five times of five."""
    start_lan(world, "abcd")
    world.await_all_tagged(world.group("abcd"))
    took = [case_faults.kill_one_holder(world) for _ in range(5)]
    world.note(f"next tag after {min(took):.2f} to {max(took):.2f} s")


@case(seconds=12)
def freeze_holder_udp(world: World) -> None:
    """Holder frozen with SIGSTOP and thawed later: it reports untag (suspend) before anything."""
    start_lan(world, "abc")
    case_faults.freeze_holder_on(world)


def check_ended_by_link(world: World, end: Event, down: Event) -> None:
    """The link must have gone down during the turn, which a late notification prevents."""
    is_over = end["reason"] in ("end", "suspend") and end.mono < down.mono
    world.check_unless_stalled(not is_over, f"the turn was over before the link went down: {end.data}")
    check(end["reason"] == "link", f"the tag ended by {end.data}")


def check_off(world: World, holder: Node, at: float, within: float, words: str) -> None:
    """It says so, and leads no longer; the others go on."""
    down = world.await_event("link-down", within, after=at, node=holder)
    check(words in down["reason"], f'"{words}" is not in the reason: {down.data}')
    check_duration(down.mono - at, within, f"it says so after {down.mono - at:.2f} s")
    check_ended_by_link(world, world.await_event("untag", within, after=at, node=holder), down)
    heir = world.await_event("tag", world.timing.rescue_max, after=at, but=holder)
    allowed = world.timing.cycle + 2.6 * world.timing.gap
    check_duration(heir.mono - at, allowed, f"the next one is tagged after {heir.mono - at:.2f} s")
    world.note(f"{words}: told after {1000 * (down.mono - at):.0f} ms")


def check_back(world: World, node: Node, at: float) -> None:
    up = world.await_event("link-up", CARRIER, after=at, node=node)
    check_duration(up.mono - at, CARRIER, f"link-up {up.mono - at:.2f} s after its interface")
    world.await_event("tag", 10 * world.timing.turn_max, after=at, node=node)


@case(seconds=30, timing=TOLERANT, long_lease=True, partitioned=True)
def interfaces_udp(world: World) -> None:
    """The holder's interface is switched off, its cable unplugged: it says so and gives up, the
    others go on, and it comes back with the interface."""
    expect_late_ports(world)
    lan = start_lan(world, "abc")
    nodes = world.group("abc")
    world.await_all_tagged(nodes)
    tag = world.next_tag()
    number = host_of(lan, tag.node, "abc")
    at = now()
    lan.host(number).down()
    check_off(world, tag.node, at, AT_ONCE, "eth0 is down")
    at = now()
    lan.host(number).up()
    check_back(world, tag.node, at)
    tag = world.next_tag()
    number = host_of(lan, tag.node, "abc")
    at = now()
    lan.unplug(number)
    check_off(world, tag.node, at, CARRIER, "no carrier")
    at = now()
    lan.plug(number)
    check_back(world, tag.node, at)


# --- The network between them ------------------------------------------------------------------


@case(seconds=20, timing=TOLERANT, partitioned=True)
def cut_host_udp(world: World) -> None:
    """The holder's host is cut off inside the switch: nothing tells it, so there is no link-down;
    it leads by itself beside the others, until it is heard again."""
    world.overlap_allowed = float("inf")  # two islands have a holder each
    lan = start_lan(world, "abc")
    nodes = world.group("abc")
    world.await_all_tagged(nodes)
    tag = world.next_tag()
    at = now()
    lan.cut(host_of(lan, tag.node, "abc"))
    world.await_event("tag", world.timing.rescue_max, after=at, but=tag.node)
    world.await_event(("tag", "renew"), 10 * world.timing.turn_max, after=tag["until"],
                      node=tag.node)
    lan.heal()
    check_one_rotation(world, nodes, now())
    check(not world.events("link-down"), "somebody says that its link is down")


@case(seconds=90, long_lease=True)
def loss_udp(world: World) -> None:
    """One frame in a hundred is lost to each receiver, 80 cycles of five hosts: two are tagged for
    a cycle at most (I8)."""
    world.overlap_allowed = world.timing.cycle
    lan = start_lan(world, "abcde")
    lan.loss(1)
    nodes = world.group("abcde")
    world.await_all_tagged(nodes)
    turns = world.await_turns(80)
    both = list(referee.overlaps(nodes))
    longest = max((min(one.end, other.end) - other.start for one, other in both), default=0)
    stamps = [turn.mono for turn in turns]
    pause = max(later - earlier for earlier, later in zip(stamps, stamps[1:]))
    world.note(f"{lan.lost()} frames lost; {len(both)} times two tagged, {longest:.2f} s at most; "
               f"{pause:.2f} s at most from tag to tag")
    check(lan.lost() > 0, "nothing was lost")


def check_one_rotation(world: World, nodes: list[Node], healed: float) -> None:
    """I4: within 2 cycles + 2.5 gap all follow one head, and go on so."""
    timing = world.timing
    until = healed + 2 * timing.cycle + 2.5 * timing.gap + ALLOWANCE
    # By the time of the last one, all have told of the others.
    for turn in world.await_turns(2 * len(nodes) + 1, after=until)[:-1]:
        for node in nodes:
            told = [slot for slot in world.events("slot", turn.mono - timing.gap, node)
                    if slot.mono < turn.mono + timing.gap]
            world.check_unless_stalled(told, f"{node.name} does not report the turn of {turn.node.name} within a gap")
            check([slot["leader"] for slot in told] == [turn.node.name],
                  f"{turn.node.name} leads, and {node.name} says {[slot.data for slot in told]}")
    world.await_all_tagged(nodes, after=until)
    last = max((min(one.end, other.end) for one, other in referee.overlaps(nodes)), default=0)
    check(last < until, f"two are tagged {last - healed:.2f} s after the heal")
    world.note(f"two tagged until {max(0.0, last - healed):.2f} s after the heal")


def await_own_turns(world: World, side: list[Node], after: float) -> None:
    """More than a beacon has names (I4), so that it is not taken for one that was missed."""
    def turns() -> list[Event]:
        return [turn for node in side for turn in world.events(TURN, after, node)]
    world.wait("turns of one side", 12 * world.timing.turn_max, lambda: len(turns()) > 4)


@case(seconds=30, timing=TOLERANT, partitioned=True)
def split_udp(world: World) -> None:
    """Two and three hosts are apart for five cycles: each side has its turns, and when they meet
    there is one rotation within 2 cycles + 2.5 gap, and both sides report it."""
    world.overlap_allowed = float("inf")  # two islands have a holder each
    lan = start_lan(world, "abcde")
    nodes = world.group("abcde")
    world.await_all_tagged(nodes)
    check(not list(referee.overlaps(nodes)), "two are tagged before the split")
    lan.split({1, 2}, {3, 4, 5})
    sides, apart = (nodes[:2], nodes[2:]), now()
    for side in sides:
        await_own_turns(world, side, apart)
    healing = now()  # the sides may meet before heal() returns
    lan.heal()
    check_one_rotation(world, nodes, now())
    for side in sides:
        check(any(world.events("recover", healing, node) for node in side),
              f"none of {' '.join(node.name for node in side)} reports that the islands have met")


# --- A neighbouring group with the same name and another key ---------------------------------------


def add_second_network(lan: Lan) -> None:
    """Connects the first two hosts by a cable on eth1."""
    # If both ends have one index, the kernel reports the carrier up to a real second late. That is long on the virtual clock.
    lan.host(1).ip(f"link add eth1 index 101 type veth peer name eth1 index 102 netns {lan.host(2).process.pid}")
    for number in 1, 2:
        lan.host(number).ip(f"address add 10.78.0.{number}/24 dev eth1", "link set eth1 up")


def start_with_key(world: World, name: str, digit: str, *options: str) -> Node:
    key = world.dir / f"{name}.key"
    key.touch(0o600)
    key.write_text(digit * 64)
    return world.node(name, "--key-file", str(key), *options)


@case(seconds=15, timing=TOLERANT, partitioned=True)
def other_key_does_not_attract_udp(world: World) -> None:
    """Hosts whose routes lead to private networks do not move to a neighbour, but find each other by their probes."""
    world.overlap_allowed = float("inf")
    lan = start_lan(world, "abx", BY_ROUTE)
    for number in 1, 2:
        lan.host(number).ip("link add nat type veth peer name far", "link set far up", "link set nat up",
                            "address add 10.0.2.15/24 dev nat", "route replace default dev nat")
    start_with_key(world, "x", "1")
    a = start_with_key(world, "a", "2")
    later = world.await_event("link-up", 5, node=a).mono + 4  # a move takes less than 2 s
    world.await_event(TURN, 15, after=later, node=a)
    check(not world.events("link-down", 0, a), "the node has moved to its neighbour")
    b = start_with_key(world, "b", "2")
    world.await_event("link-down", 5, node=a)
    world.await_event("link-down", 10, node=b)


@case(seconds=15, timing=TOLERANT, partitioned=True)
def other_key_does_not_hold_udp(world: World) -> None:
    """A host that hears only a neighbour on the interface of its route still moves to its own group."""
    world.overlap_allowed = float("inf")
    lan = start_lan(world, "abx", BY_ROUTE)
    add_second_network(lan)
    lan.host(2).ip("link set eth0 down", "route replace default dev eth1")
    a = start_with_key(world, "a", "2")
    up = world.await_event("link-up", 5, node=a)
    world.await_event(TURN, 15, after=up.mono, node=start_with_key(world, "x", "1"))
    start_with_key(world, "b", "2")
    check("moving to eth1" in world.await_event("link-down", 10, node=a)["reason"], "another cause")


# --- Replays, and the choice of the interface ------------------------------------------------------


def open_multicast(world: World, host: Host, address: str) -> socket.socket:
    """A socket in the host's network that sends and receives on the interface with that address."""
    opened = []
    host.inside(lambda: opened.append(socket.socket(socket.AF_INET, socket.SOCK_DGRAM)))
    sock = world.stack.enter_context(opened[0])
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    sock.bind(GROUP)
    sock.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP[0]) + socket.inet_aton(address))
    sock.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(address))
    sock.settimeout(deadline(10))
    return sock


def start_two_networks(world: World) -> Lan:
    """The hosts a and b share the LAN, and a second network on eth1."""
    world.overlap_allowed = float("inf")
    lan = start_lan(world, "ab", BY_ROUTE)
    add_second_network(lan)
    return lan


def replay(world: World, lan: Lan, *addresses: str) -> None:
    """Records the first packets of a process on b, and repeats them from these addresses of b until the case ends."""
    recorder = open_multicast(world, lan.host(1), "10.77.0.1")
    recorded = start_with_key(world, "b", "2")
    packets = [recorder.recv(5000) for _ in range(3)]
    recorded.terminate()
    recorded.wait(5)
    senders, has_ended = [open_multicast(world, lan.host(2), address) for address in addresses], threading.Event()

    def repeat() -> None:
        while not has_ended.is_set():
            for sender in senders:
                for packet in packets:
                    sender.sendto(packet, GROUP)
            wait_until(now() + 0.25)

    thread = threading.Thread(target=repeat)
    thread.start()
    world.stack.callback(thread.join)
    world.stack.callback(has_ended.set)


def await_member(world: World, a: Node, iface: str) -> None:
    """Starts b on that interface, where a must find it."""
    world.urls["b"] = f"{BY_ROUTE}?iface={iface}"
    start_with_key(world, "b", "2")
    world.await_event("join", 10, node=a)


@case(seconds=15, timing=TOLERANT, partitioned=True)
def replay_does_not_hold_udp(world: World) -> None:
    """A host that hears only replays on the interface of its route still moves to its group."""
    replay(world, start_two_networks(world), "10.77.0.2")
    a = start_with_key(world, "a", "2")
    world.await_event(TURN, 15, node=a)
    await_member(world, a, "eth1")


@case(seconds=20, timing=TOLERANT, partitioned=True)
def replay_does_not_capture_udp(world: World) -> None:
    """A host that replays have attracted returns to its group, and then stays there."""
    replay(world, start_two_networks(world), "10.78.0.2")
    a = start_with_key(world, "a", "2")
    world.await_event(TURN, 15, after=world.await_event("link-down", 10, node=a).mono, node=a)
    await_member(world, a, "eth0")
    world.await_event(TURN, 15, after=now() + 5, node=a)
    check(len(world.events("link-down", 0, a)) == 2, "the node has moved again")


@case(seconds=40, timing=TOLERANT, partitioned=True)
def replays_move_ever_more_rarely_udp(world: World) -> None:
    """Replays on both interfaces do not keep a lone host from leading."""
    replay(world, start_two_networks(world), "10.77.0.2", "10.78.0.2")
    a = start_with_key(world, "a", "2")
    world.await_event(TURN, 30, after=world.await_event("link-up", 5, node=a).mono + 30, node=a)
    moves = len(world.events("link-down", 0, a))
    check(moves <= 7, f"{moves} moves")


@case(seconds=20, timing=TOLERANT, partitioned=True)
def handshake_on_another_link_settles_udp(world: World) -> None:
    """A host with two transports, whose member is verified on the second, keeps the interface on which it hears it too."""
    lan = start_two_networks(world)
    lan.split({1}, {2})
    second = "--link", "udp://239.255.77.78?iface=eth1"
    a = start_with_key(world, "a", "2", *second)
    world.urls["b"] = f"{BY_ROUTE}?iface=eth0"
    start_with_key(world, "b", "2", *second)
    world.await_event("join", 10, node=a)
    lan.heal()
    world.await_event(TURN, 15, after=now() + 5, node=a)
    lan.host(1).ip("route replace default dev eth1")
    world.await_event(TURN, 15, after=now() + 5, node=a)
    check(not a.said("interface has changed"), a.log)
