"""Nodes on a ring: how far it is from one to another, and where so many steps lead."""

from __future__ import annotations

import z3

from conclave.every_n.translation.signature import N, Term


def distance(start: Term, node: Term) -> Term:
    """So many steps lead from one node to another."""
    return z3.If(node >= start, node - start, node - start + N)


def reached(steps: Term) -> Term | None:
    """The node that a number modulo n is where it is a node plus the distance to another; None for other numbers."""
    if not z3.is_add(steps) or steps.num_args() != 2 or steps.arg(1).decl().kind() != z3.Z3_OP_ITE:
        return None
    start, far = steps.children()
    node = far.arg(1).arg(0) if far.arg(1).num_args() else far
    return node if far.eq(distance(start, node)) else None
