"""``Counter``: unbounded counters, such as terms, ballots, epochs, tickets and logical clocks.

Counters are only compared with each other, copied and increased. Two states that differ by a uniform shift of the
counters therefore behave the same, and share one *normal form*, in which the smallest counter is 0.
"""

import sys
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from itertools import chain
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.data import types
from conclave.language.data.domains import Bound, Domain, Integer, Map, as_domain, is_same_domain
from conclave.language.data.expressions import evaluate
from conclave.language.data.lifted_bounds import absolute_limit, is_saturated, lifted_spread
from conclave.language.data.shallow_copy import shallow_copy
from conclave.language.data.sizes import all_declarations
from conclave.language.data.types import CounterType, Plain, Type

ENABLED_STEPS = "__enabled__"
"""Attribute that caches a model's enabled steps. The cache depends on which counters the model treats as dead."""

ABSOLUTE_SPREAD = 1 << 12
"""Spread of a model with absolute counters: enough for any printed run, yet few bits."""


def has_absolute_counters(model: Any) -> bool:
    """Return whether the model stores counter values without normalizing them (see ``absolute_counters``)."""
    return bool(absolute_limit(model))


class Counter(Domain[int]):
    """An unbounded counter: ``Term = Counter(spread=3)``, then ``term = Map(Node, Term)``.

    ``+`` increases a counter; ``==``, ``<``, ``max`` and the like compare two; ``-`` gives their distance. Absolute
    values cannot be observed, so infinite runs need only finitely many states.

    Counters of a permanently crashed node are ignored, unless something depends on them.

    If a subclass redeclares it, as in ``Term = Counter(spread=5)``, all inherited declarations use the new one.

    spread: how far a counter can be ahead of the smallest one. A step that goes further is beyond the horizon (see
        ``within``).

    Example, in a model::

        Term = Counter(spread=2)
        term = Map(Node, Term)

        @rule(i=Node)
        def next_term(self, i):
            when(self.term[i] == min(self.term.values()))
            self.term[i] += 1
    """

    def __init__(self, spread: Bound = 3) -> None:
        self.spread = spread

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        effective: Domain[Any] = self._in_effect(type(model))
        if effective is self:
            effective = self._shared(type(model))
        if effective is not self:
            return effective.resolve(known, model)

        spread = evaluate(self.spread, known, model)
        if not isinstance(spread, int) or isinstance(spread, bool) or spread < 1:
            raise ModelMistake(f"spread={spread!r} of a Counter", "give a whole number of at least 1")

        if is_saturated(model):
            return Integer.resolve(known, model)

        # Each declaration gets a number, so that two counters with the same name and spread are different types.
        kinds = vars(model).setdefault("_counters", []) if model is not None else [self]
        if not any(counter is self for counter in kinds):
            kinds.append(self)
        kind = next(k for k, counter in enumerate(kinds) if counter is self)
        spread = lifted_spread(model, spread)
        name = self.name or f"Counter at {self.position}"
        return CounterType(name, absolute_limit(model) or spread, kind, self.name or self._label(type(model)))

    def _label(self, model: type) -> str:
        """Return the counter's name in a module of the model, or else that of the first declaration that uses it."""
        modules = (getattr(sys.modules.get(cls.__module__), "__dict__", {}) for cls in model.__mro__)
        in_modules = (name for module in modules for name, value in module.items() if value is self)
        users = (name for cls in model.__mro__ for name, value in vars(cls).items() if self._is_part_of(value))
        return next(chain(in_modules, users), "a Counter")

    def _is_part_of(self, declared: object) -> bool:
        if not isinstance(declared, Domain):
            return False
        parts = vars(declared).get("fields", vars(declared))
        return declared is self or any(map(self._is_part_of, parts.values()))

    def _shared(self, model: type) -> Domain[Any]:
        """In one version of an upgrade, return the counter that stands for those of this name in all versions."""
        mix = getattr(model, "__mix__", None)
        if mix is None:
            return self
        declared = (one for _, one in all_declarations(mix) if isinstance(one, Counter))
        counters = [one for one in declared if one._in_effect(mix) is one]
        shared = {one.name or one._label(mix): one for one in reversed(counters)}
        return (
            self if any(one is self for one in shared.values()) else shared.get(self.name or self._label(model), self)
        )

    def _in_effect(self, model: type) -> Domain[Any]:
        """Return this counter's redeclaration in a subclass, or else the counter itself."""
        if not self.name:
            return self
        declarations = [vars(cls)[self.name] for cls in model.__mro__ if self.name in vars(cls)]
        is_member = any(declaration is self for declaration in declarations) and isinstance(declarations[0], Domain)
        return declarations[0] if is_member else self


