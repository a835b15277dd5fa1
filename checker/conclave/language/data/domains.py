"""Type declarations such as ``Range(n)`` and ``Map(Node, Status)``, whose bounds can depend on parameters.

A static type checker gives ``self.status`` the type of its declaration. The declaration classes therefore list the
operations of their values, for type checkers only.
"""

import inspect
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextvars import ContextVar
from enum import Enum, Flag
from functools import lru_cache
from itertools import combinations
from types import UnionType
from typing import (
    TYPE_CHECKING,
    Annotated,
    Any,
    Literal,
    TypeVar,
    Union,
    cast,
    get_args,
    get_origin,
    overload,
)

from conclave.base.annotations import alias_value, is_alias, show_annotation, signature_of, with_type_arguments
from conclave.base.errors import ModelFault, ModelMistake, Position
from conclave.base.numerals import plural
from conclave.language.data import data_types, types
from conclave.language.data.data_types import annotations_of
from conclave.language.data.expressions import Expression, evaluate
from conclave.language.data.lifted_bounds import (
    UNBOUNDED,
    is_lifted,
    is_saturated,
    lifted_end,
    range_end,
    range_size_name,
    slot_name,
)
from conclave.language.data.sizes import (
    INITIAL_SIZE,
    INT_SIZE,
    NEGATIVE_INT_SIZE,
    capacity_of,
    int_size_name,
    nested_declarations,
    open_size,
    size_overrides,
)
from conclave.language.data.values import RecordLiteral
from conclave.language.diagnostics.source_positions import calling_model, current_position, mistake_here

if TYPE_CHECKING:
    from typing_extensions import TypeForm
else:
    TypeForm = type  # a user's tools may evaluate the annotations

MAX_KEYS = 10_000
"""Maximum size of a map's key type or a set's element type."""

DICT_REMEDY = (
    "a dict in the state always has all its keys, so give them a type with few values, and let None stand for an "
    "absent key, also as the default: dict[Election.Node, bool | None] = None. Then write d[k] is not None for k in d, "
    "and d[k] = None for del d[k]; len(d) and loops count every key"
)

Bound = int | Expression | Callable[[Any], int]

_SLOT = ContextVar("slot", default="")
"""The name of the variable or field whose type is being resolved. An ``int`` finds its size by it."""


class Domain[T]:
    """A declared type whose values have the static type ``T``."""

    name: str | None = None
    position: Position | None
    """Source position of the declaration."""

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        """Return the concrete type for the given parameter values."""
        raise NotImplementedError

    def resolve_in(self, slot: str, known: Mapping[str, Any], model: Any) -> types.Type:
        """Like ``resolve``, for the variable or field of this name."""
        token = _SLOT.set(slot)
        try:
            return self.resolve(known, model)
        finally:
            _SLOT.reset(token)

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
            except TypeError as error:
                example = _EXAMPLES.get(cls.__name__, "it with the arguments that it has")
                raise mistake_here(f"{cls.__name__}(...): {error}", f"write {example}") from None
            self = super().__new__(cls)
            self.position = current_position()
            return self

        def __ror__(self, other):
            return self | other

        def __set_name__(self, owner, name):
            if self.name is None:
                self.name = name

        def __get__(self, model, owner):
            return self if model is None else model.read_domain(self, self.name)

        def __set__(self, model, value):
            model.assign(self.name, value)


@lru_cache
def _signature(cls: type) -> inspect.Signature:
    return signature_of(cls.__init__)  # type: ignore[misc]


_EXAMPLES = {
    "Optional": "Optional(Node)",
    "Record": "Record(kind=Kind, term=Term)",
    "Timer": "Timer(most=3)",
    "Range": "Range(8), or Range(1, 9)",
    "Map": "Map(Node, Status), or Map(Node, Status, initial=Status.IDLE)",
    "Set": "Set(Node)",
    "Bag": "Bag(Node), or Bag(Node, most=4)",
    "Fifo": "Fifo(Node), or Fifo(Node, capacity=4)",
    "Network": "Network(Node, carries=Message)",
    "Uniform": "Uniform(Range(6))",
}

