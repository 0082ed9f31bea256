# SPDX-License-Identifier: MIT
"""actord --check, the limits of configuration files, and secret files as editors save them."""
import os
import re
import socket
import subprocess

from cases import case
from clock import check, deadline
from ctl import ACTORCTL, require_ctl, start_agent
from processes import ACTORD, free_port
from unit_files import UNITS, reload_unit
from world import World

KEY = "AB" * 32
UDP, SERF = "transport = udp://239.255.77.77?iface=lo", "transport = serf://127.0.0.1:1"
MQTT, MQTTS = "transport = mqtt://127.0.0.1:1", "transport = mqtts://127.0.0.1:1"
SERVICE = "group g { service { vip = 192.0.2.9/24 device = lo } }"
IS_ACTIVE = "check { exec = { sh, -c, 'systemctl is-active web' } }"


def run(world: World, text: str, *options: str) -> subprocess.CompletedProcess:
    (world.dir / "a.conf").write_text(text + "\n")
    return subprocess.run([ACTORD, "-c", "a.conf", *options], cwd=world.dir, capture_output=True, text=True,
                          env={**os.environ, "XDG_RUNTIME_DIR": str(world.dir), "SYSTEMD_UNIT_PATH": str(world.dir)},
                          timeout=deadline(10), check=False)


@case(seconds=3)
def check_agrees_with_start(world: World) -> None:
    """What the start refuses, --check refuses with the same cause."""
    (world.dir / "short").write_text("abcd\n")
    for text, cause in {
        "listen = 8080": "must be HOST:PORT",
        "listen = no/a.sock": "No such file",
        "listen = ./short": "cannot listen there",
        "listen = { ./a.sock, ./a.sock }": "a.sock",
        "sync-listen = 127.0.0.1": "must be HOST:PORT",
        "bloc = 8989": "must be HOST:PORT",
        "bloc = 127.0.0.1:8989 bloc-settle = 1": "must be at least",
        "key-file = short": "64 hexadecimal digits",
        "key-file = no/key": "no/key: No such file",
        "key-file = .": "Is a directory",
        "transport = udp://127.0.0.1": "URL udp",
        "transport = mqtt://127.0.0.1:1?colour=red": "colour",
        "transport = mqtt://127.0.0.1:1?alpn=x": "alpn must be a protocol name",
        "transport = mqtt://127.0.0.1:1?path=/x": "path must begin with a slash",
        "transport = serf://me@127.0.0.1:1": "no user name",
        "events-to = mqtt://": "the host is missing",
        "strict = no/g.db": "No such file",
        "strict = short": "is not a store",
        "strict = none strict-key = no/key": "no/key: No such file",
        "strict = none strict-listen = 7000": "is not a valid endpoint",
        "strict = none strict-listen = 0.0.0.0:7000": "needs a key",
        "strict = none strict-listen = unix:no/s": "No such file",
    }.items():
        for options in ((), ("--check",)):
            done = run(world, text, *options)
            check(done.returncode != 0 and cause in done.stderr, f"{text} {options}: {done.returncode} {done.stderr}")


