# SPDX-License-Identifier: MIT
"""The directory in a Redis that dies, hangs, refuses, or is something else: actord goes on, and says
what the Redis says."""
import contextlib
import json
import os
import time
from typing import Callable

import cbor
import manual
from cases import case
from clock import ALLOWANCE, check, check_duration, now, wait_until
from processes import Node
from redis_server import Connection, Impostor, Redis
from world import World

RIGHT = 2.0  # after it is back
AWAY = float(os.environ.get("AWAY", "8"))
GROWTH_KB = 4096


class Shelf:
    """A node that writes to a Redis, and another whose address changes."""

    def __init__(self, world: World, *options: str, redis: Redis, url: str = "") -> None:
        self.world, self.redis, self.number = world, redis, 0
        self.a = world.node("a", "--redis", url or redis.url, "--redis-interval", "1", *options)
        self.b = self.start_other()

    def start_other(self) -> Node:
        self.number += 1
        return self.world.node("b", "--value", "null", "--address", f"10.0.0.{self.number}")

    def change(self) -> None:
        self.b.kill()
        self.b = self.start_other()

    def is_right(self) -> bool:
        peers = self.redis.peers()
        return (sorted(peers) == ["a", "b"] and peers["b"]["available"] and
                peers["b"]["ip"] == f"10.0.0.{self.number}")

    def await_right(self, since: float, what: str, within: float = RIGHT) -> None:
        self.world.wait(f"right directory after {what}", within, self.is_right)
        took = now() - since
        self.world.note(f"{what}: right after {took:.1f} s")
        check_duration(took, within + ALLOWANCE, f"{what}: right only after {took:.2f} s")


def start_redis(world: World, *options: str) -> Redis:
    redis = Redis(world.dir, "redis", *options)
    world.stack.callback(redis.remove)
    redis.start()
    return redis


def live_through(world: World, shelf: Shelf, trouble: Callable[[], None]) -> None:
    """The turns go on, and memory stays as it is."""
    world.wait("directory", 10, shelf.is_right)
    before, kb = world.await_turns(1, after=now())[0], shelf.a.resident_kb()
    trouble()
    world.check_turns(before.mono - 0.001, now())
    grown = shelf.a.resident_kb() - kb
    check(grown < GROWTH_KB, f"a has grown by {grown} KB")


@case(seconds=12, long_lease=True)
def redis_killed(world: World) -> None:
    """Killed, and started with nothing."""
    redis = start_redis(world)
    shelf = Shelf(world, redis=redis)

    def die() -> None:
        redis.kill()
        shelf.change()
        time.sleep(3)
        shelf.await_right(redis.start(), "its restart")
        world.await_word(shelf.a, "Redis at 127.0.0.1: the server closed the connection")
        world.await_word(shelf.a, "directory to Redis works again")
    live_through(world, shelf, die)


@case(seconds=10, long_lease=True)
def redis_flushed(world: World) -> None:
    """Keys that are lost on a live connection return within an interval, and that is not published as a change."""
    redis = start_redis(world)
    shelf = Shelf(world, redis=redis)
    world.wait("directory", 10, shelf.is_right)
    world.await_turns(3, after=now())
    with contextlib.closing(Connection(redis.path)) as listener:
        listener.ask("SUBSCRIBE", "actor:g:peers")
        redis.ask("FLUSHDB")
        shelf.await_right(now(), "the flush")
        check(redis.ask("EXISTS", "actor:g:self", "actor:g:link", "actor:g:fresh") == 3, "a key is missing")
        first = listener.ask("PING")
        check(first[0] == "pong", f"the agent has published {first}")


@case(seconds=20, long_lease=True)
def redis_frozen(world: World) -> None:
    """Stopped for ten seconds, and woken."""
    redis = start_redis(world)
    shelf = Shelf(world, redis=redis)

    def freeze() -> None:
        frozen = redis.freeze()
        shelf.change()
        wait_until(frozen + 10)
        shelf.await_right(redis.thaw(), "its freeze")
        world.await_word(shelf.a, "no answer within 2 s")
    live_through(world, shelf, freeze)


@case(seconds=20, long_lease=True)
def redis_away(world: World) -> None:
    """Away for AWAY seconds, while 100 members change 1,000 times."""
    world.start_broker()
    tap = world.tap("actor/g")
    redis = start_redis(world)
    shelf = Shelf(world, redis=redis)
    names = [f"m{number}" for number in range(100)]

    def announce(name: str, round_: int) -> None:
        about = {"incarnation": 5, "groups": ["g"], "ip": f"10.{round_ // 250}.{round_ % 250}.1"}
        tap.publish(f"actor/@/{name}", json.dumps(about).encode(), retain=True)

    def be_away() -> None:
        gone = redis.kill()
        for round_ in range(1001):
            announce(names[round_ % 100], round_)
        wait_until(gone + AWAY)
        back = redis.start()
        world.wait("all of them", RIGHT, lambda: redis.peers().get("m0", {}).get("ip") == "10.4.0.1")
        world.note(f"right {now() - back:.1f} s after it was back")
        check_duration(now() - back, RIGHT + ALLOWANCE, f"right only after {now() - back:.2f} s")
        check(len(redis.peers()) == 102, "not all are there")
    world.wait("directory", 10, shelf.is_right)
    for name in names:
        announce(name, 0)
    tap.publish("actor/g", *(cbor.encode({"node": name, "t": "init"}) for name in names))
    world.wait("members", 10, lambda: len(redis.peers()) == 102)
    kb = shelf.a.resident_kb()
    be_away()
    check(shelf.a.resident_kb() - kb < GROWTH_KB, "a has grown")


