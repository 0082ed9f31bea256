# SPDX-License-Identifier: MIT
"""An operator's mistakes, at the default timing: `actorctl check` names each one, and is ok after the repair."""

import dataclasses
import math
import os
import threading
from collections.abc import Callable
from pathlib import Path

from cases import case
from clock import check, check_duration, now
from ctl import ctl
from processes import Broker, Node
from site_of_hosts import COMMAND, DEFAULTS, DISK, MULTICAST, Site, unicast, verdict_of
from world import World, side_by_side

NAMED_WITHIN = 30
FIREWALL = """table inet deaf { chain in { type filter hook input priority 0; policy drop;
    ct state established,related accept; iif lo accept; }; }\n"""


@dataclasses.dataclass
class Mistake:
    """For each affected host: the exit status, the code and a part of the sentence."""

    symptoms: dict[str, tuple[int, str, str]]
    repair: Callable[[], object]


MISTAKES: list[Callable[[Site], Mistake]] = []
SAMPLE: list[Callable[[Site], Mistake]] = []


def mistake(function: Callable[[Site], Mistake]) -> Callable[[Site], Mistake]:
    MISTAKES.append(function)
    return function


def sampled(function: Callable[[Site], Mistake]) -> Callable[[Site], Mistake]:
    SAMPLE.append(function)
    return mistake(function)


# --- Two leaders ---------------------------------------------------------------------------------


@sampled
def wrong_key(site: Site) -> Mistake:
    site.world.start_broker()
    site.start("a", *site.key("1"))
    site.start("b", *site.key("2"))
    return Mistake(dict.fromkeys("ab", (1, "key-mismatch", "another key")), lambda: site.start("b", *site.key("1")))


@mistake
def key_on_one_host(site: Site) -> Mistake:
    site.lan()
    site.start("a", *site.key("1"))
    site.start("b")
    symptoms = {"a": (1, "key-mismatch", "their sender has no key"), "b": (1, "key-mismatch", "this node has no key")}
    return Mistake(symptoms, lambda: site.start("b", *site.key("1")))


@sampled
def wrong_peer(site: Site) -> Mistake:
    site.lan()
    site.start("a", url=unicast("10.77.0.1", "10.77.0.2"))
    site.start("b", url=unicast("10.77.0.9"))
    symptoms = {
        "a": (1, "peer-silent", "10.77.0.2 port 7777 has never been heard"),
        "b": (1, "datagrams-rejected", "from 10.77.0.1"),
    }
    return Mistake(symptoms, lambda: site.start("b", url=unicast("10.77.0.1")))


@mistake
def wrong_peer_port(site: Site) -> Mistake:
    site.lan()
    site.start("a", url=unicast("10.77.0.2:7778"))
    site.start("b", url=unicast("10.77.0.1"))
    symptoms = {"b": (1, "peer-silent", "10.77.0.1"), "a": (1, "peer-silent", "port 7778")}
    return Mistake(symptoms, lambda: site.start("a", url=unicast("10.77.0.2")))


@sampled
def wrong_interface(site: Site) -> Mistake:
    site.lan()
    site.hosts["b"].ip(
        "link add eth1 up type veth peer name eth2", "address add 10.78.0.2/24 dev eth1", "link set eth2 up"
    )
    site.start("a")
    site.start("b", url=MULTICAST.replace("eth0", "eth1"))
    return Mistake({"b": (1, "wrong-interface", "eth0, but this node uses eth1")}, lambda: site.start("b"))


@sampled
def firewall_on_one_host(site: Site) -> Mistake:
    site.lan()
    site.hosts["b"].run("nft", "-f", "-", given=FIREWALL)
    site.start("ab")
    return Mistake({"b": (1, "multicast-blocked", "eth0")}, site.hosts["b"].hear)


@mistake
def firewall_on_both_hosts(site: Site) -> Mistake:
    site.lan()
    for host in site.hosts.values():
        host.run("nft", "-f", "-", given=FIREWALL)
    site.start("ab")
    symptoms = dict.fromkeys("ab", (1, "multicast-blocked", "do not come back"))
    return Mistake(symptoms, lambda: [host.hear() for host in site.hosts.values()])


