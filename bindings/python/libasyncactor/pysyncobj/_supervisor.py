# SPDX-License-Identifier: MIT
"""The thread of a SyncObj: exchanges reports with the partners, applies the rules of _formation.py, and ticks."""
from __future__ import annotations

import atexit
import collections
import contextlib
import dataclasses
import json
import logging
import threading
import time
from typing import TYPE_CHECKING, Any, Callable

from .._binding import lib
from .._native import Error, encode, nanoseconds
from .._waiting import link_thread, wait_until
from ._formation import Origin, Report, Step, majority, next_step, next_voter
from ._outbox import run_callback

if TYPE_CHECKING:
    from ._member import Member

logger = logging.getLogger("libasyncactor")

_REPORT = b"syncobj report "
_REPORT_TYPES = [str, str, str, str, int, bool, int, int, int, bool]
_REPORT_S = 1.0      # the interval between reports, unless they change
_PRESENT_S = 3.5     # a peer is present for this long after its last report
_STRAGGLERS_S = 1.0  # a bare majority waits this long for the other partners
_TICK_S = 0.05
_PEERS_MAX = 256


class Supervisor:
    """Other threads read the public attributes, which each tick replaces."""

    def __init__(self, member: Member) -> None:
        self.status: dict[str, Any] = {}
        self.peers: dict[str, Report] = {}
        self.leader: str | None = None
        self.is_ready = False
        self.failure: Exception | None = None
        self.on_tick: Callable[[], None] = lambda: None
        self.on_message: Callable[[bytes], None] = lambda _: None
        self.started = time.monotonic()
        self.thread = threading.Thread(target=self._run, name="libasyncactor.pysyncobj", daemon=True)
        self._member = member
        self._stops = threading.Event()
        self._inbox: collections.deque[bytes] = collections.deque(maxlen=_PEERS_MAX)
        self._heard: dict[str, tuple[float, Report]] = {}
        self._nodes: dict[str, str] = {}  # by link name, also of absent peers
        self._origin = Origin.NEW
        self._has_stored_state = False
        self._bind_failures = 0
        self._is_requesting = self._is_bootstrap_refused = False
        self._reported: object = None
        self._bind_at = self._report_at = self._request_at = 0.0
        self._led_at = self._served_since = self._unrivalled_at = self.started

    def start(self) -> None:
        self._open()
        atexit.register(self.stop)
        self.thread.start()

    def stop(self) -> None:
        """Leaves the group, after a moment for the queued calls. Returns at once in a callback."""
        atexit.unregister(self.stop)
        if self._member.is_forked:
            return
        self._stops.set()
        is_callback = (threading.get_ident() in (self.thread.ident, self._member.machine.applying_thread) or
                       getattr(link_thread, "is_current", False))
        if self.thread.is_alive() and not is_callback:
            self.thread.join()

    def receive(self, _sender: str, payload: bytes) -> None:
        self._inbox.append(payload)

    @property
    def partners(self) -> frozenset[str]:
        """The nodes that should vote, including this one."""
        machine = self._member.machine
        voters = {self.node_of(one["name"]) for one in self._voters() if one["name"] != one["id"]}
        return (self._member.listed | machine.added | voters) - machine.removed

    def node_of(self, name: str) -> str:
        """Returns the address for a member's name, or "" for a read-only node."""
        if name == self._member.name:
            return self._member.node or ""
        return self._nodes.get(name, "" if name.startswith("readonly-") else name)

    # --- The thread ---

    def _run(self) -> None:
        member = self._member
        try:
            while not self._stops.wait(min(member.conf.autoTickPeriod, _TICK_S)) and not member.machine.failure:
                self._tick(time.monotonic())
            if member.machine.failure:
                raise RuntimeError(member.machine.failure)
            if self.leader is not None:
                wait_until(lambda: member.outbox.is_empty, member.settings["election"])
        except Exception as error:
            self.failure = error
            logger.error("%s leaves the group: %s", member.name, error)
        finally:
            self.leader, self.is_ready, self.status, self.peers = None, False, {}, {}
            member.close()

    def _open(self) -> None:
        member = self._member
        try:
            member.open()
        except OSError as error:
            self._bind_failures += 1
            self._bind_at = time.monotonic() + member.conf.bindRetryTime
            if self._bind_failures == 1:
                logger.error("cannot listen on %s: %s", member.settings.get("listen"), error.strerror)
            if self._bind_failures == member.conf.maxBindRetries:
                self.failure = error
                self._stops.set()
            return
        assert member.strict is not None
        self.started = self._led_at = time.monotonic()
        self.status = member.strict.status
        self._has_stored_state = self.status["cluster"] is not None
        self._origin = Origin.OLD if self._has_stored_state else Origin.NEW

    def _tick(self, now: float) -> None:
        member = self._member
        self._expire_calls(now)
        if member.strict is None:
            if now >= self._bind_at:
                self._open()
            return
        self._read_inbox(now)
        self._observe(member.strict.status, now)
        me = self._report(now)
        if not self._is_requesting and now >= self._request_at:
            self._form(me, now)
            self._lead()
        self.on_tick()

    def _expire_calls(self, now: float) -> None:
        calls = self._member.timed_calls
        count = len(calls)  # other threads append meanwhile
        for deadline, ticket in calls[:count]:
            if now >= deadline:
                self._member.outbox.expire(ticket)
        calls[:count] = [(deadline, ticket) for deadline, ticket in calls[:count]
                         if now < deadline and not ticket[0].is_over]

    # --- Reports ---

    def _read_inbox(self, now: float) -> None:
        while self._inbox:
            payload = self._inbox.popleft()
            if not payload.startswith(_REPORT):
                run_callback(self.on_message, payload)
                continue
            with contextlib.suppress(TypeError, ValueError, RecursionError):
                fields = json.loads(payload[len(_REPORT):])
                fields = fields[:len(_REPORT_TYPES)] if isinstance(fields, list) else []
                if list(map(type, fields)) == _REPORT_TYPES:
                    self._hear(Report(*fields), now)
        self._heard = {name: heard for name, heard in self._heard.items() if now - heard[0] < _PRESENT_S}
        self.peers = {name: report for name, (_, report) in self._heard.items()}

    def _hear(self, report: Report, now: float) -> None:
        known = self._heard.get(report.name)
        if report.name == self._member.name or (known is None and len(self._heard) >= _PEERS_MAX):
            return
        if known is None or known[1].id != report.id:
            self._report_at = now
        self._heard[report.name] = now, report
        if report.node and len(self._nodes) < _PEERS_MAX:
            self._nodes[report.name] = report.node

    def _report(self, now: float) -> Report:
        member, status = self._member, self.status
        assert member.actor is not None
        me = Report(member.name, member.node or "", status["id"], status["cluster"] or "", self._origin,
                    self.leader is not None, status["log"]["committed"], status["log"]["last"],
                    member.machine.own_version, bool(member.settings["votes"]))
        news = (me.id, me.cluster, me.origin, me.serves, me.committed > 0)
        if news != self._reported or now >= self._report_at:
            if member.actor._tell(_REPORT + json.dumps(dataclasses.astuple(me)).encode()):
                self._reported, self._report_at = news, now + (_REPORT_S if me.serves else _REPORT_S / 4)
        return me

    # --- This node's state ---

    def _voters(self) -> list[dict[str, Any]]:
        return [one for one in self.status.get("members", ()) if one["role"] == "voter"]

    def _observe(self, status: dict[str, Any], now: float) -> None:
        member = self._member
        self.status = status
        has_leader = any(one["name"] == status["leader"] and one["here"] for one in status["members"])
        needed = min(majority(len(self.partners)), member.settings["expect"] or member.settings["voters"])
        if has_leader and len(self._voters()) >= needed and status["log"]["committed"] > 0:
            self._origin = Origin.OLD
        serves = has_leader and self._origin == Origin.OLD
        if has_leader:
            self._led_at = now
        if not serves:
            self._served_since = now
        self.leader = self.node_of(status["leader"]) if serves else None
        # A partner votes before its calls succeed, so that the group survives the failure of any node that has called.
        has_role = (status["role"] in ("voter", "leader") or not member.settings["votes"] or
                    now - self._served_since > 4 * member.settings["election"])
        if serves and has_role and status["role"] != "none":
            if self.is_ready:  # a program whose call has returned may rely on isReady()
                member.outbox.connect(member.strict)
            elif not self._is_requesting:
                self._request(self._on_caught_up, lib.actor_read, lib.ACTOR_READ_SURE, b"counter/ready", b"get",
                              b"\x80", 1, nanoseconds(2))

    def _on_caught_up(self, result: int) -> None:
        """A linearizable read completes once this node has applied all earlier calls."""
        self.is_ready |= result == lib.ACTOR_DONE

    def _request(self, on_result: Callable[[int], None], function: Any, *arguments: Any) -> None:
        def answered(result: int, _answer: bytes) -> None:
            self._is_requesting = False
            on_result(result)
        assert self._member.strict is not None
        self._is_requesting = True
        try:
            self._member.strict._request(answered, function, *arguments)
        except Error:  # for example, the node is unknown so far; a later tick tries again
            self._is_requesting = False

    # --- Forming the cluster ---

    def _present_partners(self) -> list[Report]:
        partners = self.partners
        return [peer for peer in self.peers.values() if peer.node in partners]

    def _form(self, me: Report, now: float) -> None:
        member, peers, count = self._member, self._present_partners(), len(self.partners)
        assert member.strict is not None
        step = next_step(me, peers, count, self._voters(), now - self._led_at > member.settings["election"])
        if step != Step.DISSOLVE:
            self._unrivalled_at = now
        elif now - self._unrivalled_at < 1.5 * _REPORT_S:
            return  # the rival's report may be out of date
        has_waited = len(peers) + 1 >= count or now - self.started > _STRAGGLERS_S
        if step == Step.BOOTSTRAP and has_waited and member.settings["expect"] is None:
            if self._is_bootstrap_refused:
                self._dissolve()  # the library remembers a cluster whose members are gone
            self._request(self._on_bootstrap, lib.actor_strict_create)
        elif step == Step.CONTINUE_ALONE and has_waited:
            member.outbox.connect(None)
            with member.strict._handle as strict:
                if lib.actor_strict_solo(strict) == 0:
                    self._origin = Origin.CONTINUED
                    logger.warning("%s: partners have restarted without their state; continuing with the state of "
                                   "this node", member.name)
        elif step == Step.DISSOLVE and member.settings["store"] and (self._has_stored_state or me.origin != Origin.NEW):
            logger.error("%s: the partners have formed another cluster; to join it, stop this node and delete %s",
                         member.name, member.settings["store"])
            self._request_at = now + 60
        elif step == Step.DISSOLVE:
            if me.origin != Origin.NEW:
                logger.warning("%s: the partners have formed another cluster; adopting their state", member.name)
            self._dissolve()

    def _on_bootstrap(self, result: int) -> None:
        self._is_bootstrap_refused = result != lib.ACTOR_DONE
        if self._is_bootstrap_refused:
            self._request_at = time.monotonic() + _REPORT_S

    def _dissolve(self) -> None:
        self._member.open_strict(reset=True)
        self._origin, self._is_bootstrap_refused = Origin.NEW, False

    def _lead(self) -> None:
        """Makes the next change that brings the members closer to the partners."""
        member, status = self._member, self.status
        if status["role"] != "leader" or self._is_requesting:
            return
        peers, members = self._present_partners(), {one["id"] for one in status["members"]}
        changes = [(one["name"], lib.ACTOR_NO_MEMBER) for one in status["members"]
                   if self.node_of(one["name"]) in member.machine.removed]
        changes += [(peer.name, lib.ACTOR_OBSERVER) for peer in peers
                    if peer.id not in members and peer.cluster == status["cluster"]]  # removed, then added again
        if voter := next_voter(peers, status, member.settings["voters"]):
            changes.insert(0, (voter, lib.ACTOR_VOTER))
        if changes:
            self._request(lambda _: None, lib.actor_strict_change, encode(changes[0][0]), changes[0][1], nanoseconds(2))
