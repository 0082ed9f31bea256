# SPDX-License-Identifier: MIT
"""Joins and leaves on the event topic (rules T1 to T9), and the traffic that they cost."""
import json
import subprocess

from cases import case
from clock import check, now
from processes import ACTORD
from site_of_hosts import Site
from world import TOLERANT, World


def changes(tap, after=0.0):
    events = [json.loads(heard.payload) for heard in tap.on("actor/g/event", after)]
    return [event for event in events if event["event"] in ("join", "leave")]


def await_change(world, tap, kind, member, after=0.0):
    return world.wait(f"the {kind} of {member} on the topic", 10, lambda: next(
        (event for event in changes(tap, after) if (event["event"], event["member"]) == (kind, member)), None))


@case(seconds=12, timing=TOLERANT, long_lease=True)
def changes_reach_the_topic_once(world: World) -> None:
    """Two agents publish each change once, whoever holds the turn."""
    world.start_broker()
    tap = world.tap("actor/g/event")
    world.group("ab")
    world.group("cde", "--topics", "none")
    for name in "abcde":
        await_change(world, tap, "join", name)
    begin = now()
    expected = []
    for number in range(6):
        name = f"x{number}"
        node = world.node(name, "--topics", "none")
        await_change(world, tap, "join", name)
        if number % 2:
            node.kill()
        else:
            node.terminate()
        await_change(world, tap, "leave", name)
        expected += [("join", name, "new"), ("leave", name, "lost" if number % 2 else "left")]
    world.await_turns(2, now())
    events = changes(tap, begin)
    found = [(event["event"], event["member"], event["reason"]) for event in events]
    world.check_unless_stalled(found == expected, f"the topic has {found}", begin)
    check(len({event["id"] for event in events}) == len(events), f"identifiers repeat: {events}")


@case(seconds=12, timing=TOLERANT, long_lease=True)
def changes_outlast_their_publisher(world: World) -> None:
    """Another agent publishes a change that a frozen publisher has missed, and the last agent reports its own stop."""
    world.start_broker()
    tap = world.tap("actor/g/event")
    agents = dict(zip("ab", world.group("ab"), strict=True))
    for name in agents:
        await_change(world, tap, "join", name)
    member = world.node("x", "--topics", "none")
    publisher = agents.pop(await_change(world, tap, "join", "x")["node"])
    publisher.freeze()
    member.kill()
    (survivor,) = agents.values()
    check(await_change(world, tap, "leave", "x")["node"] == survivor.name, "the frozen agent has published")
    publisher.kill()
    await_change(world, tap, "leave", publisher.name)
    survivor.terminate()
    check(await_change(world, tap, "leave", survivor.name)["reason"] == "left", "the last leave has another reason")


@case(seconds=10, timing=TOLERANT, long_lease=True)
def changes_wait_for_the_broker(world: World) -> None:
    """With --events-to, changes during an outage of the broker are published in order after it."""
    bus = world.url
    broker = world.start_broker()
    tap = world.tap("actor/g/event")
    agent = world.node("a", "--events-to", broker.url, url=bus)
    await_change(world, tap, "join", "a")
    broker.kill()
    member = world.node("x", url=bus)
    world.await_event("join", 5, node=agent)
    member.terminate()
    world.await_event("leave", 5, node=agent)
    agent.freeze()  # until the subscriber is back
    broker.start()
    tap = world.tap("actor/g/event")
    agent.thaw()
    await_change(world, tap, "leave", "x")
    kinds = [event["event"] for event in changes(tap) if event["member"] == "x"]
    check(kinds == ["join", "leave"], f"the topic has {kinds}")


def await_only_beacons(world, tap, heartbeats):
    """Waits for five turns that bring nothing but a beacon each, and at most one heartbeat."""
    def is_quiet():
        heard = list(tap.heard)
        beacons = [i for i, message in enumerate(heard) if message.topic == "actor/g"][-6:]
        if len(beacons) < 6:
            return False
        span = heard[beacons[0]:beacons[-1]]
        others = [message.decoded()["t"] if message.topic == "actor/g/@" else message.topic
                  for message in span if message.topic != "actor/g"]
        is_slow = heard[beacons[-1]].at - span[0].at > 4 * (world.timing.cycle - world.timing.gap)
        return is_slow and (others in (["beat"] * 4, ["beat"] * 5, ["beat"] * 6) if heartbeats else not others)

    world.wait("five idle turns", 30, is_quiet)


def listed(world):
    """The members that a new subscriber finds."""
    tap = world.tap("actor/g/members")
    return world.wait("the list of members", 5, lambda: tap.heard and tap.heard[-1].payload and sorted(
        json.loads(tap.heard[-1].payload)["members"]))


@case(seconds=25, timing=TOLERANT)
def minimal_profile(world: World) -> None:
    """An idle group sends only beacons. Newcomers and late subscribers still learn the members."""
    world.start_broker()
    tap = world.tap()
    nodes = world.group("abcde", "--profile", "minimal", "--nodes", "2")
    await_only_beacons(world, tap, heartbeats=False)
    check(listed(world) == list("abcde"), "the list is wrong")
    newcomer = world.node("f", "--profile", "minimal", "--nodes", "2", "--never=false")
    world.wait("the newcomer's joins", 3, lambda: len(world.events("join", node=newcomer)) == 5)
    await_change(world, tap, "join", "f")
    world.await_event("steady", 10, node=newcomer)
    await_only_beacons(world, tap, heartbeats=True)
    begin = now()
    nodes[0].kill()
    world.await_event("leave", 3, begin, node=newcomer)
    await_change(world, tap, "leave", "a")
    world.wait("a new list", 5, lambda: any(
        "a" not in json.loads(heard.payload)["members"] for heard in tap.on("actor/g/members", begin)))
    check(listed(world) == list("bcdef"), "the list is outdated")


@case(seconds=10, timing=TOLERANT, long_lease=True)
def agents_that_stop_together_all_leave(world: World) -> None:
    """The topic has a leave for each of the agents that stop at the same time."""
    world.start_broker()
    tap = world.tap("actor/g/event")
    nodes = world.group("abc")
    for name in "abc":
        await_change(world, tap, "join", name)
    world.await_turns(3, after=now())
    begin = now()
    for node in nodes:
        node.terminate()
    for name in "abc":
        await_change(world, tap, "leave", name, begin)


@case(seconds=2)
def minimal_profile_leads_for_a_service(world: World) -> None:
    """Under the profile minimal, only a group with a service has a steady leader."""
    file = Site(world).dir / "minimal.conf"
    for group, leads in (("", False), ('service { exec = { "sleep", "9" } }', True)):
        file.write_text(f"transport = local:\nprofile = minimal\ngroup g {{ {group} }}\n")
        file.chmod(0o644)
        printed = subprocess.run([ACTORD, "-c", file, "--check"], capture_output=True, text=True, check=True).stdout
        check(("no steady leader" not in printed) == leads and "member list" not in printed, printed)


@case(seconds=20, timing=TOLERANT, long_lease=True)
def summary_needs_only_one_agent(world: World) -> None:
    """The agent with the key writes the summary although another is the first, and clears it when it stops."""
    world.start_broker()
    tap = world.tap("actor/g/summary")
    world.node("a")
    writer = world.node("b", "--summary")
    world.wait("the summary", 15, lambda: tap.heard and json.loads(tap.heard[-1].payload)["online"] == 2)
    writer.terminate()
    world.wait("the cleared summary", 5, lambda: tap.heard[-1].payload == b"")
