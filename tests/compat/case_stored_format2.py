# SPDX-License-Identifier: MIT
"""The stores of format 2, first written by 0.3.0, open in this build with the same contents."""

import gzip

from cases import case
from ctl import ask
from processes import Node
from release import Release
from stored_cluster import (MEMBERS, administer, await_ready, check_calls, check_same, check_values, reserve_cluster,
                            start_member)
from world import World

RELEASE = Release("0.3.0")
STORED = RELEASE.dir / "stored"
LARGE_COUNT = 40
SMALL_LIMIT = ("--strict-memory", "1")  # less than the contents, which the logged limit must override


def unpack_stored(world: World) -> None:
    reserve_cluster(world, RELEASE)
    for path in STORED.glob("*.gz"):
        (world.dir / path.stem).write_bytes(gzip.decompress(path.read_bytes()))


def check_all_values(node: Node) -> None:
    check_values(node)
    check_same("dict/format", ask(node, "read", "dict/format", "all")["answer"], {"snapshot": 2, "log": 2})
    check_same("list/large size", ask(node, "read", "list/large", "size")["answer"], LARGE_COUNT)
    for i in range(LARGE_COUNT):
        check_same(f"list/large {i}", ask(node, "read", "list/large", "get", str(i))["answer"], f"v{i}" + "x" * 60000)


@case(seconds=8)
def format2_together(world: World) -> None:
    """The three members resume their cluster; c needs its write-ahead log for that."""
    unpack_stored(world)
    nodes = [start_member(world, name, "--strict-expect", "3", *SMALL_LIMIT) for name in MEMBERS]
    await_ready(world, *nodes)
    for node in nodes:
        check_same(f"the id of {node.name}", ask(node, "strict", "status")["id"], MEMBERS[node.name])
        check_same("a repair", node.said("corrupt|lacks acknowledged"), False)
    check_all_values(nodes[2])


@case(seconds=8)
def format2_restored(world: World) -> None:
    """A new member restores the backup, and another the files of the killed member."""
    unpack_stored(world)
    for name, backup in (("d", "backup.db"), ("e", "c.db")):
        world.url = f"local:{world.dir}/bus-{name}"
        node = start_member(world, name)
        administer(node, "restore", str(world.dir / backup))
        await_ready(world, node)
        check_all_values(node)
        check_calls(node)
        node.kill()
