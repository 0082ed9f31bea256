# SPDX-License-Identifier: MIT
"""`actord --restart ... -- COMMAND` with a phone, at the default times."""

import itertools
import os
import random
import re
import shutil
import signal
import subprocess
import sys

import manual
from cases import case
from clock import Skip, check, now, require_virtual_clock, wait_until
from ctl import ask, ctl
from one_line import START, Job
from processes import free_port
from typed_host import TypedHost, broker_places
from webhook_server import Handler, Webhook
from world import DEFAULTS, World

HOURS = int(os.environ.get("HOURS", "1"))

# While the file $2 exists, the command ends with the status 7, $3 seconds after its start.
FRAGILE = """exec 9>>"$1"
flock --nonblock 9 || echo 'worker: twice' >&2
echo "worker: started $$" >&2
[ -e "$2" ] || exec sleep 1000000
sleep "$3"; exit 7"""

# Responds to probes on PORT until the file `hang` exists, and needs a second to stop.
SERVER = """import os, signal, socket, sys, time
def log(word):
    print("poller:", word, file=sys.stderr, flush=True)
def stop(*_):
    time.sleep(1)
    log("stopped")
    sys.exit()
signal.signal(signal.SIGTERM, stop)
server = socket.create_server(("127.0.0.1", PORT))
log("started")
while True:
    with server.accept()[0] as client:
        client.recv(4096)
        if os.path.exists("hang"):
            time.sleep(100000)
        client.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n")
    log("probed")
"""


class SlowHandler(Handler):
    def end_headers(self):
        wait_until(now() + 20)
        super().end_headers()


class Site:
    """Lines with the manual's options for a phone."""

    def __init__(self, world, names, *options, delay=0, command=None, keeps_state=False):
        require_virtual_clock()
        self.world, self.job, self.phone, self.keeps_state = world, Job(world), Webhook(world), keeps_state
        self.broken = world.dir / f"{self.job.group}.broken"
        self.command = command or ["sh", "-c", FRAGILE, "worker", self.job.lock, self.broken, delay]
        self.options = "--restart", "--on", f"alert,incident={self.phone.url}", *options
        self.lines = {}
        for name in names:
            self.start(name)

    def start(self, name):
        state = self.world.dir / f"{self.job.group}.{name}"
        state.mkdir(exist_ok=True)
        prefix = ["env", f"STATE_DIRECTORY={state}"] if self.keeps_state else []
        self.lines[name] = self.job.line(self.command, "--name", name, *self.options, prefix=prefix)

    def stop(self, name):
        self.lines[name].terminate()
        self.lines[name].expect(0, START)

    def crash(self):
        for line in self.lines.values():
            line.signal(signal.SIGKILL, "command")
        return now()

    def deploy_badly(self):
        self.broken.touch()
        return self.crash()

    def texts(self):
        return [body["text"].removeprefix(f"{self.job.group}: ") for body in list(self.phone.taken)]

    def await_text(self, number, seconds):
        """Returns the message with that number, from 1 on, which must be the last."""
        end = now() + seconds
        while len(self.texts()) < number and now() < end:
            wait_until(now() + 1)
        check(len(self.texts()) == number, f"not {number} messages within {seconds} s: {self.texts()}")
        return self.texts()[-1]

    def expect_quiet(self, seconds, count=0):
        wait_until(now() + seconds)
        self.job.check_alone()
        check(len(self.texts()) == count, self.texts())


def play_outage(site, within=45):
    site.expect_quiet(120)
    for line in site.lines.values():
        check(not line.said("error|actorctl:|warning(?!.*no-standby)"), line.log)
    site.deploy_badly()
    hosts = list(site.lines)
    text = site.await_text(1, within)
    check(text in [f"the command keeps failing, last with exit status 7 on {name}." for name in hosts], text)
    for _ in range(25):
        site.expect_quiet(11, 1)
        check(all(ctl(line, "check").returncode in (1, 2) for line in site.lines.values()), "the verdict is ok")

    site.broken.unlink()
    text = site.await_text(2, 180)
    check([text] == [f"the command works again, on {name}." for name in hosts if site.lines[name].is_running()], text)
    site.expect_quiet(200, 2)
    for line in site.lines.values():
        check(line.said("error: the command has ended with exit status 7 -> restarting"), line.log)
        check(not line.said("frozen|stopped or reconfigured"), line.log)
        check(len(hosts) == 1 or ctl(line, "check").returncode == 0, ctl(line, "check"))


