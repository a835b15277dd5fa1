"""The engine ``every-n``: parameterized verification, which proves a property for every number of nodes.

Start with ``EveryNEngine._check``. It first searches the smallest instances, since a false property fails there
sooner than its proof does. It then proves each invariant by induction, and the other properties by termination. A
proof counts only after its formulas have been validated against the compiled model, and after small instances and
random runs have not contradicted it. A property without a proof is *violated* if a small instance shows that, and
otherwise *unknown*, with the step at which the proof fails.

Beside the explorer, the engine reports only proofs: its counterexamples would be about another number of nodes.
"""

from __future__ import annotations

import time
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import Cause, Deadline, GaveUp, OutOfTime, deadline_scope, interruptible
from conclave.base.errors import ConclaveError, ModelMistake, UsageError
from conclave.base.shared_work import sharing_work
from conclave.checking.adapters.every_n.failed_proofs import search_deadline, with_diagnosis
from conclave.checking.adapters.every_n.lemma_file import LEMMAS, check_lemma_file, lemma_methods, write_lemma_file
from conclave.checking.adapters.every_n.model_errors import find_failed_assertion, find_model_error
from conclave.checking.adapters.every_n.small_instances import FIRST_SIZES, SmallInstances, small_violations
from conclave.checking.adapters.every_n.termination import TerminationVerdicts
from conclave.checking.adapters.every_n.timeouts import prove_under_any_timing, without_timing
from conclave.checking.adapters.symbolic.engine import CERTIFICATE, cores_for_proofs, has_fitting_lemmas
from conclave.checking.engine import Engine, PortfolioRole, timed_run
from conclave.checking.verdicts.certificates import CertificateWriter, parameters_except_n, write_every_n_certificate
from conclave.checking.verdicts.unknown import out_of_time, stop_with_remedy, stopped_by
from conclave.language.classes.marks import MEASURE, marked_names
from conclave.language.formulas.formula import Formula, is_ctl
from conclave.language.lemmas import check_lemma_targets, has_dedicated_lemma
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty
from conclave.language.timeouts.budget import EARLY_TIMEOUTS
from conclave.language.timeouts.expansion import is_timed
from conclave.semantics.requests.request import Request
from conclave.semantics.results.covering import withdraw_uncovered
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.limits import WITHOUT_MODEL_ERRORS
from conclave.semantics.results.model_properties import state_properties, temporal_properties
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, VerdictBuilder

if TYPE_CHECKING:
    from conclave.engines.every_n.invariants.proof import Proof, ProofGap
    from conclave.engines.every_n.prover import InvariantProver

BUG_NOTICE = "This is a bug in Conclave: please report it"

_ASSUMES_NO_MODEL_ERROR = "a proof for every n is about the runs without a model error; use --engine explorer"
_ENDS_AT_ERROR = Stop(Cause.MODEL_ERROR, "the proof covers only runs without a model error; fix that error first")


