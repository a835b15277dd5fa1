"""Views: wrappers that let rules use immutable plain values like ordinary Python collections and records.

A view of a variable writes through: ``self.seen[i].add(j)`` adds ``j`` to the current value of ``seen[i]``. Reads
return the value that the view was created with, so a local name keeps the value that it was bound to, as in the
compiled model. A *live* view instead reads the current contents of its slot; see ``make_live``.
"""

import copy
import operator
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from enum import Enum
from itertools import chain
from typing import Any, ClassVar

from conclave.base.errors import ModelFault
from conclave.base.numerals import plural
from conclave.language.data import types
from conclave.language.data.data_types import ClassType, LiteralType, UnionType, WideSetType
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.translation import with_defaults
from conclave.language.data.types import Plain, Type
from conclave.language.steps import exceed_bound, exceed_range

_LIVE = object()


def _stops_when_covered(method: str) -> bool:
    elements = iter([0, 0])
    getattr({0}, method)(elements)
    return bool(list(elements))


STOP_WHEN_COVERED = tuple(filter(_stops_when_covered, ("intersection", "intersection_update", "issubset")))
"""The set methods that, in this Python version, stop consuming an iterator once it has covered the set."""


class Slot:
    """A storage location that a view writes back to. This base class refers to a state variable."""

    __slots__ = ("name", "variables")

    def __init__(self, variables: dict[str, Plain], name: str) -> None:
        self.variables = variables
        self.name = name

    def read(self) -> Plain:
        return self.variables[self.name]

    def write(self, plain: Plain) -> None:
        self.variables[self.name] = plain


class PartSlot(Slot):
    """The location of element ``k`` of a map or record."""

    __slots__ = ("k", "whole")

    def __init__(self, parent: Slot, k: int) -> None:
        self.whole = parent
        self.k = k

    def read(self) -> Plain:
        return self.whole.read()[self.k]

    def write(self, plain: Plain) -> None:
        parts = self.whole.read()
        self.whole.write((*parts[: self.k], plain, *parts[self.k + 1 :]))


def to_view(typ: Type, plain: Plain, slot: Slot | None = None) -> Any:
    """Wrap a plain value in the object that rules work with. A ``slot`` makes it writable."""
    view = _VIEWS.get(type(typ))
    if view is not None:
        return view(typ, plain, slot)
    if plain is not None and isinstance(typ, types.OptionalType):
        return to_view(typ.element_type, plain, slot)
    return plain


def local_view(typ: Type, plain: Plain) -> Any:
    """Return a mutable view of a value that is not part of the state."""
    return make_live(to_view(typ, plain, Slot({"": plain}, "")))


def make_live(value: Any) -> Any:
    """Make a view with a slot track that slot's contents, and return it. Other values are returned unchanged."""
    if isinstance(value, View) and value._slot is not None:
        object.__setattr__(value, "_held", _LIVE)
    return value


def location_of(value: Any) -> tuple[str, tuple[int, ...]] | None:
    """Return the variable that a view writes to, and the indices into it; None if the value is no part of the state."""
    slot = value._slot if isinstance(value, View) else None
    path: tuple[int, ...] = ()
    while isinstance(slot, PartSlot):
        path = (slot.k, *path)
        slot = slot.whole
    return (slot.name, path) if slot is not None and slot.name else None