def counters_in(typ: Type) -> frozenset[CounterType]:
    counters: frozenset[CounterType] | None = vars(typ).get("_counters")  # cached, as types hash slowly
    if counters is None:
        counters = vars(typ)["_counters"] = _counters_in(typ)
    return counters


def _counters_in(typ: Type) -> frozenset[CounterType]:
    if isinstance(typ, CounterType):
        return frozenset({replace(typ)})
    parts: tuple[Type, ...] = typ.types if isinstance(typ, types.RecordType) else ()
    if isinstance(typ, types.OptionalType | types.MapType | types.BagType | types.FifoType | types.SetType):
        parts = (typ.element_type,)
    return frozenset[CounterType]().union(*map(counters_in, parts))


def counter_values(typ: Type, value: Plain) -> Iterator[tuple[CounterType, int]]:
    """Yield every counter in ``value``, with its type."""
    if not counters_in(typ) or value is None:
        return
    if isinstance(typ, CounterType):
        yield typ, value
    elif isinstance(typ, types.OptionalType):
        yield from counter_values(typ.element_type, value)
    elif isinstance(typ, types.RecordType):
        for part, item in zip(typ.types, value, strict=True):
            yield from counter_values(part, item)
    else:
        for item in value:
            yield from counter_values(typ.element_type, item)  # type: ignore[attr-defined]


def map_counters(typ: Type, value: Plain, function: Callable[[CounterType, int], int]) -> Plain:
    """Return ``value`` with ``function`` applied to every counter in it."""
    if not counters_in(typ) or value is None:
        return value
    if isinstance(typ, CounterType):
        return function(typ, value)
    if isinstance(typ, types.OptionalType):
        return map_counters(typ.element_type, value, function)
    if isinstance(typ, types.RecordType):
        return tuple(map_counters(part, item, function) for part, item in zip(typ.types, value, strict=True))
    mapped = tuple(map_counters(typ.element_type, item, function) for item in value)  # type: ignore[attr-defined]
    return typ.canonical(mapped) if isinstance(typ, types.BagType) else mapped


def _has_counter_keys(typ: Type) -> bool:
    if isinstance(typ, types.MapType):
        return bool(counters_in(typ.domain)) or _has_counter_keys(typ.element_type)
    if isinstance(typ, types.SetType):
        return bool(counters_in(typ))
    parts = typ.types if isinstance(typ, types.RecordType) else [getattr(typ, "element_type", None)]
    return any(_has_counter_keys(part) for part in parts if isinstance(part, Type))


@dataclass(frozen=True)
class CounterVariable:
    """A state variable that contains unbounded counters.

    place: its index in a state.
    is_per_node: whether it maps nodes to values, and the model reports which nodes are permanently down.
    ignores_dead: whether the entries of such nodes are ignored because nothing depends on them. The compiler determines
        this and sets it in the model of its transition system (see ``ignoring_dead_counters``).
    """

    place: int
    name: str
    type: Any
    is_per_node: bool
    ignores_dead: bool = False


def counter_types(model: Any) -> list[CounterType]:
    """Return the model's counter types, sorted by name."""
    counters = frozenset[CounterType]().union(*(counters_in(var.type) for var in model.counting))
    return sorted(counters, key=lambda counter: (counter.name, counter.kind))


