# SPDX-License-Identifier: MIT
"""The setting `hold`, with real processes (rules L1, L6, L9). tests/sim/test_hold.c has the random faults."""

import json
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
    """A line with `hold` behind its own cable, which runs the command."""
    cable = cable_to(job.world)
    leader = job.start("--hold", *options, url=cable.url, **how)
    job.await_start()
    return leader, cable


def start_standby(job, leader, *options):
    standby = job.start(*options)
    job.await_standby(leader)
    wait_until(now() + 5)
    return standby


def await_closed(world, tap, name, after, seconds=5):
    """The node's topic gets the will of a holder, and is never cleared."""

    def payloads():
        return [heard.payload for heard in tap.on(f"actor/@/{name}", after)]

    world.wait(f"the will of {name}", seconds, lambda: b"closed" in payloads())
    check(b"" not in payloads(), f"the record of {name} was cleared")


@case(seconds=100, timing=DEFAULTS)
def hold_outlasts_restarts_of_the_broker(world: World) -> None:
    """The first start waits a lease, and says why. The command then stays through restarts of 2 s."""
    job, began = Job(world), now()
    leader = job.start("--hold")
    check(job.await_start()[0] - began > LEASE, "the first start has not waited for a lease")
    check(leader.said(r"its lease of 10 s; with `hold`.* 11\.5 s"), leader.log)
    standby = start_standby(job, leader, "--hold")
    check(not standby.said("with `hold`"), standby.log)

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
    """Without `hold`, the command returns after a lease, and no line calls that a failure."""
    job = Job(world)
    lines = job.pair()
    world.broker.kill()
    wait_until(now() + 1)
    job.await_start(START, world.broker.start())
    job.await_standby(lines[0])
    check(not any(line.said(r"failed \(") for line in lines), [line.log for line in lines])


@case(seconds=50, timing=DEFAULTS)
def hold_gives_the_grace_in_a_long_outage(world: World) -> None:
    """A command that needs almost all of its grace ends in order, once, and before the standby starts."""
    job = Job(world)
    leader, cable = start_leader(job, "--grace", "3", stop=2.8)
    standby = start_standby(job, leader, "--hold")
    closed = now()
    cable.close()
    check(job.await_start(LEASE + 2, closed)[1] is standby, "the command has started again during the outage")
    check(len(leader.times("done")) == 1, "the command was killed within its grace")


@case(seconds=30, timing=DEFAULTS)
def hold_keeps_the_grace_of_a_stop_through_a_restart(world: World) -> None:
    """The broker restarts while the command cleans up after Ctrl-C. The command finishes, and the standby follows."""
    job = Job(world)
    leader = job.start("--hold", "--grace", "3", stop=2.7)
    job.await_start()
    start_standby(job, leader, "--hold")
    stopped = leader.terminate()
    world.wait("SIGTERM for the command", 2, lambda: leader.times("stopping"))
    world.broker.kill()
    wait_until(now() + 1)
    world.broker.start()
    leader.expect(0)
    check(leader.times("done"), "the command was killed within its grace")
    job.await_start(LEASE + 5, stopped)


@case(seconds=50, timing=DEFAULTS)
def hold_tells_the_wait_after_a_long_outage(world: World) -> None:
    """While the line waits a lease after the broker's return, its verdict no longer blames the network."""
    job = Job(world)
    line = job.start("--hold")
    job.await_start()
    world.broker.kill()
    wait_until(now() + 20)
    returned = world.broker.start()
    wait_until(returned + 6)
    done = ctl(line, "check")
    check(done.returncode == 2 and "the link is up again" in done.stdout, done)
    job.await_start(LEASE, returned)


@case(seconds=80, timing=DEFAULTS)
def hold_runs_a_long_grace_under_a_short_keepalive(world: World) -> None:
    """The broker limits the keepalive to the lease. The command starts, and no renewal comes too late for it."""
    world.start_broker("allow_anonymous true", "max_keepalive 10")
    job = Job(world)
    leader = job.start("--hold", "--lease", "23", "--grace", "60")
    job.await_start(30)
    wait_until(now() + 50)
    check(len(job.starts()) == 1 and not leader.times("stopping"), "the command was interrupted")


@case(seconds=100, timing=DEFAULTS)
def hold_waits_after_a_close_that_only_the_broker_sees(world: World) -> None:
    """The leader's will starts no standby, even one without `hold`. A holder also ignores a cleared record."""
    for options in (), ("--hold",):
        job = Job(world)
        leader, cable = start_leader(job, "--name", "a" + job.group, stop=100)
        standby = start_standby(job, leader, *options)
        tap, closed = world.tap("actor/@/+"), now()
        cable.reset_broker_side()
        await_closed(world, tap, "a" + job.group, closed)
        world.wait("the leave", 1, lambda line=standby: line.said("member a.* connection lost"))
        if options:
            tap.publish("actor/@/a" + job.group, b"", retain=True)
        job.await_start(LEASE + 2, closed)
        leader.remove()
        standby.remove()


@case(seconds=40, timing=DEFAULTS)
def hold_waits_for_a_leader_that_nothing_lists(world: World) -> None:
    """With a key, a line starts beside a leader that was just cut off."""
    job = Job(world)
    _, cable = start_leader(job, *key_options(world), stop=100)
    cut = now()
    cable.cut()
    job.start(*key_options(world), url=world.url + "?hold=yes")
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
def hold_reaches_every_connection(world: World) -> None:
    """A second link and the connection of --events-to have the will of a holder too."""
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
        await_closed(world, tap, name, killed)


