# SPDX-License-Identifier: MIT
"""The programs and recipes of doc/election.md, and the programs of other pages that take turns.

tests/system/case_manual_operator.py runs the commands of doc/election.md."""

import itertools
import re
import subprocess
import textwrap

import manual
from cases import case
from clock import check, now, wait_until
from processes import ACTORD, ROOT
from programs import PYTHON, Program
from webhook_server import Webhook
from world import DEFAULTS, World

BROKER = "mqtt://broker.example"


def with_recipe(recipe: str) -> str:
    """The page's Python program, with the recipe in the place of its loop."""
    head, loop, _ = manual.block("election-python").partition("    while True:\n")
    check(loop, "the program has no loop to replace")
    return head + textwrap.indent(recipe, "    ")


def start(world: World, name: str, source: str) -> Program:
    path = world.dir / f"{name}.py"
    path.write_text(source.replace(BROKER, world.url).replace("/dev/ttyUSB0", str(world.dir / f"{name}.device")))
    return Program(world, name, PYTHON, path, name)


def work_of(copy: Program) -> list[str]:
    return [line for line in [*copy.lines, *copy.log] if line.startswith("working")]


def await_work(world: World, copies: list[Program], seconds: float = 15) -> Program:
    """Returns the next of these copies to work."""
    before = {copy: len(work_of(copy)) for copy in copies}
    return world.wait("work", seconds, lambda: next((c for c in copies if len(work_of(c)) > before[c]), None))


def check_one_works(world: World, copies: list[Program]) -> None:
    """One copy works, also after an outage of the broker, and the other takes over at SIGTERM."""
    first = await_work(world, copies)
    wait_until(now() + 10)
    check([copy for copy in copies if work_of(copy)] == [first], "both copies work")

    world.broker.kill()
    wait_until(now() + 5)
    world.broker.start()
    leader = await_work(world, copies, 90)

    leader.terminate()
    check(leader.wait(3) == 0, f"{leader.name} has ended with {leader.process.returncode}")
    await_work(world, [copy for copy in copies if copy is not leader])


@case(seconds=40, timing=DEFAULTS)
def election_in_python(world: World) -> None:
    """The Python program works on one copy."""
    world.start_broker()
    check_one_works(world, [start(world, name, manual.block("election-python")) for name in ("one", "two")])


@case(seconds=60, timing=DEFAULTS)
def election_in_python_outlasts_the_broker(world: World) -> None:
    """With a lease of 10 s, the program stays in its block through a restart of the broker."""
    world.start_broker()
    source = manual.block("election-python").replace("lease=3", "lease=10")
    source += '        print("the role has ended", flush=True)\n'
    copies = [start(world, name, source) for name in ("one", "two")]
    leader = await_work(world, copies)
    world.broker.kill()
    wait_until(now() + 2)
    world.broker.start()
    wait_until(now() + 15)
    check(await_work(world, copies, 2) is leader and work_of(leader) == leader.lines, leader.lines)
    leader.kill()
    await_work(world, [copy for copy in copies if copy is not leader])


def build_in_c(world: World, file: str, source: str, command: str) -> tuple[tuple[str, ...], str]:
    """Builds a program with the first half of its command. Returns a shell that finds it, and the second half."""
    (world.dir / file).write_text(source.replace(BROKER, world.url))
    library = ACTORD.parent / ".libs"
    paths = (f"CPATH={ROOT}/include", f"LIBRARY_PATH={library}", f"LD_LIBRARY_PATH={library}")
    shell = ("env", "-C", str(world.dir), *paths, "sh", "-c")
    build, run = command.strip().split(" && ")
    subprocess.run([*shell, build], check=True)
    return shell, run


@case(seconds=40, timing=DEFAULTS)
def election_in_c(world: World) -> None:
    """The README's C program, to which the page refers, works on one copy."""
    world.start_broker()
    source, command = manual.blocks("readme-member")
    shell, run = build_in_c(world, "sensor.c", source.replace("polling the sensor", "working"), command)
    copies = [Program(world, name, *shell, f"exec {run} {name}") for name in ("one", "two")]
    check_one_works(world, copies)


@case(seconds=50, timing=DEFAULTS)
def turns_in_c(world: World) -> None:
    """With the changes under "Taking turns", two copies of the README's program poll alternately, a whole turn each."""
    world.start_broker()
    source, command = manual.blocks("readme-member")
    section = (ROOT / "doc/library.md").read_text().partition("## Taking turns")[2].partition("\n## ")[0]
    for old, new in re.findall(r"`([^`]+)`\s+with\s+`([^`]+)`", section):
        check(old in source, f"the README's program lacks {old}")
        source = source.replace(old, new)
    source = source.replace('"polling the sensor\\n"', '"%s works\\n", name')
    shell, run = build_in_c(world, "sensor.c", source, command)
    output = world.dir / "output"  # one file for both copies keeps their lines in order
    output.touch()
    copies = [Program(world, name, *shell, f"exec {run} {name} 2>>output") for name in ("one", "two")]

    def steps_in_a_row() -> list[int]:
        steps = [line for line in output.read_text().splitlines() if line.endswith(" works")]
        return [len(list(same)) for _, same in itertools.groupby(steps)]

    world.wait("four changes of the worker", 120, lambda: len(steps_in_a_row()) > 4)
    # Copies that work at once alternate after each step. A turn of 8.5 s has room for 33 steps.
    check(min(steps_in_a_row()[:4]) >= 30, output.read_text())
    check({"leader: me", "leader: one", "leader: two"} <= set(output.read_text().splitlines()), output.read_text())
    for copy in copies:
        copy.terminate()
        check(copy.wait(3) == 0, f"{copy.name} has ended with {copy.process.returncode}")


