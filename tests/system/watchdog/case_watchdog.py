# SPDX-License-Identifier: MIT
"""Two guests, a witness, and a shared disk to which the host that has "mounted" it appends its name."""

import functools
import itertools
import json
import os
import re
import subprocess
from collections.abc import Callable

from cases import case
from clock import IS_MEASURING, check, check_unless_stalled, longest_stall, now
from lan import PATH, Lan
from machine import Machine, build_image
from world import World

TRIALS = range(int(os.environ.get("TRIALS", "1")))
CONF = "/etc/actord/actord.conf"
GROUP = """group db {
    voters = { a, b }
    witness = "mqtt://10.77.0.3"
    service {
        watchdog { device = "/dev/watchdog" timeout = 5 }
        ocf disk { agent = "test:Disk" timeout = 30 }
        grace = 2
    }
}
"""
# /run/stop holds a command that makes the stop slow, hang or fail.
AGENT = """#!/bin/sh
state=/run/$OCF_RESOURCE_INSTANCE
case $1 in
start) : >$state;;
stop) [ ! -e /run/stop ] || . /run/stop; rm -f $state; while [ -e $state.busy ]; do usleep 20000; done;;
monitor) [ -e $state ] && [ ! -e /run/detached ] || exit 7;;
esac
"""
GET = "wget -qO- http://127.0.0.1:8080/v1/groups/db"  # much cheaper than actorctl under emulation
HANG = "echo sleep 999 >/run/stop"
SLOW = "echo sleep 12 >/run/stop"  # longer than the lease, the allowance and the timeout together
# Like `umount` on a lost disk, this stop outlives SIGKILL, while the monitor and a second stop find nothing mounted.
DETACH = """mkdir /run/v1; mount -t cgroup -o freezer none /run/v1; cd /run/v1; mkdir f; echo FROZEN >f/freezer.state
echo 'mkdir /run/detached && echo $$ >/run/v1/f/tasks; exit 0' >/run/stop; actorctl handover --steady --timeout 1
until [ -e /run/detached ]; do sleep 1; done"""
# qemu's watchdog fires 2.6 s after the emulator has resumed from a long stall, and the guest writes meanwhile.
LONG_STALL = 3
WAITS = "waits 14 s for any previous leader's watchdog"
EXPIRED, UNFED = "had not stopped after the end of its lease", "nothing fed it"


def is_well(machine: Machine) -> bool:
    group = json.loads(machine.run(f"sleep 1; rm -f /run/stop; {GET} 2>/dev/null") or "null")
    return bool(group) and group["verdict"]["state"] == "ok" and group["voting"]["redundancy"] == "full"


class Site:
    def __init__(self, world: World, groups: str = GROUP) -> None:
        self.world = world
        head = 'transport = "udp://239.255.77.77?iface=eth0"\nkey-file = "/etc/actord/key"\n'
        head += 'listen = { "/run/actord/agent.sock", "127.0.0.1:8080" }\n'
        files = {CONF[1:]: head + groups, "usr/lib/ocf/resource.d/test/Disk": AGENT}
        build_image(world, files | {"etc/actord/key": os.urandom(32).hex()})
        self.lan = Lan(3)
        world.stack.callback(self.lan.close)
        (world.dir / "broker.conf").write_text("user root\nlistener 1883\nallow_anonymous true\nlog_dest none\n")
        command = [*self.lan.hosts[2].prefix, "mosquitto", "-c", str(world.dir / "broker.conf")]
        broker = subprocess.Popen(command, env={"PATH": PATH}, stderr=subprocess.DEVNULL)
        world.stack.callback(broker.wait)
        world.stack.callback(broker.kill)
        self.machines = [Machine(world, name, host) for name, host in zip("ab", self.lan.hosts, strict=False)]
        world.wait("boot", 60, lambda: all(machine.boots() for machine in self.machines))
        world.wait("first write", 60, self.disk)
        check(any(WAITS in machine.log() for machine in self.machines), "the first leader has not waited")

    @functools.cached_property
    def bound(self) -> float:
        return float(re.findall(r"host silent: at most ([\d.]+)", self.machines[0].run("actord --check"))[0])

    def disk(self) -> str:
        with open(self.world.dir / "disk", encoding="ascii") as file:
            return file.read(16384).rstrip("\0")

    def writers(self, since: int) -> str:
        return "".join(name for name, _ in itertools.groupby(self.disk()[since:]))

    def await_writes(self, count: int) -> None:
        end = len(self.disk()) + count
        self.world.wait("further writes", 30, lambda: len(self.disk()) >= end)

    def settle(self) -> tuple[Machine, Machine]:
        """Returns the leader and the standby, once all is well."""
        self.await_writes(2)
        for machine in self.machines:
            self.world.wait("verdict ok", 60, functools.partial(is_well, machine))
        leader, standby = sorted(self.machines, key=lambda machine: machine.name != self.disk()[-1])
        check(leader.is_armed(), "the leader's watchdog is not armed")
        return leader, standby

    def expect_reset(self, fault: Callable[[Machine], object], cause: str, delay: float = 0) -> None:
        """`delay` is the time from the fault until the leader falls silent."""
        for _ in TRIALS:
            self.reset_once(fault, cause, delay)

    def reset_once(self, fault: Callable[[Machine], object], cause: str, delay: float) -> None:
        old, new = self.settle()
        bound = self.bound
        boots, since = (old.boots() + 1, new.boots()), len(self.disk()) - 1
        fault(old)
        start = now()
        self.world.wait("write of the successor", bound + delay, lambda: new.name in self.writers(since))
        took = now() - start
        self.world.note(f"{took:.1f} s of {bound + delay:g}")
        self.lan.heal()
        self.world.wait("reset", 60, lambda: (old.boots(), new.boots()) == boots)
        check(self.writers(since) == old.name + new.name, f"the writers were {self.writers(since)}")
        pattern = f"{old.name} was reset by its watchdog.*{cause}"
        self.settle()
        self.world.wait("history", 10, lambda: re.search(pattern, old.run("actorctl -g db history")))
        if IS_MEASURING:
            check(took <= bound + delay, f"the failover took {took:.1f} s")

    def expect_no_reset(self, script: str, moves: bool | None) -> None:
        """With `moves`, the successor must not wait for the watchdog. None allows any one move."""
        for _ in TRIALS:
            old, new = self.settle()
            boots, since, logged = (old.boots(), new.boots()), len(self.disk()) - 1, len(new.log())
            said = old.run(f"set -e; {script}; echo done")
            check(said.endswith("done"), f"{script}: {said}")
            self.await_writes(4 if moves else 25)
            leader, standby = self.settle()
            check((old.boots(), new.boots()) == boots and not standby.is_armed(), f"a reset after `{script}`")
            check(moves in (None, leader is new) and len(self.writers(since)) <= 2, f"{script}: {self.writers(since)}")
            check(not moves or WAITS not in new.log()[logged:], f"the successor of `{script}` has waited")
            self.world.note(self.writers(since))


