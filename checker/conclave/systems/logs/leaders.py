"""The table of leaders: who led when, how long there was no leader, why each election began, and who led at once.

The input is a list of facts, such as that a node seeks the leadership, leads, or stops leading. ``leader_periods``
sorts them by time, and makes a period of each election. A leadership ends when the leader steps down or fails, or when
a majority turns away from it. A leader that crashes logs nothing, and a follower learns of a leader late, so each
duration is a pair of bounds. The table trusts the clocks of all members, and no verdict uses it.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from math import inf
from typing import Any, NamedTuple

from conclave.systems.logs.endings import CAUSES, FAILOVER_RESULTS, OWN_DECISIONS, Ending
from conclave.systems.logs.event import Fact, FactKind, Logs
from conclave.systems.logs.leader_facts import CLOCK_SKEW_SECONDS
from conclave.systems.logs.log_line import Line


class Bounds(NamedTuple):
    """What the lines show of a duration, in seconds. ``most`` is None if they set no limit."""

    least: float = 0
    most: float | None = None


@dataclass(frozen=True)
class LeaderPeriod:
    """A period in which one node was the leader.

    term: 0 if the system has no terms.
    latest_term: if no line gives its term, the latest that it may be; or else 0.
    line: the first line that shows this leader.
    is_late: whether it was elected at an unknown time before ``line``.
    is_implied: whether ``line`` only implies that it has led, perhaps long ago.
    end: the line at which it no longer leads; unless ``is_end_exact``, it may have stopped earlier.
    is_lasting: whether it leads to the end of its own log, unchallenged.
    vacancy: the preceding time without a leader.
    why: the cause of the election, if a line gives one.
    how_it_ended: what the leader's own log says of the end.
    is_hearsay: whether only a follower names this leader.
    overlap: a sentence about a later leader that is elected while this one still calls itself leader.
    """

    leader: Any
    term: int
    latest_term: int
    line: Line
    is_late: bool
    is_implied: bool
    end: Line | None
    is_end_exact: bool
    is_lasting: bool
    length: Bounds
    vacancy: Bounds
    why: str
    how_it_ended: str
    is_hearsay: bool
    overlap: str

    @property
    def seconds(self) -> float | None:
        return self.length.most

    @property
    def gap(self) -> float | None:
        return self.vacancy.most


@dataclass
class _Leadership:
    """An election, the facts up to the next one, and the leader's next ``ENDS``, which may come after these.

    signs: the leader's own lines that show it leading, in order. They may go on after the next election.
    """

    election: Fact
    facts: list[Fact] = field(default_factory=list)
    stop: Fact | None = None
    signs: list[Line] = field(default_factory=list)

    @property
    def is_late(self) -> bool:
        return self.election.is_late or self.election.is_implied

    def close(self, stop: Fact) -> None:
        """End it. If the leader has acted as a follower well before, lines are missing, and ``stop`` is of no use."""
        if self.stop is None or stop.line.time <= self.stop.line.time + CLOCK_SKEW_SECONDS:
            self.stop = stop


class _End(NamedTuple):
    """The lines between which a leadership has ended. Either is None if no line sets that limit."""

    earliest: Line | None
    latest: Line | None


def leader_periods(facts: Sequence[Fact], logs: Logs) -> list[LeaderPeriod]:
    prelude, leaderships = _split_at_elections(sorted(facts, key=lambda fact: fact.line.time), logs)
    if not leaderships:
        return []

    periods = []
    vacancy, cause = _first_election(prelude, leaderships[0], logs)
    for k, (current, successor) in enumerate(zip(leaderships, [*leaderships[1:], None], strict=True)):
        rival = next(_rivals(current, leaderships, k + 1, logs), None)
        is_direct = _is_direct(current, successor, logs)
        end = _end_of(current, successor, is_direct, logs)
        is_beside = rival is not None and not _deposes(rival, current, logs)
        is_beside |= successor is not None and _is_by_lock(logs) and _outlasts(current, successor)
        if is_beside:
            end = _End(current.signs[-1], current.stop.line if current.stop else None)
        is_lasting = successor is None and end.latest is None and _is_unchallenged(current, logs)
        periods.append(_period(current, end, is_lasting, vacancy, cause, rival))
        if successor is not None:
            vacancy = Bounds() if is_beside else _vacancy(end, successor.election, is_direct)
            cause = "" if successor.is_late else _cause(current, successor.election, is_direct, logs)
    return periods


def _split_at_elections(ordered: Sequence[Fact], logs: Logs) -> tuple[list[Fact], list[_Leadership]]:
    """Return the facts before the first election, and the leaderships."""
    prelude: list[Fact] = []
    leaderships: list[_Leadership] = []
    latest: dict[Any, _Leadership] = {}
    for fact in ordered:
        current = leaderships[-1] if leaderships else None
        if fact.kind is not FactKind.LEADS:
            (current.facts if current else prelude).append(fact)
        elif current and _is_confirmed_by(current, fact):
            current.election = replace(fact, line=current.election.line)
        else:
            latest[fact.node] = _Leadership(fact)
            leaderships.append(latest[fact.node])

        if (own := latest.get(fact.node)) is None:
            continue
        if own.stop is None and _shows_leading(fact):
            own.signs.append(fact.line)
        if fact.kind is FactKind.ENDS:
            latest.pop(fact.node).close(fact)
        elif fact.kind is FactKind.STARTS and not _is_by_lock(logs):  # a database may outlive its agent
            latest.pop(fact.node).close(replace(fact, kind=FactKind.ENDS, why=Ending.RESTARTED))
        elif fact.kind is FactKind.YIELDS and own.signs and fact.line.time > own.signs[0].time:
            own.stop = own.stop or replace(fact, kind=FactKind.ENDS, is_late=True)

    # A voter logs when it stops leading, so until then it has written each line as a leader.
    if logs.evidence is not None and logs.evidence.has_votes:
        for node, leadership in latest.items():
            if leadership.signs and leadership.stop is None and (acts := logs.evidence.acts.get(node)):
                leadership.signs.append(acts[-1].line)
    return prelude, leaderships


def _is_by_lock(logs: Logs) -> bool:
    return logs.evidence is not None and not logs.evidence.has_votes


def _shows_leading(fact: Fact) -> bool:
    if fact.kind is FactKind.ENDS:
        return not fact.is_late and fact.why != Ending.RESTARTED
    return fact.kind is FactKind.HOLDS or (fact.kind is FactKind.LEADS and not (fact.is_late or fact.is_implied))


def _is_confirmed_by(current: _Leadership, fact: Fact) -> bool:
    """Return whether a fact only shows an implied leader again, with no sign of another election."""
    is_open = current.election.is_implied and current.stop is None
    return is_open and fact.node == current.election.node and fact.is_late and not fact.term


def _rivals(current: _Leadership, leaderships: Sequence[_Leadership], start: int, logs: Logs) -> Iterator[_Leadership]:
    """Yield the later leaders that lead while ``current`` still does, or that come out of the same election."""
    if not current.signs or not current.signs[0].time:
        return
    first = current.signs[0].time
    last = current.signs[-1].time
    seeking = set()
    for k in range(start, len(leaderships)):
        later = leaderships[k]
        if later.election.line.time > last + CLOCK_SKEW_SECONDS:
            return
        seeking |= {fact.node for fact in leaderships[k - 1].facts if fact.kind is FactKind.SEEKS}
        if not later.signs or later.election.node == current.election.node:
            continue
        since = later.signs[0].time
        is_same_term = 0 < current.election.term == later.election.term
        is_same_election = is_same_term or (since - first <= CLOCK_SKEW_SECONDS and later.election.node not in seeking)
        has_stopped = current.stop is not None and current.stop.line.time <= since
        is_unopposed = not has_stopped and not _deposes(later, current, logs)
        if since < last or (is_same_election and is_unopposed):
            yield later


def _deposes(later: _Leadership, current: _Leadership, logs: Logs) -> bool:
    """Return whether an election ends the earlier leadership, even if that leader has not noticed."""
    return _is_by_lock(logs) or later.election.term > current.election.term


def _outlasts(current: _Leadership, successor: _Leadership) -> bool:
    """Return whether the leader's own lines show it leading after the next election."""
    return bool(current.signs) and current.signs[-1].time > successor.election.line.time


