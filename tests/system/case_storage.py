# SPDX-License-Identifier: MIT
"""The store of a strict group: limits, damage, restores and size (rules Q16 to Q18, Q22)."""

import contextlib
import pathlib
import socket
import sqlite3
import threading
import time
from typing import Any

import api
from cases import FLOOD, case
from clock import check
from ctl import ask, ctl, start_agent
from processes import Node, free_port
from proxy import Pair, Proxy
from world import World

MIB = 1 << 20
LARGE = "x" * 60000


def start(world: World, name: str, *options: str, expect: int = 3) -> Node:
    store = str(world.dir / f"{name}.db")
    return start_agent(world, name, "--strict", store, "--strict-expect", str(expect), *options, groups=["g"])


def start_ready(world: World, names: str, *options: str) -> list[Node]:
    nodes = [start(world, name, *options, expect=len(names)) for name in names]
    for node in nodes:
        world.await_event("strict-ready", 15, node=node)
    return nodes


def stop(*nodes: Node) -> None:
    for node in nodes:
        node.terminate()
    for node in nodes:
        check(node.wait(10) == 0, f"{node.name} has ended with status {node.process.returncode}")


def call(node: Node, name: str, operation: str, *arguments: object, **more: object) -> Any:
    body = {"object": name, "operation": operation, "arguments": arguments, "timeout": 4, **more}
    return api.ask(node.socket, "/v1/groups/g/call", "POST", body)[1]


def write(node: Node, name: str, operation: str, *arguments: object) -> Any:
    response = call(node, name, operation, *arguments)
    check(response["result"] == "done", f"{name} {operation}: {response}")
    return response


def await_value(world: World, node: Node, expected: object, *query: str) -> None:
    world.wait(
        f"{expected} from {' '.join(query)} at {node.name}",
        15,
        lambda: call(node, *query, read="sure").get("answer") == expected,
    )


def administer(node: Node, *words: str, **how: Any) -> None:
    done = ctl(node, "strict", *words, **how)
    check(done.returncode == 0, f"strict {' '.join(words)}: {done.stderr}")


def flip(path: pathlib.Path) -> None:
    content = path.read_bytes()
    check(b"balance=1000" in content, f"{path.name} lacks the value")
    path.write_bytes(content.replace(b"balance=1000", b"balance=9000"))


def snapshot_index(path: pathlib.Path) -> int:
    with contextlib.closing(sqlite3.connect(f"file:{path}?immutable=1", uri=True)) as database:
        return int(database.execute("SELECT i FROM snapshot").fetchone()[0])


@case(seconds=10)
def storage_limit_changes(world: World) -> None:
    """A lower limit loses nothing and admits locks and overwrites; a higher one revives no refused call."""
    (node,) = start_ready(world, "a", "--strict-memory", "2")
    results = [call(node, "list/l", "push", LARGE)["result"] for _ in range(40)]
    count = results.count("done")
    check(30 < count < 40 and results[-1] == "full", results)
    stop(node)
    (node,) = start_ready(world, "a", "--strict-memory", "1")
    await_value(world, node, count, "list/l", "size")
    write(node, "list/l", "set", 0, LARGE.upper())
    write(node, "lock/x", "take")
    check(call(node, "counter/c", "add", 1)["result"] == "full", "the lower limit does not apply")
    stop(node)
    (node,) = start_ready(world, "a", "--strict-memory", "8")
    await_value(world, node, count, "list/l", "size")
    write(node, "list/l", "push", LARGE)


@case(seconds=8)
def storage_damage_is_repaired(world: World) -> None:
    """A member with a flipped bit gets the data from the others, under the same id."""
    nodes = start_ready(world, "abc")
    write(nodes[0], "dict/d", "set", "account", "balance=1000")
    await_value(world, nodes[2], "balance=1000", "dict/d", "get", "account")
    identity = ask(nodes[2], "strict", "status")["id"]
    stop(nodes[2])
    flip(world.dir / "c.db")
    node = start(world, "c")
    await_value(world, node, "balance=1000", "dict/d", "get", "account")
    world.await_word(node, "fails its checksum")
    world.await_word(node, "has caught up$")
    check(ask(node, "strict", "status")["id"] == identity, "the member has another id")
    check(b"balance=9000" in (world.dir / "c.db.damaged").read_bytes(), "the damaged file is gone")


@case(seconds=4)
def storage_damage_stops_a_sole_voter(world: World) -> None:
    """No other member has the data, so the agent leaves the file alone and says why it stops."""
    (node,) = start_ready(world, "a")
    write(node, "dict/d", "set", "account", "balance=1000")
    stop(node)
    flip(world.dir / "a.db")
    done = world.run("-g", "g", "-t", world.url, "--name", "a", "--strict", str(world.dir / "a.db"))
    check(done.returncode == 1 and "fails its checksum; restore a backup" in done.stderr, done)
    check(b"balance=9000" in (world.dir / "a.db").read_bytes(), "the file was replaced")


