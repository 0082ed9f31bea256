# SPDX-License-Identifier: MIT
"""The pages that set up presence, from their first command to their last. The agents have the default times."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys

import manual
from cases import SERF, case
from clock import Skip, check, deadline
from processes import ACTORD, ROOT, Broker, free_port
from typed_host import TypedHost, broker_places
from webhook_server import Webhook
from world import DEFAULTS, World

LEAVE_AFTER, ALERT_INTERVAL = 30, 360


def make_hosts(world, phone, *names):
    def places():
        page = {"127.0.0.1:8080": f"127.0.0.1:{free_port()}"}
        return {**broker_places(world.broker.port), **page, "https://ntfy.sh": phone.origin}

    return [TypedHost(world, name, places()) for name in names]


def await_output(host, command, text):
    host.world.wait(f'"{text}" from {command}', 20 + LEAVE_AFTER, lambda: text in host.attempt(command).stdout)


def await_line(world, node, pattern):
    world.wait(pattern, 20, lambda: node.said(pattern))


def await_message(world, phone, text):
    world.wait(text, ALERT_INTERVAL, lambda: any(text in body["text"] and "test" not in body for body in phone.taken))


@case(seconds=25, timing=DEFAULTS, slack=0.05)
def page_of_fleet(world: World) -> None:
    """doc/fleet.md ends with the message that it prints."""
    world.start_broker()
    phone = Webhook(world)
    *agents, device = make_hosts(world, phone, "agent1", "agent2", "pump1")
    subscriber = device.start(manual.block("fleet-subscribe"))
    for host in agents:
        host.run(manual.block("fleet-agent"))
        host.start_actord()
    for host in agents:
        await_output(host, "actorctl check", "OK")
    device.run(manual.block("fleet-station"))
    station = device.start_actord()
    device.start(manual.block("fleet-shell"))
    for name in ("pump1", "pump3"):
        await_line(world, subscriber, f"join.*{name}")
    station.terminate()
    await_output(agents[0], manual.block("fleet-missing"), "1 online, 0 asleep, 1 offline\npump1\toffline\tleft")
    await_output(device, manual.block("fleet-state"), "offline")
    for host in agents:
        host.run(manual.block("fleet-phone"))
    await_message(world, phone, manual.block("fleet-message").strip())
    agents[1].run(manual.block("fleet-forget"))
    await_message(world, phone, "field: nobody is missing. Forgotten: pump1.")


@case(seconds=30, timing=DEFAULTS, slack=0.05)
def page_of_production(world: World) -> None:
    """doc/production.md follows a device over TLS, refuses what it should, and its check notices a dead agent."""
    broker = world.broker = Broker(world.dir)
    world.stack.callback(broker.remove)
    phone = Webhook(world)
    server, host, device = make_hosts(world, phone, "broker", "agent1", "pump1")
    server.run(f"mkdir /etc/mosquitto/conf.d; cp {ROOT}/doc/acl/stations.acl .")
    logins = manual.block("tls-logins").replace("host1 host2", "agent dashboard pump1 pump2")
    server.run(manual.block("tls-broker") + logins + manual.block("production-broker"))
    broker.config.write_text(server.adapt("user root\ninclude_dir /etc/mosquitto/conf.d\n"))
    broker.start()
    server.run(f"cp ca.pem agent.password {host.dir}; cp ca.pem pump1.password {device.dir}")
    host.run(manual.block("production-agent"))
    agent = host.start_actord()
    await_output(host, "actorctl check", "OK")
    outside = server.start(manual.block("production-check"))
    outside.may_end = True
    device.run(manual.block("production-device"))
    station = device.start_actord()
    await_output(host, "actorctl stations --all", "carrier=blue")

    publish = "mosquitto_pub -h broker.example --cafile ca.pem -q 1 -t actor/field/station/pump2"
    check("not authorised" in server.attempt(f"{publish} -m {{}}").stderr, "a client needs no login")
    done = server.attempt(f"{publish} -V 5 -u pump1 -P $(cat pump1.password) -m {{}}")
    check("Not authorized" in done.stderr, f"a device may report for another: {done}")
    own = f"{publish} -u pump2 -P $(cat pump2.password)"
    check(server.attempt(f"head -c 70000 /dev/zero | {own} -s").returncode != 0, "a huge report is accepted")
    server.run(f"{own} -m {{}}")

    station.kill()
    await_message(world, phone, "New: pump1.")
    check(outside.wait(60) == 0, outside.log)
    check(not agent.said("denie|not authorized"), agent.log)
    agent.kill()
    done = server.attempt(re.sub(r"-W \d+", "-W 2", manual.block("production-check")))
    check(done.returncode == 1 and "Timed out" in done.stderr, done)


@case(seconds=20, timing=DEFAULTS, slack=0.05)
def members_with_tls_and_logins(world: World) -> None:
    """The recipe of doc/security.md admits two agents and a program, and no client without a login."""
    broker = world.broker = Broker(world.dir)
    world.stack.callback(broker.remove)
    server, first, second = make_hosts(world, Webhook(world), "broker", "host1", "host2")
    server.run("mkdir /etc/mosquitto/conf.d\n" + manual.block("tls-broker") + manual.block("tls-logins"))
    broker.config.write_text(server.adapt("user root\ninclude_dir /etc/mosquitto/conf.d\n"))
    broker.start()
    for host in (first, second):
        server.run(f"cp ca.pem {host.name}.password {host.dir}")
        host.run(manual.block("readme-start") + manual.block("tls-host").replace("host1", host.name))
        host.start_actord()
    await_output(first, "actorctl members", "host2")

    url = manual.block("tls-url").strip()
    program = first.start(f"exec {ACTORD.parent}/examples/member/sensor program '{url}' office")
    await_line(world, program, "join: host2")
    done = server.attempt("mosquitto_pub -h broker.example --cafile ca.pem -t actor/office -n")
    check("not authorised" in done.stderr, f"a client needs no login: {done}")


@case(seconds=20, real_clock=SERF)
def page_of_serf(world: World) -> None:
    """doc/serf.md gives a topic and callbacks. Our packets run a handler without a filter, but not the page's."""
    if shutil.which("serf") is None:
        raise Skip("serf is not installed")
    world.start_broker()
    gossip = {name: f"127.0.0.1:{free_port()}" for name in ("host1", "host2", "bystander")}
    key = subprocess.check_output(["serf", "keygen"], text=True).strip()
    places = {**broker_places(world.broker.port), "host1 host2": f"{gossip['host1']} {gossip['host2']}"}
    places |= {'"KEY"': f'"{key}"', "/usr/local/bin/handler": "printenv SERF_USER_EVENT >>filtered"}
    hosts, agents = [], []
    for name, address in gossip.items():
        rpc = f"127.0.0.1:{free_port()}"
        host = TypedHost(world, name, {**places, "serf://127.0.0.1": f"serf://{rpc}", "$(hostname)": address})
        hosts.append(host)
        host.run(manual.block("serf-config"))
        joined = json.loads(host.run("cat /etc/serf/serf.json"))["retry_join"]
        check(joined == [gossip[other] for other in ("host1", "host2") if other != name], f"{name} joins {joined}")
        options = f"-config-dir=/etc/serf -node={name} -bind={address} -rpc-addr={rpc}"
        host.write("etc/serf/handlers.json", manual.block("serf-handler"))
        if name == "bystander":  # it has no node, since one that stops beside such a handler can crash Serf
            options += " -event-handler='printenv SERF_USER_EVENT >>unfiltered'"
        host.start(f"serf agent {options}")
        await_output(host, f"serf members -rpc-addr={rpc}", "host1")
        host.run(f"serf event -rpc-addr={rpc} deploy")
    first, second, bystander = hosts
    subscriber = first.start(manual.block("beacons-subscribe"))
    for host in (first, second):
        host.run(manual.block("serf-agent"))
        agents.append(host.start_actord())
    first.write("sensor.c", manual.blocks("readme-member")[0])
    program = first.start(manual.block("serf-leader"))
    await_line(world, program, "join: host2")
    await_line(world, program, "leader: me")
    await_line(world, subscriber, "join.*member.: *.host2")
    agents[1].terminate()
    await_line(world, program, "leave: host2")
    await_line(world, subscriber, "leave.*member.: *.host2")
    await_output(bystander, "cat unfiltered", "actor.office")
    await_output(first, "cat filtered", "deploy")
    check(first.run("sort -u filtered") == "deploy\n", "the filter lets our packets pass")
    program.may_end = True
    os.killpg(program.process.pid, signal.SIGINT)
    await_line(world, subscriber, "leave.*member.: *.program")
    await_output(first, "actorctl is-leader && echo leads", "leads")
    await_line(world, first.start(manual.block("serf-leader")), "leader: me")


