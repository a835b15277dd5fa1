"""Verdicts on temporal properties (LTL and CTL), decided on the state graph of a complete exploration."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace

from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.counterexamples.confirm import applied, confirm_lasso
from conclave.counterexamples.cut_short import as_short_as_it_refutes, refuting_beginning, why_cut_short
from conclave.counterexamples.dead_end import confirm_dead_end, goal_of, why_dead_end
from conclave.counterexamples.failure import affirmed
from conclave.counterexamples.why_lasso import why
from conclave.language.formula import Formula, atoms_of, is_branching, steps_of
from conclave.language.model import position_of
from conclave.language.properties import TemporalProperty
from conclave.liveness.decide import Result
from conclave.liveness.growing_runs import check_growing
from conclave.liveness.horizon import waits
from conclave.liveness.moments import fulfilled_at_first
from conclave.liveness.resolve import resolved
from conclave.liveness.run_graph import RunGraph
from conclave.liveness.valuation import Valuation
from conclave.runs.interpreter import Interpreter
from conclave.runs.replay import ReplayError, replay
from conclave.runs.trace import Trace
from conclave.runs.verdict import AT_FIRST, Judge, Outcome, Verdict


def temporal_verdict(runs: RunGraph, prop: TemporalProperty, formula: Formula, builder: Judge) -> Verdict:
    """Decide one property. The interpreter confirms a counterexample.

    Raise ``ModelMistake`` if the formula cannot be decided, and ``MemoryError`` if the product graph does not fit.
    """
    started = time.perf_counter()
    with mistakes_of(prop):
        verdict = _verdict(runs, prop, resolved(runs.exploration.model, formula), builder)
    return replace(verdict, seconds=time.perf_counter() - started)


def _verdict(runs: RunGraph, prop: TemporalProperty, formula: Formula, builder: Judge) -> Verdict:
    witness = _witness(runs, prop)
    formulas = [formula] if witness is None else [formula, witness]
    runs.evaluate([atom for f in formulas for atom in atoms_of(f).values()])
    for part in formulas:
        error = _cannot_be_told(runs, prop, part, builder)
        if error is not None:
            return error
    verdict = builder.says(prop, Outcome.HOLDS)
    result = decide(runs, formula)
    if not result.holds:
        return _violated(runs, prop, formula, result, verdict)
    vacuous = result.vacuous
    if vacuous is None and witness is not None and not runs.has_moment(witness, _valuation(runs, witness)):
        vacuous = prop.telling.lacking or f"no run has a moment with {witness}"
    if vacuous is None and (met := fulfilled_at_first(runs.graph, formula, _valuation(runs, formula))) is not None:
        vacuous = f"{met} {AT_FIRST}"
    if vacuous is None and not is_branching(formula) and waits(formula) and runs.all_end_at_horizon:
        vacuous = "every run gets to the horizon"
    verdict = replace(verdict, vacuous=vacuous)
    if runs.way_out is None:
        return verdict
    from conclave.checking.horizon_verdicts import unless_in_vain

    return unless_in_vain(runs, formula, _valuation(runs, formula), verdict)


def _witness(runs: RunGraph, prop: TemporalProperty) -> Formula | None:
    model = runs.exploration.model
    witness = prop.witness(model)
    return None if witness is None else resolved(model, witness)


def evaluate_all(runs: RunGraph, properties: Sequence[tuple[TemporalProperty, Formula]]) -> None:
    """Evaluate the predicates of all properties in one pass over the states. May raise ``ModelMistake``."""
    atoms = []
    for prop, formula in properties:
        with mistakes_of(prop):
            witness = _witness(runs, prop)
            formula = resolved(runs.exploration.model, formula)
        atoms += [*atoms_of(formula).values(), *(atoms_of(witness).values() if witness is not None else ())]
    runs.evaluate(atoms)


def decide(runs: RunGraph, formula: Formula) -> Result:
    """Decide a formula whose predicates have been evaluated."""
    valuation = runs.on_graph(formula, _valuation(runs, formula))
    try:
        result = runs.decide(formula, valuation)
        if result.holds and not is_branching(formula):
            return check_growing(runs, runs.resting(formula), formula, valuation) or result
        return result
    except AssertionError as bug:
        raise ReplayError(str(bug)) from None


def _valuation(runs: RunGraph, formula: Formula) -> Valuation:
    return Valuation(
        {name: runs.values(atom).holds for name, atom in atoms_of(formula).items()},
        {name: runs.named(name) for name in steps_of(formula)},
    )


def _cannot_be_told(runs: RunGraph, prop: TemporalProperty, formula: Formula, builder: Judge) -> Verdict | None:
    """Return a model-error verdict if a predicate of the formula fails in a reachable state."""
    exploration = runs.exploration
    for atom in atoms_of(formula).values():
        number = runs.values(atom).fault
        if number < 0:
            continue
        trace = exploration.trace(number)
        try:
            Interpreter(exploration.model).evaluate(applied(atom), trace.states[-1])
        except ModelFault as error:
            return builder.failed(prop, error, trace, f"the predicate '{atom}' cannot be evaluated: ")
        raise ReplayError(f"the explorer cannot evaluate '{atom}' in a state where the interpreter can")
    return None


def never_within_reach(runs: RunGraph, prop: TemporalProperty, formula: Formula) -> str:
    """Return a note if a goal that should stay reachable holds in no state before the horizon."""
    goal = goal_of(resolved(runs.exploration.model, formula)) if runs.way_out is not None else None
    if goal is None or runs.has_moment(goal, _valuation(runs, goal)):
        return ""
    return f"{prop.name} holds only because runs get to the horizon: before it, {affirmed(goal)} in no state"


def _violated(runs: RunGraph, prop: TemporalProperty, formula: Formula, result: Result, verdict: Verdict) -> Verdict:
    model = runs.exploration.model
    if result.lasso is not None:
        initial, steps, loop_start = runs.lasso(result.lasso)
        is_cut = runs.is_cut_short(result.lasso)
        trace = replay(model, initial, steps, None if is_cut else loop_start)
        if is_cut:
            trace = refuting_beginning(trace, formula)
    else:
        assert result.path is not None
        trace = replay(model, *runs.run(result.path.initial, result.path.steps))
    return violated(verdict, trace, prop, formula)


def violated(verdict: Verdict, trace: Trace, prop: TemporalProperty, formula: Formula) -> Verdict:
    """Return ``verdict`` as violated by ``trace``. Raise ``ReplayError`` if the trace is not a counterexample."""
    if trace.loop_start is not None:
        confirm_lasso(trace, formula)
        trace = as_short_as_it_refutes(trace, formula)
    position = trace.steps[-1].position if trace.steps else position_of(prop.function)
    reason = refutation(trace, prop, formula)
    return replace(verdict, outcome=Outcome.VIOLATED, trace=trace, reason=reason, position=position)


@contextmanager
def mistakes_of(prop: TemporalProperty) -> Iterator[None]:
    """Convert a ``UsageError`` about a formula into a ``ModelMistake`` at the property's position."""
    try:
        yield
    except UsageError as problem:
        raise ModelMistake(f"the property {prop.name}: {problem}", "", position_of(prop.function)) from None


def refutation(trace: Trace, prop: TemporalProperty, formula: Formula) -> str:
    """Explain in one sentence how ``trace`` violates a resolved formula. Raise ``ReplayError`` if it does not."""
    if trace.loop_start is not None:
        reason = why(trace, confirm_lasso(trace, formula), formula, prop.telling)
    elif not is_branching(formula):
        reason = why_cut_short(trace, formula, prop.telling)
    else:
        confirm_dead_end(trace, formula)
        reason = why_dead_end(trace, formula, prop.telling)
    return f"{reason[0].upper()}{reason[1:]}."
