"""Verdicts of the BDD engine.

``BddCheck`` compiles the model once for each encoding of its links, from sets to exact queues, and takes the findings
of the prover as they come. The interpreter replays each counterexample. Before a proof counts, random runs compare
the compiled model with the interpreter, and Z3 checks the proof's obligations without the diagrams. If Z3 refutes
one, the proof is dropped. If Z3 runs out of time, the verdict is *holds*, marked as not wholly confirmed.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path

from conclave.base.deadline import REPORT_SECONDS, Cause, GaveUp, interruptible, under_deadline
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.numerals import plural
from conclave.base.worker import is_worker
from conclave.checking.adapters.bdd.vacuity import Vacuity, VacuityCheck, state_vacuity
from conclave.checking.answers.certificates import save_certificate
from conclave.checking.engine import timed_run
from conclave.engines.audit.random_runs import RandomRunAudit
from conclave.engines.bdd.confirm import ConfirmationScript
from conclave.engines.bdd.diagrams import BYTES_PER_NODE
from conclave.engines.bdd.discharge import Confirmation
from conclave.engines.bdd.forking import release_managers
from conclave.engines.bdd.prover import BddProver, Proved, Refuted
from conclave.engines.bdd.subject import ProofSubject, counter_limit_for, proof_subject
from conclave.engines.bdd.variables import Unsupported
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.smt.certificate import CertificateSubject
from conclave.engines.smt.limits import Limits, z3_megabytes
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model
from conclave.language.network import Order
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.questions.unknown import compilation_stopped, stopped_by
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import PropertySelection
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import BDD
from conclave.semantics.results.notes import DetailNote, certificate_note
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import (
    STOPPED_AT_ERROR,
    Outcome,
    Run,
    Stop,
    Verdict,
    VerdictBuilder,
    met_initially,
)
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.transitions.system import inapplicable_properties
from conclave.verdicts.violations import formula_errors
from conclave.workers.in_worker import check_in_worker

# If Z3 gets less time or memory, more verdicts say "not wholly confirmed"; no outcome changes. With more, the user
# waits longer, or loses the proof to a limit. The values are judgments, which no benchmark measures.

CONFIRM_SECONDS = 90.0
"""Z3's time limit for confirming a proof, unless ``--seconds`` is given."""
BESIDE_EXPLORER_SECONDS = 15.0
"""Its time for all proofs together in the default engine, whose user waits for the first answer."""
_WRAP_UP_SECONDS = 3.0
_WRAP_UP_SHARE = 0.1
"""Z3 leaves the larger of these before the deadline, so that the verdict is in time even from a worker process."""
_CONFIRM_MEMORY_SHARE = 0.75
"""Z3's part of what the diagrams leave. A worker that exceeds its memory is killed, which would lose the proof."""


