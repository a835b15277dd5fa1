"""Gives each process its own state of the libraries, which are imported only once.

The journal knows every mutable collection that the imports have left behind: globals, class attributes, closures and
the objects in them. It finds what a process has changed, takes that back when another one runs, and puts it in again.
"""

import _random
import ctypes
import gc
import sys
from collections import OrderedDict, deque
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from itertools import chain, compress
from operator import is_
from types import CellType, GeneratorType
from typing import Any, NamedTuple

from conclave.actors.formatting import has_type
from conclave.actors.frames import UnreadableState
from conclave.actors.snapshot import layout
from conclave.programs.identity.fingerprint import PLAIN, is_host_class, is_resource, reader_of

_SEQUENCES = (list, deque, bytearray)
_CHUNK = 250

_HAS_VERSIONS = sys.version_info < (3, 13)
"""Whether each change of a dict gives it a new version (PEP 509). Later Pythons can change attributes without that."""
_POINTER = ctypes.sizeof(ctypes.c_void_p)
_VERSION_OFFSET = object.__basicsize__ + ctypes.sizeof(ctypes.c_ssize_t)


class Change(NamedTuple):
    """The keys that a collection has lost, and the entries that it has then got. A sequence is one entry."""

    collection: Any
    removed: list[Any]
    entries: list[tuple[Any, Any]]


class _Chunk:
    """Some collections, which are compared with their first contents all at once."""

    def __init__(self, collections: list[Any]) -> None:
        self.collections = collections
        self._others = list[Any]()
        dicts = list[Any]()
        views = list[Any]()

        for collection in collections:
            if has_type(collection, type):
                dicts += gc.get_referents(vars(collection))  # the dict behind the proxy
            elif has_type(collection, OrderedDict):  # its order is not that of the dict beneath
                views += OrderedDict.keys(collection), OrderedDict.values(collection)
            elif has_type(collection, dict):
                dicts.append(collection)
            elif has_type(collection, (set, *_SEQUENCES)):
                views.append(collection)
            else:
                self._others.append(collection)

        keys = (dict.keys(one) for one in dicts if "__builtins__" not in one)
        self._dicts = _Items([*keys, *map(dict.values, dicts)])
        self._rest = _Items(views)
        self._referents = _Identities(gc.get_referents(*self._others))

        self._counters = [ctypes.c_uint64.from_address(id(one) + _VERSION_OFFSET) for one in dicts if _HAS_VERSIONS]
        self._versions = b"".join(self._counters)
        """The versions of the dicts when they last had their first contents."""

    def is_unchanged(self) -> bool:
        versions = b"".join(self._counters)
        if versions != self._versions or not _HAS_VERSIONS:
            if not self._dicts.is_unchanged():
                return False
            self._versions = versions
        return self._rest.is_unchanged() and self._referents.are(gc.get_referents(*self._others))


class _Items:
    """The first items of some live views."""

    def __init__(self, views: list[Any]) -> None:
        self._views = views
        self._lengths = list(map(len, views))
        self._filled = list(compress(views, self._lengths))
        self._items = _Identities(chain.from_iterable(self._filled))

    def is_unchanged(self) -> bool:
        return list(map(len, self._views)) == self._lengths and self._items.are(chain.from_iterable(self._filled))


class _Identities:
    """Some objects. Comparing the pointers in two tuples as bytes is several times faster than ``is`` on each pair."""

    def __init__(self, objects: Iterable[Any]) -> None:
        self._objects = tuple(objects)  # their addresses must not be reused
        self._pointers = _pointers(self._objects)

    def are(self, objects: Iterable[Any]) -> bool:
        return _pointers(tuple(objects)) == self._pointers


def _pointers(objects: tuple[Any, ...]) -> bytes:
    return ctypes.string_at(id(objects) + tuple.__basicsize__, _POINTER * len(objects)) if objects else b""


