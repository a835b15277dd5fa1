"""Parameterized verification, which proves a property for every number of nodes.

Start with ``_Attempt.run``. It first searches the smallest instances, since a false property fails there
sooner than its proof does. It then proves each invariant by induction, and the other properties by termination. A
proof counts only after its formulas have been validated against the compiled model, and after small instances and
random runs have not contradicted it. A property without a proof is *violated* if a small instance shows that, and
otherwise *unknown*, with the step at which the proof fails.

Beside the explorer, the engine reports only proofs: its counterexamples would be about another number of nodes.
"""

import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from conclave.base.deadline import Cause, GaveUp, interruptible
from conclave.base.errors import ConclaveError, ModelMistake, UsageError
from conclave.base.shared_work import sharing_work
from conclave.checking.adapters.every_n.failed_proofs import failed_test, search_deadline, with_diagnosis
from conclave.checking.adapters.every_n.invariants import InvariantVerdicts
from conclave.checking.adapters.every_n.lemma_file import check_lemma_file, write_lemma_file
from conclave.checking.adapters.every_n.model_errors import find_failed_assertion, find_model_error
from conclave.checking.adapters.every_n.small_instances import FIRST_SIZES, SmallInstances, small_violations
from conclave.checking.adapters.every_n.termination import TerminationVerdicts, VerdictWithNotes
from conclave.checking.adapters.every_n.timeouts import prove_under_any_timing, without_timing
from conclave.checking.adapters.symbolic.engine import CERTIFICATE, LEMMAS, cores_for_proofs, has_fitting_lemmas
from conclave.checking.answers.certificates import parameters_except_n, write_every_n_certificate
from conclave.checking.engine import timed_run
from conclave.language.classes.marks import MEASURE, marked_names
from conclave.language.data.variant import copy_model
from conclave.language.formulas.formula import is_ctl
from conclave.language.lemmas import check_lemma_targets, has_dedicated_lemma
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty
from conclave.language.timeouts.budget import EARLY_TIMEOUTS
from conclave.language.timeouts.timing import timing_of
from conclave.questions.unknown import stopped_by
from conclave.semantics.requests.request import Request
from conclave.semantics.results.covering import withdraw_uncovered
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.limits import WITHOUT_MODEL_ERRORS
from conclave.semantics.results.model_properties import state_properties, temporal_properties
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, VerdictBuilder

_ASSUMES_NO_MODEL_ERROR = "a proof for every n is about the runs without a model error; use --engine explorer"
_ENDS_AT_ERROR = Stop(Cause.MODEL_ERROR, "the proof covers only runs without a model error; fix that error first")


def prove_for_every_n(request: Request) -> Run:
    if timing_of(request.model).has_timeouts:
        return prove_under_any_timing(request, partial(_prove, request))
    return _prove(request, request)


def _prove(timed: Request, request: Request) -> Run:
    """timed: the request as given. Without its timing, the model may have further errors."""
    with sharing_work(cores_for_proofs(request)):
        if request.question.is_beside_explorer:
            if find_failed_assertion(timed) is not None:
                return timed_run(request, request.model, [], ())
            return _prove_in_turn(request)
        return _Attempt(request, TerminationVerdicts(request, _builder(request.model))).run(timed)


def _prove_in_turn(request: Request) -> Run:
    """Report each proof as soon as it is tested. A counterexample would be about another number of nodes."""
    model = request.model
    termination = TerminationVerdicts(request, _builder(model))
    verdicts = []
    is_promising = _is_promising(request)
    for name in provable(request):
        state = next((prop for prop in request.selection.states if prop.name == name), None)
        if state is not None and _is_vacuous(model, state):
            continue  # the other engines say so

        # A proof that fails takes long, and most false properties fail with few nodes.
        request.report_activity(f"a test of {name} with few nodes", is_promising)
        if small_violations(model, [name]):
            is_promising = False
            continue

        request.report_activity(f"a proof of {name} for every n", is_promising)
        try:
            verdict = _Attempt(request.for_properties((name,)), termination).run().verdict(name)
        except ModelMistake, UsageError, KeyError:  # it cannot be translated, or is left out
            is_promising = False
            continue

        verdicts.append(verdict)
        is_promising &= verdict.cause is not Cause.INCONCLUSIVE
        if verdict.outcome is Outcome.HOLDS and request.listener.on_verdict is not None:
            request.listener.on_verdict(verdict)
    return timed_run(request, model, verdicts, ())


