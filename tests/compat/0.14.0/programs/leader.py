# SPDX-License-Identifier: MIT
"""Two nodes in one process: a leadership block, a hand-over, and the errors that a program may catch."""
import asyncio
import sys
import time

from libasyncactor import Actor, Error, Role, SteadyPingEvent


def node(name: str) -> Actor:
    return Actor(sys.argv[1], group="reports", name=name, cycle=3, gap=0.75)


async def lead_until_disabled(actor: Actor, former_epoch: int) -> None:
    async with actor.leadership() as lead:
        print("b leads with a higher epoch:", lead.epoch > former_epoch)
        actor.disable()
        await asyncio.sleep(60)
        print("the block was not cancelled")
    print("b after disable():", actor.epoch, actor.may_act(Role.STEADY))


try:
    Actor(sys.argv[1], cycle=3, gap=0.75, lease=0.1)
except Error as error:
    print("short lease:", error.code)

a, b = node("a"), node("b")
print("up before the start:", a.link.is_up)
with a:
    with a.leadership() as first:
        print("a leads:", first.may_act(1), first.sleep(0.1), a.epoch == first.epoch, a.steady_leader, a.params.gap)
        b.start()
        print("b follows", next(event.leader for event in b if isinstance(event, SteadyPingEvent)))
        try:
            with b.leadership(timeout=0.1):
                print("two leaders")
        except TimeoutError:
            print("b has timed out")
        while "b" not in a.members:
            time.sleep(0.01)
        a.hand_over_steady("b")
        print("a sleeps on:", first.sleep(60))
        time.sleep(1)
        print("b leads during the block of a:", b.may_act(Role.STEADY))
    asyncio.run(lead_until_disabled(b, first.epoch))
    b.close()
print("a after the block:", int(a.role), a.epoch, a.link.is_up)
a.leadership().__enter__()
