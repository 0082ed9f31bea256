# SPDX-License-Identifier: MIT
"""The local API: how things stand, events as they happen, health by status, and what may be asked."""
import base64
import hashlib
import http.client
import pathlib
import re
import shutil
import socket
import subprocess
from typing import Any

from api import Reader, ask, connect
from cases import case
from clock import Skip, check, deadline, now
from processes import Node, free_port
from world import NAMED, World


def place_of(world: World, name: str) -> pathlib.Path:
    return world.dir / f"{name}.sock"


def listening(world: World, names: str, *options: str) -> list[Node]:
    """Nodes that answer at a socket of their own, and do so already."""
    nodes = [world.node(name, "--listen", str(place_of(world, name)), *options) for name in names]
    world.wait("sockets", 5, lambda: all(accepts(place_of(world, name)) for name in names))
    return nodes


def accepts(path) -> bool:
    """The file of a socket exists a moment before the agent listens on it."""
    with socket.socket(socket.AF_UNIX) as probe:
        return probe.connect_ex(str(path)) == 0


def group_of(world: World, name: str) -> dict[str, Any]:
    status, group = ask(place_of(world, name), "/v1/groups/g")
    check(status == 200, f"{name}: status {status}, {group}")
    return group


@case(seconds=8, long_lease=True)
def api_state(world: World) -> None:
    """All agents tell the same leader, steady leader, members and places, as their events do."""
    world.timing = NAMED
    listening(world, "abc", "--settle", "3.4")

    def agree() -> bool:
        groups = [group_of(world, name) for name in "abc"]
        return (len({group["leader"] for group in groups}) == 1 and groups[0]["leader"] is not None
                and len({group["steady"] for group in groups}) == 1 and groups[0]["steady"]
                and sorted(group["index"] or 0 for group in groups) == [1, 2, 3])

    world.wait("agreement", 30, agree)
    group = group_of(world, "a")
    check(sorted(member["name"] for member in group["members"]) == ["b", "c"], group["members"])
    check(group["parameters"]["cycle"] == 2 and group["parameters"]["gap"] == 0.3, group)
    leads = [name for name in "abc" if ask(place_of(world, name), "/steady?group=g")[0] == 200]
    check(leads == [group["steady"]], f"{leads} answer 200, and {group['steady']} leads")
    check(ask(place_of(world, "a"), "/ready")[0] == 200, "it is ready")
    check(ask(place_of(world, "a"), "/live")[0] == 200, "it lives")
    check(ask(place_of(world, "a"), "/v1/groups/other")[0] == 404, "there is no such group")


@case(seconds=6, long_lease=True)
def api_events(world: World) -> None:
    """A reader gets the state and then each event; one that comes back, what it has missed."""
    node, = listening(world, "a")
    reader = Reader(place_of(world, "a"), world.changed)
    world.wait("turn", 10, lambda: "tag" in reader.kinds())
    check(reader.kinds()[0] == "state", f"it begins with {reader.kinds()[0]}")
    reader.close()
    read = list(reader.events)  # its thread may still add what had come
    last_id = read[-1][0]
    seen = len(node.events)
    world.wait("more turns", 10, lambda: len(node.events) > seen + 4)
    again = Reader(place_of(world, "a"), world.changed, last_id=last_id)
    world.wait("what was missed", 5, lambda: len(again.events) > 3)
    heard = [event["mono"] for _, event in read[1:] + again.events]
    world.wait("the same on standard output", 5, lambda: node.events[-1].mono > heard[-1])
    repeats = {event.mono for event in world.events("steady", node=node)[1:]}  # the history omits them
    heard = [mono for mono in heard if mono not in repeats]
    told = [event.mono for event in node.events if event.mono not in repeats]
    begin = told.index(heard[0]) if heard[0] in told else 0
    check(heard == told[begin:begin + len(heard)], "an event is missing, or told twice")
    older = Reader(place_of(world, "a"), world.changed, last_id="1.5")
    world.wait("state", 5, lambda: "state" in older.kinds())


@case(seconds=8, long_lease=True)
def api_past(world: World) -> None:
    """A reader that wants the past gets what is kept, then the state; the 17th reader has no room."""
    node, = listening(world, "a")
    world.await_turns(3)
    reader = Reader(place_of(world, "a"), world.changed, "/v1/events?past=1")
    world.wait("state", 5, lambda: "state" in reader.kinds())
    before = reader.kinds().index("state")

    def kept() -> list[float]:
        """The history leaves out the repeats of `steady`."""
        steady = world.events("steady", node=node)
        repeats = {event.mono for last, event in zip(steady, steady[1:]) if event["epoch"] == last["epoch"]}
        return [event.mono for event in list(node.events) if event.kind != "steady" or event.mono not in repeats]

    world.wait("all of them", 5, lambda: len(kept()) >= before)
    heard = [event["mono"] for _, event in reader.events[:before]]
    check(heard == kept()[:before], f"it begins with {reader.kinds()}")
    readers = [reader, *(Reader(place_of(world, "a"), world.changed) for _ in range(16))]
    status = [reader.answer.status for reader in readers]
    check(status == [200] * 16 + [503], f"the readers have got {status}")


