"""Finds out whether a proof is due to ``is_within`` or ``room``. Time waits for a step even if a bound cuts it off.

A bound on numbered heartbeats thus ends every partition early, and one on terms hides the tenth attempt of a candidate.
The bound is opaque code, which cannot be widened. So only a bound on terms is trusted, and only after some tests.
"""

import os

from conclave.base.deadline import Cause, GaveUp, cancel_alarm, interruptible
from conclave.semantics.requests.checker import Explore
from conclave.semantics.requests.request import Request
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.scope_text import effective_faults
from conclave.semantics.results.verdict import Outcome, Run, Stop
from conclave.systems.actors.binding import bound_anew
from conclave.systems.actors.counts import SHORTER_COUNT, counts_in_last_term
from conclave.systems.actors.jumps import term_with_threshold
from conclave.systems.actors.local import Behavior, LocalState, ignoring_bounds
from conclave.systems.actors.model import ActorSystem, has_faults
from conclave.systems.actors.silence import effects_in_silence, known_effects
from conclave.systems.actors.thresholds import threshold_beyond_terms

_MAX_STATES = 2_000
"""Of the search without bounds. A larger system gets past its bound only if its faults are left out."""


def doubt_bounds(request: Request, result: Run, names: list[str], explore: Explore) -> Stop | None:
    """Return why the named proofs cannot stand."""
    model = result.model
    assert isinstance(model, ActorSystem)
    if not model._tables.shape.timed:
        return None
    is_small = result.figures is not None and result.figures.states < _MAX_STATES

    try:
        with interruptible(request.deadline):
            problem = _full_link(model, result) or _cut_step(model, is_small)
            problem = problem or _cut_count(request, model) or _cut_approach(model._tables.behavior)
    except GaveUp as ending:
        cancel_alarm()
        return _stop(f"{ending}, while testing a bound that stops time; give more with --seconds", ending.cause)
    if problem:
        return _stop(problem)
    if is_small:
        return _search_without_bounds(model, names, explore)
    no_faults = dict.fromkeys(effective_faults(model), 0)
    return _search_without_bounds(model, names, explore, **no_faults) if has_faults(model) else None


def _stop(problem: str, cause: Cause = Cause.HORIZON) -> Stop:
    return Stop(cause, f"{problem}, or accept it with --bounded", Safeguard.STOPPED_TIME)


def _cut_step(model: ActorSystem, is_small: bool) -> str | None:
    behavior = model._tables.behavior
    if is_small and not has_faults(model):  # runs hardly branch, so the search without bounds follows them far
        return None
    return _cut_within_term(behavior) or _cut_attempt(behavior)


def _full_link(model: ActorSystem, result: Run) -> str | None:
    """Without delays and pauses, a link is emptied before time passes."""
    is_full = any(limit.is_on_link for verdict in result.verdicts for limit in verdict.limits)
    if is_full and (model.delays or model.parameters["pauses"]):
        return "time stops when a link has no room, which limits how late a message can be; leave out room="
    return None


def _cut_within_term(behavior: Behavior) -> str | None:
    for local, outcome in behavior.outcomes():
        if outcome.cut_term == local.term:
            name = behavior.config.names[local.me]
            problem = f"time stops when is_within cuts off {name} within a term, perhaps before a timer has run out"
            return f"{problem}; if the bounded number is a term, call it self.term; if not, let it wrap around"
    return None


def _cut_attempt(behavior: Behavior) -> str | None:
    if behavior.has_stopwatches:
        return None  # only the model can tell which timeouts of a program follow each other
    if effects_in_silence(behavior, _before_cut_terms(behavior)).keys() <= known_effects(behavior):
        return None
    return "time stops when is_within cuts off a new term, but an actor does something new in a later one; widen it"


def _cut_count(request: Request, model: ActorSystem) -> str | None:
    if not _before_cut_terms(model._tables.behavior) or not (counts := counts_in_last_term(request, model)):
        return None
    problem = f"time stops when is_within cuts off a new term, while {counts[0].name} still takes new values"
    return f"{problem}; widen the bound beyond its end, {SHORTER_COUNT}"


def _cut_approach(behavior: Behavior) -> str | None:
    if not any(outcome.leaves_bound for _, outcome in behavior.outcomes()):
        return None
    position = threshold_beyond_terms(behavior)
    place = f"{os.path.basename(position.file)}:{position.line}" if position else term_with_threshold(behavior)
    if place is None:
        return None
    return f"time stops at is_within, before a number has reached its threshold ({place}); widen the bound"


def _before_cut_terms(behavior: Behavior) -> list[LocalState]:
    """Return the states in which the bound cuts off a step into another term."""
    return [local for local, outcome in behavior.outcomes() if outcome.cut_term not in (None, local.term)]


def _search_without_bounds(model: ActorSystem, names: list[str], explore: Explore, **changes: int) -> Stop | None:
    with ignoring_bounds():
        found = explore(bound_anew(model, room=0, **changes), names, _MAX_STATES)

    for verdict in found.verdicts:
        if verdict.outcome is Outcome.VIOLATED:
            return _stop(f'time stops at a bound, and "{verdict.property}" fails beyond it; widen it to see that run')
        if verdict.cause in (Cause.TIME, Cause.MEMORY, Cause.INTERRUPT):
            return _stop(f"a bound stops time, and the search beyond it has not ended: {verdict.reason}", verdict.cause)
    return None
