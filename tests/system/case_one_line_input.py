# SPDX-License-Identifier: MIT
"""The standard input of a command that is interrupted, and starts again."""

import os
import socket

from case_one_line import install, require_root
from cases import case
from clock import check
from ctl import ACTORCTL, NOBODY, start_agent
from one_line import START, Job, Line
from world import DEFAULTS, World

ROWS = "".join(f"row {number:02}\n" for number in range(40))
IMPORT = """echo 'worker: started' >&2; while read -r row; do echo "$row"; sleep 1; done >"$0" """
IDLE = "echo 'worker: started' >&2; sleep 40"
WARNING = "may have consumed a part of its standard input"


def open_file(world, text):
    path = world.dir / f"input{len(world.nodes)}"
    path.write_text(text)
    path.chmod(0o600)
    return world.stack.enter_context(open(path, "rb", buffering=0))


def open_pipe(world, text):
    reader, writer = os.pipe()
    os.write(writer, text.encode())
    os.close(writer)
    return world.stack.enter_context(os.fdopen(reader, "rb"))


def open_socket(world, text):
    reader, writer = socket.socketpair()
    with writer:
        writer.sendall(text.encode())
    return world.stack.enter_context(reader)


def start(world, script, stdin, *options, **how):
    """Returns the line, and the file that its script has in $0."""
    table = world.dir / f"table{len(world.nodes)}"
    table.touch()
    table.chmod(0o666)
    line = Job(world).line(["sh", "-c", script, table], *options, stdin=stdin, **how)
    line.may_end = True
    return line, table


def interrupt(world, *lines):
    """The broker is away until the commands have been stopped. Returns when they run again."""
    counts = [len(line.times("started")) for line in lines]
    world.broker.kill()
    world.wait("the end of the commands", 10, lambda: not any(line.is_running() for line in lines))
    world.broker.start()
    before = list(zip(lines, counts, strict=True))
    world.wait("the restart", 2 * START, lambda: all(len(line.times("started")) > n for line, n in before))


def await_starts(world, *lines):
    world.wait("the commands", START, lambda: all(line.times("started") for line in lines))


@case(seconds=120, timing=DEFAULTS)
def restarted_command_reads_its_file_again(world: World) -> None:
    """Each run begins where the first did, and the offset that the caller shares never moves back."""
    rows = open_file(world, "header\n" + ROWS)
    rows.read(len("header\n"))
    line, table = start(world, IMPORT, rows)
    await_starts(world, line)
    interrupt(world, line)
    offset = rows.tell()
    check(offset > len("header\n"), "the first run has not shared the caller's offset")
    interrupt(world, line)
    line.expect(0, 45)
    check(table.read_text() == ROWS, table.read_text())
    check(rows.tell() == offset, "a later run has moved the caller's offset")


@case(seconds=90, timing=DEFAULTS)
def restarted_command_fails_if_it_has_read_a_pipe(world: World) -> None:
    """Only the status 0 becomes 69, and only if the count of waiting bytes has changed, or proves nothing."""
    expected = (
        (IMPORT, open_pipe, ROWS, 69),
        (IMPORT, open_socket, ROWS, 69),
        (IMPORT + "; exit 3", open_pipe, ROWS, 3),
        (IDLE, open_pipe, "", 0),
        (IDLE, open_pipe, "x" * 4095, 0),
        (IDLE, open_pipe, "x" * 4096, 69),
    )
    lines = {start(world, script, opened(world, text))[0]: status for script, opened, text, status in expected}
    await_starts(world, *lines)
    interrupt(world, *lines)
    for line, status in lines.items():
        line.expect(status, 45)
        check(line.said(WARNING) == (status == 69), line.log)


@case(seconds=90, timing=DEFAULTS)
def consumer_of_a_pipe_succeeds(world: World) -> None:
    """A full pipe does not matter without an interruption, and neither does a lost part at a requested stop."""
    line, _ = start(world, "cat >/dev/null", open_pipe(world, "x" * 60000))
    line.expect(0, START)

    line, _ = start(world, "trap 'exit 0' TERM; " + IMPORT, open_pipe(world, ROWS))
    await_starts(world, line)
    interrupt(world, line)
    line.terminate()
    line.expect(0)


@case(seconds=90, timing=DEFAULTS)
def restarted_command_fails_if_its_file_is_closed_to_it(world: World) -> None:
    """A file that only the caller may open is lost like a pipe, once it has been read."""
    require_root()
    how = {"program": install(world), "user": NOBODY}
    reader, _ = start(world, IMPORT, open_file(world, ROWS), **how)
    idler, _ = start(world, IDLE, open_file(world, ROWS), **how)
    await_starts(world, reader, idler)
    interrupt(world, reader, idler)
    reader.expect(69, 45)
    idler.expect(0, 45)


@case(seconds=60, timing=DEFAULTS)
def turns_share_their_input(world: World) -> None:
    """Under `run --turn`, each turn reads on where the last has stopped."""
    agent = start_agent(world, "a")
    script = 'read -r row || exit 0; echo "$row"; exec sleep 1000'
    for opened in open_file, open_pipe:
        words = ["-s", agent.socket, "run", "--turn", "--", "sh", "-c", script]
        line = Line(world, words, program=ACTORCTL, stdin=opened(world, "one\ntwo\n"))
        line.expect(0, 60)
        check(line.output.read_text() == "one\ntwo\n", line.output.read_text())
