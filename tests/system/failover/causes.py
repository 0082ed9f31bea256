# SPDX-License-Identifier: MIT
"""Compares the cause in the history with the fault that an episode of prediction.py has injected."""

import json
import subprocess

from clock import Failure
from fleet import FORMING, Fleet, Member

# A killed agent gives its own account only at its next start.
CAUSES = {
    "silent": "silent",
    "killed": "silent",
    "term": "agent-stopped",
    "disable": "disabled",
    "crash": "service-failed",
    "frozen-runner": "runner-lost",
}


def compare(fleet: Fleet, old: Member, epoch: int, fault: str, outage: float) -> None:
    """`old` has led in `epoch` until the fault. Its successor's history must explain that."""

    def entries() -> list[dict]:
        command = [fleet.setup.build / "actorctl", "-s", fleet.leader().socket, "--json", "history"]
        history = json.loads(subprocess.run(command, capture_output=True, check=True, timeout=FORMING).stdout)
        return [entry for entry in history if (entry["from"], entry["epoch"]) == (old.name, epoch) and entry["sent"]]

    entry = fleet.expect("the failover in the history", 15, entries, poll=0.5)[0]
    (fleet.directory / "cause").write_text(f"{fault}, {outage:.2f} s: {entry['cause']}: {entry['summary']}\n")
    if entry["cause"] != CAUSES[fault] or (fault == "crash" and entry["resource"] != "exec app"):
        raise Failure(f"the history says: {entry['summary']}")
