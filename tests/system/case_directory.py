# SPDX-License-Identifier: MIT
"""Who is where: each node's one address, and the directory in files, in a Redis and in the API."""
import contextlib
import dataclasses
import getpass
import json
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import threading
import time
from typing import Any, Callable, Optional

import cbor
from api import ask
from case_serf import OVER_SERF
from cases import FLOOD, SERF, case
from clock import ALLOWANCE, Failure, Skip, check, check_duration, deadline, now, wait_until
from lan import Host, Lan
from processes import Node, Process, free_port
from redis_server import Connection, Redis, read_peers
from serf import Cluster
from world import Timing, World

CHANGES = int(os.environ.get("CHANGES", "6"))
TOLD = 1.0  # by when all others have written a change down
TOLD_BY_SERF = 3.0
MISSED = 0.5  # until one that is killed is away
QUIET = 0.2  # without a change of addresses, after which an agent announces them at once
DOCKER = "172.17.0.1"


def read_sheet(path: pathlib.Path) -> dict[str, Any]:
    """What --peers has written; it is never a part."""
    return json.loads(path.read_text())


@dataclasses.dataclass
class Scribe:
    """A node that writes down who is where, and what it writes with."""
    world: World
    node: Node
    redis: Optional[Redis]

    @property
    def sheet(self) -> pathlib.Path:
        return self.world.dir / f"{self.node.name}.json"

    @property
    def hosts(self) -> pathlib.Path:
        return self.world.dir / f"{self.node.name}.hosts"

    def read_hosts(self) -> str:
        """Another thread writes this file than the sheet. Empty until the first write."""
        return self.hosts.read_text() if self.hosts.exists() else ""

    def in_file(self, name: str) -> dict[str, Any]:
        if not self.sheet.exists():
            return {}
        return next((peer for peer in read_sheet(self.sheet)["peers"] if peer["name"] == name), {})

    def in_redis(self, name: str) -> dict[str, Any]:
        return self.redis.peers().get(name, {}) if self.redis else self.in_file(name)

    def last_event(self, name: str) -> dict[str, Any]:
        told = [event.data for event in self.world.events("peer", node=self.node)
                if event["member"] == name]
        return {**told[-1], "available": told[-1]["here"]} if told else {}

    def sees(self, name: str, holds: Callable[[dict[str, Any]], bool]) -> bool:
        """In all of its places."""
        return all(found and holds(found) for found in (
            self.last_event(name), self.in_file(name), self.in_redis(name)))


def start_scribe(world: World, name: str, *options: str, has_redis: bool = True) -> Scribe:
    redis = Redis(world.dir, f"redis-{name}") if has_redis else None
    more: list[str] = []
    if redis:
        world.stack.callback(redis.remove)
        redis.start()
        more = ["--redis", f"unix://{redis.path}"]
    node = world.node(name, "--peers", f"{world.dir}/{name}.json", "--hosts",
                      f"{world.dir}/{name}.hosts", *more, *options)
    return Scribe(world, node, redis)


def await_all(world: World, what: str, scribes: list[Scribe], name: str,
              holds: Callable[[dict[str, Any]], bool], since: float, within: float) -> float:
    """Until all but that node itself have written it down; returns how long that took."""
    def lacking() -> list[str]:
        return [scribe.node.name for scribe in scribes
                if scribe.node.name != name and not scribe.sees(name, holds)]
    try:
        world.wait(what, within, lambda: not lacking())
    except Failure as failure:
        raise type(failure)(f"{failure}: {', '.join(lacking())} have not heard of it") from None
    took = now() - since
    check_duration(took, within + ALLOWANCE, f"{what} took {took:.2f} s; allowed are {within}")
    return took


# --- Changes on several hosts ------------------------------------------------------------------


def prepare_host(host: Host) -> None:
    """Two ways to the world, and a bridge of containers that comes before them in each list."""
    host.ip("link add docker0 type bridge", f"address add {DOCKER}/16 dev docker0",
            "link set docker0 up", "link add eth1 type veth peer name other",
            "link set other up",
            f"address add 10.66.0.{host.number}/24 dev eth1", "link set eth1 up",
            f"address add 10.55.0.{host.number}/24 dev eth0", "route replace default dev eth0")


