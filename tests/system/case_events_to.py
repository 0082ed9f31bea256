# SPDX-License-Identifier: MIT
"""Events of a group that meets where there are no topics."""
import json

from cases import case
from clock import check
from world import World


@case(seconds=5, long_lease=True)
def events_to_broker(world: World) -> None:
    """A group on the local bus has its topics on a broker, to the last event of an orderly end."""
    bus = world.url
    broker = world.start_broker()
    tap = world.tap()
    node = world.node("a", "--events-to", broker.url, url=bus)
    world.await_event("tag", 10)
    world.wait("retained leader", 5, lambda: tap.on("actor/g/leader"))
    node.terminate()
    check(node.wait(5) == 0, "a bad end")
    world.wait("last events", 5, lambda: any(
        json.loads(message.payload)["event"] == "untag" for message in tap.on("actor/g/event/a")))
    check(tap.on("actor/g/leader")[-1].payload == b"", "the leader is still named")


@case(seconds=3, long_lease=True)
def home_assistant(world: World) -> None:
    """Its discovery topics name the topics that there are."""
    world.start_broker()
    tap = world.tap()
    world.node("gw 1", "--homeassistant")
    world.await_event("tag", 10)

    def described(topic: str) -> dict:
        found = tap.on(f"homeassistant/{topic}/config")
        return json.loads(found[-1].payload) if found else {}

    world.wait("descriptions", 5,
               lambda: described("sensor/actor_g") and described("binary_sensor/actor_gw_1"))
    for topic in ("sensor/actor_g", "binary_sensor/actor_gw_1"):
        state = described(topic)["state_topic"]
        world.wait(f"message on {state}", 5, lambda: tap.on(state))
