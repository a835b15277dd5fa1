"""Looking ahead: the nearest state, by an exhaustive look of another kind; elections; and when it gives up."""

from __future__ import annotations

import pytest

from conclave.command.reports.graphs.small_graph import reachable_graph
from conclave.command.reports.live.simulator import StepSimulator, look_ahead, new_leader_goal
from tests.command.reports.examples import Hasty, depths


@pytest.mark.parametrize("group", ["1 leads", "0 and 1 lead"])
def test_the_nearest_state(group: str) -> None:
    """The distance in the whole graph, which another function builds, is the length of the way found."""
    model = Hasty(n=2, crashes=1)
    graph = reachable_graph(model)
    nearest = min(depth for depth, node in zip(depths(graph), graph.vertices, strict=True) if node.group == group)
    walk = StepSimulator(model)
    wanted = {state for state, node in zip(graph.states, graph.vertices, strict=True) if node.group == group}
    found = look_ahead(walk, walk.initial[0], lambda state: state in wanted, 60)
    assert found.steps is not None
    assert len(found.steps) == nearest
    assert walk.trace(0, found.steps).states[-1] in wanted


def test_the_next_election() -> None:
    walk = StepSimulator(Hasty(n=2))
    start = walk.initial[0]
    found = look_ahead(walk, start, new_leader_goal(walk, start), 60)
    assert found.steps == ["ask(i=0)", "win(i=0)"]
    led = walk.trace(0, found.steps).states[-1]
    again = look_ahead(walk, led, new_leader_goal(walk, led), 60)
    assert again.steps == ["ask(i=1)", "win(i=1)"]


def test_unreachable_goal_gives_an_exhaustive_result() -> None:
    walk = StepSimulator(Hasty(n=2))
    found = look_ahead(walk, walk.initial[0], lambda state: False, 60)
    assert (found.steps, found.is_exhaustive, found.explored) == (None, True, len(reachable_graph(Hasty(n=2)).vertices))


def test_search_stops_at_its_limit() -> None:
    walk = StepSimulator(Hasty(n=4))
    found = look_ahead(walk, walk.initial[0], lambda state: False, 60, max_states=100)
    assert (found.steps, found.is_exhaustive) == (None, False)
    assert 100 < found.explored < 200
    assert look_ahead(walk, walk.initial[0], lambda state: False, 0).is_exhaustive is False


def test_predicate_with_a_model_error_is_neither_true_nor_false() -> None:
    walk = StepSimulator(Hasty(n=2))

    def fails(model: Hasty) -> bool:
        return model.leader[7] is None

    assert not walk.has_value(fails, True, walk.initial[0])
    assert not walk.has_value(fails, False, walk.initial[0])
    assert walk.has_value(lambda model: model.leader[0] is None, True, walk.initial[0])
