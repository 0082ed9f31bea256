# SPDX-License-Identifier: MIT
"""The steps of the part `services`: the `service` section with Debian's nginx."""

import pathlib
import time
from collections.abc import Callable

import manual
from clock import check, now
from guest import Guest, wait
from lan import Lan

ADDRESS = "192.0.2.9"
CONFIG = "/etc/actord/actord.conf"
TRANSPORT = 'transport = "udp://239.255.77.77?iface=eth0"\n'


class Pair:
    def __init__(self, guests: list[Guest], lan: Lan, package: pathlib.Path) -> None:
        self.guests, self.witness, self.lan = guests[:2], guests[2], lan
        self.package = f"/shared/new/{package.name}"

    def everywhere(self, script: str) -> None:
        for guest in self.guests:
            guest.run(script)

    @staticmethod
    def serves(guest: Guest) -> bool:
        return guest.succeeds(f"ip -o address | grep -qF ' {ADDRESS}/'")

    def holder(self) -> Guest | None:
        """The host with the address. The first host is looked at again, in case the address moves meanwhile."""
        first, second = self.guests
        found = [guest for guest in self.guests if self.serves(guest)]
        check(len(found) < 2 or not self.serves(first) or not self.serves(second), "both hosts have the address")
        return found[0] if len(found) == 1 else None

    def roles(self) -> tuple[Guest, Guest]:
        """Waits for a leader on which the service works, and for a standby that is idle and has a runner."""

        def find() -> tuple[Guest, Guest] | None:
            leader = self.holder()
            standby = next(guest for guest in self.guests if guest is not leader)
            works = f"curl -fsm 1 http://{ADDRESS}/"
            is_ready = "! pidof nginx && actorctl --json status | grep -E '\"runners\": ?1'"
            return (leader, standby) if leader and leader.succeeds(works) and standby.succeeds(is_ready) else None

        return wait("one host that serves", 90, find)

    def await_move(self, old: Guest) -> None:
        start = now()
        wait("the address on the other host", 90, lambda: self.holder() not in (None, old))
        print(f"# moved after {now() - start:.1f} s", flush=True)

    def watch(self, leader: Guest, seconds: float) -> None:
        end = now() + seconds
        while now() < end:
            check(self.holder() is leader, "the address has moved")
            time.sleep(0.2)

    def forget_failures(self) -> None:
        """Ends the backoff of both hosts."""
        self.everywhere("systemctl restart actord")


def set_up(pair: Pair) -> None:
    """doc/failover/services.md, typed literally: one file, and a start of the agent"""
    for guest in pair.guests:
        guest.host.ip(f"address add 2001:db8::{guest.host.number}/64 dev eth0")
        guest.run(f"dpkg -i {pair.package}")
        guest.write(CONFIG, manual.block("service-block"))
    pair.everywhere("actord --check; systemctl enable actord; systemctl restart actord")
    leader, _ = pair.roles()
    leader.run("ip -o address | grep -F ' 2001:db8::9/'")


def nginx_fails(pair: Pair) -> None:
    """stopping, killing and freezing nginx on the leader move the service"""
    for fault in ("systemctl stop nginx", "systemctl kill -s KILL nginx", "systemctl kill -s STOP nginx"):
        old, _ = pair.roles()
        old.run(fault)
        pair.await_move(old)
        check(pair.roles()[1] is old, f"after `{fault}` the service has returned")
        pair.forget_failures()


def nginx_restarts(pair: Pair) -> None:
    """restarting and reinstalling nginx on the leader move nothing, and on the standby start nothing"""
    leader, standby = pair.roles()
    reinstall = "dpkg -i /shared/nginx/*.deb"
    for script in ("systemctl restart nginx", reinstall):
        leader.run(script)
        pair.watch(leader, 4)
    for script in ("systemctl start nginx", reinstall):
        standby.run(f"{script}\n! pidof nginx")
    check(pair.roles()[0] is leader, "the service has moved")


def reload_adds_address(pair: Pair) -> None:
    """a reload adds an address without touching nginx, and a wrong block changes nothing"""
    leader, _ = pair.roles()
    show = "systemctl show --value --property=InvocationID nginx"
    before = leader.run(show)
    pair.everywhere(f"""sed -i 's|vip = {{|& "192.0.2.10/24",|' {CONFIG}; systemctl reload actord""")
    wait("the new address", 10, lambda: leader.succeeds("ip -o address | grep -F ' 192.0.2.10/'"))
    leader.run(f"sed -i s/nginx.service/absent.service/ {CONFIG}; ! actorctl reload")
    pair.watch(leader, 2)
    leader.run(f"sed -i s/absent.service/nginx.service/ {CONFIG}")
    check(leader.run(show) == before, "nginx was restarted")


