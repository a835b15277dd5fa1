"""Checks the safety rules of an election on acts, in linear time, without a model or a search.

A breach quotes the lines that prove it. That a member did *not* act is concluded only if its log covers the whole term.
Only the rule about locks compares the clocks of different members.
"""

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import NamedTuple

from conclave.base.numerals import agreeing, plural
from conclave.semantics.traces.trace_text import join_with_and
from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.log_line import Line

CLOCK_SKEW_SECONDS = 10.0
"""Allowed skew, in addition to the offsets between the beginnings and the ends of the logs."""

ZONE_SECONDS = 900.0
ZONE_TOLERANCE = 120.0
"""Time zones differ by multiples of 15 minutes, so an overlap close to such a multiple proves nothing."""

UNDATED_SECONDS = 1e8
"""A jump back in time beyond this is no disorder: a line without a date counts as of 1972."""

WITHOUT_QUORUM = "a leader without a quorum"
NOT_CAST = "a vote that was not cast"
NO_CANDIDATE = "a vote without a candidate"


@dataclass(frozen=True)
class Breach:
    """A violated rule, with a description and the lines that prove it. The last line is the violation."""

    rule: str
    text: str
    lines: tuple[Line, ...]


def find_breaches(evidence: Evidence, is_complete: bool = True, quorum: int = 0) -> list[Breach]:
    """Return the violated rules in chronological order.

    is_complete: whether no line is missing or unreadable.
    quorum: the number of votes that elect, if not a majority.
    """
    rules = _RuleChecker(evidence, quorum)
    violations = [*rules.two_leaders(), *rules.two_votes(), *rules.older_logs(), *rules.decreasing_terms()]
    if is_complete:  # these rules argue from the absence of a line
        violations += [*rules.too_few_votes(), *rules.unelected(), *rules.unreceived_votes()]
        violations += [*rules.unconfirmed_acts(), *rules.dissent(), *rules.two_holders()]

    # Several rules or lines may show one breach: keep one for each description, and then one for each line.
    by_text = {breach.text: breach for breach in reversed(violations)}
    by_line = {(breach.lines[-1].file, breach.lines[-1].number): breach for breach in by_text.values()}
    return sorted(by_line.values(), key=lambda breach: (breach.lines[-1].time, breach.lines[-1].number))


def find_cluster_reset(evidence: Evidence) -> Line | None:
    """Return the line at which the cluster was recreated or restored: most members restart in earlier terms."""
    resets = []
    for acts in evidence.acts.values():
        highest = 0
        for act in acts:
            is_new = act.kind is ActKind.START and act.term is not None and act.term <= 1 < highest
            if is_new or (act.kind is ActKind.RESET and highest):
                resets.append(act.line)
                break
            highest = max(highest, act.term or 0)

    if 2 * len(resets) <= len(evidence.acts):
        return None
    return min(resets, key=lambda line: line.time)


def disputed(evidence: Evidence) -> Iterator[tuple[str, Act]]:
    """Yield each act that names a leader of a term which another member won, together with that winner."""
    acts = [(node, act) for node, act in evidence.all_acts if act.term is not None]
    winners = {act.term: node for node, act in acts if act.kind is ActKind.WIN and not act.is_pre_vote}
    for _, act in acts:
        if act.kind in (ActKind.FOLLOW, ActKind.RECALL) and act.other and winners.get(act.term, act.other) != act.other:
            yield winners[act.term], act