class _Attempt:
    """Tries to prove the properties of one request."""

    def __init__(self, request: Request, termination: TerminationVerdicts) -> None:
        states = [prop for prop in request.selection.states if prop.is_plain]
        self._invariants = [prop for prop in states if prop.scope is Scope.ALWAYS]
        self._liveness: list[Property | TemporalProperty] = [prop for prop in states if prop not in self._invariants]
        self._liveness += [prop for prop, formula in request.selection.temporal if not is_ctl(formula)]
        self._properties = [*self._invariants, *self._liveness]

        self._request = request
        self._builder = _builder(request.model)
        self._small = SmallInstances(request)
        self._termination = termination
        self._provers: dict[str, InvariantVerdicts | TerminationVerdicts] = {}
        self._decided: dict[str, Verdict] = {}
        self._notes: list[str] = []

    def run(self, timed: Request | None = None) -> Run:
        """timed: the request whose model is searched for errors if something is proved."""
        request = self._request
        _check_options(request, len(self._properties))
        stop = self._decide_all()
        interrupted = stop is not None and stop.cause is Cause.INTERRUPT

        verdicts = list(withdraw_uncovered([self._decided[prop.name] for prop in self._properties]))
        if not request.question.is_beside_explorer:
            if any(verdict.cause is Cause.INCONCLUSIVE for verdict in verdicts):
                _check_predicates(request)
            if not interrupted:
                verdicts = [self._diagnosed(verdict) for verdict in _refute_unproved(self._small, verdicts)]

        error = self._decided.get(NO_MODEL_ERROR.name)
        if error is None and timed is not None and any(verdict.outcome is Outcome.HOLDS for verdict in verdicts):
            error = find_model_error(timed)
        if error is not None:
            verdicts = [_despite_model_error(verdict) for verdict in verdicts]
        verdicts = [self._with_files(verdict) for verdict in _test_proofs(request, self._small, verdicts)]

        left_out = dict(request.selection.left_out)
        if error is not None:
            verdicts.append(error)
        elif verdicts and request.selection.errors and not request.properties:
            left_out[NO_MODEL_ERROR.name] = _ASSUMES_NO_MODEL_ERROR
        notes = [*self._notes, *_notes_on_n(request.model)]
        result = timed_run(request, request.model, verdicts, notes, interrupted=interrupted, left_out=left_out)
        return replace(result, parameters=parameters_except_n(request.model))

    def _decide_all(self) -> Stop | None:
        """Give each property a verdict. Return what has ended the proofs early, if anything has."""
        from conclave.engines.every_n.prover import with_all_obstacles
        from conclave.engines.smt.solvers import session

        request = self._request
        try:
            with interruptible(request.deadline), session():
                self._decide_cheapest_first()
        except ModelMistake as mistake:
            if request.question.is_beside_explorer:
                raise
            _check_predicates(request)
            with session():
                raise with_all_obstacles(mistake, request.model, [prop.function for prop in self._invariants]) from None
        except GaveUp as problem:
            stop = stopped_by(problem, request.deadline)
            for prop in filter(self._is_open, self._properties):
                self._decided[prop.name] = self._builder.unknown(prop, stop)
            return stop
        return None

    def _decide_cheapest_first(self) -> None:
        """Refusals and cheap answers come first, since one proof may use up the time."""
        request = self._request
        if self._invariants:
            induction = InvariantVerdicts(request, self._builder, self._small)
        if not request.question.is_beside_explorer:
            asked = [*(prop.name for prop in self._properties), *_errors_to_search(request)]
            self._decided = self._small.counterexamples(asked, FIRST_SIZES)
        for prop in filter(self._is_open, self._liveness):
            self._ask(self._termination, partial(self._termination.decide_at_once, prop))

        waiting = [invariant for invariant in self._invariants if self._is_open(invariant)]
        while waiting:
            invariant = waiting.pop(0)
            self._ask(induction, partial(induction.decide, invariant, search_deadline(request, len(waiting))))
        for prop in filter(self._is_open, self._liveness):
            self._ask(self._termination, partial(self._termination.decide, prop))

    def _is_open(self, prop: Property | TemporalProperty) -> bool:
        return prop.name not in self._decided

    def _ask(
        self, prover: InvariantVerdicts | TerminationVerdicts, decide: Callable[[], VerdictWithNotes | None]
    ) -> None:
        started = time.perf_counter()
        if answer := decide():
            verdict, notes = answer
            self._provers[verdict.property] = prover
            self._decided[verdict.property] = replace(verdict, seconds=time.perf_counter() - started)
            self._notes += notes

    def _diagnosed(self, verdict: Verdict) -> Verdict:
        prover = self._provers.get(verdict.property)
        return verdict if prover is None else with_diagnosis(self._request, verdict, prover.gaps.get(verdict.property))

    def _with_files(self, verdict: Verdict) -> Verdict:
        """Write the lemmas and the certificate that the options ask for. The verdict then names its certificate."""
        from conclave.engines.smt.solvers import session

        name = verdict.property
        if (path := self._request.option(LEMMAS)) is not None:
            note = f"no lemmas are written: {name} is not proved"
            if verdict.outcome is Outcome.HOLDS:
                with session():
                    note = write_lemma_file(path, name, *self._provers[name].guessed_methods(name))
            self._notes.append(note)

        if (path := self._request.option(CERTIFICATE)) is not None:
            note = f"no certificate is written: {name} is not proved"
            if verdict.outcome is Outcome.HOLDS:
                writer = self._provers[name].certificates[name]
                with session():
                    verdict, note = write_every_n_certificate(path, self._request, verdict, writer)
            self._notes.append(note)
        return verdict


def _builder(model: Model) -> VerdictBuilder:
    return VerdictBuilder(EVERY_N, model, Extent(Method.EVERY_N, limits=(WITHOUT_MODEL_ERRORS,)))