@case(seconds=60)
def watchdog_short(world: World) -> None:
    """Only a reset can end the writes of a leader that is cut off and whose stop hangs. Does not wait for its boot."""
    site = Site(world)
    old, new = site.settle()
    since = len(site.disk()) - 1
    old.run(HANG)
    site.lan.cut(old.host.number)
    cut = now()
    world.wait("write of the successor", 20, lambda: new.name in site.writers(since))
    # These facts tell an early successor from a late reset, which a stalled emulator can cause.
    world.note(f"{new.name} wrote after {now() - cut:.1f} s, and the longest stall was {longest_stall(cut):.1f} s")
    site.await_writes(8)
    is_in_order = site.writers(since) == old.name + new.name
    check_unless_stalled(is_in_order, f"the writes were {site.disk()[since:]}", LONG_STALL, cut)


@case(seconds=90)
def watchdog_cut_cable(world: World) -> None:
    """A leader that is cut off and whose stop hangs is reset before its successor writes."""
    site = Site(world)
    site.expect_reset(lambda old: (old.run(HANG), site.lan.cut(old.host.number)), EXPIRED)


@case(seconds=90)
def watchdog_frozen_agent(world: World) -> None:
    """The same with a frozen agent."""
    Site(world).expect_reset(lambda old: old.run(f"{HANG}; kill -STOP $(pidof actord)"), EXPIRED)


@case(seconds=90)
def watchdog_all_killed(world: World) -> None:
    """Every process of ours is killed, and cannot start again."""
    script = "chmod -x /bin/actor*; kill -KILL $(find /sys/fs/cgroup/*/actord* -name cgroup.procs | xargs cat)"
    Site(world).expect_reset(lambda old: old.run(script), UNFED)


@case(seconds=90)
def watchdog_panic(world: World) -> None:
    """The leader's kernel panics."""
    Site(world).expect_reset(lambda old: old.send("echo c >/proc/sysrq-trigger"), UNFED)


@case(seconds=100)
def watchdog_failed_stop(world: World) -> None:
    """A stop that fails under a valid lease resets the host after the grace period."""
    script = "echo exit 1 >/run/stop; actorctl handover --steady --timeout 1"
    Site(world).expect_reset(lambda old: old.run(script), "ocf disk of group db could not be stopped", delay=7)


@case(seconds=90)
def watchdog_unkillable_stop(world: World) -> None:
    """A monitor confirms no stop while a process of the killed stop remains."""
    site = Site(world)
    site.reset_once(lambda old: (old.run(DETACH), site.lan.cut(old.host.number)), EXPIRED, 0)


@case(seconds=90)
def watchdog_removed_resource(world: World) -> None:
    """The lease ends during the stop of a resource that a reload has removed."""
    site = Site(world)
    script = f"{HANG}; sed -i 's/ocf disk/ocf other/' {CONF}; actorctl reload"
    site.reset_once(lambda old: (old.run(script), site.lan.cut(old.host.number)), EXPIRED, 0)


