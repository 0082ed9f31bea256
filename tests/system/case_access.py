# SPDX-License-Identifier: MIT
"""Reading the API from another host: --status-listen and the read-only token."""
import contextlib
import json
import sys
from typing import Optional

import api
import manual
from cases import case
from clock import check
from ctl import ACTORCTL, ctl, start_agent
from lan import Lan
from processes import free_port
from world import World

# Prints the status of each request [PORT, METHOD, PATH, TOKEN], sent under a name that the agent does not know.
CLIENT = """
import http.client, json, sys
for port, method, path, token in json.loads(sys.argv[2]):
    connection = http.client.HTTPConnection(sys.argv[1], port, timeout=20)
    headers = {"Host": f"web1.example:{port}"} if method == "GET" else {"Host": "localhost"}
    headers.update({"Authorization": "Bearer " + token} if token else {})
    connection.request(method, path, None if method == "GET" else "5", headers)
    print(connection.getresponse().status)
"""
STATUS_PORT, API_PORT = 8080, 8081
VALUE = "/v1/groups/g/value"
JWT = "eyJ" + "x" * 4000


@case(seconds=4)
def reading_from_another_host(world: World) -> None:
    """The manual's one setting opens the page and the metrics. A read-only token guards them, and changes nothing."""
    lan = world.stack.enter_context(contextlib.closing(Lan(2)))
    server, client = lan.host(1), lan.host(2)
    file, setting = world.dir / "a.conf", manual.block("status-listen")
    file.write_text(setting)
    node = start_agent(world, "a", "-c", str(file), prefix=server.prefix)

    def expect(*rows: tuple[int, str, str, Optional[str], int]) -> None:
        found = client.run(sys.executable, "-c", CLIENT, server.address, json.dumps([row[:4] for row in rows])).split()
        check(found == [str(row[4]) for row in rows], f"{found} for {[(*row[:3], row[4]) for row in rows]}")

    check(ctl(node, "status").returncode == 0, "the agent does not respond")
    expect(*((STATUS_PORT, "GET", path, None, 200) for path in ("/", "/metrics", "/v1/groups", "/v1/events")),
           (STATUS_PORT, "PUT", VALUE, None, 401), (STATUS_PORT, "POST", "/v1/reload", None, 401))

    (world.dir / "read").write_text(JWT + "\n")
    (world.dir / "full").write_text("full\n")
    file.write_text(f"{setting}listen = 0.0.0.0:{API_PORT}\n"
                    f"read-token-file = {world.dir}/read\ntoken-file = {world.dir}/full\n")
    check(ctl(node, "reload").returncode == 0, "the tokens are refused")
    for port in (STATUS_PORT, API_PORT):
        expect((port, "GET", "/", None, 200), (port, "GET", "/metrics", None, 401),
               (port, "GET", "/metrics", "wrong", 401),
               (port, "GET", "/metrics", JWT, 200), (port, "GET", "/metrics", "full", 200),
               (port, "PUT", VALUE, JWT, 403), (port, "PUT", VALUE, "full", 200))
    reader = (str(ACTORCTL), "--token-file", str(world.dir / "read"), "-s")
    status = client.run(*reader, f"{server.address}:{STATUS_PORT}", "--json", "status")
    check(json.loads(status)["node"] == "a", "actorctl cannot read with the token")
    refusal = server.run("sh", "-c", '"$@" 2>&1; echo "status $?"', "sh",
                         *reader, f"127.0.0.1:{STATUS_PORT}", "run", "--", "true")
    check("needs --token-file" in refusal and "status 125" in refusal, f"a runner with the read-only token: {refusal}")

    (world.dir / "read").unlink()
    expect((STATUS_PORT, "GET", "/metrics", None, 401), (STATUS_PORT, "GET", "/metrics", JWT, 401))


@case(seconds=1)
def status_port_refuses_rebinding(world: World) -> None:
    """A status port on loopback refuses a foreign name with its own port, but not the names of a reverse proxy."""
    port = free_port()
    node = start_agent(world, "a", "--status-listen", f"127.0.0.1:{port}", "--allow-host", "known.example")
    check(ctl(node, "status").returncode == 0, "the agent does not respond")
    expected = {f"site.example:{port}": 403, f"localhost:{port}": 200, f"known.example:{port}": 200,
                "site.example": 200, "site.example:8443": 200}
    found = {host: api.ask(port, "/v1/groups", headers={"Host": host})[0] for host in expected}
    check(found == expected, found)
