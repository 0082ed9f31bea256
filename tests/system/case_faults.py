# SPDX-License-Identifier: MIT
"""What breaks in the field: holders that die or freeze, brokers that do, two nodes of one name."""
import pathlib
import re

from cases import case
from clock import ALLOWANCE, check, check_duration, now, wait_until
from processes import Node
from world import DEFAULTS, NAMED, TURN, Timing, World


# --- The holder --------------------------------------------------------------------------------


AT_ITS_TAG = ("roster", "steady")  # a process may be stopped in the midst of telling these


def await_idle(world: World, node: Node) -> None:
    """Until its loop sleeps. Events are stamped one by one, so a process that is stopped in the middle of a
    step reports the rest of that step when it wakes."""
    stat = pathlib.Path(f"/proc/{node.process.pid}/stat")
    world.wait(f"idle loop of {node.name}", 2, lambda: stat.read_text().rpartition(")")[2].split()[0] == "S")


def kill_one_holder(world: World) -> float:
    """Returns how long it took until another was tagged; the killed one is back by then."""
    holder = world.next_tag().node
    at = holder.kill()
    heir = world.await_event("tag", world.timing.rescue_max, after=at, but=holder)
    took = heir.mono - at
    allowed = world.timing.cycle + 2.6 * world.timing.gap
    check_duration(took, allowed, f"{took:.3f} s until {heir.node.name} was tagged; allowed are {allowed:.3f}")
    back = world.node(holder.name)
    world.await_event("slot", 5 * world.timing.turn_max, node=back)
    return took


def kill_holders(world: World, times: int) -> None:
    world.start_broker()
    world.await_all_tagged(world.group("abcd"))
    took = [kill_one_holder(world) for _ in range(times)]
    world.note(f"next tag after {min(took):.2f} to {max(took):.2f} s")


@case(seconds=45)
def kill_holder(world: World) -> None:
    """Holder killed with -9: the next tag within cycle + 2.6 gap, ten times of ten."""
    kill_holders(world, 10)


@case(seconds=20)
def kill_holder_named(world: World) -> None:
    """The same once with cycle 2 and gap 0.3."""
    world.timing = NAMED
    kill_holders(world, 1)


@case(seconds=20)
def kill_holder_local(world: World) -> None:
    """The same on the local bus, where the dead one leaves its socket behind."""
    world.await_all_tagged(world.group("abc"))
    took = [kill_one_holder(world) for _ in range(3)]
    world.note(f"next tag after {min(took):.2f} to {max(took):.2f} s")
    files = list((world.dir / "bus").glob("actor.g/*"))
    sockets = sum(file.is_socket() for file in files)
    check(sockets == 3, f"{sockets} sockets are left for three nodes")
    check(len(files) == 6, f"{len(files) - sockets} presences are left for three nodes")


def freeze_holder_on(world: World) -> None:
    """Two are tagged at most from the thaw to the first event, and that one is the end."""
    world.await_all_tagged(world.group("abc"))
    tag = world.next_tag()
    holder = tag.node
    # Its tag and its slot are told one after the other: it is frozen when both are out.
    world.await_event("slot", 2, after=tag.mono, node=holder)
    await_idle(world, holder)
    frozen = holder.freeze()
    world.check_unless_stalled(frozen < tag["until"], "the holder was frozen after its turn")
    world.await_event("tag", world.timing.rescue_max, after=frozen, but=holder)
    # Thawed in the other's turn; less than half a gap after its own end it would only be late.
    wait_until(tag["until"] + world.timing.gap)
    thawed = holder.thaw()
    first = world.wait("event after the thaw", 2, lambda: next(
        (event for event in holder.events
         if event.mono > frozen and event.kind not in AT_ITS_TAG), None))
    world.note(f"first event {1000 * (first.mono - thawed):.1f} ms after the thaw")
    check(first.kind == "untag" and first["reason"] == "suspend",
          f"the first event after the thaw is {first.data}")
    check_duration(first.mono - thawed, ALLOWANCE, "that took too long")
    world.await_event("tag", 10 * world.timing.turn_max, after=thawed, node=holder)


@case(seconds=25)
def freeze_holder(world: World) -> None:
    """Holder frozen with SIGSTOP and thawed later: it reports untag (suspend) before anything
    else, and two are never tagged by more than the time between thaw and its first event."""
    world.timing = NAMED
    world.start_broker()
    freeze_holder_on(world)


@case(seconds=12)
def freeze_holder_local(world: World) -> None:
    """The same on the local bus, where what was sent meanwhile waits in its socket."""
    freeze_holder_on(world)


@case(seconds=90, timing=DEFAULTS)
def overload_is_logged_once_a_minute(world: World) -> None:
    """An agent whose timers are late again and again warns at once, and a minute later says how often."""
    def warnings() -> list[str]:
        return [line for line in list(a.log) if "warning: g: a timer fired late" in line]

    def stall() -> None:
        await_idle(world, a)
        wait_until(a.freeze() + 3 * world.timing.gap)
        wait_until(a.thaw() + world.timing.gap / 10)

    a = world.node("a")
    world.await_event("steady", 10, node=a)
    first = now()
    while now() < first + 50:
        stall()
    check(len(warnings()) == 1 and warnings()[0].endswith("so far: 1)"), warnings())

    while now() < first + 75:
        stall()
    check(len(warnings()) == 2 and re.search(r"so far: 1\d\)$", warnings()[1]), warnings())


