# SPDX-License-Identifier: MIT
"""Runs the code blocks of doc/roles.md, election.md, services.md, transports.md and security.md.

tests/install/systemd and tests/install/package run the blocks that need systemd or a fresh system."""

import os
import pathlib
import sqlite3
import subprocess
import uuid
from contextlib import closing

import api
import manual
from cases import case
from clock import check, deadline, now
from ctl import ACTORCTL, await_socket, require_ctl
from processes import ACTORD, Node, copy_program, free_port
from world import STEADY, World


class Host:
    """A directory that stands in for /etc/actord and /usr/local/bin."""

    def __init__(self, world: World, name: str, places: dict[str, str] | None = None) -> None:
        require_ctl()
        self.world, self.name, self.directory = world, name, world.dir / name
        self.directory.mkdir()
        self.config = self.directory / "actord.conf"
        self.places = {"/etc/actord": str(self.directory), "/usr/local/bin": str(self.directory), **(places or {})}
        self.socket = self.directory / "agent.sock"
        path = f"{self.directory}:{ACTORCTL.parent}:{os.environ['PATH']}"
        self.prefix = ["env", f"PATH={path}", f"ACTORCTL_SOCKET={self.socket}"]
        options = " ".join(("--events", f"--listen {self.socket}", *world.timing.options, *world.lease_options))
        self.install("actord", f'exec {ACTORD} -n {name} -c {self.config} {options} "$@"')
        self.config.write_text("")

    def install(self, name: str, script: str) -> None:
        source = self.directory / f"{name}.sh"
        source.write_text(f"#!/bin/sh\n{script}\n")
        source.chmod(0o755)
        copy_program(source, self.directory / name)

    def adapt(self, block: str) -> str:
        for example, actual in self.places.items():
            block = block.replace(example, actual)
        return block

    def attempt(self, block: str) -> subprocess.CompletedProcess[str]:
        command = [*self.prefix, "sh", "-ec", self.adapt(block)]
        return subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=deadline(20), check=False
        )

    def run(self, block: str) -> str:
        done = self.attempt(block)
        check(done.returncode == 0, f"on {self.name}: {done}")
        return done.stdout + done.stderr

    def start(self, block: str) -> Node:
        return self.world.spawn(self.name, [*self.prefix, "sh", "-c", f"exec {self.adapt(block)}"])

    def start_agent(self, block: str = "actord") -> None:
        self.agent = self.start(block)
        await_socket(self.world, self.socket)
        self.stream = api.Reader(self.socket, self.world.changed)

    def has_received(self, value: str) -> bool:
        return any(event.get("data") == value for _, event in list(self.stream.events))


def await_leader(world: World, hosts: list[Host], group: str) -> Host:
    def find() -> Host | None:
        return next((host for host in hosts if world.events("steady", node=host.agent, group=group)), None)

    return world.wait(f"leader of {group}", 15, find)


def check_delivery(world: World, sender: Host, hosts: list[Host]) -> None:
    """Repeats a message until all other hosts have it, since a host may still be joining."""
    value = f"message-{uuid.uuid4()}"

    def has_arrived() -> bool:
        sender.attempt(f"actorctl tell '\"{value}\"'")
        return all(host.has_received(value) for host in hosts if host is not sender)

    world.wait(f"delivery of a message from {sender.name}", 15, has_arrived)


def copy_key(name: str, hosts: list[Host]) -> None:
    for host in hosts[1:]:
        host.run(f"cp -p {hosts[0].directory / name} /etc/actord")


def await_lines(world: World, log: pathlib.Path, count: int) -> list[str]:
    world.wait(f"{count} lines in {log.name}", 15, lambda: log.exists() and log.read_text().count("\n") >= count)
    return log.read_text().splitlines()


@case(seconds=1)
def manual_epoch_fence(world: World) -> None:
    """The SQL statement admits the highest epoch, and rejects a former leader's."""
    del world
    with closing(sqlite3.connect(":memory:")) as database:
        database.execute("CREATE TABLE leader_fence AS SELECT 'gateway' AS service, 0 AS epoch")
        matched = [database.execute(manual.block("epoch-fence"), {"epoch": epoch}).rowcount for epoch in (5, 5, 7, 5)]
    check(matched == [1, 1, 1, 0], matched)


@case(seconds=9, timing=STEADY)
def manual_run_and_cron(world: World) -> None:
    """The cron job runs only on the leader, and a command stops before it starts on the successor."""
    log = world.dir / "gateway.log"
    hosts = [Host(world, name) for name in "ab"]
    for host in hosts:
        host.config.write_text(f'transport = "{world.url}"\nprofile = minimal\n{manual.block("election-groups")}')
        host.install("actorctl", f'exec {ACTORCTL} "$@"')
        host.install("backup", "echo saved")
        host.install("curl", "exit 0")  # manual_cron_line_reports has a monitor
        stop = f"echo stop {host.name} >>{log}; exit"
        host.install("gateway", f"trap '{stop}' TERM; echo start {host.name} >>{log}; sleep 60 & wait")
        host.start_agent()
        world.await_event("link-up", 5, node=host.agent)
    leader = hosts[0]  # the first run elects its host
    path, _, command = manual.cron_job("service-cron")
    for host in hosts:
        done = host.attempt(f"PATH={path}; {command}")
        check((done.returncode, done.stdout + done.stderr) == ((0, "saved\n") if host is leader else (75, "")), done)

    old, new = hosts  # the group gateway has no leader until a host has the job
    old.start(manual.block("service-run"))
    await_lines(world, log, 1)
    new.start(manual.block("service-run"))
    old.agent.terminate()
    lines = await_lines(world, log, 3)
    check(lines == [f"start {old.name}", f"stop {old.name}", f"start {new.name}"], lines)


