"""Decides whether two versions of a model differ, with the cheapest method first.

1. A few runs in lockstep, then a proof that the rules agree (``by_rules.py``).
2. If the states are few, both state graphs (``difference.py``). Only they give shortest runs and costs.
3. A proof with invariants, and runs that are aimed at the rules that differ.
4. The verdicts of the default engine, and the state graphs after all if they may fit.
With zones, the verdicts come first, then a proof, and last a short attempt with ticks.
If an ``int`` grows forever, the verdicts are followed by a proof for wide numbers, by runs, and by bounded graphs.
If a suite names another engine, saved runs or wider limits, its verdicts follow step 1, as ``check`` gets them.
If a model with durations is too large for exact searches, single checks give the verdicts, and a proof follows.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import partial
from math import inf
from typing import Any

from conclave.base import budgets
from conclave.base.deadline import Deadline, GaveUp, interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.numerals import plural
from conclave.base.stack import call_on_large_stack
from conclave.base.work import part_of
from conclave.checking.further.remarks import limits_duplicates
from conclave.checking.run_engine import run_engine
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.language.data.loop_sizes import with_whole_loops
from conclave.language.data.sizes import describe_sizes, open_sizes, size_overrides
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.model import Model
from conclave.language.timeouts.parameters import LEADER_WITHIN
from conclave.language.timers import has_instants
from conclave.language.units import with_unit
from conclave.questions.time_method import time_method
from conclave.regression.comparing.beyond_horizon import (
    violations_beyond,
    with_runs_of,
    with_shared_violations,
    with_wider_runs_of,
)
from conclave.regression.comparing.by_rules import (
    RuleComparison,
    RuleDifferences,
    control_differences,
    rule_differences,
)
from conclave.regression.comparing.difference import (
    BehaviorDifference,
    EnterTree,
    Figure,
    VersionChange,
    behavior_difference,
)
from conclave.regression.comparing.every_n import with_proofs
from conclave.regression.comparing.growing_numbers import (
    Version,
    has_growing_numbers,
    search_with_equal_bounds,
    with_real_numbers,
)
from conclave.regression.comparing.observations import check_observed
from conclave.regression.comparing.probabilities import (
    chances_of,
    changed_chances,
    changed_distributions,
    has_random_choices,
)
from conclave.regression.comparing.timing import (
    changed_assumptions,
    changed_coverage,
    changed_durations,
    changed_failover,
    further_difference,
    left_out_above,
    surely_changed_failover,
    with_measured_durations,
)
from conclave.regression.suites.deciding import decide
from conclave.regression.suites.evidence import uses_int
from conclave.regression.suites.limits import bounds_of, count_zones
from conclave.regression.suites.single_check import (
    has_single_check,
    may_give_up_exact_search,
    single_check,
    takes_single_check,
    unless_large,
)
from conclave.regression.suites.suite import UNTIL, Configuration
from conclave.semantics.compiler.size_limits import too_many_initial
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.questions import (
    FIRST_BUDGET,
    asks_about_competition,
    further_questions,
    has_default_stall,
    longest_stall,
)
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import inapplicable_properties
from conclave.semantics.results.engine_names import AUTO, EVERY_N, EXPLORER, SIMULATE
from conclave.semantics.results.limits import ROOM_FOR_DUPLICATES, Limit, describe_bounds
from conclave.semantics.results.verdict import Outcome, Run

FEW_STATES = 1_000_000
MANY_STATES = 20_000_000
"""Comparing two graphs of this size takes more than 10 GB."""
SMALL_SYSTEM = 20_000
"""With fewer expressions, finding out whether the states are few takes about a second."""

_FIRST_STEPS = 300
_FIRST_STEPS_OF_RENAMING = 20
_LATER_STEPS = 20_000
_GLANCE_RUNS = 2000
_MORE_SECONDS = "more --seconds may find a run that shows it"
_MORE_FAULTS = "runs with instants are not compared, but a fault such as crashes=1 may change a result"


def compare_versions(
    title: str,
    old: Request,
    new: Request,
    visible: Sequence[str],
    in_old: EnterTree,
    in_new: EnterTree,
    configuration: Configuration | None = None,
    is_renaming: bool = False,
) -> VersionChange:
    """Compare verdicts and ``visible`` behavior. Raises ``ModelMistake`` and ``UsageError``, like the explorer.

    configuration: that of a suite, whose settings the requests have. It chooses the engine, and the goal of chances.
    is_renaming: whether the code differs at most in names and order. The comparison is complete all the same, but
    spends less on looking for a difference.
    """
    if is_renaming:
        old, new = (request.with_tactics(widening_seconds=0) for request in (old, new))
    first_steps = _FIRST_STEPS_OF_RENAMING if is_renaming else _FIRST_STEPS
    for request in (old, new):
        check_observed(request.model, visible)
    change = _Comparison(title, old, new, visible, in_old, in_new, configuration, first_steps).decide()
    figures = (*_changed_limit(old.model, new.model), *changed_durations(old.model, new.model), *change.figures)
    if not figures and (change.is_none or change.is_unknown):
        figures = tuple(changed_coverage(old.model, new.model))
    return replace(change, figures=figures)


def _changed_limit(old: Model, new: Model) -> Iterator[Figure]:
    """A limit that no run reaches shows in no state."""
    before, after = (model.parameters.get(LEADER_WITHIN) for model in (old, new))
    if before != after and None not in (before, after):
        yield Figure(LEADER_WITHIN, *map(new.declared_parameters[LEADER_WITHIN].show, (before, after)))


class _Comparison:
    def __init__(
        self,
        title: str,
        old: Request,
        new: Request,
        visible: Sequence[str],
        in_old: EnterTree,
        in_new: EnterTree,
        configuration: Configuration | None,
        first_steps: int,
    ) -> None:
        self._first_steps = first_steps
        self._old = old
        self._new = new
        self._visible = visible
        self._in_old = in_old
        self._in_new = in_new
        self._configuration = configuration
        self._until = (configuration.chances or {}).get(UNTIL, "") if configuration else ""
        self._deadline = old.deadline
        self._title = title
        self._rules: RuleComparison | None = None
        self._sizes_suffice = False
        self._searched = old.model
        """The old model with the sizes that a search has needed."""
        self._single_checks: VersionChange | None = None

    def decide(self) -> VersionChange:
        config = self._configuration
        if config is not None and config.engine == EVERY_N:
            return with_proofs(self._by_behavior(), self._old, self._new, config)
        if config is not None and config.engine == AUTO and self._may_take_single_checks:
            return self._by_behavior() if self._by_single_checks().is_unknown else self._by_single_checks()
        if config is None or (config.engine == EXPLORER and not config.replay and config.wider == 1):
            return self._by_behavior()

        # The explorer may be unable to finish what the suite leaves to other means, and these may go further.
        if config.wider == 1 and self._has_compiled_steps and not self._has_zones:
            self._try_rules()
            if self._proof:
                return self._by_rules_or_states()
        with part_of(self._deadline, 1 / 3) as part:
            after = self._as_in_suite(self._new.until(part), self._in_new, config)
        with part_of(self._deadline, 1 / 2) as part:
            before = self._as_in_suite(self._old.until(part), self._in_old, config)
        change = self._change(before, after, self._found or BehaviorDifference(), is_exhaustive=False)
        if not change.is_none:
            return change
        behavior = self._by_behavior()
        if behavior.is_none and config.wider > 1 and (undecided := ", ".join(change.undecided())):
            reason = f"with wider = {config.wider}, {undecided} is not decided; allow more time with --seconds"
            return replace(change, difference=BehaviorDifference(unknown=reason))
        return behavior

    def _as_in_suite(self, request: Request, entered: EnterTree, configuration: Configuration) -> Run:
        with entered():
            result, _ = decide(request.with_options({"exhaustive": True}), configuration)
            result = simplify_traces(result, deadline=self._deadline)
        self._deadline.is_interrupted |= result.interrupted
        return result

    @property
    def _has_compiled_steps(self) -> bool:
        return all(Traits.of(request.model).has_compiled_steps for request in (self._old, self._new))

    @property
    def _may_take_single_checks(self) -> bool:
        config = self._configuration
        model = self._new.model
        is_allowed = config is None or takes_single_check(config, model) or may_give_up_exact_search(config, model)
        return is_allowed and has_single_check(self._old.model) and has_single_check(model)

    @property
    def _has_zones(self) -> bool:
        with self._in_old():
            had_zones = time_method(self._old).is_by_zones
        with self._in_new():
            return had_zones or time_method(self._new).is_by_zones

    def _by_behavior(self) -> VersionChange:
        if not self._has_compiled_steps:
            for request, entered in (self._old, self._in_old), (self._new, self._in_new):
                with entered():
                    Rebinder.of(request.model).require_comparable()
            change = self._by_states(self._explore(self._old, self._in_old), self._explore(self._new, self._in_new))
            return with_measured_durations(change, self._old, self._new)
        if self._has_zones:
            return self._by_zones()
        self._try_rules()
        return self._by_rules_or_states()

    def _try_rules(self) -> None:
        if self._rules is None:
            self._compile(self._old.model, self._new.model)
            self._attempt(lambda rules: rules.run_in_lockstep(self._first_steps))
            self._attempt(RuleComparison.prove, budgets.EQUIVALENCE_WORK, share=1)

    def _by_rules_or_states(self) -> VersionChange:
        rules = self._rules
        # The verdicts of a search also look beyond the horizon and at competing candidates, which the proof does not.
        has_competition = asks_about_competition(self._old) or asks_about_competition(self._new)
        if rules and self._proof and not has_competition and not (rules.horizon and rules.size < SMALL_SYSTEM):
            change = self._proved()
            is_same = change.is_none and not any(changed_durations(self._old.model, self._new.model))
            return change if is_same else self._if_states_fit(FEW_STATES) or change
        if (by_states := self._if_states_fit(FEW_STATES)) is not None:
            return by_states
        if self._may_take_single_checks and self._found is None and not self._by_single_checks().is_unknown:
            return self._by_single_checks()
        return self._without_states()

    def _change(self, before: Run, after: Run, difference: BehaviorDifference, **fields: Any) -> VersionChange:
        """A violation is no change if only one version has found it within its time."""
        before = with_shared_violations(after, self._in_new, before, self._in_old, self._old)
        before = with_wider_runs_of(after, self._in_new, before, self._in_old, self._old)
        after = with_wider_runs_of(before, self._in_old, after, self._in_new, self._new)
        return VersionChange(self._title, before, after, difference, self._in_old, self._in_new, **fields)

    def _by_zones(self) -> VersionChange:
        """The default engine may search only a copy with counters, whose sizes would not do for the proof."""
        before = self._search_zones(self._old, self._in_old, share=1 / 2)
        after = None if before is None else self._search_zones(self._new, self._in_new, share=1)
        if before is None or after is None:
            return self._by_single_checks()
        if not before.is_complete or not after.is_complete:
            reason = next((v.reason for v in (*after.verdicts, *before.verdicts) if not v.is_final), self._obstacle())
            return self._change(before, after, BehaviorDifference(unknown=reason), is_exhaustive=False)
        figures = (*changed_assumptions(before, after), *changed_failover(before, after))
        change = self._change(before, after, BehaviorDifference(), figures=figures)
        if not change.is_none or any(changed_durations(self._old.model, self._new.model)):
            return change
        if has_growing_numbers(before.model, after.model):
            return self._with_growing_numbers(change, budgets.GLANCE_WORK)

        old = self._old.about(before.model)
        new = self._new.about(after.model)
        parts = "their rules"
        with self._trying(budgets.EQUIVALENCE_WORK, share=1):
            parts = call_on_large_stack(lambda: control_differences((old, self._in_old), (new, self._in_new)))
            if not parts:
                limits = [limit for verdict in before.within_first_limits().verdicts for limit in verdict.limits]
                return replace(change, evidence=_limited("rules, properties and durations agree", limits))
        with suppress(GaveUp), interruptible(self._deadline), part_of(self._deadline, 1, budgets.GLANCE_WORK) as part:
            self._old = self._old.until(part)
            self._new = self._new.until(part)
            if not (by_ticks := self._by_states(before, after)).is_unknown:
                return by_ticks
        remedy = _MORE_FAULTS if has_instants(old.model) or has_instants(new.model) else _MORE_SECONDS
        reason = f"the verdicts agree, but these may differ: {parts}; {remedy}"
        return replace(change, difference=BehaviorDifference(unknown=reason))

    def _search_zones(self, request: Request, entered: EnterTree, share: float) -> Run | None:
        """Return None if a single check is to take over. A configuration has the time that ``check`` gives it."""
        config = self._configuration
        work = inf if config is not None and config.engine == EXPLORER else budgets.EQUIVALENCE_WORK
        whole = self._deadline
        if config is not None and work == inf and config.seconds is not None and whole.remaining is None:
            whole = Deadline(config.seconds)
            share = 1
        search = partial(self._check, entered=entered, engine=EXPLORER)
        with part_of(whole, share, work) as part:
            exact = request.until(part).with_options({"exhaustive": True})
            return unless_large(exact, search) if self._may_take_single_checks else search(exact)

    # By single checks.

    def _by_single_checks(self) -> VersionChange:
        if self._single_checks is None:
            self._single_checks = self._compare_single_checks()
        return self._single_checks

    def _compare_single_checks(self) -> VersionChange:
        """Their sizes may be those of a smaller scope, so a proof that the rules agree names them."""
        before = self._check_singly(self._old, self._in_old, share=1 / 2)
        after = self._check_singly(self._new, self._in_new, share=1)
        figures = (*changed_assumptions(before, after), *surely_changed_failover(before, after))
        change = self._change(before, after, BehaviorDifference(), is_exhaustive=False, figures=figures)
        if not change.is_none or any(changed_durations(self._old.model, self._new.model)):
            return change
        if reasons := [v.reason for v in (*change.new.verdicts, *change.old.verdicts) if not v.is_final]:
            return replace(change, difference=BehaviorDifference(unknown=reasons[0]))

        found = self._rule_differences(change, is_wide=True)
        if found.parts:
            reason = f"the verdicts agree, but these may differ: {found.parts}; smaller parameters may show a run"
            return replace(change, difference=BehaviorDifference(unknown=reason))
        scope = found.scope or ", ".join(describe_sizes(before.model))
        evidence = " for ".join(filter(None, ["rules, properties and durations agree", scope]))
        return self._with_evidence(change, evidence, before)

    def _check_singly(self, request: Request, entered: EnterTree, share: float) -> Run:
        """A configuration of a suite has the time that ``check`` gives it."""
        if self._configuration is None:
            return self._check_within(request, entered, budgets.EQUIVALENCE_WORK, share)
        with part_of(self._deadline, share) as part:
            return self._as_in_suite(request.until(part), entered, replace(self._configuration, engine=AUTO))

    # With numbers that grow forever.

    def _with_growing_numbers(self, change: VersionChange, work: float) -> VersionChange:
        """Add the comparison of behavior to that of the verdicts. ``work`` is for the state graphs."""
        if self._found is not None or not change.is_none:
            return replace(change, difference=self._found or change.difference)
        if not change.old.is_complete or not change.new.is_complete:
            return replace(change, difference=BehaviorDifference(unknown="a run has a model error: fix it first"))

        wide = self._rule_differences(change, is_wide=True)
        if not wide.parts:
            evidence = f"rules, properties and durations agree for {wide.scope}"
            return self._with_evidence(change, evidence, change.old)

        with part_of(self._deadline, 2 / 3, work) as part:
            bounded = self._by_bounded_states(change, part)
        if bounded.is_none and not self._rule_differences(change, is_wide=False).parts:
            reason = f"the versions agree for small numbers, but with larger ones they may differ in {wide.parts}"
        elif bounded.is_none or bounded.figures:
            return bounded
        else:
            reason = f"the verdicts agree, but these may differ: {wide.parts}; {_MORE_SECONDS}"

        if self._rules is None:
            self._compile(self._old.model, self._new.model)
        self._attempt(lambda rules: rules.confirm(bounded.difference))
        self._attempt(lambda rules: rules.run_in_lockstep(_LATER_STEPS), budgets.GLANCE_WORK)
        return replace(change, difference=self._found or BehaviorDifference(unknown=reason))

    def _rule_differences(self, change: VersionChange, is_wide: bool) -> RuleDifferences:
        versions = self._searched_versions(change.old, change.new)
        with self._trying(budgets.EQUIVALENCE_WORK, share=2 / 3):
            return call_on_large_stack(lambda: rule_differences(*versions, is_wide=is_wide))
        return RuleDifferences("their rules")

    def _by_bounded_states(self, change: VersionChange, deadline: Deadline) -> VersionChange:
        """Compare the graphs up to a bound. A run that only one of them has is not yet a difference of the versions."""
        versions = self._searched_versions(change.old, change.new, brief_until=deadline)
        with suppress(GaveUp, ModelMistake), interruptible(self._deadline):
            before, after = call_on_large_stack(lambda: search_with_equal_bounds(*versions))
            if before.is_complete and after.is_complete and not change.undecided():
                (old, _), (new, _) = self._searched_versions(before, after, brief_until=deadline)
                difference = behavior_difference(old, new, self._visible, self._in_old, self._in_new)
                change = self._with_evidence(change, _evidence_of_states(before, after), before)
                return self._with_probabilities(replace(change, difference=difference), old, new)
        return replace(change, difference=BehaviorDifference(unknown="the states could not be compared"))

    def _searched_versions(
        self, before: Run, after: Run, brief_until: Deadline | None = None
    ) -> tuple[Version, Version]:
        old = self._old.about(before.model)
        new = self._new.about(after.model)
        if brief_until is not None:
            old, new = (side.until(brief_until).with_tactics(max_states=FEW_STATES) for side in (old, new))
        return (old, self._in_old), (new, self._in_new)

    def _with_evidence(self, change: VersionChange, evidence: str, searched: Run) -> VersionChange:
        """Add the evidence, with all that the search has left out."""
        if self._has_larger_budgets:
            evidence += f"; {left_out_above(FIRST_BUDGET)}"
        limits = [limit for verdict in searched.within_first_limits().verdicts for limit in verdict.limits]
        return replace(change, evidence=_limited(evidence, limits))

    # By states.

    def _if_states_fit(self, max_states: int) -> VersionChange | None:
        results: list[Run] = []
        for request, entered in ((self._old, self._in_old), (self._new, self._in_new)):
            if too_many_initial(request.model) or self._deadline.is_interrupted or self._deadline.is_over:
                return None
            result = self._explore(request.with_tactics(max_states=max_states), entered)
            if not results:
                with entered():
                    self._searched = with_real_numbers(result.model)
            if not result.is_complete and not any(v.outcome is Outcome.MODEL_ERROR for v in result.verdicts):
                return None
            results.append(result)
        before, after = results
        if has_growing_numbers(before.model, after.model):
            figures = (*changed_assumptions(before, after), *changed_failover(before, after))
            change = self._change(before, after, BehaviorDifference(), figures=figures)
            return self._with_growing_numbers(change, budgets.COMPARED_VERDICTS_WORK)

        change = self._by_states(before, after)
        if change.is_none:
            return change
        before = self._with_costs(change.old, self._old, self._in_old)
        after = self._with_costs(change.new, self._new, self._in_new)
        return replace(change, old=before, new=after)

    def _explore(self, request: Request, entered: EnterTree) -> Run:
        """Search all states. A search that counts costs would not end the growth of an ``int``."""
        if uses_int(request.model):
            return self._check(request.with_options({"exhaustive": True}), entered, EXPLORER)
        return self._explore_with_costs(request, entered)

    def _with_costs(self, result: Run, request: Request, entered: EnterTree) -> Run:
        """Add the costs that ``_explore`` has left out."""
        if not uses_int(request.model) or not result.is_complete or self._deadline.is_interrupted:
            return result
        counting = request.about(result.model).with_policy(is_bounded=True)
        return replace(result, costs=self._explore_with_costs(counting, entered).costs)

    def _explore_with_costs(self, request: Request, entered: EnterTree) -> Run:
        has_goal = not inapplicable_properties(type(request.model))  # costs are counted until the nodes agree
        return self._check(request.with_options({"exhaustive": True, "count_messages": has_goal}), entered)

    def _check(self, request: Request, entered: EnterTree, engine: str = AUTO) -> Run:
        if self._configuration is not None and self._configuration.engine == EXPLORER:
            request = request.with_options({**request.options, **self._configuration.options})
        is_single = engine == AUTO and not request.options and self._may_take_single_checks
        with entered():
            result = single_check(request) if is_single else run_engine(request, engine)
            result = simplify_traces(result, deadline=self._deadline)
        self._deadline.is_interrupted |= result.interrupted
        return result

    def _check_within(self, request: Request, entered: EnterTree, work: float, share: float) -> Run:
        with part_of(self._deadline, share, work) as part:
            return self._check(request.until(part), entered)

    def _by_states(self, before: Run, after: Run) -> VersionChange:
        verdicts = (*before.within_first_limits().verdicts, *after.within_first_limits().verdicts)
        limits = [limit for verdict in verdicts for limit in verdict.limits]
        if self._proof and before.is_complete and after.is_complete:
            change = self._change(before, after, BehaviorDifference(), evidence=_limited(self._proof, limits))
            return replace(change, figures=tuple(changed_failover(before, after)))

        # The comparison needs the sizes that the checks have found.
        old = self._old.about(before.model)
        new = self._new.about(after.model)
        difference = behavior_difference(old, new, self._visible, in_old=self._in_old, in_new=self._in_new)
        if self._rules is not None and difference.unknown:
            reasons = [difference.unknown, "" if self._found else self._rules.obstacle]
            difference = replace(self._found or difference, unknown="; ".join(filter(None, reasons)))
        evidence = _evidence_of_states(before, after)
        if difference.is_none:
            further, left_out = further_difference(self._old, self._new, self._visible, self._in_old, self._in_new)
            difference = difference if further.is_none and not any(further.reached) else further
            evidence = "; ".join(filter(None, [evidence, left_out]))
        figures = (*changed_assumptions(before, after), *changed_failover(before, after))
        change = self._change(before, after, difference, evidence=_limited(evidence, limits), figures=figures)
        if change.is_none and (undecided := change.undecided()):
            reason = f"the runs are the same, but their fairness may differ: {', '.join(undecided)} is not decided"
            return replace(change, difference=BehaviorDifference(unknown=reason))
        return self._with_probabilities(self._with_bounds(change), old, new)

    def _with_bounds(self, change: VersionChange) -> VersionChange:
        """What a bound counts need not be visible, but the verdicts cover other runs."""
        if not change.is_none or _count_states(change.old) == _count_states(change.new):
            return change
        with self._in_old():
            before = bounds_of(change.old)
        with self._in_new():
            after = bounds_of(change.new)
        if before.keys() == after.keys():
            return change
        texts = (" and ".join(bounds.values()) or "none" for bounds in (before, after))
        return replace(change, figures=(Figure("the horizon", *texts),))

    def _with_probabilities(self, change: VersionChange, old: Request, new: Request) -> VersionChange:
        """Only a proof that the rules agree shows that all probabilities do."""
        models = (old.model, new.model)
        if not any(Traits.of(model).has_compiled_steps and has_random_choices(model) for model in models):
            return change
        change = replace(change, figures=(*change.figures, *changed_distributions(*models)))
        if change.is_none and not has_growing_numbers(*models):
            self._resize(old.model)
            self._sizes_suffice = True
        if not change.difference.is_none or (change.is_none and self._proof):
            return change

        before = chances_of(old, self._until, self._in_old)
        after = chances_of(new, self._until, self._in_new)
        if before is not None and after is not None:
            evidence = f"{change.evidence}; the goal has the same probability and expected costs"
            figures = (*changed_chances(before, after), *change.figures)
            return replace(change, figures=figures, evidence=evidence)
        if not change.is_none:
            return change
        remedy = 'name a goal in the suite, as in chances = { until = "elects" }'
        reason = f"the runs are the same, but their probabilities may differ; {remedy}"
        return replace(change, difference=BehaviorDifference(unknown=reason))

    # By rules.

    def _without_states(self) -> VersionChange:
        self._resize(self._searched)
        self._attempt(RuleComparison.aim, budgets.DISTINGUISHING_WORK / 2)
        if not self._has_larger_budgets:  # an invariant of the first budget need not hold with more early timeouts
            self._attempt(RuleComparison.prove_invariants, budgets.EQUIVALENCE_WORK, share=1 / 2)
        self._attempt(RuleComparison.run_machine_code)
        self._attempt(lambda rules: rules.aim(effort=4))
        self._attempt(lambda rules: rules.run_in_lockstep(_LATER_STEPS))
        if self._proof:
            return self._proved()

        if self._single_checks is not None and self._found is not None:
            return replace(self._single_checks, difference=self._found)
        if self._single_checks is not None:
            return self._if_states_fit(MANY_STATES) or self._single_checks
        if (found := self._found) is not None:
            return self._with_quick_verdicts(found)

        after = self._check_within(self._new, self._in_new, budgets.COMPARED_VERDICTS_WORK, share=1 / 3)
        before = self._check_within(self._old, self._in_old, budgets.COMPARED_VERDICTS_WORK, share=1 / 2)
        if before.sizes and not has_growing_numbers(before.model, after.model):
            self._resize(before.model)
            self._sizes_suffice = True
        change = self._change(before, after, BehaviorDifference(unknown=self._obstacle()), is_exhaustive=False)
        if not change.is_unknown or self._deadline.is_interrupted:
            return change
        if self._proof:
            return self._proved()
        if _count_states(before, after) > MANY_STATES:
            return change
        return self._if_states_fit(MANY_STATES) or change

    def _with_quick_verdicts(self, difference: BehaviorDifference) -> VersionChange:
        """The answer is known, so the time is short. The old version is asked only what the new one has decided."""
        with part_of(self._deadline, 1 / 2, budgets.GLANCE_WORK) as part:
            new = self._new.until(part)
            # In so short a time, the default engine would not get to its random runs.
            refuted = self._check(new.with_options({"runs": _GLANCE_RUNS}), self._in_new, SIMULATE).refuted
            after = self._check(new, self._in_new)
        after = replace(after, verdicts=tuple(v if v.is_final else refuted.get(v.property, v) for v in after.verdicts))
        with self._in_old():
            names = [v.property for v in after.verdicts if v.is_final and v.property in self._old.selection.names]
        before = _unchecked(self._old)
        if names:
            before = self._check_within(self._old.for_properties(names), self._in_old, budgets.GLANCE_WORK / 2, share=1)
        return self._change(before, after, difference, is_exhaustive=False)

    @property
    def _has_larger_budgets(self) -> bool:
        """Whether the verdicts cover more early timeouts than the states and the compiled rules do."""
        sides = (self._old, self._new)
        return any(
            further_questions(side.model, side.policy.is_bounded) or asks_about_competition(side) for side in sides
        )

    @property
    def _found(self) -> BehaviorDifference | None:
        return None if self._rules is None else self._rules.difference

    @property
    def _proof(self) -> str:
        """How the versions are known to be the same. A proof about sizes that may be too small does not count."""
        if len(further_questions(self._old.model)) != len(further_questions(self._new.model)):
            return ""  # auto compiles as 1 does, but its verdicts cover more
        rules = self._rules
        if rules is None or rules.has_model_error or (rules.has_open_sizes and not self._sizes_suffice):
            return ""
        if rules.proof and rules.has_open_sizes and self._has_larger_budgets:  # these may need more room
            return f"{rules.proof}; {left_out_above(FIRST_BUDGET)}"
        return rules.proof

    def _proved(self) -> VersionChange:
        assert self._rules is not None
        if self._rules.horizon and not self._old.policy.is_bounded and (change := self._beyond(self._rules.horizon)):
            return change

        before, after = map(_unchecked, (self._old, self._new))
        limits = list(self._rules.horizon)
        if limits_duplicates(self._old.model):
            limits.append(ROOM_FOR_DUPLICATES)
        return self._change(before, after, BehaviorDifference(), evidence=_limited(self._proof, limits))

    def _beyond(self, horizon: Sequence[Limit]) -> VersionChange | None:
        """Return None if the runs beyond the horizon refute the same properties in both versions."""
        try:
            with interruptible(self._deadline):
                with self._in_old():
                    before = violations_beyond(self._old, horizon)
                with self._in_new():
                    after = violations_beyond(self._new, horizon)
                before = with_runs_of(after, self._in_new, before, self._in_old)
                after = with_runs_of(before, self._in_old, after, self._in_new)
        except GaveUp:
            before, after = map(_unchecked, (self._old, self._new))
            problem = "the runs beyond it did not finish; allow more time with --seconds"
        else:
            if _findings(before) == _findings(after):
                return None
            problem = "a run beyond it fails in only one version; compare them with wider bounds"
        reason = f"the rules agree up to the horizon ({describe_bounds(horizon)}), but {problem}"
        return self._change(before, after, BehaviorDifference(unknown=reason), is_exhaustive=False)

    def _obstacle(self) -> str:
        if self._deadline.is_interrupted:
            return "interrupted"
        remedy = "allow more time with --seconds, or choose smaller parameters"
        if self._rules is None:
            return f"neither the rules nor the states could be compared; {remedy}"
        if self._has_larger_budgets:
            remedy += ", or give early_timeouts="
        if self._rules.has_model_error:
            return "a run has a model error: fix it first"
        if self._rules.proof and self._rules.has_open_sizes:
            sizes = ", ".join(describe_sizes(self._searched) or describe_sizes(self._new.model))
            return f"the rules agree with {sizes}, but a run may need more; declare these sizes in the model"
        obstacle = self._rules.obstacle or "the versions may differ in what their verdicts cover"
        return f"{obstacle}. No run was found that shows a difference; {remedy}"

    def _resize(self, searched: Model) -> None:
        """Compare the rules with the open sizes of a model that has been searched."""
        if open_sizes(searched) and self._found is None:
            self._searched = searched = with_whole_loops(searched)
            self._rules = None
            with suppress(ModelMistake):
                with self._in_new():
                    variant = variant_of(self._new.model).with_limits_of(variant_of(searched))
                    new = copy_model(self._new.model, sizes=size_overrides(searched), variant=variant)
                self._compile(searched, new)
            self._attempt(RuleComparison.prove, budgets.EQUIVALENCE_WORK)

    def _compile(self, old: Model, new: Model) -> None:
        properties = (self._old.properties, self._new.properties)
        compare = partial(RuleComparison, old, new, self._visible, self._in_old, self._in_new, properties)
        # If a version is invalid, the explorer says so. It also checks some models that do not compile in this way.
        with suppress(ModelMistake, UsageError), self._trying(budgets.EQUIVALENCE_WORK, share=2 / 3):
            self._rules = call_on_large_stack(compare)

    def _attempt(
        self, method: Callable[[RuleComparison], None], work: float = budgets.DISTINGUISHING_WORK, share: float = 1 / 3
    ) -> None:
        if self._rules is None or self._found is not None or self._proof:
            return
        with self._trying(work, share):
            call_on_large_stack(partial(method, self._rules))

    @contextmanager
    def _trying(self, work: float, share: float) -> Iterator[None]:
        """End the block at its limit. It must record no proof before that is complete."""
        whole = self._deadline
        with suppress(GaveUp), interruptible(whole), part_of(whole, share, work) as part, interruptible(part):
            yield


def _unchecked(request: Request) -> Run:
    return Run(request.model, request.name, {}, ())


def _findings(result: Run) -> dict[str, Outcome]:
    return {verdict.property: verdict.outcome for verdict in result.verdicts if verdict.trace is not None}


def _count_states(*results: Run) -> int:
    return max(result.figures.states if result.figures else 0 for result in results)


def _evidence_of_states(before: Run, after: Run) -> str:
    evidence = "by ticks" if count_zones(before, after) else f"by {plural(_count_states(before, after), 'state')}"
    if has_default_stall(before.model):
        evidence += f"; for stalls up to {with_unit(before.model, longest_stall(before.model))}"
    return evidence


def _limited(evidence: str, limits: Sequence[Limit]) -> str:
    if ROOM_FOR_DUPLICATES in limits:
        evidence += f"; in {ROOM_FOR_DUPLICATES.text}"
    bounds = describe_bounds(dict.fromkeys(limits))
    return f"{evidence}; up to the horizon: {bounds}" if bounds else evidence
