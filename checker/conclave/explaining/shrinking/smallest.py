"""Finds the counterexample with the fewest faults: by deleting steps, and by searches with lower budgets.

Deleting steps is cheap, but stays close to the given run. So ``shrink`` also searches variants of the model that
allow fewer faults, and starts again from any counterexample that it finds there and can replay in the original. A run
that is known to be a shortest one stays, since suites record its length; the ``Diagnosis`` then says which of its
faults a longer run does without. Only a run that avoids its stall replaces it (``questions/simplest.py``).
"""

from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial

from conclave.base.budgets import SHRINKING_STEPS
from conclave.explaining.shrinking.diagnosis import Diagnosis
from conclave.explaining.shrinking.fault_counts import count_faults, limited_to, lower_counts
from conclave.explaining.shrinking.long_lassos import shorter_with_fewer_nodes, without_detours
from conclave.explaining.shrinking.settling import beginning_of
from conclave.explaining.shrinking.timing_trials import NO_STALL, describe_change, try_better_timing
from conclave.explaining.shrinking.variant_search import VariantSearch
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.questions.simplest import has_stall, is_simpler, keeps_its_length
from conclave.refuting.saved.judging import NoViolation, judge
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import save
from conclave.refuting.walks.bad_states import BadStateSearch
from conclave.refuting.walks.deletion import Candidate, Shrinker
from conclave.refuting.walks.stepper import OutOfWork, Stepper, Work
from conclave.semantics.interpreter.growth import loop_key
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.limits import FROM_SETTLED
from conclave.semantics.results.trial_results import TrialResult
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.trace import Trace

_Confirm = Callable[[Candidate], Candidate | None]
_JUDGING_WORK = 30
"""The work of judging a run against a formula, for each of its states."""


def shrink(verdict: Verdict, search: VariantSearch) -> tuple[Verdict, Diagnosis]:
    """Give a verdict a smaller counterexample. If it has a shortest one, find out which faults that does not need."""
    # Live runs, and the searches that find runs beyond the horizon, shrink them themselves.
    if Traits.of(search.model).has_live_runs:
        return verdict, Diagnosis()
    simplest = _simplest_by_runs if search.has_only_runs else _simplest
    shown, diagnosis = (verdict, Diagnosis()) if verdict.beyond else simplest(without_detours(verdict), search)
    return shown, replace(diagnosis, shorter=shorter_with_fewer_nodes(shown, search))


def _simplest(verdict: Verdict, search: VariantSearch) -> tuple[Verdict, Diagnosis]:
    best = verdict if keeps_its_length(verdict) else _after_deletions(verdict)
    timely = _without_stall(best, search)
    if timely is not None and is_simpler(timely, best):
        verdict = verdict.revise_search(is_shortest=False)
        best = timely
    else:
        best = _with_fewest_faults(best, search)

    shown, diagnosis = _compare(verdict, best)
    if timely is not None and has_stall(best):
        return shown, replace(diagnosis, timing=TrialResult.of_check(describe_change(NO_STALL), [timely]))
    return shown, replace(diagnosis, timing=try_better_timing(best, search))


def _simplest_by_runs(verdict: Verdict, search: VariantSearch) -> tuple[Verdict, Diagnosis]:
    """The tables have shrunk the run. What remains is whether others do without its stall."""
    found = search.verdict(NO_STALL, verdict.property) if has_stall(verdict) else None
    timely = None if found is None else _transferred(found, verdict)
    if timely is not None and is_simpler(timely, verdict):
        return _compare(verdict, timely)
    if timely is not None:
        return verdict, Diagnosis(timing=TrialResult.of_check(describe_change(NO_STALL), [timely]))
    runs = search.passed_runs(NO_STALL, verdict.property) if has_stall(verdict) else 0
    return verdict, Diagnosis(timing=TrialResult.of_runs(describe_change(NO_STALL), runs))


def _without_stall(verdict: Verdict, search: VariantSearch) -> Verdict | None:
    """Return a counterexample that avoids the stall of a verdict's run. It may have any of the other faults."""
    if not has_stall(verdict) or verdict.outcome is not Outcome.VIOLATED:
        return None
    found = search.verdict(NO_STALL, verdict.property)
    timely = None if found is None else _transferred(found, verdict.revise_search(is_shortest=False))
    return None if timely is None or has_stall(timely) else _with_fewest_faults(_after_deletions(timely), search)


def _needs_stall(verdict: Verdict, search: VariantSearch) -> bool:
    found = search.verdict(NO_STALL, verdict.property) if has_stall(verdict) else None
    return found is not None and found.outcome is Outcome.HOLDS


