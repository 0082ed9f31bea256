# SPDX-License-Identifier: MIT
"""The event topic and the C callbacks, with the package's agent under systemd. The servers and the other members run
outside the guest, on its loopback interface."""

import os
import sys
from collections.abc import Callable
from typing import TYPE_CHECKING

from clock import Failure
from guest import Guest
from processes import ROOT
from world import World, judge

sys.path.append(str(ROOT / "tests/interop"))
from case_event_topic import GROUP, play
from mixed import MIXED, Mixed
from mixed_serf import MixedOverSerf

if TYPE_CHECKING:
    from steps import Site

ROUNDS = int(os.environ.get("ROUNDS", "10"))
NO_RESTART = "/etc/systemd/system/actord.service.d/no-restart.conf"


class Service:
    """actord.service. It stays down after a crash until crash() allows systemd to restart it."""

    name = "agent"

    def __init__(self, guest: Guest, world: World, settings: str) -> None:
        self.guest = guest
        timing = f"cycle = {world.timing.cycle} gap = {world.timing.gap} params-version = 1 lease = longest"
        guest.write("/etc/actord/actord.conf", f"node = {self.name}\n{settings}\ngroup {GROUP} {{ {timing} }}")
        guest.write(NO_RESTART, "[Service]\nRestart=no")
        guest.run("systemctl daemon-reload")
        world.stack.callback(self.stop)

    def start(self) -> None:
        self.guest.run("systemctl start actord")

    def stop(self) -> None:
        self.guest.run("systemctl stop actord")

    def kill(self) -> None:
        self.guest.run("systemctl kill --signal=KILL actord")

    def crash(self) -> None:
        self.guest.run(f"rm -f {NO_RESTART}; systemctl daemon-reload; systemctl reset-failed")
        self.kill()


def play_in(guest: Guest, prepare: Callable[[World], tuple[Mixed, str, list[str]]]) -> None:
    """`prepare` returns the group, the service's settings and the options of the second agent."""

    def run(world: World) -> None:
        world.lease_options = ("--lease", "longest")
        mixed, settings, options = prepare(world)
        service = Service(guest, world, settings)
        observers = play(mixed, service, ROUNDS, *options)
        for _ in range(ROUNDS):
            observers.expect(service, "crash", "leave", "join")
        print(f"# {observers.summary()}")

    guest.run("dpkg -i /shared/new/actord_*.deb")
    world = World("members", MIXED)
    try:
        guest.host.inside(lambda: judge(world, run))
    except Failure as failure:
        raise Failure("\n".join([str(failure), *world.trace])) from None


def on_mqtt(site: "Site") -> None:
    """on mosquitto, the topic and the callbacks report each start, stop and crash of three kinds of member"""
    play_in(site.guests[0], lambda world: (Mixed(world, group=GROUP), f'transport = "{world.url}"', []))


def on_serf(site: "Site") -> None:
    """the same on Serf, with the topic from --events-to"""

    def prepare(world: World) -> tuple[Mixed, str, list[str]]:
        broker = world.start_broker()
        mixed = MixedOverSerf(world, ("agent", "second", "observer", "program", "python"), GROUP)
        return mixed, f'transport = "{world.urls["agent"]}"\nevents-to = "{broker.url}"', ["--events-to", broker.url]

    play_in(site.guests[1], prepare)


STEPS = (on_mqtt, on_serf)
