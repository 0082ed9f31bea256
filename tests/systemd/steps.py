# SPDX-License-Identifier: MIT
"""The steps of the systemd stage, in their order."""

import argparse
import contextlib
import os
import pathlib
import re
import shutil
import tempfile
import textwrap
import time

import image
from clock import Failure, Skip, check, now
from guest import Guest, wait
from lan import Lan
from processes import ROOT

ADDRESS = "192.0.2.9"
UNITS = "actord actord-role@web actord-vip@web"
CONFIG = 'transport = "udp://239.255.77.77?iface=eth0"\n'

# Signs of life on the guests' common clock. The job needs 2 s to stop, and systemd would restart it when killed.
JOB = """trap 'left=100' TERM
while [ "${left:-1}" != 0 ]; do
    echo "$EPOCHREALTIME $HOSTNAME ${left:+stopping}" >>/shared/job.log
    [ -z "$left" ] || left=$((left - 1))
    read -r -t 0.02 <>/shared/idle
done
echo "$EPOCHREALTIME $HOSTNAME stopped" >>/shared/job.log"""
JOB_UNIT = """[Unit]
PartOf=actord-role@web.target
[Service]
ExecStart=/bin/bash /shared/job
Restart=always
[Install]
WantedBy=actord-role@web.target"""
JOB_NAME = r"slow\x2djob.service"  # systemctl prints such a name in quotes


class Site:
    def __init__(self, guests: list[Guest], packages: dict[str, pathlib.Path]) -> None:
        self.guests, self.packages, self.shared = guests, packages, guests[0].shared

    def everywhere(self, script: str) -> None:
        for guest in self.guests:
            guest.run(script)

    def having(self, script: str) -> list[Guest]:
        return [guest for guest in self.guests if guest.succeeds(script)]

    def leader(self, but: Guest | None = None) -> Guest:
        """Waits until one guest, and no other, runs nginx and has the address."""

        def find() -> Guest | None:
            found = self.having("systemctl is-active nginx")
            holders = self.having(f"ip -o address | grep -F ' {ADDRESS}/'")
            return found[0] if len(found) == 1 and found == holders and found[0] is not but else None

        return wait("nginx and the address on one host", 60, find)

    def job_log(self) -> list[list[str]]:
        return [line.split() for line in (self.shared / "job.log").read_text().split("\n")[:-1]]

    def job_leader(self) -> Guest:
        """Waits until the job runs on the leader, and clears its log."""
        leader = self.leader()
        (self.shared / "job.log").write_text("")
        wait("the job on the leader", 30, lambda: [leader.name] in (line[1:] for line in self.job_log()))
        return leader

    def await_job_moved(self, old: Guest, in_order: bool) -> None:
        """The log is in the order of writing, so a line of the old host after one of the new is an overlap."""
        wait("the job on another host", 60, lambda: any(line[1] != old.name for line in self.job_log()))
        time.sleep(2.5)
        log = self.job_log()
        first = next(number for number, line in enumerate(log) if line[1] != old.name)
        check(len({line[1] for line in log[first:]}) == 1, f"the job ran on two hosts: {log[first - 1 : first + 9]}")
        check((log[first - 1][-1] == "stopped") == in_order, f"the old job ended with {log[first - 1]}")

    def configure(self, text: str) -> None:
        """Restarts the group with other settings."""
        self.everywhere(f"systemctl stop {UNITS}")
        for guest in self.guests:
            guest.write("/etc/actord/actord.conf", CONFIG + text)
        self.everywhere(f"systemctl start {UNITS}")


def blocks(page: str, kind: str) -> list[str]:
    found = re.findall(rf"^```{kind}\n(.*?)^```", (ROOT / page).read_text(), re.MULTILINE | re.DOTALL)
    check(found, f"{page} has no block of {kind}")
    return found


def tutorial(site: Site) -> None:
    """doc/tutorial.md, typed literally"""
    answers = []
    for guest in site.guests:
        guest.run(f"cp /shared/new/{site.packages['new'].name} .")
    for block in blocks("doc/tutorial.md", "sh"):
        if block.startswith("# on every host"):
            site.everywhere(block)
            continue
        guest = site.leader() if block.startswith("# on the leader") else site.guests[-1]
        printed = guest.run(block)
        if "curl" in block:
            answers.append(printed)
            check(printed == site.leader().name, f"curl prints {printed}")
    check(len(set(answers)) == 2, f"the handover has not changed the answer: {answers}")


def power_cut(site: Site) -> None:
    """a power cut moves service and address, and the host rejoins after its boot"""
    old = site.leader()
    old.cut_power()
    new = site.leader(but=old)
    old.boot()
    wait("the old leader's units", 30, lambda: old.succeeds(f"for u in {UNITS}; do systemctl is-active $u; done"))
    check(site.leader() is new, "the role has moved back")


