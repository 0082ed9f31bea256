# SPDX-License-Identifier: MIT
"""The steps of the part `tutorial`: doc/tutorial.md, and the recipe that needs systemd."""

from collections.abc import Callable

import manual
from clock import check, now
from guest import Guest, wait
from services import ADDRESS, CONFIG, Pair

LISTENER = "listener 1883\nallow_anonymous true"


def adapt(block: str) -> str:
    return block.replace("web1", "h1").replace("web2", "h2")


def type_tutorial(pair: Pair) -> None:
    """doc/tutorial.md, typed literally"""
    pair.witness.write("/etc/mosquitto/conf.d/lan.conf", LISTENER)
    pair.witness.run("systemctl restart mosquitto")
    pair.everywhere(f"cp {pair.package} .; echo 192.0.2.{pair.witness.host.number} broker.example >>/etc/hosts")
    responses, start = [], now()
    for block in map(adapt, manual.blocks("tutorial")):
        if block.startswith("# on both hosts"):
            pair.everywhere(block)
            continue
        guest = pair.roles()[0] if block.startswith("# on the leader") else pair.guests[-1]
        printed = guest.run(block)
        if "curl" in block:
            responses.append(printed.split()[-1])
            check(responses[-1] == pair.roles()[0].name, f"curl prints {printed}")
            print(f"# {responses[-1]} responds after {now() - start:.0f} s", flush=True)
    check(len(set(responses)) == 2, f"the failover has not changed the response: {responses}")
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


def readme_block(pair: Pair) -> None:
    """README.md: its block runs nginx on one host"""
    pair.everywhere("systemctl stop actord")
    for guest in pair.guests:
        guest.write(CONFIG, manual.block("readme-service"))
    pair.everywhere("systemctl enable --now actord")
    pair.roles()


def broker_recipe(pair: Pair) -> None:
    """doc/recipes.md: a standby MQTT broker takes over after a power cut"""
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


STEPS: tuple[Callable[[Pair], None], ...] = (type_tutorial, single_faults, readme_block, broker_recipe)
