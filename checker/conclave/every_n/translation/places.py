"""What expressions stand for besides terms: parts of the state, collections, and what can be called."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

import z3

from conclave.every_n.translation.changes import Keys, Write
from conclave.every_n.translation.records import AnyKind
from conclave.every_n.translation.signature import Kind, Leaf, Term, as_term
from conclave.frontend import core

REMEDY = "only small numbers of nodes can be checked here: leave out --engine every-n, and give n=3"


class Untranslatable(Exception):
    """Formulas cannot say something. The message names what is being evaluated, and ``why``; or else ``what``."""

    def __init__(self, why: str = "", remedy: str = REMEDY, what: str = "") -> None:
        super().__init__(why or what)
        self.why, self.remedy, self.what = why, remedy, what


class SelfReference:
    """The model, as its methods know it."""


SELF = SelfReference()


@dataclass(frozen=True, eq=False)
class Place:
    """A variable, or the part of it under some keys: one function, or one for each part of a record.

    held: of a map that a local name holds, the writes that had been made to each function when it got its name.
    """

    leaves: tuple[Leaf, ...]
    kind: AnyKind
    keys: Keys = ()
    held: Mapping[str, tuple[Write, ...]] | None = None

    @property
    def leaf(self) -> Leaf:
        """The only function, or the first one."""
        return self.leaves[0]

    @property
    def is_set(self) -> bool:
        """Whether a set is there."""
        return self.leaf.is_set and len(self.keys) == len(self.leaf.keys) - len(self.kind.parts)

    @property
    def is_value(self) -> bool:
        """Whether a value is there that can be read and written as a whole."""
        return len(self.keys) == len(self.leaf.keys) and not self.leaf.is_length

    @property
    def is_queue(self) -> bool:
        """Whether a queue is there."""
        return self.leaf.is_length and len(self.keys) == len(self.leaf.keys)

    @property
    def is_map(self) -> bool:
        """Whether a map is there."""
        return not (self.is_value or self.is_queue or self.is_set or self.leaf.is_network)


@dataclass(frozen=True, eq=False)
class Elements:
    """A collection: the values of a type for which ``holds`` is true.

    is_set: Python takes it for a set. may_repeat: Python may come by an element several times; copies: how often, if
    formulas know that; weight: how often, for witnesses; most: how many elements fit in. is_in_order: it begins with
    the lowest number. is_whole: it has all values of its type.
    """

    kind: AnyKind
    holds: Callable[[Any], Term]
    is_set: bool = False
    may_repeat: bool = False
    copies: Callable[[Any], Term] | None = None
    weight: Callable[[Any], Term] | None = None
    most: Term = None
    is_in_order: bool = False
    is_whole: bool = False


def all_of(kind: AnyKind) -> Elements:
    """All values of a type."""
    is_range = isinstance(kind, Kind) and kind.low is not None and kind.optional is None
    return Elements(kind, kind.holds, is_in_order=is_range, is_whole=True)


class Listed(tuple[Any, ...]):
    """The elements of a list or a range, which is equal to no tuple."""


@dataclass(frozen=True, eq=False)
class ForEach:
    """A list with a value for each of some numbers, of which ``first`` is the lowest; there are as many as nodes."""

    node: Term
    value: Any
    first: Term

    def at(self, key: Term, kind: Kind) -> Term:
        """The value for a key of a type that has as many values."""
        return z3.substitute(as_term(self.value), (self.node, z3.simplify(key - kind.low + self.first)))


@dataclass(frozen=True, eq=False)
class Repeated:
    """A tuple that holds one value ``length`` times: a parameter that all nodes have alike."""

    value: Any
    length: Term


@dataclass(frozen=True, eq=False)
class Quotient:
    """The result of ``/``, which can only be compared. The denominator is positive."""

    numerator: Any
    denominator: int


@dataclass(frozen=True, eq=False)
class Method:
    """A method of the model, or of one of its variables (``name`` of ``place``)."""

    function: Callable[..., Any] | None = None
    place: Place | None = None
    name: str = ""


@dataclass(frozen=True, eq=False)
class Closure:
    """An inner function, with the values of its defaults and of the names around it."""

    function: core.Function
    defaults: Mapping[str, Any]
    names: Mapping[str, Any]
