# SPDX-License-Identifier: MIT
"""Set-ups in which the job would run nowhere. Each gets one message with its remedy."""

import re
import signal
from pathlib import Path
from typing import Any

from case_sensor import MINIMAL, await_poller, check_keeps_polling, start_sensor
from cases import case
from clock import check, check_duration, now, wait_until
from ctl import Runner, ask, ctl, start_agent
from member_program import await_leader, start_listener, start_member
from processes import Node
from world import DEFAULTS, World


def warnings_of(program: Node) -> list[str]:
    return [line for line in list(program.log) if line.startswith("libasyncactor: ")]


def check_told_once(program: Node, pattern: str) -> None:
    warnings = warnings_of(program)
    check(len(warnings) == 1 and re.search(pattern, warnings[0]), f"{program.name} has logged {warnings}")


@case(seconds=60, timing=DEFAULTS)
def second_copy_of_the_example_exits(world: World) -> None:
    """The second copy names the cause and fails, and the first goes on."""
    world.start_broker()
    first = start_sensor(world, "a")
    await_poller(world, [first])
    standby = start_sensor(world, "b")
    second = start_sensor(world, "a")
    second.may_end = True
    check(second.wait(5) == 1, f"the second copy has ended with {second.process.returncode}")
    check(second.log[-1].startswith("libasyncactor: g: another process already uses the node name a"), second.log)
    check_keeps_polling(world, first, standby, 20)


@case(seconds=60, timing=DEFAULTS)
def second_copy_that_stays_hides_no_crash(world: World) -> None:
    """A program without the callback `ended` runs on, but the first copy's crash still shows at once."""
    world.start_broker()
    agent, first = start_agent(world, "x", *MINIMAL), start_listener(world, "a")
    world.await_event("join", 10)
    wait_until(now() + 15)
    second = start_listener(world, "a")
    world.await_word(second, "another process already uses the node name a")
    wait_until(now() + 20)
    check(not world.events("leave"), "the second copy has caused a leave")
    killed = first.kill()
    left = world.await_event("leave", 10, killed, agent)
    check_duration(left.mono - killed, 6, f"the crash has shown after {left.mono - killed:.1f} s")
    second.terminate()
    check(second.wait(3) == 0, f"actor_leave() has failed: {second.log}")


@case(seconds=70, timing=DEFAULTS)
def program_with_a_lease_is_told_to_ask(world: World) -> None:
    """Only a program that has set a lease, may lead and has not asked is told, and only beside an agent that leads."""
    world.start_broker()
    start_agent(world, "x", "--never=false")
    world.await_event("steady", 15)
    forgetful, asking = start_listener(world, "a", "leased"), start_listener(world, "b", "leased")
    others = [asking, start_listener(world, "c", "watching"), start_listener(world, "d", "competing"),
              start_listener(world, "e", "leased", "alone")]
    await_leader(world, asking, "x")
    asking.send(signal.SIGUSR1)
    wait_until(now() + DEFAULTS.cycle)
    check(not warnings_of(forgetful), f"the warning has come early: {forgetful.log}")
    wait_until(now() + 4 * DEFAULTS.cycle)
    check_told_once(forgetful, r"the agent x leads.* call actor_may_act\(\)")
    check(not any(map(warnings_of, others)), [program.log for program in others])


@case(seconds=60, timing=DEFAULTS)
def action_that_never_fits_names_its_limit(world: World) -> None:
    """An action of 6 s exceeds the keepalive, and a lease of 3 s. Under `minimal` it fits."""
    world.start_broker()
    leased, plain, minimal = (start_listener(world, kind, kind, kind) for kind in ("leased", "member", "minimal"))
    wait_until(now() + 1)
    for _ in range(4):
        for program in (leased, plain, minimal):
            program.send(signal.SIGUSR2)
        wait_until(now() + DEFAULTS.cycle)
    check_told_once(leased, "action of 6 s, which must fit into the lease of 3 s and the keepalive of 5 s")
    check_told_once(plain, "action of 6 s, which must fit into the keepalive of 5 s .*shorter steps")
    check("may act: 1" in minimal.log and not warnings_of(minimal), minimal.log)


@case(seconds=70, timing=DEFAULTS)
def blocking_callback_is_named(world: World) -> None:
    """The warning names the callback, once. A process that is frozen outside of one gets the general warning."""
    world.start_broker()
    blocking, frozen = start_listener(world, "a", "blocking"), start_listener(world, "b", "leased", "other")
    wait_until(now() + 5 * DEFAULTS.cycle)
    about_timers = [line for line in warnings_of(blocking) if "callback" in line or "overloaded" in line]
    check(len(about_timers) == 1 and "a callback has blocked for 5.0 s" in about_timers[0], blocking.log)
    wait_until(frozen.freeze() + 5)
    frozen.thaw()
    world.await_word(frozen, "suspended or overloaded")


