# SPDX-License-Identifier: MIT
"""Builds the Debian packages, and the system that the guests boot."""

import functools
import os
import pathlib
import platform
import re
import shutil
import subprocess

from clock import Failure
from processes import ROOT

RELEASES = {path.parent.name: path.read_text().split()[-1] for path in ROOT.glob("tests/compat/*/commit.txt")}
PREVIOUS = max(RELEASES, key=lambda version: [int(number) for number in version.split(".")])
GUEST_PACKAGES = "systemd, systemd-sysv, dbus, polkitd, iproute2, iputils-ping, curl, nginx, sudo"
BROKER_PACKAGES = "mosquitto, mosquitto-clients"


def shell(script: str, *arguments: object, cwd: pathlib.Path = ROOT) -> str:
    command = ["bash", "-euo", "pipefail", "-c", script, "-", *map(str, arguments)]
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failure(f"{script}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout.strip()


def build_package(directory: pathlib.Path, archive: str) -> pathlib.Path:
    """`archive` is a command that prints the source as a tar file."""
    shutil.rmtree(directory, ignore_errors=True)
    (directory / "source").mkdir(parents=True)
    shell(f'git() {{ command git -c safe.directory="$PWD" "$@"; }}; {archive} | tar -x -C "$1"', directory / "source")
    options = f"nocheck noopt noautodbgsym parallel={os.cpu_count()}"
    shell('DEB_BUILD_OPTIONS="$1" nice dpkg-buildpackage -us -uc -b -d', options, cwd=directory / "source")
    return next(directory.glob("actord_*.deb"))


@functools.cache
def current_package(keep: pathlib.Path) -> pathlib.Path:
    if "RELEASE" in os.environ:
        return next(pathlib.Path(os.environ["RELEASE"]).glob("actord_*_amd64.deb"))
    return build_package(keep / "current", "git ls-files | tar -c -T -")


def released_package(keep: pathlib.Path, version: str) -> pathlib.Path:
    commit = RELEASES[version]
    built = next((keep / commit).glob("actord_*.deb"), None)
    return built or build_package(keep / commit, f"git archive {commit}")


def released_file(version: str, path: str) -> str:
    return shell('git -c safe.directory="$PWD" show "$1"', f"{RELEASES[version]}:{path}")


def clone(directory: pathlib.Path) -> None:
    """A clone with the work tree's version of each tracked file."""
    shell(
        """git() { command git -c safe.directory="$PWD" "$@"; }
        git init --quiet "$1"
        git bundle create --quiet "$1.bundle" HEAD
        git -C "$1" pull --quiet "$1.bundle"
        git ls-files | tar -c -T - | tar -x --no-same-owner -C "$1" """,
        directory,
    )


def minimal_system(keep: pathlib.Path) -> pathlib.Path:
    suite = os.environ.get("SUITE") or platform.freedesktop_os_release()["VERSION_CODENAME"]
    root = keep / suite
    if not root.exists():
        shell(
            """mirror=$(build-aux/mirror.sh)
            rm -rf --one-file-system "$2.new"
            mkdir -p "$2.new"
            unshare --mount debootstrap --variant=minbase "$1" "$2.new" "$mirror"
            mv "$2.new" "$2" """,
            suite,
            root,
        )
    return root


def satisfy(root: pathlib.Path, dependencies: str, options: str = "") -> None:
    """Leaves a system alone that has them already, since another run's guests may be using it."""
    record, entry = root / ".satisfied", f"{options} {dependencies}"
    entries = record.read_text().splitlines() if record.exists() else []
    if entry in entries:
        return
    shell(
        """cp /etc/hosts /etc/resolv.conf "$1/etc/"
        apt-config dump | sed -nE '/^Acquire::(Check-|https?::Proxy)/p' >"$1/etc/apt/apt.conf.d/of-the-host"
        printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
        unshare --pid --fork --mount-proc="$1/proc" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive \\
            chroot "$1" sh -c 'apt-get update && apt-get -y --no-install-recommends $1 satisfy "$0"' "$2" "$3"
        rm -f "$1"/usr/sbin/policy-rc.d "$1"/etc/{hostname,machine-id}
        touch "$1/etc/machine-id" """,
        root,
        dependencies,
        options,
    )
    record.write_text("\n".join([*entries, entry]))


def guest_system(keep: pathlib.Path, package: pathlib.Path) -> pathlib.Path:
    """A minimal system with the package's dependencies, since the guests reach no mirror."""
    root = minimal_system(keep)
    satisfy(root, ", ".join((GUEST_PACKAGES, BROKER_PACKAGES, shell('dpkg-deb --field "$1" Depends', package))))
    return root


def service_system(keep: pathlib.Path, package: pathlib.Path, downloads: pathlib.Path) -> pathlib.Path:
    """The same system. `downloads` gets the packages of nginx."""
    root = guest_system(keep, package)
    downloads.mkdir()
    shell("apt-get download nginx nginx-common", cwd=downloads)
    return root


def extended_system(keep: pathlib.Path, package: pathlib.Path, name: str, packages: str) -> pathlib.Path:
    """A copy of the same system, with packages whose daemons the other parts must not get."""
    root = keep / name
    if not root.exists():
        shell('cp -a "$1" "$2"', guest_system(keep, package), root)
    satisfy(root, packages + ", " + shell('dpkg-deb --field "$1" Depends', package))
    return root


def static_system(keep: pathlib.Path, shared: pathlib.Path) -> pathlib.Path:
    """A system without actord's libraries, whose nsswitch.conf names a module. `shared` gets archive and units."""
    release = os.environ.get("RELEASE") or keep / "static-release"
    if "RELEASE" not in os.environ:
        shell('rm -rf "$1"; ./release --output "$1" static-amd64', release)
    shell('cp -r "$1"/actord-*-linux-amd64.tar.gz systemd "$2"', release, shared)
    root = minimal_system(keep / "static")
    satisfy(root, "systemd, systemd-sysv, dbus, libnss-systemd, procps")
    return root


def library_packages(package: pathlib.Path) -> list[pathlib.Path]:
    """The library and its development files, from the same build as the agent's package."""
    suffix = package.name.removeprefix("actord")
    return [package.with_name(name + suffix) for name in ("libasyncactor0", "libasyncactor-dev")]


def library_dependencies(package: pathlib.Path) -> str:
    fields = [shell('dpkg-deb --field "$1" Depends', each) for each in library_packages(package)]
    return ", ".join(name for name in ", ".join(fields).split(", ") if not name.startswith("libasyncactor"))


def source_system(keep: pathlib.Path) -> pathlib.Path:
    """A system without actord's dependencies. What the README's commands install is only in apt's cache."""
    root = minimal_system(keep)
    satisfy(root, f"{GUEST_PACKAGES}, procps")
    listed = (ROOT / "packages").read_text()
    sections = re.findall(r"^\[(?:build|build-[a-z]+|demo|demo-mqtt|test)\].*\n((?:\w.*\n)*)", listed, re.MULTILINE)
    satisfy(root, ", ".join(re.findall(r"^[a-z]\S*", "".join(sections), re.MULTILINE)), "--download-only")
    satisfy(root, "build-essential, debhelper, dpkg-dev", "--download-only --install-recommends")
    return root
