# SPDX-License-Identifier: MIT
"""Hooks on `join` and `leave` lose nothing."""

import json

import manual
from cases import case
from clock import check, now, wait_until
from ctl import ctl, start_agent
from station_reports import await_cause, report, start_keeper, stations
from subscriber import Subscriber
from webhook_server import Webhook
from world import TOLERANT, World


def lines(path):
    return path.read_text().split() if path.exists() else []


def lose(world, agent, names):
    """Each station joins and leaves."""
    tap = world.tap("none")
    for state, message in ("online", {"for": 600}), ("offline", {"gone": "left"}):
        wanted = stations(agent)["counts"][state] + len(names)
        for name in names:
            report(tap, name, **message)
        world.wait(state, 10, lambda s=state, n=wanted: stations(agent, "?limit=1")["counts"][s] == n)


@case(seconds=20, timing=TOLERANT, long_lease=True)
def backlog_of_webhooks_outlasts_a_restart(world: World) -> None:
    """Both kinds of URL get each leave once and in order. A new hook gets no old ones."""
    world.start_broker()
    plain, mixed, new = Webhook(world, 403), Webhook(world, 503), Webhook(world)
    options = "--leave-after=0", f"--on=leave={plain.url}", f"--on=leave,steady={mixed.url}"
    agent, names = start_keeper(world, *options), [f"s{i}" for i in range(50)]
    lose(world, agent, names)
    await_cause(world, agent, "notification-failing")
    check("SECRET" not in ctl(agent, "--json", "status").stdout + "".join(agent.log), "the URL's secret is shown")
    agent.terminate()
    agent.wait(5)
    plain.status = mixed.status = 200
    agent = start_keeper(world, *options, f"--on=leave={new.url}")
    lose(world, agent, ["last"])
    world.wait("the last leave", 30, lambda: all("last" in hook.members("leave") for hook in (plain, mixed, new)))
    check(sorted(plain.members("leave")) == sorted([*names, "last"]), f"{len(plain.taken)} leaves")
    check(mixed.members("leave") == plain.members("leave"), f"{len(mixed.members('leave'))} leaves, or another order")
    check(new.members("leave") == ["last"], "a new hook gets old leaves")


@case(seconds=20, timing=TOLERANT, long_lease=True)
def corrected_url_gets_the_backlog(world: World) -> None:
    """At a reload or restart, a new URL gets what has waited for a removed hook. It gets nothing that waits for a hook
    that stays, and a new program gets no old leaves."""
    world.start_broker()
    dead, first, second, third = Webhook(world, 404), Webhook(world), Webhook(world), Webhook(world)
    conf, ran = world.dir / "conf", world.dir / "ran"
    options = "-c", str(conf), "--leave-after=0", "--log=notice"
    program = f"""exec = {{ "/bin/sh", "-c", 'echo $ACTOR_MEMBER >>{ran}' }}"""

    def configure(*urls, more=()):
        actions = [*(f'http = "{url}"' for url in urls), *more]
        conf.write_text("".join(f"on {{ event = leave  {action} }}\n" for action in actions))

    def expect(hook, names):
        lose(world, agent, [names[-1]])
        world.wait("the last leave", 15, lambda: names[-1] in hook.members("leave"))
        check(hook.members("leave") == list(names), hook.members("leave"))

    configure(f"{dead.url}1", f"{dead.url}2", first.url)
    agent = start_keeper(world, *options)
    expect(first, "v")
    configure(second.url, f"{dead.url}2", more=[program])
    ctl(agent, "reload")
    world.await_word(agent, "a hook was removed or replaced .* passing them")
    expect(second, "vw")

    configure(third.url, f"{dead.url}2", more=[program])
    ctl(agent, "reload")
    expect(third, "x")

    agent.terminate()
    agent.wait(5)
    first.taken.clear()
    configure(first.url, f"{dead.url}3", more=[program])
    agent = start_keeper(world, *options)
    expect(first, "vwxy")
    world.wait("the program", 5, lambda: "y" in lines(ran))
    check("v" not in lines(ran), lines(ran))

    configure(first.url)
    ctl(agent, "reload")
    world.await_word(agent, "a hook was removed or replaced .* dropping them")


@case(seconds=15, timing=TOLERANT, long_lease=True)
def backlog_of_programs_delays_no_role(world: World) -> None:
    """A role's hook waits for one program. A program that the exit or a rejoin interrupts runs again."""
    world.start_broker()
    begun, ended, conf = world.dir / "begun", world.dir / "ended", world.dir / "conf"
    gate = f"until [ -e {world.dir}/$ACTOR_MEMBER ]; do sleep 0.05; done"
    hook = f"--on=leave=echo $ACTOR_MEMBER >>{begun}; {gate}; echo $ACTOR_MEMBER >>{ended}"
    options = "-c", str(conf), "--leave-after=0", hook, f"--on=steady=echo role >>{ended}"
    conf.write_text("")
    agent = start_keeper(world, *options)
    world.wait("the role", 10, lambda: lines(ended))
    for name in "xyz":
        lose(world, agent, [name])
    world.wait("the first program", 5, lambda: lines(begun) == ["x"])
    ended.write_text("")
    ctl(agent, "reload")
    (world.dir / "x").touch()
    world.wait("the second program", 5, lambda: lines(begun) == list("xy"))
    check(lines(ended)[:2] == ["x", "role"], lines(ended))
    conf.write_text("stations-max = 50")
    ctl(agent, "reload")
    world.wait("a run after the rejoin", 10, lambda: lines(begun) == list("xyy"))
    agent.terminate()
    agent.wait(5)
    for name in "yz":
        (world.dir / name).touch()
    start_keeper(world, *options)
    world.wait("the last program", 10, lambda: "z" in lines(ended))
    check([line for line in lines(ended) if line != "role"] == list("xyz"), lines(ended))


