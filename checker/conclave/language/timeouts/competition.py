"""``__rivals__``: the parameters with which candidates compete, in a shipped model that is synchronous by default."""

from typing import Any

_RIVALS = "__rivals__"


def competing_timing(model: Any) -> dict[str, Any]:
    """Return those parameters, unless the user has chosen one of them, by a value or in a subclass."""
    cls = type(model)
    values: dict[str, Any] = getattr(cls, _RIVALS, {})
    declarer = next((base for base in cls.__mro__ if _RIVALS in vars(base)), cls)
    is_chosen = any(name in model.__given__ or getattr(cls, name) is not getattr(declarer, name) for name in values)
    return {} if is_chosen else values


def present_timing(model: Any) -> tuple[tuple[str, int], ...]:
    """Return the values that those parameters have in this instance."""
    values = ((name, model.parameters.get(name)) for name in getattr(type(model), _RIVALS, ()))
    return tuple((name, value) for name, value in values if isinstance(value, int))
