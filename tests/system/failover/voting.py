# SPDX-License-Identifier: MIT
"""The faults of a group with voters, one at a time and at random. No fault excuses an overlap."""

import contextlib
import itertools
import math
import random
import signal
import time
from collections.abc import Callable

import soak
import timeline
from clock import Failure, now
from faults import PATIENCE, Fault, Outcome, await_successor, failover, measure, silence_host
from fleet import FORMING, Fleet, Member, Row

WAIT = 5.0  # seconds after its start in which an agent does not vote
COMPOUND = 20.0  # seconds from the last repair to the job: an evicted claimant waits 10 s, and then 5.4 s

Apply = Callable[[Fleet, Member], Outcome]


def peer_of(fleet: Fleet, leader: Member) -> Member:
    return next(member for member in fleet.members if member is not leader)


def drop(fleet: Fleet, *matches: str) -> None:
    """The bridge silently drops the frames that match, and no others."""
    chain = ["chain pass {", "type filter hook forward priority 0;", *(f"{match} drop" for match in matches), "}"]
    lines = ["table bridge votes", "delete table bridge votes", "table bridge votes {", *chain, "}", ""]
    fleet.lan.hub.run("nft", "-f", "-", given="\n".join(lines))


def sent_by(member: Member) -> str:
    return f'iifname "{member.host.port}"'


def sent_to(member: Member) -> str:
    return f'oifname "{member.host.port}"'


def power_off(fleet: Fleet, member: Member) -> None:
    fleet.signal(member.agent, signal.SIGSTOP)
    fleet.signal(member.runner, signal.SIGKILL)
    fleet.kill_job(member)
    if fleet.row.transport == "cable":
        member.host.ip("link set eth1 down")
    fleet.lan.cut(member.host.number)


def boot(fleet: Fleet, member: Member) -> None:
    for process in (member.agent, member.runner):
        fleet.signal(process, signal.SIGKILL)
        process.wait()
    if fleet.row.transport == "cable":
        member.host.ip("link set eth1 up")
    fleet.lan.heal()
    fleet.start_agent(member, fleet.setup.build)
    fleet.start_runner(member, fleet.setup.build)


def stop_agent(fleet: Fleet, member: Member) -> None:
    member.agent.terminate()
    fleet.expect("an orderly stop", FORMING, lambda: member.agent.poll() is not None, poll=0.02)


def kill_broker(fleet: Fleet) -> None:
    fleet.broker.kill()
    fleet.broker.wait()


# --- Faults that must not interrupt the job ---


def spared(begin: Callable[[Fleet, Member], object], end: Callable[[Fleet, Member], object]) -> Apply:
    """The fault lasts long enough for an evicted claimant to return. Both functions get the peer."""

    def apply(fleet: Fleet, leader: Member) -> Outcome:
        start, peer = now(), peer_of(fleet, leader)
        begin(fleet, peer)
        time.sleep(3 * WAIT)
        end(fleet, peer)
        fleet.await_redundancy()
        return measure(fleet, start, 0.0)

    return apply


def restart_agent(fleet: Fleet, member: Member) -> None:
    member.agent.wait()
    fleet.start_agent(member, fleet.setup.build)


def repair(fleet: Fleet, _member: Member) -> None:
    drop(fleet)


def silence_broker(fleet: Fleet, _member: Member) -> None:
    port = fleet.broker_hosts["mqtt"].port
    drop(fleet, f'iifname "{port}"', f'oifname "{port}"')


# --- Faults of the leader ---


def mute_leader(fleet: Fleet, leader: Member) -> Outcome:
    start = now()
    drop(fleet, sent_by(leader))
    return failover(fleet, leader, start, "host silent")


def deafen_leader(fleet: Fleet, leader: Member) -> Outcome:
    start = now()
    drop(fleet, sent_to(leader))
    return failover(fleet, leader, start, "host silent")


def restart_leader(fleet: Fleet, leader: Member) -> Outcome:
    start = now()
    leader.agent.kill()
    restart_agent(fleet, leader)
    return failover(fleet, leader, start, "process killed")


