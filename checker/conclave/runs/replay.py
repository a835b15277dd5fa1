"""Every run that an engine reports is replayed by the reference interpreter before anybody sees it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from conclave.base.errors import ConclaveError
from conclave.language.counters import counts_on
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Argument, Step
from conclave.language.types import Type
from conclave.runs.horizon import HORIZONS
from conclave.runs.interpreter import Interpreter, Message, StepOutcome
from conclave.runs.trace import Trace, TraceStep, changes_between


class ReplayError(ConclaveError):
    """An engine reported a run that the model does not have: a defect of the tool, never shown as a result."""


def replay(model: Model, initial: State, steps: Sequence[Step], loop_start: int | None = None) -> Trace:
    """The trace of a run given by its initial state and steps.

    Steps beyond the horizon lead nowhere and are left out.

    Raises ``ReplayError`` where the initial state is none, a step is not enabled, a step but the last is a model
    error, or the loop from ``loop_start`` (a number of steps) on does not lead back to where it starts.
    """
    interpreter = Interpreter(model)
    if not model.is_initial(initial):
        raise ReplayError(f"the run starts in a state that is not initial: {initial}")
    rules = {rule.name: rule for rule in model.rules}
    steps = [step for step in steps if step.rule not in (rule.name for rule in HORIZONS)]
    made: list[TraceStep] = []
    state = initial
    for number, step in enumerate(steps, start=1):
        outcome = interpreter.perform(state, step)
        if outcome is None:
            raise ReplayError(f"step {number} of the run, {step}, is not enabled")
        made.append(trace_step(model, rules[step.rule], number, state, outcome))
        if outcome.state is None:
            if number != len(steps):
                raise ReplayError(f"step {number} of the run, {step}, is a model error, but the run goes on")
            break
        state = outcome.state
    if loop_start is not None:
        knot = initial if loop_start == 0 else made[loop_start - 1].state
        if state != knot and not counts_on(model):
            raise ReplayError("the loop of the run does not close")
    return Trace(model, initial, tuple(made), loop_start)


def replay_in(model: Model, trace: Trace) -> Trace:
    """A run of the same configuration with smaller sizes, as one of ``model``."""
    rules = {rule.name: rule for rule in model.rules}
    steps = []
    for one in trace:
        given = {old.name: old.value for old in one.step.arguments}
        taken = taken_by(model, rules[one.step.rule])  # a larger model of actors may have more to choose from
        steps.append(Step(one.step.rule, tuple(Argument(name, of, given.get(name, of.first)) for name, of in taken)))
    values = zip(model.variables.values(), trace.initial, strict=True)
    initial = tuple(value if value in of else of.first for of, value in values)  # and more timers
    return replace(replay(model, initial, steps, trace.loop_start), remark=trace.remark)


def taken_by(model: Model, rule: Rule) -> list[tuple[str, Type]]:
    """The names and types of what a rule takes; first the ends of the link and the message, if it takes one."""
    own = [(parameter.name, parameter.type) for parameter in rule.parameters]
    if rule.network is None:
        return own
    links = model.networks[rule.network]
    return [*zip(rule.message_names, (links.node, links.node, links.carries), strict=True), *own]


def trace_step(model: Model, rule: Rule, number: int, before: State, outcome: StepOutcome) -> TraceStep:
    """What is known of a step that the interpreter performed."""
    changes = () if outcome.state is None else changes_between(model, before, outcome.state)
    received, actor = None, None if rule.actor is None else outcome.step.arguments[rule.actor].value
    if rule.network is not None:
        target, source, content = (argument.value for argument in outcome.step.arguments[:3])
        received = Message(rule.network, source, target, content)
    tell = getattr(type(model), "__conclave_output__", None)  # the model itself would look for a name that is near
    output = () if tell is None else tell(model, rule, outcome.step, before, number)
    return TraceStep(
        number, outcome.step, rule, before, outcome.state, received, outcome.sent, changes, actor, outcome.fault, output
    )
