# SPDX-License-Identifier: MIT
"""Boots three guests with systemd-nspawn, and uses actord as an operator does. Each part gets fresh guests:

  tutorial  builds the Debian package, and types doc/failover/tutorial.md and the broker's recipe
  operating upgrades a running voting pair of the last release as NEWS says, and types doc/failover/operating.md
  upgrade   upgrades a `minimal` group, a pair, two lines and a fleet of the last release, and watches the alerts
  restarts  upgrades a sound and two refused agents of the last release, and stops the line and an agent
  package   upgrades the units of the last release, types a key rotation, and tests the units and scripts
  services  runs a `service` section with nginx through faults, upgrades and reboots
  database  runs PostgreSQL on a Filesystem resource through a hand-over, reloads, an upgrade and a reboot
  notification  delivers an incident by webhook and mail, after an outage of the servers and a power cut
  beacons   types doc/beacons.md, the agents of README.md and doc/serf.md, one after another on the same hosts
  line      runs the line of doc/election.md as a user's unit, through a stop, a crash, a reboot and a bad deployment
  plain     runs the line in units without KillMode=, through ten reloads and ten stops, also behind a shell wrapper
  static    types the installation of the static files and their unit; without RELEASE, it builds the last commit
  fleet     types doc/fleet.md and doc/production.md: two agents, three kinds of station, a subscriber and the alerts
  members   starts, stops and kills an agent, a C program and an asyncactor node, and reads the event topic; this
            needs a build, and the environments of `./check interop`
  readme    types the commands of README.md in a clone, which builds from source and runs the quick tests
  core      installs the core from source on a system without the other parts' libraries, and types README.md

The steps build on each other, so the first failure ends the run. Needs root on a Debian host; the guests get
the host's release. The package and the clone hold the tracked files of the work tree.

environment:
  KEEP      a directory that keeps the guests' system and the builds, which makes the next run faster.
            Runs of different parts may share it, also at the same time.
  ROUNDS    how often `members` stops and kills each member (10)
  RELEASE   a folder that ./release has filled, whose package and static files are used instead of new ones
  SUITE     the guests' Debian release, such as trixie, if the package in RELEASE is not for the host's"""

import argparse
import contextlib
import fcntl
import functools
import os
import pathlib
import shutil
import tempfile
import textwrap

import beacons
import database
import fleet
import image
import manual
import members
import operating
import plain_unit
import readme
import notification
import restarts
import services
import static_agent
import tutorial
import upgrading
import user_unit
from clock import Failure, Skip, check, now
from guest import Guest, wait
from lan import Lan

ADDRESS = "192.0.2.9"
UNITS = "actord actord-role@web actord-vip@web"
CONFIG = 'transport = "udp://239.255.77.77?iface=eth0"\n'
CURL = f"curl -sS --max-time 1 --retry 20 --retry-delay 1 --retry-all-errors http://{ADDRESS}/"

# Signs of life on the guests' common clock. The job needs 2 s to stop, and systemd would restart it when killed.
JOB = """trap 'left=100' TERM
while [ "${left:-1}" != 0 ]; do
    echo "$EPOCHREALTIME $HOSTNAME ${left:+stopping}" >>/shared/job.log
    [ -z "$left" ] || left=$((left - 1))
    read -r -t 0.02 <>/shared/idle
done
echo "$EPOCHREALTIME $HOSTNAME stopped" >>/shared/job.log"""
JOB_SERVICE = """[Service]
ExecStart=/bin/bash /shared/job
Restart=always"""
JOB_NAME = r"slow\x2djob.service"  # systemctl prints such a name in quotes
JOB_WATCHED_LINES = 125  # 2.5 s of the successor's job, which outlasts the stop of an old job

# The hooks record their progress. The hook on `steady` is still running when the agent stops.
HOOKS = """transport = "local:"
group hooked {
    gap = 0.3
    on { event = steady exec = { "/bin/bash", "/usr/local/lib/endless" } timeout = 600 }
}
group draining {
    gap = 0.3
    on { event = unsteady exec = { "/bin/bash", "/usr/local/lib/slow" } }
}"""
ENDLESS_HOOK = """trap 'echo $EPOCHREALTIME >/run/actord/endless.ended; exit' TERM
sleep 600 &
touch /run/actord/endless.began
wait"""
SLOW_HOOK = """[ "$ACTOR_REASON" != reassert ] || exit 0
touch /run/actord/slow.began
sleep 3 && touch /run/actord/slow.ended"""


