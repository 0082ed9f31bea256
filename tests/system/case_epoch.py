# SPDX-License-Identifier: MIT
"""The lease as an operator sees it: settings, printed bounds, the epoch, and handover --steady."""

import json
import pathlib
import re
import signal
import time

from cases import case
from clock import check, deadline, now
from ctl import ask, ctl, start_agent
from processes import Node
from world import STEADY, Timing, World

HIGH = 2**52  # an epoch far above the wall clock in microseconds


def printed(world: World, *options: str) -> dict[str, float]:
    """The figures of actord --check, by label."""
    done = world.run("--check", *options)
    check(done.returncode == 0, f"{options}: {done.stderr}")
    pairs = re.findall(r"(cycle|gap|lease) ([\d.]+) s", done.stdout.splitlines()[0])
    pairs += re.findall(r"failover, ([a-z ]+): at most ([\d.]+) s", done.stdout)
    return {label: float(number) for label, number in pairs}


@case(seconds=1)
def lease_settings(world: World) -> None:
    """Profiles supply defaults, and no report of a death shortens the bound for a killed process."""
    udp, mqtt = ("-t", "udp://239.255.77.77"), ("-t", "mqtt://127.0.0.1")
    config = world.dir / "lan.conf"
    config.write_text("profile = lan\nlease = 0.5\n")
    for options, expected in (
        ((), {"lease": 3}),
        (("--profile", "lan", *udp), {"cycle": 5, "gap": 0.12, "lease": 0.24}),
        (("--profile", "lan", *mqtt), {"gap": 0.3}),
        (("--gap", "0.2", "--profile", "lan"), {"cycle": 5, "gap": 0.2}),
        (("--profile", "metered"), {"lease": 23}),
        (("--lease", "7", "--profile", "metered"), {"lease": 7}),
        (("-c", str(config)), {"cycle": 5, "lease": 0.5}),
    ):
        found = printed(world, *options)
        check(expected.items() <= found.items(), f"{options}: {found}")
    for wrong in ("2.9", "23.1", "0", "-1", "soon"):
        done = world.run("--check", "--lease", wrong)
        check(done.returncode == 2 and "3 to 23 s" in done.stderr, f"--lease {wrong}: {done.stderr}")
    for options in (mqtt, udp, ("--takeover", "slot")):
        found = printed(world, *options)
        check(found["orderly stop"] < found["host silent"], f"{options}: {found}")
        check(found["process killed"] == found["host silent"], f"{options}: {found}")


def await_leader(world: World, nodes: list[Node]) -> Node:
    for node in nodes:
        world.wait("a settled group", 20, lambda n=node: ask(n, "status")["groups"][0]["total"] == len(nodes))
    world.await_event("steady", 10)
    return world.events("steady")[-1].node


def hand_over(node: Node, *target: str) -> dict:
    """The group after the hand-over. The leader keeps its role unless the successor confirms in two gaps (L5)."""
    done = ctl(node, "--json", "handover", "--steady", *target)
    check(done.returncode == 0, f"{done}")
    return json.loads(done.stdout)


@case(seconds=15, timing=STEADY)
def steady_handover(world: World) -> None:
    """The command returns when the role has moved, and refuses what cannot be done."""
    world.start_broker()
    nodes = [start_agent(world, name) for name in "abc"]
    leader = await_leader(world, nodes)
    target = next(node for node in reversed(nodes) if node is not leader)
    for node, name, words in ((target, leader.name, "not the steady leader"), (leader, "nobody", "cannot take")):
        done = ctl(node, "handover", "--steady", name)
        check(done.returncode == 1 and words in done.stderr, f"{name}: {done}")
    before = ask(leader, "status")["groups"][0]["epoch"]
    moved = hand_over(leader, target.name)
    check(moved["steady"] == target.name and moved["epoch"] > before, f"after epoch {before}: {moved}")
    check(ctl(target, "is-leader").returncode == 0, "the target does not lead")
    moved = hand_over(target)
    check(moved["steady"] not in (None, target.name), f"without a name: {moved}")


@case(seconds=15, timing=Timing(4.0, 0.75))
def epoch_reported_and_stored(world: World) -> None:
    """Hooks run once for each epoch, and a restart keeps the epoch."""
    world.start_broker()
    tap = world.tap("actor/g/steady")
    told, stored = world.dir / "told", world.dir / "g+a.epoch"
    told.touch()
    script = world.dir / "hook"
    script.write_text(f'#!/bin/sh\n[ "$ACTOR_REASON" = reassert ] || echo "$ACTOR_EPOCH" >>{told}\n')
    script.chmod(0o755)
    how = {"prefix": ("env", f"STATE_DIRECTORY={world.dir}")}
    node = start_agent(world, "a", "--on", f"steady={script}", **how)
    first = world.await_event("steady", 10)["epoch"]
    world.wait("12 heartbeats", 20, lambda: len(world.events("steady")) >= 12)
    world.check_unless_stalled(not world.events("unsteady"), "the lease has lapsed, so there is more than one epoch")

    for wrong in ("1.5", "-1", str(2**53)):
        check(ctl(node, "epoch", wrong).returncode == 1, f"epoch {wrong} was accepted")
    check(ctl(node, "epoch", str(HIGH)).returncode == 0, "the epoch was refused")
    raised = world.wait("a new epoch", 10, lambda: [e["epoch"] for e in world.events("steady") if e["epoch"] > HIGH])[0]
    world.wait("one hook for each epoch", 5, lambda: told.read_text().split() == [str(first), str(raised)])
    world.wait("the retained epoch", 5, lambda: json.loads(tap.on("actor/g/steady")[-1].payload)["epoch"] == raised)
    world.wait("the stored epoch", 5, lambda: stored.exists() and int(stored.read_text()) == raised)
    world.wait("the epoch in the API", 5, lambda: ask(node, "status")["groups"][0]["epoch"] == raised)

    node.terminate()
    node.wait(5)
    node = start_agent(world, "a", **how)
    again = world.await_event("steady", 10, node=node)["epoch"]
    check(again > raised, f"epoch {again} after {raised}")


@case(seconds=2)
def restart_keeps_process_name(world: World) -> None:
    """A reload that restarts the agent leaves it findable by its name; more SIGHUPs meanwhile do no harm."""
    world.start_broker()
    config = world.dir / "a.conf"
    config.write_text("keepalive = 5\n")
    node = world.node("a", "-c", str(config))
    world.await_event("link-up", 5)
    config.write_text("keepalive = 6\n")
    since = node.send(signal.SIGHUP)
    end = since + deadline(10)
    while not world.events("link-up", since) and node.process.poll() is None and now() < end:
        node.send(signal.SIGHUP)
        time.sleep(0.002)
    world.await_event("link-up", 1, after=since)
    name = pathlib.Path(f"/proc/{node.process.pid}/comm").read_text()
    check(name == "actord\n", f"the process is called {name}")
