"""The fields of records and the elements of maps, of values and of parts of the state alike."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.symbolic_values import Alias, Place, Value, field_of
from conclave.frontend.core import Node
from conclave.language import types


def field(run: Evaluator, base: Any, k: int, node: Node) -> Any:
    """Field number ``k`` of a record."""
    of = base.type

    def part(whole: Any) -> Any:
        if isinstance(whole, Value):
            return field_of(whole, k)
        return whole.part(of.types[k], of.starts[k], f"{whole.text}.{of.names[k]}")

    return _part(run, base, part, node)


def entry(run: Evaluator, base: Any, k: Expr, node: Node) -> Any:
    """The element of a map at place ``k`` of its domain."""
    return _part(run, base, lambda whole: element(run, whole, k), node)


def _part(run: Evaluator, base: Any, part: Callable[[Any], Any], node: Node) -> Any:
    if isinstance(base, Alias):
        return run.aliases.part(base, part(base.place), part(run.aliases.shown(base, node)))
    return part(base)


def known_element(run: Evaluator, base: Place, k: int) -> Place:
    """As ``entry``, for a part of the state and a place that is known."""
    known, key = run.context.cells.elements, (base[1:], k)
    found = known.get(key)
    if found is None:
        of = base.type
        assert isinstance(of, types.MapType)
        text = f"{base.text}[{of.domain.show(of.keys[k])}]"
        found = known[key] = base.part(of.of, k * len(of.of.leaves), text)
    return found


def element(run: Evaluator, base: Place | Value, k: Expr) -> Place | Value:
    """As ``entry``, for what is no alias."""
    of = base.type
    assert isinstance(of, types.MapType)
    if k.is_const and isinstance(base, Place):
        return known_element(run, base, k.data)
    width, count = len(of.of.leaves), len(of.keys)
    if isinstance(base, Value):
        parts = [base.leaves[j * width : (j + 1) * width] for j in range(count)]
        return Value(of.of, tuple(run.terms.pick(k, [part[j] for part in parts]) for j in range(width)))
    rows = tuple(row[j * width : (j + 1) * width] for row in base.rows for j in range(count))
    selector = k
    if base.selector is not None:
        selector = run.terms.add(run.terms.mul(base.selector, run.terms.int(count)), k)
    return Place(of.of, selector, rows, f"{base.text}[...]", base.optional, base.depth + 1)
