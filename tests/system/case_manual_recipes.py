# SPDX-License-Identifier: MIT
"""Runs doc/failover/recipes.md and the keepalived example of doc/migrating.md on two hosts.

tests/install/containers runs the container's recipe, and tests/install/systemd the broker's."""

import os
import shutil
import subprocess
import sys
from collections.abc import Callable

import manual
from case_manual_operator import Host, await_leader, await_lines
from case_udp import start_lan
from cases import case
from clock import Skip, now
from ctl import ACTORCTL, ask, await_socket
from floating import require_vip
from processes import ACTORD
from site_of_hosts import verdict_of
from world import STEADY, World

ADDRESS = "10.77.0.9"
PATH = os.environ["PATH"] + ":/usr/sbin"

# Responds with the host's name, or with 503 unless the file of that name exists. /health fails if NAME.down exists.
WEB_SERVER = """
import http.server, os, socketserver, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_up = not os.path.exists(sys.argv[2] + ".down") if self.path == "/health" else os.path.exists(sys.argv[2])
        self.send_response(200 if is_up else 503)
        self.end_headers()
        self.wfile.write(os.path.basename(sys.argv[2]).encode())
socketserver.ThreadingTCPServer(("", int(sys.argv[1])), Handler).serve_forever()
"""


class Site:
    """The hosts a and b, which run a configuration file, and the client c."""

    def __init__(self, world: World) -> None:
        require_vip()
        self.world, self.agents = world, {}
        self.hosts = dict(zip("abc", start_lan(world, "abc").hosts, strict=True))

    def start(self, name: str, *command: object) -> subprocess.Popen:
        environment = {**os.environ, "PATH": PATH, "RUNTIME_DIRECTORY": str(self.world.dir / f"{name}.run")}
        with open(self.world.dir / f"{name}.err", "ab") as log:
            words = [*self.hosts[name].prefix, *map(str, command)]
            process = subprocess.Popen(words, env=environment, stdout=log, stderr=log)
        self.world.stack.callback(process.wait)
        self.world.stack.callback(process.terminate)
        return process

    def configure(self, name: str, block: str) -> None:
        file, socket = self.world.dir / f"{name}.conf", self.world.dir / f"{name}.sock"
        file.write_text(block.replace("192.0.2.", "10.77.0."))
        file.chmod(0o644)
        (self.world.dir / f"{name}.run").mkdir()
        command = [ACTORD, "-n", name, "-c", file, "--listen", socket, "--events", *self.world.timing.options]
        agent = self.agents[name] = self.world.spawn(name, [*self.hosts[name].prefix, *map(str, command)])
        agent.socket = socket
        await_socket(self.world, socket)
        self.start(name, ACTORCTL, "-s", socket, "serve", "-c", file)
        self.world.wait("the runner", 10, lambda: ask(agent, "status")["groups"][0]["runners"])

    def start_web_server(self, name: str, port: int) -> subprocess.Popen:
        return self.start(name, sys.executable, "-c", WEB_SERVER, port, self.world.dir / name)

    def request(self, *command: str) -> str:
        done = subprocess.run([*self.hosts["c"].prefix, *command], capture_output=True, text=True, check=False)
        return done.stdout.strip() if done.returncode == 0 else ""

    def fetch(self, port: int) -> str:
        return self.request("curl", "--noproxy", "*", "-fsm", "0.5", f"http://{ADDRESS}:{port}/")

    def holders(self) -> list[str]:
        return [name for name in "ab" if f" {ADDRESS}/" in self.hosts[name].run("ip", "-o", "address")]

    def await_holder(self, name: str) -> None:
        self.world.wait(f"the address on {name} alone", 15, lambda: self.holders() == [name])


def check_failover(site: Site, block: str, servers: dict[str, subprocess.Popen], response: Callable[[], str]) -> None:
    """The client reaches one host, and the other when the first one's server has ended."""
    for name in "ab":
        site.configure(name, block)
    old = site.world.wait("a response", 15, response)
    site.await_holder(old)
    servers[old].terminate()
    new = "ab".replace(old, "")
    site.world.wait("a response of the other host", 15, lambda: response() == new)
    site.await_holder(new)


