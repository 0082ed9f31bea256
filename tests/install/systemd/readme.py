# SPDX-License-Identifier: MIT
"""Types the commands of README.md, and the builds of doc/install.md. The first line that fails ends the step."""

import manual
from clock import check
from guest import Guest, wait

BUILD_SECONDS = 3600


def type_in_clone(guest: Guest, block: str) -> None:
    for line in block.splitlines():  # one by one, since `set -e` ignores a failure before &&
        guest.run(f"cd actord\n{line}", BUILD_SECONDS)


def build_and_test(guest: Guest) -> None:
    guest.run("cp -a /shared/actord .")
    type_in_clone(guest, manual.block("readme-install"))


def install_from_source(guest: Guest) -> None:
    """Reuses the build of build_and_test(), runs a command under the installed agent, and goes on with the README."""
    type_in_clone(guest, manual.block("readme-make"))
    guest.run("mkdir -p $XDG_RUNTIME_DIR; systemd-run --unit=local --setenv=XDG_RUNTIME_DIR actord")
    check(guest.run("actorctl run -- echo leading").endswith("leading"), "the command has not run")
    # While root has a socket directory of its own, actorctl does not look for the system's agent.
    guest.run("systemctl stop local; rm -r $XDG_RUNTIME_DIR/actord")
    run_beacon_example(guest)


def configure_and_install(guest: Guest) -> None:
    """Needs a guest without a build. Ends with the README's agent, on a broker of that guest."""
    guest.run("cp -a /shared/actord .")
    type_in_clone(guest, manual.block("readme-source"))
    run_beacon_example(guest)


def install_packages(guest: Guest) -> None:
    """The same with the packages, which the guest builds for its own release."""
    guest.run("apt-get install -y --no-install-recommends git; cp -a /shared/actord .", BUILD_SECONDS)
    type_in_clone(guest, manual.block("install-package"))
    run_beacon_example(guest)


def install_core(guest: Guest) -> None:
    guest.run("cp -a /shared/actord .")
    type_in_clone(guest, manual.block("install-core"))
    for module in ("expat", "hiredis", "libmnl", "libsystemd", "sqlite3"):
        check(not guest.succeeds(f"pkg-config --exists {module}"), f"the system has {module}")
    run_beacon_example(guest)
    guest.shut_down()
    guest.boot()
    wait("the agent after a reboot", 60, lambda: guest.succeeds("actorctl is-leader --turn"))
    guest.run("systemctl reload actord; ! systemctl --all --state=failed,not-found | grep actord")


def run_beacon_example(guest: Guest) -> None:
    guest.run("apt-get install -y --no-install-recommends mosquitto mosquitto-clients")
    guest.run("echo 127.0.0.1 broker.example >>/etc/hosts")
    guest.run(manual.block("readme-start"))
    source, command = manual.blocks("readme-member")
    guest.write("/root/sensor.c", source)

    def start(unit: str, script: str) -> None:
        guest.write(f"/root/{unit}.sh", script)
        guest.run(f"systemd-run --unit={unit} --same-dir -p StandardOutput=file:/root/{unit}.out sh {unit}.sh")

    start("subscriber", manual.block("beacons-subscribe"))
    wait("a working agent", 60, lambda: guest.succeeds("actorctl is-leader --turn"))
    start("program", command)
    wait("the program's callback", 60, lambda: guest.succeeds(f"grep 'join: {guest.name}' program.out"))
    wait("its join", 60, lambda: guest.succeeds("grep 'join.*member.: *.program' subscriber.out"))
    guest.run("actorctl members | grep program; systemctl stop program")
    wait("its leave", 60, lambda: guest.succeeds("grep 'leave.*member.: *.program' subscriber.out"))
