# SPDX-License-Identifier: MIT
"""The verdict in each of its outputs, in a healthy group, and in the alert rules."""

import itertools
import json
import os
import pathlib
import pty
import re
import shutil
import socket
import subprocess
import threading
import unicodedata

import api
from case_ctl import on_terminal
from case_retained_topics import kept
from cases import case
from clock import Skip, check, deadline, now
from ctl import ACTORCTL, ask, ctl, start_agent
from processes import ROOT, Node
from site_of_hosts import COMMAND, DEFAULTS, Site, unicast, verdict_of
from world import STEADY, World, side_by_side

RULES = ROOT / "doc/alerts.yml"
SECONDS = float(os.environ.get("HEALTHY_SECONDS", "25"))
STRANGE = "b|x=1 \"$(id)\" <i>{{7}}%s\\\u202e"


def watch_on_terminal(world: World, node: Node) -> list[str]:
    """The lines of `actorctl watch`, as they come."""
    ours, its = pty.openpty()
    watch = subprocess.Popen([ACTORCTL, "--socket", node.socket, "watch"], stdin=its, stdout=its, stderr=its)
    os.close(its)
    world.stack.callback(watch.wait)
    world.stack.callback(watch.kill)
    lines: list[str] = []

    def read() -> None:
        with open(ours, encoding="utf-8") as terminal:
            try:
                for line in terminal:
                    lines.append(line.rstrip("\n"))
            except OSError:
                pass  # the terminal has closed

    threading.Thread(target=read, daemon=True).start()
    return lines


def listen_like_systemd(world: World, path: pathlib.Path) -> list[str]:
    manager, messages = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM), []
    manager.bind(str(path))
    world.stack.callback(manager.close)
    world.stack.callback(manager.shutdown, socket.SHUT_RD)
    threading.Thread(
        target=lambda: [messages.append(one.decode()) for one in iter(lambda: manager.recv(4096), b"")], daemon=True
    ).start()
    return messages


def check_plain(what: str, *lines: str) -> None:
    check(not [c for c in "".join(lines) if unicodedata.category(c) in ("Cc", "Cf")], f"{what} prints {lines}")


@case(seconds=25, timing=STEADY)
def verdict_in_every_output(world: World) -> None:
    """A cause appears and ends in each output. The other node's name and texts stay text there."""
    world.start_broker()
    notify, hooked = world.dir / "notify", world.dir / "hooked"
    statuses = listen_like_systemd(world, notify)
    hook = f'verdict=printf "%s %s\\n" "$ACTOR_STATE" "$ACTOR_SUMMARY" >>{hooked}'
    node = start_agent(world, "a", "--homeassistant", "--on", hook, prefix=("env", f"NOTIFY_SOCKET={notify}"))
    world.wait("verdict", 15, lambda: verdict_of(node).get("state") == "ok")
    done = ctl(node, "check")
    check((done.returncode, done.stdout) == (0, "OK: group g: the steady leader is a; it is the only member\n"), done)
    watched = watch_on_terminal(world, node)
    other = world.node(STRANGE, "--listen", str(world.dir / "b.sock"), "--topics", "none")
    world.await_event("join", 10, node=node)
    world.wait("socket", 5, (world.dir / "b.sock").exists)
    obstacle = "'; echo `id` </dd>\u2028|"
    check(api.ask(world.dir / "b.sock", "/v1/groups/g/obstacle", "PUT", obstacle)[0] == 200, "the obstacle is refused")
    world.wait("cause", 15, lambda: len(verdict_of(node)["causes"]) == 2)

    verdict = ask(node, "check")["g"]
    down, alone = verdict["causes"]
    check(verdict == ask(node, "-g", "g", "status")["verdict"] and verdict["state"] == "failed", verdict)
    check((down["code"], alone["code"]) == ("service-down", "no-standby") and down["remedy"], verdict)
    check(alone["sentence"] == f"no standby can take over from a: {STRANGE} ({obstacle})", alone)
    done = ctl(node, "check")
    check(done.returncode == 2 and done.stdout.startswith("FAILED: ") and "|" not in done.stdout, done)
    check_plain("check", done.stdout[:-1])
    for command, first, words in (
        ("status", "g: failed", alone["remedy"]),
        ("why", "g: failed", "This node is the steady"),
        ("why", "g: failed", "no-standby"),
        ("members", "GROUP", "echo `id`"),
    ):
        lines = on_terminal(ACTORCTL, "--socket", node.socket, command)
        check(lines[0].startswith(first) and words in "".join(lines), f"{command}: {lines}")
        check_plain(command, *lines)
    check(len(ctl(node, "status").stdout.splitlines()) == 1, "the output for a pipe has changed")
    metrics = api.ask(node.socket, "/metrics")[1].splitlines()
    check('actord_verdict{group="g"} 2' in metrics, metrics)
    check('actord_verdict_cause{group="g",code="no-standby",state="degraded"} 1' in metrics, metrics)
    topic = "actor/g/verdict/a"
    world.wait("retained verdict", 5, lambda: kept(world, topic).get(topic, {}).get("causes") == verdict["causes"])
    sensor = kept(world, "homeassistant/#")["homeassistant/binary_sensor/actor_a/verdict_g/config"]
    check((sensor["state_topic"], sensor["device_class"]) == (topic, "problem") and sensor["expire_after"], sensor)
    world.wait("status line", 5, lambda: statuses[-1].endswith(f"; failed: {down['sentence']}"))

    # Only a program other than actord can send control characters.
    forged = {"count": 0, "lacks": 1 << 40, "check": -1, "cause": "x\nOK", "stuck": "\x1b[2J", "names": ["\x07"]}
    tell = {"t": "tell", "node": STRANGE, "nonce": 1, "data": b"runners:" + json.dumps(forged).encode()}
    world.tap("none").say("actor/g/@", tell)
    world.wait("end of the causes", 10, lambda: verdict_of(node)["state"] == "ok")
    world.wait("hook", 5, lambda: len(hooked.read_text().splitlines()) == len(world.events("verdict", node=node)))
    check(f"failed {down['sentence']}" in hooked.read_text().splitlines(), hooked.read_text())
    world.wait("notice", 5, lambda: node.said("no-standby has ended"))
    levels = [line.split()[1] for line in node.log if "no-standby" in line]
    check(levels == ["warning:", "notice:"], node.log)
    world.wait("verdict in watch", 5, lambda: any("Z g: ok: " in line for line in watched))
    check_plain("watch", *watched)
    check(sum(" g steady " in line for line in watched) == 1 and " g slot " not in "".join(watched), watched)

    other.terminate()
    node.terminate()
    node.wait(5)
    check(not kept(world, topic), "the verdict of an agent that has stopped is retained")
    for arguments in (["check"], ["check", "--no-such-option"]):
        done = ctl(node, *arguments)
        check(done.returncode == 3 and done.stdout.startswith("UNKNOWN: "), done)


