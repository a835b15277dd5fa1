"""Proves by induction, for every n, that given lemmas hold initially and that each step preserves them."""

from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass
from itertools import product

from conclave.base.shared_work import shared_map
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules


@dataclass(frozen=True)
class ProofGap:
    """The point at which a proof fails: a step that may violate a lemma, from a state that satisfies ``assumed``.

    These are the lemmas that the search had not dropped. They include all that it has proved.
    """

    step: GuardedTransition
    lemma: Lemma
    rules: TranslatedRules
    assumed: Sequence[Lemma]

    @property
    def violation(self) -> list[Term]:
        return [self.step.guard, *self.lemma.violation_after(self.step)]


Proof = dict[Lemma, dict[GuardedTransition, Sequence[Lemma]]]
"""The property and then the lemmas that it uses, each mapped to the premises under which each step preserves it.

A lemma without any step is proved by induction on the number of nodes.
"""


def prove_first(rules: TranslatedRules, lemmas: Sequence[Lemma]) -> Proof | ProofGap:
    """Prove the first lemma for every n, using the others as needed."""
    return prove_inductive(rules, [lemmas[0]], lemmas, LemmaSelector(rules))


def prove_inductive(
    rules: TranslatedRules,
    goals: Sequence[Lemma],
    lemmas: Sequence[Lemma],
    selector: LemmaSelector,
    earlier: Proof | None = None,
) -> Proof | ProofGap:
    """Prove initiation and consecution of ``goals`` and of every lemma that these proofs use.

    ``earlier`` is a proof from the same ``lemmas``, whose parts are taken over.
    """

    def premises(obligation: tuple[Lemma, GuardedTransition]) -> list[int] | None:
        """Return the positions of the lemmas that are used, since another process may be asked."""
        lemma, step = obligation
        used: Sequence[Lemma] | None = [lemma]
        if earlier and lemma in earlier:
            used = earlier[lemma][step]
        elif step.is_first or step.changes(lemma.formula):
            violation = [step.guard, *lemma.violation_after(step)]
            used = selector.refute(violation, () if step.is_first else lemmas, target=lemma, cases=step.cases)
        return None if used is None else [known.index(other) for other in used]

    steps = (rules.initially, *rules.steps)
    known = [*goals, *lemmas]
    proof: Proof = {}
    worklist = [*goals]
    while unproved := [lemma for lemma in worklist if lemma not in proof]:
        proof |= {lemma: {} for lemma in unproved}
        obligations = [*product((lemma for lemma in unproved if not selector.holds_in_any_state(lemma)), steps)]
        with closing(shared_map(premises, obligations)) as results:
            for (lemma, step), positions in zip(obligations, results, strict=True):
                if positions is None:
                    return ProofGap(step, lemma, rules, lemmas)
                used = proof[lemma][step] = [known[k] for k in positions]
                worklist += [other for other in used if other not in worklist]
    return proof
