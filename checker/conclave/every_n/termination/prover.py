"""Proves for every number of nodes that the runs of a model end, and in which states."""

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
    """The verification conditions, each with the lemmas that discharge it, and the inductive proof of these lemmas."""

    endings: Endings
    answers: Sequence[tuple[Question, Sequence[Lemma]]]
    lemmas: Proof


class NotShown(Exception):
    """Z3 could not refute a condition. The message names it, and a state that the lemmas do not exclude."""


class Termination:
    """Translates the rules once, with message counts. Raises the same errors as ``InvariantProver``."""

    def __init__(self, model: Model) -> None:
        self._model = model
        rules = rules_of(model, counts_messages=True)
        self._stated = {name: lemmas_of(rules.vocabulary, getattr(type(model), name)) for name in model.lemma_names}
        histories = rules.vocabulary.histories.values()
        self._held = [held_now(rules.vocabulary, history) for history in histories]
        self._rules = remembering(rules) if histories else rules
        self._measures = measures_of(model, self._rules)
        self._answers = Answers(self._rules)

    def endings(self, prop: Property | TemporalProperty) -> Endings:
        """Return the conditions for a temporal property or a property of quiescent states.

        Raises ``ModelMistake`` if the formula depends on the number of nodes.
        """
        if isinstance(prop, Property):
            return AtRest(self._model, self._rules, prop)
        return Endings(self._model, self._rules, self._measures, claim_for_every_n(self._model, prop))

    def prove(self, name: str, conditions: Endings) -> EndProof:
        """Prove the property called ``name``. Raises ``NotProved``."""
        lemmas = [*self._lemmas(name), *self._held]
        discharged = [self._answer(vc, lemmas) for vc in conditions.questions]
        used = list(dict.fromkeys(lemma for _, core in discharged for lemma in core))
        result = kept(self._rules, used, lemmas, self._answers)
        if isinstance(result, Gap):
            step = next(step for step in (self._rules.initially, *self._rules.steps) if step.name == result.step)
            violation = [step.guard, *result.lemma.broken_after(step)]
            problem = f'step {step.name} may violate the lemma "{result.lemma.said}"'
            raise self._not_shown(problem, violation, () if step.is_first else lemmas)
        return EndProof(conditions, discharged, result)

    def _answer(self, vc: Question, lemmas: Sequence[Lemma]) -> tuple[Question, Sequence[Lemma]]:
        """Return the variant of ``vc`` that was refuted, and the lemmas used. Raises ``NotProved``."""
        for variant in (vc.easier, vc):
            if variant is not None and (used := self._answers.excluding(variant.formulas, lemmas)) is not None:
                return variant, used
        raise self._not_shown(vc.problem, vc.formulas, lemmas)

    def _not_shown(self, problem: str, formulas: Sequence[Term], lemmas: Sequence[Lemma]) -> NotShown:
        state = state_with(self._rules, formulas, lemmas)
        details = f"{state}; all else is as it begins" if state else "all is as it begins"
        example = "" if state is None else f". In such a state, {details}"
        return NotShown(f"{problem}, and no lemma rules this out{example}")

    def told(self, proof: EndProof) -> list[str]:
        """Describe the measures of a proof in order, and then its lemmas."""
        measures = [f"measure: {measure.said}" for measure in proof.endings.measures]
        return [*measures, *dict.fromkeys(f"lemma: {lemma.said}" for lemma in proof.lemmas)]

    def validate(self, proof: EndProof) -> str:
        """Run translation validation, and describe the checks that passed. Raises ``NotValidated``."""
        summary = self._validate(proof.endings, [*proof.lemmas])
        self._validator.sampled.check_lemmas([*proof.lemmas])
        return summary

    def _validate(self, conditions: Endings, lemmas: Sequence[Lemma]) -> str:
        summary = self._validator.check(conditions.claims, lemmas, conditions.ends)
        check_endings(self._validator.sampled, conditions)
        return summary

    def certificate(self, proof: EndProof, origin: Origin) -> str:
        return certificate_of_runs(self._rules, proof.answers, proof.lemmas, origin)

    def check(self, text: str, prop: Property | TemporalProperty, limits: Limits) -> CertificateCheck:
        """Check that a certificate proves the property, and validate its formulas against the model."""
        conditions = self.endings(prop)
        required = [
            vc.easier if vc.easier and f'(echo "{vc.easier.name}")' in text else vc for vc in conditions.questions
        ]
        return verify(text, self._rules, None, limits, required, partial(self._validate, conditions))

    @cached_property
    def _validator(self) -> Validator:
        return Validator(self._model, self._rules)

    def _lemmas(self, name: str) -> list[Lemma]:
        return [part for method in lemmas_for(self._model, name) for part in self._stated[method]]


def claim_for_every_n(model: Model, prop: TemporalProperty) -> Formula:
    """Build the formula of a property with n hidden. Raises ``ModelMistake`` if it depends on n."""
    parameters, saved = model.parameters, model._resolved
    hidden = {"n", *(name for name, param in model.declared_parameters.items() if isinstance(param, Setting))}
    model.__dict__["parameters"] = {name: value for name, value in parameters.items() if name not in hidden}
    model.__dict__["_resolved"] = {}  # cached values derived from n, such as the nodes
    try:
        formula = prop.formula(model)
    except ModelMistake as mistake:
        raise ModelMistake(
            f"the formula of {prop.name} depends on the number of nodes: --engine every-n cannot check it",
            "speak of nodes in its predicates alone, or use --engine explorer",
            position_of(prop.function),
        ) from mistake
    finally:
        model.__dict__.update(parameters=parameters, _resolved=saved)
    assert not isinstance(formula, LeftOut)
    return resolved(model, formula)
