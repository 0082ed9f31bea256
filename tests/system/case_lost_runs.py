# SPDX-License-Identifier: MIT
"""A run of `actorctl run --no-wait` that does not succeed is reported. unit/test_job_*.c have the rules."""

import http.server
import json
import socketserver
from collections.abc import Callable
from functools import partial
from typing import Any

import manual
from case_alerts import Smtp
from case_manual_operator import Host
from case_manual_operator import await_leader as await_leading_host
from cases import case
from clock import check, now, wait_until
from ctl import ACTORCTL, Runner, ask, ctl
from follow_program import start_observer
from processes import Node
from service_group import await_leader
from station_reports import await_cause
from subscriber import stored_agent
from webhook_server import Webhook, serve
from world import DEFAULTS, World

SECRET = "hunter2-password"
STOPPED, STANDBY = 69, 75
QUIET = 30  # seconds, by which every kind of message would have come


def start(world: World, phone: Webhook, names: str, *options: str) -> list[Node]:
    """Returns the agents, with the leader first."""
    world.start_broker()
    agents = [restart(world, phone, name, *options) for name in names]
    world.await_event("steady", 20)
    return await_leader(world, agents)


def restart(world: World, phone: Webhook, name: str, *options: str) -> Node:
    return stored_agent(world, name, f"--on=alert={phone.url}", *options)


def run(agent: Node, script: str, *words: str) -> int:
    return ctl(agent, "run", "--no-wait", "--", "sh", "-c", script, SECRET, *words).returncode


def begin_long_run(world: World, agent: Node) -> Runner:
    mark = world.dir / f"began{now()}"
    runner = Runner(world, agent, "--no-wait", "--", "sh", "-c", f"touch {mark}; sleep 1000", SECRET)
    world.wait("the run", 10, mark.exists)
    return runner


def messages(phone: Webhook) -> list[dict[str, Any]]:
    return [body for body in list(phone.taken) if "job" in body]


def expect_texts(world: World, phone: Webhook, *texts: str) -> None:
    world.wait(f"the messages {texts}", QUIET, lambda: len(messages(phone)) >= len(texts))
    check([body["text"] for body in messages(phone)] == [f"g: the job {text}." for text in texts], messages(phone))


def expect_only(world: World, phone: Webhook, *texts: str) -> None:
    expect_texts(world, phone, *texts)
    wait_until(now() + QUIET)
    expect_texts(world, phone, *texts)


def lost_runs(agent: Node) -> list[tuple[str, int]]:
    return [(entry["cause"], entry["count"]) for entry in ask(agent, "history") if entry["cause"].startswith("job-")]


def await_role(world: World, agent: Node) -> None:
    world.await_event("steady", 30, node=agent)


def follows(world: World, agent: Node, leader: Node) -> bool:
    return any(event["leader"] == leader.name for event in world.events("steady-ping", node=agent))


@case(seconds=80, timing=DEFAULTS)
def failed_run_alarms_once(world: World) -> None:
    """A line is quiet until its success, also across a restart. A mute hides nothing, and no argument gets out."""
    phone, incidents = Webhook(world), Webhook(world)
    (agent,) = start(world, phone, "a", f"--on=incident={incidents.url}")
    switch = world.dir / "works"
    script, first = f"test -e {switch} || exit 3", "sh failed on a (exit status 3)"
    check(ctl(agent, "mute", "a").returncode == 0, "the mute is refused")
    check(run(agent, script) == 3, "the status is not the command's")
    expect_texts(world, phone, first)
    body = messages(phone)[0]
    expected = {"event": "alert", "job": "sh", "node": "a", "cause": "job-failed", "missing": 0, "names": []}
    check(expected.items() <= body.items(), body)
    check(run(agent, script) == 3 and lost_runs(agent) == [("job-failed", 2)], ask(agent, "history"))
    check(f"{first}, 2 times so far" in ctl(agent, "history").stdout, ctl(agent, "history"))

    agent.terminate()
    agent.wait(10)
    agent = restart(world, phone, "a")
    await_role(world, agent)
    check(run(agent, script) == 3 and lost_runs(agent) == [("job-failed", 3)], ask(agent, "history"))
    check(run(agent, "kill -9 $$") == 137, "the status is not the command's")
    switch.touch()
    check(run(agent, script) == 0, "the run has failed")
    switch.unlink()
    run(agent, script)
    check(ctl(agent, "run", "--no-wait", "--", f"dump -p /x/{SECRET}").returncode == 127, "the line was executed")
    expect_only(world, phone, first, "sh failed on a (signal 9)", first, "dump failed on a (exit status 127)")

    check(not any(body["cause"].startswith("job-") for body in incidents.taken), incidents.taken)
    stored = "".join(path.read_text() for path in world.dir.glob("a/*.jobs"))
    check("dump" in stored and SECRET not in stored + json.dumps([phone.taken, ask(agent, "history")]), stored)
    check(not agent.said(SECRET), agent.log)


