"""How many messages are on their way: exact where formulas count them (``COPIES``)."""

from __future__ import annotations

import ast
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import product
from math import prod
from typing import TYPE_CHECKING, Any

import z3

from conclave.every_n.translation.changes import Write, value_after
from conclave.every_n.translation.signature import COPIES, FALSE, TRUE, Kind, Leaf, Term

if TYPE_CHECKING:
    from conclave.every_n.translation.expressions import Expressions
    from conclave.every_n.translation.places import Elements, Frame

FEW = 16
"""So many different messages are counted one by one."""


@dataclass(frozen=True, eq=False)
class Total:
    """A number of messages of which only is known how many there are of each: ``copies`` of the ``message``."""

    message: Sequence[Term]
    copies: Term


def once_more(leaf: Leaf, made: Sequence[Write], keys: tuple[Term, ...]) -> Term:
    """What a network holds for a message that is sent after some writes."""
    return value_after(leaf, made, keys) + 1 if leaf.value is COPIES else TRUE


def exact_copies(leaf: Leaf, made: Sequence[Write], keys: tuple[Term, ...]) -> Term:
    """How many messages like one are on a link after some writes, also if formulas do not count them."""
    if leaf.value is COPIES:
        return value_after(leaf, made, keys)
    found = leaf.copies(*keys)
    for write in made:  # a message is sent, the link is emptied, or a message arrives
        new = found + 1 if z3.is_true(write.value) else z3.IntVal(0) if z3.is_false(write.value) else found - 1
        found = z3.If(write.at(keys)[0], new, found)
    return found


def nothing(leaf: Leaf) -> Term:
    """What a network or a set holds for what is not in it."""
    return z3.IntVal(0) if leaf.value is COPIES else FALSE


def number_of_copies(execution: Expressions, made: ast.GeneratorExp, over: Elements, frame: Frame) -> Term | None:
    """How many messages of a link ``sum(kind == Kind.ANSWER for kind in self.net.between(i, j))`` tells.

    None where that cannot be said. Messages with few values are counted one by one; of others only those are that equal
    one.
    """
    one = made.generators[0]
    if over.copies is None or len(made.generators) > 1 or not isinstance(one.target, ast.Name):
        return None
    name, names = one.target.id, frame.names
    messages = _all_of(over)
    if messages is None:
        other = None if one.ifs else _equal_to(made.elt, name)
        return None if other is None else over.copies(execution.value(other, frame))
    found = []
    for message in messages:
        frame.names = {**names, name: message}
        is_meant = z3.And([execution.truth(part, frame) for part in (*one.ifs, made.elt)])
        found.append(z3.If(is_meant, over.copies(message), 0))
    frame.names = names
    return z3.simplify(z3.Sum(found))


def number_of_all(over: Elements) -> Term | None:
    """How many messages are on a link; None where that cannot be said."""
    messages = _all_of(over)
    return None if messages is None or over.copies is None else z3.Sum([over.copies(one) for one in messages])


def _all_of(over: Elements) -> list[Any] | None:
    """All messages that there are, if these are few."""
    kinds = over.kind.parts
    if any(kind.low is not None for kind in kinds) or prod(len(_members(kind)) for kind in kinds) > FEW:
        return None
    return [over.kind.value(parts) for parts in product(*map(_members, kinds))]


def _equal_to(condition: ast.expr, name: str) -> ast.expr | None:
    """What a name has to be equal to; None where a condition says something else."""
    if not isinstance(condition, ast.Compare) or len(condition.ops) > 1 or not isinstance(condition.ops[0], ast.Eq):
        return None
    sides = [condition.left, condition.comparators[0]]
    others = [side for side in sides if name not in {one.id for one in ast.walk(side) if isinstance(one, ast.Name)}]
    is_named = any(isinstance(side, ast.Name) and side.id == name for side in sides)
    return others[0] if is_named and len(others) == 1 else None


def _members(kind: Kind) -> list[Any]:
    """All values of a type that is no number."""
    if kind.sort == z3.BoolSort():
        return [FALSE, TRUE]
    return [kind.sort.constructor(k)() for k in range(kind.sort.num_constructors())]
