"""A property proved for every number of nodes: lemmas are added until no step leads out of them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import islice

from conclave.every_n.invariants.answers import Answers
from conclave.every_n.invariants.lemmas import Guesses, Lemma
from conclave.every_n.invariants.small_instance import SmallInstance
from conclave.every_n.translation.steps import Rules, Step

MORE = 3
"""Where lemmas do for so many nodes and not for every number, so many larger instances are looked at."""

TRIED = 12
"""So many guesses are compared."""


@dataclass(frozen=True)
class Gap:
    """Where a proof did not succeed: a step that may break a lemma."""

    step: str
    lemma: Lemma


Proof = dict[Lemma, dict[Step, Sequence[Lemma]]]
"""A property, then all lemmas that it rests on: for each step those for which it keeps this one."""


def prove(rules: Rules, goal: Lemma, guesses: Guesses, nodes: int) -> Proof | Gap:
    """The goal with the lemmas that it rests on: they hold at first, and every step keeps them, for every n.

    nodes: so many are first looked at in search of lemmas.
    """
    lemmas, nodes = [goal], max(nodes, rules.vocabulary.least)
    has_majorities = rules.vocabulary.has_majorities
    found: Proof | Gap | None = None
    for n in (nodes, nodes + 2) if has_majorities else range(nodes, nodes + MORE):
        instance = SmallInstance(rules, n)
        gap = _closed(rules, lemmas, guesses, instance)
        if gap is not None:
            return gap
        guesses.trusted = lemmas[1:]
        lemmas = _needed(rules, lemmas, instance)
        if n > nodes or not has_majorities:  # with three nodes, one vote beside the own one is enough
            found = proved(rules, lemmas)
            if not isinstance(found, Gap):
                break
    assert found is not None
    return found


def _needed(rules: Rules, lemmas: Sequence[Lemma], instance: SmallInstance) -> list[Lemma]:
    """The first lemma and those that it rests on in an instance."""
    found = [lemmas[0]]
    for lemma in found:  # which grows meanwhile
        for step in rules.steps:
            if step.changes(lemma.formula) and instance.core(step, lemma, found) is None:
                found += [one for one in instance.needed(step, lemma, lemmas) if one not in found]
    return found


def _closed(rules: Rules, lemmas: list[Lemma], guesses: Guesses, instance: SmallInstance) -> Gap | None:
    """Add lemmas until no step breaks one in an instance, and take away those that cannot be kept.

    What breaks the first one, the goal, is told where no lemma is left to guess.
    """
    waiting = list(lemmas)
    while waiting:
        step = _breaks(rules, waiting[0], lemmas, waiting, guesses, instance)
        if step is None:
            waiting.pop(0)
        elif waiting[0] is lemmas[0]:
            return Gap(step.name, lemmas[0])
        else:
            guesses.refuse(waiting[0])
            lemmas.remove(waiting[0])
            waiting = list(lemmas)
    return None


def _breaks(
    rules: Rules, lemma: Lemma, lemmas: list[Lemma], waiting: list[Lemma], guesses: Guesses, instance: SmallInstance
) -> Step | None:
    """The step that breaks a lemma whatever is guessed; none if new lemmas exclude that."""
    if instance.counterexample(rules.initially, lemma, []) is not None:
        return rules.initially
    for step in rules.steps:
        while (world := instance.counterexample(step, lemma, lemmas)) is not None:
            found = _best(rules, islice(guesses.against(world, lemmas), TRIED), lemmas, instance)
            if found is None:
                return step
            lemmas.append(found)
            waiting.append(found)
    return None


def _best(rules: Rules, guessed: Iterable[Lemma], lemmas: Sequence[Lemma], instance: SmallInstance) -> Lemma | None:
    """The first guess that no step breaks, as far as known; otherwise the first that is true at the beginning."""
    first = None
    for one in guessed:
        if instance.counterexample(rules.initially, one, []) is None:
            first = first or one
            if all(instance.counterexample(step, one, [*lemmas, one]) is None for step in rules.steps):
                return one
    return first


def proved(rules: Rules, lemmas: Sequence[Lemma]) -> Proof | Gap:
    """The first lemma and those that it rests on, proved for every number of nodes by Z3."""
    return kept(rules, [lemmas[0]], lemmas, Answers(rules))


def kept(rules: Rules, first: Sequence[Lemma], lemmas: Sequence[Lemma], answers: Answers) -> Proof | Gap:
    """Some lemmas and those that they rest on: they hold at first, and every step keeps them."""
    found: Proof = {}
    waiting = [*first]
    for lemma in waiting:  # which grows meanwhile
        found[lemma] = {}
        for step in (rules.initially, *rules.steps):
            used: Sequence[Lemma] | None = [lemma]
            if step.is_first or step.changes(lemma.formula):
                broken = [step.guard, *lemma.broken_after(step)]
                used = answers.excluding(broken, () if step.is_first else lemmas, about=lemma)
            if used is None:
                return Gap(step.name, lemma)
            found[lemma][step] = used
            waiting += [one for one in used if one not in waiting]
    return found