def _describe_overlap(current: _Leadership, rival: _Leadership) -> str:
    old = current.election.node
    new = rival.election.node
    last = current.signs[-1]
    since = rival.signs[0]
    text = (
        f"{old} and {new} lead at once, by their own lines and clocks: {new} leads at {since.when} ({since.location})"
    )
    terms = current.election.term, rival.election.term
    suffix = f"; their terms are {terms[0]} and {terms[1]}" if all(terms) else ""
    if last.time > since.time:
        return f"{text}, and {old} still at {last.when} ({last.location}){suffix}"
    first = current.signs[0]
    return f"{text}, and no line before that ends the lead of {old} from {first.when} ({first.location}){suffix}"


def _how_it_ended(stop: Fact | None) -> str:
    if stop is None or not stop.why:
        return ""
    return f"it {stop.why}" + (f" at {stop.line.when}" if stop.why == Ending.RESTARTED and stop.line.clock else "")


def _period(
    current: _Leadership, end: _End, is_lasting: bool, vacancy: Bounds, cause: str, rival: _Leadership | None
) -> LeaderPeriod:
    election = current.election
    is_end_exact = end.latest is not None and end.earliest is end.latest
    least = _seconds_between(election.line, end.earliest) or 0
    most = None if current.is_late else _seconds_between(election.line, end.latest)
    return LeaderPeriod(
        leader=election.node,
        term=election.term,
        latest_term=election.latest_term,
        line=election.line,
        is_late=current.is_late,
        is_implied=election.is_implied,
        end=end.latest,
        is_end_exact=is_end_exact,
        is_lasting=is_lasting,
        length=Bounds(least, most),
        vacancy=vacancy,
        why=cause,
        how_it_ended=_how_it_ended(current.stop),
        is_hearsay=election.is_hearsay,
        overlap=_describe_overlap(current, rival) if rival else "",
    )


