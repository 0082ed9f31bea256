# SPDX-License-Identifier: MIT
"""Hooks on events: programs in order, none lost, none for ever; receivers over HTTP, each by itself."""
import json
import pathlib
import signal

from cases import case
from clock import ALLOWANCE, check, check_duration, deadline, now
from ctl import ctl, start_agent
from http_servers import Mute, Server
from processes import ACTORD, Event, Node
from webhook_server import Webhook
from world import Timing, World

ROLES = ("tag", "untag", "steady", "unsteady")
# Appends what it is told, whole lines at once.
KEEP = 'printf "%s\\n" "$(cat)" >>{}'


def told(path: pathlib.Path) -> list[dict]:
    """What was told to programs that keep it."""
    if not path.exists():
        return []
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]]  # the last may be incomplete


def news(events: list[dict]) -> list[tuple]:
    """Without what is told again."""
    return [(event["event"], event["mono"]) for event in events if event.get("reason") != "reassert"]


def printed(node: Node) -> list[tuple]:
    """The same of what the node has printed; a steady leader is told once that it is."""
    changes: list[Event] = []
    is_steady = False
    for event in node.events:
        if event.kind in ROLES and not (event.kind == "steady" and is_steady):
            changes.append(event)
            is_steady = event.kind == "steady" or (is_steady and event.kind != "unsteady")
    return [(event.kind, event.mono) for event in changes]


@case(seconds=12, timing=Timing(2.0, 0.5))
def hooks_in_order(world: World) -> None:
    """Each role change is told to a slow program, in order, also the last ones, when the agent ends. At its
    start it is told what this node is."""
    path = world.dir / "told"
    slow = f"sleep 0.05; {KEEP.format(path)}"
    nodes = world.group("ab")
    hooked = world.node("c", "--value", "30", "--on", f"{','.join(ROLES)}={slow}")
    world.await_all_tagged([*nodes, hooked])
    world.await_turns(6, after=now())
    # An agent that ends leaves out what is outdated: nothing may wait then.
    world.wait("tag that is told, with all before it", 10, lambda: news(told(path)) == printed(hooked) and
               printed(hooked)[-1][0] in ("tag", "steady"))
    at = hooked.terminate()
    check(hooked.wait(2) == 0, "it ended badly")
    took = now() - at
    check_duration(took, 2 + ALLOWANCE, f"it took {took:.3f} s to end")
    world.check_unless_stalled(not hooked.said("timed out and was terminated"),
                               "a hook was too slow for the end of its agent")
    events = told(path)
    check([event["event"] for event in events[:2]] == ["untag", "unsteady"], f"the start: {events[:2]}")
    check(all(event["reason"] == "reassert" for event in events[:2]), f"the start: {events[:2]}")
    check(news(events) == printed(hooked), f"told {news(events)}; printed {printed(hooked)}")
    check(events[-1]["event"] in ("untag", "unsteady"), f"the end: {events[-1]}")


@case(seconds=8, long_lease=True)
def hooks_that_hang(world: World) -> None:
    """One that hangs is ended with what it has started, and reported; the next one runs, and turns go on."""
    path = world.dir / "told"
    hang = {"event": "tag", "exec": ["sh", "-c", "trap '' TERM; sleep 1000 & wait; sleep 1000"], "timeout": 0.3}
    node = world.node("a", "--on", json.dumps(hang), "--on", f"tag={KEEP.format(path)}",
                      "--on", "tag=exit 3", "--on", '{"event": "tag", "exec": ["/no/such"]}')
    first = world.await_event("tag", world.timing.rescue_max)
    world.wait("report of the hook that hangs", 5, lambda: node.said("hook on tag: sh: timed out and was terminated"))
    world.wait("next hook", 5, lambda: told(path))
    world.wait("report of a status", 5, lambda: node.said("hook on tag: exit 3: exited with status 3"))
    world.wait("report of a missing one", 5, lambda: node.said("/no/such: cannot be run: No such file"))
    check(told(path)[0]["mono"] == first.mono, f"told {told(path)}")
    world.await_turns(2, after=first.mono)
    world.check_undisturbed([node], first.mono, now())


