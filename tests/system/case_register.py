# SPDX-License-Identifier: MIT
"""The members in the register: what a subscriber sees through restarts of the broker and of agents."""

import json
import shutil
import signal

import api
from cases import case
from clock import check, now, wait_until
from subscriber import Subscriber, read_state, stored_agent
from world import TOLERANT, World


def program(world, name, *options):
    """A member that publishes no events."""
    return world.node(name, "--topics", "none", *options)


def stored_as_online(segment):
    lines = [json.loads(line) for line in segment.read_text().split("\n")[:-1]]
    return {line[1][0] for line in lines if line[0] == "member" and line[1][2] == "online"}


def has_stored_leave(segment):
    """Until the broker has acknowledged the leave, the row says that the topic ends with a join."""
    rows = [line for line in segment.read_text().split("\n")[:-1] if line.startswith('["member"')]
    return any('"offline"' in row and '"joined"' not in row for row in rows)


def await_timeout(world):
    """Waits for longer than an agent waits for a missing member."""
    for _ in range(4):
        world.await_turns(3, now())


@case(seconds=45, timing=TOLERANT, long_lease=True, partitioned=True)
def register_outlasts_the_broker(world: World) -> None:
    """Restarts of the broker cause no event and run no hook. A member that dies meanwhile leaves once."""
    world.start_broker()
    topic, hooked = Subscriber(world), world.dir / "hooked"
    agents = [stored_agent(world, "a", "--states", "--on", f"leave=echo $ACTOR_MEMBER >>{hooked}"),
              stored_agent(world, "b", "--states")]
    program(world, "x")
    victim = program(world, "y")
    topic.expect("join", "abxy")
    world.await_turns(2, now())
    for dies in False, True:
        with topic.broker_restart(agents):
            if dies:
                victim.kill()
        world.await_turns(3, now())
    topic.expect("leave", "y", 30)
    await_timeout(world)
    topic.expect_nothing()
    printed = [(event.node.name, event["member"]) for event in world.events("leave") if event.node in agents]
    check(sorted(printed) == [("a", "y"), ("b", "y")], f"the agents have printed the leaves {printed}")
    check(hooked.read_text() == "y\n", f"the hook has run for {hooked.read_text()!r}")
    check(read_state(world, "y", "offline")["reason"] == "expired", "the state has another reason")
    read_state(world, "x", "online")


@case(seconds=130, timing=TOLERANT, long_lease=True)
def register_waits_for_a_member_that_saves_traffic(world: World) -> None:
    """A member's announced delay between attempts lengthens only its own wait, also after the agent's restart."""
    world.start_broker()
    topic, agent = Subscriber(world), stored_agent(world, "a")
    members = [program(world, "x"), program(world, "y", "--profile", "minimal")]
    topic.expect("join", "axy")
    agent.terminate()
    topic.expect("leave", "a")
    agent.wait(5)
    for member in members:
        member.kill()
    restarted = now()
    stored_agent(world, "a")
    topic.expect("join", "a")
    topic.expect("leave", "x", 30)
    (leave,) = topic.expect("leave", "y", 120)
    check(leave["mono"] - restarted > 120, f"the agent has waited for only {leave['mono'] - restarted:.0f} s")


@case(seconds=60, timing=TOLERANT, long_lease=True)
def sleep_needs_no_witness(world: World) -> None:
    """A host that vanishes while no agent runs is asleep, if it has `away` in all groups and has left no record."""
    world.start_broker()
    topic, records = Subscriber(world), world.tap("actor/@/+")
    agent, file = stored_agent(world, "a", "--states"), world.dir / "x.conf"
    file.write_text("group g { }\n")
    desk = world.node("x", "--topics", "none", "--config", str(file), groups=())
    cut = program(world, "y", "--away", "600")
    (world.dir / "z.conf").write_text("group g { }\ngroup lab { away = 600 }\n")
    other = world.node("z", "--topics", "none", "--config", str(world.dir / "z.conf"), groups=())
    topic.expect("join", "axyz")
    file.write_text("group g { away = 900 }\ngroup lab { away = 600 }\n")
    desk.process.send_signal(signal.SIGHUP)

    def stated():
        return {row["name"]: row["about"].get("away") for row in api.ask(agent.socket, "/v1/groups/g")[1]["members"]}

    world.wait("the stated times", 10, lambda: stated() == {"x": 600, "y": 600, "z": None})
    record = next(each.payload for each in list(records.heard) if each.topic.endswith("/y"))
    agent.terminate()
    topic.expect("leave", "a")
    agent.wait(5)
    for node in desk, cut, other:
        node.terminate()
        node.wait(10)
    records.publish("actor/@/y", record, retain=True)  # as after a power cut of the host and the broker

    stored_agent(world, "a", "--states")
    topic.expect("join", "a")
    topic.expect("leave", "yz", 30)
    check("until" in read_state(world, "x", "asleep"), "the state has no time of return")
    await_timeout(world)
    topic.expect_nothing()


