"""The sizes of a *lifted* model: one that ignores ``within``, and has room for the numbers beyond it.

Those of a *counted* model, in which some numbers are unbounded counters instead. It reads them in ``within`` as their
distance from the lowest, so a bound limits their spread.

These marks are sizes, so that copies and serialized traces keep them.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from conclave.language.data.sizes import SIZES, all_declarations, size_overrides
from conclave.language.data.types import CounterType

LIFTED = "lifted bounds"
"""Name of the size that marks a lifted model. Its value is the room for a number without a bound."""
UNBOUNDED = 0
"""As the size of a ``Range``: it has no upper end. Any other size is the number of values that it gains."""
COUNTED = "spread of counted numbers"
"""Name of the size that marks a counted model."""
COUNTED_SLOT = "counted "
"""Prefix of the size of a slot that holds a counter. Its value is the same for slots that exchange numbers."""
STRICT = "strict spread"
"""Name of the size that marks a counted model in which only ``within`` may cut off a step."""
LEAST_SPREAD = "least spread"
"""Name of the size that widens the declared counters."""
WIDENED = "widening of bounds"
"""Name of the size by which all spreads and ceilings are multiplied."""
_CEILING = "ceiling of "
_SLOT = "__slot__"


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
        spread = max(spread * widening_of(model), size_overrides(model).get(LEAST_SPREAD, 0))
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


def is_counted(model: Any) -> bool:
    return hasattr(model, "parameters") and COUNTED in size_overrides(model)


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
    """Return whether ``within`` is ignored in all states.

    In a counted model it limits distances. Absolute counters have none, and widened ones have their spread for that.
    """
    if ceilings_of(model):
        return False
    return is_lifted(model) or (is_counted(model) and (bool(absolute_limit(model)) or is_widened(model)))


def slot_name(outer: str, name: str) -> str:
    """Return the name of a *slot*: a variable, a field of records, or a place in the tuples of the slot ``outer``."""
    return f"{outer}[{name}]" if name.isdigit() else name.rpartition(".")[2]


def in_slot(known: Mapping[str, Any], name: str) -> Mapping[str, Any]:
    """Return the parameters with which the type of a variable or a field is resolved."""
    if COUNTED not in known.get(SIZES, ()):
        return known
    return {**known, _SLOT: slot_name(known.get(_SLOT, ""), name)}


def uncounted(known: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the parameters with which a declaration of a counted model gets its declared type."""
    return {**known, SIZES: {}}


def counter_instead(model: Any, known: Mapping[str, Any], size_name: str = "") -> CounterType | None:
    """Return the counter that replaces ``int`` in the slot at hand, or the ``Range`` with this size name."""
    sizes = known.get(SIZES, {})
    if COUNTED not in sizes:
        return None
    kind = sizes.get(COUNTED_SLOT + (size_name or known.get(_SLOT, "")))
    if kind is None:
        return None
    first = next(name for name, value in sizes.items() if name.startswith(COUNTED_SLOT) and value == kind)
    spread = absolute_limit(model) or sizes[COUNTED] * sizes.get(WIDENED, 1)
    return CounterType(first.removeprefix(COUNTED_SLOT), spread, -kind, is_strict=STRICT in sizes)
