# SPDX-License-Identifier: MIT
"""The page of a fleet. Copy BUILD/pictures/fleet.png to doc/pictures to update the manual."""

import datetime
import re

import manual
from api import ask
from browser import Browser
from cases import case
from clock import check
from processes import free_port
from stored_fleet import store_fleet
from subscriber import stored_agent
from world import STEADY, World

SITES = ("airport", "dam", "east", "harbour", "north", "quarry", "south", "west")
PUMPS = {
    f"pump{number + 1}": {"ip": f"192.0.2.{number + 1}", "version": "2.4.1",
                          "tags": {"site": SITES[number // 25], "uplink": ("lte", "dsl")[number % 2]}}
    for number in range(198)
}
OUTAGES = [
    *((name, 3.1, None, "expired") for name, details in PUMPS.items() if details["tags"]["site"] == "south"),
    ("pump7", 130, 121, "expired"), ("pump7", 52, 51.8, "lost"), ("pump7", 14, None, "lost"),
    ("pump83", 0.4, None, "unhealthy"),
]
IS_IN_SIGHT = """const box = document.querySelector(arguments[0]).getBoundingClientRect();
    return box.width > 0 && box.right <= innerWidth && box.bottom <= innerHeight"""


@case(seconds=25, timing=STEADY, partitioned=True)
def page_fleet(world: World) -> None:
    """The first screen says how many are missing, where and since when, unless the agent cannot hear."""
    browser, port = Browser(world), free_port()
    world.start_broker()
    store_fleet(world.dir / "agent1", "field", PUMPS, OUTAGES, unheard=[(90, 84)])
    stored_agent(world, "agent1", "--stations", "--listen", f"127.0.0.1:{port}", groups=("field",))
    world.node("agent2", groups=("field",))
    browser.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": "Asia/Kolkata"})
    browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
    browser.open(port)

    def texts(place):
        return browser.run("return [...document.querySelectorAll(arguments[0])].map(each => each.textContent)", place)

    world.wait("the headline", 15, lambda: browser.text("headline") == "27 of 200 missing")
    world.wait("the verdict", 20, lambda: browser.text("state") == "OK" and "standby" in browser.text("summary"))
    world.wait("the list", 10, lambda: "All 200" in browser.text("states"))
    check(texts("#bars :is(bdi, span)")[:3] == ["south", "for 3 h", "25 of 25 missing"], texts("#bars button"))
    check(texts("#rows th")[:3] == ["pump7", "pump83", "pump151"], texts("#rows th"))
    since = datetime.datetime.fromisoformat(ask(port, "/v1/groups/field/names")[1]["names"][0]["since"])
    state, age, local = texts("#rows td")[:3]
    check((state, age) == ("missing, lost", "14 h"), (state, age))
    check(local.endswith(f"{since + datetime.timedelta(hours=5.5):%H:%M}"), f"{local} is not the local time")
    for width, height in ((390, 844), (1100, 760)):
        world.wait("the largest outage", 10, lambda: browser.text("night"))
        for scheme in ("dark", "light"):
            browser.resize(width, height, scheme)
            browser.picture(f"fleet-{width}-{scheme}")
        for place in ("#headline", "#state", "#bars button"):
            check(browser.run(IS_IN_SIGHT, place), f"{place} is out of sight at {width} px")
        check(browser.run("return document.documentElement.scrollWidth <= innerWidth"), f"too wide at {width} px")

    check(browser.text("night").startswith("since ") and len(texts("#past .alarm")) == 3, texts("#past div"))

    browser.click("#rows button")
    world.wait("the outages", 10, lambda: browser.facts("outages"))
    outages = texts("#outages dd")
    check(outages == ["14 h so far", "lost", "12 min", "lost", "9 h", "expired"], outages)
    hours = browser.run("""return [...document.querySelectorAll('#strip rect')].map(part => [part.classList[0],
        Math.round(1.68 * parseFloat(part.getAttribute('width')))]).filter(([, hours]) => hours > 1)""")
    check(sorted(hours) == [["alarm", 9], ["alarm", 14], ["fog", 6]], hours)
    for width, scheme in ((390, "dark"), (1100, "light")):
        browser.resize(width, 720, scheme)
        browser.picture(f"week-{width}")
    browser.click("#close")
    browser.click("#bars button")
    world.wait("one site", 10, lambda: browser.text("matches") == "1 to 25 of 25")

    browser.run("scrollTo(0, 0)")
    world.broker.kill()
    world.wait("the verdict", 20, lambda: browser.text("state") == "Failed" and browser.run(IS_IN_SIGHT, "#outdated"))
    check(not browser.run(IS_IN_SIGHT, "#headline"), "the old count still heads the page")
    browser.picture("fleet-outdated")
    check(not browser.messages(), "the console is not empty")


@case(seconds=10, timing=STEADY, partitioned=True)
def page_of_readme(world: World) -> None:
    """The README's picture has the numbers of its alert."""
    browser, port = Browser(world), free_port()
    pumps = {**PUMPS, "pump199": PUMPS["pump198"], "pump200": PUMPS["pump198"]}
    world.start_broker()
    store_fleet(world.dir / "agent1", "field", pumps, [outage for outage in OUTAGES if outage[3] == "expired"])
    stored_agent(world, "agent1", "--stations", "--listen", f"127.0.0.1:{port}", groups=("field",))
    world.node("agent2", groups=("field",))
    browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
    browser.open(port)
    headline = re.search(r"\d+ of \d+", manual.block("readme-message"))[0] + " missing"
    world.wait(headline, 15, lambda: browser.text("headline") == headline)
    world.wait("the verdict", 20, lambda: browser.text("state") == "OK" and "standby" in browser.text("summary"))
    world.wait("the largest outage", 10, lambda: "all 25 with" in browser.text("night"))
    browser.resize(1100, 660, "light")
    browser.picture("fleet")


@case(seconds=20, timing=STEADY, partitioned=True)
def page_morning_after(world: World) -> None:
    """When all are back, the first screen says which site was away, when and why. Older outages follow on request."""
    browser, port = Browser(world), free_port()
    south = [name for name, details in PUMPS.items() if details["tags"]["site"] == "south"]
    outages = [(name, 6 - number / 1000, 5.74 - number / 2500, "lost") for number, name in enumerate(south)]
    outages += [("pump7", 3 - number / 5, 2.95 - number / 5, "lost") for number in range(12)]
    outages += [(f"pump{number}", 15 * number, 15 * number - 0.2, "expired") for number in range(1, 11)]
    world.start_broker()
    store_fleet(world.dir / "agent1", "field", PUMPS, outages, unheard=[(88, 84)], cause="rebooted")
    stored_agent(world, "agent1", "--stations", "--listen", f"127.0.0.1:{port}", groups=("field",))
    browser.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": "UTC"})
    browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
    browser.open(port)
    world.wait("the headline", 20, lambda: browser.text("headline") == "All 199 are there" and browser.text("night"))
    site = ask(port, "/v1/groups/field/outages/recent")[1]["outages"][1]
    begin, end = site["from"][11:16], site["until"][11:16]
    told = rf".* {begin} to .*{end}, all 25 with .site=south., rebooted"
    check(re.fullmatch(told, browser.text("night")), browser.text("night"))
    rows = list(browser.facts("past").values())
    check(["pump7, 12 times", "rebooted"] in rows and ["all 25 with site=south", "rebooted · 16 min"] in rows, rows)
    check("could not hear for 4 h" in browser.text("period"), browser.text("period"))
    for width, height in ((390, 844), (1280, 900)):
        browser.resize(width, height, "light")
        check(browser.run(IS_IN_SIGHT, "#night"), f"the outage is out of sight at {width} px")
        check(browser.run("return document.documentElement.scrollWidth <= innerWidth"), f"too wide at {width} px")
        browser.picture(f"morning-{width}")
        browser.resize(width, browser.run("return document.body.offsetHeight"))
        browser.picture(f"morning-{width}-whole")
    layout = """const box = id => document.getElementById(id).getBoundingClientRect();
        return [box('recent').bottom <= box('names').top, box('rows').bottom <= box('fleet').bottom]"""
    check(browser.run(layout) == [True, True], "the outages are below the names, or some rows are cut off")
    browser.click("#older")
    world.wait("the older outages", 10, lambda: (len(rows), len(browser.facts("past"))) == (8, 12))
    check(not browser.messages(), "the console is not empty")


@case(seconds=15, timing=STEADY, long_lease=True)
def page_muted_site(world: World) -> None:
    """A muted site is in sight, and is no alarm."""
    browser, port = Browser(world), free_port()
    world.start_broker()
    store_fleet(world.dir / "agent1", "field", PUMPS, [outage for outage in OUTAGES if outage[1] == 3.1])
    agent = stored_agent(world, "agent1", "--stations", "--listen", f"127.0.0.1:{port}", groups=("field",))
    status, answer = ask(agent.socket, "/v1/groups/field/mute", "POST", {"names": ["site=south"], "for": 3600})
    check(status == 200, answer)
    browser.open(port)
    world.wait("the headline", 15, lambda: browser.text("headline") == "Nobody is missing")
    world.wait("the list", 10, lambda: "25 muted" in browser.text("states"))
    check(browser.text("present").endswith("25 offline and muted"), browser.text("present"))
    check("25 of 25 muted" in browser.text("bars"), browser.text("bars"))
    grey = browser.run("""return [...document.querySelectorAll('#bars button')].map(tile =>
        [tile.firstChild.textContent, tile.querySelector('rect.muted').getAttribute('width')])""")
    check(dict(grey) == {site: "100%" if site == "south" else "0%" for site in SITES}, grey)
    browser.picture("muted")
    browser.click("#states [value=muted]")
    world.wait("the muted names", 10, lambda: browser.text("matches") == "1 to 25 of 25")
    check("offline, expired, muted until " in browser.text("rows"), browser.text("rows"))
    check(not browser.messages(), "the console is not empty")


@case(seconds=30, timing=STEADY, long_lease=True)
def page_healthy_group(world: World) -> None:
    """The README's group has each name once, no warning, and the election folded away."""
    browser, port, names = Browser(world), free_port(), [f"host{number}" for number in range(1, 6)]
    world.start_broker()
    for name in names:
        listens = ("--listen", f"127.0.0.1:{port}") if name == names[0] else ()
        world.node(name, "--profile", "minimal", *listens, groups=("office",))
    world.await_event("tag", 20)
    browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
    browser.open(port)
    world.wait("all", 20, lambda: browser.text("headline") == "All 5 are there" and len(browser.members()) == 5)
    world.wait("the turn", 20, lambda: browser.holder("has the turn") and browser.text("state") == "OK")
    world.wait("the outages", 10, lambda: browser.text("period").startswith("None"))
    text = browser.run("return document.querySelector('main').innerText")
    check([text.count(name) for name in names] == [1] * 5, text)
    check("Role" in text and "Tags" not in text, f"the columns are not those with a value: {text}")
    for width, height in ((390, 844), (1280, 900)):
        browser.resize(width, height, "light")
        browser.picture(f"healthy-{width}")
    browser.click("summary")
    browser.resize(1280, 1400)
    world.wait("the timeline", 5, lambda: "host1" in browser.text("frame"))
    browser.picture("healthy-unfolded")
    place = "main :is(.alarm, .degraded, .failed):not(svg, rect)"
    warnings = browser.run("return [...document.querySelectorAll(arguments[0])].map(each => each.textContent)", place)
    check(not warnings, warnings)
    check(not browser.messages(), "the console is not empty")
