# SPDX-License-Identifier: MIT
"""A hosts file that has other lines, hooks that read it, and text of other nodes in actorctl's output."""
import json
import os
import subprocess

from cases import case
from clock import Skip, check, now, wait_until
from ctl import ctl, start_agent
from world import World

FOREIGN = "127.0.0.1\tlocalhost\n192.0.2.50 nas\n192.0.2.99 a\n"


def block(*lines: str) -> str:
    return "".join(f"{line}\n" for line in ("# BEGIN actord group g", *lines, "# END actord group g"))


@case(seconds=3, long_lease=True)
def hosts_file_shared(world: World) -> None:
    """Foreign lines, also later ones and those with a member's name, the owner and the mode stay."""
    hosts = world.dir / "hosts"
    hosts.write_text(FOREIGN)
    hosts.chmod(0o640)
    if os.geteuid() == 0:
        os.chown(hosts, 1234, 1235)
    before = hosts.stat()
    world.node("a", "--address", "192.0.2.1", "--hosts-file", str(hosts))
    world.wait("line of a", 5, lambda: hosts.read_text() == FOREIGN + block("192.0.2.1 a"))
    with hosts.open("a") as file:
        file.write("192.0.2.51 printer\n")
    world.node("b", "--address", "192.0.2.2")
    world.wait("line of b", 5, lambda: hosts.read_text() ==
               FOREIGN + block("192.0.2.1 a", "192.0.2.2 b") + "192.0.2.51 printer\n")
    after = hosts.stat()
    check((after.st_uid, after.st_gid, after.st_mode) == (before.st_uid, before.st_gid, before.st_mode), f"{after}")


@case(seconds=3, long_lease=True)
def hosts_file_mounted(world: World) -> None:
    """A bind-mounted file, as /etc/hosts is in a container, grows and shrinks in place."""
    unshare = ("unshare", "--mount", "--map-root-user") if os.geteuid() else ("unshare", "--mount")
    if subprocess.run([*unshare, "true"], capture_output=True, check=False).returncode != 0:
        raise Skip("no mount namespace can be created")
    source, target = world.dir / "source", world.dir / "hosts"
    source.write_text(FOREIGN)
    target.touch()
    world.node("a", "--address", "192.0.2.1", "--hosts-file", str(target),
               prefix=(*unshare, "sh", "-c", f'mount --bind {source} {target} && exec "$@"', "sh"))
    other = world.node("b", "--address", "192.0.2.2")
    world.wait("both lines", 5, lambda: source.read_text() == FOREIGN + block("192.0.2.1 a", "192.0.2.2 b"))
    other.terminate()
    world.wait("one line", 5, lambda: source.read_text() == FOREIGN + block("192.0.2.1 a"))


@case(seconds=5, long_lease=True)
def hosts_file_before_hooks(world: World) -> None:
    """A hook on join or leave reads the file with that change, also when changes come quickly."""
    hosts, seen = world.dir / "hosts", world.dir / "seen"
    seen.touch()
    world.node("a", "--address", "192.0.2.1", "--hosts-file", str(hosts), "--on",
               f'join,leave=echo "$ACTOR_EVENT $(grep -c " $ACTOR_MEMBER$" {hosts})" >>{seen}')
    world.await_event("tag", 10)
    for number in range(3):
        other = world.node(f"b{number}", "--address", f"192.0.2.{10 + number}")
        world.wait("hook on join", 10, lambda n=number: seen.read_text().count("\n") == 2 * n + 1)
        other.terminate()
        world.wait("hook on leave", 10, lambda n=number: seen.read_text().count("\n") == 2 * n + 2)
    check(seen.read_text() == "join 1\nleave 0\n" * 3, seen.read_text())


@case(seconds=40, long_lease=True)
def hosts_file_outlasts_broker(world: World) -> None:
    """The wills of a stopping broker remove no name. A host that dies meanwhile is removed after the reconnection."""
    world.start_broker()
    lines = {name: f"192.0.2.{number} {name}" for number, name in enumerate("abcd", 1)}
    nodes = {name: world.node(name, "--address", line.split()[0], "--hosts-file", str(world.dir / name))
             for name, line in lines.items()}

    def all_list(names: str) -> bool:
        files = [world.dir / name for name in names]
        return all(file.exists() and sorted(file.read_text().splitlines()) ==
                   sorted(block(*(lines[name] for name in names)).splitlines()) for file in files)

    world.wait("all names", 10, lambda: all_list("abcd"))
    for names in ("abcd", "abc"):
        stopped = world.broker.terminate()
        world.broker.wait(5)
        for name in names:
            world.await_event("link-down", 5, after=stopped, node=nodes[name])
        wait_until(now() + 10)
        check(all(peer["here"] for peer in world.events("peer", stopped)), "a will has removed a name")
        check(all_list(names), [(world.dir / name).read_text() for name in names])
        nodes[names[-1]].kill()
        world.broker.start()
        world.wait("the living names", 30, lambda names=names: all_list(names[:-1]))


@case(seconds=3, long_lease=True)
def ctl_escapes(world: World) -> None:
    """Control characters in a member's announcement reach neither a table nor JSON output."""
    world.start_broker()
    tap = world.tap()
    node = start_agent(world, "a")
    world.node("b")
    world.await_event("join", 10, node=node)
    world.wait("announcement", 5, lambda: tap.on("actor/@/b"))
    tag = "\x1b[2J\n\t\x9b\u202e"
    about = json.loads(tap.on("actor/@/b")[-1].payload) | {"tags": {"k": tag}}
    tap.publish("actor/@/b", json.dumps(about).encode())
    world.wait("escaped tag", 5, lambda: r"k=\u001b[2J\u000a\u0009\u009b\u202e" in ctl(node, "members").stdout)
    text = ctl(node, "--json", "members").stdout
    check(text.isascii() and json.loads(text)["groups"][0]["members"][0]["about"]["tags"]["k"] == tag, text)
