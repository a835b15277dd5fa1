"""Withholds the verdicts that a starved timeout puts in doubt; see ``semantics/traces/starved_timeouts.py``."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause, GaveUp, time_limit
from conclave.base.errors import ModelMistake
from conclave.checking.asking.follow_up import Ask, follow_up, with_grace, with_sizes_of
from conclave.checking.asking.unknown import starved
from conclave.checking.beyond.revision import revise_beyond_horizon
from conclave.language.data.sizes import resized
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.rules import Pace
from conclave.language.timeouts.budget import budget_of, with_early_timeouts
from conclave.language.timeouts.expansion import LASTING_FAULTS, fairness_for_starvation
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.engine_names import BDD, EXPLORER, POR, SIMULATE
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.scope_text import Method, belongs_to_environment
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT, describe_starvation

NONE_STARVES = Assumption(
    AssumptionKind.NO_STARVATION,
    text="no loop of steps keeps a timeout from expiring; the search for one did not finish",
)

_MAX_STATES = 300_000
"""A second or two with the state graph. A larger model is sampled, and its verdicts name ``NONE_STARVES``."""
_RUNS = 500
"""Each run is searched for a loop, which costs far more than taking it."""


def without_starving_loops(result: Run) -> Run:
    """A loop in which a timeout never expires is no counterexample, whichever engine has found it."""

    def judged(verdict: Verdict) -> Verdict:
        is_refuted = verdict.outcome is Outcome.VIOLATED
        return starved(verdict) if is_refuted and describe_starvation(verdict.trace) else verdict

    return replace(result, verdicts=tuple(map(judged, result.verdicts)))


def withhold_if_starved(request: Request, result: Run, covered: Mapping[str, int], ask: Ask) -> Run:
    """Withhold the verdicts about all runs if a timeout can starve, since what follows it is missing from them.

    covered: the budgets of early timeouts that are larger than the model's. Without a limit, no timeout has to wait.
    """
    own = budget_of(request.model)
    assert own is not None
    budgets = {v.property: covered.get(v.property, own) for v in result.verdicts if _is_about_all_runs(v)}
    budgets = {name: budget for name, budget in budgets.items() if budget != UNLIMITED}
    proofs = proofs_against_starvation(request, result)
    if not budgets or (proofs and _covers_all_runs(request, result, proofs, max(budgets.values()))):
        return result

    found = next((verdict for verdict in result.verdicts if describe_starvation(verdict.trace)), None)
    if found is None and not result.interrupted:
        budget = max(budgets.values())
        same = [proof for proof in proofs if covered.get(proof.property, own) == budget]
        found = _ask_about_starvation(request, result, budget, same, ask)

    if found is not None and shows_starvation(found):
        return replace(
            result, verdicts=tuple(_doubted(v, found) if v.property in budgets else v for v in result.verdicts)
        )
    if found is not None and not is_unfinished(found):
        return result
    result = replace(result, is_cut_short=result.is_cut_short or found is None or found.lacked_resources)
    return result.with_assumptions(lambda verdict: [NONE_STARVES] if verdict.property in budgets else [])


def _ask_about_starvation(
    request: Request, result: Run, budget: int, proofs: list[Verdict], ask: Ask
) -> Verdict | None:
    """Search only if nothing has answered up to the horizon. ``proofs`` are those with ``budget`` early timeouts."""
    question = replace(request, model=with_sizes_of(result.model, with_early_timeouts(request.model, budget)))
    if proofs and not may_wait_for_counting(request.model):  # the proof may come from the counted copy
        is_counted = budget == budget_of(request.model) and proofs[0].property in result.holding_with_counters
        return _look_beyond(question, proofs[0], is_brief=is_counted)
    if result.starvation is not None:
        return _look_beyond(question, result.starvation, is_brief=False)
    return search_starvation(question, lambda one, engine: revise_beyond_horizon(one, ask(one, engine)))


def is_worth_asking_in_passing(result: Run) -> bool:
    """Return whether the explorer should look for a starved timeout while it has the states of ``result``."""
    figures = result.figures
    is_small = figures is not None and figures.complete and (figures.representatives or figures.states) <= _MAX_STATES
    is_needed = any(map(_is_about_all_runs, result.verdicts))
    return is_small and is_needed and not result.interrupted and not result.lacked_resources


def search_starvation(request: Request, ask: Ask) -> Verdict | None:
    """Search all runs for one that starves a timeout, or else a sample. Return None if the time ends."""
    name = NO_STARVED_TIMEOUT.name
    model = resized(request.model, {LASTING_FAULTS: 1}) if fairness_for_starvation(request.model) else request.model
    search = follow_up(request, model, [name], _MAX_STATES)
    search = replace(search, deadline=with_grace(request.deadline))
    with suppress(GaveUp, MemoryError, ModelMistake), time_limit(search.deadline):  # a prover may accept a larger model
        found = ask(search, EXPLORER).verdict(name)
        if not is_unfinished(found) or found.cause is Cause.INTERRUPT:
            return found
        sampled = ask(replace(search, options={RUNS.name: _RUNS}), SIMULATE).verdict(name)
        return sampled if shows_starvation(sampled) else found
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


def _doubted(verdict: Verdict, found: Verdict) -> Verdict:
    stop = Stop(Cause.INCONCLUSIVE, starved(found).reason, since="0.9.0")
    shown = replace(verdict, trace=found.trace, beyond=found.beyond)
    return shown.as_unknown(stop, keeps_trace=verdict.property != NO_MODEL_ERROR.name)  # its run would be an error


def _is_about_all_runs(verdict: Verdict) -> bool:
    """So is the violation of ``@reachable``. A proof for every n is about any timing."""
    is_decided = verdict.outcome in (Outcome.HOLDS, Outcome.VIOLATED)
    return is_decided and verdict.trace is None and verdict.extent.method is not Method.EVERY_N


def proofs_against_starvation(request: Request, result: Run) -> list[Verdict]:
    """Some engines show ``none_starves`` along with a temporal property, unless a repair may end the loop."""
    if fairness_for_starvation(request.model):
        return []
    temporal = {prop.name for prop, _ in request.selection.temporal}
    proofs = [verdict for verdict in result.verdicts if verdict.property in temporal and verdict.is_proof]
    return [proof for proof in proofs if proof.engine in (EXPLORER, POR, BDD) and not proof.is_met_initially]


def _covers_all_runs(request: Request, result: Run, proofs: list[Verdict], budget: int) -> bool:
    """A bound may end the loop, too, unless the counted copy has a proof with the same early timeouts."""
    is_cut = any(limit.kind is LimitKind.WITHIN for proof in proofs for limit in proof.limits)
    if request.is_bounded or not is_cut:
        return True
    counted = [result.holding_with_counters.get(proof.property, proof) for proof in proofs]
    is_counted = not any(proof.horizon for proof in counted)
    return is_counted and budget == budget_of(request.model) and not may_wait_for_counting(request.model)


def may_wait_for_counting(model: Model) -> bool:
    """In the counted copy, a step that only counts has no effect, and no timeout waits for it. A delivery has one."""
    own = (rule for rule in model.rules if rule.network is None and not belongs_to_environment(rule))
    return any(rule.delays_timeouts or rule.timing is Pace.PROMPT for rule in own)
