"""Prepares counterexamples for display: shrinks them, reorders their steps, restores counter values, adds explanations.

Each changed counterexample is confirmed again. Suites compare the runs of the engines, not these.
"""

import math
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from conclave.base.deadline import Deadline, GaveUp, check_deadlines, interruptible
from conclave.base.errors import ConclaveError, ModelFault
from conclave.base.extras import extra
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.explaining.shrinking.diagnosis import Diagnosis
from conclave.explaining.shrinking.effort import Effort
from conclave.explaining.shrinking.on_time import with_timeouts_on_time
from conclave.explaining.why.reordering import reorder_trace
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.faults.skew import skew_of
from conclave.language.formulas.formula import Formula, is_ctl
from conclave.language.model import Model
from conclave.language.properties import Property, Scope, TemporalProperty
from conclave.language.timeouts.parameters import given_delays
from conclave.language.timeouts.rates import drift_rate_of
from conclave.questions.backstops import with_backstop_notes
from conclave.questions.extras import without_new_proofs
from conclave.questions.simplest import keeps_its_length
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.engine_names import REPLAY
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.refutation import describe_violation as why_refuted
from conclave.semantics.results.refutation import holds_at_end
from conclave.semantics.results.statements import Fact, FactForm, Statement
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.random_loops import draws_in_loop, needs_trap, refutable_by_one_run, repeats_ties
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.replayer import Replayer
from conclave.semantics.traces.trace import Trace, with_waits
from conclave.semantics.traces.trace_text import join_with_and

if TYPE_CHECKING:
    from conclave.explaining.why.counterfactual import Counterfactual

_GRACE_SECONDS = 0.5
"""Time allowed for simplification after the deadline or Ctrl-C. With more, ``--seconds`` is overrun by more."""
_EXPLANATION_SECONDS = 1.5
"""The same for all explanations together. With less, a check that runs out of time more often lacks its *Why*."""
_CHOICE_SHARE = 0.3
"""The trials with other initial values leave the rest of the work to the sentences."""
_TRIAL_SHARE = 0.8
"""No trial goes on in the rest of the work, so that the results of earlier trials can still be put into words."""


def simplify_traces(
    result: Run, explain: Collection[str] | None = None, deadline: Deadline | None = None, may_search: bool = True
) -> Run:
    """Return ``result`` with simplified counterexamples.

    explain: the properties whose counterexamples also get an explanation, the slowest part. None means all.
    deadline: the command's deadline. After it, or after Ctrl-C, counterexamples are not made simpler.
    may_search: whether to search the model again, with fewer faults.
    """
    with extra("the shrinking of the counterexamples"):
        simplified = with_backstop_notes(lambda: _simplify_traces(result, explain, deadline, may_search))
        return without_doubt_at_dead_end(without_new_proofs(result, simplified))
    return result


def without_doubt_at_dead_end(result: Run) -> Run:
    """Drop the doubt whether a violation needs bad luck, if the model has a dead end: no luck leads out of that."""
    if "no dead end" not in result.refuted:
        return result

    def without_doubt(verdict: Verdict) -> Verdict:
        certain = [statement for statement in verdict.statements if statement.form is not FactForm.SOME_DURATIONS]
        return verdict.with_statements(certain) if len(certain) < len(verdict.statements) else verdict

    return replace(result, verdicts=tuple(map(without_doubt, result.verdicts)))


def _simplify_traces(result: Run, explain: Collection[str] | None, deadline: Deadline | None, may_search: bool) -> Run:
    with extra("the sum of a failover", _time_limit(result, deadline, _EXPLANATION_SECONDS)):
        result = replace(result, verdicts=tuple(map(_with_failover_sum, result.verdicts)))
    if all(verdict.trace is None for verdict in result.verdicts):
        return result

    if others := result.in_other_instances:  # a formula about single nodes fits one number of nodes
        alone = (replace(result, model=others.get(v.property, result.model), verdicts=(v,)) for v in result.verdicts)
        verdicts: list[Verdict] = []
        notes = dict.fromkeys(result.notes)
        interrupted = result.interrupted
        for run in alone:
            simplified = simplify_traces(replace(run, interrupted=interrupted), explain, deadline, may_search)
            verdicts += simplified.verdicts
            notes |= dict.fromkeys(simplified.notes)
            interrupted = simplified.interrupted
        return replace(result, verdicts=tuple(verdicts), notes=tuple(notes), interrupted=interrupted)

    result, diagnoses = _shrink_all(result, explain, deadline, may_search)
    return _Presentation(result, diagnoses, explain, deadline).prepare()


