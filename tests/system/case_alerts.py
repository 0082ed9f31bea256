# SPDX-License-Identifier: MIT
"""The event `alert` with real agents. tests/sim/test_alerts.c has the rules of who sends."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import socketserver
import subprocess

import api
import manual
from case_serf import start_agents
from case_udp import start_lan
from cases import SERF, case
from clock import check, now, wait_until
from ctl import ask, ctl, start_agent
from processes import preloading
from proxy import Proxy
from station_reports import await_cause, report, start_keeper
from stored_fleet import store_fleet
from subscriber import stored_agent
from webhook_server import Webhook, serve
from world import DEFAULTS, STEADY, TOLERANT, World

SOON = "--alert-wait=1", "--alert-interval=1"


def await_names(world, read, names):
    """Returns the last message once it is true."""

    def last():
        return [body for body in read()[-1:] if sorted(body["names"]) == sorted(names) and "blind" not in body]

    return world.wait(f"an alert about {names}", 30, last)[0]


def read_log(path):
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]] if path.exists() else []


@case(seconds=40, timing=STEADY, long_lease=True)
def two_agents_send_one_alert(world: World) -> None:
    """A dead site is one message. The other agent continues after the sender's death, and reports a lost broker."""
    world.start_broker()
    chat, tap, site = Webhook(world), world.tap("none"), ["p1", "p2", "p3"]
    options = "--stations", "--leave-after=0", "--alert-wait=2", "--alert-interval=1", f"--on=alert={chat.url}"
    agents = {name: start_keeper(world, *options, name=name) for name in "ab"}
    for name in *site, "p4":
        report(tap, name, tags={"site": "south" if name in site else "north"}, **{"for": 600})
    await_names(world, lambda: chat.taken, [])
    for name in site:
        report(tap, name, gone="left")
    body = await_names(world, lambda: chat.taken, site)
    check(body["text"] == "g: 3 of 6 are missing. New: all 3 with site=south.", body)
    sender, (other,) = agents.pop(body["node"]), agents
    world.wait("the receipt", 10, lambda: "p3" in "".join(f.read_text() for f in world.dir.glob(f"{other}/g*.alerts")))
    sender.kill()
    report(tap, "p1", **{"for": 600})
    body = await_names(world, lambda: chat.taken, ["p2", "p3", sender.name])
    check((body["gone"], body["back"]) == ([sender.name], ["p1"]), body)
    check(sum("site=south" in body["text"] for body in chat.taken) == 1, chat.taken)
    world.broker.kill()
    world.wait("a blind alert", 15, lambda: chat.taken[-1].get("blind"))
    check(f" link is down. Broker 127.0.0.1:{world.broker.port}: " in chat.taken[-1]["text"], chat.taken[-1])
    check(chat.taken[-1]["text"].count("127.0.0.1") == 1, f"the address is repeated: {chat.taken[-1]}")
    world.broker.start()
    check(await_names(world, lambda: chat.taken, body["names"])["gone"] == [], chat.taken)


def await_caught_up(world, agent):
    world.wait(f"the confirmed list of {agent.name}", 15,
               lambda: not any(map(api.ask(agent.socket, "/v1/groups/g")[1].get, ("outdated", "unconfirmed"))))


@case(seconds=55, timing=DEFAULTS, long_lease=True, partitioned=True, slack=0.05)
def agent_that_is_cut_off_repeats_no_alert(world: World) -> None:
    """The request of an agent is stuck on its way to the broker, so the silence of the sender means nothing."""
    world.start_broker()
    chat, proxy = Webhook(world), Proxy(world.broker.port)
    world.stack.callback(proxy.close)
    options = "--alert-wait=3", "--alert-interval=1", "--alert-repeat=0", f"--on=alert={chat.url}"
    stored_agent(world, "a", *options)
    await_names(world, lambda: chat.taken, [])
    other = stored_agent(world, "b", *options, "--profile=minimal", url=proxy.url)
    await_caught_up(world, other)
    proxy.cut()
    wait_until(now() + 30)
    check([body["node"] for body in chat.taken] == ["a"], chat.taken)
    proxy.heal()
    world.wait("the receipt", 15, lambda: list(world.dir.glob("b/*.alerts")))
    check([body["node"] for body in chat.taken] == ["a"], chat.taken)


