"""Finds out whether a proof is due to a bound that ends a fault early.

If each attempt to reach a store takes a new term, time stops after a few of them, however long the store may be down.
What a node does after ten attempts is then missing. So the search is repeated with wider bounds, as long as that
brings something new or costs little.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.deadline import Cause, Deadline, GaveUp, interruptible
from conclave.base.errors import ModelMistake
from conclave.checking.asking.background import Background
from conclave.checking.asking.search import Check
from conclave.checking.beyond.counting import Counted
from conclave.checking.beyond.sample import Sample
from conclave.checking.beyond.widening import widened_copies
from conclave.checking.decision import decide, has_run
from conclave.checking.evidence import CutShort, Doubt, Evidence, if_cut_short
from conclave.checking.further.stopped_time import urgent_cuts
from conclave.checking.timing.variety import (
    FEW_STATES,
    cost_of,
    has_grown,
    is_small,
    is_worth_widening,
    limit_after,
    stores_number,
    variety_in,
)
from conclave.language.data.lifted_bounds import COUNTED, ceilings_of, widening_of
from conclave.language.data.sizes import size_overrides
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT

_AMPLE_WIDENING = 16
"""A small model gets this far even if nothing new appears, since a count may rest for some attempts."""
_MAX_WIDENING = 128
"""A count without a limit takes new values with every bound."""
_MIN_STATES = 4_000_000
"""Each wider search may take this many, which is some seconds."""


def wider_horizons(check: Check) -> Iterator[Evidence]:
    result = check.result
    asked = check.request.selection.names
    names = [] if check.request.is_bounded else _in_question(check)
    if asked.isdisjoint(names) or not _may_hide_behavior(result):
        return

    earlier = result
    growing = names
    while (found := search_wider(check, earlier, names, _stride(earlier))) is not None:
        if found.is_complete:
            check.widest = found
        yield from if_cut_short(found)
        yield from _without_proof(check, found, [name for name in names if _is_lost(found, name)])
        names = [name for name in names if _is_open(found, name)]
        if found.is_complete or earlier is result or not growing:  # an unfinished search cannot show that growth ends
            growing = _growing(earlier, found, names)
        else:
            growing = names
        is_cheap = is_small(found) and widening_of(found.model) < _AMPLE_WIDENING
        if asked.isdisjoint(names) or not (growing or is_cheap):
            return
        if not found.is_complete or widening_of(found.model) >= _MAX_WIDENING:
            break
        earlier = found
    if growing:
        problem = "no violation up to the horizon, but a wider one may bring something new"
        remedy = "cap each count, widen the bound, set longest_outage=, or accept the horizon with --bounded"
        if variety_in(earlier).has_far_threshold:
            problem += ", since a growing number may be tested against a threshold beyond it"
            remedy = f"lower that threshold, {remedy}"
        yield Doubt(growing, Stop(Cause.HORIZON, f"{problem}; {remedy}", Safeguard.STOPPED_TIME))


def search_wider(check: Check, earlier: Run, names: list[str], factor: int) -> Run | None:
    """Return None if no wider copy can be compiled."""
    with_figure = [NO_STARVED_TIMEOUT.name] if TIME_LIMIT in names else []
    for model in widened_copies(earlier, factor):
        with suppress(ModelMistake):
            return check.explore(model, [*names, *with_figure], limit_after(check.result, _MIN_STATES))
    return None


def beyond_within(check: Check) -> Iterator[Model]:
    """Yield the copies in which a ``within`` ends split votes as late as possible, the best first."""
    result = check.result
    has_bound = any(one.kind is LimitKind.WITHIN for verdict in result.verdicts for one in verdict.limits)
    if result.counted is not None and result.counted.is_complete:
        yield result.counted.model
    elif has_bound and not check.request.is_bounded:
        yield from (model for model in widened_copies(result, 1) if COUNTED in size_overrides(model))
        if check.widest is not None:
            yield check.widest.model


def _in_question(check: Check) -> list[str]:
    """If time waits for no step that is cut off, only a count that still runs in the last term casts doubt."""
    found = check.result
    proofs = [found.holding_with_counters.get(proof.property, proof) for proof in check.proofs]
    proofs = [proof for proof in proofs if proof.horizon and proof.extent.method is not Method.EVERY_N]
    urgent = [proof.property for proof in proofs if urgent_cuts(found.model, proof)]
    if urgent or not proofs or not stores_number(found.model):
        return urgent

    if not variety_in(found).situations:  # another engine has answered
        found = check.explore(found.model, [NO_MODEL_ERROR.name], _MIN_STATES)
    return [proof.property for proof in proofs] if not found.is_complete or variety_in(found).has_last_phase else []


def _may_hide_behavior(result: Run) -> bool:
    model = next(widened_copies(result, 2), result.model)  # its terms are counters, and so are no counts
    return is_worth_widening(model, result)


def _stride(found: Run) -> int:
    """Most of the time of a tiny model goes into compiling."""
    is_tiny = 0 < cost_of(found) <= FEW_STATES // 4
    return 4 if is_tiny and 4 * widening_of(found.model) <= _MAX_WIDENING else 2


def _is_lost(found: Run, name: str) -> bool:
    """A search that only reaches its limit on states leaves the proof, unless it has met something new."""
    verdict = found.verdict(name)
    return not verdict.is_proof and verdict.cause is not Cause.NOT_NEEDED


def _is_open(found: Run, name: str) -> bool:
    verdict = found.verdict(name)
    return bool(verdict.horizon) if verdict.is_proof else not _is_lost(found, name)


def _growing(earlier: Run, found: Run, names: list[str]) -> list[str]:
    """Return the properties that a still wider search may refute."""
    has_not_moved = bool(ceilings_of(found.model)) and cost_of(found) == cost_of(earlier)
    falls_short = not found.is_complete and not variety_in(earlier).contents <= variety_in(found).contents
    may_grow = has_grown(earlier, found) or variety_in(found).has_far_threshold
    if has_not_moved or falls_short or may_grow or any(verdict.outrun for verdict in found.verdicts):
        return names
    return [TIME_LIMIT] if TIME_LIMIT in names and found.is_complete and _outage(found) != _outage(earlier) else []


def _without_proof(check: Check, found: Run, names: list[str]) -> Iterator[Evidence]:
    verdicts = [*map(found.verdict, names)]
    doubts = [_doubt(verdict, widening_of(found.model)) for verdict in verdicts]
    yield from doubts
    yield from repeat_without_bounds(decide(check.result, doubts), verdicts, check.request.deadline)


def repeat_without_bounds(result: Run, verdicts: list[Verdict], deadline: Deadline) -> list[Evidence]:
    """A counterexample of a wider copy counts once the model of ``result`` has repeated it without its bounds."""
    shown = tuple(verdict.property for verdict in verdicts if verdict.trace is not None)
    if not shown:
        return []
    from conclave.checking.beyond.look import look_beyond

    runs = {v.property: v.trace for v in verdicts if has_run(v) and v.trace is not None}
    counted = Counted(counterexamples=runs, is_exact=True)
    try:
        with interruptible(deadline):
            return [*look_beyond(result, Sample(shown, {}, is_brief=True), counted, Background())]
    except GaveUp as ending:
        return [CutShort(ending.cause is Cause.INTERRUPT)]


def _doubt(verdict: Verdict, factor: int) -> Doubt:
    reason = f"the horizon may hide a violation (--bounded accepts that); with bounds {factor} times as wide"
    reason += f": {verdict.reason}" if verdict.outcome is Outcome.UNKNOWN else " it fails; widen them to see that run"
    cause = verdict.cause if verdict.cause is not None and verdict.lacked_resources else Cause.HORIZON
    shown_by = verdict if verdict.cause is Cause.HORIZON else None
    return Doubt([verdict.property], Stop(cause, reason, Safeguard.STOPPED_TIME), shown_by)


def _outage(found: Run) -> float | None:
    return next((verdict.failover.time for verdict in found.verdicts if verdict.failover is not None), None)
