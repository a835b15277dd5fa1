"""Decides an LTL property by bounded model checking.

Most elections end, and the final state of a run then decides the formula (``finite_runs.py``). That is a state
property, which is cheap and can be proved, so it comes first. The search for a lasso is the fallback: it handles every
formula and infinite runs, but costs more.
"""

from contextlib import suppress
from dataclasses import replace
from functools import partial

from conclave.base.deadline import Cause
from conclave.base.text import Text
from conclave.checking.adapters.symbolic.finite_runs import ends_without_faults, final_state_predicate
from conclave.checking.adapters.symbolic.query import SymbolicQuery
from conclave.engines.liveness.graph.step_names import matches_step_name
from conclave.engines.liveness.horizon.formulas import away_from_horizon, has_eventuality, may_have_bad_prefix
from conclave.engines.liveness.horizon.obligations import progress_obligations
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.smt.effort import BOUNDED, Effort
from conclave.engines.smt.goal import SymbolicResult
from conclave.language.formulas.formula import FALSE, Formula
from conclave.language.properties import TemporalProperty
from conclave.language.rules import RuleKind
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder
from conclave.semantics.traces.random_loops import needs_trap, refutable_by_one_run
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.verdicts.violations import confirm_violation, formula_errors


class TemporalCheck:
    """One attempt at one property. Raises ``ModelMistake`` if the formula does not fit the model."""

    def __init__(self, query: SymbolicQuery, prop: TemporalProperty, formula: Formula, effort: Effort) -> None:
        self._query = query
        self._prop = prop
        self._interrupted: SymbolicResult | None = None
        with formula_errors(prop):
            self._formula = resolve_atoms(query.model, formula)

        # The two methods share the time equally.
        self._effort = effort if effort.seconds is None else replace(effort, seconds=effort.seconds / 2)

    def decide(self) -> tuple[Verdict, SymbolicResult]:
        return self._by_final_states() or self._by_lasso()

    def _by_final_states(self) -> tuple[Verdict, SymbolicResult] | None:
        """Return None if it takes a search for a lasso."""
        growing = self._query.growing
        with formula_errors(self._prop):
            if growing is None:
                result: SymbolicResult | None = self._check_final_states(self._formula)
            else:
                result = growing.decide_by_ends(self._formula, self._effort)
        if result is None:
            return None

        horizon = self._query.engines.system.horizon if growing is None or result.listed else ()
        if result.outcome is Outcome.HOLDS and horizon and not self._holds_at_horizon():
            if self._interrupted is not None:
                return self._answer(self._interrupted, horizon)
            reason = f"runs may get to the horizon without what is owed; use --engine {EXPLORER}"
            return self._answer(replace(result, outcome=Outcome.UNKNOWN, cause=Cause.HORIZON, reason=reason), horizon)

        if result.outcome in (Outcome.HOLDS, Outcome.VIOLATED) or result.interrupted:
            with suppress(ReplayError):  # the run may have satisfied the formula before its final state
                return self._answer(result, horizon)
        if self._effort.rounds_only:  # lassos wait for the deepest stage
            return self._answer(replace(result, outcome=Outcome.UNKNOWN, initial=None), horizon)
        return None

    def _check_final_states(self, formula: Formula, ends_at_horizon: bool = False) -> SymbolicResult:
        engines = self._query.engines
        ends_well = final_state_predicate(engines.system, formula, ends_at_horizon)
        result = engines.decide_by_final_states(ends_well, self._effort)
        if result.interrupted:
            self._interrupted = SymbolicResult(Outcome.UNKNOWN, "interrupted", cause=Cause.INTERRUPT)
        return result

    def _holds_at_horizon(self) -> bool:
        """Return whether the formula also holds for runs that the horizon cuts off, if they stutter there forever."""
        formula = self._formula
        # No prefix of a run shows "eventually always p". If the horizon cut off every run, it would hold vacuously.
        needs_whole_run = has_eventuality(formula) and not may_have_bad_prefix(~formula)
        if needs_whole_run and not self._has_finite_run_without_faults():
            return False
        if not progress_obligations(formula):
            return True
        return self._check_final_states(formula, ends_at_horizon=True).outcome is Outcome.HOLDS

    def _has_finite_run_without_faults(self) -> bool:
        """Return whether such a run is found. The solver is asked only once, so False is no proof."""
        model = self._query.model
        if ends_without_faults(model):
            return True

        ending = self._check_final_states(FALSE)  # every run that ends is a counterexample
        faults = {rule.name for rule in model.rules if rule.kind is RuleKind.FAULT}
        return ending.outcome is Outcome.VIOLATED and not any(step.rule in faults for step in ending.steps)

    def _by_lasso(self) -> tuple[Verdict, SymbolicResult]:
        model = self._query.model
        engines = self._query.engines
        effort = self._effort
        if effort.known_depth is not None:  # a lasso may visit every state once in its prefix and once in its loop
            effort = replace(effort, depth=2 * effort.depth + 2)

        with formula_errors(self._prop):
            refutable = refutable_by_one_run(self._prop, self._formula, model)
            guarded = away_from_horizon(refutable) if engines.system.horizon else refutable
            result = engines.find_lasso(guarded, partial(matches_step_name, model), effort)

        # "Holds" means that there is no loop at all, so it needs no such remark.
        if refutable is not self._formula and result.outcome is Outcome.UNKNOWN:
            remark = f"only --engine {EXPLORER} decides loops with random choices"
            result = replace(result, reason=Text(result.reason, f"; {remark}"))
        return self._answer(result, engines.system.horizon)

    def _answer(self, result: SymbolicResult, horizon: tuple[Limit, ...]) -> tuple[Verdict, SymbolicResult]:
        """Raise ``ReplayError`` if the result has a run that does not violate the formula."""
        extent = Extent(Method.SYMBOLIC, details=("by Z3",), limits=horizon)
        builder = VerdictBuilder(BOUNDED, self._query.model, extent)
        verdict = builder.build(self._prop, result.outcome, result.reason, cause=result.cause)
        if result.initial is not None:
            trace = replay(self._query.model_of(result), result.initial, result.steps, result.loop_start)
            if needs_trap(self._prop, trace):
                reason = f"only --engine {EXPLORER} decides loops with random durations"
                undecided = replace(result, outcome=Outcome.UNKNOWN, cause=Cause.INCONCLUSIVE, reason=reason)
                return self._answer(replace(undecided, initial=None), horizon)
            verdict = confirm_violation(verdict, trace, self._prop, self._formula)
        return verdict, result
