# SPDX-License-Identifier: MIT
"""Locks, waiting clients and refusals of a strict group, through the API and actorctl."""
import contextlib
import json
import subprocess

import api
from case_strict import members
from cases import case
from clock import check, deadline
from ctl import ACTORCTL, ask, ctl
from processes import free_port
from world import World

WAITERS_MAX = 192


@case(seconds=3)
def lock_queues_on_one_host(world: World) -> None:
    """Commands of one agent hold a lock one after the other, each with a higher token."""
    node = members(world, "a", expect=1)[0]
    log = world.dir / "runs"
    script = f"echo $ACTOR_TERM >>{log}; sleep 0.1; echo $ACTOR_TERM >>{log}"
    jobs = [subprocess.Popen([ACTORCTL, "--socket", node.socket, "lock", "l", "--wait", "--", "sh", "-c", script])
            for _ in range(4)]
    for job in jobs:
        world.stack.callback(job.kill)
    check([job.wait(deadline(10)) for job in jobs] == [0] * 4, "a command has failed")
    tokens = [int(line) for line in log.read_text().split()]
    check(tokens == sorted(tokens) and len(set(tokens)) == 4, tokens)
    nested = ctl(node, "lock", "l", "--", ACTORCTL, "--socket", node.socket, "lock", "l", "--", "true")
    check(nested.returncode == 1 and "held by another program" in nested.stderr, nested)


@case(seconds=2)
def lock_without_majority(world: World) -> None:
    """A request times out, and says why."""
    node = members(world, "a")[0]
    events = api.Reader(node.socket, world.changed, "/v1/groups/g/lock?name=l&timeout=0.2")
    world.wait("the end of the request", 5, lambda: [e for _, e in events.events if e["reason"] == "no-leader"])
    done = ctl(node, "--timeout", "1", "lock", "l", "--", "true")
    check(done.returncode == 1 and "timeout" in done.stderr, done)


@case(seconds=2)
def lock_needs_token(world: World) -> None:
    """Over TCP, a lock is a change, although its method is GET."""
    port, token = free_port(), world.dir / "token"
    token.write_text("word\n")
    members(world, "a", "--listen", f"127.0.0.1:{port}", "--token-file", str(token), expect=1)
    for headers, status in (({}, 401), ({"Authorization": "Bearer word"}, 200)):
        with contextlib.closing(api.connect(port)) as client:
            client.request("GET", "/v1/groups/g/lock?name=l", headers=headers)
            check(client.getresponse().status == status, f"the status with {headers} is not {status}")


@case(seconds=3)
def waiters_leave_room(world: World) -> None:
    """Waiters beyond the limit are refused, and other requests are still served."""
    node = members(world, "a", expect=1)[0]
    take = {"object": "queue/q", "operation": "take", "arguments": [{"wait": True}], "timeout": 0}
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(contextlib.closing(api.connect(node.socket))) for _ in range(WAITERS_MAX)]
        for client in clients:
            client.request("POST", "/v1/groups/g/call", json.dumps(take))
        world.wait("all waiters", 10, lambda: ask(node, "read", "queue/q", "waiting")["answer"] == WAITERS_MAX)
        refused = ctl(node, "call", "queue/q", "take", '{"wait": true}')
        check(f"{WAITERS_MAX} clients already wait" in refused.stderr, refused)
        check(api.ask(node.socket, "/v1/groups/g/lock?name=l")[0] == 503, "a lock is not refused")
        check(ask(node, "call", "queue/q", "put", "1")["result"] == "done", "a job is not accepted")
    world.wait("no waiters", 10, lambda: ask(node, "read", "queue/q", "waiting")["answer"] == 0)
    check(ctl(node, "lock", "l", "--", "true").returncode == 0, "the room is not given back")


@case(seconds=2)
def waiters_connect_at_once(world: World) -> None:
    """As many clients as may wait can connect while the agent is too busy to accept them."""
    node = members(world, "a", expect=1)[0]
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(contextlib.closing(api.connect(node.socket))) for _ in range(WAITERS_MAX)]
        node.freeze()
        for client in clients:
            client.request("GET", "/live")
        node.thaw()
        check(all(client.getresponse().status == 200 for client in clients), "a request has failed")


@case(seconds=2)
def refusals_are_explained(world: World) -> None:
    """actorctl names the object, the cause and the remedy."""
    node = members(world, "a", expect=1)[0]
    ask(node, "call", "dict/d", "set", "k", "1")
    for words, message in (
            ("call counter/visits inc", 'counter/visits: unknown operation "inc" (use get, set, add)'),
            ("call counter/visits add", "counter/visits: invalid arguments (use add NUMBER)"),
            ("read counter/visits add 1", '"add" changes the object'),
            ("call visits add 1", "visits: unknown kind of object (use KIND/NAME, with one of counter, dict,"),
            ("call counter/a/b add 1", "counter/a/b: invalid name"),
            ("read dict/d get web2", 'dict/d: key "web2" not found'),
            ("call dict/d set-new k 2", "dict/d: the key already exists, with the value 1"),
            ("read list/l get 3", "list/l: position 3 is out of range"),
            ("call queue/q take", "queue/q: the object is empty"),
            ("strict remove b", "remove b: no such node"),
            ("strict leave", "leave: the last voter cannot leave"),
            ("lock a/b -- true", "without a slash")):
        done = ctl(node, *words.split())
        check(done.returncode != 0 and message in done.stderr, done)


@case(seconds=1)
def api_lists_alternatives(world: World) -> None:
    """404 lists all paths, 405 all methods, and `actorctl members` describes the own node too."""
    node = members(world, "a", expect=1)[0]
    check(api.ask(node.socket, "/nothing")[1]["error"].endswith("/leader, /steady"), "the list is cut off")
    refused = api.ask(node.socket, "/v1/groups/g/strict", "DELETE")
    check(refused[1]["error"].endswith("use GET, HEAD, POST"), refused)
    version = ask(node, "status")["version"]
    world.wait("its version", 5, lambda: version in ctl(node, "members").stdout)
