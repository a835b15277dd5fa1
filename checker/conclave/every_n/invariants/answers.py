"""Questions about every number of nodes: which lemmas exclude something?

A solver finds a proof at once or goes astray: many short attempts, with few lemmas first, find more than a long one.
Which few these are, an instance with few nodes tells.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property
from itertools import product

import z3

from conclave.base.deadline import keep_going
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.invariants.small_instance import SmallInstance
from conclave.every_n.translation.signature import Term
from conclave.every_n.translation.steps import Rules
from conclave.smt.solvers import check, new_context

SEEDS = (0, 1, 2)
SOON = 1_000_000
EFFORT = 3_000_000
"""What Z3 may do for an answer at first, and with few lemmas: about a second."""

PATIENCE = 5 * EFFORT
"""What it may do once for each set of lemmas, where short attempts find nothing."""

NODES = 3
CASES = 20_000
"""The instance has so many nodes. It is not asked about lemmas that say more about these: that takes too long."""

Found = Sequence[Lemma] | None


class Answers:
    """Answers questions about one model."""

    def __init__(self, rules: Rules) -> None:
        self._rules = rules
        self._counted: dict[Lemma, int] = {}

    def excluding(self, formulas: Sequence[Term], lemmas: Sequence[Lemma], about: Lemma | None = None) -> Found:
        """Lemmas because of which formulas cannot all be true, for every number of nodes; None if none are found.

        Those with few cases come first, and the one that the formulas are ``about``; then those that suffice in an
        instance with few nodes. Where it has a state in which all is true, there is nothing to find.
        """
        simple = [one for one in lemmas if one is about or one.is_simple]
        how = ((simple, False), (lemmas, False), (lemmas, True))
        found = self._first(formulas, [(*one, SOON, SEEDS[0]) for one in how])
        if found is not None:
            return found
        few = self._instance.excluding(formulas, lemmas) if self._cases(lemmas) <= CASES else lemmas
        if few is None:
            return None
        short = [(few, is_free, EFFORT, seed) for seed, is_free in product(SEEDS, (True, False))]
        long = [(lemmas, False, PATIENCE, SEEDS[0]), (few, True, PATIENCE, SEEDS[0])]
        return self._first(formulas, [*short, *long] if len(few) < len(lemmas) else [*long, *short])

    def _cases(self, lemmas: Sequence[Lemma]) -> int:
        """How much lemmas say about the instance."""
        for one in lemmas:
            if one not in self._counted:
                self._counted[one] = self._instance.cases(one.everywhere)
        return sum(self._counted[one] for one in lemmas)

    @cached_property
    def _instance(self) -> SmallInstance:
        return SmallInstance(self._rules, max(NODES, self._rules.vocabulary.least))

    def _first(self, formulas: Sequence[Term], attempts: Sequence[tuple[Sequence[Lemma], bool, int, int]]) -> Found:
        """What the first attempt finds that finds anything."""
        for lemmas, is_free, effort, seed in attempts:
            flags = {f"lemma {k}": one for k, one in enumerate(lemmas)}
            question = z3.Solver()
            question.add(*self._rules.axioms, *formulas)
            question.add(*(z3.Implies(z3.Bool(name), one.everywhere) for name, one in flags.items()))
            used = attempt(question.to_smt2(), is_free, effort, seed, [*flags])
            if used is not None:
                return [flags[name] for name in used]
        return None


def impossible(text: str, names: Sequence[str] = ()) -> Sequence[str] | None:
    """Names that cannot all be true together with what a text asserts; None if Z3 finds none."""
    short = [(is_free, EFFORT, seed) for seed, is_free in product(SEEDS, (False, True))]
    for how in [*short[:2], (False, PATIENCE, SEEDS[0]), *short[2:]]:
        if (found := attempt(text, *how, names)) is not None:
            return found
    return None


def attempt(text: str, is_free: bool, effort: int, seed: int, names: Sequence[str] = ()) -> Sequence[str] | None:
    """The same in one attempt.

    is_free: quantifiers are used also where no pattern says so. Each attempt begins anew with the text, and without
    what Z3 has learned from others.
    """
    keep_going()
    context = new_context()
    solver = z3.SimpleSolver(ctx=context)
    solver.set("smt.random_seed", seed)
    solver.set("smt.mbqi", is_free)
    solver.set("smt.phase_selection", 0)  # a lemma counts as false until it is needed
    solver.set("rlimit", effort)
    solver.from_string(text)
    if check(solver, *(z3.Bool(name, context) for name in names)) != z3.unsat:
        return None
    core = {one.decl().name() for one in solver.unsat_core()}
    return [name for name in names if name in core]
