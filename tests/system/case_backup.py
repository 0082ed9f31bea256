# SPDX-License-Identifier: MIT
"""actorctl strict backup: the caller writes the file."""

import contextlib
import http.server
import json
import os
import pathlib
import sqlite3
import subprocess
import threading
from collections.abc import Callable

import api
from cases import case
from clock import Skip, check, deadline
from ctl import ACTORCTL, NOBODY, ctl, require_ctl, start_agent
from processes import Node, copy_program
from world import World

PART_BYTES = 256 * 1024


def start_member(world: World, name: str = "a") -> Node:
    node = start_agent(world, name, "--strict", str(world.dir / f"{name}.db"), "--strict-expect", "1")
    world.await_event("strict-ready", 15, node=node)
    return node


def post(node: Node, **body: object) -> tuple[int, dict]:
    group = api.ask(node.socket, "/v1/groups")[1]["groups"][0]["group"]
    return api.ask(node.socket, f"/v1/groups/{group}/strict", "POST", body)


def is_intact(path: pathlib.Path) -> bool:
    with contextlib.closing(sqlite3.connect(f"file:{path}?immutable=1", uri=True)) as database:
        return path.stat().st_size > 0 and database.execute("PRAGMA integrity_check").fetchall() == [("ok",)]


def back_up_from_mock(world: World, respond: Callable[[dict], tuple[int, object]]) -> subprocess.CompletedProcess:
    """Runs a backup to copy.db against a server that answers each request with `respond`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            status, body = respond(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

        def log_message(self, *_: object) -> None:
            pass

    require_ctl()
    server = world.stack.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Handler))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    world.stack.callback(server.shutdown)
    command = [ACTORCTL, "-s", f"127.0.0.1:{server.server_port}", "-g", "g", "strict", "backup", "copy.db"]
    return subprocess.run(command, cwd=world.dir, capture_output=True, text=True, timeout=deadline(10), check=False)


@case(seconds=5)
def backup_is_the_callers(world: World) -> None:
    """A store of several parts arrives in the caller's directory, private and whole, and can be restored."""
    node, home, value = start_member(world), world.dir / "home", "x" * 30000
    home.mkdir()
    for key in range(20):
        check(ctl(node, "call", "dict/d", "set", f"k{key}", f"{value}{key}").returncode == 0, "a call fails")
    (world.dir / "a.db-export").mkdir()
    (world.dir / "a.db-export" / "copy").write_text("left by a crash")
    done, copy = ctl(node, "--json", "strict", "backup", "copy.db", cwd=home, umask=0), home / "copy.db"
    check(done.returncode == 0 and json.loads(done.stdout)["result"] == "done" and not done.stderr, f"{done}")
    check(copy.stat().st_mode & 0o777 == 0o600, "others may read the backup")
    check(copy.stat().st_size > 2 * PART_BYTES and is_intact(copy), "the backup is incomplete")
    check(not list(world.dir.glob("a.db-export*")), "the agent has kept its copy")
    before = copy.read_bytes()
    again = ctl(node, "strict", "backup", str(copy))
    check(again.returncode == 1 and "File exists" in again.stderr and copy.read_bytes() == before, f"{again}")
    check(list(home.iterdir()) == [copy], "a temporary file is left")
    node.kill()
    fresh = start_agent(world, "b", "--strict", str(world.dir / "b.db"))
    world.await_event("link-up", 10, node=fresh)
    missing = ctl(fresh, "strict", "restore", str(home / "missing.db"))
    check(missing.returncode == 1 and "No such file" in missing.stderr, f"{missing}")
    check(ctl(fresh, "strict", "restore", str(copy)).returncode == 0, "the restore fails")
    world.wait("the restored value", 15, lambda: ctl(fresh, "read", "dict/d", "get", "k19").stdout == f'"{value}19"\n')


@case(seconds=2)
def backup_routes(world: World) -> None:
    """The action `backup` writes a file. A download needs the current export, and an offset within it."""
    node = start_member(world)
    check(post(node, do="backup", what=str(world.dir / "old.db"))[1]["result"] == "done", "the backup fails")
    check(is_intact(world.dir / "old.db"), "the backup is incomplete")
    check(post(node, do="download")[0] == 409, "a download without an export is accepted")
    replaced, current = (post(node, do="export")[1]["answer"] for _ in range(2))
    check(post(node, do="download", what=replaced["id"])[0] == 409, "a replaced export is served")
    for offset in (-1, current["bytes"]):
        check(post(node, do="download", what=current["id"], offset=offset)[0] == 400, f"offset {offset} is accepted")


@case(seconds=2)
def backup_needs_a_store(world: World) -> None:
    """A member without a store refuses, and no file is left."""
    node = start_agent(world, "a", "--strict", "none", "--strict-expect", "1")
    world.await_event("strict-ready", 15)
    done = ctl(node, "strict", "backup", str(world.dir / "copy.db"))
    check(done.returncode == 1 and "no store" in done.stderr and not list(world.dir.glob("copy.db*")), f"{done}")


@case(seconds=2)
def backup_into_the_agents_directory(world: World) -> None:
    """The agent writes the file where only the agent may."""
    if os.geteuid() != 0:
        raise Skip("another user needs root")
    node, program = start_member(world), copy_program(ACTORCTL, world.dir / "ctl")
    world.dir.chmod(0o755)
    node.socket.chmod(0o666)
    command = [program, "-s", node.socket, "strict", "backup", world.dir / "copy.db"]
    done = subprocess.run(command, user=NOBODY, capture_output=True, text=True, timeout=deadline(10), check=False)
    check(done.returncode == 0 and "the agent writes" in done.stderr and is_intact(world.dir / "copy.db"), f"{done}")


@case(seconds=1)
def refused_export_is_reported(world: World) -> None:
    """If the agent refuses the export, actorctl prints its error and leaves no file."""
    done = back_up_from_mock(world, lambda _: (400, {"error": "not today"}))
    check(done.returncode == 1 and "not today" in done.stderr and not list(world.dir.glob("copy.db*")), f"{done}")


@case(seconds=1)
def backup_is_whole_or_absent(world: World) -> None:
    """A download that fails after its first part leaves no file."""

    def respond(request: dict) -> tuple[int, object]:
        if request["do"] == "export":
            return 200, {"result": "done", "answer": {"id": 1, "bytes": 100}}
        return (200, "a part") if request["offset"] == 0 else (409, {"error": "no such export"})

    done = back_up_from_mock(world, respond)
    check(done.returncode == 1 and "no such export" in done.stderr and not list(world.dir.glob("copy.db*")), f"{done}")
