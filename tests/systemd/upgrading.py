# SPDX-License-Identifier: MIT
"""The steps of the part `upgrade`: running groups of the previous release, on a broker with that release's ACL."""

import json
import time
from collections.abc import Callable, Sequence

import image
import manual
from clock import check
from guest import Guest, wait
from operating import PREVIOUS
from services import ADDRESS, CONFIG, Pair

GROUP = "backup"  # the ACL's group
BROKER = """listener 1883
password_file /etc/mosquitto/passwords
acl_file /etc/mosquitto/acl
log_type all"""
LOGIN = 'transport = "mqtt://192.0.2.3"\npassword-file = "/etc/actord/password"\n'
SUBSCRIBE = "mosquitto_sub -u dashboard -P secret"
CALM_S = 40  # more than three turns at the default cycle, in which a false leave would appear


def start_broker(pair: Pair) -> None:
    """the broker has the ACL of the previous release, and a subscriber records the event topic"""
    broker = pair.witness
    rules = [image.released_file(PREVIOUS, f"doc/acl/{name}.acl") for name in ("fleet", "node")]
    broker.write("/etc/mosquitto/acl", "\n".join(rules))
    broker.write("/etc/mosquitto/passwords", "\n".join(f"{user}:secret" for user in ("h1", "h2", "dashboard")))
    broker.write("/etc/mosquitto/conf.d/lan.conf", BROKER)
    broker.run("mosquitto_passwd -U /etc/mosquitto/passwords; systemctl restart mosquitto; touch /shared/events")
    subscriber = f"{SUBSCRIBE} -c -i recorder -q 1 -t actor/{GROUP}/event"
    broker.run(f"systemd-run -p Restart=always -p StandardOutput=append:/shared/events {subscriber}")


def changes(pair: Pair) -> list[str]:
    """The topic's joins and leaves. An event that is repeated with its `id` counts once."""
    events = map(json.loads, (pair.witness.shared / "events").read_text().split("\n")[:-1])
    unique = {event["id"]: event for event in events if event["event"] in ("join", "leave")}
    return [
        f"{event['member']} {event['reason'] if event['event'] == 'leave' else 'joined'}" for event in unique.values()
    ]


def start_previous(pair: Pair, settings: str) -> None:
    hosts = pair.guests
    (pair.witness.shared / "events").write_text("")
    for host in hosts:
        host.run(f"apt-get install -y /shared/{PREVIOUS}/*.deb; actord --version | grep -F {PREVIOUS}")
        host.run(f"echo secret | install -o actord -m 600 /dev/stdin /etc/actord/password; cp {pair.package} .")
        host.write(CONFIG, f"{LOGIN}user = {host.name}\n{settings}")
        host.run("systemctl enable --now actord")
    wait("all joins", 60, lambda: {f"{host.name} joined" for host in hosts} <= set(changes(pair)))
    wait("the verdict ok", 60, lambda: all(host.succeeds("actorctl check") for host in hosts))


def upgrade(pair: Pair, hosts: Sequence[Guest]) -> None:
    """The package restarts the agent, so each host leaves once, gracefully. Any other leave is false."""
    expected = changes(pair)
    for host in hosts:
        host.run(manual.block("operating-upgrade"))
        host.run(f"! /proc/$(pidof actord)/exe --version | grep -F {PREVIOUS}")
        expected += [f"{host.name} left", f"{host.name} joined"]
        time.sleep(CALM_S)
        check(changes(pair) == expected, f"after the upgrade of {host.name}, the topic has {changes(pair)}")

    pair.witness.run("systemctl restart mosquitto")
    time.sleep(CALM_S)
    hosts[0].run("systemctl kill --signal=KILL actord")
    expected += [f"{hosts[0].name} lost", f"{hosts[0].name} joined"]
    wait("the crash on the topic", 60, lambda: len(changes(pair)) >= len(expected))
    check(changes(pair) == expected, f"after a restart of the broker and a crash, the topic has {changes(pair)}")
    pair.witness.run("cd /var/log/mosquitto; grep -q 'Received PUBLISH' mosquitto.log; ! grep Denied mosquitto.log")


def minimal_group(pair: Pair) -> None:
    """a running group with the profile minimal is upgraded without a false leave or a denied message"""
    start_previous(pair, f"profile = minimal\ngroup {GROUP} {{ }}")
    upgrade(pair, pair.guests)
    pair.everywhere("apt-get purge -y actord")


def service_pair(pair: Pair) -> None:
    """so is a running pair with nginx"""
    pair.everywhere("systemctl disable --now nginx")
    start_previous(pair, f'group {GROUP} {{ service {{ vip = "{ADDRESS}/24" unit = nginx.service }} }}')
    leader, standby = pair.roles()
    upgrade(pair, (standby, leader))
    pair.roles()


STEPS: tuple[Callable[[Pair], None], ...] = (start_broker, minimal_group, service_pair)
