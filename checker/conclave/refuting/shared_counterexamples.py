"""Lets the counterexample to one property refute the temporal properties that a check has left open.

A run that ends without agreement also violates recovery, even if the model has too many states for its graph.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.base.errors import InternalError
from conclave.language.formulas.formula import is_ctl
from conclave.questions.search import Check
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.verdicts.evidence import (
    Carries,
    Evidence,
    RelatedAnswer,
)


def shared_counterexamples(check: Check) -> Iterator[Evidence]:
    _require_consistent_outage(check)
    names = [verdict.property for verdict in check.result.verdicts if _is_open(verdict)]
    for verdict in refutations(check.request, names, check.result.refuted.values()):
        yield RelatedAnswer(verdict, Carries.RUNS)


def refutations(request: Request, names: Collection[str], violations: Iterable[Verdict]) -> list[Verdict]:
    """Return a verdict for each of the named LTL properties that the run of one of the violations refutes, too."""
    # A run beyond a bound needs a proof of its own, and one of every-n has another number of nodes.
    known = [verdict for verdict in violations if not verdict.beyond and verdict.engine != EVERY_N]
    if not known or not Traits.of(request.model).has_editable_rules:
        return []

    linear = [prop.name for prop, formula in request.selection.temporal if not is_ctl(formula)]
    found = (_refutation(name, known) for name in linear if name in names)
    return [verdict for verdict in found if verdict is not None]


def _require_consistent_outage(check: Check) -> None:
    """An endless outage beside a proof is right only if its loop is unfair."""
    outages = [replace(proof, trace=proof.failover.trace) for proof in check.proofs if proof.failover is not None]
    endless = [outage for outage in outages if outage.trace is not None and outage.trace.loop_start is not None]
    for refuted in refutations(check.request, [proof.property for proof in check.proofs], endless):
        raise InternalError(f"{refuted.property} is said to hold, but the slowest failover violates it")


def _is_open(verdict: Verdict) -> bool:
    """A *holds* for few early timeouts says nothing of a run that has more."""
    if verdict.outcome is Outcome.HOLDS:
        return any(limit.kind is LimitKind.TIMING for limit in verdict.limits)
    return not verdict.is_final and verdict.cause is not Cause.MODEL_ERROR  # that has to be fixed first


def _refutation(name: str, known: Sequence[Verdict]) -> Verdict | None:
    from conclave.refuting.saved.judging import NoViolation, judge  # it imports NumPy

    for source in known:
        trace = source.trace
        if trace is None or trace.fault is not None:
            continue
        if trace.loop_start is None:  # the judge refuses this unless the run may end there
            trace = replace(trace, loop_start=len(trace))
        with suppress(NoViolation):
            found = judge(trace, name)
            return replace(found, engine=source.engine, scope=source.scope, extent=source.extent)
    return None
