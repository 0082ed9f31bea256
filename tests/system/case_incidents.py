# SPDX-License-Identifier: MIT
"""The history, and the delivery of incidents."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess

import api
from case_udp import start_lan
from cases import case
from clock import Skip, check, check_duration, now, wait_until
from ctl import ACTORCTL, Runner, ask, ctl
from incident_history import await_entry, pair, server_of, stored
from member_program import await_leader, start_listener
from processes import Node
from proxy import Proxy
from served_pair import keepers_of
from site_of_hosts import DEFAULTS, DISK, Site
from world import STEADY, World

STRANGE = "\"it's\" <b>$(id)</b> %s\\\nactord_forged 1\r\n\x1b[2J é"


def ancestor_of_keeper(server: int, depth: int) -> int:
    (pid,) = keepers_of(server)
    for _ in range(depth):
        pid = int(pathlib.Path(f"/proc/{pid}/stat").read_text().split()[3])
    return pid


@case(seconds=15, timing=STEADY)
def history_merges_and_survives(world: World) -> None:
    """A silent leader later adds its cause. Both copies outlast a kill, and a damaged one is replaced."""
    old, new = pair(world)
    world.wait("stored role", 5, lambda: list((world.dir / old.name).glob("*.history")))
    old.kill()
    seen = await_entry(world, new, cause="silent", to=new.name, planned=False, sent=True)
    old = stored(world, old.name)
    for node in (old, new):
        await_entry(world, node, id=seen["id"], cause="agent-crashed", to=new.name, outage=seen["outage"])
    world.wait("hand-over", 20, lambda: ctl(new, "handover", "--steady", old.name).returncode == 0)
    await_entry(world, new, cause="move", to=old.name, planned=True)
    old.terminate()
    await_entry(world, new, cause="agent-stopped", to=new.name, planned=True)
    old.wait(5)
    new.kill()
    (world.dir / new.name / f"g+{new.name}.history").write_text('{"format": 1, "rec')
    old, new = stored(world, old.name), stored(world, new.name)
    for cause in ("agent-crashed", "move", "agent-stopped"):
        await_entry(world, new, cause=cause)
    check(new.said("renamed to"), "the damaged file is not reported")
    check("\tplanned\tmove\t" in ctl(new, "history").stdout, ctl(new, "history"))


@case(seconds=40, timing=DEFAULTS)
def history_says_that_a_leader_has_left(world: World) -> None:
    """A program gives no cause. Every agent's sentence says that it has left, and calls that no planned change."""
    world.start_broker()
    program = start_listener(world, "p", "competing")
    await_leader(world, program, "p")
    agents = [stored(world, name) for name in "ab"]
    wait_until(now() + 15)
    program.terminate()
    for agent in agents:
        entry = await_entry(world, agent, cause="unknown", planned=False, detail=None)
        check(entry["summary"].startswith("p left the group; "), entry)


@case(seconds=15, timing=STEADY, partitioned=True)
def second_leader_is_no_planned_change(world: World) -> None:
    """The leader that yields when a partition heals records that, and a preempted one a planned change."""
    world.overlap_allowed = float("inf")
    lan = start_lan(world, "abc")
    old, new = pair(world)
    lan.split({1}, {2, 3})
    world.await_event("steady", 20, node=new)
    lan.heal()
    yielded = world.await_event("unsteady", 20)
    check(yielded["reason"] == "handover", f"the event has changed: {yielded.data}")
    for node in (old, new):
        await_entry(world, node, cause="partition", planned=False, **{"from": yielded.node.name})
    preferred = stored(world, "c", "--prefer", "100", "--preempt", "--preempt-delay", "0")
    await_entry(world, preferred, cause="preferred", planned=True, to="c")


