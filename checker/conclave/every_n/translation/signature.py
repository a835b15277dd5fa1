"""The words of the formulas: the number of nodes, the declared types, and a function for each variable.

A node is a whole number from 0 to n - 1, so that arithmetic on it means what it means in Python. ``None`` is a number
below all others. Nothing is said of how far below, so that it is equal to no number that a step computes.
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
"""A term or a formula of Z3."""

N = z3.Int("n")
NOBODY = z3.Int("nobody")
TRUE, FALSE = z3.BoolVal(True), z3.BoolVal(False)


FEW = 16
"""So many values are written out one by one."""


@dataclass(frozen=True, eq=False)
class Kind:
    """A declared simple type. ``low`` and ``high`` are the first number and the one after the last, where it has any.

    bare: of what an optional type has the values, besides None; the type itself otherwise. element: the type of the
    elements of sets as values, such as in a message. Such a set is an array that tells of each value whether it is in.
    is_party: its values are parties that are no nodes, or these and nodes.
    """

    name: str
    sort: Any
    low: Term = None
    high: Term = None
    optional: Kind | None = None
    element: Kind | None = None
    is_party: bool = False

    @property
    def bare(self) -> Kind:
        return self.optional or self

    @property
    def parts(self) -> tuple[Kind, ...]:
        return (self,)

    @property
    def first(self) -> Any:
        """What variables start with where nothing else is declared."""
        if self.element is not None:
            return set_of(self.element, ())
        if self.optional or self.sort == z3.BoolSort():
            return None if self.optional else False
        return self.low if self.low is not None else self.sort.constructor(0)()

    def holds(self, term: Term) -> Term:
        """That a term of the sort is a value of the type."""
        if self.low is None:
            return TRUE
        inside = self.low <= term if self.high is None else z3.And(self.low <= term, term < self.high)
        return z3.Or(term == NOBODY, inside) if self.optional else inside

    def value(self, parts: Sequence[Term]) -> Term:
        (term,) = parts
        return term

    @property
    def few(self) -> list[Term] | None:
        """All values, if there are only a few, however many nodes there are. Of a single one, ``Count`` tells all."""
        if self.sort == z3.BoolSort():
            return [FALSE, TRUE]
        if self.low is None or self.optional is not None:
            return None
        size = z3.simplify(self.high - self.low)
        is_few = z3.is_int_value(size) and 1 < size.as_long() <= FEW
        return [z3.simplify(self.low + k) for k in range(size.as_long())] if is_few else None


BOOL = Kind("Bool", z3.BoolSort())

COPIES = Kind("copies", z3.IntSort(), z3.IntVal(0))
"""How many messages like one are on their way, where that matters: any number from 0 on."""


def set_kind(element: Kind) -> Kind:
    """The type of sets as values."""
    return Kind(f"Set({element.name})", z3.ArraySort(element.sort, z3.BoolSort()), element=element)


def set_of(element: Kind, values: Sequence[Term]) -> Term:
    """The set of some values."""
    found = z3.K(element.sort, FALSE)
    for one in values:
        found = z3.Store(found, one, TRUE)
    return found


@cache
def enum_kind(of: type[Enum]) -> Kind:
    """The type of an Enum; its members are constants of a sort of their own."""
    return Kind(of.__name__, _members(of)[0])


def member(value: Enum) -> Term:
    """The constant for a member of an Enum."""
    return _members(type(value))[1][value]


def members_of(sort: Any) -> list[Enum]:
    """The members of the Enum that a sort stands for."""
    return _ENUMS[sort.name()]


_ENUMS: dict[str, list[Enum]] = {}


@cache
def _members(of: type[Enum]) -> tuple[Any, dict[Enum, Term]]:
    # A text must not depend on which other models have been read, and notebooks are no files.
    file = Path(getattr(sys.modules.get(of.__module__), "__file__", None) or of.__module__).stem
    for k in count():
        name = f"type {file}.{of.__qualname__}" + "'" * k  # a class that was loaded anew finds its name taken
        try:
            sort, constants = z3.EnumSort(name, [f"{name}.{one.name}" for one in of])
        except z3.Z3Exception:
            continue
        _ENUMS[name] = list(of)
        return sort, dict(zip(of, constants, strict=True))
    raise AssertionError


@dataclass(frozen=True, eq=False)
class Leaf:
    """A variable as a function of its keys, or one part of the records that it holds.

    A set tells of each element whether it is in, a network of each message whether one like it is on its way from the
    first key to the second, or how many are (``COPIES``). ``is_length``: it tells how long a queue is, and further
    functions what is at each place. The name begins with ``self.``, since solvers have functions
    of their own, such as ``log`` and ``abs``.
    """

    name: str
    keys: tuple[Kind, ...]
    value: Kind
    is_network: bool = False
    is_set: bool = False
    is_length: bool = False

    @property
    def variable(self) -> str:
        """The name of the variable; that of a record has several parts."""
        return self.title.partition(".")[0]

    @property
    def title(self) -> str:
        """What people call it."""
        return self.name.removeprefix("self.")

    @cached_property
    def function(self) -> Any:
        """The function, for the state before a step."""
        sorts = [key.sort for key in self.keys]
        if not sorts:
            return z3.Const(self.name, self.value.sort).decl()
        return z3.Function(self.name, *sorts, self.value.sort)

    @cached_property
    def copies(self) -> Any:
        """For a network: how many messages like one are on their way. Only witnesses speak of this function."""
        return z3.Function(f"copies of {self.name}", *(key.sort for key in self.keys), z3.IntSort())

    def __call__(self, *keys: Term) -> Term:
        return self.function(*keys)


def is_term(value: object) -> bool:
    """Whether a value is a term, and not known to Python."""
    return isinstance(value, z3.ExprRef)


def as_term(value: object) -> Term:
    """A simple value of Python as a term; ``TypeError`` where it is none."""
    if is_term(value):
        return value
    if value is None:
        return NOBODY
    if isinstance(value, bool):
        return TRUE if value else FALSE
    if isinstance(value, Enum):
        return member(value)
    if isinstance(value, int):
        return z3.IntVal(value)
    raise TypeError(value)


ANY = "any!"
"""How the names of constants and functions begin that stand for what formulas leave open."""

TOLD = f"{ANY}told!"
"""How they begin if a formula leaves only one value, or others that come to the same."""


def is_any(term: Term) -> bool:
    """Whether a term stands for something that formulas leave open."""
    return z3.is_app(term) and str(term.decl().name()).startswith(ANY)


def is_told(term: Term) -> bool:
    """Whether a formula that a term is in leaves only one value for it."""
    return is_any(term) and str(term.decl().name()).startswith(TOLD)


def known(formula: Term) -> bool | None:
    """The truth of a formula that is plainly true or false."""
    found = z3.simplify(formula)
    return True if z3.is_true(found) else False if z3.is_false(found) else None


def within(formula: Term, is_deep: bool = True) -> Iterator[Term]:
    """All that a formula consists of, each once, parts before wholes; below quantifiers variables have no names.

    is_deep: quantifiers are looked into.
    """
    seen: set[int] = set()
    waiting = [(formula, False)]
    while waiting:
        one, is_ready = waiting.pop()
        if is_ready:
            yield one
        elif one.get_id() not in seen:
            seen.add(one.get_id())
            parts = one.children() if is_deep or not z3.is_quantifier(one) else []
            waiting += [(one, True), *((part, False) for part in parts)]


def conjuncts(formula: Term) -> Iterator[Term]:
    """The formulas that a conjunction consists of."""
    if not z3.is_and(formula):
        yield formula
        return
    for part in formula.children():
        yield from conjuncts(part)


def opened(quantifier: Term) -> tuple[list[Term], Term]:
    """The variables of a quantifier, and what it says of them."""
    names = [z3.Const(quantifier.var_name(k), quantifier.var_sort(k)) for k in range(quantifier.num_vars())]
    return names, z3.substitute_vars(quantifier.body(), *reversed(names))


_HAS_QUANTIFIERS = z3.Probe("has-quantifiers")


def has_quantifier(formula: Term) -> bool:
    """Whether a formula or term speaks of all or some values."""
    goal = z3.Goal()
    goal.add(formula if z3.is_bool(formula) else formula == formula)
    return bool(_HAS_QUANTIFIERS(goal))


def outermost_quantifiers(formula: Term) -> list[Term]:
    """The quantifiers in a formula that are in no other one."""
    found: dict[int, Term] = {}
    waiting = [formula]
    while waiting:
        one = waiting.pop()
        if z3.is_quantifier(one):
            found[one.get_id()] = one
        elif has_quantifier(one):
            waiting += one.children()
    return list(found.values())
