"""Evaluates formulas in finite structures, many states at once: sampled states, and counterexamples to induction.

A term evaluates to a NumPy array with one axis for the states and one for each variable of the formula, so broadcasting
covers all assignments. The only quantifier that a formula may contain is a majority. ``FiniteStructure`` does the
evaluation, and its subclasses supply the values: ``SampledStates`` from tables, ``CounterexampleToInduction`` from a
solution of Z3.

``numbers_of`` defines how a value of the model is flattened to the integers that the formulas speak of. Validation and
diagnosis use the same encoding.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from functools import cache, reduce
from typing import Any

import numpy as np
import z3
from numpy.typing import NDArray

from conclave.engines.every_n.translation.formulas import range_of
from conclave.engines.every_n.translation.history import History
from conclave.engines.every_n.translation.majorities import majority_body
from conclave.engines.every_n.translation.signature import Leaf, N, ScalarKind, Term, member_terms, members_of
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.translation.vocabulary import Vocabulary
from conclave.language.data import types
from conclave.language.data.data_types import LiteralType
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import Plain
from conclave.language.model import Model

Entries = tuple[tuple[tuple[int, ...], tuple[int, ...]], ...]
"""The value of a state variable, as pairs of keys and the scalar values under them."""

ValueColumn = tuple[Sequence[Plain], NDArray[np.int64]]
"""The distinct values of a state variable, and for each state the index of its value."""

Values = Any
"""A NumPy array of integers or Booleans, with one axis for the states and one per variable of a formula."""

NONE = -(2**40)
"""The integer that represents None in tables."""

COLLECTIONS = (types.SetType, types.FifoType, types.BagType, SentSetType)

_AXES = -1
"""The key under which a cache of values stores the number of variables."""


class FiniteStructure(ABC):
    """States with a fixed number of ``nodes``, in which each integer type has the values in ``ranges``."""

    def __init__(self, nodes: int, leaves: Mapping[str, Leaf], ranges: dict[ScalarKind, range]) -> None:
        self.nodes = nodes
        self.leaves = leaves
        self.ranges = ranges
        self._values: dict[int, dict[int, Values]] = {}
        self._keep_alive: list[Term] = []

    @abstractmethod
    def constant(self, term: Term) -> int:
        """Return the interpretation of a constant."""

    @abstractmethod
    def lookup(self, leaf: Leaf, keys: Sequence[Values]) -> Values:
        """Return the interpretation of ``leaf`` at ``keys``."""

    def evaluate(self, formulas: Sequence[Term], variables: Sequence[tuple[Term, ScalarKind]]) -> list[Values]:
        """Evaluate ``formulas`` in all states, for all values of ``variables``."""
        cache = self._values.setdefault(id(variables), {_AXES: len(variables)})
        all_numbers = sorted({number for numbers in self.ranges.values() for number in numbers})
        domains = (np.array(self.ranges.get(kind, all_numbers), np.int64) for _, kind in variables)
        for (variable, _), values in zip(variables, np.ix_(*domains), strict=True):
            cache.setdefault(variable.get_id(), values[np.newaxis])
        return [self._value(formula, cache) for formula in formulas]

    def _value(self, formula: Term, cache: dict[int, Values]) -> Values:
        value = cache.get(formula.get_id())
        if value is None:
            value = cache[formula.get_id()] = self._compute(formula, cache)
        return value

    def _compute(self, formula: Term, cache: dict[int, Values]) -> Values:
        if z3.is_quantifier(formula):
            return self._holds_for_majority(majority_body(formula), cache)

        kind = formula.decl().kind()
        leaf = self.leaves.get(formula.decl().name())
        parts = [self._value(part, cache) for part in formula.children()]
        if leaf is not None:
            value = self.lookup(leaf, parts)
            if np.ndim(value) and not parts:  # one value per state: add an axis for each variable
                return value.reshape(-1, *[1] * cache[_AXES])
            return value

        if z3.is_int_value(formula):
            return np.int64(formula.as_long())
        if kind in OPERATIONS:
            return OPERATIONS[kind](*parts)
        if kind == z3.Z3_OP_DT_CONSTRUCTOR:
            return np.int64(enum_index(formula))
        return np.int64(self.constant(formula))

    def _holds_for_majority(self, body: Term, cache: dict[int, Values]) -> Values:
        count: Values = 0
        for node in range(self.nodes):
            case = z3.substitute_vars(body, z3.IntVal(node))
            self._keep_alive.append(case)  # Z3 may reuse the id of a freed term
            count = count + np.asarray(self._value(case, cache)).astype(np.int64)
        return 2 * count > self.nodes


def enum_index(member: Term) -> int:
    sort = member.sort()
    return next(k for k in range(sort.num_constructors()) if sort.constructor(k).eq(member.decl()))


OPERATIONS: dict[int, Any] = {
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
    z3.Z3_OP_DISTINCT: np.not_equal,
    z3.Z3_OP_SUB: lambda *parts: reduce(np.subtract, parts),
    z3.Z3_OP_UMINUS: np.negative,
    z3.Z3_OP_IDIV: np.floor_divide,
    z3.Z3_OP_MOD: np.mod,
    z3.Z3_OP_MUL: lambda a, b: a * b,
}
"""The operators that occur in predicates and properties."""


class SampledStates(FiniteStructure):
    """States of one instance, stored as a table per function.

    ``parents``: for history variables, the index of each state's predecessor in its run (its own for a first state).
    """

    def __init__(
        self, model: Model, states: Mapping[str, ValueColumn], rules: TranslatedRules, parents: Sequence[int] = ()
    ) -> None:
        needed = {leaf.variable for leaf in rules.leaves.values()} & states.keys()
        entries = {name: [tuple(entries_of(model.variables[name], v)) for v in states[name][0]] for name in needed}
        declared = [leaf for leaf in rules.leaves.values() if leaf.variable in entries]
        super().__init__(int(model.parameters["n"]), rules.leaves, {})
        self._find_ranges(rules.vocabulary, declared, entries)

        self._tables: dict[str, Values] = {}
        for leaf in declared:
            position = rules.vocabulary.variable_of(leaf).leaves.index(leaf)
            values = self._table(leaf, position, entries[leaf.variable])
            self._tables[leaf.name] = values[states[leaf.variable][1]]
        for history in rules.histories:
            self._tables[history.leaf.name] = self._history_table(history, parents)

    def _find_ranges(self, vocabulary: Vocabulary, leaves: Sequence[Leaf], entries: dict[str, list[Entries]]) -> None:
        """Set the range of each type. An unbounded counter ranges up to its largest sampled value."""
        largest = dict.fromkeys(vocabulary.unbounded, 0)
        smallest = 0
        for variable, first in {leaf.variable: leaf for leaf in leaves}.items():
            parts = vocabulary.variable_of(first).leaves
            kinds = [kind.bare for kind in (*parts[0].keys, *(leaf.value for leaf in parts))]
            for entry in entries[variable]:
                for keys, values in entry:
                    for kind, number in zip(kinds, (*keys, *values), strict=True):
                        if kind in largest and number != NONE:
                            largest[kind] = max(largest[kind], abs(number))
                            smallest = min(smallest, number)

        sizes = self._sizes = {N: self.nodes, **{kind.high: end + 1 for kind, end in largest.items()}}
        for kind in vocabulary.declared.values():
            numbers = range_of(kind, sizes)
            if kind in largest:
                numbers = range(max(numbers.start, smallest), numbers.stop)
            self.ranges[kind] = numbers

    def _table(self, leaf: Leaf, part: int, values: Sequence[Entries]) -> Values:
        """Return the function's table for each of the distinct ``values`` of its variable."""
        dtype = np.bool_ if leaf.value.sort == z3.BoolSort() else np.int64
        table: Values = np.zeros([len(values), *map(self._size, leaf.keys)], dtype)
        rows = [(k, parts[part], *keys) for k, entries in enumerate(values) for keys, parts in entries]
        if rows:
            owners, results, *keys = np.array(rows, np.int64).T
            table[(owners, *map(self._index, leaf.keys, keys))] = results
        return table

    def _size(self, kind: ScalarKind) -> int:
        if kind.low is None:
            return len(members_of(kind.sort))
        return len(self.ranges[kind.bare]) + (kind.optional is not None)

    def _index(self, kind: ScalarKind, key: Values) -> Values:
        """Return the table index of a key. None comes first, and values out of range are clamped."""
        lowest = 0
        if kind.low is not None:
            lowest = self.ranges[kind.bare][0]
            if kind.optional is not None:
                lowest -= 1
        return np.clip(key - lowest, 0, self._size(kind) - 1)

    def _history_table(self, history: History, parents: Sequence[int]) -> Values:
        """Compute a history variable by accumulating the values along each run."""
        states = np.arange(len(parents))
        table = np.zeros((len(parents), *map(self._size, history.leaf.keys)), np.bool_)

        for node in range(self.nodes):
            columns = [self._tables[leaf.name][:, node] for leaf in history.tracked]
            is_some = np.logical_and.reduce([column != NONE for column in columns])
            for guard in history.presence_flags:
                is_some &= self._tables[guard.name][:, node]
            indices = [self._index(kind, column) for kind, column in zip(history.leaf.keys[1:], columns, strict=True)]
            index: Any = (states, node, *indices)
            table[index] = is_some

        # A state has the history of its predecessor, and its own values.
        for state, last in enumerate(parents):
            table[state] |= table[last]
        return table

    def constant(self, term: Term) -> int:
        return self._sizes.get(term, NONE)

    def lookup(self, leaf: Leaf, keys: Sequence[Values]) -> Values:
        table = self._tables[leaf.name]
        if not keys:
            return table
        indices = [self._index(kind, key) for kind, key in zip(leaf.keys, keys, strict=True)]
        states = np.arange(len(table)).reshape(-1, *[1] * (max(np.ndim(key) for key in keys) - 1))
        return table[(states, *indices)]


