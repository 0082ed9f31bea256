# SPDX-License-Identifier: MIT
"""The examples and the test suite of PySyncObj, with only their imports changed."""
import concurrent.futures
import contextlib
import os
import re
import subprocess
import urllib.error
import urllib.request
from typing import Sequence

from cases import case
from clock import check, deadline
from lan import Namespace
from processes import free_port
from programs import PYTHON, Program, upstream_file
from world import World

# These tests call private functions or modules of PySyncObj.
INTERNAL = """syncThreeObjectsLeaderFail encryptionCorrectPassword randomTest1 logCompactionRegressionTest1
    doChangeClusterUT1 journalTest2 readOnlyNodes unpickle batteriesCommon leaderFallback zeroDeployVersions
    dnsResolverBug filterParners""".split()
# These tests fail. manyActionsLogCompaction expects logCompactionMinEntries to shorten the log, and a node without
# ticks to stand still. applyJournalAfterRestart expects one node of a pair to apply its log alone. The helpers of the
# other two read private attributes of SyncObj.
DIFFERENT = "manyActionsLogCompaction applyJournalAfterRestart doChangeClusterUT2 readOnlyDrop".split()


def start(world: World, example: str, *arguments: object) -> Program:
    program = world.dir / f"example_{example}.py"
    if not program.exists():
        program.write_text(upstream_file(f"examples/{example}.py"))
    return Program(world, example, PYTHON, "-u", program, *arguments)


def rotations(items: Sequence[object]) -> list[list[object]]:
    return [[*items[first:], *items[:first]] for first in range(len(items))]


def addresses() -> list[str]:
    return [f"localhost:{free_port()}" for _ in range(3)]


def lines(node: Program) -> list[str]:
    return [line.replace(">> ", "") for line in list(node.lines)]


def enter(node: Program, command: str) -> None:
    node.process.stdin.write(command.encode() + b"\n")
    node.process.stdin.flush()


def respond(world: World, node: Program, command: str) -> str:
    count = len(node.lines)
    enter(node, command)
    return world.wait(f"response to {command}", 20, lambda: lines(node)[count:])[0]


@case(seconds=14)
def example_counter(world: World) -> None:
    """Three nodes add 10 twenty times each."""
    nodes = [start(world, "counter", *ports) for ports in rotations([free_port() for _ in range(3)])]
    world.wait("sum of 600", 20, lambda: all("600" in lines(node) for node in nodes))
    for node in nodes:
        world.wait("callback", 5, lambda node=node: re.search(r"onAdd 19: \(\d+, 19\) 0", "\n".join(lines(node))))


@case(seconds=5)
def example_kvstorage(world: World) -> None:
    """A value reaches the partners and a read-only node."""
    partners = addresses()
    nodes = [start(world, "kvstorage", *one) for one in [*rotations(partners), ["readonly", *partners]]]
    enter(nodes[0], "set colour green")
    for node in nodes:
        world.wait("value", 30, lambda node=node: respond(world, node, "get colour") == "green")


@case(seconds=8)
def example_kvstorage_http(world: World) -> None:
    """A value that is posted to one node is served by all, also after all have been killed."""
    def request(port: int, value: bytes | None = None) -> bytes | None:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with contextlib.suppress(urllib.error.URLError, ConnectionError):
            return opener.open(f"http://127.0.0.1:{port}/colour", value, deadline(5)).read()
        return None
    ports, partners = [free_port() for _ in range(3)], rotations(addresses())
    for is_first in (True, False):
        nodes = [start(world, "kvstorage_http", port, world.dir / f"{port}.bin", *partners[number])
                 for number, port in enumerate(ports)]
        if is_first:
            world.wait("server", 20, lambda: request(ports[0], b"green") is not None)
        world.wait("value", 30, lambda: all(request(port) == b"green" for port in ports))
        for node in nodes:
            node.kill()


@case(seconds=10)
def example_lock(world: World) -> None:
    """One node acquires the lock, and another only after the release."""
    a, b, _ = nodes = [start(world, "lock", *one) for one in rotations(addresses())]
    world.wait("help text", 20, lambda: all(len(node.lines) == 9 for node in nodes))
    world.wait("lock", 30, lambda: respond(world, a, "acquire door") == "acquired")
    check(respond(world, b, "acquire door") == "failed", "two nodes hold the lock")
    enter(a, "release door")
    world.wait("lock", 30, lambda: respond(world, b, "acquire door") == "acquired")


@case(seconds=120)
def long_upstream_suite(world: World) -> None:
    """The tests of PySyncObj that use no internals pass, except for the documented differences."""
    source = upstream_file("test_syncobj.py")
    source = re.sub(r"^import pysyncobj\..*\n", "", source, flags=re.MULTILINE)  # imports of internals
    source = source.replace("FAIL_REASON, _COMMAND_TYPE,", "FAIL_REASON,", 1).replace("createJournal, HAS", "HAS", 1)
    names = [name for name in re.findall(r"^def test_(\w+)", source, re.MULTILINE) if name not in INTERNAL]

    def run(name: str) -> subprocess.CompletedProcess:
        directory = world.dir / name
        directory.mkdir()
        (directory / "test_syncobj.py").write_text(source)
        with contextlib.closing(Namespace(name)) as network:  # the tests choose their ports by the clock
            network.ip("link set lo up")
            return subprocess.run([*network.prefix, PYTHON, "-m", "pytest", "-q", "--tb=short", "--show-capture=no",
                                   f"test_syncobj.py::test_{name}"], cwd=directory, capture_output=True, text=True,
                                  timeout=deadline(200), check=False)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        failures = {names[number]: done.stdout for number, done in enumerate(pool.map(run, names)) if done.returncode}
    world.note(f"{len(names) - len(failures)} of {len(names)} pass; not: {' '.join(failures)}")
    unexpected = [output for name, output in failures.items() if name not in DIFFERENT]
    check(len(names) == 29 and not unexpected, "\n".join(unexpected))