class Site:
    def __init__(self, guests: list[Guest], lan: Lan, packages: dict[str, pathlib.Path]) -> None:
        self.guests, self.lan, self.packages, self.shared = guests, lan, packages, guests[0].shared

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
        is_over = f"systemctl show --value --property=ActiveState '{JOB_NAME}' | grep -xE 'inactive|failed'"
        wait("the end of the old job", 60, lambda: old.init == 0 or old.succeeds(is_over))
        wait("the new job's run", 60, lambda: sum(line[1] != old.name for line in self.job_log()) > JOB_WATCHED_LINES)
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


def previous_units(site: Site) -> None:
    """with the previous release's package, the units for a role and an address run nginx on one host"""
    site.everywhere(f"cp /shared/{image.PREVIOUS}/actord_*.deb .; apt-get install -y ./actord_*.deb")
    for guest in site.guests:
        guest.write("/etc/actord/actord.conf", CONFIG + "group web { }")
        guest.write("/etc/actord/vip-web.conf", f"ADDRESS={ADDRESS}/24\nDEVICE=eth0")
        guest.write("/etc/systemd/system/nginx.service.d/role.conf", "[Unit]\nPartOf=actord-role@web.target")
    site.everywhere("systemctl disable --now nginx; hostname >/var/www/html/index.html")
    site.everywhere(f"systemctl add-wants actord-role@web.target nginx.service; systemctl enable --now {UNITS}")
    site.leader()


def rolling_upgrade(site: Site) -> None:
    """that set-up is upgraded one host at a time, the leader first, and nginx never runs twice"""
    leader, log = site.leader(), site.shared / "nginx.log"
    log.write_text(f"start {leader.name}\n")
    for guest in site.guests:
        guest.write("/run/systemd/system/nginx.service.d/log.conf", operating.NGINX_LOG)
    site.everywhere(f"systemctl daemon-reload; rm actord_*.deb; cp /shared/new/{site.packages['new'].name} .")
    for guest in sorted(site.guests, key=lambda guest: guest is not leader):
        guest.run("apt-get install -y --reinstall ./actord_*.deb")
        wait("the verdict ok", 60, lambda guest=guest: guest.succeeds("actorctl check"))
        check(guest.run(CURL) == site.leader().name, "the address does not lead to nginx")
    site.everywhere("! ls -l $(pgrep '^actor(d|ctl)' | sed 's|.*|/proc/&/exe|') | grep deleted")
    old = site.leader()
    old.run("actorctl handover --steady")
    site.leader(but=old)
    lines = log.read_text().splitlines()
    expected = [line for start in lines[::2] for line in (start, start.replace("start", "stop"))]
    check(len(lines) > 4 and lines == expected[:-1], f"nginx has run twice, or not moved: {lines}")
    site.everywhere("rm /run/systemd/system/nginx.service.d/log.conf; systemctl daemon-reload")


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
        guest.write(f"/etc/systemd/system/{JOB_NAME}", manual.block("service-unit") + JOB_SERVICE)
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


def notifications(site: Site) -> None:
    """the start returns when the agent answers, and systemd shows the steady leader"""
    leader = site.leader()
    guest = next(guest for guest in site.guests if guest is not leader)
    guest.run("systemctl restart actord; actorctl status")
    status = "systemctl show --value --property=StatusText actord"
    wait("the leader in the status line", 30, lambda: leader.name in guest.run(status))


def watched_seconds(guest: Guest) -> float:
    """The time from the agent's start to its last keepalive for the watchdog."""
    show = "systemctl show --value --property={}TimestampMonotonic actord"
    return (int(guest.run(show.format("Watchdog"))) - int(guest.run(show.format("ExecMainStart")))) / 1e6


def reload_and_watchdog(site: Site) -> None:
    """a reload applies the file and keeps the process, and the watchdog replaces a frozen one"""
    guest = next(guest for guest in site.guests if guest is not site.leader())
    show = "systemctl show --value --property=MainPID actord"
    before = guest.run(show)
    guest.run("echo 'group added { }' >>/etc/actord/actord.conf; systemctl reload actord")
    wait("the added group", 10, lambda: guest.succeeds("actorctl -g added status"))
    guest.run("sed -i /added/d /etc/actord/actord.conf; systemctl reload actord")
    wait("an answer for the only group", 10, lambda: guest.succeeds("actorctl status && ! actorctl -g added status"))
    guest.run("echo 'colour = red' >>/etc/actord/actord.conf")
    check(not guest.succeeds("systemctl reload actord"), "the reload of a refused file has succeeded")
    guest.run("sed -i /colour/d /etc/actord/actord.conf; systemctl reload actord")
    check(guest.run(show) == before, "the reload has replaced the process")
    guest.write("/run/systemd/system/actord.service.d/short.conf", "[Service]\nWatchdogSec=2\nTimeoutAbortSec=1")
    guest.run("systemctl daemon-reload; systemctl restart actord")
    before = guest.run(show)
    wait("keepalives beyond the watchdog's timeout", 20, lambda: watched_seconds(guest) > 3)
    check(guest.run(show) == before, "the watchdog has ended a healthy agent")
    guest.run(f"kill -STOP {before}")
    wait("a new agent", 20, lambda: guest.run(show) not in ("0", before))
    guest.run("rm -r /run/systemd/system/actord.service.d; systemctl daemon-reload; systemctl restart actord")


