"""Widens the limits of a ◐ further if a violation is expected, since a larger budget may have found it."""

from collections.abc import Sequence
from dataclasses import replace

from conclave.base import budgets
from conclave.checking.run_engine import run_engine
from conclave.questions.follow_up import widening_work
from conclave.regression.suites.suite import Configuration
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import HORIZON_KINDS, CutoffKind
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Outcome, Run

FAILURES = (Outcome.VIOLATED, Outcome.MODEL_ERROR)


def missed_violations(configuration: Configuration, result: Run) -> list[str]:
    """Return the properties that hold within limits, although the suite expects them to fail.

    A bounded configuration asks about the model's own bounds, so only the limits that Conclave chooses count.
    """
    missed = (verdict for name, verdict in result.bounded.items() if configuration.expected(name) in FAILURES)
    kinds = {
        CutoffKind.STALL,
        CutoffKind.LAST_TICK,
        CutoffKind.OFFSETS,
        *(() if configuration.bounded else HORIZON_KINDS),
    }
    return [verdict.property for verdict in missed if any(cutoff.kind in kinds for cutoff in verdict.bounded_by)]


def with_longer_widening(request: Request, result: Run, names: Sequence[str]) -> Run:
    """Add the violations of ``names`` that a larger budget finds."""
    if not names or result.interrupted:
        return result
    scaled_work = budgets.EXPECTED_VIOLATION_FACTOR * widening_work(request)
    longer = (
        request.about(Rebinder.of(request.model).fresh())
        .for_properties(tuple(names))
        .with_question(wider=1)
        .with_policy(is_bounded=False)
        .with_options({})
        .with_tactics(widening_seconds=max(budgets.EXPECTED_VIOLATION_WORK, scaled_work))
    )
    found = run_engine(longer, EXPLORER)
    failed = (v for v in found.verdicts if v.property in names and v.outcome in FAILURES)
    wider = {verdict.property: verdict.revise_search(needs_wider_limits=True) for verdict in failed}
    verdicts = tuple(wider.get(verdict.property, verdict) for verdict in result.verdicts)
    return replace(result, verdicts=verdicts, interrupted=found.interrupted)