def sliced(result: Run, verdict: Verdict) -> Verdict:
    """Return a verdict of ``result`` with its deciding lines, or else with a finding on what has failed.

    Its trace stays as it is.
    """
    if verdict.trace is None:
        return verdict
    model = result.in_other_instances.get(verdict.property, result.model)
    alone = replace(result, model=model, verdicts=(verdict,))
    with extra(f"the facts on {verdict.property}"):
        return _Presentation(alone, {}, None, None).sliced(verdict, Effort(model, verdict.property))
    return verdict


class _Presentation:
    """The passes over the counterexamples of one model, after they are shrunk.

    Each pass covers all verdicts before the next begins, so that one slow explanation cannot leave the other runs
    unordered. A pass that runs out of time leaves its verdict as it was.
    """

    def __init__(
        self,
        result: Run,
        diagnoses: Mapping[str, Diagnosis],
        explain: Collection[str] | None,
        deadline: Deadline | None,
    ) -> None:
        self._result = result
        self._diagnoses = diagnoses
        self._deadline = deadline
        names = [verdict.property for verdict in result.verdicts]
        self._to_explain = names if explain is None else explain

        self._selection = select_properties(result.model, names)
        self._states = {prop.name: prop for prop in self._selection.states if not prop.is_about_steps}
        self._temporal = {
            prop.name: (prop, resolve_atoms(result.model, formula)) for prop, formula in self._selection.temporal
        }
        self._targets: dict[str, Property | Formula] = {prop.name: prop for prop in self._selection.states}
        self._targets |= {name: formula for name, (_, formula) in self._temporal.items()}
        self._limit = _time_limit(result, deadline)

    def prepare(self) -> Run:
        result = self._result
        verdicts = [_denormalize(self._in_time(self._reordered, verdict)) for verdict in result.verdicts]

        if not self._limit.is_interrupted:
            self._limit = _time_limit(result, self._deadline, _EXPLANATION_SECONDS)
        verdicts = [self._described(verdict) for verdict in verdicts]

        if not self._limit.is_interrupted:  # false parts take little time, and explanations may have used up all
            self._limit = _time_limit(result, self._deadline)
        verdicts = [self._in_time(partial(_add_false_parts, self._selection.states), verdict) for verdict in verdicts]
        verdicts = [*map(_with_beginning, verdicts)]
        interrupted = result.interrupted or self._limit.is_interrupted
        return replace(result, verdicts=tuple(verdicts), interrupted=interrupted)

    def _in_time(self, change: Callable[[Verdict], Verdict], verdict: Verdict) -> Verdict:
        with _attempt(f"a part of Why for {verdict.property}", self._result.model, self._limit, self._deadline):
            return change(verdict)
        return verdict  # the attempt was abandoned

    def _reordered(self, verdict: Verdict) -> Verdict:
        if verdict.trace is None or verdict.outcome is not Outcome.VIOLATED or verdict.keeps_order:
            return verdict
        if verdict.beyond:  # The proof that a loop repeats holds for one order of its steps.
            return verdict
        if len(verdict.trace) > Replayer.of(self._result.model).max_reordered_steps:
            return verdict
        if verdict.property in self._states:
            reordered = _reorder_safety(verdict, verdict.trace, self._states[verdict.property])
            return reordered if _may_be_shown(reordered) else verdict
        if verdict.property in self._temporal:
            reordered = _reorder_lasso(verdict, verdict.trace, *self._temporal[verdict.property])
            return reordered if _may_be_shown(reordered) else verdict
        return verdict

    def _described(self, verdict: Verdict) -> Verdict:
        if verdict.property in self._to_explain:
            effort = Effort(self._result.model, verdict.property)
            verdict = self._in_time(partial(self.sliced, effort=effort), verdict)
            verdict = self._in_time(partial(self._explained, effort=effort), verdict)
            with extra(f"the facts on {verdict.property}", _time_limit(self._result, self._deadline)):
                verdict = self._completed(verdict)
            with extra(f"the role of chance in {verdict.property}", _time_limit(self._result, self._deadline)):
                verdict = _with_role_of_chance(verdict)
        return self._with_shown_reason(verdict)

    def _with_shown_reason(self, verdict: Verdict) -> Verdict:
        """Describe a violation again if its run is shown as a timeline. The reason of an engine counts steps."""
        trace = verdict.trace
        if trace is None or verdict.outcome is not Outcome.VIOLATED or not Traits.of(trace.model).has_timeline:
            return verdict

        steps = Narrator.of(trace.model).step_wording(trace)
        if verdict.property in self._states:
            prop = self._states[verdict.property]
            return replace(verdict, reason=why_refuted(prop, trace, verdict.is_shortest, steps))
        if verdict.property in self._temporal and not Traits.of(trace.model).has_live_runs:  # these name their wait
            from conclave.verdicts.violations import describe_violation  # it imports NumPy

            return replace(verdict, reason=describe_violation(trace, *self._temporal[verdict.property], steps))
        return verdict

    def _trials(self, verdict: Verdict, effort: Effort, of_choice: bool = False) -> Counterfactual | None:
        """Set up the variations of a counterexample: of its initial values, or else of its steps."""
        target = self._targets.get(verdict.property) if verdict.outcome is Outcome.VIOLATED else None
        if verdict.trace is not None and verdict.trace.fault is not None and not verdict.overflow:
            target = Property(verdict.property, Scope.ALWAYS, lambda _: True)  # a trial fails on a model error
        if verdict.trace is None or target is None:
            return None

        diagnosis = self._diagnoses.get(verdict.property, Diagnosis())
        model = self._result.model
        if diagnosis.model is not None:  # the shrunk run needs larger sizes
            model = diagnosis.model
        if verdict.beyond:
            model = _with_runs_of(verdict.trace.model, model)
        check_deadlines()

        from conclave.explaining.why.counterfactual import Counterfactual

        # No step is tried in a loop that needs a proof of its own, and nothing in one that fails with any draws.
        is_proved = verdict.beyond and verdict.trace.loop_start is not None and not of_choice
        has_trials = not is_proved and not (verdict.is_almost_sure and draws_in_loop(verdict.trace))
        share = _CHOICE_SHARE if of_choice else _TRIAL_SHARE
        return Counterfactual(verdict.trace, target, model, effort.portion(share if has_trials else 0))

    def _explained(self, verdict: Verdict, effort: Effort) -> Verdict:
        trials = self._trials(verdict, effort)
        if trials is None or verdict.trace is None:
            return verdict

        from conclave.explaining.timing.timer_causes import timer_statements
        from conclave.explaining.why.why_violated import explain_violation

        target = trials.prop
        timers: list[Statement] = []
        with effort.on("the timing", expected=(ModelFault, ReplayError)):
            if verdict.outcome is Outcome.VIOLATED:
                timers = timer_statements(verdict.trace, verdict)

        with effort.on("the sentences", expected=(ModelFault, ReplayError)):
            if trials.is_invariant and isinstance(target, Property) and verdict.trace.fault is None:
                own = Advisor.of(verdict.trace.model).explain_invariant(verdict.trace, target)
                if own is not None:
                    return verdict.with_statements([*own, *timers])

            explanation, trace = explain_violation(trials)
            return replace(verdict, trace=trace).with_statements([*timers, *explanation])
        return verdict.with_statements(timers)

    def sliced(self, verdict: Verdict, effort: Effort) -> Verdict:
        if verdict.property not in self._to_explain or verdict.outcome not in (Outcome.VIOLATED, Outcome.MODEL_ERROR):
            return verdict
        from conclave.explaining.shrinking.deciding_lines import with_deciding_lines

        with effort.on("the deciding lines"):
            trials = partial(self._trials, verdict, effort, of_choice=True)
            return with_deciding_lines(verdict, self._targets.get(verdict.property), trials)
        return verdict

    def _completed(self, verdict: Verdict) -> Verdict:
        """Add the results of the searches."""
        trace = verdict.trace
        if trace is None or verdict.outcome not in (Outcome.VIOLATED, Outcome.MODEL_ERROR):
            return verdict

        statements = list(verdict.statements or _rows_in_words(verdict, trace))
        if diagnosis := self._diagnoses.get(verdict.property):
            statements = diagnosis.complete(trace, statements)
        return verdict.with_statements(statements)


