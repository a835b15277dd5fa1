"""Temporal properties on the graph of a search with partial-order reduction.

If that graph has no cycle, or none that a fair run could follow (``endless_runs.py``), each run ends in a stored state.
These states decide an LTL formula such as "eventually always p". So do the states of ``steady_states.py``, if a run
goes on with timeouts. For ``AG (p -> EF q)``, every state reaches a stored one without a fault, and p is still true
there.
"""

from collections.abc import Collection, Iterator
from contextlib import suppress
from functools import cached_property, reduce

import numpy as np

from conclave.checking.adapters.por.endless_runs import EndlessRuns, has_symmetric_fairness
from conclave.checking.adapters.por.steady_states import runs_from
from conclave.checking.answers.horizon import downgrade_if_doomed, downgrade_without_progress
from conclave.checking.answers.temporal import (
    decide,
    evaluate_all,
    missing_occasion,
    valuation_of,
    valuation_with_witness,
    witness_of,
)
from conclave.engines.audit.by_coverage import audit_atoms
from conclave.engines.counterexamples.confirm import premise_of, reachability_goal
from conclave.engines.liveness.decide import find_vacuity
from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int64Array
from conclave.engines.liveness.graph.shortest_paths import paths_from
from conclave.engines.liveness.graph.stuttering import idle_states
from conclave.engines.liveness.graph.valuation import Valuation, initially_met_goal
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.quotient_graph import QuotientGraph
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph
from conclave.engines.search.exploration import Exploration
from conclave.language.formulas.final_conditions import excusing_steps, final_condition, survives_prefixes
from conclave.language.formulas.formula import TRUE, Atom, Formula, Implies, atoms_of, avoids_faults, is_ctl
from conclave.language.formulas.negation_normal_form import Literal, Nnf, NnfAnd, NnfConstant, NnfOr, to_nnf
from conclave.language.properties import TemporalProperty
from conclave.language.timeouts.settling import tying_timeouts
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder, met_initially
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.starved_timeouts import none_starves
from conclave.verdicts.violations import confirm_violation

_MAX_SUSPECTS = 20
"""The runs to this many final states are replayed as counterexamples. If none is one, the explorer is asked.

So the value affects only speed, and no benchmark depends on it.
"""


class TemporalAnalysis:
    """Decides the requested temporal properties on one finished search, as far as its stored states allow.

    guarded: the rules that no confluent step enables.
    has_partial_states: whether stubborn sets may have put steps off.
    """

    def __init__(self, exploration: Exploration, guarded: Collection[str], has_partial_states: bool) -> None:
        self._exploration = exploration
        self._guarded = guarded
        self._has_partial_states = has_partial_states
        self._steady: dict[tuple[bytes, frozenset[int]], RunGraph] = {}
        self.needs_all_steps = False
        """Whether a search without stubborn sets might decide more."""

    def verdicts(self, builder: VerdictBuilder) -> Iterator[Verdict]:
        exploration = self._exploration
        temporal = exploration.request.selection.temporal
        with suppress(NeedsFullGraph, MemoryError):
            runs = self._runs
            evaluate_all(runs, temporal)
            audit_atoms(exploration)
            for prop, formula in temporal:
                with suppress(NeedsFullGraph):
                    yield self._verdict(prop, resolve_atoms(exploration.model, formula), builder)

    @cached_property
    def _runs(self) -> RunGraph:
        exploration = self._exploration
        return QuotientGraph(exploration) if exploration.is_reduced else RunGraph(exploration)

    @cached_property
    def _endless_runs(self) -> EndlessRuns:
        return EndlessRuns(self._runs, self._guarded)

    def _verdict(self, prop: TemporalProperty, formula: Formula, builder: VerdictBuilder) -> Verdict:
        """Raise ``NeedsFullGraph`` unless there is a counterexample, or the property holds and not just vacuously."""
        runs = self._runs
        model = runs.exploration.model
        valuation = valuation_of(runs, formula)
        if any(runs.values(atom).error_state >= 0 for atom in atoms_of(formula).values()):
            raise NeedsFullGraph

        holds = builder.build(prop, Outcome.HOLDS)
        met = initially_met_goal(runs.graph, formula, valuation)
        if met is not None and _is_symmetric(runs, formula):
            return met_initially(holds, met)  # initial states are stored as they are

        ends, suspects = _final_states(runs, formula, valuation)
        for state in suspects[:_MAX_SUSPECTS].tolist():
            initial, steps = runs.exploration.path(state)
            loop_start = None if is_ctl(formula) else len(steps)  # for LTL, the run stutters in its last state
            trace = replay(model, initial, steps, loop_start)
            with suppress(ReplayError):  # an earlier state of the run satisfies the formula
                return confirm_violation(holds, trace, prop, formula)
        if suspects.size:
            raise NeedsFullGraph

        steady = None
        if not is_ctl(formula):
            if tying_timeouts(model.rules):  # whether ties can stop is asked of every state
                raise NeedsFullGraph
            steady = self._prove_of_all_runs(formula, prop.is_almost_sure, ends)
        elif not decide(runs, formula).holds:
            raise NeedsFullGraph

        if self._may_starve_timeouts() or _may_be_vacuous(runs, prop, formula, ends, steady):
            raise NeedsFullGraph
        if _is_doubtful_at_horizon(runs, prop, formula, valuation, holds):
            raise NeedsFullGraph
        return holds

    def _may_starve_timeouts(self) -> bool:
        model = self._exploration.model
        return timing_of(model).has_timeouts and self._lasting_transitions(none_starves(model)) is not None

    def _prove_of_all_runs(self, formula: Formula, is_almost_sure: bool, ends: Int64Array) -> RunGraph | None:
        """Prove an LTL formula that holds on the runs that end. Return the graph in which the others stay, if any."""
        runs = self._runs
        if not _is_symmetric(runs, formula):
            raise NeedsFullGraph

        steady = None
        lasting = self._lasting_transitions(formula, is_almost_sure)
        if lasting is not None:
            halts = self._endless_runs.recurring_halts(lasting)
            if halts is None or not survives_prefixes(to_nnf(formula)) or not has_symmetric_fairness(runs):
                raise NeedsFullGraph
            rules = np.unique(runs.labels.rules()[runs.graph.labels[lasting]])
            steady = self._steady_runs(halts, frozenset(rules.tolist()))
            steady.evaluate([*atoms_of(formula).values()])
            if not decide(steady, formula).holds:
                raise NeedsFullGraph
            if steady.sink is None:
                ends = np.union1d(ends, halts)

        if not _is_reached_without_faults(runs, ends):
            raise NeedsFullGraph
        return steady

    def _lasting_transitions(self, formula: Formula, is_almost_sure: bool = False) -> BoolArray | None:
        """Return those of the infinite fair runs that do not satisfy a formula by their steps; None if none exists."""
        if self._runs.is_acyclic:
            return None
        if self._has_partial_states:
            self.needs_all_steps = True
            raise NeedsFullGraph
        lasting = self._endless_runs.lasting_transitions([*excusing_steps(to_nnf(formula))], is_almost_sure)
        return lasting if lasting.any() else None

    def _steady_runs(self, halts: Int64Array, rules: frozenset[int]) -> RunGraph:
        key = (halts.tobytes(), rules)  # termination and recovery have the same
        if key not in self._steady:
            self._steady[key] = runs_from(self._exploration, halts, rules)
        return self._steady[key]


