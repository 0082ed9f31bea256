# SPDX-License-Identifier: MIT
"""The page of an agent with several links."""
import secrets

from case_page import Shown
from cases import case
from clock import check
from world import World


@case(seconds=8, long_lease=True)
def page_links(world: World) -> None:
    """Each link has its own state, and the page stays live while one link works."""
    keys = world.dir / "keys"
    keys.write_text(secrets.token_hex(32))
    broker = world.start_broker()
    shown = Shown(world, "a", "--link", f"local:{world.dir}/bus", "--key-file", str(keys))
    shown.open()

    def states() -> list[str]:
        facts = shown.browser.facts("health")
        return [facts[term][0] for term in ("Link", "Link 2") if term in facts]

    world.wait("both links", 5, lambda: states() == ["up", "up"])
    broker.kill()
    world.wait("the lost broker", 5, lambda: states() == ["down", "up"])
    check(shown.browser.text("stream") == "Live", "the page reports the loss of all links")
    broker.start()
    world.wait("the broker's return", 10, lambda: states() == ["up", "up"])
