"""Declared types: ``Range(n)``, ``Map(Node, Status)`` and their kin, with bounds over parameters.

A static type checker sees in ``Map(Node, Status)`` what a rule sees in ``self.status``: the declaration
classes therefore carry, for type checkers only, the operations of the values that they declare.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from enum import Enum, Flag
from functools import lru_cache
from itertools import combinations
from types import UnionType
from typing import TYPE_CHECKING, Annotated, Any, Generic, Literal, TypeVar, Union, cast, get_args, get_origin, overload

from conclave.base.errors import ModelFault, ModelMistake, Position
from conclave.language import data_types, types
from conclave.language.annotations import annotations_of
from conclave.language.expressions import Expression, evaluate
from conclave.language.sizes import FIRST, INT, NEGATIVE, parts_of, room_of, size_of
from conclave.language.source_places import here, mistake_here, model_here
from conclave.language.values import RecordLiteral

T = TypeVar("T")
K = TypeVar("K")
V = TypeVar("V")

MOST_KEYS = 10_000
"""The most elements of the domain of a map, or of the type of the elements of a set."""

Bound = int | Expression | Callable[[Any], int]


class Domain(Generic[T]):
    """A declared type whose values a type checker knows as ``T``."""

    name: str | None = None
    position: Position | None
    """Where the declaration stands in the author's file."""
    keywords: frozenset[str]
    """The arguments that the author has given by name."""

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        """The concrete type once the parameters are known."""
        raise NotImplementedError

    def __or__(self, other: None) -> Domain[T | None]:
        """``Node | None`` is ``Optional(Node)``."""
        if other is not None:
            raise mistake_here("a type may be joined with None alone", "write Node | None, or one Enum for all values")
        return Optional(self)

    if TYPE_CHECKING:

        def __iter__(self) -> Iterator[T]: ...
        def __reversed__(self) -> Iterator[Any]: ...
        def __len__(self) -> int: ...
        def __contains__(self, value: object) -> bool: ...

    else:

        def __new__(cls, *arguments, **named):
            try:
                _signature(cls).bind(None, *arguments, **named)
            except TypeError as problem:
                shown = _EXAMPLES.get(cls.__name__, "it with the arguments that it has")
                raise mistake_here(f"{cls.__name__}(...): {problem}", f"write {shown}") from None
            self = super().__new__(cls)
            self.position, self.keywords = here(), frozenset(named)
            return self

        def __set_name__(self, owner, name):
            if self.name is None:
                self.name = name

        def __get__(self, model, owner):
            return self if model is None else model.read_domain(self, self.name)

        def __set__(self, model, value):
            model.assign(self.name, value)


@lru_cache
def _signature(cls: type) -> inspect.Signature:
    return inspect.signature(cls.__init__)  # type: ignore[misc]


_EXAMPLES = {
    "Range": "Range(8), or Range(1, 9)",
    "Map": "Map(Node, Status), or Map(Node, Status, initial=Status.IDLE)",
    "Set": "Set(Node)",
    "Bag": "Bag(Node), or Bag(Node, most=4)",
    "Fifo": "Fifo(Node), or Fifo(Node, capacity=4)",
    "Network": "Network(Node, carries=Message)",
    "Uniform": "Uniform(Range(6))",
}

Of = Domain[T] | type[T]


def declared(of: Any) -> Domain[Any]:
    """The domain that ``of`` declares; raises ``ModelMistake`` where it declares none."""
    if isinstance(of, Domain):
        return of
    if isinstance(of, type) and issubclass(of, Enum):
        return _EnumClass(of)
    if of is bool:
        return Bool
    if of is int:
        return Integer
    found = _of_annotation(of)
    if found is not None:
        return found
    if isinstance(of, Expression):
        raise mistake_here(f"{of} is a number, not a type", f"numbers need bounds: Range({of}) holds those below it")
    remedy = "use Bool, int, Range(...), an Enum class, a dataclass, Optional, Record, Map, Set, Bag or Fifo"
    if of is str:
        remedy = 'list the strings: Literal["follower", "leader"]'
    if isinstance(of, int):
        remedy = "numbers need bounds: Range(low, high) holds low, ..., high - 1"
    shown = of.__name__ if isinstance(of, type) else repr(of)
    raise mistake_here(f"{shown} is not a type of the language", remedy)


