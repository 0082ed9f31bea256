# SPDX-License-Identifier: MIT
"""Orders from any host: stop, start, pause, resume, restart, move, drill, and `wait-for-all`."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess

from cases import case
from clock import check
from ctl import ask, ctl, start_agent
from operated_group import Group, send_all
from processes import family_of
from served_pair import keepers_of
from world import STEADY, World

REASON = "new \"schema\" <b>&amp;</b> $(id) '%s'\nsecond line \x1b[2J ü"


@case(seconds=30, timing=STEADY)
def stop_outlasts_reboots(world: World) -> None:
    """A stop from the standby starts nothing there, raises no alarm, and holds on a host that boots alone."""
    group = Group(world)
    first, second = group.first, group.second
    group.order(second, "stop", "--reason", REASON)
    group.expect(f"{first} stop")
    group.order(first, "move", status=1, says="stopped; run `actorctl start`")
    group.await_monitors(first, 5)
    for name in "ab":
        verdict = group.verdict(name)
        check(verdict["state"] == "ok" and verdict["summary"].startswith("stopped"), f"{name}: {verdict}")
        check((verdict["mode"]["reason"], verdict["mode"]["issuer"]) == (REASON, second), f"{name}: {verdict}")
        for words in ("check", "history"):
            output = ctl(group.agents[name], words).stdout
            check("<b>&amp;</b> $(id) '%s'" in output and not re.search("\x1b|\nsecond", output), output)
    group.cut_power(first, second)
    group.boot(first)
    group.order(first, "start", status=1, says=f"{second} does not respond")
    group.await_monitors(first, 3)
    group.expect()
    group.order(first, "start", "--force", says=f"runs on {first}")
    group.expect(f"{first} start")
    group.boot(second)
    world.wait("the missed order", 5, lambda: group.verdict(second)["mode"]["name"] == "running")


@case(seconds=20, timing=STEADY)
def forced_stop_reaches_returning_host(world: World) -> None:
    """A host that was absent learns of the stop before it can lead. One that cannot store an order is named."""
    group = Group(world)
    first, second = group.first, group.second
    group.cut_power(second)
    group.order(first, "stop", status=1, says=f"{second} does not respond")
    group.expect()
    group.order(first, "stop", "--force", says=f"did not reach {second}, where the service may still run")
    group.boot(second)
    group.await_monitors(second, 5)
    group.expect(f"{first} stop")
    record = world.dir / f"{second}.state/g+{second}.orders"
    record.unlink()
    record.mkdir()
    group.order(first, "stop", status=1, says=f"{second} cannot store.*stays in force")
    group.await_cause(first, "mode-differs", second)
    group.order(first, "start", says=f"runs on .*cannot be stored on {second}")
    group.order(first, "stop", "--force", says=f"cannot be stored on {second}")
    group.order(first, "start", status=1, says=f"{second} cannot store.*is down")


@case(seconds=25, timing=STEADY)
def pause_allows_work_by_hand(world: World) -> None:
    """Nothing reacts to a stop or start by hand, or to a failing check. `resume` adopts or starts the resource."""
    group = Group(world, options=("--health", f"/usr/bin/test ! -e {world.dir}/sick"))
    first, second = group.first, group.second
    group.order(second, "pause", says=f"paused on {first}.*lost lease")
    group.order(first, "handover", "--steady", status=1, says="paused")
    group.order(second, "disable", "--node", first, status=1, says="would stop the paused")
    with open(world.dir / f"{first}.conf", "a", encoding="ascii") as file:
        file.write("prefer = 7\n")
    group.order(first, "reload", "--dry-run", status=1, says="would stop the paused")
    group.order(first, "reload", status=1, says="would stop the paused")
    (world.dir / "sick").touch()
    (world.dir / f"{first}.runs").rename(world.dir / f"{second}.runs")
    group.await_monitors(first, 18)
    check(all(group.verdict(name)["state"] == "ok" for name in "ab"), f"a pause alarms: {group.verdict(first)}")
    check("is not up" in group.verdict(first)["summary"], group.verdict(first))
    (world.dir / f"{second}.runs").rename(world.dir / f"{first}.runs")
    (world.dir / "sick").unlink()
    group.order(second, "resume", says=f"runs on {first}")
    group.expect()

    group.order(first, "pause")
    (world.dir / f"{first}.runs").unlink()
    group.order(first, "resume")
    group.expect(f"{first} start")

    group.order(first, "pause")
    (world.dir / f"{first}.runs").unlink()
    group.order(second, "stop")
    group.order(second, "pause", says=f"paused on {second}")
    (world.dir / f"{second}.runs").touch()
    group.await_monitors(second, 2)
    group.expect()
    group.order(first, "stop")
    group.expect(f"{second} stop")


@case(seconds=25, timing=STEADY)
def pause_keeps_the_lease(world: World) -> None:
    """The death of the paused host's agent stops the service, raises an alarm, and starts it nowhere."""
    group = Group(world)
    first, second = group.first, group.second
    group.order(first, "pause")
    group.agents[first].kill()
    group.await_cause(second, "no-leader", "resume --force")
    group.expect(f"{first} stop")
    group.order(second, "resume", "--force")
    group.expect(f"{second} start")


