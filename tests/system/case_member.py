# SPDX-License-Identifier: MIT
"""The short path in C, with examples/member/member.c as the program."""

import os
import signal
from collections.abc import Callable

import api
import manual
from case_presence import await_said
from case_serf import start_agents
from cases import SERF, case
from clock import check, check_duration, now, wait_until
from ctl import ctl, start_agent
from lan import Lan
from member_program import start_listener, start_member
from processes import ACTORD, ROOT, Node
from subscriber import stored_agent
from world import DEFAULTS, World

SERF_LEAVE_MAX = 15.0
LOSS_SECONDS = float(os.environ.get("SERF_LOSS_SECONDS", "0"))


def await_lines(world: World, node: Node, *lines: str) -> None:
    world.wait(f"{len(lines)} lines of {node.name}", 15, lambda: len(node.log) >= len(lines))
    check(sorted(node.log) == sorted(lines), f"{node.name} has printed {node.log}")


def start_readme_program(world: World, edit: Callable[[str], str] = str) -> Node:
    """Builds and runs the README's program with the command below it, on the world's transport."""
    source, command = manual.blocks("readme-member")
    source = edit(source)
    (world.dir / "sensor.c").write_text(source.replace("mqtt://broker.example", world.url))
    library = ACTORD.parent / ".libs"
    paths = (f"CPATH={ROOT}/include", f"LIBRARY_PATH={library}", f"LD_LIBRARY_PATH={library}")
    script = command.replace("./sensor", "exec ./sensor")
    return world.spawn("program", ["env", "-C", str(world.dir), *paths, "sh", "-c", script])


@case(seconds=25)
def member_example(world: World) -> None:
    """The callbacks report each change once, SIGTERM is a clean stop, and a bad URL is explained."""
    world.timing = DEFAULTS
    world.start_broker()
    a = start_member(world, "a")
    wait_until(now() + DEFAULTS.cycle)
    check(not a.log, f"a program that only watches has printed {a.log}")
    b, c = start_listener(world, "b", "competing", "default"), start_member(world, "c")
    await_lines(world, c, "join: a", "join: b", "leader: b")
    await_lines(world, a, "join: b", "join: c", "leader: b")
    c.kill()
    await_lines(world, a, "join: b", "join: c", "leader: b", "leave: c")
    b.terminate()
    await_lines(world, a, "join: b", "join: c", "leader: b", "leave: c", "leave: b", "leader: ")
    a.terminate()
    check(a.wait(3) == 0, f"a has ended with {a.process.returncode} after {a.log}")
    world.url = "nonsense://host"
    bad = start_member(world, "bad")
    bad.may_end = True
    check(bad.wait(3) == 1 and bad.said("^libasyncactor: .*nonsense"), f"a bad URL gives {bad.log}")


@case(seconds=10)
def member_of_readme(world: World) -> None:
    """The README's program builds with the README's command, and reports an agent's join and leave."""
    example = (ROOT / "examples/member/sensor.c").read_text()
    source, minimal = manual.blocks("readme-member")[0], ".minimal = true, "
    check(minimal in source, "the README's program is not minimal, although its agents are")
    is_same = source.replace(minimal, "") in example
    check(is_same, "the README's program differs from sensor.c in more than its profile")
    world.timing = DEFAULTS
    world.start_broker()
    program = start_readme_program(world)
    agent = world.node("a", groups=("office",))

    def await_changes(*lines: str) -> None:
        def changes() -> tuple[str, ...]:
            return tuple(line for line in list(program.log) if not line.startswith(("leader: ", "polling ")))

        world.wait(f"{len(lines)} lines of the program", 15, lambda: len(changes()) >= len(lines))
        check(changes() == lines, f"the program has printed {program.log}")

    await_changes("join: a")
    agent.terminate()
    await_changes("join: a", "leave: a")


