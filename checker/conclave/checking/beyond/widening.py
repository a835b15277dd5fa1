"""Makes copies of a model whose horizon is several times as far away, and which still have finitely many states."""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.errors import ModelMistake
from conclave.checking.beyond.counting import copy_of
from conclave.checking.lifted.lifting import extensible_ranges, lift
from conclave.checking.lifted.number_flow import bounded_slots, bounds_only_counters, largest_bound
from conclave.checking.timing.own_steps import entry_type
from conclave.checking.timing.variety import leaves_of
from conclave.language.data.lifted_bounds import WIDENED, ceiling_name, is_widened, widening_of
from conclave.language.data.sizes import INITIAL_SIZE, resized
from conclave.language.data.types import IntType
from conclave.language.model import Model
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.verdict import Run


def widened_copies(found: Run, factor: int) -> Iterator[Model]:
    """Yield the best copy first. The compiler may refuse it, as when a property compares a term with a constant."""
    for model in _with_movable_bounds(found):
        with suppress(ModelMistake):  # its messages may have no room
            yield resized(model, {WIDENED: factor * widening_of(model)})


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
    """Without a number to put a ceiling on, the copy has no bounds, and its search ends at a limit on states."""
    slots = bounded_slots(model)
    numbers = {leaf: leaf.type for leaf in leaves_of(model) if leaf.slot in slots and isinstance(leaf.type, IntType)}
    grows_as_needed = bool(numbers) and all(typ.is_open for typ in numbers.values())
    if not grows_as_needed and (lifted := lift(model, {})) is not None:
        own = {
            leaf.type.size_name for leaf in leaves_of(lifted) if leaf.slot in slots and isinstance(leaf.type, IntType)
        }
        ranges = {name: size for name, size in extensible_ranges(lifted).items() if name in own or not numbers}
        model = lift(model, ranges) or lifted

    ceilings: dict[str, int] = {}
    for leaf, typ in numbers.items():
        width = entry_type(model, leaf.variable).width
        places = range(leaf.place, model.variables[leaf.variable].width, width)
        ceilings |= {ceiling_name(leaf.variable, place): bound or typ.most for place in places}
    return resized(model, ceilings)
