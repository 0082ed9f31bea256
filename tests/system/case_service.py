# SPDX-License-Identifier: MIT
"""A service follows the steady role: stop before start, and failover (doc/failover/services.md)."""

import http.client
import itertools
import os
import pathlib
import signal
import subprocess
from collections.abc import Callable

from case_strict import members
from cases import case
from clock import check, now, wait_until
from ctl import Runner, ask, ctl, start_agent
from processes import Node, free_port
from service_group import SERVICE, Service, await_leader, group, hand_over, serve, strict_group
from world import STEADY, World, side_by_side

SLOW = 3.1  # seconds to stop: longer than the lease and a gap


ENDS: dict[str, Callable[[Node], object]] = {
    "stop": Node.terminate,
    "disable": lambda node: ctl(node, "disable"),
    "drain": lambda node: ctl(node, "disable", "--drain"),
    "handover": lambda node: ctl(node, "handover", "--steady"),
}


def each_end(world: World, start: Callable[[World], list[Node]]) -> None:
    names = iter(ENDS)

    def one(inner: World) -> None:
        name, nodes = next(names), start(inner)
        service = serve(inner, nodes, SLOW)
        ENDS[name](nodes[0])
        service.await_move(nodes[0])
        if name == "stop":
            check(nodes[0].wait(5) == 0, "the agent has not exited in order")
            check(inner.events("unsteady", node=nodes[0])[-1]["reason"] == "stop", "the reason")

    side_by_side(world, len(ENDS), one)


@case(seconds=15, timing=STEADY)
def service_stops_first(world: World) -> None:
    """At each orderly end a command that needs longer than the lease stops before the next starts."""
    each_end(world, group)


@case(seconds=10)
def service_stops_first_strict(world: World) -> None:
    """The same in a strict group."""
    each_end(world, strict_group)


@case(seconds=15, timing=STEADY)
def service_grace_ends(world: World) -> None:
    """A command that does not stop is killed after its grace, and only then the role moves."""
    old, new = group(world)
    service = Service(world)
    service.run(old, "--grace", str(SLOW), stop=600)
    service.run(new)
    service.await_history(f"start {old.name}")
    asked = now()
    old.terminate()
    began = world.await_event("steady", 10, node=new).mono
    check(began - asked >= SLOW, f"the role has moved after {began - asked:.2f} s")
    check(not service.runners[old.name].command(), "the command lives")


@case(seconds=17, timing=STEADY)
def service_hooks_stop_first(world: World) -> None:
    """An `unsteady` hook may take longer than the lease and than the agent's other last hooks."""
    service = Service(world)
    hook = world.dir / "hook"
    hook.write_text(
        '#!/bin/sh\n[ "$ACTOR_REASON" = reassert ] && exit\nwhat=start\n'
        f'[ "$ACTOR_EVENT" = steady ] || {{ sleep {SLOW}; what=stop; }}\n'
        f'echo "$what $ACTOR_NODE" >>{service.log}\n'
    )
    hook.chmod(0o755)
    old, _ = group(world, "ab", "--on", f"steady,unsteady={hook}")
    old.terminate()
    service.await_move(old)
    check(old.wait(5) == 0, "the agent has not exited in order")


def reload_with(world: World, setting: str) -> tuple[Node, Service]:
    files = {name: world.dir / f"{name}.conf" for name in "ab"}
    for file in files.values():
        file.touch()
    nodes = await_leader(world, [start_agent(world, name, "-c", str(file)) for name, file in files.items()])
    service = serve(world, nodes, SLOW)
    files[nodes[0].name].write_text(setting + "\n")
    nodes[0].send(signal.SIGHUP)
    nodes[0].left_at.append(world.await_event("unsteady", 5, node=nodes[0]).mono)
    nodes[0].send(signal.SIGHUP)
    service.await_move(nodes[0])
    return nodes[0], service


@case(seconds=19, timing=STEADY)
def service_reloads(world: World) -> None:
    """A reload that rejoins the group, or restarts the agent, waits for the command. The runner and
    the agent's process name stay, and the runner serves again."""
    settings = iter(("prefer = 5", "keepalive = 9"))

    def one(inner: World) -> None:
        old, service = reload_with(inner, next(settings))
        new = next(node for node in inner.nodes if node is not old)
        service.runners[new.name].process.terminate()
        service.await_history(*(f"{what} {node.name}" for node in (old, new) for what in ("start", "stop")),
                              f"start {old.name}")  # fmt: skip
        name = pathlib.Path(f"/proc/{old.process.pid}/comm").read_text()
        check(name == "actord\n", name)

    side_by_side(world, 2, one)


