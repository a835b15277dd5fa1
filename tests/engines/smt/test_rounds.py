"""Runs in rounds: bits that no run has changed so far are constants, until one does."""

from __future__ import annotations

import pytest

from conclave import Bool, Model, Range, Var, invariant, rule, when
from conclave.engines.smt import rounds
from conclave.engines.smt.effort import BOUNDED, Effort
from conclave.engines.smt.symbolic_engines import SymbolicEngines
from conclave.language.properties import Scope, invariants_of
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.results.verdict import Outcome


class Bomb(Model):
    """Nothing but the clock moves for a long time."""

    clock = Var(Range(8))
    exploded = Var(Bool)

    @rule
    def tick(self) -> None:
        when(self.clock < 7)
        self.clock = self.clock + 1

    @rule
    def explode(self) -> None:
        when(self.clock == 7 and not self.exploded)
        self.exploded = True

    @invariant
    def quiet(self) -> bool:
        return not self.exploded

    @invariant
    def in_order(self) -> bool:
        return not self.exploded or self.clock == 7


@pytest.mark.parametrize("first", [1, 4, 100])
def test_a_bit_that_changes_late_is_no_constant(first: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rounds, "MIN_ROUNDS_FOR_CONSTANTS", first)
    model = Bomb()
    engines = SymbolicEngines(compile_model(model, invariants_of(model)))
    effort = Effort(20, rounds_only=True)
    quiet, in_order = (engines.check(one, Scope.ALWAYS, BOUNDED, effort) for one in engines.system.predicates)
    assert (quiet.outcome, len(quiet.steps)) == (Outcome.VIOLATED, 8)
    assert in_order.outcome is Outcome.HOLDS
