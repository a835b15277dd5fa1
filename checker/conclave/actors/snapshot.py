"""A hashable picture of a graph of objects. It is only compared, never turned back into objects.

Two pictures are equal if code cannot tell the graphs apart, except by ``id`` or by the order of sets and attributes.
The order of a dict counts, and so does which mutable objects are shared. A class is not asked what its state is:
``__eq__`` and ``__getstate__`` may leave something out.
"""

from __future__ import annotations

import gc
import logging
import re
import struct
import threading
import types
import weakref
from collections import OrderedDict, defaultdict, deque
from collections.abc import Callable, Hashable, Mapping
from contextvars import ContextVar
from enum import Enum
from functools import cache
from operator import attrgetter
from typing import Any

from conclave.actors.frames import Unseen, blocked_frames, suspended_frame

_PLAIN = {int, str, bytes, type(None)}
_BY_IDENTITY = (Enum, type, types.ModuleType, types.CodeType, logging.Logger, logging.Handler)
_IN_C = (types.MethodDescriptorType, types.WrapperDescriptorType)
_BY_IDENTITY_IN_C = (*_IN_C, types.GetSetDescriptorType, types.MemberDescriptorType, types.ClassMethodDescriptorType)
_VALUES = (tuple, frozenset, int, float, complex, str, bytes, range, slice, re.Pattern, weakref.ref)
_METHODS = (types.MethodType, types.BuiltinFunctionType, types.MethodWrapperType, types.FunctionType)
_HEAP_TYPE = 1 << 9

_CONTENTS: dict[type, Callable[[Any], Any]] = {
    object: lambda value: None,
    int: int.__repr__,
    float: float.__repr__,
    str: str.__repr__,
    bytes: bytes.__repr__,
    tuple: lambda value: tuple(tuple.__iter__(value)),
    list: lambda value: tuple(list.__iter__(value)),
    dict: lambda value: tuple(dict.items(value)),
    OrderedDict: lambda value: tuple(OrderedDict.items(value)),
    defaultdict: lambda value: (value.default_factory, *dict.items(value)),
    deque: lambda value: (value.maxlen, *deque.__iter__(value)),
    types.SimpleNamespace: lambda value: None,
    types.FunctionType: attrgetter("__code__", "__defaults__", "__kwdefaults__", "__closure__"),
    types.CellType: lambda value: tuple(gc.get_referents(value)),
    types.MethodType: attrgetter("__func__", "__self__"),
    types.BuiltinFunctionType: attrgetter("__name__", "__self__"),
    types.MethodWrapperType: attrgetter("__name__", "__self__"),
    types.GeneratorType: lambda value: suspended_frame(value, value.gi_frame),
    types.CoroutineType: lambda value: suspended_frame(value, value.cr_frame),
    types.AsyncGeneratorType: lambda value: suspended_frame(value, value.ag_frame),
    staticmethod: attrgetter("__func__"),
    classmethod: attrgetter("__func__"),
    property: attrgetter("fget", "fset"),
    weakref.ref: lambda value: value(),
    re.Pattern: attrgetter("pattern", "flags"),
    ContextVar: lambda value: value.get(None),
    type(cache(int)): lambda value: (value.__wrapped__, _remembers_objects(value)),
    struct.Struct: attrgetter("format"),
    type(threading.Lock()): lambda value: value.locked(),
    type(threading.RLock()): lambda value: re.findall(r"count=\d+", repr(value))[0],
}
"""What objects hold besides attributes, by the class written in C that they are derived from."""

_WRAPPERS = {
    *("dict_keys", "dict_values", "dict_items", "odict_keys", "odict_values", "odict_items", "mappingproxy"),
    *("coroutine_wrapper", "async_generator_asend"),
}
"""Python's own classes whose objects are nothing but what they refer to."""


