"""Symbolic reads and writes of state variables: maps, records, sets, network links and queues.

A ``Place`` names a variable or a part of it. Indices and fields narrow a place, ``load`` reads it, and ``put`` writes
it. Nothing is overwritten: a write is added to a list with its path condition, and a read is a case distinction over
the earlier writes (``writes.py``). A write to a whole set is one write with loop variables.

The contents of a set or link remember the writes up to the time of the read, and so behave like a copy. A map does not,
so a local name for a map is refused once the map has changed.
"""

from dataclasses import replace
from typing import Any

import z3

from conclave.engines.every_n.translation.cardinality import cardinality_facts, exact_copies
from conclave.engines.every_n.translation.evidence import DEFAULT_CAPACITY
from conclave.engines.every_n.translation.operators import as_element, term
from conclave.engines.every_n.translation.records import RecordKind, SetLiteral, field_slice, parts_of
from conclave.engines.every_n.translation.sets import as_collection, instantiate, record_element_kind
from conclave.engines.every_n.translation.signature import (
    COPIES,
    FALSE,
    TRUE,
    KindMismatch,
    ScalarKind,
    Term,
    as_term,
    convert,
)
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import (
    DictValue,
    OnLink,
    Place,
    SymbolicCollection,
    Untranslatable,
)
from conclave.engines.every_n.translation.writes import Keys, LoopVariable, Write, value_after
from conclave.language import coordination

THROUGH_SELF = "change the variable itself: self.x[i].field = ..., self.x[i].add(...)"


def subscript(ctx: TranslatorState, place: Place, key: Any) -> Place:
    """Return the entry of a map or queue at ``key``."""
    if place.is_queue:
        return element_at(ctx, place, _checked_key(key, z3.IntSort(), place))
    if not place.is_map:
        raise Untranslatable("an index of something that is no map or queue")
    return replace(place, keys=(*place.keys, next_key(place, key)))


def next_key(place: Place, key: Any) -> Term:
    return _checked_key(key, place.leaf.keys[len(place.keys)].sort, place)


def _checked_key(key: Any, sort: Any, place: Place) -> Term:
    try:
        return convert(term(key), sort)
    except KindMismatch:
        raise Untranslatable(f"which has another type than the keys of {place.leaf.title}") from None


def field(place: Place, kind: RecordKind, name: str) -> Place:
    field_leaves = place.leaves[1:] if kind.is_optional else place.leaves  # the first one says whether it is None
    leaves = field_leaves[field_slice(kind, name)]
    return replace(place, leaves=leaves, kind=kind.fields[name])


def snapshot(ctx: TranslatorState, place: Place) -> dict[str, tuple[Write, ...]]:
    return {leaf.name: ctx.writes.get(leaf.name, ()) for leaf in place.leaves}


def is_unchanged_since(ctx: TranslatorState, earlier: Any) -> bool:
    return all(len(ctx.writes.get(name, ())) == len(writes) for name, writes in earlier.items())


def load(ctx: TranslatorState, place: Place) -> Any:
    """Read a place. A map remains a place, which can be read as long as the map does not change."""
    _check_snapshot(ctx, place)
    if place.is_set:
        return contents(ctx, place)
    if place.is_queue:
        return queue_elements(ctx, place)
    if place.is_map:
        return replace(place, snapshot=snapshot(ctx, place))
    if not place.is_value:
        raise Untranslatable(subject="a whole network as a value")

    parts = [ctx.read(leaf, place.keys) for leaf in place.leaves]
    if isinstance(place.kind, ScalarKind):
        return record_element_kind(ctx, parts[0], place.kind)
    return place.kind.value([as_term(part) for part in parts])


def as_dict(ctx: TranslatorState, mapping: DictValue | Place) -> DictValue:
    """Return a dict as it is, or the current entries of a map."""
    if isinstance(mapping, DictValue):
        return mapping
    keys = as_collection(ctx, mapping)
    key = ctx.fresh("key", keys.kind)
    value = load(ctx, subscript(ctx, mapping, key))
    return DictValue(keys, lambda wanted: instantiate(value, (key, next_key(mapping, wanted))))


def _check_snapshot(ctx: TranslatorState, place: Place) -> None:
    """Refuse a stale alias. In Python the local name holds a copy, which the formulas do not keep."""
    if place.snapshot is not None and not is_unchanged_since(ctx, place.snapshot):
        raise Untranslatable("a set or a map that has changed since it got this name", "read it through self")


