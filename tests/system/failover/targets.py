# SPDX-License-Identifier: MIT
"""The targets of a long run, mostly beside keepalived. Times count from the fault to the successor's start."""

import re
import statistics
from collections.abc import Callable, Iterator

from faults import Outcome
from trials import LINK_ROWS, VOTING_ROWS, Result


def judge(results: list[Result]) -> Iterator[tuple[str, bool, str]]:
    """Yields the name, verdict and figures of each target whose cells have run."""

    def of(cells: str, summary: Callable[[list[float]], float]) -> float | None:
        values = [
            r.outcome.delay if isinstance(r.outcome, Outcome) else r.outcome.value
            for r in results
            if r.outcome is not None and re.fullmatch(cells, r.cell.name)
        ]
        return summary(values) if values else None

    def outages(kinds: str) -> list[float]:
        """From the job's last sign of life to its first one elsewhere."""
        return [
            r.outcome.outage
            for r in results
            if isinstance(r.outcome, Outcome) and r.cell.row.transport != "serf" and re.fullmatch(kinds, r.cell.kind)
        ]

    median = statistics.median
    multicast = of(r"udp/\d/silent", median)
    vrrp = of("keepalived/3/silent", median)
    vrrp_fast = of("keepalived-fast/3/silent", median)
    # Name, value, factor and reference: the value may be factor * reference at most.
    targets = [
        ("lan-median", of("udp-lan/3/silent", median), 0.9, vrrp_fast),
        ("mqtt-killed-worst", of(r"mqtt/\d/killed", max), 1, 3.2),
        ("udp-packets", of("udp/5/idle", max), 1, 4.0),
        # A minute has up to 23 beacons, heartbeats and member lists, and the first one up to 3 digests of the register.
        ("udp-metered-packets", of("udp-metered/5/idle", max), 1, 0.44),
        ("udp-false-failovers", of("udp/3/loss", max), 1, 0),
        ("mqtt-false-failovers", of("mqtt/3/loss", max), 1, 0),
    ]
    if orderly := outages("term|disable|handover|check|reload|restart|runner"):
        targets.append(("orderly-stop-median", median(orderly), 1, 0.1))
    targets.append(("crash-worst", max(outages("crash"), default=None), 1, 3.0))
    for row in ("udp", "mqtt", "mqtt-key"):
        cells = rf"{row}/\d/silent"
        targets.append((f"{row}-silent-median", of(cells, median), 0.95, vrrp))
        targets.append((f"{row}-silent-worst", of(cells, max), 1, 3.2))
    for row in LINK_ROWS:
        targets.append((f"{row.name}-silent-median", of(rf"{row.name}/\d/silent", median), 1.1, multicast))
    for row in VOTING_ROWS:
        plain = of(f"unicast/{row.sizes[0]}/silent", median)
        targets.append((f"{row.name}-silent-median", of(rf"{row.name}/\d/silent", median), 1.05, plain))
    if restarts := outages("broker-1s"):
        targets.append(("broker-restart-median", median(restarts), 1, 6.0))
    for name, value, factor, reference in targets:
        if value is not None and reference is not None:
            figures = f"{value:.3f}, at most {factor} x {reference:.3f}"
            yield f"target/{name}", value <= factor * reference, figures