def slow_disk(world, switch):
    """Returns the variables of an agent whose flushes take a millisecond for each byte in the file `switch`."""
    shim, source = world.dir / "slow_flush.so", manual.ROOT / "tests/system/slow_flush.c"
    subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", shim, source], check=True)
    sanitizer = f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0"
    return preloading(shim), f"SLOW_FLUSH={switch}", sanitizer


def has_stored(world, pattern, text):
    with contextlib.suppress(FileNotFoundError):  # a draft is renamed
        return any(text in file.read_text().replace(" ", "") for file in world.dir.glob(pattern))
    return False


@case(seconds=20, timing=TOLERANT, long_lease=True)
def alert_does_not_outlast_a_suspend(world: World) -> None:
    """An agent is suspended while its alarm waits for a slow disk, and the station returns meanwhile."""
    world.start_broker()
    chat, tap, slow = Webhook(world), world.tap("none"), world.dir / "slow"
    (world.dir / "a").mkdir()
    disk = "env", f"STATE_DIRECTORY={world.dir / 'a'}", *slow_disk(world, slow)
    agent = start_agent(world, "a", "--stations", "--leave-after=0", *SOON, f"--on=alert={chat.url}", prefix=disk)
    await_names(world, lambda: chat.taken, [])
    report(tap, "p", **{"for": 600})
    world.wait("the stored delivery", 10, lambda: has_stored(world, "a/*.alerts", '"hash":"'))
    slow.write_bytes(bytes(1500))
    report(tap, "p", gone="left")
    world.wait("the stored attempt", 20, lambda: has_stored(world, "a/.*.alerts.new", '"hash":null'))
    agent.freeze()
    slow.unlink()
    before = len(chat.taken)
    report(tap, "p", **{"for": 600})
    wait_until(now() + 5)
    agent.thaw()
    world.wait("the next alert", 30, lambda: chat.taken[before:])
    check(chat.taken[before]["names"] == [], chat.taken[before:])


@case(seconds=30, timing=TOLERANT, long_lease=True)
def receipt_is_not_dated_by_the_end_of_a_suspend(world: World) -> None:
    """An agent that took a delivery for a later one would let the sender omit the returns in between."""
    world.start_broker()
    chat = Webhook(world)
    options = "--alert-wait=4", "--alert-interval=1", "--leave-after=600", "--keepalive=60", f"--on=alert={chat.url}"
    stored_agent(world, "a", *options)
    sleeper = stored_agent(world, "b", *options)
    await_caught_up(world, sleeper)
    sleeper.freeze()
    await_names(world, lambda: chat.taken, [])
    wait_until(now() + 5)
    sleeper.thaw()
    world.wait("the stored receipt", 20, lambda: has_stored(world, "b/*.alerts", '"hash":"'))
    files = (world.dir / f"{name}/g+{name}.alerts" for name in "ab")
    times = [record["time_ms"] for file in files for record in json.loads(file.read_text())["record"].values()]
    check(abs(times[0] - times[1]) < 2000, times)


@case(seconds=40, timing=STEADY, long_lease=True)
def agent_with_only_alerts_records_no_lost_redundancy(world: World) -> None:
    """Without a leader, only the agent that has a hook for incidents records that a member has failed."""
    world.start_broker()
    chat = Webhook(world)
    presence = "--on=alert=true", "--on=join=true", "--on=leave=true"
    hooks = {"a": presence, "b": (f"--on=incident={chat.url}",), "c": ()}
    agents = {name: stored_agent(world, name, "--never", *hooks[name]) for name in hooks}
    for agent in agents.values():
        await_caught_up(world, agent)
    agents["c"].kill()
    await_cause(world, agents["a"], "member-silent", 60)
    world.wait("the incident", 60, lambda: chat.taken)
    wait_until(now() + 10)
    authors = [entry["from"] for entry in ask(agents["a"], "history")]
    check(authors == ["b"], authors)


