"""Compiles ``look_up`` in a live table to an expression."""

from __future__ import annotations

from conclave.base.errors import Position
from conclave.compiler.context import Context
from conclave.compiler.expr import Expr
from conclave.language.tables import NO_KEY, Table


def table_field(context: Context, table: Table, key: Expr, field: int, position: Position | None) -> Expr:
    """Return field number ``field`` of the row for ``key``."""
    terms = context.terms
    if not table.is_total:
        # Machine code also evaluates unused keys, such as the head of an empty link. Python must not see them.
        key = terms.ite(terms.and_(context.enabled, context.path), key, terms.int(NO_KEY))
    column, shift = table.field_offsets[field]
    word = terms.entry(column, key)
    if not table.is_total:
        context.check(terms.truth(word), table.failure, position)
    return terms.extract(word, shift, table.widths[field])
