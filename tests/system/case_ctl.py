# SPDX-License-Identifier: MIT
"""actorctl: what it shows, changes and says."""
import itertools
import json
import os
import pty
import re
import signal
import subprocess
from typing import Callable

import cbor
from cases import case
from clock import check, deadline, now
from ctl import ACTORCTL, ask, await_socket, ctl, require_ctl, start_agent
from processes import ROOT, Node
from world import World


def on_terminal(*command: str) -> list[str]:
    """The lines that a command prints there."""
    ours, its = pty.openpty()
    with subprocess.Popen(command, stdin=its, stdout=its, stderr=its):
        os.close(its)
        text = b""
        try:
            while more := os.read(ours, 4096):
                text += more
        except OSError:
            pass  # so ends a terminal
    os.close(ours)
    return text.decode().splitlines()


def await_status(world: World, node: Node, what: str, holds: Callable[[dict], bool]) -> dict:
    """Until the group is so."""
    return world.wait(what, 10, lambda: next(
        (group for group in [ask(node, "-g", "g", "status")] if holds(group)), None))


@case(seconds=3, long_lease=True)
def looks_inside(world: World) -> None:
    """Why a node leads, in sentences; what it has taken in; and what a packet says."""
    node = start_agent(world, "a")
    world.await_turns(2)
    reasons = ask(node, "why")["because"]
    check(reasons and all(reason["sentence"] and reason["time"] for reason in reasons), reasons)
    check(len(ctl(node, "why").stdout.splitlines()) >= len(reasons) - 1, "there is a line for each")
    record = [json.loads(line) for line in ctl(node, "record").stdout.splitlines()]
    check(record[0]["node"] == "a" and len(record) == record[0]["steps"] + 1, record[0])
    packet = cbor.encode({"t": "ping", "value": 1, "history": ["a", "b"]}).hex()
    check(ask(node, "decode", packet)["history"] == ["a", "b"], "it is another message")
    done = ctl(node, "decode", "zz")
    check(done.returncode == 1 and "hexadecimal" in done.stderr, done.stderr)


@case(seconds=3, long_lease=True)
def starts_disabled(world: World) -> None:
    """An agent that starts disabled leads nothing until it is enabled."""
    node = start_agent(world, "a", "--disabled")
    world.await_event("link-up", 5)
    world.wait("time for a turn", 5, lambda: now() > node.started_at + 3 * world.timing.cycle)
    check(not world.events("tag"), "it leads")
    ctl(node, "enable")
    world.await_event("tag", 10)


@case(seconds=10, long_lease=True)
def ctl_shows(world: World) -> None:
    """status and members: a table on a terminal, else fields with tabs, or JSON; the first of two nodes."""
    first, second = start_agent(world, "a"), start_agent(world, "b", "--tag", "rack=7")
    group = await_status(world, first, "index", lambda group: group["total"] == 2 and group["steady"])

    def settled_fields() -> list[str]:
        """The index lapses when a stalled node drops its turn."""
        found = ctl(first, "status").stdout.rstrip("\n").split("\t")
        return found if found[5:6] != ["-"] else []

    fields = world.wait("status with an index", 10, settled_fields)
    check(fields[:2] == ["g", "a"] and fields[4:] == [group["steady"], f"{group['index']} of 2", "2"],
          f"{fields}; {group}")
    verdict, _, heading, line = on_terminal(ACTORCTL, "--socket", first.socket, "status")
    check(verdict.startswith(f"g: ok: the steady leader is {group['steady']}"), verdict)
    check(heading.split()[:4] == ["GROUP", "STEADY", "LINK", "STATE"] and line[heading.index("NODE"):][:2] == "a "
          and line.split()[:4] == ["g", group["steady"], "up", "ok"], heading + line)
    told = [line.split("\t") for line in ctl(second, "members").stdout.splitlines()]
    check([member[1] for member in told] == ["b", "a"], f"{told}")
    tags = [line.split("\t")[-1] for line in ctl(first, "members").stdout.splitlines()]
    check(tags == ["-", "rack=7"], f"{tags}")
    check(len(ask(first, "status")["groups"]) == 1, "all groups")


@case(seconds=15, long_lease=True)
def ctl_changes(world: World) -> None:
    """Each command that changes something does."""
    first, second = start_agent(world, "a"), start_agent(world, "b")
    await_status(world, first, "index", lambda group: group["total"] == 2)
    for command, holds in (
            ("disable", lambda group: group["role"] == "disabled"),
            ("enable", lambda group: group["enabled"]),
            ("set cycle=1.2 nodes=4", lambda group: group["parameters"]["nodes"] == 4
             and group["parameters"]["cycle"] == 1.2),
            ("value 7", lambda group: group["value"] == 7),
            ("value -3", lambda group: group["value"] == -3),
            ("away 30", bool), ("drain", bool)):
        done = ctl(first, *command.split())
        check(done.returncode == 0 and not done.stdout, f"{command}: {done}")
        await_status(world, first, command, holds)

    def hand_over() -> bool:
        ctl(first, "handover", "b")  # is refused when it does not have the turn
        return any(event["reason"] == "handover" for event in world.events("untag", node=first))

    world.wait("hand-over", 10, hand_over)
    with subprocess.Popen([ACTORCTL, "--socket", second.socket, "watch"], text=True,
                          stdout=subprocess.PIPE) as watch:
        watch.stdout.readline()
        ctl(first, "tell", '{"deploy": 5}')
        told = next(line for line in watch.stdout if " told " in line)
        watch.kill()
    check(re.fullmatch(r'\S+Z g told member="a" data={"deploy":5}\n', told), told)