@mistake
def firewall_against_a_peer(site: Site) -> Mistake:
    site.lan()
    site.hosts["b"].deafen()
    site.start("ab", url=unicast("10.77.0.1", "10.77.0.2"))
    return Mistake({"b": (1, "peer-silent", "10.77.0.1")}, site.hosts["b"].hear)


@mistake
def hosts_in_different_subnets(site: Site) -> Mistake:
    site.lan()
    site.hosts["b"].ip("address flush dev eth0", "address add 10.78.0.2/24 dev eth0", "route replace default dev eth0")
    site.start("ab")
    symptoms = dict.fromkeys("ab", (1, "datagrams-rejected", "outside the local network"))
    return Mistake(symptoms, lambda: site.start("ab", url=MULTICAST + "&ttl=2"))


@mistake
def different_prefixes(site: Site) -> Mistake:
    site.start("a", service=COMMAND)
    site.start("b", "--prefix", "other", service=COMMAND)
    site.serve("ab")
    return Mistake(dict.fromkeys("ab", (1, "no-standby", "no other member")), lambda: site.start("b", service=COMMAND))


# --- Links ---------------------------------------------------------------------------------------


def second_broker(site: Site) -> Broker:
    (site.dir / "second").mkdir()
    broker = Broker(site.dir / "second")
    site.world.stack.callback(broker.remove)
    return broker


@mistake
def broker_not_started(site: Site) -> Mistake:
    broker = second_broker(site)
    site.start("ab", url=broker.url)
    return Mistake({"a": (2, "disconnected", broker.url)}, broker.start)


@mistake
def no_login(site: Site) -> Mistake:
    site.world.start_broker("allow_anonymous false")
    site.start("a")

    def allow() -> None:
        site.world.broker.kill()
        config = site.world.broker.config
        config.write_text(config.read_text().replace("allow_anonymous false", "allow_anonymous true"))
        site.world.broker.start()

    return Mistake({"a": (2, "disconnected", "requires a user name")}, allow)


@mistake
def interface_is_down(site: Site) -> Mistake:
    site.lan()
    site.hosts["b"].down()
    site.start("ab")
    return Mistake({"b": (2, "disconnected", "eth0 is down")}, site.hosts["b"].up)


@mistake
def second_broker_not_started(site: Site) -> Mistake:
    site.world.start_broker()
    broker = second_broker(site)
    site.start("ab", *site.key("1"), "--link", broker.url)
    return Mistake({"a": (1, "link-lost", broker.url)}, broker.start)


@mistake
def second_links_differ(site: Site) -> Mistake:
    site.lan()
    link = MULTICAST.replace("7777", "7778")
    site.start("a", *site.key("1"), "--link", link)
    site.start("b", *site.key("1"), "--link", MULTICAST.replace("7777", "7779"))
    return Mistake({"a": (1, "link-silent", "7778")}, lambda: site.start("b", *site.key("1"), "--link", link))


@mistake
def broker_on_a_member(site: Site) -> Mistake:
    site.lan()
    broker = Broker(site.dir)
    broker.config.write_text(broker.config.read_text().replace("127.0.0.1", "10.77.0.1"))
    site.world.spawn("broker", [*site.hosts["a"].prefix, broker.program, "-c", str(broker.config)])
    url = f"mqtt://10.77.0.1:{broker.port}"
    site.start("ab", url=url)
    return Mistake(
        {"a": (1, "local-broker", "this host")}, lambda: site.start("ab", *site.key("1"), "--link", MULTICAST, url=url)
    )


@mistake
def another_program_on_the_topic(site: Site) -> Mistake:
    site.world.start_broker()
    site.start("a")
    tap, stopped = site.world.tap("none"), threading.Event()

    def publish() -> None:
        while not stopped.wait(1):
            tap.publish("actor/g", b"21.5 degrees")

    thread = threading.Thread(target=publish)
    thread.start()
    site.world.stack.callback(thread.join)
    site.world.stack.callback(stopped.set)
    return Mistake({"a": (1, "messages-rejected", "rejected")}, stopped.set)