def orderly_ends(site: Site) -> None:
    """a slow unit stops before the role moves: stop of the agent, the role unit or all units; shutdown"""
    (site.shared / "job").write_text(JOB)
    os.mkfifo(site.shared / "idle")
    for guest in site.guests:
        guest.write(f"/etc/systemd/system/{JOB_NAME}", JOB_UNIT)
    site.everywhere(f"systemctl enable '{JOB_NAME}'")
    site.leader().run(f"systemctl start '{JOB_NAME}'")
    for unit in ("actord", "actord-role@web", UNITS):
        old = site.job_leader()
        old.run(f"systemctl stop {unit}")
        site.await_job_moved(old, in_order=True)
        old.run(f"systemctl start {unit}")
    old = site.job_leader()
    old.shut_down()
    site.await_job_moved(old, in_order=True)
    old.boot()


def freeze_leader(site: Site) -> None:
    old = site.job_leader()
    old.run("systemctl kill --kill-who=main --signal=STOP actord")
    site.await_job_moved(old, in_order=False)
    site.leader(but=old)
    old.run("systemctl kill --kill-who=main --signal=CONT actord")


def deadline(site: Site) -> None:
    """the units are killed by `until` when the agent is frozen"""
    freeze_leader(site)


def failed_unit(site: Site) -> None:
    """a unit that fails moves the role"""
    old = site.job_leader()
    old.run("systemctl kill --signal=KILL nginx")
    site.await_job_moved(old, in_order=True)
    site.leader(but=old)


def reload_and_watchdog(site: Site) -> None:
    """a reload keeps the process, and the watchdog replaces a frozen one"""
    guest = next(guest for guest in site.guests if guest is not site.leader())
    show = "systemctl show --value --property=MainPID actord"
    before = guest.run(show)
    guest.run("systemctl reload actord")
    wait("an answer after the reload", 10, lambda: guest.succeeds("actorctl status"))
    check(guest.run(show) == before, "the reload has replaced the process")
    guest.write("/run/systemd/system/actord.service.d/short.conf", "[Service]\nWatchdogSec=2\nTimeoutAbortSec=1")
    guest.run("systemctl daemon-reload; systemctl restart actord")
    before = guest.run(show)
    time.sleep(3)
    check(guest.run(show) == before, "the watchdog has ended a healthy agent")
    guest.run(f"kill -STOP {before}")
    wait("a new agent", 20, lambda: guest.run(show) not in ("0", before))
    guest.run("rm -r /run/systemd/system/actord.service.d; systemctl daemon-reload; systemctl restart actord")


def profiles(site: Site) -> None:
    """the role and address units with the profiles lan and metered, and in a strict group with a credential"""
    site.guests[0].run("actorctl keygen /shared/group.key")
    site.everywhere("install -m 600 /shared/group.key /etc/actord/group.key")
    credential = next(block for block in blocks("doc/install.md", "ini") if "LoadCredential" in block)
    for guest in site.guests:
        guest.write("/etc/systemd/system/actord.service.d/key.conf", credential)
    site.everywhere("systemctl daemon-reload")
    strict = 'strict = "/var/lib/actord/web.db" strict-expect = 3 strict-key = "${CREDENTIALS_DIRECTORY}/group.key"'
    for settings in ("profile = lan\ngroup web { }", "profile = metered\ngroup web { }", f"group web {{ {strict} }}"):
        site.configure(settings)
        if "metered" not in settings:  # whose lease outlasts the job's stop
            freeze_leader(site)
        old = site.job_leader()
        old.run("systemctl stop actord")
        site.await_job_moved(old, in_order=True)
        old.run("systemctl start actord")
    site.configure("group web { }")


def everyday_hooks(site: Site) -> None:
    """pidof, ip and nice work in hooks; ping and systemctl do with the drop-in and the rule of doc/install.md"""
    guest = site.guests[0]
    drop_in = next(block for block in blocks("doc/install.md", "ini") if "CAP_NET_RAW" in block)
    guest.write("/etc/systemd/system/actord@ping.service.d/ping.conf", drop_in)
    guest.write("/etc/polkit-1/rules.d/actord.rules", blocks("doc/install.md", "js")[0])
    guest.write("/etc/systemd/system/backup.service", "[Service]\nExecStart=/bin/sleep 600")
    guest.run("systemctl daemon-reload")
    for group, hook in (
        ("plain", "pidof systemd-journald && ip link show && nice -n 5 nice | grep 5 && systemctl start backup"),
        ("ping", "ping -c 1 127.0.0.1"),
    ):
        guest.write("/usr/local/lib/hook", f"{hook} && touch /run/actord/{group}.done")
        guest.write("/etc/default/actord", "ACTORD_OPTS=\"--gap 0.3 --on 'steady=sh /usr/local/lib/hook'\"")
        guest.run(f"systemctl start actord@{group}")
        wait(f"the hook {hook}", 20, lambda group=group: guest.succeeds(f"test -e /run/actord/{group}.done"))