@case(seconds=6)
def service_reloads_strict(world: World) -> None:
    """A strict member opens its store again after a reload, and its command runs again."""
    file = world.dir / "a.conf"
    file.touch()
    (node,) = members(world, "a", "-c", str(file), expect=1, store=True, election=2.0)
    service = serve(world, [node])
    file.write_text("strict-replace = 60\n")
    node.send(signal.SIGHUP)
    service.await_history("start a", "stop a", "start a")


@case(seconds=15, timing=STEADY)
def service_fails_over(world: World) -> None:
    """The role skips a member without a runner, and follows a crash, and a runner that is stopped,
    killed or frozen."""
    faults: list[Callable[[Service, subprocess.Popen], None]] = [
        lambda service, _: service.crash(),
        lambda _, runner: runner.terminate(),
        lambda _, runner: runner.kill(),
        lambda _, runner: runner.send_signal(signal.SIGSTOP),
    ]

    def one(inner: World) -> None:
        old, idle, new = group(inner, "abc")
        service = serve(inner, [old, new])
        faults.pop()(service, service.runners[old.name].process)
        service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}")
        check(not inner.events("steady", node=idle), "a member without a runner has led")

    side_by_side(world, len(faults), one)


@case(seconds=8)
def service_fails_over_strict(world: World) -> None:
    """A strict leader hands over to the voter that has a runner."""
    old, _, new = strict_group(world)
    service = serve(world, [old, new])
    service.crash()
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}")


@case(seconds=15, timing=STEADY)
def service_frozen_standby(world: World) -> None:
    """The role comes back from a member whose runner never starts its command."""
    old, new = group(world)
    service = serve(world, [old, new])
    service.runners[new.name].process.send_signal(signal.SIGSTOP)
    hand_over(world, old, new)
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {old.name}")


@case(seconds=13, timing=STEADY)
def service_handover_needs_runner(world: World) -> None:
    """A hand-over to a member without a runner is refused, until that member has one."""
    old, new = group(world)
    service = serve(world, [old])
    done = ctl(old, "handover", "--steady", new.name)
    check(done.returncode == 1 and "no waiting runner" in done.stderr, done)
    check(not world.events("unsteady"), "the role has moved")
    service.run(new)
    hand_over(world, old, new)
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}")


@case(seconds=11, timing=STEADY)
def service_stopped_job(world: World) -> None:
    """A job of `--no-wait` that is stopped with the role gives status 69, although it exits with 0."""
    (node,) = group(world, "a")
    job = Service(world)
    runner = Runner(world, node, "--no-wait", "--", "sh", "-c", SERVICE, "sh", str(job.log), node.name, "0")
    job.await_history("start a")
    ctl(node, "disable")
    _, errors = runner.process.communicate(timeout=10)
    check(runner.process.returncode == 69 and "the role has ended" in errors, (runner.process.returncode, errors))


@case(seconds=15, timing=STEADY)
def service_of_two_commands(world: World) -> None:
    """When one of two commands crashes, the other stops before both start elsewhere."""
    nodes = group(world)
    slow, crashing = serve(world, nodes, SLOW, "slow"), serve(world, nodes, name="crashing")
    crashing.crash()
    slow.await_move(nodes[0])
    crashing.await_move(nodes[0])


@case(seconds=13, timing=STEADY)
def service_moves_nothing(world: World) -> None:
    """Status 0 leaves the role where it is, and so does a failed job of `--no-wait`."""
    old, new = group(world)
    service = serve(world, [old, new])
    check(ctl(old, "run", "--no-wait", "--", "false").returncode == 1, "the job's status")
    os.kill(int(service.lines()[0][3]), signal.SIGTERM)
    check(service.runners[old.name].process.wait(10) == 0, "the runner's status")
    wait_until(now() + 4 * STEADY.gap)
    check(not world.events("unsteady"), "the role has moved")