def report_a_stopped_agent(world):
    log, everything = world.dir / "alerts", world.dir / "everything"
    hooks = f"--on=alert=cat >>{log}", f"--on=*=[ $ACTOR_EVENT != alert ] || touch {everything}"
    agents = [stored_agent(world, name, *SOON, *hooks) for name in "ab"]
    world.await_event("join", 15, node=agents[0])
    await_names(world, lambda: read_log(log), [])
    agents[1].terminate()
    text = await_names(world, lambda: read_log(log), ["b"])["text"]
    check(text == "g: 1 of 2 is missing. a sees nobody, and may be cut off itself. New: b.", text)
    check(ctl(agents[0], "forget", "b").returncode == 0, "the name is not forgotten")
    body = await_names(world, lambda: read_log(log), [])
    check(body["back"] == [] and body["text"].endswith("Forgotten: b."), body)
    check(not everything.exists(), "* includes alert")


@case(seconds=15, timing=STEADY, long_lease=True, partitioned=True, real_clock=SERF)
def alert_on_serf(world: World) -> None:
    """A stopped agent is missing until it is forgotten."""
    start_agents(world, "ab")
    report_a_stopped_agent(world)


@case(seconds=10, timing=TOLERANT, long_lease=True, partitioned=True)
def alert_on_udp(world: World) -> None:
    """A stopped agent is missing until it is forgotten."""
    start_lan(world, "ab")
    report_a_stopped_agent(world)


def read_stored_alerts(world, file):
    world.start_broker()
    (world.dir / "a").mkdir()
    shutil.copy(pathlib.Path(__file__).parent / "stored" / file, world.dir / "a/g+a.alerts")
    hooks = (f"--on=alert=cat >>$STATE_DIRECTORY/{name}" for name in ("current", "outdated"))
    stored_agent(world, "a", "--alert-wait=0", "--alert-interval=1", *hooks)
    body = await_names(world, lambda: read_log(world.dir / "a/outdated"), [])
    check(body["text"] == "g: nobody is missing. Forgotten: pump7.", body)
    world.wait("the new state", 10, lambda: "pump7" not in (world.dir / "a/g+a.alerts").read_text())
    check(not (world.dir / "a/current").exists(), "a restart repeats the message")


@case(seconds=8, timing=TOLERANT, long_lease=True)
def stored_alerts_are_read(world: World) -> None:
    """Of two receivers in a file of format 1, one is up to date, and the other is told the difference."""
    read_stored_alerts(world, "alerts_format_1.json")


@case(seconds=8, timing=TOLERANT, long_lease=True)
def stored_alerts_of_format_2_are_read(world: World) -> None:
    """The same for format 2."""
    read_stored_alerts(world, "alerts_format_2.json")


@case(seconds=40, timing=TOLERANT, long_lease=True)
def large_alert_outlasts_a_restart(world: World) -> None:
    """1,200 missing names are not stored. After a restart, the next message still has just the changes, and an
    absence that has ended before it."""
    world.start_broker()
    chat, tap, names = Webhook(world), world.tap("none"), [f"p{number}" for number in range(1200)]
    store_fleet(world.dir / "a", "g", {name: {"tags": {}} for name in [*names, "brief"]},
                [(name, 1, None, "lost") for name in names])
    options = "--stations", "--leave-after=0", "--alert-wait=1", "--alert-interval=25", f"--on=alert={chat.url}"
    agent, file = stored_agent(world, "a", *options), world.dir / "a/g+a.alerts"
    world.wait("the stored delivery", 30, lambda: file.exists() and '"count":1200' in file.read_text())
    check(file.stat().st_size < 1000, "the names are stored")
    report(tap, "brief", gone="lost")
    wait_until(now() + 5)
    for name in "brief", "p7":
        report(tap, name, **{"for": 600})
    world.wait("the return", 10, lambda: ask(agent, "stations")["counts"]["online"] == 2)
    agent.terminate()
    agent.wait(10)
    stored_agent(world, "a", *options)
    body = world.wait("the second message", 40, lambda: chat.taken[1:])[0]
    check((body["missing"], body["gone"], body["back"]) == (1199, [], ["p7"]), body)
    check(re.search(r" Was away: brief for [45] s", body["text"]), body["text"])