def key_rotation(site: Site) -> None:
    """doc/security.md, typed literally: a first key, and its rotation without a failover"""
    first, *others = site.guests

    def distribute(name: str) -> None:
        first.run(f"install -m 600 /etc/actord/{name} /shared/copied.key")
        for guest in others:
            guest.run(f"install -m 600 /shared/copied.key /etc/actord/{name}")

    first.run(manual.block("key-create"))
    distribute("group.key")
    site.everywhere(manual.block("key-install"))
    site.everywhere(f"systemctl stop {UNITS}")
    site.everywhere(f"systemctl start {UNITS}")
    leader = site.leader()
    show = "systemctl show --value --property=InvocationID nginx"
    before = leader.run(show)
    first.run(manual.block("key-new"))
    distribute("new.key")
    for block in manual.blocks("key-rotate"):
        site.everywhere(block)
    site.everywhere("cmp /shared/copied.key /etc/actord/group.key")
    check(site.leader() is leader and leader.run(show) == before, "the rotation has stopped the service")
    site.configure("group web { }")
    site.everywhere("rm /etc/actord/group.key")


def profiles(site: Site) -> None:
    """the role and address units with the profiles lan and metered, and in a strict group with a credential"""
    site.guests[0].run("actorctl keygen /shared/group.key")
    site.everywhere("install -m 600 /shared/group.key /etc/actord/group.key")
    for guest in site.guests:
        guest.write("/etc/systemd/system/actord.service.d/key.conf", manual.block("install-credential"))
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


def backup_and_restore(site: Site) -> None:
    """a backup appears in the caller's /tmp and home, and is restored as doc/optional/strict.md says"""
    guest = site.guests[0]
    store = 'group jobs { strict = "/var/lib/actord/kept.db" strict-expect = %d }'
    guest.write("/etc/actord/actord.conf", store % 1)
    guest.run("systemctl restart actord")
    wait("a strict leader", 30, lambda: guest.succeeds("actorctl call dict/d set k 7"))
    for path in ("/tmp/copy.db", "copy.db"):
        found = guest.run(f"actorctl strict backup {path}; stat -c '%U %a' {path}")
        check(found == "root 600", f"the owner and mode of {path} are {found}")
    guest.write("/etc/actord/actord.conf", store % 0)
    guest.run("systemctl stop actord; rm /var/lib/actord/kept.db*; systemctl start actord")
    guest.run(manual.block("strict-restore"))
    wait("the restored value", 30, lambda: guest.attempt("actorctl read dict/d get k").stdout == "7\n")


def shared_bus(site: Site) -> None:
    """programs of root and of the group actord share a local bus with the service, whoever comes first"""
    guest = site.guests[0]
    bus = "local:/run/actord-bus"
    guest.write("/etc/actord/actord.conf", f'transport = "{bus}"\ngroup early {{ }}\ngroup late {{ }}')
    guest.run("systemctl stop actord")

    def start(name: str, user: str, group: str) -> None:
        options = f"--unit={name}-{group} --property=UMask=0077 --property=RuntimeDirectory={name}-{group} {user}"
        guest.run(f"systemd-run {options} actord -n {name} -g {group} -t {bus} --listen /run/{name}-{group}/s")

    users = {"user": "--uid=nobody --property=SupplementaryGroups=actord", "root": ""}
    start("user", users["user"], "early")
    wait("the first program on the bus", 20, lambda: guest.succeeds("ls /run/actord-bus/*.early/*.about"))
    guest.run("systemctl start actord")
    wait("the service on the bus", 20, lambda: guest.succeeds("ls /run/actord-bus/*.late/*.about"))
    start("root", users["root"], "early")
    for name, user in users.items():
        start(name, user, "late")
    for group in ("early", "late"):
        for agent in (f"-g {group}", *(f"-s /run/{name}-{group}/s" for name in users)):
            is_settled = f"actorctl {agent} --json status | grep -E '\"total\": ?3'"
            wait(f"three members in actorctl {agent} status", 90, functools.partial(guest.succeeds, is_settled))
    lost = guest.attempt("journalctl --grep 'not delivered to a reader.*denied|cannot be shared' --quiet").stdout
    check(not lost, lost)
    guest.run("systemctl stop user-early user-late root-early root-late")


