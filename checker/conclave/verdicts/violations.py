"""Confirms with the interpreter that a run violates a temporal property, and makes the verdict that says so."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import cast

from conclave.base.errors import ModelMistake, UsageError
from conclave.base.text import Context, Text, render, with_headline
from conclave.language.election import Election
from conclave.language.formulas.formula import Formula, is_ctl
from conclave.language.model import position_of
from conclave.language.properties import TemporalProperty
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.random_loops import draws_in_loop, needs_trap, repeats_ties
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.step_wording import BY_NUMBER, StepWording
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and
from conclave.specs.election import recovery, who_follows_whom


def confirm_violation(
    verdict: Verdict, trace: Trace, prop: TemporalProperty, formula: Formula, is_trapped: bool = False
) -> Verdict:
    """Return ``verdict`` as violated by ``trace``. Raise ``ReplayError`` if the trace is not a counterexample.

    is_trapped: whether a search has shown that no outcome of the loop's random choices forces the run out.
    """
    from conclave.engines.counterexamples.confirm import (
        confirm_lasso,
        shortest_bad_prefix,
        shrink_to_bad_prefix,
        split_for_formula,
    )

    if needs_trap(prop, trace) and not is_trapped:
        raise ReplayError(f"a loop with random choices may have probability 0, and does not refute {prop.name}")
    if trace.loop_start is not None:
        trace = split_for_formula(trace, formula)
        confirm_lasso(trace, formula)
        trace = shrink_to_bad_prefix(trace, formula)
    elif not is_ctl(formula):
        trace = shortest_bad_prefix(trace, formula)

    if trace.steps:
        position = trace.steps[-1].position
    else:
        position = position_of(prop.function)
    reason = describe_violation(trace, prop, formula)
    return replace(verdict, outcome=Outcome.VIOLATED, trace=trace, reason=reason, position=position)


@contextmanager
def formula_errors(prop: TemporalProperty) -> Iterator[None]:
    """Convert a ``UsageError`` about a formula into a ``ModelMistake`` at the property's position."""
    try:
        yield
    except UsageError as problem:
        raise ModelMistake(f"the property {prop.name}: {problem}", "", position_of(prop.function)) from None


def describe_violation(trace: Trace, prop: TemporalProperty, formula: Formula, steps: StepWording = BY_NUMBER) -> str:
    """Explain in one sentence how ``trace`` violates a resolved formula. Raise ``ReplayError`` if it does not."""
    from conclave.engines.counterexamples.confirm import confirm_dead_end, confirm_lasso
    from conclave.engines.counterexamples.wording import explain_bad_prefix, explain_dead_end, explain_lasso

    hints = prop.hints
    remarks = []
    if trace.loop_start is not None:
        reason = explain_lasso(trace, confirm_lasso(trace, formula), formula, hints, steps)
        if needs_trap(prop, trace):
            rules = join_with_and(draws_in_loop(trace))
            remarks.append(
                f" Other outcomes of {rules} do not help: after each, a fair scheduler can go on in such loops."
            )
        if repeats_ties(trace):
            remarks.append(
                " Chance does not stop the ties in this loop: the race returns whichever durations are drawn."
            )
    elif not is_ctl(formula):
        reason = explain_bad_prefix(trace, formula, hints, steps)
    else:
        confirm_dead_end(trace, formula)
        reason = explain_dead_end(trace, formula, hints, steps)

    sentence = f"{reason[0].upper()}{reason[1:]}."
    headline = _headline(trace, prop)
    if not headline:
        return Text(sentence, *remarks)
    if hints.told_by is not None and not prop.function.__module__.startswith("conclave.specs."):
        return Text(with_headline("", headline), sentence, *remarks)  # no diagram has the author's words for a state
    return Text(with_headline(sentence, headline), *remarks)


def _headline(trace: Trace, prop: TemporalProperty) -> str:
    """Return what goes wrong, in the words of the property. For recovery, that is whom the nodes keep following."""
    if prop.function is recovery and trace.loop_start is not None:
        from conclave.semantics.traces.absolute_counters import with_absolute_counters

        absolute = with_absolute_counters(trace)
        beliefs = set()
        for state in absolute.states[trace.loop_start :]:
            absolute.model.load(state)
            beliefs.add(render(who_follows_whom(cast(Election, absolute.model)), Context.HEADLINE))
        if len(beliefs) == 1:
            (lasting,) = beliefs
            return f"{lasting}; all this lasts forever" if ";" in lasting else f"{lasting}, forever"
    return prop.hints.problem(trace.model)
