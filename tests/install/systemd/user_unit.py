# SPDX-License-Identifier: MIT
"""The steps of the part `line`: the one line of doc/election.md as a unit of an ordinary user."""

import json
import re
import shlex
import shutil
import subprocess
import time

import manual
from clock import check
from guest import wait
from processes import ROOT
from tutorial import LISTENER

# It needs 2 s to stop, and notes a second SIGTERM. The guests share the lock, which shows any overlap.
POLLER = """#!/bin/sh
exec 9>>/shared/lock
flock --nonblock 9 || echo twice >>/shared/log
trap 'trap "echo again >>/shared/log" TERM; sleep 2; echo done >>/shared/log; exit' TERM
uname -n >>/shared/log
while :; do sleep 1000 & wait; done"""


def as_user(script):
    return f"runuser -u ann -- env XDG_RUNTIME_DIR=/run/user/$(id -u ann) sh -ec {shlex.quote(script)}"


def await_log(pair, *expected):
    log = pair.witness.shared / "log"
    wait(f"{expected} in the log", 40, lambda: len(log.read_text().split()) >= len(expected))
    check(log.read_text().split() == list(expected), log.read_text())
    log.write_text("")


def await_standby(guest):
    wait("a standby", 40, lambda: guest.succeeds(as_user("actorctl -s $XDG_RUNTIME_DIR/poller.sock check")))


def start(pair):
    """a user's unit runs the command on one host, and leaves the system's agent alone"""
    pair.witness.write("/etc/mosquitto/conf.d/lan.conf", LISTENER)
    pair.witness.run("systemctl restart mosquitto; cd /shared; touch lock log; chmod a+rw lock log; chmod a+rx .")
    for guest in pair.guests:
        guest.run(f"echo 192.0.2.{pair.witness.host.number} broker.example >>/etc/hosts")
        guest.run(f"apt-get install -y {pair.package}")
        guest.write("/etc/actord/actord.conf", "group system {}")
        guest.run("systemctl start actord; useradd --create-home ann")
        guest.write("/home/ann/poller", POLLER)
        guest.write("/home/ann/.config/systemd/user/poller.service", manual.block("election-unit"))
        guest.run("chmod +x /home/ann/poller; chown -R ann /home/ann; loginctl enable-linger ann")
        wait("the user's manager", 30, lambda guest=guest: guest.succeeds(as_user("systemctl --user daemon-reload")))
        guest.run(as_user("systemctl --user enable --now poller"))
        wait("the command", 30, (pair.witness.shared / "log").read_text)
    await_standby(pair.guests[0])
    await_log(pair, pair.guests[0].name)
    pair.everywhere('actorctl status && test "$(ls /run/actord/*.sock | wc -l)" = 1')


def stop(pair):
    """`systemctl stop` gives the command its grace, the successor waits, and the unit has not failed"""
    first, second = pair.guests
    first.run(as_user("systemctl --user stop poller"))
    await_log(pair, "done", second.name)
    result = first.run(as_user("systemctl --user show --value -p Result -p ExecMainStatus poller"))
    check(result.split() == ["success", "0"], result)
    state = first.run(as_user("systemctl --user show --value -p ActiveState poller"))
    check(state.strip() == "inactive", state)
    first.run(as_user("systemctl --user start poller"))
    await_standby(second)


def crash(pair):
    """a killed actord loses the command, and returns as a standby"""
    first, second = pair.guests
    second.run(as_user("systemctl --user kill --kill-whom=main --signal=KILL poller"))
    await_log(pair, first.name)
    await_standby(second)


def reboot(pair):
    """a shutdown moves the command in order, the unit starts at boot, and its log names no other unit"""
    first, second = pair.guests
    first.shut_down()
    await_log(pair, "done", second.name)
    first.boot()
    await_standby(first)
    log = second.run("journalctl -o cat _UID=$(id -u ann) _COMM=actord")
    check("steady leader" in log and "systemctl" not in log, log)


def deploy(pair, script):
    for guest in pair.guests:
        guest.write("/home/ann/poller", script)
        guest.run("chmod +x /home/ann/poller")
    pair.everywhere(as_user("systemctl --user daemon-reload; systemctl --user restart poller"))


def phone(pair):
    """with the options for a phone, a bad deployment and its repair give a real ntfy two messages"""
    folder = ROOT / "build/brokers/ntfy"
    install = [ROOT / "tests/interop/brokers/install", "ntfy", folder]
    done = subprocess.run(install, capture_output=True, text=True, check=False)
    if done.returncode == 77:
        print(f"skip the next step: {done.stdout.strip()}")
        return
    shutil.copy(folder / "root/bin/ntfy", pair.witness.shared)
    pair.witness.write("/root/ntfy.yml", "visitor-request-limit-exempt-hosts: 127.0.0.1")  # for the polling
    pair.witness.run("systemd-run /shared/ntfy serve -c /root/ntfy.yml --listen-http :8080")
    poll = "curl -fsS http://127.0.0.1:8080/SECRET/json?poll=1"
    wait("ntfy", 30, lambda: pair.witness.succeeds(poll))

    def messages():
        return [json.loads(line)["message"] for line in pair.witness.run(poll).splitlines()]

    hook = re.search("--on '.*'", manual.block("election-phone"))[0]
    hook = hook.replace("https://ntfy.sh", "http://broker.example:8080")
    unit = manual.block("election-unit").replace(" -- ", f" {hook} -- ")
    for guest in pair.guests:
        guest.write("/home/ann/.config/systemd/user/poller.service", unit)
    deploy(pair, POLLER)
    time.sleep(90)  # a greeting would come by then
    deploy(pair, "#!/bin/sh\nexit 7")
    wait("the first message", 120, messages)
    time.sleep(90)
    deploy(pair, POLLER)
    wait("the second message", 180, lambda: messages()[1:])
    time.sleep(60)
    texts = [re.sub(r"h\d@poller", "HOST", text) for text in messages()]
    failing = "poller: the command keeps failing, last with exit status 7 on HOST."
    check(texts == [failing, "poller: the command works again, on HOST."], texts)


STEPS = (start, stop, crash, reboot, phone)
