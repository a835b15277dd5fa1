"""Values while a model is executed symbolically: an expression per leaf; and what else a name can stand for."""

from __future__ import annotations

from collections import Counter, OrderedDict
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from enum import Enum
from functools import lru_cache
from itertools import combinations, count
from numbers import Number
from typing import Any, NamedTuple

from conclave.compiler.expr import Expr, Kind, Terms
from conclave.frontend import core
from conclave.language import types
from conclave.language.data_types import (
    BUILT_IN,
    ClassType,
    UnionType,
    WideSetType,
    beyond_fields,
    field_names,
    is_record_class,
    own_attributes,
)
from conclave.language.types import FifoLeaf, ScalarLeaf, Type


class Value(NamedTuple):
    """A value of the language: an expression for each leaf of its type."""

    type: Type
    leaves: tuple[Expr, ...]

    def __hash__(self) -> int:
        return hash(self.leaves)  # that of a type takes long

    @property
    def leaf(self) -> Expr:
        """The only leaf of a scalar or a set."""
        return self.leaves[0]


@dataclass(frozen=True)
class MadeSet(types.SetType):
    """The type of a set that a rule makes, ``{j for j in self.Node if ...}``: Python has no order for what is in it."""


@dataclass(frozen=True)
class Static:
    """Something known while compiling that is no value of the language: a type, a class, a function, None."""

    value: Any


@dataclass(frozen=True, eq=False)
class Opaque:
    """A constant of a class whose operations the compiler does not implement: see ``special_methods``.

    base: the constant as an instance of the built-in class that it derives from; None if there is none.
    """

    value: Any
    base: Any


@dataclass(frozen=True)
class Display:
    """A tuple, list, set, dict or record of Python's own, item by item.

    there: whether each item is in it; None if all are. The items of a dict are pairs, and no two that are there have
    the same key. Those of a set may repeat. is_ordered: False if Python may have them in another order. cls: the class
    of a record or named tuple, ``Counter`` or ``OrderedDict``. missing: what makes the value for a key that a
    ``defaultdict`` lacks.
    """

    items: tuple[Any, ...]
    kind: str = "tuple"
    there: tuple[Expr, ...] | None = None
    is_ordered: bool = True
    cls: Any = None
    missing: Any = None

    def entries(self, terms: Terms) -> list[tuple[Any, Expr]]:
        """Each item, with whether it is there."""
        return list(zip(self.items, self.there or [terms.true] * len(self.items), strict=True))

    def holding(self, entries: Sequence[tuple[Any, Expr]], is_ordered: bool = True) -> Display:
        """A collection of this kind with other items."""
        kept = [(item, there) for item, there in entries if there.high]
        there = None if all(one.low for _, one in kept) else tuple(one for _, one in kept)
        is_ordered = len(kept) < 2 or (is_ordered and self.is_ordered and self.kind != "set")
        return Display(tuple(item for item, _ in kept), self.kind, there, is_ordered, self.cls, self.missing)


LIST, SET, DICT = Display((), "list"), Display((), "set"), Display((), "dict")


@dataclass(frozen=True)
class Cases:
    """One of several things that have no common type, each with the condition under which it is the one."""

    cases: tuple[tuple[Any, Expr], ...]


NOTHING = Cases(())
"""The result of what always goes wrong. Nobody gets to use it, so it fits anywhere."""


BOXES = count()
"""Numbers boxes in the order in which they are made."""


@dataclass(frozen=True, eq=False)
class Box:
    """A list, set, dict or record that may change, and is no part of the state. ``Context.inside_of`` has its content.

    born: the path on which it was made. constant: what it is called if it belongs to the class or to its file.
    """

    first: Any
    born: Expr
    constant: str | None = None
    number: int = field(default_factory=BOXES.__next__)


