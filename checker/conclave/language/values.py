"""Values at run time: plain immutable values, seen through views that look like ordinary Python.

A view of a variable writes through: ``self.seen[i].add(j)`` puts ``j`` into what ``seen[i]`` holds at that moment. It
goes on showing the value that it was made for, so a local name that is only read keeps what it was bound to, as in the
compiled model. A *live* view shows what is in its slot now: see ``live``.
"""

from __future__ import annotations

import copy
import operator
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, ClassVar

from conclave.base.errors import ModelFault
from conclave.language import types
from conclave.language.beyond import go_beyond, leave_range
from conclave.language.data_types import ClassType, LiteralType, UnionType, WideSetType
from conclave.language.ever_sent import SaidType
from conclave.language.types import Plain, Type

_LIVE = object()


def _stops_when_covered(method: str) -> bool:
    elements = iter([0, 0])
    getattr({0}, method)(elements)
    return bool(list(elements))


STOP_WHEN_COVERED = tuple(filter(_stops_when_covered, ("intersection", "intersection_update", "issubset")))
"""The methods of sets that stop consuming an iterator once it has yielded all their elements, in this Python."""


class Slot:
    """Where a value came from, so that changes go back there. This one is a variable of a state."""

    __slots__ = ("name", "variables")

    def __init__(self, variables: dict[str, Plain], name: str) -> None:
        self.variables = variables
        self.name = name

    def read(self) -> Plain:
        """What is there now."""
        return self.variables[self.name]

    def write(self, plain: Plain) -> None:
        """Put another value there."""
        self.variables[self.name] = plain


class PartSlot(Slot):
    """A part of a map or record that has a slot itself."""

    __slots__ = ("k", "whole")

    def __init__(self, whole: Slot, k: int) -> None:
        self.whole = whole
        self.k = k

    def read(self) -> Plain:
        return self.whole.read()[self.k]

    def write(self, plain: Plain) -> None:
        parts = self.whole.read()
        self.whole.write((*parts[: self.k], plain, *parts[self.k + 1 :]))


def lift(of: Type, plain: Plain, slot: Slot | None = None) -> Any:
    """The Python object that a model works with for a plain value; a ``slot`` makes it writable."""
    view = _VIEWS.get(type(of))
    if view is not None:
        return view(of, plain, slot)
    if plain is not None and isinstance(of, types.OptionalType):
        return lift(of.of, plain, slot)
    return plain


def own(of: Type, plain: Plain) -> Any:
    """A value that a rule has made: it may change, and is no part of the state."""
    return live(lift(of, plain, Slot({"": plain}, "")))


def live(value: Any) -> Any:
    """The same object, which shows what is in its slot at any time if it is a view with one."""
    if isinstance(value, View) and value._slot is not None:
        object.__setattr__(value, "_held", _LIVE)
    return value


