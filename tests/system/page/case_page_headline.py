# SPDX-License-Identifier: MIT
"""The headline and the title give an all-clear only from a current response of an agent that hears its group."""

import re
import socket
import time

from api import ask
from browser import Browser
from cases import case
from clock import check, now
from processes import free_port
from proxy import Pair, Proxy
from station_reports import report
from subscriber import stored_agent
from world import STEADY, World

PUMPS = [f"pump{number}" for number in range(1, 13)]
ALL_CLEAR = re.compile(r"are there|is there ·|Nobody is missing|\bOK\b")
# The headline is whichever of the two headings comes first on the screen.
HEADLINE = "[...document.querySelectorAll('#headline, #state')].find(each => each.checkVisibility())?.textContent"
RECORD_TITLES = """window.titles = [];
new MutationObserver(() => titles.push(document.title)).observe(document.querySelector('title'), {childList: true})"""


class Way(Proxy):
    """The network between the browser and the agent, which may delay each response."""

    delay = 0.0
    hiccup = b""  # the next request with these words takes 3 s

    def forward(self, pair: Pair, source: socket.socket, sink: socket.socket) -> None:
        try:
            while data := source.recv(1 << 20):
                if source is pair.broker:
                    time.sleep(self.delay)
                elif self.hiccup and self.hiccup in data:
                    self.hiccup = b""
                    time.sleep(3)
                sink.sendall(data)
        except OSError:
            pass  # the other direction has closed both ends
        pair.close()


class Wall:
    """An agent with stations and other members, and its page, which says that all are there."""

    def __init__(self, world: World, *options: str, members: str = "", stations=PUMPS, rest: str = "") -> None:
        self.options = ("--stations", "--leave-after", "0", *options)
        self.world, self.browser, self.port = world, Browser(world), free_port()
        world.start_broker()
        self.agent = self.start()
        self.members = {name: world.node(name) for name in members}
        world.wait("an agent that hears", 30, self.is_confirmed)
        self.tap = world.tap("none")
        for name in stations:
            report(self.tap, name, tags={"site": "south"}, **{"for": 3600})
        self.total = 1 + len(members) + len(stations)
        self.way = Way(self.port)
        world.stack.callback(self.way.close)
        self.browser.open(self.way.server.getsockname()[1], rest)
        self.says_all_there()
        world.wait("the verdict", 30, lambda: self.browser.text("state") == "OK")
        world.wait("the list", 30, lambda: len(self.browser.members()) == self.total)

    def start(self):
        return stored_agent(self.world, "a", "--listen", f"127.0.0.1:{self.port}", *self.options)

    def is_confirmed(self) -> bool:
        return not {"outdated", "unconfirmed"} & set(ask(self.agent.socket, "/v1/groups/g")[1])

    def lose(self, names: list[str]) -> None:
        for name in names:
            report(self.tap, name, gone="lost")

    def says(self, pattern: str, seconds: float = 30) -> None:
        def agrees() -> bool:
            headline, title = self.browser.run(f"return [{HEADLINE}, document.title]")
            return bool(re.fullmatch(pattern, headline or "")) and title.startswith(f"{headline} · ")

        self.world.wait(f"headline and title '{pattern}'", seconds, agrees)

    def says_all_there(self) -> None:
        self.says(f"All {self.total} are there", 60)

    def warns(self, pattern: str, picture: str) -> None:
        """The page also dates what it shows, wherever it is scrolled to."""
        self.says(pattern)
        text, label = self.browser.run("return [document.body.innerText, outdated.innerText]")
        check(not ALL_CLEAR.search(text), f"the page gives an all-clear: {text}")
        check(re.match(r"Last known state, as of [-\d ]*\d\d:\d\d:\d\d: ", label), label)
        self.pictures(picture)
        in_sight = "scrollTo(0, 1e6); const {top} = outdated.getBoundingClientRect(); scrollTo(0, 0); return top >= 0"
        check(self.browser.run(in_sight), "the label scrolls away")

    def pictures(self, name: str) -> None:
        for device, width in (("phone", 390), ("desktop", 1280)):
            self.browser.resize(width, 800, "light")
            self.browser.picture(f"{name}-{device}")
            fits = self.browser.run("return document.documentElement.scrollWidth <= innerWidth")
            check(fits, f"too wide at {width} px")