def _final_states(runs: RunGraph, formula: Formula, valuation: Valuation) -> tuple[Int64Array, Int64Array]:
    """Return the states in which a run may end, and the suspects: those of them that do not decide the formula."""
    graph = runs.graph
    ends = np.flatnonzero(graph.terminal)
    if not is_ctl(formula):
        ends = np.union1d(ends, idle_states(graph.offsets, graph.labels, runs.fairness.group_of_label))
        return ends, ends[~_values(runs, final_condition(to_nnf(formula)))[ends]]

    if avoids_faults(formula):
        ends = np.flatnonzero(_without_faults(runs).terminal)
    goal = reachability_goal(formula)
    premise = premise_of(formula)
    if goal is None or (premise is None and isinstance(formula.parts[0], Implies)):
        raise NeedsFullGraph
    return ends, ends[~valuation.states(Implies(TRUE if premise is None else premise, goal), graph.states)[ends]]


def _is_reached_without_faults(runs: RunGraph, ends: Int64Array) -> bool:
    """If no run without faults ends before the horizon, none may show the property."""
    if runs.sink is None:
        return ends.size > 0
    graph = _without_faults(runs)
    return bool((paths_from(graph, graph.initial).depth[ends] >= 0).any())


def _without_faults(runs: RunGraph) -> Graph:
    return runs.graph.restricted(~runs.labels.faults()[runs.graph.labels])


def _values(runs: RunGraph, condition: Nnf) -> BoolArray:
    """Evaluate a propositional formula in all states."""
    match condition:
        case Literal(Atom() as atom, positive):
            return np.equal(runs.values(atom).holds, positive)
        case NnfAnd(parts) | NnfOr(parts):
            combine = np.logical_and if isinstance(condition, NnfAnd) else np.logical_or
            return reduce(combine, (_values(runs, part) for part in parts))
    assert isinstance(condition, NnfConstant)
    return np.full(runs.graph.states, condition.value)


def _is_symmetric(runs: RunGraph, formula: Formula) -> bool:
    if isinstance(runs, QuotientGraph):
        runs.formulas.register(formula)
        return runs.formulas.is_invariant(formula)
    return True


def _is_doubtful_at_horizon(
    runs: RunGraph, prop: TemporalProperty, formula: Formula, valuation: Valuation, holds: Verdict
) -> bool:
    """Return whether the explorer would withhold the verdict on this graph. It then decides on the full one."""
    if downgrade_without_progress(runs, formula, valuation, holds) is not holds:
        return True
    witness = witness_of(runs, prop)
    with_witness = valuation_with_witness(runs, formula, witness)
    return downgrade_if_doomed(runs, formula, witness, with_witness, holds) is not holds


def _may_be_vacuous(
    runs: RunGraph, prop: TemporalProperty, formula: Formula, ends: Int64Array, steady: RunGraph | None
) -> bool:
    if missing_occasion(runs, prop):
        return True

    def holds(never: Formula) -> bool:
        if not is_ctl(never) and _values(runs, final_condition(to_nnf(~never)))[ends].any():
            return False
        if steady is not None and survives_prefixes(to_nnf(~never)) and not decide(steady, never).holds:
            return False
        return decide(runs, never).holds

    return find_vacuity(formula, holds) is not None
