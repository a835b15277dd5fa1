"""``por`` asks the explorer if its proof is costly, and gives the same verdicts whoever answers."""

import pytest

from conclave import check
from conclave.checking.adapters.por import engine
from conclave.checking.run_engine import run_engine
from conclave.engines.confluence import reduction
from conclave.engines.search import exploration
from conclave.engines.search.memory import state_graph
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from tests.engines.confluence.protocols import protocol
from tests.generation.drawing import strategy_of
from tests.generation.examples import map_examples
from tests.random_cases import cases
from tests.random_models import RandomModel


@pytest.fixture
def costly(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reduction, "COSTLY_NODES", 0)


def is_given_up(run: Run) -> bool:
    return any("would take longer" in note for note in run.notes)


@pytest.mark.usefixtures("costly")
def test_the_explorer_answers_if_there_are_few_states() -> None:
    run = check("chang-roberts", n=4, engine="por")
    truth = check("chang-roberts", n=4, engine="explorer")
    assert is_given_up(run) and run.holds
    assert run.figures.states == truth.figures.states

    reduced = check("chang-roberts", n=4, engine="por", options={"reduced_only": True})
    assert not is_given_up(reduced) and reduced.figures.states < truth.figures.states


@pytest.mark.usefixtures("costly")
def test_the_proof_goes_on_if_there_are_many_states() -> None:
    """The explorer would find 6 566 016."""
    run = check("franklin", n=6, engine="por", properties="uniqueness")
    assert not is_given_up(run) and run.holds
    assert run.figures.states < 10_000


@pytest.mark.costly
@pytest.mark.usefixtures("costly")
@pytest.mark.parametrize("is_brief", [False, True])
@pytest.mark.soundness
def test_random_protocols(is_brief: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    if is_brief:  # the explorer's attempt ends at its first report
        monkeypatch.setattr(exploration, "_FIRST_SLICE", 1e-6)
        monkeypatch.setattr(engine, "_FEW_STATES", 0.5)
    map_examples(compare, strategy_of(protocol), seeds=range(is_brief, cases(16), 2))


def compare(made: RandomModel) -> None:
    request = Request(made.model(), memory=1 << 30, threads=1, max_states=100_000)
    run = run_engine(request, "por")
    truth = run_engine(request.with_options({"exhaustive": True}), "explorer")
    for verdict in run.verdicts:
        expected = truth.verdict(verdict.property).outcome
        assert verdict.outcome is expected or Outcome.UNKNOWN in (verdict.outcome, expected)


def test_stubborn_sets_and_temporal_properties_share_one_graph(monkeypatch: pytest.MonkeyPatch) -> None:
    graphs = []
    build = state_graph.build_graph

    def spy(*arguments):
        graphs.append(build(*arguments))
        return graphs[-1]

    monkeypatch.setattr(state_graph, "build_graph", spy)
    assert check("chang-roberts", n=4, engine="por", properties="termination").holds
    assert len(graphs) == 1
