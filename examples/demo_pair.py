#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Two agents vote, with a broker as witness, and keep one service running. The broker is killed, then
the agents are cut off from each other, and then the leader is killed. The service never runs twice."""
import contextlib
import json
import pathlib
import queue
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any, Callable

from demo import ACTORD, Agent, Failed, answers, await_server, clock, find, free_port, say, serve

NAMES = ("alpha", "beta")
GAP_S = 0.65
WATCH_S = 3.0  # twice as long as a failover takes
PATIENCE_S = 30.0
# The service holds a lock, so a second copy records itself as one.
SERVICE = 'exec 9>"$0.lock"; flock -n 9 || set -- twice; echo "$1" >>"$0"; exec sleep 600'


class Cable:
    """Relays the datagrams between the two agents, unless it is cut."""

    def __init__(self, ports: list[int], stack: contextlib.ExitStack) -> None:
        self.is_cut = False
        self.ports = ports
        self.ends = [stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in ports]
        for end in self.ends:
            end.bind(("127.0.0.1", 0))
        threading.Thread(target=self.relay, daemon=True).start()

    def url(self, side: int) -> str:
        return f"udp://127.0.0.1:{self.ports[side]}?peer=127.0.0.1:{self.ends[side].getsockname()[1]}"

    def relay(self) -> None:
        with contextlib.suppress(OSError, ValueError):  # the demo has closed the sockets
            while True:
                for end in select.select(self.ends, [], [])[0]:
                    datagram, other = end.recv(65536), 1 - self.ends.index(end)
                    if not self.is_cut:
                        self.ends[other].sendto(datagram, ("127.0.0.1", self.ports[other]))


class Pair:
    """The agents, each with a runner of the service."""

    def __init__(self, witness: str, directory: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.directory = directory
        self.starts_file = directory / "starts"
        self.starts_file.touch()
        self.cable = Cable([free_port() for _ in NAMES], stack)
        self.agents = {}
        voters = [word for name in NAMES for word in ("--voters", name)]
        for side, name in enumerate(NAMES):
            self.agents[name] = Agent(name, self.cable.url(side), GAP_S, directory, queue.Queue(), *voters,
                                      "--witness", witness, "--listen", directory / f"{name}.sock")
            stack.callback(self.agents[name].stop)
            runner = subprocess.Popen([*self.ctl(name), "run", "--", "sh", "-c", SERVICE, str(self.starts_file), name],
                                      stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            stack.callback(runner.wait)
            stack.callback(runner.terminate)

    def ctl(self, name: str) -> list[str]:
        return [str(ACTORD.with_name("actorctl")), "--socket", str(self.directory / f"{name}.sock")]

    def starts(self) -> list[str]:
        starts = self.starts_file.read_text().split()
        if "twice" in starts:
            raise Failed("the service has run twice")
        return starts

    def causes(self, name: str) -> list[str]:
        """Why the redundancy is not full, apart from the demo's single host."""
        status = subprocess.run([*self.ctl(name), "--json", "-g", "demo", "status"], capture_output=True, check=True)
        causes = json.loads(status.stdout)["voting"]["causes"]
        return [cause["text"] for cause in causes if cause["code"] != "witness-on-voter"]

    def watch(self, leader: str) -> None:
        before = self.starts()
        time.sleep(WATCH_S)
        if self.starts() != before:
            raise Failed("the service was interrupted")
        say(f"the service still runs on {leader}, which reports: {'; '.join(self.causes(leader))}")

    def await_redundancy(self) -> None:
        wait("the redundancy has not returned", lambda: not any(map(self.causes, NAMES)))
        say("the pair would survive any single fault")


def wait(failure: str, condition: Callable[[], Any]) -> None:
    end = clock() + PATIENCE_S
    while not condition():
        if clock() > end:
            raise Failed(f"{failure} within {PATIENCE_S:.0f} s")
        time.sleep(0.2)


def run(stack: contextlib.ExitStack) -> None:
    directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="actord-")))
    port = free_port()

    def start_broker() -> subprocess.Popen[bytes]:
        broker, log = serve([find("mosquitto"), "-p", str(port)], "mosquitto", directory, stack)
        await_server(lambda: answers(port), broker, log, "mosquitto")
        return broker

    broker = start_broker()
    say(f"{' and '.join(NAMES)} start on UDP, with the witness mqtt://127.0.0.1:{port}; they vote after 5 s")
    pair = Pair(f"mqtt://127.0.0.1:{port}", directory, stack)
    wait("the service has not started", pair.starts)
    leader = pair.starts()[-1]
    say(f"the service runs on {leader}")

    broker.kill()
    say("the broker is killed")
    pair.watch(leader)
    start_broker()
    say("the broker is back")
    pair.await_redundancy()

    pair.cable.is_cut = True
    say("the agents are cut off from each other; without voting, both would lead")
    pair.watch(leader)
    pair.cable.is_cut = False
    say("they are connected again")
    pair.await_redundancy()

    killed = clock()
    pair.agents[leader].kill()
    say(f"the agent of {leader} is killed", killed)
    wait("the service has not moved", lambda: pair.starts()[-1] != leader)
    say(f"the service runs on {pair.starts()[-1]}, {clock() - killed:.1f} s later, and was never on both")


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
