"""The truth of formulas in many states at once: reachable ones of small instances, and those that Z3 makes up."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from enum import Enum
from functools import cache, reduce
from typing import Any

import numpy as np
import z3
from numpy.typing import NDArray

from conclave.every_n.translation.history import History
from conclave.every_n.translation.majorities import told_of_most
from conclave.every_n.translation.signature import Kind, Leaf, N, Term
from conclave.every_n.translation.steps import Rules
from conclave.every_n.translation.vocabulary import Variable, Vocabulary
from conclave.language import types
from conclave.language.ever_sent import SaidType
from conclave.language.model import Model
from conclave.language.types import Plain

Entries = tuple[tuple[tuple[int, ...], tuple[int, ...]], ...]
"""What a variable holds: its keys, each with the simple values there."""

Held = tuple[Sequence[Plain], NDArray[np.int64]]
"""Values of a variable, and for each state which of them it has."""

Values = Any
"""A numpy array of numbers or truth values, with an axis for the states, and one for each variable of a formula."""

NONE = -(2**40)
"""What stands for None in tables."""


_AXES = -1
"""Under which the number of variables stands among the values of formulas."""


class World(ABC):
    """States with so many ``nodes``, in which each numeric type has the values ``ranges``."""

    def __init__(self, nodes: int, leaves: Mapping[str, Leaf], ranges: dict[Kind, Sequence[int]]) -> None:
        self.nodes = nodes
        self.leaves = leaves
        self.ranges = ranges
        self._values: dict[int, dict[int, Values]] = {}
        self._kept: list[Term] = []

    @property
    def _all_numbers(self) -> Sequence[int]:
        """The values of a type that is not declared."""
        return sorted({number for numbers in self.ranges.values() for number in numbers})

    @abstractmethod
    def constant(self, term: Term) -> int:
        """The value of a constant."""

    @abstractmethod
    def held(self, leaf: Leaf, keys: Sequence[Values]) -> Values:
        """What a variable holds."""

    def truths(self, formulas: Sequence[Term], variables: Sequence[tuple[Term, Kind]]) -> list[Values]:
        """The truth of formulas in all states, for all values of their variables."""
        names = self._values.setdefault(id(variables), {_AXES: len(variables)})
        for k, (variable, kind) in enumerate(variables):
            shape = [1] * (len(variables) + 1)
            shape[k + 1] = -1
            values = np.array(self.ranges.get(kind, self._all_numbers), np.int64)
            names.setdefault(variable.get_id(), values.reshape(shape))
        return [self._value(formula, names) for formula in formulas]

    def _value(self, formula: Term, names: dict[int, Values]) -> Values:
        found = names.get(formula.get_id())
        if found is None:
            found = names[formula.get_id()] = self._computed(formula, names)
        return found

    def _computed(self, formula: Term, names: dict[int, Values]) -> Values:
        if z3.is_quantifier(formula):
            return self._most(told_of_most(formula), names)
        kind, leaf = formula.decl().kind(), self.leaves.get(formula.decl().name())
        parts = [self._value(part, names) for part in formula.children()]
        if leaf is not None:
            found = self.held(leaf, parts)
            return found.reshape(-1, *[1] * names[_AXES]) if np.ndim(found) and not parts else found
        if z3.is_int_value(formula):
            return np.int64(formula.as_long())
        if kind in _OPERATIONS:
            return _OPERATIONS[kind](*parts)
        if kind == z3.Z3_OP_DT_CONSTRUCTOR:
            return np.int64(place_of(formula))
        return np.int64(self.constant(formula))

    def _most(self, told: Term, names: dict[int, Values]) -> Values:
        """Whether something is true of more than half of the nodes."""
        count: Values = 0
        for node in range(self.nodes):
            one = z3.substitute_vars(told, z3.IntVal(node))
            self._kept.append(one)  # what is forgotten may lend its number to another formula
            count = count + np.asarray(self._value(one, names)).astype(np.int64)
        return 2 * count > self.nodes


def place_of(member: Term) -> int:
    """Where a member of an Enum stands among the others."""
    sort = member.sort()
    return next(k for k in range(sort.num_constructors()) if sort.constructor(k).eq(member.decl()))


_OPERATIONS: dict[int, Any] = {
    z3.Z3_OP_TRUE: lambda: np.True_,
    z3.Z3_OP_FALSE: lambda: np.False_,
    z3.Z3_OP_AND: lambda *parts: reduce(np.logical_and, parts),
    z3.Z3_OP_OR: lambda *parts: reduce(np.logical_or, parts),
    z3.Z3_OP_NOT: np.logical_not,
    z3.Z3_OP_IMPLIES: lambda a, b: np.logical_or(np.logical_not(a), b),
    z3.Z3_OP_ITE: np.where,
    z3.Z3_OP_EQ: np.equal,
    z3.Z3_OP_LT: np.less,
    z3.Z3_OP_LE: np.less_equal,
    z3.Z3_OP_GT: np.greater,
    z3.Z3_OP_GE: np.greater_equal,
    z3.Z3_OP_ADD: lambda *parts: sum(parts),
    z3.Z3_OP_MUL: lambda a, b: a * b,
}
"""What predicates and properties are made of."""


class Tables(World):
    """States of an instance of a model, as a table for each function.

    before: for each state the place of the one before it in a run, itself for the first one. Only histories need it.
    """

    def __init__(self, model: Model, states: Mapping[str, Held], rules: Rules, before: Sequence[int] = ()) -> None:
        needed = {leaf.variable for leaf in rules.leaves.values()}
        entries = {
            name: [tuple(entries_of(model.variables[name], value)) for value in values]
            for name, (values, _) in states.items()
            if name in needed
        }
        declared = [leaf for leaf in rules.leaves.values() if leaf.variable in entries]
        super().__init__(int(model.parameters["n"]), rules.leaves, {})
        self._find_ranges(rules.vocabulary, declared, entries)
        self._tables: dict[str, Values] = {}
        for leaf in declared:
            place = [one.name for one in _parts(rules.vocabulary, leaf)].index(leaf.name)
            values = np.stack([self._table(leaf, place, one) for one in entries[leaf.variable]])
            self._tables[leaf.name] = values[states[leaf.variable][1]]
        for history in rules.histories:
            self._tables[history.leaf.name] = self._remembered(history, before)

    def _find_ranges(self, vocabulary: Vocabulary, leaves: Sequence[Leaf], entries: dict[str, list[Entries]]) -> None:
        """The values of each type; of endless numbers those that were seen."""
        most = dict.fromkeys(vocabulary.endless, 0)
        for variable, some in {leaf.variable: leaf for leaf in leaves}.items():
            parts = _parts(vocabulary, some)
            kinds = [kind.bare for kind in (*parts[0].keys, *(leaf.value for leaf in parts))]
            for one in entries[variable]:
                for keys, values in one:
                    for kind, number in zip(kinds, (*keys, *values), strict=True):
                        if kind in most:
                            most[kind] = max(most[kind], number)
        sizes = [(N, z3.IntVal(self.nodes)), *((kind.high, z3.IntVal(end + 1)) for kind, end in most.items())]
        for kind in vocabulary.declared.values():
            low, high = (z3.simplify(z3.substitute(one, *sizes)).as_long() for one in (kind.low, kind.high))
            self.ranges[kind] = range(low, high)

    def _table(self, leaf: Leaf, place: int, entries: Entries) -> Values:
        """What one function holds in one state."""
        sizes = [self._size(kind) for kind in leaf.keys]
        found: Values = np.zeros(sizes, np.bool_ if leaf.value.sort == z3.BoolSort() else np.int64)
        for keys, values in entries:
            found[tuple(int(self._place(kind, key)) for kind, key in zip(leaf.keys, keys, strict=True))] = values[place]
        return found

    def _size(self, kind: Kind) -> int:
        if kind.low is None:
            return 2 if kind.sort == z3.BoolSort() else int(kind.sort.num_constructors())
        return len(self.ranges[kind.bare]) + (kind.optional is not None)

    def _place(self, kind: Kind, key: Values) -> Values:
        """Where the values of a key stand in a table; None is the first, and what is no value counts as the nearest."""
        least = 0 if kind.low is None else self.ranges[kind.bare][0] - (kind.optional is not None)
        return np.clip(key - least, 0, self._size(kind) - 1)

    def _remembered(self, history: History, before: Sequence[int]) -> Values:
        """All that was ever held, from run to run."""
        states = np.arange(len(before))
        found = np.zeros((len(before), *map(self._size, history.leaf.keys)), np.bool_)
        for node in range(self.nodes):
            held = [self._tables[leaf.name][:, node] for leaf in history.of]
            is_some = np.logical_and.reduce([one != NONE for one in held])
            for one in history.where:
                is_some &= self._tables[one.name][:, node]
            places = [self._place(kind, one) for kind, one in zip(history.leaf.keys[1:], held, strict=True)]
            index: Any = (states, node, *places)
            found[index] = is_some
        for state, last in enumerate(before):
            found[state] |= found[last]
        return found

    def constant(self, term: Term) -> int:
        return self.nodes if term.eq(N) else NONE

    def held(self, leaf: Leaf, keys: Sequence[Values]) -> Values:
        table = self._tables[leaf.name]
        if not keys:
            return table
        places = [self._place(kind, key) for kind, key in zip(leaf.keys, keys, strict=True)]
        states = np.arange(len(table)).reshape(-1, *[1] * (max(np.ndim(key) for key in keys) - 1))
        return table[(states, *places)]


def _parts(vocabulary: Vocabulary, leaf: Leaf) -> Sequence[Leaf]:
    """All functions of the variable that one is part of, also those that never change."""
    variable = vocabulary.variables[leaf.variable]
    assert isinstance(variable, Variable)
    return variable.leaves


def entries_of(of: Any, value: Any) -> Iterator[tuple[tuple[int, ...], tuple[int, ...]]]:
    """The keys of a variable, each with the simple values there; of sets and links, all elements that are in."""
    if isinstance(of, types.MapType) and not isinstance(of, SaidType):
        for key, one in zip(of.keys, value, strict=True):
            for keys, values in entries_of(of.of, one):
                yield (*numbers_of(of.domain, key), *keys), values
    elif isinstance(of, types.SetType | types.FifoType | types.BagType | SaidType):
        for element in value:
            yield numbers_of(of.domain if isinstance(of, SaidType) else of.of, element), (1,)
    else:
        yield (), numbers_of(of, value)


def queues_in(of: Any, value: Any) -> Iterator[tuple[tuple[int, ...], Any, Any]]:
    """The queues that a variable holds: the keys of each, its type, and its elements."""
    if isinstance(of, types.MapType):
        for key, one in zip(of.keys, value, strict=True):
            for keys, queue, held in queues_in(of.of, one):
                yield (*numbers_of(of.domain, key), *keys), queue, held
    else:
        yield (), of, value


def numbers_of(of: Any, value: Any) -> tuple[Any, ...]:
    """The simple values that a value consists of, as numbers; of a set, those of its elements."""
    if isinstance(of, types.OptionalType) and not of.is_scalar:
        return (int(value is not None), *numbers_of(of.of, of.of.first if value is None else value))
    if isinstance(of, types.RecordType):
        return tuple(number for part, one in zip(of.types, value, strict=True) for number in numbers_of(part, one))
    if value is None:
        return (NONE,)
    if isinstance(of, types.SetType):
        return (frozenset(number for one in value for number in numbers_of(of.of, one)),)
    return (list(type(value)).index(value) if isinstance(value, Enum) else int(value),)


class MadeUp(World):
    """One state as Z3 made it up."""

    def __init__(self, model: Any, nodes: int, leaves: Mapping[str, Leaf], ranges: dict[Kind, Sequence[int]]) -> None:
        super().__init__(nodes, leaves, ranges)
        self._model = model
        self._known: dict[tuple[Any, ...], int] = {}

    def constant(self, term: Term) -> int:
        found = self._model.eval(term, True)
        if z3.is_int_value(found):
            return int(found.as_long())
        return int(z3.is_true(found)) if z3.is_bool(found) else place_of(found)

    def held(self, leaf: Leaf, keys: Sequence[Values]) -> Values:
        rows = np.stack([key.ravel() for key in np.broadcast_arrays(*keys)], axis=1) if keys else np.zeros((1, 0), int)
        kinds, where = np.unique(rows, axis=0, return_inverse=True)
        found = np.array([self._read(leaf, tuple(map(int, one))) for one in kinds])
        if leaf.value.sort == z3.BoolSort():
            found = found.astype(np.bool_)
        return found[where.ravel()].reshape(np.broadcast_shapes(*map(np.shape, keys)) if keys else ())

    def _read(self, leaf: Leaf, keys: tuple[int, ...]) -> int:
        if (leaf.name, *keys) not in self._known:
            terms = [_term(kind, key) for kind, key in zip(leaf.keys, keys, strict=True)]
            self._known[leaf.name, *keys] = self.constant(leaf(*terms))
        return self._known[leaf.name, *keys]


@cache
def _term(kind: Kind, value: int) -> Term:
    """A number, or the member of an Enum with this place."""
    if kind.sort == z3.BoolSort():
        return z3.BoolVal(bool(value))
    return z3.IntVal(value) if kind.low is not None else kind.sort.constructor(value)()
