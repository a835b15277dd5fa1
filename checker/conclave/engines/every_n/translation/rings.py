"""Arithmetic modulo n. Solvers have terms to match for the nodes of a ring, but not for the distances between them."""

from typing import NamedTuple

import z3

from conclave.engines.every_n.translation.formulas import subterms
from conclave.engines.every_n.translation.signature import N, Term, as_bool
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.writes import mentions


def wrapped(number: Term) -> Term:
    """Return ``number % n`` for a number from -n up to 2n, without a division."""
    return z3.If(number < 0, number + N, z3.If(number < N, number, number - N))


def ring_distance(start: Term, node: Term, least: int = 0) -> Term:
    """Return the number of hops from ``start`` to ``node``. If it has to be at ``least`` 1, it may be a whole lap."""
    return z3.If(node > start if least else node >= start, node - start, node - start + N)


def ring_target(steps: Term) -> Term | None:
    """Return ``node`` if ``steps`` is ``start + ring_distance(start, node)``, and otherwise None."""
    if not z3.is_add(steps) or steps.num_args() != 2 or steps.arg(1).decl().kind() != z3.Z3_OP_ITE:
        return None
    start, hops = steps.children()
    node = hops.arg(1).arg(0) if hops.arg(1).num_args() else hops
    return node if any(hops.eq(ring_distance(start, node, least)) for least in (0, 1)) else None


class Lap(NamedTuple):
    """A variable that counts hops, replaced by the ``node`` that they reach.

    ``reached``: that node in terms of the variable. ``hops``: the variable in terms of the node.
    """

    node: Term
    reached: Term
    hops: Term


def lap_in(ctx: TranslatorState, variable: Term, formula: Term) -> Lap | None:
    """Find a term such as ``(i + variable) % n``, which is another node for each value of ``variable``."""
    nodes = ctx.vocabulary.node_kind
    kind = ctx.vocabulary.kinds[str(variable)]
    if kind.low is None or kind.optional or kind is nodes:
        return None
    if as_bool(z3.And(nodes.low == 0, nodes.high == N, kind.high - kind.low <= N)) is not True:
        return None

    for reached in subterms(formula, is_deep=False):
        number = _dividend(reached)
        if number is None or not ctx.is_in_range(number, -N, 2 * N):
            continue
        for direction in (1, -1):
            if not mentions(z3.simplify(number - direction * variable), variable):
                node = ctx.fresh("reached", nodes)
                ahead = z3.simplify(direction * (node - z3.substitute(number, (variable, kind.low))))
                if ctx.is_in_range(ahead, -N, 2 * N):
                    return Lap(node, reached, kind.low + wrapped(ahead))
    return None


def _dividend(term: Term) -> Term | None:
    """Return the number of which ``term`` is ``wrapped``, if there is one."""
    if not z3.is_app_of(term, z3.Z3_OP_ITE) or not z3.is_app_of(term.arg(2), z3.Z3_OP_ITE) or not z3.is_int(term):
        return None
    number = term.arg(2).arg(1)
    return number if term.eq(wrapped(number)) else None
