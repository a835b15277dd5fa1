"""Temporal properties of a model, decided on the state graph of a complete exploration."""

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


def temporal_verdict(runs: RunGraph, one: TemporalProperty, claim: Formula, judge: Judge) -> Verdict:
    """The verdict about one property, its evidence confirmed by the interpreter.

    Raises ``ModelMistake`` where the formula says something that cannot be decided, ``MemoryError`` where a product
    has no room.
    """
    started = time.perf_counter()
    with mistakes_of(one):
        verdict = _verdict(runs, one, resolved(runs.exploration.model, claim), judge)
    return replace(verdict, seconds=time.perf_counter() - started)


def _verdict(runs: RunGraph, one: TemporalProperty, claim: Formula, judge: Judge) -> Verdict:
    witness = _witness(runs, one)
    asked = [claim] if witness is None else [claim, witness]
    runs.evaluate([atom for formula in asked for atom in atoms_of(formula).values()])
    for formula in asked:
        error = _cannot_be_told(runs, one, formula, judge)
        if error is not None:
            return error
    verdict = judge.says(one, Outcome.HOLDS)
    result = decide(runs, claim)
    if not result.holds:
        return _violated(runs, one, claim, result, verdict)
    vacuous = result.vacuous
    if vacuous is None and witness is not None and not runs.has_moment(witness, _valuation(runs, witness)):
        vacuous = one.telling.lacking or f"no run has a moment with {witness}"
    if vacuous is None and (met := fulfilled_at_first(runs.graph, claim, _valuation(runs, claim))) is not None:
        vacuous = f"{met} {AT_FIRST}"
    if vacuous is None and not is_branching(claim) and waits(claim) and runs.all_end_at_horizon:
        vacuous = "every run gets to the horizon"
    verdict = replace(verdict, vacuous=vacuous)
    if runs.way_out is None:
        return verdict
    from conclave.checking.horizon_verdicts import unless_in_vain

    return unless_in_vain(runs, claim, _valuation(runs, claim), verdict)


def _witness(runs: RunGraph, one: TemporalProperty) -> Formula | None:
    model = runs.exploration.model
    witness = one.witness(model)
    return None if witness is None else resolved(model, witness)


def evaluate_all(runs: RunGraph, asked: Sequence[tuple[TemporalProperty, Formula]]) -> None:
    """Evaluate the predicates of all properties at once, which is quicker than of one after the other.

    Raises ``ModelMistake`` as ``temporal_verdict`` does.
    """
    atoms = []
    for one, claim in asked:
        with mistakes_of(one):
            witness = _witness(runs, one)
            claim = resolved(runs.exploration.model, claim)
        atoms += [*atoms_of(claim).values(), *(atoms_of(witness).values() if witness is not None else ())]
    runs.evaluate(atoms)


def decide(runs: RunGraph, claim: Formula) -> Result:
    """Whether a formula holds whose predicates have been evaluated."""
    valuation = runs.on_graph(claim, _valuation(runs, claim))
    try:
        result = runs.decide(claim, valuation)
        if result.holds and not is_branching(claim):
            return check_growing(runs, runs.resting(claim), claim, valuation) or result
        return result
    except AssertionError as defect:
        raise ReplayError(str(defect)) from None


def _valuation(runs: RunGraph, claim: Formula) -> Valuation:
    return Valuation(
        {name: runs.values(atom).holds for name, atom in atoms_of(claim).items()},
        {name: runs.named(name) for name in steps_of(claim)},
    )


def _cannot_be_told(runs: RunGraph, one: TemporalProperty, claim: Formula, judge: Judge) -> Verdict | None:
    """The verdict where a predicate of the formula goes wrong in some reachable state."""
    exploration = runs.exploration
    for atom in atoms_of(claim).values():
        number = runs.values(atom).fault
        if number < 0:
            continue
        trace = exploration.trace(number)
        try:
            Interpreter(exploration.model).evaluate(applied(atom), trace.states[-1])
        except ModelFault as fault:
            return judge.failed(one, fault, trace, f"the predicate '{atom}' cannot be evaluated: ")
        raise ReplayError(f"the explorer cannot evaluate '{atom}' in a state where the interpreter can")
    return None


def never_within_reach(runs: RunGraph, one: TemporalProperty, claim: Formula) -> str:
    """What a property claims to stay within reach, if it is nowhere before the horizon; empty for all others."""
    goal = goal_of(resolved(runs.exploration.model, claim)) if runs.way_out is not None else None
    if goal is None or runs.has_moment(goal, _valuation(runs, goal)):
        return ""
    return f"{one.name} holds only because runs get to the horizon: before it, {affirmed(goal)} in no state"


def _violated(runs: RunGraph, one: TemporalProperty, claim: Formula, result: Result, verdict: Verdict) -> Verdict:
    model = runs.exploration.model
    if result.lasso is not None:
        initial, steps, loop_start = runs.lasso(result.lasso)
        is_cut = runs.is_cut_short(result.lasso)
        trace = replay(model, initial, steps, None if is_cut else loop_start)
        if is_cut:
            trace = refuting_beginning(trace, claim)
    else:
        assert result.path is not None
        trace = replay(model, *runs.run(result.path.initial, result.path.steps))
    return violated(verdict, trace, one, claim)


def violated(verdict: Verdict, trace: Trace, one: TemporalProperty, claim: Formula) -> Verdict:
    """The verdict with a run that refutes it, confirmed; ``ReplayError`` if it does not."""
    if trace.loop_start is not None:
        confirm_lasso(trace, claim)
        trace = as_short_as_it_refutes(trace, claim)
    position = trace.steps[-1].position if trace.steps else position_of(one.function)
    reason = refutation(trace, one, claim)
    return replace(verdict, outcome=Outcome.VIOLATED, trace=trace, reason=reason, position=position)


@contextmanager
def mistakes_of(one: TemporalProperty) -> Iterator[None]:
    """What is wrong with the formula of a property becomes a ``ModelMistake`` at its place."""
    try:
        yield
    except UsageError as problem:
        raise ModelMistake(f"the property {one.name}: {problem}", "", position_of(one.function)) from None


def refutation(trace: Trace, one: TemporalProperty, claim: Formula) -> str:
    """Why a run refutes a property (whose predicates are resolved), in a sentence; ``ReplayError`` if it does not."""
    if trace.loop_start is not None:
        reason = why(trace, confirm_lasso(trace, claim), claim, one.telling)
    elif not is_branching(claim):
        reason = why_cut_short(trace, claim, one.telling)
    else:
        confirm_dead_end(trace, claim)
        reason = why_dead_end(trace, claim, one.telling)
    return f"{reason[0].upper()}{reason[1:]}."
