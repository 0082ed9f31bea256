# SPDX-License-Identifier: MIT
"""Runs the recipe of doc/clusters.md for members behind a bridge."""

import math

import manual
from bridge import start_site
from cases import case
from clock import now, wait_until
from proxy import Proxy
from subscriber import Subscriber, stored_agent
from world import DEFAULTS, World

MINUTE = 60


@case(seconds=600, timing=DEFAULTS, partitioned=True)
def bridged_site_reports_no_central_member(world: World) -> None:
    """A cut of the line shows as the leave and join of the site's agent. The central agents never leave."""
    world.overlap_allowed = math.inf  # each side of the cut has a turn holder
    centre = world.start_broker()
    topic, line = Subscriber(world, group="office"), Proxy(centre.port)
    world.stack.callback(line.close)
    _, _, rule = manual.block("cluster-members-bridge").splitlines()
    site = start_site(world, line.server.getsockname()[1], rule, "restart_timeout 2")
    conf = world.dir / "site.conf"
    conf.write_text(manual.block("cluster-site-agent").replace("mqtt://127.0.0.1", site.url))
    for name in ("centre1", "centre2"):
        stored_agent(world, name, groups=("office",))
    stored_agent(world, "branch", "-c", str(conf), url=site.url, groups=("office",))
    topic.expect("join", ["centre1", "centre2", "branch"], 30)
    wait_until(now() + MINUTE)
    line.cut()
    line.pairs[0].close()
    topic.expect("leave", ["branch"], 2 * MINUTE)
    wait_until(now() + MINUTE)
    line.heal()
    topic.expect("join", ["branch"], 2 * MINUTE)
    wait_until(now() + MINUTE)
    topic.expect_nothing()
