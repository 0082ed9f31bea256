# SPDX-License-Identifier: MIT
"""Programs that ask for the steady role, with examples/member/sensor.c and listener.c as the programs."""

import signal
from collections.abc import Sequence

from case_ctl import on_terminal
from case_serf import start_agents
from case_udp import start_lan
from cases import SERF, case
from clock import check, check_duration, now, wait_until
from ctl import ACTORCTL, ask, ctl, start_agent
from member_program import await_leader, await_verdict, start_listener
from processes import ACTORD, Node
from world import DEFAULTS, World

MINIMAL = ("--profile", "minimal")


def start_sensor(world: World, name: str) -> Node:
    command = [str(ACTORD.parent / "examples/member/sensor"), name, world.urls.get(name, world.url), "g"]
    return world.spawn(name, [*world.places.get(name, ()), *command])


def count_polls(sensor: Node) -> int:
    return list(sensor.log).count("polling the sensor")


def last_leader(sensor: Node) -> str:
    return next((line for line in reversed(list(sensor.log)) if line.startswith("leader: ")), "")


def await_poller(world: World, sensors: Sequence[Node], seconds: float = 15) -> Node:
    """Returns the next of these programs to poll."""
    before = [count_polls(sensor) for sensor in sensors]
    poller: Node = world.wait("a poll", seconds, lambda: next(
        (sensor for sensor, count in zip(sensors, before, strict=True) if count_polls(sensor) > count), None))
    return poller


def check_keeps_polling(world: World, poller: Node, other: Node, seconds: float) -> None:
    # The callback runs in the library's thread, so its line may follow the program's first poll.
    world.wait(f"the callback that makes {poller.name} the leader", 1, lambda: last_leader(poller) == "leader: me")
    seen, polls = len(poller.log), count_polls(other)
    wait_until(now() + seconds)
    changes = [line for line in poller.log[seen:] if line.startswith("leader: ")]
    check(not changes and count_polls(other) == polls, f"the role has moved from {poller.name}: {changes}")
    await_poller(world, [poller], 1)


def endure_faults(world: World, options: Sequence[str], agents_first: bool, crash_s: float, freeze_s: float) -> str:
    """Two programs and two agents. Each side has a crash, a freeze and a restart. Returns the pauses in polling."""
    agents = [start_agent(world, name, *options) for name in "xy"] if agents_first else []
    wait_until(now() + 10 * agents_first)
    sensors = [start_sensor(world, name) for name in "ab"]
    await_poller(world, sensors)
    agents = agents or [start_agent(world, name, *options) for name in "xy"]
    wait_until(now() + 12)
    poller = await_poller(world, sensors)
    (standby,) = (sensor for sensor in sensors if sensor is not poller)
    warnings = [line for sensor in sensors for line in list(sensor.log) if line.startswith("libasyncactor: ")]
    check(not warnings, warnings)

    killed = poller.kill()
    await_poller(world, [standby])
    check_duration(now() - killed, crash_s, f"polling has resumed {now() - killed:.1f} s after a crash")
    pauses = f"crash {now() - killed:.2f} s"
    poller, standby = standby, start_sensor(world, poller.name)
    check_keeps_polling(world, poller, standby, 12)

    frozen = poller.freeze()
    await_poller(world, [standby])
    check_duration(now() - frozen, freeze_s, f"polling has resumed {now() - frozen:.1f} s after a freeze")
    pauses += f", freeze {now() - frozen:.2f} s"
    poller.thaw()
    poller, standby = standby, poller
    check_keeps_polling(world, poller, standby, 8)

    agents[0].kill()
    agents[1].freeze()
    check_keeps_polling(world, poller, standby, 8)
    agents[1].thaw()
    start_agent(world, "x", *options)
    check_keeps_polling(world, poller, standby, 8)

    poller.terminate()
    check(poller.wait(3) == 0, f"the program has ended with {poller.process.returncode}")
    await_poller(world, [standby])
    return pauses


@case(seconds=300, timing=DEFAULTS)
def sensor_on_mqtt(world: World) -> None:
    """The example polls beside agents with and without the minimal profile, whichever starts first."""
    for options in ((), MINIMAL):
        for agents_first in (True, False):
            inner = world.inner()
            inner.start_broker()
            world.note(endure_faults(inner, options, agents_first, 3.5, 5))
            inner.close()


@case(seconds=300, timing=DEFAULTS)
def sensor_on_udp(world: World) -> None:
    """The same on a LAN."""
    for options in ((), MINIMAL):
        for agents_first in (True, False):
            inner = world.inner()
            start_lan(inner, "abxy")
            world.note(endure_faults(inner, options, agents_first, 5, 5))
            inner.close()


@case(seconds=90, real_clock=SERF)
def sensor_on_serf(world: World) -> None:
    """The same on Serf, beside agents that have started first."""
    start_agents(world, "abxy")
    world.timing = DEFAULTS
    world.note(endure_faults(world, (), True, 6, 6))


@case(seconds=80, real_clock=SERF)
def sensor_on_serf_beside_minimal_agents(world: World) -> None:
    """The same on Serf, where agents with the minimal profile start after the programs."""
    start_agents(world, "abxy")
    world.timing = DEFAULTS
    world.note(endure_faults(world, MINIMAL, False, 6, 6))


