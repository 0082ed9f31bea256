#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""MQTT consumers that divide the topics devices/DEVICE/reading. Start any number of copies, on any hosts:

    mqtt_consumers.py HOST PORT DEVICES_FILE

The file names one device on each line.
Each shard has a persistent session at the broker, which moves with the shard. The broker therefore queues the messages
that arrive during a move, and delivers again those that the old owner has not acknowledged. Needs paho-mqtt 2."""
import pathlib
import signal
import sys

from libasyncactor import Actor, Shard
from paho.mqtt.client import MQTT_ERR_SUCCESS, Client, MQTTMessage
from paho.mqtt.enums import CallbackAPIVersion

SHARDS = 16


def consume(shard: Shard, host: str, port: int, devices: list[str]) -> None:
    def on_message(client: Client, _userdata: object, message: MQTTMessage) -> None:
        if shard.may_act():
            sys.stdout.write(f"{message.topic} {message.payload.decode(errors='replace')}\n")
            sys.stdout.flush()
            client.ack(message.mid, message.qos)

    topics = [(f"devices/{device}/reading", 1) for device in devices if shard.has(device)]
    while topics and shard.may_act():
        client = Client(CallbackAPIVersion.VERSION2, f"consumer-{shard.name}", clean_session=False, manual_ack=True)
        client.on_message = on_message
        try:
            client.connect(host, port)
            client.subscribe(topics)
            while shard.may_act() and client.loop(timeout=0.02) == MQTT_ERR_SUCCESS:
                pass
            client.disconnect()
        except OSError as error:
            print(f"shard {shard.name}: {error}", file=sys.stderr)
        shard.sleep(1)


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    host, port, devices = sys.argv[1], int(sys.argv[2]), pathlib.Path(sys.argv[3]).read_text().split()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())  # hands the shards over, as Ctrl-C does
    with Actor(f"mqtt://{host}:{port}", "consumers") as actor:
        actor.serve_shards(SHARDS, lambda shard: consume(shard, host, port, devices))


if __name__ == "__main__":
    main()
