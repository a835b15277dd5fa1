"""k-induction: a property is invariant if it holds in the first k states of every run, and after any k good states.

See M. Sheeran, S. Singh, G. Stålmarck, *Checking Safety Properties Using Induction and a SAT-Solver* (FMCAD 2000). The
states of the inductive step are distinct, like those of a shortest counterexample. The hypothesis is strengthened by
the largest inductive subset of the model's lemmas (C. Flanagan, K. R. M. Leino, *Houdini, an Annotation Assistant for
ESC/Java*, FME 2001).
"""

from collections.abc import Sequence
from contextlib import suppress
from itertools import combinations

import z3

from conclave.base.numerals import plural
from conclave.engines.smt.bit_blasting import SystemCircuit
from conclave.engines.smt.goal import SafetyGoal, SymbolicResult, failure_result
from conclave.engines.smt.lemmas.invariant import drop_lemmas
from conclave.engines.smt.limits import ConflictLimitReached, Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.shortening import shrink_run
from conclave.engines.smt.unrolling import Unrolling
from conclave.language.properties import Scope
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.transitions.system import Predicate


class KInduction:
    """Incremental k-induction for one property. ``candidates`` are unproved lemmas that may strengthen it."""

    def __init__(self, goal: SafetyGoal, limits: Limits, candidates: Sequence[Predicate] = ()) -> None:
        self._goal = goal
        self._limits = limits
        self._unrolling = Unrolling(goal.encoding, limits)
        self._initial = self._unrolling.assumption(goal.encoding.initial, "initial", 0)
        goals = (SafetyGoal(goal.encoding, lemma, Scope.ALWAYS) for lemma in candidates)
        self._candidates = [z3.Not(z3.Or(lemma.violated, lemma.undefined)) for lemma in goals]
        self._lemmas: list[Term] = []
        self._k = 1

    def prove(self, max_k: int, conflicts: int) -> SymbolicResult | None:
        """Continue up to ``max_k``. Return None if undecided or a query exceeds ``conflicts``. May raise ``GaveUp``."""
        self._unrolling.solver.set("max_conflicts", conflicts)
        with suppress(ConflictLimitReached):
            while self._k <= max_k:
                if result := self._base_case() or self._step_case(conflicts):
                    return result
                self._k += 1
        return None

    def _base_case(self) -> SymbolicResult | None:
        """Look for a violation after k - 1 steps. If there is none, assume so and unroll one more step."""
        unrolling = self._unrolling
        goal = self._goal
        last = self._k - 1
        if unrolling.length > last:
            return None

        for condition, name in ((goal.violated, "violated"), (goal.bad, "bad")):  # in order of priority
            if self._limits.is_sat(unrolling.solver, self._initial, unrolling.assumption(condition, name, last)):
                failure = shrink_run(goal, *unrolling.instances(unrolling.solver.model()))
                result = failure_result(goal.encoding, failure, last - 1, is_shortest=True)
                return result.with_method("the base case of k-induction")

        unrolling.assert_at(z3.Not(goal.bad), last)
        unrolling.extend()
        for lemma in self._lemmas:
            unrolling.assert_at(lemma, self._k)
        return None

    def _step_case(self, conflicts: int) -> SymbolicResult | None:
        if self._has_cti():
            if not self._candidates:
                return None
            self._prove_lemmas(conflicts)
            if self._has_cti():
                return None

        k = self._k
        count = len(self._lemmas)
        with_lemmas = f" and {plural(count, 'lemma')} of the model" if count else ""
        if k == 1:
            reason = "every step preserves the property"
            invariant = tuple(self._lemmas)
        else:  # The property and the lemmas need not be preserved by a single step.
            reason = f"any {k} good states are followed by a good one"
            invariant = None
        result = SymbolicResult(Outcome.HOLDS, reason, k - 1, invariant=invariant)
        return result.with_method(f"k-induction with k={k}{with_lemmas}")

    def _has_cti(self) -> bool:
        """Return whether k distinct good states can lead to a bad one. Distinctness constraints are added lazily."""
        unrolling = self._unrolling
        bad = unrolling.assumption(self._goal.bad, "bad", self._k)
        while self._limits.is_sat(unrolling.solver, bad):
            if self._k == 1:
                return True

            model = unrolling.solver.model()
            states = [(frame, frame.read(model)) for frame in unrolling.frames[:-1]]
            duplicates = [(a, b) for (a, x), (b, y) in combinations(states, 2) if x == y]
            if not duplicates:
                return True
            for a, b in duplicates:
                unrolling.solver.add(z3.Or([x != y for x, y in zip(a.terms, b.terms, strict=True)]))
        return False

    def _prove_lemmas(self, conflicts: int) -> None:
        """Keep the candidates that are inductive relative to the goal.

        They hold along every shortest counterexample, so they are asserted in all frames.
        """
        system = SystemCircuit(self._goal.encoding)
        literals = {str(k): system.literal(lemma) for k, lemma in enumerate(self._candidates)}
        is_good = system.literal(z3.Not(self._goal.bad))
        dropped = {name for name, _ in drop_lemmas(system, literals, self._limits, [is_good], conflicts)}

        self._lemmas = [lemma for name, lemma in zip(literals, self._candidates, strict=True) if name not in dropped]
        self._candidates = []
        for lemma in self._lemmas:
            self._unrolling.assert_at(lemma, 0)
            self._unrolling.assert_at(lemma, 1)
