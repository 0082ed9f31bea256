# SPDX-License-Identifier: MIT
"""The static files in a root that has only BusyBox and what a case adds."""

import json
import shutil
import signal
import subprocess
import tarfile

import archive
import manual
from case_authorities import UNKNOWN, SecureServer, add_to_folder
from case_tls import Authority
from case_udp import start_lan
from cases import case
from clock import check, deadline
from processes import Node
from world import World

USER = "4711:4711"  # whom /etc/passwd lacks
ENTER = 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec "$@"'
NAMES = "subjectAltName = DNS:broker.example, DNS:hook.example"
ALPINE, FEDORA = "etc/ssl/certs/ca-certificates.crt", "etc/pki/tls/certs/ca-bundle.crt"
# A module that ends the program which loads it.
PLANTED = "__attribute__((constructor)) static void on_load(void) { __builtin_trap(); }"
OPENSSL_CONFIG = """openssl_conf = init
[init]
providers = providers
[providers]
planted = planted
[planted]
module = /lib/libnss_planted.so.2
activate = 1
"""


class Root:
    """The root, in a network of its own with a DNS server, a broker and a web server under one authority."""

    def __init__(self, world: World) -> None:
        self.world, self.path = world, world.dir / "root"
        shutil.copy(archive.find(), world.dir)
        archive.make_busybox_root(self.path)
        install = manual.block("install-static").replace("amd64", archive.ARCHITECTURE)
        subprocess.run(["sh", "-ec", install.replace("/usr/", f"{self.path}/usr/")], cwd=world.dir, check=True)
        self.write("etc/resolv.conf", "nameserver 127.0.0.1\n")
        self.authority, self.host = Authority(world.dir, "ca"), start_lan(world, "a").host(1)
        self.host.inside(self.start_servers)
        dnsmasq = ["/usr/sbin/dnsmasq", "--keep-in-foreground", "--log-facility=-", "--conf-file=/dev/null"]
        dnsmasq += ["--pid-file=", "--no-resolv", "--no-hosts", "--user=root", "--local=/example/"]
        dnsmasq += ["--host-record=broker.example,hook.example,127.0.0.1"]
        self.dns = world.spawn("dnsmasq", [*self.host.prefix, *dnsmasq])
        world.await_word(self.dns, "started")

    def start_servers(self) -> None:
        certificate, key = self.authority.certify("broker", NAMES)
        tls = f"certfile {certificate}", f"keyfile {key}"
        self.world.start_broker("allow_anonymous true", *tls, "listener 1883 127.0.0.1")
        self.hook = SecureServer(self.world, self.authority, NAMES)
        self.hook_url = self.hook.url.replace("127.0.0.1", "hook.example")
        self.broker_url = f"mqtts://broker.example:{self.world.broker.port}"

    def write(self, path: str, text: str) -> None:
        (self.path / path).parent.mkdir(parents=True, exist_ok=True)
        (self.path / path).write_text(text)

    def trust(self, bundle: str) -> None:
        self.write(bundle, self.authority.certificate.read_text())

    def command(self, words: list[str], user: str = USER) -> list[str]:
        """`words` may begin with variables."""
        enter = ["unshare", "--mount", "sh", "-c", ENTER, str(self.path)]
        enter += ["chroot", f"--userspec={user}", str(self.path)]
        return [*self.host.prefix, *enter, "/bin/env", "-i", "PATH=/usr/local/bin:/bin", *words]

    def line(self, *variables: str, url: str = "") -> Node:
        """Its command logs its environment, and its hook reports the role."""
        options = ["-t", url or self.broker_url, "-g", "poller", "--on", f"steady={self.hook_url}"]
        script = "{ echo started $(env); actorctl is-leader && echo leads; } >&2; exec sleep 1000"
        return self.world.spawn("line", self.command([*variables, "actord", *options, "--", "sh", "-c", script]))

    def stop(self, line: Node) -> None:
        line.terminate()
        check(line.wait(10) == -signal.SIGTERM, line.log)

    def expect_trust(self, *variables: str) -> Node:
        self.hook.told.clear()
        line = self.line(*variables)
        self.world.wait("the command and the hook", 20, lambda: line.said("^leads") and self.hook.told)
        self.stop(line)
        return line

    def expect_refusal(self, *variables: str) -> None:
        self.hook.told.clear()
        line = self.line(*variables)
        self.world.wait("the broker's refusal", 10, lambda: line.said("unknown CA"))
        self.stop(line)
        check(not line.said("^started"), line.log)

        line = self.line(*variables, url="mqtt://broker.example")
        self.world.wait("the hook's refusal", 20, lambda: line.said(UNKNOWN))
        self.stop(line)
        check(not self.hook.told, "the hook has reached an untrusted server")


def check_bundle(world: World, bundle: str) -> None:
    root = Root(world)
    root.trust(bundle)
    line = root.expect_trust()
    check(not line.said("SSL_CERT"), "the command's environment has changed")
    root.write(bundle, Authority(world.dir, "other").certificate.read_text())
    root.expect_refusal()


@case(seconds=20)
def authorities_of_alpine(world: World) -> None:
    """The line finds broker and webhook by DNS, and trusts only the bundle at the path of Alpine and Debian."""
    check_bundle(world, ALPINE)


@case(seconds=20)
def authorities_of_fedora(world: World) -> None:
    """The same with Fedora's path."""
    check_bundle(world, FEDORA)


