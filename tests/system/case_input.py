# SPDX-License-Identifier: MIT
"""Bad input on the topic of a running group: what breaks a rule changes nothing (M2), what breaks
none is followed, and the group recovers."""
import math
import os
import random
import re
import time
from typing import Any, Callable

import cbor
from cases import case
from clock import check, check_duration, now
from mqtt import Tap
from processes import Event, Node
from world import NAMED, TOLERANT, World

TOPIC = "actor/g"
RANDOM_MESSAGES = 10_000
STRANGERS = 5_000
GROWTH_KB = 16 * 1024
REASONS_MIN = 10  # drops of at least so many kinds are caused below

Message = dict[str, Any]


# --- Messages ----------------------------------------------------------------------------------


def ping(node: Any, value: Any, history: Any = ..., **more: Any) -> Message:
    """A fresh one, without a history to give."""
    return {"node": node, "value": value, "history": [node] if history is ... else history,
            **more, "t": "ping"}


def hist(value: Any, history: Any) -> Message:
    return {"value": value, "history": history, "t": "hist"}


def vers(node: str, version: Any = 7, **changes: Any) -> Message:
    message = {"node": node, "version": version, "cycle": 1.0, "gap": 0.15, "nodes": 5,
               "splits": 4, "n_hosts": 10, "force_in": False}
    return {**message, **changes, "t": "vers"}


def without(message: Message, key: str) -> Message:
    return {name: value for name, value in message.items() if name != key}


GOOD = [
    {"node": "x", "t": "init"},
    vers("x", 0),
    ping("x", 31, ["x", "a", "b"]),
    hist(31, ["x", "a", "b"]),
]
REQUIRED = {message["t"]: set(message) for message in GOOD}

# The table's rows of messages that no rule allows, and more of their kind.
NO_MAPS = [5, -1, "ping", b"ping", ["ping"], None, True, 1.5, {}]
NO_TYPE = [{"t": "xyz"}, {"t": 5}, {"t": None}, {"node": "x"}, {"t": ["ping"]}]
NO_PINGS = [
    *(without(ping("x", 1), key) for key in ("node", "value", "history")),
    *(ping(name, 1) for name in ("", "n" * 65, "a/b", "a+b", "a#b", "a\nb", "a\x7f", 5, None, b"x")),
    *(ping("x", 1, history) for history in (
        [], "x", 5, None, {}, ["y"], ["x", 5], ["x", ""], ["x", "y", "x"], ["x", ["y"]])),
    *(ping("x", value) for value in (
        math.nan, math.inf, -math.inf, {"a": 1}, "v" * 257, b"v" * 257, [[[[[[[[1]]]]]]]],
        [{"a": 1}], cbor.Raw(b"\xf7"), cbor.Raw(b"\xc2\x41\x01"), cbor.Raw(b"\x9f\x01\xff"))),
    ping("x", 1_000_000, ["x"] + [f"ghost{number}" for number in range(10_000)]),
    ping("x", 1_000_000, ["x"] + [f"g{number}" for number in range(64)]),
    ping("x", 1, unknown="k" * 4096),
]
NO_HISTS = [hist(1, []), hist(1, "x"), hist(1, None), hist(1, ["x", "x"]), hist({}, ["x"]),
            without(hist(1, ["x"]), "history"), without(hist(1, ["x"]), "value"),
            {"value": 1, "t": "hist", "node": "x"}]
HUGE = cbor.Raw(b"\xc2\x49" + (1 << 70).to_bytes(9, "big"))
NO_VERS = [
    *(vers("x", version) for version in (1 << 53 | 1, (1 << 64) - 1, HUGE, -1, "7", None, math.nan)),
    vers("x", 1_000_000, cycle=1e9),
    *(vers("x", cycle=cycle) for cycle in (0.01, 0, -1, 86401, 0.4, "1", None, [], math.nan,
                                           math.inf, True)),
    *(vers("x", gap=gap) for gap in (0.009, 0, -0.15, 0.5, 3601, "0.15", math.nan)),
    *(vers("x", nodes=nodes) for nodes in (0, -2, 65, "5", None)),
    *(vers("x", splits=splits) for splits in (0, -1, 65, "4")),
    *(vers("x", n_hosts=n_hosts) for n_hosts in (0, 1_000_001, "10")),
    vers("x", force_in="no"),
    *(without(vers("x"), key) for key in REQUIRED["vers"] - {"t"}),
]
NO_INITS = [{"t": "init"}, {"node": 5, "t": "init"}, {"node": "a/b", "t": "init"},
            {"node": "", "t": "init"}]
