# SPDX-License-Identifier: MIT
"""A node's membership in one group."""
from __future__ import annotations

import contextlib
import dataclasses
import enum
import inspect
import json
import logging
import os
import threading
from typing import TYPE_CHECKING, Any, AsyncIterator, Callable, Coroutine, Iterator, Mapping, Sequence, overload

from ._binding import ffi, lib
from ._failure import is_failure
from ._idle_role import IdleRole
from ._native import Error, FilePath, Handle, Text, check, configure, encode, nanoseconds, text
from ._waiting import in_thread
from .events import Event, Value
from .leadership import Leadership
from .link import NOT_STARTED, Link
from .shards import Layout, Shard, run_in_tasks, run_in_threads

if TYPE_CHECKING:
    from .strict import Strict


class Role(enum.IntFlag):
    """The roles that a node can hold."""

    NONE = 0
    TURN = lib.ACTOR_ROLE_TURN
    STEADY = lib.ACTOR_ROLE_STEADY
    INDEX = lib.ACTOR_ROLE_INDEX


@dataclasses.dataclass(frozen=True)
class Params:
    """The parameters that a group uses."""

    version: int
    cycle: float
    gap: float
    nodes: int
    splits: int
    n_hosts: int
    force_in: bool


@ffi.def_extern()
def take_member(names: Any, name: Any, index: int) -> None:
    ffi.from_handle(names).append((index, text(name)))


@ffi.def_extern()
def actor_told(receiver: Any, _actor: Any, sender: Any, payload: Any, length: int) -> None:
    ffi.from_handle(receiver)(text(sender), bytes(ffi.buffer(payload, length)))