def _of_annotation(of: Any) -> Domain[Any] | None:
    """The domain for a type as Python writes it in annotations; None if there is none."""
    origin, parts = get_origin(of), get_args(of)
    if data_types.is_record_class(of):
        return _class_record(of)
    if origin is Annotated:
        return declared(next((part for part in parts if isinstance(part, Domain)), parts[0]))
    if origin is Literal:
        strings = StringLiteral(tuple(part for part in parts if part is not None))
        return _OptionalOf(strings) if None in parts else strings
    if origin in (Union, UnionType):
        others = [part for part in parts if part is not type(None)]
        one = declared(others[0]) if len(others) == 1 else Variants(others)
        return _OptionalOf(one) if len(others) < len(parts) else one
    if origin in (set, frozenset):
        return Set(parts[0])
    if origin is list or (origin is tuple and parts[1:] == (...,)):
        return Fifo(parts[0])
    if origin is tuple:
        return ClassRecord(tuple, {str(k): part for k, part in enumerate(parts)}, {})
    return Map(*parts) if origin is dict else None


def _bound(value: Any, known: Mapping[str, Any], model: Any, what: str) -> int:
    number = evaluate(value, known, model)
    if not isinstance(number, int) or isinstance(number, bool):
        raise ModelMistake(
            f"{what} is {number!r}, not a whole number", "give a number, or an expression over parameters"
        )
    return number


class _Bool(Domain[bool]):
    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return types.BoolType()

    def __repr__(self) -> str:
        return "Bool"


Bool: Domain[bool] = _Bool()
"""False and True."""


class _Integer(Domain[int]):
    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return types.IntType(-size_of(model, NEGATIVE, 0), size_of(model, INT, FIRST) - 1, is_open=True)

    def __repr__(self) -> str:
        return "int"


Integer: Domain[int] = _Integer()
"""What ``int`` declares: whole numbers, whose range Conclave finds. A variable starts at 0."""


def is_unbounded(of: Domain[Any]) -> bool:
    """Whether a type has no end of values, since a size in it is left open."""
    return any(
        part is Integer or None in (getattr(part, "capacity", 0), getattr(part, "most", 0)) for _, part in parts_of(of)
    )


def listed(of: Any, what: str) -> Domain[Any]:
    """The domain that ``of`` declares, where all its values are needed; ``ModelMistake`` if they have no end."""
    found = declared(of)
    if is_unbounded(found):
        raise mistake_here(
            f"{what} must have a list of values, but int and collections without a size have none",
            "numbers need bounds here: Range(low, high) holds low, ..., high - 1",
        )
    return found


def is_same(one: object, other: object) -> bool:
    """Whether two domains are the same declaration, or the same Enum."""
    return _bare(one) is _bare(other)


def _bare(of: object) -> object:
    return of.of if isinstance(of, _EnumClass) else of


class _EnumClass(Domain[Any]):
    def __init__(self, of: type[Enum]) -> None:
        if len(of) == 0:
            raise mistake_here(f"{of.__name__} has no members", "give the enum at least one member")
        if any(a == b for a, b in combinations(of, 2)):
            raise mistake_here(f"{of.__name__} has members that are equal", "take __eq__ away")
        if issubclass(of, Flag):
            raise mistake_here(f"{of.__name__} is a Flag, whose members combine", "use a Set of an Enum")
        self.of = of

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return types.EnumType(self.of)


class StringLiteral(Domain[str]):
    def __init__(self, strings: tuple[Any, ...]) -> None:
        if not strings or not all(type(one) is str for one in strings):
            raise mistake_here("a Literal of something other than strings", "use a Range for numbers, or an Enum")
        self.strings = strings

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return data_types.LiteralType(self.strings)


