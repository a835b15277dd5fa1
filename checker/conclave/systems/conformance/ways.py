"""Which steps a model can take, state by state, as it is walked through: the state graph, as far as anybody asks."""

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
"""A packed state."""


@dataclass(frozen=True)
class Way:
    """A step out of a place, and where it leads."""

    step: Step
    target: Place


class Ways:
    """The state graph of a model. Where states keep only distances between endless numbers, its steps do so, too.

    Raises ``ModelMistake`` where the model is outside of the language, ``UsageError`` where it has too many initial
    states to be listed.
    """

    def __init__(self, model: Model, doubt: str = "") -> None:
        self._native = compile_native(compile_model(model, []))
        self.model, self._doubt = self._native.system.model, doubt
        self._kinds = np.zeros(self._native.system.labels + 1, np.uint32)
        self._known: dict[Place, tuple[Way, ...]] = {}
        self.initial: list[Place] = [row.tobytes() for row in self._native.initial]
        """The places in which runs begin."""

    def state(self, place: Place) -> State:
        """The state of the model."""
        system, layout = self._native.system, self._native.layout
        return system.decode(layout.unpack(np.frombuffer(place, np.uint64)))

    def out_of(self, place: Place) -> tuple[Way, ...]:
        """All steps that are possible. Raises ``UsageError`` where the model itself goes wrong."""
        if place not in self._known:
            self._known[place] = self._look(place)
        return self._known[place]

    def _why_no_way(self, state: State) -> str:
        interpreter = Interpreter(self.model)
        for step in interpreter.possible(state):
            outcome = interpreter.perform(state, step)
            if outcome is not None and isinstance(outcome.fault, Overflow) and outcome.fault.size.is_open:
                return f"a run needs more room than was found for the model: {self._doubt or outcome.fault.problem}"
        return "the model has a model error: conclave run shows where. Fix it first"

    def _look(self, place: Place) -> tuple[Way, ...]:
        native, words = self._native, np.frombuffer(place, np.uint64)
        found = successors(native.step, words, native.fanout, self._kinds.ctypes.data)
        if found is None:
            raise UsageError(self._why_no_way(self.state(place)))
        cells = native.layout.unpack(words)
        steps = [native.system.step(label, cells) for label in found[1].tolist()]
        ways = (Way(step, target.tobytes()) for step, target in zip(steps, found[0], strict=True))
        return tuple(way for way in ways if way.step.rule not in (rule.name for rule in HORIZONS))
