# SPDX-License-Identifier: MIT
"""Agents of this build and of the previous release share a group. The release is built from the history, so these
cases exist only with MIXED=yes."""

import os
import signal
from functools import partial

import api
from bridge import reasons, start_site
from case_cron import RAN, STANDBY, Run, start_pair
from case_udp import start_lan
from cases import case
from clock import check, now, wait_until
from ctl import ask, ctl, start_agent
from one_line import Job
from operated_group import Group
from previous import previous_actord
from processes import ACTORD, Broker, Node, free_port
from proxy import Proxy
from site_of_hosts import Site
from voting_pair import PAIR, await_causes, await_roles
from world import DEFAULTS, STEADY, World


def await_agreement(world: World, nodes: list[Node], leader: Node) -> None:
    def agree() -> bool:
        states = [api.ask(node.socket, "/v1/groups/g")[1] for node in nodes]
        indexes = {state.get("index") for state in states}
        return indexes == set(range(1, len(nodes) + 1)) and all(state["steady"] == leader.name for state in states)

    world.wait(f"indexes, and agreement on the leader {leader.name}", 30, agree)


def play_mixed(world: World, *options: str) -> None:
    old = previous_actord()
    first = start_agent(world, "old1", *options, program=old)
    world.await_event("steady", 20, node=first)
    nodes = [first, start_agent(world, "new1", *options), start_agent(world, "old2", *options, program=old),
             start_agent(world, "new2", *options)]
    await_agreement(world, nodes, first)
    world.await_all_tagged(nodes)
    for leader, successor in ((first, nodes[1]), (nodes[1], nodes[2])):
        done = ctl(leader, "handover", "--steady", successor.name)
        check(done.returncode == 0, done.stderr)
        await_agreement(world, nodes, successor)
    for victim in (nodes[2], nodes[1]):
        nodes.remove(victim)
        killed = victim.kill()
        world.wait(f"leave of {victim.name} on all nodes", 20, lambda v=victim, at=killed: all(
            any(event["member"] == v.name for event in world.events("leave", at, node)) for node in nodes))
    await_agreement(world, nodes, world.await_event("steady", 20, after=now()).node)


def mixed_mqtt(world: World) -> None:
    """On a broker, all take turns and agree on indexes, the steady role moves both ways, and all notice crashes."""
    world.start_broker()
    play_mixed(world)


def mixed_unicast(world: World) -> None:
    """The same over UDP, where members time each other out."""
    port = free_port()
    addresses = {name: f"127.0.0.{number}" for number, name in enumerate(("old1", "new1", "old2", "new2"), 2)}
    peers = "&".join(f"peer={address}" for address in addresses.values())
    world.urls = {name: f"udp://{address}:{port}?{peers}" for name, address in addresses.items()}
    play_mixed(world)


def mixed_encrypted(world: World) -> None:
    """The same with a key, where each release must accept the other's packets, and learns its labels from them."""
    world.start_broker()
    play_mixed(world, *Site(world).key("7"), "--tag", "site=north")
    for node in world.nodes:
        labelled = {event["member"] for event in world.events("peer", node=node) if event["tags"] == {"site": "north"}}
        check(len(labelled) == 3, f"{node.name} knows the labels of {labelled}")


def mixed_voting(world: World) -> None:
    """Two voters test their witness, and move the role both ways. Either wins the witness when the other crashes."""
    witness = world.start_broker()
    world.url = f"local:{world.dir}/bus"
    programs = {"a": previous_actord(), "b": ACTORD}

    def start(name: str) -> Node:
        return start_agent(world, name, *PAIR, "--witness", witness.url, program=programs[name])

    leader, standby = await_roles(world, [start(name) for name in programs])
    for _ in programs:
        asked = now()
        done = ctl(leader, "handover", "--steady", standby.name)
        check(done.returncode == 0, done.stderr)
        world.await_event("steady", 20, after=asked, node=standby)
        leader, standby = standby, leader
        await_causes(world, [leader, standby])
    for _ in programs:
        world.await_event("steady", 20, after=leader.kill(), node=standby)
        leader, standby = standby, start(leader.name)
        await_causes(world, [leader, standby])


def mixed_strict(world: World) -> None:
    """A strict group applies calls under a leader of either release."""
    programs = {"a": {"program": previous_actord()}, "b": {}, "c": {"program": previous_actord()}}
    nodes = [start_agent(world, name, "--strict", str(world.dir / f"{name}.db"), "--strict-expect", "3", **how)
             for name, how in programs.items()]
    for node in nodes:
        world.await_event("strict-ready", 20, node=node)
    total = 0
    for leader in nodes:
        ctl(world.await_event("steady", 20, after=now()).node, "strict", "handover", leader.name)
        world.wait(f"leadership of {leader.name}", 20, lambda n=leader: ctl(n, "is-leader").returncode == 0)
        for node in nodes:
            total += 1
            answer = ask(node, "call", "counter/c", "add", "1")
            check(answer.get("answer") == total, f"call {total} on {node.name}: {answer}")


def mixed_orders(world: World) -> None:
    """A host of the previous release and one of this build obey each other's orders, and share the history. The
    former keeps the mode through its upgrade."""
    group = Group(world, builds={"a": previous_actord().parent})
    for issuer, other in ("ab", "ba"):
        group.order(issuer, "move")
        group.order(other, "move")
        group.expect(f"{group.first} stop", f"{group.second} start", f"{group.second} stop", f"{group.first} start")
    for issuer, other in ("ab", "ba"):
        group.order(issuer, "stop", "--reason", f"by {issuer}")
        check(not list(group.dir.glob("*.runs")), f"the service runs after the stop of {issuer}")
        world.wait("the stop in the history", 10, lambda i=issuer, o=other: any(
            entry["detail"] == f"by {i}" for entry in ask(group.agents[o], "history")))
        group.order(other, "start")
        check(len(list(group.dir.glob("*.runs"))) == 1, f"not one service after the start of {other}")
    group.order("b", "stop", "--reason", "upgrade")
    group.cut_power("a", "b")
    group.builds.clear()
    group.boot("a")
    check(ask(group.agents["a"], "-g", "g", "status")["verdict"]["mode"]["reason"] == "upgrade", "the mode is lost")


