# SPDX-License-Identifier: MIT
"""The API of PySyncObj: state, membership and limits."""
import shutil
from typing import Sequence

from cases import case
from clock import check
from lan import Lan
from processes import ROOT, free_port
from programs import Puppet
from world import World

NOTES = """
import datetime, threading
from libasyncactor.pysyncobj import *
from libasyncactor.pysyncobj.batteries import *
from libasyncactor.pysyncobj.syncobj_admin import executeAdminCommand

class Notes(SyncObj):
    def __init__(self, me, others, consumers=(), url=None, **conf):
        self.me = me
        super().__init__(me, others, SyncObjConf(**conf), consumers, url=url)
        self.count, self.last = 0, None

    @replicated
    def note(self, value=None):
        self.count, self.last = self.count + 1, value
        return self.count

    @replicated
    def date(self, day):
        self.day = datetime.date.fromordinal(day)

    @replicated
    def jam(self, is_jammed):
        self.unpicklable = threading.Lock() if is_jammed else None

    @replicated
    def edition(self):
        return "old"

    @replicated(ver=1)
    def edition(self):
        return "new"
"""


def addresses(count: int) -> list[str]:
    return [f"127.0.0.1:{free_port()}" for _ in range(count)]


def start(world: World, me: str | None, partners: Sequence[str], settings: str = "",
          prefix: Sequence[str] = ()) -> Puppet:
    puppet = Puppet(world, me or "readonly", prefix)
    puppet.send(NOTES)
    puppet.send(f"counter, locks = ReplCounter(), ReplLockManager(5)\n"
                f"notes = Notes({me!r}, {list(partners)!r}, [counter, locks], {settings})")
    return puppet


def group(world: World, partners: Sequence[str], settings: str = "") -> list[Puppet]:
    nodes = [start(world, me, partners, settings) for me in partners]
    for node in nodes:
        node.until("notes.isReady()")
    return nodes


@case(seconds=5)
def state_survives(world: World) -> None:
    """A date and the calls after the last snapshot are there as soon as a restarted node is ready. The node
    may change its address, but a copy of its store is refused."""
    settings = "url=URL, journalFile=DIR / 'a.db'"
    node = start(world, "a", [], settings)
    node.do("notes.date(740000); [notes.note('x' * 10000) for _ in range(500)]; counter.inc(sync=True)")
    node.node.kill()
    node = start(world, "renamed", [], settings)
    node.expect("until(notes.isReady); [notes.count, notes.day.toordinal(), counter.get()]", [500, 740000, 1])
    node.do("notes.destroy()")
    for suffix in ("", ".node"):
        shutil.copy(world.dir / f"a.db{suffix}", world.dir / f"copy.db{suffix}")
    node.expect_error("Notes('copy', [], [ReplCounter(), ReplLockManager()], URL, journalFile=DIR / 'copy.db')",
                      "belongs to node renamed")
    node.expect_error("Notes('empty', [], [ReplCounter(), ReplLockManager()], URL, journalFile='')", "name is empty")


@case(seconds=4)
def failed_save_keeps_log(world: World) -> None:
    """A snapshot that cannot be pickled is abandoned, and the log restores all calls."""
    settings = "url=URL, journalFile=DIR / 'a.db'"
    node = start(world, "a", [], settings)
    node.do("notes.jam(True); [notes.note('x' * 10000) for _ in range(300)]; counter.inc(sync=True)")
    node.do("notes.forceLogCompaction()")
    world.await_word(node.node, "cannot pickle")
    node.do("notes.note(sync=True); notes.destroy()")
    start(world, "a", [], settings).expect("until(notes.isReady); [notes.count, counter.get()]", [301, 1])


@case(seconds=3)
def custom_serializer(world: World) -> None:
    """A serializer and a deserializer replace the pickling of the attributes."""
    settings = ("url=URL, journalFile=DIR / 'a.db', deserializer=lambda file: globals().update(read=open(file).read()),"
                "serializer=lambda file, _: pathlib.Path(file).write_text('custom')")
    node = start(world, "a", [], settings)
    node.do("notes.note(sync=True); notes.destroy()")
    start(world, "a", [], settings).expect("read", "custom")


@case(seconds=2)
def ready_after_first_call(world: World) -> None:
    """A node whose first call has returned is ready, also if its first checks for readiness time out."""
    node = Puppet(world, "a")
    node.send(NOTES)
    node.do("from libasyncactor.pysyncobj._supervisor import Supervisor; on_result = Supervisor._on_caught_up; "
            "lost = [1] * 5; Supervisor._on_caught_up = lambda *given: lost.pop() if lost else on_result(*given)")
    node.do("seen = []; counter = ReplCounter(); node = SyncObj('a', [], consumers=[counter], url=URL); "
            "counter.inc(callback=lambda *_: seen.append(node.isReady()))")
    node.expect("until(lambda: seen); seen", [True])