@case(seconds=500, timing=DEFAULTS)
def minimal_program_that_has_asked_reconnects_at_once(world: World) -> None:
    """That holds for a broker that is down at the start, and after a later outage."""
    broker = world.start_broker()
    broker.kill()
    worker = start_listener(world, "a", "minimal")
    wait_until(now() + 1)
    worker.send(signal.SIGUSR1)
    for outage in (170, 200):
        wait_until(now() + outage)
        count, back = len(broker.connections("a")), broker.start()
        world.wait("a connection", 2, lambda count=count: len(broker.connections("a")) > count)
        check_duration(now() - back, 2, f"the program has connected after {now() - back:.1f} s")
        wait_until(now() + 15)
        broker.kill()


def causes_of(agent: Node) -> dict[str, dict[str, str]]:
    return {cause["code"]: cause for cause in ask(agent, "-g", agent.events[0].group, "status")["verdict"]["causes"]}


def await_ok(world: World, agent: Node) -> None:
    world.wait(f"the verdict ok on {agent.name}", 20, lambda: ctl(agent, "check").returncode == 0)


def check_stays_ok(world: World, agent: Node) -> None:
    await_ok(world, agent)
    since = now()
    wait_until(since + 2 * DEFAULTS.cycle)
    verdicts = [event.data for event in world.events("verdict", since, agent) if event["state"] != "ok"]
    check(not verdicts, verdicts)


def start_host(world: World, name: str, *options: str) -> Node:
    agent = start_agent(world, name, *options)
    Runner(world, agent, "sleep", "600")
    return agent


def status_of(agent: Node) -> dict[str, Any]:
    status: dict[str, Any] = ask(agent, "-g", "g", "status")
    return status


@case(seconds=120, timing=DEFAULTS)
def minimal_agent_leads_once_it_has_a_runner(world: World) -> None:
    """Without a job the group is ok, and has no leader. The first cron run elects one, unless its host has `never`."""
    world.start_broker()
    agent, explicit = start_agent(world, "x", *MINIMAL), start_agent(world, "y", *MINIMAL, "--never")
    start_agent(world, "z", *MINIMAL, "--on", "*=true", "--health", "true", "--prefer", "5")
    check_stays_ok(world, agent)
    wait_until(now() + 2 * DEFAULTS.cycle)
    status = status_of(agent)
    check(status["implied_never"] and not status["uses"]["steady"] and not status_of(explicit)["implied_never"], status)
    check(not any(host["able"] for host in status["hosts"]), status["hosts"])
    check(not world.events("steady"), "an agent without a job leads")

    once = ctl(explicit, "run", "--no-wait", "--timeout", "600", "true")
    check(once.returncode == 75 and "skipped, because the group has no steady leader" in once.stderr, once)
    once = ctl(agent, "run", "--no-wait", "echo", "ran")
    check((once.returncode, once.stdout, once.stderr) == (0, "ran\n", ""), once)
    world.await_event("steady-ping", 5, node=explicit)
    status = status_of(agent)
    check(not status["implied_never"] and status["uses"]["steady"], status)
    for asked, expected in ((agent, 0), (explicit, 75)):
        once = ctl(asked, "run", "--no-wait", "true")
        check(once.returncode == expected and not once.stderr, once)


def run_once(agent: Node) -> int:
    return ctl(agent, "run", "--no-wait", "true").returncode


def start_leader_and_standby(world: World) -> tuple[Node, Node]:
    world.start_broker()
    leader = start_agent(world, "x")
    world.await_event("steady", 15, node=leader)
    standby = start_agent(world, "y")
    world.await_event("steady-ping", 15, node=standby)
    wait_until(now() + 2 * DEFAULTS.cycle)
    return leader, standby


@case(seconds=240, timing=DEFAULTS)
def first_cron_run_is_not_lost_if_the_standby_is_early(world: World) -> None:
    """The leader's run comes a minute later, as with systemd's timers. The role also stays afterwards."""
    leader, standby = start_leader_and_standby(world)
    for _ in range(2):
        check(run_once(standby) == 75, "the standby has run the job")
        wait_until(now() + 60)
        check(run_once(leader) == 0, "the job has run nowhere")
    check(not world.events("unsteady"), "the role has moved")


