"""Numbers of messages in transit. They are exact if the translation counts copies (``COPIES``)."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import product
from math import prod
from typing import Any

import z3

from conclave.every_n.translation.enumerations import member_terms
from conclave.every_n.translation.formulas import conjuncts
from conclave.every_n.translation.records import AnyKind
from conclave.every_n.translation.signature import COPIES, FALSE, TRUE, Leaf, Term, as_bool
from conclave.every_n.translation.writes import Write, mentions, value_after

MAX_ENUMERATED_MESSAGES = 16


@dataclass(frozen=True, eq=False)
class MessageTotal:
    """A number of messages that is known only as a sum: ``copies`` for each value of ``message``."""

    message: Sequence[Term]
    copies: Term


def value_after_send(leaf: Leaf, writes: Sequence[Write], keys: tuple[Term, ...]) -> Term:
    """Return the value of a network's function at a message that is sent after ``writes``."""
    return value_after(leaf, writes, keys) + 1 if leaf.value is COPIES else TRUE


def exact_copies(leaf: Leaf, writes: Sequence[Write], keys: tuple[Term, ...]) -> Term:
    """Return the number of copies of a message after ``writes``, even if the translation does not count them."""
    if leaf.value is COPIES:
        return value_after(leaf, writes, keys)
    copies = leaf.copies(*keys)
    for write in writes:  # a message is sent, the link is emptied, or a message arrives
        new = copies + 1 if z3.is_true(write.value) else z3.IntVal(0) if z3.is_false(write.value) else copies - 1
        copies = z3.If(write.at(keys)[0], new, copies)
    return copies


def absent_value(leaf: Leaf) -> Term:
    """Return the value of a network's or set's function at an element that it does not contain."""
    return z3.IntVal(0) if leaf.value is COPIES else FALSE


def number_of_copies(kind: AnyKind, copies: Callable[[Any], Term], parts: Sequence[Term], chosen: Term) -> Term | None:
    """Return the number of messages on a link whose ``parts`` satisfy ``chosen``, or None if it is inexpressible.

    Small message types are enumerated. For other types, the condition must fix every part by an equation.
    """
    members = [member_terms(part.sort) for part in kind.parts]
    if 0 < prod(map(len, members)) <= MAX_ENUMERATED_MESSAGES:
        cases = [(z3.substitute(chosen, *zip(parts, m, strict=True)), kind.value(m)) for m in product(*members)]
        return z3.simplify(z3.Sum([z3.If(condition, copies(message), 0) for condition, message in cases]))
    fixed: dict[int, Term] = {}
    rest = []
    for condition in conjuncts(chosen):
        sides = (condition.children(), condition.children()[::-1]) if z3.is_eq(condition) else ()
        values = [(k, b) for a, b in sides for k, part in enumerate(parts) if a.eq(part) and k not in fixed]
        if values and not any(mentions(values[0][1], part) for part in parts):
            fixed[values[0][0]] = values[0][1]
        else:
            rest.append(condition)
    if len(fixed) < len(parts):
        return None
    count = copies(kind.value([fixed[k] for k in range(len(parts))]))
    side_condition = z3.substitute(z3.And(rest), *((parts[k], value) for k, value in fixed.items()))
    return count if as_bool(side_condition) is True else z3.If(side_condition, count, 0)
