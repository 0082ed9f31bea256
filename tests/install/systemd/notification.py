# SPDX-License-Identifier: MIT
"""The steps of the part `notification`: "Being notified" of doc/failover/operating.md; the third guest serves."""

import json

import manual
import services
from clock import check
from guest import Guest, wait
from services import CONFIG, Pair

# nginx logs a request's body only if it passes the request on.
WEBHOOK = """log_format body escape=none $request_body;
server { listen 80; server_name alerts.example; access_log /var/log/webhook body;
         location / { proxy_pass http://127.0.0.1:81; } }
server { listen 127.0.0.1:81; return 204; }"""
# In a container, the agent's sandbox shows the boot identifier of the real kernel, and not that of the guest.
BOOT_ID = """[Service]
ExecStartPre=+/usr/bin/install -m 644 /proc/sys/kernel/random/boot_id /run/boot_id
BindReadOnlyPaths=-/run/boot_id:/proc/sys/kernel/random/boot_id"""
MAIL_SERVER = "/usr/bin/python3 -m aiosmtpd -n -l 0.0.0.0:25 -c aiosmtpd.handlers.Mailbox /var/mail/ops"


def history(guest: Guest) -> list[dict]:
    return json.loads(guest.attempt("actorctl --json history").stdout or "[]")


def await_entry(guest: Guest, **fields: object) -> dict:
    return wait(f"{fields} on {guest.name}", 90, lambda: [e for e in history(guest) if fields.items() <= e.items()])[0]


def add_receivers(pair: Pair) -> None:
    """the manual's hooks are accepted, and the test reports that their servers are down"""
    pair.witness.run("systemctl stop nginx; echo 127.0.1.1 $HOSTNAME.example $HOSTNAME >>/etc/hosts")
    script = manual.block("alert-mail-script").partition("Subject:")[0] + manual.block("notify-mail")
    for guest in pair.guests:
        guest.run(f"echo {pair.witness.host.address} alerts.example mail.example >>/etc/hosts")
        guest.write("/usr/local/bin/mail-incident", script)
        guest.write(CONFIG, guest.run(f"cat {CONFIG}").removesuffix("}") + manual.block("notify-hooks") + "\n}")
        guest.write("/etc/systemd/system/actord.service.d/boot.conf", BOOT_ID)
        guest.run("chmod 755 /usr/local/bin/mail-incident; actorctl reload")
    pair.everywhere("systemctl daemon-reload; systemctl restart actord")
    done = pair.roles()[0].attempt("actorctl notify --test --timeout 2")
    check(done.returncode == 1 and "hook 1" in done.stderr and "hook 2" in done.stderr, done)


def deliver_late(pair: Pair) -> None:
    """an incident outlasts a power cut of both hosts, and reaches the servers when they start"""
    old, new = pair.roles()
    old.run("systemctl kill -s KILL nginx")
    pair.await_move(old)
    failure = await_entry(new, cause="service-failed", to=new.name, sent=False)
    pair.roles()
    for guest in (old, new):
        guest.cut_power()
    for guest in (old, new):
        guest.boot()
    for guest in (old, new):
        await_entry(guest, id=failure["id"], cause="service-failed")
        await_entry(guest, cause="rebooted", **{"from": new.name})
    pair.witness.write("/etc/nginx/conf.d/webhook.conf", WEBHOOK)
    pair.witness.run(f"systemctl start nginx; systemd-run {MAIL_SERVER}")
    summary = await_entry(old, id=failure["id"], sent=True)["summary"]
    for path in ("/var/log/webhook", "/var/mail/ops/new/*"):
        check(summary in pair.witness.run(f"cat {path}"), f"{path} lacks: {summary}")
    wait("an empty queue", 90, lambda: all(entry["sent"] for entry in history(old)))
    pair.everywhere("actorctl notify --test")
    print("# " + old.run("actorctl history").replace("\n", "\n# "), flush=True)


STEPS = (services.set_up, add_receivers, deliver_late)