def _seconds_between(first: Line | None, second: Line | None) -> float | None:
    if first is None or second is None or not (first.time and second.time):
        return None
    return max(second.time - first.time, 0)


def _has_all_logs(logs: Logs) -> bool:
    return not (logs.missing or logs.down or logs.is_size_unknown)


def _is_direct(current: _Leadership, successor: _Leadership | None, logs: Logs) -> bool:
    """Return whether the logs show the very next election, or else that there was none."""
    if successor is None:
        return _has_all_logs(logs)
    if successor.is_late:
        return False

    old = current.election
    new = successor.election
    if old.term and new.term == old.term + 1:
        return True
    others = logs.ends.keys() - {old.node, new.node}
    since = min(current.stop.line.time if current.stop else inf, new.line.time)
    until = new.line.time - CLOCK_SKEW_SECONDS
    return _has_all_logs(logs) and all(logs.begins[name] <= since and until <= logs.ends[name] for name in others)


def _end_of(current: _Leadership, successor: _Leadership | None, is_direct: bool, logs: Logs) -> _End:
    if current.stop is not None and _is_exact_end(current, current.stop, is_direct or _is_by_lock(logs)):
        return _End(current.stop.line, current.stop.line)
    latest = min(_lines_after_end(current, successor, logs), key=lambda line: line.time, default=None)
    return _End(_last_sign_of_life(current, latest), latest)


def _is_exact_end(current: _Leadership, stop: Fact, is_direct: bool) -> bool:
    """Return whether the leader has logged the end as it happened, and not when it heard of it."""
    if stop.why in FAILOVER_RESULTS:
        return True
    if stop.is_late or stop.why == Ending.RESTARTED or stop not in current.facts:
        return False
    return is_direct or stop.why in OWN_DECISIONS


def _lines_after_end(current: _Leadership, successor: _Leadership | None, logs: Logs) -> Iterator[Line]:
    """Yield each line at which the leadership must be over."""
    if current.stop is not None:
        yield current.stop.line
    if successor is not None and _replaces(successor.election, current.election):
        # A leader that hands over still leads during the candidacy, which only its own log would show.
        has_both_logs = current.election.node in logs.ends and not successor.is_late
        candidacy = _candidacy(current.facts, successor.election) if has_both_logs else None
        yield (candidacy or successor.election).line
    if _has_all_logs(logs) and (desertion := _desertion(current.facts, len(logs.nodes))):
        yield desertion


def _replaces(later: Fact, earlier: Fact) -> bool:
    lacks_later_term = 0 < later.term <= earlier.term
    return not (later.is_implied or lacks_later_term)


