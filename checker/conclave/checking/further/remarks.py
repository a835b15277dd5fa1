"""The notes, limits and assumptions that need no search."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

from conclave.base.deadline import Cause, GaveUp
from conclave.base.extras import extra
from conclave.language.data.lifted_bounds import first_gap, with_gap_limit
from conclave.language.formulas.formula import is_ctl, is_reachability_only
from conclave.language.model import Model
from conclave.language.timeouts.budget import has_timeouts
from conclave.language.timers import bound_timers
from conclave.questions.search import Check
from conclave.semantics.compiler.access_log import CompiledSteps
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.assumptions import AssumptionKind
from conclave.semantics.results.fairness import strong_fairness, strongly_fair_rules
from conclave.semantics.results.limits import ROOM_FOR_DUPLICATES, chosen_among
from conclave.semantics.traces.trace_text import join_with_and, join_with_or
from conclave.verdicts.evidence import Assumed, Evidence, only_runs
from conclave.verdicts.knowledge.assumptions import assumed_knowledge, assumed_omissions
from conclave.verdicts.knowledge.reachable_parties import assumed_reachable
from conclave.verdicts.timing.urgency import assumed_clocks, assumed_delays, assumed_urgency


def remarks(check: Check, compiled: Sequence[CompiledSteps]) -> Iterator[Evidence]:
    result = check.result
    yield from _hints(check)
    if any(verdict.is_beside_explorer for verdict in result.verdicts):
        from conclave.checking.answers.credits import credits_of

        yield from credits_of(result)
    if limits_duplicates(result.model):  # the verdicts then cover fewer faults than the budget says
        yield ROOM_FOR_DUPLICATES
    yield from (Assumed(proof.property, [*assumed_reachable(check.request.model)]) for proof in check.proofs)
    if any(verdict.property == "recovery" for verdict in result.verdicts):
        from conclave.hints.recovery import recovery_notes

        yield from only_runs(recovery_notes(result))

    if check.proofs and Traits.of(result.model).has_editable_rules:
        yield from _common_start(check)
        yield from _timing_by_hand(check)
        knowledge = [*assumed_knowledge(result.model, compiled), *assumed_omissions(result.model)]
        yield from (Assumed(proof.property, knowledge) for proof in check.proofs)


def assumed_strong_fairness(check: Check) -> Iterator[Assumed]:
    """Name the strongly fair rules, except those for which a proof is known to need only weak fairness."""
    strong = [rule.name for rule in strongly_fair_rules(check.request.model)]
    formulas = {prop.name: formula for prop, formula in check.request.selection.temporal}
    for proof in check.proofs:
        formula = formulas.get(proof.property)
        if formula is None or (is_ctl(formula) and is_reachability_only(formula)):
            continue
        if needed := [name for name in strong if name not in proof.weak_suffices_for | proof.unused_rules]:
            yield Assumed(proof.property, strong_fairness(needed))


def _hints(check: Check) -> list[str]:
    with extra("the hints on ranges and bounds"):
        on_errors = (hint for hint in _hints_on_errors(check) if hint not in check.result.notes)
        return [*on_errors, *_hints_on_chosen_bounds(check)]
    return []


def _hints_on_errors(check: Check) -> Iterator[str]:
    if any(verdict.trace is not None and verdict.trace.fault for verdict in check.result.verdicts):
        from conclave.hints.ranges import range_hints

        yield from dict.fromkeys(range_hints(check.result))


def limits_duplicates(model: Model) -> bool:
    """Return whether a link may duplicate messages only while its given capacity has room."""
    return any(links.duplicates and not links.is_open and not links.is_monotonic for links in model.networks.values())


def _hints_on_chosen_bounds(check: Check) -> Iterator[str]:
    """Say where a bound comes from that leaves a property unknown, since the author will not find it in the model."""
    open_verdicts = [verdict for verdict in check.result.verdicts if verdict.cause is Cause.HORIZON]
    if bounded := chosen_among(limit for verdict in open_verdicts for limit in verdict.limits):
        culprits = _culprits(check, set(bounded))
        whose = f" of {join_with_or(culprits)}" if culprits and set(culprits) != set(bounded) else ""
        yield (
            f"Conclave has chosen the bound of {join_with_and(bounded)}, since it cannot search all values{whose}; "
            "try --wider 16, or store only what the algorithm reads, as in count = (count + 1) % 4"
        )


def _culprits(check: Check, bounded: set[str]) -> list[str]:
    from conclave.questions.sizes.growing_numbers import numbers_in_the_way

    with suppress(GaveUp):
        model = check.request.model
        return numbers_in_the_way(check.request.about(with_gap_limit(model, first_gap(model))), bounded)
    return []


def _common_start(check: Check) -> Iterator[Assumed]:
    if not bound_timers(check.result.model):
        return
    from conclave.checking.further.assumed_timing import rests_on_timing
    from conclave.verdicts.timing.common_start import assumed_start

    if proofs := [proof for proof in check.proofs if rests_on_timing(proof)]:
        start = assumed_start(check.result.model)
        yield from (Assumed(proof.property, start) for proof in proofs)


def _timing_by_hand(check: Check) -> Iterator[Assumed]:
    """Name the timing that a model has written by hand, or has left out."""
    model = check.result.model
    for proof in check.proofs:
        yield Assumed(proof.property, [*assumed_delays(model, proof), *assumed_urgency(model), *assumed_clocks(model)])
    if not has_timeouts(type(model)):
        return
    from conclave.verdicts.timing.without_durations import assumed_expiries, assumed_waiting

    for proof in check.proofs:
        if proof.property in check.request.selection.temporal_names:
            yield Assumed(proof.property, [*assumed_expiries(model)])
        if any(one.kind is AssumptionKind.EARLY_TIMEOUTS for one in proof.assumptions):
            yield Assumed(proof.property, [*assumed_waiting(model)])
