# SPDX-License-Identifier: MIT
"""Strict groups: observers, the hand-over, what events and topics tell of what is shared, and HTTP."""
import json
import subprocess

from case_strict import LONG_ELECTION, add, await_ready, call, go_solo, leader, members
from cases import case
from clock import check, deadline, now, wait_until
from ctl import ACTORCTL, ask, ctl, start_agent
from world import World


@case(seconds=8)
def strict_observer(world: World) -> None:
    """A member that is told to observe has everything, calls as others do, and never gets a vote."""
    nodes = members(world, "abc")
    tag = leader(world)
    observer = start_agent(world, "o", "--strict", "none", "--strict-observes", "--election", "0.5")
    world.await_event("strict-ready", 10, node=observer)
    check(add(observer) == 1, "it may call")
    read = world.wait("the number", 5, lambda: ask(observer, "read", "--read", "here", "counter/c", "get")["answer"])
    check(read == 1, "it has what all share")
    next(node for node in nodes if node is not tag.node).kill()
    check(add(observer) == 2, "two of three voters are a majority")
    roles = {member["name"]: member["role"] for member in ask(observer, "strict", "status")["members"]}
    check(roles["o"] == "observer" and len(roles) == 4, roles)


@case(seconds=6)
def strict_handover(world: World) -> None:
    """A leader gives its role to whom it is told to, at once."""
    nodes = members(world, "abc", election=LONG_ELECTION)
    tag = leader(world)
    heir = next(node for node in nodes if node is not tag.node)
    done = ctl(tag.node, "handover", heir.name)
    check(done.returncode == 0, done.stderr)
    follower = world.await_event("tag", 5, after=tag.mono)
    end = world.await_event("untag", 1, node=tag.node)
    check(follower.node is heir and end["reason"] == "handover", follower.data)
    check(end.mono <= follower.mono, "the one ends before the other begins")
    world.note(f"handed over within {follower.mono - end.mono:.3f} s")


@case(seconds=14)
def strict_removed_leader(world: World) -> None:
    """A leader that is removed ends, and does not come back by itself."""
    nodes = members(world, "abc", election=LONG_ELECTION)
    tag = leader(world)
    other = next(node for node in nodes if node is not tag.node)
    removed = ctl(other, "strict", "remove", tag.node.name)
    check(removed.returncode == 0, removed.stderr)
    follower = leader(world, after=tag.mono, but=tag.node)
    wait_until(follower.mono + 4 * LONG_ELECTION)
    names = [member["name"] for member in ask(other, "strict", "status")["members"]]
    check(len(names) == 2 and tag.node.name not in names, names)
    check(ctl(other, "strict", "add", tag.node.name).returncode == 0, "it can be taken in again")


@case(seconds=5)
def strict_solo_leader(world: World) -> None:
    """A leader that goes on alone gives up the role that the others gave it, and has one of its own."""
    nodes = members(world, "abc")
    tag = leader(world)
    for node in nodes:
        if node is not tag.node:
            node.kill()
    go_solo(world, tag.node)
    world.wait("role of a later term", 5, lambda: [
        event for event in world.events("tag", tag.mono, tag.node) if event["term"] > tag["term"]])
    check(world.events("untag", tag.mono, tag.node), "it has kept the role that the others gave it")


@case(seconds=8)
def strict_events(world: World) -> None:
    """`lock` and `unlock` tell of this node's locks, `change` of what anybody has changed, where it is asked for.
    Hooks run once for a lock, however long it is held."""
    told = world.dir / "told"
    hook = f'echo "$ACTOR_EVENT $ACTOR_LOCK $ACTOR_TOKEN" >>{told}'
    nodes = members(world, "ab", election=LONG_ELECTION)
    nodes += members(world, "c", "--strict-changes", "--on", f"lock,unlock={hook}", election=LONG_ELECTION)
    await_ready(world, nodes)  # a late member would get the change in a snapshot, which names no key
    call(nodes[0], "dict/d", "set", "k", "1")
    change = world.await_event("change", 5)
    check(change.node is nodes[2] and (change["object"], change["key"]) == ("dict/d", "k"), change.data)
    held = subprocess.run([ACTORCTL, "--socket", nodes[2].socket, "lock", "l", "--ttl", "3", "--", "sh", "-c",
                           "echo $ACTOR_TERM; sleep 3"], text=True, capture_output=True, timeout=deadline(10),
                          check=False)
    end = world.await_event("unlock", 5)
    locks = world.events("lock")
    check(end["reason"] == "released", end.data)
    check([lock["reason"] for lock in locks[:2]] == ["new", "renewed"], [lock.data for lock in locks])
    token = int(held.stdout)
    check({event["token"] for event in (*locks, end)} == {token}, "they tell the token")
    check(all(earlier["until"] < later["until"] for earlier, later in zip(locks, locks[1:])), "it is moved")
    world.wait("hooks", 5, lambda: told.exists() and told.read_text().count("\n") >= 2)
    check(told.read_text() == f"lock l {token}\nunlock l {token}\n", told.read_text())


