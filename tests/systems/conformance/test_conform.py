"""A system that is as its model passes; one that is not fails, with a shortest run."""

from __future__ import annotations

import sys
from random import Random
from typing import Any

import pytest

from conclave import check, conformance
from conclave.base.errors import UsageError
from conclave.language.steps import Step
from conclave.models.bully import Bully
from conclave.systems.conformance.conform import replay_steps, shrink
from conclave.systems.conformance.lockstep import Difference, start_lockstep
from conclave.systems.conformance.setup import ConformanceSetup, PackedState
from tests.random_cases import some
from tests.systems.conformance.bully_system import (
    MISTAKES,
    MISTAKES_AFTER_CRASHES,
    LosesCount,
    System,
    moody,
    with_nodes,
)
from tests.systems.conformance.mirror import Mirror
from tests.systems.conformance.raft_system import NoDisk, RaftSystem

FAULTS: dict[str, Any] = {"crashes": 1, "restarts": 1}


def shortest(system: type[System], faults: dict[str, Any], most: int) -> int | None:
    """After how many steps a system differs from the model at the earliest: all runs are tried, one after the other."""
    pair = ConformanceSetup(Bully(n=3, **faults), system)
    runs: list[tuple[PackedState, list[Step]]] = [(place, []) for place in pair.graph.initial]
    for length in range(most + 1):
        if any(replay_steps(pair, pair.graph.initial[0], run) is not None for _, run in runs):
            return length
        runs = [(way.target, [*run, way.step]) for place, run in runs for way in pair.graph.edges_from(place)]
    return None


def test_a_conforming_system() -> None:
    found = conformance("bully", System, n=2, **FAULTS)
    figures = check("bully", n=2, **FAULTS, options={"exhaustive": True}).figures
    assert found is not None and figures is not None
    assert (found.states, found.steps, found.is_complete) == (figures.states, figures.transitions, True)


def test_incomplete_coverage_is_reported() -> None:
    found = conformance("bully", System, n=3, **FAULTS, steps=500, runs=0)
    assert found is not None
    assert not found.is_complete
    assert "(not all)" in repr(found)


@pytest.mark.parametrize(
    ("system", "faults"),
    some([*((one, {}) for one in MISTAKES), *((one, FAULTS) for one in MISTAKES_AFTER_CRASHES)], 3),
)
def test_a_bug_is_found_by_a_shortest_run(system: type[System], faults: dict[str, Any]) -> None:
    with pytest.raises(AssertionError, match=r"after \d steps?:") as failure:
        conformance("bully", system, n=3, **faults)
    length = int(str(failure.value).partition("after ")[2][0])
    assert shortest(system, faults, length) == length
    assert fails_again(failure.value, system)


def fails_again(failure: AssertionError, system: type) -> bool:
    """Whether the test that a failure shows fails in the same way."""
    names: dict[str, Any] = {"conformance": conformance, system.__name__: system}
    exec(str(failure).partition("same run:\n")[2].replace("\n    ", "\n"), names)
    with pytest.raises(AssertionError) as again:
        names["test_run"]()
    return str(again.value) == str(failure)


def test_a_nondeterministic_system() -> None:
    with pytest.raises(AssertionError, match="the system does not always do the same"):
        conformance("bully", moody(30), n=2, **FAULTS)


def test_random_runs_require_hypothesis(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "hypothesis", None)
    with pytest.raises(UsageError, match="pip install hypothesis"):
        conformance("bully", System, n=2)
    assert conformance("bully", System, n=2, runs=0)


def test_unbounded_counters() -> None:
    assert conformance("raft", RaftSystem, n=2, **FAULTS, runs=10)
    with pytest.raises(AssertionError, match=r"term\[\d\] is 1 in the model, and 0 in the system") as failure:
        conformance("raft", NoDisk, n=2, **FAULTS)
    assert fails_again(failure.value, NoDisk)


@pytest.mark.parametrize(
    ("model", "parameters"),
    some(
        [
            ("lease", {"n": 2, "losses": 1}),  # a server, and clocks
            ("ring", {"n": 2, "wrong_suspicions": 1}),  # records with sets
            ("itai-rodeh", {"n": 2}),  # drawn numbers
            ("chang-roberts", {"n": 2, "losses": "unlimited", "duplicates": "unlimited", "order": "any"}),
        ],
        2,
    ),
)
def test_all_model_constructs_are_supported(model: str, parameters: dict[str, Any]) -> None:
    assert conformance(model, Mirror, **parameters, steps=200, runs=3)


def by_chance(pair: ConformanceSetup, random: Random) -> Difference | None:
    """What a random run shows."""
    try:
        with start_lockstep(pair, random.choice(pair.graph.initial)) as run:
            while ways := pair.graph.edges_from(run.packed):
                run.take(random.choice(ways))
    except Difference as difference:
        return difference
    return None


def test_the_run_has_no_step_too_many() -> None:
    pair, random = ConformanceSetup(Bully(n=3, crashes=1), with_nodes(LosesCount)), Random(0)
    found = [one for one in (by_chance(pair, random) for _ in range(60)) if one is not None]
    long = max(found, key=lambda one: len(one.path))
    short = shrink(pair, long)
    assert len(short.path) < len(long.path)
    for k in range(len(short.path)):
        again = replay_steps(pair, short.start, [*short.path[:k], *short.path[k + 1 :]])
        assert again is None or len(again.path) >= len(short.path)
