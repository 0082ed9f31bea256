# SPDX-License-Identifier: MIT
"""The frozen releases, and comparisons of this build with them."""
import dataclasses
import difflib
import functools
import os
import pathlib
import subprocess
from typing import Any, Callable, Iterable

from clock import check, deadline
from processes import ACTORD, ROOT
from world import World, side_by_side

HERE = pathlib.Path(__file__).resolve().parent
SOURCE = pathlib.Path(os.environ.get("FREEZING", ROOT))  # the tree under test, which `freeze` sets to a release
LIBRARY = ACTORD.parent / ".libs" / "libasyncactor.so"
LINK_FLAGS = (LIBRARY, f"-Wl,-rpath,{LIBRARY.parent}")


@dataclasses.dataclass(frozen=True)
class Release:
    version: str

    @property
    def dir(self) -> pathlib.Path:
        return HERE / self.version

    @property
    def commit(self) -> str:
        return self.rows("commit.txt")[0]

    def has(self, name: str) -> bool:
        return (self.dir / name).exists()

    def rows(self, name: str) -> list[str]:
        """The lines of a list, without comments."""
        lines = [line for line in (self.dir / name).read_text().splitlines() if line and not line.startswith("#")]
        check(lines, f"{self.version}/{name} is empty")
        return lines

    def check_present(self, what: str, expected: Iterable[str], found: Iterable[str]) -> None:
        missing = sorted(set(expected) - set(found))
        check(not missing, f"{what} lacks what {self.version} had: {' '.join(missing)}")

    def check_lines(self, name: str, found: list[str], errors: str) -> None:
        """Requires the lines of a list. `errors` is shown with a difference."""
        changes = list(difflib.unified_diff(self.rows(name), found, f"{self.version}/{name}", "this build",
                                            lineterm="", n=0))
        check(not changes, "\n".join([*changes, errors]))

    def check_program(self, source: pathlib.Path, done: subprocess.CompletedProcess) -> None:
        """A program's output and exit status must equal the file SOURCE.out."""
        self.check_lines(f"programs/{source.name}.out", outcome(done), done.stderr)


# Oldest first. Only the last release has interfaces; the others have stored files.
RELEASES = sorted((Release(path.parent.name) for path in HERE.glob("*/commit.txt")),
                  key=lambda release: [int(part) for part in release.version.split(".")])
LAST = RELEASES[-1]


def for_releases_with(name: str) -> Callable[[Callable[[World, Release], None]], Callable[[World], None]]:
    """Makes a case that runs for all releases that have the file, at the same time and each in a world of its own."""
    def decorate(part: Callable[[World, Release], None]) -> Callable[[World], None]:
        @functools.wraps(part)
        def run(world: World) -> None:
            releases = [release for release in RELEASES if release.has(name)]
            check(releases, f"no release has {name}")
            side_by_side(world, len(releases), lambda inner: part(inner, releases[world.inners.index(inner)]))
        return run
    return decorate


def for_each_file(world: World, pattern: str, part: Callable[[World, pathlib.Path], None]) -> None:
    """Runs `part` for the last release's matching files at the same time, each in a world of its own."""
    paths = sorted(LAST.dir.glob(pattern))
    check(paths, f"{LAST.version} has no {pattern}")
    side_by_side(world, len(paths), lambda inner: part(inner, paths[world.inners.index(inner)]))


def execute(*command: Any, **how: Any) -> subprocess.CompletedProcess:
    return subprocess.run(command, text=True, capture_output=True, stdin=subprocess.DEVNULL, check=False,
                          timeout=deadline(60), **how)


def outcome(done: subprocess.CompletedProcess) -> list[str]:
    return [*done.stdout.splitlines(), f"exit {done.returncode}"]


def compile_c(*arguments: Any, compiler: str = os.environ.get("CC", "gcc")) -> None:
    """Compiles against the public headers of the tree under test."""
    done = execute(compiler, *arguments, f"-I{SOURCE}/include")
    check(done.returncode == 0, done.stderr)


def fields(value: Any, prefix: str = "") -> set[str]:
    """The paths of a JSON value: "a.b" for a nested key, "a[].b" for a key of an array's elements."""
    if isinstance(value, list):
        return {path for element in value for path in fields(element, f"{prefix}[]")}
    if not isinstance(value, dict):
        return set()
    paths = {f"{prefix}.{key}".lstrip("."): inner for key, inner in value.items()}
    return set(paths).union(*(fields(inner, path) for path, inner in paths.items()))
