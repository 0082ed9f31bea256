# SPDX-License-Identifier: MIT
"""A relay before the broker that refuses or drops single requests of MQTT 5, as managed brokers do."""

import contextlib
import socket
import struct
import threading

from mqtt import packet

PUBLISH, SUBSCRIBE, QUOTA_EXCEEDED = 3, 8, b"\x97"
PASS, REFUSE, DROP, CLOSE, REFUSE_AND_CLOSE = "pass", "refuse", "drop", "close", "refuse and close"


def packets(source):
    with source.makefile("rb") as stream:
        while head := stream.read(1):
            size = 0
            for shift in range(0, 28, 7):
                digit = int.from_bytes(stream.read(1), "big")
                size |= (digit & 127) << shift
                if digit < 128:
                    break
            yield head[0], stream.read(size)


def request_of(first, body):
    """Returns a request's topic or filter, and the packet that would refuse it."""
    if first >> 4 == SUBSCRIBE:
        return body[5:-1].decode(), packet(0x90, body[:2] + b"\0" + QUOTA_EXCEEDED)
    end = 2 + struct.unpack(">H", body[:2])[0]
    return body[2:end].decode(), packet(0x40, body[end:end + 2] + QUOTA_EXCEEDED) if first & 6 else b""


class PolicyRelay:
    """`policy(connection, kind, topic)` returns PASS or another outcome, and may be replaced at any time."""

    def __init__(self, world):
        self.policy, self.port = lambda *_: PASS, world.broker.port
        self.server = socket.create_server(("127.0.0.1", 0))
        self.url = f"mqtt://127.0.0.1:{self.server.getsockname()[1]}"
        self.sockets = [self.server]
        world.stack.callback(self.close)
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        for each in self.sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
            each.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, lock = self.server.accept()[0], threading.Lock()
                broker = socket.create_connection(("127.0.0.1", self.port))
                for source, sink in (client, broker), (broker, client):
                    self.sockets.append(source)
                    source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self.pump, args=(source, sink, client, lock), daemon=True).start()

    def pump(self, source, sink, client, lock):
        with contextlib.suppress(OSError):
            for first, body in packets(source):
                outcome, refusal = PASS, b""
                if source is client and first >> 4 in (PUBLISH, SUBSCRIBE):
                    topic, refusal = request_of(first, body)
                    outcome = self.policy(client, first >> 4, topic)
                with lock:
                    if outcome == PASS:
                        sink.sendall(packet(first, body))
                    elif outcome in (REFUSE, REFUSE_AND_CLOSE):
                        client.sendall(refusal)
                if outcome in (CLOSE, REFUSE_AND_CLOSE):
                    break
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
