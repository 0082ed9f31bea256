# SPDX-License-Identifier: MIT
"""A group with a key: what others say in its channels changes nothing."""
import json
import random
import secrets

from api import ask
from cases import case
from clock import check, now
from site_of_hosts import Site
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


@case(seconds=15, long_lease=True)
def sealed_metadata_is_not_published(world: World) -> None:
    """Members know each other's labels and addresses, but no topic shows them: neither the presence record, nor its
    repetition for Home Assistant, nor the record of --events-to."""
    bus = world.url
    world.start_broker()
    tap = world.tap()
    key = Site(world).key("7")
    options = ("--homeassistant", "--tag", "owner=SECRET", "--uuid", "SECRET", "--address", "192.0.2.77")
    a, _ = world.group("ab", *key, *options)
    piped_key = "bash", "-c", f'exec "$@" --key-file <(cat {key[1]})', "bash"  # it can be read only once
    world.node("c", *options, "--events-to", world.url, url=bus, groups=["h"], prefix=piped_key)
    wanted = "192.0.2.77", "SECRET", {"owner": "SECRET"}
    world.wait("the metadata", 10, lambda: any((e["ip"], e["uuid"], e["tags"]) == wanted for e in world.events("peer", node=a)))

    known = now()
    for name in "abc":
        topic = f"actor/@/{name}"
        world.wait("a repeated record", 10, lambda topic=topic: [heard for heard in tap.on(topic) if heard.at > known + 5])
        for heard in tap.on(topic):
            fields = set(json.loads(heard.payload))
            check({"incarnation", "groups"} <= fields and not fields & {"ip", "uuid", "tags", "addresses"}, heard)
    shown = [heard for heard in list(tap.heard) if b"SECRET" in heard.payload or b"192.0.2.77" in heard.payload]
    check(not shown, shown)
