# SPDX-License-Identifier: MIT
"""Strict groups: a leader by majority, and what all members share (doc/optional/strict.md)."""
import pathlib
import re
import statistics
from subprocess import PIPE, Popen, run
from typing import Optional

from cases import case
from clock import ALLOWANCE, check, check_duration, deadline, now, wait_until
from ctl import ACTORCTL, ask, ctl, start_agent
from lan import Lan
from processes import Event, Node
from world import World

ELECTION = 0.5
LONG_ELECTION = 2.0  # for a case that needs its leader to stay when the machine stalls
KEY = "6b" * 32 + "\n"


def members(world: World, names: str, *options: str, expect: int = 3, store: bool = False,
            election: float = ELECTION) -> list[Node]:
    """Agents of one letter each, in one strict group. A whole cluster is waited for: two of three elect a
    leader before the third has joined."""
    nodes = [start_agent(world, name, "--strict", str(world.dir / f"{name}.db") if store else "none",
                         "--strict-expect", str(expect), "--election", str(election), *options)
             for name in names]
    if len(nodes) == expect:
        await_ready(world, nodes)
    return nodes


def await_ready(world: World, nodes: list[Node]) -> None:
    for node in nodes:
        world.await_event("strict-ready", 10, node=node)


def leader(world: World, after: float = 0.0, but: Optional[Node] = None) -> Event:
    return world.await_event("tag", 10, after=after, but=but)


def call(node: Node, *words: str, how: str = "call") -> dict:
    """What it comes to; tried again while there is no leader."""
    return ask(node, "--timeout", "20", how, *words)


def add(node: Node, number: int = 1) -> int:
    done = call(node, "counter/c", "add", str(number))
    check(done["result"] == "done", done)
    return done["answer"]


def go_solo(world: World, node: Node) -> None:
    """A member refuses while it writes to its store."""
    def has_answered() -> list:
        done = ctl(node, "strict", "solo", "--lose-quorum")
        return [] if "try again" in done.stderr else [done]
    done, = world.wait("idle store", 5, has_answered)
    check(done.returncode == 0, done)


@case(seconds=8)
def strict_shares(world: World) -> None:
    """Three begin by themselves, in any order. All see what one has changed; a dead leader is followed, and
    nothing is lost or done twice."""
    nodes = members(world, "abc")
    tag = leader(world)
    check(tag["term"] >= 2, tag.data)
    check([add(node) for node in nodes] == [1, 2, 3], "each call counts once, in one order")
    call(nodes[0], "dict/d", "set", "k", '{"a": [1, 2.5, null]}')
    for level in ("sure", "lease"):
        for node in nodes:
            read = ask(node, "read", "--read", level, "dict/d", "get", "k")
            check(read["answer"] == {"a": [1, 2.5, None]}, read)
    dead = tag.node.kill()
    living = [node for node in nodes if node is not tag.node]
    check(add(living[0]) == 4, "the next call counts once")
    follower = leader(world, after=dead)
    world.note(f"followed after {follower.mono - dead:.2f} s")
    check(follower["term"] > tag["term"], "a term only grows")
    back = start_agent(world, tag.node.name, "--strict", "none", "--strict-expect", "3", "--election", str(ELECTION))
    world.await_event("strict-ready", 10, node=back)
    world.wait("the state", 5, lambda: ask(back, "read", "--read", "here", "counter/c", "get")["answer"] == 4)


def wakings(node: Node) -> int:
    """How often it has slept so far."""
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(r"voluntary_ctxt_switches:\s+(\d+)", status).group(1))


@case(seconds=8)
def strict_idle(world: World) -> None:
    """A group that does nothing costs ten beats within T, and little else."""
    nodes = members(world, "abc", election=1)
    leader(world)
    add(nodes[0])
    begin, before = now(), [wakings(node) for node in nodes]
    wait_until(begin + 3)
    rates = [(wakings(node) - old) / (now() - begin) for node, old in zip(nodes, before)]
    world.note(f"wake-ups a second: {', '.join(f'{rate:.0f}' for rate in sorted(rates))}")
    check(max(rates) < 60, rates)


@case(seconds=8)
def strict_takeover(world: World) -> None:
    """A leader that is killed is followed after its lease, and not before."""
    took = []
    for _ in range(3):
        inner = world.inner()
        members(inner, "abc", election=0.3)
        tag = leader(inner)
        wait_until(tag.mono + 1)
        dead = tag.node.kill()
        took.append(leader(inner, after=dead).mono - dead)
        inner.close()
    world.note(f"T 0.3 s: followed after {statistics.median(took):.2f} s, at most {max(took):.2f}")
    check_duration(max(took), 0.8 + ALLOWANCE, took)


