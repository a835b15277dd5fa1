"""The values of symbolic execution: typed tuples of expressions, Python objects, and references."""

from __future__ import annotations

from collections import Counter, OrderedDict
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from enum import Enum
from functools import lru_cache, reduce
from itertools import combinations, count
from numbers import Number
from typing import Any, NamedTuple

from conclave.compiler.expr import Expr, Sort, Terms
from conclave.frontend import core
from conclave.language import types
from conclave.language.data_types import (
    BUILTIN_CLASSES,
    ClassType,
    UnionType,
    WideSetType,
    custom_behavior,
    field_names,
    is_frozen,
    is_record_class,
    user_attributes,
)
from conclave.language.types import FifoLeaf, ScalarLeaf, Type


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
        is_ordered = len(kept) < 2 or (is_ordered and self.is_ordered and self.kind != "set")
        return Aggregate(tuple(item for item, _ in kept), self.kind, presence, is_ordered, self.cls, self.missing)


LIST, SET, DICT = Aggregate((), "list"), Aggregate((), "set"), Aggregate((), "dict")


@dataclass(frozen=True)
class Cases:
    """A guarded union: values without a common type, each with the condition under which it is the actual value."""

    cases: tuple[tuple[Any, Expr], ...]


NOTHING = Cases(())
"""The bottom value: the result of a computation that always fails. It is never used, so it fits any type."""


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
    ``since``: the length of ``Context.history`` at that time.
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
    """

    produce: Callable[..., bool]
    is_ordered: bool = True
    is_view: bool = False
    used: list[Expr] = field(default_factory=list)
    """The path conditions under which it has been iterated."""


@dataclass(frozen=True)
class Text:
    """A string whose content is not tracked. It can only be printed."""


@dataclass(frozen=True)
class SelfReference:
    """The model: ``self``, or the first parameter of a property. For ``super()``, lookup starts after ``after``."""

    after: type | None = None


@dataclass(frozen=True)
class NetworkReference:
    """A network of the model."""

    name: str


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


def constant(terms: Terms, value_type: Type, plain: Any) -> Value:
    """Return a Python value of the given type as a symbolic constant."""
    if type(value_type) is types.IntType:  # fast path
        return Value(value_type, (terms.int(int(plain)),))
    parts = zip(value_type.leaves, value_type.split(plain), strict=True)
    return Value(value_type, tuple(typed_leaves(terms, value_type, [constant_leaf(terms, *part) for part in parts])))


def constant_leaf(terms: Terms, leaf: ScalarLeaf | FifoLeaf, plain: Any) -> Expr:
    if isinstance(leaf, FifoLeaf):
        return reduce(terms.push, map(terms.int, plain), terms.fifo_empty(leaf.bits, leaf.capacity))
    return terms.int(plain)


def bool_leaves(value_type: Type) -> tuple[bool, ...]:
    """Return, for each leaf of the type, whether it is Boolean."""
    if isinstance(value_type, types.BoolType):
        return (True,)
    if isinstance(value_type, types.RecordType):
        return tuple(flag for part in value_type.types for flag in bool_leaves(part))
    if isinstance(value_type, types.MapType):
        return bool_leaves(value_type.element_type) * len(value_type.keys)
    if isinstance(value_type, types.OptionalType) and not value_type.is_scalar:
        return (True, *bool_leaves(value_type.element_type))
    return (isinstance(value_type, WideSetType),) * len(value_type.leaves)


def typed_leaves(terms: Terms, value_type: Type, leaves: Sequence[Expr]) -> list[Expr]:
    """Convert those integer leaves to Booleans that the type declares as such."""
    return [terms.truth(leaf) if flag else leaf for leaf, flag in zip(leaves, bool_leaves(value_type), strict=True)]


def from_plain(terms: Terms, value: Any, name: str | None = None) -> Any:
    """Return a Python object as a ``Value``, an ``Aggregate``, an ``Opaque`` or a ``Static``.

    If ``name`` is given, the object belongs to that constant, and each mutable part becomes a read-only ``Box``.
    """
    cls: Any = type(value)
    if cls is int:
        return integer(terms.int(value))
    if cls is bool:
        return truth(terms.bool(value))
    content: Any = None
    if isinstance(value, Enum):
        enum = _enum_type(cls)
        if has_distinct_members(cls) and any(value is member for member in enum.members):
            return Value(enum, (terms.int(enum.index(value)),))
    elif is_record_class(cls):
        if custom_behavior(cls) is None and getattr(value, "__dict__", {}).keys() <= set(field_names(cls)):
            content = instance(cls, tuple(from_plain(terms, getattr(value, part), name) for part in field_names(cls)))
    elif cls in (Counter, OrderedDict):
        content = Aggregate(tuple(from_plain(terms, item, name) for item in value.items()), "dict", cls=cls)
    elif cls in BUILTIN_CLASSES or cls.__module__.startswith("conclave.language."):
        content = to_builtin(terms, value, name) or Static(value)
    elif not isinstance(value, Collection | Number) or isinstance(value, type | range | bytes | complex):
        return Static(value)
    if content is None:
        return Opaque(value, to_builtin(terms, value))
    is_mutable = isinstance(value, (list, set, dict)) or (is_record_class(cls) and not is_frozen(cls))
    return Box(content, terms.true, name) if name and is_mutable else content


def to_builtin(terms: Terms, value: Any, name: str | None = None) -> Any:
    """Return an object as an instance of its built-in base class, without calling its custom methods."""
    base: Any = next((base for base in BUILTIN_CLASSES if isinstance(value, base)), None)
    if base is None:
        return None
    if base is int:
        return integer(terms.int(int.__int__(value)))
    if base in (str, float):
        return Static(str.__str__(value) if base is str else float.__float__(value))
    if base in (set, frozenset):
        items = sorted(base.__iter__(value), key=repr)
        return SET.with_entries([(from_plain(terms, item), terms.true) for item in items])
    parts = dict.items(value) if base is dict else base.__iter__(value)
    return Aggregate(tuple(from_plain(terms, item, name) for item in parts), base.__name__)


@lru_cache(maxsize=1024)
def has_distinct_members(cls: Any) -> bool:
    """Return whether the members of an enum are pairwise unequal, which a custom ``__eq__`` may break."""
    return "__eq__" not in user_attributes(cls) or not any(a == b for a, b in combinations(cls, 2))


def instance(cls: type, fields: tuple[Any, ...]) -> Aggregate:
    return Aggregate(fields, "tuple" if issubclass(cls, tuple) else "record", cls=None if cls is tuple else cls)


NONE = Static(None)
_BOOL = types.BoolType()
_enum_type: Callable[[Any], types.EnumType] = lru_cache(maxsize=1024)(types.EnumType)
_int_type = lru_cache(maxsize=4096)(types.IntType)


def integer(expr: Expr) -> Value:
    return Value(_int_type(expr.low, expr.high), (expr,))


def truth(expr: Expr) -> Value:
    return Value(_BOOL, (expr,))


def scalar_index(terms: Terms, value_type: Type, leaf: Expr) -> Expr:
    """Return the zero-based ordinal of a scalar in its type."""
    number = terms.number(leaf)
    return terms.sub(number, terms.int(value_type.low)) if isinstance(value_type, types.IntType) else number


def ordinal_of(terms: Terms, value: Value) -> Expr:
    """Return the zero-based ordinal of a value in its type, which must be enumerable."""
    value_type = value.type
    if isinstance(value_type, UnionType):
        ordinal, before = terms.int(0), 0
        for variant, matches in variants_of(terms, value):
            ordinal = terms.ite(matches, terms.add(ordinal_of(terms, variant), terms.int(before)), ordinal)
            before += variant.type.size
        return ordinal
    if isinstance(value_type, types.RecordType):
        ordinal = terms.int(0)
        for k, part in enumerate(value_type.types):
            ordinal = terms.add(terms.mul(ordinal, terms.int(part.size)), ordinal_of(terms, field_of(value, k)))
        return ordinal
    if isinstance(value_type, types.OptionalType) and not value_type.is_scalar:
        inner, present = unwrap(terms, value)
        return terms.ite(present, terms.add(ordinal_of(terms, inner), terms.int(1)), terms.int(0))
    return scalar_index(terms, value_type, value.leaf)


def from_index(terms: Terms, value_type: Type, index: Expr) -> Expr:
    """The inverse of ``scalar_index``."""
    if isinstance(value_type, types.BoolType):
        return terms.truth(index)
    return terms.add(index, terms.int(value_type.low)) if isinstance(value_type, types.IntType) else index


def unwrap(terms: Terms, value: Value) -> tuple[Value, Expr]:
    """Return the payload of an optional value (unspecified for None), and the condition that it is not None."""
    value_type = value.type
    assert isinstance(value_type, types.OptionalType)
    if not value_type.is_scalar:
        return Value(value_type.element_type, value.leaves[1:]), value.leaves[0]
    present = terms.not_(terms.eq(value.leaf, terms.int(0)))
    index = terms.narrow(terms.sub(value.leaf, terms.int(1)), 0, max(value.leaf.high, value_type.element_type.size) - 1)
    return Value(value_type.element_type, (from_index(terms, value_type.element_type, index),)), present


def field_of(value: Value, k: int) -> Value:
    value_type = value.type
    assert isinstance(value_type, types.RecordType)
    return Value(value_type.types[k], value.leaves[value_type.starts[k] : value_type.starts[k + 1]])


def map_values(value: Value) -> list[Value]:
    map_type: Any = value.type
    width = len(map_type.element_type.leaves)
    return [Value(map_type.element_type, value.leaves[k * width : (k + 1) * width]) for k in range(len(map_type.keys))]


def without_optional(value_type: Any) -> Any:
    return value_type.element_type if isinstance(value_type, types.OptionalType) else value_type


def variants_of(terms: Terms, value: Value) -> list[tuple[Value, Expr]]:
    """Return a union value as each of its variants, with the condition that it is that variant."""
    value_type = value.type
    assert isinstance(value_type, UnionType)
    variants = []
    for k, (variant, places) in enumerate(zip(value_type.variants, value_type.field_indices, strict=True)):
        parts = (field_of(value, index) for index in places)
        pairs = zip(parts, variant.types, strict=True)
        inner = (part if part.type == field_type else unwrap(terms, part)[0] for part, field_type in pairs)
        leaves = tuple(leaf for part in inner for leaf in part.leaves)
        variants.append((Value(variant, leaves), terms.eq(value.leaf, terms.int(k))))
    return variants


def is_instance_type(value_type: Type) -> bool:
    """Return whether rules see the values of a type as immutable instances, or None."""
    inner = without_optional(value_type)
    return isinstance(inner, UnionType) or (isinstance(inner, ClassType) and inner.is_frozen)


def to_instance(terms: Terms, value: Value) -> Any:
    """Return a value of a class or union type as an ``Aggregate`` or ``Cases``. Other values are unchanged."""
    value_type = value.type
    if isinstance(value_type, ClassType):
        fields = (field_of(value, k) for k in range(len(value_type.types)))
        return instance(value_type.cls, tuple(as_rule_value(terms, part) for part in fields))
    if isinstance(value_type, UnionType):
        cases = [(to_instance(terms, case), matches) for case, matches in variants_of(terms, value)]
    elif is_instance_type(value_type):
        inner, present = unwrap(terms, value)
        inner_cases = cases_of(terms, to_instance(terms, inner))
        cases = [(NONE, terms.not_(present)), *((case, terms.and_(present, matches)) for case, matches in inner_cases)]
    else:
        return value
    return from_cases(cases)


def as_rule_value(terms: Terms, value: Value) -> Any:
    """Return a value as rules see it: immutable instances are expanded by ``to_instance``."""
    return to_instance(terms, value) if isinstance(value.type, _COMPOUND) and is_instance_type(value.type) else value


_COMPOUND = (types.RecordType, types.OptionalType)


def cases_of(terms: Terms, value: Any) -> Sequence[tuple[Any, Expr]]:
    """Return the guarded cases of a value. Anything but ``Cases`` has exactly one."""
    return value.cases if isinstance(value, Cases) else [(value, terms.true)]


def from_cases(cases: Sequence[tuple[Any, Expr]]) -> Any:
    """The inverse of ``cases_of``. Impossible cases are dropped."""
    possible = tuple(case for case in cases if case[1].high)
    return possible[0][0] if len(possible) == 1 else Cases(possible)


def first_value(terms: Terms, value_type: Type) -> Value:
    return constant(terms, value_type, value_type.first)


def is_set(value: Any) -> bool:
    return isinstance(value.type, types.SetType) if isinstance(value, Value) else is_set_literal(value)


def is_set_literal(value: Any) -> bool:
    return isinstance(value, Aggregate) and value.kind == "set"


def is_sequence(value: Any) -> bool:
    """Return whether ``value`` is a tuple, a list or a queue."""
    if isinstance(value, Value):
        return isinstance(value.type, types.FifoType)
    return isinstance(value, Aggregate) and value.kind in ("tuple", "list")


def is_deque(value: Any) -> bool:
    return isinstance(value, Aggregate) and value.kind == "deque"


def is_dict(value: Any) -> bool:
    return isinstance(value, Aggregate) and value.kind == "dict"


def is_opaque(value: Any) -> bool:
    return type(value) is Opaque or (type(value) is Cases and any(is_opaque(case) for case, _ in value.cases))


def is_iterator(value: Any) -> bool:
    """Return whether any case of ``value`` is a generator or another iterator."""
    if type(value) is Cases:
        return any(is_iterator(case) for case, _ in value.cases)
    return type(value) is Stream and not value.is_view


def has_type(value: Any, type_class: Any) -> bool:
    """Return whether ``value`` is a ``Value``, ``Place`` or ``Alias`` whose type is an instance of ``type_class``."""
    return isinstance(value, (Value, Place, Alias)) and isinstance(value.type, type_class)


def is_none(value: Any) -> bool:
    return isinstance(value, Static) and value.value is None


def describe(value: Any) -> str:
    """Describe a value for an error message."""
    if isinstance(value, Value):
        is_literal = isinstance(value.type, types.IntType) and value.type.size == 1
        return str(value.type.first) if is_literal else f"a value of {value.type}"
    if is_none(value):
        return "None"
    if isinstance(value, Aggregate):
        return f"a {value.cls.__name__ if value.cls else value.kind}"
    if isinstance(value, Opaque):
        return f"a constant of class {type(value.value).__name__}"
    if isinstance(value, Place | Alias):
        return (value.place if isinstance(value, Alias) else value).text
    if isinstance(value, Box):
        return describe(value.first)
    if isinstance(value, Cases):
        return " or ".join(list(dict.fromkeys(describe(case) for case, _ in value.cases))[:4]) or "nothing"
    if isinstance(value, Closure | Stream | Text):
        return {Closure: "a function", Stream: "an iterator", Text: "a formatted string"}[type(value)]
    if isinstance(value, Static) and isinstance(value.value, str):
        return f"the text {value.value!r}"
    if isinstance(value, Static) and isinstance(value.value, float):
        return "a fraction"
    if isinstance(value, Static) and isinstance(value.value, types.Type):
        return f"the type {value.value}"
    if isinstance(value, Static):
        has_repr = " at 0x" not in repr(value.value)
        shown = repr(value.value) if has_repr else f"an object of class {type(value.value).__name__}"
        return getattr(value.value, "__name__", None) or shown
    if isinstance(value, SelfReference):
        return "the model itself"
    if isinstance(value, NetworkReference):
        return f"the network {value.name}"
    if isinstance(value, Method):
        return f"the method {value.name}"
    return repr(value)


def leaf_expr(terms: Terms, leaf: ScalarLeaf, is_bool: bool, number: int) -> Expr:
    if is_bool:
        return terms.cell(number, 0, 1, Sort.BOOL)
    return terms.cell(number, leaf.low, leaf.high, Sort.INT)
