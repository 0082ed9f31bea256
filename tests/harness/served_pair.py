# SPDX-License-Identifier: MIT
"""Two agents with `actorctl serve`, and the resources of their service."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess

from case_udp import start_lan
from clock import check
from ctl import ACTORCTL, ask, ctl, start_agent
from floating import require_vip
from processes import family_of
from site_of_hosts import verdict_of
from world import World

# Each logs "HOST WHAT NUMBER-OF-FLOATING-ADDRESSES". A file HOST.NAME.ACTION makes that action of the agent fail,
# HOST.NAME.ACTION.hangs makes it wait, and HOST.NAME.lacks stands for a missing program.
NOTE = 'note() { echo "$HOST $1 $(ip -o address | grep -c deprecated)" >>"$DIR/log"; }\n'
AGENT = (
    NOTE
    + """[ "$1" != meta-data ] || exec cat "$OCF_ROOT/meta-data"
state=$DIR/$HOST.$OCF_RESOURCE_INSTANCE
echo "$OCF_RESKEY_CRM_meta_timeout" >"$state.$1.timeout"
[ "$OCF_RESOURCE_PROVIDER:$OCF_RESOURCE_TYPE $OCF_RA_VERSION_MAJOR" = "test:${0##*/} 1" ] || exit 6
[ ! -e "$state.lacks" ] || [ "$1" = monitor ] || exit 5
[ ! -e "$state.$1" ] || exit 1
while [ -e "$state.$1.hangs" ]; do sleep 0.2; done
case $1 in
start) [ -z "$OCF_RESKEY_daemon" ] || { setsid sleep 600 & echo $! >"$state.pid"; }
    touch "$state"; note "start:$OCF_RESOURCE_INSTANCE$OCF_RESKEY_mark";;
stop) rm -f "$state"; note "stop:$OCF_RESOURCE_INSTANCE$OCF_RESKEY_mark";;
monitor) [ -e "$state" ] || exit 7;;
esac"""
)
COMMAND = (
    NOTE
    + """trap 'sleep 0.3; note stop:exec; exit 0' TERM
