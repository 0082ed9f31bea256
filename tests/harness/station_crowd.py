# SPDX-License-Identifier: MIT
"""Two agents and $STATIONS real station processes."""

import json
import os
import resource

from clock import check, now
from subscriber import stored_agent
from world import Timing, World

COUNT = int(os.environ.get("STATIONS", "8"))
TIMING = Timing(10.0, 1.5) if "STATIONS" in os.environ else Timing(3.0, 0.45)


class Crowd:
    def __init__(self, world: World, *options: str) -> None:
        """Returns when all stations are on the topic. The options are for all nodes."""
        limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
        self.world, self.options = world, options
        world.start_broker()
        self.tap = world.tap("actor/g/event")
        self.agents = [self.start_agent(name) for name in "ab"]
        world.await_turns(1)
        begin = now()
        self.stations = [world.node(f"s{number}", "--profile", "station", "--listen", "none", *options)
                         for number in range(COUNT)]
        world.wait("join of every station", 20, lambda: len(self.changes()) >= COUNT)
        self.seconds = now() - begin
        check(sorted(self.changes()) == sorted(("join", node.name) for node in self.stations), self.changes())

    def start_agent(self, name):
        return stored_agent(self.world, name, "--stations", "--leave-after", "1", *self.options)

    def stop_agents(self):
        """One by one, so that the second has stored the leave of the first."""
        for agent in self.agents:
            self.world.await_turns(2, now())
            agent.terminate()
            agent.wait(5)
        return now()

    def changes(self, after=0.0):
        """The joins and leaves under the stations' names, also as members."""
        events = [json.loads(heard.payload) for heard in self.tap.on("actor/g/event", after)]
        return [(event["event"], event["member"]) for event in events
                if event["event"] in ("join", "leave") and event["member"].startswith("s")]

    def check_one_connection_each(self):
        count = len(self.world.broker.connections("s"))
        check(count == COUNT, f"{COUNT} stations have made {count} connections")
