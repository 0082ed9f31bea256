# SPDX-License-Identifier: MIT
"""A reload is all or nothing, and keeps what it need not change (actord(8), RELOAD)."""

import concurrent.futures
import signal
import socket

import api
from cases import case
from clock import check, now
from ctl import ACTORCTL, await_socket
from http_servers import Server
from processes import free_port
from reloading import Agent, quoted, shell
from service_group import Service
from world import World

REJOIN, RESTART = {"prefer": "5"}, {"keepalive": "9"}


def strict(world: World, store: str = "a.db") -> dict[str, str]:
    return {"strict": quoted(world.dir / store), "strict-expect": "1", "election": "2"}


@case(seconds=4)
def reload_reports(world: World) -> None:
    """actorctl prints each result, and an error with its file and line."""
    agent = Agent(world, {})
    with socket.create_server(("127.0.0.1", 0)) as other:
        place = f"127.0.0.1:{other.getsockname()[1]}"
        for name, value, words in (("cycle", "ten", "must be a number"), ("bloc", quoted(place), "in use")):
            line = agent.write({name: value})[name]
            done = agent.ctl("reload")
            check(done.returncode == 1 and f"{agent.file}:{line}: {name}" in done.stderr, f"{done}")
            check(words in done.stderr and "the old settings stay" in done.stderr and not done.stdout, f"{done}")
    for changes, words in (({}, "are in force"), (REJOIN, "group g was left"), (RESTART, "because keepalive has")):
        agent.write(changes)
        done = agent.ctl("reload")
        check(done.returncode == 0 and words in done.stdout and not done.stderr, f"{done}")


@case(seconds=8)
def reload_keeps_lock_and_service(world: World) -> None:
    """Changed hooks, checks and values interrupt neither a runner nor a lock, also under many SIGHUPs."""
    agent = Agent(world, strict(world))
    since, epoch = agent.await_lead(), agent.group()["epoch"]
    service = Service(world)
    service.run(agent.node)
    service.await_history("start a")
    lock = api.Reader(agent.socket, world.changed, "/v1/groups/g/lock?name=l&ttl=60")
    world.stack.callback(lock.close)
    world.await_event("lock", 5)
    for number in range(40):
        changes = {"on": shell(f": {number}", "event = unsteady"), "health": shell(f": {number}"), "value": f"{number}"}
        agent.write(changes)
        agent.node.send(signal.SIGHUP)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        statuses = list(pool.map(lambda _: agent.ctl("reload").returncode, range(4)))
    check(statuses == [0] * 4, f"{statuses}")
    agent.await_group("last value", lambda group: group["value"] == 39)
    agent.check_leads(since, epoch)
    check(service.history() == ["start a"] and not world.events("unlock"), f"{service.history()}")
    agent.stop()


@case(seconds=5)
def reload_hooks(world: World) -> None:
    """A running hook ends undisturbed before the new ones run, and a webhook keeps its undelivered events."""
    log, gate = world.dir / "log", world.dir / "gate"
    log.touch()
    server = Server(world.changed)
    world.stack.callback(server.close)
    server.status = 503
    webhook = f"on {{ event = setup http = {quoted(server.url)} }}"

    def hooks(command: str) -> dict[str, str]:
        return {"on": f"{shell(command, 'event = steady timeout = 100')} {webhook}"}

    agent = Agent(world, hooks(f"echo begin >>{log}; until [ -e {gate} ]; do sleep 0.05; done; echo end >>{log}"))
    world.wait("first hook", 10, lambda: log.read_text() and server.told)
    for word in ("second", "third"):
        agent.reload(hooks(f"echo {word} >>{log}"))
    reloaded = now()
    server.status = 200
    gate.touch()
    world.wait("new hook", 5, lambda: "third" in log.read_text())
    check(log.read_text().split() == ["begin", "end", "third"], log.read_text())
    world.wait("delivery", 10, lambda: [at for at, event in server.told if at > reloaded and event["event"] == "setup"])
    agent.stop()


