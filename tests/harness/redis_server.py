# SPDX-License-Identifier: MIT
"""A Redis of a case's own, at a port and a unix socket that stay the same when it is started again,
and a client of it."""
import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import threading
import time
from typing import Any, Optional, Sequence

from clock import Failure, Skip, deadline, now
from processes import Process, free_port


class Refused(Exception):
    """An error that it has answered with."""


class Connection:
    """Asks it one thing after the other."""

    def __init__(self, path: pathlib.Path) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(deadline(5))
        self.socket.connect(str(path))
        self.stream = self.socket.makefile("rb")

    def close(self) -> None:
        self.stream.close()
        self.socket.close()

    def ask(self, *words: Any) -> Any:
        parts = [str(word).encode() for word in words]
        self.socket.sendall(b"*%d\r\n" % len(parts) + b"".join(
            b"$%d\r\n%s\r\n" % (len(part), part) for part in parts))
        return self.read()

    def read(self) -> Any:
        line = self.stream.readline()
        if not line:
            raise ConnectionError("the Redis has closed the connection")
        kind, rest = line[:1], line[1:-2].decode()
        if kind == b"-":
            raise Refused(rest)
        if kind == b":":
            return int(rest)
        if kind == b"+":
            return rest
        if kind == b"$":
            return self.stream.read(int(rest) + 2)[:-2].decode() if int(rest) >= 0 else None
        return [self.read() for _ in range(int(rest))]


class Redis(Process):
    """One server; `options` are lines of its configuration."""

    def __init__(self, directory: pathlib.Path, name: str = "redis", *options: str) -> None:
        super().__init__(name)
        self.program = shutil.which("redis-server", path=os.environ["PATH"] + ":/usr/sbin")
        if self.program is None:
            raise Skip("redis-server is not installed")
        self.port = free_port()
        self.path = directory / f"{name}.sock"
        self.log = directory / f"{name}.log"
        self.config = directory / f"{name}.conf"
        self.configure(*options)

    def configure(self, *options: str) -> None:
        self.config.write_text("\n".join((
            f"port {self.port}", "bind 127.0.0.1", f"unixsocket {self.path}", "unixsocketperm 777",
            'save ""', "appendonly no", f"dir {self.path.parent}", *options, "")))

    @property
    def url(self) -> str:
        return f"redis://127.0.0.1:{self.port}"

    def start(self) -> float:
        """Returns when it was found to answer."""
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([self.program, str(self.config)],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.may_end = False
        end = now() + deadline(5)
        while not self.answers():
            if self.process.poll() is not None or now() > end:
                raise Failure(f"Redis does not run: {self.log.read_text()[-500:]}")
            time.sleep(0.01)
        return now()

    def answers(self) -> bool:
        with contextlib.suppress(OSError), contextlib.closing(Connection(self.path)) as connection:
            with contextlib.suppress(Refused):
                connection.ask("PING")
            return True
        return False

    def ask(self, *words: Any) -> Any:
        with contextlib.closing(Connection(self.path)) as connection:
            return connection.ask(*words)

    def peers(self, group: str = "g") -> dict[str, dict[str, Any]]:
        """The directory of a group, by identifiers."""
        return read_peers(self.ask("HGETALL", f"actor:{group}:peers"))


def read_peers(found: Sequence[str]) -> dict[str, dict[str, Any]]:
    return {uuid: json.loads(text) for uuid, text in zip(found[::2], found[1::2])}


class Impostor:
    """Something else at a Redis' port: answers whatever it hears with these bytes, `times` over."""

    def __init__(self, port: int, answer: bytes, times: int = 1) -> None:
        self.answer, self.times = answer, times
        self.server = socket.create_server(("127.0.0.1", port))
        self.last: Optional[socket.socket] = None
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.server.accept()
                self.last = client
                with contextlib.suppress(OSError):
                    client.recv(4096)
                    for _ in range(self.times):
                        client.sendall(self.answer)

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self.server.shutdown(socket.SHUT_RDWR)
        self.server.close()
        if self.last is not None:
            self.last.close()
