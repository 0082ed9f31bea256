# SPDX-License-Identifier: MIT
"""Records what the release in $FREEZING does. `freeze` runs this."""

import gzip
import json
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from typing import Any, TypeVar

import api
import case_behaviour
import case_configuration
import case_library
import case_programs
import case_units
import manual
import unit_files
from case_lost_runs import await_role
from case_lost_runs import run as run_cron_line
from case_stored_files import MEMBERS, PEER_IP, PEER_NAME, start_unicast, store_records
from case_stored_formats import formats_in, sampled_formats
from case_stored_journal import store_journal
from case_stored_mutes import store_mutes
from case_stored_registers import store_failed_start, store_registers
from clock import check
from ctl import ask, ctl, start_agent
from processes import ACTORD, free_port
from release import HERE, LAST, LIBRARY, LINK_FLAGS, SOURCE, Release, compile_c, execute, fields, outcome
from stored_cluster import administer, await_ready, start_member
from subscriber import stored_agent
from world import TOLERANT, TURN, World, side_by_side

T = TypeVar("T")

PYTHON = ACTORD.parent / "python-venv/bin/python"
PROGRAMS = ("actord", "actorctl", "actor-sim")
# A new flag or command is recorded with the first of these arguments that the release accepts.
ARGUMENTS = ("", "5", "a", "a,b,c", "secret", "127.0.0.1:8003", "mqtt://127.0.0.1", "udp", "5 key")
# No recorder can produce these, so each release inherits them.
INHERITED = ("*.conf", "actorctl/*", "programs/*")
UNIT_KEYS = ("Type", "RestartPreventExitStatus", "User", "Group", "RuntimeDirectory", "StateDirectory", "WantedBy",
             "PartOf")
CALLS_BEFORE_SNAPSHOT = (
    "counter/orders set 1000", """dict/kinds set text '"grüße"'""", "dict/kinds set whole 1.0",
    """dict/kinds set nested '{"a": [1, null, true]}'""", "list/steps push 1", "set/seen add 1.0",
    "queue/jobs put 1", "pqueue/alarms put 5 late",
)
CALLS_AFTER_SNAPSHOT = (
    "counter/orders add 42", "dict/kinds set large 9223372036854775807", "list/steps push 2.5", "set/seen add 1",
    "queue/jobs put 2", "pqueue/alarms put 1 early",
)
READS = ("counter/orders get", "dict/kinds all", "list/steps all", "set/seen all", "queue/jobs all",
         "pqueue/alarms all")


def write(release: Release, name: str, comment: str, rows: Iterable[str]) -> None:
    path = release.dir / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("\n".join(["# SPDX-License-Identifier: MIT", f"# {comment}", *rows, ""]))


def observe(count: int, part: Callable[[World, int], T]) -> list[T]:
    """Runs `part` in so many worlds at once, and passes each its number."""
    world, results = World("freeze"), {}

    def run(inner: World) -> None:
        number = world.inners.index(inner)
        results[number] = part(inner, number)

    with world.stack:
        side_by_side(world, count, run)
    return [results[number] for number in range(count)]


def known_words(pattern: str) -> set[str]:
    names = [str(path.relative_to(LAST.dir)) for path in LAST.dir.glob(pattern)]
    return {word for name in names for row in LAST.rows(name) for word in row.split()}


# --- The library ---


def record_abi(_world: World, release: Release) -> None:
    done = execute("abidw", "--headers-dir", "include", "--drop-private-types", "--drop-undefined-syms",
                   "--no-corpus-path", "--no-comp-dir-path", "--no-show-locs", "--exported-interfaces-only",
                   "--no-parameter-names", LIBRARY, cwd=SOURCE)
    check(done.returncode == 0, done.stderr)
    (release.dir / "libasyncactor.abi").write_text(done.stdout)


def record_constants(world: World, release: Release) -> None:
    includes = "".join(f"#include <asyncactor/{name}.h>\n" for name in case_library.public_headers())
    source = world.dir / "constants.c"
    source.write_text(includes)
    code = execute("gcc", "-E", "-P", f"-I{SOURCE}/include", source).stdout
    names = dict.fromkeys(re.findall(r"\bACTOR_\w+", code))  # macros are gone, so these are the enumerators
    prints = "".join(f'printf("{name} %lld\\n", (long long){name});\n' for name in names)
    source.write_text(f"{includes}#include <stdio.h>\nint main(void) {{\n{prints}}}\n")
    compile_c(source, *LINK_FLAGS, "-o", world.dir / "constants")
    write(release, "constants.txt", "Every public enumerator, with its value.",
          execute(world.dir / "constants").stdout.splitlines())


