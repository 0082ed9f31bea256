# SPDX-License-Identifier: MIT
"""Which host runs a period of `actorctl run --no-wait`: waits for an election or a hand-over, and no second run."""

import os
import signal
import subprocess
from typing import Any

from case_authorities import with_mounts
from case_sensor import MINIMAL
from cases import case
from clock import check, check_duration, deadline, now, wait_until
from ctl import ACTORCTL, ctl, start_agent
from processes import Node
from proxy import Proxy
from world import DEFAULTS, World

RAN, STANDBY = (0, "ran\n"), (75, "")
SKEW = 90  # a standby claims the role only this long after its first run
COMPETES = (*MINIMAL, "--never=false")


class Run:
    """One firing of the cron line."""

    def __init__(self, world: World, agent: Node, *options: str) -> None:
        self.process = subprocess.Popen(
            [ACTORCTL, "-s", agent.socket, "run", "--no-wait", *options, "--", "echo", "ran"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        world.stack.callback(self.process.wait)
        world.stack.callback(self.process.kill)

    def result(self, seconds: float) -> tuple[int, str]:
        output = self.process.communicate(timeout=deadline(seconds))[0]
        return self.process.returncode, output

    def expect(self, expected: tuple[int, str], seconds: float = 0.3) -> None:
        result = self.result(seconds)
        check(result == expected, f"the run has ended with {result}, not {expected}")

    def expect_no_leader(self, seconds: float = 0.3) -> None:
        status, output = self.result(seconds)
        check(status == 75 and "skipped, because the group has no steady leader" in output, (status, output))


def start_pair(world: World, *options: str, **how: Any) -> tuple[Node, Node]:
    """A leader with these options, and a minimal standby whose next run may claim the role."""
    leader = start_agent(world, "a", *options, **how)
    world.await_event("steady", 30, node=leader)
    standby = start_agent(world, "b", *MINIMAL)
    world.await_event("steady-ping", 15, node=standby)
    Run(world, standby).expect(STANDBY)
    wait_until(now() + SKEW + 1)
    return leader, standby


@case(seconds=40, timing=DEFAULTS)
def first_period_runs_once_after_a_boot(world: World) -> None:
    """Three minimal hosts fire just after they have connected. A run with a short timeout reports its skip."""
    world.start_broker()
    agents = [start_agent(world, name, *MINIMAL) for name in "abc"]
    for agent in agents:
        world.await_event("link-up", 5, node=agent)
    runs = [Run(world, agent) for agent in agents]
    Run(world, agents[0], "--timeout", "1").expect_no_leader(1)
    results = sorted(run.result(30) for run in runs)
    check(results == [RAN, STANDBY, STANDBY], results)


@case(seconds=60, timing=DEFAULTS)
def waiting_run_does_not_repeat_a_short_one(world: World) -> None:
    """The winner runs the job and stops. The other run is frozen meanwhile, and then finds its own host leading."""
    world.start_broker()
    winner, other = start_agent(world, "a", *MINIMAL, "--prefer", "5"), start_agent(world, "b", *MINIMAL)
    world.await_event("join", 5, node=other)
    first, second = Run(world, winner), Run(world, other, "--timeout", "600")
    world.wait("the second run's request", 5, lambda: '"implied_never": false' in ctl(other, "--json", "status").stdout)
    second.process.send_signal(signal.SIGSTOP)
    first.expect(RAN, 30)
    world.await_event("steady", 30, winner.terminate(), other)
    second.process.send_signal(signal.SIGCONT)
    second.expect(STANDBY)


@case(seconds=120, timing=DEFAULTS)
def late_host_does_not_repeat_the_run_of_a_dead_leader(world: World) -> None:
    """Its clock is 5 s behind, and it knows no leader by then. Its next run elects one."""
    world.start_broker()
    leader, late = start_agent(world, "a", *MINIMAL), start_agent(world, "b", *MINIMAL)
    world.await_event("join", 5, node=late)
    Run(world, leader).expect(RAN, 30)
    world.await_event("steady-ping", 5, node=late)
    wait_until(leader.kill() + 5)
    Run(world, late).expect_no_leader()
    wait_until(now() + 60)
    Run(world, late).expect(RAN, 5)


@case(seconds=120, timing=DEFAULTS)
def only_the_last_leader_waits_after_an_outage(world: World) -> None:
    """The standby cannot know what the leader has run while the broker was down."""
    broker = world.start_broker()
    leader, standby = start_agent(world, "a", *MINIMAL), start_agent(world, "b", *MINIMAL)
    world.await_event("join", 5, node=standby)
    Run(world, leader).expect(RAN, 30)
    Run(world, standby).expect(STANDBY)
    wait_until(broker.kill() + 45)
    back = broker.start()
    for agent in (leader, standby):
        world.await_event("link-up", 5, back, agent)
    run = Run(world, leader)
    Run(world, standby).expect_no_leader()
    run.expect(RAN, 30)


@case(seconds=150, timing=DEFAULTS, slack=0.1)
def leader_without_the_crontab_gives_way_on_busy_hosts(world: World) -> None:
    """It has `never = false`, and the timers are up to 0.1 s late. Both jobs of the standby run."""
    world.start_broker()
    _, standby = start_pair(world, *COMPETES)
    check(not world.events("unsteady"), "the role has moved between two runs")
    for run in [Run(world, standby, "--grace", grace) for grace in "12"]:
        run.expect(RAN, 3)


@case(seconds=150, timing=DEFAULTS)
def preferred_leader_refuses_the_claim(world: World) -> None:
    """Only one run waits for it, for 10 s and in silence."""
    world.start_broker()
    _, standby = start_pair(world, *COMPETES, "--prefer", "1")
    started = now()
    Run(world, standby).expect(STANDBY, 10)
    check_duration(now() - started, 11, "the run has waited for too long")
    Run(world, standby).expect(STANDBY)
    check(not world.events("unsteady"), "the preferred leader has given way")


@case(seconds=150, timing=DEFAULTS)
def standby_does_not_wait_beside_a_leader_with_the_job(world: World) -> None:
    """Otherwise it would repeat the run if that leader stopped within the wait."""
    world.start_broker()
    leader, standby = start_pair(world, *COMPETES)
    Run(world, leader).expect(RAN)
    # The leader's next heartbeat shows its job, and the standby has read that before a later beacon.
    renewal = world.await_event("steady", 15, after=now(), node=leader)
    world.await_event(("ping", "tag"), 15, after=renewal.mono, node=standby)
    Run(world, standby).expect(STANDBY)


@case(seconds=150, timing=DEFAULTS)
def wait_ends_when_the_leaders_first_run_becomes_known(world: World) -> None:
    """The leader announces its job within a gap, and a waiting standby looks once a second."""
    world.start_broker()
    leader, standby = start_pair(world, *COMPETES)
    Run(world, leader).expect(RAN)
    Run(world, standby).expect(STANDBY, world.timing.gap + 1)
    check(not world.events("unsteady"), "the leader has given way")


@case(seconds=150, timing=DEFAULTS)
def claim_does_not_repeat_the_run_of_a_leader_that_is_cut_off(world: World) -> None:
    """The standby does not learn of that leader's first run, and gets the role within its wait."""
    proxy = Proxy(world.start_broker().port)
    world.stack.callback(proxy.close)
    leader, standby = start_pair(world, "--never=false", "--lease", "5", url=proxy.url)
    cut = world.await_event("steady", 5, now(), leader).mono
    proxy.cut()
    Run(world, leader, "--grace", "0").expect(RAN)
    run = Run(world, standby)
    check(world.await_event("steady", 8, cut, standby).mono < cut + 9, "the takeover has come after the wait")
    status, output = run.result(1)
    check(status == 75, f"the job has run twice: {output}")
    proxy.heal()


@case(seconds=30, timing=DEFAULTS)
def runs_exclude_each_other_only_on_one_agent(world: World) -> None:
    """All runs share a network and have the same words, and each has a mount namespace of its own."""
    world.start_broker()
    sockets, log = world.dir / "run", world.dir / "log"
    sockets.mkdir()
    log.touch()
    for name in "ab":
        (world.dir / name).mkdir()
        agent = world.node(name, "--listen", str(world.dir / name / "agent.sock"), groups=(name,))
        world.await_event("steady", 15, node=agent)

    def start(host: str) -> subprocess.Popen[str]:
        words = ["-s", str(sockets / "agent.sock"), "run", "--no-wait", "sh", "-c", f"echo >>{log}; exec sleep 600"]
        run = subprocess.Popen([*with_mounts((world.dir / host, str(sockets))), ACTORCTL, *words],
                               stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        world.stack.callback(run.communicate)
        world.stack.callback(run.terminate)
        return run

    for count, host in enumerate("ab", 1):
        start(host)
        world.wait(f"the job on {host}", 3, lambda count=count: log.stat().st_size == count)
    again = start("a")
    check(again.wait(deadline(1)) == 75 and log.stat().st_size == 2, "two runs overlap on one host")


@case(seconds=20, timing=DEFAULTS)
def containers_on_one_agent_both_run(world: World) -> None:
    """Two containers share the network, the agent and the working directory, and differ only in their roots."""
    world.start_broker()
    agent = world.node("a", "--listen", str(world.dir / "agent.sock"))
    world.await_event("steady", 15, node=agent)
    log = world.dir / "log"
    log.touch()

    for count, name in enumerate("ab", 1):
        root = world.dir / f"root-{name}"
        (root / "host").mkdir(parents=True)
        for entry in os.listdir("/"):
            if entry != "host":
                (root / entry).symlink_to(f"host/{entry}")
        script = 'mount --rbind / "$0/host" && exec chroot "$0" "$@"'
        enter = ["sh", "-c", script, str(root), "env", "-C", str(world.dir)]
        words = ["-s", "./agent.sock", "run", "--no-wait", "sh", "-c", "echo >>log; exec sleep 600"]
        run = subprocess.Popen([*with_mounts(), *enter, ACTORCTL, *words], stdin=subprocess.DEVNULL)
        world.stack.callback(run.wait)
        world.stack.callback(run.terminate)
        world.wait(f"the job in {name}", 3, lambda count=count: log.stat().st_size == count)
