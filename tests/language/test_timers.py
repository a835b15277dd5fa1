"""Timers run down together, hold no state of rest, and let prompt steps go first."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import (
    Bag,
    Map,
    Model,
    Network,
    Optional,
    Range,
    Record,
    Timer,
    Var,
    check,
    fault,
    invariant,
    receive,
    rule,
    when,
    within,
)
from conclave.base.errors import ModelMistake
from conclave.language.properties import invariants_of
from conclave.language.timers import bound_timers
from conclave.semantics.interpreter.interpreter import Interpreter
from tests import breadth_first
from tests.semantics.compiler.comparing import difference

pytestmark = [pytest.mark.soundness, pytest.mark.quick]


class Everywhere(Model):
    """Timers in every place that they may have, one of which runs from the start."""

    Node = Range(2)
    Row = Record(owner=Optional(Node), left=Timer(most=2))
    one = Timer(most=3, initial=3)
    each = Timer(Node, most=1)
    pairs = Map(Node, Timer(Node, most=2))
    row = Var(Row)
    spare = Var(Optional(Row))

    @rule(i=Node)
    def start(self, i: int) -> None:
        when(self.one == 2 and self.row.owner is None)
        self.each[i] = 1
        self.pairs[i][1 - i] = 2
        self.row = self.Row(owner=i, left=1)
        self.spare = self.row

    @invariant
    def is_known(self) -> bool:
        return self.one > 0 or self.each[0] + self.each[1] + self.pairs[0][1] + self.row.left == 0


def test_all_timers_count_down_together() -> None:
    interpreter = Interpreter(Everywhere())
    model, state = interpreter.model, next(iter(interpreter.initial_states()))
    seen = []
    for name in ("tick()", "start(i=0)", "tick()", "tick()"):
        outcome = next(outcome for outcome in interpreter.outcomes(state) if str(outcome.step) == name)
        assert outcome.state is not None
        state = outcome.state
        seen.append(dict(zip(model.variables, state, strict=True)))
    assert seen[1] == {
        "one": 2, "each": (1, 0), "pairs": ((0, 2), (0, 0)), "row": (0, 1), "spare": (0, 1),
    }  # fmt: skip
    assert seen[2] == {
        "one": 1, "each": (0, 0), "pairs": ((0, 1), (0, 0)), "row": (0, 0), "spare": (0, 0),
    }  # fmt: skip
    assert not interpreter.outcomes(state), "no timer runs any more: the model is at rest"


def test_compiled_as_interpreted() -> None:
    problem, figures = difference(Everywhere(), invariants_of(Everywhere()))
    assert not problem
    assert figures["states"] == 10


class Answer(Model):
    """Node 0 asks, and waits for the answer no longer than two ticks."""

    Node = Range(2)
    net = Network(Node, carries=Range(2))
    patience = Timer(Node, most=2)
    asked = Var(Range(2))
    answered = Var(Range(2))

    @rule
    def ask(self) -> None:
        when(self.asked == 0)
        self.asked = 1
        self.patience[0] = 2
        self.net.send(0, 1, 0)

    @receive(net)
    def on_message(self, i: int, sender: int, message: int) -> None:
        if i == 1:
            self.net.send(1, 0, 1)
        else:
            self.answered = 1

    @invariant
    def who_waits_in_vain_is_right(self) -> bool:
        return self.asked == 0 or self.patience[0] > 0 or self.answered == 1


class PromptAnswer(Answer):
    """Messages are faster than timers."""

    @receive(Answer.net, prompt=True)
    def on_message(self, i: int, sender: int, message: int) -> None:
        super().on_message(i, sender, message)


def test_a_timeout_is_never_wrong_if_messages_are_prompt() -> None:
    assert not check(PromptAnswer).violated
    wrong = check(Answer).violated["who waits in vain is right"]
    assert wrong.trace is not None
    assert [step.rule.name for step in wrong.trace] == ["ask", "tick", "tick"]


@pytest.mark.parametrize("kind", [Answer, PromptAnswer])
def test_as_many_states_as_the_interpreter_finds(kind: type[Model]) -> None:
    expected = breadth_first.search(Interpreter(kind()), (), 1000)
    figures = check(kind).figures
    assert figures is not None
    assert (figures.states, figures.transitions) == (expected.states, expected.transitions)


class Stuck(Model):
    """A prompt step that goes wrong is possible, too: time does not pass by it."""

    left = Timer(most=1, initial=1)
    x = Var(Range(1))

    @rule(prompt=True)
    def overflow(self) -> None:
        self.x += 1


def test_time_does_not_pass_by_a_mistake() -> None:
    interpreter = Interpreter(Stuck())
    assert [str(o.step) for o in interpreter.outcomes(next(iter(interpreter.initial_states())))] == ["overflow()"]
    assert not difference(Stuck(), [])[0]


class Counting(Model):
    """The algorithm counts for ever, and at once; the model looks at the first two numbers."""

    left = Timer(most=1, initial=1)
    x = Var(Range(2))

    @rule(prompt=True)
    def up(self) -> None:
        within(self.x < 1)
        self.x += 1


def test_time_does_not_pass_by_a_step_beyond_the_horizon() -> None:
    interpreter = Interpreter(Counting())
    (up,) = interpreter.outcomes(next(iter(interpreter.initial_states())))
    assert up.state is not None
    assert interpreter.outcomes(up.state) == []
    assert not difference(Counting(), [])[0]


def test_without_timers_there_is_no_time() -> None:
    class Timeless(Model):
        x = Var(Range(2))

        @rule(prompt=True)
        def up(self) -> None:
            when(self.x == 0)
            self.x = 1

    assert [rule.name for rule in Timeless().rules] == ["up"]


def test_a_rule_of_the_model_may_be_called_tick() -> None:
    class Clockwork(Model):
        left = Timer(most=1)

        @fault
        def tick(self) -> None:
            when(self.left == 0)
            self.left = 1

    assert [rule.name for rule in Clockwork().rules] == ["tick", "time_passes"]


@pytest.mark.parametrize(
    "declare",
    [
        lambda: Var(Optional(Timer(most=2))),  # type: ignore[arg-type]
        lambda: Bag(Record(left=Timer(most=2)), most=2),
        lambda: Network(Range(2), carries=Record(left=Timer(most=2))),
        lambda: Timer(most=0),
    ],
)
def test_a_timer_that_cannot_run_is_refused(declare: Any) -> None:
    made = type("Made", (Model,), {"x": declare()})
    with pytest.raises(ModelMistake) as caught:
        made()
    assert "imer" in caught.value.problem and caught.value.remedy and caught.value.position


def test_ticks_are_given_by_name() -> None:
    for wrong in ((3,), (Range(2), 3)):
        with pytest.raises(ModelMistake, match=r"write Timer\(most=3\)"):
            Timer(*wrong)  # type: ignore[call-overload]


@pytest.mark.parametrize("depth", [1, 2, 3])
def test_a_timer_takes_any_number_of_keys_and_runs_on_the_clock_of_the_first(depth: int) -> None:
    node = Range(2)
    model = type("Peers", (Model,), {"Node": node, "due": Timer(*[node] * depth, most=2, initial=2)})()
    assert [timer.clock for timer in bound_timers(model)] == sorted([0, 1] * 2 ** (depth - 1))
    figures = check(model).figures
    assert figures is not None and figures.states == 3


def test_a_prompt_rule_must_be_fair() -> None:
    with pytest.raises(ModelMistake, match="put off for ever"):
        rule(prompt=True, fair=None)(lambda self: None)