echo "$$ $ACTOR_EPOCH" >"$DIR/$HOST.pid"
note start:exec
while :; do sleep 600 & wait; done"""
)

ADDRESSES = 'vip = { "10.77.0.99/24", "fd77::99/64" }'


def ocf(name: str, more: str = "") -> str:
    return f'ocf {name} {{ agent = "test:Agent" interval = 0.5 {more} }}'


def send_all(pids: set[int], number: int) -> None:
    for pid in sorted(pids):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def keepers_of(server: int) -> set[int]:
    keepers = set()
    for pid in family_of(server):
        with contextlib.suppress(OSError):
            if pathlib.Path(f"/proc/{pid}/comm").read_text() == "actorctl-keep\n":
                keepers.add(pid)
    return keepers


class Pair:
    """Hosts a and b, each with an agent and `actorctl serve`. The service starts on `first`."""

    def __init__(self, world: World, *lines: str, ocf_root: str = "", has_key: bool = False) -> None:
        require_vip()
        self.head = f'key-file = "{world.dir}/key"' if has_key else ""
        (world.dir / "key").touch(0o600)
        (world.dir / "key").write_text(os.urandom(32).hex())
        self.ocf_root = ocf_root or str(world.dir)
        self.world, self.log = world, world.dir / "log"
        self.hosts = dict(zip("ab", start_lan(world, "ab").hosts, strict=True))
        self.log.touch()
        for path, text in (("resource.d/test/Agent", AGENT), ("command", COMMAND)):
            # Another process writes the file: a fork in a concurrent case would make it "busy" for execution.
            subprocess.run(
                ["install", "-D", "/dev/stdin", world.dir / path], input=f"#!/bin/sh\n{text}\n".encode(), check=True
            )
        (world.dir / "resource.d/test/Filesystem").symlink_to("Agent")
        self.lines = lines or (ADDRESSES, ocf("disk"), ocf("route"), self.command())
        self.agents, self.servers = {}, {}
        for name, host in self.hosts.items():
            host.ip(f"address add fd77::{host.number}/64 dev eth0")
            self.write(name, *self.lines)
            prefix = ("env", f"OCF_ROOT={self.ocf_root}", f"NOTIFY_SOCKET={world.dir}/{name}.notify")
            self.agents[name] = start_agent(world, name, "-c", str(world.dir / f"{name}.conf"), prefix=prefix)
        self.first = world.await_event("steady", 10).node.name
        self.second = "ab".replace(self.first, "")
        for name in (self.first, self.second):
            self.servers[name] = self.serve(name)
            self.await_runners(name, 1)

    def command(self) -> str:
        return f'exec = {{ "{self.world.dir}/command" }}'

    def write(self, name: str, *lines: str) -> None:
        file = self.world.dir / f"{name}.conf"
        file.write_text("\n".join((self.head, "group g {", "service {", *lines, "}", "}")).replace("HOSTNAME", name))
        file.chmod(0o644)

    def serve(self, name: str) -> subprocess.Popen:
        directory = str(self.world.dir)
        variables = {"HOST": name, "DIR": directory, "OCF_ROOT": self.ocf_root, "RUNTIME_DIRECTORY": directory}
        variables["PATH"] = os.environ["PATH"] + ":/usr/sbin"
        command = [*self.hosts[name].prefix, "unshare", "--mount", ACTORCTL, "-s", self.agents[name].socket]
        command += ["serve", "-c", f"{directory}/{name}.conf"]
        with open(self.world.dir / f"{name}.err", "ab") as errors:
            server = subprocess.Popen(command, env={**os.environ, **variables}, stdout=errors, stderr=errors)
        self.world.stack.callback(self.remove, name, server)
        return server

    def remove(self, name: str, server: subprocess.Popen) -> None:
        """Suspends all processes first. Otherwise the survivors start actions that write into the directory."""
        suspended: set[int] = set()
        while server.poll() is None and (found := set(family_of(server.pid)) - suspended):
            send_all(found, signal.SIGSTOP)
            suspended |= found
        send_all(suspended, signal.SIGKILL)
        server.wait()
        self.world.trace.append(f"actorctl serve on {name}:\n{self.errors(name)}")

    def errors(self, name: str) -> str:
        return (self.world.dir / f"{name}.err").read_text()

    def await_runners(self, name: str, count: int) -> None:
        self.world.wait(
            f"{count} runners", 10, lambda: ask(self.agents[name], "status")["groups"][0]["runners"] == count
        )

    def await_log(self, *parts: tuple[str, list[str], int], seconds: float = 10) -> None:
        """Each part is a host, its actions, and the addresses that it has meanwhile. Clears the log."""
        wanted = [f"{name} {action} {count}" for name, actions, count in parts for action in actions]
        self.world.wait(f"{wanted}", seconds, lambda: self.log.read_text().count("\n") >= len(wanted))
        check(self.log.read_text().splitlines() == wanted, f"{self.log.read_text().splitlines()} is not {wanted}")
        self.log.write_text("")

    def addresses(self, name: str) -> int:
        return self.hosts[name].run("ip", "-o", "address").count("deprecated")

    def hand_over(self) -> None:
        leader = self.agents[self.first]
        self.world.wait(
            "a hand-over", 10, lambda: "no waiting" not in ctl(leader, "handover", "--steady", self.second).stderr
        )

    def await_cause(self, name: str, code: str, words: str, seconds: float = 10) -> None:
        def has_cause() -> bool:
            causes = verdict_of(self.agents[name]).get("causes", [])
            return any(cause["code"] == code and re.search(words, cause["sentence"]) for cause in causes)

        self.world.wait(f"{code} with `{words}` on {name}", seconds, has_cause)

    def await_ok(self, seconds: float = 10) -> None:
        agents = self.agents.values()
        self.world.wait("ok", seconds, lambda: all(verdict_of(agent).get("state") == "ok" for agent in agents))

    def pid(self, name: str) -> int:
        return int((self.world.dir / f"{name}.pid").read_text().split()[0])