@case(seconds=25, timing=STEADY)
def unconfirmed_stop_raises_alarm(world: World) -> None:
    """A stop does not hide a resource that has outlived `actorctl serve`."""
    group = Group(world)
    group.cut_power(group.second)
    send_all(family_of(group.runners[group.first].process.pid), signal.SIGSTOP)
    group.order(group.first, "stop", "--force", "--timeout", "4", status=75, says="continues")
    group.await_cause(group.first, "service-stuck", "not confirmed")


@case(seconds=25, timing=STEADY)
def move_reports_its_outcome(world: World) -> None:
    """Without a key, `restart` and `move` work from the standby, wait for a slow stop, and report a failed start."""
    group = Group(world, has_key=False)
    first, second = group.first, group.second
    group.order(second, "stop", status=1, says="key-file")
    group.order(second, "disable", "--node", first, status=1, says="key-file")
    group.order(second, "move", "nobody", status=1, says="nobody is unknown")
    group.order(second, "restart", says=f"runs on {first}")
    group.expect(f"{first} stop", f"{first} start")

    hang = world.dir / f"{first}.stop.hangs"
    hang.touch()
    with subprocess.Popen(group.command(second, "move", "--timeout", "60"), stdout=subprocess.PIPE, text=True) as move:
        check(any("ocf disk is stopping" in line for line in move.stdout), "the slow stop is not shown")
        group.order(second, "restart", status=1, says="`actorctl move` is still in progress")
        hang.unlink()
        check(f"runs on {second}" in move.stdout.read() and move.wait() == 0, "the move has failed")
    group.expect(f"{first} stop", f"{second} start")

    (world.dir / f"{first}.start").touch()
    group.order(second, "move", first, status=1, says=f"has failed on {first} .ocf disk has not started")
    world.wait("the return", 10, lambda: group.log() == [f"{second} stop", f"{second} start"])


@case(seconds=20, timing=STEADY)
def handover_waits_for_slow_stop(world: World) -> None:
    """`handover --steady` succeeds although the stop outlasts the default timeout of 10 s."""
    group = Group(world)
    hang = world.dir / f"{group.first}.stop.hangs"
    hang.touch()
    with subprocess.Popen(group.command(group.first, "handover", "--steady"), stderr=subprocess.PIPE) as handover:
        try:
            group.await_monitors(group.second, 7)
        finally:
            hang.unlink()
        check(b"still stopping" in handover.stderr.read() and handover.wait() == 0, "the hand-over has failed")


