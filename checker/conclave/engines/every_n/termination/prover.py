"""Proves for every number of nodes that the runs of a model end, and in which states.

``conditions.py`` has the argument, and states it as verification conditions. ``TerminationProver`` has Z3 refute each
of them with the help of lemmas, and then proves that the lemmas which it has used are inductive. ``prove`` takes the
measures and lemmas that the model states. ``guess`` adds others from ``guessing/``, and checks them in the same way.

The result is a ``TerminationProof``, which the caller must ``validate`` against the model. A failure raises
``NotProved``, whose message names the condition that is left open.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, partial
from itertools import chain, product
from typing import TYPE_CHECKING, cast

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.certificate import certificate_text, verify, with_limits
from conclave.engines.every_n.coverage import Coverage
from conclave.engines.every_n.diagnosis.open_conditions import explain_condition
from conclave.engines.every_n.guessing.instance import TooHard
from conclave.engines.every_n.invariants.goals import (
    description_of,
    history_lemma,
    translate_lemmas,
    translate_predicate,
)
from conclave.engines.every_n.invariants.lemma_selection import LemmaSelector
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.patterns import with_patterns
from conclave.engines.every_n.invariants.proof import Proof, ProofGap, prove_inductive
from conclave.engines.every_n.termination.conditions import (
    FULFILLED_INITIALLY,
    EndLemma,
    QuiescenceConditions,
    TerminationConditions,
    VerificationCondition,
)
from conclave.engines.every_n.termination.guessing.ranking import NoRanking
from conclave.engines.every_n.termination.guessing.search import BadEnd, Guesser
from conclave.engines.every_n.termination.guessing.source import Methods
from conclave.engines.every_n.termination.measures import Measure, measures_of
from conclave.engines.every_n.termination.ranking_decrease import check_ranking
from conclave.engines.every_n.termination.stored_measures import measure_lines, read_measures
from conclave.engines.every_n.translation.transitions import translate_rules, with_histories
from conclave.engines.every_n.validation.validator import Validator
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.smt.certificate import CertificateSubject
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.script import CertificateCheck, Refused, certificate_check
from conclave.language.classes.binding import hiding_parameters
from conclave.language.classes.marks import END_LEMMA
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.formulas.formula import Formula
from conclave.language.lemmas import lemmas_for, needs_tally
from conclave.language.model import Model
from conclave.language.params import PerNodeParameter
from conclave.language.properties import LeftOut, Property, TemporalProperty
from conclave.semantics.results.limits import WITHOUT_MODEL_ERRORS, Limit
from conclave.specs import superseded
from conclave.specs.election import recovery, recovery_if_runs_end

if TYPE_CHECKING:
    from conclave.language.election import Election

HINTED_EFFORTS = (1, 8)
"""Factors of Z3's resource limit for the lemmas with which a condition holds in small instances."""


@dataclass(frozen=True)
class TerminationProof:
    """The verification conditions, each with the lemmas that discharge it, and the inductive proof of these lemmas."""

    conditions: TerminationConditions
    discharged: Sequence[tuple[VerificationCondition, Sequence[Lemma]]]
    lemmas: Proof
    end_lemmas: Sequence[EndLemma]
    limits: tuple[Limit, ...]
    is_initial: bool = False  # the only condition is that every initial state fulfills the property

    @property
    def guessed_measures(self) -> list[Measure]:
        return [measure for measure in self.conditions.measures if measure.function is None]


class NotProved(Exception):
    """Z3 could not refute a condition. The message names it, and a state that the lemmas do not exclude.

    If a lemma is not inductive, there is a ``gap`` instead of the state.
    """

    def __init__(self, message: str, gap: ProofGap | None = None) -> None:
        super().__init__(message)
        self.gap = gap