class Place(NamedTuple):
    """A part of a variable: for each value of ``selector`` (None: one only) a row with the cells of its leaves.

    ``optional``: it exists only where some optional value holds something. ``depth``: inside of how many others.
    """

    type: Type
    selector: Expr | None
    rows: tuple[tuple[int, ...], ...]
    text: str
    optional: bool = False
    depth: int = 0

    def part(self, of: Type, start: int, text: str) -> Place:
        """The part of type ``of`` whose leaves begin at leaf ``start``."""
        end = start + len(of.leaves)
        return Place(of, self.selector, tuple(row[start:end] for row in self.rows), text, self.optional, self.depth + 1)


@dataclass(eq=False, repr=False)
class Alias:
    """A part of the state as a local name holds it: see ``aliases``.

    copy: what it held when it was read. since: how many changes the step had made by then. whole: the alias that it
    was read from.
    """

    place: Place
    copy: Value
    since: int
    whole: Alias | None = None

    @property
    def type(self) -> Type:
        """The type of what it stands for."""
        return self.place.type


@dataclass(eq=False, repr=False)
class Frame:
    """The local names of a function or generator that is being executed, and the frame around it, if any."""

    function: core.Function
    names: dict[str, Any]
    start: Expr
    """The path on which the statement at hand has begun."""
    around: Frame | None = None
    is_generator: bool = False
    is_captured: bool = False
    """Whether a function or generator may read the names later."""


@dataclass(eq=False, repr=False)
class Closure:
    """An inner function, with the frame around it."""

    function: core.Function
    around: Frame
    defaults: dict[str, Any]


@dataclass(eq=False, repr=False)
class Stream:
    """Elements that are computed as they are asked for: a generator, or a view such as ``d.items()``.

    produce: takes what ``iteration.visit`` takes after the collection, and returns what that returns. is_view: it can
    be gone through again. is_ordered: as far as is known before.
    """

    produce: Callable[..., bool]
    is_ordered: bool = True
    is_view: bool = False
    used: list[Expr] = field(default_factory=list)
    """The paths on which it has been gone through."""


@dataclass(frozen=True)
class Text:
    """A string that is only good for printing."""


@dataclass(frozen=True)
class SelfReference:
    """The model itself: ``self``, or the first parameter of a property. ``after``: the class before ``super()``."""

    after: type | None = None


@dataclass(frozen=True)
class NetworkReference:
    """A network of the model."""

    name: str


@dataclass(frozen=True)
class Clash:
    """What a local name stands for whose value cannot be told: nobody may ask for it."""

    problem: str
    remedy: str


@dataclass(frozen=True)
class Method:
    """Something to be called: a function of the model or its module, or an operation of a variable."""

    name: str
    receiver: Any
    function: Callable[..., Any] | None = None


def constant(terms: Terms, of: Type, plain: Any) -> Value:
    """A plain value of the type as a compiled value."""
    if type(of) is types.IntType:  # as most are
        return Value(of, (terms.int(int(plain)),))
    leaves = []
    for leaf, number in zip(of.leaves, of.split(plain), strict=True):
        if isinstance(leaf, FifoLeaf):
            queue = terms.fifo_empty(leaf.bits, leaf.capacity)
            for element in number:
                queue = terms.push(queue, terms.int(element))
            leaves.append(queue)
        else:
            leaves.append(terms.int(number))
    if isinstance(of, types.BoolType):
        return Value(of, (terms.bool(bool(plain)),))
    return Value(of, tuple(typed_leaves(terms, of, leaves)))


def bool_leaves(of: Type) -> tuple[bool, ...]:
    """For each leaf of the type, whether it is a truth value."""
    if isinstance(of, types.BoolType):
        return (True,)
    if isinstance(of, types.RecordType):
        return tuple(flag for part in of.types for flag in bool_leaves(part))
    if isinstance(of, types.MapType):
        return bool_leaves(of.of) * len(of.keys)
    if isinstance(of, types.OptionalType) and not of.is_scalar:
        return (True, *bool_leaves(of.of))
    return (isinstance(of, WideSetType),) * len(of.leaves)


