# SPDX-License-Identifier: MIT
"""Every code block of the manual is run by a test or marked as an excerpt, and the commands in its text exist."""

import os
import re
import subprocess

import manual
from cases import case
from clock import check
from ctl import ACTORCTL, require_ctl
from processes import ACTORD, ROOT
from world import World

FETCH = re.compile(r"""manual\.(?:blocks?|cron_job)\("([\w-]+)"\)|manual\.py"? ([\w-]+)""")
INDENTED_BLOCK = re.compile(r"^\n(?: {4}|\t).*", re.MULTILINE)
OPTION = re.compile(r"(?<![\w-])--[a-z][a-z-]*")


def fetched_names() -> set[str]:
    """The names of the blocks that tests fetch."""
    scripts = [path for path in (ROOT / "tests").rglob("*") if path.is_file() and path.suffix in ("", ".py")]
    texts = [path.read_text(errors="replace") for path in scripts if path.name != "manual.py"]
    return {python or shell for text in texts for python, shell in FETCH.findall(text)}


def prose() -> dict[str, str]:
    """The text of each page without its code blocks."""
    return {str(page.relative_to(ROOT)): manual.FENCED.sub("(block)", page.read_text()) for page in manual.pages()}


def output(*command: object) -> str:
    return subprocess.run([str(word) for word in command], text=True, capture_output=True, check=True).stdout


@case(seconds=1)
def manual_blocks_are_run(world: World) -> None:
    """Each block is an excerpt, or has a name that a test fetches."""
    del world
    allowed = [["excerpt"], *([f"test={name}"] for name in fetched_names())]
    errors = [
        f"{block.page.relative_to(ROOT)}:{block.line}: no test fetches the block marked {block.marks}"
        for block in manual.all_blocks()
        if block.marks not in allowed
    ]
    errors += [
        f"{page}: use a fenced block: {found.strip()}"
        for page, text in prose().items()
        for found in INDENTED_BLOCK.findall(text)
    ]
    check(not errors, "\n".join(errors))


@case(seconds=1)
def manual_cron_finds_the_programs(world: World) -> None:
    """Each crontab has a PATH with the directories of the packages and of `make install`."""
    del world
    crontabs = [block for block in manual.all_blocks() if block.language == "crontab"]
    check(crontabs, "the manual has no crontab")
    for block in crontabs:
        path, _, _ = manual.cron_job(block.marks[0].removeprefix("test="))
        check({"/usr/local/bin", "/usr/bin"} <= set(path.split(":")), f"{block.page}:{block.line}: PATH is {path}")


@case(seconds=1)
def manual_recipes_restart_the_agent(world: World) -> None:
    """A block that enables the agent also restarts it, since `enable --now` leaves a running one on its old file."""
    del world
    errors = [
        f"{block.page.relative_to(ROOT)}:{block.line}: the block does not restart the agent"
        for block in manual.all_blocks()
        if re.search(r"systemctl .*enable .*actord$", block.text, re.MULTILINE)
        and "systemctl restart actord\n" not in block.text
    ]
    check(not errors, "\n".join(errors))


@case(seconds=1)
def manual_commands_exist(world: World) -> None:
    """Commands in running text name only existing options, subcommands, stages and scripts."""
    del world
    require_ctl()
    helps = {path.name: output(path, "--help") for path in (ACTORD, ACTORCTL, ACTORD.parent / "actor-sim")}
    helps["configure"] = (ROOT / "configure.ac").read_text() + output(ROOT / "configure", "--help")
    stages = output(ROOT / "check", "--list").split()
    errors = []
    for page, text in prose().items():
        for span in re.findall(r"`([^`]+)`", text):
            first, *rest = span.split() or [""]
            is_known = True
            if first in helps or OPTION.match(first):
                known = OPTION.findall(helps.get(first, "\n".join(helps.values())))
                is_known = set(OPTION.findall(span)) <= set(known)
            if first == "actorctl" and rest and rest[0].islower() and not rest[0].startswith("-"):
                is_known &= re.search(rf"^ +(actorctl )?{rest[0]}\b", helps[first], re.MULTILINE) is not None
            elif first == "./check":
                is_known = all(word in stages or word.isupper() for word in rest)
            elif re.fullmatch(r"(tests|examples|src|include)/[\w./-]+", first):
                is_known = (ROOT / first).exists() or (ROOT / f"{first}.c").exists()
            if not is_known:
                errors.append(f"{page}: {span}")
    check(not errors, "unknown commands:\n" + "\n".join(errors))


@case(seconds=1)
def manual_simulator(world: World) -> None:
    """The examples of doc/simulator.md report the failovers, draw the run and judge a job."""
    environment = {**os.environ, "PATH": f"{ACTORD.parent}:{os.environ['PATH']}"}
    command = ["sh", "-e", "-c", "".join(manual.blocks("simulator"))]
    done = subprocess.run(command, cwd=world.dir, env=environment, text=True, capture_output=True, check=False)
    check(done.returncode == 0 and "failover" in done.stdout, done.stdout + done.stderr)
    check('{"event":"steady"' in (world.dir / "run.html").read_text(), "run.html has no leader to draw")
