"""The state graph of a model, expanded on demand."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from conclave.base.errors import UsageError
from conclave.compiler.compile import compile_model
from conclave.language.model import Model, State
from conclave.language.sizes import Overflow
from conclave.language.steps import Step
from conclave.native.compiled import compile_native
from conclave.native.successors import successors
from conclave.runs.horizon import HORIZONS
from conclave.runs.interpreter import Interpreter

PackedState = bytes


@dataclass(frozen=True)
class GraphEdge:
    step: Step
    target: PackedState


class LazyStateGraph:
    """The state graph of a model. Counters are normalized, both in states and in steps.

    Raises ``ModelMistake`` for an invalid model, and ``UsageError`` if it has too many initial states to enumerate.
    """

    def __init__(self, model: Model, size_warning: str = "") -> None:
        self._native = compile_native(compile_model(model, []))
        self.model, self._size_warning = self._native.system.model, size_warning
        self._kinds = np.zeros(self._native.system.labels + 1, np.uint32)
        self._edges: dict[PackedState, tuple[GraphEdge, ...]] = {}
        self.initial: list[PackedState] = [row.tobytes() for row in self._native.initial]

    def state(self, packed: PackedState) -> State:
        system, layout = self._native.system, self._native.layout
        return system.decode(layout.unpack(np.frombuffer(packed, np.uint64)))

    def edges_from(self, packed: PackedState) -> tuple[GraphEdge, ...]:
        """Return all enabled steps. Raise ``UsageError`` on a model error."""
        if packed not in self._edges:
            self._edges[packed] = self._expand(packed)
        return self._edges[packed]

    def _describe_error(self, state: State) -> str:
        interpreter = Interpreter(self.model)
        for step in interpreter.enabled_steps(state):
            outcome = interpreter.perform(state, step)
            if outcome is not None and isinstance(outcome.fault, Overflow) and outcome.fault.size.is_open:
                problem = self._size_warning or outcome.fault.problem
                return f"a run needs more room than was found for the model: {problem}"
        return "the model has a model error: conclave run shows where. Fix it first"

    def _expand(self, packed: PackedState) -> tuple[GraphEdge, ...]:
        native, words = self._native, np.frombuffer(packed, np.uint64)
        expansion = successors(native.step, words, native.fanout, self._kinds.ctypes.data)
        if expansion is None:
            raise UsageError(self._describe_error(self.state(packed)))
        cells = native.layout.unpack(words)
        steps = [native.system.step(label, cells) for label in expansion[1].tolist()]
        edges = (GraphEdge(step, target.tobytes()) for step, target in zip(steps, expansion[0], strict=True))
        return tuple(edge for edge in edges if edge.step.rule not in (rule.name for rule in HORIZONS))
