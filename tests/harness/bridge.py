# SPDX-License-Identifier: MIT
"""A site whose own mosquitto has a bridge to the central one."""
from processes import Broker, Node
from world import World


def start_site(world: World, port: int = 0, *bridge: str) -> Broker:
    """Starts a broker with a bridge to that of the world, which may go through another port and have other lines."""
    centre = world.broker
    (world.dir / "site").mkdir()
    site = Broker(world.dir / "site", "allow_anonymous true", "connection up",
                  f"address 127.0.0.1:{port or centre.port}",
                  *(bridge or ("topic actor/# both 1", "cleansession true")))
    world.stack.callback(site.remove)
    site.start()
    world.wait("the bridge", 5, lambda: "New bridge connected" in centre.log.read_text())
    return site


def reasons(world: World, node: Node, member: str, after: float) -> list[str]:
    """The reasons of the member's joins and leaves at that node."""
    return [event["reason"] for event in world.events(("join", "leave"), after, node) if event["member"] == member]
