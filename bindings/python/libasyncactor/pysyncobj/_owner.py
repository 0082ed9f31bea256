# SPDX-License-Identifier: MIT
"""Lets a node keep its store when its address changes.

The library ties a store to its node's name, so that a copy cannot vote as the original. The file STORE.node records
the name with the host and the inode, which tell the original from a copy.
"""
from __future__ import annotations

import contextlib
import os
import pathlib
import socket

from .._native import FilePath


def _record(store: FilePath) -> tuple[pathlib.Path, str]:
    return pathlib.Path(os.fsdecode(store) + ".node"), f"{socket.gethostname()} {os.stat(store).st_ino}"


def former_name(store: FilePath) -> str | None:
    """Returns the name under which this very file was last opened on this host."""
    with contextlib.suppress(OSError, ValueError):
        path, identity = _record(store)
        recorded, name = path.read_text("utf-8").splitlines()
        return name if recorded == identity else None
    return None


def record_name(store: FilePath, name: str) -> None:
    with contextlib.suppress(OSError):  # without the record, a new address needs `renamed_from`
        path, identity = _record(store)
        path.write_text(f"{identity}\n{name}\n", "utf-8")
