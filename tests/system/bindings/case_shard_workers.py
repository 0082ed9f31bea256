# SPDX-License-Identifier: MIT
"""Shards in Python: threads, tasks, the key function and the example."""
import collections

from cases import case
from clock import check, now
from ctl import ctl, start_agent
from processes import ROOT
from programs import PYTHON, Program, program
from world import Timing, World

WORKERS = """
from libasyncactor import shard_of
actor, terms = Actor(URL, name=NAME, cycle=4, gap=0.5).start(), []
def running():
    return sorted(term[0] for term in terms if len(term) == 3)
def in_thread(shard):
    terms.append(term := [shard.name, shard.epoch, time.monotonic()])
    while shard.sleep(60):
        pass
    time.sleep(0.2)
    term.append(time.monotonic())
async def in_task(shard):
    terms.append(term := [shard.name, shard.epoch, time.monotonic()])
    try:
        await asyncio.sleep(60)
    finally:
        await asyncio.sleep(0.2)
        term.append(time.monotonic())
"""


@case(seconds=8)
def shards_threads_and_tasks(world: World) -> None:
    """Threads and tasks divide the shards. A shard starts only after its old worker has returned, and a cancelled
    run_shards() hands its shards over."""
    one, two = (program(world, name, f"import time; NAME = {name!r}\n{WORKERS}") for name in ("one", "two"))
    one.expect_error("actor.run_shards(0, print)", "ValueError: the shards: must be a count")
    one.expect_error("actor.run_shards('a,b', print)", "ValueError")
    one.do("threading.Thread(target=actor.run_shards, args=(list('abcd'), in_thread), daemon=True).start()")
    one.until("running() == list('abcd')")
    one.expect_error("actor.run_shards(4, print)", "already running")
    two.expect("""
        async def main():
            runner = asyncio.ensure_future(actor.run_shards(list('abcd'), in_task))
            while len(running()) < 2:
                await asyncio.sleep(0.01)
            runner.cancel()
            await asyncio.wait([runner])
            return runner.cancelled(), running()
        asyncio.run(main())""", [True, []])
    one.until("running() == list('abcd')")
    terms = sorted(one.do("terms") + two.do("terms"))
    check([term[0] for term in terms] == list("abcccddd"), f"other shards than c and d have moved: {terms}")
    for old, new in zip(terms, terms[1:], strict=False):
        check(old[0] != new[0] or old[3] <= new[2], f"{new} overlaps {old}")


@case(seconds=3)
def shards_worker_fails(world: World) -> None:
    """An exception of a worker ends run_shards(). The key function gives the published results."""
    one = program(world, "one", f"import time; NAME = 'one'\n{WORKERS}")
    one.expect_error("actor.run_shards(3, lambda shard: 1 / shard.number and shard.sleep())", "ZeroDivisionError")
    for line in (ROOT / "tests/unit/vectors/shard-keys.txt").read_text().splitlines():
        if not line.startswith("#"):
            key, *shards = line.split()
            one.expect(f"[shard_of({key.lstrip('-')!r}, count) for count in (3, 64, 1024)]", list(map(int, shards)))


@case(seconds=12, timing=Timing(4, 0.5))
def shards_served(world: World) -> None:
    """serve_shards() restarts a worker that raises or returns, with backoff and a log line, and stops no other.
    An agent without shards names the failing ones."""
    agent = start_agent(world, "agent", groups=("default",))
    one = program(world, "one", f"import time; NAME = 'one'\n{WORKERS}")
    one.do("""
        import logging.handlers
        logging.getLogger('libasyncactor').addHandler(log := logging.handlers.BufferingHandler(1000))
        starts = [[], [], []]
        def work(shard):
            starts[shard.number].append(time.monotonic())
            return 1 / shard.number == 1 and shard.sleep()
        threading.Thread(target=actor.serve_shards, args=(['door', 'yard', 'gate'], work), daemon=True).start()""")
    one.until("len(starts[0]) >= 3 and len(starts[2]) >= 3")
    one.expect("len(starts[1]), starts[0][2] - starts[0][1] >= 1", [1, True])
    one.expect("any('shard door' in r.getMessage() and bool(r.exc_info) for r in log.buffer)", True)
    world.wait("the verdict", 15, lambda: "keep failing: door, gate" in ctl(agent, "check").stdout)


@case(seconds=20)
def shards_mqtt_example(world: World) -> None:
    """The consumers of examples/mqtt_consumers.py lose no message through a join and a leave, and keep their order."""
    broker = world.start_broker()
    tap, devices, rounds = world.tap("none"), [f"device-{number}" for number in range(48)], []
    (world.dir / "devices").write_text("\n".join(devices))

    def start(name: str) -> Program:
        return Program(world, name, PYTHON, "-B", ROOT / "examples/mqtt_consumers.py", "127.0.0.1", broker.port,
                       world.dir / "devices")

    def publish() -> None:
        rounds.append(len(rounds))
        for device in devices:
            tap.publish(f"devices/{device}/reading", str(rounds[-1]).encode())

    def readings(*consumers: Program) -> dict[str, list[int]]:
        found = collections.defaultdict(list)
        for topic, number in (line.split() for consumer in consumers for line in list(consumer.lines)):
            found[topic].append(int(number))
        return found

    def publish_until(what: str, condition) -> None:
        def step() -> bool:
            if not rounds or now() > step.due:
                step.due = now() + 0.05
                publish()
            return condition()
        step.due = 0.0
        world.wait(what, 10, step)

    first = start("first")
    publish_until("consumer of every device", lambda: len(readings(first)) == len(devices))
    subscribed, second = len(rounds), start("second")
    publish_until("second consumer", lambda: second.lines)
    first.terminate()
    publish_until("exit of the first consumer", lambda: first.process.poll() is not None)
    publish()
    world.wait("delivery of every reading", 5, lambda: all(
        set(numbers) >= set(rounds[subscribed:]) for numbers in readings(first, second).values()))
    for consumer in (first, second):
        check(all(numbers == sorted(numbers) for numbers in readings(consumer).values()), "readings are out of order")
    check(first.wait(5) == 0, f"the first consumer has failed: {first.log}")
