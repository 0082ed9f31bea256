# SPDX-License-Identifier: MIT
"""Who held the tag from when to when, by the `mono` stamps of the events, and what must hold of it
whatever else a case is about (rules I1 and I5; actord(8), events)."""
import dataclasses
import re
from typing import Callable, Iterable, Iterator, Sequence

from clock import Inconclusive, check, deadline, longest_stall, now, verdict, wait_until
from processes import Event, Node

RFC_3339 = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z")


@dataclasses.dataclass
class Term:
    """A node's time with the tag: until its own end, or what it promised if that was earlier."""
    node: Node
    group: str
    start: float
    until: float
    end: float = float("inf")
    how: str = ""

    def __str__(self) -> str:
        return f"{self.node.name} ({self.start:.3f} to {self.end:.3f})"


TermsOf = Callable[[Node, str], Iterator[Term]]


def ended(term: Term, event: Event) -> Term:
    """As this event of its node tells."""
    term.end, term.how = min(event.mono, term.until), event["reason"] or event.kind
    return term


def unended(term: Term) -> Term:
    """One of which no event has told the end."""
    term.end = min(term.until, term.node.ended_at or term.until)
    return term


def terms_of(node: Node, group: str) -> Iterator[Term]:
    """I5: a tag is followed by exactly one of untag or detag before the next tag."""
    term = None
    for event in list(node.events):
        if event.group != group:
            continue
        if event.kind == "tag":
            check(term is None, f"{node.name} reports a tag while it holds one (I5)")
            term = Term(node, group, event.mono, event["until"])
        elif event.kind in ("untag", "detag", "renew"):
            check(term is not None, f"{node.name} reports {event.kind} without a tag (I5)")
            if event.kind == "renew":
                term.until = event["until"]
                continue
            yield ended(term, event)
            term = None
    if term is not None:
        yield unended(term)


def steady_terms_of(node: Node, group: str) -> Iterator[Term]:
    """Its times as the steady leader. `steady` is repeated with each heartbeat."""
    term = None
    for event in list(node.events):
        if event.group != group:
            continue
        if event.kind == "steady":
            term = term or Term(node, group, event.mono, event["until"])
            term.until = event["until"]
        elif event.kind == "unsteady":
            check(term is not None, f"{node.name} reports unsteady without steady (I5)")
            yield ended(term, event)
            term = None
    if term is not None:
        yield unended(term)


def terms(nodes: Iterable[Node], of: TermsOf = terms_of) -> list[Term]:
    """All of them in all groups, in the order of time."""
    nodes = list(nodes)
    groups = {(node, event.group) for node in nodes for event in list(node.events)}
    return sorted((term for node, group in groups for term in of(node, group)),
                  key=lambda term: term.start)


def overlaps(nodes: Iterable[Node], after: float = float("-inf"),
             of: TermsOf = terms_of) -> Iterator[tuple[Term, Term]]:
    """Pairs of one group that began after that time and led at once."""
    last: dict[str, Term] = {}
    for term in terms(nodes, of):
        if term.start < after:
            continue
        before = last.get(term.group)
        if before is not None and min(before.end, term.end) > term.start:
            yield before, term
        if before is None or term.end > before.end:
            last[term.group] = term


def check_exclusive(nodes: Sequence[Node], of: TermsOf, role: str, allowed: float, gap: float) -> None:
    """The protocol assumes a latency below the gap (I8), so only a stall of a whole gap explains an overlap, and
    only one that is no longer than the stall."""
    def find() -> list[tuple[Term, Term]]:
        return [pair for pair in overlaps(nodes, of=of) if min(pair[0].end, pair[1].end) - pair[1].start > allowed]

    # The event that ends a term may still be in its pipe. A real overlap stays in the record.
    give_up = now() + deadline(0.5)
    while find() and now() < give_up:
        wait_until(now() + 0.05)
    inconclusive = None
    for before, term in find():
        end = min(before.end, term.end)
        overlap = end - term.start
        error = verdict(f"two {role} for {overlap * 1000:.1f} ms: {before} and {term}",
                        longest_stall(term.start - 3 * gap, end), max(gap, overlap - allowed))
        if not isinstance(error, Inconclusive):
            raise error
        inconclusive = error
    if inconclusive:
        raise inconclusive


def check_one_holder(nodes: Sequence[Node], allowed: float, gap: float) -> None:
    """I1: at most one turn holder."""
    check_exclusive(nodes, terms_of, "turn holders", allowed, gap)


def check_one_steady(nodes: Sequence[Node], gap: float) -> None:
    """I17: at most one steady leader."""
    check_exclusive(nodes, steady_terms_of, "steady leaders", 0.0, gap)


def check_epochs(nodes: Iterable[Node]) -> None:
    """Among nodes that hear each other, each steady leader has a higher epoch than all before it."""
    events = sorted((event for node in nodes for event in list(node.events) if event.kind == "steady"),
                    key=lambda event: event.mono)
    for before, event in zip(events, events[1:]):
        least = before["epoch"] + (event.node is not before.node)
        check(event["epoch"] >= least, f"the epoch has not grown: {before.data}, then {event.data}")


def check_members(node: Node, group: str, reported: set[tuple[str, str]]) -> None:
    """H4: who is told to join was not there, and who is told to leave was. The register may add one leave of a
    member that was there only before this node: an expiry, or with a reason that another node has `reported`."""
    here: dict[str, bool] = {}  # those that ever were
    inherited: set[str] = set()
    left = list(node.left_at)
    for event in list(node.events):
        if event.group == group and event.kind == "lost":
            return  # this reader was too slow, and has missed who came
        while left and event.mono > left[0]:
            left.pop(0)
            here.clear()
            inherited.clear()
        if event.group == group and event.kind in ("join", "leave") and "station" not in event.data:
            member, joins = event["member"], event.kind == "join"
            may_inherit = not joins and (event["reason"] == "expired" or (member, event["reason"]) in reported)
            if may_inherit and member not in here and member not in inherited:
                inherited.add(member)
                continue
            check(here.get(member, False) != joins, f"not so before: {event.data}")
            check(not joins or (event["reason"] == "new") == (member not in here),
                  f"the wrong reason: {event.data}")
            here[member] = joins


def check_shape(event: Event) -> None:
    """What the events of every release and of Python nodes have. judges.py checks those of this build further."""
    check(event.kind != "no event", f"{event.node.name} prints what is no event: {event.data}")
    check(event["node"] == event.node.name, f"an event of another node's name: {event.data}")
    check(RFC_3339.fullmatch(str(event["time"])), f"not RFC 3339 to the millisecond: {event.data}")


def check_events(nodes: Iterable[Node]) -> None:
    """The format of every event, and the order of joins and leaves."""
    nodes = list(nodes)
    for node in nodes:
        for event in list(node.events):
            check_shape(event)
        for group in {event.group for event in list(node.events)}:
            reported = {(event["member"], event["reason"]) for other in nodes if other is not node
                        for event in list(other.events) if (event.group, event.kind) == (group, "leave")}
            check_members(node, group, reported)
