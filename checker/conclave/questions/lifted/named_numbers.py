"""Finds the parameters and constants that widen a bound, by raising each and executing the step that is cut off."""

import ast
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from functools import lru_cache
from itertools import combinations
from operator import gt
from types import CellType, SimpleNamespace
from typing import Any

from conclave.base.errors import ConclaveError, Disabled, ModelFault
from conclave.base.syntax import module_in
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.classes.referenced_names import is_users, names_in_user_code, user_functions
from conclave.language.data.domains import Range
from conclave.language.data.lifted_bounds import with_longer_ranges
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import copy_model
from conclave.language.model import Model, State
from conclave.language.rules import ON_BOUND
from conclave.language.steps import LimitRecorder, Step
from conclave.language.timeouts.parameters import TimeParameter
from conclave.language.timeouts.timing import TooManyTicks, timing_of
from conclave.semantics.frontend.source import body_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.widened_model import embed_state

_AMOUNTS = (4, 2, 1)
"""If a model refuses the amount that is asked for, its numbers are raised by the first of these that it accepts."""
_PURE = {"__builtins__": {f.__name__: f for f in (min, max, range, tuple, list, set, frozenset, sorted, Range)}}
"""All that the definition of a constant may call when it is evaluated again."""


@dataclass(frozen=True, eq=False)
class Named:
    """``owner``: the dictionary, class or cell that holds a constant; None for a parameter."""

    name: str
    value: Any
    owner: Any = None


@lru_cache(maxsize=16)
def named_values(model: Model) -> list[Named]:
    """Return the model's own parameters, and the constants that its code may read."""
    cls = type(model)
    given = {"n"}.union(*map(vars, filter(is_environment_class, cls.__mro__)))
    given |= {name for name, declared in model.declared_parameters.items() if isinstance(declared, TimeParameter)}
    found = [Named(name, model.parameters[name]) for name in model.declared_parameters if name not in given]

    names = names_in_user_code(cls)
    owners: list[Any] = [*filter(is_users, cls.__mro__)]
    for function in user_functions(cls):
        owners += [function.__globals__, *(function.__closure__ or ())]
    visited = set()
    for owner in owners:  # grows during the loop
        if id(owner) not in visited:
            visited.add(id(owner))
            members = [Named(name, value, owner) for name, value in _members(owner, names).items()]
            found += members
            holders = [one.value for one in members if is_users(one.value)]
            owners += [held if isinstance(held, type) else getattr(held, "__dict__", {}) for held in holders]
    return found


def _members(owner: Any, names: Collection[str]) -> dict[str, Any]:
    if isinstance(owner, CellType):
        return {} if owner == CellType() else {"cell_contents": owner.cell_contents}
    return {name: value for name, value in (owner if isinstance(owner, dict) else vars(owner)).items() if name in names}


def widening_numbers(model: Model, steps: Iterable[tuple[State, Step]], amount: int) -> set[Named]:
    """Return the numbers that, if raised by ``amount``, make a bound true which one of the steps exceeds."""
    first: dict[object, tuple[State, Step]] = {}
    for state, step in steps:
        if not all(conditions := bounds_of(model, state, step)):
            first.setdefault((step.rule, *conditions), (state, step))
    return {number for state, step in first.values() for number in _widening(model, state, step, amount)}


def _widening(model: Model, state: State, step: Step, amount: int) -> list[Named]:
    conditions = bounds_of(model, state, step)

    def widens(group: Collection[Named]) -> bool:
        with raised(model, group, amount) as wide:
            wider = bounds_of(wide, embed_state(model, wide, state), step)
        return any(map(gt, wider, conditions))

    numbers = [one for one in named_values(model) if type(one.value) is int]
    alone = [number for number in numbers if widens([number])]
    # Neither limit of ``x < min(a, b)`` widens it alone if they are equal.
    equal = (pair for pair in combinations(numbers, 2) if pair[0].value == pair[1].value)
    return alone or [number for pair in equal if widens(pair) for number in pair]


def bounds_of(model: Model, state: State, step: Step) -> list[bool]:
    """Return the condition of each ``within`` that a step executes."""
    conditions: list[bool] = []
    token = ON_BOUND.set(conditions.append)
    try:
        with LimitRecorder(is_lifted=True), suppress(Disabled, ModelFault):
            interpreter = Interpreter(model)
            interpreter.evaluate(lambda _: interpreter.execute_strictly(state, step), state)
    finally:
        ON_BOUND.reset(token)
    return conditions


@contextmanager
def raised(model: Model, numbers: Collection[Named], *preferred: int) -> Iterator[Model]:
    """Yield a copy with larger numbers, or else the model. The two share their constants, so use only the copy."""
    constants = [one for one in numbers if one.owner is not None]
    if numbers:
        for amount in (*preferred, *_AMOUNTS):
            values = {one.name: one.value + amount for one in numbers if one.owner is None}
            with ExitStack() as undo:
                for one in constants:
                    assign(one, one.value + amount, undo)
                if constants:
                    _derive_again(model, constants, undo)
                sizes = with_longer_ranges(size_overrides(model), amount) if constants else {}
                try:
                    wide = copy_model(model, parameters=values, sizes=sizes)
                    timing_of(wide).require_ticks()
                except ConclaveError, TooManyTicks:
                    continue
                yield wide
                return
    yield model


def assign(constant: Named, value: Any, undo: ExitStack) -> None:
    """Change a constant until ``undo`` closes. A ``Range`` changes in place, since other declarations contain it."""
    if isinstance(constant.value, Range):
        undo.callback(setattr, constant.value, "high", constant.value.high)
        constant.value.high = value.high
        return
    put: Any = dict.__setitem__ if isinstance(constant.owner, dict) else setattr
    undo.callback(put, constant.owner, constant.name, constant.value)
    put(constant.owner, constant.name, value)


def _derive_again(model: Model, constants: Collection[Named], undo: ExitStack) -> None:
    """Execute again the definitions that read a changed constant, such as ``SIZE = LAST + 1``."""
    changed = {one.name for one in constants}
    known: dict[str, Any] = {}
    scope: dict[str, Any] = dict(_PURE)
    for owner, body in _bodies(model):
        members = owner if isinstance(owner, dict) else vars(owner)
        known |= _data(members)
        holders = {name: getattr(value, "__dict__", {}) for name, value in members.items() if is_users(value)}
        scope |= {name: SimpleNamespace(**_data(held)) for name, held in holders.items()}
        for statement in body:
            match statement:
                case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(ast.Name(name), _, ast.expr() as value):
                    code = compile(ast.Expression(value), "<constant>", "eval")
                    if name in known and not changed.isdisjoint(code.co_names):
                        with suppress(NameError, AttributeError, TypeError, LookupError, ArithmeticError):
                            known[name] = eval(code, scope | known)
                            assign(Named(name, members[name], owner), known[name], undo)
                            changed.add(name)


def _data(members: Mapping[str, Any]) -> dict[str, Any]:
    kinds = int, range, tuple, list, set, frozenset, Range
    return {name: value for name, value in members.items() if isinstance(value, kinds)}


@lru_cache(maxsize=16)
def _bodies(model: Model) -> list[tuple[Any, list[ast.stmt]]]:
    """Return the user's modules and classes, each with its statements."""
    cls = type(model)
    modules = {function.__code__.co_filename: function.__globals__ for function in user_functions(cls)}
    bodies: list[tuple[Any, list[ast.stmt]]] = [(module, module_in(file).body) for file, module in modules.items()]
    return bodies + [(base, body_of(base)[0]) for base in reversed(cls.__mro__) if is_users(base)]
