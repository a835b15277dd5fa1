"""Decides whether a run that no engine vouches for violates a property."""

from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ModelFault
from conclave.engines.counterexamples.confirm import (
    Observer,
    premise_of,
    reachability_goal,
    rules_toward_goal,
)
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.formulas.formula import CtlFormula, Formula, Implies, is_ctl
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.language.timeouts.clock import AFTER_TIE, LEADERLESS_TICKS
from conclave.semantics.interpreter.growth import closes_loop
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.engine_names import REPLAY
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder
from conclave.semantics.traces.random_loops import needs_trap, repeats_ties
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.replayer import Replayer
from conclave.semantics.traces.trace import Trace, with_inner_states
from conclave.verdicts import violations

_MAX_STATES = 300
"""So many states after the end of a run are searched for a goal that has to stay reachable."""


class NoViolation(Exception):
    """The run is no counterexample. The argument says why."""


class Undecided(NoViolation):
    """Only a search can tell whether the run is a counterexample."""


class OpenLoop(NoViolation):
    """The steps of a loop can be taken, but not forever."""


def judge(trace: Trace, name: str) -> Verdict:
    """Return the violation of a property by the run or a prefix, or else its model error. Or raise ``NoViolation``."""
    builder = VerdictBuilder(REPLAY, trace.model, finds_shortest=False)
    if trace.fault is not None:
        with suppress(NoViolation):
            return judge(replace(trace, steps=trace.steps[:-1]), name)
        return builder.model_error(NO_MODEL_ERROR, trace.fault, trace)

    selection = select_properties(trace.model, [name])
    if selection.states and not selection.states[0].is_witness:
        return _of_states(builder, selection.states[0], trace)
    if selection.temporal:
        prop, formula = selection.temporal[0]
        if reason := Replayer.of(trace.model).why_end_violates(prop.name, trace):
            return builder.build(prop, Outcome.VIOLATED, reason, trace=trace)
        try:
            return _of_formula(builder, prop, resolve_atoms(trace.model, formula), trace)
        except ModelFault as error:
            raise Undecided(f"{name} cannot be evaluated: {error.problem}") from None
    if selection.errors:
        raise NoViolation("none is a model error")
    raise Undecided(f"{name} is not checked: {selection.left_out.get(name, 'no single run violates it')}")


def _of_states(builder: VerdictBuilder, prop: Property, trace: Trace) -> Verdict:
    if not prop.is_about_steps:  # with other settings, the violation may begin and end within a wait
        trace = with_inner_states(trace, [prop.function])
    earlier = () if prop.is_about_steps else range(len(trace))
    for length in (len(trace), *earlier):
        with suppress(ReplayError):
            return confirm_violation(builder, prop, replace(trace, steps=trace.steps[:length], loop_start=None))
    if (
        prop.name == TIME_LIMIT
        and dict(zip(trace.model.variables, trace.states[-1], strict=True)).get(LEADERLESS_TICKS) == AFTER_TIE
    ):
        raise Undecided("the failover has a tie, and only a search can tell whether the limit applies to it")
    raise NoViolation(f"none violates {prop.name}")


def _of_formula(builder: VerdictBuilder, prop: TemporalProperty, formula: Formula, trace: Trace) -> Verdict:
    violated = builder.build(prop, Outcome.VIOLATED)
    if is_ctl(formula):
        _require_dead_end(trace, formula)
        return violations.confirm_violation(violated, replace(trace, loop_start=None), prop, formula)

    with suppress(ReplayError):
        return violations.confirm_violation(violated, replace(trace, loop_start=None), prop, formula)
    if trace.loop_start is None:
        raise NoViolation(f"none violates {prop.name}")
    if not closes_loop(trace.model, trace.states[trace.loop_start], trace.states[-1]):
        raise OpenLoop("the loop does not return to its first state")
    if needs_trap(prop, trace):
        raise Undecided("the loop has random choices, and only a search can tell whether other outcomes end it")
    if repeats_ties(trace):
        raise Undecided("the loop has ties, and only a search can tell whether chance stops them")
    try:
        return violations.confirm_violation(violated, trace, prop, formula)
    except ReplayError:
        raise NoViolation(_why_no_lasso(trace, prop.name)) from None


def _why_no_lasso(trace: Trace, name: str) -> str:
    if trace.loop_start != len(trace):
        return f"the loop is unfair, or satisfies {name}"
    observer = Observer(trace.model)
    fair = [step for step in observer.enabled(trace.states[-1]) if observer.fairness_group(step) >= 0]
    return f"the run cannot end there: {fair[0]} is enabled" if fair else f"the run satisfies {name}"


def _require_dead_end(trace: Trace, formula: Formula) -> None:
    """Raise ``NoViolation`` unless all states after the run were explored, and none is a goal."""
    undecided = Undecided("only a search can tell what is reachable after them")
    goal = reachability_goal(formula)
    premise = premise_of(formula)
    has_premise = isinstance(formula, CtlFormula) and isinstance(formula.operands[0], Implies)
    if goal is None or (has_premise and premise is None):
        raise undecided

    observer = Observer(trace.model)
    stack = [trace.states[-1]]
    if premise is not None and not observer.holds(premise, stack[0]):
        raise NoViolation(f"{premise} is false after them")
    seen = set(stack)
    rules = {rule.name for rule in rules_toward_goal(trace.model, formula)}
    while stack:
        state = stack.pop()
        if observer.holds(goal, state):
            raise NoViolation(f"{goal} is reachable after them")
        if len(seen) > _MAX_STATES or observer.interpreter.is_at_horizon(state):
            raise undecided
        for outcome in observer.interpreter.outcomes(state):
            if outcome.step.rule not in rules:
                continue
            if outcome.state is None:
                raise undecided
            if outcome.state not in seen:
                seen.add(outcome.state)
                stack.append(outcome.state)
