# SPDX-License-Identifier: MIT
"""What actord and actorctl say about a slip on the command line, and in their help."""

import os
import socket
import subprocess

from cases import case
from clock import check
from ctl import ACTORCTL, require_ctl
from processes import ACTORD
from world import World


def line(world: World) -> list[str]:
    """The options of a check that ignores this host's own file."""
    (world.dir / "empty.conf").touch()
    return ["-c", str(world.dir / "empty.conf"), "-t", "mqtt://127.0.0.1:1", "-g", "g", "--check"]


def actorctl(*arguments: str) -> subprocess.CompletedProcess:
    require_ctl()
    return subprocess.run([ACTORCTL, *arguments], stdin=subprocess.DEVNULL, text=True, capture_output=True, check=False)


@case(seconds=1)
def refused_lease_names_its_bounds(world: World) -> None:
    """The bounds are in seconds, and follow the cycle and the gap."""
    for timing, bounds in (((), "3 to 23 s"), (("--cycle", "2", "--gap", "0.25"), "0.5 to 4.5 s")):
        for lease in ("0", "0.4", "30", "soon"):
            done = world.run(*line(world), "--lease", lease, *timing)
            check(done.returncode == 2 and bounds in done.stderr, done)


@case(seconds=1)
def receiver_without_scheme_is_noticed(world: World) -> None:
    """An address that would run as a shell command gets a warning, which omits its secrets. A command gets none."""
    for address in (
        "ntfy.example/SECRET",
        "ntfy.example",
        "localhost/SECRET",
        "ntfy:8080/SECRET?a=b&c=d",
        "192.0.2.1/SECRET",
        "[::1]:80/SECRET",
        "me:SECRET@ntfy.example/topic",
        "https:/ntfy.example/SECRET",
        "https//ntfy.example/SECRET",
        " https://ntfy.example/SECRET",
    ):
        for option in (("--on", f"alert={address}"), ("--health", address)):
            done = world.run(*line(world), *option)
            check(done.returncode == 0 and "warning" in done.stderr and "https://" in done.stderr, done)
            check("SECRET" not in done.stderr, done)

    script = world.dir / "alert.sh"
    script.write_text("#!/bin/sh\n")
    script.chmod(0o755)
    env = {**os.environ, "PATH": f"{world.dir}:{os.environ['PATH']}"}
    for command in ("alert.sh", str(script), "./later.sh", "bin/later", "curl -d @- ntfy.example/a", "cat>a.log", ":"):
        arguments = [ACTORD, *line(world), "--on", f"alert={command}"]
        done = subprocess.run(arguments, env=env, text=True, capture_output=True, check=False)
        check(done.returncode == 0 and not done.stderr, done)


@case(seconds=1)
def receiver_without_event_is_refused(world: World) -> None:
    """The error shows the right form, and omits the address."""
    for address in ("https://ntfy.example/SECRET", "https://ntfy.example/SECRET?tpl=1", "ntfy.example/SECRET?a=b"):
        done = world.run(*line(world), "--on", address)
        check(done.returncode == 2 and "must be EVENT=COMMAND" in done.stderr and "SECRET" not in done.stderr, done)


@case(seconds=1)
def missing_command_is_noticed(world: World) -> None:
    """A bare `--` is refused, because the job would run nowhere."""
    done = world.run(*line(world), "--")
    check(done.returncode == 2 and "--: no command follows" in done.stderr, done)
    for rest in ((), ("--", "true"), ("--name", "--")):
        done = world.run(*line(world), *rest)
        check("no command follows" not in done.stderr, done)


@case(seconds=1)
def taken_port_names_its_setting(world: World) -> None:
    """The error names the option, or the line of the file, that has the port."""
    taken = world.stack.enter_context(socket.create_server(("127.0.0.1", 0)))
    endpoint, file = f"127.0.0.1:{taken.getsockname()[1]}", world.dir / "a.conf"
    file.write_text(f'listen = "{world.dir}/a.sock"\nstatus-listen = "{endpoint}"\n')
    for options, origin in (
        (("--listen", endpoint), "--listen"),
        (("--status-listen", endpoint), "--status-listen"),
        (("-c", str(file)), f"{file}:2: status-listen"),
    ):
        done = world.run("-t", world.url, "-g", "g", *options)
        check(done.returncode == 1 and f"error: {origin} {endpoint}: " in done.stderr, done)


@case(seconds=1)
def refused_word_is_echoed_without_its_password(world: World) -> None:
    """Both programs still name the word."""
    for word, shown in {
        "--password=SECRET": "--password=...",
        "--secret=SECRET@SECRET": "--secret=...",
        "-PSECRET": "-P",
        "password=SECRET": "password=...",
        "mqtt://me:SECRET@broker.example": "mqtt://...@broker.example",
        "mqtt://me:SECRET=@SECRET@broker.example": "mqtt://...",
        "me:SECRET@broker.example": "...@broker.example",
        "--transport:mqtt://me:SECRET@broker.example": "--transport:mqtt://...@broker.example",
    }.items():
        for done in (world.run(word), actorctl(word, "status")):
            check(done.returncode == 2 and shown in done.stderr and "SECRET" not in done.stderr, done)
            check(len(done.stderr.splitlines()) == 1, done)


@case(seconds=1)
def short_help_is_true_for_both_forms(world: World) -> None:
    """It has the defaults with and without a command, and a login."""
    text = world.run("-h").stdout
    for words in ("HOST@GROUP with a command", "without a command: /etc/actord/actord.conf", "--password-file"):
        check(words in text, text)


@case(seconds=1)
def help_of_one_command(world: World) -> None:
    """It has that command's arguments and options, and the common options. Any other word gets the whole help."""
    del world
    text = actorctl("help", "mute").stdout
    check(text.startswith("usage: actorctl [OPTION]... mute [NAME|KEY=VALUE]..."), text)
    check("--for S" in text and "--socket" in text and "--csv" not in text and "handover" not in text, text)
    for arguments in (("help", "mute"), ("mute", "--help"), ("--help", "mute")):
        done = actorctl(*arguments)
        check(done.returncode == 0 and done.stdout == text, done)
    done = actorctl("help", "nonsense")
    check(done.returncode == 0 and done.stdout == actorctl("--help").stdout and "handover" in done.stdout, done)
