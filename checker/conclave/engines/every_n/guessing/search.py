"""The counterexample-guided search for lemmas: Houdini (Flanagan and Leino, FME 2001), but lazy.

A candidate is *assumed* once it excludes a counterexample to induction. It is *needed* once an obligation uses it as a
premise, and only then brings obligations of its own. Proving all that is assumed would waste most of the time on
lemmas that the proof does not use.

``LemmaSearch`` keeps these books, for invariants and for termination. Its caller says which stages an obligation has to
pass, and what to drop if it fails.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from conclave.engines.every_n.guessing.candidates import Candidates
from conclave.engines.every_n.guessing.instance import SamplingInstance, TooHard
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.translation.signature import FALSE
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules

IMPOSSIBLE = Lemma((), FALSE)
"""The lemma of an obligation whose step must never be enabled. It is never a premise."""


class Obligation(NamedTuple):
    """The claim that ``lemma`` holds after ``step``."""

    step: GuardedTransition
    lemma: Lemma


Premises = Sequence[Lemma]

Stage = Callable[[Obligation], Premises | None]
"""Returns the lemmas under which an obligation holds in this and all earlier stages, or None if it fails."""


class LemmaSearch:
    """``premises``: the result of the last stage that each obligation has passed.

    ``needed``: the lemmas that the goals of the last ``first_failure`` use so far, in the order of their first use.
    """

    def __init__(self, rules: TranslatedRules, candidates: Candidates, max_counterexamples: int) -> None:
        self.candidates = candidates
        self.assumed: list[Lemma] = []
        self.needed: list[Lemma] = []
        self.premises: dict[Obligation, Premises] = {}
        self.counterexamples = 0
        self._rules = rules
        self._max_counterexamples = max_counterexamples
        self._stages_passed: dict[Obligation, int] = {}
        self._obligations: dict[Lemma, list[Obligation]] = {}

    def assume(self, lemmas: Iterable[Lemma]) -> None:
        self.assumed = union(self.assumed, lemmas)

    def drop(self, lemmas: Iterable[Lemma]) -> None:
        """Stop assuming lemmas. The obligations that have used them start again at the first stage."""
        dropped = set(lemmas)
        self.assumed = [lemma for lemma in self.assumed if lemma not in dropped]
        for obligation, used in list(self.premises.items()):
            if obligation.lemma in dropped or not dropped.isdisjoint(used):
                del self.premises[obligation]
                del self._stages_passed[obligation]

    def obligations_of(self, lemma: Lemma) -> list[Obligation]:
        """Return that a lemma holds initially, and after each step that writes what it reads."""
        if lemma not in self._obligations:
            steps = [step for step in self._rules.steps if step.changes(lemma.formula)]
            self._obligations[lemma] = [Obligation(step, lemma) for step in (self._rules.initially, *steps)]
        return self._obligations[lemma]

    def first_failure(self, goals: Sequence[Obligation], stages: Sequence[Stage]) -> Obligation | None:
        """Take the goals, and the obligations of the lemmas that they need, through all stages. Return one that fails.

        All pass a stage before any enters the next, so that a cheap stage drops a wrong guess before a dear one has
        built on it.
        """
        while True:
            obligations = self._update_needed(goals)
            pending = min(obligations, key=lambda obligation: self._stages_passed.get(obligation, 0))
            passed = self._stages_passed.get(pending, 0)
            if passed == len(stages):
                return None

            premises = stages[passed](pending)
            if premises is None:
                return pending
            self.premises[pending] = premises
            self._stages_passed[pending] = passed + 1

    def _update_needed(self, goals: Sequence[Obligation]) -> list[Obligation]:
        """Follow the premises from the goals, and return all obligations on the way."""
        self.needed = union(goal.lemma for goal in goals if goal.lemma is not IMPOSSIBLE)
        obligations = list(goals)
        for obligation in obligations:  # the list grows during the loop
            for lemma in self.premises.get(obligation, ()):
                if lemma not in self.needed:
                    self.needed.append(lemma)
                    obligations += self.obligations_of(lemma)
        return obligations

    def strengthen(
        self, instance: SamplingInstance, obligation: Obligation, before_guess: Callable[[int], None] = lambda _: None
    ) -> Premises | None:
        """Assume candidates until an obligation holds in ``instance``, and return its premises. Raises ``TooHard``.

        Return None if no candidate excludes a counterexample, which the caller can then read from ``instance``.
        ``before_guess`` gets the number of counterexamples to this obligation, and may end the search by an exception.
        """
        step, lemma = obligation
        if step is self._rules.initially:
            return ()  # no premise could help, so this is left to the proof for every n
        if (core := instance.core(step, lemma, self.needed)) is not None:
            return core

        start = self.counterexamples
        while instance.violates(step, lemma, self.assumed):
            self.counterexamples += 1
            if self.counterexamples > self._max_counterexamples:
                raise TooHard
            before_guess(self.counterexamples - start)

            state = instance.state()
            cause = instance.cause(step, lemma) if self.candidates.family.uses_causes else None
            guesses = self.candidates.excluding(state, cause)
            if not guesses:
                return None
            self.assume(guesses)

        others = [other for other in self.assumed if other not in self.needed]
        others.sort(key=lambda other: self.candidates.rank.get(other, ()))  # what is not guessed comes first
        return instance.preferred_core(step, lemma, self.needed, others)


def union(*groups: Iterable[Lemma]) -> list[Lemma]:
    """Return each lemma once, in order. A set would order them by their addresses, which differ between runs."""
    return list(dict.fromkeys(lemma for group in groups for lemma in group))