# --- The broker --------------------------------------------------------------------------------


@case(seconds=30)
def broker_restart(world: World) -> None:
    """mosquitto killed with -9 and restarted after 3 s: every node says link-down within 2 s, is
    back within 2 s of the broker's return, one holder within two cycles, no stale beacon sent."""
    world.timing = NAMED
    broker = world.start_broker()
    nodes = world.group("abc")
    world.await_all_tagged(nodes)
    world.next_tag()
    killed = broker.kill()
    for node in nodes:
        down = world.await_event("link-down", 2, after=killed, node=node)
        check_duration(down.mono - killed, 2, f"{node.name} says so after {down.mono - killed:.2f} s")
    wait_until(killed + 3)
    returned = broker.start()
    tap = world.tap("actor/g")
    ups = [world.await_event("link-up", 2, after=returned - 1, node=node) for node in nodes]
    first, last = min(up.mono for up in ups), max(up.mono for up in ups)
    check_duration(last - returned, 2, f"{last - returned:.2f} s until all are back")
    tag = world.await_event("tag", 2 * world.timing.cycle, after=first)
    check_duration(tag.mono - last, 2 * world.timing.cycle, f"one leads only {tag.mono - last:.2f} s later")
    world.await_all_tagged(nodes, after=first)
    ping = tap.pings("actor/g")[0]
    listened = ping.at - first
    check(listened > 2.5 * world.timing.gap, f"a beacon only {listened:.3f} s after the first was "
                                             "back: it is stale, or nobody listened before (J1)")
    world.note(f"back after {last - returned:.2f} s, leads after {tag.mono - returned:.2f} s")


@case(seconds=15, long_lease=True)
def broker_frozen(world: World) -> None:
    """A broker that does not answer: the holder gives up by the link lease (J3), and comes back."""
    world.timing = Timing(3.0, 0.3)
    keepalive = 1.0
    broker = world.start_broker()
    world.group("ab", "--keepalive", str(keepalive))
    tag = world.next_tag()
    frozen = broker.freeze()
    end = world.await_event(("untag", "detag"), keepalive, after=frozen, node=tag.node)
    took = end.mono - frozen
    world.note(f"untag after {took:.2f} s of keepalive {keepalive:.0f}")
    world.check_unless_stalled(end.kind == "untag" and end["reason"] in ("lease", "link"),
                               f"it ended by {end.data}", frozen)
    check_duration(took, keepalive + ALLOWANCE, f"the tag was held for {took:.2f} s more")
    thawed = broker.thaw()
    world.await_event("tag", 2 * world.timing.rescue_max, after=thawed)


# --- One name ----------------------------------------------------------------------------------


def start_second(world: World, nodes: list[Node]) -> None:
    """Another process of the first one's name, while that one runs."""
    started = now()
    world.await_turns(1, after=started)
    second = world.node(nodes[0].name)
    second.may_end = nodes[0].may_end = True
    world.wait("end of one process", 5, lambda: any(one.process.poll() is not None for one in (second, nodes[0])))
    # J5: if the older process is stalled while the later one listens, their nonces decide.
    world.check_unless_stalled(nodes[0].process.poll() is None, "the older one has ended", second.started_at)
    nodes[0].may_end = False
    status = second.wait(5)
    check(status == 1, f"the later one ended with status {status}")
    world.await_word(second, "name")
    check(not world.events(TURN, 0, second), "the later one was tagged")
    turns = world.await_turns(5, after=now())
    check({turn.node for turn in turns} == set(nodes), "the older one has no turns any longer")
    world.check_undisturbed(nodes, started, now())


@case(seconds=22, timing=NAMED, long_lease=True)
def same_name(world: World) -> None:
    """Two nodes of one name: the later one stops with status 1 and says why; the older goes on; the
    broker sees no loop of reconnects."""
    broker = world.start_broker()
    nodes = world.group("ab")
    world.await_all_tagged(nodes)
    start_second(world, nodes)
    for name, count in (("a", 2), ("b", 1)):
        made = broker.connections(f"{name}-")
        check(len(made) == count, f"{name} has made {len(made)} connections: {made}")


@case(seconds=15, long_lease=True)
def same_name_at_once(world: World) -> None:
    """Two nodes of one name that start at the same time, eight times: one of them stops, and the other
    goes on."""
    world.start_broker()
    world.overlap_allowed = world.timing.cycle  # until they know of each other
    pairs = [[world.node("a", groups=[f"g{number}"]) for _ in range(2)] for number in range(8)]
    for node in world.nodes:
        node.may_end = True
    for pair in pairs:
        world.wait("end of one of two", 15, lambda both=pair: any(
            node.process.poll() is not None for node in both))
    since = now()
    for pair in pairs:
        left = [node for node in pair if node.process.poll() is None]
        check(len(left) == 1, f"of two that started at once {len(left)} are left")
        world.await_event(TURN, 5 * world.timing.turn_max, since, left[0])


@case(seconds=22, timing=NAMED, long_lease=True)
def same_name_local(world: World) -> None:
    """The same on the local bus."""
    nodes = world.group("ab")
    world.await_all_tagged(nodes)
    start_second(world, nodes)