@case(seconds=15, long_lease=True)
def ctl_maintenance(world: World) -> None:
    """disable --drain: the node leaves the group, whose others share the work anew; enable brings it back."""
    first, second = start_agent(world, "a"), start_agent(world, "b")
    for _ in range(2):
        await_status(world, second, "two members", lambda group: group["total"] == 2)
        check(ctl(first, "disable", "--drain").returncode == 0, "refused")
        first.left_at.append(now())
        alone = await_status(world, second, "one member", lambda group: group["total"] == 1)
        check(alone["members"] == [] and alone["index"] == 1, f"{alone}")
        first.send(signal.SIGHUP)  # new settings do not bring it back
        world.wait("new settings", 3, lambda: first.said("the new settings are in force"))
        away = ask(first, "-g", "g", "status")
        check(away["role"] == "disabled" and away["index"] is None and away["members"] == [], f"{away}")
        refused = ctl(first, "value", "5")
        check(refused.returncode == 1 and "enable it first" in refused.stderr, f"{refused}")
        check(ctl(first, "enable").returncode == 0, "refused")
    await_status(world, first, "its place", lambda group: group["total"] == 2 and group["enabled"])
    check(ctl(first, "disable", "--drain").returncode == 0, "refused")
    for node in (first, second):
        node.terminate()
        check(node.wait(3) == 0, f"{node.name}: {node.process.returncode}")


@case(seconds=5)
def ctl_refused(world: World) -> None:
    """What is wrong is said in words, and by the status."""
    node = start_agent(world, "a", groups=["g", "h"])
    for command, status, why in (
            ("-g g value", 2, "usage: actorctl"), ("-g g value ready", 2, "a string needs quotes"),
            ("enable", 2, "choose one of the groups with -g: g, h"),
            ("-g other status", 1, "is not a member of the group other"),
            ("-g g set gap=9", 1, "at least 3 gap"), ("-g g set colour=9", 1, "unknown parameter"),
            ("-g g handover nobody", 1, "")):
        done = ctl(node, *command.split())
        check(done.returncode == status and why in done.stderr and done.stderr.startswith("actorctl: "),
              f"{command}: {done}")
    node.terminate()
    node.wait(3)
    done = ctl(node, "status")
    check(done.returncode == 3 and "no agent answers" in done.stderr, f"{done}")


@case(seconds=5)
def ctl_finds(world: World) -> None:
    """Without a socket the only one in the runtime directory is taken, else they are named."""
    environment = {**os.environ, "XDG_RUNTIME_DIR": str(world.dir)}
    environment.pop("ACTORCTL_SOCKET", None)
    directory = world.dir / "actord"
    directory.mkdir()

    def status(**more: str) -> subprocess.CompletedProcess:
        return subprocess.run([ACTORCTL, "status"], env={**environment, **more}, text=True,
                              capture_output=True, timeout=deadline(10), check=False)

    check("there is no agent's socket" in status().stderr, f"{status()}")
    first, second = (start_agent(world, name, "--listen", str(directory / f"{name}.sock")) for name in "ab")
    for name in "ab":
        await_socket(world, directory / f"{name}.sock")
    check(re.search(r"choose one .*: ([ab]).sock, (?!\1)[ab].sock", status().stderr), f"{status()}")
    check("\ta\t" in status(ACTORCTL_SOCKET=str(first.socket)).stdout, "not that of the environment")
    second.terminate()
    second.wait(3)
    check("\ta\t" in status().stdout, f"{status()}")


@case(seconds=5, long_lease=True)
def ctl_watch_returns(world: World) -> None:
    """watch goes on when its agent is started anew, and reports the gap."""
    node = start_agent(world, "a")
    with subprocess.Popen([ACTORCTL, "--socket", node.socket, "--json", "watch"], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE) as watch:
        events = (json.loads(line) for line in watch.stdout)
        check(next(events)["event"] == "state", "begins with another event")
        node.kill()
        start_agent(world, "a")
        meanwhile = list(itertools.takewhile(lambda event: event["event"] != "state", events))
        is_running = watch.poll() is None
        watch.kill()
        check(is_running, "no state of the new one")
        gaps = [(event["group"], event["node"]) for event in meanwhile if event["event"] == "lost"]
        check(gaps == [("g", "a")], f"the gaps are {gaps}")
        check(watch.stderr.read().count("events are missing") == 1, "standard error does not report one gap")


@case(seconds=2)
def ctl_words(world: World) -> None:
    """Help, completion and the manual know the same commands and options."""
    require_ctl()
    text = subprocess.run([ACTORCTL, "--help"], text=True, capture_output=True, check=True).stdout
    commands = re.findall(r"^  ([a-z][a-z-]*) ", text, re.MULTILINE)
    options = re.findall(r"^  .*?(--[a-z-]+)", text.split("Options:")[1], re.MULTILINE)
    check(len(commands) >= 12 and len(options) >= 9, text)

    def complete(*words: str) -> list[str]:
        script = (f"PATH={ACTORCTL.parent}:$PATH; . {ROOT}/src/ctl/completions/actorctl; "
                  'COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _actorctl; printf "%s\\n" "${COMPREPLY[@]}"')
        return subprocess.run(["bash", "-c", script, "bash", "actorctl", *words], text=True,
                              capture_output=True, check=True).stdout.split()

    check(complete("") == commands, f"{complete('')}")
    known = {word for command in commands for word in complete(command, "-")}
    check(known == set(options), f"{known} are not {options}")
    manual = (ROOT / "doc/man/actorctl.1").read_text().replace("\\-", "-")
    missing = [word for word in commands + options if not re.search(rf"(?<![a-z-]){word}(?![a-z-])", manual)]
    check(not missing, f"the manual lacks {missing}")
