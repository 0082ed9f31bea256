# SPDX-License-Identifier: MIT
"""bloc's clients, served by all actords of a group together."""
import contextlib
import http.client
import json
import resource
import shutil
import socket
import subprocess
import threading
import time
from typing import Optional, Sequence

from bloc import HEADER, Balancer, Client, ask, check_exclusive, right_indexes
from case_roster import place, settled_max
from cases import LOOP_NOT_BLOCKED, SERF, case
from clock import ALLOWANCE, Skip, check, check_duration, now, wait_until
from processes import Node, free_port
from proxy import Proxy
from serf import Cluster
from world import Timing, World

TIMEOUT, SETTLE, INTERVAL = 2.0, 3.5, 0.5
# A session is dropped so much later at most: two batches, two gaps or 0.25 s, and a step.
DROPPED_MAX = TIMEOUT + TIMEOUT / 6 + 1.0


class Service:
    """Actords that serve, and clients of them."""

    def __init__(self, world: World, names: str, *options: str, timeout: float = TIMEOUT,
                 settle: float = SETTLE) -> None:
        self.world = world
        self.more = ["--bloc-timeout", str(timeout), "--bloc-settle", str(settle), *options]
        self.ports = {name: free_port() for name in names}
        self.nodes = [world.node(name, *self.options(name)) for name in names]
        self.balancer = Balancer(list(self.ports.values()))
        world.stack.callback(self.balancer.close)
        self.clients: list[Client] = []
        self.gone: list[Client] = []
        # As await_right() last found them. Client.place is None again after any slow response.
        self.indexes: dict[Client, int] = {}
        world.stack.callback(self.end_clients)

    def options(self, name: str) -> list[str]:
        return ["--bloc", f"127.0.0.1:{self.ports[name]}", *self.more]

    def end_clients(self) -> None:
        for client in self.clients:
            client.ends.set()
        for client in self.clients:
            client.thread.join()

    @property
    def alive(self) -> list[Node]:
        return [node for node in self.nodes if node.process.poll() is None]

    @property
    def leader(self) -> Node:
        """Who has index 1."""
        return self.world.wait("index 1", settled_max(self.world), lambda: next(
            (node for node in self.alive
             if (told := place(self.world, node)) is not None and told["index"] == 1), None))

    def start_clients(self, count: int, interval: float = INTERVAL) -> None:
        self.clients += [Client(self.balancer.port, interval, self.world.changed)
                         for _ in range(count)]

    def take_client(self) -> Client:
        """One that has a place in the middle."""
        client = next(client for client in self.clients if self.indexes[client] == 2)
        self.clients.remove(client)
        self.gone.append(client)
        return client

    def await_right(self, seconds: float) -> float:
        """Until all have their places; returns when."""
        self.indexes = self.world.wait("right places of all", seconds, lambda: right_indexes(self.clients))
        return now()

    def await_doubt(self, before: Sequence[int]) -> None:
        """Until one has been told that it has none."""
        self.world.wait("client without a place", 2 * TIMEOUT, lambda: any(
            client.doubts > count for client, count in zip(self.clients, before)))

    def recover(self, what: str, allowed: float, since: float, doubts: Sequence[int]) -> None:
        """After something that happened."""
        self.await_doubt(doubts)
        took = self.await_right(allowed) - since
        self.world.note(f"{what} {took:.1f} s")
        check_duration(took, allowed, f"{what}: right {took:.2f} s later; allowed are {allowed:.2f}")

    def doubts(self) -> list[int]:
        return [client.doubts for client in self.clients]


def kill_actords(service: Service) -> None:
    """The steady leader, then of those that are left the one that is not."""
    world = service.world
    for what in ("leader killed", "other killed"):
        doubts = service.doubts()
        leader = service.leader
        victim = leader if what == "leader killed" else next(
            node for node in service.alive if node is not leader)
        service.recover(what, TIMEOUT + SETTLE, victim.kill(), doubts)
    name = next(node.name for node in service.nodes if node not in service.alive)
    doubts = service.doubts()
    service.nodes.append(world.node(name, *service.options(name)))
    service.recover("actord back", settled_max(world) + world.timing.rescue_max + SETTLE + 1, now(),
                    doubts)


