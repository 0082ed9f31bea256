# SPDX-License-Identifier: MIT
"""The steps of the part `tutorial`: doc/failover/tutorial.md, and the recipe that needs systemd."""

import itertools
import re
import shlex
from collections.abc import Callable

import manual
from clock import check
from guest import Guest, wait
from services import ADDRESS, CONFIG, Pair

LISTENER = "listener 1883\nallow_anonymous true"
WEBHOOK = "server { server_name alerts.example; return 204; }"


def adapt(block: str) -> str:
    return block.replace("web1", "h1").replace("web2", "h2")


def type_block(guest: Guest, commands: str, expected: str) -> None:
    """Types the commands on a terminal. In the expected output, "..." stands for anything."""
    printed = guest.run(f"script -qec {shlex.quote(shlex.join(['bash', '-ec', commands]))} /dev/null")
    pattern = ".*".join(map(re.escape, expected.strip().split("...")))
    check(re.fullmatch(pattern, printed, re.DOTALL), f"{commands}prints on {guest.name}:\n{printed}")


def type_tutorial(pair: Pair) -> None:
    """doc/failover/tutorial.md, typed literally on hosts that run the README's agent, prints what the page shows"""
    pair.witness.write("/etc/mosquitto/conf.d/lan.conf", LISTENER)
    pair.witness.run("systemctl restart mosquitto")
    type_blocks(pair, manual.blocks("tutorial"), pair.package, after_install=manual.block("readme-start"))


def type_blocks(pair: Pair, blocks: list[str], package: str, after_install: str = "") -> None:
    first, second = pair.guests
    pair.witness.write("/etc/nginx/conf.d/alerts.conf", WEBHOOK)
    pair.witness.run("systemctl reload nginx")
    pair.everywhere(f"cp {package} .; echo 192.0.2.3 broker.example alerts.example >>/etc/hosts")
    # The guests have no SSH, so a copy goes through /shared.
    first.run("""echo 'cp -p "$2" /shared' | install /dev/stdin /usr/local/bin/scp""")
    places = {"# on both hosts": pair.guests, "# on h1": [first], "# on the broker": [pair.witness]}
    for block, following in itertools.pairwise([*map(adapt, blocks), ""]):
        if not block.startswith("# on "):
            continue
        for guest in places[block.splitlines()[0]]:
            type_block(guest, block, "" if following.startswith("# on ") else following)
        if "apt-get install" in block:
            pair.everywhere(after_install)
        if "scp " in block:
            second.run("mv /shared/group.key /etc/actord")
    pair.witness.run("grep 'POST /actord' /var/log/nginx/access.log")
    check("<html" in pair.witness.run(f"curl -fsS http://{ADDRESS}:8080/"), "another host cannot open the page")


def await_full_redundancy(pair: Pair) -> tuple[Guest, Guest]:
    is_full = """actorctl check && actorctl --json status | grep '"redundancy": *"full"'"""
    wait("full redundancy", 60, lambda: all(guest.succeeds(is_full) for guest in pair.guests))
    return pair.roles()


def single_faults(pair: Pair) -> None:
    """that pair outlasts its broker, and has one leader while the other is cut off"""
    leader, _ = await_full_redundancy(pair)
    pair.witness.run("systemctl stop mosquitto")
    pair.watch(leader, 8)
    pair.witness.run("systemctl start mosquitto")
    leader, standby = await_full_redundancy(pair)
    pair.lan.cut(leader.host.number)
    pair.await_move(leader)
    pair.watch(standby, 8)
    leader.run("! pidof nginx")
    pair.lan.heal()
    check(await_full_redundancy(pair)[0] is standby, "the service has moved back")


def check_as_root(pair: Pair) -> None:
    """root's `actord --check` names each file that the unit's user cannot read"""
    guest = pair.guests[0]
    for file in (CONFIG, "/etc/actord/group.key", "/etc/actord/witness.password"):
        printed = guest.run(f"cp -p {file} kept; chown root {file}; chmod 600 {file}; actord --check 2>&1")
        guest.run(f"mv kept {file}")
        check(re.search(f"as the user actord.*{file}.*Permission denied", printed), printed)


def broker_recipe(pair: Pair) -> None:
    """doc/failover/recipes.md: a standby MQTT broker takes over after a power cut"""
    for guest in pair.guests:
        guest.write("/etc/mosquitto/conf.d/lan.conf", LISTENER)
        guest.write(CONFIG, manual.block("recipe-broker"))
    pair.everywhere("systemctl stop actord; systemctl disable --now mosquitto")
    pair.everywhere("systemctl enable --now actord")
    publish = f"timeout 2 mosquitto_pub -h {ADDRESS} -t test -q 1 -m text"
    wait("the broker", 30, lambda: pair.witness.succeeds(publish))
    wait("the verdict ok", 30, lambda: all(guest.succeeds("actorctl check") for guest in pair.guests))
    (leader,) = (guest for guest in pair.guests if guest.succeeds("pidof mosquitto"))
    leader.cut_power()
    wait("the other broker", 30, lambda: pair.witness.succeeds(publish))


STEPS: tuple[Callable[[Pair], None], ...] = (type_tutorial, single_faults, check_as_root, broker_recipe)