def lower(of: Type, value: Any, is_compared: bool = False) -> Plain:
    """The plain value of type ``of`` that ``value`` stands for; raises ``ModelFault`` where there is none.

    An endless number beyond the spread is kept as it is: the step that makes one is beyond the horizon, unless it is
    only compared.
    """
    if isinstance(value, View) and value._type == of:
        return value._plain
    if isinstance(of, types.OptionalType):
        return None if value is None else lower(of.of, value, is_compared)
    if isinstance(value, View):
        value = value._loose()
    if isinstance(of, types.ScalarType):
        value = value if type(value) is int else _exact(of, value)
        if isinstance(of, types.CounterType) and isinstance(value, int) and value > of.spread:
            if not is_compared:
                go_beyond()
            return value
        if not of.contains(value):
            raise of.overflow(value) if type(value) is int else ModelFault(f"{show(value)} is outside {of}")
        return value
    if isinstance(of, UnionType):
        for k, variant in enumerate(of.variants):
            if value.__class__ is variant.cls:
                return of.of_variant(k, lower(variant, value, is_compared))
    elif isinstance(of, ClassType):
        if issubclass(of.cls, tuple) and isinstance(value, tuple | list) and len(value) == len(of.names):
            parts = tuple.__iter__(value) if isinstance(value, tuple) else value
            return _record(of, dict(zip(of.names, parts, strict=True)), is_compared)
        if value.__class__ is of.cls and of.cls is not tuple:
            return _record(of, {name: getattr(value, name) for name in of.names}, is_compared)
    elif isinstance(of, types.RecordType) and isinstance(value, RecordLiteral):
        return _record(of, vars(value)["fields"], is_compared)
    if isinstance(of, types.SetType) and (isinstance(value, set | frozenset) or value in ((), [])):
        return frozenset(lower(of.of, element, is_compared) for element in value)
    if isinstance(of, types.BagType) and isinstance(value, list | tuple):
        if len(value) > of.most:
            raise of.overflow(len(value))
        return of.canonical([lower(of.of, element, is_compared) for element in value])
    if isinstance(of, types.FifoType) and isinstance(value, list | tuple):
        if len(value) > of.capacity:
            raise of.overflow(len(value))
        return tuple(lower(of.of, element, is_compared) for element in value)
    if isinstance(of, types.MapType):
        if isinstance(value, Mapping) and set(value) == set(of.keys):
            value = [value[key] for key in of.keys]
        if isinstance(value, list | tuple) and len(value) == len(of.keys):
            return tuple(lower(of.of, element, is_compared) for element in value)
    raise ModelFault(f"{show(value)} is no value of {of}")


def _exact(of: Type, value: Any) -> Any:
    """The state holds plain numbers and strings, without the special methods of a subclass."""
    if isinstance(of, types.IntType) and isinstance(value, int) and not isinstance(value, bool):
        return int.__int__(value)
    return str.__str__(value) if isinstance(of, LiteralType) and isinstance(value, str) else value


def stored(of: Type, value: Any) -> Plain:
    """What a part of the state holds once it is ``value``.

    A number outside of its range stays for the rest of the step: where a condition disables that, nothing is wrong.
    """
    value = value if type(value) is int else _exact(of, value)
    if isinstance(of, types.IntType) and type(value) is int and not of.contains(value):
        leave_range(of.overflow(value))
        return value
    return lower(of, value)


def show(value: Any) -> str:
    """A value in the words of a message."""
    if isinstance(value, View):
        return str(value._type.show(value._plain))
    name = getattr(value, "name", None)
    return str(name) if isinstance(name, str) else repr(value)


def _record(of: types.RecordType, fields: Mapping[str, Any], is_compared: bool = False) -> Plain:
    for name in fields:
        if name not in of.names:
            raise ModelFault(f"a record has no field {name}; its fields are {', '.join(of.names)}")
    return tuple(lower(part, fields[name], is_compared) if name in fields else part.first for name, part in of.fields)


class View:
    """A compound value of a known type. Its own names begin with an underscore: others are those of fields."""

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
        held = self._held
        return self._target().read() if held is _LIVE else held

    def _loose(self) -> Any:
        """The value as something that ``lower`` fits into another type."""
        return self._plain

    def _target(self) -> Slot:
        """Where changes go; raises ``ModelFault`` for a value that is not part of the state."""
        if self._slot is None:
            raise ModelFault("this value is not part of the state: assign to an attribute of self")
        return self._slot

    def _part(self, k: int, of: Type) -> Any:
        """The part number ``k``, of type ``of``."""
        plain = (self._held if self._held is not _LIVE else self._plain)[k]
        if isinstance(of, types.ScalarType):
            return plain
        return lift(of, plain, None if self._slot is None else PartSlot(self._slot, k))

    def _put(self, k: int, of: Type, value: Any) -> None:
        """Change the part number ``k``."""
        plain = stored(of, value)
        PartSlot(self._target(), k).write(plain)

    def __copy__(self) -> Any:
        return own(self._type, self._plain)

    def __deepcopy__(self, known: dict[int, Any]) -> Any:
        return self.__copy__()

    def __eq__(self, other: object) -> bool:
        try:
            return bool(self._plain == lower(self._type, other, is_compared=True))
        except ModelFault:
            return False

    def __hash__(self) -> int:
        return hash(self._plain)

    def __repr__(self) -> str:
        return str(self._type.show(self._plain))