def record_events(world: World, release: Release) -> None:
    write(release, "events.txt", "Each event with its fields and their JSON types. Only strict groups have `term`.",
          (" ".join([name, *sorted(keys)]) for name, keys in case_library.library_events(world).items()))


def record_python(world: World, release: Release) -> None:
    done = execute(PYTHON, HERE.parent / "system/bindings/print_api.py", cwd=world.dir)
    check(done.returncode == 0, done.stderr)
    write(release, "python.txt", "What tests/system/bindings/print_api.py printed.", done.stdout.splitlines())


def record_programs(_world: World, release: Release) -> None:
    runners = {".c": case_behaviour.run_c, ".cpp": case_behaviour.run_cpp, ".sh": case_behaviour.run_shell,
               ".py": lambda world, source: execute(PYTHON, "-B", source, world.url, cwd=world.dir)}
    for source in sorted(HERE.glob("next/*")):
        first, second = observe(2, lambda world, _, source=source: runners[source.suffix](world, source))
        check(first.returncode == 0, f"{source.name} fails: {first.stdout}{first.stderr}")
        check(outcome(first) == outcome(second), f"{source.name} is not deterministic: {first} {second}")
        write(release, f"programs/{source.name}.out", "The output and exit status.", outcome(first))
        shutil.copy(source, release.dir / "programs")


# --- Command lines, configuration files and units ---


def first_accepted(world: World, line: str, *options: Any) -> list[str]:
    """The line with its arguments and status, as run_lines() reads it; nothing if no arguments are accepted."""
    for arguments in ARGUMENTS:
        program, *words = shlex.split(f"{line} {arguments}")
        try:
            status = subprocess.run([ACTORD.with_name(program), *options, *words], cwd=world.dir, timeout=5,
                                    stdin=subprocess.DEVNULL, capture_output=True, check=False).returncode
        except subprocess.TimeoutExpired:
            break
        if status != 2:
            return [f"{status or ''} {line} {arguments}".strip()]
    print(f"only the name is frozen: {line}")
    return []


def record_command_lines(world: World, release: Release) -> None:
    words = {program: sorted(case_programs.help_words(program)) for program in PROGRAMS}
    write(release, "help.txt", "The commands and flags that each program's help lists.",
          (" ".join([program, *names]) for program, names in words.items()))
    case_programs.write_inputs(world)
    known = known_words("flags.txt")
    lines = [f"actord --check -t mqtt://127.0.0.1 {flag}" for flag in words["actord"] if flag not in known]
    lines += [f"actor-sim --seed 1 {flag}" for flag in words["actor-sim"] if flag not in known]
    write(release, "flags.txt", "Command lines with the flags of actord and actor-sim. Each must end with status 0, "
          "or with the status before it.",
          [*LAST.rows("flags.txt"), *(row for line in lines for row in first_accepted(world, line))])
    a, _ = case_programs.start_agents(world)
    known = known_words("actorctl/*.txt") | {"watch", "serve"}  # these do not end
    lines = [f"actorctl -g s {word}" for word in words["actorctl"] if word[0] != "-" and word not in known]
    rows = [row for line in lines for row in first_accepted(world, line, "-s", a.socket)]
    if rows:
        write(release, f"actorctl/{release.version}.txt",
              "Commands in this order, on the agent a of case_programs.py; statuses as in flags.txt.",
              [*rows, "actorctl -g g disable"])  # the case expects this event from `watch`


def record_configuration(world: World, release: Release) -> None:
    manual.ROOT = SOURCE
    blocks = [block for block in manual.all_blocks() if block.language == "conf" and "excerpt" not in block.marks]
    for block in blocks:
        write(release, f"manual/{block.page.stem.lower()}-{block.line}.conf",
              f"From {block.page.relative_to(SOURCE)}.", block.text.splitlines())
    write(release, "readings.txt", "What case_configuration.py read from the configuration files.",
          case_configuration.read_files(case_configuration.build_reader(world), release))


def record_units(world: World, release: Release) -> None:
    unit_files.UNITS = SOURCE / "systemd"
    rows = [row for row in LAST.rows("units.txt") if " -> " not in row]
    for path in sorted(unit_files.UNITS.glob("*.service")):
        rows += [f"{path.name} {line}" for line in path.read_text().splitlines() if line.split("=")[0] in UNIT_KEYS]
        unit = path.name.replace("@", "@my-web")
        rows.append(" ".join([unit, "->", *unit_files.start_unit(world.dir, unit, case_units.FILES).stdout.split()]))
    write(release, "units.txt", "UNIT SETTING, or UNIT -> the command that it starts with the files of case_units.py.",
          sorted(set(rows)))


