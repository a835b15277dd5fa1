"""A run that is to refute a property of states: seen by the reference interpreter before anybody is told of it."""

from __future__ import annotations

from conclave.base.errors import ModelFault
from conclave.base.numerals import plural
from conclave.language.model import State
from conclave.language.properties import Property, Scope, is_asked_beside
from conclave.runs.interpreter import Interpreter
from conclave.runs.real_numbers import with_real_numbers
from conclave.runs.replay import ReplayError
from conclave.runs.step_properties import EveryStep
from conclave.runs.trace import Trace
from conclave.runs.verdict import Judge, Outcome, Verdict


def refuted(judge: Judge, one: Property, trace: Trace) -> Verdict:
    """The verdict that a run amounts to whose last state violates a property, or cannot be judged by it.

    Raises ``ReplayError`` where the property is not asked in the last state, or holds there.
    """
    try:
        if isinstance(one.function, EveryStep):
            trace = one.function.counterexample(trace)
            reason, place = one.function.told(trace, judge.finds_shortest), trace[-1].position if len(trace) else None
            return judge.says(one, Outcome.VIOLATED, reason, trace=trace, position=place)
        holds = holds_at_end(one, trace)
    except ModelFault as fault:
        return judge.failed(one, fault, trace, "the property cannot be evaluated: ")
    if holds:
        raise ReplayError(f"the {judge.engine} reports a violation of {one.name} where the interpreter sees none")
    place = trace.steps[-1].position if trace.steps else None
    reason = why_refuted(one, trace, judge.finds_shortest)
    return judge.says(one, Outcome.VIOLATED, reason, trace=trace, position=place)


def holds_at_end(one: Property, trace: Trace) -> bool:
    """Whether a property holds in the last state of a run.

    Raises ``ReplayError`` where it is not asked there, ``ModelFault`` where it cannot be evaluated.
    """
    interpreter = Interpreter(trace.model)
    _confirm_scope(interpreter, one, trace.states[-1])
    return bool(interpreter.evaluate(one.function, trace.states[-1]))


def _confirm_scope(interpreter: Interpreter, one: Property, state: State) -> None:
    """Raise ``ReplayError`` unless the property is asked in this state."""
    if one.scope is Scope.ALWAYS:
        return
    rules = {rule.name: rule for rule in interpreter.model.rules}
    for step in interpreter.possible(state):
        if not is_asked_beside(rules[step.rule], one.scope):
            raise ReplayError(f"{one.name} is not asked in a state where {step} is possible")


def why_refuted(one: Property, trace: Trace, is_shortest: bool) -> str:
    """How the last state of a run that refutes a property looks, in the property's words if it has any."""
    fewest = f" (a shortest {'witness' if one.is_witness else 'counterexample'})" if is_shortest else ""
    when = f"After {plural(len(trace), 'step')}{fewest}" if len(trace) else "Initially"
    if one.told_by is None:
        return f"{when}, the property is {'true' if one.is_witness else 'false'}."
    real = with_real_numbers(trace)
    real.model.load(real.states[-1])
    return f"{when}: {one.told_by(real.model)}."