NO_ENCODINGS = [
    b"", b"\xff", b"\xbf\xff", b"\x9a\x10\x00\x00\x00", b"\xbb" + b"\xff" * 8, b"\x81" * 4000,
    *(cbor.encode(message)[:-1] for message in GOOD),
    *(cbor.encode(message) + b"\0" for message in GOOD),
    b"\xd9\xd9\xf7" + cbor.encode(ping("x", 1)),                  # tagged
    b"\xbf" + cbor.encode(ping("x", 1))[1:] + b"\xff",            # of indefinite length
    b"\xa5" + cbor.encode(ping("x", 1))[1:] + b"\x61t\x64ping",   # a key twice
    b"\xa5\x01\x02" + cbor.encode(ping("x", 1))[1:],              # a key that is no text
    cbor.encode(ping("x", 1)).replace(b"\x61x", b"\x61\xff"),     # not UTF-8
]
BROKEN = [*NO_ENCODINGS, *map(cbor.encode, (*NO_MAPS, *NO_TYPE, *NO_PINGS, *NO_HISTS, *NO_VERS,
                                            *NO_INITS))]


def may_be_sound(packet: bytes) -> bool:
    """Whether a message could be a legal one: it has all that its type needs."""
    try:
        message = cbor.decode(packet)
    except cbor.Malformed:
        return False
    kind = message.get("t") if isinstance(message, dict) else None
    return isinstance(kind, str) and kind in REQUIRED and REQUIRED[kind] <= message.keys()


def mutated(draw: random.Random, packet: bytes) -> bytes:
    """The packet with a few bytes changed, lost, doubled or put in."""
    data = bytearray(packet)
    for _ in range(draw.randint(1, 4)):
        at = draw.randrange(len(data) + 1)
        match draw.randrange(4):
            case 0:
                data[at:at + 1] = draw.randbytes(1)
            case 1:
                del data[at:at + draw.randint(1, 8)]
            case 2:
                data[at:at] = data[at:at + draw.randint(1, 8)]
            case 3:
                data[at:at] = draw.randbytes(draw.randint(1, 4))
    return bytes(data)


def broken_at_random(draw: random.Random) -> bytes:
    """A message that is legal by no reading."""
    while True:
        if draw.random() < 0.2:
            packet = draw.randbytes(draw.randint(0, 200))
        else:
            packet = mutated(draw, draw.choice(SAMPLES))
        if not may_be_sound(packet):
            return packet


SAMPLES = [*map(cbor.encode, GOOD), *BROKEN]


# --- What must hold ----------------------------------------------------------------------------


def check_changes_nothing(world: World, nodes: list[Node], say: Callable[[], None]) -> None:
    """Slots go on as if nothing had been said."""
    before = world.next_tag()
    say()
    turns = world.await_turns(4, after=now())
    world.check_undisturbed(nodes, before.mono - 0.001, turns[-1].mono)
    for kind in ("detag", "recover", "setup"):
        caused = world.events(kind, before.mono)
        check(not caused, f"bad input has caused {caused and caused[0].data}")


def check_recovers(world: World, what: str, say: Callable[[], None]) -> float:
    """A holder at the latest when a ring of dead ones has one again (I2), and turns from then on;
    returns how long that took."""
    world.next_tag()
    say()
    said = now()
    tag = world.await_event("tag", world.timing.rescue_max, after=said)
    took = tag.mono - said
    check_duration(took, world.timing.rescue_max,
                   f"{what}: one leads only after {took:.3f} s; allowed are {world.timing.rescue_max:.3f}")
    turns = world.await_turns(5, after=said)
    world.check_turns(turns[0].mono - 0.001, turns[-1].mono + 0.001)
    return took


def drop_reasons(node: Node) -> set[str]:
    """The reasons for drops that a node's log has, without their counts."""
    found = (re.search(r"dropped[^:]*: (.*?)( \(.*)?$", line) for line in list(node.log))
    return {match.group(1) for match in found if match}


def running_group(world: World) -> tuple[list[Node], Tap]:
    world.start_broker()
    tap = world.tap(TOPIC)
    nodes = world.group("abc")
    world.await_all_tagged(nodes)
    return nodes, tap


# --- The cases ---------------------------------------------------------------------------------


@case(seconds=37, timing=NAMED, long_lease=True)
def bad_input(world: World) -> None:
    """Every row of the table that breaks a rule, and 10,000 random and mutated messages: all nodes
    run on, count by reason, slots undisturbed."""
    nodes, tap = running_group(world)
    check_changes_nothing(world, nodes, lambda: tap.publish(TOPIC, *BROKEN))
    seed = int(os.environ.get("SEED", time.time_ns() % 1_000_000))
    world.note(f"SEED={seed}")
    draw = random.Random(seed)
    packets = [broken_at_random(draw) for _ in range(RANDOM_MESSAGES)]
    check_changes_nothing(world, nodes, lambda: tap.publish(TOPIC, *packets))
    for node in nodes:
        reasons = drop_reasons(node)
        check(len(reasons) >= REASONS_MIN, f"{node.name} has dropped only for {sorted(reasons)}")