@case(seconds=3)
def api_page(world: World) -> None:
    """The page is served with a policy that allows what stands in it alone, and kept by its tag."""
    listening(world, "a")

    def get(method: str = "GET", **headers: str) -> tuple[http.client.HTTPResponse, bytes]:
        connection = connect(place_of(world, "a"))
        connection.request(method, "/", headers=headers)
        answer = connection.getresponse()
        return answer, answer.read()

    answer, page = get()
    check(answer.status == 200 and page.startswith(b"<!doctype html>"), f"status {answer.status}")
    # The page is sent uncompressed, and must load within 10 s over a throttled mobile link of 64 kbit/s.
    check(len(page) <= 80_000, f"it has {len(page)} bytes")
    policy = answer.headers["Content-Security-Policy"]
    check("default-src 'none'" in policy, policy)
    for inside in re.findall(rb"<(?:style|script)>(.*?)</(?:style|script)>", page, re.DOTALL):
        digest = base64.b64encode(hashlib.sha256(inside).digest()).decode()
        check(f"'sha256-{digest}'" in policy, "the policy forbids a part of the page")
    check(get("HEAD")[1] == b"", "HEAD has no body")
    again, body = get(**{"If-None-Match": answer.headers["ETag"]})
    check(again.status == 304 and not body, f"status {again.status}, {len(body)} bytes")


@case(seconds=3)
def api_takes_large_headers(world: World) -> None:
    """The cookies and tokens of a single sign-on proxy may have 32 kB."""
    listening(world, "a")
    cookies = "; ".join(f"c{number:03}={'x' * 313}" for number in range(100))
    for headers in ({"Cookie": "a=" + "x" * 32000}, {"Cookie": cookies}, {"X-Token": "x" * 32000}):
        for path in ("/", "/v1/groups", "/metrics"):
            connection = connect(place_of(world, "a"))
            connection.request("GET", path, headers=headers)
            answer = connection.getresponse()
            check(answer.status == 200 and answer.read(), f"{path} has status {answer.status}")
            connection.close()


@case(seconds=15, long_lease=True)
def api_reader_stops(world: World) -> None:
    """A reader that stops reading is dropped; no beacon is missed."""
    world.timing = NAMED
    node, other = listening(world, "ab")
    world.await_all_tagged([node, other])
    begin = now()
    connection = connect(place_of(world, "a"))
    connection.request("GET", "/v1/events")
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    text = "x" * 250
    told = 0

    def is_dropped() -> bool:
        nonlocal told
        for _ in range(50):
            status, answer = ask(place_of(world, "b"), "/v1/groups/g/tell", "POST", text)
            check(status == 200, answer)
            told += 1
        metrics = pathlib.Path(f"/proc/{node.process.pid}/net/unix").read_text()
        return sum(str(place_of(world, "a")) in line for line in metrics.splitlines()) <= 1

    world.wait("end of the reader", 20, is_dropped)
    world.note(f"after {told} events")
    world.await_turns(4, after=begin)
    world.check_turns(begin, now())


@case(seconds=6, long_lease=True)
def api_controls(world: World) -> None:
    """What is asked for is done, and what is wrong is refused with a sentence."""
    world.timing = NAMED
    nodes = listening(world, "ab")
    world.await_all_tagged(nodes)
    reader = Reader(place_of(world, "b"), world.changed)
    for path, body, status in (
            ("value", 5, 200), ("value", {"a": 1}, 400), ("value", b"{", 400),
            ("enabled", "yes", 400), ("away", -1, 400), ("away", 60, 200), ("away", 0, 200),
            ("handover", "nobody", None), ("drained", True, 200), ("drained", False, 400),
            ("parameters", {"cycle": 0}, 400), ("parameters", {"colour": 1}, 400),
            ("parameters", [], 400), ("nothing", 1, 404)):
        method = "PUT"
        found, answer = ask(place_of(world, "a"), f"/v1/groups/g/{path}", method, body)
        check(found == status or (status is None and found in (400, 409)), f"{path} {body}: {found} {answer}")
        check(found == 200 or answer["error"], f"{path} {body}: there is no sentence")
    check(ask(place_of(world, "a"), "/v1/groups/g/value", "DELETE")[0] == 405, "DELETE is refused")
    check(ask(place_of(world, "a"), "/v1/groups/g/value", "PUT", b"1" * 70000)[0] == 413, "too large")
    check(ask(place_of(world, "a"), "/v1/groups/g/tell", "POST", {"x": 1})[0] == 200, "tell")
    world.wait("told", 5, lambda: any(event.get("data") == {"x": 1} for _, event in reader.events))
    ask(place_of(world, "a"), "/v1/groups/g/parameters", "PUT", {"cycle": 1.5})
    world.wait("parameters", 10, lambda: group_of(world, "b")["parameters"]["cycle"] == 1.5)
    ask(place_of(world, "a"), "/v1/groups/g/enabled", "PUT", False)
    disabled_at = now()
    world.await_event("tag", 10, after=disabled_at, node=nodes[1])
    check(group_of(world, "a")["role"] == "disabled", "it says so")
    ask(place_of(world, "a"), "/v1/groups/g/enabled", "PUT", True)
    world.await_event("tag", 10, after=now(), node=nodes[0])


