# SPDX-License-Identifier: MIT
"""SyncObj, with the names and signatures of PySyncObj."""
from __future__ import annotations

import abc
import logging
import threading
import time
from typing import Any, Callable, Iterable, Sequence

from .. import version
from .._binding import lib
from .._native import Error, Text
from .._waiting import refuse_in_callback, wait_until
from ..actor import Role
from ._admin import AdminServer
from ._machine import CONTROL
from ._member import Member
from ._outbox import Callback, run_callback
from ._supervisor import Supervisor
from .config import FAIL_REASON, SyncObjConf, SyncObjException, SyncObjExceptionWrongVer
from .consumer import SyncObjConsumer, replicated, replicated_sync
from .node import Node, TCPNode

__all__ = ["FAIL_REASON", "_RAFT_STATE", "AsyncResult", "SyncObj", "SyncObjConf", "SyncObjConsumer",
           "SyncObjException", "SyncObjExceptionWrongVer", "replicated", "replicated_sync"]

logger = logging.getLogger("libasyncactor")

_STRICT_KEYS = ("id", "cluster", "role", "term", "members", "log", "objects", "store", "drops")


class _RAFT_STATE:
    FOLLOWER = 0
    CANDIDATE = 1  # never reported
    LEADER = 2


class AsyncResult:
    """Pass `onResult` as a callback, and wait for `event`."""

    def __init__(self) -> None:
        self.result: Any = None
        self.error: int | None = None
        self.event = threading.Event()

    def onResult(self, res: Any, err: int) -> None:
        self.result, self.error = res, err
        self.event.set()


class _JoinsWhenMade(abc.ABCMeta):
    """A member applies calls as soon as it joins, so it joins when the subclass's __init__() has returned."""

    def __call__(cls, *arguments: Any, **named: Any) -> Any:
        made = super().__call__(*arguments, **named)
        made._sync_member.start()
        return made