@case(seconds=1)
def check_has_no_effects(world: World) -> None:
    """--check accepts a port in use, connects to no broker, creates no file and prints no password."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        place = f"127.0.0.1:{server.getsockname()[1]}"
        done = run(world, f"transport = TCP://me:secret@{place}\nlisten = {place}\ntoken-file = no/token\n"
                   "cycle = 1m\ngroup g { strict = g.db cycle = 20s peers = p.json }", "--check")
        check(done.returncode == 0, done.stderr)
        server.setblocking(False)
        try:
            server.accept()[0].close()
            check(False, "--check has connected to the broker")
        except BlockingIOError:
            pass
    check(f"transport = mqtt://me:***@{place}\n" in done.stdout and "cycle = 20\n" in done.stdout
          and "cycle = 60" not in done.stdout, done.stdout)
    check("warning: token-file: cannot read no/token: No such file" in done.stderr, done.stderr)
    check(not [*world.dir.glob("g.db*"), *world.dir.glob("p.json*")], "--check has created a file")


MISTAKES = (  # a mistake, its repair, the exit status, and words of the message
    ("group g { }", "transport = local: group g { }", 0, "elects its own leader"),
    (f"{UDP} tls {{ key = group.key }}", f"{UDP} key-file = group.key", 0, "belongs in key-file"),
    (f'{UDP} node = a voters = "a b c"', f"{UDP} node = a voters = {{\na\nb\nc\n}}", 0, "is one item"),
    (f"{UDP} {SERVICE.replace('.9/', '.0/')}", f"{UDP} {SERVICE.replace('.9/24', '.0/31')}", 0, "network address"),
    (f"{UDP} {SERVICE.replace('.9/', '.255/')}", f"{UDP} {SERVICE.replace('.9/24', '.255/16')}", 0, "broadcast"),
    (f"{UDP} check {{ exec = no-such-test }}", f"{UDP} check {{ exec = true }}", 0, "no such program"),
    (f"{UDP} group g {{ {IS_ACTIVE} service {{ unit = web }} }}",
     f"{UDP} group g {{ service {{ unit = web {IS_ACTIVE} }} }}", 0, "move the check into service"),
    (f"{UDP} include(open/*.conf)", f"{UDP} include(*.more)", 0, "can write the included directory open"),
    (f"{UDP} key = group.key", UDP, 2, "encrypts the group is key-file"),
    (f"{MQTT} tls {{ ca = word }}", f"{MQTTS} tls {{ ca = word }}", 0, "a.conf:1: ca: this TLS setting has no effect"),
    (f"{MQTTS} tls {{ key = word }}", f"{MQTTS} tls {{ key = word cert = word }}", 0, "without its certificate"),
    (f"{UDP} key-file = group.key link = mqtt://127.0.0.1:1?ca=word",
     f"{UDP} key-file = group.key link = mqtts://127.0.0.1:1?ca=word",
     0, "no effect without TLS"),
    (f"{MQTT} password-file = word tls {{ ca = word }}", f"{MQTTS} password-file = word tls {{ ca = word }}",
     2, "password in plain text"),
    ("transport = ws://me:secret@127.0.0.1:1?cert=word", "transport = mqtts://me:secret@127.0.0.1:1?cert=word",
     2, "password in plain text"),
    (f"{MQTT} events-to = mqtt://me:secret@127.0.0.1:2?ca=word", f"{MQTT} events-to = mqtt://me:secret@127.0.0.1:2",
     2, "password in plain text"),
    (f'{UDP} key-file = group.key link = "mqtt://127.0.0.1:1?ca=word&password-file=word"', UDP,
     2, "password in plain text"),
    (f"{UDP} node = a voters = {{ a, b }} witness = mqtt://me:secret@broker.example?ca=word", UDP,
     2, "password in plain text"),
    (f"{UDP} password-file = word", f"{MQTT} password-file = word", 0, "has no login"),
    (f"{UDP} peers = web2", f"{UDP} peers = ./web2", 0, "names a file to write"),
    (f"{UDP} peers = 192.0.2.2", f"{UDP} peers = peers.json", 0, "other hosts belong in the transport"),
    (f"{UDP} hosts = web2.example", f"{UDP} hosts = 2", 0, "other hosts belong in the transport"),
    (f"{UDP} hosts = 192.0.2.2", UDP, 2, "other hosts belong in the transport"),
    (f"{UDP} peers = {{ web1, web2 }}", UDP, 2, "other hosts belong in the transport"),
    (f"{UDP} peer = web2", UDP, 2, "other hosts belong in the transport"),
    (f"{UDP} address = 203.0.113.77", f"{UDP} address = 127.0.0.1", 0, "not an address of this host"),
    (f"{UDP} address = web2", f"{UDP} address = lo", 0, "no interface web2"),
    (f"{UDP} address = 192.0.2.9 {SERVICE}", f"{UDP} {SERVICE}", 0, "is a floating address"),
    (f"{UDP} group g {{ vip = 192.0.2.9 }}", UDP, 2, "vip belongs in a group's section service"),
    (f"{UDP} group g {{ service {{\nexec = /no/program\n}} }}", UDP, 2, "a.conf:2: service: exec /no/program"),
    (f"{UDP} node = $HOSTNAME", f"{UDP} node = ${{NO_SUCH_NAME:-a}}", 0, "taken literally"),
    ("transport = mqtt://$BROKER", "transport = mqtt://me:$ecret@127.0.0.1:1", 0, "taken literally"),
    ("transport = mqtt://me:12#secret@127.0.0.1:1", "transport = mqtt://me:12%23secret@127.0.0.1:1 #note",
     0, "cuts the value"),
    ("transport = mqtt://me:my#secret@127.0.0.1:1", f"{MQTT} cycle = 10#note", 2, "cuts the value"),
    ('transport = "mqtt://me:my#secret@127.0.0.1:1"', MQTT, 2, "write # as %23"),
    ("transport = udp://239.255.77.77?iface=absent0", UDP, 0, "no interface absent0"),
    (f"{UDP} listen = 0.0.0.0:1234", f"{UDP} listen = 0.0.0.0:1234 read-token-file = word", 0, "no other host can use"),
    (f"{UDP} listen = 0.0.0.0:1234", f"{UDP} listen = 127.0.0.1:1234 status-listen = 0.0.0.0:1235", 0, "status-listen"),
    (f"{UDP} status-listen = 8080", UDP, 2, "must be HOST:PORT"),
    (f"{UDP} token-file = word read-token-file = word", f"{UDP} token-file = word read-token-file = jwt",
     0, "allows changes"),
    (f"{MQTT} password-file = huge", f"{MQTT} password-file = jwt", 0, "longer than 8191 bytes"),
    (f"{MQTT} password-file = commented", f"{MQTT} password-file = hash", 0, "looks like a comment"),
    (f"{MQTT} password-file = padded", f"{MQTT} token-file = padded", 0, "ends with a blank"),
    (f"{UDP} strict = none", f"{UDP} strict = none strict-key = group.key", 0, "without strict-key"),
    (f"{UDP} strict = none strict-key = group.key strict-listen = 127.0.0.1:1234",
     f"{MQTT} strict = none strict-listen = 127.0.0.1:1234", 0, "cannot connect to 127.0.0.1:1234"),
    (f"{MQTT} strict-expect = 3", f"{MQTT} strict-expect = 3 group g {{ strict = none }} group h {{ }}",
     0, "unless strict"),
    (f"{UDP} homeassistant = true", f"{MQTT} homeassistant = true", 0, "no MQTT broker"),
    (f"{SERF} profile = lan gap = 0.3", f"{SERF} profile = lan", 0, "gap to at least 0.8"),
    (f"{SERF} profile = lan lease = 1", f"{SERF} profile = lan lease = 1.6", 0, "gap to at least 0.8"),
)


@case(seconds=4)
def check_names_mistakes(world: World) -> None:
    """--check names each mistake, refuses only what never worked, and accepts the repair. The agent warns too."""
    for name, text in {"group.key": KEY, "word": "word", "jwt": "x" * 4000, "huge": "x" * 9000, "padded": "secret ",
                       "commented": "# the broker\nsecret", "hash": "#secret"}.items():
        (world.dir / name).write_text(text + "\n")
    (world.dir / "a.conf").touch(0o600)
    (world.dir / "web.service").touch()
    (world.dir / "open").mkdir()
    (world.dir / "open").chmod(0o777)
    for mistake, repair, status, words in MISTAKES:
        done = run(world, mistake, "--check")
        check(done.returncode == status and words in done.stderr, f"{mistake}: {done.returncode} {done.stderr}")
        check("#secret" not in done.stderr + done.stdout, f"{mistake}: the password is shown")
        done = run(world, repair, "--check")
        check(done.returncode == 0 and not done.stderr, f"{repair}: {done.returncode} {done.stderr}")
    world.await_word(world.node("$HOSTNAME"), "warning: .*taken literally")


@case(seconds=1)
def lan_on_serf_has_a_longer_gap(world: World) -> None:
    """The gap is 0.8 s, except in a group whose own cycle, lease or settle is too short for that."""
    gaps = {"": "0.8", "cycle = 2.4": "0.8", "lease = 11.6": "0.8", "lease = shortest": "0.8", "gap = 0.2": "0.2",
            "cycle = 2": "0.3", "lease = 1500ms": "0.3", "settle = 7": "0.3"}
    groups = "".join(f"group g{number} {{ {line} }}\n" for number, line in enumerate(gaps))
    done = run(world, f"{SERF} profile = lan\n{groups}", "--check")
    check(re.findall(r"^  gap = (\S+)", done.stdout, re.MULTILINE) == list(gaps.values()), done)
    check(re.findall(r"cycle \S+ s, gap (\S+) s", done.stdout) == list(gaps.values()), done.stdout)
    done = run(world, f"{SERF} profile = lan gap = 0.8 cycle = 2", "--check")
    check(done.returncode == 2 and "at least 3 gap" in done.stderr, done)


@case(seconds=1)
def voters_come_from_one_place(world: World) -> None:
    """Voters on the command line are not added to those of the file. A group that is not joined does not count."""
    for text in ("voters = { a, b, c }", "group g { voters = { a, b, c } }"):
        done = run(world, f"{UDP} node = a {text}", "--check", "--voters", "d,e")
        check(done.returncode == 2 and "also has the voters at --voters" in done.stderr, done)
    done = run(world, f"{UDP} node = a group g {{ voters = {{ d, e, f }} }}", "--check", "-g", "h", "--voters", "a,b,c")
    check(done.returncode == 0 and "3 voters" in done.stdout, done)


@case(seconds=2)
def configuration_limits(world: World) -> None:
    """Too many groups, include loops, pipes and missing files are errors; an empty file gets a warning."""
    os.mkfifo(world.dir / "pipe")
    (world.dir / "d").mkdir()
    for number in range(8):
        (world.dir / f"d/{number}.conf").write_text("include(*.conf)\n")
    groups = "".join(f"group g{number} {{ }}\n" for number in range(65))
    for text, cause in {groups: "g64: at most 64 groups", "include(d/0.conf)": "files include each other",
                        "include(pipe)": "must be a regular file",
                        "# comment\ninclude(no.conf)": "a.conf:2: cannot read no.conf: No such file"}.items():
        done = run(world, text, "--check")
        check(done.returncode == 2 and cause in done.stderr, f"{cause}: {done.stderr}")
    done = run(world, groups, "--check", "-g", "g64", "-t", "local:")
    check(done.returncode == 0 and not done.stderr, f"one of 65 groups cannot be selected: {done.stderr}")
    (world.dir / "empty").touch()
    node = world.spawn("a", ["env", f"XDG_RUNTIME_DIR={world.dir}", str(ACTORD), "-c", str(world.dir / "empty")])
    world.await_word(node, "no group and no transport are configured")


@case(seconds=3)
def secret_files_as_saved(world: World) -> None:
    """A byte order mark, CR LF and a trailing blank do not change a key or a token."""
    require_ctl()
    for name, text in (("saved.key", f"\ufeff{KEY} \r\n"), ("saved.token", "\ufeffword \r\n"), ("token", "word\n"),
                       ("wrong", "other\n")):
        (world.dir / name).write_bytes(text.encode())
    done = run(world, "strict = none strict-key = saved.key", "--check")
    check(done.returncode == 0, done.stderr)
    place = f"127.0.0.1:{free_port()}"
    world.node("a", "--listen", place, "--token-file", str(world.dir / "saved.token"),
               "--key-file", str(world.dir / "saved.key"))
    world.await_event("tag", 10)
    for name, is_accepted in (("token", True), ("saved.token", True), ("wrong", False)):
        done = subprocess.run([ACTORCTL, "-s", place, "--token-file", world.dir / name, "enable"],
                              capture_output=True, text=True, timeout=deadline(10), check=False)
        check((done.returncode == 0) == is_accepted, f"{name}: {done.stderr}")


@case(seconds=4, long_lease=True)
def unit_reload_fails_for_refused_file(world: World) -> None:
    """The units' reload fails exactly when the agent refuses the file, also without a socket and across a restart."""
    file, result = world.dir / "a.conf", world.dir / "result"
    file.touch()
    node = world.node("a", "-c", str(file), "--listen", "none", prefix=("env", f"ACTORD_RELOAD_RESULT={result}"))
    world.await_event("link-up", 5)
    variables = {"MAINPID": str(node.process.pid), "ACTORD_RELOAD_RESULT": str(result)}
    for unit in ("actord.service", "actord@.service"):
        for text, is_accepted in (("colour = red", False), ("tag = a=b", True),
                                  (f"token-file = {world.dir}/none", False),
                                  (f"uuid = {unit}", True)):
            file.write_text(text)
            check(reload_unit(unit, variables) == is_accepted, f"{unit}: the wrong result for {text}")