@case(seconds=15, timing=STEADY)
def incident_outlasts_its_sender(world: World) -> None:
    """Receivers that were down get every incident, from the next leader. A hook on * gets none."""
    server, mail, star = server_of(world), world.dir / "spool/mail", world.dir / "star"
    server.status = 503
    hooks = (f"incident={server.url}", f"incident=echo $ACTOR_CAUSE >>{mail}", f"*=echo $ACTOR_EVENT >>{star}")
    old, new = pair(world, "--health", "true", *(f"--on={hook}" for hook in hooks))
    ctl(old, "disable")
    world.wait("first attempt", 20, lambda: server.told)
    done = ctl(new, "notify", "--test", "--timeout", "1")
    check(done.returncode == 1 and "hook 1: responded with status 503" in done.stderr, done)
    ctl(old, "enable")
    new.kill()
    await_entry(world, old, cause="silent", sent=False)
    server.status, refused = 200, len(server.told)
    mail.parent.mkdir()
    await_entry(world, old, cause="silent", sent=True)
    check([body["cause"] for _, body in server.told[refused:]][:2] == ["disabled", "silent"], server.told)
    check(server.told[refused][1]["id"] == server.told[0][1]["id"], "the identifier has changed")
    check(mail.read_text().split()[:2] == ["disabled", "silent"], mail.read_text())
    check(not {"incident", "health"} & set(star.read_text().split()), star.read_text())
    check(ctl(old, "notify", "--test").stdout == "hook 1: delivered\nhook 2: delivered\n", "the test fails")


class DenyingProxy(Proxy):
    """Disconnects a client that publishes an incident, as some brokers enforce an ACL."""

    denies = True

    def forward(self, pair, source, sink):
        with contextlib.suppress(OSError):
            while (data := source.recv(65536)) and not (self.denies and b"actor/g/incident" in data):
                sink.sendall(data)
        pair.close()


@case(seconds=15, timing=STEADY)
def incident_topic_is_denied(world: World) -> None:
    """The agent gives up a topic for which the broker disconnects it, and uses it again after a reload."""
    proxy = DenyingProxy(world.start_broker().port)
    world.stack.callback(proxy.close)
    tap = world.tap("actor/g/incident")
    world.urls = {"a": proxy.url}
    node = stored(world, "a")
    world.await_event("steady", 10)
    check(api.ask(node.socket, "/v1/groups/g/notify", "POST", "first")[0] == 200, "the test is refused")
    await_entry(world, node, detail="first", sent=False, abandoned=True)
    check(node.said("allow the topic `incident` in its ACL") and not tap.heard, node.log)
    proxy.denies = False
    check(ctl(node, "reload").returncode == 0, "the reload has failed")
    api.ask(node.socket, "/v1/groups/g/notify", "POST", "second")
    world.wait("message", 20, lambda: tap.heard)


@case(seconds=5, timing=STEADY)
def incident_text_stays_text(world: World) -> None:
    """Quotes, markup and newlines in the log, hooks, the topic, the metrics and the table."""
    world.start_broker()
    server, tap, file = server_of(world), world.tap("actor/g/incident"), world.dir / "detail"
    node, other = pair(world, f"--on=incident={server.url}", f'--on=incident=printf %s "$ACTOR_DETAIL" >{file}')
    check(api.ask(node.socket, "/v1/groups/g/notify", "POST", STRANGE)[0] == 200, "the test is refused")
    summary = await_entry(world, other, detail=STRANGE, sent=True)["summary"]
    world.wait("message", 5, lambda: tap.heard)
    texts = (file.read_bytes().decode(), server.told[0][1]["detail"], json.loads(tap.heard[0].payload)["detail"])
    check(set(texts) == {STRANGE} and summary.isprintable(), (texts, summary))
    check(node.said(r"incident: .*<b>\$\(id\)</b> %s.*forged 1.*é"), "the log lacks the text in one line")
    check(len(ctl(other, "history").stdout.splitlines()) == 1, ctl(other, "history"))
    metrics = api.ask(other.socket, "/metrics")[1]
    check('actord_incidents_total{group="g",cause="test"} 1\n' in metrics and "forged" not in metrics, metrics)


