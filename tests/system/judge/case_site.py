# SPDX-License-Identifier: MIT
"""Histories stay linearizable through the faults of operators, disks and networks."""

from case_judge import SECONDS, SEED, build_judge, play_faults
from cases import case
from clock import check
from site_faults import Site, SiteFaults
from world import World


def check_history(violations: list[str]) -> None:
    check(not violations, "\n".join(violations))


@case(seconds=SECONDS + 30)
def judge_site_faults(world: World) -> None:
    """Cloned and old stores, flipped bits, changed settings and addresses, slow disks and a lost broker."""
    judge = build_judge(world)
    check_history(play_faults(world, judge, SiteFaults(Site(world), SEED), SECONDS))
