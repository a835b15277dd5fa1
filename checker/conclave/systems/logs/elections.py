"""Lists failed elections: the candidate, its attempts and votes, and who refused. One log is enough.

``failed_elections`` first follows the acts of each candidate, and cuts them into attempts. The logs of the voters add
why they refused, and reveal the attempts of a candidate whose own log shows none. Attempts that won are dropped, and
those of one candidate between the same two victories become one ``FailedElection``. The list is for the reader only: it
matches lines of different members by their times, and no verdict uses it.
"""

from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from conclave.semantics.traces.trace_text import join_with_and
from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.log_line import Line

NO_RESPONSE = "did not answer"
_GRANTED = "granted a pre-vote"
CLOCK_SKEW_SECONDS = 0.5
"""How far a voter's line may precede the candidate's."""


@dataclass(frozen=True)
class FailedElection:
    """Consecutive attempts of one candidate, with no leader elected between them.

    times: the number of attempts; 0 if it could not become a candidate.
    terms: the first and the last term, if the system has terms.
    votes: the most votes that it received, if logged, out of ``voters`` with quorum ``needed`` (0 if unknown).
    refusals: for each member, why it gave no vote. Other causes are in ``reasons``.
    is_inferred: whether only voters show the attempts, so that there may be more, and each began before its line.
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
    is_inferred: bool

    @property
    def why(self) -> str:
        by_reason: dict[str, list[str]] = {}
        for member, reason in self.refusals.items():
            by_reason.setdefault(reason, []).append(member)
        refusals = [f"{join_with_and(members)} {reason}" for reason, members in by_reason.items()]
        return "; ".join([*refusals, *self.reasons])


@dataclass
class _Attempt:
    candidate: str
    line: Line
    term: int | None
    was_candidate: bool = True
    is_pre_vote: bool = False
    has_won: bool = False
    is_open: bool = False
    is_inferred: bool = False
    end_reason: str = ""
    votes: int | None = None
    voters: int = 0
    needed: int = 0
    granted: set[str | None] = field(default_factory=set)
    refusals: dict[str, str] = field(default_factory=dict)
    reasons: list[str] = field(default_factory=list)
    responses: set[tuple[str, bool]] = field(default_factory=set)
    """Pairs of a voter whose log mentions the attempt, and whether that was in the pre-vote."""


def failed_elections(evidence: Evidence, owners: Mapping[str, Sequence[str]]) -> list[FailedElection]:
    """List the failed elections. ``owners`` has the logs to which each unmatched address may belong."""
    attempts = {node: list(_logged_attempts(node, acts)) for node, acts in evidence.acts.items()}
    _add_voters(evidence, attempts)
    winners, times = _victories(evidence)

    # The attempts of a candidate between the same two victories form one streak.
    streaks: dict[tuple[str, int], list[_Attempt]] = {}
    for node, node_attempts in attempts.items():
        last = {attempt.term: attempt for attempt in node_attempts}
        follows = (act.line.time for act in evidence.acts.get(node, ()) if act.kind is ActKind.FOLLOW)
        settled = max((*times[-1:], *follows), default=0.0)

        for attempt in node_attempts:
            winner = None
            if attempt.term is not None and last[attempt.term] is attempt:
                winner = winners.get(attempt.term)
            may_have_won = winner in (node, *owners.get(node, ())) or node in owners.get(winner or "", ())
            if attempt.has_won or may_have_won or (not attempt.was_candidate and attempt.line.time < settled):
                continue

            if winner is not None:
                attempt.reasons.append(f"{winner} won {evidence.term} {attempt.term}")
                attempt.end_reason = ""
            elif attempt.is_open:
                attempt.reasons.append("its log shows no result of the last attempt")
            elif attempt.is_inferred and attempt is node_attempts[-1]:
                attempt.reasons.append("no line shows the result")
            streaks.setdefault((node, bisect_right(times, attempt.line.time)), []).append(attempt)

    return sorted(map(_summarize, streaks.values()), key=lambda failure: failure.first.time)


def _wins(evidence: Evidence) -> list[tuple[Act, str]]:
    """Return the acts that show a victory, each with the winner."""
    return [
        (act, node if act.other is None else act.other)
        for node, act in evidence.all_acts
        if (act.kind is ActKind.WIN and not act.is_pre_vote) or (act.kind is ActKind.FOLLOW and act.other)
    ]


def _victories(evidence: Evidence) -> tuple[dict[int, str], list[float]]:
    """Return the winner of each term, and the sorted times at which a line first shows each victory."""
    wins = _wins(evidence)
    winners = {act.term: winner for act, winner in wins if act.term is not None}

    elected: dict[object, float] = {}
    for act, _ in wins:
        if act.term is not None or act.kind is ActKind.WIN:
            key = act.line if act.term is None else act.term
            elected[key] = min(elected.get(key, act.line.time), act.line.time)

    return winners, sorted(elected.values())


def _logged_attempts(node: str, acts: Sequence[Act]) -> Iterator[_Attempt]:
    current: _Attempt | None = None
    for act in acts:
        if act.kind is ActKind.STAND:
            # A pre-vote and the election that follows it in the same term are one attempt.
            if current is None or not current.is_pre_vote or act.is_pre_vote or current.term != act.term:
                current = _Attempt(node, act.line, act.term)
                yield current
            current.is_pre_vote = act.is_pre_vote
            current.granted = {node}
            current.refusals = {}
            current.votes = 1 if act.is_whole else act.votes
            current.voters = max(current.voters, act.voters)
        elif act.kind is ActKind.FAIL and current is None:
            yield _Attempt(node, act.line, None, was_candidate=False, reasons=[act.why])
        elif current is not None:
            _update_attempt(current, act)
            if act.kind is ActKind.START:
                current.reasons.append("was restarted")
            if current.has_won or act.kind in (ActKind.START, ActKind.FOLLOW, ActKind.FAIL, ActKind.QUIT):
                current = None

    if current is not None:
        current.is_open = True


def _update_attempt(attempt: _Attempt, act: Act) -> None:
    if act.kind is ActKind.COUNT and act.votes is not None:
        attempt.refusals.pop(act.other or "", None)
        attempt.votes = act.votes
    elif act.kind is ActKind.COUNT and attempt.votes is not None and not act.ballot:
        attempt.granted.add(act.other)
        attempt.refusals.pop(act.other or "", None)
        attempt.votes = len(attempt.granted)
    elif act.kind is ActKind.HEAR:
        attempt.refusals.pop(act.other or "", None)
    elif act.kind is ActKind.MISS and act.other is not None:
        attempt.refusals[act.other] = act.why
    elif act.kind is ActKind.FAIL:
        attempt.reasons.append(act.why)
        if act.votes is not None:
            attempt.votes = act.votes
    elif act.kind is ActKind.QUIT:
        attempt.end_reason = f"the last attempt ended at {act.line.when}, when {act.why}"
        if attempt.refusals.get(act.other or "") == NO_RESPONSE:
            del attempt.refusals[act.other or ""]
    elif act.kind is ActKind.WIN:
        attempt.has_won = not act.is_pre_vote

    if act.kind in (ActKind.MISS, ActKind.FAIL, ActKind.WIN):
        attempt.voters = max(attempt.voters, act.voters)
        attempt.needed = max(attempt.needed, act.needed)


def _index_candidacies(attempts: dict[str, list[_Attempt]]) -> dict[tuple[str, int | None], list[_Attempt]]:
    """Group the candidacies by node and term. Each is also under None, for lines that name no term."""
    index: dict[tuple[str, int | None], list[_Attempt]] = {}
    for node, node_attempts in attempts.items():
        for attempt in node_attempts:
            if attempt.was_candidate:
                for term in {None, attempt.term}:
                    index.setdefault((node, term), []).append(attempt)
    return index


def _add_voters(evidence: Evidence, attempts: dict[str, list[_Attempt]]) -> None:
    """Add evidence from voters' logs: reasons for refusals, and candidacies missing from the candidate's log."""
    logged_candidates = {node for node, acts in evidence.acts.items() if any(act.kind is ActKind.STAND for act in acts)}
    index = _index_candidacies(attempts)
    votes = [
        (node, act.other, act)
        for node, act in evidence.all_acts
        if act.kind in (ActKind.VOTE, ActKind.REFUSE) and act.other not in (None, node) and act.other
    ]

    for node, candidate, act in sorted(votes, key=lambda vote: vote[2].line.time):
        if act.kind is ActKind.VOTE and act.term is None and not act.is_pre_vote:
            continue

        in_term = index.setdefault((candidate, act.term), [])
        if candidate in logged_candidates:
            _add_response(in_term, node, act)
        elif not act.is_recalled:  # That says neither when the election was, nor that it failed.
            _infer_attempt(attempts.setdefault(candidate, []), in_term, candidate, node, act)

    for act, winner in _wins(evidence):
        inferred = [] if winner in logged_candidates else attempts.get(winner, [])
        position = _count_begun(inferred, act)
        if position and _is_pre_vote_for(inferred[position - 1], act):
            inferred[position - 1].has_won = True


def _count_begun(attempts: Sequence[_Attempt], act: Act) -> int:
    return bisect_right(attempts, act.line.time + CLOCK_SKEW_SECONDS, key=lambda attempt: attempt.line.time)


def _add_response(in_term: Sequence[_Attempt], voter: str, act: Act) -> None:
    """Add a voter's response to one of the attempts that the candidate has logged."""
    if not in_term:
        return

    attempt = in_term[max(_count_begun(in_term, act) - 1, 0)]
    if act.kind is ActKind.REFUSE:
        attempt.refusals[voter] = f"refused ({act.why})"
    elif attempt.refusals.get(voter) == NO_RESPONSE:
        if not act.is_pre_vote:
            attempt.refusals[voter] = "voted for it (not counted)"
        elif attempt.is_pre_vote and _is_simultaneous(attempt, act):
            attempt.refusals[voter] = f"{_GRANTED} (not counted)"


