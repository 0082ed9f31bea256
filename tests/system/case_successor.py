# SPDX-License-Identifier: MIT
"""A service stops only for a successor that can start, and never runs beside it (doc/failover/services.md)."""

import os
import signal

from case_strict import LONG_ELECTION, await_ready, members
from cases import case
from clock import check, now
from ctl import ask, ctl, start_agent
from proxy import Proxy
from service_group import Service, group, hand_over, serve, strict_group
from world import STEADY, Timing, World

TIMING = Timing(3.0, 1.0)


@case(seconds=12)
def successor_follows_suspended_runner(world: World) -> None:
    """The supervisor stops the command when the agent dies, although the runner reads nothing."""
    world.timing = TIMING
    nodes = [start_agent(world, name) for name in "ab"]
    leader = world.await_event("steady", 20).node
    old, new = sorted(nodes, key=lambda node: node is not leader)
    service = serve(world, [old, new])
    service.runners[old.name].process.send_signal(signal.SIGSTOP)
    old.kill()
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}")


@case(seconds=12)
def successor_follows_crash_under_suspended_runner(world: World) -> None:
    """The agent learns that the command has ended, although the runner cannot report it."""
    world.timing = TIMING
    nodes = [start_agent(world, name) for name in "ab"]
    leader = world.await_event("steady", 20).node
    old, new = sorted(nodes, key=lambda node: node is not leader)
    service = serve(world, [old, new])
    service.runners[old.name].process.send_signal(signal.SIGSTOP)
    service.crash()
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}")


@case(seconds=14)
def successor_is_awaited_at_shutdown(world: World) -> None:
    """A stopping leader keeps its service until a standby that has just started may lead."""
    world.timing = TIMING
    old, service = start_agent(world, "a"), Service(world)
    world.await_event("steady", 20, node=old)
    service.run(old)
    service.await_history("start a")
    new = start_agent(world, "b")
    service.run(new)
    connected = world.await_event("link-up", 10, node=new).mono
    world.await_event("join", 10, node=old)
    old.terminate()
    service.await_history("start a", "stop a", "start b")
    end = world.await_event("unsteady", 10, node=old)
    check(end["reason"] == "stop", end.data)
    check(end.mono >= connected + 3 * TIMING.gap, f"the role ended {end.mono - connected:.2f} s after b had connected")
    check(old.wait(10) == 0, "the agent has not exited gracefully")


@case(seconds=12)
def successor_must_respond_in_strict_group(world: World) -> None:
    """A hand-over to a frozen voter leaves the service running."""
    old, frozen, new = strict_group(world)
    service = serve(world, [old, frozen, new])
    frozen.freeze()
    refused = ctl(old, "handover", "--steady", "--timeout", "4", frozen.name)
    check("cannot take" in refused.stderr or "has not moved" in refused.stderr, refused)
    check(service.history() == [f"start {old.name}"], service.history())
    service.crash()
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}")


@case(seconds=12)
def successor_is_found_among_disabled_voters(world: World) -> None:
    """Disabled voters hold only a few elections a second, and the service starts on the one that is enabled."""
    old, other, new = nodes = strict_group(world)
    service = serve(world, nodes)
    term, start = world.events("steady")[-1]["term"], now()
    for node in (new, other, old):
        ctl(node, "disable")
    world.await_event("steady-ping", 10, after=now() + LONG_ELECTION)
    ctl(new, "enable")
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}")
    elections = world.await_event("steady", 5, after=start, node=new)["term"] - term
    check(elections <= len(nodes) * ((now() - start) / LONG_ELECTION + 2), f"{elections} elections")


@case(seconds=12)
def successor_is_no_stopping_voter(world: World) -> None:
    """A voter that Raft elects while its agent closes the broker's connection starts no service."""
    broker = world.start_broker()
    old, stopping, _ = nodes = strict_group(world)
    service = serve(world, nodes)
    hand_over(world, old, stopping)
    service.await_move(old)
    hand_over(world, stopping, old)
    world.wait("second move", 10, lambda: len(service.history()) == 5)
    start = broker.freeze()
    stopping.terminate()
    world.await_word(stopping, "leaving")
    ctl(old, "handover", "--steady", "--timeout", "2", stopping.name)
    check(stopping.wait(10) == 0, "the agent has not exited gracefully")
    broker.thaw()
    check(not world.events("steady", start, stopping), f"the stopping agent has led: {service.history()}")


@case(seconds=12)
def successor_is_remembered_without_the_broker(world: World) -> None:
    """A strict group moves a crashed service to a member that the broker has reported as gone."""
    broker, proxies = world.start_broker(), {}
    for name in "abc":
        proxies[name] = Proxy(broker.port)
        world.stack.callback(proxies[name].close)
        world.url = proxies[name].url
        members(world, name, election=LONG_ELECTION)
    await_ready(world, world.nodes)
    old = world.await_event("steady", 10).node
    new = next(node for node in world.nodes if node is not old)
    service = serve(world, [old, new])
    world.wait("announcement", 10, lambda: "1 standby can take over" in ctl(old, "check").stdout)
    proxies[new.name].close()
    world.await_event("leave", 10, node=old)
    service.crash()
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}")


@case(seconds=14, timing=STEADY)
def successor_follows_frozen_runner_only_with_its_command(world: World) -> None:
    """While the command can act, the role stays and the verdict fails. Once it is frozen too, the role moves."""
    old, new = group(world)
    service = serve(world, [old, new])
    runner = service.runners[old.name]
    for pid in runner.process.pid, runner.supervisor():
        os.kill(pid, signal.SIGSTOP)
    world.wait("the verdict", 15, lambda: "a runner does not respond" in ctl(new, "check").stdout)
    check(ctl(new, "check").returncode == 2 and service.history() == [f"start {old.name}"], service.history())
    for pid in runner.command():
        os.kill(pid, signal.SIGSTOP)
    service.await_history(f"start {old.name}", f"start {new.name}")


@case(seconds=10, timing=STEADY)
def successor_with_frozen_runner_is_refused(world: World) -> None:
    """A standby whose runner reads no events gets no hand-over until the runner resumes."""
    old, new = group(world)
    service = serve(world, [old, new])
    service.runners[new.name].process.send_signal(signal.SIGSTOP)
    world.wait("the loss", 15, lambda: ask(old, "status")["groups"][0]["standbys"][new.name]["runners"] == 0)
    check("does not respond" in ctl(old, "handover", "--steady", new.name).stderr, "the hand-over was not refused")
    service.runners[new.name].process.send_signal(signal.SIGCONT)
    world.wait("a hand-over", 10, lambda: ctl(old, "handover", "--steady", new.name).returncode == 0)
    service.await_move(old)


@case(seconds=6, timing=STEADY)
def successor_in_backoff_is_refused_until_a_reload(world: World) -> None:
    """A hand-over does not stop a working service for a host on which it has just crashed."""
    old, new = group(world)
    service = serve(world, [old, new])
    service.crash()
    service.await_move(old)
    service.run(old)
    world.wait("the runner", 5, lambda: ask(new, "status")["groups"][0]["standbys"][old.name]["runners"] == 1)
    refusal = ctl(new, "handover", "--steady", old.name).stderr
    check("in backoff" in refusal and "try again in" in refusal and len(service.history()) == 3, refusal)
    check(ctl(old, "reload").returncode == 0, "the reload was refused")
    world.wait("a hand-over", 2, lambda: ctl(new, "handover", "--steady", old.name).returncode == 0)
    service.await_history(f"start {old.name}", f"stop {old.name}", f"start {new.name}", f"stop {new.name}",
                          f"start {old.name}")
