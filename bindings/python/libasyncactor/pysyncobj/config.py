# SPDX-License-Identifier: MIT
"""The settings, result codes and exceptions of PySyncObj's API."""
from __future__ import annotations

from typing import Any, Callable

from ..locks import CallError


class FAIL_REASON:
    """The second argument of a callback. A call is resent after a leader change, so 3 to 5 never report a call."""

    SUCCESS = 0
    QUEUE_FULL = 1
    MISSING_LEADER = 2   # not applied
    DISCARDED = 3
    NOT_LEADER = 4
    LEADER_CHANGED = 5
    REQUEST_DENIED = 6   # refused, or the method has raised an exception
    UNKNOWN_OUTCOME = 7  # may have been applied


class SERIALIZER_STATE:
    NOT_SERIALIZING = 0
    SERIALIZING = 1
    SUCCESS = 2
    FAILED = 3


_RESULTS: dict[object, str] = {
    FAIL_REASON.QUEUE_FULL: "busy", FAIL_REASON.MISSING_LEADER: "no-leader", FAIL_REASON.REQUEST_DENIED: "bad",
    FAIL_REASON.UNKNOWN_OUTCOME: "unknown", "Timeout": "unknown"}


class SyncObjException(CallError):
    """`errorCode` is a FAIL_REASON, "Timeout" or "BindError"."""

    def __init__(self, errorCode: int | str, detail: object = None, result: str = "") -> None:
        super().__init__(result or _RESULTS.get(errorCode, str(errorCode)), detail)
        self.errorCode = errorCode


class SyncObjExceptionWrongVer(SyncObjException):
    def __init__(self, ver: int, detail: object = None) -> None:
        super().__init__("wrongVer", detail)
        self.ver = ver


class SyncObjConf:
    """The settings of a SyncObj, as keyword arguments or attributes."""

    password: str | bytes | None = None
    bindAddress: str | None = None
    bindRetryTime = 1.0
    maxBindRetries = 0
    preferredAddrType: str | None = "ipv4"
    journalFile: str | None = None   # the store
    fullDumpFile: str | None = None  # the store, unless journalFile is set
    raftMinTimeout = 0.4             # the election timeout is at least this, and half of raftMaxTimeout
    raftMaxTimeout = 1.4
    commandsQueueSize = 100000
    commandsWaitLeader = True
    dynamicMembershipChange = False
    autoTick = True                  # False: only doTick() runs the tick callbacks
    autoTickPeriod = 0.05
    onReady: Callable[[], object] | None = None
    onStateChanged: Callable[[int, int], object] | None = None
    onCodeVersionChanged: Callable[[int, int], object] | None = None
    serializer: Callable[[str, Any], object] | None = None
    serializeChecker: Callable[[], int] | None = None
    deserializer: Callable[[str], Any] | None = None

    # These have no effect.
    appendEntriesBatchSizeBytes = logCompactionBatchSize = recvBufferSize = sendBufferSize = 65536
    appendEntriesPeriod = 0.1
    appendEntriesUseBatch = True
    connectionRetryTime = 5.0
    connectionTimeout = 3.5
    dnsCacheTime = 600.0
    dnsFailCacheTime = 30.0
    leaderFallbackTimeout = 30.0
    logCompactionMinEntries = 5000
    logCompactionMinTime = 300.0
    logCompactionSplit = False
    pollerType = "auto"
    tcp_keepalive: tuple[int, int, int] | None = (16, 3, 5)
    useFork = True

    def __init__(self, **settings: Any) -> None:
        vars(self).update(settings)

    def validate(self) -> None:
        if (self.serializer is None) != (self.deserializer is None):
            raise ValueError("serializer and deserializer must be set together")
        if self.autoTickPeriod <= 0 or self.bindRetryTime <= 0 or self.commandsQueueSize < 0:
            raise ValueError("autoTickPeriod and bindRetryTime must be positive, and commandsQueueSize not negative")
