"""The sizes of a *lifted* model: one that ignores ``within``, and has room for the numbers beyond it.

Its marks are sizes, so that copies and serialized traces keep them.
"""

from typing import Any

from conclave.language.data.sizes import all_declarations, size_overrides

LIFTED = "lifted bounds"
"""Name of the size that marks a lifted model. Its value is the room for a number without a bound."""
UNBOUNDED = 0
"""As the size of a ``Range``: it has no upper end. Any other size is the number of values that it gains."""


class Ceiling(int):
    """The end of a type that stands for unbounded numbers. It limits how they are stored, not the algorithm."""


def is_lifted(model: Any) -> bool:
    return hasattr(model, "parameters") and LIFTED in size_overrides(model)


def lifted_end(model: Any, end: int) -> int:
    """Return the end of ``int`` in ``model``."""
    return Ceiling(end) if is_lifted(model) else end


def lifted_spread(model: Any, spread: int) -> int:
    """Return the spread of a counter in ``model``."""
    return Ceiling(max(spread, size_overrides(model)[LIFTED] - 1)) if is_lifted(model) else spread


def range_size_name(model: Any, declaration: Any) -> str:
    """Return the name of the size that extends a ``Range`` in a lifted model; "" if no variable uses the range."""
    declarations = enumerate(all_declarations(type(model)))
    return next((f"range {k}" for k, (_, other) in declarations if other is declaration), "")


def range_end(model: Any, size_name: str, end: int) -> int:
    """Return the largest value of a ``Range`` in a lifted model."""
    sizes = size_overrides(model)
    if sizes.get(size_name) == UNBOUNDED:
        return Ceiling(end + sizes[LIFTED])
    return end + sizes.get(size_name, 0)
