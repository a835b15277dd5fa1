"""Randomized rounds: chances counted by hand, and how far rounds drift apart."""

from __future__ import annotations

from collections.abc import Sequence
from fractions import Fraction
from itertools import product
from typing import Any

import pytest

from conclave import ANY, Election, check, rule
from conclave.models.randomized import Randomized, Status
from conclave.models.randomized_timed import RandomizedTimed
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.models.drawing import ends_with
from tests.models.verdicts import length_of_refutation, refuted, run_of
from tests.random_cases import large


def ends_of_first_round(model: Randomized, numbers: Sequence[int]) -> set[tuple[int | None, ...]]:
    """Whom the nodes may follow after a round in which they draw these numbers, over all interleavings.

    A node that finds a tie would draw again; it is stopped there.
    """
    ends = set()
    for state in ends_with(model, numbers):
        model.load(state)
        assert all(model.status[i] != Status.COUNTING for i in model.Node), "everybody has counted"
        ends.add(tuple(model.leader_of(i) for i in model.Node))
    return ends


@pytest.mark.parametrize(("n", "numbers", "chance"), [(2, 2, "1/2"), (2, 3, "2/3"), large(3, 2, "3/8"), (2, 1, "0")])
def test_chance_that_a_round_decides(n: int, numbers: int, chance: str) -> None:
    """n · Σ ((v - 1) / K)^(n - 1) / K, by the model itself: every draw, every interleaving."""
    decided = 0
    for drawn in product(range(1, numbers + 1), repeat=n):
        highest = [i for i in range(n) if drawn[i] == max(drawn)]
        leader = highest[0] if len(highest) == 1 else None
        assert ends_of_first_round(Randomized(n=n, numbers=numbers), drawn) == {(leader,) * n}
        decided += leader is not None
    k = numbers
    formula = n * sum((Fraction(v - 1, k) ** (n - 1) * Fraction(1, k) for v in range(1, k + 1)), Fraction(0))
    assert Fraction(decided, k**n) == formula == Fraction(chance)


@pytest.mark.parametrize("order", [{}, large({"order": ANY})])
@pytest.mark.middle
def test_rounds_drift_apart_by_one_at_most(order: dict[str, Any]) -> None:
    """So that rounds modulo two are enough: with five numbers, no two undecided nodes are ever further apart."""
    model = Randomized(n=3, rounds=5, numbers=1, **order)
    interpreter = Interpreter(model)
    seen = set(interpreter.initial_states())
    waiting = list(seen)
    drifts = set()
    while waiting:
        state = waiting.pop()
        model.load(state)
        drifts |= {(model.round[i] - model.round[j]) % 5 for i in model.Node for j in model.Node}
        for outcome in interpreter.outcomes(state):
            assert outcome.state is not None
            if outcome.state not in seen:
                seen.add(outcome.state)
                waiting.append(outcome.state)
    assert drifts == {0, 1, 4}


@pytest.mark.parametrize("given", [{"n": 2, "numbers": 4}, {"n": 3}, {"n": 3, "numbers": 3}, {"n": 3, "order": ANY}])
def test_only_infinitely_many_ties_prevent_termination(given: dict[str, Any]) -> None:
    run = run_of(Randomized(**given))
    assert {verdict.property for verdict in run.verdicts if verdict.outcome.value != "holds"} == {
        "termination",
        "recovery",
    }
    figures = run.figures
    assert figures is not None
    assert figures.terminal == given["n"], "an end for each leader"
    trace = run.verdict("termination").trace
    assert trace is not None
    assert trace.loop_start is not None, "the run goes on for ever"
    assert len(trace) > trace.loop_start
    assert any(step.step.rule == "draw" for step in trace.steps[trace.loop_start :])


@pytest.mark.parametrize(
    ("given", "broken"),
    [
        ({"n": 3, "crashes": 1}, "agreement"),
        ({"n": 3, "losses": 1}, "agreement"),
        ({"n": 2, "numbers": 3, "crashes": 1, "restarts": 1}, "uniqueness"),
        ({"n": 2, "duplicates": 1}, "agreement"),
        ({"n": 2, "numbers": 3, "duplicates": 1, "order": ANY}, "uniqueness"),
        ({"n": 2, "numbers": 3, "duplicates": 1, "order": ANY, "rounds": 3}, "uniqueness"),
    ],
)
def test_what_the_assumptions_are_needed_for(given: dict[str, Any], broken: str) -> None:
    assert length_of_refutation(Randomized(**given), broken) > 0


def test_three_round_numbers_identify_duplicates_on_fifo_links() -> None:
    assert refuted(Randomized(n=2, numbers=3, duplicates=1, rounds=3)) == {"termination", "recovery"}


class WithoutTies(RandomizedTimed):
    """Each node draws a number of its own."""

    @rule(i=Election.Node, prompt=True)
    def draw(self, i: int) -> None:
        super().draw(i, i + 1)


@pytest.mark.parametrize(("silence", "collect"), [(600, 300), (900, 500)])
def test_without_ties_a_failover_takes_two_rounds_and_the_silence_between_them(silence: int, collect: int) -> None:
    """In the worst case, the winner of a round crashes just after it has drawn."""
    run = check(WithoutTies, n=3, numbers=3, crashes=1, silence=silence, collect=collect, properties="recovery")
    assert run.failover.time == collect + silence + collect


def test_a_short_silence_is_shown_by_a_lost_contest_and_not_by_endless_ties() -> None:
    trace = check(RandomizedTimed, n=2, silence=400, properties="recovery").verdict("recovery").trace
    assert "beat" in [step.rule.name for step in trace.steps[trace.loop_start :]]