# --- Members -------------------------------------------------------------------------------------


@mistake
def standby_left_disabled(site: Site) -> Mistake:
    site.start("ab")
    leader, standby = site.leader()
    ctl(site.agents[standby], "disable")
    symptoms = {leader: (1, "no-standby", f"{standby} (it is disabled"), standby: (1, "node-disabled", "disabled")}
    return Mistake(symptoms, lambda: ctl(site.agents[standby], "enable"))


@mistake
def standby_started_disabled(site: Site) -> Mistake:
    site.start("a")
    site.start("b", "--disabled")
    return Mistake({"a": (1, "no-standby", "may be disabled")}, lambda: ctl(site.agents["b"], "enable"))


@mistake
def all_hosts_disabled(site: Site) -> Mistake:
    site.start("ab", "--disabled")
    return Mistake({"a": (2, "no-leader", "no member can lead")}, lambda: ctl(site.agents["a"], "enable"))


@mistake
def standby_has_crashed(site: Site) -> Mistake:
    site.lan()
    site.start("ab")
    leader, standby = site.leader()
    site.world.await_event("join", 15, node=site.agents[leader])
    site.agents[standby].kill()
    return Mistake({leader: (1, "member-silent", standby)}, lambda: site.start(standby))


@sampled
def health_check_fails(site: Site) -> Mistake:
    flag = site.dir / "password-in-a-command"
    site.start("a", service=COMMAND)
    site.start("b", "--health", "true", "--health", f"test -e {flag}", service=COMMAND)
    site.serve("ab")
    symptoms = {"a": (1, "no-standby", "b (health check number 2 fails)"), "b": (1, "check-failing", "number 2")}
    return Mistake(symptoms, flag.touch)


@mistake
def optional_check_fails(site: Site) -> Mistake:
    flag = site.dir / "flag"
    site.start("a", "--health", f'{{"exec": ["test", "-e", "{flag}"], "optional": true}}')
    return Mistake({"a": (1, "check-failing", "optional")}, flag.touch)


def strict(site: Site, names: str, expect: int) -> None:
    for name in names:
        site.start(name, "--strict", str(site.dir / f"{name}.db"), "--strict-expect", str(expect))


@sampled
def strict_voter_is_down(site: Site) -> Mistake:
    strict(site, "abc", 3)
    site.await_ok("abc")
    site.agents["c"].kill()
    return Mistake(dict.fromkeys("ab", (1, "no-spare-voter", "2 of 3")), lambda: strict(site, "c", 3))


@mistake
def strict_group_never_formed(site: Site) -> Mistake:
    strict(site, "a", 3)
    return Mistake({"a": (2, "no-leader", "cannot form")}, lambda: strict(site, "bc", 3))


# --- The service ---------------------------------------------------------------------------------


@sampled
def serve_not_started(site: Site) -> Mistake:
    site.start("ab", service=COMMAND)
    return Mistake(dict.fromkeys("ab", (2, "service-down", "no runner")), lambda: site.serve("ab"))


@mistake
def serve_started_on_one_host(site: Site) -> Mistake:
    site.start("ab", service=COMMAND)
    site.serve("a")
    return Mistake(dict.fromkeys("ab", (1, "no-standby", "b (the runner `serve` is missing)")), lambda: site.serve("b"))


@mistake
def serve_missing_on_a_third_host(site: Site) -> Mistake:
    site.start("abc", service=COMMAND)
    site.serve("ab")
    return Mistake({"c": (1, "host-unable", "`serve` is missing")}, lambda: site.serve("c"))


@mistake
def resource_not_installed(site: Site) -> Mistake:
    site.install_ocf_agent()
    (site.dir / "b.monitor").write_text("127")  # as from a shell that finds no program
    site.start("ab", service=DISK)
    site.serve("ab")
    return Mistake({"a": (1, "no-standby", "ocf disk cannot run")}, (site.dir / "b.monitor").unlink)


