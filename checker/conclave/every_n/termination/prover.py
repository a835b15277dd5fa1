"""A model of which it is proved for every number of nodes that its runs end, and how."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property, partial

from conclave.base.errors import ModelMistake
from conclave.every_n.certificate import certificate_of_runs, verify
from conclave.every_n.invariants.answers import Answers
from conclave.every_n.invariants.goals import held_now, lemmas_of
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.invariants.proof import Gap, Proof, kept
from conclave.every_n.invariants.small_instance import state_with
from conclave.every_n.termination.endings import AtRest, Endings, Question
from conclave.every_n.termination.falling import check_endings
from conclave.every_n.termination.measures import measures_of
from conclave.every_n.translation.remembering import remembering
from conclave.every_n.translation.signature import Term
from conclave.every_n.translation.steps import rules_of
from conclave.every_n.validation.validator import Validator
from conclave.language.formula import Formula
from conclave.language.lemmas import lemmas_for
from conclave.language.model import Model
from conclave.language.params import Setting
from conclave.language.properties import LeftOut, Property, TemporalProperty
from conclave.language.source_places import position_of
from conclave.liveness.resolve import resolved
from conclave.smt.certificate import Origin
from conclave.smt.limits import Limits
from conclave.smt.script import CertificateCheck


@dataclass(frozen=True)
class EndProof:
    """What has to be shown of runs, with the lemmas that show it; and these, with those by which steps keep them."""

    endings: Endings
    answers: Sequence[tuple[Question, Sequence[Lemma]]]
    lemmas: Proof


class NotShown(Exception):
    """Z3 does not find that something is impossible. The message says what, and names a state that lemmas leave."""


class Termination:
    """Reads the rules once, and counts messages. Raises as ``Prover`` does."""

    def __init__(self, model: Model) -> None:
        self._model = model
        rules = rules_of(model, counts_messages=True)
        self._stated = {name: lemmas_of(rules.vocabulary, getattr(type(model), name)) for name in model.lemma_names}
        histories = rules.vocabulary.histories.values()
        self._held = [held_now(rules.vocabulary, one) for one in histories]
        self._rules = remembering(rules) if histories else rules
        self._measures = measures_of(model, self._rules)
        self._answers = Answers(self._rules)

    def endings(self, one: Property | TemporalProperty) -> Endings:
        """What has to be shown for a property of runs, or of those states in which only faults are possible.

        Raises ``ModelMistake`` where a formula depends on the number of nodes.
        """
        if isinstance(one, Property):
            return AtRest(self._model, self._rules, one)
        return Endings(self._model, self._rules, self._measures, claim_for_every_n(self._model, one))

    def prove(self, name: str, endings: Endings) -> EndProof:
        """The proof of the property with this name. Raises ``NotShown``."""
        lemmas = [*self._lemmas(name), *self._held]
        answers = [self._answer(question, lemmas) for question in endings.questions]
        used = list(dict.fromkeys(lemma for _, few in answers for lemma in few))
        found = kept(self._rules, used, lemmas, self._answers)
        if isinstance(found, Gap):
            step = next(one for one in (self._rules.initially, *self._rules.steps) if one.name == found.step)
            broken = [step.guard, *found.lemma.broken_after(step)]
            problem = f'step {step.name} may violate the lemma "{found.lemma.said}"'
            raise self._not_shown(problem, broken, () if step.is_first else lemmas)
        return EndProof(endings, answers, found)

    def _answer(self, question: Question, lemmas: Sequence[Lemma]) -> tuple[Question, Sequence[Lemma]]:
        """The question that was answered, and the lemmas that do so. Raises ``NotShown``."""
        for one in (question.easier, question):
            if one is not None and (used := self._answers.excluding(one.formulas, lemmas)) is not None:
                return one, used
        raise self._not_shown(question.problem, question.formulas, lemmas)

    def _not_shown(self, problem: str, formulas: Sequence[Term], lemmas: Sequence[Lemma]) -> NotShown:
        """What to say where nothing is found that excludes something."""
        state = state_with(self._rules, formulas, lemmas)
        where = f"{state}; all else is as it begins" if state else "all is as it begins"
        told = "" if state is None else f". In such a state, {where}"
        return NotShown(f"{problem}, and no lemma rules this out{told}")

    def told(self, proof: EndProof) -> list[str]:
        """What a proof rests on, in words: measures in their order, then lemmas."""
        measures = [f"measure: {one.said}" for one in proof.endings.measures]
        return [*measures, *dict.fromkeys(f"lemma: {one.said}" for one in proof.lemmas)]

    def validate(self, proof: EndProof) -> str:
        """Which checks a proof and its formulas have passed, in words. Raises ``NotValidated``."""
        told = self._validate(proof.endings, [*proof.lemmas])
        self._validator.sampled.check_lemmas([*proof.lemmas])
        return told

    def _validate(self, endings: Endings, lemmas: Sequence[Lemma]) -> str:
        told = self._validator.check(endings.claims, lemmas, endings.ends)
        check_endings(self._validator.sampled, endings)
        return told

    def certificate(self, proof: EndProof, origin: Origin) -> str:
        """A proof as a text that any solver can check."""
        return certificate_of_runs(self._rules, proof.answers, proof.lemmas, origin)

    def check(self, text: str, one: Property | TemporalProperty, limits: Limits) -> CertificateCheck:
        """Whether a certificate proves a property, and the model does what it says."""
        endings = self.endings(one)
        asked = [
            one.easier if one.easier and f'(echo "{one.easier.name}")' in text else one for one in endings.questions
        ]
        return verify(text, self._rules, None, limits, asked, partial(self._validate, endings))

    @cached_property
    def _validator(self) -> Validator:
        return Validator(self._model, self._rules)

    def _lemmas(self, name: str) -> list[Lemma]:
        return [part for one in lemmas_for(self._model, name) for part in self._stated[one]]


def claim_for_every_n(model: Model, one: TemporalProperty) -> Formula:
    """The formula of a property, made without the number of nodes; ``ModelMistake`` where it depends on that."""
    parameters, known = model.parameters, model._resolved
    of_nodes = {"n", *(name for name, one in model.declared_parameters.items() if isinstance(one, Setting))}
    model.__dict__["parameters"] = {name: value for name, value in parameters.items() if name not in of_nodes}
    model.__dict__["_resolved"] = {}  # what was made of n, such as the nodes
    try:
        made = one.formula(model)
    except ModelMistake as problem:
        raise ModelMistake(
            f"the formula of {one.name} depends on the number of nodes: --engine every-n cannot check it",
            "speak of nodes in its predicates alone, or use --engine explorer",
            position_of(one.function),
        ) from problem
    finally:
        model.__dict__.update(parameters=parameters, _resolved=known)
    assert not isinstance(made, LeftOut)
    return resolved(model, made)
