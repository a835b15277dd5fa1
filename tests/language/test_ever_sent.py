"""Links that forget nothing, beside links that hold copies and lose and double them step by step.

Both say the same of what nodes can do, although the one has no steps for losses and copies: that is what is tested
here, on small machines made by chance.
"""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import (
    ANY,
    UNLIMITED,
    Bool,
    Counter,
    Crashes,
    Formula,
    Map,
    Model,
    Network,
    Param,
    Range,
    Var,
    always_eventually,
    atom,
    check,
    eventually,
    eventually_always,
    fault,
    leads_to,
    receive,
    rule,
    temporal,
    until,
    when,
)
from conclave.base.errors import ModelMistake
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import BoolType, IntType
from conclave.language.model import State
from conclave.language.properties import Scope, is_checked_if_enabled
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.examples.raft import Raft, RaftBySets
from tests.random_cases import cases

SILENT = 2
"""In place of a word: nothing is said."""


class Machine(Crashes):
    """Two nodes with three states each. What they do, by themselves and on hearing a word, is in tables."""

    n = Param(2)
    Node = Crashes.Node
    State = Range(3)
    Word = Range(2)

    acts = Param((0,) * 9, "by state: whether there is a step, the next state, what is said")
    hears = Param((0,) * 18, "by state and word: whether it is heard, the next state, what is said")

    state = Map(Node, State, initial=[0, 1])

    @rule(i=Node)
    def act(self, i: int) -> None:
        at = 3 * self.state[i]
        when(self.acts[at] == 1)
        self.state[i] = self.acts[at + 1]
        if self.acts[at + 2] != SILENT:
            self.say(i, self.acts[at + 2])

    def hear(self, i: int, word: int) -> None:
        at = 6 * self.state[i] + 3 * word
        when(self.hears[at] == 1)
        self.state[i] = self.hears[at + 1]
        if self.hears[at + 2] != SILENT:
            self.say(i, self.hears[at + 2])

    def say(self, i: int, word: int) -> None:
        raise NotImplementedError

    def first(self) -> bool:
        return self.state[0] == 2

    def second(self) -> bool:
        return self.state[1] == 0

    @temporal
    def comes(self) -> Formula:
        return eventually(self.first)

    @temporal
    def comes_again(self) -> Formula:
        return always_eventually(self.second)

    @temporal
    def stays(self) -> Formula:
        return eventually_always(self.second)

    @temporal
    def follows(self) -> Formula:
        return leads_to(self.first, self.second)

    @temporal
    def comes_first(self) -> Formula:
        return until(~atom(self.second), self.first) | always_eventually(self.first)

    @property
    def told(self) -> tuple[int, ...]:
        return tuple(self.state[i] for i in self.Node)


class Said(Machine):
    """The network of the language."""

    net = Network(Machine.Node, carries=Machine.Word, order=ANY, losses=UNLIMITED, duplicates=UNLIMITED)

    def say(self, i: int, word: int) -> None:
        self.net.send(i, 1 - i, word)

    @receive(net)
    def on_word(self, i: int, sender: int, word: int) -> None:
        self.hear(i, word)


class Counted(Machine):
    """Up to two copies of each word are on their way to each node; they get lost and doubled one by one."""

    copies = Map(Machine.Node, Map(Machine.Word, Range(3)))

    def say(self, i: int, word: int) -> None:
        if self.is_alive(1 - i) and self.copies[1 - i][word] < 2:
            self.copies[1 - i][word] += 1

    @rule(i=Machine.Node, word=Machine.Word)
    def on_word(self, i: int, word: int) -> None:
        when(self.copies[i][word] > 0)
        self.copies[i][word] -= 1
        self.hear(i, word)

    @fault(i=Machine.Node, word=Machine.Word)
    def lose(self, i: int, word: int) -> None:
        when(self.copies[i][word] > 0)
        self.copies[i][word] -= 1

    @fault(i=Machine.Node, word=Machine.Word)
    def double(self, i: int, word: int) -> None:
        when(self.copies[i][word] == 1)
        self.copies[i][word] = 2

    def forget(self, i: int) -> None:
        self.copies[i] = (0, 0)


@st.composite
def tables(draw: st.DrawFn) -> dict[str, Any]:
    """What the nodes of a machine do."""
    row = st.tuples(st.sampled_from([1, 1, 0]), st.integers(0, 2), st.integers(0, 2))
    acts, hears = (draw(st.lists(row, min_size=size, max_size=size)) for size in (3, 6))
    flat = {name: tuple(x for row in rows for x in row) for name, rows in (("acts", acts), ("hears", hears))}
    return {**flat, "crashes": draw(st.integers(0, 1)), "restarts": draw(st.integers(0, 1))}


def seen(model: Machine) -> dict[Scope, set[Any]]:
    """How the nodes stand in the states in which properties are asked, by scope."""
    interpreter = Interpreter(model)
    rules = {one.name: one for one in model.rules}
    found: dict[Scope, set[Any]] = {scope: set() for scope in Scope}
    waiting = list(interpreter.initial_states())
    known: set[State] = set(waiting)
    while waiting:
        state = waiting.pop()
        outcomes = interpreter.outcomes(state)
        model.load(state)
        told = (*model.told, *(model.is_alive(i) for i in model.Node), model.crashes_left, model.restarts_left)
        for scope in Scope:
            if all(is_checked_if_enabled(rules[outcome.step.rule], scope) for outcome in outcomes):
                found[scope].add(told)
        fresh = {outcome.state for outcome in outcomes if outcome.state is not None} - known
        known |= fresh
        waiting += fresh
    return found