def actord_is_replaced(pair: Pair) -> None:
    """one host serves after `serve` is killed, and after actord is upgraded"""
    for script in ("systemctl kill --kill-who=main -s KILL actord-serve", "systemctl kill -s KILL actord-serve"):
        pair.roles()[0].attempt(script)
        end = now() + 4
        while now() < end:
            pair.holder()
            time.sleep(0.2)
    leader, _ = pair.roles()
    leader.run(f"dpkg -i {pair.package}")
    pair.roles()
    leader.run("! ls -l $(pgrep '^actor(d|ctl)' | sed 's|.*|/proc/&/exe|') | grep deleted")


def reboots(pair: Pair) -> None:
    """either host reboots, although nginx is enabled"""
    for index in (1, 0):
        guest = pair.roles()[index]
        start = now()
        guest.shut_down()
        check(now() - start < 30, "the shutdown has waited for a timeout")
        guest.boot()
        check(pair.roles()[1] is guest, "the rebooted host leads")


def standby_is_tested(pair: Pair) -> None:
    """`ready` reports a standby's broken nginx.conf and `compare` a changed one; rolling changes interrupt nothing"""
    conf, key = "/etc/nginx/nginx.conf", pair.guests[0].run("actorctl keygen")
    for guest in pair.guests:
        guest.write("/etc/actord/key", key)
        guest.write(CONFIG, manual.block("service-ready"))
    pair.everywhere("chown actord /etc/actord/key; chmod 600 /etc/actord/key; actord --check; systemctl stop actord")
    pair.everywhere("systemctl start actord")
    leader, standby = pair.roles()
    show = "systemctl show --value --property=InvocationID nginx; journalctl -u actord-serve | grep -c ': added'"
    before = leader.run(show)

    def await_verdict(words: str, seconds: float) -> None:
        start = now()
        wait(f"`{words}` on the leader", seconds, lambda: words in leader.attempt("actorctl check").stdout)
        print(f"# `{words}` after {now() - start:.0f} s", flush=True)

    pair.everywhere("actorctl reload")  # the hosts have stored the failed starts of earlier steps
    await_verdict("1 standby can take over", 30)
    drop_in = "/etc/systemd/system/nginx.service.d/site.conf"
    standby.write(drop_in, "[Service]\nEnvironmentFile=/etc/default/site\nEnvironmentFile=-/etc/default/optional")
    standby.run("systemctl daemon-reload")
    await_verdict("/etc/default/site is missing", 45)
    standby.run("touch /etc/default/site")
    await_verdict("1 standby can take over", 45)
    standby.run(f"echo nonsense >>{conf}")
    await_verdict("`ready` check number 1 fails", 70)
    standby.run(f"sed -i '$d' {conf}")
    await_verdict("1 standby can take over", 45)
    standby.run(f"echo nonsense >>{conf}")
    leader.run(f"! actorctl handover --steady {standby.name}")  # at once, so only a new test can know
    standby.run(f"sed -i '$d' {conf}")
    time.sleep(15)
    await_verdict("1 standby can take over", 45)
    standby.run(f"echo '# changed' >>{conf}")
    await_verdict(f"{standby.name} differs from {leader.name} in /etc/nginx", 70)
    leader.run(f"echo '# changed' >>{conf}; systemctl reload nginx")
    await_verdict("1 standby can take over", 45)

    change = f"echo '# again' >>{conf}\n"
    change += f"""sed -i 's|"-t"|&, "-q"|; s|"/etc/nginx"|&, "/var/www"|' {CONFIG}; actorctl reload"""
    for guest, seconds in ((standby, 15), (leader, 40)):
        guest.run(change)
        end = now() + seconds
        while now() < end:
            leader.run(f"actorctl check; curl -fsm 1 http://{ADDRESS}/")
            time.sleep(0.5)
    check(leader.run(show) == before, "the service was interrupted")


# The first query after the kill dies, as the supervisor's does when the runner reaches the deadline a little later.
INTERRUPTED_SYSTEMCTL = """#!/bin/sh
case "$*" in
*ControlGroup*) ;;
*"show --property="*) mkdir /run/interrupted 2>/dev/null && kill -KILL $$ ;;
esac
exec /bin/systemctl "$@"
"""