def _with_role_of_chance(verdict: Verdict) -> Verdict:
    trace = verdict.trace
    if verdict.outcome is not Outcome.VIOLATED or trace is None or trace.loop_start is None:
        return verdict
    from conclave.explaining.timing.timer_causes import with_role_of_chance

    return with_role_of_chance(verdict)


def _rows_in_words(verdict: Verdict, trace: Trace) -> list[Statement]:
    """State the facts of the slice, for a caller who reads only ``why``."""
    findings = (finding for finding in verdict.deciding_lines if not finding.is_detail)
    text = "".join(finding.text + (": " if finding.is_heading else "; ") for finding in findings).rstrip(":; ")
    return [Fact.of(trace, FactForm.EVENT, repeats_rows=True, event=text)] if text else []


def _with_failover_sum(verdict: Verdict) -> Verdict:
    if verdict.failover is None:
        return verdict
    from conclave.explaining.timing.outage_sums import explained

    return verdict.revise_proof(failover=explained(verdict.failover))


def _shrink_all(
    result: Run, explain: Collection[str] | None, deadline: Deadline | None, may_search: bool
) -> tuple[Run, dict[str, Diagnosis]]:
    """Return the result with smaller counterexamples, and what that has shown about each."""
    explained = [v.property for v in result.verdicts if explain is None or v.property in explain]
    todo = [v for v in result.verdicts if _may_shrink(v) and (v.property in explained or not keeps_its_length(v))]
    if not todo:
        return result, {}

    from conclave.explaining.shrinking.smallest import shrink
    from conclave.explaining.shrinking.timing_trials import NO_STALL
    from conclave.explaining.shrinking.variant_search import VariantSearch
    from conclave.refuting.clocks.real_runs import is_due_to_rounding

    limit = _time_limit(result, deadline)
    seconds = math.inf if limit.remaining is None else max(limit.remaining / 2 - _GRACE_SECONDS, 0)
    is_settled = any(verdict.is_from_settled for verdict in todo)
    names = [verdict.property for verdict in todo]
    search = VariantSearch(result.model, names, seconds if may_search else 0, is_settled, result.has_only_runs)
    search.proofs |= {(NO_STALL, name): proof for name, proof in result.timely_proofs.items()}
    verdicts = {verdict.property: verdict for verdict in result.verdicts}
    diagnoses = {verdict.property: Diagnosis() for verdict in todo}
    for name in diagnoses:
        with _attempt(f"the shrinking of the run for {name}", result.model, limit, deadline):
            smaller, diagnosis = shrink(verdicts[name], search)
            if not is_due_to_rounding(smaller) and _may_be_shown(smaller):
                verdicts[name] = smaller
                diagnoses[name] = diagnosis

    interrupted = result.interrupted or limit.is_interrupted or search.deadline.is_interrupted
    notes = (*result.notes, *_notes_on_replaced_ends(todo, verdicts))
    return replace(result, verdicts=tuple(verdicts.values()), notes=notes, interrupted=interrupted), diagnoses


