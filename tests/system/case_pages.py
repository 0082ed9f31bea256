# SPDX-License-Identifier: MIT
"""Documents that promise something: what their commands print is compared, the programs of examples/strict
run beside them, and migrating.tsv names a test for each row of their tables.

In a block `console` a line "HOST$ COMMAND" is run on that host, and the lines behind it are what it prints;
"..." stands for anything. A command with & goes on: its lines are there by the end of the block."""
import dataclasses
import fcntl
import functools
import os
import pathlib
import re
import subprocess
import sys

import manual
from cases import case
from clock import check, deadline
from ctl import ACTORCTL, await_socket, require_ctl
from processes import ACTORD, ROOT, Process, copy_program
from world import World

PROMPT = re.compile(r"(\w+)\$ (.*)")
UNSUPPORTED = "not supported"

# The examples of PySyncObj's README, and that of consensual in C.
PYSYNCOBJ_START = """\
serverA$ actord -g demo --strict none --strict-expect 3 &
serverB$ actord -g demo --strict none --strict-expect 3 &
serverC$ actord -g demo --strict none --strict-expect 3 &
serverA$ actorctl call counter/visits add 10
10
serverC$ actorctl read counter/visits get
10
"""
PYSYNCOBJ_EXAMPLES = """\
serverA$ actorctl call counter/counter1 set 42
42
serverA$ actorctl call counter/counter1 add 10
52
serverA$ actorctl call counter/counter2 add 1
1
serverB$ actorctl call dict/dict1 set testKey1 testValue1
serverB$ actorctl call dict/dict1 set testKey2 testValue2
serverC$ actorctl read counter/counter1 get
52
serverC$ actorctl read dict/dict1 all
{"testKey1": "testValue1", "testKey2": "testValue2"}
serverA$ ./batteries program
52 2 "testValue1" "testValue2"
serverA$ actorctl lock testLockName --ttl 75 -- echo some actions
some actions
serverA$ actorctl lock testLockName -- ./lock program
testLockName is not mine: held
serverB$ ./lock program
testLockName is mine
serverA$ ./my_counter serverA &
3 members have counted
serverB$ ./my_counter serverB &
3 members have counted
serverC$ ./my_counter serverC &
3 members have counted
"""
CONSENSUAL_EXAMPLE = """\
one$ ./two_nodes
solo: done
enqueue: done
attach other: done
enqueue: done
detach node: done
enqueue: done
processed by node: 2, by other: 3
"""


@dataclasses.dataclass
class Step:
    host: str
    command: str
    printed: list[str]

    def check(self, text: str) -> None:
        wanted = "\n".join(self.printed)
        pattern = ".*".join(map(re.escape, wanted.split("...")))
        check(re.fullmatch(pattern, text.strip(), re.DOTALL),
              f"{self.host}$ {self.command}\nprints: {text.strip()}\nand should: {wanted}")


def section(title: str) -> str:
    """The section of doc/migrating.md about one package."""
    text = (ROOT / "doc/migrating.md").read_text()
    return text.partition(f"\n## {title}\n")[2].partition("\n## ")[0]


def steps(block: str) -> list[Step]:
    found: list[Step] = []
    for line in block.splitlines():
        prompt = PROMPT.fullmatch(line)
        if prompt:
            found.append(Step(prompt[1], prompt[2], []))
        else:
            found[-1].printed.append(line)
    return found


