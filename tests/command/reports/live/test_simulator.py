"""Walking through a model: what is possible is what the interpreter says, and steps go by their names."""

from __future__ import annotations

import pytest

from conclave import UNLIMITED
from conclave.base.errors import UsageError
from conclave.command.reports.live.simulator import StepSimulator
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.command.reports.examples import Hasty, two_leaders


def test_enabled_steps() -> None:
    walk = StepSimulator(Hasty(n=3, crashes=1))
    trace = walk.trace(0, ["ask(i=0)", "crash(i=2)"])
    possible = walk.enabled_steps(trace.states[-1])
    outcomes = Interpreter(walk.model).outcomes(trace.states[-1])
    assert [(one.step, one.state) for one in possible] == [(o.step, o.state) for o in outcomes]
    told = {one["name"]: one for one in map(walk.step_json, possible)}
    win = told["win(i=0)"]
    assert win["node"] == "0"
    assert win["effects"] == [
        "sends WON, who=0 to 1",
        "sends WON, who=0 to 2 (lost: the receiver is down or unreachable)",
        "leader[0]: none → 0",
    ]
    assert win["doc"] == "Nobody has objected so far."


def test_trace_from_step_names() -> None:
    assert StepSimulator(Hasty(n=3)).trace(0, two_leaders().names).states == two_leaders().states


@pytest.mark.parametrize(
    ("initial", "names", "words"),
    [
        (0, ["win(i=0)"], "step 1, win"),
        (0, ["ask(i=0)", "<script>"], "step 2, <script>, is not possible"),
        (7, [], "no initial state 7"),
        (-1, [], "no initial state -1"),
    ],
)
def test_invalid_trace_is_rejected(initial: int, names: list[str], words: str) -> None:
    with pytest.raises(UsageError, match=words):
        StepSimulator(Hasty(n=2)).trace(initial, names)


def test_initial_states_have_distinct_descriptions() -> None:
    walk = StepSimulator(ChangRoberts(n=3))
    words = walk.describe_initial_states()
    assert len(words) == len(set(words)) == 6
    assert words[0] == "identity: 0: 1, 1: 2, 2: 3"
    assert StepSimulator(Hasty(n=2)).describe_initial_states() == ["the initial state"]
    assert walk.trace_json(walk.trace(4, [])) == {"initial": 4, "steps": []}


def test_a_run_that_is_back_in_an_earlier_state_is_a_loop() -> None:
    walk = StepSimulator(Hasty(n=2, crashes=UNLIMITED, restarts=UNLIMITED))
    names = ["ask(i=0)", "crash(i=1)", "restart(i=1)", "crash(i=1)"]
    assert [walk.trace(0, names[:k]).loop_start for k in range(5)] == [None, None, None, None, 2]
