# SPDX-License-Identifier: MIT
"""A node's own `leave-after`. tests/sim/test_topic.c has agents with unequal values under faults."""

import math
import secrets
import signal

import api
from case_alerts import await_names
from case_serf import start_agents
from case_udp import start_lan
from cases import SERF, case
from clock import check, now
from follow_program import calls_of, start_observer
from station_reports import report, start_keeper, stations
from subscriber import Subscriber, stored_agent
from webhook_server import Webhook
from world import TOLERANT, World

OWN = 20  # seconds


def await_waits(world: World, agent, waits) -> None:
    """Waits until the agent has read these announcements."""

    def stated():
        members = api.ask(agent.socket, "/v1/groups/g")[1]["members"]
        return {row["name"]: (row.get("about") or {}).get("wait") for row in members}

    world.wait(f"the announcements {waits}", 15, lambda: waits.items() <= stated().items())


def leave_of(world: World, agent, name: str, seconds: float, after: float = 0.0) -> float:
    def leaves():
        return [event for event in world.events("leave", after, agent) if event["member"] == name]

    return world.wait(f"the leave of {name}", seconds, leaves)[0].mono


def check_own_times(world: World, *options: str) -> None:
    """The observer's value is neither added to that of an agent, nor taken for the longer one."""
    observer = stored_agent(world, "a", "--leave-after=600", *options)
    file = world.dir / "b.conf"
    file.write_text(f"group g {{ leave-after = {OWN} }}\ngroup lab {{ }}\ngroup yard {{ }}\n")
    mobile, critical = world.node("b", "--config", str(file), *options, groups=()), world.node("c", *options)
    await_waits(world, observer, {"b": [0, {"g": OWN}], "c": 0})
    world.await_all_tagged([mobile, critical])

    stopped = mobile.terminate()
    critical.terminate()
    check(leave_of(world, observer, "c", 5) < stopped + OWN, "the leave of c has waited")
    check(leave_of(world, observer, "b", OWN) >= stopped + OWN, "the leave of b is early")


@case(seconds=60, timing=TOLERANT, long_lease=True)
def own_leave_after_with_a_key(world: World) -> None:
    """With a key, an agent's own `leave-after` counts for it, and the broker cannot read that value."""
    world.start_broker()
    key, records = world.dir / "keys", world.tap("actor/@/+")
    key.write_text(f"{secrets.token_hex(32)}\n")
    check_own_times(world, "--key-file", str(key))
    check(records.heard and not any("wait" in str(each.payload) for each in records.heard), "a record has the value")


@case(seconds=60, timing=TOLERANT, long_lease=True)
def own_leave_after_udp(world: World) -> None:
    """On UDP, an agent's own `leave-after` counts for it."""
    start_lan(world, "abc")
    check_own_times(world)


@case(seconds=35, long_lease=True, real_clock=SERF)
def own_leave_after_serf(world: World) -> None:
    """On Serf, an agent's own `leave-after` counts for it."""
    start_agents(world, "abc")
    check_own_times(world)


@case(seconds=200, timing=TOLERANT, long_lease=True)
def own_leave_after_outlasts_the_observer(world: World) -> None:
    """A value from a reload counts for a program, for an agent that has crashed, and for one that starts later."""
    world.start_broker()
    topic, file = Subscriber(world), world.dir / "x.conf"
    file.write_text("group g { }\n")
    agent, program = stored_agent(world, "a"), start_observer(world, "p")
    mobile = world.node("x", "--topics", "none", "--config", str(file), groups=())
    topic.expect("join", "apx")
    file.write_text("leave-after = 120\ngroup g { }\n")
    mobile.process.send_signal(signal.SIGHUP)
    await_waits(world, agent, {"x": 120})
    journal = world.dir / "a" / "g+a.journal" / "0000000000000001.jsonl"
    world.wait("the stored value", 5, lambda: '"wait":120000' in journal.read_text())

    killed = mobile.kill()
    agent.kill()
    agent = stored_agent(world, "a")
    world.await_event("join", 10, killed, node=agent)
    for observer in agent, stored_agent(world, "b"):
        delay = leave_of(world, observer, "x", 160) - killed
        check(delay >= 120, f"the leave comes on {observer.name} after {delay:.0f} s")
    (call,) = (call for call in calls_of(program) if call[:2] == ["leave", "x"])
    check(float(call[2]) >= killed + 120, f"the callback comes after {float(call[2]) - killed:.0f} s")


@case(seconds=60, timing=TOLERANT, long_lease=True)
def no_sleep_is_presumed_for_a_gateway(world: World) -> None:
    """A host with `away` that vanishes while no agent runs leaves, if a member or a station has it as `via`."""
    world.start_broker()
    topic, fleet = Subscriber(world), Subscriber(world, stations=True)
    agent = start_keeper(world)
    hosts = [world.node(name, "--topics", "none", "--away", "600") for name in "xyz"]
    member = world.node("m", "--topics", "none", "--tag", "via=x")
    topic.expect("join", "amxyz")
    member.terminate()  # it would witness the sleeps
    topic.expect("leave", "m")
    report(world.tap("none"), "pump", tags={"via": "y"})
    fleet.expect("join", ["pump"])
    agent.terminate()
    topic.expect("leave", "a")
    agent.wait(5)
    for host in hosts:
        host.terminate()
        host.wait(10)

    agent = stored_agent(world, "a", "--stations")
    topic.expect("join", "a")
    topic.expect("leave", "xy", 30)
    names = api.ask(agent.socket, "/v1/groups/g/names")[1]["names"]
    check([row["state"] for row in names if row["name"] == "z"] == ["asleep"], names)


