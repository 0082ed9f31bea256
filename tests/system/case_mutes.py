# SPDX-License-Identifier: MIT
"""`actorctl mute` and `unmute`: what readers see of a muted name, and how all agents come to keep it."""

import json
from typing import Any

import api
from case_missing import await_missing, causes, names, page, stop
from case_udp import start_lan
from cases import case
from clock import check, now, wait_until
from ctl import ask, ctl
from processes import Node
from station_reports import report, start_keeper
from subscriber import Subscriber, stored_agent
from world import TOLERANT, World


def run(agent: Node, *words: str) -> str:
    done = ctl(agent, *words)
    check(done.returncode == 0 and not done.stderr, done)
    return str(done.stdout)


def muted(agent: Node) -> list[str]:
    return sorted(row["name"] for row in ask(agent, "mute")["mutes"])


def await_muted(world: World, agent: Node, wanted: list[str]) -> None:
    world.wait(f"the mutes {wanted[:5]} on {agent.name}", 15, lambda: muted(agent) == sorted(wanted))


def await_hearing(world: World, agent: Node) -> None:
    world.wait(f"{agent.name} to catch up", 60, lambda: 'hearing{group="g"} 1' in api.ask(agent.socket, "/metrics")[1])


@case(seconds=30, timing=TOLERANT, long_lease=True)
def muted_site_in_every_output(world: World) -> None:
    """A muted site keeps its events and states, but is missing nowhere until the time ends."""
    world.start_broker()
    options = ("--leave-after", "0", "--summary", "--expected", "spare")
    topic, tap = Subscriber(world, stations=True), world.tap("actor/g/summary")
    first, second = start_keeper(world, *options), stored_agent(world, "b", "--stations", *options)
    await_hearing(world, second)
    sites = {"s1": "south", 's"2': "south", "s3": "south", "w1": "southwest"}
    for name, site in sites.items():
        report(tap, name, tags={"site": site, 'old"site': "south"})
    topic.expect("join", sites)
    world.wait("all names", 10, lambda: page(second)["counts"]["online"] == 6)
    for words in ("s1", "site=nowhere"), ("s1", "nobody"), ("--for", "1h"), ("s1", "--for", "0"):
        check(ctl(second, "mute", *words).returncode != 0 and not muted(second), f"{words} is accepted")
    began = now()
    check(run(second, "mute", "site=south", "s1", "--for", "20s").startswith("muted 3 names until 2"), "wrong count")
    run(second, "mute", "spare")
    await_muted(world, first, ["s1", 's"2', "s3", "spare"])
    for name in "s1", 's"2', "w1":
        report(tap, name, gone="lost")
    topic.expect("leave", ["s1", 's"2', "w1"])
    await_missing(world, first, {"w1": "lost"})

    listed = page(first, tags=1)
    check(listed["counts"] == {"online": 3, "asleep": 0, "missing": 1, "muted": 2, "total": 6}, listed)
    check({"key": "site", "value": "south", "total": 3, "missing": 0, "muted": 2} in listed["tags"], listed)
    check(names(first) == ["w1", 's"2', "s1", "a", "b", "s3"], listed)
    check(names(first, state="muted") == ['s"2', "s1"] and len(names(first, search="muted")) == 3, listed)
    check(names(first, muted=1) == ['s"2', "s1", "s3"] and listed["mutes"] == 3, listed)
    check(page(first, after=page(first, limit=2)["next"])["offset"] == 2, "the second page has a wrong offset")
    table = run(first, "stations")
    check(table.startswith("1 online, 0 asleep, 3 offline (2 muted)\n"), table)
    check("s1\toffline\tlost, muted until 2" in table, table)
    check("\tno end\n" in run(first, "mute"), "the list lacks the mute without an end")
    metrics, series = (api.ask(first.socket, path)[1] for path in ("/metrics", "/metrics/presence"))
    for line in 'missing{group="g"} 1', 'muted{group="g"} 2', 'state="offline"} 1', 'state="muted"} 2':
        check(line in metrics, f"the metrics lack {line}")
    check('present{group="g",name="s1"}' not in series and 'present{group="g",name="s3"} 1' in series, series)

    def summary() -> list[Any]:
        last = json.loads(tap.heard[-1].payload) if tap.heard else {}
        return [last.get(key) for key in ("offline", "missing", "muted", "names")]

    world.wait("the summary", 10, lambda: summary() == [3, 1, 2, ["w1"]])
    await_missing(world, first, {"w1": "lost", "s1": "lost", 's"2': "lost"})
    check(now() - began >= 20, "the mute has ended early")
    world.wait("the summary after the end", 10, lambda: summary()[:3] == [3, 3, None])
    check(muted(second) == ["spare"], "the other agent's mute has not ended")
    topic.expect_nothing()


