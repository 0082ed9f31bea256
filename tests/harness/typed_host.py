# SPDX-License-Identifier: MIT
"""A host of the manual, as a directory: its commands run as printed, apart from paths, addresses and owners.
`systemctl` does nothing, so the test starts the daemons. tests/install/systemd has real units and users."""

import contextlib
import os
import re
import signal
import subprocess

from clock import check, deadline
from ctl import await_socket, require_ctl
from processes import ACTORD, ROOT

OUTSIDE = re.compile(r"\w\.example|ntfy\.sh|0\.0\.0\.0")


def broker_places(port):
    return {
        "-h broker.example": f"-h 127.0.0.1 -p {port}",
        "DNS:broker.example": "IP:127.0.0.1",
        "listener 8883": f"listener {port} 127.0.0.1",
        "broker.example": f"127.0.0.1:{port}",
    }


class TypedHost:
    def __init__(self, world, name, places):
        """`places` replaces the manual's addresses, in its order."""
        require_ctl()
        self.world, self.name, self.dir = world, name, world.dir / name
        self.socket = self.dir / "socket"
        self.places = {**places, "-o mosquitto ": "", "-g actord ": ""}
        for path in ("/etc/actord", "/etc/mosquitto", "/etc/prometheus", "/etc/serf", "/var/lib/actord"):
            self.places[path] = f"{self.dir}{path}"
            os.makedirs(self.places[path])

    def adapt(self, text):
        for place, here in self.places.items():
            text = text.replace(place, here)
        check(not OUTSIDE.search(text), f"this would leave the loopback: {text}")
        return text

    def write(self, path, text):
        with open(self.dir / path, "a") as file:
            file.write(self.adapt(text))

    def shell(self, block):
        library = ACTORD.parent / ".libs"
        variables = {"PATH": f"{ACTORD.parent}:{os.environ['PATH']}", "ACTORCTL_SOCKET": self.socket, "no_proxy": "*",
                     "CPATH": ROOT / "include", "LIBRARY_PATH": library, "LD_LIBRARY_PATH": library}
        return ["env", "-C", self.dir, *(f"{name}={value}" for name, value in variables.items()),
                "sh", "-e", "-c", f"systemctl() {{ :; }}\n{self.adapt(block)}"]

    def attempt(self, block):
        return subprocess.run(self.shell(block), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=deadline(30), check=False)

    def run(self, block):
        done = self.attempt(block)
        check(done.returncode == 0, f"on {self.name}:\n{block}{done.stdout}{done.stderr}")
        return done.stdout

    def start(self, block):
        """Leaves the block running. Its output is the log of the returned node."""
        node = self.world.spawn(self.name, ["setsid", *self.shell(f"exec >&2\n{block}")])

        def end_group():
            with contextlib.suppress(ProcessLookupError):
                os.killpg(node.process.pid, signal.SIGKILL)

        self.world.stack.callback(end_group)
        return node

    def start_actord(self, options=""):
        unit = "STATE_DIRECTORY=/var/lib/actord exec actord -c /etc/actord/actord.conf"
        node = self.start(f"{unit} --name {self.name} --listen {self.socket} {options}")
        await_socket(self.world, self.socket)
        return node
