# SPDX-License-Identifier: MIT
"""Histories stay linearizable through the faults of operators, disks and networks, and through an upgrade."""

import os

from case_judge import SECONDS, SEED, build_judge, play_faults
from cases import case
from clock import check
from processes import ROOT
from site_faults import Site, SiteFaults
from troubles import NAMES, Group, Troubles
from world import World


def check_history(violations: list[str]) -> None:
    check(not violations, "\n".join(violations))


@case(seconds=SECONDS + 30)
def judge_site_faults(world: World) -> None:
    """Cloned and old stores, flipped bits, changed settings and addresses, slow disks and a lost broker."""
    judge = build_judge(world)
    check_history(play_faults(world, judge, SiteFaults(Site(world), SEED), SECONDS))


class Upgrade(Troubles):
    """Replaces release 0.2.0 on one member after the other."""

    def run(self, seconds: float) -> None:
        self.group.how = {}
        for name in self.chance.sample(NAMES, len(NAMES)):
            self.pause(seconds, seconds)
            self.note("upgrade", name)
            self.group.agents[name].terminate()
            check(self.group.agents[name].wait(10) == 0, f"{name} has not stopped gracefully")
            self.group.start(name)
            self.group.world.await_event("strict-ready", 20, node=self.group.agents[name])
            self.hand_over()
            self.snapshot()
            self.note("over")
        self.pause(seconds, seconds)


def judge_upgrade(world: World) -> None:
    """A cluster of release 0.2.0 is upgraded member by member under load, with leaders of both releases."""
    judge = build_judge(world)
    group = Group(world, program=ROOT / os.environ["OLD_BUILD"] / "actord")
    check_history(play_faults(world, judge, Upgrade(group, SEED), 3))


if "OLD_BUILD" in os.environ:
    case(seconds=40)(judge_upgrade)