def _may_be_shown(verdict: Verdict) -> bool:
    """Return whether a changed run fits real times, and still passes a settled cluster if its search began at one."""
    if (trace := verdict.trace) is None:
        return True
    has_beginning = not verdict.is_from_settled or _beginning_of(trace) is not None
    return has_beginning and Replayer.of(trace.model).fits_real_times(trace)


def _notes_on_replaced_ends(found: list[Verdict], shown: dict[str, Verdict]) -> list[str]:
    """A loop may be mere bad luck, so it must not hide that a fault can stop the algorithm."""

    def ends(verdict: Verdict) -> bool:
        return verdict.trace is not None and verdict.trace.loop_start in (None, len(verdict.trace))

    names = [verdict.property for verdict in found if ends(verdict) and not ends(shown[verdict.property])]
    if not names:
        return []
    return [DetailNote(f"with more faults than the loop has, a run that ends also violates {join_with_and(names)}")]


def _may_shrink(verdict: Verdict) -> bool:
    """Return whether a counterexample has a loop, a fault, unequal clocks or a delay. A saved run stays as it is."""
    trace = verdict.trace
    if trace is None or verdict.outcome not in (Outcome.VIOLATED, Outcome.MODEL_ERROR) or verdict.engine == REPLAY:
        return False
    if repeats_ties(trace):  # a smaller loop may be one that chance ends
        return False
    if skew_of(trace.model) or drift_rate_of(trace.model) or given_delays(trace.model):
        return True
    return trace.loop_start is not None or any(step.is_fault_of_environment for step in trace)


