"""Proves the state properties of one model for every number of nodes."""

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
"""Minimum size of the instances used for inference: two nodes and one more."""

FEW_WITH_MAJORITIES = 4
"""With three nodes, a single vote besides a node's own would be a majority."""


class Prover:
    """Translates the rules once for all proofs. Raises ``ModelMistake`` or ``UsageError`` if that is impossible."""

    def __init__(self, model: Model) -> None:
        self._model = model
        invariants = (prop.name for prop in state_properties(model) if prop.scope is Scope.ALWAYS)
        targets = ("", *invariants)  # lemmas may also be checked as properties
        relevant = {name for target in targets for name in lemmas_for(model, target)}
        names = [name for name in model.lemma_names if name in relevant]
        for counts_messages in (False, True):  # counting is slower, and most lemmas do not need it
            rules = rules_of(model, counts_messages)
            stated = {name: lemmas_of(rules.vocabulary, getattr(type(model), name)) for name in names}
            if not any(speaks_of_unknowns(lemma.formula) for lemmas in stated.values() for lemma in lemmas):
                break
        self._stated = stated
        self._rules = remembering(rules)
        self._held = [held_now(rules.vocabulary, history) for history in rules.vocabulary.histories.values()]

    def prove(self, function: Callable[[Any], bool]) -> Proof | Gap:
        """Return a proof, or the step at which it fails. Lemmas are inferred if the model states none."""
        goal = self._goal(function)
        if stated := self._lemmas(function):
            return proved(self._rules, [goal, *stated])
        if any(leaf.is_length for leaf in self._rules.leaves.values()):
            problem = f"{type(self._model).__name__} has queues: no lemmas are guessed for that"
            raise ModelMistake(problem, f"say why {function.__name__} holds, in methods marked with @lemma")
        if any(told_of_most(term) is None for term in within(goal.formula, is_deep=False) if z3.is_quantifier(term)):
            problem = f"{function.__name__} demands that something exists: no lemmas are guessed for that"
            raise ModelMistake(problem, "say why it does, in methods marked with @lemma", position_of(function))
        if any(kind.element for leaf in self._rules.leaves.values() for kind in (*leaf.keys, leaf.value)):
            return proved(self._rules, [goal])  # no lemmas are guessed about sets in records or messages
        for candidates in self._guesses(goal):
            result = prove(self._rules, goal, candidates, max(FEW, self._most))
            if not isinstance(result, Gap):
                break
        return result

    def _lemmas(self, function: Callable[[Any], bool]) -> list[Lemma]:
        names = lemmas_for(self._model, function.__name__.replace("_", " "))
        lemmas = [lemma for name in names if name in self._stated for lemma in self._stated[name]]
        return [*lemmas, *self._held] if lemmas else []

    def obstacle(self, function: Callable[[Any], bool], gap: Gap) -> str:
        """Describe a state that further lemmas must exclude. The text is empty if none is found with few nodes."""
        step = next(step for step in (self._rules.initially, *self._rules.steps) if step.name == gap.step)
        lemmas = [] if step.is_first else [self._goal(function), *self._lemmas(function)]
        return state_with(self._rules, [step.guard, *gap.lemma.broken_after(step)], lemmas) or ""

    def validate(self, function: Callable[[Any], bool], proof: Proof) -> str:
        """Run translation validation, and describe the checks that passed. Raises ``NotValidated``."""
        goal, *lemmas = proof
        summary = self._validate(function, goal, lemmas)
        self._validator.sampled.check_lemmas(lemmas)
        return summary

    def _validate(self, function: Callable[[Any], bool], goal: Lemma, lemmas: Sequence[Lemma]) -> str:
        summary = self._validator.check([Claim(goal.everywhere, function, branches=goal.branches)], [goal, *lemmas])
        self._validator.sampled.check_property(function, goal)
        return summary

    @cached_property
    def _validator(self) -> Validator:
        return Validator(self._model, self._rules)

    def told(self, proof: Proof) -> list[str]:
        """Describe the lemmas of a proof, shortest first."""
        lemmas = sorted([*proof][1:], key=lambda lemma: len(lemma.parts))
        return list(dict.fromkeys(lemma.said or sentence(lemma, self._rules.leaves) for lemma in lemmas))

    def certificate(self, proof: Proof, origin: Origin) -> str:
        return certificate(self._rules, proof, origin)

    def check(self, text: str, function: Callable[[Any], bool], limits: Limits) -> CertificateCheck:
        """Check that a certificate proves the property, and validate its formulas against the model."""
        goal = self._goal(function)
        return verify(text, self._rules, goal, limits, (), partial(self._validate, function, goal))

    def _goal(self, function: Callable[[Any], bool]) -> Lemma:
        return goal_of(self._rules.vocabulary, function)

    @cached_property
    def _subjects(self) -> list[Subject]:
        return subjects(self._rules)

    @property
    def _few(self) -> int:
        return FEW_WITH_MAJORITIES if self._rules.vocabulary.has_majorities else FEW

    @cached_property
    def _most(self) -> int:
        node = self._rules.vocabulary.kind_of_nodes
        return max(sum(kind is node for _, kind in group.variables) for group in self._subjects)

    def _guesses(self, goal: Lemma) -> Iterator[Guesses]:
        """Yield the lemma generators. Samples with all faults come first, since fewer false candidates survive them."""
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