def unplug_leader(fleet: Fleet, leader: Member) -> Outcome:
    start = now()
    power_off(fleet, leader)
    return failover(fleet, leader, start, "host silent")


def reboot_leader(fleet: Fleet, leader: Member) -> Outcome:
    start, bound = now(), fleet.promise.bounds["orderly stop"]
    leader.runner.terminate()
    stop_agent(fleet, leader)
    power_off(fleet, leader)
    await_successor(fleet, leader, bound)
    time.sleep(WAIT)
    boot(fleet, leader)
    fleet.await_redundancy()
    return measure(fleet, start, bound)


def restart_in_turn(fleet: Fleet, leader: Member) -> Outcome:
    """A pair does not wait between its restarts, so the second leader must await its successor."""
    start = now()
    for member in sorted(fleet.members, key=lambda member: member is not leader):
        stop_agent(fleet, member)
        fleet.start_agent(member, fleet.setup.build)
        fleet.expect("the agent's start", FORMING, lambda m=member: m.last("link-up"))
        if len(fleet.members) > 2:
            fleet.await_redundancy()
    fleet.await_redundancy()
    return measure(fleet, start, fleet.promise.gap)


# --- Two faults ---


def restart_broker_and_lose_leader(fleet: Fleet, leader: Member) -> Outcome:
    kill_broker(fleet)
    fleet.start_broker()
    fleet.promise.bounds["host silent"] += WAIT
    return silence_host(fleet, leader)


def override(fleet: Fleet, leader: Member) -> Outcome:
    """Without its peers and the broker, a host must stop, and lead again only when told to."""
    others = [member for member in fleet.members if member is not leader]
    if fleet.broker_hosts:
        kill_broker(fleet)
    for member in others:
        member.agent.kill()
    ended = fleet.expect("the end of the role", FORMING, lambda: leader.events("unsteady"))[0]["mono"]
    if fleet.wait(3 * WAIT, lambda: any(run.last > ended for run in fleet.runs()), poll=1.0):
        raise Failure("a minority leads")
    start = now()
    fleet.ctl(leader, "solo", "--lose-quorum")
    fleet.wait(fleet.promise.gap + PATIENCE, fleet.running)
    if fleet.redundancy(leader) != "unsafe":
        raise Failure("the override is not reported")
    if fleet.broker_hosts:
        fleet.start_broker()
    for member in others:
        restart_agent(fleet, member)
    fleet.await_redundancy()
    return measure(fleet, start, fleet.promise.gap)


def cold_start(is_alone: bool) -> Apply:
    """All agents start without the broker, or one starts with it."""

    def apply(fleet: Fleet, leader: Member) -> Outcome:
        for member in fleet.members:
            member.agent.kill()
        if fleet.broker_hosts and not is_alone:
            kill_broker(fleet)
        fleet.expect("the end of the job", FORMING, lambda: not fleet.running())
        start, bound = now(), (2 * WAIT if is_alone else WAIT + fleet.promise.gap)
        for member in [leader] if is_alone else fleet.members:
            restart_agent(fleet, member)
        fleet.wait(bound + PATIENCE, lambda: any(run.first > start for run in fleet.runs()))
        return measure(fleet, start, bound)

    return apply


def on_bridge(row: Row) -> bool:
    return row.transport != "cable"


def has_witness(row: Row) -> bool:
    return bool(row.brokers) and on_bridge(row)


def cut_peer(fleet: Fleet, peer: Member) -> None:
    drop(fleet, sent_by(peer), sent_to(peer))


