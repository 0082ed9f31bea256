# SPDX-License-Identifier: MIT
"""The page of a group with a service. Copy BUILD/pictures/page.png to doc/pictures to update the README's picture."""

import shutil

import case_manual_recipes as recipes
from browser import Browser
from cases import case
from clock import Skip, check
from ctl import ctl
from processes import Broker
from world import STEADY, World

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
        browser.resize(1100, 760, "light")
        browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})

        def is_healthy() -> bool:
            return browser.text("state") == "OK" and browser.facts("facts")["Redundancy"][0] == "full"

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