@case(seconds=8, long_lease=True)
def hooks_at_the_end(world: World) -> None:
    """An agent that ends while a hook hangs ends in time, and has told what became of its roles. One that is
    killed takes the program with it."""
    path, pid = world.dir / "told", world.dir / "pid"
    hang = f"echo $$ >{pid}; exec sleep 1000"
    options = ("--on", f"tag={hang}", "--on", f"untag={KEEP.format(path)}")
    for end in (signal.SIGTERM, signal.SIGKILL):
        node = world.node("a", *options)
        world.wait("hook", world.timing.rescue_max, lambda: pid.exists() and pid.read_text())
        process = pathlib.Path("/proc") / pid.read_text().strip()
        at = node.terminate(end)
        node.wait(2)
        took = now() - at
        check_duration(took, 2 + ALLOWANCE, f"it took {took:.3f} s to end")
        world.wait("end of the hook", 2, lambda place=process: not place.exists())
        if end == signal.SIGTERM:
            world.check_unless_stalled(told(path)[-1]["reason"] == "stop", f"told {told(path)}")
        pid.unlink()


@case(seconds=10, long_lease=True)
def hooks_and_new_settings(world: World) -> None:
    """When a group is taken out of the settings its last hook still runs to its end; one that stays is told again
    what this node is in it."""
    file, paths = world.dir / "a.conf", {group: world.dir / group for group in ("kept", "gone")}

    def section(group: str) -> str:
        command = json.dumps(f"sleep 0.3; {KEEP.format(paths[group])}".replace("%s\\n", "%s\\012"))
        return (f"group {group} {{ cycle = 1 gap = 0.15\n"
                f"    on {{ event = \"tag,untag\" exec = {{\"/bin/sh\", \"-c\", {command}}} }}\n}}\n")

    file.write_text(section("kept") + section("gone"))
    node = world.spawn("a", [str(ACTORD), "-n", "a", "-t", world.url, "--events", "-c", str(file)])
    for path in paths.values():
        world.wait("tag", 10, lambda place=path: [one for one in told(place) if one["event"] == "tag"])
    file.write_text(section("kept"))
    at = now()
    node.process.send_signal(signal.SIGHUP)
    last = world.wait("last word", 5, lambda: [one for one in told(paths["gone"]) if one["mono"] > at])[0]
    again = world.wait("word again", 5, lambda: [one for one in told(paths["kept"]) if one["mono"] > at])[0]
    world.check_unless_stalled((last["event"], last["reason"]) == ("untag", "stop"), f"told {last}")
    world.check_unless_stalled((again["event"], again["reason"]) == ("tag", "reassert"), f"told {again}")


@case(seconds=12, long_lease=True)
def hooks_after_a_heal(world: World) -> None:
    """When the link is back programs are told again what this node is."""
    broker, path = world.start_broker(), world.dir / "told"
    node = world.node("a", "--on", f"link-up,untag,tag={KEEP.format(path)}")
    world.wait("tag", world.timing.rescue_max, lambda: [one for one in told(path) if one["event"] == "tag"])
    broker.kill()
    down = world.await_event("link-down", 5, node=node)
    # An untag that still waits for its hook would not be repeated.
    world.wait("untag", 5, lambda: told(path)[-1]["event"] == "untag")
    broker.start()
    up = world.await_event("link-up", 10, after=down.mono, node=node)
    again = world.wait("word of the turn after the heal", 5,
                       lambda: [one for one in told(path) if one["mono"] >= up.mono][1:])
    check((again[0]["event"], again[0]["reason"]) == ("untag", "reassert"), f"told {again}")


@case(seconds=8, long_lease=True)
def receivers_beside_mute_ones(world: World) -> None:
    """Ten that answer are told within a second, though ten that are mute come first; so they are when the agent
    ends, which takes 2 s at most."""
    mute, good = [Mute() for _ in range(10)], [Server(world.changed) for _ in range(10)]
    for one in (*mute, *good):
        world.stack.callback(one.close)
    options = [option for one in (*mute, *good) for option in ("--on", f"tag,untag={one.url}")]
    node = world.node("a", *options)

    def await_told(event: Event) -> None:
        def all_told() -> list[float]:
            times = [[at for at, told_one in one.told if told_one["mono"] == event.mono] for one in good]
            return [at[0] - event.mono for at in times] if all(times) else []

        took = max(world.wait("word at all that answer", 5, all_told))
        world.note(f"{event.kind} told after {took * 1000:.0f} ms")
        check_duration(took, 1 + ALLOWANCE, f"the last was told of {event.kind} after {took:.3f} s")

    await_told(world.await_event("tag", world.timing.rescue_max))
    at = node.terminate()
    await_told(world.await_event("untag", 2, after=at))
    node.wait(2)
    check_duration(now() - at, 2 + ALLOWANCE, f"it took {now() - at:.3f} s to end")