type TypeSpec[T] = Domain[T] | TypeForm[T]
"""mypy finds no ``T`` for a ``Literal`` in this union, so declarations have an overload with a bare ``TypeForm``."""


def as_domain(spec: Any) -> Domain[Any]:
    """Convert a type specification to a domain; raise ``ModelMistake`` if it is not a valid one."""
    if isinstance(spec, Domain):
        return spec
    if isinstance(spec, type) and issubclass(spec, Enum):
        return _EnumClass(spec)
    if spec is bool:
        return Bool
    if spec is int:
        return Integer

    domain = _from_annotation(spec)
    if domain is not None:
        return domain

    if isinstance(spec, Expression):
        problem = f"{spec} is a number, not a type"
        raise mistake_here(problem, f"numbers need bounds: Range({spec}) holds those below it")
    is_ours = callable(spec) and getattr(spec, "__module__", "").startswith("conclave.language.")
    if is_ours and get_origin(spec) is None and (name := getattr(spec, "__name__", "")) in _EXAMPLES:
        raise mistake_here(f"{name} lacks its arguments", f"write {_EXAMPLES[name]}")
    remedy = "use Bool, int, Range(...), an Enum class, a dataclass, Optional, Record, Map, Set, Bag or Fifo"
    if spec is str:
        remedy = 'list the strings: Literal["follower", "leader"]'
    elif isinstance(spec, list | tuple | set) and spec and all(isinstance(item, str) for item in spec):
        remedy = f"write Literal{sorted(spec) if isinstance(spec, set) else list(spec)}"
    elif isinstance(spec, tuple):
        remedy = "for several fields, write Record(a=..., b=...); for several keys, Map(Node, Map(Node, ...))"
    elif spec is set or getattr(spec, "__origin__", None) is Set:
        remedy = "write Set(...), with the type of its elements in parentheses"
    elif isinstance(spec, bool):
        remedy = f"write bool, and initial={spec} for its first value"
    elif isinstance(spec, int):
        remedy = "numbers need bounds: Range(low, high) holds low, ..., high - 1"
    elif isinstance(spec, TypeVar):
        remedy = "give the generic class its type arguments, as in Box[bool]"
    raise mistake_here(f"{show_annotation(spec)} is not a type of the language", remedy)


def _from_annotation(annotation: Any) -> Domain[Any] | None:
    """Convert a Python type annotation to a domain, or return None if it is unsupported."""
    if is_alias(annotation):
        return as_domain(_expand_alias(annotation))

    origin = get_origin(annotation)
    parts = get_args(annotation)
    if _is_record(annotation):
        return _class_record(annotation)
    if origin is Annotated:
        expanded = map(_expand_alias, parts)
        return as_domain(next((part for part in expanded if isinstance(part, Domain)), parts[0]))
    if origin is Literal:
        strings = StringLiteral(tuple(part for part in parts if part is not None))
        return OptionalOf(strings) if None in parts else strings
    if origin in (Union, UnionType):
        parts = _union_members(annotation)
        members = [part for part in parts if part is not type(None)]
        domain = as_domain(members[0]) if len(members) == 1 else Variants(members)
        return OptionalOf(domain) if len(members) < len(parts) else domain
    if origin in (set, frozenset):
        return Set(parts[0])
    if origin is list or (origin is tuple and parts[1:] == (...,)):
        return Fifo(parts[0])
    if origin is tuple:
        return ClassRecord(tuple, {str(k): part for k, part in enumerate(parts)}, {})
    if origin is dict and (parts[0] is str or is_unbounded(as_domain(parts[0]))):
        raise mistake_here(f"{show_annotation(annotation)} has too many possible keys", DICT_REMEDY)
    return Map(*parts) if origin is dict else None


