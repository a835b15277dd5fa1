"""k-induction: a property holds if it does in the first k states of every run, and after any k states in which it does.

M. Sheeran, S. Singh, G. Stålmarck, *Checking Safety Properties Using Induction and a SAT-Solver* (FMCAD 2000). The
states of the step differ from each other, as those of a shortest counterexample do. The model's lemmas help, as far as
they are proved: the largest set of them that every step preserves is found as by Houdini (C. Flanagan, K. R. M. Leino,
*Houdini, an Annotation Assistant for ESC/Java*, FME 2001).
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations

import z3

from conclave.base.numerals import plural
from conclave.compiler.system import Predicate
from conclave.language.properties import Scope
from conclave.runs.verdict import Outcome
from conclave.smt.goal import Goal
from conclave.smt.limits import Limits, TooHard
from conclave.smt.numbers import Term
from conclave.smt.result import SymbolicResult, run_to
from conclave.smt.shortening import shortened
from conclave.smt.unrolling import Unrolling


class Induction:
    """The proof of one property, for k = 1, 2, ...; both cases are asked of the same runs.

    candidates: conditions that may hold in all reachable states.
    """

    def __init__(self, goal: Goal, limits: Limits, candidates: Sequence[Predicate] = ()) -> None:
        self._goal, self._limits = goal, limits
        self._runs = Unrolling(goal.encoding, limits)
        self._initial = self._runs.named(goal.encoding.initial, "initial", 0)
        self._candidates = [self._term(one) for one in candidates]
        self._lemmas: list[Term] = []
        self._k = 1

    def _term(self, predicate: Predicate) -> Term:
        encoding = self._goal.encoding
        return z3.Not(z3.Or(encoding.violated(predicate, Scope.ALWAYS), encoding.undefined(predicate, Scope.ALWAYS)))

    def prove(self, most_k: int, conflicts: int) -> SymbolicResult | None:
        """Go on up to this k; None if that does not decide it, or a question leads to more conflicts.

        Raises ``GaveUp``.
        """
        self._runs.solver.set("max_conflicts", conflicts)
        try:
            while self._k <= most_k:
                found = self._base_case() or self._step_case()
                if found is not None:
                    return found
                self._k += 1
        except TooHard:
            pass
        return None

    def _base_case(self) -> SymbolicResult | None:
        """A violation after k - 1 steps. Afterwards, the runs have k steps, and only their last state may be bad."""
        runs, goal, last = self._runs, self._goal, self._k - 1
        if runs.length > last:
            return None
        for wrong, name in ((goal.violated, "violated"), (goal.bad, "bad")):  # the most telling first
            if self._limits.holds(runs.solver, self._initial, runs.named(wrong, name, last)):
                mistake = shortened(goal, *runs.instances(runs.solver.model()))
                assert mistake is not None, "nothing is wrong at the end of a run that was to show it"
                found = run_to(goal.encoding, mistake, last - 1, is_shortest=True)
                return found.by("the base case of k-induction")
        runs.assert_at(z3.Not(goal.bad), last)
        runs.extend()
        for lemma in self._lemmas:
            runs.assert_at(lemma, self._k)
        return None

    def _step_case(self) -> SymbolicResult | None:
        if self._is_followed_by_bad():
            if not self._candidates:
                return None
            self._prove_lemmas()
            if self._is_followed_by_bad():
                return None
        k, count = self._k, len(self._lemmas)
        helped = f" and {plural(count, 'lemma')} of the model" if count else ""
        reason = "every step preserves the property" if k == 1 else f"any {k} good states are followed by a good one"
        found = SymbolicResult(Outcome.HOLDS, reason, k - 1, invariant=tuple(self._lemmas) if k == 1 else None)
        return found.by(f"k-induction with k={k}{helped}")

    def _is_followed_by_bad(self) -> bool:
        """Whether k different good states may lead to a bad one. States are told to differ once they have not."""
        runs = self._runs
        bad = runs.named(self._goal.bad, "bad", self._k)
        while self._limits.holds(runs.solver, bad):
            if self._k == 1:
                return True
            model = runs.solver.model()
            states = [(frame, frame.read(model)) for frame in runs.frames[:-1]]
            same = [(a, b) for (a, one), (b, other) in combinations(states, 2) if one == other]
            if not same:
                return True
            for a, b in same:
                runs.solver.add(z3.Or([x != y for x, y in zip(a.terms, b.terms, strict=True)]))
        return False

    def _prove_lemmas(self) -> None:
        """Keep the candidates that hold initially and that steps out of good states preserve; the runs have one step.

        They hold in every state of a shortest counterexample, so they are demanded of all states of the runs.
        """
        runs = self._runs
        kept = dict(enumerate(self._candidates))
        before = {k: runs.named(one, f"lemma {k}", 0) for k, one in kept.items()}
        first = self._limits.solver()  # the runs leave out initial states without a step
        first.add(self._goal.encoding.initial, self._goal.encoding.well_typed)
        for k, one in [*kept.items()]:
            first.add(z3.Bool(f"broken {k}") == z3.Not(one))
            if self._limits.holds(first, z3.Bool(f"broken {k}")):
                del kept[k]
        after = {k: runs.named(z3.Not(one), f"broken {k}", 1) for k, one in kept.items()}
        is_stable = False
        while not is_stable:
            is_stable = True
            for k in [*kept]:
                if self._limits.holds(runs.solver, after[k], *(before[other] for other in kept)):
                    del kept[k]
                    is_stable = False
        self._candidates, self._lemmas = [], [*kept.values()]
        for lemma in self._lemmas:
            runs.assert_at(lemma, 0)
            runs.assert_at(lemma, 1)