@case(seconds=25, timing=DEFAULTS, slack=0.05)
def line_of_readme(world: World) -> None:
    """Of two lines on one host, one runs the README's command, and the other takes over at Ctrl-C."""
    world.start_broker()
    (host,) = make_hosts(world, Webhook(world), "host")
    lines = [host.start(f"exec {manual.block('readme-line')}") for _ in range(2)]
    leader = world.wait("the command", 20, lambda: next((line for line in lines if line.said("^polling$")), None))
    world.wait("ten polls", 15, lambda: list(leader.log).count("polling") >= 10)
    lines.remove(leader)
    check(not lines[0].said("^polling$"), "both lines run the command")

    leader.may_end = True
    os.killpg(leader.process.pid, signal.SIGINT)
    await_line(world, lines[0], "^polling$")


@case(seconds=15, timing=DEFAULTS, slack=0.05)
def hooks_of_readme_and_manual(world: World) -> None:
    """The README's group reports a stopped host by its alert, and by the program of doc/hooks.md."""
    world.start_broker()
    phone = Webhook(world)
    hosts = make_hosts(world, phone, "h1", "h2")
    for host in hosts:
        host.run(manual.block("readme-start"))
        host.write("etc/actord/actord.conf", manual.block("alert-phone") + manual.block("hook-program"))
    agents = [host.start_actord() for host in hosts]
    await_output(hosts[0], "cat /var/lib/actord/changes", "join h2")
    agents[1].terminate()
    await_output(hosts[0], "cat /var/lib/actord/changes", "leave h2")
    await_message(world, phone, "New: h2.")


@case(seconds=45)
def demo_fleet(world: World) -> None:
    """What ./demo fleet shows: the page's address, one alert for the site's failure, and one for its return."""
    del world
    command = ["timeout", str(deadline(60)), sys.executable, ROOT / "examples/demo_fleet.py"]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, text=True, capture_output=True, check=False)
    check(done.returncode == 0 and "The page is at http://127.0.0.1:" in done.stdout, done.stdout + done.stderr)
    check(max(map(len, done.stdout.splitlines())) <= 80, f"a line exceeds 80 columns:\n{done.stdout}")
    unwrapped = re.sub(r"\n {10}", " ", done.stdout)
    alerts = re.findall(r" s  alert +(.*)", unwrapped.partition("loses power")[2])
    check(len(alerts) == 2 and alerts[0] == manual.block("readme-message").strip(), done.stdout)
    check(alerts[1].startswith("field: all 202 are there. Back: all 25 with site=south after "), done.stdout)
