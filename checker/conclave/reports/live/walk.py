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
from conclave.runs.words import (
    doc_words,
    kind_words,
    printable,
    sent_words,
    short_node_name,
    step_words,
    variable_words,
)

MOST_INITIAL = 500


@dataclass(frozen=True)
class Possible:
    """An enabled step and its effects."""

    step: Step
    told: TraceStep


class Walk:
    """Lists enabled steps and builds traces. Steps are identified by their printed names."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.interpreter = Interpreter(model)
        self.initial = list(islice(model.initial_states(), MOST_INITIAL))
        self._rules = {rule.name: rule for rule in model.rules}
        self._known: dict[State, list[Possible]] = {}

    def initial_words(self) -> list[str]:
        """Describe each initial state by the variables that have several initial values."""
        values = self.model.initial_values
        varying = [name for name, v in values.items() if v.kind is not InitialKind.LISTED or len(v.listed) > 1]
        names = list(self.model.variables)
        descriptions = []
        for state in self.initial:
            parts = [
                f"{name}: {variable_words(self.model.variables[name], state[names.index(name)])}" for name in varying
            ]
            descriptions.append(printable("; ".join(parts)) or "the initial state")
        return descriptions

    def possible(self, state: State, number: int = 1) -> list[Possible]:
        """Return the enabled steps in the interpreter's order. ``number`` is their position in the trace."""
        if state not in self._known:
            if len(self._known) > 2000:
                self._known.clear()
            self._known[state] = [
                Possible(o.step, trace_step(self.model, self._rules[o.step.rule], number, state, o))
                for o in self.interpreter.outcomes(state)
            ]
        return self._known[state]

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
            match = next((enabled for enabled in self.possible(state) if str(enabled.step) == name), None)
            if match is None:
                raise UsageError(f"step {number}, {name}, is not possible there")
            steps.append(match.step)
            state = match.told.state
            states.append(state)
        first = states.index(state)
        return replay(self.model, self.initial[initial], steps, first if first < len(steps) else None)

    def number_of(self, state: State) -> int:
        try:
            return self.initial.index(state)
        except ValueError:
            raise UsageError(f"only the first {MOST_INITIAL} initial states can be explored") from None

    def as_data(self, enabled: Possible) -> dict[str, Any]:
        step = enabled.told
        actor = "" if step.actor is None else short_node_name(self.model, step.actor)
        effects = [sent_words(self.model, message) for message in step.sent]
        effects += [printable(f"{c.place}: {c.before} → {c.after}") for c in step.changes]
        if step.fault is not None:
            effects.append(printable(f"model error: {step.fault}"))
        return {
            "name": str(enabled.step),
            "words": step_words(self.model, step),
            "kind": kind_words(step),
            "node": actor,
            "doc": doc_words(step.rule.doc),
            "effects": effects,
            "error": step.fault is not None,
        }
