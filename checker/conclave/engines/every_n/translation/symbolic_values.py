"""Values of expressions other than terms: places in the state, collections and callables.

A collection of unknown size is a membership test. An order is recorded only if it is Python's for every n, and an
operation that depends on an unknown order raises ``Untranslatable``.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import z3

from conclave.engines.every_n.translation.records import AnyKind
from conclave.engines.every_n.translation.signature import Leaf, ScalarKind, Term, as_term
from conclave.engines.every_n.translation.writes import Keys, Write
from conclave.semantics.frontend import core

REMEDY = 'see "What every-n lacks" in docs/proofs.md for what to write, or check n=3 without --engine every-n'


class Untranslatable(Exception):
    """The formulas cannot express a construct. The message gives its text and ``reason``, or else ``subject``."""

    def __init__(self, reason: str = "", remedy: str = REMEDY, subject: str = "") -> None:
        super().__init__(reason or subject)
        self.reason = reason
        self.remedy = remedy
        self.subject = subject


SELF = object()
"""The value of ``self`` in a model's methods."""


@dataclass(frozen=True, eq=False)
class Place:
    """A state variable, or its entry under some keys. It has one function, or one per part of a record.

    ``snapshot``: for a map bound to a local name, or a bound method that only reads, the writes up to that binding.
    """

    leaves: tuple[Leaf, ...]
    kind: AnyKind
    keys: Keys = ()
    snapshot: Mapping[str, tuple[Write, ...]] | None = None

    @property
    def leaf(self) -> Leaf:
        return self.leaves[0]

    @property
    def is_set(self) -> bool:
        # The last keys of a set's function are the parts of an element.
        return self.leaf.is_set and len(self.keys) == len(self.leaf.keys) - len(self.kind.parts)

    @property
    def is_value(self) -> bool:
        """Whether the place holds a value that is read and written as a whole."""
        return len(self.keys) == len(self.leaf.keys) and not self.leaf.is_length

    @property
    def is_scalar(self) -> bool:
        return self.is_value and isinstance(self.kind, ScalarKind) and self.kind.element is None

    @property
    def is_queue(self) -> bool:
        return self.leaf.is_length and len(self.keys) == len(self.leaf.keys)

    @property
    def is_map(self) -> bool:
        return not (self.is_value or self.is_queue or self.is_set or self.leaf.is_network)


@dataclass(frozen=True, eq=False)
class Sorting:
    """The order of a result of ``sorted``: by the ``key`` of each element.

    ``position``: rises among the elements with the same key. It is None if their order makes no difference.
    """

    key: Callable[[Any], Any]
    is_reversed: bool
    position: Callable[[Term], Term] | None


@dataclass(frozen=True, eq=False)
class SymbolicCollection:
    """The values of a type that satisfy ``contains``.

    ``may_repeat``: iteration may yield an element several times.
    ``copies``, ``weight``: the multiplicity of an element, for formulas (if they track it) and for witnesses.
    ``is_in_order``: iteration is in ascending order.
    ``order``: otherwise, if the order is known, the function that gives each element a number that rises with it.
    ``sorting``: otherwise, the order if it is sorted. This gives only its first and last element.
    ``is_whole``: it contains all values of its type.
    ``is_list``: it is known to be a ``list``.
    """

    kind: AnyKind
    contains: Callable[[Any], Term]
    is_set: bool = False
    may_repeat: bool = False
    copies: Callable[[Any], Term] | None = None
    weight: Callable[[Any], Term] | None = None
    capacity: Term = None
    is_in_order: bool = False
    order: Callable[[Term], Term] | None = None
    sorting: Sorting | None = None
    is_whole: bool = False
    is_list: bool = False

    @property
    def position(self) -> Callable[[Term], Term] | None:
        """The function whose values rise during an iteration, if one is known."""
        return (lambda element: element) if self.is_in_order else self.order


@dataclass(frozen=True, eq=False)
class OnLink:
    """The membership test of all messages on ``link``. A collection that is derived from them has another one."""

    link: Place
    test: Callable[[Any], Term]

    def __call__(self, message: Any) -> Term:
        return self.test(message)


def all_of(kind: AnyKind) -> SymbolicCollection:
    is_range = isinstance(kind, ScalarKind) and kind.low is not None and kind.optional is None
    return SymbolicCollection(kind, kind.contains, is_in_order=is_range, is_whole=True)


@dataclass(frozen=True, eq=False)
class Image:
    """The result of a comprehension that computes new values from a collection of unknown size.

    ``pieces``: pairs of a collection and a function from its elements to values. With None for the collection, the
    pair is a single value and its condition.
    ``is_set``: equal values count once, so only consumers that ignore repetition accept it.
    """

    pieces: Sequence[tuple[SymbolicCollection | None, Any]]
    is_set: bool


class ListValue(tuple[Any, ...]):
    """A list or range of known length. Unlike a tuple, it never equals a tuple."""


class DictView(ListValue):
    """The keys, values or items of a dict of known length. Unlike a list, it matches no sequence pattern."""


@dataclass(frozen=True, eq=False)
class DictValue:
    """A local dict. ``lookup`` gives an arbitrary value for a missing key, since that is a model error."""

    keys: SymbolicCollection | Image | DictView
    lookup: Callable[[Any], Any]


@dataclass(frozen=True, eq=False)
class ForEach:
    """A list of n values: ``value`` for each of n consecutive numbers ``node``, starting at ``first``."""

    node: Term
    value: Any
    first: Term

    def at(self, key: Term, kind: ScalarKind) -> Term:
        """Return the entry for ``key``, whose type ``kind`` has n values."""
        return z3.substitute(as_term(self.value), (self.node, z3.simplify(key - kind.low + self.first)))


@dataclass(frozen=True, eq=False)
class Repeated:
    """A tuple of ``length`` equal values: a per-node parameter that is the same for all nodes."""

    value: Any
    length: Term


@dataclass(frozen=True, eq=False)
class Quotient:
    """The result of ``/``, which can only be compared. The denominator is positive."""

    numerator: Any
    denominator: int


@dataclass(frozen=True, eq=False)
class Method:
    """A bound method: ``function`` of ``receiver``, or method ``name`` of it or of the variable at ``place``."""

    function: Callable[..., Any] | None = None
    place: Place | None = None
    name: str = ""
    receiver: Any = SELF


@dataclass(frozen=True, eq=False)
class Closure:
    """An inner function with the values of its defaults and captured names."""

    function: core.Function
    defaults: Mapping[str, Any]
    names: Mapping[str, Any]
