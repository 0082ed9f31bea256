# SPDX-License-Identifier: MIT
"""The steps of the part `beacons`: doc/beacons.md, README.md and doc/serf.md, with two members and a broker. Each
recipe finds the agents of the one before it running."""

import json
from collections.abc import Callable

import manual
from clock import Failure, check
from fleet import start_in_background
from guest import wait
from services import Pair
from tutorial import LISTENER

PACKAGES = "gcc, libc6-dev, serf"


def await_change(pair: Pair, script: str, *expected: str) -> None:
    """Runs the script on the second member, and waits until the subscriber has these events about it."""

    def changes() -> list[str]:
        events = map(json.loads, (pair.witness.shared / "events").read_text().split("\n")[:-1])
        return [event["event"] for event in events if event.get("member") == pair.guests[1].name]

    before = len(changes())
    pair.guests[1].run(script)
    try:
        wait(f"{expected} after `{script}`", 30, lambda: changes()[before:] == list(expected))
    except Failure as failure:
        raise Failure(f"{failure}; before it came {changes()[:before]}, and then {changes()[before:]}") from None


def await_members(pair: Pair, count: int) -> None:
    def listed() -> list[str]:
        printed = pair.witness.attempt("timeout 2 " + manual.block("beacons-members")).stdout
        return sorted(json.loads(printed or "{}").get("members", []))

    wait(f"a list of {count}", 30, lambda: listed() == [guest.name for guest in pair.guests[:count]])


def start_and_subscribe(pair: Pair) -> None:
    """doc/beacons.md, typed literally: the subscriber sees a member start, stop and crash"""
    pair.witness.write("/etc/mosquitto/conf.d/lan.conf", LISTENER)
    pair.witness.run("systemctl restart mosquitto")
    for guest in (*pair.guests, pair.witness):
        guest.run(f"echo 192.0.2.{pair.witness.host.number} broker.example >>/etc/hosts")
    pair.everywhere(f"apt-get install -y {pair.package}")
    pair.witness.write("/root/subscribe", manual.block("beacons-subscribe"))
    pair.witness.run("touch /shared/events; systemd-run -p StandardOutput=append:/shared/events sh /root/subscribe")
    pair.guests[0].run(manual.block("beacons-start"))
    wait("a turn", 30, lambda: '"slot"' in (pair.witness.shared / "events").read_text())
    await_change(pair, manual.block("beacons-start"), "join")
    await_change(pair, "systemctl stop actord", "leave")
    await_change(pair, "systemctl start actord", "join")
    await_change(pair, "systemctl kill --signal=KILL actord", "leave", "join")


def minimal(pair: Pair) -> None:
    """under the profile minimal, the subscriber sees the same, and a late one gets the members"""
    pair.everywhere(manual.block("beacons-minimal"))
    await_members(pair, 2)
    pair.guests[1].run("systemctl stop actord")
    await_members(pair, 1)
    await_change(pair, "systemctl start actord", "join")
    await_members(pair, 2)


def readme(pair: Pair) -> None:
    """README.md, typed literally: the agents serve the page, and the subscriber sees one stop and start"""
    pair.everywhere(manual.block("readme-start"))
    pair.everywhere("curl -fsS http://127.0.0.1:8080/")
    await_members(pair, 2)
    await_change(pair, "systemctl stop actord", "leave")
    await_change(pair, manual.block("readme-start"), "join")


def serf(pair: Pair) -> None:
    """doc/serf.md, typed literally after the README: the program gets each join and leave over Serf"""
    first, second = pair.guests
    key = first.run("serf keygen")
    for guest in pair.guests:
        pair.everywhere(f"echo {guest.host.address} {guest.name} >>/etc/hosts")
    names = f"{first.name} {second.name}"
    pair.everywhere(manual.block("serf-config").replace("host1 host2", names).replace("KEY", key))
    wait("both hosts in Serf", 60, lambda: first.succeeds(f"serf members -status alive | grep {second.name}"))
    pair.everywhere(manual.block("serf-agent"))

    first.run("apt-get install -y /shared/libasyncactor*.deb")
    first.write("/root/sensor.c", manual.blocks("readme-member")[0])
    start_in_background(first, "program", manual.block("serf-leader"))

    def callbacks(name: str) -> list[str]:
        lines = (first.shared / "program").read_text().splitlines()
        return [line.split(":")[0] for line in lines if line in (f"join: {name}", f"leave: {name}")]

    wait("the program's joins", 60, lambda: callbacks(first.name) and callbacks(second.name))
    wait("the program's lead", 60, lambda: "leader: me" in (first.shared / "program").read_text())
    expected = ["join"]
    for script, event in 2 * [("systemctl stop actord", "leave"), ("systemctl start actord", "join")]:
        if event == "leave":  # an agent that stops before it has met the others repeats its events (doc/serf.md)
            wait("the members", 30, lambda: second.succeeds(f"actorctl members | grep -w {first.name}"))
        await_change(pair, script, event)
        expected.append(event)
        wait(f"the program's {event}", 30, lambda: len(callbacks(second.name)) >= len(expected))
        check(callbacks(second.name) == expected, f"the program has got {callbacks(second.name)}")


STEPS: tuple[Callable[[Pair], None], ...] = (start_and_subscribe, minimal, readme, serf)