@case(seconds=30, long_lease=True)
def odd_input(world: World) -> None:
    """The rows of the table that break no rule: an extra key is skipped, values of unlike kinds have
    an order, islands meet, equal names are seen; the ring recovers and nobody exits."""
    nodes, tap = running_group(world)
    check_changes_nothing_but_recover(world, nodes, tap)
    ghosts = [f"ghost{number}" for number in range(5)]
    check_recovers(world, "a text value", lambda: tap.say(TOPIC, ping("s1", "text")))
    check_recovers(world, "a new name", lambda: tap.say(TOPIC, ping("s2", 1_000_000)))
    check_recovers(world, "unknown names", lambda: tap.say(
        TOPIC, ping("s3", 1_000_000, ["s3", *ghosts]), ping("s4", 1_000_001)))
    check_recovers(world, "init of a running node", lambda: tap.say(
        TOPIC, {"node": "a", "t": "init"}))
    check_recovers(world, "the same retained", lambda: tap.publish(
        TOPIC, cbor.encode({"node": "d", "t": "init"}), retain=True))
    world.await_all_tagged([*nodes, world.node("d")], after=now())


def say_early(world: World, tap: Tap, message: Message) -> Event:
    """Says it so soon after a tag that it may have crossed the beacon of that turn (F2); a busy
    machine may need several tries. Returns the tag."""
    while True:
        tag = world.next_tag()
        if now() < tag.mono + world.timing.gap / 4:
            tap.say(TOPIC, message)
            return tag


def check_changes_nothing_but_recover(world: World, nodes: list[Node], tap: Tap) -> None:
    """A beacon that crosses another and loses against everybody's, with a key that nobody knows."""
    before = say_early(world, tap, ping("s0", -1, extra=[1, {"deep": None}]))
    read = world.await_event("recover", 2, after=before.mono, node=before.node)
    world.check_unless_stalled(read.mono < before["until"] - world.timing.cycle + 2.125 * world.timing.gap,
                               "the holder read the beacon too late for a collision (F2)")
    turns = world.await_turns(4, after=now())
    world.check_undisturbed(nodes, before.mono - 0.001, turns[-1].mono)


@case(seconds=20, long_lease=True)
def odd_parameters(world: World) -> None:
    """Parameters within bounds are taken from anybody, who is named; those of a higher version
    put them right again. TCP may hold a packet back for 40 ms, longer than that gap: I8 stands in
    for I1."""
    world.overlap_allowed = 0.1
    nodes, tap = running_group(world)
    for version, changes in ((1_000_000, {"cycle": 0.1, "gap": 0.03}), (1_000_001, {})):
        asked = now()
        tap.say(TOPIC, vers("boss", version, **changes))
        for node in nodes:
            setup = world.await_event("setup", 2, after=asked, node=node)
            check(setup["by"] == "boss", f"it is not said who asked: {setup.data}")
            check(setup["version"] == version, f"not what was asked for: {setup.data}")
    tag = world.await_event("tag", world.timing.rescue_max, after=asked)
    check_duration(tag.mono - asked, world.timing.rescue_max, "nobody leads in time")
    turns = world.await_turns(4, after=asked)
    world.check_turns(turns[0].mono - 0.001, turns[-1].mono + 0.001)


@case(seconds=30, timing=TOLERANT, long_lease=True)
def strangers(world: World) -> None:
    """5,000 valid pings of distinct names within a second: the group recovers within two cycles,
    memory is bounded."""
    nodes, tap = running_group(world)
    draw = random.Random(STRANGERS)
    packets = [cbor.encode(ping(f"stranger-{number:04}", draw.randrange(1_000_000)))
               for number in range(STRANGERS)]
    before = {node: node.resident_kb() for node in nodes}

    def flood() -> None:
        start = now()
        tap.publish(TOPIC, *packets)
        world.note(f"sent in {now() - start:.2f} s")
    took = check_recovers(world, "5,000 strangers", flood)
    turns = world.await_turns(12, after=now())
    world.check_turns(turns[0].mono - 0.001, turns[-1].mono + 0.001)
    world.check_unless_stalled({turn.node for turn in turns} == set(nodes), "not everybody has a turn again")
    growth = max(node.resident_kb() - before[node] for node in nodes)
    world.note(f"leads after {took:.2f} s, {growth} kB more")
    check(growth < GROWTH_KB, f"a node has grown by {growth} kB")
