# SPDX-License-Identifier: MIT
"""An HTTP listener at its connection limit."""
import contextlib

import api
from cases import case
from clock import check
from ctl import start_agent
from processes import free_port
from world import World

SYNC_CONNECTIONS_MAX = 256
API_CONNECTIONS_MAX = 448


@case(seconds=2)
def listener_recovers(world: World) -> None:
    """A full listener accepts again after all its clients have left at once."""
    port = free_port()
    node = start_agent(world, "a", "--sync-listen", f"127.0.0.1:{port}")
    world.await_event("link-up", 5)
    with contextlib.ExitStack() as clients:
        for _ in range(SYNC_CONNECTIONS_MAX):
            client = api.connect(port)
            clients.callback(client.close)
            client.request("GET", "/live")
            client.getresponse().read()
        node.freeze()  # the agent then sees all hang-ups in one turn of its loop
    node.thaw()
    check(api.ask(port, "/live")[0] == 404, "the listener does not answer")


@case(seconds=2)
def listener_evicts_idle(world: World) -> None:
    """Idle connections cannot keep a new client from the API."""
    node = start_agent(world, "a")
    with contextlib.ExitStack() as clients:
        for _ in range(API_CONNECTIONS_MAX + 100):
            client = api.connect(node.socket)
            clients.callback(client.close)
            client.request("GET", "/live")
            check(client.getresponse().read() == b"{}", "the listener does not answer")
