# SPDX-License-Identifier: MIT
"""Agents with stations rest while no name is overdue (rules R21 to R25). All cases have the default times."""

import json

import api
from cases import case
from clock import check, now, wait_until
from ctl import ctl
from mqtt import Tap
from processes import Node
from proxy import Proxy
from station_reports import await_cause, report, start_keeper
from subscriber import Subscriber, stored_agent
from world import DEFAULTS, World

MINIMAL = ("--profile", "minimal")
WEEK = 604800
CHECK, LEAVE_AFTER = 45, 30


def probes(tap: Tap, name: str, after: float) -> int:
    return len(tap.on(f"actor/g/station/{name}", after))


def await_rest(world: World, tap: Tap, *names: str) -> float:
    """Returns the time at which none of these agents has probed for ten seconds."""
    began = now()
    world.wait("a rest", 60, lambda: now() > began + 10 and not any(probes(tap, name, now() - 10) for name in names))
    return now()


def start_pair(world: World) -> tuple[Node, Node, Subscriber, Tap]:
    """Returns the publisher, the other agent, the events, and all other messages of the register."""
    world.start_broker()
    topic, tap = Subscriber(world, stations=True), world.tap("actor/g/station/+", "actor/g/register")
    publisher = start_keeper(world, *MINIMAL)
    return publisher, stored_agent(world, "b", "--stations", *MINIMAL), topic, tap


@case(seconds=700, timing=DEFAULTS, slack=0.02)
def resting_agents_send_few_packets(world: World) -> None:
    """Ten quiet minutes cost two agents about 30 messages, also with a station that reports and one that is dead."""
    _, _, topic, tap = start_pair(world)
    for name in "pump", "dead":
        report(tap, name, **{"for": 110})
    topic.expect("join", ["pump", "dead"])
    report(tap, "dead", gone="lost")
    topic.expect("leave", ["dead"], LEAVE_AFTER)

    began = await_rest(world, tap, "a", "b")
    for number in range(1, 7):
        report(tap, "pump", **{"for": 110})
        wait_until(began + 100 * number)
    counts = probes(tap, "a", began), probes(tap, "b", began), len(tap.on("actor/g/register", began))
    check(13 <= counts[0] <= 14 and 6 <= counts[1] <= 7 and counts[2] == counts[1], f"probes and answers: {counts}")
    topic.expect_nothing()


@case(seconds=400, timing=DEFAULTS, slack=0.02)
def resting_agent_reports_deaths_on_time(world: World) -> None:
    """The publisher loses power in a quiet time. The other agent has each kind of leave within a second of its time."""
    publisher, _, topic, tap = start_pair(world)
    await_rest(world, tap, "a", "b")
    began = now()
    report(tap, "crashed", **{"for": WEEK})
    report(tap, "hung", **{"for": 50})
    report(tap, "asleep", asleep=True, **{"for": 240})
    topic.expect("join", ["crashed", "hung", "asleep"])
    await_rest(world, tap, "a", "b")

    publisher.freeze()
    crashed = now()
    report(tap, "crashed", gone="lost")
    for name, due in ("crashed", crashed), ("hung", began + 110), ("asleep", began + 240):
        topic.expect("leave", [name], due + LEAVE_AFTER - now())
        late = topic.tap.heard[-1].at - due - LEAVE_AFTER
        check(0 <= late <= 1, f"the leave of {name} is {late} s late")
    publisher.kill()


@case(seconds=600, timing=DEFAULTS, slack=0.02)
def stall_in_a_quiet_time_kills_no_sleeper(world: World) -> None:
    """A battery device wakes early while the broker stalls, and sleeps again unheard. Only the publisher has
    probed for it."""
    _, _, topic, tap = start_pair(world)
    began = await_rest(world, tap, "a", "b")
    report(tap, "meter", asleep=True, **{"for": 300})
    topic.expect("join", ["meter"])
    wait_until(began + 270)
    counts = probes(tap, "a", began + 240), probes(tap, "b", began + 240)
    check(9 <= counts[0] <= 11 and counts[1] <= 1, f"probes in 30 s: {counts}")

    world.broker.freeze()
    wait_until(began + 277)
    world.broker.thaw()
    wait_until(began + 273 + 290)
    topic.expect_nothing()


@case(seconds=150, timing=DEFAULTS, slack=0.02)
def resting_agent_replaces_a_dead_connection(world: World) -> None:
    """A NAT forgets the connections. The overdue beacon ends the rest, long before the next check or the keepalive."""
    world.start_broker()
    proxy = Proxy(world.broker.port)
    world.stack.callback(proxy.close)
    tap = world.tap("actor/g/station/+")
    start_keeper(world, *MINIMAL, url=proxy.url)
    rested = await_rest(world, tap, "a")
    world.wait("a check", CHECK, lambda: probes(tap, "a", rested))

    proxy.forget()
    forgotten = now()
    world.wait("a probe on a new connection", 30, lambda: probes(tap, "a", forgotten + 1))
    check(now() - forgotten < 30, f"that has taken {now() - forgotten} s")


@case(seconds=250, timing=DEFAULTS, slack=0.02)
def resting_agents_compare_their_settings(world: World) -> None:
    """A reload of the publisher gives the other agent the cause `agents-differ`, which outlasts a rest."""
    world.start_broker()
    tap, config = world.tap("actor/g/station/+"), world.dir / "a.conf"
    config.write_text("leave-after = 30\n")
    publisher = start_keeper(world, *MINIMAL, "--config", str(config))
    other = stored_agent(world, "b", "--stations", *MINIMAL)

    def differs() -> bool:
        return "agents-differ" in json.dumps(api.ask(other.socket, "/v1/groups/g")[1]["verdict"])

    await_rest(world, tap, "a", "b")
    config.write_text("leave-after = 60\n")
    ctl(publisher, "reload")
    await_cause(world, other, "agents-differ")
    await_rest(world, tap, "a", "b")
    check(differs(), "the cause has ended during the rest")

    config.write_text("leave-after = 30\n")
    ctl(publisher, "reload")
    world.wait("the end of the cause", 5, lambda: not differs())