class CollectionView(View):
    """A map, set, bag or queue."""

    __slots__ = ()

    def __init__(self, of: Type, plain: Plain, slot: Slot | None) -> None:
        self._type, self._held, self._slot = of, plain, slot

    @property
    def plain(self) -> Plain:
        """The value that it shows."""
        return self._held if self._held is not _LIVE else self._plain

    @property
    def type(self) -> Any:
        """The type of that value."""
        return self._type

    def place(self) -> Slot:
        """Where changes go; raises ``ModelFault`` for a value that is not part of the state."""
        return self._target()

    def copy(self) -> Any:
        """A collection with the same elements that is no part of the state."""
        return self.__copy__()

    def __len__(self) -> int:
        return len(self._plain)


class RecordLiteral:
    """A record made outside of a model: its type is settled by the place where it is put."""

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
    """A record: fields are attributes."""

    __slots__ = ()

    def _loose(self) -> Any:
        return RecordLiteral({name: lift(part, self._plain[k]) for k, (name, part) in enumerate(self._type.fields)})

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
        """An attribute that is no field."""
        if name in ("plain", "type"):
            return getattr(self, f"_{name}")
        return self.__copy__ if name == "copy" else self._place(name)

    def __setattr__(self, name: str, value: Any) -> None:
        k = self._place(name)
        self._put(k, self._type.types[k], value)


class InstanceView(RecordView):
    """A record that passes for an instance of a dataclass whose fields may change."""

    __slots__ = ()

    @property  # type: ignore[misc]
    def __class__(self) -> Any:
        return self._type.cls

    def _loose(self) -> Any:
        return _made(self._type, self._plain)

    def _other(self, name: str) -> Any:
        found = next((vars(base)[name] for base in self._type.cls.__mro__ if name in vars(base)), _LIVE)
        if found is _LIVE:
            return super()._other(name)
        return found.__get__(self, self._type.cls) if hasattr(found, "__get__") else found


def _made(of: ClassType, plain: Plain) -> Any:
    """An instance of the class of a record."""
    parts = (lift(part, one) for part, one in zip(of.types, plain, strict=True))
    if issubclass(of.cls, tuple):
        return tuple.__new__(of.cls, parts)  # its own __new__ ran when the value was made
    return of.cls(**dict(zip(of.names, parts, strict=True)))


def _instance(of: ClassType, plain: Plain, slot: Slot | None) -> Any:
    return _made(of, plain) if of.is_frozen else InstanceView(of, plain, slot)


def _variant(of: UnionType, plain: Plain, slot: Slot | None) -> Any:
    return _made(*of.variant(plain))


class TypeView:
    """A compound type as a model sees it: a loop visits all its values."""

    def __init__(self, of: Type) -> None:
        self.of = of

    def __iter__(self) -> Iterator[Any]:
        return (lift(self.of, plain) for plain in self.of.values())

    def __reversed__(self) -> Iterator[Any]:
        return iter(list(self)[::-1])

    def __len__(self) -> int:
        return self.of.size

    def __repr__(self) -> str:
        return str(self.of)


class RecordMaker(TypeView):
    """A record type as a model sees it: called, it makes a value; omitted fields take their first value."""

    of: types.RecordType

    def __call__(self, /, **fields: Any) -> Any:
        return own(self.of, _record(self.of, fields))


