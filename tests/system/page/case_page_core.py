# SPDX-License-Identifier: MIT
"""The page of an agent that may lack the optional parts."""

from api import ask
from case_page import Shown
from cases import case
from clock import check
from world import STEADY, World

POLLS = 3


@case(seconds=15, timing=STEADY)
def page_shows_built_parts(world: World) -> None:
    """The page shows the history only if the agent has one, and requests no route of an absent part."""
    shown = Shown(world, "ab", "--address", "192.0.2.7")
    shown.open()
    polls = "return performance.getEntriesByType('resource').filter(entry => entry.name.endsWith('/v1/groups')).length"
    shown.sees("several polls", 20, lambda: shown.browser.run(polls) >= POLLS)
    has_history = ask(shown.ports["a"], "/v1/groups/g/history")[0] == 200
    shown.browser.click("summary")
    text = shown.browser.run("return document.body.innerText.toLowerCase()")
    for heading in ("history", "last failover"):
        check((heading in text) == has_history, f"wrong about {heading}: {text}")
    check(shown.browser.text("stream") == "Live" and shown.state("b"), text)
    shown.check_quiet()
