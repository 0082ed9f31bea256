# SPDX-License-Identifier: MIT
"""Only the lease ends the role (rules L1, L6, L9), and what the setting `hold` adds.

tests/sim/test_exclusion.c has the random faults."""

import signal

from case_hung import StoppedLoop
from case_links import another_broker, key_options
from case_write_only_broker import Rules
from cases import case
from clock import check, now, wait_until
from ctl import ask, ctl, start_agent
from one_line import START, Job
from proxy import Proxy
from voting_pair import PAIR, await_roles
from world import DEFAULTS, NAMED, STEADY, World

LEASE = 10  # of the one line


def cable_to(world):
    proxy = Proxy(world.broker.port)
    world.stack.callback(proxy.close)
    return proxy


def start_leader(job, *options, **how):
    """A line behind its own cable, which runs the command."""
    cable = cable_to(job.world)
    leader = job.start(*options, url=cable.url, **how)
    job.await_start()
    return leader, cable


def start_standby(job, leader, *options):
    standby = job.start(*options)
    job.await_standby(leader)
    wait_until(now() + 5)
    return standby


def await_will(world, tap, name, after, seconds=5):
    """The will clears the node's record."""

    def payloads():
        return [heard.payload for heard in tap.on(f"actor/@/{name}", after)]

    world.wait(f"the will of {name}", seconds, lambda: b"" in payloads())


@case(seconds=100, timing=DEFAULTS)
def line_outlasts_restarts_of_the_broker(world: World) -> None:
    """The first start waits a lease, and says why. The command then stays through restarts of 2 s."""
    job, began = Job(world), now()
    leader = job.start()
    check(job.await_start()[0] - began > LEASE, "the first start has not waited for a lease")
    check(leader.said(r"its lease of 10 s; .* 11\.5 s"), leader.log)
    standby = start_standby(job, leader)
    check(not standby.said("its lease of"), standby.log)

    for stop in (world.broker.terminate, world.broker.kill) * 2:
        stop()
        world.broker.wait(5)
        wait_until(now() + 2)
        world.broker.start()
        wait_until(now() + 14.6)  # each restart meets another phase of the heartbeats
    check(len(job.starts()) == 1 and not leader.times("stopping"), "the command was interrupted")
    check(not leader.said(r"failed \(") and not standby.said(r"failed \("), leader.log + standby.log)


@case(seconds=50, timing=DEFAULTS)
def line_returns_quietly_after_a_restart_of_the_broker(world: World) -> None:
    """An outage ends just as it stops the command. That returns, and no line calls the pause a failure."""
    job = Job(world)
    lines = job.pair()
    world.broker.kill()
    world.wait("SIGTERM for the command", LEASE, lambda: lines[0].times("stopping"))
    job.await_start(START, world.broker.start())
    job.await_standby(lines[0])
    check(not any(line.said(r"failed \(") for line in lines), [line.log for line in lines])


@case(seconds=50, timing=DEFAULTS)
def line_gives_the_grace_in_a_long_outage(world: World) -> None:
    """A command that needs almost all of its grace ends in order, once, and before the standby starts."""
    job = Job(world)
    leader, cable = start_leader(job, "--grace", "3", stop=2.8)
    standby = start_standby(job, leader)
    closed = now()
    cable.close()
    check(job.await_start(LEASE + 2, closed)[1] is standby, "the command has started again during the outage")
    check(len(leader.times("done")) == 1, "the command was killed within its grace")


@case(seconds=30, timing=DEFAULTS)
def line_keeps_the_grace_of_a_stop_through_a_restart(world: World) -> None:
    """The broker restarts while the command cleans up after Ctrl-C. The command finishes, and the standby follows."""
    job = Job(world)
    leader = job.start("--grace", "3", stop=2.7)
    job.await_start()
    start_standby(job, leader)
    stopped = leader.terminate()
    world.wait("SIGTERM for the command", 2, lambda: leader.times("stopping"))
    world.broker.kill()
    wait_until(now() + 1)
    world.broker.start()
    leader.expect(0)
    check(leader.times("done"), "the command was killed within its grace")
    job.await_start(LEASE + 5, stopped)