def _expand_alias(annotation: Any, enclosing: tuple[Any, ...] = ()) -> Any:
    """Return what a ``type`` statement or ``NewType`` stands for, and any other annotation as it is."""
    if not is_alias(annotation):
        return annotation

    name = annotation.__name__
    if annotation in enclosing:
        raise mistake_here(f"{name} contains itself", "keep the parts in a Fifo or a Map")
    try:
        value = alias_value(annotation)
    except NameError as error:
        remedy = f"define {error.name} above the place where {name} is used"
        raise mistake_here(f"the type {name}: {error}", remedy) from None

    enclosing = (*enclosing, annotation)
    parts = list(get_args(value))
    for part in parts:  # The list grows during the loop.
        _expand_alias(part, enclosing)  # as_domain would not end on a recursive alias
        parts += get_args(part)
    return _expand_alias(value, enclosing)


def _union_members(annotation: Any) -> tuple[Any, ...]:
    """Return the distinct members of a union. Python does not flatten a union that is behind an alias."""
    annotation = _expand_alias(annotation)
    if get_origin(annotation) not in (Union, UnionType):
        return (annotation,)
    return tuple(dict.fromkeys(member for part in get_args(annotation) for member in _union_members(part)))


def _evaluate_bound(value: Any, known: Mapping[str, Any], model: Any, description: str) -> int:
    number = evaluate(value, known, model)
    if not isinstance(number, int) or isinstance(number, bool):
        problem = f"{description} is {number!r}, not a whole number"
        raise ModelMistake(problem, "give a number, or an expression over parameters; to divide, use //")
    return number


class _Bool(Domain[bool]):
    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return types.BoolType()

    def __repr__(self) -> str:
        return "Bool"


Bool: Domain[bool] = _Bool()
"""``True`` or ``False``; the same as ``bool``.

Example, in a model::

    is_ready = Map(Node, Bool)

    @rule(i=Node)
    def prepare(self, i):
        when(not self.is_ready[i])
        self.is_ready[i] = True
"""


class _Integer(Domain[int]):
    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        least = -open_size(model, NEGATIVE_INT_SIZE, 0)
        shared = open_size(model, INT_SIZE, INITIAL_SIZE)
        size = int_size_name(model, _SLOT.get())
        most = open_size(model, size, shared) - 1
        return types.IntType(lifted_end(model, least), lifted_end(model, most), is_open=True, upper_size=size)

    def __repr__(self) -> str:
        return "int"


Integer: Domain[int] = _Integer()
"""The domain of ``int``: integers whose range Conclave infers. A variable starts at 0."""


def is_unbounded(domain: Domain[Any]) -> bool:
    """Return whether a domain has infinitely many values because it contains an open size."""
    parts = (part for _, part in nested_declarations(domain))
    return any(part is Integer or None in (getattr(part, "capacity", 0), getattr(part, "most", 0)) for part in parts)


def finite_domain(spec: Any, description: str) -> Domain[Any]:
    """Like ``as_domain``, but raise ``ModelMistake`` if the values cannot be enumerated."""
    domain = as_domain(spec)
    if is_unbounded(domain):
        problem = f"{description} must have a list of values, but int and collections without a size have none"
        raise mistake_here(problem, "numbers need bounds here: Range(low, high) holds low, ..., high - 1")
    return domain


def is_same_domain(a: object, b: object) -> bool:
    return _unwrap_enum(a) is _unwrap_enum(b)


def _unwrap_enum(domain: object) -> object:
    return domain.of if isinstance(domain, _EnumClass) else domain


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
        if not strings or not all(type(string) is str for string in strings):
            raise mistake_here("a Literal of something other than strings", "use a Range for numbers, or an Enum")
        self.strings = strings

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return data_types.LiteralType(self.strings)


