# SPDX-License-Identifier: MIT
"""The strict member behind a SyncObj: opens and closes it, and submits calls."""
from __future__ import annotations

import contextlib
import hashlib
import logging
import os
import secrets
import socket
import threading
import time
import weakref
from typing import Any, Collection, Sequence

from .._binding import lib
from .._native import Error
from .._waiting import refuse_in_callback
from ..actor import Actor
from ..strict import Strict
from . import _network, _owner
from ._machine import STATE_BYTES_MAX, Machine
from ._outbox import Callback, Outbox, Ticket, run_callback
from ._supervisor import Supervisor
from ._values import dump_item
from .config import FAIL_REASON, SyncObjConf, SyncObjException
from .consumer import SyncObjConsumer

logger = logging.getLogger("libasyncactor")

_VOTERS_MAX = 7
_FORKED = "this SyncObj was inherited through fork(); create it after the fork"

_members: weakref.WeakSet[Member] = weakref.WeakSet()


def _note_fork() -> None:
    for member in _members:
        member.is_forked = True


os.register_at_fork(after_in_child=_note_fork)


def _link_name(node: str | None) -> str:
    if node is None:
        return f"readonly-{socket.gethostname()[:32]}-{secrets.token_hex(4)}"
    return node if len(node.encode()) <= 64 else hashlib.sha256(node.encode()).hexdigest()


