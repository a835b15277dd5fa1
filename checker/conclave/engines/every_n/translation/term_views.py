"""The structure of Z3's terms as Python objects. Formulas are traversed often, and each call into Z3 is slow."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import z3

from conclave.engines.every_n.translation.signature import Term

ORDERS = (z3.Z3_OP_LT, z3.Z3_OP_LE, z3.Z3_OP_GT, z3.Z3_OP_GE)
"""The operators that compare numbers by size."""

MAX_VIEWS = 50_000
"""Views keep their terms alive, so all are forgotten when there are more than this."""


@dataclass(eq=False, slots=True)
class TermView:
    """A term with its parts.

    ``operator``: Z3's kind of the function that is applied. It is None for a quantifier and for a bound variable.
    ``name``: the name of that function, or else empty.
    ``parts``: the arguments, or the body of a quantifier.
    """

    term: Term
    operator: int | None
    name: str
    parts: Sequence[TermView]
    has_quantifier: bool


_views: dict[int, TermView] = {}
"""By the address of the term."""


def view_of(formula: Term) -> TermView:
    if formula.ast.value in _views:
        return _views[formula.ast.value]
    if len(_views) > MAX_VIEWS:
        _views.clear()

    # No recursion, since terms may be nested deeply. A term is visited again when its parts have views.
    context = formula.ctx
    stack: list[tuple[z3.Ast, list[z3.Ast] | None]] = [(formula.ast, None)]
    while stack:
        ast, parts = stack.pop()
        if parts is not None:
            _views[ast.value] = _new_view(z3.z3._to_expr_ref(ast, context), [_views[part.value] for part in parts])
        elif ast.value not in _views:
            parts = _parts(context.ref(), ast)
            stack += [(ast, parts), *((part, None) for part in parts)]
    return _views[formula.ast.value]


def _parts(context: z3.ContextObj, ast: z3.Ast) -> list[z3.Ast]:
    kind = z3.Z3_get_ast_kind(context, ast)
    if kind == z3.Z3_APP_AST:
        return [z3.Z3_get_app_arg(context, ast, k) for k in range(z3.Z3_get_app_num_args(context, ast))]
    if kind == z3.Z3_QUANTIFIER_AST:
        return [z3.Z3_get_quantifier_body(context, ast)]
    return []


def _new_view(term: Term, parts: Sequence[TermView]) -> TermView:
    if z3.is_quantifier(term) or (not parts and z3.is_var(term)):
        return TermView(term, None, "", parts, has_quantifier=bool(parts))

    context = term.ctx.ref()
    function = z3.Z3_get_app_decl(context, term.ast)
    name = z3.Z3_get_symbol_string(context, z3.Z3_get_decl_name(context, function))
    has_quantifier = any(part.has_quantifier for part in parts)
    return TermView(term, z3.Z3_get_decl_kind(context, function), name, parts, has_quantifier)


def subviews(formula: Term, is_deep: bool = True) -> Iterator[TermView]:
    """Yield each subterm once, in post-order. ``is_deep`` enters quantifiers, whose variables are de Bruijn indices."""
    seen: set[TermView] = set()
    stack = [(view_of(formula), False)]
    while stack:
        view, is_ready = stack.pop()
        if is_ready:
            yield view
        elif view not in seen:
            seen.add(view)
            stack.append((view, True))
            if is_deep or view.operator is not None:
                stack += [(part, False) for part in view.parts]


def name_of(constant: Term) -> str:
    """Return what ``str`` does for a constant, without Z3's pretty printer."""
    return view_of(constant).name
