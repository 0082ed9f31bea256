# SPDX-License-Identifier: MIT
"""Reads the code blocks of the manual, so that tests run the text that users copy.

A block's opening fence gives its language and one mark: `test=NAME` if a test fetches it by that name, or `excerpt`
if it is a fragment or sample output that cannot run alone.

usage: manual.py NAME    prints the blocks of that name"""

import dataclasses
import pathlib
import re
import sys
import textwrap

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = ("README.md", "doc/*.md", "doc/failover/*.md", "doc/optional/*.md", "bindings/python/README.md")
FENCED = re.compile(r"^( *)```([^\n]*)\n(.*?)^\1```$", re.DOTALL | re.MULTILINE)


@dataclasses.dataclass
class Block:
    page: pathlib.Path
    line: int
    language: str
    marks: list[str]
    text: str


def pages() -> list[pathlib.Path]:
    return sorted(path for pattern in PAGES for path in ROOT.glob(pattern))


def all_blocks() -> list[Block]:
    found = []
    for page in pages():
        text = page.read_text()
        for fence in FENCED.finditer(text):
            language, *marks = fence[2].split() or [""]
            line = text.count("\n", 0, fence.start()) + 1
            found.append(Block(page, line, language, marks, textwrap.dedent(fence[3])))
    return found


def blocks(name: str) -> list[str]:
    """The text of each block marked `test=NAME`, in the order of the page."""
    found = [block.text for block in all_blocks() if f"test={name}" in block.marks]
    if not found:
        raise LookupError(f"the manual has no block marked test={name}")
    return found


def block(name: str) -> str:
    """The text of the only block marked `test=NAME`."""
    (text,) = blocks(name)
    return text


def cron_job(name: str) -> tuple[str, list[str], str]:
    """The only job of a crontab block: the PATH that Debian's cron gives it, its five times, and its command."""
    *settings, job = block(name).splitlines()
    variables = dict(setting.split("=", 1) for setting in settings)
    *times, command = job.split(maxsplit=5)
    return variables.get("PATH", "/usr/bin:/bin"), times, command


if __name__ == "__main__":
    print("".join(blocks(sys.argv[1])), end="")