class _RuleChecker:
    def __init__(self, evidence: Evidence, quorum: int) -> None:
        self.evidence = evidence
        self.quorum = quorum
        self.term = evidence.term
        self.acts = evidence.all_acts

        identified = {node: acts for node, acts in evidence.acts.items() if node not in evidence.ambiguous}
        self.coverage = {node: _TermCoverage(acts) for node, acts in identified.items()}
        self.logged = {(node, act.kind, act.term) for node, act in self.acts if not act.is_pre_vote}
        kinds = ActKind.COUNT, ActKind.VOTE, ActKind.FOLLOW
        self.heard = {(peer, term) for kind in kinds for node, term, peer, _ in self.binding_acts(kind) if peer != node}
        """The (member, term) pairs in which a message of that member arrived, which proves that it stored the term."""

    def of_kind(self, kind: ActKind) -> Iterator[tuple[str, Act]]:
        return ((node, act) for node, act in self.acts if act.kind is kind)

    def binding_acts(self, kind: ActKind) -> Iterator[tuple[str, int, str, Act]]:
        """Yield (member, term, other member, act) for the acts that name both and are not pre-votes."""
        for node, act in self.of_kind(kind):
            if act.term is not None and act.other is not None and not act.is_pre_vote:
                yield node, act.term, act.other, act

    def differ(self, a: str, b: str) -> bool:
        logs = self.evidence.acts
        ambiguous = self.evidence.ambiguous
        return a != b and ((a in logs and b in logs) or (a not in ambiguous and b not in ambiguous))

    def two_leaders(self) -> Iterator[Breach]:
        """Each term has at most one leader, according to the leaders themselves and their followers."""
        named = [(act.term, node, act) for node, act in self.of_kind(ActKind.WIN) if not act.is_pre_vote]
        named.sort(key=lambda claim: claim[2].line.time)
        named += [(term, peer, act) for _, term, peer, act in self.binding_acts(ActKind.FOLLOW)]

        first: dict[int, tuple[str, Act]] = {}
        for term, leader, act in named:
            if term is None or (act.kind is ActKind.FOLLOW and leader in self.evidence.ambiguous):
                continue
            rival, earlier = first.setdefault(term, (leader, act))
            if self.differ(rival, leader):
                text = f"{rival} and {leader} both lead in {self.term} {term}"
                yield Breach(f"two leaders in one {self.term}", text, (earlier.line, act.line))

    def two_votes(self) -> Iterator[Breach]:
        """A member votes once in a term. A crash may undo a vote that nobody has counted."""
        counted = {(peer, term, node) for node, term, peer, _ in self.binding_acts(ActKind.COUNT)}
        first: dict[tuple[str, int], tuple[str, Act, int | None]] = {}
        for voter, term, candidate, act, restarts in self._votes():
            choice, earlier, restarts_then = first.setdefault((voter, term), (candidate, act, restarts))
            if restarts not in (None, restarts_then) and (voter, term, choice) not in counted:
                first[voter, term] = candidate, act, restarts
            elif self.differ(choice, candidate):
                text = f"{voter} votes for {choice} and for {candidate} in {self.term} {term}"
                yield Breach(f"two votes in one {self.term}", text, (earlier.line, act.line))

    def _votes(self) -> Iterator[tuple[str, int, str, Act, int | None]]:
        """Yield voter, term, candidate, act, and the voter's restarts so far; None if the candidate logs the vote."""
        for node, acts in self.evidence.acts.items():
            restarts = 0
            for act in acts:
                restarts += act.kind in (ActKind.START, ActKind.RESET)
                if act.kind is ActKind.VOTE and act.term is not None and act.other and not act.is_pre_vote:
                    yield node, act.term, act.other, act, restarts
        for node, term, peer, act in self.binding_acts(ActKind.COUNT):
            if peer not in self.evidence.ambiguous:
                yield peer, term, node, act, None

    def older_logs(self) -> Iterator[Breach]:
        """A member does not vote for a candidate whose log is older than its own."""
        for node, act in self.of_kind(ActKind.VOTE):
            if act.voter_log and act.ballot and act.ballot < act.voter_log:
                text = f"{node} votes for {act.other}, whose log is older than its own"
                yield Breach("a vote for an older log", text, (act.line,))

    def decreasing_terms(self) -> Iterator[Breach]:
        """A member's term never decreases. A crash may undo terms that nobody has observed."""
        for node, acts in self.evidence.acts.items():
            last: Act | None = None
            stored: Act | None = None
            for act in acts:
                if act.kind not in (ActKind.TERM, ActKind.START, ActKind.RESET):
                    continue

                before = last if act.kind is ActKind.TERM else stored
                is_lower = before and before.term is not None and act.term is not None and act.term < before.term
                if before and act.term is not None and is_lower and _in_order(before.line, act.line):
                    later = f"enters {self.term} {act.term + 1}" if act.is_implied else f"in {self.term} {act.term}"
                    text = f"{node} is in {self.term} {before.term}, and later {later}"
                    yield Breach(f"a falling {self.term}", text, (before.line, act.line))
                    stored = None
                last = act
                if act.kind is ActKind.RESET:
                    stored = None
                elif (node, act.term) in self.heard and node not in self.evidence.ambiguous:
                    stored = act

    def too_few_votes(self) -> Iterator[Breach]:
        """A winner has counted the votes of a quorum."""
        for node, acts in self.evidence.acts.items():
            candidacy: Act | None = None
            voters: set[str | None] = set()
            for act in acts:
                if act.kind in (ActKind.STAND, ActKind.START, ActKind.RESET):
                    candidacy = act if act.kind is ActKind.STAND else None
                    voters = {node}
                elif act.kind is ActKind.COUNT:
                    voters.add(act.other)
                elif act.kind is ActKind.WIN:
                    yield from self._check_victory(node, act, candidacy, len(voters))

    def _check_victory(self, node: str, win: Act, candidacy: Act | None, counted: int) -> Iterator[Breach]:
        # Counting lines proves something only if the log shows the whole candidacy.
        is_countable = (
            candidacy is not None
            and candidacy.is_whole
            and candidacy.line.file == win.line.file
            and candidacy.term == win.term
        )
        votes = counted if win.votes is None and is_countable else win.votes
        needed = self.quorum or max(win.needed, win.voters // 2 + 1)
        if votes is None or votes >= needed:
            return

        if win.other:
            verb = f"elects {win.other}"
        elif win.is_pre_vote:
            verb = "wins a pre-vote"
        else:
            verb = "wins"
        quorum = f"{plural(needed, 'vote')} that {agreeing(needed, 'is', 'are')} needed"
        lines = (candidacy.line, win.line) if candidacy else (win.line,)
        yield Breach(WITHOUT_QUORUM, f"{node} {verb} with {votes} of the {quorum}", lines)

    def unelected(self) -> Iterator[Breach]:
        """A member leads only after it has won."""
        if not any(act.kind in (ActKind.WIN, ActKind.START, ActKind.RESET) for _, act in self.acts):
            return  # the lines may have been filtered
        for node, acts in self.evidence.acts.items():
            last: Act | None = None
            for act in acts:
                if act.kind is ActKind.LEAD and last is not None and _in_order(last.line, act.line):
                    yield Breach(WITHOUT_QUORUM, f"{node} leads without having won", (last.line, act.line))
                if act.kind is ActKind.YIELD:
                    last = act
                elif act.kind is ActKind.LEAD or (act.kind is ActKind.WIN and not act.is_pre_vote):
                    last = act if act.other not in (None, node) else None

    def unreceived_votes(self) -> Iterator[Breach]:
        """A member counts only votes that it has received since it started."""
        for node, acts in self.evidence.acts.items():
            start: Act | None = None
            heard: set[object] = set()
            last: dict[str | None, Line] = {}
            for act in acts:
                if act.kind is ActKind.START:
                    start = act
                    heard = set()
                    last = {}
                elif act.kind is ActKind.HEAR:
                    heard.add((act.other, act.ballot))
                    last[act.other] = act.line

                is_new = act.kind is ActKind.COUNT and act.ballot and (act.other, act.ballot) not in heard
                if is_new and start is not None and heard and start.line.file == act.line.file:
                    text = f"{node} counts a vote of {act.other} that it has not received"
                    yield Breach(NOT_CAST, text, (last.get(act.other, start.line), act.line))

    def proof_of_absence(self, node: str, kind: ActKind, term: int) -> tuple[Line, ...]:
        """Return the lines between which a member would have logged such an act but did not; otherwise ()."""
        if kind not in self.evidence.always_logged or node not in self.coverage or (node, kind, term) in self.logged:
            return ()
        return self.coverage[node].enclosing_lines(term)

    def unconfirmed_acts(self) -> Iterator[Breach]:
        """An act that one member attributes to another appears in the other's log, if that covers the term."""
        for kind, other_kind, rule, text in (
            (ActKind.COUNT, ActKind.VOTE, NOT_CAST, "{node} counts a vote of {other}, which has not voted"),
            (ActKind.FOLLOW, ActKind.WIN, WITHOUT_QUORUM, "{node} follows {other}, which has not won"),
            (ActKind.VOTE, ActKind.STAND, NO_CANDIDATE, "{node} votes for {other}, which is no candidate"),
        ):
            for node, term, peer, act in self.binding_acts(kind):
                if peer != node and (lines := self.proof_of_absence(peer, other_kind, term)):
                    description = f"{text.format(node=node, other=peer)} in {self.term} {term}"
                    yield Breach(rule, description, (*lines, act.line))

        if self.evidence.voters:
            yield from self._unconfirmed_victories()

    def _unconfirmed_victories(self) -> Iterator[Breach]:
        """A winner has a quorum among the voters that may have voted, by their own logs."""
        voters = self.evidence.voters
        for node, act in self.of_kind(ActKind.WIN):
            if act.term is not None:
                silent = {name: self.proof_of_absence(name, ActKind.VOTE, act.term) for name in voters if name != node}
                silent = {name: lines for name, lines in silent.items() if lines}
                if len(voters) - len(silent) < (self.quorum or len(voters) // 2 + 1):
                    text = f"{node} wins {self.term} {act.term} without a vote of {join_with_and(silent)}"
                    yield Breach(WITHOUT_QUORUM, text, (*(line for span in silent.values() for line in span), act.line))

    def dissent(self) -> Iterator[Breach]:
        """A failover begins only if a quorum sees the primary down."""
        if not self.evidence.voters:
            return

        against: dict[tuple[str, int | None], dict[str, Line]] = {}
        for node, term, peer, act in self.binding_acts(ActKind.DISSENT):
            against.setdefault((peer, term), {})[node] = act.line

        for node, act in self.of_kind(ActKind.STAND):
            lines = against.get((node, act.term), {})
            if lines and len(self.evidence.voters) - len(lines) < act.needed:
                text = (
                    f"{node} begins a failover, for which {plural(act.needed, 'member')} must see the primary down; "
                    f"{join_with_and(lines)} never saw it down before it was replaced"
                )
                yield Breach("a failover without a quorum", text, (*lines.values(), act.line))

    def two_holders(self) -> Iterator[Breach]:
        """One member holds the lock at a time, as far as clocks can be trusted.

        If A logs renewals from 10:00 to 10:10, and B from 10:04 to 10:06, then ``late`` and ``early`` are 6 minutes:
        B's clock would have to be off by so much, in one direction or the other, for the holds to be apart.
        """
        acts = {node: log for node, log in self.evidence.acts.items() if log and log[0].line.time}
        holds = sorted((h for node, log in acts.items() for h in _holds(node, log)), key=lambda h: h.first.time)
        hold_counts = Counter(hold.node for hold in holds)

        longest: _Hold | None = None
        for hold in holds:
            if longest is not None and hold.node not in (longest.node, longest.after):
                # Logs that were collected together begin and end at about the same time, which estimates the offset.
                shifts = [acts[longest.node][k].line.time - acts[hold.node][k].line.time for k in (0, -1)]
                late = longest.last.time - hold.first.time
                early = hold.last.time - longest.first.time

                # No clock offset explains a hold inside the other member's only hold.
                is_nested = hold.before == hold.after == longest.node and hold_counts[longest.node] == 1
                skew = 0 if is_nested else CLOCK_SKEW_SECONDS
                overlaps = late > skew + max(0, *shifts) and early > skew - min(0, *shifts)
                if overlaps and not _may_be_time_zone(late):
                    text = f"{hold.node} holds the lock while {longest.node} keeps renewing it"
                    yield Breach("two leaders at one time", text, (longest.first, longest.last, hold.first))
            if longest is None or hold.last.time > longest.last.time:
                longest = hold


def _may_be_time_zone(seconds: float) -> bool:
    is_near_multiple = (seconds + ZONE_TOLERANCE) % ZONE_SECONDS < 2 * ZONE_TOLERANCE
    return seconds > ZONE_SECONDS - ZONE_TOLERANCE and is_near_multiple


def _in_order(first: Line, second: Line) -> bool:
    """Return whether ``second`` was written after ``first``. Pasted or merged lines may be out of order."""
    return second.time >= first.time or first.time - second.time > UNDATED_SECONDS


@dataclass
class _Hold:
    """A period in which a member held the lock, with the leaders that it followed before and after."""

    node: str
    first: Line
    last: Line
    before: str | None
    after: str | None = None


def _holds(node: str, acts: Sequence[Act]) -> list[_Hold]:
    holds: list[_Hold] = []
    followed = None
    closed = 0
    is_held = False
    for act in acts:
        if act.kind is ActKind.HOLD and is_held and act.is_whole:
            holds[-1].last = act.line
        elif act.kind is ActKind.HOLD:
            holds.append(_Hold(node, act.line, act.line, followed))
        elif act.kind is ActKind.FOLLOW:
            for hold in holds[closed:]:
                hold.after = act.other
            followed = act.other
            closed = len(holds)

        is_released = act.kind in (ActKind.DROP, ActKind.FOLLOW, ActKind.START)
        is_held = act.kind is ActKind.HOLD or (is_held and not is_released)
    return holds


class _CoveredTerms(NamedTuple):
    first: int
    last: int
    opening: Line
    closing: Line


class _TermCoverage:
    """The terms that a member's log covers from beginning to end.

    If one file shows the terms 3, 4 and 5 in a row, it covers 4: the lines for 3 and 5 enclose all that the member did
    then. It does not cover 3, which may have begun earlier, nor yet 5. A restart or another file may hide lines.
    """

    def __init__(self, acts: Sequence[Act]) -> None:
        self.spans: list[_CoveredTerms] = []
        marks = [act for act in acts if act.kind in (ActKind.TERM, ActKind.START, ActKind.RESET, ActKind.FOLLOW)]
        marks = [act for act in marks if act.term is not None or (act.kind is not ActKind.FOLLOW and not act.is_whole)]

        entered: Line | None = None
        for old, new in pairwise(marks):
            is_interrupted = new.kind in (ActKind.START, ActKind.RESET) or old.line.file != new.line.file
            if is_interrupted or old.term is None or new.term is None or new.term < old.term:
                entered = None
                continue

            if new.term > old.term:
                if entered is not None:
                    self.spans.append(_CoveredTerms(old.term, old.term, entered, new.line))
                if old.line is new.line and new.term > old.term + 1:  # the line itself shows the jump
                    self.spans.append(_CoveredTerms(old.term + 1, new.term - 1, new.line, new.line))
                entered = old.line
            if new.kind is ActKind.FOLLOW and entered is not None:  # the election of this term is over
                self.spans.append(_CoveredTerms(new.term, new.term, entered, new.line))
                entered = None

        self.spans.sort(key=lambda span: span.first)

    def enclosing_lines(self, term: int) -> tuple[Line, ...]:
        """Return the lines that enclose ``term``, or () if the log does not cover all of it."""
        index = bisect_right(self.spans, term, key=lambda span: span.first) - 1
        if index < 0 or self.spans[index].last < term:
            return ()
        span = self.spans[index]
        return tuple(dict.fromkeys((span.opening, span.closing)))
