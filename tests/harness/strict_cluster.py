# SPDX-License-Identifier: MIT
"""The status and the stores of the members of a strict group."""

import shutil
from typing import Any

from case_strict import await_ready
from clock import check
from ctl import ask
from processes import Node
from world import World


def status(node: Node) -> Any:
    return ask(node, "strict", "status")


def roles(node: Node) -> list[tuple[str, str]]:
    return sorted((member["name"], member["role"]) for member in status(node)["members"])


def await_one_cluster(world: World, nodes: list[Node]) -> None:
    await_ready(world, nodes)
    clusters = {status(node)["cluster"] for node in nodes}
    check(len(clusters) == 1, f"{len(nodes)} nodes have formed the clusters {clusters}")
    names = sorted(node.name for node in nodes)
    world.wait(
        "complete member list on every node",
        10,
        lambda: all([name for name, _ in roles(node)] == names for node in nodes),
    )


def copy_store(world: World, source: str, target: str) -> None:
    for path in world.dir.glob(f"{source}.db*"):
        shutil.copy(path, path.with_name(target + path.name[len(source) :]))


def delete_store(world: World, name: str) -> None:
    for path in world.dir.glob(f"{name}.db*"):
        path.unlink()