class Hosts:
    """One directory each, on one local bus; an agent has the name of its host."""

    def __init__(self, world: World) -> None:
        require_ctl()
        self.world = world
        self.programs = world.dir / "bin"
        self.programs.mkdir()
        script = world.dir / "actord.sh"
        script.write_text(f'#!/bin/sh\nexec {ACTORD} -n "$HOST" "$@"\n')
        script.chmod(0o755)
        copy_program(script, self.programs / "actord")
        (world.dir / "actord").mkdir()

    def directory(self, host: str) -> pathlib.Path:
        """Where its commands run: with the examples, as after `make examples`."""
        directory = self.world.dir / host
        if not directory.exists():
            directory.mkdir()
            for program in examples():
                (directory / program.name).symlink_to(program)
        return directory

    def start(self, step: Step, **how: object) -> subprocess.Popen:
        environment = {**os.environ, "HOST": step.host, "XDG_RUNTIME_DIR": str(self.world.dir),
                       "ACTORCTL_SOCKET": str(self.socket(step.host)),
                       "PATH": f"{self.programs}:{ACTORCTL.parent}:{os.environ['PATH']}"}
        command = f"exec {step.command[:-1]}" if step.command.endswith("&") else step.command
        return subprocess.Popen(["sh", "-c", command], cwd=self.directory(step.host),
                                env=environment, text=True, stdin=subprocess.DEVNULL, **how)

    def socket(self, host: str) -> pathlib.Path:
        return self.world.dir / "actord" / f"{host}.sock"

    def run(self, step: Step) -> None:
        process = self.start(step, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            step.check(process.communicate(timeout=deadline(20))[0])
        finally:
            process.kill()

    def run_on(self, step: Step) -> pathlib.Path:
        """Returns where its output goes."""
        output = self.world.dir / f"{step.host}.{len(os.listdir(self.world.dir))}"
        with open(output, "wb") as file:
            job = Process(step.command)
            job.process = self.start(step, stdout=file, stderr=subprocess.DEVNULL)  # a log
        self.world.stack.callback(job.remove)
        if step.command.startswith("actord"):
            await_socket(self.world, self.socket(step.host))
        return output


@functools.cache
def examples() -> list[pathlib.Path]:
    """The programs of examples/strict, built by one case at a time."""
    names = [f"examples/strict/{source.stem}" for source in (ROOT / "examples/strict").glob("*.c")
             if "int main(" in source.read_text()]
    with open(ACTORD.parent / "examples" / ".lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        subprocess.run(["make", "-s", "-C", ACTORD.parent, *names], check=True, timeout=deadline(100),
                       stdout=subprocess.DEVNULL)
    return [ACTORD.parent / name for name in names]


def play(world: World, *blocks: str) -> None:
    hosts = Hosts(world)
    for block in blocks:
        going = []
        for step in steps(block):
            if step.command.endswith("&"):
                going.append((step, hosts.run_on(step)))
            else:
                hosts.run(step)
        for step, output in going:
            wanted = len(step.printed)
            world.wait(f"output of {step.command}", 20,
                       lambda output=output, wanted=wanted: output.read_text().count("\n") >= wanted)
            step.check(output.read_text())


@case(seconds=15)
def from_pysyncobj(world: World) -> None:
    """The README's examples of PySyncObj, with the replacements that doc/migrating.md lists."""
    play(world, PYSYNCOBJ_START, PYSYNCOBJ_EXAMPLES)


@case(seconds=15)
def from_consensual(world: World) -> None:
    """The README's example of consensual, as doc/migrating.md has it."""
    settings, session = manual.blocks("migrating-consensual")
    setup = "".join(f"{host}$ echo '{settings.strip()}' >demo.conf\n" for host in ("one", "two"))
    play(world, setup, session, CONSENSUAL_EXAMPLE)


@case(seconds=65)
def demo_beacons(world: World) -> None:
    """What ./demo shows: beacons, turns, and exactly the true changes, with none at the broker's restart.
    The job moves once, when its host is killed."""
    require_ctl()
    del world
    done = subprocess.run(["timeout", str(deadline(70)), sys.executable, ROOT / "examples/demo_beacons.py"], text=True,
                          capture_output=True, check=False)
    changes = re.findall(r" topic +(\w+ \w+)", done.stdout)
    check(done.returncode == 0 and changes[3:] == ["join delta", "leave gamma", "leave beta", "join beta"],
          done.stdout + done.stderr)
    check(max(map(len, done.stdout.splitlines())) <= 80, f"a line exceeds 80 columns:\n{done.stdout}")
    before, _, after = done.stdout.partition("which has kept the job, is killed")
    jobs = [re.findall(r" s  job +(\w+) on", part) for part in (before, after)]
    check(jobs == [["started"], ["stopped", "started"]], done.stdout)
    for line in (r"beacon +from (\w+), \d+ bytes, history: \1 \w+ \w+", "turn +alpha", "program +leave: gamma"):
        check(re.search(line, done.stdout), f"no line matches {line}:\n{done.stdout}")


@case(seconds=12)
def demo_service(world: World) -> None:
    """What ./demo service shows."""
    require_ctl()
    del world
    done = subprocess.run([sys.executable, ROOT / "examples/demo_service.py"], text=True, capture_output=True,
                          timeout=deadline(30), check=False)
    check(done.returncode == 0 and "that is all" in done.stdout, done.stdout + done.stderr)


@case(seconds=8)
def demo_strict(world: World) -> None:
    """What ./demo strict shows."""
    require_ctl()
    del world
    done = subprocess.run([sys.executable, ROOT / "examples/demo_strict.py"], text=True, capture_output=True,
                          timeout=deadline(30), check=False)
    check(done.returncode == 0 and "that is all" in done.stdout, done.stdout + done.stderr)


# --- What can be checked without running it ------------------------------------------------------


def tests() -> set[str]:
    """The names of all tests."""
    names = {path.stem for path in (ROOT / "tests/sim/raft/schedules").iterdir()}
    names |= {path.stem for path in (ROOT / "tests/fuzz").glob("*.c")}
    for source in (ROOT / "tests").rglob("test_*.c"):
        names |= set(re.findall(r"^TEST\(\s*(\w+)", source.read_text(), re.MULTILINE))
    for source in (ROOT / "tests/system").glob("case_*.py"):
        names |= set(re.findall(r"^def (\w+)\(world", source.read_text(), re.MULTILINE))
    return names


@case(seconds=1)
def pages_are_true(world: World) -> None:
    """Each row of their tables has a test that shows it, or says that it is not supported."""
    del world
    known = tests()
    shown_by = dict(line.split("\t") for line in (ROOT / "tests/system/migrating.tsv").read_text().splitlines()
                    if not line.startswith("#"))
    for title in ("PySyncObj", "consensual"):
        rows = [line for line in section(title).splitlines()
                if line.startswith("| ") and not line.startswith(("| ---", "| |"))]
        check(len(rows) > 5, f"{title} has no table")
        for row in rows[1:]:
            named = shown_by.pop(row.split("|")[1].strip(), "").split()
            check(named or UNSUPPORTED in row, f"no test shows this: {row}")
            check(known.issuperset(named), f"there is no such test: {named} for {row}")
    check(not shown_by, f"migrating.tsv has rows that the page lacks: {list(shown_by)}")
