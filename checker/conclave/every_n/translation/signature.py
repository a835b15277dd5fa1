"""The first-order signature: the number of nodes, the declared types, and a function for each state variable.

A node is an integer from 0 to n - 1, so arithmetic on nodes means what it does in Python. ``None`` is an integer below
all others. Its distance from them is unspecified, so that it never provably equals a computed number.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import cache, cached_property
from itertools import count
from pathlib import Path
from typing import Any

import z3

Term = Any
"""A Z3 term or formula."""

N = z3.Int("n")
NIL = z3.Int("nobody")
TRUE, FALSE = z3.BoolVal(True), z3.BoolVal(False)


MAX_ENUMERATED_VALUES = 16


@dataclass(frozen=True, eq=False)
class ScalarKind:
    """A declared scalar type: a Z3 sort and, for integers, the range ``low <= x < high``.

    ``optional``: for an optional type, the type of its values other than None.
    ``element``: for a set that is a value (as in a message), the element type. The set is an array of Booleans.
    ``is_party``: the values are external processes, possibly together with nodes.
    """

    name: str
    sort: Any
    low: Term = None
    high: Term = None
    optional: ScalarKind | None = None
    element: ScalarKind | None = None
    is_party: bool = False

    @property
    def bare(self) -> ScalarKind:
        return self.optional or self

    @property
    def parts(self) -> tuple[ScalarKind, ...]:
        return (self,)

    @property
    def default(self) -> Any:
        """The initial value of variables that declare none."""
        if self.element is not None:
            return set_of(self.element, ())
        if self.optional or self.sort == z3.BoolSort():
            return None if self.optional else False
        return self.low if self.low is not None else self.sort.constructor(0)()

    def contains(self, term: Term) -> Term:
        """State that ``term`` is a value of this type."""
        if self.low is None:
            return TRUE
        in_range = self.low <= term if self.high is None else z3.And(self.low <= term, term < self.high)
        return z3.Or(term == NIL, in_range) if self.optional else in_range

    def value(self, parts: Sequence[Term]) -> Term:
        (term,) = parts
        return term

    @property
    def small_domain(self) -> list[Term] | None:
        """All values, if the type is small for every n. Types with one value are left to ``Cardinality``."""
        if self.sort == z3.BoolSort():
            return [FALSE, TRUE]
        if self.low is None or self.optional is not None:
            return None
        size = z3.simplify(self.high - self.low)
        is_small = z3.is_int_value(size) and 1 < size.as_long() <= MAX_ENUMERATED_VALUES
        return [z3.simplify(self.low + k) for k in range(size.as_long())] if is_small else None


BOOL = ScalarKind("Bool", z3.BoolSort())

COPIES = ScalarKind("copies", z3.IntSort(), z3.IntVal(0))
"""The type of the number of copies of a message in transit: any natural number."""


def set_kind(element: ScalarKind) -> ScalarKind:
    return ScalarKind(f"Set({element.name})", z3.ArraySort(element.sort, z3.BoolSort()), element=element)


def set_of(element: ScalarKind, values: Sequence[Term]) -> Term:
    array = z3.K(element.sort, FALSE)
    for value in values:
        array = z3.Store(array, value, TRUE)
    return array


@cache
def enum_kind(enum: type[Enum]) -> ScalarKind:
    return ScalarKind(enum.__name__, _enum_sort(enum)[0])


def member(value: Enum) -> Term:
    return _enum_sort(type(value))[1][value]


def members_of(sort: Any) -> list[Enum]:
    return _ENUMS[sort.name()]


_ENUMS: dict[str, list[Enum]] = {}


@cache
def _enum_sort(enum: type[Enum]) -> tuple[Any, dict[Enum, Term]]:
    # The name must not depend on which other models were loaded, and notebooks have no file.
    file = Path(getattr(sys.modules.get(enum.__module__), "__file__", None) or enum.__module__).stem
    for k in count():
        name = f"type {file}.{enum.__qualname__}" + "'" * k  # a reloaded class finds its name taken
        try:
            sort, constants = z3.EnumSort(name, [f"{name}.{item.name}" for item in enum])
        except z3.Z3Exception:
            continue
        _ENUMS[name] = list(enum)
        return sort, dict(zip(enum, constants, strict=True))
    raise AssertionError


@dataclass(frozen=True, eq=False)
class Leaf:
    """A function symbol from keys to a state variable, or to one scalar part of its records.

    A set maps each element to whether it is a member. A network maps (source, target, message) to whether the message
    is in transit, or to its number of ``COPIES``. If ``is_length``, the function is the length of a queue, whose
    elements are in further functions. Names begin with ``self.`` to avoid those of solvers, such as ``log`` and
    ``abs``.
    """

    name: str
    keys: tuple[ScalarKind, ...]
    value: ScalarKind
    is_network: bool = False
    is_set: bool = False
    is_length: bool = False

    @property
    def variable(self) -> str:
        """The name of the state variable that the function belongs to."""
        return self.title.partition(".")[0]

    @property
    def title(self) -> str:
        return self.name.removeprefix("self.")

    @cached_property
    def function(self) -> Any:
        """The Z3 function, which denotes the pre-state of a step."""
        sorts = [key.sort for key in self.keys]
        if not sorts:
            return z3.Const(self.name, self.value.sort).decl()
        return z3.Function(self.name, *sorts, self.value.sort)

    @cached_property
    def copies(self) -> Any:
        """For a network, the function that counts the copies of a message. Only witnesses use it."""
        return z3.Function(f"copies of {self.name}", *(key.sort for key in self.keys), z3.IntSort())

    def __call__(self, *keys: Term) -> Term:
        return self.function(*keys)


def is_term(value: object) -> bool:
    return isinstance(value, z3.ExprRef)


def as_term(value: object) -> Term:
    """Convert a Python scalar to a term. Raises ``TypeError`` for other values."""
    if is_term(value):
        return value
    if value is None:
        return NIL
    if isinstance(value, bool):
        return TRUE if value else FALSE
    if isinstance(value, Enum):
        return member(value)
    if isinstance(value, int):
        return z3.IntVal(value)
    raise TypeError(value)


HAVOC_PREFIX = "any!"
"""Name prefix of havoc values: constants and functions that the formulas leave unconstrained."""

DETERMINED_PREFIX = f"{HAVOC_PREFIX}told!"
"""Name prefix of havoc values for which the guard leaves only one value, or only equivalent ones."""


def is_havoc(term: Term) -> bool:
    return z3.is_app(term) and str(term.decl().name()).startswith(HAVOC_PREFIX)


def is_determined_havoc(term: Term) -> bool:
    return is_havoc(term) and str(term.decl().name()).startswith(DETERMINED_PREFIX)


def as_bool(formula: Term) -> bool | None:
    """Return the truth value of a formula that simplifies to a constant, and otherwise None."""
    simplified = z3.simplify(formula)
    return True if z3.is_true(simplified) else False if z3.is_false(simplified) else None


def subterms(formula: Term, is_deep: bool = True) -> Iterator[Term]:
    """Yield each subterm once, in post-order. ``is_deep`` enters quantifiers, whose variables are de Bruijn indices."""
    seen: set[int] = set()
    stack = [(formula, False)]
    while stack:
        term, is_ready = stack.pop()
        if is_ready:
            yield term
        elif term.get_id() not in seen:
            seen.add(term.get_id())
            parts = term.children() if is_deep or not z3.is_quantifier(term) else []
            stack += [(term, True), *((part, False) for part in parts)]


def conjuncts(formula: Term) -> Iterator[Term]:
    if not z3.is_and(formula):
        yield formula
        return
    for part in formula.children():
        yield from conjuncts(part)


def open_quantifier(quantifier: Term) -> tuple[list[Term], Term]:
    """Return the variables of a quantifier as constants, and its body over these constants."""
    names = [z3.Const(quantifier.var_name(k), quantifier.var_sort(k)) for k in range(quantifier.num_vars())]
    return names, z3.substitute_vars(quantifier.body(), *reversed(names))


_HAS_QUANTIFIERS = z3.Probe("has-quantifiers")


def has_quantifier(formula: Term) -> bool:
    goal = z3.Goal()
    goal.add(formula if z3.is_bool(formula) else formula == formula)
    return bool(_HAS_QUANTIFIERS(goal))


def outermost_quantifiers(formula: Term) -> list[Term]:
    quantifiers: dict[int, Term] = {}
    stack = [formula]
    while stack:
        term = stack.pop()
        if z3.is_quantifier(term):
            quantifiers[term.get_id()] = term
        elif has_quantifier(term):
            stack += term.children()
    return list(quantifiers.values())
