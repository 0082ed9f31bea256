# SPDX-License-Identifier: MIT
"""The role outlasts a block, and an exception that the program handles. A worker's exception ends run_shards()."""
import sys
import threading
import time

from libasyncactor import Actor, Role, Shard, shard_of


def lead_once(actor: Actor) -> None:
    with actor.leadership(20):
        pass


def work(shard: Shard) -> None:
    print("shard", shard.name, shard.number, shard.count, shard.has("key"), shard.may_act())
    raise KeyError(shard.name)


def main() -> None:
    with Actor(sys.argv[1], group="g", name="a", cycle=4, gap=1) as actor:
        try:
            with actor.leadership(20) as lead:
                raise OSError
        except OSError:
            with actor.leadership(20) as again:
                print("the same term after a handled exception:", again.epoch == lead.epoch)
        thread = threading.Thread(target=lead_once, args=(actor,))
        thread.start()
        thread.join()
        time.sleep(2)
        print("the same term after a thread has returned:", actor.may_act(Role.STEADY), actor.epoch == lead.epoch)
        print(actor.redundancy, shard_of("door", 64))
        try:
            actor.run_shards(["door"], work)
        except KeyError as error:
            print("run_shards() raises", repr(error))


main()