def to_plain(typ: Type, value: Any, is_compared: bool = False) -> Plain:
    """Convert a view or Python object to a plain value of ``typ``; raise ``ModelFault`` if it is not one.

    A counter above the spread is kept, and puts the step beyond the horizon unless ``is_compared``.
    """
    if isinstance(value, View) and value._type == typ:
        return with_defaults(typ, value._plain)
    if isinstance(typ, types.OptionalType):
        return None if value is None else to_plain(typ.element_type, value, is_compared)
    if isinstance(value, View):
        value = value._loose()

    if isinstance(typ, types.ScalarType):
        value = value if type(value) is int else _strip_subclass(typ, value)
        if isinstance(typ, types.CounterType) and isinstance(value, int) and value > typ.spread:
            if not is_compared:
                exceed_bound()
            return value
        if not typ.contains(value):
            if is_compared and (equal := _equal_scalar(typ, value)) is not None:
                return equal
            if type(value) is int:
                raise typ.overflow(value)
            raise ModelFault(f"{show(value)} is outside {typ}")
        return value

    if isinstance(typ, UnionType):
        for k, variant in enumerate(typ.variants):
            if value.__class__ is variant.cls:
                return typ.inject(k, to_plain(variant, value, is_compared))
    elif isinstance(typ, ClassType):
        if issubclass(typ.cls, tuple) and isinstance(value, tuple | list) and len(value) == len(typ.visible):
            parts = tuple.__iter__(value) if isinstance(value, tuple) else value
            return _to_plain_record(typ, dict(zip(typ.visible, parts, strict=True)), is_compared)
        if value.__class__ is typ.cls and typ.cls is not tuple:
            return _to_plain_record(typ, {name: getattr(value, name) for name in typ.visible}, is_compared)
    elif isinstance(typ, types.RecordType) and isinstance(value, RecordLiteral):
        return _to_plain_record(typ, vars(value)["fields"], is_compared)

    if isinstance(typ, types.SetType) and (isinstance(value, set | frozenset) or value in ((), [])):
        return frozenset(to_plain(typ.element_type, element, is_compared) for element in value)
    if isinstance(typ, types.BagType) and isinstance(value, list | tuple):
        if len(value) > typ.most:
            raise typ.overflow(len(value))
        return typ.canonical([to_plain(typ.element_type, element, is_compared) for element in value])
    if isinstance(typ, types.FifoType) and isinstance(value, list | tuple):
        if len(value) > typ.capacity:
            raise typ.overflow(len(value))
        return tuple(to_plain(typ.element_type, element, is_compared) for element in value)
    if isinstance(typ, types.MapType):
        if isinstance(value, Mapping) and set(value) == set(typ.keys):
            value = [value[key] for key in typ.keys]
        if isinstance(value, list | tuple) and len(value) == len(typ.keys):
            return tuple(to_plain(typ.element_type, element, is_compared) for element in value)
    raise ModelFault(f"{show(value)} is no value of {typ}")


def _equal_scalar(typ: Type, value: Any) -> Plain:
    """Return the value of ``typ`` that equals a number or string of another class, as 1 equals True, or None."""
    if isinstance(typ, types.IntType):
        is_whole = isinstance(value, bool) or (isinstance(value, float) and value.is_integer())
        return int(value) if is_whole and typ.contains(int(value)) else None
    if isinstance(typ, types.BoolType | types.EnumType) and isinstance(value, int | float | str):
        return next((candidate for candidate in typ.values() if candidate == value), None)
    return None


def _strip_subclass(typ: Type, value: Any) -> Any:
    """Convert an instance of a subclass of ``int`` or ``str``, so that its special methods stay out of the state."""
    if isinstance(typ, types.IntType) and issubclass(type(value), int) and not isinstance(value, bool):
        return int.__int__(value)
    if isinstance(typ, LiteralType) and isinstance(value, str):
        return str.__str__(value)
    return value


def to_stored(typ: Type, value: Any) -> Plain:
    """Like ``to_plain``, for a value that is assigned to the state.

    A number out of range is kept for the rest of the step, since a later guard may disable the step.
    """
    value = value if type(value) is int else _strip_subclass(typ, value)
    if isinstance(typ, types.IntType) and type(value) is int and not typ.contains(value):
        exceed_range(typ.overflow(value))
        return value
    return to_plain(typ, value)


def show(value: Any) -> str:
    if isinstance(value, View):
        return str(value._type.show(value._plain))
    name = getattr(value, "name", None)
    return str(name) if isinstance(name, str) else repr(value)


def show_nested(value: Any) -> str:
    """Like ``show``, also for the elements of Python's collections. Sets are sorted, so that the text is stable."""
    if type(value) is dict:
        return "{" + ", ".join(f"{show_nested(key)}: {show_nested(part)}" for key, part in value.items()) + "}"
    if type(value) in (set, frozenset):
        return "{" + ", ".join(sorted(map(show_nested, value), key=lambda text: (len(text), text))) + "}"
    if type(value) in (list, tuple):
        elements = ", ".join(map(show_nested, value))
        return f"[{elements}]" if type(value) is list else f"({elements})"
    return show(value) if isinstance(value, Enum) else repr(value)


