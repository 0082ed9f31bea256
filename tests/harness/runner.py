# SPDX-License-Identifier: MIT
"""Runs the cases of a directory, side by side, and counts.

Each case runs in its own process on a virtual clock, and its result is final. Those that need the real clock follow,
in threads. If a measured stall of the machine explains the failure of such a case (clock.Inconclusive), it is reported
as "inconclusive NAME" and rerun once, after all others. Every other failure is final, an expired wait included."""
import argparse
import concurrent.futures
import contextlib
import dataclasses
import importlib
import os
import pathlib
import re
import signal
import sys
import threading
import traceback
from typing import Callable, NoReturn, Sequence

import virtual_clock
from cases import CASES, Case
from clock import INCONCLUSIVE_MAX, Failure, Inconclusive, Skip, now
from processes import ACTORD, family_of
from world import World, judge

MODULES: dict[str, str] = {}  # for each case, the module whose import lists it, if that is not the script


class Runner:
    """Runs cases side by side, since they mostly wait, and counts."""

    def __init__(self, on_broker: bool) -> None:
        self.on_broker = on_broker
        self.is_stopping = False
        self.inconclusive: list[Case] = []
        self.printing = threading.Lock()
        self.worlds: set[World] = set()
        self.passed = self.failed = self.skipped = 0

    def say(self, *lines: str) -> None:
        with self.printing:
            print("\n".join(lines) + "\n", end="", flush=True)  # one write, which no exit cuts short

    def run(self, case: Case, may_rerun: bool) -> None:
        def play(world: World) -> None:
            if case.long_lease:
                world.lease_options = ("--lease", "longest")
            world.is_partitioned = case.partitioned
            if self.on_broker:
                world.start_broker()
            case.function(world)

        if self.is_stopping:
            return
        world, start = World(case.name, case.timing), now()
        self.worlds.add(world)
        try:
            judge(world, play)
            notes = "".join(f"; {note}" for note in world.notes)
            self.passed += 1
            self.say(f"ok {case.name} ({now() - start:.1f} s{notes})")
        except Skip as why:
            self.skipped += 1
            self.say(f"skip {case.name}: {why}")
        except Exception as error:
            why = str(error) if isinstance(error, Failure) else f"{error!r}\n{traceback.format_exc()}"
            if may_rerun and isinstance(error, Inconclusive):
                self.inconclusive.append(case)
                self.report("inconclusive", case, world, why)
            else:
                self.failed += 1
                self.report("not ok", case, world, why)
        finally:
            self.worlds.discard(world)

    def run_virtual(self, case: Case) -> None:
        if self.is_stopping:
            return
        module = MODULES.get(case.name, pathlib.Path(sys.argv[0]).stem)
        status, lines = virtual_clock.run_case(case, module, self.on_broker)
        if self.is_stopping:  # which has killed the case
            return
        with self.printing:
            self.passed += status == virtual_clock.PASSED
            self.skipped += status == virtual_clock.SKIPPED
            self.failed += status not in (virtual_clock.PASSED, virtual_clock.SKIPPED)
        self.say(*lines)

    def report(self, verdict: str, case: Case, world: World, why: str) -> None:
        self.say(f"{verdict} {case.name}", *(f"    {line}" for line in (
            *why.splitlines(), *world.notes, "the last lines were:", *world.trace)))

    @staticmethod
    def run_all(cases: Sequence[Case], jobs: int, run: Callable[[Case], None]) -> None:
        with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
            runs = [pool.submit(run, case) for case in sorted(cases, key=lambda case: -case.seconds)]
            # Only this thread runs signal handlers, and a signal that another thread receives does not wake it.
            while concurrent.futures.wait(runs, timeout=0.5).not_done:
                pass
            for ended in runs:
                ended.result()

    def stop(self, *_: object) -> NoReturn:
        """By a signal: nothing that was started stays behind."""
        self.is_stopping = True
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_IGN)
        for world in list(self.worlds):
            with contextlib.suppress(Exception):  # its case may be closing it too
                world.close()
        sys.stdout.flush()
        # The cases' threads are still running, and may have started processes in a closed world.
        sys.addaudithook(refuse_process)
        for pid in family_of(os.getpid())[1:]:
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)
        virtual_clock.remove_directories()
        os._exit(130)


