"""Verdicts of the BDD engine. Z3 confirms each proof, and the interpreter replays each counterexample."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from conclave.audit.random_runs import RandomRunAudit
from conclave.base.deadline import GaveUp, Interrupted, until
from conclave.base.errors import ModelMistake, UsageError
from conclave.bdd.confirm import Script, proof_in, verify
from conclave.bdd.prover import BYTES_PER_NODE, Proved, Prover, Refuted
from conclave.bdd.questions import Confirmation
from conclave.bdd.queues import COUNTS
from conclave.bdd.subject import Subject, room_for, subject_of
from conclave.bdd.variables import Unsupported
from conclave.checking.certificates import put_certificate
from conclave.checking.engine import CONFIRMS, DIAGRAMS, EXACTLY, WITH_SETS
from conclave.checking.state_verdicts import left_out_of
from conclave.checking.temporal_verdicts import mistakes_of
from conclave.checking.unknown_verdicts import STOPPED_AT_ERROR, not_compiled
from conclave.language.formula import Formula
from conclave.language.model import Model
from conclave.language.network import Order
from conclave.language.parameter_words import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty
from conclave.language.sizes import resized
from conclave.liveness.resolve import resolved
from conclave.runs.choose import Chosen, choose
from conclave.runs.environment import scope_in_words
from conclave.runs.progress import Progress
from conclave.runs.refutation import refuted
from conclave.runs.replay import ReplayError, replay
from conclave.runs.request import Request
from conclave.runs.verdict import Judge, Outcome, Run, Verdict
from conclave.smt.certificate import Origin
from conclave.smt.limits import Limits
from conclave.smt.script import CertificateCheck
from conclave.smt.smtlib import NotSmtLib

CONFIRMATION = 90.0
"""Z3's time limit for confirming a proof, unless ``--seconds`` is given."""
_PAUSE = 0.2


