"""Gives each process its own state of the libraries, which are imported only once.

The journal knows every mutable collection that the imports have left behind: globals, class attributes, closures and
the objects in them. It finds what a process has changed, takes that back when another one runs, and puts it in again.
"""

import _random
import gc
from array import array
from collections import OrderedDict, defaultdict, deque
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from itertools import chain, compress, repeat
from operator import is_, is_not
from types import CellType, FunctionType, GeneratorType, GetSetDescriptorType, ModuleType
from typing import Any, NamedTuple

import numpy as np

from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.frames import UnreadableState
from conclave.systems.actors.snapshot import layout
from conclave.systems.programs.identity.fingerprint import PLAIN, is_guest, is_host_class, is_resource, reader_of
from conclave.systems.programs.identity.watch import Fields, Watch, dict_of, is_same, stored_items

_SEQUENCES = (list, deque, bytearray, array)
_UNWRITABLE = (Iterator, _random.Random, np.ndarray)
"""The journal cannot put the state of these objects back, nor that of a hash."""
_CLASS = vars(object)["__class__"]
_CODE, _DEFAULTS, _KEYWORD_DEFAULTS, _ATTRIBUTES = (
    vars(FunctionType)[name] for name in ("__code__", "__defaults__", "__kwdefaults__", "__dict__")
)


class Change(NamedTuple):
    """The keys that a collection has lost, and the entries that it has then got. A sequence is one entry."""

    collection: Any
    removed: list[Any]
    entries: list[tuple[Any, Any]]


def _container_of(cls: type) -> Any:
    return next((kind for kind in (OrderedDict, dict, set, *_SEQUENCES) if issubclass(cls, kind)), None)


def _fields_of(cls: type) -> list[Any]:
    """Return the descriptors of what a program can assign in an instance, other than the entries of its dict."""
    fields = [*layout.__wrapped__(cls)[2]]
    if issubclass(cls, defaultdict):
        fields.append(vars(defaultdict)["default_factory"])
    if issubclass(cls, BaseException):
        fields.append(vars(BaseException)["args"])
    if issubclass(cls, type) or (is_host_class(cls) and cls is not ModuleType):
        return fields
    dicts = [one for base in cls.__mro__ if type(one := vars(base).get("__dict__")) is GetSetDescriptorType]
    return [_CLASS, *dicts[:1], *fields]


def _is_at_rest(value: Any) -> bool:
    """Return whether a value is a generator that has ended, or that only keeps a file of a package at hand."""
    return type(value) is GeneratorType and (value.gi_frame is None or is_resource(value.gi_frame))


