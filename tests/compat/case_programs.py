# SPDX-License-Identifier: MIT
"""Command lines, configuration files and HTTP clients of the last release work with the programs of this build."""
import json
import pathlib
import re
import shlex
import shutil
import subprocess
from typing import Any, Iterator

import api
from cases import case
from clock import check
from ctl import ACTORCTL, start_agent
from processes import ACTORD, ROOT, Node
from release import LAST, execute, fields, for_each_file
from world import TURN, Timing, World


def write_inputs(world: World) -> None:
    """The files that the command lines and configuration files name."""
    for name, text in (("secret", "0123456789abcdef0123"), ("key", "6b" * 32), ("empty.conf", "")):
        (world.dir / name).write_text(text + "\n")
        (world.dir / name).chmod(0o600)
    made = execute("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a", "-keyout", "tls.key",
                   "-out", "tls.pem", cwd=world.dir)
    check(made.returncode == 0, made.stderr)
    for path in LAST.dir.glob("*-keys.conf"):
        shutil.copy(path, world.dir)
    shutil.copy(min((ROOT / "tests/sim/scenarios").glob("*.scenario")), world.dir / "a.scenario")


def run_lines(world: World, name: str, *options: Any) -> None:
    """Runs the command lines of a list in the case's directory. A line may start with its expected status."""
    wrong = []
    for row in LAST.rows(name):
        words = shlex.split(row.replace("$DIR", str(world.dir)))
        status = int(words.pop(0)) if words[0].isdigit() else 0
        done = execute(ACTORD.with_name(words[0]), *options, *words[1:], cwd=world.dir)
        if done.returncode != status:
            wrong.append(f"{LAST.version}: {row}: status {done.returncode}: {done.stderr.strip()}")
    check(not wrong, "\n".join(wrong))


def start_agents(world: World) -> tuple[Node, Node]:
    """a and b share the group g, in which a is the steady leader; a alone is the strict group s."""
    world.timing = Timing(3.0, 0.75)
    config = world.dir / "a.conf"
    config.write_text(f'group g {{ prefer = 100 }}\ngroup s {{ strict = "{world.dir}/s.db" strict-expect = 1 }}\n')
    a = start_agent(world, "a", "-c", str(config), groups=())
    b = start_agent(world, "b", "--never")
    world.wait("steady leader of both groups", 20, lambda: all(world.events("steady", 0, a, name) for name in "gs"))
    world.wait("index of both nodes", 20, lambda: api.ask(a.socket, "/v1/groups/g")[1]["total"] == 2)
    return a, b


def requests(socket: pathlib.Path) -> Iterator[tuple[str, list[str], int, set[str]]]:
    """Sends the requests of routes.txt. Yields each with its expected fields, and the status and fields."""
    for row in LAST.rows("routes.txt"):
        request, _, expected = row.partition(" ->")
        method, path, *body = request.split(" ", 2)
        status, answer = api.ask(socket, path, method, body[0].encode() if body else None)
        yield request, expected.split(), status, fields(answer)


def expected_fields(source: str) -> dict[str, list[str]]:
    """The fields that each event of a source has in any group."""
    return {name: keys for stream, name, *keys in map(str.split, LAST.rows("streams.txt")) if stream == source}


def help_words(program: str) -> set[str]:
    """The long flags in a program's help, and the commands of actorctl."""
    text = execute(ACTORD.with_name(program), "--help").stdout
    commands = re.findall(r"^  ([a-z][a-z-]+)", text, re.MULTILINE) if program == "actorctl" else []
    return {*commands, *re.findall(r"--[a-z][a-z-]+", text)}


def metric_names(socket: pathlib.Path) -> set[str]:
    """Each metric as NAME{LABEL,...}, and each type as NAME:TYPE."""
    text = "".join(api.ask(socket, path)[1] for path in ("/metrics", "/metrics/presence"))
    samples = re.findall(r"^(\w+)(\{.*\})? ", text, re.MULTILINE)
    return {name + re.sub(r'="[^"]*"', "", labels) for name, labels in samples} | {
        f"{name}:{kind}" for name, kind in re.findall(r"^# TYPE (\w+) (\w+)", text, re.MULTILINE)}