def map_entries(typ: Any, value: Any) -> Iterator[tuple[tuple[int, ...], Any, Any]]:
    """Yield the keys, the type and the value of each entry of nested maps."""
    if isinstance(typ, types.MapType) and not isinstance(typ, SentSetType):
        for key, item in zip(typ.keys, value, strict=True):
            for keys, entry_type, entry in map_entries(typ.element_type, item):
                yield (*numbers_of(typ.domain, key), *keys), entry_type, entry
    else:
        yield (), typ, value


def entries_of(typ: Any, value: Any) -> Iterator[tuple[tuple[int, ...], tuple[int, ...]]]:
    """Yield the keys of a value with the scalars under them. For sets and links, the elements are the keys."""
    for keys, entry_type, entry in map_entries(typ, value):
        if isinstance(entry_type, COLLECTIONS):
            yield from (((*keys, *numbers_of(element_type(entry_type), element)), (1,)) for element in entry)
        else:
            yield keys, numbers_of(entry_type, entry)


def element_type(collection: Any) -> Any:
    return collection.domain if isinstance(collection, SentSetType) else collection.element_type


def numbers_of(typ: Any, value: Any) -> tuple[Any, ...]:
    """Flatten a value to integers. A set becomes a frozenset of integers."""
    if isinstance(typ, types.OptionalType) and not typ.is_scalar:
        inner = typ.element_type
        return (int(value is not None), *numbers_of(inner, inner.first if value is None else value))
    if isinstance(typ, types.RecordType):
        return tuple(number for part, item in zip(typ.types, value, strict=True) for number in numbers_of(part, item))
    if is_enumeration(typ):
        return (typ.index(value),)
    if value is None:
        return (NONE,)
    if isinstance(typ, types.FifoType):  # inside a message
        first = value[0] if value else typ.element_type.first
        return int(bool(value)), int(first), frozenset(map(int, value))
    if isinstance(typ, types.SetType):
        return (frozenset(number for item in value for number in numbers_of(typ.element_type, item)),)
    return (int(value),)