@case(seconds=70, timing=DEFAULTS)
def run_that_an_outage_stops_alarms_without_the_broker(world: World) -> None:
    """The standby, which has lost the broker too, adds no message."""
    phone = Webhook(world)
    leader, standby = start(world, phone, "ab")
    runner = begin_long_run(world, leader)
    check(run(standby, "true") == STANDBY, "the standby has run the job")
    world.broker.kill()
    check(runner.process.wait(30) == STOPPED, runner.process.returncode)
    text = f"sh was stopped on {leader.name} (the link is down)"
    expect_texts(world, phone, text)
    world.broker.start()
    expect_only(world, phone, text)
    check(lost_runs(leader) == [("job-stopped", 1)], ask(leader, "history"))


@case(seconds=90, timing=DEFAULTS)
def run_that_ends_with_its_agent_alarms(world: World) -> None:
    """An agent sends the message before it exits or after it is drained, and a killed one at its next start."""
    phone = Webhook(world)
    (agent,) = start(world, phone, "a")
    runner = begin_long_run(world, agent)
    agent.terminate()
    check(agent.wait(10) == 0 and runner.process.wait(5) == STOPPED, runner.process.returncode)
    check(len(messages(phone)) == 1, "the agent has exited before its message")

    agent = restart(world, phone, "a")
    await_role(world, agent)
    runner = begin_long_run(world, agent)
    world.wait("the stored run", 5, lambda: any('"id"' in path.read_text() for path in world.dir.glob("a/*.jobs")))
    agent.kill()
    check(runner.process.wait(10) == STOPPED, runner.process.returncode)

    agent = restart(world, phone, "a")
    world.wait("the second message", 10, lambda: len(messages(phone)) == 2)
    await_role(world, agent)
    begin_long_run(world, agent)
    ctl(agent, "disable", "--drain")
    causes = "the agent was stopped or reconfigured", "the agent or its host went down during the run"
    expect_only(world, phone, *(f"sh was stopped on a ({cause})" for cause in (*causes, "the host was disabled")))


@case(seconds=60, timing=DEFAULTS)
def run_of_a_killed_runner_alarms(world: World) -> None:
    """So does one whose runner is asked to stop, but not one that merely lasts."""
    phone = Webhook(world)
    (agent,) = start(world, phone, "a")
    lasting = begin_long_run(world, agent)
    begin_long_run(world, agent).process.kill()
    killed = "sh was stopped on a (actorctl was killed or frozen)"
    expect_only(world, phone, killed)
    lasting.process.terminate()
    expect_texts(world, phone, killed, "sh was stopped on a (actorctl got signal 15)")


@case(seconds=70, timing=DEFAULTS)
def message_about_a_run_outlasts_a_restart_and_a_reload(world: World) -> None:
    """A refused message is in the verdict, and goes to the receiver that replaces the broken one."""
    broken, phone, config = Webhook(world, 503), Webhook(world), world.dir / "conf"
    config.write_text(f'on {{ event = alert  http = "{broken.url}" }}')
    world.start_broker()
    agent = stored_agent(world, "a", "-c", str(config))
    await_role(world, agent)
    run(agent, "false")
    await_cause(world, agent, "an alert about a job was not delivered to hook 1", 30)
    check("[not delivered yet]" in ctl(agent, "history").stdout, ctl(agent, "history"))
    agent.terminate()
    agent.wait(10)

    agent = stored_agent(world, "a", "-c", str(config))
    config.write_text(f'on {{ event = alert  http = "{phone.url}" }}')
    check(ctl(agent, "reload").returncode == 0, "the reload is refused")
    expect_only(world, phone, "sh failed on a (exit status 1)")
    check(all(entry["sent"] for entry in ask(agent, "history") if entry["cause"] == "job-failed"), "it is pending")


@case(seconds=60, timing=DEFAULTS)
def skipped_turn_is_no_missed_run(world: World) -> None:
    """A run for the turn was never left to the steady leader, whose death therefore sends no message about it."""
    phone = Webhook(world)
    leader, *standbys = start(world, phone, "abc", "--lease=10")
    for agent in standbys:
        world.wait("the leader's heartbeat", 5, partial(follows, world, agent, leader))

    killed = leader.kill()
    statuses = [ctl(agent, "run", "--turn", "--no-wait", "--", "true").returncode for agent in standbys]
    check(STANDBY in statuses, statuses)
    world.await_event("steady", 20, after=killed, but=leader)
    expect_only(world, phone)