@case(seconds=180, timing=DEFAULTS)
def cron_host_gets_the_role_from_a_leader_without_a_job(world: World) -> None:
    """The role moves at the first run that comes 90 s after the first, and never between two runs."""
    _, standby = start_leader_and_standby(world)
    check(run_once(standby) == 75, "the standby has run the job")
    wait_until(now() + 60)
    check(run_once(standby) == 75, "the role has moved too early")
    wait_until(now() + 60)
    check(not world.events("unsteady"), "the role has moved between two runs")
    check(run_once(standby) == 0, "the job has run nowhere")


def set_hook(agent: Node, file: Path, event: str) -> None:
    file.write_text(f'on {{ event = {event}  exec = {{ "true" }} }}\n')
    done = ctl(agent, "reload")
    check(done.returncode == 0, done)


@case(seconds=240, timing=DEFAULTS)
def minimal_agent_leads_only_while_it_has_a_hook(world: World) -> None:
    """A reload adds or removes the job without a leave, and the group is ok again without a leader."""
    world.start_broker()
    file = world.dir / "x.conf"
    file.write_text("")
    agent, other = start_agent(world, "x", *MINIMAL, "--config", str(file)), start_agent(world, "y", *MINIMAL)
    for event in ("steady", "unsteady"):
        added = now()
        set_hook(agent, file, event)
        removed = world.await_event("steady", 30, added, agent).mono
        set_hook(agent, file, "join")
        ended = world.await_event("unsteady", DEFAULTS.cycle, removed, agent).mono
        check_stays_ok(world, agent)
        check_stays_ok(world, other)
        check(not world.events("steady", ended), "an agent without a job leads")
        check(not any(host["able"] for host in status_of(other)["hosts"]), status_of(other)["hosts"])
    check(not world.events("leave"), "a reload has caused a leave")


@case(seconds=90, timing=DEFAULTS)
def minimal_agent_has_no_job_after_a_restart(world: World) -> None:
    """A reload that restarts the agent does not turn its hook on `*` into a job."""
    world.start_broker()
    file = world.dir / "x.conf"
    file.write_text("")
    agent = start_agent(world, "x", *MINIMAL, "--on", "*=true", "--config", str(file))
    world.await_event("link-up", 5)
    file.write_text("prefix = other\n")
    reloaded = now()
    check("restart" in ctl(agent, "reload").stdout, "the reload does not restart the agent")
    world.await_event("link-up", 5, reloaded)
    wait_until(now() + 60)
    check(not world.events("steady"), "an agent without a job leads")
    check_stays_ok(world, agent)


@case(seconds=90, timing=DEFAULTS)
def agent_gives_way_when_its_job_is_removed(world: World) -> None:
    """An agent that has had a runner keeps the role, whatever a reload removes."""
    for has_runner in (False, True):
        inner = world.inner()
        inner.start_broker()
        file = inner.dir / "x.conf"
        file.write_text("")
        agent = start_agent(inner, "x", "--config", str(file))
        set_hook(agent, file, "unsteady")
        inner.await_event("steady", 15)
        check(not has_runner or ctl(agent, "run", "true").returncode == 0, "the command has not run")
        program = start_listener(inner, "a", "leased")
        await_leader(inner, program, "x")
        program.send(signal.SIGUSR1)
        wait_until(now() + DEFAULTS.cycle)
        check(not inner.events("unsteady"), "an agent with a job has given way")
        set_hook(agent, file, "join")
        wait_until(now() + 5)
        check(program.log[-1] == ("may act: 0" if has_runner else "leader: a"), program.log)
        inner.close()


@case(seconds=90, timing=DEFAULTS)
def program_that_only_watches_leaves_the_role_to_the_job(world: World) -> None:
    """That holds with a `leader` callback, at the job's start and at a failover."""
    world.start_broker()
    display = start_listener(world, "display", "competing")
    await_leader(world, display, "display")
    hosts = [start_host(world, name) for name in "xy"]
    leader = world.await_event("steady", 10).node
    (standby,) = (host for host in hosts if host is not leader)
    check_stays_ok(world, standby)
    world.await_event("steady", 4, leader.kill(), standby)
    await_leader(world, display, standby.name)
    check(display.log.count("leader: display") == 1, display.log)


@case(seconds=60, timing=DEFAULTS)
def monitor_is_not_told_to_lead(world: World) -> None:
    """In an outage of the service, an explicit `never` gets no advice to remove it, whatever the profile."""
    world.start_broker()
    host = start_host(world, "x")
    world.await_event("steady", 15)
    monitors = [start_agent(world, "y", "--never"), start_agent(world, "z", *MINIMAL, "--never")]
    wait_until(now() + 2 * DEFAULTS.cycle)
    host.kill()
    for monitor in monitors:
        cause = world.wait("no-leader", 30, lambda monitor=monitor: causes_of(monitor).get("no-leader"))
        check("no member can lead" in cause["sentence"], cause)
        check("never = false" not in cause["sentence"] + cause["remedy"], cause)


