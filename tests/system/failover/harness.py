# SPDX-License-Identifier: MIT
"""Measures failover as the user's job sees it: the time on two hosts, and the time on none.

Hosts are network namespaces, each with actord at its defaults and `actorctl run` or hooks. A cell is
ROW/SIZE/FAULT. It passes if the overlap is 0 and the outage is within the bound that
`actord --check` prints. A trial is rerun, once, only if a measured stall of the machine explains its miss.

modes:
  sample   seventeen cells, in under a minute
  all      every cell once, and a rolling upgrade from the previous release and back
  long     12 trials of every cell, keepalived, the floating address, packet rates, 10 minutes of packet loss, targets
  voting   12 trials of each fault of a group with voters
  predict  200 episodes with latent defects: an ok verdict must come true, and a sound group must be ok
  commands 200 episodes of random orders and faults: each exit status and last line must be true
  soak     30 minutes of reloads, broker restarts and restarts of members; with voters, of random faults together
  shards   five hosts with 64 shards through joins, leaves, kills, freezes, stalls and failing checks
  ends     500 ends of the role beside 4 busy loops and 3,000 idle processes; no job may outlive `until`
  mutants  links copies with a planted fault (builds.py), each of which must fail; slow ones only with -k

environment:
  BUILD      the directory with actord and actorctl (build)
  FIRST_SEED  of the episodes (0)
  SOAK_SECONDS  the length of a soak (1800)"""

import argparse
import concurrent.futures
import dataclasses
import os
import pathlib
import re
import shutil
import statistics
import tempfile
import threading
import time

import address
import builds
import prediction
import role_ends
import shard_faults
import shard_service
import targets
import trials
from clock import INCONCLUSIVE_MAX, Failure, Skip
from faults import Outcome
from fleet import Setup
from processes import ACTORD
from trials import Cell, Figure, Result

SAMPLE = (
    "udp/2/silent",
    "udp/3/cut",
    "mqtt/2/frozen",
    "mqtt/3/killed",
    "mqtt/3/broker",
    "mqtt-key/3/silent",
    "broker-on-leader/2/silent",
    "serf/3/silent",
    "strict/3/frozen",
    "mqtt/2/term",
    "udp/3/crash",
    "udp-serve/2/crash",
    "vote-broker/2/cut",
    "vote-cable/2/unplugged",
)
SAMPLE_PHASES = 4  # the sample stays in the first quarter of a turn, to end sooner
FINDING = re.compile("false alarm|violation")  # of a referee, as opposed to a trial that has broken down
STAGGER = 0.3  # seconds between the starts of two fleets; only the start needs the CPU


def run_side_by_side(setup: Setup, cells: list[Cell], count: int, phases: int, width: int) -> list[Result]:
    gate = threading.Lock()

    def run(cell: Cell, number: int) -> Result:
        with gate:
            time.sleep(STAGGER)
        return trials.run_trial(setup, cell, number, phases)

    pool = concurrent.futures.ThreadPoolExecutor(width)
    try:
        futures = [
            pool.submit(run, cell, number) for number in range(count) for cell in cells if cell.repeats or number == 0
        ]
        return [future.result() for future in futures]
    finally:
        pool.shutdown(cancel_futures=True)


def rerun_inconclusive(setup: Setup, results: list[Result], phases: int) -> None:
    """Reruns a trial only if a measured stall of the machine explains its result."""
    indexes = [i for i, r in enumerate(results) if r.is_inconclusive and r.cell.kind != "soak"]
    for index in indexes:
        old = results[index]
        print(f"inconclusive {old.cell.name} # {old.problem}", flush=True)
        if len(indexes) <= INCONCLUSIVE_MAX:
            results[index] = trials.run_trial(setup, old.cell, old.number, phases)


def describe(results: list[Result]) -> str:
    outcomes = [r.outcome for r in results if isinstance(r.outcome, Outcome)]
    parts = [f"{r.outcome.value:.3g} {r.outcome.unit}" for r in results if isinstance(r.outcome, Figure)]
    if results[0].cell.row in trials.COMMAND_ROWS:
        counts = [r.outcome.value for r in results if isinstance(r.outcome, Figure)]
        parts = [f"{len(counts)} of {len(results)} episodes pass, with {sum(counts)} commands"]
    if warned := sum(outcome.note == prediction.WARNED for outcome in outcomes):
        parts.append(f"the verdict has warned in {warned} trials")
        outcomes = [outcome for outcome in outcomes if outcome.note != prediction.WARNED]
    if outcomes:
        outages = [outcome.outage for outcome in outcomes]
        parts.append(
            f"overlap {max(outcome.overlap for outcome in outcomes):.3f} s, "
            f"outage median {statistics.median(outages):.3f} s, worst {max(outages):.3f} s, "
            f"bound {max(outcome.bound for outcome in outcomes):g} s, trials {len(outcomes)}"
        )
        parts += [outcome.note.strip() for outcome in outcomes if outcome.note][:1]
    return "; ".join(parts + [r.problem for r in results if r.problem])


