"""A model, and what starts a system that is to do the same."""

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
"""Steps of the model whose outcome is remembered."""


@dataclass(frozen=True)
class Where:
    """A variable, or what one party has in it, and where that stands in a state."""

    name: str
    type: Type
    variable: int
    key: int | None = None

    def read(self, state: State) -> Plain:
        """What is there in a state."""
        return state[self.variable] if self.key is None else state[self.variable][self.key]


class Pair:
    """What all runs have in common. doubt: why the sizes that were found for the model may not suffice."""

    def __init__(self, model: Model, start: Callable[..., Any], doubt: str = "") -> None:
        self.start, self.ways = start, Ways(model, doubt)
        self.model = self.ways.model
        self.real = that_counts_on(model) if model.counting else model
        """With endless numbers as they are, where states of the model keep only the distances between them."""
        self.seen: Model = type(self.real)(**model.parameters)
        """What the system may look at: the model as it stands, before the step that is being taken."""
        self.rules = {rule.name: rule for rule in self.real.rules}
        self.parties = parties(self.real)
        self._interpreter = Interpreter(self.real)
        self.outcome = lru_cache(MOST_KEPT)(self._outcome)
        self.up = lru_cache(MOST_KEPT)(self._up)
        self.where = cache(self._where)
        self.steps = 0
        """How many steps systems have taken."""
        self.compared: set[str] = set()
        """What was compared of nodes."""

    def named(self, state: State, step: Step) -> Step:
        """A step with endless numbers as they are in a state."""
        if not self.model.counting:
            return step
        self.model.load(state)
        return raised(step, lowest_numbers(self.model))

    def _outcome(self, state: State, step: Step) -> StepOutcome:
        outcome = self._interpreter.perform(state, self.named(state, step))
        assert outcome is not None, f"{step} is possible for engines alone"
        return outcome

    def _up(self, state: State) -> tuple[Plain, ...]:
        """Who is up."""
        self.seen.load(state)
        return tuple(party for party in self.parties if self.seen.is_up(party))

    def _where(self, party: Plain, name: str) -> Where | None:
        """Where a party has a variable; None where there is no such variable."""
        of = self.real.variables.get(name)
        if of is None or name in self.real.networks:
            return None
        place = list(self.real.variables).index(name)
        if isinstance(of, MapType) and party in of.domain:
            return Where(f"{name}[{show(party)}]", of.of, place, of.keys.index(party))
        return Where(name, of, place)