@case(seconds=60, timing=TOLERANT, long_lease=True, partitioned=True)
def mutes_reach_an_agent_that_was_away(world: World) -> None:
    """Mutes outlast restarts of the agents and the broker. An agent counts as current only once it has them."""
    world.start_broker()
    topic, tap = Subscriber(world, stations=True), world.tap("none")
    first, second = start_keeper(world), stored_agent(world, "b", "--stations")
    site = [f"pump-of-the-southern-site-{number}" for number in range(1200)]
    for name in site:
        report(tap, name, tags={"site": "south"})
    report(tap, "lights")
    topic.expect("join", [*site, "lights"], 30)
    run(first, "mute", "lights")
    await_muted(world, second, ["lights"])
    stop(second)
    run(first, "unmute", "lights")
    run(first, "mute", "site=south", "--for", "1h")
    ends = {row["until"] for row in ask(first, "mute")["mutes"]}
    stop(first)
    first = stored_agent(world, "a", "--stations")
    check(muted(first) == sorted(site), "a restart has changed the mutes")
    with topic.broker_restart([first]):
        done = ctl(first, "unmute", site.pop())
        check(done.returncode == 0 and "link is down" in done.stderr, done)
    for name, options in ("b", ("--stations",)), ("c", ()):
        agent = stored_agent(world, name, *options)
        await_hearing(world, agent)
        check(muted(agent) == sorted(site), f"{name} is current without the mutes")
        check({row["until"] for row in ask(agent, "mute")["mutes"]} == ends, f"{name} has other ends")
    run(agent, "unmute", site.pop())
    await_muted(world, first, site)


def play_muted_members(world: World) -> None:
    first, second = (stored_agent(world, name, "--forget", "15") for name in "ab")
    victims = [world.node(name, "--tag", "rack=7") for name in "xy"]
    world.wait("the tags", 10, lambda: names(second, tag="rack=7") == ["x", "y"])
    run(second, "mute", "rack=7")
    await_muted(world, first, ["x", "y"])
    world.wait("the verdict ok", 15, lambda: causes(first) == {})
    for victim in victims:
        victim.kill()
    world.wait("both leaves", 30, lambda: names(first, state="muted") == ["x", "y"])
    for _ in range(10):  # longer than the time `forget`
        wait_until(now() + 2)
        check(causes(first) == {}, causes(first))
    check(names(first, state="muted") == ["x", "y"], "a muted name is dropped")
    run(first, "forget", "y")
    await_muted(world, second, ["x"])
    check(run(second, "unmute", "x", "a") == "unmuted 1 name\n", "wrong count")
    world.wait("the missing name", 5, lambda: names(first, state="missing") == ["x"])
    world.wait("the cause", 10, lambda: (causes(first) or {}).get("member-silent") == "the member x is silent")


@case(seconds=45, timing=TOLERANT, long_lease=True)
def muted_members_local(world: World) -> None:
    """A muted member is neither silent nor dropped. It is missing after `unmute`, and `forget` ends a mute."""
    play_muted_members(world)


@case(seconds=50, timing=TOLERANT, long_lease=True)
def muted_members_udp(world: World) -> None:
    """The same on a LAN."""
    start_lan(world, "abxy")
    play_muted_members(world)


@case(seconds=50, timing=TOLERANT, long_lease=True)
def muted_peer_after_restart(world: World) -> None:
    """A restarted agent knows a muted host only from its register. That host explains a silent peer too."""
    start_lan(world, "abx", "udp://0.0.0.0:7777?" + "&".join(f"peer=10.77.0.{number}" for number in (1, 2, 3)))
    first, _, victim = (stored_agent(world, name) for name in "abx")
    world.wait("all names", 20, lambda: page(first)["counts"]["online"] == 3)
    await_hearing(world, first)
    run(first, "mute", "x")
    victim.kill()
    world.wait("the leave", 30, lambda: names(first, state="muted") == ["x"])
    stop(first)
    first = stored_agent(world, "a")
    wait_until(now() + 40)
    check(causes(first) == {}, causes(first))
    run(first, "unmute", "x")
    world.wait("the cause", 10, lambda: "peer-silent" in causes(first))


