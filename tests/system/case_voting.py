# SPDX-License-Identifier: MIT
"""Voting with real agents and a real witness (rules U1 to U9). tests/system/failover has the faults of a network."""
import itertools
import os
import pathlib
import re
import socket
import subprocess
import sys

import manual
import referee
from case_tls import Authority
from cases import case
from clock import Skip, check, deadline, now
from ctl import ACTORCTL, ask, ctl, require_ctl, start_agent
from processes import ROOT, Broker, Node, free_port
from voting_pair import PAIR, WAIT, await_causes, await_renewal_beyond_lease, await_roles, causes
from world import STEADY, World


@case(seconds=35, timing=STEADY)
def voting_pair(world: World) -> None:
    """The role outlasts the peer and needs the witness then. Without both it ends, until the operator overrides."""
    broker = world.start_broker()
    world.url = f"local:{world.dir}/bus"
    nodes = [start_agent(world, name, *PAIR, "--witness", broker.url) for name in "ab"]
    leader, peer = await_roles(world, nodes)
    refusal = ctl(peer, "solo", "--lose-quorum")
    check(refusal.returncode != 0 and f"{leader.name} leads" in refusal.stderr, refusal)

    await_renewal_beyond_lease(world, leader, peer.kill())
    await_causes(world, [leader], "voter-silent")
    texts = [cause["text"] for cause in ask(leader, "-g", "g", "status")["voting"]["causes"]]
    check(f"{peer.name} is silent; the leader stops if the witness fails" in texts, texts)

    ended = world.await_event("unsteady", 3, after=broker.kill(), node=leader).mono
    await_causes(world, [leader], "voter-silent", "witness-down")
    check(ctl(leader, "solo").returncode != 0, "the override needs no confirmation")
    check(not world.events("steady", ended), "a minority leads")
    check(ctl(leader, "solo", "--lose-quorum").returncode == 0, "the override is refused")
    alone = world.await_event("steady", 3, after=ended, node=leader).mono
    check("quorum-override" in causes(leader), causes(leader))

    broker.start()
    peer = start_agent(world, peer.name, *PAIR, "--witness", broker.url)
    await_causes(world, [leader, peer])
    world.check_unless_stalled(not world.events("unsteady", alone), "the peer's return has ended the role", alone)
    world.await_event("steady", 4, after=leader.kill(), node=peer)
    referee.check_epochs(world.nodes)


@case(seconds=15, timing=STEADY)
def voting_tls(world: World) -> None:
    """The witness takes login and TLS from the link. The leader connects in time beside that idle link."""
    ca = Authority(world.dir, "ca")
    certificate, key = ca.certify("broker")
    broker = world.start_broker("allow_anonymous true", f"cafile {ca.certificate}", f"certfile {certificate}",
                                f"keyfile {key}")
    world.url = broker.url.replace("mqtt", "mqtts")
    nodes = [start_agent(world, name, *PAIR, "--ca", str(ca.certificate), "--witness", world.url) for name in "ab"]
    world.await_event("steady", 2 * WAIT)
    await_causes(world, nodes, "witness-only-link")
    leader = world.events("steady")[-1].node
    killed = next(node for node in nodes if node is not leader).kill()
    await_renewal_beyond_lease(world, leader, killed)
    stamps = [event.mono for event in world.events("steady", killed - 1, leader)]
    world.note(f"at most {max(b - a for a, b in itertools.pairwise(stamps)):.2f} s between two renewals")


@case(seconds=25, timing=STEADY)
def voting_witness_with_a_mute_address(world: World) -> None:
    """The first address of the witness's name accepts connections, but never answers. The voters use the second."""
    if os.geteuid() != 0:
        raise Skip("replacing /etc/hosts needs root")
    port = world.stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
    world.start_broker("allow_anonymous true", f"listener {port} 127.0.0.2")
    world.url = f"local:{world.dir}/bus"
    (world.dir / "hosts").write_text("127.0.0.1 witness.test\n127.0.0.2 witness.test\n")
    script = 'mount --bind "$0" /etc/hosts && RESOLV_MULTI=on exec "$@"'
    prefix = ("unshare", "--mount", "sh", "-c", script, str(world.dir / "hosts"))
    url = f"mqtt://witness.test:{port}"
    nodes = [start_agent(world, name, *PAIR, "--witness", url, prefix=prefix) for name in "ab"]
    await_causes(world, nodes, seconds=8 * WAIT)
    leader, peer = await_roles(world, nodes)
    await_renewal_beyond_lease(world, leader, peer.kill())


