# SPDX-License-Identifier: MIT
"""An HTTP listener at its connection limit."""
import contextlib

import api
from cases import case
from clock import check
from ctl import start_agent
from world import World

CONNECTIONS_MAX = 64


@case(seconds=2)
def listener_recovers(world: World) -> None:
    """A full listener accepts again after all its clients have left at once."""
    node = start_agent(world, "a")
    with contextlib.ExitStack() as clients:
        for _ in range(CONNECTIONS_MAX):
            client = api.connect(node.socket)
            clients.callback(client.close)
            client.request("GET", "/live")
            client.getresponse().read()
        node.freeze()  # the agent then sees all hang-ups in one turn of its loop
    node.thaw()
    check(api.ask(node.socket, "/live")[0] == 200, "the listener does not answer")
