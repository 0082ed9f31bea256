# SPDX-License-Identifier: MIT
"""The page of an agent with two groups."""

from api import ask
from browser import Browser
from cases import case
from clock import check
from processes import free_port
from stored_fleet import store_fleet
from subscriber import stored_agent
from world import STEADY, World

DESKS = {f"desk{number}": {"tags": {"floor": str(number % 2 + 1)}} for number in range(1, 13)}
PROBES = {f"probe{number}": {"tags": {"bench": "ab"[number % 2]}} for number in range(1, 9)}
LOST = list(PROBES)[:5]


@case(seconds=25, timing=STEADY)
def page_other_group_in_trouble(world: World) -> None:
    """Another group's trouble replaces the all-clear, but not the list. The page follows the URL to that group."""
    browser, port = Browser(world), free_port()
    world.start_broker()
    store_fleet(world.dir / "hub", "office", DESKS, [("desk3", 5, 4.8, "lost")])
    store_fleet(world.dir / "hub", "lab", PROBES, [(name, 0.5, None, "lost") for name in LOST])
    agent = stored_agent(world, "hub", "--stations", "--listen", f"127.0.0.1:{port}", groups=("office", "lab"))
    browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
    browser.open(port)

    def says(headline: str, title: str, name: str) -> None:
        world.wait(f"'{headline}' above {name}", 30, lambda: name in browser.members() and (
            (browser.text("headline"), browser.run("return document.title")) == (headline, f"{headline} · {title}")))

    def pictures(name: str) -> None:
        for device, width in (("phone", 390), ("desktop", 1280)):
            browser.resize(width, 900, "light")
            browser.picture(f"{name}-{device}")
            check(browser.run("return document.documentElement.scrollWidth <= innerWidth"), f"too wide at {width} px")

    says("\u2068lab\u2069: 5 of 9 missing", "hub", "desk1")
    world.wait("the verdict", 30, lambda: browser.text("state") == "OK" and browser.text("night"))
    check(browser.text("groups") == "officelab 5 of 9 missing", browser.text("groups"))
    pictures("two-groups")

    browser.click("#rows button")
    browser.run("location.hash = 'lab'")
    says("5 of 9 missing", "lab · hub", "probe1")
    check(not browser.run("return $('week').open"), "the dialog of the other group's name stays")
    pictures("two-groups-lab")

    browser.driver.back()
    check(ask(agent.socket, "/v1/groups/lab/mute", "POST", {"names": LOST})[0] == 200, "the mute has failed")
    says("All 13 are there", "office · hub", "desk1")
    check(browser.text("groups") == "officelab", browser.text("groups"))
    check(not browser.messages(), "the console is not empty")