def counter_variables(model: Any, variables: Mapping[str, Type]) -> tuple[CounterVariable, ...]:
    if has_absolute_counters(model):
        return ()

    node = getattr(type(model), "Node", None)
    counter_vars = []
    for index, (name, typ) in enumerate(variables.items()):
        declaration = model.declared_variables.get(name)
        if _has_counter_keys(typ):
            problem = f"{name} uses an unbounded counter as a key or element"
            raise ModelMistake(problem, "keep the numbers as values: Map(Node, Term)", declaration.position)
        if counters_in(typ):
            keys = declaration.domain if isinstance(declaration, Map) else None
            per_node = keys is not None and node is not None and is_same_domain(keys, as_domain(node))
            counter_vars.append(CounterVariable(index, name, typ, per_node and hasattr(model, "never_returns")))
    return tuple(counter_vars)


def ignoring_dead_counters[M](model: M, variables: Collection[str]) -> M:
    """Return a model that ignores the counters of permanently crashed nodes in exactly these variables.

    ``model`` is not changed. A copy shares its types, rules and warnings.
    """
    original: Any = model
    wanted = tuple(replace(var, ignores_dead=var.is_per_node and var.name in variables) for var in original.counting)
    if wanted == original.counting:
        return model

    copy = shallow_copy(model, counting=wanted, _state=dict(original._state))
    vars(copy).pop(ENABLED_STEPS, None)
    return copy


def with_dead_counters_of[M](other: Any, model: M) -> M:
    """Return a model that ignores the same counters as another copy of it does."""
    return ignoring_dead_counters(model, [variable.name for variable in other.counting if variable.ignores_dead])


def dead_indices(model: Any, var: CounterVariable) -> set[int]:
    """Return the indices of the dead counters in a per-node variable: those of permanently crashed nodes."""
    if not var.ignores_dead:
        return set()
    return {k for k, node in enumerate(var.type.keys) if model.never_returns(node)}


def counter_minima(model: Any) -> dict[CounterType, int]:
    """Return the smallest live value of each counter type in the current state."""
    minima: dict[CounterType, int] = {}
    state = model.dump()
    kinds = {kind for var in model.counting for kind in counters_in(var.type)}
    for var in model.counting:
        if len(minima) == len(kinds) and not any(minima.values()):  # every minimum is already 0
            break

        values = [(var.type, state[var.place])]
        if var.ignores_dead:
            dead = dead_indices(model, var)
            values = [(var.type.element_type, value) for k, value in enumerate(state[var.place]) if k not in dead]
        for typ, value in values:
            for counter, number in counter_values(typ, value):
                minima[counter] = min(number, minima.get(counter, number))
    return minima


def reset_dead_counters(model: Any, minima: Mapping[CounterType, int] | None = None) -> tuple[Plain, ...]:
    """Return the current state with each dead counter set to the minimum of its type."""
    state = list(model.dump())
    if minima is None:
        minima = counter_minima(model) if model.counting else {}
    for var in model.counting:
        dead = dead_indices(model, var)
        if dead:
            reset = [
                map_counters(var.type.element_type, value, lambda counter, _: minima.get(counter, 0))
                for value in state[var.place]
            ]
            state[var.place] = tuple(reset[k] if k in dead else value for k, value in enumerate(state[var.place]))
    return tuple(state)


def normal_form(model: Any) -> tuple[Plain, ...]:
    """Return the current state, shifted so that the smallest counter of each type is 0."""
    if not model.counting:
        return tuple(model.dump())
    minima = counter_minima(model)
    state = list(reset_dead_counters(model, minima))
    if not any(minima.values()):
        return tuple(state)

    def shift(counter: CounterType, number: int) -> int:
        return number - minima.get(counter, 0)

    for var in model.counting:
        state[var.place] = map_counters(var.type, state[var.place], shift)
    return tuple(state)