@case(seconds=45, timing=TOLERANT, long_lease=True)
def plain_members_leave_the_all_clear(world: World) -> None:
    """Four members without stations report the death of the only agent with them, and leave its return to it."""
    world.start_broker()
    chat, tap = Webhook(world), world.tap("none")
    options = "--leave-after=0", "--alert-wait=3", "--alert-interval=1", f"--on=alert={chat.url}"
    keeper = stored_agent(world, "a", "--stations", *options)
    await_names(world, lambda: chat.taken, [])
    for name in "bcde":
        stored_agent(world, name, *options)
    report(tap, "pump", **{"for": 600})
    report(tap, "pump", gone="lost")
    await_names(world, lambda: chat.taken, ["pump"])
    world.wait("the receipts", 30, lambda: all(
        any('"count":1' in file.read_text() for file in world.dir.glob(f"{name}/g*.alerts")) for name in "bcde"))
    keeper.kill()
    check("This omits the stations" in await_names(world, lambda: chat.taken, ["a"])["text"], chat.taken)
    stored_agent(world, "a", "--stations", *options)
    await_names(world, lambda: chat.taken, ["pump"])
    check(all(body["names"] for body in chat.taken[1:]), chat.taken)


@case(seconds=60, timing=TOLERANT, long_lease=True)
def members_tell_of_the_brokers_death(world: World) -> None:
    """After a restart of all four members, the first two and the last sender say that they are blind, unless muted."""
    world.start_broker()
    chat = Webhook(world)
    options = "--alert-wait=5", "--leave-after=20", f"--on=alert={chat.url}"
    agents = {"d": stored_agent(world, "d", *options)}
    await_names(world, lambda: chat.taken, [])
    agents.update({name: stored_agent(world, name, *options) for name in "abce"})
    world.wait("the receipts", 60, lambda: all((world.dir / f"{name}/g+{name}.alerts").exists() for name in agents))
    world.wait("a in the register of e", 60, lambda: "a" in (
        row["name"] for row in api.ask(agents["e"].socket, "/v1/groups/g/names")[1]["names"]))
    check(ctl(agents["e"], "mute", "a").returncode == 0, "the mute is refused")
    for name, agent in agents.items():
        agent.terminate()
        agent.wait(10)
        agents[name] = stored_agent(world, name, *options)
        wait_until(now() + 10)
    world.broker.kill()
    wait_until(now() + 30)
    check(sorted(body["node"] for body in chat.taken[1:] if body.get("blind")) == ["b", "c", "d"], chat.taken)


@case(seconds=90, timing=TOLERANT, long_lease=True)
def all_are_there_needs_evidence(world: World) -> None:
    """After the broker's outage, a station is unheard until it reports. A restart of the agent loses neither the
    message that follows, nor the return of a name under a mute."""
    world.start_broker()
    chat, tap = Webhook(world), world.tap("none")
    options = "--leave-after=0", "--alert-wait=2", "--alert-interval=1", f"--on=alert={chat.url}"
    agent = start_keeper(world, *options)
    for name in "pump", "mended":
        report(tap, name, **{"for": 600})
    report(tap, "mended", gone="left")
    await_names(world, lambda: chat.taken, ["mended"])
    check(ctl(agent, "mute", "mended").returncode == 0, "the mute is refused")
    world.broker.kill()
    world.wait("a blind alert", 15, lambda: chat.taken[-1].get("blind"))
    world.broker.start()
    body = await_names(world, lambda: chat.taken, [])
    check(body["text"] == "g: 1 of 3 has not been heard yet. 1 muted name is offline." and body["unheard"] == 1, body)
    world.wait("the stored delivery", 10, lambda: '"unheard":1' in (world.dir / "a/g+a.alerts").read_text())
    agent.terminate()
    agent.wait(10)
    agent, tap, before = start_keeper(world, *options), world.tap("none"), len(chat.taken)
    report(tap, "pump", **{"for": 600})
    world.wait("the next message", 30, lambda: chat.taken[before:])
    report(tap, "mended", **{"for": 600})
    world.wait("the return", 10, lambda: ask(agent, "stations")["counts"]["online"] == 2)
    check(ctl(agent, "unmute", "mended").returncode == 0, "the unmute is refused")
    world.wait("the last message", 30, lambda: chat.taken[-1]["back"] == ["mended"])
    headlines = [body["text"].split(".")[0] for body in chat.taken[before:]]
    check(headlines == ["g: nobody is missing", "g: all 3 are there"], chat.taken)