def _compare(verdict: Verdict, best: Verdict) -> tuple[Verdict, Diagnosis]:
    """Return the counterexample to show, and what the one with the fewest faults says about it."""
    if not keeps_its_length(verdict):
        model = _trace_of(best).model
        diagnosis = Diagnosis(model=None if model is _trace_of(verdict).model else model)
        return replace(verdict, trace=best.trace, reason=best.reason, position=best.position), diagnosis

    shortest = _trace_of(verdict)
    other = _trace_of(best)
    needed = count_faults(other)
    if not count_faults(shortest) - needed:
        return verdict, Diagnosis()

    condition = limited_to(needed, shortest, verdict.property).describe_faults() or "with fewer faults"
    return verdict, Diagnosis(TrialResult.of_check(condition, [best]))


def _with_fewest_faults(verdict: Verdict, search: VariantSearch) -> Verdict:
    """Search the variants with lower budgets, and return the best counterexample."""
    trace = _trace_of(verdict)
    holding = 0
    lowered = lower_counts(trace)
    if _needs_stall(verdict, search):
        lowered = [counts for counts in lowered if counts[SLOW_LINKS]]
    for counts in (*lowered, Counter[str]()):  # The search without faults may fit if the others do not.
        if holding == len(lowered):
            break
        variant = limited_to(counts, trace, verdict.property)
        found = search.verdict(variant, verdict.property, is_smallest=not counts.total())
        if found is None:
            continue
        if found.outcome is Outcome.HOLDS and counts in lowered:
            holding += 1
        elif (better := _transferred(found, verdict)) is not None and _has_fewer_faults(better, verdict):
            return _with_fewest_faults(better if keeps_its_length(better) else _after_deletions(better), search)

    return _after_deletions(verdict) if holding < len(lowered) and keeps_its_length(verdict) else verdict


def _transferred(found: Verdict, original: Verdict) -> Verdict | None:
    """Replay the counterexample of a variant in the original model, if it fails there, too."""
    trace = _trace_of(original)
    if found.outcome is not original.outcome or found.trace is None:
        return None
    if original.outcome is Outcome.MODEL_ERROR and found.position != original.position:
        return None

    absolute = replace(found, trace=with_absolute_counters(found.trace))
    replayed = replay_saved(trace.model, save(Run(found.trace.model, "", {}, ()), absolute), is_bounded=True)
    verdict = replayed.verdict
    if replayed.is_unknown and keeps_its_length(original):
        # Only a search confirms a large dead end. This run is not shown, and the remark names the variant.
        verdict = replace(found, trace=replayed.followed.trace)
    if verdict is None or verdict.outcome is not original.outcome:
        return None
    return _from_same_start(verdict.revise_search(is_shortest=keeps_its_length(original)), original)


def _has_fewer_faults(verdict: Verdict, other: Verdict) -> bool:
    return count_faults(_trace_of(verdict)) < count_faults(_trace_of(other))


def _after_deletions(verdict: Verdict) -> Verdict:
    """Delete steps from a lasso. The engines have shortened a finite run, so only its faults are tried."""
    trace = _trace_of(verdict)
    selection = select_properties(trace.model, [verdict.property])
    with suppress(OutOfWork, NoViolation):
        stepper = Stepper(trace.model, Work(SHRINKING_STEPS), extensible=())
        run = Candidate(stepper.repeat(trace), trace.loop_start)
        if len(run.walk.edges) < len(trace) or verdict.outcome is not Outcome.VIOLATED:
            return verdict

        if selection.states:
            shrinker = Shrinker(stepper, run, _like(verdict, BadStateSearch(stepper, selection.states[0]).confirm))
        else:
            confirm = _like(verdict, partial(_confirm_temporal, stepper, verdict.property))
            shrinker = Shrinker(stepper, run, confirm, lambda vertex: loop_key(trace.model, vertex.state))
        if trace.loop_start is not None or shrinker.delete_faults() is not run:
            shrinker.shrink()
        if shrinker.best is not run:
            shorter = judge(shrinker.best.walk.trace(trace.model, shrinker.best.loop_start), verdict.property)
            return _from_same_start(shorter, verdict)
    return verdict


def _like(verdict: Verdict, confirm: _Confirm) -> _Confirm:
    """A run from a settled cluster must not shrink to a bug of the cold start."""

    def confirm_settled(run: Candidate) -> Candidate | None:
        found = confirm(run)
        return None if found is None or beginning_of(found.walk.trace(model, found.loop_start)) is None else found

    model = _trace_of(verdict).model
    return confirm_settled if verdict.is_from_settled else confirm


def _from_same_start(found: Verdict, original: Verdict) -> Verdict:
    return found.with_limit(FROM_SETTLED) if original.is_from_settled and not found.is_from_settled else found


def _confirm_temporal(stepper: Stepper, name: str, run: Candidate) -> Candidate | None:
    if run.loop_start is not None and stepper.starves_an_action(run.walk, run.loop_start):
        return None
    stepper.work.spend(_JUDGING_WORK * len(run.walk.vertices))
    with suppress(NoViolation):
        judge(run.walk.trace(stepper.model, run.loop_start), name)
        return run
    return None


def _trace_of(verdict: Verdict) -> Trace:
    assert verdict.trace is not None
    return verdict.trace