def mixed_bridge(world: World) -> None:
    """A member of the previous release expires when its site dies, and a silent one that lives answers and stays."""
    world.start_broker()
    site = start_site(world)
    new = start_agent(world, "new")
    world.node("silent", "--value", "null", program=previous_actord())
    dead = world.node("dead", program=previous_actord(), url=site.url)
    world.wait("join of the silent member", 20, lambda: reasons(world, new, "silent", 0))
    world.await_all_tagged([new, dead])
    cut = site.kill()
    dead.kill()
    world.wait("leave of the dead member", 45, lambda: reasons(world, new, "dead", cut))
    world.await_turns(7, after=now())
    check(reasons(world, new, "dead", cut) == ["expired"], "the dead member has not expired exactly once")
    check(not reasons(world, new, "silent", cut), "the silent member has left")


def play_silence(world: World, dead_after: float, *options: str, site: Broker | None = None) -> None:
    """More members than the ring holds stay for two rotations, and one of the previous release then dies. Later nodes
    of both releases do not know that `idle` takes no turns. A site's broker dies with that member."""
    old = previous_actord()
    world.node("idle", "--value", "null", *options, program=old)
    world.node("old0", *options, program=old)
    world.await_turns(3)
    world.node("old1", *options, program=old)
    new = [world.node(f"new{number}", *options) for number in range(2)]
    world.await_turns(3, after=now())
    victim = world.node("victim", *options, program=old)
    world.await_turns(40, after=now())
    leaves = [(event.node.name, event["member"], round(event.mono - world.start)) for event in world.events("leave")]
    check(not leaves, f"these nodes have dropped living members: {leaves}")
    if site is not None:
        site.kill()
    frozen = victim.freeze()
    for node in new:
        world.wait("leave of the dead member", dead_after, partial(reasons, world, node, "victim", frozen))
        check(reasons(world, node, "victim", frozen) == ["expired"], "the dead member has not expired exactly once")
    victim.kill()
    check({event["member"] for event in world.events("leave")} == {"victim"}, "a living member has left")


def mixed_silence_on_udp(world: World) -> None:
    """Under the profile minimal, members of the previous release respond to questions, and so stay until they die."""
    start_lan(world, ["idle", "old0", "old1", "victim", "new0", "new1"])
    play_silence(world, 15 * world.timing.cycle, "--profile", "minimal", "--nodes", "2")


def mixed_silence_on_mqtt(world: World) -> None:
    """The same on a broker, which gets no will for the victim, because that is behind a bridge."""
    world.start_broker()
    site = start_site(world)
    world.urls["victim"] = site.url
    play_silence(world, 3 * world.timing.cycle + 7.5 + 10 * world.timing.gap, "--nodes", "2", site=site)


def mixed_switch_to_hold(world: World) -> None:
    """Two lines are upgraded, switched to `hold` and switched back, one at a time. In each state, the leader's
    connection is reset, and the leader crashes, on either host. The command never runs twice."""
    job, old = Job(world), {"program": previous_actord()}
    cables = {name: Proxy(world.broker.port) for name in "ab"}
    settings = dict.fromkeys("ab", ((), old))
    lines = {}

    def start(name: str) -> None:
        options, how = settings[name]
        lines[name] = job.start("--name", name, *options, url=cables[name].url, stop=100, **how)

    def await_pair() -> str:
        wait_until(now() + 25)
        job.check_alone()
        running = [name for name, line in lines.items() if line.is_running()]
        check(len(running) == 1, f"the command runs on {running}")
        return running[0]

    for name, cable in cables.items():
        world.stack.callback(cable.close)
        start(name)
    for setting in ((), {}), (("--hold",), {}), ((), {}), (("--hold",), {}), ((), old):
        for name in "ab":
            await_pair()
            lines[name].terminate()
            # The line ends by the signal, because its command does not exit with 0.
            lines[name].expect(-signal.SIGTERM, 15)
            settings[name] = setting
            start(name)
            for _ in "ab":
                for pair in list(cables[await_pair()].pairs):
                    pair.close()
                leader = await_pair()
                lines[leader].kill()
                job.await_start(15, now())
                start(leader)
    await_pair()


def mixed_cron(world: World) -> None:
    """An idle leader of the previous release gives way to a cron run, and one that has run the job does not."""
    for has_crontab in (False, True):
        inner = world.inner()
        inner.start_broker()
        leader, standby = start_pair(inner, program=previous_actord())
        if has_crontab:
            Run(inner, leader).expect(RAN)
        run = Run(inner, standby)
        if has_crontab:
            leader.terminate()
        status, output = run.result(5)
        check(status == STANDBY[0] if has_crontab else (status, output) == RAN, (status, output))
        inner.close()


if os.environ.get("MIXED") == "yes":
    case(seconds=250, timing=DEFAULTS)(mixed_cron)
    case(seconds=1500, timing=DEFAULTS, slack=0.02)(mixed_switch_to_hold)
    for function in (mixed_silence_on_udp, mixed_silence_on_mqtt):
        case(seconds=200, timing=STEADY)(function)
    for function in (mixed_mqtt, mixed_bridge, mixed_unicast, mixed_encrypted, mixed_voting, mixed_strict,
                     mixed_orders):
        case(seconds=40, timing=STEADY)(function)
