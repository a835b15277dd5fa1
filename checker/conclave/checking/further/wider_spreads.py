"""Finds out whether a proof is due to a bound that ends a fault early.

If each attempt to reach a store takes a new term, time stops after a few of them, however long the store may be down.
What a node does after ten attempts is then missing. So the search is repeated with wider spreads, as long as that
brings something new or costs little.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.deadline import Cause, GaveUp, interruptible
from conclave.base.errors import ModelMistake
from conclave.checking.asking.background import Background
from conclave.checking.asking.search import Check
from conclave.checking.beyond.counting import Counted, widened
from conclave.checking.beyond.sample import Sample
from conclave.checking.decision import decide, has_run
from conclave.checking.evidence import CutShort, Doubt, Evidence, if_cut_short
from conclave.checking.further.hidden_counts import hidden_counts
from conclave.checking.further.stopped_time import urgent_cuts
from conclave.checking.timing.variety import FEW_STATES, cost_of, is_worth_widening, limit_after, variety_in
from conclave.language.data.counters import counter_types
from conclave.language.data.lifted_bounds import is_counted
from conclave.language.model import Model
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT

_AMPLE_SPREAD = 48
"""A small model gets this far even if nothing new appears, since it may react only to a large distance of terms."""
_MAX_SPREAD = 256
"""A count without a limit takes new values with every spread."""
_MIN_STATES = 4_000_000
"""Each wider search may take this many, which is some seconds."""


def wider_spreads(check: Check) -> Iterator[Evidence]:
    result = check.result
    proofs = (result.holding_with_counters.get(proof.property, proof) for proof in check.proofs)
    names = [proof.property for proof in proofs if urgent_cuts(result.model, proof)]
    if check.request.is_bounded or check.request.selection.names.isdisjoint(names):
        return
    model = _next_model(result)
    is_absolute = any(limit.kind is LimitKind.WITHIN for name in names for limit in result.verdict(name).limits)
    if is_absolute and not is_counted(model):
        yield from hidden_counts(check, names)
    if model is None or not is_worth_widening(model, cost_of(result)):
        return

    earlier = result
    growing: list[str] = []
    while model is not None and (found := _search(check, model, names)) is not None:
        yield from if_cut_short(found)
        yield from _without_proof(check, found, [name for name in names if _is_lost(found, name)])
        names = [name for name in names if _is_open(found, name)]
        growing = _growing(earlier, found, names)
        is_cheap = cost_of(found) <= FEW_STATES and _spread(found) < _AMPLE_SPREAD
        if check.request.selection.names.isdisjoint(names) or not (growing or is_cheap):
            return
        earlier = found
        model = _next_model(found) if found.is_complete and _spread(found) < _MAX_SPREAD else None
    if growing:
        problem = f"no violation up to a spread of {_spread(earlier)}, but each wider one has brought something new"
        remedy = "cap each count, set longest_outage=, or accept the horizon with --bounded"
        yield Doubt(growing, Stop(Cause.HORIZON, f"{problem}; {remedy}", Safeguard.STOPPED_TIME))


def _next_model(found: Run) -> Model | None:
    """A tiny model takes longer strides, since most of its time goes into compiling."""
    return widened(found, 4 if 0 < cost_of(found) <= FEW_STATES // 4 else 2)


def _search(check: Check, model: Model, names: list[str]) -> Run | None:
    """Return None if the compiler refuses the model, as when a property compares a term with a constant."""
    limit = limit_after(check.result, _MIN_STATES)
    with_figure = [NO_STARVED_TIMEOUT.name] if TIME_LIMIT in names else []
    with suppress(ModelMistake):
        return check.explore(model, [*names, *with_figure], limit)
    return None


def _is_lost(found: Run, name: str) -> bool:
    """A search that only reaches its limit on states leaves the proof, unless it has met something new."""
    verdict = found.verdict(name)
    return not verdict.is_proof and verdict.cause is not Cause.NOT_NEEDED


def _is_open(found: Run, name: str) -> bool:
    verdict = found.verdict(name)
    return bool(verdict.horizon) if verdict.is_proof else not _is_lost(found, name)


def _growing(earlier: Run, found: Run, names: list[str]) -> list[str]:
    """Return the properties that a still wider search may refute."""
    if variety_in(found) - variety_in(earlier) or any(verdict.outrun for verdict in found.verdicts):
        return names
    return [TIME_LIMIT] if TIME_LIMIT in names and found.is_complete and _outage(found) != _outage(earlier) else []


def _without_proof(check: Check, found: Run, names: list[str]) -> Iterator[Evidence]:
    """A counterexample counts once the model without bounds has repeated it."""
    from conclave.checking.beyond.look import look_beyond

    verdicts = [*map(found.verdict, names)]
    doubts = [_doubt(verdict, _spread(found)) for verdict in verdicts]
    yield from doubts
    if shown := tuple(verdict.property for verdict in verdicts if verdict.trace is not None):
        sample = Sample(shown, {}, is_brief=True)
        runs = {v.property: v.trace for v in verdicts if has_run(v) and v.trace is not None}
        counted = Counted(counterexamples=runs, is_exact=True)
        try:
            with interruptible(check.request.deadline):
                repeated = [*look_beyond(decide(check.result, doubts), sample, counted, Background())]
        except GaveUp as ending:
            repeated = [CutShort(ending.cause is Cause.INTERRUPT)]
        yield from repeated


def _doubt(verdict: Verdict, spread: int) -> Doubt:
    if verdict.outcome is Outcome.UNKNOWN:
        reason = (
            f"the horizon may end a fault early (--bounded accepts that); with a spread of {spread}: {verdict.reason}"
        )
    else:
        reason = (
            f"no violation up to the horizon, but it fails with a spread of {spread}; widen the bound to see that run"
        )
    cause = verdict.cause if verdict.cause is not None and verdict.lacked_resources else Cause.HORIZON
    shown_by = verdict if verdict.cause is Cause.HORIZON else None
    return Doubt([verdict.property], Stop(cause, reason, Safeguard.STOPPED_TIME), shown_by)


def _outage(found: Run) -> float | None:
    return next((verdict.failover.time for verdict in found.verdicts if verdict.failover is not None), None)


def _spread(found: Run) -> int:
    return max(counter.spread for counter in counter_types(found.model))
