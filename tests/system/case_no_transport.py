# SPDX-License-Identifier: MIT
"""Runners beside an agent that names no transport, and would therefore be alone in its group on each host."""

from cases import case
from clock import check, deadline
from ctl import Runner, await_socket, ctl, require_ctl
from processes import ACTORD, Node
from world import STEADY, World


def start(world: World, name: str, text: str, *options: str) -> Node:
    require_ctl()
    file, socket, bus = world.dir / f"{name}.conf", world.dir / f"{name}.sock", world.dir / f"{name}.bus"
    file.write_text(text)
    bus.mkdir(0o700)
    node = world.spawn(name, ["env", f"XDG_RUNTIME_DIR={bus}", str(ACTORD), "-c", str(file), "-n", name,
                              "--listen", str(socket), "--events", *options])
    node.socket = socket
    await_socket(world, socket)
    return node


@case(seconds=8, timing=STEADY)
def runner_needs_a_transport(world: World) -> None:
    """An agent whose file has groups but no transport leads, and still refuses every kind of runner."""
    agent = start(world, "a", "group g { }")
    world.await_event("steady", 10, node=agent)
    mark = world.dir / "ran"
    for options in ((), ("--no-wait",), ("--shards", "2")):
        done = ctl(agent, "run", *options, "--", "touch", str(mark))
        check(done.returncode == 125 and "needs `transport`" in done.stderr and not mark.exists(), done)


@case(seconds=20, timing=STEADY)
def runner_accepts_any_named_transport(world: World) -> None:
    """The transport may be `local:`, or come from -t. A group on the command line needs none."""
    for name, text, options in (
        ("a", "transport = local: group a { }", ()),
        ("b", "group b { }", ("-t", world.url)),
        ("c", "", ("-g", "c")),
    ):
        mark = world.dir / f"{name}.ran"
        runner = Runner(world, start(world, name, text, *options), "--", "touch", str(mark))
        check(runner.process.wait(deadline(10)) == 0 and mark.exists(), f"the command of {name} has not run")
