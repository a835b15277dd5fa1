"""Adds the deciding lines to a verdict, from the slice that fits its kind of property."""

import io
from collections.abc import Callable
from contextlib import redirect_stdout
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.language.formulas.formula import Formula
from conclave.language.properties import Property
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.deciding_lines import Finding
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace import Trace

if TYPE_CHECKING:
    from conclave.engines.counterexamples.counterfactual import Counterfactual

_Trials = Callable[[], "Counterfactual | None"]
"""Sets up the variations of the run, by which a choice of initial values is confirmed."""


def with_deciding_lines(verdict: Verdict, target: Property | Formula | None, trials: _Trials) -> Verdict:
    """Add the slice of a counterexample or a model error. The trace must have its final order."""
    if verdict.trace is None or verdict.outcome not in (Outcome.VIOLATED, Outcome.MODEL_ERROR):
        return verdict
    with redirect_stdout(io.StringIO()):  # The author's code may print.
        return replace(verdict, deciding_lines=find_deciding_lines(verdict, verdict.trace, target, trials))


def find_deciding_lines(
    verdict: Verdict, trace: Trace, target: Property | Formula | None, trials: _Trials
) -> tuple[Finding, ...]:
    """Slice the run backwards from a state property, a formula with resolved atoms, or the error that ends it."""
    if Traits.of(trace.model).holds_objects:  # The rules of actors and programs are not the author's.
        return ()

    from conclave.engines.counterexamples.slicing.history import History
    from conclave.engines.counterexamples.slicing.initial_choice import chosen_variables, needed_choice
    from conclave.engines.counterexamples.slicing.liveness import misses_goal, slice_liveness
    from conclave.engines.counterexamples.slicing.safety import slice_safety
    from conclave.engines.counterexamples.slicing.selection import select_findings

    entries = slice_liveness(History(trace), target) if target is not None and misses_goal(trace, target) else []
    entries = entries or slice_safety(trace, target)
    counterfactual = trials() if chosen_variables(trace.model) else None
    return select_findings([*(needed_choice(counterfactual) if counterfactual else []), *entries])
