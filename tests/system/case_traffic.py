# SPDX-License-Identifier: MIT
"""The traffic in the metrics and in the estimate of --check, compared with what a host's interface counts."""

import json
import re

import api
from case_tls import Authority
from cases import case
from clock import check, now
from ctl import ctl, start_agent
from processes import Broker, Node
from site_of_hosts import Site, unicast
from world import STEADY, TOLERANT, Timing, World

BROKER_IP = "10.77.0.1"
WAYS = {"sent": "tx", "received": "rx"}
ETHERNET_BYTES, HEADER_BYTES = 14, 52
PERIODS = {"day": 86400, "month": 30 * 86400}


def make_site(world: World, names: str) -> Site:
    site = Site(world)
    site.lan(names)
    for host in site.hosts.values():
        host.run("sh", "-c", "echo 1 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6")
    return site


class RemoteBroker:
    """A mosquitto on the host a."""

    def __init__(self, site: Site, *lines: str) -> None:
        self.site, self.broker = site, Broker(site.dir, "allow_anonymous true", *lines)
        self.broker.config.write_text(self.broker.config.read_text().replace("127.0.0.1", BROKER_IP))
        self.url = f"mqtt://{BROKER_IP}:{self.broker.port}"
        self.start()

    def start(self) -> None:
        host = self.site.hosts["a"]
        command = [*host.prefix, self.broker.program, "-c", str(self.broker.config)]
        self.node = self.site.world.spawn("broker", command)
        self.site.world.wait("a broker that listens", 5, lambda: host.run("ss", "-tlnH"))


def series_of(node: Node) -> dict[tuple[str, str], int]:
    """The byte counters, by direction and URL."""
    text = api.ask(node.socket, "/metrics")[1]
    found = re.findall(r'^actord_transport_(\w+)_bytes_total\{url="(.*)"\} (\d+)$', text, re.MULTILINE)
    series = {(way, url): int(count) for way, url, count in found}
    check(len(series) == len(found), f"a series is repeated: {found}")
    return series


class Meter:
    """Follows one host and its agent. Each reading also checks that no counter has fallen or vanished."""

    def __init__(self, site: Site, name: str) -> None:
        self.site, self.name = site, name
        self.series: dict[tuple[str, str], int] = {}
        self.start = dict.fromkeys(WAYS, 0), self.on_interface()

    def on_interface(self) -> dict[str, int]:
        counts = json.loads(self.site.hosts[self.name].run("ip", "-j", "-s", "link", "show", "eth0"))[0]["stats64"]
        return {way: counts[key]["bytes"] - ETHERNET_BYTES * counts[key]["packets"] for way, key in WAYS.items()}

    def in_metrics(self) -> dict[str, int]:
        earlier, self.series = self.series, series_of(self.site.agents[self.name])
        check(all(self.series.get(key, -1) >= count for key, count in earlier.items()), f"{earlier}, {self.series}")
        return {way: sum(count for key, count in self.series.items() if key[0] == way) for way in WAYS}

    def restart(self) -> None:
        self.start = self.in_metrics(), self.on_interface()

    def await_agreement(self, least: int, tolerance: float = 0.05) -> None:
        """Waits until at least so many bytes have passed in each direction, and the metrics have them."""

        def agree() -> bool:
            counted, real = (
                [last[way] - first[way] for way in WAYS]
                for last, first in zip((self.in_metrics(), self.on_interface()), self.start, strict=True)
            )
            self.site.world.trace.append(f"{self.name}: the metrics have {counted}, and the interface {real}")
            return min(real) > least and all(abs(a / b - 1) < tolerance for a, b in zip(counted, real, strict=True))

        self.site.world.wait(f"metrics of {self.name} that agree with its interface", 20, agree)


@case(seconds=12, timing=TOLERANT, long_lease=True, partitioned=True)
def metrics_count_bytes(world: World) -> None:
    """The byte counters agree with those of the host's interface, on MQTT and on UDP."""
    site = make_site(world, "abcd")
    site.start("b", url=RemoteBroker(site).url)
    site.start("cd", "--gap", "0.05", "--cycle", "0.3", group="h", url=unicast("10.77.0.3", "10.77.0.4"))
    for name in "bc":
        world.await_event("settled", 10, node=site.agents[name])
        meter = Meter(site, name)
        meter.restart()
        meter.await_agreement(2000, 0.1)


def count_clients(world: World, site: Site, broker: RemoteBroker, url: str, *options: str) -> None:
    """Each group has a connection for its register and one for Home Assistant, and they all connect at once."""
    file = site.dir / "groups.conf"

    def write(groups: str) -> None:
        sections = "".join(f'group {group} {{ watch {{ topic = "{group}/+" }} }}\n' for group in groups)
        file.write_text(f"homeassistant-names = true\n{sections}")

    def await_connections(count: int) -> None:
        def is_reached() -> bool:
            meter.in_metrics()
            return len(site.hosts["b"].run("ss", "-tnH", "state", "established").splitlines()) == count

        world.wait(f"{count} connections", 30, is_reached)

    write("ghij")
    meter = Meter(site, "b")
    agent = site.agents["b"] = start_agent(world, "b", "-c", str(file), *options, groups=(), url=url)
    await_connections(9)
    meter.await_agreement(20000)

    write("gh")
    check(ctl(agent, "reload").returncode == 0, "the reload has failed")
    await_connections(5)
    meter.await_agreement(20000)

    killed = broker.node.kill()
    world.await_event("link-down", 10, killed, node=agent)
    meter.restart()
    broker.start()
    await_connections(5)
    meter.await_agreement(10000)