@settings(max_examples=cases(30))
@given(tables())
def test_states_are_those_of_links_with_copies(given: dict[str, Any]) -> None:
    assert seen(Said(**given)) == seen(Counted(**given))


@pytest.mark.middle
@settings(max_examples=cases(5))
@given(tables())
def test_runs_are_those_of_links_with_copies(given: dict[str, Any]) -> None:
    found, expected = (check(kind, **given) for kind in (Said, Counted))
    assert {one.property: one.outcome for one in found.verdicts} == {
        one.property: one.outcome for one in expected.verdicts
    }


@pytest.mark.middle
def test_raft_keeps_sent_messages() -> None:
    """As many states as where the model keeps sets by itself, and as many steps."""
    found, expected = (check(kind, n=3, properties="uniqueness") for kind in (Raft, RaftBySets))
    assert not found.violated and found.figures is not None and expected.figures is not None
    assert found.figures.states == expected.figures.states == 26_824
    assert found.figures.transitions == expected.figures.transitions


def test_properties_that_are_not_checked() -> None:
    """Whether all can still end well depends on what is lost for good, which no state says."""
    assert check(Raft, n=2, terms=1).left_out.keys() >= {"termination", "no dead end"}


def test_optional_deliveries_do_not_prevent_quiescence() -> None:
    """Both have stood in the only term, and nobody has heard anything."""
    violated = check(Raft, n=2, terms=1, properties=("agreement", "no stuck state")).violated
    assert [len(verdict.trace or ()) for verdict in violated.values()] == [2, 2]


class Mail(Crashes):
    """Node 0 writes once."""

    n = Param(2)
    written = Var(Bool)
    got = Var(Bool)
    net = Network(Crashes.Node, carries=Range(3), order=ANY, losses=UNLIMITED, duplicates=UNLIMITED)

    @rule
    def write(self) -> None:
        when(not self.written)
        self.written = True
        self.net.send(0, 1, 2)
        self.net.send(0, 1, 1)

    @receive(net)
    def read(self, i: int, sender: int, message: int) -> None:
        self.got = True

    def is_read(self) -> bool:
        return self.got

    @temporal
    def arrives(self) -> Formula:
        return eventually(self.is_read)


def possible(model: Model, *names: str) -> list[str]:
    """The steps after those named."""
    interpreter, state = Interpreter(model), next(model.initial_states())
    for name in names:
        after = next(one.state for one in interpreter.outcomes(state) if str(one.step) == name)
        assert after is not None
        state = after
    return [str(outcome.step) for outcome in interpreter.outcomes(state)]


def test_a_message_can_arrive_repeatedly_until_its_target_crashes() -> None:
    model = Mail(crashes=1, restarts=1)
    first, second = "read(i=1, sender=0, message=1)", "read(i=1, sender=0, message=2)"
    assert possible(model, "write()", second, second)[-2:] == [first, second]
    assert possible(model, "write()", "crash(i=1)", "restart(i=1)") == []


def test_a_message_may_never_arrive() -> None:
    verdict = check(Mail).violated["arrives"]
    assert verdict.trace is not None and verdict.trace.names == ["write()"]


class Curious(Mail):
    @rule(i=Mail.Node)
    def look(self, i: int) -> None:
        when(self.net.count(i, 1 - i) > 0)


class Strong(Mail):
    @receive(Mail.net, fair="strong")
    def read(self, i: int, sender: int, message: int) -> None:
        pass


class Prompt(Mail):
    @receive(Mail.net, prompt=True)
    def read(self, i: int, sender: int, message: int) -> None:
        pass


class Wordy(Crashes):
    net = Network(Crashes.Node, carries=Range(1001), order=ANY, losses=UNLIMITED, duplicates=UNLIMITED)


class Endless(Crashes):
    Term = Counter(spread=2)
    net = Network(Crashes.Node, carries=Term, order=ANY, losses=UNLIMITED, duplicates=UNLIMITED)


def test_messages_with_unbounded_counters_are_not_kept() -> None:
    assert not Endless().networks["net"].is_monotonic


@pytest.mark.parametrize(
    ("kind", "problem"),
    [
        (Curious, "self.net.count: net loses, duplicates and reorders messages without bound"),
        (Strong, 'read is fair="strong", but net loses'),
        (Prompt, "read is prompt, but net loses"),
        (Wordy, "1001 different messages"),
    ],
)
def test_unsupported_uses_are_rejected(kind: type[Model], problem: str) -> None:
    with pytest.raises(ModelMistake, match=problem) as found:
        check(kind)
    assert "duplicates= a number" in str(found.value)
    assert found.value.position is not None


def test_the_interpreter_rejects_link_queries_too() -> None:
    with pytest.raises(ModelMistake, match=r"self\.net\.between: net loses"):
        Mail().net.between(0, 1)


def test_values_of_a_link() -> None:
    of = SentSetType(IntType(0, 2), BoolType())
    assert of.size == len(set(of.values())) == 8
    assert all(of.join(of.split(value)) == value and value in of for value in of.values())
    assert (2, 1) not in of
    assert of.with_message((2,), 1) == (1, 2)
    assert of.show((1, 2)) == "{1, 2}"
