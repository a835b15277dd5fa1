"""Proofs for every number of nodes, from the same Python that the explorer searches for one."""

from __future__ import annotations

import time
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import GaveUp, Interrupted, until
from conclave.base.errors import ConclaveError, ModelMistake, UsageError
from conclave.checking.certificates import parameters_of, write_proof
from conclave.checking.ending_verdicts import EndingVerdicts
from conclave.checking.engine import Engine
from conclave.checking.engines.symbolic import CERTIFICATE
from conclave.checking.small_instances import violated_when_small
from conclave.language.coordination import FILES
from conclave.language.formula import Formula, is_branching
from conclave.language.lemmas import check_what_lemmas_prove
from conclave.language.model import Model
from conclave.language.properties import Property, Scope, TemporalProperty
from conclave.language.sizes import open_sizes
from conclave.runs.choose import state_properties, temporal_properties
from conclave.runs.environment import scope_in_words
from conclave.runs.request import Request
from conclave.runs.verdict import Judge, Outcome, Run, Verdict

if TYPE_CHECKING:
    from conclave.every_n.prover import Prover

REPORT = "This is a bug in Conclave: please report it"


class EveryNEngine(Engine):
    """Proves, or does not know: that a property is violated, instances with few nodes say better."""

    name = "every-n"
    does = "proves properties for every number of nodes (ignores n=); cannot find violations"
    options = (CERTIFICATE,)
    proves = True

    def decides(self, claim: Formula | None) -> bool:
        return claim is None

    def answer(self, request: Request) -> Run:
        from conclave.every_n.prover import Prover
        from conclave.smt.solvers import session

        states = [one for one in request.chosen.states if one.is_plain]
        asked = [one for one in states if one.scope is Scope.ALWAYS]
        about_ends: list[Property | TemporalProperty] = [one for one in states if one not in asked]
        about_ends += [one for one, claim in request.chosen.temporal if not is_branching(claim)]
        if request.option(CERTIFICATE) is not None and len([*asked, *about_ends]) != 1:
            raise UsageError("--certificate is about one property: name it with --property, such as uniqueness")
        known = [one.name for one in state_properties(request.model)]
        known += [one.name for one in temporal_properties(request.model)]
        check_what_lemmas_prove(request.model, known)
        judge = Judge(self.name, scope_of(request.model))
        verdicts: list[Verdict] = []
        notes: list[str] = []
        interrupted = False
        try:
            with until(request.deadline), session():
                prover = Prover(request.model) if asked else None
                for one in asked:
                    assert prover is not None
                    verdict, more = _decided(prover, one, judge, request)
                    verdicts.append(verdict)
                    notes += more
                endings = EndingVerdicts(request, judge, REPORT)
                for claimed in about_ends:
                    verdict, more = endings.about(claimed)
                    verdicts.append(verdict)
                    notes += more
        except ModelMistake:
            _check_predicates(request)
            raise
        except GaveUp as problem:
            is_late = request.deadline.left == 0
            interrupted = isinstance(problem, Interrupted) and not is_late
            late = f"out of time after {request.deadline.elapsed:.0f} s; give more with --seconds"
            why = late if is_late else str(problem)
            left = [*asked, *about_ends][len(verdicts) :]
            verdicts += [judge.says(one, Outcome.UNKNOWN, why) for one in left]
        if any(verdict.reason.startswith("no proof found") for verdict in verdicts):
            _check_predicates(request)
        verdicts = _confirmed(request, verdicts)
        given = request.model.parameters.get("n")
        if given != getattr(request.model.declared_parameters.get("n"), "default", given):
            notes.append(f"n={given} is ignored: the proof is for every n")
        notes.append(f"{request.deadline.elapsed:.2f} s in all")
        return Run(
            request.model,
            request.name,
            parameters_of(request.model),
            tuple(verdicts),
            notes=tuple(notes),
            interrupted=interrupted,
            left_out=request.chosen.left_out,
        )


