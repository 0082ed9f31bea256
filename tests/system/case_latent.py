# SPDX-License-Identifier: MIT
"""The verdict judges what the next start and the next connection will find."""

import os
import re
import resource
import shutil
import signal
import subprocess
import time

from case_tls import Authority
from cases import case
from clock import Skip, check, now
from ctl import ctl, start_agent
from operated_group import Group
from site_of_hosts import verdict_of
from voting_pair import PAIR, await_causes, await_roles
from world import STEADY

DAY = 86400
CA_SETTINGS = """[ca]
default_ca = own
[own]
database = {0}/index
new_certs_dir = {0}
rand_serial = yes
unique_subject = no
default_md = sha256
policy = any
[any]
commonName = supplied
"""


def redate(ca, name, start, end):
    """Issues a certificate again, valid between these times, which count in seconds from now."""
    base, settings = ca.directory / name, ca.directory / "ca.cnf"
    settings.write_text(CA_SETTINGS.format(ca.directory))
    (ca.directory / "index").touch()
    first, last = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + offset)) for offset in (start, end))
    signer = ("-config", settings, "-cert", ca.certificate, "-keyfile", ca.certificate.with_suffix(".key"))
    files = ("-in", f"{base}.csr", "-extfile", f"{base}.ext", "-out", f"{base}.new")
    ca.openssl("ca", "-batch", *signer, *files, "-startdate", first, "-enddate", last)
    base.with_suffix(".new").replace(base.with_suffix(".crt"))


def start_tls_broker(world, *lines):
    """Returns the CA, the URL and a client's options."""
    ca = Authority(world.dir, "ca")
    (certificate, key), (own, own_key) = ca.certify("broker"), ca.certify("node")
    files = (f"cafile {ca.certificate}", f"certfile {certificate}", f"keyfile {key}")
    broker = world.start_broker("allow_anonymous true", "require_certificate true", *files, *lines)
    return ca, broker.url.replace("mqtt", "mqtts"), {"ca": ca.certificate, "cert": own, "key": own_key}


def sentence_of(node, code):
    return next((cause["sentence"] for cause in verdict_of(node)["causes"] if cause["code"] == code), "")


def await_cause(world, node, code, words, seconds=15):
    world.wait(f"{code} with {words!r} on {node.name}", seconds, lambda: words in sentence_of(node, code))


def await_ok(world, node):
    world.wait(f"ok on {node.name}", 15, lambda: verdict_of(node).get("state") == "ok")


@case(seconds=60, timing=STEADY)
def latent_certificates(world):
    """A plain agent warns 14 days or a sixth of the life before an expiry, and of a key that does not fit."""
    ca, url, files = start_tls_broker(world)
    node = start_agent(world, "a", *(f"--{name}={path}" for name, path in files.items()), url=url)
    await_ok(world, node)
    for late, early in (((-300 * DAY, 13 * DAY), (-300 * DAY, 15 * DAY)), ((-5100, 900), (-4700, 1300))):
        redate(ca, "node", *late)
        await_cause(world, node, "certificate-expiring", "the client certificate expires")
        redate(ca, "node", *early)
        await_ok(world, node)
    redate(ca, "broker", -300 * DAY, DAY)
    world.broker.process.send_signal(signal.SIGHUP)
    ctl(node, "reload")
    await_cause(world, node, "certificate-expiring", "the broker's certificate expires")
    shutil.copy(world.dir / "broker.key", files["key"])
    await_cause(world, node, "tls-failing", "node.key cannot be used")
    check(ctl(node, "check").returncode == 1 and not world.events("link-down"), "the link has suffered")


@case(seconds=15, timing=STEADY)
def latent_metered_certificate(world):
    """A metered agent finds its own expired certificate without a handshake."""
    ca, url, files = start_tls_broker(world)
    node = start_agent(world, "a", "--profile=metered", *(f"--{name}={path}" for name, path in files.items()), url=url)
    await_ok(world, node)
    log = world.broker.log.read_text()
    redate(ca, "node", -DAY, -1)
    await_cause(world, node, "tls-failing", "the client certificate expired")
    check(world.broker.log.read_text() == log, "the agent has connected")


@case(seconds=65, timing=STEADY)
def latent_witness_certificate(world):
    """Probes find an expired certificate. They log little, and evict no voter that its certificate identifies."""
    ca, url, files = start_tls_broker(world, "use_identity_as_username true", "use_username_as_clientid true")
    world.url = f"local:{world.dir}/bus"
    url += "?" + "&".join(f"{name}={path}" for name, path in files.items())
    nodes = [start_agent(world, name, *PAIR, "--witness", url) for name in "ab"]
    await_roles(world, nodes)
    since, skip = now(), len(world.broker.log.read_text())
    world.wait("three sessions", 45, lambda: world.broker.log.read_text()[skip:].count("New connection") >= 3)
    log = world.broker.log.read_text()[skip:]
    world.check_unless_stalled(now() - since > 15 and not re.search("New client|already connected", log), log, since)
    redate(ca, "broker", -DAY, -1)
    world.broker.process.send_signal(signal.SIGHUP)
    await_causes(world, nodes, "witness-down", seconds=25)
    await_cause(world, nodes[0], "tls-failing", "the certificate has expired")
    redate(ca, "broker", -300 * DAY, DAY)
    world.broker.process.send_signal(signal.SIGHUP)
    await_causes(world, nodes, seconds=25)
    await_cause(world, nodes[0], "certificate-expiring", "the broker's certificate expires")


