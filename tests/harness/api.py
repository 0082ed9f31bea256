# SPDX-License-Identifier: MIT
"""Questions to an agent's local API, over a unix socket or a port."""
import http.client
import json
import pathlib
import socket
import threading
from typing import Any, Callable, Optional, Union

from clock import deadline


class Connection(http.client.HTTPConnection):
    """HTTP over a unix socket."""

    def __init__(self, path: pathlib.Path) -> None:
        super().__init__("localhost", timeout=deadline(5))
        self.path = str(path)

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


Place = Union[pathlib.Path, int]  # a socket, or a port of loopback


def connect(place: Place) -> http.client.HTTPConnection:
    if isinstance(place, int):
        return http.client.HTTPConnection("127.0.0.1", place, timeout=deadline(5))
    return Connection(place)


def ask(place: Place, path: str, method: str = "GET", body: Any = None,
        headers: Optional[dict[str, str]] = None) -> tuple[int, Any]:
    """Status and JSON of the answer; text where it is none."""
    connection = connect(place)
    try:
        data = None if body is None else body if isinstance(body, bytes) else json.dumps(body)
        connection.request(method, path, data, headers or {})
        answer = connection.getresponse()
        text = answer.read().decode()
        try:
            return answer.status, json.loads(text)
        except ValueError:
            return answer.status, text
    finally:
        connection.close()


class Reader:
    """Follows the events of an agent; `events` has each with its identifier."""

    def __init__(self, place: Place, changed: Callable[[], None], path: str = "/v1/events",
                 last_id: str = "") -> None:
        self.events: list[tuple[str, dict[str, Any]]] = []
        self.changed = changed
        self.connection = connect(place)
        self.connection.request("GET", path, headers={"Last-Event-ID": last_id} if last_id else {})
        self.answer = self.connection.getresponse()
        self.connection.sock.settimeout(None)
        threading.Thread(target=self.read, daemon=True).start()

    def close(self) -> None:
        self.connection.sock.shutdown(socket.SHUT_RDWR)

    def read(self) -> None:
        identifier = ""
        for line in self.answer:
            line = line.decode().rstrip("\n")
            if line.startswith("id: "):
                identifier = line[4:]
            elif line.startswith("data: "):
                self.events.append((identifier, json.loads(line[6:])))
                self.changed()
        self.changed()

    def kinds(self) -> list[str]:
        return [event["event"] for _, event in list(self.events)]