@case(seconds=50, timing=DEFAULTS)
def line_tells_the_wait_after_a_long_outage(world: World) -> None:
    """While the line waits a lease after the broker's return, its verdict no longer blames the network."""
    job = Job(world)
    line = job.start()
    job.await_start()
    world.broker.kill()
    wait_until(now() + 20)
    returned = world.broker.start()
    wait_until(returned + 6)
    done = ctl(line, "check")
    check(done.returncode == 2 and "the link is up again" in done.stdout, done)
    job.await_start(LEASE, returned)


@case(seconds=80, timing=DEFAULTS)
def line_runs_a_long_grace_under_a_short_keepalive(world: World) -> None:
    """The broker limits the keepalive to the lease. The command starts, and no renewal comes too late for it."""
    world.start_broker("allow_anonymous true", "max_keepalive 10")
    job = Job(world)
    leader = job.start("--lease", "23", "--grace", "60")
    job.await_start(30)
    wait_until(now() + 50)
    check(len(job.starts()) == 1 and not leader.times("stopping"), "the command was interrupted")


@case(seconds=100, timing=DEFAULTS)
def line_waits_after_a_close_that_only_the_broker_sees(world: World) -> None:
    """The leader's will is a leave at once, but starts no standby. With `hold`, the will is the same."""
    for options in (), ("--hold",):
        job = Job(world)
        leader, cable = start_leader(job, "--name", "a" + job.group, *options, stop=100)
        standby = start_standby(job, leader, *options)
        tap, closed = world.tap("actor/@/+"), now()
        cable.reset_broker_side()
        await_will(world, tap, "a" + job.group, closed)
        world.wait("the leave", 1, lambda line=standby: line.said("member a.* connection lost"))
        job.await_start(LEASE + 2, closed)
        leader.remove()
        standby.remove()


@case(seconds=40, timing=DEFAULTS)
def line_waits_for_a_leader_that_nothing_lists(world: World) -> None:
    """With a key, a line starts beside a leader that was just cut off."""
    job = Job(world)
    _, cable = start_leader(job, *key_options(world), stop=100)
    cut = now()
    cable.cut()
    job.start(*key_options(world))
    job.await_start(LEASE + 3, cut)


@case(seconds=140, timing=DEFAULTS)
def hold_gives_up_a_silent_connection(world: World) -> None:
    """A router forgets the connection. A holder opens another within a minute, and any other line keeps it."""
    world.start_broker("allow_anonymous true", "max_inflight_messages 1000")  # a full window would end it too
    for options in ("--hold",), ():
        job, cable = Job(world), cable_to(world)
        line = job.start(*options, url=cable.url)
        started, _ = job.await_start()
        cable.forget()
        wait_until(now() + 60)
        check(bool(job.starts(started)) == bool(options), f"{options}: {line.log}")
        line.remove()


@case(seconds=15, timing=NAMED)
def hold_keeps_the_ordinary_will(world: World) -> None:
    """So do a second link and the connection of --events-to."""
    world.start_broker()
    first, second = world.broker, another_broker(world, "second")
    linked = world.node("a", "--link", second.url + "?hold=yes", *key_options(world), groups=["linked"])
    publisher = world.node("b", "--hold", "--events-to", second.url)
    taps = [world.tap("actor/@/+")]
    world.broker = second
    taps.append(world.tap("actor/@/+"))
    world.broker = first
    watched = (taps[0], "a"), (taps[1], "a"), (taps[1], "b")
    world.wait("all records", 10, lambda: all(tap.on(f"actor/@/{name}") for tap, name in watched))

    killed = min(linked.kill(), publisher.kill())
    for tap, name in watched:
        await_will(world, tap, name, killed)