def finding_agents(site: Site) -> None:
    """actorctl reaches each of three agents by its group, and reports a missing permission"""
    guest = site.guests[0]
    for group in ("web", "plain", "ping"):
        check(group in guest.run(f"actorctl -g {group} status"), f"the status of {group} is another group's")
    refusal = guest.attempt("setpriv --reuid=nobody --regid=nogroup --clear-groups actorctl status").stderr
    check("Permission denied" in refusal, f"a user without permission is told: {refusal}")
    guest.run("setpriv --reuid=nobody --regid=nogroup --groups=actord actorctl -g web status")


def remove_and_purge(site: Site) -> None:
    """removal stops every unit, a purge leaves no file, and an agent without configuration says so"""
    guest = site.guests[0]
    guest.run("rm /etc/polkit-1/rules.d/actord.rules; apt-get remove -y actord")
    check(not guest.succeeds("pgrep '^actor(d|ctl)'"), "a process outlives its package")
    guest.run("test -e /etc/actord/actord.conf; apt-get purge -y actord")
    left = guest.run("find /etc /var/lib /run/actord* -name 'actord*' ! -path '/etc/systemd/system/*' || true")
    left += guest.run("find /etc/systemd/system -type l -name 'actord*'")
    check(not left, f"the purge leaves {left}")
    guest.run("rm -r /etc/systemd/system/actord.service.d; apt-get install -y ./actord_*.deb")
    check(not guest.succeeds("systemctl start actord"), "an agent without configuration starts")
    said = "journalctl -u actord -n 20 | grep '/etc/actord/actord.conf'"
    wait("the missing file in the journal", 10, lambda: guest.succeeds(said))
    guest.run("cp /etc/actord/actord.conf.example /etc/actord/actord.conf; actord --check; apt-get purge -y actord")


def upgrade(site: Site) -> None:
    """an upgrade from 0.2.0 keeps the configuration and restarts the running units"""
    guest = site.guests[0]
    guest.run("dpkg -i /shared/old/actord_*.deb; systemctl daemon-reload")
    guest.write("/etc/actord/actord.conf", CONFIG + "group alone { }")
    guest.run("systemctl enable --now actord actord-role@alone")
    guest.run("dpkg -i actord_*.deb")
    wait("the role after the upgrade", 60, lambda: guest.succeeds("systemctl is-active actord-role@alone.target"))
    programs = guest.run("for pid in $(pgrep '^actor(d|ctl)'); do readlink /proc/$pid/exe; done")
    check(set(programs.split("\n")) == {"/usr/bin/actord", "/usr/bin/actorctl"}, f"these run: {programs}")


STEPS = (
    tutorial,
    power_cut,
    orderly_ends,
    deadline,
    failed_unit,
    reload_and_watchdog,
    profiles,
    everyday_hooks,
    finding_agents,
    remove_and_purge,
    upgrade,
)


def boot_site(stack: contextlib.ExitStack) -> Site:
    directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="systemd-", dir="/var/tmp")))
    keep = pathlib.Path(os.environ.get("KEEP", directory)).resolve()
    packages = {"new": image.current_package(keep), "old": image.released_package(keep)}
    system = image.guest_system(keep, packages["new"])
    for age, package in packages.items():
        (directory / "shared" / age).mkdir(parents=True)
        shutil.copy(package, directory / "shared" / age)
    lan = stack.enter_context(contextlib.closing(Lan(3)))
    guests = [Guest(host, system, directory) for host in lan.hosts]
    for guest in guests:
        guest.host.ip(f"address add 192.0.2.{guest.host.number}/24 dev eth0")
        stack.callback(guest.cut_power)
        guest.boot()
    return Site(guests, packages)


def main(description: str) -> int:
    argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    name, site = "three guests boot", None
    with contextlib.ExitStack() as stack:
        try:
            if os.geteuid() != 0 or not all(map(shutil.which, ("systemd-nspawn", "debootstrap", "dh"))):
                raise Skip("it needs root and the packages of [systemd]")
            site = boot_site(stack)
            for step in STEPS:
                name, start = step.__doc__, now()
                step(site)
                print(f"ok {name} ({now() - start:.0f} s)", flush=True)
        except Skip as skip:
            print(f"skip systemd: {skip}")
        except Failure as failure:
            print(f"not ok {name}\n{textwrap.indent(str(failure), '   ')}")
            for guest in site.guests if site is not None else ():
                if guest.init != 0:
                    print(textwrap.indent(guest.attempt("journalctl -n 30 -o short-monotonic").stdout, "   "))
            return 1
    return 0