@case(seconds=40, timing=TOLERANT, long_lease=True)
def register_outlasts_the_agent(world: World) -> None:
    """A restarted agent publishes what has changed and nothing else, and then leaves its disk alone."""
    world.start_broker()
    topic, file = Subscriber(world), world.dir / "a" / "g+a.journal" / "0000000000000001.jsonl"
    agent, victim = stored_agent(world, "a"), program(world, "x")
    program(world, "y")
    topic.expect("join", "axy")
    world.wait("the stored rows", 5, lambda: file.exists() and stored_as_online(file) == set("axy"))
    agent.kill()
    victim.kill()
    program(world, "z")
    stored_agent(world, "a")
    topic.expect("join", "z")
    topic.expect("leave", "x", 30)
    world.wait("the stored leave", 5, lambda: has_stored_leave(file))
    written = file.stat().st_mtime_ns
    await_timeout(world)
    topic.expect_nothing()
    check(file.stat().st_mtime_ns == written, "an idle agent has written its register")


@case(seconds=40, timing=TOLERANT, long_lease=True)
def restored_agent_repeats_the_members_events(world: World) -> None:
    """The only agent's backup lacks its own leave and that of a member. Both get their joins."""
    world.start_broker()
    topic, file = Subscriber(world), world.dir / "a" / "g+a.journal" / "0000000000000001.jsonl"
    agent, member = stored_agent(world, "a"), program(world, "x")
    topic.expect("join", "ax")
    await_timeout(world)
    check(stored_as_online(file) == set("ax"), "the rows are not stored")
    shutil.copytree(world.dir / "a", world.dir / "backup")
    member.kill()
    topic.expect("leave", "x")
    wait_until(now() + 5)  # a copy is recognized by being younger than its content
    agent.terminate()
    topic.expect("leave", "a")
    agent.wait(5)
    shutil.rmtree(world.dir / "a")
    shutil.copytree(world.dir / "backup", world.dir / "a")
    stored_agent(world, "a")
    program(world, "x")
    topic.expect("join", "ax", 30)


@case(seconds=30, timing=TOLERANT, long_lease=True)
def register_delays_and_forgets(world: World) -> None:
    """`leave-after` hides a restart, `away` shows as asleep, and `forget` clears a name on all agents."""
    world.start_broker()
    topic = Subscriber(world)
    a, b = (stored_agent(world, name, "--states", "--leave-after", "8") for name in "ab")
    member, sleeper = program(world, "x", "--leave-after", "8"), program(world, "y", "--away", "600")
    topic.expect("join", "abxy")
    member.kill()
    world.wait("the engine's leave", 5, lambda: len(api.ask(a.socket, "/v1/groups/g")[1]["members"]) == 2)
    member = program(world, "x", "--leave-after", "8")
    world.wait("its return", 5, lambda: len(api.ask(a.socket, "/v1/groups/g")[1]["members"]) == 3)
    sleeper.terminate()
    check("until" in read_state(world, "y", "asleep"), "the state has no time of return")
    check(api.ask(a.socket, "/v1/groups/g/forget", "POST", {"name": "x"})[0] == 409, "a living member is forgotten")
    killed = member.kill()
    topic.expect("leave", "x", 15)
    check(world.await_event("leave", 5, node=a).mono >= killed + 8, "the agent's own event is early")
    check(read_state(world, "x", "offline")["reason"] == "lost", "the state has another reason")
    states = world.tap("actor/g/state/x")
    world.wait("forget", 5, lambda: api.ask(b.socket, "/v1/groups/g/forget", "POST", {"name": "x"})[0] == 200)
    world.wait("the cleared topic", 5, lambda: states.heard and not states.heard[-1].payload)
    check(api.ask(a.socket, "/v1/groups/g/forget", "POST", {"name": "x"})[0] == 404, "one agent keeps the name")
    world.wait("a verdict without x", 10, lambda: "x is silent" not in json.dumps(api.ask(a.socket, "/v1/groups/g")[1]))
    program(world, "y")
    read_state(world, "y", "online")
    api.ask(b.socket, "/v1/groups/g/away", "PUT", 600)
    b.terminate()
    read_state(world, "b", "asleep")
    topic.expect_nothing()