def _to_plain_record(typ: types.RecordType, fields: Mapping[str, Any], is_compared: bool = False) -> Plain:
    for name in fields:
        if name not in typ.names:
            raise ModelFault(f"a record has no field {name}; its fields are {', '.join(typ.names)}")
    plain = tuple(
        to_plain(part, fields[name], is_compared) if name in fields else part.first for name, part in typ.fields
    )
    return with_defaults(typ, plain) if typ.hidden else plain


class View:
    """A compound value of a known type. Its attributes begin with an underscore to avoid clashes with fields."""

    __slots__ = ("_held", "_slot", "_type")
    _held: Plain
    _slot: Slot | None
    _type: Any

    def __init__(self, of: Type, plain: Plain, slot: Slot | None) -> None:
        object.__setattr__(self, "_type", of)
        object.__setattr__(self, "_held", plain)
        object.__setattr__(self, "_slot", slot)

    @property
    def _plain(self) -> Plain:
        current = self._held
        return self._target().read() if current is _LIVE else current

    def _loose(self) -> Any:
        """Return the value in an untyped form, which ``to_plain`` can convert to another type."""
        return self._plain

    def _target(self) -> Slot:
        """Return the slot to write to; raise ``ModelFault`` if the view is read-only."""
        if self._slot is None:
            raise ModelFault("this value is not part of the state: assign to an attribute of self")
        return self._slot

    def _part(self, k: int, typ: Type) -> Any:
        plain = (self._held if self._held is not _LIVE else self._plain)[k]
        if isinstance(typ, types.ScalarType):
            return plain
        return to_view(typ, plain, None if self._slot is None else PartSlot(self._slot, k))

    def _put(self, k: int, typ: Type, value: Any) -> None:
        plain = to_stored(typ, value)
        PartSlot(self._target(), k).write(plain)

    def __copy__(self) -> Any:
        return local_view(self._type, self._plain)

    def __deepcopy__(self, memo: dict[int, Any]) -> Any:
        return self.__copy__()

    def __eq__(self, other: object) -> bool:
        try:
            return bool(with_defaults(self._type, self._plain) == to_plain(self._type, other, is_compared=True))
        except ModelFault:
            return False

    def __hash__(self) -> int:
        return hash(with_defaults(self._type, self._plain))

    def __repr__(self) -> str:
        return str(self._type.show(self._plain))


class CollectionView(View):
    __slots__ = ()

    def __init__(self, of: Type, plain: Plain, slot: Slot | None) -> None:
        self._type = of
        self._held = plain
        self._slot = slot

    @property
    def plain(self) -> Plain:
        return self._held if self._held is not _LIVE else self._plain

    @property
    def type(self) -> Any:
        return self._type

    def place(self) -> Slot:
        return self._target()

    def copy(self) -> Any:
        """Return a copy that is detached from the state."""
        return self.__copy__()

    def __len__(self) -> int:
        return len(self._plain)


class RecordLiteral:
    """An untyped record created outside a model. It gets its type when it is assigned."""

    def __init__(self, fields: dict[str, Any]) -> None:
        self.__dict__["fields"] = fields

    def __getattr__(self, name: str) -> Any:
        try:
            return self.__dict__["fields"][name]
        except KeyError:
            raise AttributeError(name) from None

    def __eq__(self, other: object) -> bool:
        if isinstance(other, View):
            return other == self
        return isinstance(other, RecordLiteral) and self.fields == other.fields

    def __hash__(self) -> int:
        return hash(tuple(sorted(self.fields)))


class RecordView(View):
    """A record whose fields are attributes."""

    __slots__ = ()

    def _loose(self) -> Any:
        return RecordLiteral(_visible_fields(self._type, self._plain))

    def _place(self, name: str) -> int:
        if name not in self._type.names:
            raise AttributeError(f"a record has no field {name}; its fields are {', '.join(self._type.names)}")
        return int(self._type.names.index(name))

    def __getattr__(self, name: str) -> Any:
        if name not in self._type.names:
            return self._other(name)
        k = self._type.names.index(name)
        return self._part(k, self._type.types[k])

    def _other(self, name: str) -> Any:
        if name in ("plain", "type"):
            return getattr(self, f"_{name}")
        return self.__copy__ if name == "copy" else self._place(name)

    def __setattr__(self, name: str, value: Any) -> None:
        k = self._place(name)
        self._put(k, self._type.types[k], value)


