"""Networks that split and heal, links that fail: what is on its way over them is lost, and detectors notice."""

from __future__ import annotations

from itertools import combinations
from typing import Any

import pytest

from conclave import (
    Bool,
    Election,
    Map,
    Network,
    Var,
    always,
    check,
    eventually,
    fault,
    invariant,
    override,
    receive,
    rule,
    temporal,
    when,
)
from conclave.base.errors import ModelMistake, UsageError
from conclave.language.partitions import Topology
from conclave.models.bully import Bully
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.trace import Trace
from tests import breadth_first
from tests.random_cases import large


class Greeting(Election):
    """Node 0 greets each of the others once."""

    greeted = Map(Election.Node, Bool)
    heard = Map(Election.Node, Bool)
    net = Network(Election.Node, carries=Bool)

    @rule(i=Election.Node)
    def greet(self, i: int) -> None:
        when(i > 0 and not self.greeted[i])
        self.greeted[i] = True
        self.net.send(0, i, True)

    @receive(net)
    def on_greeting(self, i: int, sender: int, message: bool) -> None:
        self.heard[i] = True

    def is_leader(self, i: int) -> bool:
        return i == 0

    def leader_of(self, i: int) -> int | None:
        return 0 if self.heard[i] or i == 0 else None


def run_of(model: Greeting, *names: str) -> Trace:
    """The run by these steps."""
    from conclave.semantics.traces.replay import replay

    interpreter, state = Interpreter(model), next(iter(model.initial_states()))
    initial, steps = state, []
    for name in names:
        outcome = next(outcome for outcome in interpreter.outcomes(state) if str(outcome.step) == name)
        assert outcome.state is not None
        steps.append(outcome.step)
        state = outcome.state
    return replay(model, initial, steps)


def test_messages_across_a_partition_are_lost_until_it_heals() -> None:
    model = Greeting(n=3, partitions=1)
    trace = run_of(model, "greet(i=1)", "partition(apart=1)", "greet(i=2)", "heal()")
    assert trace.steps[2].sent[0].vanished
    model.load(trace.states[2])
    assert model.suspects(1, 0) and model.suspects(0, 2) and not model.suspects(1, 2)
    assert model.net.count(0, 1) == 0  # it was on its way when the network split
    model.load(trace.states[-1])
    assert not model.suspects(1, 0)


def test_a_link_fails_in_one_direction() -> None:
    model = Greeting(n=2, broken_links=1)
    model.load(run_of(model, "link_fails(i=0, j=1)").states[-1])
    assert not model.reaches(0, 1) and model.reaches(1, 0)
    assert model.suspects(0, 1) and model.suspects(1, 0)  # no answer comes


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    "faults",
    [
        {"partitions": 1},
        {"broken_links": 2},
        large({"partitions": 1, "broken_links": 1, "crashes": 1}),
        large({"links": Topology.ANY, "broken_links": 1}),
    ],
)
def test_as_many_states_as_the_interpreter_finds(faults: dict[str, Any]) -> None:
    expected = breadth_first.search(Interpreter(Greeting(n=3, **faults)), (), 100_000)
    figures = check(Greeting(n=3, **faults)).figures
    assert figures is not None
    assert (figures.states, figures.transitions) == (expected.states, expected.transitions)


@pytest.mark.soundness
def test_every_topology_is_explored() -> None:
    """Links are there or not in both directions alike, and no run changes that."""
    model = Greeting(n=4, links=Topology.ANY)
    graphs = set()
    for state in model.initial_states():
        model.load(state)
        assert all(
            model.reaches(i, j) == model.reaches(j, i) and model.reaches(i, i) for i in range(4) for j in range(4)
        )
        graphs.add(frozenset((i, j) for i, j in combinations(range(4), 2) if model.reaches(i, j)))
    assert len(graphs) == 2**6
    assert "heal" not in {rule.name for rule in check(model).rules}
    with pytest.raises(UsageError, match="for 6 nodes at most, not for 7"):
        Greeting(n=7, links=Topology.ANY)


class Chained(Greeting):
    """What enough is for an election says the environment."""

    def can_elect(self) -> bool:
        return self.majority_is_up()


def test_a_majority_has_to_be_linked() -> None:
    """Nodes 0 and 1, 1 and 2 are linked: 1 reaches a majority, until it goes down, although two others are up."""
    model = Chained(n=3, links=Topology.ANY, crashes=1)
    states = []
    for state in model.initial_states():
        model.load(state)
        if [model.reaches(0, 1), model.reaches(1, 2), model.reaches(0, 2)] == [True, True, False]:
            states.append(state)
    (state,) = states
    model.load(state)
    assert model.can_elect()
    model.alive[1] = False
    assert not model.can_elect()
    model.alive[1], model.alive[0] = True, False
    assert model.can_elect()


@pytest.mark.soundness
def test_a_partition_gives_bully_two_leaders() -> None:
    found = check(Bully, properties="uniqueness", n=2, partitions=1).violated["uniqueness"]
    assert found.trace is not None
    assert "partition" in {step.rule.name for step in found.trace}


def test_zero_budgets_add_no_rules_or_state() -> None:
    request = Request(Greeting(n=3))
    assert not {"partition", "link_fails", "heal"} & {rule.name for rule in check(request.model).rules}


def test_disabled_partitions_cost_large_rings_nothing() -> None:
    """A split is one of 2 ** (n - 1), each of which would be compiled."""
    (partition,) = (rule for rule in Greeting(n=14).rules if rule.name == "partition")
    assert partition.parameters[0].type.size == 1


class Dug(Election):
    """A fault of its own breaks one link for good, perhaps while a partition has broken it, too."""

    is_dug = Var(bool)

    @fault
    def dig(self) -> None:
        when(not self.is_dug)
        self.is_dug = True
        self.break_link(0, 1)

    @invariant
    def stays_broken(self) -> bool:
        return not (self.is_dug and self.reaches(0, 1))

    def is_healed(self) -> bool:
        return self.reaches(1, 0) and (self.is_dug or self.reaches(0, 1))

    @temporal
    def others_heal(self) -> Any:
        return always(eventually(self.is_healed))


@pytest.mark.parametrize("faults", [{"partitions": 2}, {"broken_links": 2}])
def test_only_the_links_that_a_built_in_fault_has_broken_heal(faults: dict[str, int]) -> None:
    assert check(Dug, n=2, properties=("stays_broken", "others_heal"), **faults).holds


def test_a_partition_may_follow_a_permanent_break() -> None:
    model = Dug(n=2, partitions=1)
    model.dig()
    model.partition(1)
    assert not model.reaches(1, 0)


def test_a_partition_of_the_model_and_a_permanent_break_are_refused_together() -> None:
    class Both(Dug):
        @override
        @fault()
        def partition(self) -> None:
            self.break_link(1, 0)

    Both(n=2)
    with pytest.raises(ModelMistake, match="dig breaks links permanently"):
        Both(n=2, partitions=1)


def test_a_budget_of_cuts_does_not_change_what_a_majority_is() -> None:
    class Apart(Election):
        @override
        def has_link(self, i: int, j: int) -> bool:
            return i == j

    assert [Apart(cut_links=cuts).majority_is_up() for cuts in (0, 1)] == [False, False]
