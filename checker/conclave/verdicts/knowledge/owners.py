"""Which node a cell belongs to: the outermost key on the way to it that stands for a node."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby
from types import FunctionType
from typing import Any

from conclave.language.classes.bytecode import is_environment_class
from conclave.language.classes.marks import mark_value
from conclave.language.data.domains import Map, Range, Record, Variable, as_domain, is_same_domain
from conclave.language.data.types import MapType, Plain, RecordType, Type
from conclave.language.model import Model
from conclave.language.network import Network
from conclave.language.params import Parameter
from conclave.language.party import Parties
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.transitions.system import Cell

_OF_THE_SERVICE = ("noted", "watches", "has_event", "has_read", "has_session", "session_left")
"""What ``Coordination`` keeps about each of its clients."""


def owners_of(model: Model, cells: Sequence[Cell], writers: Mapping[int, set[Plain]]) -> dict[int, Plain]:
    """Return the node of each cell that has one. A link belongs to its source.

    writers: for each cell, the nodes whose steps change it.
    """
    nodes = _node_domains(model)
    parties = model.party_type or ()
    timers = timing_of(model).timers.values()

    owners: dict[int, Plain] = {}
    for name, own in groupby(cells, lambda cell: cell.variable):
        numbers = [cell.number for cell in own]
        declaration: Any = model.declared_variables.get(name)
        if declaration is None:
            keys = [t.process.value for t in timers if t.timeout.waited == name and t.process is not None]
            keys = [None if key in parties else key for key in keys]
        elif name in _OF_THE_SERVICE and is_of_environment(model, name):
            continue
        else:
            keys = list(_leaf_owners(declaration, model.variables[name], nodes))
            if all(key is None for key in keys) and not is_of_environment(model, name):
                keys = _sole_writers(model.variables[name], [writers.get(number, set()) for number in numbers])
        owners |= {number: key for number, key in zip(numbers, keys, strict=False) if key is not None}
    return owners


def is_of_environment(model: Model, variable: str) -> bool:
    declarer = next((base for base in type(model).__mro__ if variable in vars(base)), None)
    return declarer is None or is_environment_class(declarer)


def _node_domains(model: Model) -> list[Any]:
    """Return ``Node``, and the other types whose members take steps or receive messages."""
    cls = type(model)
    domains = [as_domain(vars(base)["Node"]) for base in cls.__mro__ if "Node" in vars(base)]
    domains += [end for net in model.declared_variables.values() if isinstance(net, Network) for end in net.ends]
    for rule in model.rules:
        if rule.is_node_step and rule.actor is not None and rule.network is None and rule.name in cls.rule_names:
            domains.append(mark_value(cls, rule.name).parameters[rule.parameters[rule.actor].name])
    return [domain for domain in domains if not isinstance(domain, Parties)]


def _sole_writers(typ: Type, writers: Sequence[set[Plain]]) -> list[Plain]:
    """The keys of a map of any type stand for nodes if several write to it, each under its own number alone."""
    if not isinstance(typ, MapType):
        return []
    keys = [key for key in typ.keys for _ in typ.element_type.leaves]
    nodes = set[Plain]().union(*writers)
    if len(nodes) < 2 or any(found - {key} for key, found in zip(keys, writers, strict=True)):
        return []
    return [key if key in nodes else None for key in keys]


def _leaf_owners(declaration: Any, typ: Type, nodes: Sequence[Any]) -> Iterator[Plain]:
    if isinstance(declaration, Variable):
        yield from _leaf_owners(declaration.of, typ, nodes)
    elif isinstance(declaration, Map | Network) and isinstance(typ, MapType):
        if isinstance(declaration, Network) or any(_is_alike(declaration.domain, node) for node in nodes):
            yield from (key for key in typ.keys for _ in typ.element_type.leaves)
        elif isinstance(declaration.domain, Parties):
            yield from [None] * len(typ.leaves)
        else:
            yield from list(_leaf_owners(declaration.of, typ.element_type, nodes)) * len(typ.keys)
    elif isinstance(declaration, Record) and isinstance(typ, RecordType):
        for field, part in zip(declaration.fields.values(), typ.types, strict=True):
            yield from _leaf_owners(field, part, nodes)
    else:
        yield from [None] * len(typ.leaves)


def _is_alike(domain: Any, node: Any) -> bool:
    """Another ``Range(n)`` means the nodes too, but another ``Range(3)`` may have their size by chance."""
    if isinstance(domain, Range) and isinstance(node, Range) and not isinstance(node.high, int):
        return domain.low is node.low and _source_of(domain.high) == _source_of(node.high)
    return is_same_domain(domain, node)


def _source_of(bound: Any) -> object:
    """Equate a parameter, its redeclaration in a subclass, and a function that only returns it."""
    if isinstance(bound, Parameter):
        return bound.name
    if isinstance(bound, FunctionType) and bound.__code__.co_code == (lambda m: m.n).__code__.co_code:
        return bound.__code__.co_names[0]
    return id(bound)
