# SPDX-License-Identifier: MIT
"""A bridged site dies in a group with Python nodes, which have no presence records (rule H4)."""

from bridge import reasons, start_site
from cases import case
from clock import check
from mixed import MIXED, Mixed, python_ring, ring
from world import World


@case(seconds=90, timing=MIXED, long_lease=True)
def bridged_site_with_a_python_node_dies(world: World) -> None:
    """The site's agent and Python node expire, and the agents at the centre stay."""
    mixed = Mixed(world)
    site = start_site(world)
    living = [mixed.actord(name, 0, *ring(4)) for name in "ab"]
    dead = [mixed.actord("c", 0, *ring(4), url=site.url)]
    mixed.await_all_tagged()
    dead.append(mixed.python("p", 0, *python_ring(4), port=site.port))
    mixed.await_all_tagged()
    cut = site.kill()
    for node in dead:
        node.kill()
    world.wait("expiry of both", 50 * world.timing.turn_max,
               lambda: all(reasons(world, one, gone.name, cut) == ["expired"] for one in living for gone in dead))
    check(not reasons(world, living[0], "b", cut), "a living member has left")