class MapView(CollectionView):
    """A map: a dict that has the elements of its domain as keys."""

    __slots__ = ()

    def _place(self, key: Any) -> int:
        domain = self._type.domain
        key = _exact(domain, key)
        if not domain.contains(key):
            raise ModelFault(f"{show(key)} is outside {domain}, the domain of the map")
        return int(domain.index(key))

    def __getitem__(self, key: Any) -> Any:
        of = self._type
        k = of.places.get(key) if type(key) is int else None
        if k is not None and self._held is not _LIVE and isinstance(of.of, types.ScalarType):  # as most are
            return self._held[k]
        return self._part(self._place(key) if k is None else k, of.of)

    def __setitem__(self, key: Any, value: Any) -> None:
        self._put(self._place(key), self._type.of, value)

    def __iter__(self) -> Iterator[Any]:
        yield from self._type.keys

    def __reversed__(self) -> Iterator[Any]:
        yield from self._type.keys[::-1]

    def __contains__(self, key: object) -> bool:
        return key in self._type.keys

    def keys(self) -> Iterable[Any]:
        """The elements of the domain."""
        return dict.fromkeys(self._type.keys).keys()

    def values(self) -> Iterable[Any]:
        """What it holds for each key."""
        return _Entries(self, self.__getitem__)

    def items(self) -> Iterable[tuple[Any, Any]]:
        """Each key, with what it holds for it."""
        return _Entries(self, lambda key: (key, self[key]))

    def get(self, key: Any, default: Any = None, /) -> Any:
        """What it holds for a key; ``default`` for what is no key."""
        return self[key] if key in self._type.keys else default

    def update(self, other: Any, /) -> None:
        """Assign to some keys."""
        for key, value in other if isinstance(other, Iterator) else dict(other).items():
            self[key] = value

    def __copy__(self) -> Any:
        return dict(self.items())

    def __deepcopy__(self, known: dict[int, Any]) -> Any:
        return {key: copy.deepcopy(value) for key, value in self.items()}


class _Entries:
    """The values or the items of a map, each read when a loop gets to it."""

    def __init__(self, of: MapView, entry: Callable[[Any], Any]) -> None:
        self._of, self._entry = of, entry

    def __iter__(self) -> Iterator[Any]:
        return map(self._entry, self._of)

    def __reversed__(self) -> Iterator[Any]:
        return iter(list(self)[::-1])

    def __len__(self) -> int:
        return len(self._of)


