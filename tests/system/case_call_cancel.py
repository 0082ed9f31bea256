# SPDX-License-Identifier: MIT
"""Strict calls over HTTP whose client disconnects."""

import json
import socket

from case_strict import add, await_ready, members
from cases import case
from clock import check, deadline
from world import World


@case(seconds=4)
def strict_disconnect_cancels_pending_call(world: World) -> None:
    """The agent notices the disconnect while the call waits for a leader, and never applies the call."""
    (node,) = members(world, "a", expect=2)
    body = json.dumps({"object": "counter/c", "operation": "add", "arguments": [100], "timeout": 3600})
    with socket.socket(socket.AF_UNIX) as client:
        client.settimeout(deadline(10))
        client.connect(str(node.socket))
        client.sendall(b"GET /v1/groups/g/strict HTTP/1.1\r\nHost: localhost\r\n\r\n")
        head = f"POST /v1/groups/g/call HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(body)}\r\n\r\n"
        client.sendall((head + body).encode())
        received = client.recv(65536)  # the agent is serving this connection, so it reads the call too
        client.shutdown(socket.SHUT_WR)
        while data := client.recv(65536):
            received += data
    check(received.count(b"HTTP/1.1 ") == 1, f"the call has a response: {received!r}")
    await_ready(world, [node, *members(world, "b", expect=2)])
    check(add(node) == 1, "the cancelled call was applied")
