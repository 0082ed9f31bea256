# SPDX-License-Identifier: MIT
"""`actorctl serve` and the `service` section, with addresses, OCF agents, a command and checks.

tests/install/systemd/services.py covers units, and tests/install/containers covers containers."""

import contextlib
import fcntl
import json
import os
import pathlib
import re
import signal
import socket
import subprocess

from case_udp import start_lan
from cases import ADDRESS_LIFETIME, case
from clock import check, deadline, now, wait_until
from ctl import ACTORCTL, ask, ctl, start_agent
from floating import require_vip
from processes import ACTORD, family_of
from served_pair import ADDRESSES, Pair, keepers_of, ocf, send_all
from site_of_hosts import verdict_of
from world import STEADY, World

METADATA = """<?xml version="1.0"?>
<resource-agent name="Agent"><parameters>
<!-- <parameter name="old" required="1"/> -->
<parameter required = '1'
    name='mark'><longdesc><![CDATA[<parameter name="text" required="1">]]></longdesc><content default=""/></parameter>
<parameter name="port" required="1"><content type="integer" default="80"/></parameter>
</parameters><actions>
<action name="start" timeout="2m"/><action name="stop" timeout="20s"/>
<action name="monitor" timeout="90" depth="0"/><action name="monitor" timeout="70s" role="Promoted"/>
</actions></resource-agent>"""
STARTS = ["start:disk", "start:route", "start:exec"]
STOPS = ["stop:exec", "stop:route", "stop:disk"]


def open_files(pid: int) -> list[str]:
    return [os.path.realpath(link) for link in pathlib.Path(f"/proc/{pid}/fd").iterdir()]


