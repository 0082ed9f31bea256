# SPDX-License-Identifier: MIT
"""For tests/harness/run: cases that check nothing themselves, so that only judges.py can fail them. The build's
actord is a shell there."""

import json
import pathlib
import shlex
import sys

sys.dont_write_bytecode = True

import runner
from cases import case
from processes import ACTORD, Node
from world import World

TIME = "2026-01-01T00:00:00.000Z"
IDLE = "while :; do sleep 1000 & wait; done"
SETTLED = {"index": 2, "total": 2, "view": 1, "members": ["b", "a"]}


def start(world: World, script: str, name: str = "a") -> Node:
    return world.spawn(name, [str(ACTORD), "-c", script])


def finish(node: Node) -> Node:
    node.may_end = True
    node.wait(200)
    return node


def log(*lines: str) -> str:
    """The commands that log these lines, each of which begins with its level."""
    return "".join(f"echo {shlex.quote(f'{TIME} {line}')} >&2\n" for line in lines)


def event(kind: str, node: str = "a", **fields: object) -> str:
    """The command that prints this event."""
    data = {"event": kind, "group": "g", "node": node, "time": TIME, "mono": 1, **fields}
    return f"echo {shlex.quote(json.dumps(data))}\n"


# --- The exit ---


@case(seconds=1)
def exit_with_failure(world: World) -> None:
    """The status is not 0."""
    start(world, f"trap 'exit 23' TERM; {IDLE}")


@case(seconds=1)
def exit_too_late(world: World) -> None:
    """An agent that has never led needs 20 s."""
    start(world, f"trap 'sleep 20; exit 0' TERM; {event('settling')}{IDLE}")


@case(seconds=1)
def exit_with_leak_report(world: World) -> None:
    """The status is 0, as after a leak in a child."""
    start(world, f"trap 'echo ERROR: LeakSanitizer: detected memory leaks >&2; exit 0' TERM; {IDLE}")


@case(seconds=1)
def allowed_exits(world: World) -> None:
    """A leader that needs 20 s, an agent that waits for a frozen child, a frozen agent, and another program."""
    start(world, f"trap 'sleep 20; exit 0' TERM; {event('steady', until=2, epoch=1)}{IDLE}")
    await_stop = "until grep -q '^State:.T' /proc/$child/status; do :; done"
    script = f"sh -c 'kill -STOP $$' & child=$!; trap 'wait $child; exit 0' TERM; {await_stop}"
    parent = start(world, f"{script}; {log('info: ready')}{IDLE}", "b")
    frozen = start(world, f"trap 'exit 0' TERM; {log('info: ready')}{IDLE}", "c")
    world.spawn("other", ["sleep", "1000"])
    world.await_word(parent, "ready")
    world.await_word(frozen, "ready")
    frozen.freeze()
    world.wait("end of the starts", 1, lambda: world.events("steady"))


# --- The logs ---


@case(seconds=1)
def grave_phrase(world: World) -> None:
    """A node warns of two leaders."""
    finish(start(world, log("warning: two nodes may lead at once")))


@case(seconds=1)
def grave_phrase_beside_awaited_line(world: World) -> None:
    """The case waits for another grave line."""
    node = finish(start(world, log("warning: two nodes may lead at once", "info: connected to (null)")))
    world.await_word(node, "may lead at once")


@case(seconds=1)
def grave_phrase_in_inner_world(world: World) -> None:
    """The case has closed that world."""
    inner = world.inner()
    finish(start(inner, "echo 'actorctl: out of memory' >&2"))
    inner.close()


@case(seconds=1)
def allowed_phrases(world: World) -> None:
    """An awaited line, and a line of a broker."""
    world.await_word(finish(start(world, log("warning: two nodes may lead at once"))), "two nodes")
    finish(start(world, "echo '1767225600: Client (null) disconnected due to out of memory' >&2", "broker"))


@case(seconds=1)
def flood(world: World) -> None:
    """31 notices differ only in a number."""
    finish(start(world, log(*(f"notice: pump1 is {number}.5 s late" for number in range(31)))))


@case(seconds=1)
def allowed_repeats(world: World) -> None:
    """30 equal lines, and more that have other names, a low level, or a request as their cause."""
    lines = ["warning: no route"] * 30
    for number in range(31):
        lines += [f"notice: pump{number} has left", f"notice: gw-{number} has left", "info: connecting"]
        lines += ["notice: the new settings are in force", "notice: group g: incident: a sent a test notification"]
    finish(start(world, log(*lines)))


@case(seconds=1)
def repeats_over_minutes(world: World) -> None:
    """20 equal lines in each of three minutes."""
    finish(start(world, (log("warning: no route") + "sleep 3\n") * 60))


# --- The events ---


@case(seconds=1)
def event_with_unknown_name(world: World) -> None:
    """The manual has no such event."""
    finish(start(world, event("unsettled")))


@case(seconds=1)
def event_without_field(world: World) -> None:
    """`view` is missing."""
    finish(start(world, event("roster", settled=True, members=["a"])))


@case(seconds=1)
def event_with_unknown_field(world: World) -> None:
    """The field is optional only in other events."""
    finish(start(world, event("settled", **SETTLED, station=True)))


@case(seconds=1)
def event_with_unknown_reason(world: World) -> None:
    """The reason belongs to other events."""
    finish(start(world, event("unlock", lock="door", token=1, reason="handover")))


@case(seconds=1)
def event_with_wrong_index(world: World) -> None:
    """The index is another member's."""
    finish(start(world, event("settled", **{**SETTLED, "index": 1})))


@case(seconds=1)
def allowed_events(world: World) -> None:
    """Optional fields, and an unknown event of another program."""
    join = event("join", member="s", reason="returned", station=True, absent=5)
    finish(start(world, event("settled", **SETTLED) + join))
    finish(world.spawn("other", ["sh", "-c", event("unsettled", "other")]))


if __name__ == "__main__":
    sys.exit(runner.main(pathlib.Path(__file__).resolve().parent, __doc__))
