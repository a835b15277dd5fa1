"""The state of a small instance as facts, each of which can be stated to Z3, tested in a state, and printed.

Each entry of a variable is split into *parts*: a field of a record, a possible member of a set, a possible message on a
link, or else the whole entry. A ``Fact`` gives one part one value, so a state is one fact for each part. ``parts_of``
lists the parts of a model, and ``state_of`` turns chosen facts into a state for the interpreter. In between,
``narrowing.py`` chooses the facts one at a time.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import groupby
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.invariants.structures import NONE, element_type, is_map, map_entries, numbers_of
from conclave.engines.every_n.translation.signature import COPIES, NIL, Leaf, ScalarKind, Term, member_terms, set_of
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.smt.connectives import and_
from conclave.language.data import types
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import Plain
from conclave.language.model import Model, State
from conclave.semantics.traces.trace_text import format_value

MAX_COPIES = 2
"""A state has at most this many copies of a message."""

MAX_VALUES = 2000
"""The values of a larger type are not enumerated."""


class TooLarge(Exception):
    """A type has more than ``MAX_VALUES`` values."""


@dataclass(frozen=True, eq=False)
class MapEntry:
    """The ``index``-th entry of a variable's nested maps, or the variable itself if it is no map.

    ``keys`` are the keys as terms, and ``labels`` as text.
    """

    variable: str
    index: int
    keys: Sequence[Term]
    labels: tuple[str, ...]
    type: Any
    initial: Plain

    def __str__(self) -> str:
        return self.variable + "".join(f"[{label}]" for label in self.labels)


@dataclass(frozen=True, eq=False)
class Fact:
    part: Part
    value: Plain
    formula: Term

    def __str__(self) -> str:
        return self.part.describe(self.value)


@dataclass(frozen=True, eq=False)
class Part:
    """A part of an entry, of which exactly one fact is true. In this class, it is the whole entry."""

    entry: MapEntry
    leaves: Sequence[Leaf]
    type: Any

    @cached_property
    def facts(self) -> list[Fact]:
        """The initial value comes first, and negative numbers come last."""
        initial = self.read(self.entry.initial)
        values = sorted(self.values(), key=lambda value: (value != initial, isinstance(value, int) and value < 0))
        return [Fact(self, value, self.formula(value)) for value in values]

    def values(self) -> Iterable[Plain]:
        return values_of(self.type)

    def formula(self, value: Plain) -> Term:
        if not self.leaves[0].is_length:
            return _holds(self.leaves, self.entry.keys, numbers_of(self.type, value))
        length, *leaves = self.leaves
        items = [numbers_of(self.type.element_type, item) for item in value]
        contents = [_holds(leaves, [*self.entry.keys, z3.IntVal(k)], item) for k, item in enumerate(items)]
        return and_(length(*self.entry.keys) == len(value), *contents)

    def read(self, whole: Plain) -> Plain:
        return whole

    def write(self, whole: Plain, value: Plain) -> Plain:
        return value

    def describe(self, value: Plain) -> str:
        return f"{self.entry} is {self.type.show(value)}"


@dataclass(frozen=True, eq=False)
class Field(Part):
    position: int

    def read(self, whole: Plain) -> Plain:
        return whole[self.position]

    def write(self, whole: Plain, value: Plain) -> Plain:
        return (*whole[: self.position], value, *whole[self.position + 1 :])

    def describe(self, value: Plain) -> str:
        name, _ = self.entry.type.fields[self.position]
        return f"{self.entry}.{name} is {self.type.show(value)}"


@dataclass(frozen=True, eq=False)
class Member(Part):
    """How often ``element`` is in a set."""

    element: Plain

    def values(self) -> Iterable[Plain]:
        return range(self._most + 1)

    @property
    def _most(self) -> int:
        return MAX_COPIES if self.leaves[0].value is COPIES else 1

    def formula(self, value: Plain) -> Term:
        return self._place == term_of(self.leaves[0].value, value)

    @cached_property
    def _place(self) -> Term:
        (leaf,) = self.leaves
        kinds = leaf.keys[len(self.entry.keys) :]
        return leaf(*self.entry.keys, *map(term_of, kinds, numbers_of(self.type, self.element)))

    def read(self, whole: Plain) -> Plain:
        return min(self._most, list(whole).count(self.element))

    def write(self, whole: Plain, value: Plain) -> Plain:
        return whole | {self.element} if value else whole - {self.element}

    def describe(self, value: Plain) -> str:
        return f"{self.type.show(self.element)} is {'in' if value else 'not in'} {self.entry}"


class InTransit(Member):
    """How often the message ``element`` is on a link."""

    def write(self, whole: Plain, value: Plain) -> Plain:
        return (*whole, *[self.element] * value)

    def describe(self, value: Plain) -> str:
        source, target = self.entry.labels
        how = ("not in transit", "in transit", "in transit twice")[value]
        return f"{format_value(self.type, self.element)} is {how} from {source} to {target} on {self.entry.variable}"


def parts_of(model: Model, rules: TranslatedRules) -> Iterator[Part]:
    """Yield the parts of all variables that the formulas do not treat as constants. Raises ``TooLarge``."""
    mutable = {leaf.variable: leaf for leaf in rules.leaves.values()}
    for (name, typ), start in zip(model.variables.items(), next(model.initial_states()), strict=True):
        if name not in mutable:
            continue
        leaves = rules.vocabulary.variable_of(mutable[name]).leaves
        labels = labels_of(typ)
        for index, (numbers, entry_type, initial) in enumerate(map_entries(typ, start)):
            check_deadlines()
            keys = list(map(term_of, leaves[0].keys, numbers))
            yield from _split(MapEntry(name, index, keys, labels[index], entry_type, initial), leaves)


def _split(entry: MapEntry, leaves: Sequence[Leaf]) -> Iterator[Part]:
    if leaves[0].is_network or leaves[0].is_set:
        elements = element_type(entry.type)
        member = InTransit if leaves[0].is_network else Member
        yield from (member(entry, leaves, elements, element) for element in values_of(elements))
    elif isinstance(entry.type, types.RecordType) and not isinstance(entry.type, UnionType):
        for position, typ in enumerate(entry.type.types):
            width = len(numbers_of(typ, typ.first))
            if width:
                yield Field(entry, leaves[:width], typ, position)
            leaves = leaves[width:]
    else:
        yield Part(entry, leaves, entry.type)


def state_of(model: Model, facts: Iterable[Fact]) -> State:
    """Return the state that has these facts, and is otherwise the first initial state."""
    state = dict(zip(model.variables, next(model.initial_states()), strict=True))
    entries: dict[str, list[Plain]] = {}
    for entry, group in groupby(facts, key=lambda fact: fact.part.entry):
        value = entry.initial
        for fact in group:
            value = fact.part.write(value, fact.value)
        entries.setdefault(entry.variable, []).append(value)
    state |= {name: _nested(model.variables[name], iter(values)) for name, values in entries.items()}
    return tuple(state.values())


def values_of(typ: types.Type) -> Iterator[Plain]:
    if typ.size > MAX_VALUES:
        raise TooLarge
    return typ.values()


def term_of(kind: ScalarKind, number: Any) -> Term:
    """Convert one result of ``numbers_of``."""
    if kind.element is not None:
        return set_of(kind.element, [term_of(kind.element, item) for item in sorted(number)])
    if kind.sort != z3.IntSort():
        return member_terms(kind.sort)[number]
    return NIL if number == NONE else z3.IntVal(number)


def _holds(leaves: Sequence[Leaf], keys: Sequence[Term], numbers: Sequence[Any]) -> Term:
    return and_(*(leaf(*keys) == term_of(leaf.value, number) for leaf, number in zip(leaves, numbers, strict=True)))


def labels_of(typ: Any) -> list[tuple[str, ...]]:
    if not is_map(typ):
        return [()]
    return [(typ.domain.show(key), *rest) for key in typ.keys for rest in labels_of(typ.element_type)]


def _nested(typ: Any, entries: Iterator[Plain]) -> Plain:
    return tuple(_nested(typ.element_type, entries) for _ in typ.keys) if is_map(typ) else next(entries)