@case(seconds=1)
def verdict_causes_are_in_the_manual(world: World) -> None:
    """doc/troubleshooting.md has a row for each cause, and for no other."""
    del world
    codes = set(re.findall(r'\] =\s+\{"([\w-]+)",\s+LEVEL_', (ROOT / "src/daemon/verdict/rules/verdict.c").read_text()))
    cells = re.findall(r"(?m)^\| (`[^|]*)\|", (ROOT / "doc/troubleshooting.md").read_text())
    documented = set(re.findall(r"`([\w-]+)`", "".join(cells)))
    check(codes and codes == documented, f"these differ: {codes ^ documented}")


# --- Alerts --------------------------------------------------------------------------------------


def check_alerts(world: World, interval: int, *tests: tuple[dict[str, str], int, set[str]]) -> None:
    """Each test has the values of some series, a time in seconds, and the alerts that have fired until then."""
    promtool = shutil.which("promtool")
    if promtool is None:
        raise Skip("promtool is not installed")

    def describe(series: dict[str, str], end: int, alerts: set[str]) -> dict:
        fired = f'count by (alertname) (count_over_time(ALERTS{{alertstate="firing"}}[{end}s])) > bool 0'
        samples = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in alerts]
        return {
            "interval": f"{interval}s",
            "input_series": [{"series": name, "values": values} for name, values in series.items()],
            "promql_expr_test": [{"expr": fired, "eval_time": f"{end}s", "exp_samples": samples}],
        }

    file = world.dir / "alerts.test.yml"
    suite = {"rule_files": [str(RULES)], "evaluation_interval": "15s", "tests": [describe(*test) for test in tests]}
    file.write_text(json.dumps(suite))
    done = subprocess.run(
        [promtool, "test", "rules", file], capture_output=True, text=True, timeout=deadline(60), check=False
    )
    check(done.returncode == 0, done.stdout + done.stderr)


def pair(**changes: str) -> dict[str, str]:
    """Twenty minutes of a healthy pair, apart from the series METRIC_INSTANCE."""
    series = {}
    for name, leads in (("a", 1), ("b", 0)):
        for metric, labels, value in (
            ("up", "", 1),
            ("actord_build_info", "", 1),
            ("actord_verdict", ',group="g"', 0),
            ("actord_steady_leader", ',group="g"', leads),
            ("actord_stations", ',group="g",state="offline"', None),
            ("actord_hearing", ',group="g"', None),
            ("actord_present", ',group="g",name="pump7"', None),
            ("actord_verdict_cause", ',group="g",code="no-standby",state="degraded"', None),
        ):
            values = changes.get(f"{metric.removeprefix('actord_')}_{name}", None if value is None else f"{value}x20")
            if values:
                series[f'{metric}{{job="actord",instance="{name}"{labels}}}'] = values
    return series