@case(seconds=35, timing=STEADY)
def drill_proves_each_standby(world: World) -> None:
    """A drill visits each standby despite `preempt`. Its result outlasts a reboot, but not a changed file."""
    compared = world.dir / "compared"
    compared.write_text("one")
    group = Group(world, service=f'compare = {{ "{compared}" }}')
    group.boot("c", "--prefer", "50", "--preempt")
    world.wait("the preemption", 15, lambda: "c start" in group.log())
    group.expect(f"{group.first} stop", "c start")
    group.order("a", "move", "a", status=1, says="c has `preempt`")
    group.order("a", "drill", says=r"(?s)proved on a, after an outage of \d.*proved on b.*runs on c")
    group.expect(*(line for name in "ab" for line in ("c stop", f"{name} start", f"{name} stop", "c start")))
    group.cut_power("b")
    group.boot("b")
    world.wait("the results", 10, lambda: {proof["node"] for proof in group.verdict("b")["proved"]} == set("abc"))
    world.wait("the summary", 10, lambda: "last proved on b just now" in group.verdict("c")["summary"])
    compared.write_text("two")
    group.order("c", "reload")
    world.wait("the withdrawal", 10, lambda: not group.verdict("c")["proved"])


def strict_group(world: World, runs: bool = False) -> Group:
    key = world.dir / "strict.key"
    key.touch(0o600)
    key.write_text(os.urandom(32).hex())
    options = ("--strict", "STATE/store", "--strict-expect", "3", "--strict-key", str(key))
    return Group(world, "abc", options=(*options, "--strict-listen", "127.0.0.1:0"), runs=runs)


@case(seconds=25, timing=STEADY)
def pause_in_strict_group(world: World) -> None:
    """No hand-over ends a pause. A Raft leader that may run nothing hides no outage, and is not in the history."""
    group = strict_group(world)
    first, second = group.first, group.second
    group.order(second, "pause")
    for words in (["handover"], ["strict", "handover"]):
        group.order(first, *words, second, status=1, says="would stop the paused")
    group.cut_power(first)
    group.await_cause(second, "no-leader", "resume --force")
    group.boot(first)
    world.wait("the role", 20, lambda: ctl(group.agents[first], "is-leader").returncode == 0)
    # A leader that has no runner yet would pass the role on at the resume.
    world.wait("its runner", 20, lambda: ask(group.agents[first], "status")["groups"][0]["runners"])
    group.order(second, "resume")
    group.order(first, "strict", "handover", second)
    world.wait("the move", 10, lambda: f"on request; {second} took over" in ctl(group.agents[second], "history").stdout)
    check("unknown" not in (history := ctl(group.agents[second], "history").stdout), history)


@case(seconds=25, timing=STEADY)
def orders_in_strict_group(world: World) -> None:
    """All orders but `pause` work for `run`. Raft keeps one leader while the service is stopped."""
    group = strict_group(world, runs=True)
    first, second = group.first, group.second
    group.order(second, "pause", status=1, says="needs `actorctl serve`")
    group.order(second, "restart")
    group.expect(f"{first} stop", f"{first} start")
    group.order(second, "move", second)
    group.expect(f"{first} stop", f"{second} start")
    group.order(first, "stop")
    group.expect(f"{second} stop")
    group.order(first, "call", "counter/n", "add", "1")
    term = ask(group.agents[first], "strict", "status")["term"]
    group.order(first, "lock", "work", "--", "sleep", "3")
    check(ask(group.agents[first], "strict", "status")["term"] <= term + 1, "the leadership circles")
    for name in "abc".replace(first, ""):
        group.order(first, "disable", "--all", "--node", name)
    group.order(second, "start", says=f"runs on {first}")
    group.expect(f"{first} start")
    group.order(first, "enable", "--node", second)
    check(ask(group.agents[second], "status")["groups"][0]["enabled"], "the node stays disabled")


