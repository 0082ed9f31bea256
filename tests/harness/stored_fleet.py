# SPDX-License-Identifier: MIT
"""The state directory of an agent that has watched a fleet for eight days."""

import json
import time

HOUR_MS = 3_600_000
SEGMENT_BYTES = 249_000


def line(*fields):
    return json.dumps(fields, separators=(",", ":")) + "\n"


def store_fleet(folder, group, details, outages, unheard=(), cause=None):
    """`details` are those of each name. An outage is (name, from, until or None, reason), and a time in which the
    agent did not hear is (from, until), all in hours before now. Each return has the `cause`. The agent has
    the folder's name."""
    now_ms = int(time.time() * 1000)

    def at(hours):
        return now_ms - int(hours * HOUR_MS)

    changes = [("join", at(191), name, "new") for name in details]
    for name, begin, end, reason in outages:
        changes.append(("leave", at(begin), name, reason))
        if end is not None:
            changes.append(("join", at(end), name, "returned"))
    changes.sort(key=lambda change: change[1])
    journal = folder / f"{group}+{folder.name}.journal"
    journal.mkdir(parents=True)
    with journal.with_suffix(".stations").open("w") as rows:
        rows.write('{"format":1,"serial":1}\n')
        for kind, since, name, reason in {change[2]: change for change in changes}.values():
            state, seen = ("online", now_ms) if kind == "join" else ("offline", since - 240_000)
            rows.write(line(name, 2, state, reason, 0, 3600, since, seen, since, 0, details[name]))
        rows.write("end\n")

    hearing = [(192, True), (0, False), *((hours, hours == end) for begin, end in unheard for hours in (begin, end))]
    entries = [("hearing", at(hours), hears, hears, False) for hours, hears in hearing]
    for change in changes:
        more = {"cause": cause} if cause and change[3] == "returned" else {}
        entries.append((*change, 1, "0", 0, more | {"tags": details[change[2]]["tags"]}))
    position, text, hears = 1, line("format", 1), False
    for entry in sorted(entries, key=lambda entry: entry[1]):
        if len(text) > SEGMENT_BYTES:
            (journal / f"{position:016}.jsonl").write_text(text)
            position, text = position + len(text), line("format", 1) + line("hearing", entry[1], hears, hears, False)
        text += line(*entry)
        if entry[0] == "hearing":
            hears = entry[2]
    (journal / f"{position:016}.jsonl").write_text(text)
