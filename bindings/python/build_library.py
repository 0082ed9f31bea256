# SPDX-License-Identifier: MIT
"""Provides the C library to the extension module: built from the source tree, or installed on the system."""
from __future__ import annotations

import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sysconfig

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent

# Each table gives the Debian package for a program or a pkg-config module.
PROGRAMS = {"cc": "gcc", "make": "make", "pkg-config": "pkg-config"}
AUTOTOOLS = {"autoreconf": "autoconf", "automake": "automake", "libtoolize": "libtool"}
MODULES = {"libuv": "libuv1-dev", "libcbor": "libcbor-dev", "jansson": "libjansson-dev", "openssl": "libssl-dev",
           "libsodium": "libsodium-dev", "sqlite3": "libsqlite3-dev", "msgpack-c msgpack": "libmsgpack-dev"}
HEADERS = {"stdio.h": "libc6-dev", "MQTTAsync.h": "libpaho-mqtt-dev"}
WITHOUT = ["check", "confuse", "curl", "hiredis", "microhttpd", "mnl", "sim"]  # only the programs need these


def uses_source_tree() -> bool:
    return (ROOT / "src/lib/install/asyncactor.pc.in").exists() and os.environ.get("ASYNCACTOR_USE_SYSTEM") != "1"


def succeeds(*command: str, given: str = "") -> bool:
    return shutil.which(command[0]) is not None and subprocess.run(
        command, input=given, text=True, capture_output=True, check=False).returncode == 0


def pkg_config(*arguments: str) -> list[str]:
    return shlex.split(subprocess.check_output(["pkg-config", *arguments], text=True))


def missing_packages() -> list[str]:
    """Without pkg-config or a compiler, the libraries cannot be probed and count as missing."""
    programs, modules, headers = PROGRAMS, {"asyncactor": "libasyncactor-dev"}, {"stdio.h": "libc6-dev"}
    if uses_source_tree():
        programs, modules, headers = PROGRAMS | ({} if (ROOT / "configure").exists() else AUTOTOOLS), MODULES, HEADERS
    missing = [package for program, package in programs.items() if shutil.which(program) is None]
    missing += [package for names, package in modules.items()
                if not any(succeeds("pkg-config", "--exists", name) for name in names.split())]
    missing += [package for header, package in headers.items() if not succeeds(
        "cc", *shlex.split(os.environ.get("CPPFLAGS", "")), "-E", "-", given=f"#include <{header}>\n")]
    if not (pathlib.Path(sysconfig.get_paths()["include"]) / "Python.h").exists():
        missing.append("python3-dev")
    return missing


def require_packages() -> None:
    if missing := missing_packages():
        raise SystemExit("libasyncactor: system packages are missing; on Debian: apt install " + " ".join(missing))


def version() -> str:
    if uses_source_tree():
        return str(re.findall(r"AC_INIT\(\[\w+\], \[(.+?)\]", (ROOT / "configure.ac").read_text())[0])
    return pkg_config("--modversion", "asyncactor")[0]


def provide(scratch: pathlib.Path) -> tuple[list[str], list[str]]:
    """Returns the flags for the compiler and the linker. A library from the source tree is built in `scratch`."""
    if not uses_source_tree():
        link_flags = pkg_config("--libs", "asyncactor")
        run_paths = ["-Wl,-rpath," + flag[2:] for flag in link_flags if flag.startswith("-L")]
        return pkg_config("--cflags", "asyncactor"), link_flags + run_paths
    if not (ROOT / "configure").exists():
        subprocess.run(["autoreconf", "--install"], cwd=ROOT, check=True)
    subprocess.run([str(ROOT / "configure"), "--quiet", "--disable-shared", "--with-pic",
                    "--disable-dependency-tracking", *(f"--without-{part}" for part in WITHOUT)],
                   cwd=scratch, check=True)
    subprocess.run(["make", "-s", f"-j{len(os.sched_getaffinity(0))}", "libasyncactor.la"], cwd=scratch, check=True)
    # The dependencies are linked as shared libraries, so their own private dependencies are not needed.
    fields = dict(re.findall(r"^(\w+)\.private: (.*)", (scratch / "asyncactor.pc").read_text(), re.MULTILINE))
    return [f"-I{ROOT}/include"], [str(scratch / ".libs/libasyncactor.a"), "-Wl,--exclude-libs,ALL", "-Wl,-S",
                                   *shlex.split(fields["Libs"]), *pkg_config("--libs", *fields["Requires"].split())]