@case(seconds=80, timing=DEFAULTS)
def idle_agent_leads_only_without_a_program(world: World) -> None:
    """An idle agent is no standby beside a program that has asked, and leads again when the last one has left."""
    world.start_broker()
    x, y = start_agent(world, "x"), start_agent(world, "y")
    await_verdict(world, x, "1 standby can take over")
    a, b = start_sensor(world, "a"), start_sensor(world, "b")
    await_poller(world, [a, b])
    for agent in (x, y):
        await_verdict(world, agent, "1 standby can take over")
        hosts = {host["name"]: host["reason"] for host in ask(agent, "-g", "g", "status")["hosts"]}
        idle = "it has no work for the steady role"
        check(hosts == {"a": None, "b": None, "x": idle, "y": idle}, hosts)
    left = min(a.terminate(), b.terminate())
    world.await_event("steady", 15, left)
    for agent in (x, y):
        await_verdict(world, agent, "1 standby can take over")


@case(seconds=150, timing=DEFAULTS)
def agent_with_a_use_for_the_role_keeps_it(world: World) -> None:
    """Work, or a setting that concerns who leads, keeps an agent from giving way."""
    for options in (("--never=false",), ("--prefer", "1"), ("--preempt",), ("--health", "true"),
                    ("--on", "steady=true")):
        inner = world.inner()
        inner.start_broker()
        agent = start_agent(inner, "x", *options)
        inner.await_event("steady", 15)
        sensor = start_sensor(inner, "a")
        wait_until(now() + 15)
        check(not inner.events("unsteady", node=agent) and count_polls(sensor) == 0, f"{options}: {sensor.log}")
        inner.close()


@case(seconds=60, timing=DEFAULTS)
def runner_ends_an_agents_idleness(world: World) -> None:
    """A runner that registers makes a passive agent a standby, which takes over when the program ends."""
    world.start_broker()
    sensor = start_sensor(world, "a")
    await_poller(world, [sensor])
    agent = start_agent(world, "x")
    world.wait("a passive agent", 10, lambda: not ask(agent, "-g", "g", "status")["hosts"][0]["able"])
    world.spawn("runner", [str(ACTORCTL), "--socket", str(agent.socket), "run", "sleep", "600"]).may_end = True
    world.wait("a standby", 10, lambda: ask(agent, "-g", "g", "status")["hosts"][0]["able"])
    world.await_event("steady", 10, sensor.terminate(), agent)


@case(seconds=80, timing=DEFAULTS)
def minimal_program_leads_once_it_has_asked(world: World) -> None:
    """Until then the group has no steady leader, and `actorctl members` does not call that an obstacle."""
    world.start_broker()
    agent, program = start_agent(world, "x", *MINIMAL), start_listener(world, "a", "minimal")
    wait_until(now() + 30)
    check(not program.log, f"a program that has not asked has printed {program.log}")
    rows = on_terminal(str(ACTORCTL), "--socket", str(agent.socket), "members")
    check(len(rows) == 3 and not any("not to lead" in row for row in rows), rows)
    program.send(signal.SIGUSR1)
    world.wait("the role", 2 * DEFAULTS.cycle, lambda: "leader: a" in program.log)
    await_verdict(world, agent, "the steady leader is a")
    check(ctl(agent, "check").returncode == 0 and not program.said("^libasyncactor: "), program.log)


@case(seconds=40, timing=DEFAULTS)
def program_that_cannot_lead_is_told_once(world: World) -> None:
    """A station that asks for the steady role gets one warning with the cause."""
    world.start_broker()
    program = start_listener(world, "a", "station")
    world.wait("the start", 5, lambda: world.broker.connections())
    for _ in range(3):
        program.send(signal.SIGUSR1)
        wait_until(now() + DEFAULTS.cycle)
    warnings = [line for line in program.log if "asks for the steady role, but a station" in line]
    check(len(warnings) == 1, program.log)


@case(seconds=30, timing=DEFAULTS)
def listener_that_asks_takes_the_role_from_an_idle_agent(world: World) -> None:
    """A program that only watches changes nothing."""
    world.start_broker()
    agent = start_agent(world, "x")
    program = start_listener(world, "a", "member")
    await_leader(world, program, "x")
    wait_until(now() + DEFAULTS.cycle)
    check(not world.events("unsteady", node=agent), "the agent has given way to a listener")
    program.send(signal.SIGUSR1)
    await_leader(world, program, "a")


@case(seconds=140, timing=DEFAULTS, partitioned=True)
def leader_stays_beside_observers_on_udp(world: World) -> None:
    """Two candidates and two agents with `never`. Each candidate returns from a cut of 10 s, and deposes nobody."""
    lan = start_lan(world, "abxy")
    world.overlap_allowed = 3 * DEFAULTS.cycle
    candidates = world.group("ab")
    world.group("xy", "--never")
    wait_until(now() + 25)
    for cuts_leader in (False, True, False, True):
        leader = world.await_event("steady", 5, now()).node
        (follower,) = (node for node in candidates if node is not leader)
        away, stays = (leader, follower) if cuts_leader else (follower, leader)
        cut = now()
        lan.cut(candidates.index(away) + 1)
        wait_until(cut + 10)
        lan.heal()
        wait_until(now() + 15)
        check(not world.events("unsteady", cut, node=stays), f"{away.name} has deposed {stays.name}")
        check(world.events("unsteady", cut, node=away), f"{away.name} has not yielded")
