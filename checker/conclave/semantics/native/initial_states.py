"""Enumerates the initial states of a system as packed words, vectorized with NumPy."""

import math
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import UsageError
from conclave.language.data import types
from conclave.language.model import InitialKind, InitialValues
from conclave.semantics.compiler.size_limits import initial_candidates
from conclave.semantics.native.layout import CellPlace, StateLayout
from conclave.semantics.transitions.system import TransitionSystem

Words = NDArray[np.uint64]
Column = NDArray[Any]


def initial_words(system: TransitionSystem, layout: StateLayout) -> Words:
    """Return one row of words per initial state, in the order of ``system.initial_states()``.

    Some may violate the initial conditions. Raises ``UsageError`` if there are too many to enumerate.
    """
    candidates = initial_candidates(system.model)
    if candidates is not None:
        columns = candidates.columns()
        first = system.encode(candidates.first) + (0,) * len(system.attached)
        for cell in layout.places.keys() - columns.keys():
            (columns[cell],) = _columns([[first[cell]]])
        return _pack(columns, len(candidates), layout)

    if not system.initial_is_enumerable:
        raise UsageError("there are more than ten million initial states: too many to search one by one")

    states = np.zeros((1, layout.words), np.uint64)
    for name, (_, cells) in system.places.items():
        if any(cell in layout.places for cell in cells):
            variable_words = _pack_variable(system.model.initial_values[name], cells, layout)
            # Variables have disjoint bits, so OR combines every state so far with every value of this one.
            states = (states[:, None, :] | variable_words[None, :, :]).reshape(-1, layout.words)
    return np.ascontiguousarray(states)


def _pack_variable(values: InitialValues, cells: Sequence[int], layout: StateLayout) -> Words:
    """Return the packed bits of one variable, with one row per initial value."""
    return _pack(dict(zip(cells, _leaf_columns(values), strict=True)), values.count, layout)


def _pack(columns: Mapping[int, Column], rows: int, layout: StateLayout) -> Words:
    """Pack the values of some cells. A column with a single value stands for all rows."""
    words = np.zeros((rows, layout.words), np.uint64)
    for cell, column in columns.items():
        place = layout.places.get(cell)
        if place is not None:
            for field, part in zip(place.fields, _encode_column(place, column), strict=True):
                words[:, field.word] |= part << np.uint64(field.shift)
    return words


def _encode_column(place: CellPlace, column: Column) -> list[Words]:
    """Encode a column of cell values as one column per bit field."""
    if place.shape is None:
        return [(column - place.low).astype(np.uint64)]
    encoded = [place.encode(value) for value in column]
    return [np.array(part, np.uint64) for part in zip(*encoded, strict=True)]


def _leaf_columns(values: InitialValues) -> list[Column]:
    """Return one column per leaf of the variable, with one row per initial value."""
    if values.kind is InitialKind.PERMUTATIONS:
        assert isinstance(values.type, types.MapType)
        element_type = values.type.element_type
        length = len(values.type.keys)
        rows = [element_type.split(value) for value in element_type.values()]
        order = permutation_table(len(rows), length)
        columns = _columns(rows)
        return [column[order[:, i]] for i in range(length) for column in columns]

    if values.kind is InitialKind.ANYTHING:
        return _all_leaves(values.type)
    return _columns([values.type.split(value) for value in values.listed])


def _columns(rows: Sequence[Sequence[Any]]) -> list[Column]:
    """Transpose rows of leaf values. Columns of queues hold tuples."""
    columns: list[Column] = []
    for values in zip(*rows, strict=True):
        dtype = object if isinstance(values[0], tuple) else np.int64
        column: Column = np.empty(len(values), dtype)
        # One by one, since NumPy would take the tuples for a second dimension.
        for row, value in enumerate(values):
            column[row] = value
        columns.append(column)
    return columns


def permutation_table(n: int, k: int) -> NDArray[np.int64]:
    """Return all k-permutations of ``range(n)``, one per row, in lexicographic order."""
    if k == 0:
        return np.zeros((1, 0), np.int64)
    shorter = permutation_table(n - 1, k - 1)

    blocks = []
    for first in range(n):
        # Renumber the rest so that it skips ``first``, which preserves its order.
        rest = shorter + (shorter >= first)
        blocks.append(np.column_stack([np.full(len(rest), first), rest]))
    return np.concatenate(blocks)


def _all_leaves(value_type: types.Type) -> list[Column]:
    """Return the leaf columns of all values of a type, in order."""
    if isinstance(value_type, types.MapType):
        return _product([_all_leaves(value_type.element_type)] * len(value_type.keys))
    if isinstance(value_type, types.RecordType):
        return _product([_all_leaves(field_type) for field_type in value_type.types])
    if isinstance(value_type, types.ScalarType):
        return [np.arange(value_type.low, value_type.low + value_type.size)]
    return _columns([value_type.split(value) for value in value_type.values()])


def _product(factors: Sequence[list[Column]]) -> list[Column]:
    """Return the columns of the Cartesian product, with the last factor varying fastest."""
    factors = [columns for columns in factors if columns]
    sizes = [len(columns[0]) for columns in factors]

    product = []
    for k, columns in enumerate(factors):
        before = math.prod(sizes[:k])
        after = math.prod(sizes[k + 1 :])
        product += [np.tile(np.repeat(column, after), before) for column in columns]
    return product
