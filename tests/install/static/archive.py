# SPDX-License-Identifier: MIT
"""The archive under test, and a system that has nothing else but BusyBox."""

import os
import pathlib
import shutil
import subprocess

from clock import Skip

ARCHITECTURE = os.environ.get("ARCHITECTURE", "amd64")


def find() -> pathlib.Path:
    if "RELEASE" not in os.environ or os.geteuid() != 0 or not shutil.which("busybox"):
        raise Skip("it needs root, RELEASE and the packages of [release-test]")
    return next(pathlib.Path(os.environ["RELEASE"]).resolve().glob(f"actord-*-linux-{ARCHITECTURE}.tar.gz"))


def make_busybox_root(root: pathlib.Path) -> None:
    for folder in ("bin", "dev", "etc", "proc", "tmp", "usr/local/bin"):
        (root / folder).mkdir(parents=True)
    (root / "tmp").chmod(0o1777)
    subprocess.run(["cp", shutil.which("busybox"), root / "bin"], check=True)
    subprocess.run(["chroot", root, "/bin/busybox", "--install", "-s", "/bin"], check=True)
