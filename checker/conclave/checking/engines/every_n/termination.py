"""Verdicts from termination proofs for every number of nodes: temporal properties and properties of final states."""

from __future__ import annotations

import time
from functools import cached_property, partial
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake, Position
from conclave.checking.verdicts.certificates import CertificateWriter
from conclave.language.classes.marks import MEASURE, marked_names
from conclave.language.lemmas import has_dedicated_lemma
from conclave.language.properties import Property, TemporalProperty, forgets_nothing
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Stop, Verdict, VerdictBuilder

if TYPE_CHECKING:
    from conclave.every_n.invariants.proof import ProofGap
    from conclave.every_n.termination.prover import TerminationProver

NO_MEASURE = "the model does not say why runs end: write a @measure, or use --engine explorer"
NO_LEMMA = "no @lemma of the model names this property in proves=: write one, or use --engine explorer"


class TerminationVerdicts:
    """Decides properties by proving termination. ``bug_notice`` is appended if a proof fails its validation."""

    def __init__(self, request: Request, builder: VerdictBuilder, bug_notice: str) -> None:
        self.certificates: dict[str, CertificateWriter] = {}
        self.gaps: dict[str, ProofGap] = {}
        self._request = request
        self._builder = builder
        self._bug_notice = bug_notice

    @cached_property
    def _termination(self) -> TerminationProver:
        from conclave.every_n.termination.prover import TerminationProver

        return TerminationProver(self._request.model)

    def decide(self, prop: Property | TemporalProperty) -> tuple[Verdict, list[str]]:
        """Return the verdict on a property, and notes on what its proof uses.

        Raise ``ModelMistake`` or ``UsageError`` if a rule or a measure cannot be translated.
        """
        model = self._request.model
        started = time.perf_counter()

        def unknown(
            reason: str, position: Position | None = None, cause: Cause = Cause.UNSUPPORTED
        ) -> tuple[Verdict, list[str]]:
            seconds = time.perf_counter() - started
            return self._builder.unknown(prop, Stop(cause, reason), position=position, seconds=seconds), []

        if isinstance(prop, Property) and not has_dedicated_lemma(model, prop.name):
            return unknown(NO_LEMMA)
        if isinstance(prop, TemporalProperty) and not marked_names(type(model), MEASURE):
            return unknown(NO_MEASURE)
        if forgets_nothing(model):
            return unknown("a message that was sent may arrive any number of times: use --engine explorer")

        from conclave.every_n.termination.prover import NotProved
        from conclave.every_n.validation.errors import NotCovered, TranslationMismatch

        termination = self._termination
        try:
            endings = termination.conditions_for(prop)
        except ModelMistake as problem:
            return unknown(problem.problem, problem.position)

        try:
            proof = termination.prove(prop.name, endings)
            validated = termination.validate(proof)
        except NotProved as failure:
            if failure.gap is not None:
                self.gaps[prop.name] = failure.gap
            return unknown(f"no proof found: {failure}", cause=Cause.INCONCLUSIVE)
        except NotCovered as problem:
            return unknown(f"the proof is not validated: {problem}", problem.position)
        except TranslationMismatch as problem:
            return unknown(f"the proof failed its test: {problem}. {self._bug_notice}", problem.position)

        seconds = time.perf_counter() - started
        notes = [f"the proof of {prop.name} uses the {part}" for part in termination.describe(proof)]
        notes.append(f"for {prop.name}, {validated}")
        self.certificates[prop.name] = partial(termination.certificate, proof)
        return self._builder.limited_by(proof.limits).build(prop, Outcome.HOLDS, seconds=seconds), notes
