"""What a step writes, and what a variable holds afterwards."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import z3

from conclave.base.errors import Position
from conclave.every_n.translation.signature import TRUE, Leaf, Term, known, within

Keys = tuple[Term, ...]


@dataclass(frozen=True, eq=False)
class Round:
    """The variable of a loop: it takes all values of a type for which ``inside`` is true, in rounds of their own."""

    variable: Term
    inside: Term


@dataclass(frozen=True, eq=False)
class Write:
    """``value`` is written at ``keys`` if ``condition`` is true, in every round of some loops at once.

    position: the statement that does so. enabled: what the step has demanded before.
    """

    condition: Term
    keys: Keys
    value: Term
    rounds: tuple[Round, ...] = ()
    position: Position | None = None
    enabled: Term = TRUE

    def at(self, keys: Keys) -> tuple[Term, Term]:
        """Whether it writes at ``keys``, and what."""
        variables = {one.variable.get_id() for one in self.rounds}
        told: dict[int, tuple[Term, Term]] = {}
        conditions = [self.condition, *(one.inside for one in self.rounds)]
        for place, key in zip(self.keys, keys, strict=True):
            if place.get_id() in variables - told.keys():
                told[place.get_id()] = place, key
            else:
                conditions.append(place == key)
        hit = z3.substitute(z3.And(conditions), *told.values())
        rest = [one.variable for one in self.rounds if one.variable.get_id() not in told]
        return (z3.Exists(rest, hit) if rest else hit), z3.substitute(self.value, *told.values())


def value_after(leaf: Leaf, writes: Sequence[Write], keys: Keys) -> Term:
    """What a variable holds at ``keys`` after some writes, one after the other."""
    value = leaf(*keys)
    for write in writes:
        hit, new = write.at(keys)
        truth = known(hit)
        value = new if truth is True else value if truth is False else z3.If(hit, new, value)
    return value


@dataclass(frozen=True, eq=False)
class Access:
    """A place that was read, or written with ``value``. It is so only if ``path`` is true."""

    leaf: Leaf
    keys: Keys
    value: Term
    path: Term


def rounds_are_apart(variable: Term, accesses: Sequence[Access]) -> bool:
    """Whether it makes no difference in which order the rounds of a loop come, and none reads what another one wrote.

    That is so where each has places of its own, told by its variable. It is so, too, where nothing is read, and one
    and the same value is written everywhere. The accesses are those of all rounds to one variable of the model.
    """
    written = [one.value for one in accesses if one.value is not None]
    if not written:
        return True
    if any(all(one.keys[k].eq(variable) for one in accesses) for k in range(len(accesses[0].leaf.keys))):
        return True
    is_same = all(value.eq(written[0]) and not mentions(value, variable) for value in written)
    return len(written) == len(accesses) and is_same


def mentions(formula: Term, variable: Term) -> bool:
    """Whether a constant occurs in a formula."""
    return any(one.eq(variable) for one in within(formula))