class Member:
    """`node` is None for a read-only node. `settings` are those of Strict, and override `conf`."""

    def __init__(self, node: str | None, others: Collection[str], objects: Sequence[SyncObjConsumer],
                 conf: SyncObjConf, url: Any, group: str | None, settings: dict[str, Any]) -> None:
        self.node = node
        self.name = _link_name(node)
        self.conf = conf
        self.listed = frozenset([*others, *([] if node is None else [node])])
        self.settings = {
            "store": conf.fullDumpFile if conf.journalFile is None else conf.journalFile,
            "voters": _VOTERS_MAX, "votes": node is not None,
            "election": min(max(conf.raftMinTimeout, conf.raftMaxTimeout / 2, 0.1), 60), "memory": STATE_BYTES_MAX,
            "expect": 1 if self.listed == {node} else None, **settings}
        self.has_secret = conf.password is not None or settings.get("key_file") is not None
        origin = secrets.randbits(64)
        self.machine = Machine(objects, conf, origin, self.has_secret)
        self.outbox = Outbox(self.machine, origin, conf.commandsQueueSize)
        self.supervisor = Supervisor(self)
        self.actor: Actor | None = None
        self.strict: Strict | None = None
        self.timed_calls: list[tuple[float, Ticket]] = []
        self.is_unicast = False
        self._url = url
        self._group = group
        self._objects = objects
        self.is_forked = False
        self._keys = contextlib.ExitStack()
        self._endpoint: tuple[str, int] | None = None
        self._is_started = False
        _members.add(self)
        for index, one in enumerate(objects):
            one._sync_member, one._sync_index = self, index

    # --- Opening and closing ---

    def _choose_network(self) -> None:
        resolved = {one: _network.resolve(one, self.conf.preferredAddrType)
                    for one in ([] if self._url is not None else [self.node] if self.node else self.listed)}
        found = [endpoint for endpoint in resolved.values() if endpoint is not None]
        if self._url is None and self.node and self.conf.bindAddress:
            self._endpoint = _network.resolve(self.conf.bindAddress, self.conf.preferredAddrType)
            if self._endpoint is None:
                raise SyncObjException("BindError", f"cannot resolve the bindAddress {self.conf.bindAddress}")
            if found and not _network.is_loopback(found[0][0]):
                self.settings.setdefault("address", _network.join(*found[0]))
        elif found:
            self._endpoint = found[0] if self.node else _network.any_endpoint(found)
        self.is_unicast = self._endpoint is not None
        if self._endpoint is None:
            if self._url is None and any(map(_network.split, resolved)):
                logger.warning("cannot resolve %s, so only partners on this host can be reached", ", ".join(resolved))
            self._url = self._url or "local:"
            self._group = self._group or "syncobj-" + hashlib.sha256(
                ",".join(sorted(self.listed)).encode()).hexdigest()[:16]
            return
        self._url = _network.unicast_url(self._endpoint, self.listed - {self.node})
        self.settings.setdefault("listen", _network.join(*self._endpoint))
        self._refuse_open_port(self._endpoint)

    def _refuse_open_port(self, endpoint: tuple[str, int]) -> None:
        if self.conf.password or self.settings.get("key_file") is not None:
            return
        for exposed in endpoint, _network.resolve(os.fsdecode(self.settings["listen"] or "0.0.0.0:0")):
            if exposed is not None and not _network.is_loopback(exposed[0]):
                raise ValueError(f"anybody who can reach {_network.join(*exposed)} could read and change the "
                                 "replicated objects; give all nodes the same SyncObjConf(password=...) or key_file")

    def start(self) -> None:
        """Joins the group, once. If the port is in use, the supervisor tries again."""
        if self.is_forked:
            raise Error(lib.ACTOR_ESTATE, _FORKED)
        if self._is_started:
            return
        self._is_started = True
        try:
            self.settings["objects"] = self.machine.prepare()
            self._choose_network()
            if self.settings.get("key_file") is None and (self.is_unicast or self.has_secret):
                self.settings["key_file"] = self._keys.enter_context(_network.key_file(self.conf.password))
            self.supervisor.start()
        except BaseException:
            self.close()
            raise

    def open(self) -> None:
        """Raises OSError if the port cannot be bound."""
        if self._endpoint is not None:
            _network.probe(self._endpoint)
        self.actor = Actor(self._url, self._group or _network.GROUP, name=self.name, log=logger,
                           keys=self.settings.get("key_file"))
        self.actor._receive(self.supervisor.receive)
        if self.settings["store"]:
            self.settings.setdefault("renamed_from", _owner.former_name(self.settings["store"]))
        self.open_strict(reset=False)

    def open_strict(self, reset: bool) -> None:
        assert self.actor is not None
        self.outbox.connect(None)
        if self.strict is not None:
            self.strict.close()
        self.machine.reading_thread = threading.get_ident()
        try:
            self.strict = Strict(self.actor, **{**self.settings, **({"reset": True} if reset else {})})
        except Error as error:
            raise Error(error.code, "; ".join(filter(None, [str(error), self.machine.failure]))) from None
        finally:
            self.machine.reading_thread = 0
        if self.settings["store"]:
            _owner.record_name(self.settings["store"], self.name)

    def close(self) -> None:
        if self.actor is not None:
            self.actor.close()
        self.outbox.close()
        self._keys.close()
        for one in self._objects[1:]:
            run_callback(one._destroy)

    # --- Calls ---

    def call(self, index: int, name: str, arguments: tuple[Any, ...], named: dict[str, Any],
             callback: Callback | None, sync: bool, timeout: float | None) -> Any:
        if self.is_forked:
            raise Error(lib.ACTOR_ESTATE, _FORKED)
        call = dump_item((self.machine.keys[index][name], arguments, named or None), self.machine.unpickle)
        if sync and callback is None:
            return self._call_and_wait(call, timeout)
        ticket = self._submit(call, callback, callback is None)
        if timeout is not None and ticket is not None:
            self.timed_calls.append((time.monotonic() + timeout, ticket))
        return None

    def _submit(self, call: bytes, callback: Callback | None, raises: bool) -> Ticket | None:
        """Reports a refusal by an exception if `raises` is set, else to the callback."""
        if not self.conf.commandsWaitLeader and self.supervisor.leader is None:
            reason, detail = FAIL_REASON.MISSING_LEADER, "the group has no leader"
        elif ticket := self.outbox.add(call, callback):
            return ticket
        else:
            reason, detail = FAIL_REASON.QUEUE_FULL, f"{self.conf.commandsQueueSize} calls are queued already"
        if raises:
            raise SyncObjException(reason, detail)
        run_callback(callback, None, reason)
        return None

    def _call_and_wait(self, call: bytes, timeout: float | None) -> Any:
        refuse_in_callback()
        self.start()
        outcome: list[Any] = []
        pending = threading.Lock()
        pending.acquire()

        def on_result(result: Any, reason: int) -> None:
            outcome.extend((result, reason))
            pending.release()
        ticket = self._submit(call, on_result, raises=True)
        assert ticket is not None
        batch, position = ticket
        if not pending.acquire(timeout=-1 if timeout is None else max(timeout, 0)):
            self.outbox.expire(ticket)
            raise SyncObjException("Timeout", f"no result within {timeout} s",
                                   "unknown" if batch.calls[position] else "no-leader")
        if outcome[1] != FAIL_REASON.SUCCESS:
            raise SyncObjException(outcome[1], batch.errors.get(position))
        return outcome[0]