@case(seconds=3)
def unit_outlasts_late_address(world: World) -> None:
    """A listener whose address the host lacks ends the agent with a status that the units retry without limit."""
    late = "192.0.2.77:8080"
    texts = [f"{key} = {late}" for key in ("status-listen", "listen", "sync-listen", "bloc")]
    (world.dir / "token").write_text(KEY)
    for text in texts:
        done = run(world, f"token-file = token\n{text}")
        check(done.returncode == 1 and "192.0.2.77" in done.stderr, f"{text}: status {done.returncode}, {done.stderr}")
    for unit in UNITS.glob("*.service"):
        general, service = (part.splitlines() for part in unit.read_text().split("\n[Service]\n"))
        check("StartLimitIntervalSec=0" in general, f"systemd gives {unit.name} up after five quick exits")
        check({"Restart=on-failure", "Restart=always"} & set(service), f"{unit.name} is not restarted")
        final = [line.partition("=")[2] for line in service if line.startswith("RestartPreventExitStatus=")]
        check("1" not in " ".join(final).split(), f"{unit.name} stays down after status 1")


@case(seconds=4)
def backup_names_cause(world: World) -> None:
    """A backup that cannot be written is refused with the system's reason."""
    node = start_agent(world, "a", "--strict", str(world.dir / "a.db"), "--strict-expect", "1")
    world.await_event("strict-ready", 15)
    done = subprocess.run([ACTORCTL, "-s", node.socket, "strict", "backup", world.dir / "no/copy.db"],
                          capture_output=True, text=True, timeout=deadline(10), check=False)
    check(done.returncode != 0 and "No such file" in done.stderr, done.stderr)