@case(seconds=20, long_lease=True)
def redis_impostors(world: World) -> None:
    """An HTTP server at its port, and one that sends without an end."""
    redis = start_redis(world)
    shelf = Shelf(world, redis=redis)

    def meet() -> None:
        for what, answer, times, words in (
                ("an HTTP server", b"HTTP/1.1 400 Bad Request\r\n\r\n", 1, 'Protocol error, got "H"'),
                ("a bulk without end", b"x" * 65536, 1000, "more than 65536 bytes")):
            redis.kill()
            first = b"" if what == "an HTTP server" else b"$1000000000\r\n"
            impostor = Impostor(redis.port, first + answer, times)
            shelf.change()
            shelf.a.log.clear()
            time.sleep(3)
            impostor.close()
            shelf.await_right(redis.start(), what)
    live_through(world, shelf, meet)
    world.await_word(shelf.a, "directory to Redis works again")


@case(seconds=30)
def redis_refuses(world: World) -> None:
    """Full, a replica, without a password, and without a right: its own sentence is in the log, what
    it had stays, and all is right soon after it takes it again."""
    redis = start_redis(world)
    secret = world.dir / "secret"
    secret.write_text("secret\n")
    redis.ask(*manual.block("directory-redis-acl").replace("PASSWORD", "secret").split())
    url = redis.url.replace("//", "//actord:secret@")
    shelf = Shelf(world, redis=redis, url=url)
    troubles = {
        "OOM command not allowed": (("CONFIG", "SET", "maxmemory", "1"),
                                    ("CONFIG", "SET", "maxmemory", "0")),
        "READONLY You can't write": (("REPLICAOF", "127.0.0.1", "1"), ("REPLICAOF", "NO", "ONE")),
        "NOPERM this user has no permissions to run the 'hset' command": (
            ("ACL", "SETUSER", "actord", "-hset"), ("ACL", "SETUSER", "actord", "+hset")),
    }

    def refuse() -> None:
        for words, (begin, end) in troubles.items():
            redis.ask(*begin)
            old = redis.peers()["b"]["ip"]
            shelf.change()
            world.wait(f"refusal ({words})", 8, lambda: shelf.is_right() or
                       redis.peers()["b"]["ip"] == old)
            time.sleep(1.5)
            check(redis.peers()["b"]["ip"] == old, "what it had has not stayed")
            redis.ask(*end)
            shelf.await_right(now(), words.split()[0])
    live_through(world, shelf, refuse)
    world.await_word(shelf.a, "Redis refuses to store the directory: OOM command not allowed")


@case(seconds=12)
def redis_passwords(world: World) -> None:
    """A password that is missing or wrong: its own sentence; one in a file that becomes right is
    read anew."""
    redis = start_redis(world, "requirepass secret")
    secret = world.dir / "secret"
    secret.write_text("wrong\n")
    without = world.node("a", "--redis", redis.url)
    world.wait("sentence of one without", 5, lambda: without.said("NOAUTH Authentication required"))
    without.kill()
    wrong = world.node("a", "--redis", redis.url, "--redis-password-file", str(secret))
    world.wait("sentence of a wrong one", 5, lambda: wrong.said("WRONGPASS"))
    secret.write_text("secret\n")
    back = now()
    world.wait("end of it", RIGHT, lambda: wrong.said("directory to Redis works again"))
    check_duration(now() - back, RIGHT + ALLOWANCE, f"it took {now() - back:.2f} s")
    check("secret" not in "".join((*without.log, *wrong.log)).replace(str(secret), ""),
          "a password is in the log")


@case(seconds=2)
def redis_options(world: World) -> None:
    """What is no place of a Redis: status 2, and what is allowed, without the password."""
    for url, words in {
        "rediss://:secret@x": "TLS to Redis is not supported", "http://x": "redis://", "redis://": "host is missing",
        "redis://:secret@x:0": "1 to 65535", "redis://x/db": "0 to 65535",
        "unix://x": "redis://", "redis://secret@x": "USER:PASSWORD@",
    }.items():
        done = world.run("--redis", url)
        check(done.returncode == 2 and words in done.stderr and "secret" not in done.stderr,
              f"--redis {url}: status {done.returncode}, {done.stderr.strip()!r}")