@case(seconds=25, timing=STEADY)
def page_agent_stops(world: World) -> None:
    """The headline, the search and the dialog say that the agent is down, and all recover with it."""
    wall = Wall(world)
    browser = wall.browser
    wall.pictures("all-there")
    wall.agent.terminate()
    wall.warns("Agent does not respond", "agent-stopped")

    browser.click("#rows button")
    world.wait("the dialog's error", 30, lambda: "does not respond" in browser.text("total"))
    wall.pictures("agent-stopped-dialog")
    browser.click("#close")
    browser.driver.find_element("id", "search").send_keys("pump12")
    world.wait("the search's error", 30, lambda: "does not respond" in browser.text("unsearched"))
    check("pump" not in browser.run("return names.innerText"), "old rows pass for the result of the search")
    wall.pictures("agent-stopped-search")

    wall.agent.wait(20)
    wall.agent = wall.start()
    wall.says_all_there()
    world.wait("the result", 30, lambda: list(browser.members()) == ["pump12"] and not browser.text("unsearched"))
    check(not browser.text("outdated"), "the label stays")


@case(seconds=25, timing=STEADY)
def page_agent_freezes(world: World) -> None:
    """A frozen agent gives no all-clear, nor does it when it wakes and has yet to read what it has missed."""
    wall = Wall(world, "--keepalive", "600")  # a broker that drops the connection also drops the reports
    wall.browser.run(RECORD_TITLES)
    wall.agent.freeze()
    wall.warns("Agent does not respond", "agent-frozen")
    wall.lose(PUMPS[:10])
    wall.browser.run("titles.length = 0")
    time.sleep(4 * world.timing.gap)  # the length of a stall
    wall.agent.thaw()
    wall.says("10 of 13 missing", 60)
    titles = wall.browser.run("return titles")
    check(not any(map(ALL_CLEAR.search, titles)), titles)


@case(seconds=60, timing=STEADY, partitioned=True)
def page_broker_stops(world: World) -> None:
    """The warning precedes the verdict. A member that has died meanwhile never counts as there."""
    wall = Wall(world, members="bc")
    wall.browser.run(RECORD_TITLES)
    world.broker.kill()
    wall.warns("Link down|Failed", "broker-stopped")
    wall.says("Failed")
    wall.pictures("broker-stopped-long")
    world.broker.start()
    wall.says_all_there()
    titles = wall.browser.run("return titles")
    world.check_unless_stalled(any(title.startswith("Link down") for title in titles), f"no early warning: {titles}")

    world.broker.kill()
    wall.says("Link down|Failed")
    wall.members["c"].kill()
    wall.browser.run("titles.length = 0")
    world.await_event("link-up", 30, after=world.broker.start(), node=wall.agent)
    world.wait("the live page", 30, lambda: wall.browser.text("stream") == "Live")
    wall.pictures("broker-returned")
    wall.says("1 of 15 missing", 120)
    titles = wall.browser.run("return titles")
    check(not any(map(ALL_CLEAR.search, titles)), titles)
    world.note(", ".join(title.split(" · ")[0] for title in titles))


@case(seconds=40, timing=STEADY)
def page_slow_responses(world: World) -> None:
    """Slow responses count, also those that take longer than the page first waits."""
    wall = Wall(world)
    wall.way.delay = 1.2
    wall.lose(PUMPS[:10])
    wall.says("10 of 13 missing")
    world.wait("the list", 30, lambda: "10 missing" in wall.browser.text("states"))
    wall.pictures("slow-responses")
    wall.way.delay = 4
    wall.lose(PUMPS[10:])
    wall.says("12 of 13 missing", 60)


