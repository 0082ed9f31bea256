# SPDX-License-Identifier: MIT
"""The faults. Each is applied to a settled fleet, and returns what the job went through."""

import dataclasses
import math
import signal
import time
from collections.abc import Callable

import timeline
from clock import Failure, now
from fleet import FORMING, Fleet, Member, Row

PATIENCE = 5.0  # seconds beyond a bound, so that a near miss is reported with its size
RECONNECT = 2.0  # seconds from a broker's return until the agents are connected
NEVER_STOPS = 3600.0  # the worst job ignores SIGTERM


@dataclasses.dataclass
class Outcome:
    overlap: float  # seconds on two hosts, apart from what a partition allows
    outage: float  # seconds on no host
    bound: float  # for the outage
    start: float  # when the measurement began
    note: str = ""
    delay: float = math.inf  # from the fault to the next start of the job


def await_successor(fleet: Fleet, leader: Member, bound: float) -> None:
    """Waits until the job runs on another host. A job that is late shows as an outage."""
    # The old job may outlive the fault, and the bound counts from its end.
    fleet.wait(FORMING, lambda: fleet.running() != [leader])
    fleet.wait(bound + PATIENCE, lambda: set(fleet.running()) - {leader})


def measure(fleet: Fleet, start: float, bound: float) -> Outcome:
    """Watches for a late second job or a second outage, and then reads the timeline."""
    fleet.wait(FORMING, lambda: len(fleet.running()) < 2)
    time.sleep(fleet.promise.lease + fleet.promise.gap)
    end = now()
    fleet.wait(1.0, lambda: any(run.last > end for run in fleet.runs()), poll=0.01)
    runs = fleet.runs()
    note = "" if any(run.last > end for run in runs) else "the job runs nowhere"
    outage = math.inf if note else timeline.outage(runs, start, end)
    delay = min((run.first - start for run in runs if run.first > start), default=math.inf)
    return Outcome(timeline.overlap(runs, 0, end), outage, bound, start, note, delay)


def failover(fleet: Fleet, leader: Member, start: float, label: str) -> Outcome:
    bound = fleet.promise.bounds[label]
    await_successor(fleet, leader, bound)
    return measure(fleet, start, bound)


def kill_agent(fleet: Fleet, leader: Member) -> Outcome:
    start = now()
    leader.agent.kill()
    return failover(fleet, leader, start, "process killed")


def silence_host(fleet: Fleet, leader: Member) -> Outcome:
    """A power cut: all processes stop at once, and no connection is closed."""
    start = now()
    fleet.signal(leader.agent, signal.SIGSTOP)
    fleet.signal(leader.runner, signal.SIGKILL)
    fleet.kill_job(leader)
    if leader.serf is not None:
        leader.serf.send(signal.SIGSTOP)
    if fleet.row.broker_on_leader:
        fleet.signal(fleet.broker, signal.SIGSTOP)
    fleet.lan.cut(leader.host.number)
    return failover(fleet, leader, start, "host silent")


def freeze_agent(fleet: Fleet, leader: Member) -> Outcome:
    """The agent wakes when its own job has ended and its successor runs."""
    start, bound = now(), fleet.promise.bounds["host silent"]
    leader.agent.send_signal(signal.SIGSTOP)
    await_successor(fleet, leader, bound)
    fleet.wait(FORMING, lambda: leader not in fleet.running())
    leader.agent.send_signal(signal.SIGCONT)
    return measure(fleet, start, bound)


def first_crossing(fleet: Fleet, leader: Member, healed: float) -> float:
    """When a heartbeat first passed between the former leader and the others.

    The leader that must give way cannot know earlier (rule L4). A heartbeat that follows the first other message by
    more than its interval counts as if it had come in time.
    """
    crossed = [
        (event["mono"], event["message"].get("t"))
        for member in fleet.members
        for event in member.events("raw", since=healed)
        if (sender := event["message"].get("node")) is not None and (sender == leader.name) != (member is leader)
    ]
    first_message = min((at for at, _ in crossed), default=math.inf)
    first_heartbeat = min((at for at, kind in crossed if kind == "beat"), default=math.inf)
    return min(first_heartbeat, first_message + fleet.promise.heartbeat)


def cut_off(fleet: Fleet, leader: Member) -> Outcome:
    """The leader loses the network, and gets it back when its successor runs."""
    start, bound = now(), fleet.promise.bounds["host silent"]
    fleet.lan.cut(leader.host.number)
    await_successor(fleet, leader, bound)
    has_islands = not fleet.row.votes and len(fleet.row.brokers) < len(fleet.row.links)
    if not has_islands:
        fleet.wait(FORMING, lambda: leader not in fleet.running())
    healed = now()
    fleet.lan.heal()
    outcome = measure(fleet, start, bound)
    if has_islands:  # each side has a leader, until a lease after the sides have met
        runs = fleet.runs()
        crossed = first_crossing(fleet, leader, healed)
        limit = min(crossed + fleet.promise.lease, healed + FORMING)
        outcome.overlap = timeline.overlap(runs, 0, start)
        outcome.overlap += timeline.overlap(runs, limit, math.inf)
        after = timeline.overlap(runs, healed, math.inf)
        outcome.note += f" two jobs for {after:.2f} s after the heal"
    return outcome


