"""``Counter``: numbers that never end, such as terms, ballots, epochs, tickets and logical clocks.

They are only compared with each other, copied and increased. So a state in which all of them are larger by the same
amount behaves alike, and both are kept as one: in their *lowest form*, in which the lowest is 0.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any, TypeVar

from conclave.base.errors import ModelMistake
from conclave.language import types
from conclave.language.domains import Bound, Domain, Map, declared, is_same
from conclave.language.expressions import evaluate
from conclave.language.types import CounterType, Plain, Type

M = TypeVar("M")

ENABLED_STEPS = "__enabled__"
"""Where a model caches the enabled steps of states. They depend on whose counters it ignores."""

ENDLESS = 1 << 12
"""The spread in a model that keeps the numbers themselves: more than a run that is told takes, and few bits."""


def counts_on(model: Any) -> bool:
    """Whether a model keeps the numbers themselves, not the distances between them: see ``real_numbers``."""
    return bool(_counted_to(model))


def _counted_to(model: Any) -> int:
    """Up to where a model keeps the numbers themselves; 0 where it does not."""
    return getattr(type(model), "__counts_on__", 0)


class Counter(Domain[int]):
    """An unbounded counter: ``Term = Counter(spread=3)``, then ``term = Map(Node, Term)``.

    ``+`` makes one larger; ``==``, ``<``, ``max`` and the like compare two; ``-`` tells how far apart they are.
    No number is known by itself, so that runs may go on for ever in finitely many states.

    A number may be ``spread`` ahead of the lowest that there is, at most. A step that goes farther is beyond the
    horizon (see ``within``). What a node holds that is down for good does not count, unless something depends on it.

    A variant may declare it anew, ``Term = Counter(spread=5)``: that is so for all that was declared with it.
    """

    def __init__(self, spread: Bound = 3) -> None:
        self.spread = spread

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        present = self._in_effect(type(model))
        if present is not self:
            return present.resolve(known, model)
        spread = evaluate(self.spread, known, model)
        if not isinstance(spread, int) or isinstance(spread, bool) or spread < 1:
            raise ModelMistake(f"spread={spread!r} of a Counter", "give a whole number of at least 1")
        kinds = vars(model).setdefault("_counters", []) if model is not None else [self]
        if not any(one is self for one in kinds):
            kinds.append(self)
        kind = next(place for place, one in enumerate(kinds) if one is self)
        return CounterType(self.name or f"Counter at {self.position}", _counted_to(model) or spread, kind)

    def _in_effect(self, model: type) -> Domain[Any]:
        """What a variant of a model has declared in the place of this."""
        found = [vars(cls)[self.name] for cls in model.__mro__ if self.name in vars(cls)] if self.name else []
        is_own = any(one is self for one in found) and isinstance(found[0], Domain)
        return found[0] if is_own else self


def counters_in(of: Type) -> frozenset[CounterType]:
    """The kinds of endless numbers that occur in the values of a type."""
    found: frozenset[CounterType] | None = vars(of).get("_counters")  # kept there, as the hash of a type takes long
    if found is None:
        found = vars(of)["_counters"] = _counters_in(of)
    return found


def _counters_in(of: Type) -> frozenset[CounterType]:
    if isinstance(of, CounterType):
        return frozenset({replace(of)})
    parts: tuple[Type, ...] = of.types if isinstance(of, types.RecordType) else ()
    if isinstance(of, types.OptionalType | types.MapType | types.BagType | types.FifoType | types.SetType):
        parts = (of.of,)
    return frozenset[CounterType]().union(*map(counters_in, parts))


def numbers_in(of: Type, value: Plain) -> Iterator[tuple[CounterType, int]]:
    """Every endless number that occurs in a value."""
    if not counters_in(of) or value is None:
        return
    if isinstance(of, CounterType):
        yield of, value
    elif isinstance(of, types.OptionalType):
        yield from numbers_in(of.of, value)
    elif isinstance(of, types.RecordType):
        for part, inner in zip(of.types, value, strict=True):
            yield from numbers_in(part, inner)
    else:
        for inner in value:
            yield from numbers_in(of.of, inner)  # type: ignore[attr-defined]


def moved(of: Type, value: Plain, change: Callable[[CounterType, int], int]) -> Plain:
    """The value with every endless number changed."""
    if not counters_in(of) or value is None:
        return value
    if isinstance(of, CounterType):
        return change(of, value)
    if isinstance(of, types.OptionalType):
        return moved(of.of, value, change)
    if isinstance(of, types.RecordType):
        return tuple(moved(part, inner, change) for part, inner in zip(of.types, value, strict=True))
    found = tuple(moved(of.of, inner, change) for inner in value)  # type: ignore[attr-defined]
    return of.canonical(found) if isinstance(of, types.BagType) else found


def _is_key(of: Type) -> bool:
    """Whether endless numbers are keys of a map, or members of a set."""
    if isinstance(of, types.MapType):
        return bool(counters_in(of.domain)) or _is_key(of.of)
    if isinstance(of, types.SetType):
        return bool(counters_in(of))
    parts = of.types if isinstance(of, types.RecordType) else [getattr(of, "of", None)]
    return any(_is_key(part) for part in parts if isinstance(part, Type))


@dataclass(frozen=True)
class Counting:
    """A variable with endless numbers, and its place in a state.

    has_nodes: whether each node has a value of its own in it, and the model tells who is down for good. is_by_node:
    whether what such nodes have does not count, since nothing depends on it; the compiler finds that out, and says so
    in the model of its transition system (see ``forgetting``).
    """

    place: int
    name: str
    type: Any
    has_nodes: bool
    is_by_node: bool = False


def kinds_of(model: Any) -> list[CounterType]:
    """The kinds of endless numbers that a model has, in the order of their names."""
    found = frozenset[CounterType]().union(*(counters_in(one.type) for one in model.counting))
    return sorted(found, key=lambda one: (one.name, one.kind))


def counting(model: Any, variables: Mapping[str, Type]) -> tuple[Counting, ...]:
    """The variables of a model that hold endless numbers."""
    if counts_on(model):
        return ()
    node = getattr(type(model), "Node", None)
    found = []
    for place, (name, of) in enumerate(variables.items()):
        declaration = model.declared_variables.get(name)
        if _is_key(of):
            raise ModelMistake(
                f"{name} uses an unbounded counter as a key or element",
                "keep the numbers as values: Map(Node, Term)",
                declaration.position,
            )
        if counters_in(of):
            by_node = isinstance(declaration, Map) and node is not None and is_same(declaration.domain, declared(node))
            found.append(Counting(place, name, of, by_node and hasattr(model, "never_returns")))
    return tuple(found)


def forgetting(model: M, variables: Collection[str]) -> M:
    """The same model, but it ignores the counters of permanently crashed nodes in exactly these variables.

    The given model stays as it is. A copy shares its types, rules and warnings.
    """
    original: Any = model
    wanted = tuple(replace(part, is_by_node=part.has_nodes and part.name in variables) for part in original.counting)
    if wanted == original.counting:
        return model
    copy = object.__new__(type(model))
    vars(copy).update(vars(model), counting=wanted, _state=dict(original._state))
    vars(copy).pop(ENABLED_STEPS, None)
    return copy


def lost_in(model: Any, one: Counting) -> set[int]:
    """In a variable in which each node has a value of its own: the places of those that are down for good."""
    return {place for place, node in enumerate(one.type.keys) if model.never_returns(node)} if one.is_by_node else set()


def lowest_numbers(model: Any) -> dict[CounterType, int]:
    """Of each kind the lowest number that anybody can still read in the present state of a model."""
    lowest: dict[CounterType, int] = {}
    state, kinds = model.dump(), {kind for one in model.counting for kind in counters_in(one.type)}
    for one in model.counting:
        if len(lowest) == len(kinds) and not any(lowest.values()):  # none is lower
            break
        values = [(one.type, state[one.place])]
        if one.is_by_node:
            lost = lost_in(model, one)
            values = [(one.type.of, value) for place, value in enumerate(state[one.place]) if place not in lost]
        for of, value in values:
            for counter, number in numbers_in(of, value):
                lowest[counter] = min(number, lowest.get(counter, number))
    return lowest


def forgotten(model: Any, lowest: Mapping[CounterType, int] | None = None) -> tuple[Plain, ...]:
    """The present state of a model, in which nodes that are down for good have the lowest numbers."""
    state = list(model.dump())
    if lowest is None:
        lowest = lowest_numbers(model) if model.counting else {}
    for one in model.counting:
        lost = lost_in(model, one)
        if lost:
            low = [moved(one.type.of, value, lambda counter, _: lowest.get(counter, 0)) for value in state[one.place]]
            state[one.place] = tuple(low[k] if k in lost else value for k, value in enumerate(state[one.place]))
    return tuple(state)


def lowest_form(model: Any) -> tuple[Plain, ...]:
    """The present state of a model in its lowest form."""
    if not model.counting:
        return tuple(model.dump())
    lowest = lowest_numbers(model)
    state = list(forgotten(model, lowest))
    for one in model.counting if any(lowest.values()) else ():
        state[one.place] = moved(one.type, state[one.place], lambda counter, number: number - lowest.get(counter, 0))
    return tuple(state)
