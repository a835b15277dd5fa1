"""Nodes that are not alike: settings of their own, links that are cut for good, a thread that hangs."""

from __future__ import annotations

import pytest

from conclave import Bool, Election, Map, Model, Param, Range, Timer, invariant, rule, when
from conclave.errors import ModelMistake, UsageError
from conclave.language.parameter_text import parse_parameters, title_of
from conclave.language.properties import invariants_of
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.semantics.compiler.comparing import difference


class Waiting(Election):
    """Each node waits for as long as its own setting says, then leads; a half of it gives up again."""

    claims = ()
    patience = Param(2, "ticks", per=Election.Node, least=1, most=5)
    left = Timer(Election.Node, most=lambda m: max(m.patience))
    waits = Map(Election.Node, Bool)
    led = Map(Election.Node, Range(3))  # not yet, leads, has led

    @rule(i=Election.Node)
    def begin(self, i: int) -> None:
        when(not self.waits[i])
        self.waits[i] = True
        self.left[i] = self.patience[i]

    @rule(i=Election.Node, prompt=True)
    def lead(self, i: int) -> None:
        when(self.waits[i] and self.left[i] == 0 and self.led[i] == 0)
        self.led[i] = 1

    @rule(i=Election.Node, prompt=True, may_hang=True)
    def give_up(self, i: int) -> None:
        when(self.led[i] == 1)
        self.led[i] = 2

    def is_leader(self, i: int) -> bool:
        return self.led[i] == 1

    def leader_of(self, i: int) -> int | None:
        return None

    @invariant
    def patient(self) -> bool:
        return all(self.left[i] <= self.patience[i] for i in self.Node)


@pytest.mark.parametrize("words", [["n=2", "patience=3,1"], ["n=2", "hangs=1"], ["n=2", "cut_links=1", "patience=1"]])
def test_compiled_as_interpreted(words: list[str]) -> None:
    model = Waiting(**parse_parameters(Waiting, words))
    problem, figures = difference(model, invariants_of(model), most=150)
    assert not problem
    assert figures["steps"] > 30


def test_a_per_node_parameter_takes_one_value_or_one_for_each() -> None:
    one, each = Waiting(n=3, patience=4), Waiting(**parse_parameters(Waiting, ["patience=4,1,2", "n=3"]))
    assert (one.patience, each.patience) == ((4, 4, 4), (4, 1, 2))
    assert (title_of("waiting", one), title_of("waiting", each)) == (
        "waiting n=3 patience=4",
        "waiting patience=4,1,2 n=3",
    )
    with pytest.raises(UsageError, match="one value for all, or 3 separated by commas, not 2"):
        Waiting(n=3, patience=(4, 1))
    with pytest.raises(UsageError, match="from 1 to 5, or one for each node"):
        Waiting(**parse_parameters(Waiting, ["patience=4,9,1"]))
    with pytest.raises(ModelMistake, match="give the value of one node"):
        Param((1, 2), per=Election.Node)


def test_a_hung_node_takes_its_other_steps_and_time_passes() -> None:
    model = Waiting(n=1, hangs=1, patience=1)
    interpreter, state = Interpreter(model), model.dump()
    for wanted in ("begin", "tick", "lead", "hang"):
        state = next(o.state for o in interpreter.outcomes(state) if o.step.rule == wanted)  # type: ignore[assignment]
    assert {outcome.step.rule for outcome in interpreter.outcomes(state)} == {"stop_hanging"}


def test_hangs_without_a_thread_that_may_hang_are_refused() -> None:
    class Whole(Waiting):
        @rule(i=Election.Node)
        def give_up(self, i: int) -> None:
            when(self.led[i] == 1)
            self.led[i] = 2

    with pytest.raises(UsageError, match="may_hang=True"):
        Whole(hangs=1)


def test_a_cut_link_stays_cut() -> None:
    model = Waiting(n=3, cut_links=2, broken_links=1)
    model.cut_link(0, 1)
    model.link_fails(1, 2)
    assert not model.reaches(0, 1) and not model.reaches(1, 2) and model.reaches(1, 0)
    assert not model.are_linked(1, 0) and model.majority_is_up()
    model.heal()
    assert not model.reaches(0, 1) and model.reaches(1, 2)
    model.cut_link(2, 0)
    assert not model.majority_is_up() or model.are_linked(1, 2)


def test_a_per_node_parameter_needs_nodes_from_0() -> None:
    class Odd(Model):
        Node = Range(1, 3)
        speed = Param(1, per=Node)

    with pytest.raises(ModelMistake, match="where Node = Range"):
        Odd()
