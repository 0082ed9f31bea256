#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A web server that fails over. Three agents on this host stand for three hosts, and each has the same `service`
section. The server is killed, then an agent is killed, and then one is stopped; each time another node takes over."""

import contextlib
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request

sys.dont_write_bytecode = True

from demo import ACTORD, NAMES, Failed, clock, free_port, say

ACTORCTL = ACTORD.with_name("actorctl")
TIMEOUT_S = 20.0

CONFIG = """node = {name}
transport = "local:{directory}/bus"
listen = "{directory}/{name}.sock"
group web {{
    cycle = 3
    gap = 0.5
    service {{
        exec = {{ "{python}", "{directory}/server.py", "{name}", "{port}" }}
        check {{ http = "http://127.0.0.1:{port}/" }}
    }}
}}
"""
SERVER = """import http.server, os, sys

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"{sys.argv[1]} {os.getpid()}".encode())

    def log_message(self, *_):
        pass

http.server.HTTPServer(("127.0.0.1", int(sys.argv[2])), Handler).serve_forever()
"""


class Site:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="actord-")))
        self.stack, self.port = stack, free_port()
        self.agents: dict[str, subprocess.Popen[bytes]] = {}
        (self.directory / "bus").mkdir()
        (self.directory / "server.py").write_text(SERVER)
        for name in NAMES:
            file = self.directory / f"{name}.conf"
            file.write_text(CONFIG.format(name=name, directory=self.directory, python=sys.executable, port=self.port))
            file.chmod(0o644)
            self.agents[name] = self.start(ACTORD, "--config", file)
            self.start("env", f"RUNTIME_DIRECTORY={self.directory}", ACTORCTL, "serve", "--config", file)

    def start(self, *command: str | pathlib.Path) -> subprocess.Popen[bytes]:
        with open(self.directory / "log", "ab") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.stack.callback(process.wait)
        self.stack.callback(process.terminate)
        return process

    def await_server(self, but: str = "") -> tuple[str, int]:
        """Returns the node and the pid of the server, once that is another node than `but`."""
        start, url = clock(), f"http://127.0.0.1:{self.port}/"
        client = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        while clock() < start + TIMEOUT_S:
            with contextlib.suppress(OSError, ValueError), client.open(url, timeout=1) as page:
                name, pid = page.read().decode().split()
                if name != but:
                    say(f"{name} responds after {clock() - start:.2f} s")
                    return name, int(pid)
            time.sleep(0.02)
        raise Failed(f"no server responds within {TIMEOUT_S:.0f} s. The log:\n{(self.directory / 'log').read_text()}")


def run(stack: contextlib.ExitStack) -> None:
    site = Site(stack)
    say(f"{', '.join(NAMES)} start, each with a file like this:\n\n{(site.directory / 'alpha.conf').read_text()}")
    name, pid = site.await_server()
    say(f"the server on {name} (pid {pid}) is ended with SIGKILL")
    os.kill(pid, signal.SIGKILL)
    name, _ = site.await_server(but=name)
    say(f"the agent of {name} (pid {site.agents[name].pid}) is ended with SIGKILL")
    site.agents[name].kill()
    name, _ = site.await_server(but=name)
    say(f"the agent of {name} is stopped gracefully, as for maintenance")
    site.agents[name].terminate()
    site.await_server(but=name)
    say("that is all; doc/failover/services.md does this with nginx and a floating address")


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        with contextlib.ExitStack() as stack:
            run(stack)
    except Failed as why:
        say(f"the demo has failed: {why}")
        return 1
    except KeyboardInterrupt:
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