@case(seconds=2)
def lock_manager_timeout(world: World) -> None:
    """`timeout=` sets the time after which a silent holder loses its locks."""
    node = Puppet(world, "a")
    node.send(NOTES)
    node.do("locks = ReplLockManager(timeout=75); node = SyncObj('a', [], consumers=[locks], url=URL)")
    node.expect("[locks.tryAcquire('l', sync=True), locks._locks['l']._ttl]", [True, 75])


@case(seconds=2)
def store_of_0_2_0(world: World) -> None:
    """A store of release 0.2.0 opens: a snapshot with a date and a local attribute, and a log after it."""
    shutil.copy(ROOT / "tests/compat/0.2.0/stored/python.db", world.dir / "a.db")
    for count in (3, 4):
        node = start(world, "a", [], "url=URL, journalFile=DIR / 'a.db'")
        node.expect("until(notes.isReady); [notes.me, notes.count, notes.day.toordinal(), counter.get()]",
                    ["a", count, 740000, 7])
        node.do("notes.note(sync=True); notes.forceLogCompaction(); notes.destroy()")


@case(seconds=6)
def local_attributes(world: World) -> None:
    """An attribute from before __init__() stays when a restarted node loads another node's snapshot."""
    a, _, c = nodes = [start(world, me, "abc", "url=URL") for me in "abc"]
    for number, node in enumerate(nodes, 1):
        node.expect("notes.note(sync=True)", number)
    c.node.kill()
    a.do("[notes.note('x' * 10000) for _ in range(400)]; notes.date(740000, sync=True)")
    start(world, "c", "abc", "url=URL").expect("[notes.note(sync=True), notes.me, notes.day.year]", [404, "c", 2027])


@case(seconds=5)
def queued_calls(world: World) -> None:
    """Calls wait for the first leader, in order. A call beyond the queue's size, or past its timeout, is reported."""
    a = start(world, "a", "ab", "url=URL, commandsQueueSize=20000")
    a.expect_error("notes.note(sync=True, timeout=0.1)", "SyncObjException: no-leader")
    a.do("results = []; notes.note(timeout=0.1, callback=lambda *result: results.append(result))")
    check(a.until("results") == [[None, 2]], "a call has not timed out with MISSING_LEADER")
    a.do("[notes.note(number) for number in range(20000)] and None")
    a.expect_error("notes.note()", "SyncObjException: busy")
    a.expect("notes.note(callback=lambda *result: results.append(result)); results[1]", [None, 1])
    b = start(world, "b", "ab", "url=URL")
    b.until("notes.last == 19999")
    b.expect("notes.count", 20000)


@case(seconds=5)
def large_and_foreign_values(world: World) -> None:
    """Values up to the limit are replicated. Only a group with a secret shares objects of any class."""
    a, b = [start(world, me, "ab", "url=URL, password='p'") for me in "ab"]
    a.expect("notes.note(bytes(range(256)) * 20000, sync=True)", 1)
    b.until("notes.last == bytes(range(256)) * 20000")
    b.expect("len(counter.set('x' * 100000, sync=True))", 100000)
    a.expect_error("notes.note(bytes(CALL_BYTES_MAX))", "ValueError.*limit for one call.*32 MiB")
    a.expect("counter.set(1j, sync=True) == 1j", True)
    alone = start(world, "c", [], "url=URL")
    alone.expect_error("notes.note(threading.Thread)", "TypeError: threading.Thread is no plain value")
    alone.expect_error("notes.note(until)", "TypeError: __main__.until is no plain value")
    alone.do("class Point: x = 1")
    alone.expect("[counter.set(Point(), sync=True).x, counter.set(datetime.date.min, sync=True).year]", [1, 1])


@case(seconds=8)
def pair_restarts(world: World) -> None:
    """Each node of a pair without files rejoins after a restart, and no call is lost."""
    partners = addresses(2)
    nodes = group(world, partners)
    for number in (0, 1):
        nodes[number].expect("notes.note(sync=True)", 2 * number + 1)
        nodes[number].node.kill()
        nodes[1 - number].until("not notes.hasQuorum and notes._getLeader() is None")
        nodes[number] = start(world, partners[number], partners)
        nodes[number].expect("notes.note(sync=True)", 2 * number + 2)


@case(seconds=10)
def majority_suffices(world: World) -> None:
    """Two of three nodes start the group. The state survives on one node while the two others restart."""
    partners = addresses(3)
    nodes = [start(world, me, partners) for me in partners[1:]]
    nodes[0].expect("notes.note(sync=True)", 1)
    survivor = start(world, partners[0], partners)
    survivor.expect("notes.note(sync=True)", 2)
    for node in nodes:
        node.node.kill()
    nodes = [start(world, me, partners) for me in partners[1:]]
    for count, node in enumerate((*nodes, survivor), 3):
        node.expect("notes.note(sync=True)", count)


