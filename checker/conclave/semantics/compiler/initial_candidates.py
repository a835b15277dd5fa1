"""Finds the few initial values that the initial conditions may accept, without listing all others.

The values form a tree, in which each level fixes some more bits. A subtree is dropped if interval arithmetic shows that
a condition is false in all its leaves, and that none fails there. The caller still tests the values that remain.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any
from weakref import WeakKeyDictionary

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.base.errors import InternalError, ModelMistake
from conclave.language.data import types
from conclave.language.data.data_types import WideSetType
from conclave.language.data.initial_values import InitialKind, InitialValues
from conclave.language.diagnostics.warnings import with_own_warnings
from conclave.language.model import Model, State
from conclave.semantics.compiler.compile import Compiler
from conclave.semantics.compiler.dead_counters import DeadCounterRead
from conclave.semantics.transitions.batch import Column, Rows
from conclave.semantics.transitions.expr import Op, subterms
from conclave.semantics.transitions.intervals import Boxes, Interval

MAX_CANDIDATES = 500_000
MAX_WORK = 1_000_000_000
"""Limits of ``all_candidates``. A unit of work is one operand in one box, and takes a few nanoseconds."""

_MAX_LISTED = 100_000
_BATCH = 8192
_LEVEL_BITS = 2
_AUDITED_BOXES = 30

_COMPLETE: WeakKeyDictionary[Model, Candidates | None] = WeakKeyDictionary()


class _GiveUp(Exception):
    """The candidates cannot be found in this way."""


@dataclass(frozen=True)
class _Choice:
    """A part of the initial state, whose values are numbered in their order.

    leaves: for each cell, its values by number; or the value with number 0, if they are consecutive.
    rivals: the earlier choices that must have other numbers, in a permutation.
    """

    size: int
    leaves: dict[int, Column | int]
    rivals: range = range(0)

    def values(self, numbers: Column) -> dict[int, Column]:
        return {cell: leaf + numbers if isinstance(leaf, int) else leaf[numbers] for cell, leaf in self.leaves.items()}


class _Tree:
    """A node is a row with a number for each choice. The bits that are not yet fixed are 0."""

    def __init__(self, model: Model, values: Sequence[InitialValues], max_work: float = float("inf")) -> None:
        self._model = model
        self._work_left = max_work
        self._audits_left = _AUDITED_BOXES

        compiler = Compiler(with_own_warnings(model))
        try:
            start = compiler.initial_condition()
        except ModelMistake, DeadCounterRead:  # reported when the model is compiled
            raise _GiveUp from None
        parts = start.value.args if start.value.op is Op.AND else (start.value,)
        conditions = [compiler.terms.or_(part, start.error) for part in parts]
        self._conditions = sorted(conditions, key=lambda condition: len(subterms([condition])))

        self._variables = list(compiler.variable_cells.values())
        self._choices: list[_Choice] = []
        self._fixed: dict[int, Any] = {}
        for initial, (_, cells) in zip(values, self._variables, strict=True):
            self._add_variable(initial, cells)
        read = {expr.data for expr in subterms(conditions) if expr.op is Op.CELL}
        self._fixed_reads = {cell: np.array(self._fixed[cell], np.int64) for cell in read & self._fixed.keys()}

        self._levels = [
            (k, shift)
            for k, choice in enumerate(self._choices)
            for shift in reversed(range(0, max(1, (choice.size - 1).bit_length()), _LEVEL_BITS))
        ]
        """For each level, the choice whose bits it fixes, and how many of them stay open."""

    def _add_variable(self, initial: InitialValues, cells: Sequence[int]) -> None:
        typ = initial.type
        if initial.kind is InitialKind.ANYTHING:
            self._add_anything(typ, cells)
        elif initial.kind is InitialKind.PERMUTATIONS:
            assert isinstance(typ, types.MapType)
            first = len(self._choices)
            for part, part_cells in _parts(typ, cells):
                leaves = _leaf_table(InitialValues(InitialKind.ANYTHING, part), part_cells)
                self._choices.append(_Choice(part.size, leaves, range(first, len(self._choices))))
        elif initial.count == 1:
            self._fixed.update(zip(cells, typ.split(initial.listed[0]), strict=True))
        else:
            self._choices.append(_Choice(initial.count, _leaf_table(initial, cells)))

    def _add_anything(self, typ: types.Type, cells: Sequence[int]) -> None:
        if isinstance(typ, types.MapType | types.RecordType):
            for part, part_cells in _parts(typ, cells):
                self._add_anything(part, part_cells)
        elif isinstance(typ, WideSetType):
            self._choices += [_Choice(2, {cell: 0}) for cell in reversed(cells)]
        elif typ.is_scalar or type(typ) is types.SetType:
            leaf: Any = typ.leaves[0]
            self._choices.append(_Choice(typ.size, {cells[0]: leaf.low}))
        else:
            self._choices.append(_Choice(typ.size, _leaf_table(InitialValues(InitialKind.ANYTHING, typ), cells)))

    def leaves(self) -> Iterator[Rows]:
        """Yield the leaves that remain, in order. Raises ``_GiveUp`` if the work exceeds its limit."""
        stack = [(0, np.zeros((1, len(self._choices)), np.int64))]
        while stack:
            check_deadlines()
            depth, nodes = stack.pop()
            if depth == len(self._levels):
                yield nodes
                continue
            children = self._pruned(self._children(nodes, *self._levels[depth]), *self._levels[depth])
            stack += [(depth + 1, children[k : k + _BATCH]) for k in reversed(range(0, len(children), _BATCH))]

    def _children(self, nodes: Rows, k: int, open_bits: int) -> Rows:
        choice = self._choices[k]
        children = np.repeat(nodes, 1 << _LEVEL_BITS, axis=0)
        children[:, k] += np.tile(np.arange(1 << _LEVEL_BITS) << open_bits, len(nodes))
        self._work_left -= children.size

        exists = children[:, k] < choice.size
        for rival in () if open_bits else choice.rivals:
            exists &= children[:, k] != children[:, rival]
        return children[exists]

    def _pruned(self, nodes: Rows, k: int, open_bits: int) -> Rows:
        """Drop the nodes in which a condition is surely false. Cheap conditions spare the others most of them."""
        boxes = self._boxes(nodes, k, open_bits)
        is_kept = np.ones(len(nodes), bool)
        for condition in self._conditions:
            work = boxes.work
            is_kept &= boxes.bounds(condition).high
            self._work_left -= (boxes.work - work) * len(nodes)
            if self._work_left < 0:
                raise _GiveUp

            if 2 * np.count_nonzero(is_kept) <= len(nodes) > 0:
                self._audit(nodes[np.argmin(is_kept)])
                nodes = nodes[is_kept]
                boxes = self._boxes(nodes, k, open_bits)
                is_kept = np.ones(len(nodes), bool)
            if not len(nodes):
                break
        return nodes[is_kept]

    def _boxes(self, nodes: Rows, k: int, open_bits: int) -> Boxes:
        numbers = np.ascontiguousarray(nodes[:, : k + 1].T)
        exact = dict(self._fixed_reads)
        for choice, column in zip(self._choices, numbers[:k] if open_bits else numbers, strict=False):
            exact |= choice.values(column)
        cells = {cell: Interval(column, column) for cell, column in exact.items() if column.dtype != object}

        choice = self._choices[k]
        if open_bits:
            for cell, first in choice.leaves.items():
                if isinstance(first, int):
                    last = np.minimum(numbers[k] + (1 << open_bits), choice.size) - 1
                    cells[cell] = Interval(first + numbers[k], first + last)
        return Boxes(cells)

    def _audit(self, dropped: Column) -> None:
        """Have the model's Python confirm that the first leaf below a dropped node is no initial state."""
        if self._audits_left:
            self._audits_left -= 1
            (state,) = self.states(dropped[None])
            if self._model.is_initial(state):
                raise InternalError(f"the compiled initial conditions reject {state}, which Python accepts")

    def columns(self, leaves: Rows) -> dict[int, Column]:
        """Return the values of the cells that a choice sets."""
        columns: dict[int, Column] = {}
        for choice, numbers in zip(self._choices, leaves.T, strict=True):
            columns |= choice.values(numbers)
        return columns

    def states(self, leaves: Rows) -> Iterator[State]:
        columns = {cell: column.tolist() for cell, column in self.columns(leaves).items()}
        cells = dict(self._fixed)
        for row in range(len(leaves)):
            cells.update((cell, column[row]) for cell, column in columns.items())
            yield tuple(typ.join([cells[cell] for cell in numbers]) for typ, numbers in self._variables)


