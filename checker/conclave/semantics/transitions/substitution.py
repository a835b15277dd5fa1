"""Substitution of expressions for cells, with simplification of the result."""

from collections.abc import Callable, Iterable, Iterator, Mapping

from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, cell_of, postorder

_METHODS = {Op.NOT: "not_", Op.AND: "and_", Op.OR: "or_"}
"""The methods of ``Terms`` whose names differ from the values of their operators."""


def substitute(terms: Terms, root: Expr, cells: Mapping[int, Expr], cache: dict[Expr, Expr]) -> Expr:
    """Replace ``cells`` in an expression. ``cache`` holds earlier results for the same substitution."""
    if root not in cache:
        for expr in postorder([root], cache):
            cell = cell_of(expr)
            if cell is None:
                cache[expr] = with_args(terms, expr, [cache[arg] for arg in expr.args])
            else:
                cache[expr] = cells.get(cell, expr)
    return cache[root]


def substitute_each(terms: Terms, root: Expr, cell: int, values: Iterable[Expr]) -> Iterator[Expr]:
    """Substitute each of ``values`` for one cell in turn. The dependent subexpressions are found only once."""
    depends: dict[Expr, None] = {}
    for expr in postorder([root]):
        if cell_of(expr) == cell or any(arg in depends for arg in expr.args):
            depends[expr] = None

    for value in values:
        replaced: dict[Expr, Expr] = {}
        for expr in depends:
            args = [replaced.get(arg, arg) for arg in expr.args]
            replaced[expr] = with_args(terms, expr, args) if args else value
        yield replaced.get(root, root)


def with_args(terms: Terms, expr: Expr, args: list[Expr]) -> Expr:
    """Rebuild an expression with other arguments. Going through ``terms`` simplifies the result."""
    op = expr.op
    data = expr.data
    if op is Op.CONST:
        return terms.bool(bool(data)) if expr.kind is Sort.BOOL else terms.int(data)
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

    # The remaining operators need nothing but their arguments.
    make: Callable[..., Expr] = getattr(terms, _METHODS.get(op, op.value))
    return make(*args)