@case(seconds=10)
def strict_stores(world: World) -> None:
    """All are killed at one time, and have everything when they are back, in the same cluster."""
    nodes = members(world, "abc", store=True)
    leader(world)
    sums = [add(nodes[number % 3]) for number in range(20)]
    check(sums == list(range(1, 21)), sums)
    cluster = ask(nodes[0], "strict", "status")["cluster"]
    for node in nodes:
        node.kill()
    killed = now()
    again = members(world, "cab", store=True)
    tag = leader(world, after=killed)
    check(add(again[0]) == 21, "nothing is lost, nothing is done twice")
    check(ask(again[1], "strict", "status")["cluster"] == cluster, "it is the same cluster")
    check(tag["term"] > 2, "terms go on")


@case(seconds=8)
def strict_frozen(world: World) -> None:
    """A leader that is stopped is followed, and says first of all that it leads no longer."""
    nodes = members(world, "abc")
    tag = leader(world)
    add(nodes[0])
    stopped = tag.node.freeze()
    follower = leader(world, after=stopped, but=tag.node)
    other = next(node for node in nodes if node is not tag.node)
    check(add(other) == 2, "the others go on")
    woken = tag.node.thaw()
    end = world.await_event("untag", 5, after=stopped, node=tag.node)
    first = next(event for event in tag.node.events if event.mono > stopped)
    check(first.kind in ("unsteady", "untag"), f"first it says {first.data}")
    check_duration(end.mono - woken, ALLOWANCE, end.data)
    world.wait("the state", 5, lambda: ask(tag.node, "read", "--read", "here", "counter/c", "get")["answer"] == 2)
    check(follower["term"] > tag["term"], follower.data)


@case(seconds=12)
def strict_lock(world: World) -> None:
    """A lock that a dead agent has held is another's after its ttl, never before; who waits gets it in order."""
    nodes = members(world, "abc")
    tag = leader(world)
    holder = next(node for node in nodes if node is not tag.node)
    others = [node for node in nodes if node is not holder]
    script = 'echo $ACTOR_UNTIL $ACTOR_TERM; exec sleep 60'
    first = Popen([ACTORCTL, "--socket", holder.socket, "lock", "l", "--ttl", "2", "--", "sh", "-c", script],
                             stdout=PIPE, text=True)
    world.stack.callback(first.kill)
    until, token = first.stdout.readline().split()
    held = ctl(others[0], "lock", "l", "--", "true")
    check(held.returncode == 1 and "held" in held.stderr, held)
    dead = holder.kill()
    waited = run([ACTORCTL, "--socket", others[0].socket, "lock", "l", "--wait", "--ttl", "2", "--",
                             "sh", "-c", 'echo $ACTOR_TERM; cut -d" " -f1 /proc/uptime'],
                            stdout=PIPE, text=True, timeout=deadline(20), check=False)
    next_token = int(waited.stdout.split()[0])
    took = now() - dead
    world.note(f"ttl 2 s: another has it {took:.2f} s after the death")
    check(next_token > int(token), "tokens only grow")
    check(now() > float(until), "it was taken while its holder might act")
    check_duration(took, 2 + ELECTION + 1 + ALLOWANCE, took)


@case(seconds=12)
def strict_members(world: World) -> None:
    """One founds it, others observe and get votes in pairs; one that was removed is a member no longer."""
    nodes = members(world, "a", expect=0, election=LONG_ELECTION)
    world.await_event("link-up", 5)
    check(ctl(nodes[0], "strict", "create").returncode == 0, "it can be founded")
    leader(world)
    nodes += members(world, "bcd", expect=0, election=LONG_ELECTION)
    again = ctl(nodes[1], "strict", "create")
    check(again.returncode == 1, "a second cluster must not be")

    def voters() -> int:
        strict = ask(nodes[0], "strict", "status")
        return sum(member["role"] == "voter" for member in strict["members"])
    world.wait("three voters", 15, lambda: voters() == 3)
    world.wait("four members", 5, lambda: len(ask(nodes[0], "strict", "status")["members"]) == 4)
    check([add(node) for node in nodes] == [1, 2, 3, 4], "all may call")
    check(ctl(nodes[0], "strict", "remove", "d").returncode == 0, "it can be removed")
    check(len(ask(nodes[0], "strict", "status")["members"]) == 3, "it has gone")


@case(seconds=6)
def strict_add_makes_an_observer(world: World) -> None:
    """An add takes a voter's vote away. In a pair, only a promote gives it back."""
    nodes = members(world, "ab", expect=2, election=LONG_ELECTION)
    first = leader(world).node
    second = next(node for node in nodes if node is not first)
    for action, role in (("add", "observer"), ("promote", "voter")):
        done = ctl(first, "strict", action, second.name)
        check(done.returncode == 0, done.stderr)
        check((f"`actorctl strict promote {second.name}`" in done.stderr) == (action == "add"), done)
        wait_until(now() + 2 * LONG_ELECTION)  # the leader considers a promotion ten times in each election timeout
        roles = {member["name"]: member["role"] for member in ask(first, "strict", "status")["members"]}
        check(roles == {first.name: "voter", second.name: role}, roles)