@mistake
def program_not_installed(site: Site) -> Mistake:
    program = site.dir / "b.program"
    site.start("a", service=COMMAND)
    site.start("b", service=f'exec = {{ "{program}", "7200" }}')
    site.serve("ab")
    return Mistake({"a": (1, "no-standby", "no such program")}, lambda: program.symlink_to("/bin/sleep"))


def script(path: Path, interpreter: str = "/bin/sh", mode: int = 0o755, body: str = "exec sleep 7200") -> None:
    path.write_text(f"#!{interpreter}\n{body}\n")
    path.chmod(mode)


def serve_without_standby(site: Site, words: str, repair: Callable[[], object]) -> Mistake:
    """On a busy machine, `serve` may start so late that the verdict is `failed` at first."""
    site.serve("ab")
    site.world.wait(
        f"only degraded, with `{words}`", 2 * NAMED_WITHIN,
        lambda: all(verdict.get("state") == "degraded" and words in verdict["summary"]
                    for verdict in map(verdict_of, site.agents.values())))
    return Mistake(dict.fromkeys("ab", (1, "no-standby", words)), repair)


def defect_on_b(site: Site, service: str, words: str, repair: Callable[[], object]) -> Mistake:
    """`service` has @ in place of the host's name."""
    for name in "ab":
        site.start(name, service=service.replace("@", name) + "\ncompare-hosts = false")
    return serve_without_standby(site, words, repair)


@mistake
def program_not_executable(site: Site) -> Mistake:
    script(site.dir / "a.app")
    script(site.dir / "b.app", mode=0o644)
    return defect_on_b(site, f'exec = {{ "{site.dir}/@.app" }}', "executable file", lambda: script(site.dir / "b.app"))


@mistake
def program_lacks_interpreter(site: Site) -> Mistake:
    script(site.dir / "a.app", "/usr/bin/env sh")
    script(site.dir / "b.app", "/nonexistent")
    return defect_on_b(site, f'exec = {{ "{site.dir}/@.app" }}', "interpreter", lambda: script(site.dir / "b.app"))


@sampled
def program_of_check_not_installed(site: Site) -> Mistake:
    script(site.dir / "a.check", body="true")
    service = f'{COMMAND}\ncheck {{ exec = {{ "{site.dir}/@.check" }} }}'
    words = "check number 1 cannot run (there is no such program)"
    return defect_on_b(site, service, words, lambda: script(site.dir / "b.check", body="true"))


@mistake
def program_of_check_lacks_interpreter(site: Site) -> Mistake:
    script(site.dir / "a.check", body="true")
    script(site.dir / "b.check", "/usr/bin/env no-such-shell")
    service = f'{COMMAND}\ncheck {{ exec = {{ "{site.dir}/@.check" }} }}'
    return defect_on_b(site, service, "interpreter", lambda: script(site.dir / "b.check", body="true"))


@mistake
def program_has_unknown_user(site: Site) -> Mistake:
    site.start("a", service=COMMAND)
    site.start("b", service=f"{COMMAND}\nuser = nosuchuser")
    words = "exec cannot run (there is no user nosuchuser)"
    return serve_without_standby(site, words, lambda: site.start("b", service=COMMAND))


@sampled
def resource_cannot_be_stopped(site: Site) -> Mistake:
    site.install_ocf_agent()
    site.start("ab", service=DISK)
    site.serve("ab")
    leader, standby = site.leader()
    (site.dir / f"{standby}.stop").write_text("1")
    (site.dir / f"{standby}.runs").touch()
    symptoms = dict.fromkeys((leader, standby), (2, "service-stuck", f"ocf disk cannot be stopped on {standby}"))
    return Mistake(symptoms, (site.dir / f"{standby}.stop").unlink)


def repair_and_reload(site: Site, flag: Path) -> None:
    """The standby cannot know of the repair, so its failed start counts until a reload."""
    flag.touch()
    site.world.wait(
        "only the failed start remains", 60,
        lambda: all([cause["code"] for cause in verdict_of(agent)["causes"]] == ["no-standby"]
                    and "has failed there" in verdict_of(agent)["summary"] for agent in site.agents.values()))
    for agent in site.agents.values():
        check(ctl(agent, "reload").returncode == 0, "the reload was refused")


