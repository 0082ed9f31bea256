# SPDX-License-Identifier: MIT
"""Three nodes of NATS or RabbitMQ behind HAProxy, as in doc/clusters.md. Each node is a host of a LAN. The balancer
and all clients share a fourth host."""

import contextlib
import os
import re
import shutil
import socket
from collections.abc import Callable, Sequence

import manual
from case_brokers import Foreign
from clock import Failure, Inconclusive, Skip, now, wait_until
from lan import PATH, Host, Lan
from mqtt import Tap
from processes import Node
from world import World

PORT = 1883  # of the balancer; PORT + N leads only to node N
URL = f"mqtt://127.0.0.1:{PORT}"


def on_lan(text: str) -> str:
    return text.replace("10.0.0.", "10.77.0.")


class Server(Foreign):
    """One node. It is ready only once its cluster has a majority, so its start waits for nothing."""

    def __init__(self, world: World, kind: str, host: Host) -> None:
        self.world, self.host = world, host
        super().__init__(world, kind, lambda _: [])
        self.dir = world.dir / f"n{host.number}"
        self.dir.mkdir()
        self.environment |= {"HOME": str(self.dir)}
        self.command = [*host.prefix, *(self.prepare_nats() if kind == "nats" else self.prepare_rabbitmq())]

    def prepare_nats(self) -> Sequence[str]:
        config = on_lan(manual.block("cluster-nats")).replace("n1", f"n{self.host.number}")
        config = config.replace("/var/lib/nats", f'"{self.dir}"')
        return [f"{self.folder}/nats-server", "-c", str(self.write("nats.conf", config))]

    def prepare_rabbitmq(self) -> Sequence[str]:
        root = self.folder / "root"
        self.write(".erlang.cookie", "cluster").chmod(0o400)
        self.world.spawn("epmd", [*self.host.prefix, f"{root}/bin/epmd"]).may_end = True
        self.environment |= {
            "PATH": f"{root}/bin:{PATH}",
            "RABBITMQ_NODENAME": f"rabbit@{self.host.address}",
            "RABBITMQ_USE_LONGNAME": "true",
            "RABBITMQ_MNESIA_BASE": str(self.dir / "db"),
            "RABBITMQ_LOG_BASE": str(self.dir / "log"),
            "RABBITMQ_CONFIG_FILE": str(self.write("rabbitmq.conf", on_lan(manual.block("cluster-rabbitmq")))),
            "RABBITMQ_CONF_ENV_FILE": os.devnull,
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(self.write("plugins", "[rabbitmq_mqtt].\n")),
            "RUNNING_UNDER_SYSTEMD": "true",  # so that the script becomes the server
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none -start_epmd false",
        }
        return [f"{root}/lib/rabbitmq/sbin/rabbitmq-server"]

    def listens(self) -> bool:
        return True

    def stop(self) -> None:
        """Gracefully, so the signal goes to the server and not to its helpers."""
        assert self.process is not None
        self.process.terminate()
        self.wait(60)


class Cluster:
    """`kind` is nats or rabbitmq4. Use it only within run()."""

    def __init__(self, world: World, kind: str) -> None:
        self.world, self.kind = world, kind
        self.haproxy = shutil.which("haproxy", path=PATH) or ""
        if not self.haproxy:
            raise Skip("haproxy is not installed")
        self.lan = Lan(4)
        world.stack.callback(self.lan.close)
        self.servers = [Server(world, kind, host) for host in self.lan.hosts[:3]]
        self.control = world.dir / "haproxy.sock"

    def run(self, function: Callable[[], None]) -> None:
        """Starts the cluster, and calls the function on the clients' host."""

        def whole() -> None:
            for server in self.servers:
                server.start()
            self.start_balancer()
            self.await_all()
            function()

        self.lan.host(4).inside(whole)

    def start_balancer(self) -> None:
        check = manual.block("cluster-nats-check") if self.kind == "nats" else manual.block("cluster-rabbitmq-check")
        config = f"global\nstats socket {self.control}\n" + on_lan(manual.block("cluster-balancer")) + check
        for server in self.servers:
            number = server.host.number
            config += f"listen direct{number}\nbind :{PORT + number}\nserver n {server.host.address}:{PORT}\n"
        (self.world.dir / "haproxy.cfg").write_text(config)
        self.world.spawn("haproxy", [self.haproxy, "-db", "-f", str(self.world.dir / "haproxy.cfg")])

    def ask(self, command: str) -> str:
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(str(self.control))
            control.sendall(f"{command}\n".encode())
            with control.makefile(errors="replace") as answer:
                return answer.read()

    def is_used(self, server: Server) -> bool:
        """Whether the balancer sends clients there."""
        return re.search(rf"^mqtt,n{server.host.number},.*,UP[, ]", self.ask("show stat"), re.MULTILINE) is not None

    def await_all(self) -> None:
        for server in self.servers:
            self.tap(server, "ready").close()
        self.world.wait("use of all nodes", 30, lambda: all(map(self.is_used, self.servers)))

    def tap(self, server: Server, topic: str) -> Tap:
        """Waits until that node grants the subscription."""

        def attempt() -> Tap | None:
            with contextlib.suppress(OSError, Failure, Inconclusive):
                return Tap(PORT + server.host.number, [topic], lambda: None)
            wait_until(now() + 1)
            return None

        tap: Tap = self.world.wait(f"subscription on node {server.host.number}", 90, attempt)
        self.world.stack.callback(tap.close)
        return tap

    def server_of(self, node: Node) -> Server:
        """The one with the agent's oldest descriptor."""
        assert node.process is not None
        sockets = self.lan.host(4).run("ss", "-Htnp", "dport", f":{PORT}")
        found = re.findall(rf"127.0.0.1:(\d+) +127.*pid={node.process.pid},fd=(\d+)", sockets)
        port = min(found, key=lambda each: int(each[1]))[0]
        (number,) = re.findall(rf"src=127.0.0.1:{port} .* srv=n(\d)", self.ask("show sess"))
        return self.servers[int(number) - 1]

    def isolate(self, server: Server) -> None:
        """Its clients still reach it, and the other nodes do not."""
        others = ", ".join(other.host.address for other in self.servers if other is not server)
        rules = (
            f"chain i {{ type filter hook input priority 0; ip saddr {{ {others} }} drop; }}\n"
            f"chain o {{ type filter hook postrouting priority 0; ip daddr {{ {others} }} drop; }}\n"
        )
        server.host.run("nft", "-f", "-", given=f"table inet split {{\n{rules}}}\n")

    def heal(self, server: Server) -> None:
        server.host.run("nft", "delete", "table", "inet", "split")
