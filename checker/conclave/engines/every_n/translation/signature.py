"""The first-order signature: the number of nodes, the declared types, and a function for each state variable.

A node is an integer from 0 to n - 1, so arithmetic on nodes means what it does in Python. ``None`` is an integer below
all others. Its distance from them is unspecified, so that it never provably equals a computed number.
"""

import re
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import cache, cached_property, lru_cache, reduce
from itertools import count
from pathlib import Path
from typing import Any

import z3

from conclave.engines.smt.connectives import and_

Term = Any
"""A Z3 term or formula."""

N = z3.Int("n")
NIL = z3.Int("nobody")
INT_LIMIT = z3.Int("end of int")
"""The type ``int`` has the values from ``-INT_LIMIT`` up to, but excluding, ``INT_LIMIT``."""
TRUE = z3.BoolVal(True)
FALSE = z3.BoolVal(False)
_TRUTH_VALUES = {z3.Z3_L_TRUE: True, z3.Z3_L_FALSE: False}

MAX_ENUMERATED_VALUES = 16
"""A type with at most this many values, whatever n is, counts as small."""


@dataclass(frozen=True, eq=False)
class ScalarKind:
    """A declared scalar type: a Z3 sort and, for integers, the range ``low <= x < high``.

    ``optional``: for an optional type, the type of its values other than None.
    ``element``: for a set that is a value (as in a message), the element type. The set is an array of Booleans.
    ``is_party``: the values are external processes, possibly together with nodes.
    ``first``: the default value, if it is not ``low``.
    """

    name: str
    sort: Any
    low: Term = None
    high: Term = None
    optional: ScalarKind | None = None
    element: ScalarKind | None = None
    is_party: bool = False
    first: Term = None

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
        if self.optional:
            return None
        if self.sort == z3.BoolSort():
            return False
        if self.low is None:
            return self.sort.constructor(0)()
        return self.low if self.first is None else self.first

    @property
    def default_parts(self) -> tuple[Term, ...]:
        return (as_term(self.default),)

    def contains(self, term: Term) -> Term:
        """State that ``term`` is a value of this type."""
        if self.low is None:
            return TRUE
        if self.high is None:
            in_range = self.low <= term
        else:
            in_range = and_(self.low <= term, term < self.high)
        return z3.Or(term == NIL, in_range) if self.optional else in_range

    def value(self, parts: Sequence[Term]) -> Term:
        (term,) = parts
        return term

    @property
    def small_domain(self) -> list[Term] | None:
        """All values, if the type is small for every n. Types with one value are left to ``Cardinality``."""
        if self.low is None or self.optional is not None:
            return [FALSE, TRUE] if self.sort == z3.BoolSort() else None

        size = z3.simplify(self.high - self.low)
        if not z3.is_int_value(size) or not 1 < size.as_long() <= MAX_ENUMERATED_VALUES:
            return None
        return [z3.simplify(self.low + k) for k in range(size.as_long())]


BOOL = ScalarKind("Bool", z3.BoolSort())

COPIES = ScalarKind("copies", z3.IntSort(), z3.IntVal(0))
"""The type of the number of copies of a message in transit: any natural number."""


def set_of(element: ScalarKind, values: Sequence[Term]) -> Term:
    return reduce(lambda array, value: z3.Store(array, value, TRUE), values, z3.K(element.sort, FALSE))


_MEMBERS: dict[str, Sequence[Any]] = {}
"""The Python values of each enumeration sort, by its name."""


@cache
def enum_kind(enum: type[Enum]) -> ScalarKind:
    # The name must not depend on which other models were loaded, and notebooks have no file.
    file = Path(getattr(sys.modules.get(enum.__module__), "__file__", None) or enum.__module__).stem
    return ScalarKind(enum.__name__, _enum_sort(f"{file}.{enum.__qualname__}", {item.name: item for item in enum}))


@lru_cache(maxsize=None, typed=True)
def finite_kind(*values: Any) -> ScalarKind:
    """Return an enumeration of strings, Booleans, Enum members and None, as for ``Literal`` or ``Optional(Bool)``."""
    labels = [re.sub(r"\W", "_", str(value), flags=re.ASCII) for value in values]
    members = {f"{label}.{k}": value for k, (label, value) in enumerate(zip(labels, values, strict=True))}
    return ScalarKind(" or ".join(labels), _enum_sort(" or ".join(labels), members))


def _enum_sort(title: str, members: Mapping[str, Any]) -> Any:
    names = (f"type {title}" + "'" * k for k in count())  # a reloaded class finds its name taken
    name = next(name for name in names if name not in _MEMBERS)
    _MEMBERS[name] = list(members.values())
    return z3.EnumSort(name, [f"{name}.{label}" for label in members])[0]


def members_of(sort: Any) -> Sequence[Any]:
    """Return the Python values of a Boolean or enumeration sort. Other sorts have none."""
    return (False, True) if sort == z3.BoolSort() else _MEMBERS.get(sort.name(), ())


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
    message: Any = None  # the type of a network's messages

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
        return enum_kind(type(value)).sort.constructor(list(type(value)).index(value))()
    if type(value) is str:
        return finite_kind(value).sort.constructor(0)()
    if isinstance(value, int):
        return z3.IntVal(value)
    raise TypeError(value)


def as_bool(formula: Term) -> bool | None:
    """Return the truth value of a formula that simplifies to a constant, and otherwise None."""
    simplified = z3.simplify(formula)
    return _TRUTH_VALUES.get(z3.Z3_get_bool_value(simplified.ctx_ref(), simplified.ast))


class KindMismatch(TypeError):
    """A value does not have the expected type."""


def member_terms(sort: Any) -> list[Term]:
    if sort == z3.BoolSort():
        return [FALSE, TRUE]
    return [sort.constructor(k)() for k in range(len(members_of(sort)))]


def cases_of(term: Term) -> list[tuple[Term, Any]]:
    """Return the Python values that a term of a finite sort may have, each with its condition."""
    if term.eq(NIL):
        return [(TRUE, None)]
    cases = zip((term == member for member in member_terms(term.sort())), members_of(term.sort()), strict=True)
    return [(condition, value) for condition, value in cases if as_bool(condition) is not False]


def convert(term: Term, sort: Any) -> Term:
    """Convert a term to another finite sort. If that lacks None, the result for None is arbitrary."""
    if term.sort() == sort:
        return term

    # The type is part of the key, because True == 1 in Python.
    members = {(type(value), value): member for value, member in zip(members_of(sort), member_terms(sort), strict=True)}
    cases = [(test, members.get((type(value), value)), value) for test, value in cases_of(term)]
    if not cases or not members or any(member is None and value is not None for _, member, value in cases):
        raise KindMismatch

    known = [(test, member) for test, member, _ in cases if member is not None]
    if not known:  # the term is always None
        return member_terms(sort)[0]
    *rest, (_, last) = known
    return reduce(lambda otherwise, case: z3.If(*case, otherwise), rest, last)


def if_then_else(condition: Term, a: Term, b: Term) -> Term:
    """Return ``z3.If``, over a common enumeration if the terms have different finite sorts."""
    if a.sort() != b.sort():
        values = {(type(value), value): value for _, value in (*cases_of(a), *cases_of(b))}
        if not cases_of(a) or not cases_of(b):
            raise KindMismatch
        a, b = (convert(term, finite_kind(*values.values()).sort) for term in (a, b))
    return a if a.eq(b) else z3.If(condition, a, b)
