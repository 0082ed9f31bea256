# SPDX-License-Identifier: MIT
"""Shards: commands under `actorctl run --shards`, hooks, topics and refusals."""
import collections
import itertools
import json
import os
import select
import signal
import subprocess

import api
import manual
from cases import case
from clock import check, check_duration, now, wait_until
from ctl import Runner, ask, ctl, start_agent
from incident_history import await_entry
from processes import ACTORD, ROOT, Node
from site_of_hosts import Site, verdict_of
from world import STEADY, Timing, World

# Logs its start and its end, and needs a moment to stop.
COMMAND = """trap 'sleep 0.2; echo "end $ACTOR_SHARD $0 $ACTOR_EPOCH" >>$1; exit' TERM
echo "start $ACTOR_SHARD $0 $ACTOR_EPOCH" >>$1; sleep 600 & wait"""


def read_log(world: World) -> list[list[str]]:
    (world.dir / "log").touch()
    return [line.split() for line in (world.dir / "log").read_text().split("\n")[:-1]]


def await_loads(world: World, **loads: int) -> None:
    def current() -> collections.Counter:
        last = {shard: (what, node) for what, shard, node, _ in read_log(world)}
        return collections.Counter(node for what, node in last.values() if what == "start")
    world.wait(f"loads {loads}", 8, lambda: current() == loads)


def check_terms(world: World, starts: int) -> None:
    """Each shard has ended before it starts again, with a higher epoch."""
    log = read_log(world)
    check(sum(line[0] == "start" for line in log) == starts, f"not {starts} starts: {log}")
    for shard in {line[1] for line in log}:
        for old, new in itertools.pairwise(line for line in log if line[1] == shard):
            check(old[0] != new[0] and (new[0] == "end" or int(new[3]) > int(old[3])), f"{new} follows {old}")


def run(world: World, node: Node, layout: str) -> Runner:
    return Runner(world, node, "--shards", layout, "--", "sh", "-c", COMMAND, node.name, str(world.dir / "log"))


@case(seconds=14, timing=STEADY)
def shards_run(world: World) -> None:
    """With a key, a join, a stopping runner and a stopping agent move only what they must, and stop before start."""
    world.start_broker()
    key, layout = world.dir / "key", manual.block("shards-run").split()[5]
    key.touch(0o600)
    key.write_text(os.urandom(32).hex())
    a, b = (start_agent(world, name, "--key-file", str(key)) for name in "ab")
    first = run(world, a, layout)
    await_loads(world, a=4)
    run(world, b, layout)
    await_loads(world, a=2, b=2)
    world.wait("owners", 3, lambda: ctl(a, "shards").stdout == "door\ta\nyard\ta\ngate\tb\nroof\tb\n")
    heard = world.tap("actor/g/shards/b")
    world.wait("retained topic", 5,
               lambda: heard.heard and json.loads(heard.heard[-1].payload)["shards"] == ["gate", "roof"])
    run(world, a, layout)  # waits for the first one
    first.process.terminate()
    world.wait("exit of the runner", 5, lambda: first.process.poll() is not None)
    check(first.process.returncode == 0, f"the runner has failed: {first.process.stderr.read()}")
    await_loads(world, b=4)
    await_loads(world, a=2, b=2)
    record = world.dir / "record"
    record.write_text(ctl(a, "record").stdout)
    b.terminate()
    check(b.wait(5) == 0, "the agent has failed")
    await_loads(world, a=4)
    check_terms(world, 12)
    replay = subprocess.run([ACTORD.with_name("actor-sim"), "--replay", record],
                            capture_output=True, text=True, check=False)
    check(replay.returncode == 0 and "shards start" in replay.stdout, f"no replay: {replay.stdout[-500:]}")


@case(seconds=14, timing=STEADY)
def shards_runner_fails(world: World) -> None:
    """Shards leave a runner whose commands keep failing, and one that is frozen."""
    a, b, c = (start_agent(world, name) for name in "abc")
    run(world, a, "6")
    frozen = run(world, b, "6")
    await_loads(world, a=3, b=3)
    failing = Runner(world, c, "--shards", "6", "--", "sh", "-c", "exit 7")
    world.wait("exit of the failing runner", 8, lambda: failing.process.poll() is not None)
    check(failing.process.returncode == 7, f"status {failing.process.returncode}: {failing.process.stderr.read()}")
    await_loads(world, a=3, b=3)
    frozen.process.send_signal(signal.SIGSTOP)
    await_loads(world, a=6)
    check(not frozen.command(), "a command of the frozen runner still runs")