@case(seconds=20, timing=STEADY)
def page_hidden_tab(world: World) -> None:
    """The title of a hidden tab follows the count and the agent."""
    wall = Wall(world)
    driver = wall.browser.driver
    tab = driver.current_window_handle
    wall.browser.run("document.onvisibilitychange = () => { window.wasHidden ||= document.hidden; }")
    driver.switch_to.new_window("tab")
    driver.get(f"http://127.0.0.1:{wall.port}/live")

    def title() -> str:
        return driver.execute_cdp_cmd("Target.getTargetInfo", {"targetId": tab})["targetInfo"]["title"]

    wall.lose(PUMPS[:7])
    world.wait("the count", 30, lambda: title().startswith("7 of 13 missing"))
    wall.agent.kill()
    world.wait("the warning", 30, lambda: title().startswith("Agent does not respond"))
    driver.switch_to.window(tab)
    check(wall.browser.run("return window.wasHidden"), "the tab was never hidden")


@case(seconds=25, timing=STEADY)
def page_names_new_leader(world: World) -> None:
    """The top names the leader beside the advice about its dead predecessor."""
    browser, ports = Browser(world), {name: free_port() for name in "abc"}
    world.start_broker()
    for name, port in ports.items():
        world.node(name, "--listen", f"127.0.0.1:{port}", "--leave-after", "600")
    leader = world.await_event("steady", 30).node
    browser.open(next(port for name, port in ports.items() if name != leader.name))
    world.wait("all", 30, lambda: browser.text("headline") == "All 3 are there")
    heir = world.await_event("steady", 30, after=leader.kill(), but=leader).node
    world.wait("the advice", 30, lambda: "member-silent" in browser.facts("causes"))
    world.wait("the leader", 30, lambda: browser.text("summary") == f"The steady leader is \u2068{heir.name}\u2069")
    world.wait("the verdict in place of the count", 30, lambda: browser.driver.title.startswith("Degraded"))
    for device, width in (("phone", 390), ("desktop", 1280)):
        browser.resize(width, 800, "light")
        browser.picture(f"leader-killed-{device}")


@case(seconds=25, timing=STEADY)
def page_all_clear_without_broker(world: World) -> None:
    """An agent on the local bus gives its all-clear, alone and in company."""
    browser, port = Browser(world), free_port()
    stored_agent(world, "a", "--listen", f"127.0.0.1:{port}")
    begin = now()
    browser.open(port)
    world.wait("one", 30, lambda: browser.text("headline") == "One is there")
    world.note(f"all-clear after {now() - begin:.1f} s")
    world.node("b")
    world.wait("both", 30, lambda: browser.text("headline") == "All 2 are there")


@case(seconds=20, timing=STEADY)
def page_of_station(world: World) -> None:
    """A station hears no other node by design, so its page says OK until its link is down."""
    browser, port = Browser(world), free_port()
    world.start_broker()
    stored_agent(world, "pump", "--profile", "quiet", "--listen", f"127.0.0.1:{port}")
    browser.open(port)
    world.wait("the all-clear", 30, lambda: browser.driver.title.startswith("OK"))
    world.broker.kill()
    world.wait("the warning", 30, lambda: browser.driver.title.startswith(("Link down", "Failed")))


@case(seconds=20, timing=STEADY)
def page_paused(world: World) -> None:
    """A page that the browser freezes withdraws its all-clear, and gives it again afterwards."""
    wall = Wall(world)
    wall.browser.run(RECORD_TITLES)
    for state in ("frozen", "active"):
        wall.browser.driver.execute_cdp_cmd("Page.setWebLifecycleState", {"state": state})
    world.wait("the warning", 30, lambda: "Not up to date · g · a" in wall.browser.run("return titles"))
    wall.says_all_there()
