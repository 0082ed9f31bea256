# SPDX-License-Identifier: MIT
"""Passes a link's warnings to the logger "libasyncactor".

They go through a socket and a thread, because the link's own thread must wait neither for the interpreter lock nor
for a handler: it would miss its heartbeats."""
from __future__ import annotations

import logging
import os
import socket
import threading
from typing import Any

from ._binding import ffi, lib

_LINE_MAX = 4096
_FLUSH_S = 0.5


class LogRelay:
    """Becomes the log of the next link that is opened with `config`. Close it after that link."""

    def __init__(self, config: Any) -> None:
        self._pid = os.getpid()
        self._reader, self._writer = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self._reader.settimeout(None)  # overrides socket.setdefaulttimeout()
        self._thread = threading.Thread(target=self._relay, name="libasyncactor-log", daemon=True)
        self._thread.start()
        lib.actor_link_config_set_log(config, lib.ACTOR_LOG_WARNING, ffi.addressof(lib, "log_to_socket"),
                                      ffi.cast("void *", self._writer.fileno()))

    def _relay(self) -> None:
        logger = logging.getLogger("libasyncactor")
        with self._reader:
            while packet := self._reader.recv(_LINE_MAX):
                level = logging.WARNING if packet[0] == lib.ACTOR_LOG_WARNING else logging.ERROR
                logger.log(level, "%s", str(packet[1:], "utf-8", "replace"))

    def close(self) -> None:
        """Logs the remaining lines. A forked child only closes its copies of the sockets."""
        if os.getpid() != self._pid:
            self._reader.close()
        else:
            self._writer.shutdown(socket.SHUT_WR)
            if threading.current_thread() is not self._thread:
                self._thread.join(_FLUSH_S)
        self._writer.close()
