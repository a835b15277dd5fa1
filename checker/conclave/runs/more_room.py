"""A model with wider bounds, in which the interpreter goes on from states at the horizon."""

from __future__ import annotations

import dis
from collections.abc import Callable, Hashable, Iterator, Sequence
from random import Random
from types import FunctionType

from conclave.base.deadline import keep_going
from conclave.base.errors import ConclaveError
from conclave.language import types
from conclave.language.model import Model, Rule, State
from conclave.language.names_read import names_reached
from conclave.language.own_code import functions_of
from conclave.language.rules import within
from conclave.language.steps import Step
from conclave.language.types import Plain, Type
from conclave.runs.interpreter import Interpreter
from conclave.runs.real_numbers import that_counts_on

MORE = (4, 2, 1)
"""By how much parameters are raised: the first of these that the model accepts."""


class MoreRoom:
    """Counters grow freely in it, and the parameters that ``within`` reads are larger.

    is_wider: whether that is so of every bound; one that is a constant stays.
    """

    def __init__(self, model: Model) -> None:
        self._narrow = model
        bounds = list(_parameters_of_bounds(model))
        wide = _with_larger(model, set().union(*bounds))
        self.is_wider = all(bounds) and (wide is not model or not bounds)
        self.model = that_counts_on(wide) if model.counting else wide
        self.interpreter = Interpreter(self.model)
        self._fresh = next(self.model.initial_states())
        self._successors: dict[State, dict[tuple[str, tuple[Plain, ...]], State | None]] = {}
        """By state and step, where it leads; the walks for different goals often begin alike."""
        self._values: dict[State, dict[Hashable, bool]] = {}

    def state(self, narrow: State) -> State:
        """A state of the model itself as one of this."""
        values = dict(zip(self._narrow.variables, narrow, strict=True))
        return tuple(
            _widened(values[name], self._narrow.variables[name], of, fresh) if name in values else fresh
            for (name, of), fresh in zip(self.model.variables.items(), self._fresh, strict=True)
        )

    def walks_to(
        self, state: State, rules: Sequence[Rule], is_goal: Callable[[Step, State], bool], steps: int, random: Random
    ) -> bool:
        """Whether a random run of some rules from a state comes to a goal, within so many steps."""
        for _ in range(steps):
            keep_going()
            waiting = list(self.interpreter.steps(state, rules))
            random.shuffle(waiting)
            taken = self._first_change(state, waiting)
            if taken is None:
                return False
            step, state = taken
            if is_goal(step, state):
                return True
        return False

    def holds(self, name: Hashable, predicate: Callable[[Model], object], state: State) -> bool:
        """Whether a predicate holds in a state; raises ``ModelFault``. name: tells it from all others."""
        known = self._values.setdefault(state, {})
        if name not in known:
            known[name] = bool(self.interpreter.evaluate(predicate, state))
        return known[name]

    def _first_change(self, state: State, steps: Sequence[Step]) -> tuple[Step, State] | None:
        """The first of some steps that leads to another state, and that state."""
        known = self._successors.setdefault(state, {})
        for step in steps:
            key = step.rule, tuple([argument.value for argument in step.arguments])
            if key not in known:
                outcome = self.interpreter.perform(state, step)
                known[key] = None if outcome is None or outcome.state == state else outcome.state
            if (after := known[key]) is not None:
                return step, after
        return None


def _parameters_of_bounds(model: Model) -> Iterator[set[str]]:
    """For each ``within(...)`` in a model the numbers among its parameters that the condition reads."""
    numbers = {name for name in model.declared_parameters if type(model.parameters[name]) is int} - {"n"}
    for function in dict.fromkeys(functions_of(type(model).__mro__[:-1])):
        for names in _arguments_of_within(function):
            yield numbers & names_reached(type(model), names)


def _arguments_of_within(function: FunctionType) -> Iterator[list[str]]:
    """The names in each statement of a function that calls ``within``."""
    called = {
        name for name in function.__code__.co_names if name == "within" or function.__globals__.get(name) is within
    }
    names: list[str] | None = None
    for one in dis.get_instructions(function) if called else ():
        if one.opcode in dis.hasname and names is not None:
            names.append(one.argval)
        elif one.opcode in dis.hasname and one.argval in called:
            names = []
        elif one.opname == "POP_TOP" and names is not None:
            yield names
            names = None


def _with_larger(model: Model, parameters: set[str]) -> Model:
    for more in MORE if parameters else ():
        try:
            return type(model)(**{**model.parameters, **{name: model.parameters[name] + more for name in parameters}})
        except ConclaveError:
            continue
    return model


def _widened(value: Plain, narrow: Type, wide: Type, fresh: Plain) -> Plain:
    """A value in a wider type: keys that are new have the values with which they start."""
    if isinstance(narrow, types.MapType) and isinstance(wide, types.MapType):
        known = dict(zip(narrow.keys, value, strict=True))
        return tuple(
            _widened(known[key], narrow.of, wide.of, new) if key in known else new
            for key, new in zip(wide.keys, fresh, strict=True)
        )
    if isinstance(narrow, types.RecordType) and isinstance(wide, types.RecordType):
        return tuple(map(_widened, value, narrow.types, wide.types, fresh))
    return value
