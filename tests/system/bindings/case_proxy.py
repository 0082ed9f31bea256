# SPDX-License-Identifier: MIT
"""Programs on a host whose environment names an HTTP proxy."""
import subprocess

from cases import case
from clock import check
from processes import free_port
from programs import Puppet
from world import World

# The proxy refuses every request. route() returns where a link's first attempt has led.
PROGRAM = """
import os, socket, subprocess, threading
from libasyncactor import Actor, LinkDownEvent, LinkUpEvent
proxy, accepted = socket.create_server(("127.0.0.1", 0)), threading.Event()
def refuse():
    while True:
        connection, _ = proxy.accept()
        accepted.set()
        with connection:
            connection.recv(4096)
            connection.sendall(b"HTTP/1.1 403 Forbidden\\r\\n\\r\\n")
threading.Thread(target=refuse, daemon=True).start()
PROXY = f"http://127.0.0.1:{proxy.getsockname()[1]}"
os.environ.update(http_proxy=PROXY, https_proxy=PROXY, PAHO_C_CLIENT_USE_HTTP_PROXY="TRUE")
def route(url, variables, **settings):
    for name in ("no_proxy", "NO_PROXY"):
        os.environ.pop(name, None)
    os.environ.update(variables)
    accepted.clear()
    with Actor(url, name="one", **settings) as actor:
        event = next(event for event in actor if isinstance(event, (LinkDownEvent, LinkUpEvent)))
        assert subprocess.check_output(["printenv", "http_proxy", "https_proxy"], text=True).split() == [PROXY] * 2
    return "proxy" if accepted.is_set() else "broker" if isinstance(event, LinkUpEvent) else event.reason
"""


@case(seconds=8)
def no_proxy_entries(world: World) -> None:
    """A link avoids the proxy if no_proxy lists its broker, and only then. Child processes keep the proxy."""
    port = world.start_broker().port
    one = Puppet(world, "one")
    one.send(PROGRAM)
    for host, listed in (("127.0.0.1", "example.org, 127.0.0.1"), ("127.0.0.1", "*"), ("127.0.0.1", "127.0.0.0/9"),
                         ("localhost", f".LOCALHOST:{port}")):
        one.expect(f"route('mqtt://{host}:{port}', {{'no_proxy': {listed!r}}})", "broker")
    one.expect(f"route('mqtt://localhost:{port}', {{'NO_PROXY': 'localhost'}})", "broker")
    for host, listed in (("localhost", "host,localhost:1,,.,a.localhost"),
                         ("127.0.0.1", "127.128.0.0/9,::/0,127.0.0.1/33")):
        one.expect(f"route('mqtt://{host}:{port}', {{'no_proxy': {listed!r}}})", "proxy")
    one.expect(f"route('mqtt://localhost:{port}', {{}})", "proxy")


@case(seconds=4)
def no_proxy_schemes(world: World) -> None:
    """TLS and WebSocket links avoid the proxy too, and TLS still verifies the broker's name."""
    cert, key = world.dir / "cert.pem", world.dir / "key.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=test", "-addext", "subjectAltName=DNS:localhost", "-keyout", key, "-out", cert],
                   check=True, capture_output=True)
    tls, ws, wss = (f"certfile {cert}", f"keyfile {key}"), free_port(), free_port()
    websocket = ("protocol websockets", "socket_domain ipv4")
    port = world.start_broker("allow_anonymous true", *tls, f"listener {ws} 127.0.0.1", *websocket,
                              f"listener {wss} 127.0.0.1", *websocket, *tls).port
    world.wait("all listeners", 5, lambda: world.broker.listens(ws) and world.broker.listens(wss))
    one = Puppet(world, "one")
    one.send(PROGRAM + "exempt, ca = {'no_proxy': 'localhost,127.0.0.1'}, DIR / 'cert.pem'")
    one.expect(f"route('ws://localhost:{ws}', exempt)", "broker")
    for url in (f"mqtts://localhost:{port}", f"wss://localhost:{wss}"):
        one.expect(f"route({url!r}, exempt, ca=ca)", "broker")
    reason = one.do(f"route('mqtts://127.0.0.1:{port}', exempt, ca=ca)")
    check("certificate" in reason, f"a certificate for another name has led to: {reason}")


@case(seconds=4)
def warnings_reach_default_logger(world: World) -> None:
    """Without `log=`, a proxy in use and a refused login are logged, and a blocked handler does not stop the link."""
    port = world.start_broker("allow_anonymous false").port
    one = Puppet(world, "one")
    one.send(PROGRAM + """
import logging, queue
lines, may_return = queue.Queue(), threading.Event()
class Handler(logging.Handler):
    def emit(self, record):
        lines.put((record.levelname, record.getMessage()))
        may_return.wait()
logging.getLogger("libasyncactor").addHandler(Handler())
def level_of(words):
    return next(level for level, line in iter(lines.get, None) if words in line)
""")
    one.expect(f"route('mqtt://127.0.0.1:{port}', {{}})", "proxy")
    one.send("may_return.set()")
    one.expect("level_of('through the proxy in http_proxy')", "WARNING")
    one.do(f"route('mqtt://me:wrong@127.0.0.1:{port}', {{'no_proxy': '*'}})")
    one.expect("level_of('or the password')", "WARNING")
