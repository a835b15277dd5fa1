"""The variables of a model as reports show them. Of the clock, that is only how long each timer has waited."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from conclave.language.data.types import IntType, MapType, OptionalType, Plain, RecordType, SetType, Type
from conclave.language.election import Election, identities_of
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.model import Model
from conclave.language.timeouts.suspend_parameters import suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers

_MAX_TEXTS = 1000


class ShownVariable(NamedTuple):
    """``number`` is the variable's place in a state. ``label`` and ``type`` are those for the reader."""

    number: int
    name: str
    label: str
    type: Type


@dataclass(frozen=True)
class _Time(IntType):
    """A number of ticks, which is shown in the author's unit."""

    resolution: int

    def show(self, value: Plain) -> str:
        return str(value * self.resolution)


@dataclass(frozen=True)
class WordedType(IntType):
    """Numbers, some of which are shown as a text."""

    texts: Mapping[int, str] = field(compare=False)

    def show(self, value: Plain) -> str:
        return self.texts.get(value, str(value))


def carries_identities(model: Model, network: str) -> bool:
    """Return whether the messages are declared with the type of the elements of the variable ``identity``."""
    declared = getattr(model.declared_variables.get(network), "carries", None)
    return declared is not None and declared is getattr(model.declared_variables.get("identity"), "of", None)


def shown_content_type(model: Model, network: str) -> Type:
    """Return the type that shows the messages of a network. The label of a step keeps the stored numbers.

    A declared ``Range`` may have a method ``texts``. Nodes are shown by their identities, if there are any.
    """
    typ = model.networks[network].carries
    declared: Any = getattr(model.declared_variables.get(network), "carries", None)
    if isinstance(typ, IntType) and carries_identities(model, network) and typ.size <= _MAX_TEXTS:
        return WordedType(typ.least, typ.most, {c: f"identity {c}" for c in typ.values()})
    nodes = _node_texts(model)
    return _worded(model, typ, declared, nodes) if nodes or hasattr(type(declared), "texts") else typ


def _node_texts(model: Model) -> dict[int, str]:
    """Return how a message shows each node, if a bare index could be taken for an identity."""
    if not isinstance(model, Election):
        return {}
    if given := model.__identities__():
        return dict(enumerate(map(str, given)))
    if fixed := identities_of(model):
        return {i: f"id {identity}" for i, identity in enumerate(fixed)}
    return {i: f"node {i}" for i in range(model.n)} if "identity" in model.variables else {}


def _worded(model: Model, typ: Type, declared: Any, nodes: Mapping[int, str]) -> Type:
    if type(typ) is RecordType:
        fields = ((name, _worded(model, part, declared.fields[name], nodes)) for name, part in typ.fields)
        return replace(typ, fields=tuple(fields))
    if type(typ) is OptionalType or type(typ) is SetType:
        return replace(typ, element_type=_worded(model, typ.element_type, declared.of, nodes))

    if isinstance(typ, IntType) and typ.size > 1 and declared is Election.Node:
        return WordedType(typ.least, typ.most, nodes)
    if isinstance(typ, IntType) and hasattr(type(declared), "texts") and (texts := declared.texts(model)):
        return WordedType(typ.least, typ.most, texts)
    return typ


def shown_variables(model: Model) -> Iterator[ShownVariable]:
    clock = timing_of(model)
    timeouts = {timeout.waited: timeout for timeout in clock.timeouts.values() if not timeout.rule.ends_suspend}
    hidden = hidden_names(model)
    for number, (name, typ) in enumerate(model.variables.items()):
        if name not in hidden:
            yield ShownVariable(number, name, name, typ)
        elif name in timeouts and timeouts[name].has_deadline:
            yield ShownVariable(number, name, f"waited for {timeouts[name].rule.name}", _as_time(typ, clock.resolution))


def hidden_names(model: Model) -> frozenset[str]:
    hidden = frozenset(timing_of(model).variables).union(last_sent_variables(model))
    if suspends_of(model):
        from conclave.language.faults.suspends import SUSPEND_VARIABLES

        hidden = hidden.union(model.variables.keys() & SUSPEND_VARIABLES)
    if not has_drifting_timers(model):
        return hidden
    from conclave.language.timeouts.timer_clocks import remainder_variables

    return hidden.union(name for name, _, _ in remainder_variables(model))


def _as_time(typ: Type, resolution: int) -> Type:
    if isinstance(typ, MapType):
        return MapType(typ.domain, _as_time(typ.element_type, resolution))
    return _Time(0, typ.size - 1, resolution)
