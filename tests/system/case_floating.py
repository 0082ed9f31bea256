# SPDX-License-Identifier: MIT
"""`actorctl vip` on hosts in network namespaces, as their kernels and a client see it."""

import contextlib
import math
import os
import re
import signal
import subprocess

from case_udp import start_lan
from cases import ADDRESS_LIFETIME, case
from clock import check, deadline, now, wait_until
from ctl import ACTORCTL, ask, ctl, start_agent
from floating import require_vip
from lan import Host
from processes import family_of
from world import STEADY, Timing, World

V4, V6 = "10.77.0.99/24", "fd77::99/64"
NO_CAPABILITIES = ("setpriv", "--bounding-set=-all", "--inh-caps=-all")


class Site:
    """Hosts a and b, each with an agent and `actorctl vip`, and a client. The agents talk over eth0."""

    def __init__(self, world: World, prefix: str, device: str = "eth0", before: tuple[str, ...] = ()) -> None:
        require_vip()
        self.world, self.address, self.device = world, prefix.split("/")[0], device
        self.lan = start_lan(world, "abc")
        self.hosts = dict(zip("ab", self.lan.hosts, strict=False))
        self.client = self.lan.host(3)
        for host in self.lan.hosts:
            host.ip(f"address add fd77::{host.number}/64 dev eth0")
            if device != "eth0":
                host.ip(f"link add {device} up type veth peer name cable", "link set cable up", *before)
        self.agents = {name: start_agent(world, name) for name in self.hosts}
        self.runners = {name: self.start_runner(name, prefix) for name in self.hosts}
        world.wait("a group", 10, lambda: len({e.node.name for e in world.events("settled") if e["total"] == 2}) == 2)
        self.first = world.wait("one holder", 10, lambda: len(found := self.holders()) == 1 and found[0])
        self.second = "b" if self.first == "a" else "a"

    def start_runner(self, name: str, prefix: str) -> subprocess.Popen:
        command = [ACTORCTL, "--socket", self.agents[name].socket, "vip", prefix, self.device]
        runner = subprocess.Popen([*self.hosts[name].prefix, *command], stderr=subprocess.DEVNULL)
        self.world.stack.callback(runner.wait)
        self.world.stack.callback(runner.kill)
        return runner

    def has_address(self, name: str) -> bool:
        return f" {self.address}/" in self.hosts[name].run("ip", "-o", "address", "show")

    def holders(self) -> list[str]:
        return [name for name in self.hosts if self.has_address(name)]

    def await_holders(self, *names: str, seconds: float = 5) -> None:
        self.world.wait(f"address on exactly {names}", seconds, lambda: self.holders() == sorted(names))

    def point_client_at(self, name: str) -> None:
        """The client sends nothing, so only an announcement can change this entry."""
        self.client.ip(f"neigh replace {self.address} dev eth0 lladdr {mac_of(self.hosts[name])} nud stale")

    def client_entry(self) -> str:
        return self.client.run("ip", "neigh", "show", self.address)

    def await_client_at(self, name: str) -> None:
        mac = mac_of(self.hosts[name])
        self.world.wait(f"announcement of {name}", 3, lambda: mac in self.client_entry())


def mac_of(host: Host) -> str:
    return host.run("ip", "-brief", "link", "show", "eth0").split()[2]


def check_failover(world: World, prefix: str) -> Site:
    """The address comes back when deleted, leaves a host whose agent is frozen, and the client is told."""
    site = Site(world, prefix)
    site.hosts[site.first].ip(f"address delete {prefix.replace('/24', '/32')} dev eth0")
    site.await_holders(site.first)
    site.point_client_at(site.first)
    site.agents[site.first].freeze()
    world.wait("address on the successor", 10, lambda: site.has_address(site.second))
    check(not site.has_address(site.first), "the address is on both hosts")
    site.await_client_at(site.second)
    site.agents[site.first].kill()
    return site


