"""Bounded search in rounds: what it says is what breadth-first search says, and its runs are runs."""

from __future__ import annotations

import random

import pytest

from conclave import ANY, Param, Range, Var, rule, when
from conclave.engines.smt import bmc, sat
from conclave.engines.smt.bit_blasting import SystemCircuit
from conclave.engines.smt.bmc import BoundedSearch
from conclave.engines.smt.effort import Effort
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.goal import SafetyGoal, SymbolicResult
from conclave.engines.smt.limits import ConflictLimitReached, Limits
from conclave.engines.smt.rounds import RoundUnrolling
from conclave.engines.smt.sat import Z3Solver
from conclave.language.model import Model
from conclave.language.properties import Scope
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.replay import replay
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.system import Predicate, TransitionSystem
from tests.engines.smt.breadth_first import explore, never_at, verdict
from tests.engines.smt.determinism import printed_with_any_hashes
from tests.engines.smt.mutants import PROPERTIES, Forwarding, Hasty, Talkative
from tests.engines.smt.sample_models import Elapsing, Standing, Token
from tests.random_cases import some

RINGS = ("original", "forwarding", "hasty", "talkative", "crash")


def rounds_of(system: TransitionSystem) -> RoundUnrolling:
    return RoundUnrolling(SystemCircuit(Encoding(system)), Z3Solver(Limits()))


def search(
    rounds: RoundUnrolling, predicate: Predicate, scope: Scope, depth: int, limits: Limits | None = None
) -> SymbolicResult:
    goal = SafetyGoal(rounds.system.encoding, predicate, scope)
    return BoundedSearch(goal, rounds, limits or Limits(), Effort()).search(depth)


def confirm(system: TransitionSystem, predicate: Predicate, result: SymbolicResult) -> None:
    """The run is one of the model, and its end is what the result says."""
    assert result.initial is not None
    trace = replay(system.model, result.initial, result.steps)
    assert (trace.fault is not None) == ("step is a fault" in result.reason)
    if trace.fault is None:
        value, fault = evaluate([predicate.value, predicate.error], system.encode(trace.states[-1]))
        assert bool(fault) == (result.outcome is Outcome.MODEL_ERROR)
        assert fault or not value


MODELS: dict[str, Model] = {
    "elapsing": Elapsing(n=2, most=2, crashes=1, restarts=1),
    "standing": Standing(n=2, crashes=1, restarts=1, losses=1),
    "standing unordered": Standing(n=2, duplicates=1, order=ANY),
    "original": ChangRoberts(n=3),
    "forwarding": Forwarding(n=3),
    "hasty": Hasty(n=3, identities=(3, 1, 2)),
    "talkative": Talkative(n=3, identities=(1, 2, 3)),
    "crash": ChangRoberts(n=2, crashes=1),
}

CASES = [(name, title) for name in MODELS for title in PROPERTIES if title != "few participants" or name in RINGS]


@pytest.mark.parametrize(("name", "title"), some(CASES, 6))
def test_outcome_is_that_of_breadth_first_search(name: str, title: str) -> None:
    prop = PROPERTIES[title]
    system = compile_model(MODELS[name], [prop])
    outcome, length = verdict(system, explore(system), system.predicates[0], prop.scope)
    found = search(rounds_of(system), system.predicates[0], prop.scope, 100)
    assert (found.outcome is Outcome.HOLDS) == (outcome is Outcome.HOLDS), found
    if length is not None:
        assert len(found.steps) >= length and (not found.is_shortest or len(found.steps) == length)
        confirm(system, system.predicates[0], found)


@pytest.mark.parametrize("name", some(["elapsing", "original", "forwarding", "hasty", "crash"], 3))
def test_every_state_is_reached(name: str) -> None:
    """Also where orders of steps are left out, in no more rounds than a shortest run has steps."""
    system = compile_model(MODELS[name], [])
    rounds, reached = rounds_of(system), explore(system)
    assert not reached.faulty, "a model error would be the answer to every question"
    for target in random.Random(7).sample(sorted(reached.distance), min(6, len(reached.distance))):
        found = search(rounds, never_at(system, target), Scope.ALWAYS, reached.distance[target])
        assert found.outcome is Outcome.VIOLATED
        assert found.initial is not None
        last = replay(system.model, found.initial, found.steps).states[-1]
        assert system.encode(last) == target


def test_the_end_of_all_runs_proves() -> None:
    system = compile_model(ChangRoberts(n=3), [PROPERTIES["one leader"]])
    found = search(rounds_of(system), system.predicates[0], Scope.ALWAYS, 30)
    assert found.outcome is Outcome.HOLDS
    assert "no run has more than" in found.reason


