# SPDX-License-Identifier: MIT
"""TLS with certificates of both sides, and passwords in files: what is wrong is said, and what is
changed counts from the next connect on, without a lost turn."""
import pathlib
import shutil
import subprocess

from cases import case
from clock import Skip, check, deadline, now
from world import World


class Authority:
    """Whoever vouches for certificates, by openssl."""

    def __init__(self, directory: pathlib.Path, name: str) -> None:
        if shutil.which("openssl") is None:
            raise Skip("openssl is not installed")
        self.directory, self.name = directory, name
        self.certificate = directory / f"{name}.pem"
        self.openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                     "-days", "2", "-subj", f"/CN={name}", "-keyout", str(directory / f"{name}.key"),
                     "-out", str(self.certificate))

    @staticmethod
    def openssl(*words: str) -> None:
        subprocess.run(["openssl", *words], check=True, capture_output=True, timeout=deadline(20))

    def certify(self, name: str, names: str = "subjectAltName = IP:127.0.0.1") -> tuple[pathlib.Path, pathlib.Path]:
        """Certificate and key of somebody with these names."""
        certificate, key = self.directory / f"{name}.crt", self.directory / f"{name}.key"
        request, extension = self.directory / f"{name}.csr", self.directory / f"{name}.ext"
        extension.write_text(f"{names}\n")
        self.openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                     "-subj", f"/CN={name}", "-keyout", str(key), "-out", str(request))
        self.openssl("x509", "-req", "-in", str(request), "-CA", str(self.certificate), "-CAkey",
                     str(self.directory / f"{self.name}.key"), "-CAcreateserial", "-days", "2",
                     "-extfile", str(extension), "-out", str(certificate))
        for file in (certificate, key):
            file.chmod(0o644)
        return certificate, key


@case(seconds=12)
def tls_certificates(world: World) -> None:
    """A node shows its certificate to a broker of an own CA; each fault has its own sentence."""
    ca, other = Authority(world.dir, "ca"), Authority(world.dir, "other")
    broker_cert, broker_key = ca.certify("broker")
    cert, key = ca.certify("node")
    foreign_cert, foreign_key = other.certify("foreign")
    world.start_broker("allow_anonymous true", f"cafile {ca.certificate}", f"certfile {broker_cert}",
                       f"keyfile {broker_key}", "require_certificate true")
    url = world.broker.url.replace("mqtt", "mqtts")
    right = ("--ca", str(ca.certificate), "--cert", str(cert), "--key", str(key))
    node = world.node("a", *right, url=url)
    faults = {
        "unknown CA": ("--ca", str(other.certificate), *right[2:]),
        "requires a client certificate": right[:2],
        "cannot be used": ("--ca", str(world.dir / "nowhere"), *right[2:]),
        "TLS: ": (*right[:2], "--cert", str(foreign_cert), "--key", str(foreign_key)),
    }
    for i, (sentence, options) in enumerate(faults.items()):
        wrong = world.node(f"x{i}", *options, url=url)
        world.wait(f'"{sentence}"', 10, lambda: wrong.said(sentence))
        wrong.kill()
    world.await_event("tag", 10, node=node)


@case(seconds=8, long_lease=True)
def tls_rotation(world: World) -> None:
    """Another password counts from the next connect on, and costs no turn before."""
    password, passwords = world.dir / "password", world.dir / "passwords"
    password.write_text("one\n")

    def allow(word: str) -> None:
        subprocess.run(["mosquitto_passwd", "-b", "-c", str(passwords), "actor", word], check=True,
                       capture_output=True, timeout=deadline(10))
        passwords.chmod(0o644)

    allow("one")
    world.start_broker("allow_anonymous false", f"password_file {passwords}")
    node = world.node("a", "--user", "actor", "--password-file", str(password))
    world.await_event("tag", 10)
    changed_at = now()
    jwt = "eyJ" + "x" * 4000
    allow(jwt)
    password.write_text(jwt + "\n")
    world.await_turns(3, after=changed_at)
    check(not world.events("link-down", after=changed_at), "the link was lost")
    world.check_undisturbed([node], changed_at, now())
    world.broker.kill()
    world.broker.start()
    world.await_event("link-up", 10, after=changed_at)
    password.write_text("\n")
    world.broker.kill()
    world.broker.start()
    world.wait("sentence", 10, lambda: node.said("the first line is empty"))


@case(seconds=1)
def password_is_hidden(world: World) -> None:
    """The command line that everybody can read shows no password."""
    node = world.node("a", url="mqtt://me:secret@127.0.0.1:1")
    world.wait("start", 5, lambda: node.log)
    words = pathlib.Path(f"/proc/{node.process.pid}/cmdline").read_text()
    check("secret" not in words and "me:******@127.0.0.1" in words, words)


@case(seconds=1)
def webhook_path_is_hidden(world: World) -> None:
    """The command line shows no password, path or query of a web address, but all words of the command."""
    url = "http://127.0.0.1:1"
    hooks = [f"--on=alert={url}/a@secret", "--on", f"alert={url}?secret", "--on", f"alert=: mqtt://h {url}/secret"]
    hooks += ["--on", "alert=: http://me:secret/word@127.0.0.1:1/secret"]
    command = ["sh", "-c", "exec sleep 600", "https://me:word@host/path"]
    node = world.node("a", *hooks, "--", *command, url="mqtt://127.0.0.1:1")
    world.wait("start", 5, lambda: node.log)
    words = pathlib.Path(f"/proc/{node.process.pid}/cmdline").read_text()
    check("secret" not in words and f"alert={url}?******" in words and "\0".join(command) in words, words)
