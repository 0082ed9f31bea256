# SPDX-License-Identifier: MIT
"""Rights on a broker: those of doc/acl are enough, and one that is missing is named."""
import pathlib
import subprocess

from cases import case
from clock import check, deadline
from world import NAMED, World

ACL = pathlib.Path(__file__).resolve().parents[2] / "doc" / "acl"
NAMES = ("gw-01", "gw-02", "gw-03")


def start_broker(world: World, rules: str) -> None:
    """One that denies what the rules do not name; each user's password is its name."""
    passwords, acl = world.dir / "passwords", world.dir / "rules.acl"
    passwords.write_text("")
    for name in NAMES:
        subprocess.run(["mosquitto_passwd", "-b", str(passwords), name, name], check=True,
                       capture_output=True, timeout=deadline(10))
    acl.write_text(rules)
    passwords.chmod(0o644)
    acl.chmod(0o644)
    world.start_broker("allow_anonymous false", f"password_file {passwords}", f"acl_file {acl}",
                       "log_type debug")


def url_of(world: World, name: str) -> str:
    return world.broker.url.replace("://", f"://{name}:{name}@")


@case(seconds=12, long_lease=True)
def acl_of_a_fleet(world: World) -> None:
    """Three agents settle where nothing else is allowed, and are denied nothing."""
    world.timing = NAMED
    start_broker(world, (ACL / "fleet.acl").read_text())
    nodes = []
    for name in NAMES:  # one by one: the last finds a retained presence, and asks for its node
        nodes.append(world.node(name, "--settle", "3.4", url=url_of(world, name), groups=("backup",)))
        world.await_event("link-up", 5, node=nodes[-1])
    world.wait("question about presences", 10, lambda: "'actor/@/'" in world.broker.log.read_text())
    world.wait("settled group", 25, lambda: all(
        any(event["total"] == 3 for event in world.events("settled", node=node)) for node in nodes))
    denied = [line for line in world.broker.log.read_text().splitlines() if "Denied" in line]
    check(not denied, f"the broker denies {denied[0] if denied else ''}")


@case(seconds=5, long_lease=True)
def acl_of_a_node(world: World) -> None:
    """The rules for one node do for it alone."""
    start_broker(world, (ACL / "node.acl").read_text())
    world.node("gw-03", url=url_of(world, "gw-03"), groups=("backup",))
    other = world.node("gw-01", url=url_of(world, "gw-01"), groups=("backup",))
    world.await_event("tag", 10, node=world.nodes[0])
    world.wait("topic without a right", 10, lambda: other.said("actor/backup"))
    check(not world.events("tag", node=other), "a node without rights leads")
    denied = [line for line in world.broker.log.read_text().splitlines() if "Denied" in line]
    check(any("actord-gw-01" in line for line in denied), "the broker does not say what it denies")
    check(not any("actord-gw-03" in line for line in denied), f"the broker denies {denied}")