@case(seconds=60, timing=DEFAULTS)
def programs_get_no_notice_of_a_missed_run(world: World) -> None:
    """A program's callback `told` gets the application's message, but not the standbys' notice to each other."""
    phone = Webhook(world)
    leader, standby = start(world, phone, "ab", "--lease=10")
    program = start_observer(world, "program", "minimal", "told")
    world.await_word(program, f"join {standby.name}")
    world.wait("the leader's heartbeat", 5, partial(follows, world, standby, leader))

    leader.kill()
    check(run(standby, "true") == STANDBY, "the standby has run the job")
    world.wait("the message", QUIET, lambda: messages(phone))
    check(ctl(standby, "tell", '"hello"').returncode == 0, "the message is refused")
    world.await_word(program, "told .*hello")
    check(not [line for line in program.log if "missed" in line], program.log)


@case(seconds=150, timing=DEFAULTS)
def period_in_a_leaders_death_alarms_once(world: World) -> None:
    """Several standbys send one message. A heartbeat after their exit, or a graceful stop, prevents it."""
    phone = Webhook(world)
    agents = start(world, phone, "abcdef", "--lease=10")
    texts = []

    def skip_and_replace(before: Callable[[Node], object], after: Callable[[Node], object]) -> Node:
        leader = world.events("steady")[-1].node
        agents.remove(leader)
        for agent in agents:
            world.wait("the leader's heartbeat", 5, partial(follows, world, agent, leader))
        before(leader)
        for agent in agents:
            check(run(agent, "true") == STANDBY, f"{agent.name} has run the job")
        after(leader)
        world.await_event("steady", 20, after=now(), but=leader)
        return leader

    def die_after_a_heartbeat(leader: Node) -> None:
        # A renewal within a gap may stem from a heartbeat that was sent before the runs.
        world.await_event("steady", 10, after=now() + world.timing.gap, node=leader)
        leader.kill()

    skip_and_replace(id, Node.terminate)
    skip_and_replace(id, die_after_a_heartbeat)
    expect_only(world, phone)

    for fault in Node.kill, Node.freeze:
        dead = skip_and_replace(fault, id)
        successor = world.events("steady")[-1].node
        texts.append(f"sh was probably missed, as seen from {successor.name} (the leader {dead.name} went silent)")
        expect_only(world, phone, *texts)
        check(lost_runs(successor) == [("job-missed", 1)], ask(successor, "history"))
    dead.kill()


class Monitor(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.server.pings.append(self.path)  # type: ignore[attr-defined]
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"OK")

    def log_message(self, *_: object) -> None:
        pass


@case(seconds=60, timing=DEFAULTS)
def manual_cron_line_reports(world: World) -> None:
    """Only a success reaches the monitor. A failure reaches the manual's mail and chat, and a standby sends nothing."""
    monitor: Any = http.server.HTTPServer(("127.0.0.1", 0), Monitor)
    smtp: Any = socketserver.TCPServer(("127.0.0.1", 0), Smtp)
    monitor.pings, smtp.mails, chat = [], [], Webhook(world)
    serve(world, monitor)
    serve(world, smtp)
    places = {
        "https://monitor.example": f"--noproxy 127.0.0.1 http://127.0.0.1:{monitor.server_address[1]}",
        "mail.example": f"127.0.0.1:{smtp.server_address[1]} --noproxy 127.0.0.1",
    }
    broker, full = world.start_broker(), world.dir / "full"
    hosts = [Host(world, name, places) for name in "ab"]
    for host in hosts:
        hooks = host.adapt(manual.block("alert-mail") + manual.block("alert-curl"))
        host.config.write_text(f'transport = "{broker.url}"\ngroup backup {{\n{hooks}}}\n')
        (host.directory / "chat.curl").write_text(f'url = "{chat.url}"\nnoproxy = "*"\n')
        host.install("mail-alert", host.adapt(manual.block("alert-mail-script")))
        host.install("chat-alert", host.adapt(manual.block("alert-curl-script")))
        host.install("actorctl", f'exec {ACTORCTL} "$@"')
        host.install("backup", f"test ! -e {full}")
        host.start_agent()
    world.await_event("steady", 20)
    leader = await_leading_host(world, hosts, "backup")
    world.await_event("steady-ping", 5)
    path, _, command = manual.cron_job("service-cron")

    def fire(status: int) -> None:
        for host in hosts:
            done = host.attempt(f"PATH={path}; {command}")
            check((done.returncode, done.stdout + done.stderr) == (status if host is leader else STANDBY, ""), done)
        check(monitor.pings == ["/SECRET"], monitor.pings)

    fire(0)
    full.touch()
    fire(1)
    text = f"backup: the job backup failed on {leader.name} (exit status 1)."
    world.wait("the chat", 10, lambda: {"text": text} in chat.taken)
    (mail,) = world.wait("the mail", 10, lambda: [mail for mail in smtp.mails if text in mail])
    check("\r\nSubject: backup: the job backup has not succeeded\r\n" in mail, mail)
