"""Makes copies of a model whose horizon is several times as far away, and which still have finitely many states.

A spread is simply multiplied. A ``within`` is any condition, so the copy ignores it, and has a limit of its own: the
spread of counters that replace the bounded numbers, or else a *ceiling* on each of these numbers.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.errors import ModelMistake
from conclave.checking.beyond.counting import copy_of
from conclave.checking.beyond.stored_numbers import stored_numbers
from conclave.checking.lifted.choices import chooses_numbers
from conclave.checking.lifted.lifting import extensible_ranges, lift
from conclave.checking.lifted.number_flow import (
    bounded_slots,
    bounds_only_counters,
    bounds_only_increased,
    largest_bound,
)
from conclave.language.data.lifted_bounds import (
    WIDENED,
    ceiling_name,
    ceilings_of,
    ignores_bounds,
    is_counted,
    is_widened,
    widening_of,
)
from conclave.language.data.sizes import INITIAL_SIZE, resized
from conclave.language.model import Model
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.verdict import Run, Verdict


def widened_copies(found: Run, factor: int) -> Iterator[Model]:
    """Yield the best copy first. The compiler may refuse it, as when a property compares a term with a constant."""
    for model in _with_movable_bounds(found):
        with suppress(ModelMistake):  # its messages may have no room
            yield resized(model, {WIDENED: factor * widening_of(model)})


def may_end_early(copy: Model, proof: Verdict) -> bool:
    """Return whether the numbers of a copy may still end where its ``within`` did, as with ``range(LAST + 1)``.

    Nothing would be cut off then. So each bounded number needs a spread or a ceiling, and runs must reach the latter.
    """
    if not ignores_bounds(copy) and not ceilings_of(copy):
        return False
    has_room = is_counted(copy) or any(limit.kind is LimitKind.WITHIN for limit in proof.limits)
    return not has_room or not bounds_only_increased(copy) or any(chooses_numbers(copy, rule) for rule in copy.rules)


def _with_movable_bounds(found: Run) -> Iterator[Model]:
    model = found.model
    kinds = {limit.kind for verdict in found.verdicts for limit in verdict.limits}
    if is_widened(model) or LimitKind.WITHIN not in kinds:
        yield model
        return

    bound = largest_bound(model)
    copy = copy_of(found, (), [])
    if copy is not None and copy.blank.is_exact and bounds_only_counters(model, copy.blank.ranges):
        with suppress(ModelMistake):
            yield copy.with_spread(bound or INITIAL_SIZE)
    yield _with_ceilings(model, bound)


def _with_ceilings(model: Model, bound: int | None) -> Model:
    """Without a number to put a ceiling on, the copy has no bounds, and its states need not end."""
    slots = bounded_slots(model)
    numbers = [number for number in stored_numbers(model) if number.slot in slots]
    grows_as_needed = bool(numbers) and all(number.type.is_open for number in numbers)
    if not grows_as_needed and (lifted := lift(model, {})) is not None:
        own = {number.type.size_name for number in stored_numbers(lifted) if number.slot in slots}
        ranges = {name: size for name, size in extensible_ranges(lifted).items() if name in own or not numbers}
        model = lift(model, ranges) or lifted

    # A longer range may be the key of a map, whose leaves then move.
    highest = {number.slot: bound or number.type.most for number in numbers}
    limited = (number for number in stored_numbers(model) if number.slot in highest)
    return resized(model, {ceiling_name(one.variable, one.leaf, one.slot): highest[one.slot] for one in limited})