@case(seconds=12)
def strict_cut(world: World) -> None:
    """A leader that is cut off leads no longer than its lease; the others go on, and it follows them after the
    heal. On udp, with a key."""
    lan = Lan(3)
    world.stack.callback(lan.close)
    key = world.dir / "key"
    key.write_text(KEY)
    world.url = "udp://239.77.0.1:7700?iface=eth0"
    for number, name in enumerate("abc", 1):
        world.places[name] = lan.host(number).prefix
    nodes = members(world, "abc", "--strict-key", str(key))
    tag = leader(world)
    add(nodes[0])
    cut = now()
    lan.cut("abc".index(tag.node.name) + 1)
    follower = leader(world, after=cut, but=tag.node)
    end = world.await_event("untag", 5, after=cut, node=tag.node)
    check_duration(end.mono - cut, ELECTION + ALLOWANCE, f"it led for {end.mono - cut:.2f} s")
    check(add(follower.node) == 2, "the others go on")
    stale = ask(tag.node, "--timeout", "1", "read", "counter/c", "get")
    check(stale["result"] == "no-leader", stale)
    healed = now()
    lan.heal()
    world.wait("the state", 10, lambda: ask(tag.node, "read", "--read", "here", "counter/c", "get")["answer"] == 2)
    world.note(f"cut off: it led {end.mono - cut:.2f} s; right {now() - healed:.2f} s after the heal")


@case(seconds=10)
def strict_stops(world: World) -> None:
    """A leader that is asked to end hands over first: nobody waits for its lease."""
    nodes = members(world, "abc", election=2)
    tag = leader(world)
    add(nodes[0])
    ended = tag.node.terminate()
    follower = leader(world, after=ended, but=tag.node)
    world.note(f"T 2 s: followed {follower.mono - ended:.3f} s after SIGTERM")
    check_duration(follower.mono - ended, 0.5 + ALLOWANCE, "long before its lease has ended")
    end = world.await_event("untag", 5, after=ended, node=tag.node)
    check(end.mono <= follower.mono, "it says that it leads no longer before another one does")
    given = now()
    check(ctl(follower.node, "handover").returncode == 0, "a leader can give the role away")
    third = leader(world, after=given, but=follower.node)
    check_duration(third.mono - given, 0.5 + ALLOWANCE, f"it took {third.mono - given:.3f} s")


@case(seconds=14)
def strict_disaster(world: World) -> None:
    """One of three is left: it goes on alone with all it has. What is not of its cluster stays out, until it is
    reset. A backup brings back what there was then."""
    nodes = members(world, "abc", store=True)
    leader(world)
    add(nodes[0])
    backup = str(world.dir / "backup.db")
    check(ctl(nodes[0], "strict", "backup", backup).returncode == 0, "a backup is made while it runs")
    add(nodes[0])
    for node in nodes[1:]:
        node.kill()
    lost = now()
    check(ctl(nodes[0], "strict", "solo").returncode == 2, "what may be lost must be said")
    go_solo(world, nodes[0])
    alone = leader(world, after=lost)
    check(alone.node is nodes[0] and add(nodes[0]) == 3, "with all it has")
    old = members(world, "b", store=True)[0]
    world.await_event("strict-foreign", 10, node=old)
    check(ctl(old, "strict", "reset").returncode == 2, "what is deleted must be said")
    check(ctl(old, "strict", "reset", "--delete").returncode == 0, "it can begin anew")
    world.wait("the state", 10, lambda: ask(old, "read", "--read", "here", "counter/c", "get")["answer"] == 3)
    refused = ctl(old, "strict", "restore", backup)
    check(refused.returncode != 0 and "Restoring a backup" in refused.stderr, refused)
    for node in (nodes[0], old):
        node.kill()
    fresh = members(world, "d", store=True)[0]
    world.await_event("link-up", 10, node=fresh)
    bad = ctl(fresh, "strict", "restore", __file__)
    check(bad.returncode == 1, bad)
    check(ctl(fresh, "strict", "restore", backup).returncode == 0, "a new node takes the backup")
    check(add(fresh) == 2, "which knows one call")


@case(seconds=16)
def strict_line(world: World) -> None:
    """Whoever has gone while it waited for a job gets none: a program is out of the line at once, a dead agent's
    10 s later."""
    nodes = members(world, "abc")
    tag = leader(world)
    one, other = (node for node in nodes if node is not tag.node)

    def wait_for_job() -> Popen:
        waiter = Popen([ACTORCTL, "--socket", one.socket, "--timeout", "60", "call", "queue/jobs", "take",
                        '{"wait": true}'])
        world.stack.callback(waiter.kill)
        world.wait("somebody in line", 10, lambda: in_line() == 1)
        return waiter

    def in_line() -> int:
        return ask(other, "read", "queue/jobs", "waiting")["answer"] or 0  # none: there is no such queue
    wait_for_job().kill()
    world.wait("nobody in line", 5, lambda: in_line() == 0)
    wait_for_job()
    dead = one.kill()
    world.wait("nobody in line", 20, lambda: in_line() == 0)
    world.note(f"out of the line {now() - dead:.1f} s after its agent has died")
    call(other, "queue/jobs", "put", "7")
    check(call(other, "queue/jobs", "take")["answer"] == 7, "the job is there")
