# SPDX-License-Identifier: MIT
"""The HTTP listeners: the default socket, the connection limit, and closing."""
import contextlib
import json
import signal
import socket

import api
from cases import case
from clock import check, deadline
from ctl import await_socket, require_ctl, start_agent
from processes import free_port
from reloading import Agent, quoted
from world import World

SYNC_CONNECTIONS_MAX = 256
API_CONNECTIONS_MAX = 448
LAST_CHUNK = b"\r\n0\r\n\r\n"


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


def close_during(world: World, agent: Agent, requests: bytes) -> bytes:
    """Sends the requests, of which the first gets a response, and moves the listener. Returns all that comes back."""
    moved = world.dir / "moved.sock"
    with socket.socket(socket.AF_UNIX) as client:
        client.settimeout(deadline(10))
        client.connect(str(agent.socket))
        client.sendall(requests)
        received = client.recv(65536)
        agent.group()  # the agent has now read what it can
        agent.write({"listen": quoted(moved)})
        agent.node.process.send_signal(signal.SIGHUP)
        while data := client.recv(65536):
            received += data
    check(api.ask(moved, "/live")[0] == 200, "the new listener does not answer")
    return received


def get(path: str) -> bytes:
    return f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode()


@case(seconds=2)
def closing_listener_refuses_requests(world: World) -> None:
    """An event stream ends in order, and the requests that wait behind it are not served."""
    received = close_during(world, Agent(world, {}), get("/v1/events") + 20 * get("/v1/groups/g/names"))
    check(received.count(b"HTTP/1.1 ") == 1 and received.endswith(LAST_CHUNK), received)


def close_during_call(world: World, target: str, operation: str, *arguments: object) -> bytes:
    """Returns what a client gets for a call that waits for a cluster."""
    agent = Agent(world, {"strict": "none", "strict-expect": "3"})
    body = json.dumps({"object": target, "operation": operation, "arguments": arguments, "timeout": 3600})
    call = f"POST /v1/groups/g/call HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n{body}"
    return close_during(world, agent, get("/live") + call.encode()).partition(b"\r\n\r\n{}")[2]


@case(seconds=2)
def closing_listener_breaks_off_a_call(world: World) -> None:
    """A call without a result gets no response."""
    received = close_during_call(world, "counter/c", "add", 1)
    check(received == b"", received)


@case(seconds=2)
def closing_listener_breaks_off_a_wait(world: World) -> None:
    """A waiting call has its headers already, so its body must stay incomplete."""
    received = close_during_call(world, "queue/q", "take", {"wait": True})
    check(received.startswith(b"HTTP/1.1 200") and not received.endswith(LAST_CHUNK), received)
