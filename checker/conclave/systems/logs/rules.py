"""The rules of an election, decided on what lines say: in linear time, without a model and without a search.

A breach quotes the lines that prove it. That a member did *not* do something is only concluded if its log covers the
whole term, and only the rule about locks looks at clocks.
"""

from __future__ import annotations

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

from conclave.runs.words import listed
from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.event import Line

SKEW = 10.0
"""Seconds by which clocks may differ, beyond what the beginnings and the ends of the logs show."""

ZONE, NEAR = 900.0, 120.0
"""Time zones differ by quarters of an hour: an overlap that is so near to such a time proves nothing."""


@dataclass(frozen=True)
class Breach:
    """A broken rule, what happened in words, and the lines that prove it; the last one is where it happened."""

    rule: str
    words: str
    lines: tuple[Line, ...]


def breaches(evidence: Evidence, is_whole: bool = True, quorum: int = 0) -> list[Breach]:
    """The rules that are broken, the earliest first.

    is_whole: whether no line is missing or unreadable. quorum: the votes that elect, if not those of a majority.
    """
    rules = _Rules(evidence, quorum)
    found = [*rules.two_leaders(), *rules.two_votes(), *rules.older_logs(), *rules.falling_terms()]
    if is_whole:
        found += [*rules.too_few_votes(), *rules.unelected(), *rules.unheard(), *rules.untold(), *rules.dissent()]
        found += rules.two_holders()
    said = {one.words: one for one in reversed(found)}
    at = {(one.lines[-1].file, one.lines[-1].number): one for one in said.values()}
    return sorted(at.values(), key=lambda one: (one.lines[-1].time, one.lines[-1].number))


def founded_anew(evidence: Evidence) -> Line | None:
    """Where a cluster was created again or restored from a backup: most members start in terms that they had left."""
    found = []
    for acts in evidence.acts.values():
        highest = 0
        for one in acts:
            is_new = one.does is Does.START and one.term is not None and one.term <= 1 < highest
            if is_new or (one.does is Does.RESET and highest):
                found.append(one.line)
                break
            highest = max(highest, one.term or 0)
    return min(found, key=lambda line: line.time) if 2 * len(found) > len(evidence.acts) else None


def disputed(evidence: Evidence) -> Iterator[tuple[str, Act]]:
    """Yield each act that names a leader of a term which another member won, together with that winner."""
    acts = [(node, act) for node, own in evidence.acts.items() for act in own if act.term is not None]
    winners = {act.term: node for node, act in acts if act.does is Does.WIN and not act.is_trial}
    for _, act in acts:
        if act.does in (Does.FOLLOW, Does.RECALL) and act.other and winners.get(act.term, act.other) != act.other:
            yield winners[act.term], act