@case(seconds=2)
def api_strangers(world: World) -> None:
    """At a port a page of another site is refused, and a change without the token."""
    port, token = free_port(), world.dir / "token"
    token.write_text("open sesame\n")
    world.node("a", "--listen", f"127.0.0.1:{port}", "--token-file", str(token), "--allow-host",
               "agent.example")
    path = "/v1/groups/g/value"

    def answers() -> bool:
        try:
            return ask(port, "/live")[0] == 200
        except OSError:
            return False

    world.wait("answer", 5, answers)
    check(ask(port, "/v1/groups", headers={"Host": "evil.example"})[0] == 403, "another host")
    check(ask(port, "/v1/groups", headers={"Host": "agent.example:80"})[0] == 200, "its own name")
    check(ask(port, path, "PUT", 1)[0] == 401, "no token")
    wrong = {"Authorization": "Bearer open"}
    check(ask(port, path, "PUT", 1, wrong)[0] == 401, "another token")
    right = {"Authorization": "Bearer open sesame"}
    check(ask(port, path, "PUT", 1, right)[0] == 200, "the token")
    check(ask(port, path, "PUT", 1, {**right, "Host": "evil.example"})[0] == 403, "both")


@case(seconds=3, long_lease=True)
def api_metrics(world: World) -> None:
    """What Prometheus reads is in its format; promtool says so where it is there."""
    listening(world, "a")
    world.await_turns(2)

    def leader_metrics() -> str:
        """A stalled node is without the turn for a while, also when it is alone."""
        status, text = ask(place_of(world, "a"), "/metrics")
        check(status == 200, f"status {status}")
        return text if 'actord_leader{group="g"} 1' in text else ""

    text = world.wait("turn in the metrics", world.timing.rescue_max, leader_metrics)
    sample = re.compile(r'actord_[a-z_]+(\{[a-z]+="[^"]*"(,[a-z]+="[^"]*")*\})? [-+.e0-9]+')
    for line in text.splitlines():
        check(line.startswith("# ") or sample.fullmatch(line), f"no sample: {line}")
    check(re.search(r"# HELP actord_collisions_total .*had begun.*detag", text), "the help promises all collisions")
    promtool = shutil.which("promtool")
    if promtool is not None:
        done = subprocess.run([promtool, "check", "metrics"], input=text, text=True,
                              capture_output=True, timeout=deadline(10), check=False)
        check(done.returncode == 0, done.stdout + done.stderr)
        world.note("promtool agrees")


HAPROXY = """
defaults
    mode http
    retries 0
    timeout connect 1s
    timeout client 5s
    timeout server 5s
frontend all
    bind 127.0.0.1:{port}
    default_backend leader
backend leader
    option httpchk GET /steady?group=g
    default-server inter 200ms fall 1 rise 1
{servers}
"""


@case(seconds=15)
def api_haproxy(world: World) -> None:
    """HAProxy sends all requests to the steady leader, and within 3 s to the next one."""
    program = shutil.which("haproxy", path="/usr/sbin:/usr/bin")
    if program is None:
        raise Skip("haproxy is not installed")
    world.timing = NAMED
    ports = {name: free_port() for name in "abc"}
    nodes = {name: world.node(name, "--listen", f"127.0.0.1:{port}")
             for name, port in ports.items()}
    port, config = free_port(), world.dir / "haproxy.cfg"
    config.write_text(HAPROXY.format(port=port, servers="\n".join(
        f"    server {name} 127.0.0.1:{at} check" for name, at in ports.items())))
    proxy = subprocess.Popen([program, "-db", "-f", str(config)], stdout=subprocess.DEVNULL,
                             stderr=subprocess.DEVNULL)
    world.stack.callback(proxy.wait)
    world.stack.callback(proxy.kill)

    def served_by() -> str:
        try:
            status, answer = ask(port, "/v1/groups")
            return answer["node"] if status == 200 else ""
        except (OSError, http.client.HTTPException):
            return ""

    def served_by_leader() -> str:
        name = served_by()
        return name if name and ask(ports[name], "/steady?group=g")[0] == 200 else ""

    world.wait("steady leader", 20, lambda: world.events("steady"))
    world.wait("leader alone in the rotation", 5,
               lambda: all(served_by_leader() for _ in range(2 * len(ports))))
    first = world.wait("answer of the leader", 5, served_by_leader)
    nodes[first].kill()
    killed_at = now()
    world.wait("next leader in the rotation", 3, lambda: served_by_leader() not in ("", first))
    steady = world.await_event("steady", 1, after=killed_at)
    world.note(f"switched after {now() - killed_at:.2f} s, {steady.node.name} led after "
               f"{steady.mono - killed_at:.2f} s")
