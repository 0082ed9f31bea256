# SPDX-License-Identifier: MIT
"""actorctl on an operator's first day: making a key, and finding the right agent."""

import os
import re
import subprocess

from cases import case
from clock import Skip, check, deadline
from ctl import ACTORCTL, NOBODY, await_socket, ctl, require_ctl, start_agent
from processes import ACTORD, Node, copy_program
from world import STEADY, World


def actorctl(*arguments: object, prefix: tuple[str, ...] = (), **variables: str) -> subprocess.CompletedProcess:
    environment = {**os.environ, "ACTORCTL_SOCKET": "", **variables}
    command = [*prefix, ACTORCTL, *arguments]
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=deadline(10), check=False)


@case(seconds=1)
def ctl_keygen(world: World) -> None:
    """Keys differ, the agent accepts them, and the file is private and never overwritten."""
    require_ctl()
    path = world.dir / "group.key"
    check(actorctl("keygen", path).returncode == 0, "keygen fails")
    key, printed = path.read_text(), actorctl("keygen").stdout
    check(re.fullmatch(r"([0-9a-f]{64}\n){2}", key + printed) and key != printed, f"the keys are {key}{printed}")
    check(path.stat().st_mode & 0o777 == 0o600, "others may read the key")
    again = actorctl("keygen", path)
    check(again.returncode == 1 and "File exists" in again.stderr and path.read_text() == key, f"{again}")
    accepted = world.run("--check", "-t", "udp://239.255.77.77", "--key-file", str(path))
    check(accepted.returncode == 0, f"{accepted}")


@case(seconds=11, timing=STEADY)
def ctl_finds_by_group(world: World) -> None:
    """Two agents of one name get a socket each, and -g selects the right one, also after its socket has changed."""
    require_ctl()
    url, runtime = world.start_broker().url, str(world.dir)

    def start(group: str, socket: str) -> Node:
        node = world.node("a", groups=(group,), url=url, prefix=("env", f"XDG_RUNTIME_DIR={runtime}"))
        await_socket(world, world.dir / "actord" / socket)
        return node

    agents = [start("backup", "a.sock"), start("poll", "a@poll.sock")]
    for group in ("backup", "poll"):
        done = actorctl("-g", group, "status", XDG_RUNTIME_DIR=runtime)
        check(done.returncode == 0 and group in done.stdout, f"{done}")
    done = actorctl("-g", "other", "status", XDG_RUNTIME_DIR=runtime)
    check(done.returncode == 3 and "for the group other" in done.stderr, f"{done}")
    log = world.dir / "starts"
    log.touch()
    command = [ACTORCTL, "-g", "poll", "run", "--", "sh", "-c", 'echo >>"$0"; exec sleep 600', log]
    environment = {**os.environ, "ACTORCTL_SOCKET": "", "XDG_RUNTIME_DIR": runtime}
    runner = subprocess.Popen(command, env=environment, stderr=subprocess.DEVNULL)
    world.stack.callback(runner.wait)
    world.stack.callback(runner.kill)
    world.wait("start of the command", 10, log.read_text)
    for agent in reversed(agents):
        agent.terminate()
        agent.wait(5)
    starts = log.read_text()
    start("poll", "a.sock")
    world.wait("start under the agent's new socket", 10, lambda: log.read_text() != starts)


@case(seconds=2)
def ctl_finds_the_service(world: World) -> None:
    """After a login actorctl uses /run/actord, unless the user runs agents too. /run is the case's own."""
    require_ctl()
    if os.geteuid() != 0:
        raise Skip("/run is replaced by root")
    run, login = world.dir / "run", world.dir / "login"
    (run / "actord").mkdir(parents=True)
    login.mkdir()
    (run / "actord" / "dead.sock").touch()
    world.node("a", "--listen", str(run / "actord" / "a.sock"), url=world.start_broker().url)
    await_socket(world, run / "actord" / "a.sock")
    prefix = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /run && exec "$@"', str(run))
    done = actorctl("status", prefix=prefix, XDG_RUNTIME_DIR=str(login))
    check(done.returncode == 0, f"{done}")
    (login / "actord").mkdir()
    done = actorctl("status", prefix=prefix, XDG_RUNTIME_DIR=str(login))
    check(done.returncode == 3 and str(login) in done.stderr, f"{done}")


@case(seconds=5, long_lease=True)
def empty_runtime_directory_counts_as_unset(world: World) -> None:
    """A user's agent, actorctl and `actorctl serve` then use /run, which is the case's own."""
    require_ctl()
    if os.geteuid() != 0:
        raise Skip("/run is replaced by root")
    world.dir.chmod(0o755)
    run, config = world.dir / "run", world.dir / "a.conf"
    for name in "actord", "actord-serve":
        (run / name).mkdir(parents=True)
        os.chown(run / name, NOBODY, NOBODY)
    config.write_text('group g { service { exec = { "sleep", "1000" } } }\n')
    actord, client = (copy_program(program, world.dir / program.name) for program in (ACTORD, ACTORCTL))
    prefix = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /run && exec "$@"', str(run),
              "setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups",
              "env", "XDG_RUNTIME_DIR=", "RUNTIME_DIRECTORY=", "ACTORCTL_SOCKET="]

    world.spawn("a", [*prefix, actord, "-c", str(config), "--name", "a", "-t", "local:"])
    await_socket(world, run / "actord/a.sock")
    server = world.spawn("server", [*prefix, client, "serve", "--config", str(config)])
    world.wait("the service's lock", 10, lambda: list(run.glob("actord-serve/g.*.lock")))
    server.terminate()
    server.wait(10)


@case(seconds=3, long_lease=True)
def ctl_takes_times_with_units(world: World) -> None:
    """`set` takes times as the configuration file does, and `help` is a command."""
    node = start_agent(world, "a")
    world.await_event("tag", 10)
    done = ctl(node, "set", "cycle=1m30s", "gap=500ms")
    check(done.returncode == 0, done)
    world.wait("the new times", 5,
               lambda: any((one["cycle"], one["gap"]) == (90, 0.5) for one in world.events("setup")))
    done = ctl(node, "set", "cycle=soon")
    check(done.returncode == 2 and "a time such as" in done.stderr, done)
    done = ctl(node, "help")
    check(done.returncode == 0 and done.stdout == ctl(node, "--help").stdout, done)
