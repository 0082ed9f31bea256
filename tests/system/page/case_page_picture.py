# SPDX-License-Identifier: MIT
"""The page of a group with a service. Copy BUILD/pictures/page.png to doc/pictures to update that of recipes.md."""

import shutil

import case_manual_recipes as recipes
import site_of_hosts
from browser import Browser
from case_ctl import on_terminal
from cases import CASES, case
from clock import Skip, check
from ctl import ACTORCTL, ctl
from processes import Broker, free_port
from world import STEADY, World

# The imports have registered cases that belong to tests/system.
CASES[:] = [each for each in CASES if each.function.__module__.startswith("case_page")]

DNS_PAIR = """transport = "udp://239.255.77.77?iface=eth0"
status-listen = "127.0.0.1:8080"
group dns {
    voters = { dns1, dns2 }
    witness = "mqtt://192.0.2.3"
    service {
        vip = "192.0.2.9/24"
        exec = { dnsmasq, --no-daemon, --conf-file=/dev/null, --no-resolv }
        check { exec = { dig, "+time=1", "+tries=1", "@127.0.0.1", localhost } }
    }
}"""
REASON = """"quoted" 'text' <img src=x onerror=alert(1)>\n<b>second</b> &amp; line"""


@case(seconds=45, timing=STEADY)
def page_picture(world: World) -> None:
    """A voting pair's page shows the address, the resources, the witness and the history, and not the turn."""
    if not all(shutil.which(program, path=recipes.PATH) for program in ("dig", "dnsmasq")):
        raise Skip("it needs dig and dnsmasq")
    site, broker = recipes.Site(world), Broker(world.dir)
    broker.config.write_text("listener 1883\nallow_anonymous true\n")
    site.start("c", broker.program, "-c", broker.config)
    for name, host in (("dns1", "a"), ("dns2", "b")):
        site.hosts[name] = site.hosts[host]
        site.configure(name, DNS_PAIR)
    first = world.await_event("steady", 20).node
    (second,) = set(site.agents) - {first.name}

    def look() -> None:
        browser = Browser(world)
        browser.open(8080)
        browser.resize(1100, 1135, "light")
        browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})

        def is_healthy() -> bool:
            is_ok = browser.text("state") == "OK" and "1 standby can take over" in browser.text("summary")
            return is_ok and browser.facts("facts")["Redundancy"][0] == "full"

        world.wait("a healthy pair", 30, is_healthy)
        check(ctl(first, "handover", "--steady").returncode == 0, "the hand-over has failed")
        address = [f"{recipes.ADDRESS}/24", "running on this host"]
        world.wait("the address", 10, lambda: browser.facts("service").get("vip") == address)
        world.wait("the history", 10, lambda: "Incidents" not in browser.facts("incidents"))
        world.wait("a healthy pair", 30, is_healthy)
        browser.picture("page")
        shown = browser.run("return document.body.innerText").lower()
        check("mqtt://10.77.0.3" in shown and not any(word in shown for word in (" turn", "ring of", "index")), shown)
        check(not browser.messages(), "the console is not empty")

    site.hosts[second].inside(look)


@case(seconds=20, timing=STEADY)
def page_mode(world: World) -> None:
    """The reason of a stop stays text in the mode and the history, and on a terminal."""
    browser, site, port = Browser(world), site_of_hosts.Site(world), free_port()
    world.places["a"] = ("env", f"STATE_DIRECTORY={world.dir}")
    site.start("a", "--listen", f"127.0.0.1:{port}", *site.key("1"), service=site_of_hosts.COMMAND)
    site.serve("a")
    browser.open(port)
    world.wait("the service", 15, lambda: browser.facts("service").get("Runs on", [""])[0] == "a")
    done = ctl(site.agents["a"], "stop", "--reason", REASON)
    check(done.returncode == 0, done)
    world.wait("the reason", 10, lambda: browser.facts("mode").get("Stopped", [""])[0] == REASON)
    world.wait("the history", 10, lambda: "<b>second</b> &amp;" in browser.text("incidents"))
    for width, scheme in ((1100, "light"), (360, "dark")):
        browser.resize(width, 1100, scheme)
        browser.picture(f"stopped-{width}")
        check(browser.run("return document.documentElement.scrollWidth <= innerWidth"), f"too wide at {width} px")
    check(not browser.run("return document.querySelector('img, b')"), "the reason has become markup")
    lines = on_terminal(ACTORCTL, "--socket", site.agents["a"].socket, "status")
    check(any(line.endswith(REASON.replace("\n", "\\u000a")) for line in lines), lines)
    check(ctl(site.agents["a"], "start").returncode == 0, "the start has failed")
    world.wait("the end of the mode", 10, lambda: browser.run("return document.getElementById('mode').hidden"))
    check(not browser.messages(), "the console is not empty")
