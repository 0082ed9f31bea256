# SPDX-License-Identifier: MIT
"""Types the commands of README.md, and "From source" of doc/install.md. The first line that fails ends the step."""

import manual
from guest import Guest, wait

BUILD_SECONDS = 3600

# What the README takes for granted: a broker, and the service.
BROKER = "listener 1883\nallow_anonymous true"
GATEWAY = "#!/bin/sh\nexec sleep 3600"


def type_in_clone(guest: Guest, block: str) -> None:
    for line in block.splitlines():  # one by one, since `set -e` ignores a failure before &&
        guest.run(f"cd actord\n{line}", BUILD_SECONDS)


def build_and_install(guests: list[Guest]) -> None:
    """One guest builds. The others get a copy of its /usr/local, and the packages that ./bootstrap installs."""
    builder, *others = guests
    builder.run("cp -a /shared/actord .")
    type_in_clone(builder, manual.block("readme-install"))
    builder.run("tar -c -f /shared/installed.tar -C /usr/local .")
    for guest in others:
        guest.run("cp -a /shared/actord .; actord/bootstrap --no-build", BUILD_SECONDS)
        guest.run("tar -x -f /shared/installed.tar -C /usr/local; ldconfig")


def run_service(guests: list[Guest]) -> None:
    broker = guests[0]
    broker.write("/etc/mosquitto/conf.d/lan.conf", BROKER)
    broker.run("systemctl restart mosquitto")
    for guest in guests:
        guest.write("/usr/local/bin/gateway", GATEWAY)
        guest.write("/root/typed", manual.block("readme-run"))
        guest.run(f"chmod +x /usr/local/bin/gateway; echo 192.0.2.{broker.host.number} broker.example >>/etc/hosts")
        # The last command does not return, so a transient unit stands in for the terminal.
        guest.run("mkdir -p $XDG_RUNTIME_DIR; systemd-run --unit=terminal --setenv=XDG_RUNTIME_DIR bash -e /root/typed")

    def only_host() -> Guest | None:
        found = [guest for guest in guests if guest.succeeds("pgrep -fx 'sleep 3600'")]
        return found[0] if len(found) == 1 else None

    first = wait("the service on one host", 60, only_host)
    for guest in guests:
        guest.run("systemctl is-active terminal")
        wait("the leader in the status", 30, lambda guest=guest: first.name in guest.run("actorctl status"))
    first.run("systemctl stop terminal")
    wait("the service on another host", 60, lambda: only_host() not in (None, first))


def install_from_source(builder: Guest) -> None:
    """Reuses the build of build_and_install()."""
    builder.run("rm /usr/local/bin/actord /usr/local/bin/actorctl")
    type_in_clone(builder, manual.block("install-source"))
    builder.run("actord --version; actorctl --version")
