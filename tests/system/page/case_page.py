# SPDX-License-Identifier: MIT
"""What the page shows, beside what the agents' events say."""
import contextlib
import json
import math
import os
import pathlib
import re
import subprocess
import time
from datetime import datetime
from typing import Any, Callable

from api import Reader, ask
from browser import Browser
from cases import case
from clock import ALLOWANCE, check, check_duration, deadline, now
from ctl import ctl
from lan import Lan
from mqtt import Tap
from processes import ACTORD, ROOT, Node, free_port
from proxy import Proxy
from site_of_hosts import COMMAND, Site
from world import NAMED, STEADY, World

AWAY = float(os.environ.get("AWAY", "4"))
SECONDS = float(os.environ.get("SECONDS", "10"))
SIGHT = 1.0  # until something is seen that an event has told


class Shown:
    """Agents with a port each, and a browser that shows one of them."""

    def __init__(self, world: World, names: str = "abc", *options: str) -> None:
        self.world = world
        self.browser = Browser(world)
        if world.broker is None:
            world.start_broker()
        self.ports = {name: free_port() for name in names}
        self.nodes = {name: self.start(name, *options) for name in names}
        self.await_ports(names)

    def start(self, name: str, *options: str, **how: Any) -> Node:
        return self.world.node(name, "--listen", f"127.0.0.1:{self.ports[name]}", *options, **how)

    def await_ports(self, names: str) -> None:
        def answers() -> bool:
            try:
                return all(ask(self.ports[name], "/live")[0] == 200 for name in names)
            except OSError:
                return False
        self.world.wait("ports", 5, answers)

    def open(self, name: str = "a", rest: str = "") -> Node:
        self.browser.open(self.ports[name], rest)
        self.sees("a live page", 5, lambda: self.browser.text("stream") == "Live")
        return self.nodes[name]

    def sees(self, what: str, seconds: float, holds: Callable[[], Any]) -> Any:
        return self.world.wait(what, seconds, holds)

    def state(self, name: str) -> str:
        return self.browser.members().get(name, "")

    def put(self, name: str, what: str, body: Any) -> None:
        """At a port a change needs the token."""
        status, answer = ask(self.ports[name], f"/v1/groups/g/{what}", "PUT", json.dumps(body).encode(),
                             {"Authorization": "Bearer sesame"})
        check(status == 200, answer)

    def check_quiet(self) -> None:
        """There is no message in the console, and nobody but the agent was asked."""
        messages = self.browser.messages()
        check(not messages, f"the console has {messages}")
        strangers = [url for url in self.browser.requests()
                     if url.startswith("http") and not url.startswith("http://127.0.0.1:")]
        check(not strangers, f"the page has asked {strangers}")


def with_token(world: World) -> tuple[str, str]:
    path = world.dir / "token"
    path.write_text("sesame\n")
    return "--token-file", str(path)


# Keeps each name that gets the turn's mark.
RECORD = """window.led = [];
new MutationObserver(() => {
    const name = document.querySelector('#rows span.turn')?.closest('tr').cells[0].textContent;
    if (name && name !== led.at(-1)) led.push(name);
}).observe(document.getElementById('rows'), {childList: true, subtree: true});"""
TURN, LEADER = "has the turn", "steady leader"


@case(seconds=60, timing=NAMED, long_lease=True)
def page_turns(world: World) -> None:
    """Over 20 turns the page names those leaders that the agents' events name, in their order."""
    shown = Shown(world)
    shown.open()
    world.await_all_tagged(list(shown.nodes.values()))
    world.wait("all rows", 5, lambda: len(shown.browser.members()) == 3)
    shown.browser.run(RECORD)
    begin = now()
    tags = world.await_turns(21, after=begin)
    world.wait("last leader", SIGHT, lambda: shown.browser.holder(TURN) == tags[-1].node.name)
    led, told = shown.browser.run("return led"), [tag.node.name for tag in tags]
    # A browser that stalls for a turn does not draw that turn.
    world.check_unless_stalled("".join(told) in "".join(led), f"the page has shown {led}, the agents led as {told}")
    shown.browser.picture("turns")
    shown.check_quiet()