@case(seconds=15, timing=NAMED)
def hold_clears_the_record_of_a_hung_or_deaf_agent(world: World) -> None:
    """An agent that withdraws from the broker sends what its will would."""
    rules = Rules(world, "ab")
    rules.file.write_text("topic readwrite #\n" + rules.file.read_text())
    rules.broker.send(signal.SIGHUP)
    hung, _ = (world.node(name, "--hold", "--keepalive", "2") for name in "ab")
    world.await_event("steady", 10)
    tap = world.tap("actor/@/+")
    loop = StoppedLoop(hung)
    try:
        await_will(world, tap, "a", loop.at, 10)
    finally:
        loop.resume()

    rules.file.write_text("topic readwrite #\nuser a\ntopic readwrite #\nuser b\ntopic write #\n")
    await_will(world, tap, "b", rules.broker.send(signal.SIGHUP), 10)


@case(seconds=20, timing=STEADY)
def hold_leaves_voting_alone(world: World) -> None:
    """A voting pair becomes redundant, and fails over."""
    options = ("--hold", *PAIR, "--witness", world.start_broker().url + "?hold=yes")
    world.url = f"local:{world.dir}/bus"
    leader, peer = await_roles(world, [start_agent(world, name, *options) for name in "ab"])
    check("notice" not in world.await_event("steady", 4, after=leader.kill(), node=peer).data, "a voter has a notice")


@case(seconds=15, timing=STEADY)
def hold_leaves_strict_groups_alone(world: World) -> None:
    """A strict group applies a call before and after its leader's crash."""
    world.start_broker()
    options = ("--hold", "--strict-expect", "3", "--strict")
    nodes = [start_agent(world, name, *options, str(world.dir / f"{name}.db")) for name in "abc"]
    for node in nodes:
        world.await_event("strict-ready", 20, node=node)
    check(ask(nodes[0], "call", "counter/c", "add", "1")["answer"] == 1, "the first call has failed")
    leader = world.await_event("steady", 10, after=now()).node
    leader.kill()
    survivor = world.wait("a new leader", 10, lambda: next(
        (node for node in nodes if node is not leader and ctl(node, "is-leader").returncode == 0), None))
    check(ask(survivor, "call", "counter/c", "add", "1")["answer"] == 2, "the second call has failed")
    check(not any(node.said("its lease of") for node in nodes), "a strict member logs a wait")


@case(seconds=1)
def lease_in_the_check(world: World) -> None:
    """--check prints what the settings give, and warns of a grace that does not fit. Every URL takes `hold`."""

    def output(url, *options):
        done = world.run("--check", "-t", url, "-g", "g", *options, "--", "true")
        return f"{done.returncode} {done.stdout}{done.stderr}"

    outage, url = "outage of the broker that the job outlasts: ", "mqtt://127.0.0.1"
    times = ("first start: 11.5 s", "process killed: at most 12.8 s")
    for words, expected in (
        ((url,), (*times, outage + "2.5 s")),
        ((url, "--hold"), (*times, outage + "2.5 s")),
        ((url + "?hold=yes", "--hold=false"), (*times, outage + "2.5 s")),
        ((url, "--lease", "3", "--grace", "0"), ("first start: 4.5 s", outage + "0.9 s")),
        ((url, "--grace", "3"), (*times, outage + "1 s")),
        ((url, "--grace", "10"), (*times, outage + "1 s", "does not fit", "killed 3 s after")),
        ((url, "--keepalive", "5"), (outage + "none", "does not fit", "raise --keepalive")),
        ((url + "?hold=maybe",), ("write hold=yes or hold=no",)),
        *(((each + "hold=yes",), ("0 ", *times)) for each in (url + "?", "udp://239.1.1.1?ttl=1&", "local:?")),
        (("serf://127.0.0.1?hold=yes",), ("0 ", *times)),
    ):
        text = output(*words)
        check(all(part in text for part in expected), f"{words}: {text}")
        check(("does not fit" in text) == ("does not fit" in expected), f"{words}: {text}")
