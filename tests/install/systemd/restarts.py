# SPDX-License-Identifier: MIT
"""The steps of the part `restarts`: which units an upgrade restarts, the modes that it sets, and clean stops."""

import user_unit
from clock import check
from guest import Guest
from image import PREVIOUS
from services import CONFIG, TRANSPORT, Pair
from upgrading import check_upgraded

# The previous release accepts both. The second comes from the unit's variables, and from no file of the agent.
WITHOUT_TRANSPORT = 'group web { on { event = steady exec = { "/bin/true" } } }'
EMPTY_KEY_FILE = "-c /etc/actord/empty.conf -n other -t mqtt://user:secret@127.0.0.1 --key-file="
REFUSED = "actord.service actord@other.service"


def install_previous(guest: Guest, configuration: str) -> None:
    guest.run(f"dpkg -i /shared/{PREVIOUS}/actord_*.deb")
    guest.write(CONFIG, configuration)
    guest.run("systemctl start actord")


def check_modes(guest: Guest, expected: dict[str, str]) -> None:
    found = {path: guest.run(f"stat -c '%a %U:%G' {path}") for path in expected}
    check(found == expected, found)


def sound_upgrade(pair: Pair) -> None:
    """an upgrade restarts a sound agent, closes the units' options with a password, and keeps the other modes"""
    guest = pair.guests[0]
    install_previous(guest, TRANSPORT + "group alone { }")
    guest.write("/etc/default/actord", "ACTORD_OPTS=-t mqtt://user:secret@127.0.0.1")
    said = guest.run(f"dpkg -i {pair.package} 2>&1; systemctl is-active actord")
    check("/etc/default/actord may hold a secret" in said, f"the upgrade does not name the file:\n{said}")
    check_upgraded(pair, guest)
    check_modes(guest, {CONFIG: "644 root:root", "/etc/default/actord": "640 root:actord"})
    guest.run("apt-get purge -y actord")


def refused_upgrade(pair: Pair) -> None:
    """it leaves the agents running whose configuration is now refused, and prints the causes and the remedy"""
    guest = pair.guests[1]
    install_previous(guest, WITHOUT_TRANSPORT)
    guest.write("/etc/actord/empty.conf", "")
    guest.write("/etc/default/actord", f"ACTORD_OPTS={EMPTY_KEY_FILE}")
    guest.run("systemctl start actord@other")
    show = f"systemctl show -p ActiveState -p InvocationID {REFUSED}"
    before = guest.run(show)
    said = guest.run(f"dpkg -i {pair.package} 2>&1")
    check(guest.run(show) == before, f"a unit was restarted:\n{said}")
    for words in ("needs `transport`", "name is empty", *(f"systemctl restart '{unit}'" for unit in REFUSED.split())):
        check(words in said, f"the upgrade does not say `{words}`:\n{said}")
    check(":secret" not in said, f"the upgrade prints the password:\n{said}")

    guest.write(CONFIG, TRANSPORT + WITHOUT_TRANSPORT)
    guest.run("systemctl stop actord@other; systemctl restart actord")
    check_upgraded(pair, guest)
    guest.run("apt-get purge -y actord")


def closed_directory(pair: Pair) -> None:
    """the new installation there has closed /etc/actord"""
    check_modes(pair.guests[0], {"/etc/actord": "750 root:actord"})


def clean_stops(pair: Pair) -> None:
    """`systemctl stop` leaves a standby line, a leading line and an agent inactive, and not failed"""
    script = "systemctl {0} stop {1}; systemctl {0} show --value -p ActiveState -p Result {1}"
    for guest in reversed(pair.guests):
        for stop in user_unit.as_user(script.format("--user", "poller")), script.format("--system", "actord"):
            state = guest.run(stop)
            check(sorted(state.split()) == ["inactive", "success"], f"on {guest.name}, `{stop}` leaves: {state}")


STEPS = (sound_upgrade, refused_upgrade, user_unit.start, closed_directory, clean_stops)