class Range(Domain[int]):
    """The whole numbers low, ..., high - 1, as in Python's ``range``; ``Range(n)`` starts at 0."""

    def __init__(self, low_or_high: Bound, high: Bound | None = None) -> None:
        self.low: Bound = 0 if high is None else low_or_high
        self.high: Bound = low_or_high if high is None else high

    def __repr__(self) -> str:
        return f"Range({self.low}, {self.high})"

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        low = _bound(self.low, known, model, "the lower bound of a Range")
        high = _bound(self.high, known, model, "the upper bound of a Range")
        if high <= low:
            raise ModelMistake(f"Range({low}, {high}) is empty", "the upper bound is not included: make it larger")
        if max(abs(low), abs(high)) >= 2**31:
            raise ModelMistake(f"Range({low}, {high}) reaches past 2^31", "use smaller bounds")
        return types.IntType(low, high - 1)


class _OptionalOf(Domain[Any]):
    def __init__(self, of: Any) -> None:
        self.of = declared(of)
        if isinstance(self.of, _OptionalOf):
            raise mistake_here("Optional(Optional(...)) has two kinds of None", "use an Enum or a Record")

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return types.OptionalType(self.of.resolve(known, model))


def Optional(of: Of[T]) -> Domain[T | None]:
    """None, or a value of the type ``of``."""
    return cast("Domain[T | None]", _OptionalOf(of))


class Record(Domain["Record"]):
    """Named fields: ``Message = Record(kind=Kind, who=Node)``. ``self.Message(kind=..., who=...)`` makes a value.

    The fields of a value are attributes; those of a variable can be assigned. In annotations, ``Record`` (or
    ``Fields``, where that reads better) is a value of any record type.
    """

    def __init__(self, **fields: Any) -> None:
        if not fields:
            raise mistake_here("a Record without fields", "name at least one: Record(kind=Kind)")
        self.fields = {name: declared(of) for name, of in fields.items()}

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return types.RecordType(tuple((name, of.resolve(known, model)) for name, of in self.fields.items()))

    def __call__(self, **fields: Any) -> Record:
        """A value, in a step or for ``initial=``: fields left out take the first value of their type."""
        if (model := model_here()) is not None:
            return cast(Record, model.read_domain(self, None)(**fields))
        for name in fields:
            if name not in self.fields:
                raise ModelFault(f"a record has no field {name}; its fields are {', '.join(self.fields)}")
        return cast(Record, RecordLiteral(fields))

    if TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any: ...
        def __setattr__(self, name: str, value: Any) -> None: ...


Fields = Record
"""A record's value, in annotations."""


class ClassRecord(Record):
    """What a dataclass, a named tuple or ``tuple[...]`` declares. defaults: what fields of a variable start with."""

    def __init__(self, cls: type, fields: Mapping[str, Any], defaults: Mapping[str, Any], /) -> None:
        self.fields = {name: declared(of) for name, of in fields.items()}
        self.cls, self.annotations, self.defaults = cls, tuple(fields.values()), defaults

    def resolve(self, known: Mapping[str, Any], model: Any) -> data_types.ClassType:
        fields = tuple((name, of.resolve(known, model)) for name, of in self.fields.items())
        return data_types.ClassType(fields, self.cls)


def _class_record(cls: type) -> ClassRecord:
    if (more := data_types.beyond_fields(cls)) is not None:
        raise mistake_here(f"{cls.__name__} has {more}, so it is more than its fields", f"remove {more}")
    known = vars(cls).get("__conclave_record__")
    if known is _BEING_DECLARED:
        raise mistake_here(f"{cls.__name__} contains itself", "keep the parts in a Fifo or a Map")
    if isinstance(known, tuple):  # one declaration, so that sizes which are found are the same wherever it is used
        return cast(ClassRecord, known[0])
    cls.__conclave_record__ = _BEING_DECLARED  # type: ignore[attr-defined]
    try:
        known = (ClassRecord(cls, annotations_of(cls), data_types.field_defaults(cls)),)
    finally:
        cls.__conclave_record__ = known  # type: ignore[attr-defined]
    return known[0]


_BEING_DECLARED = object()


