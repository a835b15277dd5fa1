"""The elections that failed: who stood, how often, with how many votes, and who refused. One log is enough."""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from conclave.runs.words import listed
from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.event import Line

SILENT = "did not answer"
LATE = 0.5
"""Seconds by which the line of a voter may precede that of the candidate, since clocks differ."""


@dataclass(frozen=True)
class Failure:
    """Attempts of one candidate in a row, with no leader elected between them.

    times: 0 if it could not even stand. terms: the first and the last, if the system has terms. votes: the most that it
    got, if its log tells. voters, needed: 0 if unknown. refusals: why members gave no vote. reasons: other causes.
    """

    candidate: str
    times: int
    terms: tuple[int, ...]
    first: Line
    last: Line
    votes: int | None
    voters: int
    needed: int
    refusals: Mapping[str, str]
    reasons: tuple[str, ...]

    @property
    def why(self) -> str:
        """All that is known of the cause, in words."""
        by_reason: dict[str, list[str]] = {}
        for member, reason in self.refusals.items():
            by_reason.setdefault(reason, []).append(member)
        return "; ".join([*(f"{listed(who)} {reason}" for reason, who in by_reason.items()), *self.reasons])


@dataclass
class _Attempt:
    candidate: str
    line: Line
    term: int | None
    stood: bool = True
    is_trial: bool = False
    has_won: bool = False
    is_open: bool = False
    end: str = ""
    votes: int | None = None
    voters: int = 0
    needed: int = 0
    granted: set[str | None] = field(default_factory=set)
    refusals: dict[str, str] = field(default_factory=dict)
    reasons: list[str] = field(default_factory=list)
    spoke: set[tuple[str, bool]] = field(default_factory=set)
    """The voters whose logs tell of it, and whether of its pre-vote."""


def failures(evidence: Evidence) -> list[Failure]:
    """All of them, in the order in which they began."""
    attempts = {node: list(_own(node, acts)) for node, acts in evidence.acts.items()}
    _add_voters(evidence, attempts)
    wins = [
        (one, node if one.other is None else one.other)
        for node, acts in evidence.acts.items()
        for one in acts
        if (one.does is Does.WIN and not one.is_trial) or (one.does is Does.FOLLOW and one.other)
    ]
    winners = {one.term: winner for one, winner in wins if one.term is not None}
    elected: dict[object, float] = {}
    for one, _ in wins:
        if one.term is not None or one.does is Does.WIN:
            key = one.line if one.term is None else one.term
            elected[key] = min(elected.get(key, one.line.time), one.line.time)
    times = sorted(elected.values())
    rows: dict[tuple[str, int], list[_Attempt]] = {}
    for node, own in attempts.items():
        last = {one.term: one for one in own}
        follows = (one.line.time for one in evidence.acts.get(node, ()) if one.does is Does.FOLLOW)
        settled = max((*times[-1:], *follows), default=0.0)
        for attempt in own:
            winner = None if attempt.term is None or last[attempt.term] is not attempt else winners.get(attempt.term)
            if attempt.has_won or winner == node or (not attempt.stood and attempt.line.time < settled):
                continue
            if winner is not None:
                attempt.reasons.append(f"{winner} won {evidence.term} {attempt.term}")
                attempt.end = ""
            elif attempt.is_open:
                attempt.reasons.append("its log tells no result of the last attempt")
            rows.setdefault((node, bisect_right(times, attempt.line.time)), []).append(attempt)
    return sorted(map(_failure, rows.values()), key=lambda one: one.first.time)


def _own(node: str, acts: Sequence[Act]) -> Iterator[_Attempt]:
    """The attempts that the log of the candidate tells of."""
    last: _Attempt | None = None
    for one in acts:
        if one.does is Does.STAND:
            if last is None or not last.is_trial or one.is_trial or last.term != one.term:
                last = _Attempt(node, one.line, one.term)
                yield last
            last.is_trial, last.granted, last.refusals = one.is_trial, {node}, {}
            last.votes, last.voters = (1 if one.is_whole else one.votes), max(last.voters, one.voters)
        elif one.does is Does.FAIL and last is None:
            yield _Attempt(node, one.line, None, stood=False, reasons=[one.why])
        elif last is not None:
            _note(last, one)
            if one.does is Does.START:
                last.reasons.append("was restarted")
            if last.has_won or one.does in (Does.START, Does.FOLLOW, Does.FAIL, Does.QUIT):
                last = None
    if last is not None:
        last.is_open = True


