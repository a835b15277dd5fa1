"""Expressions made once more with other values of the cells."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping

from conclave.compiler.expr import Expr, Kind, Op, Terms, cell_of, descend

_METHODS = {Op.NOT: "not_", Op.AND: "and_", Op.OR: "or_"}
"""What makes an operator, where it is not called like it."""


def rebuilt(terms: Terms, root: Expr, cells: Mapping[int, Expr], known: dict[Expr, Expr]) -> Expr:
    """An expression with other values of some cells, simplified. known: what was made with these before."""
    if root not in known:
        for expr in descend([root], known):
            cell = cell_of(expr)
            if cell is None:
                known[expr] = made_of(terms, expr, [known[arg] for arg in expr.args])
            else:
                known[expr] = cells.get(cell, expr)
    return known[root]


def rebuilt_for_each(terms: Terms, root: Expr, cell: int, values: Iterable[Expr]) -> Iterator[Expr]:
    """An expression with each of some values of a cell, simplified: what depends on the cell is looked for once."""
    depends: dict[Expr, None] = {}
    for expr in descend([root]):
        if cell_of(expr) == cell or any(arg in depends for arg in expr.args):
            depends[expr] = None
    for value in values:
        made: dict[Expr, Expr] = {}
        for expr in depends:
            made[expr] = made_of(terms, expr, [made.get(arg, arg) for arg in expr.args]) if expr.args else value
        yield made.get(root, root)


def made_of(terms: Terms, expr: Expr, args: list[Expr]) -> Expr:
    """The operator of an expression, applied to other arguments and simplified."""
    op, data = expr.op, expr.data
    if op is Op.CONST:
        return terms.bool(bool(data)) if expr.kind is Kind.BOOL else terms.int(data)
    if op is Op.PICK:
        return terms.pick(args[0], args[1:])
    if op is Op.EXTRACT:
        return terms.extract(args[0], *data)
    if op is Op.CONCAT:
        return terms.concat(list(zip(args, data, strict=True)))
    if op is Op.FIFO_EMPTY:
        return terms.fifo_empty(*data)
    if op is Op.ENTRY:
        return terms.entry(data, args[0])
    if op is Op.NARROW:
        return terms.narrow(args[0], expr.low, expr.high)
    make: Callable[..., Expr] = getattr(terms, _METHODS.get(op, op.value))
    return make(*args)