@case(seconds=20, timing=TOLERANT, long_lease=True)
def metrics_count_all_connections(world: World) -> None:
    """The byte counters include the further connections to the broker, also after a reload and an outage."""
    site = make_site(world, "ab")
    broker = RemoteBroker(site)
    count_clients(world, site, broker, broker.url)


@case(seconds=20, timing=TOLERANT, long_lease=True)
def metrics_count_all_connections_with_tls(world: World) -> None:
    """The same with TLS, whose handshakes overlap."""
    site, ca = make_site(world, "ab"), Authority(world.dir, "ca")
    certificate, key = ca.certify("broker", f"subjectAltName = IP:{BROKER_IP}")
    broker = RemoteBroker(site, f"certfile {certificate}", f"keyfile {key}")
    count_clients(world, site, broker, broker.url.replace("mqtt", "mqtts"), "--ca", str(ca.certificate))


@case(seconds=20, timing=STEADY, partitioned=True)
def metrics_count_other_brokers(world: World) -> None:
    """The byte counters include events-to, a witness, and the connection with which a station takes the turn."""
    site = make_site(world, "abcde")
    url, bus = RemoteBroker(site).url, f"local:{world.dir}/bus"
    site.start("b", "--states", "--events-to", url, url=bus)
    site.start("c", "--events-to", url, group="h", url=url)
    site.start("d", "--voters", "d", "--voters", "a", "--witness", url, group="i", url=bus)
    site.start("a", "--voters", "d", "--voters", "a", "--witness", url, "--never", group="i", url=bus)
    site.start("e", "--profile", "station", group="j", url=url)
    world.await_event("tag", 30, node=site.agents["e"])
    meters = {name: Meter(site, name) for name in "bcde"}
    for meter in meters.values():
        meter.restart()  # the hosts' ARP requests have gone to all
    for name in "bce":
        meters[name].await_agreement(3000)
    meters["d"].await_agreement(3000, 0.2)  # the traffic is too small to hide ARP and TCP's options


def estimate(world: World, period: str, *options: str) -> list[int]:
    """The MB in that period that --check gives for stations and watches: for one agent, and for each of two."""
    text = world.run("--check", "-n", "b", "-g", "g", "-t", "mqtt://127.0.0.1", *world.timing.options, *options).stdout
    found = re.search(rf"about (\d+) / (\d+) MB a {period}", text)
    return [int(number) for number in found.groups()] if found else []


def on_register_connection(site: Site, name: str, broker: RemoteBroker) -> int:
    """The bytes that the kernel has counted on that connection, with headers."""
    port = re.findall(rf":(\d+) as actord-{name}-\w+-r", "\n".join(broker.node.log))[-1]
    counts = dict(re.findall(r"(\w+):(\d+)", site.hosts[name].run("ss", "-tinH", "sport", "=", port)))
    headers = HEADER_BYTES * (int(counts["segs_out"]) + int(counts["segs_in"]))
    return int(counts["bytes_sent"]) + int(counts["bytes_received"]) + headers


@case(seconds=240, timing=Timing(3.0, 0.5), partitioned=True)
def check_estimates_watches(world: World) -> None:
    """The estimates of --check are close to the traffic of the register's connection, idle and during an absence."""
    site = make_site(world, "abcde")
    broker, minimal = RemoteBroker(site), ("--profile", "minimal", "--watch", "tasmota")
    check(not estimate(world, "month", "--profile", "minimal"), "an agent without stations has the estimate")
    setups = {"b": minimal, "cd": minimal, "e": ("--stations", "--keepalive", "6")}
    for names, options in setups.items():
        site.start(names, *options, "--leave-after", "600", group=names[0], url=broker.url)

    def read(after_s: float) -> tuple[float, dict[str, int]]:
        began = now()
        world.wait("the time of the reading", after_s, lambda: now() > began + after_s)
        return now(), {name: on_register_connection(site, name, broker) for name in "bcde"}

    def compare(period: str, from_s: float, for_s: float) -> None:
        (first, before), (last, after) = read(from_s), read(for_s)
        for names, options in setups.items():
            real = max(after[name] - before[name] for name in names) * PERIODS[period] / (last - first) / 1e6
            estimated = estimate(world, period, *options)[len(names) - 1]
            result = f"{names}: {real:.0f} MB a {period}, estimated {estimated}"
            world.note(result)
            # On the virtual clock, TCP delays no acknowledgement, and so sends more of them.
            check(0.75 < estimated / real < 1.15, result)

    def has_station(group: str) -> bool:
        return bool(api.ask(site.agents[group].socket, f"/v1/groups/{group}/stations")[1]["stations"])

    # The agents first verify their registers. The measurement covers four probes of the slower agent.
    compare("month", 60, 120)

    for group in "bce":
        name = f"station-{group}"
        station = world.node(name, "--profile", "quiet", groups=group, url=broker.url, prefix=site.hosts["a"].prefix)
        world.wait("the station's join", 10, lambda group=group: has_station(group))
        station.kill()
    compare("day", 2, 15)