@case(seconds=11, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_ipv4(world: World) -> None:
    """After a failover, SIGTERM removes the address, and the host's younger address in the subnet stays."""
    site = check_failover(world, V4)
    host, runner = site.hosts[site.second], site.runners[site.second]
    host.ip(f"address delete {host.address}/24 dev eth0", f"address add {host.address}/24 dev eth0")
    runner.terminate()
    check(runner.wait(deadline(5)) == 0, f"actorctl exits with {runner.returncode}")
    check(not site.has_address(site.second), "the address outlives actorctl")
    check(f" {host.address}/" in host.run("ip", "-o", "address", "show"), "the host has lost its own address")


@case(seconds=11, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_ipv6(world: World) -> None:
    """After a failover, the hosts keep their route and source address, and a router is announced as one."""
    site = check_failover(world, V6)
    for host in site.hosts.values():
        route = host.run("ip", "-6", "route", "show", "fd77::/64")
        check(route and "expires" not in route, f"the route of the subnet is {route!r}")
        source = host.run("ip", "-6", "route", "get", "fd77::98")
        check(f"src fd77::{host.number} " in source, f"the host speaks from {source}")
    check("router" not in site.client_entry(), "a host is announced as a router")
    site.hosts[site.second].run("sh", "-c", "echo 1 >/proc/sys/net/ipv6/conf/eth0/forwarding")
    world.wait("router flag", 3, lambda: "router" in site.client_entry())


@case(seconds=13, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_partition(world: World) -> None:
    """A client that was cut off long after the first announcements learns the holder when the network heals."""
    site = Site(world, V4)
    site.lan.cut(site.client.number)
    site.point_client_at(site.second)
    wait_until(now() + 3.5)
    check(mac_of(site.hosts[site.second]) in site.client_entry(), "the partition lets announcements pass")
    site.lan.heal()
    site.await_client_at(site.first)


@case(seconds=10, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_expires(world: World) -> None:
    """The kernel removes the address when no process of actorctl can."""
    site = Site(world, V4)
    for pid in family_of(site.runners[site.first].pid):
        os.kill(pid, signal.SIGSTOP)
        world.stack.callback(thaw, pid)
    world.wait("expiry", 3, lambda: not site.has_address(site.first))


def thaw(pid: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, signal.SIGCONT)


@case(seconds=13, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_device_down(world: World) -> None:
    """The address leaves a device that has no carrier or is down, and returns when the carrier does."""
    site = Site(world, "fd78::99/64", device="eth1")
    check("fd78::/64" in site.hosts[site.first].run("ip", "-6", "route"), "the subnet has no route")
    site.hosts[site.first].ip("link set cable down")
    site.await_holders(site.second)
    site.hosts[site.second].ip("link set eth1 down")
    site.await_holders()
    site.hosts[site.first].ip("link set cable up")
    site.await_holders(site.first, seconds=15)
    history = ctl(site.agents[site.first], "history").stdout
    check("vip: fd78::99/64 on eth1: waiting for the device" in history, history)


@case(seconds=11, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_is_not_own_address(world: World) -> None:
    """The holder's own address is renewed, which makes the floating one the oldest of the subnet."""
    site = Site(world, V4)
    host, start = site.hosts[site.first], now()
    host.ip(f"address delete {host.address}/24 dev eth0", "address add 10.77.0.50/24 dev eth0")
    world.wait("new own address", 10, lambda: any(e["ip"] == "10.77.0.50" for e in world.events("peer", start)))
    wrong = [event.data for event in world.events("peer") if site.address in str(event.data)]
    check(not wrong, f"the floating address is announced: {wrong}")


@case(seconds=8, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_is_never_the_source(world: World) -> None:
    """The holder's own address is removed and added again. Its subnet is reachable meanwhile, and afterwards the
    host's routes and source addresses are as before, also for a route that names no source."""
    site = Site(world, "10.78.0.99/24", device="eth1", before=("address add 10.78.0.1/24 dev eth1",))
    host = site.hosts[site.first]
    host.ip("route add 10.79.0.0/24 dev eth1")
    routes = host.run("ip", "route")
    host.ip("address delete 10.78.0.1/24 dev eth1")
    world.wait("route to the subnet", 2, lambda: "dev eth1" in host.run("ip", "route", "get", "10.78.0.7"))
    host.ip("address add 10.78.0.1/24 dev eth1")
    check("src 10.78.0.1 " in host.run("ip", "route", "get", "10.78.0.7"), "the floating address is the source")
    world.wait("own source address", 2, lambda: "src 10.78.0.1 " in host.run("ip", "route", "get", "10.79.0.7"))
    world.wait("the former routes", 2, lambda: host.run("ip", "route") == routes)
    site.await_holders(site.first)


@case(seconds=8, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_keeps_route_of_host(world: World) -> None:
    """A host has an expiring route to the subnet but no address there, as after a router advertisement. The floating
    address neither shortens nor removes that route, and leaves none of its own."""
    route = "route add fd78::/64 dev eth1 proto kernel metric 256 expires 900"
    site = Site(world, "fd78::99/64", device="eth1", before=(route,))
    site.runners[site.first].terminate()
    site.await_holders(site.second)
    for name, count in ((site.first, 1), (site.second, 2)):
        routes = site.hosts[name].run("ip", "-6", "route", "show", "fd78::/64").splitlines()
        check(len(routes) == count and re.search(r"metric 256 expires [89]\d\dsec", routes[0]), f"{name}: {routes}")


@case(seconds=10, timing=Timing(20.0, 3.0), real_clock=ADDRESS_LIFETIME)
def vip_outlasts_stall_within_lease(world: World) -> None:
    """With a lease of 6 s, the address stays while all processes of actorctl stall for 2.5 s."""
    require_vip()
    host = start_lan(world, "a").host(1)
    command = [*host.prefix, ACTORCTL, "--socket", start_agent(world, "a").socket, "vip", V4, "eth0"]
    runner = subprocess.Popen(command, stderr=subprocess.DEVNULL)
    world.stack.callback(runner.wait)
    world.stack.callback(runner.kill)
    world.wait("address", 15, lambda: " 10.77.0.99/" in host.run("ip", "-o", "address"))
    for pid in family_of(runner.pid):
        os.kill(pid, signal.SIGSTOP)
        world.stack.callback(thaw, pid)
    wait_until(now() + 2.5)
    check(" 10.77.0.99/" in host.run("ip", "-o", "address"), "the address has expired within the lease")


@case(seconds=30, timing=Timing(1.0, 0.1))
def vip_is_renewed_in_time_with_a_short_lease(world: World) -> None:
    """As with the profile `lan`, the lease is shorter than the time between two looks at the address. Linux removes an
    expired address only now and then, so this compares each renewal with the lifetime before it."""
    site = Site(world, V4)
    command = [*site.hosts[site.first].prefix, "ip", "-4", "-oneline", "monitor", "address"]
    monitor = world.stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
    world.stack.callback(monitor.kill)
    end, expires = now() + 20, math.inf
    while now() < end:
        line = monitor.stdout.readline()
        if line.startswith("Deleted"):  # by the kernel's clock, which can be ahead of the virtual one
            continue
        check(now() < expires, f"the address was renewed {now() - expires:.3f} s after the end of its lifetime")
        expires = now() + int(re.search(r"valid_lft (\d+)sec", line)[1])


@case(seconds=16, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_comes_first_and_goes_last(world: World) -> None:
    """A command and the hooks find the address at their start, although its runner is late, and at the end of a stop
    that outlasts the lease."""
    require_vip()
    host, log = start_lan(world, "a").host(1), world.dir / "log"
    log.touch()
    note = f"echo $0 $(PATH=$PATH:/usr/sbin ip -o address | grep -c 10.77.0.99/) >>{log}"
    hooks = ["--on", "steady=" + note.replace("$0", "hook")]
    slow = "{ sleep 3.5; " + note.replace("$0", "unhook") + "; }"
    hooks += ["--on", f'unsteady=[ "$ACTOR_REASON" = reassert ] || {slow}']
    agent = start_agent(world, "a", "--disabled", *hooks)
    start, stop = note.replace("$0", "start"), note.replace("$0", "stop")
    script = f"trap 'sleep 2.5; {stop}; exit' TERM; {start}; sleep 600 & wait"
    for words in (("run", "--grace", "20", "--", "sh", "-c", script), ("vip", V4, "eth0")):
        runner = subprocess.Popen([*host.prefix, ACTORCTL, "-s", agent.socket, *words], stderr=subprocess.DEVNULL)
        world.stack.callback(runner.wait)
        world.stack.callback(runner.kill)
    world.wait("two runners", 5, lambda: ask(agent, "status")["groups"][0]["runners"] == 2)
    runner.send_signal(signal.SIGSTOP)
    ctl(agent, "enable")
    wait_until(world.await_event("steady", 10).mono + 0.3)
    runner.send_signal(signal.SIGCONT)
    world.wait("both starts", 5, lambda: log.read_text().count("\n") == 2)
    ctl(agent, "disable")
    world.wait("both stops", 10, lambda: log.read_text().count("\n") == 4)
    check(sorted(log.read_text().splitlines()) == ["hook 1", "start 1", "stop 1", "unhook 1"], log.read_text())
    world.wait("removal of the address", 2, lambda: " 10.77.0.99/" not in host.run("ip", "-o", "address"))


@case(seconds=2)
def vip_refusals(world: World) -> None:
    """Mistakes show at the start, on a node that does not lead, and change no address."""
    require_vip()
    host = start_lan(world, "a").host(1)
    for wrapper, address, device, status, words in (
        ((), "10.77.0", "eth0", 2, "not an IP address"),
        ((), "1" * 100, "eth0", 2, "not an IP address"),
        ((), "10.77.0.99/", "eth0", 2, "1 to 32"),
        ((), "10.77.0.99/280", "eth0", 2, "1 to 32"),
        ((), "fd77::99/129", "eth0", 2, "1 to 128"),
        ((), "224.0.0.1", "eth0", 2, "not a unicast address"),
        ((), "::", "eth0", 2, "not a unicast address"),
        ((), V4, "e" * 300, 2, "1 to 15 bytes"),
        ((), V4, "eth7", 125, "No such device"),
        ((), f"{host.address}/24", "eth0", 125, "configured with that address"),
        (NO_CAPABILITIES, V4, "eth0", 125, "CAP_NET_ADMIN"),
    ):
        command = [*host.prefix, *wrapper, ACTORCTL, "-s", world.dir / "none.sock", "vip", address, device]
        done = subprocess.run(command, capture_output=True, text=True, timeout=deadline(5), check=False)
        check(done.returncode == status and words in done.stderr, f"{address} {device}: {done}")
    check(f" {host.address}/" in host.run("ip", "-o", "address", "show"), "the host has lost its own address")


@case(seconds=8, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def vip_gives_routes_their_source_back(world: World) -> None:
    """The host's routes outlast an address that was made their source. A route that was added for it goes with it."""
    site = Site(world, V4)
    host, source = site.hosts[site.first], f"src {site.address}"
    before = host.run("ip", "-4", "route")
    host.ip(
        f"route change 10.77.0.0/24 dev eth0 proto kernel {source}",
        f"route change default dev eth0 {source}",
        f"route add 198.51.100.0/24 via 10.77.0.3 {source}",
    )
    site.agents[site.first].freeze()
    site.await_holders(site.second, seconds=10)
    after = host.run("ip", "-4", "route")
    check(after == before, f"the routes were\n{before}and are\n{after}")
    site.agents[site.first].kill()
