# SPDX-License-Identifier: MIT
"""A group that tests give orders to."""

import contextlib
import os
import re
import signal
import subprocess

from clock import check, deadline
from ctl import ACTORCTL, ask, start_agent
from processes import family_of
from site_of_hosts import Site, kill_family, verdict_of

# Logs "HOST ACTION". The file HOST.ACTION makes that action fail, and HOST.ACTION.hangs makes it wait
# and create HOST.ACTION.waits.
AGENT = """#!/bin/sh
[ ! -e "$DIR/$HOST.$1" ] || exit 1
while [ -e "$DIR/$HOST.$1.hangs" ]; do touch "$DIR/$HOST.$1.waits"; sleep 0.1; done
case $1 in
start) touch "$DIR/$HOST.runs"; echo "$HOST start" >>"$DIR/log";;
stop) ! rm "$DIR/$HOST.runs" 2>/dev/null || echo "$HOST stop" >>"$DIR/log";;
monitor) echo >>"$DIR/$HOST.monitors"; [ -e "$DIR/$HOST.runs" ] || exit 7;;
esac
"""
COMMAND = 'trap \'"$0" stop; exit\' TERM; "$0" start; sleep 600 & wait'


def send_all(pids, number):
    for pid in sorted(pids):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Group(Site):
    """Hosts with a key, a state directory and one OCF resource, or with `run` and a command that logs alike."""

    def __init__(self, world, names="ab", *, service="", checks="", options=(), has_key=True, runs=False, builds=()):
        super().__init__(world)
        self.builds = dict(builds)  # the directory of each host that does not run this build
        self.options = (*options, *(self.key("7") if has_key else ()))
        self.service, self.checks, self.runs, self.runners = service, checks, runs, {}
        self.script = self.dir / "resource.d/test/Agent"
        subprocess.run(["install", "-D", "/dev/stdin", self.script], input=AGENT.encode(), check=True)
        (self.dir / "log").touch()
        for name in names:
            self.boot(name)
        self.first = world.wait("the first start", 20, self.log)[0].split()[0]
        self.second = names.replace(self.first, "")[0]
        self.await_ok(names)
        self.expect(f"{self.first} start")

    def boot(self, name, *options):
        file, state = self.dir / f"{name}.conf", self.dir / f"{name}.state"
        state.mkdir(exist_ok=True)
        service = f'ocf disk {{ agent = "test:Agent" interval = 0.5 }}\n{self.service}'
        file.write_text("" if self.runs else f"group g {{ {self.checks} service {{\n{service}\n}} }}\n")
        file.chmod(0o644)
        prefix = ["env", f"HOST={name}", f"DIR={self.dir}", f"OCF_ROOT={self.dir}", f"STATE_DIRECTORY={state}"]
        options = [option.replace("STATE", str(state)) for option in (*self.options, *options)]
        actorctl = self.builds.get(name, ACTORCTL.parent) / "actorctl"
        self.agents[name] = start_agent(
            self.world, name, "-c", str(file), *options, prefix=prefix, program=actorctl.with_name("actord")
        )
        words = ["run", "--", "sh", "-c", COMMAND, str(self.script)] if self.runs else ["serve", "-c", str(file)]
        command = [*prefix, f"RUNTIME_DIRECTORY={state}", str(actorctl), "-s", str(self.agents[name].socket), *words]
        self.runners[name] = self.world.spawn(f"{name}-runner", command)
        self.world.stack.callback(kill_family, self.runners[name])

    def cut_power(self, *names):
        """The resource vanishes without a stop."""
        pids = {pid for name in names for pid in family_of(self.runners[name].process.pid)}
        send_all(pids, signal.SIGSTOP)
        for name in names:
            (self.dir / f"{name}.runs").unlink(missing_ok=True)
            self.agents[name].kill()
            self.runners[name].kill()
        send_all(pids, signal.SIGKILL)

    def command(self, name, *words):
        return [ACTORCTL, "-s", self.agents[name].socket, *words]

    def order(self, name, *words, status=0, says=""):
        done = subprocess.run(
            self.command(name, *words), capture_output=True, text=True, timeout=deadline(25), check=False
        )
        output = done.stdout + done.stderr
        self.world.trace.append(f"actorctl {' '.join(words)} on {name}:\n{output}")
        check(done.returncode == status and re.search(says, output), f"{words} ends with {done.returncode}: {output}")

    def log(self):
        return (self.dir / "log").read_text().splitlines()

    def expect(self, *lines):
        """Does not wait, since a command returns only when its work is done. Clears the log."""
        check(self.log() == list(lines), f"the actions are {self.log()}, not {lines}")
        (self.dir / "log").write_text("")

    def verdict(self, name):
        return ask(self.agents[name], "status")["groups"][0]["verdict"]

    def await_cause(self, name, code, words=""):
        def has_cause():
            return any(c["code"] == code and words in c["sentence"] for c in verdict_of(self.agents[name])["causes"])

        self.world.wait(f"{code} on {name}", 20, has_cause)

    def await_monitors(self, name, count):
        """A standby probes every 2 s, so this also shows that time has passed without an action."""
        file = self.dir / f"{name}.monitors"
        file.write_text("")
        self.world.wait(f"{count} monitors on {name}", 2 * count + 2, lambda: file.stat().st_size >= count)
