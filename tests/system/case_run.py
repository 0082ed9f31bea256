# SPDX-License-Identifier: MIT
"""`actorctl run`: a command runs only while its node has the role, whatever becomes of whom."""
import contextlib
import itertools
import os
import signal
import statistics
import threading
from typing import Callable, Iterator

from cases import case
from clock import check, check_unless_stalled, now, wait_until
from ctl import Runner, ctl, start_agent
from processes import Node
from world import NAMED, STEADY, World, side_by_side

ENDS = int(os.environ.get("ENDS", "20"))
AT_ONCE = 7
GRACE = 0.2
LATEST = 0.1  # after the end of the role
HEARTBEAT = 0.9 * STEADY.gap  # the interval at the default lease (L3)

# It ignores TERM, and has children in its session and in one of their own.
STUBBORN = """trap '' TERM
(while :; do sleep 0.3; done) &
setsid sleep 1000 &
while :; do sleep 0.3; done"""

End = Callable[[World, Node, Runner], None]


def kill_agent(_world: World, node: Node, _runner: Runner) -> None:
    node.kill()


def end_agent(_world: World, node: Node, _runner: Runner) -> None:
    node.terminate()


def freeze_agent(_world: World, node: Node, _runner: Runner) -> None:
    node.freeze()


def kill_broker(world: World, _node: Node, _runner: Runner) -> None:
    world.broker.kill()


def disable(_world: World, node: Node, _runner: Runner) -> None:
    ctl(node, "disable")


def kill_runner(_world: World, _node: Node, runner: Runner) -> None:
    runner.process.kill()


def freeze_runner(_world: World, _node: Node, runner: Runner) -> None:
    runner.process.send_signal(signal.SIGSTOP)


def kill_supervisor(_world: World, _node: Node, runner: Runner) -> None:
    os.kill(runner.supervisor(), signal.SIGKILL)


def freeze_supervisor(_world: World, node: Node, runner: Runner) -> None:
    os.kill(runner.supervisor(), signal.SIGSTOP)
    node.freeze()


# Each, and whether the command ends at once, or when the role would.
ALL_ENDS: dict[End, bool] = {
    kill_agent: True, end_agent: True, disable: True, freeze_agent: False, kill_broker: False,
    kill_runner: True, freeze_runner: False, kill_supervisor: True, freeze_supervisor: False}


def last_until(world: World, node: Node) -> float:
    """When the role ends, as far as the agent has told by now."""
    return world.events("steady", node=node)[-1]["until"]


def await_told(world: World, node: Node) -> None:
    """Until the agent has told when the role ends, and is not about to tell it anew: what it says as it is
    frozen may reach the runner alone."""
    world.wait("time between two words", 5, lambda: any(
        HEARTBEAT / 10 < now() - event.mono < HEARTBEAT / 2 for event in world.events("steady", node=node)[-1:]))


def await_stubborn(world: World, runner: Runner) -> None:
    """Until its three lasting processes run, one of them in a session of its own."""
    def runs() -> bool:
        sessions = []
        for pid in runner.command():
            with contextlib.suppress(ProcessLookupError):
                sessions.append(os.getsid(pid))
        return len(sessions) >= 3 and len(set(sessions)) == 2
    world.wait("command", 5, runs)


