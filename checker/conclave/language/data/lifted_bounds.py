"""The sizes of a *lifted* model: one that ignores ``within``, and has room for the numbers beyond it.

Those of a *saturated* model, whose growing numbers the explorer keeps finite (``semantics/interpreter/gaps.py``). Its
counters are ``int``s, and so are the ranges that are ``UNBOUNDED``. It may ignore the ``within`` of some lines.

These marks are sizes, so that copies and serialized traces keep them.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from conclave.language.data.sizes import all_declarations, size_overrides

LIFTED = "lifted bounds"
"""Name of the size that marks a lifted model. Its value is the room for a number without a bound."""
UNBOUNDED = 0
"""As the size of a ``Range``: it has no upper end. Any other size is the number of values that it gains."""
SATURATED = "saturated"
"""Name of the size that marks a saturated model. Its value is the limit of a gap."""
IN_PLACE_OF_BOUNDS = "in place of bounds"
"""Name of the size that marks a saturated copy of a model that has a horizon of its own."""
LIFTED_LINE = "lifted line "
"""Prefix of the sizes that name these lines."""
CHOSEN_BOUND = "bound of "
"""Prefix of the size by which Conclave bounds a growing ``int``. The name of its slot follows."""
FIRST_BOUND = 16
KNOWN_PROGRESS = "known progress"
"""Name of the size that marks a bounded copy whose properties no saturated run violates. Its bounds hide no loop."""
WIDENED = "widening of bounds"
"""Name of the size by which all spreads and ceilings are multiplied."""
_CEILING = "ceiling of "


class Ceiling(int):
    """The end of a type that stands for unbounded numbers. It limits how they are stored, not the algorithm."""


def is_lifted(model: Any) -> bool:
    return hasattr(model, "parameters") and LIFTED in size_overrides(model)


def lifted_end(model: Any, end: int) -> int:
    """Return the end of ``int`` in ``model``."""
    return Ceiling(end) if is_lifted(model) else end


def lifted_spread(model: Any, spread: int) -> int:
    """Return the spread of a counter in ``model``."""
    if hasattr(model, "parameters"):
        spread *= widening_of(model)
    return Ceiling(max(spread, size_overrides(model)[LIFTED] - 1)) if is_lifted(model) else spread


def range_size_name(model: Any, declaration: Any) -> str:
    """Return the name of the size that extends a ``Range`` in a lifted model; "" if no variable uses the range."""
    declarations = enumerate(all_declarations(type(model)))
    return next((f"range {k}" for k, (_, other) in declarations if other is declaration), "")


def with_longer_ranges(sizes: Mapping[str, int], amount: int) -> dict[str, int]:
    """Return sizes in which each ``Range`` that has gained some values gains ``amount`` more."""
    return {name: size + amount if size and name.startswith("range ") else size for name, size in sizes.items()}


def range_end(model: Any, size_name: str, end: int) -> int:
    """Return the largest value of a ``Range`` in a lifted model."""
    sizes = size_overrides(model)
    if sizes.get(size_name) == UNBOUNDED:
        return Ceiling(end + sizes[LIFTED])
    return end + sizes.get(size_name, 0)


def absolute_limit(model: Any) -> int:
    """Return the largest absolute counter value, or 0 if the model normalizes its counters."""
    return getattr(type(model), "__counts_on__", 0)


def is_saturated(model: Any) -> bool:
    return hasattr(model, "parameters") and bool(size_overrides(model).get(SATURATED))


def first_gap(model: Any) -> int:
    """Return the first limit of a gap. A blurred gap costs more states than a wide one, and each node may add 1."""
    nodes = model.parameters.get("n")
    return max(3, nodes) if type(nodes) is int else 3


def replaces_bounds(model: Any) -> bool:
    return IN_PLACE_OF_BOUNDS in size_overrides(model)


def has_known_progress(model: Any) -> bool:
    return bool(size_overrides(model).get(KNOWN_PROGRESS))


def lifted_lines(model: Any) -> set[int]:
    return {line for name, line in size_overrides(model).items() if name.startswith(LIFTED_LINE)}


def chosen_bounds(model: Any) -> dict[str, int]:
    """Return the value that each slot must not reach. It is negative for a number that falls."""
    sizes = {} if is_lifted(model) else size_overrides(model)
    bounds = {name: size for name, size in sizes.items() if name.startswith(CHOSEN_BOUND)}
    return {name.removeprefix(CHOSEN_BOUND): size * widening_of(model) for name, size in bounds.items()}


def is_widened(model: Any) -> bool:
    return hasattr(model, "parameters") and WIDENED in size_overrides(model)


def widening_of(model: Any) -> int:
    return size_overrides(model).get(WIDENED, 1)


def ceiling_name(variable: str, leaf: int, slot: str) -> str:
    return f"{_CEILING}{variable} {leaf} {slot}"


def ceilings_of(model: Any) -> dict[tuple[str, int], int]:
    """Return a limit for some leaves of variables. A step ignores ``within`` if it starts within all of them."""
    return {(variable, int(leaf)): limit for variable, leaf, _, limit in _ceilings(model)}


def ceilings_by_slot(model: Any) -> dict[str, int]:
    """Return the same limits by the names that the author knows."""
    return {slot: limit for _, _, slot, limit in _ceilings(model)}


def _ceilings(model: Any) -> Iterator[tuple[str, str, str, int]]:
    for name, bound in size_overrides(model).items() if is_widened(model) else ():
        if name.startswith(_CEILING):
            variable, leaf, slot = name.removeprefix(_CEILING).split()
            yield variable, leaf, slot, bound * widening_of(model)


def ignores_bounds(model: Any) -> bool:
    """Return whether each ``within`` is ignored in all states."""
    return is_lifted(model) and not ceilings_of(model)


def slot_name(outer: str, name: str) -> str:
    """Return the name of a *slot*: a variable, a field of records, or a place in the tuples of the slot ``outer``."""
    return f"{outer}[{name}]" if name.isdigit() else name.rpartition(".")[2]