class BddCheck:
    """Runs the BDD prover on one request, and writes the proof to ``certificate`` if that is given."""

    def __init__(self, request: Request, certificate: Path | None) -> None:
        self._request = request
        self._certificate = certificate

        chosen = request.selection
        self._errors = [NO_MODEL_ERROR] if chosen.errors else []
        props = [*self._errors, *chosen.properties]
        self._properties = {prop.name: prop for prop in props}
        if certificate is not None and len(props) != 1:
            names = ", ".join(self._properties)
            raise UsageError(f"--certificate is about one property: name it with --property, one of: {names}")

        self._builder = VerdictBuilder(BDD, request.model, Extent(Method.SYMBOLIC))
        self._model = request.model
        self._verdicts: dict[str, Verdict] = {}
        self._notes: list[str] = []
        self._left_out = frozenset[str]()
        self._phase = ""
        self._reported_at = 0.0
        self._confirmation_seconds = 0.0

    def check(self) -> Run:
        request = self._request
        try:
            with interruptible(request.deadline):
                subjects = list(self._subjects())
        except GaveUp as problem:
            return compilation_stopped(request, BDD, problem)

        if is_worker() or not Traits.of(request.model).has_portable_states or not release_managers():
            return self._prove(subjects, request)
        result = check_in_worker("the decision diagrams", partial(self._prove, subjects), request)
        return replace(result, model=subjects[-1].system.model)

    def _prove(self, subjects: list[ProofSubject], request: Request) -> Run:
        self._request = request
        stopped = None
        system = subjects[-1].system
        chosen = request.selection
        self._model = system.model
        left_out = {**chosen.left_out, **inapplicable_properties(chosen.states, system)}
        self._left_out = frozenset(left_out)
        names = [name for name, p in self._properties.items() if name not in left_out and getattr(p, "is_plain", True)]
        self._audit = RandomRunAudit(system, chosen.states)

        prover = BddProver(subjects, names, request.memory, self._on_search)
        try:
            with interruptible(request.deadline):
                for item in prover.findings():
                    if isinstance(item, Proved):
                        found = self._proof_verdicts(item, prover)
                    else:
                        found = [self._violation(item)]
                    for verdict in found:
                        self._accept(verdict, prover)
                if prover.open:  # if a compiler bug made a proof fail, the audit locates it
                    self._audit.confirm(())
        except GaveUp as problem:
            stopped = problem

        is_interrupted = stopped is not None and request.deadline.is_ctrl_c(stopped)
        self._mark_open_as_unknown(prover, stopped)

        order = dict.fromkeys([NO_MODEL_ERROR.name, *self._properties])
        verdicts = (self._verdicts[name] for name in order if name in self._verdicts)
        return timed_run(request, self._model, verdicts, self._notes, interrupted=is_interrupted, left_out=left_out)

    def _mark_open_as_unknown(self, prover: BddProver, stopped: GaveUp | None) -> None:
        for name in prover.open:
            stop = Stop(Cause.INCONCLUSIVE, prover.reasons.get(name, ""))
            # More time would not help a property that the prover had given up, so that keeps its own reason.
            if stopped is not None and name not in prover.given_up():
                stop = stopped_by(stopped, self._request.deadline)
            elif any(verdict.outcome is Outcome.MODEL_ERROR for verdict in self._verdicts.values()):
                stop = stop._replace(cause=Cause.MODEL_ERROR)
            self._verdicts[name] = self._builder.unknown(self._properties[name], stop)

    def _subjects(self) -> Iterator[ProofSubject]:
        """Yield the model once per encoding of links. The last encoding is exact, as in the explorer."""
        model = self._request.model
        chosen = self._request.selection
        capacity = counter_limit_for(model) if model.counting else None

        encodings: list[tuple[bool, int | None]] = []
        if any(links.order is Order.FIFO for links in model.networks.values()):
            encodings.append((True, capacity))
        if capacity:
            encodings.append((False, capacity))

        for has_sets, limit in encodings:
            try:
                yield compile_subject(model, chosen, has_sets, limit, lifts_link_bounds=True)
            except Unsupported as problem:
                self._notes.append(f"links are not taken for sets: {problem}")
            except ModelMistake:  # the encoding may not fit; an invalid model raises again below
                continue

        yield compile_subject(model, chosen, has_sets=False, counter_limit=None)

    def _accept(self, verdict: Verdict, prover: BddProver) -> None:
        self._verdicts[verdict.property] = replace(verdict, seconds=self._request.deadline.elapsed)
        prover.open = [name for name in prover.open if name != verdict.property]
        if verdict.outcome is Outcome.MODEL_ERROR and verdict.property == NO_MODEL_ERROR.name:
            prover.stop(STOPPED_AT_ERROR.reason)
        if self._request.listener.on_verdict is not None:
            self._request.listener.on_verdict(verdict)

    def _on_search(self, has_sets: bool, is_compact: bool, nodes: int) -> None:
        encoding = "links as sets" if has_sets else "exact"
        # Counters multiply the states of a diagram, which then looks compact long before it is complete.
        is_promising = is_compact and not self._request.model.counting
        self._report_progress(f"decision diagrams, {encoding}", is_promising, nodes)

    def _report_progress(self, phase: str, is_promising: bool, nodes: int) -> None:
        request = self._request
        seconds = self._request.deadline.elapsed
        if request.listener.on_progress and (phase != self._phase or seconds > self._reported_at + REPORT_SECONDS):
            self._phase = phase
            self._reported_at = seconds
            request.report_activity(phase, is_promising, memory=nodes * BYTES_PER_NODE, left_out=self._left_out)

    def _violation(self, refutation: Refuted) -> Verdict:
        trace = replay(self._model, refutation.initial, refutation.steps)
        builder = replace(self._builder, extent=Extent(Method.SYMBOLIC, details=("by decision diagrams",)))
        if trace.fault is not None:
            return builder.model_error(NO_MODEL_ERROR, trace.fault, trace)

        prop = self._properties.get(refutation.name)
        if not isinstance(prop, Property) or prop is NO_MODEL_ERROR:
            raise ReplayError(f"{BDD} reports a model error; the interpreter does not")
        return confirm_violation(builder, prop, trace)

    def _proof_verdicts(self, proved: Proved, prover: BddProver) -> list[Verdict]:
        subject = proved.subject
        names = [p.name for p in self._errors if p.name in prover.open and not subject.may_overflow]
        names += proved.proof.arguments
        vacuities = self._vacuities(proved, prover, names)  # these come first, since Z3 may use up the time

        self._report_progress("Z3 confirms a proof", is_promising=True, nodes=0)
        self._audit.confirm(())  # its random runs come first: Z3 may use up the time
        script, check = self._confirm(proved, self._confirmation_limits(prover, names))
        if check.refuted:
            reason = f"a proof was found, but it fails when it is checked: {check.refuted}"
            prover.reasons |= dict.fromkeys(names, reason)
            return []

        self._audit.confirm(names)
        confirmed = [name for name in names if _is_confirmed(self._properties[name], script, check)]
        unconfirmed = [name for name in names if name not in confirmed]
        self._notes += _confirmation_notes(subject, check, confirmed, unconfirmed)
        if self._certificate is not None and script is not None:
            self._save_certificate(self._certificate, script, names[0])
        return [self._holds(proved, name, vacuities[name], is_confirmed=name in confirmed) for name in names]

    def _confirm(self, proved: Proved, limits: Limits) -> tuple[ConfirmationScript | None, Confirmation]:
        """Have Z3 check a proof. There is no script if the time ends while it is built."""
        # A certificate needs the script even if Z3's time ends, so it is then built outside that limit.
        script = None if self._certificate is None else ConfirmationScript(proved.subject, proved.proof)
        try:
            with under_deadline(limits):
                script = script or ConfirmationScript(proved.subject, proved.proof)
                check = script.confirm(limits, self._request.threads)
        except GaveUp as problem:
            check = Confirmation(0, 0, stopped=problem)
        self._confirmation_seconds += limits.elapsed
        return script, check

    def _holds(self, proved: Proved, name: str, vacuity: Vacuity, is_confirmed: bool) -> Verdict:
        horizon = proved.subject.system.horizon if proved.meets_horizon else ()
        method = _describe_method(proved.subject, is_confirmed)
        extent = Extent(Method.SYMBOLIC, is_confirmed=is_confirmed, details=(method,), limits=horizon)
        builder = replace(self._builder, extent=extent)

        prop = self._properties[name]
        verdict = builder.build(prop, Outcome.HOLDS, certificate=self._certificate, vacuous=vacuity.reason)
        return verdict if vacuity.met_goal is None else met_initially(verdict, vacuity.met_goal)

    def _save_certificate(self, path: Path, script: ConfirmationScript, name: str) -> None:
        settings = tuple(f"{key}={value}" for key, value in shown_parameters(self._request.model).items())
        origin = CertificateSubject(self._request.name, settings, name)
        save_certificate(path, script.certificate(origin))
        self._notes.append(certificate_note(path))

    def _confirmation_limits(self, prover: BddProver, names: list[str]) -> Limits:
        """Return Z3's limits, which leave time to report the proof of ``names`` and to find the other proofs."""
        remaining = self._request.deadline.remaining
        seconds = CONFIRM_SECONDS
        if remaining is not None:
            is_last = set(prover.open) <= {*names, *prover.given_up()}
            seconds = remaining / 2
            if is_last:
                wrap_up = max(_WRAP_UP_SECONDS, _WRAP_UP_SHARE * remaining)
                seconds = max(seconds, remaining - wrap_up)
        if self._request.question.is_beside_explorer:
            seconds = min(seconds, max(0.0, BESIDE_EXPLORER_SECONDS - self._confirmation_seconds))

        free_bytes = self._request.memory - prover.nodes * BYTES_PER_NODE
        megabytes = z3_megabytes(int(_CONFIRM_MEMORY_SHARE * free_bytes))
        return Limits(seconds, memory=max(1, megabytes))

    def _vacuities(self, proved: Proved, prover: BddProver, names: list[str]) -> dict[str, Vacuity]:
        vacuities = {name: Vacuity(state_vacuity(proved, self._properties[name])) for name in names}
        check = VacuityCheck(self._model, proved.subject, prover.attempt_of(proved))
        for prop, formula in self._request.selection.temporal:
            if prop.name in names:
                vacuities[prop.name] = check.vacuity(prop, formula)
        return vacuities


