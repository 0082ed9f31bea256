#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The Python package, as it is installed: on asyncio, on trio where that is there, and without a loop."""
import asyncio
import importlib.util
import time
import typing

import libasyncactor
from libasyncactor import Actor, Error, Link, Role, SteadyEvent, TagEvent, UnsteadyEvent, UntagEvent
from libasyncactor.strict import CallError, Strict

QUICK = {"cycle": 1, "gap": 0.1}


async def lead(group: str) -> None:
    async with Actor("local:", group=group, name="python", value=[1, "x"], **QUICK) as actor:
        async for event in actor:
            assert event.group == group
            if isinstance(event, TagEvent):
                assert event.value == [1, "x"] and event.until > event.mono
                assert actor.may_act(Role.TURN, 0.1) and not actor.may_act(Role.TURN, 5)
                assert Role.TURN in actor.role and actor.leader == "python"
                assert actor.members == ["python"] and actor.params.cycle == 1
                actor.disable()
                assert not actor.may_act(Role.TURN)
            elif isinstance(event, UntagEvent):
                assert event.reason == "disabled"
                return
    raise AssertionError("no more events")


def on_asyncio() -> None:
    asyncio.run(asyncio.wait_for(lead("python-1"), 30))


def on_trio() -> None:
    import trio
    trio.run(lead, "python-2")


def without_a_loop() -> None:
    with Actor("local:", group="python-3", name="python", **QUICK) as actor:
        for event in actor:
            if isinstance(event, TagEvent):
                break


def the_epoch() -> None:
    epochs = []
    with Actor("local:", group="python-8", name="python", **QUICK) as actor:
        for event in actor:
            if isinstance(event, SteadyEvent):
                epochs.append(event.epoch)
                actor.disable()
            elif isinstance(event, UnsteadyEvent):
                assert event.epoch == epochs[-1] > 0
                return
    raise AssertionError("no more events")


def several_groups() -> None:
    with Link("local:", name="python") as link:
        actors = [Actor(link, f"python-{i}", **QUICK) for i in (4, 5)]
        tagged = set()
        for event in link:
            tagged |= {event.group} if isinstance(event, TagEvent) else set()
            if len(tagged) == len(actors):
                break
        try:
            iter(actors[0])
        except TypeError as error:
            assert "share this link" in str(error)
        else:
            raise AssertionError("an actor gave the events of another")


def refusals() -> None:
    for settings, why in (({"cycle": -1}, "actor_config_set_cycle"), ({"group": "a/b"}, "set_group"),
                          ({"name": ""}, "actor_link_config_set_name"), ({"link": "smtp://h"}, "transport")):
        try:
            Actor(**typing.cast(dict, settings))
        except Error as error:
            assert why in str(error), error
        else:
            raise AssertionError(f"{settings} was taken")


def a_cancelled_wait_leaves_in_order() -> None:
    async def wait() -> None:
        async with Actor("local:", group="python-6", name="python", enabled=False) as actor:
            async for _ in actor:
                pass
    start = time.monotonic()
    try:
        asyncio.run(asyncio.wait_for(wait(), 0.5))
    except asyncio.TimeoutError:
        pass
    assert time.monotonic() - start < 5


def a_strict_group() -> None:
    actor = Actor("local:", group="python-7", name="python")
    with actor, Strict(actor, expect=1, voters=1, store=None) as shared:
        assert [shared.call("counter/c", "add", 2) for _ in range(2)] == [2, 4]
        shared.call("dict/d", "set", "k", {"a": [1, 2.5, None]})
        assert shared.call("dict/d", "get", "k") == {"a": [1, 2.5, None]}
        try:
            shared.call("dict/d", "get", "x")
        except CallError as error:
            assert error.result == "none"
        else:
            raise AssertionError("a key was there")
        with shared.lock("l", ttl=2) as lock:
            assert lock.is_held and lock.token > 0
        assert not lock.is_held and shared.status["leader"] == "python"


tests = [a_strict_group, on_asyncio, without_a_loop, the_epoch, several_groups, refusals,
         a_cancelled_wait_leaves_in_order]
if importlib.util.find_spec("trio"):
    tests.append(on_trio)
else:
    print("skip on_trio: trio is missing")
for test in tests:
    test()
    print("ok python:", test.__name__.replace("_", " "), flush=True)
assert libasyncactor.version and libasyncactor.__version__ == libasyncactor.version
