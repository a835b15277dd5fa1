"""Verdicts from termination proofs for every number of nodes: temporal properties and properties of final states.

``decide_at_once`` gives the answers that need no search, so that they do not wait behind a long proof. ``decide``
then uses the model's own measures and lemmas, or has them guessed if the model states none. A proof counts only after
its formulas have been validated against the compiled model.
"""

from collections.abc import Iterator
from functools import cached_property, partial
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause, OutOfTime
from conclave.base.errors import ModelMistake, Position, UsageError
from conclave.checking.adapters.every_n.failed_proofs import failed_validation
from conclave.checking.answers.certificates import CertificateWriter
from conclave.engines.every_n.validation.errors import NotValidated
from conclave.language.classes.marks import MEASURE, marked_names
from conclave.language.lemmas import has_dedicated_lemma
from conclave.language.properties import Property, TemporalProperty, forgets_nothing
from conclave.questions.unknown import stop_with_remedy
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Stop, Verdict, VerdictBuilder

if TYPE_CHECKING:
    from conclave.engines.every_n.invariants.lemma_source import LemmaSource
    from conclave.engines.every_n.invariants.proof import ProofGap
    from conclave.engines.every_n.termination.conditions import TerminationConditions
    from conclave.engines.every_n.termination.prover import TerminationProof, TerminationProver

VerdictWithNotes = tuple[Verdict, list[str]]
"""The verdict on a property, and notes on what its proof uses."""


class TerminationVerdicts:
    """Decides properties by proving termination."""

    def __init__(self, request: Request, builder: VerdictBuilder) -> None:
        self.certificates: dict[str, CertificateWriter] = {}
        self.gaps: dict[str, ProofGap] = {}
        self._conditions: dict[str, TerminationConditions] = {}
        self._proofs: dict[str, TerminationProof] = {}
        self._request = request
        self._builder = builder

    @cached_property
    def _termination(self) -> TerminationProver:
        from conclave.engines.every_n.termination.prover import TerminationProver

        return TerminationProver(self._request.model)

    def decide_at_once(self, prop: Property | TemporalProperty) -> VerdictWithNotes | None:
        """Return the answer if it needs no measure and no lemma, or None if ``decide`` has to search for a proof.

        Raise ``ModelMistake`` or ``UsageError`` if the model says why the property holds, but cannot be translated.
        """
        is_argued = self._is_argued(prop) and not forgets_nothing(self._request.model)
        try:
            termination = self._termination
        except (ModelMistake, UsageError) as problem:
            if is_argued:
                raise
            return self._refused(prop, problem)

        try:
            conditions = termination.conditions_for(prop)
        except ModelMistake as problem:
            return self._refused(prop, problem)

        self._conditions[prop.name] = conditions
        try:
            proof = termination.prove_initially(conditions)
        except ModelMistake as problem:
            if is_argued:
                raise
            return self._refused(prop, problem)

        if proof is not None:
            return self._validated(prop, proof)
        if (obstacle := self._obstacle(prop)) is not None:
            return self._unknown(prop, obstacle)
        return None

    def decide(self, prop: Property | TemporalProperty) -> VerdictWithNotes:
        """Search for a proof of a property that ``decide_at_once`` has left open. Raises the same errors."""
        from conclave.engines.every_n.termination.prover import NotProved

        search = self._termination.prove if self._is_argued(prop) else self._termination.guess
        try:
            proof = search(prop.name, self._conditions[prop.name])
        except ModelMistake as mistake:
            if self._is_argued(prop):
                raise
            return self._refused(prop, mistake)
        except NotProved as failure:
            if failure.gap is not None:
                self.gaps[prop.name] = failure.gap
            return self._builder.unknown(prop, Stop(Cause.INCONCLUSIVE, f"no proof found: {failure}")), []
        except OutOfTime:
            if not self._termination.pending or self._request.question.is_beside_explorer:
                raise
            problem = f"{OutOfTime.after(self._request.deadline)}, while ruling out that {self._termination.pending}"
            return self._builder.unknown(prop, stop_with_remedy(Cause.TIME, problem)), []
        return self._validated(prop, proof)

    def guessed_methods(self, name: str) -> tuple[LemmaSource, Iterator[list[str]]]:
        return self._termination.guessed_methods(name, self._proofs[name])

    def _is_argued(self, prop: Property | TemporalProperty) -> bool:
        """Return whether the model says why the property holds. If it does, nothing is guessed."""
        model = self._request.model
        if isinstance(prop, Property):
            return has_dedicated_lemma(model, prop.name)
        return bool(marked_names(type(model), MEASURE))

    def _obstacle(self, prop: Property | TemporalProperty) -> str | None:
        """Return why no proof is searched for."""
        if forgets_nothing(self._request.model):
            return "a message that was sent may arrive any number of times: use --engine explorer"
        if self._is_argued(prop) or (feature := self._termination.obstacle_to_guessing()) is None:
            return None
        remedy = "a @lemma that names this property in proves=" if isinstance(prop, Property) else "a @measure"
        reason = f"Conclave cannot find this proof by itself, since the model has {feature}"
        return f"{reason}: write {remedy}, or use --engine explorer"

    def _validated(self, prop: Property | TemporalProperty, proof: TerminationProof) -> VerdictWithNotes:
        termination = self._termination
        try:
            validated = termination.validate(proof)
        except NotValidated as problem:
            return self._unknown(prop, failed_validation(problem), problem.position)

        notes = [f"the proof of {prop.name} uses the {part}" for part in termination.describe(proof)]
        notes.append(f"for {prop.name}, {validated}")
        self._proofs[prop.name] = proof
        self.certificates[prop.name] = partial(termination.certificate, proof)
        return self._builder.limited_by(proof.limits).build(prop, Outcome.HOLDS), notes

    def _refused(self, prop: Property | TemporalProperty, problem: ModelMistake | UsageError) -> VerdictWithNotes:
        if isinstance(problem, ModelMistake):
            return self._unknown(prop, f"{problem.problem}; {problem.remedy}", problem.position)
        return self._unknown(prop, str(problem))

    def _unknown(
        self, prop: Property | TemporalProperty, reason: str, position: Position | None = None
    ) -> VerdictWithNotes:
        return self._builder.unknown(prop, Stop(Cause.UNSUPPORTED, reason), position=position), []