@case(seconds=30, timing=STEADY)
def voting_two_witnesses(world: World) -> None:
    """Voters with different brokers fail the take-over test, and both report it."""
    other = world.dir / "other"
    other.mkdir()
    brokers = {"a": Broker(world.dir), "b": Broker(other)}
    for broker in brokers.values():
        world.stack.callback(broker.remove)
        broker.start()
    nodes = [start_agent(world, name, *PAIR, "--witness", broker.url) for name, broker in brokers.items()]
    await_causes(world, nodes, "witness-unproved")
    await_causes(world, nodes, "witness-shared", seconds=5 * WAIT)
    check(ask(nodes[0], "-g", "g", "status")["voting"]["redundancy"] == "unsafe", "the redundancy is not unsafe")
    for node in nodes:
        world.wait("failed verdict", 2 * WAIT, lambda node=node: ctl(node, "check").returncode == 2)
        check("serves two voters" in ctl(node, "check").stdout, ctl(node, "check").stdout)


@case(seconds=60, timing=STEADY)
def voting_manual_steps(world: World) -> None:
    """The steps of doc/failover/operating.md turn voting on, add and remove a voter, and replace the witness."""
    require_ctl()
    broker = world.start_broker()
    pair = manual.block("voting").replace("mqtt://broker.example", broker.url).replace("group web", "group g")
    nodes: dict[str, Node] = {}

    def write(name: str, text: str) -> pathlib.Path:
        (world.dir / f"{name}.conf").write_text(text)
        return world.dir / f"{name}.conf"

    def start(name: str, text: str) -> None:
        nodes[name] = start_agent(world, name, "-c", str(write(name, text)), url=f"local:{world.dir}/bus")

    def change(name: str, text: str) -> None:
        write(name, text)
        nodes[name].left_at.append(now())
        check(ctl(nodes[name], "reload").returncode == 0, f"{name} refuses {text}")
        since = now()
        world.wait(f"vote of {name}", 2 * WAIT, lambda: now() > since + WAIT)
        world.await_event("steady", 2 * WAIT, after=now())

    for name in ("web1", "web2"):
        start(name, "group g { }\n")
    world.await_event("steady", 2 * WAIT)
    three = pair.replace("web2", "web2, web3")
    for text in (pair, three):
        for name in ("web1", "web2"):
            change(name, text)
    world.await_word(nodes["web1"], "other voters or none")  # while only one of the two had changed
    start("web3", three)
    await_causes(world, list(nodes.values()))
    nodes["web3"].terminate()
    nodes.pop("web3").wait(10)
    for name in nodes:
        change(name, pair)
    await_causes(world, list(nodes.values()))

    (world.dir / "other").mkdir()
    other = Broker(world.dir / "other")
    world.stack.callback(other.remove)
    other.start()
    nodes["web2"].terminate()
    nodes.pop("web2").wait(10)
    change("web1", pair.replace(broker.url, other.url))
    start("web2", pair.replace(broker.url, other.url))
    broker.kill()
    await_causes(world, list(nodes.values()))
    referee.check_epochs(world.nodes)


@case(seconds=25, timing=STEADY)
def voting_witness_login(world: World) -> None:
    """The manual's URL gives a witness its own login and TLS. Both voters notice a wrong password, and its death."""
    ca = Authority(world.dir, "ca")
    certificate, key = ca.certify("broker")
    secret, users = world.dir / "secret", world.dir / "users"
    secret.touch(0o600)
    secret.write_text("word\n")
    Broker(world.dir)  # skips without mosquitto
    subprocess.run(["mosquitto_passwd", "-b", "-c", users, "web", "word"], check=True)
    # With the last option, a probe that logged in would evict the vote.
    broker = world.start_broker("allow_anonymous false", f"password_file {users}", f"cafile {ca.certificate}",
                                f"certfile {certificate}", f"keyfile {key}", "use_username_as_clientid true")
    config = world.dir / "witness.conf"
    config.write_text(manual.block("witness-login").replace("broker.example", broker.url.removeprefix("mqtt://"))
                      .replace("/etc/actord/witness.password", str(secret))
                      .replace("/etc/actord/ca.pem", str(ca.certificate)))
    ports = {name: free_port() for name in "ab"}
    peers = "&".join(f"peer=127.0.0.1:{port}" for port in ports.values())
    nodes = [start_agent(world, name, *PAIR, "-c", str(config), url=f"udp://127.0.0.1:{port}?{peers}")
             for name, port in ports.items()]
    await_roles(world, nodes)
    secret.write_text("wrong\n")
    await_causes(world, nodes, "witness-down")
    secret.write_text("word\n")
    await_causes(world, nodes, seconds=5 * WAIT)
    broker.kill()
    for node in nodes:
        world.wait("a warning", WAIT, lambda node=node: "is unreachable" in ctl(node, "check").stdout)