class EveryNEngine(Engine):
    """Proves properties. One without a proof is "violated" if a small instance violates it, and else "unknown"."""

    name = EVERY_N
    summary = "proofs for every number of nodes (ignores n=)"
    options = (CERTIFICATE, LEMMAS)
    role = PortfolioRole(time_share=2, memory_share=0.25)

    def supports(self, formula: Formula | None) -> bool:
        return formula is None

    def decidable(self, request: Request) -> frozenset[str]:
        return frozenset(_provable(request))

    def check(self, request: Request) -> Run:
        if is_timed(request.model):
            return prove_under_any_timing(request, partial(self._prove, request))
        return self._prove(request, request)

    def _prove(self, timed: Request, request: Request) -> Run:
        """timed: the request as given. Without its timing, the model may have further errors."""
        with sharing_work(cores_for_proofs(request)):
            if request.is_beside_explorer:
                if find_failed_assertion(timed) is not None:
                    return timed_run(request, request.model, [], ())
                return self._prove_in_turn(request)
            return self._check(request, timed=timed)

    def _prove_in_turn(self, request: Request) -> Run:
        """Report each proof as soon as it is tested. A counterexample would be about another number of nodes."""
        model = request.model
        termination = TerminationVerdicts(request, self._builder(model), BUG_NOTICE)
        verdicts = []
        is_promising = _is_promising(request)
        for name in _provable(request):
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
                verdict = self._check(replace(request, properties=(name,)), termination).verdict(name)
            except (ModelMistake, UsageError, KeyError):  # it cannot be translated, or is left out
                is_promising = False
                continue

            verdicts.append(verdict)
            is_promising &= verdict.cause is not Cause.INCONCLUSIVE
            if verdict.outcome is Outcome.HOLDS and request.on_verdict is not None:
                request.on_verdict(verdict)
        return timed_run(request, model, verdicts, ())

    def _builder(self, model: Model) -> VerdictBuilder:
        return VerdictBuilder(self.name, model, Extent(Method.EVERY_N, limits=(WITHOUT_MODEL_ERRORS,)))

    def _check(
        self, request: Request, termination: TerminationVerdicts | None = None, timed: Request | None = None
    ) -> Run:
        from conclave.engines.every_n.prover import InvariantProver, with_all_obstacles
        from conclave.engines.smt.solvers import session

        states = [prop for prop in request.selection.states if prop.is_plain]
        invariants = [prop for prop in states if prop.scope is Scope.ALWAYS]
        liveness: list[Property | TemporalProperty] = [prop for prop in states if prop not in invariants]
        liveness += [prop for prop, formula in request.selection.temporal if not is_ctl(formula)]

        if request.option(CERTIFICATE) is not None and len([*invariants, *liveness]) != 1:
            raise UsageError("--certificate is about one property: name it with --property, such as uniqueness")
        if (lemma_path := request.option(LEMMAS)) is not None:
            if len([*invariants, *liveness]) != 1:
                raise UsageError("--lemmas is about one property: name it with --property, such as uniqueness")
            check_lemma_file(lemma_path, type(request.model))
        names = [prop.name for prop in state_properties(request.model)]
        names += [prop.name for prop in temporal_properties(request.model)]
        check_lemma_targets(request.model, names)

        builder = self._builder(request.model)
        termination = termination or TerminationVerdicts(request, builder, BUG_NOTICE)
        small = SmallInstances(request)
        properties = [*invariants, *liveness]
        decided: dict[str, Verdict] = {}
        notes: list[str] = []
        certificates: dict[str, CertificateWriter] = {}
        gaps: dict[str, ProofGap] = {}
        proofs: dict[str, Proof] = {}
        interrupted = False

        def record(verdict: Verdict, proof_notes: list[str]) -> None:
            decided[verdict.property] = verdict
            notes.extend(proof_notes)

        try:
            with interruptible(request.deadline), session():
                # Refusals and cheap answers come first, since one proof may use up the time.
                if invariants:
                    prover = InvariantProver(request.model)
                if not request.is_beside_explorer:
                    asked = [*(prop.name for prop in properties), *_errors_to_search(request)]
                    decided |= small.counterexamples(asked, FIRST_SIZES)
                for prop in liveness:
                    if prop.name not in decided and (answer := termination.decide_at_once(prop)):
                        record(*answer)

                waiting = [invariant for invariant in invariants if invariant.name not in decided]
                while waiting:
                    invariant = waiting.pop(0)
                    limit = search_deadline(request, len(waiting))
                    record(
                        *_prove_invariant(prover, invariant, builder, request, small, limit, proofs=proofs, gaps=gaps)
                    )
                for prop in liveness:
                    if prop.name not in decided:
                        record(*termination.decide(prop))
        except ModelMistake as mistake:
            if request.is_beside_explorer:
                raise
            _check_predicates(request)
            with session():
                raise with_all_obstacles(mistake, request.model, [prop.function for prop in invariants]) from None
        except GaveUp as problem:
            stop = stopped_by(problem, request.deadline)
            interrupted = stop.cause is Cause.INTERRUPT
            decided |= {prop.name: builder.unknown(prop, stop) for prop in properties if prop.name not in decided}

        certificates |= {name: partial(prover.certificate, proof) for name, proof in proofs.items()}
        certificates |= termination.certificates
        gaps |= termination.gaps

        verdicts = list(withdraw_uncovered([decided[prop.name] for prop in properties]))
        if not request.is_beside_explorer:
            if any(verdict.cause is Cause.INCONCLUSIVE for verdict in verdicts):
                _check_predicates(request)
            if not interrupted:
                verdicts = _refute_unproved(small, verdicts)
                verdicts = [with_diagnosis(request, verdict, gaps.get(verdict.property)) for verdict in verdicts]
        error = decided.get(NO_MODEL_ERROR.name)
        if error is None and timed is not None and any(verdict.outcome is Outcome.HOLDS for verdict in verdicts):
            error = find_model_error(timed)
        if error is not None:
            verdicts = [v.as_unknown(_ENDS_AT_ERROR) if v.outcome is Outcome.HOLDS else v for v in verdicts]
        verdicts = _test_proofs(request, small, verdicts)

        if lemma_path is not None:
            name = verdicts[0].property
            note = f"no lemmas are written: {name} is not proved"
            if verdicts[0].outcome is Outcome.HOLDS:
                with session():
                    if liveness:
                        guessed = termination.guessed_methods(name)
                    else:
                        guessed = lemma_methods(name, *prover.guessed_lemmas(proofs[name]))
                    note = write_lemma_file(lemma_path, name, *guessed)
            notes.append(note)

        path = request.option(CERTIFICATE)
        if path is not None:
            (verdict,) = verdicts
            note = f"no certificate is written: {verdict.property} is not proved"
            if verdict.outcome is Outcome.HOLDS:
                with session():
                    verdicts[0], note = write_every_n_certificate(
                        path, request, verdict, certificates[verdict.property]
                    )
            notes.append(note)

        given = request.model.parameters.get("n")
        if given != getattr(request.model.declared_parameters.get("n"), "default", given):
            notes.append(f"n={given} is ignored: the proof is for every n")
        left_out = dict(request.selection.left_out)
        if error is not None:
            verdicts.append(error)
        elif verdicts and request.selection.errors and not request.properties:
            left_out[NO_MODEL_ERROR.name] = _ASSUMES_NO_MODEL_ERROR
        result = timed_run(request, request.model, verdicts, notes, interrupted=interrupted, left_out=left_out)
        return replace(result, parameters=parameters_except_n(request.model))


