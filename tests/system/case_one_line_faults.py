# SPDX-License-Identifier: MIT
"""`actord ... -- COMMAND` through random faults, and on each transport."""

import collections
import os
import random
import signal
import subprocess

from case_serf import start_agents
from case_tls import Authority
from case_udp import start_lan
from cases import SERF, case
from clock import check, now, require_virtual_clock, wait_until
from ctl import ask, ctl
from one_line import START, STUBBORN, Job
from proxy import Proxy
from world import DEFAULTS, World

FAULTS = int(os.environ.get("FAULTS", "20"))
SEED = int(os.environ.get("SEED", "1"))


class Host:
    """A line behind its own cable. Its command ignores the grace, and has a descendant that ignores SIGTERM."""

    def __init__(self, job, name):
        self.job, self.name, self.proxy = job, name, Proxy(job.world.broker.port)
        job.world.stack.callback(self.proxy.close)
        self.start()

    def start(self):
        self.line = self.job.start("--name", self.name, "--grace", "3", url=self.proxy.url, stop=100, script=STUBBORN)
        self.line.may_end = True

    def revive(self):
        """As a service manager would, without waiting for what is left of the old line."""
        if self.line.process.poll() is not None:
            self.start()

    def signal(self, number, *names):
        line = self.line
        line.signal(number, *names)
        return lambda: line.signal(signal.SIGCONT)

    def kill_all(self):
        self.line.remove()
        return self.revive

    def cut(self):
        self.proxy.cut()
        return self.proxy.heal

    def disconnect(self):
        for pair in list(self.proxy.pairs):
            pair.close()
        return self.cut()


def kill_broker(host):
    host.job.world.broker.kill()
    return host.job.world.broker.start


def freeze_broker(host):
    host.job.world.broker.freeze()
    return host.job.world.broker.thaw


# Each begins a fault, and returns its repair.
HOST_FAULTS = {
    "kill actord": lambda host: host.signal(signal.SIGKILL, "actord"),
    "kill actorctl": lambda host: host.signal(signal.SIGKILL, "actorctl"),
    "kill the supervisor": lambda host: host.signal(signal.SIGKILL, "actorctl-watch"),
    "kill the command": lambda host: host.signal(signal.SIGKILL, "command"),
    "kill all": Host.kill_all,
    "stop": lambda host: host.signal(signal.SIGTERM, "actord"),
    "freeze actord": lambda host: host.signal(signal.SIGSTOP, "actord"),
    "freeze actorctl": lambda host: host.signal(signal.SIGSTOP, "actorctl"),
    "freeze both": lambda host: host.signal(signal.SIGSTOP, "actord", "actorctl"),
    "freeze the supervisor": lambda host: host.signal(signal.SIGSTOP, "actorctl-watch"),
    "cut": Host.cut,
    "disconnect": Host.disconnect,
}
ALL_FAULTS = {**HOST_FAULTS, "kill the broker": kill_broker, "freeze the broker": freeze_broker}


def play_episode(job, hosts, dice, counts):
    """A fault, mostly on the leader, and in half of the episodes a second one on another host meanwhile."""
    victims = dice.sample(hosts, dice.choice((1, 2)))
    leader = job.starts()[-1][1]
    if dice.random() < 0.8:
        first = next(host for host in hosts if host.line is leader)
        victims = [first, *(host for host in victims[1:] if host is not first)]
    repairs = []
    for host in victims:
        name, fault = dice.choice(list((HOST_FAULTS if repairs else ALL_FAULTS).items()))
        job.world.told(host.line, f"FAULT: {name}")
        counts[name] += 1
        repairs.append(fault(host))
        wait_until(now() + dice.uniform(0, dice.choice((1, 4, 16))))
        for each in dice.sample(hosts, dice.randrange(len(hosts) + 1)):
            each.revive()
    for repair in dice.sample(repairs, len(repairs)):
        wait_until(now() + dice.uniform(0, 6))
        repair()