class Variants(Record):
    """What ``RequestVote | Vote`` declares. Classes share the room for fields of one name and annotation."""

    def __init__(self, classes: list[Any], /) -> None:
        if not all(map(data_types.is_record_class, classes)):
            remedy = "write a frozen dataclass for each kind of value: Ping | Pong"
            raise mistake_here("a union of types that are no dataclasses or named tuples", remedy)
        if len({cls.__name__ for cls in classes}) < len(classes):
            raise mistake_here("a union of two classes with the same name", "rename one of them")
        self.fields = {"class": StringLiteral(tuple(cls.__name__ for cls in classes))}
        self.variants = [_class_record(cls) for cls in classes]
        self.places: list[tuple[int, ...]] = []
        written: dict[str, Any] = {}
        for one in self.variants:
            names = []
            for (name, of), annotation in zip(one.fields.items(), one.annotations, strict=True):
                is_shared = written.setdefault(name, annotation) == annotation
                names.append(name if is_shared else f"{one.cls.__name__}.{name}")
                self.fields.setdefault(names[-1], of)
            self.places.append(tuple(map(list(self.fields).index, names)))
        self._bare = tuple(self.fields.values())
        for k, (name, of) in enumerate(self.fields.items()):
            # A node or a counter that is not there must not count as node 0 or as the number 0.
            if k and not all(k in places for places in self.places) and not isinstance(of, _Bool | _OptionalOf):
                self.fields[name] = _OptionalOf(of)

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        fields = tuple((name, of.resolve(known, model)) for name, of in self.fields.items())
        bare = [of.resolve(known, model) for of in self._bare]
        variants = tuple(
            data_types.ClassType(tuple(zip(one.fields, (bare[k] for k in places), strict=True)), one.cls)
            for one, places in zip(self.variants, self.places, strict=True)
        )
        return data_types.UnionType(fields, variants, tuple(self.places))


class Map(Domain["Map[K, V]"], Generic[K, V]):
    """A value for every element of ``domain``: a variable of a model, or a type where one is asked for.

    ``initial`` is one value for all elements, a mapping or sequence of values, ``Permutations``,
    ``Anything``, ``Among(...)``, or a function of the model that returns one of these.
    """

    def __init__(self, domain: Of[K], of: Of[V], initial: Any = None) -> None:
        self.domain = listed(domain, "the keys of a Map")
        self.of = declared(of)
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        domain = self.domain.resolve(known, model)
        if not domain.is_scalar:
            raise ModelMistake(
                f"the domain of a Map is {domain}, which is not a simple type",
                "use Bool, Range, an Enum or Optional of these; nest maps for several keys",
            )
        if domain.size > MOST_KEYS:
            raise ModelMistake(
                f"a Map over {domain.size} keys; at most {MOST_KEYS} are possible", "use a smaller domain"
            )
        return types.MapType(domain, self.of.resolve(known, model))

    if TYPE_CHECKING:

        def keys(self) -> Collection[K]: ...
        def values(self) -> Collection[V]: ...
        def items(self) -> Collection[tuple[K, V]]: ...
        def get(self, key: object, default: Any = None) -> Any: ...
        def copy(self) -> dict[K, V]: ...
        def update(self, other: Mapping[K, V]) -> None: ...
        def __getitem__(self, key: K) -> V: ...
        @overload
        def __setitem__(self: Map[K, Set[T]], key: K, value: Set[T] | set[T]) -> None: ...
        @overload
        def __setitem__(self: Map[K, Bag[T]], key: K, value: Bag[T] | tuple[T, ...]) -> None: ...
        @overload
        def __setitem__(self: Map[K, Fifo[T]], key: K, value: Fifo[T] | tuple[T, ...] | list[T]) -> None: ...
        @overload
        def __setitem__(self, key: K, value: V) -> None: ...
        def __setitem__(self, key: Any, value: Any) -> None: ...