def change_clients(service: Service) -> None:
    before = service.indexes
    doubts = service.doubts()
    service.start_clients(1)
    service.recover("client comes", SETTLE + 4 * INTERVAL, now(), doubts)
    check(all(service.indexes[client] == before.get(client, len(before) + 1)
              for client in service.clients), "who was there has another index when one has come")
    client, doubts = service.take_client(), service.doubts()
    client.die()
    # An actord that is stopped for long lets all sessions live on for so long.
    service.recover("client dies", DROPPED_MAX + TIMEOUT + SETTLE + 4 * INTERVAL, now(), doubts)
    client, doubts = service.take_client(), service.doubts()
    client.leave()
    service.recover("client leaves", SETTLE + 4 * INTERVAL, now(), doubts)


def ask_frozen(port: int, client: Client) -> socket.socket:
    """Asks for a client where nobody reads yet."""
    asked = socket.create_connection(("127.0.0.1", port), timeout=5)
    asked.sendall(f"GET /index HTTP/1.1\r\nHost: x\r\n{HEADER}: {client.id}\r\n\r\n".encode())
    return asked


def wake_frozen(service: Service) -> None:
    """The leader is frozen until others have given other places; then it wakes, with what was asked
    and told meanwhile still unread."""
    world, frozen = service.world, service.leader
    port = service.ports[frozen.name]
    frozen.freeze()
    service.nodes.remove(frozen)
    ports = service.balancer.ports
    service.balancer.ports = [other for other in ports if other != port]  # as one that looks
    service.take_client().die()  # so that the table changes
    service.await_right(12 * world.timing.turn_max + DROPPED_MAX + SETTLE)
    asked = [ask_frozen(port, client) for client in service.clients]
    doubts = service.doubts()
    service.nodes.append(frozen)
    woken = frozen.thaw()
    for one in asked:
        answer = one.recv(4096)
        check(b"SETTLING" in answer, f"who has just woken answers {answer!r}")
        one.close()
    service.balancer.ports = ports
    allowed = settled_max(world) + world.timing.rescue_max + SETTLE + 1
    service.recover("leader woken", allowed, woken, doubts)


def serve(world: World) -> None:
    service = Service(world, "abc")
    service.start_clients(4)
    service.await_right(settled_max(world) + world.timing.rescue_max + SETTLE + 2)
    kill_actords(service)
    change_clients(service)
    check_exclusive(service.clients + service.gone)


@case(seconds=32, long_lease=True)
def bloc_local(world: World) -> None:
    """On the local bus actords are killed, and clients come, die and leave: no place twice."""
    serve(world)


@case(seconds=32, long_lease=True)
def bloc_mqtt(world: World) -> None:
    """The same on a broker."""
    world.start_broker()
    serve(world)


@case(seconds=35, long_lease=True)
def bloc_frozen(world: World) -> None:
    """A leader that was frozen, and lost by the broker, wakes, and gives nobody an old place."""
    world.start_broker()
    service = Service(world, "abc", "--keepalive", "1")
    service.start_clients(4)
    service.await_right(settled_max(world) + world.timing.rescue_max + SETTLE + 2)
    wake_frozen(service)
    check_exclusive(service.clients + service.gone)


@case(seconds=20, long_lease=True, real_clock=SERF)
def bloc_serf(world: World) -> None:
    """On three Serf agents, whose packets are short and MessagePack: places for 60 clients."""
    world.timing = Timing(2.0, 0.5)
    cluster = Cluster(world.dir, "abc")
    world.stack.callback(cluster.remove)
    cluster.start()
    world.urls = {name: agent.url for name, agent in cluster.agents.items()}
    service = Service(world, "abc", timeout=4.0, settle=6.5)
    service.start_clients(60, 1.5)
    service.await_right(settled_max(world) + world.timing.rescue_max + 12)
    check_exclusive(service.clients)