@case(seconds=200)
def watchdog_spares_planned_stops(world: World) -> None:
    """A slow stop, an upgrade and a shutdown reset nothing, and the successor does not wait."""
    site = Site(world)
    site.expect_no_reset(f"{SLOW}; systemctl stop actord actord-serve; systemctl start actord", moves=True)
    replace = "for p in /bin/actor*; do cp $p /new/p; mv /new/p $p; done"
    site.expect_no_reset(f"{replace}; /postinst configure", moves=True)
    for _ in TRIALS:
        old, _new = site.settle()
        boots, logged = old.boots(), len(old.log())
        old.send(f"{SLOW}; systemctl start --no-block reboot.target")
        world.wait("reboot", 60, lambda old=old, boots=boots: old.boots() > boots)
        check("shut down, inactive" in old.log()[logged:], "the shutdown has not disarmed the device")
    check("reset by" not in site.settle()[0].run("actorctl history"), "the history has a reset")


@case(seconds=150)
def watchdog_spares_a_running_service(world: World) -> None:
    """Reloads, a pause and a stall within the lease reset and move nothing."""
    site = Site(world)
    change = f"""sed -i "s/30 .*/30 params = 'mark=$RANDOM' }}/" {CONF}"""
    toggle = f"sed -i 's/ watchdog/#watchdog/' {CONF}; actorctl reload | grep 'disarm the watchdog'; "
    toggle += "until grep inactive /sys/class/watchdog/*/state; do sleep 1; done"
    for script in (
        f"{SLOW}; {change}; actorctl reload; sleep 12; {toggle}; sed -i 's/#/ /' {CONF}; actorctl reload",
        "actorctl pause; rm /run/disk; sleep 12; actorctl resume",
        "pid=$(pidof actord); kill -STOP $pid; sleep 1; kill -CONT $pid",
    ):
        site.expect_no_reset(script, moves=False)


@case(seconds=150)
def watchdog_spares_a_timely_stop(world: World) -> None:
    """A lost lease with a stop of 2 s resets nothing."""
    site = Site(world)
    freeze = "pid=$(pidof actord); kill -STOP $pid; sleep 13; kill -CONT $pid"
    site.expect_no_reset(f"echo sleep 2 >/run/stop; {freeze}", moves=None)


@case(seconds=100)
def watchdog_spares_a_killed_serve(world: World) -> None:
    """A killed feeder resets nothing, and neither does a killed `serve` with a slow stop."""
    site = Site(world)
    site.expect_no_reset("kill -KILL $(pidof actorctl-feed)", moves=False)
    site.expect_no_reset(f"{SLOW}; systemctl kill --kill-who=main -s KILL actord-serve; sleep 14", moves=None)


@case(seconds=120)
def watchdog_serves_two_groups(world: World) -> None:
    """One feeder serves two groups, and stays armed when one of them leaves."""
    site = Site(world, GROUP + GROUP.replace("db", "other").replace("disk", "second"))
    leader, standby = site.settle()
    standby.run("actorctl -g other disable")
    world.wait("both services", 30, lambda: not leader.run("cat /run/second"))
    check(len(leader.run("pidof actorctl-feed").split()) == 1, "there is not exactly one feeder")
    standby.run("actorctl -g other enable")
    site.settle()
    leader.run("actorctl -g other handover --steady")
    world.wait("the move", 30, lambda: not standby.run("cat /run/second"))
    site.reset_once(lambda old: old.run(f"{HANG}; kill -STOP $(pidof actord)"), EXPIRED, 0)


@case(seconds=80)
def watchdog_is_checked(world: World) -> None:
    """`--check` and the verdict name each defect."""
    leader, standby = Site(world).settle()
    for words in "starts by itself", "/dev/watchdog0 is armed":
        check(words in leader.log(), f"the leader has not logged `{words}`")
    check("watchdog /dev" not in leader.run("actord --check"), "our own feeder makes the device busy")
    second = "s|/dev/watchdog|&1|"
    for before, change, words in (
        (":", "", "watchdog: /dev/watchdog0, timeout 5 s"),
        (":", second, "there is no such device"),
        ("insmod /lib/softdog.ko", second, "is softdog, which cannot reset"),
        ("rmmod softdog; insmod /lib/softdog.ko nowayout=1", second, "cannot be disarmed"),
        ("exec 3>/dev/watchdog0; trap 'printf V >&3' EXIT", "", "it is busy"),
        (":", "/voters/d; /witness/d", "needs a vote"),
        (":", "/watchdog/d", "ocf disk is only asked to stop"),
        (":", "s/= 5/= 1.5/", "2 to 300 whole seconds"),
        (":", "s|/dev/watchdog|/dev/vda|", "device must be"),
    ):
        said = standby.run(f"{before}; sed '{change}' {CONF} >/run/conf; actord --check -c /run/conf")
        check(words in said, f"`{words}` is not in {said}")
    standby.run("rmmod i6300esb")
    world.wait("the obstacle", 20, lambda: "watchdog cannot be used" in leader.run("sleep 1; actorctl check"))
    standby.run(f"sed -i /watchdog/d {CONF}; actorctl reload")
    world.wait("the failure", 20, lambda: "has none" in leader.run("sleep 1; actorctl check"))
