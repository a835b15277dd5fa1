"""Withholds the verdicts that a starved timeout puts in doubt; see ``semantics/traces/starved_timeouts.py``."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause, Deadline, GaveUp, time_limit
from conclave.base.errors import ModelMistake
from conclave.language.data.sizes import resized
from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import budget_of, with_early_timeouts
from conclave.language.timeouts.expansion import LASTING_FAULTS, fairness_for_starvation
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.engine_names import BDD, EXPLORER, POR, SIMULATE
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT, describe_starvation

NONE_STARVES = Assumption(
    AssumptionKind.NO_STARVATION,
    text="no loop of steps keeps a timeout from expiring; the search for one did not finish",
)

_MAX_STATES = 300_000
_RUNS = 500
_GRACE_SECONDS = 2.0
"""Time for the search if an engine has used up the time limit."""

Check = Callable[[Request, str], Run]


def without_starving_loops(result: Run) -> Run:
    """A loop in which a timeout never expires is no counterexample, whichever engine has found it."""

    def judged(verdict: Verdict) -> Verdict:
        is_refuted = verdict.outcome is Outcome.VIOLATED
        return starved(verdict) if is_refuted and describe_starvation(verdict.trace) else verdict

    return replace(result, verdicts=tuple(map(judged, result.verdicts)))


def starved(verdict: Verdict) -> Verdict:
    """Return "unknown" for a verdict whose run starves a timeout."""
    reason = describe_starvation(verdict.trace) or "a timeout never expires in this run"
    return verdict.as_unknown(Stop(Cause.INCONCLUSIVE, reason))


def withhold_if_starved(request: Request, result: Run, covered: Mapping[str, int], check: Check) -> Run:
    """Withhold the verdicts about all runs if a timeout can starve, since what follows it is missing from them.

    covered: the budgets of early timeouts that are larger than the model's. Without a limit, no timeout has to wait.
    """
    own = budget_of(request.model)
    assert own is not None
    budgets = {v.property: covered.get(v.property, own) for v in result.verdicts if _is_about_all_runs(v)}
    budgets = {name: budget for name, budget in budgets.items() if budget != UNLIMITED}
    if not budgets or _is_ruled_out(request, result):
        return result

    found = next((verdict for verdict in result.verdicts if describe_starvation(verdict.trace)), None)
    if found is None and not result.interrupted:
        model = with_early_timeouts(request.model, max(budgets.values()))
        found = search_starvation(replace(request, model=model), check)

    if found is not None and shows_starvation(found):
        return replace(
            result, verdicts=tuple(_doubted(v, found) if v.property in budgets else v for v in result.verdicts)
        )
    if found is not None and not is_unfinished(found):
        return result
    result = replace(result, is_cut_short=result.is_cut_short or found is None or found.lacked_resources)
    return result.with_assumptions(lambda verdict: [NONE_STARVES] if verdict.property in budgets else [])


def search_starvation(request: Request, check: Check) -> Verdict | None:
    """Search all runs for one that starves a timeout, or else a sample. Return None if the time ends."""
    name = NO_STARVED_TIMEOUT.name
    remaining = request.deadline.remaining
    deadline = Deadline(None if remaining is None else remaining + _GRACE_SECONDS)
    model = resized(request.model, {LASTING_FAULTS: 1})
    search = Request(model, request.name, [name], request.memory, deadline, request.threads)
    search = replace(search, max_states=_MAX_STATES, is_bounded=request.is_bounded)
    with suppress(GaveUp, MemoryError, ModelMistake), time_limit(deadline):  # a prover may accept a larger model
        found = check(search, EXPLORER).verdict(name)
        if not is_unfinished(found) or found.cause is Cause.INTERRUPT:
            return found
        sampled = check(replace(search, options={RUNS.name: _RUNS}), SIMULATE).verdict(name)
        return sampled if shows_starvation(sampled) else found
    return None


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


def _is_ruled_out(request: Request, result: Run) -> bool:
    """Some engines show ``none_starves`` along with a temporal property, but a bound or a repair may end the loop."""
    temporal = {prop.name for prop, _ in request.selection.temporal}
    proofs = [verdict for verdict in result.verdicts if verdict.property in temporal and _is_about_all_runs(verdict)]
    proofs = [proof for proof in proofs if proof.engine in (EXPLORER, POR, BDD) and not proof.is_met_initially]
    is_cut = any(limit.kind is LimitKind.WITHIN for verdict in proofs for limit in verdict.limits)
    return bool(proofs) and (request.is_bounded or not is_cut) and not fairness_for_starvation(request.model)
