"""What makes values a state, and an initial one, as conditions.

A state is type-correct: every scalar is within its bounds, every queue, bag and empty optional in its canonical form.
Of initial states nothing is enumerated but the values that a model lists one by one.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations, pairwise
from typing import Any

import z3

from conclave.base.deadline import keep_going
from conclave.compiler.symbolic_values import bool_leaves
from conclave.compiler.system import TransitionSystem
from conclave.language import types
from conclave.language.data_types import UnionType
from conclave.language.model import InitialKind, InitialValues
from conclave.language.types import Type
from conclave.smt import numbers, queue_slots
from conclave.smt.numbers import Number, Term, simplified
from conclave.smt.queue_slots import Queue
from conclave.smt.translate import Translated
from conclave.smt.variables import StateVector


def well_typed(state: StateVector) -> list[Term]:
    """What a state must satisfy to be type-correct, as a list of conditions."""
    return [term for term in (simplified(part) for part in _parts(state.system, state)) if not z3.is_true(term)]


def _parts(system: TransitionSystem, state: StateVector) -> list[Term]:
    cells = state.complete
    return [part for of, numbers_ in system.places.values() for part in typed(of, [cells[n] for n in numbers_])]


def typed(of: Type, leaves: Sequence[Translated]) -> list[Term]:
    """What must hold for the leaves to be those of a value of the type."""
    keep_going()
    if isinstance(of, types.RecordType):
        fields = [leaves[start:end] for start, end in pairwise(of.starts)]
        parts = [p for part, own in zip(of.types, fields, strict=True) for p in typed(part, own)]
        return parts + _typed_union(of, fields) if isinstance(of, UnionType) else parts
    if isinstance(of, types.MapType):
        width = len(of.of.leaves)
        return [p for k in range(len(of.keys)) for p in typed(of.of, leaves[k * width : (k + 1) * width])]
    if isinstance(of, types.OptionalType) and not of.is_scalar:
        blank = [equals(leaf, value) for leaf, value in zip(leaves[1:], of.of.split(of.of.first), strict=True)]
        return [z3.Or(leaves[0], z3.And(blank)), *typed(of.of, leaves[1:])]
    if isinstance(of, types.BagType):
        return _typed_bag(of, leaves)
    if isinstance(of, types.FifoType):
        assert isinstance(leaves[0], Queue)
        return _typed_queue(of, leaves[0])
    leaf = leaves[0]
    if not isinstance(leaf, Number):
        return []
    bounds = of.scalar_leaves[0]
    if leaf.term is None:
        return [z3.BoolVal(bounds.low <= leaf.low <= bounds.high)]
    if leaf.low + (1 << leaf.width) - 1 <= bounds.high:
        return []
    return [z3.ULE(leaf.term, bounds.high - leaf.low)]


def _typed_union(of: UnionType, fields: Sequence[Sequence[Translated]]) -> list[Term]:
    """A value has the fields of its class, and no others."""
    parts = []
    for k, (variant, places) in enumerate(zip(of.variants, of.places, strict=True)):
        own = dict(zip(places, variant.types, strict=True))
        demands = [z3.Not(equals(fields[at][0], 0)) for at in places if own[at] != of.types[at]]
        for at, part in enumerate(of.types[1:], start=1):
            demands += map(equals, fields[at], part.split(part.first)) if at not in own else []
        parts.append(z3.Implies(equals(fields[0][0], k), z3.And(demands)))
    return parts


def _typed_bag(of: types.BagType, slots: Sequence[Translated]) -> list[Term]:
    parts: list[Term] = []
    for k, slot in enumerate(slots):
        assert isinstance(slot, Number)
        if k:
            before = slots[k - 1]
            assert isinstance(before, Number)
            parts.append(numbers.at_most(slot, before))
        if slot.term is not None:
            parts.append(z3.ULE(slot.term, slot.high - slot.low))
        element = numbers.rebound(slot, 1, slot.high) if slot.high > 1 else numbers.constant(1)
        packed = numbers.add(element, numbers.constant(-1), 0, max(slot.high, 1) - 1)
        inside = _typed_element(of.of, packed)
        if inside:
            parts.append(z3.Or(numbers.equal(slot, numbers.constant(0)), z3.And(inside)))
    return parts


def _typed_queue(of: types.FifoType, queue: Queue) -> list[Term]:
    parts: list[Term] = []
    for k, used in enumerate(queue.used):
        if k:
            parts.append(z3.Implies(used, queue.used[k - 1]))
        if queue.bits:
            packed = Number(queue.items[k], 0, (1 << queue.bits) - 1)
            parts.append(z3.Or(used, queue.items[k] == 0))
            inside = _typed_element(of.of, packed)
            if inside:
                parts.append(z3.Implies(used, z3.And(inside)))
    return parts


def _typed_element(of: Type, packed: Number) -> list[Term]:
    """What must hold for a number to be the packed form of a value of the type."""
    found, shift = [], 0
    for bounds in of.scalar_leaves:  # with bounds as wide as their bits allow
        bits = numbers.extract(packed, shift, bounds.bits) if bounds.bits else numbers.constant(0)
        found.append(
            Number(bits.term, bounds.low, bounds.low + bits.high) if bounds.bits else numbers.constant(bounds.low)
        )
        shift += bounds.bits
    lengths: list[Term] = []

    def queue(leaf: types.FifoLeaf, length: Number, places: list[Number]) -> Queue:
        lengths.append(numbers.at_most(length, numbers.constant(leaf.capacity)))
        used = tuple(numbers.at_most(numbers.constant(k + 1), length) for k in range(leaf.capacity))
        return Queue(leaf.bits, used, tuple(one.term for one in places) if leaf.bits else ())

    pairs = zip(of.gathered(found, queue), bool_leaves(of), strict=True)
    return lengths + typed(
        of, [numbers.equal(leaf, numbers.constant(1)) if is_bool else leaf for leaf, is_bool in pairs]
    )


def equals(leaf: Translated, value: Any) -> Term:
    """Whether a leaf holds a value."""
    if isinstance(leaf, Queue):
        known = queue_slots.literal(leaf.bits, leaf.capacity, value)
        pairs = zip((*leaf.used, *leaf.items), (*known.used, *known.items), strict=True)
        return z3.And([mine == other for mine, other in pairs])
    if isinstance(leaf, Number):
        return numbers.equal(leaf, numbers.constant(value))
    return leaf if value else z3.Not(leaf)


# Initial states.


def initial_conditions(state: StateVector) -> list[Term]:
    """What a state must satisfy to be an initial one, as a list of conditions."""
    system = state.system
    cells = state.complete
    parts = well_typed(state)
    for name, (_, places) in system.places.items():
        if all(place in system.constants for place in places):
            continue
        values = system.model.initial_values[name]
        parts.append(_initial(values, [cells[place] for place in places]))
    return [part for part in (simplified(part) for part in parts) if not z3.is_true(part)]


def _initial(values: InitialValues, leaves: Sequence[Translated]) -> Term:
    if values.kind is InitialKind.ANYTHING:
        return z3.BoolVal(True)
    if values.kind is InitialKind.PERMUTATIONS:
        assert isinstance(values.type, types.MapType)
        width = len(values.type.of.leaves)
        groups = [leaves[k : k + width] for k in range(0, len(leaves), width)]
        return z3.And([z3.Not(_same(a, b)) for a, b in combinations(groups, 2)])
    return z3.Or([_holds(values.type.split(value), leaves) for value in values.listed])


def _holds(plain: Sequence[Any], leaves: Sequence[Translated]) -> Term:
    keep_going()
    return z3.And([equals(leaf, value) for leaf, value in zip(leaves, plain, strict=True)])


def _same(a: Sequence[Translated], b: Sequence[Translated]) -> Term:
    keep_going()
    return z3.And([_equal(x, y) for x, y in zip(a, b, strict=True)])


def _equal(x: Translated, y: Translated) -> Term:
    if isinstance(x, Number) and isinstance(y, Number):
        return numbers.equal(x, y)
    if isinstance(x, Queue) and isinstance(y, Queue):
        return z3.And([p == q for p, q in zip((*x.used, *x.items), (*y.used, *y.items), strict=True)])
    return x == y
