# SPDX-License-Identifier: MIT
"""The files that 0.2.0 stored open in this build, with the same contents. The cases work on copies."""
import datetime
import json
import shutil

import api
from cases import case
from clock import check
from ctl import ask, start_agent
from processes import ACTORD
from release import Release, execute, for_releases_with
from stored_cluster import (MEMBERS, RELEASE, administer, await_ready, check_calls, check_same,
                            check_values, reserve_cluster, start_member)
from world import World

STORED = RELEASE.dir / "stored"
CLUSTER = "9844697a83479059"


def copy_stored(world: World) -> None:
    reserve_cluster(world, RELEASE)
    for path in STORED.iterdir():
        shutil.copyfile(path, world.dir / path.name)


@case(seconds=15)
def stores_together(world: World) -> None:
    """The three members resume their cluster. A new member gets all values, and they outlast a new snapshot."""
    copy_stored(world)
    nodes = [start_member(world, name, "--strict-expect", "3") for name in MEMBERS]
    await_ready(world, *nodes)
    status = ask(nodes[0], "strict", "status")
    check_same("the cluster", status["cluster"], CLUSTER)
    check_same("the members", {member["name"]: [member["id"], member["role"]] for member in status["members"]},
               {name: [identifier, "voter"] for name, identifier in MEMBERS.items()})
    check_values(nodes[0])
    nodes.append(start_member(world, "d"))
    await_ready(world, nodes[-1])
    check_values(nodes[-1])
    for node in nodes:
        administer(node, "snapshot")
    for node in nodes:
        node.terminate()
    for node in nodes:
        check(node.wait(10) == 0, f"{node.name} has ended with status {node.process.returncode}")
    nodes = [start_member(world, name, "--strict-expect", "3") for name in MEMBERS]
    await_ready(world, *nodes)
    check_values(nodes[1])
    check_calls(nodes[1])


@case(seconds=10)
def stores_alone(world: World) -> None:
    """Each member continues alone; c needs its write-ahead log for that."""
    copy_stored(world)
    for name in MEMBERS:
        world.url = f"local:{world.dir}/bus-{name}"
        node = start_member(world, name, "--strict-expect", "3")
        administer(node, "solo", "--lose-quorum")
        await_ready(world, node)
        check_values(node)
        check_calls(node)
        node.kill()


@case(seconds=4)
def store_backup(world: World) -> None:
    """A new member restores the backup."""
    copy_stored(world)
    node = start_member(world, "new")
    administer(node, "restore", str(world.dir / "backup.db"))
    await_ready(world, node)
    check_values(node)
    check_calls(node)


@case(seconds=2)
def peers_file(world: World) -> None:
    """The directory keeps its entries. Their dates become yesterday's, since an agent forgets old entries."""
    yesterday = (datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(days=1)).date().isoformat()
    path = world.dir / "peers.json"
    stored = (STORED / "peers.json").read_text().replace("2026-12-25", yesterday)
    path.write_text(stored)
    node = start_agent(world, "gw-01", "--peers", str(path), groups=["released"])
    world.wait("new peers.json", 10, lambda: path.read_text() != stored)
    expected = {
        "gw-02": {"uuid": "0b6f2d1c", "ip": "192.0.2.2", "addresses": [], "tags": {"site": "south", "rack": "7"}},
        "gw-03": {"uuid": "gw-03", "ip": "2001:db8::3", "addresses": [], "tags": {}, "available": False,
                  "since": f"{yesterday}T21:56:49.057Z"},
    }
    for directory in (api.ask(node.socket, "/v1/groups/released/peers")[1], json.loads(path.read_text())):
        peers = {peer["name"]: peer for peer in directory["peers"]}
        for name, entry in expected.items():
            check_same(name, {key: peers.get(name, {}).get(key) for key in entry}, entry)


@case(seconds=1)
@for_releases_with("stored/gw-01.record")
def record(world: World, release: Release) -> None:
    """A record prints every input and decision as its release did, also if its state has another layout."""
    original = release.dir / "stored" / "gw-01.record"
    inputs = len(original.read_text().splitlines()) - 1  # the first line is the state
    other_layout = world.dir / "other.record"
    other_layout.write_text(original.read_text().replace('"form": "', '"form": "0', 1))
    for path, statuses in ((original, (0, 1)), (other_layout, (1,))):
        done = execute(ACTORD.with_name("actor-sim"), "--replay", path)
        check(done.returncode in statuses, f"{path}: status {done.returncode}: {done.stderr}")
        steps = [line for line in done.stdout.splitlines() if line[:1].isdigit()]
        check_same(str(path), steps, original.with_suffix(".trace").read_text().splitlines())
        verdict = "cannot be re-executed" if done.returncode else "the same decisions"
        check(f"{inputs} inputs" in done.stdout and verdict in done.stdout, done.stdout[-300:])
