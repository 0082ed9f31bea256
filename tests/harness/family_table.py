#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""family_table.py ACTORD: prints the table of families for doc/devices.md."""

import re
import subprocess
import sys

COLUMNS = ("family", "filter", "name", "online", "asleep", "offline")


def table(actord: str) -> str:
    command = [actord, "--check", "-t", "mqtt://127.0.0.1:1", "-g", "g", "--watch", "auto"]
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    rows = [[column.capitalize() for column in COLUMNS], ["---"] * len(COLUMNS)]
    for line in re.findall(r"^  watch (\S+, family (?!.*, names ).*)", output, re.MULTILINE):
        parts = dict(part.split(" ", 1) for part in f"filter {line}".split(", "))
        rows.append([", ".join(f"`{word}`" for word in parts.get(key, "").split("|") if word) for key in COLUMNS])
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


if __name__ == "__main__":
    print(table(sys.argv[1]), end="")