def parts_and_stop_commands(pair: Pair) -> None:
    """a standby starts no part of a declared unit, and a lost lease kills the part but lets ExecStop= finish"""
    head = "[Unit]\nWants=part.service slow.service\n"
    head += "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/touch /run/head\n"
    part = "[Unit]\nPartOf=head.service\n[Service]\nRestart=always\n"
    part += """ExecStart=/bin/sh -c 'trap "" TERM; touch /run/part; exec sleep 601'\n"""
    slow = "[Unit]\nPartOf=head.service\n[Service]\n"
    slow += "ExecStart=/bin/sh -c 'touch /run/slow; setsid sleep 601 & exec sleep 601'\n"
    for guest in pair.guests:
        guest.write("/etc/systemd/system/head.service", head + "ExecStop=/bin/sh -c 'sleep 2; rm /run/head'")
        guest.write("/etc/systemd/system/part.service", part + "ExecStopPost=/bin/sh -c 'sleep 2; rm /run/part'")
        guest.write("/etc/systemd/system/slow.service", slow + "ExecStop=/bin/sh -c 'sleep 4; rm /run/slow'")
        guest.write(CONFIG, TRANSPORT + "group web { service { unit = head.service } }")
    pair.everywhere("systemctl daemon-reload; systemctl stop actord")
    pair.everywhere("systemctl start actord")
    old = wait("a leader", 30, lambda: next((guest for guest in pair.guests if guest.succeeds("ls /run/part")), None))
    new = next(guest for guest in pair.guests if guest is not old)
    wait("a standby", 30, lambda: "1 standby can take over" in old.attempt("actorctl check").stdout)
    new.run("systemctl restart head; sleep 1; test ! -e /run/part")
    old.write("/usr/local/bin/systemctl", INTERRUPTED_SYSTEMCTL)
    old.run("chmod +x /usr/local/bin/systemctl")
    old.run("systemctl kill --kill-who=main --signal=STOP actord")
    wait("the part on the successor", 30, lambda: new.succeeds("test -e /run/part"))
    check(not old.succeeds("pgrep -fx 'sleep 601'"), "the part has outlived the lease")
    wait("the stop commands", 10, lambda: old.succeeds("test ! -e /run/head -a ! -e /run/part -a ! -e /run/slow"))
    old.run("rm /usr/local/bin/systemctl; rmdir /run/interrupted")
    old.attempt("systemctl kill --kill-who=main --signal=CONT actord")
    pair.everywhere("systemctl stop --no-block actord")
    pair.everywhere("systemctl kill --signal=KILL part || true; systemctl stop actord")


def tied_units(pair: Pair) -> None:
    """a unit of actord-role@ moves the role when it exits or keeps crashing, but not when it is stopped by hand"""
    unit = manual.block("service-unit") + "[Service]\nExecStart=/bin/sleep 600\nRestart=on-failure\nRestartSec=3"
    for guest in pair.guests:
        guest.write("/etc/systemd/system/app.service", unit)
        guest.write(CONFIG, TRANSPORT + f'group web {{ }}\ngroup other {{ service {{ vip = "{ADDRESS}" }} }}')
    pair.everywhere("systemctl enable app; systemctl restart actord; systemctl start actord-role@web")

    def await_app(but: Guest | None = None) -> Guest:
        found = lambda: [guest for guest in pair.guests if guest.succeeds("systemctl is-active app")]  # noqa: E731
        return wait("the unit on one host", 30, lambda: len(hosts := found()) == 1 and hosts[0] is not but and hosts[0])

    leader = await_app()
    standby = next(guest for guest in pair.guests if guest is not leader)
    standby.run("systemctl start app")
    check(await_app() is leader, "the unit stays on the standby")
    leader.run("systemctl stop app")
    wait("the report", 10, lambda: leader.succeeds("journalctl -u actord-role@web | grep 'stopped by hand'"))
    leader.run("actorctl -g web is-leader; systemctl start app; sleep 2; systemctl kill app")
    await_app(but=leader)
    for _ in range(3):
        check(await_app() is standby, "a single crash has moved the role")
        standby.run("sleep 1.5; systemctl kill -s KILL app")
    wait("the move after the crash loop", 30, lambda: leader.succeeds("systemctl is-active app"))
    pair.everywhere("systemctl stop actord-role@web; systemctl disable app")


STEPS: tuple[Callable[[Pair], None], ...] = (
    set_up,
    nginx_fails,
    nginx_restarts,
    reload_adds_address,
    actord_is_replaced,
    reboots,
    standby_is_tested,
    parts_and_stop_commands,
    tied_units,
)
