# SPDX-License-Identifier: MIT
"""Strict groups: an operator's slips and leftovers (rules Q27 and Q28)."""

import json
import math
import subprocess

from case_backup import is_intact, post
from case_store_recovery import current_leader, damage_marker, settle_members, store_marker
from case_strict import LONG_ELECTION, add, go_solo, members
from cases import case
from clock import check, now, wait_until
from ctl import ctl
from processes import Node
from site_of_hosts import verdict_of
from strict_cluster import await_one_cluster, roles, status
from world import World


def start_three(world: World, **how) -> list[Node]:
    """Returns the leader first."""
    nodes = members(world, "abc", **how)
    await_one_cluster(world, nodes)
    for node in nodes:
        add(node)
    first = current_leader(world, nodes)
    return [first, *(node for node in nodes if node is not first)]


def back_up(world: World, node: Node, *options: str) -> subprocess.CompletedProcess:
    """The file must be written, whatever the command says about it."""
    copy = world.dir / "backup"
    copy.unlink(missing_ok=True)
    done = ctl(node, *options, "strict", "backup", str(copy))
    check(copy.exists() and is_intact(copy), done)
    return done


@case(seconds=15)
def strict_change_keeps_majority(world: World) -> None:
    """With a dead voter, no command takes the vote of a living one, even right after the death."""
    first, second, dead = start_three(world, election=1)
    before = roles(first)
    dead.kill()
    for node, words in (
        (first, ["remove", second.name]),
        (second, ["demote", first.name]),
        (second, ["add", second.name]),
        (first, ["leave"]),
    ):
        done = ctl(node, "strict", *words)
        check(done.returncode == 1 and f"because {dead.name} is silent" in done.stderr, done)
        check(roles(first) == before, roles(first))
    check(add(second) == 4, "the cluster has stopped")
    check(ctl(second, "strict", "remove", dead.name).returncode == 0, "the dead voter cannot be removed")
    check(add(second) == 5, "the cluster has stopped")


@case(seconds=12)
def strict_promotion_needs_a_response(world: World) -> None:
    """A removed node can be promoted in one step, but not while it hangs."""
    nodes = members(world, "ab", expect=2, election=1)
    await_one_cluster(world, nodes)
    a, b = nodes

    def remove() -> None:
        world.wait("removal", 10, lambda: ctl(a, "strict", "remove", "b").returncode == 0 or len(roles(a)) == 1)
        world.wait("leader", 10, lambda: status(a)["role"] == "leader" and status(b)["stale"])
        add(a)

    remove()
    done = ctl(a, "strict", "promote", "b")
    check(done.returncode == 0 and roles(a) == [("a", "voter"), ("b", "voter")], done)
    add(b)
    remove()
    b.freeze()
    done = ctl(a, "strict", "promote", "b")
    check(done.returncode == 1 and "because b is silent" in done.stderr, done)
    check(add(a) == 4, "the cluster has stopped")
    b.thaw()


@case(seconds=8)
def strict_logged_change_is_unknown(world: World) -> None:
    """The majority hangs just before a change, which the leader logs and cannot commit."""
    first, second, third = start_three(world, election=LONG_ELECTION)
    second.freeze()
    third.freeze()
    done = ctl(first, "strict", "remove", third.name)
    check(done.returncode == 1 and "unknown outcome" in done.stderr, done)
    check(third.name not in dict(roles(first)), "the change was not logged")
    done = ctl(first, "strict", "remove", second.name)
    check("nothing was changed" in done.stderr and second.name in dict(roles(first)), done)
    second.thaw()
    third.thaw()


@case(seconds=3)
def strict_remove_needs_a_name(world: World) -> None:
    """An empty variable in a script removes nobody."""
    first, second, _ = start_three(world, election=LONG_ELECTION)
    done = ctl(second, "strict", "remove")
    check(done.returncode == 2 and "strict leave" in done.stderr and len(roles(first)) == 3, done)


@case(seconds=10)
def strict_repeated_commands_say_the_truth(world: World) -> None:
    """A hand-over to the leader itself or from a follower, and a second removal, each name their own cause."""
    leader, follower, removed = start_three(world)
    check("no other voter" in ctl(leader, "strict", "handover", leader.name).stderr, "to itself")
    check("does not lead" in ctl(follower, "strict", "handover", leader.name).stderr, "from a follower")
    check(ctl(leader, "strict", "remove", removed.name).returncode == 0, "the removal has failed")
    again = ctl(leader, "strict", "remove", removed.name)
    check("is no member" in again.stderr, again)


