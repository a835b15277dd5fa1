"""Parts of a formula that only say what happens infinitely often, such as fairness in a premise, need no automaton.

Each is a Streett pair: if a request is made infinitely often, so is a response. A component in which a request occurs
but no response is of use only without the transitions that make it: these are removed, and the rest is split again
(as for strong fairness; see ``emptiness.py``). The effort grows with the number of pairs, not with a power of it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import reduce

import numpy as np

from conclave.language.formula import (
    FALSE,
    TRUE,
    Always,
    And,
    Atom,
    Branching,
    Constant,
    Eventually,
    Formula,
    Implies,
    LeadsTo,
    LinearBinary,
    LinearUnary,
    Not,
    Or,
    is_propositional,
)
from conclave.liveness.emptiness import Arena, FairComponents, fair_components
from conclave.liveness.graph import NO_STEP, BoolArray, Int64Array
from conclave.liveness.lasso import Lasso
from conclave.liveness.moments import at_moments
from conclave.liveness.runs import Stages, chained_lasso, shortest_lasso
from conclave.liveness.shapes import MOST_SETS
from conclave.liveness.shortest_paths import search
from conclave.liveness.valuation import Valuation

_PER_EDGE = 48
"""Bytes that each edge of a product takes while pairs are looked at."""


@dataclass(frozen=True)
class Pair:
    """If ``request`` holds at infinitely many moments of a run, so does ``response``."""

    request: Formula
    response: Formula


def violation_of(claim: Formula) -> tuple[list[Pair], Formula]:
    """What is true of exactly the runs that violate a formula: some pairs, and a formula besides."""
    pairs, rest = [], []
    for part in _parts(~claim, And):
        pair = _pair(part)
        if pair is None:
            rest.append(part)
        else:
            pairs.append(pair)
    return pairs, reduce(And, rest) if rest else TRUE


def _parts(claim: Formula, joined_by: type[Formula]) -> Iterator[Formula]:
    """The operands of a conjunction or disjunction, with negations moved inward as far as that takes."""
    match claim:
        case And(left, right) | Or(left, right) if isinstance(claim, joined_by):
            inner = [left, right]
        case Not(And(left, right) | Or(left, right) as of) if not isinstance(of, joined_by):
            inner = [~left, ~right]
        case Implies(left, right) if joined_by is Or:
            inner = [~left, right]
        case Not(Implies(left, right)) if joined_by is And:
            inner = [left, ~right]
        case Always(And(left, right)) if joined_by is And:
            inner = [Always(left), Always(right)]
        case Not(Not(of)):
            inner = [of]
        case _:
            yield claim
            return
    for one in inner:
        yield from _parts(one, joined_by)


def _pair(claim: Formula) -> Pair | None:
    """The formula as a pair, if it is one."""
    match claim:
        case LeadsTo(premise, then) | Always(Implies(premise, Eventually(then))) if _is_of_a_moment(then):
            match premise:  # strong and weak fairness, as TLA+ defines them
                case Always(Eventually(p)) if _is_of_a_moment(p):
                    return Pair(p, then)
                case Always(p) if _is_of_a_moment(p):
                    return Pair(TRUE, Or(~p, then))
    requests, responses = list[Formula](), list[Formula]()
    for part in _parts(claim, Or):
        match part:
            case Always(Eventually(p)):
                responses.append(p)
            case Not(Eventually(Always(p))):
                responses.append(~p)
            case Eventually(Always(p)):
                requests.append(~p)
            case Not(Always(Eventually(p))):
                requests.append(p)
            case _:
                return None
    if len(requests) > 1 or not all(map(_is_of_a_moment, (*requests, *responses))):
        return None
    return Pair(requests[0] if requests else TRUE, reduce(Or, responses) if responses else FALSE)


def _is_of_a_moment(claim: Formula) -> bool:
    return not any(isinstance(part, LinearUnary | LinearBinary | Branching) for part in claim.walk())


def with_few_atoms(claim: Formula, valuation: Valuation, states: int) -> tuple[Formula, Valuation]:
    """The formula with one atom for each part that speaks of a single state, and the values of these."""
    atoms: dict[Formula, Atom] = {}

    def coarse(part: Formula) -> Formula:
        if not isinstance(part, Not | Constant) and is_propositional(part):
            return atoms.setdefault(part, Atom(f"p{len(atoms)}"))
        return part.rebuild(*map(coarse, part.parts))

    found = coarse(claim)
    values = {atom.name: valuation.states(part, states) for part, atom in atoms.items()}
    return found, Valuation(values, valuation.steps)


def lasso_with(
    pairs: Sequence[Pair], product: Arena, roots: Int64Array, valuation: Valuation, room: int | None
) -> Lasso | None:
    """A fair run that a product accepts, and of which all pairs are true; ``MemoryError`` if there is no room."""
    fair = fair_components(product, np.zeros(product.nodes, np.int32), roots)
    if fair.count and room is not None and _PER_EDGE * product.targets.size > room:
        raise MemoryError(f"there is no room to look at {product.targets.size} transitions under assumptions")
    arena = product
    while fair.count:
        inside = _Inside(arena, fair, valuation)
        is_kept = np.ones(inside.edges.size, np.bool_)
        for pair in pairs:
            is_kept &= inside.anywhere(inside.holds(pair.response)) | ~inside.holds(pair.request)
        arena = inside.arena(is_kept)
        if is_kept.all():
            tree = search(product.offsets, product.targets, np.zeros(product.nodes, np.int32), roots)
            return _lasso(pairs, inside, arena, Stages([tree]), product)
        fair = fair_components(arena, inside.component, fair.nodes.astype(np.int64))
    return None


class _Inside:
    """The edges that stay inside of fair components."""

    def __init__(self, arena: Arena, fair: FairComponents, valuation: Valuation) -> None:
        self._arena, self.fair = arena, fair
        self.component = np.full(arena.nodes, -1, np.int32)
        self.component[fair.nodes] = np.repeat(np.arange(fair.count), np.diff(fair.bounds))
        sources = np.repeat(np.arange(arena.nodes, dtype=np.int32), np.diff(arena.offsets))
        own = self.component[sources]
        self.edges = np.flatnonzero((own >= 0) & (own == self.component[arena.targets]))
        self._sources, self._own = sources[self.edges], own[self.edges]
        self._states = arena.state_of[self._sources]
        labels = arena.labels[self.edges]
        self._labels = np.where(labels == NO_STEP, -1, labels.astype(np.int64))  # the last one: no step has a name
        self._valuation = Valuation(
            valuation.atoms,
            {name: np.append(values, False).astype(np.bool_) for name, values in valuation.steps.items()},
        )

    def holds(self, claim: Formula) -> BoolArray:
        """For each edge, whether a formula holds at the moment that it is."""
        return at_moments(claim, self._valuation, self._states, self._labels)

    def anywhere(self, values: BoolArray) -> BoolArray:
        """For each edge, whether some edge of its component has the value."""
        found = np.zeros(self.fair.count, np.bool_)
        found[self._own[values]] = True
        return found[self._own]

    def arena(self, is_kept: BoolArray) -> Arena:
        """The arena with some of these edges, and no others."""
        arena, kept = self._arena, self.edges[is_kept]
        offsets = np.concatenate([[0], np.cumsum(np.bincount(self._sources[is_kept], minlength=arena.nodes))])
        edges = {name: getattr(arena, name)[kept] for name in ("targets", "labels", "edge_acceptance")}
        return replace(arena, offsets=offsets, **edges)


def _lasso(pairs: Sequence[Pair], inside: _Inside, arena: Arena, stages: Stages, product: Arena) -> Lasso:
    """A lasso into components in which every request has a response: each response is an acceptance set."""
    met = (inside.holds(pair.response) | ~inside.anywhere(inside.holds(pair.request)) for pair in pairs)
    sets = [one for one in met if not one.all()]
    first = arena.required.bit_length()
    at_once = max(MOST_SETS - first, 1)
    arenas = []
    for start in range(0, max(len(sets), 1), at_once):
        accepts, some = arena.edge_acceptance.copy(), sets[start : start + at_once]
        for k, one in enumerate(some, start=first):
            accepts |= one.astype(np.int32) << k
        arenas.append(replace(arena, edge_acceptance=accepts, required=(1 << first + len(some)) - 1))
    if len(arenas) == 1:
        return shortest_lasso(arenas[0], inside.fair, stages, product)
    return chained_lasso(arenas, inside.fair, stages, product)
