# SPDX-License-Identifier: MIT
"""Python programs that were written for the last release work with this package. tests/compat has the frozen files."""
import pathlib

from cases import case
from clock import check
from programs import PYTHON
from release import LAST, execute, for_each_file
from world import World


@case(seconds=1)
def released_api(world: World) -> None:
    """Every public name keeps its parameters, their order and their defaults, and requires no further one."""
    done = execute(PYTHON, pathlib.Path(__file__).with_name("print_api.py"), cwd=world.dir)
    check(done.returncode == 0, done.stderr)
    found = {name: set(uses) for name, *uses in map(str.split, done.stdout.splitlines())}
    frozen = {name: set(uses) for name, *uses in map(str.split, LAST.rows("python.txt"))}
    LAST.check_present("the package", frozen, found)
    for name, uses in frozen.items():
        LAST.check_present(name, (use for use in uses if not use.endswith("!")), found[name])
        required = sorted(use for use in found[name] - uses if use.endswith("!"))
        check(not required, f"{name} requires parameters that {LAST.version} did not: {' '.join(required)}")


@case(seconds=12)
def released_programs(world: World) -> None:
    """Each program has the same output and exit status as with the release."""
    def run(inner: World, source: pathlib.Path) -> None:
        LAST.check_program(source, execute(PYTHON, "-B", source, inner.url, cwd=inner.dir))
    for_each_file(world, "programs/*.py", run)
