"""Two objects that differ in one part have different snapshots, whatever kind of object holds that part."""

import itertools
import re
import struct
import sys
import threading
import weakref
from array import array
from collections import Counter, OrderedDict, defaultdict, deque
from contextlib import suppress
from contextvars import ContextVar
from dataclasses import dataclass, field
from datetime import timedelta
from decimal import Decimal
from enum import Enum
from functools import cache, partial
from random import Random
from types import CellType, MappingProxyType, MethodType, SimpleNamespace

import pytest

from conclave import Actor, check
from conclave.systems.actors.frames import UnreadableState
from conclave.systems.actors.snapshot import CONTENTS, Snapshot, layout

pytestmark = pytest.mark.soundness


class Plain:
    pass


class Slotted:
    __slots__ = ("part",)


@dataclass(frozen=True)
class Frozen:
    part: int = field(compare=False)


Color = Enum("Color", "RED GREEN")
FUNCTIONS = (lambda *_: 0, lambda *_: 1)


def having(value, name, part):
    setattr(value, name, part)
    return value


def subclass(base):
    return type("Subclass", (base,), {})


Int, Float, Str, Bytes, Tuple, List, Set = map(subclass, (int, float, str, bytes, tuple, list, set))


def after(value, action, times):
    for _ in range(times):
        action(value)
    return value


def counts(start):
    yield
    yield start


def delegates(items):
    yield from items


class Pause:
    def __await__(self):
        yield


async def waits(part):
    await Pause()
    return part


async def produces(part):
    yield
    yield part


def resume(coroutine):
    with suppress(StopIteration):
        coroutine.send(None)


def variable_with(part):
    variable = ContextVar("variable")
    variable.set(part)
    return variable


PARTS = {
    "bool or int": lambda k: (1, True)[k],
    "float or int": lambda k: (1, 1.0)[k],
    "sign of zero": lambda k: (0.0, -0.0)[k],
    "complex": lambda k: complex(0, k),
    "class": lambda k: (Plain, Slotted)[k],
    "class of an instance": lambda k: (list, List)[k](),
    "member of an enum": lambda k: [*Color][k],
    "attribute": lambda k: having(Plain(), "part", k),
    "name of an attribute": lambda k: having(Plain(), "ab"[k], 0),
    "slot": lambda k: having(Slotted(), "part", k),
    "field that == ignores": Frozen,
    "namespace": lambda k: SimpleNamespace(part=k),
    "subclass of int": Int,
    "subclass of float": Float,
    "subclass of str": Str,
    "subclass of bytes": Bytes,
    "subclass of tuple": lambda k: Tuple([k]),
    "attribute of a list": lambda k: having(List(), "part", k),
    "attribute of a set": lambda k: having(Set(), "part", k),
    "tuple": lambda k: (0, k),
    "list": lambda k: [0, k],
    "aliases": lambda k: [shared := [], (shared, [])[k]],
    "which alias": lambda k: [*(lists := [[], []]), lists[k]],
    "set": lambda k: {k},
    "set of tuples": lambda k: {(k,)},
    "bool in a set": lambda k: {(1, True)[k]},
    "frozenset": lambda k: frozenset({k}),
    "key": lambda k: {k: 0},
    "value": lambda k: {0: k},
    "order of a dict": lambda k: dict.fromkeys([k, 1 - k]),
    "order of an OrderedDict": lambda k: after(OrderedDict(a=0, b=0), lambda one: one.move_to_end("a"), k),
    "value of an OrderedDict": lambda k: OrderedDict(a=k),
    "factory of a defaultdict": lambda k: defaultdict(FUNCTIONS[k]),
    "value of a defaultdict": lambda k: defaultdict(int, a=k),
    "Counter": lambda k: Counter(a=k),
    "deque": lambda k: deque([k]),
    "length of a deque": lambda k: deque(maxlen=k),
    "view": lambda k: {0: k}.values(),
    "mapping proxy": lambda k: MappingProxyType({0: k}),
    "bytearray": lambda k: bytearray([k]),
    "array": lambda k: array("i", [k]),
    "range": range,
    "slice": slice,
    "timedelta": timedelta,
    "Decimal": Decimal,
    "Random": Random,
    "code": lambda k: FUNCTIONS[k],
    "default": lambda k: lambda part=k: part,
    "default of a keyword": lambda k: lambda *, part=k: part,
    "closure": lambda k: lambda: k,
    "attribute of a function": lambda k: having(lambda: 0, "part", k),
    "cell": CellType,
    "function of a method": lambda k: MethodType(FUNCTIONS[k], 0),
    "object of a method": lambda k: MethodType(FUNCTIONS[0], k),
    "name of a built-in method": lambda k: ([].append, [].remove)[k],
    "object of a built-in method": lambda k: [k].pop,
    "name of a slot's method": lambda k: ((0).__add__, (0).__sub__)[k],
    "object of a slot's method": lambda k: k.__add__,
    "argument of a partial": lambda k: partial(max, k),
    "keyword of a partial": lambda k: partial(max, default=k),
    "staticmethod": lambda k: staticmethod(FUNCTIONS[k]),
    "classmethod": lambda k: classmethod(FUNCTIONS[k]),
    "getter": lambda k: property(FUNCTIONS[k]),
    "setter": lambda k: property(None, FUNCTIONS[k]),
    "deleter": lambda k: property(None, None, FUNCTIONS[k]),
    "cached function": lambda k: cache(FUNCTIONS[k]),
    "position of an iterator": lambda k: after(iter([0, 0]), next, k),
    "list of an iterator": lambda k: iter([k]),
    "count": itertools.count,
    "variable of a generator": lambda k: after(counts(k), next, 1),
    "line of a generator": lambda k: after(counts(0), next, 1 + k),
    "coroutine": lambda k: after(waits(k), resume, 1),
    "asynchronous generator": lambda k: after(produces(k), lambda one: resume(anext(one)), 1),
    "weak reference": lambda k: weakref.ref(FUNCTIONS[k]),
    "pattern": lambda k: re.compile("ab"[k]),
    "flags of a pattern": lambda k: re.compile("a", k * re.IGNORECASE),
    "pattern of a match": lambda k: re.match("a."[k], "a"),
    "string of a match": lambda k: re.match(".", "ab"[k]),
    "start of a match": lambda k: re.compile("b").search("ab", k),
    "end of a match": lambda k: re.compile("a").search("ab", 0, 1 + k),
    "which match": lambda k: [*re.finditer("a", "aa")][k],
    "context variable": variable_with,
    "context variable without a value": lambda k: (ContextVar("variable"), variable_with(None))[k],
    "default of a context variable": lambda k: ContextVar("variable", default=k),
    "format of a Struct": lambda k: struct.Struct("bh"[k]),
    "lock": lambda k: after(threading.Lock(), lambda lock: lock.acquire(), k),
    "count of a lock": lambda k: after(threading.RLock(), lambda lock: lock.acquire(), 1 + k),
    "arguments of an exception": ValueError,
    "cause of an exception": lambda k: having(ValueError(), "__cause__", KeyError(k)),
    "context of an exception": lambda k: having(ValueError(), "__context__", KeyError(k)),
    "attribute of an exception": lambda k: having(ValueError(), "part", k),
    "file of an OSError": lambda k: OSError(2, "missing", "ab"[k]),
    "errno of an OSError": lambda k: having(OSError(), "errno", k),
    "module of an ImportError": lambda k: ImportError(name="ab"[k]),
}
"""Each function builds an object, of which one part depends on whether it is given 0 or 1."""