def contents(ctx: TranslatorState, place: Place) -> SymbolicCollection:
    """Return the current contents of a set or link. Later writes do not affect the result."""
    leaf = place.leaf
    writes = ctx.writes.get(leaf.name, ())
    ctx.record_read(leaf, (*place.keys, *ctx.fresh_value("x", place.kind)[1]))

    def keys(value: Any) -> Keys:
        return (*place.keys, *parts_of(place.kind, value))

    def is_member(value: Any) -> Term:
        return z3.And(place.kind.contains(value), as_term(ctx.value_after(leaf, keys(value), writes)))

    def copies(value: Any) -> Term:
        constant = ctx.vocabulary.constants.get(leaf.name)
        return value_after(leaf, writes, keys(value)) if constant is None else constant

    if not leaf.is_network:
        return SymbolicCollection(place.kind, is_member, is_set=True)

    return SymbolicCollection(
        place.kind,
        OnLink(place, is_member),
        may_repeat=True,
        copies=copies if leaf.value is COPIES else None,
        weight=lambda value: exact_copies(leaf, writes, keys(value)),
        capacity=ctx.vocabulary.capacities.get(leaf.name, DEFAULT_CAPACITY),
    )


def contains(ctx: TranslatorState, place: Place, value: Any) -> Any:
    _check_snapshot(ctx, place)
    is_present, parts = as_element(ctx, place.kind, value)
    is_member = ctx.read(place.leaf, (*place.keys, *parts))
    return is_member if is_present is TRUE else z3.And(is_present, is_member)


def writable(place: Any) -> Place:
    if not isinstance(place, Place) or place.snapshot is not None:
        raise Untranslatable("a change of something that is not reached through self", THROUGH_SELF)
    return place


def put(ctx: TranslatorState, place: Place, value: Any) -> None:
    if place.is_set and isinstance(value, SetLiteral):
        clear(ctx, place)
        for element in value:
            set_membership(ctx, place, element, TRUE)
    elif place.is_set and isinstance(items := as_collection(ctx, value), SymbolicCollection):
        _fill(ctx, place, items)
    elif place.is_map and isinstance(value, DictValue | Place):
        _put_entries(ctx, place, as_dict(ctx, value))
    elif place.is_value:
        for leaf, new in zip(place.leaves, parts_of(place.kind, value), strict=True):
            # The end of an unbounded type is arbitrary, and every finite run stays within some end.
            if leaf.value.bare in ctx.vocabulary.unbounded:
                ctx.require(new < leaf.value.high if leaf.value.bare.first is None else leaf.value.contains(new))
            for fact in cardinality_facts(ctx, new):
                ctx.require(fact)
            ctx.write(leaf, Write(ctx.path, place.keys, new))
    else:
        raise Untranslatable("an assignment of more than a simple value, a record, a set or a dict")


def _put_entries(ctx: TranslatorState, place: Place, table: DictValue) -> None:
    """Write all entries of a map in parallel. A dict that lacks one is a model error."""
    kind = place.leaf.keys[len(place.keys)]
    key = ctx.fresh("key", kind)
    each_key = LoopVariable(key, kind.contains(key))
    before = snapshot(ctx, place)
    with ctx.for_each(each_key):
        put(ctx, subscript(ctx, place, key), table.lookup(key))
    for name, earlier in before.items():
        new = ctx.writes[name][len(earlier) :]
        ctx.writes[name] = (*earlier, *(replace(write, loop_vars=(each_key, *write.loop_vars)) for write in new))


def set_membership(ctx: TranslatorState, place: Place, value: Any, is_in: Term) -> None:
    valid, parts = as_element(ctx, place.kind, value)
    condition = ctx.path if valid is TRUE else z3.And(ctx.path, valid)
    ctx.write(place.leaf, Write(condition, (*place.keys, *parts), is_in))


def _fill(ctx: TranslatorState, place: Place, value: SymbolicCollection) -> None:
    if str(value.kind) != str(place.kind):
        raise Untranslatable("an assignment of elements of another type")
    element, parts = ctx.fresh_value("x", place.kind)
    loop_vars = tuple(LoopVariable(var, kind.contains(var)) for var, kind in zip(parts, place.kind.parts, strict=True))
    is_present = z3.And(ctx.path, *(var.in_range for var in loop_vars))
    ctx.write(place.leaf, Write(is_present, (*place.keys, *parts), value.contains(element), loop_vars))