class LanBroker(Process):
    """A mosquitto on one of the hosts."""

    def __init__(self, world: World, host: Host) -> None:
        super().__init__("mosquitto")
        config, log = world.dir / "lan.conf", world.dir / "lan.log"
        user = "user root\n" if os.geteuid() == 0 else ""
        config.write_text(f"{user}listener 1883 0.0.0.0\nallow_anonymous true\npersistence false\n")
        self.process = subprocess.Popen(
            [*host.prefix, "/usr/sbin/mosquitto", "-c", str(config)], stdin=subprocess.DEVNULL,
            stdout=open(log, "wb"), stderr=subprocess.STDOUT)
        world.stack.callback(self.remove)
        end = now() + deadline(5)
        while "running" not in log.read_text():
            if now() > end:
                raise Failure(f"mosquitto does not run: {log.read_text()}")
            time.sleep(0.01)


def move_default_route(host: Host, to: int) -> str:
    host.ip(f"route replace default dev eth{to}")
    return f"10.66.0.{host.number}" if to else f"10.77.0.{host.number}"


def move_way_to_broker(host: Host, to: int) -> str:
    """The broker is on the LAN: the default route says nothing of the way there."""
    address = f"10.55.0.{host.number}" if to else host.address
    host.ip(f"route replace 10.77.0.0/24 dev eth0 src {address}")
    return address


def move_way_to_group(host: Host, to: int) -> str:
    """The group is heard on eth0; the default route says from which address a node speaks there."""
    address = f"10.55.0.{host.number}" if to else host.address
    host.ip(f"route replace default dev eth0 src {address}")
    return address


def follow_changes(world: World, lan: Lan, names: str, within: float,
                   move: Callable[[Host, int], str]) -> None:
    """Addresses are added and routes move, and all others know."""
    scribes = [start_scribe(world, name) for name in names]
    for name in names:
        await_all(world, f"word of {name}", scribes, name, lambda one: one["available"], now(), 20)
    took, ways = [], [0] * len(names)
    for change in range(CHANGES):
        host = lan.hosts[1 + change % (len(names) - 1)]
        name, since = names[host.number - 1], now()
        if change // (len(names) - 1) % 2:
            added = f"10.99.{change}.{host.number}"
            host.ip(f"address add {added}/32 dev eth0")
            took.append(await_all(world, f"{added} of {name}", scribes, name,
                                  lambda one, it=added: it in one["addresses"], since, within))
        else:
            ways[host.number - 1] ^= 1
            moved = move(host, ways[host.number - 1])
            took.append(await_all(world, f"{moved} of {name}", scribes, name,
                                  lambda one, it=moved: one["ip"] == it, since, within))
    world.note(f"{CHANGES} changes, each told after {min(took):.2f} to {max(took):.2f} s")
    wrong = [event.data for event in world.events("peer") if event["ip"] == DOCKER]
    check(not wrong, f"the address of a bridge was told: {wrong[:1]}")


def start_hosts(world: World, names: str) -> Lan:
    lan = Lan(len(names))
    world.stack.callback(lan.close)
    world.places = {name: lan.host(number).prefix for number, name in enumerate(names, 1)}
    for host in lan.hosts:
        prepare_host(host)
    return lan


@case(seconds=20, long_lease=True)
def directory_local(world: World) -> None:
    """Five hosts on one bus: an added address or a moved default route is in the Redis, the file and
    the events of all others within a second; never that of a bridge."""
    follow_changes(world, start_hosts(world, "abcde"), "abcde", TOLD, move_default_route)


@case(seconds=20, long_lease=True)
def directory_mqtt(world: World) -> None:
    """The same at a broker on the LAN: the address is that of the way there."""
    lan = start_hosts(world, "abcde")
    LanBroker(world, lan.host(1))
    world.url = "mqtt://10.77.0.1"
    follow_changes(world, lan, "abcde", TOLD, move_way_to_broker)


@case(seconds=20, long_lease=True)
def directory_udp(world: World) -> None:
    """The same over multicast, where the transport tells nobody of anybody."""
    lan = start_hosts(world, "abcde")
    world.url = "udp://239.255.77.77:7777"
    follow_changes(world, lan, "abcde", TOLD, move_way_to_group)