@case(seconds=5)
def strict_snapshot_reports_changes(world: World) -> None:
    """A member that gets the objects in the leader's snapshot has one `change` for each."""
    first = members(world, "abc")[0]
    leader(world)
    for key in "kl":
        call(first, "dict/d", "set", key, "1")
    ctl(leader(world).node, "strict", "snapshot")
    late = start_agent(world, "o", "--strict", "none", "--strict-observes", "--strict-changes", "--election", "0.5")
    world.await_event("strict-ready", 10, node=late)
    changes = [(event["object"], event["key"]) for event in world.events("change", node=late)]
    check(changes == [("dict/d", "")], changes)


@case(seconds=6)
def strict_http(world: World) -> None:
    """Whoever speaks HTTP may call, read and lock (doc/api.md)."""
    node = members(world, "abc")[0]
    leader(world)

    def post(resource: str, body: object) -> dict:
        done = subprocess.run(["curl", "-s", "--unix-socket", node.socket, "-d", json.dumps(body),
                               f"http://localhost/v1/groups/g/{resource}"], capture_output=True,
                              timeout=deadline(10), check=True)
        return json.loads(done.stdout)
    put = post("call", {"object": "dict/d", "operation": "set", "arguments": ["k", [1, None]]})
    check(put["result"] == "done" and put["index"] > 0, put)
    read = post("call", {"object": "dict/d", "operation": "get", "arguments": ["k"], "read": "sure"})
    check(read["answer"] == [1, None], read)
    check(post("call", {"object": "dict/d", "operation": "get", "arguments": ["x"]})["result"] == "none", "")
    check("error" in post("call", {"object": "dict/d"}), "it must say what is missing")
    check(post("strict", {"do": "snapshot"})["result"] == "done", "a snapshot can be asked for")


@case(seconds=10)
def strict_good_bye(world: World) -> None:
    """An agent ends in order while a command holds a lock by it, and another waits for an answer. What lived with
    its session ends at once; the lock does so when its ttl is over, since the command may need a moment."""
    nodes = members(world, "abc", election=LONG_ELECTION)
    tag = leader(world)
    first, second = (node for node in nodes if node is not tag.node)
    call(first, "dict/here", "set", "first", "1", '{"session": true}')
    call(second, "lock/m", "take")
    waits = subprocess.Popen([ACTORCTL, "--socket", first.socket, "call", "lock/m", "take", '{"wait": true}'],
                             stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    world.wait("one in line", 5, lambda: ask(second, "read", "lock/m", "held")["answer"]["waiting"] == 1)
    check(ask(second, "read", "dict/here", "size")["answer"] == 1, "it is there")
    first.terminate()
    check(first.wait(3) == 0, first.log)
    check("unknown" in waits.communicate(timeout=deadline(5))[1], "whoever waits is told")
    world.wait("the end of the entry", 2, lambda: ask(second, "read", "dict/here", "size")["answer"] == 0)

    holder = subprocess.Popen([ACTORCTL, "--socket", second.socket, "lock", "--grace", "1", "l", "--ttl", "3", "--",
                               "sh", "-c", "trap 'echo told; exit' TERM; echo held; while :; do sleep 0.1; done"],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    world.stack.callback(holder.kill)
    line = holder.stdout.readline()
    check(line == "held\n", line or f"no lock: {holder.communicate(timeout=deadline(5))[1]}")
    members(world, first.name, election=LONG_ELECTION)
    world.wait("three voters", 10, lambda: [
        member["here"] for member in ask(second, "strict", "status")["members"] if member["role"] == "voter"
    ] == [True] * 3)
    second.terminate()
    check(second.wait(3) == 0, second.log)
    check(world.events("unlock", node=second)[0]["reason"] == "stop", "its end is an event")
    check("told" in holder.communicate(timeout=deadline(5))[0], "the command is ended")
    took = ctl(tag.node, "lock", "l", "--wait", "--", "true")
    renewed = world.events("lock", node=second)[-1]["until"] - 0.9 * 3  # `until` is 0.9 ttl after the renewal
    check(took.returncode == 0 and now() - renewed > 2.9, f"another had it {now() - renewed:.2f} s after its renewal")
