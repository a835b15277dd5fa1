"""The values of symbolic execution: what an expression of the core language evaluates to.

- Data: a ``Value`` has a declared type and an expression for each leaf. An ``Aggregate`` is a Python collection, held
  item by item. ``Cases`` are alternatives without a common type, each under its condition.
- Constants: ``Static`` and ``Opaque`` wrap Python objects that do not depend on the state.
- References: a ``Place`` names cells of the state, an ``Alias`` is a local variable's view of a place, and a ``Box``
  is a mutable object on the heap.

Data is immutable. What a reference holds is kept in the ``Context``, so both sides of a branch can share all values.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import reduce
from itertools import count
from typing import Any, NamedTuple

from conclave.language.data import types
from conclave.language.data.types import Type
from conclave.semantics.frontend import core
from conclave.semantics.transitions.expr import Expr, Terms


class Value(NamedTuple):
    """A value of a declared type, with one expression for each leaf of the type."""

    type: Type
    leaves: tuple[Expr, ...]

    def __hash__(self) -> int:
        return hash(self.leaves)  # hashing the type is slow

    @property
    def leaf(self) -> Expr:
        """The only leaf of a scalar or a set."""
        return self.leaves[0]


@dataclass(frozen=True)
class LocalSetType(types.SetType):
    """The type of a set that a rule builds, as in ``{j for j in self.Node if ...}``. Its order is unspecified."""


@dataclass(frozen=True)
class Static:
    """A compile-time constant that has no type in the language: a type, a class, a function, a string, or None."""

    value: Any


NONE = Static(None)


@dataclass(frozen=True, eq=False)
class Opaque:
    """A constant of a class whose operations the compiler does not implement. See ``special_methods.py``.

    ``base``: the constant as an instance of its built-in base class, or None.
    """

    value: Any
    base: Any


@dataclass(frozen=True)
class Aggregate:
    """A Python tuple, list, deque, set, dict or record held item by item, such as the value of a collection literal.

    ``items``: for a dict, pairs, of which the present ones have distinct keys. The items of a set may repeat.
    ``presence``: for each item, the condition that it is in the collection. None if all are.
    ``is_ordered``: False if Python may hold the items in another order.
    ``cls``: the class of a record or named tuple, ``Counter`` or ``OrderedDict``.
    ``missing``: the factory of a ``defaultdict``.
    """

    items: tuple[Any, ...]
    kind: str = "tuple"
    presence: tuple[Expr, ...] | None = None
    is_ordered: bool = True
    cls: Any = None
    missing: Any = None

    def entries(self, terms: Terms) -> list[tuple[Any, Expr]]:
        """Return each item with its presence condition."""
        return list(zip(self.items, self.presence or [terms.true] * len(self.items), strict=True))

    def keys(self, terms: Terms) -> list[tuple[Any, Expr]]:
        """Return each key of a dict with its presence condition."""
        return [(pair.items[0], present) for pair, present in self.entries(terms)]

    def length(self, terms: Terms) -> Expr:
        return reduce(terms.add, (terms.number(present) for _, present in self.entries(terms)), terms.int(0))

    def with_entries(self, entries: Sequence[tuple[Any, Expr]], is_ordered: bool = True) -> Aggregate:
        """Return a collection of the same kind with other entries, without those that are never present."""
        kept = [(item, present) for item, present in entries if present.high]
        presence = None if all(present.low for _, present in kept) else tuple(present for _, present in kept)
        # Fewer than two items have only one order, even in a set.
        is_ordered = len(kept) < 2 or (is_ordered and self.is_ordered and self.kind != "set")
        return Aggregate(tuple(item for item, _ in kept), self.kind, presence, is_ordered, self.cls, self.missing)


LIST = Aggregate((), "list")
SET = Aggregate((), "set")
DICT = Aggregate((), "dict")


@dataclass(frozen=True)
class Cases:
    """A guarded union: values without a common type, each with the condition under which it is the actual value."""

    cases: tuple[tuple[Any, Expr], ...]


NOTHING = Cases(())
"""The bottom value: the result of a computation that always fails. It is never used, so it fits any type."""


def from_cases(cases: Sequence[tuple[Any, Expr]]) -> Any:
    """The inverse of ``cases_of``. Impossible cases are dropped."""
    possible = tuple(case for case in cases if case[1].high)
    return possible[0][0] if len(possible) == 1 else Cases(possible)


BOX_NUMBERS = count()
"""Numbers the boxes in allocation order."""


@dataclass(frozen=True, eq=False)
class Box:
    """A mutable list, set, dict or record on the heap, outside the state. ``Context.load_box`` reads its content.

    ``first``: the content at allocation.
    ``allocated_on``: the path condition at allocation.
    ``constant``: its name, if it is a class attribute or a global.
    """

    first: Any
    allocated_on: Expr
    constant: str | None = None
    number: int = field(default_factory=BOX_NUMBERS.__next__)


class Place(NamedTuple):
    """An lvalue: a state variable or a part of one.

    ``rows``: the cells of its leaves, for each value of ``selector``. Without a selector there is one row.
    ``optional``: it exists only if an enclosing optional value is not None.
    ``depth``: the number of enclosing places.
    """

    type: Type
    selector: Expr | None
    rows: tuple[tuple[int, ...], ...]
    text: str
    optional: bool = False
    depth: int = 0

    def part(self, value_type: Type, start: int, text: str) -> Place:
        """Return the part of the given type whose leaves begin at index ``start``."""
        end = start + len(value_type.leaves)
        rows = tuple(row[start:end] for row in self.rows)
        return Place(value_type, self.selector, rows, text, self.optional, self.depth + 1)


@dataclass(eq=False, repr=False)
class Alias:
    """A local variable's reference to a part of the state. See ``aliases.py``.

    ``copy``: its value when it was read.
    ``since``: the length of ``Aliasing.history`` at that time.
    ``parent``: the alias that it was selected from.
    """

    place: Place
    copy: Value
    since: int
    parent: Alias | None = None

    @property
    def type(self) -> Type:
        return self.place.type


@dataclass(eq=False, repr=False)
class Frame:
    """The local variables of a running function or generator, and its lexically enclosing frame."""

    function: core.Function
    names: dict[str, Any]
    start: Expr
    """The path condition at the start of the current statement."""
    enclosing: Frame | None = None
    is_generator: bool = False
    is_captured: bool = False
    """Whether a closure or generator may read the variables later."""

    @property
    def user_names(self) -> dict[str, Any]:
        # Names that begin with % are temporaries of the front end.
        return {name: value for name, value in self.names.items() if name[0] != "%"}


@dataclass(eq=False, repr=False)
class Closure:
    """An inner function with its defining frame."""

    function: core.Function
    enclosing: Frame
    defaults: dict[str, Any]


@dataclass(eq=False, repr=False)
class Stream:
    """A lazy iterable: a generator, or a view such as ``d.items()``.

    ``produce``: ``iteration.visit`` for this iterable, called as ``produce(on_item, wants_more, is_all)``.
    ``is_ordered``: whether its order is guaranteed, as far as is known before iterating.
    ``is_view``: whether it can be iterated more than once.
    ``cls``: ``range`` for a range whose bounds depend on the state. The class of any other stream is not tracked.
    """

    produce: Callable[..., bool]
    is_ordered: bool = True
    is_view: bool = False
    cls: type | None = None
    used: list[Expr] = field(default_factory=list)
    """The path conditions under which it has been iterated."""


@dataclass(frozen=True)
class Text:
    """A string whose content is not tracked. It can only be printed."""


@dataclass(frozen=True)
class SelfReference:
    """The model: ``self``, or the first parameter of a property. For ``super()``, lookup starts after ``after``."""

    after: type | None = None
    release: str = ""
    """In an upgrade, the version whose class has the members; empty for the mix itself."""


@dataclass(frozen=True)
class NetworkReference:
    """A network of the model. ``translation``: how a version in an upgrade sees its messages, if otherwise."""

    name: str
    translation: Any = None


@dataclass(frozen=True)
class Poison:
    """The value of a local variable that must not be read. Reading it raises ``problem`` as a mistake."""

    problem: str
    remedy: str


@dataclass(frozen=True)
class Method:
    """A bound method: a user ``function`` with its receiver or, if that is None, a built-in operation."""

    name: str
    receiver: Any
    function: Callable[..., Any] | None = None
