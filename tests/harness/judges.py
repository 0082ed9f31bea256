# SPDX-License-Identifier: MIT
"""Four judges that end every case, whatever it is about: of the agents' exit, of grave phrases and of repeated lines
in the logs, and of the events. referee.py judges the roles."""

import collections
import contextlib
import filecmp
import functools
import os
import pathlib
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from clock import IS_VIRTUAL, Failure, check, deadline, now
from doc_tables import table
from processes import ACTORD, Node

# --- The exit ---

EXIT_S = 2  # actord(8)
LEADER_EXIT_S = 30 + 2 + EXIT_S  # with a steady role or a shard, its work stops first: a hook's timeout, and its kill


def is_this_build(program: str) -> bool:
    """Whether the file is this build's actord, or a copy of it."""
    try:
        return os.path.samefile(program, ACTORD) or filecmp.cmp(program, ACTORD)
    except OSError:
        return False


def thaw(nodes: Sequence[Node], directory: pathlib.Path) -> None:
    """Continues the nodes, the runners of the agents in that directory, and the descendants of both. A world beside
    this one may still need its own to be frozen."""
    parents: dict[int, int] = {}
    frozen: list[int] = []
    own = {node.process.pid for node in nodes}
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):
            name, _, rest = pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b") ")
            state, parent = rest.split()[:2]
            parents[pid] = int(parent)
            if state == b"T":
                frozen.append(pid)
            if b"(actorctl" in name and bytes(directory) in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes():
                own.add(pid)

    for pid in frozen:
        ancestor = pid
        while ancestor in parents and ancestor not in own:
            ancestor = parents[ancestor]
        if ancestor in own:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)


def exit_seconds(agent: Node) -> float:
    """An agent that prints no events may have led."""
    kinds = {event.kind for event in list(agent.events)}
    return LEADER_EXIT_S if kinds & {"steady", "shard"} or not kinds else EXIT_S


def has_command(agent: Node) -> bool:
    words = pathlib.Path(f"/proc/{agent.process.pid}/cmdline").read_bytes().split(b"\0")
    return b"--" in words and b"--restart" not in words


def check_exits(nodes: Sequence[Node], directory: pathlib.Path) -> None:
    """This build's agents that still run exit with 0 after SIGTERM. Only at an exit does a sanitizer look for leaks."""
    # Only the virtual clock shows when an agent is idle. One that is still starting has no handler for the signal.
    if not IS_VIRTUAL:
        return

    thaw(nodes, directory)
    time.sleep(0.001)  # the clock moves only when all threads wait

    # For an agent that the case has told to end, this would be the second signal.
    agents = [node for node in nodes if not node.may_end and is_this_build(f"/proc/{node.process.pid}/exe")]
    lines = [agent for agent in agents if has_command(agent)]
    signalled = now()
    for agent in agents:
        agent.terminate()
    for agent in sorted(agents, key=exit_seconds):
        allowed = deadline(exit_seconds(agent))
        try:
            status = agent.process.wait(max(0.0, signalled + allowed - now()))
        except subprocess.TimeoutExpired:
            raise Failure(f"{agent.name} has not exited within {allowed:.0f} s of the final SIGTERM") from None
        # A line ends by the signal, unless its command exits with 0.
        is_clean = status == 0 or (status == -signal.SIGTERM and agent in lines)
        check(is_clean, f"{agent.name} has exited with status {status} after the final SIGTERM: {agent.log[-10:]}")
    time.sleep(0.001)  # until their last lines have been read


# --- The logs ---

GRAVE = re.compile(r"may lead at once|out of memory|\(null\)", re.IGNORECASE)
REPEATS_MAX = 30  # in a minute

# A world also has servers of others, and commands of the case. These prefixes mark the lines of the product.
PREFIX = re.compile(r"\d{4}-\S+Z (?P<level>\w+): |<(?P<priority>\d)>|(actord|actorctl|libasyncactor): ")
MINOR_LEVELS = ("info", "debug", "6", "7")
NUMBER = re.compile(r"(?<![\w-])\d+(?![\w-])")  # but not the digits of pump7, gw-03 or 3-phase
# Each of these lines answers one request of the case.
ANSWER = re.compile(r"sent a test notification|^the new settings are (in force|invalid)")


def check_no_grave_phrase(nodes: Sequence[Node], awaited: Sequence[str]) -> None:
    """`awaited` has the patterns of the lines that the case has waited for."""
    for node in nodes:
        for _, line in list(node.timed_log):
            if GRAVE.search(line) and PREFIX.match(line):
                check(
                    any(re.search(pattern, line, re.IGNORECASE) for pattern in awaited),
                    f"{node.name} has logged a grave phrase that the case does not await with await_word(): {line}",
                )


def notable_messages(node: Node) -> Iterator[tuple[float, str]]:
    """The time and the text of each notice, warning and error, except for the answers to the case."""
    for at, line in list(node.timed_log):
        prefix = PREFIX.match(line)
        if prefix is None or (prefix["level"] or prefix["priority"]) in MINOR_LEVELS:
            continue
        message = line[prefix.end() :]
        if not ANSWER.search(message):
            yield at, message


