"""The symbolic engines by name: one question, one answer, within limits."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import cached_property

import z3

from conclave.base.deadline import GaveUp, Interrupted, until
from conclave.base.errors import ModelMistake, UsageError
from conclave.compiler.system import Predicate, TransitionSystem
from conclave.language.formula import Formula
from conclave.language.lemmas import lemmas_for
from conclave.language.properties import Scope
from conclave.runs.horizon import HORIZONS
from conclave.runs.verdict import Outcome
from conclave.smt import sat
from conclave.smt.bmc import BoundedSearch
from conclave.smt.effort import BOUNDED, INDUCTION, METHODS, REACHABILITY, Effort
from conclave.smt.encoding import Encoding
from conclave.smt.goal import Goal
from conclave.smt.lasso_search import LassoSearch
from conclave.smt.limits import Limits
from conclave.smt.portfolio import Portfolio
from conclave.smt.result import SymbolicResult
from conclave.smt.rounds import Rounds
from conclave.smt.solvers import memory_limit
from conclave.smt.system_circuit import SystemCircuit
from conclave.smt.unrolled_moments import Matches

PATIENCE = 1_000_000
"""So many conflicts may a question take on whose answer it depends whether all runs end."""


class SymbolicEngines:
    """All engines for one system, which may be compiled only when it is needed."""

    def __init__(self, system: TransitionSystem | Callable[[], TransitionSystem]) -> None:
        self._given = system
        self._rounds: Rounds | None = None

    @cached_property
    def system(self) -> TransitionSystem:
        """The system."""
        return self._given if isinstance(self._given, TransitionSystem) else self._given()

    @property
    def is_compiled(self) -> bool:
        """Whether the system has been needed."""
        return "system" in vars(self)

    @cached_property
    def encoding(self) -> Encoding:
        """The system in Z3."""
        return Encoding(self.system)

    def rounds(self, limits: Limits) -> Rounds:
        """Its runs in rounds, as far as they have been unrolled for one question or another."""
        if self._rounds is None:
            self._rounds = Rounds(SystemCircuit(self.encoding), sat.sat_solver(limits))
        return self._rounds

    def lemmas(self, about: str) -> list[Predicate]:
        """The model's lemmas for a property, but those that a single state cannot tell, such as all with ``ever``."""
        model, found = self.system.model, []
        for name in lemmas_for(model, about):
            with suppress(ModelMistake):
                found.append(self.system.compile_predicate(name, getattr(type(model), name)))
        return found

    def release(self) -> None:
        """Free the solver and what it has learned, so that the next answer does not depend on this one."""
        rounds, self._rounds = self._rounds, None
        if rounds is not None:
            rounds.clauses.solver.close()

    def stays_within_bounds(self, effort: Effort) -> bool:
        """Whether no run that has been unrolled comes to the horizon, as far as that can be told in time."""
        horizon = [i.instance.guard for i in self.encoding.instances if self.system.rules[i.instance.rule] in HORIZONS]

        def is_within(limits: Limits) -> SymbolicResult:
            rounds = self.rounds(limits)
            rounds.clauses.solver.limits = limits
            truth = self.encoding.translator.truth
            reached = [rounds.at_end(rounds.system.part(truth(guard)))[0] for guard in horizon]
            is_reached = any(rounds.clauses.holds(one) for one in reached)
            return SymbolicResult(Outcome.VIOLATED if is_reached else Outcome.HOLDS, "")

        return _within(effort, is_within).outcome is Outcome.HOLDS

    def goal(self, predicate: Predicate, scope: Scope) -> Goal:
        """A property as what certificates are about."""
        return Goal(self.encoding, predicate, scope)

    def check(self, predicate: Predicate, scope: Scope, engine: str, effort: Effort | None = None) -> SymbolicResult:
        """What an engine has to say about a property.

        Whatever stops the engine, the answer is ``UNKNOWN`` and says why; raises ``UsageError`` for an unknown engine
        only.
        """
        if engine not in METHODS:
            raise UsageError(f"there is no engine {engine}; there are {', '.join(METHODS)}")
        effort = effort or Effort()
        return _within(effort, lambda limits: _HOW[engine](self, self.goal(predicate, scope), effort, limits))

    def search(self, goal: Goal, effort: Effort, listed: Callable[[], Goal] | None = None) -> SymbolicResult:
        """What bounded search has to say; see ``BoundedSearch``."""
        return _within(
            effort,
            lambda limits: BoundedSearch(goal, self.rounds(limits), limits, effort, listed).search(effort.depth),
        )

    def decide_by_ends(self, ends_well: Predicate, effort: Effort) -> SymbolicResult:
        """What the ends of runs say of a formula. ends_well: a state is no end, or the formula follows from how it is.

        The formula holds where all runs end well. A run to another end is told as a violation; it may be none.
        """
        goal = self.goal(ends_well, Scope.ALWAYS)

        def decide(limits: Limits) -> SymbolicResult:
            rounds = self.rounds(limits)
            most = sat.HARD if effort.rounds_only else PATIENCE
            search = BoundedSearch(goal, rounds, limits, replace(effort, rounds_only=True), most_conflicts=most)
            found = search.search(effort.depth)
            if found.outcome is Outcome.HOLDS and not rounds.is_over:
                return replace(found, outcome=Outcome.UNKNOWN, reason="runs may go on for ever")
            return found if found.initial is None else replace(found, loop_start=len(found.steps))

        return _within(effort, decide)

    def find_lasso(self, claim: Formula, matches: Matches, effort: Effort) -> SymbolicResult:
        """What bounded search has to say about a formula of linear time, whose predicates are functions of the model.

        Raises ``UsageError`` for formulas of branching time.
        """
        return _within(effort, lambda limits: LassoSearch(self.encoding, claim, matches, limits).search(effort.depth))


def _within(effort: Effort, work: Callable[[Limits], SymbolicResult]) -> SymbolicResult:
    """What an engine answers within limits; ``UNKNOWN`` with the reason where something stops it."""
    limits = Limits(effort.seconds, memory=effort.memory)
    try:
        limits.demand_room()
        with memory_limit(effort.memory), until(limits):
            return work(limits)
    except (KeyboardInterrupt, Interrupted):
        return SymbolicResult(Outcome.UNKNOWN, "interrupted", interrupted=True)
    except GaveUp as problem:
        return SymbolicResult(Outcome.UNKNOWN, str(problem))
    except MemoryError:
        return SymbolicResult(Outcome.UNKNOWN, "out of memory")
    except z3.Z3Exception as problem:
        return SymbolicResult(Outcome.UNKNOWN, limits.in_words(problem))


def _bounded(engines: SymbolicEngines, goal: Goal, effort: Effort, limits: Limits) -> SymbolicResult:
    return BoundedSearch(goal, engines.rounds(limits), limits, effort).search(effort.depth)


def _portfolio(engines: SymbolicEngines, goal: Goal, effort: Effort, limits: Limits) -> Portfolio:
    return Portfolio(goal, effort, limits, engines.rounds, lambda: engines.lemmas(goal.predicate.name))


_HOW: dict[str, Callable[[SymbolicEngines, Goal, Effort, Limits], SymbolicResult]] = {
    BOUNDED: _bounded,
    INDUCTION: lambda *asked: _portfolio(*asked).by_induction(),
    REACHABILITY: lambda *asked: _portfolio(*asked).by_pdr(),
}
