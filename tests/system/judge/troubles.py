# SPDX-License-Identifier: MIT
"""A strict group on hosts of its own, and what may happen to it."""
import random
import time
from typing import Any, Callable, Optional

import api
from clock import Failure, now
from ctl import start_agent
from lan import Lan
from processes import Node
from world import World

VOTERS = 5
NAMES = "abcdef"  # the last one observes at first
ELECTION = 0.5
KEY = "6b" * 32 + "\n"


class Group:
    """Its agents, by name; each has a store, and comes back with it."""

    def __init__(self, world: World, **how: Any) -> None:
        self.world = world
        self.how = how
        self.lan = Lan(len(NAMES))
        world.stack.callback(self.lan.close)
        (world.dir / "key").write_text(KEY)
        world.url = "udp://239.77.0.1:7700?iface=eth0"
        for number, name in enumerate(NAMES, 1):
            world.places[name] = self.lan.host(number).prefix
        self.agents: dict[str, Node] = {}
        for name in NAMES[:VOTERS]:
            self.start(name)
        world.await_event("tag", 20)
        for name in NAMES[VOTERS:]:
            self.start(name)

    def start(self, name: str) -> None:
        self.agents[name] = start_agent(
            self.world, name, "--strict", str(self.world.dir / f"{name}.db"), "--strict-expect", str(VOTERS),
            "--strict-voters", str(VOTERS), "--strict-key", str(self.world.dir / "key"),
            "--election", str(ELECTION), **self.how)

    def leader(self) -> str:
        return self.world.events("tag")[-1].node.name

    def ask(self, name: str, path: str, method: str, body: Any) -> None:
        """Whatever comes of it: the group may have no leader just now."""
        try:
            api.ask(self.agents[name].socket, f"/v1/groups/g/{path}", method, body)
        except (OSError, ValueError, Failure):
            pass

    def change(self, word: str, name: str, by: str) -> None:
        self.ask(by, "strict", "POST", {"do": word, "node": name, "timeout": 2})


class Troubles:
    """Draws what happens next. Each trouble is over when its method returns."""

    def __init__(self, group: Group, seed: int) -> None:
        self.group = group
        self.chance = random.Random(seed)
        self.diary: list[str] = []

    def somebody(self, but: Optional[str] = None) -> str:
        """The leader more often than others."""
        names = [name for name in NAMES if name != but]
        leader = self.group.leader()
        return leader if leader in names and self.chance.random() < 0.6 else self.chance.choice(names)

    def some(self, most: int) -> list[str]:
        return self.chance.sample(NAMES, self.chance.randint(1, most))

    def pause(self, least: float, most: float) -> None:
        time.sleep(self.chance.uniform(least, most))

    def next_kind(self) -> Callable[[], None]:
        return self.chance.choice([self.kill, self.kill_several, self.freeze, self.freeze, self.cut, self.cut,
                                   self.split, self.change, self.change, self.hand_over, self.snapshot])

    def recover(self) -> None:
        """Runs after each fault. Here the next fault may strike before the group has recovered."""

    def run(self, seconds: float) -> None:
        end = now() + seconds
        while now() < end:
            kind = self.next_kind()
            self.note(kind.__name__)
            kind()
            self.recover()
            self.note("over")
            self.pause(0.2, 1.5)

    def note(self, *words: str) -> None:
        self.diary.append(f"{now():.3f} {' '.join(words)}\n")

    # --- What happens ---

    def kill(self) -> None:
        name = self.somebody()
        self.note(name)
        self.group.agents[name].kill()
        self.pause(0, 2)
        self.group.start(name)

    def kill_several(self) -> None:
        """All at one time as well."""
        names = self.some(len(NAMES))
        self.note(*names)
        for name in names:
            self.group.agents[name].kill()
        self.pause(0, 1)
        for name in names:
            self.group.start(name)

    def freeze(self) -> None:
        names = {self.somebody(), *self.some(2)}
        self.note(*names)
        for name in names:
            self.group.agents[name].freeze()
        self.pause(0.1, 3.5)
        for name in names:
            self.group.agents[name].thaw()

    def cut(self) -> None:
        """Sometimes somebody else is killed meanwhile."""
        name = self.somebody()
        self.note(name)
        self.group.lan.cut(NAMES.index(name) + 1)
        self.pause(0.1, 2)
        if self.chance.random() < 0.3:
            other = self.somebody(but=name)
            self.group.agents[other].kill()
            self.group.start(other)
        self.pause(0.1, 2)
        self.group.lan.heal()

    def split(self) -> None:
        hosts = set(range(1, len(NAMES) + 1))
        names = self.some(len(NAMES) - 1)
        self.note(*names)
        island = {NAMES.index(name) + 1 for name in names}
        self.group.lan.split(island, hosts - island)
        self.pause(0.5, 3)
        self.group.lan.heal()

    def change(self) -> None:
        """Somebody loses its vote, which another then gets; or is no member for a while."""
        name = self.somebody()
        by = self.somebody(but=name)
        self.note(name)
        if self.chance.random() < 0.5:
            self.group.change("demote", name, by)
        else:
            self.group.change("remove", name, by)
            self.pause(0, 1)
            self.group.change("add", name, by)

    def hand_over(self) -> None:
        self.group.ask(self.group.leader(), "handover", "PUT", self.chance.choice(NAMES))

    def snapshot(self) -> None:
        self.group.ask(self.somebody(), "strict", "POST", {"do": "snapshot"})