@case(seconds=120, timing=DEFAULTS)
def program_that_can_take_the_service_is_named(world: World) -> None:
    """Agents, passive programs and those with `never` do not count, and the cause sends no incident."""
    world.start_broker()
    leader = start_host(world, "x")
    world.await_event("steady", 15)
    standby = start_host(world, "y")
    start_agent(world, "z")
    start_listener(world, "passive")
    start_listener(world, "watcher", "watching")
    check_stays_ok(world, standby)

    history = [entry["cause"] for entry in ask(leader, "history")]
    display = start_listener(world, "display", "competing")
    await_leader(world, display, "x")
    display.send(signal.SIGUSR1)
    for agent in (leader, standby):
        cause = world.wait("the cause", 20, lambda agent=agent: causes_of(agent).get("program-can-lead"))
        check("in place of the service (display);" in cause["sentence"], cause)
        said = ctl(agent, "check").stdout
        check(all(words in said for words in ("`never`", "`prefer = 1`", "`preempt = true`")), said)
    wait_until(now() + DEFAULTS.cycle)
    check([entry["cause"] for entry in ask(leader, "history")] == history, "the cause is an incident")
    display.terminate()
    await_ok(world, standby)


@case(seconds=120, timing=DEFAULTS)
def preferred_hosts_take_the_role_from_a_program(world: World) -> None:
    """With the verdict's second remedy, the service runs although the program has led first, and after a crash."""
    world.start_broker()
    display = start_listener(world, "display", "competing")
    await_leader(world, display, "display")
    display.send(signal.SIGUSR1)
    hosts = [start_host(world, name, "--prefer", "1", "--preempt") for name in "xy"]
    leader = world.await_event("steady", 30).node
    (standby,) = (host for host in hosts if host is not leader)
    check_stays_ok(world, standby)
    world.await_event("steady", 10, leader.kill(), standby)


@case(seconds=150, timing=DEFAULTS)
def one_name_in_two_groups_is_reported(world: World) -> None:
    """Each agent warns once. Only the one with a command is degraded, also after a restart of the broker."""
    def await_cause() -> None:
        world.wait("name-shared", 10, lambda: "name-shared" in causes_of(host))

    broker = world.start_broker()
    host = start_host(world, "x")
    start_host(world, "y")
    await_ok(world, host)
    other = world.node("x", "--listen", str(world.dir / "other.sock"), groups=("other",))
    other.socket = world.dir / "other.sock"
    await_cause()
    world.await_word(other, "also uses the node name x")
    check_stays_ok(world, other)

    broker.kill()
    world.await_event("link-down", 5, node=host)
    wait_until(broker.start() + DEFAULTS.cycle)
    await_cause()
    other.terminate()
    await_ok(world, host)
    for agent in (host, other):
        check(sum("also uses the node name x" in line for line in agent.log) == 1, agent.log)


@case(seconds=60, timing=DEFAULTS)
def record_of_a_dead_namesake_causes_no_warning(world: World) -> None:
    """The agent asks once, and nobody responds. An agent's connection for events is no other process."""
    world.start_broker()
    tap = world.tap("actor/@/")
    tap.publish("actor/@/x", b'{"incarnation":5,"groups":["other"]}', retain=True)
    # On x, the record of that connection could replace the dead one before the agent has read it.
    hosts = start_host(world, "x"), start_host(world, "y", "--events-to", world.url)
    check_stays_ok(world, hosts[0])
    for host, count in zip(hosts, (1, 0), strict=True):
        queries = [heard.payload for heard in tap.heard if f'"{host.name}"'.encode() in heard.payload]
        check(len(queries) == count and not host.said("also uses the node name"), f"{queries} {host.log}")


@case(seconds=20, timing=DEFAULTS)
def callback_ended_gets_the_cause(world: World) -> None:
    """examples/member/member.c prints the cause that the callback gets."""
    world.start_broker()
    first, _ = start_member(world, "a"), start_member(world, "b")
    world.wait("the other's join", 15, lambda: "join: b" in first.log)
    second = start_member(world, "a")
    second.may_end = True
    check(second.wait(5) == 1, f"the second copy has ended with {second.process.returncode}")
    check(second.log[-1].startswith("ended: another process already uses the node name a"), second.log)
