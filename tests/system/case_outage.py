# SPDX-License-Identifier: MIT
"""What members conclude from silence and disconnections (rules H5, L3, L9)."""

from case_links import key_options
from case_strict import KEY, LONG_ELECTION, members
from case_udp import host_of, start_lan
from cases import case
from clock import check, check_duration, check_unless_stalled, now
from ctl import ask, ctl, start_agent
from service_group import Service, await_leader, serve
from world import STEADY, Node, Timing, World

DEFAULTS = Timing(10.0, 1.5)
LONG_TURNS = Timing(600.0, 0.5)  # no member can miss a turn


def serve_with_key(world: World) -> tuple[Node, Service]:
    """Returns the leader and the running service of an encrypted pair."""
    nodes = [start_agent(world, name, *key_options(world)) for name in "ab"]
    first = world.await_event("steady", 15).node
    leader, follower = sorted(nodes, key=lambda node: node is not first)
    service = serve(world, [leader, follower])
    world.wait("both members", 10, lambda: all(world.events("join", node=node) for node in nodes))
    return leader, service


def check_job_undisturbed(world: World, leader: Node, service: Service, down: float, up: float) -> None:
    check_unless_stalled(service.history() == [f"start {leader.name}"] and not world.events("unsteady"),
                         f"the job was interrupted by an outage of {up - down:.2f} s: {service.history()}",
                         DEFAULTS.gap / 2, down)


@case(seconds=22, timing=DEFAULTS)
def job_outlasts_broker_restart_with_key(world: World) -> None:
    """A disconnection ends no role in an encrypted group either."""
    broker = world.start_broker()
    leader, service = serve_with_key(world)
    down = broker.kill()
    world.await_event("link-down", 5, down, leader)
    broker.start()
    up = world.await_event("link-up", 5, down, leader).mono
    world.await_event("steady", 10, after=up + 3 * DEFAULTS.gap)
    check_job_undisturbed(world, leader, service, down, up)


@case(seconds=60, timing=DEFAULTS)
def pair_with_key_returns_together(world: World) -> None:
    """The leader may take the other member's packets for a crowd, but skips the delay for one (J1)."""
    broker = world.start_broker()
    leader, service = serve_with_key(world)
    for _ in range(5):
        down = broker.kill()
        world.await_event("link-down", 5, down, leader)
        listening = broker.start()
        up = world.await_event("link-up", 5, down, leader).mono
        check_unless_stalled(up - listening < 0.5, f"the leader returned after {up - listening:.2f} s", 0.2, down)
        world.await_event("steady", 15, after=up + DEFAULTS.cycle)
        check_job_undisturbed(world, leader, service, down, up)


@case(seconds=8, timing=LONG_TURNS)
def dead_member_leaves_on_udp(world: World) -> None:
    """The leader and a follower both notice the death of another follower, and a living one stays."""
    start_lan(world, "abc")
    nodes = world.group("abc")
    leader = world.await_event("steady", 10).node
    dead, living = (node for node in nodes if node is not leader)
    world.wait("all members", 10, lambda: all(len(world.events("join", node=node)) == 2 for node in nodes))
    died = dead.kill()
    for node in (leader, living):
        left = world.await_event("leave", 6 * LONG_TURNS.gap, died, node)
        check_unless_stalled((left["member"], left["reason"]) == (dead.name, "expired"), left.data,
                             LONG_TURNS.gap, died)
        check_duration(left.mono - died, 5.25 * LONG_TURNS.gap, f"{node.name} noticed it only later: {left.data}")


@case(seconds=10, timing=LONG_TURNS)
def dead_strict_member_leaves_on_udp(world: World) -> None:
    """Members of a strict group take no turns, so only their heartbeats show that they are alive."""
    start_lan(world, "abc")
    key = world.dir / "key"
    key.write_text(KEY)
    nodes = members(world, "abc", "--strict-key", str(key), election=LONG_ELECTION)
    leader = world.await_event("steady", 10).node
    dead, living = (node for node in nodes if node is not leader)
    world.wait("all members", 10, lambda: all(len(world.events("join", node=node)) == 2 for node in nodes))
    died = dead.kill()
    for node in (leader, living):
        left = world.await_event("leave", 5.25 * LONG_TURNS.gap, died, node)
        check_unless_stalled((left["member"], left["reason"]) == (dead.name, "expired"), left.data,
                             LONG_TURNS.gap, died)


@case(seconds=14, timing=STEADY)
def leader_behind_own_firewall_ends(world: World) -> None:
    """The leader's kernel refuses its heartbeats, so its role ends before the deputy's begins."""
    world.overlap_allowed = float("inf")  # of turns, which need no acknowledgement on UDP
    lan = start_lan(world, "ab")
    world.group("ab")
    old = world.await_event("steady", 10).node
    world.await_event("steady-ping", 5)
    blocked = now()
    lan.host(host_of(lan, old, "ab")).run("nft", "-f", "-", given=(
        "table inet mute { chain out { type filter hook output priority 0; meta l4proto udp drop; }; }\n"))
    ended = world.await_event("unsteady", 5, blocked, old)
    new = world.await_event("steady", 10, ended.mono, but=old)
    world.await_event("steady", 10, new.mono + 4 * STEADY.gap, new.node)
    check(not world.events("steady", ended.mono, old), f"{old.name} leads again although it cannot send")


@case(seconds=12, timing=STEADY)
def no_leader_is_named_after_its_lease(world: World) -> None:
    """A disabled node sends nothing, and so cannot tell a frozen leader from a fault of its own connection."""
    world.start_broker()
    leader, other = await_leader(world, [start_agent(world, name, "--keepalive", "60") for name in "ab"])
    check(ctl(other, "disable").returncode == 0, "the node cannot be disabled")
    world.wait("the leader's name", 5, lambda: ask(other, "status")["groups"][0]["steady"] == leader.name)
    leader.freeze()
    world.wait("the end of the name", 3, lambda: ask(other, "status")["groups"][0]["steady"] is None)
