# SPDX-License-Identifier: MIT
"""The steps of the part `upgrade`: running groups of the previous release, on a broker with that release's ACL."""

import json
import time
from collections.abc import Callable, Sequence

import image
import manual
from clock import check
from guest import Guest, wait
from image import PREVIOUS
from notification import WEBHOOK
from services import ADDRESS, CONFIG, Pair

GROUP = "backup"  # the ACL's group
BROKER = """listener 1883
password_file /etc/mosquitto/passwords
acl_file /etc/mosquitto/acl
log_type all"""
LOGIN = 'transport = "mqtt://192.0.2.3"\npassword-file = "/etc/actord/password"\n'
SUBSCRIBE = "mosquitto_sub -u dashboard -P secret"
CALM_S = 40  # more than three turns at the default cycle, in which a false leave would appear
STATIONS = ("pump1", "pump2", "pump3")
# The short interval keeps no false message back.
FLEET = """topics = members
group field {
    stations = true
    alert-interval = 5
    on { event = alert  http = "http://alerts.example/" }
}"""
# A station may reconnect before the agents do. Its will then waits for the promised report (R7), for 120 s. To that
# come leave-after, alert-wait, and an agent's question to the other.
ALERT_S = 240
# The guests share the lock, which shows any overlap.
JOB = """exec 9>>/shared/lock
flock --nonblock 9 || echo twice >>/shared/starts
uname -n >>/shared/starts
exec sleep infinity"""


def start_broker(pair: Pair) -> None:
    """the broker has the ACL of the previous release, a subscriber records the event topic, and nginx the alerts"""
    broker = pair.witness
    rules = [image.released_file(PREVIOUS, f"doc/acl/{name}.acl") for name in ("stations", "fleet", "node")]
    broker.write("/etc/mosquitto/acl", "\n".join(rules))
    users = ("h1", "h2", "dashboard", "agent", *STATIONS)
    broker.write("/etc/mosquitto/passwords", "\n".join(f"{user}:secret" for user in users))
    broker.write("/etc/mosquitto/conf.d/lan.conf", BROKER)
    broker.run("mosquitto_passwd -U /etc/mosquitto/passwords; systemctl restart mosquitto; touch /shared/events")
    subscriber = f"{SUBSCRIBE} -c -i recorder -q 1 -t actor/+/event"
    broker.run(f"systemd-run -p Restart=always -p StandardOutput=append:/shared/events {subscriber}")
    broker.write("/etc/nginx/conf.d/webhook.conf", WEBHOOK)
    broker.run("systemctl restart nginx")
    pair.everywhere("echo 192.0.2.3 alerts.example >>/etc/hosts")


def changes(pair: Pair) -> list[str]:
    """The topic's joins and leaves. An event that is repeated with its `id` counts once."""
    events = map(json.loads, (pair.witness.shared / "events").read_text().split("\n")[:-1])
    unique = {event["id"]: event for event in events if event["event"] in ("join", "leave")}
    return [
        f"{event['member']} {event['reason'] if event['event'] == 'leave' else 'joined'}" for event in unique.values()
    ]


def start_previous(pair: Pair, settings: str, user: str | None = None) -> None:
    hosts = pair.guests
    (pair.witness.shared / "events").write_text("")
    for host in hosts:
        host.run(f"apt-get install -y /shared/{PREVIOUS}/*.deb; actord --version | grep -F {PREVIOUS}")
        host.run(f"echo secret | install -o actord -m 600 /dev/stdin /etc/actord/password; cp {pair.package} .")
        host.write(CONFIG, f"{LOGIN}user = {user or host.name}\n{settings}")
        host.run("systemctl enable --now actord")
    wait("all joins", 60, lambda: {f"{host.name} joined" for host in hosts} <= set(changes(pair)))
    wait("the verdict ok", 60, lambda: all(host.succeeds("actorctl check") for host in hosts))


def check_upgraded(pair: Pair, host: Guest) -> None:
    """Compares the programs, because both packages have the same version until the next release raises it."""
    host.run(f"dpkg-deb --fsys-tarfile {pair.package} | tar -xO ./usr/bin/actord | cmp - /proc/$(pidof actord)/exe")


