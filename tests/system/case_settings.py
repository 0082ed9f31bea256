# SPDX-License-Identifier: MIT
"""The file of settings, and other ones while the agent runs (SIGHUP)."""
import contextlib
import pathlib
import signal
import socket
import threading

from cases import case
from clock import check, now
from processes import ACTORD, Node
from world import STEADY, World


def start(world: World, file: pathlib.Path) -> Node:
    """What the command line names the file could not change."""
    return world.spawn("a", [str(ACTORD), "-n", "a", "-t", world.url, "--events", "-c", str(file)])


@case(seconds=13, timing=STEADY)
def settings_reload(world: World) -> None:
    """One wrong line changes nothing; right ones leave the groups alone that are the same."""
    file = world.dir / "a.conf"
    steady = "group kept { cycle = 1 gap = 0.15 }\n"
    file.write_text(steady + "group moved { cycle = 1 gap = 0.15 }\n")
    node = start(world, file)
    world.wait("both lead", 10, lambda: {"kept", "moved"} <= {
        event.group for event in world.events("tag")})

    def reload(text: str, sentence: str) -> float:
        file.write_text(text)
        before, begin = len(node.log), now()
        node.process.send_signal(signal.SIGHUP)
        world.wait(sentence, 5, lambda: any(sentence in line for line in node.log[before:]))
        return begin

    def stopped(after: float) -> set[str]:
        """Groups that gave their role up. A timer that is 9 ms late ends a tag too, before its renewal."""
        return {event.group for event in world.events("untag", after) if event["reason"] not in ("end", "suspend")}

    begin = reload(steady + "group moved { cycle = ten }\n", "the old ones stay in force")
    world.await_word(node, r"a.conf:2: cycle ten: must be a number")
    check(not stopped(begin) and not world.events(("setup", "link-down"), begin), "something has changed")
    begin = reload(steady + "group moved { cycle = 2 gap = 0.15 }\ngroup new { cycle = 1 gap = 0.15 }\n",
                   "the new settings are in force")
    world.wait("all lead", 10, lambda: {"new", "moved"} <= {
        event.group for event in world.events("tag", after=begin)})
    check("kept" not in stopped(begin) and not world.events("setup", begin, group="kept"),
          "the group that is the same has lost its role")
    reload(steady, "the new settings are in force")
    begin = now()
    world.wait("turn", 5, lambda: world.events(("tag", "renew"), after=begin + 1))
    check({event.group for event in world.events(("tag", "renew"), after=begin + 1)} == {"kept"},
          "a group that was taken out is still there")


@case(seconds=5, long_lease=True)
def settings_restart(world: World) -> None:
    """Where the agent has to begin anew for them it does, as the same process."""
    file = world.dir / "a.conf"
    group = "group g { cycle = 1 gap = 0.15 }\n"
    file.write_text(f"prefix = one\n{group}")
    node = start(world, file)
    world.await_event("tag", 10)
    file.write_text(f"prefix = two\n{group}")
    begin = now()
    node.process.send_signal(signal.SIGHUP)
    world.await_event("setup", 5, after=begin)
    world.await_word(node, "prefix has changed -> the agent restarts")
    world.await_event("tag", 10, after=begin)


@case(seconds=8)
def service_manager(world: World) -> None:
    """The service manager is told of readiness, of a reload, that the loop runs, and of the end."""
    path = str(world.dir / "notify")
    told: list[tuple[float, str]] = []
    manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    manager.bind(path)
    world.stack.callback(manager.close)

    def listen() -> None:
        with contextlib.suppress(OSError):
            while True:
                told.extend((now(), line) for line in manager.recv(4096).decode().splitlines())
                world.changed()

    threading.Thread(target=listen, daemon=True).start()
    broker = world.start_broker()
    node = world.node("a", prefix=("env", f"NOTIFY_SOCKET={path}", "WATCHDOG_USEC=600000"))

    def heard(word: str, after: float = 0) -> bool:
        return any(line.startswith(word) for at, line in told if at > after)

    world.wait("READY", 5, lambda: heard("READY=1"))
    world.wait("STATUS", 10, lambda: heard("STATUS=g: steady leader a (this node); link up; 1 member; ok"))
    node.freeze()
    manager.sendto(b"FROZEN", path)  # queued behind the agent's last datagram
    world.wait("FROZEN", 5, lambda: heard("FROZEN"))
    frozen_at = now()
    world.wait("end of the watchdog's food", 5, lambda: now() > frozen_at + 1)
    check(not heard("WATCHDOG=1", frozen_at + 0.3), "a loop that is stopped is fed")
    node.thaw()
    world.wait("food", 5, lambda: heard("WATCHDOG=1", frozen_at + 1))
    node.process.send_signal(signal.SIGHUP)
    world.wait("RELOADING", 5, lambda: heard("RELOADING=1") and heard("MONOTONIC_USEC="))
    broker.kill()
    world.wait("the link's end", 10, lambda: heard("STATUS=g: steady leader unknown; link down; ", frozen_at))
    node.terminate()
    node.wait(5)
    world.wait("STOPPING", 1, lambda: heard("STOPPING=1"))
