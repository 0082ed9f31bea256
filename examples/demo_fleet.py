#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A fleet. Two agents follow 200 emulated stations at eight sites, on a private mosquitto. One site loses power, and
returns. The demo prints the alerts that a phone would get. On a terminal, it waits while you look at the page."""

import contextlib
import json
import pathlib
import secrets
import select
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable

sys.dont_write_bytecode = True

from demo import ACTORD, Failed, announce, broker, clock, free_port, say, serve

SITES = ("north", "east", "south", "west", "harbour", "hill", "mill", "quarry")
FAILING_SITE = "south"
STATIONS_PER_SITE = 25
REPORT_S = 5
TIMEOUT_S = 60.0
CONNECT, PUBLISH = 0x10, 0x30

CONFIG = """transport = "{url}"
topics = members
group field {{
    stations = true
    on {{
        event = alert
        exec = {{ tee, -a, "{alerts}" }}
    }}
    # Shorter than the defaults, for the demo:
    leave-after = 2  alert-wait = 3  alert-interval = 5
}}
"""


def mqtt_string(text: str) -> bytes:
    return struct.pack(">H", len(text.encode())) + text.encode()


class Station:
    """What a device's firmware does: it connects with a will, and publishes the reports of doc/stations.md."""

    def __init__(self, name: str, site: str, connection: socket.socket) -> None:
        self.site, self.connection = site, connection
        self.topic = mqtt_string(f"actor/field/station/{name}")
        self.session = secrets.token_hex(4)
        will = mqtt_string(json.dumps({"session": self.session, "gone": "lost"}))
        header = mqtt_string("MQTT") + struct.pack(">BBH", 4, 0x06, 120)  # 3.1.1; clean, with a will; the keepalive
        self.send(CONNECT, header + mqtt_string(name) + self.topic + will)
        self.report(uptime=1, running=1)

    def send(self, kind: int, body: bytes) -> None:
        high, low = divmod(len(body), 128)
        length = [low | 128, high] if high else [low]
        self.connection.sendall(bytes([kind, *length]) + body)

    def report(self, **more: int) -> None:
        report = {"for": REPORT_S, "session": self.session, "tags": {"site": self.site}, **more}
        self.send(PUBLISH, self.topic + json.dumps(report).encode())


class Fleet:
    """The stations report, and the alerts are printed, while the main thread waits."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack = stack
        self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="actord-")))
        self.url = broker(self.directory, stack)
        self.alerts_file = self.directory / "alerts"
        self.alerts_file.touch()
        self.config = self.directory / "actord.conf"
        self.config.write_text(CONFIG.format(url=self.url, alerts=self.alerts_file))
        self.agents: list[tuple[subprocess.Popen, pathlib.Path]] = []
        self.stations: list[Station] = []
        self.missing: list[int] = []  # by each alert so far
        self.next_report = 0.0

    def start_agent(self, name: str) -> str:
        """Returns the URL of its page."""
        state, address = self.directory / name, f"127.0.0.1:{free_port()}"
        state.mkdir()
        options = ["--config", self.config, "--name", name, "--listen", "none", "--status-listen", address]
        self.agents.append(serve(["env", f"STATE_DIRECTORY={state}", ACTORD, *options], name, state, self.stack))
        return f"http://{address}/"

    def switch_on(self, site: str) -> None:
        address = ("127.0.0.1", int(self.url.rpartition(":")[2]))
        first = SITES.index(site) * STATIONS_PER_SITE + 1
        for number in range(first, first + STATIONS_PER_SITE):
            connection = self.stack.enter_context(socket.create_connection(address, TIMEOUT_S))
            self.stations.append(Station(f"pump{number}", site, connection))

    def cut_power(self, site: str) -> None:
        """The connections stay open, since a device without power closes nothing."""
        self.stations = [station for station in self.stations if station.site != site]

    def step(self) -> None:
        for process, log in self.agents:
            if process.poll() is not None:
                raise Failed(f"an agent has exited: {log.read_text(errors='replace').strip()}")
        if clock() >= self.next_report:
            self.next_report = clock() + REPORT_S
            for station in self.stations:
                station.report()
        for line in self.alerts_file.read_text().split("\n")[len(self.missing) : -1]:
            alert = json.loads(line)
            say(f"alert    {alert['text']}")
            self.missing.append(alert["missing"])
        time.sleep(0.2)

    def wait(self, what: str, is_done: Callable[[], object]) -> None:
        deadline = clock() + TIMEOUT_S
        while not is_done():
            if clock() > deadline:
                raise Failed(f"not within {TIMEOUT_S:.0f} s: {what}")
            self.step()

    def await_alert(self, missing: int) -> None:
        self.wait(f"an alert with {missing} missing", lambda: self.missing[-1:] == [missing])

    def pause(self, prompt: str) -> None:
        if not sys.stdin.isatty() or not sys.stdout.isatty():
            return
        announce(f"{prompt} Then press Enter.")
        while not select.select([sys.stdin], [], [], 0)[0]:
            self.step()
        sys.stdin.readline()


def count_online(page: str) -> int:
    client = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with contextlib.suppress(OSError), client.open(f"{page}v1/groups/field", timeout=5) as response:
        return json.load(response)["stations"]["online"]
    return 0


def run(fleet: Fleet) -> None:
    announce(f"Two agents start with this file:\n\n{fleet.config.read_text()}")
    page = fleet.start_agent("agent1")
    fleet.start_agent("agent2")
    for site in SITES:
        fleet.switch_on(site)
    fleet.wait("all stations online", lambda: count_online(page) == len(fleet.stations))
    say(f"{len(fleet.stations)} stations at {len(SITES)} sites report every {REPORT_S} s.")
    say(f"The page is at {page}")
    fleet.await_alert(0)

    announce(f"The site {FAILING_SITE} loses power. Expect one alert, when its reports are overdue.")
    fleet.cut_power(FAILING_SITE)
    fleet.await_alert(STATIONS_PER_SITE)
    fleet.pause(f"Look at {page} for who is missing.")

    announce("The power returns. Expect one alert.")
    fleet.switch_on(FAILING_SITE)
    fleet.await_alert(0)
    fleet.pause("Click one of these names on the page for its outage.")
    announce("That is all. doc/fleet.md sets this up with real devices and a phone.")


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        with contextlib.ExitStack() as stack:
            run(Fleet(stack))
    except (Failed, OSError) as why:
        say(f"the demo has failed: {why}")
        return 1
    except KeyboardInterrupt:
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