@case(seconds=15, timing=TOLERANT, long_lease=True)
def change_webhook_obeys_its_server(world: World) -> None:
    """The manual's hook obeys Retry-After, and skips only a rejected event. Events have the tags and the topic's id."""
    world.start_broker()
    hook, topic, conf = Webhook(world, 429), Subscriber(world, stations=True), world.dir / "conf"
    hook.retry_after = 2
    conf.write_text(manual.block("alert-changes").replace("https://inventory.example", hook.origin))
    agent = start_keeper(world, "-c", str(conf), "--leave-after=0")
    report(topic.tap, "x", tags={"site": "south"})
    topic.expect("join", "x")
    world.wait("a retry", 10, lambda: len(hook.refused) > 1)
    check(hook.refused[1] - hook.refused[0] >= hook.retry_after, hook.refused)
    hook.status = 400
    world.await_word(agent, "status 400 -> giving up")
    await_cause(world, agent, "notification-failing")
    check("hook 1: responded with status 400" in ctl(agent, "notify", "--test").stderr, "the test hides the error")
    hook.status = 200
    report(topic.tap, "x", gone="left")
    (published,) = topic.expect("leave", "x")
    (taken,) = world.wait("the leave", 10, lambda: hook.taken)
    check((taken["id"], taken["tags"]) == (published["id"], {"site": "south"}), taken)
    world.wait("the cause's end", 20, lambda: "notification-failing" not in ctl(agent, "check").stdout)


class SlowWebhook(Webhook):
    def finish_request(self, request, client_address):
        wait_until(now() + 0.5)
        super().finish_request(request, client_address)


@case(seconds=8, timing=TOLERANT, long_lease=True)
def slow_webhook_gets_each_change_once(world: World) -> None:
    """Changes that happen during a request wait for its response."""
    world.start_broker()
    hook = SlowWebhook(world)
    agent = start_keeper(world, "--leave-after=0", f"--on=join,leave={hook.url}")
    lose(world, agent, ["x"])
    lose(world, agent, ["y"])
    world.wait("the last leave", 15, lambda: "y" in hook.members("leave"))
    changes = [(body["event"], body["member"]) for body in hook.taken if body["member"] != "a"]
    check(changes == [("join", "x"), ("leave", "x"), ("join", "y"), ("leave", "y")], changes)
    check(not agent.said("retrying"), agent.log)


@case(seconds=10, timing=TOLERANT, long_lease=True)
def hook_beyond_the_journal_gets_the_state(world: World) -> None:
    """If a hook's events are unreadable, it gets each name's present state, and the log says so."""
    world.start_broker()
    hook = Webhook(world, 503)
    options = "--leave-after=0", f"--on=join,leave={hook.url}"
    agent = start_keeper(world, *options)
    report(world.tap("none"), "x", **{"for": 600})
    world.wait("an attempt", 10, lambda: hook.refused)
    lose(world, agent, ["y"])
    agent.terminate()
    agent.wait(5)
    (segment,) = (world.dir / "a/g+a.journal").iterdir()
    segment.write_text(segment.read_text().replace('["join"', "#######"))
    hook.status = 200
    world.await_word(start_keeper(world, *options), "no longer has all joins and leaves for hook 1")
    world.wait("both states", 10, lambda: len(hook.taken) == 2)
    check((hook.members("join"), hook.members("leave")) == (["x"], ["y"]), hook.taken)
    check(all(body["initial"] and "id" not in body for body in hook.taken), hook.taken)


@case(seconds=5, timing=TOLERANT)
def failing_webhook_delays_no_successor(world: World) -> None:
    """A leader does not keep its lease for an `unsteady` webhook that waits for a retry."""
    hook = Webhook(world)
    definition = json.dumps({"event": "unsteady", "http": hook.url, "timeout": 60})
    old = start_agent(world, "a", "--on", definition)
    world.await_event("steady", 10, node=old)
    new = world.node("b")
    world.await_event("join", 10, node=old)
    hook.status, hook.retry_after = 503, 60
    check(ctl(old, "disable").returncode == 0, "the node is not disabled")
    world.await_event("steady", 10, node=new)
    check(hook.refused, "the successor has started before the hook's first attempt")


@case(seconds=5, timing=TOLERANT, long_lease=True)
def header_file_is_read_for_each_request(world: World) -> None:
    """A role's webhook waits until its header file is valid, and no message shows the token."""
    world.start_broker()
    hook, headers = Webhook(world, authorization="Bearer SECRET"), world.dir / "headers"
    definition = {"event": "steady", "header-file": str(headers)}
    done = world.run("--check", "--on", json.dumps({**definition, "exec": ["true"]}))
    check(done.returncode != 0 and "header-file needs http" in done.stderr, done)
    headers.write_text("SECRET\n")
    options = "--on", json.dumps({**definition, "http": hook.url}), "--on", "steady=false https://u:SECRET@h/SECRET x"
    done = world.run("--check", "-t", world.url, *options)
    check("each line must be a header" in done.stderr and "SECRET" not in done.stdout + done.stderr, done)
    agent = start_agent(world, "a", *options)
    world.await_word(agent, "cannot read its header-file")
    world.await_word(agent, "false https://h x: exited")
    headers.write_text("# The token\r\nX-Other: 1\r\n\r\nAuthorization: Bearer SECRET")
    world.wait("the event", 15, lambda: hook.taken)
    check(not agent.said("SECRET"), agent.log)