@case(seconds=55, timing=STEADY)
def wait_for_all_protects_data(world: World) -> None:
    """A failover needs only a majority. After a total stop, the host that ran the service last starts it."""
    voters = ("--voters", "a", "--voters", "b", "--voters", "c")
    group = Group(world, "abc", service="wait-for-all = true", options=voters, has_key=False)
    stale = group.first
    group.cut_power(stale)
    last = world.wait("the failover", 10, group.log)[0].split()[0]
    other = "abc".replace(stale, "").replace(last, "")
    record = world.dir / f"{last}.state/g+{last}.orders"
    world.wait("the stored epoch", 5, lambda: json.loads(record.read_text())["record"]["report"][1])
    group.cut_power(other, last)
    group.expect(f"{last} start")
    group.boot(stale, "--prefer", "90")
    group.boot(other)
    group.await_cause(stale, "waiting-for-all", f"waits for {last}")
    group.await_monitors(stale, 3)
    group.expect()
    group.boot(last)
    world.wait("the start", 15, group.log)
    group.expect(f"{last} start")

    group.cut_power(*"abc")
    group.boot(stale)
    group.boot(other)
    group.order(other, "start", "--force")
    group.expect(f"{other} start")


@case(seconds=20, timing=STEADY)
def optional_check_refuses_move(world: World) -> None:
    """It would undo the move, but leaves a drill alone. A host without the service can pause a stopped one."""
    script = 'test ! -e "$DIR/$HOST.sick"'
    group = Group(world, checks=f"check {{ exec = {{ sh, -c, '{script}' }} optional = true interval = 0.2 }}")
    first, second = group.first, group.second
    (world.dir / f"{second}.sick").touch()
    group.await_cause(second, "check-failing")
    group.order(first, "move", status=1, says=f"optional check fails on {second}")
    group.expect()
    group.order(first, "drill", says=f"proved on {second}")
    group.order(first, "stop")
    group.agents["c"] = start_agent(world, "c", *group.options)
    world.wait("the mode", 10, lambda: group.verdict("c")["mode"]["name"] == "stopped")
    group.order("c", "pause", says="paused on [ab]")


@case(seconds=10, timing=STEADY)
def interrupted_start_is_cleaned_up(world: World) -> None:
    """The lease ends during an OCF start. The agent is asked to stop, although its probe finds nothing."""
    group = Group(world)
    for action in ("start", "stop"):
        (world.dir / f"{group.second}.{action}.hangs").touch()
    group.order(group.first, "handover", "--steady")
    world.wait("the start", 10, (world.dir / f"{group.second}.start.waits").exists)
    group.agents[group.second].kill()
    world.wait("the stop", 10, (world.dir / f"{group.second}.stop.waits").exists)


@case(seconds=10, timing=STEADY)
def removed_resource_stops_after_kill(world: World) -> None:
    """A pause defers the reload that removes a resource. Then the keeper is killed, as at the end of a lease."""
    group = Group(world)
    group.order(group.first, "pause")
    (world.dir / f"{group.first}.conf").write_text("group g { service { exec = { sleep, 60 } } }\n")
    group.order(group.first, "reload", says="stop ocf disk")
    group.await_monitors(group.first, 2)
    send_all(keepers_of(group.runners[group.first].process.pid), signal.SIGKILL)
    world.wait("the stop", 10, lambda: group.log() == [f"{group.first} stop"])


@case(seconds=15, timing=STEADY)
def non_voter_is_no_standby(world: World) -> None:
    """Neither the verdict nor a drill counts a host that has the service but cannot lead."""
    group = Group(world, "abc", options=("--voters", "a,b,c"))
    group.boot("d")
    world.wait("its runner", 10, lambda: "d" in ask(group.agents["a"], "status")["groups"][0]["standbys"])
    group.order("a", "drill")
    world.wait("the count", 10, lambda: "2 standbys can" in group.verdict("a")["summary"])


