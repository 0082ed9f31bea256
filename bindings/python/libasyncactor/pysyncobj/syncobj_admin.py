# SPDX-License-Identifier: MIT
"""Administers a running SyncObj: python -m libasyncactor.pysyncobj.syncobj_admin -conn HOST:PORT -status"""
from __future__ import annotations

import argparse
import contextlib
import json
import queue
import secrets
import sys
import time
from typing import Sequence

from ..actor import Actor
from . import _network
from ._admin import REPLY, REQUEST

_TIMEOUT_S = 10


def _parse(args: Sequence[str]) -> tuple[argparse.Namespace, str, str]:
    parser = argparse.ArgumentParser(prog="syncobj_admin", description="Administers a running SyncObj.")
    parser.add_argument("-conn", required=True, metavar="HOST:PORT", help="the node to ask")
    parser.add_argument("-pass", dest="password", help="the group's password")
    commands = parser.add_mutually_exclusive_group(required=True)
    commands.add_argument("-status", action="store_const", const="", help="print the node's status")
    commands.add_argument("-add", metavar="HOST:PORT", help="add a partner")
    commands.add_argument("-remove", metavar="HOST:PORT", help="remove a partner")
    commands.add_argument("-set_version", metavar="N", help="enable a code version")
    commands.add_argument("-transfer", nargs="?", const="", metavar="HOST:PORT", help="hand the leadership over")
    options = parser.parse_args(args)
    command = next(one for one in ("status", "add", "remove", "set_version", "transfer")
                   if getattr(options, one) is not None)
    return options, command, getattr(options, command)


def _ask(actor: Actor, replies: queue.SimpleQueue[bytes], command: str, argument: str) -> str | None:
    request, response, deadline = secrets.token_hex(8), "", time.monotonic() + _TIMEOUT_S
    while time.monotonic() < deadline:
        actor._tell(REQUEST + json.dumps([request, len(response), command, argument]).encode())
        with contextlib.suppress(queue.Empty, TypeError, ValueError):
            answered, offset, length, piece = json.loads(replies.get(timeout=0.2))
            if (answered, offset) == (request, len(response)):
                response += piece
                if len(response) >= length:
                    return response
    return None


def executeAdminCommand(args: Sequence[str]) -> str:
    """Takes the command line without the program's name, and returns the text to print."""
    options, command, argument = _parse(args)
    target = _network.resolve(options.conn)
    if target is None:
        return f"FAIL cannot resolve {options.conn}; expected HOST:PORT"
    replies: queue.SimpleQueue[bytes] = queue.SimpleQueue()
    url = _network.unicast_url(_network.any_endpoint([target]), [_network.join(*target)], has_guests=False)
    with _network.key_file(options.password) as keys:
        actor = Actor(url, _network.GROUP, name="admin-" + secrets.token_hex(4), keys=keys, enabled=False)
        actor._receive(lambda _, payload: replies.put(payload[len(REPLY):]) if payload.startswith(REPLY) else None)
        with actor:
            response = _ask(actor, replies, command, argument)
    return response or f"FAIL no response from {options.conn}; check the address and the password"


def main() -> int:
    response = executeAdminCommand(sys.argv[1:])
    print(response)
    return int(response.startswith("FAIL"))


if __name__ == "__main__":
    sys.exit(main())