@case(seconds=30)
def authorities_by_variables(world: World) -> None:
    """SSL_CERT_FILE replaces the system's bundle, and SSL_CERT_DIR its folder."""
    root = Root(world)
    root.trust("mine.pem")
    root.expect_trust("SSL_CERT_FILE=/mine.pem")
    (root.path / "mine").mkdir()
    add_to_folder(root.path / "mine", root.authority)
    root.expect_trust("SSL_CERT_DIR=/mine")
    root.trust(ALPINE)
    root.write("other.pem", Authority(world.dir, "other").certificate.read_text())
    root.expect_refusal("SSL_CERT_FILE=/other.pem")


@case(seconds=15)
def authorities_of_service_check(world: World) -> None:
    """`actorctl serve` finds the bundle for the check of a service, and the service's user in /etc/passwd."""
    root = Root(world)
    root.trust(FEDORA)
    root.write("etc/nsswitch.conf", "passwd: systemd\ngroup: systemd\n")
    root.write("etc/passwd", "web:x:33:33::/:/bin/sh\n")
    root.write("etc/group", "extra:x:44:web\n")
    program = ", ".join(map(json.dumps, ("/bin/sh", "-c", "id -G >/tmp/groups; exec sleep 1000")))
    service = f'exec = {{ {program} }} user = web check {{ http = "{root.hook_url}" }}'
    root.write("etc/actord/actord.conf", f'transport = "{root.broker_url}"\ngroup web {{ service {{ {service} }} }}\n')
    (root.path / "run/actord").mkdir(parents=True)
    world.spawn("agent", root.command(["actord", "-c", "/etc/actord/actord.conf"], "0:0"))
    world.wait("the agent's socket", 5, lambda: list(root.path.glob("run/actord/*.sock")))
    serve = world.spawn("serve", root.command(["actorctl", "serve"], "0:0"))
    world.wait("two checks", 30, lambda: len(root.hook.told) >= 2)
    groups = (root.path / "tmp/groups").read_text().split()
    check(groups == ["33", "44"], groups)
    serve.terminate()
    check(serve.wait(10) == 0, serve.log)


@case(seconds=15)
def modules_of_host_stay_unloaded(world: World) -> None:
    """Names and users are found, whatever modules nsswitch.conf and openssl.cnf name."""
    root = Root(world)
    root.trust(ALPINE)
    root.write("etc/nsswitch.conf", "".join(f"{name}: planted\n" for name in ("passwd", "group", "hosts", "services")))
    for folder in ("etc/ssl", "usr/lib/ssl"):
        root.write(f"{folder}/openssl.cnf", OPENSSL_CONFIG)
    (root.path / "lib").mkdir()
    compiler = ["gcc", "-shared", "-nostdlib", "-x", "c", "-", "-o", root.path / "lib/libnss_planted.so.2"]
    subprocess.run(compiler, input=PLANTED, text=True, check=True)
    root.expect_trust()

    root.dns.kill()
    root.write("etc/hosts", "127.0.0.1 broker.example hook.example\n")
    root.expect_trust()

    # As root, --check tries the files as the user of the units.
    root.write("etc/passwd", "actord:x:99:99::/:/bin/false\n")
    root.write("etc/actord/actord.conf", f'transport = "{root.broker_url}"\npassword-file = /secret\ngroup g {{ }}\n')
    root.write("secret", "word\n")
    (root.path / "secret").chmod(0o600)
    command = root.command(["actord", "-c", "/etc/actord/actord.conf", "--check"], "0:0")
    done = subprocess.run(command, capture_output=True, text=True, timeout=deadline(10), check=False)
    check(done.returncode == 0 and "user actord" in done.stderr, done)


@case(seconds=1)
def manual_installs_the_archive(world: World) -> None:
    """doc/install.md names the part of ./release that has built this archive, and unpacks two programs that run."""
    build = manual.block("install-static-build").replace("amd64", archive.ARCHITECTURE)
    check(build == f"sudo ./release static-{archive.ARCHITECTURE}\n", build)
    shutil.copy(archive.find(), world.dir)
    unpack = manual.block("install-static").replace("amd64", archive.ARCHITECTURE)
    script = unpack.replace("/usr/local/bin", ".") + "./actord --version; ./actorctl --version"
    subprocess.run(["sh", "-ec", script], cwd=world.dir, check=True, capture_output=True)


@case(seconds=1)
def archive_has_programs_and_licences(world: World) -> None:
    """The archive has three files of root at its top level, and names each library with its version and licence."""
    with tarfile.open(archive.find()) as files:
        found = {(entry.name, entry.mode, entry.uid) for entry in files}
        check(found == {("actord", 0o755, 0), ("actorctl", 0o755, 0), ("actord-licenses.txt", 0o644, 0)}, found)
        text = files.extractfile("actord-licenses.txt").read().decode()
    libraries = "curl expat glibc hiredis jansson libcbor libconfuse libmicrohttpd libmnl libsodium libuv1 msgpack-c"
    for name in f"{libraries} nghttp2 openssl paho.mqtt.c sqlite3".split():
        check(f"\n======== {name} " in text, f"no licence of {name}")
    check("GNU LESSER GENERAL PUBLIC LICENSE" in text and "./release static-" in text, "no LGPL, or no way to rebuild")
    world.note(f"{archive.find().stat().st_size / 1e6:.1f} MB")