@case(seconds=20, timing=STEADY)
def history_is_bounded(world: World) -> None:
    """Repeats collapse, long texts are cut, and a newcomer gets the last 200 entries."""
    node = stored(world, "a")
    for text in (*map(str, range(210)), *["é" * 300] * 3):
        api.ask(node.socket, "/v1/groups/g/notify", "POST", text)
    entries = ask(node, "history")
    check((len(entries), entries[0]["count"], entries[0]["detail"]) == (200, 3, "é" * 199), entries[0])
    other = stored(world, "b")
    world.wait("equal histories", 60, lambda: ask(other, "history") == ask(node, "history"))


@case(seconds=30, timing=DEFAULTS)
def history_of_a_service(world: World) -> None:
    """The failing resource is named, and the loss and return of the standby are incidents."""
    site = Site(world)
    site.install_ocf_agent()
    site.start("ab", service=DISK)
    site.serve("ab")
    old, new = site.leader()
    world.wait("start", 10, (world.dir / f"{old}.runs").exists)
    (world.dir / f"{old}.monitor").write_text("1")
    entry = await_entry(world, site.agents[new], cause="service-failed", resource="ocf disk", to=new, sent=True)
    check(entry["outage"] > 0, entry)
    (world.dir / f"{old}.monitor").unlink()
    site.agents[old].kill()
    await_entry(world, site.agents[new], cause="redundancy-lost")
    site.start(old, service=DISK)
    await_entry(world, site.agents[old], cause="redundancy-restored")


@case(seconds=15, timing=STEADY)
def history_of_a_killed_serve(world: World) -> None:
    """A kill of any process above the keeper is unplanned, also if the service resumes on its host."""
    site = Site(world)
    site.install_ocf_agent()
    site.start("a", service=DISK)
    site.serve("a")
    for count, depth in enumerate((1, 2, 3), 1):
        world.wait("start", 15, lambda: keepers_of(world.nodes[-1].process.pid) and (world.dir / "a.runs").exists())
        os.kill(ancestor_of_keeper(world.nodes[-1].process.pid, depth), signal.SIGKILL)
        await_entry(world, site.agents["a"], cause="runner-lost", planned=False, to="a", count=count)


@case(seconds=8, timing=STEADY)
def history_of_a_lone_node(world: World) -> None:
    """A failure without a failover is recorded, and a check's result reaches the history and a hook."""
    sick, results = world.dir / "sick", world.dir / "results"
    node = stored(world, "a", "--health", f"test ! -e {sick}", f"--on=health=echo $ACTOR_PASSES >>{results}")
    Runner(world, node, "--", "sh", "-c", "exit 3").process.wait(30)
    Runner(world, node, "--", "sleep", "600")
    await_entry(world, node, cause="service-failed", detail="exit status 3", to="a", epoch=None)
    sick.touch()
    await_entry(world, node, cause="check-failed", resource="check number 1")
    world.wait("both results", 5, lambda: results.read_text().split() == ["true", "false"])


@case(seconds=15, timing=STEADY)
def incident_without_a_leader(world: World) -> None:
    """A host without hooks does not end another's attempts. The failure of a job from cron is no incident."""
    server = server_of(world)
    server.status = 503
    node, voter = stored(world, "a", f"--on=incident={server.url}"), stored(world, "b", "--never")
    world.await_event("steady-ping", 20, node=voter)
    check(ctl(node, "run", "--no-wait", "--", "false").returncode == 1, "the job has not run")
    Runner(world, node, "--", "touch", str(world.dir / "ran")).process.wait(30)
    ctl(node, "disable")
    world.wait("the other's turn", 20, lambda: voter.said("incident: a was disabled"))
    attempts = len(server.told)
    world.wait("further attempts", 20, lambda: len(server.told) >= attempts + 2)
    check(all(not e["sent"] and e["cause"] != "service-failed" for e in ask(node, "history")), ask(node, "history"))


@case(seconds=35, timing=STEADY)
def stop_restores_no_redundancy(world: World) -> None:
    """An order that hides a cause of the verdict is not reported as its repair."""
    node = stored(world, "a", *Site(world).key("1"))
    Runner(world, node, "--", "sleep", "600")
    await_entry(world, node, cause="redundancy-lost")
    check(ctl(node, "stop").returncode == 0, "the stop has failed")
    wait_until(now() + 17)  # a repair is reported after 15 s
    check("redundancy-restored" not in ctl(node, "history").stdout, ask(node, "history"))


