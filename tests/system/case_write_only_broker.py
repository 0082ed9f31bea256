# SPDX-License-Identifier: MIT
"""A broker that takes what a node says, and brings it nothing: its rules let that user write and not
read, and it confirms the subscription all the same (rules J1, J3). Such a node is not up."""
import signal

import referee
from case_deaf import await_settled, check_indexes
from cases import case
from clock import ALLOWANCE, check, check_duration, now
from processes import Broker, Node
from world import NAMED, TOLERANT, TURN, World

RELOAD_MAX = 0.2  # s until mosquitto has read its rules again
FOUND_MAX = 2.1  # s from when something was said that does not come back (J3)
REASON = "the broker accepts messages on actor/g but does not deliver them"


class Rules:
    """Those of a broker. Each node is the user of its name; those in `deaf` may write only."""

    def __init__(self, world: World, names: str, deaf: str = "") -> None:
        self.file = world.dir / "rules"
        self.names = names
        self.write(deaf)
        self.broker: Broker = world.start_broker("allow_anonymous true", f"acl_file {self.file}")
        world.urls = {name: f"mqtt://{name}@127.0.0.1:{self.broker.port}" for name in names}

    def write(self, deaf: str) -> None:
        self.file.write_text("".join(
            f"user {name}\ntopic {'write' if name in deaf else 'readwrite'} actor/#\n"
            for name in self.names))
        self.file.chmod(0o644)

    def deafen(self, deaf: str) -> float:
        """From now on, while all stay connected; returns when the broker was told."""
        self.write(deaf)
        return self.broker.send(signal.SIGHUP)


def check_told_once(node: Node) -> None:
    words = [line for line in list(node.log) if "link is down" in line]
    check(len(words) == 1 and REASON in words[0], f"{node.name} says of its link: {words}")


def await_return(world: World, rules: Rules, nodes: list[Node]) -> None:
    """All hear again, and are a group."""
    heals = rules.deafen("")
    back = world.await_event("link-up", 15, heals, nodes[-1])
    world.note(f"back after {back.mono - heals:.1f} s")
    world.await_all_tagged(nodes, after=heals)
    for node in nodes:
        await_settled(world, node, 3, heals)
    check_told_once(nodes[-1])
    check_indexes(nodes)


def refused_beside_two(world: World, names: str) -> None:
    """d may write and not read; they start in this order, "+" waits until those before it have found
    out where they stand."""
    rules = Rules(world, "abd", deaf="d")
    nodes: dict[str, Node] = {}
    for part in names.split("+"):
        for name in part:
            nodes[name] = world.node(name, "--value", "1")
        for name in part:
            world.await_event("link-down" if name == "d" else "tag", 30, 0.0, nodes[name])
    good, deaf = [nodes["a"], nodes["b"]], nodes["d"]
    for node in good:
        await_settled(world, node, 2, 0.0)
    world.await_all_tagged(good, after=world.await_turns(6, after=now())[-1].mono)
    for node in good:
        lists = [share["members"] for share in world.events("settled", node=node)]
        check(all("d" not in members for members in lists), f"{node.name} shares with the deaf one")
        world.check_unless_stalled(all(len(members) == 2 for members in lists), f"{node.name} has settled with {lists}")
        known = [event.data for event in world.events("join", node=node) if event["member"] == "d"]
        check(not known, f"{node.name} takes it for a member: {known}")
    check(not world.events((*TURN, "link-up"), node=deaf), "the deaf one is up, or leads")
    check_told_once(deaf)
    await_return(world, rules, [*good, deaf])


@case(seconds=40, timing=TOLERANT, long_lease=True)
def refused_before(world: World) -> None:
    """A user that may write and not read, before two others come."""
    refused_beside_two(world, "d+ab")


@case(seconds=40, timing=TOLERANT, long_lease=True)
def refused_with(world: World) -> None:
    """The same, and all start at once."""
    refused_beside_two(world, "abd")


@case(seconds=40, timing=TOLERANT, long_lease=True)
def refused_after(world: World) -> None:
    """The same, and it comes to two that lead."""
    refused_beside_two(world, "ab+d")


def longest_pause(world: World, since: float, until: float) -> float:
    """From tag to tag, of whomever."""
    stamps = [event.mono for event in world.events(TURN) if event.mono <= until]
    first = max(index for index, stamp in enumerate(stamps) if stamp <= since)
    return max(later - earlier for earlier, later in zip(stamps[first:], stamps[first + 1:]))


def withhold(world: World, in_turn_of: str) -> None:
    """A broker begins to withhold from d, one of three, while that one leads."""
    timing = world.timing = NAMED
    rules = Rules(world, "abd")
    nodes = [world.node(name, "--value", "1") for name in "abd"]
    good, deaf = nodes[:2], nodes[2]
    for node in nodes:
        await_settled(world, node, 3, 0.0)
    world.await_event("tag", 10 * timing.turn_max, now(), nodes["abd".index(in_turn_of)])
    since = rules.deafen("d")
    down = world.await_event("link-down", 20, since, deaf)
    check(REASON in down["reason"], f"not told why: {down.data}")
    turns = world.await_turns(6, after=down.mono)
    late = world.events(TURN, since + RELOAD_MAX + timing.gap, deaf)
    check(not late, f"the deaf one leads: {late}")
    pause = longest_pause(world, since, turns[-1].mono)
    check_duration(pause, timing.cycle + FOUND_MAX + timing.gap + ALLOWANCE, f"{pause:.2f} s from tag to tag")
    shares = [await_settled(world, node, 2, since).mono for node in good]
    world.note(f"down after {down.mono - since:.2f} s, at most {pause:.2f} s from tag to tag, "
               f"settled {max(shares) - down.mono:.2f} s later")
    check_told_once(deaf)
    referee.check_one_holder(nodes, 0.0, timing.gap)
    await_return(world, rules, nodes)


@case(seconds=40, long_lease=True)
def withheld_from_the_holder(world: World) -> None:
    """A broker begins to withhold from one of three, which leads: it keeps that turn at most."""
    withhold(world, "d")


@case(seconds=40, long_lease=True)
def withheld_from_another(world: World) -> None:
    """The same while another leads: the deaf one finds out by what it says next."""
    withhold(world, "a")
