"""Symbolic writes, and the value of a state variable after a sequence of them."""

from collections.abc import Sequence
from dataclasses import dataclass

import z3

from conclave.base.errors import Position
from conclave.engines.every_n.translation.formulas import subterms
from conclave.engines.every_n.translation.signature import TRUE, Leaf, Term, as_bool
from conclave.engines.smt.connectives import and_

Keys = tuple[Term, ...]


@dataclass(frozen=True, eq=False)
class LoopVariable:
    """The variable of a loop, which has one iteration for each value that satisfies ``in_range``."""

    variable: Term
    in_range: Term


@dataclass(frozen=True, eq=False)
class Write:
    """A conditional write of ``value`` at ``keys``, done in parallel for all values of ``loop_vars``.

    ``enabled`` is the guard that the step had accumulated before the write.
    """

    condition: Term
    keys: Keys
    value: Term
    loop_vars: tuple[LoopVariable, ...] = ()
    position: Position | None = None
    enabled: Term = TRUE

    def at(self, keys: Keys) -> tuple[Term, Term]:
        """Return the condition under which the write hits ``keys``, and the value written there."""
        variables = {loop.variable.get_id() for loop in self.loop_vars}
        bindings: dict[int, tuple[Term, Term]] = {}
        conditions = [self.condition, *(loop.in_range for loop in self.loop_vars)]

        # A key that is a loop variable selects the iteration, which saves a quantifier.
        for place, key in zip(self.keys, keys, strict=True):
            if place.get_id() in variables - bindings.keys():
                bindings[place.get_id()] = place, key
            else:
                conditions.append(place == key)

        hit = z3.substitute(and_(*conditions), *bindings.values())
        rest = [loop.variable for loop in self.loop_vars if loop.variable.get_id() not in bindings]
        is_hit = z3.Exists(rest, hit) if rest else hit
        return is_hit, z3.substitute(self.value, *bindings.values())


def value_after(leaf: Leaf, writes: Sequence[Write], keys: Keys) -> Term:
    """Return the value of ``leaf`` at ``keys``, of which the last write that hits them decides."""
    value = leaf(*keys)
    for write in writes:
        hit, new = write.at(keys)
        truth = as_bool(hit)
        if truth is True:
            value = new
        elif truth is None:
            value = z3.If(hit, new, value)
    return value


@dataclass(frozen=True, eq=False)
class Access:
    """A read (``value`` is None) or a write, which happens under the path condition ``path``."""

    leaf: Leaf
    keys: Keys
    value: Term
    path: Term


def are_trivially_independent(variable: Term, accesses: Sequence[Access]) -> bool:
    """Return whether the iterations of a loop commute and none reads another's writes, by a syntactic test.

    This holds if the loop variable is a key of every access, or if nothing is read and all writes store the same value.
    ``accesses`` are those of the loop body to one state variable.
    """
    written = [access.value for access in accesses if access.value is not None]
    if not written:
        return True
    if any(all(access.keys[k].eq(variable) for access in accesses) for k in range(len(accesses[0].leaf.keys))):
        return True

    is_same = all(value.eq(written[0]) and not mentions(value, variable) for value in written)
    return len(written) == len(accesses) and is_same


def mentions(formula: Term, variable: Term) -> bool:
    address = variable.ast.value
    return any(term.ast.value == address for term in subterms(formula))
