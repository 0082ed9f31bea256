# SPDX-License-Identifier: MIT
"""Runs the code blocks of doc/api.md, doc/optional/strict.md and directory.md, with hosts and paths replaced."""

import contextlib
import getpass
import json
import os
import pathlib
import shutil
import signal
import subprocess

import bloc
import manual
from case_directory import look_up
from case_redis import start_redis
from case_strict import await_ready
from cases import case
from clock import Skip, check, deadline
from ctl import ACTORCTL, ask, await_socket, ctl, require_ctl, start_agent
from http_servers import Server
from processes import ACTORD, Node, free_port
from strict_cluster import await_one_cluster, delete_store, roles, status
from world import World

BROKER = "mqtt://broker.example"


def replace(text: str, replacements: dict[str, object]) -> str:
    for example, actual in replacements.items():
        check(example in text, f"{example} is not in the block:\n{text}")
        text = text.replace(example, str(actual))
    return text


def run(world: World, node: Node, script: str) -> str:
    """Runs a script as a user of that agent, and returns its output."""
    path = f"{ACTORCTL.parent}:{os.environ['PATH']}"
    done = subprocess.run(
        ["sh", "-ec", script],
        cwd=world.dir,
        env={**os.environ, "ACTORCTL_SOCKET": str(node.socket), "PATH": path},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=deadline(20),
        check=False,
    )
    check(done.returncode == 0, done)
    return done.stdout


def start_configured(world: World, settings: str, *options: str) -> Node:
    config = world.dir / "a.conf"
    config.write_text(settings)
    command = [str(ACTORD), "-c", str(config), "-n", "a", "-t", world.url, "--listen", f"{world.dir}/a.sock"]
    return world.spawn("a", [*command, "--events", *options])


def start_member(world: World, name: str) -> Node:
    config, socket = world.dir / f"{name}.conf", world.dir / f"{name}.sock"
    paths = {"/var/lib/actord/jobs.db": world.dir / f"{name}.db", "/etc/actord": world.dir, BROKER: world.url}
    config.write_text(replace(manual.block("strict-config"), paths))
    options = ["--config", str(config), "--listen", str(socket), "--strict-listen", "127.0.0.1:0", "--events"]
    node = world.spawn(name, [str(ACTORD), "-n", name, *options])
    node.socket = socket
    await_socket(world, socket)
    return node


@case(seconds=8)
def manual_strict(world: World) -> None:
    """A strict group is set up, used, backed up, lost and restored on another node."""
    require_ctl()
    world.start_broker()
    subprocess.run([ACTORCTL, "keygen", world.dir / "jobs.key"], check=True, capture_output=True)
    nodes = [start_member(world, name) for name in "abc"]
    await_one_cluster(world, nodes)
    printed = run(world, nodes[0], replace(manual.block("strict-calls"), {"backup.sh": "touch locked"}))
    check(printed.startswith("1\n") and '{"on": true}' in printed and (world.dir / "locked").exists(), printed)
    run(world, nodes[0], manual.block("strict-backup"))
    lost = status(nodes[0])["cluster"]
    for node in nodes:
        node.terminate()
        node.wait(10)
        delete_store(world, node.name)

    (world.dir / "state").mkdir()
    first = start_member(world, "b")
    paths = {"/var/lib/actord": world.dir / "state", "-o actord": f"-o {os.getuid()}"}
    run(world, first, replace(manual.block("strict-restore"), paths))
    nodes = [start_member(world, "a"), first, start_member(world, "c")]
    await_one_cluster(world, nodes)
    world.wait("three voters", 10, lambda: roles(first) == [(name, "voter") for name in "abc"])
    check(status(first)["cluster"] != lost, "the restore has kept the lost cluster's id")
    for node in nodes:
        read = ctl(node, "read", "counter/orders", "get")
        check(read.stdout == "1\n", read)


@case(seconds=3)
def manual_api(world: World) -> None:
    """curl reads a group, whose fields are all documented, and calls an object."""
    if shutil.which("curl") is None:
        raise Skip("curl is not installed")
    node = start_agent(world, "gw-03", "--strict", "none", "--strict-expect", "1", groups=["backup"])
    await_ready(world, [node])
    group = json.loads(run(world, node, replace(manual.block("api-group"), {"/run/actord": world.dir})))
    check((group["group"], group["node"]) == ("backup", "gw-03"), group)
    page = (manual.ROOT / "doc/api.md").read_text()
    check(all(f"`{field}`" in page for field in group), f"doc/api.md lacks one of the fields {list(group)}")
    called = json.loads(run(world, node, replace(manual.block("api-call"), {"/run/actord": world.dir})))
    check(called["result"] == "done" and ask(node, "read", "counter/visits", "get")["answer"] == 1, called)


def stop_daemon(pid_file: pathlib.Path) -> None:
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        os.kill(int(pid_file.read_text()), signal.SIGKILL)


@case(seconds=3)
def manual_dnsmasq(world: World) -> None:
    """dnsmasq resolves the name of a member."""
    program = shutil.which("dnsmasq", path=os.environ["PATH"] + ":/usr/sbin")
    if program is None:
        raise Skip("dnsmasq is not installed")
    port, pid_file = free_port(), world.dir / "dnsmasq.pid"
    world.stack.callback(stop_daemon, pid_file)
    server = (
        f"{program} --conf-file=/dev/null --no-resolv --no-hosts --listen-address=127.0.0.1 --bind-interfaces "
        f"--port={port} --pid-file={pid_file} --user={getpass.getuser()}"
    )
    settings, script = (replace(text, {"/var/lib/actord": world.dir}) for text in manual.blocks("directory-dnsmasq"))
    script = replace(script, {"dnsmasq --": f"{server} --", "-o actord": f"-o {getpass.getuser()}"})
    subprocess.run(["sh", "-ec", script], check=True, timeout=deadline(20))
    start_configured(world, settings)
    world.node("gw-03", "--address", "10.1.2.3", groups=["consumers"])

    def is_resolved() -> bool:
        with contextlib.suppress(OSError):
            return look_up(port, "gw-03") == "10.1.2.3"
        return False

    world.wait("address of gw-03", 10, is_resolved)


@case(seconds=2)
def manual_scheduler(world: World) -> None:
    """An agent stores its entry in Redis and reports its address to a producer."""
    redis, producer = start_redis(world), Server(world.changed)
    world.stack.callback(producer.close)
    hosts = {"redis://127.0.0.1": redis.url, "http://producer.example/ip": producer.url, "UUID": "first"}
    start_configured(world, replace(manual.block("directory-scheduler"), hosts), "--address", "10.1.2.3")
    world.wait("entry in Redis", 10, lambda: redis.peers("consumers").get("first", {}).get("ip") == "10.1.2.3")
    world.wait("notification", 10, lambda: producer.told)
    check(producer.told[0][1] == {"uuid": "first", "ip": "10.1.2.3"}, producer.told)


@case(seconds=12)
def manual_bloc(world: World) -> None:
    """A bloc client gets an index."""
    port = free_port()
    start_configured(world, replace(manual.block("directory-bloc"), {"0.0.0.0:8989": f"127.0.0.1:{port}"}))

    def has_index() -> bool:
        with contextlib.suppress(OSError):
            _, response = bloc.ask(port, "GET", "/index", {bloc.HEADER: "client"})
            return response == {"status": "SETTLED", "index": 1, "total": 1}
        return False

    world.wait("index of the client", 20, has_index)