class Set(Domain["Set[T]"], Generic[T]):
    """A set of elements of a simple type, or of small records.

    It has ``in``, ``len``, ``|``, ``&``, ``-``, ``^``, ``add`` and ``discard``.
    """

    def __init__(self, of: Of[T], initial: Any = None) -> None:
        self.of = declared(of)
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        of = self.of.resolve(known, model)
        if not of.is_numbered:
            raise ModelMistake(
                f"a Set of {of}, which is not a simple type",
                "use a Set of a Range, an Enum or small records, or a Bag",
            )
        if of.size > MOST_KEYS:
            raise ModelMistake(
                f"a Set over {of.size} possible elements; at most {MOST_KEYS} are possible",
                "use a Bag, which has room for a few elements of a large type",
            )
        return data_types.WideSetType(of) if of.size > types.MOST_PACKED_BITS else types.SetType(of)

    if TYPE_CHECKING:

        def __get__(self, model: object, owner: object) -> Set[T]: ...
        def __set__(self, model: object, value: Set[T] | set[T]) -> None: ...
        def __iter__(self) -> Iterator[T]: ...  # type: ignore[override]
        def __eq__(self, other: object) -> bool: ...
        def __hash__(self) -> int: ...
        def __or__(self, other: Set[T] | set[T]) -> Set[T]: ...  # type: ignore[override]
        def __and__(self, other: Set[T] | set[T]) -> Set[T]: ...
        def __sub__(self, other: Set[T] | set[T]) -> Set[T]: ...
        def __xor__(self, other: Set[T] | set[T]) -> Set[T]: ...
        def __ror__(self, other: set[T]) -> Set[T]: ...
        def __rand__(self, other: set[T]) -> Set[T]: ...
        def __rsub__(self, other: set[T]) -> Set[T]: ...
        def __rxor__(self, other: set[T]) -> Set[T]: ...
        def __le__(self, other: Set[T] | set[T]) -> bool: ...
        def __lt__(self, other: Set[T] | set[T]) -> bool: ...
        def __ge__(self, other: Set[T] | set[T]) -> bool: ...
        def __gt__(self, other: Set[T] | set[T]) -> bool: ...
        def add(self, element: T) -> None: ...
        def discard(self, element: T) -> None: ...
        def remove(self, element: T) -> None: ...
        def pop(self) -> T: ...
        def copy(self) -> Set[T]: ...
        def union(self, *others: Iterable[T]) -> Set[T]: ...
        def intersection(self, *others: Iterable[T]) -> Set[T]: ...
        def difference(self, *others: Iterable[T]) -> Set[T]: ...
        def symmetric_difference(self, other: Iterable[T]) -> Set[T]: ...
        def update(self, *others: Iterable[T]) -> None: ...
        def intersection_update(self, *others: Iterable[T]) -> None: ...
        def difference_update(self, *others: Iterable[T]) -> None: ...
        def symmetric_difference_update(self, other: Iterable[T]) -> None: ...
        def issubset(self, other: Iterable[T]) -> bool: ...
        def issuperset(self, other: Iterable[T]) -> bool: ...
        def isdisjoint(self, other: Iterable[T]) -> bool: ...
        def clear(self) -> None: ...


class Bag(Domain["Bag[T]"], Generic[T]):
    """At most ``most`` elements, repetitions counted: ``add``, ``remove``, ``count``, ``in``, ``len``, iteration.

    A loop visits the elements in an order that depends on them alone. So equal bags are always visited alike, and a
    loop that ends at the first match takes the same one each time. No run gets lost by that: it is what the method
    says, in Python and in every engine. If an algorithm may take any element, let a parameter of the rule choose it.
    """

    def __init__(self, of: Of[T], *, most: Bound | None = None, initial: Any = None) -> None:
        self.of = declared(of)
        self.most = most
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        given = None if self.most is None else _bound(self.most, known, model, "the size of a Bag")
        size, most = room_of(model, self, "most", given)
        if most < 1:
            raise ModelMistake(f"a Bag of at most {most} elements", "give it room for one at least")
        return types.BagType(packable(self.of.resolve(known, model), in_bag=True), most, size)

    if TYPE_CHECKING:

        def __get__(self, model: object, owner: object) -> Bag[T]: ...
        def __set__(self, model: object, value: Bag[T] | tuple[T, ...]) -> None: ...
        def __iter__(self) -> Iterator[T]: ...  # type: ignore[override]
        def __eq__(self, other: object) -> bool: ...
        def __hash__(self) -> int: ...
        def add(self, element: T) -> None: ...
        def remove(self, element: T) -> None: ...
        def count(self, element: T) -> int: ...
        def clear(self) -> None: ...


