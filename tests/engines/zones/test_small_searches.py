"""A small check saves compilations and steps of the interpreter, with the same results."""

from pathlib import Path

import numpy as np
import pytest

from conclave import check
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.engines.zones.concrete import ConcreteRun
from conclave.engines.zones.space import ZoneSpace
from conclave.semantics.native.compiled import NativeSystem

HEARTBEAT = Path(__file__).parents[3] / "benchmarks" / "drafts" / "heartbeat.py"


def check_heartbeat() -> None:
    assert check(str(HEARTBEAT), n=3, crashes=1, latency=7, slow_links=0).verdict("recovery").is_proof


@pytest.mark.soundness
def test_conditions_have_the_same_values_without_machine_code(monkeypatch) -> None:
    calls = []

    def recorded(space, conditions, locations, usual=ZoneSpace.evaluate):
        masks = [*usual(space, conditions, locations)]
        calls.append((space, conditions, locations, masks))
        return iter(masks)

    with monkeypatch.context() as patch:
        patch.setattr(ZoneSpace, "evaluate", recorded)
        patch.delattr(NativeSystem, "predicates_address")
        patch.delenv(LOW_THRESHOLDS, raising=False)
        check_heartbeat()

    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    assert any(mask.any() and not mask.all() for *_, masks in calls for mask in masks)
    for space, conditions, locations, masks in calls:
        assert np.array_equal(masks, [*space.evaluate(conditions, locations)])


def test_the_outcomes_that_a_run_keeps_are_those_of_the_interpreter(monkeypatch) -> None:
    found = []

    def compared(run, steps, usual=ConcreteRun.first_outcome):
        steps = [*steps]
        found.append(usual(run, steps))
        assert found[-1] == next(filter(None, (run.interpreter.perform(run.state, step) for step in steps)), None)
        return found[-1]

    monkeypatch.setattr(ConcreteRun, "first_outcome", compared)
    check_heartbeat()
    assert len(set(map(id, found))) < len(found)
