# SPDX-License-Identifier: MIT
"""An agent whose settings all come from a file that a case rewrites."""

import json
import subprocess
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import api
from clock import check, now
from ctl import await_socket, ctl, require_ctl
from processes import ACTORD
from world import World

Settings = Mapping[str, str]  # by the name of the option: its value as a file has it
KEYS = {"name": "node", "health": "check"}
ORDERLY = ("stop", "disabled", "handover")


def quoted(*values: object) -> str:
    """One string, or a list of several."""
    words = ", ".join(json.dumps(str(value)) for value in values)
    return words if len(values) == 1 else f"{{{words}}}"


def shell(command: str, more: str = "") -> str:
    """The section of a hook or a check."""
    return f"{{ exec = {quoted('/bin/sh', '-c', command)} {more} }}"


def line_of(name: str, value: str) -> str:
    if name in ("ca", "cert", "key"):
        return f"tls {{ {name} = {value} }}"
    if name == "group":
        return f"group {value} {{ }}"
    return f"{KEYS.get(name, name)} {'' if name in ('on', 'health', 'watch') else '= '}{value}"


class Agent:
    """A member of the group g. The lease is the longest, so that a busy machine does not end it."""

    def __init__(self, world: World, settings: Settings, name: str = "a", prefix: Sequence[str] = ()) -> None:
        require_ctl()
        self.world, self.file, self.socket = world, world.dir / f"{name}.conf", world.dir / f"{name}.sock"
        self.base = {
            "name": name,
            "transport": quoted(world.url),
            "listen": quoted(self.socket),
            "events": "true",
            "cycle": "1",
            "gap": "0.15",
            "lease": "longest",
            **settings,
        }
        self.write({})
        self.node = world.spawn(name, [*prefix, str(ACTORD), "-c", str(self.file)])
        self.node.socket = self.socket
        await_socket(world, self.socket)
        self.group()  # the first response comes when all listeners are open

    def write(self, changes: Settings) -> dict[str, int]:
        """Replaces the file in one step; an empty value leaves a setting out. Returns the line numbers."""
        settings = {name: value for name, value in {**self.base, **changes}.items() if value}
        lines = ["group g { }", *(line_of(name, value) for name, value in settings.items()), ""]
        draft = self.file.with_suffix(".new")
        draft.write_text("\n".join(lines))
        draft.replace(self.file)
        return {name: number for number, name in enumerate(settings, 2)}

    def ctl(self, *words: str) -> "subprocess.CompletedProcess[str]":
        return ctl(self.node, *words)

    def reload(self, changes: Settings, result: str = "applied", left: Sequence[str] = ()) -> dict[str, Any]:
        """Checks the result, and returns when the agent responds with the settings that are in force."""
        self.write(changes)
        done = self.ctl("--json", "reload")
        check(done.returncode == (result == "refused"), f"{changes}: {done}")
        report: dict[str, Any] = json.loads(done.stdout)
        check((report["result"], report["left"]) == (result, list(left)), f"{changes}: {report}")
        if result == "restarting":
            self.await_restart()
        return report

    def await_restart(self) -> None:
        """Only the new program can apply a reload."""
        self.world.wait("end of the restart", 10, lambda: self.ctl("reload").returncode == 0)

    def stop(self) -> None:
        """In order, so that a sanitizer reports leaks."""
        self.node.terminate()
        check(self.node.wait(10) == 0, f"the agent has ended with status {self.node.process.returncode}")

    def group(self, name: str = "g") -> dict[str, Any]:
        status, group = api.ask(self.socket, f"/v1/groups/{name}")
        check(status == 200, f"group {name}: {status} {group}")
        return dict(group)

    def await_group(self, what: str, holds: Callable[[dict[str, Any]], Any]) -> None:
        self.world.wait(what, 10, lambda: holds(self.group()))

    def await_lead(self) -> float:
        """Returns a time at which it led."""
        self.world.wait("steady role", 10, lambda: api.ask(self.socket, "/steady?group=g")[0] == 200)
        return now()

    def check_leads(self, since: float, epoch: int) -> None:
        """A role that ends in order is a failure; a lease may also end on a machine that stalls."""
        group = self.group()
        is_kept = group["steady_until"] is not None and group["epoch"] == epoch
        if not is_kept and self.base["events"] == "true":
            end = self.world.await_event("unsteady", 5, after=since, node=self.node)
            check(end["reason"] not in ORDERLY, f"the role was given up: {end.data}")
        self.world.check_unless_stalled(is_kept, f"the role of epoch {epoch} has ended: {group}")
