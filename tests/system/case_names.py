# SPDX-License-Identifier: MIT
"""Unusual names of groups and nodes."""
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
