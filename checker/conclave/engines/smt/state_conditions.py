"""The type invariant and the initial condition, as Z3 terms.

In a well-typed state, every scalar is within its bounds, and every queue, bag and empty optional is in canonical form.
Initial states are described symbolically, except for the values that a model lists explicitly.
"""

from collections.abc import Sequence
from itertools import combinations, pairwise
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.smt import numbers, queue_slots
from conclave.engines.smt.numbers import Number, Term
from conclave.engines.smt.queue_slots import SlotQueue
from conclave.engines.smt.translate import Translated
from conclave.engines.smt.variables import StateVector
from conclave.language.data import types
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import Type
from conclave.language.model import InitialKind, InitialValues
from conclave.semantics.compiler.typed_values import bool_leaves


def well_typed(state: StateVector) -> list[Term]:
    """Return the conjuncts of the type invariant."""
    cells = state.all_values
    variables = state.system.places.values()
    parts = [part for type_, indices in variables for part in type_constraints(type_, [cells[n] for n in indices])]
    return [term for term in map(z3.simplify, parts) if not z3.is_true(term)]


def type_constraints(type_: Type, leaves: Sequence[Translated]) -> list[Term]:
    """Return the conditions under which ``leaves`` encode a value of the type."""
    check_deadlines()
    if isinstance(type_, types.RecordType):
        fields = [leaves[start:end] for start, end in pairwise(type_.starts)]
        parts = [p for part, field in zip(type_.types, fields, strict=True) for p in type_constraints(part, field)]
        if isinstance(type_, UnionType):
            parts += _typed_union(type_, fields)
        return parts
    if isinstance(type_, types.MapType):
        width = len(type_.element_type.leaves)
        elements = (leaves[k * width : (k + 1) * width] for k in range(len(type_.keys)))
        return [part for element in elements for part in type_constraints(type_.element_type, element)]
    if isinstance(type_, types.OptionalType) and not type_.is_scalar:
        blank = _equals_all(type_.element_type.split(type_.element_type.first), leaves[1:])
        return [z3.Or(leaves[0], blank), *type_constraints(type_.element_type, leaves[1:])]
    if isinstance(type_, types.BagType):
        return _typed_bag(type_, leaves)
    if isinstance(type_, types.FifoType):
        assert isinstance(leaves[0], SlotQueue)
        return _typed_queue(type_, leaves[0])

    leaf = leaves[0]
    if not isinstance(leaf, Number):
        return []
    bounds = type_.scalar_leaves[0]
    if leaf.term is None:
        return [z3.BoolVal(bounds.low <= leaf.low <= bounds.high)]
    if leaf.low + (1 << leaf.width) - 1 <= bounds.high:
        return []  # Every bit pattern is a value.
    return [z3.ULE(leaf.term, bounds.high - leaf.low)]


def _typed_union(value_type: UnionType, fields: Sequence[Sequence[Translated]]) -> list[Term]:
    """Require that a union value has exactly the fields of its variant."""
    parts = []
    for k, (variant, indices) in enumerate(zip(value_type.variants, value_type.field_indices, strict=True)):
        field_types = dict(zip(indices, variant.types, strict=True))
        conditions = [z3.Not(equals(fields[i][0], 0)) for i in indices if field_types[i] != value_type.types[i]]

        for i, part in enumerate(value_type.types[1:], start=1):
            if i not in field_types:  # A field of another variant has its default value.
                conditions += map(equals, fields[i], part.split(part.first))
        parts.append(z3.Implies(equals(fields[0][0], k), z3.And(conditions)))
    return parts


def _typed_bag(value_type: types.BagType, slots: Sequence[Number]) -> list[Term]:
    """Require that the slots descend, so that a bag has one encoding. A slot is 0, or an element's code plus 1."""
    parts: list[Term] = []
    for k, slot in enumerate(slots):
        if k:
            parts.append(numbers.at_most(slot, slots[k - 1]))
        if slot.term is not None:
            parts.append(z3.ULE(slot.term, slot.high - slot.low))
        element = numbers.rebound(slot, 1, slot.high) if slot.high > 1 else numbers.constant(1)
        packed = numbers.add(element, numbers.constant(-1), 0, max(slot.high, 1) - 1)
        if conditions := _typed_element(value_type.element_type, packed):
            parts.append(z3.Or(numbers.equal(slot, numbers.constant(0)), z3.And(conditions)))
    return parts


