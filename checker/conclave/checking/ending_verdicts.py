"""Verdicts about runs for every number of nodes, and what they rest on."""

from __future__ import annotations

import time
from functools import cached_property, partial
from typing import TYPE_CHECKING

from conclave.base.errors import ModelMistake, Position
from conclave.checking.certificates import write_proof
from conclave.checking.engines.symbolic import CERTIFICATE
from conclave.language.lemmas import is_explained
from conclave.language.marks import MEASURE, marked_names
from conclave.language.properties import Property, TemporalProperty, forgets_nothing
from conclave.runs.request import Request
from conclave.runs.verdict import Judge, Outcome, Verdict

if TYPE_CHECKING:
    from conclave.every_n.termination.prover import Termination

NO_MEASURE = "the model does not say why runs end: write a @measure, or use --engine explorer"
NO_LEMMA = "no @lemma of the model names this property in proves=: write one, or use --engine explorer"


class EndingVerdicts:
    """Answers questions about the runs of a model. report: whom to tell of a proof that fails its test."""

    def __init__(self, request: Request, judge: Judge, report: str) -> None:
        self._request, self._judge, self._report = request, judge, report

    @cached_property
    def _termination(self) -> Termination:
        from conclave.every_n.termination.prover import Termination

        return Termination(self._request.model)

    def about(self, one: Property | TemporalProperty) -> tuple[Verdict, list[str]]:
        """The verdict about a property, and what it rests on, in words.

        Raises ``ModelMistake`` or ``UsageError`` where the rules or a measure cannot be translated.
        """
        model, started = self._request.model, time.perf_counter()

        def unknown(why: str, position: Position | None = None) -> tuple[Verdict, list[str]]:
            seconds = time.perf_counter() - started
            return self._judge.says(one, Outcome.UNKNOWN, why, position=position, seconds=seconds), []

        if isinstance(one, Property) and not is_explained(model, one.name):
            return unknown(NO_LEMMA)
        if isinstance(one, TemporalProperty) and not marked_names(type(model), MEASURE):
            return unknown(NO_MEASURE)
        if forgets_nothing(model):
            return unknown("a message that was sent may arrive any number of times: use --engine explorer")
        from conclave.every_n.termination.prover import NotShown
        from conclave.every_n.validation.findings import Unchecked, Wrong

        termination = self._termination
        try:
            endings = termination.endings(one)
        except ModelMistake as problem:
            return unknown(problem.problem, problem.position)
        try:
            proof = termination.prove(one.name, endings)
            validated = termination.validate(proof)
        except NotShown as gap:
            return unknown(f"no proof found: {gap}")
        except Unchecked as problem:
            return unknown(f"the proof is not validated: {problem}", problem.position)
        except Wrong as problem:
            return unknown(f"the proof failed its test: {problem}. {self._report}", problem.position)
        seconds = time.perf_counter() - started
        notes = [f"the proof of {one.name} uses the {told}" for told in termination.told(proof)]
        notes.append(f"for {one.name}, {validated}")
        path = self._request.option(CERTIFICATE)
        notes += write_proof(path, self._request, one.name, partial(termination.certificate, proof))
        return self._judge.says(one, Outcome.HOLDS, certificate=path, seconds=seconds), notes