@case(seconds=15, timing=STEADY)
def orders_after_a_removal(world: World) -> None:
    """A reload that joins the group again, as for new voters, also forgets a host that is gone."""
    group = Group(world)
    group.cut_power(group.second)
    with open(world.dir / f"{group.first}.conf", "a", encoding="ascii") as file:
        file.write("prefer = 7\n")
    group.order(group.first, "reload", says="was left")
    world.wait("the service", 20, lambda: len(group.log()) == 2)
    group.order(group.first, "stop")


@case(seconds=35, timing=STEADY)
def reinstalled_host_does_not_start(world: World) -> None:
    """Under `wait-for-all`, a standby that has only witnessed the run outranks the leader with an empty disk."""
    group = Group(world, "abc", service="wait-for-all = true", options=("--voters", "a,b,c"))
    record = world.dir / f"{group.second}.state/g+{group.second}.orders"
    world.wait("the witnessed run", 10, lambda: "seen" in json.loads(record.read_text())["record"])
    group.cut_power(*"abc")
    for name in "abc".replace(group.second, ""):
        shutil.rmtree(world.dir / f"{name}.state")
        group.boot(name, "--prefer", "90")
    group.boot(group.second)
    world.wait("the start", 25, group.log)
    group.expect(f"{group.second} start")


@case(seconds=25, timing=STEADY)
def start_waits_for_stray_resource(world: World) -> None:
    """`resume` and `start` wait for the slow stop of a resource that was started by hand on the standby."""
    group = Group(world)
    first, second = group.first, group.second
    hang = world.dir / f"{second}.stop.hangs"
    group.order(second, "disable")  # as the next leader, it would adopt the resource
    for begin, end in (("pause", "resume"), ("stop", "start")):
        group.order(first, begin)
        (world.dir / "log").write_text("")
        (world.dir / f"{first}.runs").unlink(missing_ok=True)
        hang.touch()
        (world.dir / f"{second}.runs").touch()
        with subprocess.Popen(group.command(first, end, "--timeout", "60"), stdout=subprocess.PIPE, text=True) as order:
            try:
                check(any(f"stopping the service on {second}" in line for line in order.stdout), "no stop is shown")
                with contextlib.suppress(subprocess.TimeoutExpired):
                    order.wait(6)  # a leader that waits runs no monitor that could be counted
                group.expect()
            finally:
                hang.unlink()
            check("runs on" in order.stdout.read() and order.wait() == 0, f"{end} has failed")
        check([line.split()[1] for line in group.log()] == ["stop", "start"], group.log())


@case(seconds=35, timing=STEADY)
def unreadable_order_keeps_host_waiting(world: World) -> None:
    """A host with a damaged record learns the mode from another. If all have lost it, they wait across reboots."""
    group = Group(world)
    first, second = group.first, group.second

    def damage(*names):
        group.cut_power(*names)
        for name in names:
            (world.dir / f"{name}.state/g+{name}.orders").write_text("{")
            group.boot(name)

    damage(second)
    group.await_ok("ab")
    group.order(first, "stop")
    damage(first, second)
    group.await_cause(first, "mode-differs", "could not read")
    group.cut_power(first)
    group.boot(first)
    group.await_cause(first, "mode-differs", "could not read")
    group.order(first, "start", status=1, says="could not read")
    group.expect(f"{first} stop")
    group.order(first, "start", "--force", says="runs on")


@case(seconds=20, timing=STEADY)
def returning_order_is_reported(world: World) -> None:
    """A host that has missed a forced stop runs the service. The history and the verdict say why it stops later."""
    group = Group(world)
    first, second = group.first, group.second
    group.cut_power(second)
    group.order(first, "stop", "--force")
    group.cut_power(first)
    group.boot(second)
    world.wait("the start", 20, lambda: f"{second} start" in group.log())
    group.boot(first)
    world.wait("the stop", 10, lambda: f"{second} stop" in group.log())
    group.order(second, "history", says=f"earlier order from {first} has only now arrived")
    group.await_cause(first, "order-late", "stopped")
    group.cut_power(first, second)
    for name in (second, first):
        group.boot(name)
        group.await_cause(name, "order-late")
    group.order(second, "stop")
    group.await_ok("ab")


