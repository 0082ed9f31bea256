# SPDX-License-Identifier: MIT
"""Each setting of the option table is reloaded on a leading agent, with a broken and a changed value.

The names come from `actord --help`, and the expected cost from the section RELOAD of actord(8)."""

import dataclasses
import pathlib
import re
import select
import socket
from collections.abc import Callable
from typing import Any

import api
from case_tls import Authority
from cases import case
from clock import Failure, check
from http_servers import Server
from processes import free_port
from reloading import Agent, Settings, quoted, shell
from world import World, side_by_side

MANUAL = pathlib.Path(__file__).resolve().parents[2] / "doc" / "man" / "actord.8.in"
IN_PLACE, REJOIN, RESTART = "In place", "Rejoin", "Restart"
NOT_IN_FILES = {"grace", "restart", "config", "check", "print-services", "version", "help", "usage"}
BATCHES = 12

Effect = Callable[[Agent], Any]


@dataclasses.dataclass
class Row:
    """Every row shows that the running agent has the changed value: the same file once more changes nothing.
    `effect` also observes the new behaviour, where a single agent can show it."""

    changed: str
    broken: str
    effect: Effect = lambda _: True
    base: Settings = dataclasses.field(default_factory=dict)
    leads: bool = True  # with the changed value
    cost: str = ""  # where the manual makes it depend on the value


def shows(*path: str, value: Any) -> Effect:
    def effect(agent: Agent) -> bool:
        found: Any = agent.group()
        for key in path:
            found = (found or {}).get(key)
        return bool(found == value)

    return effect


def announces(key: str, value: Any) -> Effect:
    return lambda agent: api.ask(agent.socket, "/v1/groups/g/peers")[1]["peers"][0].get(key) == value


def emits(kind: str) -> Effect:
    return lambda agent: agent.world.events(kind)


def accepts(port: int) -> Effect:
    def effect(_: Agent) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    return effect


def file_with(world: World, name: str, text: str) -> str:
    path = world.dir / name
    path.write_text(text + "\n")
    path.chmod(0o600)
    return quoted(path)


def listening(world: World) -> socket.socket:
    return world.stack.enter_context(socket.create_server(("127.0.0.1", 0)))


def taken(world: World) -> str:
    return quoted(f"127.0.0.1:{listening(world).getsockname()[1]}")


def missing(world: World) -> str:
    return quoted(world.dir / "missing" / "file")


def parameter(key: str, value: Any, broken: str) -> Callable[[World], Row]:
    return lambda _: Row(str(value), broken, shows("parameters", key, value=value))


def plain(changed: str, broken: str, **more: Any) -> Callable[[World], Row]:
    return lambda _: Row(changed, broken, **more)


def strict(world: World, row: Row) -> Row:
    row.base = {"strict": quoted(world.dir / "a.db"), "strict-expect": "1", "election": "2"}
    return row


def strict_plain(changed: str, broken: str, **more: Any) -> Callable[[World], Row]:
    return lambda world: strict(world, Row(changed, broken, **more))


def port_row(world: World) -> Row:
    port = free_port()
    return Row(quoted(f"127.0.0.1:{port}"), taken(world), accepts(port))


def client_row(scheme: str) -> Callable[[World], Row]:
    def make(world: World) -> Row:
        server = listening(world)
        url = f"{scheme}://127.0.0.1:{server.getsockname()[1]}"
        return Row(quoted(url), quoted("gopher://127.0.0.1"), lambda _: select.select([server], [], [], 0)[0])

    return make


def written_row(world: World) -> Row:
    return Row(quoted(world.dir / "out"), missing(world), lambda _: (world.dir / "out").exists())


def login_row(changed: str, logged: str) -> Callable[[World], Row]:
    def make(world: World) -> Row:
        broker = world.start_broker()
        return Row(changed, "x" * 200, lambda _: logged in broker.log.read_text())

    return make


def topic_row(changed: str, broken: str, pattern: str, **base: str) -> Callable[[World], Row]:
    def make(world: World) -> Row:
        world.start_broker()
        tap = world.tap(pattern)
        return Row(changed, broken, lambda _: tap.heard, base)

    return make


def tls_row(world: World) -> Row:
    return Row(quoted(Authority(world.dir, "ca").certificate), missing(world))


def secret_row(world: World) -> Row:
    return Row(file_with(world, "secret", "ab" * 32), missing(world))


def transport_row(world: World) -> Row:
    url = f"local:{world.dir}/other"
    broken = quoted("udp://127.0.0.1:7777?ttl=many")
    return Row(quoted(url), broken, lambda agent: api.ask(agent.socket, "/v1/groups")[1]["link"]["url"] == url)


def link_row(world: World) -> Row:
    url = f"local:{world.dir}/other"
    return Row(quoted(url), quoted("udp://239.1.2.3?ttl=many"),
               lambda agent: api.ask(agent.socket, "/v1/groups")[1]["links"][-1]["url"] == url,
               {"key-file": secret_row(world).changed})


