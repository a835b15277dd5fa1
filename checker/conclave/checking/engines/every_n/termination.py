"""Verdicts from termination proofs for every number of nodes: temporal properties and properties of final states."""

from __future__ import annotations

import time
from functools import cached_property, partial
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause, OutOfTime
from conclave.base.errors import ModelMistake, Position, UsageError
from conclave.checking.verdicts.certificates import CertificateWriter
from conclave.checking.verdicts.unknown import stop_with_remedy
from conclave.language.classes.marks import MEASURE, marked_names
from conclave.language.lemmas import has_dedicated_lemma
from conclave.language.properties import Property, TemporalProperty, forgets_nothing
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Stop, Verdict, VerdictBuilder

if TYPE_CHECKING:
    from conclave.every_n.invariants.proof import ProofGap
    from conclave.every_n.termination.conditions import TerminationConditions
    from conclave.every_n.termination.prover import TerminationProof, TerminationProver

NO_MEASURE = "the model does not say why runs end: write a @measure, or use --engine explorer"
NO_LEMMA = "no @lemma of the model names this property in proves=: write one, or use --engine explorer"

Answer = tuple[Verdict, list[str]]
"""The verdict on a property, and notes on what its proof uses."""


class TerminationVerdicts:
    """Decides properties by proving termination. ``bug_notice`` is appended if a proof fails its validation."""

    def __init__(self, request: Request, builder: VerdictBuilder, bug_notice: str) -> None:
        self.certificates: dict[str, CertificateWriter] = {}
        self.gaps: dict[str, ProofGap] = {}
        self._conditions: dict[str, TerminationConditions] = {}
        self._request = request
        self._builder = builder
        self._bug_notice = bug_notice

    @cached_property
    def _termination(self) -> TerminationProver:
        from conclave.every_n.termination.prover import TerminationProver

        return TerminationProver(self._request.model)

    def decide_at_once(self, prop: Property | TemporalProperty) -> Answer | None:
        """Return the answer if it needs no measure and no lemma, or None if ``decide`` has to search for a proof.

        Raise ``ModelMistake`` or ``UsageError`` if the model says why the property holds, but cannot be translated.
        """
        started = time.perf_counter()
        missing = self._missing_argument(prop)
        try:
            termination = self._termination
        except (ModelMistake, UsageError) as problem:
            if missing is None:
                raise
            return self._refused(prop, problem, started)

        try:
            conditions = termination.conditions_for(prop)
        except ModelMistake as problem:
            return self._refused(prop, problem, started)

        self._conditions[prop.name] = conditions
        try:
            proof = termination.prove_initially(conditions)
        except ModelMistake as problem:
            if missing is None:
                raise
            return self._refused(prop, problem, started)

        if proof is not None:
            return self._validated(prop, proof, started)
        if missing is not None:
            return self._unknown(prop, missing, started)
        return None

    def decide(self, prop: Property | TemporalProperty) -> Answer:
        """Search for a proof of a property that ``decide_at_once`` has left open. Raises the same errors."""
        from conclave.every_n.termination.prover import NotProved

        started = time.perf_counter()
        try:
            proof = self._termination.prove(prop.name, self._conditions[prop.name])
        except NotProved as failure:
            if failure.gap is not None:
                self.gaps[prop.name] = failure.gap
            return self._unknown(prop, f"no proof found: {failure}", started, cause=Cause.INCONCLUSIVE)
        except OutOfTime:
            if not self._termination.pending or self._request.is_beside_explorer:
                raise
            problem = f"{OutOfTime.after(self._request.deadline)}, while ruling out that {self._termination.pending}"
            return self._unknown(prop, stop_with_remedy(Cause.TIME, problem).reason, started, cause=Cause.TIME)
        return self._validated(prop, proof, started)

    def _missing_argument(self, prop: Property | TemporalProperty) -> str | None:
        """Return why no proof is searched for, if the model gives it nothing to start from."""
        model = self._request.model
        if isinstance(prop, Property) and not has_dedicated_lemma(model, prop.name):
            return NO_LEMMA
        if isinstance(prop, TemporalProperty) and not marked_names(type(model), MEASURE):
            return NO_MEASURE
        if forgets_nothing(model):
            return "a message that was sent may arrive any number of times: use --engine explorer"
        return None

    def _validated(self, prop: Property | TemporalProperty, proof: TerminationProof, started: float) -> Answer:
        from conclave.every_n.validation.errors import NotCovered, TranslationMismatch

        termination = self._termination
        try:
            validated = termination.validate(proof)
        except NotCovered as problem:
            return self._unknown(prop, f"the proof is not validated: {problem}", started, problem.position)
        except TranslationMismatch as problem:
            reason = f"the proof failed its test: {problem}. {self._bug_notice}"
            return self._unknown(prop, reason, started, problem.position)

        seconds = time.perf_counter() - started
        notes = [f"the proof of {prop.name} uses the {part}" for part in termination.describe(proof)]
        notes.append(f"for {prop.name}, {validated}")
        self.certificates[prop.name] = partial(termination.certificate, proof)
        return self._builder.limited_by(proof.limits).build(prop, Outcome.HOLDS, seconds=seconds), notes

    def _refused(self, prop: Property | TemporalProperty, problem: ModelMistake | UsageError, started: float) -> Answer:
        if isinstance(problem, ModelMistake):
            return self._unknown(prop, f"{problem.problem}; {problem.remedy}", started, problem.position)
        return self._unknown(prop, str(problem), started)

    def _unknown(
        self,
        prop: Property | TemporalProperty,
        reason: str,
        started: float,
        position: Position | None = None,
        cause: Cause = Cause.UNSUPPORTED,
    ) -> Answer:
        seconds = time.perf_counter() - started
        return self._builder.unknown(prop, Stop(cause, reason), position=position, seconds=seconds), []
