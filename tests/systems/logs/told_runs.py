"""Random runs of models, told as the logs of their nodes."""

from __future__ import annotations

from enum import Enum
from random import Random
from typing import Any

from conclave.language.classes.bound_rules import RuleAction
from conclave.language.data import types
from conclave.language.data.types import Plain, Type
from conclave.language.model import Model
from conclave.language.rules import RuleKind
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.parties import node_type
from conclave.semantics.traces.absolute_counters import absolute_model
from conclave.systems.logs.event import Event, Logs
from conclave.systems.logs.log_line import Line


def told_run(bound: Model, random: Random, steps: int, variables: tuple[str, ...] = ()) -> Logs:
    """A run in which each step of a node is an event, with its message and some variables after it."""
    model = absolute_model(bound)
    interpreter, rules, nodes = Interpreter(model), {rule.name: rule for rule in model.rules}, node_type(model)
    assert nodes is not None
    logs: dict[Any, list[Event]] = {node: [] for node in nodes}
    state = next(interpreter.initial_states())
    for time in range(steps):
        possible = [outcome for outcome in interpreter.outcomes(state) if outcome.state is not None]
        if not possible:
            break
        outcome = random.choice(possible)
        step, rule = outcome.step, rules[outcome.step.rule]
        assert outcome.state is not None
        state = outcome.state
        if rule.actor is not None and rule.action is RuleAction.METHOD:
            event = Event(step.arguments[rule.actor].value, rule.name, time=time, lines=[Line("log", time, str(step))])
            if rule.kind is RuleKind.RECEIVE:
                event.sender, event.message = (
                    step.arguments[1].value,
                    told(step.arguments[2].type, step.arguments[2].value),
                )
            values = dict(zip(model.variables, state, strict=True))
            place = list(nodes).index(event.node)
            event.has = {name: told(model.variables[name].element_type, values[name][place]) for name in variables}  # type: ignore[attr-defined]
            logs[event.node].append(event)
    return Logs(logs)


def told(of: Type, value: Plain) -> Any:
    """A value as JSON would tell it."""
    if isinstance(value, Enum):
        return value.name
    if isinstance(of, types.OptionalType):
        return None if value is None else told(of.element_type, value)
    if isinstance(of, types.RecordType):
        return {name: told(part, one) for (name, part), one in zip(of.fields, value, strict=True)}
    if isinstance(of, types.SetType):
        return [told(of.element_type, one) for one in value]
    return value
