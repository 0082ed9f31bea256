# SPDX-License-Identifier: MIT
"""Emulated stations, each with its own MQTT 3.1.1 connection and will. One thread serves them all."""

import asyncio
import itertools
import json
import random
import resource
import struct
import threading

from mqtt import packet, text

DISCONNECT = b"\xe0\0"


class Station:
    """Reports until it is told otherwise, and moves to the fleet's next port when its broker fails."""

    def __init__(self, fleet, name, number):
        self.fleet, self.name = fleet, name
        self.topic = f"actor/{fleet.group}/station/{name}"
        self.ports = itertools.islice(itertools.cycle(fleet.ports), number % len(fleet.ports), None)
        self.port = None  # of the present connection
        self.task = self.writer = self.session = None
        self.is_frozen = False
        self.details = {}

    def send(self, **fields):
        self.writer.write(packet(0x30, text(self.topic) + json.dumps({"session": self.session, **fields}).encode()))

    async def serve(self, port):
        reader, self.writer = await asyncio.open_connection("127.0.0.1", port)
        self.session = f"{random.getrandbits(32):08x}"
        will = text(self.topic) + text(json.dumps({"session": self.session, "gone": "lost"}))
        self.writer.write(
            packet(0x10, text("MQTT") + b"\4\6" + struct.pack(">H", 600) + text("s" + self.session) + will)
        )
        if (await reader.readexactly(4))[3] != 0:
            return
        self.port, details = port, self.details
        while not reader.at_eof():
            if not self.is_frozen:
                self.send(**{"for": self.fleet.every}, **details)
            details = {}
            try:
                await asyncio.wait_for(reader.read(1), self.fleet.every * random.uniform(0.8, 1))
            except TimeoutError:
                continue

    async def run(self):
        while asyncio.current_task() is self.task:
            try:
                await self.serve(next(self.ports))
            except (OSError, EOFError):
                self.port = None
            self.disconnect()
            await asyncio.sleep(random.uniform(0, self.fleet.every / 2))

    def disconnect(self):
        if self.writer is not None:
            self.writer.close()
        self.writer = self.port = None

    def start(self):
        self.crash()
        self.is_frozen = False
        self.task = self.fleet.loop.create_task(self.run())

    def crash(self):
        if self.task is not None:
            self.task.cancel()
        self.task = None
        self.disconnect()

    def freeze(self):
        self.is_frozen = True

    def sleep(self, seconds):
        self.send(asleep=True, **{"for": seconds})
        self.writer.write(DISCONNECT)
        self.crash()


class Fleet:
    """`stations` are named station-00000 and so on. They are off until `fleet.apply("start")`."""

    def __init__(self, ports, count, every, group="g"):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        self.ports, self.every, self.group = ports, every, group
        self.stations = [Station(self, f"station-{number:05}", number) for number in range(count)]
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    def apply(self, method, stations=None, *arguments):
        """Calls start, crash, freeze or sleep of these stations, or of all. Returns their names."""
        chosen = self.stations if stations is None else stations

        async def call():
            for station in chosen:
                getattr(station, method)(*arguments)

        asyncio.run_coroutine_threadsafe(call(), self.loop).result()
        return [station.name for station in chosen]

    def close(self):
        async def finish():
            await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()}, return_exceptions=True)

        self.apply("crash")
        asyncio.run_coroutine_threadsafe(finish(), self.loop).result()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()
