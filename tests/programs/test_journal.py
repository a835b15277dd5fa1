"""The journal finds what has changed in the libraries, and reads only that."""

import copy
from collections import OrderedDict, defaultdict, deque
from random import Random
from types import CellType

import pytest

from conclave.programs.identity import watch
from conclave.programs.identity.journal import Journal

pytestmark = pytest.mark.quick


class Slotted:
    __slots__ = ("a", "b")


class Plain:
    pass


class Stack(list):
    pass


def new_collection(random):
    items = range(random.choice((0, 1, 3)))
    entries = dict.fromkeys(items, 0)
    mappings = entries, OrderedDict(entries), defaultdict(int, entries)
    containers = (kind(items) for kind in (list, Stack, set, deque, bytearray))
    return random.choice([*mappings, *containers, Slotted(), Plain(), CellType(0), type("Local", (), {})])


def write(collection, random):
    key, value = random.randrange(4), random.randrange(4)
    if isinstance(collection, dict):
        if random.random() < 0.5:
            value = collection.pop(key, value)
        collection[key] = value
    elif isinstance(collection, set):
        collection ^= {key, value}
    elif not isinstance(collection, list | deque | bytearray):
        setattr(collection, "cell_contents" if isinstance(collection, CellType) else random.choice("ab"), value)
    elif key < len(collection):
        collection[key] = value
    elif value:
        collection.extend([value] * 10**value)
    else:
        collection.clear()


def contents(collection):
    if isinstance(collection, dict | list | deque | bytearray):
        return repr(collection)
    if isinstance(collection, set):
        return sorted(collection)
    return [getattr(collection, name, None) for name in ("a", "b", "cell_contents")]


@pytest.mark.parametrize("has_versions", {False, watch._HAS_VERSIONS})
def test_any_writes_are_undone_and_redone(monkeypatch, has_versions):
    monkeypatch.setattr(watch, "_HAS_VERSIONS", has_versions)
    random = Random(0)
    journal = Journal()
    collections = []
    for _ in range(30):
        collections += [new_collection(random) for _ in range(10)]
        journal.accept(collections)
        first = [*map(contents, collections)]
        for _ in range(2):
            for collection in random.choices(collections, k=20):
                write(collection, random)
            written = [*map(contents, collections)]

            changes = journal.changes()
            journal.undo(changes)
            assert [*map(contents, collections)] == first and journal.changes() == []
            journal.redo(changes)
            assert [*map(contents, collections)] == written


def test_only_what_is_written_is_read():
    random = Random(1)
    collections = [new_collection(random) for _ in range(100)]
    written = [1, 2]
    watched = watch.Watch()
    watched.add([*collections, written])
    written.reverse()
    assert watched.written() == [written]


def test_a_copy_of_an_instance_does_not_change_its_class():
    class Retry:
        attempts = 3

    journal = Journal()
    journal.accept([Retry])
    copy.copy(Retry())  # Python caches __slotnames__ in the class
    assert journal.changes() == []
