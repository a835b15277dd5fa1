"""Matches logged values against values of a model. Logs refer to nodes and enum members by name."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import Enum
from typing import Any

from conclave.base.errors import UsageError
from conclave.language.data import types
from conclave.language.data.types import MapType, Plain, RecordType, Type
from conclave.language.model import Model
from conclave.systems.logs.event import HEARD, SEEN, Event


@dataclass(frozen=True)
class NodeNames:
    """Maps the names in the logs to the nodes of a model."""

    type: Type
    nodes: Mapping[Any, Plain]

    def name_of(self, node: Plain) -> str:
        return next((str(name) for name, candidate in self.nodes.items() if candidate == node), str(node))

    def to_plain(self, typ: Any, logged: Any) -> Plain:
        """Convert a logged value to ``typ``, or raise ``ValueError``. Omitted parts get their first value."""
        if isinstance(typ, types.OptionalType):
            return None if logged is None else self.to_plain(typ.element_type, logged)
        if isinstance(typ, types.RecordType) and isinstance(logged, Mapping):
            return tuple(self.to_plain(t, logged[name]) if name in logged else t.first for name, t in typ.fields)
        if isinstance(typ, types.MapType) and isinstance(logged, Mapping):
            values = {self.to_plain(typ.domain, k): self.to_plain(typ.element_type, v) for k, v in logged.items()}
            return tuple(values.get(key, typ.element_type.first) for key in typ.keys)
        if isinstance(typ, types.SetType) and isinstance(logged, list):
            return frozenset(self.to_plain(typ.element_type, item) for item in logged)

        plain = self.nodes[logged] if typ == self.type and logged in self.nodes else logged
        if isinstance(typ, types.EnumType):
            plain = next((member for member in typ.members if member.name == logged), logged)
        if not typ.contains(plain):
            raise ValueError(f"{logged} is no {typ}")
        return plain

    def matches(self, typ: Type, plain: Plain, logged: Any) -> bool:
        """Return whether ``plain`` matches a logged value, which may omit record fields and map keys."""
        if isinstance(typ, types.OptionalType):
            if plain is None or logged is None:
                return plain is logged
            return self.matches(typ.element_type, plain, logged)
        if isinstance(typ, types.RecordType) and isinstance(logged, Mapping):
            parts = {name: (part, value) for (name, part), value in zip(typ.fields, plain, strict=True)}
            return all(name in parts and self.matches(*parts[name], item) for name, item in logged.items())
        if isinstance(typ, types.MapType) and isinstance(logged, Mapping):
            pairs = list(zip(typ.keys, plain, strict=True))
            return all(
                any(self.matches(typ.domain, k, name) and self.matches(typ.element_type, v, item) for k, v in pairs)
                for name, item in logged.items()
            )

        if isinstance(logged, list) and not typ.is_scalar:
            return len(plain) == len(logged) and self._elements_match(typ, list(plain), logged)
        return self._scalar_matches(typ, plain, logged)

    def _elements_match(self, value_type: Any, elements: list[Plain], logged: list[Any]) -> bool:
        """Return whether the logged elements pair up with ``elements``, in order if the type is ordered."""
        element_type = value_type.element_type
        if isinstance(value_type, types.FifoType | types.MapType):
            return all(self.matches(element_type, value, item) for value, item in zip(elements, logged, strict=True))

        for item in logged:
            index = next((k for k, value in enumerate(elements) if self.matches(element_type, value, item)), None)
            if index is None:
                return False
            del elements[index]
        return True

    def _scalar_matches(self, value_type: Type, plain: Plain, logged: Any) -> bool:
        if value_type == self.type and logged in self.nodes:
            return bool(plain == self.nodes[logged])
        if isinstance(plain, Enum):
            return bool(plain.name == logged)
        return bool(plain == logged) or (isinstance(logged, str) and str(plain) == logged)  # JSON keys are strings

    def result_matches(self, result: Any, logged: Any) -> bool:
        if isinstance(result, Enum):
            return bool(result.name == logged)
        is_name = isinstance(logged, str) and logged in self.nodes
        return bool(result == (self.nodes[logged] if is_name else logged))


def check_event(model: Model, names: NodeNames, event: Event) -> None:
    """Raise ``UsageError`` if an event names what the model does not have: a misspelled name is no violation."""
    rules = [rule.name for rule in model.rules]
    if event.step not in (None, SEEN, HEARD) and event.step not in rules:
        raise _unknown(event, "step", event.step, rules)

    for node in (event.node, event.sender):
        if node is not None and node not in names.nodes:
            problem = f"there is no log of node {node}, only of {', '.join(map(str, names.nodes))}"
            raise UsageError(f"{_location(event)}{problem}: give one for each node")

    _check_variables(model, names, event)
    _check_message_fields(model, event)


def _check_variables(model: Model, names: NodeNames, event: Event) -> None:
    variables = [name for name in model.variables if name not in model.networks]
    for name in (*event.had, *event.has):
        if name not in variables and not _is_node_query(model, name, names.nodes[event.node]):
            raise _unknown(event, "variable", name, variables)

    for name, value in event.given.items():
        value_type: Any = model.variables.get(name)
        if not isinstance(value_type, MapType) or value_type.domain != names.type:
            raise _unknown(event, "variable of a node", name, variables)
        try:
            names.to_plain(value_type.element_type, value)
        except ValueError:
            raise _unknown(event, f"value for {name}", value, [str(value_type.element_type)]) from None


def _check_message_fields(model: Model, event: Event) -> None:
    carried = [links.carries for links in model.networks.values()]
    fields = {name for value_type in carried if isinstance(value_type, RecordType) for name in value_type.names}
    for message in (event.message, event.sent):
        if not isinstance(message, Mapping):
            continue
        for name in message:
            if name not in fields:
                raise _unknown(event, "field of messages", name, sorted(fields))


def _is_node_query(model: Model, name: str, node: Any) -> bool:
    try:
        getattr(model, name)(node)
    except Exception:
        return False
    return True


def _location(event: Event) -> str:
    return f"{event.lines[0].location}: " if event.lines else ""


def _unknown(event: Event, kind: str, name: object, known: Iterable[object]) -> UsageError:
    return UsageError(f"{_location(event)}the model has no {kind} {name}; it has {', '.join(map(str, known))}")
