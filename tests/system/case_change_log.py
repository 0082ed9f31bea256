# SPDX-License-Identifier: MIT
"""What the log records at the default level, and the agent as process 1."""
import json
import os
import pathlib
import re
import subprocess

from cases import case
from clock import Skip, check, now, wait_until
from proxy import Proxy
from station_reports import report, start_keeper
from world import DEFAULTS, STEADY, TOLERANT, World


@case(seconds=11, timing=STEADY)
def log_of_failover(world: World) -> None:
    """The survivor logs each change of member and leader once, with the reason."""
    leader = world.node("a")
    world.await_event("steady", 10, node=leader)
    survivor = world.node("b", "--log", "notice")
    quiet = world.node("c", "--log", "warning", "--never")
    world.await_event("steady-ping", 10, node=survivor)
    world.wait("both members", 10, lambda: len(world.events("join", node=survivor)) == 2)
    leader.kill()
    world.await_word(survivor, r"a is no longer the steady leader: connection lost")
    world.await_event("steady", 10, node=survivor)
    world.await_word(survivor, r"b \(this node\) is the steady leader, epoch \d+, after a \(connection lost\)")
    for text in ("member a joined", "a is the steady leader", "member a left: connection lost"):
        check(sum(f"notice: group g: {text}" in line for line in survivor.log) == 1, f"{text}: {survivor.log}")
    check(not quiet.said("notice"), f"--log warning is ignored: {quiet.log}")


@case(seconds=15, timing=STEADY)
def log_of_a_standby_without_its_link(world: World) -> None:
    """A standby that loses its own connection does not claim that the leader has ended."""
    cable = Proxy(world.start_broker().port)
    world.stack.callback(cable.close)
    world.await_event("steady", 10, node=world.node("a"))
    standby = world.node("b", "--log", "notice", url=cable.url)
    world.await_word(standby, "a is the steady leader")
    for pair in list(cable.pairs):
        pair.close()
    world.await_word(standby, "this node is disconnected, and cannot tell who leads")
    world.await_word(standby, r"a is the steady leader, epoch \d+, and a led before the outage")
    check(not standby.said("no longer"), standby.log)


@case(seconds=90, timing=DEFAULTS, slack=0.02)
def log_of_a_group_without_candidates(world: World) -> None:
    """While no member may lead there is no member list. `never` does not warn, and none blames the transport."""
    world.start_broker()
    nodes = [world.node("a", "--profile", "minimal"), world.node("b", "--never"), world.node("c", "--disabled")]
    wait_until(now() + 90)
    check(nodes[1].said("info: .*no member is eligible") and not nodes[1].said("warning: .*eligible"), nodes[1].log)
    check(not any(node.said("check that the transport") for node in nodes), [node.log for node in nodes])


@case(seconds=90, timing=DEFAULTS, slack=0.02)
def log_of_a_group_with_long_names(world: World) -> None:
    """If the names leave no room for a member list, each node warns of that once, and none blames the transport."""
    world.start_broker("allow_anonymous true", "max_packet_size 500")
    nodes = [world.node(letter * 64, "--nodes", "2", "--client-id", letter) for letter in "abcdef"]
    wait_until(now() + 90)
    for node in nodes:
        check(sum("shorten the node names" in line for line in node.log) == 1, node.log)
        check(not node.said("check that the transport"), node.log)


@case(seconds=20, timing=TOLERANT, long_lease=True)
def log_of_a_burst(world: World) -> None:
    """Many joins or leaves share a few lines, which count them all and name those that fit."""
    world.start_broker()
    agent, tap = start_keeper(world, "--log", "notice", "--leave-after", "0"), world.tap("nothing")
    names = [f"pump-station-{number}" for number in range(40)]

    def count(verb: str) -> int:
        found = re.findall(rf"station \S+ {verb}|(\d+) more {verb}: pump", "\n".join(agent.log))
        return sum(int(number or 1) for number in found)

    for name in names:
        report(tap, name)
    world.wait("all joins", 30, lambda: count("joined") == len(names))
    check(agent.said(r"more joined: (pump-station-\d+, )+\.\.\.$"), agent.log)
    for name in names[:13]:
        report(tap, name, gone="left")
    world.wait("all leaves", 30, lambda: count("left") == 13)
    check(agent.said(r"more left: (pump-station-\d+, )+pump-station-\d+$"), agent.log)
    check(sum("pump" in line for line in agent.log) < len(names) and not agent.said("warning"), agent.log)


@case(seconds=4, long_lease=True)
def log_of_repeats(world: World) -> None:
    """A hook that fails again and again is logged three times."""
    runs = world.dir / "runs"
    runs.touch()
    node = world.node("a", *["--on", f"link-up=echo >>{runs}; exit 3"] * 8, "--on", "link-up=exit 4")
    world.await_word(node, "status 4")
    check(runs.read_text() == "\n" * 8 and sum("status 3" in line for line in node.log) == 3, f"{node.log}")


@case(seconds=4, long_lease=True, real_clock="the conductor cannot follow a nested PID namespace")
def orphans_are_reaped(world: World) -> None:
    """As process 1 the agent reaps what its health check leaves behind, and still gets the check's status."""
    unshare = ("unshare", "--pid", "--kill-child", *(("--map-root-user",) if os.geteuid() else ()))
    if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
        raise Skip("no PID namespace can be created")
    runs = world.dir / "runs"
    runs.touch()
    health = {"exec": ["sh", "-c", f"echo >>{runs}; sleep 0.01 &"], "interval": 0.1}
    node = world.node("a", "--health", json.dumps(health), prefix=unshare)

    def children(pid: int | str) -> list[str]:
        return pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()

    world.await_event("tag", 10, node=node)
    world.wait("15 checks", 10, lambda: len(runs.read_text()) >= 15)
    left = children(children(node.process.pid)[0])
    check(len(left) < 6, f"the agent has {len(left)} children")