def verdict(name: str, passed: bool, figures: str) -> bool:
    print(f"{'ok' if passed else 'not ok'} {name} # {figures}", flush=True)
    return passed


def report(cells: list[Cell], results: list[Result]) -> bool:
    passed = True
    for cell in cells:
        own = [result for result in results if result.cell is cell]
        if own[0].skipped:
            print(f"skip {cell.name} # {own[0].skipped}")
        else:
            passed &= verdict(cell.name, not any(r.problem for r in own), describe(own))
    return passed


def run_cells(setup: Setup, options: argparse.Namespace) -> bool:
    cells = trials.matrix() + trials.services()
    if options.mode == "sample":
        cells = [cell for cell in cells + trials.votes() if cell.name in SAMPLE] + trials.short_episodes()
    elif options.mode == "predict":
        cells = trials.episodes() + trials.lasting_episodes() + trials.resource_episodes() + shard_service.episodes()
    elif options.mode == "commands":
        cells = trials.command_episodes()
    elif options.mode == "voting":
        cells = trials.votes()
    elif options.mode == "soak":
        cells = trials.soaks()
    elif options.mode == "shards":
        cells = shard_service.cells() + shard_faults.cells()
    else:  # the slow cells start first
        slow = trials.comparisons() + address.cells() if options.mode == "long" else []
        cells = slow + trials.upgrades() + cells
    cells = [cell for cell in cells if re.search(options.k, cell.name)]
    if not cells:
        raise Failure(f"no cell of the mode {options.mode} matches {options.k}")
    if any(cell.kind == "upgrade" for cell in cells):
        try:
            builds.release(builds.PREVIOUS_RELEASE)  # now, so that the compiler does not disturb the fleets
        except Skip:
            pass  # the cells report it
    count = options.trials or {"long": 12, "voting": 12, "predict": 40, "commands": 100}.get(options.mode, 1)
    phases = max(count, SAMPLE_PHASES) if options.mode == "sample" else count
    results = run_side_by_side(setup, cells, count, phases, options.jobs)
    rerun_inconclusive(setup, results, phases)
    passed = report(cells, results)
    if options.mode in ("long", "voting"):
        for target in (*targets.judge(results), *address.judge(results)):
            passed &= verdict(*target)
        for line in address.describe(results):
            print(line, flush=True)
    return passed


def run_mutants(setup: Setup, options: argparse.Namespace) -> bool:
    """A planted fault is caught when a trial shows an overlap or misses its bound."""
    passed = True
    for mutant in builds.MUTANTS:
        if re.search(options.k, mutant.name) and (options.k or not mutant.is_slow):
            build = builds.mutated(mutant, setup.directory / mutant.name)
            cells = trials.matrix() + trials.services() + trials.short_episodes() + trials.command_episodes()
            cells = [cell for cell in cells if re.search(mutant.cells, cell.name)]
            count = options.trials or 3
            results = run_side_by_side(dataclasses.replace(setup, build=build), cells, count, count, options.jobs)
            caught = [
                f"{r.cell.name}: {r.problem.partition(' (files')[0]}"
                for r in results
                if r.problem and not r.is_inconclusive and (r.outcome or r.overlap > 0 or FINDING.search(r.problem))
            ]
            if results and all(r.skipped for r in results):
                print(f"skip mutant/{mutant.name} # {results[0].skipped}")
            else:
                figures = f"{len(caught)} of {len(results)} trials fail"
                figures = "; ".join([figures, *caught[:1]])
                passed &= verdict(f"mutant/{mutant.name}", bool(caught), figures)
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    modes = ("sample", "all", "long", "voting", "predict", "commands", "soak", "shards", "ends", "mutants")
    parser.add_argument("mode", nargs="?", default="sample", choices=modes)
    parser.add_argument("-k", default="", metavar="REGEX", help="only these names")
    parser.add_argument("--trials", type=int, metavar="N", help="trials for each cell")
    parser.add_argument("-j", "--jobs", type=int, default=36, metavar="N", help="fleets at a time (36)")
    parser.add_argument("--unprivileged", action="store_true", help="as root: run the runners as nobody")
    options = parser.parse_args()
    if options.unprivileged and os.geteuid() != 0:
        parser.error("--unprivileged needs root")
    if not ACTORD.with_name("actorctl").exists():
        print(f"skip failover # {ACTORD.parent} has no actorctl")
        return 0
    directory = pathlib.Path(tempfile.mkdtemp(prefix="failover-"))
    directory.chmod(0o755)
    try:
        job = builds.job(directory)
        setup = Setup(ACTORD.parent, job, directory, options.unprivileged)
        if options.mode == "ends":
            passed = verdict(*role_ends.judge(setup))
        else:
            passed = (run_mutants if options.mode == "mutants" else run_cells)(setup, options)
    except Failure as failure:
        passed = verdict("failover", False, str(failure))
    if passed:
        shutil.rmtree(directory)
    return 0 if passed else 1