@case(seconds=50, timing=DEFAULTS)
def events_of_asyncactor_in_c(world: World) -> None:
    """Two copies of the full API's program take turns, send readings, refuse a third under a taken name, and stop."""
    world.start_broker()
    agent = world.node("agent", "--never", groups=["turns"])
    shell, run = build_in_c(world, "node.c", manual.block("library-hello"), "cc node.c -lasyncactor -o node && ./node")
    copies = [Program(world, name, *shell, f"exec {run} {name} {world.url}") for name in ("one", "two")]

    def has_seen_all(copy: Program, other: Program) -> bool:
        lines = {"my turn begins", "my turn has ended", f"{other.name} has the turn, with the value 42"}
        return lines | {f"{other.name} reads 21.5"} <= set(copy.log)

    world.wait("a turn of each copy", 120, lambda: has_seen_all(*copies) and has_seen_all(*reversed(copies)))

    duplicate = Program(world, "duplicate", *shell, f"exec {run} one {world.url}")
    duplicate.may_end = True
    check(duplicate.wait(30) == 1 and duplicate.said("already uses the node name one"), duplicate.log)

    stopped = now()
    copies[1].terminate()
    check(copies[1].wait(3) == 0, f"the copy has ended with {copies[1].process.returncode}")
    leave = world.await_event("leave", 5, stopped, node=agent)
    check((leave["member"], leave["reason"]) == ("two", "left"), leave.data)


@case(seconds=40, timing=DEFAULTS)
def election_of_a_rare_job(world: World) -> None:
    """The job has its first run although an agent was leading. A pause of 20 s stands for the hour."""
    world.start_broker()
    world.await_event("steady", 15, node=world.node("agent", groups=["jobs"]))
    recipe = manual.block("election-rare").replace("3600 - time.time() % 3600", "20")
    copy = start(world, "one", with_recipe(recipe))
    started = now()
    await_work(world, [copy], 25)
    check(now() - started < 40, "the first run was skipped")


@case(seconds=40, timing=DEFAULTS)
def election_of_a_long_job(world: World) -> None:
    """The steps outlast the lease without a break. A leader that was frozen does not go on with them."""
    world.start_broker()
    copies = [start(world, name, with_recipe(manual.block("election-long"))) for name in ("one", "two")]
    leader = await_work(world, copies)
    world.wait("all steps", 25, lambda: len(work_of(leader)) > 100)
    check(work_of(leader)[:100] == [f"working on step {step}" for step in range(100)], work_of(leader))

    copies.remove(leader)
    leader.freeze()
    await_work(world, copies)
    steps = len(work_of(leader))
    leader.thaw()
    wait_until(now() + 5)
    # The freeze may have come between a check and its step.
    check(len(work_of(leader)) <= steps + 1, f"the former leader goes on: {work_of(leader)[steps:]}")


@case(seconds=60, timing=DEFAULTS)
def election_without_unfit_copies(world: World) -> None:
    """Only a copy with the device works, and either copy can return."""
    world.start_broker()
    copies = [start(world, name, with_recipe(manual.block("election-unfit"))) for name in ("one", "two")]
    wait_until(now() + 15)
    for fit, unfit in (copies, reversed(copies), copies):
        before = len(work_of(unfit))
        (world.dir / f"{fit.name}.device").touch()
        await_work(world, [fit])
        wait_until(now() + 10)
        await_work(world, [fit], 2)
        check(len(work_of(unfit)) == before, f"{unfit.name} works without the device")
        (world.dir / f"{fit.name}.device").unlink()
        wait_until(now() + 2)


@case(seconds=70, timing=DEFAULTS)
def election_alerts_without_a_copy(world: World) -> None:
    """Copies that are stopped in order raise an alarm, because they are expected."""
    world.start_broker()
    phone, config = Webhook(world), world.dir / "actord.conf"
    hook = manual.block("alert-phone").replace("https://ntfy.sh", phone.origin)
    config.write_text(f'group jobs {{\nexpected = {{ "one", "two" }}\n{hook}}}\n')
    config.chmod(0o600)
    agent = world.node("agent", "-c", str(config), "--profile", "minimal", groups=[])
    copies = [start(world, name, manual.block("election-python")) for name in ("one", "two")]
    world.wait("both copies", 30, lambda: {"one", "two"} <= {e["member"] for e in world.events("join", node=agent)})
    await_work(world, copies)
    for copy in copies:
        copy.terminate()
    world.wait("the alarm", 120, lambda: any(sorted(body["names"]) == ["one", "two"] for body in list(phone.taken)))
