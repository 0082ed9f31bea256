# SPDX-License-Identifier: MIT
"""A running group is upgraded one agent at a time, while members come and go. Needs MIXED=yes."""

import json
import os
import subprocess

import api
from case_serf import start_agents
from cases import SERF, case
from clock import check, deadline, now, wait_until
from ctl import ctl, start_agent
from follow_program import start_observer
from previous import previous_actord
from processes import ACTORD, ROOT
from subscriber import Subscriber, stored_agent
from world import DEFAULTS

AGENTS = ("a", "b", "c")
PROGRAMS = [f"{kind}{number}" for kind in "xy" for number in range(2 * len(AGENTS) + 1)]


def start_guarded_broker(world):
    """The ACL of the manual, which the upgrade does not change. The test's own subscribers are anonymous."""
    passwords, acl = world.dir / "passwords", world.dir / "rules.acl"
    passwords.write_text("".join(f"{name}:{name}\n" for name in (*AGENTS, *PROGRAMS)))
    subprocess.run(["mosquitto_passwd", "-U", str(passwords)], check=True, capture_output=True, timeout=deadline(10))
    acl.write_text("topic readwrite #\n" + (ROOT / "doc/acl/fleet.acl").read_text().replace("backup", "g"))
    passwords.chmod(0o644)
    acl.chmod(0o644)
    rules = (f"password_file {passwords}", f"acl_file {acl}")
    broker = world.start_broker("allow_anonymous true", *rules, "log_type debug")
    world.urls = {name: broker.url.replace("://", f"://{name}:{name}@") for name in (*AGENTS, *PROGRAMS)}


class Upgrade:
    """Each step accounts for all events."""

    def __init__(self, world, options, words, start):
        self.world, self.options, self.words, self.start_agent = world, options, words, start
        self.topic, self.agents, self.round = Subscriber(world), {}, 0
        for name in AGENTS:
            self.start(name, previous_actord())
        self.programs = self.start_programs()

    def start(self, name, program):
        self.agents[name] = self.start_agent(self.world, name, *self.options, program=program)
        self.topic.expect("join", [name], 30)

    def start_programs(self):
        programs = [start_observer(self.world, f"{kind}{self.round}", *self.words) for kind in "xy"]
        self.topic.expect("join", [program.name for program in programs], 30)
        return programs

    def replace_programs(self):
        """One crashes, the other ends in order, and two new ones start."""
        crashing, ending = self.programs
        crashing.kill()
        ending.terminate()
        events = self.topic.expect("leave", [crashing.name, ending.name], 40)
        check({event["member"] for event in events if event["reason"] == "left"} == {ending.name}, events)
        self.round += 1
        self.programs = self.start_programs()

    def upgrade(self, name):
        self.agents[name].terminate()
        self.agents[name].wait(10)
        self.topic.expect("leave", [name], 30)
        self.replace_programs()
        self.start(name, ACTORD)
        self.replace_programs()


def missing_on(agent):
    return sorted(row["name"] for row in api.ask(agent.socket, "/v1/groups/g/names?state=missing")[1]["names"])


def play_upgrade(world, *options, words=(), timeout=45, start=stored_agent):
    """After `timeout`, a restarted agent has given up the members of its file."""
    group = Upgrade(world, options, words, start)
    for name in "bac":
        group.upgrade(name)
        wait_until(now() + timeout)
        group.topic.expect_nothing()
    if start is stored_agent:
        check(ctl(group.agents["a"], "forget", "x1").returncode == 0, "x1 was not forgotten")
        crashed = [f"x{number}" for number in range(group.round) if number != 1]
        world.wait("the crashed programs on each agent", 20, lambda: all(
            [name for name in missing_on(agent) if name[0] == "x"] == crashed for agent in group.agents.values()))
    return group


def check_nothing_denied(world):
    denied = [line for line in world.broker.log.read_text().splitlines() if "Denied" in line]
    check(not denied, f"the broker denies {denied[:1]}")


def mixed_members(world):
    """On a broker with the old ACL, no event is lost, false or repeated."""
    start_guarded_broker(world)
    play_upgrade(world)
    check_nothing_denied(world)


def mixed_members_without_files(world):
    """The same for agents without a state directory."""
    world.start_broker()
    play_upgrade(world, start=start_agent)


def mixed_members_minimal(world):
    """The same under the profile `minimal`, where some agent also keeps the list of members."""
    start_guarded_broker(world)
    tap = world.tap("actor/g/members")
    group = play_upgrade(world, "--profile", "minimal", words=["minimal"], timeout=150)
    present = sorted([*AGENTS, *(program.name for program in group.programs)])
    check(sorted(json.loads(tap.heard[-1].payload)["members"]) == present, tap.heard[-1].payload)
    check_nothing_denied(world)


def mixed_mutes(world):
    """A mute that is set on either release reaches the other, and outlasts the upgrade."""
    start_guarded_broker(world)
    topic, old = Subscriber(world), stored_agent(world, "a", program=previous_actord())
    agents = [old, *(stored_agent(world, name) for name in "bc")]
    programs = [start_observer(world, name) for name in ("x0", "x1", "x2")]
    topic.expect("join", [*AGENTS, "x0", "x1", "x2"], 30)
    for agent, words in (old, ("x0", "--for", "1h")), (agents[1], ("x1", "--for", "1h")):
        world.wait("the mute", 30, lambda agent=agent, words=words: ctl(agent, "mute", *words).returncode == 0)
    for program in programs:
        program.kill()
    topic.expect("leave", ["x0", "x1", "x2"], 40)
    world.wait("only x2 missing on each agent", 20, lambda: all(missing_on(agent) == ["x2"] for agent in agents))
    old.terminate()
    check(old.wait(10) == 0, "the previous release has failed")
    topic.expect("leave", ["a"], 30)
    upgraded = stored_agent(world, "a")
    topic.expect("join", ["a"], 30)
    world.wait("only x2 missing on the upgraded agent", 20, lambda: missing_on(upgraded) == ["x2"])
    check_nothing_denied(world)


def mixed_members_on_serf(world):
    """The same on Serf, whose agents publish through `events-to`."""
    broker = world.start_broker()
    start_agents(world, "".join(AGENTS))
    world.timing, world.url = DEFAULTS, world.urls["a"]
    play_upgrade(world, "--events-to", broker.url)


if os.environ.get("MIXED") == "yes":
    for function in (mixed_members, mixed_members_without_files, mixed_members_minimal, mixed_mutes):
        case(seconds=120, timing=DEFAULTS, slack=0.02)(function)
    case(seconds=330, partitioned=True, real_clock=SERF)(mixed_members_on_serf)
