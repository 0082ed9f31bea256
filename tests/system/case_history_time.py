# SPDX-License-Identifier: MIT
"""The dates and the order of the history, with power cuts, wrong clocks and strangers."""

import datetime
import json
import os
import time

import api
from case_clocks import build_shim
from cases import case
from clock import check
from ctl import ask
from incident_history import await_entry, pair, stored
from processes import preloading
from world import STEADY, Timing, World

HOUR = 3600
FAR_MS = 253402300000000


def clock_of(world: World, shift: int = 0, rate: int = 1) -> tuple[str, ...]:
    shim = world.dir / "skew.so" if (world.dir / "skew.so").exists() else build_shim(world)
    sanitizer = f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0"
    return preloading(shim), sanitizer, f"CLOCK_RATE={rate}", "CLOCK_BASE=0", f"CLOCK_WALL_SHIFT={shift}"


def stored_life(world: World, name: str) -> int:
    file = world.dir / name / f"g+{name}.history"
    return json.loads(file.read_text())["record"]["leader"]["alive"] if file.exists() else 0


def foreign_entry(number: int, time_ms: int) -> list:
    return [number, number, 0, time_ms, -1, 1, False, True, "test", f"x{number}", "", "", ""]


@case(seconds=10, timing=STEADY)
def history_dates_a_power_cut(world: World) -> None:
    """The standby alone dates the loss of both hosts, and the leader's return does not spoil that."""
    old, new = pair(world)
    world.wait("stored times", 5, lambda: all(stored_life(world, name) for name in "ab"))
    new.kill()
    old.kill()
    cut = time.time()
    for name, cause in (new.name, "unknown"), (old.name, "agent-crashed"):
        node = stored(world, name, under=clock_of(world, 5 * HOUR))
        entry = await_entry(world, node, cause=cause, to=new.name, sent=True)
        began = datetime.datetime.fromisoformat(entry["began"].replace("Z", "+00:00")).timestamp()
        check(abs(began - cut) < 60 and 0 < entry["outage"] - 5 * HOUR < 120, entry)


@case(seconds=20, timing=Timing(300.0, 30.0), slack=0.001)
def history_stores_its_life_rarely(world: World) -> None:
    """An idle leader, whose clock runs 60 times too fast, stores a new time after ten of its minutes."""
    node = stored(world, "a", "--on=steady=true", under=clock_of(world, rate=60))

    def life() -> int:
        api.ask(node.socket, "/v1/groups/g")  # wakes the loop, whose sleep is not accelerated
        return stored_life(world, "a")

    first = world.wait("the first time", 30, life)
    world.wait("the next time", 30, lambda: life() > first)
    check(life() - first > 9000, f"the file was written again after {life() - first} ms")


@case(seconds=8, timing=STEADY)
def history_is_ordered_despite_wrong_clocks(world: World) -> None:
    """The hosts' clocks differ by years, and a file of release 0.5.0 is full of entries from the far future."""
    (world.dir / "a").mkdir()
    record = {"incidents": [foreign_entry(i, FAR_MS + i) for i in range(200)]}
    (world.dir / "a/g+a.history").write_text(json.dumps({"format": 1, "record": record}))
    nodes = [stored(world, "a"), stored(world, "b", under=clock_of(world, -20000 * HOUR))]
    check(len(ask(nodes[0], "history")) == 200, "the file has not opened whole")
    world.await_event("steady-ping", 20)
    for i in range(4):
        api.ask(nodes[i % 2].socket, "/v1/groups/g/notify", "POST", str(i))
        await_entry(world, nodes[1 - i % 2], detail=str(i), sent=True)
    for node in nodes:
        details = [entry["detail"] for entry in ask(node, "history")[:4]]
        check(details == list("3210"), details)


@case(seconds=5, timing=STEADY)
def history_ignores_strangers(world: World) -> None:
    """Without a key, an entry counts only if a member has sent it."""
    world.start_broker()
    tap = world.tap("actor/g/incident")
    node, other = pair(world)
    for number, sender in enumerate(("x", node.name)):
        data = "history:" + json.dumps(foreign_entry(number, int(time.time() * 1000)))
        tap.say("actor/g/@", {"node": sender, "nonce": 7, "data": data.encode(), "t": "tell"})
    await_entry(world, other, **{"from": "x1"})
    check(len(ask(other, "history")) == 1, ask(other, "history"))