def clear(ctx: TranslatorState, place: Place, loop_vars: tuple[LoopVariable, ...] = ()) -> None:
    _, parts = ctx.fresh_value("x", place.kind)
    loop_vars += tuple(LoopVariable(var, kind.contains(var)) for var, kind in zip(parts, place.kind.parts, strict=True))
    absent = z3.IntVal(0) if place.leaf.value is COPIES else FALSE
    ctx.write(place.leaf, Write(ctx.path, (*place.keys, *parts), absent, loop_vars))


# A queue is a length and functions from positions to elements. Positions past the end are never read.


def queue_length(ctx: TranslatorState, queue: Place) -> Any:
    return ctx.read(queue.leaf, queue.keys)


def element_at(ctx: TranslatorState, queue: Place, index: Term) -> Place:
    """Return the place at ``index``. A negative index counts from the end."""
    if not ctx.is_in_range(index, z3.IntVal(0), index + 1):
        index = z3.If(index < 0, index + queue_length(ctx, queue), index)
    return Place(queue.leaves[1:], queue.kind, (*queue.keys, index), queue.snapshot)


def queue_elements(ctx: TranslatorState, queue: Place) -> SymbolicCollection:
    """Return the current elements as an unordered collection."""
    size = as_term(queue_length(ctx, queue))
    writes = dict(ctx.writes)
    for leaf in queue.leaves[1:]:
        ctx.record_read(leaf, (*queue.keys, ctx.fresh("place", queue.leaf.value)))

    def contains(value: Any) -> Term:
        position = ctx.fresh("place", queue.leaf.value)
        keys = (*queue.keys, position)
        parts = [as_term(ctx.value_after(leaf, keys, writes.get(leaf.name, ()))) for leaf in queue.leaves[1:]]
        equalities = [a == b for a, b in zip(parts, parts_of(queue.kind, value), strict=True)]
        return z3.Exists([position], z3.And(position >= 0, position < size, *equalities))

    return SymbolicCollection(queue.kind, contains, may_repeat=True, capacity=queue.leaf.value.high - 1)


def append_to_queue(ctx: TranslatorState, queue: Place, value: Any) -> None:
    """Append an element. Appending to a full queue is a model error."""
    size = as_term(queue_length(ctx, queue))
    if queue.leaf.variable == "files" and issubclass(ctx.vocabulary.cls, coordination.Coordination):
        _record_second_file(ctx, queue, size, value)
    ctx.require(size < queue.leaf.value.high - 1)
    for leaf, part in zip(queue.leaves[1:], parts_of(queue.kind, value), strict=True):
        ctx.write(leaf, Write(ctx.path, (*queue.keys, size), part))
    ctx.write(queue.leaf, Write(ctx.path, queue.keys, size + 1))


def _record_second_file(ctx: TranslatorState, files: Place, size: Term, client: Any) -> None:
    """Record when the client has a file already. The service's own assertions, which demand room, are left out."""
    owners = files.leaves[1]
    place = ctx.vocabulary.variable("place of a file", files.leaf.value)
    owner = ctx.value_after(owners, (*files.keys, place), ctx.writes.get(owners.name, ()))
    guards = [guard for guard, at in ctx.requirements if at is None or at.file != coordination.__file__]
    ctx.second_files.append(ctx.on_path(*guards, place >= 0, place < size, parts_of(files.kind, client)[0] == owner))


def delete_from_queue(ctx: TranslatorState, queue: Place, at: Term) -> None:
    """Delete an element, and shift the later ones forward."""
    index = element_at(ctx, queue, at).keys[-1]
    size = as_term(queue_length(ctx, queue))
    ctx.require(z3.And(index >= 0, index < size))

    position = ctx.fresh("place", queue.leaf.value)
    for leaf in queue.leaves[1:]:
        successor = as_term(ctx.read(leaf, (*queue.keys, position + 1)))
        later = LoopVariable(position, position >= index)
        ctx.write(leaf, Write(ctx.path, (*queue.keys, position), successor, (later,)))
    ctx.write(queue.leaf, Write(ctx.path, queue.keys, size - 1))
