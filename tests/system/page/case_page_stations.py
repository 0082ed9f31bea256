# SPDX-License-Identifier: MIT
"""The page of an agent that keeps stations."""

import json

import mqtt
from api import ask
from case_page import Shown
from cases import case
from clock import check, now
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

    def report(name: str, payload: dict) -> None:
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
        report(name, {"for": 3600, "ip": "192.0.2.7", "version": "1.2", "tags": tags})
        if count % BURST == 0:
            world.wait("the reports", 10, lambda count=count: online() == count)
    report("pump0002", {"for": 3600, "asleep": True})
    for name in ("pump0003", "pump9000"):
        report(name, {"gone": "lost"})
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
    report("pump0003", {})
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