@case(seconds=9, timing=STEADY)
def manual_hooks(world: World) -> None:
    """The hooks start the service on the leader, and stop it before the successor starts."""
    log = world.dir / "gateway.log"
    broker = world.start_broker()
    hosts = [Host(world, name) for name in "ab"]
    for host in hosts:
        # An idempotent service: it logs only the changes of its state.
        start = f"mkdir {host.directory}/running && echo start {host.name} >>{log}"
        stop = f"rmdir {host.directory}/running && echo stop {host.name} >>{log}"
        host.install("gateway", f"case $1 in start) {start};; stop) {stop};; esac; exit 0")
        host.config.write_text(host.adapt(manual.block("service-hooks")))
        host.start_agent(f"actord -t {broker.url}")
    old = await_leader(world, hosts, "gateway")
    (new,) = set(hosts) - {old}
    await_lines(world, log, 1)
    old.agent.terminate()
    lines = await_lines(world, log, 3)
    check(lines == [f"start {old.name}", f"stop {old.name}", f"start {new.name}"], lines)


@case(seconds=3)
def manual_lock(world: World) -> None:
    """The command runs with the lock held, and gets a growing token."""
    host = Host(world, "a")
    host.install("migrate", "! actorctl lock migrate -- true 2>/dev/null && echo $ACTOR_TERM")
    host.start_agent(f"actord -g jobs -t {world.url} --strict none --strict-expect 1")
    command = "actorctl -g jobs lock --wait --timeout 60 migrate -- /usr/local/bin/migrate"
    first, second = (int(host.run(command)) for _ in range(2))
    check(first < second, f"the tokens are {first} and {second}")


def start_pair(world: World, config: str, places: dict[str, str]) -> list[Host]:
    """Two agents with that configuration, as web1 and web2 on loopback ports."""
    world.overlap_allowed = float("inf")  # over UDP, an agent leads alone until it has met the other
    addresses = {name: f"127.0.0.1:{free_port()}" for name in ("web1", "web2")}
    peers = {f"peer={name}": f"peer={address}" for name, address in addresses.items()}
    hosts = [Host(world, name, {"0.0.0.0:7777": own, **peers, **places}) for name, own in addresses.items()]
    hosts[0].run(manual.block("key-create"))
    copy_key("group.key", hosts)
    for host in hosts:
        host.config.write_text(host.adapt(config))
        host.start_agent()
    for host in hosts:
        check_delivery(world, host, hosts)
    return hosts


@case(seconds=2, long_lease=True)
def manual_unicast(world: World) -> None:
    """Two agents with the same peer list reach each other."""
    start_pair(world, manual.block("transport-unicast"), {})


@case(seconds=2, long_lease=True)
def manual_unicast_on_one_host(world: World) -> None:
    """Two agents with one port on two loopback addresses reach each other."""
    world.overlap_allowed = float("inf")  # over UDP, an agent leads alone until it has met the other
    port = str(free_port())
    hosts = [Host(world, name, {"7777": port, f" -n {name}": ""}) for name in ("one", "two")]
    for host, line in zip(hosts, manual.block("transport-loopback").splitlines(), strict=True):
        host.start_agent(line.removesuffix("&"))
    for host in hosts:
        check_delivery(world, host, hosts)


@case(seconds=2, long_lease=True)
def manual_links(world: World) -> None:
    """Two agents use both links, and still reach each other when the broker is dead."""
    broker = world.start_broker()
    hosts = start_pair(world, manual.block("transport-links"), {"mqtt://broker.example": broker.url})
    world.wait("both agents at the broker", 10, lambda: all(broker.connections(host.name) for host in hosts))
    broker.kill()
    for host in hosts:
        check_delivery(world, host, hosts)


@case(seconds=10, timing=STEADY)
def manual_key_rotation(world: World) -> None:
    """All agents reach each other after every command of a rotation, the leader stays, and only the new key remains."""
    hosts = [Host(world, name, {"chown actord": f"chown {os.geteuid()}"}) for name in "abc"]
    hosts[0].run(manual.block("key-create"))
    copy_key("group.key", hosts)
    for host in hosts:
        host.config.write_text(f'transport = "{world.url}"\ngroup web {{ }}\n')
        host.run(manual.block("key-install"))
        host.start_agent()
    await_leader(world, hosts, "web")
    begin = now()
    hosts[0].run(manual.block("key-new"))
    new_key = (hosts[0].directory / "new.key").read_text()
    copy_key("new.key", hosts)
    for step in manual.blocks("key-rotate"):
        for host in hosts:
            printed = host.run(step)
            check("the new settings are in force" in printed, printed)
            for sender in hosts:
                check_delivery(world, sender, hosts)
    ended = world.events(("unsteady", "leave"), after=begin)
    world.check_unless_stalled(not ended, f"the rotation has disturbed the group: {[event.data for event in ended]}")
    for host in hosts:
        (key,) = host.directory.glob("*.key")
        check(key.read_text() == new_key and key.stat().st_mode & 0o777 == 0o600, f"{key} is not the private new key")

    newcomer = Host(world, "d")
    newcomer.config.write_text(hosts[0].config.read_text())
    newcomer.start_agent()
    check_delivery(world, hosts[0], [*hosts, newcomer])
