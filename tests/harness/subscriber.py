# SPDX-License-Identifier: MIT
"""A subscriber of the event topic as doc/events.md describes it, and agents with a state directory."""

import contextlib
import json

from ctl import start_agent
from clock import check


def stored_agent(world, name, *options, **how):
    (world.dir / name).mkdir(exist_ok=True)
    return start_agent(world, name, *options, prefix=("env", f"STATE_DIRECTORY={world.dir / name}"), **how)


def read_state(world, name, state):
    """Waits until a new subscriber has that state of the name, and returns the message."""
    tap = world.tap(f"actor/g/state/{name}")

    def last():
        return json.loads(tap.heard[-1].payload or "{}") if tap.heard else {}

    world.wait(f"the state {state} of {name}", 15, lambda: last().get("state") == state)
    return last()


class Subscriber:
    """Drops repeated identifiers. Each expect() accounts for all events since the last one."""

    def __init__(self, world, stations=False, group="g"):
        self.world, self.stations, self.topic = world, stations, f"actor/{group}/event"
        self.tap, self.read = world.tap(self.topic), 0
        self.ids, self.waiting = set(), []

    def collect(self):
        for heard in self.tap.heard[self.read:]:
            self.read += 1
            event = json.loads(heard.payload)
            is_change = event["event"] in ("join", "leave") and event.get("station", False) == self.stations
            if is_change and event["id"] not in self.ids:
                self.ids.add(event["id"])
                self.waiting.append(event)
        return self.waiting

    def expect(self, kind, names, seconds=10):
        self.world.wait(f"{kind} of {list(names)[:5]}", seconds, lambda: len(self.collect()) >= len(names))
        events, self.waiting = self.waiting, []
        found = sorted((event["event"], event["member"]) for event in events)
        check(found == sorted((kind, name) for name in names), f"expected {kind} of {list(names)[:5]}: {found[:10]}")
        return events

    def expect_nothing(self):
        check(not self.collect(), f"the topic also has {self.waiting[:5]}")

    def reconnect(self):
        self.collect()
        self.tap, self.read = self.world.tap(self.topic), 0

    @contextlib.contextmanager
    def broker_restart(self, agents, reconnecting=15):
        """The broker sends all wills as it stops. The agents return only after this subscriber."""
        stopped = self.world.broker.terminate()
        self.world.broker.wait(10)
        for agent in agents:
            self.world.await_event("link-down", 10, stopped, node=agent)
        yield
        for agent in agents:
            agent.freeze()
        self.world.broker.start()
        self.reconnect()
        for agent in agents:
            agent.thaw()
        for agent in agents:
            self.world.await_event("link-up", reconnecting, stopped, node=agent)
