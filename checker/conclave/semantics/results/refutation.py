"""Confirms a counterexample to a state property with the interpreter, and turns it into a verdict."""

from contextlib import suppress

from conclave.base.errors import ModelFault
from conclave.base.text import Text, with_headline
from conclave.language.model import State
from conclave.language.properties import Property, Scope, is_checked_if_enabled
from conclave.language.rules import Pace
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.step_properties import EveryStep
from conclave.semantics.traces.step_wording import BY_NUMBER, StepWording
from conclave.semantics.traces.trace import Trace, with_waits


def confirm_violation(builder: VerdictBuilder, prop: Property, trace: Trace) -> Verdict:
    """Return the verdict for a run whose last state violates ``prop``, or makes its evaluation fail.

    Raise ``ReplayError`` if the property holds in that state, or the state is outside its scope.
    """
    trace = with_waits(trace)
    try:
        if isinstance(prop.function, EveryStep):
            trace = prop.function.counterexample(trace)
            reason = prop.function.describe_violation(trace, builder.finds_shortest)
            position = trace[-1].position if len(trace) else None
            return builder.build(prop, Outcome.VIOLATED, reason, trace=trace, position=position)
        holds = holds_at_end(prop, trace)
    except ModelFault as error:
        return builder.model_error(prop, error, trace, "the property cannot be evaluated: ")

    if holds:
        raise ReplayError(f"the {builder.engine} reports a violation of {prop.name} where the interpreter sees none")

    position = trace.steps[-1].position if trace.steps else None
    reason = describe_violation(prop, trace, builder.finds_shortest)
    return builder.build(prop, Outcome.VIOLATED, reason, trace=trace, position=position)


def holds_at_end(prop: Property, trace: Trace) -> bool:
    """Return whether a property holds in the last state of a run.

    Raise ``ReplayError`` if the state is outside its scope, and ``ModelFault`` if the evaluation fails.
    """
    interpreter = Interpreter(trace.model)
    _confirm_scope(interpreter, prop, trace.states[-1])
    return bool(interpreter.evaluate(prop.function, trace.states[-1]))


def is_in_scope(interpreter: Interpreter, prop: Property, state: State) -> bool:
    """Return whether a property is asked in a state."""
    with suppress(ReplayError):
        _confirm_scope(interpreter, prop, state)
        return True
    return False


def _confirm_scope(interpreter: Interpreter, prop: Property, state: State) -> None:
    if prop.scope is Scope.ALWAYS:
        return
    rules = {rule.name: rule for rule in interpreter.model.rules}
    for step in interpreter.enabled_steps(state):
        if has_instants(interpreter.model) and rules[step.rule].timing is Pace.TICK:
            from conclave.semantics.interpreter.endless_time import is_idle, rests_in_rounds

            others = (rule for rule in rules.values() if rule.timing is not Pace.TICK)
            busy = [rule for rule in others if not is_checked_if_enabled(rule, prop.scope)]
            asked = [prop.function]
            if is_idle(interpreter, state, asked) or rests_in_rounds(interpreter, state, asked, busy):
                continue
        if not is_checked_if_enabled(rules[step.rule], prop.scope):
            raise ReplayError(f"{prop.name} is not asked in a state where {step} is possible")


def describe_violation(prop: Property, trace: Trace, is_shortest: bool, steps: StepWording = BY_NUMBER) -> str:
    """Describe the last state of a counterexample, with the property's own describer if it has one."""
    when = "Initially"
    if len(trace):
        when = steps.at_end(len(trace))
        if is_shortest:
            kind = "witness" if prop.is_witness else "counterexample"
            when += f" (a shortest {kind})"

    if prop.told_by is None:
        return with_headline(f"{when}, the property is {'true' if prop.is_witness else 'false'}.", "")

    absolute = with_absolute_counters(trace)
    absolute.model.load(absolute.states[-1])
    place = "" if prop.scope is Scope.ALWAYS else "at the end of a run, "
    state = prop.told_by(absolute.model)
    return with_headline(f"{when}: {state}.", Text(place, state if isinstance(state, str) else str(state)))
