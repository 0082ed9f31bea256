# SPDX-License-Identifier: MIT
"""The steps of the part `plain`: the one line in a unit as people write it, with ExecReload= and without KillMode=."""

from clock import check
from guest import wait
from tutorial import LISTENER
from user_unit import POLLER, as_user, await_log

TIMES = 10
UNIT = """[Service]
ExecStart=actord -t mqtt://broker.example -g {name} --listen %t/{name}.sock -- {command}
ExecReload=kill -HUP $MAINPID
"""
RELOADER = POLLER.replace("uname -n", "trap 'echo reloaded >>/shared/log' HUP\nuname -n")


def install(pair):
    """two hosts have the package, a broker, and a user with a service manager"""
    pair.witness.write("/etc/mosquitto/conf.d/lan.conf", LISTENER)
    pair.witness.run("systemctl restart mosquitto; cd /shared; touch lock log; chmod a+rw lock log; chmod a+rx .")
    for guest in pair.guests:
        guest.run(f"echo 192.0.2.{pair.witness.host.number} broker.example >>/etc/hosts")
        guest.run(f"apt-get install -y {pair.package}; useradd --create-home ann; loginctl enable-linger ann")
        guest.write("/usr/local/bin/poller", POLLER)
        guest.write("/usr/local/bin/reloader", RELOADER)
        guest.write("/usr/local/bin/wrapper", "#!/bin/sh\npoller\necho the poller has ended")
        guest.run("chmod a+rx /usr/local/bin/*")
        wait("the user's manager", 30, lambda guest=guest: guest.succeeds(as_user("systemctl --user daemon-reload")))


def reload_and_stop(pair, name, command, is_user=False, at_reload=()):
    """`at_reload` has the words that the command logs at each reload."""

    manager, sockets = ("user", "$XDG_RUNTIME_DIR") if is_user else ("system", "/run")

    def as_owner(script):
        return as_user(script) if is_user else script

    def systemctl(guest, verb):
        guest.run(as_owner(f"systemctl --{manager} {verb}"))

    def await_standby(guest):
        wait("a standby", 40, lambda: guest.succeeds(as_owner(f"actorctl -s {sockets}/{name}.sock check")))

    leader, standby = pair.guests
    for guest in pair.guests:
        guest.write(f"/etc/systemd/{manager}/{name}.service", UNIT.format(name=name, command=command))
        systemctl(guest, "daemon-reload")
    systemctl(leader, f"start {name}")
    await_log(pair, leader.name)
    systemctl(standby, f"start {name}")
    await_standby(leader)

    program = leader.run("pgrep --oldest --exact 'poller|reloader'")
    for _ in range(TIMES):
        systemctl(leader, f"reload {name}")
        systemctl(standby, f"reload {name}")
        await_log(pair, *at_reload)
        await_standby(leader)
    check(leader.run("pgrep --oldest --exact 'poller|reloader'") == program, "a reload has restarted the program")

    for _ in range(TIMES):
        await_standby(leader)
        systemctl(leader, f"stop {name}")
        await_log(pair, "done", standby.name)
        systemctl(leader, f"start {name}")
        leader, standby = standby, leader

    systemctl(standby, f"stop {name}")
    systemctl(leader, f"stop {name}")
    await_log(pair, "done")


def direct(pair):
    """a system unit's program gets ten reloads, keeps running, and saves at each of ten stops"""
    reload_and_stop(pair, "direct", "reloader", at_reload=["reloaded"])


def wrapped(pair):
    """a program behind a shell wrapper keeps running too, and saves"""
    reload_and_stop(pair, "wrapped", "wrapper")


def of_user(pair):
    """so does a program in a user's unit that does not handle SIGHUP"""
    reload_and_stop(pair, "own", "poller", is_user=True)


STEPS = (install, direct, wrapped, of_user)
