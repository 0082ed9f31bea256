# SPDX-License-Identifier: MIT
"""A floating address: examples/vip on hosts that die, freeze and end."""
import os
import pathlib
import subprocess
import threading
import time
from typing import Optional

from case_udp import start_lan
from cases import ADDRESS_LIFETIME, case
from clock import Skip, check, now, wait_until
from ctl import ACTORCTL, await_socket, require_ctl
from lan import Host, Lan
from world import STEADY, World

VIP = pathlib.Path(__file__).resolve().parents[2] / "examples" / "vip"
ADDRESS = "10.77.0.99"
NAMES = "abc"


def host_of(lan: Lan, name: str) -> Host:
    return lan.host(NAMES.index(name) + 1)


class Watcher:
    """Looks all the time which hosts have the address."""

    def __init__(self, world: World, lan: Lan) -> None:
        self.seen: list[tuple[float, list[str]]] = []
        self.world, self.lan = world, lan
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.watch, daemon=True)
        self.thread.start()
        world.stack.callback(self.end)

    def end(self) -> None:
        self.ended.set()
        self.thread.join()

    def has_address(self, name: str) -> bool:
        return ADDRESS in host_of(self.lan, name).run("ip", "-4", "-o", "address", "show")

    def watch(self) -> None:
        while not self.ended.wait(0.05):
            at = now()
            hosts = [name for name in NAMES if self.has_address(name)]
            if len(hosts) > 1 and not self.has_address(hosts[0]):  # the address moved between two looks
                hosts.pop(0)
            self.seen.append((at, hosts))

    def holder(self, after: float, but: str = "") -> Optional[str]:
        return next((hosts[0] for at, hosts in list(self.seen)
                     if at > after and hosts and hosts[0] != but), None)

    def check_never_two(self) -> None:
        for _, hosts in list(self.seen):
            check(len(hosts) <= 1, f"the address was on {hosts}")


@case(seconds=30, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def floating_address(world: World) -> None:
    """It is on one host, and never on two: the holder's host is killed, frozen, ended in order."""
    require_ctl()
    if os.geteuid() != 0:
        raise Skip("addresses are given by root")
    lan = start_lan(world, NAMES)
    agents, runners = {}, {}

    def start(name: str) -> None:
        socket = world.dir / f"{name}{time.monotonic_ns()}.sock"
        agents[name] = world.node(name, "--listen", str(socket))
        await_socket(world, socket)
        runners[name] = subprocess.Popen(
            [*world.places[name], str(ACTORCTL), "--socket", str(socket), "run", "--grace", "0",
             "--", str(VIP), f"{ADDRESS}/24", "eth0"], start_new_session=True,
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        world.stack.callback(runners[name].wait)
        world.stack.callback(runners[name].kill)

    for name in NAMES:
        start(name)
    watcher = Watcher(world, lan)
    begin = now()
    for how in ("killed", "frozen", "ended"):
        holder = world.wait("holder", 20, lambda: watcher.holder(begin))
        begin = now()
        if how == "ended":
            agents[holder].terminate()
        elif how == "frozen":
            agents[holder].freeze()
        else:
            agents[holder].kill()
        heir = world.wait(f"another holder than {holder}", 20,
                          lambda: watcher.holder(begin, but=holder))
        world.note(f"{how}: {heir} has it after {now() - begin:.1f} s")
        if how == "frozen":
            agents[holder].kill()
        runners[holder].terminate()
        runners[holder].wait(10)
        start(holder)
        begin = now()
    watcher.check_never_two()


@case(seconds=8, real_clock=ADDRESS_LIFETIME)
def floating_address_lingers(world: World) -> None:
    """Linux looks for lapsed addresses when any address changes, and then not for a second. The next host
    waits long enough for that."""
    if os.geteuid() != 0:
        raise Skip("addresses are given by root")
    lan = start_lan(world, NAMES)
    watcher = Watcher(world, lan)
    host_of(lan, "a").ip(f"address add {ADDRESS}/24 dev eth0 valid_lft 1 preferred_lft 1")
    renewed = now()
    script = subprocess.Popen([*world.places["b"], str(VIP), f"{ADDRESS}/24", "eth0"])
    world.stack.callback(script.wait)
    world.stack.callback(script.kill)
    wait_until(renewed + 0.7)
    host_of(lan, "a").ip("address add 10.78.0.1/24 dev eth0")
    world.wait("address on b", 5, lambda: watcher.holder(renewed, but="a"))
    watcher.check_never_two()
