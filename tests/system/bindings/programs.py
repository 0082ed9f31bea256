# SPDX-License-Identifier: MIT
"""Python processes for the cases, and the source of PySyncObj."""
import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess
import tarfile
import threading
from typing import Any, Sequence

from clock import Failure, Skip, check
from processes import ACTORD, Node
from world import World

VENV = ACTORD.parent / "python-venv"
PYTHON = str(VENV / "bin/python")

# The archive on PyPI has neither the examples nor the tests; Debian's is the whole upstream release.
UPSTREAM_URL = "http://deb.debian.org/debian/pool/main/p/pysyncobj/pysyncobj_0.3.14.orig.tar.gz"
UPSTREAM_SHA256 = "abaeb408a27408b60860bcfedd16152466af22f898a74a697f383a51223bb70a"
_downloading = threading.Lock()

IMPORTS = """
import asyncio, os, socket, threading, trio
from libasyncactor import Actor, Link, Role, SteadyEvent, TransportUpEvent
from libasyncactor.strict import Strict
QUICK = {"cycle": 4, "gap": 0.15}  # a quick start, and a lease that outlasts a busy machine
"""

BROKER = "mqtt://broker.example"


class Program(Node):
    """A process of the world whose output is `lines`, and no events."""

    def __init__(self, world: World, name: str, *command: object) -> None:
        self.lines: list[str] = []
        super().__init__(name, [str(word) for word in command], world.told, stdin=subprocess.PIPE)
        world.nodes.append(self)
        world.stack.callback(self.remove)

    def read_events(self) -> None:
        for line in self.process.stdout:
            self.lines.append(line.decode(errors="replace").rstrip("\n"))
            self.told(self, self.lines[-1])


class Puppet:
    """A process of puppet.py. Its globals include URL, the world's transport, and DIR, the world's directory."""

    def __init__(self, world: World, name: str, prefix: Sequence[str] = ()) -> None:
        self.world = world
        self.node = Program(world, name, *prefix, PYTHON, "-B", pathlib.Path(__file__).with_name("puppet.py"))
        self.sent = 0
        self.send(f"import pathlib; URL, DIR = {world.url!r}, pathlib.Path({str(world.dir)!r})")

    def send(self, code: str) -> None:
        """Starts the code without waiting for it."""
        self.sent += 1
        self.node.command(code=code)

    def result(self) -> Any:
        """Waits for all code that was sent, and returns the last value."""
        self.world.wait(f"response of {self.node.name}", 20, lambda: len(self.node.lines) == self.sent)
        found = [json.loads(line) for line in self.node.lines]
        for response in found:
            if "error" in response:
                raise Failure(f"{self.node.name}: {response['error']}")
        return found[-1]["value"]

    def do(self, code: str) -> Any:
        self.send(code)
        return self.result()

    def expect(self, code: str, expected: Any) -> None:
        found = self.do(code)
        check(found == expected, f"{self.node.name}: {code} is {found!r}, expected {expected!r}")

    def expect_error(self, code: str, pattern: str) -> None:
        found = self.do(f"raised(lambda: {code})")
        check(re.search(pattern, found), f"{self.node.name}: {code} has raised {found}, expected {pattern}")

    def until(self, condition: str) -> Any:
        return self.do(f"until(lambda: {condition})")


def upstream_file(name: str) -> str:
    """Returns a file of PySyncObj, in which the imports name our package."""
    archive = ACTORD.parent / UPSTREAM_URL.rpartition("/")[2]
    with _downloading:
        if not archive.exists():
            partial = archive.with_suffix(".part")
            done = subprocess.run(["/usr/lib/apt/apt-helper", "download-file", UPSTREAM_URL, partial,
                                   f"SHA256:{UPSTREAM_SHA256}"], capture_output=True, text=True, check=False)
            if done.returncode != 0:
                raise Skip(f"cannot download {UPSTREAM_URL}: {' '.join(done.stderr.split())}")
            partial.rename(archive)
    with tarfile.open(archive) as files:
        source = files.extractfile(f"PySyncObj-0.3.14/{name}").read().decode()
    return re.sub(r"^from pysyncobj", "from libasyncactor.pysyncobj", source, flags=re.MULTILINE)


def program(world: World, name: str, code: str = "") -> Puppet:
    puppet = Puppet(world, name)
    puppet.send(IMPORTS)
    if code:
        puppet.send(code)
    return puppet


def shell(world: World, directory: pathlib.Path, commands: str) -> Program:
    """Runs the commands in a process group of their own, with the package's Python as python3."""
    program = Program(world, directory.name, "env", "-C", directory, "-u", "PYTHONUNBUFFERED",
                      f"PATH={VENV / 'bin'}:/usr/bin:/bin", "setsid", "sh", "-c", commands + "wait")
    world.stack.callback(end_group, program)
    return program


def start(world: World, host: str, source: str, key: str = "") -> Program:
    check(BROKER in source, f"the program does not name {BROKER}")
    directory = world.dir / host
    directory.mkdir()
    (directory / "program.py").write_text(source.replace(BROKER, world.url))
    (directory / "shop.key").touch(0o600)
    (directory / "shop.key").write_text(key)
    return shell(world, directory, f"exec python3 program.py {host}\n")


def end_group(node: Program) -> None:
    """Kills a process that leads its own process group, with its children."""
    node.may_end = True
    with contextlib.suppress(ProcessLookupError):
        os.killpg(node.process.pid, signal.SIGKILL)
