# SPDX-License-Identifier: MIT
"""Each format that a release has stored has a sample."""

import gzip
import pathlib
import re
import tarfile
from collections.abc import Iterator

from cases import case
from clock import check
from release import RELEASES
from world import World

UNNUMBERED = 0
# The formats of each kind of file, by its suffix.
FORMATS = {
    ".db": (1, 2),
    ".db-commit": (UNNUMBERED,),
    ".addresses": (UNNUMBERED,),
    ".record": (UNNUMBERED,),
    ".orders": (1,),
    ".history": (1,),
    ".failure": (1,),
    ".register": (1, 2),
    ".stations": (1, 2),
    ".stations-recent": (1,),
    ".jsonl": (1, 2, 3),
    ".alerts": (1, 2, 3),
    ".mutes": (1,),
}


def unpacked_files(folder: pathlib.Path) -> Iterator[tuple[str, bytes]]:
    for path in folder.rglob("*"):
        if path.name.endswith((".tgz", ".tar.gz")):
            with tarfile.open(path) as archive:
                yield from ((member.name, archive.extractfile(member).read()) for member in archive if member.isfile())
        elif path.suffix == ".gz":
            yield path.stem, gzip.decompress(path.read_bytes())
        elif path.is_file():
            yield path.name, path.read_bytes()


def format_of(content: bytes) -> int:
    if content.startswith(b"SQLite format 3"):
        return int.from_bytes(content[60:64], "big")  # PRAGMA user_version
    found = re.match(rb'[\[{]"format"[,:](\d+)', content)
    return int(found[1]) if found else UNNUMBERED


def formats_in(*folders: pathlib.Path) -> set[tuple[str, int]]:
    """The suffix and the format of each file."""
    files = (file for folder in folders for file in unpacked_files(folder))
    return {(pathlib.Path(name).suffix, format_of(content)) for name, content in files}


def sampled_formats() -> set[tuple[str, int]]:
    return formats_in(*(release.dir / "stored" for release in RELEASES))


@case(seconds=1)
def formats_have_samples(_world: World) -> None:
    """The other cases open whichever samples exist, so they would not notice that one was deleted."""
    missing = {(suffix, number) for suffix, numbers in FORMATS.items() for number in numbers} - sampled_formats()
    check(not missing, f"no sample has these formats: {sorted(missing)}")
