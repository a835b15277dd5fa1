"""Nodes that stand still, and clocks that run fast or slow, beside what follows from their definition."""

from __future__ import annotations

from itertools import product
from typing import Any

import pytest

from conclave import Clocks, Map, Model, Optional, Range, Timer, Var, check, rule, when
from conclave.base.errors import UsageError
from conclave.language.params import UNLIMITED
from conclave.semantics.interpreter.interpreter import Interpreter
from tests import breadth_first
from tests.random_cases import large
from tests.semantics.compiler.comparing import difference

pytestmark = pytest.mark.soundness

TICKS = 2


class Alarms(Clocks):
    """Every node sets its clock to two ticks, and notes the true time at which it rings."""

    Now = Range(2 * TICKS + 3)
    now = Timer(most=2 * TICKS + 2, initial=2 * TICKS + 2)  # how much of true time is left
    alarm = Timer(Clocks.Node, most=TICKS, initial=TICKS)
    rang = Map(Clocks.Node, Optional(Now))

    @rule(i=Clocks.Node, prompt=True)
    def ring(self, i: int) -> None:
        when(self.alarm[i] == 0 and self.rang[i] is None)
        self.rang[i] = 2 * TICKS + 2 - self.now


def times(**environment: int) -> set[tuple[int, ...]]:
    """At which true times the clocks of the nodes ring, in all ways."""
    interpreter = Interpreter(Alarms(n=2, **environment))
    seen, waiting, found = set(), list(interpreter.initial_states()), set()
    place = list(interpreter.model.variables).index("rang")
    while waiting:
        state = waiting.pop()
        if state in seen:
            continue
        seen.add(state)
        if None not in state[place]:
            found.add(state[place])
        waiting.extend(o.state for o in interpreter.outcomes(state) if o.state is not None)
    return found


@pytest.mark.parametrize("drift", [0, 1, 2, 3])
def test_timers_expire_early_or_late_by_at_most_the_total_drift(drift: int) -> None:
    every = product(range(2 * TICKS + 3), repeat=2)
    assert times(drift=drift) == {(a, b) for a, b in every if abs(a - TICKS) + abs(b - TICKS) <= drift}


def test_a_paused_node_handles_its_timer_late() -> None:
    assert times() == {(TICKS, TICKS)}
    late = range(TICKS, 2 * TICKS + 3)
    assert times(pauses=1) == {(TICKS, at) for at in late} | {(at, TICKS) for at in late}


@pytest.mark.costly
@pytest.mark.parametrize(
    "environment",
    [{"drift": 2}, {"drift": UNLIMITED}, {"pauses": 1}, large({"pauses": UNLIMITED, "drift": 1, "crashes": 1})],
)
def test_all_engines_agree(environment: dict[str, Any]) -> None:
    model = Alarms(n=2, **environment)
    assert not difference(model, [], most=300)[0]
    expected = breadth_first.search(Interpreter(model), (), 100_000)
    figures = check(Alarms, n=2, **environment).figures
    assert figures is not None
    assert (figures.states, figures.transitions) == (expected.states, expected.transitions)


def test_zero_budgets_add_no_rules_or_state() -> None:
    run = check(Alarms, n=2)
    assert {rule.name for rule in run.rules} == {"ring", "tick"}
    (late,) = (rule for rule in Alarms(n=14).rules if rule.name == "miss_tick")
    assert late.parameters[0].type.size == 2, "nothing is compiled for clocks that run alike"


class Timeless(Clocks):
    """Nobody looks at a clock."""

    x = Var(Range(2))

    @rule(prompt=True)
    def up(self) -> None:
        when(self.x == 0)
        self.x = 1


class Leisurely(Clocks):
    """Time passes, but nothing is in a hurry, and the only clock is on the wall."""

    left = Timer(most=1, initial=1)


@pytest.mark.parametrize("kind", [Timeless, Leisurely])
@pytest.mark.parametrize("fault", ["pauses", "drift"])
def test_faults_that_would_change_nothing_are_refused(kind: type[Model], fault: str) -> None:
    with pytest.raises(UsageError, match=f"{fault} ha(s|ve) no effect on {kind.__name__}"):
        kind(**{fault: 1})
