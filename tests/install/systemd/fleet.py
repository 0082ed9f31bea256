# SPDX-License-Identifier: MIT
"""The steps of the part `fleet`: doc/fleet.md, and then doc/production.md. Two guests are the agents, and the third has
everything else. Its nginx stands in for ntfy.sh and for Alertmanager's receiver."""

import json
from collections.abc import Callable

import manual
from clock import check
from guest import Guest, wait
from notification import WEBHOOK
from services import Pair
from tutorial import LISTENER

PACKAGES = "gcc, libc6-dev, openssl, prometheus, prometheus-alertmanager"
LEAVE_SECONDS = 90  # three times the default of leave-after
JOINS = [("join", f"pump{number}", "new") for number in (1, 2, 3)]
ALERT_SECONDS = 150  # leave-after, alert-wait, and an agent's question to the other


def on_lan(block: str) -> str:
    for receiver in ("https://ntfy.sh", "https://pager.example"):
        block = block.replace(receiver, "http://alerts.example")
    check("https://" not in block, f"this would leave the LAN: {block}")
    return block


def await_message(pair: Pair, text: str) -> None:
    command = f"grep -v 'Test from' /var/log/webhook | grep -F '{text}'"
    wait(text, ALERT_SECONDS, lambda: pair.witness.succeeds(command))


def start_in_background(guest: Guest, name: str, script: str) -> None:
    guest.write(f"/root/{name}.sh", script)
    output = f"/shared/{name}"
    guest.run(f"touch {output}; systemd-run --unit={name} --same-dir -p StandardOutput=append:{output} sh {name}.sh")


def events(pair: Pair) -> list[dict]:
    lines = (pair.witness.shared / "subscriber").read_text().split("\n")[:-1]
    return list({event["id"]: event for event in map(json.loads, lines)}.values())


def await_changes(pair: Pair, seconds: float, expected: list[tuple[str, str, str]]) -> None:
    """Waits until the subscriber has had exactly these events about stations, in any order."""

    def changes() -> list[tuple[str, str, str]]:
        return sorted((each["event"], each["member"], each["reason"]) for each in events(pair) if each.get("station"))

    wait(str(expected), seconds, lambda: len(changes()) >= len(expected))
    check(changes() == sorted(expected), f"the subscriber has {changes()}")


def await_list(pair: Pair, beginning: str) -> None:
    command = manual.block("fleet-missing")
    wait(beginning, 15, lambda: all(guest.run(command).startswith(beginning) for guest in pair.guests))


def has_alert(pair: Pair) -> bool:
    """A pending alert counts, since the rule's five minutes are tested with promtool."""
    return "StationsMissing" in pair.witness.run("curl -fsS --retry 6 --retry-all-errors 127.0.0.1:9090/api/v1/alerts")


def set_up(pair: Pair) -> None:
    """doc/fleet.md, typed after the README: two agents publish the joins of a unit, a C program and a script"""
    device = pair.witness
    device.write("/etc/mosquitto/conf.d/trial.conf", LISTENER)
    device.write("/etc/nginx/conf.d/webhook.conf", WEBHOOK)
    device.run("systemctl restart mosquitto nginx")
    for guest in (*pair.guests, device):
        guest.run("printf '192.0.2.%s %s\\n' 1 agent1 2 agent2 3 broker.example 3 alerts.example >>/etc/hosts")
        guest.run(f"apt-get install -y {pair.package} /shared/libasyncactor*.deb")
        guest.run(manual.block("readme-start"))
    # One Alertmanager needs no cluster, and so no address to advertise.
    device.write("/etc/default/prometheus-alertmanager", "ARGS=--cluster.listen-address=")
    device.run("systemctl reset-failed")
    pair.everywhere(manual.block("fleet-agent"))
    check(not device.succeeds("curl -fsS http://agent1:8080/metrics"), "another host can read the metrics")
    pair.everywhere(manual.block("alert-open-port"))
    start_in_background(device, "subscriber", manual.block("fleet-subscribe"))
    await_list(pair, "0 online")
    device.run(manual.block("fleet-station"))
    source, command = manual.blocks("fleet-c")
    device.write("/root/station.c", source)
    start_in_background(device, "program", command)
    start_in_background(device, "script", manual.block("fleet-shell"))
    await_changes(pair, 30, JOINS)
    await_list(pair, "3 online, 0 asleep, 0 offline")


def missing(pair: Pair) -> None:
    """a stopped station is in the list, the retained state, Prometheus and the message, until it is forgotten"""
    device = pair.witness
    device.run(on_lan(manual.block("alert-prometheus")))
    device.run("systemctl stop actord")
    await_changes(pair, LEAVE_SECONDS, [*JOINS, ("leave", "pump1", "left")])
    await_list(pair, "2 online, 0 asleep, 1 offline\npump1\toffline\tleft\t")
    state = json.loads(device.run(manual.block("fleet-state"), 10))
    check((state["state"], state["reason"]) == ("offline", "left"), state)
    device.run("curl -fsS http://agent1:8080/v1/groups/field/stations | grep pump1")
    pair.everywhere("actorctl check")
    pair.everywhere(on_lan(manual.block("fleet-phone")))
    await_message(pair, "field: 1 of 5 is missing. New: pump1.")  # with the C program of doc/stations.md
    device.run(manual.block("alert-silence"))
    wait("the alert", 90, lambda: has_alert(pair))
    pair.guests[1].run(manual.block("fleet-forget"))
    await_list(pair, "2 online, 0 asleep, 0 offline")
    wait("the end of the alert", 90, lambda: not has_alert(pair))


def second_agent(pair: Pair) -> None:
    """the publishing agent loses power, and the other reports the crashes of the program and the script"""
    publisher = next(event["node"] for event in reversed(events(pair)) if event.get("station"))
    next(guest for guest in pair.guests if guest.name == publisher).cut_power()
    pair.witness.run("systemctl kill --signal=KILL program script")
    leaves = [("leave", "pump1", "left"), ("leave", "pump2", "lost"), ("leave", "pump3", "lost")]
    await_changes(pair, LEAVE_SECONDS, JOINS + leaves)


def production(pair: Pair) -> None:
    """doc/production.md, typed literally: a device is followed over TLS, also after restarts and a reload"""
    device = pair.witness
    next(guest for guest in pair.guests if guest.init == 0).boot()
    pair.everywhere("systemctl stop actord; find /var/lib/actord -mindepth 1 -delete")
    device.run("systemctl stop mosquitto; rm -f /var/lib/mosquitto/mosquitto.db; : >/var/log/webhook")
    device.run("cp /usr/share/doc/actord/acl/stations.acl .")
    device.run(manual.block("tls-broker"))
    device.run(manual.block("tls-logins").replace("host1 host2", "agent dashboard pump1 pump2"))
    device.run(manual.block("production-broker"))
    device.run("cp ca.pem agent.password /shared")
    pair.everywhere("cp /shared/ca.pem /shared/agent.password .")
    pair.everywhere(on_lan(manual.block("production-agent")))
    await_message(pair, "field: all 2 are there.")
    device.run(manual.block("production-device"))
    await_list(pair, "1 online, 0 asleep, 0 offline")
    device.run("systemctl restart mosquitto")
    pair.everywhere("systemctl restart actord; systemctl reload actord")
    device.run(manual.block("production-check"), 160)
    wait("the verdict ok", 60, lambda: all(guest.succeeds("actorctl check") for guest in pair.guests))
    await_list(pair, "1 online")


STEPS: tuple[Callable[[Pair], None], ...] = (set_up, missing, second_agent, production)