def refuse_process(event: str, _: tuple) -> None:
    if event == "subprocess.Popen":
        raise Failure("the run was interrupted")


def load(directory: pathlib.Path) -> None:
    """Its case_*.py put themselves on the list."""
    own = [path.stem for path in sorted(directory.glob("case_*.py"))]
    for module in own:
        importlib.import_module(module)
        for case in CASES:
            MODULES.setdefault(case.name, module)
    # Importing a helper from another directory also lists the cases beside it.
    CASES[:] = [case for case in CASES
                if case.function.__module__ in own or not case.function.__module__.startswith("case_")]


def arguments(description: str) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=description,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("-k", metavar="PATTERN", action="append", default=[],
                        help="only cases whose name matches; may be repeated")
    parser.add_argument("--file", type=pathlib.Path, action="append", default=[],
                        help="only the cases of this file; may be repeated")
    parser.add_argument("--needs", choices=("virtual", "real"), help="only the cases that declare this clock")
    parser.add_argument("-j", metavar="N", type=int, default=3, help="so many at a time (3)")
    parser.add_argument("--repeat", metavar="N", type=int, default=1, help="each so many times")
    parser.add_argument("--list", action="store_true", help="only tell what there is")
    parser.add_argument("--broker", action="store_true",
                        help="nodes meet on a mosquitto where a case would use the local bus")
    parser.add_argument("names", metavar="NAME", nargs="*", help="only these cases")
    options = parser.parse_intermixed_args()
    unknown = set(options.names) - {case.name for case in CASES}
    if unknown:
        parser.error(f"no such case: {' '.join(sorted(unknown))}; --list shows the names")
    for pattern in options.k:
        if not any(re.search(pattern, name) for name in options.names or [case.name for case in CASES]):
            parser.error(f"no case matches {pattern}; --list shows the names")
    return options


def main(directory: pathlib.Path, description: str, real_clock: str = "") -> int:
    """`description` is for --help. The directory is on the path of modules. `real_clock` is the reason why none of its
    cases can use the virtual clock."""
    load(directory)
    CASES[:] = [dataclasses.replace(case, real_clock=case.real_clock or real_clock) for case in CASES]
    options = arguments(description)
    cases = [case for case in CASES
             if re.search("|".join(options.k), case.name) and (not options.names or case.name in options.names)]
    if options.file:
        cases = [case for case in cases if case.function.__module__ in {file.stem for file in options.file}]
    if options.needs:
        cases = [case for case in cases if bool(case.real_clock) == (options.needs == "real")]
    if options.list:
        for case in cases:
            reason = f" [real clock: {case.real_clock}]" if case.real_clock else ""
            print(f"{case.name}: {' '.join(case.function.__doc__.split())}{reason}")
        return 0
    if not ACTORD.exists():
        print(f"there is no {ACTORD}; ./bootstrap makes it", file=sys.stderr)
        return 2
    runner = Runner(options.broker)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, runner.stop)
    virtual = [case for case in cases if not case.real_clock]
    if virtual and not virtual_clock.is_available():
        virtual = []
    real = [case for case in cases if case not in virtual]
    runner.run_all(virtual * options.repeat, options.j, runner.run_virtual)
    runner.run_all(real * options.repeat, options.j, lambda case: runner.run(case, may_rerun=True))
    if len(runner.inconclusive) > INCONCLUSIVE_MAX:
        runner.failed += len(runner.inconclusive)
        print(f"not ok {len(runner.inconclusive)} cases are inconclusive: run the tests on a quieter machine")
    else:
        runner.run_all(runner.inconclusive, 1, lambda case: runner.run(case, may_rerun=False))
    skipped = f", {runner.skipped} skipped" if runner.skipped else ""
    print(f"{runner.passed} passed, {runner.failed} failed{skipped}")
    return 1 if runner.failed or not cases else 0