def hooks_at_stop(site: Site) -> None:
    """systemctl stop leaves running hooks to the agent: `unsteady` hooks finish, and others get half a second"""
    guest = site.guests[0]
    guest.write("/usr/local/lib/endless", ENDLESS_HOOK)
    guest.write("/usr/local/lib/slow", SLOW_HOOK)
    guest.write("/etc/actord/actord.conf", HOOKS)
    for is_in_flight in (True, False):
        guest.run("systemctl stop actord; rm -f /run/actord/{slow,endless}.*; systemctl start actord")
        wait("the hook on steady", 30, lambda: guest.succeeds("test -e /run/actord/endless.began"))
        wait("the role", 30, lambda: guest.succeeds("actorctl -g draining is-leader"))
        if is_in_flight:
            guest.run("actorctl -g draining disable")
            wait("the hook on unsteady", 30, lambda: guest.succeeds("test -e /run/actord/slow.began"))
        stop = float(guest.run("echo $EPOCHREALTIME; systemctl stop actord"))
        check(guest.succeeds("test -e /run/actord/slow.ended"), "the stop has killed a hook on unsteady")
        grace = float(guest.run("cat /run/actord/endless.ended")) - stop
        check(grace > 0.45, f"a hook on steady got SIGTERM {grace:.2f} s after the stop")
        guest.run("find /var/lib/actord -mindepth 1 -delete")  # which may record the `disable`
    site.configure("group web { }")