BAD_REQUESTS = [
    (400, "GET", "/index", {}), (400, "GET", "/index", {HEADER: ""}),
    (400, "GET", "/index", {HEADER: "x" * 65}), (400, "GET", "/index", {HEADER: "a b"}),
    (400, "GET", "/index", {HEADER: "\u00e9"}), (400, "DELETE", "/session", {}),
    (404, "GET", "/", {HEADER: "x"}), (404, "GET", "/index/", {HEADER: "x"}),
    (405, "POST", "/index", {HEADER: "x"}), (405, "DELETE", "/index", {HEADER: "x"}),
    (405, "GET", "/session", {HEADER: "x"}),
]


@case(seconds=9, long_lease=True)
def bloc_requests(world: World) -> None:
    """What a client may ask for, and what it is told else; one actord alone serves too."""
    service = Service(world, "a")
    port = service.ports["a"]
    world.await_event("link-up", 5)
    for status, method, path, headers in BAD_REQUESTS:
        told = ask(port, method, path, headers)
        check(told[0] == status and len(told[1]["error"]) > 10,
              f"{method} {path} {headers} is answered by {told}; it should be {status}")
    check(ask(port, "POST", "/index", body=b"x" * 1000)[0] == 405, "POST with a body is taken")
    told = ask(port, "GET", "/index", {HEADER: "x" * 64})
    check(told == (200, {"status": "SETTLING"}), f"a new session is told {told}")
    service.start_clients(1)
    service.await_right(settled_max(world) + DROPPED_MAX + SETTLE + 2)
    check_exclusive(service.clients)


@case(seconds=3, long_lease=True)
def bloc_strangers(world: World) -> None:
    """Who sends nonsense, or slowly, or too much, is not waited for, and others are served."""
    service = Service(world, "a")
    port = service.ports["a"]
    world.await_event("link-up", 5)
    silent = [socket.create_connection(("127.0.0.1", port)) for _ in range(50)]
    for one in silent:
        one.sendall(b"GET /index HT")
    for nonsense in (b"\0" * 4000, b"GET " + b"x" * 30000, b"\r\n" * 100,
                     b"GET /index HTTP/1.1\r\nBloc-Session-ID: " + b"y" * 30000):
        with socket.create_connection(("127.0.0.1", port)) as one:
            one.sendall(nonsense)
    body = (b"DELETE /session HTTP/1.1\r\nHost: x\r\nBloc-Session-ID: x\r\n"
            b"Content-Length: 10000000\r\n\r\n" + b"z" * 1000000)
    with socket.create_connection(("127.0.0.1", port)) as one:
        one.settimeout(5)
        with contextlib.suppress(ConnectionError):  # the server responds and closes before the body ends
            one.sendall(body)
        check(one.recv(12) == b"HTTP/1.1 413", "who sends a long body is not told so")
    told = ask(port, "GET", "/index", {HEADER: "x"})
    check(told == (200, {"status": "SETTLING"}), f"another is told {told}")
    for one in silent:
        one.close()


@case(seconds=4, long_lease=True)
def bloc_many(world: World) -> None:
    """There is an end to sessions; and the process does not grow."""
    service = Service(world, "a", timeout=200, settle=300)  # so that none ends before all are there
    port = service.ports["a"]
    world.await_event("link-up", 5)
    before = service.nodes[0].resident_kb()
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
    statuses = []
    for i in range(4100):
        connection.request("GET", "/index", headers={HEADER: f"session-{i}"})
        answer = connection.getresponse()
        answer.read()
        statuses.append(answer.status)
    connection.close()
    check(503 in statuses and statuses.index(503) > 4000, f"{statuses.count(503)} were refused")
    grown = service.nodes[0].resident_kb() - before
    world.note(f"grown by {grown} KB")
    check(grown < 1000, f"grown by {grown} KB")


