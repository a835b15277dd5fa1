"""A model whose properties are proved for every number of nodes, one after the other."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cached_property, partial
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.certificate import certificate, verify
from conclave.every_n.invariants.goals import goal_of, held_now, lemmas_of
from conclave.every_n.invariants.lemmas import Guesses, Lemma
from conclave.every_n.invariants.predicates import Subject, subjects
from conclave.every_n.invariants.proof import Gap, Proof, prove, proved
from conclave.every_n.invariants.samples import samples
from conclave.every_n.invariants.sentences import sentence
from conclave.every_n.invariants.small_instance import state_with
from conclave.every_n.invariants.worlds import Tables
from conclave.every_n.translation.evidence import Claim
from conclave.every_n.translation.majorities import told_of_most
from conclave.every_n.translation.remembering import remembering
from conclave.every_n.translation.signature import within
from conclave.every_n.translation.steps import rules_of
from conclave.every_n.validation.formula_code import speaks_of_unknowns
from conclave.every_n.validation.validator import Validator
from conclave.language.lemmas import lemmas_for
from conclave.language.model import Model
from conclave.language.properties import Scope
from conclave.language.source_places import position_of
from conclave.runs.choose import state_properties
from conclave.smt.certificate import Origin
from conclave.smt.limits import Limits
from conclave.smt.script import CertificateCheck

FEW = 3
"""Instances have so many nodes at least: two and one more."""

FEW_WITH_MAJORITIES = 4
"""With three nodes, a single vote beside the own one would be a majority."""


class Prover:
    """Reads the rules once. Raises ``ModelMistake`` or ``UsageError`` where they cannot be translated."""

    def __init__(self, model: Model) -> None:
        self._model = model
        always = (one.name for one in state_properties(model) if one.scope is Scope.ALWAYS)
        about = ("", *always)  # lemmas may be asked as properties, too
        meant = {name for one in about for name in lemmas_for(model, one)}
        names = [name for name in model.lemma_names if name in meant]
        for counts_messages in (False, True):  # that takes longer, and most lemmas do not ask how many there are
            rules = rules_of(model, counts_messages)
            stated = {name: lemmas_of(rules.vocabulary, getattr(type(model), name)) for name in names}
            if not any(speaks_of_unknowns(one.formula) for some in stated.values() for one in some):
                break
        self._stated = stated
        self._rules = remembering(rules)
        self._held = [held_now(rules.vocabulary, one) for one in rules.vocabulary.histories.values()]

    def prove(self, function: Callable[[Any], bool]) -> Proof | Gap:
        """The proof of a property, or the step that no lemma covers. Lemmas are guessed where the model states none."""
        goal = self._goal(function)
        if stated := self._lemmas(function):
            return proved(self._rules, [goal, *stated])
        if any(leaf.is_length for leaf in self._rules.leaves.values()):
            problem = f"{type(self._model).__name__} has queues: no lemmas are guessed for that"
            raise ModelMistake(problem, f"say why {function.__name__} holds, in methods marked with @lemma")
        if any(told_of_most(one) is None for one in within(goal.formula, is_deep=False) if z3.is_quantifier(one)):
            problem = f"{function.__name__} demands that something exists: no lemmas are guessed for that"
            raise ModelMistake(problem, "say why it does, in methods marked with @lemma", position_of(function))
        if any(kind.element for leaf in self._rules.leaves.values() for kind in (*leaf.keys, leaf.value)):
            return proved(self._rules, [goal])  # no lemmas are guessed about sets in records or messages
        for guesses in self._guesses(goal):
            found = prove(self._rules, goal, guesses, max(FEW, self._most))
            if not isinstance(found, Gap):
                break
        return found

    def _lemmas(self, function: Callable[[Any], bool]) -> list[Lemma]:
        """What the model states for the proof of a property."""
        names = lemmas_for(self._model, function.__name__.replace("_", " "))
        found = [one for name in names if name in self._stated for one in self._stated[name]]
        return [*found, *self._held] if found else []

    def obstacle(self, function: Callable[[Any], bool], gap: Gap) -> str:
        """A state that lemmas have to exclude, in words; empty where none is found with few nodes."""
        step = next(one for one in (self._rules.initially, *self._rules.steps) if one.name == gap.step)
        lemmas = [] if step.is_first else [self._goal(function), *self._lemmas(function)]
        return state_with(self._rules, [step.guard, *gap.lemma.broken_after(step)], lemmas) or ""

    def validate(self, function: Callable[[Any], bool], proof: Proof) -> str:
        """Which checks the formulas of a proof have passed, in words. Raises ``NotValidated``."""
        goal, *lemmas = proof
        told = self._validate(function, goal, lemmas)
        self._validator.sampled.check_lemmas(lemmas)
        return told

    def _validate(self, function: Callable[[Any], bool], goal: Lemma, lemmas: Sequence[Lemma]) -> str:
        told = self._validator.check([Claim(goal.everywhere, function, branches=goal.branches)], [goal, *lemmas])
        self._validator.sampled.check_property(function, goal)
        return told

    @cached_property
    def _validator(self) -> Validator:
        return Validator(self._model, self._rules)

    def told(self, proof: Proof) -> list[str]:
        """The lemmas of a proof in words, short ones first."""
        lemmas = sorted([*proof][1:], key=lambda one: len(one.parts))
        return list(dict.fromkeys(one.said or sentence(one, self._rules.leaves) for one in lemmas))

    def certificate(self, proof: Proof, origin: Origin) -> str:
        """The proof of a property as a text that any solver can check."""
        return certificate(self._rules, proof, origin)

    def check(self, text: str, function: Callable[[Any], bool], limits: Limits) -> CertificateCheck:
        """Whether a certificate proves a property, and the model does what it says."""
        goal = self._goal(function)
        return verify(text, self._rules, goal, limits, (), partial(self._validate, function, goal))

    def _goal(self, function: Callable[[Any], bool]) -> Lemma:
        return goal_of(self._rules.vocabulary, function)

    @cached_property
    def _subjects(self) -> list[Subject]:
        """What guessed lemmas speak of."""
        return subjects(self._rules)

    @property
    def _few(self) -> int:
        return FEW_WITH_MAJORITIES if self._rules.vocabulary.has_majorities else FEW

    @cached_property
    def _most(self) -> int:
        """Lemmas speak of so many nodes at most."""
        node = self._rules.vocabulary.kind_of_nodes
        return max(sum(kind is node for _, kind in one.variables) for one in self._subjects)

    def _guesses(self, goal: Lemma) -> Iterator[Guesses]:
        """What lemmas are guessed from; first runs in which all faults happen, since little is true in all of them."""
        if self._rules.histories and self._with_faults.allow(goal):
            yield self._with_faults
        yield self._as_declared

    @cached_property
    def _with_faults(self) -> Guesses:
        return Guesses(self._subjects, self._samples(with_faults=True), most_parts=3)

    @cached_property
    def _as_declared(self) -> Guesses:
        return Guesses(self._subjects, self._samples(with_faults=False), most_parts=5)

    def _samples(self, with_faults: bool) -> list[Tables]:
        return list(samples(self._model, self._rules, max(self._few, self._most + 1), with_faults))
