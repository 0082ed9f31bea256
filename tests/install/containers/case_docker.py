# SPDX-License-Identifier: MIT
"""A service with a Docker container. Each host has a daemon of its own."""

import itertools
import os
import shutil
import subprocess

from case_podman import CREATE, await_start, shell
from cases import case
from clock import Skip, check
from served_pair import Pair
from world import STEADY, World

ENGINE = """#!/bin/sh
exec docker --config "$DIR/$HOST/client" --host "unix://$DIR/$HOST/sock" "$@"
"""
# In its own namespaces the daemon finds no other containerd, and leaves no files in /etc or /opt.
DAEMON = """mount -t tmpfs none /run; mount -t tmpfs none /opt; mkdir /run/up /run/work; echo '{}' >/run/daemon.json
mount -t overlay none -o lowerdir=/etc,upperdir=/run/up,workdir=/run/work /etc
exec dockerd --config-file /run/daemon.json --host "unix://$0/sock" --data-root "$0/data" --storage-driver vfs \\
    --bridge none --iptables=false --exec-opt native.cgroupdriver=cgroupfs 2>"$0/log"
"""


def start_daemon(world: World, name: str) -> None:
    (world.dir / name).mkdir()
    daemon = subprocess.Popen(["unshare", "--mount", "--net", "sh", "-ec", DAEMON, world.dir / name])
    world.stack.callback(daemon.wait)
    world.stack.callback(daemon.terminate)
    world.wait("the daemon", 20, lambda: shell(world, name, '"$DIR/engine" ps 2>/dev/null || true'))
    shell(world, name, CREATE)


@case(seconds=40, timing=STEADY)
def docker_hand_over_and_lost_lease(world: World) -> None:
    """The container stops gracefully at a hand-over, and is dead before its successor starts when the lease ends."""
    if os.geteuid() != 0 or not shutil.which("dockerd") or not shutil.which("busybox"):
        raise Skip("it needs root, busybox-static and docker.io")
    subprocess.run(["install", "/dev/stdin", world.dir / "engine"], input=ENGINE.encode(), check=True)
    for name in "ab":
        start_daemon(world, name)
    pair, log = Pair(world, f'container = box engine = "{world.dir}/engine"'), world.dir / "mount" / "log"
    first, second = pair.first, pair.second

    def await_run(name: str) -> None:
        world.wait(f"a run on {name}", 20, lambda: log.exists() and log.read_text().endswith(f"{name} runs\n" * 20))

    await_run(first)
    pair.hand_over()
    await_start(pair, second)
    await_run(second)
    pair.agents[second].freeze()
    await_run(first)
    pair.agents[second].kill()
    phases = [line for line, _ in itertools.groupby(log.read_text().splitlines())]
    check(phases == [f"{first} runs", f"{first} stopped", f"{second} runs", f"{first} runs"], phases)
