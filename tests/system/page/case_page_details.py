# SPDX-License-Identifier: MIT
"""The search, the dialog of a name, and the list of outages."""

import re

from api import ask
from browser import Browser
from case_page_headline import PUMPS, Wall
from cases import case
from clock import check, now
from ctl import ctl
from processes import free_port
from station_reports import report
from subscriber import stored_agent
from world import STEADY, World

LONG_NAME = "W" * 63


@case(seconds=25, timing=STEADY)
def page_outage_ends(world: World) -> None:
    """An open dialog shows the end of an outage, and a click shows all names of a past one."""
    pumps = [f"pump{number}" for number in range(1, 37)]
    wall = Wall(world, stations=pumps)
    browser, lost = wall.browser, pumps[:35]
    wall.lose(lost)
    world.wait("the first missing name", 30, lambda: browser.text("rows").startswith("pump1missing"))
    browser.click("#rows button")
    world.wait("the outage", 30, lambda: "so far" in browser.text("outages"))
    for name in lost:
        report(wall.tap, name, tags={"site": "south"}, **{"for": 3600})
    world.wait("its end", 30, lambda: browser.text("outages") and "so far" not in browser.text("outages"))
    browser.click("#close")

    world.wait("the past outage", 90, lambda: "32 more" in browser.text("past") and "since" not in browser.text("past"))
    for place, identifier in (("#past button", "past"), ("#night button", "night")):
        browser.click(place)
        world.wait("all names", 5, lambda identifier=identifier: lost[-1] in browser.text(identifier))
        text = browser.text(identifier)
        check(all(f"\u2068{name}\u2069" in text for name in lost) and "more" not in text, text)
    wall.pictures("outage-unfolded")
    browser.click("#past button")
    check("and 32 more" in browser.text("past"), "a second click does not fold the outage")


@case(seconds=20, timing=STEADY)
def page_search(world: World) -> None:
    """The search ignores letter case and names its filter. Neither a long name nor a % in the URL spoils the page."""
    wall = Wall(world, stations=["Éclairage salle", "Küche Licht", LONG_NAME], rest="#100%")
    browser = wall.browser
    wall.pictures("long-name")
    browser.resize(1024, 800)
    check(browser.run("return $('fleet').scrollWidth <= $('fleet').clientWidth"), "columns are cut off")

    for typed, name in (("éclairage", "Éclairage salle"), ("KÜCHE", "Küche Licht")):
        browser.run("document.getElementById('search').select()")
        browser.driver.find_element("id", "search").send_keys(typed)
        world.wait(name, 30, lambda name=name: list(browser.members()) == [name])
    browser.click("#states [value=missing]")
    nothing = "No name found with the filter “\u2068missing\u2069”"
    world.wait("the filter", 30, lambda: browser.text("matches") == nothing)
    wall.pictures("search-with-filter")
    check(not browser.messages(), "the console is not empty")


@case(seconds=20, timing=STEADY)
def page_outages_after_slow_response(world: World) -> None:
    """One slow response does not stop the list of outages."""
    wall = Wall(world)
    wall.way.hiccup = b"outages/recent"
    wall.lose(["pump3"])
    world.wait("the first outage", 30, lambda: "pump3" in wall.browser.text("past") and not wall.way.hiccup)
    began = now()
    wall.lose(["pump4"])
    world.wait("the second outage", 30, lambda: "pump4" in wall.browser.text("past"))
    world.check_unless_stalled(now() - began <= 15, f"the outage is listed after {now() - began:.0f} s")


@case(seconds=25, timing=STEADY)
def page_list_shrinks(world: World) -> None:
    """A later page has true positions while the list shrinks, and gives way to an earlier one when it is empty."""
    wall, lamps = Wall(world), [f"lamp{number}" for number in range(1, 301)]
    browser = wall.browser

    def bring(names: list[str]) -> None:
        for name in names:
            report(wall.tap, name, **{"for": 3600})

    def lists(text: str) -> None:
        world.wait(text, 20, lambda: browser.text("matches") == text)

    bring(lamps)
    wall.says("All 313 are there")
    wall.lose(lamps)
    browser.click("#states [value=missing]")
    for text in "1 to 100 of 300", "101 to 200 of 300":
        lists(text)
        browser.click("#next")
    lists("201 to 300 of 300")
    bring(lamps[:10])
    lists("191 to 290 of 290")
    bring(lamps[200:])
    lists("91 to 190 of 190")
    bring(lamps[11:199])
    lists("1 to 2 of 2")
    check(list(browser.members()) == ["lamp11", "lamp200"], browser.members())


@case(seconds=20, timing=STEADY)
def page_muted_names(world: World) -> None:
    """The filter has the muted names in any state, a muted outage is no alarm, and a phone shows a timed mute."""
    muted = [f"cellar-pump-{number}" for number in range(1, 6)]
    wall = Wall(world, stations=[*muted, *PUMPS[:7]])
    browser = wall.browser
    status, answer = ask(wall.agent.socket, "/v1/groups/g/mute", "POST", {"names": muted, "for": 3600})
    check(status == 200, answer)
    wall.lose(muted[:1])
    world.wait("the muted outage", 20, lambda: "lost, muted" in browser.text("past"))
    check(not browser.run("return document.querySelector('#past .alarm')"), "the muted outage is an alarm")
    check("5 muted" in browser.text("states"), browser.text("states"))
    browser.click("#states [value=muted]")
    world.wait("the muted names", 10, lambda: list(browser.members()) == muted)

    browser.resize(320, 1100, "light")
    browser.picture("muted-320")
    heights = browser.run("return [...document.querySelectorAll('#rows button')].map(name => name.offsetHeight)")
    check(max(heights) < 30, f"a name takes several lines: {heights}")
    check(browser.run("return document.documentElement.scrollWidth <= innerWidth"), "too wide at 320 px")
    browser.click("#rows button")
    world.wait("the dialog's outage", 20, lambda: "lost, muted" in browser.text("outages"))


@case(seconds=20, timing=STEADY)
def page_unknown_times(world: World) -> None:
    """A device that was dead at the first start has no exact times, and its outage ends when it is forgotten."""
    browser, port = Browser(world), free_port()
    world.start_broker()
    world.tap("none").publish("tele/cellar/LWT", b"Offline", retain=True)
    agent = stored_agent(world, "a", "--listen", f"127.0.0.1:{port}", "--leave-after", "0", "--watch", "tele/+/LWT")
    browser.open(port)
    world.wait("the name", 30, lambda: re.match(r"cellarmissing.*at least .*before ", browser.text("rows")))
    world.wait("the outage", 20, lambda: browser.text("past").startswith("since before "))
    browser.resize(320, 900, "light")
    browser.picture("earlier-320")
    browser.click("#rows button")
    world.wait("the dialog's outage", 20, lambda: re.match(r"before .*at least ", browser.text("outages")))
    check("at least" in browser.text("total"), browser.text("total"))

    check(ctl(agent, "forget", "cellar").returncode == 0, "the name is not forgotten")
    world.wait("the end", 20, lambda: "until forgotten" in browser.text("past"))
    world.wait("the dialog's end", 20, lambda: browser.text("outages").endswith("forgotten"))
    browser.picture("forgotten-320")
