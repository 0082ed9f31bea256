# SPDX-License-Identifier: MIT
"""How a Python program's turn and its membership end."""
import json

from cases import case
from clock import check
from programs import PYTHON, Program, program
from world import World

PRELUDE = """
import asyncio, sys, time
from libasyncactor import Actor, Link
url, name = sys.argv[1:]
def work(): sys.stdin.readline()
"""
BLOCK = "with Actor(url, 'g', name=name):\n    work()\n    "
BARE = "actor = Actor(url, 'g', name=name).start()\nwork()\n"
IN_TASK = """
async def main():
    async with Actor(url, 'g', name=name):
        work()
        {}
asyncio.run(main())"""
REPORTED = "try: {}[0]\nexcept KeyError: sys.last_type, sys.last_value, sys.last_traceback = sys.exc_info()\n"

ENDS = {
    "block": ("lost", BLOCK + "{}[0]"),
    "task": ("lost", IN_TASK.format("{}[0]")),
    "link": ("lost", "with Link(url, name=name) as link:\n    Actor(link, 'g'), work(), {}[0]"),
    "bare": ("lost", BARE + "{}[0]"),
    "interrupt": ("left", BLOCK + "raise KeyboardInterrupt"),
    "exit": ("left", BLOCK + "sys.exit(1)"),
    "cancel": ("left", IN_TASK.format("raise asyncio.CancelledError")),
    "bare-interrupt": ("left", BARE + "raise KeyboardInterrupt"),
    "close": ("left", BARE + "try: {}[0]\nfinally: actor.close()"),
    "other-group": ("left", "with Link(url, name=name) as link, Actor(link, 'g'):\n"
                            "    try:\n        with Actor(link, 'h'): work(), {}[0]\n    except KeyError: pass"),
    "prompt": ("left", BARE + REPORTED + "sys.ps1 = '>>> '"),
    "pytest": ("left", BARE + REPORTED + "sys.modules['pytest'] = sys"),
    "callback": ("left", BARE + f"exec({REPORTED!r})"),
}


@case(seconds=20)
def only_an_exception_leaves_as_lost(world: World) -> None:
    """An exception that ends the block or the program counts as a crash, and every other end as a stop."""
    world.start_broker()
    agent = world.node("agent")

    def reasons(kind: str) -> dict[str, str]:
        return {event["member"]: event["reason"] for event in world.events(kind, node=agent)}

    for name, (_, source) in ENDS.items():
        copy = Program(world, name, PYTHON, "-c", PRELUDE + source, world.url, name)
        copy.may_end = True
        world.wait(f"the join of {name}", 10, lambda name=name: name in reasons("join"))
        copy.command(go=True)
        world.wait(f"the leave of {name}", 5, lambda name=name: name in reasons("leave"))
        copy.wait(3)
    check(reasons("leave") == {name: reason for name, (reason, _) in ENDS.items()}, reasons("leave"))


@case(seconds=2)
def lost_turn_is_an_untag_event(world: World) -> None:
    """The library's `untag` is a DetagEvent only with the reason `detag`."""
    common = {"event": "untag", "group": "g", "node": "a", "time": "", "mono": 1, "slot": 3}
    lost, ended = (json.dumps(common | fields) for fields in ({"reason": "detag", "by": "b"}, {"reason": "end"}))
    one = program(world, "one", f"""
        from libasyncactor import UntagEvent, events
        lost, ended = events.read({lost!r}, 0), events.read({ended!r}, 0)""")
    one.expect("[type(lost).__name__, isinstance(lost, UntagEvent), lost.slot, lost.reason, lost.by]",
               ["DetagEvent", True, 3, "detag", "b"])
    one.expect("[type(ended).__name__, ended.reason]", ["UntagEvent", "end"])