@case(seconds=800, timing=DEFAULTS, slack=0.02)
def line_reports_a_bad_deployment_once(world: World) -> None:
    """A command that fails at once on two hosts gives one message, and its repair another, without a reload."""
    play_outage(Site(world, "ab"))


@case(seconds=800, timing=DEFAULTS, slack=0.02)
def line_reports_once_to_a_slow_server(world: World) -> None:
    """So does one that fails after 3 s on three hosts, although the role moves during the delivery."""
    site = Site(world, "abc", delay=3)
    site.phone.RequestHandlerClass = SlowHandler
    play_outage(site)


@case(seconds=800, timing=DEFAULTS, slack=0.02)
def line_alone_reports_a_bad_deployment(world: World) -> None:
    """So does a single host."""
    play_outage(Site(world, "a"))


@case(seconds=30, timing=DEFAULTS)
def line_of_the_manual_for_a_phone(world: World) -> None:
    """The line of doc/election.md sends the first message that the page shows."""
    world.start_broker()
    phone, host = Webhook(world), TypedHost(world, "b", broker_places(world.broker.port))
    subprocess.run(["install", "/dev/stdin", host.dir / "poller"], input=b"#!/bin/sh\nexit 7\n", check=True)
    host.start("exec " + manual.block("election-phone").replace("https://ntfy.sh", phone.origin))
    (body,) = world.wait("a message", 60, lambda: phone.taken)
    expected = r"poller: the command keeps failing, last with exit status 7 on \S+@poller\."
    check(re.fullmatch(expected, body["text"]), body)


class WatchedPoller:
    """A host with the manual's line for a phone, whose command is the manual's wrapper around SERVER."""

    def __init__(self, world: World, name: str, phone: Webhook) -> None:
        port = free_port()
        places = {**broker_places(world.broker.port), "https://ntfy.sh": phone.origin, ":8000": f":{port}"}
        host = TypedHost(world, name, places)
        self.hang = host.dir / "hang"
        scripts = {"poller": f"#!{sys.executable}\nPORT = {port}\n{SERVER}",
                   "watch-poller": host.adapt(manual.block("election-wrapper"))}
        for file, text in scripts.items():
            subprocess.run(["install", "/dev/stdin", host.dir / file], input=text.encode(), check=True)
        line = manual.block("election-phone").replace("-- ./poller", f"--name {name} -- ./watch-poller")
        self.line = host.start(f"exec {line}")

    def count(self, word: str) -> int:
        return list(self.line.log).count(f"poller: {word}")


@case(seconds=300, timing=DEFAULTS, slack=0.02)
def line_with_the_wrapper_for_a_hanging_command(world: World) -> None:
    """The wrapper of doc/election.md leaves a sound program alone, moves one that hangs, and lets the phone ring."""
    require_virtual_clock()
    if shutil.which("curl") is None:
        raise Skip("curl is not installed")
    world.start_broker()
    phone = Webhook(world)
    hosts = [WatchedPoller(world, name, phone) for name in "ab"]
    (first,) = world.wait("a start", 40, lambda: [host for host in hosts if host.count("started")])
    (second,) = set(hosts) - {first}
    wait_until(now() + 60)
    check(first.count("probed") >= 5 and (first.count("started"), second.count("started")) == (1, 0), first.line.log)

    first.hang.touch()
    world.wait("the move", 20, lambda: second.count("started"))
    check(first.line.said("the command has ended with signal 9"), first.line.log)
    wait_until(now() + 60)
    check(not phone.taken, f"one hang has sent {phone.taken}")

    second.hang.touch()
    (body,) = world.wait("a message", 120, lambda: phone.taken)
    check(re.fullmatch(r"poller: the command keeps failing, last with signal 9 on [ab]\.", body["text"]), body)

    for host in hosts:
        host.hang.unlink()
    world.wait("the all-clear", 180, lambda: phone.taken[1:])
    check("works again" in phone.taken[1]["text"], phone.taken)
    for host in hosts:
        host.line.terminate()
        check(host.line.wait(START) == 0, host.line.log)
    check(any(host.count("stopped") for host in hosts), "the wrapper has taken the program's grace")