def upgrade(pair: Pair, hosts: Sequence[Guest]) -> None:
    """The package restarts the agent, so each host leaves once, gracefully. Any other leave is false."""
    expected = changes(pair)
    for host in hosts:
        host.run(manual.block("operating-upgrade"))
        check_upgraded(pair, host)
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
    pair.everywhere("apt-get purge -y actord")


def alerts(pair: Pair) -> list[dict]:
    return [json.loads(line) for line in pair.witness.run("cat /var/log/webhook").splitlines() if line]


def lines(pair: Pair) -> None:
    """so is a group of lines, whose command moves once, and which raises an alarm only for the next crash"""
    leader, standby = pair.guests
    starts = pair.witness.shared / "starts"
    starts.write_text("")
    (pair.witness.shared / "events").write_text("")
    for host in pair.guests:
        host.run(f"apt-get install -y /shared/{PREVIOUS}/*.deb; echo secret >password")
        host.write("/root/job", JOB)
        login = f"-t mqtt://{host.name}@192.0.2.3 --password-file /root/password -n {host.name}"
        line = f"actord {login} -g {GROUP} --listen /run/line --on alert=http://alerts.example/ -- sh /root/job"
        host.run(f"systemd-run --unit=line -p KillMode=mixed -p StateDirectory=line {line}")
        wait("the command", 60, starts.read_text)
    wait("both joins", 60, lambda: {f"{host.name} joined" for host in pair.guests} <= set(changes(pair)))
    wait("the verdict ok", 60, lambda: all(host.succeeds("actorctl -s /run/line check") for host in pair.guests))
    expected = changes(pair)
    for host in (standby, leader):
        host.run(f"apt-get install -y {pair.package}; systemctl restart line")
        time.sleep(CALM_S)
        host.run("actorctl -s /run/line check")
        check_upgraded(pair, host)
        expected += [f"{host.name} left", f"{host.name} joined"]
        check(changes(pair) == expected, f"after the upgrade of {host.name}, the topic has {changes(pair)}")
    check(starts.read_text().split() == [leader.name, standby.name], f"the command's starts: {starts.read_text()}")
    check(not any(alert["names"] for alert in alerts(pair)), f"the upgrade has caused the alerts {alerts(pair)}")
    leader.run("systemctl kill --signal=KILL line")
    wait("an alert for the crash", ALERT_S, lambda: any(leader.name in alert["names"] for alert in alerts(pair)))
    standby.run("systemctl stop line; ! systemctl is-failed --quiet line")
    pair.everywhere("apt-get purge -y actord")


def lose_station(pair: Pair, name: str) -> None:
    """Kills the station, and waits for the alert."""
    expected = [*changes(pair), f"{name} lost"]
    pair.witness.run(f"systemctl kill --signal=KILL {name}")
    wait(f"an alert for {name}", ALERT_S, lambda: any(name in alert["names"] for alert in alerts(pair)))
    check(changes(pair) == expected, f"after the crash of {name}, the topic has {changes(pair)}")


def fleet(pair: Pair) -> None:
    """so is a fleet with a missing station, and the only further alert is that for the next crash"""
    site = pair.witness
    site.run(f"apt-get install -y /shared/{PREVIOUS}/*.deb; echo secret >password")
    start_previous(pair, FLEET, "agent")
    for name in STATIONS:
        login = f"-t mqtt://{name}@192.0.2.3 --password-file /root/password"
        site.run(f"systemd-run --unit={name} actord {login} -n {name} -g field --profile quiet --listen /run/{name}")
    wait("the stations' joins", 60, lambda: {f"{name} joined" for name in STATIONS} <= set(changes(pair)))
    lose_station(pair, "pump3")
    before = len(alerts(pair))
    upgrade(pair, pair.guests)
    lose_station(pair, "pump2")
    print("".join(f"# {alert['node']}: {alert['text']}\n" for alert in alerts(pair)), end="", flush=True)
    news = [(alert["gone"], alert["back"], sorted(alert["names"])) for alert in alerts(pair)[before:]]
    check(news == [(["pump2"], [], ["pump2", "pump3"])], f"since the upgrade, the alerts have {news}")
    pair.everywhere("actorctl stations | grep '^1 online, 0 asleep, 2 offline'; actorctl outages | grep pump3")


STEPS: tuple[Callable[[Pair], None], ...] = (start_broker, minimal_group, service_pair, lines, fleet)