class Fifo(Domain["Fifo[T]"], Generic[T]):
    """A queue of at most ``capacity`` elements: ``append``, ``popleft``, ``q[0]``, ``in``, ``len``, iteration.

    ``remove`` and ``del q[1]`` take an element out of its middle. As in a list, ``q[-1]`` is the last one, ``q[:k]``
    are the first ones, and ``del q[k:]`` drops the others.
    """

    def __init__(self, of: Of[T], *, capacity: Bound | None = None, initial: Any = None) -> None:
        self.of = declared(of)
        self.capacity = capacity
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        given = None if self.capacity is None else _bound(self.capacity, known, model, "the capacity of a Fifo")
        size, capacity = room_of(model, self, "capacity", given)
        if capacity < 1:
            raise ModelMistake(f"a Fifo of capacity {capacity}", "give it room for one element at least")
        return types.FifoType(packable(self.of.resolve(known, model), in_bag=False), capacity, size)

    if TYPE_CHECKING:

        def __get__(self, model: object, owner: object) -> Fifo[T]: ...
        def __set__(self, model: object, value: Fifo[T] | tuple[T, ...] | list[T]) -> None: ...
        def __iter__(self) -> Iterator[T]: ...  # type: ignore[override]
        def __eq__(self, other: object) -> bool: ...
        def __hash__(self) -> int: ...
        def append(self, element: T) -> None: ...
        def popleft(self) -> T: ...
        def appendleft(self, element: T) -> None: ...
        def extend(self, elements: Iterable[T]) -> None: ...
        def insert(self, index: int, element: T) -> None: ...
        def pop(self, index: int = -1) -> T: ...
        def index(self, element: T) -> int: ...
        def reverse(self) -> None: ...
        def sort(self, *, key: Callable[[T], Any] | None = None, reverse: bool = False) -> None: ...
        def copy(self) -> list[T]: ...
        def __add__(self, other: Iterable[T]) -> list[T]: ...
        def __reversed__(self) -> Iterator[T]: ...
        def __setitem__(self, index: int | slice, value: Any) -> None: ...
        def remove(self, element: T) -> None: ...
        def count(self, element: T) -> int: ...
        def clear(self) -> None: ...
        @overload
        def __getitem__(self, index: int) -> T: ...
        @overload
        def __getitem__(self, index: slice) -> Fifo[T]: ...
        def __getitem__(self, index: Any) -> Any: ...
        def __delitem__(self, index: int | slice) -> None: ...


def packable(of: types.Type, in_bag: bool) -> types.Type:
    """The type, if a value of it fits into one slot; raises ``ModelMistake`` if not.

    A slot of a bag has one value more, for being empty.
    """
    most = types.MOST_PACKED_BITS - in_bag
    try:
        bits = of.bits
    except ValueError as problem:
        raise ModelMistake(str(problem), "carry less in each element or message") from None
    if bits > most:
        raise ModelMistake(f"{of} takes {bits} bits a value; at most {most} fit here", "carry less in each element")
    return of


class Variable(Domain[Any]):
    """A scalar or record variable; see ``Var``."""

    def __init__(self, of: Any, initial: Any) -> None:
        self.of = declared(of)
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return self.of.resolve(known, model)


def Var(of: Of[T], initial: Any = None) -> T:
    """Declare a variable of any type: ``round = Var(Range(8))``, ``leader = Var(Optional(Node))``.

    It starts at the first value of its type unless ``initial`` says otherwise: a value, ``Anything``,
    ``Among([...])``, or a function of the model that returns one of these.
    """
    return cast(T, Variable(of, initial))


class Initial:
    """Several initial values; each means an initial state of its own."""


class _Permutations(Initial):
    """Every way to give each element of the domain a different value."""

    def __repr__(self) -> str:
        return "Permutations"


class _Anything(Initial):
    """Every value of the type."""

    def __repr__(self) -> str:
        return "Anything"


Permutations: Initial = _Permutations()
Anything: Initial = _Anything()


class Among(Initial):
    """One of the listed values."""

    def __init__(self, values: Iterable[Any]) -> None:
        self.values = list(values)


class Uniform(Domain[T]):
    """A rule parameter that is chosen uniformly at random."""

    def __init__(self, of: Of[T]) -> None:
        self.of = declared(of)

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return self.of.resolve(known, model)
