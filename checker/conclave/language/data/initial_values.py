"""The sets of initial values of variables, either listed or described symbolically.

``declared_values`` evaluates the ``initial=`` of a declaration, or else combines those of its parts. The result is an
``InitialValues``: a list, all permutations, or all values of the type. The last two can be counted and tested without
being enumerated, since they may be too many for anything but a solver. The initial states of a model are the
combinations of these values that satisfy its ``@initial`` conditions; see ``language/classes/model_state.py``.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum
from itertools import permutations, product
from types import FunctionType
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.base.numerals import plural
from conclave.language.data import domains, types
from conclave.language.data.data_types import ClassType, UnionType, has_union
from conclave.language.data.domains import Domain
from conclave.language.data.expressions import evaluate
from conclave.language.data.types import Plain, Type
from conclave.language.data.values import to_plain
from conclave.language.diagnostics.arity import check_takes_model
from conclave.language.diagnostics.source_positions import position_of

MAX_LISTED_VALUES = 10_000
"""Maximum number of initial values that are enumerated for a union or a product of parts."""


class InitialKind(Enum):
    LISTED = "listed"
    PERMUTATIONS = "permutations"
    ANYTHING = "anything"


@dataclass(frozen=True)
class InitialValues:
    """The initial values of one variable. ``listed`` is empty unless ``kind`` is ``LISTED``."""

    kind: InitialKind
    type: Type
    listed: Sequence[Plain] = ()

    def __iter__(self) -> Iterator[Plain]:
        if self.kind is InitialKind.LISTED:
            return iter(self.listed)
        if self.kind is InitialKind.ANYTHING:
            return self.type.values()
        assert isinstance(self.type, types.MapType)
        return permutations(self.type.element_type.values(), len(self.type.keys))

    @property
    def count(self) -> int:
        if self.kind is InitialKind.LISTED:
            return len(self.listed)
        if self.kind is InitialKind.ANYTHING:
            return self.type.size
        assert isinstance(self.type, types.MapType)
        return math.perm(self.type.element_type.size, len(self.type.keys))

    @property
    def first_only(self) -> InitialValues:
        return InitialValues(InitialKind.LISTED, self.type, (next(iter(self)),))

    def __contains__(self, value: Plain) -> bool:
        """Test membership without enumerating the values."""
        if self.kind is InitialKind.LISTED:
            return value in self.listed
        if not self.type.contains(value):
            return False
        return self.kind is InitialKind.ANYTHING or (isinstance(value, tuple) and len(set(value)) == len(value))


def initial_values(typ: Type, initial: Any, model: Any) -> InitialValues:
    """Evaluate the ``initial=`` argument of a variable; raise ``ModelMistake`` or ``ModelFault`` if it is invalid."""
    if not isinstance(initial, FunctionType):
        return _values_from(typ, evaluate(initial, model.parameters, model), model)

    problem = "the function for initial= is written for a key, but is called with the model"
    try:
        values = _values_from(typ, initial(model), model)
    except Exception:
        check_takes_model(initial, "initial=", _per_key_remedy(typ, model))
        if _is_function_of_key(initial, typ):
            raise ModelMistake(problem, _per_key_remedy(typ, model)) from None
        raise

    if _is_function_of_key(initial, typ):  # ``lambda i: i == 0`` gives every key False
        raise ModelMistake(problem, _per_key_remedy(typ, model), position_of(initial))
    return values


def _is_function_of_key(function: FunctionType, typ: Type) -> bool:
    """Return whether a function maps the keys of a map to different values, which one of the model cannot."""
    if not isinstance(typ, types.MapType):
        return False
    try:
        first, *others = map(function, typ.keys)
        return bool(first == function(typ.keys[0])) and any(value != first for value in others)
    except Exception:
        return False


def _values_from(typ: Type, value: Any, model: Any) -> InitialValues:
    if value is None and not isinstance(typ, types.OptionalType):
        return InitialValues(InitialKind.LISTED, typ, (typ.first,))

    if value is domains.Permutations:
        if not isinstance(typ, types.MapType):
            raise ModelMistake("Permutations are for a Map", "use Anything or Among([...])")
        if typ.element_type.size < len(typ.keys):
            raise ModelMistake(
                f"Permutations give each of {plural(len(typ.keys), 'key')} a value of its own; "
                f"{typ.element_type} has only {typ.element_type.size}",
                "enlarge the type of the values",
            )
        return InitialValues(InitialKind.PERMUTATIONS, typ)

    if value is domains.Anything and has_union(typ):  # Enumerate, since not every combination of leaves is a value.
        if typ.size > MAX_LISTED_VALUES:
            problem = f"{typ} has more than {MAX_LISTED_VALUES} values to start with"
            raise ModelMistake(problem, "list some with Among([...])")
        return InitialValues(InitialKind.LISTED, typ, tuple(typ.values()))
    if value is domains.Anything:
        return InitialValues(InitialKind.ANYTHING, typ)

    if isinstance(value, domains.Among):
        if not value.values:
            raise ModelMistake("Among([]) leaves no initial state", "list one value at least")
        listed = dict.fromkeys(_to_initial_value(typ, choice, model) for choice in value.values)
        return InitialValues(InitialKind.LISTED, typ, tuple(listed))
    if isinstance(value, domains.Initial):
        raise ModelMistake(f"{value!r} is no initial value", "use Permutations, Anything or Among([...])")
    return InitialValues(InitialKind.LISTED, typ, (_to_initial_value(typ, value, model),))


def _per_key_remedy(typ: Type, model: Any) -> str:
    """Return how to give each key of a map its own initial value; empty for another type."""
    values = "..."
    domains_of_keys = []
    while isinstance(typ, types.MapType):
        is_nodes = hasattr(type(model), "Node") and model.Node == typ.domain
        domains_of_keys.append("m.Node" if is_nodes else f"range({len(typ.keys)})")
        typ = typ.element_type
    for key, keys in reversed(list(zip("ijklpq", domains_of_keys, strict=False))):
        values = f"[{values} for {key} in {keys}]"
    return f"for a value per key, write initial=lambda m: {values}" if domains_of_keys else ""


def declared_values(typ: Type, decl: Domain[Any], model: Any) -> InitialValues:
    """Return the initial values of a declaration, falling back on those of the declarations nested in it.

    Raises the same errors as ``initial_values``.
    """
    initial = getattr(decl, "initial", None)
    if initial is None and isinstance(decl, domains.Variable):
        return declared_values(typ, decl.of, model)

    parts: list[InitialValues] = []
    if initial is None and isinstance(decl, domains.Map) and isinstance(typ, types.MapType):
        parts = [declared_values(typ.element_type, decl.of, model)] * len(typ.keys)
    elif isinstance(decl, domains.Record) and isinstance(typ, types.RecordType) and not isinstance(typ, UnionType):
        parts = _field_values(typ, decl, model)

    if not parts:
        values = initial_values(typ, initial, model)
        if values.kind is not InitialKind.LISTED:
            domains.finite_domain(decl, "a variable that starts with any value")
        return values

    if all(part.kind is InitialKind.ANYTHING for part in parts):
        return InitialValues(InitialKind.ANYTHING, typ)
    if math.prod(part.count for part in parts) > MAX_LISTED_VALUES:
        problem = f"the parts of {typ} start in more than {MAX_LISTED_VALUES} ways"
        raise ModelMistake(problem, "give initial= for the whole variable")
    return InitialValues(InitialKind.LISTED, typ, tuple(product(*parts)))


def _field_values(typ: types.RecordType, decl: domains.Record, model: Any) -> list[InitialValues]:
    """Return the initial values of each field of a record. A default in its class takes precedence."""
    parts = []
    for (name, field), field_type in zip(decl.fields.items(), typ.types, strict=True):
        if isinstance(decl, domains.ClassRecord) and name in decl.defaults:
            parts.append(decl.for_field(name, initial_values, field_type, decl.defaults[name], model))
        else:
            parts.append(declared_values(field_type, field, model))
    return parts


def _to_initial_value(typ: Type, value: Any, model: Any) -> Plain:
    """Convert to a plain value. A map accepts a mapping, a sequence with one value per key, or one value for all."""
    value = evaluate(value, model.parameters)
    if isinstance(value, FunctionType):
        remedy = "give one function for the whole variable: initial=lambda m: [...]"
        raise ModelMistake("a function inside of an initial value", remedy)
    if isinstance(value, domains.Initial):
        problem = f"{value!r} inside of an initial value"
        raise ModelMistake(problem, "give it for the whole variable; list other combinations with Among([...])")
    if not isinstance(typ, types.MapType):
        if isinstance(value, list | tuple) and not hasattr(value, "_fields"):
            value = [evaluate(part, model.parameters) for part in value]
        return to_plain(typ, value)

    if isinstance(value, Mapping):
        missing = [key for key in typ.keys if key not in value]
        unknown = [key for key in value if key not in typ.keys]
        if missing or unknown:
            problem = f"no value for {typ.domain.show(missing[0])}" if missing else f"{unknown[0]!r} is no key"
            remedy = "give a value for every key of the map, and for no other" if value else domains.DICT_REMEDY
            raise ModelMistake(f"{problem} of {typ}", remedy)
        return tuple(_to_initial_value(typ.element_type, value[key], model) for key in typ.keys)

    if isinstance(value, list | tuple) and _is_per_key(typ, value):
        if len(value) != len(typ.keys):
            raise ModelMistake(
                f"{plural(len(value), 'value')} for the {plural(len(typ.keys), 'key')} of {typ}",
                "give one for each key",
            )
        return tuple(_to_initial_value(typ.element_type, part, model) for part in value)
    return (_to_initial_value(typ.element_type, value, model),) * len(typ.keys)


def _is_per_key(typ: types.MapType, value: list[Any] | tuple[Any, ...]) -> bool:
    """Return whether a sequence lists one value per key, rather than being the value of every key."""
    inner = typ.element_type
    while isinstance(inner, types.OptionalType | types.MapType):
        inner = inner.element_type

    # A tuple or a list can also be one value of a record, a bag or a queue.
    if isinstance(inner, ClassType | UnionType) and isinstance(value, tuple):
        return not hasattr(value, "_fields") and getattr(inner, "cls", None) is not tuple
    if not isinstance(inner, types.BagType | types.FifoType):
        return True
    return len(value) == len(typ.keys) and all(isinstance(part, list | tuple) for part in value)
