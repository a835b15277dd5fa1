"""Engines that use Z3 against the explorer, on random models of the whole language."""

from __future__ import annotations

from collections import Counter

import pytest

from conclave.base.deadline import Deadline
from conclave.base.errors import ModelMistake
from conclave.checking.run_engine import run_engine
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome
from tests.random_cases import cases
from tests.random_models import model_of

DEFINITE = (Outcome.HOLDS, Outcome.VIOLATED, Outcome.MODEL_ERROR)


def compare(seed: int, engine: str, seconds: float) -> Counter[Outcome]:
    """What an engine says of a random model, where it does not contradict the explorer."""
    made = model_of(seed, 1 + seed % 2)
    outcomes: Counter[Outcome] = Counter()
    try:
        explored = run_engine(Request(made.model(), "random", (), 256 << 20, Deadline(2 * seconds), 1))
        found = run_engine(Request(made.model(), "random", (), 256 << 20, Deadline(seconds)), engine)
    except ModelMistake:  # a few are no models
        return outcomes
    is_sound = explored.verdict("no model error").outcome is not Outcome.MODEL_ERROR
    for verdict in found.verdicts:
        outcomes[verdict.outcome] += 1
        other = explored.verdict(verdict.property)
        if verdict.outcome not in DEFINITE or (other.outcome not in DEFINITE and is_sound):
            continue
        title = f"seed {seed}, {engine}: {verdict} {verdict.reason}; explorer: {other} {other.reason}\n{made}"
        assert (verdict.outcome is Outcome.HOLDS) == (is_sound and other.outcome is Outcome.HOLDS), title
        if verdict.outcome is other.outcome is Outcome.VIOLATED:
            assert verdict.trace is not None and other.trace is not None
            assert len(verdict.trace) >= len(other.trace), title
            assert not verdict.is_shortest or len(verdict.trace) == len(other.trace), title
    return outcomes


@pytest.mark.parametrize("engine", ["bmc", "pdr"])
def test_no_engine_contradicts_the_explorer(engine: str) -> None:
    total: Counter[Outcome] = Counter()
    for seed in range(cases(12)):
        total += compare(seed, engine, 1.0)
    assert total[Outcome.HOLDS] and total[Outcome.VIOLATED] + total[Outcome.MODEL_ERROR]
