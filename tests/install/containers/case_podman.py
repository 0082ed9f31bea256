# SPDX-License-Identifier: MIT
"""The blocks of doc/failover/services.md and recipes.md with a Podman container. Podman runs without systemd."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
from collections.abc import Callable

import manual
from cases import case
from clock import Skip, check, deadline, now, wait_until
from processes import ACTORD, family_of
from served_pair import Pair, send_all
from world import STEADY, World

# Each host has its own storage.
ENGINE = """#!/bin/sh
while [ -e "$DIR/$HOST.hangs" ]; do sleep 0.2; done
exec podman --root "$DIR/$HOST/root" --runroot "$DIR/$HOST/run" --tmpdir "$DIR/$HOST/tmp" --runtime runc \\
    --storage-driver vfs --cgroup-manager cgroupfs --events-backend none "$@"
"""
# The container writes through the mount, so each line of the log shows that both were there.
CREATE = """mkdir -p "$DIR/image/bin" "$DIR/disk" "$DIR/mount"; cp /bin/busybox "$DIR/image/bin/"
tar -C "$DIR/image" -c . | "$DIR/engine" import - box
"$DIR/engine" create --name box --stop-timeout 2 --network none --ulimit nofile=1024:1024 --ulimit nproc=1024:1024 \\
    -v "$DIR/mount:/data" box /bin/busybox sh -c 'trap "busybox sleep 0.5; echo $0 stopped >>/data/log; exit" TERM
    while :; do echo $0 runs >>/data/log; busybox sleep 0.05; done' "$HOST"