@case(seconds=17, timing=STEADY)
def service_fails_everywhere(world: World) -> None:
    """The nodes try in turn, about once a second."""
    nodes = group(world)
    runners = {node: Runner(world, node, "--", "false") for node in nodes}

    def has_circled() -> bool:
        for node, runner in runners.items():
            if runner.process.poll() is not None:
                runners[node] = Runner(world, node, "--", "false")
        return len(world.events("unsteady")) >= 5

    world.wait("five hand-overs", 15, has_circled)
    ends = world.events("unsteady")[:5]
    check(all(a.node is not b.node for a, b in itertools.pairwise(ends)), "not in turn")
    check(ends[-1].mono - ends[0].mono >= 2, "the role races round")


@case(seconds=17, timing=STEADY)
def service_suspends_preemption(world: World) -> None:
    """A preferred node whose command has failed does not take the role back, with or without a runner."""
    old = start_agent(world, "a", "--prefer", "9", "--preempt")
    world.await_event("steady", 10)
    new = start_agent(world, "b")
    world.await_event("steady-ping", 10, node=new)
    service = serve(world, [old, new])
    service.crash()
    service.await_move(old)
    wait_until(now() + 4 * STEADY.gap)
    service.run(old)
    wait_until(now() + 4 * STEADY.gap)
    check(not world.events("unsteady", node=new), "the role was taken back")


@case(seconds=8)
def service_strict_unhealthy(world: World) -> None:
    """A strict member with a failing check is never told `steady`, although Raft elects it."""
    flag = world.dir / "healthy"
    (node,) = members(world, "a", "--health", f"test -e {flag}", expect=1)
    wait_until(now() + 1.5)
    check(not world.events(("steady", "tag")), "it was told that it leads")
    check(ctl(node, "is-leader").returncode == 1, "is-leader")
    flag.touch()
    world.await_event("steady", 5)
    flag.unlink()
    ended = world.wait("end of the role, other than by a stall", 5, lambda: [
        event.mono for event in world.events("unsteady") if event["reason"] != "lease"])[0]
    wait_until(now() + 1.5)
    check(not world.events("steady", after=ended), "it was told again")


@case(seconds=3)
def service_registration(world: World) -> None:
    """A registration that is malformed, or comes over TCP without the token, gets only the events."""
    port, token = free_port(), world.dir / "token"
    token.write_text("secret\n")
    node = start_agent(world, "a", "--listen", f"127.0.0.1:{port}", "--token-file", str(token))

    def ask_tcp(path: str, body: bytes | None = None, is_trusted: bool = True) -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
        world.stack.callback(connection.close)
        headers = {"Authorization": "Bearer secret"} if is_trusted else {}
        connection.request("GET" if body is None else "PUT", path, body, headers)
        return world.stack.enter_context(connection.getresponse())

    def registers(query: str, is_trusted: bool = True) -> bool:
        return b'"registered"' in ask_tcp(f"/v1/events?{query}", None, is_trusted).readline()

    world.await_event("setup", 5)
    check(not registers("runner=x", is_trusted=False), "without the token")
    for query in ("runner=", "runner=a%22", "runner=" + "x" * 33, "runner=x&grace=-1", "runner=x&grace=1e9"):
        check(not registers(query), query)
    check(registers("runner=x&grace=0"), "with the token")
    check(ask(node, "status")["groups"][0]["runners"] == 1, "the number of runners")
    reports = {b"[]": 400, b'{"id": "x", "state": "?"}': 400, b'{"id": "y", "state": "left"}': 404}
    for body, status in {**reports, b'{"id": "x", "state": "left"}': 200}.items():
        check(ask_tcp("/v1/groups/g/runner", body).status == status, body)
    check(ask(node, "status")["groups"][0]["runners"] == 0, "the runner has not left")


@case(seconds=14, timing=STEADY)
def service_follows_all_runners(world: World) -> None:
    """The role leaves a node that never had the second runner, and no hand-over returns it there."""
    old, new = group(world)
    service = serve(world, [old, new])
    Runner(world, new, "--", "sleep", "600")
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}")
    named, unnamed = (ctl(new, "handover", "--steady", *name) for name in ([old.name], []))
    check(named.returncode == 1 and "no waiting runner `run sleep`" in named.stderr, named)
    check(unnamed.returncode == 1 and "no other member can run the whole service" in unnamed.stderr, unnamed)
    check(not world.events("unsteady", node=new), "the role has moved")
    ctl(old, "disable")
    world.wait("the cause", 3, lambda: "it is disabled" in ctl(new, "handover", "--steady", old.name).stderr)
