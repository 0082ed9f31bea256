# SPDX-License-Identifier: MIT
"""The search, the dialog of a name, and the list of outages."""

from case_page_headline import PUMPS, Wall
from cases import case
from clock import check
from station_reports import report
from world import STEADY, World

LONG_NAME = "W" * 63


@case(seconds=25, timing=STEADY)
def page_outage_ends(world: World) -> None:
    """An open dialog shows the end of an outage, and a click shows all names of a past one."""
    wall = Wall(world)
    browser, lost = wall.browser, PUMPS[:11]
    wall.lose(lost)
    world.wait("the first missing name", 30, lambda: browser.text("rows").startswith("pump1missing"))
    browser.click("#rows button")
    world.wait("the outage", 30, lambda: "so far" in browser.text("outages"))
    for name in lost:
        report(wall.tap, name, tags={"site": "south"}, **{"for": 3600})
    world.wait("its end", 30, lambda: browser.text("outages") and "so far" not in browser.text("outages"))
    browser.click("#close")

    world.wait("the past outage", 90, lambda: "8 more" in browser.text("past") and "since" not in browser.text("past"))
    for place, identifier in (("#past button", "past"), ("#night button", "night")):
        browser.click(place)
        text = browser.text(identifier)
        check(all(f"\u2068{name}\u2069" in text for name in lost) and "more" not in text, text)
    wall.pictures("outage-unfolded")
    browser.click("#past button")
    check("and 8 more" in browser.text("past"), "a second click does not fold the outage")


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
