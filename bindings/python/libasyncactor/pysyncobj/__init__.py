# SPDX-License-Identifier: MIT
"""The API of PySyncObj on a strict group. Put `libasyncactor.` before `pysyncobj` in your imports.

    class MyCounter(SyncObj):
        def __init__(self):
            super().__init__("serverA:4321", ["serverB:4321", "serverC:4321"])
            self.__counter = 0

        @replicated
        def inc(self):
            self.__counter += 1
            return self.__counter

    MyCounter().inc(sync=True)

All members run the replicated methods in the same order, so these methods must not use a clock, randomness or I/O.
doc/migrating.md lists the differences from PySyncObj.
"""
from ._outbox import CALL_BYTES_MAX
from .config import FAIL_REASON, SERIALIZER_STATE, SyncObjConf, SyncObjException, SyncObjExceptionWrongVer
from .consumer import SyncObjConsumer, replicated, replicated_sync
from .syncobj import _RAFT_STATE, AsyncResult, SyncObj

HAS_CRYPTO = True

__all__ = [
    "CALL_BYTES_MAX", "FAIL_REASON", "HAS_CRYPTO", "SERIALIZER_STATE", "_RAFT_STATE", "AsyncResult", "SyncObj",
    "SyncObjConf", "SyncObjConsumer", "SyncObjException", "SyncObjExceptionWrongVer", "replicated", "replicated_sync",
]
