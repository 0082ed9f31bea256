# SPDX-License-Identifier: MIT
"""A notification that was not delivered is visible."""

from case_denied_topics import WORK, StrictBroker
from cases import case
from clock import check
from ctl import ctl
from incident_history import await_entry, pair, server_of, stored
from world import STEADY, World

ACCEPTED = "topic: accepted by the broker\n"


@case(seconds=25, timing=STEADY)
def undelivered_to_a_webhook(world: World) -> None:
    """An incident outlasts an expired token. One whose content is rejected is marked on every host."""
    server = server_of(world)
    node, other = pair(world, f"--on=incident={server.url}")
    for status, note in (401, "[not delivered yet]"), (400, "[not delivered to every receiver]"):
        server.status = status
        done = ctl(node, "notify", "--test", "--timeout", "2")
        check(done.returncode == 1 and f"status {status}" in done.stderr, done)
        world.wait("the cause", 20, lambda: "notification-failing" in ctl(node, "check").stdout)
        check(note in ctl(other, "history").stdout, ctl(other, "history"))
        server.status = 200
        if status == 400:
            ctl(node, "notify", "--test")
        await_entry(world, other, cause="test", sent=True)
        world.wait("the cause's end", 20, lambda: ctl(node, "check").returncode == 0)


@case(seconds=8, timing=STEADY)
def undelivered_to_a_topic(world: World) -> None:
    """Mosquitto's ACL decides the test, with and without a trial on a second connection."""
    acl = world.dir / "acl"
    acl.write_text("topic readwrite #\ntopic deny actor/g/incident\nuser allowed\ntopic readwrite #\n")
    world.dir.chmod(0o755)
    acl.chmod(0o644)
    broker = world.start_broker("allow_anonymous true", f"acl_file {acl}")
    world.urls = dict.fromkeys("cd", broker.url.replace("://", "://allowed:x@"))
    for name, options in zip("abcd", ((), WORK) * 2, strict=True):
        node, is_allowed = stored(world, name, *options), name in "cd"
        world.await_event("link-up", 10, node=node)
        done = ctl(node, "notify", "--test")
        check(done.stdout == ACCEPTED if is_allowed else "denies it" in done.stderr, done)
        await_entry(world, node, sent=is_allowed, abandoned=not is_allowed, **{"from": name})


@case(seconds=5, timing=STEADY)
def undelivered_is_unknown_with_mqtt_3(world: World) -> None:
    """The test claims no delivery that the protocol cannot confirm."""
    StrictBroker(world, 4).denies = False
    node = stored(world, "a")
    world.await_event("steady", 15)
    done = ctl(node, "notify", "--test")
    check(done.returncode == 0 and done.stdout == ACCEPTED, done)


@case(seconds=40, timing=STEADY)
def undelivered_is_logged_again_only_by_a_candidate(world: World) -> None:
    """An agent that never leads delivers the incidents from its file, but does not log them as new."""
    broker = world.start_broker()
    for name, *options in ("a", "--never"), ("b",):
        node = stored(world, name, *options, "--on", "alert=true")
        world.await_event("link-up", 10, node=node)
        broker.kill()
        world.wait("the incident", 30, lambda node=node: node.said("incident: . found"))
        node.terminate()
        node.wait(10)

        got = world.dir / f"{name}.got"
        node = stored(world, name, *options, "--on", f"incident=touch {got}")
        world.wait("the delivery", 30, got.exists)
        check(bool(node.said("incident: . found")) == (name == "b"), node.log)
        node.terminate()
        node.wait(10)
        broker.start()
