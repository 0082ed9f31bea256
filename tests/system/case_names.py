# SPDX-License-Identifier: MIT
"""Unusual names of groups and nodes."""
import re

from cases import case
from clock import check
from unit_files import instance_of, start_unit
from world import World

GROUPS = ("web", "my-web", "küche", "küche-ost", "two words", "$(true) '%s' \"*\"", "-n")


@case(seconds=1)
def template_units_decode_names(world: World) -> None:
    """Each template unit passes the group that the operator has named, and actord-vip@ finds that group's file."""
    for group, instance in (*((group, instance_of(group)) for group in GROUPS), ("a-b", r"a\x2db")):
        files = {"default/actord": """ACTORD_OPTS="--on 'steady=echo $HOME'\"""",
                 f"actord/vip-{group}.conf": 'ADDRESS=192.0.2.9/24\nDEVICE="eth0"\n'}
        for template, expected in (
            ("actord", ["actord", "-g", group, "--on", "steady=echo $HOME"]),
            ("actord-role", ["actorctl", "-g", group, "unit", f"actord-role@{instance}.target"]),
            ("actord-vip", ["actorctl", "-g", group, "vip", "192.0.2.9/24", "eth0"]),
        ):
            done = start_unit(world.dir, f"{template}@{instance}.service", files)
            check(done.stdout.splitlines() == expected, f"{template}@{group} starts {done.stdout!r}: {done.stderr}")
    done = start_unit(world.dir, "actord-vip@absent.service", {})
    check(done.returncode != 0 and "vip-absent.conf" in done.stderr, f"a missing file is not reported: {done}")


@case(seconds=3)
def unusable_names_warn(world: World) -> None:
    """--check and a starting agent accept a name that cannot work in a URL or a topic, and warn of it."""
    def warnings(node: str, group: str, prefix: str) -> list[list[tuple[str, str]]]:
        done = world.run("--check", "-n", node, "-g", group, "-p", prefix)
        check(done.returncode == 0, done.stderr)
        agent = world.node(node, "-p", prefix, "--listen", "none", groups=[group])
        world.await_event("setup", 10, node=agent)
        agent.terminate()
        agent.wait(10)
        return [re.findall(r"warning: (.*): this name cannot work in an? (URL|MQTT topic)", log)
                for log in (done.stderr, "\n".join(agent.log))]

    for names, expected in (
        (("a", ".", "actor"), [("group .", "URL")]),
        (("..", "..", ".."), [("group ..", "URL"), ("node ..", "URL")]),
        (("a\ufdd0", "g\uffff", "p/\U0010fffe"),
         [("group g\uffff", "MQTT topic"), ("node a\ufdd0", "MQTT topic"), ("prefix p/\U0010fffe", "MQTT topic")]),
        (("a.b", "...\ufffd\ufdf0küche", "."), []),
    ):
        for found in warnings(*names):
            check(sorted(found) == expected, f"the warnings for {names} are {found}")