def translation_error(model: Model) -> str | None:
    """Return why the model's rules cannot be translated for every number of nodes, or None if they can."""
    from conclave.engines.every_n.translation.transitions import translate_rules
    from conclave.engines.smt.solvers import session

    try:
        with session():
            translate_rules(without_timing(model) if is_timed(model) else model)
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


def _provable(request: Request) -> list[str]:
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
    return type(model)(**{**model.parameters, "n": 3})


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
    violated = small.violations(proved) if proved and not request.is_beside_explorer else {}
    unrefuted = [name for name in proved if name not in violated]
    if unrefuted:
        states = [prop for prop in request.selection.states if prop.name in unrefuted]
        RandomRunAudit(request.model, states).confirm(unrefuted, request.deadline.elapsed)

    def refuted(verdict: Verdict) -> Verdict:
        problem = f"the proof failed its test: {verdict.property} is violated with n={violated[verdict.property]}"
        return verdict.as_unknown(Stop(Cause.INCONCLUSIVE, f"{problem}. {BUG_NOTICE}"))

    return [refuted(v) if v.property in violated else v for v in verdicts]


def _refute_unproved(small: SmallInstances, verdicts: list[Verdict]) -> list[Verdict]:
    """Replace "unknown" by the counterexample of a small instance, since no lemma or measure helps a false claim."""
    unproved = [v.property for v in verdicts if v.outcome is Outcome.UNKNOWN]
    refuted = small.counterexamples(unproved)

    return [refuted.get(verdict.property, verdict) for verdict in verdicts]