def _typed_queue(value_type: types.FifoType, queue: SlotQueue) -> list[Term]:
    """Require that the used slots come first and hold elements of the type, and that the others hold 0."""
    parts: list[Term] = []
    for k, used in enumerate(queue.used):
        if k:
            parts.append(z3.Implies(used, queue.used[k - 1]))
        if queue.bits:
            packed = Number(queue.items[k], 0, (1 << queue.bits) - 1)
            parts.append(z3.Or(used, queue.items[k] == 0))
            if conditions := _typed_element(value_type.element_type, packed):
                parts.append(z3.Implies(used, z3.And(conditions)))
    return parts


def _typed_element(value_type: Type, packed: Number) -> list[Term]:
    """Return the conditions under which ``packed`` encodes a value of ``value_type``."""
    scalars = []
    shift = 0
    for bounds in value_type.scalar_leaves:  # widen the bounds to all that the bits can hold
        bits = numbers.extract(packed, shift, bounds.bits) if bounds.bits else numbers.constant(0)
        scalars.append(Number(bits.term, bounds.low, bounds.low + bits.high))
        shift += bounds.bits

    lengths: list[Term] = []

    def queue(leaf: types.FifoLeaf, length: Number, slots: list[Number]) -> SlotQueue:
        lengths.append(numbers.at_most(length, numbers.constant(leaf.capacity)))
        used = tuple(numbers.at_most(numbers.constant(k + 1), length) for k in range(leaf.capacity))
        return SlotQueue(leaf.bits, used, tuple(slot.term for slot in slots) if leaf.bits else ())

    pairs = zip(value_type.unflatten(scalars, queue), bool_leaves(value_type), strict=True)
    leaves = [numbers.equal(leaf, numbers.constant(1)) if is_bool else leaf for leaf, is_bool in pairs]
    return lengths + type_constraints(value_type, leaves)


def equals(leaf: Translated, value: Any) -> Term:
    """Return the condition that ``leaf`` has the concrete ``value``."""
    if isinstance(leaf, SlotQueue):
        return _equal(leaf, queue_slots.literal(leaf.bits, leaf.capacity, value))
    if isinstance(leaf, Number):
        return numbers.equal(leaf, numbers.constant(value))
    return leaf if value else z3.Not(leaf)


# Initial states.


def initial_conditions(state: StateVector) -> list[Term]:
    """Return the conjuncts of the initial condition."""
    system = state.system
    cells = state.all_values
    parts = well_typed(state)
    for name, (_, indices) in system.places.items():
        if not all(n in system.constants for n in indices):
            parts.append(_initial(system.model.initial_values[name], [cells[n] for n in indices]))
    return [part for part in map(z3.simplify, parts) if not z3.is_true(part)]


def _initial(values: InitialValues, leaves: Sequence[Translated]) -> Term:
    if values.kind is InitialKind.ANYTHING:
        return z3.BoolVal(True)
    if values.kind is InitialKind.PERMUTATIONS:
        assert isinstance(values.type, types.MapType)
        width = len(values.type.element_type.leaves)
        groups = [leaves[k : k + width] for k in range(0, len(leaves), width)]
        return z3.And([z3.Not(_all_equal(a, b)) for a, b in combinations(groups, 2)])
    return z3.Or([_equals_all(values.type.split(value), leaves) for value in values.listed])


def _equals_all(values: Sequence[Any], leaves: Sequence[Translated]) -> Term:
    check_deadlines()
    return z3.And([equals(leaf, value) for leaf, value in zip(leaves, values, strict=True)])


def _all_equal(a: Sequence[Translated], b: Sequence[Translated]) -> Term:
    check_deadlines()
    return z3.And([_equal(x, y) for x, y in zip(a, b, strict=True)])


def _equal(x: Translated, y: Translated) -> Term:
    if isinstance(x, Number) and isinstance(y, Number):
        return numbers.equal(x, y)
    if isinstance(x, SlotQueue) and isinstance(y, SlotQueue):
        return z3.And([p == q for p, q in zip((*x.used, *x.items), (*y.used, *y.items), strict=True)])
    return x == y