@case(seconds=30, timing=STEADY)
def page_takeover(world: World) -> None:
    """A steady leader that is killed is shown lost within a second; its successor gets the mark."""
    shown = Shown(world)
    leader = world.await_event("steady", 20).node
    viewer = shown.open(next(name for name in "abc" if name != leader.name))
    world.await_all_tagged(list(shown.nodes.values()))
    world.wait("the leader's mark", 5, lambda: shown.browser.holder(LEADER) == leader.name)
    check(shown.browser.facts("health")["Last failover"][0] == "none", shown.browser.facts("health"))
    killed_at = leader.kill()
    world.wait("loss on the page", SIGHT, lambda: "lost" in shown.state(leader.name))
    seen = now() - killed_at
    check_duration(seen, SIGHT + ALLOWANCE, f"{leader.name} was shown lost only after {seen:.2f} s")
    lost = world.await_event("peer", 1, after=killed_at, node=viewer)  # its `since` is the time of the will
    held = datetime.fromisoformat(lost["time"][:-1]) - datetime.fromisoformat(lost["since"][:-1])
    lost_at = lost.mono - held.total_seconds()
    successor = world.await_event("steady", 10, after=killed_at, but=leader).node
    took = world.await_event(("steady", "steady-ping"), 10, after=lost_at, node=viewer).mono - lost_at
    world.wait("the successor's mark", SIGHT, lambda: shown.browser.holder(LEADER) == successor.name)
    remark = world.wait("failover in the history", 5, lambda: shown.browser.facts("health")["Last failover"][1])
    found = re.fullmatch(rf"{successor.name} after {leader.name}, ([\d.]+) s later", remark)
    check(found and abs(float(found[1]) - took) < 0.06, f"the page says {remark}, the events {took:.3f} s")
    world.note(f"shown lost after {seen:.2f} s; {remark}")
    shown.browser.picture("take-over")
    shown.check_quiet()


@case(seconds=25, timing=STEADY)
def page_verdict(world: World) -> None:
    """The page leads with the verdict, the service and the hosts, and calls a hand-over by its name."""
    browser, site, port = Browser(world), Site(world), free_port()
    other = "<b>b&amp;"
    site.start("a", "--listen", f"127.0.0.1:{port}", "--prefer", "1", service=COMMAND)
    site.serve("a")
    world.await_event("steady", 10)
    browser.open(port)
    world.wait("cause", 15, lambda: list(browser.facts("causes")) == ["no-standby"])
    check(browser.text("state") == "Degraded" and browser.driver.title.startswith("Degraded"), browser.text("state"))
    site.start([other], service=COMMAND)
    world.wait("reason", 10, lambda: "“serve” is missing" in browser.members().get(other, ""))
    check("`" not in browser.run("return document.body.innerText"), "the page shows a backtick")
    check(browser.run("return document.getElementById('election').open"), "a service's election is folded away")
    check(browser.facts("service")["exec"] == ["sleep", "running on this host"], browser.facts("service"))
    for width in (1100, 360):
        browser.resize(width, 1100)
        browser.picture(f"degraded-{width}")
        check(browser.run("return document.documentElement.scrollWidth <= innerWidth"), f"too wide at {width} px")
    site.serve([other])
    world.wait("ok", 15, lambda: browser.text("state") == "OK")
    check(ctl(site.agents["a"], "handover", "--steady").returncode == 0, "the hand-over has failed")
    world.wait("service on the other host", 5, lambda: browser.facts("service").get("Runs on", [""])[0] == other)
    world.wait("hand-over in the history", 5, lambda: browser.facts("health")["Last hand-over"][1])
    health = browser.facts("health")
    check(health["Last hand-over"][1].startswith(f"{other} after a") and health["Last failover"][0] == "none", health)
    check(not browser.run("return document.querySelector('main b')"), "a name has become markup")
    check(not browser.messages(), "the console is not empty")


@case(seconds=15, timing=STEADY)
def page_shards(world: World) -> None:
    """The page lists the shards of each owner, and the vacant ones."""
    shown = Shown(world, "ab", "--shards", "door,<b>yard", *with_token(world))
    shown.open()
    shown.sees("both owners", 10, lambda: set(shown.browser.facts("shards")) == {"a", "b"})
    shown.browser.picture("shards")
    for name in "ab":
        shown.put(name, "enabled", False)
    shown.sees("vacant shards", 10, lambda: shown.browser.facts("shards") == {"Vacant": ["2 of 2", "door, <b>yard"]})
    shown.check_quiet()