class Range(Domain[int]):
    """The integers low, ..., high - 1, as in Python's ``range``; ``Range(n)`` starts at 0.

    low_or_high: the first number; or, if it is the only argument, the end.
    high: the end, which is not included. Each may be an expression of parameters, or a function of the model.

    Storing a number outside the range is a model error.

    Example, in a model::

        tries = Var(Range(1, Election.n + 1))

        @rule
        def retry(self):
            when(self.tries < self.n)
            self.tries += 1
    """

    def __init__(self, low_or_high: Bound, high: Bound | None = None) -> None:
        self.low: Bound = 0 if high is None else low_or_high
        self.high: Bound = low_or_high if high is None else high

    def __repr__(self) -> str:
        return f"Range({self.low}, {self.high})"

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        low = _evaluate_bound(self.low, known, model, "the lower bound of a Range")
        high = _evaluate_bound(self.high, known, model, "the upper bound of a Range")
        if high <= low:
            raise ModelMistake(f"Range({low}, {high}) is empty", "the upper bound is not included: make it larger")
        if max(abs(low), abs(high)) >= 2**31:
            raise ModelMistake(f"Range({low}, {high}) reaches past 2^31", "use smaller bounds")
        if is_saturated(model) and size_overrides(model).get(range_size_name(model, self)) == UNBOUNDED:
            integer: Any = Integer.resolve(known, model)
            return types.IntType(low or integer.least, integer.most, is_open=True, upper_size=integer.upper_size)
        if is_lifted(model):
            name = range_size_name(model, self)
            most = range_end(model, name, high - 1)
            return types.IntType(low, most, size_name=name, is_extended=most >= high)
        return types.IntType(low, high - 1)


class OptionalOf(Domain[Any]):
    def __init__(self, of: Any) -> None:
        self.of = as_domain(of)
        if isinstance(self.of, OptionalOf):
            raise mistake_here("Optional(Optional(...)) has two kinds of None", "use an Enum or a Record")

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return types.OptionalType(self.of.resolve(known, model))


@overload
def Optional[T](of: TypeForm[T]) -> Domain[T | None]: ...
@overload
def Optional[T](of: TypeSpec[T]) -> Domain[T | None]: ...
def Optional(of: Any) -> Domain[Any]:
    """None, or a value of the type ``of``.

    of: any type that is not optional already. ``Node | None`` means the same as ``Optional(Node)``.

    Example, in a model::

        vote = Map(Node, Optional(Node))

        @rule(i=Node, j=Node)
        def vote_for(self, i, j):
            when(self.vote[i] is None)
            self.vote[i] = j
    """
    return OptionalOf(of)


class Record(Domain["Record"]):
    """A record with named fields: ``Message = Record(kind=Kind, who=Node)``.

    ``self.Message(kind=..., who=...)`` creates a value. Fields are attributes, and those of a variable are assignable.
    In annotations, ``Record`` stands for a value of any record type.

    fields: the type of each field, by its name.

    Example, in a model::

        Ballot = Record(who=Node, is_final=bool)
        ballot = Var(Ballot)

        @rule(i=Node)
        def cast(self, i):
            when(not self.ballot.is_final)
            self.ballot = self.Ballot(who=i, is_final=True)
    """

    def __init__(self, **fields: Any) -> None:
        if not fields:
            raise mistake_here("a Record without fields", "name at least one: Record(kind=Kind)")
        self.fields = {name: as_domain(spec) for name, spec in fields.items()}

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return types.RecordType(self._resolve_fields(known, model))

    def _resolve_fields(self, known: Mapping[str, Any], model: Any) -> tuple[tuple[str, types.Type], ...]:
        return tuple((name, _resolve_field(name, domain, known, model)) for name, domain in self.fields.items())

    def __call__(self, **fields: Any) -> Record:
        """Create a value, in a step or for ``initial=``. Omitted fields take the first value of their type."""
        if (model := calling_model()) is not None:
            return cast(Record, model.read_domain(self, None)(**fields))
        for name in fields:
            if name not in self.fields:
                raise ModelFault(f"a record has no field {name}; its fields are {', '.join(self.fields)}")
        return cast(Record, RecordLiteral(fields))

    if TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any: ...
        def __setattr__(self, name: str, value: Any) -> None: ...


