# SPDX-License-Identifier: MIT
"""Takes the README's screenshot. Copy BUILD/pictures/page.png to doc/pictures to update it."""

from browser import Browser
from cases import case
from clock import check
from processes import free_port
from site_of_hosts import COMMAND, DISK, Site
from world import NAMED, World


@case(seconds=35, timing=NAMED, long_lease=True)
def page_picture(world: World) -> None:
    """After a failover the page names the new leader and the silent member."""
    browser, site = Browser(world), Site(world)
    world.start_broker()
    site.install_ocf_agent()
    ports = {name: free_port() for name in ("gw-01", "gw-02", "gw-03")}
    for rank, (name, port) in enumerate(ports.items()):
        options = ("--listen", f"127.0.0.1:{port}", "--prefer", str(9 - rank), "--preempt")
        site.start([name], *options, service=f"{DISK}\n{COMMAND}")
    site.serve(ports)
    browser.open(ports["gw-02"])
    browser.resize(1100, 825, "light")
    browser.driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
    world.await_turns(5)
    world.wait("first leader on the page", 10, lambda: browser.text("steady") == "gw-01")
    world.await_turns(5, after=site.agents["gw-01"].kill())
    world.wait("new leader on the page", 10, lambda: browser.text("steady") == "gw-02")
    world.wait("cause on the page", 10, lambda: list(browser.facts("causes")) == ["member-silent"])
    browser.picture("page")
    check(not browser.messages(), "the console is not empty")
