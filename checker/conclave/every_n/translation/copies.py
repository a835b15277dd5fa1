"""How many messages are on their way: exact where formulas count them (``COPIES``)."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import product
from math import prod
from typing import Any

import z3

from conclave.every_n.translation.changes import Write, mentions, value_after
from conclave.every_n.translation.records import AnyKind
from conclave.every_n.translation.signature import COPIES, FALSE, TRUE, Kind, Leaf, Term, conjuncts, known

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


def number_of_copies(
    kind: AnyKind, copies: Callable[[Any], Term], parts: Sequence[Term], is_meant: Term
) -> Term | None:
    """How many messages of a link meet a condition on their ``parts``; None where that cannot be said.

    Messages with few values are counted one by one; of others only those are that equal one.
    """
    members = [_members(one) for one in kind.parts]
    if 0 < prod(map(len, members)) <= FEW:
        cases = [(z3.substitute(is_meant, *zip(parts, one, strict=True)), kind.value(one)) for one in product(*members)]
        return z3.simplify(z3.Sum([z3.If(condition, copies(one), 0) for condition, one in cases]))
    told: dict[int, Term] = {}
    rest = []
    for condition in conjuncts(is_meant):
        sides = (condition.children(), condition.children()[::-1]) if z3.is_eq(condition) else ()
        values = [(k, b) for a, b in sides for k, part in enumerate(parts) if a.eq(part) and k not in told]
        if values and not any(mentions(values[0][1], part) for part in parts):
            told[values[0][0]] = values[0][1]
        else:
            rest.append(condition)
    if len(told) < len(parts):
        return None
    found = copies(kind.value([told[k] for k in range(len(parts))]))
    besides = z3.substitute(z3.And(rest), *((parts[k], value) for k, value in told.items()))
    return found if known(besides) is True else z3.If(besides, found, 0)


def _members(kind: Kind) -> list[Term]:
    """All values of a truth value or an Enum; none for other types."""
    if kind.sort == z3.BoolSort():
        return [FALSE, TRUE]
    is_enum = kind.sort.kind() == z3.Z3_DATATYPE_SORT
    return [kind.sort.constructor(k)() for k in range(kind.sort.num_constructors())] if is_enum else []