@case(seconds=20, timing=DEFAULTS)
def member_of_readme_with_a_key(world: World) -> None:
    """With the manual's additions, the README's program and an agent with a key see each other's labels."""
    world.start_broker()
    key, config = world.dir / "key", world.dir / "a.conf"
    key.touch(0o600)
    key.write_text(os.urandom(32).hex())
    config.write_text('tag = { "site=north" }\n')
    agent = start_agent(world, "a", "--key-file", str(key), "-c", str(config), groups=("office",))

    def add_key(source: str) -> str:
        functions = manual.block("library-key").replace("/etc/actord/group.key", str(key))
        members = ".configure = configure, .labels = labels"
        check(f"`{members}`" in (ROOT / "doc/library.md").read_text(), "the manual names other members")
        return source.replace("int main", functions + "int main").replace(".join = ", members + ", .join = ")

    program = start_readme_program(world, add_key)
    world.wait("the agent's label", 15, lambda: "a has site=north" in program.log)
    world.wait("the program's label", 5, lambda: "role=sensor" in ctl(agent, "members").stdout)
    config.write_text('tag = { "site=south" }\n')
    ctl(agent, "reload")
    world.wait("the changed label", 10, lambda: "a has site=south" in program.log)
    lines = [line for line in list(program.log) if not line.startswith(("leader: ", "polling "))]
    check(lines == ["join: a", "a has site=north", "a has site=south"], program.log)


@case(seconds=140, timing=DEFAULTS)
def member_of_manual_ends_gracefully(world: World) -> None:
    """The README's program polls beside the README's agent. After Ctrl-C or SIGTERM it is not missing."""
    world.start_broker()
    agent = stored_agent(world, "a", "--profile", "minimal", groups=("office",))

    def run_until(stop: signal.Signals) -> None:
        program = start_readme_program(world)
        world.wait("a poll", 60, lambda: {"join: a", "leader: me", "polling the sensor"} <= set(program.log))
        program.may_end = True
        stopped = now()
        program.process.send_signal(stop)
        check(program.wait(3) == 0, f"the program has ended with {program.process.returncode} at {stop.name}")
        leave = world.await_event("leave", 5, stopped, node=agent)
        check(leave["reason"] == "left", leave.data)
        wait_until(now() + 2 * DEFAULTS.cycle)
        listed = api.ask(agent.socket, "/v1/groups/office/names")[1]
        check(listed["counts"]["missing"] == 0, listed)
        verdict = ctl(agent, "check")
        check(verdict.returncode == 0, verdict.stdout)

    for stop in (signal.SIGINT, signal.SIGTERM):
        run_until(stop)


@case(seconds=35, real_clock=SERF)
def member_crashes_on_serf(world: World) -> None:
    """With default settings, programs that are killed leave within 15 s: the steady leader, a follower, and one that
    has only just joined. A successor leads when the lease has ended."""
    start_agents(world, "ab")
    world.timing = DEFAULTS
    world.urls |= {name: world.urls["b"] for name in ("leader", "follower", "new")}
    members = [start_listener(world, "leader", "competing", "default")]
    await_lines(world, members[0], "leader: leader")
    members.append(start_listener(world, "follower", "competing", "default"))
    agent = world.node("a", groups=["default"])
    for member in members:
        await_said(world, [agent], "join", None, member.name, 0, 10)
    members.append(start_listener(world, "new", "competing", "default"))
    wait_until(await_said(world, [agent], "join", None, "new", 0) + DEFAULTS.gap)
    killed = min(member.kill() for member in members)
    for member in members:
        seconds = await_said(world, [agent], "leave", "expired", member.name, killed, SERF_LEAVE_MAX) - killed
        check_duration(seconds, SERF_LEAVE_MAX, f"{member.name} has left after {seconds:.1f} s")
        world.note(f"{member.name} {seconds:.1f} s")
    world.await_event("steady", 15, node=agent)


def member_stays_under_loss(world: World) -> None:
    """Eight programs on eight hosts that lose a fifth of their packets: nobody expires."""
    lan, names = Lan(8), "abcdefgh"
    world.stack.callback(lan.close)
    start_agents(world, names, lan.hosts)
    world.timing = DEFAULTS
    world.places = {name: host.prefix for name, host in zip(names, lan.hosts, strict=True)}
    members = [start_member(world, name) for name in names[1:]]
    agent = world.node("a", "--lease", "longest", groups=["default"])
    world.wait("all joins", 30, lambda: all(sum("join: " in line for line in one.log) == 7 for one in members))
    lan.loss(20)
    wait_until(now() + LOSS_SECONDS)
    check(lan.lost() > 0, "the bridge has dropped no packet")
    leaves = [f"{one.name}: {line}" for one in members for line in one.log if "leave: " in line]
    check(not leaves and not world.events("leave", node=agent), f"{leaves} {world.events('leave')}")
    world.note(f"{lan.lost()} packets lost")


if LOSS_SECONDS > 0:  # ./check long_serf_loss
    case(seconds=LOSS_SECONDS, partitioned=True)(member_stays_under_loss)
