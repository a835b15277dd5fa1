"""Cross-checking: runs other engines on a configuration and looks for contradictory verdicts."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from conclave.base.deadline import Deadline
from conclave.checking.engine import engines as known_engines
from conclave.checking.run_engine import run_engine
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.runs.covering import covers
from conclave.runs.property_selection import select_properties, state_properties
from conclave.runs.request import Request
from conclave.runs.scope_text import Method
from conclave.runs.verdict import Outcome, Run, Verdict


def run_cross_checks(result: Run, engines: Sequence[str], seconds: float, memory: int) -> tuple[list[Verdict], bool]:
    """Recheck the explorer's result with other engines. Return their verdicts and whether they were interrupted.

    seconds: the total time, including compilation. Each engine gets an equal share of what remains.
    memory: the limit for each engine, in bytes.
    """
    deadline = Deadline(seconds)
    names = tuple(verdict.property for verdict in result.verdicts)
    formulas = {prop.name: formula for prop, formula in select_properties(result.model, names).temporal}

    # A complete search tells a bounded engine how deep it must go to cover all states.
    depth = None
    if result.figures is not None and result.figures.complete:
        depth = result.figures.depth

    verdicts: list[Verdict] = []
    interrupted = False
    for k, engine in enumerate(engines):
        supported = tuple(name for name in names if known_engines()[engine].supports(formulas.get(name)))
        if not supported:
            continue

        if interrupted:  # the remaining engines get no time, and so answer "unknown"
            share = Deadline(0.0)
        else:
            share = Deadline((deadline.remaining or 0.0) / (len(engines) - k))
        recheck = run_engine(
            Request(
                result.model,
                result.name,
                properties=supported,
                memory=memory,
                deadline=share,
                known_depth=depth,
                is_bounded=True,
            ),
            engine,
        )
        interrupted |= recheck.interrupted
        verdicts.extend(recheck.verdicts)
    return verdicts, interrupted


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
    scopes = {prop.name: prop.scope for prop in state_properties(result.model)}
    by_property: dict[str, list[Verdict]] = {}
    for verdict in cross_checks:
        by_property.setdefault(verdict.property, []).append(verdict)

    error = primary.get(NO_MODEL_ERROR.name)
    for name, verdicts in by_property.items():
        group = [primary[name], *verdicts] if name in primary else verdicts
        if error is not None and error.outcome is Outcome.MODEL_ERROR and name in scopes:
            group.append(error)  # proving a state property also proves the absence of model errors
        for k, later in enumerate(group):
            for earlier in group[:k]:
                if _contradict(later, earlier, scopes.get(name)):
                    yield Contradiction(name, earlier, later)


def _contradict(a: Verdict, b: Verdict, scope: Scope | None) -> bool:
    if not covers(a, [b]) or not covers(b, [a]):
        return False
    if a.beyond or b.beyond:  # only a proof that is about all runs speaks of one beyond the horizon
        return any(v.outcome is Outcome.HOLDS and v.extent.method is Method.EVERY_N and not v.horizon for v in (a, b))
    if (a.outcome is Outcome.HOLDS) != (b.outcome is Outcome.HOLDS):
        return True

    if scope is None or a.outcome is not Outcome.VIOLATED or b.outcome is not Outcome.VIOLATED:
        return False
    if a.trace is None or b.trace is None or len(a.trace) == len(b.trace):
        return False
    longer = a if len(a.trace) > len(b.trace) else b
    return longer.is_shortest
