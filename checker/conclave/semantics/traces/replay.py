"""Replays each run that an engine reports in the reference interpreter, before it is shown."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from conclave.base.errors import InternalError
from conclave.language.data.counters import has_absolute_counters
from conclave.language.data.types import Type
from conclave.language.model import Model, Rule, State
from conclave.language.rules import Pace
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.waits import is_wait
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.interpreter import Interpreter, Message, StepOutcome
from conclave.semantics.traces.trace import Change, Trace, TraceStep, changes_between


class ReplayError(InternalError):
    """An engine reported a run that the model does not have. This is a bug in Conclave, never a verdict.

    Catch it only around the replay of a run that is a guess, never around a search.
    """


def replay(model: Model, initial: State, steps: Sequence[Step], loop_start: int | None = None) -> Trace:
    """Execute ``steps`` from ``initial`` and return the trace, omitting the self-loops on the horizon.

    Raise ``ReplayError`` if the state is not initial, a step is disabled, a step other than the last is a model error,
    or the loop that begins after ``loop_start`` steps does not close.
    """
    from conclave.semantics.interpreter.growth import closes_loop

    interpreter = Interpreter(model)
    if not model.is_initial(initial):
        raise ReplayError(f"the run starts in a state that is not initial: {initial}")

    rules = {rule.name: rule for rule in model.rules}
    steps = [step for step in steps if step.rule not in (rule.name for rule in HORIZONS)]
    trace_steps: list[TraceStep] = []
    state = initial
    for number, step in enumerate(steps, start=1):
        outcome = interpreter.perform(state, step)
        if outcome is None:
            raise ReplayError(f"step {number} of the run, {step}, is not enabled")
        trace_steps.append(trace_step(model, rules[step.rule], number, state, outcome))
        if outcome.state is None:
            if number != len(steps):
                raise ReplayError(f"step {number} of the run, {step}, is a model error, but the run goes on")
            break
        state = outcome.state

    if loop_start is not None:
        loop_entry = initial if loop_start == 0 else trace_steps[loop_start - 1].state
        # Absolute counters grow each time round, so such a loop closes only in the normal form.
        is_closed = loop_entry is not None and closes_loop(model, loop_entry, state)
        if not is_closed and not has_absolute_counters(model):
            raise ReplayError("the loop of the run does not close")
    return Trace(model, initial, tuple(trace_steps), loop_start)


def replay_in(model: Model, trace: Trace) -> Trace:
    """Replay in ``model`` a run of the same configuration with smaller sizes."""
    rules = {rule.name: rule for rule in model.rules}
    steps = []
    for old in trace:
        if is_wait(old.step):
            steps.append(old.step)
            continue
        given = {argument.name: argument.value for argument in old.step.arguments}
        args = rule_signature(model, rules[old.step.rule])  # A larger actor model may have more choices.
        steps.append(Step(old.step.rule, tuple(Argument(name, typ, given.get(name, typ.first)) for name, typ in args)))

    values = zip(model.variables.values(), trace.initial, strict=True)
    initial = tuple(value if value in typ else typ.first for typ, value in values)  # and more timers
    return replace(replay(model, initial, steps, trace.loop_start), remark=trace.remark)


def rule_signature(model: Model, rule: Rule) -> list[tuple[str, Type]]:
    """Return the names and types of a rule's arguments; for a rule on messages, target, source and message first."""
    declared = [(parameter.name, parameter.type) for parameter in rule.parameters]
    if rule.network is None:
        return declared
    links = model.networks[rule.network]
    return [*zip(rule.message_names, (links.node, links.node, links.carries), strict=True), *declared]


def trace_step(
    model: Model,
    rule: Rule,
    number: int,
    before: State,
    outcome: StepOutcome,
    changes_of: Callable[[Model, State, State], Sequence[Change]] = changes_between,
) -> TraceStep:
    changes = () if outcome.state is None else changes_of(model, before, outcome.state)
    received = None
    actor = None if rule.actor is None else outcome.step.arguments[rule.actor].value
    if rule.network is not None:
        target, source, content = (argument.value for argument in outcome.step.arguments[:3])
        received = Message(rule.network, source, target, content)

    get_output = getattr(type(model), "__conclave_output__", None)  # avoids the slow Model.__getattr__
    output = () if get_output is None else get_output(model, rule, outcome.step, before, number)
    return TraceStep(
        number=number,
        step=outcome.step,
        rule=rule,
        before=before,
        state=outcome.state,
        received=received,
        sent=outcome.sent,
        changes=changes,
        actor=actor,
        fault=outcome.fault,
        output=output,
    )


def steps_enabled_at_end(trace: Trace) -> list[Step]:
    """Return the steps that could go on with a run that ends, apart from those that change nothing."""
    rules = {rule.name: rule for rule in trace.model.rules}
    enabled = Interpreter(trace.model).enabled_steps(trace.states[-1])
    steps = [step for step in enabled if not rules[step.rule].is_delivery_optional]
    if has_instants(trace.model):  # time still passes
        return [step for step in steps if rules[step.rule].timing is not Pace.TICK]
    return steps