@case(seconds=50, partitioned=True)
def strict_two_clusters_are_degraded(world: World) -> None:
    """The lost majority returns after `solo`. Both sides say so, until it is reset."""
    world.overlap_allowed = math.inf  # each cluster has its own leader
    survivor, *lost = start_three(world, store=True)
    for node in lost:
        node.kill()
    go_solo(world, survivor)
    lost = members(world, "".join(node.name for node in lost), store=True)
    nodes = [survivor, *lost]

    def warns(node: Node) -> bool:
        done = ctl(node, "check")
        return done.returncode == 1 and "two holders" in done.stdout

    world.wait("the verdicts", 20, lambda: all(warns(node) for node in nodes))
    wait_until(now() + 20)  # longer than a single connection is remembered
    check(all(warns(node) for node in nodes), "the warning has ended")
    check("strict reset --delete" in verdict_of(survivor)["causes"][0]["remedy"], "the remedy is missing")
    check("two holders" in ctl(survivor, "strict", "status").stdout, "the status is silent")
    named = sorted(event["member"] for event in world.events("strict-foreign", node=survivor))
    check(named == sorted(node.name for node in lost), f"the events name {named}")
    for node in lost:
        check(ctl(node, "strict", "reset", "--delete").returncode == 0, f"{node.name} cannot be reset")
    world.wait("the end of the warning", 30, lambda: all(ctl(node, "check").returncode == 0 for node in nodes))


@case(seconds=10)
def strict_observer_misses_majority(world: World) -> None:
    """The leader outlives its majority, so the observer's connection to it stays up."""
    first, *others = start_three(world, election=1)
    (observer,) = members(world, "d", election=1)
    await_one_cluster(world, [first, *others, observer])
    check(status(observer)["quorum"], status(observer))
    lost = now()
    for node in others:
        node.kill()
    world.await_event("strict-lost", 10, after=lost, node=observer)
    seen = status(observer)
    check(seen["leader"] is None and not seen["quorum"] and "no quorum" in seen["waits_for"], seen)


@case(seconds=10)
def strict_backup_names_old_data(world: World) -> None:
    """A node outside the cluster fails, and an intact member without a majority warns."""
    first, second, removed = start_three(world, store=True, election=1)
    check(ctl(first, "strict", "remove", removed.name).returncode == 0, "the removal fails")
    world.await_word(removed, "was removed")
    done = back_up(world, removed)
    check(done.returncode == 1 and "was removed" in done.stderr, done)
    check(json.loads(back_up(world, removed, "--json").stdout)["stale"], "the JSON does not say so")
    check(post(removed, do="backup", what=str(world.dir / "own"))[1]["stale"], "the agent's own backup is silent")
    done = ctl(removed, "strict", "add", removed.name)
    check(done.returncode == 1 and f"`actorctl strict add {removed.name}` on a member" in done.stderr, done)

    second.kill()
    world.wait("the loss of the quorum", 10, lambda: not status(first)["quorum"])
    done = back_up(world, first)
    check(done.returncode == 0 and "warning" in done.stderr and "newer data" in done.stderr, done)
    (new,) = members(world, "d", store=True, election=1)
    done = back_up(world, new)
    check(done.returncode == 1 and "not been added" in done.stderr, done)


@case(seconds=15)
def strict_backup_names_lost_data(world: World) -> None:
    """A member of two or three has a damaged log. Its backup fails until a leader has sent the data."""
    for names in ("ab", "abc"):
        inner = world.inner()
        nodes = members(inner, names, expect=len(names), store=True)
        settle_members(inner, nodes)
        damaged = current_leader(inner, nodes)
        store_marker(damaged)
        for node in nodes:
            node.kill()
        damage_marker(inner, damaged.name)
        (damaged,) = members(inner, damaged.name, expect=len(names), store=True)
        inner.await_word(damaged, "if the other members can elect one")
        done = back_up(inner, damaged)
        check(done.returncode == 1 and "has lost data" in done.stderr, done)
        members(inner, names.replace(damaged.name, ""), expect=len(names), store=True)
        inner.wait("the recovery", 15, lambda node=damaged: status(node)["stale"] is None)
        check(back_up(inner, damaged).returncode == 0, "the backup still fails")
        inner.close()
