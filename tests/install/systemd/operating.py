# SPDX-License-Identifier: MIT
"""The steps of the part `operating`: the upgrade of a voting pair, and host changes of doc/failover/operating.md."""

import itertools
from collections.abc import Callable

import image
import manual
from clock import check
from guest import Guest, wait
from image import PREVIOUS
from processes import ROOT
from services import ADDRESS, Pair
from tutorial import await_full_redundancy, type_blocks

OUTAGE_MAX_S = 3
NGINX_LOG = """[Service]
ExecStartPre=/bin/sh -c 'echo start %H >>/shared/nginx.log'
ExecStopPost=/bin/sh -c 'echo stop %H >>/shared/nginx.log'"""
CLIENT = f"while :; do echo $EPOCHREALTIME $(curl -sm 1 http://{ADDRESS}/) >>/shared/client.log; sleep 0.05; done"


def previous_tutorial(pair: Pair) -> None:
    """the previous release's tutorial, with its package, sets up a voting pair with nginx"""
    fences = manual.FENCED.finditer(image.released_file(PREVIOUS, "doc/failover/tutorial.md"))
    type_blocks(pair, [fence[3] for fence in fences], f"/shared/{PREVIOUS}/*.deb")
    pair.everywhere(f"actord --version | grep -F {PREVIOUS}")


def upgrade(pair: Pair) -> None:
    """the steps of NEWS upgrade that pair with one short interruption, and nginx never runs twice"""
    commands, news = manual.block("operating-upgrade"), (ROOT / "NEWS").read_text()
    check(all(line in news for line in commands.splitlines()), "NEWS has other steps than doc/failover/operating.md")
    leader, standby = await_full_redundancy(pair)
    for guest in pair.guests:
        guest.write("/run/systemd/system/nginx.service.d/log.conf", NGINX_LOG)
    pair.everywhere(f"systemctl daemon-reload; cp {pair.package} .")
    pair.witness.write("/root/client", CLIENT)
    pair.witness.run("systemd-run --unit=client bash /root/client")
    for guest in (standby, leader):
        guest.run(commands)
    await_full_redundancy(pair)
    pair.witness.run("systemctl stop client")
    pair.everywhere("! ls -l $(pgrep '^actor(d|ctl)' | sed 's|.*|/proc/&/exe|') | grep deleted")
    actions = (leader.shared / "nginx.log").read_text().splitlines()
    check(actions == [f"stop {leader.name}", f"start {standby.name}"], f"nginx has done this: {actions}")
    responses = [line.split() for line in (leader.shared / "client.log").read_text().splitlines() if " " in line]
    hosts = [host for host, _ in itertools.groupby(host for _, host in responses)]
    outage = max(float(after) - float(before) for (before, _), (after, _) in itertools.pairwise(responses))
    print(f"# the longest time between two responses was {outage:.2f} s", flush=True)
    check(hosts == [leader.name, standby.name] and outage < OUTAGE_MAX_S, f"{hosts} have responded")


def maintain(pair: Pair) -> None:
    """the leader is disabled, rebooted and enabled"""
    leader, standby = pair.roles()
    disable, enable = manual.blocks("operating-maintain")
    leader.run(disable + "! pidof nginx")
    leader.shut_down()
    leader.boot()
    leader.run(enable)
    check(await_full_redundancy(pair)[0] is standby, "the service has moved back")


def join(pair: Pair, new: Guest, model: Guest) -> None:
    model.run("cp -a /etc/actord /shared")
    new.run(f"apt-get install -y {pair.package}; systemctl disable --now nginx; cp -a /shared/actord /etc")
    new.run(manual.block("operating-join"))


def replace(pair: Pair) -> None:
    """a host without any state replaces the standby"""
    leader, standby = pair.roles()
    standby.run("apt-get purge -y actord; test ! -e /var/lib/actord")
    join(pair, standby, leader)
    check(await_full_redundancy(pair)[0] is leader, "the service has moved")


def add_and_remove(pair: Pair) -> None:
    """a third host is added, and removed again"""
    add = manual.block("operating-add").replace("web3", "h3")
    for guest in reversed(pair.roles()):
        guest.run(add)
    join(pair, pair.witness, pair.guests[0])
    wait("three votes", 60, lambda: pair.witness.succeeds("actorctl --json status | grep '\"redundancy\": *\"full'"))
    pair.witness.run("systemctl disable --now actord")
    # The third host's nginx also receives the alerts, which have failed while it was a standby.
    wait("the receiver", 30, lambda: pair.witness.succeeds("systemctl start nginx; systemctl is-active nginx"))
    pair.everywhere("actorctl notify --test")
    for guest in reversed(pair.roles()):
        guest.run(add.replace("/ }/, h3 }/", "/, h3//"))
    await_full_redundancy(pair)


STEPS: tuple[Callable[[Pair], None], ...] = (previous_tutorial, upgrade, maintain, replace, add_and_remove)