"""


def shell(world: World, host: str, script: str) -> str:
    environment = {**os.environ, "DIR": str(world.dir), "HOST": host}
    done = subprocess.run(
        ["sh", "-ec", script], env=environment, capture_output=True, text=True, timeout=deadline(20), check=False
    )
    check(done.returncode == 0, f"{script}: {done.stderr}")
    return done.stdout


def require_packages() -> None:
    if os.geteuid() != 0 or not shutil.which("podman") or not os.path.exists("/usr/lib/ocf/resource.d/heartbeat"):
        raise Skip("it needs root and the packages of [containers]")


def start_pair(world: World, block: str) -> Pair:
    require_packages()
    subprocess.run(["install", "/dev/stdin", world.dir / "engine"], input=ENGINE.encode(), check=True)
    for host in "ab":
        shell(world, host, CREATE)
    for old, new in (
        ("192.0.2.", "10.77.0."),
        ('/dev/sdb1"', f'{world.dir}/disk", "options=bind"'),
        ("/srv/data", f"{world.dir}/mount"),
        ("ext4", "none"),
        ("= podman", f'= "{world.dir}/engine"'),
    ):
        block = block.replace(old, new)
    pair = Pair(world, *block.split("service {")[1].splitlines()[:-2], ocf_root="/usr/lib/ocf")
    # This precedes the pair's end, which kills the containers' monitors. Podman cannot remove one without it.
    for host in (pair.second, pair.first):
        world.stack.callback(shell, world, host, '"$DIR/engine" rm --force --time 0 box')
    return pair


def check_move(world: World, fault: Callable[[Pair], object], last_word: str) -> Pair:
    pair, log = start_pair(world, manual.block("service-container")), world.dir / "disk" / "log"
    old, new = pair.first, pair.second
    world.wait("the container", 20, lambda: log.exists() and "container box has started" in pair.errors(old))
    start = now()
    fault(pair)
    world.wait("the new container", 20, lambda: f"{new} runs" in log.read_text())
    world.note(f"moved after {now() - start:.1f} s")
    world.wait("a second of its run", 10, lambda: log.read_text().count(f"{new} runs") > 20)
    lines = log.read_text().splitlines()
    first = lines.index(f"{new} runs")
    check(lines[first - 1] == f"{old} {last_word}", f"the old container has ended with {lines[first - 1]}")
    check(set(lines[first:]) == {f"{new} runs"}, "the container ran on both hosts")

    def holds(name: str) -> list[bool]:
        mounts = pathlib.Path(f"/proc/{pair.servers[name].pid}/mounts").read_text()
        return [f" {world.dir}/mount " in mounts, "198.51.100.0" in pair.hosts[name].run("ip", "route")]

    world.wait("mount and route on the new host only", 10, lambda: all(holds(new)) and not any(holds(old)))
    shell(world, old, '"$DIR/engine" start box; "$DIR/engine" kill box')  # the old host can lead again
    for name in (old, new):  # in this order, the service does not move again
        pair.servers[name].terminate()
        check(pair.servers[name].wait(deadline(10)) == 0, "actorctl serve has not exited with 0")
    return pair


@case(seconds=25, timing=STEADY)
def podman_hand_over(world: World) -> None:
    """The container ends gracefully before its successor starts."""
    pair = check_move(world, Pair.hand_over, "stopped")
    stops = [line.split()[3:5] for line in pair.errors(pair.first).splitlines() if line.endswith("has stopped")]
    check(stops[:4] == [["container", "box"], ["ocf", "route"], ["ocf", "disk"], ["vip", "addresses"]], stops)


@case(seconds=25, timing=STEADY)
def podman_container_dies(world: World) -> None:
    """A killed container moves the service."""
    check_move(world, lambda pair: shell(world, pair.first, '"$DIR/engine" kill box'), "runs")


@case(seconds=25, timing=STEADY)
def podman_agent_frozen(world: World) -> None:
    """The container is dead before its successor starts, although its graceful stop would outlast the lease."""
    pair = check_move(world, lambda pair: pair.agents[pair.first].freeze(), "runs")
    pair.agents[pair.first].kill()


@case(seconds=25, timing=STEADY)
def podman_recipe(world: World) -> None:
    """The container and its address move together."""
    pair, log = start_pair(world, manual.block("recipe-container")), world.dir / "mount" / "log"
    world.wait("the container", 20, lambda: log.exists() and "container box has started" in pair.errors(pair.first))
    pair.hand_over()
    world.wait("the new container", 20, lambda: f"{pair.second} runs" in log.read_text())
    check(f"{pair.first} stopped\n{pair.second} runs" in log.read_text(), "the old container has not stopped first")
    check((pair.addresses(pair.first), pair.addresses(pair.second)) == (0, 1), "the address has not moved")


@case(seconds=25, timing=STEADY)
def podman_source_address(world: World) -> None:
    """IPsrcaddr is added by a reload, and stops at a hand-over. A lost lease leaves the host its routes."""
    vip = 'vip = "10.77.0.99/24"'
    source = 'ocf source { agent = "heartbeat:IPsrcaddr" params = { "ipaddress=10.77.0.99", "cidr_netmask=24" } }'
    require_packages()
    pair = Pair(world, vip, ocf_root="/usr/lib/ocf")

    def routes(name: str) -> str:
        return pair.hosts[name].run("ip", "-4", "route")

    world.wait("the address", 10, lambda: pair.addresses(pair.first))
    for host in pair.hosts.values():
        host.ip("route replace default via 10.77.0.254")
    for name in "ab":
        pair.write(name, vip, source)
        pair.servers[name].send_signal(signal.SIGHUP)
    world.wait("the source", 10, lambda: "ocf source has started" in pair.errors(pair.first))
    pair.hand_over()
    world.wait("the new source", 15, lambda: "ocf source has started" in pair.errors(pair.second))
    check("default" in routes(pair.first) and ".99" not in routes(pair.first), routes(pair.first))
    pair.agents[pair.second].freeze()
    world.wait("the end of the lease", 10, lambda: not pair.addresses(pair.second))
    check(routes(pair.second).count("dev eth0") == 2 and ".99" not in routes(pair.second), routes(pair.second))
    pair.agents[pair.second].kill()


def start_box(world: World, more: str = "") -> tuple[Pair, dict]:
    """Returns the hosts, and the state of the running container."""
    pair = start_pair(world, f"service {{\ncontainer = box engine = podman {more}\n}}\n}}")
    world.wait("the container", 20, lambda: "container box has started" in pair.errors(pair.first))
    return pair, json.loads(shell(world, pair.first, '"$DIR/engine" container inspect box'))[0]["State"]


def await_start(pair: Pair, name: str, seconds: float = 20) -> None:
    pair.world.wait(f"the start on {name}", seconds, lambda: "box has started" in pair.errors(name))


@case(seconds=40, timing=STEADY)
def podman_engine_hangs(world: World) -> None:
    """A dead container moves although its engine never responds."""
    pair, state = start_box(world)
    (hangs := world.dir / f"{pair.first}.hangs").touch()
    world.stack.callback(hangs.unlink)
    os.kill(state["Pid"], signal.SIGKILL)
    await_start(pair, pair.second, seconds=25)


@case(seconds=40, timing=STEADY)
def podman_engine_hangs_for_a_new_serve(world: World) -> None:
    """A restarted `serve` cannot see the running container, so the role stays until the engine responds."""
    pair, _ = start_box(world)
    (hangs := world.dir / f"{pair.first}.hangs").touch()
    world.stack.callback(hangs.unlink, missing_ok=True)
    family = ",".join(map(str, family_of(pair.servers[pair.first].pid)))
    ours = set(map(int, shell(world, "", f"ps -o pid,comm -p {family} | awk '/actorctl/ {{print $1}}'").split()))
    for number in (signal.SIGSTOP, signal.SIGKILL):
        send_all(ours, number)
    replacement = pair.serve(pair.first)
    world.wait("the failed probe", 20, lambda: "does not respond" in pair.errors(pair.first))
    wait_until(now() + 5)
    check("box has started" not in pair.errors(pair.second), "the role has moved")
    hangs.unlink()
    await_start(pair, pair.second, seconds=30)
    for server in (replacement, pair.servers[pair.second]):
        server.terminate()
        server.wait(deadline(10))


@case(seconds=40, timing=STEADY)
def podman_misses_the_end(world: World) -> None:
    """Without its monitor process, Podman does not see the container end. The role moves, and can return."""
    pair, state = start_box(world)
    os.kill(state["ConmonPid"], signal.SIGKILL)
    pair.hand_over()
    await_start(pair, pair.second)
    check(f"{pair.first} stopped" in (world.dir / "mount" / "log").read_text(), "it has not ended gracefully")
    pair.first, pair.second = pair.second, pair.first
    pair.hand_over()
    world.wait("the second start", 20, lambda: pair.errors(pair.second).count("box has started") == 2)
    for name in (pair.first, pair.second):
        pair.servers[name].terminate()
        pair.servers[name].wait(deadline(10))


@case(seconds=25, timing=STEADY)
def podman_container_hangs(world: World) -> None:
    """After a failed check, a frozen container has its own stop timeout instead of 90 s."""
    script = 'test ! -e "$DIR/$HOST.ill"'
    pair, state = start_box(world, f"startup = 0 check {{ exec = {{ sh, -c, '{script}' }} interval = 0.2 }}")
    os.kill(state["Pid"], signal.SIGSTOP)
    (world.dir / f"{pair.first}.ill").touch()
    await_start(pair, pair.second, seconds=15)


@case(seconds=30, timing=STEADY)
def podman_container_is_replaced(world: World) -> None:
    """The role stays while an updater replaces the container, and the new one stops at a hand-over."""
    pair, _ = start_box(world)
    create = CREATE[CREATE.index('"$DIR/engine" create') :].replace("--name box", "--name box --restart always")
    script = f'"$DIR/engine" rm --force box; sleep 2\n{create}sleep 2; "$DIR/engine" start box'
    enter = f'nsenter --mount --target {pair.servers[pair.first].pid} "$DIR/engine"'
    shell(world, pair.first, script.replace('"$DIR/engine"', enter))
    world.wait("the warning", 10, lambda: "has the restart policy always" in pair.errors(pair.first))
    pair.await_cause(pair.second, "restart-policy", f"a container on {pair.first} ")
    for name in "ab":
        said = shell(world, name, f'"{ACTORD}" --check -c "$DIR/$HOST.conf" 2>&1')
        check(("with the restart policy always" in said) == (name == pair.first), said)
    check("giving up" not in pair.errors(pair.first), "the role has moved")
    pair.hand_over()
    await_start(pair, pair.second)
    log = world.dir / "mount" / "log"
    world.wait("the successor's run", 10, lambda: log.read_text().count(f"{pair.second} runs") > 20)
    check(pair.first not in log.read_text().split(f"{pair.second} runs", 1)[1].split(), "it ran on both hosts")
