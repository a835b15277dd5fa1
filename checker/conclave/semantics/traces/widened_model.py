"""What the copies of a model with wider bounds share: whether it has a bound, and how its states carry over."""

from conclave.language.classes.referenced_names import reachable_names
from conclave.language.data import types
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.lifted_bounds import chosen_bounds
from conclave.language.data.types import Plain, Type
from conclave.language.model import Model, State
from conclave.language.rules import within


def embed_state(narrow: Model, wide: Model, state: State) -> State:
    """Convert a state to one of a copy of the model with wider types."""
    values = dict(zip(narrow.variables, state, strict=True))
    return tuple(
        _embed_value(values[name], narrow.variables[name], typ, initial) if name in values else initial
        for (name, typ), initial in zip(wide.variables.items(), next(wide.initial_states()), strict=True)
    )


def has_bound(model: Model) -> bool:
    """Return whether a step may be cut off by a ``within``, or by a bound that Conclave has chosen."""
    return bool(chosen_bounds(model)) or has_within(model)


def has_within(model: Model) -> bool:
    """Return whether a rule may call ``within``, under whatever name."""
    names = reachable_names(type(model), model.rule_names)
    return within.__name__ in names or names.issuperset(within.__code__.co_names)


def _embed_value(value: Plain, narrow: Type, wide: Type, initial: Plain) -> Plain:
    """Convert a value to a wider type. New map keys take their values from ``initial``."""
    if isinstance(narrow, SentSetType):  # a map only to the compiler: its value lists the messages
        return value
    if isinstance(narrow, types.MapType) and isinstance(wide, types.MapType):
        old = dict(zip(narrow.keys, value, strict=True))
        return tuple(
            _embed_value(old[key], narrow.element_type, wide.element_type, new) if key in old else new
            for key, new in zip(wide.keys, initial, strict=True)
        )
    if isinstance(narrow, types.RecordType) and isinstance(wide, types.RecordType):
        return tuple(map(_embed_value, value, narrow.types, wide.types, initial))
    return value
