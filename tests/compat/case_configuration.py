# SPDX-License-Identifier: MIT
"""Configuration files mean what they meant to each release."""
import os

from cases import case
from clock import check
from processes import ROOT
from release import HERE, LINK_FLAGS, RELEASES, compile_c, execute
from world import World


@case(seconds=5)
def configuration_meaning(world: World) -> None:
    """Every key and every form of the syntax yields the values that the release read."""
    program = world.dir / "print_settings"
    daemon = ROOT / "src/daemon"
    sources = [path for path in (daemon / "config").glob("*.c") if path.name != "config_file_stub.c"]
    compile_c("-D_GNU_SOURCE", "-DHAVE_CURL", f"-I{ROOT}/src", HERE / "print_settings.c", *sources,
              ROOT / "src/format/duration.c", ROOT / "src/format/url.c", ROOT / "src/os/ip_prefix.c",
              ROOT / "src/format/shard_layout.c", *LINK_FLAGS,
              "-lconfuse", "-ljansson", "-lm", "-o", program)
    for release in RELEASES:
        done = execute(program, "syntax.conf", cwd=release.dir, env={**os.environ, "COMPAT_SET": "7 {x}"})
        check(done.returncode == 0, done.stderr)
        release.check_lines("readings.txt", done.stdout.splitlines(), done.stderr)
