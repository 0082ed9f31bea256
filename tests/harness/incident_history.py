# SPDX-License-Identifier: MIT
"""A pair with a service, and the entries of its history."""


from ctl import ask, start_agent
from http_servers import Server
from processes import Node
from world import World


def stored(world: World, name: str, *options: str, under: tuple[str, ...] = ()) -> Node:
    (world.dir / name).mkdir(exist_ok=True)
    return start_agent(world, name, *options, prefix=("env", f"STATE_DIRECTORY={world.dir / name}", *under))


def await_entry(world: World, node: Node, **fields) -> dict:
    def find():
        return next((entry for entry in ask(node, "history") if fields.items() <= entry.items()), None)

    return world.wait(f"{fields} in the history of {node.name}", 30, find)


def pair(world: World, *options: str, **how) -> tuple[Node, Node]:
    """The leader and the standby."""
    nodes = [stored(world, name, *options, **how) for name in "ab"]
    standby = world.await_event("steady-ping", 20).node
    return next(node for node in nodes if node is not standby), standby


def server_of(world: World) -> Server:
    server = Server(world.changed)
    world.stack.callback(server.close)
    return server
