# SPDX-License-Identifier: MIT
"""Places that actord tells or asks over HTTP: each answers as it is told to, or not at all."""
import contextlib
import http.server
import json
import socket
import threading
from typing import Any, Callable

from clock import now


class Server(http.server.ThreadingHTTPServer):
    """Answers with `status`, and keeps what it was told, with the time."""
    daemon_threads = True

    def __init__(self, changed: Callable[[], None]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.status = 200
        self.told: list[tuple[float, Any]] = []
        self.changed = changed
        threading.Thread(target=self.serve_forever, daemon=True).start()

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.server_address[1]}/x"

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    """One connection to it."""
    server: Server

    def answer(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        status = self.server.status  # first, so that a request in `told` is not affected by a later change
        self.server.told.append((now(), json.loads(body) if body else None))
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()
        self.server.changed()

    do_GET = do_POST = answer

    def log_message(self, format: str, *args: Any) -> None:  # pylint: disable=redefined-builtin
        pass


class Mute:
    """Takes connections, and says nothing."""

    def __init__(self) -> None:
        self.socket = socket.create_server(("127.0.0.1", 0))

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.socket.getsockname()[1]}/x"

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self.socket.close()