@case(seconds=15, timing=STEADY)
def history_of_a_strict_group(world: World) -> None:
    """Terms stand for epochs. A frozen leader is silent, and later adds that it has lost its lease."""
    nodes = [stored(world, name, "--strict", "none", "--strict-expect", "3") for name in "abc"]
    world.wait("three voters", 30, lambda: all(ctl(node, "check").returncode == 0 for node in nodes))
    old = world.events("steady")[-1].node
    new = next(node for node in nodes if node is not old)
    ctl(old, "handover", "--steady", new.name)
    await_entry(world, old, cause="move", to=new.name)
    new.freeze()
    seen = await_entry(world, old, cause="silent")
    new.thaw()
    await_entry(world, old, id=seen["id"], cause="lease-lost")


def fail_over_under(world: World, *under: str, expected: tuple[str, ...] = ()) -> Node:
    server = server_of(world)
    old, new = pair(world, f"--on=incident={server.url}", under=under)
    for node in (old, new):
        Runner(world, node, "--", "sh", "-c", f"touch {world.dir}/{node.name}.runs; exec sleep 600")
    world.wait("command", 5, (world.dir / f"{old.name}.runs").exists)

    def is_ready() -> bool:
        if not expected:
            return ctl(old, "check").returncode == 0
        return {cause["code"] for cause in ask(old, "status")["groups"][0]["verdict"]["causes"]} == set(expected)

    world.wait("standby", 20, is_ready)
    killed = old.kill()
    took = world.await_event("steady", 10, after=killed, node=new)["mono"] - killed
    world.note(f"failover in {took:.2f} s")
    check_duration(took, world.timing.gap, "the failover")  # the wait of rule L6
    world.wait("command", 2, (world.dir / f"{new.name}.runs").exists)
    world.wait("notification", 5, lambda: any(body["cause"] == "silent" for _, body in server.told))
    return new


@case(seconds=10, timing=DEFAULTS)
def history_on_a_full_disk(world: World) -> None:
    """A full state directory delays neither the failover nor its notification."""
    unshare = ("unshare", "--mount", *(("--map-root-user",) if os.geteuid() else ()))
    if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
        raise Skip("no mount namespace")
    fill = 'd=$STATE_DIRECTORY; mount -t tmpfs -o size=4k none "$d" && echo >"$d/full" && exec "$@"'
    node = fail_over_under(world, *unshare, "sh", "-c", fill, "-", expected=("state-unwritable",))
    check(node.said("history cannot be written: No space"), "the full disk is not reported")


@case(seconds=10, timing=DEFAULTS)
def history_on_a_hanging_disk(world: World) -> None:
    """Nor does a write that never returns, and the agent still exits."""
    for name in "ab":
        (world.dir / name).mkdir()
        os.mkfifo(world.dir / name / f".g+{name}.history.new")
    node = fail_over_under(world)
    node.terminate()
    check(node.wait(5) == 0, "the agent has failed")


@case(seconds=8, timing=STEADY)
def failure_outlasts_another_runners_return(world: World) -> None:
    """A runner that connects again does not stand in for one that has failed."""
    node = stored(world, "a")
    command = [str(ACTORCTL), "-s", str(node.socket), "run", "--", "sleep", "60"]
    other = world.spawn("runner", command)
    world.wait("a runner", 10, lambda: ask(node, "status")["groups"][0]["runners"] == 1)
    ctl(node, "run", "--", "false")
    other.kill()
    world.spawn("replacement", command)
    entry = await_entry(world, node, cause="service-failed")
    check(entry["to"] is None, entry)


@case(seconds=3, timing=STEADY)
def failure_outlasts_the_role(world: World) -> None:
    """A failure is recorded although the role ends for another cause right after it."""
    node = stored(world, "a")
    ctl(node, "run", "--", "false")
    ctl(node, "disable")
    await_entry(world, node, cause="service-failed")
