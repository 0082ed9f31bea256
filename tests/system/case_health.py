# SPDX-License-Identifier: MIT
"""The health of a service beside an agent: while it fails, its node does not lead."""
import json
import os
import signal

from api import Reader
from cases import case
from clock import ALLOWANCE, check, check_duration, now, wait_until
from ctl import Runner, start_agent
from http_servers import Handler, Server
from processes import Node
from world import STEADY, TURN, Timing, World

OFTEN = 0.1


def program(command: str, **more: float) -> tuple[str, str]:
    return "--health", json.dumps({"exec": ["/bin/sh", "-c", command], "interval": OFTEN, **more})


@case(seconds=25, timing=STEADY)
def health_fails(world: World) -> None:
    """A node gives up the turn and the steady role at once, is given neither, and comes back."""
    fit = world.dir / "fit"
    fit.touch()
    sick = world.node("a", *program(f"test -e {fit}"), "--value", "10")
    world.await_event("steady", world.timing.rescue_max, node=sick)
    other = world.node("b")
    world.await_event(TURN, 4 * world.timing.turn_max, node=other)
    turn = world.await_event(TURN, 4 * world.timing.turn_max, after=now(), node=sick)
    at = now()
    fit.unlink()
    ends = [world.await_event(kind, 2, after=at, node=sick) for kind in ("untag", "unsteady")]
    world.check_unless_stalled(ends[0].mono < turn["until"], "the turn was over before the check failed")
    for end in ends:
        took = end.mono - at
        check(end["reason"] == "disabled", f"{end.data} after {took:.3f} s")
        check_duration(took, 2 * OFTEN + ALLOWANCE, f"{end.data} after {took:.3f} s")
    heir = world.await_event("steady", 2, after=at, node=other)
    world.note(f"both given up after {(ends[-1].mono - at) * 1000:.0f} ms")
    check(heir.mono >= ends[-1].mono, "two were steady leaders")
    world.await_turns(3, after=heir.mono)
    late = [event.data for event in world.events((*TURN, "steady"), ends[-1].mono, sick)]
    check(not late, f"it leads though it is not fit: {late}")
    back = now()
    fit.touch()
    world.await_event("tag", 6 * world.timing.turn_max, after=back, node=sick)


@case(seconds=10, timing=Timing(2.0, 0.5))
def health_that_never_was(world: World) -> None:
    """A check that cannot be run, or that hangs, keeps a node from leading from its start, and others need
    not wait for it."""
    sick = [world.node("a", "--health", "/no/such"), world.node("b", *program("sleep 1000", timeout=0.2)),
            world.node("c", "--health", '{"exec": ["/no/such"]}'), world.node("d", *program("true"), *program("false"))]
    fit = world.node("e", *program("true"))
    world.await_event("steady", world.timing.rescue_max + 4 * world.timing.gap, node=fit)
    world.await_turns(4, after=now())
    for node in sick:
        led = world.events((*TURN, "steady"), node=node)
        check(not led, f"{node.name} leads: {led[:1]}")
        reports = [line for line in node.log if "does not lead" in line or "not found" in line]
        check(len(reports) == 1 and "health: " in reports[0], f"{node.name} does not say why, once: {reports}")


@case(seconds=12, timing=Timing(2.0, 0.5))
def health_over_http(world: World) -> None:
    """A service is asked over HTTP: only a status of 2xx is good. A node that meets others at a broker, and is
    not fit at its start, leads as soon as it is."""
    world.start_broker()
    service = Server(world.changed)
    world.stack.callback(service.close)
    service.status = 503
    node = world.node("a", "--health", json.dumps({"http": service.url, "interval": OFTEN, "fall": 2}))
    up = world.await_event("link-up", 5, node=node)
    world.wait("more checks", 5, lambda: len([one for one in service.told if one[0] > up.mono]) > 5)
    world.await_word(node, "responded with status 503 -> this node does not lead")
    for _ in range(2):
        at = now()
        service.status = 204
        tag = world.await_event("tag", 4 * world.timing.turn_max, after=at, node=node)
        at = now()
        service.status = 404
        end = world.await_event(("untag", "unsteady"), world.timing.turn_max, after=at, node=node)
        asked = len([one for one in service.told if at < one[0] < end.mono])
        world.check_unless_stalled(asked >= 2 and end["reason"] == "disabled", f"asked {asked} times; {end.data}",
                                   tag.mono)


@case(seconds=6, timing=STEADY)
def health_connects_each_time(world: World) -> None:
    """A server that keeps its connections, but accepts no new one, fails the check."""
    service = Server(world.changed)
    service.RequestHandlerClass = type("Keeping", (Handler,), {"protocol_version": "HTTP/1.1"})
    world.stack.callback(service.close)
    node = world.node("a", "--health", json.dumps({"http": service.url, "interval": OFTEN}))
    world.await_event("steady", world.timing.rescue_max, node=node)
    closed = now()
    service.close()
    end = world.await_event("unsteady", 2, after=closed, node=node)
    check(end["reason"] == "disabled", end.data)


@case(seconds=16, timing=STEADY)
def health_optional_ranks_nodes(world: World) -> None:
    """The role stays while an optional check fails everywhere, moves to the first node that recovers, and is taken
    back by a preferred node only after its own recovery and `--preempt-delay`."""
    def start(name: str, *options: str) -> Node:
        return world.node(name, *program(f"test -e {world.dir}/{name}.fit", optional=True), *options)

    a = start("a", "--prefer", "9", "--preempt", "--preempt-delay", "2")
    world.await_event("steady", 10, node=a)
    b = start("b")
    wait_until(world.await_event("join", 10, node=a).mono + 2)
    check(not world.events("unsteady"), "the role has moved between equal nodes")
    (world.dir / "b.fit").touch()
    moved = world.await_event("steady", 10, node=b).mono
    wait_until(moved + 2.5)
    recovered = now()
    (world.dir / "a.fit").touch()
    back = world.await_event("steady", 10, after=moved, node=a).mono
    check(back >= recovered + 2, f"the role has returned {back - recovered:.2f} s after the recovery")


@case(seconds=8, timing=STEADY)
def health_and_runner_events(world: World) -> None:
    """The event stream reports each verdict of a check, and the start, stop and failure of a service."""
    fit = world.dir / "fit"
    fit.touch()
    node = start_agent(world, "a", *program(f"test -e {fit}"))
    reader = Reader(node.socket, world.changed, "/v1/events?past=1")

    def seen(kind: str, key: str) -> list[object]:
        return [event[key] for _, event in list(reader.events) if event["event"] == kind and event["mono"]]

    runner = Runner(world, node, "--", "sleep", "600")
    world.wait("the command", 10, runner.command)
    fit.unlink()
    world.wait("the stop", 5, lambda: seen("runner", "state") == ["started", "stopped"])
    fit.touch()
    os.kill(world.wait("the second command", 10, runner.command)[0], signal.SIGKILL)
    world.wait("the failure", 5, lambda: seen("runner", "state")[2:] == ["started", "failed"])
    check(seen("health", "passes") == [True, False, True], f"the verdicts are {seen('health', 'passes')}")