@case(seconds=10, long_lease=True)
def receivers_that_come_back(world: World) -> None:
    """One that could not take an event is told again, and then only of what is so now."""
    server = Server(world.changed)
    world.stack.callback(server.close)
    server.status = 503
    node = world.node("a", "--on", f"tag,untag={server.url}")
    world.await_event("tag", world.timing.rescue_max)
    world.wait("second try", 5, lambda: len(server.told) >= 2)
    world.node("b", "--value", "5")
    untag = world.await_event("untag", 3 * world.timing.turn_max, node=node)
    # This request may have been sent before the untag. The next one is sent after its response.
    since = world.wait("try after the untag", 10, lambda: [at for at, _ in server.told if at > untag.mono])[0]
    server.status = 200
    world.wait("word", deadline(5), lambda: [one for one in server.told if one[0] > since])
    latest = [event for event in node.events if event.kind in ("tag", "untag") and event.mono < since][-1]
    first = [event for at, event in server.told if at > since][0]
    check(first["mono"] >= latest.mono, f"told {first} after {latest.data}")
    check(node.said("responded with status 503") and not node.said("status 503.*status 503"), "it is not reported")


@case(seconds=10, long_lease=True)
def role_webhook_is_not_held_up(world: World) -> None:
    """A role's webhook ignores Retry-After, and skips an event after any refusal."""
    busy, strict = Webhook(world, status=503), Webhook(world, status=403)
    busy.retry_after = 3600
    world.node("a", "--on", f"steady={busy.url}", "--on", f"steady={strict.url}")
    world.wait("third attempt", 10, lambda: len(busy.refused) >= 3)
    busy.status = strict.status = 200
    world.wait("delivery", 10, lambda: busy.taken)
    check(len(strict.refused) == 1 and not strict.taken, f"refused {strict.refused}, and then took {strict.taken}")


@case(seconds=8, long_lease=True)
def url_as_program_keeps_its_secret(world: World) -> None:
    """A URL that stands in `exec` shows only its host: at the start, at an event, in a test and in `--check`."""
    file = world.dir / "hooks.conf"
    file.write_text('group g { on { event = { alert, join } exec = { "127.0.0.1:9/SECRET" } } }\n')
    agent = start_agent(world, "a", "-c", str(file))
    world.node("b", "--never")
    world.await_word(agent, "hook on join: 127.0.0.1:9: .*https:// is missing")

    for done in ctl(agent, "notify", "--test"), world.run("--check", "-c", str(file)):
        said = done.stdout + done.stderr
        check("https:// is missing" in said and "SECRET" not in said, said)
    check(not agent.said("SECRET"), agent.log)


@case(seconds=8, long_lease=True)
def url_without_scheme_keeps_its_secret(world: World) -> None:
    """The log names the mistake, and only the host. A program with such a name runs once it exists, and keeps its output."""
    options = ("--on", "alert,steady,join=127.0.0.1:9/SECRET", "--on", "alert,steady=hooks.d/note",
               "--health", "me:SECRET@127.0.0.1:9/up?key=SECRET&a=1")
    agent = start_agent(world, "a", *options, prefix=("env", "-C", str(world.dir)))
    world.node("b", "--never")
    for event in "steady", "join":
        world.await_word(agent, f"hook on {event}: 127.0.0.1:9: .*https:// is missing")

    (world.dir / "hooks.d").mkdir()
    (world.dir / "hooks.d/note").symlink_to("/bin/cat")
    done = ctl(agent, "notify", "--test")
    check(done.returncode == 1 and (done.stdout + done.stderr).count("https:// is missing") == 1, done)
    ctl(agent, "reload")
    for event in "alert", "steady":
        world.await_word(agent, f'"event": ?"{event}"')
    check(not agent.said("SECRET"), agent.log)
