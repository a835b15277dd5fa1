"""Engines that use Z3 against the explorer, on random models of the whole language."""

from __future__ import annotations

import pytest

from conclave.base.deadline import Cause, Deadline
from conclave.base.errors import ModelMistake
from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.random_cases import cases
from tests.random_models import model_of

DEFINITE = (Outcome.HOLDS, Outcome.VIOLATED, Outcome.MODEL_ERROR)
SECONDS = 60
"""A case that needs longer is reported as skipped."""


@pytest.mark.parametrize("seed", range(cases(12)))
@pytest.mark.parametrize("engine", ["bmc", "pdr"])
def test_no_engine_contradicts_the_explorer(engine: str, seed: int) -> None:
    made = model_of(seed, 1 + seed % 2)
    try:
        explored = run_engine(Request(made.model(), "random", (), 256 << 20, threads=1, max_states=200_000))
        found = run_engine(
            Request(made.model(), "random", (), 256 << 20, Deadline(SECONDS), options={"depth": 6}), engine
        )
    except ModelMistake:
        pytest.skip("the model is outside of the language")

    compared = 0
    is_sound = explored.verdict("no model error").outcome is not Outcome.MODEL_ERROR
    for verdict in found.verdicts:
        other = explored.verdict(verdict.property)
        if verdict.outcome not in DEFINITE or (other.outcome not in DEFINITE and is_sound):
            continue
        compared += 1
        title = f"seed {seed}, {engine}: {verdict} {verdict.reason}; explorer: {other} {other.reason}\n{made}"
        assert (verdict.outcome is Outcome.HOLDS) == (is_sound and other.outcome is Outcome.HOLDS), title
        if verdict.outcome is other.outcome is Outcome.VIOLATED:
            assert verdict.trace is not None and other.trace is not None
            assert len(verdict.trace) >= len(other.trace), title
            assert not verdict.is_shortest or len(verdict.trace) == len(other.trace), title

    if any(verdict.cause is Cause.TIME for verdict in found.verdicts):
        pytest.skip("the engine ran out of time")
    assert compared