# --- HTTP ---


def is_stream(socket: pathlib.Path, path: str) -> bool:
    connection = api.connect(socket)
    try:
        connection.request("GET", path)
        return "event-stream" in connection.getresponse().getheader("Content-Type", "")
    finally:
        connection.close()


def record_routes(_world: World, release: Release) -> None:
    """Sends the manual's new routes, then the previous release's requests. A new field counts if each run has it."""
    earlier = [row.partition(" ->")[0] for row in LAST.rows("routes.txt")]
    known = {re.sub(r"/groups/\w+", "/groups/G", " ".join(request.split()[:2])).split("?")[0] for request in earlier}
    listed = dict.fromkeys(re.findall(r"`((?:GET|PUT|POST) /[\w/-]*)", (SOURCE / "doc/api.md").read_text()))
    new = [route.replace("/G", "/g") + ("" if route[0] == "G" else " true") for route in listed if route not in known]

    def send_all(world: World, number: int) -> dict[str, tuple[int, set[str]]]:
        a, _ = case_programs.start_agents(world)
        time.sleep(2.5 * number)  # other moments of the turn, and of the start
        answers = {}
        for request in (*new, *earlier):
            method, path, *body = request.split(" ", 2)
            if method != "GET" or not is_stream(a.socket, path):
                status, answer = api.ask(a.socket, path, method, body[0].encode() if body else None)
                answers[request] = status, {name for name in fields(answer) if name.split(".")[-1] != "ip"}
        return answers

    runs, rows = observe(4, send_all), []
    frozen = {row.partition(" ->")[0]: row.partition(" ->")[2].split() for row in LAST.rows("routes.txt")}
    for request in runs[0]:
        allowed, *frozen_fields = frozen.get(request, [""])
        statuses = {str(run[request][0]) for run in runs}
        if statuses <= set(allowed.split("|")):  # which of them occurs depends on the turn
            statuses = set(allowed.split("|"))
        common = set.intersection(*(run[request][1] for run in runs)).union(frozen_fields)
        rows.append(" ".join([request, "->", "|".join(sorted(statuses)), *sorted(common)]))
    write(release, "routes.txt",
          "METHOD PATH [BODY] -> STATUS [FIELD]...; in this order, on the agent a of case_programs.py.", rows)


def record_streams(_world: World, release: Release) -> None:
    common: dict[str, set[str]] = {}
    for streams in observe(3, lambda world, _: case_programs.streamed_events(world)):
        for source, events in streams.items():
            for event in events:
                common.setdefault(f"{source} {event['event']}", set(event)).intersection_update(event)
    for source, name, *keys in map(str.split, LAST.rows("streams.txt")):  # these runs may lack a rare event
        common.setdefault(f"{source} {name}", set()).update(keys)
    write(release, "streams.txt", "STREAM EVENT FIELD...: the fields that each such event has in any group.",
          (" ".join([name, *sorted(keys - {"ip", "term"})]) for name, keys in sorted(common.items())))


def record_metrics(world: World, release: Release) -> None:
    names = case_programs.served_metrics(world)
    write(release, "metrics.txt", "NAME:TYPE of each metric, and NAME{LABEL,...} of its samples.",
          sorted(name for name in names if not name.startswith("actord_verdict_cause{")))  # only with a cause


# --- Stored files ---


def store_cluster(world: World, folder: pathlib.Path) -> None:
    """Member c is killed, so it leaves a write-ahead log."""
    nodes = [start_member(world, name, "--strict-expect", "3") for name in MEMBERS]
    await_ready(world, *nodes)
    for call in CALLS_BEFORE_SNAPSHOT:
        check(ask(nodes[0], "call", *shlex.split(call))["result"] == "done", call)
    for node in nodes:
        administer(node, "snapshot")
    for call in CALLS_AFTER_SNAPSHOT:
        check(ask(nodes[2], "call", *shlex.split(call))["result"] == "done", call)
    contents = {"ids": {node.name: ask(node, "strict", "status")["id"] for node in nodes},
                "reads": {query: ask(nodes[2], "read", *query.split())["answer"] for query in READS}}
    administer(nodes[2], "backup", str(world.dir / "backup.db"))
    nodes[2].kill()
    for node in nodes[:2]:
        node.terminate()
        node.wait(20)
    (folder / "contents.json").write_text(json.dumps(contents, indent=1) + "\n")
    for path in world.dir.glob("*.db*"):
        if not path.name.endswith("-shm"):
            (folder / f"{path.name}.gz").write_bytes(gzip.compress(path.read_bytes(), mtime=0))


