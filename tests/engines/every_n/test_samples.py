"""A sample has only reachable states, and all of them if there are few."""

from __future__ import annotations

import pytest
from hypothesis import HealthCheck, settings

from conclave import Anything, Bool, Map, Range, rule, when
from conclave.base.deadline import GaveUp, under_deadline
from conclave.base.errors import ModelMistake
from conclave.engines.every_n.diagnosis import samples
from conclave.engines.every_n.diagnosis.samples import StateSample
from conclave.engines.smt.limits import Limits
from conclave.language.model import Model
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.transitions.batch import BatchEvaluator
from tests.engines.smt.breadth_first import explore
from tests.engines.smt.sample_models import SAMPLES, Elapsing, Standing, Token
from tests.generation.examples import map_examples
from tests.random_cases import cases
from tests.random_models import RandomModel, random_models


class Motionless(Model):
    flags = Map(Range(3), Bool, initial=Anything)

    @rule
    def never(self) -> None:
        when(False)


MODELS: dict[str, Model] = {
    "token": Token(),
    "elapsing": Elapsing(n=2, crashes=2, restarts=1),
    "standing": Standing(n=2, crashes=1, losses=1),
    "ring": ChangRoberts(n=3, crashes=1),
}
RELAXED = settings(max_examples=cases(15), suppress_health_check=list(HealthCheck))


@pytest.mark.parametrize("name", MODELS)
def test_all_reachable_states(name: str) -> None:
    system = compile_model(MODELS[name])
    batches = BatchEvaluator(system)
    sample = StateSample(batches, 10_000)
    reached = explore(system)
    assert sample.complete
    assert {batches.cells(row) for row in sample.rows} == set(reached.distance)
    assert len(sample.rows) == len(sample) == len(reached.distance)
    order = [reached.distance[batches.cells(row)] for row in sample.rows]
    assert order == sorted(order), "the nearest states come first"


@pytest.mark.parametrize("name", ["elapsing", "standing", "ring"])
def test_some_reachable_states(name: str) -> None:
    system = compile_model(MODELS[name])
    batches = BatchEvaluator(system)
    sample = StateSample(batches, 8)
    reached = set(explore(system).distance)
    assert not sample.complete
    assert 8 <= len(sample) <= len(reached)
    assert {batches.cells(row) for row in sample.rows} <= reached


def test_a_model_in_which_no_step_is_enabled() -> None:
    """More initial states than are wanted, and no rule."""
    system = compile_model(Motionless())
    sample = StateSample(BatchEvaluator(system), 5)
    assert len(sample) == len(sample.rows) == 8


@pytest.mark.parametrize("name", [*SAMPLES, "ring"])
def test_random_initial_states_belong_to_the_model(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    system = compile_model({**SAMPLES, **MODELS}[name])
    batches, every = BatchEvaluator(system), set(system.initial_states())
    assert {batches.cells(row) for row in StateSample(batches, 0).rows} >= every
    monkeypatch.setattr(samples, "MAX_INITIAL_STATES", 0)
    assert not len(StateSample(batches, 0))
    monkeypatch.setattr(samples, "MAX_INITIAL_STATES", min(5, len(every) - 1))
    drawn = {batches.cells(row) for row in StateSample(batches, 0).rows}
    assert drawn <= every


def test_random_models() -> None:
    compared = map_examples(is_compared, random_models(), seeds=range(cases(60)))
    assert sum(compared) > len(compared) / 4


def is_compared(random: RandomModel) -> bool:
    try:
        system = compile_model(random.model(), random.predicates)
    except ModelMistake:  # a few are no models
        return False
    try:
        reached = explore(system, 300)
    except ValueError:
        return False
    batches = BatchEvaluator(system)
    found = {batches.cells(row) for row in StateSample(batches, 5000).rows}
    # Beyond a state with a fault the oracle does not go; here its other steps are taken.
    assert found >= set(reached.distance)
    assert reached.faulty or found == set(reached.distance)
    return True


def test_no_time_left() -> None:
    batches = BatchEvaluator(compile_model(MODELS["ring"]))
    with pytest.raises(GaveUp, match="out of time"), under_deadline(Limits(seconds=0)):
        StateSample(batches, 10_000)
