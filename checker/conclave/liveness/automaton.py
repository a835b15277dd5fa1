"""Translates an LTL formula to a transition-based generalized Büchi automaton.

An automaton state is the set of formulas that must hold from the current position on. A transition reads one position
(a state and the step taken from it) and passes the remaining formulas to the next. Each ``until`` has an acceptance
set, made of the transitions that do not postpone it. An accepting run visits every set infinitely often.

The construction follows J.-M. Couvreur, *On-the-fly verification of linear temporal logic*, FM 1999. The tableau rules
are from R. Gerth, D. Peled, M. Vardi, P. Wolper, *Simple on-the-fly automatic verification of linear temporal logic*,
PSTV 1995.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import reduce
from itertools import islice, pairwise
from operator import or_

import numpy as np

from conclave.base.errors import UsageError
from conclave.language.formula import Atom, Formula, StepAtom
from conclave.language.negation_normal_form import (
    YES,
    After,
    All,
    Freed,
    Literal,
    Normal,
    Some,
    Till,
    Truth,
    normal,
)
from conclave.liveness.components import strong_components

MOST_STATES = 5_000
MOST_MOVES = 1_500
"""Limit on the tableau expansions of one automaton state."""

Owed = frozenset[Normal]


@dataclass(frozen=True)
class Transition:
    """A transition, enabled if all atoms in ``positive`` hold and none in ``negative`` does.

    Both are bit sets of atoms. ``accepts`` is the bit set of the acceptance sets that contain the transition.
    """

    want: int
    reject: int
    target: int
    accepts: int


@dataclass(frozen=True)
class Automaton:
    """A transition-based generalized Büchi automaton. State 0 is initial; without states, the language is empty.

    atoms: the atom for each bit of a guard.
    sets: the number of acceptance sets.
    """

    atoms: tuple[Atom | StepAtom, ...]
    transitions: tuple[tuple[Transition, ...], ...]
    sets: int

    @property
    def states(self) -> int:
        return len(self.transitions)


@dataclass(frozen=True)
class Move:
    """A tableau branch: the literals that hold now, the formulas that hold next, and the postponed untils."""

    literals: frozenset[Literal]
    owed: Owed
    delayed: frozenset[Till]


def automaton_of(formula: Formula, positive: bool = True) -> Automaton:
    """Build the automaton of an LTL formula, or of its negation. Raise ``UsageError`` if it is too large."""
    start = _owed(normal(formula, positive))
    numbers: dict[Owed, int] = {start: 0}
    table: list[list[Move]] = []
    queue = [start]
    while queue:
        pending = queue.pop(0)
        expansions = list(islice(_settle(sorted(pending, key=repr)), MOST_MOVES + 1))
        if len(expansions) > MOST_MOVES or len(numbers) > MOST_STATES:
            raise UsageError(f"{formula} needs too large an automaton: split it into parts")
        table.append(_strongest(expansions))
        for branch in table[-1]:
            if branch.owed not in numbers:
                numbers[branch.owed] = len(numbers)
                queue.append(branch.owed)
    untils = sorted({until for row in table for branch in row for until in branch.delayed}, key=repr)
    atoms = sorted({literal.of for row in table for branch in row for literal in branch.literals}, key=repr)
    if len(atoms) > 60 or len(untils) > 30:
        raise UsageError(f"{formula} has {len(atoms)} atoms and {len(untils)} obligations: split it into parts")
    bit = {atom: 1 << k for k, atom in enumerate(atoms)}
    rows = [
        {
            Transition(
                sum(bit[literal.of] for literal in branch.literals if literal.positive),
                sum(bit[literal.of] for literal in branch.literals if not literal.positive),
                numbers[branch.owed],
                sum(1 << k for k, until in enumerate(untils) if until not in branch.delayed),
            )
            for branch in row
        }
        for row in table
    ]
    return Automaton(tuple(atoms), _reduced(rows, len(untils)), len(untils))


def _owed(formula: Normal) -> Owed:
    if isinstance(formula, All):
        return frozenset(formula.parts)
    return frozenset() if formula == YES else frozenset({formula})


def _settle(
    todo: Sequence[Normal],
    literals: frozenset[Literal] = frozenset(),
    pending: Owed = frozenset(),
    delayed: frozenset[Till] = frozenset(),
    done: frozenset[Normal] = frozenset(),
) -> Iterator[Move]:
    """Yield every tableau expansion of the formulas in ``todo``."""
    if not todo:
        yield Move(literals, pending, delayed)
        return
    formula, rest = todo[0], todo[1:]
    if formula in done:
        yield from _settle(rest, literals, pending, delayed, done)
        return
    done |= {formula}
    match formula:
        case Truth(value):
            if value:
                yield from _settle(rest, literals, pending, delayed, done)
        case Literal(operand, positive):
            if Literal(operand, not positive) not in literals:
                yield from _settle(rest, literals | {formula}, pending, delayed, done)
        case All(parts):
            yield from _settle((*sorted(parts, key=repr), *rest), literals, pending, delayed, done)
        case Some(parts):
            for part in sorted(parts, key=repr):
                yield from _settle((part, *rest), literals, pending, delayed, done)
        case After(operand):
            yield from _settle(rest, literals, pending | _owed(operand), delayed, done)
        case Till(left, right):
            yield from _settle((right, *rest), literals, pending, delayed, done)
            yield from _settle((left, *rest), literals, pending | {formula}, delayed | {formula}, done)
        case Freed(left, right):
            yield from _settle((left, right, *rest), literals, pending, delayed, done)
            yield from _settle((right, *rest), literals, pending | {formula}, delayed, done)


def _strongest(expansions: list[Move]) -> list[Move]:
    """Drop each expansion for which another one requires no more, now and later, and postpones no more."""
    kept: list[Move] = []
    for branch in sorted(expansions, key=lambda m: (len(m.literals), len(m.owed), len(m.delayed))):
        if not any(
            weaker.literals <= branch.literals and weaker.owed <= branch.owed and weaker.delayed <= branch.delayed
            for weaker in kept
        ):
            kept.append(branch)
    return kept


def _reduced(rows: list[set[Transition]], sets: int) -> tuple[tuple[Transition, ...], ...]:
    """Remove the states whose language is empty, and merge bisimilar states."""
    useful = _useful(rows, sets)
    live = [{t for t in row if t.target in useful} if state in useful else set() for state, row in enumerate(rows)]
    # Partition refinement: states share a block while their transitions agree up to blocks.
    block = [0] * len(rows)
    while True:
        signatures = [
            (block[state], frozenset((t.want, t.reject, block[t.target], t.accepts) for t in row))
            for state, row in enumerate(live)
        ]
        numbers = {signature: k for k, signature in enumerate(dict.fromkeys(signatures))}
        refined = [numbers[signature] for signature in signatures]
        if len(numbers) == len(set(block)):
            break
        block = refined
    merged: dict[int, set[Transition]] = {}
    for state, row in enumerate(live):
        if state in useful:
            merged[block[state]] = {Transition(t.want, t.reject, block[t.target], t.accepts) for t in row}
    if 0 not in useful:
        return ()
    # Renumber the reachable blocks breadth first.
    new_number = {block[0]: 0}
    order = [block[0]]
    for old in order:
        for transition in sorted(merged[old], key=repr):
            if transition.target not in new_number:
                new_number[transition.target] = len(new_number)
                order.append(transition.target)
    return tuple(
        tuple(Transition(t.want, t.reject, new_number[t.target], t.accepts) for t in sorted(merged[old], key=repr))
        for old in order
    )


def _useful(rows: list[set[Transition]], sets: int) -> set[int]:
    """Return the states that can reach an accepting SCC."""
    offsets = np.cumsum([0, *map(len, rows)], dtype=np.int64)
    targets = np.array([t.target for row in rows for t in row], np.uint32)
    _, order, bounds = strong_components(offsets, targets, np.zeros(len(rows), np.int32), np.arange(len(rows)))
    useful: set[int] = set()
    for begin, end in pairwise(bounds.tolist()):  # successors come first
        component = set(order[begin:end].tolist())
        outgoing = [t for state in component for t in rows[state]]
        inside = [t.accepts for t in outgoing if t.target in component]
        if (inside and reduce(or_, inside) == (1 << sets) - 1) or any(t.target in useful for t in outgoing):
            useful |= component
    return useful