def _claim_of(prop: Property, gap: ProofGap) -> str:
    return f'the lemma "{gap.lemma.description}"' if gap.lemma.description else prop.name


def _out_of_time(prover: InvariantProver, prop: Property, builder: VerdictBuilder, request: Request) -> Verdict:
    """Return "unknown" with a step that still lacks a lemma and, if the time suffices, with a state before it."""
    gap = prover.first_gap(prop.function)
    if gap is None:
        return builder.unknown(prop, out_of_time(request.deadline))

    search = f"the search for lemmas with which step {gap.step.name} preserves {_claim_of(prop, gap)}"
    stop = stop_with_remedy(Cause.TIME, f"{OutOfTime.after(request.deadline)}, in {search}", "write a @lemma")
    return with_diagnosis(request, builder.unknown(prop, stop), gap)


def _describe_gap(prover: InvariantProver, prop: Property, gap: ProofGap) -> str:
    subject = _claim_of(prop, gap)
    if gap.step.is_first:
        return f"no proof found: an initial state may violate {subject}"
    reason = f"no proof found: step {gap.step.name} may violate {subject}, and no lemma rules this out"
    if position := prover.inexact_position(gap):
        reason += f". {position} depends on a count, of which a proof knows only if it is 0, 1 or a majority"
    return reason


def _prove_invariant(
    prover: InvariantProver,
    prop: Property,
    builder: VerdictBuilder,
    request: Request,
    small: SmallInstances,
    limit: Deadline,
    *,
    proofs: dict[str, Proof],
    gaps: dict[str, ProofGap],
) -> tuple[Verdict, list[str]]:
    """Return the verdict on an invariant, and notes on the lemmas of its proof. Add to ``proofs`` or ``gaps``."""
    from conclave.engines.every_n.invariants.proof import ProofGap
    from conclave.engines.every_n.prover import LemmasNeeded
    from conclave.engines.every_n.validation.errors import NotCovered, TranslationMismatch

    started = time.perf_counter()

    def is_false() -> bool:
        return not request.is_beside_explorer and bool(small.counterexamples([prop.name]))

    try:
        with deadline_scope(limit):
            proof = prover.prove(prop.function, is_false)
    except OutOfTime:
        if request.is_beside_explorer:
            raise
        return _out_of_time(prover, prop, builder, request), []
    except LemmasNeeded:
        if not request.is_beside_explorer and (refuted := small.counterexamples([prop.name])):
            return refuted[prop.name], []
        raise
    evidence: dict[str, Any] = {"seconds": time.perf_counter() - started}

    if isinstance(proof, ProofGap):
        gaps[prop.name] = proof
        return builder.build(prop, Outcome.UNKNOWN, _describe_gap(prover, prop, proof), **evidence), []

    try:
        validated = prover.validate(prop.function, proof)
    except NotCovered as problem:
        reason = f"the proof is not validated: {problem}"
        return builder.build(prop, Outcome.UNKNOWN, reason, position=problem.position, **evidence), []
    except TranslationMismatch as problem:
        reason = f"the proof failed its test: {problem}. {BUG_NOTICE}"
        return builder.build(prop, Outcome.UNKNOWN, reason, position=problem.position, **evidence), []

    notes = [f"the proof of {prop.name} uses the lemma: {lemma}" for lemma in prover.describe_lemmas(proof)]
    notes.append(f"for {prop.name}, {validated}")
    proofs[prop.name] = proof
    return builder.limited_by(prover.limits(prop.function)).build(prop, Outcome.HOLDS, **evidence), notes