def restart_broker(fleet: Fleet, _leader: Member) -> Outcome:
    """The outage counts from the last link-up."""
    fleet.broker.kill()
    fleet.broker.wait()
    down = now()
    time.sleep(fleet.promise.lease)
    fleet.start_broker()
    fleet.expect(
        "a link-up on every host",
        FORMING,
        lambda: all(member.events("link-up", since=down) for member in fleet.members),
    )
    start = max(m.events("link-up", since=down)[0]["mono"] for m in fleet.members)
    bound = fleet.promise.lease + 3 * fleet.promise.gap
    fleet.wait(bound + PATIENCE, fleet.running)
    return measure(fleet, start, bound)


def upgrade_broker(fleet: Fleet, leader: Member) -> Outcome:
    """The broker stops in order and is back a second later. The same host must resume the job."""
    start, promise = now(), fleet.promise
    fleet.broker.terminate()
    fleet.broker.wait()
    time.sleep(1.0)
    fleet.start_broker()
    bound = 1.0 + RECONNECT + promise.lease + promise.gap
    fleet.wait(bound + PATIENCE, lambda: any(run.first > start for run in fleet.runs()))
    outcome = measure(fleet, start, bound)
    if any(run.first > start and run.host != leader.name for run in fleet.runs()):
        raise Failure(f"the job has moved away from {leader.name}")
    return outcome


def block_link(fleet: Fleet, link: str, members: list[Member]) -> None:
    """The bridge silently drops one link's packets from and to these hosts. No members: none."""
    broker = fleet.broker_hosts.get(link)
    packets = [f"ip {end} {broker.address} meta l4proto tcp" for end in ("saddr", "daddr")] if broker else []
    rules = [
        f'{side} "{member.host.port}" {match} drop'
        for member in members
        for side in ("iifname", "oifname")
        for match in packets or ["meta l4proto udp"]
    ]
    chain = ["chain pass {", "type filter hook forward priority 0;", *rules, "}"]
    lines = ["table bridge links", "delete table bridge links", "table bridge links {", *chain, "}", ""]
    fleet.lan.hub.run("nft", "-f", "-", given="\n".join(lines))


def interrupt_link(fleet: Fleet, link: str, members: list[Member]) -> None:
    """Blocks a link for two leases, and a broker until an agent has noticed. Returns when it is up again."""
    start, url = now(), fleet.url(members[0], link)

    def reporting(kind: str) -> set[Member]:
        return {m for m in fleet.members if any(e["url"] == url for e in m.events(kind, since=start))}

    block_link(fleet, link, members)
    time.sleep(2 * fleet.promise.lease)
    if link in fleet.broker_hosts:
        remote = {member for member in members if member.host is not fleet.broker_hosts[link]}
        cut = remote if len(remote) == len(members) else set(fleet.members[1:])
        fleet.expect(f"the loss of {url}", FORMING, lambda: cut <= reporting("transport-down"))
    block_link(fleet, link, [])
    fleet.expect(f"the return of {url}", FORMING, lambda: reporting("transport-down") <= reporting("transport-up"))


def lose_links(at: Callable[[Fleet, Member], list[Member]]) -> Callable[[Fleet, Member], Outcome]:
    """Each link is lost in turn. Neither the job nor a role or an index may be interrupted."""

    def apply(fleet: Fleet, leader: Member) -> Outcome:
        start = now()
        for link in fleet.row.links:
            interrupt_link(fleet, link, at(fleet, leader))
        outcome = measure(fleet, start, 0.0)
        for member in fleet.members:
            for event in member.events("link-down", "unsteady", "settling", "leave", since=start):
                raise Failure(f"{member.name} reports {event}")
        return outcome

    return apply


def has_one_broker(row: Row) -> bool:
    return row.links == ("mqtt",)


def has_two_links(row: Row) -> bool:
    return len(row.links) == 2


@dataclasses.dataclass(frozen=True)
class Fault:
    name: str
    apply: Callable[[Fleet, Member], Outcome]
    stop_seconds: float = NEVER_STOPS  # that the job needs after SIGTERM
    applies_to: Callable[[Row], bool] = lambda _row: True
    has_check: bool = False  # the agents have a health check


FAULTS = (
    Fault("killed", kill_agent),
    Fault("silent", silence_host),
    Fault("frozen", freeze_agent),
    Fault("cut", cut_off),
    Fault("broker", restart_broker, applies_to=has_one_broker),
    Fault("broker-1s", upgrade_broker, 0.0, lambda row: has_one_broker(row) and "--strict" not in row.options),
    Fault("link-at-leader", lose_links(lambda _, leader: [leader]), applies_to=has_two_links),
    Fault("link-at-all", lose_links(lambda fleet, _: fleet.members), applies_to=has_two_links),
)