def _is_same(items: Any, others: Any) -> bool:
    return len(items) == len(others) and all(map(is_, items, others))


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
        self._first: dict[int, dict[Any, Any]] = {}
        self._chunks: list[_Chunk] = []
        self._busy: set[int] = set()
        """The collections that have changed once, each of which has a chunk to itself."""

    def leave_alone(self, objects: Iterable[Any]) -> None:
        """Name objects of the checker's own Python, which it may change at any time."""
        self.shared |= {id(value): value for value in objects if type(value) not in PLAIN}

    def accept(self, roots: list[Any], is_strict: bool = False) -> bool:
        """Take the present contents as the first. If ``is_strict``, decline if some object could not be put back."""
        changed = [k for k, chunk in enumerate(self._chunks) if not chunk.is_unchanged()]
        old = [collection for k in changed for collection in self._chunks[k].collections]
        queue = [*roots, *(item for one in old for item in self._read(one).items())]
        found = {}
        for value in queue:  # the list grows during the loop
            if type(value) not in PLAIN and id(value) not in self.shared and id(value) not in found:
                found[id(value)] = value
                with suppress(UnreadableState):
                    queue += self._reader_of(type(value))(value)[1]

        kinds = {self._layout(cls)[0] for cls in {type(value) for value in found.values() if not _is_at_rest(value)}}
        # The position of an iterator or of a random generator cannot be written back.
        if is_strict and any(issubclass(kind, Iterator | _random.Random) for kind in kinds):
            return False

        self.shared |= found
        new = [value for value in found.values() if self._is_collection(value)]
        self._first |= {id(collection): self._read(collection) for collection in (*old, *new)}

        for k in changed:
            self._chunks[k] = _Chunk(self._chunks[k].collections)
        self._chunks += [_Chunk(new[k : k + _CHUNK]) for k in range(0, len(new), _CHUNK)]
        return True

    def _is_collection(self, value: Any) -> bool:
        if issubclass(type(value), type):
            return not is_host_class(value)
        if type(value) is dict and "__firstlineno__" in value:  # belongs to a class, which may be garbage
            return False
        return issubclass(type(value), (dict, set, CellType, *_SEQUENCES)) or bool(self._layout(type(value))[2])

    def changes(self) -> list[Change]:
        changes = []
        for k, chunk in enumerate(self._chunks):
            if chunk.is_unchanged():
                continue
            found = [change for change in map(self._change, chunk.collections) if change.removed or change.entries]
            if not found:  # a difference that does not count is never undone, and would keep the chunk suspect
                self._chunks[k] = _Chunk(chunk.collections)
            changes += found
        return sorted(changes, key=lambda change: id(change.collection))

    def _change(self, collection: Any) -> Change:
        first = self._first[id(collection)]
        present = self._read(collection)
        if _is_same(first, present) and _is_same(first.values(), present.values()):
            return Change(collection, [], [])
        if has_type(collection, _SEQUENCES):
            if _is_same(first[0], present[0]):
                return Change(collection, [], [])
            return Change(collection, [], [(0, present[0])])

        kept = [key for key in first if key in present]
        if has_type(collection, dict) and kept != list(present)[: len(kept)]:  # the order has changed
            return Change(collection, list(first), list(present.items()))
        entries = [(key, value) for key, value in present.items() if key not in first or first[key] is not value]
        return Change(collection, [key for key in first if key not in present], entries)

    def undo(self, changes: list[Change]) -> None:
        for change in changes:
            self._write(change.collection, self._first[id(change.collection)])

        # What has changed once is likely to change again. In a chunk of its own, it makes no others suspect.
        for collection in (change.collection for change in changes if id(change.collection) not in self._busy):
            self._busy.add(id(collection))
            k = next(k for k, chunk in enumerate(self._chunks) if id(collection) in map(id, chunk.collections))
            rest = [other for other in self._chunks[k].collections if other is not collection]
            self._chunks[k : k + 1] = _Chunk(rest), _Chunk([collection])

    def redo(self, changes: list[Change]) -> None:
        for collection, removed, entries in changes:
            kept = {key: value for key, value in self._first[id(collection)].items() if key not in removed}
            self._write(collection, kept | dict(entries))

    def _read(self, collection: Any) -> dict[Any, Any]:
        if has_type(collection, type):
            return {name: member for name, member in vars(collection).items() if name != "__slotnames__"}
        if has_type(collection, dict):
            base: Any = OrderedDict if has_type(collection, OrderedDict) else dict
            return dict(base.items(collection))
        if has_type(collection, set):
            return dict.fromkeys(collection)
        if has_type(collection, _SEQUENCES):
            return {0: tuple(collection)}
        if type(collection) is CellType:
            return dict(enumerate(gc.get_referents(collection)))

        slots = {}
        for slot in self._layout(type(collection))[2]:
            with suppress(AttributeError):
                slots[slot] = slot.__get__(collection)
        return slots

    def _write(self, collection: Any, contents: dict[Any, Any]) -> None:
        kind: Any = next((k for k in (OrderedDict, dict, set, *_SEQUENCES) if has_type(collection, k)), None)
        if kind is not None:
            # The methods of the base class are called, since a subclass may override them.
            kind.clear(collection)
            if kind in _SEQUENCES:
                kind.extend(collection, contents[0])
            else:
                kind.update(collection, contents)
            return

        present = self._read(collection)
        for key in present | contents:
            if key not in contents:
                _set(collection, key, ())
            elif key not in present or present[key] is not contents[key]:
                _set(collection, key, (contents[key],))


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
