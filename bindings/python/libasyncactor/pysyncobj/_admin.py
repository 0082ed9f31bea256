# SPDX-License-Identifier: MIT
"""Serves the requests of syncobj_admin, which joins the node's link as a guest.

A request is [ID, OFFSET, COMMAND, ARGUMENT], and a reply [ID, OFFSET, LENGTH, TEXT] with one piece of the response.
The client repeats a request until the reply arrives; a command runs once for each ID.
"""
from __future__ import annotations

import contextlib
import json
from typing import TYPE_CHECKING, Any

from .._native import Error
from .config import FAIL_REASON, SyncObjException

if TYPE_CHECKING:
    from .syncobj import SyncObj

REQUEST = b"syncobj request "
REPLY = b"syncobj reply "

_PIECE = 200  # characters
_RESPONSES_MAX = 32


class AdminServer:
    def __init__(self, node: SyncObj) -> None:
        self._node = node
        self._responses: dict[str, str | None] = {}  # None: the command is in progress

    def receive(self, payload: bytes) -> None:
        member = self._node._sync_member
        if not payload.startswith(REQUEST) or not member.is_unicast or member.actor is None:
            return
        with contextlib.suppress(Error, TypeError, ValueError, RecursionError):
            request, offset, command, argument = json.loads(payload[len(REQUEST):])
            if request not in self._responses:
                if len(self._responses) >= _RESPONSES_MAX:
                    del self._responses[next(iter(self._responses))]
                self._responses[request] = None
                self._run(request, str(command), str(argument))
            response = self._responses[request]
            if response is not None:
                reply = [request, offset, len(response), response[offset:offset + _PIECE]]
                member.actor._tell(REPLY + json.dumps(reply).encode())

    def _run(self, request: str, command: str, argument: str) -> None:
        def on_result(_result: Any, reason: int) -> None:
            verdict = "SUCCESS" if reason == FAIL_REASON.SUCCESS else "FAIL"
            if request in self._responses:
                self._responses[request] = f"{verdict} {command.upper()} {argument}".rstrip()
        node = self._node
        try:
            if command == "status":
                self._responses[request] = "\n".join(
                    f"{key}: {value}" for key, value in sorted(node.getStatus().items()))
            elif command == "add":
                node.addNodeToCluster(argument, on_result)
            elif command == "remove" and argument != node.selfNode:
                node.removeNodeFromCluster(argument, on_result)
            elif command == "set_version":
                node.setCodeVersion(int(argument), on_result)
            elif command == "transfer":
                node.transferLeadership(argument or None, on_result)
            else:
                on_result(None, FAIL_REASON.REQUEST_DENIED)
        except (SyncObjException, ValueError) as error:
            self._responses[request] = f"FAIL {command.upper()} {argument}: {error}"