@case(seconds=15, timing=NAMED)
def hold_spares_the_broker_of_a_gateway(world: World) -> None:
    """If only --events-to uses a broker, the will clears the record, so that a watch sees the gateway's death."""
    world.start_broker()
    gateway = world.node("a", "--hold", "--events-to", world.url, url=f"local:{world.dir}/bus")
    tap = world.tap("actor/@/a")
    world.wait("the record", 10, lambda: tap.on("actor/@/a"))
    killed = gateway.kill()
    (will,) = world.wait("the will", 5, lambda: tap.on("actor/@/a", killed))
    check(will.payload == b"", will.payload)


@case(seconds=15, timing=NAMED)
def hold_keeps_the_record_of_a_hung_or_deaf_agent(world: World) -> None:
    """An agent that withdraws from the broker sends what its will would."""
    rules = Rules(world, "ab")
    rules.file.write_text("topic readwrite #\n" + rules.file.read_text())
    rules.broker.send(signal.SIGHUP)
    hung, _ = (world.node(name, "--hold", "--keepalive", "2") for name in "ab")
    world.await_event("steady", 10)
    tap = world.tap("actor/@/+")
    loop = StoppedLoop(hung)
    try:
        await_closed(world, tap, "a", loop.at, 10)
    finally:
        loop.resume()

    rules.file.write_text("topic readwrite #\nuser a\ntopic readwrite #\nuser b\ntopic write #\n")
    await_closed(world, tap, "b", rules.broker.send(signal.SIGHUP), 10)


@case(seconds=120, timing=DEFAULTS)
def hold_leaves_a_crashed_member_away(world: World) -> None:
    """The record of a crashed holder stays, but does not bring it back at a reconnection, and a newcomer clears it."""
    world.start_broker()
    cable = cable_to(world)
    watcher, victim = world.node("a", "--hold", url=cable.url), world.node("b", "--hold")
    world.await_event("join", 10, node=watcher)
    wait_until(now() + 20)
    killed = victim.kill()
    check(world.await_event("leave", 1, killed, watcher)["reason"] == "lost", "the leave has another reason")
    tap = world.tap("actor/@/b")
    world.wait("the record", 1, lambda: any(json.loads(heard.payload) for heard in tap.on("actor/@/b")))

    for pair in list(cable.pairs):
        pair.close()
    wait_until(now() + 30)
    world.node("c")
    world.wait("the end of the record", 90, lambda: tap.on("actor/@/b")[-1].payload == b"")
    check(all(event["member"] != "b" for event in world.events("join", killed)), "the dead member has joined")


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
    check(not any(node.said("with `hold`") for node in nodes), "a strict member logs a wait")


@case(seconds=1)
def hold_in_the_check(world: World) -> None:
    """--check prints what the settings give, and warns of a grace that does not fit. Every URL takes the option."""

    def output(url, *options):
        done = world.run("--check", "-t", url, "-g", "g", *options, "--", "true")
        return f"{done.returncode} {done.stdout}{done.stderr}"

    outage, url = "outage of the broker that the job outlasts: ", "mqtt://127.0.0.1"
    held = ("first start: 11.5 s", "process killed: at most 12.8 s")
    for words, expected in (
        ((url, "--grace", "10"), ("first start: 4.5 s", "process killed: at most 2.8 s", outage + "none")),
        ((url + "?hold=yes", "--hold=false"), ("first start: 4.5 s",)),
        ((url, "--hold"), (*held, outage + "2.5 s")),
        ((url, "--hold", "--grace", "3"), (*held, outage + "1 s")),
        ((url, "--hold", "--grace", "10"), (*held, outage + "1 s", "does not fit", "killed 3 s after")),
        ((url, "--hold", "--keepalive", "5"), (outage + "none", "does not fit", "raise --keepalive")),
        ((url + "?hold=maybe",), ("write hold=yes or hold=no",)),
        *(((each + "hold=yes",), ("0 ", *held)) for each in (url + "?", "udp://239.1.1.1?ttl=1&", "local:?")),
        (("serf://127.0.0.1?hold=yes",), ("0 ", *held)),
    ):
        text = output(*words)
        check(all(part in text for part in expected), f"{words}: {text}")
        check(("does not fit" in text) == ("does not fit" in expected), f"{words}: {text}")


@case(seconds=100, timing=DEFAULTS, slack=0.02)
def hold_warns_once_of_unequal_leases(world: World) -> None:
    """Only the holder with another lease warns, after both leases have passed, and its verdict stays ok."""
    job = Job(world)
    leader = job.start("--hold", "--lease", "20")
    job.await_start(25)
    shorter, equal, plain = job.start("--hold"), job.start("--hold", "--lease", "20"), job.start()
    wait_until(now() + 29)
    check(not shorter.said("warning"), shorter.log)
    wait_until(now() + 90)
    warnings = [text for line in (leader, shorter, equal, plain) for text in line.log if "warning" in text]
    check(len(warnings) == 1 and shorter.said("has a lease of 20 s, and this node one of 10 s"), warnings)
    check(ctl(shorter, "check").returncode == 0, ctl(shorter, "check"))