@case(seconds=6)
def reload_checks(world: World) -> None:
    """A new check that fails ends the role. A reload does not forget its verdict, but its removal does."""
    agent = Agent(world, {})
    agent.await_lead()
    failing = shell("exit 1", "interval = 1000")
    agent.reload({"health": failing})
    world.await_event("unsteady", 5)
    for checks in (failing, f"{failing} check {shell('true')}", shell("sleep 20", "timeout = 100")):
        agent.reload({"health": checks})
        check(not agent.group()["enabled"], f"enabled with {checks}")
    agent.reload({})
    agent.await_lead()
    agent.stop()


@case(seconds=4)
def reload_keeps_disable(world: World) -> None:
    """disable, disable --drain and enable survive each kind of reload. A change of the setting overrides them."""
    agent = Agent(world, {"disabled": "true"})
    for command, is_enabled in ((["enable"], True), (["disable"], False), (["disable", "--drain"], False)):
        check(agent.ctl(*command).returncode == 0, f"{command} is refused")
        is_drained = "--drain" in command
        for changes, result, left in (
            ({"log": "info"}, "applied", []),
            (REJOIN, "applied", [] if is_drained else ["g"]),
            (RESTART, "restarting", []),
            ({}, "restarting", []),
        ):
            agent.reload(changes, result, left)
            check(agent.group()["enabled"] == is_enabled, f"{command} is undone by {changes}")
            check(agent.ctl("value", "1").returncode == is_drained, f"{command}, then {changes}")
    check(agent.ctl("disable").returncode == 0, "refused")
    agent.reload({"disabled": "false"})
    agent.await_lead()


@case(seconds=4)
def restart_keeps_disable(world: World) -> None:
    """With a state directory, a node stays disabled or drained when its agent is killed and started again."""
    prefix = ("env", f"STATE_DIRECTORY={world.dir}")
    agent = Agent(world, {}, prefix=prefix)
    for command in (["disable"], ["disable", "--drain"], ["enable"]):
        check(agent.ctl(*command).returncode == 0, f"{command} is refused")
        agent.node.kill()
        agent.node.wait(5)
        agent = Agent(world, {}, prefix=prefix)
        check(agent.group()["enabled"] == (command == ["enable"]), f"{command} is forgotten")
        check(agent.ctl("value", "1").returncode == ("--drain" in command), f"after {command}")


@case(seconds=3)
def reload_listeners(world: World) -> None:
    """A refused reload closes what it has opened. The result arrives over a socket that the reload closes. A port
    can pass from one listener to another."""
    agent = Agent(world, {}, prefix=("env", f"XDG_RUNTIME_DIR={world.dir}"))
    port, first, second = free_port(), agent.socket, world.dir / "second.sock"
    agent.reload({"listen": quoted(second, world.dir / "missing" / "a.sock")}, "refused")
    agent.reload({"listen": quoted(first, f"127.0.0.1:{port}")})
    check(not second.exists(), "the refused socket is still there")
    agent.reload({"bloc": quoted(f"127.0.0.1:{port}")}, "restarting")
    check(api.ask(port, "/healthz")[0] != 404, "bloc does not have the port")
    agent.reload({"listen": quoted(first, f"127.0.0.1:{port}")}, "restarting")
    agent.reload({"listen": quoted(first, f"localhost:{port}")}, "restarting")
    standard = world.dir / "actord" / "a.sock"
    for listen, path in (("", standard), (quoted(standard), standard), ("", standard), (quoted(second), second)):
        before = agent.node.socket
        agent.reload({"listen": listen})
        await_socket(world, path)
        agent.node.socket = path
        if before != path:
            world.wait(f"removal of {before}", 5, lambda old=before: not old.exists())


@case(seconds=10)
def reload_keeps_bloc(world: World) -> None:
    """A client of bloc keeps its connection during a rejoin, and gets an index again."""
    port = free_port()
    agent = Agent(world, {"bloc": quoted(f"127.0.0.1:{port}"), "bloc-timeout": "1"})
    connection = api.connect(port)
    world.stack.callback(connection.close)

    def has_index() -> bool:
        connection.request("GET", "/index", headers={"Bloc-Session-ID": "s"})
        return b"SETTLED" in connection.getresponse().read()

    world.wait("index", 10, has_index)
    agent.reload({"gap": "0.2"}, left=["g"])
    check(not has_index(), "the index has outlived the membership")
    world.wait("new index", 10, has_index)
    agent.stop()


