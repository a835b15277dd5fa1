"""A model, with its state graph expanded on demand, paired with the factory of the system that should conform to it."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, lru_cache
from typing import Any

import numpy as np

from conclave.base.errors import UsageError
from conclave.language.data.counters import counter_minima
from conclave.language.data.sizes import Overflow
from conclave.language.data.types import Plain
from conclave.language.data.variant import copy_model
from conclave.language.model import Model, State
from conclave.language.steps import Step
from conclave.language.timers import refuse_instants
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.interpreter.parties import parties
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.native.successors import successors
from conclave.semantics.traces.absolute_counters import absolute_model, shift_step

CACHE_SIZE = 100_000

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
        refuse_instants(model, "conformance testing")
        self._native = compile_native(compile_model(model, []))
        self.model = self._native.system.model
        self._size_warning = size_warning
        self._kinds = np.zeros(self._native.system.labels + 1, np.uint32)
        self.edges_from = cache(self._expand)
        self.initial: list[PackedState] = [row.tobytes() for row in self._native.initial]

    def state(self, packed: PackedState) -> State:
        system = self._native.system
        layout = self._native.layout
        return system.decode(layout.unpack(np.frombuffer(packed, np.uint64)))

    def _describe_error(self, state: State) -> str:
        interpreter = Interpreter(self.model)
        for step in interpreter.enabled_steps(state):
            outcome = interpreter.perform(state, step)
            if outcome is not None and isinstance(outcome.fault, Overflow) and outcome.fault.size.is_open:
                problem = self._size_warning or outcome.fault.problem
                return f"a run needs more room than was found for the model: {problem}"
        return "the model has a model error: conclave run shows where. Fix it first"

    def _expand(self, packed: PackedState) -> tuple[GraphEdge, ...]:
        """Return all enabled steps. Raise ``UsageError`` on a model error."""
        native = self._native
        words = np.frombuffer(packed, np.uint64)
        expansion = successors(native.step, words, native.fanout, self._kinds.ctypes.data)
        if expansion is None:
            raise UsageError(self._describe_error(self.state(packed)))

        cells = native.layout.unpack(words)
        steps = [native.system.step(label, cells) for label in expansion[1].tolist()]
        edges = (GraphEdge(step, target.tobytes()) for step, target in zip(steps, expansion[0], strict=True))

        # A horizon rule only marks where a bound cuts off the model; a system has no such step.
        return tuple(edge for edge in edges if edge.step.rule not in (rule.name for rule in HORIZONS))


class ConformanceSetup:
    """Data shared by all runs. ``size_warning`` explains why the model's inferred open sizes may be too small."""

    def __init__(self, model: Model, start: Callable[..., Any], size_warning: str = "") -> None:
        self.start = start
        self.graph = LazyStateGraph(model, size_warning)
        self.model = self.graph.model
        self.concrete = absolute_model(model) if model.counting else model
        """The model with absolute counter values; states of ``model`` are normalized."""
        self.visible: Model = copy_model(self.concrete)
        """The model that the system may inspect. It holds the state before the current step."""
        self.rules = {rule.name: rule for rule in self.concrete.rules}
        self.parties = parties(self.concrete)
        self._interpreter = Interpreter(self.concrete)
        self.outcome = lru_cache(CACHE_SIZE)(self._outcome)
        self.live_parties = lru_cache(CACHE_SIZE)(self._live_parties)

        self.steps = 0
        """Total number of steps that systems have taken."""
        self.compared: set[str] = set()
        """Names of the variables that have been compared."""

    def denormalize(self, state: State, step: Step) -> Step:
        """Return ``step`` with its counter arguments shifted to their absolute values in ``state``."""
        if not self.model.counting:
            return step
        self.model.load(state)
        return shift_step(step, counter_minima(self.model))

    def _outcome(self, state: State, step: Step) -> StepOutcome:
        outcome = self._interpreter.perform(state, self.denormalize(state, step))
        assert outcome is not None, f"{step} is possible for engines alone"
        return outcome

    def _live_parties(self, state: State) -> tuple[Plain, ...]:
        self.visible.load(state)
        return tuple(party for party in self.parties if self.visible.is_up(party))
