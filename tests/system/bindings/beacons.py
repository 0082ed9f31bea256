# SPDX-License-Identifier: MIT
"""The README's beacon example in Python: a member on a private broker gets a turn, and sees another join and crash."""
import signal
import socket
import subprocess
import sys

from libasyncactor import Actor, JoinEvent, LeaveEvent, TagEvent

MEMBER = """
import signal, sys
from libasyncactor import Actor
with Actor(sys.argv[1], group="office", name="other", profile="minimal"):
    signal.pause()
"""

signal.signal(signal.SIGALRM, lambda *_: sys.exit("no join, leave and turn within 90 s"))
signal.alarm(90)
with socket.create_server(("127.0.0.1", 0)) as free:
    port = free.getsockname()[1]
url = f"mqtt://127.0.0.1:{port}"
broker = subprocess.Popen(["mosquitto", "-p", str(port)])
other = subprocess.Popen([sys.executable, "-c", MEMBER, url])
try:
    with Actor(url, group="office", name="program", profile="minimal") as actor:
        print(next(event for event in actor if isinstance(event, JoinEvent) and event.member == "other"))
        other.kill()
        print(next(event for event in actor if isinstance(event, LeaveEvent) and event.member == "other"))
        print(next(event for event in actor if isinstance(event, TagEvent)))
finally:
    other.kill()
    broker.kill()