@case(seconds=25 * FAULTS, timing=DEFAULTS, cpu_limit=60 + 3 * FAULTS, slack=0.02)
def line_through_random_faults(world: World) -> None:
    """Through FAULTS kills, freezes and cuts among two and three hosts, the command never runs twice, and returns."""
    require_virtual_clock()
    dice, counts, starts = random.Random(SEED), collections.Counter(), 0
    for names, total in ("ab", FAULTS // 2), ("abc", FAULTS):
        job = Job(world)
        hosts = [Host(job, name + job.group) for name in names]
        job.await_start()

        def has_recovered(job=job, hosts=hosts):
            job.check_alone()
            for host in hosts:
                host.revive()
            last = job.starts()[-1][1]
            return any(host.line is last for host in hosts) and last.is_running()

        while counts.total() < total:
            play_episode(job, hosts, dice, counts)
            wait_until(now() + dice.uniform(0, 8))
            world.wait(f"command after {counts.total()} faults of the seed {SEED}", 30, has_recovered)
        wait_until(now() + 15)
        job.check_alone()
        starts += len(job.starts())
        for host in hosts:
            host.line.remove()
    check(starts > FAULTS / 4, f"the faults have moved the command only {starts} times")
    world.note(f"{counts.total()} faults of {len(counts)} kinds, {starts} starts")


@case(seconds=60, timing=DEFAULTS)
def line_waits_for_a_silent_leader(world: World) -> None:
    """A line that starts beside a leader that has just frozen waits for its lease, and no longer than that."""
    job = Job(world)
    leader = job.start(stop=100)
    job.await_start()
    frozen = leader.freeze()
    newcomer = job.start()
    job.await_start(13, frozen)
    check(newcomer.said("a silent one may still have its lease of 10 s") and not newcomer.said("warning"), newcomer.log)


@case(seconds=70, timing=DEFAULTS)
def line_that_is_cut_off_after_its_first_claim_does_not_start(world: World) -> None:
    """A leader crashes, and its successor is cut off while it waits for the lease. The third line gets the job."""
    job = Job(world)
    leader = job.start()
    job.await_start()
    proxy = Proxy(world.broker.port)
    world.stack.callback(proxy.close)
    successor, third = job.start("--prefer", "9", url=proxy.url, stop=100), job.start()
    wait_until(now() + 25)

    tap, killed = world.tap("actor/#"), leader.kill()
    world.wait("a claim", START, lambda: any(b"claim" in heard.payload for heard in list(tap.heard)))
    wait_until(now() + 0.1)  # the claim's echo has arrived
    proxy.cut()
    check(job.await_start(START, killed)[1] is third, "a claim from before the end of the waits has counted")
    wait_until(now() + START)
    check(not successor.times("started") and not successor.times("twice"), successor.log)


@case(seconds=90, timing=DEFAULTS)
def line_waits_one_lease_beside_a_disabled_host(world: World) -> None:
    """A disabled host sends a newcomer only a `tell`, which neither shortens nor prolongs the first wait."""
    job = Job(world)
    first, second = job.pair()
    check(ctl(first, "disable").returncode == 0, "the leader was not disabled")
    wait_until(now() + 30)
    second.terminate()
    second.expect(0, START)
    restarted = now()
    third = job.start()
    started, line = job.await_start(START, restarted)
    check(line is third and 11.5 <= started - restarted < 13, third.log)


def move_around(job, options=(), how=({}, {})):
    """The command moves at a stop, and back at a crash."""
    first = job.start(*options, **how[0])
    job.await_start()
    second = job.start(*options, **how[1])
    job.await_standby(first)
    check(ask(second, "status")["node"].endswith(job.group + ("" if how[0].get("prefix") else "-2")), second.log)
    stopped = first.terminate()
    first.expect(0, START)
    check(job.await_start(START, stopped)[1] is second, "the standby has not taken over")

    third = job.start(*options, **how[0])
    job.await_standby(second)
    killed = second.kill()
    check(job.await_start(START, killed)[1] is third, "the standby has not taken over")


@case(seconds=30, timing=DEFAULTS)
def line_over_tls(world: World) -> None:
    """With TLS and a login."""
    ca = Authority(world.dir, "ca")
    certificate, key = ca.certify("broker")
    passwords, password = world.dir / "passwords", world.dir / "password"
    subprocess.run(["mosquitto_passwd", "-c", "-b", passwords, "me", "secret"], check=True, capture_output=True)
    password.write_text("secret\n")
    tls = f"cafile {ca.certificate}", f"certfile {certificate}", f"keyfile {key}"
    world.start_broker("allow_anonymous false", f"password_file {passwords}", *tls)
    world.url = world.url.replace("mqtt", "mqtts")
    move_around(Job(world), ("--ca", ca.certificate, "--user", "me", "--password-file", password))


@case(seconds=40, timing=DEFAULTS)
def line_over_udp(world: World) -> None:
    """On two hosts of a LAN, with multicast."""
    start_lan(world, "ab")
    rename = ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"']
    move_around(Job(world), how=[{"prefix": [*world.places[name], *rename, name]} for name in "ab"])


@case(seconds=40, timing=DEFAULTS, real_clock=SERF)
def line_over_serf(world: World) -> None:
    """With a Serf agent for each line."""
    start_agents(world, "ab")
    move_around(Job(world), how=[{"url": world.urls[name]} for name in "ab"])