@case(seconds=15, timing=STEADY)
def pause_lets_a_move_finish(world: World) -> None:
    """A pause during a move leaves the service running. A pause of a service that is down says so."""
    group = Group(world)
    first, second = group.first, group.second
    hang = world.dir / f"{first}.stop.hangs"
    hang.touch()
    group.order(first, "move", "--timeout", "1", status=75)
    world.wait("the stop", 10, (world.dir / f"{first}.stop.waits").exists)
    group.order(second, "pause", "--timeout", "2", status=75)
    hang.unlink()
    world.wait("the pause", 10, lambda: group.verdict(first)["mode"]["name"] == "paused")
    group.expect(f"{first} stop", f"{second} start")
    group.order(first, "stop")
    group.order(first, "pause", says="is not up")


@case(seconds=20, timing=STEADY)
def failed_move_says_where_the_service_runs(world: World) -> None:
    """The target of a move dies during the stop. Another order says that it interrupts a restart."""
    group = Group(world)
    first, second = group.first, group.second
    hang = world.dir / f"{first}.stop.hangs"
    hang.touch()
    command = group.command(first, "move", "--timeout", "60")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as move:
        world.wait("the stop", 10, (world.dir / f"{first}.stop.waits").exists)
        group.cut_power(second)
        hang.unlink()
        error = move.stderr.read()
        check(re.search(f"{second} has stopped responding.*runs on {first}", error) and move.wait() == 1, error)
    hang.touch()
    group.order(first, "restart", "--timeout", "1", status=75)
    group.order(first, "stop", "--force", "--timeout", "1", status=75, says="interrupting `actorctl restart`")
    hang.unlink()


@case(seconds=20, timing=STEADY)
def drill_checks_all_standbys_first(world: World) -> None:
    """A drill causes no outage while a standby is unable, and `move` chooses the other one."""
    group = Group(world, "abc")
    first, second = group.first, group.second
    third = "abc".replace(first, "").replace(second, "")
    group.order(first, "disable", "--node", second)
    group.order(first, "drill", status=1, says=f"{second} cannot take it: it is disabled.*runs on {first}")
    group.expect()
    group.order(second, "move", says=f"runs on {third}")


@case(seconds=15, timing=STEADY)
def local_commands_report_their_limits(world: World) -> None:
    """`handover` moves only the turn. `disable` warns on the last able host, and fails if it cannot be stored."""
    group = Group(world)
    first, second = group.first, group.second
    world.wait("the note", 10, lambda: "only the turn" in ctl(group.agents[first], "handover", second).stderr)
    group.order(second, "disable", says=r"\A\Z")
    group.await_cause(first, "no-standby")
    group.order(second, "disable", "--node", first, says="may run nowhere")
    group.order(first, "enable", says=r"\A\Z")
    group.order(first, "disable", "--drain", says="may run nowhere")
    group.order(second, "enable")
    (world.dir / f"{second}.state/g+{second}.disabled").mkdir()
    for verb in ("disable", "enable"):
        group.order(second, verb, status=1, says=f"{verb}d only until its agent restarts.*Is a directory")
    epoch = world.dir / f"{second}.state/g+{second}.epoch"
    group.order(second, "epoch", str(2**52))
    check(int(epoch.read_text()) >= 2**52, "the command has not waited for the disk")
    epoch.with_name(f".{epoch.name}.new").mkdir()
    group.order(second, "epoch", str(2**52 + 1000), status=1, says="not on disk")


