"""``look_up`` in a live table as an expression."""

from __future__ import annotations

from conclave.base.errors import Position
from conclave.compiler.context import Context
from conclave.compiler.expr import Expr
from conclave.language.tables import NOT_ASKED, Table


def looked_up(context: Context, table: Table, key: Expr, place: int, position: Position | None) -> Expr:
    """The field at ``place`` of the row of a key."""
    terms = context.terms
    if not table.is_total:
        # Machine code also evaluates what nobody uses, such as the head of an empty link. Python must not see that.
        key = terms.ite(terms.and_(context.enabled, context.path), key, terms.int(NOT_ASKED))
    column, at = table.places[place]
    word = terms.entry(column, key)
    if not table.is_total:
        context.check(terms.truth(word), table.failure, position)
    return terms.extract(word, at, table.widths[place])