class InstanceView(RecordView):
    """A record that behaves as an instance of a mutable dataclass."""

    __slots__ = ()

    @property  # type: ignore[misc]
    def __class__(self) -> Any:
        return self._type.cls

    def _loose(self) -> Any:
        return _construct(self._type, self._plain)

    def _other(self, name: str) -> Any:
        attribute = next((vars(base)[name] for base in self._type.cls.__mro__ if name in vars(base)), _LIVE)
        if attribute is _LIVE:
            return super()._other(name)
        if hasattr(attribute, "__get__"):
            return attribute.__get__(self, self._type.cls)
        return attribute


def _construct(typ: ClassType, plain: Plain) -> Any:
    parts = _visible_fields(typ, plain)
    if issubclass(typ.cls, tuple):
        return tuple.__new__(typ.cls, parts.values())  # Its own __new__ already ran when the value was created.
    return typ.cls(**parts)


def _visible_fields(typ: types.RecordType, plain: Plain) -> dict[str, Any]:
    parts = {name: to_view(part, value) for (name, part), value in zip(typ.fields, plain, strict=True)}
    return parts if typ.visible == typ.names else {name: parts[name] for name in typ.visible}


def _instance(typ: ClassType, plain: Plain, slot: Slot | None) -> Any:
    return _construct(typ, plain) if typ.is_frozen else InstanceView(typ, plain, slot)


def _variant(typ: UnionType, plain: Plain, slot: Slot | None) -> Any:
    return _construct(*typ.variant(plain))


class TypeView:
    """A compound type as rules see it: an iterable of all its values."""

    def __init__(self, element_type: Type) -> None:
        self.element_type = element_type

    def __iter__(self) -> Iterator[Any]:
        return (to_view(self.element_type, plain) for plain in self.element_type.values())

    def __reversed__(self) -> Iterator[Any]:
        return iter(list(self)[::-1])

    def __len__(self) -> int:
        return self.element_type.size

    def __repr__(self) -> str:
        return str(self.element_type)


class RecordMaker(TypeView):
    """A record type as rules see it. Calling it creates a value; omitted fields take their first value."""

    element_type: types.RecordType

    def __call__(self, /, **fields: Any) -> Any:
        return local_view(self.element_type, _to_plain_record(self.element_type, fields))


class MapView(CollectionView):
    """A map, which behaves as a dict whose keys are the elements of its domain."""

    __slots__ = ()

    def _place(self, key: Any) -> int:
        domain = self._type.domain
        key = _strip_subclass(domain, key)
        if not domain.contains(key):
            raise ModelFault(f"{show(key)} is outside {domain}, the domain of the map")
        return int(domain.index(key))

    def __getitem__(self, key: Any) -> Any:
        map_type = self._type
        k = map_type.int_key_indices.get(key) if type(key) is int else None
        # Fast path.
        if k is not None and self._held is not _LIVE:
            element_type = map_type.element_type
            if isinstance(element_type, types.ScalarType):
                return self._held[k]
            if type(element_type) is types.MapType and self._slot is not None:
                return MapView(element_type, self._held[k], PartSlot(self._slot, k))
        return self._part(self._place(key) if k is None else k, map_type.element_type)

    def __setitem__(self, key: Any, value: Any) -> None:
        k = self._type.int_key_indices.get(key) if type(key) is int else None
        self._put(self._place(key) if k is None else k, self._type.element_type, value)

    def __iter__(self) -> Iterator[Any]:
        yield from self._type.keys

    def __reversed__(self) -> Iterator[Any]:
        yield from self._type.keys[::-1]

    def __contains__(self, key: object) -> bool:
        return key in self._type.keys

    def keys(self) -> Iterable[Any]:
        return dict.fromkeys(self._type.keys).keys()

    def values(self) -> Iterable[Any]:
        return _Entries(self, self.__getitem__)

    def items(self) -> Iterable[tuple[Any, Any]]:
        return _Entries(self, lambda key: (key, self[key]))

    def get(self, key: Any, default: Any = None, /) -> Any:
        return self[key] if key in self._type.keys else default

    def update(self, other: Any = (), /, **keywords: Any) -> None:
        pairs = other if isinstance(other, Iterator) else dict(other).items()
        for key, value in chain(pairs, keywords.items()):
            self[key] = value

    def __copy__(self) -> Any:
        return dict(self.items())

    def __deepcopy__(self, memo: dict[int, Any]) -> Any:
        return {key: copy.deepcopy(value) for key, value in self.items()}