@case(seconds=30, timing=STEADY)
def shards_verdict(world: World) -> None:
    """The verdict names one failing command and a runner's wrong layout, and is ok after each repair."""
    a, b = (start_agent(world, name) for name in "ab")
    repaired = world.dir / "repaired"
    script = f"[ $ACTOR_SHARD = door ] || [ -e {repaired} ] && exec sleep 600"
    Runner(world, a, "--shards", "door,yard", "--", "sh", "-c", script)
    world.await_event("shard", 8, node=a)
    wrong = run(world, b, "5")
    world.wait("report of the failing command", 12, lambda: "shard yard keeps failing" in str(verdict_of(a)))
    check(ctl(a, "check").returncode == 2, "the verdict is not failed")
    repaired.touch()
    world.wait("report of the wrong layout", 10, lambda: "shard-layout" in str(verdict_of(b)))
    wrong.process.terminate()
    world.wait("report of the missing standby", 10, lambda: "no second host" in str(verdict_of(a)))
    run(world, b, "door,yard")
    for node in (b, a):
        world.wait(f"ok on {node.name}", 25, lambda n=node: verdict_of(n)["state"] == "ok")


@case(seconds=14, timing=STEADY)
def shards_hooks(world: World) -> None:
    """A shard moves only after its `unshard` hook has ended. A node with other shards gets none, and is reported."""
    line = f"$ACTOR_SHARD $ACTOR_NODE $ACTOR_EPOCH >>{world.dir}/log"
    hooks = ("--on", f"shard=echo start {line}", "--on", f"unshard=sleep 0.2; echo end {line}")
    a = start_agent(world, "a", "--shards", "4", *hooks)
    await_loads(world, a=4)
    b, c = start_agent(world, "b", "--shards", "4", *hooks), start_agent(world, "c", "--shards", "5", *hooks)
    await_loads(world, a=2, b=2)
    world.await_word(c, "a node uses other shards")
    world.wait("report of the other layout", 5, lambda: ask(a, "shards")["other_layout"] == "c")
    world.wait("verdicts", 10,
               lambda: "[shard-layout]" in ctl(a, "check").stdout and "[shard-layout]" in ctl(c, "check").stdout)
    check(ctl(c, "check").returncode == 1, "a new layout fails the verdict although all old shards run")
    c.kill()
    a.terminate()
    check(a.wait(5) == 0, "the agent has failed")
    await_loads(world, b=4)
    check_terms(world, 8)
    check(api.ask(b.socket, "/v1/shard-runner?runner=x")[0] == 409, "a runner is accepted beside the setting")


@case(seconds=2)
def shards_refused(world: World) -> None:
    """Bad layouts, Serf and strict groups are refused with the cause. shard-of gives the published results."""
    for options, cause in ((("--shards", "a,a"), "named twice"), (("--shards", "1025"), "1 to 1024"),
                           (("--shards", "4", "--strict", "none"), "strict group has no shards"),
                           (("--shards", "4", "-t", "serf://127.0.0.1"), "Serf cannot carry shards")):
        done = world.run("--check", *options)
        check(done.returncode == 2 and cause in done.stderr, f"{options}: {done.stderr}")
    node = start_agent(world, "a", "--strict", "none", "--strict-expect", "1")
    for words, status, cause in ((("run", "--shards", "4", "true"), 125, "strict group has no shards"),
                                 (("run", "--shards", "4", "--turn", "true"), 2, "cannot be combined"),
                                 (("shards",), 1, "uses no shards")):
        done = ctl(node, *words)
        check(done.returncode == status and cause in done.stderr, f"{words}: {done.returncode} {done.stderr}")
    vectors = [line.split() for line in (ROOT / "tests/unit/vectors/shard-keys.txt").read_text().splitlines()[2:]]
    found = ctl(node, "shard-of", "1024", *(vector[0].lstrip("-") for vector in vectors)).stdout.split()
    check(found == [vector[3] for vector in vectors], f"shard-of prints {found}")


@case(seconds=35, timing=STEADY)
def shards_declared(world: World) -> None:
    """Declared shards are missed without `serve`, obey orders, and follow a reload. All hosts name a failing one."""
    site, script = Site(world), world.dir / "script"
    script.write_text("[ $ACTOR_SHARD != bad ] || exit 1\n" + COMMAND.replace("$0", "$HOST"))
    world.places = dict.fromkeys("ab", ("env", f"STATE_DIRECTORY={world.dir}"))
    service = f'shards = {{ door, yard }} exec = {{ sh, "{script}", "{world.dir}/log" }}'
    site.start("ab", *site.key("1"), service=service)
    a, b = site.agents.values()
    world.wait("vacancy", 15, lambda: "no host runs these shards: door, yard" in str(verdict_of(a)))
    site.serve("ab")
    await_loads(world, a=1, b=1)
    site.await_ok("ab")
    before = len(read_log(world))
    check((done := ctl(a, "restart")).returncode == 0, done)
    world.wait("two restarts", 2, lambda: len(read_log(world)) == before + 4)
    check("actorctl disable" in (done := ctl(a, "move")).stderr, done)
    check((done := ctl(b, "stop")).returncode == 0 and len(read_log(world)) == before + 6, done)
    check((done := ctl(a, "start")).returncode == 0, done)
    await_loads(world, a=1, b=1)
    for node in (a, b):
        file = world.dir / f"{node.name}.conf"
        file.write_text(file.read_text().replace("yard", "yard, bad"))
        check("start exec sh" in (done := ctl(node, "reload")).stdout, done)
    for node in (a, b):
        world.wait("failing shard", 25, lambda n=node: "shard bad keeps failing" in str(verdict_of(n)))
    await_entry(world, a, cause="shard-failed")
    world.nodes[-1].terminate()
    await_entry(world, a, cause="redundancy-lost", detail="no second host is ready to take over the shards")
    await_entry(world, a, cause="runner-stopped", detail="it gave up its shards")
    check("took over" not in (history := ctl(a, "history").stdout), f"the steady role is in the history: {history}")