class _Rules:
    """A method for each rule."""

    def __init__(self, evidence: Evidence, quorum: int) -> None:
        self.evidence, self.quorum, self.term = evidence, quorum, evidence.term
        self.all = [(node, one) for node, acts in evidence.acts.items() for one in acts]
        self.covers = {node: _Cover(acts) for node, acts in evidence.acts.items() if node not in evidence.unsure}
        self.own = {(node, one.does, one.term) for node, one in self.all if not one.is_trial}
        self.heard: dict[tuple[str, int], Act] = {}
        """The terms in which a message of a member has arrived: by then, that term was in its stable storage."""
        for does in (Does.COUNT, Does.VOTE, Does.FOLLOW):
            for node, term, other, one in self.about_others(does):
                if other != node:
                    self.heard.setdefault((other, term), one)

    def of(self, does: Does) -> Iterator[tuple[str, Act]]:
        """All such acts, each with its member."""
        return ((node, one) for node, one in self.all if one.does is does)

    def about_others(self, does: Does) -> Iterator[tuple[str, int, str, Act]]:
        """The binding ones that name a term and a member: who acts, the term, that member, and the act."""
        for node, one in self.of(does):
            if one.term is not None and one.other is not None and not one.is_trial:
                yield node, one.term, one.other, one

    def differ(self, a: str, b: str) -> bool:
        """Whether two names surely stand for two members."""
        logs, unsure = self.evidence.acts, self.evidence.unsure
        return a != b and ((a in logs and b in logs) or (a not in unsure and b not in unsure))

    def two_leaders(self) -> Iterator[Breach]:
        """At most one member leads in a term, by its own word or by that of a follower."""
        named = [(one.term, node, one) for node, one in self.of(Does.WIN) if not one.is_trial]
        named.sort(key=lambda one: one[2].line.time)
        named += [(term, other, one) for _, term, other, one in self.about_others(Does.FOLLOW)]
        first: dict[int, tuple[str, Act]] = {}
        for term, leader, one in named:
            if term is None or (one.does is Does.FOLLOW and leader in self.evidence.unsure):
                continue
            known, earlier = first.setdefault(term, (leader, one))
            if self.differ(known, leader):
                words = f"{known} and {leader} both lead in {self.term} {term}"
                yield Breach(f"two leaders in one {self.term}", words, (earlier.line, one.line))

    def two_votes(self) -> Iterator[Breach]:
        """A member votes once in a term. A crash may undo a vote that nobody has counted."""
        first: dict[tuple[str, int], tuple[str, Act]] = {}
        counted = {(other, term, node) for node, term, other, _ in self.about_others(Does.COUNT)}
        votes: list[tuple[str, int, str, Act, int]] = []
        for node, acts in self.evidence.acts.items():
            lives = 0
            for one in acts:
                lives += one.does in (Does.START, Does.RESET)
                if one.does is Does.VOTE and one.term is not None and one.other and not one.is_trial:
                    votes.append((node, one.term, one.other, one, lives))
        votes += [
            (other, term, node, one, -1)
            for node, term, other, one in self.about_others(Does.COUNT)
            if other not in self.evidence.unsure
        ]
        life_of: dict[tuple[str, int], int] = {}
        for voter, term, candidate, one, life in votes:
            key = voter, term
            known, earlier = first.setdefault(key, (candidate, one))
            is_restarted = life != life_of.setdefault(key, life)
            if life >= 0 and is_restarted and (voter, term, known) not in counted:
                first[key], life_of[key] = (candidate, one), life
            elif self.differ(known, candidate):
                words = f"{voter} votes for {known} and for {candidate} in {self.term} {term}"
                yield Breach(f"two votes in one {self.term}", words, (earlier.line, one.line))

    def older_logs(self) -> Iterator[Breach]:
        """A member does not vote for a candidate whose log is older than its own."""
        for node, one in self.of(Does.VOTE):
            if one.own and one.its and one.its < one.own:
                words = f"{node} votes for {one.other}, whose log is older than its own"
                yield Breach("a vote for an older log", words, (one.line,))

    def falling_terms(self) -> Iterator[Breach]:
        """The term of a member never falls. A crash may undo terms that nobody has heard of."""
        for node, acts in self.evidence.acts.items():
            last: Act | None = None
            stored: Act | None = None
            for one in acts:
                if one.does not in (Does.TERM, Does.START, Does.RESET):
                    continue
                before = last if one.does is Does.TERM else stored
                is_lower = before and before.term is not None and one.term is not None and one.term < before.term
                if before and is_lower and _in_order(before.line, one.line):
                    words = f"{node} is in {self.term} {before.term}, and later in {self.term} {one.term}"
                    yield Breach(f"a falling {self.term}", words, (before.line, one.line))
                    stored = None
                last = one
                if one.does is Does.RESET:
                    stored = None
                elif (node, one.term) in self.heard and node not in self.evidence.unsure:
                    stored = one

    def too_few_votes(self) -> Iterator[Breach]:
        """A member wins with the votes of a quorum, as it counts them itself."""
        for node, acts in self.evidence.acts.items():
            stood: Act | None = None
            voters: set[str | None] = set()
            for one in acts:
                if one.does in (Does.STAND, Does.START, Does.RESET):
                    stood, voters = (one if one.does is Does.STAND else None), {node}
                elif one.does is Does.COUNT:
                    voters.add(one.other)
                elif one.does is Does.WIN:
                    is_told = stood is not None and stood.is_whole and stood.line.file == one.line.file
                    is_told = is_told and stood is not None and stood.term == one.term
                    votes = len(voters) if one.votes is None and is_told else one.votes
                    needed = self.quorum or max(one.needed, one.voters // 2 + 1)
                    if votes is not None and votes < needed:
                        what = f"elects {one.other}" if one.other else "wins a pre-vote" if one.is_trial else "wins"
                        words = f"{node} {what} with {votes} of the {needed} votes that are needed"
                        yield Breach(WITHOUT_QUORUM, words, (*([stood.line] if stood else []), one.line))

    def unelected(self) -> Iterator[Breach]:
        """A member leads only after it has won."""
        if not any(one.does in (Does.WIN, Does.START, Does.RESET) for _, one in self.all):
            return  # somebody may have filtered the lines
        for node, acts in self.evidence.acts.items():
            last: Act | None = None
            for one in acts:
                if one.does is Does.LEAD and last is not None and _in_order(last.line, one.line):
                    yield Breach(WITHOUT_QUORUM, f"{node} leads without having won", (last.line, one.line))
                if one.does is Does.YIELD:
                    last = one
                elif one.does is Does.LEAD or (one.does is Does.WIN and not one.is_trial):
                    last = one if one.other not in (None, node) else None

    def unheard(self) -> Iterator[Breach]:
        """A member counts only votes that it has received since it started."""
        for node, acts in self.evidence.acts.items():
            start: Act | None = None
            heard: set[object] = set()
            last: dict[str | None, Line] = {}
            for one in acts:
                if one.does is Does.START:
                    start, heard, last = one, set(), {}
                elif one.does is Does.HEAR:
                    heard.add((one.other, one.its))
                    last[one.other] = one.line
                is_new = one.does is Does.COUNT and one.its and (one.other, one.its) not in heard
                if is_new and start is not None and heard and start.line.file == one.line.file:
                    words = f"{node} counts a vote of {one.other} that it has not received"
                    yield Breach(NOT_CAST, words, (last.get(one.other, start.line), one.line))

    def without(self, node: str, does: Does, term: int) -> tuple[Line, ...]:
        """The lines between which a member would have told of such an act, if it has not; else none."""
        if does not in self.evidence.always or node not in self.covers or (node, does, term) in self.own:
            return ()
        return self.covers[node].around(term)

    def untold(self) -> Iterator[Breach]:
        """What one member says that another has done in a term, that one says too, if its log covers the term."""
        for does, other_does, rule, words in (
            (Does.COUNT, Does.VOTE, NOT_CAST, "{node} counts a vote of {other}, which has not voted"),
            (Does.FOLLOW, Does.WIN, WITHOUT_QUORUM, "{node} follows {other}, which has not won"),
            (Does.VOTE, Does.STAND, "a vote without a candidate", "{node} votes for {other}, which is no candidate"),
        ):
            for node, term, other, one in self.about_others(does):
                if other != node and (lines := self.without(other, other_does, term)):
                    told = f"{words.format(node=node, other=other)} in {self.term} {term}"
                    yield Breach(rule, told, (*lines, one.line))
        voters = self.evidence.voters
        for node, one in self.of(Does.WIN) if voters else ():
            if one.term is not None:
                silent = {name: self.without(name, Does.VOTE, one.term) for name in voters if name != node}
                silent = {name: lines for name, lines in silent.items() if lines}
                if len(voters) - len(silent) < (self.quorum or len(voters) // 2 + 1):
                    words = f"{node} wins {self.term} {one.term} without a vote of {listed(silent)}"
                    yield Breach(WITHOUT_QUORUM, words, (*(line for two in silent.values() for line in two), one.line))

    def dissent(self) -> Iterator[Breach]:
        """A failover begins only if a quorum sees the primary down."""
        against: dict[tuple[str, int | None], dict[str, Line]] = {}
        for node, term, other, one in self.about_others(Does.DISSENT):
            against.setdefault((other, term), {})[node] = one.line
        for node, one in self.of(Does.STAND) if self.evidence.voters else ():
            lines = against.get((node, one.term), {})
            if lines and len(self.evidence.voters) - len(lines) < one.needed:
                words = (
                    f"{node} begins a failover, for which {one.needed} members must see the primary down; "
                    f"{listed(lines)} never saw it down before it was replaced"
                )
                yield Breach("a failover without a quorum", words, (*lines.values(), one.line))

    def two_holders(self) -> Iterator[Breach]:
        """One member holds the lock at a time, as far as clocks can be trusted."""
        acts = {node: own for node, own in self.evidence.acts.items() if own and own[0].line.time}
        holds = sorted((one for node, own in acts.items() for one in _holds(node, own)), key=lambda one: one.first.time)
        times = Counter(one.node for one in holds)
        longest: _Hold | None = None
        for hold in holds:
            if longest is not None and hold.node not in (longest.node, longest.after):
                shifts = [acts[longest.node][k].line.time - acts[hold.node][k].line.time for k in (0, -1)]
                late, early = longest.last.time - hold.first.time, hold.last.time - longest.first.time
                is_zone = late > ZONE - NEAR and (late + NEAR) % ZONE < 2 * NEAR
                is_amid = hold.before == hold.after == longest.node and times[longest.node] == 1
                skew = 0 if is_amid else SKEW  # other clocks would not give the holder a second time with the lock
                if late > skew + max(0, *shifts) and early > skew - min(0, *shifts) and not is_zone:
                    words = f"{hold.node} holds the lock while {longest.node} keeps renewing it"
                    yield Breach("two leaders at one time", words, (longest.first, longest.last, hold.first))
            if longest is None or hold.last.time > longest.last.time:
                longest = hold


WITHOUT_QUORUM, NOT_CAST = "a leader without a quorum", "a vote that was not cast"


def _in_order(first: Line, second: Line) -> bool:
    """Whether a line was written after another one. Lines that were pasted or merged may stand in another order."""
    return second.time >= first.time or first.time - second.time > 1e8  # a line without a date counts as of 1972


@dataclass
class _Hold:
    """A time in which a member held the lock, and whom it followed before and after."""

    node: str
    first: Line
    last: Line
    before: str | None
    after: str | None = None


def _holds(node: str, acts: Sequence[Act]) -> list[_Hold]:
    holds: list[_Hold] = []
    followed, told, is_held = None, 0, False
    for one in acts:
        if one.does is Does.HOLD and is_held and one.is_whole:
            holds[-1].last = one.line
        elif one.does is Does.HOLD:
            holds.append(_Hold(node, one.line, one.line, followed))
        elif one.does is Does.FOLLOW:
            for hold in holds[told:]:
                hold.after = one.other
            followed, told = one.other, len(holds)
        is_held = one.does is Does.HOLD or (is_held and one.does not in (Does.DROP, Does.FOLLOW, Does.START))
    return holds


class _Cover:
    """The terms that the log of a member covers from beginning to end, each between two lines."""

    def __init__(self, acts: Sequence[Act]) -> None:
        self.spans: list[tuple[int, int, Line, Line]] = []
        """The first and the last of some terms, and the two lines."""
        marks = [one for one in acts if one.does in (Does.TERM, Does.START, Does.RESET, Does.FOLLOW)]
        marks = [one for one in marks if one.term is not None or (one.does is not Does.FOLLOW and not one.is_whole)]
        entered: Line | None = None
        for old, new in pairwise(marks):
            is_broken = new.does in (Does.START, Does.RESET) or old.line.file != new.line.file
            if is_broken or old.term is None or new.term is None or new.term < old.term:
                entered = None
                continue
            if new.term > old.term:
                if entered is not None:
                    self.spans.append((old.term, old.term, entered, new.line))
                if old.line is new.line and new.term > old.term + 1:  # the line itself tells of the jump
                    self.spans.append((old.term + 1, new.term - 1, new.line, new.line))
                entered = old.line
            if new.does is Does.FOLLOW and entered is not None:  # the election of this term is over
                self.spans.append((new.term, new.term, entered, new.line))
                entered = None
        self.spans.sort(key=lambda one: one[0])

    def around(self, term: int) -> tuple[Line, ...]:
        """The lines between which the member went through a term; none if its log does not cover all of it."""
        place = bisect_right(self.spans, term, key=lambda one: one[0]) - 1
        if place < 0 or self.spans[place][1] < term:
            return ()
        return tuple(dict.fromkeys(self.spans[place][2:]))