class Actor:
    """A node's membership in a group: `with Actor(url, group) as actor`, or `async with`.

    link: a URL or a list of URLs for a connection of its own, or a Link that several groups share.
    name to alive_within: the settings of that connection; see Link.
    value to enabled: the settings of actor_config_set_...() in actor.h. A value of None means "not ready".
    voters, witness: the node names and the broker whose majority the steady leader needs; see voting.h.
    confirmed: with False, each LeaveEvent comes at once, even if an outage has caused it; see presence.h.
    leave_after: delays each LeaveEvent, so that a short absence is no event. It implies `confirmed`.
    ask_after: the silence after which a member is asked, and dropped if it does not respond; see presence.h.

    Nothing is opened before start(), `with` or the first use. The node takes part in the group from start(), `with`
    or the first wait for an event. Any thread may use a started actor.

    If another process has the node's name, the actor closes its own link. leadership() and run_shards() then raise
    Error, and so does the iteration after the NameTakenEvent. Close a shared link yourself at that event.
    """

    def __init__(self, link: Text | Sequence[Text] | Link = "local:", group: Text = "default", *,
                 name: Text | None = None, prefix: Text | None = None, user: Text | None = None,
                 password: Text | None = None, password_file: FilePath | None = None, ca: FilePath | None = None,
                 cert: FilePath | None = None, key: FilePath | None = None, keys: FilePath | None = None,
                 client_id: Text | None = None, address: Text | None = None, keepalive: float | None = None,
                 tags: Mapping[str, str] | None = None, log: logging.Logger | None = None, profile: str | None = None,
                 report_every: float | None = None, alive_within: float | None = None,
                 value: Value = 0, lease: float | None = None, version: int | None = None,
                 cycle: float | None = None, gap: float | None = None, nodes: int | None = None,
                 splits: int | None = None, n_hosts: int | None = None, settle: float | None = None,
                 drain: float | None = None, prefer: int | None = None, never: bool | None = None,
                 preempt: bool | None = None, locked: bool | None = None, enabled: bool | None = None,
                 voters: Sequence[Text] = (), witness: Text | None = None,
                 confirmed: bool | None = None, leave_after: float | None = None,
                 ask_after: float | None = None) -> None:
        self.group = os.fsdecode(group)
        connection: dict[str, Any] = {
            "prefix": prefix, "user": user, "password": password, "password_file": password_file, "ca": ca,
            "cert": cert, "key": key, "keys": keys, "client_id": client_id, "address": address,
            "keepalive": keepalive, "tags": tags, "log": log, "profile": profile,
            "report_every": report_every, "alive_within": alive_within}
        given = [setting for setting, choice in connection.items() if choice is not None]
        if isinstance(link, Link) and given:
            raise TypeError(f"{given[0]} is a setting of the shared link; pass it to Link()")
        self._owns_link = not isinstance(link, Link)
        self.link = link if isinstance(link, Link) else Link(link, name=name, **connection)
        self._config = config = ffi.gc(lib.actor_config_new(), lib.actor_config_free)
        self._has_witness = witness is not None
        self.link._apply_profile(config, self._has_witness)
        configure("actor_config", config, {
            "group": group, "value": json.dumps(value), "lease": lease, "version": version, "cycle": cycle,
            "gap": gap, "nodes": nodes, "splits": splits, "n_hosts": n_hosts, "settle": settle, "drain": drain,
            "prefer": prefer, "never": never, "preempt": preempt, "locked": locked, "enabled": enabled,
            "witness": witness, "confirmed": confirmed, "leave_after": leave_after, "ask_after": ask_after})
        if isinstance(voters, (str, bytes)):
            raise TypeError("voters must be a list of node names")
        for voter in voters:
            lib.actor_config_add_voter(config, encode(voter))
        if gap is None:
            self.link._fit_profile_gap(config)
        check(lib.actor_config_check(config), lib.actor_config_why(config))
        self._handle = Handle(NOT_STARTED)
        self._steady_epoch = ffi.new("uint64_t[]", lib.NOTES_MAX)  # see note_epoch_and_keep(); 0 without the role
        self._shard_epochs = self._steady_epoch + 1
        self._strict: Strict | None = None
        self._idle_role = IdleRole(self)
        if self.link._handle:
            self._join()
        self.link._actors.append(self)

    # --- Starting and closing ---

    def _join(self) -> None:
        made = ffi.new("struct actor **")
        self._steady_epoch[0:lib.NOTES_MAX] = [0] * lib.NOTES_MAX
        self._steady_epoch[lib.OWNS_LINK] = self._owns_link
        self._runs_shards = threading.Lock()
        self._leaderships: set[Leadership] = set()  # the blocks for which the lease is retained
        self._retaining = threading.Lock()
        with self.link._handle as link:
            check(lib.actor_new(made, link, self._config, ffi.addressof(lib, "note_epoch_and_keep"),
                                self._steady_epoch), lib.actor_config_why(self._config))
        self._handle.set(made[0])

    def _opened(self) -> Handle:
        """Returns the handle, after opening a link that was not used yet."""
        if not self._handle:
            self.link._open_if_unused()
        return self._handle

    def _check_name(self) -> None:
        """Raises Error if this actor has left the group because another process has its name."""
        if lib.read_epoch(self._steady_epoch + lib.IS_NAME_TAKEN):
            raise Error(lib.ACTOR_ESTATE, f"another process in the group {self.group} already uses the node name "
                        f"{self.link.name}; give each process a unique name with name=")

    def _abandon(self) -> None:
        self._handle.abandon()
        self._idle_role = IdleRole(self)  # the workers and the watcher are threads of the parent
        if self._strict is not None:
            self._strict._handle.abandon()

    def _close_strict(self) -> None:
        if self._strict is not None:
            self._strict.close()

    def start(self) -> Actor:
        """Joins the group. In a forked child, the actor joins as a new node."""
        self.link.start()
        return self

    def close(self) -> None:
        """Leaves the group in order, even after an exception, and closes the link unless it is shared."""
        if self._owns_link:
            self.link.close()
        elif self in self.link._actors:
            self._close_strict()
            lib.actor_free(self._handle.take("the actor is closed") or ffi.NULL)
            self.link._actors.remove(self)

    def __enter__(self) -> Actor:
        return self.start()

    def _note_end(self, error: BaseException | None) -> None:
        """Makes the leave `lost` if the program ends with a failure."""
        if is_failure(error):
            with contextlib.suppress(Error), self._handle as actor:  # it may be closed, or the parent's
                lib.actor_set_failed(actor)

    def __exit__(self, _kind: object = None, error: BaseException | None = None, *_: object) -> None:
        self._note_end(error)
        self.close()

    async def __aenter__(self) -> Actor:
        return self.start()

    async def __aexit__(self, _kind: object = None, error: BaseException | None = None, *_: object) -> None:
        self._note_end(error)
        await in_thread(self.close)

    # --- Events and messages ---

    def _own_link(self) -> Link:
        if not self._owns_link:
            raise TypeError("several groups share this link: take the events from the link")
        return self.link

    def __iter__(self) -> Iterator[Event]:
        return iter(self._own_link())

    def __aiter__(self) -> AsyncIterator[Event]:
        return self._own_link().__aiter__()

    def _receive(self, receiver: Callable[[str, bytes], None]) -> None:
        """Before the start, sets the function that the link's thread calls with each message's sender and payload."""
        self._receiver = ffi.new_handle(receiver)
        lib.actor_config_set_told(self._config, lib.actor_told, self._receiver)

    def _tell(self, payload: bytes) -> bool:
        """Broadcasts a message, without any guarantee of delivery."""
        with self._handle as actor:
            return bool(lib.actor_tell(actor, payload, len(payload)) == 0)

    # --- Current state ---

    def leadership(self, timeout: float | None = None) -> Leadership:
        """`with actor.leadership() as lead:` waits until this node is the steady leader; see Leadership."""
        return Leadership(self, timeout)

    @overload
    def run_shards(self, shards: Layout,  # type: ignore[overload-overlap]
                   work: Callable[[Shard], Coroutine[Any, Any, object]]) -> Coroutine[Any, Any, None]: ...

    @overload
    def run_shards(self, shards: Layout, work: Callable[[Shard], object]) -> None: ...

    def run_shards(self, shards: Layout, work: Callable[[Shard], Any]) -> Any:
        """Runs work(shard) once each time this node gets a shard. `shards` is a count, or a list of names.

        A plain function runs in a thread, and must return when shard.sleep() or shard.may_act() is false. For an
        `async def`, await the result on asyncio: each shard is a task, which is cancelled when the shard ends.
        A worker that returns because may_act() was false runs again if the shard stays on this node.
        The call lasts until the actor is closed. An exception, also of a worker, first hands the shards over.
        """
        return (run_in_tasks if inspect.iscoroutinefunction(work) else run_in_threads)(self, shards, work, False)

    @overload
    def serve_shards(self, shards: Layout,  # type: ignore[overload-overlap]
                     work: Callable[[Shard], Coroutine[Any, Any, object]]) -> Coroutine[Any, Any, None]: ...

    @overload
    def serve_shards(self, shards: Layout, work: Callable[[Shard], object]) -> None: ...

    def serve_shards(self, shards: Layout, work: Callable[[Shard], Any]) -> Any:
        """Like run_shards(), but keeps a worker running for each shard, and one that fails stops no other.

        A worker that raises an Exception or returns early is logged, and restarted after 0.5 to 32 s.
        """
        return (run_in_tasks if inspect.iscoroutinefunction(work) else run_in_threads)(self, shards, work, True)

    def _ask_roles(self, function: Any, *arguments: int) -> int:
        """An actor that is not started, is closed, or was inherited through fork() has no roles."""
        try:
            with self._handle as actor:
                return int(function(actor, *arguments))
        except Error:
            return 0

    def may_act(self, roles: Role | None = None, seconds: float = 0) -> bool:
        """Returns whether this node holds the roles for at least that long. Call it before each protected action.

        With Role.STEADY it also asks for that role, as leadership() does, so that idle agents give way.
        Raises TypeError without a role.
        """
        if roles is None:
            raise TypeError("may_act() needs a role: write may_act(Role.STEADY) for the leader's work, or "
                            "may_act(Role.TURN) for the turn, which passes from member to member")
        self._idle_role.note_use()
        return bool(self._ask_roles(lib.actor_may_act, roles, nanoseconds(seconds)))

    @property
    def role(self) -> Role:
        return Role(self._ask_roles(lib.actor_role))

    @property
    def epoch(self) -> int | None:
        """The fencing token while this node is the steady leader, else None."""
        self._idle_role.note_use()
        return (lib.read_epoch(self._steady_epoch) or None) if self.role & Role.STEADY else None

    def _name(self, getter: Any) -> str | None:
        name = ffi.new("char[65]")
        with self._opened() as actor:
            return text(name) if check(getter(actor, name, len(name))) > 0 else None

    @property
    def leader(self) -> str | None:
        return self._name(lib.actor_leader)

    @property
    def steady_leader(self) -> str | None:
        return self._name(lib.actor_steady_leader)

    @property
    def index(self) -> tuple[int, int] | None:
        """This node's index and the number of members."""
        total = ffi.new("uint32_t *")
        with self._opened() as actor:
            index = lib.actor_index(actor, total)
        return (index, total[0]) if index > 0 else None

    @property
    def members(self) -> list[str]:
        """The names of all members, including this node, in index order."""
        members: list[tuple[int, str]] = []
        with self._opened() as actor:
            lib.actor_members(actor, lib.take_member, ffi.new_handle(members))
        return [name for _, name in sorted(members)]

    @property
    def params(self) -> Params:
        params = ffi.new("struct actor_params *")
        self._call(lib.actor_params, params)
        return Params(params.version, params.cycle_ns / 1e9, params.gap_ns / 1e9, params.nodes,
                      params.splits, params.n_hosts, bool(params.force_in))

    @property
    def value(self) -> Value:
        buffer = ffi.new("char[4096]")
        self._call(lib.actor_value, buffer, len(buffer))
        return json.loads(ffi.string(buffer))

    @value.setter
    def value(self, value: Value) -> None:
        self._call(lib.actor_set_value, json.dumps(value).encode())

    @property
    def redundancy(self) -> str:
        """With voters, "full", "reduced" or "unsafe"; otherwise "off"."""
        with self._opened() as actor:
            return text(lib.actor_redundancy_name(lib.actor_redundancy(actor, ffi.NULL, ffi.NULL)))

    # --- Requests ---

    def _call(self, function: Any, *arguments: Any) -> None:
        with self._opened() as actor:
            check(function(actor, *arguments))

    def enable(self) -> None:
        self._call(lib.actor_enable)

    def disable(self) -> None:
        self._call(lib.actor_disable)

    def hand_over(self, node: Text) -> None:
        """Hands the turn to `node`."""
        self._call(lib.actor_hand_over, encode(node))

    def hand_over_steady(self, node: Text | None = None) -> None:
        """Hands the steady role to `node`, or to the next candidate."""
        self._call(lib.actor_hand_over_steady, ffi.NULL if node is None else encode(node))

    def override_quorum(self) -> None:
        """Lets this voter lead without a majority. The caller guarantees that no other voter can lead."""
        self._call(lib.actor_override_quorum)

    def drained(self) -> None:
        self._call(lib.actor_drained)

    def alive(self) -> None:
        """Notes that a station's program makes progress; see `alive_within`."""
        self._call(lib.actor_alive)

    def away(self, seconds: float) -> None:
        self._call(lib.actor_away, nanoseconds(seconds))