class SyncObj(SyncObjConsumer, metaclass=_JoinsWhenMade):
    """A node that replicates its own attributes and those of its consumers.

    selfNode: this node's address, HOST:PORT, or None for a read-only node. otherNodes: the partners' addresses.
    url: a transport on which the nodes find each other instead; the addresses are then only names.
    group: the group on that transport. The default depends on the set of names.
    Further keywords are settings of libasyncactor.strict.Strict.

    Attributes that are set before this constructor runs stay local.
    """

    _sync_member: Member
    conf: SyncObjConf
    encryptor = None  # the C library encrypts

    def __init__(self, selfNode: str | None, otherNodes: Iterable[str] = (), conf: SyncObjConf | None = None,
                 consumers: Sequence[SyncObjConsumer] | None = None, nodeClass: type[Node] = TCPNode,
                 transport: None = None, transportClass: None = None, *, url: Text | Sequence[Text] | None = None,
                 group: str | None = None, **settings: Any) -> None:
        if transport is not None or transportClass is not None:
            raise TypeError("the transport classes of PySyncObj are not supported; pass a url")
        if not all(isinstance(one, SyncObjConsumer) for one in consumers or ()):
            raise TypeError("consumers must inherit from SyncObjConsumer")
        self.__conf = conf or SyncObjConf()
        self.__conf.validate()
        vars(self).setdefault("conf", self.__conf)
        self.__nodeClass = nodeClass
        self.__selfNode = selfNode if selfNode is None or isinstance(selfNode, Node) else nodeClass(selfNode)
        self.__tickCallbacks: list[Callable[[], object]] = []
        self.__removals: list[tuple[str, Callback | None]] = []
        self.__reported = {"state": _RAFT_STATE.FOLLOWER, "version": 0, "ready": False}
        member = Member(selfNode and str(selfNode), [str(one) for one in otherNodes], [self, *(consumers or ())],
                        self.__conf, url, group, settings)
        member.supervisor.on_tick = self.__tick
        member.supervisor.on_message = AdminServer(self).receive
        for consumer in consumers or ():
            consumer._syncObj = self
        SyncObjConsumer.__init__(self)

    # --- Starting and stopping ---

    def __view(self) -> Supervisor:
        """Returns the supervisor. A subclass's __init__() may wait for the group, which then has to be joined."""
        self._sync_member.start()
        return self._sync_member.supervisor

    def waitBinded(self) -> None:
        """Waits until the port is bound. Raises SyncObjException after `maxBindRetries`."""
        view = self.__view()
        wait_until(lambda: self._sync_member.strict or view.failure or not view.thread.is_alive())
        if self._sync_member.strict is None:
            raise SyncObjException("BindError", view.failure)

    def waitReady(self, timeout: float | None = 10) -> bool:
        """Waits for isReady(), and returns it."""
        refuse_in_callback()
        return wait_until(self.isReady, timeout)

    def isReady(self) -> bool:
        """Returns whether this node has caught up with the group since its start."""
        return not self._sync_member.is_forked and bool(self.__view().is_ready)

    def destroy(self) -> None:
        """Leaves the group; a leader hands over first."""
        self._sync_member.supervisor.stop()

    def destroy_synchronous(self) -> None:
        self.destroy()

    def tick_thread_alive(self) -> bool:
        return self._sync_member.supervisor.thread.is_alive()

    # --- Ticks ---

    def __tick(self) -> None:
        conf, view = self.__conf, self._sync_member.supervisor
        now = {"state": _RAFT_STATE.LEADER if self._isLeader() else _RAFT_STATE.FOLLOWER,
               "version": self.getCodeVersion(), "ready": view.is_ready}
        before, self.__reported = self.__reported, now
        if now["state"] != before["state"]:
            run_callback(conf.onStateChanged, before["state"], now["state"])
        if now["version"] != before["version"]:
            run_callback(conf.onCodeVersionChanged, before["version"], now["version"])
        if now["ready"] != before["ready"]:
            run_callback(conf.onReady)
        for removal in self.__removals.copy():
            if removal[0] not in self.__members():
                self.__removals.remove(removal)
                run_callback(removal[1], None, FAIL_REASON.SUCCESS)
        if conf.autoTick:
            self.__runTickCallbacks()

    def __runTickCallbacks(self) -> None:
        for callback in self.__tickCallbacks.copy():
            run_callback(callback)

    def doTick(self, timeToWait: float = 0.0) -> None:
        """Runs the tick callbacks and waits. Replication runs in other threads, whether or not this is called."""
        self.__view()
        self.__runTickCallbacks()
        time.sleep(timeToWait)

    def addOnTickCallback(self, callback: Callable[[], object]) -> None:
        self.__tickCallbacks.append(callback)

    def removeOnTickCallback(self, callback: Callable[[], object]) -> None:
        if callback in self.__tickCallbacks:
            self.__tickCallbacks.remove(callback)

    # --- Status ---

    def __status(self) -> dict[str, Any]:
        strict = self._sync_member.strict
        try:
            return {} if strict is None else strict.status
        except Error:  # destroyed, or inherited through fork()
            return {}

    def __members(self) -> dict[str, bool]:
        """Returns whether each member is connected, by address; by name for a read-only node."""
        view = self._sync_member.supervisor
        members = sorted(self.__status().get("members", ()), key=lambda one: one["here"])
        return {view.node_of(one["name"]) or one["name"]: one["here"] for one in members}

    def _getLeader(self) -> Any:
        leader = None if self._sync_member.is_forked else self.__view().leader
        return None if leader is None else self.__nodeClass(leader)

    def _isLeader(self) -> bool:
        """Returns whether this node holds the leader's lease now. No other node does then."""
        member = self._sync_member
        return self._getLeader() is not None and member.actor is not None and member.actor.may_act(Role.STEADY)

    @property
    def selfNode(self) -> Any:
        return self.__selfNode

    @property
    def otherNodes(self) -> set[Any]:
        return {self.__nodeClass(one) for one in self._sync_member.supervisor.partners if one != self.__selfNode}

    @property
    def readonlyNodes(self) -> set[Node]:
        view = self._sync_member.supervisor
        return {Node(name) for name, is_here in self.__members().items()
                if is_here and not view.node_of(name) and name != self._sync_member.name}

    def isNodeConnected(self, node: str) -> bool:
        is_heard = any(peer.node == node for peer in self._sync_member.supervisor.peers.values())
        return self.__members().get(node, is_heard and not self._sync_member.is_forked)

    @property
    def hasQuorum(self) -> bool:
        """Whether this node is connected to a majority of the partners, counting itself."""
        partners = self._sync_member.supervisor.partners
        connected = [one for one in partners if one == self.__selfNode or self.isNodeConnected(one)]
        return bool(self.__status()) and 2 * len(connected) > len(partners)

    @property
    def raftLastApplied(self) -> int:
        return int(self.__status().get("log", {}).get("applied", 0))

    @property
    def raftCommitIndex(self) -> int:
        return int(self.__status().get("log", {}).get("committed", 0))

    @property
    def raftCurrentTerm(self) -> int:
        return int(self.__status().get("term", 0))

    def _getTerm(self) -> int:
        return self.raftCurrentTerm

    def _getRaftLogSize(self) -> int:
        log = self.__status().get("log")
        return 0 if log is None else int(log["last"] - log["first"] + 1)

    def getStatus(self) -> dict[str, Any]:
        """Returns the keys of PySyncObj's status, and those of Strict.status."""
        view, strict = self._sync_member.supervisor, self.__status()
        others, readonly = self.otherNodes, self.readonlyNodes
        matches = {view.node_of(one["name"]) or one["name"]: one["match"] for one in strict.get("members", ())
                   if "match" in one and one["id"] != strict["id"]}
        return {
            **{key: strict[key] for key in _STRICT_KEYS if key in strict},
            "version": version, "revision": "deprecated", "self": self.selfNode, "leader": self._getLeader(),
            "state": _RAFT_STATE.LEADER if self._isLeader() else _RAFT_STATE.FOLLOWER, "has_quorum": self.hasQuorum,
            "partner_nodes_count": len(others), "readonly_nodes_count": len(readonly),
            **{f"partner_node_status_server_{one}": 2 * self.isNodeConnected(one) for one in others},
            **{f"readonly_node_status_server_{one}": 2 for one in readonly},
            "log_len": self._getRaftLogSize(), "last_applied": self.raftLastApplied,
            "commit_idx": self.raftCommitIndex, "leader_commit_idx": self.raftCommitIndex,
            "raft_term": self.raftCurrentTerm, "next_node_idx_count": len(matches), "match_idx_count": len(matches),
            **{f"next_node_idx_server_{one}": match + 1 for one, match in matches.items()},
            **{f"match_idx_server_{one}": match for one, match in matches.items()},
            "uptime": int(time.monotonic() - view.started), "self_code_version": self._sync_member.machine.own_version,
            "enabled_code_version": self.getCodeVersion()}

    def printStatus(self) -> None:
        for key, value in self.getStatus().items():
            logger.info("%s: %s", key, value)

    # --- Administration ---

    def __control(self, name: str, value: object, callback: Callback | None) -> None:
        self._sync_member.call(CONTROL, name, (value,), {}, callback, False, None)

    def getCodeVersion(self) -> int:
        return self._sync_member.machine.version

    def setCodeVersion(self, newVersion: int, callback: Callback | None = None) -> None:
        """Enables the methods up to that version on all nodes. Refused while a connected node lacks them."""
        lowest, highest = self.getCodeVersion(), self._sync_member.machine.own_version
        if not isinstance(newVersion, int) or not lowest <= newVersion <= highest:
            raise SyncObjExceptionWrongVer(newVersion, f"the code version must be {lowest} to {highest}")
        outdated = [peer.name for peer in self._sync_member.supervisor.peers.values() if peer.version < newVersion]
        if not outdated:
            self.__control("version", newVersion, callback)
        elif callback is None:
            raise SyncObjExceptionWrongVer(newVersion, f"{', '.join(outdated)} must be upgraded first")
        else:
            run_callback(callback, None, FAIL_REASON.REQUEST_DENIED)

    def __changeCluster(self, change: str, node: str, callback: Callback | None) -> None:
        if not self.__conf.dynamicMembershipChange:
            raise SyncObjException(FAIL_REASON.REQUEST_DENIED, "dynamicMembershipChange is disabled")
        self.__control(change, str(node), callback)

    def addNodeToCluster(self, node: str, callback: Callback | None = None) -> None:
        """Adds a partner. It gets its vote when it has started and received the log."""
        self.__changeCluster("add", node, callback)

    def removeNodeFromCluster(self, node: str, callback: Callback | None = None) -> None:
        def on_applied(_result: None, reason: int) -> None:
            if reason == FAIL_REASON.SUCCESS and node != self.__selfNode:
                self.__removals.append((str(node), callback))
            else:
                run_callback(callback, None, reason)
        if self._sync_member.supervisor.partners == {node}:
            run_callback(callback, None, FAIL_REASON.REQUEST_DENIED)
        else:
            self.__changeCluster("remove", node, on_applied)

    def transferLeadership(self, node: str | None = None, callback: Callback | None = None) -> None:
        """Asks `node`, or any voter, to take over. Success means that the transfer has begun."""
        member, reason = self._sync_member, FAIL_REASON.NOT_LEADER
        if self._isLeader() and member.actor is not None:
            names = {peer.node: peer.name for peer in member.supervisor.peers.values()}
            try:
                member.actor.hand_over_steady(node and names.get(node, node))
                reason = FAIL_REASON.SUCCESS
            except Error:
                reason = FAIL_REASON.REQUEST_DENIED
        run_callback(callback, None, reason)

    def forceLogCompaction(self) -> None:
        """Takes a snapshot soon."""
        self.__view()
        if self._sync_member.strict is not None:
            with self._sync_member.strict._handle as strict:
                lib.actor_strict_snapshot(strict)

    # PySyncObj's older names
    _destroy = destroy
    _forceLogCompaction = forceLogCompaction
    _isReady = isReady
    _onTick = doTick
    _printStatus = printStatus
