"""The entry point of the symbolic engines: runs one by name, within its limits."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import cached_property

import z3

from conclave.base.deadline import Cause, GaveUp, Interrupted, interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.engines.smt import sat
from conclave.engines.smt.bit_blasting import SystemCircuit
from conclave.engines.smt.bmc import BoundedSearch
from conclave.engines.smt.effort import BOUNDED, METHODS, Effort
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.goal import SafetyGoal, SymbolicResult
from conclave.engines.smt.lasso_search import LassoSearch, StepMatcher
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.portfolio import SolverPortfolio
from conclave.engines.smt.rounds import RoundUnrolling
from conclave.engines.smt.solvers import memory_limit
from conclave.language.formulas.formula import Formula
from conclave.language.lemmas import lemmas_for
from conclave.language.properties import Scope
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.transitions.system import Predicate, TransitionSystem

TERMINATION_CONFLICTS = 1_000_000
"""The conflict limit for the queries that decide whether all runs are finite."""


class SymbolicEngines:
    """The symbolic engines for one system, which may be given as a function that compiles it on demand."""

    def __init__(self, system: TransitionSystem | Callable[[], TransitionSystem]) -> None:
        self._source = system
        self._rounds: RoundUnrolling | None = None

    @cached_property
    def system(self) -> TransitionSystem:
        if isinstance(self._source, TransitionSystem):
            return self._source
        return self._source()

    @property
    def is_compiled(self) -> bool:
        return "system" in vars(self)

    @cached_property
    def encoding(self) -> Encoding:
        return Encoding(self.system)

    def rounds(self, limits: Limits) -> RoundUnrolling:
        """Return the unrolling in rounds, which is shared between queries until ``release``."""
        if self._rounds is None:
            self._rounds = RoundUnrolling(SystemCircuit(self.encoding), sat.sat_solver(limits))
        return self._rounds

    def lemmas(self, property_name: str) -> list[Predicate]:
        """Compile the model's lemmas for a property, skipping those that need history, such as ``ever``."""
        model = self.system.model
        lemmas = []
        for name in lemmas_for(model, property_name):
            with suppress(ModelMistake):
                lemmas.append(self.system.compile_predicate(name, getattr(type(model), name)))
        return lemmas

    def release(self) -> None:
        """Free the solver and its learned clauses, so that the next result does not depend on this one."""
        rounds = self._rounds
        self._rounds = None
        if rounds is not None:
            rounds.clauses.solver.close()

    def check_bounds(self, effort: Effort) -> SymbolicResult:
        """Check that the unrolled runs avoid the horizon.

        Every step is optional, so each state along a run is also the last state of a shorter run.
        """
        horizon = [i.instance.guard for i in self.encoding.instances if self.system.rules[i.instance.rule] in HORIZONS]

        def check_horizon(limits: Limits) -> SymbolicResult:
            rounds = self.rounds(limits)
            rounds.clauses.solver.limits = limits
            truth = self.encoding.translator.truth
            reached = [rounds.at_end(rounds.system.cone(truth(guard)))[0] for guard in horizon]
            is_reached = any(rounds.clauses.is_sat(literal) for literal in reached)
            return SymbolicResult(Outcome.VIOLATED if is_reached else Outcome.HOLDS, "")

        return _run_limited(effort, check_horizon)

    def goal(self, predicate: Predicate, scope: Scope) -> SafetyGoal:
        return SafetyGoal(self.encoding, predicate, scope)

    def check(self, predicate: Predicate, scope: Scope, engine: str, effort: Effort | None = None) -> SymbolicResult:
        """Check a state property with the named engine.

        Reaching any limit gives ``UNKNOWN`` with the reason. Only an unknown engine name raises ``UsageError``.
        """
        if engine not in METHODS:
            raise UsageError(f"there is no engine {engine}; there are {', '.join(METHODS)}")
        effort = effort or Effort()

        def decide(limits: Limits) -> SymbolicResult:
            goal = self.goal(predicate, scope)
            if engine == BOUNDED:
                return BoundedSearch(goal, self.rounds(limits), limits, effort).search(effort.depth)
            portfolio = SolverPortfolio(goal, effort, limits, self.rounds, lambda: self.lemmas(predicate.name))
            return portfolio.decide(engine)

        return _run_limited(effort, decide)

    def search(
        self, predicate: Predicate, scope: Scope, effort: Effort, listed: Callable[[], SafetyGoal]
    ) -> SymbolicResult:
        def decide(limits: Limits) -> SymbolicResult:
            goal = self.goal(predicate, scope)
            return BoundedSearch(goal, self.rounds(limits), limits, effort, listed).search(effort.depth)

        return self._run_encoded(effort, decide)

    def decide_by_final_states(self, ends_well: Predicate, effort: Effort) -> SymbolicResult:
        """Decide a temporal formula from the final states of runs.

        ``ends_well`` holds in a state if no run ends there, or if ending there satisfies the formula. The formula holds
        if all runs are finite and end well. A run to another end is reported as a violation, but may be spurious.
        """

        def decide(limits: Limits) -> SymbolicResult:
            goal = self.goal(ends_well, Scope.ALWAYS)
            rounds = self.rounds(limits)
            conflicts = sat.HARD_CONFLICTS if effort.rounds_only else TERMINATION_CONFLICTS
            search = BoundedSearch(goal, rounds, limits, replace(effort, rounds_only=True), max_conflicts=conflicts)
            result = search.search(effort.depth)

            if result.outcome is Outcome.HOLDS and not rounds.is_complete:
                return replace(result, outcome=Outcome.UNKNOWN, reason="runs may go on for ever")
            if result.initial is None:
                return result
            return replace(result, loop_start=len(result.steps))  # The run stutters in its last state.

        return self._run_encoded(effort, decide)

    def find_lasso(self, formula: Formula, matches: StepMatcher, effort: Effort) -> SymbolicResult:
        """Run ``LassoSearch`` on an LTL formula with resolved atoms. Raise ``UsageError`` for CTL."""
        return _run_limited(
            effort, lambda limits: LassoSearch(self.encoding, formula, matches, limits).search(effort.depth)
        )

    def _run_encoded(self, effort: Effort, work: Callable[[Limits], SymbolicResult]) -> SymbolicResult:
        """All queries share the encoding. If it took from their time, each might begin it again, and none finish."""

        def encode(limits: Limits) -> SymbolicResult:
            _ = self.encoding
            return SymbolicResult(Outcome.HOLDS, "")

        if effort.seconds and "encoding" not in vars(self):
            encoded = _run_limited(replace(effort, seconds=None), encode)
            if encoded.outcome is not Outcome.HOLDS:
                return encoded
        return _run_limited(effort, work)


def _run_limited(effort: Effort, work: Callable[[Limits], SymbolicResult]) -> SymbolicResult:
    """Run ``work`` under the limits of ``effort``, converting every interruption to ``UNKNOWN``."""
    limits = Limits(effort.seconds, memory=effort.memory)
    try:
        limits.check_memory()
        with memory_limit(effort.memory), interruptible(limits):
            return work(limits)
    except KeyboardInterrupt, Interrupted:
        return SymbolicResult(Outcome.UNKNOWN, "interrupted", cause=Cause.INTERRUPT)
    except GaveUp as error:
        return SymbolicResult(Outcome.UNKNOWN, str(error), cause=error.cause)
    except MemoryError:
        return SymbolicResult(Outcome.UNKNOWN, "out of memory", cause=Cause.MEMORY)
    except z3.Z3Exception as error:
        problem = limits.exception_for(str(error))
        return SymbolicResult(Outcome.UNKNOWN, str(problem), cause=problem.cause)
