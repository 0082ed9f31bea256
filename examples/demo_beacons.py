#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Membership and a job. Three agents, the C program examples/member and two hosts of a job share a private mosquitto.
One agent is killed, one is frozen, the broker is restarted, and the job's host is killed. The demo fails if the event
topic reports anything unexpected, the program a false leave, or if the job stops without a cause or runs twice."""

import contextlib
import json
import pathlib
import queue
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable

sys.dont_write_bytecode = True

from demo import ACTORD, NAMES, Failed, announce, answers, await_server, clock, find, free_port, say, serve

ACTORCTL = ACTORD.with_name("actorctl")
PROGRAM = ACTORD.parent / "examples/member/member"
BEACONS, EVENTS = "actor/default", "actor/default/event"
OBSERVER = NAMES[0]  # the agent that runs throughout, and decodes the beacons
CYCLE_S, GAP_S = 4.0, 0.75
TIMEOUT_S = 60.0
QUIET_S = 15.0  # how long the topic is watched after the broker's restart
JOB_HOSTS = ("east", "west")
LEASE_S = 5.0
JOB = "echo started; exec sleep 1000"

Handler = Callable[[str], None]


class Site:
    """The processes. Threads queue their lines, which are handled while the main thread waits."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="actord-")))
        self.stack, self.port = stack, free_port()
        self.url = f"mqtt://127.0.0.1:{self.port}"
        self.lines: queue.Queue[tuple[Handler, str]] = queue.Queue()
        self.processes: dict[str, subprocess.Popen] = {}
        self.expected: set[tuple[str, str]] = set()
        self.event_ids: set[str] = set()
        self.holders: set[str] = set()
        self.absent: set[str] = set()
        self.is_subscribed = False
        self.job_host: str | None = None

    def start(self, name: str, handler: Handler, *command: object, last_line: str = "") -> None:
        """The handler gets `last_line`, if there is one, when the process and all its descendants have ended."""
        process = self.processes[name] = subprocess.Popen(
            list(map(str, command)), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)

        def read() -> None:
            for line in process.stdout or ():
                self.lines.put((handler, line.decode(errors="replace").strip()))
            if last_line:
                self.lines.put((handler, last_line))

        threading.Thread(target=read, daemon=True).start()

    def stop(self, name: str, number: int) -> None:
        process = self.processes.pop(name)
        process.send_signal(number)
        process.wait()

    def start_broker(self) -> None:
        config = self.directory / "mosquitto.conf"
        config.write_text(f"listener {self.port} 127.0.0.1\nallow_anonymous true\n")
        broker, log = serve([find("mosquitto"), "-c", config], "mosquitto", self.directory, self.stack)
        self.processes["broker"] = broker
        await_server(lambda: answers(self.port), broker, log, "mosquitto")
        # The broker's retained version is the first message, and shows that the subscriptions are in force.
        options = f"-h 127.0.0.1 -p {self.port} -t {BEACONS} -t {EVENTS} -t $SYS/broker/version -F %t:%x"
        self.is_subscribed = False
        self.start("subscriber", self.on_message, find("mosquitto_sub"), *options.split())
        self.wait("the subscription", lambda: self.is_subscribed)

    def start_agent(self, name: str) -> None:
        state = self.directory / name
        state.mkdir(exist_ok=True)
        config = state / "actord.conf"
        config.write_text(f'transport = "{self.url}"\nlog = error\ngroup default {{ cycle = {CYCLE_S} gap = {GAP_S} }}')
        command = [ACTORD, "--config", config, "--name", name, "--listen", state / "socket"]
        if name == OBSERVER:
            command.append("--events")
        self.start(name, self.on_agent, "env", f"STATE_DIRECTORY={state}", *command)

    def start_line(self, name: str) -> None:
        options = f"-t {self.url} -g job -n {name} --lease {LEASE_S} --log error"
        command = [ACTORD, *options.split(), "--", "sh", "-c", JOB]
        self.start(name, lambda line: self.on_job(name, line), *command, last_line="stopped")

    def on_job(self, name: str, line: str) -> None:
        if line not in ("started", "stopped"):
            say(f"log      {line}")
            return
        say(f"job      {line} on {name}")
        if line == "started" and self.job_host is not None:
            raise Failed(f"the job was to stay on {self.job_host}")
        self.job_host = name if line == "started" else None

    def on_message(self, line: str) -> None:
        topic, _, payload = line.partition(":")
        self.is_subscribed = True
        if topic == BEACONS:
            self.show_beacon(payload)
        elif topic == EVENTS:
            self.show_event(json.loads(bytes.fromhex(payload)))

    def show_beacon(self, packet: str) -> None:
        command = [str(ACTORCTL), "--socket", str(self.directory / OBSERVER / "socket"), "decode", packet]
        message = json.loads(subprocess.run(command, capture_output=True, check=False).stdout or "{}")
        if message.get("t") == "ping":
            say(f"beacon   from {message['node']}, {len(packet) // 2} bytes, history: {' '.join(message['history'])}")

    def show_event(self, event: dict[str, str]) -> None:
        if event["event"] not in ("join", "leave"):
            return
        # Like any subscriber, drop an event that another agent has repeated.
        if event["id"] in self.event_ids:
            return
        self.event_ids.add(event["id"])
        say(f"topic    {event['event']} {event['member']} ({event['reason']})")
        if (event["event"], event["member"]) not in self.expected:
            raise Failed(f"this event was not expected: {json.dumps(event)}")
        self.expected.remove((event["event"], event["member"]))

    def on_agent(self, line: str) -> None:
        if not line.startswith("{"):
            say(f"log      {line}")
            return
        event = json.loads(line)
        if event["event"] == "slot":
            say(f"turn     {event['leader']}")
            self.holders.add(event["leader"])

    def on_program(self, line: str) -> None:
        if line.startswith(("join:", "leave:")):
            say(f"program  {line}")
        if line.startswith("leave:") and line.split()[1] not in self.absent:
            raise Failed(f"the program has reported a running member: {line}")

    def wait(self, what: str, is_done: Callable[[], object]) -> None:
        deadline = clock() + TIMEOUT_S
        while not is_done():
            if clock() > deadline:
                raise Failed(f"not within {TIMEOUT_S:.0f} s: {what}")
            try:
                handler, line = self.lines.get(timeout=0.1)
            except queue.Empty:
                self.check_processes()
            else:
                handler(line)

    def check_processes(self) -> None:
        for name, process in self.processes.items():
            if process.poll() is not None:
                raise Failed(f"{name} has exited with status {process.returncode}")

    def await_turn(self) -> None:
        self.holders.clear()
        self.wait("the next turn", lambda: self.holders)

    def expect(self, event: str, *names: str) -> None:
        """Waits for that event about each name, and then for the next turn."""
        self.expected = {(event, name) for name in names}
        self.wait(f"the {event} of {', '.join(names)}", lambda: not self.expected)
        self.await_turn()


