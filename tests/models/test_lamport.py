"""Lamport's: what the literal retelling breaks, and what the total order mends."""

from __future__ import annotations

import re
from typing import Any

import pytest

from conclave import ANY, UNLIMITED
from conclave.language.model import State
from conclave.models.lamport import Lamport, LamportLiteral, Status
from conclave.models.plain.lamport import PlainLamport
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.models.verdicts import length_of_refutation, refuted, run_of
from tests.random_cases import large


def reachable(model: PlainLamport) -> dict[State, bool]:
    """Every reachable state, by the interpreter, and whether nothing but faults can happen in it."""
    interpreter = Interpreter(model)
    faults = {"tick", "crash", "restart", "lose", "duplicate", "suspect_wrongly"}
    found: dict[State, bool] = {}
    waiting = list(interpreter.initial_states())
    while waiting:
        state = waiting.pop()
        if state in found:
            continue
        outcomes = interpreter.outcomes(state)
        found[state] = all(outcome.step.rule in faults for outcome in outcomes)
        for outcome in outcomes:
            assert outcome.state is not None, outcome.fault
            waiting.append(outcome.state)
    return found


def final_statuses(model: PlainLamport) -> set[tuple[Status, ...]]:
    """What the nodes may be in the end."""
    statuses = set()
    for state, is_quiescent in reachable(model).items():
        if is_quiescent:
            model.load(state)
            statuses.add(tuple(sorted((model.status[i] for i in model.Node), key=lambda status: status.value)))
    return statuses


def test_taken_literally_both_win_or_neither() -> None:
    """Equal timestamps: two winners. Clocks that move on: two who wait for each other. And what was meant."""
    assert final_statuses(LamportLiteral(n=2, idle_ticks=0)) == {
        (Status.LEADER, Status.LEADER),
        (Status.FOLLOWER, Status.LEADER),
    }
    assert (Status.WAITING, Status.WAITING) in final_statuses(LamportLiteral(n=2, idle_ticks=2))


def after(model: PlainLamport, *names: str) -> PlainLamport:
    """The model after the steps named, from its only initial state."""
    interpreter = Interpreter(model)
    (state,) = interpreter.initial_states()
    for name in names:
        # a step names times by how far they are ahead of the lowest
        outcomes = {re.sub(r", time=\d+", "", str(one.step)): one.state for one in interpreter.outcomes(state)}
        following = outcomes[name]
        assert following is not None
        state = following
    model.load(state)
    return model


BOTH_STAND = ("stand(i=0)", "stand(i=1)")
BOTH_HEAR = tuple(f"on_message(i={i}, sender={1 - i}, message=(kind=CANDIDATE))" for i in (0, 1))


def test_equal_timestamps_make_two_winners() -> None:
    model = after(LamportLiteral(n=2), *BOTH_STAND, *BOTH_HEAR, "win(i=0)", "win(i=1)")
    assert model.is_leader(0)
    assert model.is_leader(1)


def test_clocks_that_move_on_make_no_winner() -> None:
    model = LamportLiteral(n=2, idle_ticks=2)
    objections = [f"on_message(i={i}, sender={1 - i}, message=(kind=OBJECTION))" for i in (0, 1)]
    after(model, *BOTH_STAND, "tick(i=0)", "tick(i=1)", *BOTH_HEAR, *objections)
    assert model.status[0] == model.status[1] == Status.WAITING


def test_of_equal_timestamps_the_higher_node_wins() -> None:
    model = after(Lamport(n=2), *BOTH_STAND, *BOTH_HEAR)
    assert [model.status[i] for i in (0, 1)] == [Status.WAITING, Status.CANDIDATE]


@pytest.mark.parametrize("given", [{"n": 2}, large({"n": 3, "idle_ticks": 0})])
def test_a_total_order_leaves_one_leader_and_followers(given: dict[str, int]) -> None:
    followers = [Status.FOLLOWER] * (given["n"] - 1)
    assert final_statuses(Lamport(**given)) == {(*followers, Status.LEADER)}


@pytest.mark.parametrize(
    "given",
    [
        large({"n": 3, "order": ANY}),
        {"n": 3, "crashes": 1},
        {"n": 2, "duplicates": 2, "order": ANY},
        {"n": 2, "crashes": 2, "restarts": 2},
        large({"n": 2, "crashes": 1, "restarts": 1, "order": ANY, "duplicates": 1}),
    ],
)
def test_with_perfect_time_outs_everything_holds(given: dict[str, Any]) -> None:
    run = run_of(Lamport(**given))
    assert run.holds
    if "order" not in given:
        assert not run.verdict("uniqueness").horizon


@pytest.mark.middle
def test_clocks_that_count_on_never_make_two_leaders() -> None:
    run = run_of(Lamport(n=2, crashes=UNLIMITED, restarts=UNLIMITED), "uniqueness", "validity")
    assert run.holds
    assert run.verdict("uniqueness").horizon, "clocks grow apart without end while a node is down"


@pytest.mark.parametrize(
    ("given", "broken"),
    [
        ({"n": 2, "wrong_suspicions": 1}, "uniqueness"),
        ({"n": 2, "losses": 2}, "uniqueness"),
        ({"n": 3, "losses": 1}, "agreement"),
    ],
)
def test_what_the_assumptions_are_needed_for(given: dict[str, int], broken: str) -> None:
    assert length_of_refutation(Lamport(**given), broken) > 0


def test_one_loss_does_not_make_two_leaders() -> None:
    assert not refuted(Lamport(n=3, losses=1), "uniqueness")