class _Entries:
    """The values or items of a map, read lazily during iteration."""

    def __init__(self, view: MapView, entry: Callable[[Any], Any]) -> None:
        self._view = view
        self._entry = entry

    def __iter__(self) -> Iterator[Any]:
        return map(self._entry, self._view)

    def __reversed__(self) -> Iterator[Any]:
        return iter(list(self)[::-1])

    def __len__(self) -> int:
        return len(self._view)


_MAX_LISTED_SETS = 4096
_LISTED_SETS: dict[tuple[int, Plain], tuple[Type, tuple[Any, ...]]] = {}
"""Keyed by the ``id`` of the element type, since types hash slowly. An entry keeps its type alive."""


def _views_of(element_type: Type, elements: Plain) -> tuple[Any, ...]:
    """Return the elements of a set in order. They are read-only, and cached, as nested loops ask again and again."""
    key = id(element_type), elements
    entry = _LISTED_SETS.get(key)
    if entry is None:
        if len(_LISTED_SETS) >= _MAX_LISTED_SETS:
            _LISTED_SETS.clear()
        views = tuple(to_view(element_type, plain) for plain in sorted(elements, key=element_type.index))
        entry = _LISTED_SETS[key] = element_type, views
    return entry[1]


class SetView(CollectionView):
    """A set of scalars or records. It iterates in the order of the element type."""

    __slots__ = ()

    def __contains__(self, element: object) -> bool:
        return self._element(element) in self._plain

    def _element(self, element: Any) -> Plain:
        """Return the plain form of ``element``, or a sentinel that is in no set if it has the wrong type."""
        typ = self._type.element_type
        is_scalar = typ.is_scalar and not isinstance(element, View | RecordLiteral)
        if is_scalar and typ.contains(element):
            return element
        try:
            return to_plain(typ, element, is_compared=is_scalar)
        except ModelFault:
            return _LIVE

    def _elements(self, other: Any) -> frozenset[Plain]:
        """Apply ``_element`` to all elements of another set."""
        if isinstance(other, SetView) and other._type == self._type:
            return frozenset(other._plain)
        if not isinstance(other, SetView | set | frozenset):
            raise ModelFault(f"{show(other)} is no value of {self._type}")
        return frozenset(map(self._element, other))

    def _loose(self) -> Any:
        return frozenset(self)

    def __iter__(self) -> Iterator[Any]:
        return iter(_views_of(self._type.element_type, self._plain))

    def __or__(self, other: Any) -> Any:
        return local_view(self._type, self._plain | to_plain(self._type, other))

    def __and__(self, other: Any) -> Any:
        return local_view(self._type, self._plain & self._elements(other))

    def __sub__(self, other: Any) -> Any:
        return local_view(self._type, self._plain - self._elements(other))

    def __xor__(self, other: Any) -> Any:
        return local_view(self._type, self._plain ^ to_plain(self._type, other))

    __ror__ = __or__
    __rand__ = __and__
    __rxor__ = __xor__

    def __rsub__(self, other: Any) -> Any:
        return local_view(self._type, to_plain(self._type, other) - self._plain)

    def _in_place(self, result: SetView) -> SetView:
        if self._held is not _LIVE:
            return result
        self._target().write(result._plain)
        return self

    def __ior__(self, other: Any) -> SetView:
        return self._in_place(self | other)

    def __iand__(self, other: Any) -> SetView:
        return self._in_place(self & other)

    def __isub__(self, other: Any) -> SetView:
        return self._in_place(self - other)

    def __ixor__(self, other: Any) -> SetView:
        return self._in_place(self ^ other)

    def __le__(self, other: Any) -> bool:
        return bool(self._plain <= self._elements(other))

    def __ge__(self, other: Any) -> bool:
        return bool(self._plain >= self._elements(other))

    def __lt__(self, other: Any) -> bool:
        return bool(self._plain < self._elements(other))

    def __gt__(self, other: Any) -> bool:
        return bool(self._plain > self._elements(other))

    def _combined(self, combine: Callable[[Any, Any], Any], others: Iterable[Iterable[Any]]) -> SetView:
        result: SetView = self.copy()
        for other in others:
            operand = result._taken("intersection", other) if combine is operator.and_ else set(other)
            result = combine(result, operand)
        return result

    def _taken(self, method: str, other: Iterable[Any]) -> set[Any]:
        """Consume as much of ``other`` as the named method of Python's ``set`` would, and return those elements."""
        if method not in STOP_WHEN_COVERED or not isinstance(other, Iterator) or not self:
            return set(other)
        taken = set()
        for element in other:
            taken.add(element)
            if self <= taken:
                break
        return taken

    def _update(self, combine: Callable[[Any, Any], Any], others: Iterable[Iterable[Any]]) -> None:
        slot = self._target()
        for other in others:
            is_lazy = isinstance(other, Iterator) and combine in (operator.or_, operator.sub)
            for part in ([element] for element in other) if is_lazy else [other]:
                slot.write(SetView(self._type, slot.read(), None)._combined(combine, [part])._plain)

    def union(self, *others: Iterable[Any]) -> SetView:
        return self._combined(operator.or_, others)

    def intersection(self, *others: Iterable[Any]) -> SetView:
        return self._combined(operator.and_, others)

    def difference(self, *others: Iterable[Any]) -> SetView:
        return self._combined(operator.sub, others)

    def symmetric_difference(self, other: Iterable[Any], /) -> SetView:
        return self._combined(operator.xor, [other])

    def update(self, *others: Iterable[Any]) -> None:
        self._update(operator.or_, others)

    def intersection_update(self, *others: Iterable[Any]) -> None:
        self._update(operator.and_, others)

    def difference_update(self, *others: Iterable[Any]) -> None:
        self._update(operator.sub, others)

    def symmetric_difference_update(self, other: Iterable[Any], /) -> None:
        self._update(operator.xor, [other])

    def issubset(self, other: Iterable[Any], /) -> bool:
        return self <= self._taken("issubset", other)

    def issuperset(self, other: Iterable[Any], /) -> bool:
        return all(self >= {element} for element in other)

    def isdisjoint(self, other: Iterable[Any], /) -> bool:
        return not any(self & {element} for element in other)

    def add(self, element: Any) -> None:
        """Add ``element``. A value outside the element type is a model error."""
        plain = to_plain(self._type.element_type, element)
        slot = self._target()
        slot.write(slot.read() | {plain})

    def discard(self, element: Any) -> None:
        slot = self._target()
        slot.write(slot.read() - {self._element(element)})

    def remove(self, element: Any) -> None:
        """Remove ``element``. Its absence is a model error."""
        if self._element(element) not in self._target().read():
            raise ModelFault(f"{show(element)} is not in the set")
        self.discard(element)

    def pop(self) -> Any:
        """Remove and return the smallest element. An empty set is a model error."""
        slot = self._target()
        if not slot.read():
            raise ModelFault("pop from an empty set")
        first = min(slot.read(), key=self._type.element_type.index)
        slot.write(slot.read() - {first})
        return to_view(self._type.element_type, first)

    def clear(self) -> None:
        self._target().write(frozenset())