Fields = Record
"""Alias of ``Record`` for annotating values."""


class ClassRecord(Record):
    """The domain of a dataclass, a named tuple or ``tuple[...]``. ``defaults`` are the initial field values."""

    def __init__(self, cls: type, fields: Mapping[str, Any], defaults: Mapping[str, Any], /) -> None:
        self.cls = cls
        self.fields = {name: self.for_field(name, as_domain, spec) for name, spec in fields.items()}
        self.annotations = tuple(fields.values())
        self.defaults = defaults

    def resolve(self, known: Mapping[str, Any], model: Any) -> data_types.ClassType:
        return data_types.ClassType(self._resolve_fields(known, model), self.cls)

    def for_field[T](self, name: str, function: Callable[..., T], *arguments: Any) -> T:
        """Call a function, and name the field in its mistake, whose position is only that of the variable."""
        try:
            return function(*arguments)
        except ModelMistake as mistake:
            field = "" if self.cls is tuple else f"{self.cls.__name__}.{name}: "
            raise ModelMistake(field + mistake.problem, mistake.remedy, mistake.position) from None


def _resolve_field(name: str, domain: Domain[Any], known: Mapping[str, Any], model: Any) -> types.Type:
    return domain.resolve_in(slot_name(_SLOT.get(), name), known, model)


def _is_record(annotation: Any) -> bool:
    """Return whether an annotation is a dataclass or a named tuple, which may have type arguments."""
    origin = get_origin(annotation)
    return data_types.is_record_class(annotation if origin is None else origin)


def _class_record(annotation: Any) -> ClassRecord:
    cls: Any = get_origin(annotation) or annotation
    feature = data_types.custom_behavior(cls)
    if feature is not None:
        raise mistake_here(f"{cls.__name__} has {feature}, so it is more than its fields", f"remove {feature}")

    # Reuse the declaration, so that all uses share the inferred sizes.
    if "__conclave_records__" not in vars(cls):
        cls.__conclave_records__ = {}
    records: dict[Any, ClassRecord | None] = cls.__conclave_records__
    given = get_args(annotation)
    if given in records:
        if (record := records[given]) is None:
            raise mistake_here(f"{cls.__name__} contains itself", "keep the parts in a Fifo or a Map")
        return record

    # None is seen if a field leads back to this class. It is removed even if the declaration fails.
    records[given] = None
    try:
        arguments = dict(zip(getattr(cls, "__parameters__", ()), given, strict=False))
        fields = {name: with_type_arguments(part, arguments) for name, part in annotations_of(cls).items()}
        record = ClassRecord(cls, fields, data_types.field_defaults(cls))
    finally:
        del records[given]
    records[given] = record
    return record