@case(seconds=40, timing=TOLERANT, long_lease=True)
def alert_explains_an_undelivered_alarm(world: World) -> None:
    """The receiver fails together with the broker. The message after their return says why it has come."""
    world.start_broker()
    chat = Webhook(world)
    agent = stored_agent(world, "a", "--alert-wait=5", "--alert-interval=1", f"--on=alert={chat.url}")
    await_names(world, lambda: chat.taken, [])
    chat.status = 503
    world.broker.kill()
    await_cause(world, agent, "an alert was not delivered to hook 1", 60)
    world.broker.start()
    world.wait("the link", 30, lambda: "disconnected" not in ctl(agent, "check").stdout)
    chat.status = 200
    text = world.wait("the message", 60, lambda: chat.taken[1:])[0]["text"]
    check(re.fullmatch(r"g: nobody is missing\. a could not reach the broker for [1-9]\d s\.", text), text)


@case(seconds=500, timing=DEFAULTS, slack=0.05)
def slow_crash_loop_hides_no_member(world: World) -> None:
    """The broker runs for 170 s at a time, which is just too short to confirm a death under `minimal`."""
    world.start_broker()
    chat = Webhook(world)
    agents = [stored_agent(world, name, "--profile=minimal", f"--on=alert={chat.url}") for name in "ab"]
    world.wait("the first message", 180, lambda: chat.taken)
    world.broker.kill()
    agents[1].kill()
    world.broker.start()
    wait_until(now() + 170)
    check(len(chat.taken) == 1, chat.taken)
    world.broker.kill()
    world.broker.start()
    check(world.wait("an alarm", 30, lambda: chat.taken[1:])[0].get("blind"), chat.taken)


class Smtp(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            if line == b"DATA\r\n":
                self.wfile.write(b"354 go on\r\n")
                mail = b""
                while (line := self.rfile.readline()) not in (b".\r\n", b""):
                    mail += line
                self.server.mails.append(mail.decode())
            self.wfile.write(b"250 ok\r\n")


@case(seconds=60, timing=DEFAULTS, slack=0.05)
def manual_alert_receivers(world: World) -> None:
    """The hooks of doc/alerts.md get a test and an alert. A refused one is in the verdict until it is delivered."""
    world.start_broker()
    phone, private, chat = Webhook(world), Webhook(world, authorization="Bearer TOKEN"), Webhook(world, 400)
    smtp = socketserver.TCPServer(("127.0.0.1", 0), Smtp)
    smtp.mails = []
    serve(world, smtp)
    places = {
        "https://ntfy.sh": phone.origin,
        "https://ntfy.example": private.origin,
        "https://chat.example": chat.origin,
        "mail.example": f"127.0.0.1:{smtp.server_address[1]} --noproxy 127.0.0.1",
        "/etc/actord": str(world.dir),
        "/usr/local/bin": str(world.dir),
    }

    def install(name, *blocks):
        text = "".join(blocks)
        for place, here in places.items():
            text = text.replace(place, here)
        (world.dir / name).write_text(text)
        return world.dir / name

    agent = stored_agent(world, "a", "-c", str(install("conf")))
    install("ntfy.headers", manual.block("alert-headers"))
    install("mail-alert", manual.block("alert-mail-script")).chmod(0o755)
    phones = manual.block("alert-phone"), manual.block("alert-token")
    install("conf", *phones, manual.block("alert-chat"), manual.block("alert-mail"))
    reload, test = (line.split()[1:] for line in manual.block("alert-try").splitlines())
    check(ctl(agent, *reload).returncode == 0, "the reload is refused")
    await_cause(world, agent, "an alert was not delivered to hook 3", 120)
    done = ctl(agent, *test)
    check(done.returncode == 1 and "hook 3 (alert): responded with status 400" in done.stderr, done)
    chat.status = 200
    done = ctl(agent, *test)
    check(done.returncode == 0 and done.stdout.count("(alert): delivered") == 4, done)
    texts = {"g: nobody is missing.", "Test from a. g: nobody is missing."}
    world.wait("the alerts", 120, lambda: all({b["text"] for b in s.taken} >= texts for s in (phone, private, chat)))
    world.wait("the mails", 120, lambda: {mail.splitlines()[-1] for mail in smtp.mails} >= texts)
    world.wait("the cause's end", 20, lambda: "notification-failing" not in ctl(agent, "check").stdout)