def listen_row(world: World) -> Row:
    port, path = free_port(), world.dir / "a.sock"
    return Row(quoted(path, f"127.0.0.1:{port}"), f"{{{quoted(path)}, {taken(world)}}}", accepts(port))


def guard_row(world: World, changed: str, broken: str, method: str, headers: dict[str, str]) -> Row:
    port = free_port()
    path, body = ("/live", None) if method == "GET" else ("/v1/groups/g/value", 0)
    base = {"listen": quoted(world.dir / "a.sock", f"127.0.0.1:{port}")}
    return Row(changed, broken, lambda _: api.ask(port, path, method, body, headers)[0] == 200, base)


def notify_row(world: World) -> Row:
    server = Server(world.changed)
    world.stack.callback(server.close)
    return Row(quoted(server.url), quoted("gopher://127.0.0.1"), lambda _: server.told, {"address": "127.0.0.1"})


def task_row(more: str) -> Callable[[World], Row]:
    def make(world: World) -> Row:
        mark = world.dir / "ran"
        return Row(shell(f"touch {mark}", more), f"{{ exec = {{{missing(world)}}} {more} }}", lambda _: mark.exists())

    return make


def log_row(world: World) -> Row:
    def effect(agent: Agent) -> bool:
        if len(world.nodes) == 1:
            Agent(world, {"disabled": "true"}, "b")
        return agent.node.said("member b joined")

    return Row("notice", "loud", effect, {"log": "error"})


def bloc_row(changed: str) -> Callable[[World], Row]:
    return lambda _: Row(changed, "0", base={"bloc": quoted(f"127.0.0.1:{free_port()}")})


ROWS: dict[str, Callable[[World], Row]] = {
    "name": plain("b", quoted("a/b"), effect=shows("node", value="b"), base={"events": "false"}),
    "group": plain("h", quoted("a/b"), effect=lambda agent: agent.group("h"), cost=IN_PLACE),
    "transport": transport_row,
    "link": link_row,
    "user": login_row("someone", "someone"),
    "password-file": secret_row,
    "ca": tls_row,
    "cert": tls_row,
    "key": tls_row,
    "prefix": topic_row("other", quoted("a#"), "other/#"),
    "profile": plain("metered", "fast", cost=RESTART),  # it sets keepalive
    "cycle": parameter("cycle", 1.5, "0.2"),
    "gap": parameter("gap", 0.2, "1"),
    "lease": plain("2.2", "100"),
    "nodes": parameter("nodes", 3, "0"),
    "splits": parameter("splits", 2, "0"),
    "hosts": parameter("n_hosts", 20, "0"),
    "force-in": parameter("force_in", True, "perhaps"),
    "params-version": parameter("version", 3, "-1"),
    "locked": plain("true", "perhaps"),
    "settle": plain("3", "0.1"),
    "drain": plain("1", "-1"),
    "ask-after": plain("20", "-1"),
    "prefer": plain("5", "101"),
    "disabled": plain("true", "perhaps", effect=shows("enabled", value=False), leads=False),
    "never": plain("true", "perhaps", leads=False),
    "preempt": plain("true", "perhaps"),
    "preempt-delay": plain("5", "-1"),
    "away": plain("5", "-1"),
    "shards": plain("4", "0"),
    "value": plain("9", quoted("{"), effect=shows("value", value=9)),
    "strict": lambda world: Row(
        quoted(world.dir / "a.db"), missing(world), emits("strict-ready"), {"strict-expect": "1", "election": "2"}
    ),
    "strict-expect": strict_plain("3", "8"),
    "strict-key": lambda world: strict(world, secret_row(world)),
    "election": strict_plain("2.5", "0"),
    "strict-listen": lambda world: strict(world, port_row(world)),
    "strict-address": lambda world: strict(world, Row(quoted(f"127.0.0.1:{free_port()}"), "x" * 400)),
    "strict-renamed-from": strict_plain(quoted("former"), "x" * 400),
    "strict-voters": strict_plain("5", "2"),
    "strict-observes": strict_plain("true", "perhaps", leads=False),
    "strict-replace": strict_plain("60", "-1"),
    "strict-memory": strict_plain("8", "0"),
    "strict-changes": strict_plain(
        "true", "perhaps", effect=lambda agent: agent.ctl("call", "counter/c", "add", "1") and emits("change")(agent)
    ),
    "report-every": plain("0", "60"),  # only a station takes another value
    "keepalive": plain("9", "0"),
    "key-file": lambda world: Row(secret_row(world).changed, file_with(world, "broken", "no key")),
    "client-id": login_row("chosen", "as chosen"),
    "hold": plain("true", "perhaps"),
    "takeover": plain("slot", "sometimes"),
    "voters": plain("a", quoted("a", "a"), effect=shows("voting", "redundancy", value="reduced")),
    "witness": plain(quoted("mqtt://127.0.0.1:1"), quoted("udp://127.0.0.1")),
    "tag": plain(quoted("site=north"), "north", effect=announces("tags", {"site": "north"})),
    "address": plain("127.0.0.9", "127.0.0.999", effect=announces("ip", "127.0.0.9")),
    "uuid": plain("other", "x" * 65, effect=announces("uuid", "other")),
    "peers": written_row,
    "hosts-file": written_row,
    "forget": plain("60", "0"),
    "redis": client_row("redis"),
    "redis-password-file": secret_row,
    "redis-interval": plain("1", "0"),
    "notify": notify_row,
    "sync": plain("60", "0"),
    "sync-listen": port_row,
    "listen": listen_row,
    "allow-host": lambda world: guard_row(world, "web", quoted(*range(17)), "GET", {"Host": "web"}),
    "token-file": lambda world: guard_row(
        world, file_with(world, "token", "word"), missing(world), "PUT", {"Authorization": "Bearer word"}
    ),
    "read-token-file": lambda world: guard_row(
        world, file_with(world, "token", "word"), missing(world), "GET", {"Authorization": "Bearer word", "Host": "web"}
    ),
    "status-listen": port_row,
    "on": task_row("event = steady"),
    "health": task_row(""),
    "bloc": port_row,
    "bloc-timeout": bloc_row("2"),
    "bloc-settle": bloc_row("20"),
    "events": plain("true", "perhaps", effect=emits("steady"), base={"events": "false"}),
    "raw": plain("true", "perhaps"),
    "topics": topic_row("all", "some", "actor/g/event/a", topics="none"),
    "events-to": client_row("mqtt"),
    "homeassistant": topic_row("true", "perhaps", "homeassistant/#"),
    "homeassistant-names": topic_row("true", "perhaps", "homeassistant/sensor/actor_g/missing/config"),
    "summary": topic_row("true", "perhaps", "actor/g/summary"),
    "log": log_row,
    "alert-wait": plain("20", "-1"),
    "alert-interval": plain("20", "-1"),
    "alert-repeat": plain("20", "-1"),
    "leave-after": plain("20", "-1"),
    "states": topic_row("true", "perhaps", "actor/g/state/a"),
    "stations": topic_row("true", "perhaps", "actor/g/register"),
    "expected": plain('{ "pump1", "pump2" }', '{ "pump/1" }'),
    "stations-max": plain("500", "many"),
    "watch": topic_row('{ topic = "tele/+/LWT" }', '{ topic = "tele/LWT" }', "actor/g/register"),
}