@case(seconds=10, timing=TOLERANT, long_lease=True)
def mute_does_not_warn_of_a_new_agent(world: World) -> None:
    """An agent learns the traits of one whose first message it has missed, though neither had a row by then."""
    world.start_broker()
    stored_agent(world, "b")
    wait_until(now() + 1.2 * world.timing.gap)
    agent = stored_agent(world, "a")
    await_hearing(world, agent)
    run(agent, "mute", "b")


@case(seconds=10, timing=TOLERANT, long_lease=True)
def muted_unseen_name_and_bad_input(world: World) -> None:
    """A name that is only expected can be muted. Bad requests and a damaged file change nothing else."""
    stop(stored_agent(world, "a"))
    (world.dir / "a/g+a.expected").write_text('{"format": 1, "record": {"unseen_ms": 1700000000000}}')
    stored = {"stamp_ms": 5, "origin": 1, "until_ms": 0, "ended": False, "estimated": False}
    record = {"written_ms": 5, "mutes": [{"stamp_ms": -1}, stored | {"names": ["kept", "a/b", 7]}]}
    (world.dir / "a/g+a.mutes").write_text(json.dumps({"format": 1, "record": record}))
    agent = stored_agent(world, "a", "--expected", "spare")
    world.await_word(agent, "stored mutes are damaged")
    await_missing(world, agent, {"spare": "unseen"})
    world.wait("a to list itself", 10, lambda: page(agent)["counts"]["online"] == 1)
    bodies: list[Any] = [True, {"names": []}, {"names": ["a", 1]}, {"names": ["a"], "for": "1h"}]
    bodies += [{"names": ["a"], "until": "2030-01-01T00:00:00Z"}, {"names": ["a"], "duration": 60}]
    for body in *bodies, {"names": ["k=v"] * 17}:
        check(api.ask(agent.socket, "/v1/groups/g/mute", "POST", body)[0] == 400, f"{body} is accepted")
    check(api.ask(agent.socket, "/v1/groups/g/mutes?after=x")[0] == 400, "a bad position is accepted")
    run(agent, "mute", "spare")
    check(muted(agent) == ["kept", "spare"], muted(agent))
    counts = page(agent)["counts"]
    check(counts == {"online": 1, "asleep": 0, "missing": 0, "muted": 1, "total": 2}, counts)
    run(agent, "unmute", "spare")
    await_missing(world, agent, {"spare": "unseen"})


@case(seconds=20, timing=TOLERANT, long_lease=True)
def mute_states_its_length_and_its_node(world: World) -> None:
    """The reply has the length, and a wrong unit is named. Each agent logs the node, even from a relay."""
    options = "--expected", "h", "--log", "notice"
    first, second, third = (stored_agent(world, name, *options) for name in "abc")
    await_hearing(world, first)
    stop(third)
    for words, length in ("b --for 90 min", "90 min"), ("--for 4 b", "4 s"), ("--for 4 h", "4 s"):
        reply = run(first, "mute", *words.split())
        check(reply.startswith("muted 1 name ") and reply.endswith(f" (for {length})\n"), reply)
    for words, error in (("4hrs",), "the unit hrs is unknown"), (("4", "hrs"), "hrs counts as a name"):
        done = ctl(first, "mute", "b", "--for", *words)
        check(done.returncode != 0 and error in done.stderr, done)
    run(first, "mute", "c", "--for", "1", "d")
    for agent in first, second:
        world.await_word(agent, r"muted 1 name \(c\) on a until 2")
    stop(first)
    world.await_word(stored_agent(world, "c", *options), r"muted 1 name \(c\) on a until 2")
    run(second, "unmute", "c")
    world.await_word(stored_agent(world, "a", *options), r"unmuted 1 name \(c\) on b")


@case(seconds=90, timing=TOLERANT, long_lease=True)
def restored_mute_renews_its_file(world: World) -> None:
    """The file's time moves on after a start, so that a clock which returns to the same time ends the mute."""
    agent, file = stored_agent(world, "a"), world.dir / "a/g+a.mutes"
    await_hearing(world, agent)
    run(agent, "mute", "a", "--for", "1h")
    stop(agent)
    written = json.loads(file.read_text())["record"]["written_ms"]
    agent = stored_agent(world, "a")
    world.wait("a later time", 90, lambda: json.loads(file.read_text())["record"]["written_ms"] > written + 50_000)
    check(muted(agent) == ["a"], "the mute has ended")
    stop(agent)
    content = json.loads(file.read_text())
    content["record"]["written_ms"] += 60_000
    file.write_text(json.dumps(content))
    check(not muted(stored_agent(world, "a")), "a clock that is behind the file begins the mute again")