def _note(attempt: _Attempt, one: Act) -> None:
    """What a line of the candidate tells about its attempt."""
    if one.does is Does.COUNT and one.votes is not None:
        attempt.refusals.pop(one.other or "", None)
        attempt.votes = one.votes
    elif one.does is Does.COUNT and attempt.votes is not None and not one.its:
        attempt.granted.add(one.other)
        attempt.refusals.pop(one.other or "", None)
        attempt.votes = len(attempt.granted)
    elif one.does is Does.HEAR:
        attempt.refusals.pop(one.other or "", None)
    elif one.does is Does.MISS and one.other is not None:
        attempt.refusals[one.other] = one.why
    elif one.does is Does.FAIL:
        attempt.reasons.append(one.why)
        attempt.votes = attempt.votes if one.votes is None else one.votes
    elif one.does is Does.QUIT:
        when = one.line.clock[:12] or f"{one.line.file}:{one.line.number}"
        attempt.end = f"the last attempt ended at {when}, when {one.why}"
        if attempt.refusals.get(one.other or "") == SILENT:
            del attempt.refusals[one.other or ""]
    elif one.does is Does.WIN:
        attempt.has_won = not one.is_trial
    if one.does in (Does.MISS, Does.FAIL, Does.WIN):
        attempt.voters, attempt.needed = max(attempt.voters, one.voters), max(attempt.needed, one.needed)


def _add_voters(evidence: Evidence, attempts: dict[str, list[_Attempt]]) -> None:
    """What voters say: why they refuse, and that members stand whose own logs do not tell so."""
    told = {node for node, acts in evidence.acts.items() if any(one.does is Does.STAND for one in acts)}
    index: dict[tuple[str, int | None], list[_Attempt]] = {}
    for node, own in attempts.items():
        for attempt in own:
            for term in {None, attempt.term} if attempt.stood else ():
                index.setdefault((node, term), []).append(attempt)
    votes = [
        (node, one.other, one)
        for node, acts in evidence.acts.items()
        for one in acts
        if one.does in (Does.VOTE, Does.REFUSE) and one.other not in (None, node) and one.other
    ]
    for node, candidate, one in sorted(votes, key=lambda one: one[2].line.time):
        if one.does is Does.VOTE and one.term is None:
            continue
        known = index.setdefault((candidate, one.term), [])
        is_again = bool(known) and (node, one.is_trial) in known[-1].spoke
        if candidate not in told and (not known or is_again):
            known.append(_Attempt(candidate, one.line, one.term))
            attempts.setdefault(candidate, []).append(known[-1])
        if known:
            place = bisect_right(known, one.line.time + LATE, key=lambda attempt: attempt.line.time)
            attempt = known[max(place - 1, 0) if candidate in told else -1]
            attempt.spoke.add((node, one.is_trial))
            if one.does is Does.REFUSE:
                attempt.refusals[node] = f"refused ({one.why})"
            elif candidate not in told:
                attempt.refusals[node] = "voted for it"
            elif attempt.refusals.get(node) == SILENT:
                attempt.refusals[node] = "voted for it (not counted)"


def _failure(attempts: Sequence[_Attempt]) -> Failure:
    reasons = [*(reason for attempt in attempts for reason in attempt.reasons), attempts[-1].end]
    terms = [one.term for one in attempts if one.term is not None]
    refusals: dict[str, str] = {}
    for member, reason in (pair for one in attempts for pair in one.refusals.items()):
        if refusals.get(member, SILENT) == SILENT or reason.startswith("refused ("):
            refusals[member] = reason
    return Failure(
        attempts[0].candidate,
        sum(one.stood for one in attempts),
        (min(terms), max(terms)) if terms else (),
        attempts[0].line,
        attempts[-1].line,
        max((one.votes for one in attempts if one.votes is not None), default=None),
        max(one.voters for one in attempts),
        max(one.needed for one in attempts),
        refusals,
        tuple(dict.fromkeys(filter(None, reasons))),
    )