@case(seconds=40, long_lease=True)
def page_troubles(world: World) -> None:
    """One that is frozen, away, not ready, disabled; a hand-over; a link that is cut, and heals."""
    world.timing = NAMED
    world.start_broker()
    proxy = Proxy(world.broker.port)
    world.stack.callback(proxy.close)
    world.urls["a"] = proxy.url
    shown = Shown(world, "abcd", "--keepalive", "1", *with_token(world))
    viewer, browser = shown.open(), shown.browser
    world.await_all_tagged(list(shown.nodes.values()))

    shown.put("b", "value", None)
    world.wait("one that is not ready", 8, lambda: "b" in browser.holder("not ready"))
    browser.picture("not-ready")
    shown.put("b", "value", 0)
    shown.put("a", "enabled", False)
    world.wait("a node that is disabled", 8, lambda: browser.holder("disabled") == "a")
    browser.picture("disabled")
    shown.put("a", "enabled", True)

    tag = world.await_event("tag", 10, after=now(), node=shown.nodes["b"])
    shown.put("b", "handover", "c")
    world.wait("heir", 2, lambda: browser.holder(TURN) == "c")
    browser.picture("hand-over")
    world.check_unless_stalled(now() < tag["until"] + world.timing.cycle, "the heir leads by a turn of its own")

    shown.nodes["d"].freeze()
    # The members' question may go unanswered before the broker sends the will.
    world.wait("loss of who is frozen", 5, lambda: re.search("lost|timed out|expired", shown.state("d")))
    browser.picture("frozen")
    shown.nodes["d"].thaw()
    world.wait("return", 8, lambda: re.fullmatch(r"online(, (has the turn|steady leader|index .*))*", shown.state("d")))

    shown.put("c", "away", 60)
    shown.nodes["c"].terminate()
    world.wait("absence", 8, lambda: "away until" in shown.state("c"))
    browser.picture("away")

    proxy.cut()
    world.wait("cut", 8, lambda: browser.facts("health")["Link"][0] == "down")
    world.wait("word that the link is down", SIGHT, lambda: browser.text("stream") == "Link down")
    browser.picture("cut")
    healed = now()
    proxy.heal()
    world.await_event("link-up", 10, after=healed, node=viewer)
    world.wait("heal", 3, lambda: browser.facts("health")["Link"][0] == "up" and browser.text("stream") == "Live")
    world.await_event("tag", 10, after=now())
    browser.picture("healed")
    shown.check_quiet()


@case(seconds=25, long_lease=True)
def page_stopped(world: World) -> None:
    """An agent that is killed, or frozen: the page says so, and is right again within 2 s."""
    world.timing = NAMED
    shown = Shown(world)
    viewer, browser = shown.open(), shown.browser
    world.await_all_tagged(list(shown.nodes.values()))
    shown.check_quiet()

    def is_stale() -> bool:
        return browser.text("stream").startswith("No answer since")

    viewer.kill()
    world.wait("word that it is gone", SIGHT, is_stale)
    browser.picture("no-answer")
    time.sleep(AWAY)
    shown.nodes["a"] = shown.start("a")
    shown.await_ports("a")
    back = now()
    world.wait("live page", 2, lambda: browser.text("stream") == "Live")
    world.note(f"right {now() - back:.2f} s after the agent was back")
    tag = world.await_event("tag", 10, after=now())
    world.wait("leader", SIGHT, lambda: browser.holder(TURN) == tag.node.name)
    browser.picture("answers-again")
    share = float(browser.facts("health")["Turn vacant"][0].split()[0])
    world.check_unless_stalled(share < 15,
                               f"{share} % without a leader: the time in which the page knew nothing is counted")

    shown.nodes["a"].freeze()
    world.wait("word that it is frozen", 6, is_stale)
    time.sleep(AWAY)
    woke = shown.nodes["a"].thaw()
    world.wait("live page", 2, lambda: browser.text("stream") == "Live")
    world.note(f"{now() - woke:.2f} s after it woke")


STRANGE = ("<img src=x onerror=alert(1)>", "\u202e" + "\u05d0" * 30, "\U0001f680\U0001f469\u200d\U0001f4bb",
           "x" * 64)


