"""Z3's connectives without the coercions of its Python interface, which take five times as long as making the term.

The operands must be terms of fitting sorts. Z3 itself still refuses others.
"""

from typing import Any

import z3


def and_(*formulas: Any) -> Any:
    return _junction(z3.Z3_mk_and, formulas) if formulas else z3.And()


def or_(*formulas: Any) -> Any:
    return _junction(z3.Z3_mk_or, formulas) if formulas else z3.Or()


def not_(formula: Any) -> Any:
    return z3.BoolRef(z3.Z3_mk_not(formula.ctx.ref(), formula.ast), formula.ctx)


def ite(condition: Any, then: Any, otherwise: Any) -> Any:
    """Return ``z3.If`` of two formulas or two bit-vectors."""
    wrapper = z3.BitVecRef if isinstance(then, z3.BitVecRef) else z3.BoolRef
    return wrapper(z3.Z3_mk_ite(then.ctx.ref(), condition.ast, then.ast, otherwise.ast), then.ctx)


def _junction(make: Any, formulas: tuple[Any, ...]) -> Any:
    context = formulas[0].ctx
    operands = (z3.Ast * len(formulas))(*[formula.ast for formula in formulas])
    return z3.BoolRef(make(context.ref(), len(formulas), operands), context)
