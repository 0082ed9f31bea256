# SPDX-License-Identifier: MIT
"""Agents with a declared service, as an operator sets them up."""

import contextlib
import os
import signal
import subprocess
from collections.abc import Iterable

from ctl import ACTORCTL, start_agent
from lan import Lan
from processes import Node, family_of
from world import Timing, World

DEFAULTS = Timing(10.0, 1.5)
MULTICAST = "udp://239.255.77.77:7777?iface=eth0"
# A file HOST.ACTION holds the exit status of that action on that host.
OCF_AGENT = """#!/bin/sh
[ ! -e "$DIR/$HOST.$1" ] || exit "$(cat "$DIR/$HOST.$1")"
case $1 in
start) touch "$DIR/$HOST.runs";;
stop) rm -f "$DIR/$HOST.runs";;
monitor) [ -e "$DIR/$HOST.runs" ] || exit 7;;
esac
"""
DISK = 'ocf disk { agent = "test:Agent" interval = 0.5 }'
COMMAND = 'exec = { "sleep", "7200" }'


def verdict_of(node: Node) -> dict:
    """The last `verdict` event."""
    return next((event.data for event in reversed(node.events) if event.kind == "verdict"), {"causes": []})


def unicast(*peers: str) -> str:
    return "udp://0.0.0.0?" + "&".join(f"peer={peer}" for peer in peers)


def kill_family(server: Node) -> None:
    """Suspends the processes first, so that no survivor starts an action that writes into the directory."""
    for number in (signal.SIGSTOP, signal.SIGKILL):
        for pid in family_of(server.process.pid) if server.process.poll() is None else ():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)


class Site:
    """Agents, each with a configuration file and, on request, `actorctl serve`."""

    def __init__(self, world: World) -> None:
        self.world, self.dir = world, world.dir
        self.agents: dict[str, Node] = {}

    def lan(self, names: str = "ab") -> None:
        lan = Lan(len(names))
        self.world.stack.callback(lan.close)
        self.hosts = dict(zip(names, lan.hosts, strict=True))
        self.world.url = MULTICAST
        self.world.places = {name: host.prefix for name, host in self.hosts.items()}

    def start(self, names: Iterable[str], *options: str, service: str = "", group: str = "g", **how) -> None:
        """Stops an earlier agent of that name."""
        for name in names:
            if name in self.agents and self.agents[name].process.poll() is None:
                self.agents[name].terminate()
                self.agents[name].wait(10)
            file = self.dir / f"{name}.conf"
            file.write_text(f"group {group} {{\nservice {{\n{service}\n}}\n}}\n" if service else "")
            file.chmod(0o644)
            prefix = ("env", f"OCF_ROOT={self.dir}")
            self.agents[name] = start_agent(
                self.world, name, "-c", str(file), *options, groups=(group,), prefix=prefix, **how
            )

    def serve(self, names: Iterable[str]) -> None:
        for name in names:
            directory = self.dir / f"{name}.run"
            directory.mkdir(exist_ok=True)
            command = ["env", f"HOST={name}", f"DIR={self.dir}", f"OCF_ROOT={self.dir}"]
            command += [f"RUNTIME_DIRECTORY={directory}", str(ACTORCTL), "-s", str(self.agents[name].socket)]
            server = self.world.spawn(f"{name}-serve", [*command, "serve", "-c", str(self.dir / f"{name}.conf")])
            self.world.stack.callback(kill_family, server)

    def install_ocf_agent(self) -> None:
        # Another process writes the file: a fork in a concurrent case would make it "busy" for execution.
        path = self.dir / "resource.d/test/Agent"
        subprocess.run(["install", "-D", "/dev/stdin", path], input=OCF_AGENT.encode(), check=True)

    def key(self, digit: str) -> tuple[str, str]:
        path = self.dir / f"{digit}.key"
        if not path.exists():
            path.touch(0o600)
            path.write_text(digit * 64 + "\n")
        return "--key-file", str(path)

    def await_ok(self, names: str, seconds: float = 30) -> None:
        for name in names:
            agent = self.agents[name]
            self.world.wait(f"ok on {name}", seconds, lambda agent=agent: verdict_of(agent).get("state") == "ok")

    def leader(self) -> tuple[str, str]:
        """The leader and the standby of a pair, once both know the service."""
        name = self.world.await_event("steady", 15).node.name
        self.await_ok("ab")
        return name, "ab".replace(name, "")
