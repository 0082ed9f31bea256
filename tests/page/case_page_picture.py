# SPDX-License-Identifier: MIT
"""Takes the README's screenshot. Copy BUILD/pictures/page.png to doc/pictures to update it."""

from case_page import SIGHT, Shown
from cases import case
from world import NAMED, World


@case(seconds=35, long_lease=True)
def page_picture(world: World) -> None:
    """After a failover the page names the new leader, and the remaining nodes have indexes again."""
    world.timing = NAMED
    names = ["gw-01", "gw-02", "gw-03", "gw-04"]
    shown = Shown(world, names)
    leader = world.await_event("steady", 20).node
    shown.open(next(name for name in names if name != leader.name))
    shown.browser.resize(1100, 825, "light")
    shown.browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
    world.await_turns(5)
    killed_at = leader.kill()
    successor = world.await_event("steady", 10, after=killed_at, but=leader).node
    world.await_turns(5, after=killed_at)
    world.wait("new leader on the page", SIGHT, lambda: shown.browser.text("steady") == successor.name)
    world.wait("index on the page", 10, lambda: shown.browser.facts("facts")["This node"][0].endswith(" of 3"))
    shown.browser.picture("page")
    shown.check_quiet()
