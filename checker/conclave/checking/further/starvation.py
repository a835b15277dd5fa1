"""Withholds the verdicts that a starved timeout puts in doubt; see ``semantics/traces/starved_timeouts.py``."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.checking.beyond.revision import revise_beyond_horizon
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.params import UNLIMITED
from conclave.language.timeouts.budget import budget_of, with_early_timeouts
from conclave.language.timeouts.expansion import fairness_for_starvation
from conclave.questions.follow_up import Ask, as_sample, follow_up, with_grace, with_limits_of
from conclave.questions.search import Check, search
from conclave.questions.time_method import Fallback, time_method
from conclave.questions.unknown import remedy_for, starvation_reason
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.engine_names import AUTO, BDD, EXPLORER, POR, SIMULATE
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT, describe_starvation
from conclave.verdicts.evidence import Assumed, CutShort, Doubt, Evidence

NONE_STARVES = Assumption(
    AssumptionKind.NO_STARVATION,
    text="no loop of steps keeps a timeout from expiring; the search for one did not finish",
    brief="no endless loop holds up a timeout",
)


def starved_timeouts(check: Check) -> Iterator[Evidence]:
    """Doubt the verdicts about all runs if a timeout can starve, since what follows it is missing from them."""
    request = check.request
    result = check.result
    for name, violation in result.refuted.items():
        if reason := describe_starvation(violation.trace):  # such a loop is no counterexample
            yield Doubt([name], Stop(Cause.INCONCLUSIVE, reason))

    own = budget_of(request.model)
    assert own is not None
    covered = check.early_timeouts
    early = {v.property: covered.get(v.property, own) for v in result.verdicts if _is_about_all_runs(v)}
    early = {name: budget for name, budget in early.items() if budget != UNLIMITED}  # else no timeout has to wait
    proofs = proofs_against_starvation(request, result)
    if not proofs and result.counted is not None and max(early.values(), default=own) == own:
        proofs = proofs_against_starvation(request, result.counted)
    if not early or (proofs and _covers_all_runs(request, result, proofs, max(early.values()))):
        return

    found = next((verdict for verdict in result.verdicts if describe_starvation(verdict.trace)), None)
    if found is None and not result.interrupted:
        budget = max(early.values())
        same = [proof for proof in proofs if covered.get(proof.property, own) == budget]
        found = _ask_about_starvation(request, result, budget, same, check.ask)

    if found is not None and shows_starvation(found):
        yield Doubt(early, Stop(Cause.INCONCLUSIVE, starvation_reason(found), Safeguard.STARVATION), found)
    elif found is None or is_unfinished(found):
        cause = _obstacle(check, found)
        yield CutShort(cause is Cause.INTERRUPT)
        if cause is None:
            yield from (Assumed(name, [NONE_STARVES]) for name in early)
        else:
            problem = "the search for a loop that keeps a timeout from expiring did not finish"
            yield Doubt(early, Stop(cause, with_remedies(problem, remedy_for(cause))))


def _obstacle(check: Check, found: Verdict | None) -> Cause | None:
    """Return whether time, memory or Ctrl-C has ended the search."""
    if check.result.interrupted or (found is not None and found.cause is Cause.INTERRUPT):
        return check.request.deadline.cause_of(Cause.INTERRUPT)
    if found is not None and found.cause is Cause.MEMORY and check.request.options.get("disk"):
        return None  # loops are searched in memory only, so a model that needs the disk would never get a verdict
    return found.cause if found is not None and found.lacked_resources else None


def _ask_about_starvation(
    request: Request, result: Run, budget: int, proofs: list[Verdict], ask: Ask
) -> Verdict | None:
    """Search only if nothing has answered up to the horizon. ``proofs`` are those with ``budget`` early timeouts."""
    question = request.about(with_limits_of(result.model, with_early_timeouts(request.model, budget)))
    copy = result.counted if budget == budget_of(request.model) else None  # it has all runs of the model
    if copy is not None and copy.starvation is not None and copy.starvation.is_proof and not copy.starvation.horizon:
        return copy.starvation
    if proofs:
        is_unbounded = budget == budget_of(request.model) and proofs[0].property in result.holding_with_counters
        return _look_beyond(question, proofs[0], is_brief=is_unbounded)
    if result.starvation is not None:
        return _look_beyond(question, result.starvation, is_brief=False)
    if copy is not None:
        question = question.about(copy.model)
    return search_starvation(question, partial(_ask_and_look, ask))


def _ask_and_look(ask: Ask, request: Request, engine: str) -> Run:
    return revise_beyond_horizon(request, ask(request, engine))


def is_worth_asking_in_passing(result: Run) -> bool:
    """Return whether the explorer should look for a starved timeout while it has the states of ``result``."""
    is_needed = any(map(_is_about_all_runs, result.verdicts))
    return result.is_complete and is_needed and not result.interrupted and not result.lacked_resources


def search_starvation(request: Request, ask: Ask) -> Verdict | None:
    """Search all runs for one that starves a timeout. Return None if only a prover accepts the model."""
    name = NO_STARVED_TIMEOUT.name
    model = request.model
    if fairness_for_starvation(model):
        model = copy_model(model, variant=replace(variant_of(model), has_lasting_faults=True))
    question = follow_up(request, model, [name], request.tactics.max_states)
    short = question.until(with_grace(request.deadline)).with_tactics(max_states=budgets.STARVATION_STATES)
    with suppress(ModelMistake):
        found = search(ask, short).verdict(name)
        if not is_unfinished(found) or found.cause is Cause.INTERRUPT:
            return found
        lacks_ticks = time_method(short).fallback is Fallback.NONE_FOR_INSTANTS
        if lacks_ticks and found.cause is Cause.INCONCLUSIVE:  # only the same zones could be asked again
            return found
        sampled = search(ask, as_sample(question, budgets.STARVATION_RUNS), SIMULATE).verdict(name)
        if shows_starvation(sampled):
            return sampled
        if sampled.cause is Cause.INTERRUPT or request.tactics.max_states is not None:
            return sampled
        return search(ask, question.with_listener(on_progress=request.listener.on_progress), AUTO).verdict(name)
    return None


def _look_beyond(request: Request, proof: Verdict, is_brief: bool) -> Verdict:
    """Up to the horizon, an earlier verdict has the answer already."""
    name = NO_STARVED_TIMEOUT.name
    known = Run(request.model, request.name, {}, (replace(proof, property=name),))
    return revise_beyond_horizon(follow_up(request, request.model, [name]), known, is_brief=is_brief).verdict(name)


def shows_starvation(found: Verdict) -> bool:
    return found.outcome is Outcome.VIOLATED or bool(found.beyond or describe_starvation(found.trace))


def is_unfinished(found: Verdict) -> bool:
    return not found.is_final and found.cause is not Cause.HORIZON


def _is_about_all_runs(verdict: Verdict) -> bool:
    """So is the violation of ``@reachable``. A proof for every n is about any timing."""
    is_decided = verdict.outcome in (Outcome.HOLDS, Outcome.VIOLATED)
    return is_decided and verdict.trace is None and verdict.extent.method is not Method.EVERY_N


def proofs_against_starvation(request: Request, result: Run) -> list[Verdict]:
    """Some engines show ``none_starves`` along with a temporal property. If a repair may end the loop, zones do."""
    proofs = [
        verdict
        for verdict in result.verdicts
        if verdict.property in request.selection.temporal_names and verdict.is_proof
    ]
    if fairness_for_starvation(request.model):
        proofs = [proof for proof in proofs if proof.extent.unit == "zone"]
    return [proof for proof in proofs if proof.engine in (EXPLORER, POR, BDD) and not proof.is_met_initially]


def _covers_all_runs(request: Request, result: Run, proofs: list[Verdict], budget: int) -> bool:
    """A bound may end the loop, too, unless the unbounded copy has a proof with the same early timeouts."""
    is_cut = any(limit.kind is LimitKind.WITHIN for proof in proofs for limit in proof.limits)
    if request.policy.is_bounded or not is_cut:
        return True
    unbounded = [result.holding_with_counters.get(proof.property, proof) for proof in proofs]
    is_unbounded = all(proof.is_proof and not proof.horizon for proof in unbounded)
    return is_unbounded and budget == budget_of(request.model)