class TerminationProver:
    """Translates the rules once, with message counts. Raises the same errors as ``InvariantProver``."""

    def __init__(self, model: Model) -> None:
        self._model = model
        rules = translate_rules(model, counts_messages=True)
        cls = type(model)
        names = [name for name in model.lemma_names if not needs_tally(model, name)]  # these are about invariants
        self._stated = {name: translate_lemmas(rules.vocabulary, getattr(cls, name)) for name in names}
        histories = rules.vocabulary.histories.values()
        self._history_lemmas = [history_lemma(rules.vocabulary, history) for history in histories]
        self._rules = with_histories(rules) if histories else rules
        self._measures = measures_of(model, self._rules)
        self._selector = LemmaSelector(self._rules)
        self._proved: dict[tuple[Lemma, ...], Proof] = {}  # properties often share their lemmas
        self.pending = ""  # what ``prove`` has last tried to rule out

    def conditions_for(self, prop: Property | TemporalProperty) -> TerminationConditions:
        """Return the conditions for a temporal property or a property of quiescent states.

        Raises ``ModelMistake`` if the formula depends on the number of nodes.
        """
        if isinstance(prop, Property):
            return QuiescenceConditions(self._model, self._rules, prop)
        return TerminationConditions(self._model, self._rules, self._measures, formula_for_every_n(self._model, prop))

    def prove_initially(self, conditions: TerminationConditions) -> TerminationProof | None:
        """Return a proof that every initial state fulfills the property, or None if a short attempt finds none."""
        vc = conditions.initial_condition()
        if vc is None or self._selector.refute_quickly(vc.formulas, ()) is None:
            return None
        return TerminationProof(conditions, [(vc, ())], {}, (), (WITHOUT_MODEL_ERRORS,), is_initial=True)

    def prove(self, name: str, conditions: TerminationConditions) -> TerminationProof:
        """Prove the property called ``name``. Raises ``NotProved``."""
        return self._prove(name, conditions, self._lemmas(name), {})

    def guess(self, name: str, conditions: TerminationConditions) -> TerminationProof:
        """Like ``prove``, with guessed measures and lemmas besides the stated ones."""
        self.pending = "a run may go on forever or end too early"
        stated = self._lemmas(name)
        try:
            guess = self._guesser.guess(conditions, stated)
        except NoRanking as failure:
            raise NotProved(self._explain_repetition(failure.steps)) from None
        except BadEnd as end:
            problem = explain_condition(self._model, self._rules, end.condition, end.lemmas, conditions.prevents_end)
            raise NotProved(problem) from None
        except TooHard:
            raise NotProved("the search for measures and lemmas has reached its limit; write some yourself") from None
        return self._prove(name, guess.conditions, list(dict.fromkeys([*stated, *guess.lemmas])), guess.premises)

    def _explain_repetition(self, steps: Sequence[str]) -> str:
        """Say that no guessed measure ranks ``steps``. Deliveries are blamed only if nothing else is."""
        spontaneous = [rule.name for rule in self._model.rules if rule.name in steps and rule.network is None]
        problem = f"no guessed measure falls with step {' or '.join(spontaneous or steps)}"
        reason = "which may repeat forever, since a proof ignores timing, chance and the order of messages"
        return f"{problem}, {reason}: write a @measure, or use --engine explorer"

    def obstacle_to_guessing(self) -> str | None:
        """Return what the model has that guessed measures and lemmas cannot speak of."""
        for leaf in self._rules.leaves.values():
            if leaf.is_length:
                return "queues"
            if any(kind.element for kind in (*leaf.keys, leaf.value)):
                return "sets inside records or messages"
            if leaf.is_network and leaf.keys[0] is not self._rules.vocabulary.node_kind:
                return "messages to external processes"
        return None

    def guessed_methods(self, name: str, proof: TerminationProof) -> tuple[Methods, Iterator[list[str]]]:
        """Return the writer of the guessed parts of a proof, and their lines. These may raise ``NotPython``."""
        source = Methods(self._rules)
        lemmas = (source.method(lemma, name) for lemma in proof.lemmas if lemma.literals)
        return source, chain(map(source.measure, proof.guessed_measures), lemmas)

    @cached_property
    def _guesser(self) -> Guesser:
        return Guesser(self._model, self._rules)

    def _prove(
        self,
        name: str,
        conditions: TerminationConditions,
        lemmas: Sequence[Lemma],
        hints: Mapping[str, Sequence[Lemma]],
    ) -> TerminationProof:
        """``hints``: the lemmas that are tried first for a condition, by its name."""
        self.pending = ""
        end_lemmas = self._end_lemmas(name)
        discharged = [
            self._discharge(conditions, vc, lemmas, hints.get(vc.name)) for vc in conditions.conditions(end_lemmas)
        ]

        self.pending = "a step may violate a lemma"
        used = list(dict.fromkeys(lemma for _, core in discharged for lemma in core))
        earlier = self._proved.setdefault(tuple(lemmas), {})
        result = prove_inductive(self._rules, used, lemmas, self._selector, earlier)
        if isinstance(result, ProofGap):
            problem = f'step {result.step.name} may violate the lemma "{result.lemma.description}"'
            raise NotProved(f"{problem}, and no lemma rules this out", result)
        earlier.update(result)
        return TerminationProof(conditions, discharged, result, end_lemmas, self._limits(name, conditions))

    def _lemmas(self, name: str) -> list[Lemma]:
        stated = [part for method in lemmas_for(self._model, name) for part in self._stated.get(method, ())]
        return [*stated, *self._history_lemmas]

    def _limits(self, name: str, conditions: TerminationConditions) -> tuple[Limit, ...]:
        """Return what the proof leaves out. Raises ``NotProved`` if only a bound may end the runs."""
        coverage = Coverage(self._model, self._rules, self._lemmas(name))
        limits = coverage.limits(uses_lemmas_for_types=True)
        if any(limit.is_horizon for limit in limits):
            for vc in conditions.horizon_conditions():
                if not coverage.is_unreachable(vc.formulas):
                    raise NotProved(f"{vc.problem}, and beyond that bound a value may leave its type")
        return limits

    def _end_lemmas(self, name: str) -> list[EndLemma]:
        lemmas = []
        for method in lemmas_for(self._model, name, END_LEMMA):
            function = getattr(type(self._model), method)
            formula = translate_predicate(self._rules.vocabulary, function).formula
            lemmas.append(EndLemma(method, description_of(function), with_patterns(formula)))
        return lemmas

    def _discharge(
        self,
        conditions: TerminationConditions,
        vc: VerificationCondition,
        lemmas: Sequence[Lemma],
        hint: Sequence[Lemma] | None,
    ) -> tuple[VerificationCondition, Sequence[Lemma]]:
        """Return the variant of ``vc`` that was refuted, and the lemmas used. Raises ``NotProved``."""
        self.pending = vc.problem
        refute = self._selector.refute_lazily if vc.is_about_end else self._selector.refute
        variants = list(filter(None, (vc.easier, vc)))
        for effort, variant in product(HINTED_EFFORTS, variants):
            if (
                hint is not None
                and (used := self._selector.refute_selected(variant.formulas, hint, effort)) is not None
            ):
                return variant, used
        for variant in variants:
            used = refute(variant.formulas, lemmas)
            if used is not None:
                return variant, used
        raise NotProved(explain_condition(self._model, self._rules, vc, lemmas, conditions.prevents_end))

    def describe(self, proof: TerminationProof) -> list[str]:
        """Describe the measures of a proof in order, and then its lemmas."""
        if proof.is_initial:
            return [f"fact that {FULFILLED_INITIALLY}"]
        measures = [f"measure: {measure.description}" for measure in proof.conditions.measures]
        lemmas = dict.fromkeys(f"lemma: {lemma.description}" for lemma in proof.lemmas)
        return [*measures, *lemmas, *(f"lemma about the end: {lemma.description}" for lemma in proof.end_lemmas)]

    def validate(self, proof: TerminationProof) -> str:
        """Run translation validation, and describe the checks that passed. Raises ``NotValidated``."""
        if proof.is_initial:
            return self._validator.check(proof.conditions.predicates, ())
        summary = self._validate(proof.conditions, [*proof.lemmas])
        self._validator.sampled.check_lemmas([*proof.lemmas])
        return summary

    def _validate(self, conditions: TerminationConditions, lemmas: Sequence[Lemma]) -> str:
        summary = self._validator.check(conditions.predicates, lemmas, conditions.ends)
        check_ranking(self._validator.sampled, conditions)
        return summary

    def certificate(self, proof: TerminationProof, origin: CertificateSubject) -> str:
        lines = list(measure_lines(proof.guessed_measures))
        discharged = proof.discharged
        if lines:  # the obligations have to be those that a reader derives from these lines
            stored = read_measures("\n".join(lines), self._rules)
            conditions = proof.conditions.with_measures(stored).conditions(proof.end_lemmas)
            discharged = [
                (new if new.name == old.name else new.easier or new, used)
                for new, (old, used) in zip(conditions, discharged, strict=True)
            ]
        return certificate_text(self._rules, proof.lemmas, origin, discharged, lines)

    @certificate_check
    def check(self, text: str, prop: Property | TemporalProperty, limits: Limits) -> CertificateCheck:
        """Check that a certificate proves the property, and validate its formulas against the model."""
        conditions = self.conditions_for(prop)
        if f'(echo "{FULFILLED_INITIALLY}")' in text and (proof := self.prove_initially(conditions)):
            initial = [vc for vc, _ in proof.discharged]
            return verify(text, self._rules, None, limits, initial, validate=lambda _: self.validate(proof))

        conditions = conditions.with_measures(read_measures(text, self._rules))
        for measure in conditions.measures:
            if measure.function is None and not conditions.may_use_fairness(measure):
                raise Refused(f'fairness does not make {measure.options.lowered_by} lower "{measure.description}"')

        # Each condition is checked in the variant that the certificate has proved.
        required = []
        for vc in conditions.conditions(self._end_lemmas(prop.name)):
            if vc.easier and f'(echo "{vc.easier.name}")' in text:
                required.append(vc.easier)
            else:
                required.append(vc)

        validate = partial(self._validate, conditions)
        check = verify(text, self._rules, goal=None, limits=limits, extra=required, validate=validate)
        try:
            return with_limits(check, partial(self._limits, prop.name, conditions), limits)
        except NotProved as gap:
            return CertificateCheck(False, str(gap))

    @cached_property
    def _validator(self) -> Validator:
        return Validator(self._model, self._rules)


def formula_for_every_n(model: Model, prop: TemporalProperty) -> Formula:
    """Build the formula of a property with n hidden. Raises ``ModelMistake`` if it depends on n."""
    hidden = {"n", *(name for name, param in model.declared_parameters.items() if isinstance(param, PerNodeParameter))}
    try:
        with hiding_parameters(model, hidden):
            if prop.function is recovery:
                # The two agree on runs that end, and the proof shows that every run ends in which faults stop.
                formula = recovery_if_runs_end(cast("Election", model))
            elif prop.function is superseded.recovery:
                formula = superseded.recovery_if_runs_end(cast("Election", model))
            else:
                formula = prop.formula(model)
    except ModelMistake as mistake:
        problem = f"the formula of {prop.name} depends on the number of nodes: --engine every-n cannot check it"
        remedy = "speak of nodes in its predicates alone, or use --engine explorer"
        raise ModelMistake(problem, remedy, position_of(prop.function)) from mistake

    assert not isinstance(formula, LeftOut)
    return resolve_atoms(model, formula)
