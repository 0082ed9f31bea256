# SPDX-License-Identifier: MIT
"""What a broker keeps of a group when those are gone that it names."""
import datetime
import json
from typing import Any, Optional

from case_roster import await_places
from cases import case
from clock import ALLOWANCE, check, now, wait_until
from processes import Node
from world import NAMED, Timing, World

TOPICS = ("actor/g/leader", "actor/g/roster", "actor/g/steady")


def kept(world: World, *topics: str) -> dict[str, Any]:
    """What a newcomer is told of these."""
    tap = world.tap(*topics)
    tap.publish("marker", b"1")
    tap.subscribe("marker")  # what is kept comes before the answer of the broker, or just after
    tap.publish("marker", b"1")
    world.wait("marker", 2, lambda: tap.on("marker"))
    tap.close()
    return {heard.topic: json.loads(heard.payload) for heard in tap.heard if heard.retained}


def left_s(entry: dict[str, Any]) -> float:
    """For how long it counts, by the clock that everybody has."""
    until = datetime.datetime.fromisoformat(entry["until"].replace("Z", "+00:00"))
    return until.timestamp() - datetime.datetime.now(datetime.timezone.utc).timestamp()


def await_group(world: World, names: str) -> list[Node]:
    """Which has settled, and of which all is kept."""
    world.timing = NAMED
    world.start_broker()
    nodes = world.group(names)
    world.await_all_tagged(nodes)
    await_places(world, nodes)
    return nodes


def next_kept_leader(world: World) -> dict[str, Any]:
    """What is kept of the next one, soon after its tag: until then that of the one before may be there."""
    name = world.next_tag().node.name

    def find() -> Optional[dict[str, Any]]:
        entry = kept(world, TOPICS[0]).get(TOPICS[0])
        return entry if entry and entry["node"] == name else None
    return world.wait(f"word that {name} leads", 0.3, find)


@case(seconds=25, long_lease=True)
def kept_killed(world: World) -> None:
    """All are killed at once: a cycle and two gaps later nobody who comes would believe in a leader, and after
    three cycles nothing is kept. Before that it was all there, turn for turn."""
    nodes = await_group(world, "abc")
    for _ in range(4):
        entry = next_kept_leader(world)
        check(0 < entry["for"] < NAMED.cycle and left_s(entry) <= entry["for"], f"it leads for ever: {entry}")
        told = kept(world, TOPICS[1])[TOPICS[1]]
        check(told["settled"] and len(told["members"]) == 3 and 0 < left_s(told) < 3 * NAMED.cycle, f"{told}")
    killed = max(node.kill() for node in nodes)
    wait_until(killed + NAMED.cycle + 2 * NAMED.gap)
    leader = kept(world, TOPICS[0]).get(TOPICS[0])
    check(leader is None or left_s(leader) < 0, f"this is still kept: {leader}")
    wait_until(killed + 3 * NAMED.cycle + ALLOWANCE)
    world.check_unless_stalled(not kept(world, *TOPICS), f"this is still kept: {kept(world, *TOPICS)}")


@case(seconds=15, long_lease=True)
def kept_ended(world: World) -> None:
    """All end, one after the other: whoever is the last leaves nothing."""
    nodes = await_group(world, "abc")
    for number, node in enumerate(nodes):
        check(kept(world, TOPICS[1]), f"after {number} ends nobody is told who is there")
        asked = node.terminate()
        node.wait(3)
        for other in nodes[number + 1:]:  # the last one must know that it is alone
            world.await_event("leave", 2, asked, other)
    check(not kept(world, *TOPICS), f"this is still kept: {kept(world, *TOPICS)}")


@case(seconds=15, long_lease=True)
def kept_leader_killed(world: World) -> None:
    """The leader is killed, and the other ends before it leads: nothing is kept."""
    await_group(world, "ab")
    tag = world.next_tag()
    other = next(node for node in world.nodes if node is not tag.node)
    killed = tag.node.kill()
    world.await_event("leave", 1, killed, other)
    other.terminate()
    other.wait(3)
    check(not kept(world, *TOPICS), f"this is still kept: {kept(world, *TOPICS)}")


@case(seconds=15, long_lease=True)
def kept_of_old(world: World) -> None:
    """What an earlier group has left without an end is put right by whoever comes, also by one that may not
    lead."""
    world.start_broker()
    tap = world.tap()
    for topic in TOPICS:
        tap.publish(topic, b'{"node": "ghost"}', retain=True)
    world.node("a", "--value", "null")
    up = world.await_event("link-up", 3).mono
    world.wait("end of what was kept", 2 * (world.timing.cycle + world.timing.gap) + 1, lambda: not kept(world, *TOPICS))
    world.note(f"after {now() - up:.1f} s")


@case(seconds=15, long_lease=True)
def kept_of_another(world: World) -> None:
    """A leader that was stopped until another leads, and then ends, leaves that one's name."""
    await_group(world, "abc")
    old = world.next_tag().node
    # What it has not sent yet it would send when it goes on.
    world.wait("its name is kept", 2, lambda: kept(world, TOPICS[0]).get(TOPICS[0], {}).get("node") == old.name)
    frozen = old.freeze()
    world.await_event("tag", 2 * world.timing.rescue_max, frozen, but=old)
    tag = world.await_event("tag", 2 * world.timing.rescue_max, now(), but=old)
    world.wait("the new name is kept", 2,
               lambda: kept(world, TOPICS[0]).get(TOPICS[0], {}).get("node") == tag.node.name)
    old.terminate()
    old.thaw()
    old.wait(3)
    leader: Optional[dict[str, Any]] = kept(world, TOPICS[0]).get(TOPICS[0])
    late = now() > tag["until"]
    check(late or (leader is not None and leader["node"] == tag.node.name), f"{tag.node.name} leads, not {leader}")


@case(seconds=16, timing=Timing(10, 1.5))
def topics_cover_the_role_at_a_low_rate(world: World) -> None:
    """With a service's fast heartbeats, a role's messages come before the last `until`, and at most once a second."""
    world.start_broker()
    tap = world.tap()
    for name in "ab":
        world.node(name, "--on", "unsteady=true")
    leader = world.await_event("steady", 10).node
    world.wait("20 heartbeats", 10, lambda: len(world.events("steady", node=leader)) >= 20)
    world.check_unless_stalled(not world.events("unsteady"), "the lease has lapsed")

    def published(topic: str) -> list[dict[str, Any]]:
        return [json.loads(heard.payload) for heard in tap.on(topic) if heard.payload]

    def span(entry: dict[str, Any]) -> tuple[float, float]:
        until = datetime.datetime.fromisoformat(entry["until"].replace("Z", "+00:00")).timestamp()
        return until - entry["for"], until

    turns = published("actor/g/leader")
    events = published(f"actor/g/event/{leader.name}")
    series = {"event": [(event["mono"], event["until"]) for event in events if event["event"] == "steady"],
              "steady": [span(entry) for entry in published("actor/g/steady")],
              **{f"turn {slot}": [span(entry) for entry in turns if entry["slot"] == slot]
                 for slot in {entry["slot"] for entry in turns}}}
    check(len(series["event"]) >= 4 and len(series["steady"]) >= 4 and turns, f"too few messages: {series}")
    for name, spans in series.items():
        for (start, until), (following, _) in zip(spans, spans[1:]):
            world.check_unless_stalled(following < until, f"{name}: nothing covers the time after {until}: {spans}")
            # The first lease of a role may be short, and then needs an early renewal.
            world.check_unless_stalled(following - start >= 1 or until - start < 2.5, f"{name}: too frequent: {spans}")
