# SPDX-License-Identifier: MIT
"""The floating address as a pinging client sees it, under actorctl vip and under keepalived."""

import itertools
import os
import re
import statistics
import time
from collections.abc import Callable, Iterator

from clock import Failure, Skip, now
from faults import Outcome
from fleet import FORMING, Fleet, Member, Row, program
from trials import KEEPALIVED, KEEPALIVED_FAST, LAN, MQTT, UDP, Cell, Result

ADDRESS, CLIENT = "10.77.0.99", "10.77.0.200"  # the first is also KeepalivedFleet's
INTERVAL = 0.01  # between pings, and so the least that a trial can measure
ORDERLY_AIM = 0.1  # the machine's scheduling decides a time this short, so only the bound is a verdict


class Client:
    """Pings from the switch. Its times are of the wall clock, which ping prints."""

    def __init__(self, fleet: Fleet) -> None:
        self.log = fleet.directory / "ping.log"
        fleet.lan.hub.ip(f"address add {CLIENT}/24 dev br0")
        fleet.spawn(fleet.lan.hub, [program("ping"), "-D", "-n", "-i", str(INTERVAL), ADDRESS], self.log)

    def answers(self, since: float = 0.0) -> list[float]:
        times = map(float, re.findall(r"^\[([\d.]+)\] \d+ bytes from", self.log.read_text(), re.MULTILINE))
        return [at for at in times if at > since]


def holders(fleet: Fleet) -> list[Member]:
    return [member for member in fleet.members if f" {ADDRESS}/" in member.host.run("ip", "-o", "address")]


def silence(fleet: Fleet, holder: Member) -> None:
    """Nothing passes the holder's port any more, and nobody is told."""
    fleet.lan.hub.ip(f"link set {holder.host.port} nomaster")


def stop(_fleet: Fleet, holder: Member) -> None:
    holder.agent.terminate()


def address_cell(row: Row, name: str, fault: Callable[[Fleet, Member], None]) -> Cell:
    def play(fleet: Fleet, number: int, count: int) -> Outcome:
        if os.geteuid() != 0:
            raise Skip("addresses are given by root")
        fleet.start()
        for member in fleet.members if row.transport != "vrrp" else ():
            command = [str(fleet.setup.build / "actorctl"), "-s", str(member.socket), "vip", f"{ADDRESS}/24", "eth0"]
            fleet.spawn(member.host, command, member.log)
        client = Client(fleet)
        fleet.expect("an answer", FORMING, client.answers)
        heartbeat = row.advert or fleet.promise.heartbeat
        time.sleep(2 + number / count * heartbeat)
        found = holders(fleet)
        if len(found) != 1:
            raise Failure(f"{len(found)} hosts have the address")
        began, start = now(), time.time()
        fault(fleet, found[0])
        fleet.expect("another holder", FORMING, lambda: set(holders(fleet)) - set(found), poll=1.0)
        moved = time.time()
        fleet.expect("answers from that holder", FORMING, lambda: client.answers(moved + 0.5), poll=0.5)
        answers = client.answers()
        unanswered = max(b - a for a, b in itertools.pairwise(answers) if b > start)
        # keepalived has only one bound.
        label = "orderly stop" if fault is stop and row.transport != "vrrp" else "host silent"
        return Outcome(0.0, unanswered, fleet.promise.bounds[label] + INTERVAL, began, "the outage is the address's")

    return Cell(row, 3, f"address-{name}", play, repeats=True)


def cells() -> list[Cell]:
    rows = (UDP, MQTT, LAN, KEEPALIVED, KEEPALIVED_FAST)
    return [address_cell(row, name, fault) for row in rows for name, fault in (("silent", silence), ("stop", stop))]


def outages(results: list[Result], row: Row, name: str) -> list[float]:
    return [r.outcome.outage for r in results if r.outcome and r.cell.name == f"{row.name}/3/address-{name}"]


def judge(results: list[Result]) -> Iterator[tuple[str, bool, str]]:
    """Yields the name, verdict and figures of each target whose cells have run."""
    for row, rival in ((UDP, KEEPALIVED), (MQTT, KEEPALIVED), (LAN, KEEPALIVED_FAST)):
        if (own := outages(results, row, "silent")) and (other := outages(results, rival, "silent")):
            median, limit = statistics.median(own), statistics.median(other)
            figures = f"median {median:.3f} s, worst {max(own):.3f} s; {rival.name} {limit:.3f} s, {max(other):.3f} s"
            yield f"target/{row.name}-address-silent", median <= limit, figures


def describe(results: list[Result]) -> Iterator[str]:
    """Yields a line for each time that is measured, but not judged against its aim."""
    for row in (UDP, MQTT, LAN):
        if own := outages(results, row, "stop"):
            times = f"median {statistics.median(own):.3f} s, worst {max(own):.3f} s"
            yield f"figure {row.name}-address-stop: {times}; the aim is {ORDERLY_AIM} s"
