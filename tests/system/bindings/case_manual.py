# SPDX-License-Identifier: MIT
"""The Python programs of the manual, run as they are printed."""
import secrets

import manual
from cases import case
from clock import check, deadline, now, wait_until
from processes import free_port
from programs import end_group, shell, start
from world import World, side_by_side


@case(seconds=14)
def manual_leader(world: World) -> None:
    """Of two copies one leads, and the other takes over with a higher epoch."""
    sources = manual.blocks("python-leader")

    def fail_over(inner: World) -> None:
        source = sources.pop()
        copies = [start(inner, host, source) for host in "ab"]
        leader = inner.wait("leader", 40, lambda: next((copy for copy in copies if len(copy.lines) >= 2), None))
        copies.remove(leader)
        check(not copies[0].lines, "both copies lead")
        end_group(leader)
        first = inner.wait("successor", 20, lambda: copies[0].lines)[0]
        check(int(first.split()[-1]) > int(leader.lines[-1].split()[-1]), f"{first} follows {leader.lines}")
    side_by_side(world, len(sources), fail_over)


@case(seconds=20)
def manual_leader_outage(world: World) -> None:
    """The program outlives the end of its term in a broker outage, and leads again."""
    sources = manual.blocks("python-leader")

    def restart_broker(inner: World) -> None:
        broker = inner.start_broker()
        program = start(inner, "a", sources.pop())
        inner.wait("leader", 40, lambda: program.lines)
        broker.kill()
        wait_until(now() + 4)  # longer than the lease
        count = len(program.lines)
        broker.start()
        inner.wait("leader after the outage", 40, lambda: len(program.lines) > count + 1)
    side_by_side(world, len(sources), restart_broker)


@case(seconds=5)
def manual_strict(world: World) -> None:
    """Three members count sales under a lock, whose token grows with the count."""
    key = secrets.token_hex(32)
    members = [start(world, host, manual.block("python-strict"), key) for host in "abc"]
    world.wait("two sales of each member", 30, lambda: all(len(member.lines) >= 2 for member in members))
    sales = sorted(tuple(map(int, line.split()[1::2])) for member in members for line in list(member.lines))
    for column in zip(*sales, strict=True):
        check(list(column) == sorted(set(column)), f"counts and tokens do not both grow: {sales}")


def count(world: World, commands: str) -> list[int]:
    """Runs the nodes until they have printed nine counts, and kills them."""
    nodes = shell(world, world.dir, commands)
    world.wait("nine counts", 30, lambda: len(nodes.lines) >= 9)
    end_group(nodes)
    # The output ends when the last node has exited, which also frees its port and its store.
    for reader in nodes.readers:
        reader.join(deadline(10))
    return [int(line) for line in list(nodes.lines)]


@case(seconds=8)
def manual_counter(world: World) -> None:
    """Three nodes share the counter of doc/migrating.md, and continue after all of them were killed."""
    (world.dir / "counter.py").write_text(manual.block("pysyncobj-counter"))
    commands = manual.block("pysyncobj-counter-run")
    for example in ("4321", "4322", "4323"):
        commands = commands.replace(f":{example} ", f":{free_port()} ")
    counts: list[int] = []
    for _ in range(2):
        counts += count(world, commands)
    check(1 in counts and len(set(counts)) == len(counts), f"the nodes do not share one count: {counts}")