class _SequenceView(CollectionView):
    """Common base of bags and queues."""

    __slots__ = ()
    _word: ClassVar[str]

    def __iter__(self) -> Iterator[Any]:
        return (to_view(self._type.element_type, element) for element in self._plain)

    def _loose(self) -> Any:
        return list(self)

    def __reversed__(self) -> Iterator[Any]:
        return iter(list(self)[::-1])

    def __contains__(self, element: object) -> bool:
        return self.count(element) > 0

    def count(self, element: Any) -> int:
        try:
            return int(self._plain.count(to_plain(self._type.element_type, element, is_compared=True)))
        except ModelFault:
            return 0

    def remove(self, element: Any) -> None:
        """Remove the first occurrence of ``element``. Its absence is a model error."""
        plain = to_plain(self._type.element_type, element)
        slot = self._target()
        current = slot.read()
        if plain not in current:
            raise ModelFault(f"{self._type.element_type.show(plain)} is not in the {self._word}")
        k = current.index(plain)
        slot.write(current[:k] + current[k + 1 :])

    def clear(self) -> None:
        self._target().write(())


class BagView(_SequenceView):
    __slots__ = ()
    _word = "bag"

    def add(self, element: Any) -> None:
        """Add ``element``. A full bag is a model error."""
        plain = to_plain(self._type.element_type, element)
        slot = self._target()
        current = slot.read()
        if len(current) >= self._type.most:
            raise self._type.overflow(len(current) + 1)
        slot.write(self._type.canonical((*current, plain)))