class Snapshot:
    """Takes one picture. known: by ``id``, objects not to look into, and what stands for them.

    opaque: gives what stands for an object whose state cannot be read; without it, ``Unseen`` is raised.
    is_ordered: whether the order of sets counts.
    """

    def __init__(
        self, known: Mapping[int, Hashable], opaque: Callable[[Any], Hashable] | None = None, is_ordered: bool = False
    ) -> None:
        self._known, self._opaque, self._is_ordered = known, opaque, is_ordered
        self.seen: dict[int, tuple[int, Any]] = {}
        """The mutable objects so far, each with its number. They are held, so that no other gets their ``id``."""
        self.size = 0

    def skip(self, *objects: Any) -> Snapshot:
        """Do not look into these."""
        for one in objects:
            self.seen[id(one)] = len(self.seen), one
        return self

    def of(self, value: Any) -> Hashable:
        """The picture of a value."""
        kind: Any = type(value)
        self.size += 1
        if kind in _PLAIN:
            plain: Hashable = value
            return plain
        if kind is tuple:
            return (kind, *map(self.of, value))
        if kind is bool or kind is float:
            return kind, repr(value)
        if id(value) in self.seen:
            return "again", self.seen[id(value)][0]
        if issubclass(kind, _BY_IDENTITY) or kind in _BY_IDENTITY_IN_C:
            return kind, value
        base, is_value, _ = layout(kind)
        if not is_value or (kind is types.FunctionType and vars(value)):
            if id(value) in self._known and not is_value:
                return "shared", self._known[id(value)]
            self.seen[id(value)] = len(self.seen), value
        try:
            return kind, self.attributes(value), self._contents(base, value)  # asking for __dict__ may create it
        except Unseen:
            if self._opaque is None:
                raise
            return kind, self._opaque(value)

    def attributes(self, value: Any) -> Hashable:
        """The picture of what is in the ``__dict__`` and the slots of an object."""
        return tuple((name, self.of(one)) for name, one in sorted(attributes_of(value).items()))

    def _contents(self, base: Any, value: Any) -> Hashable:
        if base is set or base is frozenset:
            return self._elements(list(base.__iter__(value)))
        if base in _CONTENTS:
            return self.of(_CONTENTS[base](value))
        if issubclass(base, BaseException):
            return self.of((value.args, value.__cause__))
        if base.__module__ == "builtins" and base.__name__ in _WRAPPERS:
            return self.of(tuple(gc.get_referents(value)))
        if base.__module__.partition(".")[0] == "greenlet":
            return self.of(blocked_frames(value))
        try:
            reduced: Any = base.__reduce_ex__(value, 4)
        except Exception:
            raise Unseen(f"a {type(value).__name__}, whose state cannot be read") from None
        if isinstance(reduced, str):
            return reduced
        _, arguments, state, items, pairs = (*reduced, None, None, None)[:5]
        return self.of((arguments, state, tuple(items or ()), tuple(pairs or ())))

    def _elements(self, elements: list[Any]) -> Hashable:
        if self._is_ordered:
            return tuple(map(self.of, elements))
        if all(type(one) in _PLAIN for one in elements):
            self.size += len(elements)
            return frozenset(elements)
        return tuple(map(self.of, sorted(elements, key=self._rank)))

    def _rank(self, element: Any) -> str:
        """What puts the elements of equal sets into the same order."""
        aside = Snapshot(self._known, self._opaque)
        aside.seen = dict(self.seen)
        return repr(aside.of(element))


@cache
def layout(kind: type) -> tuple[type, bool, tuple[Any, ...]]:
    """The class written in C that a class is derived from, whether its objects are immutable, and its slots."""
    base = next(one for one in kind.__mro__ if not one.__flags__ & _HEAP_TYPE or _is_in_c(one))
    slots = tuple(
        one
        for owner in kind.__mro__
        if "__slots__" in vars(owner)
        for one in vars(owner).values()
        if isinstance(one, types.MemberDescriptorType)
    )
    options = getattr(kind, "__dataclass_params__", None)
    is_frozen = options is not None and options.frozen and options.eq
    is_library_value = base.__module__ in ("datetime", "decimal")
    return base, issubclass(base, (*_VALUES, *_METHODS)) or is_frozen or is_library_value, slots


def _remembers_objects(cached: Any) -> bool:
    """Whether a ``functools.cache`` has a mutable object in a key: then it holds a part of that object's state."""
    keys = (key for one in gc.get_referents(cached) if type(one) is dict and one is not vars(cached) for key in one)
    kinds: set[Any] = {type(part) for key in keys if isinstance(key, tuple | list) for part in key}
    return any(not issubclass(kind, _BY_IDENTITY) and kind.__dictoffset__ and not layout(kind)[1] for kind in kinds)


def _is_in_c(kind: type) -> bool:
    return any(
        (isinstance(one, _IN_C) and one.__objclass__ is kind)
        or (isinstance(one, types.BuiltinFunctionType) and one.__self__ is kind)
        for one in vars(kind).values()
    )


def attributes_of(value: Any) -> dict[str, Any]:
    """What is in the ``__dict__`` and the slots of an object."""
    kind: Any = type(value)
    found = dict(object.__getattribute__(value, "__dict__")) if kind.__dictoffset__ else {}
    for slot in layout(kind)[2]:
        try:
            found[slot.__name__] = slot.__get__(value)
        except AttributeError:  # it is not set
            continue
    return found