def typed_leaves(terms: Terms, of: Type, leaves: Sequence[Expr]) -> list[Expr]:
    """Leaves given as numbers, those of truth values as such."""
    return [terms.truth(leaf) if flag else leaf for leaf, flag in zip(leaves, bool_leaves(of), strict=True)]


def from_plain(terms: Terms, value: Any) -> Any:
    """What a Python object met while compiling stands for: a value of the language, an ``Opaque`` or a ``Static``."""
    cls: Any = type(value)
    if cls is int:
        return integer(terms.int(value))
    if cls is bool:
        return truth(terms.bool(value))
    if isinstance(value, Enum):
        of = _members(cls)
        if has_distinct_members(cls) and any(value is member for member in of.members):
            return Value(of, (terms.int(of.index(value)),))
    elif is_record_class(cls):
        if beyond_fields(cls) is None and getattr(value, "__dict__", {}).keys() <= set(field_names(cls)):
            return instance(cls, tuple(from_plain(terms, getattr(value, name)) for name in field_names(cls)))
    elif cls in (Counter, OrderedDict):
        return Display(tuple(from_plain(terms, item) for item in value.items()), "dict", cls=cls)
    elif cls in BUILT_IN or cls.__module__.startswith("conclave.language."):
        return _as_built_in(terms, value) or Static(value)
    elif not isinstance(value, Collection | Number) or isinstance(value, type | range | bytes | complex):
        return Static(value)
    return Opaque(value, _as_built_in(terms, value))


def _as_built_in(terms: Terms, value: Any) -> Any:
    """An object as an instance of the built-in class that it derives from, without a call of any of its own methods."""
    base: Any = next((base for base in BUILT_IN if isinstance(value, base)), None)
    if base is None:
        return None
    if base is int:
        return integer(terms.int(int.__int__(value)))
    if base in (str, float):
        return Static(str.__str__(value) if base is str else float.__float__(value))
    if base in (set, frozenset):
        return SET.holding([(from_plain(terms, item), terms.true) for item in sorted(base.__iter__(value), key=repr)])
    items = dict.items(value) if base is dict else base.__iter__(value)
    return Display(tuple(from_plain(terms, item) for item in items), base.__name__)


@lru_cache(maxsize=1024)
def has_distinct_members(cls: Any) -> bool:
    """Whether no two members of an enum are equal, which its own ``__eq__`` may make them."""
    return "__eq__" not in own_attributes(cls) or not any(a == b for a, b in combinations(cls, 2))


def instance(cls: type, fields: tuple[Any, ...]) -> Display:
    """An instance of a dataclass, of a named tuple or of ``tuple``."""
    return Display(fields, "tuple" if issubclass(cls, tuple) else "record", cls=None if cls is tuple else cls)


NONE = Static(None)
_BOOL = types.BoolType()
_members: Callable[[Any], types.EnumType] = lru_cache(maxsize=1024)(types.EnumType)
_numbers = lru_cache(maxsize=4096)(types.IntType)


def integer(expr: Expr) -> Value:
    """A number with the bounds of its expression."""
    return Value(_numbers(expr.low, expr.high), (expr,))


def truth(expr: Expr) -> Value:
    """A truth value."""
    return Value(_BOOL, (expr,))


def scalar_index(terms: Terms, of: Type, leaf: Expr) -> Expr:
    """The place, from 0, of a scalar in the order of its type."""
    number = terms.number(leaf)
    return terms.sub(number, terms.int(of.low)) if isinstance(of, types.IntType) else number