@pytest.mark.parametrize("is_ordered", [False, True])
def test_each_part_is_state(is_ordered):
    def snapshot(value):
        return Snapshot({}, is_ordered=is_ordered).freeze(value)

    assert [name for name, build in PARTS.items() if snapshot(build(0)) == snapshot(build(1))] == []
    assert [name for name, build in PARTS.items() if snapshot(build(0)) != snapshot(build(0))] == []


@pytest.mark.parametrize("items", [(0, 0), [0, 0], "aa", b"aa", {0: 0, 1: 0}.values()])
@pytest.mark.parametrize("generator", [delegates, lambda items: (0 for _ in items)], ids=["yield from", "for"])
def test_the_position_in_a_sequence_is_state_or_is_refused(generator, items):
    """Python 3.15 hides it."""
    first, second = (after(generator(items), next, times) for times in (1, 2))
    try:
        frozen = [Snapshot({}).freeze(each) for each in (first, second)]
    except UnreadableState:
        assert sys.version_info >= (3, 15)
    else:
        assert frozen[0] != frozen[1]


def test_each_class_with_a_reader_of_its_own_is_tried():
    assert CONTENTS.keys() - {layout(type(build(1)))[0] for build in PARTS.values()} == set()


class Keeper(Actor):
    """Node 1 keeps a choice only as the default of a lambda. Ten right guesses hide its use from the audit."""

    claims = ("uniqueness",)

    def on_start(self):
        if self.me == 0:
            self.leader = 0
            return
        self.is_bold = lambda choice=self.choose([0, 1]): choice  # noqa: B008
        self.guessed = 0
        self.set_timer("guess")

    def on_timeout(self, timer):
        if self.choose([0, 1, 2, 3]) != self.guessed % 4:
            return
        self.guessed += 1
        if self.guessed < 10:
            self.set_timer("guess")
        elif self.is_bold():
            self.leader = 1


@pytest.mark.usefixtures("short_audit")
def test_a_choice_that_only_a_default_keeps_is_explored():
    assert check(Keeper, n=2, properties="uniqueness").verdict("uniqueness").sign == "✗"