@case(seconds=10, long_lease=True)
def page_names(world: World) -> None:
    """Names and tags that look like markup, are written from the right, or are long, stay text."""
    world.start_broker()
    port = free_port()
    for name in STRANGE:
        world.node(name, "--tag", f"note={STRANGE[0]}", groups=(STRANGE[0],))
    viewer = world.node("a", "--listen", f"127.0.0.1:{port}", groups=(STRANGE[0], "g"))
    browser = Browser(world)
    world.wait("all", 10, lambda: len(world.events("join", node=viewer)) >= len(STRANGE))
    browser.open(port)
    world.wait("all on the page", 5, lambda: set(STRANGE) <= set(browser.members()))
    check(browser.run("return document.images.length") == 0, "a name has become an image")
    tags = browser.run("return [...document.querySelectorAll('#rows td:nth-child(6)')].map(cell => cell.textContent)")
    check(f"note={STRANGE[0]}" in tags, f"tags are {tags}")
    wide = browser.run("return document.documentElement.scrollWidth - innerWidth")
    check(wide <= 0, f"the page is {wide} px too wide")
    browser.picture("names")
    check(not browser.messages(), "the console is empty")


@case(seconds=20, long_lease=True)
def page_strict(world: World) -> None:
    """Of a group that leads by majority the page shows term, voters and observers, and who takes over."""
    shown = Shown(world, "abc", "--strict", "none", "--strict-expect", "3", "--election", "0.5")
    world.node("d", "--strict", "none", "--election", "0.5")
    leader = world.await_event("tag", 10).node
    viewer = next(name for name in "abc" if name != leader.name)
    shown.open(viewer)
    browser = shown.browser
    world.wait("leader", 5, lambda: browser.holder("leads") == leader.name)
    world.wait("observer", 10, lambda: browser.facts("facts").get("Observers", [""])[0] == "d")
    world.wait("three voters", 6, lambda: sorted(browser.facts("facts")["Voters"][0].split(", ")) == ["a", "b", "c"])
    term = browser.facts("facts")["Voters"][1]
    browser.picture("strict")
    world.check_unless_stalled(world.events("tag")[-1].node is leader, "the leader has changed by itself")
    killed_at = leader.kill()
    heir = world.await_event("tag", 10, after=killed_at)
    world.wait("next leader", 3, lambda: browser.holder("leads") == heir.node.name)
    world.wait("next term", 6, lambda: browser.facts("facts")["Voters"][1] != term)
    world.wait("all rows", 5, lambda: set(browser.members()) == set("abcd"))
    world.wait("voter that is gone", 6, lambda: f"{leader.name} (gone)" in browser.facts("facts")["Voters"][0])
    browser.picture("strict-take-over")
    shown.check_quiet()


@case(seconds=10, long_lease=True)
def page_strict_forming(world: World) -> None:
    """The page says what a forming group waits for, and later which member is missing."""
    options = ("--strict", "none", "--strict-expect", "3", "--election", "0.5")
    shown = Shown(world, "a", *options)
    shown.open()
    browser = shown.browser
    world.wait("the cause", 10, lambda: "cannot form" in browser.facts("facts").get("Not ready", [""])[0])
    browser.picture("strict-forming")
    others = [world.node(name, *options) for name in "bc"]
    for node in others:
        world.await_event("strict-ready", 20, node=node)
    world.wait("readiness", 10, lambda: "Not ready" not in browser.facts("facts"))
    others[0].kill()
    world.wait("the missing member", 10, lambda: browser.facts("facts").get("Missing", [""])[0] == "b")
    shown.check_quiet()


# Counts the nodes of the page that change.
COUNT = """window.touched = 0;
new MutationObserver(changes => { touched += changes.length; })
    .observe(document.body, {subtree: true, childList: true, attributes: true, characterData: true});"""


def announce(world: World, count: int) -> Tap:
    """So many agents that cannot lead come to the group, as it hears of them."""
    tap, start = world.tap("none"), now()
    for number in range(1, count + 1):
        name = f"gw-{number:03}"
        about = {"incarnation": number, "groups": ["g"], "addresses": [f"10.0.0.{number}"],
                 "tags": {"row": str(number % 10)}, "version": "0.13.0"}
        tap.publish(f"actor/@/{name}", json.dumps(about).encode())
        tap.say("actor/g", {"node": name, "version": 0, "cycle": 2.0, "gap": 0.3, "nodes": 5, "splits": 4,
                            "n_hosts": 10, "force_in": False, "nonce": number, "ready": False, "rules": 4, "t": "vers"})
    world.await_event("join", 10, after=start, node=world.nodes[0])
    return tap


