# SPDX-License-Identifier: MIT
"""Three processes with default names elect a leader on the local bus, and replace it twice when it is killed."""
import os
import signal
import subprocess
import sys
import tempfile

WORKER = """
import os, sys
from libasyncactor import Actor
with Actor("local:" + sys.argv[1], cycle=2, gap=0.3) as actor, actor.leadership() as lead:
    print(os.getpid(), lead.epoch, flush=True)
    lead.sleep()
"""

signal.signal(signal.SIGALRM, lambda *_: sys.exit("no leader within a minute"))
signal.alarm(60)
reader, writer = os.pipe()
with tempfile.TemporaryDirectory() as bus, open(reader) as lines:
    workers = [subprocess.Popen([sys.executable, "-c", WORKER, bus], stdout=writer) for _ in range(3)]
    os.close(writer)
    try:
        terms = []
        for _ in workers:
            terms.append(tuple(map(int, lines.readline().split())))
            os.kill(terms[-1][0], signal.SIGKILL)
        assert terms[0][1] < terms[1][1] < terms[2][1] and len({pid for pid, _ in terms}) == 3, terms
    finally:
        for worker in workers:
            worker.kill()
            worker.wait()