@case(seconds=2)
def bloc_options(world: World) -> None:
    """Where nobody can listen just now: status 1; what is no place, and times that do not fit: 2; and
    a sentence."""
    with socket.create_server(("127.0.0.1", 0)) as taken:
        bus, port = f"local:{world.dir}/bus", free_port()
        for options, words in {
            (f"127.0.0.1:{taken.getsockname()[1]}",): ("cannot listen", "in use"),
            ("127.0.0.1",): ("HOST:PORT",), ("127.0.0.1:0",): ("65535",),
            ("127.0.0.1:70000",): ("65535",), (":80",): ("HOST:PORT",),
            ("300.1.1.1:80",): ("cannot resolve",), ("192.0.2.1:9999",): ("cannot listen",),
            (f"127.0.0.1:{port}", "--bloc-settle", "4"): ("--bloc-settle", "9.00 "),
            (f"127.0.0.1:{port}", "--bloc-timeout", "4", "--bloc-settle", "6"): (
                "9.00 ", "6 is enough with --gap 0.5 or less"),
            ("tcp:0",): ("65535",), ("tcp:8989:interface=::1",): ("cannot resolve",),
            (f"127.0.0.1:{port}", "--bloc-settle", "0"): ("3600 s",),
            (f"127.0.0.1:{port}", "--bloc-timeout", "soon"): ("seconds",),
        }.items():
            done = world.run("-t", bus, "--bloc", *options)
            told = f"--bloc {' '.join(options)}: status {done.returncode}, {done.stderr.strip()!r}"
            later = words[0] in ("cannot listen", "cannot resolve")
            check(done.returncode == (1 if later else 2), told)
            for word in words:
                check(word in done.stderr, f"{told}; it should have {word}")


# --- Many connections ----------------------------------------------------------------------------


class Keeper:
    """A client that keeps its connection, as bloc's own does."""

    def __init__(self, port: int, number: int) -> None:
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
        self.headers = {HEADER: f"keeper-{number}"}
        self.place: Optional[tuple[int, int]] = None

    def ask(self) -> None:
        self.connection.request("GET", "/index", headers=self.headers)
        told = json.loads(self.connection.getresponse().read())
        self.place = (told["index"], told["total"]) if told["status"] == "SETTLED" else None


def allow_descriptors(count: int) -> None:
    """For this process."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if soft < count:
        if hard < count:
            raise Skip(f"only {hard} descriptors are allowed")
        resource.setrlimit(resource.RLIMIT_NOFILE, (count, hard))


@case(seconds=15, long_lease=True)
def bloc_crowd(world: World) -> None:
    """600 clients with connections of their own: each has a place within timeout + settle + 3 s."""
    allow_descriptors(2000)
    service = Service(world, "a")
    world.await_event("settled", 15)
    keepers = [Keeper(service.ports["a"], number) for number in range(600)]
    ends = threading.Event()
    rounds = [1.0]  # s that these threads took to ask for all
    begun = now()

    def live(some: Sequence[Keeper]) -> None:
        while not ends.is_set():
            round_ = now()
            for keeper in some:
                keeper.ask()
            rounds.append(now() - round_)
            ends.wait(max(0, round_ + 1 - now()))
    threads = [threading.Thread(target=live, args=(keepers[at::6],), daemon=True) for at in range(6)]
    for thread in threads:
        thread.start()
    try:
        world.wait("places of all", TIMEOUT + SETTLE + 3, lambda: sorted(
            keeper.place or (0, 0) for keeper in keepers) == [(at + 1, 600) for at in range(600)])
        took = now() - begun
    finally:
        ends.set()
        for thread in threads:
            thread.join()
    world.note(f"all after {took:.1f} s, {service.nodes[0].resident_kb()} KB")
    allowed = TIMEOUT + SETTLE + 3 * max(rounds) + ALLOWANCE
    check_duration(took, allowed, f"it took {took:.2f} s; allowed are {allowed:.2f}")


@case(seconds=4, long_lease=True)
def bloc_few_descriptors(world: World) -> None:
    """Where the system allows less it is said at the start, and who has been idle longest makes room."""
    port = free_port()
    node = world.node("a", "--bloc", f"127.0.0.1:{port}", prefix=["prlimit", "--nofile=200:200"])
    world.await_event("link-up", 5)
    world.wait("the bound in its log", 5, lambda: node.said("allows only 128 of 4096 client connections"))
    idle = [socket.create_connection(("127.0.0.1", port), timeout=5) for _ in range(150)]
    check(ask(port, "GET", "/index", {HEADER: "x"})[0] == 200, "a newcomer is not answered")
    for number, one in enumerate(idle):
        one.settimeout(0.3 if number in (0, 149) else 0)
    check(idle[0].recv(1) == b"", "the one that has been idle longest is still there")
    with contextlib.suppress(TimeoutError):
        check(idle[149].recv(1) != b"", "the last one has gone")
    for one in idle:
        one.close()


SLOW, SLOW_ENDS = 4200, 66


@case(seconds=75, long_lease=True, real_clock=LOOP_NOT_BLOCKED)
def bloc_slow(world: World) -> None:
    """4,200 connections that say a byte every 5 s: another client is answered within half a second each
    time, and each slow one is ended within 66 s."""
    allow_descriptors(2 * SLOW)
    service = Service(world, "a")
    port = service.ports["a"]
    world.await_event("link-up", 5)
    slow = []
    for _ in range(SLOW):
        slow.append(socket.create_connection(("127.0.0.1", port), timeout=5))
    for one in slow:
        one.setblocking(False)

    def time_answer() -> float:
        """Without the time in which the actord has waited for a core."""
        asked, queued = now(), service.nodes[0].queued()
        check(ask(port, "GET", "/index", {HEADER: "x"})[0] == 200, "another is not answered")
        return now() - asked - (service.nodes[0].queued() - queued)
    longest = time_answer()
    begun = now()  # all are accepted
    for second in range(SLOW_ENDS + 1):
        wait_until(begun + second)
        longest = max(longest, time_answer())
        if second % 5 == 0:
            for one in slow:
                with contextlib.suppress(OSError):
                    one.send(b"G")
    world.note(f"answered within {longest:.3f} s, {service.nodes[0].resident_kb()} KB")

    def is_ended(one: socket.socket) -> bool:
        with contextlib.suppress(BlockingIOError):
            try:
                return one.recv(4096) == b"" or is_ended(one)
            except ConnectionError:
                return True
        return False
    left = [one for one in slow if not is_ended(one)]
    for one in slow:
        one.close()
    world.check_unless_stalled(not left, f"{len(left)} slow ones are still there after {now() - begun:.0f} s")
    check_duration(longest, 0.5 + ALLOWANCE, f"another was answered after {longest:.2f} s")


BALANCER = """
defaults
    mode http
    timeout connect 1s
    timeout client 10s
    timeout server 10s