def _parts(typ: types.MapType | types.RecordType, cells: Sequence[int]) -> Iterator[tuple[types.Type, Sequence[int]]]:
    start = 0
    for part in [typ.element_type] * len(typ.keys) if isinstance(typ, types.MapType) else typ.types:
        yield part, cells[start : start + len(part.leaves)]
        start += len(part.leaves)


def _leaf_table(initial: InitialValues, cells: Sequence[int]) -> dict[int, Column | int]:
    if initial.count > _MAX_LISTED:
        raise _GiveUp
    rows = [initial.type.split(value) for value in initial]

    table: dict[int, Column | int] = {}
    for cell, leaves in zip(cells, zip(*rows, strict=True), strict=True):
        if isinstance(leaves[0], tuple):
            table[cell] = np.fromiter(leaves, object)
        elif leaves == tuple(range(leaves[0], leaves[0] + len(leaves))):
            table[cell] = int(leaves[0])
        else:
            table[cell] = np.array(leaves, np.int64)
    return table


@dataclass(frozen=True)
class Candidates:
    """All initial states of a model, in order, and perhaps some other states."""

    _tree: _Tree
    _leaves: Rows

    def __len__(self) -> int:
        return len(self._leaves)

    def columns(self) -> dict[int, Column]:
        """Return the values of each cell. A cell with a single initial value may be missing."""
        return self._tree.columns(self._leaves)

    @property
    def first(self) -> State:
        return next(self._tree.states(self._leaves[:1]))


def all_candidates(model: Model) -> Candidates | None:
    """Return None if the candidates are too many or too hard to find. The model must have initial conditions."""
    if model not in _COMPLETE:
        _COMPLETE[model] = _collect(with_own_warnings(model))  # a copy, since the result refers to it
    return _COMPLETE[model]


def _collect(model: Model) -> Candidates | None:
    batches = []
    count = 0
    try:
        tree = _Tree(model, list(model.initial_values.values()), MAX_WORK)
        for batch in tree.leaves():
            batches.append(batch)
            count += len(batch)
            if count > MAX_CANDIDATES:
                return None
    except _GiveUp:
        return None
    return Candidates(tree, np.concatenate(batches)) if batches else None


def candidate_states(model: Model, values: Sequence[InitialValues]) -> Iterator[State] | None:
    """Return the combinations of ``values`` that may be initial states, in order; None if all must be tried."""
    try:
        tree = _Tree(model, values)
    except _GiveUp:
        return None
    return (state for leaves in tree.leaves() for state in tree.states(leaves))