class Journal:
    def __init__(self) -> None:
        self.shared: dict[int, Any] = {}
        """The objects that imports have left behind, by ``id``."""
        self.readers: dict[type, Any] = {}
        """How to take apart the instances of shared classes."""
        self._layout: Any = cache(layout.__wrapped__)
        self._reader_of: Any = cache(reader_of)
        self._container_of: Any = cache(_container_of)
        self._fields_of: Any = cache(_fields_of)
        self._first: dict[int, dict[Any, Any]] = {}
        self._watch = Watch()

    def leave_alone(self, objects: Iterable[Any]) -> None:
        """Name objects of the checker's own Python, which it may change at any time."""
        self.shared |= {id(value): value for value in objects if type(value) not in PLAIN}

    def accept(self, roots: list[Any], is_strict: bool = False) -> bool:
        """Take the present contents as the first. If ``is_strict``, decline if some object could not be put back."""
        old = self._watch.written()
        found = self._new_objects([*roots, *(item for one in old for item in self._read(one).items())])

        kinds = {self._layout(cls)[0] for cls in {type(value) for value in found.values() if not _is_at_rest(value)}}
        if is_strict and any(issubclass(kind, _UNWRITABLE) or hasattr(kind, "hexdigest") for kind in kinds):
            return False

        self.shared |= found
        new = [value for value in found.values() if self._is_collection(value)]
        # The state of a function leaves its attributes out while it has none.
        new += [
            vars(one) for one in new if type(one) is FunctionType and not vars(one) and id(vars(one)) not in self.shared
        ]
        new += [Fields(value) for value in found.values() if self._fields_of(type(value))]
        self._first |= {id(collection): self._read(collection) for collection in (*old, *new)}
        self._watch.add([*old, *new])
        return True

    def _new_objects(self, queue: list[Any]) -> dict[int, Any]:
        found = {}
        for value in queue:  # the list grows during the loop
            if type(value) not in PLAIN and (key := id(value)) not in found and key not in self.shared:
                found[key] = value
                try:
                    queue += self._reader_of(type(value))(value)[1]
                except UnreadableState:
                    continue
        return found

    def _is_collection(self, value: Any) -> bool:
        if type(value) is FunctionType:
            return is_guest(value.__globals__)
        if issubclass(type(value), type):
            return not is_host_class(value)
        if type(value) is dict and "__firstlineno__" in value:  # belongs to a class, which may be garbage
            return False
        return issubclass(type(value), (dict, set, CellType, *_SEQUENCES))

    def changes(self) -> list[Change]:
        return [change for change in map(self._change, self._watch.written()) if change.removed or change.entries]

    def _change(self, collection: Any) -> Change:
        first = self._first[id(collection)]
        present = self._read(collection)
        if has_type(collection, _SEQUENCES):
            return Change(collection, [], [] if is_same(first[0], present[0]) else [(0, present[0])])
        if len(present) >= len(first) and all(map(is_, first, present)):  # this usual case needs no loop in Python
            is_new = chain(map(is_not, first.values(), present.values()), repeat(True))
            return Change(collection, [], [*compress(present.items(), is_new)])

        kept = [key for key in first if key in present]
        is_reordered = has_type(collection, dict) and kept != list(present)[: len(kept)]
        types = {key: type(key) for key in present}
        if is_reordered or any(types[key] is not type(key) for key in kept):  # as if True has replaced 1
            return Change(collection, list(first), list(present.items()))
        entries = [(key, value) for key, value in present.items() if key not in first or first[key] is not value]
        return Change(collection, [key for key in first if key not in present], entries)

    def differing(self, change: Change) -> dict[Any, Any]:
        """Return the entries of a change that have not merely moved. A key that is gone has the value None."""
        first = self._first[id(change.collection)]
        entries = dict(change.entries)
        gone = dict.fromkeys(key for key in change.removed if key not in entries)
        return gone | {key: value for key, value in change.entries if key not in first or first[key] is not value}

    def undo(self, changes: list[Change]) -> None:
        for change in changes:
            self._write(change.collection, self._first[id(change.collection)])

    def redo(self, changes: list[Change]) -> None:
        for collection, removed, entries in changes:
            kept = self._first[id(collection)]
            if removed:
                kept = {key: value for key, value in kept.items() if key not in removed}
            self._write(collection, kept | dict(entries))

    def _read(self, collection: Any) -> dict[Any, Any]:
        if type(collection) is dict:
            return collection.copy()
        if type(collection) is FunctionType:
            return {
                _CODE: collection.__code__,
                _DEFAULTS: collection.__defaults__,
                _KEYWORD_DEFAULTS: collection.__kwdefaults__,
                _ATTRIBUTES: collection.__dict__,
            }
        if has_type(collection, type):
            members: dict[str, Any] = dict_of(collection).copy()
            members.pop("__slotnames__", None)  # Python caches it when an instance is copied
            return members
        if has_type(collection, dict):
            return dict(self._container_of(type(collection)).items(collection))
        if has_type(collection, set):
            return dict.fromkeys(set.__iter__(collection))
        if has_type(collection, _SEQUENCES):
            return {0: tuple(stored_items(self._container_of(type(collection)), collection))}
        if type(collection) is CellType:
            return dict(enumerate(gc.get_referents(collection)))

        slots = {}
        for slot in self._fields_of(type(collection.owner)):
            with suppress(AttributeError):
                slots[slot] = slot.__get__(collection.owner)
        return slots

    def _write(self, collection: Any, contents: dict[Any, Any]) -> None:
        kind = self._container_of(type(collection))
        if kind is not None:
            _refill(kind, collection, contents)
            return

        owner = collection.owner if type(collection) is Fields else collection
        if contents.get(_CLASS, type(owner)) is not type(owner):  # first, since the other fields belong to the class
            _CLASS.__set__(owner, contents[_CLASS])
        present = self._read(collection)
        for key in present | contents:
            if key not in contents:
                _set(owner, key, ())
            elif key not in present or present[key] is not contents[key]:
                _set(owner, key, (contents[key],))


def _refill(kind: Any, collection: Any, contents: dict[Any, Any]) -> None:
    """Call only the methods of the base class ``kind``, since a subclass may override them."""
    if kind in (bytearray, array):  # these cannot be cleared while they have a view
        data = bytes(contents[0])
        kind.__setitem__(collection, slice(None), array(collection.typecode, data) if kind is array else data)
        return

    kind.clear(collection)
    if kind in _SEQUENCES:
        kind.extend(collection, contents[0])
    elif kind is OrderedDict:  # its update() calls the subclass
        for key, value in contents.items():
            kind.__setitem__(collection, key, value)
    else:
        kind.update(collection, contents)


def _set(owner: Any, key: Any, value: tuple[Any, ...]) -> None:
    """Set an attribute of a class, a slot or the content of a cell; delete it if there is no value."""
    if has_type(owner, type):
        if value:
            type.__setattr__(owner, key, *value)
        else:
            type.__delattr__(owner, key)
        return

    slot = vars(CellType)["cell_contents"] if type(owner) is CellType else key
    if value:
        slot.__set__(owner, *value)
    else:
        slot.__delete__(owner)
