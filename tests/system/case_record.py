# SPDX-License-Identifier: MIT
"""What an agent has taken in and decided: as a record that the core plays again, and in sentences."""
import json
import pathlib
import subprocess
from typing import Any

import case_serf
from api import ask
from case_presence import await_said
from cases import SERF, case
from clock import Skip, check, check_duration, deadline
from processes import ACTORD, Node
from world import NAMED, World

SIMULATOR = ACTORD.with_name("actor-sim")


def place_of(world: World, node: Node) -> pathlib.Path:
    return world.dir / f"{node.name}.sock"


def take_over(world: World) -> tuple[Node, list[Node]]:
    """Who leads is killed, and another follows. Returns it, and those that are left."""
    nodes = [world.node(name, "--listen", str(world.dir / f"{name}.sock")) for name in "abc"]
    world.await_all_tagged(nodes)
    dead = world.next_tag().node
    at = dead.kill()
    world.await_event("tag", world.timing.rescue_max, after=at)
    return dead, [node for node in nodes if node is not dead]


def replay(path: pathlib.Path) -> subprocess.CompletedProcess:
    return subprocess.run([SIMULATOR, "--replay", path], capture_output=True, text=True,
                          timeout=deadline(20), check=False)


def check_events_are_there(node: Node, text: str) -> None:
    """What the node has told of its turns is what the core has decided again, at the same times."""
    decided = [line.split()[:2] for line in text.splitlines()]
    last = float(decided[-2][0])
    for kind in ("tag", "untag", "ping"):
        times = [float(words[0]) for words in decided[:-1] if words[1] == kind]
        told = [event.mono for event in list(node.events) if event.kind == kind and event.mono <= last]
        check(len(told) <= len(times), f"{node.name}: {kind} at {told}, but in the replay at {times}")
        for mono, at in zip(told, times):
            why = f"{node.name}: {kind} at {mono}, but in the replay at {at}"
            check(at - mono < 0.05, why)
            check_duration(mono - at, 0.05, why)  # an event is stamped on delivery, after the decision


def check_record(world: World, node: Node) -> str:
    """It comes to the same decisions when it is played again. Returns it."""
    status, text = ask(place_of(world, node), "/v1/groups/g/record")
    check(status == 200, f"status {status}: {text}")
    path = world.dir / f"{node.name}.record"
    path.write_text(text)
    played = replay(path)
    check(played.returncode == 0, f"{node.name}: {played.stdout[-2000:]}{played.stderr}")
    check_events_are_there(node, played.stdout)
    world.note(f"{node.name}: {len(text.splitlines()) - 1} inputs, {len(text)} bytes")
    return text


@case(seconds=12, long_lease=True)
def record_of_a_take_over(world: World) -> None:
    """Each survivor's record, played again, comes to the same decisions; a changed one does not."""
    if not SIMULATOR.exists():
        raise Skip("this build has no actor-sim")
    world.timing = NAMED
    world.start_broker()
    dead, left = take_over(world)
    await_said(world, left, "leave", "lost", dead.name, 0)
    for node in left:
        text = check_record(world, node)
        # Told that the dead one is there it decides otherwise.
        gone = next(line for line in text.splitlines()[1:] if json.loads(line)["input"] == "gone")
        changed = world.dir / "changed.record"
        changed.write_text(text.replace(gone, gone.replace('"gone"', '"here"'), 1))
        played = replay(changed)
        check(played.returncode == 1 and "DIFFERENCE" in played.stdout,
              f"a changed record: status {played.returncode}, {played.stdout[-500:]}")


@case(seconds=25, long_lease=True, real_clock=SERF)
def record_over_serf(world: World) -> None:
    """The same where packets come as MessagePack."""
    if not SIMULATOR.exists():
        raise Skip("this build has no actor-sim")
    case_serf.start_agents(world, "abc")
    _, left = take_over(world)
    for node in left:
        check_record(world, node)


@case(seconds=10, long_lease=True)
def why_of_a_take_over(world: World) -> None:
    """The new leader says in sentences that the old one was lost, and that it leads; so do others."""
    world.timing = NAMED
    world.start_broker()
    dead, left = take_over(world)

    def sentences(node: Node) -> list[str]:
        status, why = ask(place_of(world, node), "/v1/groups/g/why")
        check(status == 200 and why["group"] == "g" and why["node"] == node.name, why)
        because: list[dict[str, Any]] = why["because"]
        times = [reason["mono"] for reason in because]
        check(times == sorted(times), f"not in order: {because}")
        return [reason["sentence"] for reason in because]

    def tells_all(node: Node) -> bool:
        told = sentences(node)
        after = told[told.index(lost) + 1:] if lost in told else []
        return any(" has the turn " in sentence for sentence in after)

    lost = f"{dead.name} lost its connection -> its turn is free"
    for node in left:
        world.wait(f"reason why {node.name} leads or follows", 5, lambda one=node: tells_all(one))
    world.wait("node that says that it leads", world.timing.turn_max, lambda: any(
        sentence.startswith("this node has the turn") for node in left for sentence in sentences(node)[-4:]))
