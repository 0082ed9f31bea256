# SPDX-License-Identifier: MIT
"""examples/member/follow.c and tests/system/observer.c as processes of a world, for the group "g"."""

import re

from processes import ACTORD


class Follower:
    def __init__(self, world, url=None, group="g"):
        self.world = world
        command = [str(ACTORD.parent / "examples/member/follow"), url or world.broker.url, group]
        self.node = world.spawn("follower", command)

    def changes(self):
        """Each is the kind, the name, the state and the reason."""
        found = (re.fullmatch(r"(member|station) (.*): (\w+) (.*)", line) for line in list(self.node.log))
        return [match.groups() for match in found if match]

    def states(self):
        return {name: state for _, name, state, _ in self.changes()}

    def status(self):
        return next((line[6:] for line in reversed(list(self.node.log)) if line.startswith("list: ")), "partial")

    def expect(self, status, **states):
        self.world.wait(
            f"{status} list with {states}",
            20,
            lambda: self.status() == status and states.items() <= self.states().items(),
        )


def start_observer(world, name, *words):
    url = world.urls.get(name, world.url)
    return world.spawn(name, [str(ACTORD.parent / "tests/system/observer"), name, url, str(world.timing.cycle), *words])


def calls_of(observer):
    """Each is `join` or `leave`, the name and the time."""
    return [line.split() for line in list(observer.log) if line.startswith(("join ", "leave "))]