@case(seconds=1)
def open_port_needs_password(world: World) -> None:
    """A node that other hosts could reach is refused without a password, and with an empty one."""
    lan = Lan(1)
    world.stack.callback(lan.close)
    puppet, me = Puppet(world, "a", lan.hosts[0].prefix), f"{lan.hosts[0].address}:4321"
    puppet.send(NOTES)
    for arguments in (f"{me!r}, []", f"{me!r}, [], SyncObjConf(password='')", f"None, [{me!r}]",
                      "'127.0.0.1:4321', [], SyncObjConf(bindAddress='0.0.0.0:4321')",
                      "'127.0.0.1:4321', [], listen='0.0.0.0:4321'"):
        puppet.expect_error(f"SyncObj({arguments})", "ValueError: .*password")


@case(seconds=8)
def between_hosts(world: World) -> None:
    """Partners on three hosts need no broker, and replace a leader that is cut off. A read-only node follows."""
    lan = Lan(4)
    world.stack.callback(lan.close)
    partners = [f"{host.address}:4321" for host in lan.hosts[:3]]
    nodes = [start(world, me, partners, "password='p'", lan.hosts[number].prefix)
             for number, me in enumerate([*partners, None])]
    for count, node in enumerate(nodes, 1):
        node.expect("notes.note(sync=True)", count)
    nodes[0].until("len(notes.readonlyNodes) == 1 and len(notes.otherNodes) == 2")
    old = nodes[3].until("notes._getLeader()")
    lan.cut(partners.index(old) + 1)
    nodes[partners.index(old)].until("not notes._isLeader()")
    nodes[3].expect("notes.note(sync=True)", 5)
    nodes[3].until(f"notes._getLeader() in {set(partners) - {old}}")


@case(seconds=10)
def administration(world: World) -> None:
    """Callbacks, code versions, the transfer of leadership, and adding and removing a node, also by syncobj_admin."""
    *partners, third = addresses(3)
    settings = "dynamicMembershipChange=True, onStateChanged=lambda *change: globals().setdefault('changes', change)"
    nodes = group(world, partners, settings)
    leader = nodes[0].until("notes._getLeader()")
    a, b = nodes if leader == partners[0] else reversed(nodes)
    check(a.until("globals().get('changes')") == [0, 2], "onStateChanged has not reported the leader")
    a.expect("notes.edition(sync=True)", "old")
    a.expect_error("notes.setCodeVersion(2)", "WrongVer")
    a.expect(f"executeAdminCommand(['-conn', {leader!r}, '-set_version', '1'])", "SUCCESS SET_VERSION 1")
    b.expect("until(notes.getCodeVersion); notes.edition(sync=True)", "new")
    check("has_quorum: True" in b.do(f"executeAdminCommand(['-conn', {leader!r}, '-status'])"), "no status")
    a.do("notes.transferLeadership()")
    b.until("notes._isLeader()")
    a.do(f"notes.addNodeToCluster({third!r})")
    b.until(f"{third!r} in notes.otherNodes")
    c = start(world, third, partners, settings)
    c.expect("notes.edition(sync=True)", "new")
    b.expect(f"done = AsyncResult(); notes.removeNodeFromCluster({third!r}, done.onResult); done.event.wait(30); "
             "[done.error, len(notes.otherNodes), len(notes.getStatus()['members'])]", [0, 1, 2])
    c.node.kill()
    b.expect("notes.note(sync=True)", 1)


@case(seconds=4)
def lock_manager(world: World) -> None:
    """The lock manager answers by result and by callback, and a busy port is an error of waitBinded()."""
    partners = addresses(2)
    a, b = group(world, partners)
    a.expect("[locks.tryAcquire('l', sync=True), locks.tryAcquire('l'), locks.isAcquired('l')]", [True, True, True])
    b.expect("done = AsyncResult(); locks.tryAcquire('l', done.onResult); done.event.wait(30); "
             "[done.result, done.error]", [False, 0])
    a.do("locks.release('l', sync=True)")
    b.expect("locks.tryAcquire('l', sync=True, timeout=30)", True)
    b.expect_error(f"Notes({partners[0]!r}, [], maxBindRetries=1).waitBinded()", "BindError.*in use")


@case(seconds=5)
def outdated_code_stops(world: World) -> None:
    """A node that lacks a called method leaves the group instead of diverging."""
    a, b = [start(world, me, "abc", "url=URL") for me in "ab"]
    old = Puppet(world, "c")
    old.send(NOTES)
    old.do("node = SyncObj('c', 'ab', consumers=[ReplCounter(), ReplLockManager()], url=URL); until(node.isReady)")
    a.until("notes.isReady()")
    b.expect("notes.note(sync=True)", 1)
    old.until("not node.isReady()")
    world.await_word(old.node, "lacks a method")
    a.expect("notes.note(sync=True)", 2)
