# SPDX-License-Identifier: MIT
"""The steps of the part `static`: the static agent under actord.service, on a system without its libraries."""

import manual
from clock import check
from guest import wait

CONFIG = 'transport = "udp://239.255.77.77?iface=eth0"\ngroup g { }'


def show(guest, name):
    return guest.run(f"systemctl show --value --property={name} actord")


def start(site):
    """doc/install.md, typed literally: the static files and the unit, which reports that it is ready"""
    for guest in site.guests:
        guest.run("grep '^passwd:.*systemd' /etc/nsswitch.conf; cp -r /shared/actord-* /shared/systemd .")
        guest.run(manual.block("install-static"))
        guest.write("/etc/actord/actord.conf", CONFIG)
        guest.run(manual.block("install-static-unit"))
        guest.run("actord -c /etc/actord/actord.conf --check")
        check(show(guest, "ActiveState") == "active", show(guest, "StatusText"))
    first = site.guests[0]
    wait("three members", 60, lambda: all(guest.name in first.run("actorctl members") for guest in site.guests))


def watchdog(site):
    """the agent feeds the unit's watchdog, and reloads"""
    guest = site.guests[0]
    pid, fed = show(guest, "MainPID"), show(guest, "WatchdogTimestampMonotonic")
    wait("a message to the watchdog", 30, lambda: show(guest, "WatchdogTimestampMonotonic") != fed)
    guest.run("systemctl reload actord")
    check(show(guest, "MainPID") == pid, "the agent has restarted")
    guest.run("systemctl stop actord")
    check(show(guest, "Result") == "success", show(guest, "Result"))


STEPS = (start, watchdog)