def _is_confirmed(prop: Property | TemporalProperty, script: ConfirmationScript | None, check: Confirmation) -> bool:
    """The obligations of the invariant come first. They suffice for a state property, even if Z3 stops afterwards."""
    if check.stopped is None:
        return True
    return isinstance(prop, Property) and script is not None and check.proved >= len(script.of_states)


def _confirmation_notes(
    subject: ProofSubject, check: Confirmation, confirmed: list[str], unconfirmed: list[str]
) -> Iterator[str]:
    if confirmed:
        yield DetailNote(f"{', '.join(confirmed)}: {_describe_method(subject, is_confirmed=True)}")
    if unconfirmed:
        yield DetailNote(f"{', '.join(unconfirmed)}: {_describe_method(subject, is_confirmed=False)}")
    if check.stopped is not None:
        # The time may end before the obligations are built.
        total = plural(check.count, "obligation") if check.count else "the obligations"
        yield f"Z3 has confirmed {check.proved} of {total}: {check.stopped}"


def _describe_method(subject: ProofSubject, is_confirmed: bool) -> str:
    sets = " with links as sets, which have no capacity" if subject.has_sets else ""
    status = "confirmed" if is_confirmed else "not wholly confirmed"
    return f"by decision diagrams{sets}, {status} by Z3"


def compile_subject(
    model: Model, chosen: PropertySelection, has_sets: bool, counter_limit: int | None, lifts_link_bounds: bool = False
) -> ProofSubject:
    formulas: dict[str, Formula] = {}
    for prop, formula in chosen.temporal:
        with formula_errors(prop):
            formulas[prop.name] = resolve_atoms(model, formula)
    return proof_subject(model, chosen.states, formulas, has_sets, counter_limit, lifts_link_bounds)
