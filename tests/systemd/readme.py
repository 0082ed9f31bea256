# SPDX-License-Identifier: MIT
"""Types the commands of README.md, and "From source" of doc/install.md. The first line that fails ends the step."""

import manual
from clock import check
from guest import Guest

BUILD_SECONDS = 3600


def type_in_clone(guest: Guest, block: str) -> None:
    for line in block.splitlines():  # one by one, since `set -e` ignores a failure before &&
        guest.run(f"cd actord\n{line}", BUILD_SECONDS)


def build_and_test(guest: Guest) -> None:
    guest.run("cp -a /shared/actord .")
    type_in_clone(guest, manual.block("readme-install"))


def install_from_source(guest: Guest) -> None:
    """Reuses the build of build_and_test(), and runs a command under the installed agent."""
    type_in_clone(guest, manual.block("install-source"))
    guest.run("mkdir -p $XDG_RUNTIME_DIR; systemd-run --setenv=XDG_RUNTIME_DIR actord")
    check(guest.run("actorctl run -- echo leading").endswith("leading"), "the command has not run")
