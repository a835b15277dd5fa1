"""Selects record fields and map elements, uniformly for values, places and aliases."""

from collections.abc import Callable
from typing import Any

from conclave.language.data import types
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.symbolic_values import Alias, Place, Value
from conclave.semantics.compiler.typed_values import field_of, map_values
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr


def field(evaluator: Evaluator, base: Any, k: int, node: Node) -> Any:
    record_type = base.type

    def part(record: Any) -> Any:
        if isinstance(record, Value):
            return field_of(record, k)
        return record.part(record_type.types[k], record_type.starts[k], f"{record.text}.{record_type.names[k]}")

    return _select(evaluator, base, part, node)


def entry(evaluator: Evaluator, base: Any, k: Expr, node: Node) -> Any:
    """Return the element of a map at index ``k`` of its domain."""
    return _select(evaluator, base, lambda container: element(evaluator, container, k), node)


def _select(evaluator: Evaluator, base: Any, part: Callable[[Any], Any], node: Node) -> Any:
    if isinstance(base, Alias):
        return evaluator.aliases.part(base, part(base.place), part(evaluator.aliases.current_value(base, node)))
    return part(base)


def constant_element(evaluator: Evaluator, base: Place, k: int) -> Place:
    """Like ``entry``, for a place and a constant index. The result is cached."""
    cache = evaluator.context.cells.elements
    key = (id(base.type), base[1:], k)  # types hash slowly, and the versions in an upgrade each have their own
    place = cache.get(key)
    if place is None:
        map_type = base.type
        assert isinstance(map_type, types.MapType)
        text = f"{base.text}[{map_type.domain.show(map_type.keys[k])}]"
        place = cache[key] = base.part(map_type.element_type, k * len(map_type.element_type.leaves), text)
    return place


def element(evaluator: Evaluator, base: Place | Value, k: Expr) -> Place | Value:
    """Like ``entry``, for a place or a value."""
    map_type = base.type
    assert isinstance(map_type, types.MapType)
    if k.is_const and isinstance(base, Place):
        return constant_element(evaluator, base, k.data)

    width = len(map_type.element_type.leaves)
    count = len(map_type.keys)
    if isinstance(base, Value):
        columns = zip(*(part.leaves for part in map_values(base)), strict=True)
        return Value(map_type.element_type, tuple(evaluator.terms.pick(k, column) for column in columns))

    # Each row of the map becomes one row per element, and the selector chooses among all of them.
    rows = tuple(row[j * width : (j + 1) * width] for row in base.rows for j in range(count))
    selector = k
    if base.selector is not None:
        selector = evaluator.terms.add(evaluator.terms.mul(base.selector, evaluator.terms.int(count)), k)
    return Place(map_type.element_type, selector, rows, f"{base.text}[...]", base.optional, base.depth + 1)
