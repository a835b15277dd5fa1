"""Verdicts from proofs by induction for every number of nodes. A proof counts only after its validation."""

from collections.abc import Iterator
from functools import partial
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause, Deadline, OutOfTime, under_deadline
from conclave.checking.adapters.every_n.failed_proofs import failed_validation, with_diagnosis
from conclave.checking.adapters.every_n.small_instances import SmallInstances
from conclave.checking.adapters.every_n.termination import VerdictWithNotes
from conclave.checking.answers.certificates import CertificateWriter
from conclave.engines.every_n.validation.errors import NotValidated
from conclave.language.properties import Property
from conclave.questions.unknown import out_of_time, stop_with_remedy
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder

if TYPE_CHECKING:
    from conclave.engines.every_n.invariants.lemma_source import LemmaSource
    from conclave.engines.every_n.invariants.proof import Proof, ProofGap


class InvariantVerdicts:
    """Decides invariants. Raises ``ModelMistake`` or ``UsageError`` at once if the rules cannot be translated."""

    def __init__(self, request: Request, builder: VerdictBuilder, small: SmallInstances) -> None:
        from conclave.engines.every_n.prover import InvariantProver

        self.certificates: dict[str, CertificateWriter] = {}
        self.gaps: dict[str, ProofGap] = {}
        self._proofs: dict[str, Proof] = {}
        self._prover = InvariantProver(request.model)
        self._request = request
        self._builder = builder
        self._small = small

    def decide(self, prop: Property, limit: Deadline) -> VerdictWithNotes:
        from conclave.engines.every_n.invariants.proof import ProofGap
        from conclave.engines.every_n.prover import LemmasNeeded

        try:
            with under_deadline(limit):
                proof = self._prover.prove(prop.function, lambda: self._refutation(prop) is not None)
        except OutOfTime:
            if self._request.question.is_beside_explorer:
                raise
            return self._out_of_time(prop), []
        except LemmasNeeded:
            if (refutation := self._refutation(prop)) is None:
                raise
            return refutation, []

        if isinstance(proof, ProofGap):
            self.gaps[prop.name] = proof
            return self._builder.build(prop, Outcome.UNKNOWN, self._describe_gap(prop, proof)), []
        return self._validated(prop, proof)

    def guessed_methods(self, name: str) -> tuple[LemmaSource, Iterator[list[str]]]:
        from conclave.engines.every_n.invariants.lemma_source import LemmaSource

        rules, lemmas = self._prover.guessed_lemmas(self._proofs[name])
        source = LemmaSource(rules)
        return source, (source.method(lemma, name) for lemma in lemmas)

    def _refutation(self, prop: Property) -> Verdict | None:
        if self._request.question.is_beside_explorer:
            return None
        return self._small.counterexamples([prop.name]).get(prop.name)

    def _validated(self, prop: Property, proof: Proof) -> VerdictWithNotes:
        prover = self._prover
        try:
            validated = prover.validate(prop.function, proof)
        except NotValidated as problem:
            return self._builder.build(prop, Outcome.UNKNOWN, failed_validation(problem), position=problem.position), []

        notes = [f"the proof of {prop.name} uses the lemma: {lemma}" for lemma in prover.describe_lemmas(proof)]
        notes.append(f"for {prop.name}, {validated}")
        self._proofs[prop.name] = proof
        self.certificates[prop.name] = partial(prover.certificate, proof)
        return self._builder.limited_by(prover.limits(prop.function)).build(prop, Outcome.HOLDS), notes

    def _out_of_time(self, prop: Property) -> Verdict:
        """Return "unknown" with a step that still lacks a lemma and, if the time suffices, with a state before it."""
        deadline = self._request.deadline
        gap = self._prover.first_gap(prop.function)
        if gap is None:
            return self._builder.unknown(prop, out_of_time(deadline))

        search = f"the search for lemmas with which step {gap.step.name} preserves {_claim_of(prop, gap)}"
        stop = stop_with_remedy(Cause.TIME, f"{OutOfTime.after(deadline)}, in {search}", "write a @lemma")
        return with_diagnosis(self._request, self._builder.unknown(prop, stop), gap)

    def _describe_gap(self, prop: Property, gap: ProofGap) -> str:
        subject = _claim_of(prop, gap)
        if gap.step.is_first:
            return f"no proof found: an initial state may violate {subject}"
        reason = f"no proof found: step {gap.step.name} may violate {subject}, and no lemma rules this out"
        if position := self._prover.inexact_position(gap):
            reason += f". {position} depends on a count, of which a proof knows only if it is 0, 1 or a majority"
        return reason


def _claim_of(prop: Property, gap: ProofGap) -> str:
    return f'the lemma "{gap.lemma.description}"' if gap.lemma.description else prop.name
