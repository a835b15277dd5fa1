"""A parameter ``slips`` bounds the fault ``slip``, whether or not the model counts them itself."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import UNLIMITED, Election, Map, Model, Param, Range, Var, fault, rule, when
from conclave.checking.adapters.explorer.engine import ExplorerEngine
from conclave.loading.find_model import find_model
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.specs.election import termination
from tests.language.own_names import derive, meaning

pytestmark = pytest.mark.soundness


class Slippery(Model):
    """A node steps up, and may slip down."""

    Node = Range(2)
    slips = Param(0, "times that a node slips", least=0, unlimited=True)
    height = Map(Node, Range(3))

    @rule(i=Node)
    def up(self, i: int) -> None:
        when(self.height[i] < 2)
        self.height[i] += 1

    @fault(i=Node)
    def slip(self, i: int) -> None:
        when(self.height[i] > 0)
        self.height[i] = 0


class Counted(Slippery):
    """The same by hand."""

    slips_left = Var(Range(lambda m: max(m.slips, 0) + 1), initial=lambda m: max(m.slips, 0))

    @fault(i=Slippery.Node)
    def slip(self, i: int) -> None:
        when(self.height[i] > 0)
        if self.slips != UNLIMITED:
            when(self.slips_left > 0)
            self.slips_left -= 1
        self.height[i] = 0


def reachable(slips: int) -> int:
    """States of the model by a search that knows nothing of Conclave."""
    start = (0, 0, slips)
    found, waiting = {start}, [start]
    for a, b, left in waiting:
        after = [(a + 1, b, left)] * (a < 2) + [(a, b + 1, left)] * (b < 2)
        if left != 0:
            fewer = left - (left > 0)
            after += [(0, b, fewer)] * (a > 0) + [(a, 0, fewer)] * (b > 0)
        new = [state for state in dict.fromkeys(after) if state not in found]
        found.update(new)
        waiting += new
    return len(found)


@pytest.mark.parametrize("slips", [0, 1, 3, UNLIMITED])
@pytest.mark.parametrize("kind", [Slippery, Counted])
def test_a_parameter_bounds_a_fault(kind: type[Model], slips: int) -> None:
    model = kind(slips=slips)
    interpreter = Interpreter(model)
    seen = set(interpreter.initial_states())
    waiting = list(seen)
    for state in waiting:
        new = {one.state for one in interpreter.outcomes(state) if one.state is not None} - seen
        seen |= new
        waiting += new
    figures = ExplorerEngine().check(Request(model, "slippery", threads=1)).figures
    assert figures is not None
    assert figures.states == len(seen) == reachable(slips)


def test_a_self_limiting_fault_is_counted_once() -> None:
    system = compile_model(Counted(slips=3))
    ((_, (cell,)),) = [place for name, place in system.places.items() if name == "slips_left"]
    cells = [3 if one.number == cell else 1 for one in system.cells]
    updates = [one.updates[cell] for one in system.instances if system.rules[one.rule].name == "slip"]
    assert evaluate(updates, cells) == [2, 2]


class Frail(Election):
    """It overrides what a crash does, and does not count."""

    def is_leader(self, i: int) -> bool:
        return i == 0

    def leader_of(self, i: int) -> int | None:
        return 0

    @fault(i=Election.Node)
    def crash(self, i: int) -> None:
        when(self.alive[i])
        self.alive[i] = False


@pytest.mark.parametrize(("given", "crashed"), [({"crashes": 0}, 0), ({"crashes": 1}, 1), ({"crashes": 2}, 2)])
def test_a_crash_that_a_model_overrides_is_counted(given: dict[str, Any], crashed: int) -> None:
    model = Frail(n=3, restarts=UNLIMITED, **given)
    interpreter = Interpreter(model)
    (state,) = interpreter.initial_states()
    for count in range(4):
        outcomes = [one for one in interpreter.outcomes(state) if one.step.rule == "crash"]
        if not outcomes:
            assert count == crashed
            return
        assert outcomes[0].state is not None
        state = outcomes[0].state


def test_only_unlimited_faults_are_assumed_to_stop() -> None:
    bounded = termination(Frail(crashes=1))
    assert termination(Frail(crashes=2)) == bounded
    assert termination(Frail(crashes=UNLIMITED)) != bounded


COUNTING = {
    "compares": ("", "when(self.level[i] < self.slips)"),
    "in a helper": ("def may(self, i): return self.slips > self.level[i]", "when(self.may(i))"),
    "in a property": ("@property\n    def most(self): return self.slips", "when(self.level[i] < self.most)"),
    "budget": ("left = Map(Range(2), Range(slips + 1), initial=slips)", "when(self.left[i] > 0); self.left[i] -= 1"),
    "by a lambda": ("left = Map(Range(2), Range(3), lambda m: m.slips)", "when(self.left[i] > 0); self.left[i] -= 1"),
    "range": ("Allowed = Range(slips)", "when(self.level[i] in self.Allowed)"),
}
NOT_COUNTING = {
    "silent": ("", "pass"),
    "switch": ("", "when(self.slips != 0 and self.slips != UNLIMITED and 0 < self.slips)"),
    "ghost": ("seen = Var(Range(slips + 1))", "self.seen += 1"),
    "asks": ("", "when(self.slips_left <= self.slips)"),
}


@pytest.mark.parametrize("how", [*COUNTING, *NOT_COUNTING])
def test_a_fault_that_counts_by_itself_gets_no_second_counter(how: str) -> None:
    member, guard = (COUNTING | NOT_COUNTING)[how]
    fault = f"@fault(i=Range(2))\n    def slip(self, i):\n        {guard}\n        self.level[i] += 1"
    model = derive(Model, f"    slips = Param(1, 'slips')\n    {member}\n    {fault}")()
    assert len(meaning(model)) == (4 if how in COUNTING else 3)  # each of two nodes once, or one of them


def test_a_declared_counter_is_decremented_only_by_the_model() -> None:
    body = """
    slips = Param(1, "slips of node 0")
    slips_left = Var(Range(2), initial=slips)
    @fault(i=Range(2))
    def slip(self, i):
        when(self.level[i] == 0)
        if i == 0:
            when(self.slips_left > 0)
            self.slips_left -= 1
        self.level[i] = 1
"""
    assert len(meaning(derive(Model, body)())) == 4


@pytest.mark.parametrize(
    ("name", "fault"), [("kubernetes", "outage"), ("raft", "early_timeout"), ("raft", "take_over"), ("redlock", "jump")]
)
def test_a_shipped_fault_counts_if_another_rule_calls_it(name: str, fault: str) -> None:
    body = (
        f"    @fault(i=Base.{'Store' if fault == 'jump' else 'Node'})\n    def other(self, i):\n        self.{fault}(i)"
    )
    model = derive(find_model(name), body)(n=2, **{"party_cuts" if fault == "outage" else f"{fault}s": 1})
    interpreter, counter = Interpreter(model), list(model.variables).index(f"{fault}s_left")
    waiting = list(interpreter.initial_states())
    for state in waiting:
        outcomes = [one for one in interpreter.outcomes(state) if one.state is not None]
        if called := [one for one in outcomes if one.step.rule == "other"]:
            assert called[0].state[counter] == state[counter] - 1
            return
        waiting += [one.state for one in outcomes if one.state not in waiting]
    raise AssertionError("never enabled")
