"""Finds the growing numbers that a model bounds, and makes a saturated copy without those bounds."""

from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from conclave.base.errors import ModelMistake
from conclave.language.data.lifted_bounds import (
    UNBOUNDED,
    first_gap,
    replaces_bounds,
)
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.model import Model
from conclave.questions.lifted.lifting import extensible_ranges, lift_by
from conclave.questions.sizes.growing_numbers import analyze, can_saturate, has_shared_size
from conclave.semantics.interpreter.number_slots import Slot, number_slots
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.widened_model import has_within
from conclave.semantics.transitions.expr import Op, subterms


class BoundedNumbers(NamedTuple):
    """The increased numbers that ``within`` reads, and those that they are copied to or compared with.

    lines: those of the bounds that read nothing else that could grow.
    bound: the largest constant in the bounds.
    are_all: whether each number that a bound reads is among them.
    """

    slots: frozenset[Slot] = frozenset()
    lines: frozenset[int] = frozenset()
    bound: int = 0
    are_all: bool = False


def bounded_numbers(request: Request) -> BoundedNumbers:
    with suppress(ModelMistake):
        if has_within(request.model):
            return _bounded_numbers(request)
    return BoundedNumbers()


def _bounded_numbers(request: Request) -> BoundedNumbers:
    model = request.model
    _, terms, found = analyze(request, lambda slot, _: slot.variable in model.declared_variables)
    numbers = BoundedNumbers(are_all=True)
    for line, conditions in terms.bounds.items():
        read = found.read_by(conditions)
        slots = {slot for uses in read if uses.increase for slot in uses.slots}
        parts = subterms(conditions)
        sides = [side for part in parts if part.op in (Op.EQ, Op.LT, Op.LE) for side in part.args]
        is_liftable = slots and not any(part.op is Op.LENGTH for part in parts)
        numbers = BoundedNumbers(
            slots=numbers.slots | slots,
            lines=numbers.lines | {line} if is_liftable else numbers.lines,
            bound=max([numbers.bound, *(side.data for side in sides if side.is_const and slots)]),
            are_all=numbers.are_all and all(uses.increase for uses in read),
        )
    return numbers


def unbounded_copy(request: Request) -> Model | None:
    """Return None unless the copy can be saturated, and its numbers cannot end where a bound did."""
    model = request.model
    if replaces_bounds(model):
        return None
    bounded = bounded_numbers(request)
    variant = replace(variant_of(model), replaces_bounds=True, gap_limit=first_gap(model))
    with suppress(ModelMistake):
        if bounded.lines and (ranges := _ranges_of(model, bounded)) is not None:
            copy = copy_model(model, sizes=ranges, variant=replace(variant, lifted_lines=bounded.lines))
            if _goes_on(request.about(copy), bounded):
                return copy
        if model.counting:
            return copy_model(model, variant=variant)
    return None


def _ranges_of(model: Model, bounded: BoundedNumbers) -> dict[str, int] | None:
    """Return the sizes that remove the ends of the ranges, unless the algorithm enumerates one."""
    lifted = lift_by(model, {}, room=0, extra_capacity=0)
    if lifted is None:
        return None
    types = [number_slots(lifted)[slot].type for slot in bounded.slots]
    ranges = {typ.size_name: UNBOUNDED for typ in types if not typ.is_open}
    has_negatives = any(typ.least < 0 for typ in types if not typ.is_open)
    return None if has_negatives or not ranges.items() <= extensible_ranges(lifted).items() else ranges


def _goes_on(request: Request, bounded: BoundedNumbers) -> bool:
    """A constant near the bound, as in ``range(LAST_TERM)``, may be a part of that bound."""
    found = analyze(request, has_shared_size).uses
    if not bounded.slots <= found.of.keys():
        return False
    classes = {found.of[slot] for slot in bounded.slots}
    return all(can_saturate(uses) and uses.anchor < max(1, bounded.bound - 1) for uses in classes)
