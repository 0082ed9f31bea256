# SPDX-License-Identifier: MIT
"""The loopback relay between the MQTT library and the broker, and how it recognizes its own process."""

from cases import case
from member_program import start_listener
from world import DEFAULTS, World

# A broker that is exempt from a proxy is always reached through the relay.
THROUGH_RELAY = ["env", "http_proxy=http://127.0.0.1:9", "no_proxy=*", "PAHO_C_CLIENT_USE_HTTP_PROXY=TRUE"]


@case(seconds=15, timing=DEFAULTS)
def relay_serves_a_program_without_main_thread(world: World) -> None:
    """A program whose main() has ended with pthread_exit() still connects."""
    broker = world.start_broker()
    broker.kill()
    world.places = {"a": THROUGH_RELAY}
    program = start_listener(world, "a", "threads")
    world.await_word(program, "link is down")
    broker.start()
    world.wait("the role", 20, lambda: program.said("^callback: a$"))