class SetView(CollectionView):
    """A set of scalars or records. A loop visits it in the order of their type."""

    __slots__ = ()

    def __contains__(self, element: object) -> bool:
        return self._element(element) in self._plain

    def _element(self, element: Any) -> Plain:
        """What stands for ``element`` if it is in; of what cannot be in, something that never is."""
        if self._type.of.is_scalar and not isinstance(element, View | RecordLiteral):
            return element if self._type.of.contains(element) else _LIVE
        try:
            return lower(self._type.of, element)
        except ModelFault:
            return _LIVE

    def _elements(self, other: Any) -> frozenset[Plain]:
        """The same for all elements of another set."""
        if isinstance(other, SetView) and other._type == self._type:
            return frozenset(other._plain)
        if not isinstance(other, SetView | set | frozenset):
            raise ModelFault(f"{show(other)} is no value of {self._type}")
        return frozenset(map(self._element, other))

    def _loose(self) -> Any:
        return frozenset(self)

    def __iter__(self) -> Iterator[Any]:
        return (lift(self._type.of, plain) for plain in sorted(self._plain, key=self._type.of.index))

    def __or__(self, other: Any) -> Any:
        return own(self._type, self._plain | lower(self._type, other))

    def __and__(self, other: Any) -> Any:
        return own(self._type, self._plain & self._elements(other))

    def __sub__(self, other: Any) -> Any:
        return own(self._type, self._plain - self._elements(other))

    def __xor__(self, other: Any) -> Any:
        return own(self._type, self._plain ^ lower(self._type, other))

    __ror__, __rand__, __rxor__ = __or__, __and__, __xor__

    def __rsub__(self, other: Any) -> Any:
        return own(self._type, lower(self._type, other) - self._plain)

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
        found: SetView = self.copy()
        for other in others:
            found = combine(found, found._taken("intersection", other) if combine is operator.and_ else set(other))
        return found

    def _taken(self, method: str, other: Iterable[Any]) -> set[Any]:
        """The elements that a method of Python's sets takes from ``other``."""
        if method not in STOP_WHEN_COVERED or not isinstance(other, Iterator) or not self:
            return set(other)
        taken = set()
        for element in other:
            taken.add(element)
            if self <= taken:
                break
        return taken

    def _update(self, combine: Callable[[Any, Any], Any], others: Iterable[Iterable[Any]]) -> None:
        place = self._target()
        for other in others:
            is_lazy = isinstance(other, Iterator) and combine in (operator.or_, operator.sub)
            for part in ([element] for element in other) if is_lazy else [other]:
                place.write(SetView(self._type, place.read(), None)._combined(combine, [part])._plain)

    def union(self, *others: Iterable[Any]) -> SetView:
        """What is in this or in any of the others."""
        return self._combined(operator.or_, others)

    def intersection(self, *others: Iterable[Any]) -> SetView:
        """What is in this and in all of the others."""
        return self._combined(operator.and_, others)

    def difference(self, *others: Iterable[Any]) -> SetView:
        """What is in this and in none of the others."""
        return self._combined(operator.sub, others)

    def symmetric_difference(self, other: Iterable[Any], /) -> SetView:
        """What is in one of the two only."""
        return self._combined(operator.xor, [other])

    def update(self, *others: Iterable[Any]) -> None:
        """Become the union."""
        self._update(operator.or_, others)

    def intersection_update(self, *others: Iterable[Any]) -> None:
        """Become the intersection."""
        self._update(operator.and_, others)

    def difference_update(self, *others: Iterable[Any]) -> None:
        """Become the difference."""
        self._update(operator.sub, others)

    def symmetric_difference_update(self, other: Iterable[Any], /) -> None:
        """Become the symmetric difference."""
        self._update(operator.xor, [other])

    def issubset(self, other: Iterable[Any], /) -> bool:
        """Whether all its elements are in the other."""
        return self <= self._taken("issubset", other)

    def issuperset(self, other: Iterable[Any], /) -> bool:
        """Whether it has all elements of the other."""
        return all(self >= {element} for element in other)

    def isdisjoint(self, other: Iterable[Any], /) -> bool:
        """Whether it has no element of the other."""
        return not any(self & {element} for element in other)

    def add(self, element: Any) -> None:
        """Put ``element`` in; one that cannot be in is a fault of the model."""
        plain = lower(self._type.of, element)
        place = self._target()
        place.write(place.read() | {plain})

    def discard(self, element: Any) -> None:
        """Take ``element`` out if it is in."""
        place = self._target()
        place.write(place.read() - {self._element(element)})

    def remove(self, element: Any) -> None:
        """Take ``element`` out; it must be in."""
        if self._element(element) not in self._target().read():
            raise ModelFault(f"{show(element)} is not in the set")
        self.discard(element)

    def pop(self) -> Any:
        """Take the first element out; an empty set is a fault of the model."""
        place = self._target()
        if not place.read():
            raise ModelFault("pop from an empty set")
        first = min(place.read(), key=self._type.of.index)
        place.write(place.read() - {first})
        return lift(self._type.of, first)

    def clear(self) -> None:
        """Take everything out."""
        self._target().write(frozenset())


class _Elements(CollectionView):
    """What bags and queues share."""

    __slots__ = ()
    _word: ClassVar[str]

    def __iter__(self) -> Iterator[Any]:
        return (lift(self._type.of, element) for element in self._plain)

    def _loose(self) -> Any:
        return list(self)

    def __reversed__(self) -> Iterator[Any]:
        return iter(list(self)[::-1])

    def __contains__(self, element: object) -> bool:
        return self.count(element) > 0

    def count(self, element: Any) -> int:
        """How often ``element`` is in."""
        element = int(element) if isinstance(element, float) and element.is_integer() else element
        try:
            return int(self._plain.count(lower(self._type.of, element, is_compared=True)))
        except ModelFault:
            return 0

    def remove(self, element: Any) -> None:
        """Take one ``element`` out, of a queue the first; it must be in."""
        plain = lower(self._type.of, element)
        place = self._target()
        held = place.read()
        if plain not in held:
            raise ModelFault(f"{self._type.of.show(plain)} is not in the {self._word}")
        k = held.index(plain)
        place.write(held[:k] + held[k + 1 :])

    def clear(self) -> None:
        """Take everything out."""
        self._target().write(())