@case(seconds=50, long_lease=True, real_clock=SERF)
def directory_serf(world: World) -> None:
    """The same with an agent on each host, within three seconds."""
    world.timing = OVER_SERF
    lan = start_hosts(world, "abcde")
    cluster = Cluster(world.dir, "abcde", lan.hosts)
    world.stack.callback(cluster.remove)
    cluster.start()
    world.urls = {name: agent.url for name, agent in cluster.agents.items()}
    follow_changes(world, lan, "abcde", TOLD_BY_SERF, move_default_route)


@case(seconds=15, long_lease=True)
def directory_flaps(world: World) -> None:
    """An address that comes and goes 50 times in 5 s is written down 6 times at most, at last right."""
    lan = start_hosts(world, "ab")
    scribes = [start_scribe(world, name) for name in "ab"]
    await_all(world, "word of b", scribes, "b", lambda one: one["available"], now(), 10)
    time.sleep(1)  # until nothing of the start is left to be written
    written, counts = set(), []
    ends = threading.Event()

    def watch() -> None:
        while not ends.is_set():
            written.add(read_sheet(scribes[0].sheet)["written"])
            time.sleep(0.01)
    watcher = threading.Thread(target=watch)
    watcher.start()
    with contextlib.closing(Connection(scribes[0].redis.path)) as listener:
        listener.ask("SUBSCRIBE", "actor:g:peers")
        begun = now()
        spans = []
        for flap in range(51):
            wait_until(begun + 0.1 * min(flap, 49))
            start = now()
            lan.host(2).ip(f"address {'del' if flap % 2 else 'add'} 10.98.0.2/32 dev eth0")
            spans.append((start, now()))
        allowed = 1 + max(5, round(now() - begun))  # a busy machine flaps for longer
        await_all(world, "last address of b", scribes, "b",
                  lambda one: "10.98.0.2" in one["addresses"], now(), 2)
        time.sleep(1)
        listener.socket.settimeout(0.2)
        with contextlib.suppress(OSError):
            while listener.read():
                counts.append(1)
    ends.set()
    watcher.join()
    world.note(f"{len(written) - 1} writings of the file, {len(counts)} of the Redis")
    pause = max(end - start for (start, _), (_, end) in zip(spans, spans[1:]))
    allowed += pause >= QUIET  # such a pause of the test allows one more announcement
    check(len(written) - 1 <= allowed, f"the file was written {len(written) - 1} times")
    check(len(counts) <= allowed, f"the Redis was written {len(counts)} times")


# --- Who goes ----------------------------------------------------------------------------------


def kill_and_miss(world: World) -> None:
    scribes = [start_scribe(world, name) for name in "abc"]
    for name in "abc":
        await_all(world, f"word of {name}", scribes, name, lambda one: one["available"], now(), 10)
    time.sleep(0.6)  # a file is written twice a second at most
    killed = scribes.pop().node.kill()
    took = await_all(world, "loss of c", scribes, "c", lambda one: not one["available"], killed,
                     MISSED)
    world.note(f"missed after {took:.2f} s")
    world.wait("hosts file without c", MISSED,
               lambda: scribes[0].hosts.exists() and " c\n" not in scribes[0].read_hosts())
    took = now() - killed
    check_duration(took, MISSED + ALLOWANCE, f"c was a host for {took:.2f} s; allowed are {MISSED}")


@case(seconds=6, long_lease=True)
def directory_killed(world: World) -> None:
    """One that is killed is away in all places within half a second, on the local bus."""
    kill_and_miss(world)


@case(seconds=6, long_lease=True)
def directory_killed_mqtt(world: World) -> None:
    """The same over MQTT."""
    world.start_broker()
    kill_and_miss(world)


def listed(scribe: Scribe) -> dict[str, bool]:
    return {peer["name"]: peer["available"] for peer in read_sheet(scribe.sheet)["peers"]}


