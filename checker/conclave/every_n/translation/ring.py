"""Distances between nodes on a ring."""

from __future__ import annotations

import z3

from conclave.every_n.translation.signature import N, Term


def distance(start: Term, node: Term) -> Term:
    return z3.If(node >= start, node - start, node - start + N)


def ring_target(steps: Term) -> Term | None:
    """Return ``node`` if ``steps`` is ``start + distance(start, node)``, and otherwise None."""
    if not z3.is_add(steps) or steps.num_args() != 2 or steps.arg(1).decl().kind() != z3.Z3_OP_ITE:
        return None
    start, hops = steps.children()
    node = hops.arg(1).arg(0) if hops.arg(1).num_args() else hops
    return node if hops.eq(distance(start, node)) else None