@case(seconds=150, timing=DEFAULTS, slack=0.02)
def line_pauses_longer_and_longer(world: World) -> None:
    """The pauses are 2, 4, 8 and 16 s, also after the status 0. Each start gets the same signals and descriptors."""
    script = 'echo "worker: started" >&2; echo $(grep ^Sig[BI] /proc/self/status; ls /proc/self/fd); sleep $(cat "$0")'
    duration = world.dir / "duration"
    duration.write_text("0")
    job = Job(world)
    line = job.line(["sh", "-c", script, duration], "--restart")
    world.wait("six starts", 70, lambda: len(job.starts()) == 6)
    wait_until(now() + 1)
    duration.write_text("12")
    world.wait("a start after a long run", 40, lambda: len(job.starts()) == 8)
    pauses = [round(later - earlier) for earlier, later in itertools.pairwise(line.times("started"))]
    check(pauses == [2, 4, 8, 16, 16, 16, 12 + 2], pauses)
    check(len(set(line.output.read_text().splitlines())) == 1, line.output.read_text())
    check(line.said("notice: the command has ended with exit status 0") and not line.said("error"), line.log)

    wait_until(now() + 13)  # into the next pause
    line.terminate()
    line.expect(0, 0.5)


@case(seconds=200, timing=DEFAULTS, slack=0.02)
def line_reports_a_missing_program(world: World) -> None:
    """The lines stay, and run the program once it is there. With a state directory, they may all restart before."""
    program = world.dir / "program"
    site = Site(world, "ab", command=[program], keeps_state=True)
    check("keeps failing, last with exit status 127" in site.await_text(1, 60), site.texts())
    check(all(line.said("error: cannot run .*No such file") for line in site.lines.values()), "no error at the start")
    wait_until(now() + 5)
    for name in "ab":
        site.stop(name)
    subprocess.run(["install", "/dev/stdin", program], input=b"#!/bin/sh\nexec sleep 100000\n", check=True)
    for name in "ab":
        site.start(name)
    check("works again" in site.await_text(2, 120), site.texts())


@case(seconds=4500, timing=DEFAULTS, slack=0.05)
def line_limits_messages_about_relapses(world: World) -> None:
    """Of seven relapses within an hour, the phone learns of three, and of the last recovery when the hour is over."""
    site = Site(world, "ab")
    site.expect_quiet(60)
    for _ in range(7):
        site.deploy_badly()
        wait_until(now() + 90)
        site.broken.unlink()
        wait_until(now() + 410)
    check([text.split()[2] for text in site.texts()] == ["keeps", "works"] * 2 + ["keeps"], site.texts())
    check("works again" in site.await_text(6, 400), site.texts())


@case(seconds=600, timing=DEFAULTS, slack=0.05)
def line_phone_gets_only_what_matters(world: World) -> None:
    """A crash and a rolling restart send nothing. A test does, and so does a line that stays away."""
    site = Site(world, "ab")
    site.expect_quiet(120)
    site.job.await_start(2, site.crash())
    site.expect_quiet(120)
    for name in "ab":
        site.stop(name)
        site.start(name)
        site.expect_quiet(30)
    check(any(entry["cause"] == "service-failed" for entry in ask(site.lines["a"], "history")), "no history")

    check(ctl(site.lines["a"], "notify", "--test").returncode == 0, "the test has failed")
    check(len(site.texts()) == 2 and all(text.startswith("Test from a") for text in site.texts()), site.texts())
    site.stop("b")
    check("1 of 2 is missing" in site.await_text(3, 180), site.texts())
    site.stop("a")
    site.expect_quiet(10, 3)


@case(seconds=600, timing=DEFAULTS, slack=0.05)
def line_alerts_recall_a_failing_command(world: World) -> None:
    """A host's return is no all-clear while the command keeps failing. After the repair, alerts omit the command."""
    site, recall = Site(world, "ab"), "The command was last reported as failing."
    site.expect_quiet(60)
    site.deploy_badly()
    check("keeps failing" in site.await_text(1, 45), site.texts())
    site.stop("a")
    check(site.await_text(2, 180).startswith(f"1 of 2 is missing. {recall}"), site.texts())
    site.start("a")  # it has no state directory, and so learns the history from b
    check(site.await_text(3, 500).startswith(f"all 2 are there. {recall}"), site.texts())

    site.broken.unlink()
    check("works again" in site.await_text(4, 180), site.texts())
    site.stop("b")
    check(site.await_text(5, 400).startswith("1 of 2 is missing. New"), site.texts())