@case(seconds=25, long_lease=True)
def directory_deaf(world: World) -> None:
    """While the broker is away all stays as it was but for the link; a restart forgets nobody, and
    takes nobody for away before it can know."""
    broker = world.start_broker()
    scribes = [start_scribe(world, name, "--forget", "3600") for name in "abc"]
    for name in "abc":
        await_all(world, f"word of {name}", scribes, name, lambda one: one["available"], now(), 10)
    scribes[2].node.kill()
    a = scribes[0]
    world.wait("loss of c", 5, lambda: listed(a) == {"a": True, "b": True, "c": False})
    broker.kill()
    world.wait("loss of the link", 5, lambda: read_sheet(a.sheet)["link"] == "down")
    time.sleep(3)
    check(listed(a) == {"a": True, "b": True, "c": False}, f"the deaf one says {listed(a)}")
    check(a.redis.ask("GET", "actor:g:link") == "down", "the Redis does not have it")
    check(len(a.redis.peers()) == 3, "the Redis has forgotten somebody")
    a.node.kill()
    again = world.node("a", "--peers", str(a.sheet), "--redis", f"unix://{a.redis.path}")
    world.wait("new sheet", 5, lambda: any(
        peer["name"] == "a" and peer["since"] > "2" for peer in read_sheet(a.sheet)["peers"]))
    time.sleep(1)
    check(listed(a) == {"a": True, "b": True, "c": False}, f"the restarted one says {listed(a)}")
    broker.start()
    world.await_event("link-up", 10, node=again)
    time.sleep(1)
    check(listed(a) == {"a": True, "b": True, "c": False}, f"with a link it says {listed(a)}")
    a.sheet.unlink()  # then the Redis alone remembers
    again.kill()
    world.node("a", "--peers", str(a.sheet), "--redis", f"unix://{a.redis.path}")
    world.wait("what the Redis has", 5, lambda: a.sheet.exists() and
               listed(a) == {"a": True, "b": True, "c": False})


@case(seconds=8, long_lease=True)
def directory_forgets(world: World) -> None:
    """Who has been away for long enough is no longer there; the API tells the same as the file."""
    path = world.dir / "api.sock"
    heard = world.dir / "heard"
    b = world.node("b", "--address", "10.1.2.3", "--tag", "site=north")
    world.await_event("link-up", 5, node=b)  # else a may read a message of b before its address
    a = start_scribe(world, "a", "--forget", "1", "--listen", str(path), "--uuid", "u-a", "--on",
                     f'peer=echo "$ACTOR_MEMBER $ACTOR_IP $ACTOR_HERE" >>{heard}', has_redis=False)
    found = world.wait("word of b", 10, lambda: a.in_file("b"))
    check((found["ip"], found["tags"]) == ("10.1.2.3", {"site": "north"}), f"b is {found}")
    world.wait("link", 5, lambda: read_sheet(a.sheet)["link"] == "up")

    def same_as_file() -> dict[str, Any]:
        """The file follows a change by up to half a second."""
        status, told = ask(path, "/v1/groups/g/peers")
        check(status == 200, f"status {status}: {told}")
        return told if {**told, "written": ""} == {**read_sheet(a.sheet), "written": ""} else {}

    told = world.wait("same peers in the API and the file", 2, same_as_file)
    check((told["self"], told["link"]) == ("u-a", "up"), f"told: {told}")
    check(ask(path, "/v1/groups/h/peers")[0] == 404, "there is a group h")
    world.wait("line of b", 2, lambda: "10.1.2.3 b\n" in a.read_hosts())
    b.kill()
    world.wait("end of b", 5, lambda: a.in_file("b") == {})
    world.wait("hook on the end of b", 5, lambda: heard.exists() and heard.read_text().endswith("false\n"))
    check(heard.read_text() == "b 10.1.2.3 true\nb 10.1.2.3 false\n", f"told: {heard.read_text()}")


@case(seconds=5, long_lease=True)
def directory_unwritable(world: World) -> None:
    """Where a file cannot be written actord goes on and says so once; when it can, it is there."""
    place = world.dir / "missing"
    node = world.node("a", "--peers", f"{place}/peers.json", "--hosts", f"{place}/hosts")
    world.wait("complaint", 5, lambda: node.said("peers.json cannot be written: No such file"))
    world.await_word(node, "hosts cannot be written: No such file")
    world.await_event("tag", 10)
    place.mkdir()
    world.wait("file", 8, (place / "peers.json").exists)
    world.wait("end of the complaint", 2, lambda: node.said("peers.json is writable again"))
    check(len([line for line in node.log if "cannot be written" in line]) == 2, "it is said often")


# --- Readers ------------------------------------------------------------------------------------

MEMBERS, ROUNDS = 300, 1000


