# SPDX-License-Identifier: MIT
"""Configuration files mean what they meant to release 0.2.0."""
import difflib
import os

from cases import case
from clock import check
from processes import ROOT
from release import LIBRARY, RELEASE, compile_c, execute, rows
from world import World


@case(seconds=5)
def configuration_meaning(world: World) -> None:
    """Every key and every form of the syntax yields the values that 0.2.0 read."""
    program = world.dir / "print_settings"
    daemon = ROOT / "src/daemon"
    sources = [path for path in (daemon / "config").glob("*.c") if path.name != "config_file_stub.c"]
    compile_c("-D_GNU_SOURCE", "-DHAVE_CURL", f"-I{ROOT}/src", RELEASE.parent / "print_settings.c", *sources,
              ROOT / "src/format/url.c", LIBRARY, f"-Wl,-rpath,{LIBRARY.parent}",
              "-lconfuse", "-ljansson", "-lm", "-o", program)
    done = execute(program, "syntax.conf", cwd=RELEASE, env={**os.environ, "COMPAT_SET": "7 {x}"})
    changes = list(difflib.unified_diff(rows("readings.txt"), done.stdout.splitlines(), lineterm="", n=0))
    check(done.returncode == 0 and not changes, "\n".join([done.stderr, *changes]))