def _infer_attempt(attempts: list[_Attempt], in_term: list[_Attempt], candidate: str, voter: str, act: Act) -> None:
    """Add a voter's response to the attempts of a candidate that has logged none."""
    # A voter responds once to an attempt, so a second response reveals another attempt.
    if not in_term or (voter, act.is_pre_vote) in in_term[-1].responses:
        if act.is_pre_vote or not attempts or not _is_pre_vote_for(attempts[-1], act):
            attempts.append(_Attempt(candidate, act.line, act.term, is_inferred=True))
        attempts[-1].term = act.term
        attempts[-1].is_pre_vote = act.is_pre_vote
        in_term.append(attempts[-1])

    attempt = in_term[-1]
    attempt.responses.add((voter, act.is_pre_vote))
    if act.kind is ActKind.REFUSE:
        attempt.refusals[voter] = f"refused ({act.why})"
    else:
        attempt.refusals[voter] = _GRANTED if act.is_pre_vote else "voted for it"


def _is_pre_vote_for(attempt: _Attempt, act: Act) -> bool:
    """Return whether a candidate's latest attempt is the pre-vote of the election that ``act`` shows."""
    return attempt.is_pre_vote and (_GRANTED in attempt.refusals.values() or _is_simultaneous(attempt, act))


def _is_simultaneous(attempt: _Attempt, act: Act) -> bool:
    return abs(act.line.time - attempt.line.time) <= CLOCK_SKEW_SECONDS


