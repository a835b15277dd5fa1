"""Invariant inference: the property is strengthened with lemmas until the conjunction is inductive.

Each CTI of a small instance is blocked by a candidate lemma. As in Houdini (Flanagan and Leino, FME 2001), candidates
that cannot be preserved are dropped. The result is then proved for every n.
"""

from collections.abc import Iterable, Sequence
from contextlib import closing
from dataclasses import dataclass
from itertools import islice, product

from conclave.base.shared_work import shared_map
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemmas import MAX_CTIS, CandidateLemmas, Lemma
from conclave.engines.every_n.invariants.small_instance import SmallInstance
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules

MAX_INSTANCES = 3
"""Number of instance sizes to try while the lemmas are inductive for a small instance but not for every n."""

CANDIDATES_PER_CTI = 12
"""Number of candidates among which the lemma that blocks a CTI is chosen."""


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


def infer_invariant(rules: TranslatedRules, goal: Lemma, candidates: CandidateLemmas, nodes: int) -> Proof | ProofGap:
    """Infer lemmas that make ``goal`` inductive for every n, starting with the instance that has ``nodes`` nodes."""
    lemmas = [goal]
    nodes = max(nodes, rules.vocabulary.min_nodes)
    has_majorities = rules.vocabulary.has_majorities
    candidates.remaining_ctis = MAX_CTIS
    sizes = (nodes, nodes + 2) if has_majorities else range(nodes, nodes + MAX_INSTANCES)

    result: Proof | ProofGap | None = None
    for n in sizes:
        instance = SmallInstance(rules, n)
        if gap := _strengthen(lemmas, candidates, instance):
            return gap

        candidates.trusted = lemmas[1:]
        lemmas = _used_lemmas(rules, lemmas, instance)
        if n > nodes or not has_majorities:  # with three nodes, a single vote besides a node's own is a majority
            result = prove_first(rules, lemmas)
            if not isinstance(result, ProofGap):
                break
    assert result is not None
    return result


def _used_lemmas(rules: TranslatedRules, lemmas: Sequence[Lemma], instance: SmallInstance) -> list[Lemma]:
    """Return the first lemma and the lemmas that its proof in ``instance`` depends on."""
    used = [lemmas[0]]
    for lemma in used:  # the list grows during the loop
        for step in rules.steps:
            if step.changes(lemma.formula) and instance.core(step, lemma, used) is None:
                used += [other for other in instance.minimal_core(step, lemma, lemmas) if other not in used]
    return used


def _strengthen(lemmas: list[Lemma], candidates: CandidateLemmas, instance: SmallInstance) -> ProofGap | None:
    """Add and drop lemmas until they are inductive in ``instance``. Return a gap if the goal cannot be preserved."""
    worklist = list(lemmas)
    while worklist:
        step = _block_ctis(lemmas, worklist, candidates, instance)
        if step is None:
            worklist.pop(0)
        elif worklist[0] is lemmas[0]:
            return ProofGap(step, lemmas[0], instance.rules, lemmas)
        else:
            candidates.reject(worklist[0])
            lemmas.remove(worklist[0])
            worklist = list(lemmas)  # any of the others may have relied on the dropped one
    return None


def _block_ctis(
    lemmas: list[Lemma], worklist: list[Lemma], candidates: CandidateLemmas, instance: SmallInstance
) -> GuardedTransition | None:
    """Add lemmas that block the CTIs of ``worklist[0]``. Return a step with a CTI that cannot be blocked."""
    rules = instance.rules
    lemma = worklist[0]
    if instance.counterexample(rules.initially, lemma, []) is not None:
        return rules.initially

    for step in rules.steps:
        while (cti := instance.counterexample(step, lemma, lemmas)) is not None:
            best = _best_candidate(islice(candidates.excluding(cti, lemmas), CANDIDATES_PER_CTI), lemmas, instance)
            if best is None:
                return step
            lemmas.append(best)
            worklist.append(best)
    return None


def _best_candidate(candidates: Iterable[Lemma], lemmas: Sequence[Lemma], instance: SmallInstance) -> Lemma | None:
    """Return the first candidate that is inductive relative to ``lemmas``, or else the first that holds initially."""
    first = None
    rules = instance.rules
    for lemma in candidates:
        if instance.counterexample(rules.initially, lemma, []) is None:
            first = first or lemma
            if all(instance.counterexample(step, lemma, [*lemmas, lemma]) is None for step in rules.steps):
                return lemma
    return first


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