class Variants(Record):
    """The domain of a union such as ``RequestVote | Vote``. Fields with equal name and annotation share storage."""

    def __init__(self, classes: list[Any], /) -> None:
        if not all(map(_is_record, classes)):
            remedy = "write a frozen dataclass for each kind of value: Ping | Pong"
            raise mistake_here("a union of types that are no dataclasses or named tuples", remedy)
        if len({cls.__name__ for cls in classes}) < len(classes):
            raise mistake_here("a union of two classes with the same name", "rename one of them")

        self.fields = {"class": StringLiteral(tuple(cls.__name__ for cls in classes))}
        self.variants = [_class_record(cls) for cls in classes]
        self.field_indices: list[tuple[int, ...]] = []

        # Variants share a field if its name and its annotation are the same.
        annotations: dict[str, Any] = {}
        for variant in self.variants:
            names = []
            for (name, domain), annotation in zip(variant.fields.items(), variant.annotations, strict=True):
                is_shared = annotations.setdefault(name, annotation) == annotation
                names.append(name if is_shared else f"{variant.cls.__name__}.{name}")
                self.fields.setdefault(names[-1], domain)
            self.field_indices.append(tuple(map(list(self.fields).index, names)))

        self._unwrapped = tuple(self.fields.values())
        for k, (name, domain) in enumerate(self.fields.items()):
            # An absent node or counter must not be mistaken for node 0 or the value 0.
            is_shared = all(k in places for places in self.field_indices)
            is_class_name = k == 0
            if not is_class_name and not is_shared and not isinstance(domain, _Bool | OptionalOf):
                self.fields[name] = OptionalOf(domain)

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        fields = self._resolve_fields(known, model)
        named = zip(self.fields, self._unwrapped, strict=True)
        unwrapped = [_resolve_field(name, domain, known, model) for name, domain in named]
        variants = tuple(
            data_types.ClassType(tuple(zip(variant.fields, (unwrapped[k] for k in places), strict=True)), variant.cls)
            for variant, places in zip(self.variants, self.field_indices, strict=True)
        )
        return data_types.UnionType(fields, variants, tuple(self.field_indices))


class Map[K, V](Domain["Map[K, V]"]):
    """A value for every element of ``domain``. It declares a variable, or a type if it is used as one.

    domain: the type of the keys, such as ``bool``, a ``Range``, an enum, or an ``Optional`` of these.
    of: the type of the values.
    initial: one value for all keys, a mapping or sequence of values, ``Permutations``, ``Anything``, ``Among(...)``, or
        a function of the model that returns one of these.

    Example, in a model::

        trusts = Map(Node, Map(Node, bool), initial=True)

        @rule(i=Node, j=Node)
        def doubt(self, i, j):
            when(self.trusts[i][j])
            self.trusts[i][j] = False
    """

    @overload
    def __init__(self, domain: TypeForm[K], of: TypeForm[V], initial: Any = None) -> None: ...
    @overload
    def __init__(self, domain: TypeForm[K], of: TypeSpec[V], initial: Any = None) -> None: ...
    @overload
    def __init__(self, domain: TypeSpec[K], of: TypeForm[V], initial: Any = None) -> None: ...
    @overload
    def __init__(self, domain: TypeSpec[K], of: TypeSpec[V], initial: Any = None) -> None: ...
    def __init__(self, domain: Any, of: Any, initial: Any = None) -> None:
        self.domain = finite_domain(domain, "the keys of a Map")
        self.of = as_domain(of)
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        domain = _without_instants(self.domain.resolve(known, model), "the key of a Map")
        if not domain.is_scalar:
            problem = f"the domain of a Map is {domain}, which is not a simple type"
            raise ModelMistake(problem, "use Bool, Range, an Enum or Optional of these; nest maps for several keys")
        if domain.size > MAX_KEYS:
            problem = f"a Map over {domain.size} keys; at most {MAX_KEYS} are possible"
            raise ModelMistake(problem, "use a smaller domain")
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
        def __setitem__[T](self: Map[K, Set[T]], key: K, value: Set[T] | set[T]) -> None: ...
        @overload
        def __setitem__[T](self: Map[K, Bag[T]], key: K, value: Bag[T] | tuple[T, ...]) -> None: ...
        @overload
        def __setitem__[T](self: Map[K, Fifo[T]], key: K, value: Fifo[T] | tuple[T, ...] | list[T]) -> None: ...
        @overload
        def __setitem__(self, key: K, value: V) -> None: ...
        def __setitem__(self, key: Any, value: Any) -> None: ...


