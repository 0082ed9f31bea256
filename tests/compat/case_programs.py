# SPDX-License-Identifier: MIT
"""Command lines, configuration files and HTTP clients of 0.2.0 work with the programs of this build."""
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
from release import RELEASE, check_present, execute, fields, rows
from world import World


def write_inputs(world: World) -> None:
    """The files that the command lines and configuration files name."""
    for name, text in (("secret", "0123456789abcdef0123"), ("key", "6b" * 32), ("empty.conf", "")):
        (world.dir / name).write_text(text + "\n")
        (world.dir / name).chmod(0o600)
    made = execute("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=a", "-keyout", "tls.key",
                   "-out", "tls.pem", cwd=world.dir)
    check(made.returncode == 0, made.stderr)
    shutil.copy(RELEASE / "all-keys.conf", world.dir)
    shutil.copy(min((ROOT / "tests/sim/scenarios").glob("*.scenario")), world.dir / "a.scenario")


def run_lines(world: World, name: str, *options: Any) -> None:
    """Runs the command lines of a list in the case's directory. A line may start with its expected status."""
    wrong = []
    for row in rows(name):
        words = shlex.split(row.replace("$DIR", str(world.dir)))
        status = int(words.pop(0)) if words[0].isdigit() else 0
        done = execute(ACTORD.with_name(words[0]), *options, *words[1:], cwd=world.dir)
        if done.returncode != status:
            wrong.append(f"{row}: status {done.returncode}: {done.stderr.strip()}")
    check(not wrong, "\n".join(wrong))


def start_agents(world: World) -> tuple[Node, Node]:
    """a and b share the group g, in which a is the steady leader; a alone is the strict group s."""
    config = world.dir / "a.conf"
    config.write_text(f'group g {{ prefer = 100 }}\ngroup s {{ strict = "{world.dir}/s.db" strict-expect = 1 }}\n')
    a = start_agent(world, "a", "-c", str(config), groups=())
    b = start_agent(world, "b", "--never")
    world.wait("steady leader of both groups", 20, lambda: all(world.events("steady", 0, a, name) for name in "gs"))
    world.wait("index of both nodes", 20, lambda: api.ask(a.socket, "/v1/groups/g")[1]["total"] == 2)
    return a, b


def requests(socket: pathlib.Path) -> Iterator[tuple[str, list[str], int, set[str]]]:
    """Sends the requests of routes.txt. Yields each with its expected fields, and the status and fields."""
    for row in rows("routes.txt"):
        request, _, expected = row.partition(" ->")
        method, path, *body = request.split(" ", 2)
        status, answer = api.ask(socket, path, method, body[0].encode() if body else None)
        yield request, expected.split(), status, fields(answer)


def metric_names(socket: pathlib.Path) -> set[str]:
    """Each metric as NAME{LABEL,...}, and each type as NAME:TYPE."""
    text = api.ask(socket, "/metrics")[1]
    samples = re.findall(r"^(\w+)(\{.*\})? ", text, re.MULTILINE)
    return {name + re.sub(r'="[^"]*"', "", labels) for name, labels in samples} | {
        f"{name}:{kind}" for name, kind in re.findall(r"^# TYPE (\w+) (\w+)", text, re.MULTILINE)}


@case(seconds=3)
def flags(world: World) -> None:
    """Every flag of actord and actor-sim, and every configuration key, is accepted with a value of 0.2.0."""
    write_inputs(world)
    run_lines(world, "flags.txt")


@case(seconds=8, long_lease=True)
def actorctl_commands(world: World) -> None:
    """Every command and flag of actorctl works on a running agent."""
    a, _ = start_agents(world)
    write_inputs(world)
    with subprocess.Popen([ACTORCTL, "-s", a.socket, "watch"], stdout=subprocess.PIPE) as watch:
        try:
            run_lines(world, "actorctl.txt", "-s", a.socket)
            check(watch.poll() is None, f"actorctl watch has ended with status {watch.returncode}")
        finally:
            watch.terminate()
        check(b"unsteady" in watch.stdout.read(), "actorctl watch has printed no unsteady event")


@case(seconds=8, long_lease=True)
def routes(world: World) -> None:
    """Every route answers with the fields of 0.2.0."""
    a, _ = start_agents(world)
    for request, expected, status, found in requests(a.socket):
        check(str(status) in expected[0].split("|"), f"{request}: status {status}")
        check_present(request, expected[1:], found)


@case(seconds=8, long_lease=True)
def event_streams(world: World) -> None:
    """The events of running agents, printed or streamed over HTTP, have the fields of 0.2.0."""
    a, b = start_agents(world)
    expected = {name: [key.split(":")[0] for key in keys if not key.startswith("term:")]
                for name, *keys in map(str.split, rows("events.txt"))}
    expected |= {"state": ["event", "groups"], "told": "event group node time mono member data".split()}
    stream = api.Reader(a.socket, world.changed, "/v1/events?group=g&past=1")
    lock = api.Reader(a.socket, world.changed, "/v1/groups/s/lock?name=l&ttl=5&wait=1")
    world.stack.callback(stream.close)
    world.stack.callback(lock.close)
    api.ask(b.socket, "/v1/groups/g/tell", "POST", "hello")
    world.wait("state, told and lock", 10, lambda: {"state", "told"} <= set(stream.kinds()) and "lock" in lock.kinds())
    check_present("the lock stream", ["until", "token"], lock.events[lock.kinds().index("lock")][1])
    for event in [*(event for _, event in list(stream.events)), *(event.data for event in list(a.events))]:
        check_present(json.dumps(event), expected.get(event["event"], ()), event)


@case(seconds=5)
def metrics(world: World) -> None:
    """Every metric keeps its name, its type and its labels."""
    world.start_broker()
    node = start_agent(world, "a")
    world.await_turns(2)
    check_present("/metrics", rows("metrics.txt"), metric_names(node.socket))
