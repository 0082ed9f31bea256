# SPDX-License-Identifier: MIT
"""Translates PySyncObj's addresses and password into a link and a listening endpoint.

A node uses the port of its address twice: UDP for discovery, and TCP for Raft.
"""
from __future__ import annotations

import contextlib
import hashlib
import ipaddress
import os
import socket
from typing import Iterable, Iterator

GROUP = "syncobj"


def split(address: str) -> tuple[str, int] | None:
    """Returns the host and the port, or None if `address` is only a name."""
    host, _, port = address.rpartition(":")
    return (host.strip("[]"), int(port)) if host and port.isdigit() and int(port) < 65536 else None


def join(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def resolve(address: str, preferred: str | None = "ipv4") -> tuple[str, int] | None:
    """Returns the IP address and the port, or None if the address does not resolve."""
    parts = split(address)
    if parts is None:
        return None
    try:
        found = socket.getaddrinfo(*parts, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError):
        return None
    family = socket.AF_INET6 if preferred == "ipv6" else socket.AF_INET
    return str(min(found, key=lambda one: one[0] != family)[4][0]), parts[1]


def _family(host: str) -> int:
    return socket.AF_INET6 if ":" in host else socket.AF_INET


def is_loopback(host: str) -> bool:
    return ipaddress.ip_address(host).is_loopback


def any_endpoint(peers: Iterable[tuple[str, int]]) -> tuple[str, int]:
    """Returns the endpoint for a node without an address. Its family and scope are those of the peers."""
    hosts = [host for host, _ in peers]
    is_local = all(map(is_loopback, hosts))
    if any(":" in host for host in hosts):
        return "::1" if is_local else "::", 0
    return "127.0.0.1" if is_local else "0.0.0.0", 0


def probe(endpoint: tuple[str, int]) -> None:
    """Raises OSError unless the endpoint's TCP and UDP ports are free."""
    for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
        with socket.socket(_family(endpoint[0]), kind) as probing:
            probing.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, kind == socket.SOCK_STREAM)
            probing.bind(endpoint)


def unicast_url(endpoint: tuple[str, int], peers: Iterable[str], has_guests: bool = True) -> str:
    """Guests are the nodes that are not on this node's list: read-only nodes, new nodes and syncobj_admin."""
    host, port = endpoint
    if port == 0:  # the URL cannot ask for any port
        with socket.socket(_family(host), socket.SOCK_DGRAM) as probing:
            probing.bind(endpoint)
            port = probing.getsockname()[1]
    listed = [parts for parts in map(split, sorted(peers)) if parts is not None]
    itself = ("127.0.0.1" if ipaddress.ip_address(host).is_unspecified else host, port)
    options = [f"peer={join(*parts)}" for parts in listed or [itself]]
    return f"udp://{join(host, port)}?" + "&".join(options + ["guests=yes"] * has_guests)


@contextlib.contextmanager
def key_file(password: str | bytes | None) -> Iterator[str]:
    """Yields the path of a key file that exists only in memory. Without a password, the key is public."""
    secret = b"" if password is None else os.fsencode(password)
    key = hashlib.pbkdf2_hmac("sha256", secret, b"libasyncactor.pysyncobj", 1 if password is None else 200_000)
    with open(os.memfd_create("key"), "w") as file:
        os.fchmod(file.fileno(), 0o600)
        print(key.hex(), file=file, flush=True)
        yield f"/proc/self/fd/{file.fileno()}"