@case(seconds=SECONDS + 30, long_lease=True)
def page_crowd(world: World) -> None:
    """200 members, and 100 events a second: none is lost, and each touches little."""
    world.timing = NAMED
    shown = Shown(world, "ab", *with_token(world))
    shown.open()
    browser = shown.browser
    reader = Reader(shown.ports["a"], world.changed, "/v1/events?past=1")  # all that the page has read too
    tap = announce(world, 198)
    world.wait("members", 20, lambda: "All 200" in browser.text("states"))
    browser.click("summary")
    browser.run(COUNT)
    memory = browser.memory()
    begin, count = now(), 0
    while now() - begin < SECONDS:
        tap.say("actor/g/@", {"node": "gw-001", "nonce": 1, "data": f"json:{count}".encode(), "t": "tell"})
        count += 1
        time.sleep(max(begin + count / 100 - now(), 0))
    took = now() - begin
    world.wait("all that was told", 5, lambda: reader.kinds().count("told") == count)

    def counted() -> int:
        """The page counts neither the state nor `steady`, whose renewals the history omits."""
        return sum(kind not in ("state", "steady") for kind in reader.kinds())

    world.wait("the same on the page", 5, lambda: browser.text("foot").startswith(f"{counted()} events"))
    touched, grown = browser.run("return touched") / count, browser.memory() - memory
    world.note(f"{count / took:.0f} events a second, {touched:.1f} nodes touched by each, "
               f"{grown / 1024:.0f} KiB more in the end")
    check(touched < 10, "an event touches more than it should")
    check(grown < 4 << 20, "the page grows")
    browser.run("document.getElementById('search').value = 'gw-19'; document.getElementById('search').oninput()")
    world.wait("those that are looked for", 2, lambda: len(browser.members()) == 9)
    browser.picture("crowd")
    shown.check_quiet()


@case(seconds=20, long_lease=True)
def page_idle(world: World) -> None:
    """What an open page costs the agent that it shows."""
    shown = Shown(world)
    viewer = shown.nodes["a"]
    world.await_all_tagged(list(shown.nodes.values()))
    before = cost_of(viewer, 6)
    shown.open()
    time.sleep(1)
    world.note(f"{100 * (cost_of(viewer, 6) - before):.3f} % of a core")


def cost_of(node: Node, seconds: float) -> float:
    """The share of a core that a process takes for so long."""
    def spent() -> int:
        total = 0
        for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # a thread may end just now
                total += int((task / "schedstat").read_text(encoding="ascii").split()[0])
        return total
    begin, at = spent(), now()
    time.sleep(seconds)
    return (spent() - begin) / 1e9 / (now() - at)


@case(seconds=15, long_lease=True)
def page_token(world: World) -> None:
    """On another host the page asks for the token, once, and again when it is wrong."""
    lan = Lan(2)
    world.stack.callback(lan.close)
    world.places["a"] = lan.host(1).prefix
    place = f"{lan.host(1).address}:8080"
    world.node("a", "--listen", place, *with_token(world), url=f"local:{world.dir}/bus")
    lan.host(2).inside(lambda: ask_for_token(world, place))


def ask_for_token(world: World, place: str) -> None:
    browser = Browser(world, f"--proxy-bypass-list={place.split(':')[0]}")

    def asks() -> bool:
        return browser.run("return document.getElementById('gate').open")

    def give(token: str) -> None:
        browser.run("""document.querySelector('#gate input').value = arguments[0];
            document.querySelector('#gate button').click()""", token)

    browser.driver.get(f"http://{place}/")
    world.wait("question", 5, asks)
    browser.picture("token")
    give("wrong")
    world.wait("another question", 5, asks)
    give("sesame")
    world.wait("live page", 5, lambda: browser.text("stream") == "Live")
    browser.driver.refresh()
    world.wait("live page", 5, lambda: browser.text("stream") == "Live")
    check(not asks(), "it was asked for once more")


@case(seconds=25, long_lease=True, partitioned=True)
def page_deaf(world: World) -> None:
    """On a LAN, one that speaks and does not hear is shown as deaf."""
    world.overlap_allowed = math.inf  # it leads beside the others
    lan = Lan(3)
    world.stack.callback(lan.close)
    world.url = "udp://239.255.77.77:7777?iface=eth0"
    world.places = {name: lan.host(number).prefix for number, name in enumerate("abc", 1)}
    lan.host(3).deafen()
    good = [world.node("a", "--listen", "127.0.0.1:8080"), world.node("b")]
    world.await_all_tagged(good)
    world.node("c")

    def see_deaf() -> None:
        browser = Browser(world)
        browser.driver.get("http://127.0.0.1:8080/")
        world.wait("one that is deaf", 20, lambda: "deaf" in browser.members().get("c", ""))
        browser.picture("deaf")
    lan.host(1).inside(see_deaf)


