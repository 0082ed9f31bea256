# SPDX-License-Identifier: MIT
"""The ACL of a real broker that denies by disconnecting."""
import json

from case_brokers import DEFAULT, Foreign, rabbitmq4_command
from cases import case
from clock import check
from world import World


@case(seconds=40, timing=DEFAULT)
def permissions_rabbitmq4(world: World) -> None:
    """A leader with work keeps its connection although every optional topic is denied."""
    broker = Foreign(world, "rabbitmq4", rabbitmq4_command)
    grant = {"user": "guest", "vhost": "/", "read": ".*"}
    definitions = broker.write("definitions.json", json.dumps({
        "users": [{"name": "guest", "password": "guest", "tags": []}],
        "vhosts": [{"name": "/"}],
        "permissions": [{**grant, "configure": ".*", "write": ".*"}],
        "topic_permissions": [{**grant, "exchange": "amq.topic", "write": r"^actor\.(g|g\.@|@\.a?)$"}]}))
    broker.write("rabbitmq.conf", (broker.dir / "rabbitmq.conf").read_text() + f"load_definitions = {definitions}\n")
    broker.start()
    node = world.node("a", "--on", "unsteady=true", url=broker.url)
    up = world.await_event("link-up", 60).mono
    for topic in "event", "leader", "steady", "roster", "verdict/a":
        world.wait(f"warning about {topic}", 60, lambda topic=topic: node.said(f"allow the topic `{topic}`"))
    check(not world.events("link-down", after=up), "a denied topic has ended the connection")