def documented_costs() -> dict[str, str]:
    section = MANUAL.read_text().split(".SH RELOAD\n")[1].split("\n.SH ")[0].replace("\\-", "-")
    costs: dict[str, str] = {}
    for cost, names in re.findall(r"\.TP\n\.B \"?([A-Za-z ]+)\"?\n([^.]+)\.\n", section):
        for name in re.findall(r"[a-z-]+", names):
            check(name not in costs, f"the manual lists {name} twice")
            costs[name] = cost
    for key, option in (("node", "name"), ("check", "health")):
        costs[option] = costs.pop(key)
    return costs


def reload_setting(world: World, name: str) -> None:
    row = ROWS[name](world)
    cost = row.cost or documented_costs()[name]
    agent = Agent(world, row.base)
    since, epoch = agent.await_lead(), agent.group()["epoch"]

    # The valid change beside the broken value must not be applied either.
    agent.reload({"value": "7", name: row.broken}, "refused")
    agent.check_leads(since, epoch)
    check(agent.group()["value"] == 0, "a part of the refused file was applied")
    agent.reload({})

    changes = {name: row.changed}
    agent.reload(changes, "restarting" if cost == RESTART else "applied", ["g"] if cost == REJOIN else [])
    agent.reload(changes)
    if row.leads and cost != IN_PLACE:
        agent.await_lead()
        check(agent.group()["epoch"] != epoch, "the manual says that the role ends")
    world.wait("effect", 10, lambda: row.effect(agent))
    if row.leads and cost == IN_PLACE:
        agent.check_leads(since, epoch)
    agent.stop()


@case(seconds=1)
def reload_table_is_complete(world: World) -> None:
    """Each setting of the option table has a row here and a cost in the manual."""
    names = set(re.findall(r"^  (?:-\w, | {4})--([a-z-]+)", world.run("--help").stdout, re.MULTILINE))
    for what, listed in (("the rows", set(ROWS)), ("the manual", set(documented_costs()))):
        difference = (names - NOT_IN_FILES) ^ listed
        check(not difference, f"{what} and the option table differ in {sorted(difference)}")


def add_batch(number: int) -> None:
    def batch(world: World) -> None:
        names = list(ROWS)[number::BATCHES]

        def one(inner: World) -> None:
            name = names.pop()
            try:
                reload_setting(inner, name)
            except Failure as error:
                raise type(error)(f"{name}: {error}") from error

        side_by_side(world, len(names), one)

    batch.__name__ = f"reload_table_{number + 1}"
    batch.__doc__ = f"A broken value changes nothing, and a changed one costs what the manual says: part {number + 1}."
    case(seconds=8)(batch)


for batch_number in range(BATCHES):
    add_batch(batch_number)
