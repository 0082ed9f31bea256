# SPDX-License-Identifier: MIT
"""The system's certificate authorities, which checks and hooks with an https URL trust."""

import json
import os
import pathlib
import ssl
import subprocess

from case_tls import Authority
from cases import case
from clock import Skip, check
from http_servers import Handler, Server
from processes import Node
from world import World

FOLDER = "/etc/ssl/certs"
BUNDLE = "ca-certificates.crt"
UNKNOWN = "unable to get local issuer certificate"


class SecureServer(Server):
    """Resumes no session, so the client verifies the certificate for each request."""

    def __init__(self, world: World, authority: Authority, *names: str) -> None:
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(*authority.certify(f"server-of-{authority.name}", *names))
        self.context.num_tickets = 0
        self.handshakes = 0
        super().__init__(world.changed)
        world.stack.callback(self.close)

    def get_request(self):
        connection, address = super().get_request()
        self.handshakes += 1
        return self.context.wrap_socket(connection, server_side=True), address

    @property
    def url(self) -> str:
        return super().url.replace("http:", "https:")


class LastingHandler(Handler):
    protocol_version = "HTTP/1.1"


class ThriftyServer(SecureServer):
    """Keeps each connection open, or else resumes sessions. `verified` counts the full handshakes that succeed."""

    def __init__(self, world: World, authority: Authority, keeps_connections: bool) -> None:
        super().__init__(world, authority)
        self.verified = 0
        if keeps_connections:
            self.RequestHandlerClass = LastingHandler
        else:
            self.context.num_tickets = 2

    def get_request(self):
        connection, address = super().get_request()
        self.verified += not connection.session_reused
        return connection, address


def with_mounts(*mounts: tuple[pathlib.Path, str]) -> tuple[str, ...]:
    """A prefix for a command that sees each source at its target."""
    unshare = ("unshare", "--mount", *(("--map-root-user",) if os.geteuid() else ()))
    if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
        raise Skip("no mount namespace can be created")
    script = "".join(f"mount --bind {source} {target} && " for source, target in mounts)
    return (*unshare, "sh", "-c", script + 'exec "$@"', "sh")


def add_to_folder(folder: pathlib.Path, authority: Authority) -> None:
    (folder / f"{authority.name}.pem").write_text(authority.certificate.read_text())
    authority.openssl("rehash", str(folder))


class System:
    """Debian's folder of authorities with its bundle, and a server for an authority in each and in neither."""

    def __init__(self, world: World) -> None:
        self.world, self.folder = world, world.dir / "certs"
        self.authorities = {name: Authority(world.dir, name) for name in ("bundle", "folder", "neither")}
        self.servers = {name: SecureServer(world, authority) for name, authority in self.authorities.items()}
        self.folder.mkdir()
        add_to_folder(self.folder, self.authorities["folder"])
        self.write_bundle("bundle")

    def write_bundle(self, name: str, padding: str = "") -> None:
        """Replaces the file, as update-ca-certificates does."""
        (self.folder / "new").write_text(self.authorities[name].certificate.read_text() + padding)
        (self.folder / "new").rename(self.folder / BUNDLE)

    def agent(self, name: str, *options: str) -> Node:
        return self.world.node(name, *options, groups=(name,), prefix=with_mounts((self.folder, FOLDER)))

    def checker(self, name: str, url: str) -> Node:
        return self.agent(name, "--health", json.dumps({"http": url, "interval": 0.5}))


def bytes_read(node: Node) -> int:
    return int(pathlib.Path(f"/proc/{node.process.pid}/io").read_text().split()[1])


@case(seconds=8, long_lease=True)
def https_check_reads_bundle_once(world: World) -> None:
    """Authorities of the bundle and of the folder are trusted, and no other. No check parses the bundle again."""
    system = System(world)
    padding = ("#" * 99 + "\n") * 5000
    system.write_bundle("bundle", padding)
    for name, server in system.servers.items():
        node = system.checker(name, server.url)
        if name == "neither":
            world.await_word(node, UNKNOWN)
        else:
            world.await_event("steady", world.timing.rescue_max, node=node)

        before, goal = bytes_read(node), server.handshakes + 6
        world.wait("six more connections", 5, lambda server=server, goal=goal: server.handshakes >= goal)
        check(bytes_read(node) - before < len(padding), f"{name}: the bundle was read again")
        node.terminate()
    check(not system.servers["neither"].told, "an untrusted server has got a request")
    server = system.servers["folder"]
    check(server.handshakes <= len(server.told) + 2, "each check tries the bundle before the folder")


@case(seconds=10, long_lease=True)
def https_check_follows_bundle(world: World) -> None:
    """A running agent trusts an authority that is added to the bundle, and refuses one that is removed from it."""
    system = System(world)
    old, new = system.checker("old", system.servers["bundle"].url), system.checker("new", system.servers["neither"].url)
    world.await_event("steady", world.timing.rescue_max, node=old)
    world.await_word(new, UNKNOWN)
    system.write_bundle("neither")
    world.await_word(old, UNKNOWN)
    world.await_event("steady", world.timing.rescue_max, node=new)

    # The first second after a change uses no parsed bundle, so the old one could return only later.
    server = system.servers["bundle"]
    requests, goal = len(server.told), server.handshakes + 12
    world.wait("six more checks", 5, lambda: server.handshakes >= goal)
    check(len(server.told) == requests, "the removed authority is trusted again")


@case(seconds=20, long_lease=True)
def https_hook_drops_removed_authority(world: World) -> None:
    """A webhook keeps its connection or TLS session, but only until its authority leaves the bundle or the folder."""
    system = System(world)
    removals = {"bundle": lambda: system.write_bundle("neither"),
                "folder": lambda: next(system.folder.glob("*.0")).unlink()}
    for source, remove in removals.items():
        servers = [ThriftyServer(world, system.authorities[source], keeps) for keeps in (False, True)]
        node = system.agent(source, *(f"--on=tag={server.url}" for server in servers))
        world.wait("three requests", 4 * world.timing.turn_max, lambda s=servers: all(len(one.told) >= 3 for one in s))
        check([server.verified for server in servers] == [1, 1], "a request repeats the whole handshake")
        remove()
        for server in servers:
            world.wait("the refusal", 2 * world.timing.turn_max,
                       lambda n=node, s=server: n.said(f":{s.server_address[1]}: .*{UNKNOWN}"))
        node.terminate()


@case(seconds=4, long_lease=True)
def https_check_names_real_fault(world: World) -> None:
    """A trusted certificate for another name is reported as such, whichever source has its authority."""
    system = System(world)
    for name in ("bundle", "folder"):
        node = system.checker(name, system.servers[name].url.replace("127.0.0.1", "localhost"))
        world.await_word(node, "target host ?name 'localhost'")


@case(seconds=4, long_lease=True)
def https_hook_uses_folder(world: World) -> None:
    """A webhook arrives once, with its body, although the first connection for it was refused."""
    system = System(world)
    server = system.servers["folder"]
    node = system.agent("a", "--on", f"steady={server.url}")
    world.wait("the request", world.timing.rescue_max, lambda: server.told)
    check([body["event"] for _, body in server.told] == ["steady"], server.told)
    check(not node.said("certificate"), node.log)