def place_in_type(terms: Terms, value: Value) -> Expr:
    """The place, from 0, of a value in the order of its type, whose values are numbered."""
    of = value.type
    if isinstance(of, UnionType):
        place, before = terms.int(0), 0
        for one, is_it in variants_of(terms, value):
            place = terms.ite(is_it, terms.add(place_in_type(terms, one), terms.int(before)), place)
            before += one.type.size
        return place
    if isinstance(of, types.RecordType):
        place = terms.int(0)
        for k, part in enumerate(of.types):
            place = terms.add(terms.mul(place, terms.int(part.size)), place_in_type(terms, field_of(value, k)))
        return place
    if isinstance(of, types.OptionalType) and not of.is_scalar:
        inner, present = unwrap(terms, value)
        return terms.ite(present, terms.add(place_in_type(terms, inner), terms.int(1)), terms.int(0))
    return scalar_index(terms, of, value.leaf)


def from_index(terms: Terms, of: Type, index: Expr) -> Expr:
    """The leaf of the scalar at a place in the order of its type: the inverse of ``scalar_index``."""
    if isinstance(of, types.BoolType):
        return terms.truth(index)
    return terms.add(index, terms.int(of.low)) if isinstance(of, types.IntType) else index


def unwrap(terms: Terms, value: Value) -> tuple[Value, Expr]:
    """What an optional value holds (anything where it is None), and whether it holds something."""
    of = value.type
    assert isinstance(of, types.OptionalType)
    if not of.is_scalar:
        return Value(of.of, value.leaves[1:]), value.leaves[0]
    present = terms.not_(terms.eq(value.leaf, terms.int(0)))
    index = terms.narrow(terms.sub(value.leaf, terms.int(1)), 0, max(value.leaf.high, of.of.size) - 1)
    return Value(of.of, (from_index(terms, of.of, index),)), present


def field_of(value: Value, k: int) -> Value:
    """Field number ``k`` of a record."""
    of = value.type
    assert isinstance(of, types.RecordType)
    return Value(of.types[k], value.leaves[of.starts[k] : of.starts[k + 1]])


def variants_of(terms: Terms, value: Value) -> list[tuple[Value, Expr]]:
    """A value of a union as one of each of its classes, with whether it is of that class."""
    of = value.type
    assert isinstance(of, UnionType)
    found = []
    for k, (variant, places) in enumerate(zip(of.variants, of.places, strict=True)):
        parts = (field_of(value, place) for place in places)
        inner = (
            one if one.type == own else unwrap(terms, one)[0] for one, own in zip(parts, variant.types, strict=True)
        )
        leaves = tuple(leaf for one in inner for leaf in one.leaves)
        found.append((Value(variant, leaves), terms.eq(value.leaf, terms.int(k))))
    return found


def is_instance_type(of: Type) -> bool:
    """Whether rules see the values of a type as instances that never change, or None."""
    inner = of.of if isinstance(of, types.OptionalType) else of
    return isinstance(inner, UnionType) or (isinstance(inner, ClassType) and inner.is_frozen)


def opened(terms: Terms, value: Value) -> Any:
    """A value whose type is a class or a union of classes as the instance that it is; any other as it is."""
    of = value.type
    if isinstance(of, ClassType):
        return instance(of.cls, tuple(seen(terms, field_of(value, k)) for k in range(len(of.types))))
    if isinstance(of, UnionType):
        cases = [(opened(terms, one), is_it) for one, is_it in variants_of(terms, value)]
    elif is_instance_type(of):
        inner, present = unwrap(terms, value)
        inside = cases_of(terms, opened(terms, inner))
        cases = [(NONE, terms.not_(present)), *((one, terms.and_(present, is_it)) for one, is_it in inside)]
    else:
        return value
    return one_of(cases)


def seen(terms: Terms, value: Value) -> Any:
    """A value as rules see it."""
    return opened(terms, value) if isinstance(value.type, _COMPOUND) and is_instance_type(value.type) else value


_COMPOUND = (types.RecordType, types.OptionalType)


def cases_of(terms: Terms, value: Any) -> Sequence[tuple[Any, Expr]]:
    """All that something may be, each with the condition for that."""
    return value.cases if isinstance(value, Cases) else [(value, terms.true)]


