"""Finds the numbers that are still on their way to a threshold when runs end, as in ``self.refusals == 1000``.

No affordable search or run gets that far, but the comparison shows that something will happen there.
"""

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import closing
from itertools import pairwise
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Position
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.actor import election_view
from conclave.systems.actors.comparisons import Comparison, Site, recording
from conclave.systems.actors.frames import showing_comparisons
from conclave.systems.actors.last_tick import Duration, longest_of
from conclave.systems.actors.local import Behavior, LocalState, MoveOutcome
from conclave.systems.actors.sandbox import capture_output


class _Approach(NamedTuple):
    """A comparison that always has one result. A *moment* is a tick, a term, or the number of a step.

    gaps: the distance of its operands at each moment at which they are closer than ever.
    is_one_of_many: whether the same operator has the other result with another threshold.
    """

    position: Position
    gaps: dict[int, float]
    is_one_of_many: bool

    @property
    def stride(self) -> int:
        """The longest wait for a smaller gap."""
        return max((later - earlier for earlier, later in pairwise(self.gaps)), default=0)

    @property
    def gap(self) -> float:
        return min(self.gaps.values())

    @property
    def progress(self) -> float:
        return max(self.gaps.values()) - self.gap


def time_to_threshold(behavior: Behavior, last_tick: int) -> Duration:
    """Return the ticks that the longest count takes which still goes on at the last tick."""
    timed = ((outcome.move.event.now, seen) for _, outcome, seen in _comparisons(behavior) if outcome.move)
    durations = []
    for approach in _approaches(timed):
        if last_tick - max(approach.gaps) < 2 * approach.stride:  # a backoff doubles the stride
            speed = approach.progress / (max(approach.gaps) - min(approach.gaps))
            ticks = (approach.progress + approach.gap) / speed
            if not approach.is_one_of_many:  # it may have begun late; of many leases, the last one never expires
                ticks = max(ticks, (last_tick + approach.stride) / 2)
            durations.append(Duration(math.ceil(ticks), approach.position))
    return longest_of(*durations)


def threshold_beyond_terms(behavior: Behavior) -> Position | None:
    """Return a comparison whose operands still come closer in the last term."""
    last_terms = defaultdict[int, int](int)
    for local in behavior.states.values():
        last_terms[local.me] = max(last_terms[local.me], local.term)
    terms = max(last_terms.values())

    by_term = []
    by_step = []  # a store or a voter may have no term of its own
    for local, outcome, seen in _comparisons(behavior):
        if last_terms[local.me]:
            by_term.append(((outcome.after or local).term - last_terms[local.me], seen))
        else:
            by_step.append((local.depth, seen))

    for approach in _approaches(by_term):
        is_new = min(approach.gaps) == 0 and approach.gap > behavior.config.n and not approach.is_one_of_many
        if is_new or -max(approach.gaps) < approach.stride:
            return approach.position
    return next((one.position for one in _approaches(by_step) if len(one.gaps) >= max(terms, 2)), None)


def _approaches(moments: Iterable[tuple[int, Iterable[Comparison]]]) -> Iterator[_Approach]:
    by_site = defaultdict[Site, set[tuple[int, Comparison]]](set)
    for moment, seen in moments:
        for comparison in seen:
            by_site[comparison.site].add((moment, comparison))

    for (file, line, _), uses in sorted(by_site.items()):
        position = Position(file, line, 1)
        if gaps := _closest_gaps(uses):
            yield _Approach(position, gaps, is_one_of_many=False)
            continue

        by_threshold = defaultdict[tuple[str, float], set[tuple[int, Comparison]]](set)
        for moment, comparison in uses:
            by_threshold["left", comparison.left].add((moment, comparison))
            by_threshold["right", comparison.right].add((moment, comparison))
        for gaps in filter(None, map(_closest_gaps, by_threshold.values())):
            approach = _Approach(position, gaps, is_one_of_many=True)
            # The newest term or timestamp is not passed either, but others come within a step of it.
            if approach.gap * (len(gaps) - 1) > approach.progress:
                yield approach


def _closest_gaps(uses: set[tuple[int, Comparison]]) -> dict[int, float]:
    """Return nothing if the comparison has both results."""
    if len({comparison.is_true for _, comparison in uses}) > 1:
        return {}
    gaps = {}
    closest = math.inf
    for moment, gap in sorted((moment, abs(one.left - one.right)) for moment, one in uses):
        if gap < closest:
            gaps[moment] = closest = gap
    return gaps


def _comparisons(behavior: Behavior) -> list[tuple[LocalState, MoveOutcome, set[Comparison]]]:
    """Programs show their comparisons during the search. Actors run unchanged there, so their steps are repeated."""
    if behavior.comparisons is not None:
        return behavior.comparisons
    with ROW_LOCK, capture_output(), showing_comparisons(behavior.shared.namespaces.values()):
        return [(local, outcome, _repeat(behavior, local, outcome)) for local, outcome in behavior.outcomes()]


def _repeat(behavior: Behavior, local: LocalState, outcome: MoveOutcome) -> set[Comparison]:
    check_deadlines()
    if outcome.move is None or outcome.failure is not None:
        return set()
    with closing(behavior.replay(local)) as process, recording() as seen:
        process.take(outcome.move)
        if process.actor is not None:
            election_view(process.actor)
    return seen
