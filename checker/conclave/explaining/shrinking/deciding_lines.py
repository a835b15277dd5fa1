"""Adds the answer of ``--why`` about its property to a verdict: the deciding lines, and the next question."""

import io
from collections.abc import Callable
from contextlib import redirect_stdout
from typing import TYPE_CHECKING

from conclave.engines.liveness.resolve import resolve_atoms
from conclave.explaining.answers import WhyAnswer
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model
from conclave.language.properties import Property
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.deciding_lines import DecidingFact
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace import Trace

if TYPE_CHECKING:
    from conclave.explaining.why.counterfactual import Counterfactual

_Trials = Callable[[], "Counterfactual | None"]
"""Sets up the variations of the run, by which a choice of initial values is confirmed."""


def with_deciding_lines(verdict: Verdict, target: Property | Formula | None, trials: _Trials) -> Verdict:
    """Add the rows of a counterexample or a model error. The trace must have its final order."""
    trace = verdict.trace
    if trace is None or verdict.outcome not in (Outcome.VIOLATED, Outcome.MODEL_ERROR):
        return verdict
    if Traits.of(trace.model).holds_objects:  # The rules of actors and programs are not the author's.
        return verdict
    with redirect_stdout(io.StringIO()):  # The author's code may print.
        answer = find_deciding_lines(verdict.property, trace, target)
        rows = (*_needed_choice(trace, trials), *(fact for section in answer.sections for fact in section.facts))
    return verdict.revise_refutation(deciding_lines=rows, next_question=next(iter(answer.further), ""))


def find_deciding_lines(name: str, trace: Trace, target: Property | Formula | None) -> WhyAnswer:
    """Ask a run about a state property, a formula with resolved atoms, or the error that ends it."""
    from conclave.explaining.why.questions.answering import WhyAnswerer

    return WhyAnswerer(trace, target).of_property(name)


def target_of(model: Model, name: str) -> Property | Formula | None:
    """Return the state property of a name, or its formula with resolved atoms."""
    selection = select_properties(model, [name])
    formulas = (resolve_atoms(model, formula) for prop, formula in selection.temporal if prop.name == name)
    return next((prop for prop in selection.states if prop.name == name), None) or next(formulas, None)


def _needed_choice(trace: Trace, trials: _Trials) -> list[DecidingFact]:
    from conclave.explaining.why.slicing.initial_choice import chosen_variables, needed_choice

    counterfactual = trials() if chosen_variables(trace.model) else None
    return needed_choice(counterfactual) if counterfactual else []
