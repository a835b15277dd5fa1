"""A model paired with the factory of the system that should conform to it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, lru_cache
from typing import Any

from conclave.language.counters import lowest_numbers
from conclave.language.model import Model, State
from conclave.language.steps import Step
from conclave.language.types import MapType, Plain, Type
from conclave.language.values import show
from conclave.runs.interpreter import Interpreter, StepOutcome
from conclave.runs.parties import parties
from conclave.runs.real_numbers import raised, that_counts_on
from conclave.systems.conformance.ways import Ways

MOST_KEPT = 100_000


@dataclass(frozen=True)
class Where:
    """The position in a state of a variable, or of one party's entry in it."""

    name: str
    type: Type
    variable: int
    key: int | None = None

    def read(self, state: State) -> Plain:
        return state[self.variable] if self.key is None else state[self.variable][self.key]


class Pair:
    """Data shared by all runs. ``size_warning`` explains why the model's inferred open sizes may be too small."""

    def __init__(self, model: Model, start: Callable[..., Any], size_warning: str = "") -> None:
        self.start, self.ways = start, Ways(model, size_warning)
        self.model = self.ways.model
        self.real = that_counts_on(model) if model.counting else model
        """The model with absolute counter values; states of ``model`` are normalized."""
        self.seen: Model = type(self.real)(**model.parameters)
        """The model that the system may inspect. It holds the state before the current step."""
        self.rules = {rule.name: rule for rule in self.real.rules}
        self.parties = parties(self.real)
        self._interpreter = Interpreter(self.real)
        self.outcome = lru_cache(MOST_KEPT)(self._outcome)
        self.up = lru_cache(MOST_KEPT)(self._up)
        self.where = cache(self._where)
        self.steps = 0
        """Total number of steps that systems have taken."""
        self.compared: set[str] = set()
        """Names of the variables that have been compared."""

    def named(self, state: State, step: Step) -> Step:
        """Return ``step`` with its counter arguments shifted to their absolute values in ``state``."""
        if not self.model.counting:
            return step
        self.model.load(state)
        return raised(step, lowest_numbers(self.model))

    def _outcome(self, state: State, step: Step) -> StepOutcome:
        outcome = self._interpreter.perform(state, self.named(state, step))
        assert outcome is not None, f"{step} is possible for engines alone"
        return outcome

    def _up(self, state: State) -> tuple[Plain, ...]:
        self.seen.load(state)
        return tuple(party for party in self.parties if self.seen.is_up(party))

    def _where(self, party: Plain, name: str) -> Where | None:
        value_type = self.real.variables.get(name)
        if value_type is None or name in self.real.networks:
            return None
        index = list(self.real.variables).index(name)
        if isinstance(value_type, MapType) and party in value_type.domain:
            return Where(f"{name}[{show(party)}]", value_type.of, index, value_type.keys.index(party))
        return Where(name, value_type, index)