@case(seconds=150, timing=DEFAULTS, slack=0.05)
def line_alarm_says_whether_the_command_runs(world: World) -> None:
    """Without the broker, a standby says that it does not run the command, and a leader does once its lease is over."""
    short, long = Site(world, "a"), Site(world, "b", "--lease", "23", "--alert-wait", "3")
    long.job.await_start(30)
    long.start("c")
    long.expect_quiet(60)
    world.broker.kill()
    long.await_text(2, 12)
    leader, standby = sorted(long.texts())
    check(long.lines["b"].is_running() and "command" not in leader, leader)
    check(standby.endswith(". c does not run the command meanwhile."), standby)
    check(short.await_text(1, 90).endswith(". a does not run the command meanwhile."), short.texts())


@case(seconds=120, timing=DEFAULTS, slack=0.05)
def line_says_after_an_alarm_where_the_command_runs(world: World) -> None:
    """The next message names the command's host, but no leader that only watches. Later messages name none."""
    options, sick = ("--alert-wait", "3", "--alert-interval", "40"), world.dir / "sick"
    sound, idle = Site(world, "a", *options), Site(world, "b", *options, "--health", f"test ! -e {sick}")
    cut_off = Site(world, "c", *options)
    idle.job.await_start(30)
    watcher = world.node("w", groups=(idle.job.group,))
    sound.expect_quiet(15)
    cut_off.phone.status = 503
    world.broker.kill()
    sick.touch()
    for site in sound, idle:
        site.await_text(1, 30)
    world.wait("the refused alarm", 10, lambda: cut_off.phone.refused)
    world.broker.start()
    check(sound.await_text(2, 60) == "nobody is missing. The command runs on a.", sound.texts())
    check("command" not in idle.await_text(2, 60), idle.texts())
    check(world.events("steady", node=watcher), "the watcher does not lead")
    cut_off.phone.status = 200
    check(cut_off.await_text(1, 120).endswith(" s. The command runs on c."), cut_off.texts())

    guest = world.node("g", groups=(sound.job.group,))
    sound.expect_quiet(10, 2)
    guest.kill()
    check("command" not in sound.await_text(3, 90), sound.texts())


@case(seconds=20, timing=DEFAULTS)
def line_test_fails_for_a_url_without_scheme(world: World) -> None:
    """The shell would end the manual's URL at its &, and report success. The log names only the host."""
    job = Job(world)
    line = job.start("--restart", "--on", "alert,incident=127.0.0.1/SECRET?tpl=1&m={{.text}}")
    job.await_start()
    done = ctl(line, "notify", "--test")
    check(done.returncode == 1 and (done.stdout + done.stderr).count("https:// is missing") == 2, done)
    check(line.said("hook on alert: 127.0.0.1: ") and not line.said("SECRET"), line.log)


@case(seconds=100, timing=DEFAULTS, slack=0.05)
def line_alarm_of_a_voter_omits_the_command(world: World) -> None:
    """A voter's alarm about the broker does not say that it is idle, because a majority may elect it meanwhile."""
    site = Site(world, "abc", "--alert-wait", "3", *(word for name in "abc" for word in ("--voters", name)))
    site.job.await_start(30)
    site.expect_quiet(60)
    world.broker.kill()
    site.await_text(2, 30)  # only two agents send this alarm
    check(not any("command" in text for text in site.texts()), site.texts())


@case(seconds=3600 * HOURS, timing=DEFAULTS, cpu_limit=120 * HOURS, slack=0.05)
def line_phone_is_quiet_through_restarts(world: World) -> None:
    """For HOURS hours, a line or the broker is away for under 20 s every ten minutes, and no message comes."""
    site, dice = Site(world, "ab", *os.environ.get("LINE_OPTIONS", "").split()), random.Random(1)
    site.expect_quiet(120)
    for number in range(6 * HOURS):
        name = ("a", None, "b", None, None, "a", "b")[number % 7]
        away = (19, 1, dice.uniform(0, 19))[number % 3]
        if name is None:
            world.broker.kill()
            wait_until(now() + away)
            world.broker.start()
        else:
            site.stop(name)
            wait_until(now() + away)
            site.start(name)
        site.expect_quiet(600 - away)
        check(any(line.is_running() for line in site.lines.values()), "the command has not returned")
