# SPDX-License-Identifier: MIT
"""Stores that are incomplete, lost, copied or renamed (rules Q23 and Q24)."""

import os
import pathlib
import stat
from typing import Any

import api
from case_strict import add, await_ready, call, members
from cases import case
from clock import check
from ctl import ask, await_socket, ctl
from processes import ACTORD, Node
from strict_cluster import copy_store, delete_store, roles, status
from world import World


def current_leader(world: World, nodes: list[Node]) -> Node:
    found: Node = world.wait(
        "leader", 20, lambda: next((node for node in nodes if status(node)["role"] == "leader"), None)
    )
    return found


def await_voters(world: World, nodes: list[Node]) -> None:
    """Every node lists exactly these processes as voters."""
    ids = {status(node)["id"] for node in nodes}

    def lists_all(node: Node) -> bool:
        return {member["id"] for member in status(node)["members"] if member["role"] == "voter"} == ids

    world.wait("complete list of voters", 20, lambda: all(map(lists_all, nodes)))


def store_marker(node: Node) -> None:
    check(call(node, "dict/d", "set", "k", "marker")["result"] == "done", "the write has failed")


def check_marker(node: Node) -> None:
    read = call(node, "dict/d", "get", "k", how="read")
    check(read["answer"] == "marker", f"an acknowledged write is lost: {read}")


def damage_marker(world: World, name: str) -> None:
    wal = world.dir / f"{name}.db-wal"
    content = wal.read_bytes()
    check(b"marker" in content, f"{wal.name} lacks the value")
    wal.write_bytes(content.replace(b"marker", b"Marker", 1))


def settle_members(world: World, nodes: list[Node]) -> None:
    """Waits for the first transactions, which bypass the write-ahead log."""
    await_voters(world, nodes)
    for node in nodes:
        add(node)


@case(seconds=12)
def store_damaged_wal_does_not_vote(world: World) -> None:
    """A member that lost a write from its write-ahead log forms no majority with one that never had it."""
    nodes = members(world, "abc", store=True)
    settle_members(world, nodes)
    nodes[2].kill()
    store_marker(nodes[0])
    for node in nodes[:2]:
        node.kill()
    damage_marker(world, "b")
    (b,) = members(world, "b", store=True)
    world.await_word(b, "b.db is incomplete")
    world.await_word(b, "does not vote")
    b.kill()
    b, c = members(world, "bc", store=True)
    world.wait("warning", 15, lambda: c.said("no leader is elected yet") or world.events("strict-ready", node=c))
    check(not world.events("strict-ready", node=c), "the damaged member has helped to elect a leader")
    members(world, "a", store=True)
    check_marker(c)
    world.await_word(b, "has caught up$")


@case(seconds=20)
def store_damaged_wal_in_majority(world: World) -> None:
    """Each damaged voter says why there is no leader, and the manual's remedy keeps the intact voter's data."""
    nodes = members(world, "abc", store=True)
    settle_members(world, nodes)
    store_marker(nodes[0])
    for node in nodes:
        check_marker(node)
    for node in nodes:
        node.kill()
    for name in "bc":
        damage_marker(world, name)
    damaged = members(world, "bc", store=True)
    (intact,) = members(world, "a", store=True)
    for node in (intact, *damaged):
        world.wait("warning", 30, lambda node=node: node.said("no leader is elected yet: 3 of 3 voters reachable"))
        shown = ctl(node, "strict", "status").stdout
        check(("store has lost data" in shown) == (node in damaged), shown)
    check(ctl(intact, "strict", "solo", "--lose-quorum").returncode == 0, "the intact voter cannot continue alone")
    for node in damaged:
        check(ctl(node, "strict", "reset", "--delete").returncode == 0, f"{node.name} cannot be reset")
    await_voters(world, [intact, *damaged])
    for node in damaged:
        check_marker(node)