@case(seconds=4)
def voting_mistakes(world: World) -> None:
    """A service that cannot work with the voters is named by --check, a reload and the verdict."""
    require_ctl()
    config = world.dir / "a.conf"
    config.write_text("group g { voters = { a, b, c } }\n")
    node = start_agent(world, "a", "-c", str(config))
    refusal = ctl(node, "set", "cycle=20", "gap=3")
    check(refusal.returncode != 0 and "at most 2.5 s" in refusal.stderr, refusal)
    check(not any(host["able"] for host in ask(node, "-g", "g", "status")["hosts"]), "able before it can vote")
    # Neither is the address added, without `serve`, nor does a node that is no voter connect to it.
    config.write_text('group g {\nvoters = { a.example, b.example }\nwitness = "mqtt://192.0.2.9"\n'
                      'service {\nvip = "192.0.2.9/24"\ndevice = lo\n}\n}\n')

    def warns(done: "subprocess.CompletedProcess[str]") -> bool:
        return all(text in done.stdout + done.stderr for text in ("is named a,", "floating address 192.0.2.9"))

    node.left_at.append(now())
    for done in (world.run("--check", "-n", "a", "-t", world.url, "-c", str(config)), ctl(node, "reload")):
        check(done.returncode == 0 and warns(done), done)
    world.wait("a warning", WAIT, lambda: warns(ctl(node, "check")))
    other = start_agent(world, "d", "--voters", "x,y,z")
    world.spawn("runner", [str(ACTORCTL), "-s", str(other.socket), "run", "--", "true"])
    world.wait("a warning for `run`", WAIT, lambda: "is named d," in ctl(other, "check").stdout)


@case(seconds=2)
def voting_check(world: World) -> None:
    """--check says what a configuration survives, warns of what weakens it, and refuses what cannot work."""
    udp = ("-n", "a", "-t", f"udp://127.0.0.1:{free_port()}?peer=127.0.0.1:{free_port()}")
    witness = ("--witness", "mqtt://user:secret@broker.invalid")
    for options, status, pattern in (
            ((*udp, *PAIR, *witness), 0, r"2 voters and the witness .*broker.invalid.*\n.* 1 of these 3"),
            ((*udp, *PAIR), 0, "warning.*the two voters have no witness"),
            ((*udp, *PAIR, "--witness", "mqtt://b.lan.invalid"), 0, "warning.*on a voter's host"),
            ((*udp, *PAIR, "--witness", "mqtt://127.0.0.1"), 0, "warning.*on a voter's host"),
            (("-n", "a", "-t", "mqtt://broker.invalid", *PAIR), 0, "warning.*only the witness's broker connects"),
            (("-n", "a", "-t", "mqtt://localhost", *PAIR), 0, "warning.*have no witness"),
            ((*udp, *PAIR, "--voters", "c", *witness), 0, "warning.*the witness is not used"),
            ((*udp, *PAIR, "--witness", "udp://127.0.0.1"), 2, "the witness must be a broker"),
            ((*udp, *PAIR, "--witness", "mqtt://broker.invalid?pasword=x"), 2, "unknown option pasword"),
            ((*udp, *PAIR, "--voters", "a"), 2, "named twice"),
            ((*udp, "--voters", "a,b,c"), 0, "3 voters"),
            ((*udp, "--voters", "a,,b"), 2, "one node's name"),
            ((*udp, *PAIR, *witness, "--user", "me"), 2, r"error.*USER@HOST\?password-file"),
            ((*udp, *PAIR, *witness, "--ca", "/dev/null"), 0, r"warning.*TLS setting.*USER@HOST.*ca=FILE"),
            ((*udp, *PAIR, "--gap", "3"), 2, r"at most 2\.5 s"),
            ((*udp, *PAIR, "--strict", "none"), 2, "exclude each other")):
        done = world.run("--check", *options)
        text = done.stdout + done.stderr
        check(done.returncode == status and re.search(pattern, text) and "secret" not in text, (options, text))


@case(seconds=30)
def demo_pair(world: World) -> None:
    """What ./demo pair shows."""
    require_ctl()
    Broker(world.dir)  # skips without mosquitto
    done = subprocess.run([sys.executable, "-B", ROOT / "examples/demo_pair.py"], text=True, capture_output=True,
                          timeout=deadline(40), check=False)
    check(done.returncode == 0 and "never on both" in done.stdout, done.stdout + done.stderr)
