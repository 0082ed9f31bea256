#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Three agents share a broker and unicast UDP, and keep one service running. The broker is killed,
and the service runs on. Then the leader is killed too, and the service moves without a broker."""
import contextlib
import pathlib
import queue
import secrets
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any, Callable

from demo import ACTORD, NAMES, Agent, Failed, answers, await_server, clock, find, free_port, say, serve

GAP_S = 0.5
WATCH_S = 4.0  # twice as long as a failover takes
PATIENCE_S = 20.0
SERVICE = 'echo "$1 $$" >>"$0"; exec sleep 600'


class Site:
    """The agents, each with a runner of the service."""

    def __init__(self, broker_url: str, directory: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.queue: queue.Queue[dict[str, Any]] = queue.Queue()
        self.events: list[dict[str, Any]] = []
        self.agents = {}
        self.starts_file = directory / "starts"
        self.starts_file.touch()
        keys = directory / "keys"
        keys.write_text(secrets.token_hex(32))
        ports = {name: free_port() for name in NAMES}
        peers = "&".join(f"peer=127.0.0.1:{port}" for port in ports.values())
        for name, port in ports.items():
            socket = directory / f"{name}.sock"
            self.agents[name] = Agent(name, broker_url, GAP_S, directory, self.queue, "--key-file", keys,
                                      "--link", f"udp://127.0.0.1:{port}?{peers}", "--listen", socket)
            stack.callback(self.agents[name].stop)
            self.wait(f"{name} has not started", lambda: len(self.reported("transport-up")) >= 2 * len(self.agents))
            run_service = ["run", "--", "sh", "-c", SERVICE, str(self.starts_file), name]
            runner = subprocess.Popen([str(ACTORD.with_name("actorctl")), "--socket", str(socket), *run_service],
                                      stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            stack.callback(runner.wait)
            stack.callback(runner.terminate)

    def reported(self, kind: str, after: float = 0.0) -> list[dict[str, Any]]:
        while not self.queue.empty():
            self.events.append(self.queue.get())
        return [event for event in self.events if event["event"] == kind and event["mono"] > after]

    def starts(self) -> list[list[str]]:
        """The node and the process ID of each start of the service."""
        return [line.split() for line in self.starts_file.read_text().split("\n")[:-1]]

    def wait(self, failure: str, condition: Callable[[], Any]) -> None:
        end = clock() + PATIENCE_S
        while not condition():
            if clock() > end:
                raise Failed(f"{failure} within {PATIENCE_S:.0f} s")
            time.sleep(0.02)


def run(stack: contextlib.ExitStack) -> None:
    directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="actord-")))
    port = free_port()
    broker, log = serve([find("mosquitto"), "-p", str(port)], "mosquitto", directory, stack)
    await_server(lambda: answers(port), broker, log, "mosquitto")
    say(f"{', '.join(NAMES)} start with two links: mqtt://127.0.0.1:{port} and unicast UDP")
    site = Site(f"mqtt://127.0.0.1:{port}", directory, stack)
    site.wait("the service has not started", lambda: site.starts() and any(
        event["total"] == len(NAMES) for event in site.reported("settled")))
    before = site.starts()
    leader, pid = before[-1]
    say(f"the service runs on {leader} (pid {pid})")

    killed = clock()
    broker.kill()
    say(f"the broker (pid {broker.pid}) is killed", killed)
    site.wait("the agents have not noticed", lambda: len(
        {event["node"] for event in site.reported("transport-down", killed)}) == len(NAMES))
    say("all three report transport-down for the broker")
    time.sleep(WATCH_S)
    if site.starts() != before or site.reported("unsteady", killed) or not pathlib.Path(f"/proc/{pid}").exists():
        raise Failed("the service was interrupted")
    say(f"the service still runs on {leader} (pid {pid}), without an interruption")

    killed = clock()
    site.agents[leader].kill()
    say(f"the agent of {leader} is killed too", killed)
    site.wait("the service has not moved", lambda: site.starts() != before)
    say(f"the service runs on {site.starts()[-1][0]}, {clock() - killed:.2f} s later, without a broker")


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        with contextlib.ExitStack() as stack:
            run(stack)
    except Failed as error:
        say(f"the demo has failed: {error}")
        return 1
    except KeyboardInterrupt:
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
