# SPDX-License-Identifier: MIT
"""A node's connection to its transports, with the thread that serves it."""
from __future__ import annotations

import atexit
import logging
import os
import socket
import threading
import weakref
from typing import TYPE_CHECKING, Any, AsyncIterator, Iterator, Mapping, Sequence

from . import events
from ._binding import ffi, lib
from ._failure import uncaught_exception
from ._idle_role import current_worker
from ._log_relay import LogRelay
from ._names import claim_name
from ._native import Error, FilePath, Handle, Text, check, configure, encode, nanoseconds, text
from ._waiting import in_thread, refuse_in_callback, wait_readable
from .events import Event

if TYPE_CHECKING:
    from .actor import Actor

NOT_STARTED = "the actor was never started; use `with actor:` or call start()"

_LAN_GAP, _LAN_GAP_TCP, _LAN_GAP_SERF = 0.12, 0.3, 0.8  # as in actord
_LOG_LEVELS = {3: logging.ERROR, 4: logging.WARNING, 5: logging.INFO}
_links: weakref.WeakSet[Link] = weakref.WeakSet()
_open_links: set[Link] = set()  # the C library points into these objects
_inherits_mqtt = False


@ffi.def_extern()
def link_logged(logger: Any, level: int, line: Any) -> None:
    ffi.from_handle(logger).log(_LOG_LEVELS.get(level, logging.DEBUG), "%s", text(line))


def _read_event(event: Any) -> Event:
    buffer = ffi.new("char[]", lib.ACTOR_EVENT_JSON_MAX)
    check(lib.actor_event_json(event, buffer, lib.ACTOR_EVENT_JSON_MAX))
    return events.read(ffi.string(buffer), event.skipped)