def _check_options(request: Request, property_count: int) -> None:
    if request.option(CERTIFICATE) is not None and property_count != 1:
        raise UsageError("--certificate is about one property: name it with --property, such as uniqueness")
    if (lemma_path := request.option(LEMMAS)) is not None:
        if property_count != 1:
            raise UsageError("--lemmas is about one property: name it with --property, such as uniqueness")
        check_lemma_file(lemma_path, type(request.model))
    names = [prop.name for prop in state_properties(request.model)]
    names += [prop.name for prop in temporal_properties(request.model)]
    check_lemma_targets(request.model, names)


def _notes_on_n(model: Model) -> list[str]:
    given = model.parameters.get("n")
    is_default = given == getattr(model.declared_parameters.get("n"), "default", given)
    return [] if is_default else [f"n={given} is ignored: the proof is for every n"]


def _despite_model_error(verdict: Verdict) -> Verdict:
    """A violation stands, but a proof has left out the runs that end at the error."""
    return verdict.as_unknown(_ENDS_AT_ERROR) if verdict.outcome is Outcome.HOLDS else verdict


def translation_error(model: Model) -> str | None:
    """Return why the model's rules cannot be translated for every number of nodes, or None if they can."""
    from conclave.engines.every_n.translation.transitions import translate_rules
    from conclave.engines.smt.solvers import session

    try:
        with session():
            translate_rules(without_timing(model) if timing_of(model).has_timeouts else model)
    except ConclaveError as problem:
        return str(problem).partition("\n")[0]
    return None


def _errors_to_search(request: Request) -> list[str]:
    """Return "no model error" if it is selected. With timeouts, the searched model may have runs that no timing has."""
    if request.selection.errors and EARLY_TIMEOUTS not in request.model.parameters:
        return [NO_MODEL_ERROR.name]
    return []


def _is_promising(request: Request) -> bool:
    """Return False if ``induction`` proves more from the model's lemmas: its temporal properties, too."""
    return not (request.selection.temporal and has_fitting_lemmas(request))


def provable(request: Request) -> list[str]:
    """Return the invariants, and then those properties about the ends of runs of which the model says why they hold."""
    model = request.model
    if "n" not in model.declared_parameters:
        return []

    states = [prop for prop in request.selection.states if prop.is_plain]
    names = [prop.name for prop in states if prop.scope is Scope.ALWAYS]
    if marked_names(type(model), MEASURE):
        names += [prop.name for prop, _ in request.selection.temporal]
    return names + [prop.name for prop in states if prop.name not in names and has_dedicated_lemma(model, prop.name)]


def _is_vacuous(model: Model, prop: Property) -> bool:
    from conclave.semantics.compiler.compile import compile_model

    return prop.lacking is not None and compile_model(_with_few_nodes(model), [prop]).predicates[0].is_always_true


def _with_few_nodes(model: Model) -> Model:
    """Return the model with at most three nodes, which compile quickly."""
    if model.parameters.get("n", 0) <= 3:
        return model
    return copy_model(model, parameters={"n": 3})


def _check_predicates(request: Request) -> None:
    """Raise the compiler's error if a predicate has no truth value, since that explains a failed proof."""
    from conclave.semantics.compiler.compile import compile_model
    from conclave.semantics.compiler.truth_tests import NoTruthValue

    try:
        with interruptible(request.deadline):
            small = _with_few_nodes(request.model)  # the error does not depend on their number
            compile_model(small, [prop for prop in request.selection.states if prop.is_plain])
    except (GaveUp, ConclaveError) as problem:  # any other error may be due to this number of nodes
        if isinstance(problem, NoTruthValue):
            raise


def _test_proofs(request: Request, small: SmallInstances, verdicts: list[Verdict]) -> list[Verdict]:
    """Downgrade to "unknown" the proofs that a small instance refutes. May raise ``AuditError``.

    Beside the explorer, the small instances have been searched before the proof.
    """
    from conclave.engines.audit.random_runs import RandomRunAudit

    proved = [v.property for v in verdicts if v.outcome is Outcome.HOLDS]
    violated = small.violations(proved) if proved and not request.question.is_beside_explorer else {}
    unrefuted = [name for name in proved if name not in violated]
    if unrefuted:
        states = [prop for prop in request.selection.states if prop.name in unrefuted]
        RandomRunAudit(request.model, states).confirm(unrefuted)

    def refuted(verdict: Verdict) -> Verdict:
        problem = f"{verdict.property} is violated with n={violated[verdict.property]}"
        return verdict.as_unknown(Stop(Cause.INCONCLUSIVE, failed_test(problem)))

    return [refuted(v) if v.property in violated else v for v in verdicts]


def _refute_unproved(small: SmallInstances, verdicts: list[Verdict]) -> list[Verdict]:
    """Replace "unknown" by the counterexample of a small instance, since no lemma or measure helps a false claim."""
    unproved = [v.property for v in verdicts if v.outcome is Outcome.UNKNOWN]
    refuted = small.counterexamples(unproved)

    return [refuted.get(verdict.property, verdict) for verdict in verdicts]