@mistake
def command_crashes_everywhere(site: Site) -> Mistake:
    flag = site.dir / "flag"
    site.start("ab", service=f'exec = {{ "sh", "-c", "test -e {flag} && exec sleep 7200" }}')
    site.serve("ab")
    return Mistake(dict.fromkeys("ab", (2, "service-down", "the service")), lambda: repair_and_reload(site, flag))


@mistake
def service_check_fails_from_the_start(site: Site) -> Mistake:
    flag = site.dir / "flag"
    site.start("ab", service=f'{COMMAND}\nstartup = 300\ncheck {{ exec = {{ "test", "-e", "{flag}" }} }}')
    site.serve("ab")
    return Mistake(dict.fromkeys("ab", (2, "service-down", "check number 1 is failing")), flag.touch)


@mistake
def standby_never_leads(site: Site) -> Mistake:
    site.start("a", service=COMMAND)
    site.start("b", "--never", service=COMMAND)
    words = "b (it is configured not to lead)"
    return serve_without_standby(site, words, lambda: site.start("b", service=COMMAND))


@mistake
def service_check_never_passes(site: Site) -> Mistake:
    flag = site.dir / "flag"
    probe = f'check {{ exec = {{ "test", "-e", "{flag}" }} interval = 1 fall = 1 }}'
    site.start("ab", service=f"{COMMAND}\nstartup = 3\n{probe}")
    site.serve("ab")
    return Mistake(dict.fromkeys("ab", (2, "service-down", "the service")), lambda: repair_and_reload(site, flag))


# --- The test ------------------------------------------------------------------------------------


def make_and_repair(world: World, row: Callable[[Site], Mistake]) -> float:
    """Returns how long it took until all symptoms had been named."""
    site = Site(world)
    world.overlap_allowed = math.inf
    made = row(site)
    begin = now()
    for name, (status, code, words) in made.symptoms.items():

        def is_named(agent: Node = site.agents[name], code: str = code, words: str = words) -> bool:
            return any(cause["code"] == code and words in cause["sentence"] for cause in verdict_of(agent)["causes"])

        world.wait(f"{code} with `{words}` on {name}", NAMED_WITHIN, is_named)
        done = ctl(site.agents[name], "check")
        check(done.returncode == status and f"[{code}]" in done.stdout and done.stdout.count("\n") == 1, f"{done}")
        check("password-in-a-command" not in done.stdout, f"a check's command is shown: {done.stdout}")
    took = now() - begin
    check_duration(took, NAMED_WITHIN, f"the cause was named only after {took:.1f} s")
    made.repair()
    for name in made.symptoms:
        site.await_ok(name)
        world.wait(f"status 0 on {name}", 10, lambda name=name: ctl(site.agents[name], "check").returncode == 0)
    return took


def try_all(world: World, rows: list[Callable[[Site], Mistake]]) -> None:
    left, times = [row for row in rows if os.environ.get("MISTAKE", "") in row.__name__], {}

    def part(inner: World) -> None:
        row = left.pop()
        try:
            times[row.__name__] = make_and_repair(inner, row)
        except Exception as error:
            verdicts = {node.name: verdict_of(node).get("summary") for node in inner.nodes}
            world.note(f"{row.__name__}: {error}; {verdicts}")
            raise

    side_by_side(world, len(left), part)
    slowest = max(times, key=times.get)
    world.note(f"{len(times)} mistakes; the slowest, {slowest}, was named after {times[slowest]:.1f} s")


@case(seconds=45, timing=DEFAULTS, partitioned=True)
def mistakes_sample(world: World) -> None:
    """One mistake of each kind."""
    try_all(world, SAMPLE)


@case(seconds=60, timing=DEFAULTS, partitioned=True)
def mistakes_all(world: World) -> None:
    """Every mistake of the table, or those whose name contains $MISTAKE."""
    try_all(world, MISTAKES)