class DiagramRun:
    """Runs the BDD prover on one request, and writes the proof to ``certificate`` if that is given."""

    def __init__(self, request: Request, certificate: Path | None) -> None:
        self._request, self._certificate, chosen = request, certificate, request.chosen
        self._errors = [NO_MODEL_ERROR] if chosen.errors else []
        props: list[Property | TemporalProperty] = [*self._errors, *chosen.states, *(p for p, _ in chosen.temporal)]
        self._asked = {prop.name: prop for prop in props}
        if certificate is not None and len(props) != 1:
            names = ", ".join(self._asked)
            raise UsageError(f"--certificate is about one property: name it with --property, one of: {names}")
        self._judge = Judge(DIAGRAMS, scope_in_words(request.model))
        self._model = request.model
        self._verdicts: dict[str, Verdict] = {}
        self._notes: list[str] = []
        self._left_out = frozenset[str]()
        self._doing, self._told_at = "", 0.0

    def answer(self) -> Run:
        request, stopped = self._request, None
        try:
            with until(request.deadline):
                subjects = list(self._subjects())
        except GaveUp as problem:
            return not_compiled(request, DIAGRAMS, problem)
        self._model = subjects[-1].system.model
        left_out = {**request.chosen.left_out, **left_out_of(request.chosen.states, subjects[-1].system)}
        self._left_out = frozenset(left_out)
        names = [name for name, p in self._asked.items() if name not in left_out and getattr(p, "is_plain", True)]
        self._audit = RandomRunAudit(subjects[-1].system, request.chosen.states)
        prover = Prover(subjects, names, request.memory, self._searches)
        try:
            with until(request.deadline):
                for item in prover.findings():
                    for verdict in self._proved(item, prover) if isinstance(item, Proved) else self._refuted(item):
                        self._accept(verdict, prover)
                if prover.open:  # if a compiler bug made a proof fail, the audit locates it
                    self._audit.confirm((), request.deadline.elapsed)
        except GaveUp as problem:
            stopped = problem
        is_interrupted = isinstance(stopped, Interrupted) and request.deadline.left != 0
        timeout = f"out of time after {request.deadline.elapsed:.0f} s; give more with --seconds"
        for name in prover.open:
            why = prover.why.get(name, "")
            why = why if stopped is None or name in prover.given_up() else str(stopped) if is_interrupted else timeout
            self._verdicts[name] = self._judge.says(self._asked[name], Outcome.UNKNOWN, why)
        order = dict.fromkeys([NO_MODEL_ERROR.name, *self._asked])
        return Run(
            self._model,
            request.name,
            shown_parameters(request.model),
            tuple(self._verdicts[name] for name in order if name in self._verdicts),
            notes=(*self._notes, f"{request.deadline.elapsed:.2f} s in all"),
            interrupted=is_interrupted,
            left_out=left_out,
        )

    def _subjects(self) -> Iterator[Subject]:
        """Yield the model once per encoding of links. The last encoding is exact, as in the explorer."""
        model, chosen = self._request.model, self._request.chosen
        capacity = room_for(model) if model.counting else None
        encodings = [(True, capacity)] if any(links.order is Order.FIFO for links in model.networks.values()) else []
        for has_sets, limit in [*encodings, *([(False, capacity)] if capacity else [])]:
            try:
                yield subject_of(model, chosen.states, _formulas(model, chosen), has_sets, limit)
            except Unsupported as problem:
                self._notes.append(f"links are not taken for sets: {problem}")
            except ModelMistake:  # the encoding may not fit; an invalid model raises again below
                continue
        yield subject_of(model, chosen.states, _formulas(model, chosen), False, None)

    def _accept(self, verdict: Verdict, prover: Prover) -> None:
        self._verdicts[verdict.property] = replace(verdict, seconds=self._request.deadline.elapsed)
        prover.open = [name for name in prover.open if name != verdict.property]
        if verdict.outcome is Outcome.MODEL_ERROR and verdict.property == NO_MODEL_ERROR.name:
            prover.stop(STOPPED_AT_ERROR)
        if self._request.tell is not None:
            self._request.tell(verdict)

    def _searches(self, has_sets: bool, is_compact: bool, nodes: int) -> None:
        self._tell(WITH_SETS if has_sets else EXACTLY, is_compact, nodes)

    def _tell(self, phase: str, is_promising: bool, nodes: int) -> None:
        request = self._request
        if request.watcher is not None and (phase != self._doing or request.deadline.elapsed > self._told_at + _PAUSE):
            self._doing, self._told_at = phase, request.deadline.elapsed
            seconds = self._told_at
            memory = nodes * BYTES_PER_NODE
            progress = Progress(request.title, 0, 0, 0, 0, memory, request.memory, 0, seconds, doing=phase)
            request.watcher(replace(progress, left_out=self._left_out, is_promising=is_promising))

    def _refuted(self, refutation: Refuted) -> list[Verdict]:
        trace = replay(self._model, refutation.initial, refutation.steps)
        builder = replace(self._judge, scope=f"{self._judge.scope}, by decision diagrams")
        if trace.fault is not None:
            return [builder.failed(NO_MODEL_ERROR, trace.fault, trace)]
        prop = self._asked.get(refutation.name)
        if not isinstance(prop, Property) or prop is NO_MODEL_ERROR:
            raise ReplayError(f"{DIAGRAMS} reports a model error; the interpreter does not")
        return [refuted(builder, prop, trace)]

    def _proved(self, proved: Proved, prover: Prover) -> list[Verdict]:
        subject, remaining = proved.subject, self._request.deadline.left
        names = [p.name for p in self._errors if p.name in prover.open and not subject.may_overflow]
        names += proved.proof.arguments
        self._tell(CONFIRMS, True, 0)
        script = Script(subject, proved.proof)
        limits = Limits(CONFIRMATION if remaining is None else 0.9 * remaining, memory=self._request.memory >> 20)
        check = script.confirmed(limits, self._request.threads)
        if check.refuted:
            prover.why |= dict.fromkeys(names, f"a proof was found, but it fails when it is checked: {check.refuted}")
            return []
        self._audit.confirm(names, self._request.deadline.elapsed)
        horizon = " and ".join(subject.system.horizon) if proved.meets_horizon else ""
        builder = replace(self._judge, scope=f"{self._judge.scope}, {_how(subject, check)}", horizon=horizon)
        self._notes.append(f"{', '.join(names)}: {_how(subject, check)}")
        if check.stopped is not None:
            self._notes.append(f"Z3 has confirmed {check.proved} of {check.count} obligations: {check.stopped}")
        if self._certificate is not None:
            settings = tuple(f"{name}={value}" for name, value in shown_parameters(self._request.model).items())
            put_certificate(self._certificate, script.certificate(Origin(self._request.name, settings, names[0])))
            self._notes.append(f"the certificate is in {self._certificate}")
        return [
            builder.says(
                self._asked[name], Outcome.HOLDS, vacuous=self._vacuous(proved, name), certificate=self._certificate
            )
            for name in names
        ]

    def _vacuous(self, proved: Proved, name: str) -> str | None:
        prop = self._asked[name]
        if not isinstance(prop, Property) or prop is NO_MODEL_ERROR:
            return None
        if name in proved.vacuous and prop.scope is not Scope.ALWAYS:
            return f"no {'quiescent' if prop.scope is Scope.QUIESCENT else 'terminal'} state is reachable"
        is_trivial = next(p for p in proved.subject.system.predicates if p.name == name).is_always_true
        return prop.lacking.what if is_trivial and prop.lacking is not None else None


def _how(subject: Subject, check: Confirmation) -> str:
    sets = " with links as sets, which have no capacity" if subject.has_sets else ""
    return f"by decision diagrams{sets}, {'confirmed' if check.stopped is None else 'not wholly confirmed'} by Z3"


def _formulas(model: Model, chosen: Chosen) -> dict[str, Formula]:
    formulas = {}
    for prop, formula in chosen.temporal:
        with mistakes_of(prop):
            formulas[prop.name] = resolved(model, formula)
    return formulas


def checked_certificate(text: str, model: Model, origin: Origin, limits: Limits) -> CertificateCheck:
    """Check that a certificate of the BDD engine proves its property of ``model``."""
    try:
        proof, capacity, sizes = proof_in(text)
        model = resized(model, sizes) if sizes else model
        chosen = choose(model, [origin.property])
        if chosen.left_out or not all(prop.is_plain for prop in chosen.states):
            return CertificateCheck(False, f"{origin.property} is not proved so of this configuration")
        try:
            subject = subject_of(model, chosen.states, _formulas(model, chosen), bool(proof.alphabets), capacity)
        except ModelMistake:  # the model is invalid (then this raises again), or an unbounded count does not fit
            subject_of(model, chosen.states, _formulas(model, chosen), False, capacity)
            raise Unsupported(COUNTS) from None
    except (NotSmtLib, Unsupported) as problem:
        return CertificateCheck(False, f"the certificate cannot be read: {problem}")
    if subject.refused or (chosen.errors and subject.may_overflow):
        return CertificateCheck(False, f"such a proof does not show {origin.property}")
    with until(limits):
        return verify(text, subject, proof, limits)