class Reader:
    """Reads as fast as it can; whatever it gets must be whole."""

    def __init__(self, read: Callable[[], int]) -> None:
        self.read, self.count, self.fault = read, 0, ""
        self.ends = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self) -> None:
        while not self.ends.is_set() and not self.fault:
            try:
                found = self.read()
                self.fault = "" if found == MEMBERS + 1 else f"only {found} were there"
            except (ValueError, KeyError, OSError) as why:
                self.fault = repr(why)
            self.count += 1

    def finish(self) -> int:
        self.ends.set()
        self.thread.join()
        check(not self.fault, f"a reader got a part: {self.fault}")
        return self.count


@case(seconds=15, long_lease=True, real_clock=FLOOD)
def directory_whole(world: World) -> None:
    """Readers of the file and of the Redis never see a part while 300 members change 1,000 times."""
    world.start_broker()
    tap = world.tap("actor/g")
    a = start_scribe(world, "a")
    world.await_event("link-up", 5)
    names = [f"m{number:03}" for number in range(MEMBERS)]

    def announce(name: str, round_: int) -> None:
        about = {"incarnation": 5, "groups": ["g"], "ip": f"10.{round_ // 250}.{round_ % 250}.1"}
        tap.publish(f"actor/@/{name}", json.dumps(about).encode(), retain=True)
    for name in names:
        announce(name, 0)
    tap.publish("actor/g", *(cbor.encode({"node": name, "t": "init"}) for name in names))
    world.wait("all members", 10, lambda: len(a.redis.peers()) == MEMBERS + 1 and a.sheet.exists() and
               len(read_sheet(a.sheet)["peers"]) == MEMBERS + 1)
    connection = Connection(a.redis.path)
    world.stack.callback(connection.close)
    readers = [Reader(lambda: len(read_sheet(a.sheet)["peers"])),
               Reader(lambda: len(read_peers(connection.ask("HGETALL", "actor:g:peers"))))]
    for round_ in range(1, ROUNDS + 1):
        announce(names[round_ % MEMBERS], round_)
    last = {"m100": "10.4.0.1"}  # of the thousandth
    world.wait("last change", 5, lambda: all(
        a.in_redis(name).get("ip") == ip and a.in_file(name)["ip"] == ip
        for name, ip in last.items()))
    counts = [reader.finish() for reader in readers]
    world.note(f"{counts[0]} readings of the file, {counts[1]} of the Redis")


# --- For name servers --------------------------------------------------------------------------


def look_up(port: int, name: str) -> str:
    """The address that a name server on this host has for a name; "": none."""
    question = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asked:
        asked.settimeout(deadline(1))
        asked.sendto(struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + question + b"\0\0\1\0\1",
                     ("127.0.0.1", port))
        answer = asked.recv(512)
    count = struct.unpack_from(">6H", answer)[3]
    return socket.inet_ntoa(answer[-4:]) if count == 1 else ""


@case(seconds=5, long_lease=True)
def directory_names(world: World) -> None:
    """dnsmasq knows members by the file that actord replaces, without being told."""
    program = shutil.which("dnsmasq", path=os.environ["PATH"] + ":/usr/sbin")
    if program is None:
        raise Skip("dnsmasq is not installed")
    place, port = world.dir / "names", free_port()
    place.mkdir()
    place.chmod(0o777)
    server = Process("dnsmasq")
    server.process = subprocess.Popen(
        [program, "--no-daemon", "--conf-file=/dev/null", f"--port={port}", "--no-resolv",
         "--no-hosts", "--listen-address=127.0.0.1", "--bind-interfaces", "--pid-file=",
         f"--user={getpass.getuser()}", f"--hostsdir={place}"], stdin=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL)
    world.stack.callback(server.remove)
    world.node("a", "--hosts", f"{place}/g")
    b = world.node("gw-03", "--address", "10.1.2.3")

    def is_known_as(address: str) -> bool:
        with contextlib.suppress(OSError):
            return look_up(port, "gw-03") == address
        return False
    world.wait("name of b", 5, lambda: is_known_as("10.1.2.3"))
    check(not [path.name for path in place.iterdir() if path.name != "g"], "files are left there")
    b.kill()
    world.node("gw-03", "--address", "10.1.2.4")
    world.wait("new address of b", 5, lambda: is_known_as("10.1.2.4"))