FAULTS = (
    Fault("mute", mute_leader, applies_to=on_bridge),
    Fault("deaf", deafen_leader, applies_to=on_bridge),
    Fault("killed-restarted", restart_leader, applies_to=on_bridge),
    Fault("unplugged", unplug_leader, applies_to=lambda row: not on_bridge(row)),
    Fault("reboot", reboot_leader, 0.0),
    Fault("rolling", restart_in_turn, 0.0, on_bridge),
    Fault("peer-killed", spared(lambda _, peer: peer.agent.kill(), restart_agent), applies_to=on_bridge),
    Fault("peer-silent", spared(power_off, boot)),
    Fault("peer-cut", spared(cut_peer, repair), applies_to=on_bridge),
    Fault(
        "udp-lost",
        spared(lambda fleet, _: drop(fleet, "meta l4proto udp"), repair),
        applies_to=lambda row: row.witness and on_bridge(row),
    ),
    Fault(
        "broker-killed",
        spared(lambda fleet, _: kill_broker(fleet), lambda fleet, _: fleet.start_broker()),
        applies_to=has_witness,
    ),
    Fault("broker-silent", spared(silence_broker, repair), applies_to=has_witness),
    Fault("broker-and-leader", restart_broker_and_lose_leader, applies_to=has_witness),
    Fault("override", override, applies_to=on_bridge),
    Fault("cold-all", cold_start(is_alone=False), applies_to=on_bridge),
    Fault("cold-one", cold_start(is_alone=True), applies_to=has_witness),
)


# --- Random faults ---


def disturb(fleet: Fleet, chance: random.Random, undo: contextlib.ExitStack, state: set[object]) -> None:
    """Adds one fault to those in `state`: frames that are dropped, or processes that are stopped or dead."""
    running = fleet.running()
    member = running[0] if running and chance.random() < 0.6 else chance.choice(fleet.members)
    kind = chance.choice(("cut", "one-way", "one-way", "udp", "tcp", "loss", "freeze", "kill", "broker", "heal"))
    sides = (sent_by(member), sent_to(member))
    if kind == "cut":
        state.update(sides)
    elif kind == "one-way":
        state.add(chance.choice(sides) + chance.choice(("", " meta l4proto udp")))
    elif kind in ("udp", "tcp"):
        state.update(f"{side} meta l4proto {kind}" for side in sides)
    elif kind == "loss":
        state.add(f"numgen random mod 100 < {chance.choice((10, 30, 60))}")
    elif kind == "heal":
        state.difference_update([rule for rule in state if isinstance(rule, str)])
    elif kind == "broker" and fleet.broker_hosts:
        kill_broker(fleet)
        time.sleep(chance.uniform(0, 4))
        fleet.start_broker()
    elif kind == "freeze" and member not in state:
        state.add(member)
        member.agent.send_signal(signal.SIGSTOP)
        undo.callback(member.agent.send_signal, signal.SIGCONT)
    elif kind == "kill" and member not in state:
        member.agent.kill()
        restart_agent(fleet, member)
    drop(fleet, *sorted(rule for rule in state if isinstance(rule, str)))


def play_soak(fleet: Fleet, number: int, _count: int) -> Outcome:
    """Rounds of one to five faults together. The outage is the longest from a repair to the job."""
    chance = random.Random(f"{fleet.row.name}/{number}")
    fleet.stop_seconds = soak.SECONDS  # the job ignores SIGTERM
    fleet.start()
    start, longest = now(), 0.0
    for rounds in itertools.count(1):
        with contextlib.ExitStack() as undo:
            state: set[object] = set()
            for _ in range(chance.randint(1, 5)):
                disturb(fleet, chance, undo, state)
                time.sleep(chance.uniform(0, 8))
        drop(fleet)
        repaired = now()
        time.sleep(fleet.promise.lease)  # a job whose lease is lost has ended by then
        fleet.expect(f"the job after round {rounds}", FORMING, fleet.running, poll=0.5)
        longest = max(longest, timeline.outage(fleet.runs(), repaired, now()))
        if any(process.poll() is not None for m in fleet.members for process in (m.agent, m.runner)):
            raise Failure(f"an agent or a runner has exited in round {rounds}")
        time.sleep(chance.uniform(0, 12))
        if now() - start >= soak.SECONDS:
            break
    runs = fleet.runs()
    note = f"{rounds} rounds of faults and {len(runs)} starts of the job in {now() - start:.0f} s"
    return Outcome(timeline.overlap(runs, 0, math.inf), longest, COMPOUND, start, note)
