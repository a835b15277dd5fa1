"""ZooKeeper's election: who wins, and how others join."""

from __future__ import annotations

from typing import Any

import pytest

from conclave.base.errors import UsageError
from conclave.models.zookeeper import State, Zookeeper
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.models.verdicts import length_of_refutation, refuted
from tests.random_cases import large


def leaders_in_the_end(model: Zookeeper) -> set[int | None]:
    """Whom all follow in the states in which nothing can happen any more."""
    interpreter = Interpreter(model)
    waiting = list(interpreter.initial_states())
    seen, found = set(waiting), set()
    while waiting:
        state = waiting.pop()
        outcomes = interpreter.outcomes(state)
        for outcome in outcomes:
            assert outcome.state is not None, outcome.fault
            if outcome.state not in seen:
                seen.add(outcome.state)
                waiting.append(outcome.state)
        if not outcomes:
            model.load(state)
            (leader,) = {model.leader_of(i) for i in model.Node if model.alive[i]}
            found.add(leader)
    return found


@pytest.mark.parametrize(
    ("given", "leaders"),
    [
        ({"n": 2}, {1}),
        large({"n": 3, "room": 1}, {1, 2}),  # 1 if server 2 starts late
        ({"n": 2, "zxids": (1, 0)}, {0}),
        ({"n": 3, "led": True, "crashes": 1}, {1, 2}),
    ],
)
def test_the_best_vote_wins(given: dict[str, Any], leaders: set[int]) -> None:
    assert leaders_in_the_end(Zookeeper(**given)) == leaders


def test_a_restarted_server_joins_the_leader_of_a_majority() -> None:
    model = Zookeeper(n=3, led=True, crashes=1, restarts=1)
    model.crash(0)
    model.restart(0)
    model.look(0)
    answers = {}
    for i in (1, 2):
        (question,) = model.net.between(0, i)
        model.on_looking(i, 0, question)
        (answers[i],) = model.net.between(i, 0)
    model.on_answer(0, 1, answers[1])
    assert model.state[0] == State.LOOKING
    model.on_answer(0, 2, answers[2])
    assert model.state[0] == State.FOLLOWING
    assert model.leader_of(0) == 2


@pytest.mark.parametrize(
    "given", [large({"partitions": 1}), large({"losses": 1}), large({"final_wait": False}), {"led": True, "crashes": 1}]
)
def test_all_holds_while_disks_keep_their_logs(given: dict[str, Any]) -> None:
    assert refuted(Zookeeper(n=3, **given)) <= {"validity"}


@pytest.mark.middle
def test_a_leader_without_its_log_is_elected_again() -> None:
    """It crashes, comes back, looks for a leader and asks two, who both answer that it is the one."""
    model = Zookeeper(n=3, led=True, crashes=1, restarts=1, disk=False)
    assert length_of_refutation(model, "no follower is ahead") == 7


@pytest.mark.parametrize("zxids", [(1, 0), (0, 1, -1)])
def test_every_server_has_a_log(zxids: tuple[int, ...]) -> None:
    with pytest.raises(UsageError, match="each of the 3 servers"):
        Zookeeper(n=3, zxids=zxids)