@case(seconds=150, timing=TOLERANT, long_lease=True)
def flaky_host_reports_the_brokers_death_last(world: World) -> None:
    """The two agents with the shorter value say that they are blind. The last sender does so after its own time."""
    world.start_broker()
    chat = Webhook(world)
    options = "--alert-wait=5", f"--on=alert={chat.url}"
    stored_agent(world, "a", "--leave-after=100", *options)
    await_names(world, lambda: chat.taken, [])
    for name in "bc":
        await_waits(world, stored_agent(world, name, *options), {"a": 100})
    world.wait("the receipts", 60, lambda: all((world.dir / f"{name}/g+{name}.alerts").exists() for name in "bc"))

    def blind():
        return {body["node"] for body in list(chat.taken) if body.get("blind")}

    killed = world.broker.kill()
    world.wait("the alarms of b and c", 10, lambda: blind() >= {"b", "c"})
    world.wait("the alarm of a", 100, lambda: "a" in blind())
    check(now() >= killed + 100, f"a has reported after {now() - killed:.0f} s")


@case(seconds=130, timing=TOLERANT, long_lease=True)
def own_leave_after_of_a_station(world: World) -> None:
    """A station's value from a reload counts for it, also on a later agent. One without a value gets the agent's."""
    world.start_broker()
    topic, reports, file = Subscriber(world, stations=True), world.tap("actor/g/station/x"), world.dir / "x.conf"
    first = start_keeper(world, "--leave-after=10")
    file.write_text("profile = quiet\ngroup g { }\n")
    mobile = world.node("x", "--config", str(file), groups=())
    plain = world.node("y", "--profile=quiet")
    topic.expect("join", "xy")
    file.write_text("profile = quiet\nleave-after = 100\ngroup g { }\n")
    mobile.process.send_signal(signal.SIGHUP)
    world.wait("the report", 5, lambda: b'"wait":100' in reports.heard[-1].payload)

    killed = mobile.kill()
    plain.kill()
    (leave,) = topic.expect("leave", "y", 10)
    check(leave["mono"] >= killed + 10, f"y has left after {leave['mono'] - killed:.0f} s")
    second = stored_agent(world, "b", "--stations", "--leave-after=10")
    world.wait("the rows", 10, lambda: len(stations(second)["stations"]) == 2)
    first.terminate()
    (leave,) = topic.expect("leave", "x", 100)
    check(leave["mono"] >= killed + 100, f"x has left after {leave['mono'] - killed:.0f} s")


@case(seconds=150, timing=TOLERANT, long_lease=True)
def flaky_host_without_a_broker_blames_nobody(world: World) -> None:
    """On UDP, a break of the flaky host's link causes no leave on any host. A real death is prompt there too."""
    lan = start_lan(world, "abc")
    world.overlap_allowed = math.inf  # each side of the break takes turns
    flaky = stored_agent(world, "a", "--never", "--leave-after=300")
    others = [stored_agent(world, name, "--never") for name in "bc"]
    await_waits(world, flaky, {"b": 0, "c": 0})
    for other in others:
        await_waits(world, other, {"a": 300})
    world.await_all_tagged([flaky, *others])

    def members() -> set[str]:
        return {row["name"] for row in api.ask(flaky.socket, "/v1/groups/g")[1]["members"]}

    lan.cut(1)
    world.wait("the loss of the others", 60, lambda: not members() & {"b", "c"})
    world.await_all_tagged([flaky, *others], now())
    lan.heal()
    world.wait("the return of the others", 60, lambda: members() >= {"b", "c"})
    world.await_all_tagged([flaky, *others], now())
    check(not world.events("leave"), [event.data for event in world.events("leave")])

    killed = others[1].kill()
    check(leave_of(world, flaky, "c", 30) < killed + 60, "the flaky host has waited for its own time")


@case(seconds=60, timing=TOLERANT, long_lease=True)
def command_gets_the_agents_leave_after(world: World) -> None:
    """A command reads no file, so the observer's value counts for it."""
    world.start_broker()
    observer = stored_agent(world, "a", f"--leave-after={OWN}", "--never")
    command = world.node("x", "--", "sleep", "1000")
    world.await_event("join", 15, node=observer)
    world.await_all_tagged([observer], now())
    killed = command.kill()
    check(leave_of(world, observer, "x", 2 * OWN) >= killed + OWN, "the leave of the command is early")


@case(seconds=150, timing=TOLERANT, long_lease=True)
def brokers_death_is_reported_if_only_flaky_hosts_have_the_hook(world: World) -> None:
    """The last sender fails with the broker, and the two agents with the shortest value have no receiver."""
    world.start_broker()
    chat = Webhook(world)
    options = "--alert-wait=5", f"--on=alert={chat.url}", f"--leave-after={OWN}"
    sender = stored_agent(world, "a", *options)
    await_names(world, lambda: chat.taken, [])
    survivor = stored_agent(world, "b", *options)
    for name in "cd":
        stored_agent(world, name)
    await_waits(world, survivor, {"a": OWN, "c": 0, "d": 0})
    world.wait("the receipt", 60, (world.dir / "b/g+b.alerts").exists)
    world.await_all_tagged([survivor], now())

    world.broker.kill()
    sender.kill()
    world.wait("the alarm of b", OWN, lambda: any(body.get("blind") for body in list(chat.taken)))
