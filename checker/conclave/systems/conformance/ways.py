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

Place = bytes


@dataclass(frozen=True)
class Way:
    step: Step
    target: Place


class Ways:
    """The state graph of a model. Counters are normalized, both in states and in steps.

    Raises ``ModelMistake`` for an invalid model, and ``UsageError`` if it has too many initial states to enumerate.
    """

    def __init__(self, model: Model, size_warning: str = "") -> None:
        self._native = compile_native(compile_model(model, []))
        self.model, self._doubt = self._native.system.model, size_warning
        self._kinds = np.zeros(self._native.system.labels + 1, np.uint32)
        self._known: dict[Place, tuple[Way, ...]] = {}
        self.initial: list[Place] = [row.tobytes() for row in self._native.initial]

    def state(self, packed: Place) -> State:
        system, layout = self._native.system, self._native.layout
        return system.decode(layout.unpack(np.frombuffer(packed, np.uint64)))

    def out_of(self, packed: Place) -> tuple[Way, ...]:
        """Return all enabled steps. Raise ``UsageError`` on a model error."""
        if packed not in self._known:
            self._known[packed] = self._look(packed)
        return self._known[packed]

    def _why_no_way(self, state: State) -> str:
        interpreter = Interpreter(self.model)
        for step in interpreter.possible(state):
            outcome = interpreter.perform(state, step)
            if outcome is not None and isinstance(outcome.fault, Overflow) and outcome.fault.size.is_open:
                return f"a run needs more room than was found for the model: {self._doubt or outcome.fault.problem}"
        return "the model has a model error: conclave run shows where. Fix it first"

    def _look(self, packed: Place) -> tuple[Way, ...]:
        native, words = self._native, np.frombuffer(packed, np.uint64)
        expansion = successors(native.step, words, native.fanout, self._kinds.ctypes.data)
        if expansion is None:
            raise UsageError(self._why_no_way(self.state(packed)))
        cells = native.layout.unpack(words)
        steps = [native.system.step(label, cells) for label in expansion[1].tolist()]
        edges = (Way(step, target.tobytes()) for step, target in zip(steps, expansion[0], strict=True))
        return tuple(edge for edge in edges if edge.step.rule not in (rule.name for rule in HORIZONS))