@contextmanager
def _attempt(part: str, model: Model, limit: Deadline, deadline: Deadline | None) -> Iterator[None]:
    """Abandon the block if it fails, or the subject gives it up. Without a ``deadline``, no limit applies."""
    with ExitStack() as stack:
        if deadline is not None:
            stack.enter_context(suppress(GaveUp))
            stack.enter_context(interruptible(limit))
        stack.enter_context(extra(part, None if deadline is None else limit))
        stack.enter_context(Replayer.of(model).speculation())
        yield


def _time_limit(result: Run, deadline: Deadline | None, grace: float = _GRACE_SECONDS) -> Deadline:
    if result.interrupted:
        return Deadline(_GRACE_SECONDS)

    remaining = None if deadline is None else deadline.remaining
    if remaining is None:
        return Deadline(None)
    return Deadline(remaining + grace)


def _add_false_parts(properties: Collection[Property], verdict: Verdict) -> Verdict:
    from conclave.explaining.why.false_parts.finding import with_false_parts

    return with_false_parts(verdict, next((prop for prop in properties if prop.name == verdict.property), None))


def _with_beginning(verdict: Verdict) -> Verdict:
    if verdict.trace is None or not verdict.is_from_settled:
        return verdict
    return replace(verdict, trace=replace(verdict.trace, beginning=_beginning_of(verdict.trace) or 0))


def _beginning_of(trace: Trace) -> int | None:
    from conclave.explaining.shrinking.settling import beginning_of

    return beginning_of(trace)


def _denormalize(verdict: Verdict) -> Verdict:
    if verdict.trace is None:
        return verdict
    return replace(verdict, trace=with_absolute_counters(verdict.trace))


def _reorder_safety(verdict: Verdict, trace: Trace, prop: Property) -> Verdict:
    """Reorder the trace to a bad state. If it gets shorter, rewrite the reason."""
    simpler = reorder_trace(trace, partial(_violates, prop))
    if verdict.engine != REPLAY:
        simpler = with_timeouts_on_time(simpler, partial(_violates, prop))
    reason = verdict.reason
    if len(simpler) != len(trace):
        reason = why_refuted(prop, simpler, verdict.is_shortest and simpler.depth == trace.depth)
    return replace(verdict, trace=simpler, reason=reason)


def _reorder_lasso(verdict: Verdict, trace: Trace, prop: TemporalProperty, formula: Formula) -> Verdict:
    """Reorder a lasso and rewrite its reason, which refers to steps by number."""
    from conclave.verdicts.violations import describe_violation  # it imports NumPy

    if is_ctl(formula) and len(joined := with_waits(trace)) < len(trace):
        return replace(verdict, trace=joined, reason=describe_violation(joined, prop, formula))
    if is_ctl(formula) or trace.loop_start is None:
        return verdict
    if needs_trap(prop, trace):  # In another order, a step may know a random outcome that it must not know.
        return verdict
    trace = reorder_trace(trace, partial(_is_counterexample, refutable_by_one_run(prop, formula, trace.model)))
    return replace(verdict, trace=trace, reason=describe_violation(trace, prop, formula))


def _violates(prop: Property, trace: Trace) -> bool:
    check_deadlines()
    with suppress(ConclaveError, ReplayError):
        return not holds_at_end(prop, trace)
    return False


def _is_counterexample(formula: Formula, trace: Trace) -> bool:
    from conclave.engines.counterexamples.confirm import confirm_lasso

    check_deadlines()
    with suppress(ReplayError):
        confirm_lasso(trace, formula)
        return True
    return False


def _with_runs_of(lifted: Model, model: Model) -> Model:
    """Return ``model`` with the sizes, the limits and the fairness of a copy that has gone beyond its horizon."""
    other = variant_of(lifted)
    variant = variant_of(model).with_limits_of(other)
    variant = replace(variant, has_endless_ties=other.has_endless_ties, has_lasting_faults=other.has_lasting_faults)
    return copy_model(model, sizes=size_overrides(lifted), variant=variant)