@case(seconds=3)
def flags(world: World) -> None:
    """Every flag of actord and actor-sim, and every configuration key, is accepted with a value of the release."""
    write_inputs(world)
    run_lines(world, "flags.txt")


@case(seconds=1)
def help_names(_world: World) -> None:
    """Every command and flag that a program's help listed is still there."""
    for program, *expected in map(str.split, LAST.rows("help.txt")):
        LAST.check_present(f"{program} --help", expected, help_words(program))


def run_actorctl_list(world: World, path: pathlib.Path) -> None:
    a, _ = start_agents(world)
    write_inputs(world)
    output = world.dir / "watch.out"
    with output.open("wb") as file, subprocess.Popen([ACTORCTL, "-s", a.socket, "watch"], stdout=file) as watch:
        try:
            # The watch prints only what happens after it has subscribed, and the first command may end the role.
            world.wait("first event from actorctl watch", 5, output.read_bytes)
            run_lines(world, f"actorctl/{path.name}", "-s", a.socket)
            world.wait("unsteady event from actorctl watch", 5, lambda: b"unsteady" in output.read_bytes())
            check(watch.poll() is None, f"actorctl watch has ended with status {watch.returncode}")
        finally:
            watch.terminate()


@case(seconds=14)
def actorctl_commands(world: World) -> None:
    """Every command and flag of actorctl works on a running agent. Each list needs a fresh one."""
    for_each_file(world, "actorctl/*.txt", run_actorctl_list)


@case(seconds=14)
def routes(world: World) -> None:
    """Every route answers with the fields of the release."""
    a, _ = start_agents(world)
    for request, expected, status, found in requests(a.socket):
        check(str(status) in expected[0].split("|"), f"{LAST.version}: {request}: status {status}")
        LAST.check_present(request, expected[1:], found)


def streamed_events(world: World) -> dict[str, list[dict[str, Any]]]:
    """The events of running agents, by their source."""
    a, b = start_agents(world)
    stream = api.Reader(a.socket, world.changed, "/v1/events?group=g&past=1")
    lock = api.Reader(a.socket, world.changed, "/v1/groups/s/lock?name=l&ttl=5&wait=1")
    world.stack.callback(stream.close)
    world.stack.callback(lock.close)
    api.ask(b.socket, "/v1/groups/g/tell", "POST", "hello")
    world.wait("state, told and lock", 10, lambda: {"state", "told"} <= set(stream.kinds()) and "lock" in lock.kinds())
    return {"agent": [event.data for event in list(a.events)],
            "events": [event for _, event in list(stream.events)],
            "lock": [event for _, event in list(lock.events)]}


@case(seconds=14)
def event_streams(world: World) -> None:
    """The events of running agents, printed or streamed over HTTP, have the fields of the release."""
    for source, events in streamed_events(world).items():
        expected = expected_fields(source)
        for event in events:
            LAST.check_present(json.dumps(event), expected.get(event["event"], ()), event)


def served_metrics(world: World) -> set[str]:
    world.start_broker()
    config = world.dir / "a.conf"
    config.write_text(f'group g {{ }}\ngroup s {{ strict = "{world.dir}/s.db" strict-expect = 1 }}\n')
    node = start_agent(world, "a", "-c", str(config), groups=())
    world.wait("two turns, and a strict leader", 20,
               lambda: len(world.events(TURN, group="g")) >= 2 and world.events("steady", group="s"))
    return metric_names(node.socket)


@case(seconds=5)
def metrics(world: World) -> None:
    """Every metric keeps its name, its type and its labels."""
    LAST.check_present("/metrics", LAST.rows("metrics.txt"), served_metrics(world))