def dead(name: str) -> dict[str, str]:
    gone = {f"{metric}_{name}": "0x4 stale" for metric in ("build_info", "verdict", "steady_leader")}
    return {**gone, f"up_{name}": "1x4 0x15"}


@case(seconds=3)
def alert_rules(world: World) -> None:
    """Each fault fires its alert, also when all agents are dead. A hand-over between two scrapes fires none."""
    rows = (
        (pair(), set()),
        (pair(steady_leader_a="1x5 0x14", steady_leader_b="0x4 1x15"), set()),
        (pair(verdict_a="0x4 3 0x14"), set()),
        (pair(verdict_b="0x4 2x15"), {"GroupFailed"}),
        (pair(verdict_a="1x20", verdict_cause_a="1x20"), {"GroupDegraded"}),
        (pair(steady_leader_b="0x4 1x15"), {"TwoSteadyLeaders"}),
        (pair(stations_a="0x20", stations_b="0x4 3x2 0x12"), set()),
        (pair(stations_a="0x20", stations_b="0x4 3x15"), {"StationsMissing"}),
        (pair(stations_a="0x20", stations_b="3x20", hearing_a="1x20", hearing_b="0x20"), set()),
        (pair(present_a="1x4 0x15", present_b="1x4 0x15"), {"NameMissing"}),
        (pair(present_a="0 1x19", present_b="0 stale"), set()),
        (pair(present_a="1x4 0 stale", hearing_a="1x5 0x14"), {"NoAgentHears"}),
        (pair(**dead("b")), {"AgentDown"}),
        (pair(**dead("a"), **dead("b")), {"AgentDown", "NoAgent", "GroupVanished"}),
    )
    check_alerts(world, 60, *((series, 19 * 60, alerts) for series, alerts in rows))


# --- Healthy groups ------------------------------------------------------------------------------


def stay_healthy(world: World, names: str) -> str:
    site = Site(world)
    if len(names) == 2:
        site.lan(names)
        site.start(names, *site.key("1"), service=COMMAND, url=unicast("10.77.0.1", "10.77.0.2"))
    else:
        world.start_broker()
        site.start(names, service=COMMAND)
    site.serve(names)
    site.await_ok(names)
    agents, used = list(site.agents.values()), set(re.findall(r"actord_\w+", RULES.read_text()))
    begin, series, counts = now(), {}, {"hand-overs": 0, "reloads": 0}
    seconds = int(SECONDS)
    for second, agent in zip(range(seconds), itertools.cycle(agents)):
        world.wait("next second", 5, lambda second=second: now() >= begin + second)
        for line in [*api.ask(agent.socket, "/metrics")[1].splitlines(), "up{} 1"]:
            name, labels, value = re.fullmatch(r"(\w*)(?:\{(.*)\})?(.*)", line).groups("")
            if name in used or name == "up":
                key = f'{name}{{job="actord",instance="{agent.name}",{labels}}}'
                series.setdefault(key, ["_"] * seconds)[second] = value.strip()
        if second % 14 == 0:
            done = ctl(site.agents[ask(agent, "-g", "g", "status")["steady"]], "handover", "--steady")
            world.check_unless_stalled(done.returncode == 0, done)
            counts["hand-overs"] += 1
        elif second % 14 == 7:
            reloaded = agents[counts["reloads"] % len(agents)]
            file = world.dir / f"{reloaded.name}.conf"
            file.write_text(re.sub(r'"\d+"', f'"{7201 + second}"', file.read_text()))  # restarts the command
            check(ctl(reloaded, "reload").returncode == 0, "the reload has failed")
            counts["reloads"] += 1
        if second % 60 == 0:
            others = [event.data for event in world.events("verdict") if event["state"] != "ok"]
            check(not others, f"a healthy group has these verdicts: {others}")
    for agent in agents:
        states = {event["state"] for event in world.events("verdict", node=agent)}
        check(states == {"ok"} and ctl(agent, "check").returncode == 0, f"{agent.name} had the verdicts {states}")
        samples = set(series[f'actord_verdict{{job="actord",instance="{agent.name}",group="g"}}'])
        check(samples == {"_", "0"}, f"{agent.name} had the metrics {samples}")
    check_alerts(world, 1, ({name: " ".join(values) for name, values in series.items()}, seconds, set()))
    return f"{len(names)} nodes: {counts['hand-overs']} hand-overs and {counts['reloads']} reloads in {seconds} s"


@case(seconds=SECONDS + 10, timing=DEFAULTS)
def verdict_stays_ok(world: World) -> None:
    """A pair on unicast and five nodes on a broker run a service through hand-overs and reloads, for
    $HEALTHY_SECONDS: no verdict but ok, and no alert."""
    groups = ["ab", "abcde"]
    side_by_side(world, len(groups), lambda inner: world.note(stay_healthy(inner, groups.pop())))
