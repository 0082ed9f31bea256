# SPDX-License-Identifier: MIT
"""Access to the frozen description of release 0.2.0."""
import os
import pathlib
import subprocess
from typing import Any, Iterable

from clock import check, deadline
from processes import ACTORD, ROOT

RELEASE = pathlib.Path(__file__).resolve().parent / "0.2.0"
LIBRARY = ACTORD.parent / ".libs" / "libasyncactor.so"


def rows(name: str) -> list[str]:
    """The lines of a list, without comments."""
    lines = [line for line in (RELEASE / name).read_text().splitlines() if line and not line.startswith("#")]
    check(lines, f"{name} is empty")
    return lines


def execute(*command: Any, **how: Any) -> subprocess.CompletedProcess:
    return subprocess.run(command, text=True, capture_output=True, stdin=subprocess.DEVNULL, check=False,
                          timeout=deadline(30), **how)


def compile_c(*arguments: Any) -> None:
    """Compiles against the public headers of this tree."""
    done = execute(os.environ.get("CC", "gcc"), *arguments, f"-I{ROOT}/include")
    check(done.returncode == 0, done.stderr)


def fields(value: Any, prefix: str = "") -> set[str]:
    """The paths of a JSON value: "a.b" for a nested key, "a[].b" for a key of an array's elements."""
    if isinstance(value, list):
        return {path for element in value for path in fields(element, f"{prefix}[]")}
    if not isinstance(value, dict):
        return set()
    paths = {f"{prefix}.{key}".lstrip("."): inner for key, inner in value.items()}
    return set(paths).union(*(fields(inner, path) for path, inner in paths.items()))


def check_present(what: str, expected: Iterable[str], found: Iterable[str]) -> None:
    missing = sorted(set(expected) - set(found))
    check(not missing, f"{what} lacks what 0.2.0 had: {' '.join(missing)}")
