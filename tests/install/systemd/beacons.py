# SPDX-License-Identifier: MIT
"""The steps of the part `beacons`: doc/beacons.md, with two members and a broker."""

import json
from collections.abc import Callable

import manual
from guest import wait
from services import Pair
from tutorial import LISTENER


def await_change(pair: Pair, script: str, *expected: str) -> None:
    """Runs the script on the second member, and waits until the subscriber has these events about it."""

    def changes() -> list[str]:
        events = map(json.loads, (pair.witness.shared / "events").read_text().split("\n")[:-1])
        return [event["event"] for event in events if event.get("member") == pair.guests[1].name]

    before = len(changes())
    pair.guests[1].run(script)
    wait(f"{expected} after `{script}`", 30, lambda: changes()[before:] == list(expected))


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
    """README.md, typed literally: the subscriber sees an agent start and stop"""
    pair.everywhere("systemctl disable --now actord; rm -r /etc/actord/actord.conf /var/lib/actord")
    pair.guests[0].run(manual.block("readme-start"))
    await_members(pair, 1)
    await_change(pair, manual.block("readme-start"), "join")
    await_change(pair, "systemctl stop actord", "leave")


STEPS: tuple[Callable[[Pair], None], ...] = (start_and_subscribe, minimal, readme)
