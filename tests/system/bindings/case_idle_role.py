# SPDX-License-Identifier: MIT
"""A node hands the steady role over when the thread or task that worked in it has failed."""

from cases import case
from clock import check
from programs import Puppet, program
from world import World, side_by_side

SET_UP = """
import time
from concurrent.futures import ThreadPoolExecutor
from libasyncactor import _idle_role
_idle_role.RETRY_S, _idle_role.HAND_OVER_S = 3, 2
actor = Actor(URL, name=NAME, cycle=4, gap=0.4, **OPTIONS).start()
failing = threading.Event()

def step():
    if failing.is_set():
        raise OSError("planted")

def in_block():
    while True:
        with actor.leadership() as lead:
            while lead.sleep(0.02):
                step()

def between_blocks():
    while True:
        with actor.leadership() as lead:
            lead.sleep(0.02)
        step()

def in_events():
    for _ in actor:
        step()

async def in_task(sleep):
    while True:
        async with actor.leadership():
            while True:
                await sleep(0.02)
                step()

async def on_asyncio(cancels):
    task = asyncio.create_task(in_task(asyncio.sleep if not cancels else lambda _: asyncio.sleep(1000)))
    while True:
        await asyncio.sleep(0.02)
        if cancels and failing.is_set():
            task.cancel()

async def on_trio():
    try:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(in_task, trio.sleep)
    except Exception:
        await trio.sleep_forever()

def start(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()
"""
WORKERS = (
    "start(in_block)",
    "start(between_blocks)",
    "start(in_events)",
    "start(asyncio.run, on_asyncio(False))",
    "start(asyncio.run, on_asyncio(True))",
    "start(trio.run, on_trio)",
    "pool = ThreadPoolExecutor(1); future = pool.submit(in_block)",
)
LEADS = "Role.STEADY in actor.role"


def start_node(world: World, name: str, worker: str, **options: object) -> Puppet:
    node = program(world, name, f"NAME, OPTIONS = {name!r}, {options!r}")
    node.send(SET_UP)
    node.do(worker)
    return node


@case(seconds=15)
def failed_worker_hands_over(world: World) -> None:
    """Whatever ran the loop, the role goes to the node that works, and a preferred node preempts only when it has a
    worker again."""

    def play(inner: World) -> None:
        a = start_node(inner, "a", WORKERS[world.inners.index(inner)], prefer=10, preempt=True)
        a.until(LEADS)
        b = start_node(inner, "b", "start(in_block)")
        b.until("actor.steady_leader == 'a'")
        a.do("failing.set()")
        epoch = b.until("actor.epoch")
        inner.await_word(a.node, "no longer works as the leader")
        b.expect("time.sleep(3); actor.epoch", epoch)
        a.do("failing.clear(); start(in_block)")
        a.until(LEADS)

    side_by_side(world, len(WORKERS), play)


@case(seconds=15)
def role_passes_nodes_without_workers(world: World) -> None:
    """A lone node keeps the role. Two nodes without a worker do not pass it back and forth beside one that has one."""
    a = start_node(world, "a", "failing.set(); start(in_block)", prefer=20)
    world.wait("warning of a", 10, lambda: a.node.said("no longer works"))
    a.expect(f"time.sleep(1); {LEADS}", True)
    b = start_node(world, "b", "failing.set(); start(in_block)", prefer=10)
    world.wait("warning of b", 10, lambda: b.node.said("no longer works"))
    c = start_node(world, "c", "start(in_block)")
    epoch = c.until("actor.epoch")
    c.expect("time.sleep(3); actor.epoch", epoch)


@case(seconds=12)
def working_program_keeps_the_role(world: World) -> None:
    """The role stays through a retry after an exception, a thread that returns, work without a block after an
    exception, and the failure of one of two loops."""
    a = start_node(world, "a", "actor.may_act(Role.STEADY)")  # a program that has not asked would give way to b
    epoch = a.until("actor.epoch")
    b = start_node(world, "b", "start(in_block)")
    b.until("actor.steady_leader == 'a'")
    a.do("""
        failing.set()
        for _ in range(2):
            raised(in_block)
            time.sleep(0.5)
        start(lambda: actor.leadership().__enter__().__exit__(None, None, None))
        time.sleep(1)
        raised(in_block)
        actor.may_act(Role.STEADY)
        time.sleep(4)
        with actor.leadership(0):
            start(in_block)
            time.sleep(1.5)""")
    a.expect("actor.epoch", epoch)
    check(not a.node.said("no longer works"), "a has logged a failed worker")


@case(seconds=8)
def shard_worker_runs_again(world: World) -> None:
    """A worker that has returned for lack of time runs again in the same term; one that has finished does not."""
    one = program(world, "one", """
        import time
        actor, runs = Actor(URL, cycle=4, gap=1).start(), []
        def work(shard):
            runs.append((shard.name, shard.epoch))
            while shard.name == "loop" and shard.may_act(1.8):  # the lease of 2 s is renewed every 0.3 s
                time.sleep(0.02)
        threading.Thread(target=actor.run_shards, args=(["loop", "once"], work), daemon=True).start()""")
    one.until("any(runs.count(run) >= 3 for run in runs)")
    one.expect("len([run for run in runs if run[0] == 'once']) == len({run for run in runs if run[0] == 'once'}) > 0",
               True)