def store_addresses(world: World, folder: pathlib.Path) -> None:
    port = free_port()
    start_unicast(world, port, f"{PEER_IP} {PEER_NAME}\n")
    path = world.wait("address file", 20, lambda: next(world.dir.glob("*.addresses"), None))
    shutil.copyfile(path, folder / path.name.replace(str(port), "PORT"))


def store_agent_files(world: World, folder: pathlib.Path) -> None:
    """The directory and the flight record."""
    peers = world.dir / "peers.json"
    options = ("--lease", "longest", "--address")
    node = start_agent(world, "gw-01", *options, "192.0.2.1", "--peers", str(peers), groups=["released"])
    start_agent(world, "gw-02", *options, "192.0.2.2", "--tag", "site=south", "--uuid", "0b6f2d1c", groups=["released"])
    world.wait("peer, and four turns", 20,
               lambda: peers.exists() and "south" in peers.read_text() and len(world.events(TURN)) >= 4)
    shutil.copyfile(peers, folder / "peers.json")
    (folder / "gw-01.record").write_text(ctl(node, "record").stdout)
    done = execute(ACTORD.with_name("actor-sim"), "--replay", folder / "gw-01.record")
    check(done.returncode == 0, done.stderr)
    (folder / "gw-01.trace").write_text("".join(line for line in done.stdout.splitlines(True) if line[0].isdigit()))


def store_lost_runs(world: World, folder: pathlib.Path) -> None:
    """A cron line that has failed twice, and the history that the release lists for it."""
    world.timing = TOLERANT
    world.start_broker()
    agent = stored_agent(world, "a")
    await_role(world, agent)
    for _ in range(2):
        check(run_cron_line(agent, "exit 3") == 3, "the status is not the command's")
    (folder / "jobs.json").write_text(json.dumps(ask(agent, "history")) + "\n")
    agent.terminate()
    agent.wait(10)
    for path in world.dir.glob("a/*.jobs"):
        shutil.copy(path, folder)


# Several samples contain a journal or a register. The first of them is kept if that format is new.
SAMPLES: tuple[Callable[[World, pathlib.Path], None], ...] = (
    store_cluster,
    store_addresses,
    store_agent_files,
    store_journal,
    lambda world, folder: store_records(world, folder / "state"),
    lambda world, folder: store_registers(world, folder / "registers"),
    lambda world, folder: store_failed_start(world, folder / "failed-start"),
    store_mutes,
    store_lost_runs,
)


def record_new_formats(_world: World, release: Release) -> None:
    """Keeps a sample only if it has a format that no other has."""
    known = sampled_formats()
    with tempfile.TemporaryDirectory() as scratch:
        folders = [pathlib.Path(tempfile.mkdtemp(dir=scratch)) for _ in SAMPLES]
        observe(len(SAMPLES), lambda world, number: SAMPLES[number](world, folders[number]))
        for folder in folders:
            new = formats_in(folder) - known
            if new:
                print(f"new formats, to be listed in case_stored_formats.py: {sorted(new)}")
                shutil.copytree(folder, release.dir / "stored", dirs_exist_ok=True)
                known |= new


RECORDERS = (record_abi, record_constants, record_events, record_python, record_programs, record_command_lines,
             record_configuration, record_units, record_routes, record_streams, record_metrics, record_new_formats)


def delete_interfaces(release: Release) -> None:
    if not release.has("stored"):
        shutil.rmtree(release.dir)
        return
    for path in release.dir.iterdir():
        if path.name in ("commit.txt", "stored"):
            continue
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()


def main(version: str, commit: str) -> None:
    release = Release(version)
    release.dir.mkdir()
    for pattern in INHERITED:
        for path in LAST.dir.glob(pattern):
            copy = release.dir / path.relative_to(LAST.dir)
            copy.parent.mkdir(exist_ok=True)
            shutil.copy(path, copy)
    observe(len(RECORDERS), lambda world, number: RECORDERS[number](world, release))
    write(release, "commit.txt", "The commit of this release.", [commit])
    delete_interfaces(LAST)


if __name__ == "__main__":
    main(*sys.argv[1:])
