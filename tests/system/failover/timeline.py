# SPDX-License-Identifier: MIT
"""Reads the job's timestamps, and measures the time on two hosts and the time on none."""

import dataclasses
import itertools
import pathlib
import struct

STAMPS = struct.Struct("dd")


@dataclasses.dataclass(frozen=True)
class Run:
    """One process of the job, from its first timestamp to its latest."""

    host: str
    pid: int
    first: float
    last: float


def read_runs(directory: pathlib.Path) -> list[Run]:
    runs = []
    for path in directory.glob("job.*.*"):
        data = path.read_bytes()
        if len(data) == STAMPS.size:
            _, host, pid = path.name.split(".")
            runs.append(Run(host, int(pid), *STAMPS.unpack(data)))
    return sorted(runs, key=lambda run: run.first)


def overlap(runs: list[Run], start: float, end: float) -> float:
    """Seconds between start and end in which two processes ran, summed over all pairs."""
    return sum(
        max(0.0, min(a.last, b.last, end) - max(a.first, b.first, start)) for a, b in itertools.combinations(runs, 2)
    )


def outage(runs: list[Run], start: float, end: float) -> float:
    """Seconds between start and end in which no process ran. The runs are sorted by start."""
    total, covered = 0.0, start
    for run in runs:
        total += max(0.0, min(run.first, end) - covered)
        covered = max(covered, run.last)
    return total + max(0.0, end - covered)
