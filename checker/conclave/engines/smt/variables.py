"""State vectors: the Z3 constants that represent one state, named after their cells."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import z3

from conclave.engines.smt import numbers, queue_slots
from conclave.engines.smt.numbers import Number, Term
from conclave.engines.smt.queue_slots import SlotQueue
from conclave.engines.smt.translate import Translated
from conclave.language.data.types import FifoLeaf, ScalarLeaf
from conclave.semantics.transitions.expr import Sort
from conclave.semantics.transitions.system import Cell, CellState, TransitionSystem


def literal(cell: Cell, value: Any) -> Translated:
    """Translate a concrete value of ``cell``."""
    if isinstance(cell.leaf, FifoLeaf):
        return queue_slots.literal(cell.leaf.bits, cell.leaf.capacity, value)
    if cell.is_bool:
        return z3.BoolVal(bool(value))
    return numbers.constant(int(value))


def flatten(cell: Cell, value: Translated) -> list[Term]:
    """Return the terms of a cell's value: at most one for a scalar; for a queue, the flags and then the elements."""
    if isinstance(value, SlotQueue):
        return [*value.used, *value.items]
    if isinstance(value, Number):
        assert isinstance(cell.leaf, ScalarLeaf)
        bounded = numbers.rebound(value, cell.leaf.low, cell.leaf.high)
        return [] if bounded.term is None else [bounded.term]
    return [value]


@dataclass(frozen=True, eq=False)
class StateVector:
    """A symbolic state. ``values`` maps the number of each non-constant cell to its translation."""

    system: TransitionSystem
    values: Mapping[int, Translated]

    @cached_property
    def cell_terms(self) -> dict[int, list[Term]]:
        """The Z3 constants of each cell, by cell number."""
        return {number: flatten(self.system.cells[number], value) for number, value in self.values.items()}

    @cached_property
    def terms(self) -> list[Term]:
        """All Z3 constants, in the order of the cells."""
        return [term for terms in self.cell_terms.values() for term in terms]

    @cached_property
    def all_values(self) -> dict[int, Translated]:
        """The values of all cells, constants included."""
        cells = self.system.cells
        constants = self.system.constants
        return {**self.values, **{number: literal(cells[number], value) for number, value in constants.items()}}

    def read(self, model: z3.ModelRef) -> CellState:
        """Return the cell values in a Z3 model, constants included. Unconstrained variables are 0."""
        values = (model.eval(term, model_completion=True) for term in self.terms)
        return self.cells(int(z3.is_true(value)) if z3.is_bool(value) else value.as_long() for value in values)

    def numbers(self, cells: Sequence[Any]) -> list[int]:
        """Convert cell values to the value of each Z3 constant, with Booleans as 0 or 1."""
        encoded: list[int] = []
        for number, value in self.values.items():
            if isinstance(value, SlotQueue):
                items = cells[number]
                encoded += [k < len(items) for k in range(value.capacity)]
                encoded += [items[k] if k < len(items) else 0 for k in range(len(value.items))]
            elif not isinstance(value, Number):
                encoded.append(int(cells[number]))
            elif value.term is not None:
                # A term holds the distance from the lower bound.
                encoded.append(int(cells[number]) - value.low)
        return encoded

    def cells(self, numbers: Iterable[int]) -> CellState:
        """Convert the values of the Z3 constants to cell values, constants included."""
        cells: list[Any] = [self.system.constants.get(cell.number) for cell in self.system.cells]
        remaining = iter(numbers)
        for number, value in self.values.items():
            if isinstance(value, SlotQueue):
                count = sum([next(remaining) for _ in value.used])
                items = [next(remaining) for _ in value.items]
                cells[number] = tuple(items[:count]) if value.bits else (0,) * count
            elif isinstance(value, Number):
                offset = 0 if value.term is None else next(remaining)
                cells[number] = value.low + offset
            else:
                cells[number] = next(remaining)
        return tuple(cells)


def state_vector(system: TransitionSystem, suffix: str = "") -> StateVector:
    """Create the Z3 constants of one state, such as ``status[2]`` and ``net[0][1].used[0]``, each with ``suffix``."""
    values: dict[int, Translated] = {}
    for number in system.variable_cells:
        cell = system.cells[number]
        leaf = cell.leaf
        if isinstance(leaf, FifoLeaf):
            used = tuple(z3.Bool(f"{cell.name}.used[{k}]{suffix}") for k in range(leaf.capacity))
            slots = range(leaf.capacity if leaf.bits else 0)
            items = tuple(z3.BitVec(f"{cell.name}.item[{k}]{suffix}", leaf.bits) for k in slots)
            values[number] = SlotQueue(leaf.bits, used, items)
        elif cell.kind is Sort.BOOL:
            values[number] = z3.Bool(cell.name + suffix)
        else:
            # A cell with a single value has no bits, and Z3 has no bit vectors of width 0.
            term = z3.BitVec(cell.name + suffix, leaf.bits) if leaf.bits else None
            values[number] = Number(term, leaf.low, leaf.high)
    return StateVector(system, values)
