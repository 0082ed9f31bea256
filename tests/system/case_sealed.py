# SPDX-License-Identifier: MIT
"""A group with a key: what others say in its channels changes nothing."""
import random
import secrets

from api import ask
from cases import case
from clock import check, now
from world import NAMED, World


@case(seconds=25, long_lease=True)
def sealed_group(world: World) -> None:
    """Packets that are said again, changed, cut short or not sealed do not cut a turn; the keys are
    changed one node after the other, and cost none."""
    world.timing = NAMED
    world.start_broker()
    old, new = secrets.token_hex(32), secrets.token_hex(32)
    keys = {name: world.dir / f"{name}.keys" for name in "abc"}
    for file in keys.values():
        file.write_text(f"{old}\n")
    nodes = {name: world.node(name, "--key-file", str(keys[name]), "--listen",
                              str(world.dir / f"{name}.sock")) for name in "abc"}
    world.await_all_tagged(list(nodes.values()))
    tap = world.tap("actor/g", "actor/g/@")
    begin = now()
    world.await_turns(3, after=begin)
    heard = world.wait("6 sealed packets", 1, lambda: len(sealed := [
        message for message in list(tap.heard) if message.payload[:1] == b"\xc1"]) >= 6 and sealed)
    check(not any(b"history" in message.payload for message in list(tap.heard)), "it can be read")
    world.await_turns(3, after=now())
    for message in heard:
        changed = bytearray(message.payload)
        changed[random.randrange(len(changed))] ^= 1 << random.randrange(8)
        tap.publish(message.topic, message.payload, message.payload, bytes(changed),
                    message.payload[:random.randrange(len(message.payload))])
        other = "actor/g/@" if message.topic == "actor/g" else "actor/g"
        tap.publish(other, message.payload)
    tap.say("actor/g", {"t": "ping", "value": 99, "history": ["a", "b"]},
            {"t": "ping", "value": 99, "history": ["evil", "a", "b"]})
    forged_at = now()
    world.await_turns(4, after=forged_at)
    for text in (f"{old}\n{new}\n", f"{new}\n{old}\n", f"{new}\n"):
        for name, node in nodes.items():
            keys[name].write_text(text)
            node.process.send_signal(1)
            world.wait("new keys", 5, lambda: node.said("the new settings are in force"))
            node.log.clear()
        world.await_turns(2, after=now())
    world.check_turns(begin, now())
    lost = world.events(("detag", "leave"), after=begin)
    check(not lost, f"somebody was beaten, or lost: {lost[0].data if lost else ''}")
    drops = ask(world.dir / "a.sock", "/v1/groups/g")[1]["drops"]
    for reason in ("said again", "another key, or changed", "not sealed"):
        check(any(reason in key for key in drops), f"nothing was dropped as {reason}: {drops}")


@case(seconds=6, long_lease=True, partitioned=True)
def sealed_and_not(world: World) -> None:
    """A node without the key is told why nobody listens to it, and so are the others."""
    world.overlap_allowed = float("inf")  # neither hears the other
    key = world.dir / "keys"
    key.write_text(f"{secrets.token_hex(32)}\n")
    has_key, has_none = world.node("a", "--key-file", str(key)), world.node("b")
    world.wait("words", 10, lambda: has_key.said("not sealed, and this group has a key") and
               has_none.said("sealed, and this node has no key"))
    done = world.run("--key-file", "/nowhere")
    check(done.returncode == 2 and "No such file" in done.stderr, done.stderr)
