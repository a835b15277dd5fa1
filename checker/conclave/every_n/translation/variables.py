"""The variables of a model are read and written: maps, records, sets and the links of networks."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import z3

from conclave.every_n.translation import queues
from conclave.every_n.translation.changes import Keys, Round, Write, value_after
from conclave.every_n.translation.copies import exact_copies, nothing
from conclave.every_n.translation.counting import known_counts
from conclave.every_n.translation.evidence import ROOM
from conclave.every_n.translation.machine import Machine
from conclave.every_n.translation.operators import as_element, term
from conclave.every_n.translation.places import Elements, Place, Untranslatable
from conclave.every_n.translation.records import OneOf, RecordKind, parts_of, place_of_field
from conclave.every_n.translation.sets import array_elements, is_array, typed
from conclave.every_n.translation.signature import COPIES, TRUE, Kind, Term, as_term

THROUGH_SELF = "change the variable itself: self.x[i].field = ..., self.x[i].add(...)"


def under(run: Machine, place: Place, key: Any) -> Place:
    """What is under a key of a map, or at an index of a queue."""
    if place.is_queue:
        return queues.element_at(run, place, _of_sort(key, z3.IntSort(), place))
    if not place.is_map:
        raise Untranslatable("an index of something that is no map or queue")
    return replace(place, keys=(*place.keys, next_key(place, key)))


def next_key(place: Place, key: Any) -> Term:
    """A value as the next key of a place."""
    return _of_sort(key, place.leaf.keys[len(place.keys)].sort, place)


def _of_sort(key: Any, sort: Any, place: Place) -> Term:
    found = term(key)
    if found.sort() != sort:
        raise Untranslatable(f"which has another type than the keys of {place.leaf.title}")
    return found


def field(place: Place, name: str) -> Place:
    """A field of the record in a place."""
    kind = place.kind
    if not isinstance(kind, RecordKind) or name not in kind.fields:
        raise Untranslatable("which is no field")
    leaves = place.leaves[int(kind.is_optional) :][place_of_field(kind, name)]
    return replace(place, leaves=leaves, kind=kind.fields[name])


def stamp(run: Machine, place: Place) -> dict[str, tuple[Write, ...]]:
    """What has been written to the functions of a place so far."""
    return {leaf.name: run.writes.get(leaf.name, ()) for leaf in place.leaves}


def is_as_stamped(run: Machine, made: Any) -> bool:
    """Whether nothing has been written to some functions since a ``stamp``."""
    return all(len(run.writes.get(name, ())) == len(writes) for name, writes in made.items())


def loaded(run: Machine, place: Place) -> Any:
    """What a place holds now. A map stays a place, which can be read as long as the map does not change."""
    _check_held(run, place)
    if place.is_set:
        return contents(run, place)
    if place.is_queue:
        return queues.elements(run, place)
    if place.is_map:
        return replace(place, held=stamp(run, place))
    if not place.is_value:
        raise Untranslatable(what="a whole network as a value")
    parts = [run.read(leaf, place.keys) for leaf in place.leaves]
    if isinstance(place.kind, Kind):
        return typed(run, parts[0], place.kind)
    return place.kind.value([as_term(part) for part in parts])


def _check_held(run: Machine, place: Place) -> None:
    """A local name holds a copy, which formulas do not keep of a map."""
    if place.held is not None and not is_as_stamped(run, place.held):
        raise Untranslatable("a map that has changed since it got this name", "read it through self")


def contents(run: Machine, of: Place) -> Elements:
    """What is in a set, or on its way over a link, now: whatever is written later."""
    leaf, made = of.leaf, run.writes.get(of.leaf.name, ())
    run.touch(leaf, (*of.keys, *run.some("x", of.kind)[1]))

    def keys(one: Any) -> Keys:
        return (*of.keys, *parts_of(of.kind, one))

    def holds(one: Any) -> Term:
        return z3.And(of.kind.holds(one), as_term(run.held(leaf, keys(one), made)))

    def copies(one: Any) -> Term:
        known = run.vocabulary.constants.get(leaf.name)
        return value_after(leaf, made, keys(one)) if known is None else known

    if not leaf.is_network:
        return Elements(of.kind, holds, is_set=True)
    return Elements(
        of.kind,
        holds,
        may_repeat=True,
        copies=copies if leaf.value is COPIES else None,
        weight=lambda one: exact_copies(leaf, made, keys(one)),
        most=run.vocabulary.capacities.get(leaf.name, ROOM),
    )


def contains(run: Machine, of: Place, value: Any) -> Any:
    """Whether a value is in a set."""
    _check_held(run, of)
    is_one, parts = as_element(of.kind, value)
    found = run.read(of.leaf, (*of.keys, *parts))
    return found if is_one is TRUE else z3.And(is_one, found)


def changeable(place: Any) -> Place:
    """A place that is to be changed."""
    if not isinstance(place, Place) or place.held is not None:
        raise Untranslatable("a change of something that is not reached through self", THROUGH_SELF)
    return place


def put(run: Machine, place: Place, value: Any) -> None:
    """Give a place a value."""
    if place.is_set and isinstance(value, OneOf):
        clear(run, place)
        for element in value:
            include(run, place, element, TRUE)
    elif place.is_set and (isinstance(value, Elements) or is_array(value)):
        _fill(run, place, array_elements(run, value) if is_array(value) else value)
    elif place.is_value:
        for leaf, new in zip(place.leaves, parts_of(place.kind, value), strict=True):
            if leaf.value.bare in run.vocabulary.endless:
                run.demand(new < leaf.value.high)
            for fact in known_counts(run, new):
                run.demand(fact)
            run.write(leaf, Write(run.path, place.keys, new))
    else:
        raise Untranslatable("an assignment of more than a simple value, a record or a set")


def include(run: Machine, of: Place, value: Any, is_in: Term) -> None:
    """Add an element to a set, or discard it."""
    is_one, parts = as_element(of.kind, value)
    run.write(of.leaf, Write(run.path if is_one is TRUE else z3.And(run.path, is_one), (*of.keys, *parts), is_in))


def _fill(run: Machine, place: Place, value: Elements) -> None:
    """Let a set consist of some elements of its own type."""
    if str(value.kind) != str(place.kind):
        raise Untranslatable("an assignment of elements of another type")
    element, parts = run.some("x", place.kind)
    rounds = tuple(Round(one, kind.holds(one)) for one, kind in zip(parts, place.kind.parts, strict=True))
    is_one = z3.And(run.path, *(one.inside for one in rounds))
    run.write(place.leaf, Write(is_one, (*place.keys, *parts), value.holds(element), rounds))


def clear(run: Machine, place: Place, rounds: tuple[Round, ...] = ()) -> None:
    """Nothing is left in a set or on a link."""
    _, parts = run.some("x", place.kind)
    rounds = (*rounds, *(Round(one, kind.holds(one)) for one, kind in zip(parts, place.kind.parts, strict=True)))
    run.write(place.leaf, Write(run.path, (*place.keys, *parts), nothing(place.leaf), rounds))
