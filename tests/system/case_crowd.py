# SPDX-License-Identifier: MIT
"""Many agents at once on one broker. AGENTS=1000 tries so many of them."""
import contextlib
import json
import os
import subprocess
from typing import Optional

from cases import LOOP_NOT_BLOCKED, case
from clock import longest_stall, now
from processes import ACTORD
from world import World

AGENTS = int(os.environ.get("AGENTS", "120"))
# Up to so many agents: seconds until somebody leads, and until all have an index.
BOUNDS = {150: (10.0, 30.0), 400: (15.0, 45.0), 1000: (25.0, 90.0)}
LEADS_AGAIN = 15.0  # seconds after the broker is back
MEMBERS_MAX = 512  # of a view: in a larger group nobody has an index
PRIORITY = -15  # of a broker that has a host of its own


class Crowd:
    """Agents that are watched on their broker alone: to read what a thousand print would take more
    than they do."""

    def __init__(self, world: World, count: int) -> None:
        self.count = count
        self.tap = world.tap("actor/g/leader", "actor/g/event/+")
        self.read = 0
        self.totals: dict[str, int] = {}
        self.agents: list[subprocess.Popen] = []
        world.stack.callback(self.remove)
        for number in range(count):
            command = [ACTORD, "-n", f"n{number:04}", "-g", "g", "-t", world.url, "--log", "error"]
            self.agents.append(subprocess.Popen(command, stdin=subprocess.DEVNULL,
                                                stdout=subprocess.DEVNULL))

    def remove(self) -> None:
        for agent in self.agents:
            agent.kill()
        for agent in self.agents:
            agent.wait()

    def led_at(self) -> Optional[float]:
        return next((heard.at for heard in self.tap.on("actor/g/leader") if heard.payload), None)

    def has_settled(self) -> bool:
        """Whether each has said last that it has an index of so many."""
        heard = self.tap.heard[self.read:]
        self.read += len(heard)
        for message in heard:
            if b'"settl' in message.payload:
                event = json.loads(message.payload)
                self.totals[event["node"]] = event.get("total", 0)
        return list(self.totals.values()).count(self.count) == self.count


def prefer_broker(world: World) -> None:
    with contextlib.suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, world.broker.process.pid, PRIORITY)


@case(seconds=40, long_lease=True, real_clock=LOOP_NOT_BLOCKED)
def crowd(world: World) -> None:
    """Agents that start at once have a leader, and an index each; when their broker has been
    restarted there is a leader again."""
    leads, settles = next(bounds for most, bounds in BOUNDS.items() if AGENTS <= most)
    # By default a mosquitto drops what is more than 1,000 messages for one client.
    broker = world.start_broker("allow_anonymous true", "max_queued_messages 0")
    prefer_broker(world)
    begin = now()
    group = Crowd(world, AGENTS)
    led_at = world.wait("leader", leads, group.led_at)
    if AGENTS <= MEMBERS_MAX:
        world.wait("settled group", settles, group.has_settled)
        world.note(f"all had an index after {now() - begin:.1f} s")
    broker.kill()
    back_at = broker.start()
    prefer_broker(world)
    group.tap = world.tap("actor/g/leader")
    again_at = world.wait("leader after a restart", LEADS_AGAIN, group.led_at)
    world.note(f"{AGENTS} agents had a leader after {led_at - begin:.1f} s, and "
               f"{again_at - back_at:.1f} s after a restart of the broker")
    world.note(f"the longest stall was {longest_stall(begin):.3f} s")