def obstacle(model: Model) -> str | None:
    """Why nothing can be proved of a model for every number of nodes; None if its rules can be translated."""
    from conclave.every_n.translation.steps import rules_of
    from conclave.smt.solvers import session

    try:
        with session():
            rules_of(model)
    except ConclaveError as problem:
        return str(problem).partition("\n")[0]
    return None


def scope_of(model: Model) -> str:
    """How far a proof goes: "all interleavings, every n, at most 1 crash, runs without a model error"."""
    scope = scope_in_words(model).replace(f"n={model.parameters.get('n')}", "every n", 1)
    files = " in which no client has a second file" if FILES in open_sizes(model) else ""
    return f"{scope}, runs without a model error{files}"


def _check_predicates(request: Request) -> None:
    """Raise the compiler's error about a predicate without a truth value, which explains why there is no proof."""
    from conclave.compiler.compile import compile_model
    from conclave.compiler.truth_tests import NoTruthValue

    model = request.model
    try:
        with until(request.deadline):
            small = type(model)(**{**model.parameters, "n": 3}) if model.parameters.get("n", 0) > 3 else model
            compile_model(small, [asked for asked in request.chosen.states if asked.is_plain])
    except (GaveUp, ConclaveError) as problem:  # any other error may be due to this number of nodes
        if isinstance(problem, NoTruthValue):
            raise


def _confirmed(request: Request, verdicts: list[Verdict]) -> list[Verdict]:
    """The verdicts, without those that an instance with few nodes contradicts. Raises ``AuditError``."""
    from conclave.audit.random_runs import RandomRunAudit

    proved = [one.property for one in verdicts if one.outcome is Outcome.HOLDS]
    violated = violated_when_small(request.model, proved) if proved else {}
    if unrefuted := [name for name in proved if name not in violated]:
        states = [prop for prop in request.chosen.states if prop.name in unrefuted]
        RandomRunAudit(request.model, states).confirm(unrefuted, request.deadline.elapsed)
    return [
        one
        if one.property not in violated
        else replace(
            one,
            outcome=Outcome.UNKNOWN,
            certificate=None,
            reason=f"the proof failed its test: {one.property} is violated with n={violated[one.property]}. {REPORT}",
        )
        for one in verdicts
    ]


def _decided(prover: Prover, one: Property, judge: Judge, request: Request) -> tuple[Verdict, list[str]]:
    """The verdict about a property, and what it rests on, in words."""
    from conclave.every_n.invariants.proof import Gap
    from conclave.every_n.validation.findings import Unchecked, Wrong

    started, path = time.perf_counter(), request.option(CERTIFICATE)
    proof = prover.prove(one.function)
    evidence: dict[str, Any] = {"seconds": time.perf_counter() - started}
    if isinstance(proof, Gap):
        what = f'the lemma "{proof.lemma.said}"' if proof.lemma.said else one.name
        why = f"no proof found: step {proof.step} may violate {what}, and no lemma rules this out"
        if state := prover.obstacle(one.function, proof):
            why += f". Before the step: {state}; all else as it begins. If no run gets there, say why in a @lemma"
        return judge.says(one, Outcome.UNKNOWN, why, **evidence), []
    try:
        validated = prover.validate(one.function, proof)
    except Unchecked as problem:
        why = f"the proof is not validated: {problem}"
        return judge.says(one, Outcome.UNKNOWN, why, position=problem.position, **evidence), []
    except Wrong as problem:
        why = f"the proof failed its test: {problem}. {REPORT}"
        return judge.says(one, Outcome.UNKNOWN, why, position=problem.position, **evidence), []
    notes = [f"the proof of {one.name} uses the lemma: {lemma}" for lemma in prover.told(proof)]
    notes.append(f"for {one.name}, {validated}")
    notes += write_proof(path, request, one.name, partial(prover.certificate, proof))
    return judge.says(one, Outcome.HOLDS, certificate=path, **evidence), notes