def _summarize(attempts: Sequence[_Attempt]) -> FailedElection:
    reasons = [*(reason for attempt in attempts for reason in attempt.reasons), attempts[-1].end_reason]
    terms = [attempt.term for attempt in attempts if attempt.term is not None]

    refusals: dict[str, str] = {}
    for attempt in attempts:
        for member, reason in attempt.refusals.items():
            # Any reason says more than silence, and a voter's own reason says the most.
            if refusals.get(member, NO_RESPONSE) in (NO_RESPONSE, _GRANTED) or reason.startswith("refused ("):
                refusals[member] = reason
    for member in refusals:
        if len(attempts) > 1 and all(attempt.refusals.get(member) == _GRANTED for attempt in attempts):
            refusals[member] = "granted each pre-vote"

    return FailedElection(
        candidate=attempts[0].candidate,
        times=sum(attempt.was_candidate for attempt in attempts),
        terms=(min(terms), max(terms)) if terms else (),
        first=attempts[0].line,
        last=attempts[-1].line,
        votes=max((attempt.votes for attempt in attempts if attempt.votes is not None), default=None),
        voters=max(attempt.voters for attempt in attempts),
        needed=max(attempt.needed for attempt in attempts),
        refusals=refusals,
        reasons=tuple(dict.fromkeys(filter(None, reasons))),
        is_inferred=any(attempt.is_inferred for attempt in attempts),
    )
