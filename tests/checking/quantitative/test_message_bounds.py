"""Messages and steps until a leader is agreed on: figures from the literature, hand counts, and what is unbounded."""

from __future__ import annotations

from dataclasses import replace
from fractions import Fraction
from functools import cache
from itertools import permutations

import pytest

from conclave import receive, when
from conclave.checking.quantitative.message_bounds import compute_costs, election_goal, message_weights, trace_cost
from conclave.checking.run_engine import run_engine
from conclave.engines.liveness.costs import bounds as engine
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.search.exploration import explore
from conclave.language.model import Model, State
from conclave.language.params import UNLIMITED
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts, Status
from conclave.models.lamport import Lamport
from conclave.regression.suites.compare import bounds_entry
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.results.costs import COST_KINDS, Cost
from conclave.semantics.results.verdict import Run
from conclave.specs.election import agreed
from tests.examples.runs import Resend, ResendStrongly, Ties
from tests.random_cases import large

MEMORY = 256 << 20


def counted(model: Model) -> Run:
    return run_engine(Request(model, "model", [], MEMORY, options={"count_messages": True}))


def costs(model: Model) -> dict[str, Cost]:
    return {cost.what: cost for cost in counted(model).costs}


class AllStand(ChangRoberts):
    """Chang and Roberts' election where nothing arrives before everybody has stood."""

    @receive(ChangRoberts.net)
    def on_identity(self, i: int, sender: int, candidate: int) -> None:
        when(all(self.status[j] != Status.NONPARTICIPANT for j in self.Node))
        super().on_identity(i, sender, candidate)


@pytest.mark.parametrize("n", [3, 4, large(5)])
def test_chang_roberts_over_all_orders(n: int) -> None:
    # worst: all stand, against the ring's direction in ascending order (CACM 22(5), 1979); best: the largest alone
    assert bounds_entry(counted(ChangRoberts(n=n)))["messages"] == [n, n * (n + 1) // 2]
    assert bounds_entry(counted(ChangRoberts(n=n, announcement=True)))["messages"] == [2 * n, n * (n + 1) // 2 + n]


@pytest.mark.middle
@pytest.mark.parametrize("n", [3, large(4), large(5)])
def test_chang_roberts_where_all_stand(n: int) -> None:
    found = costs(AllStand(n=n))
    assert found["messages"].fewest.value == 2 * n - 1
    assert found["messages"].most.value == n * (n + 1) // 2
    ascending = tuple(range(1, n + 1))
    assert bounds_entry(counted(AllStand(n=n, identities=ascending)))["messages"] == [2 * n - 1] * 2
    assert bounds_entry(counted(AllStand(n=n, identities=ascending[::-1])))["messages"] == [n * (n + 1) // 2] * 2


@pytest.mark.parametrize("n", [3, 4])
def test_chang_roberts_on_average_over_all_orders(n: int) -> None:
    # where all stand, the number of messages depends on the order alone; its mean is n times the n-th harmonic number
    runs = RunGraph(explore(Request(AllStand(n=n), memory=MEMORY), ()))
    goal = election_goal(runs.exploration.model)
    assert goal is not None
    runs.evaluate([goal])
    weights = message_weights(runs)
    totals = []
    for start in runs.graph.initial:
        found = engine.cost_bounds(
            replace(runs.graph, initial=runs.graph.initial[start : start + 1]),
            runs.values(goal).holds,
            edge_weights=weights,
            fairness=runs.fairness,
        )
        assert found.fewest_to_goal.value == found.most_to_goal.value == found.most.value
        totals.append(found.most.value)
    assert len(totals) == len(list(permutations(range(n))))
    harmonic = sum(Fraction(1, k) for k in range(1, n + 1))
    assert Fraction(sum(total or 0 for total in totals), len(totals)) == n * harmonic


@pytest.mark.parametrize("model", [Bully(n=3), Lamport(n=3, idle_ticks=0)], ids=["bully", "lamport"])
def test_a_graph_without_cycles_needs_no_search_for_sccs(model: Model, monkeypatch: pytest.MonkeyPatch) -> None:
    """The reference is a recursion over the interpreter's states."""
    interpreter = Interpreter(model)

    @cache
    def span(state: State, stops_if_agreed: bool) -> tuple[int, int]:
        outcomes = [one for one in interpreter.outcomes(state) if one.state is not None]
        if not outcomes or (stops_if_agreed and interpreter.evaluate(agreed, state)):
            return 0, 0
        totals = [len(one.sent) + rest for one in outcomes for rest in span(one.state, stops_if_agreed)]
        return min(totals), max(totals)

    monkeypatch.delattr(engine, "find_sccs")
    found = {cost.what: cost for cost in compute_costs(RunGraph(explore(Request(model, memory=MEMORY), ())))}
    (initial,) = interpreter.initial_states()
    for what, stops_if_agreed in (("messages", True), ("all messages", False)):
        assert (found[what].fewest.value, found[what].most.value) == span(initial, stops_if_agreed)


def test_bounds_are_attained_by_runs_that_the_interpreter_counts() -> None:
    for cost in costs(ChangRoberts(n=3, crashes=1)).values():
        for bound in (cost.fewest, cost.most, cost.fewest_in_vain, cost.most_in_vain):
            assert (bound.trace is None) == (bound.value is None)
            if bound.trace is not None:
                assert trace_cost(bound.trace, cost.what.removeprefix("all ")) == bound.value


def test_runs_without_a_leader_are_counted_separately() -> None:
    # by hand: of two nodes one goes down at once and the other stands alone: its message vanishes
    found = costs(ChangRoberts(n=2, identities=(1, 2), crashes=1))["messages"]
    assert (found.fewest_in_vain.value, found.fewest.value) == (1, 2)
    assert not costs(ChangRoberts(n=3))["messages"].most_in_vain.trace


def test_an_unbounded_cost_comes_with_a_loop() -> None:
    found = costs(Resend())["all messages"]
    assert found.until == "only optional steps are enabled"
    assert found.most.unbounded and found.most.fair
    assert found.most.trace is not None and found.most.trace.loop_start is not None
    assert found.fewest.value == 1
    assert bounds_entry(counted(Resend()))["all messages"] == [1, "unbounded"]


def test_fair_and_unfair_loops_are_distinguished() -> None:
    steps = costs(Ties())["all steps"]
    assert steps.most.unbounded and steps.most.fair
    assert costs(Resend(losses=UNLIMITED))["all steps"].most.fair
    assert not costs(ResendStrongly(losses=UNLIMITED))["all steps"].most.fair
    # three losses, each after a send, then one arrives
    assert costs(Resend(losses=3))["all steps"].most.value == 4 + 4


def test_a_search_that_is_not_complete_counts_nothing() -> None:
    model = ChangRoberts(n=13, identities=tuple(3 * i % 13 + 1 for i in range(13)))
    found = run_engine(Request(model, "model", ["uniqueness"], 8 << 20, options={"count_messages": True}))
    assert found.costs == ()
    assert "not counted: out of memory" in found.notes[-1]


def test_runs_of_an_election_count_up_to_agreement() -> None:
    runs = RunGraph(explore(Request(ChangRoberts(n=3), memory=MEMORY), ()))
    found = {cost.what: cost.until for cost in compute_costs(runs)}
    assert list(found) == list(COST_KINDS)
    assert found["steps"] == "all live nodes agree on a live leader"
