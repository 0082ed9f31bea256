# SPDX-License-Identifier: MIT
"""URLs that are told a node's address, and nodes that still run the scheduler that was there before."""
import contextlib
import time

from case_directory import Scribe, move_default_route, read_sheet, start_hosts, start_scribe
from cases import case
from clock import ALLOWANCE, check, check_duration, now
from http_servers import Mute, Server
from old_scheduler import Consumer, post
from processes import free_port
from redis_server import Redis
from world import World

INTERVAL = 1.0


def told(server: Server) -> list[dict[str, str]]:
    return [body for _, body in list(server.told)]


@case(seconds=15, long_lease=True)
def notify_receivers(world: World) -> None:
    """Of four URLs the good one is told at the start and within a second of a change; the mute one, the
    one that refuses and the one in trouble hold it up in nothing, and are told the newest in the end;
    nobody is told when nothing has changed."""
    good, busy, strict, late = (Server(world.changed) for _ in range(4))
    mute = Mute()
    for one in (good, busy, strict, late, mute):
        world.stack.callback(one.close)
    busy.status, strict.status = 500, 403
    redis = Redis(world.dir)
    world.stack.callback(redis.remove)
    redis.start()
    node = world.node("a", "--address", "10.0.0.1", "--uuid", "u", "--redis", f"unix://{redis.path}",
                      "--redis-interval", "0.5",
                      *(word for one in (good, busy, strict, mute) for word in ("--notify", one.url)))
    first = {"uuid": "u", "ip": "10.0.0.1"}
    world.wait("first word", 5, lambda: told(good) == [first])
    world.wait("third try", 10, lambda: len(busy.told) >= 3)
    busy.status = 200
    world.wait("word at the one that was in trouble", 6, lambda: node.said(
        "accepts this node's address again"))
    redis.ask("SADD", "actor:g:notify", late.url, "no URL")
    world.wait("word at one that came later", 5, lambda: told(late) == [first])
    tries = len(busy.told)
    time.sleep(2)
    counts = [len(one.told) for one in (good, busy, strict, late)]
    check(counts == [1, tries, 1, 1], f"they were told {counts} times, though nothing has changed")
    world.await_word(node, "rejected this node's address: status 403")


@case(seconds=15, long_lease=True)
def notify_changes(world: World) -> None:
    """When the address changes it is posted within a second, and the newest alone to one that was away."""
    lan = start_hosts(world, "ab")
    host, path = lan.host(2), world.dir / "told"
    program = world.dir / "server.py"
    program.write_text(RECEIVER)
    world.url = f"local:{world.dir}/bus"

    def lines() -> list[str]:
        return path.read_text().split() if path.exists() else []
    server = world.spawn("server", [*host.prefix, "python3", str(program), str(path)])
    world.node("b", "--notify", "http://127.0.0.1:8000/ip")
    world.wait("first address", 10, lambda: lines() == ["10.77.0.2"])
    since = now()
    moved = move_default_route(host, 1)
    world.wait("new address", 1, lambda: lines()[-1] == moved)
    check_duration(now() - since, 1 + ALLOWANCE, f"told after {now() - since:.2f} s")
    server.kill()
    for to in (0, 1, 0):
        last = move_default_route(host, to)
        time.sleep(1)
    world.spawn("server", [*host.prefix, "python3", str(program), str(path)])
    world.wait("the newest", 10, lambda: lines()[-1] == last)
    check(lines() == ["10.77.0.2", moved, last], f"told were {lines()}")


RECEIVER = """
import http.server, json, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        with open(sys.argv[1], "a") as told:
            told.write(body["ip"] + "\\n")
        self.send_response(204)
        self.end_headers()
    def log_message(self, *_): pass
http.server.HTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
"""


# --- Beside the old scheduler ------------------------------------------------------------------


def available(scribe: Scribe) -> dict[str, bool]:
    if not scribe.sheet.exists():
        return {}
    return {peer["uuid"]: peer["available"] for peer in read_sheet(scribe.sheet)["peers"]}


