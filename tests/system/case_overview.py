# SPDX-License-Identifier: MIT
"""What an operator sees of a service on a terminal."""

from api import Reader
from case_ctl import on_terminal
from cases import case
from clock import check
from ctl import ACTORCTL, ctl, start_agent
from processes import free_port
from site_of_hosts import COMMAND, Site
from world import STEADY, World


@case(seconds=12, timing=STEADY)
def overview_shows_service(world: World) -> None:
    """`status` and `why` begin with the service, and mention the turn only on a host that has a hook for it."""
    site = Site(world)
    site.start("a", service=COMMAND)
    site.start("b", "--on", "tag=true", service=COMMAND)
    site.serve("ab")
    leader, standby = site.leader()
    for name, state in ((leader, "running"), (standby, "stopped")):
        agent = site.agents[name]
        wanted = [f"service: runs on {leader}", f"exec sleep: {state} on this host", f"standby {standby}: ready"]
        for command, words in (("status", "TURN"), ("why", "the turn and the index")):

            def lines(agent=agent, command=command) -> list[str]:
                return [line.strip() for line in on_terminal(ACTORCTL, "--socket", agent.socket, command)]

            world.wait(f"{wanted} in {command}", 10, lambda lines=lines, wanted=wanted: lines()[1:4] == wanted)
            check((words in " ".join(lines())) == (name == "b"), f"{command} on {name}: {lines()}")
        check(ctl(agent, "status").stdout.count("\t") == 6, "the output for a pipe has changed")


@case(seconds=10, timing=STEADY)
def overview_misses_no_leader_in_a_group_of_turns(world: World) -> None:
    """A group that does not use the steady role shows its verdict as its state, also while that is not ok."""
    agent = start_agent(world, "a", "--never", "--health", '{"exec": ["false"], "optional": true}')
    world.wait("the failing check", 20, lambda: ctl(agent, "check").returncode == 1)
    row = on_terminal(ACTORCTL, "--socket", agent.socket, "status")[-1]
    check("degraded" in row and "no leader" not in row, row)


@case(seconds=2)
def pages_leave_room_for_watch(world: World) -> None:
    """Readers on TCP cannot take the places of readers on the socket."""
    port = free_port()
    agent = start_agent(world, "a", "--status-listen", f"127.0.0.1:{port}")
    ctl(agent, "status")
    readers = [Reader(place, world.changed) for place in [port] * 17 + [agent.socket]]
    statuses = [reader.answer.status for reader in readers]
    check(statuses == [200] * 16 + [503, 200], statuses)
