"""Finds the few collections that have been written to among tens of thousands, after each step of a process.

Most writes change a word at a known address: the length of an empty dict, a slot, or an item of a list. NumPy
compares all these words some twenty times faster than Python can visit their objects. The other collections are
compared by items.
"""

import ctypes
import gc
import sys
from array import array
from collections import OrderedDict, deque
from collections.abc import Collection, Iterable, Iterator
from itertools import chain, compress
from operator import is_
from types import FunctionType
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.observed_sets import ObservedSet

_WORD = ctypes.sizeof(ctypes.c_void_p)
_HEADER = object.__basicsize__
_SECOND_FIELD = _HEADER + _WORD
"""The offset of ``ob_item`` in a list, and of ``used`` in a set."""
_CODE = _HEADER + 4 * _WORD
"""The offset of ``func_code`` in a function. Its two kinds of defaults follow."""
_address_of_dict = ctypes.PYFUNCTYPE(ctypes.c_size_t, ctypes.c_size_t)(("_PyObject_GetDictPtr", ctypes.pythonapi))
_Memory: Any = ctypes.c_size_t * (sys.maxsize // _WORD)
_MEMBERS = vars(type)["__dict__"]
_CHUNK = 250

_Span = tuple[int, int, int]
"""The number of a collection, an address, and a number of words."""


class Fields:
    """The class, the ``__dict__`` and the slots of an instance, as a collection apart from any items that it has."""

    def __init__(self, owner: Any) -> None:
        self.owner = owner


class Watch:
    """A set of collections, which can be asked for those that have been written to.

    The caller has to keep the items of each collection alive, so that no other object gets the address of one.
    """

    def __init__(self) -> None:
        self._collections: list[Any] = []
        self._fields = _Words()
        self._list_items = _Words()
        self._chunks: list[_Chunk] = []
        self._written: dict[int, Any] = {}

    def add(self, collections: list[Any]) -> None:
        """Watch collections that are new or ``written``, with their present contents."""
        fields: list[_Span] = []
        list_items: list[_Span] = []
        others = []
        for collection in collections:
            words = _telling_words(collection)
            if words is None:
                others.append(collection)
                continue

            number = len(self._collections)
            self._collections.append(collection)
            fields.append((number, *words))
            if type(collection) is Fields:
                if address := _address_of_dict(id(collection.owner)):
                    fields.append((number, address, 1))
            elif type(collection) is FunctionType:
                fields.append((number, id(collection) + FunctionType.__dictoffset__, 1))
            elif has_type(collection, list):
                items = ctypes.c_size_t.from_address(id(collection) + _SECOND_FIELD).value
                list_items.append((number, items, list.__len__(collection)))

        self._fields.add(fields)
        self._list_items.add(list_items)
        self._chunks += [_Chunk(others[k : k + _CHUNK]) for k in range(0, len(others), _CHUNK)]
        for key in self._written.keys() & map(id, collections):
            del self._written[key]

    def written(self) -> list[Any]:
        """Return all collections that differ from when they were last added, and perhaps others."""
        # A list that has moved its items has freed their memory, so it is dropped before that is read.
        # The order of the statements keeps the watch valid if a deadline interrupts them.
        for words in (self._fields, self._list_items):
            if numbers := words.changed():
                self._note(self._collections[number] for number in numbers)
                is_kept = np.ones(len(self._collections), np.bool_)
                is_kept[numbers] = False
                self._list_items.keep(is_kept)
                self._fields.keep(is_kept)

        for k, chunk in enumerate(self._chunks):
            if not chunk.is_unchanged():
                self._note(chunk.changed())
                self._chunks[k] = _Chunk([one for one in chunk.collections if id(one) not in self._written])
        return sorted(self._written.values(), key=id)

    def _note(self, written: Iterable[Any]) -> None:
        self._written |= {id(collection): collection for collection in written}


def _telling_words(collection: Any) -> tuple[int, int] | None:
    """Return the address and the number of the words in an object that tell of a write, if it has such words."""
    cls = type(collection)
    if cls is dict:
        return _telling_word_of_dict(collection)
    if cls is FunctionType:
        return id(collection) + _CODE, 3
    if cls is Fields:  # the class is the last word of the header
        return id(collection.owner) + _HEADER - _WORD, 1 + (type(collection.owner).__basicsize__ - _HEADER) // _WORD
    if issubclass(cls, (OrderedDict, deque, bytearray, array)):
        return None
    if issubclass(cls, (dict, type)):
        return _telling_word_of_dict(dict_of(collection))
    if issubclass(cls, set):
        return None if set.__len__(collection) else (id(collection) + _SECOND_FIELD, 1)
    size = list.__basicsize__ if issubclass(cls, list) else cls.__basicsize__
    return id(collection) + _HEADER, (size - _HEADER) // _WORD


def _telling_word_of_dict(entries: dict[Any, Any]) -> tuple[int, int] | None:
    """An empty dict tells by its length. No word of any other dict changes with each write."""
    return None if dict.__len__(entries) else (id(entries) + _HEADER, 1)


def dict_of(collection: Any) -> Any:
    """Return a dict itself, or the one behind the proxy that a class shows."""
    return gc.get_referents(_MEMBERS.__get__(collection))[0] if has_type(collection, type) else collection


class _Words:
    """Words of memory with their first values. Each belongs to a collection."""

    def __init__(self) -> None:
        self._table = np.zeros((3, 0), np.intp)
        """Its rows are the numbers of the collections, the indices of the words, and their values."""

    def add(self, spans: list[_Span]) -> None:
        owners, addresses, counts = np.fromiter(chain.from_iterable(spans), np.intp).reshape(-1, 3).T
        earlier = counts.cumsum() - counts
        indices = (addresses // _WORD - earlier).repeat(counts) + np.arange(counts.sum())
        added = np.stack([owners.repeat(counts), indices, _read(indices)])
        in_memory_order = added.take(indices.argsort(), axis=1)
        self._table = np.concatenate([self._table, in_memory_order], axis=1)

    def changed(self) -> list[int]:
        owners, indices, values = self._table
        numbers: list[int] = owners[_read(indices) != values].tolist()
        return numbers

    def keep(self, is_owner_kept: NDArray[np.bool_]) -> None:
        self._table = self._table.compress(is_owner_kept[self._table[0]], axis=1)


def _read(indices: NDArray[np.intp]) -> NDArray[np.intp]:
    # No variable may hold the array of all memory, since a debugger would crash on showing it. It cannot begin at 0.
    return np.frombuffer(_Memory.from_address(_WORD), np.intp).take(indices - 1)


class _Chunk:
    """Some collections, which are compared with their first items all at once."""

    def __init__(self, collections: list[Any]) -> None:
        self.collections = collections
        self._first = [*map(_items_of, collections)]
        self._views = [*chain.from_iterable(map(_views_of, collections))]
        self._lengths = [*map(len, self._views)]
        filled = [*compress(self._views, self._lengths)]
        self._sets: list[Any] = [view for view in filled if has_type(view, set)]
        self._others = [view for view in filled if not has_type(view, set)]
        self._first_pointers = self._pointers()

    def is_unchanged(self) -> bool:
        return [*map(len, self._views)] == self._lengths and self._pointers() == self._first_pointers

    def _pointers(self) -> bytes:
        """Comparing the pointers in two tuples as bytes is several times faster than ``is`` on each pair."""
        items = tuple(chain(*self._others, *map(set.__iter__, self._sets)))
        return ctypes.string_at(id(items) + tuple.__basicsize__, _WORD * len(items))

    def changed(self) -> list[Any]:
        pairs = zip(self.collections, self._first, strict=True)
        return [collection for collection, first in pairs if not is_same(first, _items_of(collection))]


def _views_of(collection: Any) -> list[Collection[Any]]:
    if has_type(collection, OrderedDict):  # its order is not that of the dict beneath
        return [OrderedDict.keys(collection), OrderedDict.values(collection)]
    if has_type(collection, (dict, type)):
        entries = dict_of(collection)
        return [dict.keys(entries), dict.values(entries)]
    return [collection if type(collection) in (set, ObservedSet, deque, bytearray) else _BaseView(collection)]


class _BaseView(Collection[Any]):
    """The items of a collection whose class may override how they are read."""

    def __init__(self, collection: Any) -> None:
        self._collection = collection
        self._base: Any = next(base for base in (set, deque, bytearray, array) if has_type(collection, base))

    def __len__(self) -> int:
        return int(self._base.__len__(self._collection))

    def __iter__(self) -> Iterator[Any]:
        return stored_items(self._base, self._collection)

    def __contains__(self, item: object) -> bool:
        return item in iter(self)


def stored_items(base: Any, collection: Any) -> Iterator[Any]:
    """An array makes a new object of each number that is read, so its bytes stand for its items."""
    return iter(array.tobytes(collection) if base is array else base.__iter__(collection))


def _items_of(collection: Any) -> list[Any]:
    return [*chain.from_iterable(_views_of(collection))]


def is_same(items: Collection[Any], others: Collection[Any]) -> bool:
    return len(items) == len(others) and all(map(is_, items, others))
