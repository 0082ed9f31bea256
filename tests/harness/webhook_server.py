# SPDX-License-Identifier: MIT
"""A receiver of webhooks that keeps what it has accepted, and when it has refused."""

import http.server
import json
import threading

from clock import now


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        server = self.server
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status = server.status if self.headers["Authorization"] == server.authorization else 401
        self.send_response(status)
        if status == 200:
            server.taken.append(body)
        else:
            self.send_header("Retry-After", str(server.retry_after))
            server.refused.append(now())
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


def serve(world, server):
    threading.Thread(target=server.serve_forever, daemon=True).start()
    world.stack.callback(server.server_close)
    world.stack.callback(server.shutdown)


class Webhook(http.server.HTTPServer):
    def __init__(self, world, status=200, authorization=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.status, self.authorization, self.retry_after = status, authorization, 0
        self.taken, self.refused = [], []
        self.origin = f"http://127.0.0.1:{self.server_address[1]}"
        self.url = f"{self.origin}/SECRET?key=SECRET"
        serve(world, self)

    def members(self, event):
        return [body["member"] for body in list(self.taken) if body["event"] == event]
