# SPDX-License-Identifier: MIT
"""What a strict group reports about its health: --check, /ready, status and metrics."""
import pathlib
import re
import shutil
import subprocess

import api
from case_strict import LONG_ELECTION, await_ready, call, leader, members
from cases import case
from clock import Skip, check, deadline
from ctl import ctl
from processes import ACTORD, ROOT, Node
from world import World

RULES = ROOT / "doc/alerts.yml"


def run_check(*options: str) -> subprocess.CompletedProcess:
    done = subprocess.run([ACTORD, "--check", "--group", "g", "--listen", "none", *options], text=True,
                          capture_output=True, timeout=deadline(5), check=False)
    check(done.returncode == 0, done)
    return done


@case(seconds=1)
def check_strict_voters(world: World) -> None:
    """--check says how many voters may fail, and warns of two."""
    del world
    five = run_check("--strict", "none", "--strict-expect", "3", "--strict-voters", "5")
    for words in ("never two leaders", "all data is lost", "3 voters, a majority is 2, so 1 may fail",
                  "5 voters, a majority is 3, so 2 may fail"):
        check(words in five.stdout and "two voters" not in five.stderr, five)
    two = run_check("--strict", "none", "--strict-expect", "2")
    check("stops when any voter fails" in two.stdout and "with two voters" in two.stderr, two)


@case(seconds=1)
def check_strict_tmpfs(world: World) -> None:
    """A store in memory gets a warning, and no promise of durability."""
    if " /dev/shm tmpfs rw" not in pathlib.Path("/proc/mounts").read_text(encoding="utf-8"):
        raise Skip("/dev/shm is not a writable tmpfs")
    done = run_check("--strict", f"/dev/shm/{world.dir.name}.db")
    check("is on tmpfs" in done.stderr and "survives a power loss" not in done.stdout, done)


def metrics(node: Node) -> dict[str, float]:
    """The samples of the strict group, without their common prefix."""
    lines = api.ask(node.socket, "/metrics")[1].splitlines()
    return {line.split("{")[0].removeprefix("actord_strict_"): float(line.split()[-1])
            for line in lines if line.startswith("actord_strict_")}


@case(seconds=8)
def ready_follows_quorum(world: World) -> None:
    """/ready, the metrics and actorctl show a group that forms, works and loses its majority."""
    nodes = members(world, "a", store=True)
    status, body = api.ask(nodes[0].socket, "/ready")
    check(status == 503 and metrics(nodes[0])["quorum"] == 0, body)
    check("not ready: the cluster" in ctl(nodes[0], "strict", "status").stdout, "actorctl does not say why")
    nodes += members(world, "bc", store=True)
    await_ready(world, nodes)
    world.wait("readiness", 10, lambda: all(api.ask(node.socket, "/ready?group=g")[0] == 200 for node in nodes))
    check(api.ask(nodes[0].socket, "/ready?group=other")[0] == 404, "an unknown group is ready")
    for node in nodes[1:]:
        node.kill()
    world.wait("the loss of the quorum", 10,
               lambda: "no quorum" in api.ask(nodes[0].socket, "/ready")[1].get("error", ""))
    world.wait("the loss in the metrics", 5, lambda: metrics(nodes[0])["voters_reachable"] == 1)
    check(ctl(nodes[0], "strict", "status").stdout.count("missing: ") == 2, "actorctl does not name the missing")
    check(metrics(nodes[0])["quorum"] == 0 and api.ask(nodes[0].socket, "/live")[0] == 200, metrics(nodes[0]))


@case(seconds=6)
def strict_metrics(world: World) -> None:
    """The metrics follow the calls, and include all that the alert rules use."""
    node = members(world, "a", "--strict-memory", "2", expect=1, store=True, election=LONG_ELECTION)[0]
    term = leader(world)["term"]
    before = metrics(node)
    index = call(node, "dict/d", "set", "k", "x" * 1000)["index"]
    after = metrics(node)
    check(after["term"] >= term and after["applied_index"] >= index and after["lag_entries"] == 0, after)
    check(after["memory_bytes"] > before["memory_bytes"] + 1000 and after["memory_limit_bytes"] == 2 << 20, after)
    check(all(after[name] > before[name] for name in ("flushes_total", "flush_seconds_total")), after)
    used = set(re.findall(r"actord_strict_(\w+)", RULES.read_text()))
    check(used <= set(after), f"the alert rules use unknown metrics: {used - set(after)}")


@case(seconds=4)
def strict_metrics_for_prometheus(world: World) -> None:
    """Prometheus accepts the metrics of a strict group, and the alert rules."""
    promtool = shutil.which("promtool")
    if promtool is None:
        raise Skip("promtool is not installed")
    node = members(world, "a", expect=1, store=True, election=LONG_ELECTION)[0]
    leader(world)
    text = api.ask(node.socket, "/metrics")[1]
    check("\nactord_strict_" in text, text)
    for words in (["metrics"], ["rules", str(RULES)]):
        done = subprocess.run([promtool, "check", *words], input=text, text=True, capture_output=True,
                              timeout=deadline(20), check=False)
        check(done.returncode == 0, done)