class FifoView(_SequenceView):
    """A queue from head to tail, with the operations of a list."""

    __slots__ = ()
    _word = "queue"

    def append(self, element: Any) -> None:
        """Add ``element`` at the tail. A full queue is a model error."""
        plain = to_plain(self._type.element_type, element)
        slot = self._target()
        current = slot.read()
        if len(current) >= self._type.capacity:
            raise self._type.overflow(len(current) + 1)
        slot.write((*current, plain))

    def popleft(self) -> Any:
        """Remove and return the head. An empty queue is a model error."""
        slot = self._target()
        current = slot.read()
        if not current:
            raise ModelFault("an empty queue has no head")
        slot.write(current[1:])
        return to_view(self._type.element_type, current[0])

    def _as_list(self, operation: Callable[..., Any], *arguments: Any, **keywords: Any) -> Any:
        """Apply a list operation to the queue, and write the result back."""
        slot = self._target()
        elements = [to_view(self._type.element_type, element) for element in slot.read()]
        result = operation(elements, *arguments, **keywords)
        slot.write(to_plain(self._type, elements))
        return result

    def appendleft(self, element: Any, /) -> None:
        self.insert(0, element)

    def insert(self, index: int, element: Any, /) -> None:
        self._as_list(list.insert, index, element)

    def extend(self, elements: Iterable[Any], /) -> None:
        if isinstance(elements, Iterator):  # A generator may read the queue.
            for element in elements:
                self.append(element)
        else:
            self._as_list(list.extend, list(elements))

    def pop(self, index: int = -1, /) -> Any:
        return self._as_list(list.pop, index)

    def reverse(self) -> None:
        self._as_list(list.reverse)

    def sort(self, *, key: Callable[[Any], Any] | None = None, reverse: bool = False) -> None:
        self._as_list(list.sort, key=key, reverse=reverse)

    def index(self, element: Any, /, *bounds: int) -> int:
        return list(self).index(element, *bounds)

    def __getitem__(self, index: int | slice) -> Any:
        if isinstance(index, slice):
            return local_view(self._type, self._plain[index])
        return to_view(self._type.element_type, self._plain[_checked_index(self._plain, index)])

    def __setitem__(self, index: int | slice, value: Any) -> None:
        self._as_list(list.__setitem__, index, list(value) if isinstance(index, slice) else value)

    def __delitem__(self, index: int | slice) -> None:
        slot = self._target()
        rest = list(slot.read())
        del rest[index if isinstance(index, slice) else _checked_index(rest, index)]
        slot.write(tuple(rest))

    def __copy__(self) -> Any:
        return list(self)

    def __add__(self, other: Iterable[Any]) -> list[Any]:
        return [*self, *other]

    def __radd__(self, other: Sequence[Any]) -> Sequence[Any]:
        return [*other, *self] if isinstance(other, list) else (*other, *self)

    def __iadd__(self, other: Iterable[Any]) -> Any:
        if self._slot is None:
            return self + other
        make_live(self).extend(other)
        return self

    def __lt__(self, other: Iterable[Any]) -> bool:
        return list(self) < list(other)

    def __le__(self, other: Iterable[Any]) -> bool:
        return list(self) <= list(other)

    def __gt__(self, other: Iterable[Any]) -> bool:
        return list(self) > list(other)

    def __ge__(self, other: Iterable[Any]) -> bool:
        return list(self) >= list(other)


Sequence.register(FifoView)  # so that sequence patterns match it
Mapping.register(MapView)  # and mapping patterns this


def _checked_index(elements: Sequence[Plain], index: int) -> int:
    if not -len(elements) <= index < len(elements):
        raise ModelFault(f"a queue of {plural(len(elements), 'element')} has no element {index}")
    return index


_VIEWS: dict[type, Any] = {
    types.RecordType: RecordView,
    ClassType: _instance,
    UnionType: _variant,
    types.MapType: MapView,
    types.SetType: SetView,
    WideSetType: SetView,
    types.BagType: BagView,
    types.FifoType: FifoView,
    SentSetType: BagView,
}