@case(seconds=20, long_lease=True)
def sync_mixed(world: World) -> None:
    """Three nodes of the old scheduler and three actords: all are in the directory of each actord, and one
    that ends is away within an interval and 2 s."""
    ports = {name: free_port() for name in "abc"}
    scribes = [start_scribe(world, name, "--sync", str(INTERVAL), "--redis-interval", "0.5",
                            "--sync-listen", f"127.0.0.1:{port}") for name, port in ports.items()]
    consumers = [Consumer(f"old-{number}", INTERVAL, world.changed) for number in range(3)]
    for consumer in consumers:
        world.stack.callback(consumer.close)
        consumer.known = {f"127.0.0.1:{ports['a']}"}  # the others have to call it
    for scribe in scribes[1:]:
        for consumer in consumers:
            scribe.redis.ask("HSET", "actor:g:known", consumer.uuid, consumer.place)
    everybody = {name: True for name in (*ports, *(consumer.uuid for consumer in consumers))}
    world.wait("all of them", 12, lambda: all(available(scribe) == everybody for scribe in scribes))
    check(all(set(consumer.heard) == {"b", "c"} for consumer in consumers),
          "an old one was not called")
    world.wait("answer to each call", INTERVAL + 2, lambda: all(
        consumer.answered.get(place) for consumer in consumers for place in consumer.known))
    died = consumers[1].die()
    rest = {**everybody, "old-1": False}
    world.wait("end of one", INTERVAL + 2, lambda: all(
        available(scribe) == rest for scribe in scribes))
    took = now() - died
    world.note(f"missed after {took:.1f} s")
    check_duration(took, INTERVAL + 2 + 0.5 + ALLOWANCE, f"missed only after {took:.2f} s")  # 0.5: the file


@case(seconds=5, long_lease=True)
def sync_strangers(world: World) -> None:
    """A stranger speaks for its own address alone, and for no member; nonsense is refused."""
    lan = start_hosts(world, "ab")
    a = start_scribe(world, "a", "--sync-listen", "0.0.0.0:8000", has_redis=False)
    world.await_event("link-up", 5)

    def call(body: str, host: int = 2, path: str = "/sync") -> int:
        """From another host; curl is there, since actord needs it."""
        place = "127.0.0.1" if host == 1 else "10.77.0.1"
        return int(lan.host(host).run("python3", "-c", CALLER, place, path, body))
    check(call('{"uuid": "x"}') == 200, "a call without an address is refused")
    check(call('{"uuid": "x", "ip": "10.77.0.2"}', path="/ip") == 200, "its own address is refused")
    for ip in ("10.77.0.1", "127.0.0.1", "224.0.0.1", "169.254.1.1"):
        check(call(f'{{"uuid": "x", "ip": "{ip}"}}') == 403, f"it may say {ip}")
    for body in ("", "[]", "{}", '{"uuid": 5}', '{"uuid": ""}', '{"uuid": "x\\n"}',
                 '{"uuid": "x", "ip": "here"}'):
        check(call(body) == 400, f"{body} is taken")
    check(call('{"uuid": "a"}') == 200 and call('{"uuid": "y", "ip": "10.9.9.9"}', 1) == 200,
          "another call is refused")
    world.wait("both", 3, lambda: available(a) == {"a": True, "x": True, "y": True})
    places = {peer["uuid"]: peer["ip"] for peer in read_sheet(a.sheet)["peers"]}
    check(places == {"a": "10.77.0.1", "x": "10.77.0.2", "y": "10.9.9.9"}, f"they are at {places}")


CALLER = """
import http.client, sys
connection = http.client.HTTPConnection(sys.argv[1], 8000, timeout=5)
connection.request("POST", sys.argv[2], sys.argv[3])
print(connection.getresponse().status)
"""


@case(seconds=2)
def notify_options(world: World) -> None:
    """What is no URL, no place or out of bounds: status 2, and what is allowed."""
    with contextlib.suppress(OSError):
        check(post("127.0.0.1:9", "/sync", {}) == 0, "somebody answers at port 9")
    for options, words in {
        ("--notify", "ftp://x"): "http://HOST", ("--sync", "0.5"): "1 to 86400",
        ("--sync-listen", "8000"): "HOST:PORT", ("--redis-interval", "0.1"): "0.5 to 3600",
        tuple(["--notify", "http://x"] * 17): "at most 16",
    }.items():
        done = world.run("-t", world.url, *options)
        check(done.returncode == 2 and words in done.stderr,
              f"{options}: status {done.returncode}, {done.stderr.strip()!r}")
