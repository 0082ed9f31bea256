# SPDX-License-Identifier: MIT
"""Links a program of the build with one changed source file, to plant a fault. The build stays as it is."""

import pathlib
import shutil
import subprocess
import uuid

from clock import check
from processes import ACTORD, ROOT


def relink(program: str, path: str, source: str, target: pathlib.Path) -> pathlib.Path:
    """Writes the program to `target`, with `source` in place of the file `path`."""
    check(source != (ROOT / path).read_text(), f"the planted fault no longer changes {path}")
    planted, suffix = target.with_suffix(".o"), f"-{uuid.uuid4().hex}"
    includes = [f"-I{ROOT / folder}" for folder in ("include", "src", ".", pathlib.Path(path).parent)]
    compile_ = ["gcc", "-std=c11", "-D_GNU_SOURCE", "-O2", *includes, "-x", "c", "-c", "-", "-o", planted]
    # The planted object comes first, so its definitions win.
    variables = [f"EXEEXT={suffix}", f"LDFLAGS={planted} -Wl,-z,muldefs"]
    link = ["make", "-s", "-C", ACTORD.parent, *variables, program + suffix]
    for command in (compile_, link):
        done = subprocess.run(command, input=source, capture_output=True, text=True, check=False)
        check(done.returncode == 0, f"{program} with a planted fault does not build: {done.stderr}")
    return pathlib.Path(shutil.move(ACTORD.with_name(program + suffix), target))
