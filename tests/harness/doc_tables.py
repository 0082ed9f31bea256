# SPDX-License-Identifier: MIT
"""Reads the tables of the manual's reference pages."""

import re

from clock import check
from processes import ROOT


def section(page: str, title: str) -> str:
    """The text between a heading and the next heading of any level."""
    found = re.search(rf"^#+ {title}\n(.*?)(?=^#|\Z)", (ROOT / page).read_text(), re.DOTALL | re.MULTILINE)
    check(found, f"{page} has no section {title}")
    return found[1]


def rows(text: str) -> list[list[str]]:
    """The cells of each table row that starts with a code span."""
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in text.splitlines() if line.startswith("| `")]


def spans(text: str) -> set[str]:
    return set(re.findall(r"`([^`]+)`", text))


def table(title: str, page: str = "doc/events.md") -> dict[str, set[str]]:
    """Maps each name in the first column of a page's table to the names in the second."""
    return {name: spans(row[1]) for row in rows(section(page, title)) for name in spans(row[0])}
