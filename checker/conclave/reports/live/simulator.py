"""Steps through a model with the reference interpreter."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Any

from conclave.base.errors import UsageError
from conclave.language.model import InitialKind, Model, State
from conclave.language.steps import Step
from conclave.runs.interpreter import Interpreter
from conclave.runs.replay import replay, trace_step
from conclave.runs.trace import Trace, TraceStep
from conclave.runs.trace_text import (
    doc_summary,
    format_send,
    format_step,
    format_step_kind,
    format_variable,
    printable,
    short_node_name,
)

MAX_INITIAL_STATES = 500


@dataclass(frozen=True)
class EnabledStep:
    """An enabled step and its effects."""

    step: Step
    details: TraceStep


class StepSimulator:
    """Lists enabled steps and builds traces. Steps are identified by their printed names."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.interpreter = Interpreter(model)
        self.initial = list(islice(model.initial_states(), MAX_INITIAL_STATES))
        self._rules = {rule.name: rule for rule in model.rules}
        self._enabled_cache: dict[State, list[EnabledStep]] = {}

    def describe_initial_states(self) -> list[str]:
        """Describe each initial state by the variables that have several initial values."""
        values = self.model.initial_values
        varying = [name for name, v in values.items() if v.kind is not InitialKind.LISTED or len(v.listed) > 1]
        types, descriptions = self.model.variables, []
        for state in self.initial:
            by_name = dict(zip(types, state, strict=True))
            parts = [f"{name}: {format_variable(types[name], by_name[name])}" for name in varying]
            descriptions.append(printable("; ".join(parts)) or "the initial state")
        return descriptions

    def enabled_steps(self, state: State, number: int = 1) -> list[EnabledStep]:
        """Return the enabled steps in the interpreter's order. ``number`` is their position in the trace."""
        if state not in self._enabled_cache:
            if len(self._enabled_cache) > 2000:
                self._enabled_cache.clear()
            self._enabled_cache[state] = [
                EnabledStep(o.step, trace_step(self.model, self._rules[o.step.rule], number, state, o))
                for o in self.interpreter.outcomes(state)
            ]
        return self._enabled_cache[state]

    def trace(self, initial: int, names: Sequence[str]) -> Trace:
        """Replay the named steps from an initial state, or raise ``UsageError``.

        If the last state occurred earlier, the trace is a lasso.
        """
        if not 0 <= initial < len(self.initial):
            raise UsageError(f"there is no initial state {initial}; there are {len(self.initial)}")
        state: State | None = self.initial[initial]
        steps, states = [], [state]
        for number, name in enumerate(names, start=1):
            if state is None:
                raise UsageError(f"step {number}, {name}, comes after a model error")
            match = next((enabled for enabled in self.enabled_steps(state) if str(enabled.step) == name), None)
            if match is None:
                raise UsageError(f"step {number}, {name}, is not possible there")
            steps.append(match.step)
            state = match.details.state
            states.append(state)
        first = states.index(state)
        return replay(self.model, self.initial[initial], steps, first if first < len(steps) else None)

    def initial_index(self, state: State) -> int:
        try:
            return self.initial.index(state)
        except ValueError:
            raise UsageError(f"only the first {MAX_INITIAL_STATES} initial states can be explored") from None

    def step_json(self, enabled: EnabledStep) -> dict[str, Any]:
        step = enabled.details
        actor = "" if step.actor is None else short_node_name(self.model, step.actor)
        effects = [format_send(self.model, message) for message in step.sent]
        effects += [printable(f"{c.place}: {c.before} → {c.after}") for c in step.changes]
        if step.fault is not None:
            effects.append(printable(f"model error: {step.fault}"))
        return {
            "name": str(enabled.step),
            "words": format_step(self.model, step),
            "kind": format_step_kind(step),
            "node": actor,
            "doc": doc_summary(step.rule.doc),
            "effects": effects,
            "error": step.fault is not None,
        }
