#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Counts what passes the interface of a host on which an MQTT broker listens, by what it is for. Run in
that host's network; prints a JSON object when its standard input ends: kind -> [packets of TCP/IP,
packets of MQTT]. A packet of TCP/IP counts for the first thing in it."""
import collections
import json
import pathlib
import select
import socket
import struct
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
import cbor  # noqa: E402

PORT = 1883
PUBLISH, PUBACK = 3, 4
TYPES = {1: "connect", 2: "connect", 8: "subscribe", 9: "subscribe", 10: "proof", 11: "proof",
         12: "ping", 13: "ping", 14: "disconnect"}


def length(data: bytes, at: int) -> tuple[int, int]:
    """A variable byte integer, and where it ends."""
    number = shift = 0
    while True:
        number |= (data[at] & 127) << shift
        shift += 7
        at += 1
        if data[at - 1] < 128:
            return number, at


def kind_of_message(topic: str, payload: bytes) -> str:
    """What a publication says. A group's packets are CBOR, an agent's own topics JSON."""
    try:
        message = cbor.decode(payload)
        greets = str(message.get("node", "")).startswith("@")
        return "greeting" if greets else {"ping": "beacon"}.get(message["t"], message["t"])
    except (cbor.Malformed, AttributeError, KeyError, TypeError, ValueError):
        pass
    if "/@/" in topic:
        return "presence"
    if "/event" not in topic:
        return "retained " + topic.rsplit("/", 1)[1]
    return "event " + json.loads(payload)["event"]


class Counter:
    """Streams of TCP are not put together: an idle group's packets are short, and each is written at
    once."""

    def __init__(self) -> None:
        self.counts: dict[str, list[int]] = collections.defaultdict(lambda: [0, 0])
        self.unconfirmed: dict[tuple, str] = {}

    def publish(self, flags: int, body: bytes, peer: tuple, to_broker: bool) -> str:
        end = 2 + struct.unpack_from(">H", body)[0]
        after = end + (2 if flags & 6 else 0)
        size, begin = length(body, after)
        kind = kind_of_message(body[2:end].decode(), body[begin + size:])
        if flags & 6:
            self.unconfirmed[peer, to_broker, body[end:after]] = kind
        return kind + (", to the broker" if to_broker else ", from the broker")

    def mqtt(self, first: int, body: bytes, peer: tuple, to_broker: bool) -> str:
        if first >> 4 == PUBLISH:
            return self.publish(first, body, peer, to_broker)
        if first >> 4 == PUBACK:
            kind = self.unconfirmed.pop((peer, not to_broker, body[:2]), "something")
            return f"{kind}, confirmed"
        return TYPES.get(first >> 4, "other")

    def segment(self, data: bytes, peer: tuple, to_broker: bool) -> None:
        at, kinds = 0, []
        while at < len(data):
            size, begin = length(data, at + 1)
            kinds.append(self.mqtt(data[at], data[begin:begin + size], peer, to_broker))
            at = begin + size
        for kind in kinds:
            self.counts[kind][1] += 1
        self.counts[kinds[0] if kinds else "TCP: received"][0] += 1

    def frame(self, frame: bytes) -> None:
        if frame[12:14] != b"\x08\x00" or frame[23] != socket.IPPROTO_TCP:
            return
        total = struct.unpack_from(">H", frame, 16)[0]
        tcp = frame[14 + (frame[14] & 15) * 4:14 + total]
        source, target = struct.unpack_from(">HH", tcp)
        to_broker = target == PORT
        peer = frame[26:30] if to_broker else frame[30:34], source if to_broker else target
        try:
            self.segment(tcp[(tcp[12] >> 4) * 4:], peer, to_broker)
        except (IndexError, struct.error, ValueError):
            self.counts["not understood"][0] += 1


def main() -> None:
    counter = Counter()
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3)) as sniffer:
        sniffer.bind(("eth0", 3))
        print("ready", flush=True)
        while sys.stdin not in select.select([sniffer, sys.stdin], [], [])[0]:
            counter.frame(sniffer.recv(65536))
    print(json.dumps(counter.counts))


if __name__ == "__main__":
    main()