@case(seconds=35, timing=STEADY)
def latent_full_witness(world):
    """The broker serves the deputy, but has no descriptor for the connection that the leader would need."""
    broker = world.start_broker()
    world.url = f"local:{world.dir}/bus"
    nodes = [start_agent(world, name, *PAIR, "--witness", broker.url) for name in "ab"]
    await_roles(world, nodes)
    pid = broker.process.pid
    limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    used = {int(name) for name in os.listdir(f"/proc/{pid}/fd")}
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (min(set(range(len(used) + 1)) - used), limits[1]))
    await_causes(world, nodes, "witness-down", seconds=25)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
    await_causes(world, nodes, seconds=25)


@case(seconds=60, timing=STEADY)
def latent_files(world):
    """A plain agent checks changed files. A valid edit, and a problem from before its start, are no cause."""
    config, included, key = world.dir / "a.conf", world.dir / "new.inc", world.dir / "key"
    config.write_text('include("*.inc")\npeers = "/nonexistent/peers"\n')
    key.touch(0o600)
    key.write_text("1" * 64 + "\n")
    node = start_agent(world, "a", "-c", str(config), "--key-file", str(key), url=f"local:{world.dir}/bus")
    await_ok(world, node)
    included.write_text("hunter2 = 1\n")
    await_cause(world, node, "files-changed", "new.inc:1")
    check("hunter2" not in str(verdict_of(node)), "the verdict quotes the file")
    check(ctl(node, "reload").returncode != 0 and ctl(node, "check").returncode == 1, "a failed reload ends the cause")
    included.write_text("prefer = 3\n")
    await_ok(world, node)
    key.write_text("1" * 20)
    await_cause(world, node, "files-changed", str(key))
    key.write_text("2" * 64 + "\n")
    await_cause(world, node, "files-changed", "does not match")
    key.write_text("1" * 64 + "\n" + "2" * 64 + "\n")
    await_ok(world, node)
    check(not world.events("unsteady"), "a trial start has disturbed the agent")


@case(seconds=35, timing=STEADY)
def latent_standby(world):
    """The leader's verdict names the standby's broken file, and its full disk."""
    state = world.dir / "b.state"
    state.mkdir()
    if os.geteuid() != 0:
        raise Skip("mounting needs root")
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m,mode=755", "none", state], check=True)
    world.stack.callback(subprocess.run, ["umount", "--lazy", state], check=True)
    group = Group(world)
    if group.first == "b":
        group.order("a", "move", "a")
    config = world.dir / "b.conf"
    text = config.read_text()
    config.write_text(text + "}\n")
    subprocess.run(["cp", "/dev/zero", state / "filler"], check=False, capture_output=True)
    group.await_cause("a", "files-changed", "b")
    group.await_cause("a", "state-unwritable", "b cannot")
    group.await_cause("b", "state-unwritable", "No space")
    config.write_text(text)
    (state / "filler").unlink()
    group.await_ok("ab")


@case(seconds=50, timing=STEADY)
def latent_programs(world):
    """A program loses a library or its end. The leader reports that while its service runs."""
    program = world.dir / "sleep"
    subprocess.run(["cp", shutil.which("sleep"), program], check=True)
    whole = program.read_bytes()
    group = Group(world, service=f'exec = {{ "{program}", 600 }}')
    for broken, words in ((whole.replace(b"libc.", b"libQ."), "shared library"), (whole[:4096], "truncated")):
        subprocess.run(["install", "/dev/stdin", program], input=broken, check=True)
        group.await_cause(group.second, "program-broken", group.first)
        check(group.runners[group.first].said(words), f"the log lacks {words!r}")
        subprocess.run(["install", "/dev/stdin", program], input=whole, check=True)
        group.await_ok("ab")
    group.expect()


@case(seconds=45, timing=STEADY)
def latent_failed_drill(world):
    """A failed drill outlasts an orderly reboot and a power cut. A reload ends it, but restores no proof."""
    group = Group(world)
    first, second = group.first, group.second
    record = world.dir / f"{second}.state/g+{second}.failure"
    group.order(first, "drill")
    (world.dir / f"{second}.start").touch()
    group.order(first, "drill", status=1)
    world.wait("the record", 5, record.exists)
    for process in (group.runners[second], group.agents[second]):
        process.terminate()
        process.wait(10)
    group.boot(second)
    group.await_cause(second, "no-standby", "a start has failed")
    group.cut_power(second)
    group.boot(second)
    for name in (second, first):
        group.await_cause(name, "no-standby", "a start has failed")
    group.order(second, "reload")
    group.await_ok("ab")
    group.cut_power(second)
    group.boot(second)
    group.await_ok(second + first)
    check(second not in [proof["node"] for proof in group.verdict(first)["proved"]], "the old drill counts")


@case(seconds=90, timing=STEADY)
def latent_repeated_failures(world):
    """A service that crashes after 13 s on each host is a cause on both, until it has ceased to."""
    repaired = world.dir / "repaired"
    group = Group(world, service=f'exec = {{ sh, "-c", "sleep 13; test -e {repaired} && exec sleep 600" }}')
    for name in "ab":
        await_cause(world, group.agents[name], "service-unstable", "again and again", seconds=50)
    since = now()
    repaired.touch()
    group.await_ok("ab", seconds=60)
    check(now() - since > 2 * 13, "the cause has ended between two failures")