class Set[T](Domain["Set[T]"]):
    """A set of elements of a simple type, or of small records.

    It supports ``in``, ``len``, ``|``, ``&``, ``-``, ``^``, comparisons and iteration.

    of: the type of the elements.
    initial: as for ``Var``; by default, it is empty.

    Example, in a model::

        voters = Set(Node)

        @rule(i=Node)
        def vote(self, i):
            when(i not in self.voters)
            self.voters.add(i)
    """

    @overload
    def __init__(self, of: TypeForm[T], initial: Any = None) -> None: ...
    @overload
    def __init__(self, of: TypeSpec[T], initial: Any = None) -> None: ...
    def __init__(self, of: Any, initial: Any = None) -> None:
        self.of = as_domain(of)
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        element = _without_instants(self.of.resolve(known, model), "a Set")
        if not element.is_numbered:
            problem = f"a Set of {element}, which is not a simple type"
            raise ModelMistake(problem, "use a Set of a Range, an Enum or small records, or a Bag")
        if element.size > MAX_KEYS:
            problem = f"a Set over {element.size} possible elements; at most {MAX_KEYS} are possible"
            raise ModelMistake(problem, "use a Bag, which has room for a few elements of a large type")
        if element.size > types.MAX_PACKED_BITS:
            return data_types.WideSetType(element)
        return types.SetType(element)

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


class Bag[T](Domain["Bag[T]"]):
    """A multiset of at most ``most`` elements: ``add``, ``remove``, ``count``, ``in``, ``len``, iteration.

    The iteration order depends only on the elements, and is the same in Python and in every engine. A loop that stops
    at the first match therefore always picks the same element of equal bags. If the algorithm may pick any element,
    choose it with a rule parameter.

    of: the type of the elements.
    most: its size; exceeding it is a model error. Without it, Conclave finds a size that suffices.
    initial: as for ``Var``; by default, it is empty.

    Example, in a model::

        requests = Bag(Node)

        @rule(i=Node)
        def ask(self, i):
            when(self.requests.count(i) < 2)
            self.requests.add(i)
    """

    @overload
    def __init__(self, of: TypeForm[T], *, most: Bound | None = None, initial: Any = None) -> None: ...
    @overload
    def __init__(self, of: TypeSpec[T], *, most: Bound | None = None, initial: Any = None) -> None: ...
    def __init__(self, of: Any, *, most: Bound | None = None, initial: Any = None) -> None:
        self.of = as_domain(of)
        self.most = most
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        given = None
        if self.most is not None:
            given = _evaluate_bound(self.most, known, model, "the size of a Bag")
        size, capacity = capacity_of(model, self, "most", given)
        if capacity < 1:
            raise ModelMistake(f"a Bag of at most {plural(capacity, 'element')}", "give it room for one at least")
        element = _without_instants(self.of.resolve(known, model), "a Bag")
        return types.BagType(require_packable(element, in_bag=True), capacity, size)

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


class Fifo[T](Domain["Fifo[T]"]):
    """A queue of at most ``capacity`` elements: ``append``, ``popleft``, ``q[0]``, ``in``, ``len``, iteration.

    ``remove`` and ``del q[1]`` delete from the middle. ``q[-1]``, ``q[:k]`` and ``del q[k:]`` work as for a list.

    of: the type of the elements.
    capacity: its size; exceeding it is a model error. Without it, Conclave finds a size that suffices.
    initial: as for ``Var``; by default, it is empty.

    Example, in a model::

        waiting = Fifo(Node, capacity=Election.n)

        @rule(i=Node)
        def line_up(self, i):
            when(i not in self.waiting)
            self.waiting.append(i)
    """

    @overload
    def __init__(self, of: TypeForm[T], *, capacity: Bound | None = None, initial: Any = None) -> None: ...
    @overload
    def __init__(self, of: TypeSpec[T], *, capacity: Bound | None = None, initial: Any = None) -> None: ...
    def __init__(self, of: Any, *, capacity: Bound | None = None, initial: Any = None) -> None:
        self.of = as_domain(of)
        self.capacity = capacity
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        given = None
        if self.capacity is not None:
            given = _evaluate_bound(self.capacity, known, model, "the capacity of a Fifo")
        size, capacity = capacity_of(model, self, "capacity", given)
        if capacity < 1:
            raise ModelMistake(f"a Fifo of capacity {capacity}", "give it room for one element at least")
        element = _without_instants(self.of.resolve(known, model), "a Fifo")
        return types.FifoType(require_packable(element, in_bag=False), capacity, size)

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