frontend bloc
    bind 127.0.0.1:{port}
    default_backend actords
backend actords
    option httpchk GET /healthz
    option redispatch
    retries 2
    default-server check inter 500ms fall 2 rise 1
{servers}
"""


@case(seconds=25, long_lease=True)
def bloc_haproxy(world: World) -> None:
    """HAProxy before three actords: one that loses its broker is out of the rotation within 2 s, and its
    checks are no sessions."""
    program = shutil.which("haproxy", path="/usr/sbin:/usr/bin")
    if program is None:
        raise Skip("haproxy is not installed")
    broker = world.start_broker()
    proxy = Proxy(broker.port)
    world.stack.callback(proxy.close)
    world.urls = {"c": proxy.url}
    service = Service(world, "abc")
    port, config = free_port(), world.dir / "haproxy.cfg"
    config.write_text(BALANCER.format(port=port, servers="\n".join(
        f"    server {name} 127.0.0.1:{at}" for name, at in service.ports.items())))
    balancer = subprocess.Popen([program, "-db", "-f", str(config)], stdout=subprocess.DEVNULL,
                                stderr=subprocess.DEVNULL)
    world.stack.callback(balancer.wait)
    world.stack.callback(balancer.kill)
    service.balancer.ports = [port]  # from now on it is the one that is asked
    service.start_clients(2)
    service.await_right(settled_max(world) + world.timing.rescue_max + SETTLE + 5)
    total = world.wait("place of a client", SETTLE + 2, lambda: service.clients[0].place)[1]
    check(total == 2, "a check counts as a session")
    proxy.close()
    down = world.await_event("link-down", 5, node=service.nodes[2])
    wait_until(down.mono + 2)
    status = ask(service.ports["c"], "GET", "/healthz")[0]
    check(status == 503, f"the one without a broker says {status}")
    for _ in range(30):
        told = ask(port, "GET", "/index", {HEADER: service.clients[0].id})[0]
        check(told == 200, f"a client is told {told}")
        time.sleep(0.02)
    service.await_right(settled_max(world) + world.timing.rescue_max + SETTLE + 5)
    check_exclusive(service.clients)