@case(seconds=2)
def shards_are_checked(world: World) -> None:
    """A service's wrong shards are refused, and those of a voting group on UDP are accepted."""
    file = world.dir / "file"
    file.touch(0o644)
    for service, url, status, cause in (("shards = 4", "udp://127.0.0.1?peer=127.0.0.2", 0, ""),
                                        ("shards = { a, a }", "local:", 2, "named twice"),
                                        ("shards = 4 startup = 5", "local:", 2, "remove startup")):
        file.write_text(f"group g {{ voters = {{ a, b, c }} service {{ {service} exec = true }} }}\n")
        done = world.run("--check", "-c", str(file), "-n", "a", "-t", url)
        check(done.returncode == status and cause in done.stderr, done)
    file.write_text(manual.block("shards-declared").replace("/usr/local/bin/record", "/bin/true"))
    check((done := world.run("--check", "-c", str(file), "-t", "local:")).returncode == 0, done)


def start_example(world: World) -> tuple[subprocess.Popen, Node]:
    """examples/shards.c has two of four shards, and is the steady leader. It does not ask for that role, so the
    agent with the other shards has `never`."""
    program = subprocess.Popen([ACTORD.parent / "examples/shards", "c", world.url], stdout=subprocess.DEVNULL,
                               stderr=subprocess.PIPE, text=True)
    world.stack.enter_context(program)
    world.stack.callback(program.kill)
    node = start_agent(world, "a", "--shards", "door,yard,gate,roof", "--never", groups=("cameras",))
    world.wait("balance", 20, lambda: sorted(map(str, ask(node, "shards")["owners"])) == list("aacc"))
    check(world.await_event("steady-ping", 15, node=node)["leader"] == "c", "the program does not lead")
    return program, node


@case(seconds=20, timing=Timing(10, 1.5))
def shards_shutdown_stalled(world: World) -> None:
    """The hand-over and the close share the 2 s of a shutdown, even if the broker does not respond."""
    broker = world.start_broker()
    program, _ = start_example(world)
    start = broker.freeze()
    program.terminate()
    check(select.select([program.stderr], [], [], 10)[0] and "stopped" in program.stderr.readline(), "no end")
    check_duration(now() - start, 2.3, "the shutdown was slow")
    broker.thaw()


@case(seconds=25, timing=Timing(10, 1.5))
def shards_library_shutdown(world: World) -> None:
    """A shutdown ends the leadership at once, and the shards have their next owner when it ends."""
    program, _ = start_example(world)
    node = start_agent(world, "b", groups=("cameras",))
    wait_until(world.await_event("steady-ping", 10, node=node).mono + 3 * world.timing.gap)  # its first wait (L1)
    start = now()
    program.terminate()
    check(program.wait(10) == 0, "the program has failed")
    ended = now()
    pause = world.wait("takeover", 10, lambda: [e for e in world.events("shards", after=ended - 1) if e["owned"] == 4])
    world.note(f"taken {pause[0]['mono'] - ended:+.3f} s from the exit")
    check_duration(pause[0]["mono"] - ended, 0.2, "the shards have paused")
    check_duration(world.await_event("steady", 10, start, node=node).mono - start, 1, "the leadership has moved late")


def shards_crowd(world: World) -> None:
    """Fifty agents at the default timing are balanced within 15 s of the last one's start."""
    world.start_broker()
    nodes = [world.node(f"n{number}", "--shards", "256") for number in range(50)]
    start = now()

    def is_balanced() -> bool:
        loads = [next((event["owned"] for event in reversed(list(node.events)) if event.kind == "shards"), 0)
                 for node in nodes]
        return sum(loads) == 256 and set(loads) == {5, 6}
    world.wait("balance", 15, is_balanced)
    world.note(f"balanced {now() - start:.1f} s after the last start, "
               f"{now() - nodes[0].started_at:.1f} s after the first")
    check_duration(now() - start, 15, "the balance came late")


if os.environ.get("SHARD_CROWD") == "yes":  # ./check long_shards
    case(seconds=15, timing=Timing(10, 1.5))(shards_crowd)
