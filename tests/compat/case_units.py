# SPDX-License-Identifier: MIT
"""The systemd units of the last release keep their names, their files and their commands."""
from cases import case
from clock import check
from release import LAST
from unit_files import UNITS, start_unit
from world import World

FILES = {"default/actord": 'ACTORD_OPTS="--prefer 5"', "actord/vip-my-web.conf": "ADDRESS=192.0.2.9/24\nDEVICE=eth0"}


@case(seconds=1)
def units(world: World) -> None:
    """Each unit has the settings that other units and scripts rely on, and starts the same command."""
    for unit, expected in (row.split(" ", 1) for row in LAST.rows("units.txt")):
        if expected.startswith("-> "):
            done = start_unit(world.dir, unit, FILES)
            check(done.stdout.splitlines() == expected.split()[1:],
                  f"{unit} starts {done.stdout.splitlines()}; in {LAST.version} {expected} {done.stderr}")
        else:
            LAST.check_present(unit, [expected], (UNITS / unit).read_text().splitlines())


@case(seconds=1)
def units_start_without_a_time_server(_world: World) -> None:
    """No unit waits for the clock's synchronization, which may never come. The agent would wait with it."""
    for path in UNITS.glob("*.service"):
        for line in path.read_text().splitlines():
            is_waiting = line.startswith("After=") and ("time-sync" in line or "time-wait-sync" in line)
            check(not is_waiting, f"{path.name} has {line}")