@case(seconds=8)
def storage_restore(world: World) -> None:
    """An unusable backup is refused with its cause and changes nothing. Tokens grow across each restore."""
    (node,) = start_ready(world, "a")
    write(node, "dict/d", "set", "account", "balance=1000")
    for name in ("good.db", "flipped.db"):
        administer(node, "backup", name, cwd=world.dir)
    flip(world.dir / "flipped.db")
    (world.dir / "text").write_text("no database\n" * 100)
    (world.dir / "empty").touch()
    (world.dir / "link.db").symlink_to("b.db")
    token, term = write(node, "lock/x", "take")["index"], ask(node, "strict", "status")["term"]
    stop(node)
    node = start(world, "b", expect=0)
    world.await_event("link-up", 10, node=node)
    causes = {
        "flipped.db": "fails its checksum",
        "text": "not a store",
        "empty": "no cluster data",
        ".": "not a regular file",
        "b.db": "own store",
        "link.db": "own store",
    }
    inode = (world.dir / "b.db").stat().st_ino
    for name, cause in causes.items():
        done = ctl(node, "strict", "restore", name, cwd=world.dir)
        check(done.returncode == 1 and cause in done.stderr, done)
        check((world.dir / "b.db").stat().st_ino == inode, f"{name} has replaced the store")
    check(not list(world.dir.glob("b.db-new-*")), "a temporary file remains")
    for _ in range(2):
        administer(node, "restore", "good.db", cwd=world.dir)
        await_value(world, node, "balance=1000", "dict/d", "get", "account")
        after = write(node, "lock/x", "take")["index"], ask(node, "strict", "status")["term"]
        check(after[0] > token and after[1] > term, f"token and term: {token, term}, then {after}")
        token, term = after
        administer(node, "reset", "--delete")


@case(seconds=12)
def storage_follows_the_state(world: World) -> None:
    """A growing state needs no snapshot and survives a kill; the file shrinks when the state does."""
    (node,) = start_ready(world, "a")
    store, count = world.dir / "a.db", 200  # twice the capacity of the log in memory
    for _ in range(count):
        write(node, "list/l", "push", LARGE)
    node.kill()
    (node,) = start_ready(world, "a")
    await_value(world, node, count, "list/l", "size")
    stop(node)
    check(snapshot_index(store) == 1, "a snapshot has rewritten a state that only grew")
    check(store.stat().st_size > 10 * MIB, "the store lacks the entries")
    (node,) = start_ready(world, "a")
    await_value(world, start(world, "b", expect=0), count, "list/l", "size")
    write(node, "list/l", "put-all", ["last"])
    world.wait("a small file", 15, lambda: store.stat().st_size < MIB)
    node.kill()
    await_value(world, start(world, "a", expect=1), ["last"], "list/l", "all")


class SlowProxy(Proxy):
    """Forwards 3 MiB a second."""

    def forward(self, pair: Pair, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                time.sleep(len(data) / (3 * MIB))
                sink.sendall(data)
        pair.close()


def slow_link(stack: contextlib.ExitStack) -> list[str]:
    """Returns the options of a member that the others reach through a slow proxy."""
    port = free_port()
    proxy = stack.enter_context(contextlib.closing(SlowProxy(port)))
    return ["--strict-listen", f"127.0.0.1:{port}", "--strict-address", proxy.url.removeprefix("mqtt://")]


@case(seconds=15, real_clock=FLOOD)
def storage_snapshot_under_load(world: World) -> None:
    """A member continues with the log after its snapshot, although calls outpace the transfer."""
    done = threading.Event()
    seen: set[int] = set()

    def keep_writing() -> None:
        while not done.is_set():
            call(first, "dict/d", "set", "load", LARGE)
            call(first, "counter/c", "add", 1)

    def follows_the_log() -> bool:
        count = call(second, "counter/c", "get", read="here").get("answer")
        if count:
            seen.add(count)
        return any(0 < later - earlier < 30 for later in seen for earlier in seen)

    with contextlib.ExitStack() as stack:
        (first,) = start_ready(world, "a", *slow_link(stack))
        for _ in range(100):
            write(first, "list/l", "push", LARGE)
        writer = threading.Thread(target=keep_writing)
        writer.start()
        stack.callback(writer.join)
        stack.callback(done.set)
        second = start(world, "b", *slow_link(stack), expect=0)
        world.wait("entries after the snapshot", 10, follows_the_log)
