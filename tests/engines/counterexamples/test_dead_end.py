"""Runs to states from which something cannot be reached any more."""

from __future__ import annotations

import pytest

from conclave import AG, EF, EX, Bool, Model, Var, atom, implies, recoverable, rule, when
from conclave.engines.counterexamples.confirm import confirm_dead_end
from conclave.engines.counterexamples.wording import explain_dead_end
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.properties import ReportHints
from conclave.language.steps import Step
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace


class Door(Model):
    """It can be opened and shut, until it is locked."""

    is_open = Var(Bool)
    is_locked = Var(Bool)

    @rule
    def move(self) -> None:
        when(not self.is_locked)
        self.is_open = not self.is_open

    @rule
    def lock(self) -> None:
        when(not self.is_open)
        self.is_locked = True

    def open_now(self) -> bool:
        return self.is_open

    def free(self) -> bool:
        return not self.is_locked


def run(*steps: str) -> Trace:
    model = Door()
    return replay(model, next(model.initial_states()), [Step(name, ()) for name in steps])


def test_a_dead_end_is_confirmed() -> None:
    claim = resolve_atoms(Door(), recoverable("open now"))
    confirm_dead_end(run("lock"), claim)
    assert explain_dead_end(run("lock"), claim, ReportHints()) == (
        "after step 1 there is no way left to a state where 'open now' holds"
    )
    with pytest.raises(ReplayError, match="the interpreter reaches it"):
        confirm_dead_end(run("move", "move"), claim)


def test_dead_end_must_satisfy_the_premise() -> None:
    claim = resolve_atoms(Door(), AG(implies(~atom("free"), EF("open now"))))
    confirm_dead_end(run("lock"), claim)
    assert explain_dead_end(run("lock"), claim, ReportHints()) == (
        "after step 1 there is no way left to a state where 'open now' holds"
    )
    with pytest.raises(ReplayError, match="does not hold"):
        confirm_dead_end(run(), claim)


def test_invariant_violation_is_confirmed() -> None:
    claim = resolve_atoms(Door(), AG("free"))
    confirm_dead_end(run("lock"), claim)
    assert explain_dead_end(run("lock"), claim, ReportHints()) == "after step 1 'free' does not hold"
    with pytest.raises(ReplayError, match="holds"):
        confirm_dead_end(run(), claim)


def test_property_has_its_own_wording() -> None:
    claim = resolve_atoms(Door(), recoverable(atom("open now")))
    telling = ReportHints(otherwise="nobody gets in", told_by=lambda m: "it is locked" if m.is_locked else "it is free")
    assert explain_dead_end(run("lock"), claim, telling) == "after step 1 nobody gets in: it is locked"
    assert explain_dead_end(run(), claim, telling) == "from the start nobody gets in: it is free"


def test_other_formulas_fail_at_the_start() -> None:
    claim = resolve_atoms(Door(), EX(EF("open now") & ~atom("free")))
    assert "fails in the initial state" in explain_dead_end(run(), claim, ReportHints())
