# SPDX-License-Identifier: MIT
"""Applies faults to a group, and compares every output about who is there with what has really happened."""

import collections
import json

import api
from case_serf import start_agents
from cases import SERF, case
from clock import check
from fleet_emulator import Fleet
from follow_program import Follower, calls_of, start_observer
from subscriber import stored_agent
from world import Timing, World

DEFAULTS = Timing(10.0, 1.5)
READERS = ("a", "p")  # the agent and the program whose outputs are read; neither reports itself
KINDS = {"online": "join", "offline": "leave"}


def by_name(events):
    histories = collections.defaultdict(list)
    for kind, name, *_ in events:
        if name not in READERS:
            histories[name].append(kind)
    return dict(histories)


def changes_in(events):
    return [(event["event"], event["member"]) for event in events if event["event"] in ("join", "leave")]


class Outputs:
    def __init__(self, world, options, words):
        self.world, self.truth = world, []
        self.taps = [world.tap("actor/g/event")]
        self.hooked = world.dir / "hooked"
        self.hooked.touch()
        hooks = [f"--on={kind}=echo {kind} $ACTOR_MEMBER >>{self.hooked}" for kind in ("join", "leave")]
        self.follower = Follower(world)
        self.publisher = stored_agent(world, "b", *options)
        self.follower.expect("complete", b="online")
        self.agent = stored_agent(world, "a", *options, *hooks)
        self.stream = api.Reader(self.agent.socket, world.changed, "/v1/events?confirmed=1&past=1")
        self.program = start_observer(world, "p", *words)

    def histories(self):
        published = [json.loads(heard.payload) for tap in self.taps for heard in list(tap.heard)]
        return {
            "the topic": by_name(changes_in({event["id"]: event for event in published}.values())),
            "hooks": by_name(line.split() for line in self.hooked.read_text().splitlines()),
            "the stream": by_name(changes_in(event for _, event in list(self.stream.events))),
            "actor_follow()": by_name((KINDS.get(state), name) for _, name, state, _ in self.follower.changes()),
            "callbacks": by_name(calls_of(self.program)),
        }

    def has_caught_up(self):
        """Fails as soon as an output has an event that has not happened."""
        truth, is_done = by_name(self.truth), True
        members = {name: kinds for name, kinds in truth.items() if not name.startswith("station")}
        for output, histories in self.histories().items():
            wanted = members if output == "callbacks" else truth
            for name, kinds in histories.items():
                check(
                    kinds == wanted.get(name, [])[: len(kinds)], f"{output}: {name} has {kinds}, not {wanted.get(name)}"
                )
            is_done &= histories == wanted
        return is_done

    def expect(self, kind, names, seconds=20):
        self.truth += [(kind, name) for name in names]
        try:
            self.world.wait(f"{kind} of {names} on all outputs", seconds, self.has_caught_up)
        finally:
            self.world.trace.append(f"the outputs: {self.histories()}")
        states = {name: kind for kind, name in self.truth} | dict.fromkeys(READERS, "join")

        def listed():
            rows = api.ask(self.agent.socket, "/v1/groups/g/names")[1]["names"]
            return {row["name"]: KINDS[row["state"]] for row in rows}

        self.world.wait(f"the list {states}", 10, lambda: listed() == states)
        self.follower.expect("complete", **dict.fromkeys(READERS, "online"))


def compare_outputs(world, *options, words=(), timeout=45):
    """`timeout` is the time in which a death during an outage of the broker is reported."""
    options = ("--summary", *options)
    outputs, broker = Outputs(world, options, words), world.broker
    fleet = Fleet([broker.port], 3 if "--stations" in options else 0, 5)
    world.stack.callback(fleet.close)
    members = {name: start_observer(world, name, *words) for name in "xyz"}
    outputs.expect("join", [*"bxyz", *fleet.apply("start")])

    members["x"].kill()
    members["y"].terminate()
    outputs.expect("leave", "xy")
    members["x"] = start_observer(world, "x", *words)
    outputs.expect("join", "x")

    broker.terminate()  # it sends every will
    broker.wait(10)
    members["z"].kill()
    dead = ["z", *fleet.apply("crash", fleet.stations[:1])]
    broker.start()
    outputs.taps.append(world.tap("actor/g/event"))
    outputs.expect("leave", dead, timeout)

    outputs.publisher.kill()
    members["x"].kill()
    outputs.expect("leave", "bx")
    stored_agent(world, "b", *options)
    start_observer(world, "z", *words)
    outputs.expect("join", [*"bz", *fleet.apply("start", fleet.stations[:1])])


@case(seconds=80, timing=DEFAULTS, partitioned=True)
def outputs_agree_on_mqtt(world: World) -> None:
    """The topic, hooks, the stream, the list, callbacks and a follower report each change once, and nothing else."""
    world.start_broker()
    compare_outputs(world, "--stations")


@case(seconds=180, timing=DEFAULTS, partitioned=True)
def outputs_agree_under_minimal(world: World) -> None:
    """The same under the profile `minimal`, whose members may take two minutes to reconnect."""
    world.start_broker()
    compare_outputs(world, "--stations", "--profile", "minimal", words=["minimal"], timeout=140)


@case(seconds=70, partitioned=True, real_clock=SERF)
def outputs_agree_on_serf(world: World) -> None:
    """The same for members on Serf, whose agents publish through `events-to`."""
    broker = world.start_broker()
    start_agents(world, "ab")
    world.timing, world.url = DEFAULTS, world.urls["b"]
    compare_outputs(world, "--events-to", broker.url)
