# SPDX-License-Identifier: MIT
"""Default node names that differ between the processes of one host."""
from __future__ import annotations

import errno
import hashlib
import socket


def claim_name(scope: bytes) -> tuple[str, socket.socket]:
    """Returns the first of HOST, HOST-2, HOST-3, ... that is free within `scope`, and the claim on it.

    The claim is an abstract socket, which the kernel releases when the process dies. A restarted worker therefore
    gets the name of its predecessor.
    """
    host = socket.gethostname().split(".")[0]
    claim = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    number = 1
    while True:
        name = host if number == 1 else f"{host[:56]}-{number}"
        try:
            claim.bind("\0libasyncactor/" + hashlib.sha256(scope + b"/" + name.encode()).hexdigest())
            return name, claim
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                claim.close()
                raise
        number += 1
