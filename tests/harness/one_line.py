# SPDX-License-Identifier: MIT
"""Copies of `actord ... -- COMMAND`, and a command that notices whether it runs twice."""

import contextlib
import os
import pathlib
import pty
import re
import signal
import uuid

from clock import check, now, wait_until
from ctl import ctl, require_ctl
from processes import ACTORD, Node

START = 15  # seconds until the first node of a group leads, at the default times

# Every process of the command holds the lock, so a successor that gets it knows that all of them are dead.
# Its arguments are the lock file, and the seconds that it needs to stop.
WORKER = """exec 9>>"$1"
flock --nonblock 9 || echo 'worker: twice' >&2
trap 'trap "" TERM; echo "worker: stopping" >&2; sleep "$2"; echo "worker: done" >&2; exit 0' TERM
echo "worker: started $$" >&2
while :; do sleep 1000 & wait; done"""

# The same, with a descendant that ignores SIGTERM in a session of its own.
STUBBORN = WORKER.replace("\ntrap", "\nsetsid sh -c 'trap \"\" TERM; exec sleep 100000' &\ntrap", 1)


class Terminal:
    """A pseudo-terminal. A line that is started with `prefix` has it as its controlling terminal."""

    def __init__(self, world):
        ours, theirs = pty.openpty()
        self.prefix = ["sh", "-c", 'exec "$@" <"$0"', os.ttyname(theirs)]
        self.window = world.stack.enter_context(os.fdopen(ours, "wb"))
        world.stack.callback(os.close, theirs)

    def close(self):
        self.window.close()


class Line(Node):
    """One actord. Its working directory, which is also its XDG_RUNTIME_DIR and TMPDIR, is empty."""

    def __init__(self, world, words, prefix=(), program=ACTORD, **how):
        require_ctl()
        self.world, self.mark, self.stamped = world, f"ACTOR_TEST={uuid.uuid4()}", []
        name = f"line{len(world.nodes)}"
        self.home, self.output = world.dir / name, world.dir / f"{name}.out"
        self.home.mkdir()
        self.home.chmod(0o777)
        variables = [self.mark, f"XDG_RUNTIME_DIR={self.home}", f"TMPDIR={self.home}"]
        command = ["setsid", "env", "--default-signal", "-C", self.home, *variables, *prefix, program, *words]
        with open(self.output, "wb") as output:
            super().__init__(name, list(map(str, command)), self.stamp, stdout=output, **how)
        world.nodes.append(self)
        world.stack.callback(self.remove)

    def stamp(self, node, text):
        self.stamped.append((now(), text))
        self.world.told(node, text)

    def times(self, word):
        return [at for at, text in list(self.stamped) if text.startswith(f"worker: {word}")]

    @property
    def socket(self):
        self.world.wait(f"first line of {self.name}", 5, lambda: self.log)
        return re.search(r"actorctl -s (\S+)", self.log[0])[1]

    def processes(self):
        """The name of each living process, or "command" for those of the command."""
        found = {}
        for folder in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                variables = (folder / "environ").read_bytes().decode(errors="replace").split("\0")
                if self.mark in variables:
                    is_command = any(each.startswith("ACTOR_UNTIL=") for each in variables)
                    found[int(folder.name)] = "command" if is_command else (folder / "comm").read_text().strip()
        return found

    def signal(self, number, *names):
        """Signals the processes of these names, or all, and actord first, as a service manager does."""
        for pid, name in sorted(self.processes().items(), key=lambda item: item[0] != self.process.pid):
            if not names or name in names:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)

    def is_running(self):
        return "command" in self.processes().values()

    def expect(self, status, seconds=5):
        """It exits with that status, and leaves no process and no file."""
        self.may_end = True
        check(self.wait(seconds) == status, f"{self.name}: status {self.process.returncode}: {self.log[-3:]}")
        self.world.wait(f"end of all processes of {self.name}", 2, lambda: not self.processes())
        check(not list(self.home.iterdir()), f"{self.name} has left a file")

    def remove(self):
        super().remove()
        while self.processes():
            self.signal(signal.SIGKILL)


class Job:
    """A group whose lines share one worker."""

    def __init__(self, world, suffix=None):
        if world.broker is None and world.url.startswith("local:") and not world.urls:
            world.start_broker()
        self.world, self.lines = world, []
        # On the real clock, all cases share the host's names.
        self.group = "poller" + (uuid.uuid4().hex[:6] if suffix is None else suffix)
        self.lock = world.dir / f"{self.group}.lock"
        self.lock.touch()
        self.lock.chmod(0o666)

    def line(self, command, *options, url=None, **how):
        words = ["-t", url or self.world.url, "-g", self.group, *options, "--", *command]
        self.lines.append(Line(self.world, words, **how))
        return self.lines[-1]

    def worker(self, stop=0, script=WORKER):
        return ["sh", "-c", script, "worker", self.lock, stop]

    def start(self, *options, stop=0, script=WORKER, **how):
        return self.line(self.worker(stop, script), *options, **how)

    def starts(self, after=0.0):
        found = [(at, line) for line in self.lines for at in line.times("started") if at > after]
        return sorted(found, key=lambda start: start[0])

    def await_start(self, seconds=START, after=0.0):
        """The time and the line of the first start after that time."""
        first = self.world.wait("start of the command", seconds, lambda: self.starts(after))[0]
        self.check_alone()
        return first

    def check_alone(self):
        check(not any(line.times("twice") for line in self.lines), "the command has run twice")

    def pair(self, *options, **how):
        """A leader, and a standby that can take over at once."""
        leader = self.start(*options, **how)
        return leader, self.add_standby(leader, *options, **how)

    def add_standby(self, leader, *options, **how):
        self.await_start()
        standby = self.start(*options, **how)
        self.await_standby(leader)
        wait_until(now() + 5)  # a newcomer does not lead for 3 gaps (L1)
        return standby

    def await_standby(self, leader):
        self.world.wait("a verdict of ok", 30, lambda: ctl(leader, "check").returncode == 0)