def test_infinite_runs_over_few_states_are_proved_by_enumeration() -> None:
    system = compile_model(Token())
    found = search(rounds_of(system), system.predicates[0], Scope.ALWAYS, 5)
    assert found.outcome is Outcome.HOLDS
    assert "reachable states are listed" in found.reason


def test_a_hard_query_falls_back_to_enumeration(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sat, "HARD_CONFLICTS", 1)
    system = compile_model(ChangRoberts(n=3), [PROPERTIES["one leader"]])
    found = search(rounds_of(system), system.predicates[0], Scope.ALWAYS, 100)
    assert (found.outcome, found.reason) == (Outcome.HOLDS, "all 150 reachable states are listed")


def test_the_solver_resumes_if_enumeration_is_incomplete(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sat, "HARD_CONFLICTS", 1)
    monkeypatch.setattr(bmc, "MAX_ENUMERATED", 30)
    system = compile_model(Forwarding(n=3), [PROPERTIES["one leader"]])
    assert search(rounds_of(system), system.predicates[0], Scope.ALWAYS, 20).outcome is Outcome.VIOLATED


@pytest.mark.soundness
def test_a_bound_alone_proves_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bmc, "MAX_FINAL_ENUMERATED", 100)
    system = compile_model(ChangRoberts(n=4), [PROPERTIES["one leader"]])
    found = search(rounds_of(system), system.predicates[0], Scope.ALWAYS, 2)
    assert (found.outcome, found.depth) == (Outcome.UNKNOWN, 2)
    assert "within 2 steps" in found.reason


@pytest.mark.parametrize(
    ("limits", "reason"), [(Limits(seconds=0.01), "out of time"), (Limits(memory=1), "out of memory")]
)
def test_limits_are_heeded(limits: Limits, reason: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bmc, "can_enumerate", lambda goal: False)
    system = compile_model(ChangRoberts(n=5, crashes=1), [PROPERTIES["one leader"]])
    found = BoundedSearch(
        SafetyGoal(Encoding(system), system.predicates[0], Scope.ALWAYS),
        RoundUnrolling(SystemCircuit(Encoding(system)), Z3Solver(limits)),
        limits,
        Effort(),
    ).search(100)
    assert found.outcome is Outcome.UNKNOWN
    assert reason in found.reason


ASK = """
from conclave.semantics.compiler.compile import compile_model
from tests.engines.smt.mutants import PROPERTIES, Forwarding
from tests.engines.smt.test_bmc import rounds_of, search
from conclave.language.properties import Scope
system = compile_model(Forwarding(n=3), [PROPERTIES["one leader"]])
found = search(rounds_of(system), system.predicates[0], Scope.ALWAYS, 12)
print(found.initial, *found.steps)
"""


def test_the_same_command_finds_the_same_run() -> None:
    """Always the same one, whatever the hashes of Python are."""
    runs = printed_with_any_hashes(ASK)
    assert len(runs) == 1
    assert "on_identity" in runs.pop()


class Fork(Model):
    """One branch takes four steps in a single round, then fails. The other takes one step in each round."""

    rounds = Param(2)
    fast = Var(Range(5))
    slow = Var(Range(rounds + 1))

    @rule(k=Range(4))
    def sprint(self, k: int) -> None:
        when(self.slow == 0 and self.fast == k)
        self.fast = k + 1

    @rule
    def walk(self) -> None:
        when(self.fast == 0 and self.slow < self.rounds)
        self.slow = self.slow + 1

    def is_safe(self) -> bool:
        return self.fast < 4


class HardSolver(Z3Solver):
    def is_sat(self, assumptions):
        if self.max_conflicts == sat.HARD_CONFLICTS:
            raise ConflictLimitReached("hard")
        return super().is_sat(assumptions)


@pytest.mark.parametrize("length", [2, 3, 4])
def test_enumerated_steps_do_not_count_as_checked_rounds(length: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """The unrolling was extended for another property, and enumeration stops early, at any depth."""
    system = compile_model(Fork(rounds=length))
    predicate = system.compile_predicate("is safe", Fork.is_safe)
    for max_states in range(1, 9):
        monkeypatch.setattr(bmc, "MAX_ENUMERATED", max_states)
        rounds = RoundUnrolling(SystemCircuit(Encoding(system)), HardSolver(Limits()))
        while rounds.extend():
            pass
        assert search(rounds, predicate, Scope.ALWAYS, 20).outcome is Outcome.VIOLATED, max_states
