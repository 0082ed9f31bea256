# SPDX-License-Identifier: MIT
"""What actord derives from each transport: failover bounds, warnings, stored addresses and packet rates."""

import itertools
import re

import manual
from cases import case
from clock import check
from processes import free_port
from world import Timing, World

WEBSOCKET_WARNING = "several packets in one frame"


@case(seconds=1)
def check_bounds_follow_the_transport(world: World) -> None:
    """Only a transport that detects crashes hastens the next turn, and the profile's gap fits the transport."""
    for url, detects_crashes, gap in (
        (f"local:{world.dir}/bus", True, 0.12),
        ("mqtt://127.0.0.1:1", True, 0.3),
        ("wss://127.0.0.1:1", True, 0.3),
        ("serf://127.0.0.1:1", False, 0.8),
        (f"udp://127.0.0.1:{free_port()}?peer=127.0.0.2", False, 0.12),
    ):
        done = world.run("--check", "-g", "g", "-t", url, "--profile", "lan")
        check(done.returncode == 0 and f"gap {gap} s" in done.stdout, f"{url}: {done.stdout}{done.stderr}")
        killed, silent = re.findall(r"failover, (?:process killed|host silent): at most ([\d.]+)", done.stdout)
        check(killed == silent, f"{url}: {done.stdout}")
        killed, silent = re.findall(r"next turn, (?:process killed|host silent): at most ([\d.]+)", done.stdout)
        check((float(killed) < float(silent)) == detects_crashes, f"{url}: {done.stdout}")


@case(seconds=2)
def websocket_limit_is_a_warning(world: World) -> None:
    """--check and the log warn about each WebSocket URL, and about no other."""
    key = world.dir / "key"
    key.write_text("ab" * 32 + "\n")
    for option in ("--transport", "--link", "--events-to"):
        for scheme in ("mqtt", "mqtts", "ws", "wss"):
            done = world.run("--check", "-g", "g", "--key-file", str(key), option, f"{scheme}://127.0.0.1:1")
            check(done.returncode == 0, f"{option} {scheme}: {done.stderr}")
            check((WEBSOCKET_WARNING in done.stderr) == scheme.startswith("ws"), f"{option} {scheme}: {done.stderr}")
    node = world.node("a", url=f"ws://127.0.0.1:{free_port()}")
    world.wait("the warning", 30, lambda: node.said(WEBSOCKET_WARNING))


@case(seconds=2)
def unicast_addresses_go_to_the_state_directory(world: World) -> None:
    """The agent stores resolved addresses in the first directory of STATE_DIRECTORY."""
    world.timing = Timing(3.0, 0.75)
    port = free_port()
    url = f"udp://127.0.0.1:{port}?peer=localhost"
    world.node("a", url=url, prefix=["env", f"STATE_DIRECTORY={world.dir}:{world.dir}/second"])
    path = world.dir / f"a+127.0.0.1+{port}.addresses"
    world.wait("the address file", 30, lambda: path.exists() and "localhost 127.0.0.1\n" in path.read_text())


@case(seconds=20)
def turns_only_group_publishes_one_packet_a_turn(world: World) -> None:
    """With the manual's settings, the broker soon carries nothing but one beacon in each turn."""
    world.timing = Timing(3.0, 0.75)
    world.start_broker()
    tap = world.tap()
    config = world.dir / "turns.conf"
    config.write_text(manual.block("turns-only"))
    world.group("abcde", "-c", str(config))

    def is_quiet() -> bool:
        last = tap.heard[-4:]
        return [message.topic for message in last] == ["actor/g"] * 4 and all(
            later.at - earlier.at > world.timing.cycle / 2 for earlier, later in itertools.pairwise(last)
        )

    world.wait("four turns with one packet each", 120, is_quiet)
