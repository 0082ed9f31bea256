# SPDX-License-Identifier: MIT
"""Who is there, from Python: confirmed leaves, stations and follow()."""

import socket

import manual
from cases import case
from clock import check
from programs import Puppet, end_group, start
from world import TOLERANT, Timing, World


@case(seconds=20, timing=Timing(10.0, 1.5), partitioned=True)
def readme_presence(world: World) -> None:
    """The README's three programs report an agent and a station, and nothing when the broker restarts."""
    broker = world.start_broker()
    agent = world.node("a", "--stations", "--summary", "--leave-after", "0", groups=["field"])
    follower = start(world, "follow", manual.block("python-follow"))
    member = start(world, "leaves", manual.block("python-leaves"))
    world.wait("the agent", 20, lambda: "a online None" in follower.lines and member.lines)
    stopped = broker.terminate()
    broker.wait(10)
    broker.start()
    world.await_event("link-up", 10, stopped, node=agent)
    summary = world.tap("actor/field/summary")
    world.wait("the summary", 20, lambda: summary.heard)
    station = start(world, "station", manual.block("python-station"))
    world.wait("the station", 20, lambda: "pump7 online None" in follower.lines)
    end_group(station)
    world.wait("its leave", 20, lambda: "pump7 offline lost" in follower.lines)
    agent.terminate()
    world.wait("the agent's leave", 20, lambda: len(member.lines) >= 2)
    check(member.lines == ["a is here", "a is gone: left"], member.lines)


@case(seconds=10, timing=Timing(10.0, 1.5))
def readme_program_beside_agent(world: World) -> None:
    """The README's first program works on a host whose agent has the default name."""
    world.start_broker()
    host = socket.gethostname().split(".")[0]
    agent = world.node(host, groups=["field"])
    world.await_event("tag", 30, node=agent)
    member = start(world, "leaves", manual.block("python-leaves"))
    world.wait("the agent", 20, lambda: member.lines)
    world.node("later", groups=["field"])
    world.wait("the later host", 20, lambda: len(member.lines) >= 2)
    check(member.lines == [f"{host} is here", "later is here"], member.lines)


@case(seconds=10, timing=Timing(10.0, 1.5))
def taken_name_is_logged(world: World) -> None:
    """A program that reads no events learns why it never leads, if an agent has its name."""
    world.start_broker()
    agent = world.node(socket.gethostname().split(".")[0], "--lease", "3", groups=["reports"])
    world.await_event("tag", 30, node=agent)
    program = start(world, "leader", manual.block("python-leader").replace("name=sys.argv[1], ", ""))
    world.wait("the cause", 30, lambda: program.said("another process already uses the node name .*unique name"))


@case(seconds=8, timing=TOLERANT, long_lease=True)
def follow_in_threads_and_tasks(world: World) -> None:
    """Each kind of loop gets the names and then the status, and disconnects when it ends."""
    world.start_broker()
    world.node("a", "--summary", "--prefix", "own")
    puppet = Puppet(world, "p")
    puppet.do("""
        import asyncio, contextlib, threading, time, trio
        from libasyncactor import Change, ListStatus, follow, following
        follower = follow(URL, "g", prefix="own", status=True)

        async def read_all():
            names = []
            async with contextlib.aclosing(aiter(follower)) as items:
                async for item in items:
                    if item is ListStatus.COMPLETE:
                        return names
                    names += [item.name] if isinstance(item, Change) else []
        """)
    puppet.expect("[asyncio.run(read_all()), trio.run(read_all)]", [["a"], ["a"]])
    puppet.do("for change in follow(URL, 'g', prefix='own'): break")
    puppet.expect(
        "change.state, change.is_station, 0 <= time.time() - change.since.timestamp() < 300", ["online", False, True]
    )
    puppet.expect("len(following._running)", 0)
    puppet.do("""
        items = []
        reader = threading.Thread(target=lambda: [items.append(item) for item in follower])
        reader.start()
        until(lambda: ListStatus.COMPLETE in items)
        follower.close()
        reader.join()
        """)
    puppet.expect_error("list(follow('local:'))", "must name a broker")
    puppet.do("unfinished = iter(follow(URL, 'g', prefix='own')); next(unfinished).name")
    puppet.node.may_end = True
    puppet.node.process.stdin.close()
    check(puppet.node.wait(10) == 0 and not puppet.node.said("Traceback"), f"the exit has failed: {puppet.node.log}")
