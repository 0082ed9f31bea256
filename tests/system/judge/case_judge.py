# SPDX-License-Identifier: MIT
"""What users of a strict group see is what one object after the other would show, whatever happens to its
members. Each fault that is planted is found."""
import os
import pathlib
import shutil
import subprocess
from typing import Any

import referee
from cases import case
from clock import Failure, Skip, check, deadline
from processes import ACTORD, ROOT
from relink import relink
from troubles import NAMES, Group, Troubles
from world import World

HERE = pathlib.Path(__file__).resolve().parent
SECONDS = float(os.environ.get("JUDGE_SECONDS", "60"))
SEED = int(os.environ.get("SEED", "1"))
RESULTS = ACTORD.parent / "judge"
CHECKING = 600  # seconds, at most


def require_go() -> None:
    if shutil.which("go") is None:
        raise Skip("go is not installed")


def build_judge(world: World) -> pathlib.Path:
    """It needs Porcupine, by Go's module proxy."""
    require_go()
    judge = world.dir / "judge"
    done = subprocess.run(["go", "build", "-o", judge, "."], cwd=HERE, capture_output=True, text=True, check=False,
                          timeout=deadline(200))
    if "dial tcp" in done.stderr or "no such host" in done.stderr:
        raise Skip(f"Porcupine cannot be had: {done.stderr.strip()}")
    check(done.returncode == 0, done.stderr)
    RESULTS.mkdir(exist_ok=True)
    return judge


def find_two_leaders(world: World) -> list[str]:
    """Nobody leads before the leader before has said that it does not, or its time is over: also when it was
    killed, for what it has started may go on."""
    found, last = [], None
    for term in referee.terms(world.nodes):
        end = 0.0 if last is None else min(last.end, last.until) if last.how else last.until
        if end > term.start:
            found.append(f"two lead for {(end - term.start) * 1000:.1f} ms: {last} and {term}")
        last = term
    check(last is not None, "nobody has led")
    return found


def play(world: World, seconds: float, seed: int, **how: Any) -> list[str]:
    """Returns what cannot be of all that was seen."""
    judge = build_judge(world)
    return play_faults(world, judge, Troubles(Group(world, **how), seed), seconds)


def play_faults(world: World, judge: pathlib.Path, troubles: Troubles, seconds: float) -> list[str]:
    history = RESULTS / f"{world.name}.history"
    group = troubles.group
    places = [f"{name}={group.agents[name].socket}" for name in NAMES]
    players = subprocess.Popen([judge, "play", history, *places], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                               text=True)
    world.stack.callback(players.kill)
    try:
        troubles.run(seconds)
    finally:
        (RESULTS / f"{world.name}.troubles").write_text("".join(troubles.diary))
    said, _ = players.communicate(timeout=deadline(100))
    world.note(said.strip())
    check(players.returncode == 0, f"the players have not finished: {said}")
    world.note(f"{sum(line.split()[1] == 'over' for line in troubles.diary)} troubles")
    judged = subprocess.run([judge, "check", history, RESULTS], capture_output=True, text=True, check=False,
                            timeout=deadline(CHECKING))
    said = (judged.stdout + judged.stderr).splitlines()
    world.note(said[0])
    check(judged.returncode == 0 or len(said) > 1, "the judge has not come to an end")
    return said[1:] + find_two_leaders(world)


@case(seconds=SECONDS + 20)
def judge_troubles(world: World) -> None:
    """Agents are killed, stopped and cut off, members change; 36 clients call and read, 12 lock."""
    wrong = play(world, SECONDS, SEED)
    check(not wrong, "\n".join(wrong))
    world.note(f"{len(referee.terms(world.nodes))} leaders")


# --- Planted faults ----------------------------------------------------------------------------------


def plant(world: World, file: str, right: str, wrong: str) -> pathlib.Path:
    """An actord with one line changed; the build stays as it is."""
    return relink("actord", file, (ROOT / file).read_text().replace(right, wrong), world.dir / "actord")


def find_planted(world: World, expected: str, file: str, right: str, wrong: str) -> None:
    """Within three tries at the latest. With APPLY_ONLY in the environment, only checks that the fault applies."""
    check((ROOT / file).read_text().count(right) == 1, f"{file} has no longer one {right}")
    if "APPLY_ONLY" in os.environ:
        return
    require_go()
    program = plant(world, file, right, wrong)
    for seed in range(3):
        inner = world.inner()
        try:
            found = [line for line in play(inner, 15, seed, program=program) if expected in line]
        finally:
            inner.close()
        if found:
            world.note(found[0][:200])
            return
    raise Failure("it was not found within three tries")


@case(seconds=30)
def judge_finds_stale_reads(world: World) -> None:
    """Any member answers reads, and asks nobody."""
    find_planted(world, "is not linearizable", "src/strict/client/reads.c", "if (level == READ_LOCAL) {", "if (true) {")


@case(seconds=30)
def judge_finds_two_holders(world: World) -> None:
    """A lock is given to the next while its holder still counts on it."""
    find_planted(world, "has two holders", "src/strict/objects/base/ttl.c", "return since_ns + ttl->ttl_ms * NS_PER_MS;",
                 "return since_ns + ttl->ttl_ms * NS_PER_MS / 4;")


@case(seconds=30)
def judge_finds_calls_done_twice(world: World) -> None:
    """A call that is sent again, since its leader has died, is carried out again."""
    again = "resend_response(objects, session, command);"
    find_planted(world, "is not linearizable", "src/strict/objects/objects.c", again,
                 "{ struct request r; bool reads; if (request_read(command->request, &r)) "
                 "request_run(objects, session, command->number, &r, &reads); } " + again)


@case(seconds=30)
def judge_finds_two_leaders(world: World) -> None:
    """A leader counts on its lease for longer than the others are loyal."""
    find_planted(world, "two lead for", "src/strict/raft/leader.c", "election_ns * 9 / 10", "election_ns * 3")
