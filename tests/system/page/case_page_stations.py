# SPDX-License-Identifier: MIT
"""The page of an agent that keeps stations."""

import json

import mqtt
from api import ask
from case_page import Shown
from cases import case
from clock import check, now
from station_reports import report
from world import STEADY, World

STATIONS = 10_000
PAGE_ROWS = 100
PUBLISH_QOS_0 = 0x30
BURST = 1000  # mosquitto drops what a subscriber has not read beyond this
MARKUP = "<img src=x onerror=alert(1)> &amp;"


@case(seconds=30, timing=STEADY)
def page_stations(world: World) -> None:
    """10,000 stations join while the page is open. It counts, pages and finds them, and holds only one page."""
    shown = Shown(world, "a", "--stations", "--leave-after", "0")
    browser, tap = shown.browser, world.tap("none")
    shown.open()
    world.await_event("tag", 10)

    def publish(name: str, payload: dict) -> None:
        topic = mqtt.text(f"actor/g/station/{name}")
        tap.socket.sendall(mqtt.packet(PUBLISH_QOS_0, topic + json.dumps(payload).encode()))

    def online() -> int:
        return ask(shown.ports["a"], "/v1/groups/g")[1]["stations"]["online"]

    def await_names(names: list[str]) -> None:
        script = "return [...document.querySelectorAll('#rows th')].map(cell => cell.textContent)"
        world.wait(f"the rows {names[:3]}", 5, lambda: browser.run(script) == names)

    def search(text: str, names: list[str]) -> None:
        browser.run("document.getElementById('search').select()")
        browser.driver.find_element("id", "search").send_keys(text)
        await_names(names)

    names = [MARKUP, *(f"pump{number:04}" for number in range(1, STATIONS))]
    for count, name in enumerate(names, 1):
        tags = {"site": "<b>north</b>" if name == MARKUP else "south"}
        publish(name, {"for": 3600, "ip": "192.0.2.7", "version": "1.2", "tags": tags})
        if count % BURST == 0:
            world.wait("the reports", 10, lambda count=count: online() == count)
    publish("pump0002", {"for": 3600, "asleep": True})
    for name in ("pump0003", "pump9000"):
        publish(name, {"gone": "lost"})
    world.wait("the counts", 20, lambda: browser.text("states") == "All 100012 missing9998 online1 asleep")
    missing = ["pump0003", "pump9000"]
    names = [*missing, MARKUP, "a", *(name for name in names[1:] if name not in missing)]
    await_names(names[:PAGE_ROWS])
    check("site=<b>north</b>" in browser.text("rows"), "the tag is missing")
    check(not browser.run("return document.querySelector('img, b')"), "a name or tag has become markup")
    marked = browser.run("return [...document.querySelectorAll('#rows tr:has(span) th')].map(th => th.textContent)")
    check(marked == ["a"], f"stations have the marks of members: {marked}")
    check("pump" not in browser.text("frame") + browser.text("happened"), "stations are in the timeline")
    elements = browser.run("return document.querySelectorAll('*').length")
    check(elements < 20 * PAGE_ROWS, f"the page has {elements} elements")
    for width, scheme in ((360, "dark"), (1100, "light")):
        browser.resize(width, 900, scheme)
        browser.picture(f"stations-{width}")
        check(browser.run("return document.documentElement.scrollWidth <= innerWidth"), f"too wide at {width} px")

    browser.click("#next")
    await_names(names[PAGE_ROWS : 2 * PAGE_ROWS])
    check(browser.text("matches") == "101 to 200 of 10001", browser.text("matches"))
    browser.click("#back")
    await_names(names[:PAGE_ROWS])
    browser.click("#states [value=missing]")
    await_names(["pump0003", "pump9000"])
    publish("pump0003", {})
    await_names(["pump9000"])
    browser.click("#states [value='']")
    began = now()
    search("p9876", ["pump9876"])
    world.note(f"{elements} elements; a search typed and shown in {now() - began:.2f} s")
    search("> &amp", [MARKUP])
    barriers = browser.find_barriers()
    check(not barriers, barriers)
    search("nothing", [])
    shown.check_quiet()


@case(seconds=10, timing=STEADY)
def page_shows_gateways(world: World) -> None:
    """A missing name has its gateway and that one's state, as plain text that fits a telephone."""
    shown = Shown(world, "a", "--stations", "--leave-after", "0")
    browser, tap = shown.browser, world.tap("none")
    shown.open()
    world.await_event("tag", 10)
    gateways = {"pump1": "gw1", "pump2": "a", "pump3": MARKUP, "pump4": "\u202e" + "W" * 60, "pump5": "gw1"}
    report(tap, "gw1", tags={"site": "south"})
    for name, gateway in gateways.items():
        report(tap, name, tags={"site": "south", "via": gateway})
    shown.sees("all", 10, lambda: len(browser.members()) == 7)
    for name in ("gw1", "pump1", "pump2", "pump3", "pump4"):
        report(tap, name, gone="lost")

    def behind(gateway: str, state: str) -> str:
        return f"missing, lost, via \u2068{gateway}\u2069 ({state})"

    wanted = {
        "gw1": "missing, lost",
        "pump1": behind("gw1", "offline"),
        "pump2": behind("a", "online"),
        "pump3": behind(MARKUP[:23] + "\u2026", "unknown"),
        "pump4": behind(gateways["pump4"][:23] + "\u2026", "unknown"),
        "pump5": "online",
    }
    shown.sees("the gateways", 10, lambda: wanted.items() <= browser.members().items())
    check(not browser.run("return document.querySelector('img')"), "a gateway has become markup")
    for width, scheme in ((360, "dark"), (1100, "light")):
        browser.resize(width, 1400, scheme)
        browser.picture(f"gateways-{width}")
        check(browser.run("return document.documentElement.scrollWidth <= innerWidth"), f"too wide at {width} px")
    role = browser.run("return document.querySelector('#rows td span').getBoundingClientRect().height")
    check(role < 30, f"the long rows have squeezed a role into a column {role} px high")
    report(tap, "gw1")
    shown.sees("the gateway's return", 10, lambda: shown.state("pump1") == behind("gw1", "online"))
    shown.check_quiet()
