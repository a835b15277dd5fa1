"""A run refutes a property of states only if the interpreter sees that it does."""

from __future__ import annotations

import pytest

from conclave import Counter as Endless
from conclave import Map, Range, rule, when
from conclave.language.model import Model
from conclave.language.properties import Property, Scope, told_by
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.model_properties import state_properties
from conclave.semantics.results.refutation import confirm_violation, describe_violation
from conclave.semantics.results.verdict import Outcome, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace
from tests.examples.coin import Counter, Greedy

pytestmark = pytest.mark.soundness


def run_of(model: Model, *names: str) -> Trace:
    """The run with these steps out of the first initial state."""
    interpreter = Interpreter(model)
    initial = state = next(model.initial_states())
    steps = []
    for name in names:
        outcome = next(one for one in interpreter.outcomes(state) if str(one.step) == name)
        assert outcome.state is not None
        state = outcome.state
        steps.append(outcome.step)
    return replay(model, initial, steps)


def named(model: Model, name: str) -> Property:
    return next(one for one in state_properties(model) if one.name == name)


def test_a_run_to_a_violation() -> None:
    model = Greedy(n=2)
    verdict = confirm_violation(
        VerdictBuilder("engine", model), named(model, "uniqueness"), run_of(model, "claim(i=0)", "claim(i=1)")
    )
    assert verdict.outcome is Outcome.VIOLATED
    assert verdict.reason == "After 2 steps (a shortest counterexample): nodes 0 and 1 lead."
    assert verdict.position is not None and verdict.position.file.endswith("coin.py")


def test_a_run_to_a_state_in_which_the_property_holds() -> None:
    model = Greedy(n=2)
    with pytest.raises(ReplayError, match="a violation of uniqueness where the interpreter sees none"):
        confirm_violation(VerdictBuilder("engine", model), named(model, "uniqueness"), run_of(model, "claim(i=0)"))


@pytest.mark.parametrize("name", ["agreement", "no stuck state"])
def test_a_run_to_a_state_outside_the_scope(name: str) -> None:
    model = Greedy(n=2)
    with pytest.raises(ReplayError, match=f"{name} is not asked in a state where claim"):
        confirm_violation(VerdictBuilder("engine", model), named(model, name), run_of(model))


def test_a_run_to_a_state_in_which_the_property_raises() -> None:
    model = Counter(most=3)
    verdict = confirm_violation(VerdictBuilder("engine", model), named(model, "divides"), run_of(model, "up()", "up()"))
    assert verdict.outcome is Outcome.MODEL_ERROR
    assert "division by zero" in verdict.reason


class Terms(Model):
    """Two nodes whose terms grow side by side."""

    Node = Range(2)
    Term = Endless(spread=1)
    term = Map(Node, Term)

    @rule(i=Node)
    def grow(self, i: int) -> None:
        when(self.term[i] <= self.term[1 - i])
        self.term[i] += 1


def test_a_state_is_described_with_absolute_counters() -> None:
    trace = run_of(Terms(), "grow(i=0)", "grow(i=1)", "grow(i=1)")
    level = told_by(lambda m: f"terms {m.term[0]} and {m.term[1]}")(lambda m: False)
    one = Property("level", Scope.ALWAYS, level)
    assert describe_violation(one, trace, is_shortest=False) == "After 3 steps: terms 1 and 2."