def is_enumeration(typ: types.Type) -> bool:
    """Return whether the formulas give a type an enumeration sort, whose values are numbered as in ``typ.index``."""
    if isinstance(typ, types.OptionalType):
        return isinstance(typ.element_type, types.BoolType) or is_enumeration(typ.element_type)
    return isinstance(typ, types.EnumType | LiteralType)


class CounterexampleToInduction(FiniteStructure):
    """A single state, read from a Z3 model."""

    def __init__(self, model: Any, nodes: int, leaves: Mapping[str, Leaf], ranges: dict[ScalarKind, range]) -> None:
        super().__init__(nodes, leaves, ranges)
        self._model = model
        self._cache: dict[tuple[Any, ...], int] = {}

    def constant(self, term: Term) -> int:
        value = self._model.eval(term, True)
        if z3.is_int_value(value):
            return int(value.as_long())
        if z3.is_bool(value):
            return int(z3.is_true(value))
        return enum_index(value)

    def lookup(self, leaf: Leaf, keys: Sequence[Values]) -> Values:
        if keys:
            rows = np.stack([key.ravel() for key in np.broadcast_arrays(*keys)], axis=1)
        else:
            rows = np.zeros((1, 0), int)

        # Asking Z3 is slow, so it is asked once for each distinct tuple of keys.
        distinct, inverse = np.unique(rows, axis=0, return_inverse=True)
        values = np.array([self._read(leaf, tuple(map(int, row))) for row in distinct])
        if leaf.value.sort == z3.BoolSort():
            values = values.astype(np.bool_)
        shape = np.broadcast_shapes(*map(np.shape, keys)) if keys else ()
        return values[inverse.ravel()].reshape(shape)

    def _read(self, leaf: Leaf, keys: tuple[int, ...]) -> int:
        if (leaf.name, *keys) not in self._cache:
            self._cache[leaf.name, *keys] = self.constant(leaf(*map(_term, leaf.keys, keys)))
        return self._cache[leaf.name, *keys]


@cache
def _term(kind: ScalarKind, value: int) -> Term:
    return z3.IntVal(value) if kind.low is not None else member_terms(kind.sort)[value]
