# SPDX-License-Identifier: MIT
"""actorctl, and the processes that it starts."""
import json
import os
import pathlib
import subprocess
import uuid
from socket import AF_UNIX, socket as Socket
from typing import Any

from clock import Skip, deadline
from processes import ACTORD, Node, copy_program
from world import World

ACTORCTL = ACTORD.with_name("actorctl")
NOBODY = 65534


def require_ctl() -> None:
    """A build without libcurl has none."""
    if not ACTORCTL.exists():
        raise Skip("this build has no actorctl")


def await_socket(world: World, path: pathlib.Path) -> None:
    """Until an agent listens there. The file exists earlier, and outlives a killed agent."""
    def listens() -> bool:
        with Socket(AF_UNIX) as probe:
            return probe.connect_ex(str(path)) == 0
    world.wait(f"agent at {path.name}", 5, listens)


def start_agent(world: World, name: str, *options: str, **how: Any) -> Node:
    """An actord with a socket, which is its `socket`."""
    require_ctl()
    socket = world.dir / f"{name}.sock"
    node = world.node(name, "--listen", str(socket), *options, **how)
    node.socket = socket
    await_socket(world, socket)
    return node


def ctl(node: Node, *arguments: str, **how: Any) -> subprocess.CompletedProcess:
    """Runs it to its end."""
    return subprocess.run([ACTORCTL, "--socket", node.socket, *arguments], text=True,
                          capture_output=True, timeout=deadline(10), check=False,
                          stdin=subprocess.DEVNULL, **how)


def ask(node: Node, *arguments: str) -> Any:
    """What it prints as JSON."""
    return json.loads(ctl(node, "--json", *arguments).stdout)


class Runner:
    """An `actorctl run`, and what lives below it. Where tests run as root it can be nobody's."""

    def __init__(self, world: World, node: Node, *arguments: str, options: tuple[str, ...] = (),
                 is_nobody: bool = False) -> None:
        self.mark = f"ACTOR_TEST={uuid.uuid4()}"
        program, user = ACTORCTL, None
        if is_nobody and os.geteuid() == 0:
            program, user = copy_program(ACTORCTL, world.dir / f"ctl-{node.name}"), NOBODY
            node.socket.chmod(0o666)
        self.process = subprocess.Popen(
            [program, "--socket", node.socket, *options, "run", *arguments], text=True, user=user,
            env={**os.environ, **dict([self.mark.split("=")])}, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        world.stack.callback(self.remove)

    def marked(self) -> dict[int, bool]:
        """All that live: whether each belongs to the command."""
        found = {}
        for pid in filter(str.isdigit, os.listdir("/proc")):
            try:
                names = pathlib.Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")
            except OSError:
                continue
            if self.mark.encode() in names:
                found[int(pid)] = any(name.startswith(b"ACTOR_UNTIL=") for name in names)
        return found

    def command(self) -> list[int]:
        """The processes of the command."""
        return [pid for pid, is_command in self.marked().items() if is_command]

    def supervisor(self) -> int:
        """The process between the runner and the command."""
        return next(pid for pid, is_command in self.marked().items()
                    if not is_command and pid != self.process.pid)

    def remove(self) -> None:
        """At the end of a case, in whatever state it is."""
        while pids := self.marked():  # a command that starts just now may fork after the scan
            for pid in pids:
                try:
                    os.kill(pid, 9)
                except ProcessLookupError:
                    pass
        self.process.communicate()