class Link:
    """A connection that several groups can share; `for event in link` yields the events of all of them.

    url: "local:", "mqtt://HOST", "mqtts://HOST", "serf://HOST" or "udp://ADDRESS". A list of up to four
        URLs uses them all at once, and needs `keys`; the login and TLS settings then apply to the first.
    name: the node's name. The default is the host name; further processes on the host get HOST-2, HOST-3, ...
    log: a logger for the library's messages. By default, warnings and errors go to the logger "libasyncactor".
    profile: "lan", "metered", "minimal", "station" or "quiet", as `actord --profile` for this link and its actors.
    report_every: the time between a station's reports.
    alive_within: a station is unhealthy while Actor.alive() has not been called for this time.
    The other settings are those of actor_link_config_set_...() in actor.h.

    Nothing is opened before start(), `with` or the first use, so the object may be created before a fork.
    """

    def __init__(self, url: Text | Sequence[Text] = "local:", *, name: Text | None = None, prefix: Text | None = None,
                 user: Text | None = None, password: Text | None = None, password_file: FilePath | None = None,
                 ca: FilePath | None = None, cert: FilePath | None = None, key: FilePath | None = None,
                 keys: FilePath | None = None, client_id: Text | None = None, address: Text | None = None,
                 keepalive: float | None = None, tags: Mapping[str, str] | None = None,
                 log: logging.Logger | None = None, profile: str | None = None,
                 report_every: float | None = None, alive_within: float | None = None) -> None:
        self._urls = [encode(one) for one in ([url] if isinstance(url, (str, bytes)) else url)]
        if not self._urls:
            raise ValueError("the list of URLs is empty")
        if profile not in (None, "lan", "metered", "minimal", "station", "quiet"):
            raise ValueError(f"there is no profile {profile!r}; use 'lan', 'metered', 'minimal', 'station' or 'quiet'")
        self._profile = profile
        if profile == "metered" and keepalive is None:
            keepalive = 30
        self._config = config = ffi.gc(lib.actor_link_config_new(), lib.actor_link_config_free)
        configure("actor_link_config", config, {
            "url": self._urls[0], "name": name, "prefix": prefix, "password_file": password_file, "ca": ca,
            "cert": cert, "key": key, "keys": keys, "client_id": client_id, "address": address,
            "keepalive": keepalive, "quiet": profile == "quiet", "report_every": report_every,
            "alive_within": alive_within})
        lib.actor_link_config_set_minimal(config, profile == "minimal")
        lib.actor_link_config_set_station(config, profile == "station")
        for added in self._urls[1:]:
            lib.actor_link_config_add_url(config, added)
        if user is not None or password is not None:
            lib.actor_link_config_set_login(config, encode(user or ""), encode(password or ""))
        for tag, value in (tags or {}).items():
            lib.actor_link_config_set_tag(config, encode(tag), encode(value))
        self._logger = ffi.new_handle(log)
        self._has_logger = log is not None
        self._log = logging.getLogger("libasyncactor") if log is None else log
        self._log_relay: LogRelay | None = None
        if log is not None:
            lib.actor_link_config_set_log(config, lib.ACTOR_LOG_NOTICE, lib.link_logged, self._logger)
        check(lib.actor_link_config_check(config), lib.actor_link_config_why(config))
        self._name_scope = encode(prefix or "actor") if name is None else None
        self._name_claim: socket.socket | None = None
        self._handle = Handle(NOT_STARTED)
        self._actors: list[Actor] = []
        self._is_started = False
        self._is_unused = True  # neither opened nor closed yet
        self._opening = threading.RLock()
        _links.add(self)

    @property
    def name(self) -> str:
        self._open_if_unused()
        with self._handle as link:
            return text(lib.actor_link_name(link))

    @property
    def is_up(self) -> bool:
        if not self._handle:
            return False
        with self._handle as link:
            return bool(lib.actor_link_is_up(link))

    @property
    def _uses_mqtt(self) -> bool:
        return (any(url.lower().startswith((b"mqtt:", b"mqtts:", b"ws:", b"wss:")) for url in self._urls)
                or any(actor._has_witness for actor in self._actors))

    @property
    def _uses_serf(self) -> bool:
        return self._urls[0].lower().startswith(b"serf:")

    def _apply_profile(self, config: Any, has_witness: bool) -> None:
        """Sets the profile's defaults in a group's configuration. The other profiles keep those of the library."""
        if self._profile == "lan":
            has_tcp = has_witness or not all(url.startswith((b"udp:", b"local:")) for url in self._urls)
            gap = _LAN_GAP_TCP if has_tcp else _LAN_GAP
            configure("actor_config", config, {"cycle": 5, "gap": _LAN_GAP_SERF if self._uses_serf else gap})
            lib.actor_config_set_lease(config, lib.ACTOR_LEASE_SHORTEST)
        elif self._profile == "metered":
            lib.actor_config_set_lease(config, lib.ACTOR_LEASE_LONGEST)
            if self._uses_mqtt:
                lib.actor_config_set_ask_after(config, 2**63 - 1)  # never

    def _fit_profile_gap(self, config: Any) -> None:
        """Shortens the profile's gap on Serf if the program's own cycle, lease or settle is too short for it."""
        if self._profile == "lan" and self._uses_serf and lib.actor_config_check(config) < 0:
            configure("actor_config", config, {"gap": _LAN_GAP_TCP})

    def _refuse_inherited_mqtt(self) -> None:
        if _inherits_mqtt and self._uses_mqtt:
            raise Error(lib.ACTOR_ESTATE, "MQTT cannot be used after fork() if the parent has an open MQTT link; "
                        "start actors after the fork")

    def _open(self) -> None:
        """Opens the link and joins its groups, without starting the thread."""
        if self._handle:
            return
        self._refuse_inherited_mqtt()
        self._is_unused = False
        try:
            if self._name_scope is not None:
                groups = sorted(encode(actor.group) for actor in self._actors)
                name, self._name_claim = claim_name(b"/".join([self._name_scope, *groups]))
                lib.actor_link_config_set_name(self._config, encode(name))
            if not self._has_logger:
                self._log_relay = LogRelay(self._config)
            made = ffi.new("struct actor_link **")
            check(lib.actor_link_new(made, self._config), lib.actor_link_config_why(self._config))
            self._handle.set(made[0])
            _open_links.add(self)
            for actor in self._actors:
                actor._join()
        except BaseException:
            if not self._handle:
                self._close_log()
            self.close()
            raise

    def _open_if_unused(self) -> None:
        """A link that was closed, or inherited through fork(), opens only by start()."""
        with self._opening:
            if self._is_unused:
                self._open()

    def _start_thread(self) -> None:
        """Raises Error unless the link is open."""
        with self._opening, self._handle as link:
            if not self._is_started:
                check(lib.actor_link_start(link))
                self._is_started = True

    def start(self) -> None:
        """Connects and joins the groups. In a forked child, the link becomes a new node."""
        with self._opening:
            self._open()
            self._start_thread()

    def close(self) -> None:
        """Gives up all roles, leaves all groups and disconnects. Takes at most 2 s."""
        if self._handle:
            refuse_in_callback()
        for actor in self._actors:
            actor._close_strict()
        link = self._handle.take("the link is closed")
        if link is not None:
            actors = [actor._handle.take("the actor is closed") for actor in self._actors]
            if self._is_started:
                for pointer in actors:  # their workers end now, so there is no hand-over to wait for
                    lib.actor_set_shards(pointer or ffi.NULL, ffi.NULL)
                lib.actor_link_shutdown(link)
                lib.actor_link_run(link)
            for pointer in actors:
                lib.actor_free(pointer or ffi.NULL)
            lib.actor_link_free(link)
            self._close_log()
        self._release()

    def _close_log(self) -> None:
        """Only the caller that has freed or abandoned the link may call this: the link writes to the socket."""
        relay, self._log_relay = self._log_relay, None
        if relay is not None:
            relay.close()

    def _release(self) -> None:
        self._is_started = self._is_unused = False
        _open_links.discard(self)
        if self._name_claim is not None:
            self._name_claim.close()

    def __enter__(self) -> Link:
        self.start()
        return self

    def _note_end(self, error: BaseException | None) -> None:
        for actor in self._actors:
            actor._note_end(error)

    def __exit__(self, _kind: object = None, error: BaseException | None = None, *_: object) -> None:
        self._note_end(error)
        self.close()

    async def __aenter__(self) -> Link:
        return self.__enter__()

    async def __aexit__(self, _kind: object = None, error: BaseException | None = None, *_: object) -> None:
        self._note_end(error)
        await in_thread(self.close)

    def _next_event(self, timeout: float) -> Event | None:
        """Another thread, or a signal handler, may close the link meanwhile."""
        event = ffi.new("struct actor_event **")
        try:
            with self._handle as link:
                is_taken = check(lib.actor_link_next(link, event, nanoseconds(timeout))) == 1
                return _read_event(event[0]) if is_taken and self._handle else None
        except Error:
            if not self._handle:
                return None
            for actor in self._actors:
                actor._check_name()
            raise

    def _begin_reading(self) -> None:
        """In a program without leadership() blocks, the reader of the events does the leader's work."""
        self._open_if_unused()
        self._start_thread()
        for actor in self._actors:
            if not actor._idle_role.has_blocks:
                actor._idle_role.watch(current_worker())

    def __iter__(self) -> Iterator[Event]:
        """Starts the link if necessary, and yields events until it is closed."""
        self._begin_reading()
        while self._handle:
            if event := self._next_event(0.2):  # the timeout lets signal handlers run
                yield event

    async def __aiter__(self) -> AsyncIterator[Event]:
        self._begin_reading()
        with self._handle as link:
            fd = os.dup(check(lib.actor_link_events_fd(link)))  # close() must not take it from a waiting task
        try:
            while self._handle:
                event = self._next_event(0)
                if event is not None:
                    yield event
                else:
                    await wait_readable(fd)
        finally:
            os.close(fd)


def _abandon_links() -> None:
    """Runs in a forked child, which must neither act in the parent's roles nor speak in its name."""
    global _inherits_mqtt
    for link in list(_links):
        link._opening = threading.RLock()  # its owner may be a thread of the parent
        if link._handle:
            _inherits_mqtt |= link._uses_mqtt
            for actor in link._actors:
                actor._abandon()
            link._handle.abandon()
            link._close_log()
            link._release()


@atexit.register
def _close_links() -> None:
    """Ends the links' threads, which must not call into a finalized interpreter."""
    for link in list(_open_links):
        link._note_end(uncaught_exception())
        link.close()


os.register_at_fork(after_in_child=_abandon_links)