@case(seconds=10, timing=STEADY)
def manual_recipe_address(world: World) -> None:
    """The address moves to the host whose web server responds."""
    site = Site(world)
    for name in "ab":
        (world.dir / name).touch()
    servers = {name: site.start_web_server(name, 80) for name in "ab"}
    check_failover(site, manual.block("recipe-address"), servers, lambda: site.fetch(80))


@case(seconds=12, timing=STEADY)
def manual_recipe_dns(world: World) -> None:
    """The address moves to the host whose dnsmasq responds."""
    if not all(shutil.which(program, path=PATH) for program in ("dig", "dnsmasq")):
        raise Skip("it needs dig and dnsmasq")
    site = Site(world)
    dnsmasq = ("dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv")
    servers = {name: site.start(name, *dnsmasq, f"--txt-record=host.test,{name}") for name in "ab"}
    query = ("dig", "+short", "+time=1", "+tries=1", f"@{ADDRESS}", "host.test", "TXT")
    check_failover(site, manual.block("recipe-dns"), servers, lambda: site.request(*query).strip('"'))


@case(seconds=12, timing=STEADY)
def manual_recipe_primary(world: World) -> None:
    """The address follows the host whose /primary succeeds, there and back. A web server stands in for Patroni."""
    site = Site(world)
    for name in "ab":
        site.start_web_server(name, 8008)
        site.configure(name, manual.block("recipe-primary"))
    for primary in "bab":
        (world.dir / primary).touch()
        world.wait(f"a response of {primary}", 15, lambda primary=primary: site.fetch(8008) == primary)
        site.await_holder(primary)
        (world.dir / primary).unlink()


@case(seconds=18, timing=STEADY)
def manual_recipe_primary_verdict(world: World) -> None:
    """That recipe is degraded while the replica is down, and ok when it is healthy."""
    site = Site(world)
    for file in ("a", "b.down"):
        (world.dir / file).touch()
    for name in "ab":
        site.start_web_server(name, 8008)
        site.configure(name, manual.block("recipe-primary"))
    agents = site.agents.values()
    world.wait("the failed check", 20, lambda: all("number 2" in verdict_of(one).get("summary", "") for one in agents))
    (world.dir / "b.down").unlink()
    world.wait("ok", 10, lambda: all(verdict_of(one)["state"] == "ok" for one in agents))


@case(seconds=14, timing=STEADY)
def manual_keepalived(world: World) -> None:
    """The preferred host has the address, except while its check fails."""
    site = Site(world)
    for name, prefer in (("a", "60"), ("b", "50")):
        (world.dir / name).touch()
        block = manual.block("migrating-keepalived").replace("60", prefer).replace("/usr/bin/logger", "true")
        site.configure(name, block.replace('"/usr/bin/pidof", "haproxy"', f'"test", "-e", "{world.dir / name}"'))
    site.await_holder("a")
    (world.dir / "a").unlink()
    site.await_holder("b")
    (world.dir / "a").touch()
    site.await_holder("a")


@case(seconds=10, timing=STEADY)
def manual_recipe_programs(world: World) -> None:
    """Both kinds of program work on the leader, and only on its successor once its agent is frozen."""
    hosts = [Host(world, name) for name in "ab"]
    logs = {kind: world.dir / f"{kind}.log" for kind in ("run", "events")}
    (world.dir / "events.py").write_text(manual.block("recipe-events"))
    for host in hosts:
        host.config.write_text(f'transport = "{world.url}"\ngroup jobs {{ }}\n')
        host.install("worker", f"while :; do echo {host.name} >>{logs['run']}; sleep 0.2; done")
        host.start_agent()
        host.start("actorctl -g jobs run -- /usr/local/bin/worker")
        label = f"sed -u s/working/{host.name}/ >>{logs['events']}"
        host.start(f"bash -c 'exec {sys.executable} {world.dir}/events.py {host.socket} > >({label})'")
    old = await_leader(world, hosts, "jobs")
    (new,) = set(hosts) - {old}
    for log in logs.values():
        await_lines(world, log, 2)
    frozen = now()
    old.agent.freeze()
    for kind, log in logs.items():
        world.wait(f"the successor's work ({kind})", 15, lambda log=log: log.read_text().count(new.name) > 4)
        names = log.read_text().split()
        world.check_unless_stalled(old.name not in names[names.index(new.name) :], f"{kind}: {names}", after=frozen)
    old.agent.kill()