def check_no_flood(nodes: Sequence[Node]) -> None:
    """Messages count as equal if they differ only in numbers."""
    for node in nodes:
        recent: dict[str, collections.deque[float]] = collections.defaultdict(collections.deque)
        for at, message in notable_messages(node):
            times = recent[NUMBER.sub("#", message)]
            times.append(at)
            while times[0] <= at - 60:
                times.popleft()
            check(
                len(times) <= REPEATS_MAX,
                f"{node.name} has logged this more than {REPEATS_MAX} times in a minute: {message}",
            )


# --- The events ---

Fields = dict[str, Any]

MEMBER = ACTORD.parent / "tests/interop/member"  # prints the library's events

# The fields that the manual's text, and not its tables, makes optional or adds.
OPTIONAL_IN_ALL = {"epoch", "term"}
OPTIONAL = {
    "join": {"station", "tags", "initial", "absent", "cause"},
    "leave": {"station", "tags", "initial", "earlier"},
    "steady": {"notice"},
    "unsteady": {"by"},
    "renew": {"reason"},
    "untag": {"by"},
    "verdict": {"mode", "proved"},
}
ABSENT_IF_STRICT = {"ends"}


def is_other(event: Fields, key: str) -> bool:
    return isinstance(event[key], str) and event[key] != event["node"]


def is_set(names: list[str]) -> bool:
    return len(set(names)) == len(names)


# The events, what their values must fulfil, and the test of that.
RULES: tuple[tuple[str, str, Callable[[Fields], object]], ...] = (
    ("settled", "members[index - 1] is this node", lambda e: e["members"].index(e["node"]) == e["index"] - 1),
    ("settled", "total counts the members", lambda e: e["total"] == len(e["members"])),
    ("settled roster", "no member is listed twice", lambda e: is_set(e["members"])),
    ("tag renew", "until is not after ends", lambda e: e["until"] <= e.get("ends", e["until"])),
    ("renew", "the only reason is until", lambda e: e.get("reason", "until") == "until"),
    ("detag", "by is another node", lambda e: is_other(e, "by")),
    ("untag", "by comes with the reason detag", lambda e: ("by" in e) == (e["reason"] == "detag")),
    ("ping steady-ping", "leader is another node", lambda e: is_other(e, "leader")),
    ("slot", "leader is null or heads the ring", lambda e: e["leader"] is None or e["leader"] == e["ring"][0]),
    ("slot", "no node is twice on the ring", lambda e: is_set(e["ring"])),
    ("good-node", "a node is listed", lambda e: e["nodes"]),
    ("recover", "local[prio] is this node", lambda e: e["local"].index(e["node"]) == e["prio"]),
    ("join leave deaf", "member is another node", lambda e: is_other(e, "member")),
    ("steady shard", "epoch is positive", lambda e: e["epoch"] > 0),
    ("setup", "cycle and gap are positive", lambda e: e["cycle"] > 0 and e["gap"] > 0),
    ("link-up link-down transport-up transport-down", "url is not empty", lambda e: e["url"]),
    ("link-down transport-down strict-failed", "reason is not empty", lambda e: e["reason"]),
    ("lock", "token is positive", lambda e: e["token"] > 0),
    ("lost", "count is positive", lambda e: e["count"] > 0),
    ("verdict", "mode and proved come together", lambda e: ("mode" in e) == ("proved" in e)),
    ("verdict", "state and summary are not empty", lambda e: e["state"] and e["summary"]),
)


@functools.cache
def documented_fields() -> dict[str, set[str]]:
    common = set(table("Common fields"))
    return {kind: common | fields for kind, fields in (table("Group events") | table("Stream events")).items()}


@functools.cache
def documented_reasons() -> dict[str, set[str]]:
    return table("Reasons")


@functools.cache
def rules_of(kind: str) -> list[tuple[str, Callable[[Fields], object]]]:
    return [(words, holds) for kinds, words, holds in RULES if kind in kinds.split()]


def disagreement(event: Fields) -> str | None:
    """What doc/events.md says against the event."""
    kind = event["event"]
    if kind not in documented_fields():
        return "an unknown name"

    fields = documented_fields()[kind]
    optional = OPTIONAL_IN_ALL | OPTIONAL.get(kind, set())
    if "term" in event:
        fields = fields - ABSENT_IF_STRICT
    if missing := fields - optional - event.keys():
        return f"no field {', '.join(sorted(missing))}"
    if unknown := event.keys() - fields - optional:
        return f"the unknown field {', '.join(sorted(unknown))}"
    if "reason" in event and event["reason"] not in documented_reasons().get(kind, {event["reason"]}):
        return "an unknown reason"

    for words, holds in rules_of(kind):
        with contextlib.suppress(LookupError, TypeError, ValueError):  # a value of the wrong form breaks the rule too
            if holds(event):
                continue
        return f'a breach of "{words}"'
    return None


def prints_this_build(node: Node) -> bool:
    """Earlier releases and Python nodes have other fields. The program may follow a prefix, such as env(1)."""
    words = [str(word) for word in node.process.args]
    return str(MEMBER) in words or any(is_this_build(word) for word in words if word.endswith("/actord"))


def check_events(nodes: Sequence[Node]) -> None:
    for node in nodes:
        if not node.events or not prints_this_build(node):
            continue
        for event in list(node.events):
            if event.kind == "no event":  # the referee reports those
                continue
            if why := disagreement(event.data):
                raise Failure(f"an event of {node.name} disagrees with doc/events.md, by {why}: {event.data}")