@case(seconds=14, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_keeps_order(world: World) -> None:
    """Resources start in order and stop in reverse, within the addresses, at a hand-over and when `serve` exits."""
    pair = Pair(world)
    pair.await_log((pair.first, STARTS, 2))
    pair.hand_over()
    pair.await_log((pair.first, STOPS, 2), (pair.second, STARTS, 2))
    check(pair.addresses(pair.first) == 0, "the old leader keeps an address")
    pair.servers[pair.second].terminate()
    pair.await_log((pair.second, STOPS, 2), (pair.first, STARTS, 2))
    check(pair.servers[pair.second].wait(deadline(5)) == 0, "actorctl serve has not exited with 0")


@case(seconds=16, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_moves_after_failure(world: World) -> None:
    """A command that exits with status 0 moves the service, and so does an agent whose monitor fails."""
    pair = Pair(world)
    pair.await_log((pair.first, STARTS, 2))
    os.kill(pair.pid(pair.first), signal.SIGTERM)
    pair.await_log((pair.first, STOPS, 2), (pair.second, STARTS, 2))
    pair.await_runners(pair.first, 1)
    (world.dir / f"{pair.second}.disk").unlink()
    pair.await_log((pair.second, STOPS, 2), (pair.first, STARTS, 2), seconds=15)
    check("ocf disk has failed" in pair.errors(pair.second), "the log does not name the resource")


@case(seconds=14, timing=STEADY)
def serve_checks_only_the_leader(world: World) -> None:
    """A check may fail while the service starts, never runs on a standby, and moves the service when it fails later."""
    script = 'touch "$DIR/$HOST.checked"; test -e "$DIR/$HOST.well"'
    probe = f"check {{ exec = {{ sh, -c, '{script}' }} interval = 0.2 fall = 2 }}"
    pair = Pair(world, ocf("disk"), probe)
    pair.await_log((pair.first, ["start:disk"], 0))
    checked, well = world.dir / f"{pair.first}.checked", world.dir / f"{pair.first}.well"
    for is_well in (False, False, False, False, True, True):
        if is_well:
            well.touch()
        checked.unlink(missing_ok=True)
        world.wait("a check", 5, checked.exists)
    check(
        not pair.log.read_text() and not (world.dir / f"{pair.second}.checked").exists(), "a check has come too early"
    )
    well.unlink()
    pair.await_log((pair.first, ["stop:disk"], 0), (pair.second, ["start:disk"], 0))


@case(seconds=18, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_keeps_lease_while_stop_fails(world: World) -> None:
    """While a resource cannot be stopped, the earlier ones stay and no other host starts, beyond grace and lease."""
    pair = Pair(world, ADDRESSES, ocf("disk"), ocf("route"), "grace = 0.5")
    pair.await_log((pair.first, STARTS[:2], 2))
    blocker = world.dir / f"{pair.first}.route.stop"
    blocker.touch()
    ctl(pair.agents[pair.first], "disable")
    world.wait("the third attempt", 10, lambda: pair.errors(pair.first).count("ocf route CANNOT BE STOPPED") >= 3)
    check(not pair.log.read_text() and pair.addresses(pair.first) == 2, f"meanwhile: {pair.log.read_text()}")
    blocker.unlink()
    pair.await_log((pair.first, STOPS[1:], 2), (pair.second, STARTS[:2], 2))


@case(seconds=14, timing=STEADY)
def serve_moves_although_an_unstarted_resource_does_not_stop(world: World) -> None:
    """An agent with wrong parameters may fail both its start and its stop. Its monitor shows that nothing runs."""
    pair = Pair(world, ocf("disk"))
    pair.await_log((pair.first, ["start:disk"], 0))
    for action in ("start", "stop"):
        (world.dir / f"{pair.first}.route.{action}").touch()
    pair.write(pair.first, ocf("disk"), ocf("route"))
    pair.servers[pair.first].send_signal(signal.SIGHUP)
    pair.await_log((pair.first, ["stop:disk"], 0), (pair.second, ["start:disk"], 0))


@case(seconds=14, timing=STEADY)
def serve_watches_the_standby(world: World) -> None:
    """A resource that runs on the standby is stopped. A standby whose device is down withdraws its runner."""
    pair = Pair(world, ocf("disk"))
    pair.await_log((pair.first, ["start:disk"], 0))
    (world.dir / f"{pair.second}.disk").touch()
    pair.await_log((pair.second, ["stop:disk"], 0))
    check("runs although this node does not lead" in pair.errors(pair.second), "there is no warning")
    host = pair.hosts[pair.second]
    host.ip("link add eth1 up type veth peer name cable")
    pair.write(pair.second, 'vip = "10.78.0.9/24"', "device = eth1")
    pair.servers[pair.second].send_signal(signal.SIGHUP)
    pair.await_runners(pair.second, 0)
    leader = pair.agents[pair.first]
    world.wait("the cause", 5, lambda: ask(leader, "status")["groups"][0]["standbys"][pair.second]["cause"])
    done = ctl(leader, "handover", "--steady", pair.second)
    check(done.returncode == 1 and "cannot run (10.78.0.9/24 on eth1: waiting for the device" in done.stderr, done)
    host.ip("link set cable up")
    pair.await_runners(pair.second, 1)


@case(seconds=14, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_ends_with_the_lease(world: World) -> None:
    """With the agent frozen, a command that ignores SIGTERM and the addresses are gone before the successor starts."""
    stubborn = """exec = { "sh", "-c", 'trap "" TERM; echo $$ >"$DIR/$HOST.pid"; exec sleep 600' }"""
    pair = Pair(world, ADDRESSES, ocf("disk"), stubborn)
    pair.await_log((pair.first, ["start:disk"], 2))
    world.wait("the command", 5, lambda: (file := world.dir / f"{pair.first}.pid").exists() and file.read_text())
    pair.agents[pair.first].freeze()
    world.wait("the successor's addresses", 10, lambda: pair.addresses(pair.second))
    is_gone = pair.addresses(pair.first) == 0 and not os.path.exists(f"/proc/{pair.pid(pair.first)}")
    world.check_unless_stalled(is_gone, "the service outlives the lease")
    world.wait("the stop of the OCF resource", 5, lambda: not (world.dir / f"{pair.first}.disk").exists())
    pair.agents[pair.first].kill()


@case(seconds=14, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_reloads_only_changes(world: World) -> None:
    """A reload touches nothing before a change, a refused one nothing, and a new epoch only the command."""
    pair = Pair(world)
    name, agent = pair.first, pair.agents[pair.first]
    pair.await_log((name, STARTS, 2))
    more = 'vip = { "10.77.0.98/24", "10.77.0.99/24", "fd77::99/64" }'
    pair.write(name, more, ocf("disk"), ocf("route", 'params = "mark=2"'), pair.command())
    check(ctl(agent, "reload").returncode == 0, "the reload is refused")
    pair.await_log((name, ["stop:exec", "stop:route", "start:route2", "start:exec"], 3))
    check(pair.errors(name).count(": added") == 3 and ": removed" not in pair.errors(name), "an address was touched")

    pair.write(name, ADDRESSES, "unit = no-such-unit")
    done = ctl(agent, "reload")
    check(done.returncode == 1 and "no-such-unit.service" in done.stdout + done.stderr, done)
    pair.servers[name].send_signal(signal.SIGHUP)
    world.wait("the refusal", 5, lambda: "the reload is refused" in pair.errors(name))

    ctl(agent, "epoch", str(2**52))
    pair.await_log((name, ["stop:exec", "start:exec"], 3))
    check(int((world.dir / f"{name}.pid").read_text().split()[1]) > 2**52, "the command has the old epoch")


@case(seconds=10, timing=STEADY)
def serve_follows_metadata(world: World) -> None:
    """Actions get the advertised timeouts above 60 s, unless one is set. `--check` warns of wrong parameters."""
    (world.dir / "meta-data").write_text(METADATA)
    pair = Pair(world, ocf("disk"), ocf("route", "timeout = 30"))
    pair.await_log((pair.first, STARTS[:2], 0))
    pair.hand_over()
    pair.await_log((pair.first, STOPS[1:], 0), (pair.second, STARTS[:2], 0))
    for action, seconds in (("disk.start", 120), ("disk.stop", 60), ("disk.monitor", 90), ("route.start", 30)):
        file = world.dir / f"{pair.first}.{action}.timeout"
        world.wait(f"{seconds} s for {action}", 5, lambda f=file, s=seconds: f.read_text() == f"{s}000\n")

    pair.write("c", ocf("disk", 'params = { "mrak=1", "trace_ra=1" }'), ocf("route", 'params = "mark=1"'))
    wrong = ["disk: the agent has no parameter mrak", "disk: the agent requires the parameter mark"]
    pair.write(pair.first, ocf("disk", 'params = "mrak=1"'))
    preview = ctl(pair.agents[pair.first], "reload", "--dry-run")
    check(re.findall("service: ocf (.*?);", preview.stdout) == wrong, preview)
    for text, warnings in ((METADATA, wrong), (METADATA[:-20], []), ("", [])):
        (world.dir / "meta-data").write_text(text)
        words = ["env", f"OCF_ROOT={world.dir}", ACTORD, "--check", "-t", "local:", "-c", world.dir / "c.conf"]
        done = subprocess.run(words, capture_output=True, text=True, timeout=deadline(5), check=False)
        check(done.returncode == 0 and re.findall("service: ocf (.*?);", done.stderr) == warnings, done)


@case(seconds=10, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_starts_addresses_later(world: World) -> None:
    """With `vip-after`, the addresses come after the named resource, and go before it."""
    pair = Pair(world, ADDRESSES, "vip-after = disk", ocf("disk"), ocf("route"))
    old, new = pair.first, pair.second
    pair.await_log((old, ["start:disk"], 0), (old, ["start:route"], 2))
    pair.hand_over()
    pair.await_log(
        (old, ["stop:route"], 2), (old, ["stop:disk"], 0), (new, ["start:disk"], 0), (new, ["start:route"], 2)
    )


@case(seconds=12, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_reloads_in_order(world: World) -> None:
    """A timeout or a first address restarts nothing. Any other change restarts the later resources in place."""
    pair = Pair(world, ocf("disk"), ocf("route"))
    name = pair.first
    pair.await_log((name, STARTS[:2], 0))
    pair.write(name, ADDRESSES, ocf("disk", "timeout = 77"), ocf("route"))
    pair.servers[name].send_signal(signal.SIGHUP)
    world.wait("the new timeout", 5, lambda: (world.dir / f"{name}.disk.monitor.timeout").read_text() == "77000\n")
    world.wait("the addresses", 5, lambda: pair.addresses(name) == 2)
    changed = ocf("disk", 'params = "mark=2"')
    for lines, actions in (
        ((ocf("disk"), ocf("route"), pair.command()), "start:exec"),
        ((changed, ocf("route"), pair.command()), "stop:exec stop:route stop:disk start:disk2 start:route start:exec"),
        ((changed, pair.command()), "stop:exec stop:route start:exec"),
        ((changed, ocf("route"), pair.command()), "stop:exec start:route start:exec"),
        ((ocf("route"), changed), "stop:exec stop:route stop:disk2 start:route start:disk2"),
    ):
        pair.write(name, ADDRESSES, *lines)
        for options in (["--dry-run"], ["--dry-run"], []):
            check(not pair.log.read_text(), f"a dry run has done {pair.log.read_text()}")
            done = ctl(pair.agents[name], "reload", *options)
            plan = " ".join(map(":".join, re.findall(r"group g: (\w+) (?:ocf )?(\w+)", done.stdout)))
            check(done.returncode == 0 and plan == actions.replace("2", ""), done)
        pair.await_log((name, actions.split(), 2))


@case(seconds=16, timing=STEADY)
def serve_extends_systemds_timeout(world: World) -> None:
    """A stopping agent keeps asking systemd for more time while a resource stops."""
    pair = Pair(world, ocf("disk"))
    pair.await_log((pair.first, ["start:disk"], 0))
    (blocker := world.dir / f"{pair.first}.disk.stop.hangs").touch()
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(str(world.dir / f"{pair.first}.notify"))
        systemd.settimeout(deadline(5))
        pair.agents[pair.first].terminate()
        for _ in range(2):
            while systemd.recv(4096) != b"EXTEND_TIMEOUT_USEC=30000000":
                pass
    check(not pair.log.read_text(), f"meanwhile: {pair.log.read_text()}")
    blocker.unlink()
    pair.await_log((pair.first, ["stop:disk"], 0), (pair.second, ["start:disk"], 0))
    check(pair.agents[pair.first].wait(10) == 0, "the agent has not exited with 0")


@case(seconds=14, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_spares_ocf_daemons(world: World) -> None:
    """After a lost lease, an OCF agent's daemon lives until the agent's stop has ended. Then it is a leftover."""
    pair = Pair(world, ADDRESSES, ocf("disk", 'params = "daemon=1"'))
    pair.await_log((pair.first, ["start:disk"], 2))
    daemon = pathlib.Path("/proc", (world.dir / f"{pair.first}.disk.pid").read_text().strip())
    (blocker := world.dir / f"{pair.first}.disk.stop.hangs").touch()
    pair.agents[pair.first].freeze()
    pair.await_log((pair.second, ["start:disk"], 2))
    world.wait("the standby's stop", 5, lambda: "disk runs although" in pair.errors(pair.first))
    check(daemon.exists() and pair.addresses(pair.first) == 0, "the daemon is dead, or an address has stayed")
    blocker.unlink()
    world.wait("the end of the leftover", 5, lambda: not daemon.exists())
    check("CANNOT KILL" not in pair.errors(pair.first), "there is a false warning")
    pair.agents[pair.first].kill()


@case(seconds=16, timing=STEADY)
def serve_keeps_role_after_killed_keeper(world: World) -> None:
    """The process that watches the resources is killed. The role stays during the stop, as the verdict says."""
    pair = Pair(world, ocf("disk"))
    pair.await_log((pair.first, ["start:disk"], 0))
    (blocker := world.dir / f"{pair.first}.disk.stop.hangs").touch()
    for pid in family_of(pair.servers[pair.first].pid):
        with contextlib.suppress(OSError):
            if pathlib.Path(f"/proc/{pid}/comm").read_text() == "actorctl-keep\n":
                os.kill(pid, signal.SIGKILL)
    pair.await_cause(pair.second, "service-down", f"on {pair.first}, where ocf disk is stopping")
    check(not pair.log.read_text(), f"meanwhile: {pair.log.read_text()}")
    blocker.unlink()
    pair.await_log((pair.first, ["stop:disk"], 0), (pair.second, ["start:disk"], 0))


@case(seconds=30, timing=STEADY)
def serve_keeps_role_after_its_own_death(world: World) -> None:
    """All of `serve` is killed, as by systemd after the main process. The role stays until a new one has cleaned up."""
    pair = Pair(world, ocf("disk"))
    pair.await_log((pair.first, ["start:disk"], 0))
    pair.remove(pair.first, pair.servers[pair.first])
    pair.await_cause(pair.second, "service-down", "must run again to confirm the stop", 20)
    pair.head = "prefer = 90"
    pair.write(pair.first, *pair.lines)
    check("nothing can stop" in ctl(pair.agents[pair.first], "reload").stderr, "a reload has given up the role")
    check(not pair.log.read_text(), f"meanwhile: {pair.log.read_text()}")
    pair.serve(pair.first)
    pair.await_log((pair.first, ["stop:disk"], 0), (pair.second, ["start:disk"], 0))


@case(seconds=10, timing=STEADY)
def serve_reports_a_refused_reload(world: World) -> None:
    """`actorctl reload` fails if only `serve` refuses the file, and warns if it is silent. A dry run predicts it."""
    pair = Pair(world, ocf("disk"))
    name, agent, server = pair.first, pair.agents[pair.first], pair.servers[pair.first]
    pair.await_log((name, ["start:disk"], 0))
    for head, lines, status, words in (
        ("", pair.lines, 0, "serve would restart nothing"),
        ("prefer = 90", pair.lines, 0, "group g would be left"),
        ("prefix = other", pair.lines, 0, "would stop all services and restart, because prefix"),
        ("no-such-key = 1", pair.lines, 1, "no-such-key"),
    ):
        pair.head = head
        pair.write(name, *lines)
        done = ctl(agent, "reload", "--dry-run")
        check(done.returncode == status and words in done.stdout + done.stderr, done)

    # Only the agent can see this program, because `serve` has a mount namespace of its own.
    (world.dir / "hidden").mkdir()
    (world.dir / "hidden/program").touch(0o755)
    mount = ["mount", "-t", "tmpfs", "none", f"{world.dir}/hidden"]
    pair.hosts[name].run("nsenter", "--mount", "--target", str(server.pid), *mount)
    pair.head = ""
    pair.write(name, f'exec = "{world.dir}/hidden/program"')
    for options in (["--dry-run"], []):
        done = ctl(agent, "reload", *options)
        check(done.returncode == 1 and re.search("the new services: .*no such program", done.stderr), done)
    server.send_signal(signal.SIGSTOP)
    done = ctl(agent, "reload", "--timeout", "2")
    check(ctl(agent, "reload", "--dry-run", "--timeout", "1").returncode == 1, "an unanswered dry run has succeeded")
    server.send_signal(signal.SIGCONT)
    check(done.returncode == 0 and "has not answered in time" in done.stdout, done)
    check(not pair.log.read_text(), f"the service was touched: {pair.log.read_text()}")


@case(seconds=12, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_holds_many_addresses(world: World) -> None:
    """100 addresses need five processes, and move together. A second `serve` for the same file is refused."""
    pair = Pair(world, "vip = {" + ", ".join(f'"10.77.0.{100 + i}/24"' for i in range(100)) + "}")
    world.wait("all addresses", 5, lambda: pair.addresses(pair.first) == 100)
    check(len(family_of(pair.servers[pair.first].pid)) == 5, "the number of processes has changed")
    check(pair.serve(pair.first).wait(deadline(5)) == 125, "a second process runs the service")
    wait_until(now() + 0.3)
    check(pair.addresses(pair.first) == 100, "the second process has removed addresses")
    pair.hand_over()
    world.wait("all addresses on the successor", 5, lambda: pair.addresses(pair.second) == 100)
    check(pair.addresses(pair.first) == 0, "the old leader keeps an address")


@case(seconds=30, timing=STEADY)
def serve_names_slow_transitions(world: World) -> None:
    """A stop and a start that hang are named on both hosts, with the resource, the host and the time so far."""
    pair = Pair(world, ocf("disk"), ocf("route"))
    pair.await_ok()
    stop, start = world.dir / f"{pair.first}.route.stop.hangs", world.dir / f"{pair.second}.disk.start.hangs"
    stop.touch()
    start.touch()
    ctl(pair.agents[pair.first], "handover", "--steady", "--timeout", "1", pair.second)
    for file, host, words in ((stop, pair.first, "route is stopping"), (start, pair.second, "disk is starting")):
        for name in "ab":
            pair.await_cause(name, "service-down", rf"on {host}, where ocf {words} \(\d+ s so far\)")
        file.unlink()
    pair.await_ok()


@case(seconds=25, timing=STEADY)
def serve_gives_up_a_frozen_keeper(world: World) -> None:
    """The process that watches the resources is suspended. The service stops in order, and moves."""
    pair = Pair(world, ocf("disk"))
    pair.await_log((pair.first, ["start:disk"], 0))
    send_all(keepers_of(pair.servers[pair.first].pid), signal.SIGSTOP)
    pair.await_log((pair.first, ["stop:disk"], 0), (pair.second, ["start:disk"], 0), seconds=15)


def try_lock_resources(descriptor: int) -> bool:
    """Takes LOCK_RESOURCES, for which a keeper waits. A host holds it for as long as it runs the service."""
    try:
        fcntl.lockf(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, 2)
    except BlockingIOError:
        return False
    return True


@case(seconds=25, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_keeps_the_role_of_an_unsupervised_start(world: World) -> None:
    """Runner and supervisor freeze before the address is added. The keeper goes on, so no other host may start."""
    pair = Pair(world, ADDRESSES, f'exec = {{ "{world.dir}/command" }}')
    pair.await_log((pair.first, ["start:exec"], 2))
    pair.await_ok()
    server = pair.servers[pair.second].pid
    older = set(family_of(server))
    locks = {path for path in open_files(server) if path.endswith(".lock")}
    with open(locks.pop(), "r+") as lock:
        world.wait("the standby's lock", 10, lambda: try_lock_resources(lock.fileno()))
        ctl(pair.agents[pair.first], "handover", "--steady")
        world.wait("the keeper", 10, lambda: keepers_of(server))
        send_all(older, signal.SIGSTOP)
    pair.await_log((pair.first, ["stop:exec"], 2), (pair.second, ["start:exec"], 2))
    pair.await_cause(pair.first, "service-down", "does not respond")
    check(pair.log.read_text() == "", pair.log.read_text())


@case(seconds=35, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_forgives_an_interrupted_start(world: World) -> None:
    """A kill ends the service just after its start. After the backoff, the host is a standby again."""
    pair = Pair(world, 'vip = "10.77.0.99/24"', f'exec = {{ "{world.dir}/command" }}')
    pair.await_log((pair.first, ["start:exec"], 1))
    os.kill(int((world.dir / f"{pair.first}.pid").read_text().split()[0]), signal.SIGKILL)
    pair.await_log((pair.second, ["start:exec"], 1))
    leader = pair.agents[pair.second]
    world.wait("the backoff", 10, lambda: "backoff" in ctl(leader, "check").stdout)
    world.wait("a standby", 20, lambda: "1 standby can take over" in ctl(leader, "check").stdout)


@case(seconds=45, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_tests_the_standby(world: World) -> None:
    """A hand-over tests the standby first. One that is not ready is named and avoided, but serves in an emergency."""
    script = '[ ! -e "$DIR/$HOST.broken" ] && { [ ! -e "$DIR/$HOST.slow" ] || sleep 60; }'
    pair = Pair(world, ADDRESSES, ocf("disk"), ocf("route"), f"ready {{ exec = {{ sh, -c, '{script}' }} timeout = 2 }}")
    leader, standby = pair.agents[pair.first], pair.agents[pair.second]
    pair.await_log((pair.first, STARTS[:2], 2))
    for harmless in (f"{pair.first}.broken", f"{pair.second}.route.validate-all", f"{pair.second}.disk.validate-all"):
        (world.dir / harmless).touch()
    for defect, words in (("disk.lacks", "ocf disk fails"), ("slow", "timed out"), ("broken", "number 1 fails")):
        ctl(standby, "reload")
        world.wait("a ready standby", 10, lambda: "unready" not in ctl(leader, "--json", "status").stdout)
        pair.await_ok()
        (file := world.dir / f"{pair.second}.{defect}").touch()
        for attempt in ("tests it", "knows the result"):
            done = ctl(leader, "handover", "--steady", pair.second)
            check(done.returncode == 1 and words in done.stderr, f"a hand-over that {attempt}: {done}")
        if defect != "broken":
            file.unlink()
    for name in "ab":
        pair.await_cause(name, "no-standby", f"{pair.second} .*`ready` check number 1 fails")
    check(not pair.log.read_text(), f"the service was touched: {pair.log.read_text()}")
    ctl(leader, "disable")
    pair.await_log((pair.first, STOPS[1:], 2), (pair.second, STARTS[:2], 2))
    (world.dir / f"{pair.first}.broken").unlink()
    pair.await_cause(pair.second, "no-standby", "it is disabled")
    ctl(leader, "enable")
    pair.await_ok()
    check(not pair.log.read_text(), f"the leader's own `ready` has stopped it: {pair.log.read_text()}")


@case(seconds=45, timing=STEADY)
def serve_says_what_it_withholds(world: World) -> None:
    """A preferred host on which the start has failed says that it does not preempt. Disabled, it is never silent."""
    pair = Pair(world, ocf("disk"))
    standby = pair.agents[pair.second]
    pair.await_log((pair.first, ["start:disk"], 0))
    (world.dir / f"{pair.second}.disk.start").touch()
    pair.head = "prefer = 90 preempt = true"
    pair.write(pair.second, *pair.lines)
    standby.left_at.append(now())
    ctl(standby, "reload")
    pair.await_cause(pair.second, "move-withheld", f"^{pair.second} does not preempt {pair.first}, because", 20)
    pair.await_cause(pair.first, "no-standby", "has failed there")
    ctl(standby, "disable")
    pair.await_cause(pair.first, "no-standby", "it is disabled")
    standby.kill()
    left = world.await_event("leave", 15, node=pair.agents[pair.first], after=now() - 1)
    wait_until(now() + 8)
    verdict = verdict_of(pair.agents[pair.first])
    check("it is disabled" in verdict["summary"] and "silent" not in str(verdict), f"after {left}: {verdict}")


@case(seconds=50, timing=STEADY, real_clock=ADDRESS_LIFETIME)
def serve_compares_hosts(world: World) -> None:
    """Other addresses, arguments and files are named after 30 s; another order, spelling or device is no difference."""
    for name in "ab":
        for folder in ("same", "other"):
            (world.dir / name / folder / "sub").mkdir(parents=True)
            (world.dir / name / folder / "sub/file").write_text("text")
        os.mkfifo(world.dir / name / "same/fifo")
        (world.dir / name / "same/link").symlink_to(world.dir / name / "same/sub/file")
    files = f'compare = {{ "{world.dir}/HOSTNAME/same", "{world.dir}/HOSTNAME/other" }} compare-arguments = true'
    pair = Pair(world, ADDRESSES, ocf("disk"), ocf("route"), files, has_key=True)
    pair.await_log((pair.first, STARTS[:2], 2))
    pair.await_ok()
    addresses = 'vip = { "FD77:0::99/64", "10.77.0.99/24" } device = eth0'
    pair.write(pair.second, addresses, ocf("disk"), ocf("route", 'params = "mark=2"'), files)
    file = world.dir / pair.second / "other/sub/file"
    file.write_text("test")
    start = now()
    ctl(pair.agents[pair.second], "reload")
    words = f"^{pair.second} differs from {pair.first} in ocf route, {world.dir}/{pair.first}/other$"
    pair.await_cause(pair.first, "hosts-differ", words, 35)
    check(now() - start >= 30, "there was no allowance for editing")
    check("digest" not in ctl(pair.agents[pair.first], "--json", "status").stdout, "the API shows digests")
    file.write_text("text")
    pair.write(pair.second, *pair.lines)
    ctl(pair.agents[pair.second], "reload")
    pair.await_ok()
    check(not pair.log.read_text(), f"the service was touched: {pair.log.read_text()}")


@case(seconds=3)
def serve_refuses_wrong_blocks(world: World) -> None:
    """`actord --check` names what the host lacks, and `serve` refuses a file that others can write."""
    require_vip()
    host, file = start_lan(world, "a").host(1), world.dir / "a.conf"

    def run(text: str, *command: object, mode: int = 0o644) -> subprocess.CompletedProcess:
        file.write_text(text)
        file.chmod(mode)
        words = [*host.prefix, *map(str, command), "-c", str(file)]
        return subprocess.run(words, capture_output=True, text=True, timeout=deadline(5), check=False)

    right = 'transport = "local:" group g { service { vip = "10.77.0.99/24" } }\n'
    done = run(right, ACTORD, "--check")
    check(done.returncode == 0 and "service: vip 10.77.0.99/24" in done.stdout, done)
    for lines, words in (
        ('ocf a { agent = "heartbeat:NoSuch" }', "there is no agent"),
        ("unit = no-such-unit", "unit no-such-unit.service: this host has no such unit"),
        ('vip = "10.78.0.9/24"', "no device of this host is in that subnet"),
        ('vip = "10.78.0.9/24" device = eth7', "device eth7"),
        ('vip = "10.77.0.99"', "vip 10.77.0.99 is already in the service of group g"),
        ("container = web engine = no-such-engine", "no program no-such-engine"),
        ('vip = "10.77.0.98/24" exec = sh vip-after = sh', "vip-after sh: needs vip, and an ocf"),
        ("unit = a unit += b vip-after = b", "vip-after b: needs vip"),
        ("exec = no-such-program", "no such program"),
        ("exec = sh ready { exec = no-such-program }", "ready no-such-program: there is no such program"),
        ('exec = sh compare = "etc"', "absolute paths"),
        ('exec = sh compare = "/etc"', "need key-file"),
        ("exec = sh compare-arguments = yes", "need key-file"),
        ("exec = sh compare-hosts = maybe", "must be true or false"),
        ("exec = sh user = no-such-user", "no such user"),
    ):
        done = run(right + f"group h {{ service {{ {lines} }} }}", ACTORD, "--check")
        check(done.returncode == 2 and "a.conf:2: service: " in done.stderr and words in done.stderr, done)
    for command in ((ACTORD, "--check"), (ACTORCTL, "-s", world.dir / "none.sock", "serve")):
        done = run(right, *command, mode=0o664)
        check(done.returncode == 2 and "other users can write" in done.stderr, done)
    done = run('key-file = "${ONLY_THE_AGENT_HAS_THIS}"\n' + right, ACTORD, "--print-services")
    check(done.returncode == 0 and "10.77.0.99/24" in done.stdout, done)


def disk(device: str, more: str = "") -> str:
    return f'ocf disk {{ agent = "test:Filesystem" params = {{ "device={device}" }} timeout = 40 {more} }}'


@case(seconds=60, timing=STEADY)
def serve_waits_for_a_disk(world: World) -> None:
    """A successor waits for the disk's stop timeout, but not at the first start, after a move or after a clean exit."""
    pair = Pair(world, disk("/dev/sdb1"))
    first, second = pair.first, pair.second
    pair.await_log((first, ["start:disk"], 0), seconds=3)
    pair.hand_over()
    pair.await_log((first, ["stop:disk"], 0), (second, ["start:disk"], 0), seconds=3)
    pair.agents[second].terminate()
    pair.await_log((second, ["stop:disk"], 0), (first, ["start:disk"], 0), seconds=3)

    pair.agents[second].wait(5)
    prefix = ("env", f"OCF_ROOT={pair.ocf_root}")
    standby = start_agent(world, second, "-c", str(world.dir / f"{second}.conf"), prefix=prefix)
    world.wait("a standby", 20, lambda: ctl(standby, "check").returncode == 0)
    frozen = pair.agents[first].freeze()
    world.wait("the cause", 10, lambda: "waits 40 s" in ctl(standby, "check").stdout)
    pair.await_log((first, ["stop:disk"], 0), (second, ["start:disk"], 0), seconds=45)
    check(now() - frozen > 40, f"the disk is mounted after {now() - frozen:.1f} s")


@case(seconds=2)
def serve_waits_only_for_unfenced_block_devices(world: World) -> None:
    """`--check` adds the wait to the bounds, unless the disk is `fenced` or no block device."""
    agent = world.dir / "resource.d/test/Filesystem"
    subprocess.run(["install", "-D", "/dev/stdin", agent], input=b"#!/bin/sh\nexit 3\n", check=True)
    config = world.dir / "disk.conf"
    config.touch(0o644)
    waiting = [disk("/dev/sdb1"), disk("UUID=1234"), disk("-L data")]
    for resource in [*waiting, disk("/dev/sdb1", "fenced = true"), disk("nas:/data"), disk("/srv")]:
        config.write_text(f"transport = 'local:'\ngroup g {{ service {{ {resource} }} }}\n")
        command = ["env", f"OCF_ROOT={world.dir}", ACTORD, "--check", "-c", config]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        check(done.returncode == 0 and ("include 40 s" in done.stdout) == (resource in waiting), done)


@case(seconds=2)
def serve_waits_for_what_stops_before_a_disk(world: World) -> None:
    """The wait includes each OCF resource that starts after a disk, with the timeout that its agent advertises."""
    metadata = '<resource-agent><actions><action name="stop" timeout="120s"/></actions></resource-agent>'
    for name in ("Filesystem", "Agent"):
        subprocess.run(["install", "-D", "/dev/stdin", world.dir / "resource.d/test" / name],
                       input=f"#!/bin/sh\necho '{metadata}'\n".encode(), check=True)
    config = world.dir / "disk.conf"
    config.touch(0o644)
    before, after = ocf("before", "timeout = 7"), ocf("after", "timeout = 5")
    for resources, wait in (
        ((before, disk("/dev/sdb1")), 40),
        ((before, disk("/dev/sdb1"), after), 45),
        ((disk("/dev/sdb1"), ocf("database"), ocf("fenced", "timeout = 5 fenced = true")), 165),
        ((disk("/dev/sdb1", "fenced = true"), after), None),
        ((before, after), None),
    ):
        config.write_text(f"transport = 'local:'\ngroup g {{ service {{ {' '.join(resources)} }} }}\n")
        checked, printed = (
            subprocess.run(["env", f"OCF_ROOT={world.dir}", ACTORD, option, "-c", config],
                           capture_output=True, text=True, check=True).stdout
            for option in ("--check", "--print-services")
        )
        check(f"include {wait} s" in checked if wait else "bounds include" not in checked, checked)
        check(json.loads(printed)["services"]["g"].get("unmount") == wait, printed)


@case(seconds=1)
def serve_needs_a_transport(world: World) -> None:
    """Without one, each host would be a group of its own, and run the service."""
    config = world.dir / "alone.conf"
    config.touch(0o644)
    config.write_text("group g { service { exec = /bin/true } }\n")
    for options, status in ((), 2), (("--check",), 2), (("--check", "-t", "local:"), 0):
        done = subprocess.run([ACTORD, "-c", config, *options], capture_output=True, text=True, timeout=5, check=False)
        check(done.returncode == status and (status == 0 or "needs `transport`" in done.stderr), done)
