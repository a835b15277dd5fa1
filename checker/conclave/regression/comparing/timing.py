"""What two versions may differ in although the graphs of their first question agree: timing, and assumptions.

``further_difference`` compares the runs with more early timeouts. Each other function yields a ``Figure`` for what has
changed: an assumption of a proof, the covered faults, the failover time, or a duration.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import nullcontext, suppress
from dataclasses import replace

from conclave.base.deadline import GaveUp, interruptible
from conclave.base.exact import exact_text, with_rounded_times
from conclave.base.numerals import plural
from conclave.base.stack import call_on_large_stack
from conclave.checking.dispatch import dispatch
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.regression.comparing.correspondence import embedded_variables, renamed_rules
from conclave.regression.comparing.difference import (
    DEFAULT_OBSERVED,
    BehaviorDifference,
    EnterTree,
    Figure,
    VersionChange,
    behavior_difference,
)
from conclave.regression.comparing.growing_numbers import has_growing_numbers
from conclave.regression.suites.limits import assumptions_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.questions import FIRST_BUDGET, further_questions
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import UNSTORED_KINDS, Assumption, AssumptionKind, gained
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.outage import AFTER_LAST_FAULT, Failover
from conclave.semantics.results.scope_text import NO_FAULTS, Method, setting_of
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.trace_text import join_with_and

_MAX_STATES = 200_000
"""Comparing two graphs of this size takes a few seconds, and ``mutate`` does so for many mutants."""


def further_difference(
    old: Request,
    new: Request,
    observed: Sequence[str] = DEFAULT_OBSERVED,
    in_old: EnterTree = nullcontext,
    in_new: EnterTree = nullcontext,
) -> tuple[BehaviorDifference, str]:
    """Compare the runs of the widest further question that fits. Also return what that leaves out, if anything."""
    questions = further_questions(old.model, old.policy.is_bounded)
    questions = questions or further_questions(new.model, new.policy.is_bounded)
    if not questions:
        return BehaviorDifference(), ""

    with suppress(GaveUp, MemoryError), interruptible(old.deadline):
        for budget in [question.budget for question in questions]:
            before = _if_it_fits(old, budget, in_old)
            after = before and _if_it_fits(new, budget, in_new)
            if before and after:
                difference = behavior_difference(before, after, observed, in_old, in_new)
                if not difference.unknown:
                    return difference, left_out_above(budget)
    return BehaviorDifference(), left_out_above(FIRST_BUDGET)


def left_out_above(budget: int) -> str:
    if budget == UNLIMITED:
        return ""
    runs = f"the runs with more than {plural(budget, 'early timeout')}"
    return f"of {runs}, only the verdicts were compared (see early_timeouts=)"


def _if_it_fits(request: Request, budget: int, entered: EnterTree) -> Request | None:
    """Return the request with sizes that suffice for this budget. A version that states its own keeps that."""
    with entered():
        model = next((one.model for one in further_questions(request.model) if one.budget == budget), request.model)
        sizing = request.about(model).for_properties((NO_MODEL_ERROR.name,)).with_tactics(max_states=_MAX_STATES)
        result = call_on_large_stack(lambda: dispatch(sizing, EXPLORER))
    fits = result.is_complete and not has_growing_numbers(result.model)
    return request.about(result.model) if fits else None


def changed_assumptions(old: Run, new: Run) -> Iterator[Figure]:
    """Yield what only one version assumes for a property that both prove."""
    old = old.within_first_limits()
    new = new.within_first_limits()
    renamed = renamed_rules(old.model, new.model) | (embedded_variables(old.model, new.model) or {})
    proofs = {verdict.property: verdict for verdict in old.verdicts if verdict.is_proof}
    groups: dict[tuple[str, str], list[str]] = {}
    for verdict in new.verdicts:
        if verdict.is_proof and verdict.property in proofs:
            before = assumptions_of(proofs[verdict.property], old.model, with_limits=False)
            after = assumptions_of(verdict, new.model, with_limits=False)
            after = [_with_old_names(one, renamed) for one in after]
            if Traits.of(old.model).has_compiled_steps != Traits.of(new.model).has_compiled_steps:
                before, after = map(_without_environment, (before, after))  # a model has none to compare with
            changes = _beyond(before, after), _beyond(after, before)
            groups.setdefault(changes, []).append(verdict.property)

    for (dropped, added), names in groups.items():
        if added:
            yield Figure(join_with_and(names), "holds", f"holds by a weaker proof, which is limited to: {added}")
        if dropped and (not added or Traits.of(new.model).has_compiled_steps):  # another tick covers no more
            yield Figure(join_with_and(names), f"holds, limited to: {dropped}", "holds beyond that")


def changed_coverage(old: Model, new: Model) -> Iterator[Figure]:
    """Yield the faults that the verdicts cover, if a parameter changes them. No run needs to show that."""
    if all(new.parameters.get(name, value) == value for name, value in old.parameters.items()):
        return
    renamed = renamed_rules(old, new)
    before = _covered(old)
    after = _covered(new)
    with_old_names = {re.sub(r"\w+", lambda word: renamed.get(word[0], word[0]), phrase) for phrase in after}
    if set(before) not in (set(after), with_old_names):
        yield Figure("covered", ", ".join(before), ", ".join(after))


def _covered(model: Model) -> list[str]:
    setting = setting_of(model, Method.NONE)
    return [*filter(None, [*setting.faults, setting.early_timeouts])] or [NO_FAULTS]


def _without_environment(assumptions: list[Assumption]) -> list[Assumption]:
    ignored = (AssumptionKind.ENVIRONMENT, *UNSTORED_KINDS)
    return [one for one in assumptions if one.kind not in ignored]


def _with_old_names(assumption: Assumption, renamed: Mapping[str, str]) -> Assumption:
    return replace(assumption, subject=" ".join(renamed.get(word, word) for word in assumption.subject.split(" ")))


def _beyond(own: Sequence[Assumption], other: Sequence[Assumption]) -> str:
    # The assumptions about links share one text, which would not tell which number has changed.
    further = gained(own, [one.stored for one in other])
    return "; ".join(dict.fromkeys(str(one) if one.condition or one.covered is None else one.stored for one in further))


def changed_failover(old: Run, new: Run) -> Iterator[Figure]:
    before = old.within_first_limits().failover
    after = new.within_first_limits().failover
    if before is not None and after is not None and before != after:
        is_slower = before.is_exact and before.time is not None and (after.time is None or after.time > before.time)
        old_text, new_text = with_rounded_times(before.stored, after.stored)
        name = f"longest time without a leader {AFTER_LAST_FAULT}"
        yield Figure(name, old_text, f"{new_text} (slower)" if is_slower else new_text)


def surely_changed_failover(old: Run, new: Run) -> Iterator[Figure]:
    """Like ``changed_failover``, but an upper bound differs only from a longer time that some run takes."""
    before = old.within_first_limits().failover
    after = new.within_first_limits().failover
    if before is None or after is None:
        return
    has_bound = before.is_upper_bound or after.is_upper_bound
    if not has_bound or _is_below(before, after) or _is_below(after, before):
        yield from changed_failover(old, new)


def _is_below(short: Failover, long: Failover) -> bool:
    if short.time is None or not (short.is_exact or short.is_upper_bound):
        return False
    attained = (long.attained or 0) if long.is_upper_bound else long.time
    return attained is None or short.time < attained


def with_measured_durations(change: VersionChange, old: Request, new: Request) -> VersionChange:
    try:
        with interruptible(old.deadline), change.in_old():
            before = Checker.of(change.old.model).durations()
        with interruptible(new.deadline), change.in_new():
            after = Checker.of(change.new.model).durations()
    except GaveUp as problem:
        return replace(change, difference=BehaviorDifference(unknown=str(problem))) if change.is_none else change
    names = [name for name, text in before.items() if after.get(name, text) != text]
    figures = (Figure(f"durations.{name}", before[name], after[name]) for name in names)
    return replace(change, figures=(*figures, *change.figures))


def changed_durations(old: Model, new: Model) -> Iterator[Figure]:
    """States count ticks, so they stay the same if all durations are doubled."""
    before = _durations(old)
    after = _durations(new)
    changed = (name for name, text in before.items() if after.get(name, text) != text)
    return (Figure(name, *with_rounded_times(before[name], after[name])) for name in changed)


def _durations(model: Model) -> dict[str, str]:
    """A duration that depends on the state is left to the comparison of runs."""
    clock = timing_of(model)
    if not clock.has_durations:
        return {"the resolution of time": "no durations"}

    by_rule: dict[str, list[str]] = {}
    for timer in clock.timers.values():
        if timer.duration is not None and timer.timeout.has_deadline:
            ends = dict.fromkeys(exact_text(ticks * clock.resolution) for ticks in timer.duration)
            by_rule.setdefault(timer.timeout.rule.name, []).append(" to ".join(ends))
    texts = {f"the duration of {name}": ", ".join(dict.fromkeys(each)) for name, each in by_rule.items()}
    return {**texts, "the resolution of time": exact_text(clock.resolution)}
