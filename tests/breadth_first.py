"""A breadth-first search in plain Python over the interpreter: what every other search is measured by."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from conclave.base.errors import ModelFault
from conclave.language.model import State
from conclave.language.properties import Property, Scope, is_checked_if_enabled
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.horizon import rules_of


class TooMany(Exception):
    """The model has more states than are looked at."""


@dataclass
class Found:
    """What a search found. ``violated``: for each property that is, how many steps away, and in how many states."""

    levels: list[int] = field(default_factory=list)
    """How many states are so many steps away."""

    states: int = 0
    transitions: int = 0
    depth: int = 0
    terminal: int = 0
    quiescent: int = 0
    enabled: dict[str, int] = field(default_factory=dict)
    taken: dict[str, int] = field(default_factory=dict)
    violated: dict[str, tuple[int, int]] = field(default_factory=dict)
    error_depth: int | None = None
    """How many steps away the first state is of which a step is a fault of the model; the search ends there."""


def search(interpreter: Interpreter, properties: Sequence[Property], most: int) -> Found:
    """Every state, level by level. Raises ``TooMany`` if there are more than ``most``."""
    found = Found()
    known = {rule.name: rule for rule in rules_of(interpreter.model)}
    found.enabled = dict.fromkeys(known, 0)
    found.taken = dict.fromkeys(known, 0)
    level: dict[State, None] = {}
    for state in interpreter.initial_states():
        level[state] = None
        if len(level) > most:
            raise TooMany
    seen = set(level)
    depth = 0
    while level:
        found.depth = depth
        found.levels.append(len(level))
        following: dict[State, None] = {}
        for state in level:
            outcomes = interpreter.outcomes(state)
            if any(outcome.fault for outcome in outcomes):
                found.error_depth = depth
                return found
            rules = [outcome.step.rule for outcome in outcomes]
            found.states += 1
            found.transitions += len(rules)
            for name in rules:
                found.taken[name] += 1
            for name in set(rules):
                found.enabled[name] += 1
            is_quiet, is_stuck = (
                all(is_checked_if_enabled(known[name], scope) for name in rules)
                for scope in (Scope.QUIESCENT, Scope.STUCK)
            )
            found.terminal += is_stuck
            found.quiescent += is_quiet
            for prop in properties:
                asked = {Scope.ALWAYS: True, Scope.QUIESCENT: is_quiet, Scope.STUCK: is_stuck}[prop.scope]
                if asked and not _holds(interpreter, prop, state):
                    first, count = found.violated.get(prop.name, (depth, 0))
                    found.violated[prop.name] = (first, count + 1)
            for outcome in outcomes:
                if outcome.state is not None and outcome.state not in seen:
                    seen.add(outcome.state)
                    following[outcome.state] = None
            if len(seen) > most:
                raise TooMany
        level = following
        depth += 1
    return found


def _holds(interpreter: Interpreter, prop: Property, state: State) -> bool:
    """Whether a property holds; one that cannot be told does not."""
    try:
        return bool(interpreter.evaluate(prop.function, state))
    except ModelFault:
        return False