@case(seconds=20, timing=STEADY)
def order_interrupts_that_of_another_host(world: World) -> None:
    """Both commands say so. `disable` says that the service leaves its host."""
    group = Group(world)
    first, second = group.first, group.second
    group.await_ok("ab")
    group.order(first, "disable", says=f"is stopping on {first}")
    group.order(first, "start", says=f"runs on {second}")
    hang = world.dir / f"{second}.stop.hangs"
    hang.touch()
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with subprocess.Popen(group.command(first, "restart", "--timeout", "60"), **pipes) as restart:
        world.wait("the stop", 10, (world.dir / f"{second}.stop.waits").exists)
        with subprocess.Popen(group.command(second, "stop", "--timeout", "60"), **pipes) as stop:
            said = restart.stdout.read()
            hang.unlink()
            check(re.search(f"from {second} has replaced.*The service .* on {second}", said), said)
            said = stop.stdout.read()
            check(f"has interrupted `actorctl restart` on {first}" in said, said)


@case(seconds=20, timing=STEADY)
def unfinished_command_gives_the_phase(world: World) -> None:
    """One command is replaced by another on its own host, which then times out."""
    group = Group(world)
    first, second = group.first, group.second
    hang = world.dir / f"{first}.stop.hangs"
    hang.touch()
    command = group.command(second, "restart", "--timeout", "60")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as restart:
        try:
            world.wait("the stop", 10, (world.dir / f"{first}.stop.waits").exists)
            group.order(second, "stop", "--timeout", "6", status=75, says=f"continues.*is stopping on {first}")
        finally:
            hang.unlink()
        said = restart.stderr.read()
    check(re.search(f"has followed.*The service is .* on {first}", said) and restart.returncode == 1, said)


@case(seconds=20, timing=STEADY)
def broken_standby_holds_no_start_back(world: World) -> None:
    """Its OCF agent fails every action, which does not show that the resource is active."""
    group = Group(world)
    first, second = group.first, group.second
    for action in ("stop", "monitor"):
        (world.dir / f"{second}.{action}").touch()
    group.await_cause(first, "service-stuck")
    group.order(first, "restart", says=f"runs on {first}")
    group.order(first, "pause", "--timeout", "2", status=75)  # the standby keeps trying to stop
    group.order(first, "resume", "--timeout", "20", says=f"runs on {first}")


@case(seconds=25, timing=STEADY)
def standby_without_runner_is_probed(world: World) -> None:
    """A host that lacks a program cannot run the service, but may have its disk mounted."""
    group = Group(world)
    first, second = group.first, group.second
    group.order(first, "stop")
    program = shutil.copy("/bin/true", world.dir / "resource.d/test/Other")
    resources = 'ocf disk { agent = "test:Agent" interval = 600 } ocf other { agent = "test:Other" interval = 2 }'
    (world.dir / f"{second}.conf").write_text(f"group g {{ service {{ {resources} }} }}\n")
    group.order(second, "reload")
    os.unlink(program)
    world.wait("the dismissal", 10, lambda: ask(group.agents[second], "status")["groups"][0]["runners"] == 0)
    (world.dir / f"{second}.runs").touch()
    group.order(first, "start")
    group.expect(f"{first} stop", f"{second} stop", f"{first} start")


@case(seconds=15, timing=STEADY)
def restart_yields_to_a_move(world: World) -> None:
    """The restart ends as soon as the service runs elsewhere, and claims no interruption."""
    group = Group(world)
    first, second = group.first, group.second
    hang = world.dir / f"{first}.stop.hangs"
    hang.touch()
    command = group.command(second, "restart", "--timeout", "60")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as restart:
        try:
            world.wait("the stop", 10, (world.dir / f"{first}.stop.waits").exists)
            group.order(first, "move", "--timeout", "3", status=75)
        finally:
            hang.unlink()
        said = restart.stderr.read()
    check(re.search(f"from {first} has replaced.*runs on {second}", said) and "interrupted" not in said, said)