def one_of(cases: Sequence[tuple[Any, Expr]]) -> Any:
    """The inverse of ``cases_of``."""
    possible = tuple(case for case in cases if case[1].high)
    return possible[0][0] if len(possible) == 1 else Cases(possible)


def first_value(terms: Terms, of: Type) -> Value:
    """The first value of a type."""
    return constant(terms, of, of.first)


def is_set(value: Any) -> bool:
    """Whether ``value`` is a set, of a variable or made by a rule."""
    return isinstance(value.type, types.SetType) if isinstance(value, Value) else is_set_display(value)


def is_set_display(value: Any) -> bool:
    """Whether ``value`` is a set written out."""
    return isinstance(value, Display) and value.kind == "set"


def is_sequence(value: Any) -> bool:
    """Whether ``value`` is a tuple, a list or a queue."""
    if isinstance(value, Value):
        return isinstance(value.type, types.FifoType)
    return isinstance(value, Display) and value.kind in ("tuple", "list")


def is_dict(value: Any) -> bool:
    """Whether ``value`` is a dict of Python's own."""
    return isinstance(value, Display) and value.kind == "dict"


def is_opaque(value: Any) -> bool:
    """Whether ``value`` is an ``Opaque``, at least in some of its cases."""
    return type(value) is Opaque or (type(value) is Cases and any(is_opaque(case) for case, _ in value.cases))


def is_iterator(value: Any) -> bool:
    """Whether ``value`` is a generator or another iterator, at least in some of its cases."""
    if type(value) is Cases:
        return any(is_iterator(case) for case, _ in value.cases)
    return type(value) is Stream and not value.is_view


def is_of(value: Any, kind: Any) -> bool:
    """Whether something is a value or a part of the state whose type is of some class."""
    return isinstance(value, (Value, Place, Alias)) and isinstance(value.type, kind)


def is_none(value: Any) -> bool:
    """Whether ``value`` is the literal None."""
    return isinstance(value, Static) and value.value is None


def describe(value: Any) -> str:
    """What ``value`` is, in the words of a message."""
    if isinstance(value, Value):
        is_literal = isinstance(value.type, types.IntType) and value.type.size == 1
        return str(value.type.first) if is_literal else f"a value of {value.type}"
    if is_none(value):
        return "None"
    if isinstance(value, Display):
        return f"a {value.cls.__name__ if value.cls else value.kind}"
    if isinstance(value, Opaque):
        return f"a constant of class {type(value.value).__name__}"
    if isinstance(value, Place | Alias):
        return (value.place if isinstance(value, Alias) else value).text
    if isinstance(value, Box):
        return describe(value.first)
    if isinstance(value, Cases):
        return " or ".join(list(dict.fromkeys(describe(one) for one, _ in value.cases))[:4]) or "nothing"
    if isinstance(value, Closure | Stream | Text):
        return {Closure: "a function", Stream: "an iterator", Text: "a formatted string"}[type(value)]
    if isinstance(value, Static) and isinstance(value.value, str):
        return f"the text {value.value!r}"
    if isinstance(value, Static) and isinstance(value.value, float):
        return "a fraction"
    if isinstance(value, Static) and isinstance(value.value, types.Type):
        return f"the type {value.value}"
    if isinstance(value, Static):
        return getattr(value.value, "__name__", None) or repr(value.value)
    if isinstance(value, SelfReference):
        return "the model itself"
    if isinstance(value, NetworkReference):
        return f"the network {value.name}"
    if isinstance(value, Method):
        return f"the method {value.name}"
    return repr(value)


def leaf_expr(terms: Terms, leaf: ScalarLeaf, is_bool: bool, number: int) -> Expr:
    """The expression that reads a scalar cell."""
    if is_bool:
        return terms.cell(number, 0, 1, Kind.BOOL)
    return terms.cell(number, leaf.low, leaf.high, Kind.INT)
