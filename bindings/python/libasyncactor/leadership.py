# SPDX-License-Identifier: MIT
"""A block of code that runs while this node is the steady leader."""
from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING, Any, Iterator

from ._binding import lib
from ._native import Error
from ._waiting import cancel_when, wait_until, wait_until_async
from .link import NOT_STARTED

if TYPE_CHECKING:
    from .actor import Actor


class Leadership:
    """One term as the steady leader. Entering waits for the role, or raises TimeoutError.

        with actor.leadership() as lead:          async with actor.leadership() as lead:
            while lead.sleep(60):                     await serve(lead.epoch)
                send_report(lead.epoch)

    The end of the role cancels an `async with` block; a `with` block has to watch for it. After a hand-over,
    preemption or disable(), the successor waits until the block has ended. Leaving the block does not give up the role.
    A lost connection ends the term too, unless the lease outlasts the outage. A program that is to lead again therefore
    repeats the block in a loop.

    The node hands the role over while it has no worker, until the next leadership(). That is when the last thread or
    task to use a block has died, has ended after its term, or has not checked the role for 20 s after an exception.
    """

    epoch = 0
    """The fencing token of this term. Send it with every write."""

    def __init__(self, actor: Actor, timeout: float | None) -> None:
        self._actor = actor
        self._timeout = timeout
        self._scope = contextlib.AsyncExitStack()

    def may_act(self, seconds: float = 0) -> bool:
        """Returns whether this term lasts at least that long. Call it before each protected action."""
        return self._actor.may_act(lib.ACTOR_ROLE_STEADY, seconds) and self._actor.epoch == self.epoch

    def sleep(self, seconds: float | None = None) -> bool:
        """Sleeps that long and returns True, or returns False as soon as this term ends."""
        return not wait_until(lambda: not self.may_act(), seconds)

    def _try_begin(self) -> bool:
        with self._actor._handle as actor:  # raises unless the actor is open
            if not self._actor.link._is_started:
                raise Error(lib.ACTOR_ESTATE, NOT_STARTED)
            self._actor._check_name()
            if not self._actor.may_act(lib.ACTOR_ROLE_STEADY) or self._actor.epoch is None:
                return False
            with self._actor._retaining:
                self._actor._leaderships.add(self)
                lib.actor_retain_lease(actor, True)
        self.epoch = self._actor.epoch or 0  # the role may have ended before the lease was retained
        if self.epoch == 0:
            self._release()
        return self.epoch != 0

    def _entered(self, leads: bool) -> Leadership:
        if not leads:
            cause = "" if self._actor.link.is_up else ": the link is down; pass log= to see the cause"
            raise TimeoutError(f"this node did not become the steady leader within {self._timeout} s{cause}")
        return self

    @contextlib.contextmanager
    def _waiting(self) -> Iterator[None]:
        """A wait that times out is no failure: a program may poll for the role."""
        self._actor._idle_role.begin()
        try:
            yield
        except BaseException as error:
            self._actor._idle_role.end(not isinstance(error, TimeoutError), False)
            raise

    def _release(self) -> None:
        with contextlib.suppress(Error), self._actor._handle as actor, self._actor._retaining:
            self._actor._leaderships.discard(self)
            if not self._actor._leaderships:
                lib.actor_retain_lease(actor, False)
                lib.actor_release_lease(actor)

    def __enter__(self) -> Leadership:
        with self._waiting():
            return self._entered(wait_until(self._try_begin, self._timeout))

    def __exit__(self, *exception: object) -> None:
        has_raised = any(exception[:1])
        was_interrupted = has_raised or not self.may_act()
        self._release()
        self._actor._idle_role.end(was_interrupted, has_raised)

    async def __aenter__(self) -> Leadership:
        with self._waiting():
            self._entered(await wait_until_async(self._try_begin, self._timeout))
        self._scope.push(self.__exit__)  # sees no cancellation that the end of the term has caused
        await self._scope.enter_async_context(cancel_when(lambda: not self.may_act()))
        return self

    async def __aexit__(self, *exception: Any) -> bool:
        return bool(await self._scope.__aexit__(*exception))