def _last_sign_of_life(current: _Leadership, latest_end: Line | None) -> Line | None:
    """Only the leader's own lines count: a follower goes on naming a leader that has crashed."""
    until = latest_end.time if latest_end else inf
    if current.stop is not None:  # a leader that wakes from a pause acts as one for a moment before it steps down
        until = min(until, current.stop.line.time - CLOCK_SKEW_SECONDS)
    own = (fact for fact in reversed(current.facts) if fact.node == current.election.node)
    holds = (fact.line for fact in own if fact.kind is FactKind.HOLDS and fact.line.time < until)
    return next(holds, None if current.is_late else current.election.line)


def _desertion(facts: Sequence[Fact], size: int) -> Line | None:
    """Return the line at which a majority seeks a new leader, unless the old one acts as the leader again."""
    seeking = set()
    since = None
    for fact in facts:
        if fact.kind is FactKind.SEEKS:
            seeking.add(fact.node)
        elif fact.kind in (FactKind.GIVES_UP, FactKind.LOSES):
            seeking.discard(fact.node)

        if fact.kind is FactKind.HOLDS or (fact.kind is FactKind.GIVES_UP and not seeking):
            since = None
        elif since is None and 2 * len(seeking) > size:
            since = fact.line
    return since


def _is_unchallenged(current: _Leadership, logs: Logs) -> bool:
    """Return whether the leader has a log, and nobody is left seeking another leader."""
    seeking = set()
    for fact in current.facts:
        if fact.kind is FactKind.SEEKS:
            seeking.add(fact.node)
        elif fact.kind is FactKind.GIVES_UP:
            seeking.discard(fact.node)
    return not seeking and not current.election.is_implied and current.election.node in logs.ends


def _vacancy(end: _End, election: Fact, is_direct: bool) -> Bounds:
    if election.is_implied:
        return Bounds()
    least = _seconds_between(end.latest, election.line) if is_direct else 0
    return Bounds(least or 0, _seconds_between(end.earliest, election.line))


def _candidacy(facts: Sequence[Fact], election: Fact) -> Fact | None:
    """Return the winner's last candidacy, unless that was for another term."""
    own = (fact for fact in reversed(facts) if fact.kind is FactKind.SEEKS and fact.node == election.node)
    return next((fact for fact in own if election.term in (0, fact.term)), None)


def _first_election(prelude: Sequence[Fact], first: _Leadership, logs: Logs) -> tuple[Bounds, str]:
    """Return the time without a leader since the first start of a member, and the cause of the first election."""
    if first.is_late:
        return Bounds(), ""

    candidacy = _candidacy(prelude, first.election)
    cause = candidacy.why if candidacy else ""
    start = next((fact.line for fact in prelude if fact.kind is FactKind.STARTS), None)
    seconds = _seconds_between(start, first.election.line)
    if start and (_has_all_logs(logs) or first.election.term == 1):
        return Bounds(seconds or 0, seconds), cause or "start"
    return Bounds(0, seconds), cause or _timeout(prelude, candidacy)


def _cause(previous: _Leadership, election: Fact, is_direct: bool, logs: Logs) -> str:
    """Return why an election began, or "" if no line says it."""
    candidacy = _candidacy(previous.facts, election)
    if candidacy and candidacy.why:
        return candidacy.why

    stop = previous.stop
    began = (candidacy or election).line.time
    is_next_election = is_direct or _has_all_logs(logs)  # else an unseen leader may lie between
    if is_next_election and stop and stop.why in CAUSES and stop.line.time <= began:
        return f"{stop.node} {stop.why}"
    return _timeout(previous.facts, candidacy)


def _timeout(facts: Sequence[Fact], candidacy: Fact | None) -> str:
    """Say that the winner has timed out, if its line before the candidacy does."""
    if candidacy is None:
        return ""
    kinds = FactKind.TIMES_OUT, FactKind.SEEKS, FactKind.GIVES_UP, FactKind.STARTS
    earlier = [fact for fact in facts[: facts.index(candidacy)] if fact.node == candidacy.node and fact.kind in kinds]
    return f"{candidacy.node} timed out" if earlier and earlier[-1].kind is FactKind.TIMES_OUT else ""