def require_packable(typ: types.Type, in_bag: bool) -> types.Type:
    """Return the type if its values fit into one slot, or raise ``ModelMistake``. A bag slot can also be empty."""
    limit = types.MAX_PACKED_BITS - in_bag
    try:
        bits = typ.bits
    except ValueError as error:
        raise ModelMistake(str(error), "carry less in each element or message") from None
    if bits > limit:
        raise ModelMistake(f"{typ} takes {bits} bits a value; at most {limit} fit here", "carry less in each element")
    return typ


class Variable(Domain[Any]):
    """A scalar or record variable; see ``Var``."""

    def __init__(self, of: Any, initial: Any) -> None:
        self.of = as_domain(of)
        self.initial = initial

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return self.of.resolve(known, model)


def _without_instants(element: types.Type, container: str) -> types.Type:
    """Return the type of an element, or raise if it has an instant. Zones need a fixed place for each."""
    if types.holds_instants(element):
        remedy = "keep instants as the values of a Map, as in Map(Election.Node, Instant), or send them on a Network"
        raise ModelMistake(f"{container} cannot hold an Instant", remedy)
    return element


@overload
def Var[T](of: TypeForm[T], initial: Any = None) -> T: ...
@overload
def Var[T](of: TypeSpec[T], initial: Any = None) -> T: ...
def Var(of: Any, initial: Any = None) -> Any:
    """Declare a variable of any type: ``round = Var(Range(8))``, ``leader = Var(Optional(Node))``.

    of: the type.
    initial: a value, ``Anything``, ``Among([...])``, or a function of the model that returns one of these. The default
        is the first value of the type.

    Example, in a model::

        tries_left = Var(int, initial=2)

        @rule
        def retry(self):
            when(self.tries_left > 0)
            self.tries_left -= 1
    """
    return Variable(of, initial)


class Initial:
    """A set of initial values, each of which gives a separate initial state."""


class _Permutations(Initial):
    """As an initial value of a map: every assignment of distinct values to its keys.

    Example, in a model::

        rank = Map(Node, Range(Election.n), initial=Permutations)

        @invariant
        def ranks_differ(self):
            return len({self.rank[i] for i in self.Node}) == self.n
    """

    def __repr__(self) -> str:
        return "Permutations"


class _Anything(Initial):
    """As an initial value: every value of the type.

    Example, in a model::

        favorite = Var(Node, initial=Anything)

        @reachable
        def favorite_leads(self):
            return self.leads[self.favorite]
    """

    def __repr__(self) -> str:
        return "Anything"


Permutations: Initial = _Permutations()
Anything: Initial = _Anything()


class Among(Initial):
    """As an initial value: any of the listed values.

    values: the initial values. All keys of a ``Map`` get the same one.

    Example, in a model::

        quorum = Var(int, initial=Among([1, 2]))

        @invariant
        def within_the_quorum(self):
            return sum(self.leads.values()) <= self.quorum
    """

    def __init__(self, values: Iterable[Any]) -> None:
        self.values = list(values)


class Uniform[T](Domain[T]):
    """A rule parameter that is chosen uniformly at random.

    of: the type whose values are equally likely.

    Example, in a model::

        number = Map(Node, Range(7))

        @rule(i=Node, face=Uniform(Range(1, 7)))
        def roll(self, i, face):
            when(self.number[i] == 0)
            self.number[i] = face
    """

    def __init__(self, of: TypeSpec[T] | TypeForm[Any]) -> None:
        self.of = as_domain(of)

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return self.of.resolve(known, model)
