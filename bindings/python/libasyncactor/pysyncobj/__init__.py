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
doc/migrating.md has a complete program.

A node keeps its data in one SQLite file, which journalFile names, or else fullDumpFile. The node flushes that file
before any response. Never copy the file to another node. If you move the node and its file to a new host with a new
address, pass renamed_from=OLD_ADDRESS. After a restart, a node's objects show the state of its last snapshot until a
majority of the nodes is running again.

Without a file, a restarted node receives the state from the others. If a majority of the nodes restarts at once, any
call that the remaining nodes lack is lost, even if it was acknowledged. If no survivor is reachable, everything is
lost.

These are the limits:

- The pickled arguments of a call may have 32 MiB, and the whole state 1 GiB. At most seven nodes vote.
- Unpickling a stranger's data can run code. Without a password, a node therefore accepts only built-in containers,
  standard value types such as datetime, and top-level classes from the packages that define your replicated classes.
- If your class has an attribute that cannot be pickled, such as a socket, set it before you call super().__init__().
  Attributes that exist by then are not replicated. If you set such an attribute later, snapshots fail.
- Create a SyncObj after any fork(). Custom transports, encryptor, Windows and macOS are not supported.
- Settings for buffers, batching, DNS, connections and log compaction have no effect; the module config lists them.

The behaviour differs from PySyncObj's as follows:

- A call is resent after a leader change and applied once, so callbacks never get DISCARDED, NOT_LEADER or
  LEADER_CHANGED.
- An exception in a replicated method fails only that call, with REQUEST_DENIED. If a replicated method calls another
  replicated method, that method runs at once.
- Calls are applied in another thread, even with autoTick=False. Their callbacks must not wait for the group.
- waitReady() waits 10 s by default, and tryAcquire() waits for its result.
- Locks with the same name are the same lock, even in different lock managers.
- A lock manager's autoUnlockTime must be between 1 s and 1 h. You may also pass it as timeout.
- The election timeout is the larger of raftMinTimeout and half of raftMaxTimeout. The node waits for a custom
  serializer.
- Beyond commandsQueueSize, a callback gets QUEUE_FULL, and a call without one raises SyncObjException.
- Without a password, an argument of another than the allowed types raises TypeError, and such an attribute stops a
  node that receives it.
- _isLeader() is true on at most one node at a time. onStateChanged never reports a candidate.
- A call uses the code version that is enabled when it is applied. setCodeVersion() is refused while a connected node
  lacks the version, and a node that lacks a called method leaves the group.
- A node that has the password and lists a member joins without addNodeToCluster().
- A node whose own address does not resolve logs a warning, and meets only partners on its host.
- A node never deletes a file with data: if its partners have formed another cluster, it logs an error and stays out.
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