class BagView(_Elements):
    """A bag: repetitions count, order does not."""

    __slots__ = ()
    _word = "bag"

    def add(self, element: Any) -> None:
        """Put one ``element`` in; a full bag is a fault of the model."""
        plain = lower(self._type.of, element)
        place = self._target()
        held = place.read()
        if len(held) >= self._type.most:
            raise self._type.overflow(len(held) + 1)
        place.write(self._type.canonical((*held, plain)))


class FifoView(_Elements):
    """A queue from head to tail, with the operations of a list."""

    __slots__ = ()
    _word = "queue"

    def append(self, element: Any) -> None:
        """Put ``element`` at the tail; a full queue is a fault of the model."""
        plain = lower(self._type.of, element)
        place = self._target()
        held = place.read()
        if len(held) >= self._type.capacity:
            raise self._type.overflow(len(held) + 1)
        place.write((*held, plain))

    def popleft(self) -> Any:
        """Take the head off; an empty queue is a fault of the model."""
        place = self._target()
        held = place.read()
        if not held:
            raise ModelFault("an empty queue has no head")
        place.write(held[1:])
        return lift(self._type.of, held[0])

    def _as_list(self, operation: Callable[..., Any], *arguments: Any, **named: Any) -> Any:
        """Do with the queue what an operation does with a list."""
        place = self._target()
        elements = [lift(self._type.of, element) for element in place.read()]
        result = operation(elements, *arguments, **named)
        place.write(lower(self._type, elements))
        return result

    def appendleft(self, element: Any, /) -> None:
        """Put ``element`` at the head."""
        self.insert(0, element)

    def insert(self, index: int, element: Any, /) -> None:
        """Put ``element`` before the one at an index."""
        self._as_list(list.insert, index, element)

    def extend(self, elements: Iterable[Any], /) -> None:
        """Put elements at the tail."""
        if isinstance(elements, Iterator):  # a generator may read the queue
            for element in elements:
                self.append(element)
        else:
            self._as_list(list.extend, list(elements))

    def pop(self, index: int = -1, /) -> Any:
        """Take the element at an index out."""
        return self._as_list(list.pop, index)

    def reverse(self) -> None:
        """Turn the order around."""
        self._as_list(list.reverse)

    def sort(self, *, key: Callable[[Any], Any] | None = None, reverse: bool = False) -> None:
        """Bring the elements in order."""
        self._as_list(list.sort, key=key, reverse=reverse)

    def index(self, element: Any, /) -> int:
        """Where ``element`` is first; it must be in."""
        return list(self).index(element)

    def __getitem__(self, index: int | slice) -> Any:
        if isinstance(index, slice):
            return own(self._type, self._plain[index])
        return lift(self._type.of, self._plain[_place(self._plain, index)])

    def __setitem__(self, index: int | slice, value: Any) -> None:
        self._as_list(list.__setitem__, index, list(value) if isinstance(index, slice) else value)

    def __delitem__(self, index: int | slice) -> None:
        place = self._target()
        rest = list(place.read())
        del rest[index if isinstance(index, slice) else _place(rest, index)]
        place.write(tuple(rest))

    def __copy__(self) -> Any:
        return list(self)

    def __add__(self, other: Iterable[Any]) -> list[Any]:
        return [*self, *other]

    def __radd__(self, other: Sequence[Any]) -> Sequence[Any]:
        return [*other, *self] if isinstance(other, list) else (*other, *self)

    def __iadd__(self, other: Iterable[Any]) -> Any:
        if self._slot is None:
            return self + other
        live(self).extend(other)
        return self

    def __lt__(self, other: Iterable[Any]) -> bool:
        return list(self) < list(other)

    def __le__(self, other: Iterable[Any]) -> bool:
        return list(self) <= list(other)

    def __gt__(self, other: Iterable[Any]) -> bool:
        return list(self) > list(other)

    def __ge__(self, other: Iterable[Any]) -> bool:
        return list(self) >= list(other)


Sequence.register(FifoView)  # so that the patterns of lists match it


def _place(elements: Sequence[Plain], index: int) -> int:
    if not -len(elements) <= index < len(elements):
        raise ModelFault(f"a queue of {len(elements)} elements has no element {index}")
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
    SaidType: BagView,
}