@case(seconds=5)
def reload_tags(world: World) -> None:
    """Another member learns of changed and removed tags, and the role stays."""
    world.start_broker()
    # An announcement with neither an address nor a tag changes no entry, and the test's network may have no address.
    agent = Agent(world, {"tag": quoted("site=north"), "address": '"192.0.2.1"'})
    since, epoch = agent.await_lead(), agent.group()["epoch"]
    other = Agent(world, {"disabled": "true"}, "b")

    def await_tags(tags: dict[str, str]) -> None:
        def has_them() -> bool:
            peers = api.ask(other.socket, "/v1/groups/g/peers")[1]["peers"]
            return any(peer["name"] == "a" and peer["tags"] == tags for peer in peers)

        world.wait(f"tags {tags}", 10, has_them)

    await_tags({"site": "north"})
    for setting, tags in ((quoted("site=south", "rack=2"), {"site": "south", "rack": "2"}), ("", {})):
        agent.reload({"tag": setting})
        await_tags(tags)
    agent.check_leads(since, epoch)


@case(seconds=3)
def reload_keys(world: World) -> None:
    """A broken file of keys refuses the whole reload."""
    keys = world.dir / "keys"
    keys.touch(0o600)
    keys.write_text("ab" * 32 + "\n")
    agent = Agent(world, {"key-file": quoted(keys)})
    keys.write_text("no key\n")
    report = agent.reload({"value": "7"}, "refused")
    check(str(keys) in report["errors"][0] and agent.group()["value"] == 0, f"{report}")


@case(seconds=8)
def reload_rolls_back(world: World) -> None:
    """A store that another agent has locked shows only at the join, and the old settings return. The other agent has
    kept that lock through a refused reload of its own."""
    other = Agent(world.inner(), strict(world, "b.db"), "b")
    other.await_lead()
    other.reload({**REJOIN, "health": f"{{ exec = {{{quoted(world.dir / 'missing')}}} }}"}, "refused")
    agent = Agent(world, {})
    check(agent.ctl("disable").returncode == 0, "refused")
    report = agent.reload({**strict(world, "b.db"), "value": "7"}, "refused", ["g"])
    group = agent.group()
    check("locked" in report["errors"][0] and group["value"] == 0 and not group["enabled"], f"{report} {group}")
    agent.reload({})
    agent.stop()


@case(seconds=5)
def reload_during_restart(world: World) -> None:
    """A file that breaks while a restart waits for the service does not end the agent, and its SIGHUP is not lost."""
    gate = world.dir / "gate"
    stop = shell(f'[ "$ACTOR_REASON" != stop ] || until [ -e {gate} ]; do sleep 0.05; done', "event = unsteady")
    agent = Agent(world, {"on": stop})
    agent.await_lead()
    agent.write({"uuid": "new"})
    check(agent.ctl("reload").returncode == 0, "refused")
    world.await_event("unsteady", 5)
    agent.write({"cycle": "ten"})
    agent.node.send(signal.SIGHUP)
    gate.touch()
    world.await_word(agent.node, "the old ones stay in force")
    check(api.ask(agent.socket, "/v1/groups/g/peers")[1]["peers"][0]["uuid"] == "new", "the accepted settings are lost")


@case(seconds=2)
def reload_reaches_serve_in_a_quiet_group(world: World) -> None:
    """The agent sends its question at once, although no event wakes its HTTP server."""
    agent = Agent(world, {"profile": "minimal", "cycle": "3000", "gap": "600", "lease": ""})
    world.spawn("serve", [str(ACTORCTL), "serve", "--config", str(agent.file)])

    def has_answered() -> bool:
        done = agent.ctl("reload", "--dry-run", "--timeout", "4")
        check(done.returncode == 0, f"{done}")
        return "serve would restart nothing" in done.stdout

    for _ in range(3):
        world.wait("an answer of serve", 10, has_answered)
