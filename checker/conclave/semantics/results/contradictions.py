"""Finds verdicts of different engines that cannot both be right."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from conclave.language.data.lifted_bounds import chosen_bounds
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import variant_of
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.covering import covers
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import chosen_among
from conclave.semantics.results.model_properties import state_properties
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, Verdict


class Contradiction(NamedTuple):
    """Two verdicts on a property that cannot both be right."""

    property: str
    first: Verdict
    second: Verdict


def contradictions(result: Run, cross_checks: Sequence[Verdict]) -> Iterator[Contradiction]:
    """Yield all pairs of verdicts of which one must be wrong.

    Definite outcomes must agree on whether the property holds. "Violated" is compatible with "model error": a run may
    violate a property and fail later. No counterexample to a state property may be shorter than a shortest one.
    """
    primary = {verdict.property: verdict for verdict in result.verdicts}
    scopes = {prop.name: prop.scope for prop in state_properties(result.model, [*primary])}
    by_property: dict[str, list[Verdict]] = {}
    for verdict in cross_checks:
        by_property.setdefault(verdict.property, []).append(verdict)

    for verdict in cross_checks:
        if scopes.get(verdict.property) is Scope.ALWAYS and _was_missed(result, verdict):
            yield Contradiction(verdict.property, primary[verdict.property], verdict)

    error = primary.get(NO_MODEL_ERROR.name)
    for name, verdicts in by_property.items():
        group = [primary[name], *verdicts] if name in primary else verdicts
        if error is not None and error.outcome is Outcome.MODEL_ERROR and name in scopes:
            group.append(error)  # proving a state property also proves the absence of model errors
        for k, later in enumerate(group):
            for earlier in group[:k]:
                if _contradict(later, earlier, scopes.get(name)):
                    yield Contradiction(name, earlier, later)


def _was_missed(result: Run, verdict: Verdict) -> bool:
    """Return whether the explorer has searched as deep as an invariant's counterexample without finding one."""
    if verdict.outcome is not Outcome.VIOLATED or verdict.trace is None or verdict.beyond or result.figures is None:
        return False
    if size_overrides(verdict.trace.model) != size_overrides(result.model):  # the run may need larger sizes
        return False
    if variant_of(verdict.trace.model) != variant_of(result.model):
        return False

    is_open = any(v.property == verdict.property and v.engine == EXPLORER and v.cause for v in result.verdicts)
    is_comparable = Traits.of(result.model).has_compiled_steps  # a live run has other steps than a search
    return is_open and is_comparable and not result.figures.has_zones and verdict.trace.depth < result.figures.depth


def is_beyond_search(found: Verdict, searched: Verdict) -> bool:
    """Return whether the run of one verdict passes a bound that Conclave has chosen only for the search of another."""
    bounds = chosen_among(searched.limits)
    if searched.trace is not None:  # a search that ends at a violation lists no limits
        bounds |= chosen_bounds(searched.trace.model)
    trace = found.trace
    if trace is None or not bounds:
        return False
    from conclave.semantics.interpreter.number_slots import reaches_bound

    return any(reaches_bound(trace.model, state, bounds) for state in trace.states)


def _contradict(a: Verdict, b: Verdict, scope: Scope | None) -> bool:
    if not covers(a, [b]) or not covers(b, [a]):
        return False
    if any(v.has_witness for v in (a, b)) and Outcome.MODEL_ERROR in (a.outcome, b.outcome):  # two runs of one model
        return False
    if any(v.beyond or v.needs_wider_limits for v in (a, b)):  # only a proof about all runs speaks of such a run
        return any(v.outcome is Outcome.HOLDS and v.extent.method is Method.EVERY_N and not v.horizon for v in (a, b))
    if is_beyond_search(a, b) or is_beyond_search(b, a):
        return False
    if (a.outcome is Outcome.HOLDS) != (b.outcome is Outcome.HOLDS):
        return True

    if scope is None or a.outcome is not Outcome.VIOLATED or b.outcome is not Outcome.VIOLATED:
        return False
    if a.trace is None or b.trace is None or a.trace.depth == b.trace.depth:
        return False
    longer = a if a.trace.depth > b.trace.depth else b
    return longer.is_shortest
