# SPDX-License-Identifier: MIT
"""Hosts and stations with labels, and the alarms that the agent `hq` sends about them."""

import json
import pathlib
from typing import Any

from clock import check, now, wait_until
from ctl import await_socket
from processes import ACTORD, Node
from station_reports import report
from world import World

ALERT_WAIT, GATHER, ALERT_INTERVAL = 30, 180, 360
STATION_LEAVE_AFTER = 30
AT_ONCE = 3
WEEK = 7 * 86400


def labels(**tags: str) -> str:
    """Returns the setting `tag`."""
    return "tag = { " + ", ".join(json.dumps(f"{key}={value}") for key, value in tags.items()) + " }\n"


class Sites:
    """The group "g". Only `hq` has the receiver, so it has the sender role, and its alarms have exact times."""

    def __init__(self, world: World, common: str = "profile = minimal\n", section: str = "") -> None:
        """`common` has lines for the top of each host's file, and `section` lines for the group's section of `hq`."""
        self.world, self.common, self.log = world, common, world.dir / "alerts"
        self.hosts: dict[str, Node] = {}
        self.programs: dict[str, pathlib.Path] = {}
        self.stations: dict[str, dict[str, str]] = {}
        self.tap = world.tap("none") if world.broker else None
        # A host in a network of its own cannot reach a webhook of the case.
        hook = f'on {{ event = alert  exec = {{ "/bin/sh", "-c", "cat >>{self.log}" }} }}\n'
        self.add("hq", "", section + hook)
        self.read = world.wait("the first message", GATHER, lambda: len(self.messages()))

    def add(self, name: str, settings: str, group: str = "", program: pathlib.Path = ACTORD) -> None:
        url = self.world.urls.get(name, self.world.url)
        file = self.world.dir / f"{name}.conf"
        file.write_text(f'transport = "{url}"\n{self.common}{settings}\ngroup g {{\n{group}}}\n')
        file.chmod(0o600)
        (self.world.dir / name).mkdir()
        self.programs[name] = program
        self.boot(name)
        if name != "hq":
            self.world.wait(f"the join of {name}", 30, lambda: self.has_joined(name))

    def has_joined(self, name: str) -> bool:
        return any(event["member"] == name for event in self.world.events("join", node=self.hosts["hq"]))

    def boot(self, name: str) -> None:
        world = self.world
        socket = world.dir / f"{name}.sock"
        command = [*world.places.get(name, ()), "env", f"STATE_DIRECTORY={world.dir / name}", str(self.programs[name])]
        options = ["-c", str(world.dir / f"{name}.conf"), "--name", name, "--listen", str(socket), "--events"]
        host = self.hosts[name] = world.spawn(name, [*command, *options])
        host.socket = socket
        await_socket(world, socket)

    def stop(self, name: str) -> float:
        stopped = self.hosts[name].terminate()
        check(self.hosts[name].wait(10) == 0, f"{name} has not stopped gracefully")
        return stopped

    def connect(self, name: str, **tags: str) -> None:
        """A station reports. It keeps its labels from its first report."""
        report(self.tap, name, tags=self.stations.setdefault(name, tags), **{"for": WEEK})

    def cut(self, *names: str) -> float:
        """The hosts fall silent, and the broker has yet to notice."""
        for name in names:
            self.hosts[name].freeze()
        return now()

    def send_wills(self, *names: str, pause: float = 0) -> float:
        """The broker finds these hosts and stations dead, one after another. Returns the time of the first will."""
        first = now()
        for number, name in enumerate(names):
            wait_until(first + number * pause)
            if name in self.hosts:
                self.hosts[name].kill()
            else:
                report(self.tap, name, gone="lost")
        return first

    def messages(self) -> list[dict[str, Any]]:
        lines = self.log.read_text().split("\n")[:-1] if self.log.exists() else []
        return [json.loads(line) for line in lines]

    def messages_until(self, time: float) -> list[dict[str, Any]]:
        """Returns the messages since the last call."""
        wait_until(time)
        messages = self.messages()[self.read :]
        self.read += len(messages)
        return messages

    def expect_silence(self, until: float) -> None:
        messages = self.messages_until(until)
        check(not messages, [message["text"] for message in messages])

    def expect_alarm(self, text: str, by: float, alone_until: float = 0) -> dict[str, Any]:
        """Of the messages since the last call, one is an alarm. It has the text, and has come by that time."""
        messages = self.messages_until(max(by, alone_until))
        alarms = [message for message in messages if message["gone"]]
        found = [f"{message['mono'] - by:+.0f} s: {message['text']}" for message in messages]
        check(len(alarms) == 1 and text in alarms[0]["text"], f"no single {text!r}: {found}")
        check(alarms[0]["mono"] <= by, f"the alarm is late: {found}")
        return alarms[0]
