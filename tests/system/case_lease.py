# SPDX-License-Identifier: MIT
"""The length of the lease, and of the waits that follow from it (rule L1)."""

import json
import signal

from case_job_nowhere import causes_of
from cases import case
from clock import check, check_unless_stalled, now, wait_until
from ctl import ask, ctl, start_agent
from member_program import start_listener
from one_line import START, Job
from world import DEFAULTS, World

AGENT_LEASE, LINE_LEASE, LONGEST_LEASE = 3, 10, 23


def check_wait(took: float, expected: float, what: str) -> None:
    check(took >= expected, f"{what} after only {took:.2f} s")
    check_unless_stalled(took < expected + 1, f"{what} only after {took:.2f} s", 0.5, now() - took)


@case(seconds=40, timing=DEFAULTS)
def program_has_the_lease_of_a_line(world: World) -> None:
    """A program alone leads after its lease and a gap. The profile minimal keeps the longest lease."""
    world.start_broker()
    leases = {"leased": 3, "member": LINE_LEASE, "minimal": LONGEST_LEASE}
    began = now()
    programs = {kind: start_listener(world, kind, kind, kind) for kind in leases}
    wait_until(began + 1)
    programs["minimal"].send(signal.SIGUSR1)
    for kind, lease in leases.items():
        world.wait(f"the role of {kind}", lease + 3, lambda kind=kind: f"leader: {kind}" in programs[kind].log)
        check_wait(now() - began, lease + DEFAULTS.gap, f"the program {kind} leads")


@case(seconds=10, timing=DEFAULTS)
def record_states_the_lease_of_each_job(world: World) -> None:
    """That is the lesser of lease and keepalive, in milliseconds, and only for a group in which the node has a job."""
    world.start_broker()
    tap = world.tap("actor/@/+")
    file = world.dir / "x.conf"
    hook = 'on { event = steady  exec = { "true" } }'
    file.write_text(f"group watched {{ }}\ngroup short {{ {hook} }}\ngroup long {{ lease = 20  {hook} }}\n")
    world.node("x", "--config", str(file), "--keepalive", "8", groups=())
    world.node("y")
    wait_until(now() + 3)
    busy, idle = (json.loads(tap.on(f"actor/@/{name}")[-1].payload) for name in "xy")
    stated = {group: lease for group, lease in zip(busy["groups"], busy["leases"], strict=False) if lease != 0}
    check(stated == {"short": 3000, "long": 8000}, busy)
    check("leases" not in idle, idle)


@case(seconds=50, timing=DEFAULTS)
def stated_lease_lengthens_the_first_wait(world: World) -> None:
    """A newcomer waits for the longer lease of a leader that has just frozen, and logs that wait."""
    job = Job(world)
    leader = job.start("--lease", "20", stop=100)
    job.await_start(START + 10)
    frozen = leader.freeze()
    newcomer = job.start()
    started, line = job.await_start(START + 10, frozen)
    check(line is newcomer, "the frozen leader has started its command again")
    check_wait(started - frozen, 20 + DEFAULTS.gap, "the command has started")
    check(newcomer.said(r"its lease of 20 s; .* connected for 21\.5 s"), newcomer.log)
    check(not newcomer.said(r"failed \("), newcomer.log)


@case(seconds=90, timing=DEFAULTS, slack=0.02)
def unequal_leases_degrade_the_standby(world: World) -> None:
    """Only a host of the job with another lease reports it, after both leases have passed, and until it is repaired."""
    job = Job(world)
    leader = job.start("--lease", "20")
    job.await_start(START + 10)
    shorter, equal = job.start(), job.start("--lease", "20")
    watcher = start_agent(world, "watcher", groups=[job.group])

    def causes(line):
        return {cause["code"]: cause for cause in ask(line, "-g", job.group, "status")["verdict"]["causes"]}

    wait_until(now() + 29)
    check("leases-differ" not in causes(shorter), "the cause has come before both leases have passed")
    cause = world.wait("the cause", 20, lambda: causes(shorter).get("leases-differ"))
    check("has a lease of 20 s" in cause["sentence"] and "the same `lease`" in cause["remedy"], cause)
    check(ctl(shorter, "check").returncode == 1, ctl(shorter, "check"))
    for other in (leader, equal, watcher):
        check("leases-differ" not in causes(other) and not other.said("leases-differ"), other.log)

    equal.terminate()
    equal.expect(-signal.SIGTERM)
    leader.terminate()
    leader.expect(0)
    world.wait("the end of the cause", 20, lambda: "leases-differ" not in causes(shorter))


@case(seconds=60, timing=DEFAULTS)
def lease_of_an_idle_leader_is_no_mistake(world: World) -> None:
    """A host with a job is disabled, so an agent without one leads, with a shorter lease."""
    world.start_broker()
    host = start_agent(world, "x", "--on", "steady=true", "--lease", "10", "--disabled")
    idle = start_agent(world, "y")
    world.await_event("steady", 15, node=idle)
    wait_until(now() + 3 * (LINE_LEASE + AGENT_LEASE))
    check(ask(host, "-g", "g", "status")["steady"] == "y", "the idle agent no longer leads")
    for agent in (host, idle):
        check("leases-differ" not in causes_of(agent) and not agent.said("has a lease of"), agent.log)


@case(seconds=120, timing=DEFAULTS, slack=0.02)
def agent_that_logs_all_events_raises_no_alarm(world: World) -> None:
    """It has a hook on `*` and a shorter lease, and leads until a command has waited for its own lease."""
    job = Job(world)
    logger = start_agent(world, "logger", "--on", "*=true", groups=[job.group])
    world.await_event("steady", 15, node=logger)
    wait_until(now() + DEFAULTS.cycle)
    job.start()
    job.start()
    job.await_start(START + 10)
    wait_until(now() + 3 * (LINE_LEASE + AGENT_LEASE))
    check(not logger.said(r"(failed|degraded) \("), logger.log)
    check(ctl(logger, "check").returncode == 0, ctl(logger, "check"))


@case(seconds=120, timing=DEFAULTS)
def idle_agent_allows_for_the_longest_lease(world: World) -> None:
    """It does not call a failover a failure, but says `failed` without that allowance when no member can lead."""
    job = Job(world)
    watcher = start_agent(world, "watcher", "--never", groups=[job.group])
    leader = job.start("--lease", str(LONGEST_LEASE))
    job.await_start(START + 15)
    standby = job.start("--lease", str(LONGEST_LEASE))
    job.await_standby(watcher)
    wait_until(now() + DEFAULTS.cycle)

    def failures():
        return [event for event in world.events("verdict", node=watcher) if event["state"] == "failed"]

    killed = leader.kill()
    started, _ = job.await_start(LONGEST_LEASE + 1, killed)
    check(started - killed > 14, f"the failover has taken only {started - killed:.1f} s")
    wait_until(now() + DEFAULTS.cycle)
    check(not failures(), [event.data for event in failures()])

    killed = standby.kill()
    failed = world.wait("the verdict failed", LONGEST_LEASE, failures)[0].mono
    check_unless_stalled(failed - killed < 7, f"the failure has shown only after {failed - killed:.1f} s", 1, killed)