@case(seconds=4)
def store_damaged_wal_stops_sole_voter(world: World) -> None:
    """The agent and a restore refuse the store until the operator accepts the loss."""
    (node,) = members(world, "a", expect=1, store=True)
    add(node)
    store_marker(node)
    node.kill()
    damage_marker(world, "a")
    copy_store(world, "a", "copy")
    for _ in range(2):
        done = world.run("-g", "g", "-t", world.url, "--name", "a", "--strict", str(world.dir / "a.db"))
        check(done.returncode == 1 and "delete its -commit file" in done.stderr, str(done))
        check("`actorctl strict solo --lose-quorum` so that fencing tokens do not repeat" in done.stderr, str(done))
    (world.dir / "a.db-commit").unlink()
    (node,) = members(world, "a", expect=1, store=True)
    check(add(node) == 2, "the earlier write is lost")
    node.kill()
    (node,) = members(world, "b", expect=0, store=True)
    done = ctl(node, "strict", "restore", str(world.dir / "copy.db"))
    check(done.returncode == 1 and "write-ahead log is damaged" in done.stderr, str(done))


@case(seconds=6)
def store_damaged_wal_in_pair(world: World) -> None:
    """After a power cut, a pair resumes with the log of its intact member."""
    nodes = members(world, "ab", expect=2, store=True)
    settle_members(world, nodes)
    damaged = current_leader(world, nodes)
    store_marker(damaged)
    for node in nodes:
        node.kill()
    damage_marker(world, damaged.name)
    for node in members(world, "ab", expect=2, store=True):
        check_marker(node)
        if node.name == damaged.name:
            world.await_word(node, "is incomplete")


@case(seconds=15)
def store_lost_in_pair(world: World) -> None:
    """The leader, the follower, and the partner of a restarted member each rejoin without a store."""
    nodes = members(world, "ab", expect=2, store=True)
    last = call(nodes[0], "counter/c", "add", "1")
    for count, (loses_leader, restarts_both) in enumerate(((True, False), (False, False), (True, True)), 2):
        leader = current_leader(world, nodes)
        lost, kept = sorted(nodes, key=lambda node: (node is leader) != loses_leader)
        lost.kill()
        delete_store(world, lost.name)
        if restarts_both:
            kept.kill()
            (kept,) = members(world, kept.name, expect=2, store=True)
        nodes = [kept, *members(world, lost.name, expect=2, store=True)]
        await_voters(world, nodes)
        done = call(nodes[1], "counter/c", "add", "1")
        check(done["answer"] == count and done["index"] > last["index"], f"{last}, then {done}")
        last = done


@case(seconds=12)
def store_lost_during_lease(world: World) -> None:
    """A leader that has lost its majority, but not yet its lease, does not tie restarted nodes to its cluster."""
    nodes = members(world, "abc", election=3)
    settle_members(world, nodes)
    leader = current_leader(world, nodes)
    lost = [node for node in nodes if node is not leader]
    for node in lost:
        node.kill()
    restarted = members(world, "".join(node.name for node in lost), election=3)
    world.wait("end of the lease", 15, lambda: status(leader)["role"] != "leader")
    check([status(node)["cluster"] for node in restarted] == [None, None], "a node was added without a majority")


@case(seconds=10)
def store_lost_in_pair_needs_current_data(world: World) -> None:
    """A removed member's old store lists a pair. It must not revive that pair beside the real cluster."""
    a, b = members(world, "ab", expect=2, store=True)
    settle_members(world, [a, b])
    a.freeze()
    copy_store(world, "a", "old")
    a.thaw()
    world.wait("removal", 20, lambda: ctl(b, "strict", "remove", "a").returncode == 0 or len(roles(b)) == 1)
    a.kill()
    (c,) = members(world, "c", expect=2, store=True)
    add(c)
    b.kill()
    for name in "ab":
        delete_store(world, name)
    copy_store(world, "old", "a")
    (b,), (a,) = (members(world, name, expect=2, store=True) for name in "ba")
    world.wait("warning", 15, lambda: a.said("missing: b .* without its stored data|as a new cluster"))
    check(not a.said("as a new cluster"), "the removed member has started a cluster from old data")


def check_private(*paths: pathlib.Path) -> None:
    for path in paths:
        mode = stat.S_IMODE(path.stat().st_mode)
        check(mode == 0o600, f"{path.name} has mode {mode:o}")


