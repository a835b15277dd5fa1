"""All that a proof rests on, in the form that suites and ``diff`` compare: its assumptions, and its limits as such."""

from conclave.language.data.counters import counter_types
from conclave.language.model import Model
from conclave.regression.suites.bound_definitions import BoundFinder
from conclave.semantics.compiler.conversion import describe_spread
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.cutoffs import CutoffKind
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.verdict import Run, Verdict


def assumptions_of(verdict: Verdict, model: Model, with_limits: bool = True) -> list[Assumption]:
    """Return nothing unless the verdict is a proof. ``with_limits``: also its bounds, and the errors that it omits."""
    if not verdict.is_proof:
        return []
    found = list(verdict.assumptions)
    if verdict.is_almost_sure:
        found.append(Assumption(AssumptionKind.ALMOST_SURE, brief=""))
    if any(cutoff.kind is CutoffKind.OFFSETS for cutoff in (verdict.narrower or verdict).bounded_by):
        found.append(
            Assumption(
                AssumptionKind.OFFSETS, text="some of the clock offsets within the skew", brief="some clock offsets"
            )
        )
    if any(cutoff.kind is CutoffKind.SUSPENDS for cutoff in (verdict.narrower or verdict).bounded_by):
        found.append(Assumption(AssumptionKind.SUSPENDS, text="some lengths of suspends", brief="some suspends"))
    if with_limits:
        stated = LimitKind.TIMING, LimitKind.RACES, LimitKind.SETTLED  # by the assumptions, and by the configuration
        found += [as_assumption(limit, model) for limit in verdict.limits if limit.kind not in stated]
    return found


def as_assumption(limit: Limit, model: Model) -> Assumption:
    """Stored as "model errors", "spread Term 2", or "within 5e8c0a1f: term < last, last = 7"."""
    if limit.kind is LimitKind.WITHIN:
        bound = BoundFinder(model).define(limit.text)
        return Assumption(limit.kind, bound.digest, text=str(bound), names=tuple(bound.unshown_names), brief=limit.text)
    if limit.kind is LimitKind.SPREAD:
        counters = [counter for counter in counter_types(model) if describe_spread(counter) == limit.text]
        subject = f"{counters[0].name} {counters[0].spread}" if counters else limit.text
        return Assumption(limit.kind, subject, text=limit.text, brief=limit.text)
    return Assumption(limit.kind, text=limit.text, brief=limit.text)


def count_zones(*results: Run) -> int:
    """Numbers of zones, and the lengths of their runs, depend on the order of the search. Nothing compares them."""
    return sum(result.figures.states for result in results if result.figures and result.figures.has_zones)


def bounds_of(result: Run) -> dict[str, str]:
    """Describe the bounds that the verdicts end at, by their identity."""
    limits = {
        limit for verdict in result.within_first_limits().verdicts for limit in verdict.limits if limit.is_horizon
    }
    bounds = (as_assumption(limit, result.model) for limit in limits)
    return dict(sorted((bound.name, bound.text) for bound in bounds))
