# SPDX-License-Identifier: MIT
"""What the one line reports in its log, its verdict and its history is true."""

import os
import socket
import subprocess

from cases import case
from clock import check
from ctl import ACTORCTL, start_agent
from one_line import START, Job
from world import DEFAULTS, STEADY, World


@case(seconds=10, timing=STEADY)
def run_keeps_a_variable_of_the_user(world: World) -> None:
    """An ACTORD_JOB that does not name the descriptor of a line is ordinary text, and reaches the command."""
    agent = start_agent(world, "a")
    world.await_event("steady", 10)
    with socket.socket() as plain_socket:
        folder = os.open(world.dir, os.O_PATH)
        world.stack.callback(os.close, folder)
        for value in "backup", "", "0", "77,restart", str(plain_socket.fileno()), str(folder):
            done = subprocess.run(
                [ACTORCTL, "-s", agent.socket, "run", "--", "printenv", "ACTORD_JOB"],
                env={**os.environ, "ACTORD_JOB": value}, pass_fds=(plain_socket.fileno(), folder),
                capture_output=True, text=True, timeout=10, check=False)
            check((done.returncode, done.stdout) == (0, value + "\n"), done)


@case(seconds=10, timing=DEFAULTS)
def line_keeps_a_variable_of_the_user(world: World) -> None:
    """The line's command gets the user's ACTORD_JOB too, and no other variable of that name."""
    line = Job(world).line(["sh", "-c", "env | grep ^ACTORD_JOB"], prefix=["env", "ACTORD_JOB=backup"])
    line.expect(0, START)
    check(line.output.read_text() == "ACTORD_JOB=backup\n", line.output.read_text())
