# SPDX-License-Identifier: MIT
"""Compares a command's exit status and last line with what the job and the disks did."""

import dataclasses
import re

from clock import check
from timeline import Run

TRANSIT = 1.5  # seconds from a change on a host until the command has printed it
LOADING = 0.5  # seconds from the start of the job's process to its first timestamp
FRESH = 3.0  # seconds for which an agent believes a report
MODES = {"start": 0, "resume": 0, "pause": 1, "stop": 2}  # as stored
PHASE = r"runs on|is (starting|stopping|paused|not up) on|is down on all|is stopped until"


@dataclasses.dataclass
class Disk:
    """What a host would find at its next boot."""

    mode: int = 0
    rank: int = 0  # of its data under wait-for-all
    is_disabled: bool = False


@dataclasses.dataclass
class Command:
    host: str
    words: tuple[str, ...]
    begun: float
    unreachable: set[str]  # from its host, all the time
    is_alone: bool  # no other command or new fault has come before its end
    ended: float = 0.0
    status: int = 0
    line: str = ""
    disks: dict[str, Disk] = dataclasses.field(default_factory=dict)  # at its end

    def names(self, words: str) -> set[str]:
        """The hosts in the lists that follow the words."""
        lists = re.findall(rf"(?:{words}) (h\d(?:, h\d)*)", self.line)
        return {name for found in lists for name in found.split(", ")}

    def require(self, holds: object, complaint: str) -> None:
        said = f"`{' '.join(self.words)}` on {self.host}, status {self.status}: {self.line}"
        check(holds, f"violation: the command {complaint} ({said})")


def judge_line(command: Command, runs: list[Run]) -> None:
    since = max(command.begun, command.ended - FRESH) - TRANSIT
    sometimes = {run.host for run in runs if run.last >= since and run.first <= command.ended + LOADING}
    always = {run.host for run in runs if run.first <= since and run.last >= command.ended}
    skipped = command.names("did not reach")
    named = command.names("(?:runs|starting|stopping|paused|not up) on")
    command.require(re.search(PHASE, command.line), "gives no phase")
    command.require(command.names("runs on") <= sometimes, "names a host that does not run the job")
    command.require(always <= named | skipped, "omits the host that runs the job")
    command.require(command.unreachable <= skipped, "omits a skipped host")


def judge_success(command: Command, runs: list[Run]) -> None:
    verb, target = command.words[0], command.words[-1]
    started = {run.host for run in runs if command.begun <= run.first <= command.ended}
    reached = command.disks.keys() - command.names("did not reach")
    running = command.names("runs on")
    if verb in ("start", "resume", "move", "restart", "drill"):
        command.require(running, "succeeds without a running job")
    if verb == "move" and target in command.disks:
        command.require(running == {target}, "succeeds, but the job is not on the target")
    if verb == "restart":
        command.require(running <= started, "succeeds, but the job has not restarted")
    if verb == "drill":
        command.require(reached <= started, "succeeds, but a host was not tried")
    if not command.is_alone:
        return
    if verb in MODES:
        is_binding = MODES[verb] != 0 and "--force" not in command.words
        bound = command.disks.keys() if is_binding else reached - command.names("cannot be stored on")
        command.require(all(command.disks[name].mode == MODES[verb] for name in bound), "is not on every disk")
    if verb in ("disable", "enable"):
        command.require(command.disks[target].is_disabled == (verb == "disable"), "is not on the disk")


def judge(command: Command, runs: list[Run]) -> None:
    command.require(command.status in (0, 1), "has not ended properly")
    judge_line(command, runs)
    if command.status == 0:
        judge_success(command, runs)
