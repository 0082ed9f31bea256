# SPDX-License-Identifier: MIT
"""Configuration files mean what they meant to the last release."""
import os
import pathlib
import re

from cases import case
from clock import check
from release import HERE, LAST, LINK_FLAGS, SOURCE, Release, compile_c, execute
from world import World


def build_reader(world: World) -> pathlib.Path:
    program = world.dir / "print_settings"
    sources = [path for path in (SOURCE / "src/daemon/config").glob("*.c") if not path.name.endswith("_stub.c")]
    sources += [SOURCE / "src/service/agent/config/service_section.c"]
    sources += [SOURCE / f"src/base/os/{name}.c" for name in ("ip_prefix", "path", "secret_file")]
    sources += [SOURCE / f"src/daemon/devices/rules/watch_{name}.c" for name in ("families", "spec")]
    sources += [SOURCE / f"src/base/format/{name}.c" for name in ("duration", "url", "shard_layout", "edit_distance")]
    compile_c("-D_GNU_SOURCE", "-DHAVE_CURL", f"-I{SOURCE}/src", HERE / "print_settings.c", *sources, *LINK_FLAGS,
              "-lconfuse", "-ljansson", "-lm", "-o", program)
    return program


def without_internals(release: Release, line: str) -> str:
    """A service is read into JSON of no fixed form. Its line keeps the texts that the file has as values."""
    found = re.fullmatch(r"((\S+): \[.*?\] service) \[(.*)\]", line)
    if found is None:
        return line
    written = re.findall(r'"([^"]*)"|= *([^\s"{}]+)', (release.dir / found[2]).read_text())
    read = re.findall(r'"([^"]*)"', found[3])
    return f"{found[1]} {[quoted or bare for quoted, bare in written if (quoted or bare) in read]}"


def read_files(reader: pathlib.Path, release: Release) -> list[str]:
    files = sorted(path.relative_to(release.dir) for name in ("*syntax.conf", "manual/*.conf")
                   for path in release.dir.glob(name))
    done = execute(reader, *files, cwd=release.dir, env={**os.environ, "COMPAT_SET": "7 {x}"})
    check(done.returncode == 0, done.stderr)
    return [without_internals(release, line) for line in done.stdout.splitlines()]


@case(seconds=5)
def configuration_meaning(world: World) -> None:
    """Every key and every form of the syntax yields the values that the release read."""
    LAST.check_lines("readings.txt", read_files(build_reader(world), LAST), "")