def everyday_hooks(site: Site) -> None:
    """pidof, ip and nice work in hooks; ping and systemctl do with the drop-in and the rule of doc/install.md"""
    guest = site.guests[0]
    guest.write("/etc/systemd/system/actord@ping.service.d/ping.conf", manual.block("install-ping"))
    guest.write("/etc/polkit-1/rules.d/actord.rules", manual.block("install-polkit"))
    guest.write("/etc/systemd/system/backup.service", "[Service]\nExecStart=/bin/sleep 600")
    guest.run("systemctl daemon-reload")
    is_nicer = "test $(nice -n 5 nice) -gt $(nice)"  # the guests inherit the niceness of this test
    for group, hook in (
        ("plain", f"pidof systemd-journald && ip link show && {is_nicer} && systemctl start backup"),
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
    """an upgrade from the previous release keeps the configuration and restarts the running units"""
    guest = site.guests[0]
    guest.run(f"dpkg -i /shared/{image.PREVIOUS}/actord_*.deb; systemctl daemon-reload")
    guest.write("/etc/actord/actord.conf", CONFIG + "group alone { }")
    guest.run("systemctl enable --now actord actord-role@alone")
    guest.run("dpkg -i actord_*.deb")
    wait("the role after the upgrade", 60, lambda: guest.succeeds("systemctl is-active actord-role@alone.target"))
    # actorctl forks to run systemctl, so a process may end or become that program between the two commands.
    programs = guest.run("for pid in $(pgrep '^actor(d|ctl)'); do readlink /proc/$pid/exe || true; done")
    ours = {program for program in programs.split("\n") if "actor" in program}
    check(ours == {"/usr/bin/actord", "/usr/bin/actorctl"}, f"these run: {programs}")


def quick_start(site: Site) -> None:
    """README.md, typed literally: the demo and the quick tests"""
    readme.build_and_test(site.guests[0])


def from_source(site: Site) -> None:
    """README.md, typed literally: the installation from source, the service, the topic and the callbacks"""
    readme.install_from_source(site.guests[0])


def configure_and_make(site: Site) -> None:
    """doc/install.md, typed literally: ./configure, make and make install, and then the unit"""
    readme.configure_and_install(site.guests[1])


def own_packages(site: Site) -> None:
    """doc/install.md, typed literally: the Debian packages, and then the unit"""
    readme.install_packages(site.guests[2])


def core_alone(site: Site) -> None:
    """doc/install.md, typed literally: the core alone, and then the README's agent, subscriber and program"""
    readme.install_core(site.guests[0])


PACKAGE_STEPS = (
    previous_units,
    rolling_upgrade,
    power_cut,
    orderly_ends,
    deadline,
    failed_unit,
    notifications,
    reload_and_watchdog,
    key_rotation,
    profiles,
    backup_and_restore,
    shared_bus,
    hooks_at_stop,
    everyday_hooks,
    finding_agents,
    remove_and_purge,
    upgrade,
)
PARTS = {
    "tutorial": tutorial.STEPS,
    "operating": operating.STEPS,
    "upgrade": upgrading.STEPS,
    "restarts": restarts.STEPS,
    "package": PACKAGE_STEPS,
    "services": services.STEPS,
    "database": database.STEPS,
    "notification": notification.STEPS,
    "beacons": beacons.STEPS,
    "line": user_unit.STEPS,
    "plain": plain_unit.STEPS,
    "static": static_agent.STEPS,
    "fleet": fleet.STEPS,
    "members": members.STEPS,
    "readme": (quick_start, from_source, configure_and_make, own_packages),
    "core": (core_alone,),
}


def prepare(keep: pathlib.Path, part: str, directory: pathlib.Path) -> tuple[pathlib.Path, dict[str, pathlib.Path]]:
    """Fills the guests' /shared, and returns their system and the packages."""
    (directory / "shared").mkdir()
    if part in ("package", "operating", "upgrade", "restarts"):
        packages = {image.PREVIOUS: image.released_package(keep, image.PREVIOUS), "new": image.current_package(keep)}
        system = image.guest_system(keep, packages["new"])
    elif part in ("services", "tutorial", "line", "plain", "members"):
        packages = {"new": image.current_package(keep)}
        system = image.service_system(keep, packages["new"], directory / "shared" / "nginx")
    elif part == "notification":
        packages = {"new": image.current_package(keep)}
        system = image.extended_system(keep, packages["new"], part, "python3-aiosmtpd")
    elif part in ("beacons", "fleet"):
        packages = {"new": image.current_package(keep)}
        needed = beacons.PACKAGES if part == "beacons" else fleet.PACKAGES
        dependencies = f"{needed}, {image.library_dependencies(packages['new'])}"
        system = image.extended_system(keep, packages["new"], part, dependencies)
        for library in image.library_packages(packages["new"]):
            shutil.copy(library, directory / "shared")
    elif part == "static":
        packages, system = {}, image.static_system(keep, directory / "shared")
    elif part == "database":
        packages = {"new": image.current_package(keep)}
        system = image.extended_system(keep, packages["new"], part, database.PACKAGES)
    else:
        packages, system = {}, image.source_system(keep / part)
        image.clone(directory / "shared" / "actord")
    for age, package in packages.items():
        (directory / "shared" / age).mkdir()
        shutil.copy(package, directory / "shared" / age)
    return system, packages


def boot_site(stack: contextlib.ExitStack, keep: pathlib.Path, part: str) -> Site:
    directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="systemd-", dir="/var/tmp")))
    keep.mkdir(parents=True, exist_ok=True)
    with open(keep / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        system, packages = prepare(keep, part, directory)
    lan = stack.enter_context(contextlib.closing(Lan(3)))
    guests = [Guest(host, system, directory) for host in lan.hosts]
    for guest in guests:
        guest.host.ip(f"address add 192.0.2.{guest.host.number}/24 dev eth0")
        stack.callback(guest.cut_power)
        guest.boot()
    return Site(guests, lan, packages)


def run_part(keep: pathlib.Path, part: str) -> bool:
    """Runs the steps on fresh guests, and returns whether all have passed."""
    name, site = "three guests boot", None
    with contextlib.ExitStack() as stack:
        try:
            site = boot_site(stack, keep, part)
            is_pair = part not in ("package", "members", "readme", "core", "static")
            subject = services.Pair(site.guests, site.lan, site.packages["new"]) if is_pair else site
            for step in PARTS[part]:
                name, start = step.__doc__, now()
                step(subject)
                print(f"ok {name} ({now() - start:.0f} s)", flush=True)
        except Failure as failure:
            print(f"not ok {name}\n{textwrap.indent(str(failure), '   ')}")
            for guest in site.guests if site is not None else ():
                if guest.init != 0:
                    print(textwrap.indent(guest.attempt("journalctl -n 30 -o short-monotonic").stdout, "   "))
            return False
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", nargs="?", choices=PARTS, help="run only this part")
    part = parser.parse_args().part
    try:
        if os.geteuid() != 0 or not all(map(shutil.which, ("systemd-nspawn", "debootstrap", "dh"))):
            raise Skip("it needs root and the packages of [systemd]")
        with tempfile.TemporaryDirectory(prefix="systemd-", dir="/var/tmp") as directory:
            keep = pathlib.Path(os.environ.get("KEEP", directory)).resolve()
            results = [run_part(keep, name) for name in ([part] if part else PARTS)]
            return 0 if all(results) else 1
    except Skip as skip:
        print(f"skip systemd: {skip}")
        return 0
