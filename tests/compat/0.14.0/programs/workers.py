# SPDX-License-Identifier: MIT
"""A pre-forking server creates its actor once. Each worker starts it, and gets a name of its own."""
import os
import socket
import sys

from libasyncactor import Actor, Role

HOST = socket.gethostname().split(".")[0]

actor = Actor(sys.argv[1], group=f"workers-{os.getpid()}", cycle=3, gap=0.75)
print("threads before the start:", len(os.listdir("/proc/self/task")), flush=True)
with actor, actor.leadership():
    print("parent:", actor.link.name.replace(HOST, "HOST"), actor.may_act(Role.STEADY), flush=True)
    if os.fork() == 0:
        print("inherited:", actor.may_act(Role.STEADY), actor.epoch)
        with actor:
            print("child:", actor.link.name.replace(HOST[:56], "HOST"), actor.may_act(Role.STEADY), flush=True)
        os._exit(3)
    print("status of the child:", os.waitstatus_to_exitcode(os.wait()[1]))
    print("parent:", actor.may_act(Role.STEADY))