@case(seconds=10, timing=TOLERANT, long_lease=True)
def register_survives_its_disk(world: World) -> None:
    """A damaged and an unwritable register each get a warning, and the agent goes on from memory."""
    world.start_broker()
    topic, directory = Subscriber(world), world.dir / "a"
    (directory / ".g+a.register.new").mkdir(parents=True)  # blocks each write, also for root
    (directory / "g+a.register").write_text('{"format":1}\n["x",1,"onl')
    agent, member = stored_agent(world, "a"), program(world, "x")
    world.await_word(agent, r"cannot read .*g\+a.register: a line is damaged")
    topic.expect("join", "ax")
    world.await_word(agent, r"g\+a.register cannot be written")
    member.kill()
    topic.expect("leave", "x")
    check((directory / "g+a.register.unread").exists(), "the damaged file is lost")
    (directory / ".g+a.register.new").rmdir()
    world.wait("a stored register", 15, (directory / "g+a.register").exists)


FORMAT_1 = {
    "g+a.register": ['["x",3,"offline","lost",0,0,4102444800000,4102444790000,4102444800000,0,{}]'],
    "g+a.stations": ['["s",7,"online","new",5,110,4102444700000,4102444700000,4102444700000,0,{}]'],
    "g+a.stations-recent": ['["s",8,"asleep","new",5,3600,4102444800000,4102444800000,4102444700000,0,{"ip":"::1"}]'],
}


@case(seconds=6, timing=TOLERANT, long_lease=True)
def register_reads_format_1(world: World) -> None:
    """The files of format 1 open whole."""
    world.start_broker()
    (world.dir / "a").mkdir()
    for name, rows in FORMAT_1.items():
        (world.dir / "a" / name).write_text("\n".join([json.dumps({"format": 1, "serial": 6}), *rows, "end\n"]))
    agent = stored_agent(world, "a", "--stations")
    state = read_state(world, "x", "offline")
    check((state["reason"], state["seen"]) == ("lost", "2099-12-31T23:59:50.000Z"), f"the member has {state}")
    (station,) = api.ask(agent.socket, "/v1/groups/g/stations")[1]["stations"]
    check((station["until"], station["ip"]) == ("2100-01-01T01:00:00.000Z", "::1"), f"the station has {station}")


@case(seconds=40, timing=TOLERANT)
def thawed_agent_revives_no_state(world: World) -> None:
    """An agent that was frozen, and is alone now, does not write the states of the dead as online."""
    world.start_broker()
    options = ("--states", "--leave-after", "5")
    topic = Subscriber(world)
    first, second = (stored_agent(world, name, *options) for name in "ab")
    member = program(world, "x")
    topic.expect("join", "abx")
    await_timeout(world)
    second.freeze()
    member.kill()
    topic.expect("leave", "bx", 40)
    read_state(world, "x", "offline")
    first.terminate()
    first.wait(10)
    tap = world.tap("actor/g/state/x", "actor/g/state/a")
    read_state(world, "a", "offline")
    second.thaw()
    world.wait("both leaves", 40, lambda: len(world.events("leave", node=second)) >= 2)
    read_state(world, "b", "online")
    states = [json.loads(heard.payload)["state"] for heard in list(tap.heard)]
    check(set(states) == {"offline"}, f"the states were {states}")


@case(seconds=8, timing=TOLERANT, long_lease=True)
def stopping_agent_writes_its_own_state(world: World) -> None:
    """The state of an agent that stops becomes offline, even if the writer of the states cannot act."""
    world.start_broker()
    writer = stored_agent(world, "a", "--states")
    read_state(world, "a", "online")
    other = stored_agent(world, "b", "--states")
    read_state(world, "b", "online")
    writer.freeze()
    other.terminate()
    state = read_state(world, "b", "offline")
    check((state["reason"], state["node"]) == ("left", "b"), state)
