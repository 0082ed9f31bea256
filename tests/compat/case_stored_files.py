# SPDX-License-Identifier: MIT
"""The files that `freeze` had a release store open in this build, with the same contents."""

import datetime
import gzip
import json
import os
import pathlib
import re
import shlex
import shutil
from typing import Any

import api
from cases import case
from clock import Skip, check
from ctl import ask, ctl, start_agent
from processes import Node, free_port
from release import HERE, Release, execute, for_releases_with
from site_of_hosts import COMMAND, Site
from stored_cluster import administer, await_ready, check_same, reserve_cluster, start_member
from world import Timing, World

CONTENTS = "stored/contents.json"
MEMBERS = "abc"
PEER_NAME, PEER_IP, OWN_IP = "peer-b", "127.0.0.3", "127.0.0.2"
ADDRESSES = f"stored/a+{OWN_IP}+PORT.addresses"
REASON = 'new "disk"\nGrüße'


def unpack(world: World, release: Release) -> dict[str, Any]:
    """Returns what the release reported about these files."""
    reserve_cluster(world, release)
    for path in release.dir.glob("stored/*.gz"):
        (world.dir / path.stem).write_bytes(gzip.decompress(path.read_bytes()))
    return json.loads((release.dir / CONTENTS).read_text())


def check_reads(node: Node, contents: dict[str, Any]) -> None:
    for query, value in contents["reads"].items():
        check_same(query, ask(node, "read", *shlex.split(query)).get("answer"), value)


def with_hosts(world: World, hosts: str) -> list[str]:
    """A prefix for a command whose only name service is this hosts file."""
    (world.dir / "hosts").write_text(hosts)
    (world.dir / "nsswitch.conf").write_text("hosts: files\n")
    script = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/nsswitch.conf" /etc/nsswitch.conf && exec "$@"'
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    prefix = ["unshare", "--mount", *user, "sh", "-c", script, str(world.dir)]
    done = execute(*prefix, "true")
    if done.returncode != 0:
        raise Skip(f"mount namespaces are not allowed here: {done.stderr.strip()}")
    return prefix


def start_unicast(world: World, port: int, hosts: str) -> Node:
    """The node a, which knows its peer by name and stores the address in the case's directory."""
    world.timing = Timing(3.0, 0.75)
    prefix = [*with_hosts(world, hosts), "env", f"STATE_DIRECTORY={world.dir}"]
    return world.node("a", url=f"udp://{OWN_IP}:{port}?peer={PEER_NAME}", prefix=prefix)


@case(seconds=8)
@for_releases_with(CONTENTS)
def frozen_cluster(world: World, release: Release) -> None:
    """The three members resume their cluster without a repair, and a new member restores the backup."""
    contents = unpack(world, release)
    nodes = [start_member(world, name, "--strict-expect", "3") for name in MEMBERS]
    await_ready(world, *nodes)
    for node in nodes:
        check_same(f"the id of {node.name}", ask(node, "strict", "status")["id"], contents["ids"][node.name])
        check_same("a repair", node.said("corrupt|lacks acknowledged"), False)
    check_reads(nodes[2], contents)
    for node in nodes:
        node.kill()
    world.url = f"local:{world.dir}/bus-new"
    node = start_member(world, "new")
    administer(node, "restore", str(world.dir / "backup.db"))
    await_ready(world, node)
    check_reads(node, contents)


@case(seconds=8)
@for_releases_with(CONTENTS)
def frozen_commit_mark(world: World, release: Release) -> None:
    """The release's commit mark reveals that the killed member has lost its write-ahead log."""
    contents = unpack(world, release)
    (world.dir / "c.db-wal").unlink()
    damaged = start_member(world, "c", "--strict-expect", "3")
    world.await_word(damaged, "lacks acknowledged")  # alone, so no leader can have told it
    await_ready(world, *(start_member(world, name, "--strict-expect", "3") for name in "ab"), damaged)
    check_reads(damaged, contents)


@case(seconds=3)
@for_releases_with(ADDRESSES)
def frozen_addresses(world: World, release: Release) -> None:
    """With the release's address file, a unicast node reaches a peer whose name no longer resolves."""
    stored = release.dir / ADDRESSES
    port = free_port()
    shutil.copyfile(stored, world.dir / stored.name.replace("PORT", str(port)))
    a = start_unicast(world, port, "")
    b = world.node("b", url=f"udp://{PEER_IP}:{port}?peer={OWN_IP}")
    world.wait("join of a and b", 10, lambda: world.events("join", 0, a) and world.events("join", 0, b))


@case(seconds=2)
@for_releases_with("stored/peers.json")
def frozen_peers(world: World, release: Release) -> None:
    """The directory keeps its entries. Their dates become yesterday's, since an agent forgets old entries."""
    yesterday = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(days=1)
    path = world.dir / "peers.json"
    text = (release.dir / "stored/peers.json").read_text()
    path.write_text(re.sub(r"\d{4}-\d\d-\d\dT", f"{yesterday:%Y-%m-%d}T", text))
    stored = [peer for peer in json.loads(path.read_text())["peers"] if peer["name"] != "gw-01"]
    check(stored, "the file has no peer")
    node = start_agent(world, "gw-01", "--peers", str(path), groups=["released"])
    found = {peer["name"]: peer for peer in api.ask(node.socket, "/v1/groups/released/peers")[1]["peers"]}
    for peer in stored:
        for key in ("uuid", "ip", "tags"):
            check_same(f"{key} of {peer['name']}", found.get(peer["name"], {}).get(key), peer[key])


def start_with_state(world: World, state: pathlib.Path) -> Site:
    site = Site(world)
    world.places["a"] = ("env", f"STATE_DIRECTORY={state}")
    site.start("a", *site.key("1"), service=COMMAND)
    return site


def has_stop_in_history(node: Node) -> bool:
    return any(entry["detail"] == REASON for entry in ask(node, "history"))


def store_records(world: World, state: pathlib.Path) -> None:
    """Creates the state directory of a host whose service was stopped by an order."""
    state.mkdir()
    site = start_with_state(world, state)
    site.serve("a")
    node = world.await_event("steady", 10).node
    done = ctl(node, "stop", "--reason", REASON)
    check(done.returncode == 0, done)
    world.wait("the stop in the history", 10, lambda: has_stop_in_history(node))
    node.terminate()
    node.wait(10)


@case(seconds=6)
def frozen_records(world: World) -> None:
    """The mode and the history return from the state directory of this build, and of each release that has one."""
    store_records(world, world.dir / "own")
    for number, state in enumerate([world.dir / "own", *HERE.glob("*/stored/state")]):
        node = start_with_state(world, shutil.copytree(state, world.dir / f"state{number}")).agents["a"]
        mode = ask(node, "-g", "g", "status")["verdict"]["mode"]
        check_same(f"the mode in {state}", [mode["name"], mode["reason"]], ["stopped", REASON])
        check(has_stop_in_history(node), f"the history in {state} has lost the stop")
        node.terminate()
        node.wait(10)