def run(site: Site) -> None:
    _, frozen, killed = NAMES
    announce(f"Three agents start on a private mosquitto. Expect their joins on the topic {EVENTS}.")
    site.start_broker()
    for name in NAMES:
        site.start_agent(name)
    site.expect("join", *NAMES)

    announce("The C program joins as delta. Expect one beacon a turn, which lists the latest senders.")
    site.start("delta", site.on_program, PROGRAM, "delta", site.url)
    site.expect("join", "delta")

    announce(f"{' and '.join(JOB_HOSTS)} run `actord --lease {LEASE_S:g} ... -- JOB`. Expect the job on one.")
    for name in JOB_HOSTS:
        site.start_line(name)
    site.wait("the job", lambda: site.job_host)
    site.wait("turns of three members", lambda: len(site.holders) >= 3)

    announce(f"{killed} is killed. Expect its leave at once, because its connection closes.")
    site.absent.add(killed)
    site.stop(killed, signal.SIGKILL)
    site.expect("leave", killed)

    announce(f"{frozen} is frozen. Expect its leave after some seconds of silence, while the turns go on.")
    site.absent.add(frozen)
    site.processes[frozen].send_signal(signal.SIGSTOP)
    site.expect("leave", frozen)

    announce(f"{frozen} resumes. Expect its join.")
    site.processes[frozen].send_signal(signal.SIGCONT)
    site.expect("join", frozen)
    site.absent.remove(frozen)

    announce("The broker restarts. Expect no event on the topic, and none in the program. The job runs on.")
    site.stop("broker", signal.SIGTERM)
    site.stop("subscriber", signal.SIGKILL)
    site.start_broker()
    restarted = clock()
    site.wait("the end of a lease", lambda: clock() > restarted + LEASE_S)

    first = str(site.job_host)
    announce(f"{first}, which has kept the job, is killed. Expect the job on the other host when the lease has ended.")
    site.stop(first, signal.SIGKILL)
    site.wait("the job on the other host", lambda: site.job_host not in (None, first))
    site.wait("the end of the observation", lambda: clock() > restarted + QUIET_S)
    announce("That is all. doc/how-it-works.md explains the beacons, and `./demo service` shows a failover.")


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        with contextlib.ExitStack() as stack:
            run(Site(stack))
    except Failed as why:
        say(f"the demo has failed: {why}")
        return 1
    except KeyboardInterrupt:
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
