# SPDX-License-Identifier: MIT
"""The HTTP listeners: the default socket, and the connection limit."""
import contextlib
import signal
import socket

import api
from cases import case
from clock import check
from ctl import await_socket, require_ctl, start_agent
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


@case(seconds=3)
def listener_port_keeps_default_socket(world: World) -> None:
    """A TCP port adds to the default socket, at the start and at a reload, unless `none` is listed too."""
    require_ctl()
    file, default, port = world.dir / "a.conf", world.dir / "actord" / "a.sock", free_port()
    file.write_text(f'listen = "127.0.0.1:{port}"')
    node = world.node("a", "-c", str(file), prefix=("env", f"XDG_RUNTIME_DIR={world.dir}"))
    await_socket(world, default)
    for second in (free_port(), None, free_port()):
        more = f'"127.0.0.1:{second}"' if second else "none"
        file.write_text(f'listen = {{ "127.0.0.1:{port}", {more} }}')
        node.process.send_signal(signal.SIGHUP)
        world.wait(f"reload with {more}", 5, lambda new=second: is_open(new) if new else not default.exists())
        if second:
            await_socket(world, default)


def is_open(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
