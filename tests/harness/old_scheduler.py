# SPDX-License-Identifier: MIT
"""A stand-in for a node of the P2P consumer scheduler, which was archived in 2020, and for the API that
shares its Redis. It was written from what the README of that scheduler says, not from its code: at
intervals each consumer posts to /sync of each other that it knows, and so learns who answers; to
producers it posts its new address at /ip."""
import contextlib
import http.client
import http.server
import json
import threading
from typing import Any, Callable

from clock import now
from processes import free_port

PATIENCE = 2.0


def post(place: str, path: str, body: dict[str, Any]) -> int:
    """The status of the answer; 0: there was none."""
    host, port = place.rsplit(":", 1)
    connection = http.client.HTTPConnection(host, int(port), timeout=PATIENCE)
    try:
        connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
        return connection.getresponse().status
    except (OSError, http.client.HTTPException):
        return 0
    finally:
        connection.close()


class Consumer(http.server.ThreadingHTTPServer):
    """One of them; `known` has the places of those that it calls, `heard` who has called it."""
    daemon_threads = True

    def __init__(self, uuid: str, interval: float, changed: Callable[[], None]) -> None:
        self.uuid, self.interval, self.changed = uuid, interval, changed
        self.port = free_port()
        super().__init__(("127.0.0.1", self.port), Handler)
        self.known: set[str] = set()
        self.answered: dict[str, bool] = {}
        self.heard: dict[str, float] = {}
        self.ends = threading.Event()
        for run in (self.serve_forever, self.synchronize):
            threading.Thread(target=run, daemon=True).start()

    @property
    def place(self) -> str:
        return f"127.0.0.1:{self.port}"

    def synchronize(self) -> None:
        while not self.ends.wait(self.interval):
            for place in list(self.known):
                self.answered[place] = 200 <= post(place, "/sync", {"uuid": self.uuid}) < 300

    def die(self) -> float:
        """Returns when."""
        self.ends.set()
        self.shutdown()
        self.server_close()
        return now()

    def close(self) -> None:
        if not self.ends.is_set():
            self.die()


class Handler(http.server.BaseHTTPRequestHandler):
    """One call."""
    server: Consumer

    def do_POST(self) -> None:  # pylint: disable=invalid-name
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        known = self.path in ("/sync", "/ip")
        with contextlib.suppress(ValueError, KeyError):
            self.server.heard[json.loads(body)["uuid"]] = now()
        self.send_response(200 if known else 404)
        self.send_header("Content-Length", "0")
        self.end_headers()
        self.server.changed()

    def log_message(self, format: str, *args: Any) -> None:  # pylint: disable=redefined-builtin
        pass