@case(seconds=15, long_lease=True)
def page_access(world: World) -> None:
    """axe-core finds nothing wrong with names, roles and contrasts, wide and narrow, light and dark."""
    world.timing = NAMED
    shown = Shown(world, "abc", "--tag", "site=lyon")
    shown.open()
    world.await_all_tagged(list(shown.nodes.values()))
    shown.nodes["c"].kill()
    world.wait("loss", 5, lambda: "lost" in shown.state("c"))
    shown.browser.click("summary")
    shown.browser.run("document.querySelector('#happened button').click()")
    for name, width, scheme in (("light", 1200, "light"), ("dark", 1200, "dark"), ("narrow", 320, "light")):
        shown.browser.resize(width, 1600, scheme)
        found = shown.browser.find_barriers()
        shown.browser.picture(f"page-{name}")
        check(not found, f"{name}: {found}")
    shown.browser.run("""const button = document.createElement('button'), text = document.createElement('p');
        text.textContent = 'hardly seen';
        text.style.color = 'rgb(190, 190, 190)';
        document.querySelector('main').append(button, text)""")
    found = " ".join(shown.browser.find_barriers())
    check("button-name" in found and "color-contrast" in found, f"what is wrong is not found: {found}")


@case(seconds=10, long_lease=True)
def page_demo(world: World) -> None:
    """`./demo page` says where to look, shows a leader there, and ends when it is told to."""
    demo = subprocess.Popen([ROOT / "examples" / "demo.py", "page"], stdout=subprocess.PIPE, text=True)
    world.stack.callback(demo.wait)
    world.stack.callback(demo.terminate)
    address = next(line.split()[-1] for line in demo.stdout if "http://" in line)
    browser = Browser(world)
    browser.driver.get(address)
    world.wait("leader", 10, lambda: browser.holder(TURN) in ("alpha", "beta", "gamma"))
    told = now()
    demo.terminate()
    demo.wait(deadline(5))
    world.note(f"ended after {now() - told:.1f} s")


def check_hands(browser: Browser) -> None:
    """The window of the timeline follows keys and a drag, and a click explains a turn."""
    def label() -> str:
        return browser.run("return document.querySelector('.timeline').getAttribute('aria-label')")

    def moved(do: Callable[[], None]) -> bool:
        before = label()
        do()
        return browser.wait_for(lambda: label() != before)

    browser.run("document.querySelector('#spans button').click()")  # a minute, of which there are fewer
    browser.run("agent.shown.timeline.choose(10)")
    check(moved(lambda: browser.press(".timeline", "ARROW_LEFT")),
                               "a key does not move the window")
    check(moved(lambda: browser.drag(".timeline", 200)), "a drag does not move the window")
    check(moved(lambda: browser.press(".timeline", "END")),
                               "a key does not move the window to its end")
    browser.press("body", "ESCAPE")
    check(browser.run("return document.getElementById('detail').hidden"), "Escape closes what was explained")
    browser.click(".timeline .turn:last-child")
    check('"event": "tag"' in browser.text("detail"), browser.text("detail"))


@case(seconds=10)
def page_run(world: World) -> None:
    """A run of the simulator is a page that needs nobody, with the turns that its trace has."""
    path = world.dir / "run.html"
    scenario = ROOT / "tests" / "sim" / "scenarios" / "gone.scenario"
    simulator = ACTORD.with_name("actor-sim")
    trace = subprocess.run([simulator, "--scenario", scenario, "--trace", "--html", path], check=True,
                           capture_output=True, text=True, timeout=deadline(10)).stdout
    browser = Browser(world)
    browser.driver.get(f"file://{path}")
    turns = browser.run("return document.querySelectorAll('.timeline rect.turn').length")
    tags = sum(" tag slot=" in line for line in trace.splitlines())
    check(turns == tags > 3, f"{turns} turns are shown, and the trace has {tags}")
    check("d: killed" in browser.happened(), browser.happened())
    browser.run("document.querySelector('#happened button').click()")
    check('"mono": 39.07' in browser.text("detail"), browser.text("detail"))
    browser.picture("run")
    check_hands(browser)
    check(not browser.messages(), "the console is empty")
