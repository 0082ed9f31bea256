# SPDX-License-Identifier: MIT
"""Strict groups: bootstrap, store identity, rejoining and addresses (rules Q19 to Q21)."""

import contextlib
import os
import select
import shutil
import socket
import sqlite3

from case_strict import ELECTION, KEY, LONG_ELECTION, add, leader, members
from cases import case
from clock import check, now
from ctl import ctl, start_agent
from lan import Lan
from processes import ROOT, Node, free_port
from strict_cluster import await_one_cluster, copy_store, delete_store, roles, status
from world import World

STARTS = int(os.environ.get("STARTS", "1"))
# Turns a store of release 0.2.0 into one that has voted for a cluster and not joined it.
STUCK = """
    UPDATE me SET id = {id}, cluster = 0, promise = {vote}, term = 0, vote = 0;
    UPDATE snapshot SET i = 0, term = 0, members = x'', first = 1, bytes = 0;
    DELETE FROM log;
    DELETE FROM part;
"""
NO_TCP_OVER_IPV4 = """
    table ip firewall {
        chain input { type filter hook input priority 0; meta l4proto tcp drop; }
    }
"""


def start_together(world: World, names: str) -> list[Node]:
    """Unlike members(), does not wait for one agent before starting the next."""
    nodes = []
    for name in names:
        api, store = world.dir / f"{name}.sock", world.dir / f"{name}.db"
        options = ["--listen", str(api), "--strict", str(store), "--strict-expect", "3"]
        nodes.append(world.node(name, *options))
        nodes[-1].socket = api
    return nodes


@case(seconds=4 * STARTS)
def cluster_starts(world: World) -> None:
    """Nine to three nodes that expect three start together, and form one cluster."""
    for start in range(STARTS):
        inner = world.inner()
        await_one_cluster(inner, start_together(inner, "abcdefghi"[: 9 - start % 7]))
        inner.close()
    world.note(f"{STARTS} starts")


@case(seconds=6)
def cluster_stuck_votes(world: World) -> None:
    """Stores of release 0.2.0 have voted for lists that cannot complete."""
    for number, name in enumerate("abcde", 1):
        store = world.dir / f"{name}.db"
        shutil.copyfile(ROOT / "tests/compat/0.2.0/stored/a.db", store)
        with contextlib.closing(sqlite3.connect(store)) as database:
            database.executescript(STUCK.format(id=number, vote=100 + number % 2))
    await_one_cluster(world, start_together(world, "abcde"))


@case(seconds=8)
def cluster_store_has_owner(world: World) -> None:
    """A store is refused under another name, unless the node was renamed."""
    a, b, c = members(world, "abc", store=True, election=LONG_ELECTION)
    add(c)
    c.terminate()
    c.wait(10)
    copy_store(world, "c", "d")
    copy = world.node("d", "--strict", str(world.dir / "d.db"))
    copy.may_end = True
    check(copy.wait(10) != 0 and copy.said("belongs to node c, not to d"), copy.log)
    (d,) = members(world, "d", "--strict-renamed-from", "c", store=True, election=LONG_ELECTION)
    await_one_cluster(world, [a, b, d])
    check(add(d) == 2, "the renamed member works")


@case(seconds=6)
def cluster_copy_stops(world: World) -> None:
    """A copy with the original's name stops, even though it cannot reach the transport."""
    nodes = members(world, "abc", store=True, election=LONG_ELECTION)
    add(nodes[2])
    nodes[2].freeze()
    copy_store(world, "c", "copy")
    nodes[2].thaw()
    options = ["--strict", str(world.dir / "copy.db"), "--election", str(LONG_ELECTION)]
    copy = world.node("c", *options, url=f"local:{world.dir}/elsewhere")
    copy.may_end = True
    check(copy.wait(10) == 1 and copy.said("another process already runs as member"), copy.log)
    check(add(nodes[2]) == 2, "the original works")


@case(seconds=6)
def cluster_refused_rename(world: World) -> None:
    """A copy that is stopped as a duplicate keeps its owner, although it was started as a renamed node."""
    nodes = members(world, "abc", store=True, election=LONG_ELECTION)
    add(nodes[2])
    nodes[2].freeze()
    copy_store(world, "c", "d")
    nodes[2].thaw()
    store = ["--strict", str(world.dir / "d.db"), "--election", str(LONG_ELECTION)]
    for options, error in (
        (["--strict-renamed-from", "c"], "another process already runs as member"),
        ([], "belongs to node c, not to d"),
    ):
        copy = world.node("d", *store, *options)
        copy.may_end = True
        check(copy.wait(10) != 0, copy.log)
        world.await_word(copy, error)


