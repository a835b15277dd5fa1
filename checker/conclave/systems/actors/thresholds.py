"""Finds the numbers that are still on their way to a threshold when runs end, as in ``self.refusals == 1000``.

No affordable search or run gets that far, but the comparison shows that something will happen there.
"""

import math
from contextlib import closing
from operator import attrgetter

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Position
from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.actor import election_view
from conclave.systems.actors.approaches import Approach, approaches_in
from conclave.systems.actors.comparisons import Comparison, recording
from conclave.systems.actors.frames import showing_comparisons
from conclave.systems.actors.last_tick import Duration, longest_of
from conclave.systems.actors.local import Behavior, LocalState, MoveOutcome
from conclave.systems.actors.sandbox import capture_output

_Step = tuple[LocalState, MoveOutcome, set[Comparison]]


def time_to_threshold(behavior: Behavior, last_tick: int) -> Duration:
    """Return the ticks that the longest count takes which still goes on at the last tick."""
    steps = _comparisons(behavior)
    times = [outcome.move.event.now if outcome.move else 0 for _, outcome, _ in steps]
    clocked = {local.me for (local, _, _), now in zip(steps, times, strict=True) if now}
    by_tick = [
        (last_tick - now, comparison)
        for (local, _, seen), now in zip(steps, times, strict=True)
        if local.me in clocked
        for comparison in seen
    ]

    durations = []
    for approach in filter(_goes_on, approaches_in(by_tick)):
        ticks = (max(approach.gaps) - approach.rest) * approach.distance / approach.progress
        if not approach.is_one_of_many:  # it may have begun late; of many leases, the last one never expires
            ticks = max(ticks, (last_tick + approach.stride) / 2)
        durations.append(Duration(math.ceil(ticks), approach.position))
    for approach in _by_depth(behavior, [step for step in steps if step[0].me not in clocked]):
        durations.append(Duration(math.ceil(last_tick * approach.distance / approach.progress), approach.position))
    return longest_of(*durations)


def threshold_beyond_terms(behavior: Behavior) -> Position | None:
    """Return a comparison whose operands may still come closer after the last term."""
    last_terms = {local.me: local.term for local in sorted(behavior.states.values(), key=attrgetter("term"))}
    steps = _comparisons(behavior)
    by_term = [
        (last_terms[local.me] - (outcome.cut_term or (outcome.after or local).term), comparison)
        for local, outcome, seen in steps
        if last_terms[local.me]
        for comparison in seen
    ]

    second_term = max(max(last_terms.values()) - 2, 0)
    for approach in approaches_in(by_term):
        # One term shows no direction. What happens only up to the first term belongs to the start.
        is_new = not approach.is_repeated and approach.rest <= second_term and _is_far(behavior, approach)
        if is_new or max(approach.rest, 0) < approach.stride:
            return approach.position
    without_term = [step for step in steps if not last_terms[step[0].me]]
    return next((approach.position for approach in _by_depth(behavior, without_term)), None)


def _by_depth(behavior: Behavior, steps: list[_Step]) -> list[Approach]:
    """Return the counts of actors that have no clock or term of their own, so that only their history tells the age."""
    deepest = max(local.depth for local in behavior.states.values())
    observations = ((deepest - local.depth, comparison) for local, _, seen in steps for comparison in seen)
    return [one for one in approaches_in(observations) if one.progress and _is_far(behavior, one)]


def _goes_on(approach: Approach) -> bool:
    return approach.rest < 2 * approach.stride  # a backoff doubles the stride


def _is_far(behavior: Behavior, approach: Approach) -> bool:
    """A smaller number counts or names nodes."""
    return max(approach.distance, approach.rounds_left) > behavior.config.n


def _comparisons(behavior: Behavior) -> list[_Step]:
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
        behavior.repeat(local, process, [outcome.move])
        if process.actor is not None:
            election_view(process.actor)
    return seen
