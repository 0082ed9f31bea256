# SPDX-License-Identifier: MIT
"""A group of both kinds over Serf."""
from collections.abc import Sequence

from mixed import ROOT, Mixed
from serf import KEY, Cluster, SerfTap
from world import Timing, World


class MixedOverSerf(Mixed):
    """Each node at an agent of its name."""
    environment = "tests/interop/venv build/interop-venv-serf tests/interop/requirements-serf.txt"
    interpreter = ROOT / "build" / "interop-venv-serf" / "bin" / "python"

    def __init__(self, world: World, names: Sequence[str], group: str = "g") -> None:
        super().__init__(world, broker=False, group=group)
        world.timing = Timing(3.2, 0.8)  # as OVER_SERF in the system tests
        self.topic = f"actor.{self.group}"
        self.cluster = Cluster(world.dir, names)
        world.stack.callback(self.cluster.remove)
        self.cluster.start()
        world.urls = {name: agent.url for name, agent in self.cluster.agents.items()}
        self.tap = SerfTap(self.cluster.agents[names[0]], f"user:{self.topic}", world.changed)
        world.stack.callback(self.tap.close)

    def carrier(self, name: str, port: int) -> list[str]:
        return ["--serf", str(port or self.cluster.agents[name].rpc), "--serf-key", KEY]