@case(seconds=4)
def store_copies_are_private(world: World) -> None:
    """With a permissive umask: the store, both kinds of backup, a restored store and one that was copied in."""

    def start(name: str, expect: int) -> Node:
        world.places[name] = ["sh", "-c", 'umask 0 && exec "$@"', "sh"]
        return members(world, name, expect=expect, store=True)[0]

    node = start("a", 1)
    add(node)
    check(ctl(node, "strict", "backup", "a.db.downloaded", cwd=world.dir, umask=0).returncode == 0, "no download")
    written = world.dir / "a.db.written"
    response: Any = api.ask(node.socket, "/v1/groups/g/strict", "POST", {"do": "backup", "what": str(written)})[1]
    check(response["result"] == "done", response)
    node.kill()
    files = list(world.dir.glob("a.db*"))
    check(len(files) == 5, f"the files are {files}")
    check_private(*files)
    for name in "a.db", "a.db-wal", written.name:
        (world.dir / name).chmod(0o666)
    node = start("a", 1)
    check_private(world.dir / "a.db", world.dir / "a.db-wal")
    node.kill()
    node = start("b", 0)
    check(ctl(node, "strict", "restore", str(written)).returncode == 0, "no restore")
    check(add(node) == 2, "the backup lacks the write")
    check_private(*world.dir.glob("b.db*"))


def start_on_host(world: World, host: str, store: str, *options: str) -> Node:
    """Starts an agent without a configured name, under this host name."""
    user = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    prefix = ["unshare", *user, "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', host]
    socket = world.dir / f"{host}.sock"
    common = ["-g", "g", "-t", world.url, "--events", "--listen", str(socket), "--strict", str(world.dir / store)]
    node = world.spawn(host, [*prefix, str(ACTORD), *common, *options])
    node.socket = socket
    return node


@case(seconds=6)
def store_of_another_host_is_refused(world: World) -> None:
    """A store is refused under a new host name, as on a clone, unless the node says that it was renamed."""
    node = start_on_host(world, "old", "a.db", "--strict-expect", "1")
    await_ready(world, [node])
    add(node)
    identity = status(node)["id"]
    node.kill()
    clone = start_on_host(world, "clone", "a.db")
    clone.may_end = True
    check(clone.wait(10) != 0, str(clone.log))
    world.await_word(clone, "belongs to node old, not to clone")
    node = start_on_host(world, "new", "a.db", "--strict-renamed-from", "old")
    await_socket(world, node.socket)
    world.await_word(node, "belonged to node old, and now belongs to new")
    check(add(node) == 2 and status(node)["id"] == identity, "the member has not kept its store")
    check(ask(node, "strict", "status")["leader"] == "new", "the member has kept its old name")


@case(seconds=4)
def store_owner_is_checked(world: World) -> None:
    """--check refuses the store of another node, open or closed, sees a recent rename, and changes no file."""
    store = world.dir / "a?%41.db"

    def passes(name: str, *options: str) -> bool:
        done = world.run("--check", "-g", "g", "-t", world.url, "--strict", str(store), "-n", name, *options)
        check(done.returncode == 0 or "belongs to node" in done.stderr, done)
        return done.returncode == 0

    def files() -> dict[str, bytes]:
        return {path.name: path.read_bytes() for path in world.dir.glob("a*.db*")}

    node = start_on_host(world, "old", store.name, "--strict-expect", "1")
    await_ready(world, [node])
    add(node)
    check(passes("old") and not passes("new") and passes("new", "--strict-renamed-from", "old"), "while open")
    check(add(node) == 2, "the check has disturbed the agent")
    node.kill()

    node = start_on_host(world, "new", store.name, "--strict-renamed-from", "old")
    await_socket(world, node.socket)
    add(node)
    node.freeze()
    before = files()
    check(passes("new") and not passes("old") and files() == before, "after a rename")
    node.thaw()
    node.may_end = True
    node.process.terminate()
    node.wait(10)
    before = files()
    check(passes("new") and not passes("old") and files() == before, "while closed")