def live_through(world: World, number: int, end: End, is_at_once: bool) -> float:
    """Returns how long before the end of the role the last process had ended."""
    group = f"g{number}"
    url = world.start_broker().url if end is kill_broker else f"local:{world.dir}/bus"
    node = start_agent(world, f"n{number}", groups=[group], url=url)
    runner = Runner(world, node, "--grace", str(GRACE), "--", "sh", "-c", STUBBORN,
                    options=("-g", group), is_nobody=number // len(ALL_ENDS) % 2 == 1)
    await_stubborn(world, runner)
    wait_until(now() + number % 7 * 0.1)  # at any time of a turn
    if not is_at_once:
        await_told(world, node)
    start = now()
    end(world, node, runner)
    node.may_end = True
    if not is_at_once:
        check_unless_stalled(now() - world.events("steady", node=node)[-1].mono < HEARTBEAT,
                             f"{end.__name__}: a renewal was due, and may have reached the runner alone",
                             HEARTBEAT / 4, start - HEARTBEAT)
    until = now() + GRACE if is_at_once else last_until(world, node)
    alive = looked = now()
    while runner.command():
        alive = looked
        check_unless_stalled(alive <= until + LATEST, f"{end.__name__}: alive {alive - until:.3f} s after its end",
                             alive - until - LATEST, start)
        looked = now()
    node.remove()
    runner.remove()
    return alive - until


@case(seconds=45, timing=STEADY, real_clock="it measures how soon the kernel ends processes")
def run_ends(world: World) -> None:
    """Whoever is killed or frozen, the broker as well: no process of a command that ignores TERM is alive
    100 ms after the role. Root has control groups for it; every other round is somebody else's."""
    numbers: Iterator[int] = itertools.count()
    lock = threading.Lock()
    after: list[float] = []

    def one_after_the_other(inner: World) -> None:
        while True:
            with lock:
                number = next(numbers)
            if number >= ENDS:
                return
            end, is_at_once = list(ALL_ENDS.items())[number % len(ALL_ENDS)]
            after.append(live_through(inner, number, end, is_at_once))

    side_by_side(world, AT_ONCE, one_after_the_other)
    world.note(f"{len(after)} ends; the last process was seen {max(after) * 1000:.0f} ms after, "
               f"in the median {statistics.median(after) * 1000:.0f} ms")


@case(seconds=10, timing=STEADY)
def run_both_killed(world: World) -> None:
    """The runner and the supervisor are killed at one time: the command ends, by the kernel."""
    node = start_agent(world, "a")
    runner = Runner(world, node, "--", "sleep", "1000")
    world.wait("command", 5, runner.command)
    runner.process.send_signal(signal.SIGSTOP)
    os.kill(runner.supervisor(), signal.SIGKILL)
    runner.process.kill()
    world.wait("end of the command", 1, lambda: not runner.marked())


@case(seconds=10, timing=STEADY)
def run_status(world: World) -> None:
    """The status of the command is passed on, and it is told of the role."""
    node = start_agent(world, "a")
    for command, status in (("exit 7", 7), ("kill -9 $$", 137), ("exec /nonexistent", 127)):
        ended = ctl(node, "-g", "g", "run", "--", "sh", "-c", command)
        check(ended.returncode == status, f"{command}: {ended.returncode}; {ended.stderr}")
    ended = ctl(node, "run", "--turn", "--", "sh", "-c", "echo $ACTOR_UNTIL $ACTOR_SLOT $ACTOR_VIEW")
    until, slot, view = map(float, ended.stdout.split()[:3])  # the end of a turn may restart the command
    world.await_turns(1, after=now())  # all earlier events have been read by then
    known = {event["slot"]: event["until"] for event in world.events(("tag", "renew"))}
    check(abs(known[slot] - until) < 0.002, f"slot {slot} until {until}; there were {known}")
    check(view >= 0, f"view {view}")
    refused = ctl(node, "-g", "other", "run", "--", "true")
    check(refused.returncode == 125 and "is not a member of the group other" in refused.stderr,
          f"{refused.returncode}: {refused.stderr}")


@case(seconds=15, timing=STEADY)
def run_follows(world: World) -> None:
    """The command runs on the node that has the role, and there again when that has it again. TERM to the
    runner ends both, with the status of the command."""
    nodes = [start_agent(world, name) for name in "ab"]
    runners = [Runner(world, node, "--", "sh", "-c", "trap 'exit 3' TERM; while :; do sleep 60 & wait; done")
               for node in nodes]

    def running() -> list[int]:
        return [number for number, runner in enumerate(runners) if runner.command()]

    for _ in range(2):
        for node in nodes:
            ctl(node, "enable")
        first = world.wait("command", 8, running)[0]
        ctl(nodes[first], "disable")
        world.wait("command on the other", 8, lambda other=1 - first: running() == [other])
    world.wait("trap of the command", 5, lambda: len(runners[1 - first].command()) > 1)  # set before `sleep`
    for runner, status in sorted(((runner, 3 if runner.command() else -signal.SIGTERM) for runner in runners),
                                 key=lambda pair: pair[1]):
        runner.process.terminate()
        check(runner.process.wait(10) == status, f"{runner.process.returncode} instead of {status}")
    check(not any(runner.command() for runner in runners), "processes are left")
    world.wait("end of the supervisors", 1, lambda: not any(runner.marked() for runner in runners))


@case(seconds=13, timing=STEADY)
def run_returns(world: World) -> None:
    """The command ends with the agent, and begins again when another one leads there; a supervisor that
    was frozen for a while does not end it."""
    node = start_agent(world, "a")
    runner = Runner(world, node, "--grace", "0", "--", "sleep", "1000")
    first = world.wait("command", 5, runner.command)
    node.kill()
    world.wait("end of the command", 1, lambda: not runner.command())
    node = start_agent(world, "a")
    second = world.wait("command again", 5, runner.command)
    check(first != second, f"the same: {first}")
    world.await_event("steady", 5, after=now(), node=node)  # the supervisor has gone to sleep by then
    os.kill(runner.supervisor(), signal.SIGSTOP)
    until = last_until(world, node)
    wait_until(until + 1)  # later than the next word of its end says
    os.kill(runner.supervisor(), signal.SIGCONT)
    wait_until(now() + 0.2)
    check(runner.command() == second, f"{runner.command()} instead of {second}")


# Says when it begins, and again and again that it runs.
BEATING = """echo begin
while read now idle </proc/uptime; do echo $now; sleep 0.02; done"""


@case(seconds=12, timing=NAMED)
def run_turns(world: World) -> None:
    """With --turn the command goes round with the turn, and never runs in two places."""
    nodes = [start_agent(world, name) for name in "abc"]
    runners = [Runner(world, node, "--turn", "--", "sh", "-c", BEATING) for node in nodes]
    world.await_all_tagged(nodes, after=now())
    world.wait("command", 10, lambda: any(runner.command() for runner in runners))
    world.await_turns(9, after=now())
    beats, begun = [], 0
    for node, runner in zip(nodes, runners):
        runner.process.terminate()
        for line in runner.process.communicate()[0].split():
            if line == "begin":
                begun += 1
            else:
                beats.append((float(line), node.name))
    places = [name for name, _ in itertools.groupby(name for _, name in sorted(beats))]
    world.note(f"{begun} commands, one after the other")
    check(len(places) <= begun, f"{begun} commands have run in {places}")
    world.check_unless_stalled(begun >= 6, f"only {begun} commands have run")