@case(seconds=12)
def cluster_rejoins(world: World) -> None:
    """A replaced voter rejoins by itself. A member that an operator has removed stays out."""
    nodes = members(world, "abc", "--strict-replace", "2", election=1)
    first = leader(world).node
    away = next(node for node in nodes if node is not first)
    nodes += members(world, "d", "--strict-replace", "2", election=1)
    await_one_cluster(world, nodes)
    away.freeze()
    world.wait("replacement", 15, lambda: away.name not in dict(roles(first)))
    away.thaw()
    world.wait("rejoin", 10, lambda: away.name in dict(roles(first)))
    await_one_cluster(world, nodes)
    check(add(away) == 1, "the node is a member again")
    world.wait("removal", 10, lambda: ctl(first, "strict", "remove", away.name).returncode == 0)
    world.wait("warning", 10, lambda: away.said("was removed from the cluster; restart it"))
    check(away.name not in dict(roles(first)), "the removed node has rejoined")


@case(seconds=6)
def cluster_forgets(world: World) -> None:
    """A dead member can be removed by its id, and is then no longer dialled."""
    port = free_port()
    nodes = members(world, "ab") + members(world, "c", "--strict-listen", f"127.0.0.1:{port}")
    await_one_cluster(world, nodes)
    identifier = status(nodes[2])["id"]
    nodes.pop().kill()
    world.wait("removal", 10, lambda: ctl(nodes[0], "strict", "remove", identifier).returncode == 0)
    await_one_cluster(world, nodes)
    for node in nodes:
        add(node)  # the node has applied the removal
    with socket.create_server(("127.0.0.1", port)) as listener:
        check(not select.select([listener], [], [], 3 * ELECTION)[0], "the member is still dialled")


@case(seconds=10)
def cluster_starts_over(world: World) -> None:
    """Members without stores form a new cluster once the last member of the old one is gone."""
    a, b, c = members(world, "abc")
    a.kill()
    b.kill()
    nodes = members(world, "ab")
    world.wait("old cluster", 10, lambda: all(node.said("a cluster exists") for node in nodes))
    c.kill()
    await_one_cluster(world, nodes + members(world, "c"))


@case(seconds=10)
def cluster_remembers(world: World) -> None:
    """Members restart without a transport, name the missing ones, and replace a lost store."""
    for node in (nodes := members(world, "abc", store=True)):
        add(node)
    for node in nodes:
        node.kill()
    bus, world.url = world.url, "mqtt://127.0.0.1:1"
    (a,) = members(world, "a", store=True)
    world.wait("warning", 10, lambda: a.said(r"missing: c at 127\.0\.0\.1:\d+: \w+"))
    check(a.said("no quorum: 1 of 3 voters reachable, 2 needed"), a.log)
    (b,) = members(world, "b", store=True)
    check(add(b) == 4, "two members have met without the transport")
    a.kill()
    b.kill()
    delete_store(world, "c")
    world.url, restarted = bus, now()
    a, b, c = members(world, "abc", store=True)
    ids = {status(node)["id"] for node in (a, b, c)}
    world.wait(
        "replacement",
        15,
        lambda: {m["id"] for m in status(a)["members"] if m["role"] == "voter"} == ids,
    )
    named = {event["leader"] for event in world.events("ping", restarted)}
    check(named <= set("abc"), f"leaders were reported as {named}")


@case(seconds=12)
def cluster_follows_addresses(world: World) -> None:
    """On multicast, members use IPv6, follow a change of all addresses, and count each other."""
    lan = Lan(3)
    world.stack.callback(lan.close)
    key = world.dir / "key"
    key.write_text(KEY)
    world.url = "udp://239.77.0.1:7700?iface=eth0"
    nodes = []
    for number, name in enumerate("abc", 1):
        host = lan.host(number)
        host.run("nft", "-f", "-", given=NO_TCP_OVER_IPV4)
        host.ip(f"address add fd77::{number}/64 dev eth0")
        world.places[name] = host.prefix
        options = ["--strict", "none", "--strict-expect", "3", "--election", str(ELECTION)]
        nodes.append(start_agent(world, name, *options, "--strict-key", str(key)))
    await_one_cluster(world, nodes)
    check(add(nodes[0]) == 1, "the group works on IPv6")
    world.wait(
        "three members",
        5,
        lambda: all(len(ctl(node, "members").stdout.splitlines()) == 3 for node in nodes),
    )
    for number in (1, 2, 3):
        lan.host(number).ip(
            f"address del fd77::{number}/64 dev eth0", f"address add fd78::{number}/64 dev eth0"
        )
    world.await_event("tag", 20, after=now())
    check(add(nodes[1]) == 2, "the group works at the new addresses")
